//! The client's side of WebSocket, written apart from the server's: frames, and a stream of bytes inside of them.

use std::io::{self, Read, Write};

use flate2::{Compress, Compression, Decompress, FlushCompress, FlushDecompress};

use crate::{Error, Result, Stream};

/// The header with which a client offers compression.
pub const OFFERS_DEFLATE: &str = "Sec-WebSocket-Extensions: permessage-deflate; client_max_window_bits\r\n";

const MASK: [u8; 4] = [0x11, 0xa2, 0x33, 0xc4];
const FLUSH_END: [u8; 4] = [0, 0, 0xff, 0xff];
const READ_BYTES: usize = 256 * 1024;

/// Returns a valid request for an upgrade. Each of the further `headers` ends with CR LF.
pub fn upgrade_request(path: &str, headers: &str) -> String {
    format!(
        "GET {path} HTTP/1.1\r\nHost: localhost:8080\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\
         Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n{headers}\r\n"
    )
}

/// One frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// Its first byte: 0x80 for the last of a message, 0x40 for compression, and the opcode.
    pub first: u8,
    /// Its payload, without a mask.
    pub payload: Vec<u8>,
}

impl Frame {
    /// Returns the bytes of a masked frame.
    pub fn masked(first: u8, payload: &[u8]) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(payload.len() + 14);
        match payload.len() {
            length @ ..126 => bytes.extend([first, 0x80 | length as u8]),
            length @ ..65_536 => bytes.extend([first, 0xfe].into_iter().chain((length as u16).to_be_bytes())),
            length => bytes.extend([first, 0xff].into_iter().chain((length as u64).to_be_bytes())),
        }
        bytes.extend(MASK);
        let start = bytes.len();
        bytes.extend_from_slice(payload);
        let (words, rest) = bytes[start..].as_chunks_mut::<4>();
        for word in words {
            *word = (u32::from_ne_bytes(*word) ^ u32::from_ne_bytes(MASK)).to_ne_bytes();
        }
        rest.iter_mut().zip(MASK).for_each(|(byte, mask)| *byte ^= mask);
        bytes
    }

    /// Reads the frame of a server at the front of `bytes`, and returns it with its size; `None` if it is incomplete.
    ///
    /// # Panics
    /// It is masked, or its length does not have the shortest form.
    pub fn parse(bytes: &[u8]) -> Option<(Self, usize)> {
        let (start, length, min) = match *bytes.get(1)? {
            length @ ..126 => (2, length.into(), 0),
            126 => (4, u16::from_be_bytes(*bytes[2..].first_chunk()?).into(), 126),
            127 => (10, u64::from_be_bytes(*bytes[2..].first_chunk()?) as usize, 65_536),
            _ => panic!("the server has masked a frame"),
        };
        assert!(length >= min, "the length {length} has a long form");
        Some((Self { first: bytes[0], payload: bytes.get(start..start + length)?.to_vec() }, start + length))
    }
}

/// Returns the payload of a compressed message.
pub fn deflate(bytes: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(bytes.len() * 2 + 64);
    Compress::new(Compression::fast(), false)
        .compress_vec(bytes, &mut out, FlushCompress::Sync)
        .expect("there is room");
    out.truncate(out.len() - FLUSH_END.len());
    out
}

/// Returns the content of a compressed message.
///
/// # Errors
/// It is damaged.
pub fn inflate(payload: &[u8]) -> io::Result<Vec<u8>> {
    let (input, mut out, mut state) = ([payload, &FLUSH_END].concat(), Vec::new(), Decompress::new(false));
    loop {
        out.reserve(out.len().max(READ_BYTES));
        state.decompress_vec(&input[state.total_in() as usize..], &mut out, FlushDecompress::Sync)?;
        if out.len() < out.capacity() {
            return Ok(out);
        }
    }
}

/// A stream of bytes in frames. Each write is one message; control frames are dropped, and CLOSE ends the stream.
pub struct Framed {
    pub(crate) below: Stream,
    has_deflate: bool,
    /// Frames that are not read yet are `received[start..end]`.
    received: Vec<u8>,
    start: usize,
    end: usize,
    /// The fragments of a compressed message.
    compressed: Option<Vec<u8>>,
    data: io::Cursor<Vec<u8>>,
    is_closed: bool,
}

impl Stream {
    /// Upgrades the connection. With [`OFFERS_DEFLATE`] among the `headers`, it compresses if the server agrees.
    ///
    /// # Errors
    /// [`Error::Unexpected`] with the response if the server refuses.
    pub fn into_websocket(mut self, path: &str, headers: &str) -> Result<Self> {
        self.write_all(upgrade_request(path, headers).as_bytes()).map_err(Error::io("requesting an upgrade"))?;
        let (mut response, mut byte) = (String::new(), [0]);
        while !response.ends_with("\r\n\r\n") {
            self.read_exact(&mut byte).map_err(Error::io("reading the response to an upgrade"))?;
            response.push(byte[0].into());
        }
        if !response.starts_with("HTTP/1.1 101 ") {
            return Err(Error::Unexpected { expected: "HTTP/1.1 101".into(), got: response });
        }
        Ok(Self::Websocket(Box::new(Framed {
            below: self,
            has_deflate: response.contains("permessage-deflate"),
            received: vec![0; 1024],
            start: 0,
            end: 0,
            compressed: None,
            data: io::Cursor::default(),
            is_closed: false,
        })))
    }
}

impl Framed {
    /// Whether the server has agreed to compression.
    pub fn has_deflate(&self) -> bool {
        self.has_deflate
    }

    fn take(&mut self, frame: Frame) -> io::Result<()> {
        if frame.first & 0x08 != 0 {
            self.is_closed |= frame.first == 0x88;
        } else if frame.first & 0x40 == 0 && self.compressed.is_none() {
            self.data = io::Cursor::new(frame.payload);
        } else {
            self.compressed.get_or_insert_default().extend(frame.payload);
            if let Some(message) = self.compressed.take_if(|_| frame.first & 0x80 != 0) {
                self.data = io::Cursor::new(inflate(&message)?);
            }
        }
        Ok(())
    }
}

impl Read for Framed {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let count = self.data.read(buffer)?;
            if count > 0 || self.is_closed {
                return Ok(count);
            }
            if let Some((frame, size)) = Frame::parse(&self.received[self.start..self.end]) {
                self.start += size;
                self.take(frame)?;
                continue;
            }
            if self.end == self.received.len() && (self.start == 0 || self.end < READ_BYTES) {
                self.received.resize(self.end * 2, 0);
            }
            if self.start > 0 {
                self.received.copy_within(self.start..self.end, 0);
                (self.start, self.end) = (0, self.end - self.start);
            }
            let count = self.below.read(&mut self.received[self.end..])?;
            (self.end, self.is_closed) = (self.end + count, count == 0);
        }
    }
}

impl Write for Framed {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let is_compressed = self.has_deflate && bytes.len() > 64;
        let frame = if is_compressed { Frame::masked(0xc2, &deflate(bytes)) } else { Frame::masked(0x82, bytes) };
        self.below.write_all(&frame).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.below.flush()
    }
}
