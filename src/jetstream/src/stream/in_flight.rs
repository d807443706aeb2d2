//! [`InFlight`]: what was taken in and is not durable yet, in order, and who waits for it.

use std::collections::VecDeque;

use jetstream_api::headers::Rollup;
use store::{Filter, Position};

use super::counter::Running;
use super::republish::Republished;
use crate::header_block::write_decimal;
use crate::outputs::Outputs;

/// What became of a message that came in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Stored,
    /// It got a sequence and was not stored, because nobody is interested.
    Skipped,
    /// It is there already; whoever sent it waits with the others.
    Duplicate,
    /// It was stored and purged again before it was durable.
    Gone,
}

/// What has to follow once a message is durable, besides its acknowledgement. Most messages have nothing of it.
#[derive(Debug, Default)]
pub(super) struct Extra {
    /// What is added to the acknowledgement, such as `,"val":"5"`.
    pub(super) ack_tail: Vec<u8>,
    /// The value of its counter, until the message is stored.
    pub(super) counter: Option<Box<Running>>,
    /// What the message replaces.
    pub(super) rollup: Option<Rollup>,
    /// The schedule that is over with this message; empty for none.
    pub(super) ended_schedule: Vec<u8>,
    pub(super) republished: Option<Box<Republished>>,
    /// The first sequence of the atomic batch that it ends.
    pub(super) batch_first: Option<u64>,
    /// The fast batch that it is part of.
    pub(super) fast_batch: Option<FastPlace>,
}

/// Where a message belongs.
#[derive(Debug)]
pub(super) struct FastPlace {
    pub(super) id: Vec<u8>,
    /// The number of the batch.
    pub(super) number: u64,
    /// Its place in the batch.
    pub(super) sequence: u64,
}

/// One message; its texts stand in a buffer beside.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) position: Position,
    pub(super) seq: u64,
    pub(super) outcome: Outcome,
    pub(super) extra: Option<Box<Extra>>,
    /// What it counts for under the limits, if it is stored.
    pub(super) len: u32,
    /// Where its texts begin, counted from the first byte that ever was.
    start: u64,
    subject_length: u32,
    reply_length: u32,
}

/// Messages between assigned and durable.
#[derive(Debug, Default)]
pub(super) struct InFlight {
    entries: VecDeque<Entry>,
    /// Subjects and reply subjects, in the order of `entries`.
    bytes: Vec<u8>,
    /// How many bytes before `bytes` were dropped.
    dropped: u64,
}

impl InFlight {
    pub(super) fn push(
        &mut self,
        seq: u64,
        position: Position,
        subject: &[u8],
        reply: &[u8],
        outcome: Outcome,
        extra: Option<Box<Extra>>,
    ) {
        let length = |text: &[u8]| u32::try_from(text.len()).unwrap_or(0);
        let start = self.dropped + self.bytes.len() as u64;
        let subject_length = length(subject);
        let reply_length = length(reply);
        self.bytes.extend_from_slice(subject);
        self.bytes.extend_from_slice(reply);
        self.entries.push_back(Entry { position, seq, outcome, extra, len: 0, start, subject_length, reply_length });
    }

    /// Sets [`Entry::len`] of the last entry.
    #[inline]
    pub(super) fn set_len(&mut self, len: u64) {
        if let Some(last) = self.entries.back_mut() {
            last.len = u32::try_from(len).unwrap_or(u32::MAX);
        }
    }

    /// The entries after a position.
    pub(super) fn after(&self, position: Position) -> impl Iterator<Item = &Entry> {
        self.entries.range(self.entries.partition_point(|entry| entry.position <= position)..)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Frees the room that earlier messages needed.
    pub(super) fn shrink(&mut self) {
        self.entries.shrink_to_fit();
        self.bytes.shrink_to_fit();
    }

    /// The position of the first entry.
    pub(super) fn first_position(&self) -> Option<Position> {
        self.entries.front().map(|entry| entry.position)
    }

    /// The position of the last entry.
    pub(super) fn last_position(&self) -> Option<Position> {
        self.entries.back().map(|entry| entry.position)
    }

    /// Takes the first entry if it is durable; its texts stay until [`InFlight::forget_done`].
    pub(super) fn pop_durable(&mut self, durable: Position) -> Option<Entry> {
        self.entries.pop_front_if(|first| first.position <= durable)
    }

    /// Returns the first sequence of an atomic batch that begins before `seq` and includes it.
    pub(super) fn batch_across(&self, seq: u64) -> Option<u64> {
        let later = self.entries.iter().filter(|entry| entry.seq >= seq);
        later.filter_map(|entry| entry.extra.as_ref()?.batch_first).find(|first| *first < seq)
    }

    /// Takes the first entry that has to do with messages from `seq` on, if there is one.
    pub(super) fn pop_from(&mut self, seq: u64) -> Option<Entry> {
        let place = self.entries.iter().position(|entry| entry.seq >= seq)?;
        self.entries.remove(place)
    }

    pub(super) fn subject(&self, entry: &Entry) -> &[u8] {
        self.texts(entry).0
    }

    pub(super) fn reply(&self, entry: &Entry) -> &[u8] {
        self.texts(entry).1
    }

    fn texts(&self, entry: &Entry) -> (&[u8], &[u8]) {
        debug_assert!(entry.start >= self.dropped, "the acknowledgement would go to another message's publisher");
        let start = usize::try_from(entry.start.saturating_sub(self.dropped)).unwrap_or(usize::MAX);
        let rest = self.bytes.get(start..).unwrap_or_default();
        let (subject, rest) = rest.split_at_checked(entry.subject_length as usize).unwrap_or_default();
        (subject, rest.get(..entry.reply_length as usize).unwrap_or_default())
    }

    /// Lets go of the texts of entries that were taken.
    pub(super) fn forget_done(&mut self) {
        let Some(first) = self.entries.front() else {
            self.dropped += self.bytes.len() as u64;
            self.bytes.clear();
            return;
        };
        let done = usize::try_from(first.start - self.dropped).unwrap_or(0);
        if done > self.bytes.len() / 2 {
            self.bytes.drain(..done);
            self.dropped += done as u64;
        }
    }

    /// The last message in flight on the subjects of a filter.
    pub(super) fn last_matching(&self, filter: &Filter) -> Option<u64> {
        let mut stored = self.entries.iter().rev().filter(|entry| entry.outcome == Outcome::Stored);
        stored.find(|entry| filter.matches(self.subject(entry))).map(|entry| entry.seq)
    }

    /// Notes that the messages from a sequence on count as never stored.
    pub(super) fn take_back(&mut self, first: u64) {
        self.purge(|seq, _| seq >= first);
        for extra in self.entries.iter_mut().filter(|entry| entry.seq >= first).flat_map(|entry| &mut entry.extra) {
            extra.republished = None;
        }
    }

    /// Notes that messages were purged; whoever sent them is still acknowledged.
    pub(super) fn purge(&mut self, is_purged: impl Fn(u64, &[u8]) -> bool) {
        for place in 0..self.entries.len() {
            let Some(entry) = self.entries.get(place) else { return };
            if entry.outcome == Outcome::Stored && is_purged(entry.seq, self.subject(entry)) {
                self.entries[place].outcome = Outcome::Gone;
            }
        }
    }
}

/// Stands for the position of a removal that is [overdue](store::StreamStore::has_overdue_removals). It never becomes durable.
pub(super) const OVERDUE: Position = Position::after(u64::MAX);

/// The acknowledgement of a durable message, while what was replaced is not gone for good.
#[derive(Debug)]
pub(super) struct HeldAck {
    /// When it is.
    pub(super) position: Position,
    pub(super) seq: u64,
    pub(super) reply: Vec<u8>,
    pub(super) extra: Box<Extra>,
}

/// Acknowledgements that wait for removals, in the order of their messages.
#[derive(Debug, Default)]
pub(super) struct HeldAcks(VecDeque<HeldAck>);

impl HeldAcks {
    /// Adds one whose position is not before those of the others.
    pub(super) fn push(&mut self, held: HeldAck) {
        self.0.push_back(held);
    }

    /// Whether all of them are for later messages than `seq`.
    pub(super) fn begin_after(&self, seq: u64) -> bool {
        self.0.front().is_none_or(|first| first.seq > seq)
    }

    /// Whether the next one waits for a removal that has no position yet.
    pub(super) fn are_overdue(&self) -> bool {
        self.0.front().is_some_and(|first| first.position == OVERDUE)
    }

    /// Lets all of them wait for this position, which is that of the newest change.
    pub(super) fn await_position(&mut self, position: Position) {
        self.0.iter_mut().for_each(|held| held.position = position);
    }

    /// Takes the first one if it waits no longer.
    pub(super) fn pop_durable(&mut self, durable: Position) -> Option<HeldAck> {
        self.0.pop_front_if(|first| first.position <= durable)
    }

    pub(super) fn take(&mut self) -> VecDeque<HeldAck> {
        std::mem::take(&mut self.0)
    }
}

/// What every acknowledgement of a stream begins with.
#[derive(Debug)]
pub(super) struct AckText(Box<[u8]>);

impl AckText {
    pub(super) fn new(stream: &str, domain: Option<&str>) -> Self {
        let stream = serde_json::Value::from(stream);
        let domain = domain.map(serde_json::Value::from);
        let domain = domain.map(|domain| format!("\"domain\":{domain},")).unwrap_or_default();
        Self(format!("{{\"stream\":{stream},{domain}\"seq\":").into_bytes().into())
    }

    /// Whether a payload is such an acknowledgement.
    pub(super) fn begins(&self, payload: &[u8]) -> bool {
        payload.starts_with(&self.0)
    }

    /// Acknowledges a message; to nobody if `reply` is empty.
    pub(super) fn send(&self, reply: &[u8], seq: u64, tail: &[u8], outputs: &mut Outputs) {
        if reply.is_empty() {
            return;
        }
        outputs.send_with(reply, b"", |body| {
            body.extend_from_slice(&self.0);
            write_decimal(body, seq);
            body.extend_from_slice(tail);
            body.push(b'}');
            0
        });
    }
}

/// What is added to the acknowledgement of a message that was there already.
pub(super) const DUPLICATE_TAIL: &[u8] = b",\"duplicate\": true";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_outlive_what_was_before_them() {
        let mut in_flight = InFlight::default();
        for seq in 1..=100_u64 {
            let subject = format!("subject.{seq}");
            in_flight.push(seq, Position::default(), subject.as_bytes(), b"reply", Outcome::Stored, None);
        }
        assert_eq!(in_flight.last_matching(&Filter::new(b"subject.7")), Some(7));
        for seq in 1..=100_u64 {
            let entry = in_flight.pop_durable(Position::default()).expect("there are as many");
            let (subject, reply) = in_flight.texts(&entry);
            assert_eq!((subject, reply), (format!("subject.{seq}").as_bytes(), b"reply".as_slice()));
            in_flight.forget_done();
        }
        assert!(in_flight.entries.is_empty() && in_flight.bytes.is_empty());
    }

    #[test]
    fn acknowledgements_are_spelled_as_clients_expect() {
        let mut outputs = Outputs::default();
        AckText::new("S", Some("hub")).send(b"r", 10, DUPLICATE_TAIL, &mut outputs);
        AckText::new("S", None).send(b"r", 18, b"", &mut outputs);
        AckText::new("S", None).send(b"", 1, b"", &mut outputs);
        let texts: Vec<_> = outputs.iter().map(|message| message.payload().to_vec()).collect();
        assert_eq!(texts[0], br#"{"stream":"S","domain":"hub","seq":10,"duplicate": true}"#);
        assert_eq!((texts[1].as_slice(), texts.len()), (br#"{"stream":"S","seq":18}"#.as_slice(), 2));
    }
}
