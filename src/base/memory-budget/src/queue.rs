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
use crate::parts::{Parts, Standing};
use crate::plan::{LINK_FULL_BYTES, LINK_HOLD_BYTES, Pressure};
use crate::slowed::Cause;

/// Stands for a connection in the [`Parts`] of a link, for what this server itself sends.
const THIS_SERVER: u64 = u64::MAX;

/// The value of `pass_end` while there is no pass.
const NO_PASS: u64 = u64::MAX;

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
    /// The length at which a link is closed. A stream has other limits.
    pending_max: u64,
    bytes: AtomicU64,
    /// The bytes that have ever left it.
    done: AtomicU64,
    /// The value of `done` at which the pass of [`Parts`] ends. It changes only under the lock.
    pass_end: AtomicU64,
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
    parts: Parts,
    /// The queues that were behind when the stream republished to them. Republishing can form cycles.
    downstream: Vec<(Weak<Queue>, Fanout)>,
}

/// Whether a message that enters the queue of a link has other receivers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fanout {
    /// It has none, or the queue is that of a stream. It counts against the part of its sender.
    One,
    /// A wait would delay receivers that do not need the link. So the sender waits only at [`Pressure::Critical`].
    Several,
}

/// What a sender waits for: either of the two.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Goal {
    /// The pressure is lower than this.
    below: Pressure,
    /// So many bytes are done: at most all that were queued when the wait began. Senders that wait later, cannot wait, or are woken
    /// first may keep the pressure up for ever. With this, each connection still gets its part of each pass.
    done: u64,
}

/// The queues that are behind, of those which the messages of one read have entered.
#[derive(Debug, Default)]
pub struct Awaited(pub(crate) Vec<Fed>);

/// What one read has added to a queue while that was behind.
#[derive(Debug)]
pub(crate) struct Fed {
    pub(crate) queue: Arc<Queue>,
    /// Those with [`Fanout::One`].
    pub(crate) bytes: u64,
    /// Those with [`Fanout::Several`].
    shared_bytes: u64,
}

impl Awaited {
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    #[inline]
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Notes that so many bytes of messages have entered a queue.
    #[inline]
    pub fn note(&mut self, queue: &Arc<Queue>, bytes: u64, fanout: Fanout) {
        if queue.pressure() > Pressure::None {
            self.add(queue, bytes, fanout);
        }
        if queue.has_downstream.load(Relaxed) {
            self.add_downstream(queue, bytes);
        }
    }

    fn add(&mut self, queue: &Arc<Queue>, bytes: u64, fanout: Fanout) {
        let place = self.0.iter().rposition(|known| Arc::ptr_eq(&known.queue, queue)).unwrap_or_else(|| {
            self.0.push(Fed { queue: Arc::clone(queue), bytes: 0, shared_bytes: 0 });
            self.0.len() - 1
        });
        match fanout {
            Fanout::One => self.0[place].bytes += bytes,
            Fanout::Several => self.0[place].shared_bytes += bytes,
        }
    }

    #[cold]
    fn add_downstream(&mut self, queue: &Queue, bytes: u64) {
        queue.with_state(|state| {
            state.downstream.retain(|(next, fanout)| {
                let behind = next.upgrade().filter(|next| next.pressure() > Pressure::None);
                behind.inspect(|next| self.add(next, bytes, *fanout)).is_some()
            });
            queue.has_downstream.store(!state.downstream.is_empty(), Relaxed);
        });
    }
}

impl Queue {
    /// `pending_max` is the length at which a link is closed.
    pub fn new(budget: &Arc<MemoryBudget>, receiver: Receiver, pending_max: u64) -> Arc<Self> {
        Arc::new(Self {
            budget: Arc::clone(budget),
            receiver,
            pending_max,
            bytes: AtomicU64::new(0),
            done: AtomicU64::new(0),
            pass_end: AtomicU64::new(NO_PASS),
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
            return Pressure::of_link(bytes, self.pending_max, self.budget.holds_deliveries());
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
        if self.idle_for(now) >= self.budget.patience() {
            return Some(Cause::Stalled);
        }
        // Senders wait at a lower mark, so they seldom get here even if something else has used up the memory.
        let is_cause = self.pressure_of_budget() == Pressure::Critical && !memory.publishes.is_within_share();
        (is_cause && self.budget.is_short()).then_some(Cause::Exhausted)
    }

    /// Whether consumers must not deliver to it. Copying old messages can wait, so they never take a queue to where it refuses.
    ///
    /// A flood that has other receivers keeps a link far above the mark of consumers. They then get 2 MiB in each pass.
    pub fn holds_consumers(&self) -> bool {
        if matches!(self.receiver, Receiver::Stream { .. }) {
            return self.pressure() >= Pressure::Full;
        }
        let bytes = self.bytes.load(Relaxed);
        if bytes < LINK_FULL_BYTES {
            return bytes >= LINK_HOLD_BYTES;
        }
        self.with_state(|state| state.parts.sent_bytes(THIS_SERVER) >= LINK_HOLD_BYTES / 2)
    }

    /// Counts what this server itself has added to a link that is behind, for [`Self::holds_consumers`].
    pub fn count_own(&self, bytes: u64) {
        self.add_to_part(THIS_SERVER, bytes, false);
    }

    /// Counts what a connection has added while the queue was behind.
    pub(crate) fn add_to_part(&self, connection: u64, bytes: u64, is_unpaced: bool) -> Standing {
        self.with_state(|state| {
            if self.pass_end.load(SeqCst) == NO_PASS {
                state.parts.begin(self.bytes.load(SeqCst));
                self.pass_end.store(self.done_when_empty(), SeqCst);
            }
            state.parts.add(connection, bytes, is_unpaced)
        })
    }

    /// Notes that another server is read on although it has not reached this goal.
    pub(crate) fn record_given_up(&self, goal: Goal) {
        if goal.below == Pressure::Behind {
            self.with_state(|state| state.parts.record_unpaced_cause());
        }
    }

    #[cold]
    fn end_pass(&self) {
        self.with_state(|state| {
            if self.done.load(SeqCst) >= self.pass_end.load(SeqCst) {
                state.parts.end();
                self.pass_end.store(NO_PASS, SeqCst);
            }
        });
    }

    /// The value of `done` when all that is queued now has left.
    fn done_when_empty(&self) -> u64 {
        self.done.load(SeqCst) + self.bytes.load(SeqCst).max(1)
    }

    /// Lets the publishers of a stream wait for the queues that it has republished to. The stream itself must go on syncing.
    pub fn add_downstream(&self, awaited: &Awaited) {
        self.with_state(|state| {
            state.downstream.retain(|(known, _)| known.strong_count() > 0);
            for fed in &awaited.0 {
                let next = Arc::downgrade(&fed.queue);
                // Acknowledgements may have gone through the same link.
                let fanout = if fed.shared_bytes > fed.bytes { Fanout::Several } else { Fanout::One };
                state.downstream.retain(|(known, _)| !known.ptr_eq(&next));
                state.downstream.push((next, fanout));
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
        if self.done.fetch_add(bytes, SeqCst) + bytes >= self.pass_end.load(SeqCst) {
            self.end_pass();
        }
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
        // Only those who have exceeded their part wait at the lowest mark, and the next pass gives them a new one.
        let pass_end = if below == Pressure::Behind { self.pass_end.load(SeqCst) } else { NO_PASS };
        Goal { below, done: self.done_when_empty().min(pass_end) }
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

    /// Notes that a stream holds its messages on purpose. It then neither counts as stalled, nor do its clients give up waiting.
    ///
    /// Links still give up early, because they also carry the PINGs that end the hold.
    pub fn record_held(&self, now: Moment) {
        if let Some(state) = self.state.lock().as_mut() {
            state.seen.take_if(|(_, since)| now.since(*since) >= crate::PATIENCE / 2);
        }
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
