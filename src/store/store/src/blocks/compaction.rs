//! Maintenance of full blocks: compression, and rewriting those with many dead records.
//!
//! [`RewriteRule`] decides when a block is rewritten. A tombstone is needed while its message may have a record
//! in another file. After a start, that is assumed for each block until it has been read whole, at the latest by the
//! scrub.
//!
//! There are two ways. `maintain` writes the new file itself, while the stream waits. `prepare_sealing` and `prepare_rewriting` return
//! a [`Rewriting`], which a sync writes beside the block, and `put_rewritten` moves into place. Before a block loses records, both:
//!
//! - outdate the written state, or a start would take the dropped records for live messages;
//! - write the tombstones that earlier messages then need;
//! - keep the block for the holds, or a running backup would lack messages;
//! - remove its map, whose offsets no longer fit.

use clock::Timestamp;
use store_format::checksum::Hasher;
use store_format::compression::BLOCK_LEN_MAX;
use store_format::record::{RECORD_LEN_MIN, Record};
use store_scan::block_scan::Edge;

use super::block::SpentTombstones;
use super::limit_tombstones::LimitTombstones;
use super::rewrite_rule::{RewriteRule, SHORT_DISK_PARTS};
use super::{Backing, Block, BlockStore, RetiredBlock};
use crate::disk_room::{DiskFill, DiskRoom};
use crate::error::Result;

impl<B: Backing> BlockStore<B> {
    /// Does one piece of maintenance: rewrites a damaged block, writes the state if that is due at `now`, compresses or
    /// encrypts a full block as configured, or rewrites one with many dead records. Returns whether there may
    /// be more to do.
    ///
    /// # Errors
    /// The disk fails or is full; the block stays as it was.
    pub fn maintain(&mut self, now: Timestamp) -> Result<bool> {
        self.ledger.check_healthy()?;
        let is_replica = !B::IS_VOLATILE && self.is_applying();
        // A replica's newest messages are unwritten until here, and would keep its whole last block in memory.
        let flushed = if is_replica { self.flush() } else { Ok(()) };
        self.reader().sweep(now);
        if is_replica {
            return flushed.and_then(|()| self.maintain_replica());
        }
        if self.high_water.is_behind(self.visible_last()) {
            self.record_high_water(false);
        }
        super::keep_tail_lengths(&self.catalog, &mut self.backing, false);
        match self.mend_next(now).and_then(|has_mended| Ok(has_mended || self.checkpoint_if_due(now)?)) {
            Ok(false) => {}
            // These stay due, and must not hold up the removal of blocks.
            Err(error) if error.is_disk_full() && self.drop_next_empty()? => return Ok(true),
            done => return done,
        }
        if let Some(number) = self.pending.unsealed.pop_front() {
            self.seal(number)?;
            return Ok(true);
        }
        if self.reform_next()? || self.drop_next_empty()? {
            return Ok(true);
        }
        if DeadRecords::of(self).measure_next() {
            return Ok(true);
        }
        let Some(index) = DeadRecords::of(self).next_due() else {
            return Ok(self.count_spent_tombstones() || DeadRecords::of(self).end_last_block()?);
        };
        let number = self.catalog.blocks()[index].number;
        if self.prepare_compaction(number)? {
            self.rewrite_block(number, None)?;
        }
        Ok(true)
    }

    /// Removes one empty block that is not needed, or reads one for the first time; whether there was one.
    pub(super) fn drop_next_empty(&mut self) -> Result<bool> {
        let last = self.catalog.last_index();
        let empty: Vec<usize> =
            (0..last).filter(|index| self.catalog.blocks().get(*index).is_some_and(Block::is_empty)).collect();
        for index in empty {
            let is_read = |store: &Self| store.catalog.blocks().get(index).is_some_and(|it| it.tombstones.is_some());
            let was_read = is_read(self);
            if self.drop_block(index)? || (!was_read && is_read(self)) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether the next maintenance syncs what was written: for the state, or before a block is rewritten.
    pub(super) fn is_maintenance_slow(&mut self, now: Timestamp) -> bool {
        let is_unsealed = self.config.is_compressed && !self.pending.unsealed.is_empty();
        is_unsealed || self.is_checkpoint_due(now) || DeadRecords::of(self).next_due().is_some()
    }

    pub(super) fn seal(&mut self, number: u64) -> Result<()> {
        let Some(index) = self.catalog.index_of(number) else { return Ok(()) };
        if !self.config.is_compressed || index + 1 == self.catalog.blocks().len() {
            return Ok(());
        }
        self.ensure_loaded(index)?;
        let Some(block) = self.catalog.blocks().get(index).filter(|block| !block.is_damaged) else { return Ok(()) };
        let Some(content) = &block.content else { return Ok(()) };
        self.backing.seal_block(number, content.bytes())?;
        self.outdate_checkpoint();
        Ok(())
    }

    /// Makes the written state unfit if the block holds records that the state might take for live. Returns whether
    /// the block is still due, now that everything is durable.
    fn prepare_compaction(&mut self, number: u64) -> Result<bool> {
        let Some(index) = self.catalog.index_of(number) else { return Ok(false) };
        self.ensure_loaded(index)?;
        let Some(block) = self.catalog.blocks().get(index) else { return Ok(false) };
        if let Some(dead) = first_dead(block) {
            let time = block.last.time;
            LimitTombstones::of(self).write_before_block(index)?;
            self.outdate_index(dead, time)?;
            if !self.pending.tombstones.is_empty() {
                // The disk is full. Until they are durable, only the dead records may keep replaced messages away.
                self.sync_now()?;
            }
        }
        let rule = self.maintenance.rewrite_rule;
        Ok(self.catalog.blocks().iter().any(|block| block.number == number && rule.is_due(block)))
    }

    /// Rewrites a block with its live messages and the tombstones that are still needed. With `listed`, the block as a snapshot lists
    /// it, the messages stay that were live then.
    pub(super) fn rewrite_block(&mut self, number: u64, listed: Option<&Block>) -> Result<()> {
        assert!(B::IS_VOLATILE || listed.is_some() == self.is_applying(), "a replica keeps what its snapshot lists");
        let Some(index) = self.catalog.index_of(number) else { return Ok(()) };
        let Some(bytes) = self.compacted(index, listed)? else { return Ok(()) };
        let is_last = index + 1 == self.catalog.blocks().len();
        self.message_holds.keep(self.catalog.blocks(), index, &self.backing);
        self.outdate_checkpoint();
        super::remove_map(&mut self.backing, number);
        if self.config.is_compressed && !is_last {
            self.backing.seal_block(number, &bytes)?;
        } else {
            self.backing.replace_block(number, &bytes)?;
        }
        if is_last {
            self.backing.turn_to(number, bytes.len())?;
        }
        self.save_for_holds(index);
        self.catalog.adopt_compacted(&self.config.name, index, bytes, B::IS_VOLATILE);
        Ok(())
    }

    /// The plain bytes of a block without what is dead and not needed.
    fn compacted(&mut self, index: usize, listed: Option<&Block>) -> Result<Option<Vec<u8>>> {
        self.ensure_loaded(index)?;
        let needed = self.needed_tombstones(index);
        let Some(block) = self.catalog.blocks().get(index) else { return Ok(None) };
        let Some(content) = &block.content else { return Ok(None) };
        let hasher = Hasher::for_block(&self.config.name, block.number);
        let mut bytes = Vec::new();
        let kept = listed.unwrap_or(block);
        for slot in content.slots().filter(|slot| kept.is_live(slot.seq)) {
            if let Some(record) = content.record(slot) {
                record.encode(&hasher, &mut bytes);
            }
        }
        for (seq, time) in needed {
            Record::tombstone(seq, time).encode(&hasher, &mut bytes);
        }
        let last = block.last;
        // The last message may be live in the block before, if this one has nothing but tombstones.
        if last.seq == self.catalog.last().seq && !self.catalog.is_live(last.seq) && !kept.is_live(last.seq) {
            // This block may have the only record of the last sequence. Without it, a start would assign that sequence
            // again.
            last_placeholder(last, kept.is_empty()).encode(&hasher, &mut bytes);
        }
        Ok(Some(bytes))
    }

    /// Prepares a full block to be compressed by a sync. `None` if none is due.
    pub(super) fn prepare_sealing(&mut self) -> Result<Option<Rewriting>> {
        while self.config.is_compressed
            && let Some(number) = self.pending.unsealed.front().copied()
        {
            let full = self.catalog.last_index();
            if let Some(index) = self.catalog.blocks().iter().take(full).position(|block| block.number == number) {
                self.ensure_loaded(index)?;
                let content = self.catalog.blocks().get(index).filter(|block| !block.is_damaged);
                if let Some(content) = content.and_then(|block| block.content.as_ref()) {
                    return Ok(Some(Rewriting { number, bytes: content.bytes().to_vec(), kind: RewriteKind::Seal }));
                }
            }
            self.pending.unsealed.pop_front();
        }
        Ok(None)
    }

    /// Prepares the next block that is due to be rewritten by a sync; `None` if there is none. The same sync covers a
    /// tombstone that outdates the written state, which may still list the dropped records as live.
    pub(super) fn prepare_rewriting(&mut self) -> Result<Option<Rewriting>> {
        let index = loop {
            let Some(index) = DeadRecords::of(self).next_due() else { return Ok(None) };
            self.ensure_loaded(index)?;
            LimitTombstones::of(self).write_before_block(index)?;
            if !self.drop_block(index)? {
                break index;
            }
        };
        let Some(block) = self.catalog.blocks().get(index) else { return Ok(None) };
        let number = block.number;
        let time = block.last.time;
        if let Some(dead) = first_dead(block) {
            self.write_tombstone(dead, time)?;
        }
        // Reading may have shown that it is damaged.
        if !self.catalog.blocks().get(index).is_some_and(|block| self.maintenance.rewrite_rule.is_due(block)) {
            return Ok(None);
        }
        Ok(self.compacted(index, None)?.map(|bytes| Rewriting { number, bytes, kind: RewriteKind::Compact }))
    }

    /// Moves a block that a sync has rewritten into place, unless it has changed by more than removals. If that fails,
    /// the next maintenance rewrites the block itself.
    pub(super) fn put_rewritten(&mut self, is_written: bool) {
        let Some(Rewriting { number, bytes, kind }) = self.maintenance.rewriting.take().map(|it| *it) else {
            return;
        };
        let full = self.catalog.last_index();
        let Some(index) = self.catalog.blocks().iter().take(full).position(|block| block.number == number) else {
            return;
        };
        if kind == RewriteKind::Compact {
            super::remove_map(&mut self.backing, number);
            self.message_holds.keep(self.catalog.blocks(), index, &self.backing);
        }
        if !is_written || self.backing.put_staged_block(number).is_err() {
            self.maintenance.has_failed_aside = true;
            return;
        }
        self.pending.unsealed.retain(|unsealed| *unsealed != number);
        self.outdate_checkpoint();
        if kind == RewriteKind::Compact {
            self.save_for_holds(index);
            self.catalog.adopt_compacted(&self.config.name, index, bytes, B::IS_VOLATILE);
        }
    }

    /// For each file before a block, at most how many of its records the known tombstones of that block name.
    ///
    /// It compares block by block. A block can have 280,000 tombstones, and publishers would wait while each is looked up.
    pub(super) fn earlier_records(&self, index: usize) -> impl Iterator<Item = u64> {
        let catalog = &self.catalog;
        let tombstones = catalog.blocks().get(index).and_then(|block| block.tombstones.as_ref());
        tombstones.into_iter().flat_map(move |tombstones| {
            let start = tombstones.first().and_then(|seq| catalog.block_index(seq)).unwrap_or(index);
            let before = catalog.edge_before(index).seq;
            let in_retired = move |it: &RetiredBlock| tombstones.count_range(it.lowest_seq, it.last_seq.min(before));
            let in_block = move |earlier: usize| {
                let block = catalog.blocks().get(earlier)?;
                let named = tombstones.count_range(catalog.edge_before(earlier).seq + 1, block.last.seq);
                // Where the records are not known, each tombstone counts. Dropping a needed one would bring its message back.
                if named == 0 || block.is_damaged {
                    return Some(named);
                }
                Some(block.count_records(tombstones).unwrap_or(named))
            };
            self.pending.retired.iter().map(in_retired).chain((start..index).filter_map(in_block))
        })
    }

    /// Counts the tombstones that are no longer needed, in one block that only they keep from being rewritten. Returns whether there
    /// was such a block. Without this, one key that is never updated would keep all tombstones around it for ever.
    pub(super) fn count_spent_tombstones(&mut self) -> bool {
        let catalog = &self.catalog;
        let retired = &self.pending.retired;
        // A count holds until a file before its block is read, rewritten or removed.
        let mut earlier_len = 0;
        let rule = self.maintenance.rewrite_rule;
        let is_due = |block: &Block| {
            earlier_len += block.raw_len.filter(|_| block.tombstones.is_some()).unwrap_or(0);
            let is_held = rule.is_due_with(block, block.bytes);
            is_held && block.tombstones.is_some() && block.spent.files != (earlier_len, retired.len())
        };
        let Some(index) = catalog.blocks().iter().take(catalog.last_index()).position(is_due) else { return false };
        let Some((block, all)) = catalog.blocks().get(index).and_then(|it| Some((it, it.tombstones.as_ref()?))) else {
            return false;
        };
        let own_from = catalog.edge_before(index).seq + 1;
        let in_retired = retired.iter().map(|it| all.count_range(it.lowest_seq.max(own_from), it.last_seq));
        let needed: u64 = self.earlier_records(index).chain(in_retired).sum();
        // The tombstone of the last sequence is never spent: it may be the only record of that sequence.
        let spendable_to = block.last.seq.min(catalog.last().seq.saturating_sub(1));
        let count = all.count_range(0, spendable_to).saturating_sub(needed);
        let spent = SpentTombstones { count, files: (earlier_len, retired.len()) };
        self.catalog.set_spent(index, spent);
        true
    }
}

/// Finds the space that maintenance is due to free on a short disk.
pub(crate) struct DueSpace<'a, B>(&'a BlockStore<B>);

impl<'a, B: Backing> DueSpace<'a, B> {
    pub(crate) fn of(store: &'a BlockStore<B>) -> Self {
        Self(store)
    }

    /// See [`StreamStore::due_bytes`](crate::StreamStore::due_bytes).
    pub(crate) fn count_bytes(&self, room: DiskRoom) -> u64 {
        if self.0.ledger.failure().is_some() {
            return 0;
        }
        let rule = self.rule_for(room);
        let full = self.0.catalog.blocks().iter().take(self.0.catalog.last_index());
        let dead_len = |block: &Block| (block.raw_len.unwrap_or(0) as u64).saturating_sub(block.bytes);
        let in_full: u64 = full.filter(|block| rule.is_due(block)).map(dead_len).sum();
        // Only those of a replica wait for maintenance. Others go with the next sync.
        let retired = self.0.pending.retired.iter().map(|retired| retired.len);
        let in_retired: u64 = if self.0.is_applying() { retired.sum() } else { 0 };
        in_full + in_retired + self.in_last_block(rule).unwrap_or(0)
    }

    fn rule_for(&self, room: DiskRoom) -> RewriteRule {
        if B::IS_VOLATILE || room.fill == DiskFill::Roomy {
            return RewriteRule::Roomy;
        }
        // That is 4 KiB, a page. It must exceed the record that a rewrite may add, or the block would be due again.
        let freed_len_min = (self.0.config.window_len / 32).max(2 * RECORD_LEN_MIN) as u64;
        RewriteRule::Short { left_bytes: room.left_bytes, freed_len_min }
    }

    /// Returns the dead bytes of the last block, if they are enough to end it.
    ///
    /// The least is 16 KiB for each block of the stream. Blocks are never merged, so with a fixed amount, one busy key among many
    /// new ones would leave a tiny file each second.
    fn in_last_block(&self, rule: RewriteRule) -> Option<u64> {
        let RewriteRule::Short { left_bytes, freed_len_min } = rule else { return None };
        let last = self.0.catalog.blocks().back()?;
        if last.is_damaged || last.bytes > left_bytes || self.0.pending.obstacle.is_some() {
            return None;
        }
        // Only in a full block can the tombstones be counted that are still needed, so here they all count as dead.
        let len = last.raw_len.unwrap_or(self.0.backing.written_len()) as u64;
        let dead_len = len.saturating_sub(last.bytes);
        if dead_len < len / SHORT_DISK_PARTS || dead_len <= 4 * freed_len_min * self.0.catalog.blocks().len() as u64 {
            return None;
        }
        Some(dead_len)
    }
}

/// The lengths of so many blocks are looked up in one step.
const MEASURED_MAX: usize = 256;

/// Finds the blocks that the [`RewriteRule`] of a store makes due.
pub(crate) struct DeadRecords<'a, B>(&'a mut BlockStore<B>);

impl<'a, B: Backing> DeadRecords<'a, B> {
    pub(crate) fn of(store: &'a mut BlockStore<B>) -> Self {
        Self(store)
    }

    /// See [`StreamStore::set_disk_room`](crate::StreamStore::set_disk_room).
    pub(crate) fn set_disk_room(&mut self, room: DiskRoom) {
        self.0.maintenance.rewrite_rule = DueSpace::of(self.0).rule_for(room);
    }

    /// Returns the index of the full block that is rewritten next.
    pub(super) fn next_due(&self) -> Option<usize> {
        let catalog = &self.0.catalog;
        let rule = self.0.maintenance.rewrite_rule;
        let due = catalog.blocks().iter().take(catalog.last_index()).filter(|block| rule.is_due(block));
        catalog.index_of(rule.first_of(due)?.number)
    }

    /// Looks up the lengths of full blocks that have not been read since the start. Returns whether there were any.
    ///
    /// The written state has only their live bytes. Blocks that were due before the start would otherwise stay until the scrub.
    pub(super) fn measure_next(&mut self) -> bool {
        let BlockStore { catalog, backing, maintenance, config, .. } = &mut *self.0;
        let full = catalog.blocks().iter().take(catalog.last_index()).enumerate();
        let unmeasured =
            full.filter(|(_, block)| block.raw_len.is_none() && block.number >= maintenance.measured_below);
        let next = Vec::from_iter(unmeasured.map(|(index, block)| (index, block.number)).take(MEASURED_MAX));
        for &(index, number) in &next {
            maintenance.measured_below = number + 1;
            let len = if config.is_compressed { backing.plain_len(number) } else { backing.stored_len(number) };
            // The first read of the block reports a failure. Only that read corrects a length which is not plausible.
            if let Ok(len) = len
                && (catalog.blocks()[index].bytes..=BLOCK_LEN_MAX as u64).contains(&len)
            {
                catalog.set_raw_len(index, len as usize);
            }
        }
        !next.is_empty()
    }

    /// Ends the last block on a short disk, if enough of it is dead. Returns whether it did.
    pub(super) fn end_last_block(&mut self) -> Result<bool> {
        let store = &mut *self.0;
        if DueSpace::of(store).in_last_block(store.maintenance.rewrite_rule).is_none() {
            return Ok(false);
        }
        store.reader().ensure_appendable()?;
        store.rotate()?;
        Ok(true)
    }
}

/// A block that a sync rewrites.
#[derive(Debug)]
pub(super) struct Rewriting {
    pub(super) number: u64,
    /// Its plain bytes.
    pub(super) bytes: Vec<u8>,
    kind: RewriteKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RewriteKind {
    /// Only the form of the file changes, so its map and the holds are not affected.
    Seal,
    /// The block loses its dead records.
    Compact,
}

/// The first removed message that still has a record in a loaded block.
fn first_dead(block: &Block) -> Option<u64> {
    block.content.as_ref()?.slots().map(|slot| slot.seq).find(|seq| !block.is_live(*seq))
}

/// The record that keeps a stream's last sequence used after its message was removed. nats-server takes a block to end
/// with its last record that is not a tombstone, and counts deletions after that twice. In a block without messages, it
/// looks for a tombstone.
pub(super) const fn last_placeholder(last: Edge, is_block_empty: bool) -> Record<'static> {
    if is_block_empty { Record::tombstone(last.seq, last.time) } else { Record::skip(last.seq, last.time) }
}
