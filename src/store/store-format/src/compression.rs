//! Compressed blocks, and the [S2 stream](crate::s2_frame) inside them.
//!
//! | offset | size | field |
//! |---|---|---|
//! | 0 | 3 | `cmp` |
//! | 3 | 1 | algorithm; 1 is S2 |
//! | 4 | 1-10 | uvarint of the original length; not reliable in old stores |
//! | | | S2 stream of the block without its last 8 bytes |
//! | end - 8 | 8 | the last 8 bytes of the block as they are |

use minlz::s2;

use crate::FormatError;
use crate::checksum::CHECKSUM_LEN;
use crate::cursor::{Cursor, put_uvarint};
use crate::s2_frame::{
    CHUNK_COMPRESSED, CHUNK_HEAD_LEN, CHUNK_RAW, CRC_LEN, IDENTIFIER, decode_content, frame, read_head,
};
use crate::s2_prefix::decode_prefix;

const MAGIC: [u8; 4] = *b"cmp\x01";
/// The magic bytes and a variable number are at most this long.
const HEAD_LEN_MAX: usize = 14;
const IDENTIFIER_SNAPPY: [u8; 10] = *b"\xff\x06\x00\x00sNaPpY";
const CHUNK_INDEX: u8 = 0x99;
const CHUNK_PADDING: u8 = 0xfe;
/// How much goes into one chunk; damage costs at most one chunk.
pub const CHUNK_LEN: usize = 1 << 20;
/// The same in a block, where reading a single message costs a chunk. That makes the file 5 to 20 % larger.
pub const BLOCK_CHUNK_LEN: usize = 32 << 10;
/// The longest chunk that is accepted.
const CHUNK_LEN_MAX: usize = 4 << 20;
/// The longest block that is accepted after decompression, so that a small file cannot fill the memory.
pub const BLOCK_LEN_MAX: usize = 256 << 20;

/// Whether a block file (after decryption) claims to be compressed.
pub fn is_compressed(file: &[u8]) -> bool {
    file.len() > MAGIC.len() && file.starts_with(&MAGIC)
}

/// The length that a compressed block claims for its plain bytes, from the start of its file.
pub fn plain_len(start: &[u8]) -> Option<u64> {
    Cursor::new(start.strip_prefix(&MAGIC)?).uvarint("the original length").ok()
}

/// The compressed form of a block; `None` if the block is too short to have one.
pub fn compress(block: &[u8]) -> Option<Vec<u8>> {
    let (body, checksum) = block.split_at_checked(block.len().checked_sub(CHECKSUM_LEN)?)?;
    let mut out = Vec::with_capacity(block.len() / 2);
    out.extend_from_slice(&MAGIC);
    put_uvarint(&mut out, block.len() as u64);
    compress_in_chunks(body, BLOCK_CHUNK_LEN, &mut out);
    out.extend_from_slice(checksum);
    Some(out)
}

/// The plain form of a compressed block.
///
/// # Errors
/// [`FormatError`] if any chunk is damaged, or if there is more than [`BLOCK_LEN_MAX`].
pub fn decompress(file: &[u8]) -> Result<Vec<u8>, FormatError> {
    let (stream, checksum) = split(file)?;
    let mut block = decompress_stream(stream, BLOCK_LEN_MAX)?;
    block.extend_from_slice(checksum);
    Ok(block)
}

/// What can be had from a damaged compressed block: the good chunks one after another.
///
/// A chunk whose checksum fails is kept as far as it still decodes, because the records in it have checksums of their own. Returns the bytes and whether anything was wrong.
pub fn salvage(file: &[u8]) -> (Vec<u8>, bool) {
    let Ok((stream, checksum)) = split(file) else { return (Vec::new(), true) };
    let mut block = Vec::new();
    let mut is_damaged = false;
    let mut rest = stream;
    while !rest.is_empty() && block.len() <= BLOCK_LEN_MAX {
        match read_chunk(rest) {
            Ok((Chunk { data, is_valid }, after)) if is_valid || leads_on(after) => {
                is_damaged |= !is_valid;
                block.extend_from_slice(&data);
                rest = after;
            }
            Ok(_) | Err(_) => {
                is_damaged = true;
                let (data, after) = salvage_undecodable(rest);
                block.extend_from_slice(&data);
                rest = after;
            }
        }
    }
    block.extend_from_slice(checksum);
    (block, is_damaged)
}

/// What [`salvage_chunk`] has to see to find its way: the longest chunk and the next one, and what lies between them.
pub const SALVAGE_LEN: usize = 4 * CHUNK_LEN_MAX;

/// How many bytes are decoded at most to find a flipped bit: a second or two, also where a build is not optimised.
const MENDING_WORK_MAX: usize = if cfg!(debug_assertions) { 64 << 20 } else { 2 << 30 };

/// What could be had from the beginning of a damaged stream.
pub struct Salvaged {
    /// The content, with zeros where it does not decode, as many as it claims.
    pub data: Vec<u8>,
    /// Whether the checksum fits, or is missing with the rest of the stream.
    pub is_valid: bool,
    /// How many bytes of the stream it took, with those that lead nowhere.
    pub used: usize,
}

/// The next chunk of a stream that may be damaged, of which the next [`SALVAGE_LEN`] bytes are given.
pub fn salvage_chunk(bytes: &[u8]) -> Salvaged {
    match read_chunk(bytes) {
        Ok((chunk, after)) if chunk.is_valid || leads_on(after) => {
            let used = bytes.len() - after.len();
            let chunk =
                if chunk.is_valid { chunk } else { put_bit_right(bytes, used, chunk.data.len()).unwrap_or(chunk) };
            Salvaged { data: chunk.data, is_valid: chunk.is_valid, used }
        }
        Ok(_) | Err(_) => {
            let (mut data, after) = salvage_undecodable(bytes);
            let used = bytes.len() - after.len();
            if after.is_empty() && is_cut(bytes) && !data.is_empty() {
                return Salvaged { data, is_valid: true, used };
            }
            let claimed = bytes.get(CHUNK_HEAD_LEN + CRC_LEN..).and_then(|block| s2::decode_len(block).ok());
            let claimed = claimed.map_or(CHUNK_LEN, |(len, _)| if len <= CHUNK_LEN_MAX { len } else { CHUNK_LEN });
            if let Some(chunk) = put_bit_right(bytes, used, data.len()) {
                return Salvaged { data: chunk.data, is_valid: true, used };
            }
            data.resize(claimed.max(data.len()), 0);
            Salvaged { data, is_valid: false, used }
        }
    }
}

/// What a chunk at the start that does not decode holds up to the damage, and what follows it.
fn salvage_undecodable(bytes: &[u8]) -> (Vec<u8>, &[u8]) {
    // A damaged length leads to a place that is no chunk; where the next one starts has to be found then.
    let after = after_chunk(bytes).filter(|after| leads_on(after)).unwrap_or_else(|| next_valid_chunk(bytes));
    let content = bytes.get(CHUNK_HEAD_LEN + CRC_LEN..bytes.len() - after.len()).unwrap_or_default();
    let data = match bytes.first() {
        Some(&CHUNK_COMPRESSED) => decode_prefix(content, CHUNK_LEN_MAX),
        Some(&CHUNK_RAW) => content.get(..content.len().min(CHUNK_LEN_MAX)).unwrap_or_default().to_vec(),
        Some(_) | None => Vec::new(),
    };
    (data, after)
}

/// The chunk at the start, which takes `used` bytes, with one bit flipped so that its checksum fits. Tried only where that is
/// quick; so few tries are unlikely to meet a checksum that fits by chance.
fn put_bit_right(bytes: &[u8], used: usize, len: usize) -> Option<Chunk> {
    let mut chunk = bytes.get(..used)?.to_vec();
    let tries = chunk.len().checked_sub(CHUNK_HEAD_LEN)? * 8;
    if tries.saturating_mul(len) > MENDING_WORK_MAX {
        return None;
    }
    for bit in 0..tries {
        let at = CHUNK_HEAD_LEN + bit / 8;
        let mask = 1 << (bit % 8);
        *chunk.get_mut(at)? ^= mask;
        match read_chunk(&chunk) {
            Ok((found, _)) if found.is_valid => return Some(found),
            Ok(_) | Err(_) => *chunk.get_mut(at)? ^= mask,
        }
    }
    None
}

/// Whether a chunk ends before its length says, while nothing speaks against what there is of it.
fn is_cut(bytes: &[u8]) -> bool {
    split_content_chunk(bytes).is_some_and(|(len, rest)| rest.len() < len)
}

/// The length that a chunk with content at the start claims, and all bytes after its head.
fn split_content_chunk(bytes: &[u8]) -> Option<(usize, &[u8])> {
    let (head, rest) = bytes.split_first_chunk()?;
    let (kind, len) = read_head(*head);
    matches!(kind, CHUNK_COMPRESSED | CHUNK_RAW).then_some((len, rest))
}

/// Whether the end follows, or something that looks like the next chunk.
fn leads_on(after: &[u8]) -> bool {
    after.is_empty() || after.starts_with(&IDENTIFIER) || after_chunk(after).is_some()
}

/// The bytes of a compressed block with a new head; `None` if no compressed stream follows the head.
pub(crate) fn restore_head(file: &[u8]) -> Option<Vec<u8>> {
    let start = file.get(..HEAD_LEN_MAX + IDENTIFIER.len()).unwrap_or(file);
    let at = start.windows(IDENTIFIER.len()).position(|window| window == IDENTIFIER)?;
    Some([&MAGIC[..], &[0], file.get(at..)?].concat())
}

fn split(file: &[u8]) -> Result<(&[u8], &[u8]), FormatError> {
    if !is_compressed(file) {
        return Err(FormatError::Decompress);
    }
    let mut cursor = Cursor::new(file);
    cursor.take(MAGIC.len(), "the compression header")?;
    cursor.uvarint("the original length")?;
    let rest = cursor.rest();
    let body_len = rest.len().checked_sub(CHECKSUM_LEN).ok_or(FormatError::Truncated { part: "the last checksum" })?;
    Ok(rest.split_at(body_len))
}

/// Appends `data` as an S2 stream to `out`.
pub fn compress_stream(data: &[u8], out: &mut Vec<u8>) {
    compress_in_chunks(data, CHUNK_LEN, out);
}

fn compress_in_chunks(data: &[u8], chunk_len: usize, out: &mut Vec<u8>) {
    out.extend_from_slice(&IDENTIFIER);
    for chunk in data.chunks(chunk_len) {
        let encoded = s2::encode(chunk);
        let (head, body) = frame(chunk, Some(&encoded));
        out.extend_from_slice(&head);
        out.extend_from_slice(body);
    }
}

/// The content of an S2 or Snappy stream of at most `len_max` bytes.
///
/// # Errors
/// [`FormatError`] for damage, and for more than `len_max` bytes.
pub fn decompress_stream(stream: &[u8], len_max: usize) -> Result<Vec<u8>, FormatError> {
    let mut out = Vec::new();
    let mut rest = stream;
    while !rest.is_empty() {
        let (Chunk { data, is_valid }, after) = read_chunk(rest)?;
        if !is_valid {
            return Err(FormatError::Checksum);
        }
        if out.len() + data.len() > len_max {
            return Err(FormatError::TooLong { len_max });
        }
        out.extend_from_slice(&data);
        rest = after;
    }
    Ok(out)
}

/// Whether chunks of this kind hold nothing of the content. The format lets readers skip every kind from 0x80 on, but those
/// that no encoder writes are chunks of content with a flipped bit.
pub const fn is_filler(kind: u8) -> bool {
    matches!(kind, CHUNK_INDEX | CHUNK_PADDING)
}

struct Chunk {
    data: Vec<u8>,
    is_valid: bool,
}

fn read_chunk(bytes: &[u8]) -> Result<(Chunk, &[u8]), FormatError> {
    let mut cursor = Cursor::new(bytes);
    let kind = cursor.u8("a chunk's kind")?;
    let [low, middle, high] = *cursor.take(3, "a chunk's length")? else { return Err(FormatError::Decompress) };
    let (_, len) = read_head([kind, low, middle, high]);
    let body = cursor.take(len, "a chunk")?;
    let empty = Chunk { data: Vec::new(), is_valid: true };
    let chunk = match kind {
        CHUNK_COMPRESSED | CHUNK_RAW => {
            let content = decode_content(kind, body, CHUNK_LEN_MAX)?;
            Chunk { data: content.bytes.into_owned(), is_valid: content.is_valid }
        }
        0xff if bytes.starts_with(&IDENTIFIER) || bytes.starts_with(&IDENTIFIER_SNAPPY) => empty,
        _ if is_filler(kind) => empty,
        _ => return Err(FormatError::Decompress),
    };
    Ok((chunk, cursor.rest()))
}

/// Skips to the next place where a whole chunk with a valid checksum starts, or to the end.
///
/// Decoding is tried only where the head looks like one of ours and leads to the end or to another such head, so that
/// the search stays cheap in bytes that look like anything.
fn next_valid_chunk(bytes: &[u8]) -> &[u8] {
    for start in 1..bytes.len().saturating_sub(CHUNK_HEAD_LEN + CRC_LEN) {
        let Some(candidate) = bytes.get(start..) else { break };
        let Some(after) = after_chunk(candidate) else { continue };
        if leads_on(after) && read_chunk(candidate).is_ok_and(|(chunk, _)| chunk.is_valid) {
            return candidate;
        }
    }
    &[]
}

/// Returns the chunks of a compressed block, from the first with content on.
pub(crate) fn first_chunk(file: &[u8]) -> Option<&[u8]> {
    split(file).ok()?.0.strip_prefix(&IDENTIFIER)
}

/// Returns the plain length that the chunk at the start claims, and what follows that chunk.
pub(crate) fn skip_chunk(bytes: &[u8]) -> Option<(usize, &[u8])> {
    let after = after_chunk(bytes)?;
    let body = bytes.get(CHUNK_HEAD_LEN + CRC_LEN..bytes.len() - after.len())?;
    let len = if bytes.first() == Some(&CHUNK_RAW) { body.len() } else { s2::decode_len(body).ok()?.0 };
    Some((len, after))
}

/// What follows the chunk at the start, going by its head alone.
fn after_chunk(bytes: &[u8]) -> Option<&[u8]> {
    let (len, body) = split_content_chunk(bytes)?;
    if (CRC_LEN + 1..=CHUNK_LEN_MAX + CRC_LEN).contains(&len) { body.get(len..) } else { None }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::{any, prop_assert_eq, proptest};

    use super::*;
    use crate::s2_frame::decode_block;

    fn sample(len: usize) -> Vec<u8> {
        (0..len).map(|n| ((n / 7) ^ (n * n / 1000)) as u8).collect()
    }

    #[test]
    fn blocks_come_back() {
        for len in [8, 9, 30, 5000, BLOCK_CHUNK_LEN + 8, 3 * BLOCK_CHUNK_LEN] {
            let block = sample(len);
            let file = compress(&block).expect("long enough");
            assert!(is_compressed(&file));
            assert_eq!(file[file.len() - 8..], block[len - 8..], "the last checksum stays readable");
            assert_eq!(decompress(&file).as_ref(), Ok(&block), "{len}");
            assert_eq!(salvage(&file), (block, false));
        }
        assert_eq!(compress(&[0; 7]), None);
    }

    #[test]
    fn a_damaged_chunk_costs_only_itself() {
        let block = sample(3 * BLOCK_CHUNK_LEN);
        let file = compress(&block).expect("long enough");
        let second = 4 + 3 + IDENTIFIER.len();
        let first_len = u32::from_le_bytes([file[second + 1], file[second + 2], file[second + 3], 0]) as usize;
        for at in [second + CHUNK_HEAD_LEN + first_len, second + CHUNK_HEAD_LEN + first_len + 1] {
            let mut damaged = file.clone();
            damaged[at] ^= 0x55;
            assert!(decompress(&damaged).is_err());
            let (salvaged, is_damaged) = salvage(&damaged);
            assert!(is_damaged);
            assert!(salvaged.starts_with(&block[..BLOCK_CHUNK_LEN]), "the first chunk");
            assert!(salvaged.ends_with(&block[2 * BLOCK_CHUNK_LEN..]), "the third chunk");
            assert!(salvaged.len() <= block.len());
        }
    }

    #[test]
    fn every_cut_and_every_flip_is_noticed_or_harmless() {
        let block = sample(400);
        let file = compress(&block).expect("long enough");
        for cut in 0..file.len() {
            assert_ne!(decompress(&file[..cut]).as_ref(), Ok(&block), "cut at {cut}");
            let _ = salvage(&file[..cut]);
        }
        for at in 5 + IDENTIFIER.len()..file.len() - 8 {
            let mut damaged = file.clone();
            damaged[at] ^= 1;
            assert!(decompress(&damaged).is_err() || decompress(&damaged) == Ok(block.clone()), "flip at {at}");
            let _ = salvage(&damaged);
        }
    }

    #[test]
    fn a_claimed_length_is_not_believed() {
        let mut block = Vec::new();
        put_uvarint(&mut block, 1 << 40);
        assert_eq!(decode_block(&block, 1 << 20), Err(FormatError::Decompress));
        let mut block = Vec::new();
        put_uvarint(&mut block, 1 << 21);
        assert_eq!(decode_block(&block, 1 << 20), Err(FormatError::TooLong { len_max: 1 << 20 }));
    }

    proptest! {
        #[test]
        fn streams_come_back(data in vec(any::<u8>(), 0..2000)) {
            let mut stream = Vec::new();
            compress_stream(&data, &mut stream);
            prop_assert_eq!(decompress_stream(&stream, 2000), Ok(data));
        }

        #[test]
        fn arbitrary_bytes_never_panic(bytes in vec(any::<u8>(), 0..200)) {
            let mut file = MAGIC.to_vec();
            file.extend_from_slice(&bytes);
            let _ = (decompress(&file), salvage(&file), decompress_stream(&bytes, 1000));
        }
    }
}
