//! Atomic batches: messages that are stored together or not at all.
//!
//! They wait in memory until the last one comes. What is stored is made durable by one sync, so that nobody sees a part of
//! it; after a crash in between, the store removes the part when it is opened.
//!
//! Source: ADR-50, batch publishing.

use std::borrow::Cow;
use std::collections::BTreeMap;

use clock::Moment;
use jetstream_api::advisory::{Advisory, BatchAbandonReason, Domain, Event, OfStream};
use jetstream_api::headers::{self, BATCH_ID_LEN_MAX, BatchCommit, is_api_level_met, parse_number};
use jetstream_api::{API_LEVEL, ApiError, ErrorCode};
use store::Removal;

use super::Stream;
use super::checks::{Stage, check_size};
use super::fast_batch::FastBatches;
use super::header_block::{self, text};
use super::ingest::{Message, Place, Refused};
use crate::environment::{BatchKind, Environment, Footprint, StreamContext};

/// A message of a batch that is not complete.
#[derive(Debug)]
struct Staged {
    subject: Vec<u8>,
    headers: Vec<u8>,
    payload: Vec<u8>,
}

/// A batch that is not complete.
#[derive(Debug)]
struct AtomicBatch {
    messages: Vec<Staged>,
    /// What they will take in the store.
    bytes: u64,
    /// The batch sequence of the last message.
    last: u64,
    /// When it is given up if nothing comes.
    deadline: Moment,
}

/// The batches of a stream that are not complete, by id.
#[derive(Debug, Default)]
pub(super) struct AtomicBatches {
    open: BTreeMap<Vec<u8>, AtomicBatch>,
    bytes: u64,
}

impl AtomicBatches {
    pub(super) fn next_deadline(&self) -> Option<Moment> {
        self.open.values().map(|batch| batch.deadline).min()
    }

    pub(super) fn len(&self) -> usize {
        self.open.len()
    }

    pub(super) fn len_bytes(&self) -> u64 {
        self.bytes
    }
}

/// At most this many bytes wait in one batch; a larger one is given up as too large.
pub const BATCH_BYTES_MAX: u64 = 256 << 20;

/// The room of a message whose batch was admitted. Its last message may still get the header that commits it.
const ADMITTED: Footprint = Footprint { message_bytes: u64::MAX, batch_bytes: 0, id_bytes: u64::MAX };

/// How the advisory of an abandoned batch names its stream.
#[derive(Debug, Clone, Copy)]
pub(super) struct StreamNames<'a> {
    pub(super) stream: &'a str,
    pub(super) domain: Option<&'a str>,
}

impl AtomicBatches {
    /// Finds the batch, or begins it with its first message.
    fn open(&mut self, id: &[u8], sequence: u64, size: u64, context: &StreamContext<'_>) -> Result<(), ApiError> {
        let limits = context.environment.publish_limits();
        if self.open.contains_key(id) {
            return Ok(());
        }
        if sequence != 1 {
            let is_too_large = size > limits.batch_size_max;
            return Err(if is_too_large { too_large(limits.batch_size_max) } else { incomplete() });
        }
        let is_full = self.len() >= limits.atomic_batches_max;
        if is_full || !context.environment.open_batch(BatchKind::Atomic) {
            return Err(ErrorCode::AtomicPublishTooManyInflight.error());
        }
        let deadline = context.now.mono + limits.batch_timeout;
        self.open.insert(id.to_vec(), AtomicBatch { messages: Vec::new(), bytes: 0, last: 0, deadline });
        Ok(())
    }

    fn check_level(
        &mut self,
        id: &[u8],
        message: &mut Message<'_>,
        names: StreamNames<'_>,
        context: &mut StreamContext<'_>,
    ) -> Result<(), ApiError> {
        if message.fields.required_level.is_empty() {
            return Ok(());
        }
        if !is_api_level_met(Some(text(message.fields.required_level)), API_LEVEL) {
            self.abandon(id, BatchAbandonReason::Unsupported, names, context);
            return Err(ErrorCode::RequiredApiLevel.error());
        }
        let rest = header_block::without(&message.headers, |name| name == headers::REQUIRED_API_LEVEL.as_bytes());
        message.headers = Cow::Owned(rest);
        Ok(())
    }

    fn check_place(
        &mut self,
        id: &[u8],
        sequence: u64,
        size: u64,
        is_end: bool,
        names: StreamNames<'_>,
        context: &mut StreamContext<'_>,
    ) -> Result<(), ApiError> {
        let limits = context.environment.publish_limits();
        let Some(batch) = self.open.get_mut(id) else { return Err(incomplete()) };
        batch.deadline = context.now.mono + limits.batch_timeout;
        batch.last += 1;
        if batch.last != sequence || (sequence == 1 && is_end) {
            self.abandon(id, BatchAbandonReason::Incomplete, names, context);
            return Err(incomplete());
        }
        if size > limits.batch_size_max {
            self.abandon(id, BatchAbandonReason::Large, names, context);
            return Err(too_large(limits.batch_size_max));
        }
        Ok(())
    }

    fn stage(
        &mut self,
        id: &[u8],
        message: &Message<'_>,
        names: StreamNames<'_>,
        context: &mut StreamContext<'_>,
    ) -> Result<(), ApiError> {
        let Some(batch) = self.open.get_mut(id) else { return Err(incomplete()) };
        batch.bytes += message.stored_bytes();
        self.bytes += message.stored_bytes();
        if batch.bytes > BATCH_BYTES_MAX {
            self.abandon(id, BatchAbandonReason::Large, names, context);
            return Err(too_large(context.environment.publish_limits().batch_size_max));
        }
        batch.messages.push(Staged {
            subject: message.subject.to_vec(),
            headers: message.headers.to_vec(),
            payload: message.payload.to_vec(),
        });
        Ok(())
    }

    fn close(&mut self, id: &[u8], context: &StreamContext<'_>) -> Option<AtomicBatch> {
        let batch = self.open.remove(id)?;
        self.bytes -= batch.bytes;
        context.environment.close_batch(BatchKind::Atomic);
        Some(batch)
    }

    /// Gives a batch up and says so.
    fn abandon(
        &mut self,
        id: &[u8],
        reason: BatchAbandonReason,
        names: StreamNames<'_>,
        context: &mut StreamContext<'_>,
    ) {
        if self.close(id, context).is_none() {
            return;
        }
        let event = Event::StreamBatchAbandoned {
            of: OfStream { account: String::new(), stream: names.stream.to_owned() },
            domain: Domain { name: names.domain.unwrap_or_default().to_owned() },
            batch: String::from_utf8_lossy(id).into_owned(),
            reason,
        };
        let advisory = Advisory::new(context.rng.alphanumeric(ADVISORY_ID_LENGTH), context.now.wall, event);
        context.outputs.send(advisory.subject().as_bytes(), b"", b"", &advisory.encode());
    }

    /// Gives up batches that nothing came for.
    pub(super) fn expire(&mut self, names: StreamNames<'_>, context: &mut StreamContext<'_>) {
        let is_due = |(_, batch): &(&Vec<u8>, &AtomicBatch)| batch.deadline <= context.now.mono;
        let due: Vec<Vec<u8>> = self.open.iter().filter(is_due).map(|(id, _)| id.clone()).collect();
        for id in due {
            self.abandon(&id, BatchAbandonReason::Timeout, names, context);
        }
    }
}

impl Stream {
    /// Forgets the batches of both kinds that are not complete, because the stream ends.
    pub fn abandon_batches(&mut self, environment: &dyn Environment) {
        let open =
            [(BatchKind::Atomic, self.publishing.atomic.len()), (BatchKind::Fast, self.publishing.fast.open_count())];
        self.publishing.atomic = AtomicBatches::default();
        self.publishing.fast = FastBatches::default();
        for (kind, count) in open {
            (0..count).for_each(|_| environment.close_batch(kind));
        }
    }

    /// Takes a message of an atomic batch.
    pub(super) fn take_atomic(
        &mut self,
        mut message: Message<'_>,
        context: &mut StreamContext<'_>,
    ) -> Result<(), ApiError> {
        let id = message.fields.batch.id.to_vec();
        if self.config.sealed {
            return Err(ErrorCode::StreamSealed.error());
        }
        let names = StreamNames { stream: &self.config.name, domain: self.domain.as_deref() };
        let bytes = message.stored_bytes();
        // A batch that does not fit ends at once, so that its room is free for others.
        self.admit(Footprint { message_bytes: bytes, batch_bytes: bytes, id_bytes: 0 }, context)
            .inspect_err(|_| self.publishing.atomic.abandon(&id, BatchAbandonReason::Large, names, context))?;
        check_size(&self.config, &message)?;
        if !self.config.allow_atomic {
            return Err(ErrorCode::AtomicPublishDisabled.error());
        }
        if id.len() > BATCH_ID_LEN_MAX {
            return Err(ErrorCode::AtomicPublishInvalidBatchId.error());
        }
        let sequence = parse_number(text(message.fields.batch.sequence));
        let sequence = sequence.ok_or_else(|| ErrorCode::AtomicPublishMissingSeq.error())?;
        let commit = message.fields.batch.commit.map(|value| BatchCommit::parse(text(value)));
        let is_end = commit == Some(Ok(BatchCommit::EndOfBatch));
        // The message that only ends a batch doesn't count.
        let size = if is_end { sequence.saturating_sub(1) } else { sequence };
        self.publishing.atomic.open(&id, sequence, size, context)?;
        let commit = match commit.transpose() {
            Ok(commit) => commit,
            Err(error) => {
                self.publishing.atomic.close(&id, context);
                return Err(error);
            }
        };
        self.publishing.atomic.check_level(&id, &mut message, names, context)?;
        self.publishing.atomic.check_place(&id, sequence, size, is_end, names, context)?;
        if !is_end {
            self.publishing.atomic.stage(&id, &message, names, context)?;
        }
        if let Some(commit) = commit {
            return self.commit_atomic(&id, commit, message.reply, context);
        }
        if !message.reply.is_empty() && !self.config.no_ack {
            context.outputs.send(message.reply, b"", b"", b"");
        }
        Ok(())
    }

    fn commit_atomic(
        &mut self,
        id: &[u8],
        commit: BatchCommit,
        reply: &[u8],
        context: &mut StreamContext<'_>,
    ) -> Result<(), ApiError> {
        let staged = self.publishing.atomic.close(id, context).map(|batch| batch.messages).unwrap_or_default();
        let mut checked = Vec::with_capacity(staged.len());
        let mut stage = Stage::default();
        for staged in &staged {
            let mut message = Message::new(Cow::Borrowed(&staged.subject), &staged.headers, &staged.payload);
            self.rules.transform_subject(&mut message, context);
            if !message.fields.expected.last_msg_id.is_empty() {
                let header: &dyn std::fmt::Display = &headers::EXPECTED_LAST_MSG_ID;
                return Err(ErrorCode::AtomicPublishUnsupportedHeaderBatch.error_with(&[("header", header)]));
            }
            match self.check_staged(&mut stage, &mut message, context) {
                Ok(extra) => checked.push((message, extra)),
                Err(Refused::Because(error)) => return Err(error),
                Err(Refused::Duplicate(_)) => {
                    return Err(ErrorCode::AtomicPublishContainsDuplicateMessage.error());
                }
            }
        }
        // The whole batch is admitted before any part of it is stored.
        let mut cost = Footprint::default();
        for (message, _) in &mut checked {
            cost = cost.plus(self.cost_of(message));
            message.covered = ADMITTED;
        }
        self.admit(cost, context)?;
        let first = self.last.seq + 1;
        let count = checked.len();
        for (place, (mut message, mut extra)) in checked.into_iter().enumerate() {
            if place + 1 == count {
                message.reply = reply;
                let extra = extra.get_or_insert_default();
                extra.ack_tail = batch_tail(id, count as u64);
                extra.batch_first = Some(first);
                if commit == BatchCommit::EndOfBatch {
                    header_block::add(message.headers.to_mut(), headers::BATCH_COMMIT, b"1");
                }
            }
            if let Err(error) = self.store_as(message, extra, Place::Next, context) {
                self.take_back(first);
                return Err(error);
            }
        }
        self.counters.extend(stage.into_counters());
        Ok(())
    }

    /// Removes what was stored of a batch that can't be stored as a whole. Its ids go too, or the publisher's next attempt
    /// would be refused as a duplicate of messages that are not there.
    pub(super) fn take_back(&mut self, first: u64) {
        self.in_flight.purge(|seq, _| seq >= first);
        self.dedupe.revoke_from(first);
        self.store.revoke_message_ids(first);
        for seq in first..=self.last.seq {
            // A store that fails here refuses everything from now on, and recovery takes the rest away.
            let _ = self.store.remove(seq, Removal::Tombstone);
        }
    }
}

/// Letters of an advisory's id.
const ADVISORY_ID_LENGTH: usize = 22;

/// What is added to the acknowledgement of a batch.
pub(super) fn batch_tail(id: &[u8], count: u64) -> Vec<u8> {
    let id = serde_json::Value::from(String::from_utf8_lossy(id).into_owned());
    format!(",\"batch\":{id},\"count\":{count}").into_bytes()
}

fn incomplete() -> ApiError {
    ErrorCode::AtomicPublishIncompleteBatch.error()
}

fn too_large(size_max: u64) -> ApiError {
    ErrorCode::AtomicPublishTooLargeBatch.error_with(&[("size", &size_max)])
}
