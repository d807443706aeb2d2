//! The hub's part of operator mode: publishes the accounts that the resolver has loaded.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use account::{AccountName, Dependencies, TrustedAccounts};
use clock::Timestamp;
use options::{AccountJetStreamOptions, Options};
use server_core::{ConnectionCommand, ConnectionKind, ServerView, install_services_of, remove_services};
use tokio::sync::watch;

use crate::hub::Hub;
use crate::jwt_limits::jetstream_limits;
use crate::publish_view::{ViewError, authenticator, replace_accounts};

/// Idle clients keep earlier views in memory. After this number of views, all are made to take the current one.
const OLD_VIEWS_MAX: u64 = 2048;

/// How long the first users of an account wait for routes and gateways to announce it, and how often the hub checks.
const ANNOUNCE_WAIT: Duration = Duration::from_millis(500);
const ANNOUNCE_POLL: Duration = Duration::from_millis(1);

/// The published accounts of operator mode; empty in other modes.
#[derive(Debug)]
pub(crate) struct OperatorAccounts {
    pub(crate) accounts: Arc<TrustedAccounts>,
    /// Passes the options of a reload to the resolver.
    pub(crate) reloads: watch::Sender<Arc<Options>>,
    /// The latest of them whose accounts the resolver has published.
    pub(crate) reloaded: watch::Sender<Arc<Options>>,
    dependencies: Dependencies,
    /// The generation at which all connections were last notified.
    notified_at: u64,
}

impl OperatorAccounts {
    pub(crate) fn new(accounts: Arc<TrustedAccounts>, options: &Arc<Options>, resolved_at: Timestamp) -> Self {
        let dependencies = Dependencies::new(&accounts, resolved_at);
        let [reloads, reloaded] = std::array::from_fn(|_| watch::Sender::new(Arc::clone(options)));
        Self { accounts, reloads, reloaded, dependencies, notified_at: 0 }
    }
}

impl Hub {
    /// The options with the JetStream limits of account JWTs.
    pub(crate) fn jetstream_options(&self) -> Arc<Options> {
        if self.operator.accounts.is_empty() || !self.options.jetstream.is_enabled {
            return Arc::clone(&self.options);
        }
        let mut options = Options::clone(&self.options);
        options.accounts.jetstream =
            self.operator.accounts.keys().filter_map(|key| Some((key.clone(), self.jetstream_of(key)?))).collect();
        Arc::new(options)
    }

    fn jetstream_of(&self, key: &AccountName) -> Option<AccountJetStreamOptions> {
        let is_system = self.options.accounts.system_account.as_ref() == Some(key);
        jetstream_limits(&self.operator.accounts.get(key).filter(|_| !is_system)?.claims.nats.limits)
    }

    /// Applies the JetStream limits of all account JWTs, after the streams have been recovered.
    pub(crate) fn configure_jetstream(&self) {
        if let Some(jetstream) = self.jetstream.get().filter(|_| self.options.operator.is_enabled()) {
            jetstream.configure(&self.jetstream_options());
        }
    }

    /// Replaces the accounts. Changes apply at once; users of new accounts are accepted when JetStream and routes are ready.
    ///
    /// The cost depends on the changed accounts and their importers, not on the number of loaded ones.
    pub(crate) async fn publish_accounts(&mut self, accounts: Arc<TrustedAccounts>) -> Result<(), ViewError> {
        let now = self.shared.clock.wall();
        let old = std::mem::replace(&mut self.operator.accounts, Arc::clone(&accounts));
        let affected = self.operator.dependencies.replace(&old, &accounts, now);
        let added: Vec<_> = affected.iter().filter(|key| !old.contains_key(*key)).collect();
        let mut accepted = TrustedAccounts::clone(&accounts);
        for key in &added {
            accepted.remove(key);
        }
        self.resolve_accounts(affected.clone(), &Arc::new(accepted), now)?;
        if !added.is_empty() {
            if self.options.has_peers() {
                let is_remote =
                    |key: &AccountName| !self.options.jetstream.is_enabled && self.jetstream_of(key).is_some();
                crate::system::request_connections(&self.shared, &added, is_remote);
                self.wait_for_announcements().await;
            }
            let published = &self.shared.published;
            let authenticator = Arc::new(authenticator(&self.options, &accounts)?);
            published.publish(ServerView { authenticator, ..ServerView::clone(&published.view()) });
        }
        Ok(())
    }

    /// Applies the activations and exporters that have expired or become valid.
    pub(crate) fn sweep_operator_accounts(&mut self) {
        let accounts = Arc::clone(&self.operator.accounts);
        let now = self.shared.clock.wall();
        let affected = self.operator.dependencies.take_due(&accounts, now);
        if !affected.is_empty()
            && let Err(error) = self.resolve_accounts(affected, &accounts, now)
        {
            tracing::error!("Cannot update the imports of accounts: {error}");
        }
    }

    /// Resolves some accounts again, notifies their connections and streams, and accepts the users of `accepted`.
    fn resolve_accounts(
        &mut self,
        mut affected: BTreeSet<AccountName>,
        accepted: &Arc<TrustedAccounts>,
        now: Timestamp,
    ) -> Result<(), ViewError> {
        let old = self.shared.published.view();
        let loaded = &self.operator.accounts;
        // Every account imports services of the system account.
        if let Some(system) = old.system_account.as_ref().filter(|system| affected.contains(&system.name)) {
            let exports = loaded.get(&system.name).map(|account| account.resolve(loaded, now).exports);
            if old.accounts.get(&system.name).is_none_or(|old| old.view.config().exports != exports.unwrap_or_default())
            {
                affected.extend(old.accounts.keys().cloned());
            }
        }
        let view = ServerView {
            authenticator: Arc::new(authenticator(&self.options, accepted)?),
            accounts: replace_accounts(&self.options, &old.accounts, &mut self.accounts, loaded, &affected, now),
            ..ServerView::clone(&old)
        };
        for key in &affected {
            match (view.accounts.get(key), old.accounts.get(key)) {
                (Some(entry), _) => install_services_of(&view, entry),
                (None, Some(removed)) => remove_services(&removed.state),
                (None, None) => {}
            }
        }
        self.shared.published.publish(view);
        if affected.iter().any(|key| old.accounts.contains_key(key)) {
            self.reauthorize(|account| affected.contains(account));
            let view = self.shared.published.view();
            if affected.iter().filter_map(|key| view.accounts.get(key)).any(crate::accounts::is_over_limit) {
                crate::accounts::keep_limits(&self.shared);
            }
        }
        let generation = self.shared.published.generation();
        if generation - self.operator.notified_at >= OLD_VIEWS_MAX {
            self.operator.notified_at = generation;
            self.reauthorize(|_| true);
        }
        if let Some(jetstream) = self.jetstream.get().filter(|_| self.recovery.is_none()) {
            jetstream.configure_accounts(&affected.iter().map(|key| (key.clone(), self.jetstream_of(key))).collect());
        }
        Ok(())
    }

    /// Notifies the connections of some accounts, and those without an account: routes, gateways and running logins.
    fn reauthorize(&self, is_affected: impl Fn(&AccountName) -> bool) {
        for connection in self.shared.registry.open_in_any_order().into_iter().chain(self.shared.peering.connections())
        {
            let has_account = matches!(connection.kind, ConnectionKind::Client | ConnectionKind::Leafnode);
            if connection.account().filter(|_| has_account).is_none_or(|account| is_affected(&account.name)) {
                connection.send(ConnectionCommand::Reauthorize);
            }
        }
    }

    /// Without this wait, a client's first request could reach another server before the subscription for its response.
    async fn wait_for_announcements(&self) {
        let generation = self.shared.published.generation();
        let mut peers: Vec<_> =
            self.shared.peering.records().iter().map(|record| Arc::clone(&record.peer.connection)).collect();
        peers.retain(|peer| peer.kind != ConnectionKind::Leafnode);
        for peer in &peers {
            peer.send(ConnectionCommand::Reauthorize);
        }
        let until = self.shared.clock.mono() + ANNOUNCE_WAIT;
        while peers.iter().any(|peer| peer.counters.announced_view.load(Ordering::Acquire) < generation)
            && self.shared.clock.mono() < until
        {
            tokio::time::sleep(ANNOUNCE_POLL).await;
        }
    }
}
