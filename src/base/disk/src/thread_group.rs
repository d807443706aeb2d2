//! [`ThreadGroup`]: the threads of one server, in a process that may have several.
//!
//! It is in this crate because no lower one starts threads.

use std::cell::RefCell;
use std::mem::DropGuard;
use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Condvar, LazyLock, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use tracing::subscriber::NoSubscriber;
use tracing::{Dispatch, Span, dispatcher};

use crate::sync_estimate::SyncHistory;
use crate::sync_pool::SyncPools;

pub(crate) const NOT_WAITING: u64 = u64::MAX;

/// The group of the threads that are in no other.
static OF_PROCESS: LazyLock<Arc<ThreadGroup>> = LazyLock::new(Arc::default);

thread_local! {
    static MEMBER: RefCell<Option<Member>> = const { RefCell::new(None) };
}

/// Threads that share a log, and the counts from which a server reports its health.
///
/// Code that starts a thread passes its own group on, with [`Self::enlist`] or [`Self::run`]. Otherwise a disk that hangs
/// on that thread would go unnoticed.
#[derive(Debug, Default)]
pub struct ThreadGroup {
    /// Panics that were contained and logged.
    pub faults: AtomicU64,
    pub(crate) unreadable_reads: AtomicU64,
    /// The bytes that [`crate::read_past_damage`] was asked for, by which a start shows its progress.
    pub read_bytes: AtomicU64,
    /// [`Member::waits_since`] of each thread.
    waits: Mutex<Vec<Weak<AtomicU64>>>,
    syncs: Mutex<SyncHistory>,
    pub(crate) sync_pools: SyncPools,
    /// `None` leaves the events to the global subscriber.
    log: Option<(Dispatch, Span)>,
    cores: Option<NonZeroUsize>,
    enlisted: Mutex<usize>,
    all_ended: Condvar,
}

impl ThreadGroup {
    /// Returns a group that logs inside `span`, to the subscriber of the calling thread.
    pub fn new(span: Span) -> Arc<Self> {
        Self::with_cores(span, None)
    }

    /// The same with a number for [`Self::cores`]. `None` takes that of the process.
    pub fn with_cores(span: Span, cores: Option<NonZeroUsize>) -> Arc<Self> {
        let subscriber = dispatcher::get_default(Dispatch::clone);
        let log = (!subscriber.is::<NoSubscriber>()).then_some((subscriber, span));
        Arc::new(Self { log, cores, ..Self::default() })
    }

    /// Returns the group of the calling thread.
    pub fn current() -> Arc<Self> {
        let own = MEMBER.try_with(|member| member.borrow().as_ref().map(|member| Arc::clone(&member.group)));
        own.ok().flatten().unwrap_or_else(|| Arc::clone(&OF_PROCESS))
    }

    /// Returns the number of cores for which the server sizes its pools of threads.
    pub fn cores(&self) -> usize {
        self.cores.map_or_else(platform::cores, |cores| cores.get().min(platform::CORES_MAX))
    }

    /// Runs `work` on the calling thread, which belongs to this group meanwhile.
    pub fn run<R>(self: &Arc<Self>, work: impl FnOnce() -> R) -> R {
        let is_member = Arc::ptr_eq(self, &Self::current());
        // The thread returns to its previous group, also after a panic.
        let _previous = (!is_member).then(|| {
            let previous = MEMBER.replace(Some(Member::new(self)));
            DropGuard::new(previous, |previous| drop(MEMBER.replace(previous)))
        });
        let log = self.log.as_ref().filter(|_| !is_member);
        let _subscriber = log.map(|(subscriber, _)| dispatcher::set_default(subscriber));
        let _span = log.map(|(_, span)| span.enter());
        work()
    }

    /// Wraps the work of a new thread, so that it runs in this group and [`Self::wait`] waits for it.
    pub fn enlist<R>(self: Arc<Self>, work: impl FnOnce() -> R) -> impl FnOnce() -> R {
        *lock(&self.enlisted) += 1;
        let enlisted = Enlisted(self);
        move || {
            let outcome = enlisted.0.run(work);
            drop(enlisted);
            outcome
        }
    }

    /// Waits until all enlisted work has ended and dropped what it owns. Returns false if that takes longer than `time_max`.
    ///
    /// From now on, the threads of [`side_by_side`](crate::side_by_side) end when they have no work.
    pub fn wait(&self, time_max: Duration) -> bool {
        self.sync_pools.close();
        let waited = self.all_ended.wait_timeout_while(lock(&self.enlisted), time_max, |count| *count > 0);
        *waited.unwrap_or_else(PoisonError::into_inner).0 == 0
    }

    pub(crate) fn syncs(&self) -> MutexGuard<'_, SyncHistory> {
        lock(&self.syncs)
    }

    /// Returns the lowest value that a thread of the group has passed to [`set_waits_since`] last.
    pub(crate) fn waits_since(&self) -> Option<u64> {
        lock(&self.waits).iter().filter_map(Weak::upgrade).map(|since| since.load(Ordering::Relaxed)).min()
    }
}

/// Records when the calling thread began its operation on a file, or [`NOT_WAITING`].
pub(crate) fn set_waits_since(millis: u64) {
    // It only fails while the thread ends.
    let _ = MEMBER.try_with(|member| {
        let mut member = member.borrow_mut();
        member.get_or_insert_with(|| Member::new(&OF_PROCESS)).waits_since.store(millis, Ordering::Relaxed);
    });
}

struct Member {
    group: Arc<ThreadGroup>,
    waits_since: Arc<AtomicU64>,
}

impl Member {
    fn new(group: &Arc<ThreadGroup>) -> Self {
        let waits_since = Arc::new(AtomicU64::new(NOT_WAITING));
        let mut waits = lock(&group.waits);
        waits.retain(|thread| thread.strong_count() > 0);
        waits.push(Arc::downgrade(&waits_since));
        Self { group: Arc::clone(group), waits_since }
    }
}

/// Counts work until it has ended, or its thread has failed to start.
struct Enlisted(Arc<ThreadGroup>);

impl Drop for Enlisted {
    fn drop(&mut self) {
        let mut count = lock(&self.0.enlisted);
        *count -= 1;
        if *count == 0 {
            self.0.all_ended.notify_all();
        }
    }
}

pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::{Disk, SimDisk, unreadable_reads, work_in_order};

    #[test]
    fn damage_that_workers_find_counts_for_their_group_alone() {
        let (disk, path) = (SimDisk::new(1), Path::new("/file"));
        disk.insert(path, b"content");
        assert!(disk.make_unreadable(path, 0));
        let [damaged, other] = [Span::none(), Span::none()].map(ThreadGroup::new);
        let read = |path: &&Path| disk.read_past_damage(path, u64::MAX).map(drop);
        damaged.run(|| work_in_order(2, &[path, path], read, |outcome| outcome)).unwrap();
        assert_eq!([damaged.run(unreadable_reads), other.run(unreadable_reads)], [2, 0]);
        assert!(Arc::ptr_eq(&ThreadGroup::current(), &OF_PROCESS));
    }

    #[test]
    fn work_is_awaited_until_it_has_run_or_is_dropped() {
        let group = ThreadGroup::new(Span::none());
        let runs = Arc::clone(&group).enlist(ThreadGroup::current);
        drop(Arc::clone(&group).enlist(|| {}));
        assert!(!group.wait(Duration::ZERO));
        let thread = std::thread::spawn(runs);
        assert!(group.wait(Duration::MAX));
        assert!(Arc::ptr_eq(&thread.join().unwrap(), &group));
    }
}
