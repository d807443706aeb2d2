//! [`Dependencies`]: which loaded accounts must be resolved again after a change, or at a time.

use std::collections::{BTreeMap, BTreeSet};

use clock::Timestamp;

use super::{TrustedAccount, TrustedAccounts};
use crate::account::AccountName;

/// An index of the imports and expiries of loaded accounts.
#[derive(Debug, Default)]
pub struct Dependencies {
    /// By exporter, which need not be loaded.
    importers: BTreeMap<AccountName, BTreeSet<AccountName>>,
    /// The next expiry or start of each account and its activations, by account and by time.
    due_at: BTreeMap<AccountName, Timestamp>,
    due: BTreeSet<(Timestamp, AccountName)>,
}

impl Dependencies {
    /// The index of accounts that were resolved at `now`.
    pub fn new(accounts: &TrustedAccounts, now: Timestamp) -> Self {
        let mut index = Self::default();
        for (key, account) in accounts.iter() {
            index.note(key, None, Some(account), now);
        }
        index
    }

    /// Notes the changes between two sets of accounts. Returns the changed accounts, and the importers that they concern.
    pub fn replace(&mut self, old: &TrustedAccounts, new: &TrustedAccounts, now: Timestamp) -> BTreeSet<AccountName> {
        let mut affected = new.differences(old, std::sync::Arc::ptr_eq);
        for key in affected.clone() {
            let old = old.get(&key).map(AsRef::as_ref);
            let new = new.get(&key).map(AsRef::as_ref);
            let was_due = self.due_at.get(&key).is_some_and(|at| *at <= now);
            self.note(&key, old, new, now);
            if was_due || old.zip(new).is_none_or(|(old, new)| !old.offers_the_same(new, now)) {
                affected.extend(self.importers_of(&key));
            }
        }
        affected
    }

    /// The accounts in which something has expired or become valid since the last call, and their importers.
    pub fn take_due(&mut self, accounts: &TrustedAccounts, now: Timestamp) -> BTreeSet<AccountName> {
        let mut affected = BTreeSet::new();
        while let Some((_, key)) = self.due.first().filter(|(at, _)| *at <= now).cloned() {
            self.schedule(&key, accounts.get(&key).map(AsRef::as_ref), now);
            affected.extend(self.importers_of(&key));
            affected.insert(key);
        }
        affected
    }

    fn importers_of(&self, key: &AccountName) -> impl Iterator<Item = AccountName> {
        self.importers.get(key).into_iter().flatten().cloned()
    }

    fn note(&mut self, key: &AccountName, old: Option<&TrustedAccount>, new: Option<&TrustedAccount>, now: Timestamp) {
        for exporter in old.into_iter().flat_map(TrustedAccount::exporters) {
            if self.importers.get_mut(exporter).is_some_and(|importers| importers.remove(key) && importers.is_empty()) {
                self.importers.remove(exporter);
            }
        }
        for exporter in new.into_iter().flat_map(TrustedAccount::exporters) {
            self.importers.entry(AccountName::new(exporter)).or_default().insert(key.clone());
        }
        self.schedule(key, new, now);
    }

    fn schedule(&mut self, key: &AccountName, account: Option<&TrustedAccount>, now: Timestamp) {
        if let Some(at) = self.due_at.remove(key) {
            self.due.remove(&(at, key.clone()));
        }
        if let Some(at) = account.and_then(|account| account.next_change(now)) {
            self.due_at.insert(key.clone(), at);
            self.due.insert((at, key.clone()));
        }
    }
}
