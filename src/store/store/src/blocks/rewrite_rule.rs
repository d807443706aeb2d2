//! [`RewriteRule`]: when the dead records of a block are worth a rewrite.
//!
//! With room on the disk, a block is due when more than half of it is dead, and the last block never is. Files can then take twice
//! the size of their messages, and each stream a block more, so messages within the limits could fill the disk. On a short disk:
//!
//! - a block is due when an eighth of it is dead, and its copy fits. The shortest copy is made first;
//! - a last block with enough dead records is ended, so that it can be rewritten or removed as any other.
//!
//! The price is that a replaced value then causes up to seven others to be copied, instead of one.

use store_format::record::RECORD_LEN_MIN;

use super::block::Block;

/// On a short disk, a block is due when one of so many parts is dead.
pub const SHORT_DISK_PARTS: u64 = 8;

/// When a full block is rewritten.
#[derive(Clone, Copy, Debug, Default)]
pub(super) enum RewriteRule {
    #[default]
    Roomy,
    Short {
        left_bytes: u64,
        /// A rewrite must free more than this.
        freed_len_min: u64,
    },
}

impl RewriteRule {
    /// Whether a block is to be rewritten, as far as its length is known.
    pub(super) fn is_due(self, block: &Block) -> bool {
        let tombstones = block.tombstones.as_ref().map_or(0, |all| all.len().saturating_sub(block.spent.count));
        !block.is_damaged && self.is_due_with(block, block.bytes.saturating_add(tombstones * RECORD_LEN_MIN as u64))
    }

    /// The same if the block needed only `wanted_len` of its bytes.
    pub(super) fn is_due_with(self, block: &Block, wanted_len: u64) -> bool {
        let Some(len) = block.raw_len.map(|len| len as u64) else { return false };
        let dead_len = len.saturating_sub(wanted_len);
        let is_mostly_dead = dead_len > wanted_len;
        match self {
            Self::Roomy => is_mostly_dead,
            // The attempt would take all space that is left, and then fail.
            Self::Short { left_bytes, .. } if wanted_len > left_bytes => false,
            Self::Short { freed_len_min, .. } => {
                is_mostly_dead || (dead_len >= len / SHORT_DISK_PARTS && dead_len > freed_len_min)
            }
        }
    }

    /// Returns the block that is rewritten first. With room, that is the oldest, because later ones then need fewer tombstones.
    pub(super) fn first_of<'a>(self, mut due: impl Iterator<Item = &'a Block>) -> Option<&'a Block> {
        match self {
            Self::Roomy => due.next(),
            Self::Short { .. } => due.min_by_key(|block| block.bytes),
        }
    }
}
