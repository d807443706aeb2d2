//! [`Network`]: servers, the links between them, and the requests of a test.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::{Rng, Timestamp};
use jetstream_api::request::StreamConfigRequest;
use jetstream_api::{ApiError, StreamConfig};
use jetstream_meta::{
    ClusterMetadata, Done, MemberState, MetaSettings, MetaStatus, Observations, Request, RequestId, Routes, ServerInfo,
    StreamRecord, StreamRequest, Tuning,
};
use raft_group::{HostInput, Leaders, ServerChange, ServerId, StreamId};

use crate::moves::named;
use crate::server::{Files, Packet, Process, Shared};

pub(crate) const ACCOUNT: &str = "A";

pub(crate) struct Server {
    pub(crate) settings: MetaSettings,
    pub(crate) files: Files,
    pub(crate) process: Option<Process>,
    /// The servers that its configuration names.
    pub(crate) routes: Vec<usize>,
    /// Only servers with the same number reach each other.
    pub(crate) partition: u8,
    linked: Vec<(ServerId, u64)>,
    has_routes: bool,
}

pub(crate) struct Network {
    pub(crate) servers: Vec<Server>,
    pub(crate) shared: Shared,
    /// One in this many control messages of the meta group is lost; none if 0.
    pub(crate) record_loss: u64,
    /// Notes of the meta group, for the tests of the decoders.
    pub(crate) controls: Vec<Bytes>,
    pub(crate) rng: Rng,
    requests: u64,
}

impl Network {
    /// Creates servers `n0`, `n1`… that name the first three as their routes. None runs yet.
    pub(crate) fn new(count: usize, seed: u64) -> Self {
        let server = |at: usize| {
            let (name, cluster) = (format!("n{at}"), "C".to_owned());
            let server =
                ServerInfo { name, cluster, memory_bytes_max: 1000, file_bytes_max: 1000, ..Default::default() };
            let tuning = Tuning {
                lost_after: Duration::from_secs(20),
                snapshot_bytes: 4000,
                piece_bytes: 1000,
                ..Tuning::default()
            };
            let settings = MetaSettings { server, tuning, ..MetaSettings::default() };
            let routes = (0..count.min(3)).filter(|other| *other != at).collect();
            Server {
                settings,
                files: Files::empty(),
                process: None,
                routes,
                partition: 0,
                linked: vec![],
                has_routes: false,
            }
        };
        let mut shared = Shared::default();
        shared.now.wall = Timestamp::from_nanos(1_800_000_000_000_000_000);
        let servers = (0..count).map(server).collect();
        Self { servers, shared, record_loss: 0, controls: Vec::new(), rng: Rng::seeded(seed), requests: 0 }
    }

    /// Returns a cluster in which all servers are current.
    pub(crate) fn running(count: usize, seed: u64) -> Self {
        Self::new(count, seed).started()
    }

    pub(crate) fn started(mut self) -> Self {
        (0..self.servers.len()).for_each(|at| self.start(at));
        self.settle();
        self
    }

    pub(crate) fn start(&mut self, at: usize) {
        let server = &mut self.servers[at];
        let process = Process::start(server.settings.clone(), &server.files, self.shared.now, &mut self.rng);
        (server.process, server.has_routes) = (Some(process.expect("it starts")), false);
        server.linked.clear();
    }

    pub(crate) fn kill(&mut self, at: usize) {
        if let Some(process) = self.servers[at].process.take() {
            let id = process.id();
            self.shared.leaders.forget(id);
            self.shared.packets.retain(|(from, to, _)| *from != id && *to != id);
        }
    }

    /// Kills a server and starts it with an empty disk.
    pub(crate) fn replace(&mut self, at: usize) {
        self.kill(at);
        self.servers[at].files = Files::empty();
        self.start(at);
    }

    pub(crate) fn process(&mut self, at: usize) -> &mut Process {
        self.servers[at].process.as_mut().expect("the server runs")
    }

    pub(crate) fn status(&mut self, at: usize) -> MetaStatus {
        self.servers[at]
            .process
            .as_mut()
            .expect("the server runs")
            .with(&self.shared, |meta, context| meta.status(context))
    }

    pub(crate) fn live(&self) -> Vec<usize> {
        (0..self.servers.len())
            .filter(|at| self.servers[*at].process.as_ref().is_some_and(|it| !it.is_removed))
            .collect()
    }

    pub(crate) fn slot(&self, id: ServerId) -> Option<usize> {
        self.servers.iter().position(|server| server.process.as_ref().is_some_and(|process| process.id() == id))
    }

    pub(crate) fn try_leader(&mut self) -> Option<usize> {
        self.live().into_iter().find(|at| self.status(*at).leader == Some(self.process(*at).id()))
    }

    pub(crate) fn leader(&mut self) -> usize {
        self.until("a meta leader", |it| it.try_leader().is_some());
        self.try_leader().expect("it was found")
    }

    pub(crate) fn metadata(&mut self) -> Arc<ClusterMetadata> {
        let leader = self.leader();
        self.process(leader).metadata.clone().expect("a leader is current")
    }

    pub(crate) fn record(&mut self, name: &str) -> Arc<StreamRecord> {
        self.metadata().find(ACCOUNT, name).expect("the stream exists").clone()
    }

    /// Returns the numbers of the servers that should have a stream, in order.
    pub(crate) fn reported(&mut self, name: &str) -> Vec<usize> {
        let (metadata, record) = (self.metadata(), self.record(name));
        let number =
            |id: &ServerId| metadata.server(*id).expect("it is listed").info.name[1..].parse().expect("a number");
        let mut numbers: Vec<usize> = record.assignment.voters.iter().map(number).collect();
        numbers.sort_unstable();
        numbers
    }

    pub(crate) fn stream_leader(&mut self, name: &str) -> Option<usize> {
        let id = self.record(name).id;
        self.slot(self.shared.leaders.leader(id)?)
    }

    /// Waits until all running servers follow the same metadata, and that has all replicas in place.
    pub(crate) fn settle(&mut self) {
        self.until("all servers to be current and all streams in place", |it| {
            let Some(metadata) = it.try_leader().and_then(|leader| it.process(leader).metadata.clone()) else {
                return false;
            };
            let is_in_place = |record: &Arc<StreamRecord>| {
                record.is_standalone
                    || (record.assignment.is_complete() && it.shared.leaders.leader(record.id).is_some())
            };
            metadata.streams().all(is_in_place)
                && it.live().into_iter().all(|at| {
                    let status = it.status(at);
                    let is_joint = status.group.iter().flat_map(|group| &group.members).any(|it| {
                        metadata.server(it.member.server).is_some_and(|server| server.is_voter && it.is_reachable)
                            && it.member.role != raft_group::Role::Voter
                    });
                    let revision = it.process(at).metadata.as_ref().map(|own| own.revision());
                    status.member_state == MemberState::Current && !is_joint && revision == Some(metadata.revision())
                })
        });
        let metadata = self.metadata();
        for at in self.live() {
            assert!(self.process(at).metadata.as_ref() == Some(&metadata), "n{at} has another table");
        }
    }

    pub(crate) fn submit_at(&mut self, at: usize, request: Request) -> RequestId {
        self.requests += 1;
        let (id, process) = (RequestId(self.requests), self.servers[at].process.as_mut().expect("the server runs"));
        process.with(&self.shared, |meta, context| meta.submit(context, id, request));
        id
    }

    pub(crate) fn submit(&mut self, request: Request) -> RequestId {
        let leader = self.leader();
        self.submit_at(leader, request)
    }

    pub(crate) fn response(&mut self, request: RequestId) -> Result<Done, ApiError> {
        self.until("a response", |it| it.shared.responses.contains_key(&request));
        self.shared.responses[&request].clone()
    }

    pub(crate) fn request(&mut self, request: Request) -> Result<Done, ApiError> {
        let id = self.submit(request);
        self.response(id)
    }

    /// Removes a server. If that leads, the request is repeated on its successor, as a server does after error 10008.
    pub(crate) fn remove(&mut self, at: usize) -> Result<Done, ApiError> {
        if self.leader() == at {
            assert_eq!(code(self.request(Request::RemoveServer(named(at)))), 10008);
            self.until("a successor", |it| it.try_leader().is_some_and(|leader| leader != at));
        }
        self.request(Request::RemoveServer(named(at)))
    }

    pub(crate) fn preview(&mut self, request: Request) -> Result<Done, ApiError> {
        let leader = self.leader();
        self.servers[leader]
            .process
            .as_mut()
            .expect("it runs")
            .with(&self.shared, |it, context| it.preview(context, request))
    }

    pub(crate) fn create(&mut self, config: StreamConfig) -> Result<Done, ApiError> {
        self.request(Request::Create(stream_request(config)))
    }

    pub(crate) fn update(&mut self, config: StreamConfig) -> Result<Done, ApiError> {
        self.request(Request::Update(stream_request(config)))
    }

    #[track_caller]
    pub(crate) fn until(&mut self, what: &str, mut holds: impl FnMut(&mut Self) -> bool) {
        let end = self.shared.now.mono + Duration::from_secs(60);
        while !holds(self) {
            if self.shared.now.mono > end {
                let standings: Vec<_> = self.live().into_iter().map(|at| (at, self.status(at).member_state)).collect();
                let metadata = self.try_leader().and_then(|leader| self.process(leader).metadata.clone());
                let records: Vec<_> =
                    metadata.iter().flat_map(|it| it.streams()).map(|it| (it.phase, &it.assignment)).collect();
                panic!("waited in vain for {what}:\n{standings:?}\n{:?}", &records[..records.len().min(5)]);
            }
            self.step();
        }
    }

    pub(crate) fn pass(&mut self, span: Duration) {
        let end = self.shared.now.mono + span;
        while self.shared.now.mono < end {
            self.step();
        }
    }

    /// Delivers what was sent in the step before. That takes 1 ms, or 25 ms if nothing was.
    pub(crate) fn step(&mut self) {
        let span = Duration::from_millis(if self.shared.packets.is_empty() { 25 } else { 1 });
        (self.shared.now.mono, self.shared.now.wall) = (self.shared.now.mono + span, self.shared.now.wall + span);
        (0..self.servers.len()).for_each(|at| self.link(at));
        for (from, leadership) in std::mem::take(&mut self.shared.announcements) {
            let leaders = Arc::new(Leaders { is_complete: false, groups: vec![leadership] });
            for to in self.servers.iter().filter_map(|it| it.process.as_ref()).map(Process::id).filter(|to| *to != from)
            {
                let input = HostInput::Leaders(from, leaders.clone());
                self.shared.packets.push((from, to, Packet::Input(leadership.stream, input)));
            }
        }
        for (from, to, packet) in std::mem::take(&mut self.shared.packets) {
            let Some(server) = self.slot(to).map(|at| &mut self.servers[at]) else { continue };
            let mut is_lost = from != to && server.linked.iter().all(|(other, _)| *other != from);
            if let Packet::Input(_, HostInput::Control(_, control)) = &packet {
                self.controls.push(control.clone());
                is_lost |= self.record_loss > 0 && self.rng.below(self.record_loss) == 0;
            }
            if let Some(process) = server.process.as_mut().filter(|_| !is_lost) {
                process.receive(&self.shared, from, packet);
            }
        }
        for Server { process, files, .. } in &mut self.servers {
            process.iter_mut().for_each(|process| process.drain(files, &mut self.shared));
        }
    }

    /// Exchanges server heartbeats, and tells a server what has changed about its links.
    fn link(&mut self, at: usize) {
        let Some(own) = self.servers[at].process.as_ref().map(Process::id) else { return };
        let reached = |other: &usize| {
            let process = self.servers[*other].process.as_ref().filter(|it| *other != at && !it.is_removed);
            process.filter(|_| self.servers[*other].partition == self.servers[at].partition)
        };
        let all: Vec<_> = (0..self.servers.len()).collect();
        let heartbeat =
            |it: &Process| (it.id(), it.liveness.heartbeat(own, raft_group::Incarnation(0), 0, Bytes::new()));
        let heartbeats: Vec<_> = all.iter().filter_map(reached).map(heartbeat).collect();
        let missing =
            self.servers[at].routes.iter().filter(|it| reached(it).is_none()).map(|it| format!("n{it}")).collect();
        let linked: Vec<_> = heartbeats.iter().map(|(server, heartbeat)| (*server, heartbeat.incarnation.0)).collect();
        let server = &mut self.servers[at];
        let process = server.process.as_mut().expect("it runs");
        let mut changes: Vec<ServerChange> = Vec::new();
        for (lost, _) in server.linked.iter().filter(|link| !linked.contains(link)) {
            changes.extend(process.liveness.handle_refused(*lost));
        }
        for (other, heartbeat) in &heartbeats {
            changes.extend(process.liveness.handle_heartbeat(*other, heartbeat));
            changes.extend(process.liveness.handle_traffic(*other, self.shared.now.mono));
        }
        for change in changes {
            for stream in process.streams.keys().copied().chain([StreamId::META]).collect::<Vec<_>>() {
                process.receive(&self.shared, own, Packet::Input(stream, HostInput::Server(change)));
            }
        }
        if !std::mem::replace(&mut server.has_routes, true) || server.linked != linked {
            process.meta.handle_routes(Routes { missing, linked: linked.iter().map(|(server, _)| *server).collect() });
            server.linked = linked;
        }
    }
}

pub(crate) fn config(name: &str, replicas: i64) -> StreamConfig {
    StreamConfig { name: name.to_owned(), num_replicas: replicas, ..StreamConfig::default() }
}

pub(crate) fn stream_request(config: StreamConfig) -> Box<StreamRequest> {
    let (name, body) = (config.name.clone(), StreamConfigRequest { config, pedantic: false });
    Box::new(StreamRequest { account: ACCOUNT.into(), name, body, client_cluster: "C".into(), ..Default::default() })
}

/// Returns the number of an error, or 0 for success.
pub(crate) fn code(result: Result<Done, ApiError>) -> u16 {
    result.map_or_else(|error| error.err_code, |_| 0)
}
