//! [`LastState`]: what the snapshot and the log of a stopped replica say, for the offline commands. It opens no store.

use std::collections::BTreeMap;

use clock::Timestamp;
use jetstream_api::read_stream_config;
use raft_group::{Payload, RaftLog, StreamId};
use store::{NewMessage, Purge};
use store_format::FormatError;
use store_format::checksum::Hasher;
use store_format::record::{Record, RecordKind};
use store_format::snapshot::StoreSnapshot;

use crate::applied::snapshotted_consumers;
use crate::{AppliedConsumer, Change, StreamEntry};

/// A replica after the last complete round of its log.
///
/// Entries count even if this replica did not learn of their commit: the leader may have acknowledged them.
#[derive(Debug, Default)]
pub struct LastState {
    /// Its consumers, by slot.
    pub consumers: BTreeMap<u64, AppliedConsumer>,
    /// The records that its blocks may lack: messages after their last one, and tombstones. The checksums are those of no block.
    pub records: Vec<u8>,
    /// Whether the log has a purge after the snapshot.
    pub has_purge: bool,
    /// Whether a log continues the snapshot, and could be read to its end.
    pub has_log: bool,
    stored_seq: u64,
    last_seq: u64,
    is_configured: bool,
    time: Timestamp,
}

impl LastState {
    /// Reads a replica whose blocks end with `stored_seq`. It begins at the `first_seq` of the first configuration in its log,
    /// as [`Applied`](crate::Applied) does.
    ///
    /// # Errors
    /// The snapshot or an entry is damaged or from a newer version.
    pub fn read(
        snapshot: Option<&StoreSnapshot>,
        stored_seq: u64,
        log: Option<(&dyn RaftLog, StreamId)>,
    ) -> Result<Self, FormatError> {
        let mut state = Self { stored_seq, ..Self::default() };
        let mut group = None;
        let mut index = 0;
        if let Some(snapshot) = snapshot {
            let (snapshotted_group, entry, consumers, is_configured) = snapshotted_consumers(&snapshot.replica)?;
            state.consumers = consumers;
            state.last_seq = snapshot.index.last_seq;
            state.time = snapshot.index.last_time;
            group = Some(snapshotted_group);
            index = entry.index;
            state.is_configured = state.last_seq > 0 || is_configured;
        }
        let Some((log, stream)) = log else { return Ok(state) };
        let continuing = log.states().into_iter().filter(|it| {
            it.identity.stream == stream
                && group.is_none_or(|group| it.identity.group == group)
                && it.start.index <= index
        });
        let Some(found) = continuing.max_by_key(|it| (it.identity.group, it.last)) else { return Ok(state) };
        let entries = log.load(found).entries;
        state.has_log = entries.last().map_or(found.start.index, |entry| entry.point.index) == found.last;
        let mut round = Vec::new();
        let mut term = 0;
        let hasher = Hasher::named("");
        for entry in entries.iter().filter(|entry| entry.point.index > index) {
            if std::mem::replace(&mut term, entry.point.term) != term {
                round.clear();
            }
            let Payload::Data(bytes) = &entry.payload else { continue };
            round.extend((!bytes.is_empty()).then(|| StreamEntry::decode(bytes)).transpose()?);
            if round.last().is_some_and(|last| !last.is_continued) {
                for entry in round.drain(..) {
                    state.time = state.time.max(entry.time);
                    for change in &entry.changes {
                        state.record(change, &hasher);
                    }
                }
            }
        }
        Ok(state)
    }

    fn record(&mut self, change: &Change<'_>, hasher: &Hasher) {
        match change {
            Change::Append { message: NewMessage { subject, headers, payload }, place } => {
                let (seq, timestamp) = place.unwrap_or((self.last_seq.saturating_add(1), self.time));
                self.advance(&Record { kind: RecordKind::Message, seq, timestamp, subject, headers, payload }, hasher);
            }
            Change::Config(json) if !std::mem::replace(&mut self.is_configured, true) => {
                self.last_seq = read_stream_config(json).map_or(0, |(config, _)| config.first_seq.saturating_sub(1));
            }
            Change::AppendLater(message) => {
                self.time = crate::change::later(self.time);
                self.record(&Change::Append { message: *message, place: None }, hasher);
            }
            Change::TimeBack(time) => self.time = *time,
            Change::Time(time) => self.time = self.time.max(*time),
            Change::Skip { count, time } => {
                self.advance(&Record::skip(self.last_seq.saturating_add(*count), *time), hasher)
            }
            Change::Remove(seq, _) if *seq <= self.last_seq => {
                Record::tombstone(*seq, self.time).encode(hasher, &mut self.records);
            }
            Change::Purge(purge) => {
                self.has_purge = true;
                if let Purge::Below(seq) = purge {
                    self.advance(&Record::skip(seq.saturating_sub(1), self.time), hasher);
                }
            }
            Change::PutConsumer { slot, created, name } => {
                self.consumers.retain(|_, consumer| consumer.name != *name);
                self.consumers.insert(*slot, AppliedConsumer::new(name, *created));
            }
            Change::DropConsumer(slot) => _ = self.consumers.remove(slot),
            // The leader's store has refused the same changes.
            Change::Consumer(slot, change) => _ = self.consumers.get_mut(slot).map(|consumer| consumer.apply(change)),
            // A server that opens the blocks applies limits again, and reads IDs, schedules and sources from the messages.
            Change::Remove(..)
            | Change::Expire { .. }
            | Change::MessageId(_)
            | Change::RevokeIds(_)
            | Change::ClearSchedules
            | Change::Schedule(..)
            | Change::ClearSources
            | Change::Source { .. }
            | Change::Config(_)
            | Change::ConfigVersion(_)
            | Change::FastBatch { .. }
            | Change::FastBatchEnd(_)
            | Change::MemorySizes
            | Change::Reprieve(_)
            | Change::Releasing(_)
            | Change::Check => {}
        }
    }

    /// Records a record that may raise the last sequence.
    fn advance(&mut self, record: &Record<'_>, hasher: &Hasher) {
        if record.seq > self.last_seq.max(self.stored_seq) {
            record.encode(hasher, &mut self.records);
        }
        self.last_seq = self.last_seq.max(record.seq);
    }
}
