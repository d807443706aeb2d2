//! [`HighWaterWriter`]: decides when the high-water mark is written, and what it contains.
//!
//! The blocks alone cannot show that their end is missing. If the last file was cut or deleted, the store would start with an
//! earlier sequence, report no loss, and assign the lost sequences again; consumers that had passed them would skip the new
//! messages. The mark is in another directory and records the last durable sequence and the first block. It may lag behind the
//! blocks, but must never claim more than they have: that would be reported as a loss.
//!
//! The mark lags so that it costs messages no sync. The price is that after a kill, a block that is cut within its last
//! 1,024 messages may go unnoticed. The mark is synced before the first block is removed, which costs a purge one more
//! sync.
//!
//! A start ignores the mark if none of the files that it names exists, or if a newer message has a lower sequence.
//! Another server has then continued the stream.

use store_format::high_water::{ANCHORS_MAX, HighWater};
use store_scan::consumer::Durability;

use super::{Backing, BlockStore, Catalog};
use crate::error::Result;
use crate::ledger::Ledger;

/// The contents of the latest high-water mark that decide when the next one is needed.
#[derive(Debug, Default)]
pub(super) struct HighWaterWriter {
    /// The last sequence in the mark.
    seq: u64,
    /// The number of the first block with messages in the mark; 0 if it names none.
    first_block: u64,
    /// Whether the mark that a power cut would leave may name a first block, even if the latest one does not.
    may_name_block: bool,
    /// Whether the latest mark could not be written.
    has_failed: bool,
    /// Whether the file may name a block that has gone, because it could be neither written nor removed.
    is_outdated: bool,
    /// The sequence below which blocks are being purged.
    purging_below: u64,
    /// Up to this sequence, every sync is followed by a mark.
    followed_seq: u64,
}

impl HighWaterWriter {
    /// Whether the durable sequence has advanced by `interval`. A younger stream only has to double, so that its first message
    /// is recorded at once.
    pub(super) fn is_due(&self, durable_seq: u64, interval: u64) -> bool {
        let step = if self.seq < self.followed_seq { 1 } else { self.seq.clamp(1, interval.max(1)) };
        durable_seq >= self.seq.saturating_add(step)
    }

    /// Makes a mark due as soon as this sequence is durable.
    pub(super) fn follow_up_to(&mut self, seq: u64) {
        self.followed_seq = seq;
    }

    pub(super) fn is_behind(&self, durable_seq: u64) -> bool {
        durable_seq > self.seq || self.has_failed
    }

    /// The block whose absence the next start would report as a loss.
    pub(super) fn first_block(&self) -> Option<u64> {
        (self.first_block > 0).then_some(self.first_block)
    }

    /// Whether the latest mark must be synced before the file of a block is removed.
    pub(super) fn may_name_block(&self) -> bool {
        self.may_name_block
    }

    /// Makes the next marks announce a purge, which a start then finishes. 0 ends that.
    pub(super) fn set_purging_below(&mut self, seq: u64) {
        self.purging_below = seq;
    }

    /// Removes the mark durably, before the last sequence goes back. No other one is due until [`HighWaterWriter::restart`].
    pub(super) fn pause(&mut self, backing: &mut impl Backing) -> Result<()> {
        *self = Self { seq: u64::MAX, ..Self::default() };
        backing.forget_high_water()
    }

    /// Makes a mark due with the next durable message.
    pub(super) fn restart(&mut self) {
        self.seq = 0;
    }

    /// Writes a mark. If that fails and the earlier one names a block that is about to go, it removes that one.
    fn write(
        &mut self,
        backing: &mut impl Backing,
        catalog: &Catalog,
        ledger: &Ledger,
        is_lazy: bool,
        is_synced: bool,
    ) -> Result<()> {
        let blocks = catalog.blocks();
        let seq = self.seq;
        debug_assert!(seq <= catalog.last().seq);
        // The next start recognises the store by these files.
        let mut anchors: Vec<u64> = blocks.iter().rev().take(ANCHORS_MAX - 1).map(|block| block.number).collect();
        let first = blocks.front().map(|block| block.number).filter(|number| !anchors.contains(number));
        anchors.extend(first);
        // Without syncs, a power cut may leave a mark that names a block which was removed later.
        let first = blocks.iter().find(|block| !block.is_empty()).map(|block| (block.number, block.first.seq));
        // Nor does it name a block that the announced purge removes. On a full disk, no later mark may be synced for a long time.
        let first = first.filter(|(_, first_seq)| !is_lazy && (self.purging_below..=seq).contains(first_seq));
        let first_block = first.map_or(0, |(number, _)| number);
        let allows_removal = self.may_name_block && (is_synced || self.is_outdated || first_block != self.first_block);
        self.first_block = first_block;
        let time = catalog.visible_edges(ledger).1.time;
        let purging_below = self.purging_below;
        let mark = HighWater { seq, time, first, purging_below, ..HighWater::default() };
        self.may_name_block |= first_block > 0;
        let mut written = Ok(());
        if allows_removal {
            // The file has two slots, and a start falls back to the older one if a later write is torn. That one would still
            // name the block that is about to be removed, and the start would report it as lost. So this mark fills both.
            written = backing.record_high_water(mark.clone(), &anchors, false);
        }
        let written = written.and(backing.record_high_water(mark, &anchors, is_synced));
        self.has_failed = written.is_err();
        self.is_outdated = self.has_failed && allows_removal;
        if self.is_outdated {
            backing.forget_high_water()?;
            self.is_outdated = false;
            self.may_name_block = false;
        } else if is_synced {
            self.may_name_block = first_block > 0;
        }
        written
    }
}

impl<B: Backing> BlockStore<B> {
    /// Writes the high-water mark for the last durable sequence.
    pub(super) fn record_high_water(&mut self, is_synced: bool) {
        self.high_water.seq = self.visible_last();
        // A replica is cut back to its last snapshot at the next start, which a mark would report as a loss.
        if B::IS_VOLATILE || self.high_water.seq == 0 || self.is_applying() {
            return;
        }
        let is_lazy = self.config.durability == Durability::Written;
        let written = self.high_water.write(&mut self.backing, &self.catalog, &self.ledger, is_lazy, is_synced);
        // The messages do not depend on the mark, so the store continues. A full disk has its own report.
        let failure = written.err().filter(|error| !error.is_disk_full()).map(|error| error.to_string());
        // Any change allocates the record of losses.
        if self.lost.mark_failure != failure {
            self.lost.mark_failure = failure;
        }
    }

    /// Continues from the mark that a start has found, and finishes a purge that a crash has interrupted. Without one that counts,
    /// the file is removed: it may be that of another store.
    pub(crate) fn resume_high_water(&mut self, mark: Option<&HighWater>) -> Result<()> {
        let Some(mark) = mark else {
            let _ = self.backing.forget_high_water();
            return Ok(());
        };
        self.high_water.seq = mark.seq;
        self.high_water.may_name_block = self.config.durability == Durability::Synced || mark.first.is_some();
        self.finish_purge(mark.purging_below)?;
        if let Some((number, _)) = mark.first.filter(|(number, _)| *number > 0) {
            self.high_water.first_block = number;
            if self.catalog.index_of(number).is_none() {
                // A missing first block is reported only once.
                self.record_high_water(false);
            }
        }
        Ok(())
    }

    /// Ends the announcement of a purge whose files are gone for good. A start would otherwise repeat it on files that an operator has
    /// restored.
    pub(super) fn end_purge(&mut self) {
        if std::mem::take(&mut self.high_water.purging_below) > 0 {
            self.record_high_water(true);
        }
    }
}
