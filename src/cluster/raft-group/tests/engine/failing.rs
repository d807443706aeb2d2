//! The real disk, with a switch that makes the next sync of a log file fail, and counts of what is done to log files.

use std::io::IoSlice;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Barrier, Mutex};

use disk::{DirEntry, Disk, Error, File, Metadata, OpenFiles, OpenMode, Operation, RealDisk, Result};

#[derive(Debug, Default)]
pub(crate) struct Switches {
    pub(crate) fails_next_sync: AtomicBool,
    pub(crate) is_full: AtomicBool,
    /// A file, and the start of a page in it that can be neither read nor written until it is cut off.
    pub(crate) unreadable: Mutex<Option<(PathBuf, u64)>>,
    /// Lets the next read of a log file wait at this barrier twice.
    pub(crate) pauses_read: Mutex<Option<Arc<Barrier>>>,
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
        let is_unreadable = self.0.unreadable.lock().unwrap().as_ref().is_some_and(|(bad, _)| bad == path);
        Ok(if is_log || is_unreadable { Arc::new(FailingFile(file, self.0.clone())) } else { file })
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

impl FailingFile {
    fn check_page(&self, operation: Operation, offset: u64, len: usize) -> Result<()> {
        const EIO: i32 = 5;
        let is_hit =
            |(path, page): &(PathBuf, u64)| path == self.path() && offset < page + 4096 && *page < offset + len as u64;
        if self.1.unreadable.lock().unwrap().as_ref().is_some_and(is_hit) {
            return Err(Error::new(operation, self.path(), std::io::Error::from_raw_os_error(EIO)));
        }
        Ok(())
    }
}

impl File for FailingFile {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> Result<usize> {
        self.check_page(Operation::Read, offset, buffer.len())?;
        let pause = self.1.pauses_read.lock().unwrap().take();
        pause.iter().flat_map(|barrier| [barrier; 2]).for_each(|barrier| _ = barrier.wait());
        self.0.read_at(buffer, offset).inspect(|count| _ = self.1.read_bytes.fetch_add(*count as u64, SeqCst))
    }

    fn write_vectored_at(&self, slices: &[IoSlice<'_>], offset: u64) -> Result<usize> {
        self.check_page(Operation::Write, offset, slices.iter().map(|slice| slice.len()).sum())?;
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
        self.1.unreadable.lock().unwrap().take_if(|(path, page)| path == self.path() && len <= *page);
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
