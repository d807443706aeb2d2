//! [`History`]: the requests and responses of the clients of one stream, and the invariants that follow from them.
//!
//! Responses carry sequences, so the order of all writes is known and linearizability needs no search. The *floor* is the
//! highest sequence in any response so far. An operation takes effect after the floor that held when it was invoked.
//!
//! The model of `tests/support/model` says which messages must exist and which must not. It takes the messages in the order of their
//! sequences, and is in doubt only about what clients cannot know: requests without a response, and when an update took effect.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use clock::Timestamp;
use jetstream_api::{ConsumerConfig, RetentionPolicy, StreamConfig};
use raft_group::{GroupId, StreamId, Term};
use stream_model::{Bounds, Config, Message, SECOND};

use crate::consumers::{ConsumerHistory, number_of_consumer};

/// A leadership. Later ones are greater.
pub(crate) type Epoch = (GroupId, Term);

/// It follows all leaderships.
pub(crate) const END: Epoch = (GroupId(u64::MAX), 0);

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
    /// The lowest and the highest limits that the stream has had.
    limits: Option<(Config, Config)>,
    is_work_queue: bool,
    /// The times of the messages that were read from a store.
    times: BTreeMap<u64, Timestamp>,
    /// The earliest and the latest clock of the servers; `None` once one has jumped.
    pub(crate) clocks: Option<(Timestamp, Timestamp)>,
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
        let new = limits_of(config);
        let (lowest, highest) = self.limits.get_or_insert((new, new));
        // A late update brings the limits of an earlier stream of the same name. None of those has a maximum age.
        let widen = |lowest: &mut Option<u64>, highest: &mut Option<u64>, new: Option<u64>| {
            *lowest = (*lowest).into_iter().chain(new).min();
            *highest = highest.zip(new).map(|(old, new)| old.max(new));
        };
        widen(&mut lowest.msgs_max, &mut highest.msgs_max, new.msgs_max);
        widen(&mut lowest.msgs_per_subject_max, &mut highest.msgs_per_subject_max, new.msgs_per_subject_max);
        self.is_work_queue = config.retention != RetentionPolicy::Limits;
    }

    pub(crate) fn has_max_age(&self) -> bool {
        self.limits.is_some_and(|(lowest, _)| lowest.age_max.is_some())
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

    /// The same for a message that was read from a store.
    pub(crate) fn record_read_back(&mut self, seq: u64, payload: &[u8], time: Timestamp) {
        self.record_stored(seq, self.number_of(payload));
        self.times.insert(seq, time);
    }

    /// Notes a response of a leader that names a message.
    pub(crate) fn acknowledge(&mut self, seq: u64, number: usize, epoch: Epoch, now: u64) {
        self.record_stored(seq, number);
        self.acknowledged.entry(seq).or_insert(epoch);
        if seq > self.floor() {
            self.floors.insert(now, seq);
        }
    }

    /// Whether a client has asked to remove a message, or has acknowledged it in a work queue.
    fn is_given_up(&self, seq: u64) -> bool {
        self.doomed.contains(&seq) || (self.is_work_queue && self.consumers.iter().any(|it| it.has_released(seq)))
    }

    /// Passes the model the messages up to `last_seq`, and later ones that are `certain`.
    fn bounds(&self, last_seq: u64, is_certain: impl Fn(u64) -> bool) -> Bounds {
        let (lowest, highest) = self.limits.unwrap_or_default();
        let mut bounds = Bounds::new(lowest, highest);
        for seq in (1..=self.last_seq.max(last_seq)).filter(|seq| *seq <= last_seq || is_certain(*seq)) {
            // Of a message that has left before anybody saw it, only the sequence is known.
            let key = self.numbers.get(&seq).map(|number| self.publishes[*number].key);
            let time = self.times.get(&seq);
            if key.is_none() || !is_certain(seq) || self.is_given_up(seq) || (self.has_max_age() && time.is_none()) {
                bounds.doubt(seq);
            }
            let subject = key.map_or_else(|| format!("unknown.{seq}"), |key| key.to_string());
            bounds.store(seq, Message { subject, time: time.map_or(0, |it| it.nanos()), ..Message::default() });
        }
        // While its server doubts the time, a stream ages by a clock of its own.
        bounds.expire_perhaps(self.clocks.map_or(i64::MAX, |(_, latest)| latest.nanos() + SECOND / 10));
        bounds
    }

    /// Returns those of some messages that no request and no limit can have removed by now.
    pub(crate) fn not_removed(&self, seqs: impl Iterator<Item = u64>) -> impl Iterator<Item = u64> {
        let bounds = LazyCell::new(|| self.bounds(self.last_seq, |_| true));
        seqs.filter(move |seq| !self.is_given_up(*seq) && bounds.must_exist(*seq))
    }

    /// Returns those of some messages that must still exist.
    pub(crate) fn kept(&self, seqs: impl Iterator<Item = u64>) -> impl Iterator<Item = u64> {
        self.not_removed(seqs.filter(|seq| !self.ruined.contains(seq)))
    }

    /// Whether the last message of a key can be removed, so that a read or a condition finds an earlier one.
    pub(crate) fn may_lose_last(&self, key: u64) -> bool {
        self.is_work_queue
            || self.has_max_age()
            || self.limits.is_some_and(|(lowest, _)| lowest.msgs_max.is_some())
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
        let mut later = self.seqs_of(key, found).take_while(|seq| *seq <= floor);
        if is_kept { later.next() } else { self.kept(later).next() }
    }

    /// Returns a message that a consumer has still to deliver.
    pub(crate) fn owed_by(&self, consumer: usize) -> Option<u64> {
        let consumer = &self.consumers[consumer];
        let is_owed = |seq: &u64| self.numbers[seq] >= consumer.first_owed && !consumer.is_finished(*seq);
        self.kept(self.acknowledged.keys().copied().filter(is_owed)).next()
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
    pub(crate) fn check_contents(
        &self,
        epoch: Epoch,
        config: &StreamConfig,
        last_seq: u64,
        contains: impl Fn(u64) -> bool,
    ) {
        let is_certain = |seq| self.acknowledged.get(&seq).is_some_and(|by| *by < epoch) && !self.ruined.contains(&seq);
        let mut bounds = self.bounds(last_seq, is_certain);
        let deleted = self.removed.iter().filter(|(_, by)| **by < epoch).map(|(seq, _)| *seq);
        let consumed = self.consumers.iter().filter(|_| self.is_work_queue).flat_map(|it| it.consumed_before(epoch));
        deleted.chain(consumed).for_each(|seq| bounds.delete(seq));
        // At the end, the stream has had a leader for long enough to remove what has expired.
        if let Some((earliest, _)) = self.clocks.filter(|_| epoch == END) {
            bounds.expire(earliest.nanos() - SECOND / 2);
        }
        let found = (1..=last_seq).filter(|seq| contains(*seq)).collect();
        let checked = bounds.check(&found).and_then(|mut model| {
            model.configure(limits_of(config));
            model.check(&found)
        });
        checked.unwrap_or_else(|difference| panic!("{difference} in {}", config.name));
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

fn limits_of(config: &StreamConfig) -> Config {
    // No run takes so long that a message may reach this age.
    let age_max = config.max_age.positive().filter(|age| *age < crate::health::LONG_AGE);
    Config {
        msgs_max: config.msgs_max(),
        msgs_per_subject_max: config.msgs_per_subject_max(),
        age_max: age_max.map(|age| age.as_nanos() as i64),
        ..Config::default()
    }
}
