//! [`Run`]: the rounds of one seed. Clients act, a fault may follow, and then the stream must equal the model.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use clock::Rng;
use disk::{CrashOutcome, Fault, FaultKind, Operation};
use stream_model::{Config, Consumer, Model};

use crate::comparison::{compare, last_seq, position};
use crate::profile::{Profile, one_in, pick};
use crate::servers::Servers;

/// How long a stream may take to repeat what a read error has prevented, or to end work that takes steps.
pub(crate) const CATCH_UP: Duration = Duration::from_secs(3);

pub(crate) struct Run {
    pub(crate) rng: Rng,
    pub(crate) profile: Profile,
    pub(crate) servers: Servers,
    pub(crate) model: Model,
    /// Whether reads fail in this round.
    pub(crate) is_failing: bool,
    /// The IDs that publishers may repeat, each with the sequence of its message.
    pub(crate) ids: Vec<(u64, u64)>,
    /// The sequences of messages that no consumer has wanted.
    pub(crate) skipped: BTreeSet<u64>,
    pub(crate) last_number: u64,
    /// The reply subject of each delivery, by consumer and sequence.
    pub(crate) deliveries: BTreeMap<(String, u64), String>,
    /// The position of each consumer when it last confirmed an acknowledgement. A crash may undo later deliveries.
    pub(crate) synced: BTreeMap<String, u64>,
    /// What the run has reached.
    pub(crate) counts: BTreeMap<&'static str, u64>,
    pub(crate) has_torn_records: bool,
    pub(crate) is_verbose: bool,
}

impl Run {
    pub(crate) fn new(seed: u64, is_verbose: bool) -> Self {
        let mut rng = Rng::seeded(seed);
        let profile = Profile::choose(seed, &mut rng);
        let config = profile.config(&mut rng);
        let block_lens = Vec::from_iter((0..profile.servers).map(|_| profile.block_len(&mut rng)));
        let replicas = pick(&mut rng, &[1, profile.servers, profile.servers]);
        let run = Self {
            rng,
            profile,
            servers: Servers::new(profile.stream_config(config, replicas), &block_lens, seed),
            model: Model::new(config),
            is_failing: false,
            ids: Vec::new(),
            skipped: BTreeSet::new(),
            last_number: 0,
            deliveries: BTreeMap::new(),
            synced: BTreeMap::new(),
            counts: BTreeMap::new(),
            has_torn_records: false,
            is_verbose,
        };
        run.log(format_args!("{profile:?}\n{config:?}\n{replicas} replicas, blocks of {block_lens:?}"));
        run
    }

    /// Returns a run of one server with plain messages on two subjects.
    pub(crate) fn single(config: Config, block_len: usize) -> Self {
        let mut run = Self::new(1, false);
        run.profile = Profile { servers: 1, keys: 1, has_ttls: false, has_rollups: false, ..run.profile };
        run.profile.is_compressed = false;
        run.servers = Servers::new(run.profile.stream_config(config, 1), &[block_len], 0);
        run.model = Model::new(config);
        run
    }

    pub(crate) fn log(&self, text: fmt::Arguments<'_>) {
        if self.is_verbose {
            eprintln!("{text}");
        }
    }

    pub(crate) fn count(&mut self, name: &'static str) {
        *self.counts.entry(name).or_default() += 1;
    }

    pub(crate) fn play(&mut self) {
        self.add_consumer();
        if self.profile.backlog > 0 {
            self.publish_burst(self.profile.backlog);
        }
        for round in 0..self.profile.rounds {
            self.log(format_args!("--- round {round} at {:?}", self.servers.now().mono));
            self.round();
        }
        compare(&mut self.servers, &self.model, true);
    }

    fn round(&mut self) {
        let kind = self.rng.below(20);
        // If a limit acts late, a message with its own time to live may make room first. Either result is right.
        let may_fail = self.profile.has_read_errors && !(self.profile.has_ttls && kind < 10);
        let has_failed = may_fail && one_in(&mut self.rng, 3);
        if has_failed {
            self.fail_reads();
        }
        match kind {
            0..=8 => self.publish(),
            9 => self.change_limits(),
            10..=13 => self.work(),
            14 | 15 => self.remove(),
            16 => self.add_consumer(),
            17 => self.delete_consumer(),
            _ => {
                let span = Duration::from_millis(self.rng.below(6000));
                self.log(format_args!("{span:?} pass"));
                self.servers.pass(span);
            }
        }
        match self.rng.below(if self.profile.is_large { 7 } else { 12 }) {
            0..=2 if !self.model.config().is_in_memory => self.restart(),
            3 if self.profile.servers > 1 => self.scale(),
            _ => {}
        }
        self.recover();
        if has_failed || self.profile.is_large {
            self.servers.pass(CATCH_UP);
            self.recover();
        }
        let reads = one_in(&mut self.rng, if self.profile.is_large { 8 } else { 2 });
        compare(&mut self.servers, &self.model, reads);
        self.count(if self.servers.spec.is_standalone { "rounds with one replica" } else { "rounds with three" });
    }

    /// Ends the faults, and lets the model follow the time that this takes.
    pub(crate) fn recover(&mut self) {
        self.is_failing = false;
        self.servers.recover();
        if self.model.expire(self.servers.now().wall.nanos()) > 0 {
            self.count("expiries");
        }
    }

    /// Lets some reads of blocks fail on one server, with an error that is no sign of damage.
    fn fail_reads(&mut self) {
        let any = self.rng.below(self.profile.servers as u64) as usize;
        let at = self.servers.leader().filter(|_| !one_in(&mut self.rng, 3)).unwrap_or(any);
        let (skip, times) = (pick(&mut self.rng, &[0, 0, 1, 4]), pick(&mut self.rng, &[1, 3, u64::MAX]));
        let path_part = ".blk".to_owned();
        let fault = Fault { operation: Operation::Read, path_part, skip, times, kind: FaultKind::TooManyFiles };
        self.log(format_args!("server {at}: {fault:?}"));
        self.servers.all[at].disk.add_fault(fault);
        self.is_failing = true;
        self.count("read errors");
    }

    /// Restarts one server or all of them.
    fn restart(&mut self) {
        let mixed = CrashOutcome::Mixed(self.rng.next_u64());
        let crash =
            pick(&mut self.rng, &[None, None, Some(CrashOutcome::Killed), Some(CrashOutcome::Lost), Some(mixed)]);
        let one = self.rng.below(self.profile.servers as u64) as usize;
        let chosen = if one_in(&mut self.rng, 2) { one..one + 1 } else { 0..self.profile.servers };
        self.log(format_args!("servers {chosen:?} restart after {crash:?}"));
        self.count(if crash.is_some() { "crashes" } else { "clean restarts" });
        chosen.clone().for_each(|at| self.servers.restart(at, crash));
        if self.profile.has_read_errors && one_in(&mut self.rng, 3) {
            self.fail_reads();
            for at in chosen {
                let opened = self.servers.open(at);
                self.log(format_args!("server {at} opens the stream: {opened:?}"));
            }
            self.servers.settle();
            self.servers.recover();
            self.servers.pass(CATCH_UP);
        }
        self.recover();
        // A leader that stops here does not hand over first, so its last deliveries may not be in the log.
        if crash.is_some() || !self.servers.spec.is_standalone {
            self.forget_deliveries();
        }
        if self.servers.spec.is_standalone && crash.is_some_and(|outcome| outcome != CrashOutcome::Killed) {
            // A single server does not sync the IDs of messages that it has never stored.
            let latest = BTreeMap::from_iter(self.ids.iter().copied());
            self.ids.retain(|(id, _)| !self.skipped.contains(&latest[id]));
        }
        // A torn record may have been a message, so a start after a crash leaves out a sequence for it.
        self.has_torn_records |= crash == Some(mixed);
        let found = last_seq(&mut self.servers);
        if self.servers.spec.is_standalone && crash.is_some() && self.has_torn_records && found > self.model.last_seq()
        {
            self.model.set_last_seq(found);
        }
    }

    /// Lets each consumer of the model fall back as far as the real one, but not behind a confirmed acknowledgement.
    pub(crate) fn forget_deliveries(&mut self) {
        for (name, consumer) in self.model.consumers().clone() {
            let kept = position(&mut self.servers, &name).pending.last().copied().unwrap_or(0);
            let position = kept.max(self.synced[&name]).min(consumer.position);
            let pending = consumer.pending.range(..=position).copied().collect();
            self.model.put_consumer(&name, Consumer { position, pending, ..consumer });
        }
    }

    fn scale(&mut self) {
        self.recover();
        let replicas = if self.servers.spec.is_standalone { 3 } else { 1 };
        let stays = self.rng.below(3) as usize;
        self.log(format_args!("scales to {replicas}, server {stays} stays"));
        self.count("scalings");
        self.servers.update(self.profile.stream_config(self.model.config(), replicas), stays);
    }

    fn change_limits(&mut self) {
        let config = self.profile.with_limits(self.model.config(), &mut self.rng);
        self.log(format_args!("{config:?}"));
        let replicas = self.servers.spec.config.num_replicas as usize;
        self.servers.update(self.profile.stream_config(config, replicas), 0);
        self.model.configure(config);
        self.recover();
    }
}
