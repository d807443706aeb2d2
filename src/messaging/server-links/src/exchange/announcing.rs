//! The accounts whose interest a peer receives, and how far it has come.

use std::collections::BTreeMap;
use std::sync::Arc;

use account::{AccountMap, AccountName, PeerRules};
use server_core::{AccountEntry, AccountState, Batch, Peer, ServerView};

use crate::gateway::{COMMAND_INTEREST_END, COMMAND_INTEREST_START, account_command};

/// Existing interest is announced while fewer bytes than this wait for the peer.
const PENDING_BYTES_MAX: usize = 1024 * 1024;
/// Keys that one turn announces, so that the other connections of the thread are served in between.
const TURN_KEYS: usize = 4096;
/// What an account counts as beside its keys.
const ACCOUNT_KEYS: usize = 32;

#[derive(Debug)]
pub(crate) struct Announcing {
    peer: Arc<Peer>,
    rules: PeerRules,
    /// The name of this cluster, if the peer is a gateway.
    gateway: Option<String>,
    joined: BTreeMap<AccountName, Arc<AccountState>>,
    /// Accounts whose existing interest the peer has not completely received; the last one has its turn.
    waiting: Vec<Arc<AccountState>>,
    /// The accounts of the last call of [`Self::follow`].
    followed: Option<AccountMap<AccountEntry>>,
}

impl Announcing {
    pub(super) fn new(peer: &Arc<Peer>, rules: PeerRules) -> Self {
        Self {
            peer: Arc::clone(peer),
            rules,
            gateway: None,
            joined: BTreeMap::new(),
            waiting: Vec::new(),
            followed: None,
        }
    }

    /// Encloses the existing interest of each account in the commands of the cluster `gateway`.
    pub(crate) fn mark_accounts_as(&mut self, gateway: &str) {
        self.gateway = Some(gateway.to_owned());
    }

    /// Announces these accounts from now on. Of others, the peer receives nothing more.
    pub(crate) fn set_accounts(&mut self, batch: &mut Batch, accounts: impl Iterator<Item = Arc<AccountState>>) {
        let mut wanted: BTreeMap<_, _> = accounts.map(|account| (account.name.clone(), account)).collect();
        self.waiting.retain(|account| wanted.contains_key(&account.name) && self.joined.contains_key(&account.name));
        for (_, account) in self.joined.extract_if(.., |name, _| wanted.remove(name).is_none()) {
            account.interest.remove_audience(&self.peer);
        }
        self.waiting.splice(..0, wanted.into_values().rev());
        self.proceed(batch);
    }

    /// Announces the accounts of a view that the connection carries, and withdraws the interest of those that were removed.
    pub(crate) fn follow(&mut self, batch: &mut Batch, view: &ServerView, is_carried: impl Fn(&str) -> bool) {
        if let Some(old) = self.followed.replace(view.accounts.clone()) {
            let changed = view.accounts.differences(&old, |one, other| Arc::ptr_eq(&one.state, &other.state));
            if !changed.iter().any(|name| old.contains_key(name)) {
                let added = changed.iter().rev().filter(|name| is_carried(name.as_str()));
                self.waiting.splice(..0, added.filter_map(|name| Some(Arc::clone(&view.accounts.get(name)?.state))));
                return self.proceed(batch);
            }
        }
        for account in self.joined.values().filter(|account| !view.accounts.contains_key(&account.name)) {
            let nothing =
                PeerRules::default().and(Some(&crate::permission::denying(&[">"]))).expect("the rule is valid");
            account.interest.set_audience_rules(batch, &self.peer, &nothing);
        }
        self.set_accounts(
            batch,
            view.accounts
                .values()
                .filter(|entry| is_carried(entry.state.name.as_str()))
                .map(|entry| Arc::clone(&entry.state)),
        );
    }

    /// Makes the next [`Self::follow`] check all accounts, because the connection carries other ones now.
    pub(crate) fn forget_view(&mut self) {
        self.followed = None;
    }

    pub(crate) fn set_rules(&mut self, batch: &mut Batch, rules: PeerRules) {
        if rules != self.rules {
            for account in self.joined.values() {
                account.interest.set_audience_rules(batch, &self.peer, &rules);
            }
            self.rules = rules;
        }
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Announces the next part of the existing interest.
    pub(crate) fn proceed(&mut self, batch: &mut Batch) {
        let connection = &self.peer.connection;
        let mut spent = 0;
        while let Some(account) = self.waiting.last()
            && spent < TURN_KEYS
            && connection.outbound.pending_bytes() < PENDING_BYTES_MAX
        {
            let mark = |batch: &mut Batch, command| {
                if let Some(gateway) = &self.gateway {
                    batch.append_protocol(connection, &account_command(gateway, command, &account.name));
                }
            };
            if self.joined.insert(account.name.clone(), Arc::clone(account)).is_none() {
                mark(batch, COMMAND_INTEREST_START);
                account.interest.add_audience(&self.peer, &account.name, &self.rules);
            }
            if let Some(keys) = account.interest.announce_page(batch, &self.peer) {
                spent += keys + ACCOUNT_KEYS;
            } else {
                mark(batch, COMMAND_INTEREST_END);
                self.waiting.pop();
            }
        }
    }
}
