//! [`Permutation`]: the order of a table, for the rows from which it was made.

use std::cmp::Ordering;

/// The positions of items, in sorted order.
#[derive(Debug)]
pub struct Permutation(Vec<usize>);

impl Permutation {
    /// Sorts the positions below `len`. Equal items keep their order.
    pub(super) fn sorted(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Self {
        let mut positions: Vec<usize> = (0..len).collect();
        positions.sort_by(|a, b| compare(*a, *b));
        Self(positions)
    }

    /// Brings the items that were compared into this order.
    pub fn apply<T>(self, items: &mut Vec<T>) {
        let mut unsorted: Vec<_> = items.drain(..).map(Some).collect();
        items.extend(self.0.into_iter().filter_map(|position| unsorted[position].take()));
    }
}
