//! The bytes of the message journal.
//!
//! A file has entries, with zeros between them, and zeros or retired entries after them. Integers are little-endian.
//!
//! | Offset | Width | Content |
//! |---|---|---|
//! | 0 | 8 | the marker of the file |
//! | 8 | 4 | length of the body |
//! | 12 | 4 | CRC-32C of the body |
//! | 16 | 1 | body: 1 for a write to a block |
//! | 17 | 8 | the offset of the write in the block's file |
//! | 25 | 8 | the bytes of that file before the offset |
//! | 33 | 2 | length of the name |
//! | 35 | | the name of the block relative to `store_dir`, then the bytes of the write |
//!
//! The marker is a secret random number, and the end of the file's name. A reader searches for it, so entries can be overwritten one
//! by one, and damage takes only those that it hits. A publisher does not know it, and cannot hide an entry in a payload.
//!
//! A file that is renamed to a new marker has no entries any more, for the readers of all releases.

use std::ops::Range;
use std::path::Path;

use store_scan::paths::MSGS;

use crate::block_write::BlockWrite;
use crate::file::BLOCK_NUMBER_MAX;

pub(super) type Marker = [u8; 8];

const WRITE: u8 = 1;
const HEAD_LEN: usize = 16;
const FIXED_LEN: usize = 35;
/// No version writes a longer body.
const BODY_LEN_MAX: usize = 1 << 20;

/// An entry that was read.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Entry {
    /// Where it is in the journal's file.
    pub(super) place: Range<usize>,
    /// A name that [`BlockName::parse`] accepts.
    pub(super) name: String,
    pub(super) write: BlockWrite,
}

/// An intact entry is of a kind that only a newer version knows.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct NewerEntry;

/// The parts of `jetstream/ACCOUNT/streams/STREAM/msgs/NUMBER.blk`.
#[derive(Clone, Copy, Debug)]
pub(super) struct BlockName<'a> {
    pub(super) account: &'a str,
    pub(super) stream: &'a str,
    pub(super) number: u64,
}

impl<'a> BlockName<'a> {
    /// Rejects any other name, so that no entry leads to another file or out of the store.
    pub(super) fn parse(name: &'a str) -> Option<Self> {
        let parts: Vec<&str> = name.split('/').collect();
        let ["jetstream", account, "streams", stream, MSGS, file] = parts[..] else { return None };
        let is_plain = |part: &str| !part.is_empty() && !part.starts_with('.') && !part.contains('\0');
        let is_valid = is_plain(account) && is_plain(stream) && name.len() <= usize::from(u16::MAX);
        is_valid.then_some(Self { account, stream, number: block_number(Path::new(file))? })
    }
}

/// Returns the number of a block's file, and `None` for other files.
pub(super) fn block_number(path: &Path) -> Option<u64> {
    path.file_name()?.to_str()?.strip_suffix(".blk")?.parse().ok().filter(|number| *number < BLOCK_NUMBER_MAX)
}

pub(super) fn encoded_len(name_len: usize, write: &BlockWrite) -> usize {
    FIXED_LEN + name_len + write.bytes.len()
}

/// Appends the entry of a write to a block with a valid name.
pub(super) fn encode(out: &mut Vec<u8>, marker: Marker, name: &str, write: &BlockWrite) {
    let start = out.len();
    out.extend_from_slice(&marker);
    out.extend_from_slice(&((encoded_len(name.len(), write) - HEAD_LEN) as u32).to_le_bytes());
    out.extend_from_slice(&[0; 4]);
    out.push(WRITE);
    out.extend_from_slice(&write.offset.to_le_bytes());
    out.extend_from_slice(&write.anchor);
    out.extend_from_slice(&(name.len() as u16).to_le_bytes());
    out.extend_from_slice(name.as_bytes());
    out.extend_from_slice(&write.bytes);
    let checksum = crc32c::crc32c(&out[start + HEAD_LEN..]);
    out[start + HEAD_LEN - 4..start + HEAD_LEN].copy_from_slice(&checksum.to_le_bytes());
}

/// Returns the intact entries of a file, in its order.
pub(super) fn decode(file: &[u8], marker: Marker) -> Result<Vec<Entry>, NewerEntry> {
    let mut entries = Vec::new();
    let mut start = 0;
    while let Some(skipped) = file[start..].iter().position(|byte| *byte == marker[0]) {
        start += skipped;
        let Some(body) = intact_body(&file[start..], marker) else {
            start += 1;
            continue;
        };
        let place = start..start + HEAD_LEN + body.len();
        start = place.end;
        match body.split_first() {
            Some((&WRITE, fields)) => entries.extend(decode_write(fields, place)),
            Some((kind, _)) if *kind > WRITE => return Err(NewerEntry),
            // The zeros that free an entry may have reached the device without those over its marker.
            Some(_) | None => {}
        }
    }
    Ok(entries)
}

fn intact_body(bytes: &[u8], marker: Marker) -> Option<&[u8]> {
    let (len, rest) = bytes.strip_prefix(&marker)?.split_first_chunk()?;
    let (checksum, rest) = rest.split_first_chunk()?;
    let len = usize::try_from(u32::from_le_bytes(*len)).ok().filter(|len| *len <= BODY_LEN_MAX)?;
    rest.get(..len).filter(|body| crc32c::crc32c(body) == u32::from_le_bytes(*checksum))
}

fn decode_write(fields: &[u8], place: Range<usize>) -> Option<Entry> {
    let (offset, rest) = fields.split_first_chunk()?;
    let (anchor, rest) = rest.split_first_chunk()?;
    let (name_len, rest) = rest.split_first_chunk()?;
    let (name, bytes) = rest.split_at_checked(usize::from(u16::from_le_bytes(*name_len)))?;
    let name = str::from_utf8(name).ok().filter(|name| BlockName::parse(name).is_some())?;
    let write = BlockWrite { offset: u64::from_le_bytes(*offset), anchor: *anchor, bytes: bytes.to_vec() };
    let is_possible = write.offset >= anchor.len() as u64 && write.end() <= store_scan::files::FILE_LEN_MAX;
    is_possible.then(|| Entry { place, name: name.to_owned(), write })
}

#[cfg(test)]
mod tests {
    use super::*;

    const MARKER: Marker = *b"a marker";
    const NAME: &str = "jetstream/A/streams/S/msgs/7.blk";

    fn write(bytes: &[u8]) -> BlockWrite {
        BlockWrite { offset: 300, anchor: *b"checksum", bytes: bytes.to_vec() }
    }

    fn encoded(marker: Marker, name: &str, bytes: &[u8]) -> Vec<u8> {
        let mut out = Vec::new();
        encode(&mut out, marker, name, &write(bytes));
        out
    }

    #[test]
    fn the_bytes_of_an_entry_stay() {
        let body = [b"\x01\x2c\x01\0\0\0\0\0\0checksum\x20\0", NAME.as_bytes(), b"records"].concat();
        let file = [b"a marker\x3a\0\0\0".as_slice(), &crc32c::crc32c(&body).to_le_bytes(), &body].concat();
        assert_eq!(encoded(MARKER, NAME, b"records"), file);
        let entry = Entry { place: 0..file.len(), name: NAME.to_owned(), write: write(b"records") };
        assert_eq!(decode(&file, MARKER), Ok(vec![entry]));
    }

    #[test]
    fn damage_takes_only_the_entry_that_it_hits_and_uncovers_none_in_a_payload() {
        let payloads = [b"first".to_vec(), encoded(*b"a guess!", NAME, b"forged"), b"third".to_vec()];
        let entries = payloads.each_ref().map(|payload| encoded(MARKER, NAME, payload));
        for (hit, entry) in entries.iter().enumerate() {
            for place in 0..entry.len() {
                let mut damaged = entries.clone();
                damaged[hit][place] ^= 0x10;
                let found = decode(&damaged.concat(), MARKER).expect("no entry is newer");
                let mut expected = payloads.to_vec();
                expected.remove(hit);
                assert_eq!(Vec::from_iter(found.into_iter().map(|entry| entry.write.bytes)), expected);
            }
        }
    }

    #[test]
    fn only_blocks_of_streams_are_named() {
        for name in [
            "/jetstream/A/streams/S/msgs/1.blk",
            "jetstream/../streams/S/msgs/1.blk",
            "jetstream/A/streams//msgs/1.blk",
            "jetstream/A/streams/S/msgs/index.db",
            "jetstream/A/streams/S/msgs/1.blk/..",
        ] {
            assert_eq!(decode(&encoded(MARKER, name, b"x"), MARKER), Ok(Vec::new()), "{name}");
        }
    }

    #[test]
    fn an_unknown_kind_is_reported() {
        let file = [b"a marker\x01\0\0\0".as_slice(), &crc32c::crc32c(&[2]).to_le_bytes(), &[2]].concat();
        assert_eq!(decode(&file, MARKER), Err(NewerEntry));
    }
}
