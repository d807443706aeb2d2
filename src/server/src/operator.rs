//! The hub's part of operator mode: publishes the accounts that the resolver has loaded.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use account::{TrustedAccount, TrustedAccounts};
use clock::Timestamp;
use jwt::claims::{AccountLimits, JetStreamLimits};
use options::{AccountJetStreamOptions, Options};
use server_core::{ConnectionCommand, ConnectionKind, ServerView, install_services};
use tokio::sync::watch;

use crate::hub::Hub;
use crate::publish_view::{ViewError, authenticator, build_view};

/// How long the first users of an account wait for routes and gateways to announce it, and how often the hub checks.
const ANNOUNCE_WAIT: Duration = Duration::from_millis(500);
const ANNOUNCE_POLL: Duration = Duration::from_millis(1);

/// The published accounts of operator mode; empty in other modes.
#[derive(Debug)]
pub(crate) struct OperatorAccounts {
    pub(crate) accounts: Arc<TrustedAccounts>,
    /// Passes the options of a reload to the resolver.
    pub(crate) reloads: watch::Sender<Arc<Options>>,
    /// When the imports of all accounts were last resolved.
    resolved_at: Timestamp,
    /// Idle clients keep earlier views in memory.
    has_old_views: bool,
}

impl OperatorAccounts {
    pub(crate) fn new(accounts: Arc<TrustedAccounts>, options: &Arc<Options>, resolved_at: Timestamp) -> Self {
        Self { accounts, reloads: watch::Sender::new(Arc::clone(options)), resolved_at, has_old_views: false }
    }
}

impl Hub {
    /// The options with the JetStream limits of account JWTs.
    pub(crate) fn jetstream_options(&self) -> Arc<Options> {
        if self.operator.accounts.is_empty() || !self.options.jetstream.is_enabled {
            return Arc::clone(&self.options);
        }
        let mut options = Options::clone(&self.options);
        let accounts =
            self.operator.accounts.iter().filter(|(key, _)| self.options.accounts.system_account.as_ref() != Some(key));
        options.accounts.jetstream = accounts
            .filter_map(|(key, account)| Some((key.clone(), jetstream_limits(&account.claims.nats.limits)?)))
            .collect();
        Arc::new(options)
    }

    /// Applies the JetStream limits of account JWTs, unless streams are still being recovered.
    pub(crate) fn configure_jetstream(&self) {
        if let Some(jetstream) =
            self.jetstream.get().filter(|_| self.recovery.is_none() && self.options.operator.is_enabled())
        {
            jetstream.configure(&self.jetstream_options());
        }
    }

    /// Replaces the accounts. Changes apply at once; users of new accounts are accepted when JetStream and routes are ready.
    pub(crate) async fn publish_accounts(&mut self, accounts: Arc<TrustedAccounts>) -> Result<(), ViewError> {
        let old = std::mem::replace(&mut self.operator.accounts, Arc::clone(&accounts));
        let is_new = |key: &str| !old.contains_key(key) && accounts.contains_key(key);
        let is_addition = !self.options.accounts.system_account.iter().any(|key| is_new(key.as_str()))
            && old.iter().all(|(key, account)| {
                accounts.get(key).is_some_and(|new| Arc::ptr_eq(account, new)) && !account.exporters().any(is_new)
            });
        if is_addition {
            self.add_accounts(accounts.values().filter(|account| !old.contains_key(account.key())).collect())?;
        } else {
            let mut known = TrustedAccounts::clone(&accounts);
            known.retain(|key, _| old.contains_key(key));
            self.rebuild_accounts(&Arc::new(known))?;
        }
        self.configure_jetstream();
        let added: Vec<_> = accounts.keys().filter(|key| !old.contains_key(*key)).collect();
        if !added.is_empty() {
            if self.options.has_peers() {
                crate::events::Events::request_connections(&self.shared, &added);
            }
            self.wait_for_announcements().await;
            let (published, authenticator) =
                (&self.shared.published, Arc::new(authenticator(&self.options, &accounts)?));
            published.publish(ServerView { authenticator, ..ServerView::clone(&published.view()) });
            self.operator.has_old_views = true;
        }
        Ok(())
    }

    /// Applies activations that have expired or become valid, and frees earlier views.
    pub(crate) fn sweep_operator_accounts(&mut self) {
        let (accounts, now) = (Arc::clone(&self.operator.accounts), self.shared.clock.wall());
        if accounts.values().filter_map(|account| account.next_change(self.operator.resolved_at)).any(|at| at <= now)
            && let Err(error) = self.rebuild_accounts(&accounts)
        {
            tracing::error!("Cannot update the imports of accounts: {error}");
        }
        if self.operator.has_old_views {
            self.reauthorize_all();
        }
    }

    /// Resolves only new accounts and their exporters. No published account may import from a new one.
    fn add_accounts(&mut self, new: Vec<&Arc<TrustedAccount>>) -> Result<(), ViewError> {
        let all = Arc::clone(&self.operator.accounts);
        let added: BTreeSet<_> = new.iter().map(|account| account.key().clone()).collect();
        let mut open: Vec<_> =
            new.into_iter().chain(self.options.accounts.system_account.iter().filter_map(|key| all.get(key))).collect();
        let mut needed = TrustedAccounts::new();
        while let Some(account) = open.pop() {
            if needed.insert(account.key().clone(), Arc::clone(account)).is_none() {
                open.extend(account.exporters().filter_map(|key| all.get(key)));
            }
        }
        let part = self.install_accounts(&Arc::new(needed))?;
        let mut view = ServerView::clone(&self.shared.published.view());
        view.accounts.extend(part.accounts.into_iter().filter(|(key, _)| added.contains(key)));
        self.shared.published.publish(view);
        Ok(())
    }

    /// Resolves all accounts again, and accepts the users of `accepted`.
    fn rebuild_accounts(&mut self, accepted: &Arc<TrustedAccounts>) -> Result<(), ViewError> {
        self.operator.resolved_at = self.shared.clock.wall();
        let accounts = self.install_accounts(&Arc::clone(&self.operator.accounts))?.accounts;
        let (published, authenticator) = (&self.shared.published, Arc::new(authenticator(&self.options, accepted)?));
        published.publish(ServerView { accounts, authenticator, ..ServerView::clone(&published.view()) });
        self.reauthorize_all();
        crate::accounts::keep_limits(&self.shared);
        Ok(())
    }

    fn install_accounts(&mut self, accounts: &Arc<TrustedAccounts>) -> Result<ServerView, ViewError> {
        let (address, now) = (self.client_ports.advertised(&self.options), self.shared.clock.wall());
        build_view(&self.options, &self.identity, &address, &mut self.accounts, accounts, now).inspect(install_services)
    }

    fn reauthorize_all(&mut self) {
        self.operator.has_old_views = false;
        for connection in self.shared.registry.open().into_iter().chain(self.shared.peering.connections()) {
            connection.send(ConnectionCommand::Reauthorize);
        }
    }

    /// Without this wait, a client's first request could reach another server before the subscription for its response.
    async fn wait_for_announcements(&self) {
        let generation = self.shared.published.generation();
        let mut peers: Vec<_> =
            self.shared.peering.records().iter().map(|record| Arc::clone(&record.peer.connection)).collect();
        peers.retain(|peer| peer.kind != ConnectionKind::Leafnode);
        peers.iter().for_each(|peer| peer.send(ConnectionCommand::Reauthorize));
        let until = self.shared.clock.mono() + ANNOUNCE_WAIT;
        while peers.iter().any(|peer| peer.counters.announced_view.load(Ordering::Acquire) < generation)
            && self.shared.clock.mono() < until
        {
            tokio::time::sleep(ANNOUNCE_POLL).await;
        }
    }
}

/// `None` if the account has no JetStream.
fn jetstream_limits(limits: &AccountLimits) -> Option<AccountJetStreamOptions> {
    let has_storage = |limits: &JetStreamLimits| limits.mem_storage != 0 || limits.disk_storage != 0;
    let tiers = &limits.tiered_limits;
    if tiers.is_empty() {
        return has_storage(&limits.jetstream).then(|| tier_limits(&limits.jetstream));
    }
    tiers.values().any(has_storage).then(|| AccountJetStreamOptions {
        tiers: tiers.iter().map(|(name, limits)| (name.clone(), tier_limits(limits))).collect(),
        ..tier_limits(tiers.get("R1").unwrap_or(&JetStreamLimits::default()))
    })
}

fn tier_limits(limits: &JetStreamLimits) -> AccountJetStreamOptions {
    let limit = |value: i64| u64::try_from(value).ok();
    let positive = |value: i64| limit(value).filter(|value| *value > 0);
    AccountJetStreamOptions {
        memory_bytes_max: limit(limits.mem_storage),
        store_bytes_max: limit(limits.disk_storage),
        streams_max: limit(limits.streams),
        consumers_max: limit(limits.consumer),
        requires_max_bytes: limits.max_bytes_required,
        memory_stream_bytes_max: positive(limits.mem_max_stream_bytes),
        store_stream_bytes_max: positive(limits.disk_max_stream_bytes),
        ack_pending_max: positive(limits.max_ack_pending),
        ..AccountJetStreamOptions::default()
    }
}
