//! [`EntryDecoder`]: the entries of a log as JSON. Operations that nats-server has too have the same names as in its logs.

use std::collections::BTreeMap;

use clock::Timestamp;
use jetstream_meta::{ChangeSummary, ClusterMetadata};
use jetstream_replica::{Change, ConsumerChange, StreamEntry};
use raft_group::{Entry, Payload};
use serde_json::{Value, json};
use store::{Purge, Removal};

use super::OpenGroup;

/// Decodes the entries of one log, in their order.
#[derive(Debug)]
pub(crate) struct EntryDecoder<'a> {
    open: &'a OpenGroup<'a>,
    /// The names of consumers by their slots, which is all that most changes have.
    consumers: BTreeMap<u64, String>,
}

impl<'a> EntryDecoder<'a> {
    /// Begins with the consumers of the group's snapshot.
    pub(crate) fn new(open: &'a OpenGroup<'a>) -> Self {
        let consumers = open.stream_snapshot().into_iter().flat_map(|snapshot| snapshot.consumers());
        Self { open, consumers: consumers.map(|(slot, consumer)| (*slot, consumer.name.clone())).collect() }
    }

    /// Returns the leader's time, which only the entries of streams have, and one object for each change.
    ///
    /// # Errors
    /// The entry is from a newer version.
    pub(crate) fn decode(&mut self, entry: &Entry) -> Result<(Option<Timestamp>, Vec<Value>), String> {
        match &entry.payload {
            Payload::Membership(membership) => {
                Ok((None, vec![json!({ "kind": "membership", "peers": self.open.member_names(membership) })]))
            }
            Payload::Data(data) if data.is_empty() => Ok((None, vec![json!({ "kind": "empty" })])),
            Payload::Data(data) if self.open.group.is_meta() => {
                let empty = ClusterMetadata::default();
                let changes = self.open.cluster.metadata.as_ref().unwrap_or(&empty).summarize(data);
                let shown = |ChangeSummary { operation, fields }| {
                    named(operation, fields.into_iter().map(|(name, value)| (name, parse(&value))).collect())
                };
                Ok((None, changes.map_err(|error| error.to_string())?.into_iter().map(shown).collect()))
            }
            Payload::Data(data) => {
                let entry = StreamEntry::decode(data).map_err(|error| error.to_string())?;
                let changes = entry.changes.iter().map(|change| self.change(change));
                Ok((Some(entry.time), changes.map(|(operation, fields)| named(operation, fields)).collect()))
            }
        }
    }

    fn change(&mut self, change: &Change<'_>) -> (&'static str, Value) {
        match change {
            Change::Append { message, place } => {
                let mut fields = json!({ "subject": text(message.subject), "payload_bytes": message.payload.len() });
                if !message.headers.is_empty() {
                    fields["headers"] = text(message.headers);
                }
                if let Some((seq, _)) = &place {
                    fields["seq"] = json!(seq);
                }
                ("message", fields)
            }
            Change::AppendLater(message) => self.change(&Change::Append { message: *message, place: None }),
            Change::TimeBack(time) => ("time-back", json!({ "time": time.to_string() })),
            Change::MemorySizes => ("memory-sizes", json!({})),
            Change::Releasing(has_begun) => ("release-unneeded", json!({ "done": !has_begun })),
            Change::Reprieve(reprieve) => {
                ("delay-expiry", json!({ "seconds": reprieve.map_or(0, |it| it.delay.as_secs()) }))
            }
            Change::Time(time) => ("time", json!({ "time": time.to_string() })),
            Change::Skip { count, .. } => ("skip", json!({ "count": count })),
            Change::Remove(seq, how) => ("delete", json!({ "seq": seq, "erase": *how == Removal::Erase })),
            Change::Purge(Purge::All) => ("purge", json!({})),
            Change::Purge(Purge::Below(seq)) => ("purge", json!({ "below": seq })),
            Change::Purge(Purge::Matching { filter, below }) => {
                ("purge", json!({ "filter": text(filter.as_ref()), "below": below }))
            }
            Change::Purge(Purge::Keeping { filter, keep }) => {
                ("purge", json!({ "filter": text(filter.as_ref()), "keep": keep }))
            }
            Change::Expire { last_seq, .. } => ("expire", json!({ "last_seq": last_seq })),
            Change::MessageId(id) => ("message-id", json!({ "id": text(id) })),
            Change::RevokeIds(from) => ("revoke-ids", json!({ "from_seq": from })),
            Change::ClearSchedules => ("clear-schedules", json!({})),
            Change::Schedule(subject, None) => ("remove-schedule", json!({ "subject": text(subject) })),
            Change::Schedule(subject, Some((seq, due_at))) => {
                ("schedule", json!({ "subject": text(subject), "seq": seq, "due": due_at.to_string() }))
            }
            Change::ClearSources => ("clear-sources", json!({})),
            Change::Source { name, seq, .. } => ("source", json!({ "name": text(name), "seq": seq })),
            Change::Config(config) => ("update-stream", json!({ "config": parse(config) })),
            Change::ConfigVersion(version) => ("config-version", json!({ "version": version })),
            Change::Check => ("check", json!({})),
            Change::FastBatch { id, last, stream_seq, .. } => {
                ("fast-batch", json!({ "batch": text(id), "count": last, "seq": stream_seq }))
            }
            Change::FastBatchEnd(id) => ("end-fast-batch", json!({ "batch": text(id) })),
            Change::PutConsumer { slot, name, .. } => {
                self.consumers.insert(*slot, (*name).to_owned());
                ("add-consumer", json!({ "consumer": name }))
            }
            Change::DropConsumer(slot) => ("remove-consumer", json!({ "consumer": self.consumer(*slot) })),
            Change::Consumer(slot, change) => {
                let (operation, mut fields) = consumer_change(change);
                fields["consumer"] = json!(self.consumer(*slot));
                (operation, fields)
            }
        }
    }

    fn consumer(&self, slot: u64) -> String {
        self.consumers.get(&slot).cloned().unwrap_or_else(|| format!("slot {slot}"))
    }
}

fn consumer_change(change: &ConsumerChange<'_>) -> (&'static str, Value) {
    match change {
        ConsumerChange::Config(_, config) => ("update-consumer", json!({ "config": parse(config) })),
        ConsumerChange::Delivered(first, len) => (
            "delivered",
            json!({
                "consumer_seq": first.consumer_seq,
                "stream_seq": first.stream_seq,
                "deliveries": first.count,
                "messages": len,
            }),
        ),
        ConsumerChange::Acked { consumer_seq, stream_seq } => {
            ("ack", json!({ "consumer_seq": consumer_seq, "stream_seq": stream_seq }))
        }
        ConsumerChange::Starting(seq) => ("start-after", json!({ "stream_seq": seq })),
        ConsumerChange::Skipped(seq) => ("no-match-up-to", json!({ "stream_seq": seq })),
        ConsumerChange::StartingRaised(seq) => ("skip-to", json!({ "stream_seq": seq })),
        ConsumerChange::Reset(seq) => ("reset-sequence", json!({ "stream_seq": seq })),
        ConsumerChange::RedeliveredRemoved(seq) => ("forget-redelivered", json!({ "below": seq })),
        ConsumerChange::Switch(store::SwitchChange::Head { scan, ended, is_given_up, next, key }) => {
            let key = String::from_utf8_lossy(key);
            ("head", json!({ "scan": scan, "ended": ended, "given_up": is_given_up, "next": next, "key": key }))
        }
        ConsumerChange::Switch(store::SwitchChange::Dying { seq, reason }) => {
            ("dying", json!({ "stream_seq": seq, "reason": String::from_utf8_lossy(reason) }))
        }
        ConsumerChange::Replaced(state) => (
            "consumer-state",
            json!({
                "delivered": state.delivered.stream_seq,
                "ack_floor": state.ack_floor.stream_seq,
                "num_ack_pending": state.pending.len(),
            }),
        ),
    }
}

fn named(operation: &str, mut fields: Value) -> Value {
    fields["kind"] = json!("normal");
    fields["operation"] = json!(operation);
    fields
}

fn text(bytes: &[u8]) -> Value {
    json!(String::from_utf8_lossy(bytes))
}

fn parse(json: &[u8]) -> Value {
    serde_json::from_slice(json).unwrap_or_else(|_| text(json))
}
