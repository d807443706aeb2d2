//! [`Queue`]: the length and the progress of what waits for a stream or a link, and the senders that wait for room in it.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU64};
use std::sync::{Arc, Weak};
use std::task::Waker;
use std::time::Duration;

use clock::Moment;
use parking_lot::Mutex;

use crate::budget::{AccountMemory, MemoryBudget};
use crate::plan::{LINK_HOLD_BYTES, Pressure};
use crate::slowed::Cause;

/// Whom the messages of a queue wait for.
#[derive(Debug)]
pub enum Receiver {
    Stream {
        account: Arc<str>,
        name: Arc<str>,
        memory: AccountMemory,
    },
    /// The server of this name, in this cluster.
    Route(Box<str>),
    /// The server of this name, whose leafnode this one is.
    Hub(Box<str>),
}

/// It holds no messages, only their count.
#[derive(Debug)]
pub struct Queue {
    pub(crate) budget: Arc<MemoryBudget>,
    receiver: Receiver,
    bytes: AtomicU64,
    /// The bytes that have ever left it.
    done: AtomicU64,
    /// The [`Pressure`] of a stream's inbox under its own limits.
    inbox: AtomicU8,
    has_waiters: AtomicBool,
    has_downstream: AtomicBool,
    is_closed: AtomicBool,
    /// Most queues are never behind, and need none.
    state: Mutex<Option<Box<State>>>,
}

#[derive(Debug, Default)]
struct State {
    /// The value of `done` that was last seen while the queue was behind, and since when.
    seen: Option<(u64, Moment)>,
    /// By the number of their connection.
    waiters: BTreeMap<u64, (Goal, Waker)>,
    /// The queues that were behind when the stream republished to them. Republishing can form cycles.
    downstream: Vec<Weak<Queue>>,
}

/// What a sender waits for: either of the two.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Goal {
    /// The pressure is lower than this.
    below: Pressure,
    /// So many bytes are done: all that were queued when the wait began. Senders that wait later or cannot wait may keep the
    /// pressure up for ever. With this, each connection still gets one read into the queue at a time.
    done: u64,
}

/// The queues that are behind, of those which the messages of one read have entered.
#[derive(Debug, Default)]
pub struct Awaited(pub(crate) Vec<Arc<Queue>>);

impl Awaited {
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    #[inline]
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Notes that a message has entered a queue.
    #[inline]
    pub fn note(&mut self, queue: &Arc<Queue>) {
        if queue.pressure() > Pressure::None {
            self.add(queue);
        }
        if queue.has_downstream.load(Relaxed) {
            self.add_downstream(queue);
        }
    }

    fn add(&mut self, queue: &Arc<Queue>) {
        if !self.0.iter().rev().any(|known| Arc::ptr_eq(known, queue)) {
            self.0.push(Arc::clone(queue));
        }
    }

    #[cold]
    fn add_downstream(&mut self, queue: &Queue) {
        queue.with_state(|state| {
            state.downstream.retain(|next| {
                let behind = next.upgrade().filter(|next| next.pressure() > Pressure::None);
                behind.inspect(|next| self.add(next)).is_some()
            });
            queue.has_downstream.store(!state.downstream.is_empty(), Relaxed);
        });
    }
}

impl Queue {
    pub fn new(budget: &Arc<MemoryBudget>, receiver: Receiver) -> Arc<Self> {
        Arc::new(Self {
            budget: Arc::clone(budget),
            receiver,
            bytes: AtomicU64::new(0),
            done: AtomicU64::new(0),
            inbox: AtomicU8::new(Pressure::None as u8),
            has_waiters: AtomicBool::new(false),
            has_downstream: AtomicBool::new(false),
            is_closed: AtomicBool::new(false),
            state: Mutex::new(None),
        })
    }

    pub fn receiver(&self) -> &Receiver {
        &self.receiver
    }

    #[inline]
    pub fn pressure(&self) -> Pressure {
        let bytes = self.bytes.load(SeqCst);
        let Receiver::Stream { memory, .. } = &self.receiver else {
            return Pressure::of_link(bytes, self.budget.holds_deliveries());
        };
        let of_inbox = Pressure::ALL[usize::from(self.inbox.load(SeqCst))];
        if bytes == 0 {
            return of_inbox;
        }
        match self.pressure_of_budget() {
            Pressure::None => of_inbox,
            _ if self.budget.is_short() => Pressure::Critical,
            _ if memory.publishes.is_within_share() => of_inbox,
            of_budget @ (Pressure::Behind | Pressure::Full | Pressure::Critical) => of_budget.max(of_inbox),
        }
    }

    #[inline]
    fn pressure_of_budget(&self) -> Pressure {
        let MemoryBudget { publishes, busy_streams, .. } = &*self.budget;
        Pressure::of_stream(self.bytes.load(SeqCst), publishes.used(), busy_streams.load(Relaxed), publishes.max())
    }

    /// Why a stream must refuse a further message, if it must.
    #[inline]
    pub fn refusal(&self, now: Moment) -> Option<Cause> {
        let Receiver::Stream { memory, .. } = &self.receiver else { return None };
        if self.pressure() < Pressure::Critical {
            return None;
        }
        if self.idle_for(now) >= self.budget.patience(now) {
            return Some(Cause::Stalled);
        }
        // Senders wait at a lower mark, so they seldom get here even if something else has used up the memory.
        let is_cause = self.pressure_of_budget() == Pressure::Critical && !memory.publishes.is_within_share();
        (is_cause && self.budget.is_short()).then_some(Cause::Exhausted)
    }

    /// Whether consumers must not deliver to it. Copying old messages can wait, so they never take a queue to where it refuses.
    pub fn holds_consumers(&self) -> bool {
        match self.receiver {
            Receiver::Stream { .. } => self.pressure() >= Pressure::Full,
            Receiver::Route(_) | Receiver::Hub(_) => self.bytes.load(Relaxed) >= LINK_HOLD_BYTES,
        }
    }

    /// Lets the publishers of a stream wait for the queues that it has republished to. The stream itself must go on syncing.
    pub fn add_downstream(&self, awaited: &Awaited) {
        self.with_state(|state| {
            state.downstream.retain(|known| known.strong_count() > 0);
            for next in awaited.0.iter().map(Arc::downgrade) {
                if !state.downstream.iter().any(|known| known.ptr_eq(&next)) {
                    state.downstream.push(next);
                }
            }
            self.has_downstream.store(!state.downstream.is_empty(), Relaxed);
        });
    }

    /// Lists a stream in the reports. See [`Slowed::amount`](crate::Slowed::amount).
    pub fn record(&self, cause: Cause, amount: u64, now: Moment) {
        if let Receiver::Stream { account, name, .. } = &self.receiver {
            self.budget.slowed.record((cause, Arc::clone(account), Arc::clone(name)), amount, now);
        }
    }

    /// Counts `after` bytes in place of `before`. After a decrease, the caller calls [`Self::record_done`].
    pub fn count(&self, before: u64, after: u64) {
        let growth = after.wrapping_sub(before);
        let old = self.bytes.fetch_add(growth, SeqCst);
        debug_assert!(old >= before, "only bytes that were counted leave a queue");
        let budget = &self.budget;
        if let Receiver::Stream { memory, .. } = &self.receiver {
            let [was_busy, is_busy] = [old, old.wrapping_add(growth)].map(|bytes| u64::from(bytes > 0));
            if was_busy != is_busy {
                budget.busy_streams.fetch_add(is_busy.wrapping_sub(was_busy), Relaxed);
            }
            memory.publishes.change(before, after);
            budget.record_movement(before.abs_diff(after));
        } else {
            budget.link_bytes.fetch_add(growth, Relaxed);
        }
        if after < before {
            budget.arrivals.wake_first();
        }
    }

    #[inline]
    pub(crate) fn set_inbox_pressure(&self, pressure: Pressure) {
        if self.inbox.load(Relaxed) != pressure as u8 {
            self.inbox.store(pressure as u8, SeqCst);
        }
    }

    /// Notes that so many bytes were stored or written, and wakes the senders that have reached their goal.
    #[inline]
    pub fn record_done(&self, bytes: u64) {
        self.done.fetch_add(bytes, SeqCst);
        // The progress of a short queue gives large messages no hope if one that hangs has their room.
        if bytes > 0 && self.bytes.load(Relaxed) >= self.budget.arrival_mark(0) / 4 {
            self.budget.arrivals.handle_progress();
        }
        if self.has_waiters.load(SeqCst) {
            self.wake();
        }
    }

    #[cold]
    fn wake(&self) {
        self.with_state(|state| {
            let (pressure, done) = (self.pressure(), self.done.load(SeqCst));
            for (_, (_, waker)) in state.waiters.extract_if(.., |_, (goal, _)| goal.is_reached(pressure, done)) {
                waker.wake();
            }
            self.has_waiters.store(!state.waiters.is_empty(), SeqCst);
        });
    }

    pub(crate) fn goal(&self, below: Pressure) -> Goal {
        Goal { below, done: self.done.load(SeqCst) + self.bytes.load(SeqCst).max(1) }
    }

    /// Lets those who wait for a stream that stops with its server wait on, until their connections close or their patience ends.
    ///
    /// The last syncs can take seconds. All that a publisher sent meanwhile would find no stream, and be lost without a sign.
    pub fn close(&self) {
        self.is_closed.store(true, SeqCst);
    }

    pub(crate) fn has_reached(&self, goal: Goal) -> bool {
        !self.is_closed.load(SeqCst) && goal.is_reached(self.pressure(), self.done.load(SeqCst))
    }

    /// Asks to be woken once. The caller checks the goal afterwards, because it may have been reached just before.
    pub(crate) fn add_waiter(&self, connection: u64, goal: Goal, waker: &Waker) {
        self.with_state(|state| {
            state.waiters.insert(connection, (goal, waker.clone()));
            self.has_waiters.store(true, SeqCst);
        });
    }

    pub(crate) fn remove_waiter(&self, connection: u64) {
        self.with_state(|state| {
            state.waiters.remove(&connection);
            self.has_waiters.store(!state.waiters.is_empty(), SeqCst);
        });
    }

    /// For how long a queue that is behind has been seen to make no progress.
    pub(crate) fn idle_for(&self, now: Moment) -> Duration {
        self.with_state(|state| {
            let done = self.done.load(SeqCst);
            state.seen.take_if(|(seen, _)| *seen != done);
            now.since(state.seen.get_or_insert((done, now)).1)
        })
    }

    fn with_state<T>(&self, act: impl FnOnce(&mut State) -> T) -> T {
        act(self.state.lock().get_or_insert_default())
    }
}

impl Drop for Queue {
    /// A stream may end with messages in its inbox.
    fn drop(&mut self) {
        self.count(self.bytes.load(Relaxed), 0);
    }
}

impl Goal {
    fn is_reached(self, pressure: Pressure, done: u64) -> bool {
        pressure < self.below || done >= self.done
    }
}
