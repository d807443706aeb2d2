//! Well-formed messages that no trusted peer would send may harm a group, but must not cause a panic.

use std::time::Duration;

use clock::Rng;

use super::scenario::{create, settle};
use super::wire::Dice;
use super::world::{MS, Profile, Storage, World};
use crate::{Body, LogChange, LogPoint, Message, Output, RaftContext, RaftMessage, Retention};

/// Returns an idle cluster of three servers whose stream has some messages.
pub(super) fn idle_world(seed: u64) -> World {
    let profile = Profile {
        storage: Storage::Synced,
        loses_data: false,
        loses_resignations: false,
        snapshot_bytes: 100_000,
        window_bytes: 2000,
        lag_bytes: 1000,
    };
    let mut world = create(Rng::seeded(seed), profile, 3, false);
    world.set_load(Some(20 * MS));
    world.expect("writes", 2000 * MS, |world| world.oracle.acknowledged.len() > 2);
    settle(&mut world, 2000 * MS);
    world
}

#[test]
fn no_message_causes_a_panic() {
    for seed in test_size::seeds(150, 1000, 2500) {
        let mut world = idle_world(seed);
        let slot = world.any_server();
        let members = world.servers[slot].group().unwrap().membership().members.clone();
        let mut dice = Dice { rng: Rng::seeded(seed), near: LogPoint::default(), members };
        let mut now = world.servers[slot].clock(world.now);
        let process = world.process(slot);
        let (local_peer, liveness) = (process.local_peer.as_mut().unwrap(), &mut process.liveness);
        let mut writes = Vec::new();
        for _ in 0..200 {
            let sender = dice.members[dice.rng.below(3) as usize];
            now = now + Duration::from_millis(dice.rng.below(200));
            liveness.handle_traffic(sender.server, now);
            let context = RaftContext { now, servers: liveness };
            let group = local_peer.group_mut().unwrap();
            let (identity, status) = (group.identity(), group.status(context));
            dice.near = LogPoint { term: status.term, index: status.last };
            let message = dice.message(identity.group, sender.peer, identity.peer);
            if let Message::Raft(RaftMessage { body: Body::Install(snapshot), .. }) = &message {
                group.handle_snapshot_fetched(snapshot.clone());
            }
            if let Some(snapshot) = group.snapshot().filter(|_| dice.rng.below(20) == 0) {
                local_peer.handle_snapshot_durable(&snapshot, Retention::ForMembers);
            }
            local_peer.handle_message(context, sender.server, message);
            if dice.rng.below(2) == 0 {
                writes.drain(..).for_each(|(peer, number)| local_peer.handle_written(peer, number));
            }
            while dice.rng.below(8) > 0
                && let Some(output) = local_peer.poll_output(context)
            {
                if let Output::Log(LogChange::Write(write)) = output {
                    writes.push((write.state.identity.peer, write.number));
                }
            }
        }
    }
}
