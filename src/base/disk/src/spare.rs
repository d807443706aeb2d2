//! [`SpareDisk`]: a disk with a file that holds some space back, for the time when another program has taken all the rest.
//!
//! Freeing space needs space: for tombstones, acknowledgements and new configurations. An operation that lacks space
//! shortens the file step by step until it succeeds. It gets no more than that, since the other program may take whatever becomes free.
//!
//! When the file is used up, the operation fails, or on a [patient](SpareDisk::patient) disk it waits for space. Only single operations
//! are repeated, and never a sync: some file systems report a lack of space only there, and have dropped the pages by then.

use std::io::IoSlice;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::access::{Advice, DirEntry, Disk, File, Metadata, OpenMode};
use crate::error::Result;
use crate::open_files::OpenFiles;
use crate::waits::LongWait;

/// A spare file of 8 MiB lasts for 64 operations, even if the other program takes the rest of each step.
const STEP_BYTES: u64 = 128 << 10;

/// A server of a cluster writes a few small files before it can start, so it keeps this much for its next start.
const START_BYTES: u64 = 2 * STEP_BYTES;

/// The file grows by this much at a time. Under a quota, its length then shows how much space is left.
const GROWTH_BYTES: u64 = 1 << 20;

/// The pause before a patient disk repeats an operation.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// A disk that releases its spare file when it is full. Clones share that file.
#[derive(Clone, Debug)]
pub struct SpareDisk {
    spare: Arc<Spare>,
    is_patient: bool,
}

#[derive(Debug)]
struct Spare {
    disk: Arc<dyn Disk>,
    path: PathBuf,
    /// Locked while the file changes.
    held_bytes: Mutex<u64>,
    has_run_full: AtomicBool,
    is_serving: AtomicBool,
    is_stopping: AtomicBool,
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
        let spare = Spare {
            disk,
            path,
            held_bytes,
            has_run_full: AtomicBool::new(false),
            is_serving: AtomicBool::new(false),
            is_stopping: AtomicBool::new(false),
        };
        Self { spare: Arc::new(spare), is_patient: false }
    }

    /// Returns the same disk for files whose writer cannot continue after a failure. Between [`Self::begin_serving`] and
    /// [`Self::begin_stop`], its operations wait for space. To the rest of the server, that is a disk that [hangs](crate::hangs).
    #[must_use]
    pub fn patient(&self) -> Self {
        Self { spare: Arc::clone(&self.spare), is_patient: true }
    }

    /// Ends the start of a server of a cluster. From now on, the last part of the file is kept for the next one.
    pub fn begin_serving(&self) {
        self.spare.is_serving.store(true, Ordering::Relaxed);
    }

    /// Lets the operations fail that wait for space, and all later ones that lack it.
    pub fn begin_stop(&self) {
        self.spare.is_stopping.store(true, Ordering::Relaxed);
    }

    /// Lets the file hold `len` bytes.
    ///
    /// # Errors
    /// The disk is full, or its file system cannot reserve space. The file holds at least what it did before.
    pub fn keep(&self, len: u64) -> Result<()> {
        let mut held_bytes = self.lock();
        let file = self.spare.disk.open(&self.spare.path, OpenMode::WriteOrCreate)?;
        loop {
            let next_len = len.min(held_bytes.saturating_add(GROWTH_BYTES));
            file.reserve(next_len).inspect_err(|_| _ = file.set_len(*held_bytes))?;
            *held_bytes = next_len.max(*held_bytes);
            if next_len == len {
                return Ok(());
            }
        }
    }

    pub fn held_bytes(&self) -> u64 {
        *self.lock()
    }

    /// Whether an operation has lacked space since [`Self::forget_has_run_full`].
    #[inline]
    pub fn has_run_full(&self) -> bool {
        self.spare.has_run_full.load(Ordering::Relaxed)
    }

    pub fn forget_has_run_full(&self) {
        self.spare.has_run_full.store(false, Ordering::Relaxed);
    }

    fn lock(&self) -> MutexGuard<'_, u64> {
        self.spare.held_bytes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Syncs do not come here: a failed one must never be repeated.
    fn with_spare<T>(&self, operation: impl Fn() -> Result<T>) -> Result<T> {
        let mut wait = None;
        loop {
            let error = match operation() {
                Err(error) if error.is_out_of_space() => error,
                done => return done,
            };
            if self.release_step() {
                continue;
            }
            if !self.waits_for_space() {
                return Err(error);
            }
            if wait.is_none() {
                tracing::error!("The disk is full, and replicated streams wait until it has space: {error}");
            }
            wait.get_or_insert_with(LongWait::begin).pause(RETRY_PAUSE);
        }
    }

    fn waits_for_space(&self) -> bool {
        self.is_patient
            && self.spare.is_serving.load(Ordering::Relaxed)
            && !self.spare.is_stopping.load(Ordering::Relaxed)
    }

    /// Returns whether the file had space left.
    fn release_step(&self) -> bool {
        let mut held_bytes = self.lock();
        self.spare.has_run_full.store(true, Ordering::Relaxed);
        let kept_bytes = if self.spare.is_serving.load(Ordering::Relaxed) { START_BYTES } else { 0 };
        if *held_bytes <= kept_bytes {
            return false;
        }
        let before = *held_bytes;
        *held_bytes = before.saturating_sub(STEP_BYTES).max(kept_bytes);
        assert!(*held_bytes < before, "the file only shrinks here, so the repetitions of an operation end");
        let Spare { disk, path, .. } = &*self.spare;
        let mut released = disk.open(path, OpenMode::Write).and_then(|file| file.set_len(*held_bytes));
        if released.is_err() {
            // Observed: at a quota, btrfs refuses to shorten a file, but still removes it.
            *held_bytes = 0;
            released = disk.remove_file(path);
        }
        let path = path.display();
        match released {
            Ok(()) => tracing::warn!("The disk is full; {path} releases space, and has {} KiB left", *held_bytes >> 10),
            Err(error) => tracing::error!("The disk is full, and its spare file cannot be released: {error}"),
        }
        true
    }
}

impl Disk for SpareDisk {
    fn open(&self, path: &Path, mode: OpenMode) -> Result<Arc<dyn File>> {
        let file = self.with_spare(|| self.spare.disk.open(path, mode))?;
        Ok(if mode == OpenMode::Read { file } else { Arc::new(FileWithSpare { file, disk: self.clone() }) })
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<()> {
        self.with_spare(|| self.spare.disk.rename(from, to))
    }

    fn link(&self, from: &Path, to: &Path) -> Result<()> {
        self.with_spare(|| self.spare.disk.link(from, to))
    }

    fn remove_file(&self, path: &Path) -> Result<()> {
        self.with_spare(|| self.spare.disk.remove_file(path))
    }

    fn remove_dir(&self, path: &Path) -> Result<()> {
        self.with_spare(|| self.spare.disk.remove_dir(path))
    }

    fn create_dir_all(&self, path: &Path) -> Result<()> {
        self.with_spare(|| self.spare.disk.create_dir_all(path))
    }

    fn sync_dir(&self, path: &Path) -> Result<()> {
        self.spare.disk.sync_dir(path)
    }

    fn list(&self, path: &Path) -> Result<Vec<DirEntry>> {
        self.spare.disk.list(path)
    }

    fn metadata(&self, path: &Path) -> Result<Metadata> {
        self.spare.disk.metadata(path)
    }

    fn read_ahead(&self, path: &Path) {
        self.spare.disk.read_ahead(path);
    }

    fn open_files(&self) -> Arc<OpenFiles> {
        self.spare.disk.open_files()
    }

    fn workers(&self) -> usize {
        self.spare.disk.workers()
    }

    fn syncs_at_once(&self) -> usize {
        self.spare.disk.syncs_at_once()
    }

    fn free_bytes(&self, path: &Path) -> Option<u64> {
        self.spare.disk.free_bytes(path)
    }

    fn is_same_mount(&self, one: &Path, other: &Path) -> Result<bool> {
        self.spare.disk.is_same_mount(one, other)
    }
}

impl File for FileWithSpare {
    fn write_vectored_at(&self, slices: &[IoSlice<'_>], offset: u64) -> Result<usize> {
        self.disk.with_spare(|| self.file.write_vectored_at(slices, offset))
    }

    fn write_if_room_at(&self, bytes: &[u8], offset: u64) -> Result<()> {
        self.file.write_if_room_at(bytes, offset)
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
    use crate::{Fault, FaultKind, Operation, SimDisk};

    #[test]
    fn a_write_that_lacks_space_gets_what_it_needs_from_the_spare_file_also_after_a_restart() {
        const STEP_LEN: usize = STEP_BYTES as usize;
        let sim = SimDisk::new(1);
        let open = || SpareDisk::new(Arc::new(sim.clone()), "/spare".into());
        sim.set_capacity(Some(3 * STEP_BYTES + 50));
        open().keep(3 * STEP_BYTES).expect("there is space");
        let disk = open();
        disk.replace(Path::new("/fits"), &[1; 50]).expect("there is space");
        assert_eq!((disk.held_bytes(), disk.has_run_full()), (3 * STEP_BYTES, false));
        disk.replace(Path::new("/more"), &vec![1; STEP_LEN + 1]).expect("it gets spare space");
        assert_eq!((disk.held_bytes(), disk.has_run_full()), (STEP_BYTES, true));
        assert!(disk.keep(3 * STEP_BYTES).expect_err("less than a step is free").is_out_of_space());
        assert_eq!((disk.held_bytes(), disk.free_bytes(Path::new("/"))), (STEP_BYTES, Some(STEP_BYTES - 1)));
        let too_much = disk.replace(Path::new("/too-much"), &vec![1; 2 * STEP_LEN]);
        assert!(too_much.expect_err("it is used up").is_out_of_space());
    }

    #[test]
    fn a_spare_file_that_cannot_be_shortened_is_removed() {
        let sim = SimDisk::new(1);
        sim.set_capacity(Some(3 * STEP_BYTES));
        let disk = SpareDisk::new(Arc::new(sim.clone()), "/spare".into());
        disk.keep(3 * STEP_BYTES).expect("there is space");
        let path_part = "spare".to_owned();
        sim.add_fault(Fault { operation: Operation::Truncate, path_part, skip: 0, times: 1, kind: FaultKind::Full });
        disk.replace(Path::new("/record"), b"1").expect("it gets spare space");
        assert_eq!((disk.held_bytes(), disk.exists(Path::new("/spare")).ok()), (0, Some(false)));
    }

    /// Returns a full disk whose spare file has only what the next start needs.
    fn serving_without_space() -> (SimDisk, SpareDisk) {
        let sim = SimDisk::new(1);
        sim.set_capacity(Some(START_BYTES));
        let disk = SpareDisk::new(Arc::new(sim.clone()), "/spare".into());
        disk.keep(START_BYTES).expect("there is space");
        disk.begin_serving();
        (sim, disk)
    }

    #[test]
    fn a_patient_write_waits_until_there_is_space_or_the_server_stops() {
        for gets_space in [true, false] {
            let (sim, disk) = serving_without_space();
            let file = disk.patient().open(Path::new("/log"), OpenMode::CreateNew).expect("it needs no bytes");
            assert!(file.write_if_room_at(b"zeros", 0).is_err() && !disk.has_run_full());
            let writer = std::thread::spawn(move || file.write_all_at(b"entry", 0));
            while !disk.has_run_full() {
                std::thread::yield_now();
            }
            if gets_space {
                sim.set_capacity(None);
            } else {
                disk.begin_stop();
            }
            assert_eq!(writer.join().expect("it does not panic").is_ok(), gets_space);
            assert_eq!(disk.read(Path::new("/log"), 100).expect("it exists") == b"entry", gets_space);
        }
    }

    #[test]
    fn a_sync_that_lacks_space_is_not_repeated() {
        let (sim, disk) = serving_without_space();
        let file = disk.patient().open(Path::new("/log"), OpenMode::CreateNew).expect("it needs no bytes");
        let path_part = "log".to_owned();
        sim.add_fault(Fault { operation: Operation::Sync, path_part, skip: 0, times: 1, kind: FaultKind::Full });
        assert!(file.sync_data().expect_err("a second attempt would succeed").is_out_of_space());
    }

    #[test]
    fn the_last_steps_are_for_the_next_start() {
        let (sim, disk) = serving_without_space();
        assert!(disk.replace(Path::new("/record"), b"1").expect_err("it is full").is_out_of_space());
        let restarted = SpareDisk::new(Arc::new(sim), "/spare".into());
        restarted.patient().replace(Path::new("/record"), b"1").expect("it gets spare space");
    }
}
