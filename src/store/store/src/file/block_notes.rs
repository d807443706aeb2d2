//! [`BlockNotes`]: a directory of our own with a file for each block. A store opens without them, so failures are no errors.

use std::path::PathBuf;

use disk::OpenMode;
use store_scan::files::{LAST_LENGTHS, StreamFiles};
use store_scan::paths::{LENGTHS, MAPS};

use super::evidence::create_place;

#[derive(Debug)]
pub(super) struct BlockNotes<'a> {
    pub(super) files: StreamFiles<'a>,
    /// The name of the directory.
    pub(super) kind: &'static str,
}

impl<'a> BlockNotes<'a> {
    pub(super) fn all(files: StreamFiles<'a>) -> [Self; 2] {
        [LENGTHS, MAPS].map(|kind| Self { files, kind })
    }

    /// Removes the notes of all blocks but these, which are ascending. Other programs remove blocks too.
    pub(super) fn retain(files: StreamFiles<'a>, numbers: &[u64]) {
        let is_kept =
            |number| numbers.binary_search(&number).is_ok() || (number == LAST_LENGTHS && !numbers.is_empty());
        for notes in Self::all(files) {
            let entries = notes.dir().and_then(|dir| files.disk.list(&dir).ok()).unwrap_or_default();
            let found = entries.iter().filter_map(|entry| entry.name.parse().ok());
            found.filter(|number| !is_kept(*number)).for_each(|number| notes.remove(number));
        }
    }

    pub(super) fn path(&self, number: u64) -> Option<PathBuf> {
        Some(self.dir()?.join(number.to_string()))
    }

    pub(super) fn remove(&self, number: u64) {
        let _ = self.path(number).map(|path| self.files.disk.remove_file(&path));
    }

    /// Writes in place: ext4 starts to write out a file at once if it replaces another one, or was emptied.
    pub(super) fn write(&self, number: u64, bytes: &[u8]) -> Option<()> {
        let path = self.path(number)?;
        let open = || self.files.disk.open(&path, OpenMode::WriteOrCreate);
        let file = match open() {
            Err(error) if error.is_not_found() => {
                let dir = self.dir()?;
                create_place(self.files.disk, dir.parent()?).ok()?;
                self.files.disk.create_dir_all(&dir).and_then(|()| open())
            }
            opened => opened,
        };
        let file = file.ok()?;
        file.write_end_at(bytes, 0).ok()?;
        if file.len().ok()? > bytes.len() as u64 {
            file.set_len(bytes.len() as u64).ok()?;
        }
        Some(())
    }

    fn dir(&self) -> Option<PathBuf> {
        Some(self.files.own_place()?.join(self.kind))
    }
}
