//! [`DeadLetters`]: when the copies of dying messages are sent, and sent again.
//!
//! A dying message goes through: unsynced, due, in flight, and from there to stored, or after a pause to due again. Its copy must
//! wait for the sync: otherwise a crash could leave a dead letter of a message that a worker then completes.
//!
//! All of this is bounded by the pending messages, and only the leader has it. A new leader sends every copy again.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use clock::Moment;
use jetstream_api::switches::DeadLetterCauses;
use store::Position;

/// How long the target has for a response.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The pause after a copy's first failure. It doubles up to the maximum.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);
const IN_FLIGHT_MAX: usize = 64;
const IN_FLIGHT_BYTES_MAX: usize = 8 << 20;
const WARNING_PAUSE: Duration = Duration::from_secs(60);

/// The copies of a consumer's dying messages.
#[derive(Debug)]
pub(super) struct DeadLetters {
    pub(super) causes: DeadLetterCauses,
    letters: BTreeMap<u64, Letter>,
    unsynced: VecDeque<(Position, u64)>,
    /// Those that have failed least come first, so that copies which the target rejects delay no others.
    due: BTreeSet<(Duration, u64)>,
    /// The timeouts of copies in flight, and the ends of pauses.
    timers: BTreeSet<(Moment, u64)>,
    in_flight: usize,
    in_flight_bytes: usize,
    last_error: String,
    /// When the last warning was logged.
    warned_at: Option<Moment>,
}

#[derive(Debug, Default)]
struct Letter {
    /// The last pause; zero before the first failure.
    pause: Duration,
    timer: Option<Moment>,
    /// The size of the copy, while it is in flight.
    bytes: Option<usize>,
}

impl DeadLetters {
    pub(super) fn new(causes: DeadLetterCauses) -> Self {
        Self {
            causes,
            letters: BTreeMap::new(),
            unsynced: VecDeque::new(),
            due: BTreeSet::new(),
            timers: BTreeSet::new(),
            in_flight: 0,
            in_flight_bytes: 0,
            last_error: String::new(),
            warned_at: None,
        }
    }

    /// Takes a message that is dying once `position` is durable.
    pub(super) fn add(&mut self, seq: u64, position: Position) {
        self.remove(seq);
        self.letters.insert(seq, Letter::default());
        self.unsynced.push_back((position, seq));
    }

    /// Forgets a message whose copy is stored, or that is no longer dying.
    pub(super) fn remove(&mut self, seq: u64) {
        self.take_out(seq);
        self.letters.remove(&seq);
        if self.letters.is_empty() {
            self.last_error.clear();
        }
    }

    /// Forgets all messages that are no longer dying.
    pub(super) fn retain(&mut self, is_dying: impl Fn(u64) -> bool) {
        let gone: Vec<u64> = self.letters.keys().copied().filter(|seq| !is_dying(*seq)).collect();
        gone.into_iter().for_each(|seq| self.remove(seq));
    }

    /// Takes a letter out of the queue, the flight or its pause.
    fn take_out(&mut self, seq: u64) -> Option<&mut Letter> {
        let letter = self.letters.get_mut(&seq)?;
        self.due.remove(&(letter.pause, seq));
        if let Some(at) = letter.timer.take() {
            self.timers.remove(&(at, seq));
        }
        if let Some(bytes) = letter.bytes.take() {
            self.in_flight -= 1;
            self.in_flight_bytes -= bytes;
        }
        Some(letter)
    }

    pub(super) fn wants_sync(&self) -> bool {
        !self.unsynced.is_empty()
    }

    /// Queues the copies of messages whose state is durable. Returns whether there are any.
    pub(super) fn handle_durable(&mut self, durable: Position) -> bool {
        let before = self.unsynced.len();
        while let Some((_, seq)) = self.unsynced.pop_front_if(|(at, _)| *at <= durable) {
            self.queue(seq);
        }
        self.unsynced.len() < before
    }

    fn queue(&mut self, seq: u64) {
        if let Some(pause) = self.take_out(seq).map(|letter| letter.pause) {
            self.due.insert((pause, seq));
        }
    }

    /// The message whose copy may be sent now. The caller then records that it is sent, has failed, or is removed.
    pub(super) fn next_due(&self) -> Option<u64> {
        let has_room = self.in_flight < IN_FLIGHT_MAX && self.in_flight_bytes < IN_FLIGHT_BYTES_MAX;
        self.due.first().filter(|_| has_room).map(|(_, seq)| *seq)
    }

    pub(super) fn is_in_flight(&self, seq: u64) -> bool {
        self.letters.get(&seq).is_some_and(|letter| letter.bytes.is_some())
    }

    /// Notes a request that carries a copy or asks for it.
    pub(super) fn record_sent(&mut self, seq: u64, bytes: usize, now: Moment) {
        let Some(letter) = self.take_out(seq) else { return };
        (letter.bytes, letter.timer) = (Some(bytes), Some(now + TIMEOUT));
        self.timers.insert((now + TIMEOUT, seq));
        self.in_flight += 1;
        self.in_flight_bytes += bytes;
    }

    /// Starts the pause of a copy.
    pub(super) fn record_failure(&mut self, seq: u64, error: String, now: Moment) {
        let Some(letter) = self.take_out(seq) else { return };
        letter.pause = (letter.pause * 2).clamp(PAUSE_MIN, PAUSE_MAX);
        let at = *letter.timer.insert(now + letter.pause);
        self.timers.insert((at, seq));
        self.last_error = error;
    }

    pub(super) fn deadline(&self) -> Option<Moment> {
        self.timers.first().map(|(at, _)| *at)
    }

    /// Ends timeouts and pauses.
    pub(super) fn handle_deadline(&mut self, now: Moment) {
        while let Some((_, seq)) = self.timers.first().copied().filter(|(at, _)| *at <= now) {
            if self.is_in_flight(seq) {
                self.record_failure(seq, "no stream has acknowledged the copy within 5s".to_owned(), now);
            } else {
                self.queue(seq);
            }
        }
    }

    /// Why the last copy has failed; empty if no message has been dying since.
    pub(super) fn last_error(&self) -> &str {
        &self.last_error
    }

    /// Returns the number of dying messages if a warning is due.
    pub(super) fn take_warning(&mut self, now: Moment) -> Option<usize> {
        let is_due = !self.last_error.is_empty() && self.warned_at.is_none_or(|at| now.since(at) >= WARNING_PAUSE);
        is_due.then(|| {
            self.warned_at = Some(now);
            self.letters.len()
        })
    }
}
