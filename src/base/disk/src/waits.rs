//! Which threads may wait for the disk, and for how long those have waited that do.
//!
//! Any operation on a file can hang for minutes, as on a network volume that is cut off. So the threads that serve connections
//! hold a [`Diskless`], and leave such work to others. Debug builds panic if they use [`RealDisk`](crate::RealDisk) anyway.

use std::cell::Cell;
use std::marker::PhantomData;
use std::ops::Deref;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use clock::Moment;

use crate::sync_estimate::SyncEstimate;
use crate::thread_group::{NOT_WAITING, ThreadGroup, set_waits_since};

/// The disk hangs while one operation takes longer.
const OPERATION_MAX: Duration = Duration::from_secs(2);

/// Threads record the start of an operation in milliseconds after this.
static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

thread_local! {
    static IS_DISKLESS: Cell<bool> = const { Cell::new(false) };
}

/// While it exists, its thread must wait neither for a file nor for a lock whose holder may do so.
#[derive(Debug)]
#[must_use]
pub struct Diskless {
    was_diskless: bool,
    _stays_on_its_thread: PhantomData<*const ()>,
}

impl Diskless {
    /// Marks the calling thread.
    pub fn begin() -> Self {
        Self { was_diskless: IS_DISKLESS.replace(true), _stays_on_its_thread: PhantomData }
    }
}

impl Drop for Diskless {
    fn drop(&mut self) {
        IS_DISKLESS.set(self.was_diskless);
    }
}

/// Whether the calling thread may wait for the disk.
#[inline]
pub fn may_wait() -> bool {
    !IS_DISKLESS.get()
}

/// Checks [`may_wait`] in debug builds.
#[inline]
#[track_caller]
pub fn assert_may_wait() {
    debug_assert!(may_wait(), "this thread must not wait for the disk");
}

/// Runs one operation on a file, so that [`hangs`] notices if it does not end.
#[track_caller]
pub fn wait_for<T>(operation: impl FnOnce() -> T) -> T {
    assert_may_wait();
    set_waits_since(ORIGIN.elapsed().as_millis() as u64);
    let outcome = operation();
    set_waits_since(NOT_WAITING);
    outcome
}

/// The pauses between the attempts at one operation. Together, they count as one long operation.
#[derive(Debug)]
pub(crate) struct LongWait {
    since_millis: u64,
}

impl LongWait {
    pub(crate) fn begin() -> Self {
        Self { since_millis: ORIGIN.elapsed().as_millis() as u64 }
    }

    pub(crate) fn pause(&self, span: Duration) {
        set_waits_since(self.since_millis);
        std::thread::sleep(span);
        set_waits_since(NOT_WAITING);
    }
}

/// As [`wait_for`], for the sync of a file.
#[track_caller]
pub(crate) fn wait_for_sync<T>(sync: impl FnOnce() -> T) -> T {
    let began = Instant::now();
    let outcome = wait_for(sync);
    let took = began.elapsed();
    ThreadGroup::current().syncs().record(took, now());
    outcome
}

/// Returns how slow the disk is for the caller's [`ThreadGroup`]. The syncs of a simulated disk do not count.
pub fn sync_estimate() -> SyncEstimate {
    ThreadGroup::current().syncs().estimate(now())
}

fn now() -> Moment {
    Moment::default() + ORIGIN.elapsed()
}

/// Whether a thread of the caller's [`ThreadGroup`] has been in one operation for more than two seconds.
pub fn hangs() -> bool {
    waiting_for() > OPERATION_MAX
}

/// Returns for how long the oldest operation of the caller's [`ThreadGroup`] has been under way; zero if there is none.
pub fn waiting_for() -> Duration {
    let Some(since) = ThreadGroup::current().waits_since() else { return Duration::ZERO };
    ORIGIN.elapsed().saturating_sub(Duration::from_millis(since))
}

/// A value that closes files when it is dropped. A thread that must not wait leaves that to a new one.
#[derive(Debug)]
pub struct ClosedAside<T: Send + 'static>(Option<T>);

impl<T: Send + 'static> ClosedAside<T> {
    /// Wraps a value.
    pub fn new(value: T) -> Self {
        Self(Some(value))
    }
}

impl<T: Send + 'static> Deref for ClosedAside<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.0.as_ref().expect("only the drop takes it")
    }
}

impl<T: Send + 'static> Drop for ClosedAside<T> {
    fn drop(&mut self) {
        if let Some(value) = self.0.take_if(|_| !may_wait()) {
            let close = ThreadGroup::current().enlist(move || drop(value));
            // Without a thread, it is closed here after all.
            let _ = std::thread::Builder::new().name("close".to_owned()).spawn(close);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Disk, RealDisk};

    #[test]
    fn a_diskless_thread_leaves_closing_to_another() {
        struct Closes(std::sync::mpsc::Sender<bool>);
        impl Drop for Closes {
            fn drop(&mut self) {
                self.0.send(may_wait()).unwrap();
            }
        }
        let ((sender, closed), _diskless) = (std::sync::mpsc::channel(), Diskless::begin());
        drop(ClosedAside::new(Closes(sender)));
        assert!(closed.recv().unwrap());
    }

    #[test]
    fn a_sync_counts_for_all_threads_of_its_group_and_for_no_other() {
        let [syncing, other] = [(); 2].map(|()| ThreadGroup::new(tracing::Span::none()));
        let file = tempfile::NamedTempFile::new().unwrap();
        let file = RealDisk.open(file.path(), crate::OpenMode::Write).unwrap();
        let sync = std::sync::Arc::clone(&syncing).enlist(move || file.sync_all().unwrap());
        std::thread::spawn(sync).join().unwrap();
        assert!(!syncing.run(sync_estimate).sync_time.is_zero());
        assert_eq!(other.run(sync_estimate), SyncEstimate::default());
    }

    #[test]
    fn debug_builds_keep_a_diskless_thread_from_files() {
        let is_allowed = || std::panic::catch_unwind(|| RealDisk.metadata(".".as_ref()).is_ok()).is_ok();
        let outer = Diskless::begin();
        drop(Diskless::begin());
        assert_eq!((may_wait(), is_allowed()), (false, !cfg!(debug_assertions)));
        drop(outer);
        assert!(may_wait() && is_allowed());
    }
}
