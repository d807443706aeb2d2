//! Searches and purges in steps. The owner of a store takes no messages during a call, so one step reads about one block.

use store_format::block_map::LISTED_MAX;
use store_format::record::RECORD_LEN_MIN;
use store_scan::filter::Filter;

use super::wanted::Wanted;
use super::{Catalog, MessageReader};
use crate::blocks::{Backing, Block};
use crate::error::Result;
use crate::message::StoredMessage;

/// A step begins no further block after reading this many bytes. They take about 10 ms if they are compressed.
pub const STEP_LEN: usize = 4 << 20;

/// Looking up a subject in a map takes about as long as this many bytes of a whole block.
const LOOKUP_LEN: usize = 16 << 10;

/// More subjects are not looked up one by one.
pub(super) const LOOKUPS_MAX: usize = 16;
/// The purges that may take their steps at the same time without reading blocks twice.
const PURGES_MAX: usize = 8;

/// The result of one step of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Searched {
    Found,
    /// There is no match before this sequence, and the search continues there.
    Before(u64),
    /// There is no match.
    Nothing,
}

/// For the filters of the latest purges, the sequence before which they have no match. The blocks of a subject are known only
/// roughly, so each step of a purge would otherwise read the blocks of all earlier steps again.
#[derive(Debug, Default)]
pub(super) struct PurgedPrefixes(Vec<(Filter, u64)>);

impl Catalog {
    /// Returns the sequence from which on a purge has to look for matches.
    pub(crate) fn purge_start(&self, filter: &Filter) -> u64 {
        self.cache.purged.0.iter().find(|(purged, _)| purged == filter).map_or(1, |(_, seq)| *seq)
    }

    /// Notes that a filter has no match up to a sequence.
    pub(crate) fn record_purged_to(&mut self, filter: &Filter, to: u64) {
        // A rollup, or a purge that ends with this step, would only displace the others.
        if self.block_index(to).is_none_or(|index| index == self.last_index()) {
            return;
        }
        let start = self.purge_start(filter).max(to + 1);
        let purges = &mut self.cache.purged.0;
        purges.retain(|(purged, _)| purged != filter);
        purges.truncate(PURGES_MAX - 1);
        purges.insert(0, (filter.clone(), start));
    }
}

impl<B: Backing> MessageReader<'_, B> {
    /// As [`MessageReader::load_next_into`], but it gives up after one step.
    pub fn load_next_in_step(
        &mut self,
        filters: &[Filter],
        from: u64,
        message: &mut StoredMessage,
    ) -> Result<Searched> {
        // A reader of all subjects mostly needs no search.
        if filters.is_empty() && self.catalog.memory_end(from).is_some() && self.load_seq_into(from, message)? {
            return Ok(Searched::Found);
        }
        let to = self.catalog.visible_last(self.ledger);
        let mut next = self.catalog.first_block_with(filters, from, to);
        let mut read_len = 0;
        while let Some(index) = next {
            let Some(block) = self.catalog.blocks.get(index) else { break };
            if read_len >= STEP_LEN {
                return Ok(Searched::Before(block.first.seq));
            }
            // The rest of the block in which the last match was does not count, or every reader would pause at its end.
            let is_new = block.first.seq >= from;
            let is_whole = block.content.is_some();
            // Several literal filters are not looked up one by one in a whole block.
            let whole_len = if is_new && is_whole {
                self.search_len(index, if filters.len() == 1 { filters } else { &[] })
            } else {
                0
            };
            let before = self.catalog.memory.read_len;
            if let Some(seq) = self.first_match_in(index, filters, from, to)? {
                // Reading it may show that it is damaged.
                return Ok(if self.load_seq_into(seq, message)? { Searched::Found } else { Searched::Before(seq + 1) });
            }
            // Only now is it known whether the block has a map.
            let searched_len = if is_new && !is_whole { self.search_len(index, filters) } else { whole_len };
            read_len += searched_len.max((self.catalog.memory.read_len - before) as usize);
            next = self.catalog.next_block_with(filters, index + 1, to);
        }
        Ok(Searched::Nothing)
    }

    /// Returns the last sequence of the next step of a purge that has come to `from`, which is 0 at first. The caller purges up to
    /// there, which reads about one block and removes at most `msgs_max` messages. `None` if the rest is one step.
    ///
    /// A disk without room for all tombstones gets no steps: [`crate::BlockStore::purge_on_request`] then removes all or nothing.
    pub fn purge_step_end(&mut self, filter: &Filter, from: u64, msgs_max: u64) -> Result<Option<u64>> {
        let expansion = self.catalog.expand(std::slice::from_ref(filter), u64::MAX, Wanted::All, B::IS_VOLATILE);
        let matches = expansion.map(|expansion| expansion.msgs);
        let has_room = || {
            // Without a filter, whole blocks go, and need none.
            let count =
                if filter.is_all() { 0 } else { self.catalog.durable_total(std::slice::from_ref(filter), self.ledger) };
            self.backing.check_room(tombstones_len(count)).is_ok()
        };
        Ok(self.step_end(filter, matches, from, msgs_max).filter(|_| from > 0 || B::IS_VOLATILE || has_room()))
    }

    /// `matches` is the most that a wildcard removes, if that is known.
    fn step_end(&self, filter: &Filter, mut matches: Option<u64>, from: u64, msgs_max: u64) -> Option<u64> {
        let filters = std::slice::from_ref(filter);
        if let Some(subject) = filter.literal() {
            matches = Some(self.catalog.subjects.get(subject).filter(|share| share.only_seq().is_none())?.total);
        }
        let mut msgs_left = if matches.is_some_and(|matches| matches <= msgs_max) { u64::MAX } else { msgs_max.max(1) };
        let mut index = self.catalog.first_block_with(filters, from, u64::MAX)?;
        let mut read_len = 0;
        loop {
            let block = self.catalog.blocks.get(index)?;
            let start = from.max(block.first.seq);
            let msgs = block.msgs_between(start, u64::MAX);
            // A step that could take whole blocks ends with one: their files then go without tombstones.
            if read_len >= STEP_LEN || (msgs > msgs_left && msgs_left < msgs_max) {
                return Some(start - 1);
            }
            if msgs > msgs_left {
                return Some(start + msgs_left - 1);
            }
            msgs_left -= msgs;
            read_len += self.search_len(index, filters);
            index = self.catalog.next_block_with(filters, index + 1, u64::MAX)?;
        }
    }

    /// Returns about how many bytes a search has to read of a block.
    pub(super) fn search_len(&self, index: usize, filters: &[Filter]) -> usize {
        let Some(block) = self.catalog.blocks.get(index).filter(|block| !block.is_empty()) else { return 0 };
        let whole_len = block.raw_len.unwrap_or(self.config.block_len);
        let expansion = self.catalog.known_expansion(filters, block.last.seq);
        let Some(expansion) = expansion.filter(|it| it.is_quicker_in(block, Wanted::All, B::IS_VOLATILE)) else {
            return self.lookup_len(block, filters, whole_len);
        };
        let subjects = expansion.subjects_in(block.number, block.first.seq);
        let mut len: usize =
            subjects.map(|(subject, _)| self.lookup_len(block, std::slice::from_ref(subject), whole_len)).sum();
        if block.content.is_none() {
            // A single message needs no search, but it is read or removed.
            let singles = expansion.singles_in((block.first.seq, block.last.seq)).len();
            let message_len = (block.bytes / block.msgs()) as usize;
            len += singles * if block.is_mapped { message_len.max(LOOKUP_LEN) } else { whole_len };
        }
        len.min(whole_len)
    }

    /// As [`Self::search_len`], for filters that are not expanded.
    fn lookup_len(&self, block: &Block, filters: &[Filter], whole_len: usize) -> usize {
        let Some(mut subjects) = literals(filters) else { return whole_len };
        if block.content.as_ref().is_some_and(|content| content.is_indexed()) {
            return 0;
        }
        // A subject with more messages may be too frequent in this block to be listed.
        let is_rare = |subject| self.catalog.subjects.get(subject).is_none_or(|share| share.total <= LISTED_MAX as u64);
        let is_listed =
            block.is_mapped && block.content.is_none() && filters.len() <= LOOKUPS_MAX && subjects.all(is_rare);
        if is_listed { whole_len.min(filters.len() * LOOKUP_LEN) } else { whole_len }
    }
}

/// Returns the subjects if the filters are different literal ones, in ascending order. Each can then be looked up by itself.
pub(super) fn literals(filters: &[Filter]) -> Option<impl Iterator<Item = &[u8]>> {
    let are_literals = filters.first()?.literal().is_some() && filters.is_sorted_by(|a, b| a.literal() < b.literal());
    are_literals.then(|| filters.iter().filter_map(Filter::literal))
}

/// The space for the tombstones of this number of messages, and a page that a file system may take beside them.
pub(in crate::blocks) const fn tombstones_len(count: u64) -> u64 {
    count.saturating_mul(RECORD_LEN_MIN as u64).saturating_add(4096)
}
