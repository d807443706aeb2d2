//! The resolver thread of operator mode: loads accounts at their first use, and passes them and their changes to the hub.
//!
//! The first use is a login, or interest, a message or a request from another server. Servers announce only loaded accounts,
//! and a gateway or JetStream server also serves accounts whose users all connect elsewhere.
//!
//! It handles all inputs that wait, has the hub publish the result once, and only then continues logins and responds.
//!
//! Source: NATS documentation, "Account lookup using Resolver".

mod account_server;
mod deletions;
mod directory;
mod fetches;
mod offline;
mod renewals;
mod services;
mod store;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use account::{AccountName, ClaimsError, TrustedAccounts};
use account_server::{DOWNLOAD_TIME_MAX, FETCH_TIMEOUT};
use clock::Moment;
use fetches::{Fetches, Waiter};
use jwt::{KeyKind, TokenError, is_valid_public_key};
use options::Options;
use renewals::Renewals;
use server_core::Shares;
use services::{Request, Services};
use store::{Source, log_failure};
use tokio::sync::{mpsc, oneshot, watch};

use crate::hub_command::HubCommand;
use crate::shared::{AccountRequest, Shared};

pub(crate) use offline::{accounts_after_reload, configured_account};
pub(crate) use store::AccountStore;

/// Inputs of one kind that are handled together. Further logins wait in their connections.
pub(crate) const BATCH_MAX: usize = 1024;

/// Accounts of other servers that wait to be loaded, and those that were not found. Further ones wait for the next retry.
const PEER_ACCOUNTS_MAX: usize = 64 * 1024;

/// The holder of the fetches of accounts that are not loaded, and that imports or other servers name. Those of logins have another.
const NAMED_ACCOUNTS: &str = "named accounts";

/// How often missing accounts are fetched again.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// How often deadlines are checked while there is work, and otherwise.
const BUSY_TICK: Duration = Duration::from_millis(10);
const IDLE_TICK: Duration = Duration::from_millis(250);

/// Why the resolver does not start, or does not accept a JWT.
#[derive(Debug, thiserror::Error)]
pub enum ResolverError {
    /// The directory or the account server is not available.
    #[error("cannot use {place}: {source}")]
    Open {
        /// The directory, or host and port.
        place: String,
        source: std::io::Error,
    },
    /// The resolver does not have the system account.
    #[error("error resolving system account: account missing")]
    SystemAccount,
    /// A JWT cannot be read.
    #[error("{0}")]
    Token(#[from] TokenError),
    /// An account is invalid or not trusted.
    #[error("{0}")]
    Claims(#[from] ClaimsError),
    /// A JWT is not that of the requested account.
    #[error("subject does not match jwt content")]
    OtherAccount,
    /// A JWT was issued before the last one of its account.
    #[error("jwt is older than the last jwt of the account; pull the account, or sign it again")]
    Outdated,
    /// A request is not allowed.
    #[error("{0}")]
    Refused(&'static str),
    /// A JWT cannot be stored or fetched.
    #[error("{0}")]
    Io(#[from] std::io::Error),
}

/// The response of an account server; empty if the request failed.
type Download = (AccountName, String);

pub(crate) struct Resolver {
    shared: Arc<Shared>,
    store: AccountStore,
    services: Services,
    requests: mpsc::Receiver<Request>,
    /// Accounts that have come into use without a login.
    of_peers: mpsc::Receiver<AccountName>,
    downloads: (mpsc::Sender<Download>, mpsc::Receiver<Download>),
    fetches: Fetches,
    renewals: Renewals,
    /// Accounts and logins that may be able to continue.
    ready: Vec<Waiter>,
    published: TrustedAccounts,
    retry_at: Moment,
}

impl Resolver {
    /// Subscribes the claims services. The loaded accounts of `store` must be published.
    pub(crate) fn new(store: AccountStore, shared: Arc<Shared>) -> Self {
        let (services, requests) = Services::new(&shared, &store);
        let (sender, of_peers) = mpsc::channel(PEER_ACCOUNTS_MAX);
        shared.peering.accounts.load_with(move |key| drop(sender.try_send(key.clone())));
        Self {
            published: store.loaded.clone(),
            retry_at: shared.clock.mono() + FETCH_TIMEOUT * 2,
            fetches: Fetches::new(shared.published.memory.limit()),
            shared,
            store,
            services,
            requests,
            of_peers,
            // When it is full, downloads wait.
            downloads: mpsc::channel(BATCH_MAX),
            renewals: Renewals::default(),
            ready: Vec::new(),
        }
    }

    /// Runs until it is dropped.
    pub(crate) async fn run(
        mut self,
        mut inbox: mpsc::Receiver<AccountRequest>,
        mut reloads: watch::Receiver<Arc<Options>>,
        reloaded: watch::Sender<Arc<Options>>,
        hub: mpsc::Sender<HubCommand>,
    ) {
        loop {
            self.handle_time();
            // A lookup that nobody receives would make the logins to its account wait for the timeout.
            if self.store.directory().is_none() || self.services.can_look_up() {
                for key in std::mem::take(&mut self.store.to_fetch) {
                    self.fetch(key, &AccountName::new(NAMED_ACCOUNTS));
                }
            }
            let is_applied = self.publish(&hub).await;
            self.services.send_responses(is_applied);
            if is_applied {
                reloaded.send_replace(Arc::clone(&self.store.options));
            }

            let tick = if self.fetches.is_empty() && !self.services.is_packing() { IDLE_TICK } else { BUSY_TICK };
            let mut logins = Vec::new();
            let mut requests = Vec::new();
            let mut downloads = Vec::new();
            let mut of_peers = Vec::new();
            tokio::select! {
                1.. = inbox.recv_many(&mut logins, BATCH_MAX) => {}
                1.. = self.of_peers.recv_many(&mut of_peers, BATCH_MAX) => {}
                // Fewer, because each may wait for the disk.
                1.. = self.requests.recv_many(&mut requests, BATCH_MAX / 16) => {}
                1.. = self.downloads.1.recv_many(&mut downloads, BATCH_MAX) => {}
                Ok(()) = reloads.changed() => {
                    let options = Arc::clone(&reloads.borrow());
                    self.store.reload(options);
                }
                () = tokio::time::sleep(tick) => {}
            }
            for (key, login) in logins {
                self.handle_login(key, login);
            }
            for key in of_peers {
                self.store.load_for_peers(key);
            }
            for (key, token) in &downloads {
                self.handle_fetched(key.as_str(), token);
            }
            for request in requests {
                if let Some((key, token)) = self.services.handle(&request, &mut self.store, |key| self.fetches.has(key))
                {
                    self.handle_fetched(&key, &token);
                }
            }
        }
    }

    fn handle_login(&mut self, key: AccountName, login: oneshot::Sender<()>) {
        if self.store.loaded.get(&key).is_none_or(|account| account.is_placeholder()) {
            self.store.load(key.as_str());
        }
        if !self.has_valid(key.as_str()) {
            self.fetch(key.clone(), &Shares::unknown_account());
        }
        self.ready.push((key, Some(login)));
    }

    fn has_valid(&self, key: &str) -> bool {
        self.store.loaded.get(key).is_some_and(|account| {
            !account.is_stale && !account.is_placeholder() && account.is_valid_at(self.shared.clock.wall())
        })
    }

    fn handle_time(&mut self) {
        let now = self.shared.clock.mono();
        // A response that has arrived in time may still wait behind others.
        let grace = if self.requests.is_empty() { Duration::ZERO } else { DOWNLOAD_TIME_MAX };
        while let Some(key) = self.fetches.overdue(now, grace) {
            self.finish(key.as_str());
        }
        let sources = self.lookup_sources();
        while let Some(key) = self.fetches.take_repeat(now, sources) {
            self.services.look_up(&key);
        }
        if self.retry_at <= now {
            self.retry_at = now + RETRY_INTERVAL;
            self.store.retry(self.shared.peering.accounts.names().into_iter());
        }
        for (key, left) in self.store.renewed.drain(..) {
            self.renewals.set(key, now + left, now);
        }
        while let Some((key, is_stale)) = self.renewals.take_due(now) {
            if is_stale {
                self.store.mark_stale(&key);
            }
            self.store.to_fetch.insert(key);
        }
        self.services.synchronize(&mut self.store);
    }

    /// The fetch counts for its account if that is loaded, and else for `holder`.
    fn fetch(&mut self, key: AccountName, holder: &AccountName) {
        let now = self.shared.clock.mono();
        if !is_valid_public_key(key.as_str(), KeyKind::Account) {
            return;
        }
        let is_loaded = self.store.loaded.get(&key).is_some_and(|account| !account.is_placeholder());
        let Some(place) = self.fetches.take_place(&key, if is_loaded { &key } else { holder }, now) else { return };
        let (timeout, sources) = match &self.store.source {
            Source::Memory(_) => return,
            Source::Directory(_) if self.store.is_full() && !self.store.options.has_peers() => return,
            Source::Directory(directory) => {
                self.services.look_up(&key);
                (directory.options.fetch_timeout, self.lookup_sources())
            }
            Source::Url(server) => {
                let server = Arc::clone(server);
                let key = key.clone();
                let downloads = self.downloads.0.clone();
                threads::tasks::spawn_local("account fetch", async move {
                    let fetched = server.download(key.clone()).await;
                    let token = log_failure(key.as_str(), fetched.map_err(ResolverError::Io));
                    drop(downloads.send((key, token.unwrap_or_default())).await);
                });
                (DOWNLOAD_TIME_MAX + FETCH_TIMEOUT, 1)
            }
        };
        self.fetches.begin(key.clone(), place, now + timeout, sources);
        if matches!(self.store.source, Source::Directory(_)) {
            self.fetches.repeat(key, now);
        }
    }

    /// Returns how many servers may respond to a lookup. A full resolver also responds to its own.
    fn lookup_sources(&self) -> u64 {
        self.shared.events.active_servers().saturating_sub(u64::from(!self.store.is_full()))
    }

    fn handle_fetched(&mut self, key: &str, token: &str) {
        // A later response may have a newer JWT.
        let is_awaited = self.fetches.has(key);
        let is_found = (is_awaited || self.store.loaded.contains_key(key))
            && !token.is_empty()
            && log_failure(key, self.store.merge_fetched(key, token, is_awaited)).is_some();
        if is_awaited && (is_found || self.fetches.record_miss(key)) {
            self.finish(key);
        }
    }

    fn finish(&mut self, key: &str) {
        let missed_at = (!self.has_valid(key)).then(|| self.shared.clock.mono());
        self.ready.extend(self.fetches.finish(key, missed_at));
    }

    /// The fetch that an account waits for: its own, or that of an exporter if the account is new.
    fn awaited_by(&self, key: &str) -> Option<AccountName> {
        let mut open = vec![key];
        let mut seen = BTreeSet::new();
        while let Some(key) = open.pop().filter(|_| !self.fetches.is_empty()) {
            if self.fetches.has(key) {
                return Some(AccountName::new(key));
            }
            if !self.published.contains_key(key) && seen.insert(key) {
                open.extend(self.store.loaded.get(key).into_iter().flat_map(|account| account.exporters()));
            }
        }
        None
    }

    /// Passes the changed accounts that are complete to the hub, waits, and continues their logins. `false` if the hub has
    /// not applied them, because the server is stopping.
    async fn publish(&mut self, hub: &mpsc::Sender<HubCommand>) -> bool {
        let mut accounts = self.published.clone();
        let mut logins = Vec::new();
        let changed = std::mem::take(&mut self.store.changed).into_iter().map(|key| (key, None));
        for (key, login) in changed.chain(std::mem::take(&mut self.ready)) {
            let is_update = login.is_none() && self.published.contains_key(&key);
            match (self.awaited_by(key.as_str()).filter(|_| !is_update), login) {
                (Some(fetch), login) => self.fetches.wait(&fetch, (key, login)),
                (None, Some(login)) => logins.push(login),
                (None, None) => accounts.copy_from(&self.store.loaded, &key),
            }
        }
        if accounts.differences(&self.published, Arc::ptr_eq).is_empty() {
            return true;
        }
        self.published = accounts.clone();
        let (done, applied) = oneshot::channel();
        let is_applied =
            hub.send(HubCommand::Accounts(Arc::new(accounts), done)).await.is_ok() && applied.await.is_ok();
        drop(logins);
        is_applied
    }
}
