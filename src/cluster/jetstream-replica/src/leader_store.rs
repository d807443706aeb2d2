//! [`LeaderStore`]: the store of a leader's stream. It records changes, and reads the applied state.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use clock::Timestamp;
use jetstream::{ConsumerParts, consumer_store_config};
use jetstream_api::{ConsumerConfig, StorageType, json};
use store::{
    Ahead, Appended, ConsumerStore, CountSteps, DiskFill, Durability, Error, Filter, FilteredState, HeldMessages,
    Limits, Lost, NewMessage, Occupancy, Placement, Position, Purge, Purged, Removal, RemovedMessage, Reprieve, Result,
    ScrubStep, Searched, StoreConfig, StoredMessage, StreamState, StreamStore, SubjectState, SyncOutcome, SyncRequest,
    UsageChange,
};
use store_format::SequenceSet;
use store_format::id_pages::IdPages;
use store_format::message_ids::{KeptMessageIds, MessageId};
use store_format::record::SEQUENCE_MAX;
use store_format::schedule::{ScheduleEntry, Schedules};
use store_format::sources::{SourceEntry, Sources};

use crate::applied::{Applied, AppliedConsumer, EntryId};
use crate::change::Change;
use crate::error::LocalFault;
use crate::in_flight::InFlight;
use crate::leader_consumer_store::LeaderConsumerStore;
use crate::recorder::Recorder;

/// The counts of at most this many purges wait for their responses; older ones are dropped.
const PURGE_COUNTS_MAX: usize = 65_536;

/// The store of a leader's stream.
///
/// A change is checked, gets its sequence and position, and is recorded. It takes effect and is durable when its entry comes back
/// through [`LeaderStore::apply`]. So `purge` and `expire` return no count.
#[derive(Debug)]
pub struct LeaderStore {
    applied: Applied,
    term: u64,
    recorder: Arc<Recorder>,
    /// The last position of each round that was taken and is not applied.
    rounds: VecDeque<Position>,
    in_flight: InFlight,
    /// The last sequence that was assigned, and its time.
    last: (u64, Timestamp),
    /// Whether the log needs no [`Change::MemorySizes`] any more.
    has_right_sizes: bool,
    /// The limits after the changes in flight.
    limits: Limits,
    /// The newest configuration, and the newest expiry.
    configured: Position,
    expired: Position,
    sources: SourcePositions,
    next_slot: u64,
    purge_counts: BTreeMap<Position, u64>,
    /// A message to load into, for streams that refuse new messages at a limit.
    loaded: Option<Box<StoredMessage>>,
    quorum_fill: DiskFill,
}

/// The positions of sources after the changes in flight. They change with each message, and are recorded once per round.
#[derive(Debug, Default)]
struct SourcePositions {
    by_name: BTreeMap<Vec<u8>, SourceEntry>,
    changed: BTreeSet<Vec<u8>>,
    /// Whether the stream has set all of them.
    are_current: bool,
}

impl LeaderStore {
    /// The store of a replica that has applied the first entry of its own term.
    pub fn new(applied: Applied) -> Self {
        Self::starting_at(applied, Position::default())
    }

    /// Sets [`StreamStore::quorum_fill`].
    pub(crate) fn set_quorum_fill(&mut self, fill: DiskFill) {
        self.quorum_fill = fill;
    }

    /// As [`LeaderStore::new`], with positions that continue after `start`.
    pub(crate) fn starting_at(applied: Applied, start: Position) -> Self {
        let recorder = Recorder::new(applied.time());
        recorder.start_at(start);
        let store = applied.store();
        let state = applied.store().state();
        let by_name = store.sources().entries.into_iter().map(|source| (source.name.clone(), source)).collect();
        let next_slot = applied.consumers().next_back().map_or(1, |(slot, _)| slot.saturating_add(1));
        Self {
            term: applied.last().term,
            recorder: Arc::new(recorder),
            rounds: VecDeque::new(),
            quorum_fill: DiskFill::Roomy,
            in_flight: InFlight::default(),
            last: (state.last_seq, state.last_time),
            has_right_sizes: store.config().has_memory_sizes || applied.config().storage == StorageType::File,
            limits: store.config().limits,
            configured: Position::default(),
            expired: Position::default(),
            sources: SourcePositions { by_name, ..SourcePositions::default() },
            next_slot,
            purge_counts: BTreeMap::new(),
            loaded: None,
            applied,
        }
    }

    /// The applied state.
    pub fn applied(&self) -> &Applied {
        &self.applied
    }

    /// The applied state, for reads and maintenance. Entries must go through [`LeaderStore::apply`].
    pub fn applied_mut(&mut self) -> &mut Applied {
        &mut self.applied
    }

    /// Ends the leadership and forgets the changes in flight. Those that are committed later are applied like any others.
    #[must_use]
    pub fn into_applied(mut self) -> Applied {
        let store = self.applied.store_mut();
        store.set_reports_removed(false);
        while store.next_removed().is_some() {}
        self.applied
    }

    /// The consumers of the applied state, for a new leader's stream: each with its slot, and its parts or why it has none.
    pub fn consumers(&self) -> impl Iterator<Item = (u64, std::result::Result<ConsumerParts, LocalFault>)> {
        self.applied.consumers().map(|(slot, consumer)| {
            let store =
                || LeaderConsumerStore::new(slot, consumer.clone(), Arc::clone(&self.recorder), Position::default());
            let parts = |config| ConsumerParts { config, created: consumer.created, store: Box::new(store()) };
            (slot, consumer.config().map(parts))
        })
    }

    /// Records a new consumer, in place of any with the same name. Returns its slot, and what the stream makes it of.
    pub fn put_consumer(&mut self, config: ConsumerConfig, created: Timestamp) -> (u64, ConsumerParts) {
        let slot = self.next_slot;
        self.next_slot = slot.saturating_add(1);
        let position = self.record(&Change::PutConsumer { slot, created, name: &config.name });
        let consumer = AppliedConsumer::new(&config.name, created);
        let mut store = LeaderConsumerStore::new(slot, consumer, Arc::clone(&self.recorder), position);
        let configured =
            store.update_config(consumer_store_config(&config, Durability::Synced), &json::encode(&config));
        configured.expect("only a deleted consumer refuses a configuration");
        (slot, ConsumerParts { config, created, store: Box::new(store) })
    }

    /// About how many bytes [`LeaderStore::take_entries`] would return; 0 if nothing has changed.
    pub fn recorded_bytes(&self) -> usize {
        self.recorder.round().len_bytes() + self.sources.changed.len()
    }

    /// Ends the round and returns its entries. All of them must be proposed in this order, or the leadership must end.
    pub fn take_entries(&mut self, now: Timestamp) -> Vec<Vec<u8>> {
        let mut round = self.recorder.round();
        for name in std::mem::take(&mut self.sources.changed) {
            if let Some(SourceEntry { name, seq, identity }) = self.sources.by_name.get(&name) {
                round.record(&Change::Source { name, seq: *seq, identity });
            }
        }
        let entries = round.take(now);
        if !entries.is_empty() {
            debug_assert!(
                round.position() > self.rounds.back().copied().unwrap_or(self.durable()),
                "each round has a change"
            );
            self.rounds.push_back(round.position());
        }
        entries
    }

    /// Applies the next committed entry, as [`Applied::apply`]. The changes of a completed round are durable then.
    ///
    /// # Errors
    /// As there; [`LocalFault::OtherLeader`], which changes nothing.
    pub fn apply(&mut self, id: EntryId, bytes: &[u8]) -> std::result::Result<bool, LocalFault> {
        if id.term != self.term || (self.rounds.is_empty() && !bytes.is_empty()) {
            return Err(LocalFault::OtherLeader { index: id.index });
        }
        if !self.applied.apply(id, bytes)? {
            return Ok(false);
        }
        let position = self.rounds.pop_front().expect("checked above");
        assert!(position <= self.assigned(), "only recorded changes become durable");
        self.recorder.set_applied(position);
        let store = self.applied.store();
        self.in_flight.settle(position, |seq| store.contains(seq));
        for count in self.applied.purge_counts() {
            self.purge_counts.extend(self.in_flight.pop_purge().map(|position| (position, *count)));
        }
        while self.purge_counts.len() > PURGE_COUNTS_MAX {
            self.purge_counts.pop_first();
        }
        Ok(true)
    }

    pub(crate) fn note_bytes(&self) -> usize {
        self.recorder.round().note_bytes()
    }

    /// Has all replicas in memory count the sizes of nats-server, unless they do. A log begins with the sizes on disk.
    pub(crate) fn record_memory_sizes(&mut self) {
        if !std::mem::replace(&mut self.has_right_sizes, true) {
            self.record(&Change::MemorySizes);
        }
    }

    /// Frees the room that is kept for the next round.
    pub(crate) fn shrink(&self) {
        self.recorder.round().shrink();
    }

    pub(crate) fn record(&self, change: &Change<'_>) -> Position {
        self.recorder.round().record(change)
    }

    fn record_purge(&mut self, what: &Purge, is_requested: bool) -> Result<Purged> {
        self.last.0 = what.last_seq_after(self.last.0)?;
        let position = self.record(&Change::Purge(what.clone()));
        self.in_flight.add_purge(position, what, self.last.0, is_requested);
        Ok(Purged { msgs: 0, position })
    }

    /// Whether expiry has to wait: the applied state does not show yet what the last expiry or configuration leaves.
    fn is_expiry_unknown(&self) -> bool {
        self.configured.max(self.expired) > self.durable()
    }
}

/// Passes calls on to the applied store.
macro_rules! applied {
    ($(fn $name:ident(&mut self $(, $arg:ident: $kind:ty)*) $(-> $result:ty)?;)*
     $(ref fn $ref_name:ident(&self $(, $ref_arg:ident: $ref_kind:ty)*) -> $ref_result:ty;)*) => {
        $(fn $name(&mut self $(, $arg: $kind)*) $(-> $result)? {
            self.applied.store_mut().$name($($arg),*)
        })*
        $(fn $ref_name(&self $(, $ref_arg: $ref_kind)*) -> $ref_result {
            self.applied.store().$ref_name($($ref_arg),*)
        })*
    };
}

impl StreamStore for LeaderStore {
    applied! {
        fn load_next(&mut self, filters: &[Filter], from: u64) -> Result<Option<StoredMessage>>;
        fn load_previous(&mut self, filters: &[Filter], from: u64) -> Result<Option<StoredMessage>>;
        fn load_last(&mut self, filter: &Filter) -> Result<Option<StoredMessage>>;
        fn load_last_into(&mut self, filter: &Filter, message: &mut StoredMessage) -> Result<bool>;
        fn load_next_into(&mut self, filters: &[Filter], from: u64, message: &mut StoredMessage) -> Result<bool>;
        fn first_match(&mut self, filters: &[Filter], from: u64, to: u64) -> Result<Option<u64>>;
        fn multi_last(&mut self, filters: &[Filter], to: u64, results_max: usize) -> Result<Vec<u64>>;
        fn find_lasts(&mut self, steps: &mut store::LastSteps, results_max: usize) -> Result<bool>;
        fn seq_from_time(&mut self, time: Timestamp) -> Result<u64>;
        fn expiry_step_end(&mut self, now: Timestamp, step: store::ExpiryStep) -> Result<Timestamp>;
        fn next_surplus(&mut self, search: &mut store::SurplusSearch, msgs_max: u64) -> Result<Option<store::Surplus>>;
        fn filtered_state(&mut self, filters: &[Filter], from: u64) -> Result<FilteredState>;
        fn count_matches(&mut self, filters: &[Filter], from: u64) -> Result<u64>;
        fn is_count_costly(&mut self, filters: &[Filter], from: u64, subjects_max: usize) -> Result<bool>;
        fn prepare_count(&mut self, steps: &mut CountSteps) -> Result<bool>;
        fn load_next_in_step(&mut self, filters: &[Filter], from: u64, message: &mut StoredMessage) -> Result<Searched>;
        fn count_last_per_subject(&mut self, filters: &[Filter], from: u64) -> Result<u64>;
        fn subject_states(&mut self, filters: &[Filter]) -> Result<Vec<SubjectState>>;
        fn flush(&mut self) -> Result<()>;
        fn maintain(&mut self, now: Timestamp) -> Result<bool>;
        fn checkpoint(&mut self) -> Result<bool>;
        fn prepare_for_go(&mut self) -> Result<u64>;
        fn scrub(&mut self, bytes_max: u64) -> Result<ScrubStep>;
        fn take_usage_change(&mut self) -> UsageChange;
        fn next_removed(&mut self) -> Option<RemovedMessage>;
        fn set_reports_removed(&mut self, reports_removed: bool);
        fn drop_caches(&mut self);
        fn hold_messages(&mut self) -> Result<HeldMessages>;
        fn keep_next_block(&mut self, held: &HeldMessages);
        ref fn cache_state(&self) -> store::CacheState;
        ref fn times(&self) -> (Timestamp, Timestamp);
        ref fn is_stored(&self, seq: u64) -> bool;
        ref fn next_stored_by(&self, filters: &[Filter], from: u64) -> Option<(u64, Timestamp)>;
        ref fn schedules(&self) -> Schedules;
        ref fn deleted(&self) -> SequenceSet;
        ref fn encoded_state(&self, failed: u64) -> Vec<u8>;
        ref fn config(&self) -> &StoreConfig;
        ref fn lost(&self) -> &Lost;
        ref fn subject_totals(&self, filter: &Filter) -> Vec<(Vec<u8>, u64)>;
        ref fn obstacle(&self) -> Option<String>;
    }

    fn load_seq(&mut self, seq: u64) -> Result<Option<StoredMessage>> {
        let mut message = StoredMessage::default();
        Ok(self.load_seq_into(seq, &mut message)?.then_some(message))
    }

    /// What follows from a new message, such as republishing, does not wait for the repair of another one.
    fn load_seq_into(&mut self, seq: u64, message: &mut StoredMessage) -> Result<bool> {
        let store = self.applied.store_mut();
        match store.load_seq_into(seq, message) {
            Err(Error::Missing { .. }) if store.missing().is_some_and(|missing| !missing.contains(seq)) => {
                store.set_allows_gaps(true);
                let loaded = store.load_seq_into(seq, message);
                store.set_allows_gaps(false);
                loaded
            }
            loaded => loaded,
        }
    }

    /// Consumers must not take a message that is being fetched for one that has left the stream.
    fn state(&self) -> StreamState {
        let store = self.applied.store();
        let mut state = self.applied.store().state();
        state.first_seq =
            store.missing().and_then(SequenceSet::first).map_or(state.first_seq, |seq| seq.min(state.first_seq));
        state
    }

    fn is_being_fetched(&self, seq: u64) -> bool {
        self.applied.store().missing().is_some_and(|missing| missing.contains(seq))
    }

    fn holds_rounds_together(&self) -> bool {
        true
    }

    fn update_config(&mut self, config: StoreConfig) -> Result<Position> {
        self.limits = config.limits;
        Ok(self.assigned())
    }

    fn record_config(&mut self, json: &[u8]) {
        self.configured = self.record(&Change::Config(json));
    }

    fn append(&mut self, message: NewMessage<'_>, now: Timestamp) -> Result<Appended> {
        self.place(
            message,
            Placement { seq: None, time: now.max(self.last.1), is_time_trusted: true, is_admitted: false },
        )
    }

    fn append_at(&mut self, message: NewMessage<'_>, seq: u64, time: Timestamp) -> Result<Appended> {
        self.place(message, Placement { seq: Some(seq), time, is_time_trusted: false, is_admitted: false })
    }

    fn place(&mut self, message: NewMessage<'_>, placement: Placement) -> Result<Appended> {
        let Placement { seq, time, is_time_trusted, is_admitted } = placement;
        let seq = seq.unwrap_or(self.last.0 + 1);
        if seq != self.last.0 + 1 || seq > SEQUENCE_MAX {
            return Err(Error::OutOfOrder { got: seq, last: self.last.0 });
        }
        let limits = Limits { refuses_new: self.limits.refuses_new && !is_admitted, ..self.limits };
        let ahead = if limits.refuses_new { self.in_flight.ahead(message.subject) } else { Ahead::default() };
        self.applied.store_mut().admits(message, &limits, ahead)?;
        let mut round = self.recorder.round();
        let in_log_time =
            if is_time_trusted && time >= self.last.1 { round.record_message(message, time) } else { None };
        let position =
            in_log_time.unwrap_or_else(|| round.record(&Change::Append { message, place: Some((seq, time)) }));
        self.last = (seq, time);
        self.in_flight.add_message(position, message.subject, self.applied.store().config().counted_len(message));
        Ok(Appended { seq, timestamp: time, position })
    }

    fn occupancy(&self, subject: &[u8]) -> Occupancy {
        self.in_flight.occupancy(self.applied.store().occupancy(subject), subject)
    }

    fn quorum_fill(&self) -> DiskFill {
        self.quorum_fill
    }

    fn removals_after(&self, position: Position) -> Vec<(Position, u64)> {
        self.in_flight.removals_after(position)
    }

    fn log_time(&self) -> Timestamp {
        self.applied.time()
    }

    fn set_time_back(&mut self, time: Timestamp) -> Result<bool> {
        assert!(self.held_bytes() == 0, "the change takes no message");
        if !self.applied.is_exact() {
            return Ok(false);
        }
        self.recorder.round().record_with_time(&Change::TimeBack(time), time);
        self.last.1 = time;
        Ok(true)
    }

    fn reprieve(&self) -> Option<Reprieve> {
        self.applied.reprieve.as_deref().copied()
    }

    /// The first replica of a stream that had only one also has that stream's note.
    fn is_releasing(&self) -> bool {
        self.applied.is_releasing || self.applied.store().is_releasing()
    }

    fn set_releasing(&mut self, is_releasing: bool) -> bool {
        if !is_releasing {
            self.applied.store_mut().set_releasing(false);
        }
        self.record(&Change::Releasing(is_releasing));
        true
    }

    fn memory(&self) -> store::StoreMemory {
        store::StoreMemory { unsynced_bytes: self.in_flight.added_bytes(), ..self.applied.store().memory() }
    }

    fn record_reprieve(&mut self, reprieve: Option<Reprieve>) {
        self.recorder.round().record_note(&Change::Reprieve(reprieve));
    }

    fn skip(&mut self, count: u64, now: Timestamp) -> Result<Position> {
        let to = self.last.0.saturating_add(count);
        if to > SEQUENCE_MAX {
            return Err(Error::OutOfOrder { got: to, last: self.last.0 });
        }
        if count == 0 {
            return Ok(self.assigned());
        }
        self.last = (to, now.max(self.last.1));
        Ok(self.record(&Change::Skip { count, time: now }))
    }

    fn remove(&mut self, seq: u64, how: Removal) -> Result<Option<Position>> {
        let is_missing = self.is_being_fetched(seq);
        let store = self.applied.store_mut();
        let exists = store.contains(seq) || is_missing || (store.last_seq() < seq && seq <= self.last.0);
        if !exists || self.in_flight.has_removal(seq) {
            if how == Removal::Erase && (1..=self.last.0).contains(&seq) {
                // The blocks and the logs of any replica may still have its bytes.
                self.record(&Change::Remove(seq, how));
            }
            return Ok(None);
        }
        let is_counted =
            self.limits.refuses_new && !is_missing && store.load_seq_into(seq, self.loaded.get_or_insert_default())?;
        let position = self.record(&Change::Remove(seq, how));
        let loaded = self.loaded.as_deref().filter(|_| is_counted);
        let config = self.applied.store().config();
        let counted = loaded.map(|message| (message.subject.as_slice(), config.counted_len(message.contents())));
        self.in_flight.add_removal(position, seq, counted);
        Ok(Some(position))
    }

    fn sync_deleted(&mut self, deleted: &SequenceSet) -> Result<Purged> {
        let mut msgs = 0;
        let first_seq = self.state().first_seq;
        for (first, last) in deleted.ranges() {
            for seq in first.max(first_seq)..=last.min(self.last.0) {
                msgs += u64::from(self.remove(seq, Removal::Tombstone)?.is_some());
            }
        }
        Ok(Purged { msgs, position: self.assigned() })
    }

    fn purge(&mut self, what: &Purge) -> Result<Purged> {
        self.record_purge(what, false)
    }

    fn purge_on_request(&mut self, what: &Purge) -> Result<Purged> {
        self.record_purge(what, true)
    }

    fn purge_step_end(&mut self, filter: &Filter, from: u64, msgs_max: u64) -> Result<Option<u64>> {
        self.applied.store_mut().purge_step_end(filter, from, msgs_max)
    }

    fn take_purge_count(&mut self, position: Position) -> Option<u64> {
        self.purge_counts.remove(&position)
    }

    fn is_removing(&self, seq: u64, subject: &Filter) -> bool {
        self.in_flight.is_removing(seq, subject)
    }

    fn expire(&mut self, now: Timestamp) -> Result<u64> {
        self.expire_some(now, u64::MAX)
    }

    fn expire_some(&mut self, now: Timestamp, msgs_max: u64) -> Result<u64> {
        if !self.is_expiry_unknown() && self.applied.store().next_deadline().is_some_and(|(due_at, _)| due_at <= now) {
            let change = Change::Expire { time: now, msgs_max, last_seq: self.applied.store().last_seq() };
            let (position, _) = self.recorder.round().record_at(&change, now);
            self.expired = position;
        }
        Ok(0)
    }

    fn expired(&mut self, now: Timestamp) -> Result<Vec<u64>> {
        if self.is_expiry_unknown() { Ok(Vec::new()) } else { self.applied.store_mut().expired(now) }
    }

    fn next_deadline(&self) -> Option<(Timestamp, &'static str)> {
        if self.is_expiry_unknown() { None } else { self.applied.store().next_deadline() }
    }

    /// A log never takes sequences back.
    fn truncate(&mut self, seq: u64) -> Result<Position> {
        if seq < self.last.0 { Err(Error::OutOfOrder { got: seq + 1, last: self.last.0 }) } else { Ok(self.assigned()) }
    }

    fn reset(&mut self) -> Result<Position> {
        self.truncate(0)
    }

    fn start_sync(&mut self) -> Result<Option<SyncRequest>> {
        Ok(None)
    }

    fn start_maintenance_sync(&mut self, _now: Timestamp, _wants_state: bool) -> Result<Option<SyncRequest>> {
        Ok(None)
    }

    fn handle_synced(&mut self, _outcome: SyncOutcome) -> Result<Position> {
        Ok(self.durable())
    }

    /// The replica outlives its stream, and is stopped by itself.
    fn stop(&mut self) -> Result<()> {
        self.flush()
    }

    fn set_schedules(&mut self, schedules: Vec<ScheduleEntry>) {
        self.record(&Change::ClearSchedules);
        for entry in &schedules {
            self.set_schedule(&entry.subject, entry.seq, entry.due_at);
        }
    }

    fn set_schedule(&mut self, subject: &[u8], seq: u64, due_at: Timestamp) {
        self.record(&Change::Schedule(subject, Some((seq, due_at))));
    }

    fn remove_schedule(&mut self, subject: &[u8]) {
        self.record(&Change::Schedule(subject, None));
    }

    /// A replica has no such files.
    fn record_other_damage(&mut self, _what: String) {}

    /// A schedule is removed in the round of the message that ends it.
    fn set_schedules_unfinished(&mut self, _seq: Option<u64>) {}

    /// The applied state has all positions.
    fn read_positions(&mut self, _identity: &[u8]) -> Result<()> {
        Ok(())
    }

    fn sources(&self) -> Sources {
        let stamp = if self.sources.are_current { self.last.0 + 1 } else { self.applied.store().sources().stamp };
        Sources { stamp, entries: self.sources.by_name.values().cloned().collect() }
    }

    fn set_sources(&mut self, sources: Vec<SourceEntry>) {
        self.record(&Change::ClearSources);
        self.sources = SourcePositions { are_current: true, ..SourcePositions::default() };
        for source in &sources {
            self.set_source(&source.name, source.seq, &source.identity);
        }
    }

    fn set_source(&mut self, name: &[u8], seq: u64, identity: &[u8]) {
        let SourcePositions { by_name, changed, .. } = &mut self.sources;
        match by_name.get_mut(name) {
            Some(source) => {
                source.seq = seq;
                identity.clone_into(&mut source.identity);
            }
            None => {
                _ = by_name.insert(name.to_vec(), SourceEntry { name: name.to_vec(), seq, identity: identity.to_vec() })
            }
        }
        if !changed.contains(name) {
            changed.insert(name.to_vec());
        }
    }

    fn record_message_id(&mut self, id: &[u8], now: Timestamp) {
        self.recorder.round().record_at(&Change::MessageId(id), now);
    }

    fn revoke_message_ids(&mut self, from: u64) {
        self.record(&Change::RevokeIds(from));
    }

    fn recorded_message_ids(&self) -> IdPages {
        self.applied.id_pages()
    }

    fn message_ids(&mut self, _from: Timestamp) -> Result<KeptMessageIds> {
        Ok(KeptMessageIds::default())
    }

    /// Replicas keep every ID of the window, whether or not its message has left.
    fn append_message_ids(&mut self, _ids: &[MessageId], _now: Timestamp, _is_synced: bool) -> Result<()> {
        Ok(())
    }

    fn age_message_ids(&mut self) -> Result<()> {
        Ok(())
    }

    fn held_bytes(&self) -> u64 {
        self.applied.store().held_bytes() + self.in_flight.added_bytes()
    }

    fn newest_on(&self, subject: &[u8]) -> Option<u64> {
        let store = self.applied.store();
        // A message that is being fetched may be on any subject.
        if self.in_flight.may_add_to(subject) || store.missing().is_some() { None } else { store.newest_on(subject) }
    }

    fn assigned(&self) -> Position {
        self.recorder.round().position()
    }

    fn durable(&self) -> Position {
        self.recorder.applied()
    }

    fn failure(&self) -> Option<String> {
        self.applied.failure()
    }
}
