//! [`Shortfall`]: what a reader of a stream did not get, and [`DamageWatch`], which notices that while the blocks are read.
//!
//! A stream whose index fits is opened without reading its blocks, so its damage only shows when they are read. The watch keeps the
//! scans of the suspect ones, and lets [`crate::loss`] judge them.

use store_format::SequenceSet;

use crate::block::BlockBytes;
use crate::block_scan::{BlockScan, Step};
use crate::contents::StreamContents;
use crate::error::{InspectError, Result};
use crate::loss::{Cause, Certainty, Loss, limits_take_only_its_head, loses_only_its_head};
use crate::runs::Runs;
use crate::stream::StreamReader;

/// What is missing from a range of a stream.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Shortfall {
    /// Messages that damage has taken, and that no repair has given up yet.
    pub lost: Runs,
    /// Whether some of those may have been deleted before.
    pub is_upper_bound: bool,
    /// Blocks with damaged bytes that had no live message.
    pub damaged_blocks: Vec<u64>,
    /// Why blocks could not be read.
    pub unreadable: Vec<String>,
    /// Messages whose files are gone, as they also are after an ordinary removal.
    pub unexplained: Runs,
    /// Messages that a server or a repair has given up earlier.
    pub recorded: Runs,
    /// Why the record of those cannot be read.
    pub record_failure: Option<String>,
    /// Whether the stream ends with a write that has not finished.
    pub has_unfinished_end: bool,
}

impl Shortfall {
    /// Whether there is damage that needs a repair. The other fields are only worth a note.
    pub fn has_damage(&self) -> bool {
        !self.lost.is_empty()
            || !self.damaged_blocks.is_empty()
            || !self.unreadable.is_empty()
            || self.record_failure.is_some()
    }
}

/// Reads blocks in ascending order, and remembers what is wrong with them.
#[derive(Debug)]
pub struct DamageWatch<'a> {
    reader: &'a StreamReader,
    contents: &'a StreamContents,
    suspects: Vec<(u64, BlockScan)>,
    unreadable: Vec<(u64, InspectError)>,
    /// The sequences that the reader wants, both inclusive.
    pub(crate) range: (u64, u64),
}

impl<'a> DamageWatch<'a> {
    pub const fn new(reader: &'a StreamReader, contents: &'a StreamContents) -> Self {
        Self { reader, contents, suspects: Vec::new(), unreadable: Vec::new(), range: (0, u64::MAX) }
    }

    /// Reads a block; `None` if the disk does not return it.
    ///
    /// # Errors
    /// The stream is locked.
    pub fn read(&mut self, number: u64) -> Result<Option<BlockBytes>> {
        match self.reader.read_block(number) {
            Err(error @ InspectError::Disk(_)) => {
                self.unreadable.push((number, error));
                Ok(None)
            }
            read => read.map(Some),
        }
    }

    /// Visits the valid records of a block that was read. Returns whether it has nothing else.
    pub fn walk<'b>(&mut self, block: &'b BlockBytes, visit: impl FnMut(Step<'b>)) -> bool {
        let scan = block.scan_whole(&self.reader.hasher(block.number), visit);
        let is_intact = scan.damage.is_empty() && block.fault.is_none();
        let listed = self.contents.scan().listed(block.number);
        let lacks_messages =
            || listed.is_some_and(|it| !scan.absent(it.first_seq.max(1), it.last_seq, &it.deleted).is_empty());
        if self.contents.index_fits() && (!is_intact || lacks_messages()) {
            self.suspects.push((block.number, scan));
        }
        is_intact
    }

    /// Returns the first failure of the disk. A server that has the store open may have removed a block meanwhile.
    pub(crate) fn into_failure(self) -> Option<InspectError> {
        self.unreadable.into_iter().map(|(_, error)| error).find(|error| !is_gone(error))
    }

    /// Returns what is missing. `is_in_use` says whether a server has the store open, and is only called if that matters.
    ///
    /// Such a server appends, compacts and removes blocks while they are read. Only damaged bytes and missing blocks before the end
    /// of the stream are damage then.
    pub fn finish(self, is_in_use: impl FnOnce() -> bool) -> Shortfall {
        let (first, last) = self.range;
        let losses = self.contents.losses(&self.suspects);
        let is_in_use = (!losses.is_empty() || !self.unreadable.is_empty()) && is_in_use();
        let mut shortfall = Shortfall::default();
        let [mut lost, mut unexplained] = [SequenceSet::new(), SequenceSet::new()];
        for loss in &losses {
            let seqs = loss.seqs.within(first, last);
            let is_wanted = match (&loss.cause, loss.seqs.is_empty()) {
                (Cause::Damage(range) | Cause::Torn(range), true) => {
                    range.after_seq < last && range.before_seq.is_none_or(|next| first < next)
                }
                _ => !seqs.is_empty(),
            };
            let is_end = self.is_at_end(loss);
            match (&loss.cause, seqs.is_empty()) {
                _ if !is_wanted => {}
                // Zeros are the room that a server has prepared.
                (Cause::Torn(range), true) => shortfall.has_unfinished_end |= is_end && !range.is_zero,
                _ if is_in_use && is_end => shortfall.has_unfinished_end = true,
                (Cause::Damage(_), true) => shortfall.damaged_blocks.push(loss.block),
                _ if self.is_damage(loss, is_in_use) => {
                    seqs.add_to(&mut lost);
                    shortfall.is_upper_bound |= loss.is_upper_bound || loss.certainty != Certainty::Certain;
                }
                _ => seqs.add_to(&mut unexplained),
            }
        }
        for (number, error) in &self.unreadable {
            let listed = self.contents.scan().listed(*number);
            let seqs = listed.map(|it| Runs::of(it.first_seq.max(first), it.last_seq.min(last)).without(&it.deleted));
            if is_in_use && is_gone(error) {
                seqs.unwrap_or_default().add_to(&mut unexplained);
            } else if seqs.as_ref().is_none_or(|seqs| !seqs.is_empty()) || !self.contents.index_fits() {
                seqs.unwrap_or_default().add_to(&mut lost);
                shortfall.unreadable.push(error.to_string());
            }
        }
        shortfall.damaged_blocks.dedup();
        shortfall.lost = lost.ranges().collect();
        shortfall.unexplained = unexplained.ranges().collect::<Runs>().without(&lost);
        match self.contents.lost_record(self.reader) {
            Ok(record) => shortfall.recorded = record.unwrap_or_default().sequences.within(first, last).without(&lost),
            Err(error) => shortfall.record_failure = Some(error.to_string()),
        }
        shortfall
    }

    fn is_damage(&self, loss: &Loss, is_in_use: bool) -> bool {
        match (&loss.cause, loss.certainty) {
            // A purge by subject can leave the same gap. But that is rare, and a false alarm costs less than a wiped disk.
            (Cause::Gap { .. }, _) => {
                let is_lost = if is_in_use { loses_only_its_head } else { limits_take_only_its_head };
                self.reader.meta().json().is_some_and(is_lost)
            }
            (Cause::AbsentRecords | Cause::ShortBlock, _) | (_, Certainty::IfStoppedCleanly) if is_in_use => false,
            (_, certainty) => certainty != Certainty::Possible,
        }
    }

    fn is_at_end(&self, loss: &Loss) -> bool {
        let is_last_block = self.contents.numbers().last().is_none_or(|last| *last <= loss.block);
        match &loss.cause {
            Cause::Torn(range) | Cause::Damage(range) => is_last_block && range.before_seq.is_none(),
            Cause::ShortBlock | Cause::MissingBlock => is_last_block,
            Cause::MissingEnd { .. } => true,
            Cause::AbsentRecords | Cause::MissingFirstBlock | Cause::Gap { .. } => false,
        }
    }
}

fn is_gone(error: &InspectError) -> bool {
    matches!(error, InspectError::Disk(error) if error.is_not_found())
}
