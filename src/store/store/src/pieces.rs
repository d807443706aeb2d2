//! Reads and writes files a piece at a time, because they have message IDs and may not fit into the free memory.

use std::path::Path;
use std::sync::Arc;

use disk::{Disk, File, OpenMode, Result};
use store_format::snapshot::PIECE_LEN;

/// The bytes of a file, as [`Disk::read_past_damage`] returns them.
pub(crate) struct FilePieces {
    file: Arc<dyn File>,
    file_len: u64,
    offset: u64,
}

impl FilePieces {
    pub(crate) fn open(disk: &dyn Disk, path: &Path) -> Result<Self> {
        let file = disk.open(path, OpenMode::Read)?;
        Ok(Self { file_len: file.len()?, file, offset: 0 })
    }

    pub(crate) fn file_len(&self) -> u64 {
        self.file_len
    }
}

impl Iterator for FilePieces {
    type Item = Result<Vec<u8>>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.offset == self.file_len {
            return None;
        }
        let len = (self.file_len - self.offset).min(PIECE_LEN as u64);
        let mut piece = vec![0; len as usize];
        let read = disk::read_past_damage(&*self.file, &mut piece, self.offset);
        self.offset += len;
        Some(read.map(|read| {
            piece.truncate(read.len);
            piece
        }))
    }
}

/// As [`Disk::replace`], with the bytes of all `pieces`. The name has no extension.
pub(crate) fn replace_file(disk: &dyn Disk, path: &Path, pieces: impl Iterator<Item = Result<Vec<u8>>>) -> Result<()> {
    let unfinished = path.with_extension("tmp");
    let file = disk.open(&unfinished, OpenMode::CreateOrEmpty)?;
    if let Err(error) = write_and_sync(&*file, pieces) {
        // On a full disk it would take what others need to free some space.
        let _ = disk.remove_file(&unfinished);
        return Err(error);
    }
    disk.rename(&unfinished, path)?;
    disk.sync_dir(path.parent().unwrap_or(Path::new("")))
}

fn write_and_sync(file: &dyn File, pieces: impl Iterator<Item = Result<Vec<u8>>>) -> Result<()> {
    let mut offset = 0;
    for piece in pieces {
        let piece = piece?;
        file.write_all_at(&piece, offset)?;
        offset += piece.len() as u64;
    }
    file.sync_all()
}
