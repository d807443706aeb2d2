//! Lost servers, lost quorums, and rescues.

use std::time::Duration;

use jetstream_meta::{FileAction, Observations, Request, StoredStream};

use crate::moves::named;
use crate::network::{ACCOUNT, Network, code, config, stream_request};
use crate::server::Files;
use crate::streams::{tagged, with_tags};

const SECOND: Duration = Duration::from_secs(1);

/// Five servers, of which the first three have the stream `S`.
fn with_stream(seed: u64) -> Network {
    let mut network = with_tags(&[&["a"], &["a"], &["a"], &[], &[]], seed).started();
    network.create(tagged("S", 3, &["a"])).unwrap();
    network.settle();
    network
}

fn rescue(stream: &str) -> Request {
    Request::RescueStream { account: ACCOUNT.into(), stream: stream.into() }
}

#[test]
fn a_server_whose_disk_is_full_when_it_receives_the_metadata_joins_without_a_restart() {
    let mut network = Network::running(3, 1);
    let at = (network.leader() + 1) % 3;
    network.replace(at);
    network.servers[at].files.disk.set_capacity(Some(0));
    network.pass(2 * SECOND);
    assert!(network.process(at).metadata.is_none());
    network.servers[at].files.disk.set_capacity(None);
    network.until("the metadata", |network| network.process(at).metadata.is_some());
}

#[test]
fn a_server_with_an_empty_disk_takes_the_place_of_its_name() {
    let mut network = Network::running(3, 1);
    (0..6).for_each(|number| _ = network.create(config(&format!("S{number}"), 1 + number % 2 * 2)).unwrap());
    for at in 0..3 {
        let load = {
            let id = network.process(at).id();
            network.metadata().load(id)
        };
        network.replace(at);
        network.settle();
        let (id, metadata) = (network.process(at).id(), network.metadata());
        assert_eq!((metadata.servers().count(), metadata.load(id)), (3, load));
    }
}

#[test]
fn a_stream_that_has_lost_two_of_three_disks_begins_again_on_the_third() {
    let mut network = with_stream(2);
    let group = network.record("S").assignment.group;
    network.replace(0);
    network.replace(2);
    network.settle();
    let assignment = network.record("S").assignment.clone();
    assert!(assignment.group > group && assignment.bootstrap_server.server == network.process(1).id());
}

#[test]
fn a_stream_without_a_quorum_continues_when_it_is_scaled_down_and_all_missing_peers_are_removed() {
    let mut network = with_stream(10);
    network.kill(0);
    network.kill(1);
    network.pass(2 * SECOND);
    network.submit(Request::Update(stream_request(tagged("S", 1, &["a"]))));
    let remove = |peer: &str| Request::RemovePeer { account: ACCOUNT.into(), stream: "S".into(), peer: peer.into() };
    assert!(network.request(remove("n0")).unwrap().plan.risks.is_empty());
    network.pass(10 * SECOND);
    assert_eq!(network.stream_leader("S"), None);
    assert_eq!(network.request(remove("n1")).unwrap().plan.risks.len(), 1);
    let last = network.process(2).id();
    network.until("one replica", |it| it.record("S").standalone_server() == Some(last));
}

#[test]
fn a_server_that_crashed_before_it_had_a_log_deletes_a_released_replica_only_if_it_is_empty() {
    let mut network = with_stream(11);
    network.update(tagged("S", 1, &["a"])).unwrap();
    network.settle();
    let (metadata, record) = (network.metadata(), network.record("S"));
    let server = (0..3).map(|at| network.process(at).id()).find(|server| record.releases(*server)).unwrap();
    let (account, name, meta) = (ACCOUNT.to_owned(), "S".to_owned(), Ok((config("S", 3), record.created)));
    let (unsupported, adoption, orphaned) = (None, None, None);
    let files =
        StoredStream { account, name, meta, unsupported, has_snapshot: false, is_empty: true, adoption, orphaned };
    assert_eq!(files.decide(&metadata, server, false), FileAction::Delete);
    assert!(matches!(
        StoredStream { is_empty: false, ..files }.decide(&metadata, server, false),
        FileAction::Orphan(_)
    ));
}

#[test]
fn a_stream_without_a_quorum_waits_for_its_servers_until_it_is_rescued() {
    let mut network = with_stream(3);
    assert_eq!(code(network.request(rescue("S"))), 10224);
    let before = network.record("S");
    network.kill(0);
    network.kill(1);
    network.until("the missing servers to be named", |it| {
        let leader = it.leader();
        it.status(leader).stalled.first().is_some_and(|(stream, missing)| *stream == before.id && missing.len() == 2)
    });
    let plan = network.preview(rescue("S")).unwrap().plan;
    assert_eq!((plan.missing.len(), plan.risks.len()), (2, 1));
    network.pass(SECOND * 5);
    assert_eq!(network.record("S"), before);

    network.request(rescue("S")).unwrap();
    network.settle();
    assert_eq!((network.reported("S"), network.stream_leader("S")), (vec![2], Some(2)));
    network.start(0);
    network.start(1);
    network.until("three replicas", |it| it.reported("S").len() == 3);
    network.settle();
}

#[test]
fn a_dead_server_is_removed_and_its_streams_get_other_servers() {
    let mut network = Network::running(4, 4);
    network.create(config("ONE", 1)).unwrap();
    (0..4).for_each(|number| _ = network.create(config(&format!("S{number}"), 3)).unwrap());
    network.settle();
    let (dead, old) = (network.reported("ONE")[0], network.record("ONE"));
    network.kill(dead);
    network.pass(SECOND);
    let plan = network.request(Request::RemoveServer(named(dead))).unwrap().plan;
    assert!(plan.risks.len() == 1 && plan.risks[0].contains("'A > ONE'"), "{plan:?}");
    network.until("three servers", |it| it.metadata().servers().count() == 3);
    network.settle();
    let metadata = network.metadata();
    assert!(metadata.streams().all(|it| it.assignment.voters.len() as i64 == it.config.num_replicas));
    assert!(metadata.stream(old.id).is_none() && metadata.dropped(old.id).is_none(), "its files would be orphans");
    network.update(config("ONE", 1)).unwrap();
}

#[test]
fn a_bootstrap_server_that_dies_at_any_step_is_replaced() {
    for steps in (1..30).step_by(3) {
        let mut network = Network::running(3, steps);
        network.create(config("OTHER", 3)).unwrap();
        let request = network.submit(Request::Create(stream_request(config("S", 3))));
        network.until("the record", |it| it.metadata().find(ACCOUNT, "S").is_some());
        let bootstrap_server = network.record("S").assignment.bootstrap_server.server;
        let bootstrap_server = network.slot(bootstrap_server).unwrap();
        (1..steps).for_each(|_| network.step());
        let is_leader = network.try_leader() == Some(bootstrap_server);
        network.kill(bootstrap_server);
        if steps % 2 == 0 {
            network.start(bootstrap_server);
        }
        if !is_leader {
            network.response(request).unwrap();
        }
        if steps % 2 == 1 {
            network.until("a leader", |it| it.stream_leader("S").is_some());
            network.start(bootstrap_server);
        }
        network.settle();
    }
}

#[test]
fn the_meta_group_is_rescued_from_its_most_recent_metadata() {
    let mut network = Network::running(5, 5);
    network.create(config("OLD", 5)).unwrap();
    assert_eq!(code(network.request(Request::RescueMeta)), 10224);
    network.kill(0);
    network.create(config("NEW", 3)).unwrap();
    network.settle();
    let cluster = network.metadata().cluster_id();
    (1..4).for_each(|at| network.kill(at));
    network.start(0);
    network.replace(1);
    network.pass(SECOND * 5);
    assert_eq!(network.try_leader(), None, "the meta group does not begin again while servers are missing");

    let requests = [0, 1, 4].map(|at| network.submit_at(at, Request::RescueMeta));
    for request in requests {
        assert_eq!(network.response(request).unwrap().responder, Some(network.process(4).id()));
    }
    network.create(config("AFTER", 3)).unwrap();
    assert_ne!(network.metadata().cluster_id(), cluster);
    network.start(2);
    network.start(3);
    network.settle();
    assert_eq!((network.metadata().stream_count(), network.metadata().servers().count()), (3, 5));
}

#[test]
fn the_meta_group_continues_from_its_best_copy_when_all_servers_are_back_and_most_are_empty() {
    let mut network = Network::running(5, 12);
    network.create(config("OLD", 5)).unwrap();
    network.settle();
    network.kill(0);
    network.create(config("NEW", 3)).unwrap();
    network.settle();
    network.kill(4);
    (1..4).for_each(|at| network.replace(at));
    network.start(0);
    network.pass(SECOND * 10);
    assert_eq!(network.try_leader(), None, "the missing server has the newer copy");
    network.start(4);
    network.settle();
    let best = network.process(4).id();
    assert_eq!(network.shared.rescues, [best]);
    assert_eq!((network.metadata().stream_count(), network.metadata().servers().count()), (2, 5));
}

#[test]
fn the_meta_group_waits_for_a_server_that_only_the_older_copy_lists() {
    let mut network = Network::running(6, 13);
    let voters = network.metadata().servers().filter(|it| it.is_voter).map(|it| it.id).collect::<Vec<_>>();
    let (mut order, ids): (Vec<_>, Vec<_>) = (0..6).map(|at| (at, network.process(at).id())).unzip();
    order.sort_by_key(|at| !voters.contains(&ids[*at]));
    let (stale, removed) = (order[0], order[5]);
    network.pass(SECOND);
    [stale, removed].into_iter().for_each(|at| network.kill(at));
    network.pass(SECOND * 2);
    network.request(Request::RemoveServer(named(removed))).unwrap();
    network.until("five servers", |it| it.metadata().servers().count() == 5);
    network.pass(SECOND);
    order[2..5].iter().for_each(|at| network.replace(*at));
    network.pass(SECOND * 2);
    network.start(stale);
    network.pass(SECOND * 10);
    assert_eq!(network.try_leader(), None);
    network.replace(removed);
    network.settle();
}

#[test]
fn metadata_of_another_history_is_replaced_after_most_servers_were_restored_from_images() {
    let restart = |network: &mut Network, servers: &[usize]| {
        network.pass(SECOND);
        servers.iter().for_each(|at| network.kill(*at));
        servers.iter().for_each(|at| network.start(*at));
        network.leader();
    };
    // How often all servers restart in the history that is lost, and in the one that continues.
    for (lost_restarts, new_restarts) in [(0, 0), (1, 1), (3, 0)] {
        let mut network = Network::running(3, 14);
        network.pass(SECOND);
        let images = [0, 1].map(|at| {
            let files = &network.servers[at].files;
            (files.disk.after_crash(disk::CrashOutcome::Kept), files.log.clone())
        });
        (0..lost_restarts).for_each(|_| restart(&mut network, &[0, 1, 2]));
        network.create(config("LOST", 1)).unwrap();
        let lost = network.record("LOST").id;
        network.pass(SECOND);
        (0..3).for_each(|at| network.kill(at));
        for (at, (disk, log)) in images.into_iter().enumerate() {
            network.servers[at].files = Files { disk: disk.into(), log, ..Files::empty() };
            network.start(at);
        }
        network.create(config("NEW", 1)).unwrap();
        assert_ne!(network.record("NEW").id, lost, "the logs of one stream would pass for those of the other");
        (0..new_restarts).for_each(|_| restart(&mut network, &[0, 1]));
        network.start(2);
        network.until("its own metadata", |it| it.process(2).metadata.is_some());
        network.servers[2].files.followed = 0;
        network.until("the other history", |it| it.process(2).meta.metadata().find(ACCOUNT, "NEW").is_some());
        network.settle();
        assert_eq!(network.metadata().stream_count(), 1);
    }
}

/// Changes `S` while the servers `stale` are down, and rescues the meta group from their metadata. Then all servers run.
fn undo_by_rescue(network: &mut Network, stale: &[usize], change: impl FnOnce(&mut Network)) {
    network.pass(SECOND);
    stale.iter().for_each(|at| network.kill(*at));
    change(network);
    network.settle();
    network.pass(SECOND);
    (0..network.servers.len()).for_each(|at| network.kill(at));
    stale.iter().for_each(|at| network.start(*at));
    network.pass(SECOND * 5);
    let request = network.submit_at(stale[0], Request::RescueMeta);
    network.response(request).unwrap();
    network.leader();
    heal(network);
    network.settle();
    network.pass(SECOND * 5);
    network.settle();
}

#[test]
fn replicas_that_a_rescued_metadata_does_not_know_are_never_deleted_or_overwritten() {
    let mut network = with_tags(&[&["a"], &["a"], &["a"], &["b"], &["b"], &["b"], &[]], 6).started();
    network.create(tagged("S", 3, &["a"])).unwrap();
    network.settle();
    let old = network.record("S");
    undo_by_rescue(&mut network, &[6], |it| _ = it.update(tagged("S", 3, &["b"])).unwrap());
    assert_eq!(network.reported("S"), [0, 1, 2]);
    assert!(network.record("S").assignment.group > old.assignment.group, "it has begun again, empty");
    let stores = |it: &Network| (0..7).filter(|at| it.servers[*at].files.holds(old.id)).collect::<Vec<_>>();
    let newer: Vec<_> = stores(&network).into_iter().filter(|at| *at > 2).collect();
    assert_eq!(newer, [3, 4, 5]);

    // One of them gets a new replica; the others stay even when the stream is deleted.
    network.servers[3].settings.server.tags.push("a".into());
    network.kill(3);
    network.start(3);
    network.settle();
    network.pass(SECOND * 2);
    network.request(Request::EvacuatePeer { account: ACCOUNT.into(), stream: "S".into(), peer: "n0".into() }).unwrap();
    network.settle();
    assert_eq!(network.reported("S"), [1, 2, 3]);
    assert_eq!(network.servers[3].files.set_aside, [old.id]);
    assert!(!stores(&network).contains(&0), "a replica of the new group is deleted as usual");
    network.request(Request::Delete { account: ACCOUNT.into(), stream: "S".into(), attempt: None }).unwrap();
    network.settle();
    assert_eq!(stores(&network), [4, 5]);
}

#[test]
fn a_stream_that_ran_alone_is_not_overwritten_by_the_replica_of_a_rescued_metadata() {
    let mut network = with_stream(7);
    let (id, leader) = (network.record("S").id, network.stream_leader("S").unwrap());
    undo_by_rescue(&mut network, &[(leader + 1) % 3], |it| _ = it.update(tagged("S", 1, &["a"])).unwrap());
    assert_eq!(network.reported("S"), [0, 1, 2]);
    assert_eq!(network.servers[leader].files.set_aside, [id]);
}

#[test]
fn a_group_that_outlives_a_rescue_keeps_its_replicas() {
    let mut network = with_stream(8);
    undo_by_rescue(&mut network, &[4], |_| {});
    let assignment = network.record("S").assignment.clone();
    assert!(assignment.forgotten.as_ref().is_some_and(|forgotten| forgotten.start > assignment.group));
    assert!(network.servers.iter().all(|server| server.files.set_aside.is_empty()));
}

#[test]
fn random_requests_and_faults_end_with_all_streams_in_place() {
    for seed in test_size::seeds(6, 300, 1000) {
        let mut network = Network::running(5, seed);
        network.record_loss = 20;
        for _ in 0..60 {
            let (at, number) = (network.rng.below(5) as usize, network.rng.below(4));
            let (account, stream, peer) = (ACCOUNT.to_owned(), format!("S{number}"), format!("n{at}"));
            let body = stream_request(config(&stream, [1, 3, 3, 5][network.rng.below(4) as usize]));
            let request = match network.rng.below(16) {
                0..=2 => Some(Request::Create(body)),
                3..=5 => Some(Request::Update(body)),
                6 => Some(Request::EvacuatePeer { account, stream, peer }),
                7 => Some(Request::RemovePeer { account, stream, peer }),
                8 => Some(Request::CancelMove { account, stream }),
                9 if at == 0 => Some(Request::Delete { account, stream, attempt: None }),
                9 => Some(Request::StepDown(None)),
                10 | 11 => {
                    network.kill(at);
                    None
                }
                12 => {
                    network.servers[at].partition = 1;
                    None
                }
                _ => {
                    heal(&mut network);
                    None
                }
            };
            if let (Some(request), Some(leader)) = (request, network.try_leader()) {
                network.submit_at(leader, request);
            }
            let steps = [3, 12, 80][network.rng.below(3) as usize];
            (0..network.rng.below(steps)).for_each(|_| network.step());
        }
        heal(&mut network);
        network.record_loss = 0;
        network.pass(SECOND);
        network.settle();
        for record in network.metadata().streams() {
            assert_eq!(record.assignment.voters.len() as i64, record.config.num_replicas);
            assert_eq!(record.is_standalone, record.config.num_replicas == 1);
            assert_eq!(network.shared.leaders.leader(record.id).is_none(), record.is_standalone);
        }
    }
}

fn heal(network: &mut Network) {
    for at in 0..network.servers.len() {
        network.servers[at].partition = 0;
        if network.servers[at].process.is_none() {
            network.start(at);
        }
    }
}

#[test]
fn the_last_replica_continues_from_its_log_although_a_power_failure_took_its_metadata_and_its_first_snapshot() {
    let mut network = with_stream(9);
    network.update(tagged("S", 1, &["a"])).unwrap();
    network.settle();
    let (metadata, server) = (network.metadata(), network.record("S").standalone_server().expect("it has one replica"));
    let (account, name, meta) = (ACCOUNT.to_owned(), "S".to_owned(), Err("meta.inf is missing".to_owned()));
    let files = StoredStream {
        account,
        name,
        meta,
        unsupported: None,
        has_snapshot: false,
        is_empty: false,
        adoption: None,
        orphaned: None,
    };
    assert_eq!(files.decide(&metadata, server, true), FileAction::Follow);
    assert!(matches!(files.decide(&metadata, server, false), FileAction::Offline(_)));
    assert_eq!(StoredStream { is_empty: true, ..files }.decide(&metadata, server, false), FileAction::SetAside);
}
