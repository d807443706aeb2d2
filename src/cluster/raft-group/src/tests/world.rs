//! Virtual time, the queue of events, the meta log and the clients.
//!
//! The meta log is a reliable service here. Its decisions reach each server late, and its quorum recovery uses the links.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use clock::{Moment, Rng};

use super::network::Link;
use super::oracle::Oracle;
use super::server::{Input, Server};
use crate::{
    Assignment, BootstrapServer, CommittedMembership, GroupId, Item, QuorumRecovery, RecoveryOutput, ServerId, StreamId,
};

pub(super) const STREAM: StreamId = StreamId(7);

/// Times are microseconds.
pub(super) const MS: u64 = 1000;

/// How a stream is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Storage {
    Synced,
    Lazy,
    Memory,
}

/// What a seed has chosen for its whole run.
#[derive(Clone, Copy, Debug)]
pub(super) struct Profile {
    pub(super) storage: Storage,
    pub(super) loses_data: bool,
    pub(super) loses_resignations: bool,
    pub(super) snapshot_bytes: u64,
    pub(super) window_bytes: u64,
    pub(super) lag_bytes: u64,
}

#[derive(Debug)]
pub(super) enum Event {
    /// For one run of a server.
    Input(usize, u64, Input),
    Start(usize),
    Resume(usize),
    Connect(usize, usize),
    Arrive {
        from: usize,
        to: usize,
        connection: u64,
        frame: Bytes,
    },
    CommittedMembership(CommittedMembership),
    Bootstrap(Arc<Assignment>, BootstrapServer),
    QuorumRecovery,
    Client,
    /// A fault in the middle of a change of members, or of a closing.
    Ambush(usize),
}

pub(super) struct World {
    pub(super) rng: Rng,
    pub(super) now: u64,
    pub(super) profile: Profile,
    pub(super) servers: Vec<Server>,
    /// By sender and receiver.
    pub(super) links: Vec<Vec<Link>>,
    pub(super) assignment: Option<Arc<Assignment>>,
    pub(super) assignment_number: u64,
    /// The quorum recovery, and the server on which it runs.
    pub(super) quorum_recovery: Option<(usize, QuorumRecovery)>,
    pub(super) oracle: Oracle,
    /// Servers that were neither desired nor reported as members at some time.
    pub(super) released: BTreeSet<ServerId>,
    /// The longest time between two requests; `None` while the clients rest.
    pub(super) load: Option<u64>,
    /// Faults happen only in this span.
    pub(super) chaos: std::ops::Range<u64>,
    pub(super) counts: BTreeMap<&'static str, u64>,
    /// A hash of the time of every event and of every byte sent.
    pub(super) trace: u64,
    is_verbose: bool,
    has_client: bool,
    events: BTreeMap<(u64, u64), Event>,
    scheduled: u64,
}

impl World {
    pub(super) fn new(mut rng: Rng, profile: Profile, size: usize, is_verbose: bool) -> Self {
        Self {
            servers: (0..size).map(|_| Server::new(&mut rng)).collect(),
            links: (0..size).map(|_| (0..size).map(|_| Link::default()).collect()).collect(),
            rng,
            now: 0,
            profile,
            assignment: None,
            assignment_number: 0,
            quorum_recovery: None,
            oracle: Oracle::default(),
            released: BTreeSet::new(),
            load: None,
            chaos: 0..0,
            counts: BTreeMap::new(),
            trace: 0,
            is_verbose,
            has_client: false,
            events: BTreeMap::new(),
            scheduled: 0,
        }
    }

    pub(super) fn log_line(&self, text: fmt::Arguments<'_>) {
        if self.is_verbose {
            eprintln!("{:9.3} {text}", self.now as f64 / 1e3);
        }
    }

    pub(super) fn count(&mut self, name: &'static str) {
        *self.counts.entry(name).or_insert(0) += 1;
    }

    pub(super) fn mix(&mut self, number: u64) {
        self.trace = (self.trace ^ number).wrapping_mul(0x100_0000_01b3).rotate_left(17);
    }

    pub(super) fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.rng.below(high - low + 1)
    }

    pub(super) fn one_in(&mut self, count: u64) -> bool {
        self.rng.below(count) == 0
    }

    pub(super) fn any_server(&mut self) -> usize {
        self.rng.below(self.servers.len() as u64) as usize
    }

    pub(super) fn slot_of(&self, id: ServerId) -> Option<usize> {
        self.servers.iter().position(|server| server.id == id)
    }

    pub(super) fn assignment(&self) -> Arc<Assignment> {
        self.assignment.clone().expect("the stream was created")
    }

    pub(super) fn schedule(&mut self, delay: u64, event: Event) {
        self.scheduled += 1;
        self.events.insert((self.now + delay, self.scheduled), event);
    }

    pub(super) fn schedule_input(&mut self, slot: usize, delay: u64, input: Input) {
        self.schedule(delay, Event::Input(slot, self.servers[slot].run, input));
    }

    pub(super) fn run_for(&mut self, span: u64) {
        let end = self.now + span;
        while let Some(next) = self.events.first_entry().filter(|next| next.key().0 <= end) {
            let ((time, _), event) = next.remove_entry();
            self.now = time;
            self.mix(time);
            self.handle(event);
        }
        self.now = end;
    }

    /// Runs until the condition holds, and returns how long that took.
    pub(super) fn expect(&mut self, what: &str, limit: u64, holds: impl Fn(&Self) -> bool) -> u64 {
        let begin = self.now;
        while !holds(self) {
            assert!(self.now - begin < limit, "too late: {what} within {} ms", limit / MS);
            self.run_for(10 * MS);
        }
        self.log_line(format_args!("=== {what}"));
        self.now - begin
    }

    pub(super) fn set_load(&mut self, load: Option<u64>) {
        self.load = load;
        if !std::mem::replace(&mut self.has_client, true) {
            self.schedule(0, Event::Client);
        }
    }

    /// Changes the meta log, and lets every server learn of it.
    pub(super) fn change_assignment(&mut self, change: impl FnOnce(&mut Assignment)) {
        let mut assignment = Assignment::clone(&self.assignment());
        change(&mut assignment);
        if assignment != *self.assignment() {
            self.publish(assignment);
        }
    }

    pub(super) fn publish(&mut self, assignment: Assignment) {
        self.log_line(format_args!("meta {assignment:?}"));
        if let Some(reported) = assignment.reported_membership() {
            let is_released =
                |id: &ServerId| !assignment.wants(*id) && reported.members.iter().all(|it| it.server != *id);
            self.released.extend(self.servers.iter().map(|server| server.id).filter(is_released));
        }
        self.assignment = Some(Arc::new(assignment));
        self.assignment_number += 1;
        for slot in 0..self.servers.len() {
            let delay =
                if self.chaos.contains(&self.now) && self.one_in(8) { 700 * MS } else { self.between(MS, 20 * MS) };
            self.schedule_input(slot, delay, Input::Assignment(self.assignment_number, self.assignment()));
        }
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::Input(slot, run, input) if self.servers[slot].run == run => self.input(slot, input),
            Event::Input(..) => {}
            Event::Start(slot) => self.start(slot),
            Event::Resume(slot) => self.resume(slot),
            Event::Connect(one, other) => self.connect(one, other),
            Event::Arrive { from, to, connection, frame } => self.arrive(from, to, connection, frame),
            Event::CommittedMembership(reported) => {
                self.change_assignment(|assignment| _ = assignment.apply_reported(reported))
            }
            Event::Bootstrap(decided_on, bootstrap_server) => {
                let group = GroupId(self.assignment().group.0 + 1);
                if decided_on == self.assignment() {
                    self.count("began again");
                }
                self.change_assignment(|assignment| _ = assignment.rebootstrap(&decided_on, group, bootstrap_server));
            }
            Event::QuorumRecovery => {
                self.schedule(100 * MS, Event::QuorumRecovery);
                self.tick_recovery();
            }
            Event::Client => self.run_client(),
            Event::Ambush(slot) => self.ambush(slot),
        }
    }

    fn run_client(&mut self) {
        let Some(gap) = self.load else {
            self.has_client = false;
            return;
        };
        let gap = if self.chaos.contains(&self.now) && self.one_in(3) { MS } else { self.between(gap / 4, gap) };
        self.schedule(gap, Event::Client);
        // Clients also reach leaders that were replaced without knowing it.
        for slot in 0..self.servers.len() {
            if self.servers[slot].is_serving() {
                self.input(slot, Input::Write);
                if self.one_in(3) {
                    self.input(slot, Input::Read);
                }
            }
        }
    }

    fn tick_recovery(&mut self) {
        let (now, assignment) = (Moment::from_nanos(self.now * 1000), self.assignment());
        let is_valid = |(host, quorum_recovery): &(usize, QuorumRecovery)| {
            self.servers[*host].is_running() && *quorum_recovery.assignment() == assignment
        };
        if !self.quorum_recovery.as_ref().is_some_and(is_valid) {
            self.quorum_recovery = Some((self.any_server(), QuorumRecovery::new(assignment, now, &mut self.rng)));
        }
        self.quorum_recovery.iter_mut().for_each(|(_, quorum_recovery)| quorum_recovery.handle_deadline(now));
        self.drain_recovery();
    }

    pub(super) fn drain_recovery(&mut self) {
        while let Some((host, quorum_recovery)) = &mut self.quorum_recovery
            && let Some(output) = quorum_recovery.poll_output()
        {
            let (host, decided_on) = (*host, quorum_recovery.assignment().clone());
            self.log_line(format_args!("arbiter {output:?}"));
            match output {
                RecoveryOutput::Send(to, message) => self.send(host, to, Item::Message(STREAM, message)),
                RecoveryOutput::Bootstrap { bootstrap_server, .. } => {
                    self.oracle.check_bootstrap(&decided_on, bootstrap_server.server);
                    let is_late = self.chaos.contains(&self.now) && self.one_in(3);
                    let delay = self.between(MS, if is_late { 1000 * MS } else { 50 * MS });
                    self.schedule(delay, Event::Bootstrap(decided_on, bootstrap_server));
                }
                RecoveryOutput::Missing(_) => self.count("arbiter waited"),
            }
        }
    }
}
