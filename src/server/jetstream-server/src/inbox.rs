//! [`Inbox`]: what waits for a stream, bounded, in one piece of memory that is used again and again.

use std::collections::BTreeSet;

use jetstream::{Input, InputKind};
use jetstream_node::RunnerInput;
use memory_budget::{Pressure, StreamMemory, Taken};
use server_core::{InternalDelivery, Stall, StreamVerdict};

use crate::settings::Queues;

/// What a stream and its store keep beside the bytes of a message, until it is durable.
const MESSAGE_BYTES: usize = 160;

/// Acknowledgements, pulls and gets that take less never wait and are never dropped, however many publishes wait beside them.
const FREE_REQUEST_BYTES: usize = 4 << 20;

/// Refused publishers that are told so; further ones time out.
const REFUSED_MAX: usize = 4096;

/// Publishers wait once for each step by which a long inbox grows.
const STEP_BYTES: usize = 256 << 10;
const STEP_MESSAGES: usize = 2048;

/// More requests are worth a worker, which runs while the network thread reads the next ones.
const FEW_MAX: usize = 64;
/// Acknowledgements take less time than requests, and a client sends those of a whole batch with its next request.
const FEW_WITH_ACKS_MAX: usize = 512;

/// Where the parts of a message in an inbox stand: one behind the other.
#[derive(Debug, Clone, Copy)]
struct Waiting {
    kind: InputKind,
    subject: u32,
    reply: u32,
    headers: u32,
    payload: u32,
}

/// A traced message in an inbox, of which the stream has to tell what became of it.
#[derive(Debug)]
pub(super) struct Awaited {
    /// Its place among the messages.
    pub(super) place: usize,
    /// Whether it is only to be traced, and not stored.
    pub(super) is_only: bool,
    pub(super) verdict: StreamVerdict,
}

/// What waits for a stream.
#[derive(Debug, Default)]
pub(super) struct Inbox {
    bytes: Vec<u8>,
    messages: Vec<Waiting>,
    /// The payloads of those that are to be stored.
    payload_bytes: usize,
    /// What the others count for.
    request_bytes: usize,
    /// The traced ones among them, in order.
    pub(super) traced: Vec<Awaited>,
    /// Push consumers whose deliver subjects have a new subscriber.
    pub(super) listened_to: BTreeSet<String>,
    /// Where those wait whose messages found the inbox full.
    pub(super) refused: Vec<Vec<u8>>,
    /// Bounded by what other replicas may have in flight, and by the stream's own syncs, writes and work.
    pub(super) inputs: Vec<RunnerInput>,
    /// Whether the messages wait for the runner, which takes them by itself when it accepts them again.
    is_held: bool,
    /// Whether the messages are acknowledgements that wait for the next input, or for the stream's timer.
    is_deferred: bool,
}

impl Inbox {
    /// Whether nothing waits for a thread to run the stream.
    pub(super) fn is_empty(&self) -> bool {
        self.inputs.is_empty() && (self.is_held || self.is_deferred || !self.has_messages())
    }

    /// Whether nothing waits, not even messages that are held.
    pub(super) fn has_nothing(&self) -> bool {
        self.inputs.is_empty() && !self.has_messages()
    }

    fn has_messages(&self) -> bool {
        !(self.messages.is_empty() && self.refused.is_empty() && self.listened_to.is_empty())
    }

    /// Whether nothing waits but a few requests of readers, which a network thread may be able to handle.
    pub(super) fn has_few_requests(&self) -> bool {
        let has_others = !(self.inputs.is_empty()
            && self.traced.is_empty()
            && self.refused.is_empty()
            && self.listened_to.is_empty());
        let kinds = || self.messages.iter().map(|message| message.kind);
        !has_others
            && self.len() <= FEW_WITH_ACKS_MAX
            && kinds().all(|kind| kind != InputKind::Publish)
            && kinds().filter(|kind| *kind != InputKind::Ack).count() <= FEW_MAX
    }

    /// Lets the messages wait until something else arrives. The caller sets a timer.
    pub(super) fn defer(&mut self) {
        self.is_deferred = true;
    }

    /// Adds an input. Returns whether the caller has to run the owner, because nothing else waited.
    pub(super) fn push_input(&mut self, input: RunnerInput) -> bool {
        let was_empty = self.is_empty();
        self.inputs.push(input);
        was_empty
    }

    /// Moves the inputs to an inbox that is clear. Returns whether anything else waits.
    pub(super) fn take_inputs(&mut self, taken: &mut Self) -> bool {
        std::mem::swap(&mut self.inputs, &mut taken.inputs);
        self.has_messages()
    }

    /// Sets whether the messages wait for the runner. Returns whether they did.
    pub(super) fn hold(&mut self, is_held: bool) -> bool {
        std::mem::replace(&mut self.is_held, is_held)
    }

    /// How many messages wait.
    pub(super) fn len(&self) -> usize {
        self.messages.len()
    }

    /// Whether any of them has a payload that is to be stored.
    pub(super) fn has_payloads(&self) -> bool {
        self.payload_bytes > 0
    }

    /// How many bytes they have.
    pub(super) fn len_bytes(&self) -> usize {
        self.bytes.len()
    }

    /// What they count for in the memory budget. A short message takes more once its stream has it.
    #[inline]
    pub(super) fn counted_bytes(&self) -> u64 {
        (self.len_bytes() + self.len() * MESSAGE_BYTES) as u64
    }

    #[inline]
    pub(super) fn pressure(&self, queues: &Queues) -> Pressure {
        Pressure::of_inbox(self.len(), queues.messages_max).max(Pressure::of_inbox(self.len_bytes(), queues.bytes_max))
    }

    /// Whether a further message of this kind needs room, so that its sender may have to wait.
    #[inline]
    pub(super) fn needs_room(&self, kind: InputKind) -> bool {
        is_stored(kind) || self.request_bytes >= FREE_REQUEST_BYTES
    }

    /// Moves everything but the inputs to an inbox that is clear, and adds it to what the stream has taken in this round.
    ///
    /// The messages after the first `bytes_max` stay.
    pub(super) fn take_counted(
        &mut self,
        taken: &mut Self,
        bytes_max: usize,
        memory: &StreamMemory,
        round: &mut Taken,
    ) {
        let before = self.counted_bytes();
        self.is_held = false;
        self.is_deferred = false;
        std::mem::swap(self, taken);
        std::mem::swap(&mut self.inputs, &mut taken.inputs);
        if taken.len_bytes() > bytes_max {
            self.take_back(taken, bytes_max);
        }
        memory.take_inbox(round, (before, self.counted_bytes()), taken.payload_bytes as u64);
    }

    /// Leaves `taken` the messages that begin within `bytes_max`. This inbox has none, and keeps the large buffer.
    #[cold]
    fn take_back(&mut self, taken: &mut Self, bytes_max: usize) {
        let (mut count, mut bytes, mut payload_bytes, mut request_bytes) = (0, 0, 0, 0);
        for input in taken.iter() {
            let len = input.subject.len() + input.reply.len() + input.headers.len() + input.payload.len();
            count += 1;
            bytes += len;
            if is_stored(input.kind) {
                payload_bytes += input.payload.len();
            } else {
                request_bytes += len + MESSAGE_BYTES;
            }
            if bytes >= bytes_max {
                break;
            }
        }
        std::mem::swap(&mut self.bytes, &mut taken.bytes);
        taken.bytes.extend_from_slice(&self.bytes[..bytes]);
        self.bytes.drain(..bytes);
        self.messages = taken.messages.split_off(count);
        self.traced = taken.traced.split_off(taken.traced.partition_point(|it| it.place < count));
        self.traced.iter_mut().for_each(|it| it.place -= count);
        self.payload_bytes = std::mem::replace(&mut taken.payload_bytes, payload_bytes) - payload_bytes;
        self.request_bytes = std::mem::replace(&mut taken.request_bytes, request_bytes) - request_bytes;
    }

    /// Adds a message; one whose trace comes with it is to be told of.
    pub(super) fn push(&mut self, kind: InputKind, message: &InternalDelivery<'_>) {
        let parts = [message.subject, message.reply, message.headers, message.payload];
        // Nothing that a connection takes in is near 4 GiB.
        let Ok([subject, reply, headers, payload]) = lengths(parts) else { return };
        let len = parts.iter().map(|part| part.len()).sum();
        if is_stored(kind) {
            self.payload_bytes += message.payload.len();
        } else {
            self.request_bytes += len + MESSAGE_BYTES;
        }
        self.bytes.reserve(len);
        for part in parts {
            self.bytes.extend_from_slice(part);
        }
        if let Some(trace) = message.trace {
            let place = self.messages.len();
            let is_only = trace.is_only();
            self.traced.push(Awaited { place, is_only, verdict: trace.await_stream() });
        }
        self.is_deferred = false;
        self.messages.push(Waiting { kind, subject, reply, headers, payload });
    }

    /// Returns how long the sender of the last message pauses, so that a stream works on batches that fit into the processor's
    /// caches. Most messages cause no wait: a stream that hangs must not delay the other traffic of their connections.
    #[inline]
    pub(super) fn stall(&self, bytes_before: usize) -> Stall {
        let byte_steps = self.len_bytes() / STEP_BYTES;
        if byte_steps == bytes_before / STEP_BYTES && !self.len().is_multiple_of(STEP_MESSAGES) {
            return Stall::None;
        }
        match byte_steps.max(self.len() / STEP_MESSAGES) {
            0..8 => Stall::None,
            8..16 => Stall::Pause,
            _ => Stall::Long,
        }
    }

    /// Notes that a publisher's message was not taken.
    pub(super) fn refuse(&mut self, reply: &[u8]) {
        if !reply.is_empty() && self.refused.len() < REFUSED_MAX {
            self.refused.push(reply.to_vec());
        }
    }

    /// Keeps up to `kept_bytes` of its room.
    pub(super) fn clear(&mut self, kept_bytes: usize) {
        self.bytes.clear();
        self.messages.clear();
        self.payload_bytes = 0;
        self.request_bytes = 0;
        self.traced.clear();
        self.refused.clear();
        self.listened_to.clear();
        self.inputs.clear();
        if self.bytes.capacity() > kept_bytes || self.messages.capacity() * size_of::<Waiting>() > kept_bytes {
            *self = Self::default();
        }
    }

    /// Gives back the room that is kept for the next messages, if none wait.
    pub(super) fn release(&mut self) {
        if self.has_nothing() && !self.is_held {
            *self = Self::default();
        }
    }

    /// The messages in order.
    pub(super) fn iter(&self) -> impl Iterator<Item = Input<'_>> {
        let mut rest = self.bytes.as_slice();
        let mut take = move |length: u32| {
            let (part, after) = rest.split_at_checked(length as usize).unwrap_or_default();
            rest = after;
            part
        };
        self.messages.iter().map(move |waiting| Input {
            kind: waiting.kind,
            subject: take(waiting.subject),
            reply: take(waiting.reply),
            headers: take(waiting.headers),
            payload: take(waiting.payload),
        })
    }
}

fn is_stored(kind: InputKind) -> bool {
    matches!(kind, InputKind::Publish | InputKind::Heard(_))
}

fn lengths(parts: [&[u8]; 4]) -> Result<[u32; 4], std::num::TryFromIntError> {
    let [subject, reply, headers, payload] = parts.map(|part| u32::try_from(part.len()));
    Ok([subject?, reply?, headers?, payload?])
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use account::AccountName;
    use server_core::{AccountState, OtherReceivers};

    use super::*;

    #[test]
    fn messages_come_out_as_they_went_in() {
        let account = AccountState::new(AccountName::new("A"));
        let mut inbox = Inbox::default();
        for number in 0..3_u8 {
            let (payload, subject) = ([number; 4], [b'a'; 2]);
            let message = InternalDelivery {
                subject: &subject,
                shown: &subject,
                reply: if number == 1 { b"r" } else { b"" },
                headers: b"",
                payload: &payload,
                account: &account,
                from: None,
                may_command: true,
                others: OtherReceivers::None,
                arrival: server_core::Arrival::First,
                copies: Default::default(),
                trace: None,
            };
            inbox.push(InputKind::Publish, &message);
        }
        assert_eq!((inbox.len(), inbox.len_bytes()), (3, 19));
        let budget = memory_budget::MemoryBudget::new(1 << 30, "", None);
        let memory = StreamMemory::new(&budget, budget.new_account(), "A", "S");
        for expected in [&[(2, 0, 0), (2, 1, 1)][..], &[(2, 0, 2)]] {
            let mut taken = Inbox::default();
            inbox.take_counted(&mut taken, 7, &memory, &mut Taken::default());
            let found = taken.iter().map(|input| (input.subject.len(), input.reply.len(), input.payload[0]));
            assert_eq!((&Vec::from_iter(found)[..], taken.payload_bytes), (expected, 4 * expected.len()));
        }
        assert!(inbox.is_empty());
        assert_eq!(Arc::strong_count(&account), 1);
    }
}
