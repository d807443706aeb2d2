//! The chunks of an S2 stream, as blocks, backups and compressed connections have them.
//!
//! | offset | size | field of a chunk |
//! |---|---|---|
//! | 0 | 1 | kind: 0 compressed, 1 raw, from 0x80 on without content |
//! | 1 | 3 | length of the rest, little endian |
//! | 4 | 4 | masked CRC-32C of the plain content, little endian |
//! | 8 | | content |
//!
//! Source: Snappy framing format; S2 uses it with another identifier and larger chunks.

use std::borrow::Cow;

use minlz::s2;

use crate::FormatError;

/// The chunk with which a stream begins.
pub const IDENTIFIER: [u8; 10] = *b"\xff\x06\x00\x00S2sTwO";
pub const CHUNK_COMPRESSED: u8 = 0x00;
pub const CHUNK_RAW: u8 = 0x01;
pub const CHUNK_HEAD_LEN: usize = 4;
pub const CRC_LEN: usize = 4;

/// The kind of a chunk, and the length of what follows its head.
#[inline]
pub const fn read_head([kind, low, middle, high]: [u8; CHUNK_HEAD_LEN]) -> (u8, usize) {
    (kind, u32::from_le_bytes([low, middle, high, 0]) as usize)
}

/// The head and checksum of a chunk with `content`, and the bytes that follow them: `encoded` if that is shorter.
#[inline]
pub fn frame<'a>(content: &'a [u8], encoded: Option<&'a [u8]>) -> ([u8; CHUNK_HEAD_LEN + CRC_LEN], &'a [u8]) {
    let (kind, body) = match encoded {
        Some(encoded) if encoded.len() < content.len() => (CHUNK_COMPRESSED, encoded),
        Some(_) | None => (CHUNK_RAW, content),
    };
    let [low, middle, high, ..] = (body.len() + CRC_LEN).to_le_bytes();
    let [a, b, c, d] = checksum(content);
    ([kind, low, middle, high, a, b, c, d], body)
}

/// The content of a chunk.
#[derive(Debug)]
pub struct Content<'a> {
    pub bytes: Cow<'a, [u8]>,
    /// Whether its checksum fits.
    pub is_valid: bool,
}

/// Decodes what follows the head of a compressed or raw chunk with at most `len_max` bytes of content.
///
/// # Errors
/// As [`decode_block`], or the checksum is cut off.
#[inline]
pub fn decode_content(kind: u8, body: &[u8], len_max: usize) -> Result<Content<'_>, FormatError> {
    let (crc, block) = body.split_first_chunk().ok_or(FormatError::Truncated { part: "a chunk's checksum" })?;
    let bytes = if kind == CHUNK_RAW { Cow::Borrowed(block) } else { Cow::Owned(decode_block(block, len_max)?) };
    if bytes.len() > len_max {
        return Err(FormatError::TooLong { len_max });
    }
    let is_valid = checksum(&bytes) == *crc;
    Ok(Content { bytes, is_valid })
}

#[inline]
fn checksum(content: &[u8]) -> [u8; CRC_LEN] {
    crc32c::crc32c(content).rotate_right(15).wrapping_add(0xa282_ead8).to_le_bytes()
}

/// Decodes one S2 block that claims at most `len_max` bytes.
///
/// # Errors
/// [`FormatError::Decompress`], or [`FormatError::TooLong`] before anything is allocated.
pub fn decode_block(block: &[u8], len_max: usize) -> Result<Vec<u8>, FormatError> {
    let (len, _) = s2::decode_len(block).map_err(|_| FormatError::Decompress)?;
    if len > len_max {
        return Err(FormatError::TooLong { len_max });
    }
    s2::decode(block).map_err(|_| FormatError::Decompress)
}
