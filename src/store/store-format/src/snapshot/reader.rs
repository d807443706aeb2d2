//! [`SnapshotReader`]: decodes the file of a snapshot while its pieces arrive.
//!
//! It collects the body, but moves each message ID to its page as soon as that is complete. Only the replica knows where its IDs
//! begin, and only from the bytes before them. So the reader tries to find them whenever the body has doubled.
//!
//! The checksum and the tag of a sealed body come last, so nothing leaves the reader before [`SnapshotReader::finish`] has checked
//! them. Whatever cannot be decoded just stays in the body until then.

use super::{Fields, MAGIC, PIECE_LEN, SnapshotIds, StoreSnapshot, VERSION};
use crate::FormatError;
use crate::checksum::{CHECKSUM_LEN, Hasher, RunningChecksum};
use crate::cipher::AssetKey;
use crate::cursor::Cursor;
use crate::id_pages::IdPages;
use crate::index::Index;
use crate::sealed_pieces::Unsealer;

/// Magic, version, and whether the body is sealed.
const START_LEN: usize = 3;

/// Returns the offset of the message IDs, given the first bytes that a replica has added to a snapshot. `None` if it needs more.
pub type FindIds = fn(&[u8]) -> Option<usize>;

/// One snapshot that is being read.
#[derive(Debug)]
pub struct SnapshotReader {
    hasher: Hasher,
    /// How many more bytes the checksum covers.
    summed_left: u64,
    checksum: RunningChecksum,
    stored_checksum: Vec<u8>,
    start: Vec<u8>,
    /// `None` without a key. It is used only if the body is sealed.
    unsealer: Option<Unsealer>,
    /// The plain body so far, without the IDs that are in their pages.
    body: Vec<u8>,
    find_ids: FindIds,
    /// The length of the body at which the IDs are looked for again.
    search_len: usize,
    found: Option<FoundIds>,
}

#[derive(Debug)]
struct FoundIds {
    ids: SnapshotIds,
    /// Where the next one begins in the body.
    next: usize,
    /// How many are still to come.
    left: u64,
    /// By how many bytes the body is shorter than in the file.
    removed_len: u64,
}

impl SnapshotReader {
    /// Expects a file of `file_len` bytes. `key` is the stream's in an encrypted store.
    pub fn new(file_len: u64, hasher: Hasher, key: Option<AssetKey>, find_ids: FindIds) -> Self {
        let body_len = file_len.saturating_sub((START_LEN + CHECKSUM_LEN) as u64);
        Self {
            hasher,
            summed_left: file_len.saturating_sub(CHECKSUM_LEN as u64),
            checksum: hasher.begin(),
            stored_checksum: Vec::new(),
            start: Vec::new(),
            unsealer: key.map(|key| Unsealer::new(key, body_len)),
            body: Vec::new(),
            find_ids,
            search_len: PIECE_LEN,
            found: None,
        }
    }

    /// Takes the next bytes of the file.
    pub fn push(&mut self, piece: &[u8]) {
        let summed_len = piece.len().min(usize::try_from(self.summed_left).unwrap_or(usize::MAX));
        let (summed, checksum) = piece.split_at(summed_len);
        self.summed_left -= summed_len as u64;
        self.checksum.append(summed);
        self.stored_checksum.extend_from_slice(checksum);
        let (start, body) = summed.split_at(summed_len.min(START_LEN - self.start.len()));
        self.start.extend_from_slice(start);
        if StoreSnapshot::is_plain(&self.start) {
            self.body.extend_from_slice(body);
        } else if let Some(unsealer) = &mut self.unsealer {
            unsealer.push(body, &mut self.body);
        }
        if self.found.is_none() && self.body.len() >= self.search_len {
            self.search_len = self.body.len().saturating_mul(2);
            self.found = FoundIds::search(&mut self.body, self.find_ids);
        }
        if let Some(found) = &mut self.found {
            found.take_from(&mut self.body);
        }
    }

    /// Returns the snapshot, after the last piece.
    ///
    /// # Errors
    /// [`FormatError`]. Any error makes the whole file worthless.
    pub fn finish(self) -> Result<StoreSnapshot, FormatError> {
        let Self { hasher, checksum, stored_checksum, start, unsealer, mut body, find_ids, found, .. } = self;
        let (&[magic, version, is_sealed], CHECKSUM_LEN) = (start.as_slice(), stored_checksum.len()) else {
            return Err(FormatError::Truncated { part: "the snapshot" });
        };
        if stored_checksum != checksum.finish() {
            return Err(FormatError::Checksum);
        }
        if magic != MAGIC {
            return Err(FormatError::Magic { got: magic, expected: MAGIC });
        }
        if version != VERSION {
            return Err(FormatError::Version { got: version, known_max: VERSION });
        }
        if is_sealed != 0 {
            unsealer.ok_or(FormatError::Decrypt)?.finish()?;
        }
        let mut found = found.or_else(|| FoundIds::search(&mut body, find_ids));
        let mut removed_len = 0;
        if let Some(found) = &mut found {
            found.take_from(&mut body);
            if found.left > 0 {
                return Err(FormatError::Truncated { part: "a message ID" });
            }
            removed_len = found.removed_len;
        }
        let cursor = &mut Cursor::new(&body);
        let Fields { index, tail_len, side, erasing, missing, lost, replica_len } = Fields::decode(cursor)?;
        let index = Index::decode(index, &hasher, None)?;
        if cursor.remaining() as u64 + removed_len != replica_len {
            return Err(FormatError::Inconsistent { what: "the length of the snapshot is not that of its fields" });
        }
        let replica = cursor.rest().to_vec();
        Ok(StoreSnapshot { index, tail_len, side, erasing, missing, lost, replica, ids: found.map(|found| found.ids) })
    }

    #[cfg(test)]
    pub(super) fn kept_len(&self) -> usize {
        self.body.len()
    }
}

impl FoundIds {
    /// Looks for the number of the IDs in the first bytes of a body, and replaces it by zero.
    fn search(body: &mut Vec<u8>, find_ids: FindIds) -> Option<Self> {
        let mut cursor = Cursor::new(body);
        Fields::decode(&mut cursor).ok()?;
        let offset = find_ids(cursor.rest())?;
        cursor.take(offset, "the replica").ok()?;
        let count_start = body.len() - cursor.remaining();
        let left = cursor.uvarint("the number of message IDs").ok()?;
        let count_end = body.len() - cursor.remaining();
        body.splice(count_start..count_end, [0]);
        let next = count_start + 1;
        let ids = SnapshotIds { offset, pages: IdPages::default() };
        Some(Self { ids, next, left, removed_len: (count_end - next) as u64 })
    }

    /// Moves the complete IDs from the body to their pages.
    fn take_from(&mut self, body: &mut Vec<u8>) {
        let mut cursor = Cursor::new(&body[self.next..]);
        let mut end = self.next;
        while self.left > 0 && self.ids.pages.push_encoded(&mut cursor).is_ok() {
            self.left -= 1;
            end = body.len() - cursor.remaining();
        }
        body.drain(self.next..end);
        self.removed_len += (end - self.next) as u64;
    }
}
