//! [`Marks`]: a store to which the entries of a log are applied.
//!
//! The log makes changes durable, so they count at once, and the blocks are written lazily. A crash takes the store back to
//! its last mark. **Invariant:** nothing is removed from a file that the last durable mark lists as live.

use std::collections::BTreeMap;

use super::compaction::is_mostly_dead;
use super::hold::Holds;
use super::repair::Repair;
use super::{Backing, Block, BlockStore, Doomed, SideState};
use crate::config::Durability;
use crate::error::Result;
use crate::format::index::Index;
use crate::format::mark::Mark;
use crate::ledger::Position;
use crate::mark_request::{MarkFailure, MarkOutcome, MarkRequest};
use crate::permit::Permits;

/// What a store to which a log is applied knows of its marks.
#[derive(Debug, Default)]
pub(super) struct Marks {
    /// Blocks that still have the bytes of erased messages, each with the position of its latest erasure.
    erasing: BTreeMap<u64, Position>,
    /// The last mark that is durable.
    durable: Option<Marked>,
    /// The mark that is being written.
    making: Option<Marked>,
    permits: Permits,
    pub(super) holds: Holds,
    pub(super) repair: Repair,
}

/// What upkeep needs of a mark.
#[derive(Debug)]
struct Marked {
    /// The last change that it includes.
    position: Position,
    /// The block in which it ends.
    last_block: u64,
    /// The blocks before that one which are still to be rewritten, as it lists them.
    rewriting: BTreeMap<u64, Block>,
}

impl Marked {
    fn new(position: Position, index: &Index, is_due: impl Fn(usize, u64) -> bool) -> Self {
        let full = index.blocks.iter().enumerate().filter(|(_, block)| block.number < index.last_block);
        let due = full.filter(|(place, block)| is_due(*place, block.number));
        let rewriting = due.map(|(_, block)| (block.number, Block::from_index(block))).collect();
        Self { position, last_block: index.last_block, rewriting }
    }
}

impl Marks {
    /// Lets a block wait for another mark before it is rewritten: the present ones do not list the messages that were put back.
    pub(super) fn postpone_rewriting(&mut self, number: u64) {
        self.durable.iter_mut().chain(&mut self.making).for_each(|marked| _ = marked.rewriting.remove(&number));
    }

    /// Notes that a block has to be rewritten after the next mark.
    pub(super) fn owe_erasure(&mut self, number: u64, position: Position) {
        self.erasing.insert(number, position);
    }
}

impl<B: Backing> BlockStore<B> {
    /// Lets a log be applied to the store from now on. Changes count as durable at once, limits take effect within the call and
    /// refuse nothing, and blocks only grow between two marks. A write that fails poisons the store, also on a full disk.
    /// No sync may be under way.
    ///
    /// # Errors
    /// The disk fails, or the store is poisoned.
    pub fn begin_applying(&mut self) -> Result<()> {
        if self.is_applying() {
            return Ok(());
        }
        if !B::IS_VOLATILE && self.backing.is_begun() {
            self.sync_now()?;
            // Both would describe blocks that change without them.
            self.pause_high_water()?;
            self.backing.remove_state()?;
        }
        self.config.durability = Durability::Written;
        let has_damaged_blocks = self.blocks.iter().any(|block| block.is_damaged);
        self.marks.insert(Box::default()).repair.has_damaged_blocks = has_damaged_blocks;
        Ok(())
    }

    /// Reverses [`BlockStore::begin_applying`] for a store in memory. Files are reopened instead.
    pub fn end_applying(&mut self) {
        self.marks.take_if(|_| B::IS_VOLATILE);
    }

    /// Whether a log is applied to the store.
    pub(super) fn is_applying(&self) -> bool {
        self.marks.is_some()
    }

    /// As [`BlockStore::begin_applying`], for a store whose books and files are those of a mark.
    pub(crate) fn resume_applying(&mut self, mark: Mark) {
        let position = self.ledger.assigned();
        let erasing: BTreeMap<u64, Position> = mark.erasing.iter().map(|number| (*number, position)).collect();
        let durable = Some(Marked::new(position, &mark.index, |_, number| erasing.contains_key(&number)));
        self.side = SideState::from_mark(&mark.side);
        self.config.durability = Durability::Written;
        self.marks.insert(Box::new(Marks { erasing, durable, ..Marks::default() })).repair.missing = mark.missing;
        if self.lost.seqs != mark.lost {
            self.lost.seqs = mark.lost;
        }
        if self.config.is_compressed {
            // The blocks that had waited for this mark may not be compressed yet.
            self.start_resealing();
        }
    }

    /// Lets upkeep remove the files of blocks that the mark of [`BlockStore::resume_applying`] does not list.
    pub(crate) fn doom_files(&mut self, numbers: Vec<u64>) {
        let position = self.ledger.assigned();
        let doomed = |number| Doomed { number, lowest_seq: u64::MAX, last_seq: 0, position, is_removed: false };
        self.debts.doomed.extend(numbers.into_iter().map(doomed));
    }

    /// Starts a mark of the present state, with the bytes that the replica adds. The caller runs it while the store continues, and
    /// hands the outcome to [`BlockStore::handle_marked`]. `None` while another one is under way, in memory, and if no log is
    /// applied.
    ///
    /// # Errors
    /// The disk fails or is full, or the store is poisoned.
    pub fn start_mark(&mut self, replica: Vec<u8>) -> Result<Option<MarkRequest>> {
        let Some(marks) = self.marks.as_ref().filter(|marks| !B::IS_VOLATILE && marks.making.is_none()) else {
            return Ok(None);
        };
        let is_first = marks.durable.is_none();
        let (permit, mark) = (marks.permits.grant(), self.present_mark(replica)?);
        let is_due = |place, number| {
            mark.erasing.binary_search(&number).is_ok() || self.blocks.get(place).is_some_and(is_mostly_dead)
        };
        let making = Marked::new(self.ledger.assigned(), &mark.index, is_due);
        let request = self.backing.request_mark(mark, is_first)?;
        self.ledger.set_syncing(true);
        self.marks.get_or_insert_default().making = Some(making);
        Ok(request.map(|request| MarkRequest { permit, ..request }))
    }

    /// The mark of the present state. Everything in it is written, but not synced.
    pub(super) fn present_mark(&mut self, replica: Vec<u8>) -> Result<Mark> {
        let is_listed = |number: &u64| self.blocks.binary_search_by_key(number, |block| block.number).is_ok();
        let erasing: Vec<u64> =
            self.marks.iter().flat_map(|marks| marks.erasing.keys().copied()).filter(is_listed).collect();
        self.flush()?;
        self.load_last_block()?;
        if self.blocks.back().is_some_and(|block| erasing.last() == Some(&block.number))
            || self.needs_mending_from(self.blocks.len() - 1)
        {
            // The block in which a mark ends is never rewritten.
            self.rotate()?;
        }
        let tail = self.blocks.back().and_then(|block| block.content.as_ref()).filter(|_| B::IS_VOLATILE);
        let tail_len = tail.map_or(self.backing.written_len(), |content| content.bytes().len()) as u64;
        let (missing, lost) = (self.missing().cloned().unwrap_or_default(), self.lost.seqs.clone());
        let (index, side) = (self.to_index(), self.side.to_mark(self.last.seq));
        Ok(Mark { index, tail_len, side, erasing, missing, lost, replica })
    }

    /// Takes the outcome of a mark; returns the length of its file. [`BlockStore::maintain`] may have work afterwards.
    ///
    /// # Errors
    /// The blocks could not be synced, which poisons the store. Or the file could not be written: then the mark before still
    /// counts, and another one can be started.
    pub fn handle_marked(&mut self, outcome: MarkOutcome) -> Result<u64> {
        self.ledger.set_syncing(false);
        let marks = self.marks.get_or_insert_default();
        let making = marks.making.take();
        match outcome.0 {
            Ok(len) => {
                marks.durable = making;
                self.backing.rest();
                Ok(len)
            }
            Err(MarkFailure::File(error)) => Err(error),
            Err(MarkFailure::Blocks(error)) => {
                self.ledger.poison(error.to_string());
                Err(error.into())
            }
        }
    }

    /// How many blocks upkeep could remove or rewrite after another mark.
    pub fn blocks_awaiting_mark(&self) -> usize {
        let Some(marks) = self.marks.as_ref().filter(|_| !B::IS_VOLATILE) else { return 0 };
        let is_after = |position: &Position| marks.durable.as_ref().is_none_or(|marked| marked.position < *position);
        let is_listed = |number| marks.durable.as_ref().is_some_and(|marked| marked.rewriting.contains_key(number));
        let dead = self.debts.doomed.iter().filter(|doomed| is_after(&doomed.position)).count();
        let erasing = marks.erasing.iter().filter(|(number, position)| is_after(position) || !is_listed(*number));
        let full = self.blocks.iter().take(self.blocks.len() - 1);
        dead + erasing.count() + full.filter(|block| is_mostly_dead(block) && !is_listed(&block.number)).count()
    }

    /// How many of the first blocks upkeep may change.
    pub(super) fn changeable_blocks(&self) -> usize {
        let full = self.blocks.len() - 1;
        let Some(marks) = self.marks.as_ref().filter(|_| !B::IS_VOLATILE) else { return full };
        let last_block = marks.durable.as_ref().map_or(0, |marked| marked.last_block);
        self.blocks.partition_point(|block| block.number < last_block).min(full)
    }

    /// As [`BlockStore::maintain`], but it touches only blocks before the one in which the last durable mark ends, and none
    /// during a transfer or a repair.
    pub(super) fn maintain_marked(&mut self) -> Result<bool> {
        self.flush()?;
        if self.missing().is_some() || self.marks.as_ref().is_some_and(|marks| marks.holds.is_held()) {
            return Ok(false);
        }
        if self.remove_next_dead()? || self.rewrite_next()? {
            return Ok(true);
        }
        let last_block = self.durable_mark().map_or(0, |marked| marked.last_block);
        if let Some(number) = self.debts.unsealed.pop_front_if(|number| *number < last_block) {
            self.seal(number)?;
            return Ok(true);
        }
        Ok(self.reform_next()? || self.drop_next_empty()?)
    }

    fn durable_mark(&mut self) -> Option<&mut Marked> {
        self.marks.as_mut()?.durable.as_mut()
    }

    /// Empties the quarantine if a block has an erased message, which a copy under any number may have too. The copies stay if
    /// messages are lost, because they may be all that is left of those.
    fn erase_copies(&mut self, number: u64) -> Result<()> {
        let is_erasing = self.marks.as_ref().is_some_and(|marks| marks.erasing.contains_key(&number));
        if is_erasing && self.lost.seqs.is_empty() { self.backing.clear_quarantine() } else { Ok(()) }
    }

    /// Removes the file of a block that the last durable mark no longer lists; whether there was one.
    pub(super) fn remove_next_dead(&mut self) -> Result<bool> {
        let Some(position) = self.durable_mark().map(|marked| marked.position) else { return Ok(false) };
        let Some(dead) = self.debts.doomed.front().filter(|doomed| doomed.position <= position) else {
            return Ok(false);
        };
        let number = dead.number;
        self.erase_copies(number)?;
        self.backing.remove_block(number)?;
        self.debts.doomed.pop_front();
        self.marks.get_or_insert_default().erasing.remove(&number);
        Ok(true)
    }

    /// Rewrites a block without what the last durable mark lists as dead; whether one was due. After a failure it waits for the
    /// next mark.
    fn rewrite_next(&mut self) -> Result<bool> {
        let Some(marked) = self.durable_mark() else { return Ok(false) };
        let (position, Some((number, listed))) = (marked.position, marked.rewriting.pop_first()) else {
            return Ok(false);
        };
        // One that has left the books since goes with its file.
        let Ok(index) = self.blocks.binary_search_by_key(&number, |block| block.number) else { return Ok(true) };
        self.ensure_loaded(index)?;
        // No byte is deleted because a checksum is wrong.
        if self.blocks.get(index).is_some_and(|block| !block.is_damaged) {
            self.erase_copies(number)?;
            self.rewrite_block(number, Some(&listed))?;
            self.marks.get_or_insert_default().erasing.retain(|of, erased| *of != number || *erased > position);
        }
        Ok(true)
    }
}
