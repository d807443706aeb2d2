//! [`SimDisk`]: a file system in memory that fails on purpose, repeatably.
//!
//! It keeps two truths apart: what programs see, and what would be there after a power cut. A sync moves one file's
//! bytes, or one directory's names, from the first to the second. [`SimDisk::after_crash`] makes the disk that a
//! restarted machine finds: everything unsynced lost, kept, or a seeded mixture with torn and reordered writes.
//!
//! Made for tests and simulations; it records every change and keeps everything in memory.

mod bytes;
mod file;
mod names;
mod open_names;
mod state;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use clock::Timestamp;

use crate::access::{DirEntry, Disk, File, Metadata, OpenMode};
use crate::error::{Error, Operation, Result};
use crate::open_files::OpenFiles;
use file::SimFile;
use names::{NameChange, Node};
use state::State;

/// What a crash does to bytes and names that were not synced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CrashOutcome {
    /// All of it is gone: the harshest power cut.
    Lost,
    /// All of it is there, and durable: the process died, and the system has written everything since.
    Kept,
    /// All of it is there, and as unsynced as before: the process has just died, and a power cut may follow.
    Killed,
    /// Every change is kept, lost or torn by the dice of this seed, in any order that the rules of [`Disk`] allow.
    Mixed(u64),
    /// Pages arrive in any order, but the length of a file grows only over bytes that have arrived. Names are as with `Mixed`.
    Reordered(u64),
}

/// How an operation fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultKind {
    /// No space is left.
    Full,
    /// The device answers with an input/output error.
    Device,
    /// The call is interrupted and may be repeated.
    Interrupted,
    /// The process has too many open files.
    TooManyFiles,
}

impl FaultKind {
    fn to_error(self) -> io::Error {
        match self {
            Self::Full => io::Error::from(io::ErrorKind::StorageFull),
            Self::Device => io::Error::from_raw_os_error(rustix::io::Errno::IO.raw_os_error()),
            Self::Interrupted => io::Error::from(io::ErrorKind::Interrupted),
            Self::TooManyFiles => io::Error::from_raw_os_error(rustix::io::Errno::MFILE.raw_os_error()),
        }
    }
}

/// A rule by which operations fail.
#[derive(Clone, Debug)]
pub struct Fault {
    /// The kind of operation it hits.
    pub operation: Operation,
    /// Only paths that contain this text; empty for all.
    pub path_part: String,
    /// How many matching operations pass unharmed first.
    pub skip: u64,
    /// How many fail after that.
    pub times: u64,
    /// The error they fail with.
    pub kind: FaultKind,
}

/// A simulated disk; clones share the same files.
#[derive(Clone, Debug)]
pub struct SimDisk {
    state: Arc<Mutex<State>>,
    open_files: Arc<OpenFiles>,
}

impl SimDisk {
    /// An empty disk; `seed` decides the sizes of short reads and writes.
    pub fn new(seed: u64) -> Self {
        Self::with_open_files(seed, OpenFiles::new(usize::MAX, usize::MAX))
    }

    /// The same with limits for open files.
    pub fn with_open_files(seed: u64, open_files: Arc<OpenFiles>) -> Self {
        Self { state: Arc::new(Mutex::new(State::new(seed))), open_files }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Puts a file on the disk as if it had been synced long ago, making its directories.
    pub fn insert(&self, path: &Path, bytes: &[u8]) {
        self.state().insert_durable(path, bytes);
    }

    /// The bytes that programs see in a file.
    pub fn contents(&self, path: &Path) -> Option<Vec<u8>> {
        let state = self.state();
        state.inode_at(path).map(|inode| inode.seen().to_vec())
    }

    /// All files with the bytes that programs see, sorted by path.
    pub fn files(&self) -> Vec<(PathBuf, Vec<u8>)> {
        self.state().files()
    }

    /// Damages a file on the medium: the byte at `offset` is combined with `mask` by exclusive or.
    ///
    /// Returns whether there was such a byte.
    pub fn flip(&self, path: &Path, offset: usize, mask: u8) -> bool {
        self.state().inode_at_mut(path).is_some_and(|inode| inode.flip(offset, mask))
    }

    /// Makes the page with the byte at `offset` unreadable, until it is cut off or overwritten as a whole.
    ///
    /// Returns whether there was such a byte.
    pub fn make_unreadable(&self, path: &Path, offset: usize) -> bool {
        self.state().inode_at_mut(path).is_some_and(|inode| inode.make_unreadable(offset))
    }

    /// Lets a removed file keep a hidden name in its directory until it is closed, as on NFS and FUSE.
    pub fn keep_names_of_open_files(&self) {
        self.state().open_names.is_on = true;
    }

    /// Adds a rule by which operations fail. Rules are tried in the order they were added.
    pub fn add_fault(&self, fault: Fault) {
        self.state().faults.push(fault);
    }

    /// Removes all rules, the capacity and short transfers.
    pub fn heal(&self) {
        let mut state = self.state();
        state.faults.clear();
        state.capacity = None;
        state.short_transfers = false;
    }

    /// Limits the bytes of all files together; `None` for no limit.
    pub fn set_capacity(&self, bytes: Option<u64>) {
        self.state().capacity = bytes;
    }

    /// Makes reads and writes transfer less than asked at random, and sometimes be interrupted.
    pub fn set_short_transfers(&self, on: bool) {
        self.state().short_transfers = on;
    }

    /// How many changing operations (writes, truncations, syncs, renames, removals, creations) were tried.
    pub fn changes(&self) -> u64 {
        self.state().changes
    }

    /// How many bytes were read so far.
    pub fn bytes_read(&self) -> u64 {
        self.state().bytes_read
    }

    /// The changing operations so far, with the path of each.
    pub fn history(&self) -> Vec<(Operation, PathBuf)> {
        self.state().history.clone()
    }

    /// Stops the machine at the changing operation with this number, counted from 1.
    ///
    /// That operation has been handed to the disk but nothing is promised about it, and every later one fails.
    pub fn crash_at(&self, change: u64) {
        self.state().crash_at = Some(change);
    }

    /// Whether the machine has stopped.
    pub fn is_crashed(&self) -> bool {
        self.state().crashed
    }

    /// The disk that is found when the machine comes up again. This one stays as it is.
    pub fn after_crash(&self, outcome: CrashOutcome) -> Self {
        let open_files = OpenFiles::new(usize::MAX, usize::MAX);
        Self { state: Arc::new(Mutex::new(self.state().after_crash(outcome))), open_files }
    }
}

impl Disk for SimDisk {
    fn open(&self, path: &Path, mode: OpenMode) -> Result<Arc<dyn File>> {
        let mut state = self.state();
        let inode = state.open(path, mode)?;
        state.add_handle(inode);
        drop(state);
        let counted = self.open_files.count_one();
        Ok(Arc::new(SimFile::new(Arc::clone(&self.state), counted, inode, path, mode)))
    }

    fn open_files(&self) -> Arc<OpenFiles> {
        Arc::clone(&self.open_files)
    }

    fn free_bytes(&self, _path: &Path) -> Option<u64> {
        Some(self.state().free())
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<()> {
        let mut state = self.state();
        let doomed = state.begin_change(Operation::Rename, from)?;
        state.check_rename(from, to)?;
        state.change_names(NameChange::Rename { from: from.to_owned(), to: to.to_owned() });
        doomed.finish(Operation::Rename, from)
    }

    fn link(&self, from: &Path, to: &Path) -> Result<()> {
        let mut state = self.state();
        let doomed = state.begin_change(Operation::Rename, from)?;
        state.check_rename(from, to)?;
        if state.node(to, Operation::Rename).is_ok() {
            return Err(Error::new(Operation::Rename, from, io::Error::from(io::ErrorKind::AlreadyExists)));
        }
        let node = state.node(from, Operation::Rename)?;
        state.change_names(NameChange::Insert(to.to_owned(), node));
        doomed.finish(Operation::Rename, from)
    }

    fn remove_file(&self, path: &Path) -> Result<()> {
        let mut state = self.state();
        let doomed = state.begin_change(Operation::Remove, path)?;
        match state.node(path, Operation::Remove)? {
            Node::File(inode) => state.unlink(path, inode)?,
            Node::Dir => {
                return Err(Error::new(Operation::Remove, path, io::Error::from(io::ErrorKind::IsADirectory)));
            }
        }
        doomed.finish(Operation::Remove, path)
    }

    fn remove_dir(&self, path: &Path) -> Result<()> {
        let mut state = self.state();
        let doomed = state.begin_change(Operation::RemoveDir, path)?;
        if !state.list(path, Operation::RemoveDir)?.is_empty() {
            let source = io::Error::from(io::ErrorKind::DirectoryNotEmpty);
            return Err(Error::new(Operation::RemoveDir, path, source));
        }
        state.change_names(NameChange::Remove(path.to_owned()));
        doomed.finish(Operation::RemoveDir, path)
    }

    fn create_dir_all(&self, path: &Path) -> Result<()> {
        self.state().create_dir_all(path)
    }

    fn sync_dir(&self, path: &Path) -> Result<()> {
        let mut state = self.state();
        let doomed = state.begin_change(Operation::SyncDir, path)?;
        state.list(path, Operation::SyncDir)?;
        if !doomed.is_crash() {
            state.sync_names(path);
        }
        doomed.finish(Operation::SyncDir, path)
    }

    fn list(&self, path: &Path) -> Result<Vec<DirEntry>> {
        let mut state = self.state();
        state.check(Operation::List, path)?;
        state.list(path, Operation::List)
    }

    fn metadata(&self, path: &Path) -> Result<Metadata> {
        let mut state = self.state();
        state.check(Operation::Metadata, path)?;
        let node = state.node(path, Operation::Metadata)?;
        Ok(match node {
            Node::Dir => {
                Metadata { len: 0, is_dir: true, modified: Timestamp::EPOCH, changed: Timestamp::EPOCH, inode: 0 }
            }
            Node::File(inode) => {
                let (len, modified) =
                    state.inode(inode).map_or((0, 0), |found| (found.seen().len() as u64, found.stamp()));
                let modified = Timestamp::from_nanos(modified);
                Metadata { len, is_dir: false, modified, changed: modified, inode }
            }
        })
    }
}

#[cfg(test)]
mod tests;
