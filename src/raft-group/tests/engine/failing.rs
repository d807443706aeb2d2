//! The real disk, with a switch that makes the next sync of a log file fail, and counts of what is done to log files.

use std::io::IoSlice;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};

use disk::{DirEntry, Disk, Error, File, Metadata, OpenFiles, OpenMode, Operation, RealDisk, Result};

#[derive(Debug, Default)]
pub(crate) struct Switches {
    pub(crate) fails_next_sync: AtomicBool,
    pub(crate) is_full: AtomicBool,
    pub(crate) syncs: AtomicU64,
    pub(crate) written_bytes: AtomicU64,
    pub(crate) read_bytes: AtomicU64,
}

#[derive(Debug)]
pub(crate) struct FailingDisk(pub(crate) Arc<Switches>);

#[derive(Debug)]
struct FailingFile(Arc<dyn File>, Arc<Switches>);

impl Disk for FailingDisk {
    fn open(&self, path: &Path, mode: OpenMode) -> Result<Arc<dyn File>> {
        let file = RealDisk.open(path, mode)?;
        let is_log = path.extension().is_some_and(|extension| extension == "raftlog");
        Ok(if is_log { Arc::new(FailingFile(file, self.0.clone())) } else { file })
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<()> {
        RealDisk.rename(from, to)
    }

    fn remove_file(&self, path: &Path) -> Result<()> {
        RealDisk.remove_file(path)
    }

    fn remove_dir(&self, path: &Path) -> Result<()> {
        RealDisk.remove_dir(path)
    }

    fn create_dir_all(&self, path: &Path) -> Result<()> {
        RealDisk.create_dir_all(path)
    }

    fn sync_dir(&self, path: &Path) -> Result<()> {
        RealDisk.sync_dir(path)
    }

    fn list(&self, path: &Path) -> Result<Vec<DirEntry>> {
        RealDisk.list(path)
    }

    fn metadata(&self, path: &Path) -> Result<Metadata> {
        RealDisk.metadata(path)
    }

    fn open_files(&self) -> Arc<OpenFiles> {
        RealDisk.open_files()
    }
}

impl File for FailingFile {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> Result<usize> {
        self.0.read_at(buffer, offset).inspect(|count| _ = self.1.read_bytes.fetch_add(*count as u64, SeqCst))
    }

    fn write_vectored_at(&self, slices: &[IoSlice<'_>], offset: u64) -> Result<usize> {
        if self.1.is_full.load(SeqCst) {
            return Err(Error::new(Operation::Write, self.path(), std::io::ErrorKind::StorageFull.into()));
        }
        self.0
            .write_vectored_at(slices, offset)
            .inspect(|count| _ = self.1.written_bytes.fetch_add(*count as u64, SeqCst))
    }

    fn sync_data(&self) -> Result<()> {
        self.1.syncs.fetch_add(1, SeqCst);
        if self.1.fails_next_sync.swap(false, SeqCst) {
            return Err(Error::new(Operation::Sync, self.path(), std::io::Error::other("the device failed")));
        }
        self.0.sync_data()
    }

    fn sync_all(&self) -> Result<()> {
        self.sync_data()
    }

    fn set_len(&self, len: u64) -> Result<()> {
        self.0.set_len(len)
    }

    fn len(&self) -> Result<u64> {
        self.0.len()
    }

    fn try_lock(&self) -> Result<()> {
        self.0.try_lock()
    }

    fn path(&self) -> &Path {
        self.0.path()
    }
}
