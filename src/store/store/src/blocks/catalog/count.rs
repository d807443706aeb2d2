//! Counting the messages that filters stand for.
//!
//! Most subjects are counted from their totals in the catalog. The rest is counted in the blocks on one side of the first sequence.
//! What such a count has read is kept, for the same filters and, if a block has few subjects, for any.

use std::ops::{ControlFlow, Range};

use store_scan::filter::{Filter, any_matches};

use super::filter_counts::{BlockCount, BlockCounts};
use super::steps::{STEP_LEN, literals};
use super::{Catalog, MessageReader};
use crate::blocks::Backing;
use crate::blocks::subject_counts::SubjectCounts;
use crate::error::Result;
use crate::ledger::Ledger;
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

/// How the matches after a border are counted.
enum Plan {
    Known(u64),
    InBlocks(BlockPlan),
}

struct BlockPlan {
    border: Border,
    /// What the blocks are searched for.
    filters: Vec<Filter>,
    /// The matches on other subjects.
    others: u64,
    /// The blocks that are counted whole. Of that of the border, a part is counted.
    blocks: Range<usize>,
    /// Whether those are before the border, so that their matches are subtracted from the total.
    is_earlier: bool,
}

/// What the totals per subject tell of the matches after a border, in flight or not.
#[derive(Default)]
struct Survey {
    sure: u64,
    /// The subjects that have to be counted in blocks, in order.
    unsure: Vec<(Filter, SubjectShare)>,
}

/// The reads of a count that would take long at once, see [`MessageReader::prepare_count`].
#[derive(Debug)]
pub struct CountSteps {
    filters: Vec<Filter>,
    from: u64,
    /// The numbers of the blocks that are left; `None` before the first step.
    numbers: Option<Range<u64>>,
}

impl CountSteps {
    /// The steps before [`MessageReader::count_matches`] with these arguments.
    pub fn new(filters: Vec<Filter>, from: u64) -> Self {
        Self { filters, from, numbers: None }
    }
}

impl Catalog {
    /// All durable matches, from the totals per subject.
    pub(crate) fn durable_total(&self, filters: &[Filter], ledger: &Ledger) -> u64 {
        let total = match literals(filters) {
            Some(subjects) => subjects.filter_map(|subject| self.subjects.get(subject)).map(|share| share.total).sum(),
            None if filters.iter().any(Filter::is_all) => self.msgs,
            None => self.subjects.total(filters),
        };
        total.saturating_sub(hidden_matches(filters, ledger))
    }
}

/// Matching messages that are not durable yet.
fn hidden_matches(filters: &[Filter], ledger: &Ledger) -> u64 {
    ledger.subjects_in_flight().filter(|subject| any_matches(filters, subject)).count() as u64
}

impl<B: Backing> MessageReader<'_, B> {
    /// How many messages from `from` on the filters stand for.
    pub fn count_matches(&mut self, filters: &[Filter], from: u64) -> Result<u64> {
        let BlockPlan { border, filters, others, blocks, is_earlier } = match self.plan_count(filters, from) {
            Plan::Known(count) => return Ok(count),
            Plan::InBlocks(plan) => plan,
        };
        let to = self.catalog.visible_last(self.ledger);
        let part = if is_earlier { (0, from - 1) } else { (from, to) };
        let found = self.with_counts(&filters, |reader, counts| -> Result<u64> {
            let mut found = 0;
            for index in blocks {
                found += reader.count_block(counts, index, &filters)?;
            }
            // It comes last, so that it is still in memory for the reads that follow.
            Ok(found + reader.count_part(counts, border.index, &filters, part)?)
        })?;
        Ok(others
            + if is_earlier { self.catalog.durable_total(&filters, self.ledger).saturating_sub(found) } else { found })
    }

    /// Whether [`Self::count_matches`] may have to look at more than `subjects_max` subjects, or to read more than one step
    /// does. It looks at no more subjects itself.
    ///
    /// # Errors
    /// None; it reads no block.
    pub fn is_count_costly(&mut self, filters: &[Filter], from: u64, subjects_max: usize) -> Result<bool> {
        if filters.iter().any(Filter::is_all) {
            return Ok(false);
        }
        if self.catalog.subjects.len() > subjects_max {
            let widened = Vec::from_iter(filters.iter().filter_map(Filter::widened));
            let mut seen = 0;
            let visit = |_: &[u8], _| {
                seen += 1;
                if seen > subjects_max { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            };
            if !widened.is_empty() && self.catalog.subjects.try_matching(&widened, visit).is_break() {
                return Ok(true);
            }
        }
        Ok(self.plan_long_count(filters, from).is_some())
    }

    /// Reads the next blocks that a count needs, and keeps what it has found. Returns false, without having read any, once
    /// [`Self::count_matches`] is quick. The store may change between two steps.
    pub fn prepare_count(&mut self, steps: &mut CountSteps) -> Result<bool> {
        if steps.numbers.is_none() {
            let Some(plan) = self.plan_long_count(&steps.filters, steps.from) else { return Ok(false) };
            let number = |index: usize| self.catalog.blocks.get(index).map_or(0, |block| block.number);
            steps.numbers = Some(number(plan.blocks.start)..number(plan.blocks.end - 1) + 1);
            steps.filters = plan.filters;
        }
        let CountSteps { filters, numbers: Some(numbers), .. } = steps else { return Ok(false) };
        let start = self.catalog.blocks.partition_point(|block| block.number < numbers.start);
        let end = self.catalog.blocks.partition_point(|block| block.number < numbers.end);
        self.with_counts(filters, |reader, counts| {
            let mut read_len = 0;
            for index in start..end {
                read_len += reader.count_len(counts, index..index + 1, filters);
                reader.count_block(counts, index, filters)?;
                numbers.start = reader.catalog.blocks.get(index).map_or(numbers.end, |block| block.number + 1);
                if read_len >= STEP_LEN {
                    break;
                }
            }
            Ok(read_len > 0)
        })
    }

    /// Returns the plan of a count that reads more than one step does.
    fn plan_long_count(&mut self, filters: &[Filter], from: u64) -> Option<BlockPlan> {
        if self.catalog.bytes <= STEP_LEN as u64 {
            return None;
        }
        let Plan::InBlocks(plan) = self.plan_count(filters, from) else { return None };
        let len =
            self.with_counts(&plan.filters, |it, counts| it.count_len(counts, plan.blocks.clone(), &plan.filters));
        (len > STEP_LEN).then_some(plan)
    }

    /// Decides how to count. It reads no block.
    fn plan_count(&mut self, filters: &[Filter], from: u64) -> Plan {
        let to = self.catalog.visible_last(self.ledger);
        let Some(index) = self.catalog.block_index(from).filter(|_| from <= to) else { return Plan::Known(0) };
        if filters.is_empty() || filters.iter().any(Filter::is_all) {
            return Plan::Known(self.count_live(from, to));
        }
        let number = self.catalog.blocks.get(index).map_or(0, |block| block.number);
        let later = index + 1..self.catalog.blocks.len();
        let border = Border { index, number, from };
        let whole = |blocks| BlockPlan { border, filters: filters.to_vec(), others: 0, blocks, is_earlier: false };
        if literals(filters).is_none() && self.is_counted_after(filters, index) {
            return Plan::InBlocks(whole(later));
        }
        if from <= self.catalog.first().seq {
            return Plan::Known(self.catalog.durable_total(filters, self.ledger));
        }
        let (plan, span) = match self.survey(filters, border) {
            // What is in flight is after the border.
            Some(Survey { sure, unsure }) if unsure.is_empty() => {
                return Plan::Known(sure.saturating_sub(hidden_matches(filters, self.ledger)));
            }
            Some(Survey { sure, unsure }) => {
                let low = unsure.iter().map(|(_, share)| share.first_block()).min().unwrap_or(number);
                let high = unsure.iter().map(|(_, share)| share.last_block()).max().unwrap_or(number);
                let unsure: Vec<Filter> = unsure.into_iter().map(|(subject, _)| subject).collect();
                let others =
                    (sure + hidden_matches(&unsure, self.ledger)).saturating_sub(hidden_matches(filters, self.ledger));
                (BlockPlan { border, filters: unsure, others, blocks: later, is_earlier: false }, (low, high))
            }
            None => {
                let span = self.catalog.subjects.block_span(filters).unwrap_or((number, number));
                self.with_counts(filters, |reader, counts| reader.record_certain(counts, span, to, false));
                (whole(later), span)
            }
        };
        Plan::InBlocks(self.choose_side(plan, span))
    }

    /// Whether the blocks after one are counted already, so that the subjects need no look. One may have become full since.
    fn is_counted_after(&mut self, filters: &[Filter], index: usize) -> bool {
        let to = self.catalog.visible_last(self.ledger);
        self.with_counts(filters, |reader, counts| {
            let unknown = |counts: &BlockCounts| {
                let later = reader.catalog.blocks.range(index + 1..);
                later.filter(|block| !block.is_empty() && counts.known(block, to).is_none()).count()
            };
            if unknown(counts) > 1 && reader.catalog.subjects.is_covered_by(filters) {
                reader.record_certain(counts, (0, 0), to, true);
            }
            !counts.is_empty() && unknown(counts) <= 1
        })
    }

    /// Looks at the subjects that the filters stand for; `None` if too many need their blocks read.
    fn survey(&self, filters: &[Filter], border: Border) -> Option<Survey> {
        let mut survey = Survey::default();
        let outcome = self.catalog.subjects.try_matching(filters, |subject, share| {
            match border.count_behind(&share) {
                Some(count) => survey.sure += count,
                None => survey.unsure.push((Filter::literally(subject), share)),
            }
            if survey.unsure.len() > UNSURE_MAX { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        outcome.is_continue().then_some(survey)
    }

    /// Takes the side of the border that needs fewer reads. The matches are in the blocks with the numbers `low..=high`.
    fn choose_side(&mut self, plan: BlockPlan, (low, high): (u64, u64)) -> BlockPlan {
        let index = plan.border.index;
        let earlier = self.catalog.blocks.partition_point(|block| block.number < low).min(index)..index;
        let later = index + 1..self.catalog.blocks.partition_point(|block| block.number <= high).max(index + 1);
        let is_earlier_shorter = self.with_counts(&plan.filters, |reader, counts| {
            let len = |blocks: &Range<usize>| (reader.count_len(counts, blocks.clone(), &plan.filters), blocks.len());
            len(&earlier) < len(&later)
        });
        match is_earlier_shorter {
            true => BlockPlan { blocks: earlier, is_earlier: true, ..plan },
            false => BlockPlan { blocks: later, ..plan },
        }
    }

    /// Lends `act` what is known of the blocks for some filters.
    fn with_counts<T>(&mut self, filters: &[Filter], act: impl FnOnce(&mut Self, &mut BlockCounts) -> T) -> T {
        let mut counts = self.catalog.cache.counts.take(filters);
        let acted = act(self, &mut counts);
        self.catalog.cache.counts.put(counts);
        acted
    }

    /// About how many bytes must be read to count the matches of some blocks, without those appended since their last count.
    fn count_len(&self, counts: &BlockCounts, indices: Range<usize>, filters: &[Filter]) -> usize {
        let to = self.catalog.visible_last(self.ledger);
        let is_unknown = |index: &usize| {
            let block = self.catalog.blocks.get(*index);
            block.is_some_and(|block| block.subject_counts().is_none() && counts.known(block, to).is_none())
        };
        indices.filter(is_unknown).map(|index| self.search_len(index, filters)).sum()
    }

    /// Live messages in `from..=to`, which costs by blocks and deletions.
    fn count_live(&self, from: u64, to: u64) -> u64 {
        let start = self.catalog.block_index(from).unwrap_or(self.catalog.blocks.len());
        let blocks = self.catalog.blocks.iter().skip(start).take_while(|block| block.first.seq <= to);
        blocks.map(|block| block.msgs_between(from, to)).sum()
    }

    /// Counts the matches in `range` of a block by its map; `None` if the block has to be in memory for that.
    fn count_listed(&mut self, index: usize, filters: &[Filter], range: (u64, u64)) -> Result<Option<u64>> {
        Ok(self.list(index, filters, range)?.map(|seqs| seqs.len() as u64))
    }

    /// Brings a block into memory for [`Self::scan`].
    fn load_for_count(&mut self, index: usize, filters: &[Filter]) -> Result<()> {
        if literals(filters).is_some() { self.ensure_indexed(index) } else { self.ensure_loaded(index) }
    }

    /// Lets a full block that is in memory keep its counts by subject, while those of all blocks fit half of the cache.
    fn keep_subject_counts(&mut self, index: usize) {
        let to = self.catalog.visible_last(self.ledger);
        let kept = self.catalog.blocks.iter().filter_map(|block| block.counted.as_deref());
        let has_room = kept.map(SubjectCounts::memory_len).sum::<usize>() < self.cache_len_max() / 2;
        if has_room
            && index < self.catalog.last_index()
            && let Some(block) = self.catalog.blocks.get_mut(index).filter(|block| block.last.seq <= to)
        {
            block.counted = SubjectCounts::of(block).map(Box::new);
        }
    }

    /// Matches in `from..=to` of a block whose content is in memory.
    fn scan(&self, index: usize, filters: &[Filter], (from, to): (u64, u64)) -> u64 {
        let Some(block) = self.catalog.blocks.get(index) else { return 0 };
        let Some(content) = &block.content else { return 0 };
        let count = |filters| content.matches(filters, (from.max(block.first.seq), to), &block.deleted).count() as u64;
        if literals(filters).is_some() { filters.chunks(1).map(count).sum() } else { count(filters) }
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

    /// Counts the durable matches of a block, or those that came since that was done.
    fn count_block(&mut self, counts: &mut BlockCounts, index: usize, filters: &[Filter]) -> Result<u64> {
        if let Some(matches) = self.known_matches(counts, index, filters) {
            return Ok(matches);
        }
        let to = self.catalog.visible_last(self.ledger);
        let listed = self.count_listed(index, filters, (0, to))?;
        if listed.is_none() {
            self.load_for_count(index, filters)?;
            self.keep_subject_counts(index);
        }
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(0) };
        let last = block.last.seq.min(to);
        // What reading has shown to be lost is not counted again by half.
        let known = counts.known(block, to).filter(|_| listed.is_none()).unwrap_or_else(|| BlockCount::none(block));
        let matches = listed
            .or_else(|| Some(block.subject_counts()?.matches(filters)))
            .unwrap_or_else(|| known.matches + self.scan(index, filters, (known.last + 1, last)));
        counts
            .note(block, BlockCount { first: known.first, last, msgs: block.msgs_between(known.first, last), matches });
        Ok(matches)
    }

    /// The durable matches of a block, if they are known without reading it.
    fn known_matches(&self, counts: &BlockCounts, index: usize, filters: &[Filter]) -> Option<u64> {
        let to = self.catalog.visible_last(self.ledger);
        let Some(block) = self.catalog.blocks.get(index).filter(|block| !block.is_empty() && block.first.seq <= to)
        else {
            return Some(0);
        };
        let known = counts.known(block, to).filter(|known| known.last == block.last.seq.min(to));
        known.map(|known| known.matches).or_else(|| Some(block.subject_counts()?.matches(filters)))
    }

    /// Matches in a part of a block, all of which is durable.
    fn count_part(&mut self, counts: &BlockCounts, index: usize, filters: &[Filter], part: (u64, u64)) -> Result<u64> {
        let to = self.catalog.visible_last(self.ledger);
        let Some(block) = self.catalog.blocks.get(index) else { return Ok(0) };
        match self.known_matches(counts, index, filters) {
            Some(0) => return Ok(0),
            Some(matches) if matches == block.msgs_between(0, to) => return Ok(block.msgs_between(part.0, part.1)),
            Some(_) | None => {}
        }
        if let Some(count) = self.count_listed(index, filters, part)? {
            return Ok(count);
        }
        self.load_for_count(index, filters)?;
        Ok(self.scan(index, filters, part))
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
