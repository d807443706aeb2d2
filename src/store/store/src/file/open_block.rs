//! [`OpenBlock`]: the file of a block with its key, which stay readable after the store has replaced or removed them.

use std::sync::Arc;

use disk::{File, OpenMode};
use store_format::block_file::BlockFile;
use store_format::checksum::Hasher;
use store_format::cipher::AssetKey;
use store_format::lengths::LengthsCheck;
use store_format::record::{RECORD_LEN_MAX, Record};
use store_scan::files::FILE_LEN_MAX;

use super::backing::FileBacking;
use crate::error::{Error, Result};
use crate::location::StoreLocation;

/// A transfer reads and syncs blocks in pieces of this length. A sync of the Raft log may have to wait for one of them.
pub(super) const PIECE_LEN: usize = 256 << 10;

#[derive(Debug)]
pub(crate) struct OpenBlock {
    backing: FileBacking,
    number: u64,
    /// `None` if the file is missing or its key is damaged. Such a block has no records.
    file: Option<(Arc<dyn File>, Option<AssetKey>)>,
    len: usize,
}

/// Where a reader of pieces continues.
#[derive(Debug)]
pub(crate) struct NextPiece {
    offset: usize,
    lengths: LengthsCheck,
}

impl OpenBlock {
    /// Opens a block that the store does not change during this call. `written_len` limits the last block.
    pub(crate) fn open(
        location: &StoreLocation,
        stream: &str,
        number: u64,
        written_len: Option<usize>,
    ) -> Result<Self> {
        let backing = FileBacking::new(location.clone(), stream, None);
        let opened = backing.disk().open(&backing.block_path(number), OpenMode::Read);
        let file = match (opened, backing.read_block_key(number)) {
            (Err(error), _) if error.is_not_found() => None,
            (_, Err(Error::Key { .. })) => None,
            (file, key) => Some((file?, key?)),
        };
        let file_len = file.as_ref().map_or(Ok(0), |(file, _)| file.len())?.min(FILE_LEN_MAX);
        let len = usize::try_from(file_len).unwrap_or(usize::MAX).min(written_len.unwrap_or(usize::MAX));
        Ok(Self { backing, number, file, len })
    }

    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn first_piece(&self) -> NextPiece {
        NextPiece { offset: 0, lengths: self.backing.length_files().check(self.number) }
    }

    /// Reads the next intact records into the memory of `bytes`: a piece of them, or one that is larger.
    ///
    /// The result is empty if none begins there, as in a compressed block, or if a length that no checksum covers may be damaged.
    /// Only [`Self::read`] can make sense of the block then.
    pub(crate) fn read_records(&self, next: &mut NextPiece, mut bytes: Vec<u8>) -> Result<Vec<u8>> {
        let Some((file, key)) = &self.file else { return Ok(Vec::new()) };
        let offset = next.offset;
        let read = |bytes: &mut Vec<u8>, len: usize| -> Result<()> {
            let len = len.min(self.len.saturating_sub(offset));
            bytes.reserve_exact(len.saturating_sub(bytes.len()));
            bytes.resize(len, 0);
            let done = disk::read_past_damage(&**file, bytes, offset as u64)?.len;
            bytes.truncate(done);
            if let Some(key) = key {
                key.apply_keystream(bytes, offset as u64);
            }
            Ok(())
        };
        read(&mut bytes, PIECE_LEN)?;
        let first_len = bytes.first_chunk().map_or(0, |word| (u32::from_le_bytes(*word) & (u32::MAX >> 1)) as usize);
        if (PIECE_LEN + 1..=RECORD_LEN_MAX).contains(&first_len) {
            read(&mut bytes, first_len)?;
        }
        let hasher = Hasher::for_block(self.backing.stream(), self.number);
        let mut intact = 0;
        while let Ok((_, len)) = Record::read(&bytes[intact..], &hasher) {
            intact += len;
        }
        bytes.truncate(intact);
        if !next.lengths.agrees(offset, &bytes) {
            bytes.clear();
        }
        next.offset += bytes.len();
        Ok(bytes)
    }

    pub(crate) fn number(&self) -> u64 {
        self.number
    }

    /// Reads the plain bytes, into the memory of `bytes` if it can.
    pub(crate) fn read(&self, mut bytes: Vec<u8>) -> Result<Vec<u8>> {
        let Some((file, key)) = &self.file else { return Ok(Vec::new()) };
        bytes.reserve_exact(self.len.saturating_sub(bytes.len()));
        bytes.resize(self.len, 0);
        let mut done = 0;
        for piece in bytes.chunks_mut(PIECE_LEN) {
            done += disk::read_past_damage(&**file, piece, done as u64)?.len;
        }
        bytes.truncate(done);
        if let Some(key) = key {
            key.apply_keystream(&mut bytes, 0);
        }
        let mut plain = BlockFile::unpack(bytes, &Hasher::for_block(self.backing.stream(), self.number)).plain;
        self.backing.length_files().restore_durably(self.number, &mut plain);
        Ok(plain)
    }
}
