//! [`ChunkTable`]: where the chunks of a [compressed](crate::compression) block are, so that a part can be read without the rest.
//!
//! It is never stored. It is computed from the heads of the chunks.

use crate::checksum::CHECKSUM_LEN;
use crate::compression::{BLOCK_CHUNK_LEN, decompress_stream, first_chunk, skip_chunk};

/// The chunks of one file.
#[derive(Debug)]
pub struct ChunkTable {
    /// The offset of each chunk, and then that of the block's last bytes, which are not compressed.
    starts: Box<[u32]>,
}

/// The chunks that have a part of the plain bytes.
#[derive(Debug)]
pub struct Chunks {
    /// Where they are in the file.
    pub file_offset: u64,
    pub file_len: usize,
    /// The bytes at their end that are not compressed.
    tail_len: usize,
    /// The plain bytes before the part.
    skipped_len: usize,
    part_len: usize,
}

impl ChunkTable {
    /// Reads the table of a decrypted file. `None` unless it is compressed in chunks of [`BLOCK_CHUNK_LEN`].
    pub fn of(file: &[u8]) -> Option<Self> {
        let mut rest = first_chunk(file)?;
        let start_of = |rest: &[u8]| u32::try_from(file.len() - CHECKSUM_LEN - rest.len()).ok();
        let mut starts = vec![start_of(rest)?];
        while !rest.is_empty() {
            let (plain_len, after) = skip_chunk(rest)?;
            if plain_len > BLOCK_CHUNK_LEN || (plain_len < BLOCK_CHUNK_LEN && !after.is_empty()) {
                return None;
            }
            starts.push(start_of(after)?);
            rest = after;
        }
        Some(Self { starts: starts.into() })
    }

    /// Returns the chunks with `len` plain bytes from `offset` on.
    pub fn locate(&self, offset: u64, len: usize) -> Option<Chunks> {
        let offset = usize::try_from(offset).ok()?;
        let count = self.starts.len() - 1;
        let first = (offset / BLOCK_CHUNK_LEN).min(count.checked_sub(1)?);
        let end = offset.checked_add(len)?.div_ceil(BLOCK_CHUNK_LEN).min(count);
        let from = *self.starts.get(first)?;
        let to = *self.starts.get(end)?;
        let tail_len = if end == count { CHECKSUM_LEN } else { 0 };
        Some(Chunks {
            file_offset: u64::from(from),
            file_len: (to - from) as usize + tail_len,
            tail_len,
            skipped_len: offset - first * BLOCK_CHUNK_LEN,
            part_len: len,
        })
    }
}

impl Chunks {
    /// Returns the part, which is shorter at the end of the block. `None` if `bytes` are damaged, or not these chunks.
    pub fn decompress(&self, bytes: &[u8]) -> Option<Vec<u8>> {
        if bytes.len() != self.file_len {
            return None;
        }
        let (stream, tail) = bytes.split_at_checked(self.file_len - self.tail_len)?;
        let wanted_len = self.skipped_len + self.part_len;
        let mut plain = decompress_stream(stream, wanted_len.saturating_add(BLOCK_CHUNK_LEN)).ok()?;
        plain.extend_from_slice(tail);
        plain.truncate(wanted_len);
        plain.get(self.skipped_len..).map(<[u8]>::to_vec)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::compression::{compress, compress_stream};

    fn part(file: &[u8], offset: usize, len: usize) -> Option<Vec<u8>> {
        let chunks = ChunkTable::of(file)?.locate(offset as u64, len)?;
        chunks.decompress(&file[chunks.file_offset as usize..][..chunks.file_len])
    }

    #[test]
    fn parts_are_those_of_the_block_across_chunks_and_at_its_end() {
        for block_len in [100, 2 * BLOCK_CHUNK_LEN + 3, 2 * BLOCK_CHUNK_LEN + 8, 2 * BLOCK_CHUNK_LEN + 9] {
            let block: Vec<u8> = (0..block_len).map(|at| (at / 7) as u8).collect();
            let file = compress(&block).expect("long enough");
            for offset in [0, 1, block_len / 2 - 20, block_len - 9, block_len - 2] {
                for len in [1, 40, BLOCK_CHUNK_LEN + 40] {
                    let expected = &block[offset..block_len.min(offset + len)];
                    assert_eq!(part(&file, offset, len).as_deref(), Some(expected), "{len} at {offset} of {block_len}");
                }
            }
        }
    }

    #[test]
    fn damage_large_chunks_and_plain_blocks_give_no_part() {
        let block = vec![7; 3 * BLOCK_CHUNK_LEN];
        let mut damaged = compress(&block).expect("long enough");
        let at = damaged.len() - CHECKSUM_LEN - 1;
        damaged[at] ^= 1;
        assert!(part(&damaged, 0, 10).is_some() && part(&damaged, 2 * BLOCK_CHUNK_LEN, 10).is_none());
        let mut large = b"cmp\x01\x00".to_vec();
        compress_stream(&block, &mut large);
        large.extend_from_slice(&[0; CHECKSUM_LEN]);
        assert!(ChunkTable::of(&large).is_none() && ChunkTable::of(&block).is_none());
    }
}
