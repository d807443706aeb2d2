//! [`StreamStore`]: what a stream needs of its store, whatever holds the bytes.

use clock::Timestamp;
use store_format::SequenceSet;
use store_format::id_pages::IdPages;
use store_format::message_ids::{KeptMessageIds, MessageId};
use store_format::schedule::{ScheduleEntry, Schedules};
use store_format::sources::{SourceEntry, Sources};
use store_scan::filter::Filter;

use crate::blocks::catalog::lasts::LastSteps;
use crate::blocks::compaction::{DeadRecords, DueSpace};
use crate::blocks::enforcement::Enforcer;
use crate::blocks::expiry_step::ExpiryStep;
use crate::blocks::full_disk::FullDisk;
use crate::blocks::held_messages::HeldMessages;
use crate::blocks::surplus::{Surplus, SurplusSearch};
use crate::blocks::{Backing, BlockStore, CacheState, CountSteps, Searched, StoreMemory};
use crate::config::{Limits, Occupancy, StoreConfig};
use crate::disk_room::{DiskFill, DiskRoom};
use crate::error::Result;
use crate::ledger::Position;
use crate::message::{NewMessage, StoredMessage};
use crate::placement::{Placement, Reprieve};
use crate::removed_ids::RemovedId;
use crate::state::{Appended, FilteredState, Lost, Purge, Purged, Removal, ScrubStep, StreamState, SubjectState};
use crate::sync_request::{SyncOutcome, SyncRequest};
use crate::usage::{RemovedMessage, UsageChange};

/// Declares the trait, and passes every call to the method of the same name: reads to [`crate::MessageReader`], others to [`BlockStore`].
macro_rules! stream_store {
    ($(#[$outer:meta])*
     $(fn $name:ident(&mut self $(, $arg:ident: $kind:ty)*) $(-> $result:ty)?;)*
     $(read fn $read_name:ident(&mut self $(, $read_arg:ident: $read_kind:ty)*) -> $read_result:ty;)*
     $(ref fn $ref_name:ident(&self $(, $ref_arg:ident: $ref_kind:ty)*) -> $ref_result:ty;)*) => {
        $(#[$outer])*
        pub trait StreamStore: std::any::Any + std::fmt::Debug + Send {
            $(
                #[doc = concat!("See [`BlockStore::", stringify!($name), "`].")]
                fn $name(&mut self $(, $arg: $kind)*) $(-> $result)?;
            )*
            $(
                #[doc = concat!("See [`crate::MessageReader::", stringify!($read_name), "`].")]
                ///
                /// # Errors
                /// See there; on a replica also [`crate::Error::Missing`].
                fn $read_name(&mut self $(, $read_arg: $read_kind)*) -> $read_result;
            )*
            $(
                #[doc = concat!("See [`BlockStore::", stringify!($ref_name), "`].")]
                fn $ref_name(&self $(, $ref_arg: $ref_kind)*) -> $ref_result;
            )*

            /// Whether a message exists and is not known to be damaged, durable or not. It reads no block.
            fn is_stored(&self, seq: u64) -> bool;

            /// Returns the sequence and the time of the first match from `from` on. It reads no block: if that message is not in
            /// memory, it returns a later one, or the time by which its block was complete.
            fn next_stored_by(&self, filters: &[Filter], from: u64) -> Option<(u64, Timestamp)>;

            /// The first and the last time of [`StreamStore::state`], which visits all messages in flight to count the subjects.
            fn times(&self) -> (Timestamp, Timestamp);

            /// Returns the time by which messages expire in the next step of an expiry. It is `now` if the rest is one step.
            ///
            /// # Errors
            /// The disk fails.
            fn expiry_step_end(&mut self, now: Timestamp, step: ExpiryStep) -> Result<Timestamp>;

            /// Returns messages that lower limits will remove; `None` if the rest is for [`StreamStore::update_config`]. Removing
            /// them reads about one block, and takes as long as removing `msgs_max` messages with their blocks.
            ///
            /// # Errors
            /// The disk fails; on a replica also [`crate::Error::Missing`].
            fn next_surplus(&mut self, search: &mut SurplusSearch, msgs_max: u64) -> Result<Option<Surplus>>;

            /// How much has been read, and when maintenance could free memory.
            fn cache_state(&self) -> CacheState;

            /// What it holds in memory and cannot evict.
            fn memory(&self) -> StoreMemory;

            /// Notes that the stream is removing messages that no consumer needs, or has finished. The note is durable before
            /// any later change. Returns false if it cannot be kept.
            fn set_releasing(&mut self, is_releasing: bool) -> bool;

            /// What [`StreamStore::set_releasing`] has noted last, also before a restart.
            fn is_releasing(&self) -> bool;

            /// Holds the messages that are durable now, for a backup.
            ///
            /// # Errors
            /// On a replica: [`crate::Error::Missing`], or the disk fails.
            fn hold_messages(&mut self) -> Result<HeldMessages>;

            /// Notes that the last message replaces the earlier ones of its subject. If the limits need their room, the store
            /// removes them as soon as that message is durable.
            fn mark_rollup(&mut self) {}

            /// Purges what a durable message replaces. `None` if that cannot be done now: it is then overdue.
            ///
            /// # Errors
            /// The store is poisoned.
            fn purge_replaced(&mut self, what: &Purge) -> Result<Option<Purged>> {
                self.purge(what).map(Some)
            }

            /// Makes durable what the present limits have removed. Due before other `limits` are written where a start reads them:
            /// it applies only those, and would keep these messages.
            ///
            /// # Errors
            /// The disk fails or is full, or removals are overdue.
            fn prepare_limits(&mut self, _limits: &Limits) -> Result<()> {
                Ok(())
            }

            /// Checks that the disk has room to remove these messages of one block, for a client that can receive an error.
            ///
            /// # Errors
            /// The disk is full, or fails.
            fn check_removal(&mut self, _seqs: &[u64], _how: Removal) -> Result<()> {
                Ok(())
            }

            /// Frees the last block of a store without messages, unless it has at most `len_max` bytes. A failure poisons the store.
            fn drop_dead_records(&mut self, _len_max: usize) {}

            /// Takes the state of the disk. While that is short, maintenance frees dead records sooner.
            fn set_disk_room(&mut self, _room: DiskRoom) {}

            /// Returns about how much space maintenance is due to free on a disk in this state. It looks at every block.
            fn due_bytes(&self, _room: DiskRoom) -> u64 {
                0
            }

            /// Whether there are blocks before the last one. After a start, only maintenance finds out which of them are due.
            fn has_full_blocks(&self) -> bool {
                false
            }

            /// For the store of a leader: [`DiskFill::Reserve`] if it or its quorum has less than the reserve of its disk free, and
            /// [`DiskFill::Full`] if that quorum has no space for any message. Servers report no other stage.
            fn quorum_fill(&self) -> DiskFill {
                DiskFill::Roomy
            }

            /// Whether two messages exist, and can share the syncs of an erasure. It reads no block.
            fn can_erase_together(&self, _seq: u64, _other: u64) -> bool {
                false
            }

            /// Erases messages with the syncs of one. [`StreamStore::can_erase_together`] must hold for them.
            ///
            /// # Errors
            /// As [`BlockStore::remove`], for any of them.
            fn erase_together(&mut self, seqs: &[u64]) -> Result<Option<Position>> {
                seqs.iter().try_fold(None, |_, seq| self.remove(*seq, Removal::Erase))
            }

            /// Whether removals by limits or rollups have failed, and wait for another attempt. Other removals fail meanwhile.
            fn has_overdue_removals(&self) -> bool {
                false
            }

            /// Makes that attempt. Each sync does so too.
            fn repeat_removals(&mut self) {}

            /// Returns the IDs of the messages that it was opened with and that have left since the last call, except by a purge of
            /// everything. After a call with `is_last`, it collects no more.
            fn take_removed_ids(&mut self, _is_last: bool) -> Vec<RemovedId> {
                Vec::new()
            }

            /// Counts all messages, also those in flight and those that they will replace.
            fn occupancy(&self, subject: &[u8]) -> Occupancy;

            /// Lets a store without messages forget that it had later times. Returns whether it can.
            fn set_time_back(&mut self, time: Timestamp) -> Result<bool>;

            /// Opens or copies the block that [`HeldMessages::next_message`] needs.
            fn keep_next_block(&mut self, held: &HeldMessages);

            /// The last sequence up to which reads from `seq` on need no disk, within one block; `u64::MAX` in the last block and
            /// after it. `None` if the read of `seq` may need it.
            fn memory_end(&self, _seq: u64) -> Option<u64> {
                None
            }

            /// Whether changes are recorded for a log. Then they take effect only when they become durable, and those of one
            /// round do so together or not at all. The methods below matter only for such a store.
            fn holds_rounds_together(&self) -> bool {
                false
            }

            /// Whether a message exists, but has to be fetched from another replica before it can be read.
            fn is_being_fetched(&self, _seq: u64) -> bool {
                false
            }

            /// Whether a change in flight may remove a message, whose subject the filter matches. Limits and expiry do not count.
            fn is_removing(&self, _seq: u64, _subject: &Filter) -> bool {
                false
            }

            /// The single messages that changes in flight remove after a position, in order.
            fn removals_after(&self, _position: Position) -> Vec<(Position, u64)> {
                Vec::new()
            }

            /// The latest time that a leader has trusted.
            fn log_time(&self) -> Timestamp {
                Timestamp::EPOCH
            }

            /// What [`StreamStore::record_reprieve`] has made durable.
            fn reprieve(&self) -> Option<Reprieve> {
                None
            }

            /// Keeps the reprieve of messages for later leaders.
            fn record_reprieve(&mut self, _reprieve: Option<Reprieve>) {}

            /// How many messages a purge on request has removed, once its position is durable. It is returned once.
            fn take_purge_count(&mut self, _position: Position) -> Option<u64> {
                None
            }

            /// Records the stream's configuration, after [`StreamStore::update_config`].
            fn record_config(&mut self, _json: &[u8]) {}

            /// Records the message ID of the last sequence.
            fn record_message_id(&mut self, _id: &[u8], _now: Timestamp) {}

            /// Returns the recorded message IDs of the duplicate window, oldest first.
            fn recorded_message_ids(&self) -> IdPages {
                IdPages::default()
            }

            /// Takes back the message IDs from a sequence on, because their messages were rejected after all.
            fn revoke_message_ids(&mut self, _from: u64) {}
        }

        impl<B: Backing> StreamStore for BlockStore<B> {
            fn is_stored(&self, seq: u64) -> bool {
                self.catalog().is_live(seq)
            }

            fn next_stored_by(&self, filters: &[Filter], from: u64) -> Option<(u64, Timestamp)> {
                self.catalog().next_stored_by(filters, from)
            }

            fn times(&self) -> (Timestamp, Timestamp) {
                let (first, last) = self.catalog().visible_edges(&self.ledger);
                (first.time, last.time)
            }

            fn expiry_step_end(&mut self, now: Timestamp, step: ExpiryStep) -> Result<Timestamp> {
                step.end(self, now)
            }

            fn next_surplus(&mut self, search: &mut SurplusSearch, msgs_max: u64) -> Result<Option<Surplus>> {
                let surplus = search.step(self, msgs_max)?;
                self.check_complete()?;
                Ok(surplus)
            }

            fn memory_end(&self, seq: u64) -> Option<u64> {
                self.catalog().memory_end(seq)
            }

            fn hold_messages(&mut self) -> Result<HeldMessages> {
                HeldMessages::of(self)
            }

            fn mark_rollup(&mut self) {
                BlockStore::mark_rollup(self);
            }

            fn purge_replaced(&mut self, what: &Purge) -> Result<Option<Purged>> {
                Enforcer::of(self).purge_replaced(what)
            }

            fn prepare_limits(&mut self, limits: &Limits) -> Result<()> {
                Enforcer::of(self).prepare_limits(limits)
            }

            fn check_removal(&mut self, seqs: &[u64], how: Removal) -> Result<()> {
                FullDisk::of(self).check_removal(seqs, how)
            }

            fn drop_dead_records(&mut self, len_max: usize) {
                FullDisk::of(self).drop_dead_records(len_max);
            }

            fn set_disk_room(&mut self, room: DiskRoom) {
                DeadRecords::of(self).set_disk_room(room);
            }

            fn due_bytes(&self, room: DiskRoom) -> u64 {
                DueSpace::of(self).count_bytes(room)
            }

            fn has_full_blocks(&self) -> bool {
                self.catalog().last_index() > 0
            }

            fn can_erase_together(&self, seq: u64, other: u64) -> bool {
                let index = self.catalog().live_index(seq);
                !B::IS_VOLATILE && index.is_some() && index == self.catalog().live_index(other)
            }

            fn erase_together(&mut self, seqs: &[u64]) -> Result<Option<Position>> {
                BlockStore::erase_together(self, seqs)
            }

            fn has_overdue_removals(&self) -> bool {
                self.lost().removal_failure.is_some()
            }

            fn repeat_removals(&mut self) {
                Enforcer::of(self).repeat();
            }

            fn take_removed_ids(&mut self, is_last: bool) -> Vec<RemovedId> {
                let ids = self.removed_ids.as_mut().map(|ids| ids.take()).unwrap_or_default();
                self.removed_ids.take_if(|_| is_last);
                ids
            }

            fn occupancy(&self, subject: &[u8]) -> Occupancy {
                BlockStore::occupancy(self, subject)
            }

            fn set_time_back(&mut self, time: Timestamp) -> Result<bool> {
                BlockStore::set_time_back(self, time)
            }

            fn keep_next_block(&mut self, held: &HeldMessages) {
                held.keep_next(self);
            }

            fn memory(&self) -> StoreMemory {
                BlockStore::memory(self)
            }

            fn set_releasing(&mut self, is_releasing: bool) -> bool {
                self.set_release_note(is_releasing)
            }

            fn is_releasing(&self) -> bool {
                self.has_release_note()
            }

            fn cache_state(&self) -> CacheState {
                self.catalog().cache_state()
            }

            $(fn $name(&mut self $(, $arg: $kind)*) $(-> $result)? {
                BlockStore::$name(self $(, $arg)*)
            })*
            $(fn $read_name(&mut self $(, $read_arg: $read_kind)*) -> $read_result {
                let found = self.reader().$read_name($($read_arg),*)?;
                self.check_complete()?;
                Ok(found)
            })*
            $(fn $ref_name(&self $(, $ref_arg: $ref_kind)*) -> $ref_result {
                BlockStore::$ref_name(self $(, $ref_arg)*)
            })*
        }
    };
}

stream_store! {
    /// The messages of one stream: [`crate::FileStore`], [`crate::MemoryStore`], or the store of a replicated stream's leader.
    ///
    /// One owner calls it; nothing in it waits but the disk. A change gets a [`Position`] when it is made and is durable
    /// once [`StreamStore::durable`] has reached that: [`StreamStore::start_sync`] says what to sync, anyone may run it,
    /// and [`StreamStore::handle_synced`] takes the outcome. What is not durable is not seen by reads.
    fn update_config(&mut self, config: StoreConfig) -> Result<Position>;
    fn append(&mut self, message: NewMessage<'_>, now: Timestamp) -> Result<Appended>;
    fn append_at(&mut self, message: NewMessage<'_>, seq: u64, timestamp: Timestamp) -> Result<Appended>;
    fn place(&mut self, message: NewMessage<'_>, placement: Placement) -> Result<Appended>;
    fn skip(&mut self, count: u64, now: Timestamp) -> Result<Position>;
    fn remove(&mut self, seq: u64, how: Removal) -> Result<Option<Position>>;
    fn purge(&mut self, what: &Purge) -> Result<Purged>;
    fn purge_on_request(&mut self, what: &Purge) -> Result<Purged>;
    fn expire(&mut self, now: Timestamp) -> Result<u64>;
    fn expired(&mut self, now: Timestamp) -> Result<Vec<u64>>;
    fn expire_some(&mut self, now: Timestamp, msgs_max: u64) -> Result<u64>;
    fn flush(&mut self) -> Result<()>;
    fn start_sync(&mut self) -> Result<Option<SyncRequest>>;
    fn start_maintenance_sync(&mut self, now: Timestamp, wants_state: bool) -> Result<Option<SyncRequest>>;
    fn handle_synced(&mut self, outcome: SyncOutcome) -> Result<Position>;
    fn maintain(&mut self, now: Timestamp) -> Result<bool>;
    fn truncate(&mut self, seq: u64) -> Result<Position>;
    fn reset(&mut self) -> Result<Position>;
    fn sync_deleted(&mut self, deleted: &SequenceSet) -> Result<Purged>;
    fn checkpoint(&mut self) -> Result<bool>;
    fn stop(&mut self) -> Result<()>;
    fn prepare_for_go(&mut self) -> Result<u64>;
    fn scrub(&mut self, bytes_max: u64) -> Result<ScrubStep>;
    fn take_usage_change(&mut self) -> UsageChange;
    fn next_removed(&mut self) -> Option<RemovedMessage>;
    fn set_reports_removed(&mut self, reports_removed: bool);
    fn drop_caches(&mut self);
    fn record_other_damage(&mut self, what: String);
    fn set_schedules(&mut self, schedules: Vec<ScheduleEntry>);
    fn set_schedule(&mut self, subject: &[u8], seq: u64, due_at: Timestamp);
    fn remove_schedule(&mut self, subject: &[u8]);
    fn set_schedules_unfinished(&mut self, seq: Option<u64>);
    fn read_positions(&mut self, identity: &[u8]) -> Result<()>;
    fn set_sources(&mut self, sources: Vec<SourceEntry>);
    fn set_source(&mut self, name: &[u8], seq: u64, identity: &[u8]);
    fn append_message_ids(&mut self, ids: &[MessageId], now: Timestamp, is_synced: bool) -> Result<()>;
    fn age_message_ids(&mut self) -> Result<()>;
    fn message_ids(&mut self, from: Timestamp) -> Result<KeptMessageIds>;
    read fn load_seq(&mut self, seq: u64) -> Result<Option<StoredMessage>>;
    read fn load_next(&mut self, filters: &[Filter], from: u64) -> Result<Option<StoredMessage>>;
    read fn load_previous(&mut self, filters: &[Filter], from: u64) -> Result<Option<StoredMessage>>;
    read fn load_last(&mut self, filter: &Filter) -> Result<Option<StoredMessage>>;
    read fn seq_from_time(&mut self, time: Timestamp) -> Result<u64>;
    read fn filtered_state(&mut self, filters: &[Filter], from: u64) -> Result<FilteredState>;
    read fn count_matches(&mut self, filters: &[Filter], from: u64) -> Result<u64>;
    read fn is_count_costly(&mut self, filters: &[Filter], from: u64, subjects_max: usize) -> Result<bool>;
    read fn prepare_count(&mut self, steps: &mut CountSteps) -> Result<bool>;
    read fn count_last_per_subject(&mut self, filters: &[Filter], from: u64) -> Result<u64>;
    read fn subject_states(&mut self, filters: &[Filter]) -> Result<Vec<SubjectState>>;
    read fn load_seq_into(&mut self, seq: u64, message: &mut StoredMessage) -> Result<bool>;
    read fn load_last_into(&mut self, filter: &Filter, message: &mut StoredMessage) -> Result<bool>;
    read fn load_next_into(&mut self, filters: &[Filter], from: u64, message: &mut StoredMessage) -> Result<bool>;
    read fn load_next_in_step(&mut self, filters: &[Filter], from: u64, message: &mut StoredMessage) -> Result<Searched>;
    read fn purge_step_end(&mut self, filter: &Filter, from: u64, msgs_max: u64) -> Result<Option<u64>>;
    read fn first_match(&mut self, filters: &[Filter], from: u64, to: u64) -> Result<Option<u64>>;
    read fn find_lasts(&mut self, steps: &mut LastSteps, results_max: usize) -> Result<bool>;
    read fn multi_last(&mut self, filters: &[Filter], to: u64, results_max: usize) -> Result<Vec<u64>>;
    ref fn schedules(&self) -> Schedules;
    ref fn sources(&self) -> Sources;
    ref fn deleted(&self) -> SequenceSet;
    ref fn encoded_state(&self, failed: u64) -> Vec<u8>;
    ref fn config(&self) -> &StoreConfig;
    ref fn state(&self) -> StreamState;
    ref fn held_bytes(&self) -> u64;
    ref fn lost(&self) -> &Lost;
    ref fn subject_totals(&self, filter: &Filter) -> Vec<(Vec<u8>, u64)>;
    ref fn newest_on(&self, subject: &[u8]) -> Option<u64>;
    ref fn next_deadline(&self) -> Option<(Timestamp, &'static str)>;
    ref fn assigned(&self) -> Position;
    ref fn durable(&self) -> Position;
    ref fn failure(&self) -> Option<String>;
    ref fn obstacle(&self) -> Option<String>;
}
