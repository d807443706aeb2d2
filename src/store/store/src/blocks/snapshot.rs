//! [`Snapshots`]: a store to which the entries of a log are applied.
//!
//! The log makes changes durable, so they count at once, and the blocks are written lazily. A crash takes the store
//! back to its last snapshot, and the log is applied again from there.
//!
//! **Invariant:** nothing is removed from a file that the last durable snapshot lists as live. Suppose an entry after
//! the snapshot deletes a message, and maintenance dropped its record at once. After a crash, the snapshot would list a
//! message that the blocks lack, and the replica would count as damaged. So a block is removed or rewritten only as far
//! as a durable snapshot allows.
//!
//! A snapshot is first *making* (from `begin_write`), then *durable* (after `end_write`), until the next one replaces
//! it. If its write fails, it is dropped and the previous one stays durable.
//!
//! `begin_applying` enters this mode for good. As a value of `Durability`, it could be switched off by a change of the
//! configuration. The price of the mode is that space is released up to a minute later, and that erasures and repairs
//! wait for a snapshot. An erasure rewrites its block, so the device may keep the old bytes.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use store_format::index::Index;
use store_format::snapshot::StoreSnapshot;
use store_scan::consumer::Durability;

use super::compaction::DeadRecords;
use super::hold::Holds;
use super::repair::Repair;
use super::rewrite_rule::RewriteRule;
use super::{Backing, Block, BlockStore, Catalog, RetiredBlock, SideState};
use crate::error::Result;
use crate::ledger::Position;
use crate::permit::{Permit, Permits};

/// What a store to which a log is applied knows of its snapshots.
#[derive(Debug, Default)]
pub(super) struct Snapshots {
    /// Blocks that still have the bytes of erased messages, each with the position of its latest erasure.
    erasing: BTreeMap<u64, Position>,
    /// Blocks that still have the bytes of purged messages. They wait for [`crate::ReplicaStore::erase_purged`].
    pub(super) purged: BTreeSet<u64>,
    /// The last snapshot that is durable.
    durable: Option<Snapshotted>,
    /// The snapshot that is being written.
    making: Option<Snapshotted>,
    permits: Permits,
    pub(super) holds: Holds,
    pub(super) repair: Repair,
}

/// What maintenance needs of a snapshot.
#[derive(Debug)]
pub(super) struct Snapshotted {
    /// The last change that it includes.
    position: Position,
    /// The block in which it ends.
    last_block: u64,
    /// The blocks before that one which are still to be rewritten, as it lists them.
    rewriting: BTreeMap<u64, Block>,
}

impl Snapshotted {
    /// `is_due` selects the blocks to rewrite, by their index and number.
    pub(super) fn new(position: Position, index: &Index, is_due: impl Fn(usize, u64) -> bool) -> Self {
        let full = index.blocks.iter().enumerate().filter(|(_, block)| block.number < index.last_block);
        let due = full.filter(|(place, block)| is_due(*place, block.number));
        let rewriting = due.map(|(_, block)| (block.number, Block::from_index(block))).collect();
        Self { position, last_block: index.last_block, rewriting }
    }
}

impl Snapshots {
    /// The permit for the next snapshot, and whether it is the first one; `None` while one is being written.
    pub(super) fn next_write(&self) -> Option<(Permit, bool)> {
        self.making.is_none().then(|| (self.permits.grant(), self.durable.is_none()))
    }

    pub(super) fn begin_write(&mut self, making: Snapshotted) {
        debug_assert!(self.making.is_none(), "one snapshot is written at a time");
        debug_assert!(self.durable.as_ref().is_none_or(|durable| durable.position <= making.position));
        self.making = Some(making);
    }

    /// After a failure, the file may have either snapshot, so maintenance must still keep everything that the older one lists.
    pub(super) fn end_write(&mut self, is_durable: bool) {
        let making = self.making.take();
        if is_durable {
            self.durable = making;
        }
    }

    /// How many blocks maintenance could remove or rewrite after another snapshot.
    pub(super) fn blocks_awaiting(
        &self,
        catalog: &Catalog,
        retired: &VecDeque<RetiredBlock>,
        rule: RewriteRule,
    ) -> usize {
        let is_after =
            |position: &Position| self.durable.as_ref().is_none_or(|snapshotted| snapshotted.position < *position);
        let is_listed =
            |number| self.durable.as_ref().is_some_and(|snapshotted| snapshotted.rewriting.contains_key(number));
        let dead = retired.iter().filter(|retired| is_after(&retired.position)).count();
        let erasing = self.erasing.iter().filter(|(number, position)| is_after(position) || !is_listed(*number));
        let full = catalog.blocks().iter().take(catalog.last_index());
        dead + erasing.count() + full.filter(|block| rule.is_due(block) && !is_listed(&block.number)).count()
    }

    /// Lets a block wait for another snapshot before it is rewritten: the present ones do not list the messages that were put back.
    pub(super) fn postpone_rewriting(&mut self, number: u64) {
        for snapshotted in self.durable.iter_mut().chain(&mut self.making) {
            snapshotted.rewriting.remove(&number);
        }
    }

    /// Notes that a block has to be rewritten after the next snapshot.
    pub(super) fn schedule_erasure(&mut self, number: u64, position: Position) {
        self.erasing.insert(number, position);
    }
}

impl<B: Backing> BlockStore<B> {
    /// Whether a log is applied to the store.
    pub(super) fn is_applying(&self) -> bool {
        self.snapshots.is_some()
    }

    pub(super) fn is_erasing(&self, number: u64) -> bool {
        self.snapshots.as_ref().is_some_and(|snapshots| snapshots.erasing.contains_key(&number))
    }

    /// Notes that a purge removes messages from the block at this index.
    pub(super) fn record_purged(&mut self, index: usize) {
        if let Some(snapshots) = self.snapshots.as_mut().filter(|_| !B::IS_VOLATILE) {
            snapshots.purged.extend(self.catalog.blocks().get(index).map(|block| block.number));
        }
    }

    /// As [`crate::ReplicaStore::begin_applying`], for a store whose catalog and files are those of a snapshot.
    pub(crate) fn resume_applying(&mut self, snapshot: StoreSnapshot) {
        let position = self.ledger.assigned();
        // Only for a purge does a snapshot list the block in which it ends.
        let (full, purged): (BTreeSet<u64>, _) =
            snapshot.erasing.iter().copied().partition(|number| *number < snapshot.index.last_block);
        let erasing: BTreeMap<u64, Position> = full.into_iter().map(|number| (number, position)).collect();
        let durable = Some(Snapshotted::new(position, &snapshot.index, |_, number| erasing.contains_key(&number)));
        self.side = SideState::from_snapshot(&snapshot.side);
        self.config.durability = Durability::Written;
        let repair = Repair::resume(snapshot.missing);
        self.snapshots = Some(Box::new(Snapshots { erasing, purged, durable, repair, ..Snapshots::default() }));
        if self.lost.seqs != snapshot.lost {
            self.lost.seqs = snapshot.lost;
        }
        if self.config.is_compressed {
            // The blocks that had waited for this snapshot may not be compressed yet.
            self.start_resealing();
        }
    }

    /// Lets maintenance remove the files of blocks that the snapshot of [`BlockStore::resume_applying`] does not list.
    pub(crate) fn retire_files(&mut self, numbers: Vec<u64>) {
        let position = self.ledger.assigned();
        let retired =
            |number| RetiredBlock { number, lowest_seq: u64::MAX, last_seq: 0, len: 0, position, is_removed: false };
        self.pending.retired.extend(numbers.into_iter().map(retired));
    }

    /// The snapshot of the present state. Everything in it is written, but not synced.
    pub(super) fn present_snapshot(&mut self, replica: Vec<u8>) -> Result<StoreSnapshot> {
        let is_listed = |number: &u64| self.catalog.index_of(*number).is_some();
        let waiting = self.snapshots.iter().flat_map(|snapshots| snapshots.erasing.keys().chain(&snapshots.purged));
        let erasing = Vec::from_iter(waiting.copied().filter(is_listed).collect::<BTreeSet<_>>());
        self.flush()?;
        self.reader().ensure_appendable()?;
        if self.catalog.blocks().back().is_some_and(|block| self.is_erasing(block.number))
            || self.needs_mending_from(self.catalog.last_index())
        {
            // The block in which a snapshot ends is never rewritten.
            self.rotate()?;
        }
        super::keep_tail_lengths(&self.catalog, &mut self.backing, false);
        let tail = self.catalog.tail().filter(|_| B::IS_VOLATILE);
        let tail_len = tail.map_or(self.backing.written_len(), |(_, content)| content.bytes().len()) as u64;
        let missing = self.missing().cloned().unwrap_or_default();
        let lost = self.lost.seqs.clone();
        // An index has the lengths of records, also in memory.
        let index = Index { bytes: self.catalog.bytes(), ..self.catalog.to_index(&self.state()) };
        let side = self.side.to_snapshot(self.catalog.last().seq);
        Ok(StoreSnapshot { index, tail_len, side, erasing, missing, lost, replica, ids: None })
    }

    /// How many of the first blocks maintenance may change.
    pub(super) fn changeable_blocks(&self) -> usize {
        let full = self.catalog.last_index();
        let Some(snapshots) = self.snapshots.as_ref().filter(|_| !B::IS_VOLATILE) else { return full };
        let last_block = snapshots.durable.as_ref().map_or(0, |snapshotted| snapshotted.last_block);
        self.catalog.blocks().partition_point(|block| block.number < last_block).min(full)
    }

    /// As [`BlockStore::maintain`], but it touches only blocks before the one in which the last durable snapshot ends, and none
    /// during a transfer or a repair. The store must be flushed.
    pub(super) fn maintain_replica(&mut self) -> Result<bool> {
        if self.missing().is_some() || self.snapshots.as_ref().is_some_and(|snapshots| snapshots.holds.is_held()) {
            return Ok(false);
        }
        if self.remove_next_dead()? || self.rewrite_next()? {
            return Ok(true);
        }
        let last_block = self.durable_snapshot().map_or(0, |snapshotted| snapshotted.last_block);
        if let Some(number) = self.pending.unsealed.pop_front_if(|number| *number < last_block) {
            self.seal(number)?;
            return Ok(true);
        }
        if self.reform_next()? || self.drop_next_empty()? || DeadRecords::of(self).measure_next() {
            return Ok(true);
        }
        Ok(self.count_spent_tombstones() || DeadRecords::of(self).end_last_block()?)
    }

    fn durable_snapshot(&mut self) -> Option<&mut Snapshotted> {
        self.snapshots.as_mut()?.durable.as_mut()
    }

    /// Empties the quarantine if a block has an erased message, which a copy under any number may have too. The copies stay if
    /// messages are lost, because they may be all that is left of those.
    fn erase_copies(&mut self, number: u64) -> Result<()> {
        if self.is_erasing(number) && self.lost.seqs.is_empty() { self.backing.clear_quarantine() } else { Ok(()) }
    }

    /// Removes the file of a block that the last durable snapshot no longer lists; whether there was one.
    pub(super) fn remove_next_dead(&mut self) -> Result<bool> {
        let Some(position) = self.durable_snapshot().map(|snapshotted| snapshotted.position) else { return Ok(false) };
        let Some(dead) = self.pending.retired.front().filter(|retired| retired.position <= position) else {
            return Ok(false);
        };
        let number = dead.number;
        assert!(self.catalog.index_of(number).is_none(), "the file is not in use");
        self.erase_copies(number)?;
        self.backing.remove_block(number)?;
        self.pending.retired.pop_front();
        self.snapshots.get_or_insert_default().erasing.remove(&number);
        Ok(true)
    }

    /// Rewrites a block without what the last durable snapshot lists as dead; whether one was due. After a failure it waits for the
    /// next snapshot.
    fn rewrite_next(&mut self) -> Result<bool> {
        let rule = self.maintenance.rewrite_rule;
        let Some(snapshotted) = self.durable_snapshot() else { return Ok(false) };
        let position = snapshotted.position;
        let Some(number) = rule.first_of(snapshotted.rewriting.values()).map(|listed| listed.number) else {
            return Ok(false);
        };
        let listed = snapshotted.rewriting.remove(&number).expect("blocks are listed under their numbers");
        // One that has left the catalog since goes with its file.
        let Some(index) = self.catalog.index_of(number) else { return Ok(true) };
        self.ensure_loaded(index)?;
        debug_assert!(index < self.catalog.last_index(), "the block in which a snapshot ends only grows");
        // Rewriting would drop the damaged bytes, which may be all that is left of a message. The repair copies them
        // first. A block is no longer due if the read has found tombstones in it, or the disk has room again.
        let block = &self.catalog.blocks()[index];
        if !block.is_damaged && (self.is_erasing(number) || rule.is_due(block)) {
            self.erase_copies(number)?;
            self.rewrite_block(number, Some(&listed))?;
            self.snapshots.get_or_insert_default().erasing.retain(|of, erased| *of != number || *erased > position);
        }
        Ok(true)
    }
}
