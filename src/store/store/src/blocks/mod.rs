//! [`BlockStore`]: messages in numbered blocks, whatever the blocks are kept in.
//!
//! The [`Catalog`] knows which messages exist and where, the ledger knows which changes are durable, and a [`Backing`]
//! keeps the bytes. The store coordinates them: it writes records, enforces limits and runs maintenance.
//!
//! A message is *in flight* from its append until a sync covers it, and then *durable*. Messages in flight are
//! invisible to reads and push no others out: a crash may still lose them, and must not take an acknowledged message or
//! a delivered sequence along.

mod append;
mod backing;
pub(crate) mod batches;
mod block;
pub(crate) mod catalog;
mod chains;
mod checkpoint;
pub(crate) mod compaction;
mod content;
mod damage;
mod dead_record;
mod durable;
pub(crate) mod enforcement;
pub(crate) mod expiry_step;
pub(crate) mod full_disk;
pub(crate) mod held_messages;
mod high_water;
mod hold;
mod limit_tombstones;
mod losses;
mod message_hold;
mod overdue;
mod purge;
mod purge_note;
mod purge_room;
mod put_back;
mod put_back_copy;
mod reform;
mod release_note;
mod remove;
mod repair;
mod replica;
pub(crate) mod rewrite_rule;
mod side_state;
mod snapshot;
mod source_positions;
mod subject_counts;
pub(crate) mod surplus;
mod tally;
mod truncate;
mod windows;

use std::collections::VecDeque;

use clock::Timestamp;
use store_format::SequenceSet;
use store_format::index::Index;
use store_format::schedule::Schedules;
use store_format::sources::Sources;
use store_scan::block_scan::Edge;
use store_scan::filter::Filter;
use store_scan::loss::{Cause, Certainty, Loss};
use store_scan::runs::Runs;

use crate::config::{Occupancy, StoreConfig};
use crate::error::Result;
use crate::expiry::ExpiryQueue;
use crate::ledger::{Ledger, Position};
use crate::per_subject::SubjectIndex;
use crate::removed_ids::RemovedIds;
use crate::state::{Lost, Purge, StreamState};
use crate::usage::{RemovedMessage, Usage, UsageChange};

pub use backing::{Backing, IdSync, NoBacking, SideFiles};
pub(crate) use block::Block;
pub(crate) use catalog::Catalog;
pub use catalog::{CacheState, CountSteps, MessageReader, STEP_LEN, Searched, StoreMemory};
pub(crate) use content::{Content, Parsed, side_counts};
pub use hold::Hold;
pub(crate) use hold::verify_block;
pub(crate) use side_state::SideState;
pub use source_positions::supersedes;
pub(crate) use tally::Tally;

/// The messages of one stream.
#[derive(Debug)]
pub struct BlockStore<B> {
    config: StoreConfig,
    backing: B,
    catalog: Catalog,
    side: SideState,
    lost: losses::Losses,
    pub(crate) ledger: Ledger,
    pending: PendingWork,
    high_water: high_water::HighWaterWriter,
    usage: Usage,
    /// Present from a start until the stream has read its message IDs.
    pub(crate) removed_ids: Option<Box<RemovedIds>>,
    maintenance: Maintenance,
    message_holds: message_hold::MessageHolds,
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
    /// A block that a sync is rewriting.
    rewriting: Option<Box<compaction::Rewriting>>,
    /// Whether a sync could do nothing of that kind, or has failed, so that the next maintenance does what is due itself.
    has_failed_aside: bool,
    /// When a damaged block could not be rewritten.
    mending_failed_at: Option<Timestamp>,
    rewrite_rule: rewrite_rule::RewriteRule,
    /// The lengths of the blocks below this number were looked up.
    measured_below: u64,
    /// The block that was scrubbed last.
    scrubbed: u64,
    /// Full blocks from this number on may not be encrypted or compressed as configured.
    reform_from: Option<u64>,
    /// Whether compression was switched, so that it counts for blocks that were full before.
    reforms_compression: bool,
    /// The [`release_note`] of a store in memory.
    is_releasing: bool,
}

/// What has changed in memory, and is not yet done on disk.
#[derive(Debug, Default)]
struct PendingWork {
    /// Blocks that are not in the catalog and whose files go once that is durable.
    retired: VecDeque<RetiredBlock>,
    /// Tombstones that could not be written because space ran out, oldest first. The disk may take only a part of them, and that of
    /// a value must not get there without those of the values that it has replaced.
    tombstones: VecDeque<(u64, Timestamp)>,
    /// Full blocks that may have to be compressed.
    unsealed: VecDeque<u64>,
    /// The first sequence that was revoked for lack of space, until [`BlockStore::flush`] has reported it.
    revoked: Option<Box<(u64, disk::Error)>>,
    /// Why nothing could be written the last time, if that may pass: the disk is full, or a file can't be made.
    obstacle: Option<String>,
    /// Messages that a limit took and whose records are still there, without tombstones.
    removed_by_limits: SequenceSet,
    /// The same of messages that were too old, which stay away until the limits change.
    expired: SequenceSet,
    /// The blocks with tombstones of limits that may not be durable, each with the position that was assigned before its last one.
    unsynced_limit_tombstones: Vec<(u64, Position)>,
    overdue: Option<Box<overdue::Overdue>>,
}

/// A block that has left the catalog, and whose file is still to be removed.
#[derive(Clone, Copy, Debug)]
struct RetiredBlock {
    number: u64,
    lowest_seq: u64,
    last_seq: u64,
    /// The length of its plain bytes; 0 if that is not known.
    len: u64,
    /// The file may go once this is durable; after that, its absence is durable with this.
    position: Position,
    is_removed: bool,
}

/// What a store starts from.
#[derive(Debug, Default)]
pub(crate) struct RecoveredState {
    pub(crate) blocks: VecDeque<Block>,
    pub(crate) last: Edge,
    pub(crate) subjects: SubjectIndex,
    pub(crate) expiries: ExpiryQueue,
    /// Whether subjects have to be counted again with the next block that is read.
    pub(crate) needs_recount: bool,
}

impl RecoveredState {
    /// The state that an index describes.
    pub(crate) fn from_index(index: &Index) -> Self {
        Self {
            blocks: index.blocks.iter().map(Block::from_index).collect(),
            last: Edge { seq: index.last_seq, time: index.last_time },
            subjects: SubjectIndex::from_index(index),
            ..Self::default()
        }
    }
}

impl<B: Backing> BlockStore<B> {
    /// A store from what was found; there must be at least one block, and the backing must be at the last one.
    pub(crate) fn from_recovered(config: StoreConfig, backing: B, state: RecoveredState) -> Self {
        let RecoveredState { blocks, last, subjects, expiries, needs_recount } = state;
        Self {
            catalog: Catalog::new(&config, blocks, last, subjects, needs_recount),
            config: StoreConfig { has_memory_sizes: config.has_memory_sizes && B::IS_VOLATILE, ..config },
            backing,
            side: SideState::with_expiries(expiries),
            lost: losses::Losses::default(),
            ledger: Ledger::default(),
            pending: PendingWork::default(),
            high_water: high_water::HighWaterWriter::default(),
            usage: Usage::default(),
            removed_ids: None,
            maintenance: Maintenance::default(),
            message_holds: message_hold::MessageHolds::default(),
            snapshots: None,
        }
    }

    pub fn config(&self) -> &StoreConfig {
        &self.config
    }

    pub(crate) fn catalog(&self) -> &Catalog {
        &self.catalog
    }

    pub(crate) fn backing(&self) -> &B {
        &self.backing
    }

    /// Notes when a message expires, if it is there.
    pub(crate) fn record_expiry(&mut self, seq: u64, expires_at: Timestamp) {
        if self.catalog.is_live(seq) {
            self.side.are_expiries_unverified = true;
            self.side.expiries.insert(seq, expires_at);
        }
    }

    /// Takes what the files about schedules and sources said.
    pub(crate) fn take_side_files(&mut self, schedules: Option<Schedules>, sources: Option<Sources>) {
        self.side.take_files(schedules, sources, self.catalog.last().seq, |seq| self.catalog.is_live(seq));
    }

    /// Notes sequences that must stay used. Their tombstones are written with the next change.
    pub(crate) fn reserve_sequences(&mut self, reserved: &[Edge]) {
        self.pending.tombstones.extend(reserved.iter().map(|edge| (edge.seq, edge.time)));
    }

    /// Reports a loss that the scan at a start has found, as far as its messages are `seqs`.
    pub(crate) fn record_loss(&mut self, loss: &Loss, seqs: &Runs) {
        if let Cause::Damage(range) = &loss.cause {
            self.lost.record_place(loss.block, range.offset, range.len);
        }
        if !seqs.is_empty() {
            seqs.add_to(&mut self.lost.seqs);
            self.lost.is_upper_bound |= loss.is_upper_bound;
            if loss.is_upper_bound || loss.certainty != Certainty::Certain {
                self.lost.add_doubtful(seqs);
            }
        }
    }

    /// Notes how many blocks got their names back.
    pub(crate) fn record_renamed(&mut self, count: u64) {
        self.lost.renamed_blocks += count;
    }

    /// Adds messages to those that [`BlockStore::lost`] reports. They must not be in the store.
    pub fn record_lost(&mut self, seqs: &SequenceSet) {
        for (first, last) in seqs.ranges() {
            self.lost.seqs.insert_range(first, last);
        }
    }

    /// Removes a message from the catalog that a tombstone on disk has deleted.
    pub(crate) fn forget_deleted(&mut self, seq: u64) -> Result<()> {
        if let Some(index) = self.reader().live_block(seq)? {
            self.take_out(index, seq)?;
        }
        // Reading may have shown that its record is gone, because it was erased.
        self.lost.seqs.remove(seq);
        Ok(())
    }

    /// Bytes of all messages, also of those that are not durable yet.
    pub fn held_bytes(&self) -> u64 {
        self.catalog.counted_bytes(&self.config)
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

    /// Adds to [`Lost::other_damage`], unless that has many entries.
    pub fn record_other_damage(&mut self, what: String) {
        const OTHER_DAMAGE_MAX: usize = 100;
        if self.lost.other_damage.len() < OTHER_DAMAGE_MAX {
            self.lost.other_damage.push(what);
        }
    }

    /// The highest sequence that is durable.
    fn visible_last(&self) -> u64 {
        self.catalog.visible_last(&self.ledger)
    }

    /// The state as far as it is durable.
    pub fn state(&self) -> StreamState {
        let (first, Edge { seq: visible_last, time: last_time }) = self.catalog.visible_edges(&self.ledger);
        let (in_flight_msgs, in_flight_bytes) = self.ledger.in_flight();
        let msgs = self.catalog.msgs() - in_flight_msgs;
        let has_history = visible_last > 0;
        StreamState {
            msgs,
            bytes: self.held_bytes() - in_flight_bytes,
            first_seq: if has_history { first.seq } else { 0 },
            first_time: first.time,
            last_seq: visible_last,
            last_time,
            subjects: self.catalog.visible_subjects(&self.ledger),
            deleted: if msgs == 0 { 0 } else { (visible_last + 1 - first.seq).saturating_sub(msgs) },
        }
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
        self.pending.obstacle.clone()
    }

    /// Drops all contents and closes the file, for a stream that is idle. What is not durable stays.
    pub fn drop_caches(&mut self) {
        self.usage.shrink();
        self.ledger.shrink();
        self.pending.retired.shrink_to_fit();
        self.pending.tombstones.shrink_to_fit();
        if B::IS_VOLATILE {
            return;
        }
        self.reader().drop_all();
        self.backing.close_idle();
    }

    /// The sequence of the last message on a subject, durable or not: 0 if there is none, `None` if only a search can find it.
    pub fn newest_on(&self, subject: &[u8]) -> Option<u64> {
        self.catalog.subjects().get(subject).map_or(Some(0), |share| Some(share.last_seq).filter(|seq| *seq != 0))
    }

    /// Live messages by subject, for the subjects that a filter stands for, in order.
    pub fn subject_totals(&self, filter: &Filter) -> Vec<(Vec<u8>, u64)> {
        let hidden = self.ledger.in_flight_by_subject();
        let mut totals = Vec::new();
        self.catalog.subjects().for_matching(std::slice::from_ref(filter), |subject, share| {
            let hidden = if hidden.is_empty() { 0 } else { hidden.get(subject).copied().unwrap_or(0) };
            if share.total > hidden {
                totals.push((subject.to_vec(), share.total - hidden));
            }
        });
        totals
    }

    /// See [`MessageReader::ensure_loaded`].
    fn ensure_loaded(&mut self, index: usize) -> Result<()> {
        self.reader().ensure_loaded(index)
    }

    /// See [`StreamStore::memory`](crate::StreamStore::memory).
    #[inline]
    pub(crate) fn memory(&self) -> StoreMemory {
        /// What the store and its stream keep beside a message in flight.
        const IN_FLIGHT_LEN: u64 = 160;
        let (msgs, bytes) = self.ledger.in_flight();
        StoreMemory { unsynced_bytes: bytes + msgs * IN_FLIGHT_LEN, ..self.catalog.held_memory(B::IS_VOLATILE) }
    }

    /// See [`StreamStore::mark_rollup`](crate::StreamStore::mark_rollup).
    pub(crate) fn mark_rollup(&mut self) {
        self.ledger.mark_rollup();
    }

    /// See [`StreamStore::occupancy`](crate::StreamStore::occupancy).
    #[inline]
    pub(crate) fn occupancy(&self, subject: &[u8]) -> Occupancy {
        let on_subject = self.catalog.subjects().get(subject).map_or(0, |share| share.total);
        Occupancy { msgs: self.catalog.msgs(), bytes: self.held_bytes(), on_subject }
    }

    /// See [`StreamStore::set_time_back`](crate::StreamStore::set_time_back).
    ///
    /// The blocks go too. Searches by time rely on the order of all their records, and an expired message has no tombstone, so a crash
    /// would bring it back from the future.
    pub(crate) fn set_time_back(&mut self, time: Timestamp) -> Result<bool> {
        assert!(self.catalog.msgs() == 0 || self.is_applying(), "the purge takes no message");
        self.catalog.restart_after(Edge { time, ..self.catalog.last() });
        self.purge(&Purge::All).map(|_| true)
    }
}

/// Calls [`Backing::keep_tail_lengths`]. That is due before the last block leaves the memory, and before a state or a snapshot
/// relies on its file.
fn keep_tail_lengths(catalog: &Catalog, backing: &mut impl Backing, is_final: bool) {
    let block = catalog.blocks().back().filter(|block| !block.is_empty() && !block.is_damaged);
    if let Some((offset, content)) = block.and_then(Block::appended) {
        backing.keep_tail_lengths(offset, content.bytes(), is_final);
    }
}

/// Removes the map of a block that is about to change other than at its end. It has the hashes of subjects that may be erased.
fn remove_map(backing: &mut impl Backing, number: u64) {
    if let Some(mut files) = backing.maps() {
        files.remove(number);
    }
}
