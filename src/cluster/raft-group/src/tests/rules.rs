//! Single rules, each in the situation that it is for.

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use clock::{Moment, Rng, Timestamp};
use disk::SimDisk;

use super::hostile::idle_world;
use super::scenario::settle;
use super::server::Input;
use super::world::{MS, STREAM, World};
use crate::{
    Assignment, Body, BootstrapServer, CommittedMembership, DataLossCause, GroupId, Incarnation, Leadership, LogChange,
    LogPoint, LogSummary, LogTrust, Member, Membership, MemoryLog, Message, Output, PeerId, QuorumRecovery,
    RaftMessage, RecoveryOutput, Refusal, Report, Role, ServerId, Start, TrustRecord,
};

fn serving(world: &mut World, slot: usize) -> Result<(), Refusal> {
    world.with(slot, |local_peer, context| local_peer.group().unwrap().check_serving(context)).unwrap()
}

fn accepting(world: &mut World, slot: usize) -> Result<(), Refusal> {
    world.with(slot, |local_peer, context| local_peer.group().unwrap().check_accepting(context)).unwrap()
}

fn avoid_leadership(liveness: &mut crate::Liveness) {
    let eligibility = crate::LeaderEligibility { avoids_leadership: true, ..Default::default() };
    liveness.set_eligibility(liveness.server(), eligibility);
}

#[test]
fn an_idle_group_has_no_deadline_and_keeps_its_leader() {
    let mut world = idle_world(1);
    let (elections, leader) = (world.counts["election"], world.leader().unwrap());
    world.run_for(30_000 * MS);
    settle(&mut world, 0);
    let before = world.oracle.acknowledged.len();
    world.input(leader, Input::Write);
    world.expect("a write", 20 * MS, |world| world.oracle.acknowledged.len() > before);
    settle(&mut world, 50 * MS);
    assert_eq!(world.counts["election"], elections);
}

#[test]
fn a_busy_group_keeps_its_leader_while_all_syncs_take_longer_than_an_election_timeout() {
    let mut world = idle_world(1);
    let (elections, leader) = (world.counts["election"], world.leader());
    let before = world.oracle.acknowledged.len();
    world.servers.iter_mut().for_each(|server| server.disk_stall = 9000 * MS);
    world.set_load(Some(200 * MS));
    world.run_for(40_000 * MS);
    assert!(world.oracle.acknowledged.len() > before);
    assert_eq!((world.counts["election"], world.leader()), (elections, leader));
}

#[test]
fn a_new_group_adds_its_voters_without_reading_its_log() {
    let is_new = |world: &World| world.servers.iter().all(|it| it.status(world.now).is_some_and(|it| it.start == 0));
    let worlds = Vec::from_iter((1..10).map(idle_world).filter(is_new));
    assert!(!worlds.is_empty() && worlds.iter().all(|world| !world.counts.contains_key("old entries read")));
}

#[test]
fn a_leader_that_was_paused_serves_nobody() {
    let mut world = idle_world(2);
    let leader = world.leader().unwrap();
    world.pause(leader, 5000 * MS);
    world.run_for(1100 * MS);
    assert_eq!(accepting(&mut world, leader), Err(Refusal::NoQuorum));
}

#[test]
fn after_a_silence_a_leader_serves_only_if_a_quorum_confirms_it() {
    let mut world = idle_world(2);
    let old = world.leader().unwrap();
    let elections = world.counts["election"];
    (1..3).for_each(|offset| world.pause((old + offset) % 3, 2000 * MS));
    world.run_for(1990 * MS);
    assert_eq!(serving(&mut world, old), Err(Refusal::NoQuorum));
    // A round trip takes up to 4 ms. A tick would come too late.
    world.run_for(25 * MS);
    assert_eq!((serving(&mut world, old), world.counts["election"]), (Ok(()), elections));

    world.pause(old, 60_000 * MS);
    let is_replaced = |world: &World| world.leader().is_some_and(|it| it != old && world.servers[it].is_serving());
    world.expect("a successor serves", 10_000 * MS, is_replaced);
    // It resumes input by input, because old server heartbeats precede the news of the election.
    for input in world.process(old).paused.take().unwrap() {
        world.input(old, input);
        assert!(serving(&mut world, old).is_err(), "a replaced leader serves");
    }
    for _ in 0..2000 {
        world.run_for(MS / 10);
        assert!(serving(&mut world, old).is_err(), "a replaced leader serves");
    }
    assert_eq!(serving(&mut world, old), Err(Refusal::NotLeader));
}

#[test]
fn a_leader_waits_for_a_silent_quorum_and_resigns_when_it_is_offline() {
    for (pause, keeps_role) in [(3500 * MS, true), (4500 * MS, false)] {
        let mut world = idle_world(2);
        let leader = world.leader().unwrap();
        let elections = world.counts["election"];
        (1..3).for_each(|offset| world.pause((leader + offset) % 3, pause));
        world.run_for(1100 * MS);
        assert_eq!(accepting(&mut world, leader), Err(Refusal::NoQuorum));
        world.run_for(pause - 1150 * MS);
        assert_eq!(world.servers[leader].is_serving(), keeps_role);
        world.run_for(1000 * MS);
        assert_eq!(world.counts["election"] == elections, keeps_role);
    }
}

#[test]
fn a_leader_with_too_much_in_flight_accepts_nothing_but_still_proposes() {
    let mut world = idle_world(3);
    let leader = world.leader().unwrap();
    let propose = |world: &mut World| {
        world.with(leader, |it, _| it.group_mut().unwrap().propose(Bytes::from(vec![0; 2000]))).unwrap()
    };
    assert_eq!(accepting(&mut world, leader), Ok(()));
    propose(&mut world).unwrap();
    assert_eq!(accepting(&mut world, leader), Err(Refusal::Busy));
    propose(&mut world).unwrap();
    assert_eq!(accepting(&mut world, (leader + 1) % 3), Err(Refusal::NotLeader));
}

#[test]
fn a_transfer_goes_to_the_server_that_qualifies() {
    let mut world = idle_world(4);
    let leader = world.leader().unwrap();
    let (next, id) = ((leader + 2) % 3, world.servers[(leader + 2) % 3].id);
    let mut transfer =
        |to| world.with(leader, |it, context| it.group_mut().unwrap().transfer_leadership(context, |it| it == to));
    assert_eq!(transfer(ServerId(1)), Some(Err(Refusal::NoSuccessor)));
    assert_eq!(transfer(id), Some(Ok(id)));
    world.drain(leader);
    world.expect("the successor serves", 50 * MS, |world| world.servers[next].is_serving());
}

#[test]
fn a_leader_that_has_called_its_successor_does_not_continue_in_its_term() {
    let mut world = idle_world(4);
    let leader = world.leader().unwrap();
    let next = (leader + 2) % 3;
    let id = world.servers[next].id;
    let term = world.servers[leader].group().unwrap().term();
    world.links[leader][next].is_cut = true;
    world.with(leader, |it, context| it.group_mut().unwrap().transfer_leadership(context, |it| it == id).unwrap());
    world.drain(leader);
    world.expect("a leader of a later term", 12_000 * MS, |world| {
        world.servers.iter().any(|it| it.is_serving() && it.group().unwrap().term() > term)
    });
}

#[test]
fn a_leader_does_not_wait_long_for_a_successor_that_has_not_opened_its_replica() {
    let mut world = idle_world(4);
    let leader = world.leader().unwrap();
    let next = (leader + 2) % 3;
    let id = world.servers[next].id;
    let term = world.servers[leader].group().unwrap().term();
    world.links[leader][next].is_cut = true;
    world.with(leader, |it, context| {
        let group = it.group_mut().unwrap();
        group.handle_server(crate::ServerChange::Restarted(id));
        group.transfer_leadership(context, |it| it == id).unwrap();
    });
    world.drain(leader);
    world.expect("a leader of a later term", 2000 * MS, |world| {
        world.servers.iter().any(|it| it.is_serving() && it.group().unwrap().term() > term)
    });
}

/// Lets each link lag by up to 1.4 s, and begins a transfer. Returns the successor.
fn transfer_over_slow_links(world: &mut World) -> usize {
    let leader = world.leader().unwrap();
    for (from, to) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
        world.links[from][to].lag = world.between(0, 2) * 700 * MS;
    }
    world.run_for(2000 * MS);
    let begun = world.with(leader, |it, context| it.group_mut().unwrap().transfer_leadership(context, |_| true));
    world.drain(leader);
    world.slot_of(begun.unwrap().unwrap()).unwrap()
}

#[test]
fn a_slow_successor_wins_the_only_election() {
    for seed in 0..20 {
        let mut world = idle_world(seed);
        let term = world.servers[0].group().unwrap().term();
        let next = transfer_over_slow_links(&mut world);
        world.run_for(20_000 * MS);
        assert!(world.servers[next].is_serving(), "seed {seed}");
        assert_eq!(world.servers[next].group().unwrap().term(), term + 1, "seed {seed}");
    }
}

#[test]
fn no_replica_waits_for_a_successor_that_is_killed() {
    for millis in 0..20 {
        let mut world = idle_world(millis);
        let leader = world.leader().unwrap();
        let term = world.servers[leader].group().unwrap().term();
        let begun = world.with(leader, |it, context| it.group_mut().unwrap().transfer_leadership(context, |_| true));
        world.drain(leader);
        world.run_for(millis * MS);
        world.kill(world.slot_of(begun.unwrap().unwrap()).unwrap());
        world.expect("another leader", 800 * MS, |world| {
            world.servers.iter().any(|it| it.is_serving() && it.group().unwrap().term() > term)
        });
    }
}

#[test]
fn no_replica_waits_for_a_successor_whose_term_is_outdated() {
    let mut world = idle_world(4);
    let leader = world.leader().unwrap();
    let (next, other) = ((leader + 2) % 3, (leader + 1) % 3);
    let (next_id, other_id) = (world.servers[next].id, world.servers[other].id);
    let [from, to] = [other, leader].map(|slot| world.servers[slot].group().unwrap().identity().peer);
    let term = world.servers[leader].group().unwrap().term() + 5;
    world.kill(other);
    world.with(leader, |it, context| it.group_mut().unwrap().transfer_leadership(context, |it| it == next_id).unwrap());
    world.drain(leader);
    // The last message of the killed replica reveals a later term. The successor is called, but cannot get the leader's vote.
    let body = Body::Appended { index: 0, commit: 0 };
    let response = RaftMessage { group: world.assignment().group, from, to, term, body };
    world.with(leader, |it, context| it.handle_message(context, other_id, Message::Raft(response)));
    world.drain(leader);
    world.expect("a leader of a later term", 2000 * MS, |world| {
        world.servers.iter().any(|it| it.is_serving() && it.group().unwrap().term() > term)
    });
}

#[test]
fn a_successor_asks_again_for_the_vote_of_a_replica_that_has_missed_its_request() {
    let mut world = idle_world(4);
    let leader = world.leader().unwrap();
    let (next, third) = ((leader + 2) % 3, (leader + 1) % 3);
    let id = world.servers[next].id;
    let term_of_next = |world: &World| world.servers[next].group().unwrap().term();
    let term = term_of_next(&world);
    world.with(leader, |it, context| it.group_mut().unwrap().transfer_leadership(context, |it| it == id).unwrap());
    world.drain(leader);
    let is_called = (0..10_000).any(|_| {
        world.run_for(MS / 100);
        term_of_next(&world) > term
    });
    assert!(is_called);
    world.kill(leader);
    // The request is lost without an event, as on a server that has not opened its replica yet.
    world.links[next][third].is_connected = false;
    world.run_for(10 * MS);
    world.links[next][third].is_connected = true;
    world.expect("the successor serves", 800 * MS, |world| world.servers[next].is_serving());
    assert_eq!(term_of_next(&world), term + 1);
}

#[test]
fn a_late_request_to_join_leaves_no_second_member_on_its_server() {
    let mut world = idle_world(5);
    let leader = world.leader().unwrap();
    let (from, group) = (world.servers[(leader + 1) % 3].id, world.assignment().group);
    world.with(leader, |it, context| it.handle_message(context, from, Message::Join { group, peer: PeerId(77) }));
    world.drain(leader);
    assert_eq!(world.servers[leader].group().unwrap().entries_in_flight(), 1, "the leader adds a learner");
    settle(&mut world, 2000 * MS);
    assert_eq!(world.servers[leader].group().unwrap().membership().members.len(), 3);
}

#[test]
fn a_leader_removes_the_learner_that_a_late_request_to_join_has_left_on_its_own_server() {
    let mut world = idle_world(5);
    let leader = world.leader().unwrap();
    let next = (leader + 1) % 3;
    let (id, group) = (world.servers[next].id, world.assignment().group);
    world.with(leader, |it, context| it.handle_message(context, id, Message::Join { group, peer: PeerId(77) }));
    world.drain(leader);
    // The voter qualifies again with its next response, which precedes the one that the learner does not exist.
    let transfer = |world: &mut World| {
        world.run_for(MS / 100);
        world.with(leader, |it, context| it.group_mut().unwrap().transfer_leadership(context, |it| it == id))
    };
    assert!((0..10_000).any(|_| transfer(&mut world) == Some(Ok(id))));
    world.drain(leader);
    world.expect("the successor serves", 100 * MS, |world| world.servers[next].is_serving());
    let members = |world: &World| world.servers[next].group().unwrap().membership().members.len();
    world.expect("the learner is removed", 2000 * MS, |world| members(world) == 3);
}

#[test]
fn the_successor_of_a_voter_joins_again_after_a_late_request_to_join_has_replaced_it() {
    let mut world = idle_world(5);
    let leader = world.leader().unwrap();
    let follower = (leader + 1) % 3;
    let (from, group) = (world.servers[follower].id, world.assignment().group);
    // As in the meta group, no assignment shows the follower that it was removed.
    world.process(follower).assignment_number = u64::MAX;
    world.with(follower, |it, _| it.handle_data_loss(DataLossCause::StateDiffers));
    world.drain(follower);
    let peer = world.servers[follower].group().unwrap().identity().peer;
    let role = |world: &World, slot: usize| {
        let membership = world.servers[slot].group().unwrap().membership();
        membership.member(peer).map(|member| member.role)
    };
    let has_joined = (0..200_000).any(|_| {
        world.run_for(MS / 100);
        role(&world, follower) == Some(Role::Learner)
    });
    assert!(has_joined);
    world.pause(follower, 200 * MS);
    world.with(leader, |it, context| it.handle_message(context, from, Message::Join { group, peer: PeerId(77) }));
    world.drain(leader);
    world.expect("the learner is replaced", 150 * MS, |world| role(world, leader).is_none());
    world.expect("it votes", 3000 * MS, |world| role(world, leader) == Some(Role::Voter));
}

#[test]
fn a_reluctant_server_lets_another_one_win() {
    for offset in [1, 2] {
        let mut world = idle_world(6);
        let leader = world.leader().unwrap();
        avoid_leadership(&mut world.process((leader + offset) % 3).liveness);
        world.kill(leader);
        world.expect("the other serves", 500 * MS, |world| world.servers[(leader + 3 - offset) % 3].is_serving());
    }
}

#[test]
fn an_election_does_not_wait_for_the_second_candidate() {
    for seed in 20..32 {
        let mut world = idle_world(seed);
        let (leader, elections) = (world.leader().unwrap(), world.counts["election"]);
        world.kill(leader);
        // The followers notice it at different times.
        world.expect("a new leader", 95 * MS, |world| world.servers.iter().any(|server| server.is_serving()));
        world.run_for(1000 * MS);
        assert_eq!(world.counts["election"], elections + 1);
    }
}

#[test]
fn amid_many_elections_a_group_has_one_candidate_unless_that_lacks_entries() {
    for (offset, is_behind) in [(1, false), (2, false), (1, true), (2, true)] {
        let mut world = idle_world(8);
        let leader = world.leader().unwrap();
        let (late, other) = ((leader + offset) % 3, (leader + 3 - offset) % 3);
        if is_behind {
            let before = world.oracle.acknowledged.len();
            world.disconnect(leader, late);
            world.input(leader, Input::Write);
            world.expect("a write", 20 * MS, |world| world.oracle.acknowledged.len() > before);
        }
        let members = &world.servers[late].group().unwrap().membership().members;
        let rank = |slot: usize| members.iter().position(|member| member.server == world.servers[slot].id);
        let (first, elections) = (if rank(late) < rank(other) { late } else { other }, world.counts["election"]);
        for slot in [late, other] {
            let now = world.servers[slot].clock(world.now);
            world.process(slot).liveness.expect_elections(10_000, now);
        }
        world.kill(leader);
        // Its other groups keep it busy.
        world.pause(late, 600 * MS);
        // It also finds the leader gone if its connection had broken before.
        world.input(late, Input::Refused(world.servers[leader].id));
        let winner = if is_behind { other } else { first };
        world.expect("the winner serves", 1200 * MS, |world| world.servers[winner].is_serving());
        assert_eq!(world.counts["election"], elections + 1);
    }
}

#[test]
fn a_leader_whose_disk_hangs_resigns_if_it_cannot_hand_over() {
    let mut world = idle_world(7);
    let leader = world.leader().unwrap();
    world.process(leader).writing.push(LogChange::Remove(PeerId(5)));
    world.input(leader, Input::Write);
    avoid_leadership(&mut world.process(leader).liveness);
    world.input(leader, Input::StepDown);
    let other_serves = |world: &World| (0..3).any(|slot| slot != leader && world.servers[slot].is_serving());
    world.expect("another server serves", 1500 * MS, other_serves);
}

#[test]
fn a_follower_whose_disk_stalls_holds_a_limited_backlog() {
    let mut world = idle_world(7);
    let follower = (world.leader().unwrap() + 1) % 3;
    // No other write begins while this one seems to be in progress.
    world.process(follower).writing.push(LogChange::Remove(PeerId(5)));
    world.set_load(Some(5 * MS));
    world.expect("many writes", 5000 * MS, |world| world.oracle.acknowledged.len() > 400);
    assert!(world.process(follower).settings.budget.used() < 4 * 2000 + 400);
    world.input(follower, Input::Written);
    settle(&mut world, 3000 * MS);
}

fn write_one(world: &mut World, leader: usize) {
    let before = world.oracle.acknowledged.len();
    world.input(leader, Input::Write);
    world.expect("a write", 20 * MS, |world| world.oracle.acknowledged.len() > before);
}

#[test]
fn the_slower_follower_is_spare_unless_the_quorum_needs_it() {
    let mut world = idle_world(1);
    let leader = world.leader().unwrap();
    let followers = [1, 2].map(|offset| (leader + offset) % 3);
    let peers = followers.map(|slot| world.servers[slot].group().unwrap().identity().peer);
    let spare = |world: &mut World| {
        world.with(leader, |it, context| peers.map(|peer| it.group().unwrap().is_spare(peer, context))).unwrap()
    };
    for slow in [0, 1] {
        world.pause(followers[slow], 50 * MS);
        write_one(&mut world, leader);
        assert_eq!(spare(&mut world), [slow == 0, slow == 1]);
        settle(&mut world, 2000 * MS);
        assert_eq!(spare(&mut world), [slow == 0, slow == 1], "both have all entries");
    }
    world.kill(followers[0]);
    world.run_for(1100 * MS);
    assert_eq!(spare(&mut world), [false, false]);
}

#[test]
fn a_voter_is_current_until_it_lags_by_two_ticks() {
    let mut world = idle_world(1);
    let leader = world.leader().unwrap();
    let (slow, id) = ((leader + 1) % 3, world.servers[(leader + 1) % 3].id);
    let lags_and_is_current = |world: &World| {
        let status = world.servers[leader].status(world.now).unwrap();
        let member = status.members.iter().find(|it| it.member.server == id).unwrap();
        (member.matched < Some(status.committed), member.is_current)
    };
    world.pause(slow, 500 * MS);
    write_one(&mut world, leader);
    assert_eq!(lags_and_is_current(&world), (true, true));
    world.run_for(250 * MS);
    assert_eq!(lags_and_is_current(&world), (true, false));
    settle(&mut world, 2000 * MS);
    assert_eq!(lags_and_is_current(&world), (false, true));
}

#[test]
fn a_leader_that_ends_resigns_and_removes_its_log() {
    let mut world = idle_world(8);
    let leader = world.leader().unwrap();
    let group = world.servers[leader].group().unwrap();
    let (peer, resigned) = (group.identity().peer, Leadership { leads: false, ..group.leadership().unwrap() });
    let outputs = world.process(leader).local_peer.take().unwrap().end();
    assert_eq!(outputs, [Output::Serving(false), Output::Announce(resigned), Output::Log(LogChange::Remove(peer))]);
}

#[test]
fn slow_disks_finish_an_election() {
    for seed in 0..10 {
        let mut world = idle_world(seed);
        world.servers.iter_mut().for_each(|server| server.is_disk_slow = true);
        world.kill(world.leader().unwrap());
        world.expect("a leader", 8000 * MS, |world| world.servers.iter().any(|server| server.is_serving()));
    }
}

#[test]
fn a_replica_that_lags_gets_entries_within_the_limit_and_a_snapshot_beyond_it() {
    for (messages, snapshots) in [(8, 0), (40, 1)] {
        let mut world = idle_world(5);
        let leader = world.leader().unwrap();
        let (away, before) = ((leader + 1) % 3, world.counts.get("mark installed").copied().unwrap_or(0));
        world.kill(away);
        for _ in 0..messages {
            world.run_for(30 * MS);
            world.input(leader, Input::Write);
        }
        world.run_for(30 * MS);
        let snapshot = world.servers[leader].group().unwrap().snapshot().unwrap();
        world.servers[leader].files.snapshot = Some((snapshot.clone(), world.process(leader).values.clone()));
        world.with(leader, |local_peer, _| local_peer.handle_snapshot_durable(&snapshot, crate::Retention::ForMembers));
        world.drain(leader);
        world.start(away);
        settle(&mut world, 2000 * MS);
        assert_eq!(world.counts.get("mark installed").copied().unwrap_or(0) - before, snapshots, "{messages} messages");
    }
}

#[test]
fn only_an_unclean_restart_of_the_machine_causes_doubt() {
    let (disk, log, mut rng) = (Arc::new(SimDisk::new(0)), MemoryLog::default(), Rng::seeded(0));
    let mut start = |machine_boot, syncs_entries| {
        let start = Start { time: Timestamp::EPOCH, syncs_entries, machine_boot };
        LogTrust::start(disk.clone(), Path::new("/raft"), &log, start, &mut rng).unwrap()
    };
    let mut first = start(1, false);
    assert_eq!(first.cause(), Some(DataLossCause::NewServer));
    first.record(&[TrustRecord::Closed(STREAM, GroupId(4)), TrustRecord::Closed(STREAM, GroupId(3))]).unwrap();
    assert_eq!(start(1, false).cause(), None);
    let restarted = start(2, false);
    assert_eq!(restarted.cause(), Some(DataLossCause::MachineRestarted));
    let distrusts = |stream| {
        restarted.distrusts(&crate::LogIdentity {
            stream,
            group: GroupId(1),
            peer: crate::PeerId(1),
            incarnation: first.incarnation(),
        })
    };
    assert_eq!((distrusts(STREAM), distrusts(crate::StreamId::META)), (true, false), "the meta log is always synced");
    start(2, false).stop(&log).unwrap();
    assert_eq!(start(3, true).cause(), None);
    let last = start(4, true);
    assert_eq!((last.cause(), last.server(), last.closed(STREAM)), (None, first.server(), GroupId(4)));
    assert!(last.incarnation() > first.incarnation());
    // A server that may have forgotten a closing must not be taken for the one that promised it.
    assert!(disk.flip(Path::new("/raft/doubt"), 3, 1));
    assert_ne!(start(4, true).server(), first.server());
}

fn voters(index: u64, servers: [u64; 3]) -> Membership {
    let members = servers.map(|id| Member { peer: PeerId(id), server: ServerId(id), role: Role::Voter });
    Membership { index, version: 0, members: members.into() }
}

/// Returns the decision when servers 1 and 2, of five, report that they have closed the group.
fn decide(is_trusted: bool, memberships: &[Membership]) -> RecoveryOutput {
    let bootstrap_server = BootstrapServer { server: ServerId(1), incarnation: Incarnation(1) };
    let mut assignment = Assignment::new(STREAM, GroupId(1), bootstrap_server, (1..=5).map(ServerId).collect());
    assignment.apply_reported(CommittedMembership { group: GroupId(1), membership: voters(3, [1, 2, 3]) });
    let mut quorum_recovery = QuorumRecovery::new(Arc::new(assignment), Moment::default(), &mut Rng::seeded(0));
    loop {
        let now = quorum_recovery.next_deadline();
        match quorum_recovery.poll_output() {
            None => quorum_recovery.handle_deadline(now),
            Some(RecoveryOutput::Send(server @ ServerId(1 | 2), Message::Query { group, round, .. })) => {
                let end = LogPoint { term: 2, index: 10 + server.0 };
                let log = Some(LogSummary { group, end, is_trusted, memberships: memberships.to_vec() });
                quorum_recovery.handle_report(
                    now,
                    server,
                    Report { round, incarnation: Incarnation(9), is_closed: true, leads: false, peer: None, log },
                );
            }
            Some(RecoveryOutput::Send(..)) => {}
            Some(decision) => return decision,
        }
    }
}

#[test]
fn the_recovery_needs_all_servers_or_a_trusted_quorum_of_the_latest_members() {
    let begin = RecoveryOutput::Bootstrap {
        bootstrap_server: BootstrapServer { server: ServerId(2), incarnation: Incarnation(9) },
        is_lossless: true,
    };
    let missing = RecoveryOutput::Missing((3..=5).map(ServerId).collect());
    assert_eq!(decide(true, &[voters(3, [1, 2, 3])]), begin);
    assert_eq!(decide(false, &[voters(3, [1, 2, 3])]), missing);
    assert_eq!(decide(true, &[voters(3, [1, 2, 3]), voters(8, [2, 4, 5])]), missing);
}

#[test]
fn a_stream_that_ran_alone_begins_again_from_its_store_and_not_from_an_older_log() {
    let bootstrap_server = BootstrapServer { server: ServerId(1), incarnation: Incarnation(1) };
    let mut assignment = Assignment::new(STREAM, GroupId(5), bootstrap_server, vec![ServerId(1), ServerId(2)]);
    assignment.apply_reported(CommittedMembership {
        group: GroupId(5),
        membership: Membership::initial(GroupId(5), ServerId(1)),
    });
    let mut quorum_recovery = QuorumRecovery::new(Arc::new(assignment), Moment::default(), &mut Rng::seeded(0));
    let decision = loop {
        let now = quorum_recovery.next_deadline();
        match quorum_recovery.poll_output() {
            None => quorum_recovery.handle_deadline(now),
            Some(RecoveryOutput::Send(server, Message::Query { round, .. })) => {
                let (group, index) = if server == ServerId(1) { (GroupId(0), 0) } else { (GroupId(4), 11) };
                let end = LogPoint { term: index.min(1), index };
                let log = Some(LogSummary { group, end, is_trusted: false, memberships: Vec::new() });
                let report =
                    Report { round, incarnation: Incarnation(9), is_closed: true, leads: false, peer: None, log };
                quorum_recovery.handle_report(now, server, report);
            }
            Some(decision) => break decision,
        }
    };
    assert!(matches!(
        decision,
        RecoveryOutput::Bootstrap { bootstrap_server: BootstrapServer { server: ServerId(1), .. }, .. }
    ));
}

#[test]
fn a_run_on_an_old_image_gets_another_number_although_the_clock_was_set_back() {
    let (disk, log, mut rng) = (SimDisk::new(0), MemoryLog::default(), Rng::seeded(0));
    let mut incarnation = |disk: &SimDisk| {
        let start = Start { time: Timestamp::EPOCH, syncs_entries: true, machine_boot: 1 };
        LogTrust::start(Arc::new(disk.clone()), Path::new("/raft"), &log, start, &mut rng).unwrap().incarnation()
    };
    incarnation(&disk);
    let image = disk.after_crash(disk::CrashOutcome::Kept);
    assert_ne!(incarnation(&disk), incarnation(&image));
}
