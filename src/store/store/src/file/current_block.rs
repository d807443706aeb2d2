//! [`CurrentBlock`]: the block that is appended to.

use std::borrow::Cow;
use std::sync::Arc;

use disk::{File, IdleFile};
use store_format::checksum::Checksum;
use store_format::cipher::AssetKey;

use crate::block_write::WriteCopies;

/// The block that is appended to.
///
/// Its file ends with the last record. In space that was filled in advance, a power cut could keep a later record without an earlier one.
#[derive(Debug, Default)]
pub(super) struct CurrentBlock {
    pub(super) number: u64,
    pub(super) file: Option<Arc<dyn File>>,
    /// The file between two writes.
    pub(super) idle: Option<IdleFile>,
    pub(super) key: Option<Box<AssetKey>>,
    written_len: usize,
    /// The checksum of the last record whose lengths have their second copy.
    pub(super) lengths_end: Option<Checksum>,
    /// How many of its bytes its own file of lengths is known to cover.
    pub(super) lengths_len: usize,
    /// Whether it was never written to and has no file yet.
    pub(super) is_to_be_made: bool,
    pub(super) copies: Box<WriteCopies>,
}

impl CurrentBlock {
    /// The block of a file that ends after `written_len` bytes.
    pub(super) fn new(number: u64, key: Option<AssetKey>, written_len: usize) -> Self {
        Self { number, key: key.map(Box::new), written_len, ..Self::default() }
    }

    pub(super) fn written_len(&self) -> usize {
        self.written_len
    }

    /// Notes that the file was replaced by one that ends after `len` bytes.
    pub(super) fn replaced(&mut self, len: usize) {
        self.close();
        self.lengths_len = 0;
        self.written_len = len;
    }

    /// Due before any block is overwritten, replaced or removed.
    pub(super) fn revoke_copies_of(&mut self, number: u64) {
        if number == self.number {
            self.copies.revoke();
        }
    }

    /// Lets go of the file, which is not there any more, or not needed.
    pub(super) fn close(&mut self) {
        self.file = None;
        self.idle = None;
    }

    /// Appends whole records.
    pub(super) fn append(&mut self, file: &dyn File, bytes: &[u8]) -> disk::Result<()> {
        assert!(!self.is_to_be_made, "the block has a file");
        let start = self.written_len as u64;
        let mut stored = Cow::Borrowed(bytes);
        if let Some(key) = &self.key {
            key.apply_keystream(stored.to_mut(), start);
        }
        file.write_all_at(&stored, start)?;
        self.copies.record_append(&stored);
        self.written_len += bytes.len();
        Ok(())
    }
}
