//! How one list is shown: its filter, its direction, and which row is selected.

use super::filter::Filter;
use crate::input::Motion;

/// A row that is found again in the next sample.
pub(crate) trait Keyed {
    /// What stays the same from sample to sample.
    type Key: PartialEq + Clone;

    fn key(&self) -> Self::Key;

    /// Rows of long lists implement this without copying their key.
    fn has_key(&self, key: &Self::Key) -> bool {
        self.key() == *key
    }
}

/// Which rows of a list are shown, and in which order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Arrangement {
    pub(crate) filter: Filter,
    /// `None` for the default. The order of connections is part of the query instead.
    pub(crate) order: Option<&'static str>,
    pub(crate) is_reversed: bool,
}

/// The state of a list of rows whose key is `K`.
#[derive(Clone, Debug, Default)]
pub(crate) struct List<K> {
    pub(crate) arrangement: Arrangement,
    selected: Option<K>,
    /// Where the selected row was, for when it goes away.
    index: usize,
}

impl<K: PartialEq + Clone> List<K> {
    /// Position of the selected row among `rows`; the place where it was when it is gone.
    pub(crate) fn position<R: Keyed<Key = K>>(&self, rows: &[&R]) -> Option<usize> {
        let last = rows.len().checked_sub(1)?;
        let by_key = self.selected.as_ref().and_then(|key| rows.iter().position(|row| row.has_key(key)));
        Some(by_key.unwrap_or_else(|| self.index.min(last)))
    }

    pub(crate) fn selected<'a, R: Keyed<Key = K>>(&self, rows: &[&'a R]) -> Option<&'a R> {
        rows.get(self.position(rows)?).copied()
    }

    /// Ties the selection to `key`, which stands at `index`.
    pub(crate) fn select(&mut self, key: Option<K>, index: usize) {
        self.selected = key;
        self.index = index;
    }

    /// Whether a row was selected.
    pub(crate) const fn has_selection(&self) -> bool {
        self.selected.is_some()
    }
}

/// Where `motion` leads from row `at` of `length` rows; `page` rows are one page.
pub(crate) fn moved(motion: Motion, at: usize, length: usize, page: usize) -> usize {
    let last = length.saturating_sub(1);
    match motion {
        Motion::Up => at.saturating_sub(1),
        Motion::Down => at.saturating_add(1).min(last),
        Motion::PageUp => at.saturating_sub(page),
        Motion::PageDown => at.saturating_add(page).min(last),
        Motion::First => 0,
        Motion::Last => last,
    }
}
