//! Our own files `maps/N`: where the messages of block N are, by sequence and by subject.
//!
//! A map is only a cache. It is made from a verified block, and counts while the block has the same [`Identity`]. Its parts are
//! read one by one, so each has its own CRC-32, and is sealed with the stream's key in an encrypted store.
//!
//! | part | fields |
//! |---|---|
//! | start, without a CRC | `NRMP`; version 1; the length of the head (u16) |
//! | head | the identity (u32, 8 bytes); first and last sequence (u64); for each later part, its end after the head (u32) |
//! | spans | for each: its first sequence (u64); its end in the plain block, and the CRC-32 of its bytes (u32) |
//! | 1 to 256 pages | for each subject: its CRC-32C (u32); the length of its list; the distances between its sequences (uvarints) |
//!
//! The pages divide the range of the CRC evenly. A list is empty if it would be long, or if two subjects share it. Numbers are
//! little-endian.

use std::ops::Range;

use crate::checksum::Checksum;
use crate::cipher::AssetKey;
use crate::cursor::{Cursor, put_counted, put_uvarint};

const START: &[u8] = b"NRMP\x01";
const PAGES_MAX: usize = 256;
const MESSAGES_PER_PAGE: usize = 256;
/// This many bytes of a file include its head. Beside the ends of the pages, that has 43 bytes, and the nonce and tag of its seal.
pub const HEAD_LEN_MAX: usize = 128 + 4 * PAGES_MAX;
/// A subject with more messages in one block is found about as quickly by reading the block.
pub const LISTED_MAX: usize = 512;

/// The length of a plain block, and the checksum of its last record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    pub len: u32,
    pub checksum: Checksum,
}

/// A message, and where its record starts.
#[derive(Clone, Copy, Debug)]
pub struct Placed<'a> {
    pub seq: u64,
    pub offset: u32,
    pub subject: &'a [u8],
}

/// Whole records, from the end of the previous span on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Span {
    pub first_seq: u64,
    pub end: u32,
    crc: u32,
}

/// The head of a map.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockMap {
    pub identity: Identity,
    pub first_seq: u64,
    pub last_seq: u64,
    /// Where each part starts in the file, and where the last one ends.
    bounds: Box<[u32]>,
}

impl Identity {
    pub fn of(plain: &[u8]) -> Option<Self> {
        Some(Self { len: u32::try_from(plain.len()).ok()?, checksum: *plain.last_chunk()? })
    }

    /// What the CRC of a part begins with, so that it fits in no other place and no other map.
    fn seed(self, part: usize, parts: usize) -> u32 {
        let numbers = [self.len, part as u32, parts as u32].map(u32::to_le_bytes);
        crc(crc(0, &self.checksum), numbers.as_flattened())
    }
}

impl Span {
    /// The part that has the spans.
    pub const PART: usize = 0;

    /// Reads that part; `None` unless the spans ascend to the end of the block.
    pub fn decode(part: &[u8], map: &BlockMap) -> Option<Box<[Self]>> {
        let mut cursor = Cursor::new(part);
        let mut next = || {
            let first_seq = cursor.u64("a sequence").ok()?;
            Some(Self { first_seq, end: cursor.u32("an end").ok()?, crc: cursor.u32("a CRC").ok()? })
        };
        let spans: Box<[Self]> = std::iter::from_fn(&mut next).collect();
        let is_ascending = spans.is_sorted_by(|a, b| a.first_seq < b.first_seq && a.end < b.end);
        let last = spans.last()?;
        (is_ascending && last.end == map.identity.len && last.first_seq <= map.last_seq).then_some(spans)
    }

    /// Whether these bytes are the verified ones. That includes the lengths, which the checksums of records do not cover.
    pub fn is_intact(&self, bytes: &[u8]) -> bool {
        crc(0, bytes) == self.crc
    }
}

impl BlockMap {
    /// The file for a verified block with `count` messages, which ascend. `None` if there are none.
    pub fn encode<'a>(
        plain: &[u8],
        count: usize,
        message_at: impl Fn(usize) -> Placed<'a>,
        span_len: usize,
        key: Option<&AssetKey>,
    ) -> Option<Vec<u8>> {
        let identity = Identity::of(plain)?;
        let last_seq = message_at(count.checked_sub(1)?).seq;
        let first = message_at(0);
        let mut spans = Vec::new();
        let mut span = (first.seq, 0);
        let mut put_span = |(first_seq, start): (u64, u32), end: u32| {
            spans.extend(first_seq.to_le_bytes());
            spans.extend(end.to_le_bytes());
            spans.extend(crc(0, plain.get(start as usize..end as usize)?).to_le_bytes());
            Some(())
        };
        let mut hashed = (first.subject, crc32c::crc32c(first.subject));
        let mut entries = Vec::with_capacity(count);
        for place in 0..count {
            let Placed { seq, offset, subject } = message_at(place);
            if place > 0 && (offset - span.1) as usize >= span_len {
                put_span(std::mem::replace(&mut span, (seq, offset)), offset)?;
            }
            if subject != hashed.0 {
                hashed = (subject, crc32c::crc32c(subject));
            }
            entries.push(u64::from(hashed.1) << 32 | place as u64);
        }
        put_span(span, identity.len)?;
        let pages = encode_pages(entries, &message_at);

        let numbers = [identity.checksum, first.seq.to_le_bytes(), last_seq.to_le_bytes()];
        let mut head = [identity.len.to_le_bytes().as_slice(), numbers.as_flattened()].concat();
        let mut body = Vec::new();
        let parts = 1 + pages.len();
        for (number, part) in std::iter::once(spans).chain(pages).enumerate() {
            body.extend(wrap(part, identity.seed(number, parts), key)?);
            head.extend(u32::try_from(body.len()).ok()?.to_le_bytes());
        }
        let head = wrap(head, 0, key)?;
        let file = [START, &u16::try_from(head.len()).ok()?.to_le_bytes(), &head, &body].concat();
        assert!(file.len() - body.len() <= HEAD_LEN_MAX, "the first read of a map includes its head");
        debug_assert!(
            Self::decode(&file, key).is_some_and(|map| map.identity == identity && map.file_len() == file.len() as u64),
            "a new map fits its block and its file"
        );
        Some(file)
    }

    /// Reads the start of a file; `None` if it is damaged, of another version, or not sealed with this key.
    pub fn decode(start: &[u8], key: Option<&AssetKey>) -> Option<Self> {
        let (len, rest) = start.strip_prefix(START)?.split_first_chunk()?;
        let (head, rest) = rest.split_at_checked(usize::from(u16::from_le_bytes(*len)))?;
        let body_at = u32::try_from(start.len() - rest.len()).ok()?;
        let head = unwrap(head.to_vec(), 0, key)?;
        let mut cursor = Cursor::new(&head);
        let identity = Identity { len: cursor.u32("the length").ok()?, checksum: cursor.bytes8("a checksum").ok()? };
        let first_seq = cursor.u64("the first sequence").ok()?;
        let last_seq = cursor.u64("the last sequence").ok()?;
        let ends = cursor.rest().as_chunks().0.iter().map(|end| u32::from_le_bytes(*end).checked_add(body_at));
        let bounds: Box<[u32]> = std::iter::once(Some(body_at)).chain(ends).collect::<Option<_>>()?;
        (bounds.len() > 2 && bounds.is_sorted()).then_some(Self { identity, first_seq, last_seq, bounds })
    }

    pub fn memory_len(&self) -> usize {
        size_of_val(&*self.bounds)
    }

    pub fn file_len(&self) -> u64 {
        self.bounds.last().copied().map_or(0, u64::from)
    }

    /// Where a part is in the file.
    pub fn range_of(&self, part: usize) -> Option<Range<usize>> {
        Some(*self.bounds.get(part)? as usize..*self.bounds.get(part + 1)? as usize)
    }

    /// The content of a part; `None` if it is damaged.
    pub fn open_part(&self, part: usize, bytes: Vec<u8>, key: Option<&AssetKey>) -> Option<Vec<u8>> {
        unwrap(bytes, self.identity.seed(part, self.bounds.len() - 1), key)
    }

    /// The part that has the page of a subject.
    pub fn part_of(&self, subject: &[u8]) -> usize {
        debug_assert!(self.bounds.len() > 2, "a decoded map has a page");
        1 + page_of(crc32c::crc32c(subject), self.bounds.len() - 2)
    }

    /// The sequences that a page lists for a subject, ascending. Either they are all its messages, or it has none and they belong
    /// to another one. `None` if the block has to be searched.
    pub fn candidates(&self, page: &[u8], subject: &[u8]) -> Option<Vec<u64>> {
        let wanted = crc32c::crc32c(subject);
        let mut page = Cursor::new(page);
        let mut seqs = Vec::new();
        while page.remaining() > 0 {
            let hash = page.u32("a hash").ok()?;
            let mut list = Cursor::new(page.counted("a list").ok()?);
            if hash == wanted {
                let mut seq = self.first_seq;
                while list.remaining() > 0 {
                    seq = seq.checked_add(list.uvarint("a distance").ok()?)?;
                    seqs.push(seq);
                }
                return Some(seqs).filter(|seqs| !seqs.is_empty());
            }
        }
        Some(seqs)
    }
}

/// Each entry has the hash of a message's subject in its high half, and the message's place in its low half.
fn encode_pages<'a>(mut entries: Vec<u64>, message_at: &impl Fn(usize) -> Placed<'a>) -> Vec<Vec<u8>> {
    entries.sort_unstable();
    let count = entries.len().div_ceil(MESSAGES_PER_PAGE).min(PAGES_MAX);
    let first_seq = message_at(0).seq;
    let mut pages = vec![Vec::new(); count];
    let mut list = Vec::new();
    for alike in entries.chunk_by(|a, b| a >> 32 == b >> 32) {
        list.clear();
        let mut previous: Option<Placed<'_>> = None;
        for message in alike.iter().map(|entry| message_at(*entry as u32 as usize)) {
            if alike.len() > LISTED_MAX || previous.is_some_and(|previous| previous.subject != message.subject) {
                list.clear();
                break;
            }
            put_uvarint(&mut list, message.seq - previous.map_or(first_seq, |previous| previous.seq));
            previous = Some(message);
        }
        let hash = alike.first().map_or(0, |entry| (entry >> 32) as u32);
        if let Some(page) = pages.get_mut(page_of(hash, count)) {
            page.extend(hash.to_le_bytes());
            put_counted(page, &list);
        }
    }
    pages
}

fn page_of(hash: u32, pages: usize) -> usize {
    ((u64::from(hash) * pages as u64) >> 32) as usize
}

fn crc(seed: u32, bytes: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new_with_initial(seed);
    hasher.update(bytes);
    hasher.finalize()
}

fn wrap(mut part: Vec<u8>, seed: u32, key: Option<&AssetKey>) -> Option<Vec<u8>> {
    part.extend(crc(seed, &part).to_le_bytes());
    match key {
        Some(key) => key.seal(&part).ok(),
        None => Some(part),
    }
}

fn unwrap(bytes: Vec<u8>, seed: u32, key: Option<&AssetKey>) -> Option<Vec<u8>> {
    let mut part = match key {
        Some(key) => key.unseal(&bytes).ok()?,
        None => bytes,
    };
    let (content, sum) = part.split_last_chunk()?;
    let len = (crc(seed, content) == u32::from_le_bytes(*sum)).then_some(content.len())?;
    part.truncate(len);
    Some(part)
}
