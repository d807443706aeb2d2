//! [`Runs`]: sequences as ascending ranges, for arithmetic whose cost must not depend on how long a range is.

use serde::{Deserialize, Serialize};
use store_format::SequenceSet;

/// Ascending ranges `(first, last)` that do not touch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<(u64, u64)>")]
pub struct Runs(Vec<(u64, u64)>);

impl Runs {
    /// All of `first..=last`, which may be empty.
    pub fn of(first: u64, last: u64) -> Self {
        let mut runs = Self::default();
        runs.push(first, last);
        runs
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The number of sequences.
    pub fn count(&self) -> u64 {
        self.iter().fold(0, |sum, (first, last)| sum.saturating_add(last - first).saturating_add(1))
    }

    pub fn last(&self) -> Option<u64> {
        self.0.last().map(|(_, last)| *last)
    }

    pub fn contains(&self, seq: u64) -> bool {
        self.0.get(self.0.partition_point(|(_, last)| *last < seq)).is_some_and(|(first, _)| *first <= seq)
    }

    pub fn iter(&self) -> impl Iterator<Item = (u64, u64)> + '_ {
        self.0.iter().copied()
    }

    pub fn to_vec(&self) -> Vec<(u64, u64)> {
        self.0.clone()
    }

    /// Adds `first..=last`, which may be empty and must not begin before the last run.
    pub fn push(&mut self, first: u64, last: u64) {
        if first > last {
            return;
        }
        match self.0.last_mut() {
            Some((_, end)) if first <= end.saturating_add(1) => *end = last.max(*end),
            Some(_) | None => self.0.push((first, last)),
        }
    }

    pub fn union(&self, other: &Self) -> Self {
        self.iter().chain(other.iter()).collect::<Vec<_>>().into()
    }

    /// The part in `first..=last`.
    pub fn within(&self, first: u64, last: u64) -> Self {
        self.iter().map(|(start, end)| (start.max(first), end.min(last))).collect()
    }

    /// The part that is not in `set`.
    pub fn without(&self, set: &SequenceSet) -> Self {
        self.0.first().map_or_else(Self::default, |(lowest, _)| self.outside(set.ranges_from(*lowest)))
    }

    /// The part that is not in `other`.
    pub fn except(&self, other: &Self) -> Self {
        self.outside(other.iter())
    }

    fn outside(&self, holes: impl Iterator<Item = (u64, u64)>) -> Self {
        let mut kept = Self::default();
        let mut holes = holes.peekable();
        for (first, last) in self.iter() {
            let mut next = first;
            while let Some((hole_first, hole_last)) = holes.peek().copied().filter(|(start, _)| *start <= last) {
                if hole_first > next {
                    kept.push(next, hole_first - 1);
                }
                next = next.max(hole_last.saturating_add(1));
                if hole_last > last {
                    // It may reach into the next run.
                    break;
                }
                holes.next();
            }
            kept.push(next, last);
        }
        kept
    }

    /// Adds the sequences to a set.
    pub fn add_to(&self, set: &mut SequenceSet) {
        for (first, last) in self.iter() {
            set.insert_range(first, last);
        }
    }
}

/// From ranges in any order.
impl From<Vec<(u64, u64)>> for Runs {
    fn from(mut ranges: Vec<(u64, u64)>) -> Self {
        ranges.sort_unstable();
        ranges.into_iter().collect()
    }
}

/// From ranges that ascend by their first sequence.
impl FromIterator<(u64, u64)> for Runs {
    fn from_iter<T: IntoIterator<Item = (u64, u64)>>(ranges: T) -> Self {
        let mut runs = Self::default();
        for (first, last) in ranges {
            runs.push(first, last);
        }
        runs
    }
}

#[cfg(test)]
mod tests {
    use clock::Rng;

    use super::*;

    #[test]
    fn a_set_is_taken_out_of_runs_of_any_length() {
        for seed in 0..40 {
            let mut rng = Rng::seeded(seed);
            let mut random_set = || {
                let mut set = SequenceSet::new();
                for len_max in [1, 5, 5, 300, 300, 5000] {
                    let first = rng.below(9000);
                    set.insert_range(first, first + rng.below(len_max));
                }
                set
            };
            let (all, holes) = (random_set(), random_set());
            let expected: Runs = all.iter().filter(|seq| !holes.contains(*seq)).map(|seq| (seq, seq)).collect();
            assert_eq!(all.ranges().collect::<Runs>().without(&holes), expected, "seed {seed}");
        }
    }
}
