//! The socket side of a connection: plain bytes at first, records once TLS has begun, and frames inside of either
//! after a WebSocket upgrade.

use std::io::{self, IoSlice};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Wake, Waker};

use memory_budget::Growth;
use parking_lot::{Mutex, RwLock};
use rustix::net::SendFlags;
use server_core::{CHUNK_BYTES, Link, WRITE_AT_ONCE_MIN};
use server_links::Compressor;
use tokio::net::tcp::OwnedWriteHalf;
use websocket::FrameWriter;

use crate::tls::{Agreement, Progress, TlsStream};

/// Wakes the owner of a connection from any thread.
#[derive(Debug, Default)]
pub(crate) struct OwnerWaker {
    waker: Mutex<Option<Waker>>,
    woken: AtomicBool,
}

impl OwnerWaker {
    /// Notes whom to wake; the owner calls this whenever it waits.
    pub(crate) fn register(&self, waker: &Waker) {
        let mut registered = self.waker.lock();
        if !registered.as_ref().is_some_and(|old| old.will_wake(waker)) {
            *registered = Some(waker.clone());
        }
    }

    /// Whether someone woke the owner since it last asked.
    pub(crate) fn take(&self) -> bool {
        self.woken.load(Ordering::Relaxed) && self.woken.swap(false, Ordering::AcqRel)
    }

    pub(crate) fn wake(&self) {
        self.woken.store(true, Ordering::Release);
        if let Some(waker) = self.waker.lock().as_ref() {
            waker.wake_by_ref();
        }
    }
}

/// A socket that any thread may write to without waiting.
///
/// Writing goes round the runtime: a thread that does not own the connection learns at once whether the peer takes
/// bytes, and leaves the waiting to the owner.
#[derive(Debug)]
pub(crate) struct SocketLink {
    socket: RwLock<Option<OwnedWriteHalf>>,
    tls: OnceLock<Box<TlsSide>>,
    frames: OnceLock<Box<FrameSide>>,
    /// Wakes the owner.
    pub(crate) owner: OwnerWaker,
}

/// The encrypted side of a socket. Its lock is held while encrypting and sending, so that records stay in order; whoever
/// holds it handles no operations and takes no lock but the socket's.
#[derive(Debug)]
struct TlsSide {
    stream: Mutex<TlsStream>,
    /// Whether records wait for the socket, to spare the lock those who only ask.
    has_waiting: AtomicBool,
}

/// The WebSocket side of a socket.
#[derive(Debug)]
struct FrameSide {
    /// Its lock is held while framing and sending, and is taken before those of the compressor and of TLS.
    writer: Mutex<FrameWriter>,
    /// Of a leafnode: S2, which encloses the frames.
    compressor: Option<Compressor>,
    has_deflate: bool,
}

/// A connection that has got TLS already.
#[derive(Debug, thiserror::Error)]
#[error("TLS has begun already")]
pub(crate) struct HasTls;

impl SocketLink {
    pub(crate) fn new(socket: OwnedWriteHalf) -> Self {
        Self {
            socket: RwLock::new(Some(socket)),
            tls: OnceLock::new(),
            frames: OnceLock::new(),
            owner: OwnerWaker::default(),
        }
    }

    /// Closes the writing side; queues that still know the connection find it gone.
    pub(crate) fn close(&self) {
        if let Some(socket) = self.socket.write().take() {
            // Closing says all there is to say; a shutdown before it would be a system call more.
            socket.forget();
        }
        // A waker keeps the descriptors of its runtime open.
        let waker = self.owner.waker.lock().take();
        drop(waker);
    }

    /// Looks at the socket, if it is still open.
    pub(crate) fn with_socket<R>(&self, look: impl FnOnce(&OwnedWriteHalf) -> R) -> Option<R> {
        self.socket.read().as_ref().map(look)
    }

    /// Keeps the system from queueing megabytes that the peer has no room for. A request would wait behind them, and the
    /// publishers that cause them would not be held back. Bytes that are under way do not count, so a long line stays full.
    pub(crate) fn limit_unsent_bytes(&self) {
        // If it fails, the queue is only longer.
        self.with_socket(|socket| platform::limit_unsent_bytes(socket.as_ref(), 512 << 10).ok());
    }

    /// The bytes that the system may keep of what the peer has sent; 0 if it does not report them.
    pub(crate) fn receive_buffer_bytes(&self) -> u64 {
        let bytes = self.with_socket(|socket| socket2::SockRef::from(socket.as_ref()).recv_buffer_size().ok());
        bytes.flatten().unwrap_or(0) as u64
    }

    #[inline]
    pub(crate) fn change_receive_buffer(&self, change: Option<Growth>) {
        if let Some(growth) = change {
            // If it fails, the buffer grows as far as the system allows.
            self.with_socket(|socket| platform::fix_receive_buffer(socket.as_ref(), growth == Growth::Stop).ok());
        }
    }

    /// From now on everything is encrypted; until the handshake is over nothing can be written.
    ///
    /// # Errors
    /// TLS has begun already.
    pub(crate) fn begin_tls(&self, stream: TlsStream) -> Result<(), HasTls> {
        let side = TlsSide { stream: Mutex::new(stream), has_waiting: AtomicBool::new(false) };
        self.tls.set(Box::new(side)).map_err(|_| HasTls)
    }

    /// From now on everything is written in WebSocket frames. Only the first call counts.
    pub(crate) fn begin_frames(&self, writer: FrameWriter, compressor: Option<Compressor>) {
        let has_deflate = writer.has_deflate();
        self.frames.get_or_init(|| Box::new(FrameSide { writer: Mutex::new(writer), compressor, has_deflate }));
    }

    /// Changes the writer of frames, if there is one. [`Self::flush`] sends the frames that this prepares.
    pub(crate) fn with_frames(&self, change: impl FnOnce(&mut FrameWriter)) {
        if let Some(frames) = self.frames.get() {
            change(&mut frames.writer.lock());
        }
    }

    /// Whether TLS has begun.
    pub(crate) fn has_tls(&self) -> bool {
        self.tls.get().is_some()
    }

    /// Takes what the socket has received. It stands in `bytes` from `start` on; room for the start of an incomplete
    /// record is in front of it. What was encrypted in it is appended to `plain`.
    ///
    /// # Errors
    /// Records that are not valid.
    pub(crate) fn receive_tls(&self, bytes: &mut [u8], start: usize, plain: &mut Vec<u8>) -> io::Result<Progress> {
        let side = self.tls.get().ok_or(io::ErrorKind::NotConnected)?;
        let mut stream = side.stream.lock();
        let kept = stream.incoming().len();
        let begin = start.checked_sub(kept).ok_or(io::ErrorKind::InvalidData)?;
        bytes.get_mut(begin..start).ok_or(io::ErrorKind::InvalidData)?.copy_from_slice(stream.incoming());
        let received = stream.receive(bytes.get_mut(begin..).ok_or(io::ErrorKind::InvalidData)?, plain);
        let sent = stream.send_waiting(|records| self.send(records));
        side.has_waiting.store(stream.has_waiting(), Ordering::Release);
        let progress = received.map_err(|error| io::Error::other(certificates::error_text(&error)))?;
        match sent {
            Err(error) if error.kind() != io::ErrorKind::WouldBlock => Err(error),
            Ok(()) | Err(_) => Ok(progress),
        }
    }

    /// Received bytes that wait for the rest of their record.
    pub(crate) fn bytes_kept(&self) -> usize {
        self.tls.get().map_or(0, |side| side.stream.lock().incoming().len())
    }

    /// What a finished handshake has agreed on, and what `look` makes of the client's certificates.
    pub(crate) fn agreement<R>(&self, look: impl FnOnce(&TlsStream) -> R) -> Option<(Agreement, R)> {
        let stream = self.tls.get()?.stream.lock();
        Some((stream.agreement()?, look(&stream)))
    }

    /// Makes the next read report the end of the connection, if the handshake has succeeded. Returns whether it has.
    pub(crate) fn end_reading_after_handshake(&self) -> bool {
        let is_open = self.tls.get().is_some_and(|side| side.stream.lock().is_open());
        if is_open && let Some(socket) = self.socket.read().as_ref() {
            let stream: &tokio::net::TcpStream = socket.as_ref();
            // It fails only if the connection has ended already.
            let _ = rustix::net::shutdown(stream, rustix::net::Shutdown::Read);
        }
        is_open
    }

    /// Whether frames or records wait until the socket takes bytes.
    pub(crate) fn has_waiting(&self) -> bool {
        self.frames.get().is_some_and(|frames| {
            frames.writer.lock().has_waiting() || frames.compressor.as_ref().is_some_and(Compressor::has_waiting)
        }) || self.tls.get().is_some_and(|side| side.has_waiting.load(Ordering::Acquire))
    }

    /// Tells the client that its certificate is rejected, if that can be done without waiting. `unused` takes the place of the
    /// stream, so that nothing more is sent.
    pub(crate) fn refuse_certificate(&self, unused: TlsStream) {
        let Some(side) = self.tls.get() else { return };
        let stream = std::mem::replace(&mut *side.stream.lock(), unused);
        side.has_waiting.store(false, Ordering::Release);
        if let Some(records) = stream.into_refusal() {
            let _is_closed_anyway = self.send(&records);
        }
    }

    /// Says goodbye as TLS wants it, if that can be done without waiting.
    pub(crate) fn send_close(&self) {
        if let Some(side) = self.tls.get() {
            side.stream.lock().send_close(|records| self.send(records));
        }
    }

    pub(crate) fn write(&self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        match self.frames.get() {
            None => self.write_stream(parts),
            Some(frames) => frames.writer.lock().write(parts, |parts| self.write_frames(frames, parts)),
        }
    }

    fn write_frames(&self, frames: &FrameSide, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        match &frames.compressor {
            None => self.write_stream(parts),
            Some(compressor) => compressor.below_frames(StreamLink(self)).try_write(parts),
        }
    }

    fn write_stream(&self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        let Some(side) = self.tls.get() else { return self.write_plain(parts) };
        let mut stream = side.stream.lock();
        let written = stream.write(parts, |records| self.send(records));
        side.has_waiting.store(stream.has_waiting(), Ordering::Release);
        written
    }

    /// Sends frames and records that wait.
    ///
    /// # Errors
    /// `WouldBlock` when some are left. Anything else ends the connection.
    pub(crate) fn flush(&self) -> io::Result<()> {
        if let Some(frames) = self.frames.get() {
            frames.writer.lock().flush(|parts| self.write_frames(frames, parts))?;
            if let Some(compressor) = &frames.compressor {
                return compressor.below_frames(StreamLink(self)).try_flush();
            }
        }
        self.flush_records()
    }

    fn flush_records(&self) -> io::Result<()> {
        let Some(side) = self.tls.get().filter(|side| side.has_waiting.load(Ordering::Acquire)) else { return Ok(()) };
        let mut stream = side.stream.lock();
        let sent = stream.send_waiting(|records| self.send(records));
        side.has_waiting.store(stream.has_waiting(), Ordering::Release);
        sent
    }

    fn send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.write_plain(&[IoSlice::new(bytes)])
    }

    fn write_plain(&self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        let socket = self.socket.read();
        let socket = socket.as_ref().ok_or(io::ErrorKind::BrokenPipe)?;
        let stream: &tokio::net::TcpStream = socket.as_ref();
        // Rust programs ignore SIGPIPE, so a closed socket is only an error.
        let written = match parts {
            [one] => rustix::net::send(stream, one, SendFlags::DONTWAIT),
            _ => rustix::io::writev(stream, parts),
        };
        Ok(written?)
    }
}

impl Wake for SocketLink {
    fn wake(self: Arc<Self>) {
        self.owner.wake();
    }
}

/// The link below the frames.
struct StreamLink<'a>(&'a SocketLink);

impl Link for StreamLink<'_> {
    fn try_write(&self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        self.0.write_stream(parts)
    }

    fn try_flush(&self) -> io::Result<()> {
        self.0.flush_records()
    }

    fn wake(&self) {
        self.0.owner.wake();
    }
}

/// The link of a connection, as its queue knows it.
pub(crate) struct ConnectionLink(pub(crate) Arc<SocketLink>);

impl Link for ConnectionLink {
    fn try_write(&self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        self.0.write(parts)
    }

    fn try_flush(&self) -> io::Result<()> {
        self.0.flush()
    }

    fn wake(&self) {
        self.0.owner.wake();
    }

    /// Each compressed message clears 128 KiB of hashes, builds its own Huffman codes, and begins without earlier text to refer to.
    fn write_at_once_min(&self) -> usize {
        if self.0.frames.get().is_some_and(|frames| frames.has_deflate) { CHUNK_BYTES } else { WRITE_AT_ONCE_MIN }
    }
}
