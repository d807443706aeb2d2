//! From bytes to frames.
//!
//! A write always produces whole frames, and the writer keeps what the socket does not take of them. So control frames
//! never interrupt another frame, and the caller need not offer the same bytes again.
//!
//! The price is that a full socket costs a copy of up to `WRITE_BYTES_MAX`, which `max_pending` does not count.

use std::cell::RefCell;
use std::io::{self, IoSlice};

use crate::deflate::deflate;
use crate::frame::{BINARY, CLOSE, COMPRESSED, CONTINUATION, Close, Framing, LAST, Mask, PONG, Role, encode_header};

/// The most that one write takes, and so about the most that a writer keeps. With its headers, TLS encrypts it in one call.
const WRITE_BYTES_MAX: usize = 127 * 1024;
/// Pieces that one write takes.
const PARTS_MAX: usize = 64;
/// Up to this size, a copy is cheaper than a vectored write.
const COPY_BYTES_MAX: usize = 4 * 1024;
/// Up to this size, compression gains nothing.
const UNCOMPRESSED_BYTES_MAX: usize = 64;

thread_local! {
    /// The frames of a write, and its compressed payload.
    static BUFFERS: RefCell<(Vec<u8>, Vec<u8>)> = const { RefCell::new((Vec::new(), Vec::new())) };
}

/// The sending side of a connection. Each `send` writes to the socket without waiting.
#[derive(Debug)]
pub struct FrameWriter {
    framing: Framing,
    message_max: usize,
    /// What the socket has not taken, from `sent` on.
    waiting: Vec<u8>,
    sent: usize,
    /// The response to the latest PING that came while bytes were waiting. Earlier ones need none.
    pong: Option<Vec<u8>>,
    is_closed: bool,
}

impl FrameWriter {
    /// A writer that first sends `response` as it is.
    pub const fn new(framing: Framing, response: Vec<u8>) -> Self {
        Self { framing, message_max: WRITE_BYTES_MAX, waiting: response, sent: 0, pong: None, is_closed: false }
    }

    /// Limits the bytes in a compressed message, for receivers that accept no larger ones.
    pub fn limit_compressed(&mut self, bytes_max: usize) {
        if self.framing.has_deflate {
            self.message_max = bytes_max.clamp(UNCOMPRESSED_BYTES_MAX, WRITE_BYTES_MAX);
        }
    }

    /// Whether it compresses messages.
    pub fn has_deflate(&self) -> bool {
        self.framing.has_deflate
    }

    /// Whether bytes wait for the socket.
    pub fn has_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }

    /// Sends the first bytes of `parts`, and returns how many.
    ///
    /// # Errors
    /// `WouldBlock` while earlier frames wait. Anything else ends the connection.
    pub fn write(
        &mut self,
        parts: &[IoSlice<'_>],
        send: impl Fn(&[IoSlice<'_>]) -> io::Result<usize>,
    ) -> io::Result<usize> {
        if self.is_closed {
            return Err(io::ErrorKind::BrokenPipe.into());
        }
        self.flush(&send)?;
        // The first place is for the header.
        let mut slices = [IoSlice::new(&[]); PARTS_MAX + 1];
        let mut count = 1;
        let mut bytes = 0;
        for part in parts.iter().take(PARTS_MAX) {
            let part = &part[..part.len().min(self.message_max - bytes)];
            if !part.is_empty() {
                slices[count] = IoSlice::new(part);
                count += 1;
                bytes += part.len();
            }
        }
        BUFFERS.with_borrow_mut(|(frames, payload)| {
            frames.clear();
            let mut slices = slices;
            let is_compressed = self.framing.has_deflate && bytes > UNCOMPRESSED_BYTES_MAX && {
                deflate(&slices[1..count], bytes, payload)?;
                payload.len() < bytes
            };
            if is_compressed {
                self.encode_compressed(frames, payload);
            } else if bytes > COPY_BYTES_MAX && bytes <= self.framing.plain_frame_max && self.new_masks().is_none() {
                encode_header(frames, LAST | BINARY, bytes, None);
                slices[0] = IoSlice::new(frames);
                return self.send_or_keep(&mut slices[..count], &send);
            } else {
                self.encode_plain(frames, &mut slices[1..count], bytes);
            }
            self.send_or_keep(&mut [IoSlice::new(frames)], &send)
        })?;
        Ok(bytes)
    }

    /// Prepares the response to a PING for [`Self::flush`].
    pub fn pong(&mut self, payload: Vec<u8>) {
        if self.is_closed {
            return;
        }
        if self.has_waiting() { self.pong = Some(payload) } else { self.keep_control(PONG, &payload) }
    }

    /// Prepares the last frame for [`Self::flush`].
    pub fn close(&mut self, close: &Close) {
        if !std::mem::replace(&mut self.is_closed, true) {
            self.pong.take().inspect(|payload| self.keep_control(PONG, payload));
            self.keep_control(CLOSE, &close.0);
        }
    }

    /// Sends what waits.
    ///
    /// # Errors
    /// `WouldBlock` if some of it is left. Anything else ends the connection.
    pub fn flush(&mut self, send: impl Fn(&[IoSlice<'_>]) -> io::Result<usize>) -> io::Result<()> {
        while self.has_waiting() {
            self.sent += progress(send(&[IoSlice::new(&self.waiting[self.sent..])]))?;
            if self.sent == self.waiting.len() {
                self.waiting = Vec::new();
                self.sent = 0;
                self.pong.take().inspect(|payload| self.keep_control(PONG, payload));
            }
        }
        Ok(())
    }

    fn new_masks(&self) -> Option<fn() -> [u8; 4]> {
        match self.framing.role {
            Role::Soliciting(new_mask) if self.framing.has_masks => Some(new_mask),
            Role::Soliciting(_) | Role::Accepting => None,
        }
    }

    /// Appends a frame with the `bytes` bytes that `fill` appends.
    fn encode(&self, out: &mut Vec<u8>, first: u8, bytes: usize, fill: impl FnOnce(&mut Vec<u8>)) {
        let mask = self.new_masks().map(|new_mask| Mask(new_mask()));
        encode_header(out, first, bytes, mask);
        let start = out.len();
        fill(out);
        mask.unwrap_or_default().apply(&mut out[start..]);
    }

    /// Each frame is a message of its own, which a browser passes on at once.
    fn encode_plain(&self, out: &mut Vec<u8>, mut parts: &mut [IoSlice<'_>], mut left: usize) {
        while left > 0 {
            let bytes = left.min(self.framing.plain_frame_max);
            self.encode(out, LAST | BINARY, bytes, |out| {
                let end = out.len() + bytes;
                for part in &*parts {
                    out.extend_from_slice(&part[..part.len().min(end - out.len())]);
                }
            });
            IoSlice::advance_slices(&mut parts, bytes);
            left -= bytes;
        }
    }

    fn encode_compressed(&self, out: &mut Vec<u8>, payload: &[u8]) {
        let fragments = payload.chunks(self.framing.compressed_frame_max);
        let count = fragments.len();
        for (index, fragment) in fragments.enumerate() {
            let kind = if index == 0 { COMPRESSED | BINARY } else { CONTINUATION };
            let last = if index + 1 == count { LAST } else { 0 };
            self.encode(out, kind | last, fragment.len(), |out| out.extend_from_slice(fragment));
        }
    }

    fn keep_control(&mut self, opcode: u8, payload: &[u8]) {
        let mut waiting = std::mem::take(&mut self.waiting);
        self.encode(&mut waiting, LAST | opcode, payload.len(), |out| out.extend_from_slice(payload));
        self.waiting = waiting;
    }

    fn send_or_keep(
        &mut self,
        mut parts: &mut [IoSlice<'_>],
        send: impl Fn(&[IoSlice<'_>]) -> io::Result<usize>,
    ) -> io::Result<()> {
        while parts.iter().any(|part| !part.is_empty()) {
            match progress(send(parts)) {
                Ok(sent) => IoSlice::advance_slices(&mut parts, sent),
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    self.waiting.reserve_exact(parts.iter().map(|part| part.len()).sum());
                    for part in parts {
                        self.waiting.extend_from_slice(part);
                    }
                    break;
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}

fn progress(sent: io::Result<usize>) -> io::Result<usize> {
    sent.and_then(|sent| if sent == 0 { Err(io::ErrorKind::WriteZero.into()) } else { Ok(sent) })
}
