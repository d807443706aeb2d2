//! [`Shell`]: a simulated server as the [`Host`] of a runner. It performs effects and decides nothing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use clock::{Now, Rng};
use jetstream::{Environment, Outputs, StreamContext};
use jetstream_meta::ClusterMetadata;
use jetstream_node::{Effect, Event, Host, Sharing, Storage, StreamRunner, Unconfirmed, name_of};
use jetstream_replica::ReplicaSettings;
use raft_group::{HostEffect, HostInput, Liveness, LogState, LogTrust, MemoryLog, RaftLog, StoredLog, StreamId};
use store::Durability;

use crate::operator::ACCOUNT;
use crate::owner::{Alarm, Job, OwnerId};
use crate::server::{Input, Process};
use crate::world::{MS, World};

pub(crate) struct Shell<'a> {
    now: Now,
    account: Everybody,
    rng: &'a mut Rng,
    name: &'a str,
    metadata: &'a Option<Arc<ClusterMetadata>>,
    unconfirmed: Vec<Unconfirmed>,
    settings: &'a Arc<ReplicaSettings>,
    liveness: &'a Liveness,
    log_trust: &'a LogTrust,
    log: &'a MemoryLog,
    found_logs: &'a mut BTreeMap<StreamId, Vec<LogState>>,
    outputs: &'a mut Outputs,
    /// Each [`Effect::Publish`] has its messages. They are performed when the call returns, because the oracle looks at the runner.
    effects: Vec<(Effect, Option<Outputs>)>,
}

struct Everybody {
    clock_doubt: Option<Duration>,
}

impl Environment for Everybody {
    fn clock_doubt(&self) -> Option<Duration> {
        self.clock_doubt
    }

    fn has_interest(&self, _subject: &[u8]) -> bool {
        true
    }

    fn pressure(&self, _subject: &[u8]) -> u8 {
        0
    }
}

thread_local! {
    /// Whether the servers of this thread's seed have `keep_deleted`.
    pub(crate) static KEEPS_DELETED: std::cell::Cell<bool> = const { std::cell::Cell::new(false) };
    /// Whether they have no memory for caches.
    pub(crate) static LACKS_CACHE: std::cell::Cell<bool> = const { std::cell::Cell::new(false) };
}

/// Either leaves a store the same, whatever the stores of other seeds use.
pub(crate) fn cache_budget() -> Option<meter::Meter> {
    LACKS_CACHE.get().then(|| meter::Meter::new(0))
}

pub(crate) fn storage(settings: &ReplicaSettings) -> Storage {
    Storage {
        directory: settings.directory.clone(),
        is_encrypted: false,
        is_clustered: true,
        durability: if settings.raft.syncs_entries { Durability::Synced } else { Durability::Written },
        checkpoint_interval: Duration::from_secs(2),
        keeps_deleted: KEEPS_DELETED.get(),
        block_len: settings.block_len,
        cache_budget: settings.cache_budget.clone(),
    }
}

impl<'a> Host for Shell<'a> {
    type Servers = &'a Liveness;

    fn context(&mut self) -> StreamContext<'_> {
        StreamContext { now: self.now, outputs: self.outputs, rng: self.rng, environment: &self.account }
    }

    fn perform(&mut self, effect: Effect) {
        if matches!(effect, Effect::Share(Sharing::Join { .. } | Sharing::Leave)) {
            // Its PINGs leave when the call returns.
            self.unconfirmed = vec![Unconfirmed::default()];
        }
        if matches!(effect, Effect::Publish) {
            self.effects.extend((!self.outputs.is_empty()).then(|| (effect, Some(std::mem::take(self.outputs)))));
        } else if !matches!(effect, Effect::Count(..)) {
            self.effects.push((effect, None));
        }
    }

    fn names(&self) -> (&str, &str) {
        (ACCOUNT, self.name)
    }

    fn storage(&self) -> Storage {
        storage(self.settings)
    }

    fn servers(&self) -> &'a Liveness {
        self.liveness
    }

    fn metadata(&self) -> Option<Arc<ClusterMetadata>> {
        self.metadata.clone()
    }

    fn unconfirmed_sharing(&mut self) -> Vec<Unconfirmed> {
        self.unconfirmed.clone()
    }

    fn replica_settings(&self, _stream: StreamId) -> Arc<ReplicaSettings> {
        self.settings.clone()
    }

    fn log_trust(&self) -> LogTrust {
        self.log_trust.clone()
    }

    fn take_logs(&mut self, stream: StreamId) -> Vec<StoredLog> {
        self.found_logs.remove(&stream).into_iter().flatten().map(|state| self.log.load(state)).collect()
    }

    fn keep_logs(&mut self, logs: Vec<LogState>) {
        logs.into_iter().for_each(|state| self.found_logs.entry(state.identity.stream).or_default().push(state));
    }
}

impl World {
    /// Calls a runner, and performs its effects.
    pub(crate) fn call<T>(
        &mut self,
        slot: usize,
        id: OwnerId,
        act: impl FnOnce(&mut StreamRunner, &mut Shell<'_>) -> T,
    ) -> T {
        let unconfirmed = self.unconfirmed(slot, id);
        let server = &mut self.servers[slot];
        let (now, changes) = (server.clock(self.now), server.files.disk.changes());
        let Process { owners, settings, node, log_trust, found_logs, metadata, .. } =
            server.process.as_mut().expect("the server runs");
        let owner = &mut owners[id.0];
        let mut shell = Shell {
            now,
            account: Everybody { clock_doubt: node.core.clock_doubt() },
            rng: &mut self.rng,
            name: owner.record.name(),
            unconfirmed,
            settings,
            metadata,
            liveness: node.core.liveness(),
            log_trust,
            log: &server.files.log,
            found_logs,
            outputs: &mut owner.outputs,
            effects: Vec::new(),
        };
        let result = act(&mut owner.runner, &mut shell);
        let effects = shell.effects;
        let is_active = |(effect, _): &(Effect, _)| matches!(effect, Effect::Sync(..) | Effect::Work(_));
        let is_idle = || server.files.disk.changes() == changes && !effects.iter().any(is_active);
        assert!(!owner.has_ended || is_idle(), "a stream that has ended keeps running, and writes files");
        if !effects.is_empty() && !self.has_crashed(slot) {
            self.perform_all(slot, id, effects);
        }
        result
    }

    fn perform_all(&mut self, slot: usize, id: OwnerId, effects: Vec<(Effect, Option<Outputs>)>) {
        let is_subscribed = effects.iter().any(|(effect, _)| matches!(effect, Effect::Subscribe(_)));
        self.review_leadership(slot, id, is_subscribed);
        let mut events = Vec::new();
        for (effect, outputs) in effects {
            if self.has_crashed(slot) {
                return;
            }
            outputs.iter().flat_map(Outputs::iter).for_each(|message| self.take_message(slot, id, &message));
            events.extend(self.perform_effect(slot, id, effect));
        }
        if !events.is_empty() {
            let delay = self.thread_delay();
            self.schedule_input(slot, delay, Input::Events(id, events));
        }
    }

    /// Returns an event, which is passed on later.
    fn perform_effect(&mut self, slot: usize, id: OwnerId, effect: Effect) -> Option<Event> {
        let stream = self.owner(slot, id).record.id;
        let is_frequent = matches!(effect, Effect::Raft(_) | Effect::Publish | Effect::WakeAt(_) | Effect::Withdraw(_));
        if self.is_verbose
            && !is_frequent
            && !matches!(effect, Effect::Availability(it) if it == self.owner(slot, id).shown)
        {
            self.log_line(format_args!("s{slot} {} {:.150}", self.oracle.name(stream), format!("{effect:?}")));
        }
        let is_registered = self.process(slot).registered.get(&stream) == Some(&id);
        let owner = self.owner(slot, id);
        match effect {
            Effect::Share(step) => self.share(slot, id, step),
            Effect::Subscribe(_) => self.set_subscribed(slot, id, true),
            Effect::Unsubscribe => self.set_subscribed(slot, id, false),
            Effect::Availability(availability) => owner.shown = availability,
            Effect::Generation(generation) => owner.generation = generation,
            Effect::Subscription(jetstream::SubscriptionChange::Listen { listener, .. }) => {
                owner.listener = Some(listener)
            }
            Effect::CloseFiles => owner.has_closed_files = true,
            Effect::Sync(target, request) => self.add_job(slot, id, Job::Sync(target, request)),
            Effect::Work(work) => self.add_job(slot, id, Job::Work(work)),
            Effect::WakeAt(at) => self.set_alarm(slot, id, Alarm::Deadline, at),
            Effect::MaintainAt(at) => self.set_alarm(slot, id, Alarm::Maintenance, at),
            Effect::CheckpointAt(at) => self.set_alarm(slot, id, Alarm::Checkpoint, at),
            Effect::Register(stream, _) => {
                self.process(slot).registered.insert(stream, id);
                if self.process(slot).has_log_failed {
                    self.pass(slot, stream, HostInput::LogFailed);
                }
                let requests = self.process(slot).node.early.take_for_owner(stream);
                self.deliver_early(slot, stream, requests);
            }
            Effect::Unregister if is_registered => self.unregister(slot, stream),
            Effect::Raft(effect) if is_registered => self.perform(slot, stream, effect),
            Effect::SendSoon(to, message) if is_registered => self.perform(slot, stream, HostEffect::Send(to, message)),
            Effect::Event(event) => {
                self.check_event(slot, id, &event);
                return Some(event);
            }
            Effect::Unregister
            | Effect::Raft(_)
            | Effect::SendSoon(..)
            | Effect::Publish
            | Effect::Withdraw(_)
            | Effect::Subscription(_)
            | Effect::StopListening
            | Effect::Configure(_)
            | Effect::Count(..)
            | Effect::CountDue { .. }
            | Effect::UncountMemory(_)
            | Effect::EraseLog(_)
            | Effect::Holding
            | Effect::Dropped(_)
            | Effect::SlowingFor(_) => {}
        }
        None
    }

    pub(crate) fn handle_event(&mut self, slot: usize, id: OwnerId, event: Event) {
        let owner = self.owner(slot, id);
        let (name, is_retired) = (name_of(&owner.record), owner.is_retired);
        match event {
            Event::Report(stream, report) => self.report(slot, stream, report),
            Event::LeftGroup | Event::Failed => self.reconciler(slot).handle_event(name, &event, is_retired),
            Event::Leading | Event::LostQuorum => {}
        }
    }

    /// Returns how long it takes until another thread of a server continues a task. Amid faults, it can be very late.
    pub(crate) fn thread_delay(&mut self) -> u64 {
        if self.profile.has_late_threads && self.chaos.contains(&self.now) && self.one_in(12) {
            self.count("late effects");
            return self.between(5 * MS, 300 * MS);
        }
        self.between(10, 200)
    }
}
