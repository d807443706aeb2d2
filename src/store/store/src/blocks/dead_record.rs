//! [`DeadRecord`]: the record of a message that has left the stream, and is still in its block.
//!
//! An erasure removes its message first. After a crash in between, the client repeats its request, and no other one could overwrite
//! the record.

use clock::Timestamp;

use super::limit_tombstones::LimitTombstones;
use super::{Backing, BlockStore};
use crate::error::Result;

pub(super) struct DeadRecord<'a, B: Backing> {
    store: &'a mut BlockStore<B>,
    seq: u64,
    block: u64,
    /// The time of the block's last message.
    time: Timestamp,
}

impl<'a, B: Backing> DeadRecord<'a, B> {
    /// Looks for the record of a sequence that is not live. It reads the block if only that can tell.
    pub(super) fn find(store: &'a mut BlockStore<B>, seq: u64) -> Result<Option<Self>> {
        let Some(index) = store.catalog.block_index(seq) else { return Ok(None) };
        if store.catalog.blocks()[index].has_record(seq).is_none() {
            store.ensure_loaded(index)?;
        }
        let block = &store.catalog.blocks()[index];
        if block.has_record(seq) != Some(true) {
            return Ok(None);
        }
        Ok(Some(Self { seq, block: block.number, time: block.last.time, store }))
    }

    /// Overwrites it durably. A replica rewrites the block after its next snapshot instead.
    pub(super) fn erase(self) -> Result<()> {
        let Self { store, seq, block, time } = self;
        if store.is_applying() && !B::IS_VOLATILE {
            let position = store.change()?;
            store.snapshots.get_or_insert_default().schedule_erasure(block, position);
            return Ok(());
        }
        // A limit may have removed the message without a tombstone, and the written state may list it.
        LimitTombstones::of(store).write()?;
        store.outdate_index(seq, time)?;
        store.erase(block, &[seq])
    }
}
