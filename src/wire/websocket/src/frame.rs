//! The bytes of a frame.
//!
//! | offset | size | field |
//! |---|---|---|
//! | 0 | 1 | bit 7: last frame of its message; bit 6: compressed; bits 5 and 4: zero; bits 3 to 0: opcode |
//! | 1 | 1 | bit 7: masked; the rest: the length, or 126 or 127 if the length follows |
//! | 2 | 0, 2 or 8 | the length, big endian |
//! | | 0 or 4 | the mask |

pub(crate) const LAST: u8 = 0x80;
pub(crate) const COMPRESSED: u8 = 0x40;
const RESERVED: u8 = 0x30;
const OPCODE: u8 = 0x0f;
const MASKED: u8 = 0x80;

pub(crate) const CONTINUATION: u8 = 0;
const TEXT: u8 = 1;
pub(crate) const BINARY: u8 = 2;
pub(crate) const CLOSE: u8 = 8;
pub(crate) const PING: u8 = 9;
pub(crate) const PONG: u8 = 10;

const LENGTH_16: u8 = 126;
const LENGTH_64: u8 = 127;
const CONTROL_BYTES_MAX: usize = 125;
/// The longest header, or the longest control frame with its payload.
pub(crate) const HEADER_BYTES_MAX: usize = 6 + CONTROL_BYTES_MAX;

/// The side that this server has in the upgrade.
#[derive(Clone, Copy, Debug)]
pub enum Role {
    /// It has responded. The other side masks its frames.
    Accepting,
    /// It has sent the request, and masks its frames with keys from this function. They must be unpredictable.
    Soliciting(fn() -> [u8; 4]),
}

/// What an upgrade has agreed on.
#[derive(Clone, Copy, Debug)]
pub struct Framing {
    /// The side of this server.
    pub role: Role,
    /// Whether the soliciting side masks its frames; `Nats-No-Masking` turns that off.
    pub has_masks: bool,
    /// Whether messages may be compressed, each on its own.
    pub has_deflate: bool,
    /// The largest payload of a frame that is written without compression.
    pub plain_frame_max: usize,
    /// The same with compression.
    pub compressed_frame_max: usize,
}

impl Framing {
    /// Masks, no compression, and frames of any size.
    pub const fn new(role: Role) -> Self {
        Self {
            role,
            has_masks: true,
            has_deflate: false,
            plain_frame_max: usize::MAX,
            compressed_frame_max: usize::MAX,
        }
    }
}

/// Why a connection is closed, as a CLOSE frame says it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Status(pub u16);

impl Status {
    /// The connection has served its purpose.
    pub const NORMAL: Self = Self(1000);
    /// The server stops, or has given up on the other side.
    pub const GOING_AWAY: Self = Self(1001);
    /// The other side has violated a protocol.
    pub const PROTOCOL_ERROR: Self = Self(1002);
    /// A payload is not what its frame claims.
    pub const INVALID_PAYLOAD: Self = Self(1007);
    /// A login has failed, or a limit was exceeded.
    pub const POLICY_VIOLATION: Self = Self(1008);
    /// A message is too large.
    pub const TOO_LARGE: Self = Self(1009);
    /// Any other reason.
    pub const SERVER_ERROR: Self = Self(1011);

    const fn may_be_sent(self) -> bool {
        matches!(self.0, 1000..=1003 | 1007..=1014 | 3000..=4999)
    }
}

/// The payload of a CLOSE frame.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Close(pub(crate) Vec<u8>);

impl Close {
    /// A status, and as much of a text as fits into the frame.
    pub fn new(status: Status, text: &str) -> Self {
        let text = &text[..text.floor_char_boundary(CONTROL_BYTES_MAX - 2)];
        Self([&status.0.to_be_bytes(), text.as_bytes()].concat())
    }

    /// The response to a CLOSE frame with this payload: the same status and text, if they are valid.
    pub(crate) fn response_to(payload: Vec<u8>) -> Result<Self, FrameError> {
        let Some((status, text)) = payload.split_first_chunk() else {
            return if payload.is_empty() { Ok(Self(payload)) } else { Err(FrameError::CloseTooShort) };
        };
        let status = Status(u16::from_be_bytes(*status));
        if !status.may_be_sent() {
            Err(FrameError::CloseStatus(status.0))
        } else if str::from_utf8(text).is_err() {
            Ok(Self::new(Status::INVALID_PAYLOAD, "invalid utf8 body in close frame"))
        } else {
            Ok(Self(payload))
        }
    }
}

/// What is wrong with received frames. The texts are those of nats-server, because CLOSE frames contain them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// A bit without a meaning is set.
    #[error("RSV2 and RSV3 must be clear")]
    ReservedBits,
    /// The upgrade has not agreed on compression.
    #[error("compressed frame received without negotiated permessage-deflate")]
    UnexpectedCompression,
    /// A client must mask its frames.
    #[error("mask bit missing")]
    MaskMissing,
    #[error("control frame length bigger than maximum allowed of 125 bytes")]
    ControlTooLong,
    /// A control frame is a fragment.
    #[error("control frame does not have final bit set")]
    ControlFragmented,
    #[error("control frame must not be compressed")]
    ControlCompressed,
    /// A message begins inside of another.
    #[error("new message started before final frame for previous message was received")]
    MessageInMessage,
    /// A frame continues no message, or has the bit for compression.
    #[error("invalid continuation frame")]
    Continuation,
    /// An opcode without a meaning.
    #[error("unknown opcode {0}")]
    Opcode(u8),
    /// A length of 2⁶³ or more.
    #[error("invalid 64-bit payload length")]
    Length,
    /// A CLOSE frame has half a status.
    #[error("close frame payload cannot be 1 byte")]
    CloseTooShort,
    /// A CLOSE frame has a status that must not be sent.
    #[error("invalid close status code {0}")]
    CloseStatus(u16),
    /// A compressed message cannot be inflated.
    #[error("compressed message is damaged")]
    Damaged,
    /// A message exceeds its limit, before or after inflating.
    #[error("message exceeds {0} bytes")]
    TooLarge(u64),
}

impl FrameError {
    /// The frame that reports the error to the other side.
    pub fn close(self) -> Close {
        let status = if matches!(self, Self::TooLarge(_)) {
            Status::TOO_LARGE
        } else if self == Self::Damaged {
            Status::INVALID_PAYLOAD
        } else {
            Status::PROTOCOL_ERROR
        };
        Close::new(status, &self.to_string())
    }
}

/// The key of a frame, turned so that its first byte applies to the next byte of the payload.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Mask(pub(crate) [u8; 4]);

impl Mask {
    /// Masks or unmasks the next bytes of the payload.
    #[inline]
    pub(crate) fn apply(&mut self, bytes: &mut [u8]) {
        let key = u32::from_ne_bytes(self.0);
        if key == 0 {
            return;
        }
        let (words, rest) = bytes.as_chunks_mut();
        for word in words {
            *word = (u32::from_ne_bytes(*word) ^ key).to_ne_bytes();
        }
        for (byte, key) in rest.iter_mut().zip(self.0) {
            *byte ^= key;
        }
        self.0.rotate_left(rest.len());
    }
}

/// A header that has passed all checks.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Header {
    pub(crate) opcode: u8,
    pub(crate) is_last: bool,
    pub(crate) is_compressed: bool,
    pub(crate) mask: Mask,
    pub(crate) payload_bytes: u64,
    /// The size of the header itself.
    pub(crate) bytes: usize,
}

impl Header {
    /// Reads the header at the front of `input`; `None` if it is incomplete. Errors show with the first byte that proves them.
    #[inline]
    pub(crate) fn decode(input: &[u8], framing: &Framing, is_in_message: bool) -> Result<Option<Self>, FrameError> {
        let fail_if = |has_failed: bool, error| if has_failed { Err(error) } else { Ok(()) };
        let Some((&first, rest)) = input.split_first() else { return Ok(None) };
        let opcode = first & OPCODE;
        let is_last = first & LAST != 0;
        let is_compressed = first & COMPRESSED != 0;
        fail_if(first & RESERVED != 0, FrameError::ReservedBits)?;
        fail_if(is_compressed && !framing.has_deflate, FrameError::UnexpectedCompression)?;
        let Some((&second, rest)) = rest.split_first() else { return Ok(None) };
        let is_masked = second & MASKED != 0;
        let short = second & !MASKED;
        fail_if(!is_masked && framing.has_masks && matches!(framing.role, Role::Accepting), FrameError::MaskMissing)?;
        match opcode {
            CLOSE | PING | PONG => {
                fail_if(usize::from(short) > CONTROL_BYTES_MAX, FrameError::ControlTooLong)?;
                fail_if(!is_last, FrameError::ControlFragmented)?;
                fail_if(is_compressed, FrameError::ControlCompressed)?;
            }
            TEXT | BINARY => fail_if(is_in_message, FrameError::MessageInMessage)?,
            CONTINUATION => fail_if(!is_in_message || is_compressed, FrameError::Continuation)?,
            _ => return Err(FrameError::Opcode(opcode)),
        }
        let length = match short {
            LENGTH_16 => rest.split_first_chunk().map(|(length, rest)| (u16::from_be_bytes(*length).into(), rest)),
            LENGTH_64 => rest.split_first_chunk().map(|(length, rest)| (u64::from_be_bytes(*length), rest)),
            _ => Some((short.into(), rest)),
        };
        let Some((payload_bytes, rest)) = length else { return Ok(None) };
        fail_if(payload_bytes >> 63 != 0, FrameError::Length)?;
        let key = if is_masked { rest.split_first_chunk() } else { Some((&[0; 4], rest)) };
        Ok(key.map(|(key, rest)| Self {
            opcode,
            is_last,
            is_compressed,
            mask: Mask(*key),
            payload_bytes,
            bytes: input.len() - rest.len(),
        }))
    }

    pub(crate) const fn is_control(&self) -> bool {
        self.opcode >= CLOSE
    }
}

/// Appends a header that begins with the byte `first`.
pub(crate) fn encode_header(out: &mut Vec<u8>, first: u8, payload_bytes: usize, mask: Option<Mask>) {
    let masked = if mask.is_some() { MASKED } else { 0 };
    if let Some(short) = u8::try_from(payload_bytes).ok().filter(|short| *short < LENGTH_16) {
        out.extend([first, masked | short]);
    } else if let Ok(medium) = u16::try_from(payload_bytes) {
        out.extend([first, masked | LENGTH_16]);
        out.extend(medium.to_be_bytes());
    } else {
        out.extend([first, masked | LENGTH_64]);
        out.extend((payload_bytes as u64).to_be_bytes());
    }
    out.extend(mask.iter().flat_map(|mask| mask.0));
}
