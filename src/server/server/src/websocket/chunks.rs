//! The S2 stream of a leafnode over WebSocket. nats-server compresses the frames, so the stream is decoded before them.

use server_links::{Chunk, S2Error, decode_chunk};

/// The chunks that have arrived and are not decoded yet.
#[derive(Debug, Default)]
pub(super) struct Chunks {
    bytes: Vec<u8>,
    /// How many bytes the first one needs, as far as that is known.
    needed: usize,
}

impl Chunks {
    /// Whether `bytes` begin like a stream. No frame does.
    pub(super) fn begin_with(bytes: &[u8]) -> bool {
        bytes.first() == Some(&0xff)
    }

    pub(super) fn push(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    pub(super) fn bytes_kept(&self) -> usize {
        self.bytes.len()
    }

    pub(super) fn may_have_content(&self) -> bool {
        self.bytes.len() >= self.needed.max(1)
    }

    /// Returns the content of the complete chunks, but stops once it has `enough` bytes. An error follows the content before it.
    pub(super) fn decode(&mut self, chunk_bytes_max: usize, enough: usize) -> Result<Vec<u8>, S2Error> {
        let mut content = Vec::new();
        let mut taken = 0;
        self.needed = 0;
        while content.len() < enough && self.needed == 0 {
            match decode_chunk(&self.bytes[taken..], chunk_bytes_max) {
                Ok(Chunk::Complete(more, length)) => {
                    content.extend_from_slice(&more);
                    taken += length;
                }
                Ok(Chunk::Partial(needed)) => self.needed = needed,
                Err(error) if content.is_empty() => return Err(error),
                Err(_) => break,
            }
        }
        self.bytes = self.bytes.split_off(taken);
        Ok(content)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The identifier, and twice a plain chunk with `123456789` and its checksum.
    const STREAM: &[u8] =
        b"\xff\x06\0\0S2sTwO\x01\x0d\0\0\xe5\xb0\x8a\xc7123456789\x01\x0d\0\0\xe5\xb0\x8a\xc7123456789";

    #[test]
    fn content_comes_in_parts_at_every_split_and_before_an_error() {
        for piece in 1..=STREAM.len() + 4 {
            let (mut chunks, mut results) = (Chunks::default(), Vec::new());
            for bytes in [STREAM, b"\x02\0\0\0"].concat().chunks(piece) {
                chunks.push(bytes);
                while chunks.may_have_content() && results.last().is_none_or(Result::is_ok) {
                    results.push(chunks.decode(100, 5));
                }
            }
            results.retain(|result| !result.as_ref().is_ok_and(Vec::is_empty));
            assert_eq!(
                results,
                [Ok(b"123456789".to_vec()), Ok(b"123456789".to_vec()), Err(S2Error::Damaged)],
                "{piece}"
            );
        }
    }
}
