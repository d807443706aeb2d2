//! What the MQTT sessions of a server share.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use account::AccountName;
use arc_swap::{ArcSwap, Guard};
use jetstream_api::short_hash;
use monitor_api::MqttRefusals;
use options::Options;
use parking_lot::Mutex;
use server_core::{AccountState, Batch, Published};

use crate::account_sessions::AccountSessions;
use crate::election;
use crate::importers::StreamImports;
use crate::location::Location;
use crate::offline::{OfflineSession, Unstored};
use crate::offline_memory::OfflineMemory;
use crate::stored::loads::ReleaseCounts;

/// Lines that may wait for the log; more are dropped.
const PROBLEMS_MAX: usize = 16;

/// Accounts whose survey starts in one sweep, so that JetStream's request queue stays short.
const SURVEYS_PER_SWEEP: usize = 64;

/// The MQTT part of a server.
#[derive(Debug)]
pub struct Mqtt {
    pub(crate) server: Arc<Server>,
}

/// What sessions know of the server.
pub(crate) struct Server {
    pub(crate) published: Arc<Published>,
    pub(crate) hash: String,
    /// `js_api_timeout`, which no reload changes.
    pub(crate) timeout: Duration,
    pub(crate) memory: OfflineMemory,
    pub(crate) stream_imports: StreamImports,
    pub(crate) releases: ReleaseCounts,
    accounts: Mutex<BTreeMap<AccountName, Arc<AccountSessions>>>,
    options: ArcSwap<Options>,
    problems: Mutex<Vec<String>>,
    /// Returns the number of JetStream servers in the cluster; 0 without one.
    cluster_size: Box<dyn Fn() -> usize + Send + Sync>,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Server").field("hash", &self.hash).finish_non_exhaustive()
    }
}

impl Mqtt {
    /// The MQTT part of the server that `published` describes. `cluster_size` must not wait.
    pub fn new(
        published: Arc<Published>,
        options: Arc<Options>,
        cluster_size: impl Fn() -> usize + Send + Sync + 'static,
    ) -> Self {
        let hash = short_hash(&published.view().info.server_name);
        let releases = ReleaseCounts::new(published.memory.caches());
        let server = Server {
            published,
            hash,
            timeout: options.mqtt.api_timeout,
            memory: OfflineMemory::default(),
            stream_imports: StreamImports::default(),
            releases,
            accounts: Mutex::default(),
            options: ArcSwap::new(options),
            problems: Mutex::default(),
            cluster_size: Box::new(cluster_size),
        };
        Self { server: Arc::new(server) }
    }

    /// Takes reloaded options. They apply to new streams and consumers; `max_ack_pending` also to open sessions.
    pub fn configure(&self, options: Arc<Options>) {
        self.server.options.store(options);
    }

    /// The accounts in which subscriptions were refused since the start.
    pub fn refusals(&self) -> Vec<MqttRefusals> {
        let accounts = self.server.accounts.lock();
        accounts.values().map(|account| account.refusals.lock().clone()).filter(|it| it.count > 0).collect()
    }

    /// What each session without a connection still has to store. A server that stops waits for that before JetStream ends.
    pub fn unstored(&self) -> Vec<Unstored> {
        let accounts: Vec<_> = self.server.accounts.lock().values().cloned().collect();
        let mut sessions = Vec::new();
        for account in accounts {
            sessions.extend(account.offline.lock().values().cloned());
        }
        sessions.iter().map(|session| session.unstored()).filter(|it| *it != Unstored::Nothing).collect()
    }

    /// Does what is due for sessions without a connection: delayed wills, expiry, timeouts. The shell calls this once a
    /// second, flushes the batch, and logs the returned errors.
    #[must_use]
    pub fn sweep(&self, batch: &mut Batch) -> Vec<String> {
        let view = self.server.published.view();
        let accounts: Vec<_> = {
            let mut accounts = self.server.accounts.lock();
            accounts.retain(|name, sessions| Arc::strong_count(sessions) > 1 || view.accounts.contains_key(name));
            accounts.values().cloned().collect()
        };
        for account in &accounts {
            account.sweep(batch);
        }
        if self.server.options().mqtt.listen.port.is_some() {
            let states = view.accounts.iter().map(|(_, entry)| &entry.state);
            let stored = states.filter(|state| election::can_survey(state)).map(|state| self.server.account(state));
            let is_due = |account: &Arc<AccountSessions>| {
                !account.has_had_client.load(Ordering::Relaxed)
                    && !account.has_tried_survey.swap(true, Ordering::Relaxed)
            };
            for account in stored.filter(is_due).take(SURVEYS_PER_SWEEP) {
                OfflineSession::survey_unasked(batch, &account);
            }
        }
        std::mem::take(&mut self.server.problems.lock())
    }
}

impl Drop for Mqtt {
    /// The accounts refer to the server that holds them, and the sessions without a connection to their account.
    fn drop(&mut self) {
        let accounts = std::mem::take(&mut *self.server.accounts.lock());
        for account in accounts.values() {
            let offline = std::mem::take(&mut *account.offline.lock());
            drop(offline);
        }
    }
}

impl Server {
    /// The sessions of an account.
    pub(crate) fn account(self: &Arc<Self>, state: &Arc<AccountState>) -> Arc<AccountSessions> {
        let mut accounts = self.accounts.lock();
        // An account that was removed and added again has another state.
        if let Some(known) = accounts.get(&state.name).filter(|known| Arc::ptr_eq(&known.state, state))
            // A reload of its mappings applies when it has no sessions.
            && (Arc::strong_count(known) > 1 || known.location == Location::of(self, &state.name))
        {
            return Arc::clone(known);
        }
        let new = Arc::new(AccountSessions::new(Arc::clone(self), Arc::clone(state)));
        accounts.insert(state.name.clone(), Arc::clone(&new));
        new
    }

    pub(crate) fn options(&self) -> Guard<Arc<Options>> {
        self.options.load()
    }

    /// How often a session renews its claims on deliveries, so that they never reach `ack_wait`.
    pub(crate) fn claim_pause(&self) -> Duration {
        (self.options().mqtt.ack_wait / 3).max(Duration::from_millis(10))
    }

    /// Whether this server has routes, so that streams may have replicas that lag.
    pub(crate) fn is_clustered(&self) -> bool {
        self.options().cluster.listen.port.is_some()
    }

    /// The replicas of new streams: `stream_replicas`, or one for each JetStream server of the cluster, up to 3.
    ///
    /// Entries of `routes` count too, because their servers may not have joined yet.
    pub(crate) fn stream_replicas(&self) -> i64 {
        let options = self.options();
        match options.mqtt.stream_replicas {
            0 if options.jetstream.is_enabled && self.is_clustered() => {
                options.cluster.routes.len().max((self.cluster_size)()).clamp(1, 3) as i64
            }
            replicas => replicas.max(1),
        }
    }

    /// Keeps an error for the log that has no connection to be logged with.
    pub(crate) fn report(&self, problem: String) {
        let mut problems = self.problems.lock();
        if problems.len() < PROBLEMS_MAX {
            problems.push(problem);
        }
    }
}
