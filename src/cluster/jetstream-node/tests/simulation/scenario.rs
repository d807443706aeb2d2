//! One run: a cluster begins, suffers faults under load, heals under load, and is examined.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use clock::Rng;
use jetstream_api::{RetentionPolicy, StorageType};
use jetstream_meta::{ClusterMetadata, Phase, Request, StreamRecord};
use jetstream_node::Idle;
use jetstream_replica::ReplicaRole;
use raft_group::StreamId;

use crate::api::Command;
use crate::consumers::{BUSY, IDLE, number_of_consumer};
use crate::history::END;
use crate::leafnodes::{EDGE, FIRST_LEAFNODE_SEED, HUB};
use crate::manager::NAMES;
use crate::operator::{ACCOUNT, KINDS};
use crate::oracle::consumers_of;
use crate::server::{Input, NEXT_LEVEL};
use crate::shell::storage;
use crate::trials::{FIRST_TRIAL_SEED, Trial};
use crate::world::{Event, MS, Profile, SECOND, World};

/// What a run has done. Two runs of a seed must be equal in it.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Outcome {
    pub(crate) faults: BTreeMap<&'static str, u64>,
    pub(crate) counts: BTreeMap<&'static str, u64>,
    /// Microseconds from a kill of a leader to the next acknowledgement.
    pub(crate) failover: Option<u64>,
    trace: u64,
}

fn choose_profile(seed: u64, rng: &mut Rng) -> Profile {
    let mut choose = |from: &[u64]| from[rng.below(from.len() as u64) as usize];
    let mut profile = Profile {
        is_short: seed < crate::SEEDS
            || (FIRST_TRIAL_SEED..FIRST_TRIAL_SEED + crate::TRIALS).contains(&seed)
            || (FIRST_LEAFNODE_SEED..FIRST_LEAFNODE_SEED + crate::LEAFNODE_SEEDS).contains(&seed),
        servers: choose(&[3, 3, 3, 3, 4, 5]) as usize,
        leafnodes: 0,
        syncs_entries: choose(&[0, 1, 1, 1, 1]) == 1,
        loses_data: choose(&[0, 1]) == 1,
        moves: choose(&[0, 1]) == 1,
        manages: choose(&[0, 0, 0, 1, 1]) == 1 && Trial::of(seed).is_none(),
        has_late_threads: choose(&[0, 1]) == 1,
        loses_resignations: choose(&[0, 1]) == 1,
        reaches_old_leaders: !seed.is_multiple_of(2),
        upgrades: seed.is_multiple_of(3),
        snapshot_bytes: choose(&[2500, 8000, 1 << 20]),
        window_bytes: choose(&[1500, 1 << 20]),
        lag_bytes: choose(&[0, 3000, 1 << 20]),
        trial: Trial::of(seed),
        acks_all: false,
        deliver_max: None,
        order_by: None,
        has_dead_letters: false,
    };
    match profile.trial {
        None if seed >= FIRST_LEAFNODE_SEED => {
            (profile.leafnodes, profile.moves) = (choose(&[1, 2, 3, 3]) as usize, true);
            profile.servers += profile.leafnodes;
        }
        None => {}
        Some(Trial::Deliveries) => {
            (profile.acks_all, profile.deliver_max) =
                (choose(&[0, 1]) == 1, Some(choose(&[0, 2, 3])).filter(|it| *it > 0))
        }
        Some(trial @ (Trial::Keys | Trial::DeadLetters)) => {
            let has_both = choose(&[0, 1]) == 1;
            profile.order_by = (has_both || trial == Trial::Keys).then_some(["subject", "2"][choose(&[0, 1]) as usize]);
            profile.has_dead_letters = has_both || trial == Trial::DeadLetters;
            profile.deliver_max = Some(choose(&[0, 1, 2])).filter(|it| *it > 0);
        }
        // No further fault may take the last good copy.
        Some(Trial::ScatteredDamage | Trial::RuinedRecords | Trial::BadSectors) => {
            (profile.syncs_entries, profile.loses_data, profile.moves) = (true, false, false)
        }
        Some(Trial::LostMeta | Trial::LostQuorum | Trial::Undeletion) => profile.syncs_entries = true,
        Some(Trial::RestoredMajority) => (profile.servers, profile.syncs_entries) = (3, true),
    }
    profile
}

pub(crate) fn run(seed: u64, is_verbose: bool) -> Outcome {
    crate::shell::LACKS_CACHE.set(seed % 11 < 3);
    crate::shell::KEEPS_DELETED.set(seed % 7 == 6 || Trial::of(seed) == Some(Trial::Undeletion));
    let mut rng = Rng::seeded(seed);
    let profile = choose_profile(seed, &mut rng);
    let mut world = World::new(rng, profile, is_verbose);
    world.log_line(format_args!("{profile:?}"));
    world.begin();
    // The seeds of the normal run are short, so that a debug build has time for all of them.
    let span = if profile.is_short { 3 * SECOND } else { world.between(2 * SECOND, 10 * SECOND) };
    match profile.trial {
        None | Some(Trial::Deliveries | Trial::Keys | Trial::DeadLetters) => world.suffer(span),
        Some(Trial::ScatteredDamage | Trial::RuinedRecords) => {
            world.load = Some(20 * MS);
            world.run_for(SECOND);
            world.damage_records();
            world.suffer(span / 2);
        }
        Some(Trial::LostMeta) => {
            world.suffer(span / 4);
            world.heal();
            if !profile.is_short {
                world.lose_meta(false);
                world.heal();
            }
            // The first loss has been the case without outdated servers. Only some losses with them forget a stream.
            let is_outdated = !world.one_in(3) || !profile.is_short;
            world.lose_meta(is_outdated);
        }
        Some(Trial::LostQuorum) => {
            world.suffer(span / 4);
            world.heal();
            world.lose_quorum();
        }
        // A power failure could take the second copy of the lengths, so there are no other faults.
        Some(Trial::BadSectors) => {
            world.load = Some(20 * MS);
            world.run_for(SECOND);
            world.damage_sectors();
            world.run_for(span / 2);
        }
        Some(Trial::RestoredMajority) => {
            world.restore_majority();
            world.heal();
            world.oracle.with_lost_history = None;
        }
        Some(Trial::Undeletion) => {
            world.suffer(span / 4);
            world.heal();
            world.delete_and_undelete();
        }
    }
    world.heal();
    let failover = world.one_in(4).then(|| world.fail_over()).flatten();
    world.examine();
    change_leaders(&mut world, seed);
    if seed % 10 == 4 && profile.trial.is_none() && profile.leafnodes == 0 && world.boot_with_wrong_clock().is_some() {
        world.heal();
        world.examine();
    }
    if matches!(seed % 10, 1 | 7) && world.outlast_silence(seed / 5).is_some() {
        world.heal();
        world.examine();
    }
    let hang_interval = if profile.is_short { 10 } else { 5 };
    if seed % hang_interval == 2 && !profile.loses_resignations && world.outlast_hang().is_some() {
        world.heal();
        world.examine();
    }
    if profile.leafnodes > 0 && world.one_in(2) {
        world.outlast_hub();
        world.heal();
        world.examine();
    }
    if profile.upgrades && !profile.is_short {
        world.finish_upgrade();
        world.examine();
    }
    if profile.syncs_entries && world.one_in(3) && world.cut_all_power() {
        world.count_fault("power failure of all", 0);
        world.slots().for_each(|slot| world.start(slot));
        world.expect("leaders after a power failure", 2 * SECOND, |world| world.any_stream(World::lacks_leader));
        world.examine();
    }
    if profile.syncs_entries && world.records().iter().any(|record| record.config.storage == StorageType::Memory) {
        world.lose_memory();
    }
    Outcome { faults: world.faults, counts: world.counts, failover, trace: world.trace }
}

/// Lets some seeds change a leader of the healed cluster, each in its own way.
fn change_leaders(world: &mut World, seed: u64) {
    if seed % 5 < 2 && world.change_leader(seed.is_multiple_of(5)).is_some() {
        world.examine();
    }
    if seed % 10 == 5 && world.step_down_slowly().is_some() {
        world.heal();
        world.examine();
    }
    if seed % 10 == 6 && world.change_leader_on_slow_disks(seed % 20 == 6).is_some() {
        world.heal();
        world.examine();
    }
    if seed % 10 == 3 && world.step_down_for_slow_log().is_some() {
        world.heal();
        world.examine();
    }
    if seed % 20 == 14 && world.profile.leafnodes == 0 && world.step_down_over_slow_links().is_some() {
        world.heal();
        world.examine();
    }
    if seed % 10 == 4 && world.profile.leafnodes == 0 && world.move_to_slow_successor().is_some() {
        world.heal();
        world.examine();
    }
    if seed % 10 >= 8 && world.profile.leafnodes == 0 && world.step_down_over_slow_routes(seed % 10 == 9).is_some() {
        world.heal();
        world.examine();
    }
}

impl World {
    fn begin(&mut self) {
        self.slots().for_each(|slot| self.start(slot));
        self.expect("a cluster", 5 * SECOND, |world| (!world.is_meta_group_complete()).then(String::new));
        let choices: &[usize] = match self.profile.trial {
            None => &[0, 0, 1, 1, 2, 2, 3, 3, 4, 5],
            Some(Trial::Deliveries) => &[0, 1, 2, 6, 6, 6],
            Some(Trial::Undeletion) => &[0, 1, 2, 3, 6],
            Some(Trial::Keys | Trial::DeadLetters) => &[0, 1, 2, 2, 3, 6, 6],
            // Without compression, damage takes single records.
            Some(Trial::ScatteredDamage | Trial::RuinedRecords | Trial::BadSectors) => &[0, 0, 0, 1, 2, 7],
            Some(Trial::LostMeta | Trial::LostQuorum | Trial::RestoredMajority) => &[0, 0, 1, 2, 3, 5],
        };
        let mut kinds = BTreeSet::from([0, 1].map(|_| KINDS[choices[self.below(choices.len())]]));
        if self.profile.manages {
            kinds = self.pick(kinds).into_iter().chain([(NAMES[0], KINDS[self.below(4)].1)]).collect();
        }
        for (place, (name, fields)) in kinds.iter().enumerate() {
            let replicas = if self.one_in(2) { self.hub().len() } else { 3 };
            if place == 0 && self.profile.leafnodes > 0 && !self.one_in(4) {
                let fields = format!(r#"{fields},"placement":{{"cluster":"{EDGE}"}}"#);
                self.create_stream((name, &fields), self.profile.leafnodes);
            } else {
                self.create_stream((name, fields), replicas);
            }
        }
        self.expect("the streams", 2 * SECOND, |world| (world.operator.created.len() < kinds.len()).then(String::new));
        // A stream with interest retention keeps no message before it has a consumer.
        for record in self.records() {
            let retention = record.config.retention;
            let first = if retention == RetentionPolicy::Limits && self.profile.manages { IDLE } else { BUSY };
            self.request(&record, Command::AddConsumer(first));
            self.expect("a consumer", 2 * SECOND, |world| {
                world.history(record.id).known_consumer(first).is_none().then(String::new)
            });
        }
        let is_about_consumers =
            matches!(self.profile.trial, Some(Trial::Deliveries | Trial::Keys | Trial::DeadLetters));
        self.load = Some(if is_about_consumers { 50 * MS } else { 100 * MS });
        self.run_for(200 * MS);
    }

    fn suffer(&mut self, span: u64) {
        (self.chaos, self.restarts) = (self.now..self.now + span, true);
        if self.profile.manages {
            self.schedule(0, Event::Manager);
        }
        let mut may_prolong = self.one_in(2);
        while self.now < self.chaos.end {
            if self.chaos.contains(&self.now) {
                self.inject_fault();
            }
            if self.profile.loses_data && self.one_in(3) {
                let slot = self.any_server();
                self.take_image(slot);
            }
            let span = if self.one_in(12) { self.between(300 * MS, 1300 * MS) } else { self.between(0, 160 * MS) };
            self.run_for(span);
            if may_prolong && self.has_silence() && self.one_in(3) {
                may_prolong = false;
                self.prolong_silence();
            }
        }
    }

    /// Ends all faults, and restarts the servers whose logs or syncs have failed, as their operator would.
    fn heal(&mut self) {
        self.heal_network();
        let lasts_until =
            self.servers.iter().map(|it| it.away_until.max(self.now + it.hangs_for(self.now))).max().unwrap_or(0);
        self.run_for(lasts_until.saturating_sub(self.now));
        for slot in self.slots() {
            let server = &mut self.servers[slot];
            server.is_disk_slow = false;
            server.files.log.heal();
            server.heal_disk();
            server.files.disk.crash_at(u64::MAX);
            self.resume(slot);
        }
        self.run_for(400 * MS);
        for slot in self.slots() {
            if self.needs_restart(slot) && self.may_kill(slot) {
                self.kill(slot);
            }
            self.start(slot);
        }
        self.restarts = false;
        self.slots().for_each(|slot| self.schedule_input(slot, 3 * SECOND / 2, Input::Scrub));
        // Faults that destroy data may have ended a group, which only the meta leader can be bootstrapped again. So may the
        // restart of a server that was creating a stream.
        let may_rebootstrap = self.records().iter().any(|record| self.may_have_lost_group(record))
            || self.profile.loses_data
            || !self.profile.syncs_entries
            || self.profile.moves
            || self.profile.manages
            || !self.oracle.memory_streams.is_empty();
        // A replica that a full disk has stopped is opened again within 5 s.
        let is_faulty = |idle: &Idle| matches!(idle, Idle::Faulty(_));
        let mut processes = self.servers.iter().flat_map(|server| &server.process);
        let must_reopen = processes.any(|process| process.reconciler.core.idle().values().any(is_faulty));
        let limit = if may_rebootstrap || must_reopen { 10 * SECOND } else { 2 * SECOND };
        let start = self.now;
        let mut replaced = BTreeSet::new();
        self.expect("leaders", limit, |world| {
            world.delete_blocked_streams(&mut replaced);
            world.any_stream(World::lacks_leader)
        });
        self.expect("writes", 10 * SECOND - (self.now - start), |world| {
            world.any_stream(|world, it| world.lacks_write(it, start))
        });
        // The streams have had to serve with wrong clocks. Setting them right is one more jump.
        self.servers.iter_mut().for_each(|server| server.clock_error = 0);
        self.expect("all replicas, under load", 30 * SECOND, |world| {
            let meta = (!world.is_meta_group_complete()).then(|| "the meta group is not complete".to_owned());
            meta.or_else(|| world.unanswered())
                .or_else(|| world.unsettled())
                .or_else(|| world.any_stream(World::lacks_replica))
        });
        self.expect("a meta leader", 2 * SECOND, |world| (!world.has_meta_leader()).then(String::new));
        self.await_health();
        // A request that was rejected as unavailable may take effect only now, under the new meta leader.
        let mut scaled = BTreeSet::new();
        self.expect("groups for standalone streams", 10 * SECOND, |world| {
            // No request finds a stream that is still being restored.
            let is_standalone = |record: &&Arc<StreamRecord>| record.is_standalone && record.phase != Phase::Restoring;
            for record in world.records().iter().filter(is_standalone) {
                let size = world.slots_in(&record.cluster).len();
                if size == 1 && world.unanswered().is_none() {
                    world.send_to_cluster(record, HUB);
                } else if size > 1 && scaled.insert(record.id) {
                    world.scale(record, size.min(3));
                }
            }
            world.any_stream(
                |world, it| if it.is_standalone { Some("it is solo".to_owned()) } else { world.lacks_replica(it) },
            )
        });
        self.oracle.healthy_since = Some(self.now);
    }

    /// Whether the group of a stream has not reported its members, or a fault has destroyed the logs that a quorum needs.
    fn may_have_lost_group(&self, record: &StreamRecord) -> bool {
        record.assignment.reported.as_ref().is_none_or(|reported| {
            !reported.membership.has_quorum(|member| !self.oracle.untrusted.contains(&(record.id, member.peer)))
        })
    }

    /// Does what docs/topics/cluster-recovery.md tells an operator about a new stream with one replica that the unreadable
    /// files of its predecessor keep offline, because its server has restarted since the placement.
    fn delete_blocked_streams(&mut self, deleted: &mut BTreeSet<StreamId>) {
        for record in self.records().iter().filter(|record| record.is_standalone) {
            let (placed, key) = (record.assignment.bootstrap_server, (ACCOUNT.into(), record.name().to_owned()));
            let Some(process) = self.slot_of(placed.server).and_then(|it| self.servers[it].process.as_ref()) else {
                continue;
            };
            let is_blocked = process.log_trust.incarnation() != placed.incarnation
                && matches!(process.reconciler.core.idle().get(&key), Some(Idle::Faulty(why)) if why.contains("meta.inf"));
            let history = self.history(record.id);
            let is_unused = history.acknowledged.is_empty() && history.consumers.is_empty();
            let name = NAMES.into_iter().find(|name| *name == record.name());
            if let Some(name) = name.filter(|_| is_blocked && is_unused && deleted.insert(record.id)) {
                self.count("new streams that old files keep offline");
                self.delete_stream(name);
            }
        }
    }

    pub(crate) fn has_meta_leader(&self) -> bool {
        self.servers.iter().any(|server| server.process.as_ref().is_some_and(|it| it.meta_leader == Some(server.id)))
    }

    pub(crate) fn unsettled(&self) -> Option<String> {
        let is_busy = |slot: &usize| self.servers[*slot].process.as_ref().is_some_and(|it| !it.reconciler.is_settled());
        self.slots().find(is_busy).map(|slot| format!("s{slot} still reconciles"))
    }

    /// Ends the load, and waits until all replicas are at the same entry.
    pub(crate) fn settle(&mut self) {
        self.load = None;
        self.run_for(200 * MS);
        self.expect_equal_replicas();
    }

    fn expect_equal_replicas(&mut self) {
        self.expect("equal replicas", 10 * SECOND, |world| {
            world.any_stream(World::lacks_replica).or_else(|| world.any_stream(World::differs))
        });
    }

    fn needs_restart(&self, slot: usize) -> bool {
        let server = &self.servers[slot];
        server.process.as_ref().is_some_and(|process| process.has_log_failed || server.has_disk_failed)
    }

    /// Kills the leader of a stream in a healthy cluster, and returns the time until the next acknowledgement.
    fn fail_over(&mut self) -> Option<u64> {
        let record = self.pick(self.records()).filter(|record| record.assignment.voters.len() >= 3)?;
        self.run_for(SECOND + 300 * MS);
        let leader = self.pick(self.leaders_of(record.id)).filter(|leader| self.may_kill(*leader))?;
        self.oracle.healthy_since = None;
        self.count_fault("kill", leader);
        self.kill(leader);
        let start = self.now;
        let span = self.expect("a write after a kill", 500 * MS, |world| world.lacks_write(&record, start));
        self.start(leader);
        self.expect("all replicas after a kill", 10 * SECOND, |world| world.any_stream(World::lacks_replica));
        Some(span)
    }

    /// Kills all servers. Streams in memory must serve again, with their consumers but without their messages.
    fn lose_memory(&mut self) {
        self.oracle.healthy_since = None;
        // The meta group learns of consumers a moment after their clients.
        self.run_for(SECOND);
        let find = |it: &Arc<StreamRecord>| {
            Some((it.id, consumers_of(self.servers[*self.leaders_of(it.id).first()?].applied(it.id)?)))
        };
        let consumers: BTreeMap<_, _> = self.records().iter().filter_map(find).collect();
        let identities: Vec<_> = self.records().into_iter().map(|it| (self.identity_of(it.id), it)).collect();
        self.slots().for_each(|slot| self.kill(slot));
        self.count_fault("all replicas of a memory stream restarted", 0);
        for record in self.records().iter().filter(|record| record.config.storage == StorageType::Memory) {
            let history = self.history(record.id);
            *history = history.successor([], &consumers[&record.id]);
            history.consumers.iter_mut().for_each(|consumer| consumer.processed.clear());
            history.record_config(&record.config);
        }
        self.slots().for_each(|slot| self.start(slot));
        let start = self.now;
        self.expect("writes after a restart of all", 10 * SECOND, |world| {
            world.any_stream(|world, it| world.lacks_write(it, start))
        });
        self.examine();
        for (before, record) in identities {
            let is_kept = self.identity_of(record.id) == before;
            let is_emptied = record.config.storage == StorageType::Memory;
            assert!(is_kept != is_emptied, "sources take {} for the same stream: {is_kept}", record.name());
        }
    }

    /// Restarts the servers that still run the old version, one at a time and under load.
    fn finish_upgrade(&mut self) {
        (self.load, self.oracle.healthy_since) = (Some(100 * MS), None);
        for slot in self.slots() {
            if self.servers[slot].level < NEXT_LEVEL {
                // The oracle checks that this is refused.
                self.ask_meta("", Request::Upgrade(NEXT_LEVEL));
                self.input(slot, Input::Drain);
                self.run_for(100 * MS);
                self.stop_cleanly(slot);
                // It does not stop while it may have the only good copy of a stream in memory.
                if self.servers[slot].is_running() {
                    return;
                }
                self.start(slot);
                self.expect("all replicas after an upgrade", 10 * SECOND, |world| {
                    let meta = (!world.is_meta_group_complete()).then(String::new);
                    meta.or_else(|| world.any_stream(World::lacks_replica))
                });
            }
        }
        self.expect("the next level on all servers", 10 * SECOND, |world| {
            let is_known =
                |metadata: &Arc<ClusterMetadata>| metadata.servers().all(|server| server.level == NEXT_LEVEL);
            (!world.metadata.as_ref().is_some_and(is_known)).then(String::new)
        });
        let has_risen = |world: &Self| world.metadata.as_ref().is_some_and(|metadata| metadata.level() == NEXT_LEVEL);
        // A request is lost if the meta leader changes.
        for _ in 0..10 {
            if !has_risen(self) {
                self.ask_meta("", Request::Upgrade(NEXT_LEVEL));
                self.run_for(SECOND);
            }
        }
        assert!(has_risen(self), "the level does not rise");
        self.count("finished upgrades");
    }

    fn examine(&mut self) {
        self.load = None;
        self.expect("all messages processed", 60 * SECOND, |world| world.any_stream(World::lacks_processing));
        self.expect_equal_replicas();
        self.check_forgotten();
        let records = self.records();
        for record in &records {
            if self.profile.trial.is_some_and(Trial::damages_records) {
                self.check_losses(record);
            }
            let history = &self.histories[&record.id];
            history.check_order();
            for slot in record.assignment.voters.iter().filter_map(|id| self.slot_of(*id)) {
                let applied = self.servers[slot].applied(record.id).expect("it was read");
                history.check_consumers(END, &consumers_of(applied), &[]);
                let store = applied.store();
                history.check_contents(END, applied.config(), store.state().last_seq, |seq| store.contains(seq));
            }
        }
        self.expect("only assigned streams on the disks", 10 * SECOND, |world| {
            world.slots().find_map(|slot| {
                let id = world.servers[slot].id;
                let is_assigned = |name: &String| records.iter().any(|it| it.name() == name && it.assignment.wants(id));
                let mut names = storage(&world.process(slot).settings).stream_names().into_iter().map(|it| it.1);
                let stray = names.find(|it| !is_assigned(it) && !world.is_orphan(slot, it));
                stray.map(|name| format!("s{slot} has {name}"))
            })
        });
    }

    pub(crate) fn any_stream(
        &mut self,
        mut missing: impl FnMut(&mut Self, &StreamRecord) -> Option<String>,
    ) -> Option<String> {
        self.records().iter().find_map(|record| Some(format!("{}: {}", record.name(), missing(self, record)?)))
    }

    fn lacks_leader(&mut self, record: &StreamRecord) -> Option<String> {
        self.leaders_of(record.id).is_empty().then(|| "no server leads it".to_owned())
    }

    pub(crate) fn lacks_write(&mut self, record: &StreamRecord, since: u64) -> Option<String> {
        (self.history(record.id).last_write <= since).then(|| {
            if !self.leaders_of(record.id).is_empty() {
                let request = self.publish(record);
                self.send_to_leaders(record.id, vec![request]);
            }
            "nothing is acknowledged".to_owned()
        })
    }

    pub(crate) fn lacks_replica(&mut self, record: &StreamRecord) -> Option<String> {
        let assignment = &record.assignment;
        if !(assignment.is_complete() || record.is_standalone) || record.origin.is_some() {
            return Some(format!("it is not complete: {assignment:?}"));
        }
        assignment.voters.iter().find_map(|id| {
            let Some(slot) = self.slot_of(*id) else { return Some(format!("the server {id} no longer exists")) };
            let Some(owner) = self.servers[slot].owner(record.id) else {
                return Some(format!("s{slot} does not run it"));
            };
            let replica = owner.runner.replica()?;
            let (role, group) = (replica.role(), replica.local_peer().and_then(|it| it.group()));
            let reported = assignment.reported_membership().into_iter().flat_map(|reported| &reported.members);
            let peers = reported.filter(|member| member.server == *id).map(|member| member.peer);
            let is_member = group.is_some_and(|it| peers.eq([it.identity().peer]));
            let is_current = matches!(role, ReplicaRole::Leading | ReplicaRole::Following { is_current: true });
            (!is_current || !is_member || record.is_standalone)
                .then(|| format!("s{slot} is {role:?}, and a member: {is_member}"))
        })
    }

    /// Pulls and acknowledges until the client has acknowledged every message that a consumer owes it, or has got it as often
    /// as the consumer allows.
    fn lacks_processing(&mut self, record: &StreamRecord) -> Option<String> {
        let Some(applied) = self.leaders_of(record.id).first().and_then(|slot| self.servers[*slot].applied(record.id))
        else {
            return Some("no server leads it".to_owned());
        };
        let (consumers, history) = (consumers_of(applied), &self.histories[&record.id]);
        let switches = applied.consumers().filter_map(|(_, consumer)| consumer.state().switches.as_ref());
        let dying = switches.flat_map(|it| it.dying.keys()).min().map(|seq| format!("{seq} is still dying"));
        if consumers.iter().all(|consumer| consumer.name != BUSY) {
            self.request(record, Command::AddConsumer(BUSY));
            return Some("it has no consumer".to_owned());
        }
        let owed = consumers.iter().map(number_of_consumer).find_map(|it| Some((it, history.owed_by(it)?)));
        let Some((number, seq)) = owed else { return dying };
        let messages = self.acknowledge(record.id, number, 100);
        self.send_to_leaders(record.id, messages);
        self.pull(record, number, 100);
        Some(format!("{seq} is not delivered by {}", self.history(record.id).consumers[number].name))
    }

    fn differs(&mut self, record: &StreamRecord) -> Option<String> {
        let slots: Vec<_> = record.assignment.voters.iter().filter_map(|id| self.slot_of(*id)).collect();
        let index = |slot: &usize| Some(self.servers[*slot].local_peer(record.id)?.group()?.applied_index());
        if slots.iter().any(|slot| index(slot) != index(&slots[0])) {
            return Some("the replicas are at different entries".to_owned());
        }
        let hashes: Vec<_> = slots.iter().map(|slot| self.read_replica(*slot, record.id)).collect();
        hashes
            .iter()
            .any(|hash| hash.is_none() || *hash != hashes[0])
            .then(|| format!("replicas differ: {slots:?} have {hashes:?}"))
    }
}
