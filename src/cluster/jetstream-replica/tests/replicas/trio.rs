//! [`Trio`]: three replicas of one stream with real groups, instant links and a virtual clock.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::{Moment, Now, Rng, Timestamp};
use disk::{CrashOutcome, SimDisk};
use jetstream::{Delivered, Input, InputKind, Outputs, StreamContext};
use jetstream_api::{StorageType, StreamConfig};
use jetstream_replica::{
    Applied, Maintenance, Progress, RepairMessage, ReplicaOutput, ReplicaParts, ReplicaRole, ReplicaSettings, Step,
    StreamLeader, StreamReplica, StreamSpec, SyncSettings, SyncStatus,
};
use raft_group::{
    Assignment, Body, BootstrapServer, Entry, GroupId, HostEffect, HostInput, Leaders, Liveness, LogChange, LogTrust,
    MemoryLog, Message, Payload, RaftLog, RaftMessage, ServerChange, Settings, Start, StreamId, TrustRecord,
};
use store::{DirectoryKeys, StoreDirectory};
use store_format::cipher::{Cipher, ServerKey};

use crate::cluster::{START, text};
use crate::picture::Picture;

pub(crate) const TICK: Duration = Duration::from_millis(50);
pub(crate) const CHUNK_LEN: usize = 300;
pub(crate) const CREDIT: u64 = 1000;

pub(crate) struct Server {
    pub(crate) disk: SimDisk,
    pub(crate) log: MemoryLog,
    pub(crate) replica: Option<StreamReplica>,
    pub(crate) log_trust: LogTrust,
    liveness: Liveness,
}

/// What has passed the links, and what the replicas have asked of their servers.
#[derive(Debug, Default)]
pub(crate) struct Counts {
    /// Bytes of blocks, without those of snapshots.
    pub(crate) block_bytes: u64,
    /// The most bytes that were sent and not confirmed.
    pub(crate) in_transit_max: u64,
    pub(crate) fetched: u64,
    pub(crate) distrusts: [u64; 3],
    pub(crate) log_erasures: [u64; 3],
    /// The highest of those erasures.
    pub(crate) urgency: Option<raft_group::Urgency>,
    /// Pages of removed messages after which the list continues.
    pub(crate) continued_lists: u64,
    /// Bytes sent and confirmed in the current transfer.
    transfer: (u64, u64),
}

pub(crate) struct Trio {
    pub(crate) servers: [Server; 3],
    pub(crate) counts: Counts,
    /// The payloads of all messages to clients.
    pub(crate) sent: Vec<String>,
    /// The receiver of a transfer loses its power when so many bytes of blocks have been sent.
    pub(crate) cut_at: Option<u64>,
    /// So many messages are published whenever a chunk is sent.
    pub(crate) load: usize,
    /// Whether responses to requests for damaged messages are lost.
    pub(crate) drops_supplies: bool,
    /// How far the wall clocks were set back.
    pub(crate) clock_lag: Duration,
    pub(crate) clock_lead: Duration,
    pub(crate) clock_doubt: Option<Duration>,
    /// The number of messages with which a stream has continued without its group.
    pub(crate) standalone_msgs: Option<u64>,
    pub(crate) spec: StreamSpec,
    /// The last server receives only so many bytes of entries and control messages in a tick.
    pub(crate) narrow_link: Option<usize>,
    /// While this is set, it collects what the last server confirms to the first one.
    pub(crate) late_responses: Option<Vec<HostInput>>,
    /// What waits for that link, and the bytes that it has let through in advance.
    jam: (VecDeque<HostInput>, usize),
    raft: Arc<Settings>,
    queue: VecDeque<(usize, HostInput)>,
    elapsed: Duration,
    published: u64,
    rng: Rng,
}

fn start_log_trust(disk: &SimDisk, log: &MemoryLog, time: Timestamp, rng: &mut Rng) -> (LogTrust, Liveness) {
    let start = Start { time, syncs_entries: true, machine_boot: 0 };
    let log_trust = LogTrust::start(Arc::new(disk.clone()), Path::new("/raft"), log, start, rng).expect("it works");
    let liveness = Liveness::new(log_trust.server(), log_trust.incarnation(), Moment::default());
    (log_trust, liveness)
}

impl Trio {
    /// A group of three voters that the first server leads. The last server encrypts its files.
    pub(crate) fn new(config: StreamConfig) -> Self {
        Self::with_settings(config, Settings::default())
    }

    pub(crate) fn with_settings(config: StreamConfig, raft: Settings) -> Self {
        let mut rng = Rng::seeded(1);
        let servers = [0, 1, 2].map(|seed| {
            let (disk, log) = (SimDisk::new(seed), MemoryLog::simulated());
            let (log_trust, liveness) = start_log_trust(&disk, &log, START, &mut rng);
            Server { disk, log, replica: None, log_trust, liveness }
        });
        let bootstrap_server =
            BootstrapServer { server: servers[0].log_trust.server(), incarnation: servers[0].log_trust.incarnation() };
        let voters = servers.iter().map(|server| server.log_trust.server()).collect();
        let assignment = Arc::new(Assignment::new(StreamId(1), GroupId(1), bootstrap_server, voters));
        let (account, config) = ("A".to_owned(), Arc::new(config));
        let spec = StreamSpec {
            account,
            created: START,
            config,
            config_version: 0,
            level: level::Level::SUPPORTED,
            assignment,
            is_standalone: false,
        };
        let mut trio = Self {
            servers,
            counts: Counts::default(),
            sent: Vec::new(),
            cut_at: None,
            load: 0,
            drops_supplies: false,
            clock_lag: Duration::ZERO,
            clock_lead: Duration::ZERO,
            clock_doubt: None,
            standalone_msgs: None,
            spec,
            narrow_link: None,
            late_responses: None,
            jam: Default::default(),
            raft: Arc::new(Settings { lag_bytes_max: 2000, ..raft }),
            queue: VecDeque::new(),
            elapsed: Duration::ZERO,
            published: 0,
            rng,
        };
        (0..3).for_each(|server| trio.open(server));
        trio.wait_until(|trio| trio.spec.assignment.is_complete());
        trio.counts = Counts::default();
        trio
    }

    /// Hands the leadership to a server.
    pub(crate) fn hand_over(&mut self, to: usize) {
        let (at, id) = (self.leader(), self.servers[to].liveness.server());
        let begun =
            self.with(at, |replica, servers, context| replica.step_down(servers, context.now.mono, |it| it == id));
        assert_eq!(begun, Some(Ok(id)));
        self.wait_until(|trio| trio.leader() == to);
    }

    fn now(&self) -> Now {
        Now { wall: START + self.elapsed + self.clock_lead - self.clock_lag, mono: Moment::default() + self.elapsed }
    }

    fn open(&mut self, at: usize) {
        self.try_open(at).expect("the disk works");
    }

    pub(crate) fn try_open(&mut self, at: usize) -> Result<(), jetstream_replica::LocalFault> {
        let Server { disk, log, replica, log_trust, .. } = &mut self.servers[at];
        let keys =
            (at == 2).then(|| DirectoryKeys { cipher: Cipher::Aes, current: ServerKey::new("k"), previous: None });
        let (bytes_in_transit_max, check_interval) = (CREDIT * 4, Duration::from_secs(2));
        let settings = ReplicaSettings {
            raft: Arc::clone(&self.raft),
            is_encrypted: keys.is_some(),
            directory: StoreDirectory::new(Arc::new(disk.clone()), Path::new("/data"), keys),
            domain: None,
            block_len: Some(2000),
            cache_budget: None,
            snapshot_bytes: Some(3000),
            sync: SyncSettings {
                chunk_len: CHUNK_LEN,
                bytes_in_transit_max,
                check_interval,
                ..SyncSettings::default()
            },
        };
        let logs = log.states().into_iter().map(|state| log.load(state)).collect();
        let parts =
            ReplicaParts { settings: Arc::new(settings), spec: self.spec.clone(), log_trust, logs, contents: None };
        *replica = Some(StreamReplica::open(parts, &mut self.rng)?);
        Ok(())
    }

    pub(crate) fn cut_power(&mut self, at: usize) {
        let server = &mut self.servers[at];
        (server.disk, server.replica) = (server.disk.after_crash(CrashOutcome::Lost), None);
        server.log.cut_power(&mut self.rng);
    }

    pub(crate) fn stop(&mut self, at: usize) {
        self.with(at, |replica, _, context| replica.stop(context));
        self.servers[at].replica = None;
    }

    /// Ends a replica as a failed sync does. Its server stays.
    pub(crate) fn fail_log(&mut self, at: usize) {
        self.with(at, |replica, servers, context| {
            replica.handle_host(HostInput::LogFailed, servers, context.now.mono);
            let _ = replica.advance(servers, context);
            while replica.poll_output().is_some() {}
        });
    }

    pub(crate) fn start(&mut self, at: usize) {
        let (now, server) = (self.now(), &mut self.servers[at]);
        server.log.reopen();
        (server.log_trust, server.liveness) = start_log_trust(&server.disk, &server.log, now.wall, &mut self.rng);
        self.open(at);
    }

    pub(crate) fn with<T>(
        &mut self,
        at: usize,
        act: impl FnOnce(&mut StreamReplica, &Liveness, &mut StreamContext<'_>) -> T,
    ) -> Option<T> {
        let (now, mut outputs) = (self.now(), Outputs::default());
        let Server { replica, liveness, .. } = &mut self.servers[at];
        let context = &mut StreamContext {
            now,
            outputs: &mut outputs,
            rng: &mut self.rng,
            environment: &Clocks(self.clock_doubt),
        };
        let result = act(replica.as_mut()?, liveness, context);
        self.sent.extend(outputs.iter().map(|message| text(message.payload())));
        Some(result)
    }

    pub(crate) fn leader(&mut self) -> usize {
        let leads = |server: &Server| server.replica.as_ref().is_some_and(|it| it.role() == ReplicaRole::Leading);
        self.wait_until(|trio| trio.servers.iter().any(leads));
        self.servers.iter().position(leads).expect("one leads")
    }

    /// Acts on the leader, and lets everything happen that takes no time.
    pub(crate) fn lead<T>(&mut self, act: impl FnOnce(&mut StreamLeader, &mut StreamContext<'_>) -> T) -> T {
        let at = self.leader();
        let result = self.with(at, |replica, servers, context| {
            replica.propose_now();
            act(replica.leader(servers, context.now.mono).expect("it has a quorum"), context)
        });
        self.settle();
        result.expect("it runs")
    }

    /// Publishes messages, whose payloads begin with their numbers, one after another.
    pub(crate) fn publish(&mut self, count: u64) {
        for _ in 0..count {
            let at = self.leader();
            self.publish_at(at);
            self.settle();
        }
    }

    /// Lets a tick pass in which clients publish so many messages, if the leader accepts any. Returns whether it has.
    pub(crate) fn offer(&mut self, count: usize) -> bool {
        let at = self.leader();
        let is_accepted = self.with(at, |replica, servers, context| replica.is_accepting(servers, context.now.mono));
        (0..count).filter(|_| is_accepted == Some(true)).for_each(|_| self.publish_at(at));
        self.pass(TICK);
        is_accepted == Some(true)
    }

    /// Whether the last server has applied all that the first one has, but for its latest few entries.
    pub(crate) fn has_last_caught_up(&mut self) -> bool {
        let last_seq = |server: &Server| server.replica.as_ref()?.applied().map(|it| it.store().state().last_seq);
        last_seq(&self.servers[0]).zip(last_seq(&self.servers[2])).is_some_and(|(first, last)| last + 50 >= first)
    }

    pub(crate) fn publish_at(&mut self, at: usize) {
        self.published += 1;
        let (subject, payload) = (format!("s.{}", self.published % 7), payload(self.published));
        let (subject, payload) = (subject.as_bytes(), payload.as_bytes());
        let input = Input { kind: InputKind::Publish, subject, reply: b"r", headers: b"", payload };
        self.with(at, |replica, _, context| replica.handle(&input, context));
    }

    /// Returns the headers of a replica's response to a direct get.
    pub(crate) fn get(&mut self, at: usize, request: &str) -> String {
        let (subject, payload) = (b"$JS.API.DIRECT.GET.S", request.as_bytes());
        let input = Input { kind: InputKind::DirectGet, subject, reply: b"r", headers: b"", payload };
        let get = |replica: &mut StreamReplica, servers: &Liveness, context: &mut StreamContext<'_>| {
            assert!(replica.is_accepting(servers, context.now.mono));
            replica.handle(&input, context);
            context.outputs.iter().map(|message| text(message.headers())).collect()
        };
        self.with(at, get).expect("it runs")
    }

    pub(crate) fn is_current_follower(&self, at: usize) -> bool {
        let role = self.servers[at].replica.as_ref().map(StreamReplica::role);
        role == Some(jetstream_replica::ReplicaRole::Following { is_current: true })
    }

    pub(crate) fn applied(&mut self, at: usize) -> &mut Applied {
        self.servers[at].replica.as_mut().and_then(StreamReplica::applied_mut).expect("its files are open")
    }

    pub(crate) fn status(&mut self, at: usize) -> SyncStatus {
        self.with(at, |replica, servers, context| replica.status(servers, context.now.mono).sync).expect("it runs")
    }

    pub(crate) fn last_copy_check(&mut self, at: usize) -> Option<Progress> {
        self.with(at, |replica, servers, context| replica.status(servers, context.now.mono).last_copy_check)?
    }

    /// The file of a block.
    pub(crate) fn block(number: u64) -> PathBuf {
        PathBuf::from(format!("/data/jetstream/A/streams/S/msgs/{number}.blk"))
    }

    /// Waits until all three are voters with the same digest. Returns what the first one holds, which all must hold.
    pub(crate) fn wait_until_equal(&mut self) -> Picture {
        self.wait_until(|trio| {
            let digest = |server: &Server| {
                let replica = server.replica.as_ref()?;
                let members = replica.local_peer()?.group()?.membership();
                let is_whole =
                    members.members.len() == 3 && Some(members) == trio.spec.assignment.reported_membership();
                let applied = replica.applied().filter(|it| is_whole && !it.store().has_damaged_blocks())?;
                Some((applied.digest().hash, applied.digest().state?))
            };
            trio.servers.iter().all(|server| digest(server).is_some() && digest(server) == digest(&trio.servers[0]))
        });
        let picture = Picture::with_losses(self.applied(0));
        (1..3).for_each(|at| assert_eq!(Picture::with_losses(self.applied(at)), picture, "server {at}"));
        picture
    }

    #[track_caller]
    pub(crate) fn wait_until(&mut self, is_done: impl Fn(&mut Self) -> bool) {
        let end = self.elapsed + Duration::from_secs(30);
        while !is_done(self) {
            assert!(self.elapsed < end, "it did not happen within 30 s: {:?}", self.counts);
            self.pass(TICK);
        }
    }

    /// Lets time pass while all processes are paused.
    pub(crate) fn pause(&mut self, span: Duration) {
        self.elapsed += span;
    }

    /// Lets time pass, with server heartbeats and maintenance.
    pub(crate) fn pass(&mut self, span: Duration) {
        for _ in 0..span.as_millis() / TICK.as_millis() {
            self.elapsed += TICK;
            let now = self.now();
            for (from, to) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
                let Ok([sender, receiver]) = self.servers.get_disjoint_mut([from, to]) else { continue };
                let mut changes = Vec::from_iter(receiver.liveness.handle_deadline(now.mono));
                if sender.replica.is_some() {
                    let (id, incarnation) = (sender.liveness.server(), receiver.liveness.incarnation());
                    let heartbeat = sender.liveness.heartbeat(receiver.liveness.server(), incarnation, 0, Bytes::new());
                    let change = receiver.liveness.handle_heartbeat(id, &heartbeat);
                    changes.extend(change.into_iter().chain(change.map(|_| ServerChange::Connected(id))));
                    changes.extend(receiver.liveness.handle_traffic(id, now.mono));
                } else if !receiver.liveness.is_heard(sender.liveness.server(), now.mono) {
                    // The others find out after a second that it has ended, so a quick restart goes unnoticed.
                    changes.extend(receiver.liveness.handle_refused(sender.liveness.server()));
                }
                self.queue.extend(changes.into_iter().map(|change| (to, HostInput::Server(change))));
            }
            for replica in self.servers.iter_mut().filter_map(|server| server.replica.as_mut()) {
                while replica.maintain(now) == Maintenance::More {}
            }
            self.ease_jam();
            self.settle();
        }
    }

    /// Lets through what the narrow link carries in a tick.
    fn ease_jam(&mut self) {
        let (waiting, used) = &mut self.jam;
        let room = self.narrow_link.unwrap_or(usize::MAX);
        *used = used.saturating_sub(room);
        while let Some(input) = waiting.pop_front_if(|_| *used < room) {
            if let HostInput::Control(_, bytes) = &input {
                *used += bytes.len();
            } else if let HostInput::Message(_, Message::Raft(RaftMessage { body: Body::Append { entries, .. }, .. })) =
                &input
            {
                let len = |entry: &Entry| if let Payload::Data(data) = &entry.payload { data.len() } else { 0 };
                *used += entries.iter().map(len).sum::<usize>();
            }
            self.queue.push_back((2, input));
        }
    }

    pub(crate) fn send(&mut self, to: usize, input: HostInput) {
        if to == 2 && (self.narrow_link.is_some() || !self.jam.0.is_empty()) {
            self.jam.0.push_back(input);
        } else {
            self.queue.push_back((to, input));
        }
    }

    fn settle(&mut self) {
        (0..3).for_each(|at| self.advance(at));
        while let Some((at, input)) = self.queue.pop_front() {
            self.with(at, |replica, servers, context| replica.handle_host(input, servers, context.now.mono));
            self.advance(at);
        }
    }

    fn advance(&mut self, at: usize) {
        while let Some(delivered) = self.with(at, StreamReplica::advance) {
            let mut has_more = delivered == Delivered::More;
            while let Some(output) = self.with(at, |replica, _, _| replica.poll_output()).flatten() {
                has_more = true;
                self.perform(at, output);
            }
            if !has_more {
                let now = self.now();
                let deadline = self.with(at, |replica, _, _| replica.next_deadline(now)).flatten();
                assert!(
                    deadline.is_none_or(|deadline| deadline >= now.wall),
                    "a deadline has passed without an effect"
                );
                return;
            }
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the other outputs are for clients and the meta group")]
    fn perform(&mut self, at: usize, output: ReplicaOutput) {
        match output {
            ReplicaOutput::Host(effect) => self.perform_effect(at, effect),
            ReplicaOutput::Work(work) => {
                _ = self.with(at, |replica, _, context| replica.handle_done(work.run(), context.now.mono))
            }
            ReplicaOutput::CommittedMembership(reported) => {
                Arc::make_mut(&mut self.spec.assignment).apply_reported(reported);
                let replicas = self.servers.iter_mut().filter_map(|server| server.replica.as_mut());
                replicas.for_each(|replica| replica.handle_spec(self.spec.clone()));
            }
            ReplicaOutput::Standalone(stream) => self.standalone_msgs = Some(stream.state(false).messages),
            ReplicaOutput::EraseLog(urgency) => {
                self.counts.log_erasures[at] += 1;
                self.counts.urgency = self.counts.urgency.max(Some(urgency));
            }
            other => assert!(!matches!(other, ReplicaOutput::Failed(_)), "server {at}: {other:?}"),
        }
    }

    fn perform_effect(&mut self, at: usize, effect: HostEffect) {
        let ids = [0, 1, 2].map(|at| self.servers[at].liveness.server());
        let slot = |id| ids.iter().position(|known| *known == id).expect("one of the three");
        let Server { log, log_trust, .. } = &mut self.servers[at];
        match effect {
            HostEffect::Send(to, message) => {
                let is_confirmation = matches!(message, Message::Raft(RaftMessage { body: Body::Appended { .. }, .. }));
                let input = HostInput::Message(ids[at], message);
                match self.late_responses.as_mut().filter(|_| at == 2 && is_confirmation) {
                    Some(late) => late.push(input),
                    None => self.send(slot(to), input),
                }
            }
            HostEffect::Control(to, _, bytes) => {
                match RepairMessage::decode(&bytes) {
                    Ok(RepairMessage::RepairResponse(..)) if self.drops_supplies => return,
                    Ok(RepairMessage::DeletedResponse(_, deleted)) => {
                        self.counts.continued_lists += u64::from(deleted.next > 0)
                    }
                    Ok(_) | Err(_) => {}
                }
                self.observe((at, slot(to)), &bytes);
                self.send(slot(to), HostInput::Control(ids[at], bytes));
            }
            HostEffect::Report(..) => {}
            HostEffect::Log(change) => {
                assert_eq!(self.spec.config.storage, StorageType::File);
                log.write(std::slice::from_ref(&change)).expect("the log works");
                if let LogChange::Write(write) = change {
                    self.queue.push_back((at, HostInput::Written(write.state.identity.peer, write.number)));
                }
            }
            HostEffect::Read(read) => {
                let entries = log.read(&read);
                self.queue.push_back((at, HostInput::Read(read, entries)));
            }
            HostEffect::Announce(leadership) => {
                let leaders = Arc::new(Leaders { is_complete: false, groups: vec![leadership] });
                let others = (0..3).filter(|other| *other != at);
                self.queue.extend(others.map(|other| (other, HostInput::Leaders(ids[at], leaders.clone()))));
            }
            HostEffect::Record(trust_record) => {
                self.counts.distrusts[at] += u64::from(matches!(trust_record, TrustRecord::Untrusted(..)));
                log_trust.record(&[trust_record]).expect("the disk works");
            }
        }
    }

    fn observe(&mut self, (from, to): (usize, usize), control: &[u8]) {
        let (counts, Ok(RepairMessage::Transfer(_, step))) = (&mut self.counts, RepairMessage::decode(control)) else {
            return;
        };
        match step {
            Step::Accept => counts.transfer = (0, 0),
            Step::Credit(bytes) => counts.transfer.1 = bytes,
            Step::Fetched => counts.fetched += 1,
            Step::Data(chunk) => {
                assert!(chunk.bytes.len() <= CHUNK_LEN);
                counts.transfer.0 += chunk.bytes.len() as u64;
                counts.in_transit_max = counts.in_transit_max.max(counts.transfer.0.saturating_sub(counts.transfer.1));
                counts.block_bytes += if chunk.part == 0 { 0 } else { chunk.bytes.len() as u64 };
                if self.cut_at.take_if(|bytes| counts.block_bytes >= *bytes).is_some() {
                    self.cut_power(to);
                }
                (0..self.load).for_each(|_| self.publish_at(from));
            }
            Step::Offer { .. } | Step::Refuse | Step::Cancel | Step::Want { .. } => {}
        }
    }
}

/// The payload of the message with this number.
pub(crate) fn payload(number: u64) -> String {
    format!("<{number}>{}", "payload ".repeat(8))
}

/// An account in which everybody listens, with a doubt about the time.
struct Clocks(Option<Duration>);

impl jetstream::Environment for Clocks {
    fn has_interest(&self, _subject: &[u8]) -> bool {
        true
    }

    fn pressure(&self, _subject: &[u8]) -> u8 {
        0
    }

    fn clock_doubt(&self) -> Option<Duration> {
        self.0
    }
}
