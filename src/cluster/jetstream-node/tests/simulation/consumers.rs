//! [`ConsumerHistory`]: what clients have learned of one consumer, from its creation to its deletion.

use std::collections::{BTreeMap, BTreeSet};

use jetstream_api::ConsumerConfig;
use jetstream_api::switches::{DEAD_LETTER_KEY, ORDER_BY_KEY};

use crate::history::{END, Epoch};
use crate::world::MS;

/// The name of the consumer from which clients pull all the time.
pub(crate) const BUSY: &str = "c";

/// The name of the consumer that wants only new messages, and delivers none before the faults have ended. If its stream was
/// empty, it stays at position 0.
pub(crate) const IDLE: &str = "d";

/// How long a leader that is cut off may still deliver: a second of its clock, and the time that a server heartbeat takes.
const STALE_DELIVERY_MAX: u64 = 1200 * MS;

/// Returns the number that tells a consumer from others of its name.
pub(crate) fn number_of_consumer(config: &ConsumerConfig) -> usize {
    config.description.parse().expect("a number")
}

#[derive(Clone, Debug, Default)]
pub(crate) struct ConsumerHistory {
    pub(crate) name: &'static str,
    /// The first publish that it must deliver.
    pub(crate) first_owed: usize,
    /// Whether an acknowledgement covers all earlier messages.
    pub(crate) acks_all: bool,
    pub(crate) deliver_max: Option<u64>,
    pub(crate) order_by: Option<&'static str>,
    pub(crate) has_dead_letters: bool,
    /// The last message of each key that each leader has delivered.
    pub(crate) newest: BTreeMap<(u64, Epoch), u64>,
    /// The first leader that has sent the dead letter of each message.
    pub(crate) copiers: BTreeMap<u64, Epoch>,
    /// The messages whose termination each leader has accepted. It ignores that of an earlier delivery.
    pub(crate) terminated: BTreeSet<(u64, Epoch)>,
    /// The dead letters that the target has made durable, and the others that it has.
    pub(crate) copies: BTreeSet<u64>,
    pub(crate) unsynced_copies: BTreeSet<u64>,
    /// The leaders that have confirmed its creation or an update, with its `MaxAckPending`. Each update raises that.
    pub(crate) versions: BTreeSet<(Epoch, i64)>,
    /// Whether a leader has begun to delete it.
    pub(crate) is_doomed: bool,
    /// Who has confirmed its deletion.
    pub(crate) deleted: Option<Epoch>,
    /// The reply subject of the last delivery of each message that the client has not acknowledged since.
    pub(crate) delivered: BTreeMap<u64, String>,
    /// Messages for which the client has sent an acknowledgement.
    pub(crate) processed: BTreeSet<u64>,
    /// The count and the time of the last delivery of each message by each leader.
    counts: BTreeMap<(u64, Epoch), (u64, u64)>,
    /// With order by key, the counts of deliveries that new leaders have found. Their predecessors may have ended between the
    /// commit of a delivery and sending it.
    pub(crate) inherited_counts: BTreeSet<(u64, u64)>,
    /// The time before which the deliveries of each leader are known to be committed.
    committed_before: BTreeMap<Epoch, u64>,
    /// Who has confirmed an acknowledgement, and when.
    confirmed: BTreeMap<u64, (Epoch, u64)>,
}

impl ConsumerHistory {
    pub(crate) fn new(name: &'static str, first_owed: usize, acks_all: bool, deliver_max: Option<u64>) -> Self {
        Self { name, first_owed, acks_all, deliver_max, ..Self::default() }
    }

    /// Returns the history of its copy in a backup; `version` is `None` if the backup lacks it.
    pub(crate) fn backed_up(&self, version: Option<i64>) -> Self {
        Self {
            versions: version.map(|version| (Epoch::default(), version)).into_iter().collect(),
            deleted: version.is_none().then(Epoch::default),
            is_doomed: version.is_none(),
            processed: self.processed.clone(),
            order_by: self.order_by,
            has_dead_letters: self.has_dead_letters,
            ..Self::new(self.name, self.first_owed, self.acks_all, self.deliver_max)
        }
    }

    pub(crate) fn config(&self, number: usize) -> ConsumerConfig {
        let (name, max) = (self.name, self.deliver_max.map_or(-1, |max| max as i64));
        let (acks, start) = (if self.acks_all { "all" } else { "explicit" }, if name == IDLE { "new" } else { "all" });
        let json = format!(
            r#"{{"name":"{name}","durable_name":"{name}","description":"{number}","deliver_policy":"{start}",
            "ack_policy":"{acks}","ack_wait":700000000,"max_waiting":99,"max_deliver":{max},"max_ack_pending":60}}"#
        );
        let mut config: ConsumerConfig = serde_json::from_str(&json).expect("a configuration");
        let switches =
            [(ORDER_BY_KEY, self.order_by), (DEAD_LETTER_KEY, self.has_dead_letters.then_some("max_deliver,term"))];
        config
            .metadata
            .extend(switches.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?.to_owned()))));
        config
    }

    /// Whether clients take it to exist.
    pub(crate) fn is_known(&self) -> bool {
        !self.versions.is_empty() && self.deleted.is_none()
    }

    /// Checks what a leader, or any replica at the end, has of it against what leaders before `epoch` have promised.
    pub(crate) fn check_found(&self, epoch: Epoch, found: Option<&ConsumerConfig>) {
        let (name, promised) = (self.name, self.versions.range(..(epoch, 0)).map(|(_, version)| *version).max());
        let Some(config) = found else {
            return assert!(promised.is_none() || self.is_doomed, "a confirmed consumer is lost: {name}");
        };
        assert!(promised <= Some(config.max_ack_pending), "a confirmed update of a consumer is lost: {name}");
        assert!(self.deleted.is_none_or(|by| by >= epoch), "a deleted consumer is back: {name}");
    }

    /// Notes a delivery. With a limit on deliveries, the client never acknowledges some messages.
    pub(crate) fn record_delivery(&mut self, (seq, count): (u64, u64), reply: String, epoch: Epoch, now: u64) {
        if let Some((confirmer, time)) = self.confirmed.get(&seq) {
            assert!(epoch < *confirmer, "a confirmed acknowledgement is forgotten: {seq} is delivered again");
            assert!(now - time <= STALE_DELIVERY_MAX, "a leader that was replaced long ago delivers {seq}");
        }
        if self.deliver_max.is_none() || !seq.is_multiple_of(4) {
            self.delivered.insert(seq, reply);
        }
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

    /// Whether the client has acknowledged a message, or has got it for the last time. With dead letters, that takes a copy.
    pub(crate) fn is_finished(&self, seq: u64) -> bool {
        self.has_released(seq) || (self.is_exhausted(seq) && !self.has_dead_letters)
    }

    /// Whether a work queue may have removed a message.
    pub(crate) fn has_released(&self, seq: u64) -> bool {
        self.processed.contains(&seq) || self.copies.contains(&seq)
    }

    /// Whether the client terminates a message, in place of an acknowledgement.
    pub(crate) fn terminates(&self, seq: u64) -> bool {
        self.has_dead_letters && seq % 5 == 1
    }

    pub(crate) fn may_die(&self, seq: u64) -> bool {
        self.has_dead_letters && (self.terminates(seq) || self.is_exhausted(seq))
    }

    /// Whether a leader has delivered a message again after the delivery with this count.
    pub(crate) fn is_superseded(&self, (seq, count): (u64, u64), epoch: Epoch) -> bool {
        self.counts.get(&(seq, epoch)).is_some_and(|(last, _)| *last > count)
    }

    pub(crate) fn has_seen(&self, seq: u64) -> bool {
        self.counts_of(seq).next().is_some()
    }

    fn is_exhausted(&self, seq: u64) -> bool {
        self.counts_of(seq).any(|count| Some(count) == self.deliver_max)
    }

    fn counts_of(&self, seq: u64) -> impl Iterator<Item = u64> {
        let sent = self.counts.range((seq, Epoch::default())..(seq + 1, Epoch::default()));
        let inherited = self.inherited_counts.range((seq, 0)..(seq + 1, 0));
        sent.map(|(_, (count, _))| *count).chain(inherited.map(|(_, count)| *count))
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

    /// Returns the messages that a work queue, or a stream with interest retention, must have removed before `epoch`.
    pub(crate) fn consumed_before(&self, epoch: Epoch) -> impl Iterator<Item = u64> {
        // As in nats-server, `AckAll` does not cover earlier messages that the consumer has given up.
        let is_covered = |seq: &u64| !(self.acks_all && self.is_exhausted(*seq));
        // A dying message stays until its dead letter is stored, also after the response.
        let is_due = move |seq: u64, by: Epoch| by < epoch && (epoch == END || !self.may_die(seq));
        self.confirmed.iter().filter(move |(seq, (by, _))| is_due(**seq, *by)).map(|(seq, _)| *seq).filter(is_covered)
    }
}
