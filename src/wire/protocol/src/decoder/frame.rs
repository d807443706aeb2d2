//! `NRF kind size` and `size` bytes: what two nats-rs servers with JetStream send on connections of their own, and on the
//! leafnode connection that extends JetStream.

use super::{DecoderLimits, Front, Words, bad, is_blank, parse_size, take_line};
use crate::error::Error;

/// The arguments are two short numbers.
const LINE_MAX: usize = 32;

/// One frame. No line end follows its content.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Frame<'a> {
    /// The format of the content.
    pub kind: u8,
    pub content: &'a [u8],
}

impl Frame<'_> {
    /// Appends the line that precedes the content.
    pub fn write_line(&self, out: &mut Vec<u8>) {
        Self::write_line_for(self.kind, self.content.len(), out);
    }

    /// The same for a content of `size` bytes that is written in parts.
    pub fn write_line_for(kind: u8, size: usize, out: &mut Vec<u8>) {
        let mut digits = itoa::Buffer::new();
        out.extend_from_slice(b"NRF ");
        out.extend_from_slice(digits.format(kind).as_bytes());
        out.push(b' ');
        out.extend_from_slice(digits.format(size).as_bytes());
        out.extend_from_slice(b"\r\n");
    }
}

/// Decodes the frame at the front of `input`.
///
/// # Errors
/// It is not a frame, or its content exceeds `content_max`; the connection must be closed.
pub fn decode_frame(input: &[u8], content_max: usize) -> Result<Front<Frame<'_>>, Error> {
    let limits = DecoderLimits { control_line_max: LINE_MAX, payload_max: content_max, headers: false };
    let Some(line) = take_line(input, b"NRF", &limits)? else { return Ok(Front::Partial { needed: 0 }) };
    let numbers = Words::<2>::split(line.arguments, is_blank).and_then(|words| match *words.get() {
        [kind, size] => Some((u8::try_from(parse_size(kind)?).ok()?, parse_size(size)?)),
        _ => None,
    });
    let (kind, size) = numbers.ok_or_else(|| bad("NRF", line.arguments))?;
    if size > content_max {
        return Err(Error::PayloadTooLarge { got: size, limit: content_max });
    }
    let needed = line.length + size;
    Ok(input
        .get(line.length..needed)
        .map_or(Front::Partial { needed }, |content| Front::Op(Frame { kind, content }, needed)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bytes_of_the_line_stay() {
        let mut line = Vec::new();
        Frame { kind: 1, content: &[0; 12] }.write_line(&mut line);
        assert_eq!(line, b"NRF 1 12\r\n");
    }

    #[test]
    fn a_frame_is_complete_at_its_last_byte_and_not_before() {
        for content in [&b""[..], b"\n", b"NRF 1 2\r\n", &[0xff; 300]] {
            let (frame, mut bytes) = (Frame { kind: 255, content }, Vec::new());
            frame.write_line(&mut bytes);
            bytes.extend_from_slice(content);
            let length = bytes.len();
            for split in 0..length {
                let needed = if split < length - content.len() { 0 } else { length };
                assert_eq!(decode_frame(&bytes[..split], 300), Ok(Front::Partial { needed }), "at {split}");
            }
            bytes.extend_from_slice(b"NRF");
            assert_eq!(decode_frame(&bytes, 300), Ok(Front::Op(frame, length)));
        }
    }

    #[test]
    fn malformed_lines_are_rejected() {
        let long = format!("NRF 1 {}", "0".repeat(40));
        for line in
            ["NRF 1\r\n", "NRF 1 2 3\r\n", "NRF 256 0\r\n", "NRF 1 -1\r\n", "NRF 1 301\r\n", "NRFX", "NX", &long]
        {
            assert!(decode_frame(line.as_bytes(), 300).is_err(), "{line:?}");
        }
    }
}
