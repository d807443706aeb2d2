//! One run: a stream is created, suffers faults under load, recovers, falls idle, and loses its leader.

use std::collections::BTreeMap;
use std::time::Duration;

use clock::Rng;

use super::server::Server;
use super::world::{Event, MS, Profile, STREAM, Storage, World};
use crate::{Assignment, BootstrapServer, CommittedMembership, GroupId, Membership, RaftLog};

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Outcome {
    trace: u64,
    pub(super) counts: BTreeMap<&'static str, u64>,
    /// From the kill of a leader to the next acknowledgement.
    pub(super) failover: Option<Duration>,
}

pub(super) fn run(seed: u64, is_verbose: bool) -> Outcome {
    let mut rng = Rng::seeded(seed);
    let mut pick = |choices: &[u64]| choices[rng.below(choices.len() as u64) as usize];
    let storage = [Storage::Synced, Storage::Lazy, Storage::Memory][pick(&[0, 0, 0, 0, 0, 0, 1, 1, 2]) as usize];
    let profile = Profile {
        storage,
        loses_data: pick(&[0, 1, 1]) == 1,
        loses_resignations: seed % 2 == 1,
        snapshot_bytes: pick(&[400, 1500, 100_000]),
        window_bytes: pick(&[200, 2000]),
        lag_bytes: pick(&[0, 1000, 10_000]),
    };
    let size = pick(&[3, 3, 5]) as usize;
    let mut world = create(rng, profile, size, is_verbose);
    suffer(&mut world);
    recover(&mut world);
    let failover = lose_leader(&mut world);
    Outcome { trace: world.trace, counts: world.counts, failover }
}

pub(super) fn create(rng: Rng, profile: Profile, size: usize, is_verbose: bool) -> World {
    let mut world = World::new(rng, profile, size, is_verbose);
    world.log_line(format_args!("{profile:?}"));
    (0..size).for_each(|slot| world.start(slot));
    let count = if world.one_in(2) { 3 } else { size };
    let (voters, _) = world.choose_servers(count);
    let slot = world.slot_of(voters[0]).expect("it was chosen among the servers");
    let bootstrap_server =
        BootstrapServer { server: voters[0], incarnation: world.process(slot).log_trust.incarnation() };
    let mut assignment = Assignment::new(STREAM, GroupId(1), bootstrap_server, voters);
    if profile.storage == Storage::Synced && world.one_in(5) {
        // The stream had one replica, which continues without waiting for the others.
        world.oracle.inherit(&[1, 2, 3]);
        world.servers[slot].files.unsnapshotted = Some(vec![1, 2, 3]);
        assignment.apply_reported(CommittedMembership {
            group: GroupId(1),
            membership: Membership::initial(GroupId(1), bootstrap_server.server),
        });
    }
    world.publish(assignment);
    world.schedule(0, Event::QuorumRecovery);
    world
}

fn suffer(world: &mut World) {
    world.chaos = world.between(0, 400 * MS)..7000 * MS;
    let (gap, calm) = (world.between(60 * MS, 200 * MS), world.between(500 * MS, 2000 * MS));
    while world.now < world.chaos.end {
        let load = (!world.one_in(5)).then_some(gap);
        world.set_load(load);
        if world.chaos.contains(&world.now) {
            world.inject_fault();
        }
        let slot = world.any_server();
        if world.servers[slot].image.is_none() && world.servers[slot].is_running() {
            world.take_image(slot);
        }
        let pause = if world.one_in(3) { world.between(0, 30 * MS) } else { world.between(100 * MS, calm) };
        world.run_for(pause);
    }
}

pub(super) fn recover(world: &mut World) {
    world.log_line(format_args!("=== healing"));
    world.heal_network();
    for slot in 0..world.servers.len() {
        world.servers[slot].is_disk_slow = false;
        world.servers[slot].files.log.heal();
        world.resume(slot);
        world.start(slot);
    }
    world.set_load(Some(250 * MS));
    let has_lost = world.profile.loses_data || world.profile.storage != Storage::Synced;
    if !has_lost && world.assignment().reported.is_some() {
        let has_leader =
            |world: &World| world.servers.iter().any(Server::is_serving) || world.counts.contains_key("closed");
        world.expect("a leader", 2000 * MS, has_leader);
    }
    if world.assignment().voters.len() < 3 {
        world.reassign(3);
    }
    let before = world.oracle.acknowledged.len();
    world.expect("a write", 10_000 * MS, |world| world.oracle.acknowledged.len() > before);
    let length = world.oracle.acknowledged.len();
    world.expect("all replicas, under load", 10_000 * MS, |world| {
        let assignment = world.assignment();
        let has_all = |server: &Server| server.process.as_ref().is_some_and(|it| it.values.len() >= length);
        assignment.is_complete() && world.servers.iter().all(|server| !assignment.wants(server.id) || has_all(server))
    });
    settle(world, 10_000 * MS);
}

/// Ends the load, and waits until the group is idle, its replicas are equal, and nothing else is left.
pub(super) fn settle(world: &mut World, limit: u64) {
    world.set_load(None);
    world.expect("an idle group of equal replicas", limit, |world| {
        let assignment = world.assignment();
        let Some(leader) = world.leader().filter(|_| assignment.is_complete()) else { return false };
        let leader = &world.servers[leader];
        world.servers.iter().all(|server| {
            let (Some(process), Some(local_peer)) = (&server.process, server.local_peer()) else { return false };
            let is_right = if assignment.wants(server.id) {
                server.status(world.now).is_some_and(|status| {
                    let own = status.members.iter().filter(|it| it.member.server == server.id);
                    let is_member = own.map(|it| it.member.peer).eq(server.group().map(|own| own.identity().peer));
                    is_member && status.leader == Some(leader.id)
                }) && leader.process.as_ref().is_some_and(|its| its.values == process.values)
                    && process.values.starts_with(&world.oracle.acknowledged)
                    && server.files.log.states().len() == 1
            } else {
                server.group().is_none() && server.files.snapshot.is_none() && server.files.log.states().is_empty()
            };
            is_right
                && process.assignment_number == world.assignment_number
                && local_peer.next_deadline().is_none()
                && process.settings.budget.used() == 0
        })
    });
}

fn lose_leader(world: &mut World) -> Option<Duration> {
    let idle = world.between(0, 400 * MS);
    world.run_for(idle);
    let leader = world.leader().expect("an idle group keeps its leader");
    let (kind, elections) = (world.rng.below(5), world.counts["election"]);
    let mut failover = None;
    if kind == 0 {
        // The leader stays idle while a follower restarts.
        let follower = (leader + 1) % world.servers.len();
        world.kill(follower);
        world.run_for(30 * MS);
        world.start(follower);
    } else {
        if kind > 2 {
            // The followers' logs differ, and the first to campaign may not be able to win.
            world.set_load(Some(2 * MS));
            world.run_for(10 * MS);
        }
        let before = world.oracle.acknowledged.len();
        let limit = if kind == 1 { 4500 * MS } else { 500 * MS };
        if kind == 1 && world.one_in(2) {
            for other in (0..world.servers.len()).filter(|other| *other != leader) {
                (world.links[leader][other].is_cut, world.links[other][leader].is_cut) = (true, true);
            }
        } else if kind == 1 {
            world.pause(leader, limit)
        } else {
            world.kill(leader)
        }
        world.set_load(Some(10 * MS));
        let took =
            world.expect("a write after the leader's end", limit, |world| world.oracle.acknowledged.len() > before);
        failover = (kind != 1).then_some(Duration::from_micros(took));
        world.heal_network();
        world.resume(leader);
        world.start(leader);
    }
    settle(world, 2500 * MS);
    assert!(kind != 0 || world.counts["election"] == elections, "the restart of a follower causes an election");
    failover
}
