//! [`JetStreamContext`]: what accounts and streams need of the server. It knows neither the API nor how a cluster works.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use arc_swap::ArcSwap;
use clock::{Clock, Now};
use jetstream_api::{ApiError, ErrorCode};
use jetstream_meta::ClusterMetadata;
use jetstream_node::{EndKind, Event, Storage};
use raft_node::{DiskReserve, Node};
use server_core::{Published, Shares};
use store::{CreationJournal, Deletion, DiskFill, StoreDirectory};

use crate::journal_flusher::JournalFlusher;
use crate::leftovers::deleted::DeletedStreams;
use crate::leftovers::erasures::Erasures;
use crate::pool::Pool;
use crate::recovery_progress::RecoveryProgress;
use crate::settings::{Queues, Settings};
use crate::stream_owner::StreamOwner;
use crate::thread_plan::PoolPlan;
use crate::timers::{Duty, Timers};
use crate::usage::Usage;

/// What accounts and streams need of the cluster that this server belongs to.
pub(crate) trait Membership: Send + Sync {
    /// Returns the links and the log.
    fn node(&self) -> &Arc<Node>;

    /// Returns the metadata as far as this server has applied it.
    fn metadata(&self) -> Arc<ClusterMetadata>;

    /// Whether a stream has a replica on a server that is far above its limit for this storage.
    fn has_overfull_replica(&self, account: &str, stream: &str, storage: jetstream_api::StorageType) -> bool;

    /// Passes an event on. It may run on a network or log thread, so it never waits. A report comes under the stream's claim.
    fn handle_stream_event(&self, owner: &Arc<StreamOwner>, event: Event);
}

/// What streams need of the server.
pub(crate) struct JetStreamContext {
    pub(crate) published: Arc<Published>,
    pub(crate) clock: Clock,
    pub(crate) directory: StoreDirectory,
    /// Makes new streams and consumers durable; their responses wait for its commit.
    pub(crate) journal: Arc<CreationJournal>,
    /// Has the journal in which standalone streams share their syncs.
    pub(crate) flusher: Arc<JournalFlusher>,
    pub(crate) disk_reserve: Arc<DiskReserve>,
    /// Exchanged as a whole when the configuration is read again.
    settings: ArcSwap<Settings>,
    /// What may wait; the same for as long as the server runs.
    pub(crate) queues: Queues,
    /// Use by all accounts.
    pub(crate) usage: Arc<Usage>,
    /// The durations of the syncs of streams with one replica, and of their consumers.
    pub(crate) sync_latency: raft_group::LatencyRecorder,
    /// The limits that the transfers of all replicas share.
    pub(crate) transfers: std::sync::OnceLock<jetstream_replica::SyncSettings>,
    /// Atomic batches and fast ones that are open.
    pub(crate) batches: [Arc<Shares>; 2],
    /// The threads for transfers of replicas. Only a server in a cluster has them.
    pub(crate) transfer_pool: Arc<Pool>,
    pub(crate) workers: Arc<Pool>,
    pub(crate) timers: Arc<Timers>,
    pub(crate) maintenance: Arc<Timers>,
    pub(crate) deleted: DeletedStreams,
    pub(crate) erasures: Erasures,
    /// Held while the files of a stream that was set aside are changed.
    pub(crate) set_aside: parking_lot::Mutex<()>,
    pub(crate) recovery_progress: Arc<RecoveryProgress>,
    /// Whether streams were recovered at the start.
    is_recovered: AtomicBool,
    is_stopping: AtomicBool,
    membership: Option<Arc<dyn Membership>>,
}

impl JetStreamContext {
    /// Returns a context whose threads have not started.
    pub(crate) fn new(
        settings: Settings,
        published: &Arc<Published>,
        clock: &Clock,
        (directory, journal, disk_reserve): (StoreDirectory, Arc<CreationJournal>, Arc<DiskReserve>),
        flusher: Arc<JournalFlusher>,
        membership: Option<Arc<dyn Membership>>,
        recovery_progress: Arc<RecoveryProgress>,
    ) -> Self {
        Self {
            published: Arc::clone(published),
            clock: clock.clone(),
            directory,
            journal,
            flusher,
            disk_reserve,
            queues: settings.queues,
            usage: Arc::default(),
            sync_latency: Default::default(),
            transfers: Default::default(),
            batches: [(); 2].map(|()| Shares::new(usize::try_from(settings.queues.batches_max).unwrap_or(usize::MAX))),
            settings: ArcSwap::from_pointee(settings),
            transfer_pool: Pool::new(PoolPlan::TRANSFERS),
            workers: Pool::new(PoolPlan::workers()),
            timers: Arc::new(Timers::new(Duty::Deadlines)),
            maintenance: Arc::new(Timers::new(Duty::Maintenance)),
            deleted: DeletedStreams::default(),
            erasures: Erasures::default(),
            set_aside: Default::default(),
            recovery_progress,
            is_recovered: AtomicBool::new(false),
            is_stopping: AtomicBool::new(false),
            membership,
        }
    }

    /// The settings in force.
    pub(crate) fn settings(&self) -> arc_swap::Guard<Arc<Settings>> {
        self.settings.load()
    }

    /// Returns the cluster; `None` on a single server.
    pub(crate) fn membership(&self) -> Option<&dyn Membership> {
        self.membership.as_deref()
    }

    /// Returns a source of the time that streams see: in a cluster, that of [`Node::correct_time`].
    pub(crate) fn stream_clock(&self) -> impl Fn() -> Now + Send + use<> {
        let clock = self.clock.clone();
        let node = self.membership().map(|cluster| Arc::clone(cluster.node()));
        move || node.as_ref().map_or_else(|| clock.now(), |node| node.correct_time(clock.now()))
    }

    /// Whether this server belongs to a cluster.
    pub(crate) fn is_clustered(&self) -> bool {
        self.membership.is_some()
    }

    /// Measures the disk, and lets the other servers of a cluster know. It may wait for the disk.
    pub(crate) fn measure_disk(&self) {
        match self.membership() {
            Some(cluster) => cluster.node().review_space(),
            None => _ = self.disk_reserve.measure(),
        }
    }

    /// Checks that the disk is at most at the stage `fill_max`, for `bytes` that are no message of a running stream.
    ///
    /// # Errors
    /// 10047.
    pub(crate) fn admit_to_disk(&self, bytes: u64, fill_max: DiskFill) -> Result<(), ApiError> {
        if self.disk_reserve.fill_for(bytes) > fill_max {
            return Err(ErrorCode::StorageResourcesExceeded.error());
        }
        Ok(())
    }

    /// Takes over the settings of a configuration that was read again.
    pub(crate) fn set_settings(&self, settings: Settings) {
        self.settings.store(Arc::new(settings));
    }

    /// Notes that the streams were recovered.
    pub(crate) fn set_recovered(&self) {
        self.is_recovered.store(true, Ordering::Release);
    }

    /// Whether streams were recovered at the start; until then requests are answered with an error.
    pub(crate) fn is_recovered(&self) -> bool {
        self.is_recovered.load(Ordering::Acquire)
    }

    /// From now on streams end although they still exist. A recovery ends after the streams that it has begun to open.
    pub(crate) fn begin_stop(&self) {
        self.is_stopping.store(true, Ordering::Release);
        self.disk_reserve.disk().begin_stop();
    }

    pub(crate) fn is_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::Acquire)
    }

    /// Notes a sync of a stream with one replica, or of one of its consumers.
    pub(crate) fn record_sync(&self, began: clock::Moment, now: clock::Moment) {
        self.sync_latency.record(now, now.since(began));
    }

    /// Returns where and how streams are stored.
    pub(crate) fn storage(&self) -> Storage {
        let settings = self.settings();
        Storage {
            directory: self.directory.clone(),
            is_encrypted: settings.keys.is_some(),
            is_clustered: self.is_clustered(),
            durability: settings.durability,
            checkpoint_interval: settings.checkpoint_interval,
            keeps_deleted: !settings.keep_deleted.is_zero(),
            block_len: None,
            cache_budget: Some(self.published.memory.caches().clone()),
        }
    }

    /// Runs [`Storage::end_files`] for a stream that has not run until its deletion.
    pub(crate) fn end_files(
        &self,
        names: (&str, &str),
        end_kind: EndKind,
        log_end: Option<[u64; 3]>,
    ) -> store::Result<()> {
        let deletion = Deletion { time: self.stream_clock()().wall, applied: None, log_end };
        if let Some(kept) = self.storage().end_files(names, end_kind, deletion)? {
            self.deleted.add(kept, &self.directory);
        }
        Ok(())
    }

    /// Where streams are made, changed and deleted, as durably as the settings say.
    pub(crate) fn directory(&self) -> StoreDirectory {
        self.directory.with_durability(self.settings().durability)
    }
}

impl std::fmt::Debug for JetStreamContext {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("JetStreamContext").field("settings", &self.settings).finish_non_exhaustive()
    }
}
