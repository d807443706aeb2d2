//! [`Stage`]: checks of messages that belong to a batch, against the stream and against the messages before them.

use std::collections::{BTreeMap, BTreeSet};

use jetstream_api::headers::{MessageTtl, Rollup, parse_expected_sequence, parse_ttl};
use jetstream_api::{ApiError, DiscardPolicy, ErrorCode};
use store::Refusal;

use super::{Checks, check_sizes, check_source, wrong_last_sequence};
use crate::environment::StreamContext;
use crate::header_block::{Fields, text};
use crate::stream::counter::{Decimal, Running};
use crate::stream::in_flight::Extra;
use crate::stream::message::{Message, Refused, parse_rollup, store_error};
use crate::stream::rules::may_roll_up;
use crate::stream::{Stream, schedule};

/// What a batch has on one subject.
#[derive(Debug, Clone, Copy, Default)]
struct OnSubject {
    msgs: u64,
    is_schedule: bool,
}

/// What the messages of a batch would change if they were stored.
#[derive(Debug, Default)]
pub(in crate::stream) struct Stage {
    ids: BTreeSet<Vec<u8>>,
    counters: BTreeMap<Vec<u8>, Running>,
    subjects: BTreeMap<Vec<u8>, OnSubject>,
    /// Last sequences that were expected on subjects, and found.
    expected: BTreeMap<Vec<u8>, u64>,
    msgs: u64,
    bytes: u64,
}

impl Stage {
    /// The counters as they are after the batch.
    pub(in crate::stream) fn into_counters(self) -> BTreeMap<Vec<u8>, Running> {
        self.counters
    }
}

impl Stream {
    /// Checks a message of a batch in the order in which nats-server does, which is another one than for single messages.
    pub(in crate::stream) fn check_staged(
        &mut self,
        stage: &mut Stage,
        message: &mut Message<'_>,
        context: &StreamContext<'_>,
    ) -> Result<Option<Box<Extra>>, Refused> {
        let fields = message.fields;
        let mut increment = None;
        if !message.headers.is_empty() {
            increment = self.checks().staged_before_id(message)?;
            if !fields.msg_id.is_empty() {
                stage.add_id(fields.msg_id)?;
                self.read_ids(context.now.wall).map_err(|error| store_error(&error))?;
                if let Some(seq) = self.dedupe.find(fields.msg_id, context.now.wall) {
                    return Err(Refused::Duplicate(seq));
                }
            }
            check_source(&fields)?;
        }
        Ok(self.checks().staged_after_id(stage, message, increment, context)?)
    }
}

impl Checks<'_> {
    /// The checks that come before the message id; returns the increment.
    fn staged_before_id(&self, message: &Message<'_>) -> Result<Option<Decimal>, ApiError> {
        let fields = message.fields;
        check_sizes(self.config, message)?;
        let increment = self.check_increment(&fields, &message.payload)?;
        self.check_expected_stream(&fields)?;
        self.check_staged_ttl(&fields)?;
        Ok(increment)
    }

    /// The checks that come after the message id. The message then counts as staged.
    fn staged_after_id(
        &mut self,
        stage: &mut Stage,
        message: &mut Message<'_>,
        increment: Option<Decimal>,
        context: &StreamContext<'_>,
    ) -> Result<Option<Box<Extra>>, ApiError> {
        let fields = message.fields;
        let mut extra = None;
        if self.config.allow_msg_counter {
            let increment = increment.ok_or_else(|| ErrorCode::MessageIncrMissing.error())?;
            let counter = self.count(message, &increment, stage.counters.get(message.subject.as_ref()))?;
            if message.len() > context.environment.publish_limits().payload_max {
                return Err(ErrorCode::StreamMessageExceedsMaximum.error());
            }
            check_sizes(self.config, message)?;
            let ack_tail = format!(",\"val\":\"{}\"", counter.value).into_bytes();
            extra = Some(Box::new(Extra { ack_tail, ..Extra::default() }));
            let seq = self.last.seq + stage.msgs + 1;
            stage.counters.insert(message.subject.to_vec(), Running { seq, ..counter });
        }
        let mut is_schedule = false;
        if !message.headers.is_empty() {
            self.check_staged_seq(stage, &fields)?;
            self.check_staged_subject_seq(stage, &message.subject, &fields)?;
            self.check_expected_msg_id(&fields)?;
            schedule::check(self.config, message, context.now.wall)?;
            is_schedule = !fields.schedule.pattern.is_empty();
            self.check_staged_scheduler(stage, &message.subject, &fields)?;
            self.check_staged_rollup(stage, message)?;
        }
        stage.note(message, is_schedule);
        stage.bytes += self.store.config().counted_len(message.contents());
        self.check_discard_new(stage, message)?;
        Ok(extra)
    }

    fn check_staged_ttl(&self, fields: &Fields<'_>) -> Result<(), ApiError> {
        match parse_ttl(text(fields.ttl)) {
            Ok(MessageTtl::Unset) => Ok(()),
            Ok(MessageTtl::After(_) | MessageTtl::Never) | Err(_) if !self.config.allow_msg_ttl => {
                Err(ErrorCode::MessageTtlDisabled.error())
            }
            Ok(MessageTtl::After(_) | MessageTtl::Never) => Ok(()),
            Err(error) => Err(error),
        }
    }

    fn check_staged_seq(&self, stage: &Stage, fields: &Fields<'_>) -> Result<(), ApiError> {
        let Some(wanted) = parse_expected_sequence(text(fields.expected.last_seq)) else { return Ok(()) };
        let last = self.last.seq + stage.msgs;
        if wanted != last {
            return Err(wrong_last_sequence(last));
        }
        // Only the first message of a batch can know what is before it.
        if stage.msgs > 0 { Err(ErrorCode::StreamWrongLastSequenceConstant.error()) } else { Ok(()) }
    }

    fn check_staged_subject_seq(
        &mut self,
        stage: &mut Stage,
        subject: &[u8],
        fields: &Fields<'_>,
    ) -> Result<(), ApiError> {
        let expected = fields.expected;
        let about = expected.last_subject_seq_subject;
        let Some(wanted) = parse_expected_sequence(text(expected.last_subject_seq)) else {
            let error = || ErrorCode::StreamExpectedLastSeqPerSubjectInvalid.error();
            return if about.is_empty() { Ok(()) } else { Err(error()) };
        };
        let about = if about.is_empty() { subject } else { about };
        if stage.subjects.contains_key(about) {
            return Err(ErrorCode::StreamWrongLastSequenceConstant.error());
        }
        let last = match stage.expected.get(about) {
            Some(last) => *last,
            None => self.settled_seq_on(about)?,
        };
        if last != wanted {
            return Err(wrong_last_sequence(last));
        }
        stage.expected.insert(about.to_vec(), last);
        Ok(())
    }

    fn check_staged_scheduler(&mut self, stage: &Stage, subject: &[u8], fields: &Fields<'_>) -> Result<(), ApiError> {
        match stage.subjects.get(fields.schedule.scheduler) {
            Some(staged) if !staged.is_schedule => Err(ErrorCode::MessageSchedulesSchedulerInvalid.error()),
            Some(_) | None => self.check_scheduler(subject, fields),
        }
    }

    fn check_staged_rollup(&self, stage: &Stage, message: &Message<'_>) -> Result<(), ApiError> {
        if message.fields.rollup.is_empty() {
            return Ok(());
        }
        let refuse = |reason: &str| Err(ErrorCode::StreamRollupFailed.because(reason));
        if !may_roll_up(self.config) {
            return refuse("rollup not permitted");
        }
        match parse_rollup(message.fields.rollup)? {
            Some(Rollup::Subject) if stage.subjects.contains_key(message.subject.as_ref()) => {
                refuse("batch rollup sub invalid")
            }
            Some(Rollup::All) if stage.msgs > 0 => refuse("batch rollup all invalid"),
            Some(Rollup::Subject | Rollup::All) | None => Ok(()),
        }
    }

    /// Whether the stream would refuse what is staged for its limits; a batch has to fit as a whole.
    fn check_discard_new(&mut self, stage: &Stage, message: &Message<'_>) -> Result<(), ApiError> {
        if self.config.discard != DiscardPolicy::New {
            return Ok(());
        }
        let refuse = |refusal: Refusal| Err(store_error(&store::Error::Refused(refusal)));
        let held = self.occupancy(&message.subject, stage.msgs, stage.bytes)?;
        if self.config.msgs_max().is_some_and(|max| held.msgs + stage.msgs > max) {
            return refuse(Refusal::MaxMsgs);
        }
        if self.config.bytes_max().is_some_and(|max| held.bytes + stage.bytes > max) {
            return refuse(Refusal::MaxBytes);
        }
        let per_subject = self.config.msgs_per_subject_max().filter(|_| self.config.discard_new_per_subject);
        let Some(max) = per_subject.filter(|_| message.fields.rollup.is_empty()) else { return Ok(()) };
        let staged = stage.subjects.get(message.subject.as_ref()).map_or(0, |on| on.msgs);
        if held.on_subject + staged > max { refuse(Refusal::MaxMsgsPerSubject) } else { Ok(()) }
    }
}

impl Stage {
    /// Refuses an id that the batch has already. The stream does not know these ids yet, and would store both messages.
    fn add_id(&mut self, id: &[u8]) -> Result<(), ApiError> {
        if self.ids.insert(id.to_vec()) {
            Ok(())
        } else {
            Err(ErrorCode::AtomicPublishContainsDuplicateMessage.error())
        }
    }

    fn note(&mut self, message: &Message<'_>, is_schedule: bool) {
        let on = self.subjects.entry(message.subject.to_vec()).or_default();
        on.msgs += 1;
        on.is_schedule = is_schedule;
        self.msgs += 1;
    }
}
