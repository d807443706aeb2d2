//! [`Paging`]: collects a list that a server sends in pages, while entries come and go.
//!
//! Servers sort a list by name, and a request names an offset. If an entry of an earlier page is deleted, all later ones move
//! forward, and the next page would skip one. So pages overlap, and a page counts only if it begins at or before the last
//! known name. Otherwise, the next request steps back.

use std::collections::{BTreeMap, BTreeSet};

use jetstream_api::response::Page;

use crate::error::Error;

/// Pages beyond this number are not requested, so that a server that never ends its list cannot keep the client.
const PAGES_MAX: usize = 10_000;
/// One of this many entries of a page is requested again with the next page.
const OVERLAP_DIVISOR: u64 = 16;

/// The entries so far by their names, and where the next page begins.
#[derive(Debug)]
pub(crate) struct Paging<K, T> {
    entries: BTreeMap<K, T>,
    offset: u64,
    overlap: u64,
    pages: usize,
}

impl<K: Ord, T> Paging<K, T> {
    pub(crate) fn new() -> Self {
        Self { entries: BTreeMap::new(), offset: 0, overlap: 0, pages: 0 }
    }

    /// The number of entries that the next request skips.
    pub(crate) fn offset(&self) -> i64 {
        i64::try_from(self.offset).unwrap_or(i64::MAX)
    }

    /// Adds the page at [`Paging::offset`], and returns whether another one is needed.
    ///
    /// A page covers `limit` entries of the list, even if it holds fewer: entries whose server does not respond are missing
    /// from it. Only where the server names no limit does the number of its entries count.
    pub(crate) fn add(&mut self, page: Page, entries: impl IntoIterator<Item = (K, T)>) -> Result<bool, Error> {
        self.pages += 1;
        if self.pages > PAGES_MAX {
            return Err(Error::EndlessList);
        }
        let entries: Vec<(K, T)> = entries.into_iter().collect();
        let received = entries.len() as u64;
        let covered = if page.limit > 0 { page.limit } else { received };
        let missing = covered.min(page.total.saturating_sub(self.offset)).saturating_sub(received);
        let joins = self.entries.last_key_value().is_none_or(|(last, _)| entries.iter().any(|(name, _)| name <= last));
        // If the whole overlap may be missing, no request can show more. The caller reports the missing names.
        if !joins && self.offset > 0 && missing < self.overlap {
            self.offset = self.offset.min(page.total).saturating_sub(self.overlap.saturating_mul(OVERLAP_DIVISOR / 2));
            return Ok(true);
        }
        self.entries.extend(entries);
        let end = self.offset.saturating_add(covered);
        self.overlap = covered / OVERLAP_DIVISOR;
        self.offset = end - self.overlap;
        Ok(covered > 0 && end < page.total)
    }

    pub(crate) fn into_entries(self) -> BTreeMap<K, T> {
        self.entries
    }
}

/// The same for a report of monitoring, whose pages the caller keeps. Not every server names their total.
#[derive(Debug)]
pub struct ReportPaging<K> {
    paging: Paging<K, ()>,
    kept: BTreeSet<K>,
}

impl<K: Ord + Clone> Default for ReportPaging<K> {
    fn default() -> Self {
        Self { paging: Paging::new(), kept: BTreeSet::new() }
    }
}

impl<K: Ord + Clone> ReportPaging<K> {
    pub fn offset(&self) -> i64 {
        self.paging.offset()
    }

    /// Removes the rows that earlier pages had, and returns whether another page is needed. `limit` is that of the request.
    ///
    /// # Errors
    /// [`Error::EndlessList`].
    pub fn add<T>(&mut self, rows: &mut Vec<T>, limit: usize, key: impl Fn(&T) -> K) -> Result<bool, Error> {
        let total = self.paging.offset.saturating_add(rows.len() as u64 + u64::from(rows.len() >= limit));
        let has_more = self.paging.add(Page { total, offset: 0, limit: 0 }, rows.iter().map(|row| (key(row), ())))?;
        rows.retain(|row| self.kept.insert(key(row)));
        Ok(has_more)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{prop, proptest};

    use super::*;

    /// Reads a list in pages of 32, and calls `change` after each.
    fn read(
        mut list: BTreeSet<u32>,
        limit: u64,
        responds: fn(&u32) -> bool,
        mut change: impl FnMut(&mut BTreeSet<u32>),
    ) -> BTreeSet<u32> {
        let mut paging = Paging::new();
        loop {
            let names = list.iter().copied().skip(paging.offset() as usize).take(32).filter(responds);
            let page = Page { total: list.len() as u64, offset: 0, limit };
            if !paging.add(page, names.map(|name| (name, ()))).unwrap() {
                return paging.into_entries().into_keys().collect();
            }
            change(&mut list);
        }
    }

    proptest! {
        #[test]
        fn what_exists_throughout_is_listed(changes in prop::collection::vec((0..400_u32, 0..200_u32, prop::bool::ANY), 0..12)) {
            let lasting: BTreeSet<u32> = (0..400).step_by(5).collect();
            let mut changes = changes.into_iter();
            let found = read((0..400).collect(), 32, |_| true, |list| match changes.next() {
                Some((first, len, true)) => list.extend(first..first + len),
                Some((first, len, false)) => list.retain(|name| lasting.contains(name) || !(first..first + len).contains(name)),
                None => {}
            });
            assert!(found.is_superset(&lasting));
        }
    }

    #[test]
    fn entries_that_do_not_respond_hide_no_others() {
        let responds = |name: &u32| !(20..90).contains(name);
        assert_eq!(read((0..200).collect(), 32, responds, |_| {}), (0..200).filter(responds).collect());
    }

    #[test]
    fn servers_without_a_limit_are_followed_by_what_they_send() {
        assert_eq!(read((0..100).collect(), 0, |_| true, |_| {}).len(), 100);
    }

    #[test]
    fn a_list_without_an_end_is_an_error() {
        let mut paging = Paging::new();
        let page = Page { total: u64::MAX, offset: 0, limit: 1 };
        assert!((0..=PAGES_MAX).any(|name| paging.add(page, [(name, ())]).is_err()));
    }

    #[test]
    fn the_pages_of_a_shrinking_report_have_each_lasting_row_once() {
        let mut list: Vec<u32> = (0..300).collect();
        let (mut paging, mut found) = (ReportPaging::default(), Vec::new());
        loop {
            let mut rows: Vec<u32> = list.iter().copied().skip(paging.offset() as usize).take(32).collect();
            let has_more = paging.add(&mut rows, 32, |row| *row).unwrap();
            list.retain(|row| row % 2 == 0 || !rows.contains(row));
            found.extend(rows);
            if !has_more {
                break;
            }
        }
        found.sort_unstable();
        assert_eq!(found, Vec::from_iter(0..300));
    }
}
