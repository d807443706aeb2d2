//! [`SpareDisk`]: a disk with a file that holds some space back, for the time when another program has taken all the rest.
//!
//! Freeing space needs space: for tombstones, acknowledgements and new configurations. An operation that lacks space
//! shortens the file step by step until it succeeds. It gets no more than that, since the other program may take whatever becomes free.

use std::io::IoSlice;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::access::{Advice, DirEntry, Disk, File, Metadata, OpenMode};
use crate::error::Result;
use crate::open_files::OpenFiles;

/// A spare file of 4 MiB lasts for 32 operations, even if the other program takes the rest of each step.
const STEP_BYTES: u64 = 128 << 10;

/// A disk that releases its spare file when it is full. Clones share that file.
#[derive(Clone, Debug)]
pub struct SpareDisk(Arc<Spare>);

#[derive(Debug)]
struct Spare {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    /// Locked while the file changes.
    held_bytes: Mutex<u64>,
    has_run_full: AtomicBool,
}

#[derive(Debug)]
struct FileWithSpare {
    file: Arc<dyn File>,
    disk: SpareDisk,
}

impl SpareDisk {
    /// Takes over the spare file at `path`, if an earlier process has left one.
    pub fn new(disk: Arc<dyn Disk>, path: PathBuf) -> Self {
        // A file that cannot be inspected is one that cannot be emptied.
        let held_bytes = Mutex::new(disk.metadata(&path).map_or(0, |found| found.len));
        Self(Arc::new(Spare { disk, path, held_bytes, has_run_full: AtomicBool::new(false) }))
    }

    /// Lets the file hold `len` bytes.
    ///
    /// # Errors
    /// The disk is full, or its file system cannot reserve space. The file holds what it did before.
    pub fn keep(&self, len: u64) -> Result<()> {
        let mut held_bytes = self.lock();
        let file = self.0.disk.open(&self.0.path, OpenMode::WriteOrCreate)?;
        file.reserve(len).inspect_err(|_| _ = file.set_len(*held_bytes))?;
        *held_bytes = len.max(*held_bytes);
        Ok(())
    }

    pub fn held_bytes(&self) -> u64 {
        *self.lock()
    }

    /// Returns whether an operation has lacked space since the last call.
    #[inline]
    pub fn take_has_run_full(&self) -> bool {
        self.0.has_run_full.load(Ordering::Relaxed) && self.0.has_run_full.swap(false, Ordering::Relaxed)
    }

    fn lock(&self) -> MutexGuard<'_, u64> {
        self.0.held_bytes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Syncs do not come here: a failed one must never be repeated.
    fn with_spare<T>(&self, operation: impl Fn() -> Result<T>) -> Result<T> {
        loop {
            match operation() {
                Err(error) if error.is_out_of_space() && self.release_step() => {}
                done => return done,
            }
        }
    }

    /// Returns whether the file had space left.
    fn release_step(&self) -> bool {
        let mut held_bytes = self.lock();
        self.0.has_run_full.store(true, Ordering::Relaxed);
        if *held_bytes == 0 {
            return false;
        }
        let before = *held_bytes;
        *held_bytes = before.saturating_sub(STEP_BYTES);
        assert!(*held_bytes < before, "the file only shrinks here, so the repetitions of an operation end");
        let path = self.0.path.display();
        match self.0.disk.open(&self.0.path, OpenMode::Write).and_then(|file| file.set_len(*held_bytes)) {
            Ok(()) => tracing::warn!("The disk is full; {path} releases space, and has {} KiB left", *held_bytes >> 10),
            Err(error) => {
                tracing::error!("The disk is full, and its spare file cannot be released: {error}");
                *held_bytes = 0;
            }
        }
        true
    }
}

impl Disk for SpareDisk {
    fn open(&self, path: &Path, mode: OpenMode) -> Result<Arc<dyn File>> {
        let file = self.with_spare(|| self.0.disk.open(path, mode))?;
        Ok(if mode == OpenMode::Read { file } else { Arc::new(FileWithSpare { file, disk: self.clone() }) })
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<()> {
        self.with_spare(|| self.0.disk.rename(from, to))
    }

    fn link(&self, from: &Path, to: &Path) -> Result<()> {
        self.with_spare(|| self.0.disk.link(from, to))
    }

    fn remove_file(&self, path: &Path) -> Result<()> {
        self.with_spare(|| self.0.disk.remove_file(path))
    }

    fn remove_dir(&self, path: &Path) -> Result<()> {
        self.with_spare(|| self.0.disk.remove_dir(path))
    }

    fn create_dir_all(&self, path: &Path) -> Result<()> {
        self.with_spare(|| self.0.disk.create_dir_all(path))
    }

    fn sync_dir(&self, path: &Path) -> Result<()> {
        self.0.disk.sync_dir(path)
    }

    fn list(&self, path: &Path) -> Result<Vec<DirEntry>> {
        self.0.disk.list(path)
    }

    fn metadata(&self, path: &Path) -> Result<Metadata> {
        self.0.disk.metadata(path)
    }

    fn read_ahead(&self, path: &Path) {
        self.0.disk.read_ahead(path);
    }

    fn open_files(&self) -> Arc<OpenFiles> {
        self.0.disk.open_files()
    }

    fn workers(&self) -> usize {
        self.0.disk.workers()
    }

    fn syncs_at_once(&self) -> usize {
        self.0.disk.syncs_at_once()
    }

    fn free_bytes(&self, path: &Path) -> Option<u64> {
        self.0.disk.free_bytes(path)
    }

    fn is_same_mount(&self, one: &Path, other: &Path) -> Result<bool> {
        self.0.disk.is_same_mount(one, other)
    }
}

impl File for FileWithSpare {
    fn write_vectored_at(&self, slices: &[IoSlice<'_>], offset: u64) -> Result<usize> {
        self.disk.with_spare(|| self.file.write_vectored_at(slices, offset))
    }

    fn set_len(&self, len: u64) -> Result<()> {
        self.disk.with_spare(|| self.file.set_len(len))
    }

    fn read_at(&self, buffer: &mut [u8], offset: u64) -> Result<usize> {
        self.file.read_at(buffer, offset)
    }

    fn sync_data(&self) -> Result<()> {
        self.file.sync_data()
    }

    fn sync_all(&self) -> Result<()> {
        self.file.sync_all()
    }

    fn len(&self) -> Result<u64> {
        self.file.len()
    }

    fn try_lock(&self) -> Result<()> {
        self.file.try_lock()
    }

    fn path(&self) -> &Path {
        self.file.path()
    }

    fn advise(&self, advice: Advice) {
        self.file.advise(advice);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::SimDisk;

    #[test]
    fn a_write_that_lacks_space_gets_what_it_needs_from_the_spare_file_also_after_a_restart() {
        const STEP_LEN: usize = STEP_BYTES as usize;
        let sim = SimDisk::new(1);
        let open = || SpareDisk::new(Arc::new(sim.clone()), "/spare".into());
        sim.set_capacity(Some(3 * STEP_BYTES + 50));
        open().keep(3 * STEP_BYTES).expect("there is space");
        let disk = open();
        disk.replace(Path::new("/fits"), &[1; 50]).expect("there is space");
        assert_eq!((disk.held_bytes(), disk.take_has_run_full()), (3 * STEP_BYTES, false));
        disk.replace(Path::new("/more"), &vec![1; STEP_LEN + 1]).expect("it gets spare space");
        assert_eq!((disk.held_bytes(), disk.take_has_run_full(), disk.take_has_run_full()), (STEP_BYTES, true, false));
        assert!(disk.keep(3 * STEP_BYTES).expect_err("less than a step is free").is_out_of_space());
        assert_eq!((disk.held_bytes(), disk.free_bytes(Path::new("/"))), (STEP_BYTES, Some(STEP_BYTES - 1)));
        let too_much = disk.replace(Path::new("/too-much"), &vec![1; 2 * STEP_LEN]);
        assert!(too_much.expect_err("it is used up").is_out_of_space());
    }
}
