//! [`SubjectCounts`]: how many live messages a full block has on each subject, so that any filter is counted without reading it.

use store_scan::filter::{Filter, any_matches};

use super::{Block, Tally};

/// A block needs this many messages for each of its subjects. With fewer, the counts take about as much memory as its places.
const MSGS_PER_SUBJECT_MIN: u64 = 8;

/// The counts of one block. They follow its removals, and no longer hold if it changes in any other way.
#[derive(Debug)]
pub(crate) struct SubjectCounts {
    /// The subjects, one after the other.
    subjects: Box<[u8]>,
    /// Ascending by subject.
    lines: Box<[Line]>,
    msgs: u64,
    last_seq: u64,
}

#[derive(Clone, Copy, Debug)]
struct Line {
    start: u32,
    end: u32,
    count: u32,
}

impl SubjectCounts {
    /// Counts a block whose content is in memory; `None` if it has too many subjects.
    pub(super) fn of(block: &Block) -> Option<Self> {
        let tally = Tally::of_live(block);
        if tally.subjects() as u64 * MSGS_PER_SUBJECT_MIN > block.msgs() {
            return None;
        }
        let mut subjects = Vec::new();
        let mut lines = Vec::new();
        for line in tally.lines(block.content.as_ref()?.bytes()) {
            let start = u32::try_from(subjects.len()).ok()?;
            subjects.extend_from_slice(line.subject);
            lines.push(Line {
                start,
                end: u32::try_from(subjects.len()).ok()?,
                count: u32::try_from(line.count).ok()?,
            });
        }
        Some(Self { subjects: subjects.into(), lines: lines.into(), msgs: block.msgs(), last_seq: block.last.seq })
    }

    pub(super) fn describe(&self, block: &Block) -> bool {
        self.msgs == block.msgs() && self.last_seq == block.last.seq
    }

    pub(super) fn memory_len(&self) -> usize {
        self.subjects.len() + size_of_val(&*self.lines)
    }

    /// Returns how many messages the filters stand for.
    pub(super) fn matches(&self, filters: &[Filter]) -> u64 {
        if let [only] = filters
            && let Some(subject) = only.literal()
        {
            return self.place_of(subject).and_then(|place| self.lines.get(place)).map_or(0, |line| line.count.into());
        }
        let matching = self.lines.iter().filter(|line| any_matches(filters, self.subject_of(line)));
        matching.map(|line| u64::from(line.count)).sum()
    }

    /// Subtracts a message that has left the block.
    pub(super) fn strike(&mut self, subject: &[u8]) {
        if let Some(line) = self.place_of(subject).and_then(|place| self.lines.get_mut(place)) {
            line.count = line.count.saturating_sub(1);
            self.msgs = self.msgs.saturating_sub(1);
        }
    }

    fn place_of(&self, subject: &[u8]) -> Option<usize> {
        self.lines.binary_search_by(|line| self.subject_of(line).cmp(subject)).ok()
    }

    fn subject_of(&self, line: &Line) -> &[u8] {
        self.subjects.get(line.start as usize..line.end as usize).unwrap_or_default()
    }
}
