//! The last messages of subjects: of one, and of many in steps.
//!
//! The written state has only the last block of a subject. So after a start, the sequence is looked up when it is first needed. If
//! that happens often in one block, the block is read once for all its subjects.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::ControlFlow;

use store_scan::filter::Filter;

use super::{Catalog, MessageReader, STEP_LEN};
use crate::blocks::Backing;
use crate::error::{Error, Result};
use crate::per_subject::SubjectShare;

/// So many searches cost as much as a read of the whole block.
const SEARCHES_MAX: u8 = u8::MAX;
/// A step looks at one subject or record for so many bytes of a window: usually 16,384.
const WINDOW_LEN_PER_VISIT: usize = 8;
/// A search in a block, which may wait for the disk, counts as so many of them.
const VISITS_PER_SEARCH: usize = 1024;

/// A search for the last message of each subject that filters stand for. The store may change between two steps.
#[derive(Debug)]
pub struct LastSteps {
    pub filters: Vec<Filter>,
    /// Later messages do not count.
    pub to: u64,
    /// The results so far. They stay here if they leave the store.
    pub found: BTreeSet<u64>,
    /// The last subject that was visited.
    after: Vec<u8>,
    learning: Option<Learning>,
}

/// A block that is read from its end, so that the first message that is met of a subject is its last one.
#[derive(Clone, Copy, Debug)]
struct Learning {
    number: u64,
    /// The messages before this one are left.
    below: u64,
    /// If a subject has lost its last message since the beginning, its new last one may be in the part that is done.
    forgotten: u64,
}

impl LastSteps {
    pub fn new(filters: Vec<Filter>, to: u64) -> Self {
        Self { filters, to, found: BTreeSet::new(), after: Vec::new(), learning: None }
    }
}

impl Catalog {
    /// The block to read whole, instead of searching the last message of one more subject in it.
    fn learning_for(&self, share: SubjectShare) -> Option<Learning> {
        let block = self.blocks.get(self.index_of(share.last_block())?).filter(|_| share.last_seq == 0)?;
        let is_due = !block.are_lasts_known && (block.content.is_some() || block.last_searches == SEARCHES_MAX);
        is_due.then(|| Learning { number: block.number, below: u64::MAX, forgotten: self.subjects.forgotten() })
    }
}

impl<B: Backing> MessageReader<'_, B> {
    /// The last durable message on a subject.
    pub(super) fn last_on(&mut self, subject: &[u8]) -> Result<Option<u64>> {
        let Some(share) = self.catalog.subjects.get(subject) else { return Ok(None) };
        if share.last_seq != 0 && share.last_seq <= self.catalog.visible_last(self.ledger) {
            return Ok(Some(share.last_seq));
        }
        if let Some(learning) = self.catalog.learning_for(share) {
            self.learn_lasts(learning, usize::MAX)?;
        }
        let Some(seq) = self.previous_match(&[Filter::literally(subject)], u64::MAX)? else { return Ok(None) };
        let in_flight = self.ledger.first_in_flight().and_then(|seq| self.catalog.block_index(seq));
        if in_flight.and_then(|index| self.catalog.blocks.get(index)).is_none_or(|it| it.number > share.last_block())
            && let Some(index) = self.catalog.block_index(seq)
            && let Some(block) = self.catalog.blocks.get_mut(index)
        {
            self.catalog.subjects.set_last(subject, seq, block.number);
            block.last_searches = block.last_searches.saturating_add(1);
        }
        Ok(Some(seq))
    }

    /// Notes the last messages among the next `count` records of a block. Returns what is left.
    fn learn_lasts(&mut self, learning: Learning, count: usize) -> Result<Option<Learning>> {
        let Some(index) = self.catalog.index_of(learning.number) else { return Ok(None) };
        self.ensure_loaded(index)?;
        let Catalog { blocks, subjects, .. } = &mut *self.catalog;
        let Some(block) = blocks.get_mut(index) else { return Ok(None) };
        // Beginning again in steps might never end.
        let (below, count) =
            if subjects.forgotten() == learning.forgotten { (learning.below, count) } else { (u64::MAX, usize::MAX) };
        if let Some(content) = &block.content {
            let mut slots = content.slots_before(below).rev();
            let live = slots.by_ref().take(count).filter(|slot| block.is_live(slot.seq));
            let mut records: Vec<_> =
                live.filter_map(|slot| content.record(slot)).map(|it| (it.subject, Reverse(it.seq))).collect();
            // In any other order, nearly each level of a large tree misses the processor's cache.
            records.sort_unstable();
            records.dedup_by_key(|(subject, _)| *subject);
            for (subject, Reverse(seq)) in records {
                subjects.learn_last(subject, seq, block.number);
            }
            if let Some(next) = slots.next() {
                return Ok(Some(Learning { below: next.seq + 1, ..learning }));
            }
        }
        block.are_lasts_known = true;
        Ok(None)
    }

    /// Takes a step of the search. Returns whether another is due.
    ///
    /// # Errors
    /// [`Error::TooManyResults`] if there are more than `results_max`; the disk fails.
    pub fn find_lasts(&mut self, steps: &mut LastSteps, results_max: usize) -> Result<bool> {
        let mut visits = (self.config.window_len / WINDOW_LEN_PER_VISIT).max(1);
        if let Some(learning) = steps.learning {
            steps.learning = self.learn_lasts(learning, visits)?;
            return Ok(true);
        }
        let to = steps.to.min(self.catalog.visible_last(self.ledger));
        let read_len_max = self.catalog.memory.read_len + STEP_LEN as u64;
        let last_block = self.catalog.block_index(to).and_then(|index| self.catalog.blocks.get(index));
        let last_block = last_block.map_or(u64::MAX, |block| block.number);
        while visits > 0 && self.catalog.memory.read_len < read_len_max {
            let LastSteps { filters, found, after, .. } = steps;
            let mut unknown = None;
            let walked = self.catalog.subjects.try_matching_after(filters, &after.clone(), |subject, share| {
                if (1..=to).contains(&share.last_seq) {
                    found.insert(share.last_seq);
                } else if share.first_block() <= last_block && share.only_seq().is_none() {
                    unknown = Some((subject.to_vec(), share));
                    return ControlFlow::Break(());
                }
                subject.clone_into(after);
                visits -= 1;
                if visits == 0 || found.len() > results_max {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            });
            if let Some((subject, share)) = unknown {
                steps.learning = self.catalog.learning_for(share);
                if steps.learning.is_some() {
                    break;
                }
                let read_len = self.catalog.memory.read_len;
                steps.found.extend(match self.last_on(&subject)? {
                    Some(seq) if seq > to => self.previous_match(&[Filter::literally(&subject)], to)?,
                    other => other,
                });
                steps.after = subject;
                let has_read = self.catalog.memory.read_len > read_len;
                visits = visits.saturating_sub(if has_read { VISITS_PER_SEARCH } else { VISITS_PER_SEARCH / 128 });
            }
            if steps.found.len() > results_max {
                return Err(Error::TooManyResults { results_max });
            }
            if walked.is_continue() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The last message up to `to` of every subject that the filters stand for, ascending by sequence.
    ///
    /// # Errors
    /// As [`Self::find_lasts`].
    pub fn multi_last(&mut self, filters: &[Filter], to: u64, results_max: usize) -> Result<Vec<u64>> {
        let mut steps = LastSteps::new(filters.to_vec(), to);
        while self.find_lasts(&mut steps, results_max)? {}
        Ok(Vec::from_iter(steps.found))
    }
}
