//! Taking messages out: tombstones, secure erasure, and blocks that become empty.

use std::time::Duration;

use clock::Timestamp;
use store_format::checksum::Hasher;
use store_format::record::{RECORD_LEN_MIN, Record, RecordKind};
use store_scan::block_scan::Edge;

use super::compaction::last_placeholder;
use super::dead_record::DeadRecord;
use super::enforcement::Enforcer;
use super::limit_tombstones::{LimitTombstones, RemovedBy};
use super::{Backing, Block, BlockStore, RetiredBlock};
use crate::error::{Error, Result};
use crate::ledger::Position;
use crate::removed_ids::RemovedIds;
use crate::state::Removal;

impl<B: Backing> BlockStore<B> {
    /// Removes a message; `None` if there is none with this sequence. An erasure still overwrites the record of one that was
    /// removed before.
    ///
    /// With a full disk the message is gone from memory at once, and the position becomes durable when space returns. A request
    /// calls [`StreamStore::check_removal`](crate::StreamStore::check_removal) first.
    ///
    /// # Errors
    /// The disk fails while the block is read, [`Error::Overdue`], or the store is poisoned: the message stays. To erase, it is deleted
    /// first; if overwriting fails then, or is refused by [`Error::Damaged`], it is deleted but its bytes are there.
    pub fn remove(&mut self, seq: u64, how: Removal) -> Result<Option<Position>> {
        self.ledger.check_healthy()?;
        if seq <= self.visible_last() {
            Enforcer::of(self).check_current()?;
        }
        let Some(index) = self.catalog.live_index(seq) else {
            if let Some(snapshots) = &mut self.snapshots {
                snapshots.repair.remove_missing(seq, seq);
            }
            if how == Removal::Erase {
                self.message_holds.erase(seq);
                if let Some(record) = DeadRecord::find(self, seq)? {
                    record.erase()?;
                }
            }
            return Ok(None);
        };
        let number = self.catalog.blocks().get(index).map_or(0, |block| block.number);
        let before = self.catalog.msgs();
        self.remove_with_tombstone(RemovedBy::Other, index, seq)?;
        // Reading its block may have shown that it is damaged.
        if let Some(snapshots) = &mut self.snapshots {
            snapshots.repair.remove_missing(seq, seq);
        }
        if self.catalog.msgs() == before {
            return Ok(None);
        }
        if how == Removal::Erase {
            self.message_holds.erase(seq);
        }
        let position = self.change()?;
        if how == Removal::Erase
            && let Some(snapshots) = self.snapshots.as_mut().filter(|_| !B::IS_VOLATILE)
        {
            snapshots.schedule_erasure(number, position);
            return Ok(Some(position));
        }
        if how == Removal::Erase {
            self.erase(number, &[seq])?;
        }
        Ok(Some(position))
    }

    /// See [`StreamStore::erase_together`](crate::StreamStore::erase_together).
    pub(crate) fn erase_together(&mut self, seqs: &[u64]) -> Result<Option<Position>> {
        assert!(!self.is_applying(), "a replica erases after its next snapshot");
        let Some(index) = seqs.first().and_then(|seq| self.catalog.live_index(*seq)) else { return Ok(None) };
        assert!(seqs.iter().all(|seq| self.catalog.live_index(*seq) == Some(index)), "they are in one block");
        let blocks = self.catalog.blocks();
        let number = blocks[index].number;
        let ends_block = index + 1 < blocks.len() && blocks[index].msgs() == seqs.len() as u64;
        if ends_block && let [others @ .., last] = seqs {
            // The file goes with its last message, and nothing could be overwritten then. A power cut may bring it back.
            let position = self.erase_together(others)?;
            return Ok(self.remove(*last, Removal::Erase)?.or(position));
        }
        let removed = seqs.iter().try_for_each(|seq| self.remove(*seq, Removal::Tombstone).map(drop));
        // Those before a failure are erased all the same, since no later request could do that.
        let gone: Vec<u64> = seqs.iter().copied().filter(|seq| !self.catalog.is_live(*seq)).collect();
        for seq in &gone {
            self.message_holds.erase(*seq);
        }
        let position = self.ledger.assigned();
        if !gone.is_empty() {
            self.erase(number, &gone)?;
        }
        removed?;
        Ok(Some(position))
    }

    /// Overwrites the records of removed messages in one block with noise, durably.
    ///
    /// The tombstone is synced first. Without it, a crash during the overwrite would leave an invalid record of a
    /// message that still counts as live, and the next start would report a loss. It also outdates the written state,
    /// which lists the message. And the tombstones before it keep away the values that the message has replaced.
    pub(super) fn erase(&mut self, number: u64, seqs: &[u64]) -> Result<()> {
        if !B::IS_VOLATILE {
            self.sync_now()?;
        }
        self.backing.wipe_copies(number)?;
        // A block that went with its last message takes the bytes along.
        let Some(index) = self.catalog.index_of(number) else { return Ok(()) };
        self.ensure_loaded(index)?;
        let Some(block) = self.catalog.blocks().get(index) else { return Ok(()) };
        if block.is_damaged {
            return Err(Error::Damaged { number });
        }
        let Some(content) = &block.content else { return Ok(()) };
        let mut records = Vec::new();
        for (seq, slot) in seqs.iter().filter_map(|seq| Some((*seq, content.slot(*seq)?))) {
            let mut noise = vec![0; (slot.len() as usize).saturating_sub(RECORD_LEN_MIN)];
            clock::Rng::secret_bytes(&mut noise);
            let record = Record { kind: RecordKind::Erased, payload: &noise, ..Record::skip(seq, Timestamp::EPOCH) };
            let mut erased = Vec::new();
            if B::IS_VOLATILE {
                record.encode_unsummed(&mut erased);
            } else {
                record.encode(&Hasher::for_block(&self.config.name, number), &mut erased);
            }
            records.push((slot.offset(), seq, erased));
        }
        if records.is_empty() {
            return Ok(());
        }
        records.sort_unstable();
        if self.maintenance.rewriting.as_ref().is_some_and(|rewriting| rewriting.number == number) {
            // It would bring the message back.
            self.maintenance.rewriting = None;
        }
        let parts: Vec<(usize, &[u8])> =
            records.iter().map(|(offset, _, erased)| (*offset, erased.as_slice())).collect();
        let is_full = index + 1 < self.catalog.blocks().len();
        super::remove_map(&mut self.backing, number);
        if !self.backing.overwrite(number, &parts)? {
            let mut bytes = content.bytes().to_vec();
            for (offset, erased) in parts {
                if let Some(target) = bytes.get_mut(offset..offset + erased.len()) {
                    target.copy_from_slice(erased);
                }
            }
            self.backing.replace_block(number, &bytes)?;
            if is_full {
                self.pending.unsealed.push_back(number);
            }
        }
        self.save_for_holds(index);
        for (_, seq, erased) in &records {
            self.catalog.overwrite(index, *seq, erased);
        }
        if let Some(plain) = self.catalog.blocks().get(index).and_then(Block::intact_bytes) {
            self.backing.renew_lengths(number, plain);
        }
        Ok(())
    }

    /// Removes a message and writes a tombstone. Its record stays in the block, so a start that rebuilds the catalog
    /// from the blocks would otherwise bring it back.
    pub(super) fn remove_with_tombstone(&mut self, removed_by: RemovedBy, index: usize, seq: u64) -> Result<()> {
        LimitTombstones::of(self).write()?;
        let Some(time) = self.take_out(index, seq)? else { return Ok(()) };
        self.write_tombstone_for(removed_by, seq, time)?;
        self.drop_if_empty(seq)
    }

    /// Removes the oldest message for a limit, without a tombstone: after a crash, the same limit removes it again. It
    /// stays in `removed_by_limits` until its block is removed or [`LimitTombstones::write`] runs.
    pub(super) fn remove_by_limit(&mut self, index: usize, seq: u64) -> Result<()> {
        if self.take_out(index, seq)?.is_some() && !B::IS_VOLATILE {
            self.pending.removed_by_limits.insert(seq);
        }
        self.drop_if_empty(seq)
    }

    /// Outdates the written state durably, before a block other than the last one changes. `dead` is a deleted
    /// sequence.
    ///
    /// A start trusts the state if the last block still ends as the state says. If only an earlier block changed, it
    /// would trust a state that lists records which no longer exist, and report them as lost. A redundant tombstone
    /// changes the last block. Its time differs with its place: the state may end with another tombstone of that sequence,
    /// and would fit again if both had the same checksum, although messages lie between them.
    pub(super) fn outdate_index(&mut self, dead: u64, time: Timestamp) -> Result<()> {
        if B::IS_VOLATILE {
            return Ok(());
        }
        // The tombstone of the last sequence may be all that has its time, and no message follows it.
        let is_exact = self.is_applying() || dead >= self.catalog.last().seq;
        let place =
            self.catalog.tail().map_or(self.backing.written_len(), |(offset, tail)| offset + tail.bytes().len());
        self.write_tombstone(dead, if is_exact { time } else { time + Duration::from_nanos(place as u64) })?;
        if self.is_applying() {
            // There is no written state.
            return Ok(());
        }
        match self.sync_files() {
            // No space to say so, and some is about to be freed: without the state the blocks alone are asked.
            Err(Error::Disk(error)) if error.is_disk_full() => self.backing.remove_state(),
            synced => synced.map(drop),
        }
    }

    /// Removes a live message from the catalog; returns its time, or `None` if it turns out that there is none.
    pub(super) fn take_out(&mut self, index: usize, seq: u64) -> Result<Option<Timestamp>> {
        let may_count =
            |ids: &RemovedIds| self.catalog.blocks().get(index).is_some_and(|it| ids.may_count(seq, it.last));
        let needs_id = self.removed_ids.as_deref().is_some_and(may_count);
        let id = if needs_id { self.reader().read_record(seq, RemovedIds::id_of)?.flatten() } else { None };
        let Some((time, len)) = self.reader().take_out(index, seq)? else { return Ok(None) };
        if let Some(ids) = &mut self.removed_ids {
            ids.add(id);
        }
        self.usage.removed(seq, self.catalog.removed_subject(), len);
        self.side.remove(seq);
        self.ledger.record_removed(seq);
        Ok(Some(time))
    }

    /// Writes a tombstone, or leaves it pending if the last block cannot take it. Its message has left the catalog already.
    pub(super) fn write_tombstone(&mut self, seq: u64, time: Timestamp) -> Result<()> {
        self.write_tombstone_for(RemovedBy::Other, seq, time)
    }

    pub(super) fn write_tombstone_for(&mut self, removed_by: RemovedBy, seq: u64, time: Timestamp) -> Result<()> {
        if B::IS_VOLATILE {
            return Ok(());
        }
        if self.pending.obstacle.is_some() && !self.pending.tombstones.is_empty() {
            self.pending.tombstones.push_back((seq, time));
            return Ok(());
        }
        match self.prepare_tail(RECORD_LEN_MIN) {
            Ok(()) => {
                LimitTombstones::of(self).keep_order(removed_by)?;
                self.catalog.push_placeholder(&self.config.name, &Record::tombstone(seq, time));
            }
            Err(error) if error.is_disk_full() || !self.is_applying() => self.pending.tombstones.push_back((seq, time)),
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Writes the tombstones that are pending.
    pub(super) fn write_pending_tombstones(&mut self) -> Result<()> {
        while let Some((seq, time)) = self.pending.tombstones.front().copied() {
            self.prepare_tail(RECORD_LEN_MIN)?;
            let is_last_and_gone = seq == self.catalog.last().seq && !self.is_on_disk(seq);
            let record = match self.catalog.blocks().back() {
                Some(block) if is_last_and_gone => last_placeholder(Edge { seq, time }, block.is_empty()),
                Some(_) | None => Record::tombstone(seq, time),
            };
            self.catalog.push_placeholder(&self.config.name, &record);
            self.pending.tombstones.pop_front();
        }
        Ok(())
    }

    /// Removes a block from the catalog if nothing in it is live or needed and it is not the last.
    pub(super) fn drop_if_empty(&mut self, seq: u64) -> Result<()> {
        let is_empty = |index: &usize| self.catalog.blocks().get(*index).is_some_and(Block::is_empty);
        let Some(mut index) = self.catalog.block_index(seq).filter(is_empty) else { return Ok(()) };
        // The blocks that it would wait for go first. Maintenance could fall behind a busy stream.
        while index > 0 && LimitTombstones::of(self).rely_on_block(index) && self.drop_block(0).unwrap_or(false) {
            index -= 1;
        }
        match self.drop_block(index) {
            Err(error) if self.is_applying() => Err(error),
            // The removal that has emptied it has succeeded. The failed read is reported, and maintenance tries again.
            Ok(_) | Err(_) => Ok(()),
        }
    }

    /// As [`BlockStore::drop_if_empty`], by the block's place; returns whether the block went.
    pub(super) fn drop_block(&mut self, index: usize) -> Result<bool> {
        let is_last = index + 1 == self.catalog.blocks().len();
        let Some(block) = self.catalog.blocks().get(index) else { return Ok(false) };
        // The bytes of a damaged block are kept: they may be all that is left of something.
        if is_last || !block.is_empty() || block.is_damaged || self.missing().is_some() {
            return Ok(false);
        }
        // Maintenance asks again and again about the blocks that a large removal has filled with tombstones.
        if self.names_earlier_record(index) {
            return Ok(false);
        }
        let is_unread = block.records.is_none();
        // The first block goes within two syncs. Tombstones for its messages would hold up the block that gets them, and so on for ever.
        if LimitTombstones::of(self).rely_on_block(index) && !self.needed_tombstones(0).is_empty() {
            return Ok(false);
        }
        if is_unread {
            self.ensure_loaded(index)?;
        }
        if !self.needed_tombstones(index).is_empty() || self.missing().is_some() {
            return Ok(false);
        }
        if self.catalog.blocks().get(index).is_some_and(|block| block.last.seq == self.catalog.last().seq)
            && !self.catalog.is_live(self.catalog.last().seq)
        {
            // This block may have the only record of the last sequence. Without it, a start would assign that sequence
            // again.
            self.write_tombstone(self.catalog.last().seq, self.catalog.last().time)?;
        }
        // The high-water mark accounts for the blocks before the first message. A block without records ends where the one
        // before does, which may be at that message.
        let is_inner = |block: &&Block| self.catalog.first().seq <= block.last.seq && !self.is_applying();
        if let Some(number) = self.catalog.blocks().get(index).filter(is_inner).map(|block| block.number) {
            // If not even an overwrite fits on the disk, the room matters more than a false report.
            let blocks = &mut self.catalog.blocks().iter().map(|block| block.number);
            let failure = self.backing.record_emptied(number, blocks).err().filter(|error| !error.is_disk_full());
            if self.lost.record_block_removal(failure.map(|error| error.to_string())) {
                // Maintenance tries again.
                return Ok(false);
            }
        }
        self.retire_block(index);
        Ok(true)
    }

    /// Removes a block from the catalog. Its file stays until that change is durable.
    ///
    /// The messages that pushed this block out, and the tombstones that replace its own, may not be synced yet. If the
    /// file went first, a power cut could lose both the old messages and the new ones.
    pub(super) fn retire_block(&mut self, index: usize) {
        self.message_holds.keep(self.catalog.blocks(), index, &self.backing);
        self.save_for_holds(index);
        if let Some(block) = self.catalog.remove_block(index) {
            assert!(block.is_empty() || self.is_applying(), "the file has no live message");
            if self.high_water.first_block().is_some_and(|number| self.catalog.index_of(number).is_none()) {
                // The next start would report the block as lost. After a purge on a full disk, the mark still names an earlier one.
                self.record_high_water(false);
            }
            if self.high_water.may_name_block() {
                // The sync that allows the removal also covers the mark, which may have moved on when the block became empty.
                self.backing.sync_high_water();
            }
            let lowest_seq = block.lowest_record().unwrap_or(u64::MAX);
            let position = self.ledger.assign();
            let number = block.number;
            let last_seq = block.last.seq;
            let len = block.raw_len.unwrap_or(0) as u64;
            let retired = RetiredBlock { number, lowest_seq, last_seq, len, position, is_removed: false };
            self.pending.retired.push_back(retired);
            if self.is_applying() {
                // A replica never recovers from its blocks alone, so nothing in this one needs a tombstone.
                self.pending.removed_by_limits.remove_range(lowest_seq, last_seq);
                self.pending.expired.remove_range(lowest_seq, last_seq);
            }
        }
    }

    /// The tombstones of a block that has been read that must outlive it.
    ///
    /// A tombstone may be in a later block than its message. If it went with its block while the message's record is
    /// still in a file, the next start from the blocks would bring the message back. A tombstone of the last sequence
    /// keeps that sequence used.
    pub(super) fn needed_tombstones(&self, index: usize) -> Vec<(u64, Timestamp)> {
        let Some(block) = self.catalog.blocks().get(index) else { return Vec::new() };
        let Some(tombstones) = &block.tombstones else { return Vec::new() };
        let from = if self.names_earlier_record(index) { 0 } else { self.catalog.edge_before(index).seq + 1 };
        // What lies in the block itself goes with it.
        let is_needed = |seq: u64| {
            seq >= from && block.has_record(seq) != Some(true) && self.is_on_disk(seq) || seq == self.catalog.last().seq
        };
        let needed = tombstones.iter().filter(|seq| is_needed(*seq));
        needed.map(|seq| (seq, block.last.time)).collect()
    }

    /// Whether the record of a message, live or not, may still be in some file.
    fn is_on_disk(&self, seq: u64) -> bool {
        if self.pending.retired.iter().any(|retired| retired.lowest_seq <= seq && seq <= retired.last_seq) {
            return true;
        }
        let Some(block) = self.catalog.block_index(seq).and_then(|index| self.catalog.blocks().get(index)) else {
            return false;
        };
        block.is_damaged || block.has_record(seq) != Some(false)
    }

    /// Whether [`BlockStore::is_on_disk`] holds for a known tombstone of a block that names a sequence before it.
    fn names_earlier_record(&self, index: usize) -> bool {
        self.earlier_records(index).any(|count| count > 0)
    }
}
