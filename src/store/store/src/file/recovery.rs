//! [`Recovery`]: reads the blocks that `index.db` does not cover, and builds the catalog from them.
//!
//! A [`StreamScan`] decides which messages are live, and later what is lost. This module only adds what the engine needs beside
//! that, while a block is in memory anyway: its subjects, its expiries and the IDs of its dead records. Several threads read and
//! verify the blocks, and one takes them from the last to the first.

use std::collections::VecDeque;

use store_format::checksum::Hasher;
use store_format::index::Index;
use store_scan::block_scan::Edge;
use store_scan::stream_scan::StreamScan;

use super::backing::FileBacking;
use crate::blocks::{Block, Parsed, RecoveredState, Tally};
use crate::config::StoreConfig;
use crate::error::{Error, Result};
use crate::expiry::{ExpiryQueue, message_ttl};
use crate::per_subject::SubjectIndex;
use crate::removed_ids::RemovedIds;

/// How many blocks are fetched ahead of the one that is verified.
const READ_AHEAD_BLOCKS: usize = 4;

/// The catalog in the making.
#[derive(Debug)]
pub(super) struct Recovery<'a> {
    config: &'a StoreConfig,
    /// A stale index that still holds for the blocks below its last one, which are then not read.
    trusted: Option<&'a Index>,
    /// The blocks so far, ascending.
    blocks: VecDeque<Block>,
    subjects: SubjectIndex,
    expiries: ExpiryQueue,
    /// Whether messages are gone that the trusted index counts on unknown subjects.
    needs_recount: bool,
    /// Whether zeros were cut off the last block in memory, which its file still has.
    has_zero_tail: bool,
    /// `None` without a duplicate window.
    pub(super) removed_ids: Option<Box<RemovedIds>>,
}

/// A block that was read and verified without knowing the others.
#[derive(Debug)]
struct VerifiedBlock {
    parsed: Parsed,
    /// All of its messages by subject; `None` if the trusted index has counted some of them.
    tally: Option<Tally>,
}

impl<'a> Recovery<'a> {
    pub(super) fn new(
        config: &'a StoreConfig,
        trusted: Option<&'a Index>,
        removed_ids: Option<Box<RemovedIds>>,
    ) -> Self {
        Self {
            config,
            trusted,
            blocks: VecDeque::new(),
            subjects: trusted.map(SubjectIndex::from_index).unwrap_or_default(),
            expiries: ExpiryQueue::default(),
            needs_recount: false,
            has_zero_tail: false,
            removed_ids,
        }
    }

    /// Reads the blocks, each of them once, and adds them to the scan.
    pub(super) fn read_blocks(&mut self, backing: &FileBacking, scan: &mut StreamScan) -> Result<()> {
        let numbers = scan.numbers().to_vec();
        let last_indexed_block = scan.last_indexed_block();
        let trusted_below = self.trusted.map_or(0, |index| index.last_block);
        let (trusted, unread) = numbers.split_at(numbers.partition_point(|number| *number < trusted_below));
        let descending: Vec<(usize, u64)> = unread.iter().copied().enumerate().rev().collect();
        let verify = |&(place, number): &(usize, u64)| {
            // The device works on the next ones while this one is verified.
            for next in unread.get(place.saturating_sub(READ_AHEAD_BLOCKS)..place).unwrap_or_default() {
                backing.read_block_ahead(*next);
            }
            (number, VerifiedBlock::read(backing, number, last_indexed_block, number != trusted_below))
        };
        disk::work_in_order(backing.disk().workers(), &descending, verify, |(number, verified)| {
            match verified {
                Ok(verified) => {
                    if let Some(buffer) = self.add_block(scan, number, verified) {
                        backing.buffers.give(buffer);
                    }
                }
                // A link that leads nowhere is a missing block.
                Err(Error::Disk(error)) if error.is_not_found() => {
                    scan.set_numbers(scan.numbers().iter().copied().filter(|other| *other != number).collect());
                }
                Err(error) => return Err(error),
            }
            Ok(())
        })?;
        backing.buffers.clear();
        for listed in trusted.iter().rev().filter_map(|number| scan.listed(*number)) {
            self.blocks.push_front(Block::from_index(listed));
        }
        Ok(())
    }

    /// Takes the next lower block. Returns its memory if it is not kept.
    fn add_block(&mut self, scan: &mut StreamScan, number: u64, verified: VerifiedBlock) -> Option<Vec<u8>> {
        let VerifiedBlock { mut parsed, tally } = verified;
        if self.blocks.is_empty() {
            // What is appended next would come after the zeros, where nats-server does not look.
            self.has_zero_tail = parsed.cut_zero_tail();
        }
        scan.add_block(number, &parsed.scan);
        let is_all_live = parsed.scan.messages.is_none_or(|(first, last)| scan.is_none_deleted(first.seq, last.seq));
        let mut block = if is_all_live {
            Block::with_all_live(number, parsed)
        } else {
            Block::from_parsed(number, parsed, Edge::default(), |seq| !scan.is_deleted(seq))
        };
        self.count_subjects(&mut block, tally.filter(|_| is_all_live));
        if self.config.allows_ttl && block.ttls > 0 {
            self.record_expiries(&block);
        }
        if !is_all_live {
            self.collect_removed_ids(&block);
        }
        let unused = if self.blocks.is_empty() { None } else { block.unload() };
        self.blocks.push_front(block);
        unused
    }

    /// Adds the live messages of a block to the subjects. `tally` has counted them if all of its messages are live.
    fn count_subjects(&mut self, block: &mut Block, tally: Option<Tally>) {
        let entry = self.trusted.and_then(|index| index.blocks.last()).filter(|entry| entry.number == block.number);
        if let Some(counted) = entry.map(Block::from_index) {
            self.count_changes(block, &counted);
            block.are_lasts_known = false;
        } else if let Some(content) = &block.content {
            let tally = tally.unwrap_or_else(|| Tally::of_live(block));
            for line in tally.lines(content.bytes()) {
                self.subjects.add_many(line.subject, block.number, line.last_seq, line.count);
            }
        }
    }

    /// Counts what differs from a block as the trusted index has it, which was counted when that was written.
    fn count_changes(&mut self, block: &Block, counted: &Block) {
        let Some(content) = &block.content else { return };
        let mut found = 0;
        for slot in content.slots() {
            let was_live = counted.is_live(slot.seq);
            found += u64::from(was_live);
            let Some(record) = content.record(slot) else { continue };
            match (was_live, block.is_live(slot.seq)) {
                (false, true) => _ = self.subjects.add(record.subject, block.number, slot.seq),
                (true, false) => self.subjects.subtract(record.subject, slot.seq),
                (true, true) | (false, false) => {}
            }
        }
        self.needs_recount |= counted.msgs() != found;
    }

    fn collect_removed_ids(&mut self, block: &Block) {
        let (Some(ids), Some(content)) = (&mut self.removed_ids, &block.content) else { return };
        for slot in content.slots() {
            if !block.is_live(slot.seq) && ids.may_count(slot.seq, block.last) {
                ids.add(content.record(slot).and_then(|record| RemovedIds::id_of(&record)));
            }
        }
    }

    fn record_expiries(&mut self, block: &Block) {
        let Some(content) = &block.content else { return };
        for slot in content.slots().filter(|slot| block.is_live(slot.seq)) {
            let Some(record) = content.record(slot) else { continue };
            if let Some(ttl) = message_ttl(record.headers) {
                self.expiries.insert(slot.seq, record.timestamp + ttl);
            }
        }
    }

    /// The messages that the trusted index lists in blocks that were not read, and that later tombstones have deleted.
    pub(super) fn deleted_since_index(&self, scan: &StreamScan) -> Vec<u64> {
        let Some(index) = self.trusted else { return Vec::new() };
        let unread = || self.blocks.iter().take_while(|block| block.number < index.last_block);
        scan.tombstones().iter().filter(|seq| unread().any(|block| block.is_live(*seq))).collect()
    }

    pub(super) const fn has_zero_tail(&self) -> bool {
        self.has_zero_tail
    }

    /// The state of a stream whose last sequence is `last`. It has no block if there was no file.
    pub(super) fn finish(self, last: Edge) -> RecoveredState {
        let Self { mut blocks, subjects, expiries, needs_recount, .. } = self;
        // Blocks are searched by their last sequences, so those without messages take that of the block before.
        let mut before = Edge::default();
        for block in &mut blocks {
            block.keep_last(before);
            before = block.last;
        }
        if let Some(block) = blocks.back_mut() {
            block.keep_last(last);
        }
        RecoveredState { blocks, last, subjects, expiries, needs_recount }
    }
}

impl VerifiedBlock {
    fn read(backing: &FileBacking, number: u64, last_indexed_block: u64, needs_tally: bool) -> Result<Self> {
        let file = backing.read_whole_block(number)?;
        let hasher = Hasher::for_block(backing.stream(), number);
        let mut tally = needs_tally.then(Tally::default);
        let mut parsed = Parsed::observed(file.plain, &hasher, |bytes, offset, record| {
            if let Some(tally) = &mut tally {
                tally.add(bytes, offset, record.subject.len(), record.seq);
            }
        });
        parsed.has_damaged_form = file.is_damaged;
        if file.is_compressed && file.is_damaged {
            parsed.scan.set_incomplete(backing.block_len(number)?);
        }
        if parsed.scan.has_damaged_end() {
            parsed.scan.count_complete(parsed.content.bytes(), &hasher, backing.block_key(number)?.as_ref());
            parsed.scan.count_unreadable(backing.files(), number, last_indexed_block)?;
        }
        Ok(Self { parsed, tally })
    }
}
