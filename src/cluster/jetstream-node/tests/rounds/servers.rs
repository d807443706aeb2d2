//! [`Servers`]: up to three servers that run one stream, with instant links, a virtual clock, and the decisions of a meta group.

use std::collections::VecDeque;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::{Moment, Now, Rng, Timestamp};
use disk::{CrashOutcome, SimDisk};
use jetstream::{Delivered, Environment, Outputs, StreamContext};
use jetstream_api::{StorageType, StreamConfig};
use jetstream_meta::{ClusterMetadata, StoredStream, StreamReport};
use jetstream_node::{
    Availability, Effect, EndKind, Event, Generation, Host, MaintenanceStep, Past, Progress, RunnerInput, Storage,
    StreamRunner, SyncTarget, Unconfirmed,
};
use jetstream_replica::{ReplicaSettings, StreamSpec, SyncSettings, Work};
use meter::Meter;
use raft_group::{
    Assignment, BootstrapServer, CommittedMembership, GroupId, HostEffect, HostInput, LeaderEligibility, Leaders,
    Liveness, LogChange, LogState, LogTrust, Membership, MemoryLog, RaftLog, ServerChange, ServerId, Settings, Start,
    StoredLog, StreamId,
};
use store::{DiskRoom, Durability, StoreDirectory, SyncRequest};

const START: Timestamp = Timestamp::from_nanos(1_800_000_000_000_000_000);
const ACCOUNT: &str = "A";
pub(crate) const STREAM: &str = "S";

/// No lifetime is a multiple of it, so no message expires within a millisecond of a tick.
pub(crate) const TICK: Duration = Duration::from_millis(173);

/// A message to a client.
#[derive(Debug)]
pub(crate) struct Sent {
    pub(crate) to: String,
    pub(crate) reply: String,
    pub(crate) payload: Vec<u8>,
}

pub(crate) struct Server {
    pub(crate) disk: SimDisk,
    /// The size of a full disk. It outlasts other faults, and restarts.
    pub(crate) capacity: Option<u64>,
    /// What the server has measured. It is independent of `capacity`.
    pub(crate) room: DiskRoom,
    /// The space that its maintenance is due to free, as it has reported it.
    pub(crate) due_bytes: u64,
    /// Whether it sends and receives no server heartbeats.
    pub(crate) is_offline: bool,
    /// How many plain messages it has reported as dropped.
    pub(crate) dropped: usize,
    pub(crate) runner: Option<StreamRunner>,
    pub(crate) generation: Generation,
    availability: Availability,
    block_len: usize,
    cache_budget: Meter,
    log: MemoryLog,
    log_trust: LogTrust,
    liveness: Liveness,
    /// What it has last announced. A server that connects gets it again.
    leaders: Option<Arc<Leaders>>,
    /// The version of the configuration that it has reported as durable.
    config_version: u64,
    deadline: Option<Timestamp>,
    maintenance: Option<Timestamp>,
    checkpoint: Option<Timestamp>,
}

enum Job {
    Input(HostInput),
    Sync(SyncTarget, SyncRequest),
    Work(Work),
    Follow,
    Round,
}

pub(crate) struct Servers {
    pub(crate) all: Vec<Server>,
    pub(crate) sent: Vec<Sent>,
    pub(crate) spec: StreamSpec,
    jobs: VecDeque<(usize, Job)>,
    raft: Arc<Settings>,
    elapsed: Duration,
    rng: Rng,
}

pub(crate) struct Shell<'a> {
    now: Now,
    rng: &'a mut Rng,
    settings: Arc<ReplicaSettings>,
    is_clustered: bool,
    log: &'a MemoryLog,
    log_trust: &'a LogTrust,
    liveness: &'a Liveness,
    environment: Everybody,
    outputs: Outputs,
    effects: Vec<Effect>,
}

struct Everybody(DiskRoom);

impl Environment for Everybody {
    fn disk_room(&self) -> DiskRoom {
        self.0
    }

    fn has_interest(&self, _subject: &[u8]) -> bool {
        true
    }

    fn pressure(&self, _subject: &[u8]) -> u8 {
        0
    }
}

impl<'a> Host for Shell<'a> {
    type Servers = &'a Liveness;

    fn context(&mut self) -> StreamContext<'_> {
        StreamContext { now: self.now, outputs: &mut self.outputs, rng: self.rng, environment: &self.environment }
    }

    fn perform(&mut self, effect: Effect) {
        self.effects.push(effect);
    }

    fn names(&self) -> (&str, &str) {
        (ACCOUNT, STREAM)
    }

    fn storage(&self) -> Storage {
        Storage {
            directory: self.settings.directory.clone(),
            is_encrypted: false,
            is_clustered: self.is_clustered,
            durability: Durability::Synced,
            checkpoint_interval: Duration::from_secs(7),
            keeps_deleted: false,
            block_len: self.settings.block_len,
            cache_budget: self.settings.cache_budget.clone(),
        }
    }

    fn servers(&self) -> &'a Liveness {
        self.liveness
    }

    fn metadata(&self) -> Option<Arc<ClusterMetadata>> {
        None
    }

    fn unconfirmed_sharing(&mut self) -> Vec<Unconfirmed> {
        Vec::new()
    }

    fn replica_settings(&self, _stream: StreamId) -> Arc<ReplicaSettings> {
        Arc::clone(&self.settings)
    }

    fn log_trust(&self) -> LogTrust {
        self.log_trust.clone()
    }

    fn take_logs(&mut self, _stream: StreamId) -> Vec<StoredLog> {
        self.log.states().into_iter().map(|state| self.log.load(state)).collect()
    }

    fn keep_logs(&mut self, _logs: Vec<LogState>) {}
}

fn start_log_trust(disk: &SimDisk, log: &MemoryLog, now: Now, rng: &mut Rng) -> (LogTrust, Liveness) {
    let start = Start { time: now.wall, syncs_entries: true, machine_boot: 0 };
    let log_trust = LogTrust::start(Arc::new(disk.clone()), Path::new("/raft"), log, start, rng).expect("it works");
    let liveness = Liveness::new(log_trust.server(), log_trust.incarnation(), now.mono);
    (log_trust, liveness)
}

impl Server {
    fn new(block_len: usize, rng: &mut Rng) -> Self {
        let (disk, log) = (SimDisk::new(0), MemoryLog::simulated());
        let (log_trust, liveness) = start_log_trust(&disk, &log, Now { wall: START, mono: Moment::default() }, rng);
        Self {
            disk,
            capacity: None,
            room: DiskRoom::UNLIMITED,
            due_bytes: 0,
            is_offline: false,
            dropped: 0,
            runner: None,
            generation: Generation::default(),
            availability: Availability::Ended,
            block_len,
            cache_budget: Meter::new(block_len as u64),
            log,
            log_trust,
            liveness,
            leaders: None,
            config_version: 0,
            deadline: None,
            maintenance: None,
            checkpoint: None,
        }
    }

    fn id(&self) -> ServerId {
        self.log_trust.server()
    }

    fn bootstrap_server(&self) -> BootstrapServer {
        BootstrapServer { server: self.id(), incarnation: self.log_trust.incarnation() }
    }

    pub(crate) fn directory(&self) -> StoreDirectory {
        StoreDirectory::new(Arc::new(self.disk.clone()), Path::new("/data"), None)
    }
}

/// What an operator does.
impl Servers {
    /// Starts a server for each length of blocks, and creates the stream.
    pub(crate) fn new(config: StreamConfig, block_lens: &[usize], seed: u64) -> Self {
        let mut rng = Rng::seeded(seed);
        let all = Vec::from_iter(block_lens.iter().map(|len| Server::new(*len, &mut rng)));
        let voters = Vec::from_iter(all.iter().map(Server::id).take(config.num_replicas as usize));
        let spec = StreamSpec {
            account: ACCOUNT.to_owned(),
            created: START,
            config: Arc::new(config),
            config_version: 1,
            level: level::Level::SUPPORTED,
            is_standalone: voters.len() == 1,
            assignment: Arc::new(Assignment::new(StreamId(1), GroupId(1), all[0].bootstrap_server(), voters)),
        };
        let raft = Arc::new(Settings::default());
        let mut servers = Self { all, sent: Vec::new(), spec, jobs: VecDeque::new(), raft, elapsed: TICK, rng };
        servers.recover();
        servers
    }

    pub(crate) fn now(&self) -> Now {
        Now { wall: START + self.elapsed, mono: Moment::default() + self.elapsed }
    }

    pub(crate) fn leader(&self) -> Option<usize> {
        self.all.iter().position(|it| it.runner.is_some() && it.availability == Availability::Serving)
    }

    /// Changes the configuration, and with it perhaps the number of replicas. With one, the server `stays` has it.
    pub(crate) fn update(&mut self, config: StreamConfig, stays: usize) {
        let old = Arc::clone(&self.spec.assignment);
        let assignment = Arc::make_mut(&mut self.spec.assignment);
        if config.num_replicas == 1 && old.voters.len() > 1 {
            assignment.reassign(vec![self.all[stays].id()], Vec::new());
        } else if config.num_replicas > 1 && self.spec.is_standalone {
            let founder = self.all.iter().find(|it| old.wants(it.id())).expect("one has the stream");
            let group = GroupId(old.group.0 + 1);
            assignment.rebootstrap(&old, group, founder.bootstrap_server());
            assignment
                .apply_reported(CommittedMembership { group, membership: Membership::initial(group, founder.id()) });
            assignment.reassign(self.all.iter().map(Server::id).collect(), Vec::new());
            self.spec.is_standalone = false;
        }
        self.spec.config = Arc::new(config);
        self.spec.config_version += 1;
        self.follow_everywhere();
        self.settle();
    }

    /// Ends a server: cleanly, or with a crash that has this outcome. [`Self::recover`] starts its stream again.
    pub(crate) fn restart(&mut self, at: usize, crash: Option<CrashOutcome>) {
        if crash.is_none() {
            self.end(at, EndKind::Stop);
        }
        self.jobs.retain(|(server, _)| *server != at);
        let (now, server) = (self.now(), &mut self.all[at]);
        server.runner = None;
        server.leaders = None;
        server.due_bytes = 0;
        server.disk = server.disk.after_crash(crash.unwrap_or(CrashOutcome::Killed));
        if crash.is_some_and(|outcome| outcome != CrashOutcome::Killed) {
            server.log.cut_power(&mut self.rng);
        }
        server.log.reopen();
        store::sync_names(&server.disk, &store::StorePaths::beside(Path::new("/data"))).expect("the disk works");
        (server.log_trust, server.liveness) = start_log_trust(&server.disk, &server.log, now, &mut self.rng);
    }

    /// Lets all servers know that one lacks the reserve of its disk, and whether it is full, as its server heartbeats would.
    pub(crate) fn report_lack_of_space(&mut self, at: usize) {
        let is_full = self.all[at].room.fill == store::DiskFill::Full;
        self.report(at, LeaderEligibility { lacks_space: true, is_full, ..LeaderEligibility::default() });
    }

    pub(crate) fn report(&mut self, at: usize, eligibility: LeaderEligibility) {
        let id = self.all[at].id();
        for server in &mut self.all {
            server.liveness.set_eligibility(id, eligibility);
        }
    }

    /// Ends the faults of the disks, opens what does not run, and waits until all replicas are current.
    pub(crate) fn recover(&mut self) {
        for server in &self.all {
            server.disk.heal();
            server.disk.set_capacity(server.capacity);
        }
        let end = self.elapsed + Duration::from_secs(60);
        loop {
            for at in 0..self.all.len() {
                let Server { runner, availability, .. } = &self.all[at];
                // A consumer that cannot be read at a start stays offline until the next one.
                let is_whole = runner.as_ref().is_some_and(|it| it.offline_consumers().is_empty());
                if !is_whole || *availability == Availability::Ended {
                    self.end(at, EndKind::Stop);
                    self.open(at).expect("the disk works");
                }
            }
            self.settle();
            if self.is_complete() {
                return;
            }
            let states = self.all.iter().map(|it| {
                (it.availability, it.runner.as_ref().and_then(|it| it.replica()?.applied()).map(|it| it.last()))
            });
            assert!(self.elapsed < end, "the stream does not recover: {:?}", Vec::from_iter(states));
            self.pass(TICK);
        }
    }

    fn is_complete(&mut self) -> bool {
        let Some(leader) = self.leader() else { return false };
        let version = self.spec.config_version;
        let server = &mut self.all[leader];
        let is_alone = server.runner.as_mut().is_some_and(|it| it.standalone().is_some());
        if is_alone && (server.config_version < version || !self.spec.is_standalone) {
            self.jobs.push_back((leader, Job::Follow));
            return false;
        }
        if self.spec.is_standalone {
            return is_alone;
        }
        // Followers learn of the commit of an empty entry only with the next one, so their indexes may differ.
        let applied = |server: &Server| {
            let applied = server.runner.as_ref()?.replica()?.applied()?;
            (applied.config_version() == Some(version) && server.availability.is_current())
                .then(|| applied.digest().hash)
        };
        let last = applied(&self.all[leader]);
        self.spec.assignment.is_complete() && last.is_some() && self.all.iter().all(|server| applied(server) == last)
    }

    /// Opens the stream on a server that should have it, as the reconciler does.
    pub(crate) fn open(&mut self, at: usize) -> Result<(), Box<dyn std::error::Error>> {
        let (spec, now, server) = (self.spec.clone(), self.now().wall, &mut self.all[at]);
        if !spec.assignment.wants(server.id()) {
            return Ok(());
        }
        let stored = StoredStream::read(&server.directory(), ACCOUNT, STREAM)?;
        let was_replica = !server.log.states().is_empty() || stored.as_ref().is_some_and(|it| it.has_snapshot);
        server.runner = Some(StreamRunner::unopened(spec.config.storage));
        server.availability = Availability::Serving;
        server.generation = Generation::default();
        let opened = self.call(at, |runner, shell| -> Result<(), Box<dyn std::error::Error>> {
            if !spec.is_standalone || was_replica {
                runner.open_replica(spec, shell)?;
            } else if let Some(stored) = stored {
                runner.open_standalone(stored.meta?, None, shell)?;
            } else {
                let stream = shell.storage().create_stream(ACCOUNT, ((*spec.config).clone(), START), None, now)?;
                *runner = StreamRunner::new(stream, Past::Known);
            }
            runner.start(shell);
            Ok(())
        });
        self.jobs.push_back((at, Job::Follow));
        opened.inspect_err(|_| self.all[at].runner = None)
    }

    pub(crate) fn end(&mut self, at: usize, end_kind: EndKind) {
        while self.all[at].runner.is_some() {
            match self.call(at, |runner, shell| runner.end(end_kind, false, shell)) {
                Progress::Waits => assert!(self.run_job(), "a stream that ends waits for nothing"),
                Progress::Done(ending) => {
                    ending.finish().expect("the disk works");
                    self.all[at].runner = None;
                    self.jobs.retain(|(server, _)| *server != at);
                }
            }
        }
    }

    fn follow_everywhere(&mut self) {
        self.jobs.extend((0..self.all.len()).map(|at| (at, Job::Follow)));
    }
}

/// What the threads of a server do.
impl Servers {
    /// Calls a runner, and performs its effects. No round follows.
    pub(crate) fn call<T>(&mut self, at: usize, act: impl FnOnce(&mut StreamRunner, &mut Shell<'_>) -> T) -> T {
        let (now, is_clustered, server) = (self.now(), self.all.len() > 1, &mut self.all[at]);
        let settings = Arc::new(ReplicaSettings {
            raft: Arc::clone(&self.raft),
            directory: server.directory(),
            is_encrypted: false,
            domain: None,
            block_len: Some(server.block_len),
            cache_budget: Some(server.cache_budget.clone()),
            snapshot_bytes: Some(20 * server.block_len as u64),
            sync: SyncSettings::default(),
        });
        let environment = Everybody(server.room);
        let Server { runner, log, log_trust, liveness, .. } = server;
        let (rng, outputs, effects) = (&mut self.rng, Outputs::default(), Vec::new());
        let mut shell =
            Shell { now, rng, settings, is_clustered, log, log_trust, liveness, environment, outputs, effects };
        let result = act(runner.as_mut().expect("the stream runs"), &mut shell);
        let Shell { outputs, effects, .. } = shell;
        let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
        let sent =
            outputs.iter().map(|it| Sent { to: text(it.to), reply: text(it.reply), payload: it.payload().to_vec() });
        self.sent.extend(sent);
        effects.into_iter().for_each(|effect| self.perform(at, effect));
        result
    }

    pub(crate) fn advance(&mut self, at: usize) {
        if self.call(at, |runner, shell| runner.advance(shell)) == Delivered::More {
            self.jobs.push_back((at, Job::Round));
        }
    }

    /// Lets everything happen that takes no time.
    pub(crate) fn settle(&mut self) {
        assert!((0..1_000_000).any(|_| !self.run_job()), "a server is busy without end");
    }

    /// Returns whether there was a job.
    pub(crate) fn run_job(&mut self) -> bool {
        let Some((at, job)) = self.jobs.pop_front() else { return false };
        if self.all[at].runner.is_none() {
            return true;
        }
        let input = match job {
            Job::Input(input) => Some(RunnerInput::Host(input)),
            Job::Sync(target, request) => Some(RunnerInput::Synced(target, request.run())),
            Job::Work(work) => Some(RunnerInput::Done(Box::new(work.run()))),
            Job::Round => None,
            Job::Follow if self.spec.assignment.releases(self.all[at].id()) => {
                self.end(at, EndKind::Delete);
                return true;
            }
            Job::Follow => {
                let spec = self.spec.clone();
                // `is_complete` repeats an update that has failed.
                if matches!(self.call(at, |runner, shell| runner.follow(&spec, shell)), Progress::Waits) {
                    self.jobs.push_back((at, Job::Follow));
                }
                None
            }
        };
        if let Some(input) = input {
            self.call(at, |runner, shell| runner.handle_input(input, shell));
        }
        self.advance(at);
        true
    }

    /// Lets time pass, with server heartbeats, timers and maintenance.
    pub(crate) fn pass(&mut self, span: Duration) {
        let end = self.elapsed + span;
        while self.elapsed < end {
            self.elapsed += TICK;
            self.exchange_heartbeats();
            self.settle();
            (0..self.all.len()).for_each(|at| self.ring(at));
        }
    }

    fn exchange_heartbeats(&mut self) {
        let now = self.now().mono;
        for (from, to) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
            let Ok([sender, receiver]) = self.all.get_disjoint_mut([from, to]) else { continue };
            let mut changes = Vec::from_iter(receiver.liveness.handle_deadline(now));
            if sender.is_offline || receiver.is_offline {
                self.jobs.extend(changes.iter().map(|change| (to, Job::Input(HostInput::Server(*change)))));
                continue;
            }
            let heartbeat = sender.liveness.heartbeat(receiver.id(), receiver.liveness.incarnation(), 0, Bytes::new());
            let change = receiver.liveness.handle_heartbeat(sender.id(), &heartbeat);
            changes.extend(change.into_iter().chain(change.map(|_| ServerChange::Connected(sender.id()))));
            changes.extend(receiver.liveness.handle_traffic(sender.id(), now));
            self.jobs.extend(changes.iter().map(|change| (to, Job::Input(HostInput::Server(*change)))));
            if let Some(leaders) = receiver.leaders.clone().filter(|_| !changes.is_empty()) {
                let leaders = HostInput::Leaders(receiver.id(), leaders);
                self.jobs.push_back((from, Job::Input(leaders)));
            }
        }
    }

    /// Runs the timers of a server that are due.
    fn ring(&mut self, at: usize) {
        let now = self.now().wall;
        let is_due = |alarm: &mut Option<Timestamp>| alarm.take_if(|due| *due <= now).is_some();
        // Work in steps asks for the next one at once. A timer that does so without end has a pause until the next tick.
        for _ in 0..100 {
            if self.all[at].runner.is_some() && is_due(&mut self.all[at].deadline) {
                self.call(at, |runner, shell| runner.handle_input(RunnerInput::Deadline, shell));
                self.advance(at);
                self.settle();
            }
        }
        let server = &mut self.all[at];
        let is_checkpoint = is_due(&mut server.checkpoint);
        if (is_due(&mut server.maintenance) || is_checkpoint) && server.runner.is_some() {
            let mut step = MaintenanceStep::first(is_checkpoint);
            while let Some(job) = self.call(at, |runner, shell| runner.maintain(step, || true, shell)) {
                step = job.run();
            }
            self.advance(at);
            self.settle();
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the other effects concern subscriptions and accounts")]
    fn perform(&mut self, at: usize, effect: Effect) {
        let server = &mut self.all[at];
        let set = |alarm: &mut Option<Timestamp>, time: Timestamp| *alarm = Some(alarm.map_or(time, |it| it.min(time)));
        match effect {
            Effect::Availability(availability) => server.availability = availability,
            Effect::Generation(generation) => server.generation = generation,
            Effect::CountDue { before, after } => server.due_bytes = server.due_bytes + after - before,
            Effect::Dropped(count) => server.dropped += count,
            Effect::WakeAt(time) => set(&mut server.deadline, time),
            Effect::MaintainAt(time) => set(&mut server.maintenance, time),
            Effect::CheckpointAt(time) => set(&mut server.checkpoint, time),
            Effect::Sync(target, request) => self.jobs.push_back((at, Job::Sync(target, request))),
            Effect::Work(work) => self.jobs.push_back((at, Job::Work(work))),
            Effect::Raft(effect) => self.perform_raft(at, effect),
            Effect::SendSoon(to, message) => self.perform_raft(at, HostEffect::Send(to, message)),
            Effect::Event(Event::Report(_, StreamReport::Serving { config_version })) => {
                server.config_version = config_version;
            }
            Effect::Event(Event::Report(_, StreamReport::CommittedMembership(reported))) => {
                let assignment = Arc::make_mut(&mut self.spec.assignment);
                if !self.spec.is_standalone && assignment.apply_reported(reported) {
                    self.spec.is_standalone = assignment.is_complete() && assignment.voters.len() == 1;
                    self.follow_everywhere();
                }
            }
            _ => {}
        }
    }

    fn perform_raft(&mut self, at: usize, effect: HostEffect) {
        let ids = Vec::from_iter(self.all.iter().map(Server::id));
        let place = |id| ids.iter().position(|known| *known == id).expect("one of the servers");
        let Server { log, log_trust, leaders, .. } = &mut self.all[at];
        let mut send = |to, input| self.jobs.push_back((to, Job::Input(input)));
        match effect {
            HostEffect::Send(to, message) => send(place(to), HostInput::Message(ids[at], message)),
            HostEffect::Control(to, _, bytes) => send(place(to), HostInput::Control(ids[at], bytes)),
            HostEffect::Report(..) => {}
            HostEffect::Log(change) => {
                assert_eq!(self.spec.config.storage, StorageType::File);
                log.write(std::slice::from_ref(&change)).expect("the log works");
                if let LogChange::Write(write) = change {
                    send(at, HostInput::Written(write.state.identity.peer, write.number));
                }
            }
            HostEffect::Read(read) => {
                let entries = log.read(&read);
                send(at, HostInput::Read(read, entries));
            }
            HostEffect::Announce(leadership) => {
                let leaders = leaders.insert(Arc::new(Leaders { is_complete: false, groups: vec![leadership] }));
                for other in (0..ids.len()).filter(|other| *other != at) {
                    send(other, HostInput::Leaders(ids[at], Arc::clone(leaders)));
                }
            }
            HostEffect::Record(record) => log_trust.record(&[record]).expect("the disk works"),
        }
    }
}
