//! [`StreamScan`]: joins the scans of a stream's blocks, and decides which messages are live and which are deleted.
//!
//! A message is live if it has a valid record, and neither a tombstone nor `index.db` says that it is deleted. Blocks are added from
//! the last to the first, because a tombstone is in the same block as its message or in a later one. So the caller knows what is
//! live in a block while it has the bytes, and reads each block once.
//!
//! A stale index still counts: no sequence is used twice, so what was deleted then is deleted now. That matters because limits
//! remove messages without a tombstone. What they removed after the index was written is live here, until a server applies them
//! again.
//!
//! [`StreamScan::conclude`] then decides what is lost.

use std::sync::Arc;

use clock::Timestamp;
use store_format::SequenceSet;
use store_format::high_water::HighWater;
use store_format::index::{Index, IndexBlock};

use crate::block_scan::{BlockScan, DamagedRange, Edge};
use crate::files::StreamFiles;
use crate::index_status::IndexStatus;
use crate::runs::Runs;

/// What the files of a stream say, as far as they have been read.
#[derive(Clone, Debug)]
pub struct StreamScan {
    pub(crate) status: IndexStatus,
    pub(crate) index: Option<Arc<Index>>,
    /// Whether nats-rs has written an index that is stale. Unlike nats-server, it leaves a trace of each block that it removes.
    pub(crate) is_stale_index_ours: bool,
    /// The blocks of such an index that have a stamp, ascending. nats-rs has emptied the others.
    pub(crate) stamped: Vec<u64>,
    pub(crate) high_water: Option<HighWater>,
    /// The blocks that exist, ascending. Those that are never added count as the index lists them.
    pub(crate) numbers: Vec<u64>,
    /// The blocks that were added, descending.
    added: Vec<BlockSummary>,
    /// The lowest sequence that has a record in those.
    lowest_added: Option<u64>,
    /// The highest one in those and in the index.
    highest: Edge,
    pub(crate) tombstones: SequenceSet,
}

/// What is kept of a block to decide about losses.
#[derive(Clone, Debug, Default)]
pub(crate) struct BlockSummary {
    pub(crate) number: u64,
    /// Whether nothing is known of it: it was not read, and the index does not list it.
    pub(crate) is_unknown: bool,
    /// Whether it was read, and has neither records nor damage.
    pub(crate) is_blank: bool,
    pub(crate) is_incomplete: bool,
    /// The lowest and the highest sequence of a record that is not a tombstone.
    pub(crate) records: Option<(u64, u64)>,
    pub(crate) first_time: Option<Timestamp>,
    pub(crate) highest_tombstone: u64,
    /// The highest sequence of any record.
    pub(crate) highest: Edge,
    /// Whether a message in it is live. Only known if there is an index.
    pub(crate) has_live: bool,
    /// The messages that the index lists in it, and that have neither a valid record nor a tombstone.
    pub(crate) absent: Runs,
    pub(crate) damage: Vec<DamagedRange>,
}

impl StreamScan {
    /// Begins with what is known without reading a block. `numbers` are the blocks that exist, ascending.
    pub fn new(
        files: StreamFiles<'_>,
        numbers: Vec<u64>,
        status: IndexStatus,
        index: Option<Arc<Index>>,
        high_water: Option<HighWater>,
    ) -> Self {
        let stamps = matches!(status, IndexStatus::Stale(_)).then(|| files.stamps_of_index()).flatten();
        Self {
            is_stale_index_ours: stamps.is_some(),
            stamped: stamps.iter().flatten().map(|stamp| stamp.number).collect(),
            highest: index.as_ref().map_or_else(Edge::default, |it| Edge { seq: it.last_seq, time: it.last_time }),
            status,
            index,
            high_water,
            numbers,
            added: Vec::new(),
            lowest_added: None,
            tombstones: SequenceSet::new(),
        }
    }

    pub const fn status(&self) -> &IndexStatus {
        &self.status
    }

    pub fn index_fits(&self) -> bool {
        self.status == IndexStatus::Fits
    }

    /// The index, also one that is stale.
    pub fn index(&self) -> Option<&Index> {
        self.index.as_deref()
    }

    /// The block with which the index ends; 0 without one.
    pub fn last_indexed_block(&self) -> u64 {
        self.index().map_or(0, |index| index.last_block)
    }

    /// The index's entry for a block.
    pub fn listed(&self, number: u64) -> Option<&IndexBlock> {
        let blocks = &self.index()?.blocks;
        blocks.get(blocks.binary_search_by_key(&number, |block| block.number).ok()?)
    }

    /// The blocks that exist, ascending.
    pub fn numbers(&self) -> &[u64] {
        &self.numbers
    }

    /// Corrects which blocks exist.
    pub fn set_numbers(&mut self, numbers: Vec<u64>) {
        self.numbers = numbers;
    }

    /// The sequences that the tombstones of the added blocks delete.
    pub const fn tombstones(&self) -> &SequenceSet {
        &self.tombstones
    }

    /// Adds the next lower block. Afterwards, [`StreamScan::is_deleted`] is final for its messages.
    pub fn add_block(&mut self, number: u64, block: &BlockScan) {
        let mut highest = block.highest.unwrap_or_default();
        let mut highest_tombstone = 0;
        // A tombstone cannot delete a message of a later block: that one was stored after it.
        let next_record = self.lowest_added.unwrap_or(u64::MAX);
        for tombstone in block.tombstones.iter().filter(|tombstone| tombstone.seq < next_record) {
            self.tombstones.insert(tombstone.seq);
            highest_tombstone = highest_tombstone.max(tombstone.seq);
            highest.raise_to(*tombstone);
        }
        self.highest.raise_to(highest);
        self.lowest_added = block.lowest.or(self.lowest_added);
        // An index may list a block that never had a message as one from 0 to 0.
        let absent =
            self.listed(number).map(|listed| block.absent(listed.first_seq.max(1), listed.last_seq, &listed.deleted));
        let is_any_live =
            || block.present().iter().any(|(first, last)| (first..=last).any(|seq| !self.is_deleted(seq)));
        let summary = BlockSummary {
            number,
            is_unknown: false,
            is_blank: block.records == 0 && block.damage.is_empty(),
            is_incomplete: block.is_incomplete,
            records: block.lowest.zip(block.highest.map(|highest| highest.seq)),
            first_time: block.messages.map(|(first, _)| first.time),
            highest_tombstone,
            highest,
            has_live: self.index.is_some() && is_any_live(),
            absent: absent.unwrap_or_default().without(&self.tombstones),
            damage: block.damage.clone(),
        };
        self.added.push(summary);
    }

    /// Whether a tombstone or the index says that a sequence is deleted.
    #[inline]
    pub fn is_deleted(&self, seq: u64) -> bool {
        if self.tombstones.contains(seq) {
            return true;
        }
        let Some(index) = self.index().filter(|index| seq <= index.last_seq) else { return false };
        let at = index.blocks.partition_point(|block| block.last_seq < seq);
        index.blocks.get(at).is_none_or(|block| seq < block.first_seq || block.deleted.contains(seq))
    }

    /// The sequence below which a purge was removing all messages; 0 if there was none.
    ///
    /// A purge removes whole files without tombstones, and a crash may leave some of them. So it first announces itself in the
    /// high-water mark. A start finishes it, and the tools do not show these messages.
    pub fn purging_below(&self) -> u64 {
        let mark = self.high_water.as_ref().filter(|mark| mark.counts_for(self.highest.seq, self.highest.time));
        mark.map_or(0, |mark| mark.purging_below)
    }

    /// Whether nothing from `first` to `last` is deleted, which saves asking for each message. It may return false without need.
    pub fn is_none_deleted(&self, first: u64, last: u64) -> bool {
        if !self.tombstones.is_disjoint(first, last) {
            return false;
        }
        let Some(index) = self.index().filter(|index| first <= index.last_seq) else { return true };
        let at = index.blocks.partition_point(|block| block.last_seq < first);
        index.blocks.get(at).is_some_and(|block| {
            block.first_seq <= first && last.min(index.last_seq) <= block.last_seq && block.deleted.is_empty()
        })
    }

    /// All blocks that exist, ascending.
    pub(crate) fn summaries(&self) -> Vec<BlockSummary> {
        let mut added = self.added.iter().rev().peekable();
        let summary = |number: &u64| match (added.next_if(|block| block.number == *number), self.listed(*number)) {
            (Some(block), _) => block.clone(),
            (None, Some(listed)) => BlockSummary {
                number: *number,
                records: (listed.msgs() > 0).then_some((listed.first_seq, listed.last_seq)),
                first_time: (listed.msgs() > 0).then_some(listed.first_time),
                highest: Edge { seq: listed.last_seq, time: listed.last_time },
                has_live: listed.msgs() > 0,
                ..BlockSummary::default()
            },
            (None, None) => BlockSummary { number: *number, is_unknown: true, ..BlockSummary::default() },
        };
        self.numbers.iter().map(summary).collect()
    }
}
