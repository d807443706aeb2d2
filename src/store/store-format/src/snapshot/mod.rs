//! The Raft snapshot, in the file `mark`: the state of a replica after an entry of its log. It is ours alone.
//!
//! `77`, version `1`, `1` if the body is sealed with the stream's key and otherwise `0`, the body, and 8 bytes of checksum of all
//! that under the stream's name. In the body, numbers are uvarints, times are varints, and bytes and lists follow their length:
//!
//! | field | type |
//! |---|---|
//! | the store's index, as a plain [`index.db`](super::index) but without a limit on its gaps | bytes |
//! | the length of the last block | number |
//! | where expiry by age continues | sequence, time |
//! | expiries | list of time, sequence |
//! | schedules | stamp, u8 (1 if the log has all changes), list of subject, due time, sequence |
//! | sources | stamp, u8 (the same), list of name, sequence, identity |
//! | blocks that still have the bytes of erased messages | list of numbers |
//! | messages that are damaged here; those that are damaged on every replica | lists of first and last sequence |
//! | what the replica adds | bytes |
//!
//! The replica's bytes have its message IDs, which may fill most of a server's memory. So [`SnapshotPieces`] and [`SnapshotReader`]
//! never hold their bytes as a whole.

mod pieces;
mod reader;

use clock::Timestamp;

use crate::FormatError;
use crate::checksum::Hasher;
use crate::cipher::AssetKey;
use crate::cursor::{Cursor, put_counted, put_uvarint, put_varint};
use crate::id_pages::IdPages;
use crate::index::Index;
use crate::record::SEQUENCE_MAX;
use crate::schedule::{ScheduleEntry, Schedules};
use crate::sequence_set::SequenceSet;
use crate::sources::{SourceEntry, Sources};

pub use pieces::SnapshotPieces;
pub use reader::{FindIds, SnapshotReader};

/// About how many bytes of a snapshot are written or read at a time.
pub const PIECE_LEN: usize = 256 << 10;

const MAGIC: u8 = 77;
const VERSION: u8 = 1;

/// What a snapshot says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreSnapshot {
    /// Which messages exist, and in which blocks.
    pub index: Index,
    /// Where the last block ended, in plain bytes.
    pub tail_len: u64,
    /// What the store knows beside its messages.
    pub side: SnapshotSide,
    /// Blocks that still have the bytes of erased messages.
    pub erasing: Vec<u64>,
    /// Messages whose records are damaged, and that another replica may have.
    pub missing: SequenceSet,
    /// Messages that no replica has any more.
    pub lost: SequenceSet,
    /// What the replica adds: its place in the log, its consumers, its message IDs.
    pub replica: Vec<u8>,
    /// The message IDs, if they are not in `replica`.
    pub ids: Option<SnapshotIds>,
}

/// Message IDs that are kept apart from the replica's bytes. In the file, they are their number, then each as in
/// [`IdPages::encode_at`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotIds {
    /// Where they belong in [`StoreSnapshot::replica`]. That has an empty list there, which is one zero byte.
    pub offset: usize,
    pub pages: IdPages,
}

/// Expiries, schedules and sources in a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotSide {
    /// Where expiry by age continues: a sequence, and a time that no later message is older than.
    pub aging: (u64, Timestamp),
    /// When which message expires.
    pub expiries: Vec<(Timestamp, u64)>,
    pub schedules: Schedules,
    /// Whether the log has all changes of the schedules.
    pub are_schedules_current: bool,
    /// The positions of sources.
    pub sources: Sources,
    /// Whether the log has all changes of the positions.
    pub are_sources_current: bool,
}

impl StoreSnapshot {
    /// The file's bytes; sealed with `key` in an encrypted store.
    ///
    /// # Errors
    /// [`FormatError`] if sealing fails.
    pub fn encode(&self, hasher: &Hasher, key: Option<&AssetKey>) -> Result<Vec<u8>, FormatError> {
        Ok(SnapshotPieces::new(self, self.ids.clone(), hasher, key)?.collect::<Vec<_>>().concat())
    }

    /// Returns the body up to the length of the replica's bytes.
    fn encode_fields(&self, hasher: &Hasher) -> Result<Vec<u8>, FormatError> {
        let SnapshotSide { aging, expiries, schedules, are_schedules_current, sources, are_sources_current } =
            &self.side;
        let mut body = Vec::new();
        put_counted(&mut body, &self.index.encode(hasher, None)?);
        put_uvarint(&mut body, self.tail_len);
        put_uvarint(&mut body, aging.0);
        put_varint(&mut body, aging.1.nanos());
        put_list(&mut body, expiries, |out, (due_at, seq)| {
            put_varint(out, due_at.nanos());
            put_uvarint(out, *seq);
        });
        put_uvarint(&mut body, schedules.stamp);
        body.push(u8::from(*are_schedules_current));
        put_list(&mut body, &schedules.entries, |out, entry| {
            put_counted(out, &entry.subject);
            put_varint(out, entry.due_at.nanos());
            put_uvarint(out, entry.seq);
        });
        put_uvarint(&mut body, sources.stamp);
        body.push(u8::from(*are_sources_current));
        put_list(&mut body, &sources.entries, |out, entry| {
            put_counted(out, &entry.name);
            put_uvarint(out, entry.seq);
            put_counted(out, &entry.identity);
        });
        put_list(&mut body, &self.erasing, |out, number| put_uvarint(out, *number));
        put_ranges(&mut body, &self.missing);
        put_ranges(&mut body, &self.lost);
        Ok(body)
    }

    /// Whether a file that begins with these bytes is a snapshot that is not sealed.
    pub fn is_plain(start: &[u8]) -> bool {
        start.starts_with(&[MAGIC, VERSION, 0])
    }

    /// Reads a file; `key` is the stream's in an encrypted store. The message IDs stay in the replica's bytes.
    ///
    /// # Errors
    /// [`FormatError`]. Any error makes the whole file worthless.
    pub fn decode(file: &[u8], hasher: &Hasher, key: Option<&AssetKey>) -> Result<Self, FormatError> {
        let mut reader = SnapshotReader::new(file.len() as u64, *hasher, key.cloned(), |_| None);
        reader.push(file);
        reader.finish()
    }
}

/// The fields of a body before the replica's bytes.
struct Fields<'a> {
    index: &'a [u8],
    tail_len: u64,
    side: SnapshotSide,
    erasing: Vec<u64>,
    missing: SequenceSet,
    lost: SequenceSet,
    replica_len: u64,
}

impl<'a> Fields<'a> {
    fn decode(cursor: &mut Cursor<'a>) -> Result<Self, FormatError> {
        let time = |cursor: &mut Cursor<'_>| cursor.varint("a time").map(Timestamp::from_nanos);
        let bytes = |cursor: &mut Cursor<'_>| cursor.counted("a name").map(<[u8]>::to_vec);
        let number = |cursor: &mut Cursor<'_>| cursor.uvarint("a number");
        let index = cursor.counted("the index")?;
        let tail_len = number(cursor)?;
        let aging = (number(cursor)?, time(cursor)?);
        let expiries = list(cursor, |cursor| Ok((time(cursor)?, number(cursor)?)))?;
        let stamp = number(cursor)?;
        let are_schedules_current = cursor.u8("the schedules")? != 0;
        let entries = list(cursor, |cursor| {
            Ok(ScheduleEntry { subject: bytes(cursor)?, due_at: time(cursor)?, seq: number(cursor)? })
        })?;
        let schedules = Schedules { stamp, entries };
        let stamp = number(cursor)?;
        let are_sources_current = cursor.u8("the sources")? != 0;
        let entries = list(cursor, |cursor| {
            Ok(SourceEntry { name: bytes(cursor)?, seq: number(cursor)?, identity: bytes(cursor)? })
        })?;
        let sources = Sources { stamp, entries };
        let side = SnapshotSide { aging, expiries, schedules, are_schedules_current, sources, are_sources_current };
        let erasing = list(cursor, number)?;
        let missing = ranges(cursor)?;
        let lost = ranges(cursor)?;
        let replica_len = cursor.uvarint("the replica")?;
        Ok(Self { index, tail_len, side, erasing, missing, lost, replica_len })
    }
}

/// Appends a set as its number of runs, then the first and last sequence of each.
pub fn put_ranges(out: &mut Vec<u8>, set: &SequenceSet) {
    put_list(out, &set.ranges().collect::<Vec<_>>(), |out, (first, last)| {
        put_uvarint(out, *first);
        put_uvarint(out, *last);
    });
}

/// Reverses [`put_ranges`].
///
/// # Errors
/// The bytes end early, or the runs are not ascending.
pub fn ranges(cursor: &mut Cursor<'_>) -> Result<SequenceSet, FormatError> {
    let mut set = SequenceSet::new();
    let mut before = 0;
    for _ in 0..cursor.uvarint("the number of runs")? {
        let first = cursor.uvarint("a sequence")?;
        let last = cursor.uvarint("a sequence")?;
        if first <= before || last < first || last > SEQUENCE_MAX {
            return Err(FormatError::Inconsistent { what: "runs of sequences are not ascending" });
        }
        set.insert_range(first, last);
        before = last;
    }
    Ok(set)
}

fn put_list<T>(out: &mut Vec<u8>, items: &[T], put: impl Fn(&mut Vec<u8>, &T)) {
    put_uvarint(out, items.len() as u64);
    for item in items.iter() {
        put(out, item);
    }
}

/// Nothing is reserved for the count; one that is too high runs into the end.
fn list<T>(
    cursor: &mut Cursor<'_>,
    read: impl Fn(&mut Cursor<'_>) -> Result<T, FormatError>,
) -> Result<Vec<T>, FormatError> {
    let mut items = Vec::new();
    for _ in 0..cursor.uvarint("the length of a list")? {
        items.push(read(cursor)?);
    }
    Ok(items)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cipher::Cipher;
    use crate::index::IndexBlock;

    fn snapshot() -> StoreSnapshot {
        let at = Timestamp::from_nanos;
        let blocks = vec![IndexBlock { number: 3, bytes: 40, first_seq: 7, last_seq: 7, ..IndexBlock::default() }];
        let index = Index { msgs: 1, bytes: 40, first_seq: 7, last_seq: 7, blocks, last_block: 3, ..Index::default() };
        let schedules =
            Schedules { stamp: 8, entries: vec![ScheduleEntry { subject: b"s".to_vec(), due_at: at(9), seq: 7 }] };
        let sources =
            Sources { stamp: 2, entries: vec![SourceEntry { name: b"O".to_vec(), seq: 4, identity: b"i".to_vec() }] };
        let side = SnapshotSide {
            aging: (6, at(-5)),
            expiries: vec![(at(11), 7)],
            schedules,
            are_schedules_current: true,
            sources,
            are_sources_current: false,
        };
        let (mut missing, mut lost) = (SequenceSet::new(), SequenceSet::new());
        missing.insert_range(3, 5);
        lost.insert(1);
        StoreSnapshot {
            index,
            tail_len: 70,
            side,
            erasing: vec![1, 2],
            missing,
            lost,
            replica: b"secret".to_vec(),
            ids: None,
        }
    }

    #[test]
    fn the_bytes_of_a_snapshot_stay() {
        let hasher = Hasher::named("S");
        let mut file = vec![77, 1, 0];
        put_counted(&mut file, &snapshot().index.encode(&hasher, None).expect("it is short"));
        file.extend([70, 6, 9, 1, 22, 7, 8, 1, 1, 1, b's', 18, 7, 2, 0, 1, 1, b'O', 4, 1, b'i']);
        file.extend([2, 1, 2, 1, 3, 5, 1, 1, 1, 6].iter().chain(b"secret"));
        file.extend(hasher.checksum(&[&file]));
        assert_eq!(snapshot().encode(&hasher, None), Ok(file));
    }

    #[test]
    fn message_ids_pass_in_pieces_and_make_the_same_file() {
        let hasher = Hasher::named("S");
        let mut pages = IdPages::default();
        let mut inline = b"head".to_vec();
        put_uvarint(&mut inline, 20_000);
        for seq in 1..=20_000_u64 {
            let id = format!("{seq:036}");
            pages.push(id.as_bytes(), seq, Timestamp::from_nanos(3));
            put_uvarint(&mut inline, seq);
            inline.extend([6, 36].iter().chain(id.as_bytes()));
        }
        inline.extend(b"tail");
        let whole = StoreSnapshot { replica: inline, ..snapshot() };
        let ids = Some(SnapshotIds { offset: 4, pages });
        let apart = StoreSnapshot { replica: b"head\0tail".to_vec(), ids: ids.clone(), ..snapshot() };
        let plain = whole.encode(&hasher, None).expect("it is plain");
        assert!(apart.encode(&hasher, None).as_ref() == Ok(&plain));

        for key in [None, Some(AssetKey::generate(Cipher::Aes))] {
            let pieces = SnapshotPieces::new(&apart, ids.clone(), &hasher, key.as_ref()).expect("it is short");
            let len = pieces.file_len();
            let pieces: Vec<_> = pieces.collect();
            assert!(pieces.iter().all(|piece| piece.len() < PIECE_LEN + 100));
            let file = pieces.concat();
            assert_eq!(file.len() as u64, len);
            if let Some(key) = &key {
                // Earlier releases open the body as a whole.
                assert!(key.unseal(&file[3..file.len() - 8]).as_deref() == Ok(&plain[3..plain.len() - 8]));
            }
            for piece_len in [7, 100_000, file.len()] {
                let mut reader =
                    SnapshotReader::new(file.len() as u64, hasher, key.clone(), |bytes| bytes.get(4).map(|_| 4));
                for piece in file.chunks(piece_len) {
                    reader.push(piece);
                }
                assert!(reader.kept_len() < 200, "{} bytes", reader.kept_len());
                assert!(reader.finish().as_ref() == Ok(&apart), "pieces of {piece_len}");
            }
        }
    }

    #[test]
    fn a_snapshot_comes_back_whole_or_not_at_all() {
        let hasher = Hasher::named("S");
        for key in [None, Some(AssetKey::generate(Cipher::ChaCha))] {
            let file = snapshot().encode(&hasher, key.as_ref()).expect("it is short");
            assert_eq!(StoreSnapshot::decode(&file, &hasher, key.as_ref()), Ok(snapshot()));
            assert_eq!(file.windows(6).any(|part| part == b"secret"), key.is_none());
            assert_eq!(StoreSnapshot::decode(&file, &hasher, None).is_ok(), key.is_none());
            assert!(StoreSnapshot::decode(&file, &Hasher::named("T"), key.as_ref()).is_err());
            for at in 0..file.len() {
                let mut changed = file.clone();
                changed[at] ^= 1;
                let cut_and_summed = [&file[..at], &hasher.checksum(&[&file[..at]])].concat();
                assert!(StoreSnapshot::decode(&changed, &hasher, key.as_ref()).is_err(), "{at}");
                assert!(StoreSnapshot::decode(&file[..at], &hasher, key.as_ref()).is_err(), "{at}");
                assert_eq!(
                    StoreSnapshot::decode(&cut_and_summed, &hasher, key.as_ref()).is_ok(),
                    cut_and_summed == file,
                    "{at}"
                );
            }
        }
    }
}
