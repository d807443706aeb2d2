//! The first start, joining, restarts, and the snapshot.

use std::path::Path;
use std::time::Duration;

use jetstream_meta::{Error, MemberState, Offer, Request};
use raft_group::Role;
use store::DirectoryKeys;
use store_format::cipher::{Cipher, ServerKey};

use crate::network::{ACCOUNT, Network, code, config};
use crate::server::Process;

const SECOND: Duration = Duration::from_secs(1);

fn voters(network: &mut Network) -> Vec<Option<usize>> {
    let leader = network.leader();
    let members = network.status(leader).group.expect("it leads").members;
    members.iter().filter(|it| it.member.role != Role::Learner).map(|it| network.slot(it.member.server)).collect()
}

#[test]
fn the_first_start_waits_for_all_routes() {
    let mut network = Network::new(3, 1);
    network.start(2);
    network.start(0);
    network.pass(SECOND * 5);
    assert_eq!(network.status(0).member_state, MemberState::Waiting(vec!["n1".to_owned()]));
    network.start(1);
    network.settle();
    assert_eq!(voters(&mut network).len(), 3);
}

#[test]
fn servers_that_start_in_any_order_and_lose_notes_form_one_cluster() {
    for seed in 0..12 {
        let mut network = Network::new(3 + seed as usize % 5, seed);
        network.record_loss = 4;
        let mut order: Vec<_> = (0..network.servers.len()).collect();
        order.sort_by_cached_key(|_| network.rng.next_u64());
        for at in order {
            network.start(at);
            (0..network.rng.below(8)).for_each(|_| network.step());
        }
        network.settle();
        let count = network.servers.len();
        assert_eq!(network.metadata().servers().count(), count, "seed {seed}");
        network.until("five voters at most", |it| voters(it).len() == count.min(5));
    }
}

#[test]
fn an_operator_begins_a_cluster_without_a_missing_server() {
    let mut network = Network::new(3, 2);
    network.start(1);
    network.start(2);
    network.pass(SECOND);
    let request = network.submit_at(2, Request::Bootstrap);
    assert_eq!(network.response(request).unwrap().plan.missing, ["n0"]);
    network.settle();
    network.create(config("S", 2)).unwrap();
    network.start(0);
    network.settle();
    assert_eq!(voters(&mut network).len(), 3);
    network.pass(SECOND * 6);
    assert_eq!(code(network.request(Request::Bootstrap)), 10224);
}

#[test]
fn a_server_alone_joins_another_cluster_only_while_it_has_no_streams() {
    let mut network = Network::new(3, 3);
    for (at, server) in network.servers.iter_mut().enumerate() {
        (server.routes, server.partition) = (Vec::new(), at as u8);
    }
    (0..3).for_each(|at| network.start(at));
    network.pass(SECOND * 4);
    for at in [0, 1] {
        let request = network.submit_at(at, Request::Create(crate::network::stream_request(config("S", 1))));
        network.response(request).unwrap();
    }
    network.servers[2].files.followed = 0;
    network.servers[2].partition = 0;
    network
        .until("n2 to join", |it| it.process(2).metadata.as_ref().is_some_and(|metadata| metadata.stream_count() == 1));

    network.servers[1].partition = 0;
    network.pass(SECOND * 3);
    assert_ne!(network.process(1).meta.cluster_id(), network.process(0).meta.cluster_id());
    assert_eq!(network.process(0).meta.metadata().servers().count(), 2);
    let refused = network.status(0).refused;
    assert!(refused.len() == 1 && refused[0].starts_with("server n1 belongs to the JetStream cluster"), "{refused:?}");
}

#[test]
fn a_seed_that_has_lost_its_disk_returns_to_its_cluster_however_long_it_was_alone() {
    for seconds in [2, 10] {
        let mut network = Network::new(3, seconds);
        network.servers.iter_mut().for_each(|server| server.routes.retain(|other| *other == 0));
        let mut network = network.started();
        network.create(config("S", 3)).unwrap();
        network.settle();
        let cluster = network.metadata().cluster_id();
        network.servers[0].partition = 1;
        network.replace(0);
        network.pass(Duration::from_secs(seconds));
        let request = network.submit_at(0, Request::Create(crate::network::stream_request(config("LOCAL", 1))));
        assert_eq!(code(network.response(request)), if seconds == 2 { 10008 } else { 0 });
        network.pass(SECOND / 2);
        (network.servers[0].partition, network.servers[0].files.followed) = (0, 0);
        network.until("the seed to return", |it| it.process(0).meta.cluster_id() == cluster);
        network.settle();
        assert_eq!((network.metadata().cluster_id(), network.reported("S")), (cluster, vec![0, 1, 2]));
    }
}

#[test]
fn two_empty_servers_leave_the_cluster_that_they_have_begun_for_the_survivor() {
    for seed in 0..4 {
        let mut network = Network::new(3, seed);
        network.servers.iter_mut().for_each(|server| server.routes.retain(|other| *other == 0));
        let mut network = network.started();
        network.create(config("S", 3)).unwrap();
        network.settle();
        let cluster = network.metadata().cluster_id();
        network.kill(2);
        (0..2).for_each(|at| network.replace(at));
        network.until("another cluster", |it| it.process(1).meta.cluster_id().is_some_and(|id| Some(id) != cluster));
        network.pass(SECOND * 2);
        network.start(2);
        network.until("one cluster", |it| {
            (0..2).all(|at| it.process(at).meta.cluster_id() == it.process(2).meta.cluster_id())
        });
        network.settle();
        assert_eq!((voters(&mut network).len(), network.metadata().streams().count()), (3, 1));
    }
}

#[test]
fn empty_servers_stop_waiting_for_a_cluster_whose_last_copy_is_lost() {
    let mut network = Network::running(3, 12);
    let cluster = network.metadata().cluster_id();
    (1..3).for_each(|at| network.replace(at));
    network.pass(SECOND);
    network.kill(0);
    network.pass(SECOND * 10);
    assert_eq!(network.process(1).meta.cluster_id(), cluster, "the missing server may return with its disk");
    network.replace(0);
    network.settle();
    assert_eq!(voters(&mut network).len(), 3);
}

#[test]
fn a_second_server_with_the_name_of_a_live_one_is_refused() {
    let mut network = Network::new(4, 4);
    network.servers[3].settings.server.name = "n1".to_owned();
    (0..3).for_each(|at| network.start(at));
    network.settle();
    network.start(3);
    let refused = MemberState::Refused("another server has the name n1".to_owned());
    network.until("the refusal", |it| it.status(3).member_state == refused);
    assert_eq!(network.metadata().servers().count(), 3);
}

#[test]
fn a_learner_takes_the_place_of_a_voter_that_is_lost() {
    let mut network = Network::running(6, 5);
    let lost = voters(&mut network)[1].unwrap();
    network.kill(lost);
    network.pass(SECOND * 10);
    assert!(voters(&mut network).contains(&None), "it is not replaced early");
    network.until("five live voters", |it| voters(it).iter().flatten().count() == 5 && voters(it).len() == 5);
    network.start(lost);
    network.settle();
    assert!(!voters(&mut network).contains(&Some(lost)));
}

#[test]
fn a_server_that_was_away_fetches_the_metadata_in_pieces() {
    let mut network = Network::running(3, 6);
    network.create(config("GONE", 3)).unwrap();
    network.kill(2);
    network.request(Request::Delete { account: ACCOUNT.into(), stream: "GONE".into(), attempt: None }).unwrap();
    (0..60).for_each(|number| _ = network.create(config(&format!("S{number}"), 1)).unwrap());
    // A leader keeps the log for a member that lags, unless the log needs the space.
    let leader = network.leader();
    let process = network.servers[leader].process.as_mut().unwrap();
    process.with(&network.shared, |meta, context| meta.handle_host(context, raft_group::HostInput::SnapshotWanted));
    network.pass(SECOND);
    network.controls.clear();
    network.record_loss = 5;
    network.start(2);
    network.settle();
    assert!(network.controls.iter().filter(|control| control.len() >= 1000).count() > 10);
}

#[test]
fn a_restarted_server_follows_no_metadata_that_is_older_than_before() {
    // The commit of the last change is in no log, so the metadata that a server finds is older than the one it followed.
    let mut network = Network::running(3, 7);
    network.create(config("S", 1)).unwrap();
    (0..3).for_each(|at| network.kill(at));
    network.start(0);
    network.pass(SECOND * 3);
    assert!(network.process(0).metadata.is_none());
    network.start(1);
    network.settle();

    // A little later it is, and a server runs its streams without a quorum.
    network.pass(SECOND);
    (0..2).for_each(|at| network.kill(at));
    network.start(0);
    network.until("a table", |it| it.process(0).metadata.is_some());
    assert_eq!(network.status(0).member_state, MemberState::Leaderless);
    let request = network.submit_at(0, Request::PurgeAccount { account: ACCOUNT.into() });
    assert_eq!(code(network.response(request)), 10008);
}

#[test]
fn a_damaged_snapshot_is_fetched_again_and_deletes_nothing() {
    let mut network = Network::running(3, 8);
    (0..6).for_each(|number| _ = network.create(config(&format!("S{number}"), 1)).unwrap());
    network.kill(1);
    assert!(network.servers[1].files.disk.flip(Path::new("/meta/mark"), 20, 1));
    network.start(1);
    network.settle();
    assert_eq!(network.servers[1].files.stores.len(), 2);
    assert_eq!(voters(&mut network).len(), 3);
}

#[test]
fn the_snapshot_is_encrypted_and_follows_a_change_of_the_key() {
    let keys = |current, previous: Option<&str>| {
        Some(DirectoryKeys {
            cipher: Cipher::Aes,
            current: ServerKey::new(current),
            previous: previous.map(ServerKey::new),
        })
    };
    let mut network = Network::new(1, 9);
    network.servers[0].files.keys = keys("first", None);
    let mut network = network.started();
    network.create(config("CONFIDENTIAL", 1)).unwrap();
    for (keys, opens) in [
        (None, false),
        (keys("other", None), false),
        (keys("second", Some("first")), true),
        (keys("second", None), true),
    ] {
        network.servers[0].process.iter_mut().for_each(|process| process.meta.stop());
        network.kill(0);
        let server = &mut network.servers[0];
        let snapshot = server.files.disk.contents(Path::new("/meta/mark")).unwrap();
        assert!(!snapshot.windows(12).any(|window| window == b"CONFIDENTIAL"));
        server.files.keys = keys;
        match Process::start(server.settings.clone(), &server.files, network.shared.now, &mut network.rng) {
            Ok(process) => assert!(opens && process.meta.metadata().find(ACCOUNT, "CONFIDENTIAL").is_some()),
            Err(error) => assert!(!opens && matches!(error, Error::WrongKey { .. }), "{error}"),
        }
    }
}

fn offer(name: &str, created: i64, servers: &[&str], last_sequence: u64) -> Request {
    let (config, created) = (config(name, servers.len().max(1) as i64), clock::Timestamp::from_nanos(created));
    let servers = servers.iter().map(|name| jetstream_api::short_hash(name)).collect();
    Request::Adopt(Box::new(Offer {
        account: ACCOUNT.into(),
        config,
        created,
        servers,
        last_sequence,
        is_chosen: false,
    }))
}

#[test]
fn streams_that_servers_bring_along_are_entered_unless_their_name_is_taken_or_deleted() {
    let mut network = Network::new(3, 10);
    (0..3).for_each(|at| network.start(at));
    let first = network.submit_at(2, offer("S", 1, &[], 0));
    assert!(network.response(first).unwrap().streams[0].is_standalone);
    assert_eq!(network.reported("S"), [2]);
    for (at, created, expected) in [(2, 1, 0), (1, 2, 10058), (1, 1, 10058)] {
        let request = network.submit_at(at, offer("S", created, &[], 0));
        assert_eq!(code(network.response(request)), expected);
    }
    network.request(Request::Delete { account: ACCOUNT.into(), stream: "S".into(), attempt: None }).unwrap();
    let again = network.submit_at(2, offer("S", 1, &[], 0));
    assert_eq!(code(network.response(again)), 10059);
}

#[test]
fn a_server_that_leaves_learns_that_the_name_of_its_files_is_taken() {
    let mut network = Network::running(3, 12);
    network.create(config("S", 1)).unwrap();
    let leaving = network.reported("S")[0];
    network.remove(leaving).unwrap();
    let request = network.submit_at(leaving, offer("S", 2, &[], 0));
    assert_eq!(code(network.response(request)), 10058);
}

#[test]
fn a_stream_from_nats_server_begins_at_its_best_replica() {
    let mut network = Network::running(3, 11);
    let servers = ["n0", "n1", "n2"];
    let requests = [(0, 7), (1, 9), (2, 8)].map(|(at, last)| {
        network.pass(SECOND);
        network.submit_at(at, offer("S", 1, &servers, last))
    });
    requests.into_iter().for_each(|request| _ = network.response(request).unwrap());
    network.settle();
    assert_eq!(network.record("S").assignment.bootstrap_server.server, network.process(1).id());
    assert_eq!(network.reported("S"), [0, 1, 2]);
}
