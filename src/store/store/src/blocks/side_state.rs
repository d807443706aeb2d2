//! [`SideState`]: what a stream knows of its messages beyond the messages themselves, and writes with its state.
//!
//! Expiries follow from headers that the store reads itself. Schedules and positions of sources follow from headers
//! that only the stream understands, so the stream reports them. The store drops schedules with their messages, writes
//! `sched.db` and `sources.db` with the state, and returns them after a start with the sequence up to which they hold.
//! The stream reads later messages itself.
//!
//! If the stream reports nothing, the files of another server stay as they are. Writing empty ones with a current stamp
//! would make the next start skip the messages, and so lose their schedules and positions.

use std::collections::BTreeMap;

use clock::Timestamp;
use store_format::message_ids::{KeptMessageIds, MessageId};
use store_format::record::Record;
use store_format::schedule::{ScheduleEntry, Schedules};
use store_format::snapshot::SnapshotSide;
use store_format::sources::{SourceEntry, Sources};
use store_format::ttl::Expiries;
use store_scan::block_scan::Edge;
use store_scan::consumer::Durability;

use super::source_positions::SourcePositions;
use super::{Backing, BlockStore, IdSync, SideFiles};
use crate::error::Result;
use crate::expiry::{ExpiryQueue, is_listed_expiry_right, message_ttl, own_expiry};
use crate::file::{SOURCE_TIME_PREFIX, SOURCES_SINCE};
use crate::message::StoredMessage;
use crate::sync_request::SyncRequest;

/// Expiries, schedules and positions of sources.
#[derive(Debug, Default)]
pub(crate) struct SideState {
    pub(crate) expiries: ExpiryQueue,
    /// Whether some of them are what `thw.db` said, which has no checksum.
    pub(super) are_expiries_unverified: bool,
    /// No message before this sequence goes by its age, and none behind it is older than the time.
    pub(super) aging: Edge,
    schedules: ScheduleIndex,
    /// Most streams have none.
    pub(super) sources: Option<Box<SourcePositions>>,
}

/// Schedules by subject, and the way back from their messages.
#[derive(Debug, Default)]
struct ScheduleIndex {
    by_subject: BTreeMap<Vec<u8>, (Timestamp, u64)>,
    by_seq: BTreeMap<u64, Vec<u8>>,
    coverage: Coverage,
    /// See [`BlockStore::set_schedules_unfinished`].
    unfinished_seq: Option<u64>,
}

/// Which messages the schedules or the positions account for.
#[derive(Clone, Copy, Debug)]
pub(super) enum Coverage {
    /// Those below a sequence, as a file said.
    Below(u64),
    /// All: the stream reports every change.
    Current,
}

impl Default for Coverage {
    fn default() -> Self {
        Self::Below(0)
    }
}

impl Coverage {
    const fn stamp(self, last_seq: u64) -> u64 {
        match self {
            Self::Below(stamp) => stamp,
            Self::Current => last_seq + 1,
        }
    }

    pub(super) const fn is_current(self) -> bool {
        matches!(self, Self::Current)
    }
}

impl ScheduleIndex {
    fn set(&mut self, subject: &[u8], seq: u64, due_at: Timestamp) {
        self.remove_subject(subject);
        self.by_subject.insert(subject.to_vec(), (due_at, seq));
        self.by_seq.insert(seq, subject.to_vec());
        debug_assert!(self.by_seq.len() <= self.by_subject.len());
    }

    fn remove_subject(&mut self, subject: &[u8]) {
        if let Some((_, seq)) = self.by_subject.remove(subject) {
            self.by_seq.remove(&seq);
        }
    }

    fn remove_seq(&mut self, seq: u64) {
        if let Some(subject) = self.by_seq.remove(&seq) {
            self.by_subject.remove(&subject);
        }
    }

    fn clear(&mut self) {
        self.by_subject.clear();
        self.by_seq.clear();
    }

    fn entries(&self) -> Vec<ScheduleEntry> {
        let entry = |(subject, (due_at, seq)): (&Vec<u8>, &(Timestamp, u64))| ScheduleEntry {
            subject: subject.clone(),
            due_at: *due_at,
            seq: *seq,
        };
        self.by_subject.iter().map(entry).collect()
    }
}

impl SideState {
    /// The state with these expiries, and nothing else.
    pub(crate) fn with_expiries(expiries: ExpiryQueue) -> Self {
        Self { expiries, ..Self::default() }
    }

    /// Takes what the files said; `is_live` returns whether a message is there, `last_seq` is the last sequence.
    pub(crate) fn take_files(
        &mut self,
        schedules: Option<Schedules>,
        sources: Option<Sources>,
        last_seq: u64,
        is_live: impl Fn(u64) -> bool,
    ) {
        // What covers more than there is was written about messages that are gone, or about others.
        let is_of_store = |stamp: u64| stamp <= last_seq + 1;
        if let Some(schedules) = schedules.filter(|schedules| is_of_store(schedules.stamp)) {
            self.schedules.coverage = Coverage::Below(schedules.stamp);
            for entry in schedules.entries.iter().filter(|entry| is_live(entry.seq)) {
                self.schedules.set(&entry.subject, entry.seq, entry.due_at);
            }
        }
        if let Some(sources) = sources.filter(|sources| is_of_store(sources.stamp)) {
            self.sources = Some(Box::new(SourcePositions::of(&sources.entries, Coverage::Below(sources.stamp))));
        }
    }

    /// Records a new message. `has_ttl`: it has a TTL header, and the stream allows that.
    #[inline]
    pub(super) fn add(&mut self, record: &Record<'_>, has_ttl: bool) {
        if has_ttl && let Some(ttl) = message_ttl(record.headers) {
            self.expiries.insert(record.seq, record.timestamp + ttl);
        }
        // A mirror's messages are as old as in their origin.
        self.aging.time = self.aging.time.min(record.timestamp);
    }

    /// Records a message that another replica has supplied after damage.
    pub(super) fn add_repaired(&mut self, message: &StoredMessage, allows_ttl: bool) {
        if let Some(ttl) = message_ttl(&message.headers).filter(|_| allows_ttl) {
            self.expiries.insert(message.seq, message.timestamp + ttl);
        }
        if message.seq < self.aging.seq {
            self.aging = Edge { seq: message.seq, time: message.timestamp.min(self.aging.time) };
        }
    }

    /// Where the maximum age removes messages next. `first` is the first message, which may live for ever.
    pub(super) fn next_to_age(&self, first: Edge, allows_ttl: bool) -> Edge {
        if allows_ttl && self.aging.seq > first.seq { self.aging } else { first }
    }

    /// Forgets what goes with a message.
    pub(super) fn remove(&mut self, seq: u64) {
        self.expiries.remove(seq);
        self.schedules.remove_seq(seq);
    }

    /// Forgets what goes with messages; positions stay, since a source is not read again because of a purge.
    pub(super) fn clear(&mut self) {
        self.expiries.clear();
        self.schedules.clear();
    }

    /// What is to be written with the state of a store that ends with `last_seq`.
    pub(super) fn files(&self, last_seq: u64, allows_ttl: bool, allows_schedules: bool) -> SideFiles {
        let stamp = last_seq + 1;
        let Self { aging: _, are_expiries_unverified: _, expiries, schedules, sources: _ } = self;
        let has_schedules = allows_schedules && schedules.coverage.is_current();
        let mut sources = self.sources(last_seq);
        sources.entries.retain(|source| {
            source.seq > 0 && source.name != SOURCES_SINCE && !source.name.starts_with(SOURCE_TIME_PREFIX)
        });
        SideFiles {
            expiries: allows_ttl.then(|| Expiries { stamp, entries: expiries.iter().collect() }),
            schedules: has_schedules.then(|| Schedules {
                stamp: schedules.unfinished_seq.map_or(stamp, |seq| seq.min(stamp)),
                entries: schedules.entries(),
            }),
            sources: self.are_sources_current().then_some(sources),
        }
    }

    /// All of it, for the snapshot of a store that ends with `last_seq`.
    pub(super) fn to_snapshot(&self, last_seq: u64) -> SnapshotSide {
        let Self { aging, are_expiries_unverified: _, expiries, schedules, sources: _ } = self;
        SnapshotSide {
            aging: (aging.seq, aging.time),
            expiries: expiries.iter().collect(),
            schedules: Schedules { stamp: schedules.coverage.stamp(last_seq), entries: schedules.entries() },
            are_schedules_current: schedules.coverage.is_current(),
            sources: self.sources(last_seq),
            are_sources_current: self.are_sources_current(),
        }
    }

    /// Returns the positions of sources in a store that ends with `last_seq`.
    fn sources(&self, last_seq: u64) -> Sources {
        let Some(positions) = &self.sources else { return Sources { stamp: 0, entries: Vec::new() } };
        Sources { stamp: positions.coverage.stamp(last_seq), entries: positions.entries() }
    }

    /// Whether the stream reports every change of the positions.
    fn are_sources_current(&self) -> bool {
        self.sources.as_ref().is_some_and(|positions| positions.coverage.is_current())
    }

    /// Lets a sync of the blocks cover the positions of sources too.
    pub(super) fn join_sync(&mut self, request: Option<SyncRequest>) -> Option<SyncRequest> {
        match &mut self.sources {
            Some(positions) => positions.join_sync(request),
            None => request,
        }
    }

    pub(super) fn from_snapshot(snapshotted: &SnapshotSide) -> Self {
        let SnapshotSide {
            aging: (seq, time),
            expiries,
            schedules,
            are_schedules_current,
            sources,
            are_sources_current,
        } = snapshotted;
        let coverage = |stamp, is_current| if is_current { Coverage::Current } else { Coverage::Below(stamp) };
        let mut side = Self { aging: Edge { seq: *seq, time: *time }, ..Self::default() };
        for (due_at, seq) in expiries.iter() {
            side.expiries.insert(*seq, *due_at);
        }
        side.schedules.coverage = coverage(schedules.stamp, *are_schedules_current);
        for entry in schedules.entries.iter() {
            side.schedules.set(&entry.subject, entry.seq, entry.due_at);
        }
        if *are_sources_current || *sources != side.sources(0) {
            side.sources =
                Some(Box::new(SourcePositions::of(&sources.entries, coverage(sources.stamp, *are_sources_current))));
        }
        side
    }
}

impl<B: Backing> BlockStore<B> {
    /// The schedules that the store knows of: those that the stream has reported, or those of `sched.db`.
    ///
    /// Messages from [`Schedules::stamp`] on are not accounted for: after opening, the stream looks at these, and then
    /// says with [`BlockStore::set_schedules`] which schedules there are.
    pub fn schedules(&self) -> Schedules {
        let schedules = &self.side.schedules;
        Schedules { stamp: schedules.coverage.stamp(self.catalog.last().seq), entries: schedules.entries() }
    }

    /// Says which schedules there are. From now on the stream reports every change by [`BlockStore::set_schedule`] and
    /// [`BlockStore::remove_schedule`], and they are written with the state.
    pub fn set_schedules(&mut self, schedules: Vec<ScheduleEntry>) {
        self.side.schedules.clear();
        self.side.schedules.coverage = Coverage::Current;
        for entry in schedules {
            self.side.schedules.set(&entry.subject, entry.seq, entry.due_at);
        }
    }

    /// Notes the schedule of a subject in place of the one before. It goes with its message.
    pub fn set_schedule(&mut self, subject: &[u8], seq: u64, due_at: Timestamp) {
        self.side.schedules.set(subject, seq, due_at);
    }

    /// Forgets the schedule of a subject.
    pub fn remove_schedule(&mut self, subject: &[u8]) {
        self.side.schedules.remove_subject(subject);
    }

    /// Names the first message that has ended a schedule whose removal is still to come. The stamp of `sched.db` stays before it, so
    /// that the stream finds the message after a crash.
    pub fn set_schedules_unfinished(&mut self, seq: Option<u64>) {
        self.side.schedules.unfinished_seq = seq;
    }

    /// How far each source was read: as the stream has reported, or as the files say. Names are those of
    /// [`SourceEntry`].
    ///
    /// Messages from [`Sources::stamp`] on are not accounted for: after opening, the stream looks at their headers (a
    /// newer position counts), and then says with [`BlockStore::set_sources`] where each source is.
    pub fn sources(&self) -> Sources {
        self.side.sources(self.catalog.last().seq)
    }

    /// Says where all sources are. From now on the stream reports every message that it takes from one by
    /// [`BlockStore::set_source`], and the positions are written with the state. With an entry [`SOURCES_SINCE`], they are also
    /// written and synced with the messages.
    ///
    /// Both calls have no effect between a full disk and the [`BlockStore::flush`] that reports it: the stream may be ahead.
    pub fn set_sources(&mut self, sources: Vec<SourceEntry>) {
        if self.pending.revoked.is_none() {
            self.side.sources.get_or_insert_default().set_all(&sources);
        }
    }

    /// Notes the last sequence that was taken from a source, and which stream of that name it is.
    pub fn set_source(&mut self, name: &[u8], seq: u64, identity: &[u8]) {
        if self.pending.revoked.is_none() {
            self.side.sources.get_or_insert_default().set(name, seq, identity);
        }
    }

    /// Keeps more ids of messages that have left the stream, so that [`BlockStore::message_ids`] returns them after a restart.
    /// They are durable on return if `is_synced`. Otherwise a start after a power cut may have to take them from their records.
    ///
    /// # Errors
    /// The disk fails or is full; these ids may not be kept.
    pub fn append_message_ids(&mut self, ids: &[MessageId], now: Timestamp, is_synced: bool) -> Result<()> {
        let sync = match self.config.durability {
            _ if is_synced => IdSync::Now,
            Durability::Written => IdSync::Never,
            // The written state has their removals already, so a start would not read their records.
            Durability::Synced if self.maintenance.checkpointed == Some(self.ledger.assigned()) => IdSync::Now,
            // A start does not take the IDs of atomic batches from dead records.
            Durability::Synced if self.config.allows_batches => IdSync::Next,
            Durability::Synced => IdSync::BeforeRecordsLeave,
        };
        self.backing.append_message_ids(ids, now, sync)
    }

    /// Forgets the ids that were kept before the previous call.
    pub fn age_message_ids(&mut self) -> Result<()> {
        self.backing.age_message_ids()
    }

    /// The ids that are kept, without those of messages from before `from`.
    ///
    /// # Errors
    /// Their files cannot be read now.
    pub fn message_ids(&mut self, from: Timestamp) -> Result<KeptMessageIds> {
        self.backing.message_ids(from)
    }

    /// Forgets, on disk too, what holds of messages above the sequence to which the store is taken back. Positions of
    /// sources can't be taken back: the stream has to find them in the messages again.
    pub(super) fn forget_side_files(&mut self) -> Result<()> {
        self.side.sources.take().map_or(Ok(()), |positions| positions.forget())?;
        self.backing.remove_side_files()
    }

    /// Makes expiries fit whether messages may have a time to live, after that was changed.
    pub(super) fn switch_expiries(&mut self, allows_ttl: bool) -> Result<()> {
        let before = std::mem::take(&mut self.side.expiries);
        if allows_ttl {
            // With only a part of them, the other messages would never expire.
            self.restore_expiries(0).inspect_err(|_| self.side.expiries = before)?;
        }
        self.side.are_expiries_unverified = false;
        Ok(())
    }

    /// Checks up to `count_max` due expiries from `thw.db` against the headers of their messages. The file has no
    /// checksum, so a flipped bit would otherwise delete a message early. After one mismatch, all expiries are read
    /// from the messages.
    pub(super) fn check_due(&mut self, now: Timestamp, count_max: u64) -> Result<()> {
        if !self.side.are_expiries_unverified {
            return Ok(());
        }
        let last = self.visible_last();
        let due = self.side.expiries.iter().take_while(|(due_at, seq)| *due_at <= now && *seq <= last);
        let due: Vec<_> = due.take(usize::try_from(count_max).unwrap_or(usize::MAX)).collect();
        for (due_at, seq) in due {
            let Some(index) = self.reader().live_block(seq)? else { continue };
            let Some(record) = self.catalog.blocks().get(index).and_then(|block| block.record(seq)) else { continue };
            if !is_listed_expiry_right(due_at, own_expiry(record.headers, record.timestamp)) {
                return self.switch_expiries(true);
            }
        }
        Ok(())
    }

    /// Notes the expiries of messages from a sequence on; only blocks that hold some are read.
    pub(crate) fn restore_expiries(&mut self, from: u64) -> Result<()> {
        for index in 0..self.catalog.blocks().len() {
            if !self.catalog.blocks().get(index).is_some_and(|block| block.ttls > 0 && block.last.seq >= from) {
                continue;
            }
            self.ensure_loaded(index)?;
            let Some(block) = self.catalog.blocks().get(index) else { continue };
            let Some(content) = &block.content else { continue };
            for slot in content.slots().filter(|slot| slot.seq >= from && block.is_live(slot.seq)) {
                if let Some(record) = content.record(slot)
                    && let Some(ttl) = message_ttl(record.headers)
                {
                    self.side.expiries.insert(slot.seq, record.timestamp + ttl);
                }
            }
        }
        Ok(())
    }
}
