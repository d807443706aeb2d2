//! [`JournalFile`]: appends records to the journal and syncs them.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use disk::{Disk, File, OpenMode, Result};

/// The file grows by so many zeros at a time, so that most syncs change no metadata.
const GROWTH: usize = 32 << 10;

#[derive(Debug)]
pub(super) struct JournalFile {
    path: PathBuf,
    file: Option<Arc<dyn File>>,
    /// The end of the last record.
    end: usize,
    /// The end of the zeros after it.
    allocated: usize,
    is_name_synced: bool,
    /// Whether the content is unknown, after a failure or a start: the file takes no records until it is removed.
    is_closed: bool,
}

impl JournalFile {
    pub(super) fn new(path: PathBuf, is_closed: bool) -> Self {
        Self { path, file: None, end: 0, allocated: 0, is_name_synced: false, is_closed }
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn len_bytes(&self) -> usize {
        self.end
    }

    pub(super) fn is_closed(&self) -> bool {
        self.is_closed
    }

    /// Appends records, and syncs all records if `is_synced`. Returns whether it succeeded; if not, the file is closed.
    pub(super) fn append(&mut self, disk: &dyn Disk, records: &[u8], is_synced: bool) -> bool {
        self.is_closed = self.is_closed || self.write(disk, records, is_synced).is_err();
        !self.is_closed
    }

    fn write(&mut self, disk: &dyn Disk, records: &[u8], is_synced: bool) -> Result<()> {
        let file = match self.file.clone() {
            Some(file) => file,
            None => Arc::clone(self.file.insert(disk.open(&self.path, OpenMode::CreateNew)?)),
        };
        let end = self.end + records.len();
        if end > self.allocated {
            self.allocated = end.next_multiple_of(GROWTH);
            file.write_all_at(&vec![0; self.allocated - end], end as u64)?;
        }
        file.write_all_at(records, self.end as u64)?;
        self.end = end;
        if is_synced {
            file.sync_data()?;
            if !std::mem::replace(&mut self.is_name_synced, true) {
                self.sync_name(disk)?;
            }
        }
        Ok(())
    }

    /// Removes the file durably. The next record begins a new one.
    pub(super) fn remove(&mut self, disk: &dyn Disk) -> Result<()> {
        if self.file.take().is_none() && !self.is_closed {
            return Ok(());
        }
        self.is_closed = true;
        match disk.remove_file(&self.path) {
            Err(error) if !error.is_not_found() => return Err(error),
            Ok(()) | Err(_) => self.sync_name(disk)?,
        }
        *self = Self::new(self.path.clone(), false);
        Ok(())
    }

    /// Also syncs the name of the directory, which the first start of a server creates without a sync.
    fn sync_name(&self, disk: &dyn Disk) -> Result<()> {
        let mut dirs = self.path.ancestors().skip(1).take(2).filter(|dir| !dir.as_os_str().is_empty());
        dirs.try_for_each(|dir| disk.sync_dir(dir))
    }
}
