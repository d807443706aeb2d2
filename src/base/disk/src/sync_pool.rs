//! [`side_by_side`]: work that waits for the disk, on the standing threads of a server.
//!
//! A device takes syncs that come together in one go, so they should not wait for each other. A new thread for each would cost
//! more than a quick sync, and nothing would limit the files that they open together.
//!
//! **The caller works on its list too, and never waits for a free thread.** It waits only for items that another thread has begun.
//! So calls may nest, and if all threads of the pool hang in other syncs, a call takes its items one after another.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::Duration;

use crate::access::Disk;
use crate::real::RealDisk;
use crate::thread_group::{ThreadGroup, lock};

/// Enough for a group of 64 changes of streams, and as many other syncs.
const THREADS_MAX: usize = 128;

/// A thread has at most two files open, so a pool takes at most half of [`OpenFiles::reserve`](crate::OpenFiles::reserve).
const RESERVED_FILES_PER_THREAD: usize = 4;

/// A thread without work ends after this time, which returns its memory.
const IDLE_MAX: Duration = Duration::from_secs(10);

/// Calls `work` once on each item, on up to `at_once` threads, and returns the outcomes in the order of the items.
///
/// A failure stops no other item. With `at_once` of 1, the calling thread takes the items in order. A panic in `work` continues in
/// the caller. An item must not wait for another one, and has at most two files open.
pub fn side_by_side<I: Send, O: Send>(
    at_once: usize,
    items: impl IntoIterator<Item = I>,
    work: impl Fn(I) -> O + Sync,
) -> std::vec::IntoIter<O> {
    let items = Vec::from_iter(items);
    let count = items.len();
    if at_once.min(count) < 2 {
        return Vec::from_iter(items.into_iter().map(work)).into_iter();
    }
    let waiting = Mutex::new(items.into_iter().enumerate());
    let outcomes = Mutex::new(Vec::with_capacity(count));
    let next = || lock(&waiting).next();
    let take_items = || {
        while let Some((index, item)) = next() {
            let outcome = catch_unwind(AssertUnwindSafe(|| work(item)));
            lock(&outcomes).push((index, outcome));
        }
    };
    ThreadGroup::current().sync_pools.of_caller().run(at_once.min(count) - 1, &take_items);
    let mut outcomes = std::mem::take(&mut *lock(&outcomes));
    assert_eq!(outcomes.len(), count, "each sync has ended before its caller relies on it");
    outcomes.sort_unstable_by_key(|(index, _)| *index);
    let outcomes = outcomes.into_iter().map(|(_, outcome)| outcome.unwrap_or_else(|panic| resume_unwind(panic)));
    Vec::from_iter(outcomes).into_iter()
}

/// The pools of a [`ThreadGroup`].
///
/// A thread inherits the priority of the one that starts it, and cannot raise it. So callers with a low priority have their own pool.
#[derive(Debug, Default)]
pub(crate) struct SyncPools {
    normal: Arc<Pool>,
    background: Arc<Pool>,
}

impl SyncPools {
    /// Lets all threads end as soon as they have no work, also later ones.
    pub(crate) fn close(&self) {
        for pool in [&self.normal, &self.background] {
            lock(&pool.state).is_closed = true;
            pool.has_offers.notify_all();
        }
    }

    fn of_caller(&self) -> &Arc<Pool> {
        if platform::has_low_priority() { &self.background } else { &self.normal }
    }
}

#[derive(Debug, Default)]
struct Pool {
    state: Mutex<State>,
    has_offers: Condvar,
}

#[derive(Debug, Default)]
struct State {
    /// The oldest first. Only calls that have not returned have offers.
    offers: VecDeque<Offer>,
    last_call: u64,
    /// The threads, with those that are starting.
    threads: usize,
    busy: usize,
    is_closed: bool,
}

/// A place for one thread in a call.
struct Offer {
    call: u64,
    /// It is valid only while `in_use` exists.
    work: &'static (dyn Fn() + Sync),
    in_use: Sender<Infallible>,
}

impl std::fmt::Debug for Offer {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Offer").field("call", &self.call).finish_non_exhaustive()
    }
}

/// Its drop withdraws the offers that no thread has taken, and waits for the others.
struct Call<'a> {
    pool: &'a Pool,
    number: u64,
    in_use: Receiver<Infallible>,
}

impl Drop for Call<'_> {
    fn drop(&mut self) {
        lock(&self.pool.state).offers.retain(|offer| offer.call != self.number);
        // Nothing can be sent, so this returns when the last sender is gone.
        let Err(_) = self.in_use.recv();
    }
}

impl Pool {
    /// Runs `work` on the calling thread, and on up to `helpers` others that become free meanwhile. Returns when all have ended it.
    #[expect(unsafe_code, reason = "the standard library lends to new threads only")]
    fn run(self: &Arc<Self>, helpers: usize, work: &(dyn Fn() + Sync)) {
        let threads_max = threads_max();
        let (call, starting) = {
            let (sender, receiver) = channel();
            let mut state = lock(&self.state);
            state.last_call += 1;
            let number = state.last_call;
            // SAFETY: only the lifetime changes. Each copy is in an `Offer`, whose thread uses it only before it drops `in_use`.
            // This function cannot end, also by a panic, without dropping `call`, which waits until no such sender is left.
            let work = unsafe { std::mem::transmute::<&(dyn Fn() + Sync), &'static (dyn Fn() + Sync)>(work) };
            let offers = Vec::from_iter((0..helpers).map(|_| Offer { call: number, work, in_use: sender.clone() }));
            let wanted = state.busy + state.offers.len() + helpers;
            let starting = wanted.min(threads_max).saturating_sub(state.threads);
            state.threads += starting;
            state.offers.extend(offers);
            (Call { pool: self, number, in_use: receiver }, starting)
        };
        for _ in 0..helpers {
            self.has_offers.notify_one();
        }
        for _ in 0..starting {
            let pool = Arc::clone(self);
            let serve = ThreadGroup::current().enlist(move || pool.serve());
            // Streams must also sync and stop when the system has no thread left.
            if std::thread::Builder::new().name("sync".to_owned()).spawn(serve).is_err() {
                lock(&self.state).threads -= 1;
            }
        }
        work();
        drop(call);
    }

    fn serve(&self) {
        let mut state = lock(&self.state);
        loop {
            let is_idle = |state: &mut State| state.offers.is_empty() && !state.is_closed;
            state =
                self.has_offers.wait_timeout_while(state, IDLE_MAX, is_idle).unwrap_or_else(PoisonError::into_inner).0;
            let Some(Offer { work, in_use, .. }) = state.offers.pop_front() else { break };
            state.busy += 1;
            debug_assert!(state.busy <= state.threads && state.threads <= THREADS_MAX, "the open files are limited");
            drop(state);
            work();
            state = lock(&self.state);
            state.busy -= 1;
            // The caller continues only now, so its next call finds this thread free.
            drop(in_use);
        }
        state.threads -= 1;
    }
}

fn threads_max() -> usize {
    (RealDisk.open_files().reserve() / RESERVED_FILES_PER_THREAD).min(THREADS_MAX)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::{Barrier, RwLock};
    use std::thread;

    use tracing::Span;

    use super::*;

    /// Returns the threads that have taken `count` items at the same time.
    fn meet(count: usize) -> Vec<String> {
        let all = Barrier::new(count);
        let work = |_| {
            all.wait();
            format!("{:?}", thread::current().id())
        };
        side_by_side(count, 0..count, work).collect()
    }

    #[test]
    fn all_outcomes_come_in_the_order_of_the_items() {
        for at_once in [0, 1, 2, 200] {
            assert!(side_by_side(at_once, 0..100, |item| item * 2).eq((0..200).step_by(2)));
        }
    }

    #[test]
    fn calls_share_threads_which_end_with_their_group() {
        let group = ThreadGroup::new(Span::none());
        let threads: BTreeSet<_> = group.run(|| (0..100).flat_map(|_| meet(4)).collect());
        assert_eq!(threads.len(), 4);
        assert!(group.wait(IDLE_MAX / 2));
    }

    #[test]
    fn calls_nest_beyond_the_number_of_threads() {
        fn leaves(depth: u32) -> usize {
            if depth == 0 { 1 } else { side_by_side(12, 0..12, |_| leaves(depth - 1)).sum() }
        }
        assert_eq!(ThreadGroup::new(Span::none()).run(|| leaves(3)), 12 * 12 * 12);
    }

    #[test]
    fn a_call_ends_while_all_threads_hang() {
        let group = ThreadGroup::new(Span::none());
        let count = threads_max() + 1;
        let (all_hang, disk) = (Barrier::new(count + 1), RwLock::new(()));
        let hang = |_| {
            all_hang.wait();
            drop(disk.read());
        };
        thread::scope(|scope| {
            let _hanging = disk.write();
            scope.spawn(|| group.run(|| side_by_side(count, 0..count, hang)));
            all_hang.wait();
            let caller = thread::current().id();
            assert!(group.run(|| side_by_side(8, 0..8, |_| thread::current().id())).eq([caller; 8]));
        });
    }

    #[test]
    fn a_panic_reaches_the_caller_and_costs_no_thread() {
        ThreadGroup::new(Span::none()).run(|| {
            let before = BTreeSet::from_iter(meet(2));
            let both = Barrier::new(2);
            let work = |item: u32| {
                both.wait();
                assert!(item > 1, "on purpose");
            };
            assert!(catch_unwind(AssertUnwindSafe(|| side_by_side(2, 0..2, work))).is_err());
            assert_eq!(BTreeSet::from_iter(meet(2)), before);
        });
    }

    #[test]
    fn a_caller_with_a_low_priority_leaves_no_slow_thread_to_others() {
        let group = ThreadGroup::new(Span::none());
        let background = || {
            platform::lower_thread_priority(1);
            (platform::has_low_priority(), meet(2))
        };
        let (is_lowered, slow) = thread::spawn(Arc::clone(&group).enlist(background)).join().unwrap();
        assert!(!is_lowered || group.run(|| meet(2)).iter().all(|thread| !slow.contains(thread)));
    }
}
