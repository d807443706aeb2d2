//! [`Applied`]: the state of a replica, and the only function that changes it.

mod digest;
mod lineage;
mod snapshot;

use std::collections::BTreeMap;
use std::sync::Arc;

use clock::Timestamp;
use digest::Digests;
use jetstream::{DirectGets, FastBatchProgress, Input, LongGets, StreamContext, consumer_store_config, store_config};
use jetstream_api::{ConsumerConfig, StreamConfig, json, read_consumer_config, read_stream_config};
use raft_group::Urgency;
use snapshot::SnapshotPace;
use store::{
    AckPolicy, ConsumerStore, ConsumerStoreConfig, Delivery, Durability, MemoryConsumerStore, Removal, ReplicaStore,
    StoreConfig, StoredMessage, StreamStore,
};
use store_format::consumer::ConsumerState;
use store_format::id_pages::IdPages;
use store_format::message_ids::MessageId;

use crate::change::{Change, ConsumerChange, StreamEntry, later};
use crate::error::LocalFault;
use crate::fast_batches::OpenFastBatches;
use crate::message_ids::MessageIds;

pub use digest::Digest;
pub(crate) use digest::hash;
pub(crate) use lineage::{GroupPoint, Lineage};
pub use snapshot::{FoundSnapshot, Group};
pub(crate) use snapshot::{describe_snapshot, find_ids, snapshotted_consumers};

/// The place of an entry in a log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EntryId {
    /// Its index; the first is 1.
    pub index: u64,
    /// The term of the leader that proposed it.
    pub term: u64,
}

/// The messages, consumers and message IDs of a replica, after some entry of its log.
#[derive(Debug)]
pub struct Applied {
    config: Arc<StreamConfig>,
    config_version: Option<u64>,
    store: Box<dyn ReplicaStore>,
    consumers: BTreeMap<u64, AppliedConsumer>,
    slots: BTreeMap<String, u64>,
    ids: MessageIds,
    pub(crate) fast_batches: Option<Box<OpenFastBatches>>,
    time: Timestamp,
    pub(crate) reprieve: Option<Box<store::Reprieve>>,
    /// See [`Change::Releasing`].
    pub(crate) is_releasing: bool,
    /// The last entry that was given.
    last: EntryId,
    /// The last entry that is not part of an incomplete round.
    settled: EntryId,
    /// The entries after that one.
    incomplete: Vec<Vec<u8>>,
    /// How many messages each purge of the last round has removed.
    purge_counts: Vec<u64>,
    snapshots: SnapshotPace,
    digests: Digests,
    pub(crate) lineage: Lineage,
    /// The last entry that may have removed a message which was missing then; 0 if there is none.
    purged_index: u64,
    /// The last entry for whose limits messages were missing, until the other replicas have shown what it removes.
    inexact_index: Option<u64>,
    failure: Option<Box<Failure>>,
    loaded: Option<Box<StoredMessage>>,
}

/// Why a replica has stopped.
#[derive(Debug)]
struct Failure(String);

/// A consumer of a replica.
#[derive(Debug)]
pub struct AppliedConsumer {
    pub name: String,
    pub created: Timestamp,
    pub json: Vec<u8>,
    /// The times of the entries that this replica has applied; snapshots do not contain them.
    pub last_active: store::LastActive,
    /// See [`ConsumerStore::skipped_to`].
    pub skipped_to: u64,
    pub(crate) store: MemoryConsumerStore,
}

impl AppliedConsumer {
    /// What was delivered and acknowledged.
    pub fn state(&self) -> &ConsumerState {
        self.store.state()
    }

    /// Whether it continues from that state, instead of starting by its policy.
    pub fn has_state(&self) -> bool {
        self.store.has_state()
    }

    /// Makes a change; the leader's newer state of the consumer goes through here too. A refusal may still have an effect.
    pub(crate) fn apply(&mut self, change: &ConsumerChange<'_>) -> store::Result<()> {
        let store = &mut self.store;
        match change {
            ConsumerChange::Config(config, json) => {
                store.update_config(*config, json)?;
                self.json = json.to_vec();
                self.skipped_to = 0;
            }
            ConsumerChange::Delivered(first, len) => {
                for step in 0..*len {
                    let consumer_seq = first.consumer_seq + step;
                    let stream_seq = first.stream_seq + step;
                    store.update_delivered(Delivery { consumer_seq, stream_seq, ..*first })?;
                }
            }
            ConsumerChange::Acked { consumer_seq, stream_seq } => _ = store.update_acks(*consumer_seq, *stream_seq)?,
            ConsumerChange::Starting(seq) => _ = store.set_starting(*seq)?,
            ConsumerChange::StartingRaised(seq) => _ = store.update_starting(*seq)?,
            ConsumerChange::RedeliveredRemoved(seq) => _ = store.remove_redelivered_below(*seq)?,
            ConsumerChange::Reset(seq) => {
                store.reset(*seq)?;
                self.last_active = store::LastActive::default();
                self.skipped_to = 0;
            }
            ConsumerChange::Replaced(state) => _ = store.force_update(ConsumerState::clone(state))?,
            ConsumerChange::Switch(change) => _ = store.update_switches(change.clone())?,
            ConsumerChange::Skipped(seq) => self.skipped_to = *seq,
        }
        Ok(())
    }

    /// Its configuration.
    ///
    /// # Errors
    /// The JSON cannot be read. With [`LocalFault::Unsupported`] the consumer stays offline, and keeps its JSON and its state.
    pub fn config(&self) -> Result<ConsumerConfig, LocalFault> {
        let name = self.name.clone();
        match read_consumer_config(&self.json) {
            Ok((config, None)) => Ok(ConsumerConfig { name, ..config }),
            Ok((_, Some(reason))) => Err(LocalFault::Unsupported { name, reason }),
            Err(problem) => Err(LocalFault::Config { name, problem: problem.to_string() }),
        }
    }

    /// A consumer of a stream that had one replica.
    ///
    /// A `state` of all zeros is a position too. If it counted as none, the leader would apply the deliver policy again, and a
    /// consumer for new messages would skip all that have arrived since its creation.
    pub(crate) fn of(config: &ConsumerConfig, created: Timestamp, state: Option<ConsumerState>) -> Self {
        let state =
            state.filter(|it| !raft_group::Bug::PositionZeroIsNoState.is_on() || *it != ConsumerState::default());
        let rules = consumer_store_config(config, Durability::Synced);
        let is_set = state.is_some();
        let store = MemoryConsumerStore::with_state(rules, state.unwrap_or_default(), is_set);
        Self {
            name: config.name.clone(),
            created,
            json: json::encode(config),
            last_active: store::LastActive::default(),
            skipped_to: 0,
            store,
        }
    }

    pub(crate) fn new(name: &str, created: Timestamp) -> Self {
        let store = MemoryConsumerStore::new(ConsumerStoreConfig::new(AckPolicy::None));
        Self {
            name: name.to_owned(),
            created,
            json: Vec::new(),
            last_active: store::LastActive::default(),
            skipped_to: 0,
            store,
        }
    }
}

impl Clone for AppliedConsumer {
    fn clone(&self) -> Self {
        let store = MemoryConsumerStore::with_state(*self.store.config(), self.state().clone(), self.store.is_set());
        Self {
            name: self.name.clone(),
            created: self.created,
            json: self.json.clone(),
            last_active: self.last_active,
            skipped_to: self.skipped_to,
            store,
        }
    }
}

impl Applied {
    /// A replica before the first entry of its log, without consumers and message IDs. The store must have the limits of `config`.
    pub fn new(config: StreamConfig, mut store: Box<dyn ReplicaStore>) -> Result<Self, LocalFault> {
        store.begin_applying()?;
        // The sizes decide what the limits remove, so all replicas must change them at the same entry.
        store.set_memory_sizes(false);
        Ok(Self {
            config: Arc::new(config),
            config_version: None,
            store,
            consumers: BTreeMap::new(),
            slots: BTreeMap::new(),
            ids: MessageIds::default(),
            fast_batches: None,
            time: Timestamp::EPOCH,
            reprieve: None,
            is_releasing: false,
            last: EntryId::default(),
            settled: EntryId::default(),
            incomplete: Vec::new(),
            purge_counts: Vec::new(),
            snapshots: SnapshotPace::default(),
            digests: Digests::default(),
            lineage: Lineage::default(),
            purged_index: 0,
            inexact_index: None,
            failure: None,
            loaded: None,
        })
    }

    /// Applies the next committed entry. Entries that the log has for itself are passed without bytes. Returns whether the entry
    /// has completed a round.
    ///
    /// The entries of a round take effect with its last one. If an entry of another term comes first, they are discarded.
    ///
    /// # Errors
    /// The entry is not the next or cannot be read, or the store fails. The replica accepts no more entries then.
    pub fn apply(&mut self, id: EntryId, bytes: &[u8]) -> Result<bool, LocalFault> {
        self.check_running()?;
        self.apply_next(id, bytes).inspect_err(|fault| self.failure = Some(Box::new(Failure(fault.to_string()))))
    }

    /// Returns the lowest level that can express the state.
    pub fn level(&self) -> level::Level {
        if self.reprieve.is_some() || self.is_releasing || self.store.config().has_memory_sizes {
            return level::Level::FOURTH;
        }
        if self.lineage.last().is_some() || self.consumers.values().any(|consumer| consumer.skipped_to > 0) {
            return level::Level::THIRD;
        }
        let has_switches = self.consumers.values().any(|consumer| consumer.state().switches.is_some());
        if has_switches { level::Level::SECOND } else { level::Level::FIRST }
    }

    /// Whether a round that fills several entries waits for its last one.
    pub fn has_incomplete_round(&self) -> bool {
        !self.incomplete.is_empty()
    }

    /// Returns the length of the entries that wait for the last one of their round. The store has none of their messages yet.
    pub(crate) fn incomplete_bytes(&self) -> u64 {
        self.incomplete.iter().map(|entry| entry.len() as u64).sum()
    }

    /// Passes the entries that the log has for itself, up to `id`. It does nothing if that entry is not ahead.
    pub fn skip_to(&mut self, id: EntryId) {
        if id.index <= self.last.index {
            return;
        }
        if id.term != self.last.term {
            self.incomplete.clear();
        }
        self.last = id;
        if self.incomplete.is_empty() {
            self.settled = id;
        }
    }

    /// Makes the state that after entry `id` of a new log. An incomplete round is discarded.
    pub fn rebase(&mut self, id: EntryId) {
        self.incomplete.clear();
        self.last = id;
        self.settled = id;
        self.digests.checked = None;
        self.inexact_index = None;
        self.record_purged();
    }

    /// Takes the consumers and message IDs of a stream that had one replica.
    pub(crate) fn take_over(&mut self, consumers: impl Iterator<Item = AppliedConsumer>, ids: IdPages) {
        self.store.set_reports_removed(false);
        while self.store.next_removed().is_some() {}
        for (slot, consumer) in (1..).zip(consumers) {
            self.put_consumer(slot, consumer);
        }
        if let Some(newest) = ids.last() {
            self.time = self.time.max(newest.time);
        }
        self.ids = MessageIds(ids);
    }

    pub(crate) fn into_store(self) -> Box<dyn ReplicaStore> {
        self.store
    }

    fn apply_next(&mut self, id: EntryId, bytes: &[u8]) -> Result<bool, LocalFault> {
        if self.last.index.checked_add(1) != Some(id.index) {
            return Err(LocalFault::OutOfOrder { got: id.index, last: self.last.index });
        }
        if id.term != self.last.term {
            self.incomplete.clear();
        }
        self.last = id;
        self.snapshots.record_entry(bytes.len());
        let decode = |bytes| StreamEntry::decode(bytes).map_err(|source| LocalFault::Entry { index: id.index, source });
        if bytes.is_empty() {
            if self.incomplete.is_empty() {
                self.settled = id;
            }
            return Ok(false);
        }
        let earlier = std::mem::take(&mut self.incomplete);
        let entry = decode(bytes)?;
        if entry.is_continued {
            self.incomplete = earlier;
            self.incomplete.push(bytes.to_vec());
            return Ok(false);
        }
        self.purge_counts.clear();
        for bytes in &earlier {
            self.apply_entry(&decode(bytes)?)?;
            self.digests.record_entry(bytes);
        }
        self.apply_entry(&entry)?;
        self.digests.record_entry(bytes);
        self.ids.expire(self.time, self.config.duplicate_window.to_duration());
        self.settled = id;
        self.record_if_inexact();
        self.digests.has_changes = !std::mem::take(&mut self.digests.is_check_due);
        if !self.digests.has_changes {
            self.digests.checked = Some(self.digest());
        }
        Ok(true)
    }

    fn apply_entry(&mut self, entry: &StreamEntry<'_>) -> Result<(), LocalFault> {
        self.time = self.time.max(entry.time);
        entry.changes.iter().try_for_each(|change| self.apply_change(change))
    }

    fn apply_change(&mut self, change: &Change<'_>) -> Result<(), LocalFault> {
        let store = &mut self.store;
        match change {
            Change::Append { message, place: None } => _ = store.append(*message, self.time)?,
            Change::Append { message, place: Some((seq, time)) } => _ = store.append_at(*message, *seq, *time)?,
            Change::AppendLater(message) => {
                self.time = later(self.time);
                store.append(*message, self.time)?;
            }
            Change::TimeBack(time) => {
                store.set_time_back(*time)?;
                self.ids.set_time_back(*time);
                self.time = *time;
            }
            Change::MemorySizes => store.set_memory_sizes(true),
            Change::Reprieve(reprieve) => self.reprieve = reprieve.map(Box::new),
            Change::Releasing(is_releasing) => self.is_releasing = *is_releasing,
            Change::Time(time) => self.time = self.time.max(*time),
            Change::Skip { count, time } => _ = store.skip(*count, *time)?,
            Change::Remove(seq, how) => {
                store.remove(*seq, *how)?;
                if *how == Removal::Erase {
                    self.snapshots.record_erasure(Urgency::High);
                }
            }
            Change::Purge(what) => {
                // Also if it removes nothing: the log may have messages that were acknowledged or have expired.
                if store.last_seq() > 0 {
                    self.snapshots.record_erasure(Urgency::Low);
                }
                self.purge_counts.push(store.purge(what)?.msgs);
                self.record_purged();
            }
            Change::Check => self.digests.is_check_due = true,
            Change::Expire { time, msgs_max, last_seq } => {
                store.expire_up_to(*time, *msgs_max, *last_seq)?;
                self.record_purged();
            }
            Change::MessageId(id) => self.ids.push(id, store.last_seq(), self.time),
            Change::RevokeIds(from) => self.ids.revoke_from(*from),
            Change::ClearSchedules => store.set_schedules(Vec::new()),
            Change::Schedule(subject, Some((seq, due_at))) if store.contains(*seq) => {
                store.set_schedule(subject, *seq, *due_at);
            }
            Change::Schedule(subject, _) => store.remove_schedule(subject),
            Change::ClearSources => store.set_sources(Vec::new()),
            Change::Source { name, seq, identity } => store.set_source(name, *seq, identity),
            Change::Config(json) => {
                let config = read_config(&self.config.name, json)?;
                store.update_config(configured(store.config(), &config))?;
                self.begin_at(config.first_seq)?;
                self.config = Arc::new(config);
            }
            Change::ConfigVersion(version) => self.config_version = Some(*version),
            Change::FastBatch { id, reply, last, stream_seq } => {
                let progress = FastBatchProgress { reply: reply.to_vec(), last: *last, stream_seq: *stream_seq };
                self.fast_batches.get_or_insert_default().of_term(self.last.term).insert(id.to_vec(), progress);
            }
            Change::FastBatchEnd(id) => {
                _ = self.fast_batches.get_or_insert_default().of_term(self.last.term).remove(*id)
            }
            Change::PutConsumer { slot, created, name } => {
                self.put_consumer(*slot, AppliedConsumer::new(name, *created))
            }
            Change::DropConsumer(slot) => self.drop_consumer(*slot),
            Change::Consumer(_, ConsumerChange::Acked { .. })
                if raft_group::Bug::AcknowledgementsNotApplied.is_on() => {}
            Change::Consumer(slot, change) => {
                let consumer = self.consumers.get_mut(slot).ok_or(LocalFault::NoConsumer { slot: *slot })?;
                if matches!(change, ConsumerChange::Delivered(..)) {
                    consumer.last_active.delivered = Some(self.time);
                } else if matches!(
                    change,
                    ConsumerChange::Acked { .. } | ConsumerChange::Switch(store::SwitchChange::Head { ended: 1.., .. })
                ) {
                    consumer.last_active.acknowledged = Some(self.time);
                }
                match consumer.apply(change) {
                    // The leader's store has rejected the same change, so the replicas stay equal.
                    Ok(()) | Err(store::Error::ConsumerRefused(_)) => {}
                    Err(error) => return Err(error.into()),
                }
            }
        }
        Ok(())
    }

    /// Lets a state that no leader has configured, and that has used no sequence, begin at `first_seq`.
    ///
    /// An update may change that setting, without any effect. So the value must come from the first configuration in the log, and not
    /// from the cluster metadata: a replica that replays the log later would otherwise give the messages other sequences.
    pub(crate) fn begin_at(&mut self, first_seq: u64) -> Result<(), LocalFault> {
        if self.config_version.is_none() && self.store.last_seq() == 0 && first_seq > 1 {
            self.store.purge(&store::Purge::Below(first_seq))?;
        }
        Ok(())
    }

    /// Records a removal that goes by the subject or the time of messages, which are unknown for missing ones.
    fn record_purged(&mut self) {
        self.purged_index = if self.store.missing().is_some() { self.last.index } else { 0 };
    }

    fn record_if_inexact(&mut self) {
        if self.store.missing().is_some() {
            self.record_inexact_up_to(self.settled.index);
        }
    }

    /// Records that the limits do not count all messages in the entries up to this one.
    pub(crate) fn record_inexact_up_to(&mut self, index: u64) {
        self.inexact_index = self.inexact_index.max(Some(index));
    }

    /// Records that the store has no message that the entries up to this one have removed.
    pub(crate) fn record_exact_up_to(&mut self, index: u64) {
        self.inexact_index.take_if(|inexact| *inexact <= index);
    }

    /// Whether the store has exactly the messages that follow from the entries. That is not the case while it is being
    /// repaired.
    pub fn is_exact(&self) -> bool {
        self.inexact_index.is_none() && self.store.missing().is_none()
    }

    fn put_consumer(&mut self, slot: u64, consumer: AppliedConsumer) {
        self.drop_consumer(slot);
        if let Some(replaced) = self.slots.insert(consumer.name.clone(), slot) {
            self.consumers.remove(&replaced);
        }
        self.consumers.insert(slot, consumer);
    }

    fn drop_consumer(&mut self, slot: u64) {
        if let Some(consumer) = self.consumers.remove(&slot) {
            self.slots.remove(&consumer.name);
        }
    }

    fn check_running(&self) -> Result<(), LocalFault> {
        self.failure.as_ref().map_or(Ok(()), |failure| Err(LocalFault::Stopped { reason: failure.0.clone() }))
    }

    /// The last entry that was applied, or that waits for the rest of its round.
    pub fn last(&self) -> EntryId {
        self.last
    }

    /// The last entry that is not part of an incomplete round: the state is the one after it.
    pub fn settled(&self) -> EntryId {
        self.settled
    }

    /// The time of the last round.
    pub fn time(&self) -> Timestamp {
        self.time
    }

    /// The stream's configuration.
    pub fn config(&self) -> &StreamConfig {
        &self.config
    }

    /// Frees its copy of the configuration if `other` is equal to it.
    pub(crate) fn share_config(&mut self, other: &Arc<StreamConfig>) {
        if self.config == *other {
            self.config = Arc::clone(other);
        }
    }

    /// The version that the configuration has in the meta log; `None` before the first leader has recorded it.
    pub fn config_version(&self) -> Option<u64> {
        self.config_version
    }

    pub fn store(&self) -> &dyn ReplicaStore {
        self.store.as_ref()
    }

    /// The messages, for reads and maintenance. The caller must not change them.
    pub fn store_mut(&mut self) -> &mut dyn ReplicaStore {
        self.store.as_mut()
    }

    /// The consumers with their slots, oldest first.
    pub fn consumers(&self) -> impl DoubleEndedIterator<Item = (u64, &AppliedConsumer)> {
        self.consumers.iter().map(|(slot, consumer)| (*slot, consumer))
    }

    /// The message IDs of the duplicate window, oldest first.
    pub fn message_ids(&self) -> impl Iterator<Item = MessageId> + '_ {
        self.ids.iter()
    }

    /// The same without a copy: the result shares their pages.
    pub(crate) fn id_pages(&self) -> IdPages {
        self.ids.0.clone()
    }

    /// The memory of the message IDs.
    pub(crate) fn id_bytes(&self) -> u64 {
        self.ids.capacity_bytes()
    }

    /// Why the replica has stopped, if it has.
    pub fn failure(&self) -> Option<String> {
        self.failure.as_ref().map(|failure| failure.0.clone()).or_else(|| self.store.failure())
    }

    /// Responds to a direct get on a follower. A replica that has stopped does not respond.
    pub fn answer_direct_get(&mut self, input: &Input<'_>, long_gets: &mut LongGets, context: &mut StreamContext<'_>) {
        if let Some(mut gets) = self.direct_gets().filter(|_| !input.reply.is_empty())
            && let Some(get) = LongGets::answer(Some(long_gets), &mut gets, input, context)
        {
            long_gets.push(get);
        }
    }

    /// `None` after a failure.
    pub(crate) fn direct_gets(&mut self) -> Option<DirectGets<'_>> {
        let store: &mut dyn StreamStore = self.store.as_mut();
        let gets = DirectGets { config: &self.config, store, loaded: self.loaded.get_or_insert_default() };
        self.failure.is_none().then_some(gets)
    }

    /// The entry up to which another replica must have come for its messages to be those that exist here.
    pub(crate) fn purged_index(&self) -> u64 {
        self.purged_index
    }

    /// How many messages each purge of the last round has removed.
    pub(crate) fn purge_counts(&self) -> &[u64] {
        &self.purge_counts
    }
}

fn read_config(name: &str, json: &[u8]) -> Result<StreamConfig, LocalFault> {
    match read_stream_config(json) {
        Ok((config, None)) => Ok(config),
        Ok((_, Some(reason))) => Err(LocalFault::Unsupported { name: name.to_owned(), reason }),
        Err(problem) => Err(LocalFault::Config { name: name.to_owned(), problem: problem.to_string() }),
    }
}

/// What the stream's configuration decides for all replicas, with the rest as this server has it.
pub(crate) fn configured(local: &StoreConfig, config: &StreamConfig) -> StoreConfig {
    let StoreConfig { limits, is_compressed, allows_ttl, allows_schedules, allows_batches, duplicate_window, .. } =
        store_config(config, false, local.durability);
    StoreConfig {
        limits,
        is_compressed,
        allows_ttl,
        allows_schedules,
        allows_batches,
        duplicate_window,
        ..local.clone()
    }
}
