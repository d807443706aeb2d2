//! [`MetaOwner`]: the inbox of this server's meta replica, and the thread that runs it.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock, Weak};
use std::thread::JoinHandle;

use arc_swap::ArcSwapOption;
use clock::{Clock, Moment, Rng};
use jetstream_api::ErrorCode;
use jetstream_meta::{
    ClusterMetadata, HubStanding, Meta, MetaContext, MetaFiles, MetaOutput, MetaSettings, MetaStatus, Observations,
    Request, RequestId, Routes, ServerInfo, ServerUsage, StreamReport,
};
use options::Options;
use parking_lot::{Condvar, Mutex, MutexGuard};
use raft_group::{HostInput, LinkKind, Report, ServerId, StreamId};
use raft_node::{GroupOwner, LogKind, Registration};
use server_core::{Batch, HubState};
use threads::fault::Fault;

use super::{Cluster, Completion, Removal};
use crate::context::JetStreamContext;
use crate::thread_plan::META_BATCH;

/// Requests that may wait for the thread; more are refused. The API's own queue is shorter by default.
const REQUESTS_MAX: usize = 100_000;

/// How often a report that waits for the replica checks whether the disk hangs.
const DISK_POLL: std::time::Duration = std::time::Duration::from_millis(50);

/// What the meta replica receives.
pub(super) enum MetaInput {
    /// Groups may start.
    Ready,
    Host(HostInput),
    ServersChanged,
    Settings(Box<MetaSettings>),
    /// A response to a query of the quorum recovery.
    QuorumRecovery(StreamId, ServerId, Box<Report>),
    Stream(StreamId, StreamReport),
    Request {
        request: Request,
        is_preview: bool,
        done: Completion,
    },
}

/// Requests are limited here. Raft limits its messages, and each stream has few reports under way.
#[derive(Default)]
struct Inbox {
    inputs: Vec<MetaInput>,
    requests: usize,
    has_stopped: bool,
}

/// The part of the meta replica that other threads see.
#[derive(Default)]
pub(super) struct MetaOwner {
    inbox: Mutex<Inbox>,
    arrived: Condvar,
    /// The thread holds the lock while it runs the core. It is taken before that of the inbox.
    core: Mutex<Option<(Meta, Clock)>>,
    leader: ArcSwapOption<ServerId>,
    /// Why the replica does not run.
    failure: Mutex<Option<String>>,
    /// When the replica had done all that it can do with its own files.
    read_at: OnceLock<Moment>,
}

impl MetaOwner {
    pub(super) fn push(&self, input: MetaInput) {
        let mut inbox = self.inbox.lock();
        if !inbox.has_stopped {
            inbox.inputs.push(input);
            drop(inbox);
            self.arrived.notify_one();
        }
    }

    pub(super) fn submit(&self, request: Request, is_preview: bool, batch: &mut Batch, done: Completion) {
        let mut inbox = self.inbox.lock();
        if inbox.has_stopped || inbox.requests >= REQUESTS_MAX {
            drop(inbox);
            return done(Err(ErrorCode::ClusterNotAvail.error()), batch);
        }
        inbox.requests += 1;
        inbox.inputs.push(MetaInput::Request { request, is_preview, done });
        drop(inbox);
        self.arrived.notify_one();
    }

    pub(super) fn leader(&self) -> Option<ServerId> {
        self.leader.load().as_deref().copied()
    }

    pub(super) fn read_at(&self) -> Option<Moment> {
        self.read_at.get().copied()
    }

    pub(super) fn failure(&self) -> Option<String> {
        self.failure.lock().clone()
    }

    /// Returns `None` while the replica does not run, or hangs in the write of a snapshot.
    pub(super) fn status(&self, cluster: &Cluster) -> Option<MetaStatus> {
        let core = loop {
            match self.core.try_lock_for(DISK_POLL) {
                None if !disk::hangs() => {}
                locked => break locked?,
            }
        };
        let (meta, clock) = core.as_ref()?;
        Some(meta.status(MetaContext { now: clock.now(), servers: &cluster.node.liveness(), observations: cluster }))
    }

    pub(super) fn has_finished_restore(&self, stream: StreamId) -> bool {
        self.core.lock().as_ref().is_some_and(|(meta, _)| meta.has_finished_restore(stream))
    }

    pub(super) fn stop(&self) {
        self.inbox.lock().has_stopped = true;
        self.arrived.notify_all();
    }

    /// Waits for inputs or the deadline. Returns them, and whether they are the last.
    fn take(&self, clock: &Clock, deadline: Option<Moment>) -> (Vec<MetaInput>, bool) {
        let mut inbox = self.inbox.lock();
        if inbox.inputs.is_empty() && !inbox.has_stopped {
            match deadline {
                Some(at) => _ = self.arrived.wait_for(&mut inbox, at.since(clock.mono())),
                None => self.arrived.wait(&mut inbox),
            }
        }
        inbox.requests = 0;
        (std::mem::take(&mut inbox.inputs), inbox.has_stopped)
    }

    fn fail(&self, reason: String) {
        tracing::error!("{reason}");
        *self.failure.lock() = Some(reason);
        self.leader.store(None);
        self.stop();
    }
}

impl GroupOwner for MetaOwner {
    fn receive(self: Arc<Self>, input: HostInput, _: &mut Batch) {
        self.push(MetaInput::Host(input));
    }
}

impl Observations for Cluster {
    fn leader(&self, stream: StreamId) -> Option<ServerId> {
        self.node.leader_of(stream)
    }

    fn stats(&self, server: ServerId) -> ServerUsage {
        let (memory_bytes, file_bytes) = self.server_usage(server);
        ServerUsage { memory_bytes, file_bytes }
    }

    fn revision(&self, server: ServerId) -> u64 {
        self.announced_revision(server)
    }

    fn brings_streams(&self) -> bool {
        self.is_adopting_streams()
    }

    fn link_kind(&self, server: ServerId) -> LinkKind {
        self.node.link_kind(server)
    }

    fn has_hub(&self) -> bool {
        self.node.has_hub()
    }

    fn has_hub_login(&self, account: &str) -> bool {
        self.context.upgrade().is_some_and(|context| self.has_hub_login(&context, account, LinkKind::Hub))
    }
}

/// Returns what the meta replica takes from the configuration.
pub(super) fn settings(options: &Options, context: &JetStreamContext) -> MetaSettings {
    let view = context.published.view();
    let settings = context.settings();
    let server = ServerInfo {
        name: view.info.server_name.clone(),
        cluster: view.cluster().unwrap_or_default().to_string(),
        domain: settings.domain.clone().unwrap_or_default(),
        tags: options.server.tags.iter().map(|tag| tag.to_lowercase()).collect(),
        memory_bytes_max: settings.room.memory_bytes,
        file_bytes_max: settings.room.store_bytes,
    };
    MetaSettings {
        server,
        is_single_server: options.cluster.listen.port.is_none() && options.gateway.listen.port.is_none(),
        unique_tag: options.jetstream.unique_tag.clone().unwrap_or_default(),
        ha_assets_max: options.jetstream.limits.ha_assets_max.unwrap_or(0),
        limits: settings.limits,
        tuning: jetstream_meta::Tuning { level: crate::settings::supported_level(), ..Default::default() },
    }
}

/// Starts the thread of the meta replica.
pub(super) fn start(
    cluster: &Arc<Cluster>,
    context: &Arc<JetStreamContext>,
    options: &Options,
) -> std::io::Result<JoinHandle<Result<(), Fault>>> {
    let mut batch = Batch::new(META_BATCH, Rng::from_system());
    let owner = Arc::downgrade(&cluster.meta) as Weak<dyn GroupOwner>;
    let driver = Driver {
        registration: cluster.node.register(StreamId::META, LogKind::Disk, owner, &mut batch),
        cluster: Arc::clone(cluster),
        context: Arc::clone(context),
        waiting: BTreeMap::new(),
        last_request: 0,
        batch,
    };
    let settings = settings(options, context);
    let owner = Arc::clone(&cluster.meta);
    let failed = move || owner.fail("JetStream's meta replica has stopped after an internal fault".to_owned());
    threads::tasks::start_plain_thread("meta".to_owned(), failed, move || driver.run(settings))
}

/// The state of the thread.
struct Driver {
    cluster: Arc<Cluster>,
    context: Arc<JetStreamContext>,
    registration: Registration,
    waiting: BTreeMap<RequestId, Completion>,
    last_request: u64,
    batch: Batch,
}

impl Driver {
    fn run(mut self, settings: MetaSettings) {
        let owner = Arc::clone(&self.cluster.meta);
        let clock = self.context.clock.clone();
        let mut inputs = Vec::new();
        let mut is_last = false;
        while !is_last && !inputs.iter().any(|input| matches!(input, MetaInput::Ready)) {
            let (more, has_stopped) = owner.take(&clock, None);
            inputs.extend(more);
            is_last = has_stopped;
        }
        if !is_last {
            match self.open(settings) {
                Ok(meta) => *owner.core.lock() = Some((meta, clock.clone())),
                Err(error) => owner.fail(format!("JetStream cannot open the metadata of its cluster: {error}")),
            }
        }
        inputs.push(MetaInput::ServersChanged);
        loop {
            let deadline = self.turn(inputs, is_last);
            owner.read_at.get_or_init(|| clock.mono());
            if is_last {
                break;
            }
            (inputs, is_last) = owner.take(&clock, deadline);
        }
        owner.leader.store(None);
        owner.core.lock().take();
        self.context.published.hub_state.set(HubState::Unknown);
        for done in std::mem::take(&mut self.waiting).into_values() {
            done(Err(ErrorCode::ClusterNotAvail.error()), &mut self.batch);
        }
        self.batch.flush();
    }

    fn open(&mut self, settings: MetaSettings) -> Result<Meta, jetstream_meta::Error> {
        let node = &self.cluster.node;
        let local = self.context.settings();
        let [_, directory] = store::CLUSTER_DIRECTORIES.map(|dir| self.context.directory.paths().resolve(dir));
        let disk = Arc::new(self.context.disk_reserve.disk().clone());
        let files = MetaFiles { disk, directory, keys: local.keys.clone() };
        let raft = node.group_settings(StreamId::META);
        let logs = node.take_logs(StreamId::META);
        let is_new = logs.is_empty();
        tracing::info!("Creating JetStream metadata controller");
        tracing::info!("JetStream cluster {}", if is_new { "bootstrapping" } else { "recovering state" });
        let mut meta = Meta::open(settings, files, &raft, &node.log_trust(), logs, &mut self.batch.rng)?;
        self.cluster.reconciler.record_start(&self.context, meta.cluster_id().is_none());
        self.cluster.await_streams(&self.context);
        if meta.cluster_id().is_none() {
            meta.handle_own_streams(self.context.storage().own_streams());
        }
        Ok(meta)
    }

    /// Passes inputs to the core and performs its outputs. Returns its next deadline.
    fn turn(&mut self, mut inputs: Vec<MetaInput>, is_last: bool) -> Option<Moment> {
        let cluster = Arc::clone(&self.cluster);
        let mut snapshot = None;
        loop {
            let mut core = cluster.meta.core.lock();
            self.batch.begin(self.cluster.node.correct_time(self.context.clock.now()));
            let Some((meta, _)) = core.as_mut() else {
                for input in inputs {
                    if let MetaInput::Request { done, .. } = input {
                        done(Err(ErrorCode::ClusterNotAvail.error()), &mut self.batch);
                    }
                }
                return None;
            };
            let liveness = cluster.node.liveness();
            let turn = MetaContext { now: self.batch.now, servers: &liveness, observations: &*cluster };
            if let Some(written) = snapshot.take() {
                meta.handle_snapshot_written(written);
            }
            let mut outputs: Vec<_> = inputs.drain(..).filter_map(|input| self.handle(meta, turn, input)).collect();
            if is_last {
                // The snapshot of a clean stop needs a group whose outputs are all taken.
                outputs.extend(std::iter::from_fn(|| meta.poll_output(turn)));
                meta.stop();
            }
            outputs.extend(std::iter::from_fn(|| meta.poll_output(turn)));
            let deadline = meta.next_deadline();
            let standing = meta.hub_standing();
            let adoption = meta.adoption(turn);
            // While inputs wait, the next turn follows at once. Reports and health checks must not wait for all of them.
            MutexGuard::unlock_fair(core);
            drop(liveness);
            if adoption != **cluster.adoption.load() {
                cluster.adoption.store(Arc::new(adoption));
            }
            self.show_standing(standing);
            let mut job = None;
            for output in outputs {
                job = self.perform(output).or(job);
            }
            self.batch.flush();
            snapshot = job.filter(|_| !is_last).map(jetstream_meta::SnapshotJob::run);
            if snapshot.is_none() {
                return deadline;
            }
        }
    }

    /// Lets the leafnode connections know whether they may carry the subjects of this JetStream.
    fn show_standing(&self, standing: HubStanding) {
        let state = match standing {
            HubStanding::Member => HubState::Member,
            HubStanding::Conflict(text) => HubState::Conflict(text),
            HubStanding::Unrelated => self.cluster.node.hub_refusal().map_or(HubState::Unrelated, HubState::Conflict),
        };
        self.context.published.hub_state.set(state);
    }

    /// Returns the response to a preview, which the core does not queue.
    fn handle(&mut self, meta: &mut Meta, turn: MetaContext<'_>, input: MetaInput) -> Option<MetaOutput> {
        let node = &self.cluster.node;
        match input {
            MetaInput::Ready => {}
            MetaInput::Host(input) => meta.handle_host(turn, input),
            MetaInput::ServersChanged => {
                let missing = node.routes_unanswered();
                let linked = node.servers().iter().filter(|server| server.is_linked).map(|server| server.id).collect();
                meta.handle_routes(Routes { missing, linked });
            }
            MetaInput::Settings(settings) => meta.handle_settings(*settings),
            MetaInput::QuorumRecovery(stream, from, report) => meta.handle_recovery_report(turn, stream, from, *report),
            MetaInput::Stream(stream, report) => meta.report(stream, report),
            MetaInput::Request { request, is_preview, done } => {
                self.last_request += 1;
                let id = RequestId(self.last_request);
                self.waiting.insert(id, done);
                if is_preview {
                    return Some(MetaOutput::Response(id, meta.preview(turn, request)));
                }
                meta.submit(turn, id, request);
            }
        }
        None
    }

    /// Returns a snapshot that is to be written after the batch is flushed.
    fn perform(&mut self, output: MetaOutput) -> Option<jetstream_meta::SnapshotJob> {
        let cluster = &self.cluster;
        let batch = &mut self.batch;
        match output {
            MetaOutput::Host(effect) => self.registration.perform(effect, batch),
            MetaOutput::Query(to, stream, message) => cluster.node.send_query(to, stream, message, batch),
            MetaOutput::Cluster(id) => cluster.node.set_cluster_id(id.map(|id| id.0)),
            MetaOutput::ClusterMetadata { metadata, changed } => self.publish(&metadata, changed),
            MetaOutput::Leader(leader) => {
                cluster.meta.leader.store(leader.map(Arc::new));
                log_leader(cluster, leader);
            }
            MetaOutput::Elected => cluster.notify(|listener| listener.handle_meta_leading()),
            MetaOutput::Response(id, response) => self.waiting.remove(&id)?(response, batch),
            MetaOutput::RequestUpgrade(level) => cluster.notify(|listener| listener.request_upgrade(level, batch)),
            MetaOutput::WriteSnapshot(job) => return Some(job),
            MetaOutput::Rescued { quorum } => cluster.notify(|listener| listener.handle_meta_rescue(quorum)),
            MetaOutput::Removed { joins_again } => {
                cluster.notify(|listener| listener.handle_removal(batch));
                cluster.removal.get_or_init(|| Removal { joins_again });
            }
        }
        None
    }

    fn publish(&mut self, metadata: &Arc<ClusterMetadata>, changed: Vec<StreamId>) {
        let cluster = &self.cluster;
        if metadata.level() != cluster.metadata().level() {
            // First, so that no file of the new level is in a directory that older builds still open.
            let disk = self.context.disk_reserve.disk().patient();
            if let Err(error) = store::raise_level(&disk, self.context.directory.paths(), metadata.level()) {
                return cluster.meta.fail(format!("JetStream cannot record the format level of its cluster: {error}"));
            }
        }
        cluster.node.set_metadata(Arc::clone(metadata));
        let before = cluster.metadata.swap(Arc::clone(metadata));
        for server in before.servers().filter(|server| metadata.server(server.id).is_none()) {
            cluster.node.forget(server.id);
        }
        for stream in &changed {
            cluster.retire_if_dropped(*stream);
        }
        cluster.reconciler.input(|core| core.handle_metadata(changed));
    }
}

/// Observed: nats-server 2.15.1 logs these lines, and the test launchers of clients wait for them.
fn log_leader(cluster: &Cluster, leader: Option<ServerId>) {
    match leader.and_then(|leader| cluster.node.server(leader)) {
        None => tracing::info!("JetStream cluster no metadata leader"),
        Some(server) if server.id == cluster.node.id() => {
            tracing::info!("Self is new JetStream cluster metadata leader")
        }
        Some(server) => tracing::info!("JetStream cluster new metadata leader: {}/{}", server.name, server.cluster),
    }
}
