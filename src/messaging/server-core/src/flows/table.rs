//! [`Table`]: the counts of one publisher by pattern. If there are too many patterns, it folds similar ones into one.
//!
//! **Invariant:** no row is covered by another one that is folded, so each message has one row.

use std::collections::BTreeMap;

use monitor_api::FlowOutcome;
use subject::overlap::is_subset;
use subject::subject::tokens;

use super::pattern::TOKENS_MAX;

pub(super) const ROWS_MAX: usize = 128;
/// A fold replaces at least so many rows. Fewer similar ones are more likely a set of names than a sample of IDs.
const FOLDED_MIN: usize = ROWS_MAX / 8;

/// Counts that can take over those of another row.
pub(super) trait Counts: Default {
    fn merge(&mut self, other: Self);
}

/// The numbers of messages, in the order of [`FlowOutcome::ALL`].
pub(super) type Outcomes = [u64; FlowOutcome::ALL.len()];

impl Counts for Outcomes {
    fn merge(&mut self, other: Self) {
        for (own, other) in self.iter_mut().zip(other) {
            *own = own.saturating_add(other);
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Table<C> {
    /// In the order of their patterns.
    rows: Vec<Row<C>>,
}

#[derive(Debug)]
pub(super) struct Row<C> {
    pub(super) pattern: Box<[u8]>,
    /// Whether its wildcards stand for any token, and not only for IDs.
    pub(super) is_folded: bool,
    pub(super) counts: C,
}

/// A way to make a pattern cover more subjects.
#[derive(Clone, Copy)]
enum Fold {
    /// The token at this place becomes `*`.
    One(usize),
    /// Each token from this place on becomes `*`.
    Each(usize),
    /// All tokens from this place on become one `>`.
    Rest(usize),
}

impl<C: Counts> Table<C> {
    /// Returns the place of the row that counts for a pattern.
    pub(super) fn find(&self, pattern: &[u8], is_folded: bool) -> Option<usize> {
        match self.search(pattern) {
            Ok(place) if self.rows[place].is_folded || !is_folded => Some(place),
            Ok(_) | Err(_) => self.rows.iter().position(|row| row.is_folded && is_subset(pattern, &row.pattern)),
        }
    }

    /// The same, but adds a row if there is none. That changes the places of others.
    pub(super) fn find_or_add(&mut self, pattern: &[u8], is_folded: bool) -> usize {
        if self.rows.len() >= ROWS_MAX && self.find(pattern, is_folded).is_none() {
            let folded = self.choose_fold();
            self.add(&folded, true);
            assert!(self.rows.len() < ROWS_MAX, "a fold makes room");
        }
        self.find(pattern, is_folded).unwrap_or_else(|| self.add(pattern, is_folded))
    }

    fn search(&self, pattern: &[u8]) -> Result<usize, usize> {
        self.rows.binary_search_by(|row| (*row.pattern).cmp(pattern))
    }

    fn add(&mut self, pattern: &[u8], is_folded: bool) -> usize {
        let mut counts = C::default();
        if is_folded {
            for covered in self.rows.extract_if(.., |row| is_subset(&row.pattern, pattern)) {
                counts.merge(covered.counts);
            }
        }
        let place = self.search(pattern).expect_err("a pattern with a row is found or covered");
        // Most publishers have one pattern.
        if self.rows.is_empty() {
            self.rows.reserve_exact(1);
        }
        self.rows.insert(place, Row { pattern: pattern.into(), is_folded, counts });
        place
    }

    /// Returns the narrowest pattern that covers enough rows.
    ///
    /// `>` comes last, so `orders.new` stays apart from any number of subjects such as `orders.alice.x`.
    #[cold]
    fn choose_fold(&self) -> Vec<u8> {
        let places = 0..TOKENS_MAX;
        let of_one = places.clone().filter_map(|place| self.largest_group(Fold::One(place)));
        let wider = places.clone().skip(1).rev().map(Fold::Each).chain(places.rev().map(Fold::Rest));
        let found = of_one.max().or_else(|| wider.filter_map(|fold| self.largest_group(fold)).next());
        found.expect("`>` covers all rows").1
    }

    /// Returns how many rows a fold turns into the same pattern, and that pattern. `None` if they are too few.
    fn largest_group(&self, fold: Fold) -> Option<(usize, Vec<u8>)> {
        let mut groups = BTreeMap::<Vec<u8>, usize>::new();
        for folded in self.rows.iter().filter_map(|row| fold.apply(&row.pattern)) {
            *groups.entry(folded).or_default() += 1;
        }
        groups.into_iter().map(|(pattern, rows)| (rows, pattern)).max().filter(|(rows, _)| *rows >= FOLDED_MIN)
    }

    pub(super) fn rows(&self) -> &[Row<C>] {
        &self.rows
    }

    #[inline]
    pub(super) fn counts_mut(&mut self, place: usize) -> &mut C {
        &mut self.rows[place].counts
    }

    pub(super) fn into_rows(self) -> Vec<Row<C>> {
        self.rows
    }

    pub(super) fn retain(&mut self, mut keeps: impl FnMut(&mut C) -> bool) {
        self.rows.retain_mut(|row| keeps(&mut row.counts));
        self.rows.shrink_to(2 * self.rows.len());
    }
}

impl Fold {
    /// Returns `None` if the pattern has no token at that place.
    fn apply(self, pattern: &[u8]) -> Option<Vec<u8>> {
        let (Self::One(first) | Self::Each(first) | Self::Rest(first)) = self;
        tokens(pattern).nth(first)?;
        let mut folded = Vec::new();
        for (place, token) in tokens(pattern).enumerate() {
            match self {
                _ if place < first || token == b">" => folded.push(token),
                Self::One(_) if place > first => folded.push(token),
                Self::One(_) | Self::Each(_) => folded.push(b"*"),
                Self::Rest(_) => {
                    folded.push(b">");
                    break;
                }
            }
        }
        Some(folded.join(&b'.'))
    }
}
