//! [`ReconcilerOwner`]: the lock and the thread around the [`Reconciler`]. They decide nothing.
//!
//! Names are independent of each other, so many are handled side by side, and their new files share a sync. `reconciliation`
//! performs the actions for one name.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread::JoinHandle;
use std::time::Duration;

use clock::{Moment, Rng};
use jetstream_api::{ApiError, ErrorCode};
use jetstream_meta::{StoredStream, StreamRecord};
use jetstream_node::{
    COMMIT_DELAY, Idle, QuorumWatch, ReconcileRound, Reconciler, RequestState, StaleLogs, StreamName, creation_report,
    name_of,
};
use parking_lot::{Condvar, Mutex, MutexGuard, RwLock};
use server_core::Batch;
use store::StoreDirectory;
use threads::fault::{self, Fault};

use super::reconciliation::Pass;
use super::shared_usage::SharedUsage;
use super::take_over::has_inventory;
use super::{AccountLoader, Cluster};
use crate::account::{JsAccount, JsAccounts};
use crate::context::JetStreamContext;
use crate::stream_owner::StreamOwner;
use crate::thread_plan::{RECONCILER_BATCH, RECONCILER_HELPER_BATCH};

/// How often usage is exchanged with the other servers.
const TICK: Duration = raft_group::HEARTBEAT_INTERVAL;

/// How often a server that waits for newer metadata looks for it.
const CATCH_UP_POLL: Duration = Duration::from_millis(10);

/// Up to this many names are handled without other threads.
const IN_PLACE_MAX: usize = 4;

/// At most this many names share a sync, so that the first ones do not wait for all.
const ROUND_MAX: usize = 256;

/// How long a resolver may take to load the accounts of the streams that a server finds at its start.
const LOADING_MAX: Duration = Duration::from_secs(3);

/// A stream on disk that the cluster does not assign to this server.
#[derive(Clone, Debug)]
pub(crate) struct Orphan {
    pub(crate) account: String,
    pub(crate) name: String,
    pub(crate) reason: String,
}

/// The part of the reconciler that other threads see.
pub(super) struct ReconcilerOwner {
    /// Network threads take the lock, so its holder never waits for the disk or a stream. It may read `Cluster::owners`.
    core: Mutex<Reconciler>,
    arrived: Condvar,
    has_stopped: AtomicBool,
    /// Held by the thread that starts or ends streams, or touches their directories.
    reconciliation: Mutex<()>,
    pub(super) usage: SharedUsage,
    pub(super) load_account: AccountLoader,
    /// When the first round ended.
    started_at: OnceLock<Moment>,
}

impl ReconcilerOwner {
    pub(super) fn new(load_account: AccountLoader) -> Self {
        Self {
            core: Mutex::default(),
            arrived: Condvar::new(),
            has_stopped: false.into(),
            reconciliation: Mutex::default(),
            usage: SharedUsage::default(),
            load_account,
            started_at: OnceLock::new(),
        }
    }

    pub(super) fn core(&self) -> MutexGuard<'_, Reconciler> {
        self.core.lock()
    }

    /// Whether an account that is missing may just not be loaded yet. The server is not ready without its replicas then.
    pub(super) fn is_loading(&self, now: Moment) -> bool {
        self.started_at.get().is_none_or(|at| now < *at + LOADING_MAX)
    }

    /// Passes the core an input, and wakes the thread.
    pub(super) fn input(&self, pass: impl FnOnce(&mut Reconciler)) {
        pass(&mut self.core());
        self.arrived.notify_one();
    }

    /// Finds out whether this server will offer the streams on its disk. `is_new`: it has no cluster yet.
    pub(super) fn record_start(&self, context: &JetStreamContext, is_new: bool) {
        let is_adopting = context.storage().begin_adoption(is_new, has_inventory(context));
        self.core().handle_start(is_adopting);
    }

    pub(super) fn stop(&self) {
        self.input(|_| self.has_stopped.store(true, Ordering::Relaxed));
    }

    fn has_stopped(&self) -> bool {
        self.has_stopped.load(Ordering::Relaxed)
    }
}

impl Cluster {
    /// Whether this server is new in the cluster, and the streams on its disk are not adopted or refused yet.
    pub(crate) fn is_adopting_streams(&self) -> bool {
        self.reconciler.core().is_adopting()
    }

    /// Reconciles the streams of an account that has just got JetStream, or another name on the hub.
    pub(crate) fn open_account(&self, account: &str) {
        self.reconciler.input(|core| core.handle_account(account));
    }

    /// See [`Reconciler::take_reservation`].
    pub(crate) fn take_reservation(&self, names: (&str, &str), request: &RequestState) -> Option<Arc<StreamRecord>> {
        self.reconciler.core().take_reservation(&self.metadata(), self.node.id(), names, request.reserved_stream())
    }

    /// Lets `place` put a restored stream under its name, and enters it. It serves when the meta group has noted that.
    ///
    /// # Errors
    /// Those of `place` and of [`Reconciler::begin_restore`].
    pub(crate) fn enter_restored<T>(
        self: &Arc<Self>,
        (accounts, account): (&RwLock<JsAccounts>, &Arc<JsAccount>),
        reserved: &StreamRecord,
        batch: &mut Batch,
        place: impl FnOnce(&mut Batch) -> Result<(Arc<StreamOwner>, T), ApiError>,
    ) -> Result<(Arc<StreamOwner>, T), ApiError> {
        let _reconciling = self.reconciler.reconciliation.lock();
        let metadata = self.metadata();
        let context = account.context();
        let is_open = accounts.read().get(account.name()).is_some_and(|open| Arc::ptr_eq(open, account));
        let is_free = is_open && self.owner(reserved.id).is_none();
        let reconciliation = self.reconciler.core().begin_restore(reserved.id, Arc::clone(&metadata), is_free)?;
        // The error stays if `place` panics.
        let mut place = Some(place);
        let mut placed = Err(ErrorCode::StreamRestore.because("internal fault"));
        let pass = Pass { cluster: self, context, accounts, metadata: &metadata, uncommitted: Mutex::default() };
        pass.perform(reconciliation, batch, &mut |batch| {
            placed = place.take()?(batch);
            placed.as_ref().ok().map(|(owner, _)| Arc::clone(owner))
        });
        self.reconciler.arrived.notify_one();
        placed
    }

    /// Returns the names under which orphans are in their usual place.
    pub(crate) fn orphan_names(&self) -> Vec<StreamName> {
        let core = self.reconciler.core();
        core.idle().iter().filter(|(_, idle)| matches!(idle, Idle::Orphan(_))).map(|(name, _)| name.clone()).collect()
    }

    /// Lets `change` work on the files of an orphan while no stream starts or ends. `None` unless [`Reconciler::is_unused`].
    pub(crate) fn with_orphan<T>(
        &self,
        store: &StoreDirectory,
        name: StreamName,
        change: impl FnOnce() -> T,
    ) -> Option<T> {
        let _reconciling = self.reconciler.reconciliation.lock();
        let stored = StoredStream::read(store, &name.0, &name.1).ok()??;
        let is_unused = self.reconciler.core().is_unused(&stored, &self.metadata(), self.node.id());
        let changed = is_unused.then(change);
        self.reconciler.input(|core| core.revisit(name));
        changed
    }

    /// Forgets the streams of accounts that no longer have JetStream. The caller stops them while it holds the guard.
    pub(crate) fn close_accounts(&self, closed: &JsAccounts) -> MutexGuard<'_, ()> {
        let guard = self.reconciler.reconciliation.lock();
        self.owners.write().retain(|_, (_, record)| !closed.contains_key(&*record.account));
        for account in closed.keys() {
            self.open_account(account);
        }
        guard
    }
}

/// Starts the thread.
pub(super) fn start(
    cluster: &Arc<Cluster>,
    context: &Arc<JetStreamContext>,
    accounts: &Arc<RwLock<JsAccounts>>,
) -> std::io::Result<JoinHandle<Result<(), Fault>>> {
    let now = context.clock.mono();
    let driver = Driver {
        cluster: Arc::clone(cluster),
        context: Arc::clone(context),
        accounts: Arc::clone(accounts),
        batch: Batch::new(RECONCILER_BATCH, Rng::from_system()),
        commit_at: None,
        tick_at: now,
        quorums: QuorumWatch::default(),
    };
    threads::tasks::start_plain_thread("reconciler".to_owned(), || {}, move || driver.run())
}

/// The state of the thread.
struct Driver {
    cluster: Arc<Cluster>,
    context: Arc<JetStreamContext>,
    accounts: Arc<RwLock<JsAccounts>>,
    batch: Batch,
    commit_at: Option<Moment>,
    tick_at: Moment,
    quorums: QuorumWatch,
}

impl Driver {
    fn run(mut self) {
        while self.wait() {
            if let Err(fault) = fault::catch(|| self.turn()) {
                fault.report("some streams may not follow the cluster's assignments");
                self.batch.recover();
                self.cluster.reconciler.core().finish_round(true);
                // The work that has caused the fault may still be due, and would keep the thread busy.
                std::thread::sleep(TICK);
            }
        }
    }

    /// Waits for work or the next deadline; false at the stop.
    fn wait(&self) -> bool {
        let reconciler = &self.cluster.reconciler;
        let mut core = reconciler.core();
        if !reconciler.has_stopped() && !core.has_work() {
            let until = self.commit_at.map_or(self.tick_at, |at| at.min(self.tick_at));
            reconciler.arrived.wait_for(&mut core, until.since(self.context.clock.mono()));
        }
        !reconciler.has_stopped()
    }

    fn turn(&mut self) {
        let cluster = Arc::clone(&self.cluster);
        let now = self.context.clock.mono();
        let reconciler = &cluster.reconciler;
        if now >= self.tick_at {
            self.tick_at = now + TICK;
            cluster.exchange_usage(&self.context, &self.accounts.read());
        }
        if !reconciler.core().has_metadata() {
            return;
        }
        let round = self.plan();
        for (stream, report) in round.reports {
            cluster.report(stream, report);
        }
        if round.reviews_quorums {
            let lost = self.quorums.review(&cluster.metadata(), &*cluster);
            for owner in lost.into_iter().filter_map(|stream| cluster.owner(stream)) {
                cluster.notify(|listener| listener.handle_lost_quorum(&owner));
            }
        }
        if !reconciler.core().has_started() {
            self.context.recovery_progress.record_found(round.names.len());
        }
        for names in round.names.chunks(ROUND_MAX) {
            if reconciler.has_stopped() {
                return;
            }
            self.reconcile(names);
        }
        let has_consumers_to_create = cluster.take_over.lock().has_consumers_to_create();
        let end = reconciler.core().finish_round(has_consumers_to_create);
        reconciler.started_at.get_or_init(|| self.context.clock.mono());
        if let Some(stale) = &end.stale_logs {
            self.remove_logs(stale);
        }
        if end.has_adoption_ended {
            self.context.storage().end_adoption();
        }
        if self.commit_at.take_if(|at| *at <= self.context.clock.mono()).is_some() {
            // The next commit, or the first snapshot, tries again.
            let _ = self.commit();
        }
    }

    /// Collects what the core needs for a round.
    fn plan(&mut self) -> ReconcileRound {
        let cluster = &self.cluster;
        let context = &self.context;
        let reconciler = &self.cluster.reconciler;
        let is_first = !reconciler.core().has_started();
        let must_wait = || {
            cluster.exchange_usage(context, &self.accounts.read());
            let others = cluster.announced_revisions();
            reconciler.core().waits_for_metadata(&cluster.metadata(), &others, context.clock.mono())
        };
        if is_first {
            while !reconciler.has_stopped() && must_wait() {
                std::thread::sleep(CATCH_UP_POLL);
            }
        }
        let reconciling = reconciler.reconciliation.lock();
        self.batch.begin(context.clock.now());
        let now = self.batch.now.mono;
        cluster.review_awaited_streams(context);
        let again = cluster.review_take_over(&mut self.batch);
        self.batch.flush();
        let mut found = if is_first { context.storage().stream_names() } else { Vec::new() };
        if is_first && cluster.is_adopting_streams() {
            found.extend(cluster.take_over.lock().memory_stream_names(|| cluster.read_inventory(context), now));
        }
        drop(reconciling);
        let running = |stream| cluster.owners.read().get(&stream).map(|(_, record)| name_of(record));
        // The metadata is read under the lock, so that it has all changes that the core has got.
        let own = cluster.node.id();
        let mut core = reconciler.core();
        for name in again {
            core.revisit(name);
        }
        core.plan(own, now, cluster.metadata(), running, found)
    }

    fn remove_logs(&mut self, stale: &StaleLogs) {
        let node = &self.cluster.node;
        self.batch.begin(self.context.clock.now());
        for stream in node.logged_streams().into_iter().filter(|stream| stale.contains(*stream)) {
            node.remove_logs(stream, &mut self.batch);
        }
        node.forget_closed_groups(|stream| stale.contains(*stream));
        self.batch.flush();
    }

    fn reconcile(&mut self, names: &[StreamName]) {
        let reconciling = self.cluster.reconciler.reconciliation.lock();
        let metadata = self.cluster.metadata();
        let pass = Pass {
            cluster: &self.cluster,
            context: &self.context,
            accounts: &self.accounts,
            metadata: &metadata,
            uncommitted: Mutex::default(),
        };
        if names.len() <= IN_PLACE_MAX {
            for name in names {
                self.batch.begin(self.context.clock.now());
                pass.reconcile(name, &mut self.batch);
                self.batch.flush();
            }
        } else {
            let reconcile = |name: &StreamName, batch: &mut Batch| pass.reconcile(name, batch);
            crate::recover::for_each_stream(&self.context, RECONCILER_HELPER_BATCH, names, reconcile);
        }
        let created = pass.uncommitted.into_inner();
        if !created.is_empty() {
            let is_committed = self.commit();
            for record in created {
                self.cluster.report(record.id, creation_report(&record, is_committed));
            }
        } else if self.context.journal.has_uncommitted() {
            self.commit_at.get_or_insert(self.context.clock.mono() + COMMIT_DELAY);
        }
        // The next names follow at once. A restore or a reload must not wait for all of them.
        MutexGuard::unlock_fair(reconciling);
    }

    /// Makes new streams durable; returns whether they are.
    fn commit(&self) -> bool {
        self.context.journal.commit().inspect_err(|error| tracing::error!("Cannot sync new streams: {error}")).is_ok()
    }
}
