//! [`Upload`]: the pieces of a backup that a client sends for a restore, and [`UploadReader`], which joins them.

use std::collections::VecDeque;
use std::io::{self, Read};
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};
use server_core::{Batch, InternalDelivery, InternalReceiver};

/// How long the sender may be silent. A piece of 512 KiB takes 7 s at 640 kbit/s.
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// Bytes that may wait to be written; whoever sends more without waiting for acknowledgements fails.
const WAITING_BYTES_MAX: usize = 64 << 20;

/// What a piece counts besides its bytes, so that empty ones are bounded, too.
const PIECE_OVERHEAD: usize = 256;

/// How long a restore that has failed waits for the end of its upload. The official tool reads only the last response.
const DRAIN_MAX: Duration = Duration::from_secs(10);

/// A piece of the backup; an empty one is the end.
struct Piece {
    bytes: Vec<u8>,
    reply: Vec<u8>,
}

impl Piece {
    fn weight(&self) -> usize {
        self.bytes.len() + self.reply.len() + PIECE_OVERHEAD
    }
}

#[derive(Default)]
struct Waiting {
    pieces: VecDeque<Piece>,
    bytes: usize,
    is_over: bool,
}

/// Pieces on their way from whoever reads them to the thread of the restore.
#[derive(Default)]
pub(super) struct Upload {
    waiting: Mutex<Waiting>,
    arrived: Condvar,
}

impl Upload {
    /// Waits for the next piece; `None` if none comes in time, or too many came at once.
    fn next(&self) -> Option<Piece> {
        let until = Instant::now() + SILENCE_MAX;
        let mut waiting = self.waiting.lock();
        loop {
            if waiting.is_over {
                return None;
            }
            if let Some(piece) = waiting.pieces.pop_front() {
                waiting.bytes -= piece.weight();
                return Some(piece);
            }
            if self.arrived.wait_until(&mut waiting, until).timed_out() && waiting.pieces.is_empty() {
                return None;
            }
        }
    }
}

impl InternalReceiver for Upload {
    fn receive(&self, _: &mut Batch, message: &InternalDelivery<'_>) {
        let mut waiting = self.waiting.lock();
        if waiting.is_over {
            return;
        }
        let piece = Piece { bytes: message.payload.to_vec(), reply: message.reply.to_vec() };
        waiting.bytes += piece.weight();
        if waiting.bytes > WAITING_BYTES_MAX {
            waiting.is_over = true;
            waiting.pieces.clear();
        } else {
            waiting.pieces.push_back(piece);
        }
        self.arrived.notify_one();
    }
}

/// How an upload has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UploadEnd {
    Complete,
    Stalled,
    /// A piece had no reply subject.
    NoReply,
}

/// Reads an upload. It acknowledges each piece before reading it, so that the next one travels meanwhile.
pub(super) struct UploadReader<'a> {
    upload: &'a Upload,
    acknowledge: &'a mut dyn FnMut(&[u8]),
    piece: io::Cursor<Vec<u8>>,
    /// The reply subject of the latest piece.
    pub(super) reply: Vec<u8>,
    pub(super) bytes: u64,
    pub(super) end: Option<UploadEnd>,
}

impl<'a> UploadReader<'a> {
    pub(super) fn new(upload: &'a Upload, acknowledge: &'a mut dyn FnMut(&[u8])) -> Self {
        Self { upload, acknowledge, piece: io::Cursor::default(), reply: Vec::new(), bytes: 0, end: None }
    }

    /// Discards pieces until one awaits the result: the last one, unless that takes too long.
    pub(super) fn drain(&mut self) {
        let until = Instant::now() + DRAIN_MAX;
        while self.take_piece() && Instant::now() < until {
            (self.acknowledge)(&self.reply);
        }
    }

    /// Waits for the next piece. Returns false at the end.
    fn take_piece(&mut self) -> bool {
        if self.end.is_some() {
            return false;
        }
        let Some(Piece { bytes, reply }) = self.upload.next() else {
            self.end = Some(UploadEnd::Stalled);
            return false;
        };
        self.reply = reply;
        if self.reply.is_empty() {
            self.end = Some(UploadEnd::NoReply);
        } else if bytes.is_empty() {
            self.end = Some(UploadEnd::Complete);
        } else {
            self.bytes += bytes.len() as u64;
            self.piece = io::Cursor::new(bytes);
        }
        self.end.is_none()
    }
}

impl Read for UploadReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.piece.position() == self.piece.get_ref().len() as u64 && self.take_piece() {
            (self.acknowledge)(&self.reply);
        }
        match self.end {
            None | Some(UploadEnd::Complete) => self.piece.read(buffer),
            Some(UploadEnd::Stalled | UploadEnd::NoReply) => Err(io::ErrorKind::ConnectionAborted.into()),
        }
    }
}
