//! [`History`]: the requests and responses of the clients of one stream, and the invariants that follow from them.
//!
//! Responses carry sequences, so the order of all writes is known and linearizability needs no search. The *floor* is the
//! highest sequence in any response so far. An operation takes effect after the floor that held when it was invoked.

use std::collections::{BTreeMap, BTreeSet};

use jetstream_api::{ConsumerConfig, RetentionPolicy, StreamConfig};
use raft_group::{GroupId, StreamId, Term};

use crate::consumers::{ConsumerHistory, number_of_consumer};

/// A leadership. Later ones are greater.
pub(crate) type Epoch = (GroupId, Term);

/// What a publish requires of the stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Condition {
    None,
    LastSeq(u64),
    LastSeqOfKey(u64),
    /// It is stored together with the publish before it, or not at all.
    FollowsInBatch,
}

/// One message, however often it is sent. Its number is its place in [`History::publishes`], its ID and its payload.
#[derive(Clone, Debug)]
pub(crate) struct Publish {
    /// The stream that it was sent to. A backup takes it to another one.
    origin: StreamId,
    pub(crate) key: u64,
    pub(crate) condition: Condition,
    /// The floor at the first attempt.
    floor: u64,
    /// Attempts that were not rejected.
    pub(crate) attempts: u64,
    pub(crate) seq: Option<u64>,
}

/// The result of a read of a key's last message.
#[derive(Clone, Debug)]
struct Read {
    key: u64,
    floor: u64,
    /// 0 if there was none.
    found: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    pub(crate) publishes: Vec<Publish>,
    /// The number at each sequence that a client has seen or a replica has applied.
    numbers: BTreeMap<u64, usize>,
    /// The same sequences by key.
    keys: BTreeSet<(u64, u64)>,
    /// The sequences in responses, with the leader that has responded first.
    pub(crate) acknowledged: BTreeMap<u64, Epoch>,
    /// Each rise of the floor, by time.
    floors: BTreeMap<u64, u64>,
    /// Messages that a client has asked to remove.
    pub(crate) doomed: BTreeSet<u64>,
    /// Messages that were damaged in the files of all replicas. A server may still have one in its memory or in its log.
    pub(crate) ruined: BTreeSet<u64>,
    /// Messages whose removal was confirmed.
    pub(crate) removed: BTreeMap<u64, Epoch>,
    /// By their numbers: all that a leader has begun to create.
    pub(crate) consumers: Vec<ConsumerHistory>,
    /// The lowest limits that the stream has had: of all messages, and of those of a key.
    limits: [Option<u64>; 2],
    is_work_queue: bool,
    has_max_age: bool,
    reads: Vec<Read>,
    last_seq: u64,
    /// The servers that have run the stream without a group since their machines started.
    pub(crate) standalone_on: BTreeSet<usize>,
    /// Publishes before this one are not repeated: a single server does not sync the IDs of messages that limits have removed.
    pub(crate) first_repeatable: usize,
    /// When a publish was last acknowledged as new.
    pub(crate) last_write: u64,
}

impl History {
    pub(crate) fn record_config(&mut self, config: &StreamConfig) {
        for (limit, value) in self.limits.iter_mut().zip([config.max_msgs, config.max_msgs_per_subject]) {
            *limit = u64::try_from(value).ok().filter(|value| *value > 0).into_iter().chain(*limit).min();
        }
        self.is_work_queue = config.retention != RetentionPolicy::Limits;
        // No run takes so long.
        self.has_max_age |= config.max_age.positive().is_some_and(|age| age < crate::health::LONG_AGE);
    }

    /// Returns the history of a stream that starts with these messages and consumers of this one, and nothing else.
    pub(crate) fn successor<'a>(
        &self,
        messages: impl IntoIterator<Item = (u64, &'a [u8])>,
        consumers: &[ConsumerConfig],
    ) -> Self {
        let unsent = |it: &Publish| Publish { condition: Condition::None, floor: 0, attempts: 0, seq: None, ..*it };
        let version =
            |number| consumers.iter().find(|it| number_of_consumer(it) == number).map(|it| it.max_ack_pending);
        let mut next = Self {
            publishes: self.publishes.iter().map(unsent).collect(),
            consumers: self.consumers.iter().enumerate().map(|(number, it)| it.backed_up(version(number))).collect(),
            first_repeatable: self.publishes.len(),
            ..Self::default()
        };
        for (seq, payload) in messages {
            let number = self.number_of(payload);
            next.publishes[number].attempts = 1;
            next.acknowledge(seq, number, Epoch::default(), 0);
        }
        next
    }

    pub(crate) fn payload(&self, number: usize) -> String {
        format!("{number} {} {}", self.publishes[number].origin.0, "x".repeat(number * 37 % 150))
    }

    /// Returns the number of the publish that a payload belongs to, after checking all its bytes.
    pub(crate) fn number_of(&self, bytes: &[u8]) -> usize {
        let text = String::from_utf8_lossy(bytes);
        let number = text.split(' ').next().and_then(|word| word.parse().ok());
        let number = number.filter(|number| *number < self.publishes.len() && self.payload(*number) == text);
        number.unwrap_or_else(|| panic!("a damaged message, or one of another stream, is served: {text}"))
    }

    /// Returns the number of the last consumer of a name, if clients take it to exist.
    pub(crate) fn known_consumer(&self, name: &str) -> Option<usize> {
        let last = self.consumers.iter().rposition(|it| it.name == name && !it.versions.is_empty());
        last.filter(|number| self.consumers[*number].is_known())
    }

    pub(crate) fn floor(&self) -> u64 {
        self.floor_at(u64::MAX)
    }

    pub(crate) fn floor_at(&self, time: u64) -> u64 {
        self.floors.range(..=time).next_back().map_or(0, |(_, floor)| *floor)
    }

    /// Returns the highest sequence that any replica has applied.
    pub(crate) fn last_seq(&self) -> u64 {
        self.last_seq
    }

    pub(crate) fn record_last_seq(&mut self, seq: u64) {
        self.last_seq = seq.max(self.last_seq);
    }

    pub(crate) fn last_seq_of(&self, key: u64) -> u64 {
        self.seqs_of(key, 0).next_back().unwrap_or(0)
    }

    /// Returns the sequences of a key after `seq`.
    pub(crate) fn seqs_of(&self, key: u64, seq: u64) -> impl DoubleEndedIterator<Item = u64> {
        self.keys.range((key, seq + 1)..(key + 1, 0)).map(|(_, seq)| *seq)
    }

    pub(crate) fn add_publish(&mut self, origin: StreamId, key: u64, condition: Condition) -> usize {
        self.publishes.push(Publish { origin, key, condition, floor: self.floor(), attempts: 0, seq: None });
        self.publishes.len() - 1
    }

    pub(crate) fn is_acknowledged(&self, number: usize) -> bool {
        self.publishes[number].seq.is_some_and(|seq| self.acknowledged.contains_key(&seq))
    }

    /// Notes that a message has a sequence, according to a replica or a response.
    pub(crate) fn record_stored(&mut self, seq: u64, number: usize) {
        let known = *self.numbers.entry(seq).or_insert(number);
        assert!(known == number, "a sequence is assigned twice: {seq} to message {known} and to {number}");
        let publish = self.publishes.get_mut(number).expect("only what was published is stored");
        let first = *publish.seq.get_or_insert(seq);
        assert!(first == seq, "a message ID is stored twice: {number} at {first} and at {seq}");
        assert!(seq > publish.floor, "not linearizable: {seq} is assigned after {} was acknowledged", publish.floor);
        self.keys.insert((publish.key, seq));
        self.record_last_seq(seq);
    }

    /// Notes a response of a leader that names a message.
    pub(crate) fn acknowledge(&mut self, seq: u64, number: usize, epoch: Epoch, now: u64) {
        self.record_stored(seq, number);
        self.acknowledged.entry(seq).or_insert(epoch);
        if seq > self.floor() {
            self.floors.insert(now, seq);
        }
    }

    /// Whether a message may no longer exist.
    pub(crate) fn may_be_gone(&self, seq: u64) -> bool {
        self.may_be_removed(seq) || self.ruined.contains(&seq)
    }

    /// Whether a request or a limit can have removed a message by now.
    pub(crate) fn may_be_removed(&self, seq: u64) -> bool {
        let key = self.publishes[self.numbers[&seq]].key;
        self.has_max_age
            || self.doomed.contains(&seq)
            || (self.is_work_queue && self.consumers.iter().any(|it| it.has_released(seq)))
            || self.limits[0].is_some_and(|limit| self.last_seq() - seq >= limit)
            || self.limits[1].is_some_and(|limit| self.seqs_of(key, seq).nth(limit as usize - 1).is_some())
    }

    /// Whether the last message of a key can be removed, so that a read or a condition finds an earlier one.
    pub(crate) fn may_lose_last(&self, key: u64) -> bool {
        self.is_work_queue
            || self.has_max_age
            || self.limits[0].is_some()
            || self.doomed.contains(&self.last_seq_of(key))
            || self.ruined.contains(&self.last_seq_of(key))
    }

    /// Checks a read of a key's last message, which was invoked at `floor`.
    pub(crate) fn record_read(&mut self, key: u64, floor: u64, found: u64) {
        self.reads.push(Read { key, floor, found });
        self.check_read(&Read { key, floor, found });
    }

    fn check_read(&self, &Read { key, floor, found }: &Read) {
        let missed = self.missed_by(key, floor, found);
        assert!(missed.is_none(), "not linearizable: a read of key {key} finds {found}, after {missed:?} was stored");
    }

    /// Returns a message of a key up to `floor` that a read should have found in place of `found`.
    pub(crate) fn missed_by(&self, key: u64, floor: u64, found: u64) -> Option<u64> {
        // A limit for each key never removes the last message.
        let is_kept = self.doomed.is_empty() && self.ruined.is_empty() && !self.may_lose_last(key);
        self.seqs_of(key, found).take_while(|seq| *seq <= floor).find(|seq| is_kept || !self.may_be_gone(*seq))
    }

    /// Returns a message that a consumer has still to deliver.
    pub(crate) fn owed_by(&self, consumer: usize) -> Option<u64> {
        let consumer = &self.consumers[consumer];
        let is_owed = |seq: &u64| self.numbers[seq] >= consumer.first_owed && !consumer.is_finished(*seq);
        self.acknowledged.keys().copied().find(|seq| is_owed(seq) && !self.may_be_gone(*seq))
    }

    /// Checks that a work queue, or a stream with interest retention, has removed what was acknowledged.
    pub(crate) fn check_consumed(&self, contains: impl Fn(u64) -> bool) {
        self.consumers.iter().filter(|_| self.is_work_queue).for_each(|it| it.check_consumed(&contains));
    }

    /// Checks the consumers of a leader, or of any replica at the end, against what leaders before `epoch` have promised.
    pub(crate) fn check_consumers(&self, epoch: Epoch, found: &[ConsumerConfig], offline: &[String]) {
        assert!(found.iter().all(|it| number_of_consumer(it) < self.consumers.len()), "a consumer of another stream");
        for (number, consumer) in
            self.consumers.iter().enumerate().filter(|(_, it)| !offline.iter().any(|name| name == it.name))
        {
            consumer.check_found(epoch, found.iter().find(|config| number_of_consumer(config) == number));
        }
    }

    /// Checks the messages of a leader, or of any replica at the end, against what leaders before `epoch` have promised.
    pub(crate) fn check_contents(&self, epoch: Epoch, contains: impl Fn(u64) -> bool) {
        for (seq, _) in self.acknowledged.iter().filter(|(_, by)| **by < epoch) {
            assert!(contains(*seq) || self.may_be_gone(*seq), "an acknowledged message is lost: {seq}");
        }
        for (seq, _) in self.removed.iter().filter(|(_, by)| **by < epoch) {
            assert!(!contains(*seq), "a deleted message is back: {seq}");
        }
    }

    /// Checks what needs the complete order of the writes.
    pub(crate) fn check_order(&self) {
        self.reads.iter().for_each(|read| self.check_read(read));
        for (number, publish) in self.publishes.iter().enumerate() {
            // A single server takes a hole that a power failure leaves between two records for damage, and keeps both.
            let may_be_torn = number < self.first_repeatable && !self.is_acknowledged(number);
            if publish.condition == Condition::FollowsInBatch && !may_be_torn {
                let expected = self.publishes[number - 1].seq.map(|seq| seq + 1);
                assert!(publish.seq == expected, "an atomic batch is torn at message {number}");
            }
            let Some(seq) = publish.seq else { continue };
            assert!(publish.attempts > 0, "a rejected message is stored: {number} at {seq}");
            let holds = match publish.condition {
                Condition::None | Condition::FollowsInBatch => true,
                Condition::LastSeq(last) => seq == last + 1,
                Condition::LastSeqOfKey(last) => {
                    self.seqs_of(publish.key, last)
                        .find(|later| *later == seq || !(self.doomed.contains(later) || self.ruined.contains(later)))
                        == Some(seq)
                }
            };
            assert!(holds, "not linearizable: {seq} is stored although it requires {:?}", publish.condition);
        }
    }
}
