//! The S2 stream on a compressed connection. [`store_format::s2_frame`] has the form of its chunks.
//!
//! On a WebSocket connection, nats-server compresses the frames with their headers, so the stream is outside of them.

use std::borrow::Cow;
use std::cell::RefCell;
use std::io::{self, IoSlice};
use std::sync::Arc;

use minlz::s2;
use parking_lot::Mutex;
use server_core::Link;
use store_format::FormatError;
use store_format::s2_frame::{CHUNK_HEAD_LEN, CHUNK_RAW, CRC_LEN, IDENTIFIER, decode_content, frame, read_head};

use crate::compression::Level;

const SKIPPABLE_MIN: u8 = 0x80;
/// Plain bytes of a chunk that this server writes.
const WRITE_BYTES_MAX: usize = 64 * 1024;
/// Shorter writes are not worth compressing.
const COMPRESS_BYTES_MIN: usize = 64;

thread_local! {
    /// The tables of the encoder, which take long to allocate.
    static ENCODER: RefCell<s2::Encoder> = RefCell::default();
}

/// What is wrong with a compressed stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum S2Error {
    /// A chunk is larger than the limit, before or after decompression.
    #[error("a compressed chunk is too large")]
    TooLarge,
    /// A chunk can't be decoded, or its checksum is wrong.
    #[error("a compressed chunk is damaged")]
    Damaged,
}

/// The front of a compressed stream.
#[derive(Debug, PartialEq, Eq)]
pub enum Chunk<'a> {
    /// The content of a chunk, and the bytes that it took.
    Complete(Cow<'a, [u8]>, usize),
    /// The chunk needs at least this many bytes in all.
    Partial(usize),
}

/// Decodes the chunk at the front of `input`, whose content may have `bytes_max` bytes.
///
/// # Errors
/// [`S2Error`]; nothing is allocated for a chunk that is too large.
pub fn decode_chunk(input: &[u8], bytes_max: usize) -> Result<Chunk<'_>, S2Error> {
    let Some(head) = input.first_chunk() else { return Ok(Chunk::Partial(CHUNK_HEAD_LEN)) };
    let (kind, length) = read_head(*head);
    if kind > CHUNK_RAW && kind < SKIPPABLE_MIN {
        return Err(S2Error::Damaged);
    }
    if length > bytes_max + CRC_LEN {
        return Err(S2Error::TooLarge);
    }
    let end = CHUNK_HEAD_LEN + length;
    let Some(body) = input.get(CHUNK_HEAD_LEN..end) else { return Ok(Chunk::Partial(end)) };
    if kind >= SKIPPABLE_MIN {
        return Ok(Chunk::Complete(Cow::default(), end));
    }
    match decode_content(kind, body, bytes_max) {
        Ok(content) if content.is_valid => Ok(Chunk::Complete(content.bytes, end)),
        Err(FormatError::TooLong { .. }) => Err(S2Error::TooLarge),
        Ok(_) | Err(_) => Err(S2Error::Damaged),
    }
}

/// Compresses what a connection writes, once its handshake has agreed on that. The lock is held while writing.
#[derive(Clone, Debug, Default)]
pub struct Compressor(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    level: Level,
    /// Bytes that were written before the stream.
    written: u64,
    /// How many bytes precede the stream.
    start: Option<u64>,
    /// Below WebSocket frames: whether the bytes that precede the stream are written.
    has_reached_start: bool,
    has_identifier: bool,
    /// The end of a chunk that the socket has not taken.
    waiting: Vec<u8>,
}

impl Compressor {
    /// Puts the compressor in front of a link.
    pub fn wrap(&self, link: impl Link + 'static) -> Box<dyn Link> {
        Box::new(CompressingLink { compressor: self.clone(), link })
    }

    /// Does the same for a link that makes WebSocket frames and writes them to [`Self::below_frames`].
    pub fn wrap_framing(&self, link: impl Link + 'static) -> Box<dyn Link> {
        Box::new(FramingLink { compressor: self.clone(), link })
    }

    /// The link that compresses frames on their way to `link`.
    pub fn below_frames(&self, link: impl Link) -> impl Link {
        BelowReplication(CompressingLink { compressor: self.clone(), link })
    }

    /// Whether a part of a chunk waits for the socket.
    pub fn has_waiting(&self) -> bool {
        !self.0.lock().waiting.is_empty()
    }

    /// The current level, as reports name it.
    pub fn level_name(&self) -> &'static str {
        self.level().name()
    }

    pub(crate) fn level(&self) -> Level {
        self.0.lock().level
    }

    pub(crate) fn set_level(&self, level: Level) {
        self.0.lock().level = level;
    }

    /// Begins the stream after the first `bytes` of the connection.
    pub(crate) fn start_after(&self, bytes: u64) {
        self.0.lock().start = Some(bytes);
    }
}

struct CompressingLink<L> {
    compressor: Compressor,
    link: L,
}

impl<L: Link> CompressingLink<L> {
    fn send_waiting(&self, state: &mut State) -> io::Result<()> {
        while !state.waiting.is_empty() {
            let count = self.link.try_write(&[IoSlice::new(&state.waiting)])?;
            state.waiting = state.waiting.split_off(count);
        }
        Ok(())
    }

    fn compress(&self, state: &mut State, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        self.send_waiting(state)?;
        let content = front(parts, WRITE_BYTES_MAX);
        self.write_chunk(state, content).map(|()| content.len())
    }

    /// Writes one chunk, and keeps what the socket does not take.
    fn write_chunk(&self, state: &mut State, content: &[u8]) -> io::Result<()> {
        let encoded = ENCODER.with_borrow_mut(|encoder| match state.level {
            _ if content.len() < COMPRESS_BYTES_MIN => None,
            Level::NotSupported | Level::Off | Level::Uncompressed => None,
            Level::Fast => Some(encoder.encode(content)),
            Level::Better => Some(encoder.encode_better(content)),
            Level::Best => Some(encoder.encode_best(content)),
        });
        let (head, body) = frame(content, encoded.as_deref());
        let identifier: &[u8] = if std::mem::replace(&mut state.has_identifier, true) { &[] } else { &IDENTIFIER };
        let parts = [identifier, &head, body];
        let mut sent = match self.link.try_write(&parts.map(IoSlice::new)) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => 0,
            written => written?,
        };
        for part in parts {
            state.waiting.extend_from_slice(part.get(sent..).unwrap_or_default());
            sent = sent.saturating_sub(part.len());
        }
        Ok(())
    }
}

impl State {
    /// The bytes that still precede the stream, once that is known.
    fn plain_left(&self) -> Option<usize> {
        self.start.map(|start| usize::try_from(start.saturating_sub(self.written)).unwrap_or(usize::MAX))
    }
}

/// At most `bytes_max` bytes of the first part that has any.
fn front<'a>(parts: &'a [IoSlice<'_>], bytes_max: usize) -> &'a [u8] {
    parts.iter().find(|part| !part.is_empty()).map_or(&[], |part| &part[..part.len().min(bytes_max)])
}

impl<L: Link> Link for CompressingLink<L> {
    fn try_write(&self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        let state = &mut *self.compressor.0.lock();
        let count = match state.plain_left() {
            None => self.link.try_write(parts)?,
            Some(0) => return self.compress(state, parts),
            Some(plain) => self.link.try_write(&[IoSlice::new(front(parts, plain))])?,
        };
        state.written += count as u64;
        Ok(count)
    }

    fn try_flush(&self) -> io::Result<()> {
        self.send_waiting(&mut self.compressor.0.lock())?;
        self.link.try_flush()
    }

    fn wake(&self) {
        self.link.wake();
    }
}

/// Finds the start of the stream in the bytes that become frames. It ends a frame there, and holds no lock while writing.
struct FramingLink<L> {
    compressor: Compressor,
    link: L,
}

impl<L: Link> Link for FramingLink<L> {
    fn try_write(&self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        let (plain_left, has_reached_start) = {
            let state = self.compressor.0.lock();
            (state.plain_left(), state.has_reached_start)
        };
        if plain_left == Some(0) && !has_reached_start {
            self.link.try_flush()?;
            self.compressor.0.lock().has_reached_start = true;
        }
        let count = match plain_left {
            None | Some(0) => self.link.try_write(parts)?,
            Some(plain) => self.link.try_write(&[IoSlice::new(front(parts, plain))])?,
        };
        self.compressor.0.lock().written += count as u64;
        Ok(count)
    }

    fn try_flush(&self) -> io::Result<()> {
        self.link.try_flush()
    }

    fn wake(&self) {
        self.link.wake();
    }
}

struct BelowReplication<L>(CompressingLink<L>);

impl<L: Link> Link for BelowReplication<L> {
    fn try_write(&self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        let state = &mut *self.0.compressor.0.lock();
        if state.has_reached_start { self.0.compress(state, parts) } else { self.0.link.try_write(parts) }
    }

    fn try_flush(&self) -> io::Result<()> {
        self.0.try_flush()
    }

    fn wake(&self) {
        self.0.wake();
    }
}

#[cfg(test)]
mod tests {
    use server_core::{BufferPool, Flushed, Outbound};

    use super::*;

    /// A socket that takes seven bytes at every second attempt.
    #[derive(Clone, Default)]
    struct SlowSocket(Arc<Mutex<(bool, Vec<u8>)>>);

    impl Link for SlowSocket {
        fn try_write(&self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
            let (is_full, bytes) = &mut *self.0.lock();
            *is_full = !*is_full;
            if *is_full {
                return Err(io::ErrorKind::WouldBlock.into());
            }
            let before = bytes.len();
            bytes.extend(parts.iter().flat_map(|part| part.iter()).take(7));
            Ok(bytes.len() - before)
        }

        fn try_flush(&self) -> io::Result<()> {
            Ok(())
        }

        fn wake(&self) {}
    }

    #[test]
    fn the_stream_begins_at_its_place_and_survives_partial_writes_and_every_split() {
        let text = "RMSG A s 2\r\nhi\r\n".repeat(100);
        for level in [Level::Uncompressed, Level::Fast, Level::Better, Level::Best] {
            let (socket, compressor, pool) = (SlowSocket::default(), Compressor::default(), &mut BufferPool::default());
            let outbound = Outbound::new(compressor.wrap(socket.clone()), usize::MAX);
            outbound.append_protocol(b"INFO {}\r\n", 1, pool);
            compressor.set_level(level);
            compressor.start_after(outbound.appended_bytes());
            outbound.append_protocol(text.as_bytes(), 1, pool);
            while outbound.resume(pool) != Flushed::Done {}
            let written = socket.0.lock().1.clone();
            let mut chunk = written.strip_prefix(b"INFO {}\r\n").unwrap().strip_prefix(&IDENTIFIER).unwrap().to_vec();
            assert_eq!(chunk.len() < text.len(), level != Level::Uncompressed);
            assert!((0..chunk.len()).all(|end| matches!(decode_chunk(&chunk[..end], 2000), Ok(Chunk::Partial(_)))));
            assert_eq!(decode_chunk(&chunk, 2000), Ok(Chunk::Complete(text.as_bytes().into(), chunk.len())));
            assert_eq!(decode_chunk(&chunk, 1000), Err(S2Error::TooLarge));
            chunk[CHUNK_HEAD_LEN] ^= 1;
            assert_eq!(decode_chunk(&chunk, 2000), Err(S2Error::Damaged));
        }
    }
}
