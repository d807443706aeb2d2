//! [`Timers`]: threads that run streams when they asked for it.
//!
//! There are two of them: one for what has to be on time, such as redeliveries, and one for maintenance, which may wait for the
//! disk. A stream that comes too early is asked again for its time, so that times need not be taken back.
//!
//! All streams share them, as they do the API threads. So a disk that hangs can also delay the expiry in memory streams, and
//! requests about streams on other servers.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use clock::{Now, Rng, Timestamp};
use parking_lot::{Condvar, Mutex};
use server_core::Batch;

use super::stream_owner::StreamOwner;
use threads::fault;
use threads::tasks::Threads;

/// The longest wait, since the clock may be set.
const WAIT_MAX: Duration = Duration::from_secs(1);

/// If the wall clock goes back by less against monotonic time, no stream waits noticeably longer.
const SET_BACK_MIN: Duration = Duration::from_millis(100);

/// Which times a thread waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Duty {
    /// Deadlines of streams and consumers.
    Deadlines,
    Maintenance,
}

#[derive(Debug)]
struct Due {
    at: Timestamp,
    number: u64,
    owner: Weak<StreamOwner>,
}

impl PartialEq for Due {
    fn eq(&self, other: &Self) -> bool {
        (self.at, self.number) == (other.at, other.number)
    }
}

impl Eq for Due {}

impl PartialOrd for Due {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Due {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.at, self.number).cmp(&(other.at, other.number))
    }
}

/// Entries that are kept without a look at whether they still count.
const UNCHECKED_MAX: usize = 4096;

#[derive(Debug, Default)]
struct Waiting {
    /// A stream stands here once for each time that it has asked for; those that it no longer waits for are taken out when
    /// there are many.
    due: BinaryHeap<Reverse<Due>>,
    /// How many there were after that was done last.
    checked: usize,
    number: u64,
    /// When the clocks were read last.
    read_at: Now,
    /// Entries from before the wall clock was set back. Their streams are run at once, and ask for the time that is right now.
    outdated: Vec<Due>,
    has_stopped: bool,
}

impl Waiting {
    /// Takes note of the time, and of a wall clock that was set back.
    fn read(&mut self, now: Now) {
        let expected = self.read_at.wall + now.mono.since(self.read_at.mono);
        self.read_at = now;
        if expected.since(now.wall) >= SET_BACK_MIN {
            self.outdated.extend(self.due.drain().map(|Reverse(due)| due));
        }
    }

    /// Takes out what is asked for twice, and whoever is gone, once the entries have doubled since the last time.
    fn compact(&mut self, is_awaited: impl Fn(&StreamOwner, Timestamp) -> bool) {
        if self.due.len() < 2 * self.checked.max(UNCHECKED_MAX) {
            return;
        }
        let mut seen = HashSet::new();
        self.due.retain(|Reverse(due)| {
            let counts = due.owner.upgrade().is_some_and(|owner| is_awaited(&owner, due.at));
            counts && seen.insert((due.at, Weak::as_ptr(&due.owner)))
        });
        self.checked = self.due.len();
    }
}

/// Streams by the time at which they want to be run.
#[derive(Debug)]
pub(crate) struct Timers {
    duty: Duty,
    waiting: Mutex<Waiting>,
    changed: Condvar,
}

impl Timers {
    pub(super) fn new(duty: Duty) -> Self {
        Self { duty, waiting: Mutex::default(), changed: Condvar::new() }
    }

    /// Starts a thread. `clock` returns the time that streams see.
    ///
    /// # Errors
    /// The system starts no more threads.
    pub(super) fn start(
        self: &Arc<Self>,
        name: &str,
        batch: u16,
        clock: impl Fn() -> Now + Send + 'static,
    ) -> std::io::Result<Threads> {
        let timers = Arc::clone(self);
        let batch = Batch::new(batch, Rng::from_system());
        let thread = threads::tasks::start_plain_thread(name.to_owned(), || {}, move || timers.run(batch, &clock))?;
        Ok(vec![thread])
    }

    /// Runs a stream at a time, besides the times that were asked for already.
    pub(super) fn push(&self, at: Timestamp, owner: Weak<StreamOwner>) {
        let mut waiting = self.waiting.lock();
        waiting.number += 1;
        let number = waiting.number;
        let is_first = waiting.due.peek().is_none_or(|Reverse(first)| at < first.at);
        waiting.due.push(Reverse(Due { at, number, owner }));
        waiting.compact(|owner, at| owner.awaits(self.duty, at));
        drop(waiting);
        if is_first {
            self.changed.notify_one();
        }
    }

    /// Ends the threads.
    pub(super) fn stop(&self) {
        self.waiting.lock().has_stopped = true;
        self.changed.notify_all();
    }

    fn run(&self, mut batch: Batch, clock: &impl Fn() -> Now) {
        while let Some(due) = self.next(clock) {
            let Some(owner) = due.owner.upgrade() else { continue };
            batch.begin(clock());
            let done = fault::catch(|| {
                match self.duty {
                    Duty::Deadlines => owner.handle_deadline(due.at, &mut batch),
                    Duty::Maintenance => owner.maintain(due.at, &mut batch),
                }
                batch.flush();
            });
            if let Err(fault) = done {
                fault.report("the timer of a stream was cut short");
                batch.recover();
            }
        }
    }

    fn next(&self, clock: &impl Fn() -> Now) -> Option<Due> {
        let mut waiting = self.waiting.lock();
        loop {
            if waiting.has_stopped {
                return None;
            }
            let now = clock();
            waiting.read(now);
            if let Some(due) = waiting.outdated.pop() {
                return Some(due);
            }
            let wait = waiting.due.peek().map(|Reverse(first)| first.at.since(now.wall));
            match wait {
                Some(wait) if wait.is_zero() => {
                    // Another thread waits for the next one meanwhile.
                    self.changed.notify_one();
                    return waiting.due.pop().map(|Reverse(due)| due);
                }
                Some(wait) => {
                    self.changed.wait_for(&mut waiting, wait.min(WAIT_MAX));
                }
                None => self.changed.wait(&mut waiting),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use clock::Moment;

    use super::*;

    #[test]
    fn whoever_waits_is_run_when_the_wall_clock_is_set_back() {
        let at = |wall: i64, mono: u64| Now {
            wall: Timestamp::from_nanos(wall * 1_000_000_000),
            mono: Moment::from_nanos(mono * 1_000_000_000),
        };
        let mut waiting = Waiting::default();
        waiting.due.push(Reverse(Due { at: at(5_010, 0).wall, number: 1, owner: Weak::new() }));
        for now in [at(5_000, 1), at(5_001, 2), at(5_005, 3)] {
            waiting.read(now);
            assert_eq!((waiting.due.len(), waiting.outdated.len()), (1, 0), "{now:?}");
        }
        waiting.read(at(1_405, 4));
        assert_eq!((waiting.due.len(), waiting.outdated.len()), (0, 1));
    }
}
