//! [`CurrentBlock`]: the block that is appended to, in a file that may be longer than what was written.

use std::sync::Arc;

use disk::{File, IdleFile};
use store_format::checksum::Checksum;
use store_format::cipher::AssetKey;

use crate::block_write::WriteCopies;

/// The file grows by whole pages.
const PAGE_LEN: usize = 4096;
/// So many bytes are filled with zeros at once, at most.
const FILLED_MAX: usize = 64 << 10;
/// Writes up to this length go over zeros. Of a longer one a power cut could leave the end without the beginning, which would
/// look like a loss.
const SHORT_LEN: usize = 2 * PAGE_LEN;
/// So many short writes in a row let expect more of them.
const SHORT_WRITES_MIN: u32 = 3;

/// The block that is appended to.
///
/// A sync of a file that has grown also writes the file system's journal; one that only overwrites does not. So if
/// every few messages wait for a sync, the file is filled with zeros ahead of them. It is cut to the written bytes
/// before other code relies on its length.
#[derive(Debug, Default)]
pub(super) struct CurrentBlock {
    pub(super) number: u64,
    pub(super) file: Option<Arc<dyn File>>,
    /// The file between two writes.
    pub(super) idle: Option<IdleFile>,
    pub(super) key: Option<Box<AssetKey>>,
    written_len: usize,
    /// Where the file ends: what lies behind the written bytes is zero.
    filled_len: usize,
    short_writes: u32,
    /// Whether the last append was of a kind that never goes over zeros.
    pub(super) keeps_growing: bool,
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
        Self { number, key: key.map(Box::new), written_len, filled_len: written_len, ..Self::default() }
    }

    pub(super) fn written_len(&self) -> usize {
        self.written_len
    }

    /// Notes that the file was replaced by one that ends after `len` bytes.
    pub(super) fn replaced(&mut self, len: usize) {
        self.close();
        self.lengths_len = 0;
        self.written_len = len;
        self.filled_len = len;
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

    /// Whether the file is longer than what was written.
    pub(super) fn has_filling(&self) -> bool {
        self.filled_len > self.written_len
    }

    /// Cuts the file to what was written whole.
    pub(super) fn cut(&mut self, file: &dyn File) -> disk::Result<()> {
        file.set_len(self.written_len as u64)?;
        self.filled_len = self.written_len;
        Ok(())
    }

    /// Appends bytes. `may_fill`: a publisher waits for the sync, and zeros after the bytes do no harm.
    pub(super) fn append(&mut self, file: &dyn File, bytes: &[u8], may_fill: bool) -> disk::Result<()> {
        debug_assert!(!self.is_to_be_made && self.written_len <= self.filled_len);
        let start = self.written_len;
        let end = self.written_len + bytes.len();
        self.keeps_growing = self.key.is_some() || bytes.len() > SHORT_LEN;
        let is_short = may_fill && !self.keeps_growing;
        self.short_writes = if is_short { self.short_writes.saturating_add(1) } else { 0 };
        if self.has_filling() && !is_short {
            self.cut(file)?;
        }
        if let Some(key) = &self.key {
            let mut encrypted = bytes.to_vec();
            key.apply_keystream(&mut encrypted, start as u64);
            file.write_all_at(&encrypted, start as u64)?;
            self.copies.record_append(&encrypted);
        } else {
            if end > self.filled_len && self.short_writes >= SHORT_WRITES_MIN {
                self.append_and_fill(file, bytes)?;
            } else {
                file.write_all_at(bytes, start as u64)?;
            }
            self.copies.record_append(bytes);
        }
        self.written_len = end;
        self.filled_len = self.filled_len.max(end);
        Ok(())
    }

    /// Writes bytes, and zeros behind them if there is room.
    fn append_and_fill(&mut self, file: &dyn File, bytes: &[u8]) -> disk::Result<()> {
        debug_assert!(self.key.is_none(), "zeros in an encrypted file would decrypt to damage");
        let start = self.written_len;
        let filled_len = (start + bytes.len() + start.min(FILLED_MAX)).next_multiple_of(PAGE_LEN);
        let mut filled = Vec::with_capacity(filled_len - start);
        filled.extend_from_slice(bytes);
        filled.resize(filled_len - start, 0);
        match file.write_all_at(&filled, start as u64) {
            Ok(()) => self.filled_len = filled_len,
            Err(error) if error.is_disk_full() => {
                self.cut(file)?;
                file.write_all_at(bytes, start as u64)?;
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }
}
