//! [`BlockScan`]: the records of one block, and the bytes between them that are none.
//!
//! It needs no other block, so several threads make scans at once. What damaged bytes mean for the stream is decided later,
//! in [`crate::loss`].

use clock::Timestamp;
use disk::OpenMode;
use store_format::SequenceSet;
use store_format::checksum::Hasher;
use store_format::cipher::AssetKey;
use store_format::record::{RECORD_LEN_MIN, Record, RecordKind, SEQUENCE_MAX};
use store_format::scan::{BlockPart, Scanner, ends_within_record, written_to_end};

use crate::files::StreamFiles;
use crate::runs::Runs;

/// A sequence and when it was stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Edge {
    pub seq: u64,
    pub time: Timestamp,
}

impl Edge {
    #[inline]
    pub const fn of(record: &Record<'_>) -> Self {
        Self { seq: record.seq, time: record.timestamp }
    }

    /// Becomes `other` if that is higher.
    ///
    /// An erased record has no time. Its tombstone has it, and if there is none, the time of the message before is used.
    #[inline]
    pub fn raise_to(&mut self, other: Self) {
        if other.seq > self.seq {
            self.seq = other.seq;
            if other.time != Timestamp::EPOCH {
                self.time = other.time;
            }
        } else if other.seq == self.seq || self.time == Timestamp::EPOCH {
            self.time = self.time.max(other.time);
        }
    }
}

/// A valid record of a block.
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

impl<'a> Step<'a> {
    pub const fn record(&self) -> Record<'a> {
        match self {
            Self::Message { record, .. } | Self::Other { record, .. } => *record,
        }
    }
}

/// Bytes of a block that belong to no valid record, with what is known around them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DamagedRange {
    /// Where they start in the decrypted and decompressed block.
    pub offset: usize,
    pub len: usize,
    /// Whether they go to the end of the block.
    pub is_tail: bool,
    pub is_zero: bool,
    /// Whether they end in the middle of a record, going by the lengths in them.
    pub ends_within_record: bool,
    /// The highest sequence of any record before them in the block; 0 if there is none. Tombstones count, because a message
    /// that is written after a tombstone has a higher sequence.
    pub after_seq: u64,
    /// Whether one of those records is not a tombstone.
    pub follows_message: bool,
    /// The sequence of the next record in the block that is not a tombstone.
    pub before_seq: Option<u64>,
    /// The highest tombstone between them and that record; 0 if there is none.
    pub next_tombstone: u64,
    /// The sequences in the heads of the damaged records, ascending. No checksum confirms them.
    pub hints: Vec<u64>,
    /// How many messages in them had been written completely. See [`BlockScan::count_complete`].
    pub complete: u64,
    /// How many messages fit into the part of the block's end that the device cannot return. See
    /// [`BlockScan::count_unreadable`].
    pub unreadable: u64,
}

impl DamagedRange {
    /// How many records fit into the bytes, at least one.
    pub fn capacity(&self) -> u64 {
        (self.len / RECORD_LEN_MIN).max(1) as u64
    }

    /// Whether the block's last message is cut off, so that any number of others may have followed it.
    pub const fn is_cut(&self) -> bool {
        self.before_seq.is_none() && !self.is_zero && self.ends_within_record
    }
}

/// What the plain bytes of one block contain.
#[derive(Clone, Debug, Default)]
pub struct BlockScan {
    /// Valid records of any kind.
    pub records: u64,
    /// The lowest sequence of a message, erased or skipped record.
    pub lowest: Option<u64>,
    /// The highest one.
    pub highest: Option<Edge>,
    /// The first and the last message, live or not.
    pub messages: Option<(Edge, Edge)>,
    /// The sequences between those two that have no message.
    pub gaps: SequenceSet,
    /// The sequences that its tombstones delete, with their times.
    pub tombstones: Vec<Edge>,
    pub damage: Vec<DamagedRange>,
    /// Whether the bytes may be only a part of the block: its key is unusable, or its compressed form is damaged.
    pub is_incomplete: bool,
    highest_tombstone: u64,
}

impl BlockScan {
    /// Verifies the records in the decrypted and decompressed bytes of a block, and visits the valid ones in order.
    #[inline]
    pub fn of<'a>(plain: &'a [u8], hasher: &Hasher, mut visit: impl FnMut(Step<'a>)) -> Self {
        let mut scan = Self::default();
        for part in Scanner::new(plain, *hasher) {
            match part {
                BlockPart::Record { offset, len, record } => {
                    let is_stale = scan.add_record(&record);
                    if record.kind == RecordKind::Message && !is_stale {
                        visit(Step::Message { offset, len, record });
                    } else {
                        visit(Step::Other { offset, len, record, is_stale });
                    }
                }
                BlockPart::Damage { offset, len, is_tail, is_zero, .. } => {
                    let bytes = plain.get(offset..offset + len).unwrap_or_default();
                    scan.damage.push(DamagedRange {
                        offset,
                        len,
                        is_tail,
                        is_zero,
                        ends_within_record: ends_within_record(bytes),
                        after_seq: scan.highest.map_or(0, |highest| highest.seq).max(scan.highest_tombstone),
                        follows_message: scan.highest.is_some(),
                        hints: hints_in(bytes),
                        ..DamagedRange::default()
                    });
                }
            }
        }
        scan
    }

    /// Returns whether the record is stale.
    #[inline]
    fn add_record(&mut self, record: &Record<'_>) -> bool {
        let edge = Edge::of(record);
        self.records += 1;
        if record.kind == RecordKind::Tombstone {
            self.tombstones.push(edge);
            self.highest_tombstone = self.highest_tombstone.max(edge.seq);
            for range in self.damage.iter_mut().rev().take_while(|range| range.before_seq.is_none()) {
                range.next_tombstone = range.next_tombstone.max(edge.seq);
            }
            return false;
        }
        let mut highest = self.highest.unwrap_or_default();
        if edge.seq <= highest.seq {
            return true;
        }
        highest.raise_to(edge);
        self.highest = Some(highest);
        self.lowest.get_or_insert(edge.seq);
        if !self.damage.is_empty() {
            for range in self.damage.iter_mut().rev().take_while(|range| range.before_seq.is_none()) {
                range.before_seq = Some(edge.seq);
            }
        }
        if record.kind == RecordKind::Message {
            let (_, last) = self.messages.get_or_insert((edge, edge));
            if last.seq + 1 < edge.seq {
                self.gaps.insert_range(last.seq + 1, edge.seq - 1);
            }
            *last = edge;
        }
        false
    }

    /// Notes that the bytes are what could be saved of a file of `file_len` bytes.
    ///
    /// If that is nothing at all, the block would look empty, as if its messages had been deleted. So the whole file then counts
    /// as damaged.
    pub fn set_incomplete(&mut self, file_len: usize) {
        self.is_incomplete = true;
        if self.records == 0 && self.damage.is_empty() {
            let whole = DamagedRange { len: file_len, is_tail: true, ends_within_record: true, ..Default::default() };
            self.damage.push(whole);
        }
    }

    /// Whether damaged bytes other than zeros follow the last message.
    pub fn has_damaged_end(&self) -> bool {
        self.damage.iter().any(|range| range.before_seq.is_none() && !range.is_zero)
    }

    /// Counts the damaged messages at the end of the block that had been written completely.
    ///
    /// This tells a flipped bit from a torn write. A crash leaves a record that is cut off, or has zeros where a page never
    /// reached the device. A record with its full length and without such zeros was damaged after it was written, and may have been
    /// acknowledged. The zeros are those of the file, so an encrypted block is encrypted again with its `key`.
    pub fn count_complete(&mut self, plain: &[u8], hasher: &Hasher, key: Option<&AssetKey>) {
        let Some(tail) = self.damage.last_mut().filter(|range| range.is_tail && !range.is_zero) else { return };
        let damaged = plain.get(tail.offset..).unwrap_or_default();
        let mut in_file = damaged.to_vec();
        if let Some(key) = key {
            key.apply_keystream(&mut in_file, tail.offset as u64);
        }
        tail.complete = written_to_end(damaged, &in_file, tail.offset, hasher);
    }

    /// Counts the messages that fit into the damage at the end of the block, if the device cannot return some of those bytes, or the
    /// block's key.
    ///
    /// Unreadable bytes look like a torn write, but no crash makes them: they may hold acknowledged messages, and nothing shows how
    /// many. The count is not needed if `index.db`, which ends with `last_indexed_block`, was written after the block's last
    /// change. It then lists the messages exactly.
    pub fn count_unreadable(
        &mut self,
        files: StreamFiles<'_>,
        number: u64,
        last_indexed_block: u64,
    ) -> disk::Result<()> {
        let is_at_end = |range: &DamagedRange| range.before_seq.is_none() && !range.is_zero;
        let mut count = 0;
        for range in self.damage.iter().filter(|range| is_at_end(range)) {
            let file = files.disk.open(&files.block_path(number), OpenMode::Read)?;
            let mut bytes = vec![0; range.len];
            let salvaged = disk::read_past_damage(&*file, &mut bytes, range.offset as u64)?;
            if salvaged.unreadable_len > 0 || (self.records == 0 && files.has_unreadable_key(number)) {
                // Space that was filled ahead held no message.
                let used_len = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
                count += (used_len / RECORD_LEN_MIN).max(1) as u64;
            }
        }
        if count == 0 || (number <= last_indexed_block && files.are_untouched(&[number])?) {
            return Ok(());
        }
        for range in self.damage.iter_mut().filter(|range| is_at_end(range)) {
            range.unreadable = count;
        }
        Ok(())
    }

    /// The sequences of its messages, live or not.
    pub fn present(&self) -> Runs {
        self.messages.map_or_else(Runs::default, |(first, last)| Runs::of(first.seq, last.seq).without(&self.gaps))
    }

    /// Compares the block with a list of its live messages, which is `first..=last` without `deleted`. Returns those that have no
    /// valid record.
    pub fn absent(&self, first: u64, last: u64, deleted: &SequenceSet) -> Runs {
        let Some((lowest, highest)) = self.messages else { return Runs::of(first, last).without(deleted) };
        let before = std::iter::once((0, lowest.seq - 1));
        let without_record: Runs = before.chain(self.gaps.ranges()).chain([(highest.seq + 1, u64::MAX)]).collect();
        without_record.within(first, last).without(deleted)
    }
}

/// The sequences in the heads of damaged records, going by the lengths in them.
fn hints_in(damaged: &[u8]) -> Vec<u64> {
    let mut hints = Vec::new();
    let mut rest = damaged;
    while let Ok((record, len)) = Record::frame(rest) {
        hints.push(record.seq);
        rest = rest.get(len..).unwrap_or_default();
    }
    // The head of a record that is cut off, or has a damaged length. Zeros after other records are only filling.
    if let Some(field) = rest.get(4..).and_then(<[u8]>::first_chunk::<8>) {
        let seq = u64::from_le_bytes(*field) & SEQUENCE_MAX;
        if seq > 0 || hints.is_empty() {
            hints.push(seq);
        }
    }
    hints.sort_unstable();
    hints.dedup();
    hints
}
