//! Three servers in one thread, each with a real log. Messages pass through the wire format and arrive at once.
//!
//! A stream has no state but its snapshot, which is a file.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use clock::{Clock, Moment, Rng};
use disk::{Disk, RealDisk};
use raft_group::{
    Assignment, BootstrapServer, EngineLog, EngineSettings, GroupId, Item, Liveness, LocalPeer, LogChange, LogPoint,
    LogTrust, Member, Message, Output, RaftContext, RaftGroup, RaftLog, RaftSnapshot, Recovered, Retention, ServerId,
    Settings, Start, Store, StreamId, decode_frame, encode_frame,
};

/// What a test may watch.
pub(crate) trait Observer {
    /// A message leaves a server.
    fn sent(&mut self, _server: usize, _message: &Message) {}

    /// A leader acknowledges an entry.
    fn acknowledged(&mut self, stream: usize, point: LogPoint, data: &[u8]);

    /// A server writes a batch.
    fn write(&mut self, log: &EngineLog, changes: &[LogChange]) {
        log.write(changes).expect("the disk works");
    }
}

pub(crate) struct Server {
    pub(crate) log: EngineLog,
    directory: PathBuf,
    liveness: Liveness,
    local_peers: Vec<LocalPeer>,
    is_serving: Vec<bool>,
    writes: Vec<LogChange>,
    /// By receiver.
    outbound: [Vec<Item>; 3],
}

pub(crate) struct Cluster {
    pub(crate) servers: Vec<Server>,
    assignments: Vec<Assignment>,
    now: Moment,
}

fn snapshot_path(directory: &Path, stream: usize) -> PathBuf {
    directory.join(format!("mark-{stream}"))
}

pub(crate) fn read_snapshot(directory: &Path, stream: usize) -> Option<RaftSnapshot> {
    std::fs::read(snapshot_path(directory, stream))
        .ok()
        .map(|bytes| RaftSnapshot::decode(&bytes).expect("a mark is whole"))
}

fn store_snapshot(directory: &Path, stream: usize, snapshot: &RaftSnapshot) {
    let mut bytes = Vec::new();
    snapshot.encode(&mut bytes);
    RealDisk.replace(&snapshot_path(directory, stream), &bytes).expect("the disk works");
}

impl Cluster {
    /// Creates the streams, or resumes them if an earlier incarnation has reported their members.
    pub(crate) fn open(root: &Path, streams: usize, settings: &Settings, sizes: EngineSettings) -> Self {
        let (mut rng, now, disk) = (Rng::from_system(), Moment::default(), Arc::new(RealDisk));
        let start = Start { time: Clock::real().wall(), syncs_entries: settings.syncs_entries, machine_boot: 0 };
        let mut open = |server: usize| {
            let directory = root.join(server.to_string());
            let log = EngineLog::open(disk.clone(), &directory, sizes).expect("the log opens");
            let log_trust = LogTrust::start(disk.clone(), &directory, &log, start, &mut rng).expect("the disk works");
            (directory, log, log_trust)
        };
        let opened = [open(0), open(1), open(2)];
        let runs =
            opened.each_ref().map(|(.., it)| BootstrapServer { server: it.server(), incarnation: it.incarnation() });
        let assign = |stream: u64| {
            let mut bootstrap_server = runs[stream as usize % 3];
            if !opened[0].1.states().is_empty() {
                bootstrap_server.incarnation.0 = 0;
            }
            Assignment::new(StreamId(stream), GroupId(stream + 1), bootstrap_server, runs.map(|run| run.server).into())
        };
        let assignments: Vec<_> = (0..streams as u64).map(assign).collect();
        let servers = opened.into_iter().map(|(directory, log, log_trust)| {
            let local_peers = assignments.iter().enumerate().map(|(stream, assignment)| {
                let states = log.states().into_iter().filter(|state| state.identity.stream == assignment.stream);
                let store = read_snapshot(&directory, stream).map_or(Store::Empty, Store::WithSnapshot);
                let recovered = Recovered { store, logs: states.map(|state| log.load(state)).collect() };
                LocalPeer::new(
                    Arc::new(settings.clone()),
                    &log_trust,
                    Arc::new(assignment.clone()),
                    recovered,
                    &mut rng,
                )
            });
            let local_peers = local_peers.collect();
            let mut liveness = Liveness::new(log_trust.server(), log_trust.incarnation(), now);
            for run in runs.iter().filter(|run| run.server != log_trust.server()) {
                let heartbeat = Liveness::new(run.server, run.incarnation, now).heartbeat(
                    log_trust.server(),
                    log_trust.incarnation(),
                    0,
                    Bytes::new(),
                );
                liveness.handle_heartbeat(run.server, &heartbeat);
            }
            let is_serving = vec![false; streams];
            Server {
                log,
                directory,
                liveness,
                local_peers,
                is_serving,
                writes: Vec::new(),
                outbound: Default::default(),
            }
        });
        Self { servers: servers.collect(), assignments, now }
    }

    /// Runs until every stream has three voters and a leader.
    pub(crate) fn elect(&mut self, observer: &mut impl Observer) {
        for _ in 0..1000 {
            self.run(Duration::from_millis(10), observer);
            let is_ready = |stream: usize| {
                self.assignments[stream].is_complete() && self.servers.iter().any(|it| it.is_serving[stream])
            };
            if (0..self.assignments.len()).all(is_ready) {
                return;
            }
        }
        panic!("a stream has no leader");
    }

    /// Calls the leader of a stream, if it accepts messages.
    pub(crate) fn lead<T>(
        &mut self,
        stream: usize,
        call: impl FnOnce(&mut RaftGroup, RaftContext<'_>) -> T,
    ) -> Option<T> {
        let server = self.servers.iter_mut().find(|server| server.is_serving[stream])?;
        let (group, context) =
            (server.local_peers[stream].group_mut()?, RaftContext { now: self.now, servers: &server.liveness });
        group.check_accepting(context).ok().map(|()| call(group, context))
    }

    /// Makes a snapshot of every replica that has applied more than `bytes` since its last one.
    pub(crate) fn make_snapshots(&mut self, bytes: u64) {
        for server in &mut self.servers {
            for (stream, local_peer) in server.local_peers.iter_mut().enumerate() {
                if let Some(snapshot) =
                    local_peer.group().filter(|it| it.bytes_since_snapshot() > bytes).and_then(RaftGroup::snapshot)
                {
                    store_snapshot(&server.directory, stream, &snapshot);
                    local_peer.handle_snapshot_durable(&snapshot, Retention::ForMembers);
                }
            }
        }
    }

    /// Lets virtual time pass, then sends and writes until nothing is left to do.
    pub(crate) fn run(&mut self, span: Duration, observer: &mut impl Observer) {
        self.now = self.now + span;
        let ids = [0, 1, 2].map(|server| self.servers[server].liveness.server());
        for server in &mut self.servers {
            ids.iter().for_each(|id| _ = server.liveness.handle_traffic(*id, self.now));
        }
        let mut is_busy = true;
        while std::mem::take(&mut is_busy) {
            for server in 0..3 {
                (0..self.assignments.len()).for_each(|stream| self.drain(server, stream, &ids, observer));
                for to in 0..3 {
                    is_busy |= self.deliver(server, to);
                }
                let server = &mut self.servers[server];
                if !server.writes.is_empty() {
                    is_busy = true;
                    observer.write(&server.log, &server.writes);
                }
                for change in server.writes.drain(..) {
                    if let LogChange::Write(write) = change {
                        let identity = write.state.identity;
                        server.local_peers[identity.stream.0 as usize].handle_written(identity.peer, write.number);
                    }
                }
            }
        }
    }

    fn deliver(&mut self, from: usize, to: usize) -> bool {
        let mut frame = Vec::new();
        encode_frame(&std::mem::take(&mut self.servers[from].outbound[to]), &mut frame);
        let Some(items) = decode_frame(&mut BytesMut::from(Bytes::from(frame))).expect("the frame is valid") else {
            return false;
        };
        let sender = self.servers[from].liveness.server();
        let Server { local_peers, liveness, .. } = &mut self.servers[to];
        for item in items {
            if let Item::Message(stream, message) = item {
                local_peers[stream.0 as usize].handle_message(
                    RaftContext { now: self.now, servers: liveness },
                    sender,
                    message,
                );
            }
        }
        true
    }

    fn drain(&mut self, at: usize, stream: usize, ids: &[ServerId; 3], observer: &mut impl Observer) {
        let slot = |id| ids.iter().position(|known| *known == id).expect("there are three servers");
        loop {
            let server = &mut self.servers[at];
            let context = RaftContext { now: self.now, servers: &server.liveness };
            let Some(output) = server.local_peers[stream].poll_output(context) else { return };
            match output {
                Output::Send(to, message) => {
                    observer.sent(at, &message);
                    server.outbound[slot(to)].push(Item::Message(StreamId(stream as u64), message));
                }
                Output::Log(change) => server.writes.push(change),
                Output::Read(read) => server.local_peers[stream].handle_read(&read, server.log.read(&read)),
                Output::Apply(point, data) if server.is_serving[stream] => observer.acknowledged(stream, point, &data),
                Output::Serving(is_serving) => server.is_serving[stream] = is_serving,
                Output::CommittedMembership(reported) => {
                    self.assignments[stream].apply_reported(reported);
                    let assignment = Arc::new(self.assignments[stream].clone());
                    self.servers.iter_mut().for_each(|it| it.local_peers[stream].handle_assignment(assignment.clone()));
                }
                Output::SendSnapshot { to, .. } => self.send_snapshot(at, slot(to.server), stream, to),
                Output::InstallSnapshot(snapshot) => store_snapshot(&server.directory, stream, &snapshot),
                Output::Apply(..) | Output::Announce(_) | Output::ReadReady(_) => {}
                other @ (Output::Record(_)
                | Output::Report(..)
                | Output::TakeSnapshot(_)
                | Output::Delete
                | Output::SetAside) => {
                    panic!("nothing was lost, but a server asks for {other:?}")
                }
            }
        }
    }

    fn send_snapshot(&mut self, from: usize, to: usize, stream: usize, member: Member) {
        let snapshot =
            read_snapshot(&self.servers[from].directory, stream).expect("the log was compacted up to a mark");
        self.servers[to].local_peers[stream]
            .group_mut()
            .expect("it is a member")
            .handle_snapshot_fetched(snapshot.clone());
        let Server { local_peers, liveness, .. } = &mut self.servers[from];
        let context = RaftContext { now: self.now, servers: liveness };
        local_peers[stream].group_mut().expect("it leads").handle_snapshot_sent(context, member.peer, Some(snapshot));
    }
}
