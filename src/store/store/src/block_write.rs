//! [`BlockWrite`]: a copy of what was appended to a block between two syncs, which a journal can make durable in its place.

use std::sync::{Arc, Weak};

use store_format::checksum::CHECKSUM_LEN;

/// More bytes are not copied: writing them twice would cost more than the sync of their block.
pub(crate) const BLOCK_WRITE_LEN_MAX: usize = 32 << 10;

/// Bytes of a block's file, so ciphertext if the block is encrypted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BlockWrite {
    pub(crate) offset: u64,
    /// The bytes before `offset`. They are the checksum of the record before, which covers the name of the stream, the number of
    /// the block and the time of that record, so no other file has them in this place.
    pub(crate) anchor: [u8; CHECKSUM_LEN],
    pub(crate) bytes: Vec<u8>,
}

impl BlockWrite {
    pub(crate) fn end(&self) -> u64 {
        self.offset.saturating_add(self.bytes.len() as u64)
    }
}

/// Copies the appends to one block.
///
/// A copy can stand in for a sync only if everything before it is durable. So copying begins after a sync that has covered an append
/// of this process: the file may have unsynced bytes of a killed one.
#[derive(Debug, Default)]
pub(crate) struct WriteCopies {
    /// The last bytes that were appended.
    last: Option<[u8; CHECKSUM_LEN]>,
    /// All that has changed since the last sync began; `None` if a copy cannot describe that.
    next: Option<BlockWrite>,
    /// The copy for the sync that is under way. The request has only a weak reference, because it may still wait when the block is
    /// erased, replaced or deleted, and must not put the old bytes into the journal afterwards.
    offered: Option<Arc<BlockWrite>>,
}

impl WriteCopies {
    /// Takes note of whole records that were appended to the file.
    pub(crate) fn record_append(&mut self, bytes: &[u8]) {
        self.last = bytes.last_chunk().copied();
        self.next.take_if(|next| next.bytes.len() + bytes.len() > BLOCK_WRITE_LEN_MAX);
        if let Some(next) = &mut self.next {
            next.bytes.extend_from_slice(bytes);
        }
    }

    /// Returns the copy for a sync that begins when the block has `written_len` bytes.
    pub(crate) fn offer(&mut self, written_len: usize) -> Option<Weak<BlockWrite>> {
        let after = self.last.map(|anchor| BlockWrite { offset: written_len as u64, anchor, bytes: Vec::new() });
        let copy = std::mem::replace(&mut self.next, after);
        self.offered = copy.filter(|copy| !copy.bytes.is_empty()).map(Arc::new);
        self.offered.as_ref().map(Arc::downgrade)
    }

    /// Whether the next sync would get a copy.
    pub(crate) fn is_copying(&self) -> bool {
        self.next.is_some()
    }

    /// Frees the copy of a sync that has ended.
    pub(crate) fn end_sync(&mut self) {
        self.offered = None;
    }

    /// Makes the sync under way and the next one sync the file itself. Due before any change of the file but an append.
    pub(crate) fn revoke(&mut self) {
        *self = Self::default();
    }
}
