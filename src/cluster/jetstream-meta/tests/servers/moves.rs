//! Scaling, moving, evacuating and removing.

use std::time::Duration;

use jetstream_api::request::{ServerRemoveRequest, StreamMoveRequest};
use jetstream_api::{Placement, StreamConfig};
use jetstream_meta::{MemberState, Request};

use crate::network::{ACCOUNT, Network, code, config, stream_request};
use crate::streams::{tagged, with_tags};

pub(crate) fn named(at: usize) -> ServerRemoveRequest {
    ServerRemoveRequest { peer: format!("n{at}"), peer_id: String::new() }
}

/// Returns the servers that run a stream or have files of it.
fn holding(network: &mut Network, name: &str) -> Vec<usize> {
    network.settle();
    let id = network.record(name).id;
    let holds = |at: &usize| {
        let server = &network.servers[*at];
        server.files.stores.contains_key(&id) || server.process.as_ref().unwrap().streams.contains_key(&id)
    };
    network.live().into_iter().filter(holds).collect()
}

#[test]
fn a_stream_is_scaled_up_and_down_and_keeps_its_leader() {
    let mut network = Network::running(5, 1);
    network.create(config("S", 1)).unwrap();
    let first = network.reported("S")[0];
    for replicas in [3, 5, 3, 1, 3, 1] {
        network.update(config("S", replicas)).unwrap();
        let servers = holding(&mut network, "S");
        assert!(servers.len() == replicas as usize && servers.contains(&first), "R{replicas}: {servers:?}");
        let record = network.record("S");
        assert_eq!((record.is_standalone, record.origin.is_some()), (replicas == 1, false));
    }
    // Each update replaces the desired replicas of the one before.
    let requests = [5, 1, 3, 1].map(|replicas| network.submit(Request::Update(stream_request(config("S", replicas)))));
    requests.into_iter().for_each(|request| _ = network.response(request).unwrap());
    assert_eq!(holding(&mut network, "S"), [first]);
    assert!(network.record("S").is_standalone);
}

#[test]
fn new_replicas_count_from_their_admission_until_their_servers_have_them() {
    let mut network = Network::running(3, 1);
    // Each server has room for 1,000 bytes, and reports that it uses none.
    let scale = |name| {
        let mut request = stream_request(config(name, 3));
        request.stored_bytes = 600;
        Request::Update(request)
    };
    for name in ["A", "B"] {
        network.create(config(name, 1)).unwrap();
    }
    let [first, second] = ["A", "B"].map(|name| network.submit(scale(name)));
    assert_eq!(code(network.response(second)), 10005);
    network.response(first).unwrap();
    network.settle();
    network.request(scale("B")).unwrap();
}

#[test]
fn a_new_placement_moves_only_the_replicas_that_do_not_qualify() {
    let mut network = with_tags(&[&["a"], &["a", "b"], &["a", "b"], &["b"], &["b"], &["c"]], 2).started();
    network.create(tagged("S", 3, &["a"])).unwrap();
    assert_eq!(code(network.update(tagged("S", 1, &["b"]))), 10123);
    assert_eq!(code(network.update(tagged("S", 3, &["c"]))), 10005);
    network.update(tagged("S", 3, &["b"])).unwrap();
    assert_eq!(holding(&mut network, "S")[..2], [1, 2]);

    network.create(tagged("ONE", 1, &["a"])).unwrap();
    network.update(tagged("ONE", 1, &["c"])).unwrap();
    assert_eq!(holding(&mut network, "ONE"), [5]);
    assert!(network.record("ONE").is_standalone);
}

#[test]
fn a_move_that_cannot_end_keeps_all_copies_and_can_be_cancelled() {
    let mut network = with_tags(&[&["a"], &["a"], &["a"], &["b"], &["b"], &["b"]], 3).started();
    let cancel = || Request::CancelMove { account: ACCOUNT.into(), stream: "S".into() };
    network.create(tagged("S", 3, &["a"])).unwrap();
    assert_eq!(code(network.request(cancel())), 10129);
    network.kill(5);
    network.update(tagged("S", 3, &["b"])).unwrap();
    network.pass(Duration::from_secs(3));
    let id = network.record("S").id;
    assert!((0..3).all(|at| network.process(at).streams[&id].group().is_some()));
    assert_eq!(code(network.update(tagged("S", 3, &["a"]))), 10124);
    assert_eq!(code(network.update(tagged("S", 1, &["b"]))), 10124);
    let done = network.request(cancel()).unwrap();
    assert_eq!(done.streams[0].config.placement, tagged("S", 3, &["a"]).placement);
    assert_eq!(holding(&mut network, "S"), [0, 1, 2]);
}

#[test]
fn a_peer_is_removed_only_if_another_server_takes_its_place() {
    let mut network = Network::running(4, 4);
    network.create(config("ALL", 4)).unwrap();
    network.create(config("S", 3)).unwrap();
    let remove = |stream: &str, peer| Request::RemovePeer { account: ACCOUNT.into(), stream: stream.into(), peer };
    assert_eq!(code(network.request(remove("ALL", "n0".into()))), 10075);
    assert_eq!(code(network.request(remove("S", "other".into()))), 10040);
    let leader = network.stream_leader("S").unwrap();
    let request = remove("S", jetstream_api::short_hash(&format!("n{leader}")));
    let before = network.metadata().revision();
    let plan = network.preview(request.clone()).unwrap().plan;
    network.pass(Duration::from_secs(1));
    assert!(
        network.metadata().revision() == before || network.reported("S").contains(&leader),
        "a dry run changes nothing"
    );
    assert_eq!(network.request(request).unwrap().plan, plan);
    assert_eq!(holding(&mut network, "S"), (0..4).filter(|at| *at != leader).collect::<Vec<_>>());
}

#[test]
fn streams_move_between_the_clusters_of_a_supercluster() {
    let mut network = Network::new(6, 5);
    network.servers[3..].iter_mut().for_each(|server| server.settings.server.cluster = "D".to_owned());
    let mut network = network.started();
    network.create(config("S", 3)).unwrap();
    assert_eq!(network.reported("S"), [0, 1, 2]);
    let request = StreamMoveRequest { server: "n1".to_owned(), ..StreamMoveRequest::default() };
    network.request(Request::Move { account: ACCOUNT.into(), stream: "S".into(), request }).unwrap();
    assert_eq!(holding(&mut network, "S"), [3, 4, 5]);
    let placement = Some(Placement { cluster: "C".to_owned(), ..Placement::default() });
    network.update(StreamConfig { placement, ..config("S", 3) }).unwrap();
    assert_eq!(holding(&mut network, "S"), [0, 1, 2]);
}

#[test]
fn evacuation_moves_what_has_another_place_and_names_the_rest() {
    let mut network = with_tags(&[&["x"], &[], &[], &[]], 6).started();
    network.create(tagged("FIXED", 1, &["x"])).unwrap();
    (0..8).for_each(|number| _ = network.create(config(&format!("S{number}"), 1 + number % 2 * 2)).unwrap());
    let plan = network.request(Request::EvacuateServer(named(0))).unwrap().plan;
    let staying: Vec<_> = plan.steps.iter().filter(|step| !step.note.is_empty()).map(|step| &step.stream).collect();
    assert_eq!(staying, ["FIXED"]);
    network.settle();
    assert_eq!((network.servers[0].files.stores.len(), network.process(0).streams.len()), (1, 0));
}

#[test]
fn a_cluster_shrinks_to_one_server_and_grows_again() {
    let mut network = Network::new(5, 7);
    (0..3).for_each(|at| network.start(at));
    network.create(config("R3", 3)).unwrap();
    (0..3).for_each(|number| _ = network.create(config(&format!("S{number}"), 1)).unwrap());
    assert_eq!(code(network.request(Request::RemoveServer(named(9)))), 10044);
    let mut removed = 0;
    for _ in 0..2 {
        removed = network.leader();
        assert!(network.remove(removed).unwrap().plan.risks.is_empty());
        network.until("the server to leave", |it| it.process(removed).is_removed);
        assert!(!network.process(removed).joins_again, "it has not restarted");
        network.settle();
    }
    let last = network.leader();
    let (metadata, id) = (network.metadata(), network.process(last).id());
    assert_eq!((metadata.servers().count(), metadata.load(id).streams), (1, 4));
    assert_eq!(code(network.request(Request::RemoveServer(named(last)))), 10005);

    network.kill(removed);
    [removed, 3, 4].into_iter().for_each(|at| network.start(at));
    network.until("three replicas", |it| it.reported("R3").len() == 3);
    assert_eq!(network.status(removed).member_state, MemberState::Removed);
    assert!(network.process(removed).joins_again);
    assert_eq!(holding(&mut network, "R3"), [last, 3, 4]);
}

#[test]
fn leaders_do_not_return_to_a_server_that_was_away() {
    let mut network = Network::running(3, 8);
    (0..30).for_each(|number| _ = network.create(config(&format!("S{number}"), 3)).unwrap());
    network.kill(0);
    network.settle();
    network.start(0);
    network.settle();
    network.pass(Duration::from_secs(30));
    let id = network.process(0).id();
    let leads = |it: &Network| it.shared.leaders.count(id);
    assert_eq!(leads(&network), 0);
}

#[test]
fn streams_follow_a_new_name_of_their_cluster() {
    let mut network = Network::running(3, 9);
    network.create(config("S", 1)).unwrap();
    for at in 0..3 {
        network.kill(at);
        network.servers[at].settings.server.cluster = "D".to_owned();
        network.start(at);
    }
    network.until("the name", |it| it.metadata().servers().all(|server| server.info.cluster == "D"));
    network.update(config("S", 3)).unwrap();
    assert_eq!(holding(&mut network, "S"), [0, 1, 2]);
}

#[test]
fn a_server_no_longer_counts_for_the_quorum_when_its_removal_is_confirmed() {
    let mut network = Network::running(5, 10);
    let leader = network.leader();
    let gone = [(leader + 1) % 5, (leader + 2) % 5];
    let ids = gone.map(|at| network.process(at).id());
    gone.into_iter().for_each(|at| network.kill(at));
    network.pass(Duration::from_secs(2));
    for (at, id) in gone.into_iter().zip(ids) {
        network.request(Request::RemoveServer(named(at))).unwrap();
        let mut members = network.status(leader).group.unwrap().members.into_iter().map(|it| it.member);
        assert!(members.all(|member| member.server != id || member.role == raft_group::Role::Learner));
    }
    network.kill(leader);
    network.leader();
}

#[test]
fn a_leader_no_longer_counts_for_the_quorum_when_its_own_removal_is_confirmed() {
    let mut network = Network::running(4, 12);
    let old = network.leader();
    network.remove(old).unwrap();
    let leader = network.leader();
    [old, leader].into_iter().for_each(|at| network.kill(at));
    network.leader();
}

#[test]
fn step_downs_of_the_meta_leader_reach_every_voter_in_turn() {
    let mut network = Network::running(5, 11);
    let mut leaders = std::collections::BTreeSet::new();
    for _ in 0..5 {
        leaders.insert(network.leader());
        network.request(Request::StepDown(None)).unwrap();
        network.pass(Duration::from_secs(1));
    }
    assert_eq!(leaders.len(), 5);
}
