//! The frames that a connection receives: data for the session, PING and CLOSE for the driver.
//!
//! A read may inflate to a thousand times its size. So frames are handled only while the session takes bytes, its receivers
//! keep up and the turn of the connection lasts. The others wait as they came, and the socket is not read meanwhile.

use std::io::ErrorKind;

use monitor_api::Symptom;
use protocol::ClosedReason;
use server_core::{LogLine, Stall};
use websocket::{Close, Event, FrameError, FrameReader, Framing, MessageLimits, Status};

use super::chunks::Chunks;
use crate::connection::{Driver, TURN_BYTES};
use crate::network::ThreadContext;
use crate::session::Session;

/// The largest message before the login, also after inflating.
const NEWCOMER_MESSAGE_MAX: u64 = 64 * 1024;
/// A compressed message of a client may have this multiple of `max_payload`, up to [`COMPRESSED_MESSAGE_MAX`].
const PAYLOADS_PER_MESSAGE: u64 = 8;
const COMPRESSED_MESSAGE_MAX: u64 = 64 * 1024 * 1024;
/// The session receives inflated bytes in pieces of this size.
const INFLATED_BYTES: usize = 64 * 1024;
/// What a step counts as towards the end of a turn, at least. A PING costs a system call.
const STEP_BYTES_MIN: usize = 1024;

/// The receiving side of a WebSocket connection.
#[derive(Debug)]
pub(crate) struct FrameInput {
    reader: FrameReader,
    /// Bytes that wait for another turn, and how many of them are handled. The reader may have work even if none are left.
    left: Option<(Vec<u8>, usize)>,
    /// Of a leafnode, once its S2 stream has begun.
    chunks: Option<Chunks>,
    /// Why the connection ends once nothing is left.
    end: Option<ClosedReason>,
    /// The response to a CLOSE frame or to a faulty one.
    close: Option<Close>,
}

impl FrameInput {
    pub(super) fn new(framing: Framing, early: &[u8]) -> Self {
        let left = (!early.is_empty()).then(|| (early.to_vec(), 0));
        Self { reader: FrameReader::new(framing), left, chunks: None, end: None, close: None }
    }

    /// The memory that frames take which are not handled yet.
    pub(crate) fn bytes_kept(&self) -> usize {
        let left = self.left.as_ref().map_or(0, |(bytes, _)| bytes.len());
        self.reader.bytes_kept() + left + self.chunks.as_ref().map_or(0, Chunks::bytes_kept)
    }

    /// Ends the connection in the next turn, whatever else has come.
    fn stop(&mut self, reason: ClosedReason, close: Option<Close>) {
        self.end = Some(reason);
        self.close = close;
        self.chunks = None;
    }

    fn has_chunks(&self) -> bool {
        self.chunks.as_ref().is_some_and(Chunks::may_have_content)
    }

    /// The last frame to send. A connection that is lost gets one only as a response.
    pub(crate) fn take_close(&mut self, reason: ClosedReason, is_lost: bool) -> Option<Close> {
        let response = self.close.take().filter(|_| self.end == Some(reason));
        response.or_else(|| (!is_lost).then(|| Close::new(status_of(reason), reason.text())))
    }
}

impl Driver {
    #[inline]
    pub(crate) fn has_frames_left(&self) -> bool {
        self.frames.as_ref().is_some_and(|frames| frames.left.is_some() || frames.has_chunks() || frames.end.is_some())
    }

    /// Notes that the other side has ended TLS, if frames are left that come before that.
    pub(crate) fn end_after_frames(&mut self) -> bool {
        let has_left = self.has_frames_left();
        if let Some(frames) = self.frames.as_mut().filter(|_| has_left) {
            frames.end.get_or_insert(ClosedReason::ClientClosed);
        }
        has_left
    }

    /// Handles the frames of a read. If they end the connection, the next turn does so, after the outputs of the session.
    pub(crate) fn handle_frames(&mut self, context: &ThreadContext, bytes: &mut [u8]) -> Stall {
        // A server that rejects the handshake sends its error without S2.
        if let (Some(frames), Some(peer)) = (&mut self.frames, self.session.peer())
            && (frames.chunks.is_some() || (peer.has_agreed_on_s2() && Chunks::begin_with(bytes)))
        {
            frames.chunks.get_or_insert_default().push(bytes);
            return self.handle_frames_left(context).0;
        }
        let (stall, taken) = self.take_turn(context, bytes);
        if let (Some(frames), Some(taken)) = (&mut self.frames, taken) {
            frames.left = Some((bytes[taken..].to_vec(), 0));
        }
        stall
    }

    /// Continues with the frames of an earlier read.
    pub(crate) fn handle_frames_left(&mut self, context: &ThreadContext) -> (Stall, Option<ClosedReason>) {
        self.decode_chunks();
        let Some((mut bytes, start)) = self.frames.as_mut().and_then(|frames| frames.left.take()) else {
            return (Stall::None, self.frames.as_ref().and_then(|frames| frames.end));
        };
        let (stall, taken) = self.take_turn(context, &mut bytes[start..]);
        if let (Some(frames), Some(taken)) = (&mut self.frames, taken) {
            frames.left = Some((bytes, start + taken));
        }
        (stall, None)
    }

    /// Takes the frames for the next turn out of the S2 stream, if there is one.
    fn decode_chunks(&mut self) {
        let (Some(frames), Some(peer)) = (&mut self.frames, self.session.peer()) else { return };
        let Some(chunks) = frames.chunks.as_mut().filter(|chunks| frames.left.is_none() && chunks.may_have_content())
        else {
            return;
        };
        match chunks.decode(peer.chunk_bytes_max(), TURN_BYTES) {
            Ok(content) => frames.left = Some((content, 0)),
            Err(error) => {
                frames.stop(ClosedReason::ProtocolViolation, None);
                self.log(&LogLine::Error(error.to_string()));
            }
        }
    }

    /// Handles frames for one turn. If another one must follow, it also returns how many bytes it has used up.
    fn take_turn(&mut self, context: &ThreadContext, bytes: &mut [u8]) -> (Stall, Option<usize>) {
        // A socket that always has bytes never lets the timer fire, and control frames do not reach the session.
        if self.session.next_deadline().is_some_and(|due| due <= self.now()) {
            self.with_batch(Session::handle_deadline);
            self.flush_now();
        }
        let mut room = context.inflated.borrow_mut();
        room.resize(INFLATED_BYTES, 0);
        let mut stall = Stall::None;
        let mut taken = 0;
        let mut work = 0;
        while self.session.takes_bytes()
            && self.session.rate_wait().is_none()
            && !self.room.is_due()
            && stall == Stall::None
            && work < TURN_BYTES
        {
            let limits = self.message_limits();
            let Some(frames) = &mut self.frames else { return (stall, None) };
            let step = frames.reader.read(&mut bytes[taken..], &mut room, limits);
            taken += step.taken;
            work += step.data.len().max(STEP_BYTES_MIN);
            // The driver counts only the bytes of the socket.
            self.turn_bytes += step.data.len().saturating_sub(step.taken);
            if !step.data.is_empty() {
                stall = self.handle_bytes(context, step.data);
                self.limit_compressed();
            }
            let (reason, close) = match step.event {
                Event::NeedsInput => return (stall, None),
                Event::Continues => continue,
                Event::Ping(payload) => {
                    self.link.with_frames(|writer| writer.pong(payload));
                    let Err(reason) = self.flush_frames() else { continue };
                    (reason, None)
                }
                Event::Closed(response) => (ClosedReason::ClientClosed, Some(response)),
                Event::Failed(error) => {
                    self.log(&LogLine::Error(format!("read error: {error}")));
                    let is_too_large = matches!(error, FrameError::TooLarge(_));
                    let symptom = if is_too_large { Symptom::MaxPayload } else { Symptom::ProtocolViolation };
                    self.record_end(symptom, error);
                    (
                        if is_too_large { ClosedReason::MaxPayloadExceeded } else { ClosedReason::ReadError },
                        Some(error.close()),
                    )
                }
            };
            if let Some(frames) = &mut self.frames {
                frames.stop(reason, close);
            }
            return (stall, None);
        }
        (stall, Some(taken))
    }

    /// After the login, plain messages need no limit: they are passed on as they come, and the session limits each operation.
    fn message_limits(&self) -> MessageLimits {
        if self.session.has_to_log_in() {
            return MessageLimits { plain_max: NEWCOMER_MESSAGE_MAX, compressed_max: NEWCOMER_MESSAGE_MAX };
        }
        // nats-server puts everything that waits for a leafnode into one message.
        if self.session.peer().is_some() {
            return MessageLimits { plain_max: u64::MAX, compressed_max: u64::MAX };
        }
        let payload_max = self.context.shared.published.payload_max() as u64;
        let compressed_max =
            payload_max.saturating_mul(PAYLOADS_PER_MESSAGE).clamp(NEWCOMER_MESSAGE_MAX, COMPRESSED_MESSAGE_MAX);
        MessageLimits { plain_max: u64::MAX, compressed_max }
    }

    /// nats-server inflates no message beyond its `max_payload`. A leafnode does not announce that, so this server's counts.
    pub(super) fn limit_compressed(&self) {
        if let Some(peer) = self.session.peer() {
            let bytes_max = peer.remote_payload_max().unwrap_or_else(|| self.context.shared.published.payload_max());
            self.link.with_frames(|writer| writer.limit_compressed(bytes_max));
        }
    }

    /// Sends what the writer of frames has prepared, or begins to wait for the socket.
    pub(super) fn flush_frames(&mut self) -> Result<(), ClosedReason> {
        if self.link.flush().is_err_and(|error| error.kind() != ErrorKind::WouldBlock) {
            return Err(ClosedReason::WriteError);
        }
        self.wait_for_link();
        Ok(())
    }
}

/// Source: the statuses that nats-server sends.
fn status_of(reason: ClosedReason) -> Status {
    use ClosedReason as Reason;
    const STATUSES: [(Status, &[Reason]); 5] = [
        (Status::NORMAL, &[Reason::ClientClosed]),
        (Status::GOING_AWAY, &[Reason::StaleConnection, Reason::ServerShutdown]),
        (Status::PROTOCOL_ERROR, &[Reason::ParseError, Reason::ProtocolViolation, Reason::BadClientProtocolVersion]),
        (Status::TOO_LARGE, &[Reason::MaxPayloadExceeded]),
        (
            Status::POLICY_VIOLATION,
            &[
                Reason::AuthenticationTimeout,
                Reason::AuthenticationFailure,
                Reason::AuthenticationExpired,
                Reason::Revocation,
                Reason::MissingAccount,
                Reason::MaxConnectionsExceeded,
                Reason::MaxAccountConnectionsExceeded,
                Reason::MaxControlLineExceeded,
                Reason::MaxSubscriptionsExceeded,
            ],
        ),
    ];
    STATUSES.iter().find(|(_, reasons)| reasons.contains(&reason)).map_or(Status::SERVER_ERROR, |(status, _)| *status)
}
