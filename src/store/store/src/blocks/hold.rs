//! Keeping the blocks of a state for a transfer, and checking blocks against the snapshot of that state.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use store_format::FormatError;
use store_format::snapshot::StoreSnapshot;

use super::{Backing, BlockStore, Parsed};
use crate::error::{Error, Result};

/// While this exists, maintenance removes and rewrites no block file of the store.
#[derive(Debug, Default)]
pub struct Hold {
    /// In memory: the last block that a transfer needs.
    pub(crate) last_block: u64,
    /// In memory: what those blocks held before they were first changed or dropped.
    pub(crate) saved: Mutex<BTreeMap<u64, Vec<u8>>>,
}

/// The holds on a store's blocks, including some that have ended.
#[derive(Debug, Default)]
pub(super) struct Holds(Vec<Weak<Hold>>);

impl Holds {
    pub(super) fn is_held(&self) -> bool {
        self.0.iter().any(|hold| hold.strong_count() > 0)
    }

    pub(super) fn add(&mut self, last_block: u64) -> Arc<Hold> {
        let hold = Arc::new(Hold { last_block, ..Hold::default() });
        self.0.retain(|hold| hold.strong_count() > 0);
        self.0.push(Arc::downgrade(&hold));
        hold
    }
}

impl<B: Backing> BlockStore<B> {
    /// Gives the transfers of a store in memory the bytes of a block that is about to be changed or dropped.
    pub(super) fn save_for_holds(&self, index: usize) {
        let Some((snapshots, block)) =
            self.snapshots.as_ref().zip(self.catalog.blocks().get(index)).filter(|_| B::IS_VOLATILE)
        else {
            return;
        };
        for hold in snapshots.holds.0.iter().filter_map(Weak::upgrade).filter(|hold| block.number <= hold.last_block) {
            hold.saved
                .lock()
                .entry(block.number)
                .or_insert_with(|| block.content.as_ref().map(|content| content.bytes().to_vec()).unwrap_or_default());
        }
    }
}

/// Checks that a block has no damage and all messages that a snapshot lists in it. The last file must also end as the snapshot says.
pub(crate) fn verify_block(snapshot: &StoreSnapshot, number: u64, parsed: &Parsed, is_file: bool) -> Result<()> {
    let index = &snapshot.index;
    let bytes = parsed.content.bytes();
    let listed = index.blocks.binary_search_by_key(&number, |block| block.number).ok();
    let ends_right =
        || bytes.len() as u64 == snapshot.tail_len && (bytes.is_empty() || bytes.ends_with(&index.last_checksum));
    let what = match listed.and_then(|place| index.blocks.get(place)) {
        None => "the snapshot does not list it",
        Some(_) if !parsed.scan.damage.is_empty() => "it is damaged",
        Some(listed) if !parsed.scan.absent(listed.first_seq, listed.last_seq, &listed.deleted).is_empty() => {
            "it lacks messages"
        }
        Some(_) if is_file && number == index.last_block && !ends_right() => "it does not end as the snapshot says",
        Some(_) => return Ok(()),
    };
    Err(Error::Format { file: format!("{number}.blk"), source: FormatError::Inconsistent { what } })
}
