//! Virtual time, the queue of events, and everything that a run has.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use clock::Rng;
use jetstream_meta::{ClusterMetadata, StreamRecord};
use raft_group::{ServerId, StreamId};

use crate::api::Call;
use crate::backups::Backup;
use crate::commands::Promise;
use crate::history::{Epoch, History};
use crate::leader_changes::Worker;
use crate::network::{Frame, Link};
use crate::operator::Operator;
use crate::oracle::Oracle;
use crate::routes::Route;
use crate::server::{Input, Server};
use crate::trials::Trial;

/// Times are microseconds.
pub(crate) const MS: u64 = 1000;
pub(crate) const SECOND: u64 = 1000 * MS;

/// What a seed has chosen for its whole run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Profile {
    /// Whether it is short enough for a debug build.
    pub(crate) is_short: bool,
    pub(crate) servers: usize,
    /// How many of them, the last ones, are a cluster of leafnodes.
    pub(crate) leafnodes: usize,
    /// False as with `sync_interval`.
    pub(crate) syncs_entries: bool,
    /// Whether disks are emptied, damaged and restored from images.
    pub(crate) loses_data: bool,
    /// Whether streams are scaled and moved.
    pub(crate) moves: bool,
    /// Whether streams and consumers come and go under the same names.
    pub(crate) manages: bool,
    /// Whether a thread of a server may take hundreds of milliseconds to come to a task.
    pub(crate) has_late_threads: bool,
    /// Whether followers must find out by themselves that a leader has resigned.
    pub(crate) loses_resignations: bool,
    /// Whether publishes also reach a leader that was replaced. They then make its reads wait, which can hide a stale one.
    pub(crate) reaches_old_leaders: bool,
    /// Whether each server that restarts runs a later version from then on.
    pub(crate) upgrades: bool,
    pub(crate) snapshot_bytes: u64,
    pub(crate) window_bytes: u64,
    pub(crate) lag_bytes: u64,
    pub(crate) trial: Option<Trial>,
    /// Whether consumers have `AckAll`, where their streams allow it.
    pub(crate) acks_all: bool,
    /// The `MaxDeliver` of the consumers.
    pub(crate) deliver_max: Option<u64>,
    pub(crate) order_by: Option<&'static str>,
    pub(crate) has_dead_letters: bool,
}

#[derive(Debug)]
pub(crate) enum Event {
    /// For one run of a server.
    Input(usize, u64, Box<Input>),
    Start(usize),
    Resume(usize),
    Connect(usize, usize),
    Arrive {
        from: usize,
        to: usize,
        connection: u64,
        frame: Frame,
    },
    Flap {
        slot: usize,
        period: u64,
        times: u8,
    },
    Client,
    FreeSpace(usize),
    Manager,
    /// The stream of this name is deleted.
    Replace(&'static str),
    FillName(&'static str),
    /// A fault in the middle of a change of members, a closing or a transfer.
    Ambush(usize),
    LoseCarried(u64),
}

pub(crate) struct World {
    pub(crate) rng: Rng,
    pub(crate) now: u64,
    pub(crate) profile: Profile,
    pub(crate) servers: Vec<Server>,
    /// By sender and receiver.
    pub(crate) links: Vec<Vec<Link>>,
    pub(crate) routes: Vec<Vec<Route>>,
    /// The newest metadata that any server has applied.
    pub(crate) metadata: Option<Arc<ClusterMetadata>>,
    pub(crate) histories: BTreeMap<StreamId, History>,
    /// The responses that leaders have prepared.
    pub(crate) promises: Vec<(StreamId, Epoch, Promise)>,
    /// The last backup of each name.
    pub(crate) backups: BTreeMap<&'static str, Arc<Backup>>,
    /// The requests that are inside leafnode connections, by their numbers.
    pub(crate) carried: BTreeMap<u64, Box<Call>>,
    pub(crate) oracle: Oracle,
    pub(crate) operator: Operator,
    pub(crate) worker: Worker,
    /// The longest time between two requests; `None` while the clients rest.
    pub(crate) load: Option<u64>,
    /// Faults happen only in this span.
    pub(crate) chaos: std::ops::Range<u64>,
    /// Whether servers that stop start again by themselves.
    pub(crate) restarts: bool,
    /// When the last of them does.
    pub(crate) last_planned_start: u64,
    pub(crate) faults: BTreeMap<&'static str, u64>,
    /// What else has happened.
    pub(crate) counts: BTreeMap<&'static str, u64>,
    /// A hash of the time of every event, and of all that was sent to servers and clients.
    pub(crate) trace: u64,
    pub(crate) is_verbose: bool,
    events: BTreeMap<(u64, u64), Event>,
    scheduled: u64,
}

impl World {
    pub(crate) fn new(mut rng: Rng, profile: Profile, is_verbose: bool) -> Self {
        let size = profile.servers;
        let mut world = Self {
            servers: (0..size).map(|_| Server::new(&mut rng)).collect(),
            links: (0..size).map(|_| (0..size).map(|_| Link::default()).collect()).collect(),
            routes: (0..size).map(|_| (0..size).map(|_| Route::default()).collect()).collect(),
            rng,
            now: 0,
            profile,
            metadata: None,
            histories: BTreeMap::new(),
            promises: Vec::new(),
            backups: BTreeMap::new(),
            carried: BTreeMap::new(),
            oracle: Oracle::default(),
            operator: Operator::default(),
            worker: Worker::default(),
            load: None,
            chaos: 0..0,
            restarts: false,
            last_planned_start: 0,
            faults: BTreeMap::new(),
            counts: BTreeMap::new(),
            trace: 0,
            is_verbose,
            events: BTreeMap::new(),
            scheduled: 0,
        };
        // One server has its store on NFS.
        world.servers[1].files.disk.keep_names_of_open_files();
        world.schedule(0, Event::Client);
        world
    }

    pub(crate) fn log_line(&self, text: fmt::Arguments<'_>) {
        if self.is_verbose {
            eprintln!("{:9.3} {:.900}", self.now as f64 / 1e3, text.to_string());
        }
    }

    pub(crate) fn count(&mut self, name: &'static str) {
        *self.counts.entry(name).or_insert(0) += 1;
    }

    pub(crate) fn count_fault(&mut self, name: &'static str, slot: usize) {
        self.log_line(format_args!("FAULT {name} s{slot}"));
        *self.faults.entry(name).or_insert(0) += 1;
    }

    pub(crate) fn mix_bytes(&mut self, bytes: &[u8]) {
        self.trace = hash(self.trace, bytes);
    }

    pub(crate) fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.rng.below(high - low + 1)
    }

    pub(crate) fn below(&mut self, end: usize) -> usize {
        self.rng.below(end as u64) as usize
    }

    pub(crate) fn one_in(&mut self, count: u64) -> bool {
        self.rng.below(count) == 0
    }

    pub(crate) fn pick<T>(&mut self, from: impl IntoIterator<Item = T>) -> Option<T> {
        let mut all: Vec<T> = from.into_iter().collect();
        (!all.is_empty()).then(|| all.swap_remove(self.below(all.len())))
    }

    pub(crate) fn any_server(&mut self) -> usize {
        self.below(self.servers.len())
    }

    pub(crate) fn slots(&self) -> std::ops::Range<usize> {
        0..self.servers.len()
    }

    pub(crate) fn slot_of(&self, id: ServerId) -> Option<usize> {
        self.servers.iter().position(|server| server.id == id)
    }

    /// Returns the streams of the newest metadata.
    pub(crate) fn records(&self) -> Vec<Arc<StreamRecord>> {
        self.metadata.iter().flat_map(|metadata| metadata.streams()).cloned().collect()
    }

    pub(crate) fn history(&mut self, stream: StreamId) -> &mut History {
        self.histories.entry(stream).or_default()
    }

    pub(crate) fn schedule(&mut self, delay: u64, event: Event) {
        self.scheduled += 1;
        self.events.insert((self.now + delay, self.scheduled), event);
    }

    pub(crate) fn schedule_input(&mut self, slot: usize, delay: u64, input: Input) {
        self.schedule(delay, Event::Input(slot, self.servers[slot].run, Box::new(input)));
    }

    pub(crate) fn run_for(&mut self, span: u64) {
        let (end, mut at_once) = (self.now + span, 0);
        while let Some(next) = self.events.first_entry().filter(|next| next.key().0 <= end) {
            let ((time, _), event) = next.remove_entry();
            at_once = if time == self.now { at_once + 1 } else { 0 };
            assert!(at_once < 10_000, "a server is busy without end");
            self.set_time(time);
            self.trace = self.trace.rotate_left(17) ^ time;
            self.handle(event);
        }
        self.set_time(end);
    }

    fn set_time(&mut self, now: u64) {
        self.now = now;
        for history in self.histories.values_mut().filter(|history| history.has_max_age()) {
            let clocks = self.servers.iter().map(|server| server.system_clock(now).wall);
            let has_jumped = self.servers.iter().any(|server| server.has_clock_jumped);
            history.clocks = clocks.clone().min().zip(clocks.max()).filter(|_| !has_jumped);
        }
    }

    /// Runs until nothing is missing, and returns how long that took.
    pub(crate) fn expect(
        &mut self,
        what: &str,
        limit: u64,
        mut missing: impl FnMut(&mut Self) -> Option<String>,
    ) -> u64 {
        let begin = self.now;
        while let Some(missing) = missing(self) {
            assert!(self.now - begin < limit, "too late: {what} within {} ms: {missing}", limit / MS);
            self.run_for(((self.now - begin) / 8).clamp(10 * MS, 100 * MS));
        }
        self.log_line(format_args!("=== {what}"));
        self.now - begin
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::Input(slot, run, input) if self.servers[slot].run == run => self.input(slot, *input),
            Event::Input(..) => {}
            Event::Start(slot) => self.start(slot),
            Event::Resume(slot) => self.resume(slot),
            Event::Connect(one, other) => self.connect(one, other),
            Event::Arrive { from, to, connection, frame } => self.arrive(from, to, connection, frame),
            Event::Flap { slot, period, times } => self.flap(slot, period, times),
            Event::Client => {
                let gap = self.load.unwrap_or(50 * MS);
                let gap =
                    if self.chaos.contains(&self.now) && self.one_in(3) { MS } else { self.between(gap / 4, gap) };
                self.schedule(gap, Event::Client);
                if self.load.is_some() {
                    self.run_client();
                }
            }
            Event::Manager | Event::Replace(_) | Event::FillName(_) if self.now >= self.chaos.end => {}
            Event::Manager => {
                let gap = self.between(20 * MS, 200 * MS);
                self.schedule(gap, Event::Manager);
                self.manage();
            }
            Event::Replace(name) => self.replace_stream(name),
            Event::FillName(name) => _ = self.fill_name(name),
            Event::FreeSpace(slot) => self.servers[slot].heal_disk(),
            Event::Ambush(slot) => self.ambush(slot),
            Event::LoseCarried(number) => drop(self.carried.remove(&number)),
        }
    }
}

/// Continues a hash.
pub(crate) fn hash(start: u64, bytes: &[u8]) -> u64 {
    let mut hasher = std::hash::DefaultHasher::new();
    std::hash::Hasher::write(&mut hasher, bytes);
    start.rotate_left(5) ^ std::hash::Hasher::finish(&hasher)
}
