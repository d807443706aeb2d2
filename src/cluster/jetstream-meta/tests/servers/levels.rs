//! Servers that support different levels.

use std::path::Path;
use std::time::Duration;

use jetstream_meta::{Error, MemberState, Request};
use level::Level;
use raft_group::{Payload, RaftLog, StreamId};

use crate::network::{Network, code, config};
use crate::server::Process;

const SECOND: Duration = Duration::from_secs(1);

/// Creates servers that support these levels, and that keep their whole log.
fn with_levels(levels: &[u8], seed: u64) -> Network {
    let mut network = Network::new(levels.len(), seed);
    for (server, level) in network.servers.iter_mut().zip(levels) {
        (server.settings.tuning.level, server.settings.tuning.snapshot_bytes) = (Level(*level), u64::MAX);
    }
    network
}

/// Stops a server cleanly, and gives it a build with this level.
fn install(network: &mut Network, at: usize, level: u8) {
    network.process(at).meta.stop();
    network.kill(at);
    network.servers[at].settings.tuning.level = Level(level);
}

fn restart_with(network: &mut Network, at: usize, level: u8) {
    install(network, at, level);
    network.start(at);
    let id = network.process(at).id();
    network.until("its level in the table", |it| it.metadata().server(id).unwrap().level == Level(level));
    network.settle();
}

fn refusal(network: &mut Network, level: u8) -> String {
    network.request(Request::Upgrade(Level(level))).unwrap_err().description
}

/// Returns the levels of the entries in a server's meta log.
fn entry_levels(network: &Network, at: usize) -> Vec<u8> {
    let log = &network.servers[at].files.log;
    let state = log.states().into_iter().find(|state| state.identity.stream == StreamId::META).unwrap();
    let levels = log.load(state).entries.into_iter().filter_map(|entry| match entry.payload {
        Payload::Data(data) => data.first().copied(),
        Payload::Membership(_) => None,
    });
    levels.collect()
}

#[test]
fn a_new_cluster_begins_at_the_highest_level_that_all_its_founders_support() {
    for (seed, (levels, expected)) in (0..).zip([([6, 5, 6], 5), ([5, 5, 4], 4), ([4, 5, 5], 4), ([6, 6, 6], 6)]) {
        let metadata = with_levels(&levels, seed).started().metadata();
        assert_eq!((metadata.level(), metadata.servers().count()), (Level(expected), 3), "{levels:?}");
    }
}

#[test]
fn a_leader_raises_a_cluster_to_the_required_level_although_a_member_lacks_it() {
    let mut network = with_levels(&[4, 4, 3], 3);
    (0..3).for_each(|at| network.start(at));
    network.until("n2 to stop", |it| matches!(it.status(2).member_state, MemberState::Failed(_)));
    network.kill(2);
    network.until("the others", |it| (0..2).all(|at| it.status(at).member_state == MemberState::Current));
    assert_eq!(network.metadata().level(), Level(4));

    network.servers[2].settings.tuning.level = Level(4);
    network.start(2);
    network.settle();
    assert_eq!(network.metadata().servers().map(|server| server.level).collect::<Vec<_>>(), [Level(4); 3]);
}

#[test]
fn newer_servers_write_the_old_level_and_can_go_back_until_the_upgrade() {
    let mut network = with_levels(&[4, 4, 4], 1).started();
    for (number, level) in [5, 5, 5, 4, 4, 4].into_iter().enumerate() {
        restart_with(&mut network, number % 3, level);
        network.create(config(&format!("S{number}"), 3)).unwrap();
        network.pass(SECOND * 3);
        assert_eq!(network.metadata().level(), Level(4));
    }
    assert!((0..3).flat_map(|at| entry_levels(&network, at)).all(|level| level <= 4));
}

#[test]
fn an_upgrade_needs_every_member_and_then_locks_older_builds_out() {
    let mut network = with_levels(&[5, 5, 4, 4, 4], 2);
    (0..4).for_each(|at| network.start(at));
    network.settle();
    network.create(config("S", 2)).unwrap();
    assert_eq!(refusal(&mut network, 5), "format level 5 needs a newer build on n2, n3");
    restart_with(&mut network, 2, 5);
    install(&mut network, 3, 5);
    network.pass(SECOND * 30);
    assert_eq!(refusal(&mut network, 5), "format level 5 needs a newer build on n3");
    network.start(3);
    restart_with(&mut network, 3, 5);
    network.kill(3);
    network.pass(SECOND * 2);
    assert!(refusal(&mut network, 6).starts_with("format level 6 needs"));
    assert!(network.preview(Request::Upgrade(Level(5))).unwrap().is_changed);
    assert_eq!(network.metadata().level(), Level(4));

    assert!(network.request(Request::Upgrade(Level(5))).unwrap().is_changed);
    assert!(!network.request(Request::Upgrade(Level(5))).unwrap().is_changed);
    assert_eq!(refusal(&mut network, 4), "the cluster already has format level 5");
    network.create(config("T", 2)).unwrap();
    network.settle();
    let levels = entry_levels(&network, 0);
    assert_eq!((levels.iter().filter(|level| **level == 5).count(), levels.last()), (1, Some(&1)));

    // A new server with an older build, and one that went back while it was offline.
    network.start(4);
    network.until(
        "the refusal",
        |it| matches!(it.status(4).member_state, MemberState::Refused(why) if why.contains("level 5")),
    );
    assert_eq!(network.metadata().servers().count(), 4);
    network.kill(4);
    network.servers[3].settings.tuning.level = Level(4);
    network.start(3);
    network.until(
        "n3 to stop",
        |it| matches!(it.status(3).member_state, MemberState::Failed(why) if why.contains("newer")),
    );
    network.kill(3);
    network.servers[3].settings.tuning.level = Level(5);
    network.start(3);
    network.settle();

    install(&mut network, 0, 4);
    let server = &network.servers[0];
    let snapshot = server.files.disk.contents(Path::new("/meta/mark"));
    let started = Process::start(server.settings.clone(), &server.files, network.shared.now, &mut network.rng);
    assert!(matches!(started, Err(Error::Format(error)) if error.is_newer()));
    assert_eq!(server.files.disk.contents(Path::new("/meta/mark")), snapshot);
}

#[test]
fn a_rescue_keeps_the_level_and_admits_no_older_server() {
    for (seed, (level, others)) in (0..).zip([(4, 5), (5, 4)]) {
        let mut network = with_levels(&[level; 3], seed).started();
        (0..3).for_each(|at| restart_with(&mut network, at, 5));
        (1..3).for_each(|at| network.kill(at));
        network.servers[1].settings.tuning.level = Level(others);
        network.replace(1);
        network.pass(SECOND * 5);
        let request = network.submit_at(0, Request::RescueMeta);
        network.response(request).unwrap();
        network.pass(SECOND * 5);
        let (metadata, new) = (network.metadata(), network.process(1).id());
        assert_eq!((metadata.level(), metadata.server(new).is_some()), (Level(level), others >= level));
        if others < level {
            assert_eq!(code(network.request(Request::Upgrade(Level(level)))), 0);
        }
    }
}
