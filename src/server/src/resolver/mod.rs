//! The resolver thread of operator mode: loads accounts at their first use, and passes them and their changes to the hub.
//!
//! It handles all inputs that wait, has the hub publish the result once, and only then continues logins and responds.
//!
//! Source: NATS documentation, "Account lookup using Resolver".

mod account_server;
mod directory;
mod services;
mod store;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use account::{AccountName, ClaimsError, TrustedAccounts};
use clock::Moment;
use jwt::{KeyKind, TokenError, is_valid_public_key};
use options::Options;
use tokio::sync::{Semaphore, mpsc, oneshot, watch};

pub(crate) use store::AccountStore;

use crate::hub::HubCommand;
use crate::network::Shared;
use account_server::FETCH_TIMEOUT;
use services::{Request, Services};
use store::{Source, log_failure};

/// Inputs of one kind that are handled together. Further logins wait in their connections.
pub(crate) const BATCH_MAX: usize = 1024;

/// Accounts that are being fetched or have just not been found; logins to further unknown accounts are rejected.
const FETCHES_MAX: usize = 16 * 1024;

/// Requests to an account server at a time; each has a thread.
const HTTP_REQUESTS_MAX: usize = 32;

/// How long an account is not fetched again, and how often missing accounts are.
const FETCH_PAUSE: Duration = Duration::from_secs(1);
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// How often deadlines are checked while there is work, and otherwise.
const BUSY_TICK: Duration = Duration::from_millis(10);
const IDLE_TICK: Duration = Duration::from_millis(250);

/// A login's request for an account. The sender is dropped when the account is published, or was not found.
pub(crate) type AccountRequest = (AccountName, oneshot::Sender<()>);

/// Why the resolver does not start, or does not accept a JWT.
#[derive(Debug, thiserror::Error)]
pub enum ResolverError {
    /// The directory or the account server is not available.
    #[error("cannot use {place}: {source}")]
    Open {
        /// The directory, or host and port.
        place: String,
        /// The cause.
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
    /// A request is not allowed.
    #[error("{0}")]
    Refused(&'static str),
    /// A JWT cannot be stored or fetched.
    #[error("{0}")]
    Io(#[from] std::io::Error),
}

/// A request for an account that has been sent.
struct Fetch {
    until: Moment,
    /// The servers that may still have it.
    sources: u64,
}

/// The response of an account server; empty if the request failed.
type Download = (AccountName, String);

pub(crate) struct Resolver {
    shared: Arc<Shared>,
    store: AccountStore,
    services: Services,
    requests: mpsc::Receiver<Request>,
    downloads: (mpsc::Sender<Download>, mpsc::Receiver<Download>),
    http_requests: Arc<Semaphore>,
    fetches: BTreeMap<AccountName, Fetch>,
    /// Until when accounts are not fetched again.
    paused: BTreeMap<AccountName, Moment>,
    /// At most one for each connection.
    logins: Vec<AccountRequest>,
    published: Arc<TrustedAccounts>,
    retry_at: Moment,
}

impl Resolver {
    /// Subscribes the claims services. The loaded accounts of `store` must be published.
    pub(crate) fn new(store: AccountStore, shared: Arc<Shared>) -> Self {
        let (services, requests) = Services::new(&shared, &store);
        Self {
            published: Arc::new(store.loaded.clone()),
            retry_at: shared.clock.mono() + FETCH_TIMEOUT * 2,
            shared,
            store,
            services,
            requests,
            // When it is full, downloads wait.
            downloads: mpsc::channel(BATCH_MAX),
            http_requests: Arc::new(Semaphore::new(HTTP_REQUESTS_MAX)),
            fetches: BTreeMap::new(),
            paused: BTreeMap::new(),
            logins: Vec::new(),
        }
    }

    /// Runs until it is dropped.
    pub(crate) async fn run(
        mut self,
        mut inbox: mpsc::Receiver<AccountRequest>,
        mut reloads: watch::Receiver<Arc<Options>>,
        hub: mpsc::Sender<HubCommand>,
    ) {
        loop {
            self.handle_time();
            for key in std::mem::take(&mut self.store.to_fetch) {
                self.fetch(key);
            }
            let is_applied = self.publish(&hub).await;
            self.services.send_responses(is_applied);
            let logins = std::mem::take(&mut self.logins);
            self.logins = logins.into_iter().filter(|(key, _)| self.is_incomplete(key.as_str())).collect();

            let tick = if self.fetches.is_empty() && !self.services.is_packing() { IDLE_TICK } else { BUSY_TICK };
            let (mut logins, mut requests, mut downloads) = (Vec::new(), Vec::new(), Vec::new());
            tokio::select! {
                1.. = inbox.recv_many(&mut logins, BATCH_MAX) => {}
                // Fewer, because each may wait for the disk.
                1.. = self.requests.recv_many(&mut requests, BATCH_MAX / 16) => {}
                1.. = self.downloads.1.recv_many(&mut downloads, BATCH_MAX) => {}
                Ok(()) = reloads.changed() => {
                    let options = Arc::clone(&reloads.borrow());
                    self.store.reload(options);
                }
                () = tokio::time::sleep(tick) => {}
            }
            logins.into_iter().for_each(|login| self.handle_login(login));
            downloads.iter().for_each(|(key, token)| self.handle_fetched(key.as_str(), token));
            for request in requests {
                if let Some((key, token)) =
                    self.services.handle(&request, &mut self.store, |key| self.fetches.contains_key(key))
                {
                    self.handle_fetched(&key, &token);
                }
            }
        }
    }

    fn handle_login(&mut self, login: AccountRequest) {
        let key = login.0.as_str();
        if !self.store.loaded.contains_key(key) {
            self.store.load(key);
        }
        if self.store.loaded.get(key).is_none_or(|account| !account.is_valid_at(self.shared.clock.wall())) {
            self.fetch(login.0.clone());
        }
        self.logins.push(login);
    }

    fn handle_time(&mut self) {
        let now = self.shared.clock.mono();
        self.paused.retain(|_, until| now < *until);
        self.paused.extend(
            self.fetches.extract_if(.., |_, fetch| fetch.until <= now).map(|(key, _)| (key, now + FETCH_PAUSE)),
        );
        if self.retry_at <= now {
            self.retry_at = now + RETRY_INTERVAL;
            self.store.to_fetch.extend(self.store.missing.iter().cloned());
        }
        self.services.synchronize(&mut self.store);
    }

    fn fetch(&mut self, key: AccountName) {
        let is_recent = self.fetches.contains_key(&key) || self.paused.contains_key(&key);
        if is_recent
            || self.fetches.len() + self.paused.len() >= FETCHES_MAX
            || !is_valid_public_key(key.as_str(), KeyKind::Account)
        {
            return;
        }
        let (timeout, sources) = match &self.store.source {
            Source::Memory(_) => return,
            Source::Directory(_) if self.store.is_full() && !self.store.options.has_peers() => return,
            Source::Directory(directory) => {
                self.services.look_up(&key);
                (directory.options.fetch_timeout, self.shared.events.active_servers().saturating_sub(1))
            }
            Source::Url(server) => {
                let (server, key, downloads) = (Arc::clone(server), key.clone(), self.downloads.0.clone());
                let turn = tokio::time::timeout(FETCH_TIMEOUT, Arc::clone(&self.http_requests).acquire_owned());
                threads::tasks::spawn_local("account fetch", async move {
                    let Ok(_permit) = turn.await else { return };
                    let name = key.clone();
                    let fetched = threads::tasks::run_alone("account-fetch", move || server.fetch(name.as_str())).await;
                    let token = log_failure(key.as_str(), fetched.flatten().map_err(ResolverError::Io));
                    drop(downloads.send((key, token.unwrap_or_default())).await);
                });
                (FETCH_TIMEOUT * 2, 1)
            }
        };
        self.fetches.insert(key, Fetch { until: self.shared.clock.mono() + timeout, sources });
    }

    fn handle_fetched(&mut self, key: &str, token: &str) {
        // A later response may have a newer JWT.
        let is_wanted = self.fetches.contains_key(key) || self.store.loaded.contains_key(key);
        let is_found = is_wanted
            && !token.is_empty()
            && log_failure(key, self.store.merge(key, token, self.fetches.contains_key(key))).is_some();
        if let Some(fetch) = self.fetches.get_mut(key) {
            fetch.sources = fetch.sources.saturating_sub(1);
            if is_found || fetch.sources == 0 {
                fetch.until = Moment::default();
            }
        }
    }

    /// Whether an account is being fetched, or is new and waits for an exporter.
    fn is_incomplete(&self, key: &str) -> bool {
        let (mut open, mut seen) = (vec![key], BTreeSet::new());
        while let Some(key) = open.pop() {
            if self.fetches.contains_key(key) {
                return true;
            }
            if !self.published.contains_key(key) && seen.insert(key) {
                open.extend(self.store.loaded.get(key).into_iter().flat_map(|account| account.exporters()));
            }
        }
        false
    }

    /// Passes changed accounts to the hub and waits; `false` if it has not applied them, because the server is stopping.
    async fn publish(&mut self, hub: &mpsc::Sender<HubCommand>) -> bool {
        if !self.store.has_changed {
            return true;
        }
        let mut accounts = self.store.loaded.clone();
        accounts.retain(|key, _| {
            self.fetches.is_empty() || self.published.contains_key(key) || !self.is_incomplete(key.as_str())
        });
        self.store.has_changed = accounts.len() < self.store.loaded.len();
        if accounts.values().map(Arc::as_ptr).eq(self.published.values().map(Arc::as_ptr)) {
            return true;
        }
        self.published = Arc::new(accounts);
        let (done, applied) = oneshot::channel();
        hub.send(HubCommand::Accounts(Arc::clone(&self.published), done)).await.is_ok() && applied.await.is_ok()
    }
}
