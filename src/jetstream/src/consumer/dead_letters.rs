//! [`DeadLetters`]: when the copies of dying messages are sent, and sent again.
//!
//! A dying message goes through: unsynced, due, in flight, and from there to stored, or after a pause to due again. Its copy must
//! wait for the sync: otherwise a crash could leave a dead letter of a message that a worker then completes.
//!
//! All of this is bounded by the pending messages, and only the leader has it. A new leader sends every copy again.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use clock::Moment;
use jetstream_api::ConsumerConfig;
use jetstream_api::switches::{DEAD_LETTER_KEY, DeadLetterCauses};
use store::{ConsumerStore, Position, StoredMessage, SwitchChange};
use store_format::consumer::ConsumerState;

use super::dying::{Cause, Verdict, copy_subject, judge, request_copy, send_copy};
use super::upstream::Upstream;
use crate::environment::StreamContext;
use crate::mistake::Mistake;

/// How long the target has for a response.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The pause after a copy's first failure. It doubles up to the maximum.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);
const IN_FLIGHT_MAX: usize = 64;
const IN_FLIGHT_BYTES_MAX: usize = 8 << 20;
const WARNING_PAUSE: Duration = Duration::from_secs(60);

/// Messages that one turn loads for their copies.
const COPIES_PER_TURN: usize = 64;

/// The copies of a consumer's dying messages.
#[derive(Debug)]
pub(super) struct DeadLetters {
    causes: DeadLetterCauses,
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

/// What has come on the inbox of a stream's copies.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CopyResponse<'a> {
    pub(crate) inbox: &'a str,
    /// The last two tokens of its subject.
    pub(crate) tokens: &'a str,
    pub(crate) payload: &'a [u8],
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

    pub(super) fn set_causes(&mut self, causes: DeadLetterCauses) {
        self.causes = causes;
    }

    /// Makes a pending message a dying one, and returns the position of that change. `None` if the message ends as usual, because
    /// this cause makes no dead letters.
    pub(super) fn begin(
        &mut self,
        seq: u64,
        cause: Cause<'_>,
        store: &mut dyn ConsumerStore,
    ) -> Option<store::Result<Position>> {
        let is_selected = if matches!(cause, Cause::MaxDeliver) { self.causes.max_deliver } else { self.causes.term };
        if !is_selected || !store.state().pending.contains_key(&seq) {
            return None;
        }
        let noted = store.update_switches(SwitchChange::Dying { seq, reason: cause.reason() });
        if let Ok(position) = noted {
            self.add(seq, if Mistake::CopiesEarly.is_on() { Position::default() } else { position });
        }
        Some(noted)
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
        for seq in gone {
            self.remove(seq);
        }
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
    fn next_due(&self) -> Option<u64> {
        let has_room = self.in_flight < IN_FLIGHT_MAX && self.in_flight_bytes < IN_FLIGHT_BYTES_MAX;
        self.due.first().filter(|_| has_room).map(|(_, seq)| *seq)
    }

    #[inline]
    pub(super) fn has_due(&self) -> bool {
        self.next_due().is_some()
    }

    /// Sends some of the copies that are due. Stops at a message that has left the stream or is no longer dying, and returns its
    /// sequence.
    pub(super) fn send_due(
        &mut self,
        inbox: &str,
        consumer: &str,
        state: &ConsumerState,
        now: Moment,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> Option<u64> {
        let mut message = StoredMessage::default();
        for _ in 0..COPIES_PER_TURN {
            let Some(seq) = self.next_due() else { break };
            let sent = match upstream.store.load_seq_into(seq, &mut message) {
                Ok(true) if state.is_dying(seq) => send_copy(&message, consumer, state, inbox, upstream, context),
                Ok(_) => {
                    self.remove(seq);
                    return Some(seq);
                }
                Err(error) => Err(format!("the message cannot be read: {error}")),
            };
            match sent {
                Ok(()) => self.record_sent(seq, message.headers.len() + message.payload.len(), now),
                Err(error) => self.record_failure(seq, error, now),
            }
        }
        self.warn_if_due(consumer, upstream, context.now.mono);
        None
    }

    /// Takes a response of the target. Returns the sequence of the message if its copy is proven to be stored. The caller then
    /// acknowledges the message, and calls [`Self::finish`].
    pub(super) fn handle_response(
        &mut self,
        response: CopyResponse<'_>,
        consumer: &str,
        state: &ConsumerState,
        now: Moment,
        upstream: &mut Upstream<'_>,
        context: &mut StreamContext<'_>,
    ) -> Option<u64> {
        let (seq, kind) = response.tokens.split_once('.')?;
        let seq = seq.parse().ok()?;
        // After its timeout, the copy is sent again.
        if !state.is_dying(seq) || !self.is_in_flight(seq) {
            return None;
        }
        let message = upstream.store.load_seq(seq).ok().flatten()?;
        let subject = copy_subject(&message, consumer, upstream);
        match judge(kind, response.payload, &subject)? {
            Verdict::Stored => return Some(seq),
            Verdict::Unproven(get) => {
                request_copy(&get, subject, seq, response.inbox, consumer, context.outputs);
                self.record_sent(seq, message.headers.len() + message.payload.len(), now);
            }
            Verdict::Failed(error) => {
                self.record_failure(seq, error, now);
                self.warn_if_due(consumer, upstream, context.now.mono);
            }
        }
        None
    }

    /// Forgets a message whose copy is stored. If the consumer could not acknowledge it, the copy is sent again after a pause.
    pub(super) fn finish(&mut self, seq: u64, is_acknowledged: bool, now: Moment) {
        if is_acknowledged {
            self.remove(seq);
        } else {
            self.record_failure(seq, "the copy is stored, but the consumer cannot note that".to_owned(), now);
        }
    }

    fn is_in_flight(&self, seq: u64) -> bool {
        self.letters.get(&seq).is_some_and(|letter| letter.bytes.is_some())
    }

    /// Notes a request that carries a copy or asks for it.
    fn record_sent(&mut self, seq: u64, bytes: usize, now: Moment) {
        let Some(letter) = self.take_out(seq) else { return };
        letter.bytes = Some(bytes);
        letter.timer = Some(now + TIMEOUT);
        self.timers.insert((now + TIMEOUT, seq));
        self.in_flight += 1;
        self.in_flight_bytes += bytes;
    }

    /// Starts the pause of a copy.
    fn record_failure(&mut self, seq: u64, error: String, now: Moment) {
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

    /// Logs the last error, at most once in [`WARNING_PAUSE`].
    pub(super) fn warn_if_due(&mut self, consumer: &str, upstream: &Upstream<'_>, now: Moment) {
        if self.last_error.is_empty() || self.warned_at.is_some_and(|at| now.since(at) < WARNING_PAUSE) {
            return;
        }
        self.warned_at = Some(now);
        let Upstream { account, name: stream, .. } = upstream;
        let count = self.letters.len();
        let error = self.last_error.escape_debug();
        tracing::warn!(
            "JetStream consumer '{account} > {stream} > {consumer}' cannot store its dead letters ({count} waiting): {error}"
        );
    }
}

/// Logs if an update has switched dead letters off. The state must still have those that wait.
pub(super) fn log_switching_off(
    old: &ConsumerConfig,
    new: &ConsumerConfig,
    state: &ConsumerState,
    upstream: &Upstream<'_>,
) {
    if old.metadata.contains_key(DEAD_LETTER_KEY) && !new.metadata.contains_key(DEAD_LETTER_KEY) {
        let Upstream { account, name: stream, .. } = upstream;
        let consumer = &new.name;
        let count = state.switches.as_ref().map_or(0, |switches| switches.dying.len());
        tracing::warn!(
            "JetStream consumer '{account} > {stream} > {consumer}' has its dead letters switched off ({count} waiting are given up)"
        );
    }
}
