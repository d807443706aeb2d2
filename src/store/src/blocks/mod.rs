//! [`BlockStore`]: messages in numbered blocks, whatever the blocks are kept in.
//!
//! Owns the books: which messages are live, where they are, what limits take, what is durable. A [`Backing`] keeps the
//! bytes. Messages that are not durable yet are invisible to reads and do not push others out, so that nothing which
//! was acknowledged gives way to something that was not.

mod alone;
mod append;
mod backing;
mod block;
mod chains;
mod checkpoint;
mod compaction;
mod content;
mod count;
mod damage;
mod durable;
mod filter_counts;
mod hold;
mod load;
mod losses;
mod places;
mod purge;
mod purge_room;
mod query;
mod reform;
mod remove;
mod repair;
mod side_state;
mod snapshot;
mod subject_hashes;
mod tally;
mod truncate;

use std::collections::{BTreeMap, VecDeque};

use clock::Timestamp;

pub use backing::{Backing, NoBacking};
pub(crate) use block::{Block, Edge};
pub(crate) use content::{Content, Damage, Parsed};
pub use damage::ScrubStep;
pub(crate) use hold::verify_block;
pub use side_state::SideFiles;
pub(crate) use side_state::{SideState, side_counts};
pub(crate) use tally::Tally;

use store_format::SequenceSet;
use store_format::checksum::Hasher;
use store_format::index::IndexBlock;
use store_format::schedule::Schedules;
use store_format::sources::Sources;

use crate::config::StoreConfig;
use crate::error::Result;
use crate::expiry::ExpiryQueue;
use crate::ledger::{Ledger, Position};
use crate::per_subject::SubjectIndex;
use crate::state::{Lost, StreamState, Utilization};
use crate::usage::{RemovedMessage, Usage, UsageChange};

/// The messages of one stream.
#[derive(Debug)]
pub struct BlockStore<B> {
    config: StoreConfig,
    backing: B,
    /// Ascending by number and by sequence; never empty, the last one is appended to.
    blocks: VecDeque<Block>,
    last: Edge,
    msgs: u64,
    bytes: u64,
    subjects: SubjectIndex,
    side: SideState,
    lost: losses::Losses,
    ledger: Ledger,
    debts: Debts,
    cache: Cache,
    /// The hasher of the last block's records, with its number.
    tail_hasher: (u64, Hasher),
    usage: Usage,
    maintenance: Maintenance,
    /// Present while the entries of a log are applied to the store.
    snapshots: Option<Box<snapshot::Snapshots>>,
}

/// What has been written about the store, and when.
#[derive(Debug, Default)]
struct Maintenance {
    /// The change up to which the state is written.
    checkpointed: Option<Position>,
    /// When it was, or when maintenance began.
    checkpointed_at: Option<Timestamp>,
    /// The same of a state that a sync is writing.
    staged: Option<(Position, Timestamp)>,
    /// A block that a sync is writing anew.
    rewriting: Option<Box<compaction::Rewriting>>,
    /// Whether a sync could do nothing of that kind, or has failed, so that the next maintenance does what is due itself.
    has_failed_aside: bool,
    /// When a damaged block could not be written anew.
    mending_failed_at: Option<Timestamp>,
    /// Below which sequence blocks are being purged; the high-water mark tells of it.
    purging_below: u64,
    /// The last sequence that the high-water mark tells of.
    high_water: u64,
    /// The number of the first block with messages, as the mark has it; 0 if it has none.
    first_block: u64,
    /// Full blocks from this number on may not be encrypted or compressed as configured.
    reform_from: Option<u64>,
    /// Whether compression was switched, so that it counts for blocks that were full before.
    reforms_compression: bool,
}

/// What the disk is behind with.
#[derive(Debug, Default)]
struct Debts {
    /// Blocks that are off the books and whose files go once that is durable.
    doomed: VecDeque<Doomed>,
    /// Tombstones that could not be written because space ran out.
    tombstones: Vec<(u64, Timestamp)>,
    /// Full blocks that may have to be compressed.
    unsealed: VecDeque<u64>,
    /// Where messages were given up for lack of space, until [`BlockStore::flush`] has told it.
    revoked: Option<(u64, disk::Error)>,
    /// Why nothing could be written the last time, if that may pass: the disk is full, or a file can't be made.
    obstacle: Option<String>,
    /// Messages that a limit took and whose records are still there, without tombstones.
    ghosts: SequenceSet,
    /// The same of messages that were too old, which stay away until the limits change.
    expired: SequenceSet,
}

/// The books of what is in memory.
#[derive(Debug, Default)]
struct Cache {
    /// Counts uses of contents, to drop the one that was not used for longest.
    uses: u64,
    /// Whether messages whose subjects nobody knows have gone.
    needs_recount: bool,
    /// How often messages were looked for or taken out, now and when that was looked at last.
    lookups: u64,
    seen_lookups: u64,
    /// The message that was read last.
    last_read: u64,
    /// The message that was taken out last of a block which was not in memory.
    last_taken: u64,
    /// The message that was looked at last without its block.
    alone: alone::Alone,
    /// The block that was scrubbed last.
    scrubbed: u64,
    /// What filters stood for when that was counted.
    counts: filter_counts::FilterCounts,
    /// Space for the subject that is being worked on.
    subject: Vec<u8>,
}

impl Cache {
    /// Forgets what was found under sequences that are about to be given out again.
    fn forget_sequences(&mut self) {
        self.alone = alone::Alone::default();
        self.counts.clear();
    }
}

/// A block that is off the books.
#[derive(Clone, Copy, Debug)]
struct Doomed {
    number: u64,
    lowest_seq: u64,
    last_seq: u64,
    /// The file may go once this is durable; after that, its absence is durable with this.
    position: Position,
    is_removed: bool,
}

/// What a store starts from.
#[derive(Debug, Default)]
pub(crate) struct Books {
    pub(crate) blocks: VecDeque<Block>,
    pub(crate) last: Edge,
    pub(crate) subjects: SubjectIndex,
    pub(crate) expiries: ExpiryQueue,
    pub(crate) lost: Lost,
    pub(crate) missing: MissingBlocks,
    /// Whether subjects have to be counted anew with the next block that is read.
    pub(crate) needs_recount: bool,
    /// The last sequence of which a record or the written state tells.
    pub(crate) known: u64,
    /// Whether the last block's file has zeros behind the last record.
    pub(crate) has_zero_tail: bool,
}

/// Blocks that the written state lists and that are not there, see [`BlockStore::note_missing_blocks`].
#[derive(Debug, Default)]
pub(crate) struct MissingBlocks {
    /// The messages of those between others.
    pub(crate) seqs: SequenceSet,
    /// Those before all others.
    pub(crate) first: Vec<IndexBlock>,
}

impl<B: Backing> BlockStore<B> {
    /// A store from what was found; there must be at least one block, and the backing must be at the last one.
    pub(crate) fn from_books(config: StoreConfig, backing: B, books: Books) -> Self {
        let Books { blocks, last, subjects, expiries, lost, needs_recount, .. } = books;
        let msgs = blocks.iter().map(Block::msgs).sum();
        let bytes = blocks.iter().map(|block| block.bytes).sum();
        let tail = blocks.back().map_or(0, |block| block.number);
        let tail_hasher = (tail, Hasher::for_block(&config.name, tail));
        Self {
            config,
            backing,
            blocks,
            last,
            msgs,
            bytes,
            subjects,
            side: SideState::with_expiries(expiries),
            lost: lost.into(),
            ledger: Ledger::default(),
            debts: Debts::default(),
            cache: Cache { needs_recount, ..Cache::default() },
            tail_hasher,
            usage: Usage::default(),
            maintenance: Maintenance::default(),
            snapshots: None,
        }
    }

    /// The configuration.
    pub fn config(&self) -> &StoreConfig {
        &self.config
    }

    pub(crate) fn backing(&self) -> &B {
        &self.backing
    }

    #[cfg(test)]
    pub(crate) fn blocks(&self) -> &VecDeque<Block> {
        &self.blocks
    }

    /// Whether the books say that there is a message with this sequence.
    pub(crate) fn is_live(&self, seq: u64) -> bool {
        let block = self.block_index(seq).and_then(|index| self.blocks.get(index));
        block.is_some_and(|block| block.is_live(seq))
    }

    fn load_last_block(&mut self) -> Result<()> {
        self.ensure_loaded(self.blocks.len() - 1)
    }

    /// Notes when a message expires, if it is there.
    pub(crate) fn note_expiry(&mut self, seq: u64, expires_at: Timestamp) {
        if self.is_live(seq) {
            self.side.are_expiries_told = true;
            self.side.expiries.insert(seq, expires_at);
        }
    }

    /// Takes what the files about schedules and sources said.
    pub(crate) fn take_side_files(&mut self, schedules: Option<Schedules>, sources: Option<Sources>) {
        let Self { side, blocks, last, .. } = self;
        let is_live = |seq: u64| {
            let at = blocks.partition_point(|block| block.last.seq < seq);
            blocks.get(at).is_some_and(|block| block.is_live(seq))
        };
        side.take_files(schedules, sources, last.seq, is_live);
    }

    /// Notes tombstones that are to be written with the next change.
    pub(crate) fn owe(&mut self, tombstones: impl IntoIterator<Item = (u64, Timestamp)>) {
        self.debts.tombstones.extend(tombstones);
    }

    /// Takes what follows `known`, the last sequence of which anything is there, up to `mark` for lost: it was durable. None
    /// of it is given out again.
    ///
    /// What is below `purged_below` was being purged.
    pub(crate) fn note_missing_tail(&mut self, known: u64, mark: Edge, purged_below: u64) {
        if mark.seq <= known {
            return;
        }
        let first = purged_below.max(known + 1);
        if first <= mark.seq {
            self.lost.seqs.insert_range(first, mark.seq);
            // The first sequence of the stream is unknown.
            self.lost.is_upper_bound |= known == 0;
        }
        if mark.seq <= self.last.seq {
            return;
        }
        let last = Edge { time: mark.time.max(self.last.time), ..mark };
        if let Some(block) = self.blocks.back_mut() {
            block.keep_last(last);
        }
        self.last = last;
        self.owe([(last.seq, last.time)]);
    }

    /// As [`BlockStore::note_missing_tail`], where nothing tells which of the messages had been deleted.
    pub(crate) fn note_proven_tail(&mut self, known: u64, mark: Edge) {
        self.note_missing_tail(known, mark, 0);
        self.lost.is_upper_bound = true;
    }

    /// Notes how many blocks got their names back.
    pub(crate) fn note_renamed(&mut self, count: u64) {
        self.lost.renamed_blocks += count;
    }

    /// Takes messages for lost whose blocks are missing, once limits have taken what they take. Of those between others the ones
    /// before the first message that is left were removed by limits, which leave no record of it; of the first blocks those
    /// that are too old by `now`.
    pub(crate) fn note_missing_blocks(&mut self, missing: MissingBlocks, now: Timestamp) {
        let MissingBlocks { mut seqs, first } = missing;
        seqs.remove_below(self.first().seq);
        for block in first {
            let may_be_old =
                self.config.limits.age_max.is_some_and(|age| now == Timestamp::EPOCH || block.last_time + age <= now);
            if may_be_old || (self.config.allows_ttl && block.ttls > 0) {
                continue;
            }
            seqs.insert_range(block.first_seq, block.last_seq);
            block.deleted.iter().for_each(|seq| _ = seqs.remove(seq));
        }
        self.note_lost(&seqs);
    }

    /// Adds messages to those that [`BlockStore::lost`] reports. They must not be in the store.
    pub fn note_lost(&mut self, seqs: &SequenceSet) {
        seqs.ranges().for_each(|(first, last)| self.lost.seqs.insert_range(first, last));
    }

    /// The last sequence that was ever used, durable or not.
    pub(crate) fn last_edge(&self) -> Edge {
        self.last
    }

    /// The numbers of the blocks that end after `seq`, the last one first.
    pub(crate) fn last_blocks_after(&self, seq: u64) -> impl Iterator<Item = u64> + '_ {
        self.blocks.iter().rev().take_while(move |block| block.last.seq > seq).map(|block| block.number)
    }

    /// Takes a message off the books of which a tombstone on disk tells that it is deleted.
    pub(crate) fn forget_deleted(&mut self, seq: u64) -> Result<()> {
        if let Some(index) = self.live_block(seq)? {
            self.take_out(index, seq)?;
        }
        // Reading may have shown that its record is gone, because it was erased.
        self.lost.seqs.remove(seq);
        Ok(())
    }

    /// Bytes of all messages, also of those that are not durable yet.
    pub fn held_bytes(&self) -> u64 {
        self.bytes
    }

    /// Messages and bytes that came and went since the last call.
    pub fn take_usage_change(&mut self) -> UsageChange {
        self.usage.take_change()
    }

    /// The next message that was removed, by whatever reason but a purge of everything, in order. They are kept for the
    /// caller only after [`BlockStore::set_reports_removed`].
    pub fn next_removed(&mut self) -> Option<RemovedMessage> {
        self.usage.next_removed()
    }

    /// Says whether removed messages are kept for [`BlockStore::next_removed`]; the caller fetches them after every call
    /// that may remove some.
    pub fn set_reports_removed(&mut self, reports_removed: bool) {
        self.usage.set_reports_removed(reports_removed);
    }

    /// Damage found so far.
    pub fn lost(&self) -> &Lost {
        &self.lost
    }

    /// The highest sequence that is durable.
    fn visible_last(&self) -> u64 {
        self.ledger.first_in_flight().map_or(self.last.seq, |seq| seq - 1)
    }

    /// The first live message, or the place behind the last one.
    fn first(&self) -> Edge {
        let behind = Edge { seq: self.last.seq + 1, time: Timestamp::EPOCH };
        self.blocks.iter().find(|block| !block.is_empty()).map_or(behind, |block| block.first)
    }

    /// The state as far as it is durable.
    pub fn state(&self) -> StreamState {
        let first = self.first();
        let visible_last = self.visible_last();
        let (in_flight_msgs, in_flight_bytes) = self.ledger.in_flight();
        let msgs = self.msgs - in_flight_msgs;
        let last_time = if visible_last == self.last.seq { self.last.time } else { self.visible_last_time() };
        let first = if first.seq > visible_last { Edge { seq: visible_last + 1, ..Edge::default() } } else { first };
        let has_history = visible_last > 0;
        StreamState {
            msgs,
            bytes: self.bytes - in_flight_bytes,
            first_seq: if has_history { first.seq } else { 0 },
            first_time: first.time,
            last_seq: visible_last,
            last_time,
            subjects: self.visible_subjects(),
            deleted: if msgs == 0 { 0 } else { (visible_last + 1 - first.seq).saturating_sub(msgs) },
        }
    }

    /// When the last durable message was stored, as far as memory tells.
    fn visible_last_time(&self) -> Timestamp {
        self.loaded_time(self.visible_last()).unwrap_or(self.last.time)
    }

    /// The time of a message whose block is in memory.
    fn loaded_time(&self, seq: u64) -> Option<Timestamp> {
        self.blocks.iter().rev().find_map(|block| {
            let content = block.content.as_ref()?;
            Some(content.record(content.slot(seq)?)?.timestamp)
        })
    }

    fn visible_subjects(&self) -> u64 {
        let hidden = self.hidden_by_subject();
        let is_only_hidden =
            |(subject, count): (&Vec<u8>, &u64)| self.subjects.get(subject).is_some_and(|share| share.total <= *count);
        let only_hidden = hidden.iter().filter(|entry| is_only_hidden(*entry)).count();
        (self.subjects.len() - only_hidden) as u64
    }

    /// The subject of a message in flight; its block's content is in memory.
    fn subject_in_flight(&self, seq: u64) -> Option<&[u8]> {
        let content = self.blocks.get(self.block_index(seq)?)?.content.as_ref()?;
        Some(content.record(content.slot(seq)?)?.subject)
    }

    /// How many messages are in flight on each subject.
    fn hidden_by_subject(&self) -> BTreeMap<Vec<u8>, u64> {
        let mut hidden = BTreeMap::new();
        for message in self.ledger.iter_in_flight() {
            if let Some(subject) = self.subject_in_flight(message.seq) {
                *hidden.entry(subject.to_vec()).or_default() += 1;
            }
        }
        hidden
    }

    /// How much of the blocks is in use.
    pub fn utilization(&self) -> Utilization {
        let block_bytes = self.blocks.iter().map(|block| block.raw_len.map_or(block.bytes, |len| len as u64)).sum();
        Utilization { live_bytes: self.bytes, block_bytes }
    }

    /// The position of the newest change.
    pub fn assigned(&self) -> Position {
        self.ledger.assigned()
    }

    /// The position up to which changes are durable.
    pub fn durable(&self) -> Position {
        self.ledger.durable()
    }

    /// Why the store refuses every change, if it does: an earlier write or sync failed.
    pub fn failure(&self) -> Option<String> {
        self.ledger.failure()
    }

    /// Why messages are refused for now: the disk was full when something was to be written last, or no file could be made for the
    /// next block.
    pub fn obstacle(&self) -> Option<String> {
        self.debts.obstacle.clone()
    }

    /// The block that accounts for a sequence.
    fn block_index(&self, seq: u64) -> Option<usize> {
        let index = self.blocks.partition_point(|block| block.last.seq < seq);
        (index < self.blocks.len()).then_some(index)
    }

    /// The block that holds a live message, as far as is known without reading it.
    fn live_index(&self, seq: u64) -> Option<usize> {
        self.block_index(seq).filter(|index| self.blocks.get(*index).is_some_and(|block| block.is_live(seq)))
    }

    /// The block that holds a live message, with its content in memory.
    fn live_block(&mut self, seq: u64) -> Result<Option<usize>> {
        let Some(index) = self.live_index(seq) else { return Ok(None) };
        self.ensure_loaded(index)?;
        // Reading may have shown that it is lost.
        Ok(self.blocks.get(index).is_some_and(|block| block.is_live(seq)).then_some(index))
    }
}
