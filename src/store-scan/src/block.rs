//! [`BlockBytes`]: one block, decrypted and decompressed, and the walk over its records.

use store_format::checksum::Hasher;
use store_format::record::{Record, RecordKind};
use store_format::scan::{BlockPart, Scanner, ends_within_record, highest_believable, written_to_end};

use crate::key_ring::Opened;

/// What is wrong with a block as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BlockFault {
    /// Its key file is gone.
    KeyMissing,
    /// No given key opens its key file.
    KeyUnusable,
    /// Its compressed form is damaged; the bytes are what could be saved.
    Compression,
    /// The length of a subject or of headers is damaged in its file; the bytes have it from its second copy.
    Length,
}

/// The content of a block.
#[derive(Clone, Debug)]
pub struct BlockBytes {
    /// The number in the file's name.
    pub number: u64,
    pub file_len: u64,
    /// The records, one after the other.
    pub plain: Vec<u8>,
    /// Whether the file is compressed.
    pub is_compressed: bool,
    /// The key it is encrypted with.
    pub key: Option<Opened>,
    /// What is wrong with it as a whole.
    pub fault: Option<BlockFault>,
}

/// Bytes of a block that are no record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DamagedBytes {
    pub block: u64,
    /// Where they start in the decrypted and decompressed block.
    pub offset: usize,
    pub len: usize,
    /// Whether they go to the end of the block.
    pub is_tail: bool,
    /// Whether they end in the middle of a record, so that any number of others may have followed.
    pub is_cut: bool,
    pub is_zero: bool,
    /// The highest sequence before them in the block; 0 if none.
    pub after_seq: u64,
    /// The sequence of the tombstone that starts the block, if no message is before them; else 0. A purge of everything starts a
    /// block in this way, and every later message has a higher sequence.
    pub purged_to: u64,
    /// The next sequence behind them in the block.
    pub before_seq: Option<u64>,
    /// Sequences that the bytes themselves speak of. Nothing vouches for them.
    pub hints: Vec<u64>,
    /// How many messages had been written to their end, where they are the last ones of the block.
    pub written: u64,
}

impl DamagedBytes {
    /// The highest sequence that was there in its full length behind `before`, the highest one known; that if there was none.
    pub const fn written_to(&self, before: u64) -> u64 {
        before.saturating_add(self.written)
    }

    /// The highest sequence that may have been given out behind `before`, whatever has become of it.
    pub fn used_to(&self, before: u64) -> u64 {
        let first = before.saturating_add(1);
        if self.is_zero { before } else { highest_believable(&self.hints, first, self.len).unwrap_or(first) }
    }
}

/// One step of the walk.
#[derive(Clone, Copy, Debug)]
pub enum Step<'a> {
    /// A message; the first one with its sequence in this block.
    Message {
        /// Where its record starts.
        offset: usize,
        len: usize,
        record: Record<'a>,
    },
    /// A record that deletes, erases or skips, or repeats a sequence.
    Other {
        offset: usize,
        len: usize,
        record: Record<'a>,
        /// Whether its sequence is not above those before it, so that it counts for nothing.
        is_stale: bool,
    },
}

impl BlockBytes {
    pub(crate) const fn new(number: u64, file_len: u64) -> Self {
        Self { number, file_len, plain: Vec::new(), is_compressed: false, key: None, fault: None }
    }

    /// Visits every record in order; returns the damage.
    pub fn walk<'a>(&'a self, hasher: &Hasher, mut visit: impl FnMut(Step<'a>)) -> Vec<DamagedBytes> {
        let mut damage: Vec<DamagedBytes> = Vec::new();
        let (mut last_seq, mut first_tombstone) = (0, None);
        for found in Scanner::new(&self.plain, *hasher) {
            match found {
                BlockPart::Record { offset, len, record } => {
                    if record.kind == RecordKind::Tombstone {
                        first_tombstone.get_or_insert(record.seq);
                    }
                    let is_stale = record.kind != RecordKind::Tombstone && record.seq <= last_seq;
                    if record.kind != RecordKind::Tombstone && !is_stale {
                        last_seq = record.seq;
                        for open in damage.iter_mut().rev().take_while(|open| open.before_seq.is_none()) {
                            open.before_seq = Some(record.seq);
                        }
                    }
                    visit(match record.kind {
                        RecordKind::Message if !is_stale => Step::Message { offset, len, record },
                        RecordKind::Message | RecordKind::Erased | RecordKind::Tombstone => {
                            Step::Other { offset, len, record, is_stale }
                        }
                    });
                }
                BlockPart::Damage { offset, len, is_tail, is_zero, seq_hint } => {
                    let hints = self.hints(offset, len, seq_hint);
                    let bytes = self.plain.get(offset..offset.saturating_add(len)).unwrap_or_default();
                    let is_cut = is_tail && !is_zero && ends_within_record(bytes);
                    let written = if is_tail && !is_zero { self.written_tail(offset, hasher) } else { 0 };
                    let block = self.number;
                    let (after_seq, before_seq) = (last_seq, None);
                    damage.push(DamagedBytes {
                        block,
                        offset,
                        len,
                        is_tail,
                        is_cut,
                        is_zero,
                        after_seq,
                        purged_to: first_tombstone.filter(|_| after_seq == 0).unwrap_or(0),
                        before_seq,
                        hints,
                        written,
                    });
                }
            }
        }
        damage
    }

    /// How many damaged messages from an offset to the end were not torn when they were written.
    fn written_tail(&self, offset: usize, hasher: &Hasher) -> u64 {
        let damaged = self.plain.get(offset..).unwrap_or_default();
        let mut on_disk = damaged.to_vec();
        if let Some(opened) = &self.key {
            opened.key.apply_keystream(&mut on_disk, offset as u64);
        }
        written_to_end(damaged, &on_disk, offset, hasher)
    }

    /// The sequences that damaged bytes speak of, going by the lengths in them.
    fn hints(&self, offset: usize, len: usize, first: Option<u64>) -> Vec<u64> {
        let mut hints: Vec<u64> = first.into_iter().collect();
        let mut rest = self.plain.get(offset..offset.saturating_add(len)).unwrap_or_default();
        while let Ok((record, len)) = Record::frame(rest) {
            hints.push(record.seq);
            rest = rest.get(len..).unwrap_or_default();
        }
        hints.sort_unstable();
        hints.dedup();
        hints
    }
}
