//! [`Chunks`]: the content of a damaged S2 stream, chunk by chunk.

use std::io::{self, Read};

use store_format::compression::{SALVAGE_LEN, salvage_chunk};

/// A part of the content.
#[derive(Debug, Default)]
pub(super) struct Plain {
    /// Unreadable parts are filled with zeros, to their original length where that is known.
    pub(super) bytes: Vec<u8>,
    /// Whether nothing speaks against it.
    pub(super) is_whole: bool,
}

/// Reads chunks, and finds the next one behind damage. Memory is bounded by a few chunks.
#[derive(Debug)]
pub(super) struct Chunks<R> {
    inner: R,
    raw: Vec<u8>,
}

impl<R: Read> Chunks<R> {
    pub(super) fn new(inner: R) -> Self {
        Self { inner, raw: Vec::new() }
    }

    /// The next part; `None` at the end.
    pub(super) fn next(&mut self) -> io::Result<Option<Plain>> {
        loop {
            let wanted = SALVAGE_LEN.saturating_sub(self.raw.len());
            (&mut self.inner).take(wanted as u64).read_to_end(&mut self.raw)?;
            if self.raw.is_empty() {
                return Ok(None);
            }
            let found = salvage_chunk(&self.raw);
            self.raw.drain(..found.used);
            if !found.data.is_empty() {
                return Ok(Some(Plain { bytes: found.data, is_whole: found.is_valid }));
            }
        }
    }
}
