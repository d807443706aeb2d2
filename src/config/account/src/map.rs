//! [`AccountMap`]: values by account, for maps that are published again after each change.

use std::borrow::Borrow;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use crate::account::AccountName;

/// A page with more entries is split.
const PAGE_ENTRIES_MAX: usize = 64;

/// Ordered by name, and never empty.
type Page<V> = Arc<Vec<(AccountName, V)>>;

/// An ordered map whose copies share their pages.
///
/// A copy costs nothing. The first change of a copy costs one page and a pointer for each other page.
pub struct AccountMap<V> {
    pages: Arc<Vec<Page<V>>>,
}

impl<V> AccountMap<V> {
    /// The value of an account.
    pub fn get<Q: Borrow<str> + ?Sized>(&self, name: &Q) -> Option<&V> {
        let page = self.pages.get(self.page_of(name.borrow()))?;
        find(page, name.borrow()).ok().map(|at| &page[at].1)
    }

    /// Whether an account has a value.
    pub fn contains_key<Q: Borrow<str> + ?Sized>(&self, name: &Q) -> bool {
        self.get(name).is_some()
    }

    /// Whether no account has a value.
    pub fn is_empty(&self) -> bool {
        self.pages.is_empty()
    }

    /// All entries, ordered by name.
    pub fn iter(&self) -> impl Iterator<Item = (&AccountName, &V)> {
        self.pages.iter().flat_map(|page| page.iter()).map(|(name, value)| (name, value))
    }

    /// All names, in order.
    pub fn keys(&self) -> impl Iterator<Item = &AccountName> {
        self.iter().map(|(name, _)| name)
    }

    /// All values, ordered by name.
    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }

    /// The accounts that only one of two maps has, or whose values differ. Shared pages are not read.
    pub fn differences(&self, other: &Self, is_same: impl Fn(&V, &V) -> bool) -> BTreeSet<AccountName> {
        let mut names = BTreeSet::new();
        let mut compare = |page: &Page<V>, map: &Self| {
            let differing = page.iter().filter(|(name, value)| map.get(name).is_none_or(|own| !is_same(own, value)));
            names.extend(differing.map(|(name, _)| name.clone()));
        };
        let mut ours = self.pages.as_slice();
        let mut theirs = other.pages.as_slice();
        loop {
            match (ours, theirs) {
                ([one, rest @ ..], [two, others @ ..]) if Arc::ptr_eq(one, two) => {
                    ours = rest;
                    theirs = others;
                }
                ([one, rest @ ..], _) if theirs.first().is_none_or(|two| one[0].0 <= two[0].0) => {
                    compare(one, other);
                    ours = rest;
                }
                (_, [two, others @ ..]) => {
                    compare(two, self);
                    theirs = others;
                }
                (_, []) => return names,
            }
        }
    }

    /// The last page that starts at or before a name; otherwise the first one.
    fn page_of(&self, name: &str) -> usize {
        self.pages.get(1..).map_or(0, |later| later.partition_point(|page| page[0].0.as_str() <= name))
    }
}

impl<V: Clone> AccountMap<V> {
    /// Adds or replaces the value of an account.
    pub fn insert(&mut self, name: AccountName, value: V) {
        let index = self.page_of(name.as_str());
        let pages = Arc::make_mut(&mut self.pages);
        let Some(page) = pages.get_mut(index).map(Arc::make_mut) else {
            return pages.push(Arc::new(vec![(name, value)]));
        };
        match find(page, name.as_str()) {
            Ok(at) => page[at].1 = value,
            Err(at) => page.insert(at, (name, value)),
        }
        if page.len() > PAGE_ENTRIES_MAX {
            let second = page.split_off(PAGE_ENTRIES_MAX / 2);
            page.shrink_to_fit();
            pages.insert(index + 1, Arc::new(second));
        }
    }

    /// Removes the value of an account, if it has one.
    pub fn remove(&mut self, name: &AccountName) {
        let index = self.page_of(name.as_str());
        let Some(Ok(at)) = self.pages.get(index).map(|page| find(page, name.as_str())) else { return };
        let pages = Arc::make_mut(&mut self.pages);
        Arc::make_mut(&mut pages[index]).remove(at);
        if pages[index].is_empty() {
            pages.remove(index);
        }
    }

    /// Gives an account the value that it has in another map, or none.
    pub fn copy_from(&mut self, other: &Self, name: &AccountName) {
        match other.get(name) {
            Some(value) => self.insert(name.clone(), value.clone()),
            None => self.remove(name),
        }
    }
}

fn find<V>(page: &[(AccountName, V)], name: &str) -> Result<usize, usize> {
    page.binary_search_by(|(own, _)| own.as_str().cmp(name))
}

impl<V> Clone for AccountMap<V> {
    fn clone(&self) -> Self {
        Self { pages: Arc::clone(&self.pages) }
    }
}

impl<V> Default for AccountMap<V> {
    fn default() -> Self {
        Self { pages: Arc::default() }
    }
}

impl<V: Clone> FromIterator<(AccountName, V)> for AccountMap<V> {
    fn from_iter<I: IntoIterator<Item = (AccountName, V)>>(entries: I) -> Self {
        let mut map = Self::default();
        for (name, value) in entries {
            map.insert(name, value);
        }
        map
    }
}

impl<V: fmt::Debug> fmt::Debug for AccountMap<V> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_map().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::collections::BTreeMap;

    use clock::Rng;

    use super::*;

    #[test]
    fn it_equals_a_plain_map_and_leaves_its_copies_alone() {
        let (mut rng, mut map, mut model) = (Rng::seeded(6), AccountMap::default(), BTreeMap::new());
        for round in 0..200 {
            let (old, old_model) = (map.clone(), model.clone());
            for _ in 0..rng.below(60) {
                let (name, value) = (AccountName::new(&rng.below(600).to_string()), rng.below(3));
                // The map grows, and then shrinks until pages are empty.
                if rng.below(100) < if round < 100 { 85 } else { 2 } {
                    map.insert(name.clone(), value);
                    model.insert(name.clone(), value);
                } else {
                    map.remove(&name);
                    model.remove(&name);
                }
                assert_eq!(map.get(&name), model.get(&name));
            }
            assert!(map.iter().eq(&model) && old.iter().eq(&old_model));
            let changed = model.keys().chain(old_model.keys()).filter(|name| model.get(*name) != old_model.get(*name));
            assert_eq!(map.differences(&old, u64::eq), changed.cloned().collect());
        }
    }

    #[test]
    fn one_change_among_many_accounts_concerns_one_page() {
        let old: AccountMap<u32> = (0..10_000).map(|number| (AccountName::new(&number.to_string()), number)).collect();
        let (mut new, compared) = (old.clone(), Cell::new(0));
        new.insert(AccountName::new("5000"), 0);
        let changed = new.differences(&old, |one, other| {
            compared.set(compared.get() + 1);
            one == other
        });
        assert_eq!(Vec::from_iter(changed), [AccountName::new("5000")]);
        assert!(compared.get() <= 2 * PAGE_ENTRIES_MAX);
    }
}
