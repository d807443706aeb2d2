//! [`Arrivals`]: the line of clients that have begun a large message, and wait for room before the rest of it is read.
//!
//! A [`Queue`](crate::Queue) only stops a client after a message. A thousand clients with one megabyte each would all get theirs in.
//!
//! So a large message reserves its whole size. That must not let slow uploads keep the room from quick ones: while the server has
//! memory to spare, a message that takes long gives its reservation back, and is read without one. When the memory gets scarce, it
//! joins the line again.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::task::Waker;
use std::time::Duration;

use clock::Moment;
use parking_lot::Mutex;

use crate::budget::{AccountMemory, MemoryBudget};

/// Smaller messages arrive in one read, or take little.
pub(crate) const LARGE_BYTES: usize = 64 << 10;

/// A client that needs longer for a message is slow. With 64 reservations, so many slow clients in line delay a quick one by this time.
const RESERVED_TIME: Duration = Duration::from_millis(250);

#[derive(Debug, Default)]
pub(crate) struct Arrivals {
    /// What has been read of incomplete messages without a reservation.
    slow_bytes: AtomicU64,
    /// The reservations of the messages that are being read.
    reserved_bytes: AtomicU64,
    /// Whether the line has a `stuck_since`.
    is_contended: AtomicBool,
    line: Mutex<Line>,
}

#[derive(Debug, Default)]
struct Line {
    /// By ticket.
    waiters: BTreeMap<u64, Waker>,
    tickets: u64,
    /// Since when no message has found room, or has advanced in its room.
    stuck_since: Option<Moment>,
    /// Whether a queue that keeps much of the room has made progress since the first in line was last polled.
    has_queue_moved: bool,
}

/// One large message, from its first bytes to its last.
#[derive(Debug)]
pub(crate) struct Arrival {
    budget: Arc<MemoryBudget>,
    account: AccountMemory,
    pub(crate) bytes: usize,
    /// How much of it the connection had after the last read.
    pub(crate) kept: usize,
    /// Its part of [`Arrivals::slow_bytes`].
    slow_bytes: u64,
    state: State,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    New,
    Waiting {
        ticket: u64,
    },
    /// It is counted among the publishes.
    Admitted {
        since: Moment,
    },
    /// It has given its reservation back.
    Slow,
    /// It has given up waiting. It is not counted, or clients could announce any amount without sending it.
    Passed,
}

impl Arrivals {
    pub(crate) fn slow_bytes(&self) -> u64 {
        self.slow_bytes.load(SeqCst)
    }

    pub(crate) fn reserved_bytes(&self) -> u64 {
        self.reserved_bytes.load(SeqCst)
    }

    /// Notes that a queue which keeps much of the room has made progress.
    pub(crate) fn handle_progress(&self) {
        if self.is_contended.load(SeqCst) {
            self.line.lock().has_queue_moved = true;
        }
    }

    /// Lets the first in line check for room.
    #[inline]
    pub(crate) fn wake_first(&self) {
        if self.is_contended.load(SeqCst)
            && let Some((_, waker)) = self.line.lock().waiters.first_key_value()
        {
            waker.wake_by_ref();
        }
    }
}

impl Arrival {
    pub(crate) fn new(budget: &Arc<MemoryBudget>, account: AccountMemory, kept: usize, bytes: usize) -> Self {
        Self { budget: Arc::clone(budget), account, bytes, kept, slow_bytes: 0, state: State::New }
    }

    pub(crate) fn is_admitted(&self) -> bool {
        matches!(self.state, State::Admitted { .. } | State::Slow | State::Passed)
    }

    /// Notes that the connection has `kept` bytes of it now.
    pub(crate) fn handle_read(&mut self, kept: usize, now: Moment) {
        let is_slow = match self.state {
            State::Admitted { since } => now >= since + RESERVED_TIME && self.budget.has_memory_to_spare(),
            State::Slow => true,
            State::New | State::Waiting { .. } | State::Passed => false,
        };
        if is_slow {
            self.give_back();
            let more = kept as u64 - std::mem::replace(&mut self.slow_bytes, kept as u64);
            self.budget.arrivals.slow_bytes.fetch_add(more, SeqCst);
            self.budget.record_movement(more);
            if self.budget.has_memory_to_spare() {
                self.state = State::Slow;
            }
        }
        // The line moves for as long as those before it do.
        let has_advanced = kept / LARGE_BYTES > self.kept / LARGE_BYTES;
        let arrivals = &self.budget.arrivals;
        if has_advanced && matches!(self.state, State::Admitted { .. }) && arrivals.is_contended.load(SeqCst) {
            let since = &mut arrivals.line.lock().stuck_since;
            *since = since.and(Some(now));
        }
        self.kept = kept;
    }

    /// Leaves the line, or gives its reservation back.
    fn give_back(&mut self) {
        let arrivals = &self.budget.arrivals;
        match std::mem::replace(&mut self.state, State::New) {
            State::New | State::Slow | State::Passed => {}
            State::Waiting { ticket } => drop(arrivals.line.lock().waiters.remove(&ticket)),
            State::Admitted { .. } => {
                arrivals.reserved_bytes.fetch_sub(self.bytes as u64, SeqCst);
                self.account.publishes.release(self.bytes as u64);
            }
        }
        arrivals.wake_first();
    }

    /// Admits the message, or returns when its patience ends. It is woken earlier if it may find room.
    ///
    /// Clients that never finish their messages, or a disk that hangs, can keep the room. Once no message has advanced within the
    /// patience, none waits until there is room again.
    ///
    /// Queues that move slowly can keep it for as long. If all in line passed then, their messages could exceed the memory. So the
    /// line counts as moving, and its first message gets in after half of the patience, because such queues may never get short.
    pub(crate) fn poll(&mut self, now: Moment, waker: &Waker) -> Option<Moment> {
        if self.is_admitted() {
            return None;
        }
        let arrivals = &self.budget.arrivals;
        let has_room = || self.budget.has_room_for_arrival(0);
        let is_free =
            (has_room() && !arrivals.is_contended.load(SeqCst)) || self.budget.has_share_for_arrival(&self.account);
        if self.state != State::New || !is_free {
            let patience = self.budget.patience();
            let mut line = arrivals.line.lock();
            debug_assert!(line.waiters.is_empty() || arrivals.is_contended.load(SeqCst), "those in line get woken");
            arrivals.is_contended.store(true, SeqCst);
            let ticket = match self.state {
                State::Waiting { ticket } => ticket,
                State::New | State::Admitted { .. } | State::Slow | State::Passed => line.tickets,
            };
            debug_assert_eq!(
                line.waiters.contains_key(&ticket),
                self.state != State::New,
                "a waiting message keeps its place, and a new one takes no other's"
            );
            let is_first = line.waiters.first_key_value().is_none_or(|(first, _)| *first == ticket);
            let since = *line.stuck_since.get_or_insert(now);
            let until = since + patience;
            let follows_queues = is_first
                && std::mem::take(&mut line.has_queue_moved)
                && (since + patience / 2..until).contains(&now)
                && !self.budget.has_room_for_arrival(arrivals.reserved_bytes());
            let has_turn = follows_queues || (is_first && has_room());
            if !has_turn && now < until {
                line.tickets = line.tickets.max(ticket + 1);
                line.waiters.insert(ticket, waker.clone());
                self.state = State::Waiting { ticket };
                return Some(until);
            }
            line.waiters.remove(&ticket);
            if !has_turn {
                self.state = State::Passed;
                return None;
            }
            line.stuck_since = (!line.waiters.is_empty()).then_some(now);
            arrivals.is_contended.store(line.stuck_since.is_some(), SeqCst);
        }
        self.account.publishes.take(self.bytes as u64);
        arrivals.reserved_bytes.fetch_add(self.bytes as u64, SeqCst);
        self.budget.record_movement(self.bytes as u64);
        self.state = State::Admitted { since: now };
        arrivals.wake_first();
        None
    }
}

impl Drop for Arrival {
    fn drop(&mut self) {
        self.budget.arrivals.slow_bytes.fetch_sub(self.slow_bytes, SeqCst);
        self.give_back();
    }
}
