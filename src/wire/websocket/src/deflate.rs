//! permessage-deflate without context takeover. Each message starts afresh, so the large states belong to the thread, and
//! an idle connection has none.

use std::cell::RefCell;
use std::io::{self, IoSlice};

use flate2::{Compress, Compression, Decompress, FlushCompress, FlushDecompress, Status};

use crate::frame::FrameError;

/// The end of a flush, which senders remove from each message.
const FLUSH_END: [u8; 4] = [0, 0, 0xff, 0xff];
/// What the receiver appends: the end of the flush and an empty last block, which only a complete message reaches.
const MESSAGE_END: [u8; 9] = [0, 0, 0xff, 0xff, 1, 0, 0, 0xff, 0xff];
/// The fastest level that fits its Huffman codes to the message. Level 1 of zlib-rs has fixed codes: it leaves 0.35 of JSON events
/// where this leaves 0.26, as nats-server does, and saves only a third of the time.
const LEVEL: Compression = Compression::new(2);

thread_local! {
    static DEFLATER: RefCell<Option<Compress>> = const { RefCell::new(None) };
    static SPARE_INFLATER: RefCell<Option<Decompress>> = const { RefCell::new(None) };
}

/// Replaces `out` with the payload of a compressed message that contains `parts`, which have `bytes` bytes.
pub(crate) fn deflate(parts: &[IoSlice<'_>], bytes: usize, out: &mut Vec<u8>) -> io::Result<()> {
    // No block takes more than 9 bits per byte. The rest is for the headers of blocks.
    let room = bytes + bytes / 4 + 64;
    out.clear();
    out.reserve(room);
    DEFLATER.with_borrow_mut(|deflater| {
        let deflater = deflater.get_or_insert_with(|| Compress::new(LEVEL, false));
        deflater.reset();
        for part in parts.iter().filter(|part| !part.is_empty()) {
            deflater.compress_vec(part, out, FlushCompress::None)?;
        }
        deflater.compress_vec(&[], out, FlushCompress::Sync)?;
        if deflater.total_in() != bytes as u64 || out.len() >= room || !out.ends_with(&FLUSH_END) {
            return Err(io::Error::other("a compressed message is larger than its bound"));
        }
        out.truncate(out.len() - FLUSH_END.len());
        Ok(())
    })
}

/// The state of one compressed message that is being received.
#[derive(Debug)]
pub(crate) struct Inflater {
    state: Decompress,
    /// How much of [`MESSAGE_END`] it has taken.
    end_taken: usize,
    has_ended: bool,
}

impl Inflater {
    /// About the memory that one takes.
    pub(crate) const BYTES: usize = 48 * 1024;

    pub(crate) fn new() -> Self {
        let state = SPARE_INFLATER.take().unwrap_or_else(|| Decompress::new(false));
        Self { state, end_taken: 0, has_ended: false }
    }

    /// Returns the bytes that it has taken and written. `out` must not be empty. Bytes after a last block are dropped.
    pub(crate) fn inflate(&mut self, input: &[u8], out: &mut [u8]) -> Result<(usize, usize), FrameError> {
        if self.has_ended {
            return Ok((input.len(), 0));
        }
        let before = (self.state.total_in(), self.state.total_out());
        let status = self.state.decompress(input, out, FlushDecompress::None).map_err(|_| FrameError::Damaged)?;
        self.has_ended = status == Status::StreamEnd;
        let counts = ((self.state.total_in() - before.0) as usize, (self.state.total_out() - before.1) as usize);
        if counts == (0, 0) && !self.has_ended { Err(FrameError::Damaged) } else { Ok(counts) }
    }

    /// Continues after the last byte of the message, and returns the bytes written. Call it until [`Self::has_ended`].
    pub(crate) fn finish(&mut self, out: &mut [u8]) -> Result<usize, FrameError> {
        let (taken, written) = self.inflate(&MESSAGE_END[self.end_taken..], out)?;
        self.end_taken += taken;
        Ok(written)
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.has_ended
    }

    /// Leaves the state to the next message of this thread.
    pub(crate) fn release(mut self) {
        self.state.reset(false);
        SPARE_INFLATER.set(Some(self.state));
    }
}
