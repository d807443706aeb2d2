//! [`Arrivals`]: the line of clients that have begun a large message, and wait for room before the rest of it is read.
//!
//! A [`Queue`](crate::Queue) only stops a client after a message. A thousand clients with one megabyte each would all get theirs in.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::task::Waker;

use clock::Moment;
use parking_lot::Mutex;

use crate::budget::{AccountMemory, MemoryBudget};
use crate::plan::PATIENCE;

/// Smaller messages arrive in one read, or take little.
pub(crate) const LARGE_BYTES: usize = 64 << 10;

#[derive(Debug, Default)]
pub(crate) struct Arrivals {
    /// Whether the line has a `stuck_since`.
    is_contended: AtomicBool,
    line: Mutex<Line>,
}

#[derive(Debug, Default)]
struct Line {
    /// By ticket.
    waiters: BTreeMap<u64, Waker>,
    tickets: u64,
    /// Since when no message has found room.
    stuck_since: Option<Moment>,
}

/// One large message, from its first bytes to its last.
#[derive(Debug)]
pub(crate) struct Arrival {
    budget: Arc<MemoryBudget>,
    account: AccountMemory,
    pub(crate) bytes: usize,
    state: State,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    New,
    Waiting {
        ticket: u64,
    },
    /// It is counted among the publishes.
    Admitted,
    /// It has given up waiting. It is not counted, or clients could announce any amount without sending it.
    Passed,
}

impl Arrivals {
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
    pub(crate) fn new(budget: &Arc<MemoryBudget>, account: AccountMemory, bytes: usize) -> Self {
        Self { budget: Arc::clone(budget), account, bytes, state: State::New }
    }

    pub(crate) fn is_admitted(&self) -> bool {
        matches!(self.state, State::Admitted | State::Passed)
    }

    /// Admits the message, or returns when its patience ends. It is woken earlier if it may find room.
    ///
    /// Clients that never finish their messages, or a disk that hangs, can keep the room. Once nobody has found any for
    /// [`PATIENCE`], nobody waits until there is room again.
    pub(crate) fn poll(&mut self, now: Moment, waker: &Waker) -> Option<Moment> {
        if self.is_admitted() {
            return None;
        }
        let arrivals = &self.budget.arrivals;
        let has_room = || self.budget.has_room_for_arrival();
        let is_free =
            (has_room() && !arrivals.is_contended.load(SeqCst)) || self.budget.has_share_for_arrival(&self.account);
        if self.state != State::New || !is_free {
            let mut line = arrivals.line.lock();
            arrivals.is_contended.store(true, SeqCst);
            let ticket = match self.state {
                State::Waiting { ticket } => ticket,
                State::New | State::Admitted | State::Passed => line.tickets,
            };
            let is_first = line.waiters.first_key_value().is_none_or(|(first, _)| *first == ticket);
            let until = *line.stuck_since.get_or_insert(now) + PATIENCE;
            let has_turn = is_first && has_room();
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
            line.stuck_since = Some(now).filter(|_| !line.waiters.is_empty());
            arrivals.is_contended.store(line.stuck_since.is_some(), SeqCst);
        }
        self.account.publishes.take(self.bytes as u64);
        self.budget.record_movement(self.bytes as u64);
        self.state = State::Admitted;
        arrivals.wake_first();
        None
    }
}

impl Drop for Arrival {
    fn drop(&mut self) {
        let arrivals = &self.budget.arrivals;
        match self.state {
            State::New | State::Passed => {}
            State::Waiting { ticket } => drop(arrivals.line.lock().waiters.remove(&ticket)),
            State::Admitted => self.account.publishes.release(self.bytes as u64),
        }
        arrivals.wake_first();
    }
}
