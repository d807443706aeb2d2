//! A simulated server: its files, clock and log, and the owner of its [`Meta`].

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::Duration;

use clock::{Moment, Now, Rng, Timestamp};
use disk::SimDisk;
use jetstream_meta::{
    ClusterMetadata, Meta, MetaContext, MetaFiles, MetaOutput, MetaSettings, Observations, Request, RequestId,
    ServerInfo, ServerUsage, SnapshotJob, StreamRecord, StreamReport, Tuning,
};
use jetstream_node::{Balancer, Generation, Receipt, RunnerInput, retires};
use jetstream_replica::{ReplicaSettings, SyncSettings};
use level::Level;
use raft_group::{
    CarrierId, Hello, HostEffect, HostInput, Incarnation, Item, Lane, LinkKind, LocalPeer, LogChange, LogRead,
    LogState, LogTrust, MemoryLog, Message, Meter, RaftLog, ServerHeartbeat, ServerId, Settings, Start, StreamId,
};
use store::{CreationJournal, MessageJournal, StoreDirectory};

use crate::api::{Call, Requester};
use crate::backups::{Backup, Brought, Placed};
use crate::node::{LinkId, Node};
use crate::owner::{Alarm, Owner, OwnerId};
use crate::reconciler::Driver;
use crate::relay::{Relay, RelayInput};
use crate::shell::storage;
use crate::world::{Event, MS, World};

const START: Timestamp = Timestamp::from_nanos(1_800_000_000_000_000_000);

/// What survives a restart.
pub(crate) struct Files {
    pub(crate) log: MemoryLog,
    pub(crate) disk: SimDisk,
}

impl Files {
    pub(crate) fn empty() -> Self {
        Self { log: MemoryLog::simulated(), disk: SimDisk::new(0) }
    }
}

/// No sync, and no read or write of the log, that begins in this span ends before `until`.
#[derive(Clone, Copy)]
pub(crate) struct Hang {
    pub(crate) since: u64,
    pub(crate) until: u64,
    /// Whether the threads that run streams and the reconciler wait too.
    pub(crate) blocks_threads: bool,
}

/// What a disk has run out of.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shortage {
    Space,
    Inodes,
}

pub(crate) struct Server {
    pub(crate) id: ServerId,
    /// The `server_id` of its last process.
    pub(crate) nats_id: String,
    /// All IDs that it has had with its present disk.
    pub(crate) ids: BTreeSet<ServerId>,
    /// Changes when the process starts or ends.
    pub(crate) run: u64,
    pub(crate) machine_boot: u64,
    /// The highest level that its build supports.
    pub(crate) level: Level,
    pub(crate) files: Files,
    /// An older copy of the files, and the run in which it was made.
    pub(crate) image: Option<Files>,
    pub(crate) image_run: u64,
    /// Until the cluster adopts it.
    pub(crate) brought: Option<Brought>,
    pub(crate) is_disk_slow: bool,
    /// What each write takes in addition.
    pub(crate) sync_delay: u64,
    /// The last one, which may be over.
    pub(crate) hang: Option<Hang>,
    pub(crate) shortage: Option<Shortage>,
    /// Whether its stores may fail or hold damaged bytes.
    pub(crate) is_disk_bad: bool,
    /// Whether a sync of its disk was made to fail in this run.
    pub(crate) has_disk_failed: bool,
    /// Nanoseconds by which its wall clock is ahead while it is right, and those that a jump has added.
    skew: i64,
    pub(crate) clock_error: i64,
    pub(crate) has_clock_jumped: bool,
    /// Until when this leafnode reaches no server of its hub.
    pub(crate) away_until: u64,
    pub(crate) last_hub: Option<usize>,
    pub(crate) process: Option<Process>,
    /// Nanoseconds of its clocks in a true microsecond.
    pace: u64,
}

pub(crate) struct Process {
    pub(crate) settings: Arc<ReplicaSettings>,
    pub(crate) journal: Arc<CreationJournal>,
    pub(crate) message_journal: Arc<MessageJournal>,
    pub(crate) log_trust: LogTrust,
    pub(crate) node: Node,
    pub(crate) relay: Relay,
    pub(crate) meta: Option<Meta>,
    /// The inputs that have arrived before its start.
    meta_inputs: Vec<HostInput>,
    pub(crate) metadata: Option<Arc<ClusterMetadata>>,
    pub(crate) meta_leader: Option<ServerId>,
    /// The requests to the meta group that have no response.
    pub(crate) requests: BTreeMap<RequestId, Requester>,
    pub(crate) reconciler: Driver,
    pub(crate) balancer: Balancer,
    /// By [`OwnerId`].
    pub(crate) owners: Vec<Owner>,
    /// The owners that get the inputs of their groups.
    pub(crate) registered: BTreeMap<StreamId, OwnerId>,
    /// The logs that no runner has taken.
    pub(crate) found_logs: BTreeMap<StreamId, Vec<LogState>>,
    /// Requests that have waited for their streams.
    pub(crate) resumed: (SyncSender<Box<Call>>, Receiver<Box<Call>>),
    /// Who has had an input.
    pub(crate) touched: BTreeSet<Task>,
    /// Inputs that wait for the end of a pause.
    pub(crate) paused: Option<Vec<Input>>,
    pub(crate) writing: Vec<LogChange>,
    pub(crate) queued: Vec<LogChange>,
    pub(crate) has_log_failed: bool,
    /// The highest sequence of each stream in a response to a direct get.
    pub(crate) served: BTreeMap<StreamId, u64>,
    /// Whether the clock had jumped before the start.
    pub(crate) had_clock_jumped: bool,
    /// When each task is run next.
    timers: BTreeMap<Task, u64>,
    pub(crate) wake_due: Option<Moment>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Task {
    Meta,
    Reconciler,
    Owner(OwnerId),
}

#[derive(Debug)]
pub(crate) enum Input {
    Wake,
    Timer(Task),
    Frame(CarrierId, Lane, Vec<Item>),
    /// What the server has sent to itself.
    Own(Item),
    Host(StreamId, HostInput),
    Connected(usize),
    Closed(CarrierId),
    Relay(RelayInput),
    /// The server in this slot, which had this `server_id`, refuses connections.
    Refused(usize, String),
    /// The server with this `server_id` has responded on a second connection.
    Reached(String),
    RecordLoss(ServerHeartbeat),
    Written,
    Read(StreamId, LogRead),
    MetaSnapshot(SnapshotJob),
    Job(OwnerId, u64),
    Alarm(OwnerId, Alarm),
    Events(OwnerId, Vec<jetstream_node::Event>),
    /// An own client has filled an inbox.
    Client,
    /// The route from this server has something to be read.
    ReadRoute(usize),
    /// A response on a subscription of the stream itself.
    Heard(OwnerId, crate::clients::ClientMessage),
    Route(Box<Call>),
    Handle(Box<Call>),
    /// A consumer was checked in this generation, and is created now.
    AddConsumer(OwnerId, &'static str, Generation, Box<Call>),
    /// The second half of the deletion of the consumer with this name and number.
    DeleteConsumer(OwnerId, (&'static str, usize), Box<Call>),
    /// The journal is committed, and the response with this promise continues.
    CommitCreation(OwnerId, usize, Receipt),
    Uploaded(Arc<StreamRecord>, Arc<Backup>),
    Restored(Placed),
    Submit(RequestId, Request),
    /// New streams become durable.
    Commit,
    /// Verifies all blocks.
    Scrub,
    Removed,
    Drain,
    Stop,
}

impl Input {
    /// Whether it needs one of the threads that a [`Hang`] can block.
    fn needs_worker(&self) -> bool {
        matches!(
            self,
            Self::Job(..)
                | Self::Alarm(..)
                | Self::Handle(_)
                | Self::AddConsumer(..)
                | Self::DeleteConsumer(..)
                | Self::CommitCreation(..)
                | Self::Uploaded(..)
                | Self::Restored(_)
                | Self::Commit
                | Self::Scrub
                | Self::Stop
        )
    }
}

struct Observed<'a> {
    node: &'a Node,
    is_adopting: bool,
    has_hub: bool,
    now: Moment,
}

impl Observations for Observed<'_> {
    fn leader(&self, stream: StreamId) -> Option<ServerId> {
        self.node.leader_of(stream, self.now)
    }

    fn revision(&self, server: ServerId) -> u64 {
        self.node.revision_of(server)
    }

    fn brings_streams(&self) -> bool {
        self.is_adopting
    }

    fn link_kind(&self, server: ServerId) -> LinkKind {
        self.node.core.link_kind(server)
    }

    fn has_hub(&self) -> bool {
        self.has_hub
    }

    fn stats(&self, _server: ServerId) -> ServerUsage {
        ServerUsage::default()
    }
}

impl Server {
    pub(crate) fn new(rng: &mut Rng) -> Self {
        Self {
            id: ServerId(0),
            nats_id: String::new(),
            ids: BTreeSet::new(),
            run: 0,
            machine_boot: 0,
            level: Level::SUPPORTED,
            files: Files::empty(),
            image: None,
            image_run: 0,
            brought: None,
            is_disk_slow: false,
            sync_delay: 0,
            hang: None,
            shortage: None,
            is_disk_bad: false,
            has_disk_failed: false,
            skew: rng.below(2_000_000_000) as i64,
            clock_error: 0,
            has_clock_jumped: false,
            away_until: 0,
            last_hub: None,
            process: None,
            pace: 980 + rng.below(40),
        }
    }

    pub(crate) fn is_running(&self) -> bool {
        self.process.as_ref().is_some_and(|process| process.paused.is_none())
    }

    pub(crate) fn owner(&self, stream: StreamId) -> Option<&Owner> {
        let process = self.process.as_ref()?;
        Some(&process.owners[process.running(stream)?.0])
    }

    pub(crate) fn owner_mut(&mut self, stream: StreamId) -> Option<&mut Owner> {
        let process = self.process.as_mut()?;
        let id = process.running(stream)?;
        Some(&mut process.owners[id.0])
    }

    pub(crate) fn applied(&self, stream: StreamId) -> Option<&jetstream_replica::Applied> {
        self.owner(stream)?.runner.replica()?.applied()
    }

    pub(crate) fn local_peer(&self, stream: StreamId) -> Option<&LocalPeer> {
        if stream == StreamId::META {
            return self.process.as_ref()?.meta.as_ref()?.local_peer();
        }
        self.owner(stream)?.runner.replica()?.local_peer()
    }

    pub(crate) fn system_clock(&self, now: u64) -> Now {
        let nanos = now * self.pace;
        let wall = Timestamp::from_nanos(START.nanos() + nanos as i64 + self.skew + self.clock_error);
        Now { wall, mono: Moment::from_nanos(nanos) }
    }

    /// Returns the time by which it runs its streams.
    pub(crate) fn clock(&self, now: u64) -> Now {
        let system = self.system_clock(now);
        self.process.as_ref().map_or(system, |process| process.node.core.clock_origin().correct(system))
    }

    /// Returns for how much longer its disk hangs.
    pub(crate) fn hangs_for(&self, now: u64) -> u64 {
        self.hang.map_or(0, |hang| hang.until.saturating_sub(now))
    }

    /// The same if that blocks its threads.
    pub(crate) fn blocked_for(&self, now: u64) -> Option<u64> {
        Some(self.hangs_for(now)).filter(|span| *span > 0 && self.hang.is_some_and(|hang| hang.blocks_threads))
    }

    /// Ends a shortage and the other faults of its disk.
    pub(crate) fn heal_disk(&mut self) {
        self.shortage = None;
        self.files.disk.heal();
    }

    /// Returns after how many true microseconds its clock has advanced by `span`.
    pub(crate) fn delay(&self, span: Duration) -> u64 {
        (span.as_nanos().min(1 << 60) as u64).div_ceil(self.pace)
    }
}

impl World {
    pub(crate) fn process(&mut self, slot: usize) -> &mut Process {
        self.servers[slot].process.as_mut().expect("the server runs")
    }

    /// Calls the meta group's core, if it has started.
    pub(crate) fn with_meta<T>(
        &mut self,
        slot: usize,
        call: impl FnOnce(&mut Meta, MetaContext<'_>) -> T,
    ) -> Option<T> {
        let (now, has_hub) = (self.servers[slot].clock(self.now), self.is_leafnode(slot));
        let Process { meta, node, touched, reconciler, .. } = self.servers[slot].process.as_mut()?;
        touched.insert(Task::Meta);
        let observations = &Observed { node, is_adopting: reconciler.core.is_adopting(), has_hub, now: now.mono };
        Some(call(meta.as_mut()?, MetaContext { now, servers: node.core.liveness(), observations }))
    }

    pub(crate) fn start(&mut self, slot: usize) {
        let (profile, server) = (self.profile, &mut self.servers[slot]);
        if server.process.is_some() {
            return;
        }
        if profile.upgrades && server.run > 0 {
            server.level = NEXT_LEVEL;
        }
        server.heal_disk();
        let now = server.system_clock(self.now);
        let start = Start { time: now.wall, syncs_entries: profile.syncs_entries, machine_boot: server.machine_boot };
        let Files { log, disk } = &server.files;
        log.reopen();
        disk.crash_at(u64::MAX);
        let log_trust =
            LogTrust::start(Arc::new(disk.clone()), Path::new("/data/nats-rs/raft"), log, start, &mut self.rng);
        let log_trust = log_trust.expect("the disk works");
        let (message_journal, replay) =
            MessageJournal::open(Arc::new(disk.clone()), &store::StorePaths::beside(Path::new("/data")))
                .expect("the disk works");
        let journal = CreationJournal::new(message_journal.clone(), &store::StorePaths::beside(Path::new("/data")));
        let directory = StoreDirectory::with_journal(&journal, store::StorePaths::beside(Path::new("/data")), None);
        store::sync_names(disk, &store::StorePaths::beside(Path::new("/data"))).expect("the disk works");
        journal.recover().expect("the disk works");
        assert!(directory.sweep().is_empty(), "the disk works");
        let mut found_logs = BTreeMap::<_, Vec<_>>::new();
        log.states().into_iter().for_each(|state| found_logs.entry(state.identity.stream).or_default().push(state));
        self.copy_brought(slot, &directory);
        if replay.writes > 0 {
            self.count("replays of the journal");
        }
        let server = &mut self.servers[slot];
        let raft = Arc::new(Settings {
            syncs_entries: profile.syncs_entries,
            append_bytes_max: 600,
            window_bytes_max: profile.window_bytes,
            budget: Meter::new(20_000),
            lag_bytes_max: profile.lag_bytes,
            catch_up_bytes_max: 30_000,
            ..Settings::default()
        });
        let settings = ReplicaSettings {
            raft,
            directory,
            is_encrypted: false,
            domain: None,
            block_len: Some([1500, 700, 4000][slot % 3]),
            cache_budget: crate::shell::cache_budget(),
            snapshot_bytes: Some(profile.snapshot_bytes),
            sync: SyncSettings {
                chunk_len: 1000,
                bytes_in_transit_max: 6000,
                transfers_max: 1 + slot % 2,
                check_interval: Duration::from_millis(1500),
                ..SyncSettings::default()
            },
        };
        // Other servers remember only the present ID, so they could not reveal an image with another one.
        server.image.take_if(|_| server.id != log_trust.server());
        (server.id, server.run, server.has_disk_failed) = (log_trust.server(), server.run + 1, false);
        server.ids.insert(server.id);
        server.nats_id = format!("s{slot}-{}", server.run);
        let had_clock_jumped = server.has_clock_jumped;
        let hello =
            Hello { server: server.id, incarnation: log_trust.incarnation(), level: server.level, ..Hello::default() };
        let node = Node::new(hello, (self.neighbours(slot).len() - 1).max(1), now);
        let relay = Relay::new(self.reachable(slot), log_trust.incarnation(), self.neighbours(slot).len() > 1);
        self.servers[slot].process = Some(Process {
            settings: Arc::new(settings),
            journal,
            message_journal,
            node,
            log_trust,
            relay,
            meta: None,
            meta_inputs: Vec::new(),
            metadata: None,
            meta_leader: None,
            requests: BTreeMap::new(),
            reconciler: Driver::default(),
            balancer: Balancer::default(),
            owners: Vec::new(),
            registered: BTreeMap::new(),
            found_logs,
            resumed: sync_channel(1000),
            touched: BTreeSet::new(),
            paused: None,
            writing: Vec::new(),
            queued: Vec::new(),
            has_log_failed: false,
            served: BTreeMap::new(),
            had_clock_jumped,
            timers: BTreeMap::new(),
            wake_due: None,
        });
        self.log_line(format_args!("s{slot} starts as {}", self.servers[slot].id));
        self.connect_all(slot);
        if self.is_leafnode(slot) {
            self.plan_dial(slot);
        }
        self.input(slot, Input::Wake);
    }

    pub(crate) fn resume(&mut self, slot: usize) {
        if let Some(inputs) = self.servers[slot].process.as_mut().and_then(|process| process.paused.take()) {
            self.log_line(format_args!("s{slot} resumes"));
            let run = self.servers[slot].run;
            for input in inputs {
                if self.servers[slot].run == run {
                    self.input(slot, input);
                }
            }
            self.connect_all(slot);
        }
    }

    pub(crate) fn input(&mut self, slot: usize, input: Input) {
        let now = self.now;
        if let Some(span) = self.servers[slot].blocked_for(now).filter(|_| input.needs_worker()) {
            return self.schedule_input(slot, span, input);
        }
        let Some(process) = &mut self.servers[slot].process else { return };
        if let Some(waiting) = &mut process.paused {
            return waiting.push(input);
        }
        match input {
            Input::Wake => self.wake(slot),
            Input::Timer(task) => {
                if process.timers.get(&task).is_some_and(|due| *due <= now) {
                    process.timers.remove(&task);
                    process.touched.insert(task);
                }
            }
            Input::Frame(carrier, lane, items) => {
                if self.is_open(slot, carrier) && self.take_items(slot, LinkId::Direct(carrier, lane), items).is_err() {
                    self.break_connection(slot, carrier);
                }
            }
            Input::Own(item) => self.deliver(slot, self.servers[slot].id, item),
            Input::Host(stream, input) => self.pass(slot, stream, input),
            Input::Connected(other) => self.open_direct_links(slot, other),
            Input::Closed(carrier) => {
                self.close_connection(slot, carrier);
                self.dial_after(slot, carrier);
            }
            Input::Relay(input) => self.relay_input(slot, input),
            Input::Refused(other, nats_id) => self.take_refusal(slot, other, &nats_id),
            Input::Reached(nats_id) => self.with_node(slot, |core, context| core.handle_reached(context, &nats_id)),
            Input::RecordLoss(heartbeat) => self.record_loss(slot, &heartbeat),
            Input::Written => self.finish_write(slot),
            Input::Read(stream, read) => {
                let entries = self.servers[slot].files.log.read(&read);
                self.pass(slot, stream, HostInput::Read(read, entries));
            }
            Input::MetaSnapshot(job) => _ = self.with_meta(slot, |meta, _| meta.handle_snapshot_written(job.run())),
            Input::Job(id, number) => self.run_job(slot, id, number),
            Input::Alarm(id, alarm) => self.ring(slot, id, alarm),
            Input::Events(id, events) => events.into_iter().for_each(|event| self.handle_event(slot, id, event)),
            Input::Heard(id, message) => _ = self.enqueue(slot, id, vec![message]),
            Input::Client => {}
            Input::ReadRoute(from) => self.read_route(from, slot),
            Input::Route(call) => self.route(slot, call),
            Input::Handle(call) => self.handle_call(slot, call),
            Input::AddConsumer(id, name, generation, call) => {
                let added = self.add_consumer(slot, id, name, generation);
                self.respond(slot, id, call, added);
            }
            Input::DeleteConsumer(id, consumer, call) => self.delete_consumer(slot, id, consumer, call),
            Input::CommitCreation(id, promise, receipt) => {
                if process.journal.commit().is_ok() {
                    self.send_promise(slot, id, promise, receipt);
                }
            }
            Input::Uploaded(record, backup) => self.prepare_restore(slot, record, backup),
            Input::Restored(placed) => self.confirm_restore(slot, placed),
            Input::Submit(id, request) => {
                if self.with_meta(slot, |meta, context| meta.submit(context, id, request)).is_none() {
                    self.take_response(slot, id, Err(jetstream_node::not_leading()));
                }
            }
            Input::Commit => drop(process.journal.commit()),
            Input::Scrub => self.scrub(slot),
            Input::Drain => {
                process.node.is_drained = true;
                process.node.heartbeat_due = Moment::default();
            }
            Input::Removed => return self.replace_removed(slot),
            Input::Stop => return self.stop_cleanly(slot),
        }
        self.drain(slot);
    }

    /// Passes an input to the owner of a local peer.
    pub(crate) fn pass(&mut self, slot: usize, stream: StreamId, input: HostInput) {
        if stream == StreamId::META && self.process(slot).meta.is_none() {
            self.process(slot).meta_inputs.push(input);
        } else if stream == StreamId::META {
            self.with_meta(slot, |meta, context| meta.handle_host(context, input));
        } else if let Some(id) = self.process(slot).registered.get(&stream).copied() {
            self.owner(slot, id).inputs.push(RunnerInput::Host(input));
            self.process(slot).touched.insert(Task::Owner(id));
        }
    }

    pub(crate) fn pass_all(&mut self, slot: usize, input: impl Fn() -> HostInput) {
        let streams: Vec<_> = self.process(slot).registered.keys().copied().collect();
        [StreamId::META].into_iter().chain(streams).for_each(|stream| self.pass(slot, stream, input()));
    }

    /// Ends the inputs of a group, and a leadership that its owner has left behind.
    pub(crate) fn unregister(&mut self, slot: usize, stream: StreamId) {
        let (own, process) = (self.servers[slot].id, self.process(slot));
        process.registered.remove(&stream);
        if let Some(resignation) = process.node.leaders.resign(own, stream) {
            self.announce(slot, &resignation);
        }
    }

    pub(crate) fn report(&mut self, slot: usize, stream: StreamId, report: StreamReport) {
        self.with_meta(slot, |meta, _| meta.report(stream, report));
    }

    fn open_meta(&mut self, slot: usize) {
        let (server, others) = (&self.servers[slot], self.neighbours(slot).len() - 1);
        let is_due = |process: &&Process| process.node.is_ready && process.meta.is_none() && !process.has_log_failed;
        let Some(process) = server.process.as_ref().filter(is_due) else { return };
        let info = ServerInfo {
            name: format!("s{slot}"),
            cluster: self.cluster_of(slot).to_owned(),
            domain: String::new(),
            tags: Vec::new(),
            memory_bytes_max: 1 << 30,
            file_bytes_max: 1 << 30,
        };
        let (lost_after, snapshot_bytes) = (Duration::from_secs(4), self.profile.snapshot_bytes / 2);
        let tuning = Tuning { lost_after, snapshot_bytes, piece_bytes: 500, level: server.level };
        let settings = MetaSettings { server: info, is_single_server: others == 0, tuning, ..MetaSettings::default() };
        let files =
            MetaFiles { disk: Arc::new(server.files.disk.clone()), directory: "/data/nats-rs/meta".into(), keys: None };
        let logs = process.found_logs.get(&StreamId::META).into_iter().flatten();
        let logs = logs.map(|state| server.files.log.load(*state)).collect();
        match Meta::open(settings, files, &process.settings.raft, &process.log_trust, logs, &mut self.rng) {
            Ok(mut meta) => {
                let process = self.process(slot);
                let is_adopting = storage(&process.settings).begin_adoption(meta.cluster_id().is_none(), false);
                process.reconciler.core.handle_start(is_adopting);
                if meta.cluster_id().is_none() {
                    meta.handle_own_streams(storage(&process.settings).own_streams());
                }
                process.meta = Some(meta);
                for input in std::mem::take(&mut process.meta_inputs) {
                    self.pass(slot, StreamId::META, input);
                }
            }
            Err(error) => {
                assert!(server.is_disk_bad || server.files.disk.is_crashed(), "a server does not start: {error}");
                self.fail_log(slot);
            }
        }
        self.report_routes(slot);
    }

    /// Runs the owners that have had an input, and sets the timer.
    pub(crate) fn drain(&mut self, slot: usize) {
        self.open_meta(slot);
        while let Some(task) = self.servers[slot].process.as_mut().and_then(|process| process.touched.pop_first()) {
            match (task, self.servers[slot].blocked_for(self.now)) {
                (Task::Meta, _) => self.run_meta(slot),
                (_, Some(span)) => self.set_timer(slot, task, span),
                (Task::Reconciler, None) => self.run_reconciler(slot),
                (Task::Owner(id), None) => self.command(slot, id, |_, _| ()),
            }
            if self.has_crashed(slot) {
                break;
            }
        }
        if self.has_crashed(slot) {
            return self.finish_crash(slot);
        }
        let server = &self.servers[slot];
        let Some(process) = &server.process else { return };
        let due = process.node.heartbeat_due;
        if process.wake_due.is_none_or(|scheduled| due < scheduled) {
            let delay = due.nanos().div_ceil(server.pace).saturating_sub(self.now);
            self.process(slot).wake_due = Some(due);
            self.schedule_input(slot, delay, Input::Wake);
        }
    }

    /// Whether the machine has stopped in the middle of a disk operation. Nothing leaves it afterwards.
    pub(crate) fn has_crashed(&self, slot: usize) -> bool {
        self.servers[slot].files.disk.is_crashed()
    }

    /// Runs a task after `delay` at the latest.
    pub(crate) fn set_timer(&mut self, slot: usize, task: Task, delay: u64) {
        let due = self.now + delay;
        if self.process(slot).timers.get(&task).is_none_or(|scheduled| due < *scheduled) {
            self.process(slot).timers.insert(task, due);
            self.schedule_input(slot, delay, Input::Timer(task));
        }
    }

    pub(crate) fn run_meta(&mut self, slot: usize) {
        while let Some(output) = self.with_meta(slot, Meta::poll_output).flatten().filter(|_| !self.has_crashed(slot)) {
            if !matches!(output, MetaOutput::Host(_) | MetaOutput::ClusterMetadata { .. }) {
                self.log_line(format_args!("s{slot} meta {output:?}"));
            }
            match output {
                MetaOutput::Host(effect) => self.perform(slot, StreamId::META, effect),
                MetaOutput::Query(to, stream, message) => self.send(slot, to, Item::Message(stream, message)),
                MetaOutput::ClusterMetadata { metadata, changed } => {
                    self.check_metadata(slot, &metadata, &changed);
                    let before = self.process(slot).metadata.replace(metadata.clone()).unwrap_or_default();
                    for removed in before.servers().filter(|server| metadata.server(server.id).is_none()) {
                        self.with_node(slot, |core, _| core.forget(removed.id));
                    }
                    self.review_relay(slot);
                    changed.iter().for_each(|stream| self.process(slot).retire_if_dropped(*stream));
                    self.reconciler(slot).handle_metadata(changed);
                    self.delay_reconciler(slot);
                }
                MetaOutput::Leader(leader) => self.process(slot).meta_leader = leader,
                MetaOutput::Elected => self.count("elections of meta leaders"),
                MetaOutput::Response(id, response) => self.take_response(slot, id, response),
                MetaOutput::WriteSnapshot(job) => {
                    let delay = self.disk_delay(slot);
                    self.schedule_input(slot, delay, Input::MetaSnapshot(job));
                }
                MetaOutput::Cluster(id) => {
                    let id = id.map(|id| id.0);
                    self.with_node(slot, |core, context| core.change_hello(context, |hello| hello.cluster_id = id));
                }
                MetaOutput::RequestUpgrade(_) => panic!("the cluster has begun below the required level"),
                MetaOutput::Rescued { .. } => {}
                MetaOutput::Removed { .. } => self.schedule_input(slot, MS, Input::Removed),
            }
        }
        let pace = self.servers[slot].pace;
        let process = self.process(slot);
        process.touched.remove(&Task::Meta);
        if let Some(due) = process.meta.as_ref().and_then(Meta::next_deadline) {
            self.set_timer(slot, Task::Meta, due.nanos().div_ceil(pace).saturating_sub(self.now));
        }
    }

    pub(crate) fn perform(&mut self, slot: usize, stream: StreamId, effect: HostEffect) {
        if self.has_crashed(slot) || self.process(slot).has_log_failed {
            return;
        }
        self.log_line(format_args!("s{slot} {} {effect:?}", self.oracle.name(stream)));
        self.check_effect(slot, stream, &effect);
        match effect {
            HostEffect::Send(to, message) => {
                if matches!(&message, Message::Raft(it) if matches!(it.body, raft_group::Body::Install(_))) {
                    self.count("snapshots installed");
                    self.slot_of(to).into_iter().for_each(|receiver| self.plan_ambush(receiver));
                }
                self.send(slot, to, Item::Message(stream, message));
            }
            HostEffect::Control(to, lane, control) => {
                self.send_on(lane, slot, to, Item::Control(Some(stream), control))
            }
            HostEffect::Report(to, report) => {
                if report.is_closed {
                    self.plan_ambush(slot);
                }
                self.send(slot, to, Item::Report(stream, report));
            }
            HostEffect::Log(change) => self.queue_write(slot, stream, change),
            HostEffect::Read(read) => {
                self.count("reads of old entries");
                let delay = self.disk_delay(slot);
                self.schedule_input(slot, delay, Input::Read(stream, read));
            }
            HostEffect::Announce(leadership) => {
                let own = self.servers[slot].id;
                let leaders = self.process(slot).node.leaders.announce(own, leadership);
                if leadership.leads {
                    self.ambush_successor(slot, stream);
                }
                self.announce(slot, &leaders);
                if leadership.leads {
                    let requests = self.process(slot).node.early.take_for_leader(stream);
                    self.deliver_early(slot, stream, requests);
                }
            }
            HostEffect::Record(trust_record) => {
                if self.process(slot).log_trust.record(&[trust_record]).is_err() {
                    self.fail_log(slot);
                }
            }
        }
    }

    pub(crate) fn plan_ambush(&mut self, slot: usize) {
        if self.chaos.contains(&self.now) && self.one_in(10) {
            let delay = self.between(0, 15 * MS);
            self.schedule(delay, Event::Ambush(slot));
        }
    }
}

impl Process {
    /// Returns the process of a server, as far as this one knows it.
    pub(crate) fn incarnation_of(&self, server: ServerId) -> Option<Incarnation> {
        if server == self.log_trust.server() {
            Some(self.log_trust.incarnation())
        } else {
            self.node.core.server(server).map(|state| state.incarnation)
        }
    }

    /// Returns the owner of a stream, unless it has ended.
    pub(crate) fn running(&self, stream: StreamId) -> Option<OwnerId> {
        self.owners.iter().rposition(|owner| owner.record.id == stream && !owner.has_ended).map(OwnerId)
    }

    pub(crate) fn named(&self, name: &str) -> Option<OwnerId> {
        self.owners.iter().rposition(|owner| !owner.has_ended && owner.record.name() == name).map(OwnerId)
    }

    /// Returns the owner that requests for a stream find.
    pub(crate) fn entered(&self, stream: StreamId) -> Option<OwnerId> {
        self.owners.iter().rposition(|owner| owner.record.id == stream && owner.is_entered).map(OwnerId)
    }

    pub(crate) fn retire_if_dropped(&mut self, stream: StreamId) {
        if let (Some(metadata), Some(id)) = (&self.metadata, self.entered(stream)) {
            self.owners[id.0].is_retired |= retires(metadata, stream);
        }
    }
}

/// The level of the build that replaces this one.
pub(crate) const NEXT_LEVEL: Level = Level(Level::SUPPORTED.0 + 1);
