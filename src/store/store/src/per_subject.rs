//! [`SubjectIndex`]: what a stream holds on each subject.

use std::num::NonZeroU32;
use std::ops::ControlFlow;

use store_format::index::{Index, IndexSubject, SubjectList};
use store_scan::filter::Filter;
use subject::SubjectTree;

/// What a stream holds on one subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SubjectShare {
    pub(crate) total: u64,
    /// The last of them; 0 if that is not known.
    pub(crate) last_seq: u64,
    /// One more than the number. It is never 0, so the tree needs no tag to tell a subject from a node.
    first_block: NonZeroU32,
    last_block: u32,
}

impl SubjectShare {
    pub(crate) fn new(total: u64, first_block: u64, last_block: u64) -> Self {
        Self { total, last_seq: 0, first_block: low(first_block), last_block: high(last_block) }
    }

    /// The only message, if there is one alone and it is known.
    pub(crate) fn only_seq(&self) -> Option<u64> {
        (self.total == 1 && self.last_seq != 0).then_some(self.last_seq)
    }

    /// No block below this one holds any.
    pub(crate) fn first_block(&self) -> u64 {
        u64::from(self.first_block.get() - 1)
    }

    /// No block above this one holds any.
    pub(crate) fn last_block(&self) -> u64 {
        u64::from(self.last_block)
    }
}

/// A lower bound of a block's number, plus one; a number that does not fit has no better one.
fn low(number: u64) -> NonZeroU32 {
    NonZeroU32::MIN.saturating_add(u32::try_from(number).unwrap_or(0))
}

fn high(number: u64) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

/// Live messages by literal subject. Looking up a filter costs by the subjects that begin like a match.
#[derive(Clone, Default)]
pub(crate) struct SubjectIndex {
    shares: SubjectTree<SubjectShare>,
    /// The sum of the subjects' lengths.
    text_len: usize,
    /// How often the last message of a subject has become unknown.
    forgotten: u64,
    /// The most messages that a subject had in the written state, until the limit has been applied.
    highest_loaded: u64,
}

impl SubjectList for SubjectIndex {
    fn count(&self) -> usize {
        self.len()
    }

    fn text_len(&self) -> usize {
        self.text_len
    }

    fn visit(&self, visit: &mut dyn FnMut(IndexSubject<&[u8]>)) {
        self.shares.for_each(|subject, it| {
            visit(IndexSubject {
                subject,
                total: it.total,
                first_block: it.first_block(),
                last_block: it.last_block(),
            });
        });
    }
}

impl std::fmt::Debug for SubjectIndex {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("SubjectIndex").field("len", &self.len()).finish()
    }
}

impl SubjectIndex {
    /// The subjects as `index.db` has them.
    pub(crate) fn from_index(index: &Index) -> Self {
        let mut subjects = Self::default();
        index.subjects.for_each(|it| {
            subjects.highest_loaded = subjects.highest_loaded.max(it.total);
            subjects.set(it.subject, SubjectShare::new(it.total, it.first_block, it.last_block));
        });
        subjects
    }

    pub(crate) fn len(&self) -> usize {
        self.shares.len()
    }

    pub(crate) fn get(&self, subject: &[u8]) -> Option<SubjectShare> {
        self.shares.find(subject).copied()
    }

    pub(crate) fn set(&mut self, subject: &[u8], share: SubjectShare) {
        match self.shares.insert(subject, share) {
            Some(_) => self.forgotten += 1,
            None => self.text_len += subject.len(),
        }
    }

    /// An estimate that fits subjects with a random token. Numbered ones take a quarter less.
    pub(crate) fn memory_len(&self) -> usize {
        64 * self.len() + self.text_len * 3 / 2
    }

    pub(crate) fn forgotten(&self) -> u64 {
        self.forgotten
    }

    /// Counts a message. Returns the last one of its subject until now; 0 if there is none, or it is not known.
    pub(crate) fn add(&mut self, subject: &[u8], block: u64, seq: u64) -> u64 {
        self.add_many(subject, block, seq, 1)
    }

    /// Counts some messages of one block at once; `seq` is the last of them.
    pub(crate) fn add_many(&mut self, subject: &[u8], block: u64, seq: u64, count: u64) -> u64 {
        let mut previous_seq = 0;
        let first_block = low(block);
        let last_block = high(block);
        let change = |share: &mut SubjectShare| {
            previous_seq = share.last_seq;
            share.total += count;
            share.first_block = share.first_block.min(first_block);
            share.last_block = share.last_block.max(last_block);
            // The last one is known of a subject whose newest message has been seen.
            if seq > share.last_seq && (share.last_seq != 0 || last_block == share.last_block) {
                share.last_seq = seq;
            }
        };
        let make = || {
            self.text_len += subject.len();
            SubjectShare { total: count, last_seq: seq, first_block, last_block }
        };
        self.shares.change_or_insert(subject, change, make);
        previous_seq
    }

    /// Takes a message off its subject, and the subject off the index with its last one.
    pub(crate) fn subtract(&mut self, subject: &[u8], seq: u64) {
        let Some(share) = self.shares.find_mut(subject) else { return };
        share.total = share.total.saturating_sub(1);
        if share.last_seq == seq {
            share.last_seq = 0;
            self.forgotten += u64::from(share.total > 0);
        }
        if share.total == 0 {
            self.shares.remove(subject);
            self.text_len -= subject.len();
        } else if share.only_seq().is_some() && share.last_block != u32::MAX {
            share.first_block = low(share.last_block());
        }
    }

    /// Notes that no block below `block` holds the subject.
    pub(crate) fn raise_first_block(&mut self, subject: &[u8], block: u64) {
        if let Some(share) = self.shares.find_mut(subject) {
            share.first_block = share.first_block.max(low(block));
        }
    }

    /// Notes which message is the last of the subject, and its block.
    pub(crate) fn set_last(&mut self, subject: &[u8], seq: u64, block: u64) {
        if let Some(share) = self.shares.find_mut(subject) {
            share.last_seq = seq;
            share.last_block = high(block);
        }
    }

    /// Notes the last message that a block holds of a subject, if it is that of the subject and was not known.
    pub(crate) fn learn_last(&mut self, subject: &[u8], seq: u64, block: u64) {
        if let Some(share) = self.shares.find_mut(subject).filter(|share| share.last_seq == 0)
            && share.last_block == high(block)
            && share.last_block != u32::MAX
        {
            share.last_seq = seq;
        }
    }

    /// The messages beyond `max` on their subjects. It visits no subject unless the written state had such messages.
    pub(crate) fn loaded_surplus(&self, max: u64) -> u64 {
        let mut surplus = 0;
        if self.highest_loaded > max {
            self.shares.for_each(|_, share| surplus += share.total.saturating_sub(max));
        }
        surplus
    }

    pub(crate) fn forget_highest_loaded(&mut self) {
        self.highest_loaded = 0;
    }

    /// How many messages exceed `max` on their subjects.
    pub(crate) fn surplus(&self, max: u64) -> u64 {
        let mut surplus = 0;
        self.shares.for_each(|_, share| surplus += share.total.saturating_sub(max));
        surplus
    }

    /// The subjects that have more than `max` messages.
    pub(crate) fn above(&self, max: u64) -> Vec<Vec<u8>> {
        let mut subjects = Vec::new();
        self.shares.for_each(|subject, share| {
            if share.total > max {
                subjects.push(subject.to_vec());
            }
        });
        subjects
    }

    pub(crate) fn clear(&mut self) {
        self.shares.clear();
        self.text_len = 0;
    }

    /// Visits the subjects that at least one of the filters stands for, in order, until the visitor breaks. No filters
    /// stand for every subject.
    pub(crate) fn try_matching(
        &self,
        filters: &[Filter],
        mut visit: impl FnMut(&[u8], SubjectShare) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        if let [only] = filters
            && let Some(subject) = only.literal()
        {
            return self.get(subject).map_or(ControlFlow::Continue(()), |share| visit(subject, share));
        }
        if filters.is_empty() || filters.iter().any(Filter::is_all) {
            return self.shares.try_for_each(|subject, share| visit(subject, *share));
        }
        self.shares.try_match_any(filters, |subject, share| visit(subject, *share))
    }

    /// As [`SubjectIndex::try_matching`], for the subjects that follow one that it has visited. An empty one precedes all.
    pub(crate) fn try_matching_after(
        &self,
        filters: &[Filter],
        after: &[u8],
        mut visit: impl FnMut(&[u8], SubjectShare) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        if after.is_empty() {
            self.try_matching(filters, visit)
        } else if matches!(filters, [only] if only.literal().is_some()) {
            ControlFlow::Continue(())
        } else if filters.is_empty() || filters.iter().any(Filter::is_all) {
            self.shares.try_match_after(&[">"], after, |subject, share| visit(subject, *share))
        } else {
            self.shares.try_match_after(filters, after, |subject, share| visit(subject, *share))
        }
    }

    /// See [`SubjectTree::try_match_within`]. There must be a filter.
    pub(crate) fn try_matching_within(
        &self,
        filters: &[Filter],
        edges_left: &mut usize,
        mut visit: impl FnMut(&[u8], SubjectShare) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        self.shares.try_match_within(filters, edges_left, |subject, share| visit(subject, *share))
    }

    /// As [`SubjectIndex::try_matching`], to the end.
    pub(crate) fn for_matching(&self, filters: &[Filter], mut visit: impl FnMut(&[u8], SubjectShare)) {
        let _ = self.try_matching(filters, |subject, share| {
            visit(subject, share);
            ControlFlow::Continue(())
        });
    }

    /// The lowest block from `block` on that may hold a match.
    pub(crate) fn next_block(&self, filters: &[Filter], block: u64) -> Option<u64> {
        let mut best: Option<u64> = None;
        let _ = self.try_matching(filters, |_, share| {
            if share.last_block() >= block {
                let candidate = share.first_block().max(block);
                best = Some(best.map_or(candidate, |best| best.min(candidate)));
            }
            if best == Some(block) { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        best
    }

    /// The highest block up to `block` that may hold a match.
    pub(crate) fn previous_block(&self, filters: &[Filter], block: u64) -> Option<u64> {
        let mut best: Option<u64> = None;
        let _ = self.try_matching(filters, |_, share| {
            if share.first_block() <= block {
                let candidate = share.last_block().min(block);
                best = Some(best.map_or(candidate, |best| best.max(candidate)));
            }
            if best == Some(block) { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        best
    }

    /// Whether the filters stand for every subject that there is.
    pub(crate) fn is_covered_by(&self, filters: &[Filter]) -> bool {
        self.shares.is_covered_by(filters)
    }

    /// The blocks that may hold a match, as lowest and highest number; `None` if there is no match.
    pub(crate) fn block_span(&self, filters: &[Filter]) -> Option<(u64, u64)> {
        if filters.is_empty() || filters.iter().any(Filter::is_all) {
            return (!self.shares.is_empty()).then_some((0, u64::MAX));
        }
        let mut span: Option<(u64, u64)> = None;
        self.for_matching(filters, |_, share| {
            let (low, high) = span.unwrap_or((share.first_block(), share.last_block()));
            span = Some((low.min(share.first_block()), high.max(share.last_block())));
        });
        span
    }

    /// How many messages the filters stand for.
    pub(crate) fn total(&self, filters: &[Filter]) -> u64 {
        let mut total = 0;
        self.for_matching(filters, |_, share| total += share.total);
        total
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_that_cannot_match_are_stepped_over() {
        let mut index = SubjectIndex::default();
        index.add(b"a.x", 2, 10);
        index.add(b"a.y", 7, 70);
        index.add(b"a.y", 9, 90);
        index.add(b"b.z", 4, 40);
        let filters = [Filter::new(b"a.*")];
        let next: Vec<Option<u64>> = (1..=10).map(|block| index.next_block(&filters, block)).collect();
        assert_eq!(next, [2, 2, 7, 7, 7, 7, 7, 8, 9].map(Some).into_iter().chain([None]).collect::<Vec<_>>());
        let previous: Vec<Option<u64>> = (1..=10).map(|block| index.previous_block(&filters, block)).collect();
        let expected: Vec<Option<u64>> = [None].into_iter().chain([2, 2, 2, 2, 2, 7, 8, 9, 9].map(Some)).collect();
        assert_eq!(previous, expected);
        assert_eq!((index.block_span(&filters), index.total(&filters)), (Some((2, 9)), 3));
    }

    #[test]
    fn the_last_message_is_known_until_it_goes() {
        let mut index = SubjectIndex::default();
        index.add(b"a", 1, 5);
        index.add(b"a", 2, 9);
        assert_eq!(index.get(b"a").map(|share| share.last_seq), Some(9));
        index.subtract(b"a", 5);
        assert_eq!(index.get(b"a").map(|share| (share.last_seq, share.first_block())), Some((9, 2)));
        index.subtract(b"a", 9);
        assert_eq!((index.get(b"a"), index.len()), (None, 0));
        index.set(b"b", SubjectShare::new(3, 1, 4));
        index.learn_last(b"b", 7, 3);
        assert_eq!(index.get(b"b").map(|share| share.last_seq), Some(0), "block 4 may hold a later one");
        index.learn_last(b"b", 11, 4);
        index.learn_last(b"b", 10, 4);
        assert_eq!(index.get(b"b").map(|share| share.last_seq), Some(11));
        index.set(b"a", SubjectShare::new(3, 1, 4));
        index.add(b"a", 3, 7);
        assert_eq!(index.get(b"a").map(|share| share.last_seq), Some(0), "block 4 may hold a later one");
        index.add(b"a", 5, 11);
        assert_eq!(index.get(b"a").map(|share| share.last_seq), Some(11));
    }
}
