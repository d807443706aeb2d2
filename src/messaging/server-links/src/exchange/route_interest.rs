//! The interest that a route or a gateway has announced. Only the accounts store its keys.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use account::AccountName;
use server_core::{
    AccountCounters, AccountDirectory, AccountState, Batch, Destination, InterestKey, Peer, RemoteEntry,
};
use subject::Pages;

pub(crate) struct RouteInterest {
    peer: Arc<Peer>,
    accounts: BTreeMap<AccountName, OfAccount>,
    /// How far [`Self::remove_page`] has come in the first account.
    pages: Pages,
}

struct OfAccount {
    state: Arc<AccountState>,
    /// The destinations with their numbers of keys, by the leafnode cluster as lines name it.
    destinations: BTreeMap<Box<str>, (Arc<Destination>, u64)>,
}

impl RouteInterest {
    pub(super) fn new(peer: &Arc<Peer>) -> Self {
        Self { peer: Arc::clone(peer), accounts: BTreeMap::new(), pages: Pages::default() }
    }

    /// Sets the weight of a key; 0 removes it. An account that the configuration lacks is kept for as long as it has keys.
    pub(crate) fn set(
        &mut self,
        batch: &mut Batch,
        directory: &AccountDirectory,
        account: &str,
        origin: &str,
        key: InterestKey<'_>,
        weight: u32,
    ) {
        if weight > 0 && !self.accounts.contains_key(account) {
            let state = directory.get_or_create(&AccountName::new(account), &AccountCounters::default());
            self.accounts.insert(state.name.clone(), OfAccount { state, destinations: BTreeMap::new() });
        }
        let Some(OfAccount { state, destinations }) = self.accounts.get_mut(account) else { return };
        if weight > 0 && !destinations.contains_key(origin) {
            let cluster = (!origin.is_empty()).then(|| if origin == "_" { "" } else { origin }.into());
            destinations.insert(
                origin.into(),
                (Arc::new(Destination { peer: Arc::clone(&self.peer), origin: cluster, import: None }), 0),
            );
        }
        let Some((destination, keys)) = destinations.get_mut(origin) else { return };
        let (old, new) = state.interest.change_remote(batch, destination, key, |_| weight);
        let count = |before: u64| (before + u64::from(new > 0)).saturating_sub(u64::from(old > 0));
        let total = &self.peer.connection.counters.subscriptions;
        total.store(count(total.load(Ordering::Relaxed)), Ordering::Relaxed);
        *keys = count(*keys);
        if *keys == 0 {
            destinations.remove(origin);
            if destinations.is_empty() {
                self.accounts.remove(account);
            }
        }
    }

    /// The leafnode clusters that have interest in an account.
    pub(crate) fn origins(&self, account: &str) -> Vec<Box<str>> {
        self.accounts.get(account).into_iter().flat_map(|known| known.destinations.keys().cloned()).collect()
    }

    /// Makes publishers match again, after the permissions of the connection have changed.
    pub(crate) fn invalidate_matches(&self) {
        for known in self.accounts.values() {
            known.state.interest.invalidate_matches();
        }
    }

    /// Removes some keys of some accounts.
    pub(crate) fn remove_if(
        &mut self,
        batch: &mut Batch,
        directory: &AccountDirectory,
        is_account: impl Fn(&str) -> bool,
        is_key: impl Fn(InterestKey<'_>) -> bool,
    ) {
        let accounts: Vec<_> = self
            .accounts
            .values()
            .map(|known| Arc::clone(&known.state))
            .filter(|state| is_account(state.name.as_str()))
            .collect();
        for account in accounts {
            for entry in account
                .interest
                .collect_remote(|to| Arc::ptr_eq(&to.peer, &self.peer))
                .iter()
                .filter(|entry| is_key(entry.key()))
            {
                self.set(batch, directory, account.name.as_str(), origin_word(entry), entry.key(), 0);
            }
            account.interest.invalidate_matches();
        }
    }

    /// Removes up to a thousand keys of a closed connection; `false` if none were left.
    pub(crate) fn remove_page(&mut self, batch: &mut Batch) -> bool {
        let Some(first) = self.accounts.first_entry() else { return false };
        let interest = &first.get().state.interest;
        let mut found = Vec::new();
        let has_more = interest.remote_page(&mut self.pages, |to| Arc::ptr_eq(&to.peer, &self.peer), &mut found);
        for entry in &found {
            interest.change_remote(batch, &entry.destination, entry.key(), |_| 0);
        }
        if !has_more {
            first.remove();
            self.pages = Pages::default();
        }
        true
    }
}

fn origin_word(entry: &RemoteEntry) -> &str {
    match entry.destination.origin.as_deref() {
        None => "",
        Some("") => "_",
        Some(cluster) => cluster,
    }
}

impl std::fmt::Debug for RouteInterest {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_set().entries(self.accounts.keys()).finish()
    }
}
