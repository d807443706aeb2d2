//! From frames to the bytes that they carry. Payloads are passed on as they arrive, so no length causes an allocation.

use std::ops::Range;

use crate::deflate::Inflater;
use crate::frame::{CLOSE, CONTINUATION, Close, FrameError, Framing, HEADER_BYTES_MAX, Header, Mask, PING};

/// The sizes that a message may have. They may change between two steps, also inside of a message.
#[derive(Clone, Copy, Debug)]
pub struct MessageLimits {
    /// Without compression.
    pub plain_max: u64,
    /// With compression, before and after inflating.
    pub compressed_max: u64,
}

/// What one call of [`FrameReader::read`] has found.
#[derive(Debug)]
pub struct Step<'a> {
    /// The bytes of the input that are used up. The next call must begin with the others, as this call has left them.
    pub taken: usize,
    /// The next bytes of the stream, from any number of frames.
    pub data: &'a [u8],
    /// What follows them.
    pub event: Event,
}

/// Why a step has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// All input is used up.
    NeedsInput,
    /// Another step follows, even if all input is taken.
    Continues,
    /// A PING with this payload. Another step follows.
    Ping(Vec<u8>),
    /// The other side closes the connection, and expects this response.
    Closed(Close),
    /// Nothing more can be read.
    Failed(FrameError),
}

/// The receiving side of a connection.
#[derive(Debug)]
pub struct FrameReader {
    framing: Framing,
    /// The start of an incomplete header or control frame.
    kept: Vec<u8>,
    message: Option<Message>,
}

/// A message whose end is not reached, and its current frame.
#[derive(Debug)]
struct Message {
    inflater: Option<Inflater>,
    received: u64,
    inflated: u64,
    is_last_frame: bool,
    frame_left: u64,
    mask: Mask,
    /// Bytes at the front of the input that are unmasked, but that the inflater has not taken.
    unmasked: usize,
}

/// The buffers of a step. Its data is either gathered in the input or inflated into the room.
struct Work<'a> {
    input: &'a mut [u8],
    taken: usize,
    gathered: Range<usize>,
    room: &'a mut [u8],
    inflated: usize,
}

impl FrameReader {
    /// A reader that expects the first frame.
    pub const fn new(framing: Framing) -> Self {
        Self { framing, kept: Vec::new(), message: None }
    }

    /// The memory that incomplete frames and messages take.
    pub fn bytes_kept(&self) -> usize {
        let is_inflating = self.message.as_ref().is_some_and(|message| message.inflater.is_some());
        self.kept.len() + usize::from(is_inflating) * Inflater::BYTES
    }

    /// Reads frames. It unmasks payloads in `input` and moves them together, or inflates them into `room`, which must not be
    /// empty.
    ///
    /// A message that exceeds its limit ends the step. It fails in the next one, unless the limit has grown by then.
    pub fn read<'a>(&mut self, input: &'a mut [u8], room: &'a mut [u8], limits: MessageLimits) -> Step<'a> {
        let mut work = Work { input, taken: 0, gathered: 0..0, room, inflated: 0 };
        let event = loop {
            let stop = match &mut self.message {
                Some(message) if message.is_too_large(limits) => Err(FrameError::TooLarge(message.limit(limits))),
                Some(message) if message.frame_left > 0 || message.is_last_frame => {
                    let stop = message.read_payload(&mut work, limits);
                    if matches!(stop, Ok(None))
                        && let Some(message) = self.message.take_if(|message| message.is_complete())
                        && let Some(inflater) = message.inflater
                    {
                        inflater.release();
                    }
                    stop
                }
                Some(_) | None => self.read_header(&mut work),
            };
            match stop {
                Ok(None) => {}
                Ok(Some(event)) => break event,
                Err(error) => break Event::Failed(error),
            }
        };
        let Work { input, taken, gathered, room, inflated } = work;
        Step { taken, data: if inflated > 0 { &room[..inflated] } else { &input[gathered] }, event }
    }

    /// Reads a header, and the payload too if it is a control frame.
    #[inline]
    fn read_header(&mut self, work: &mut Work<'_>) -> Result<Option<Event>, FrameError> {
        let rest = &work.input[work.taken..];
        let kept = self.kept.len();
        let bytes = if kept == 0 {
            rest
        } else {
            self.kept.extend_from_slice(&rest[..rest.len().min(HEADER_BYTES_MAX - kept)]);
            &self.kept[..]
        };
        let complete = Header::decode(bytes, &self.framing, self.message.is_some())?.and_then(|header| {
            let payload_bytes = if header.is_control() { header.payload_bytes as usize } else { 0 };
            Some((header, bytes.get(header.bytes..header.bytes + payload_bytes)?.to_vec()))
        });
        let Some((mut header, mut payload)) = complete else {
            if kept == 0 {
                self.kept.extend_from_slice(rest);
            }
            work.taken = work.input.len();
            return Ok(Some(Event::NeedsInput));
        };
        work.taken += header.bytes + payload.len() - kept;
        self.kept = Vec::new();
        if header.is_control() {
            header.mask.apply(&mut payload);
            return Ok(match header.opcode {
                PING => Some(Event::Ping(payload)),
                CLOSE => Some(Event::Closed(Close::response_to(payload)?)),
                _ => None,
            });
        }
        let is_last_frame = header.is_last;
        let frame_left = header.payload_bytes;
        let mask = header.mask;
        match &mut self.message {
            Some(message) if header.opcode == CONTINUATION => {
                message.is_last_frame = is_last_frame;
                message.frame_left = frame_left;
                message.mask = mask;
            }
            message => {
                let inflater = header.is_compressed.then(Inflater::new);
                *message =
                    Some(Message { inflater, received: 0, inflated: 0, is_last_frame, frame_left, mask, unmasked: 0 });
            }
        }
        Ok(None)
    }
}

impl Message {
    fn limit(&self, limits: MessageLimits) -> u64 {
        if self.inflater.is_some() { limits.compressed_max } else { limits.plain_max }
    }

    fn is_too_large(&self, limits: MessageLimits) -> bool {
        self.received.max(self.inflated) > self.limit(limits)
    }

    fn is_complete(&self) -> bool {
        self.is_last_frame && self.frame_left == 0 && self.inflater.as_ref().is_none_or(Inflater::has_ended)
    }

    /// Reads a piece of the current frame: at most one byte more than the limit allows, which shows that it is exceeded.
    #[inline]
    fn read_payload(&mut self, work: &mut Work<'_>, limits: MessageLimits) -> Result<Option<Event>, FrameError> {
        let limit = self.limit(limits);
        let rest = &mut work.input[work.taken..];
        if rest.is_empty() && self.frame_left > 0 {
            return Ok(Some(Event::NeedsInput));
        }
        let available = at_most(rest.len(), self.frame_left);
        let taken = if let Some(inflater) = &mut self.inflater {
            let room = &mut work.room[work.inflated..];
            if room.is_empty() || !work.gathered.is_empty() {
                return Ok(Some(Event::Continues));
            }
            let allowed = at_most(room.len(), (limit - self.inflated).saturating_add(1));
            let piece = &mut rest[..available];
            let room = &mut room[..allowed];
            self.mask.apply(piece.get_mut(self.unmasked..).unwrap_or_default());
            let (taken, written) =
                if piece.is_empty() { (0, inflater.finish(room)?) } else { inflater.inflate(piece, room)? };
            self.unmasked = available.max(self.unmasked) - taken;
            self.inflated += written as u64;
            work.inflated += written;
            taken
        } else {
            if work.inflated > 0 {
                return Ok(Some(Event::Continues));
            }
            let taken = at_most(available, (limit - self.received).saturating_add(1));
            self.mask.apply(&mut rest[..taken]);
            if work.gathered.is_empty() {
                work.gathered = work.taken..work.taken + taken;
            } else {
                work.input.copy_within(work.taken..work.taken + taken, work.gathered.end);
                work.gathered.end += taken;
            }
            taken
        };
        work.taken += taken;
        self.received += taken as u64;
        self.frame_left -= taken as u64;
        Ok(self.is_too_large(limits).then_some(Event::Continues))
    }
}

fn at_most(count: usize, max: u64) -> usize {
    usize::try_from(max).map_or(count, |max| max.min(count))
}
