//! [`OpenFiles`]: how many files are open, and which of them may be closed when others need their place.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::access::File;

/// However many files the system allows, no more than this many are kept open without need.
const IDLE_MAX: usize = 4096;
/// The same of files with something that is not synced.
const BUSY_MAX: usize = 4096;
/// One of so many files that the process may have open is kept open without need, and another one is busy.
const SHARE: usize = 16;
/// Where the system tells no limit.
const PROCESS_MAX: usize = 1024;

/// The open files of a disk.
///
/// Whoever writes to a file again and again, with pauses, leaves it here meanwhile ([`OpenFiles::rest`]). There the one that has
/// rested longest is closed when there are too many, or when the system opens no more: its owner opens it anew.
#[derive(Debug)]
pub struct OpenFiles {
    open: AtomicUsize,
    idle_max: usize,
    busy_max: usize,
    idle: Mutex<Idle>,
}

#[derive(Debug, Default)]
struct Idle {
    next: u64,
    /// The one that has rested longest comes first.
    files: BTreeMap<u64, Arc<dyn File>>,
}

/// A file that rests. It counts as closed once this is dropped.
#[derive(Debug)]
pub struct IdleFile {
    of: Arc<OpenFiles>,
    place: u64,
}

/// Counts a file as long as it is open.
#[derive(Debug)]
pub(crate) struct Counted(Arc<OpenFiles>);

impl OpenFiles {
    /// Keeps at most `idle_max` files open that nobody needs, and finds it crowded when more than `busy_max` others are open.
    pub fn new(idle_max: usize, busy_max: usize) -> Arc<Self> {
        Arc::new(Self { open: AtomicUsize::new(0), idle_max, busy_max, idle: Mutex::default() })
    }

    /// With limits that leave most of what the process may open to connections.
    pub fn of_process() -> Arc<Self> {
        let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
        let share = limit.map_or(PROCESS_MAX, |limit| usize::try_from(limit).unwrap_or(usize::MAX)) / SHARE;
        Self::new(share.min(IDLE_MAX), share.min(BUSY_MAX))
    }

    /// How many files stores may have open whatever else the process opens; connections leave them room.
    pub fn reserve(&self) -> usize {
        self.idle_max.saturating_add(self.busy_max)
    }

    /// How many are open.
    pub fn count(&self) -> usize {
        self.open.load(Ordering::Relaxed)
    }

    /// Whether so many files are in use that whoever has written to one should be done with it at once.
    pub fn is_crowded(&self) -> bool {
        let open = self.count();
        open > self.busy_max && open - self.idle().files.len().min(open) > self.busy_max
    }

    /// Takes a file that is not needed for now; everything in it must be synced, or need not be.
    pub fn rest(self: &Arc<Self>, file: Arc<dyn File>) -> IdleFile {
        let mut idle = self.idle();
        let place = idle.next;
        idle.next += 1;
        idle.files.insert(place, file);
        let closed = if idle.files.len() > self.idle_max { idle.files.pop_first() } else { None };
        drop(idle);
        // Closing takes its time, which nobody should wait for.
        drop(closed);
        IdleFile { of: Arc::clone(self), place }
    }

    /// Closes half of the files that rest, since the system opens no more; whether there were any.
    pub(crate) fn make_room(&self) -> bool {
        let mut idle = self.idle();
        let closed = idle.files.len().div_ceil(2);
        let closed: Vec<_> = (0..closed).filter_map(|_| idle.files.pop_first()).collect();
        drop(idle);
        !closed.is_empty()
    }

    pub(crate) fn count_one(self: &Arc<Self>) -> Counted {
        self.open.fetch_add(1, Ordering::Relaxed);
        Counted(Arc::clone(self))
    }

    fn idle(&self) -> MutexGuard<'_, Idle> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl IdleFile {
    /// The file, unless it was closed meanwhile.
    pub fn wake(self) -> Option<Arc<dyn File>> {
        self.of.idle().files.remove(&self.place)
    }
}

impl Drop for IdleFile {
    fn drop(&mut self) {
        let closed = self.of.idle().files.remove(&self.place);
        drop(closed);
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        self.0.open.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::{Disk, OpenMode, SimDisk};

    #[test]
    fn the_file_that_has_rested_longest_is_closed() {
        let disk = SimDisk::with_open_files(1, OpenFiles::new(2, 1));
        let files = disk.open_files();
        let open = |name: &str| disk.open(Path::new(name), OpenMode::CreateNew).expect("there is room");
        let mut idle: Vec<IdleFile> = ["/a", "/b", "/c"].map(|name| files.rest(open(name))).into();
        assert_eq!(files.count(), 2);
        assert!(idle.remove(0).wake().is_none());
        let woken = idle.remove(0).wake().expect("it is open");
        assert_eq!(woken.path(), Path::new("/b"));
        assert!(!files.is_crowded());
        let another = open("/d");
        assert!(files.is_crowded());
        drop((woken, another));
        assert_eq!(files.count(), 1);
        drop(idle);
        assert_eq!(files.count(), 0);
    }

    #[test]
    fn room_is_made_as_long_as_files_rest() {
        let disk = SimDisk::with_open_files(1, OpenFiles::new(10, 10));
        let files = disk.open_files();
        let open = |name: &str| disk.open(Path::new(name), OpenMode::CreateNew).expect("there is room");
        let idle = ["/a", "/b", "/c"].map(|name| files.rest(open(name)));
        let rounds = std::iter::from_fn(|| files.make_room().then(|| files.count()));
        assert_eq!(rounds.collect::<Vec<_>>(), [1, 0]);
        assert!(idle.into_iter().all(|file| file.wake().is_none()));
    }
}
