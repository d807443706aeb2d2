//! [`Accounts`]: the living accounts of the server, and the counters of those that the configuration no longer has.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use account::AccountName;
use clock::Now;
use protocol::{ClosedReason, ServerError};
use server_core::{
    AccountCounters, AccountDirectory, AccountState, Batch, Connection, ConnectionCommand, ConnectionKind, ServerView,
};

use crate::shared::Shared;

/// The accounts by name; they outlive configurations.
#[derive(Debug, Clone, Default)]
pub(crate) struct Accounts {
    /// Also has the accounts that only other servers know.
    pub(crate) directory: Arc<AccountDirectory>,
    living: BTreeMap<AccountName, Arc<AccountState>>,
    /// Of accounts that were removed: one that returns continues its counters.
    removed: BTreeMap<AccountName, Arc<AccountCounters>>,
}

impl Accounts {
    /// Returns the account with this name, and creates it if it does not exist.
    pub(crate) fn get_or_create(&mut self, name: &AccountName) -> Arc<AccountState> {
        let create = || self.directory.get_or_create(name, &self.removed.remove(name).unwrap_or_default());
        Arc::clone(self.living.entry(name.clone()).or_insert_with(create))
    }

    /// Iterates over the living accounts.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Arc<AccountState>> {
        self.living.values()
    }

    /// Drops the accounts that nothing uses, except for their counters.
    ///
    /// The published view uses those of the configuration. The others stay until their last connection has noticed the new
    /// view and closed.
    pub(crate) fn drop_unused(&mut self) {
        for (name, account) in self.living.extract_if(.., |_, account| Arc::strong_count(account) == 1) {
            self.removed.insert(name, Arc::new(account.counters.continued()));
        }
        self.directory.sweep();
    }
}

/// Longer than any reply is awaited.
const CENTURY: Duration = Duration::from_hours(100 * 365 * 24);

/// Ends the subscriptions and the open requests that are left after the stop. Accounts refer to each other through them, and would
/// otherwise stay in memory, with all that their receivers hold.
pub(crate) fn release(shared: &Shared, batch: &mut Batch) {
    let accounts = shared.peering.accounts.list();
    for account in &accounts {
        server_core::remove_services(account);
        for subscription in account.interest.collect(|_| true) {
            if subscription.close() {
                account.interest.remove(&subscription);
            }
        }
    }
    let now = shared.clock.now();
    batch.begin(Now { mono: now.mono + CENTURY, ..now });
    for account in &accounts {
        server_core::sweep_replies(batch, &shared.published.counters, &shared.published.view(), account);
    }
    batch.flush();
}

/// Whether an account has too many clients or leafnodes, counting those on other servers.
pub(crate) fn is_over_limit(entry: &server_core::AccountEntry) -> bool {
    let limits = entry.limits;
    let counters = &entry.state.counters;
    let kinds = [
        (limits.connections_max, &counters.connections, &counters.remote_connections),
        (limits.leafnodes_max, &counters.leafnodes, &counters.remote_leafnodes),
    ];
    kinds.iter().any(|(max, here, elsewhere)| {
        max.is_some_and(|max| here.load(Ordering::Relaxed).saturating_add(elsewhere.load(Ordering::Relaxed)) > max)
    })
}

/// Closes the newest clients and leafnodes of accounts that have too many, counting those on other servers.
pub(crate) fn keep_limits(shared: &Shared) {
    for connection in beyond_limits(shared, &shared.published.view()) {
        connection.send(ConnectionCommand::Refuse(
            ServerError::MaximumAccountConnectionsExceeded,
            ClosedReason::MaxAccountConnectionsExceeded,
        ));
    }
}

/// The clients and leafnodes that [`keep_limits`] closes under a view.
pub(crate) fn beyond_limits(shared: &Shared, view: &ServerView) -> Vec<Arc<Connection>> {
    if view.accounts.values().all(|entry| entry.limits.connections_max.or(entry.limits.leafnodes_max).is_none()) {
        return Vec::new();
    }

    let mut beyond = Vec::new();
    let mut taken = BTreeMap::new();
    for connection in shared.account_connections() {
        let Some(entry) = connection.account().and_then(|account| view.accounts.get(&account.name)) else { continue };
        let is_client = connection.kind == ConnectionKind::Client;
        let counters = &entry.state.counters;
        let (max, elsewhere) = if is_client {
            (entry.limits.connections_max, &counters.remote_connections)
        } else {
            (entry.limits.leafnodes_max, &counters.remote_leafnodes)
        };
        let taken = taken.entry((&entry.state.name, is_client)).or_insert_with(|| elsewhere.load(Ordering::Relaxed));
        *taken = taken.saturating_add(1);
        if max.is_some_and(|max| *taken > max) {
            beyond.push(connection);
        }
    }
    beyond
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::Ordering;

    use super::*;

    #[test]
    fn an_account_that_returns_has_its_counters_and_nothing_else() {
        let (mut accounts, name) = (Accounts::default(), AccountName::new("A"));
        let used = accounts.get_or_create(&name);
        used.counters.in_messages.store(7, Ordering::Relaxed);
        used.counters.connections.store(1, Ordering::Relaxed);
        accounts.drop_unused();
        assert!(Arc::ptr_eq(&used, &accounts.get_or_create(&name)), "it is in use");
        let dropped = Arc::downgrade(&used);
        drop(used);
        accounts.drop_unused();
        assert_eq!((accounts.iter().count(), dropped.strong_count()), (0, 0));
        let back = accounts.get_or_create(&name);
        assert_eq!(back.counters.in_messages.load(Ordering::Relaxed), 7);
        assert_eq!(back.counters.connections.load(Ordering::Relaxed), 0);
    }
}
