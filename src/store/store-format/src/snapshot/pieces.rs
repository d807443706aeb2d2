//! [`SnapshotPieces`]: the file of a snapshot, one piece at a time.

use super::{MAGIC, PIECE_LEN, SnapshotIds, StoreSnapshot, VERSION};
use crate::FormatError;
use crate::checksum::{CHECKSUM_LEN, Hasher, RunningChecksum};
use crate::cipher::{AssetKey, TAG_LEN};
use crate::cursor::put_uvarint;
use crate::id_pages::IdPages;
use crate::sealed_pieces::Sealer;

/// Encodes the message IDs only when their piece is due, and lets go of their pages then.
#[derive(Debug)]
pub struct SnapshotPieces {
    file_len: u64,
    /// What precedes the body, with the nonce of a sealed one. The first piece takes it.
    start: Vec<u8>,
    /// The body before the IDs, which the first piece takes too.
    head: Vec<u8>,
    ids: IdPages,
    /// What follows them, without the checksum.
    tail: Vec<u8>,
    sealer: Option<Sealer>,
    /// `None` after the last piece.
    checksum: Option<RunningChecksum>,
}

impl SnapshotPieces {
    /// Prepares the file of `snapshot` with these `ids`; sealed with `key` in an encrypted store.
    ///
    /// # Errors
    /// [`FormatError`] if sealing fails.
    pub fn new(
        snapshot: &StoreSnapshot,
        ids: Option<SnapshotIds>,
        hasher: &Hasher,
        key: Option<&AssetKey>,
    ) -> Result<Self, FormatError> {
        let mut replica = snapshot.replica.clone();
        let mut tail = Vec::new();
        let mut pages = IdPages::default();
        if let Some(ids) = ids {
            assert_eq!(replica.get(ids.offset), Some(&0), "the IDs replace an empty list");
            tail = replica.split_off(ids.offset + 1);
            replica.pop();
            put_uvarint(&mut replica, ids.pages.len() as u64);
            pages = ids.pages;
        }
        let later_len = encoded_len(&pages) + tail.len();
        let mut head = snapshot.encode_fields(hasher)?;
        put_uvarint(&mut head, (replica.len() + later_len) as u64);
        head.append(&mut replica);
        let mut start = vec![MAGIC, VERSION, key.is_some().into()];
        let mut body_len = head.len() + later_len;
        let mut sealer = None;
        if let Some(key) = key {
            let (begun, nonce) = Sealer::new(key, body_len as u64)?;
            sealer = Some(begun);
            start.extend(nonce);
            body_len += TAG_LEN;
        }
        let file_len = (start.len() + body_len + CHECKSUM_LEN) as u64;
        Ok(Self { file_len, start, head, ids: pages, tail, sealer, checksum: Some(hasher.begin()) })
    }

    /// The length of all pieces together.
    pub fn file_len(&self) -> u64 {
        self.file_len
    }
}

impl Iterator for SnapshotPieces {
    type Item = Vec<u8>;

    fn next(&mut self) -> Option<Vec<u8>> {
        let mut checksum = self.checksum.take()?;
        let mut piece = std::mem::take(&mut self.head);
        move_ids(&mut self.ids, &mut piece, PIECE_LEN);
        let is_last = self.ids.is_empty();
        if is_last {
            piece.append(&mut self.tail);
        }
        if let Some(sealer) = &mut self.sealer {
            sealer.encrypt(&mut piece);
        }
        if is_last && let Some(sealer) = self.sealer.take() {
            piece.extend(sealer.finish());
        }
        piece.splice(..0, self.start.drain(..));
        checksum.append(&piece);
        if is_last {
            piece.extend(checksum.finish());
        } else {
            self.checksum = Some(checksum);
        }
        Some(piece)
    }
}

fn encoded_len(ids: &IdPages) -> usize {
    let mut one = Vec::new();
    let mut len = 0;
    for place in 0..ids.len() {
        one.clear();
        ids.encode_at(place, &mut one);
        len += one.len();
    }
    len
}

/// Encodes and removes the oldest IDs, until `out` has `len` bytes or none is left.
fn move_ids(ids: &mut IdPages, out: &mut Vec<u8>, len: usize) {
    while !ids.is_empty() && out.len() < len {
        ids.encode_at(0, out);
        ids.pop_first();
    }
}
