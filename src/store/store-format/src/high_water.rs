//! Our own file `high-water`: the last durable sequence of a stream, as of a while ago.
//!
//! Two slots of 128 bytes, written in turn, so that a torn write leaves the one before. A slot:
//!
//! | offset | size | field |
//! |---|---|---|
//! | 0 | 4 | `NRHW` |
//! | 4 | 4 | version, 2 |
//! | 8 | 8 | how many slots were written before this one |
//! | 16 | 8 | the last durable sequence |
//! | 24 | 8 | when it was stored, nanoseconds since 1970 |
//! | 32 | 48 | up to three blocks: number and inode of each; zeros where there is none |
//! | 80 | 16 | the first block with messages: its number, and its first sequence; zeros if that is not known |
//! | 96 | 8 | the sequence below which everything was being purged; 0 if nothing was |
//! | 104 | 16 | inode of the stream's `meta.inf`, and when it was written, nanoseconds since 1970; zeros if there was none |
//! | 120 | 8 | checksum of bytes 0-120 under the stream's name |
//!
//! Version 1 has a fourth block instead of the first one.

use clock::Timestamp;

use crate::FormatError;
use crate::checksum::{CHECKSUM_LEN, Hasher};
use crate::record::SEQUENCE_MAX;

/// Length of one slot.
pub const SLOT_LEN: usize = 128;
/// Length of the file.
pub const FILE_LEN: u64 = 2 * SLOT_LEN as u64;
/// At most this many blocks are named.
pub const ANCHORS_MAX: usize = 3;

const MAGIC: [u8; 4] = *b"NRHW";
const VERSION: u32 = 2;
const VERSION_WITHOUT_FIRST: u32 = 1;
const FIRST_OFFSET: usize = 80;
const PURGING_BELOW_OFFSET: usize = 96;
const META_OFFSET: usize = 104;
const SUMMED_LEN: usize = SLOT_LEN - CHECKSUM_LEN;

/// How far a stream had come.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HighWater {
    /// How many were written before it.
    pub count: u64,
    /// The last durable sequence.
    pub seq: u64,
    pub time: Timestamp,
    /// Numbers and inodes of some of the blocks that were there, by which the store is known again.
    pub anchors: Vec<(u64, u64)>,
    /// The first block with messages and the lowest of these. It is updated before the block is removed.
    pub first: Option<(u64, u64)>,
    /// Everything below this sequence was being purged, block by block; 0 if nothing was.
    pub purging_below: u64,
    /// Inode and time of `meta.inf`, by which the store is known again when all of the blocks are gone.
    pub meta: Option<(u64, i64)>,
}

impl HighWater {
    /// Whether it applies to a store that ends with the given message, or has none.
    ///
    /// Times do not go back, so a record that is younger than the mark and has a lower sequence shows that another server
    /// went on from an earlier point: then the mark means nothing.
    pub fn counts_for(&self, last_seq: u64, last_time: Timestamp) -> bool {
        self.seq <= last_seq || self.time >= last_time
    }

    /// Where it belongs in the file.
    pub const fn offset(&self) -> u64 {
        (self.count % 2) * SLOT_LEN as u64
    }

    /// The bytes of its slot.
    pub fn encode(&self, hasher: &Hasher) -> Vec<u8> {
        let mut slot = Vec::with_capacity(SLOT_LEN);
        slot.extend_from_slice(&MAGIC);
        slot.extend_from_slice(&VERSION.to_le_bytes());
        slot.extend_from_slice(&self.count.to_le_bytes());
        slot.extend_from_slice(&self.seq.to_le_bytes());
        slot.extend_from_slice(&self.time.nanos().to_le_bytes());
        for (number, inode) in self.anchors.iter().take(ANCHORS_MAX) {
            slot.extend_from_slice(&number.to_le_bytes());
            slot.extend_from_slice(&inode.to_le_bytes());
        }
        slot.resize(FIRST_OFFSET, 0);
        let (number, seq) = self.first.unwrap_or_default();
        slot.extend_from_slice(&number.to_le_bytes());
        slot.extend_from_slice(&seq.to_le_bytes());
        slot.extend_from_slice(&self.purging_below.to_le_bytes());
        let (inode, modified) = self.meta.unwrap_or_default();
        slot.extend_from_slice(&inode.to_le_bytes());
        slot.extend_from_slice(&modified.to_le_bytes());
        slot.resize(SUMMED_LEN, 0);
        let checksum = hasher.checksum(&[&slot]);
        slot.extend_from_slice(&checksum);
        slot
    }

    /// Checks that no newer program has written a slot of a file.
    ///
    /// # Errors
    /// [`FormatError::Version`].
    pub fn check_version(file: &[u8], hasher: &Hasher) -> Result<(), FormatError> {
        let mut versions = file.chunks(SLOT_LEN).filter_map(|slot| Self::checked(slot, hasher));
        versions.try_for_each(|(version, _)| FormatError::if_newer(version, VERSION))
    }

    /// The newer of the valid slots of a file.
    pub fn decode(file: &[u8], hasher: &Hasher) -> Option<Self> {
        file.chunks(SLOT_LEN).filter_map(|slot| Self::decode_slot(slot, hasher)).max_by_key(|slot| slot.count)
    }

    /// The version of an intact slot, and its bytes without the checksum.
    fn checked<'a>(slot: &'a [u8], hasher: &Hasher) -> Option<(u32, &'a [u8])> {
        let (summed, checksum) = slot.split_at_checked(SUMMED_LEN)?;
        let version = u32::from_le_bytes(*summed.strip_prefix(&MAGIC)?.first_chunk()?);
        (checksum == hasher.checksum(&[summed])).then_some((version, summed))
    }

    fn decode_slot(slot: &[u8], hasher: &Hasher) -> Option<Self> {
        let (version, summed) = Self::checked(slot, hasher)?;
        let (words, _) = summed.get(8..)?.as_chunks::<8>();
        let (head, blocks) = words.split_at_checked(3)?;
        let [count, seq, nanos] = head else { return None };
        let seq = Some(u64::from_le_bytes(*seq)).filter(|seq| *seq <= SEQUENCE_MAX)?;
        let anchors_max = match version {
            VERSION => ANCHORS_MAX,
            VERSION_WITHOUT_FIRST => ANCHORS_MAX + 1,
            _ => return None,
        };
        let first = (
            u64::from_le_bytes(*summed.get(FIRST_OFFSET..)?.first_chunk()?),
            u64::from_le_bytes(*summed.get(FIRST_OFFSET + 8..)?.first_chunk()?),
        );
        let meta = (
            u64::from_le_bytes(*summed.get(META_OFFSET..)?.first_chunk()?),
            i64::from_le_bytes(*summed.get(META_OFFSET + 8..)?.first_chunk()?),
        );
        let (pairs, _) = blocks.as_chunks::<2>();
        let anchors = pairs
            .iter()
            .take(anchors_max)
            .map(|[number, inode]| (u64::from_le_bytes(*number), u64::from_le_bytes(*inode)));
        Some(Self {
            count: u64::from_le_bytes(*count),
            seq,
            time: Timestamp::from_nanos(i64::from_le_bytes(*nanos)),
            anchors: anchors.filter(|(number, _)| *number != 0).collect(),
            first: Some(first).filter(|(number, _)| version == VERSION && *number != 0),
            purging_below: u64::from_le_bytes(*summed.get(PURGING_BELOW_OFFSET..)?.first_chunk()?),
            meta: Some(meta).filter(|(inode, _)| *inode != 0),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mark(count: u64) -> HighWater {
        let anchors = vec![(1, 77), (6, 81), (7, 90)];
        let time = Timestamp::from_nanos(-3);
        HighWater {
            count,
            seq: 1000 + count,
            time,
            anchors,
            first: Some((1, count + 3)),
            purging_below: 5 * count,
            meta: Some((60, -count.cast_signed())),
        }
    }

    #[test]
    fn the_newer_slot_counts_and_a_torn_one_leaves_the_other() {
        let hasher = Hasher::named("S");
        let mut file = vec![0; SLOT_LEN];
        file.extend(mark(7).encode(&hasher));
        assert_eq!((HighWater::decode(&file, &hasher), mark(7).offset()), (Some(mark(7)), SLOT_LEN as u64));
        file.splice(..SLOT_LEN, mark(8).encode(&hasher));
        assert_eq!(file.len() as u64, FILE_LEN);
        assert_eq!(HighWater::decode(&file, &hasher), Some(mark(8)));
        for at in 0..SLOT_LEN {
            let mut torn = file.clone();
            torn[at] ^= 0x10;
            assert_eq!(HighWater::decode(&torn, &hasher), Some(mark(7)), "{at}");
        }
        assert_eq!(HighWater::decode(&file, &Hasher::named("T")), None);
        let mut old = mark(7).encode(&hasher);
        old.splice(4..8, 1_u32.to_le_bytes());
        let checksum = hasher.checksum(&[&old[..SUMMED_LEN]]);
        old.splice(SUMMED_LEN.., checksum);
        let mut anchors = mark(7).anchors;
        anchors.push((1, 10));
        assert_eq!(HighWater::decode(&old, &hasher), Some(HighWater { anchors, first: None, ..mark(7) }));
        for cut in 0..SLOT_LEN {
            assert_eq!(HighWater::decode(&file[..cut], &hasher), None);
        }
    }
}
