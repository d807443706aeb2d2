//! One server: a `Meta`, and a local peer for each replicated stream that the metadata gives it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use clock::{Now, Rng};
use disk::SimDisk;
use jetstream_api::ApiError;
use jetstream_meta::{
    ClusterMetadata, Done, Error, Meta, MetaContext, MetaFiles, MetaOutput, MetaSettings, Observations, Phase,
    RequestId, ServerUsage, StreamRecord, StreamReport,
};
use raft_group::{
    HostEffect, HostInput, Leadership, Liveness, LocalPeer, LogChange, LogTrust, MemoryLog, Output, RaftContext,
    RaftLog, RaftSnapshot, Recovered, Report, Retention, ServerId, Settings, Start, Store, StoredLog, StreamId,
};
use store::DirectoryKeys;

/// What travels between servers.
#[derive(Debug)]
pub(crate) enum Packet {
    Input(StreamId, HostInput),
    Report(StreamId, Report),
    /// The data of a stream's snapshot, for this peer.
    RaftSnapshot(StreamId, RaftSnapshot),
}

/// What survives a restart.
pub(crate) struct Files {
    pub(crate) disk: Arc<SimDisk>,
    pub(crate) log: MemoryLog,
    pub(crate) keys: Option<DirectoryKeys>,
    /// The streams that have a store here, each with its snapshot.
    pub(crate) stores: BTreeMap<StreamId, Option<RaftSnapshot>>,
    /// The stores that were moved out of the way.
    pub(crate) set_aside: Vec<StreamId>,
    /// The revision of the last metadata that the server has followed.
    pub(crate) followed: u64,
}

impl Files {
    pub(crate) fn empty() -> Self {
        let (disk, log) = (Arc::new(SimDisk::new(0)), MemoryLog::simulated());
        Self { disk, log, keys: None, stores: BTreeMap::new(), set_aside: Vec::new(), followed: 0 }
    }

    /// Whether it has a store or entries of a stream.
    pub(crate) fn holds(&self, stream: StreamId) -> bool {
        self.stores.contains_key(&stream) || self.logs(stream).iter().any(|log| log.state.last > 0)
    }

    fn logs(&self, stream: StreamId) -> Vec<StoredLog> {
        let states = self.log.states().into_iter().filter(|state| state.identity.stream == stream);
        states.map(|state| self.log.load(state)).collect()
    }
}

/// Who leads what, as all servers would announce it.
#[derive(Default)]
pub(crate) struct Leaderships(BTreeMap<StreamId, BTreeMap<ServerId, Leadership>>);

impl Leaderships {
    fn announce(&mut self, server: ServerId, leadership: Leadership) {
        self.0.entry(leadership.stream).or_default().insert(server, leadership);
    }

    pub(crate) fn forget(&mut self, server: ServerId) {
        self.0.values_mut().for_each(|claims| _ = claims.remove(&server));
    }

    /// Returns how many streams a server leads.
    pub(crate) fn count(&self, server: ServerId) -> usize {
        self.0.keys().filter(|stream| **stream != StreamId::META && self.leader(**stream) == Some(server)).count()
    }
}

impl Observations for Leaderships {
    fn leader(&self, stream: StreamId) -> Option<ServerId> {
        let claims = self.0.get(&stream)?.iter().filter(|(_, claim)| claim.leads);
        claims.max_by_key(|(_, claim)| (claim.group, claim.term)).map(|(server, _)| *server)
    }

    fn stats(&self, _: ServerId) -> ServerUsage {
        ServerUsage::default()
    }

    fn revision(&self, _: ServerId) -> u64 {
        0
    }
}

/// What the servers share.
#[derive(Default)]
pub(crate) struct Shared {
    pub(crate) now: Now,
    pub(crate) leaders: Leaderships,
    /// Sender, receiver and content.
    pub(crate) packets: Vec<(ServerId, ServerId, Packet)>,
    pub(crate) announcements: Vec<(ServerId, Leadership)>,
    pub(crate) responses: BTreeMap<RequestId, Result<Done, ApiError>>,
    /// Streams whose store cannot be made.
    pub(crate) failing: BTreeSet<String>,
    /// Servers that can make no store.
    pub(crate) failing_servers: BTreeSet<ServerId>,
    /// The servers that have rescued the meta group without a request.
    pub(crate) rescues: Vec<ServerId>,
}

pub(crate) struct Process {
    pub(crate) meta: Meta,
    pub(crate) liveness: Liveness,
    pub(crate) metadata: Option<Arc<ClusterMetadata>>,
    pub(crate) is_removed: bool,
    pub(crate) joins_again: bool,
    pub(crate) streams: BTreeMap<StreamId, LocalPeer>,
    log_trust: LogTrust,
    serving: BTreeSet<StreamId>,
    /// Streams that may have outputs.
    pub(crate) touched: BTreeSet<StreamId>,
    rng: Rng,
}

impl Process {
    pub(crate) fn start(settings: MetaSettings, files: &Files, now: Now, rng: &mut Rng) -> Result<Self, Error> {
        files.log.reopen();
        let start = Start { time: now.wall, syncs_entries: true, machine_boot: 1 };
        let log_trust =
            LogTrust::start(files.disk.clone(), Path::new("/raft"), &files.log, start, rng).expect("a disk");
        let own = MetaFiles { disk: files.disk.clone(), directory: "/meta".into(), keys: files.keys.clone() };
        Ok(Self {
            meta: Meta::open(settings, own, &Settings::default(), &log_trust, files.logs(StreamId::META), rng)?,
            liveness: Liveness::new(log_trust.server(), log_trust.incarnation(), now.mono),
            metadata: None,
            is_removed: false,
            joins_again: false,
            streams: BTreeMap::new(),
            log_trust,
            serving: BTreeSet::new(),
            touched: BTreeSet::new(),
            rng: Rng::seeded(rng.next_u64()),
        })
    }

    pub(crate) fn id(&self) -> ServerId {
        self.liveness.server()
    }

    pub(crate) fn with<T>(&mut self, shared: &Shared, call: impl FnOnce(&mut Meta, MetaContext<'_>) -> T) -> T {
        call(&mut self.meta, MetaContext { now: shared.now, servers: &self.liveness, observations: &shared.leaders })
    }

    pub(crate) fn receive(&mut self, shared: &Shared, from: ServerId, packet: Packet) {
        let context = RaftContext { now: shared.now.mono, servers: &self.liveness };
        match packet {
            Packet::Report(stream, report) => {
                self.with(shared, |it, context| it.handle_recovery_report(context, stream, from, report))
            }
            Packet::Input(StreamId::META, input) => self.with(shared, |meta, context| meta.handle_host(context, input)),
            Packet::Input(stream, input) => {
                let Some(local_peer) = self.streams.get_mut(&stream) else { return };
                self.touched.insert(stream);
                if let HostInput::Message(from, message) = input {
                    local_peer.handle_message(context, from, message);
                } else if let HostInput::Written(peer, number) = input {
                    local_peer.handle_written(peer, number);
                } else if let HostInput::Read(read, entries) = input {
                    local_peer.handle_read(&read, entries);
                } else if let HostInput::Leaders(from, leaders) = input {
                    local_peer.handle_leaders(from, &leaders);
                } else if let HostInput::Server(change) = input {
                    local_peer.handle_server(change);
                }
            }
            Packet::RaftSnapshot(stream, snapshot) => {
                let group = self.streams.get_mut(&stream).and_then(LocalPeer::group_mut);
                group.into_iter().for_each(|group| group.handle_snapshot_fetched(snapshot.clone()));
            }
        }
    }

    /// Performs all outputs.
    pub(crate) fn drain(&mut self, files: &mut Files, shared: &mut Shared) {
        let now = shared.now.mono;
        let due = self.streams.iter().filter(|(_, it)| it.next_deadline().is_some_and(|due| due <= now));
        self.touched.extend(due.map(|(stream, _)| *stream));
        loop {
            while let Some(output) = self.with(shared, Meta::poll_output) {
                self.perform_meta(files, shared, output);
            }
            assert!(self.meta.next_deadline().is_none_or(|due| due > now), "a deadline has passed without an effect");
            if self.touched.is_empty() {
                return;
            }
            for stream in std::mem::take(&mut self.touched) {
                while let Some(output) = self
                    .streams
                    .get_mut(&stream)
                    .and_then(|it| it.poll_output(RaftContext { now, servers: &self.liveness }))
                {
                    self.perform_stream(files, shared, stream, output);
                }
            }
        }
    }

    fn perform_meta(&mut self, files: &mut Files, shared: &mut Shared, output: MetaOutput) {
        let own = self.id();
        match output {
            MetaOutput::Host(effect) => self.perform(files, shared, StreamId::META, effect),
            MetaOutput::Query(to, stream, query) => {
                shared.packets.push((own, to, Packet::Input(stream, HostInput::Message(own, query))));
            }
            MetaOutput::ClusterMetadata { metadata, changed } => {
                assert!(metadata.revision() >= files.followed, "a table is older than one that was followed before");
                files.followed = metadata.revision();
                self.metadata = Some(metadata.clone());
                let known: Vec<_> = files.stores.keys().copied().filter(|it| metadata.stream(*it).is_none()).collect();
                changed.into_iter().chain(known).for_each(|stream| self.follow(files, shared, &metadata, stream));
            }
            MetaOutput::Response(request, result) => {
                assert!(shared.responses.insert(request, result).is_none(), "a second response");
            }
            MetaOutput::WriteSnapshot(job) => self.meta.handle_snapshot_written(job.run()),
            MetaOutput::Removed { joins_again } => (self.is_removed, self.joins_again) = (true, joins_again),
            MetaOutput::Rescued { .. } => shared.rescues.push(own),
            MetaOutput::Cluster(_) | MetaOutput::Leader(_) | MetaOutput::Elected | MetaOutput::RequestUpgrade(_) => {}
        }
    }

    fn follow(&mut self, files: &mut Files, shared: &mut Shared, metadata: &ClusterMetadata, stream: StreamId) {
        let own = self.id();
        let record = metadata.stream(stream).filter(|record| record.involves(own));
        let is_superseded =
            |record: &StreamRecord| files.logs(stream).iter().any(|log| record.assignment.supersedes_log(&log.state));
        let is_deleted = metadata.dropped(stream).is_some_and(|dropped| dropped.releases(own))
            || metadata
                .stream(stream)
                .is_some_and(|it| it.releases_unseen(own) || (it.releases(own) && is_superseded(it)));
        if record.is_none() && !is_deleted {
            // An orphan keeps its logs.
            if self.streams.remove(&stream).is_some() {
                shared.leaders.0.entry(stream).or_default().remove(&own);
            }
        } else if record.is_none_or(|record| record.is_standalone) {
            for output in self.streams.remove(&stream).into_iter().flat_map(LocalPeer::end) {
                self.perform_stream(files, shared, stream, output);
            }
        }
        let Some(record) = record else {
            if is_deleted {
                files.stores.remove(&stream);
                let removals: Vec<_> =
                    files.logs(stream).iter().map(|log| LogChange::Remove(log.state.identity.peer)).collect();
                files.log.write(&removals).expect("the log works");
            }
            return;
        };
        if shared.failing.contains(record.name()) || shared.failing_servers.contains(&own) {
            let error = jetstream_api::ErrorCode::StreamCreate.because("no store");
            return self.meta.report(stream, StreamReport::Failed(error));
        }
        if record.is_standalone {
            files.stores.insert(stream, None);
        } else {
            self.run_group(files, record);
        }
        if record.is_standalone || self.serving.contains(&stream) {
            self.meta.report(stream, StreamReport::Serving { config_version: record.config_version });
        }
    }

    fn run_group(&mut self, files: &Files, record: &StreamRecord) {
        let assignment = record.assignment.clone();
        self.touched.insert(record.id);
        if let Some(local_peer) = self.streams.get_mut(&record.id) {
            return local_peer.handle_assignment(assignment);
        }
        let has_content =
            record.phase == Phase::Bootstrapping { is_empty: false } && assignment.bootstrap_server.server == self.id();
        let store = match files.stores.get(&record.id) {
            Some(Some(snapshot)) => Store::WithSnapshot(snapshot.clone()),
            None if !has_content => Store::Empty,
            Some(None) | None => Store::WithoutSnapshot,
        };
        let recovered = Recovered { store, logs: files.logs(record.id) };
        let local_peer = LocalPeer::new(Arc::default(), &self.log_trust, assignment, recovered, &mut self.rng);
        self.streams.insert(record.id, local_peer);
    }

    fn perform_stream(&mut self, files: &mut Files, shared: &mut Shared, stream: StreamId, output: Output) {
        let (own, context) = (self.id(), RaftContext { now: shared.now.mono, servers: &self.liveness });
        match output {
            Output::Send(to, message) => self.perform(files, shared, stream, HostEffect::Send(to, message)),
            Output::Report(to, report) => self.perform(files, shared, stream, HostEffect::Report(to, report)),
            Output::Log(change) => self.perform(files, shared, stream, HostEffect::Log(change)),
            Output::Read(read) => self.perform(files, shared, stream, HostEffect::Read(read)),
            Output::Announce(leadership) => self.perform(files, shared, stream, HostEffect::Announce(leadership)),
            Output::Record(trust_record) => self.perform(files, shared, stream, HostEffect::Record(trust_record)),
            Output::Serving(true) => {
                self.serving.insert(stream);
                let record = self.metadata.as_ref().and_then(|metadata| metadata.stream(stream)).expect("it runs");
                self.meta.report(stream, StreamReport::Serving { config_version: record.config_version });
            }
            Output::Serving(false) => _ = self.serving.remove(&stream),
            Output::CommittedMembership(reported) => {
                self.meta.report(stream, StreamReport::CommittedMembership(reported))
            }
            Output::SendSnapshot { to, .. } => {
                let group = self.streams.get_mut(&stream).and_then(LocalPeer::group_mut).expect("it leads");
                let snapshot = group.snapshot();
                shared
                    .packets
                    .extend(snapshot.clone().map(|snapshot| (own, to.server, Packet::RaftSnapshot(stream, snapshot))));
                group.handle_snapshot_sent(context, to.peer, snapshot);
            }
            Output::InstallSnapshot(snapshot) => _ = files.stores.insert(stream, Some(snapshot)),
            Output::TakeSnapshot(snapshot) => {
                self.streams.get_mut(&stream).expect("it runs").handle_snapshot_durable(&snapshot, Retention::Nothing);
                files.stores.insert(stream, Some(snapshot));
            }
            Output::Delete => _ = files.stores.remove(&stream),
            Output::SetAside => {
                files.stores.remove(&stream);
                files.set_aside.push(stream);
            }
            Output::Apply(..) | Output::ReadReady(_) => {}
        }
    }

    fn perform(&mut self, files: &Files, shared: &mut Shared, stream: StreamId, effect: HostEffect) {
        let own = self.id();
        let mut send = |to, input| shared.packets.push((own, to, Packet::Input(stream, input)));
        match effect {
            HostEffect::Send(to, message) => send(to, HostInput::Message(own, message)),
            HostEffect::Control(to, _, control) => send(to, HostInput::Control(own, Bytes::clone(&control))),
            HostEffect::Read(read) => send(own, HostInput::Read(read, files.log.read(&read))),
            HostEffect::Log(change) => {
                files.log.write(std::slice::from_ref(&change)).expect("the log works");
                if let LogChange::Write(write) = change {
                    send(own, HostInput::Written(write.state.identity.peer, write.number));
                }
            }
            HostEffect::Report(to, report) => shared.packets.push((own, to, Packet::Report(stream, report))),
            HostEffect::Announce(leadership) => {
                shared.leaders.announce(own, leadership);
                shared.announcements.push((own, leadership));
            }
            HostEffect::Record(trust_record) => self.log_trust.record(&[trust_record]).expect("the disk works"),
        }
    }
}
