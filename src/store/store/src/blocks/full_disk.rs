//! A disk that has no room: messages are taken back, and removals get by without space for their tombstones.
//!
//! A request asks for room first, and changes nothing without it. Limits, expiry and acknowledgements cannot wait, so their
//! tombstones stay in memory. The blocks that they empty would wait for those, and those for the space of the blocks. So these
//! blocks go first.

use store_format::record::RECORD_LEN_MIN;
use store_scan::block_scan::Edge;

use super::catalog::tombstones_len;
use super::{Backing, BlockStore};
use crate::error::{Error, Result};
use crate::state::Removal;

/// Decides what a store gives up and may remove when its disk is full.
pub(crate) struct FullDisk<'a, B>(&'a mut BlockStore<B>);

impl<'a, B: Backing> FullDisk<'a, B> {
    pub(crate) fn of(store: &'a mut BlockStore<B>) -> Self {
        Self(store)
    }

    /// Returns the space that `count` more tombstones need, with all that has to be written before them.
    pub(super) fn needed_len(&self, count: u64) -> u64 {
        let BlockStore { pending, catalog, backing, .. } = &*self.0;
        let waiting = pending.tombstones.len() as u64 + pending.removed_by_limits.len();
        let unwritten = catalog.unwritten_bytes(backing.written_len()).len() as u64;
        tombstones_len(count.saturating_add(waiting)).saturating_add(unwritten)
    }

    /// Checks that the disk has that space.
    pub(super) fn check_room(&self, count: u64) -> Result<()> {
        self.0.backing.check_room(self.needed_len(count))
    }

    /// The same for a purge that finds no message. Its response waits for the tombstones of earlier removals all the same.
    pub(super) fn check_empty_purge(&self) -> Result<()> {
        let expired = self.0.pending.expired.len();
        if expired > 0 || self.has_unwritten() { self.check_room(expired) } else { Ok(()) }
    }

    fn has_unwritten(&self) -> bool {
        self.needed_len(0) > tombstones_len(0)
    }

    /// See [`StreamStore::check_removal`](crate::StreamStore::check_removal).
    pub(crate) fn check_removal(&self, seqs: &[u64], how: Removal) -> Result<()> {
        let store = &*self.0;
        let index = seqs.first().and_then(|seq| store.catalog.live_index(*seq));
        let Some(index) = index.filter(|_| !B::IS_VOLATILE && !store.is_applying()) else { return Ok(()) };
        let block = &store.catalog.blocks()[index];
        let mut len = self.needed_len(seqs.len() as u64);
        let is_full = index < store.catalog.last_index();
        if how == Removal::Erase && is_full && block.msgs() > 1 && store.backing.is_compressed(block.number)? {
            // It cannot be overwritten in its place.
            len += block.raw_len.unwrap_or(store.config.block_len) as u64;
        }
        store.backing.check_room(len)
    }

    /// Checks that there is room for a purge below a sequence, once the blocks before that of the sequence have gone.
    pub(super) fn check_purge_below(&self, seq: u64) -> Result<()> {
        let store = &*self.0;
        let blocks = store.catalog.blocks();
        let whole = blocks.partition_point(|block| block.last.seq < seq).min(store.catalog.last_index());
        let count = blocks[whole].msgs_between(0, seq.saturating_sub(1)) + store.pending.expired.len();
        let mut len = self.needed_len(count);
        for block in blocks.iter().take(whole) {
            // A purge is also the way to drop a block that cannot be read.
            len = len.saturating_sub(store.backing.stored_len(block.number).unwrap_or(0));
            if len == 0 {
                return Ok(());
            }
        }
        store.backing.check_room(len)
    }

    /// Takes back what could not be written for lack of space.
    pub(super) fn revoke_unwritten(&mut self, error: disk::Error) -> Error {
        let store = &mut *self.0;
        store.pending.obstacle = Some(error.to_string());
        let written = store.backing.written_len();
        let index = store.catalog.last_index();
        let (messages, tombstones) = store.catalog.unwritten(written);
        let first = messages.first().copied();
        for seq in &messages {
            // The last block's content is in memory, since it was just appended to.
            let _ = store.take_out(index, *seq);
        }
        if let Some(first) = first {
            store.ledger.revoke_from(first);
            store.usage.revoke_from(first);
            if let Some(positions) = &mut store.side.sources {
                positions.revoke_unwritten();
            }
        }
        let is_cut = store.backing.cut_to_written().is_ok();
        let last = store.catalog.last();
        store.catalog.cut_tail(written, is_cut);
        for tombstone in tombstones.into_iter().rev() {
            store.pending.tombstones.push_front(tombstone);
        }
        match first {
            Some(revoked_from) => {
                let is_skipped = store.pending.tombstones.iter().any(|(seq, _)| *seq >= revoked_from);
                if is_cut && !is_skipped {
                    store.catalog.go_back_to(index, revoked_from - 1);
                    store.side.aging = Edge::default();
                } else {
                    // The sequences stay used. Parts of their records may be in the file, and a start could take them
                    // for later messages with the same sequences.
                    store.pending.tombstones.push_back((last.seq, last.time));
                }
                store.pending.revoked = Some(Box::new((revoked_from, error.again())));
                Error::Full { revoked_from, source: error }
            }
            None => Error::Disk(error),
        }
    }

    /// Removes dead blocks, and writes again, for as long as that lacks space. `error` is that of the first attempt.
    pub(super) fn write_again(&mut self, error: Error) -> Result<()> {
        let lacks_space = |error: &Error| {
            let (Error::Disk(source) | Error::Full { source, .. }) = error else { return false };
            source.is_out_of_space()
        };
        if !lacks_space(&error) || self.0.ledger.failure().is_some() {
            return Err(error);
        }
        let mut is_written = false;
        while !is_written && self.remove_dead_block() {
            match self.0.write_out() {
                Ok(()) => is_written = true,
                Err(error) if lacks_space(&error) => {}
                Err(_) => break,
            }
        }
        // The publishers of revoked messages must receive their error in any case.
        if matches!(error, Error::Full { .. }) {
            return Err(error);
        }
        self.0.ledger.check_healthy()?;
        if is_written { Ok(()) } else { Err(error) }
    }

    /// Returns whether a file has gone. A failure is reported, or poisons the store.
    fn remove_dead_block(&mut self) -> bool {
        if self.drop_dead_records(RECORD_LEN_MIN) {
            return true;
        }
        let Some(place) = self.next_retired() else { return false };
        let store = &mut *self.0;
        // A start would take the block for lost, by the state or by the high-water mark. Removing the state also syncs the removal of
        // the blocks before.
        store.outdate_checkpoint();
        store.record_high_water(true);
        let number = store.pending.retired[place].number;
        assert!(store.catalog.index_of(number).is_none(), "the file is not in use");
        let removed = store.backing.remove_state().and_then(|()| store.backing.remove_block(number));
        if store.lost.record_block_removal(removed.err().map(|error| error.to_string())) {
            return false;
        }
        let retired = &mut store.pending.retired[place];
        retired.is_removed = true;
        retired.position = store.ledger.assign();
        true
    }

    /// Purges a store without messages, if it has more than one block or than `len_max` bytes. Only that removes its last block.
    /// Returns whether it did. A failure poisons the store.
    pub(crate) fn drop_dead_records(&mut self, len_max: usize) -> bool {
        assert!(len_max >= RECORD_LEN_MIN, "a purge leaves one record, so it would be repeated without end");
        let store = &mut *self.0;
        let blocks = store.catalog.blocks();
        let has_bytes = blocks.len() > 1
            || store.backing.written_len() > len_max
            || store.pending.retired.iter().any(|retired| !retired.is_removed);
        let is_dead = store.catalog.msgs() == 0 && !blocks.iter().any(|block| block.is_damaged);
        if !has_bytes || !is_dead || B::IS_VOLATILE || store.is_applying() || store.ledger.failure().is_some() {
            return false;
        }
        store.ledger.assign();
        store.purge_all(store.catalog.last()).is_ok()
    }

    /// Whether a dead block may go before the tombstones that wait, although an earlier block stays.
    ///
    /// Suppose a key had the value 1 in the earlier block, and the value 2 in this one, which has expired since. Without the tombstone
    /// of 1, only the record of 2 keeps 1 away after a crash. So where limits replace messages, only leading blocks may go. Elsewhere
    /// no record keeps another away, and one job that is stuck must not hold the space of all later ones.
    pub(super) fn may_remove_inner_block(&self) -> bool {
        !self.has_unwritten() || !self.0.config.limits.push_out()
    }

    /// Returns the place of the oldest retired block, if its file may go before the tombstones that wait.
    fn next_retired(&self) -> Option<usize> {
        let store = &*self.0;
        let waiting = store.pending.retired.iter().enumerate().filter(|(_, retired)| !retired.is_removed);
        let (place, oldest) = waiting.min_by_key(|(_, retired)| retired.number)?;
        let is_first = store.catalog.blocks().front().is_some_and(|block| oldest.number < block.number);
        // A start would assign the last sequence again without its record.
        let has_last_seq = oldest.last_seq == store.catalog.last().seq;
        ((is_first || self.may_remove_inner_block()) && !has_last_seq).then_some(place)
    }
}
