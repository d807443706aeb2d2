//! Fast batches: messages in a row, acknowledged every so often, as the publisher's reply subjects say.
//!
//! A batch outlives its leader: the next one continues after the last message that was committed, see [`FastBatchProgress`]. Messages
//! that were lost in between are a gap like any other, which ends the batch unless its publisher allows gaps.
//!
//! Source: ADR-50, batch publishing.

use std::borrow::Cow;
use std::collections::BTreeMap;

use clock::Moment;
use jetstream_api::headers::{self, BatchCommit, is_api_level_met, parse_number};
use jetstream_api::{API_LEVEL, ApiError, BatchFlow, ErrorCode, json};

use super::batch::batch_tail;
use super::in_flight::{AckText, FastPlace};
use super::message::{Message, Refused};
use crate::environment::{BatchKind, StreamContext};
use crate::header_block::{self, text};
use crate::outputs::Outputs;

/// What reply subjects of fast batches end with.
const SUFFIX: &[u8] = b".$FI";
/// How often acknowledgements come at the least often.
const ACK_MSGS_MAX: u16 = 500;
/// How often they come if the publisher says nothing useful.
const ACK_MSGS_DEFAULT: u16 = 10;

/// What a reply subject says: `<prefix>.<id>.<flow>.<ok|fail>.<sequence>.<operation>.$FI`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FastReply<'a> {
    /// It ends like one and isn't.
    Unreadable,
    /// A message of a batch.
    Of(FastMessage<'a>),
}

/// A message of a fast batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct FastMessage<'a> {
    pub(super) id: &'a [u8],
    /// Its place in the batch, from 1 on.
    pub(super) sequence: u64,
    /// After how many messages the publisher wants to hear something.
    flow: u16,
    /// Whether missing messages don't matter.
    gap_ok: bool,
    /// Whether it only asks how far things are.
    is_ping: bool,
    commit: Option<BatchCommit>,
}

impl<'a> FastReply<'a> {
    /// Understands a reply subject; `None` if it is an ordinary one.
    pub(super) fn read(reply: &'a [u8]) -> Option<Self> {
        let subject = reply.strip_suffix(SUFFIX)?;
        Some(FastMessage::read(subject).map_or(Self::Unreadable, Self::Of))
    }
}

impl<'a> FastMessage<'a> {
    fn read(subject: &'a [u8]) -> Option<Self> {
        let mut tokens = subject.rsplit(|byte| *byte == b'.');
        let mut token = || tokens.next();
        let operation = parse_number(text(token()?))?;
        let sequence = parse_number(text(token()?)).filter(|sequence| *sequence > 0)?;
        let gap_ok = match token()? {
            b"ok" => true,
            b"fail" => false,
            _ => return None,
        };
        let flow = parse_number(text(token()?)).filter(|flow| *flow > 0);
        let flow = flow.map_or(ACK_MSGS_DEFAULT, |flow| u16::try_from(flow).unwrap_or(u16::MAX));
        let id = token()?;
        // Something has to stand before the id.
        token()?;
        let (commit, is_ping) = match operation {
            0 if sequence == 1 => (None, false),
            1 if sequence > 1 => (None, false),
            2 => (Some(BatchCommit::WithMessage), false),
            3 if sequence > 1 => (Some(BatchCommit::EndOfBatch), false),
            4 => (None, true),
            _ => return None,
        };
        Some(Self { id, sequence, flow, gap_ok, is_ping, commit })
    }
}

/// What a stream needs to continue the fast batch of an earlier leader.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FastBatchProgress {
    /// The reply subject of its first message, which has its ID and its settings.
    pub reply: Vec<u8>,
    /// The batch sequence of the last message that came.
    pub last: u64,
    /// The stream sequence of the last one that was stored.
    pub stream_seq: u64,
}

/// A batch under way.
#[derive(Debug)]
struct FastBatch {
    /// Tells it from later ones with the same id.
    number: u64,
    /// The batch sequence of the last message that came.
    last: u64,
    /// The stream sequence of the last durable one.
    stream_seq: u64,
    /// The stream sequence of the last stored one, durable or not.
    stored_seq: u64,
    /// The batch sequence up to which everything is durable.
    durable: u64,
    /// The batch sequence of the last acknowledgement.
    acknowledged: u64,
    /// Messages that are not durable yet.
    pending: u64,
    /// After how many messages the next acknowledgement comes.
    ack_msgs: u16,
    /// What the publisher allows of that.
    ack_msgs_max: u16,
    gap_ok: bool,
    /// Whether no more messages are taken.
    is_ending: bool,
    /// Whether [`FastBatches::take_changes`] has ever returned it, and whether it has changed since.
    is_recorded: bool,
    is_changed: bool,
    /// The reply subject of its first message.
    first_reply: Vec<u8>,
    /// The reply subject of the message that has ended the batch.
    end_reply: Vec<u8>,
    deadline: Moment,
}

impl FastBatch {
    fn progress(&self) -> FastBatchProgress {
        FastBatchProgress { reply: self.first_reply.clone(), last: self.last, stream_seq: self.stored_seq }
    }

    fn send_ack(&self, reply: &[u8], outputs: &mut Outputs) {
        send_flow(reply, &BatchFlow::Ack { seq: self.acknowledged, msgs: self.ack_msgs }, outputs);
    }

    /// Acknowledges what is due; `batches` share the pace. Returns whether something was said.
    fn check_flow(&mut self, batches: usize, reply: &[u8], outputs: &mut Outputs) -> bool {
        let step = u64::from(self.ack_msgs.max(1));
        if self.durable < self.acknowledged + step {
            return false;
        }
        self.acknowledged += (self.durable - self.acknowledged) / step * step;
        let share = usize::from(ACK_MSGS_MAX) / batches.max(1);
        let most = u16::try_from(share).unwrap_or(ACK_MSGS_MAX).max(1).min(self.ack_msgs_max);
        if self.ack_msgs < most {
            self.ack_msgs = self.ack_msgs.saturating_mul(2).min(most);
        } else if self.ack_msgs > most {
            self.ack_msgs = (self.ack_msgs / 2).max(most);
        }
        self.send_ack(reply, outputs);
        true
    }
}

/// The fast batches of a stream.
#[derive(Debug, Default)]
pub struct FastBatches {
    /// Those that take messages, by id.
    open: BTreeMap<Vec<u8>, FastBatch>,
    /// Those that take no more and wait for the device, by number; their ids are free.
    ending: BTreeMap<u64, FastBatch>,
    /// The number of the next one.
    next: u64,
}

impl FastBatches {
    /// How many take messages.
    pub fn open_count(&self) -> usize {
        self.open.len()
    }

    /// Whether the batch with this ID takes messages.
    pub fn is_open(&self, id: &[u8]) -> bool {
        self.open.contains_key(id)
    }

    /// Whether [`Self::take_changes`] would return any.
    pub fn has_changes(&self) -> bool {
        self.open.values().any(|batch| batch.is_changed)
    }

    /// Returns the open batches that have changed since the last call, with their IDs. The caller records them for the next leader,
    /// together with all messages so far.
    pub fn take_changes(&mut self) -> Vec<(Vec<u8>, FastBatchProgress)> {
        let mut changes = Vec::new();
        for (id, batch) in self.open.iter_mut().filter(|(_, batch)| batch.is_changed) {
            batch.is_recorded = true;
            batch.is_changed = false;
            changes.push((id.clone(), batch.progress()));
        }
        changes
    }

    /// Lets [`Self::take_changes`] return all open batches.
    pub fn repeat_all(&mut self) {
        for batch in self.open.values_mut() {
            batch.is_changed = true;
        }
    }

    /// Returns the open batches by ID.
    pub(super) fn progress(&self) -> BTreeMap<Vec<u8>, FastBatchProgress> {
        self.open.iter().map(|(id, batch)| (id.clone(), batch.progress())).collect()
    }

    /// Sends the publishers how far their batches are stored, unless the next leader does that when it continues them.
    pub(super) fn report_progress(&self, outputs: &mut Outputs) {
        for batch in self.open.values().filter(|batch| !batch.is_recorded).chain(self.ending.values()) {
            send_flow(&batch.first_reply, &BatchFlow::Ack { seq: batch.durable, msgs: batch.ack_msgs }, outputs);
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        self.open.values().chain(self.ending.values()).map(|batch| batch.deadline).min()
    }
}

fn send_flow(reply: &[u8], flow: &BatchFlow, outputs: &mut Outputs) {
    outputs.send(reply, b"", b"", &json::encode(flow));
}

impl FastBatches {
    /// Lets a batch that has ended wait for the device aside: whatever follows under its id is none of it.
    pub(super) fn set_aside(&mut self, id: &[u8], context: &StreamContext<'_>) {
        let FastBatches { open, ending, .. } = self;
        if open.get(id).is_some_and(|batch| batch.is_ending)
            && let Some(batch) = open.remove(id)
        {
            context.environment.close_batch(BatchKind::Fast);
            ending.insert(batch.number, batch);
        }
    }

    pub(super) fn open(
        &mut self,
        fast: &FastMessage<'_>,
        reply: &[u8],
        context: &StreamContext<'_>,
    ) -> Result<(), ApiError> {
        let limits = context.environment.publish_limits();
        let deadline = context.now.mono + limits.batch_timeout;
        if let Some(batch) = self.open.get_mut(fast.id) {
            batch.deadline = deadline;
            batch.is_changed = true;
            return Ok(());
        }
        if fast.sequence != 1 {
            return Err(ErrorCode::BatchPublishUnknownBatchId.error());
        }
        let is_full = self.open.len() >= limits.fast_batches_max;
        if is_full || !context.environment.open_batch(BatchKind::Fast) {
            return Err(ErrorCode::BatchPublishTooManyInflight.error());
        }
        // The only batch goes at the publisher's pace; beside others it begins slowly.
        let is_alone = self.open.is_empty();
        let number = self.next;
        self.next += 1;
        let batch = FastBatch {
            number,
            last: 0,
            stream_seq: 0,
            stored_seq: 0,
            durable: 0,
            acknowledged: 0,
            pending: 0,
            ack_msgs: if is_alone { fast.flow.min(ACK_MSGS_MAX) } else { 1 },
            ack_msgs_max: fast.flow,
            gap_ok: fast.gap_ok,
            is_ending: false,
            is_recorded: false,
            is_changed: true,
            first_reply: reply.to_vec(),
            end_reply: Vec::new(),
            deadline,
        };
        self.open.insert(fast.id.to_vec(), batch);
        Ok(())
    }

    /// Continues the batch of an earlier leader, whose messages are durable, and sends its publisher how far it is stored.
    pub(super) fn resume(
        &mut self,
        progress: &FastBatchProgress,
        no_ack: bool,
        context: &mut StreamContext<'_>,
    ) -> Result<(), ApiError> {
        let Some(FastReply::Of(fast)) = FastReply::read(&progress.reply) else { return Ok(()) };
        self.open(&fast, &progress.reply, context)?;
        let Some(batch) = self.open.get_mut(fast.id) else { return Ok(()) };
        batch.last = progress.last;
        batch.durable = progress.last;
        batch.acknowledged = progress.last;
        batch.stream_seq = progress.stream_seq;
        batch.stored_seq = progress.stream_seq;
        if !no_ack {
            batch.send_ack(&progress.reply, context.outputs);
        }
        Ok(())
    }

    /// Returns what [`Self::handle_durable`] needs of a message.
    pub(super) fn place_of(&self, fast: &FastMessage<'_>) -> FastPlace {
        let number = self.open.get(fast.id).map_or(0, |batch| batch.number);
        FastPlace { id: fast.id.to_vec(), number, sequence: fast.sequence }
    }

    /// Notes a message that is stored, but not durable yet.
    pub(super) fn record_stored(&mut self, id: &[u8], stream_seq: u64) {
        if let Some(batch) = self.open.get_mut(id) {
            batch.pending += 1;
            batch.stored_seq = stream_seq;
        }
    }

    /// Moves the batch on by a message; whether that is to be stored.
    pub(super) fn take(
        &mut self,
        fast: &FastMessage<'_>,
        message: &mut Message<'_>,
        no_ack: bool,
        ack_text: &AckText,
        context: &mut StreamContext<'_>,
    ) -> Result<bool, ApiError> {
        if !message.fields.required_level.is_empty() {
            if !is_api_level_met(Some(text(message.fields.required_level)), API_LEVEL) {
                self.close(fast.id, context);
                return Err(ErrorCode::RequiredApiLevel.error());
            }
            let rest = header_block::without(&message.headers, |name| name == headers::REQUIRED_API_LEVEL.as_bytes());
            message.headers = Cow::Owned(rest);
        }
        if fast.is_ping {
            self.ping(fast, message.reply, ack_text, context);
            return Ok(false);
        }
        if !self.check_place(fast, message.reply, ack_text, context) {
            return Ok(false);
        }
        let Some(batch) = self.open.get_mut(fast.id) else { return Ok(false) };
        if fast.commit == Some(BatchCommit::EndOfBatch) {
            // The message that only ends the batch is none of it.
            batch.last -= 1;
            if batch.pending == 0 {
                batch.durable = batch.last;
            }
        }
        if fast.commit.is_some() {
            self.end(fast.id, message.reply, ack_text, context);
        }
        if fast.commit == Some(BatchCommit::EndOfBatch) {
            return Ok(false);
        }
        if fast.sequence == 1
            && fast.commit.is_none()
            && !no_ack
            && let Some(batch) = self.open.get(fast.id)
        {
            send_flow(message.reply, &BatchFlow::Ack { seq: 0, msgs: batch.ack_msgs }, context.outputs);
        }
        Ok(true)
    }

    /// Whether a message is the next one of its batch, or a gap before it may be.
    fn check_place(
        &mut self,
        fast: &FastMessage<'_>,
        reply: &[u8],
        ack_text: &AckText,
        context: &mut StreamContext<'_>,
    ) -> bool {
        let Some(batch) = self.open.get_mut(fast.id) else { return false };
        let expected = batch.last + 1;
        if fast.sequence != expected {
            send_flow(reply, &BatchFlow::Gap { last_seq: expected, seq: fast.sequence }, context.outputs);
        }
        if fast.sequence == expected || (batch.gap_ok && fast.sequence > expected) {
            batch.last = fast.sequence;
            return true;
        }
        self.end(fast.id, reply, ack_text, context);
        false
    }

    /// Takes note of a message that failed its checks. Returns the reason if the stream is to answer.
    pub(super) fn refuse(
        &mut self,
        fast: &FastMessage<'_>,
        reply: &[u8],
        refused: Refused,
        ack_text: &AckText,
        context: &mut StreamContext<'_>,
    ) -> Option<Refused> {
        let batches = self.open.len();
        let batch = self.open.get_mut(fast.id)?;
        let is_duplicate = matches!(refused, Refused::Duplicate(_));
        if is_duplicate && batch.pending == 0 {
            batch.durable = fast.sequence;
            batch.check_flow(batches, reply, context.outputs);
        }
        if let (Refused::Duplicate(seq), None) = (&refused, &fast.commit) {
            context.environment.record(crate::Occurrence::Duplicate { seq: *seq, content: crate::Content::Unknown });
            return None;
        }
        // A batch that fails at once is answered like a single message.
        if !fast.gap_ok && batch.last == 1 {
            self.close(fast.id, context);
            return Some(refused);
        }
        if let Refused::Because(error) = refused {
            context.environment.record(crate::Occurrence::Rejected(&error));
            send_flow(reply, &BatchFlow::Err { seq: fast.sequence, error }, context.outputs);
        }
        if fast.gap_ok && fast.commit.is_none() {
            return None;
        }
        if !is_duplicate {
            batch.last -= 1;
            if batch.pending == 0 {
                batch.durable = batch.last;
            }
        }
        self.end(fast.id, reply, ack_text, context);
        None
    }

    /// Says how far a batch is; a gap is told, as with a message.
    fn ping(&mut self, fast: &FastMessage<'_>, reply: &[u8], ack_text: &AckText, context: &mut StreamContext<'_>) {
        let batches = self.open.len();
        let Some(batch) = self.open.get_mut(fast.id) else { return };
        let mut wants_ack = true;
        if fast.sequence > batch.last {
            let gap = BatchFlow::Gap { last_seq: batch.last + 1, seq: fast.sequence.saturating_add(1) };
            send_flow(reply, &gap, context.outputs);
            if batch.gap_ok {
                batch.last = fast.sequence;
                if batch.pending == 0 {
                    batch.durable = batch.last;
                }
                wants_ack = !batch.check_flow(batches, reply, context.outputs);
            } else {
                self.end(fast.id, reply, ack_text, context);
                wants_ack = false;
            }
        }
        if wants_ack && let Some(batch) = self.open.get(fast.id) {
            batch.send_ack(reply, context.outputs);
        }
    }

    /// Ends a batch: at once if everything is durable, else when its last message is. `reply` gets the acknowledgement.
    fn end(&mut self, id: &[u8], reply: &[u8], ack_text: &AckText, context: &mut StreamContext<'_>) {
        let Some(batch) = self.open.get_mut(id) else { return };
        batch.is_ending = true;
        if batch.last != batch.durable {
            reply.clone_into(&mut batch.end_reply);
            return;
        }
        let stream_seq = batch.stream_seq;
        let count = batch.last;
        self.close(id, context);
        ack_text.send(reply, stream_seq, &batch_tail(id, count), context.outputs);
    }

    fn close(&mut self, id: &[u8], context: &StreamContext<'_>) {
        if self.open.remove(id).is_some() {
            context.environment.close_batch(BatchKind::Fast);
        }
    }

    /// Takes note that a message of a batch is durable.
    pub(super) fn handle_durable(
        &mut self,
        FastPlace { id, number, sequence }: &FastPlace,
        stream_seq: u64,
        reply: &[u8],
        ack_text: &AckText,
        context: &mut StreamContext<'_>,
    ) {
        let FastBatches { open, ending, .. } = self;
        let batches = open.len();
        let of_id = open.get_mut(id).filter(|batch| batch.number == *number);
        let Some(batch) = of_id.or_else(|| ending.get_mut(number)) else { return };
        batch.pending = batch.pending.saturating_sub(1);
        batch.stream_seq = stream_seq;
        // Duplicates behind it need no storing.
        batch.durable = if batch.pending == 0 { batch.last } else { *sequence };
        // The message that has ended the batch gets the last acknowledgement alone.
        if !reply.is_empty() && reply != batch.end_reply {
            batch.check_flow(batches, reply, context.outputs);
        }
        if batch.is_ending && batch.last == batch.durable {
            let count = batch.last;
            let reply = std::mem::take(&mut batch.end_reply);
            if ending.remove(number).is_none() {
                self.close(id, context);
            }
            ack_text.send(&reply, stream_seq, &batch_tail(id, count), context.outputs);
        }
    }

    /// Forgets batches that nothing came for.
    pub(super) fn expire(&mut self, context: &StreamContext<'_>) {
        let is_due = |(_, batch): &(&Vec<u8>, &FastBatch)| batch.deadline <= context.now.mono;
        let due: Vec<Vec<u8>> = self.open.iter().filter(is_due).map(|(id, _)| id.clone()).collect();
        for id in due {
            self.close(&id, context);
        }
        self.ending.retain(|_, batch| batch.deadline > context.now.mono);
    }
}

#[cfg(test)]
mod tests {
    use super::{BatchCommit, FastMessage, FastReply};

    #[test]
    fn reply_subjects_are_read_from_their_end() {
        let read = |reply: &'static str| FastReply::read(reply.as_bytes());
        let expected = FastMessage {
            id: b"uuid",
            sequence: 7,
            flow: 100,
            gap_ok: true,
            is_ping: false,
            commit: Some(BatchCommit::EndOfBatch),
        };
        assert_eq!(read("_INBOX.a.uuid.100.ok.7.3.$FI"), Some(FastReply::Of(expected)));
        assert_eq!(read("_INBOX.a.uuid.100.ok.7.3"), None);
        for bad in ["x.uuid.1.ok.1.1.$FI", "x.uuid.1.ok.2.0.$FI", "x.uuid.1.no.1.0.$FI", "uuid.1.ok.1.0.$FI", "a.$FI"] {
            assert_eq!(read(bad), Some(FastReply::Unreadable), "{bad}");
        }
    }
}
