//! [`FilterCounts`]: how many messages of each block filters stand for, as far as that was counted before.
//!
//! Each new consumer needs the number of messages that its filters match, and wildcards could make the store read half
//! of its blocks each time. Only the first count of a filter pays that price, because the counts follow removals.

use std::collections::{BTreeMap, VecDeque};

use store_scan::filter::{Filter, any_matches};

use crate::blocks::Block;

/// At most so many sets of filters are remembered.
const FILTERS_MAX: usize = 8;
/// At most so many blocks, over all filters but the ones that were counted last.
const BLOCKS_MAX: usize = 1 << 15;

/// The counts of the filters that were counted last, the latest behind.
#[derive(Debug, Default)]
pub(super) struct FilterCounts {
    recent: VecDeque<BlockCounts>,
}

/// The counts of one set of filters.
#[derive(Debug, Default)]
pub(super) struct BlockCounts {
    filters: Vec<Filter>,
    by_block: BTreeMap<u64, BlockCount>,
}

/// What was counted in one block.
///
/// Messages only ever go from what a block holds already, so this is good for as long as there are as many.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct BlockCount {
    /// The sequences that were looked at.
    pub(super) first: u64,
    pub(super) last: u64,
    /// Live messages then.
    pub(super) msgs: u64,
    /// How many of them match.
    pub(super) matches: u64,
}

impl BlockCount {
    /// A count that vouches for nothing.
    pub(super) fn none(block: &Block) -> Self {
        Self { first: block.first.seq, last: block.first.seq - 1, msgs: 0, matches: 0 }
    }
}

impl FilterCounts {
    /// Takes out what is known of some filters. It has to be given back by [`FilterCounts::put`].
    pub(super) fn take(&mut self, filters: &[Filter]) -> BlockCounts {
        let known = self.recent.iter().position(|counts| counts.filters == filters);
        let fresh = || BlockCounts { filters: filters.to_vec(), by_block: BTreeMap::new() };
        known.and_then(|place| self.recent.remove(place)).unwrap_or_else(fresh)
    }

    pub(super) fn put(&mut self, counts: BlockCounts) {
        if counts.is_empty() {
            return;
        }
        let mut blocks: usize = self.recent.iter().map(|counts| counts.by_block.len()).sum();
        while let Some(oldest) = self.recent.front()
            && (blocks > BLOCKS_MAX || self.recent.len() >= FILTERS_MAX)
        {
            blocks -= oldest.by_block.len();
            self.recent.pop_front();
        }
        self.recent.push_back(counts);
    }

    /// Subtracts a message that has left a block, so that the block need not be counted again.
    pub(super) fn strike(&mut self, number: u64, seq: u64, subject: &[u8]) {
        for counts in &mut self.recent {
            if let Some(count) = counts.by_block.get_mut(&number).filter(|it| (it.first..=it.last).contains(&seq)) {
                count.msgs = count.msgs.saturating_sub(1);
                count.matches = count.matches.saturating_sub(u64::from(any_matches(&counts.filters, subject)));
            }
        }
    }

    pub(super) fn clear(&mut self) {
        self.recent.clear();
    }
}

impl BlockCounts {
    /// What is known of a block's messages up to sequence `to`, though the last of them may have come since.
    pub(super) fn known(&self, block: &Block, to: u64) -> Option<BlockCount> {
        let known = self.by_block.get(&block.number).copied()?;
        (known.last <= to && block.msgs_between(known.first, known.last) == known.msgs).then_some(known)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_block.is_empty()
    }

    pub(super) fn note(&mut self, block: &Block, count: BlockCount) {
        debug_assert!(count.matches <= count.msgs);
        self.by_block.insert(block.number, count);
    }
}
