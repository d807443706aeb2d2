//! [`Marks`]: a store to which the entries of a log are applied.
//!
//! The log makes changes durable, so they count at once, and the blocks are written lazily. A crash takes the store back to
//! its last mark. **Invariant:** nothing is removed from a file that the last durable mark lists as live.

use std::collections::BTreeMap;

use super::{Backing, BlockStore};
use crate::config::Durability;
use crate::error::Result;
use crate::ledger::Position;

/// What a store to which a log is applied knows of its marks.
#[derive(Debug, Default)]
pub(super) struct Marks {
    /// Blocks that still have the bytes of erased messages, each with the position of its latest erasure.
    erasing: BTreeMap<u64, Position>,
}

impl Marks {
    /// Notes that a block has to be rewritten after the next mark.
    pub(super) fn owe_erasure(&mut self, number: u64, position: Position) {
        self.erasing.insert(number, position);
    }
}

impl<B: Backing> BlockStore<B> {
    /// Lets a log be applied to the store from now on. Changes count as durable at once, limits take effect within the call and
    /// refuse nothing, and blocks only grow between two marks. A write that fails poisons the store, also on a full disk.
    ///
    /// # Errors
    /// The disk fails, or the store is poisoned.
    pub fn begin_applying(&mut self) -> Result<()> {
        if self.is_applying() {
            return Ok(());
        }
        if !B::IS_VOLATILE && self.backing.is_begun() {
            self.sync_now()?;
            // Both would describe blocks that change without them.
            self.pause_high_water()?;
            self.backing.remove_state()?;
        }
        self.config.durability = Durability::Written;
        self.marks = Some(Box::default());
        Ok(())
    }

    /// Whether a log is applied to the store.
    pub(super) fn is_applying(&self) -> bool {
        self.marks.is_some()
    }

    /// As [`BlockStore::maintain`], but it touches only blocks before the one in which the last durable mark ends.
    pub(super) fn maintain_marked(&mut self) -> Result<bool> {
        self.flush()?;
        self.drop_next_empty()
    }
}
