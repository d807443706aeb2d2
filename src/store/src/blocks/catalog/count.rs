//! Counting the messages that filters stand for.
//!
//! Most subjects are counted from their totals in the catalog. The rest is counted per block: a single subject by the
//! hashes of the block's subjects, many subjects once for each block and set of filters.

use std::ops::{ControlFlow, Range};

use store_scan::filter::{Filter, any_matches};

use super::MessageReader;
use super::filter_counts::{BlockCount, BlockCounts};
use crate::blocks::Backing;
use crate::error::Result;
use crate::per_subject::SubjectShare;
use crate::state::FilteredState;

/// At most this many subjects are counted one by one.
const UNSURE_MAX: usize = 64;

/// Where counting begins.
#[derive(Clone, Copy, Debug)]
struct Border {
    /// The block of the sequence.
    index: usize,
    number: u64,
    from: u64,
}

impl Border {
    /// How many of a subject's messages are after the border, in flight or not; `None` if blocks must be read for it.
    fn count_behind(&self, share: &SubjectShare) -> Option<u64> {
        let is_last_known = share.last_seq != 0;
        if share.first_block() > self.number {
            Some(share.total)
        } else if share.last_block() < self.number || (is_last_known && share.last_seq < self.from) {
            Some(0)
        } else {
            // The only one is the last one.
            (is_last_known && share.total == 1).then_some(1)
        }
    }
}

impl<B: Backing> MessageReader<'_, B> {
    /// How many messages from `from` on the filters stand for.
    pub fn count_matches(&mut self, filters: &[Filter], from: u64) -> Result<u64> {
        let to = self.catalog.visible_last(self.ledger);
        if from > to {
            return Ok(0);
        }
        if filters.is_empty() || filters.iter().any(Filter::is_all) {
            return Ok(self.count_live(from, to));
        }
        let Some(index) = self.catalog.block_index(from) else { return Ok(0) };
        let number = self.catalog.blocks.get(index).map_or(0, |block| block.number);
        let border = Border { index, number, from };
        if let [only] = filters
            && only.literal().is_some()
        {
            return self.count_by_subjects(filters, border).map(Option::unwrap_or_default);
        }
        let mut counts = self.catalog.cache.counts.take(filters);
        let count = self.count_with(&mut counts, filters, border, to);
        self.catalog.cache.counts.put(counts);
        count
    }

    /// Whether [`Self::count_matches`] may have to look at more than `subjects_max` subjects. It looks at no more itself.
    ///
    /// # Errors
    /// None; it reads no block.
    pub fn is_count_costly(&mut self, filters: &[Filter], subjects_max: usize) -> Result<bool> {
        if self.catalog.subjects.len() <= subjects_max || filters.iter().any(Filter::is_all) {
            return Ok(false);
        }
        let widened = Vec::from_iter(filters.iter().filter_map(Filter::widened));
        let mut seen = 0;
        let visit = |_: &[u8], _| {
            seen += 1;
            if seen > subjects_max { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        };
        Ok(!widened.is_empty() && self.catalog.subjects.try_matching(&widened, visit).is_break())
    }

    /// Durable matches behind a border for filters that may stand for many subjects.
    fn count_with(&mut self, counts: &mut BlockCounts, filters: &[Filter], border: Border, to: u64) -> Result<u64> {
        let Border { index, from, .. } = border;
        let len = self.catalog.blocks.len();
        let first = self.catalog.first().seq;
        if self.count_unknown(counts, index + 1..len, to) > 1 && self.catalog.subjects.is_covered_by(filters) {
            self.record_certain(counts, (0, 0), to, true);
        }
        // A block that is full since the last time is not worth a look at the subjects.
        if !counts.is_empty() && self.count_unknown(counts, index + 1..len, to) <= 1 {
            return self.count_above(counts, filters, border, to);
        }
        if from <= first {
            return Ok(self.catalog.subjects.total(filters).saturating_sub(self.hidden_matches(filters)));
        }
        if let Some(count) = self.count_by_subjects(filters, border)? {
            return Ok(count);
        }
        let span = self.catalog.subjects.block_span(filters).unwrap_or((1, 0));
        self.record_certain(counts, span, to, false);
        if self.count_unknown(counts, 0..index, to) >= self.count_unknown(counts, index + 1..len, to) {
            return self.count_above(counts, filters, border, to);
        }
        let mut before = self.count_part(counts, index, filters, (0, from - 1), to)?;
        for index in 0..index {
            before += self.count_block(counts, index, filters, to)?.matches;
        }
        Ok((self.catalog.subjects.total(filters) - self.hidden_matches(filters)).saturating_sub(before))
    }

    /// How many blocks must be read to count their matches, not counting messages that were appended since the last
    /// count.
    fn count_unknown(&self, counts: &BlockCounts, indices: Range<usize>, to: u64) -> usize {
        self.catalog
            .blocks
            .range(indices)
            .filter(|block| !block.is_empty() && counts.known(block, to).is_none())
            .count()
    }

    fn count_above(&mut self, counts: &mut BlockCounts, filters: &[Filter], border: Border, to: u64) -> Result<u64> {
        let mut count = self.count_part(counts, border.index, filters, (border.from, to), to)?;
        for index in border.index + 1..self.catalog.blocks.len() {
            count += self.count_block(counts, index, filters, to)?.matches;
        }
        Ok(count)
    }

    /// Counts durable matches after a border from the totals per subject; `None` if too many subjects need their blocks
    /// read.
    fn count_by_subjects(&mut self, filters: &[Filter], border: Border) -> Result<Option<u64>> {
        let mut sure = 0;
        let mut unsure = Vec::new();
        let is_before_all = border.from <= self.catalog.first().seq;
        let outcome = self.catalog.subjects.try_matching(filters, |subject, share| {
            match border.count_behind(&share).or(is_before_all.then_some(share.total)) {
                Some(count) => sure += count,
                None => unsure.push((subject.to_vec(), share)),
            }
            if unsure.len() > UNSURE_MAX { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        if outcome.is_break() {
            return Ok(None);
        }
        for (subject, share) in unsure {
            sure += self.count_on(&subject, share, border)?;
        }
        // What is in flight is behind the border.
        Ok(Some(sure.saturating_sub(self.hidden_matches(filters))))
    }

    /// Live messages in `from..=to`, which costs by blocks and deletions.
    fn count_live(&self, from: u64, to: u64) -> u64 {
        let start = self.catalog.block_index(from).unwrap_or(self.catalog.blocks.len());
        let blocks = self.catalog.blocks.iter().skip(start).take_while(|block| block.first.seq <= to);
        blocks.map(|block| block.msgs_between(from, to)).sum()
    }

    /// How many messages of a subject are behind a border, in flight or not: counted in the blocks on the shorter side of it.
    fn count_on(&mut self, subject: &[u8], share: SubjectShare, border: Border) -> Result<u64> {
        let Border { index, number, from } = border;
        if number.saturating_sub(share.first_block()) < share.last_block().saturating_sub(number) {
            let start = self.catalog.blocks.partition_point(|block| block.number < share.first_block());
            let before = self.count_on_in(subject, start..index + 1, (0, from - 1))?;
            Ok(share.total.saturating_sub(before))
        } else {
            let end = self.catalog.blocks.partition_point(|block| block.number <= share.last_block());
            self.count_on_in(subject, index..end, (from, u64::MAX))
        }
    }

    fn count_on_in(&mut self, subject: &[u8], indices: Range<usize>, range: (u64, u64)) -> Result<u64> {
        let filter = [Filter::literally(subject)];
        let mut count = 0;
        for index in indices {
            if self.catalog.blocks.get(index).is_none_or(|block| block.is_empty()) {
                continue;
            }
            count += match self.count_alone(index, subject, range)? {
                Some(count) => count,
                None => {
                    self.ensure_indexed(index)?;
                    self.scan(index, &filter, range)
                }
            };
        }
        Ok(count)
    }

    /// Matches in `from..=to` of a block whose content is in memory.
    fn scan(&self, index: usize, filters: &[Filter], (from, to): (u64, u64)) -> u64 {
        let Some(block) = self.catalog.blocks.get(index) else { return 0 };
        let Some(content) = &block.content else { return 0 };
        content.matches(filters, (from.max(block.first.seq), to), &block.deleted).count() as u64
    }

    /// Records the counts that need no read: none outside the span of the subjects, or all if every subject matches.
    fn record_certain(&self, counts: &mut BlockCounts, (low, high): (u64, u64), to: u64, is_everything: bool) {
        for block in self.catalog.blocks.iter().filter(|block| !block.is_empty() && block.first.seq <= to) {
            if is_everything || block.number < low || block.number > high {
                let first = block.first.seq;
                let last = block.last.seq.min(to);
                let msgs = block.msgs_between(first, last);
                let matches = if is_everything { msgs } else { 0 };
                counts.note(block, BlockCount { first, last, msgs, matches });
            }
        }
    }

    /// Counts the matches of a block up to sequence `to`, or those that came since that was done.
    fn count_block(
        &mut self,
        counts: &mut BlockCounts,
        index: usize,
        filters: &[Filter],
        to: u64,
    ) -> Result<BlockCount> {
        let Some(block) = self.catalog.blocks.get(index).filter(|block| !block.is_empty() && block.first.seq <= to)
        else {
            return Ok(BlockCount::default());
        };
        let last = block.last.seq.min(to);
        let known = counts.known(block, to);
        if let Some(known) = known.filter(|known| known.last == last) {
            return Ok(known);
        }
        self.ensure_loaded(index)?;
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(BlockCount::default()) };
        // What reading has shown to be lost is not counted again by half.
        let known = counts.known(block, to).unwrap_or_else(|| BlockCount::none(block));
        let matches = known.matches + self.scan(index, filters, (known.last + 1, last));
        let count = BlockCount { first: known.first, last, msgs: block.msgs_between(known.first, last), matches };
        counts.note(block, count);
        Ok(count)
    }

    /// Matches in a part of a block; `to` is the last durable sequence.
    fn count_part(
        &mut self,
        counts: &mut BlockCounts,
        index: usize,
        filters: &[Filter],
        (from, until): (u64, u64),
        to: u64,
    ) -> Result<u64> {
        let known = self.catalog.blocks.get(index).and_then(|block| counts.known(block, to));
        if let (Some(known), Some(block)) = (known, self.catalog.blocks.get(index))
            && known.last == block.last.seq.min(to)
        {
            if known.matches == 0 {
                return Ok(0);
            }
            if known.matches == known.msgs {
                return Ok(block.msgs_between(from, until));
            }
        }
        self.ensure_loaded(index)?;
        Ok(self.scan(index, filters, (from, until)))
    }

    /// Matching messages that are not durable yet.
    fn hidden_matches(&self, filters: &[Filter]) -> u64 {
        let hidden = self.ledger.iter_in_flight().filter(|message| {
            self.catalog.subject_in_flight(message.seq).is_some_and(|subject| any_matches(filters, subject))
        });
        hidden.count() as u64
    }

    /// How many subjects that the filters stand for have their last message at `from` or later.
    pub fn count_last_per_subject(&mut self, filters: &[Filter], from: u64) -> Result<u64> {
        let mut count = 0;
        let mut unsure = Vec::new();
        let visible_last = self.catalog.visible_last(self.ledger);
        self.catalog.subjects.for_matching(filters, |subject, share| {
            if share.last_seq == 0 || share.last_seq > visible_last {
                unsure.push(subject.to_vec());
            } else if share.last_seq >= from {
                count += 1;
            }
        });
        for subject in unsure {
            count += u64::from(self.last_on(&subject)?.is_some_and(|seq| seq >= from));
        }
        Ok(count)
    }

    /// How many messages from `from` on the filters stand for, and the first and last of them.
    pub fn filtered_state(&mut self, filters: &[Filter], from: u64) -> Result<FilteredState> {
        let Some(first_seq) = self.next_match(filters, from)? else { return Ok(FilteredState::default()) };
        let msgs = self.count_matches(filters, from)?;
        let last_seq = self.previous_match(filters, u64::MAX)?.unwrap_or(first_seq);
        Ok(FilteredState { msgs, first_seq, last_seq })
    }
}
