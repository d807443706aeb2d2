//! A simulated server: the caller of this crate. Its replicated state is a list of numbers.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::sync::Arc;

use bytes::{Buf, Bytes};
use clock::{Moment, Rng, Timestamp};
use disk::SimDisk;

use super::world::{Event, MS, STREAM, Storage, World};
use crate::{
    Assignment, GroupId, GroupStatus, HEARTBEAT_INTERVAL, Item, Leaders, Liveness, LocalPeer, LogChange, LogIndex,
    LogPoint, LogRead, LogTrust, Member, MemoryLog, Message, Meter, Output, Payload, RaftContext, RaftGroup, RaftLog,
    RaftSnapshot, ReadId, Recovered, Refusal, Retention, ServerChange, ServerId, Settings, Start, Store, TrustRecord,
};

/// A snapshot with its data.
pub(super) type Checkpoint = (RaftSnapshot, Vec<u64>);

/// What survives a restart.
pub(super) struct Files {
    pub(super) log: MemoryLog,
    pub(super) log_trust: Arc<SimDisk>,
    pub(super) snapshot: Option<Checkpoint>,
    /// Content that no snapshot describes.
    pub(super) unsnapshotted: Option<Vec<u64>>,
}

impl Files {
    pub(super) fn empty() -> Self {
        Self { log: MemoryLog::simulated(), log_trust: Arc::new(SimDisk::new(0)), snapshot: None, unsnapshotted: None }
    }
}

pub(super) struct Server {
    pub(super) id: ServerId,
    /// Changes when the process starts or ends.
    pub(super) run: u64,
    pub(super) machine_boot: u64,
    pub(super) files: Files,
    /// An older copy of the files.
    pub(super) image: Option<Files>,
    pub(super) is_disk_slow: bool,
    /// Whether it drops the entries with messages that a leader sends.
    pub(super) is_disk_full: bool,
    /// What each operation of its disk takes longer.
    pub(super) disk_stall: u64,
    pub(super) process: Option<Process>,
    /// Nanoseconds of its clock in a true microsecond.
    pace: u64,
}

pub(super) struct Process {
    pub(super) settings: Arc<Settings>,
    pub(super) log_trust: LogTrust,
    pub(super) liveness: Liveness,
    pub(super) local_peer: Option<LocalPeer>,
    pub(super) values: Vec<u64>,
    /// Inputs that wait for the end of a pause.
    pub(super) paused: Option<Vec<Input>>,
    pub(super) writing: Vec<LogChange>,
    /// The group in the last query.
    pub(super) queried: GroupId,
    queued: Vec<LogChange>,
    serving: Option<Serving>,
    fetched: Option<Checkpoint>,
    making: Option<Checkpoint>,
    pub(super) assignment_number: u64,
    heartbeat_due: Moment,
    wake_due: Option<Moment>,
}

/// What a leader holds for its clients.
struct Serving {
    assigned: u64,
    /// Accepted messages that are not proposed yet.
    round: Vec<u8>,
    proposed: VecDeque<LogPoint>,
    /// The length of the list that each read must see.
    reads: BTreeMap<ReadId, usize>,
}

#[derive(Debug)]
pub(super) enum Input {
    Wake,
    Items(usize, u64, Vec<Item>),
    Connected(usize),
    Refused(ServerId),
    Server(ServerChange),
    Assignment(u64, Arc<Assignment>),
    Written,
    ReadDone(LogRead),
    SnapshotMade(RaftSnapshot),
    Transfer(Member, LogIndex),
    Write,
    Read,
    StepDown,
}

/// Applies an entry: pairs of a sequence and a value.
pub(super) fn apply(values: &mut Vec<u64>, mut data: &[u8]) {
    while data.has_remaining() {
        assert_eq!(data.get_u64(), values.len() as u64 + 1, "a sequence is skipped or assigned twice");
        values.push(data.get_u64());
    }
}

impl Server {
    pub(super) fn new(rng: &mut Rng) -> Self {
        let (files, pace) = (Files::empty(), 980 + rng.below(40));
        Self {
            id: ServerId(0),
            run: 0,
            machine_boot: 0,
            files,
            image: None,
            is_disk_slow: false,
            is_disk_full: false,
            disk_stall: 0,
            process: None,
            pace,
        }
    }

    pub(super) fn is_running(&self) -> bool {
        self.process.as_ref().is_some_and(|process| process.paused.is_none())
    }

    pub(super) fn is_serving(&self) -> bool {
        self.process.as_ref().is_some_and(|process| process.serving.is_some())
    }

    pub(super) fn local_peer(&self) -> Option<&LocalPeer> {
        self.process.as_ref()?.local_peer.as_ref()
    }

    pub(super) fn group(&self) -> Option<&RaftGroup> {
        self.local_peer()?.group()
    }

    pub(super) fn status(&self, now: u64) -> Option<GroupStatus> {
        Some(self.group()?.status(RaftContext { now: self.clock(now), servers: &self.process.as_ref()?.liveness }))
    }

    pub(super) fn clock(&self, now: u64) -> Moment {
        Moment::from_nanos(now * self.pace)
    }
}

impl World {
    pub(super) fn process(&mut self, slot: usize) -> &mut Process {
        self.servers[slot].process.as_mut().expect("the server runs")
    }

    /// Calls the local peer, if it has started.
    pub(super) fn with<T>(
        &mut self,
        slot: usize,
        call: impl FnOnce(&mut LocalPeer, RaftContext<'_>) -> T,
    ) -> Option<T> {
        let now = self.servers[slot].clock(self.now);
        let Process { local_peer, liveness, .. } = self.servers[slot].process.as_mut()?;
        Some(call(local_peer.as_mut()?, RaftContext { now, servers: liveness }))
    }

    fn with_group<T>(&mut self, slot: usize, call: impl FnOnce(&mut RaftGroup, RaftContext<'_>) -> T) -> Option<T> {
        self.with(slot, |local_peer, context| Some(call(local_peer.group_mut()?, context))).flatten()
    }

    pub(super) fn start(&mut self, slot: usize) {
        let (profile, server) = (self.profile, &mut self.servers[slot]);
        if server.process.is_some() {
            return;
        }
        let settings = Settings {
            syncs_entries: profile.storage != Storage::Lazy,
            append_bytes_max: 400,
            window_bytes_max: profile.window_bytes,
            budget: Meter::new(3000),
            lag_bytes_max: profile.lag_bytes,
            catch_up_bytes_max: 8000,
            ..Settings::default()
        };
        let (time, now) = (Timestamp::from_nanos(self.now as i64), server.clock(self.now));
        let start = Start { time, syncs_entries: settings.syncs_entries, machine_boot: server.machine_boot };
        let files = &server.files;
        files.log.reopen();
        let log_trust =
            LogTrust::start(files.log_trust.clone(), Path::new("/raft"), &files.log, start, &mut self.rng).unwrap();
        let old = std::mem::replace(&mut server.id, log_trust.server());
        server.run += 1;
        server.process = Some(Process {
            settings: Arc::new(settings),
            liveness: Liveness::new(log_trust.server(), log_trust.incarnation(), now),
            log_trust,
            local_peer: None,
            values: Vec::new(),
            paused: None,
            writing: Vec::new(),
            queried: GroupId(0),
            queued: Vec::new(),
            serving: None,
            fetched: None,
            making: None,
            assignment_number: 0,
            heartbeat_due: now,
            wake_due: None,
        });
        let new = server.id;
        self.log_line(format_args!("s{slot} starts as {new}"));
        if old != new && self.assignment.is_some() {
            self.change_assignment(|assignment| assignment.replace_server(old, new));
        }
        self.connect_all(slot);
        self.input(slot, Input::Wake);
    }

    pub(super) fn resume(&mut self, slot: usize) {
        if let Some(inputs) = self.servers[slot].process.as_mut().and_then(|process| process.paused.take()) {
            self.log_line(format_args!("s{slot} resumes"));
            inputs.into_iter().for_each(|input| self.input(slot, input));
            self.connect_all(slot);
        }
    }

    pub(super) fn input(&mut self, slot: usize, input: Input) {
        let Some(process) = &mut self.servers[slot].process else { return };
        if let Some(waiting) = &mut process.paused {
            return waiting.push(input);
        }
        match input {
            Input::Wake => self.wake(slot),
            Input::Items(from, connection, items) if self.links[from][slot].connection == connection => {
                // A server heartbeat concerns no group, unless it changes what is known of its server.
                if !items.into_iter().fold(false, |concerns, item| self.receive(slot, from, item) | concerns) {
                    return;
                }
            }
            Input::Items(..) => {}
            Input::Connected(other) => {
                self.heartbeat(slot, other);
                let groups = self.servers[slot].group().and_then(RaftGroup::leadership).into_iter().collect();
                let id = self.servers[other].id;
                self.send(slot, id, Item::Leaders(Leaders { is_complete: true, groups }));
                self.tell(slot, Some(ServerChange::Connected(id)));
            }
            Input::Refused(server) => {
                let change = process.liveness.handle_refused(server);
                self.tell(slot, change);
            }
            Input::Server(change) => _ = self.tell(slot, Some(change)),
            Input::Assignment(number, assignment) if number >= process.assignment_number => {
                process.assignment_number = number;
                self.with(slot, |local_peer, _| local_peer.handle_assignment(assignment));
            }
            Input::Assignment(..) => {}
            Input::Written => self.finish_write(slot),
            Input::ReadDone(read) => {
                let entries = self.servers[slot].files.log.read(&read);
                self.with(slot, |local_peer, _| local_peer.handle_read(&read, entries));
            }
            Input::SnapshotMade(snapshot) => {
                if let Some(made) = process.making.take_if(|(making, _)| *making == snapshot) {
                    (self.servers[slot].files.snapshot, self.servers[slot].files.unsnapshotted) = (Some(made), None);
                    let retention = if self.one_in(5) { Retention::Nothing } else { Retention::ForMembers };
                    self.with(slot, |local_peer, _| local_peer.handle_snapshot_durable(&snapshot, retention));
                }
            }
            Input::Transfer(to, index_min) => self.transfer(slot, to, index_min),
            Input::Write => self.accept(slot),
            Input::Read => {
                let length = self.oracle.acknowledged.len();
                if let Some(Ok(read)) = self.with_group(slot, |group, _| group.request_read()) {
                    self.process(slot)
                        .serving
                        .as_mut()
                        .expect("only a serving leader reads")
                        .reads
                        .insert(read, length);
                }
            }
            Input::StepDown => _ = self.with_group(slot, |group, context| group.transfer_leadership(context, |_| true)),
        }
        self.drain(slot);
    }

    fn tell(&mut self, slot: usize, change: Option<ServerChange>) -> bool {
        change.is_some_and(|change| {
            self.log_line(format_args!("s{slot} {change:?}"));
            // Amid faults, the lost server has at times led so many other groups that this one must be patient.
            if matches!(change, ServerChange::Offline(_))
                && self.chaos.contains(&self.now)
                && self.now.is_multiple_of(3)
            {
                let now = self.servers[slot].clock(self.now);
                self.process(slot).liveness.expect_elections(1500, now);
            }
            self.with(slot, |local_peer, _| local_peer.handle_server(change)).is_some()
        })
    }

    fn heartbeat(&mut self, slot: usize, to: usize) {
        let (server, other) = (&self.servers[slot], &self.servers[to]);
        if let (Some(own), Some(its)) = (&server.process, &other.process) {
            let heartbeat = own.liveness.heartbeat(
                other.id,
                its.log_trust.incarnation(),
                server.files.log.synced_position(),
                Bytes::new(),
            );
            self.send(slot, other.id, Item::ServerHeartbeat(heartbeat));
        }
    }

    fn wake(&mut self, slot: usize) {
        let now = self.servers[slot].clock(self.now);
        let process = self.process(slot);
        process.wake_due.take_if(|due| *due <= now);
        if now >= process.heartbeat_due {
            process.heartbeat_due = now + HEARTBEAT_INTERVAL;
            (0..self.servers.len()).filter(|other| *other != slot).for_each(|other| self.heartbeat(slot, other));
        }
        while let Some(change) = self.process(slot).liveness.handle_deadline(now) {
            self.tell(slot, Some(change));
        }
    }

    /// Returns whether the local peer may have outputs.
    fn receive(&mut self, slot: usize, from: usize, item: Item) -> bool {
        let (sender, now) = (self.servers[from].id, self.servers[slot].clock(self.now));
        let mut concerns = self.process(slot).local_peer.is_none();
        if let Item::ServerHeartbeat(heartbeat) = &item {
            let Process { log_trust, liveness, local_peer, .. } = self.process(slot);
            let change = liveness.handle_heartbeat(sender, heartbeat);
            if log_trust.handle_heartbeat(heartbeat).unwrap() {
                local_peer.iter_mut().for_each(|local_peer| local_peer.handle_log_trust(log_trust));
                concerns = true;
            }
            concerns |= self.tell(slot, change);
        }
        let change = self.process(slot).liveness.handle_traffic(sender, now);
        concerns |= self.tell(slot, change);
        match item {
            Item::ServerHeartbeat(_) | Item::Hello(_) | Item::Control(..) => return concerns,
            Item::Leaders(leaders) => _ = self.with(slot, |local_peer, _| local_peer.handle_leaders(sender, &leaders)),
            Item::Message(_, Message::Raft(message)) => self.receive_raft(slot, sender, message),
            Item::Message(_, message) => {
                if let Message::Query { group, .. } = message {
                    self.process(slot).queried = group;
                }
                self.with(slot, |local_peer, context| local_peer.handle_message(context, sender, message));
            }
            Item::Report(_, report) => {
                if let Some((_, quorum_recovery)) = self.quorum_recovery.as_mut().filter(|(host, _)| *host == slot) {
                    quorum_recovery.handle_report(Moment::from_nanos(self.now * 1000), sender, report);
                    self.drain_recovery();
                }
            }
        }
        true
    }

    fn start_local_peer(&mut self, slot: usize) {
        let (now, others) = (self.servers[slot].clock(self.now), self.servers.len() - 1);
        let Server { files, process: Some(process), .. } = &mut self.servers[slot] else { return };
        if process.local_peer.is_some() || !process.liveness.may_start_groups(others, now) {
            return;
        }
        let Some(assignment) = self.assignment.clone() else { return };
        let store = match &files.snapshot {
            Some((snapshot, values)) => {
                process.values = values.clone();
                Store::WithSnapshot(snapshot.clone())
            }
            None => files.unsnapshotted.as_ref().map_or(Store::Empty, |values| {
                process.values = values.clone();
                Store::WithoutSnapshot
            }),
        };
        let recovered =
            Recovered { store, logs: files.log.states().into_iter().map(|it| files.log.load(it)).collect() };
        let local_peer =
            LocalPeer::new(process.settings.clone(), &process.log_trust, assignment, recovered, &mut self.rng);
        (process.local_peer, process.assignment_number) = (Some(local_peer), self.assignment_number);
    }

    /// Performs all outputs, and sets the timer.
    pub(super) fn drain(&mut self, slot: usize) {
        self.start_local_peer(slot);
        self.with_group(slot, |group, context| group.review_disks(0, context));
        while let Some(output) = self.with(slot, LocalPeer::poll_output).flatten() {
            self.log_line(format_args!("s{slot} {output:?}"));
            self.check_output(slot, &output);
            self.perform(slot, output);
        }
        let server = &self.servers[slot];
        let Some(process) = &server.process else { return };
        let (now, pace) = (server.clock(self.now), server.pace);
        let deadline = server.local_peer().and_then(LocalPeer::next_deadline);
        assert!(deadline.is_none_or(|deadline| deadline > now), "a deadline has passed without an effect");
        let due =
            [deadline, process.liveness.next_deadline()].into_iter().flatten().fold(process.heartbeat_due, Moment::min);
        if process.wake_due.is_none_or(|scheduled| due < scheduled) {
            self.process(slot).wake_due = Some(due);
            self.schedule_input(slot, due.nanos().div_ceil(pace).saturating_sub(self.now), Input::Wake);
        }
        if self.servers[slot].group().is_some_and(|group| group.bytes_since_snapshot() > self.profile.snapshot_bytes) {
            self.make_own_snapshot(slot);
        }
    }

    fn perform(&mut self, slot: usize, output: Output) {
        match output {
            Output::Send(to, message) => self.send(slot, to, Item::Message(STREAM, message)),
            Output::Report(to, report) => {
                if report.is_closed && self.one_in(8) {
                    self.schedule(5 * MS, Event::Ambush(slot));
                }
                self.send(slot, to, Item::Report(STREAM, report));
            }
            Output::Log(change) => self.queue_write(slot, change),
            Output::Read(read) => {
                self.count("old entries read");
                let delay = self.disk_delay(slot);
                self.schedule_input(slot, delay, Input::ReadDone(read));
            }
            Output::Apply(point, data) => self.apply(slot, point, &data),
            Output::ReadReady(read) => {
                let process = self.process(slot);
                let length = process.serving.as_mut().and_then(|it| it.reads.remove(&read)).expect("the read is open");
                assert!(process.values.len() >= length, "a stale read");
                self.count("read");
            }
            Output::Serving(is_serving) => {
                let process = self.process(slot);
                let assigned = process.values.len() as u64;
                process.serving = is_serving.then(|| Serving {
                    assigned,
                    round: Vec::new(),
                    proposed: VecDeque::new(),
                    reads: BTreeMap::new(),
                });
            }
            Output::Announce(leadership) if leadership.leads || !self.profile.loses_resignations => {
                for other in (0..self.servers.len()).filter(|other| *other != slot) {
                    let leaders = Leaders { is_complete: false, groups: vec![leadership] };
                    self.send(slot, self.servers[other].id, Item::Leaders(leaders));
                }
            }
            Output::Announce(_) => {}
            Output::CommittedMembership(reported) => {
                let delay = self.between(MS, 30 * MS);
                if !self.chaos.contains(&self.now) || !self.one_in(5) {
                    self.schedule(delay, Event::CommittedMembership(reported));
                }
            }
            Output::SendSnapshot { to, index_min } => {
                let delay = self.between(MS, 200 * MS);
                self.schedule_input(slot, delay, Input::Transfer(to, index_min));
            }
            Output::InstallSnapshot(snapshot) => {
                self.count("mark installed");
                let process = self.process(slot);
                let fetched =
                    process.fetched.take().filter(|(fetched, _)| *fetched == snapshot).expect("the data goes first");
                (process.values, process.making) = (fetched.1.clone(), None);
                (self.servers[slot].files.snapshot, self.servers[slot].files.unsnapshotted) = (Some(fetched), None);
            }
            Output::TakeSnapshot(snapshot) => self.make_snapshot(slot, snapshot),
            Output::Record(trust_record) => {
                self.count(if matches!(trust_record, TrustRecord::Closed(..)) { "closed" } else { "doubt" });
                self.process(slot).log_trust.record(&[trust_record]).unwrap();
            }
            Output::SetAside => unreachable!("no meta group is rescued here"),
            Output::Delete => {
                self.count("replica deleted");
                let process = self.process(slot);
                (process.values, process.making) = (Vec::new(), None);
                (self.servers[slot].files.snapshot, self.servers[slot].files.unsnapshotted) = (None, None);
            }
        }
    }

    fn accept(&mut self, slot: usize) {
        if self.with_group(slot, |group, context| group.check_accepting(context)) == Some(Ok(())) {
            let value = self.rng.next_u64();
            let serving = self.process(slot).serving.as_mut().expect("only a serving leader accepts");
            serving.assigned += 1;
            serving.round.extend([serving.assigned, value].into_iter().flat_map(u64::to_be_bytes));
            self.propose_round(slot);
        }
    }

    fn propose_round(&mut self, slot: usize) {
        let Process { serving: Some(serving), local_peer: Some(local_peer), .. } = self.process(slot) else { return };
        let Some(group) = local_peer.group_mut() else { return };
        if !serving.round.is_empty() && serving.proposed.len() < 2 {
            match group.propose(std::mem::take(&mut serving.round).into()) {
                Ok(point) => serving.proposed.push_back(point),
                Err(refusal) => assert_eq!(refusal, Refusal::NotLeader, "accepted messages are dropped"),
            }
        }
    }

    fn apply(&mut self, slot: usize, point: LogPoint, data: &[u8]) {
        let server = &mut self.servers[slot];
        let group = server.group().map(|group| group.identity().group);
        let process = server.process.as_mut().expect("the server runs");
        apply(&mut process.values, data);
        let Some(group) = group else { return };
        self.oracle.check_applied(group, point, &process.values);
        if let Some(serving) = &mut process.serving {
            assert_eq!(serving.proposed.pop_front(), Some(point), "a serving leader applies only its own entries");
            self.oracle.acknowledge((group, point.term), &process.values);
            self.count("acknowledged");
            self.propose_round(slot);
        }
    }

    fn disk_delay(&mut self, slot: usize) -> u64 {
        let Server { is_disk_slow, disk_stall, .. } = self.servers[slot];
        disk_stall + if is_disk_slow { self.between(20 * MS, 400 * MS) } else { self.between(200, 4 * MS) }
    }

    fn queue_write(&mut self, slot: usize, change: LogChange) {
        if let LogChange::Write(write) = &change
            && self.servers[slot].group().is_some_and(|group| group.leadership().is_some())
            && let Some(Payload::Membership(membership)) = write.entries.last().map(|entry| &entry.payload)
        {
            self.count(if membership.is_joint() { "joint change" } else { "other change" });
            if self.one_in(8) {
                let delay = self.between(0, 15 * MS);
                self.schedule(delay, Event::Ambush(slot));
            }
        }
        self.process(slot).queued.push(change);
        self.begin_write(slot);
    }

    fn begin_write(&mut self, slot: usize) {
        let process = self.process(slot);
        if process.writing.is_empty() && !process.queued.is_empty() {
            process.writing = std::mem::take(&mut process.queued);
            let delay = self.disk_delay(slot);
            self.schedule_input(slot, delay, Input::Written);
        }
    }

    fn finish_write(&mut self, slot: usize) {
        let batch = std::mem::take(&mut self.process(slot).writing);
        if self.servers[slot].files.log.write(&batch).is_err() {
            self.count("failed sync");
            return self.kill(slot);
        }
        for change in batch {
            if let LogChange::Write(write) = change {
                self.with(slot, |local_peer, _| local_peer.handle_written(write.state.identity.peer, write.number));
            }
        }
        self.begin_write(slot);
    }

    fn make_own_snapshot(&mut self, slot: usize) {
        if self.process(slot).making.is_none()
            && let Some(snapshot) = self.servers[slot].group().and_then(RaftGroup::snapshot)
        {
            self.make_snapshot(slot, snapshot);
        }
    }

    fn make_snapshot(&mut self, slot: usize, snapshot: RaftSnapshot) {
        let process = self.process(slot);
        process.making = Some((snapshot.clone(), process.values.clone()));
        let delay = self.disk_delay(slot) + self.between(0, 60 * MS);
        self.schedule_input(slot, delay, Input::SnapshotMade(snapshot));
    }

    fn transfer(&mut self, slot: usize, to: Member, index_min: LogIndex) {
        let Some(leadership) = self.servers[slot].group().and_then(RaftGroup::leadership) else { return };
        let fits = |(snapshot, _): &Checkpoint| snapshot.group == leadership.group && snapshot.point.index >= index_min;
        let Some(checkpoint) = self.servers[slot].files.snapshot.clone().filter(fits) else {
            self.make_own_snapshot(slot);
            return self.schedule_input(slot, 50 * MS, Input::Transfer(to, index_min));
        };
        let receiver = self.slot_of(to.server).filter(|&other| {
            let server = &self.servers[other];
            self.can_talk(slot, other)
                && server.is_running()
                && server.group().is_some_and(|it| it.identity().peer == to.peer)
        });
        let snapshot = receiver.map(|receiver| {
            self.process(receiver).fetched = Some(checkpoint.clone());
            self.with_group(receiver, |group, _| group.handle_snapshot_fetched(checkpoint.0.clone()));
            checkpoint.0
        });
        self.with_group(slot, |group, context| group.handle_snapshot_sent(context, to.peer, snapshot));
    }
}
