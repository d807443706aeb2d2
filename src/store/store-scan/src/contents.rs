//! [`StreamContents`]: a [`StreamScan`] of the files that a [`StreamReader`] reads, with the totals of the live messages.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use clock::Timestamp;
use store_format::SequenceSet;
use store_format::index::{Index, IndexBlock};

use crate::block::{BlockBytes, ScannedBlock};
use crate::block_scan::BlockScan;
use crate::error::{FileError, InspectError, Result};
use crate::index_status::{IndexStatus, Stale};
use crate::loss::Loss;
use crate::lost_record::LostRecord;
use crate::messages::{Selection, for_each};
use crate::stream::{IndexFile, StreamReader};
use crate::stream_scan::StreamScan;
use crate::witness::Witness;

/// A stream in figures.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    pub msgs: u64,
    /// The sum of their record lengths.
    pub bytes: u64,
    /// The lowest live sequence; `last_seq + 1` if there is none.
    pub first_seq: u64,
    /// When that message was stored.
    pub first_time: Timestamp,
    /// The highest sequence ever used, according to the files.
    pub last_seq: u64,
    /// When it was used.
    pub last_time: Timestamp,
}

/// What is live in a stream, as a start would find it before it applies the limits.
#[derive(Debug)]
pub struct StreamContents {
    pub totals: Totals,
    /// Bytes of the blocks that belong to no record; 0 if the blocks were not read.
    pub damaged_len: u64,
    scan: StreamScan,
    /// Only read if the index does not fit.
    witnesses: Vec<Witness>,
    /// The live messages of the blocks that were added.
    counted: Totals,
    /// Messages that are back although the index says that they were deleted.
    revived: SequenceSet,
}

/// What is live in one block.
#[derive(Clone, Copy, Debug)]
pub enum BlockView<'a> {
    /// By an index that fits.
    Listed(&'a IndexBlock),
    /// By an index that fits and doesn't list the block: nothing.
    Unlisted,
    /// By the tombstones of the blocks, and an older index.
    Scanned(&'a StreamContents),
}

impl BlockView<'_> {
    /// Whether the message with this sequence in this block is live.
    pub fn is_live(self, seq: u64) -> bool {
        match self {
            Self::Listed(block) => {
                (block.first_seq..=block.last_seq).contains(&seq)
                    && (block.deleted.is_empty() || !block.deleted.contains(seq))
            }
            Self::Unlisted => false,
            Self::Scanned(contents) => !contents.is_deleted(seq),
        }
    }
}

impl StreamContents {
    /// Reads the index, and all blocks if it doesn't fit.
    ///
    /// # Errors
    /// The disk fails, or the stream is locked.
    pub fn load(reader: &StreamReader) -> Result<Self> {
        let mut contents = Self::of_index(reader)?;
        if !contents.index_fits() {
            contents.read_blocks(reader, disk::Error::is_not_found)?;
        }
        Ok(contents)
    }

    /// As [`StreamContents::load`], but without the blocks that cannot be read. A [`crate::shortfall::DamageWatch`] names them.
    ///
    /// # Errors
    /// The directory or the index cannot be read, or the stream is locked.
    pub fn load_readable(reader: &StreamReader) -> Result<Self> {
        let mut contents = Self::of_index(reader)?;
        if !contents.index_fits() {
            contents.read_blocks(reader, |_| true)?;
        }
        Ok(contents)
    }

    /// As [`StreamContents::load`] after messages were put back, of which the index says that they were deleted.
    pub fn load_reviving(reader: &StreamReader, revived: SequenceSet) -> Result<Self> {
        let mut contents = Self { revived, ..Self::of_index(reader)? };
        contents.scan.status = IndexStatus::Stale(Stale::BlockChanged);
        contents.read_blocks(reader, disk::Error::is_not_found)?;
        Ok(contents)
    }

    /// Reads the index only. Unless it fits, the totals are those of an earlier time.
    ///
    /// # Errors
    /// The disk fails, or the stream is locked.
    pub fn of_index(reader: &StreamReader) -> Result<Self> {
        // A server that has the store open continues. A mark that is read after the blocks would be ahead of them, and a first block
        // that it removes meanwhile would count as lost.
        let files = reader.files();
        let mut high_water = files.high_water();
        let numbers = reader.block_numbers()?;
        if let Some(mark) = &mut high_water
            && files.high_water().is_none_or(|now| now.first != mark.first)
        {
            mark.first = None;
        }
        let (status, index) = match reader.read_index()? {
            IndexFile::Missing => (IndexStatus::Missing, None),
            IndexFile::Damaged(error) => (IndexStatus::Damaged(error), None),
            IndexFile::Decoded(index) => (reader.index_status(&index, &numbers)?, Some(Arc::from(index))),
        };
        let mut contents = Self {
            totals: index.as_deref().map_or_else(Totals::default, totals_of),
            damaged_len: 0,
            witnesses: if status == IndexStatus::Fits { Vec::new() } else { reader.witnesses() },
            scan: StreamScan::new(files, numbers, status, index, high_water),
            counted: Totals::default(),
            revived: SequenceSet::new(),
        };
        if contents.index_fits()
            && contents.totals.msgs > 0
            && contents.totals.first_seq < contents.scan.purging_below()
        {
            contents.scan.status = IndexStatus::Stale(Stale::BlockChanged);
        }
        contents.settle_end();
        Ok(contents)
    }

    /// A server that has the store open may remove a block meanwhile, so `is_skipped` accepts at least that error.
    fn read_blocks(&mut self, reader: &StreamReader, is_skipped: fn(&disk::Error) -> bool) -> Result<()> {
        let descending: Vec<(u64, u64)> = self.numbers().iter().rev().map(|number| (*number, *number)).collect();
        let last_indexed_block = self.scan.last_indexed_block();
        reader.scan_blocks(
            &descending,
            last_indexed_block,
            |_| (),
            |number, _, scanned| {
                match scanned {
                    Err(InspectError::Disk(error)) if is_skipped(&error) => {}
                    scanned => self.add_block(number, &scanned?),
                }
                Ok(())
            },
        )?;
        self.conclude();
        Ok(())
    }

    /// Adds the next lower block; see [`StreamScan::add_block`].
    pub fn add_block<T>(&mut self, number: u64, block: &ScannedBlock<T>) {
        self.scan.add_block(number, &block.scan);
        if !block.is_undecodable {
            self.damaged_len += block.scan.damage.iter().map(|range| range.len as u64).sum::<u64>();
        }
        for message in block.messages.iter().rev() {
            if !self.is_deleted(message.seq) {
                self.counted.msgs += 1;
                self.counted.bytes += u64::from(message.len);
                self.counted.first_seq = message.seq;
                self.counted.first_time = message.time;
            }
        }
    }

    /// Takes the totals from the added blocks unless the index fits, and returns the losses. See [`StreamScan::conclude`].
    pub fn conclude(&mut self) -> Vec<Loss> {
        if self.index_fits() {
            return self.settle_end();
        }
        self.totals = self.counted;
        let losses = self.settle_end();
        if self.totals.msgs == 0 {
            self.totals.first_seq = self.totals.last_seq.saturating_add(1);
        }
        losses
    }

    fn settle_end(&mut self) -> Vec<Loss> {
        let conclusion = self.scan.conclude(&self.witnesses);
        if conclusion.last.seq > self.totals.last_seq {
            self.totals.last_seq = conclusion.last.seq;
            self.totals.last_time = conclusion.last.time;
            if self.totals.msgs == 0 {
                self.totals.first_seq = conclusion.last.seq.saturating_add(1);
            }
        }
        conclusion.losses
    }

    /// Returns the losses, after these blocks were read as well. They ascend.
    pub(crate) fn losses(&self, read_since: &[(u64, BlockScan)]) -> Vec<Loss> {
        if read_since.is_empty() {
            return self.scan.conclude(&self.witnesses).losses;
        }
        let mut scan = self.scan.clone();
        for (number, block) in read_since.iter().rev() {
            scan.add_block(*number, block);
        }
        scan.conclude(&self.witnesses).losses
    }

    /// Returns the messages that the stream has given up earlier, and would still have; `None` if it has no record of that.
    ///
    /// # Errors
    /// As [`LostRecord::read`].
    pub fn lost_record(&self, reader: &StreamReader) -> std::result::Result<Option<LostRecord>, FileError> {
        let Some(mut record) = LostRecord::read(reader.files())? else { return Ok(None) };
        record.check(&self.totals, reader.files().stamps_of_index().is_some());
        record.advance_to(&self.totals);
        Ok(Some(record))
    }

    pub const fn scan(&self) -> &StreamScan {
        &self.scan
    }

    /// Corrects which blocks exist, before any is added.
    pub fn set_numbers(&mut self, numbers: Vec<u64>) {
        self.scan.set_numbers(numbers);
    }

    /// The blocks that exist, ascending.
    pub fn numbers(&self) -> &[u64] {
        self.scan.numbers()
    }

    pub const fn status(&self) -> &IndexStatus {
        self.scan.status()
    }

    pub fn index_fits(&self) -> bool {
        self.scan.index_fits()
    }

    /// The index, also one that is stale.
    pub fn index(&self) -> Option<&Index> {
        self.scan.index()
    }

    /// What is live in a block.
    pub fn block(&self, number: u64) -> BlockView<'_> {
        if self.index_fits() {
            self.scan.listed(number).map_or(BlockView::Unlisted, BlockView::Listed)
        } else {
            BlockView::Scanned(self)
        }
    }

    /// Whether a tombstone, the index or an interrupted purge says that a sequence is deleted.
    pub fn is_deleted(&self, seq: u64) -> bool {
        if seq < self.scan.purging_below() {
            return true;
        }
        if self.revived.contains(seq) { self.scan.tombstones().contains(seq) } else { self.scan.is_deleted(seq) }
    }
}

fn totals_of(index: &Index) -> Totals {
    Totals {
        msgs: index.msgs,
        bytes: index.bytes,
        first_seq: index.first_seq,
        first_time: index.first_time,
        last_seq: index.last_seq,
        last_time: index.last_time,
    }
}

/// Live messages by subject.
///
/// # Errors
/// The disk fails, or the stream is locked.
pub fn subjects(reader: &StreamReader, contents: &StreamContents) -> Result<BTreeMap<String, u64>> {
    let mut counts = BTreeMap::new();
    if let Some(index) = contents.index().filter(|_| contents.index_fits()) {
        index.subjects.for_each(|it| _ = counts.insert(String::from_utf8_lossy(it.subject).into_owned(), it.total));
        return Ok(counts);
    }
    for_each(reader, contents, &Selection::default(), |message| {
        let subject = String::from_utf8_lossy(message.record.subject).into_owned();
        *counts.entry(subject).or_insert(0) += 1;
        Ok::<_, InspectError>(ControlFlow::Continue(()))
    })?;
    Ok(counts)
}

/// Reads a block that a user has named.
///
/// # Errors
/// The disk fails, or the block is missing.
pub fn block_of(reader: &StreamReader, number: u64) -> Result<BlockBytes> {
    if reader.block_numbers()?.binary_search(&number).is_err() {
        return Err(InspectError::NotFound { what: "block", name: number.to_string() });
    }
    reader.read_block(number)
}
