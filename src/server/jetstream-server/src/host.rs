//! JetStream on this server: opening its directory, its accounts, reloads and the stop.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Weak};

use clock::{Clock, Rng};
use disk::{DirLock, Disk, RealDisk};
use jetstream_api::AccountLimits;
use jetstream_node::EndKind;
use options::{AccountJetStreamOptions, Options};
use parking_lot::{Mutex, RwLock};
use raft_node::{DiskReserve, Node, NodeError, store_disk};
use server_core::{AccountState, Batch, Published, ServerView};
use store::{CreationJournal, Layout, LayoutError, StoreDirectory, StorePaths};
use threads::fault;
use threads::tasks::Threads;

use crate::account::{JsAccount, JsAccounts};
use crate::api::ApiContext;
use crate::cluster::{AccountLoader, Cluster};
use crate::context::{JetStreamContext, Membership};
use crate::disabled_responders::DisabledResponders;
use crate::journal_flusher::JournalFlusher;
use crate::leftovers::janitor::Janitor;
use crate::memory_limit::MemoryLimit;
use crate::recovery_progress::RecoveryProgress;
use crate::report::ReportBatches;
use crate::scrubber::{ScrubCounts, Scrubber};
use crate::settings::Settings;
use crate::thread_plan::{API_BATCH, MAINTENANCE_BATCH, RECOVERY_BATCH, SCRUB_BATCH, TIMER_BATCH, maintenance_threads};

/// Where an account's folder has the log of a cluster's assignments.
const META_GROUP: &str = "_js_/_meta_";

/// Why JetStream does not start.
#[derive(Debug, thiserror::Error)]
pub enum JetStreamError {
    /// `store_dir` names a file. Launchers search for these words of nats-server.
    #[error("storage directory is not a directory: {dir}")]
    NoDirectory { dir: String },
    /// `store_dir` names the directory of the accounts instead of the one above it.
    #[error(
        "the streams of account {account:?} are in {dir}, but belong in {dir}/jetstream; move the directories of the accounts there, or set store_dir to the directory that contains 'jetstream'"
    )]
    MisplacedAccount {
        /// The `store_dir`.
        dir: String,
        account: String,
    },
    /// Another process has the stores, or their folder can't be written.
    #[error("cannot lock the storage directory {dir}: {source}")]
    Hold { dir: String, source: disk::Error },
    /// Another server has the stores. Both would give the same sequences to different messages.
    #[error("another server uses the storage directory {dir}: {holder}")]
    InUse {
        dir: String,
        /// Who it is.
        holder: String,
    },
    /// The place of our state is not known.
    #[error("{0}")]
    Layout(LayoutError),
    /// A newer build has written the stores.
    #[error("{0}")]
    Level(#[from] store::LevelError),
    /// The journal of messages cannot be replayed.
    #[error("{0}")]
    Journal(#[from] store::JournalError),
    /// The system account can't have streams.
    #[error("JetStream can't be enabled for the system account {account:?}")]
    SystemAccount { account: String },
    /// An account is promised more than there is.
    #[error("account {account:?} may use {promised} bytes of {what} in JetStream, the server has {room}")]
    TooLittleRoom {
        account: String,
        /// What it may use.
        promised: i64,
        /// Memory or storage.
        what: &'static str,
        /// What the server may use.
        room: u64,
    },
    /// The stores belong to a server of a cluster.
    #[error(
        "the JetStream store in {dir} belongs to a clustered server, and this server cannot use it alone; inspect and repair it with 'nats-rs store' and 'nats-rs raft'"
    )]
    ClusterStore { dir: String },
    /// The same, and this server is to be one of a cluster.
    #[error(
        "the JetStream store in {dir} belongs to a cluster of nats-servers; stop all of them, then start each with --adopt, or convert each store with 'nats-rs store adopt --cluster'"
    )]
    UnadoptedStore { dir: String },
    /// The files of a server that was removed from its cluster cannot be moved.
    #[error("cannot set aside the files from before this server's removal: {0}")]
    SetAside(#[source] store::Error),
    /// The server cannot take part in a cluster.
    #[error("{0}")]
    Node(#[from] NodeError),
    /// Recovering the streams was ended by a fault.
    #[error("an internal fault interrupted the recovery of the streams; see the log")]
    Fault,
    /// A thread can't be started.
    #[error("can't start a thread of JetStream")]
    Thread(#[source] std::io::Error),
}

/// JetStream of this server.
#[derive(Debug)]
pub struct JetStream {
    context: Arc<JetStreamContext>,
    api: Arc<ApiContext>,
    scrubber: Arc<Scrubber>,
    janitor: Arc<Janitor>,
    accounts: Arc<RwLock<JsAccounts>>,
    disabled_responders: DisabledResponders,
    /// Where streams are run that are asked for a report.
    pub(crate) report_batch: ReportBatches,
    threads: Mutex<Vec<Threads>>,
    /// Keeps others from the stores.
    _hold: DirLock,
}

impl JetStream {
    /// Whether all streams have been recovered.
    pub fn is_recovered(&self) -> bool {
        self.context.is_recovered()
    }

    /// Whether clients should still wait, because this server of a cluster is opening its streams with one replica.
    pub fn is_opening_streams(&self) -> bool {
        self.cluster().is_some_and(|cluster| cluster.is_opening_streams(&self.context, |account| self.serves(account)))
    }

    /// Returns the cluster; `None` on a single server.
    pub(crate) fn cluster(&self) -> Option<&Arc<Cluster>> {
        self.api.cluster()
    }

    /// Returns why this server of a cluster cannot stand in for another one yet. A single server always can.
    pub fn unreadiness(&self) -> Option<String> {
        let cluster = self.cluster()?;
        let mut batch = self.report_batch.lock();
        batch.begin(self.context.clock.now());
        let ready = cluster.readiness(&mut batch);
        ready
            .and_then(|()| cluster.check_routes(&self.accounts(), &self.context.published.view(), batch.now.wall))
            .err()
    }

    /// Returns how many JetStream servers this server's cluster has, also offline ones; 0 on a single server.
    pub fn cluster_size(&self) -> usize {
        let (Some(cluster), view) = (self.cluster(), self.context.published.view()) else { return 0 };
        cluster
            .metadata()
            .servers()
            .filter(|server| !server.is_leaving && server.info.cluster == view.info.cluster)
            .count()
    }

    /// Begins to hand this server's leaderships to the other servers of its cluster.
    pub fn begin_drain(&self) {
        if let Some(cluster) = self.cluster() {
            cluster.begin_drain();
        }
    }

    /// Whether an account has JetStream.
    pub fn serves(&self, account: &str) -> bool {
        self.accounts.read().contains_key(account)
    }

    /// API requests that have no response yet.
    pub fn requests_pending(&self) -> u64 {
        self.api.requests.inflight()
    }

    /// Returns one sample of the bytes and of the consumers of each stream that has many. It takes no claim.
    pub fn sizes(&self) -> Vec<monitor_api::SizeSamples> {
        self.accounts().values().flat_map(|account| crate::sizes::sample(account)).collect()
    }

    pub(crate) fn dropped_requests(&self, cause: crate::api::DropCause) -> u64 {
        self.api.requests.dropped_relayed.total(cause)
    }

    /// Takes hold of the stores and starts the threads; no account has JetStream yet.
    ///
    /// # Errors
    /// The settings contradict each other, another server has the stores, or no threads are to be had.
    pub(crate) fn open(
        options: &Options,
        published: &Arc<Published>,
        clock: &Clock,
        load_account: AccountLoader,
        progress: &Arc<RecoveryProgress>,
    ) -> Result<Self, JetStreamError> {
        tracing::info!("Starting JetStream");
        let budget = &published.memory;
        let limit = MemoryLimit { bytes: budget.limit(), source: budget.source() };
        let settings = Settings::new(options, limit);
        let paths = StorePaths::find(&RealDisk, &settings.store_dir).map_err(|error| match error {
            LayoutError::Disk(source) => JetStreamError::Hold { dir: settings.store_dir.display().to_string(), source },
            LayoutError::Both { .. } | LayoutError::Moving(_) => JetStreamError::Layout(error),
        })?;
        let own_dir = paths.own_dir();
        let settings = settings.with_room_of_store(&paths);
        crate::banner::report(&settings, &paths);
        check_accounts(options, &settings)?;
        let hold = take_hold(&paths, Node::is_wanted(options))?;
        let disk = store_disk(&paths);
        let flusher = progress.show_reading("replaying the journal", || JournalFlusher::open(disk.clone(), &paths))?;
        let journal = CreationJournal::new(flusher.journal.clone(), &paths);
        let directory = if paths.layout == Layout::Apart {
            StoreDirectory::of(journal.clone(), paths, settings.keys.clone())
        } else {
            StoreDirectory::with_journal(&journal, paths, settings.keys.clone())
        };
        if let Some(place) = directory.finish_fresh_start().map_err(JetStreamError::SetAside)? {
            let place = place.display();
            tracing::warn!("JetStream starts as a new server; the files from before its removal were moved to {place}");
        }
        let reserve = Arc::new(DiskReserve::open(disk, directory.paths(), Node::is_wanted(options)));
        let store = (&*own_dir, settings.keys.as_ref(), &reserve);
        let level = crate::settings::supported_level();
        let node = progress.show_reading("reading the Raft log", || {
            Node::is_wanted(options)
                .then(|| Node::open(options, store, level, budget.replication().clone(), published, clock))
        });
        let node = node.transpose()?;
        let system_account = options.system_account().map(|name| name.to_string());
        if node.is_some()
            && let Err(error) =
                directory.place_guard(system_account.as_deref().unwrap_or(::account::AccountName::SYSTEM))
        {
            tracing::error!("Cannot guard the store against nats-server, which would delete its streams: {error}");
        }
        let api = Arc::new_cyclic(|api: &Weak<ApiContext>| {
            let mut cluster = None;
            let context = Arc::new_cyclic(|context| {
                cluster = node.map(|node| Cluster::new(node, context.clone(), api.clone(), load_account));
                let membership = cluster.clone().map(|cluster| cluster as Arc<dyn Membership>);
                JetStreamContext::new(
                    settings,
                    published,
                    clock,
                    (directory, journal, reserve),
                    flusher,
                    membership,
                    Arc::clone(progress),
                )
            });
            ApiContext::new(Weak::clone(api), context, cluster)
        });
        let jetstream = Self {
            context: Arc::clone(api.streams()),
            api,
            scrubber: Arc::default(),
            janitor: Arc::default(),
            accounts: Arc::default(),
            disabled_responders: DisabledResponders::default(),
            report_batch: ReportBatches::new(),
            threads: Mutex::default(),
            _hold: hold,
        };
        jetstream.start_threads().inspect_err(|_| jetstream.stop()).map_err(JetStreamError::Thread)?;
        Ok(jetstream)
    }

    /// Recovers the streams: every one that is there can be used on return. What can't be read stays offline.
    ///
    /// In a cluster, streams start later, because the other servers connect only after this has returned. See
    /// [`Self::is_opening_streams`].
    ///
    /// # Errors
    /// No threads are to be had.
    pub(crate) fn recover(&self, options: &Options) -> Result<(), JetStreamError> {
        let clock = &self.context.clock;
        let began = clock.mono();
        if let Err(error) = store::sync_names(&RealDisk, self.context.directory.paths()) {
            tracing::error!("Cannot sync the store directory, so a power failure may lose files of it: {error}");
        }
        if let Err(error) = self.context.journal.recover() {
            tracing::error!("Cannot complete the streams and consumers that were created before the crash: {error}");
        }
        // Only here: later, what is being made or removed would look like what a crash has left.
        for error in self.context.directory.sweep() {
            tracing::warn!("Cannot remove files that a crash has left: {error}");
        }
        let janitor = self.janitor.start(&self.context, self.cluster().cloned(), &self.accounts);
        self.threads.lock().push(janitor.map_err(JetStreamError::Thread)?);
        self.configure(options);
        if self.context.is_stopping() {
            return Ok(());
        }
        self.janitor.memory_streams.report_lost(&self.context, &self.accounts());
        if let Some(cluster) = self.cluster() {
            cluster.start(options, &self.context, &self.accounts).map_err(JetStreamError::Thread)?;
        } else if self.context.directory.is_clustered().is_ok_and(|is_clustered| is_clustered) {
            tracing::warn!("This store belongs to a server of a cluster, but the configuration has no cluster block");
        }
        self.context.set_recovered();
        self.start_scrubber().map_err(JetStreamError::Thread)?;
        tracing::info!("Took {} to start JetStream", clock::format_duration(clock.mono().since(began)));
        Ok(())
    }

    /// Answers requests in all accounts with an error, until the streams are recovered.
    pub fn answer_unrecovered(&self) {
        // The recovery may have opened accounts since the caller has ceased to wait. Those respond themselves.
        let view = self.context.published.view();
        let accounts = self.accounts.read();
        self.disabled_responders.configure(&self.api, &view, |name| accounts.contains_key(name));
    }

    fn start_threads(&self) -> std::io::Result<()> {
        let context = &self.context;
        let clock = &context.clock;
        let mut threads = self.threads.lock();
        if context.is_clustered() {
            threads.push(context.transfer_pool.start(clock, None)?);
        }
        threads.push(context.workers.start(clock, context.membership().map(Membership::node))?);
        threads.push(context.flusher.start()?);
        threads.push(context.timers.start("timers", TIMER_BATCH, context.stream_clock())?);
        for index in 0..maintenance_threads() {
            threads.push(context.maintenance.start(
                "maintenance",
                MAINTENANCE_BATCH - index,
                context.stream_clock(),
            )?);
        }
        threads.push(crate::api::start_threads(&self.api, &self.accounts, API_BATCH)?);
        Ok(())
    }

    /// Begins to verify stores; not before all are open, which needs the disk more.
    fn start_scrubber(&self) -> std::io::Result<()> {
        let threads = self.scrubber.start(&self.context, &self.accounts, SCRUB_BATCH)?;
        self.threads.lock().push(threads);
        Ok(())
    }

    /// Takes over which accounts have JetStream and what they may use; those that are new to it are opened, those that have
    /// it no longer are closed, and what they hold stays on disk.
    pub fn configure(&self, options: &Options) {
        let view = self.context.published.view();
        let wanted: BTreeMap<_, _> = enabled_accounts(options).into_iter().collect();
        self.close(|name| !wanted.contains_key(name));
        let configured = &options.accounts.jetstream;
        self.open_accounts(&view, wanted.iter().map(|(name, limits)| (name, *limits, configured.get(name))));
        let accounts = self.accounts.read();
        self.disabled_responders.configure(&self.api, &view, |name| accounts.contains_key(name));
    }

    /// As [`Self::configure`], for some accounts only. Those without options have no JetStream.
    pub fn configure_accounts(&self, changed: &BTreeMap<::account::AccountName, Option<AccountJetStreamOptions>>) {
        let view = self.context.published.view();
        if changed.iter().any(|(name, options)| options.is_none() && self.serves(name.as_str())) {
            self.close(|name| changed.get(name).is_some_and(Option::is_none));
        }
        let wanted = changed.iter().filter_map(|(name, options)| Some((name, options.as_ref()?)));
        self.open_accounts(&view, wanted.map(|(name, options)| (name, account_limits(options), Some(options))));
        for name in changed.keys() {
            self.disabled_responders.configure_account(&self.api, &view, name.as_str(), self.serves(name.as_str()));
        }
    }

    /// Applies limits, tiers and imports to accounts, and opens those that are new.
    fn open_accounts<'a>(
        &self,
        view: &ServerView,
        wanted: impl Iterator<Item = (&'a ::account::AccountName, AccountLimits, Option<&'a AccountJetStreamOptions>)>,
    ) {
        let _opening = self.api.opening.lock();
        let mut new = Vec::new();
        for (name, limits, options) in wanted {
            let state: Option<&Arc<AccountState>> = view
                .accounts
                .get(name)
                .map(|entry| &entry.state)
                .or_else(|| (name.as_str() == ::account::AccountName::GLOBAL).then_some(&view.global_account));
            let Some(state) = state else { continue };
            let known = self.accounts.read().get(name.as_str()).cloned();
            let account =
                known.clone().unwrap_or_else(|| JsAccount::new(Arc::clone(state), limits, Arc::clone(&self.context)));
            let tiers = options.into_iter().flat_map(|options| &options.tiers);
            account.set_limits(limits, tiers.map(|(tier, options)| (tier.clone(), account_limits(options))).collect());
            for owner in account.streams() {
                owner.follow_imports();
            }
            new.extend(known.is_none().then_some(account));
        }
        if self.cluster().is_none() {
            crate::recover::recover(&self.context, &new);
        }
        if self.context.is_stopping() {
            // The accounts may lack streams, so they take no requests: a client could create a stream over the files of one that
            // was not opened. They are listed so that the stop finds their open streams.
            self.accounts.write().extend(new.into_iter().map(|account| (account.name().to_owned(), account)));
            return;
        }
        for account in &new {
            account.find_missing_consumers();
            account.subscribe_api(&self.api);
            self.accounts.write().insert(account.name().to_owned(), Arc::clone(account));
        }
        match self.cluster() {
            Some(cluster) => {
                for account in &new {
                    cluster.open_account(account.name());
                }
            }
            None => self.start_sourcing(&new),
        }
    }

    /// Stops the streams of accounts, so that nothing is left to be written, and forgets the accounts.
    fn close(&self, is_closed: impl Fn(&str) -> bool) {
        let _opening = self.api.opening.lock();
        let closed: JsAccounts = self.accounts.write().extract_if(.., |name, _| is_closed(name)).collect();
        let _reconciling = self.cluster().filter(|_| !closed.is_empty()).map(|cluster| cluster.close_accounts(&closed));
        let mut owners = Vec::new();
        for account in closed.values() {
            account.close();
            owners.extend(account.streams());
        }
        crate::recover::for_each_stream(&self.context, RECOVERY_BATCH, &owners, |owner, batch| {
            if let Err(fault) = fault::catch(|| owner.end(EndKind::Stop, batch)) {
                fault.report(format_args!(
                    "the stream '{} > {}' was not stopped",
                    owner.account().name(),
                    owner.name()
                ));
                batch.recover();
            }
        });
        if let Some(cluster) = self.cluster() {
            let batch = &mut Batch::new(RECOVERY_BATCH, Rng::from_system());
            cluster.node().find_logs_again(&owners.iter().filter_map(|owner| owner.logged_as(batch)).collect());
        }
    }

    /// Lets mirrors and sources of accounts that can be asked now begin.
    fn start_sourcing(&self, accounts: &[Arc<JsAccount>]) {
        let mut batch = Batch::new(RECOVERY_BATCH, Rng::from_system());
        for owner in accounts.iter().flat_map(|account| account.streams()) {
            batch.begin(self.context.clock.now());
            owner.start(&mut batch);
            batch.flush();
        }
    }

    /// Takes over a configuration that was read again.
    pub(crate) fn reload(&self, options: &Options) {
        let start = self.context.settings();
        let settings = Settings::new(options, start.memory).with_room_of(&start, options);
        if let Err(error) = check_accounts(options, &settings) {
            tracing::error!("{error}");
        }
        self.context.set_settings(settings);
        self.scrubber.signal.wake();
        if let Some(cluster) = self.cluster() {
            cluster.reload(options, &self.context);
        }
        self.configure(options);
    }

    /// The accounts with JetStream.
    pub(crate) fn accounts(&self) -> JsAccounts {
        self.accounts.read().clone()
    }

    /// What streams need of the server.
    pub(crate) fn context(&self) -> &Arc<JetStreamContext> {
        &self.context
    }

    /// What verifying the stores has come to.
    pub fn scrub_counts(&self) -> &ScrubCounts {
        self.scrubber.counts()
    }

    /// Stops all streams, so that nothing is left to be written, and ends the threads. Nobody may publish any more.
    pub(crate) fn stop(&self) {
        tracing::info!("Initiating JetStream Shutdown...");
        let context = &self.context;
        context.begin_stop();
        if let Some(cluster) = self.cluster() {
            cluster.drain(&context.clock);
            cluster.stop();
        }
        self.api.requests.stop();
        context.timers.stop();
        context.maintenance.stop();
        self.scrubber.signal.stop();
        self.janitor.memory_streams.note(context, &self.accounts(), true);
        self.janitor.signal.stop();
        self.disabled_responders.close();
        self.close(|_| true);
        if let Some(cluster) = self.cluster() {
            cluster.close();
        }
        context.transfer_pool.stop();
        context.workers.stop();
        context.flusher.signal.stop();
        for thread in self.threads.lock().drain(..).flatten() {
            // What has ended a thread was told when it happened.
            let _ = thread.join();
        }
        context.transfer_pool.close();
        context.workers.close();
        context.flusher.close();
        if let Err(error) = context.journal.close() {
            tracing::error!("Cannot sync the latest streams and consumers; the next start completes them: {error}");
        }
        tracing::info!("JetStream Shutdown");
    }
}

/// Takes the stores for this process, unless they are those of a cluster of nats-servers.
fn take_hold(paths: &StorePaths, is_clustered: bool) -> Result<DirLock, JetStreamError> {
    let dir = || paths.store_dir.display().to_string();
    let hold = |source| JetStreamError::Hold { dir: dir(), source };
    if paths.store_dir.exists() && !paths.store_dir.is_dir() {
        return Err(JetStreamError::NoDirectory { dir: dir() });
    }
    let jetstream = &paths.jetstream;
    let accounts =
        if RealDisk.exists(jetstream).map_err(hold)? { RealDisk.list(jetstream).map_err(hold)? } else { Vec::new() };
    // nats-server moves such accounts, although a server with the right `store_dir` may be using them.
    if let Some(account) = accounts.is_empty().then(|| find_account_in(&paths.store_dir)).flatten() {
        return Err(JetStreamError::MisplacedAccount { dir: dir(), account });
    }
    for account in accounts {
        // An account that can't be read is named when its streams are opened.
        if RealDisk.exists(&jetstream.join(&account.name).join(META_GROUP)).unwrap_or(false) {
            let dir = dir();
            return Err(if is_clustered {
                JetStreamError::UnadoptedStore { dir }
            } else {
                JetStreamError::ClusterStore { dir }
            });
        }
    }
    let own = paths.own_dir();
    if let Some(holder) = store_lock::other_server(&own, jetstream) {
        return Err(JetStreamError::InUse { dir: dir(), holder: holder.to_string() });
    }
    let held = store_lock::hold(&own, "nats-rs serve").map_err(hold)?;
    store::check_level(&(Arc::new(RealDisk) as _), paths, crate::settings::supported_level())?;
    Ok(held)
}

/// The name of an entry of `dir` that contains streams, as the directory of an account does.
fn find_account_in(dir: &Path) -> Option<String> {
    let names = |dir: &Path| RealDisk.list(dir).unwrap_or_default().into_iter().map(|entry| entry.name);
    names(dir).find(|account| {
        let streams = dir.join(account).join("streams");
        names(&streams).any(|stream| RealDisk.exists(&streams.join(stream).join("meta.inf")).unwrap_or(false))
    })
}

/// Whether accounts may have what they are to have.
fn check_accounts(options: &Options, settings: &Settings) -> Result<(), JetStreamError> {
    let system = options.system_account();
    if let Some(system) = system.filter(|system| options.accounts.jetstream.iter().any(|(name, _)| name == system)) {
        return Err(JetStreamError::SystemAccount { account: system.to_string() });
    }
    // An account JWT must not prevent the start, and in a cluster the limits of an account are for all servers together. The
    // server's limits still apply to its streams.
    if options.operator.is_enabled() || options.has_clustered_jetstream() {
        return Ok(());
    }
    for (name, limits) in enabled_accounts(options) {
        let account = name.to_string();
        let promises = [
            // The limit of a container does not prevent the start.
            (
                limits.max_memory,
                "memory",
                options.jetstream.memory_bytes_max.unwrap_or_else(|| MemoryLimit::of_machine().store_bytes()),
            ),
            (limits.max_storage, "storage", settings.room.store_bytes),
        ];
        for (promised, what, room) in promises {
            if u64::try_from(promised).is_ok_and(|promised| promised > room) {
                return Err(JetStreamError::TooLittleRoom { account, promised, what, room });
            }
        }
    }
    Ok(())
}

/// The accounts that have JetStream, with their limits: those that are configured so, or the only one there is.
fn enabled_accounts(options: &Options) -> Vec<(::account::AccountName, AccountLimits)> {
    let configured = &options.accounts.jetstream;
    if options.has_only_global_account() {
        return vec![(::account::AccountName::new(::account::AccountName::GLOBAL), AccountLimits::UNLIMITED)];
    }
    configured.iter().map(|(name, options)| (name.clone(), account_limits(options))).collect()
}

fn account_limits(options: &AccountJetStreamOptions) -> AccountLimits {
    let limit = |limit: Option<u64>| limit.map_or(-1, |limit| i64::try_from(limit).unwrap_or(i64::MAX));
    AccountLimits {
        max_memory: limit(options.memory_bytes_max),
        max_storage: limit(options.store_bytes_max),
        max_streams: limit(options.streams_max),
        max_consumers: limit(options.consumers_max),
        max_ack_pending: limit(options.ack_pending_max),
        memory_max_stream_bytes: limit(options.memory_stream_bytes_max),
        storage_max_stream_bytes: limit(options.store_stream_bytes_max),
        max_bytes_required: options.requires_max_bytes,
    }
}
