//! [`Checks`]: whether the headers of a message agree with the stream.
//!
//! They look at what was assigned, durable or not. If they saw only what is durable, two publishers that expect the same
//! sequence would both pass, and the second would overwrite the first unseen.

mod limits;
mod staging;

use clock::Timestamp;
use jetstream_api::headers::{self, MessageTtl, parse_expected_sequence, parse_ttl};
use jetstream_api::{ApiError, ErrorCode, StreamConfig};
use store::{Filter, StreamStore};
use subject::subject::is_valid_publish_subject;

use super::counter::{Decimal, Running, RunningCounters, Sources, take_sourced, value_of};
use super::in_flight::{Extra, InFlight};
use super::last_message::LastMessage;
use super::message::{Message, parse_rollup, store_error};
use super::rounds::Rounds;
use super::rules::may_roll_up;
use super::{Stream, schedule};
use crate::environment::StreamContext;
use crate::header_block::{self, Fields, HEADERS_LENGTH_MAX, ScheduleFields, text};

pub(super) use staging::Stage;

/// What a message is checked against. Checks only read, so a message that is refused leaves no trace.
pub(super) struct Checks<'a> {
    config: &'a StreamConfig,
    /// Mutable because reading fills its cache.
    store: &'a mut dyn StreamStore,
    rounds: &'a mut Rounds,
    schedules: &'a schedule::Schedules,
    in_flight: &'a InFlight,
    counters: &'a RunningCounters,
    last: &'a LastMessage,
    durable_seq: u64,
}

impl Stream {
    /// The checks for the next message.
    #[inline]
    pub(super) fn checks(&mut self) -> Checks<'_> {
        let Self { config, store, rounds, in_flight, counters, last, durable_seq, publishing, .. } = self;
        let schedules = &publishing.schedules;
        Checks {
            config,
            store: store.as_mut(),
            rounds,
            schedules,
            in_flight,
            counters,
            last,
            durable_seq: *durable_seq,
        }
    }
}

impl Checks<'_> {
    /// Checks the headers of a single message that come before its id; returns its increment.
    pub(super) fn before_id(&mut self, message: &mut Message<'_>, now: Timestamp) -> Result<Option<Decimal>, ApiError> {
        let fields = message.fields;
        let increment = self.check_increment(&fields, &message.payload)?;
        self.check_expected_stream(&fields)?;
        self.check_ttl_allowed(&fields)?;
        if !self.prefers_duplicates() {
            self.check_sequences(&message.subject, &fields)?;
        }
        schedule::check(self.config, message, now)?;
        self.check_scheduler(&message.subject, &fields)?;
        check_source(&fields)?;
        Ok(increment)
    }

    /// Checks the headers that come after the id. A publisher that repeats a stored message would otherwise get the error that its
    /// condition fails, and take the message for lost.
    pub(super) fn after_id(&mut self, subject: &[u8], fields: &Fields<'_>) -> Result<(), ApiError> {
        if self.prefers_duplicates() {
            self.check_sequences(subject, fields)?;
        }
        self.check_expected_msg_id(fields)?;
        self.check_rollup(fields)
    }

    /// Observed: nats-server 2.15.1 checks the ID before the expected sequences only in a replicated stream.
    fn prefers_duplicates(&self) -> bool {
        self.config.num_replicas > 1
    }

    fn check_sequences(&mut self, subject: &[u8], fields: &Fields<'_>) -> Result<(), ApiError> {
        self.check_expected_subject_seq(subject, fields)?;
        self.check_expected_seq(fields)
    }

    /// Turns an increment into the next value of its counter.
    pub(super) fn apply_increment(
        &mut self,
        message: &mut Message<'_>,
        increment: &Decimal,
        context: &StreamContext<'_>,
    ) -> Result<Box<Extra>, ApiError> {
        let counter = self.count(message, increment, None)?;
        check_length(message, context.environment.publish_limits().payload_max)?;
        let ack_tail = format!(",\"val\":\"{}\"", counter.value).into_bytes();
        Ok(Box::new(Extra { ack_tail, counter: Some(Box::new(counter)), ..Extra::default() }))
    }

    fn check_expected_stream(&self, fields: &Fields<'_>) -> Result<(), ApiError> {
        let expected = fields.expected.stream;
        let is_right = expected.is_empty() || expected == self.config.name.as_bytes();
        if is_right { Ok(()) } else { Err(ErrorCode::StreamNotMatch.error()) }
    }

    /// A time to live that can't be understood is refused later, as the last thing.
    fn check_ttl_allowed(&self, fields: &Fields<'_>) -> Result<(), ApiError> {
        let is_set = !fields.ttl.is_empty() && parse_ttl(text(fields.ttl)).is_ok_and(|ttl| ttl != MessageTtl::Unset);
        if is_set && !self.config.allow_msg_ttl { Err(ErrorCode::MessageTtlDisabled.error()) } else { Ok(()) }
    }

    fn check_expected_subject_seq(&mut self, subject: &[u8], fields: &Fields<'_>) -> Result<(), ApiError> {
        let expected = fields.expected;
        let Some(wanted) = parse_expected_sequence(text(expected.last_subject_seq)) else {
            let is_missing = !expected.last_subject_seq_subject.is_empty();
            let error = || ErrorCode::StreamExpectedLastSeqPerSubjectInvalid.error();
            return if is_missing { Err(error()) } else { Ok(()) };
        };
        let about = expected.last_subject_seq_subject;
        let last = self.settled_seq_on(if about.is_empty() { subject } else { about })?;
        if last == wanted { Ok(()) } else { Err(wrong_last_sequence(last)) }
    }

    /// As [`Checks::last_seq_on`], for a condition. It cannot be decided while that message is about to be removed: the
    /// publisher would build on a value that is gone by the time its own message is stored.
    fn settled_seq_on(&mut self, pattern: &[u8]) -> Result<u64, ApiError> {
        let filter = Filter::new(pattern);
        let last = self.last_seq_on(&filter)?;
        let may_be_purged =
            self.rounds.purges_in_steps(last, |purged| subject::overlap::filters_overlap(purged, pattern));
        if last > 0 && (may_be_purged || self.store.is_removing(last, &filter)) {
            return Err(ErrorCode::StreamExpectedLastSeqPerSubjectNotReady.error());
        }
        Ok(last)
    }

    /// The last sequence on the subjects of a filter, in flight or durable; 0 if none stays.
    pub(super) fn last_seq_on(&mut self, filter: &Filter) -> Result<u64, ApiError> {
        let last = self.newest_seq_on(filter)?;
        Ok(if last == 0 || self.is_emptied(filter, last)? { 0 } else { last })
    }

    fn newest_seq_on(&mut self, filter: &Filter) -> Result<u64, ApiError> {
        if let Some(seq) = filter.literal().and_then(|subject| self.store.newest_on(subject)) {
            return Ok(seq);
        }
        if let Some(seq) = self.in_flight.last_matching(filter) {
            return Ok(seq);
        }
        if filter.literal().is_some() {
            let found = self.store.multi_last(std::slice::from_ref(filter), u64::MAX, 1);
            return found.map(|seqs| seqs.last().copied().unwrap_or(0)).map_err(|error| store_error(&error));
        }
        let last = self.store.load_last(filter).map_err(|error| store_error(&error))?;
        Ok(last.map_or(0, |last| last.seq))
    }

    /// Whether a message that is not durable yet matches a filter.
    #[inline]
    pub(super) fn is_in_flight(&self, filter: &Filter) -> bool {
        // The index of subjects mostly knows, and spares the search.
        let newest = filter.literal().and_then(|subject| self.store.newest_on(subject));
        newest.map_or_else(|| self.in_flight.last_matching(filter).is_some(), |seq| seq > self.durable_seq)
    }

    fn check_expected_seq(&self, fields: &Fields<'_>) -> Result<(), ApiError> {
        match parse_expected_sequence(text(fields.expected.last_seq)) {
            Some(wanted) if wanted != self.last.seq => Err(wrong_last_sequence(self.last.seq)),
            Some(_) | None => Ok(()),
        }
    }

    fn check_expected_msg_id(&self, fields: &Fields<'_>) -> Result<(), ApiError> {
        let wanted = fields.expected.last_msg_id;
        if wanted.is_empty() || wanted == self.last.msg_id {
            return Ok(());
        }
        Err(ErrorCode::StreamWrongLastMsgId.error_with(&[("id", &String::from_utf8_lossy(&self.last.msg_id))]))
    }

    fn check_rollup(&self, fields: &Fields<'_>) -> Result<(), ApiError> {
        if fields.rollup.is_empty() {
            return Ok(());
        }
        if !may_roll_up(self.config) {
            return Err(ErrorCode::StreamRollupFailed.because("rollup not permitted"));
        }
        parse_rollup(fields.rollup).map(|_| ())
    }

    /// Checks the headers by which a message ends a schedule, which is all that clients may use them for.
    fn check_scheduler(&mut self, subject: &[u8], fields: &Fields<'_>) -> Result<(), ApiError> {
        let ScheduleFields { scheduler, next, .. } = fields.schedule;
        if next.is_empty() && scheduler.is_empty() {
            return Ok(());
        }
        let invalid = || ErrorCode::MessageSchedulesSchedulerInvalid.error();
        let is_end = next == headers::SCHEDULE_NEXT_PURGE.as_bytes();
        if !is_end || scheduler.is_empty() || scheduler == subject || !is_valid_publish_subject(scheduler) {
            return Err(invalid());
        }
        if !self.config.allow_msg_schedules {
            return Err(ErrorCode::MessageSchedulesDisabled.error());
        }
        // A subject without messages passes: the schedule may have ended by itself.
        let seq = self.last_seq_on(&Filter::new(scheduler))?;
        let is_schedule = match self.store.load_seq(seq).map_err(|error| store_error(&error))? {
            Some(last) => !Fields::read(&last.headers).schedule.pattern.is_empty(),
            None => seq == 0 || self.schedules.contains(seq),
        };
        if is_schedule { Ok(()) } else { Err(invalid()) }
    }

    /// Checks `Nats-Incr` by itself; returns the increment.
    fn check_increment(&self, fields: &Fields<'_>, payload: &[u8]) -> Result<Option<Decimal>, ApiError> {
        if fields.increment.is_empty() {
            return Ok(None);
        }
        let increment = Decimal::parse(text(fields.increment)).ok_or_else(|| ErrorCode::MessageIncrInvalid.error())?;
        if !self.config.allow_msg_counter {
            return Err(ErrorCode::MessageIncrDisabled.error());
        }
        if !payload.is_empty() {
            return Err(ErrorCode::MessageIncrPayload.error());
        }
        if !fields.rollup.is_empty() || !fields.expected.is_empty() {
            return Err(ErrorCode::MessageIncrInvalid.error());
        }
        Ok(Some(increment))
    }

    /// Replaces an increment by the new value of its counter, and tells what the counter is then.
    ///
    /// `staged` are counters that the same batch has changed before.
    fn count(
        &mut self,
        message: &mut Message<'_>,
        increment: &Decimal,
        staged: Option<&Running>,
    ) -> Result<Running, ApiError> {
        let mut counter = match staged {
            Some(running) => running.clone(),
            None => self.load_counter(&message.subject)?,
        };
        let mut increment = increment.clone();
        if !message.fields.source.is_empty() {
            increment = take_sourced(message, &mut counter.sources)?;
        }
        counter.value = counter.value.plus(&increment);
        let payload = format!("{{\"val\":\"{}\"}}", counter.value);
        message.payload = payload.into_bytes().into();
        if !counter.sources.is_empty() {
            let sources = serde_json::to_vec(&counter.sources).map_err(|_| ErrorCode::MessageCounterBroken.error())?;
            header_block::set(message.headers.to_mut(), headers::COUNTER_SOURCES, &sources);
        }
        Ok(counter)
    }

    fn load_counter(&mut self, subject: &[u8]) -> Result<Running, ApiError> {
        let broken = || ErrorCode::MessageCounterBroken.error();
        let zero = || Running { seq: 0, value: Decimal::ZERO, sources: Sources::new() };
        let filter = Filter::new(subject);
        if let Some(running) = self.counters.get(subject) {
            return Ok(if self.is_emptied(&filter, running.seq)? { zero() } else { running.clone() });
        }
        let Some(last) = self.store.load_last(&filter).map_err(|_| broken())? else { return Ok(zero()) };
        if self.rounds.is_purging(last.seq, subject) || self.is_emptied(&filter, last.seq)? {
            return Ok(zero());
        }
        let sources = match Fields::read(&last.headers).counter_sources {
            b"" => Sources::new(),
            json => serde_json::from_slice(json).map_err(|_| broken())?,
        };
        Ok(Running { seq: last.seq, value: value_of(&last.payload)?, sources })
    }
}

/// Whether the stream takes a message as long as this.
#[inline]
pub(super) fn check_size(config: &StreamConfig, message: &Message<'_>) -> Result<(), ApiError> {
    check_length(message, config.msg_len_max().unwrap_or(usize::MAX))
}

/// As [`check_size`], and whether the headers alone fit into what is stored.
#[inline]
pub(super) fn check_sizes(config: &StreamConfig, message: &Message<'_>) -> Result<(), ApiError> {
    check_size(config, message)?;
    let is_too_long = message.headers.len() > HEADERS_LENGTH_MAX;
    if is_too_long { Err(ErrorCode::StreamHeaderExceedsMaximum.error()) } else { Ok(()) }
}

/// Clients may not say that their message comes from another stream.
fn check_source(fields: &Fields<'_>) -> Result<(), ApiError> {
    if fields.source.is_empty() { Ok(()) } else { Err(ErrorCode::MessageSourceHdrNotAllowed.error()) }
}

#[inline]
fn check_length(message: &Message<'_>, length_max: usize) -> Result<(), ApiError> {
    if message.len() > length_max { Err(ErrorCode::StreamMessageExceedsMaximum.error()) } else { Ok(()) }
}

fn wrong_last_sequence(seq: u64) -> ApiError {
    ErrorCode::StreamWrongLastSequence.error_with(&[("seq", &seq)])
}
