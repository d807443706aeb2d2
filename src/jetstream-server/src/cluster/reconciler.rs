//! [`Reconciler`]: the thread that starts, changes and ends the streams of this server as the metadata says.
//!
//! It works by name, since a stream that was deleted and its successor share a directory. Names are independent of each
//! other, so many are handled side by side, and their new files share a sync. `following` handles one name.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use clock::{Moment, Rng};
use jetstream_api::{ApiError, ErrorCode};
use jetstream_meta::{ClusterMetadata, Phase, StreamRecord, StreamReport};
use parking_lot::{Condvar, Mutex, MutexGuard, RwLock};
use raft_group::{ServerId, StreamId};
use server_core::Batch;
use store::StoreDirectory;
use threads::fault::{self, Fault};

use super::quorum_watch::QuorumWatch;
use super::reconciliation::Reconciliation;
use super::shared_usage::SharedUsage;
use super::take_over::has_inventory;
use super::{AccountLoader, Cluster};
use crate::account::{JsAccount, JsAccounts};
use crate::context::JetStreamContext;
use crate::stream_owner::StreamOwner;
use crate::thread_plan::{RECONCILER_BATCH, RECONCILER_HELPER_BATCH};

/// How often usage is exchanged with the other servers.
const TICK: Duration = raft_group::HEARTBEAT_INTERVAL;

/// How often streams that could not start are tried again, and lost quorums are looked for.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// How long a server that was away waits for the latest metadata. Streams that were deleted meanwhile must not serve again.
const CATCH_UP_WAIT_MAX: Duration = Duration::from_secs(5);
const CATCH_UP_POLL: Duration = Duration::from_millis(10);

/// Up to this many names are handled without other threads.
const IN_PLACE_MAX: usize = 4;

/// At most this many names share a sync, so that the first ones do not wait for all.
const ROUND_MAX: usize = 256;

/// How long the files of new replicas may wait for their sync. Their log rebuilds them after a crash.
const COMMIT_DELAY: Duration = Duration::from_millis(50);

/// An account and a stream.
pub(super) type Name = (Arc<str>, String);

/// A stream on disk that the cluster does not assign to this server.
#[derive(Clone, Debug)]
pub(crate) struct Orphan {
    pub(crate) account: String,
    pub(crate) name: String,
    pub(crate) reason: String,
}

/// What is known of a name under which no stream runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Idle {
    /// The metadata assigns a stream to this server, and it cannot run for this reason.
    Faulty(String),
    /// The same while its account has no JetStream here.
    WithoutAccount,
    /// It is a stream of a nats-server, and the servers have not chosen the replica from which it continues.
    Undecided,
    /// The files were offered to the cluster, which has not responded since this time.
    Offered(Moment),
    /// The cluster was not available for the offer, which is repeated.
    OfferFailed,
    /// The cluster has refused the offer.
    Refused(String),
    Orphan(String),
}

/// Each set has an element at most once, so the streams and accounts bound it.
#[derive(Default)]
struct Work {
    has_metadata: bool,
    streams: BTreeSet<StreamId>,
    names: BTreeSet<Name>,
    accounts: BTreeSet<String>,
    has_stopped: bool,
}

impl Work {
    fn is_empty(&self) -> bool {
        self.streams.is_empty() && self.names.is_empty() && self.accounts.is_empty()
    }
}

/// The part of the reconciler that other threads see. All its locks but `following` are leaves.
pub(super) struct Reconciler {
    work: Mutex<Work>,
    arrived: Condvar,
    /// Held by the thread that starts or ends streams, or touches their directories.
    reconciliation: Mutex<()>,
    /// Whether every stream of the first metadata was started or has its reason in `idle`.
    has_started: AtomicBool,
    /// Whether this server is new in the cluster, and the streams on its disk are not entered or refused yet.
    brings_streams: AtomicBool,
    pub(super) idle: Mutex<BTreeMap<Name, Idle>>,
    pub(super) usage: SharedUsage,
    pub(super) load_account: AccountLoader,
}

impl Reconciler {
    pub(super) fn new(load_account: AccountLoader) -> Self {
        Self {
            work: Mutex::default(),
            arrived: Condvar::new(),
            reconciliation: Mutex::default(),
            has_started: false.into(),
            brings_streams: false.into(),
            idle: Mutex::default(),
            usage: SharedUsage::default(),
            load_account,
        }
    }

    fn add(&self, add: impl FnOnce(&mut Work)) {
        add(&mut self.work.lock());
        self.arrived.notify_one();
    }

    /// Notes that metadata with these changes was published.
    pub(super) fn handle_metadata(&self, changed: Vec<StreamId>) {
        self.add(|work| {
            work.has_metadata = true;
            work.streams.extend(changed);
        });
    }

    /// Has a name looked at again.
    pub(super) fn revisit(&self, name: Name) {
        self.add(|work| _ = work.names.insert(name));
    }

    pub(super) fn has_started(&self) -> bool {
        self.has_started.load(Ordering::Acquire)
    }

    /// Whether the streams of the first metadata were started, and no offer waits for its response.
    pub(super) fn has_settled(&self) -> bool {
        self.has_started()
            && !self
                .idle
                .lock()
                .values()
                .any(|idle| matches!(idle, Idle::Undecided | Idle::Offered(_) | Idle::OfferFailed))
    }

    /// Finds out whether this server will offer the streams on its disk. `is_new`: it has no cluster yet.
    pub(super) fn record_start(&self, context: &JetStreamContext, is_new: bool) {
        let directory = &context.directory;
        let begins = is_new && (has_inventory(context) || !names_on_disk(directory).is_empty());
        self.brings_streams.store(begins || directory.is_adopting(), Ordering::Release);
        if begins && let Err(error) = directory.set_adopting(true) {
            tracing::warn!("JetStream cannot record that the cluster adopts its streams: {error}");
        }
    }

    pub(super) fn stop(&self) {
        self.add(|work| work.has_stopped = true);
    }
}

impl Cluster {
    /// Whether this server is new in the cluster, and the streams on its disk are not entered or refused yet.
    pub(crate) fn is_adopting_streams(&self) -> bool {
        self.reconciler.brings_streams.load(Ordering::Acquire)
    }

    /// Starts the streams of an account that has just got JetStream.
    pub(crate) fn open_account(&self, account: &str) {
        self.reconciler.add(|work| _ = work.accounts.insert(account.to_owned()));
    }

    /// Lets `place` put a restored stream under its name, and enters it. It serves when the meta group has noted that.
    ///
    /// The reconciler may still run a deleted stream of this name, or already the next one if the reservation was deleted. So the
    /// name is first made to agree with the latest metadata, and the reconciler is kept out until the restored stream is entered.
    ///
    /// # Errors
    /// Those of `place`; 10062 if the name is no longer reserved for this restore.
    pub(crate) fn enter_restored<T>(
        self: &Arc<Self>,
        (accounts, account): (&RwLock<JsAccounts>, &Arc<JsAccount>),
        reserved: &StreamRecord,
        batch: &mut Batch,
        place: impl FnOnce(&mut Batch) -> Result<(Arc<StreamOwner>, T), ApiError>,
    ) -> Result<(Arc<StreamOwner>, T), ApiError> {
        let _reconciling = self.reconciler.reconciliation.lock();
        let (metadata, name) = (self.metadata(), (Arc::clone(&reserved.account), reserved.name().to_owned()));
        let is_open = accounts.read().get(account.name()).is_some_and(|open| Arc::ptr_eq(open, account));
        let record = metadata.stream(reserved.id).filter(|record| record.phase == Phase::Restoring);
        let Some(record) = record.filter(|_| is_open && self.owner(reserved.id).is_none()) else {
            return Err(ErrorCode::StreamRestore.because("the stream was deleted during the restore"));
        };
        let context = account.context();
        Reconciliation { cluster: self, context, accounts, metadata: &metadata, uncommitted: Mutex::default() }
            .follow(&name, batch);
        let (owner, reported) = place(batch)?;
        account.insert(Arc::clone(&owner));
        self.enter(&owner, record);
        self.report(record.id, StreamReport::Restored);
        // The reconciler may have taken the news of a deletion before the owner was entered.
        self.reconciler.revisit(name);
        Ok((owner, reported))
    }

    /// Forgets the streams of accounts that no longer have JetStream. The caller stops them while it holds the guard.
    pub(crate) fn close_accounts(&self, closed: &JsAccounts) -> MutexGuard<'_, ()> {
        let guard = self.reconciler.reconciliation.lock();
        self.owners.write().retain(|_, (_, record)| !closed.contains_key(&*record.account));
        closed.keys().for_each(|account| self.open_account(account));
        guard
    }
}

/// Whether a server needs the name of a stream, also while the stream is restored.
pub(super) fn may_have_data(record: &StreamRecord, server: ServerId) -> bool {
    record.assignment.servers_with_data.contains(&server) && !record.releases(server)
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
        metadata: Arc::default(),
        batch: Batch::new(RECONCILER_BATCH, Rng::from_system()),
        commit_at: None,
        tick_at: now,
        retry_at: now + RETRY_INTERVAL,
        quorums: QuorumWatch::default(),
    };
    threads::tasks::start_plain_thread("reconciler".to_owned(), || {}, move || driver.run())
}

/// The state of the thread.
struct Driver {
    cluster: Arc<Cluster>,
    context: Arc<JetStreamContext>,
    accounts: Arc<RwLock<JsAccounts>>,
    /// The metadata of the last round.
    metadata: Arc<ClusterMetadata>,
    batch: Batch,
    commit_at: Option<Moment>,
    tick_at: Moment,
    retry_at: Moment,
    quorums: QuorumWatch,
}

impl Driver {
    fn run(mut self) {
        while let Some(work) = self.take() {
            if let Err(fault) = fault::catch(|| self.turn(work)) {
                fault.report("some streams may not follow the cluster's assignments");
                self.batch.recover();
                self.cluster.reconciler.has_started.store(true, Ordering::Release);
            }
        }
    }

    /// Waits for work or the next deadline; `None` at the stop.
    fn take(&self) -> Option<Work> {
        let reconciler = &self.cluster.reconciler;
        let mut work = reconciler.work.lock();
        if !work.has_stopped && (!work.has_metadata || (work.is_empty() && reconciler.has_started())) {
            let until = self.commit_at.map_or(self.tick_at, |at| at.min(self.tick_at));
            reconciler.arrived.wait_for(&mut work, until.since(self.context.clock.mono()));
        }
        match (work.has_stopped, work.has_metadata) {
            (true, _) => None,
            (false, false) => Some(Work::default()),
            (false, true) => Some(std::mem::replace(&mut work, Work { has_metadata: true, ..Work::default() })),
        }
    }

    fn turn(&mut self, work: Work) {
        let (cluster, now) = (Arc::clone(&self.cluster), self.context.clock.mono());
        let reconciler = &cluster.reconciler;
        if now >= self.tick_at {
            self.tick_at = now + TICK;
            cluster.exchange_usage(&self.context, &self.accounts.read());
        }
        if !work.has_metadata {
            return;
        }
        let waits_until = self.context.clock.mono() + CATCH_UP_WAIT_MAX;
        while !reconciler.has_started()
            && !reconciler.work.lock().has_stopped
            && self.context.clock.mono() < waits_until
        {
            cluster.exchange_usage(&self.context, &self.accounts.read());
            if !cluster.is_behind() {
                break;
            }
            std::thread::sleep(CATCH_UP_POLL);
        }
        let metadata = cluster.metadata();
        let mut names = self.names_of(&work, &metadata);
        self.metadata = metadata;
        names.extend(self.review_take_over());
        if !reconciler.has_started() {
            names.extend(names_on_disk(&self.context.directory));
            let all = self.metadata.streams().filter(|record| may_have_data(record, cluster.node.id()));
            names.extend(all.map(|record| (Arc::clone(&record.account), record.name().to_owned())));
        }
        if now >= self.retry_at || !reconciler.has_started() {
            self.retry_at = now + RETRY_INTERVAL;
            let idle = reconciler.idle.lock().clone();
            let waiting = idle.into_iter().filter(|(_, idle)| {
                matches!(
                    idle,
                    Idle::Faulty(_) | Idle::WithoutAccount | Idle::Undecided | Idle::Offered(_) | Idle::OfferFailed
                )
            });
            names.extend(waiting.map(|(name, _)| name));
            self.remove_stale_logs();
            // At the start, the other servers may not be connected yet.
            if reconciler.has_started() {
                self.quorums.review(&cluster);
            }
        }
        for names in Vec::from_iter(names).chunks(ROUND_MAX) {
            if reconciler.work.lock().has_stopped {
                return;
            }
            self.follow(names);
        }
        reconciler.has_started.store(true, Ordering::Release);
        if cluster.is_adopting_streams() && reconciler.has_settled() && !cluster.take_over.has_consumers_to_create() {
            // If the file stays, the next start has nothing to enter and removes it.
            let _ = self.context.directory.set_adopting(false);
            reconciler.brings_streams.store(false, Ordering::Release);
        }
        if self.commit_at.take_if(|at| *at <= self.context.clock.mono()).is_some() {
            // The next commit, or the first snapshot, tries again.
            let _ = self.commit();
        }
    }

    /// Returns the names that the take-over of nats-servers has to decide about.
    fn review_take_over(&mut self) -> Vec<Name> {
        let (cluster, _reconciling) = (&self.cluster, self.cluster.reconciler.reconciliation.lock());
        self.batch.begin(self.context.clock.now());
        let mut names = cluster.take_over.review(cluster, &mut self.batch);
        self.batch.flush();
        if !cluster.reconciler.has_started() && cluster.is_adopting_streams() {
            names.extend(cluster.take_over.memory_stream_names(cluster, &self.context));
        }
        names
    }

    /// Returns the names that may need something done on this server.
    fn names_of(&self, work: &Work, metadata: &ClusterMetadata) -> BTreeSet<Name> {
        let cluster = &self.cluster;
        let changed = work.streams.iter().filter_map(|id| metadata.stream(*id).or_else(|| self.metadata.stream(*id)));
        let records = changed.chain(work.accounts.iter().flat_map(|account| metadata.streams_of(account)));
        let mut names = work.names.clone();
        // The metadata may be newer than the list of changes, so a stream may be in neither this metadata nor the last one.
        let owners = cluster.owners.read();
        let running = work.streams.iter().filter_map(|id| owners.get(id));
        names.extend(running.map(|(_, record)| (Arc::clone(&record.account), record.name().to_owned())));
        drop(owners);
        for record in records {
            let name = (Arc::clone(&record.account), record.name().to_owned());
            let involved = |metadata: &ClusterMetadata| {
                metadata.stream(record.id).is_some_and(|it| may_have_data(it, cluster.node.id()))
            };
            let is_known = || cluster.reconciler.idle.lock().contains_key(&name);
            if involved(metadata) || involved(&self.metadata) || is_known() {
                names.insert(name);
            }
        }
        // A stream that came and went between two metadata may have been this server's before its log was lost.
        if work.streams.iter().any(|id| metadata.stream(*id).is_none() && self.metadata.stream(*id).is_none()) {
            names.extend(cluster.reconciler.idle.lock().keys().cloned());
        }
        names
    }

    /// Removes the logs of streams that were dropped while this server was away, and the records of their closed groups.
    fn remove_stale_logs(&mut self) {
        let (node, metadata) = (&self.cluster.node, &self.metadata);
        self.batch.begin(self.context.clock.now());
        let own = node.id();
        let is_dropped = |stream: &StreamId| metadata.dropped(*stream).is_some_and(|dropped| dropped.releases(own));
        for stream in node.logged_streams().into_iter().filter(is_dropped) {
            node.remove_logs(stream, &mut self.batch);
        }
        node.forget_closed_groups(is_dropped);
        self.batch.flush();
    }

    fn follow(&mut self, names: &[Name]) {
        let _reconciling = self.cluster.reconciler.reconciliation.lock();
        // A restore may have entered a stream that the metadata of this round does not know yet.
        let metadata = self.cluster.metadata();
        let reconciliation = Reconciliation {
            cluster: &self.cluster,
            context: &self.context,
            accounts: &self.accounts,
            metadata: &metadata,
            uncommitted: Mutex::default(),
        };
        if names.len() <= IN_PLACE_MAX {
            for name in names {
                self.batch.begin(self.context.clock.now());
                reconciliation.follow(name, &mut self.batch);
                self.batch.flush();
            }
        } else {
            let follow = |name: &Name, batch: &mut Batch| reconciliation.follow(name, batch);
            crate::recover::side_by_side(&self.context, RECONCILER_HELPER_BATCH, names, follow);
        }
        let created = reconciliation.uncommitted.into_inner();
        if !created.is_empty() {
            let committed = self.commit();
            for (stream, config_version) in created {
                let failed = || StreamReport::Failed(ErrorCode::StreamCreate.because(crate::assets::NO_STORE));
                self.cluster
                    .report(stream, if committed { StreamReport::Serving { config_version } } else { failed() });
            }
        } else if self.context.journal.has_uncommitted() {
            self.commit_at.get_or_insert(self.context.clock.mono() + COMMIT_DELAY);
        }
    }

    /// Makes new streams durable; returns whether they are.
    fn commit(&self) -> bool {
        self.context.journal.commit().inspect_err(|error| tracing::error!("Cannot sync new streams: {error}")).is_ok()
    }
}

fn names_on_disk(directory: &StoreDirectory) -> Vec<Name> {
    let unlisted = |error| tracing::error!("JetStream cannot list its streams: {error}");
    let mut names = Vec::new();
    for account in directory.accounts().map_err(unlisted).unwrap_or_default() {
        let streams = directory.streams(&account).map_err(unlisted).unwrap_or_default();
        let account: Arc<str> = account.into();
        names.extend(streams.into_iter().map(|stream| (Arc::clone(&account), stream.name)));
    }
    names
}
