//! Our own files `lengths/N`: the lengths of the subjects and headers in block N.
//!
//! The checksum of a [record](crate::record) covers subject, headers and payload as one piece. A damaged length moves a border
//! between them, and the record stays valid. This file has those lengths once more, under a checksum.
//!
//! Other programs append to a block, rewrite it and use its number again, without knowing of this file. So it describes runs of up to
//! 64 records, and a run counts only while the same records are at its offset.
//!
//! | offset | size | field |
//! |---|---|---|
//! | 0 | 4 | `NRLS` |
//! | 4 | 1 | version, 1 |
//! | 5 | 1 | 1 if the runs are sealed with the stream's key, otherwise 0 |
//! | 6 | | runs |
//! | end - 8 | 8 | checksum of all before it under the stream's name |
//!
//! | field of a run | type |
//! |---|---|
//! | its offset in the plain block | uvarint |
//! | its identity, a hash of the first 4 and the last 8 bytes of each record | 8 bytes |
//! | the length of the rest | uvarint |
//! | for each record, the length of its subject, and that of its headers if it has the field | uvarints |

use std::collections::BTreeMap;

use crate::FormatError;
use crate::checksum::{CHECKSUM_LEN, Checksum, Hasher};
use crate::cipher::AssetKey;
use crate::cursor::{Cursor, put_counted, put_uvarint};
use crate::record::{FIXED_LEN, HAS_HEADERS};

const HEAD: &[u8] = b"NRLS\x01";
const RUN_RECORDS_MAX: usize = 64;
const SUBJECT_LEN_AT: usize = FIXED_LEN - 2;

/// The lengths of the subjects and headers in one block.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lengths {
    runs: Vec<u8>,
}

/// Where a length is wrong in a block, and its right bytes.
type Correction = (usize, Vec<u8>);

impl Lengths {
    /// Takes the lengths from the plain bytes of a block that is known to be intact.
    pub fn of(plain: &[u8]) -> Self {
        Self::of_part(0, plain)
    }

    /// The same for the records from an offset of the block on.
    pub fn of_part(offset: usize, plain: &[u8]) -> Self {
        let mut runs = Vec::new();
        let mut lengths = Vec::new();
        let mut at = 0;
        loop {
            let start = at;
            let mut identity = 0;
            lengths.clear();
            for _ in 0..RUN_RECORDS_MAX {
                let rest = plain.get(at..).unwrap_or_default();
                let Some((word, body, checksum)) = outline(rest) else { break };
                if put_lengths(&mut lengths, word, body).is_none() {
                    break;
                }
                identity = identify(identity, word, checksum);
                at += body.len() + CHECKSUM_LEN;
            }
            if at == start {
                return Self { runs };
            }
            put_uvarint(&mut runs, (offset + start) as u64);
            runs.extend_from_slice(&identity.to_le_bytes());
            put_counted(&mut runs, &lengths);
        }
    }

    /// Adds those of another part of the block.
    pub fn extend(&mut self, other: &Self) {
        self.runs.extend_from_slice(&other.runs);
    }

    /// About how long the file is.
    pub fn encoded_len(&self) -> usize {
        self.runs.len()
    }

    /// Corrects the lengths in the plain bytes of a block. Returns whether any was wrong.
    pub fn restore(&self, plain: &mut [u8]) -> bool {
        let mut is_restored = false;
        for (start, identity, lengths) in self.runs() {
            let found = usize::try_from(start).ok().and_then(|start| compare_run(plain, start, lengths));
            let Some((_, corrections)) = found.filter(|(found, _)| *found == identity) else { continue };
            for (at, right) in corrections {
                if let Some(wrong) = plain.get_mut(at..at + right.len()) {
                    wrong.copy_from_slice(&right);
                    is_restored = true;
                }
            }
        }
        is_restored
    }

    /// The offset, the identity and the lengths of each run.
    fn runs(&self) -> impl Iterator<Item = (u64, u64, &[u8])> {
        let mut runs = Cursor::new(&self.runs);
        std::iter::from_fn(move || {
            Some((runs.uvarint("an offset").ok()?, runs.u64("an identity").ok()?, runs.counted("the lengths").ok()?))
        })
    }

    /// The file's bytes; sealed with `key` in an encrypted store.
    ///
    /// # Errors
    /// Sealing fails.
    pub fn encode(&self, hasher: &Hasher, key: Option<&AssetKey>) -> Result<Vec<u8>, FormatError> {
        let sealed = key.map(|key| key.seal(&self.runs)).transpose()?;
        let mut file = [HEAD, &[key.is_some().into()], sealed.as_ref().unwrap_or(&self.runs)].concat();
        let checksum = hasher.checksum(&[&file]);
        file.extend_from_slice(&checksum);
        Ok(file)
    }

    /// Reads a file; `None` if it is damaged, of another version, or sealed with another key.
    pub fn decode(file: &[u8], hasher: &Hasher, key: Option<&AssetKey>) -> Option<Self> {
        let (summed, checksum) = file.split_last_chunk::<CHECKSUM_LEN>()?;
        let (is_sealed, runs) = summed.strip_prefix(HEAD)?.split_first()?;
        if hasher.checksum(&[summed]) != *checksum {
            return None;
        }
        let runs = if *is_sealed == 0 { runs.to_vec() } else { key?.unseal(runs).ok()? };
        Some(Self { runs })
    }
}

/// Compares the lengths of a block that is read in pieces, which need not end with a run.
///
/// The identity of a run is known only at its end, so an outdated run can disagree too. [`Lengths::restore`] decides that.
#[derive(Debug, Default)]
pub struct LengthsCheck {
    /// The lengths of the runs that have not begun, by their offsets.
    later: BTreeMap<u64, Vec<Vec<u8>>>,
    /// What is left of those that have.
    begun: Vec<Vec<u8>>,
}

impl LengthsCheck {
    pub fn add(&mut self, lengths: &Lengths) {
        for (start, _, lengths) in lengths.runs() {
            self.later.entry(start).or_default().push(lengths.to_vec());
        }
    }

    /// Whether the records from `offset` of the block on have the recorded lengths. They must follow those of the last call.
    pub fn agrees(&mut self, offset: usize, plain: &[u8]) -> bool {
        let mut found = Vec::new();
        let mut at = 0;
        while let Some((word, body, _)) = outline(&plain[at..]) {
            self.begun.retain(|run| !run.is_empty());
            self.begun.extend(self.later.remove(&((offset + at) as u64)).unwrap_or_default());
            found.clear();
            if put_lengths(&mut found, word, body).is_none() || !self.begun.iter().all(|run| run.starts_with(&found)) {
                return false;
            }
            for run in &mut self.begun {
                run.drain(..found.len());
            }
            at += body.len() + CHECKSUM_LEN;
        }
        true
    }
}

/// Appends the lengths of one record as a run has them. It appends nothing if they are beyond the record.
fn put_lengths(lengths: &mut Vec<u8>, word: u32, body: &[u8]) -> Option<()> {
    let (&[.., low, high], contents) = body.split_first_chunk::<FIXED_LEN>()?;
    let subject_len = u16::from_le_bytes([low, high]);
    if word & HAS_HEADERS == 0 {
        put_uvarint(lengths, subject_len.into());
    } else {
        let field = contents.get(usize::from(subject_len)..)?.first_chunk()?;
        put_uvarint(lengths, subject_len.into());
        put_uvarint(lengths, u32::from_le_bytes(*field).into());
    }
    Some(())
}

/// Returns the identity of the records from `at` on, and where their lengths differ from `lengths`.
fn compare_run(plain: &[u8], mut at: usize, lengths: &[u8]) -> Option<(u64, Vec<Correction>)> {
    let mut lengths = Cursor::new(lengths);
    let mut identity = 0;
    let mut corrections = Vec::new();
    while lengths.remaining() > 0 {
        let (word, body, checksum) = outline(plain.get(at..)?)?;
        identity = identify(identity, word, checksum);
        let mut compare = |field_at: usize, right: &[u8]| {
            if body.get(field_at..field_at + right.len())? != right {
                corrections.push((at + field_at, right.to_vec()));
            }
            Some(())
        };
        let subject_len = u16::try_from(lengths.uvarint("a length").ok()?).ok()?;
        compare(SUBJECT_LEN_AT, &subject_len.to_le_bytes())?;
        if word & HAS_HEADERS != 0 {
            let headers_len = u32::try_from(lengths.uvarint("a length").ok()?).ok()?;
            compare(FIXED_LEN + usize::from(subject_len), &headers_len.to_le_bytes())?;
        }
        at += body.len() + CHECKSUM_LEN;
    }
    Some((identity, corrections))
}

/// The first word, the bytes before the checksum, and the checksum of a record. It relies on no other length than the first.
fn outline(bytes: &[u8]) -> Option<(u32, &[u8], Checksum)> {
    let word = u32::from_le_bytes(*bytes.first_chunk()?);
    let (body, checksum) = bytes.get(..(word & !HAS_HEADERS) as usize)?.split_last_chunk()?;
    Some((word, body, *checksum))
}

fn identify(identity: u64, word: u32, checksum: Checksum) -> u64 {
    mix(identity, u64::from_le_bytes(checksum) ^ u64::from(word))
}

/// The factor is 2^64 divided by the golden ratio, which spreads a change over the high bits.
fn mix(hash: u64, value: u64) -> u64 {
    (hash.rotate_left(5) ^ value).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

#[cfg(test)]
mod tests {
    use clock::Timestamp;

    use super::*;
    use crate::cipher::Cipher;
    use crate::record::{Record, RecordKind};

    /// A block of these sequences, and the positions of the bytes of its lengths.
    fn block(seqs: std::ops::RangeInclusive<u64>, subject: &[u8], payload: &[u8]) -> (Vec<u8>, Vec<usize>) {
        let (mut plain, mut places) = (Vec::new(), Vec::new());
        for seq in seqs {
            let headers: &[u8] = if seq % 2 == 0 { b"NATS/1.0\r\n\r\n" } else { b"" };
            places.extend([20, 21].map(|at| plain.len() + at));
            places.extend((0..headers.len().min(4)).map(|at| plain.len() + FIXED_LEN + subject.len() + at));
            let record =
                Record { kind: RecordKind::Message, subject, headers, payload, ..Record::skip(seq, Timestamp::EPOCH) };
            record.encode(&Hasher::for_block("S", 1), &mut plain);
        }
        (plain, places)
    }

    #[test]
    fn every_bit_of_every_length_is_restored() {
        let (plain, places) = block(1..=70, b"orders.17", b"payload");
        let (lengths, mut all_flipped) = (Lengths::of(&plain), plain.clone());
        assert!(!lengths.restore(&mut plain.clone()));
        for (at, bit) in places.iter().flat_map(|at| (0..8).map(move |bit| (*at, bit))) {
            let mut damaged = plain.clone();
            damaged[at] ^= 1 << bit;
            all_flipped[at] ^= 1 << bit;
            assert!(lengths.restore(&mut damaged) && damaged == plain, "byte {at}, bit {bit}");
        }
        assert!(lengths.restore(&mut all_flipped) && all_flipped == plain);
    }

    #[test]
    fn a_damaged_length_is_noticed_in_its_piece() {
        let (plain, places) = block(1..=70, b"orders.17", b"payload");
        let cut = block(1..=9, b"orders.17", b"payload").0.len();
        let check = |block: &[u8]| {
            let mut check = LengthsCheck::default();
            check.add(&Lengths::of(&plain));
            [(0, &block[..cut]), (cut, &block[cut..])].iter().position(|(offset, piece)| !check.agrees(*offset, piece))
        };
        assert_eq!(check(&plain), None);
        for at in places {
            let mut damaged = plain.clone();
            damaged[at] ^= 1;
            assert_eq!(check(&damaged), Some(usize::from(at >= cut)), "byte {at}");
        }
    }

    #[test]
    fn what_another_program_has_written_stays_as_it_is() {
        let lengths = Lengths::of(&block(1..=70, b"orders.17", b"payload").0);
        let others =
            [block(1..=70, b"orders.170", b"ayload"), block(2..=70, b"orders.17", b"payload"), block(1..=9, b"a", b"")];
        for (mut plain, _) in others {
            assert!(!lengths.restore(&mut plain));
        }
        let (longer, places) = block(1..=200, b"orders.17", b"payload");
        let mut damaged = longer.clone();
        damaged[places[0]] ^= 1;
        assert!(lengths.restore(&mut damaged) && damaged == longer, "appending leaves the runs valid");
    }

    #[test]
    fn only_an_intact_file_with_its_key_is_read() {
        let (lengths, hasher) = (Lengths::of(&block(1..=3, b"a", b"").0), Hasher::named("S"));
        let key = AssetKey::generate(Cipher::Aes);
        for key in [None, Some(&key)] {
            let file = lengths.encode(&hasher, key).expect("it can be sealed");
            assert_eq!(Lengths::decode(&file, &hasher, key).as_ref(), Some(&lengths));
            assert_eq!(Lengths::decode(&file, &hasher, None).is_some(), key.is_none());
            for at in 0..file.len() {
                let mut damaged = file.clone();
                damaged[at] ^= 1;
                assert_eq!(Lengths::decode(&damaged, &hasher, key), None);
            }
        }
    }
}
