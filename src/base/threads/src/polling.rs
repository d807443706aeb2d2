//! Polling for a moment before a thread sleeps, while that makes clients faster.
//!
//! An idle core of a virtual machine can take 50 µs to wake, which is longer than a request takes. A client that sends one request
//! at a time pays that at every hand-over between threads. A thread that polls keeps its core awake.
//!
//! Polling only wastes CPU time if messages come at their own pace, if cores wake quickly, or if no core is free. Nothing shows these
//! cases in advance, so each network thread compares: every period begins with a slot without polling and one with it. It polls in
//! the rest of the period only if it has received much more in the second slot. Stream workers poll while a network thread does.
//!
//! The slots follow the wall clock, so that all threads and servers on a request's way compare at the same time.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, Instant};

use clock::Timestamp;

const SLOT_NANOS: i64 = 14_000_000;
const PERIOD_SLOTS: i64 = 24;

/// With fewer reads in the first slot, requests are too far apart for a poll to meet the next one, and nothing is tried.
const READS_MIN: u64 = 8;
/// Fewer reads in the second slot are too few to compare, or too far apart to pay for the polls.
const POLLED_READS_MIN: u64 = 32;

const POLL_MAX: Duration = Duration::from_micros(100);
/// Ends a poll even if the clock stands still.
const STEPS_MAX: u16 = 1000;

/// A poll that takes so long has lost its core to a thread that keeps it. A sleeping thread would have been woken earlier.
const DISPLACED: Duration = Duration::from_millis(1);

/// The last slot in which a network thread has polled. All servers of a process share its cores.
static POLLED_SLOT: AtomicI64 = AtomicI64::new(i64::MIN);

/// Decides whether one network thread polls.
#[derive(Debug, Default)]
pub struct PollTrial {
    period: i64,
    slot: i64,
    /// What it has received in the first two slots of the period.
    received: [Received; 2],
    has_paid_before: bool,
    /// It does not poll in this slot.
    displaced_in: Option<i64>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Received {
    reads: u64,
    bytes: u64,
}

impl PollTrial {
    #[inline]
    pub fn count_read(&mut self, now: Timestamp, bytes: usize) {
        self.slot = slot_of(now);
        let period = self.slot.div_euclid(PERIOD_SLOTS);
        if period != self.period {
            self.has_paid_before = period == self.period + 1 && self.pays();
            self.period = period;
            self.received = Default::default();
        }
        if let Some(received) = self.received.get_mut(self.slot.rem_euclid(PERIOD_SLOTS) as usize) {
            received.reads += 1;
            received.bytes += bytes as u64;
        }
    }

    /// Begins a poll after the last read, if one is due.
    #[inline]
    pub fn begin_poll(&self) -> Option<Poll> {
        if !self.polls() || !platform::may_poll() {
            return None;
        }
        if POLLED_SLOT.load(Ordering::Relaxed) != self.slot {
            POLLED_SLOT.store(self.slot, Ordering::Relaxed);
        }
        Some(Poll::new())
    }

    pub fn end_poll(&mut self, poll: &Poll) {
        if poll.took >= DISPLACED {
            self.displaced_in = Some(self.slot);
        }
    }

    fn polls(&self) -> bool {
        let is_due = match self.slot.rem_euclid(PERIOD_SLOTS) {
            0 => false,
            1 => self.received[0].reads >= READS_MIN,
            _ => self.pays(),
        };
        is_due && self.displaced_in != Some(self.slot)
    }

    /// More reads alone may only be smaller ones, and more bytes alone may be one large message.
    fn pays(&self) -> bool {
        let [sleeping, polling] = self.received;
        let percent = if self.has_paid_before { 115 } else { 150 };
        sleeping.reads >= READS_MIN
            && polling.reads >= POLLED_READS_MIN
            && polling.reads * 100 >= sleeping.reads * percent
            && polling.bytes * 100 >= sleeping.bytes * percent
    }
}

/// One wait for work without sleeping.
#[derive(Debug)]
pub struct Poll {
    began: Instant,
    took: Duration,
    steps: u16,
}

impl Poll {
    /// Begins the poll of a thread that gets its work from network threads, if one of those polls.
    pub fn of_worker(now: Timestamp) -> Option<Self> {
        (POLLED_SLOT.load(Ordering::Relaxed) == slot_of(now)).then(Self::new)
    }

    fn new() -> Self {
        Self { began: Instant::now(), took: Duration::ZERO, steps: 0 }
    }

    /// Lets any other thread have the core first. Returns whether the poll continues.
    pub fn step(&mut self) -> bool {
        std::thread::yield_now();
        self.steps += 1;
        self.took = self.began.elapsed();
        self.took < POLL_MAX && self.steps < STEPS_MAX
    }
}

fn slot_of(time: Timestamp) -> i64 {
    time.nanos().div_euclid(SLOT_NANOS)
}

#[cfg(test)]
mod tests {
    use clock::Rng;

    use super::*;

    /// Returns the percentage of a minute in which a thread polls. `read` returns the microseconds until the next read, and its size.
    fn polled_percent(mut read: impl FnMut(bool) -> (i64, usize)) -> i64 {
        let (mut trial, mut micros, mut polled) = (PollTrial::default(), 0, 0);
        while micros < 60_000_000 {
            let (gap, bytes) = read(trial.polls());
            polled += if trial.polls() { gap } else { 0 };
            micros += gap;
            trial.count_read(Timestamp::from_nanos(micros * 1000), bytes);
        }
        (polled * 100 + micros - 1) / micros
    }

    #[test]
    fn a_thread_polls_while_that_makes_its_client_faster() {
        assert_eq!(polled_percent(|polls| (if polls { 50 } else { 100 }, 100)), 96);
        assert_eq!(polled_percent(|polls| (if polls { 330 } else { 750 }, 100)), 96, "a follower of a stream");
    }

    #[test]
    fn a_quiet_thread_never_polls() {
        assert_eq!(polled_percent(|_| (2000, 100)), 0);
    }

    #[test]
    fn without_a_gain_a_thread_polls_only_to_compare() {
        assert_eq!(polled_percent(|_| (80, 100)), 5, "a steady pace");
        assert_eq!(polled_percent(|polls| if polls { (50, 100) } else { (100, 200) }), 5, "smaller reads");
        assert_eq!(polled_percent(|polls| (if polls { 900 } else { 100 }, 100)), 5, "no free core");
        let mut rng = Rng::seeded(1);
        let mut gap = || 20 + 20 * std::iter::repeat_with(|| rng.below(10)).take_while(|it| *it > 0).count() as i64;
        assert!(polled_percent(|_| (gap(), 100)) < 10, "a random pace");
    }
}
