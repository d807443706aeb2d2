//! [`Lineage`]: where the last terms of a stream's history have ended.
//!
//! A server may return with entries that a restore of the others from images has taken from the stream. While the leader has its log,
//! Raft compares the terms. A snapshot would replace that store unseen, and with it the only copy of those messages. So the snapshot
//! says up to which entry each term is part of its history, and the receiver looks for its own last entry there.
//!
//! If the stream has had more leaders since the restore than a lineage has terms, nothing can be compared, and the store is
//! replaced.

use raft_group::{GroupId, LogPoint};
use store_format::FormatError;
use store_format::cursor::{Cursor, put_uvarint};

use crate::change::number;

/// A replica that has missed more leaders cannot be compared.
const TERMS_MAX: usize = 64;

/// An entry of one of a stream's groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct GroupPoint {
    pub(crate) group: GroupId,
    pub(crate) point: LogPoint,
}

impl GroupPoint {
    /// Later leaderships are greater.
    fn leadership(self) -> (GroupId, u64) {
        (self.group, self.point.term)
    }
}

/// The last entry with data of each of the latest terms that had any, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Lineage(Box<[GroupPoint]>);

impl Lineage {
    pub(crate) fn last(&self) -> Option<GroupPoint> {
        self.0.last().copied()
    }

    /// Takes an applied entry. Those of an incomplete round come again after a snapshot.
    pub(crate) fn record(&mut self, entry: GroupPoint) {
        match self.0.last_mut() {
            Some(last) if last.leadership() == entry.leadership() => {
                last.point.index = last.point.index.max(entry.point.index);
            }
            Some(last) if last.leadership() > entry.leadership() => {}
            Some(_) | None => {
                let dropped = self.0.len().saturating_sub(TERMS_MAX - 1);
                self.0 = self.0.iter().copied().skip(dropped).chain([entry]).collect();
            }
        }
    }

    /// Whether a committed entry with data is certainly not part of this history, which has come as far as `end`.
    pub(crate) fn excludes(&self, entry: GroupPoint, end: GroupPoint) -> bool {
        let is_covered = self.0.first().is_some_and(|first| first.leadership() <= entry.leadership());
        let includes =
            |last: &GroupPoint| last.leadership() == entry.leadership() && last.point.index >= entry.point.index;
        is_covered && entry.leadership() < end.leadership() && !self.0.iter().any(includes)
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        for GroupPoint { group, point } in &self.0 {
            for value in [group.0, point.term, point.index] {
                put_uvarint(out, value);
            }
        }
    }

    /// Reads all that is left.
    pub(super) fn decode(cursor: &mut Cursor<'_>) -> Result<Self, FormatError> {
        let mut lineage = Self::default();
        while cursor.remaining() > 0 {
            let group = GroupId(number(cursor)?);
            lineage.record(GroupPoint { group, point: LogPoint { term: number(cursor)?, index: number(cursor)? } });
        }
        Ok(lineage)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at((group, term, index): (u64, u64, u64)) -> GroupPoint {
        GroupPoint { group: GroupId(group), point: LogPoint { term, index } }
    }

    #[test]
    fn only_entries_of_ended_terms_that_it_lacks_are_excluded() {
        let mut lineage = Lineage::default();
        [(1, 2, 4), (1, 2, 5), (1, 2, 4), (1, 7, 9), (3, 2, 3)].into_iter().for_each(|it| lineage.record(at(it)));
        let excludes = |entry| lineage.excludes(at(entry), at((3, 2, 3)));
        assert_eq!([(1, 2, 6), (1, 3, 7), (1, 8, 11), (2, 2, 3)].map(excludes), [true; 4]);
        assert_eq!([(1, 1, 99), (1, 2, 5), (1, 7, 8), (3, 2, 99), (3, 3, 99)].map(excludes), [false; 5]);

        let mut bytes = Vec::new();
        lineage.encode(&mut bytes);
        assert_eq!(bytes, [1, 2, 5, 1, 7, 9, 3, 2, 3]);
        assert_eq!(Lineage::decode(&mut Cursor::new(&bytes)).as_ref(), Ok(&lineage));
        (3..100).for_each(|term| lineage.record(at((3, term, 2 * term))));
        assert_eq!(lineage.0.len(), TERMS_MAX);
    }
}
