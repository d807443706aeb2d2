//! [`Node`]: this server as a member of a JetStream cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use clock::{Clock, Rng};
use disk::{Disk, RealDisk};
use jetstream_replica::{LogKey, LogKeyError};
use options::Options;
use parking_lot::{Mutex, MutexGuard, RwLock};
use protocol::ClosedReason;
use raft_group::{
    DataLossCause, EngineLog, HealthProblem, Hello, Incarnation, Item, Lane, Links, Liveness, LogChange, LogState,
    LogTrust, NodeCore, RaftLog, Reachable, RelayTable, Report, ServerId, Settings, Start, StoredLog, StreamId,
};
use server_core::{Batch, Neighbours, Published};
use store::DirectoryKeys;
use threads::tasks::Threads;

use crate::disk_reserve::{DiskReserve, LogSpace, disk_space};
use crate::heartbeat::HeartbeatTimer;
use crate::link::Link;
use crate::log_writer::LogWriter;
use crate::owners::Owners;
use crate::read_ahead::ReadAhead;
use crate::relay::Relay;
use crate::workers::Workers;

/// The numbers of the batches of the node's threads.
pub(crate) const LOG_BATCHES: [u16; 2] = [u16::MAX - 200, u16::MAX - 199];
const HEARTBEAT_BATCH: u16 = u16::MAX - 198;
pub(crate) const EVENTS_BATCH: u16 = u16::MAX - 197;
const MAINTENANCE_BATCH: u16 = u16::MAX - 196;
const READ_BATCH: u16 = u16::MAX - 195;

/// Why a server cannot take part in a JetStream cluster.
#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    /// The configuration names no other server. The first words are those of nats-server.
    #[error("JetStream cluster requires configured routes; list the servers of the cluster in cluster.routes")]
    NoRoutes,
    /// The files of the log cannot be used.
    #[error("{0}")]
    Log(#[from] raft_group::Error),
    /// The log cannot be decrypted.
    #[error("{0}")]
    Key(#[from] LogKeyError),
}

/// The part of the server that uses the node. No method may wait; the caller flushes the batch.
pub trait NodeListener: Send + Sync {
    /// Local peers may be created from now on. It is called once.
    fn handle_ready(&self, batch: &mut Batch);

    /// A server has connected or gone offline, or its state has changed.
    fn handle_servers_changed(&self, batch: &mut Batch);

    /// Takes a report for the quorum recovery of a stream.
    fn handle_report(&self, from: ServerId, stream: StreamId, report: Report, batch: &mut Batch);

    /// Takes what another server has passed to [`Node::send_control`].
    fn handle_control(&self, from: ServerId, control: Bytes, batch: &mut Batch);

    /// A group has a new leader.
    fn handle_leader(&self, stream: StreamId, batch: &mut Batch);
}

/// The log as monitoring shows it.
#[derive(Clone, Copy, Debug, Default)]
pub struct LogStatus {
    /// The size of its files.
    pub used_bytes: u64,
    /// Writes since the start, each for any number of groups.
    pub writes: u64,
    /// Those of them that were synced.
    pub syncs: u64,
    /// The duration of the last sync.
    pub sync_latency: Duration,
    /// The entries that groups hold in memory.
    pub window_bytes: u64,
}

/// This server as a member of a JetStream cluster.
pub struct Node {
    pub(crate) id: ServerId,
    pub(crate) published: Arc<Published>,
    pub(crate) clock: Clock,
    pub(crate) listener: OnceLock<Weak<dyn NodeListener>>,
    pub(crate) logs: Logs,
    pub(crate) log_trust: Mutex<LogTrust>,
    /// The first failure of the log, after which no group takes part.
    pub(crate) failure: OnceLock<String>,
    pub(crate) owners: Owners,
    pub(crate) core: Mutex<NodeCore<Link>>,
    /// Copies from the core, for the threads that need them for each message. The origin is in nanoseconds.
    pub(crate) liveness: ArcSwap<Liveness>,
    pub(crate) links: ArcSwap<Links<Link>>,
    pub(crate) clock_origin: AtomicI64,
    /// [`NodeCore::clock_doubt`] in nanoseconds; negative for none.
    pub(crate) clock_doubt: AtomicI64,
    /// `None` until the task that connects to other servers has begun.
    pub(crate) neighbours: Mutex<Option<Neighbours>>,
    pub(crate) relay: Relay,
    pub(crate) leaders: RwLock<raft_group::AnnouncedLeaders>,
    pub(crate) heartbeat_timer: HeartbeatTimer,
    pub(crate) workers: Workers,
    pub(crate) threads: Mutex<Threads>,
}

/// The logs of this server's groups.
pub(crate) struct Logs {
    pub(crate) directory: PathBuf,
    pub(crate) disk: Arc<LogWriter>,
    /// The logs that were found at the start, until their streams take them.
    pub(crate) found: Mutex<BTreeMap<StreamId, Vec<LogState>>>,
    pub(crate) read_ahead: ReadAhead,
    pub(crate) settings: Arc<Settings>,
    /// A copy with which network threads check server heartbeats. The lock of the original is held while it is synced.
    pub(crate) trust: ArcSwap<LogTrust>,
    /// With `sync_interval`, that interval.
    pub(crate) lazy_interval: Option<Duration>,
    pub(crate) reserve: Arc<DiskReserve>,
    /// See [`LogSpace::is_exhausted`].
    pub(crate) is_exhausted: AtomicBool,
}

impl std::fmt::Debug for Node {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Node").field("id", &self.id).finish_non_exhaustive()
    }
}

impl Node {
    /// Whether JetStream needs a node.
    pub fn is_wanted(options: &Options) -> bool {
        options.has_clustered_jetstream()
    }

    /// Opens the log, and records which replicas are untrusted. The caller holds `own_dir`, the directory of our state.
    ///
    /// # Errors
    /// No routes are configured, or the files cannot be used. Damaged files are no error.
    pub fn open(
        options: &Options,
        (own_dir, keys, reserve): (&Path, Option<&DirectoryKeys>, &Arc<DiskReserve>),
        level: level::Level,
        budget: raft_group::Meter,
        published: &Arc<Published>,
        clock: &Clock,
    ) -> Result<Arc<Self>, NodeError> {
        if options.lacks_jetstream_routes() {
            return Err(NodeError::NoRoutes);
        }
        // A failed write stops the log until the next start, so one that only lacks space must wait.
        let disk: Arc<dyn Disk> = Arc::new(reserve.disk().patient());
        let directory = raft_directory(own_dir);
        let space = disk_space(own_dir);
        LogTrust::check_format(&*disk, &directory)?;
        let store_bytes_max = options.jetstream.store_bytes_max;
        let sizes = space.engine_settings(store_bytes_max);
        let mut log = EngineLog::open(Arc::clone(&disk), &directory, sizes)?;
        if let Some(key) = LogKey::open(&*disk, &directory, keys)? {
            log.set_seal(Box::new(key));
        }
        let sync = &options.jetstream.sync;
        let syncs_entries = sync.precedes_acknowledgements();
        let start = Start { time: clock.wall(), syncs_entries, machine_boot: machine_boot() };
        let log_trust = LogTrust::start(disk, &directory, &log, start, &mut Rng::from_system())?;
        let mut found = BTreeMap::<_, Vec<_>>::new();
        for state in log.states() {
            found.entry(state.identity.stream).or_default().push(state);
        }
        if let Some(cause) = log_trust.cause().filter(|it| *it != DataLossCause::NewServer || !found.is_empty()) {
            report_data_loss(cause);
        }
        let id = log_trust.server();
        let incarnation = log_trust.incarnation();
        let mut settings = Settings { syncs_entries, budget, ..Settings::default() };
        if let Some(limit) = store_bytes_max {
            settings.catch_up_bytes_max = settings.catch_up_bytes_max.min((limit / 2).max(2 * sizes.purge_bytes));
        }
        let check_step_bytes = (space.reserve_bytes() / 8).min(sizes.file_bytes);
        let tags = options.server.tags.clone();
        let core = NodeCore::new(Hello { server: id, incarnation, level, cluster_id: None, tags }, clock.now());
        let info = &published.view().info;
        let name = info.server_name.clone();
        let nats_id = info.server_id.clone();
        let cluster = info.cluster.clone();
        let own = Reachable { server: id, name, nats_id, cluster, ..Reachable::default() };
        Ok(Arc::new_cyclic(|me| Self {
            id,
            published: Arc::clone(published),
            clock: clock.clone(),
            listener: OnceLock::new(),
            logs: Logs {
                directory,
                disk: Arc::new(LogWriter::new(log, Weak::clone(me), check_step_bytes)),
                found: Mutex::new(found),
                read_ahead: ReadAhead::default(),
                settings: Arc::new(settings),
                trust: ArcSwap::from_pointee(log_trust.clone()),
                lazy_interval: (!syncs_entries).then_some(sync.interval),
                reserve: Arc::clone(reserve),
                is_exhausted: AtomicBool::new(false),
            },
            log_trust: Mutex::new(log_trust),
            failure: OnceLock::new(),
            owners: Owners::default(),
            liveness: ArcSwap::from_pointee(core.liveness().clone()),
            links: ArcSwap::new(Arc::clone(core.links())),
            clock_doubt: AtomicI64::new(0),
            clock_origin: AtomicI64::new(core.clock_origin().0.nanos()),
            core: Mutex::new(core),
            neighbours: Mutex::new(None),
            relay: Relay::new(RelayTable::new(own, incarnation, options.cluster.listen.port.is_some())),
            leaders: RwLock::default(),
            heartbeat_timer: HeartbeatTimer::default(),
            workers: Workers::new(),
            threads: Mutex::default(),
        }))
    }

    /// Starts the threads, and takes connections from now on. Groups wait for the server heartbeats of `expected_servers` others.
    ///
    /// # Errors
    /// The system starts no more threads. The caller then calls [`Self::stop`].
    pub fn start(self: &Arc<Self>, listener: Weak<dyn NodeListener>, expected_servers: usize) -> std::io::Result<()> {
        drop(self.listener.set(listener));
        self.with_core(|core, context| core.start(expected_servers, context.now.mono));
        self.logs.reserve.disk().begin_serving();
        self.measure_space();
        self.start_thread("raft-log-0", LOG_BATCHES[0], |node, batch| node.logs.disk.serve(node, batch))?;
        self.start_thread("raft-log-1", LOG_BATCHES[1], |node, batch| node.logs.disk.serve(node, batch))?;
        self.start_thread("raft-heartbeat", HEARTBEAT_BATCH, Self::run_heartbeats)?;
        self.start_thread("raft-events", EVENTS_BATCH, Self::run_events)?;
        self.start_thread("raft-read", READ_BATCH, Self::run_read)?;
        self.start_thread("raft-maintain", MAINTENANCE_BATCH, Self::run_maintenance)?;
        *self.published.replication_host.lock() = Some(Arc::clone(self) as _);
        Ok(())
    }

    /// Starts a thread that runs `step` until it returns false. A fault in an owner does not end the thread.
    fn start_thread(
        self: &Arc<Self>,
        name: &str,
        number: u16,
        step: fn(&Self, &mut Batch) -> bool,
    ) -> std::io::Result<()> {
        let node = Arc::clone(self);
        let mut batch = Batch::new(number, Rng::from_system());
        let main = move || loop {
            match threads::fault::catch(|| step(&node, &mut batch)) {
                Ok(true) => {}
                Ok(false) => return,
                Err(fault) => {
                    fault.report("work for a replicated stream was cut short");
                    drop(threads::fault::catch(|| batch.recover()));
                }
            }
        };
        let thread = threads::tasks::start_plain_thread(name.to_owned(), || {}, main)?;
        self.threads.lock().push(thread);
        Ok(())
    }

    /// Takes over a configuration that was read again.
    pub fn reload(&self, options: &Options) {
        self.with_core(|core, context| core.change_hello(context, |hello| hello.tags.clone_from(&options.server.tags)));
    }

    /// Sets the JetStream cluster that this server belongs to. With servers of another one, it exchanges only the control messages of
    /// the meta group.
    pub fn set_cluster_id(&self, id: Option<u64>) {
        self.with_core(|core, context| core.change_hello(context, |hello| hello.cluster_id = id));
    }

    /// Writes what is queued, records a clean stop, and closes the links. The owners have stopped.
    pub fn stop(&self) {
        self.published.replication_host.lock().take();
        self.close_relay();
        for link in self.with_core(|core, _| core.close()).all() {
            link.close(ClosedReason::ServerShutdown);
        }
        self.heartbeat_timer.stop();
        self.workers.stop();
        self.logs.disk.stop();
        let threads = std::mem::take(&mut *self.threads.lock());
        // What has ended a thread was logged when it happened.
        for thread in threads {
            drop(thread.join());
        }
        if self.failure.get().is_none()
            && let Err(error) = self.log_trust.lock().stop(self.logs.disk.log())
        {
            tracing::error!("Cannot sync the Raft log: {error}");
        }
    }

    /// The ID of this server, which stays the same as long as its disk does.
    pub fn id(&self) -> ServerId {
        self.id
    }

    /// The number of this incarnation.
    pub fn incarnation(&self) -> Incarnation {
        self.liveness().incarnation()
    }

    /// What is known of all servers now, for a [`raft_group::RaftContext`].
    pub fn liveness(&self) -> arc_swap::Guard<Arc<Liveness>> {
        self.liveness.load()
    }

    /// See [`Liveness::is_live`].
    pub fn is_live(&self, id: ServerId) -> bool {
        self.liveness().is_live(id)
    }

    /// See [`Liveness::is_heard`].
    pub fn is_heard(&self, id: ServerId) -> bool {
        self.liveness().is_heard(id, self.clock.mono())
    }

    /// Which logs are untrusted. The caller drops the guard before it performs effects.
    pub fn log_trust(&self) -> MutexGuard<'_, LogTrust> {
        disk::assert_may_wait();
        self.log_trust.lock()
    }

    /// Flushes a batch, and then writes and syncs the log on this thread, unless another one does. That saves waking a log thread.
    pub fn flush_and_write_log(&self, batch: &mut Batch) {
        self.logs.disk.flush_and_write(self, batch);
    }

    /// Returns the settings of a stream's groups, with a new share of the memory for entries. An account uses the same for all.
    pub fn group_settings(&self, stream: StreamId) -> Arc<Settings> {
        let settings = &self.logs.settings;
        let syncs_entries = settings.syncs_entries || stream == StreamId::META;
        Arc::new(Settings { syncs_entries, budget: settings.budget.new_share(), ..Settings::clone(settings) })
    }

    /// Reads the logs that a stream had when the server started. Only the first call returns them.
    pub fn take_logs(&self, stream: StreamId) -> Vec<StoredLog> {
        let states = self.logs.found.lock().remove(&stream).unwrap_or_default();
        let log = self.logs.disk.log();
        // The other streams open only when the meta group has a leader, which may never happen.
        if states.is_empty() || stream == StreamId::META {
            return states.into_iter().map(|state| log.load(state)).collect();
        }
        let others = || {
            let found = self.logs.found.lock();
            found.range(stream..).chain(found.range(..stream)).flat_map(|(_, states)| states).copied().collect()
        };
        self.logs.read_ahead.take(log, &states, others, self.clock.mono())
    }

    /// Takes back logs that a replica could not use.
    pub fn keep_logs(&self, states: Vec<raft_group::LogState>) {
        let mut found = self.logs.found.lock();
        for state in states {
            found.entry(state.identity.stream).or_default().push(state);
        }
    }

    /// Lets streams whose owners have stopped take their logs once more. Waits for the disk.
    pub fn find_logs_again(&self, streams: &BTreeSet<StreamId>) {
        if streams.is_empty() {
            return;
        }
        self.logs.disk.wait_for_writes();
        let states = self.logs.disk.log().states();
        let mut found = self.logs.found.lock();
        found.retain(|stream, _| !streams.contains(stream));
        for state in states.into_iter().filter(|state| streams.contains(&state.identity.stream)) {
            found.entry(state.identity.stream).or_default().push(state);
        }
    }

    /// Whether a stream has logs that have not been taken.
    pub fn has_logs(&self, stream: StreamId) -> bool {
        self.logs.found.lock().contains_key(&stream)
    }

    /// Whether these logs show that this server [has taken part](raft_group::LogTrust::has_taken_part) in the stream.
    pub fn has_own_logs(&self, assignment: &raft_group::Assignment) -> bool {
        let states = self.logs.found.lock().get(&assignment.stream).cloned().unwrap_or_default();
        self.log_trust().has_taken_part(assignment, &states)
    }

    /// The streams whose logs have not been taken.
    pub fn logged_streams(&self) -> Vec<StreamId> {
        self.logs.found.lock().keys().copied().collect()
    }

    /// Removes the logs of one of these streams.
    pub fn remove_logs(&self, stream: StreamId, batch: &mut Batch) {
        let states = self.logs.found.lock().remove(&stream).unwrap_or_default();
        for state in &states {
            self.logs.disk.submit(LogChange::Remove(state.identity.peer), None, batch);
        }
    }

    /// Removes the closed groups of dropped streams from the file `doubt`. Waits for the disk if there are any.
    pub fn forget_closed_groups(&self, is_dropped: impl Fn(&StreamId) -> bool) {
        let mut log_trust = self.log_trust();
        let trust_records: Vec<_> =
            log_trust.closed_streams().filter(is_dropped).map(raft_group::TrustRecord::Dropped).collect();
        let recorded = log_trust.record(&trust_records);
        drop(log_trust);
        recorded.unwrap_or_else(|error| self.fail(&error));
    }

    /// Sends bytes to the [`NodeListener`] of this or another server. Returns false if there is no link to it.
    pub fn send_control(&self, to: ServerId, control: &[u8], batch: &mut Batch) -> bool {
        self.send(to, Lane::Log, Item::Control(None, Bytes::copy_from_slice(control)), batch)
    }

    /// Sends the quorum recovery's query to the replica of a stream on this or another server.
    pub fn send_query(&self, to: ServerId, stream: StreamId, query: raft_group::Message, batch: &mut Batch) {
        self.send(to, Lane::Log, Item::Message(stream, query), batch);
    }

    /// What keeps this server from leading groups.
    pub fn health_problem(&self) -> Option<HealthProblem> {
        self.failure.get().cloned().map(HealthProblem::LogFailed).or_else(|| self.core.lock().health_problem())
    }

    /// Describes the log.
    pub fn log_status(&self) -> LogStatus {
        LogStatus { window_bytes: self.logs.settings.budget.used(), ..self.logs.disk.status() }
    }

    /// Returns the durations of the log's syncs and of commits, and by how much the server heartbeat thread wakes up late.
    pub fn latencies(&self) -> [&raft_group::LatencyRecorder; 3] {
        [&self.logs.disk.sync_latency, &self.logs.settings.commit_latency, &self.heartbeat_timer.delay]
    }

    /// Returns the lags of the followers in the groups that this server has led.
    pub fn follower_lag(&self) -> &raft_group::LagRecorder {
        &self.logs.settings.follower_lag
    }

    pub(crate) fn listener(&self) -> Option<Arc<dyn NodeListener>> {
        self.listener.get()?.upgrade()
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.failure.get().is_some()
    }

    /// Stops all groups until the next start, see [`NodeCore::handle_log_failure`].
    pub(crate) fn fail(&self, cause: &raft_group::Error) {
        if self.failure.set(cause.to_string()).is_err() {
            return;
        }
        tracing::error!("JetStream: {}", HealthProblem::LogFailed(cause.to_string()));
        if let Some(place) = threads::fault::take_place() {
            threads::fault::Fault::new(place).report("the Raft log has stopped");
        }
        self.with_core(|core, _| core.handle_log_failure());
    }

    /// Measures the disk, and reports the result to the other servers. The log's own threads cannot while they wait for space.
    pub fn review_space(&self) {
        self.measure_space();
    }

    /// Reads the free space. It may wait for the disk.
    pub(crate) fn measure_space(&self) -> LogSpace {
        let log_bytes = self.logs.disk.log().used_bytes();
        let measured = self.logs.reserve.measure_for_log(&self.logs.directory, log_bytes);
        self.logs.is_exhausted.store(measured.is_exhausted, Ordering::Relaxed);
        let free_inodes = free_inodes(&self.logs.directory);
        let space = raft_group::DiskSpace { free_bytes: measured.message_bytes, ..measured.space };
        self.with_core(|core, _| {
            core.handle_space(space, measured.lacks_reserve, free_inodes);
            core.handle_rewrites(self.logs.reserve.awaits_rewrites());
        });
        measured
    }
}

pub(crate) fn report_data_loss(cause: DataLossCause) {
    tracing::warn!(
        "JetStream replicas of this server may have lost writes, and will be restored from other servers: {cause}"
    );
}

pub(crate) fn raft_directory(own_dir: &Path) -> PathBuf {
    own_dir.join("raft")
}

/// Returns how many more files the file system of a directory can have; `None` without such a limit.
pub fn free_inodes(directory: &Path) -> Option<u64> {
    let stat = disk::wait_for(|| rustix::fs::statvfs(directory)).ok().filter(|stat| stat.f_files > 0)?;
    // Some network file systems always report none, so only an attempt shows it.
    if stat.f_favail == 0 {
        let probe = directory.join("inode-probe");
        let created = RealDisk.open(&probe, disk::OpenMode::WriteOrCreate).map(drop);
        let _ = RealDisk.remove_file(&probe);
        return created.is_err_and(|error| error.is_disk_full()).then_some(0);
    }
    Some(stat.f_favail)
}

/// Returns a hash of the operating system's boot ID. Without one, every start counts as a restart of the machine.
fn machine_boot() -> u64 {
    platform::boot_id().map_or_else(|| Rng::from_system().next_u64(), |id| (id >> 64) as u64 ^ id as u64)
}
