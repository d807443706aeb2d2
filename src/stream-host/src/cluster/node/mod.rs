//! [`Node`]: what the Raft groups of one server share: the log, the links to other servers, and news about them.
//!
//! | File | Contents |
//! |---|---|
//! | `owners.rs` | the owners of groups by stream, and their effects |
//! | `log_writer.rs` | the queue of the log, and the two threads that sync it |
//! | `link.rs`, `receiver.rs` | one connection: the frames that leave, and those that arrive |
//! | `servers.rs`, `leaders.rs` | the other servers, and who leads which group |
//! | `pulse.rs`, `workers.rs` | the pulse thread; the threads for news to all groups and for the upkeep of the log |
//!
//! Locks are taken in this order: `servers`, then `leaders` or the batch for news, then a link's frame or an owner's
//! inbox. No other lock is held while another one is taken, and a [`NodeListener`] is called without any.

mod leaders;
mod link;
mod log_writer;
mod owners;
mod pulse;
mod receiver;
mod servers;
mod workers;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU8, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use clock::{Clock, Rng};
use disk::{Disk, RealDisk};
use jetstream_cluster::{LogKey, LogKeyError};
use options::Options;
use parking_lot::{Mutex, MutexGuard, RwLock};
use raft_group::{
    Boot, DiskSpace, EngineLog, Evidence, Hello, HostInput, Item, Lane, Liveness, LogChange, LogState, RaftLog, Report,
    ServerId, Settings, Soundness, Start, StoredLog, StreamId, Trouble,
};
use server_core::{Batch, Published};

use self::leaders::Leaders;
use self::link::Links;
use self::log_writer::LogWriter;
use self::owners::Owners;
use self::pulse::Health;
use self::servers::Servers;
use self::workers::Workers;
use crate::sync_pool::Threads;

pub(crate) use self::owners::{GroupOwner, LogKind, Registration};

/// The numbers of the batches of the node's threads.
const LOG_BATCHES: [u16; 2] = [u16::MAX - 200, u16::MAX - 199];
const PULSE_BATCH: u16 = u16::MAX - 198;
const NEWS_BATCH: u16 = u16::MAX - 197;
const UPKEEP_BATCH: u16 = u16::MAX - 196;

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
pub(crate) trait NodeListener: Send + Sync {
    /// Participants may be created from now on. It is called once.
    fn handle_ready(&self, batch: &mut Batch);

    /// A server has come or gone, or what is known of it has changed.
    fn handle_servers_changed(&self, batch: &mut Batch);

    /// Takes a report for the arbiter of a stream.
    fn handle_report(&self, from: ServerId, stream: StreamId, report: Report, batch: &mut Batch);

    /// Takes what another server has passed to [`Node::send_note`].
    fn handle_note(&self, from: ServerId, note: Bytes, batch: &mut Batch);

    /// A group has a new leader.
    fn handle_leader(&self, stream: StreamId, batch: &mut Batch);
}

/// The log as monitoring shows it.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct LogStatus {
    /// The size of its files.
    pub(crate) used_bytes: u64,
    /// Writes since the start, each for any number of groups.
    pub(crate) writes: u64,
    /// Those of them that were synced.
    pub(crate) syncs: u64,
    /// The duration of the last sync.
    pub(crate) sync_latency: Duration,
    /// The entries that groups hold in memory.
    pub(crate) window_bytes: u64,
}

/// This server as a member of a JetStream cluster.
pub(crate) struct Node {
    id: ServerId,
    published: Arc<Published>,
    clock: Clock,
    listener: OnceLock<Weak<dyn NodeListener>>,
    logs: Logs,
    soundness: Mutex<Soundness>,
    /// The first failure of the log, after which no group takes part.
    failure: OnceLock<String>,
    owners: Owners,
    servers: Mutex<Servers>,
    /// A copy of that in `servers`, which groups read without a lock.
    liveness: ArcSwap<Liveness>,
    links: Links,
    /// The level of the cluster, which the links share.
    level: Arc<AtomicU8>,
    leaders: RwLock<Leaders>,
    health: Health,
    workers: Workers,
    threads: Mutex<Threads>,
}

/// The logs of this server's groups.
struct Logs {
    directory: PathBuf,
    disk: Arc<LogWriter>,
    /// The logs that were found at the start, until their streams take them.
    found: Mutex<BTreeMap<StreamId, Vec<LogState>>>,
    settings: Arc<Settings>,
    /// With `sync_interval`, that interval.
    lazy_interval: Option<Duration>,
    /// Whether followers store no more entries, because the disk is almost full.
    is_exhausted: AtomicBool,
}

impl std::fmt::Debug for Node {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Node").field("id", &self.id).finish_non_exhaustive()
    }
}

impl Node {
    /// Whether JetStream needs a node.
    pub(crate) fn is_wanted(options: &Options) -> bool {
        options.has_clustered_jetstream()
    }

    /// Opens the log, and records which replicas are in doubt. The caller holds the store directory.
    ///
    /// # Errors
    /// No routes are configured, or the files cannot be used. Damaged files are no error.
    pub(crate) fn open(
        options: &Options,
        store_dir: &Path,
        published: &Arc<Published>,
        clock: &Clock,
    ) -> Result<Arc<Self>, NodeError> {
        if options.cluster.routes.is_empty() {
            return Err(NodeError::NoRoutes);
        }
        let (disk, directory): (Arc<dyn Disk>, _) = (Arc::new(RealDisk), store_dir.join("nats-rs").join("raft"));
        let space = disk_space(store_dir);
        Soundness::check_format(&*disk, &directory)?;
        let mut log = EngineLog::open(Arc::clone(&disk), &directory, space.engine_settings())?;
        if let Some(key) = LogKey::open(&*disk, &directory, crate::settings::keys(&options.jetstream).as_ref())? {
            log.set_seal(Box::new(key));
        }
        let sync = &options.jetstream.sync;
        let syncs_entries = sync.precedes_acknowledgements();
        let start = Start { time: clock.wall(), syncs_entries, machine_boot: machine_boot() };
        let soundness = Soundness::start(disk, &directory, &log, start, &mut Rng::from_system())?;
        let mut found = BTreeMap::<_, Vec<_>>::new();
        log.states().into_iter().for_each(|state| found.entry(state.identity.stream).or_default().push(state));
        if let Some(evidence) = soundness.evidence().filter(|it| *it != Evidence::NewServer || !found.is_empty()) {
            report_doubt(evidence);
        }
        let (id, boot) = (soundness.server(), soundness.boot());
        let (level, tags) = (crate::settings::supported_level(), options.server.tags.clone());
        let liveness = Liveness::new(id, boot, clock.mono());
        Ok(Arc::new_cyclic(|me| Self {
            id,
            published: Arc::clone(published),
            clock: clock.clone(),
            listener: OnceLock::new(),
            logs: Logs {
                directory,
                disk: Arc::new(LogWriter::new(log, Weak::clone(me), space.reserve_bytes() / 8)),
                found: Mutex::new(found),
                settings: Arc::new(Settings { syncs_entries, ..Settings::default() }),
                lazy_interval: (!syncs_entries).then_some(sync.interval),
                is_exhausted: AtomicBool::new(false),
            },
            soundness: Mutex::new(soundness),
            failure: OnceLock::new(),
            owners: Owners::default(),
            servers: Mutex::new(Servers::new(
                Hello { server: id, boot, level, cluster_id: None, tags },
                liveness.clone(),
            )),
            liveness: ArcSwap::from_pointee(liveness),
            links: Links::default(),
            level: Arc::new(level::Level::FIRST.0.into()),
            leaders: RwLock::default(),
            health: Health::default(),
            workers: Workers::new(),
            threads: Mutex::default(),
        }))
    }

    /// Starts the threads, and takes connections from now on. Groups wait for the pulses of `expected_servers` others.
    ///
    /// # Errors
    /// The system starts no more threads. The caller then calls [`Self::stop`].
    pub(crate) fn start(
        self: &Arc<Self>,
        listener: Weak<dyn NodeListener>,
        expected_servers: usize,
    ) -> std::io::Result<()> {
        drop(self.listener.set(listener));
        self.servers.lock().begin(expected_servers, self.clock.mono());
        self.measure_space();
        self.start_thread("raft-log-0", LOG_BATCHES[0], |node, batch| node.logs.disk.serve(node, batch))?;
        self.start_thread("raft-log-1", LOG_BATCHES[1], |node, batch| node.logs.disk.serve(node, batch))?;
        self.start_thread("raft-pulse", PULSE_BATCH, Self::run_pulses)?;
        self.start_thread("raft-news", NEWS_BATCH, Self::run_news)?;
        self.start_thread("raft-upkeep", UPKEEP_BATCH, Self::run_upkeep)?;
        *self.published.frame_host.lock() = Some(Arc::clone(self) as _);
        Ok(())
    }

    /// Starts a thread that runs `step` until it returns false. A fault in an owner does not end the thread.
    fn start_thread(
        self: &Arc<Self>,
        name: &str,
        number: u16,
        step: fn(&Self, &mut Batch) -> bool,
    ) -> std::io::Result<()> {
        let (node, mut batch) = (Arc::clone(self), Batch::new(number, Rng::from_system()));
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
    pub(crate) fn reload(&self, options: &Options) {
        self.change_hello(|hello| hello.tags.clone_from(&options.server.tags));
    }

    /// Sets the JetStream cluster that this server belongs to. With servers of another one, it exchanges only the notes of
    /// the meta group.
    pub(crate) fn set_cluster_id(&self, id: Option<u64>) {
        self.change_hello(|hello| hello.cluster_id = id);
    }

    /// Takes the level of the cluster. Items of a higher level are not sent.
    pub(crate) fn set_level(&self, level: level::Level) {
        self.level.store(level.0, Ordering::Release);
    }

    /// Writes what is queued, records a clean stop, and closes the links. The owners have stopped.
    pub(crate) fn stop(&self) {
        self.published.frame_host.lock().take();
        self.close_links();
        self.health.stop();
        self.workers.stop();
        self.logs.disk.stop();
        let threads = std::mem::take(&mut *self.threads.lock());
        // What has ended a thread was logged when it happened.
        threads.into_iter().for_each(|thread| drop(thread.join()));
        if self.failure.get().is_none()
            && let Err(error) = self.soundness.lock().stop(self.logs.disk.log())
        {
            tracing::error!("Cannot sync the Raft log: {error}");
        }
    }

    /// The ID of this server, which stays the same as long as its disk does.
    pub(crate) fn id(&self) -> ServerId {
        self.id
    }

    /// The number of this run.
    pub(crate) fn boot(&self) -> Boot {
        self.liveness().boot()
    }

    /// What is known of all servers now, for a [`raft_group::Turn`].
    pub(crate) fn liveness(&self) -> arc_swap::Guard<Arc<Liveness>> {
        self.liveness.load()
    }

    /// Whether a server is this one, or was heard within the last second.
    pub(crate) fn is_live(&self, id: ServerId) -> bool {
        self.liveness().is_live(id, self.clock.mono())
    }

    /// Which logs are in doubt. The caller drops the guard before it performs effects.
    pub(crate) fn soundness(&self) -> MutexGuard<'_, Soundness> {
        self.soundness.lock()
    }

    /// The settings of a stream's groups.
    pub(crate) fn group_settings(&self, stream: StreamId) -> Arc<Settings> {
        let settings = &self.logs.settings;
        if stream == StreamId::META {
            Arc::new(Settings { syncs_entries: true, ..Settings::clone(settings) })
        } else {
            Arc::clone(settings)
        }
    }

    /// Reads the logs that a stream had when the server started. Only the first call returns them.
    pub(crate) fn take_logs(&self, stream: StreamId) -> Vec<StoredLog> {
        let states = self.logs.found.lock().remove(&stream).unwrap_or_default();
        states.into_iter().map(|state| self.logs.disk.log().load(state)).collect()
    }

    /// Lets streams whose owners have stopped take their logs once more. Waits for the disk.
    pub(crate) fn find_logs_again(&self, streams: &BTreeSet<StreamId>) {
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
    pub(crate) fn has_logs(&self, stream: StreamId) -> bool {
        self.logs.found.lock().contains_key(&stream)
    }

    /// Whether one of these logs was created under the server's present ID, in a group that `assignment` knows.
    pub(crate) fn has_own_logs(&self, assignment: &raft_group::Assignment) -> bool {
        let states = self.logs.found.lock().get(&assignment.stream).cloned().unwrap_or_default();
        states.iter().any(|state| assignment.supersedes_log(state) && self.soundness().has_created(&state.identity))
    }

    /// The streams whose logs have not been taken.
    pub(crate) fn logged_streams(&self) -> Vec<StreamId> {
        self.logs.found.lock().keys().copied().collect()
    }

    /// Removes the logs of one of these streams.
    pub(crate) fn remove_logs(&self, stream: StreamId, batch: &mut Batch) {
        let states = self.logs.found.lock().remove(&stream).unwrap_or_default();
        states.iter().for_each(|state| self.logs.disk.submit(LogChange::Remove(state.identity.peer), None, batch));
    }

    /// Removes the closed groups of dropped streams from the doubt file. Waits for the disk if there are any.
    pub(crate) fn forget_closed_groups(&self, is_dropped: impl Fn(&StreamId) -> bool) {
        let mut soundness = self.soundness();
        let facts: Vec<_> = soundness.closed_streams().filter(is_dropped).map(raft_group::Fact::Dropped).collect();
        let recorded = soundness.record(&facts);
        drop(soundness);
        recorded.unwrap_or_else(|error| self.fail(&error));
    }

    /// Sends bytes to the [`NodeListener`] of this or another server. Returns false if there is no link to it.
    pub(crate) fn send_note(&self, to: ServerId, note: &[u8], batch: &mut Batch) -> bool {
        self.send(to, Lane::Log, Item::Note(None, Bytes::copy_from_slice(note)), batch)
    }

    /// Sends the arbiter's query to the replica of a stream on this or another server.
    pub(crate) fn send_query(&self, to: ServerId, stream: StreamId, query: raft_group::Message, batch: &mut Batch) {
        self.send(to, Lane::Log, Item::Message(stream, query), batch);
    }

    /// What keeps this server from leading groups.
    pub(crate) fn trouble(&self) -> Option<Trouble> {
        self.failure.get().cloned().map(Trouble::LogFailed).or_else(|| self.health.trouble())
    }

    /// Describes the log.
    pub(crate) fn log_status(&self) -> LogStatus {
        LogStatus { window_bytes: self.logs.settings.budget.used_bytes(), ..self.logs.disk.status() }
    }

    fn listener(&self) -> Option<Arc<dyn NodeListener>> {
        self.listener.get()?.upgrade()
    }

    fn has_failed(&self) -> bool {
        self.failure.get().is_some()
    }

    /// Stops all groups for good, because a write may be lost. The process continues.
    fn fail(&self, cause: &raft_group::Error) {
        if self.failure.set(cause.to_string()).is_err() {
            return;
        }
        tracing::error!("JetStream: {}", Trouble::LogFailed(cause.to_string()));
        if let Some(place) = threads::fault::take_place() {
            threads::fault::Fault::new(place).report("the Raft log has stopped");
        }
        self.resign_all();
        self.tell_all(|| HostInput::LogFailed);
        self.health.wake();
        self.workers.note_servers_changed();
    }

    /// Reads the free space. It may wait for the disk.
    fn measure_space(&self) -> DiskSpace {
        let space = disk_space(&self.logs.directory);
        self.logs.is_exhausted.store(space.is_exhausted(), Ordering::Relaxed);
        self.health.handle_space(space);
        space
    }
}

fn report_doubt(evidence: Evidence) {
    tracing::warn!(
        "JetStream replicas of this server are in doubt, and will be restored from other servers: {evidence}"
    );
}

/// A file system that does not report its size is taken to be large.
fn disk_space(path: &Path) -> DiskSpace {
    let known = rustix::fs::statvfs(path).ok().filter(|stat| stat.f_blocks > 0);
    known.map_or(DiskSpace { total_bytes: 1 << 40, free_bytes: 1 << 40 }, |stat| DiskSpace {
        total_bytes: stat.f_blocks.saturating_mul(stat.f_frsize),
        free_bytes: stat.f_bavail.saturating_mul(stat.f_frsize),
    })
}

/// A number for this run of the operating system. Where it has none, every start counts as one of the machine.
fn machine_boot() -> u64 {
    let text = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    let id = u128::from_str_radix(&text.trim().replace('-', ""), 16);
    id.map_or_else(|_| Rng::from_system().next_u64(), |id| (id >> 64) as u64 ^ id as u64)
}
