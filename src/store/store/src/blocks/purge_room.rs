//! Purges on a full disk: files that go whole free space for the tombstones of the rest; what needs more is refused.

use store_scan::block_scan::Edge;
use store_scan::filter::Filter;

use super::full_disk::FullDisk;
use super::{Backing, BlockStore};
use crate::error::Result;
use crate::state::{Purge, Purged};

/// Messages of one block, which is known by its number.
type Share = (u64, Vec<u64>);

impl<B: Backing> BlockStore<B> {
    /// As [`BlockStore::purge`], for a client that can receive the error that the disk is full.
    ///
    /// Each message that leaves a block in which others stay needs a tombstone. Where there is no room for these, blocks that go whole
    /// are removed first. If this doesn't free enough either, nothing changes.
    ///
    /// # Errors
    /// As [`BlockStore::purge`], and the disk is full.
    pub fn purge_on_request(&mut self, what: &Purge) -> Result<Purged> {
        self.ledger.check_healthy()?;
        let before = self.catalog.msgs();
        let first = match what {
            _ if B::IS_VOLATILE || self.is_applying() => None,
            Purge::All | Purge::Below(_) => Some(self.catalog.first().seq),
            Purge::Matching { filter, below: Some(below) } => self.first_purged(filter, below.saturating_sub(1))?,
            Purge::Matching { filter, below: None } | Purge::Keeping { filter, .. } => {
                self.first_purged(filter, u64::MAX)?
            }
        };
        let time = self.catalog.last().time;
        match what {
            Purge::Matching { filter, .. } | Purge::Keeping { filter, .. } if !B::IS_VOLATILE => {
                self.find_room(filter, self.extent(what))?;
            }
            // Others remove whole blocks by themselves.
            Purge::Below(seq) if !B::IS_VOLATILE && self.is_within_first_block(*seq) => {
                self.find_room(&Filter::all(), self.extent(what))?;
            }
            Purge::Below(seq) if !B::IS_VOLATILE && !self.is_applying() && *seq <= self.catalog.last().seq => {
                FullDisk::of(self).check_purge_below(*seq)?;
            }
            Purge::All | Purge::Below(_) | Purge::Matching { .. } | Purge::Keeping { .. } => {}
        }
        if !matches!(what, Purge::All) && !self.pending.expired.is_empty() {
            // If the clock is set back, a crash would bring back messages that had expired before the purge.
            self.write_expiry_tombstones()?;
        }
        let purged = self.purge(what)?;
        if let Some(seq) = first.filter(|seq| before > self.catalog.msgs() && !self.catalog.is_live(*seq)) {
            self.lost.add_purged(purged.position, Edge { seq, time });
        }
        // The files of emptied blocks go with the next sync. Their messages must not outlast them in the journal.
        for retired in &self.pending.retired {
            self.backing.wipe_copies(retired.number)?;
        }
        Ok(Purged { msgs: before - self.catalog.msgs(), ..purged })
    }

    /// Returns the first message up to a sequence that a purge by subject finds. It reads no other block than the purge.
    fn first_purged(&mut self, filter: &Filter, to: u64) -> Result<Option<u64>> {
        if let Some(seq) = filter.literal().and_then(|subject| self.catalog.subjects().get(subject)?.only_seq()) {
            return Ok(Some(seq));
        }
        let from = self.catalog.purge_start(filter);
        self.reader().first_match(std::slice::from_ref(filter), from, to)
    }

    fn is_within_first_block(&self, seq: u64) -> bool {
        seq <= self.catalog.last().seq && self.catalog.blocks().front().is_some_and(|block| seq <= block.last.seq)
    }

    /// Makes sure that there is room for the tombstones of a purge, which removes messages up to a sequence and up to a number.
    fn find_room(&mut self, filter: &Filter, (to, count_max): (u64, u64)) -> Result<()> {
        // Their tombstones are written too.
        let expired = self.pending.expired.len();
        // The total of a wildcard takes a pass over its subjects, which each step of a purge would repeat.
        if filter.literal().is_none() && !filter.is_all() && to < self.catalog.last().seq {
            let span = (to + 1).saturating_sub(self.catalog.purge_start(filter));
            let count = span.min(self.catalog.msgs());
            if FullDisk::of(self).check_room(count + expired).is_ok() {
                return Ok(());
            }
        }
        let total = self.catalog.durable_total(std::slice::from_ref(filter), &self.ledger);
        if total.min(count_max) == 0 {
            return FullDisk::of(self).check_empty_purge();
        }
        match FullDisk::of(self).check_room(total.min(count_max) + expired) {
            Err(error) if error.is_disk_full() => {}
            checked => return checked,
        }
        let shares = self.shares(filter, to, count_max)?;
        let count: u64 = shares.iter().map(|(_, seqs)| seqs.len() as u64).sum();
        if count == 0 {
            return FullDisk::of(self).check_empty_purge();
        }
        if count == self.catalog.msgs() {
            shares.iter().try_for_each(|share| self.take_share_out(share))?;
            return self.purge_all(self.catalog.last());
        }
        let mut whole = Vec::new();
        let mut freed = 0;
        let mut tombstones = 0;
        let may_be_inner = FullDisk::of(self).may_remove_inner_block();
        for share in shares {
            let is_leading = self.catalog.index_of(share.0) == Some(whole.len());
            if (is_leading || may_be_inner) && self.goes_whole(&share)? {
                freed += self.backing.stored_len(share.0)?;
                whole.push(share);
            } else {
                tombstones += share.1.len() as u64;
            }
        }
        if freed < FullDisk::of(self).needed_len(tombstones + expired) {
            // Only part of the filter's messages may be wanted, so that there is room after all.
            return FullDisk::of(self).check_room(count + expired);
        }
        // The state would take the blocks for lost.
        self.outdate_checkpoint();
        self.backing.remove_state()?;
        whole.iter().try_for_each(|share| self.take_share_out(share))?;
        // It names the first block, which may be one of these.
        self.record_high_water(true);
        for share in &whole {
            let index = self.catalog.index_of(share.0);
            index.map_or(Ok(()), |index| self.discard_block(index))?;
        }
        self.pending.obstacle = None;
        Ok(())
    }

    /// What a purge removes, block by block.
    fn shares(&mut self, filter: &Filter, to: u64, count_max: u64) -> Result<Vec<Share>> {
        let filters = std::slice::from_ref(filter);
        let mut shares = Vec::new();
        let mut left = usize::try_from(count_max).unwrap_or(usize::MAX);
        let mut next = self.catalog.next_block_with(filters, 0, to);
        while let Some(index) = next {
            let number = self.catalog.blocks().get(index).map_or(0, |block| block.number);
            let mut seqs = self.reader().matches_in(index, filters, to)?;
            seqs.truncate(left);
            left -= seqs.len();
            if !seqs.is_empty() {
                shares.push((number, seqs));
            }
            next = self.catalog.next_block_with(filters, index + 1, to);
        }
        Ok(shares)
    }

    /// Whether nothing in a block is live or needed without these messages.
    fn goes_whole(&mut self, (number, seqs): &Share) -> Result<bool> {
        let Some(index) = self.catalog.index_of(*number) else { return Ok(false) };
        // Its tombstones are only known then.
        self.ensure_loaded(index)?;
        let Some(block) = self.catalog.blocks().get(index) else { return Ok(false) };
        // The last sequence must not be forgotten.
        let is_last = index + 1 == self.catalog.blocks().len() || block.last.seq == self.catalog.last().seq;
        let has_others = is_last || block.is_damaged || block.msgs() != seqs.len() as u64;
        Ok(!has_others && self.needed_tombstones(index).is_empty())
    }

    fn take_share_out(&mut self, (_, seqs): &Share) -> Result<()> {
        for seq in seqs {
            if let Some(index) = self.catalog.live_index(*seq) {
                self.take_out(index, *seq)?;
            }
        }
        Ok(())
    }
}
