//! [`HeldSnapshot`]: a state of a replica's store, whose blocks are kept for a transfer.

use std::sync::Arc;

use store_format::checksum::Hasher;
use store_format::snapshot::{SnapshotIds, SnapshotPieces, StoreSnapshot};

use crate::blocks::{Content, Hold, Parsed, verify_block};
use crate::error::Result;
use crate::file::FileBacking;
use crate::location::StoreLocation;
use crate::snapshot_write::snapshot_pieces;

/// A snapshot that is not written to a file, with access to its blocks from any thread. The store continues meanwhile.
#[derive(Debug)]
pub struct HeldSnapshot {
    pub(crate) snapshot: StoreSnapshot,
    pub(crate) stream: String,
    pub(crate) hold: Arc<Hold>,
    /// `None` in memory.
    pub(crate) location: Option<StoreLocation>,
}

impl HeldSnapshot {
    pub fn snapshot(&self) -> &StoreSnapshot {
        &self.snapshot
    }

    /// The snapshot's bytes, not encrypted, with the message IDs that the replica has left out of its own.
    pub fn encode(&self, ids: SnapshotIds) -> Result<SnapshotPieces> {
        snapshot_pieces(&self.snapshot, Some(ids), &self.stream, None)
    }

    /// The records of a block, decrypted, uncompressed and verified. `copy` is from [`crate::ReplicaStore::copy_block`].
    ///
    /// # Errors
    /// [`crate::Error::Format`] if the snapshot has no such block, or the block is damaged; the disk fails.
    pub fn read_block(&self, number: u64, copy: Option<Vec<u8>>) -> Result<Vec<u8>> {
        let hasher = Hasher::for_block(&self.stream, number);
        let len_max = usize::try_from(self.snapshot.tail_len).ok().filter(|_| number == self.snapshot.index.last_block);
        let cut = |mut bytes: Vec<u8>| {
            bytes.truncate(len_max.unwrap_or(usize::MAX));
            bytes
        };
        let bytes = match &self.location {
            Some(location) => cut(FileBacking::read_plain(location, &self.stream, number)?),
            None => {
                let saved = self.hold.saved.lock().get(&number).cloned();
                Content::summed(&cut(saved.or(copy).unwrap_or_default()), &hasher)
            }
        };
        let mut parsed = Parsed::from_bytes(bytes, &hasher);
        parsed.cut_zero_tail();
        verify_block(&self.snapshot, number, &parsed, self.location.is_some())?;
        Ok(parsed.content.into_bytes())
    }
}
