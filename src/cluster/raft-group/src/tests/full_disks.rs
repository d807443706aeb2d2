//! Followers that have no space for messages, and the leader that gives up its uncommitted entries for them.

use clock::Rng;

use super::hostile::idle_world;
use super::scenario::{create, recover};
use super::server::Input;
use super::world::{MS, Profile, Storage, World};
use crate::{Body, Entry, LeaderEligibility, LogPoint, Message, Payload, RaftGroup, RaftMessage, ServerId};

const EXCUSED: &str = "vote for a shorter log";

impl World {
    /// Passes a message to the local peer, unless its entries need space that the disk lacks.
    pub(super) fn receive_raft(&mut self, slot: usize, sender: ServerId, message: RaftMessage) {
        let server = &self.servers[slot];
        let has_messages = |entry: &Entry| matches!(&entry.payload, Payload::Data(data) if !data.is_empty());
        if let Body::Append { entries, .. } = &message.body
            && server.is_disk_full
            && entries.iter().any(has_messages)
        {
            return;
        }
        let own_end = server.group().filter(|group| group.term() < message.term).map(RaftGroup::end);
        let is_shorter = matches!(message.body, Body::VoteRequest { is_pre_vote: false, last, .. }
            if own_end.is_some_and(|end| end.term == last.term && end.index > last.index));
        self.with(slot, |local_peer, context| local_peer.handle_message(context, sender, Message::Raft(message)));
        if is_shorter && self.servers[slot].status(self.now).is_some_and(|status| status.vote == Some(sender)) {
            self.count(EXCUSED);
        }
    }

    /// Lets every running server know which disks are full.
    fn report_disks(&mut self) {
        let disks = Vec::from_iter(self.servers.iter().map(|server| (server.id, server.is_disk_full)));
        for process in self.servers.iter_mut().filter_map(|server| server.process.as_mut()) {
            for &(id, is_full) in &disks {
                let eligibility = LeaderEligibility {
                    avoids_leadership: is_full,
                    lacks_space: is_full,
                    is_full,
                    awaits_rewrites: false,
                };
                process.liveness.set_eligibility(id, eligibility);
            }
        }
    }
}

/// Returns whether a leader votes for a follower whose log ends `behind` its commit. It has waited that long for one more entry.
fn votes_for(waited: u64, behind: LogPoint) -> bool {
    let mut world = idle_world(1);
    let leader = world.leader().unwrap();
    let followers = [(leader + 1) % 3, (leader + 2) % 3];
    for follower in followers {
        world.servers[follower].is_disk_full = true;
    }
    world.report_disks();
    world.input(leader, Input::Write);
    world.run_for(waited - 600 * MS);
    // They are still heard, but do not follow the call.
    for follower in followers {
        world.pause(follower, 5000 * MS);
    }
    world.run_for(600 * MS);

    let status = world.servers[leader].status(world.now).unwrap();
    assert!(world.servers[leader].is_serving() && status.committed < status.last);
    let candidate = &world.servers[followers[0]];
    let sender = candidate.id;
    let from = candidate.group().unwrap().identity().peer;
    let identity = world.servers[leader].group().unwrap().identity();
    let last = LogPoint { term: status.term - behind.term, index: status.committed - behind.index };
    let body = Body::VoteRequest { is_pre_vote: false, is_transfer: true, last, commit: LogPoint::default() };
    let request = RaftMessage { group: identity.group, from, to: identity.peer, term: status.term + 1, body };
    world.receive_raft(leader, sender, request);
    world.servers[leader].status(world.now).unwrap().vote == Some(sender)
}

#[test]
fn a_leader_excuses_only_uncommitted_entries_and_only_after_its_call() {
    assert!(votes_for(2500 * MS, LogPoint::default()));
    assert!(!votes_for(2500 * MS, LogPoint { term: 0, index: 1 }), "the candidate lacks a committed entry");
    assert!(!votes_for(2500 * MS, LogPoint { term: 1, index: 0 }), "its last entry is of an earlier term");
    assert!(!votes_for(1000 * MS, LogPoint::default()), "the leader has not called");
}

/// Fills the disks of most followers, at times amid a change of members, and adds other faults around the leader's call.
fn fill_disks(world: &mut World) {
    let count = [2, 2, 3, 5][world.rng.below(4) as usize];
    world.reassign(count);
    let head_start = if world.one_in(2) { world.between(0, 60 * MS) } else { 800 * MS };
    world.run_for(head_start);
    let leader = world.leader();
    for slot in 0..world.servers.len() {
        world.servers[slot].is_disk_full = Some(slot) != leader && !world.one_in(5);
    }
    for _ in 0..30 {
        world.report_disks();
        world.run_for(100 * MS);
        if world.one_in(20) {
            world.inject_fault();
        }
    }
    for server in &mut world.servers {
        server.is_disk_full = false;
    }
    world.report_disks();
    world.heal_network();
}

#[test]
fn full_disks_lose_no_acknowledged_message_amid_faults_and_changes_of_members() {
    let profile = Profile {
        storage: Storage::Synced,
        loses_data: false,
        loses_resignations: false,
        snapshot_bytes: 1500,
        window_bytes: 2000,
        lag_bytes: 1000,
    };
    let seeds = test_size::seeds(20, 400, 1000);
    let is_verbose = seeds.end - seeds.start == 1;
    let mut excused = 0;
    for seed in seeds {
        eprintln!("TEST_SEED={seed}");
        let size = if seed % 3 == 0 { 5 } else { 3 };
        let mut world = create(Rng::seeded(seed), profile, size, is_verbose);
        world.set_load(Some(100 * MS));
        world.expect("writes", 3000 * MS, |world| world.oracle.acknowledged.len() > 4);
        world.chaos = world.now..u64::MAX;
        for _ in 0..3 {
            fill_disks(&mut world);
        }
        world.chaos = 0..0;
        recover(&mut world);
        excused += world.counts.get(EXCUSED).unwrap_or(&0);
    }
    eprintln!("{EXCUSED}: {excused}");
    assert!(is_verbose || excused >= 5, "the seeds hardly reach: {EXCUSED}");
}
