//! Keeps messages away that a limit has removed.
//!
//! A start applies the limits to what the blocks hold, so such a message needs no durable tombstone while the same limit would
//! remove it again. This module covers the changes after which it would not.

use store_scan::consumer::Durability;
use store_scan::paths::MSGS;

use super::{Backing, BlockStore};
use crate::error::Result;
use crate::sync_request::{Unsynced, sync_side_by_side};

/// What has removed a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RemovedBy {
    /// A limit on messages or bytes, of the stream or of a subject.
    Limit,
    /// The limit of a subject, in a stream that is at its limit on bytes. A smaller message makes room under that.
    LimitInTurn,
    /// A deletion, a purge or a time to live, which make room under the limits.
    Other,
}

/// Decides when the tombstones of limits are written, and when they must be durable.
pub(super) struct LimitTombstones<'a, B>(&'a mut BlockStore<B>);

impl<'a, B: Backing> LimitTombstones<'a, B> {
    #[inline]
    pub(super) fn of(store: &'a mut BlockStore<B>) -> Self {
        Self(store)
    }

    /// Writes tombstones for the messages that limits have removed. Call it before anything else makes room under the
    /// limits.
    ///
    /// Suppose a stream keeps 10 messages, has dropped message 1 for message 11, and a client deletes message 5. After
    /// a crash, the blocks would hold exactly 10 messages without tombstones, so the limit would remove nothing and
    /// message 1 would be back.
    #[inline]
    pub(super) fn write(&mut self) -> Result<()> {
        if self.0.pending.removed_by_limits.is_empty() { Ok(()) } else { self.write_below(u64::MAX) }
    }

    /// Whether only the dead records of a block may keep a message of an earlier block away.
    ///
    /// Suppose `max_bytes` has dropped the small message 1 and the large message 2. Without the record of 2, message 1 would fit again.
    pub(super) fn rely_on_block(&self, index: usize) -> bool {
        let store = &*self.0;
        let before = store.catalog.edge_before(index).seq;
        store.config.limits.bytes_max.is_some()
            && !store.is_applying()
            && store.catalog.first().seq > before
            && store.pending.removed_by_limits.first().is_some_and(|seq| seq <= before)
    }

    /// Writes those that a block needs before it is rewritten without its dead records.
    pub(super) fn write_before_block(&mut self, index: usize) -> Result<()> {
        if self.rely_on_block(index) { self.write_below(self.0.catalog.edge_before(index).seq + 1) } else { Ok(()) }
    }

    fn write_below(&mut self, end: u64) -> Result<()> {
        let store = &mut *self.0;
        let removed = store.pending.removed_by_limits.clone();
        store.pending.removed_by_limits.remove_below(end);
        for seq in removed.iter().take_while(|seq| *seq < end) {
            assert!(!store.catalog.is_live(seq), "the tombstone would delete a live message at the next start");
            store.write_tombstone_for(RemovedBy::Limit, seq, store.catalog.last().time)?;
        }
        Ok(())
    }

    /// Keeps a tombstone that is about to enter the last block from overtaking those of limits.
    ///
    /// One sync covers several blocks in any order. A power cut could keep a deletion in the last block, and lose the end of the block
    /// before, with the tombstone of a message that then fits again. So a removal that makes room syncs that block first, at most once
    /// for each block.
    pub(super) fn keep_order(&mut self, removed_by: RemovedBy) -> Result<()> {
        let store = &mut *self.0;
        // A replica never recovers from its blocks alone, and a store without syncs makes no promise for a power cut.
        if store.is_applying() || store.config.durability == Durability::Written {
            return Ok(());
        }
        let last = store.catalog.blocks().back().map_or(0, |block| block.number);
        let unsynced = &mut store.pending.unsynced_limit_tombstones;
        // Only the sync of a later position has certainly begun after the tombstone.
        unsynced.retain(|(_, assigned)| *assigned >= store.ledger.durable());
        let mut earlier = Vec::new();
        if removed_by != RemovedBy::Limit {
            earlier.extend(unsynced.extract_if(.., |(number, _)| *number != last).map(|(number, _)| number));
        }
        if removed_by != RemovedBy::Other {
            unsynced.pop_if(|(number, _)| *number == last);
            unsynced.push((last, store.ledger.assigned()));
        }
        if earlier.is_empty() { Ok(()) } else { self.sync_blocks(&earlier) }
    }

    /// This settles nothing, since that would apply the limits in the middle of a removal.
    fn sync_blocks(&mut self, numbers: &[u64]) -> Result<()> {
        let Some(files) = self.0.own_files() else { return Ok(()) };
        let paths: Vec<_> = numbers.iter().map(|number| files.block_path(*number)).collect();
        let dir = files.dir.join(MSGS);
        let all = paths.iter().map(|path| Unsynced::Closed(path)).chain([Unsynced::Dir(&dir)]);
        Ok(sync_side_by_side(files.disk, all).inspect_err(|error| self.0.ledger.poison(error.to_string()))?)
    }
}
