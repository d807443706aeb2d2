//! [`Unapplied`]: what the Raft log of a nats-server's stream has, and its blocks lack.
//!
//! A killed nats-server may not have written the last messages that it has acknowledged, and a follower may not have applied them.
//! Entries count even if this replica did not learn of their commit. The take-over prefers a replica with a later term, so entries
//! that another leader has replaced do not continue.
//!
//! An entry has no sequence, only the number of the messages that were proposed before it. That number includes those which the
//! replicas then rejected. The log does not record a rejection, and releases differ in what they reject at that stage. So the count
//! is taken from the stored messages, by their times, and the log is used only if every release would store all that follows.
//!
//! Otherwise the replica stays as it is, and the plan names it. The price is a second implementation of a few of
//! nats-server's rules.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use clock::Timestamp;
use serde_json::Value;
use store::{Filter, header_value};
use store_format::SequenceSet;
use store_format::checksum::Hasher;
use store_format::cursor::Cursor;
use store_format::inventory::{LogEnd, StreamFiles};
use store_format::record::{RECORD_LEN_MAX, Record, RecordKind, SEQUENCE_MAX};
use subject::SubjectTransform;

use super::operation::ProposedMessage;
use super::{EntryKind, GroupReader, state_json};
use crate::contents::{StreamContents, Totals};
use crate::messages::{Selection, for_each};
use crate::stream::StreamReader;
use crate::{InspectError, Result};

const EXPECTED: &str = "Nats-Expected-Last-Sequence";
const EXPECTED_ON_SUBJECT: &str = "Nats-Expected-Last-Subject-Sequence";
const EXPECTED_ID: &str = "Nats-Expected-Last-Msg-Id";

/// Why a log cannot be applied.
type Doubt = &'static str;
const GAP: Doubt = "the log does not continue from there";
const UNDECIDED: Doubt = "the log does not show whether nats-server has rejected the next ones";
const DAMAGED: Doubt = "the log is damaged";

/// The rest of a stream's log.
#[derive(Debug)]
pub(crate) struct Unapplied {
    /// The messages and tombstones to append, as records with any checksums.
    pub(crate) records: Vec<u8>,
    /// How far the replica is with them. The end of its log is unknown if there is a `doubt`.
    pub(crate) files: StreamFiles,
    /// Why the log is not used.
    pub(crate) doubt: Option<Doubt>,
}

impl Unapplied {
    /// Compares a stream with the log of its group. `config` is that of its assignment.
    pub(crate) fn read(
        group: &GroupReader,
        reader: &StreamReader,
        contents: &StreamContents,
        config: &Value,
    ) -> Result<Self> {
        let mut tail = Tail::of(reader, contents, config)?;
        let stored = StreamFiles { end: LogEnd::default(), last_seq: tail.stored_seq, messages: contents.totals.msgs };
        let end = match group.walk(|kind, data| tail.handle_entry(kind, data)) {
            Err(error @ InspectError::Disk(_)) => return Err(error),
            end => end.ok().filter(|_| !tail.is_damaged).ok_or(DAMAGED),
        };
        let mut replay = Replay::new(contents.totals, tail.stored_seq, config);
        replay.load_subjects(reader, contents, &tail.operations)?;
        let is_live = |seq| seq > stored.last_seq || (seq >= contents.totals.first_seq && !contents.is_deleted(seq));
        let replayed = tail.operations.iter().try_for_each(|operation| replay.apply(operation, &is_live));
        Ok(match replayed.and(end) {
            Ok(end) => {
                let messages = replay.totals.msgs.saturating_sub(replay.removed.len());
                let files = StreamFiles { end, last_seq: replay.totals.last_seq, messages };
                Self { records: replay.records, files, doubt: None }
            }
            Err(doubt) => Self { records: Vec::new(), files: stored, doubt: Some(doubt) },
        })
    }
}

/// A change that the blocks may lack.
#[derive(Debug)]
enum Operation {
    Store(u64, ProposedMessage),
    /// Uses up the sequences from the first to the second.
    Skip(u64, u64),
    Delete(u64),
    /// Removes the matching messages below a sequence, except the last `keep` ones.
    Purge {
        subject: Vec<u8>,
        below: u64,
        keep: u64,
    },
    /// What follows cannot be applied, unless the stream has this last sequence by now.
    Require(u64),
    /// What follows cannot be applied.
    Doubt(Doubt),
}

/// Collects the operations after the last message that the blocks have.
#[derive(Debug, Default)]
struct Tail {
    stored_seq: u64,
    /// The sequences of the messages in the last block, by their times.
    stored_times: BTreeMap<Timestamp, u64>,
    transform: Option<SubjectTransform>,
    /// How many proposed messages got no sequence.
    rejected: u64,
    /// Whether a message since the last one of `stored_times` had a condition, so that `rejected` may be too low.
    is_count_unsure: bool,
    /// The ID of the last message.
    last_id: Option<Vec<u8>>,
    /// The messages of an atomic batch that is not committed yet.
    batch: Vec<ProposedMessage>,
    operations: Vec<Operation>,
    has_messages: bool,
    is_damaged: bool,
}

impl Tail {
    fn of(reader: &StreamReader, contents: &StreamContents, config: &Value) -> Result<Self> {
        let rule = |field: &str| config["subject_transform"][field].as_str();
        let transform = rule("dest").and_then(|to| SubjectTransform::new(rule("src").unwrap_or_default(), to).ok());
        let mut tail = Self { transform, ..Self::default() };
        for number in contents.numbers().iter().rev().copied() {
            let mut has_sequences = false;
            reader.read_block(number)?.walk(&reader.hasher(number), |step| {
                let Record { kind, seq, timestamp, .. } = step.record();
                tail.stored_seq = tail.stored_seq.max(seq);
                has_sequences |= kind != RecordKind::Tombstone;
                if kind == RecordKind::Message {
                    tail.stored_times.entry(timestamp).or_insert(seq);
                }
            });
            if has_sequences {
                break;
            }
        }
        // Otherwise the totals also count torn records, and messages that only the position of a consumer shows.
        if contents.index_fits() {
            tail.stored_seq = contents.totals.last_seq;
        }
        Ok(tail)
    }

    fn handle_entry(&mut self, kind: EntryKind, data: &[u8]) {
        let is_read = match (kind, data.split_first()) {
            (EntryKind::Normal, Some((code @ (16 | 17), rest))) => self.handle_batch(*code == 17, rest),
            (EntryKind::Normal, Some((code, rest))) => {
                self.abandon_batch();
                self.handle_operation(*code, rest)
            }
            (EntryKind::Snapshot, _) => {
                self.abandon_batch();
                self.handle_snapshot(data)
            }
            _ => {
                self.abandon_batch();
                Some(())
            }
        };
        self.is_damaged |= is_read.is_none();
    }

    fn handle_snapshot(&mut self, data: &[u8]) -> Option<()> {
        let state = state_json("", data).ok()?;
        let last_seq = state["last_seq"].as_u64().unwrap_or_default();
        self.rejected = state["failed"].as_u64().or(state["clfs"].as_u64()).unwrap_or_default();
        self.is_count_unsure = false;
        // In a mirror, a later message can have the time of an earlier one.
        self.stored_times.retain(|_, seq| *seq > last_seq);
        // An empty stream need not have a record of the messages that it has skipped.
        if state["messages"] == 0 && last_seq > self.stored_seq {
            let purge = Operation::Purge { subject: b">".to_vec(), below: last_seq.saturating_add(1), keep: 0 };
            self.operations.extend([purge, Operation::Skip(0, last_seq)]);
        }
        self.operations.push(Operation::Require(last_seq));
        Some(())
    }

    fn handle_batch(&mut self, is_commit: bool, data: &[u8]) -> Option<()> {
        let mut cursor = Cursor::new(data);
        let id_len = cursor.u16("a batch ID").ok()?;
        cursor.take(id_len.into(), "a batch ID").ok()?;
        let place = cursor.uvarint("a batch sequence").ok()?;
        let message = ProposedMessage::decode(cursor.u8("an operation").ok()?, cursor.rest()).ok()?;
        if place == 1 {
            self.abandon_batch();
        }
        // Otherwise the snapshot ends within the batch, and includes all of it.
        if place == self.batch.len() as u64 + 1 {
            self.batch.push(message);
            if is_commit {
                for message in std::mem::take(&mut self.batch) {
                    self.handle_message(message);
                }
            }
        }
        Some(())
    }

    fn abandon_batch(&mut self) {
        self.rejected = self.rejected.saturating_add(std::mem::take(&mut self.batch).len() as u64);
    }

    fn handle_operation(&mut self, code: u8, data: &[u8]) -> Option<()> {
        if matches!(code, 4 | 14) {
            self.handle_message(ProposedMessage::decode(code, data).ok()?);
            return Some(());
        }
        let content: Value = serde_json::from_slice(data).ok()?;
        let number = |value: &Value| value.as_u64().unwrap_or_default();
        self.operations.push(match code {
            5 => {
                let request = &content["request"];
                let subject = request["filter"].as_str().filter(|it| !it.is_empty()).unwrap_or(">").into();
                let given = Some(number(&request["seq"])).filter(|seq| *seq > 0);
                let below = given.unwrap_or(number(&content["last_seq"]).saturating_add(1));
                Operation::Purge { subject, below, keep: number(&request["keep"]) }
            }
            6 => Operation::Delete(number(&content["seq"])),
            15 => {
                let first = number(&content["First"]);
                Operation::Skip(first, first.saturating_add(number(&content["Num"])).saturating_sub(1))
            }
            _ => return None,
        });
        Some(())
    }

    fn handle_message(&mut self, mut message: ProposedMessage) {
        if message.payload.is_empty() && !message.reply.is_empty() && message.headers.starts_with(b"NATS/1.0 100") {
            return;
        }
        let proposed = message.last_seq.saturating_add(1);
        let header = |name| header_value(&message.headers, name);
        let last_id = std::mem::replace(&mut self.last_id, header("Nats-Msg-Id").map(<[u8]>::to_vec));
        let stored = self.stored_times.remove(&message.time).and_then(|seq| proposed.checked_sub(seq));
        let stored = stored.filter(|rejected| *rejected >= self.rejected);
        self.rejected = stored.unwrap_or(self.rejected);
        let seq = proposed.saturating_sub(self.rejected);
        if seq <= self.stored_seq {
            let has_condition = [EXPECTED, EXPECTED_ON_SUBJECT, EXPECTED_ID].into_iter().any(|it| header(it).is_some());
            self.is_count_unsure = stored.is_none() && (self.is_count_unsure || has_condition);
            // nats-server applies entries in order, so the blocks have all that precedes this one.
            if stored.is_some() || !self.has_messages {
                self.operations = Vec::new();
                self.has_messages = false;
            }
            return;
        }
        if self.is_count_unsure || header(EXPECTED_ID).is_some_and(|id| last_id.as_deref() != Some(id)) {
            self.operations.push(Operation::Doubt(UNDECIDED));
        }
        self.has_messages = true;
        // A mirror proposes this for a sequence that its origin lacks.
        if message.subject.is_empty() {
            self.operations.push(Operation::Skip(seq, seq));
            return;
        }
        let mut subject = Vec::new();
        if self.transform.as_ref().is_some_and(|it| it.match_into(&message.subject, &mut subject, &mut || 0).is_ok()) {
            message.subject = subject;
        }
        let lines = message.headers.split_inclusive(|byte| *byte == b'\n');
        let kept = lines.filter(|line| !line.starts_with(b"Nats-Request-Info:")).collect::<Vec<_>>().concat();
        if kept.len() < message.headers.len() {
            message.headers = if kept == b"NATS/1.0\r\n\r\n" { Vec::new() } else { kept };
        }
        self.operations.push(Operation::Store(seq, message));
    }
}

/// Returns the subject on which a message expects a last sequence, and that sequence as text.
fn condition(message: &ProposedMessage) -> Option<(&[u8], &[u8])> {
    let expected = header_value(&message.headers, EXPECTED_ON_SUBJECT)?;
    let subject = header_value(&message.headers, "Nats-Expected-Last-Subject-Sequence-Subject");
    Some((subject.unwrap_or(&message.subject), expected))
}

/// Returns the subjects whose earlier messages a message removes.
fn rollups(message: &ProposedMessage) -> impl Iterator<Item = &[u8]> {
    let header = |name| header_value(&message.headers, name);
    let rollup = header("Nats-Rollup").map(|scope| if scope == b"all" { &b">"[..] } else { &message.subject[..] });
    let schedule = header("Nats-Scheduler").filter(|_| header("Nats-Schedule-Next").is_some_and(|it| it == b"purge"));
    rollup.into_iter().chain(schedule)
}

/// Turns operations into records. Limits are left to the server, which enforces them when it opens the stream.
struct Replay<'a> {
    config: &'a Value,
    /// The stream with the new messages, and without the removals.
    totals: Totals,
    /// The messages on the subjects that an operation names, and all new ones.
    subjects: BTreeMap<Vec<u8>, Vec<u64>>,
    removed: SequenceSet,
    records: Vec<u8>,
    hasher: Hasher,
}

impl<'a> Replay<'a> {
    fn new(totals: Totals, last_seq: u64, config: &'a Value) -> Self {
        let subjects = BTreeMap::new();
        let removed = SequenceSet::new();
        let totals = Totals { last_seq, ..totals };
        Self { config, totals, subjects, removed, records: Vec::new(), hasher: Hasher::named("") }
    }

    /// Reads the whole stream, if an operation depends on the subjects of its messages.
    fn load_subjects(
        &mut self,
        reader: &StreamReader,
        contents: &StreamContents,
        operations: &[Operation],
    ) -> Result<()> {
        let mut named = BTreeSet::new();
        for operation in operations {
            if let Operation::Store(_, message) = operation {
                named.extend(rollups(message).chain(condition(message).map(|(subject, _)| subject)));
            } else if let Operation::Purge { subject, .. } = operation {
                named.insert(subject.as_slice());
            }
        }
        if named.is_empty() {
            return Ok(());
        }
        let patterns: Vec<_> = named.iter().map(|it| Filter::new(it)).filter(|it| it.literal().is_none()).collect();
        for_each(reader, contents, &Selection::default(), |message| {
            let Record { subject, seq, .. } = message.record;
            if named.contains(subject) || patterns.iter().any(|pattern| pattern.matches(subject)) {
                self.subjects.entry(subject.to_vec()).or_default().push(seq);
            }
            Ok(ControlFlow::Continue(()))
        })
    }

    fn apply(&mut self, operation: &Operation, is_live: &dyn Fn(u64) -> bool) -> std::result::Result<(), Doubt> {
        let last_seq = self.totals.last_seq;
        // A mirror begins with any sequence.
        let follows = |seq: u64| if last_seq == 0 || seq <= last_seq.saturating_add(1) { Ok(()) } else { Err(GAP) };
        match operation {
            Operation::Store(seq, _) | Operation::Skip(_, seq) if *seq <= last_seq => {}
            Operation::Store(seq, _) | Operation::Skip(_, seq) if *seq > SEQUENCE_MAX => return Err(DAMAGED),
            Operation::Store(seq, message) => {
                follows(*seq)?;
                self.store(*seq, message)?;
            }
            Operation::Skip(first, last) => {
                follows(*first)?;
                Record::skip(*last, self.totals.last_time).encode(&self.hasher, &mut self.records);
                self.totals.last_seq = *last;
            }
            Operation::Delete(seq) if *seq <= last_seq && is_live(*seq) => self.remove(*seq),
            Operation::Purge { subject, below, keep } => self.purge(subject, *below, *keep),
            Operation::Require(seq) if *seq > last_seq => return Err(GAP),
            Operation::Doubt(doubt) => return Err(*doubt),
            Operation::Delete(_) | Operation::Require(_) => {}
        }
        Ok(())
    }

    fn store(&mut self, seq: u64, message: &ProposedMessage) -> std::result::Result<(), Doubt> {
        let ProposedMessage { time, subject, headers, payload, .. } = message;
        let record = Record { kind: RecordKind::Message, seq, timestamp: *time, subject, headers, payload };
        if record.encoded_len() > RECORD_LEN_MAX || subject.len() > usize::from(u16::MAX) {
            return Err(DAMAGED);
        }
        // The totals come from `index.db`, which may claim any number.
        self.totals.msgs = self.totals.msgs.saturating_add(1);
        self.totals.bytes = self.totals.bytes.saturating_add(record.encoded_len() as u64);
        if !self.is_surely_stored(message) {
            return Err(UNDECIDED);
        }
        record.encode(&self.hasher, &mut self.records);
        self.totals.last_seq = seq;
        self.totals.last_time = *time;
        if self.allows_rollups() {
            for subject in rollups(message) {
                self.purge(subject, seq, 0);
            }
        }
        self.subjects.entry(subject.clone()).or_default().push(seq);
        Ok(())
    }

    /// Whether a message passes the checks that releases before 2.12 make after the log. Later ones make them before, so that a
    /// failure here does not prove a rejection. The totals already count the message.
    fn is_surely_stored(&self, message: &ProposedMessage) -> bool {
        let config = self.config;
        let header = |name| header_value(&message.headers, name);
        let is = |text: &[u8], seq: u64| text == seq.to_string().as_bytes();
        let exceeds = |limit: &str, total: u64| config[limit].as_u64().is_some_and(|max| max > 0 && total > max);
        let is_full = exceeds("max_msgs", self.totals.msgs)
            || exceeds("max_bytes", self.totals.bytes)
            || config["discard_new_per_subject"] == true;
        let is_sourced = config["mirror"].is_object() || header("Nats-Stream-Source").is_some();
        header(EXPECTED).is_none_or(|expected| is(expected, self.totals.last_seq))
            && condition(message).is_none_or(|(on, expected)| is(expected, self.matching(on).pop().unwrap_or(0)))
            && (header("Nats-Rollup").is_none() || self.allows_rollups() || is_sourced)
            && !(is_full && config["discard"] == "new" && config["retention"] == "limits")
    }

    fn allows_rollups(&self) -> bool {
        self.config["allow_rollup_hdrs"] == true && self.config["deny_purge"] != true
    }

    /// Returns the messages on a subject, which may have wildcards, in ascending order.
    fn matching(&self, subject: &[u8]) -> Vec<u64> {
        let filter = Filter::new(subject);
        let mut seqs: Vec<u64> = match filter.literal() {
            Some(literal) => self.subjects.get(literal).cloned().unwrap_or_default(),
            None => self.subjects.iter().filter(|(it, _)| filter.matches(it)).flat_map(|(_, it)| it).copied().collect(),
        };
        seqs.retain(|seq| !self.removed.contains(*seq));
        seqs.sort_unstable();
        seqs
    }

    fn purge(&mut self, subject: &[u8], below: u64, keep: u64) {
        let mut seqs = self.matching(subject);
        seqs.retain(|seq| *seq < below);
        seqs.truncate(seqs.len().saturating_sub(usize::try_from(keep).unwrap_or(usize::MAX)));
        for seq in seqs {
            self.remove(seq);
        }
    }

    fn remove(&mut self, seq: u64) {
        if self.removed.insert(seq) {
            Record::tombstone(seq, self.totals.last_time).encode(&self.hasher, &mut self.records);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::mutate::fuzz;
    use crate::raft::tests::{SEPARATOR, s2_block};

    /// The operation that proposes a message after `before` others. Its time is its place in the log.
    fn message(before: u64, subject: &str, header: &str) -> Vec<u8> {
        let headers = if header.is_empty() { String::new() } else { format!("NATS/1.0\r\n{header}\r\n\r\n") };
        let mut bytes = [&[4][..], &before.to_le_bytes(), &(before + 1).to_le_bytes()].concat();
        for text in [subject, "", &headers] {
            bytes.extend(u16::try_from(text.len()).unwrap().to_le_bytes().into_iter().chain(text.bytes()));
        }
        [bytes, vec![0; 4]].concat()
    }

    fn in_batch(code: u8, place: u8, message: Vec<u8>) -> Vec<u8> {
        [vec![code, 1, 0, b'b', place], message].concat()
    }

    fn with_json(code: u8, content: &Value) -> Vec<u8> {
        [vec![code], content.to_string().into_bytes()].concat()
    }

    /// Applies a log to a stream whose messages, all on `k`, have these times. Tombstones are negative.
    fn replay(times: &[i64], log: &[Vec<u8>]) -> std::result::Result<Vec<i64>, Doubt> {
        let (stored_seq, config) = (times.len() as u64, json!({"allow_rollup_hdrs": true}));
        let stored_times = times.iter().map(|nanos| Timestamp::from_nanos(*nanos)).zip(1..).collect();
        let mut tail = Tail { stored_seq, stored_times, ..Tail::default() };
        log.iter().for_each(|entry| tail.handle_entry(EntryKind::Normal, entry));
        assert!(!tail.is_damaged);
        let mut replay = Replay::new(Totals::default(), stored_seq, &config);
        replay.subjects.insert(b"k".to_vec(), (1..=stored_seq).collect());
        tail.operations.iter().try_for_each(|operation| replay.apply(operation, &|_| true))?;
        let (mut rest, mut seqs) = (&replay.records[..], Vec::new());
        while let Ok((record, len)) = Record::frame(rest) {
            seqs.push(record.seq.cast_signed() * if record.kind == RecordKind::Tombstone { -1 } else { 1 });
            rest = &rest[len..];
        }
        Ok(seqs)
    }

    #[test]
    fn only_what_follows_the_last_stored_message_is_applied() {
        let (plain, delete) = (|before| message(before, "k", ""), |seq| with_json(6, &json!({"seq": seq})));
        assert_eq!(replay(&[1, 2], &[plain(0), delete(1), plain(1), delete(2), plain(2)]), Ok(vec![-2, 3]));
        let purge = with_json(5, &json!({"last_seq": 3, "request": {"filter": "*", "keep": 1}}));
        assert_eq!(replay(&[1, 2], &[plain(2), purge, plain(3)]), Ok(vec![3, -1, -2, 4]));
        assert_eq!(replay(&[1], &[message(1, "j", ""), message(2, "k", "Nats-Rollup: sub")]), Ok(vec![2, 3, -1]));
        assert_eq!(replay(&[1], &[plain(2)]), Err(GAP));
    }

    #[test]
    fn rejected_messages_and_abandoned_batches_use_up_no_sequence() {
        let (plain, update) = (
            |before| message(before, "k", ""),
            |before, seq| message(before, "k", &format!("{EXPECTED_ON_SUBJECT}: {seq}")),
        );
        assert_eq!(replay(&[1, 3], &[plain(0), update(1, 9), plain(2), update(3, 2)]), Ok(vec![3]));
        assert_eq!(replay(&[1], &[plain(0), update(1, 9), plain(2)]), Err(UNDECIDED));
        let batches = [(16, 1, 1), (16, 1, 2), (17, 2, 3), (16, 1, 4)];
        let log = batches.map(|(code, place, before)| in_batch(code, place, plain(before)));
        assert_eq!(replay(&[1], &log), Ok(vec![2, 3]));
    }

    #[test]
    fn the_totals_of_an_index_do_not_overflow() {
        let (totals, config) = (Totals { msgs: u64::MAX, bytes: u64::MAX, ..Totals::default() }, json!({}));
        let proposed = ProposedMessage::decode(4, &message(0, "k", "")[1..]).unwrap();
        assert_eq!(Replay::new(totals, 0, &config).store(1, &proposed), Ok(()));
    }

    #[test]
    fn a_mutated_log_adds_whole_records_in_order() {
        const WORDS: &[&str] = &["*", ">", ".", "-1", "4611686018427387904", "18446744073709551615"];
        let (plain, config) = (|before| message(before, "k", ""), json!({"allow_rollup_hdrs": true}));
        let removals = [
            plain(1),
            message(2, "j.a", "Nats-Request-Info: {}"),
            with_json(6, &json!({"seq": 2})),
            with_json(5, &json!({"last_seq": 3, "request": {"filter": "k.*", "keep": 1}})),
            message(3, "k", "Nats-Rollup: sub"),
            with_json(15, &json!({"First": 5, "Num": 2})),
            plain(6),
        ];
        let after_snapshot = [
            vec![42, 1, 2, 60, 1, 2, 0, 0],
            in_batch(16, 1, plain(2)),
            in_batch(17, 2, plain(3)),
            message(4, "k", &format!("{EXPECTED_ON_SUBJECT}: 4")),
            [vec![14], s2_block(&plain(5)[1..])].concat(),
        ];
        let transform = SubjectTransform::new("j.*", "k.$1").unwrap();
        fuzz(vec![removals.join(&SEPARATOR), after_snapshot.join(&SEPARATOR)], WORDS, 2000, |input| {
            let stored_times = [1, 2].map(Timestamp::from_nanos).into_iter().zip(1..).collect();
            let mut tail = Tail { stored_seq: 2, stored_times, transform: Some(transform.clone()), ..Tail::default() };
            for entry in input.split(|byte| *byte == SEPARATOR) {
                let is_snapshot = matches!(entry.first(), Some(42 | b'{'));
                tail.handle_entry(if is_snapshot { EntryKind::Snapshot } else { EntryKind::Normal }, entry);
            }
            let mut replay = Replay::new(Totals::default(), 2, &config);
            replay.subjects.insert(b"k".to_vec(), vec![1, 2]);
            let replayed = tail.operations.iter().try_for_each(|operation| replay.apply(operation, &|_| true));
            let (mut rest, mut last_seq, mut removed) = (&replay.records[..], 2, BTreeSet::new());
            while !rest.is_empty() {
                let (record, len) = Record::frame(rest).expect("the records are whole");
                if record.kind == RecordKind::Tombstone {
                    assert!(record.seq <= last_seq && removed.insert(record.seq), "tombstone {}", record.seq);
                } else {
                    assert!(record.seq > last_seq, "{} after {last_seq}", record.seq);
                    last_seq = record.seq;
                }
                rest = &rest[len..];
            }
            assert_eq!((last_seq, removed.len() as u64), (replay.totals.last_seq, replay.removed.len()));
            replayed.is_ok() && !tail.is_damaged
        });
    }
}
