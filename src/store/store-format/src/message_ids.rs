//! Our own files `message-ids` and `message-ids.old`: the ids of messages that left a stream inside its duplicate window.
//!
//! New ids are appended to `message-ids`. When that has grown for as long as the window lasts, it becomes `message-ids.old`,
//! and the ids in the file that it replaces no longer count. Both consist of frames:
//!
//! | part | content |
//! |---|---|
//! | 4 bytes | length of the body, little endian |
//! | 8 bytes | checksum of the body under `STREAM/ids` |
//! | body | when it was written (varint, nanoseconds since 1970), then entries; sealed in an encrypted stream |
//!
//! An entry is the id (uvarint length, bytes), the sequence (uvarint) and the time when the message was stored (varint,
//! nanoseconds since 1970). Reading ends at the first frame that is not whole: a crash has cut it off.

use std::collections::BTreeMap;

use clock::Timestamp;

use crate::FormatError;
use crate::checksum::{CHECKSUM_LEN, Hasher};
use crate::cursor::{Cursor, put_uvarint, put_varint};
use crate::id_pages::IdPages;

const FRAME_HEAD_LEN: usize = 4 + CHECKSUM_LEN;

/// How many IDs belong into one frame at most. A reader holds a frame in memory twice.
pub const FRAME_IDS_MAX: usize = 256;

/// [`KeptMessageIds`] sorts the IDs of so many sequences at a time.
const SORTED_SEQS: u64 = 256;

/// The id of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageId {
    /// The value of its `Nats-Msg-Id`.
    pub id: Vec<u8>,
    pub seq: u64,
    pub time: Timestamp,
}

/// Ids that were written together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageIds {
    /// When they were written.
    pub written: Timestamp,
    pub ids: Vec<MessageId>,
}

/// What both files hold.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeptMessageIds {
    /// The ids by their range of sequences. Messages leave a stream in any order, and sorting all ids would take a copy of them.
    ranges: BTreeMap<u64, IdPages>,
    /// When `message-ids` was begun; without it, when the last ids of `message-ids.old` were written.
    pub since: Option<Timestamp>,
}

impl KeptMessageIds {
    pub fn add(&mut self, id: &[u8], seq: u64, time: Timestamp) {
        self.ranges.entry(seq / SORTED_SEQS).or_default().push(id, seq, time);
    }

    /// Returns the ids in the order of their sequences, and frees their memory on the way.
    pub fn into_ordered(self) -> impl Iterator<Item = MessageId> {
        self.ranges.into_values().flat_map(|range| {
            let mut ids: Vec<_> = range.message_ids().collect();
            ids.sort_by_key(|id| id.seq);
            // After a kill, the limits remove some messages a second time.
            ids.dedup_by_key(|id| id.seq);
            ids
        })
    }
}

/// The checksums of a stream's files.
pub fn hasher(stream: &str) -> Hasher {
    Hasher::named(&format!("{stream}/ids"))
}

/// The body of a frame.
pub fn encode(ids: &[MessageId], written: Timestamp) -> Vec<u8> {
    let mut body = Vec::new();
    put_varint(&mut body, written.nanos());
    for MessageId { id, seq, time } in ids {
        put_uvarint(&mut body, id.len() as u64);
        body.extend_from_slice(id);
        put_uvarint(&mut body, *seq);
        put_varint(&mut body, time.nanos());
    }
    body
}

/// Reads a body.
///
/// # Errors
/// [`FormatError`]; the ids are forgotten then.
pub fn decode(body: &[u8]) -> Result<MessageIds, FormatError> {
    let mut cursor = Cursor::new(body);
    let mut ids = Vec::new();
    let written = Timestamp::from_nanos(cursor.varint("a time")?);
    while cursor.remaining() > 0 {
        let id = cursor.counted("a message id")?.to_vec();
        let seq = cursor.uvarint("a sequence")?;
        ids.push(MessageId { id, seq, time: Timestamp::from_nanos(cursor.varint("a time")?) });
    }
    Ok(MessageIds { written, ids })
}

/// A frame with a body, which may be sealed.
///
/// # Errors
/// The body has 4 GiB or more.
pub fn frame(body: &[u8], hasher: &Hasher) -> Result<Vec<u8>, FormatError> {
    let len = u32::try_from(body.len()).map_err(|_| FormatError::TooLong { len_max: u32::MAX as usize })?;
    Ok([&len.to_le_bytes(), hasher.checksum(&[body]).as_slice(), body].concat())
}

/// The bodies of the whole frames at the beginning of a file, and where the next frame belongs.
pub fn frames<'a>(file: &'a [u8], hasher: &Hasher) -> (Vec<&'a [u8]>, u64) {
    let mut cursor = Cursor::new(file);
    let mut bodies = Vec::new();
    let mut end = 0;
    while let Some(body) = next_body(&mut cursor, hasher) {
        end += (FRAME_HEAD_LEN + body.len()) as u64;
        bodies.push(body);
    }
    (bodies, end)
}

fn next_body<'a>(cursor: &mut Cursor<'a>, hasher: &Hasher) -> Option<&'a [u8]> {
    let len = cursor.u32("a frame's length").ok()?;
    let checksum = cursor.bytes8("a frame's checksum").ok()?;
    let body = cursor.take(len as usize, "a frame").ok()?;
    (hasher.checksum(&[body]) == checksum).then_some(body)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kept_ids_come_in_the_order_of_their_sequences_and_once() {
        let mut kept = KeptMessageIds::default();
        for seq in [9000, 7, 4096, 4095, 7, 8000] {
            kept.add(b"id", seq, Timestamp::EPOCH);
        }
        assert_eq!(Vec::from_iter(kept.into_ordered().map(|id| id.seq)), [7, 4095, 4096, 8000, 9000]);
    }

    #[test]
    fn a_file_that_is_cut_anywhere_keeps_its_whole_frames() {
        let id = |id: &str, seq| MessageId { id: id.into(), seq, time: Timestamp::from_nanos(-7) };
        let runs = [vec![id("a", 1), id("", u64::MAX)], vec![id(&"long".repeat(50), 300)], Vec::new()];
        let (hasher, mut file, mut ends) = (hasher("S"), Vec::new(), vec![0]);
        for run in &runs {
            file.extend(frame(&encode(run, Timestamp::from_nanos(9)), &hasher).expect("a short frame"));
            ends.push(file.len());
        }
        for cut in 0..=file.len() {
            let (bodies, end) = frames(&file[..cut], &hasher);
            let whole = ends.iter().filter(|end| **end <= cut).count() - 1;
            assert_eq!((bodies.len(), end), (whole, ends[whole] as u64), "cut at {cut}");
            for (body, run) in bodies.iter().zip(&runs) {
                assert_eq!(decode(body).map(|read| (read.written.nanos(), read.ids)), Ok((9, run.clone())));
            }
        }
        for at in 0..ends[1] {
            let mut damaged = file.clone();
            damaged[at] ^= 0x10;
            assert_eq!(frames(&damaged, &hasher).1, 0, "byte {at}");
        }
        assert_eq!(frames(&file, &super::hasher("T")).1, 0, "the file of another stream");
    }
}
