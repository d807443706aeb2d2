//! Stable sorting that adds little to the size of the program.
//!
//! The standard library's sorts are compiled anew for each type and comparison, at several kilobytes each. These functions
//! all sort positions in one place, and then move the items.

use std::cmp::Ordering;

/// The positions of items, in sorted order.
#[derive(Debug)]
pub struct Permutation(Vec<usize>);

impl Permutation {
    /// Sorts the positions below `len`. Equal items keep their order.
    #[inline(never)]
    pub fn sorted(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Self {
        let mut positions: Vec<usize> = (0..len).collect();
        positions.sort_by(|a, b| compare(*a, *b));
        Self(positions)
    }

    /// Brings the items that were compared into this order.
    pub fn apply<T>(self, items: &mut [T]) {
        self.swap_into_place(&mut |a, b| items.swap(a, b));
    }

    /// Follows each cycle once. A position that points to itself has its item.
    #[inline(never)]
    fn swap_into_place(self, swap: &mut dyn FnMut(usize, usize)) {
        let Self(mut sources) = self;
        for start in 0..sources.len() {
            let mut at = start;
            loop {
                let source = std::mem::replace(&mut sources[at], at);
                if source == start || source == at {
                    break;
                }
                swap(at, source);
                at = source;
            }
        }
    }
}

/// As [`slice::sort_by`].
pub fn by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    Permutation::sorted(items.len(), &|a, b| compare(&items[a], &items[b])).apply(items);
}

/// As [`slice::sort`].
pub fn ascending<T: Ord>(items: &mut [T]) {
    by(items, T::cmp);
}

/// As [`slice::sort_by_key`].
pub fn by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    by(items, |a, b| key(a).cmp(&key(b)));
}

/// As [`slice::sort_by_cached_key`].
pub fn by_cached_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    let keys: Vec<K> = items.iter().map(key).collect();
    Permutation::sorted(keys.len(), &|a, b| keys[a].cmp(&keys[b])).apply(items);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_short_list_is_sorted_as_by_the_standard_library() {
        for len in 0..=5 {
            for digits in 0..5u32.pow(len) {
                let items: Vec<(u32, u32)> = (0..len).map(|at| (digits / 5u32.pow(at) % 5, at)).collect();
                let mut expected = items.clone();
                expected.sort_by_key(|item| item.0);
                let mut sorted = items.clone();
                by_key(&mut sorted, |item| item.0);
                assert_eq!(sorted, expected);
                let mut sorted = items;
                by_cached_key(&mut sorted, |item| item.0);
                assert_eq!(sorted, expected);
            }
        }
    }
}
