//! [`History`]: the requests and responses of the clients of one stream, and the invariants that follow from them.
//!
//! Responses carry sequences, so the order of all writes is known and linearizability needs no search. The *floor* is the
//! highest sequence in any response so far. An operation takes effect after the floor that held when it was invoked.

use std::collections::{BTreeMap, BTreeSet};

use jetstream_api::{RetentionPolicy, StreamConfig};
use raft_group::{GroupId, Term};

use crate::world::MS;

/// A leadership. Later ones are greater.
pub(crate) type Epoch = (GroupId, Term);

/// How long a leader that is cut off may still deliver: a second of its clock, and the time that a server heartbeat takes.
const STALE_DELIVERY_MAX: u64 = 1200 * MS;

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
#[derive(Debug)]
pub(crate) struct Publish {
    pub(crate) key: u64,
    pub(crate) condition: Condition,
    /// The floor at the first attempt.
    floor: u64,
    /// Attempts that were not rejected.
    pub(crate) attempts: u64,
    seq: Option<u64>,
}

/// The result of a read of a key's last message.
#[derive(Debug)]
struct Read {
    key: u64,
    floor: u64,
    /// 0 if there was none.
    found: u64,
}

#[derive(Debug, Default)]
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
    /// Who has confirmed that the consumer exists.
    pub(crate) consumer: Option<Epoch>,
    /// The reply subject of the last delivery of each message that the client has not acknowledged since.
    pub(crate) delivered: BTreeMap<u64, String>,
    /// Messages for which the client has sent an acknowledgement.
    pub(crate) processed: BTreeSet<u64>,
    /// Whether an acknowledgement covers all earlier messages.
    pub(crate) acks_all: bool,
    pub(crate) deliver_max: Option<u64>,
    /// The count and the time of the last delivery of each message by each leader.
    counts: BTreeMap<(u64, Epoch), (u64, u64)>,
    /// The time before which the deliveries of each leader are known to be committed.
    committed_before: BTreeMap<Epoch, u64>,
    /// Who has confirmed an acknowledgement, and when.
    confirmed: BTreeMap<u64, (Epoch, u64)>,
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
        self.has_max_age |= !config.max_age.to_duration().is_zero();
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
    fn seqs_of(&self, key: u64, seq: u64) -> impl DoubleEndedIterator<Item = u64> {
        self.keys.range((key, seq + 1)..(key + 1, 0)).map(|(_, seq)| *seq)
    }

    pub(crate) fn add_publish(&mut self, key: u64, condition: Condition) -> usize {
        self.publishes.push(Publish { key, condition, floor: self.floor(), attempts: 0, seq: None });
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
            || (self.is_work_queue && self.processed.contains(&seq))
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

    /// Notes a delivery. With a limit on deliveries, the client never acknowledges some messages.
    pub(crate) fn record_delivery(&mut self, (seq, number): (u64, usize), reply: String, epoch: Epoch, now: u64) {
        self.record_stored(seq, number);
        if let Some((confirmer, time)) = self.confirmed.get(&seq) {
            assert!(epoch < *confirmer, "a confirmed acknowledgement is forgotten: {seq} is delivered again");
            assert!(now - time <= STALE_DELIVERY_MAX, "a leader that was replaced long ago delivers {seq}");
        }
        if self.deliver_max.is_none() || !seq.is_multiple_of(4) {
            self.delivered.insert(seq, reply);
        }
    }

    /// Checks how often a delivery says that its message was delivered.
    pub(crate) fn record_delivery_count(&mut self, seq: u64, count: u64, epoch: Epoch, now: u64) {
        assert!(self.deliver_max.is_none_or(|max| count <= max), "{seq} is delivered {count} times, above the limit");
        // A new leader repeats the deliveries that were not committed.
        for ((_, by), (earlier, time)) in self.counts.range((seq, Epoch::default())..=(seq, epoch)) {
            let is_known = *by == epoch || self.committed_before.get(by).is_some_and(|before| time < before);
            assert!(
                count > *earlier || !is_known,
                "a delivery is forgotten: {seq} has the count {count} after {earlier}"
            );
        }
        self.counts.insert((seq, epoch), (count, now));
    }

    /// Whether the client has acknowledged a message, or has got it for the last time.
    pub(crate) fn is_finished(&self, seq: u64) -> bool {
        self.processed.contains(&seq) || self.is_exhausted(seq)
    }

    fn is_exhausted(&self, seq: u64) -> bool {
        let mut counts = self.counts.range((seq, Epoch::default())..(seq + 1, Epoch::default()));
        counts.any(|(_, (count, _))| Some(*count) == self.deliver_max)
    }

    /// Returns the messages that an acknowledgement of `seq` covers.
    pub(crate) fn covered_by(&self, seq: u64) -> std::ops::RangeInclusive<u64> {
        (if self.acks_all { 1 } else { seq })..=seq
    }

    /// Notes the confirmation of an acknowledgement that the client has sent at `sent`.
    pub(crate) fn record_confirmed(&mut self, seq: u64, sent: u64, epoch: Epoch, now: u64) {
        self.covered_by(seq).for_each(|seq| _ = self.confirmed.entry(seq).or_insert((epoch, now)));
        let before = self.committed_before.entry(epoch).or_default();
        *before = sent.max(*before);
    }

    /// Checks that a work queue, or a stream with interest retention, has removed what was acknowledged.
    pub(crate) fn check_consumed(&self, contains: impl Fn(u64) -> bool) {
        // As in nats-server, `AckAll` does not cover earlier messages that the consumer has given up.
        let is_covered = |seq: u64| !(self.acks_all && self.is_exhausted(seq));
        let kept = self.confirmed.keys().find(|seq| self.is_work_queue && contains(**seq) && is_covered(**seq));
        assert!(kept.is_none(), "an acknowledged message stays in the stream: {kept:?}");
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
