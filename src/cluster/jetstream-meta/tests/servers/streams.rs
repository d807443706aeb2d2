//! Creating, changing, restoring and deleting streams: limits, placement, and requests that overlap.

use std::time::Duration;

use jetstream_api::{AccountLimits, Placement, StorageType, StreamConfig};
use jetstream_meta::{AccountPolicy, Attempt, Phase, Request, StreamReport, StreamRequest};

use crate::network::{ACCOUNT, Network, code, config, stream_request};

pub(crate) fn tagged(name: &str, replicas: i64, tags: &[&str]) -> StreamConfig {
    let tags = tags.iter().map(|tag| (*tag).to_owned()).collect();
    StreamConfig { placement: Some(Placement { tags, ..Placement::default() }), ..config(name, replicas) }
}

pub(crate) fn with_tags(tags: &[&[&str]], seed: u64) -> Network {
    let mut network = Network::new(tags.len(), seed);
    for (server, tags) in network.servers.iter_mut().zip(tags) {
        server.settings.server.tags = tags.iter().map(|tag| (*tag).to_owned()).collect();
    }
    network
}

fn storing(name: &str, subject: &str) -> StreamConfig {
    StreamConfig { subjects: vec![subject.to_owned()], ..config(name, 3) }
}

fn sized(name: &str, replicas: i64, max_bytes: i64) -> StreamConfig {
    StreamConfig { max_bytes, ..config(name, replicas) }
}

#[test]
fn a_response_comes_when_the_stream_serves_and_all_servers_know_it() {
    let mut network = Network::running(3, 1);
    let begin = network.shared.now.mono;
    let done = network.create(config("S", 3)).unwrap();
    let took = network.shared.now.mono.since(begin);
    assert!(took < Duration::from_millis(120), "it waits for a timer: {took:?}");
    assert_eq!(done.responder.and_then(|server| network.slot(server)), network.stream_leader("S"));
    assert!(done.streams[0].group_name.starts_with("S-R3F-"));
    assert!((0..3).all(|at| network.process(at).metadata.as_ref().unwrap().find(ACCOUNT, "S").is_some()));

    let record = network.record("S");
    network.request(Request::Delete { account: ACCOUNT.into(), stream: "S".into(), attempt: None }).unwrap();
    for at in 0..3 {
        let metadata = network.process(at).metadata.clone().unwrap();
        assert_eq!(metadata.find_dropped(ACCOUNT, "S", record.created).map(|dropped| dropped.id), Some(record.id));
    }
}

#[test]
fn a_creation_that_is_repeated_at_any_moment_gets_its_response() {
    for steps in 0..40 {
        let mut network = Network::running(3, 1);
        let create = || Request::Create(stream_request(config("S", 3)));
        let first = network.submit(create());
        (0..steps).for_each(|_| network.step());
        let second = network.submit(create());
        assert_eq!([first, second].map(|request| code(network.response(request))), [0, 0], "after {steps} steps");
    }
}

#[test]
fn an_update_of_the_first_sequence_is_held_until_the_new_stream_serves() {
    for replicas in [1, 3] {
        let mut network = Network::running(3, 1);
        let beginning_at = |first_seq| StreamConfig { first_seq, ..config("S", replicas) };
        let creation = network.submit(Request::Create(stream_request(beginning_at(100))));
        assert_eq!(code(network.update(beginning_at(200))), 10008, "the server repeats the request after this error");
        assert_eq!(network.response(creation).unwrap().streams[0].config.first_seq, 100);
        assert_eq!(network.update(beginning_at(200)).unwrap().streams[0].config.first_seq, 200);
    }
}

#[test]
fn a_repeated_request_recognises_the_effect_of_its_first_attempt() {
    let mut network = Network::running(3, 1);
    // The first leader's clock is far ahead of the next one's.
    let ahead = network.shared.now.wall + Duration::from_secs(3600);
    let attempt = |number, is_repeated| Some(Attempt { first_at: ahead + Duration::from_secs(number), is_repeated });
    let new = |name, attempt| Box::new(StreamRequest { attempt, ..*stream_request(config(name, 3)) });
    let delete = |attempt| Request::Delete { account: ACCOUNT.into(), stream: "S".into(), attempt };

    let first = network.request(Request::Create(new("S", attempt(1, false)))).unwrap().streams[0].id;
    network.update(sized("S", 3, 10)).unwrap();
    assert_eq!(network.request(Request::Create(new("S", attempt(1, true)))).unwrap().streams[0].id, first);
    assert_eq!(code(network.request(Request::Create(new("S", attempt(2, true))))), 10058);

    network.request(delete(attempt(3, false))).unwrap();
    assert_eq!(code(network.request(delete(attempt(3, true)))), 0);
    assert_eq!(code(network.request(Request::Create(new("S", attempt(1, true))))), 10049, "it has created S twice");
    let successor = network.create(config("S", 3)).unwrap().streams[0].id;
    assert_eq!((code(network.request(delete(attempt(3, true)))), network.record("S").id), (0, successor));
    // The first attempt of this one has had no effect.
    assert_eq!(network.request(delete(attempt(4, true))).unwrap().streams[0].id, successor);

    let reserved = network.request(Request::Restore(new("R", attempt(5, false)))).unwrap();
    assert_eq!(network.request(Request::Restore(new("R", attempt(5, true)))).unwrap().responder, reserved.responder);
    assert_eq!(code(network.request(Request::Restore(new("R", attempt(6, true))))), 10130);
}

#[test]
fn requests_are_checked_against_those_in_progress() {
    let mut network = Network::running(3, 2);
    let delete = || Request::Delete { account: ACCOUNT.into(), stream: "D".into(), attempt: None };
    let create = |name, subject| Request::Create(stream_request(storing(name, subject)));
    let update = |name, subject| Request::Update(stream_request(storing(name, subject)));
    let cases = [
        (create("S", "a.*.z"), 0),
        (create("S", "a.*.z"), 0),
        (create("S", "b"), 10058),
        (create("T", "a.x.*"), 10065),
        (update("S", "c"), 0),
        (create("T", "a.x.*"), 0),
        (update("T", "c"), 10065),
        (create("D", "d"), 10059),
        (delete(), 0),
        (delete(), 10059),
        (create("D", "d"), 0),
    ];
    let requests = cases.map(|(request, expected)| (network.submit(request), expected));
    for (at, (request, expected)) in requests.into_iter().enumerate() {
        assert_eq!(code(network.response(request)), expected, "request {at}");
    }
    let [first, second] = [0, 1].map(|at| network.response(requests[at].0).unwrap());
    assert!(first.is_changed && !second.is_changed && first.streams[0].id == second.streams[0].id);
    let (metadata, created) = (network.metadata(), network.record("D").created);
    assert!(metadata.find_dropped(ACCOUNT, "D", created).is_none(), "it was deleted and created at the same time");
}

#[test]
fn accounts_reserve_every_replica_unless_they_have_tiers() {
    let limits = AccountLimits { max_storage: 300, max_streams: 2, ..AccountLimits::UNLIMITED };
    let flat = AccountPolicy { limits, ..AccountPolicy::default() };
    let tiered = AccountPolicy { tiers: [("R1".into(), limits), ("R3".into(), limits)].into(), ..Default::default() };
    let steps = [
        (false, sized("A", 3, 90), 0, 0),
        (false, sized("B", 3, 20), 10047, 0),
        (false, sized("C", 1, 30), 0, 0),
        (false, sized("D", 1, 1), 10027, 0),
        (false, sized("E", 2, 1), 10027, 10120),
        (true, sized("A", 3, 91), 10047, 0),
        (true, sized("C", 3, 10), 0, 10027),
        (true, sized("A", 3, 281), 10047, 10047),
    ];
    for (policy, is_tiered) in [(flat, false), (tiered, true)] {
        let mut network = Network::running(3, 3);
        for (is_update, config, if_flat, if_tiered) in steps.clone() {
            let request = Box::new(StreamRequest { policy: policy.clone(), ..*stream_request(config.clone()) });
            let result = network.request(if is_update { Request::Update(request) } else { Request::Create(request) });
            assert_eq!(code(result), if is_tiered { if_tiered } else { if_flat }, "{}, {is_tiered}", config.name);
        }
    }
}

#[test]
fn placement_names_why_servers_do_not_qualify() {
    let mut network = with_tags(&[&["az:1", "ssd"], &["az:1"], &["az:2", "ssd"], &["az:3", "!jetstream"]], 4);
    network.servers.iter_mut().for_each(|server| server.settings.unique_tag = "az:".to_owned());
    let mut network = network.started();
    let elsewhere = Some(Placement { cluster: "X".to_owned(), ..Placement::default() });
    for (config, reasons) in [
        (config("S", 3), ", exclude tag set, server tag not unique"),
        (tagged("S", 3, &["ssd"]), ", exclude tag set, tags not matched ['ssd']"),
        (tagged("S", 2, &["!ssd"]), ", exclude tag set, tags excluded ['ssd']"),
        (sized("S", 1, 1001), ", exclude tag set, insufficient storage"),
        (StreamConfig { placement: elsewhere, ..config("S", 1) }, ""),
    ] {
        let error = network.create(config).unwrap_err();
        assert_eq!((error.err_code, error.description), (10005, format!("no suitable peers for placement{reasons}")));
    }
    network.create(tagged("SSD", 2, &["SSD"])).unwrap();
    network.create(tagged("ZONE", 2, &["az:1"])).unwrap();
    assert_eq!((network.reported("SSD"), network.reported("ZONE")), (vec![0, 2], vec![0, 1]));
}

#[test]
fn servers_reserve_bytes_and_groups() {
    let mut network = Network::new(3, 5);
    network.servers.iter_mut().for_each(|server| server.settings.ha_assets_max = 3);
    let mut network = network.started();
    network.create(sized("A", 3, 600)).unwrap();
    assert_eq!(code(network.create(sized("B", 1, 401))), 10005);
    assert_eq!(code(network.update(sized("A", 3, 1001))), 10047);
    network.create(StreamConfig { storage: StorageType::Memory, ..sized("B", 3, 1000) }).unwrap();
    network.create(sized("C", 3, 400)).unwrap();
    assert!(network.create(config("D", 3)).unwrap_err().description.ends_with("miscellaneous issue"));
    assert_eq!(network.request(Request::PurgeAccount { account: ACCOUNT.into() }).unwrap().streams.len(), 3);
    network.create(sized("D", 3, 1000)).unwrap();
}

#[test]
fn a_server_that_was_offline_learns_which_streams_are_from_before_a_purge() {
    let mut network = Network::running(3, 5);
    let create = |network: &mut Network, name| {
        network.create(config(name, 3)).unwrap();
        network.settle();
        network.process(0).metadata.as_ref().unwrap().find(ACCOUNT, name).unwrap().created
    };
    let purge = || Request::PurgeAccount { account: ACCOUNT.into() };
    let delete = |name: &str| Request::Delete { account: ACCOUNT.into(), stream: name.into(), attempt: None };
    let deleted = create(&mut network, "DELETED");
    network.request(delete("DELETED")).unwrap();
    network.request(purge()).unwrap();
    let running = create(&mut network, "RUNNING");
    network.kill(2);
    network.pass(Duration::from_secs(10));
    network.request(purge()).unwrap();
    network.start(2);
    network.settle();
    let later = create(&mut network, "LATER");
    network.request(delete("LATER")).unwrap();
    network.settle();
    let metadata = network.process(2).metadata.clone().unwrap();
    assert!(metadata.was_purged(ACCOUNT, "DELETED", deleted) && metadata.was_purged(ACCOUNT, "RUNNING", running));
    assert!(!metadata.was_purged(ACCOUNT, "LATER", later));
    assert!(!metadata.was_purged("OTHER", "DELETED", deleted));
}

#[test]
fn a_minority_of_the_replicas_may_be_offline() {
    let mut network = with_tags(&[&[], &["x"], &["x"]], 6).started();
    network.create(tagged("ONE", 1, &["x"])).unwrap();
    let away = network.reported("ONE")[0];
    network.kill(away);
    network.pass(Duration::from_secs(1));
    assert!(network.create(tagged("TWO", 2, &["x"])).unwrap_err().description.contains("peer offline"));
    assert_eq!(code(network.update(tagged("ONE", 1, &["x"]))), 10118);
    network.create(config("S", 3)).unwrap();
    network.start(away);
    network.settle();
}

#[test]
fn many_streams_at_once_are_spread_evenly() {
    let mut network = Network::running(5, 7);
    let request = |number: i64| Request::Create(stream_request(config(&format!("S{number}"), 1 + number % 2 * 2)));
    let requests: Vec<_> = (0..100).map(|number| network.submit(request(number))).collect();
    requests.into_iter().for_each(|request| _ = network.response(request).unwrap());
    let metadata = network.metadata();
    for server in metadata.servers() {
        let (load, leads) = (metadata.load(server.id), network.shared.leaders.count(server.id));
        assert!(load.groups == 30 && (38..=42).contains(&load.streams), "{load:?}");
        assert!((8..=13).contains(&leads));
    }
}

#[test]
fn a_stream_whose_store_cannot_be_made_is_dropped() {
    let mut network = Network::running(3, 8);
    network.shared.failing.insert("S".to_owned());
    for replicas in [1, 3] {
        assert_eq!(code(network.create(config("S", replicas))), 10049);
        assert_eq!(network.metadata().stream_count(), 0);
    }
}

#[test]
fn replicated_streams_are_created_although_one_server_can_make_no_store() {
    let mut network = Network::running(3, 8);
    let failing = network.process(2).id();
    network.shared.failing_servers.insert(failing);
    for name in ["A", "B", "C", "D", "E", "F"] {
        network.create(config(name, 3)).unwrap();
        assert_eq!(network.reported(name), [0, 1, 2]);
        assert_ne!(network.stream_leader(name), Some(2));
    }
}

#[test]
fn a_restore_reserves_the_name_until_its_server_reports_or_restarts() {
    let mut network = Network::running(3, 9);
    let restore = |name| Request::Restore(stream_request(config(name, 3)));
    let [kept, lost] = ["S", "T"].map(|name| network.request(restore(name)).unwrap());
    assert_eq!((code(network.request(restore("S"))), code(network.create(config("S", 3)))), (10130, 10058));
    let receiver = network.slot(kept.responder.unwrap()).unwrap();
    network.process(receiver).meta.report(kept.streams[0].id, StreamReport::Restored);
    network.until("the stream to run", |it| it.record("S").phase == Phase::Running);

    let receiver = network.slot(lost.responder.unwrap()).unwrap();
    network.kill(receiver);
    network.start(receiver);
    network.until("the name to be free", |it| it.metadata().find(ACCOUNT, "T").is_none());
    network.settle();
}

#[test]
fn a_restore_is_finished_only_when_the_meta_leader_has_responded() {
    let mut network = Network::running(3, 9);
    let leader = network.leader();
    let mut on_followers = 0;
    for name in ["A", "B", "C", "D", "E", "F"] {
        let reserved = network.request(Request::Restore(stream_request(config(name, 1)))).unwrap();
        let (receiver, stream) = (network.slot(reserved.responder.unwrap()).unwrap(), reserved.streams[0].id);
        assert!(!network.process(receiver).meta.has_finished_restore(stream));
        network.process(receiver).meta.report(stream, StreamReport::Restored);
        network.until("the end of the restore", |it| it.process(receiver).meta.has_finished_restore(stream));
        assert_eq!(network.record(name).phase, Phase::Running);
        if receiver != leader {
            // The receiver's own metadata is not enough while a report has no response.
            network.process(receiver).meta.report(stream, StreamReport::Restored);
            assert!(!network.process(receiver).meta.has_finished_restore(stream));
            on_followers += 1;
        }
    }
    assert!(on_followers > 0);
}

#[test]
fn the_meta_leader_steps_down_as_placement_says() {
    let mut network = Network::running(3, 10);
    let prefer = |name: String| Request::StepDown(Some(Placement { preferred: name, ..Placement::default() }));
    let leader = network.leader();
    let mut error = |request| network.request(request).unwrap_err().description;
    assert_eq!(error(prefer(format!("n{leader}"))), format!("preferred server \"n{leader}\" is already leader"));
    assert_eq!(error(prefer("x".to_owned())), "preferred server \"x\" not known");
    let next = (leader + 1) % 3;
    let waiting = network.submit(Request::Create(stream_request(config("S", 3))));
    network.request(prefer(format!("n{next}"))).unwrap();
    network.until("the successor", |it| it.try_leader() == Some(next));
    assert!(matches!(code(network.response(waiting)), 0 | 10008));
    assert!(!network.create(config("S", 3)).unwrap().is_changed);
}

/// The times show whether a creation gets slower as the metadata grows.
#[test]
#[expect(clippy::disallowed_methods, clippy::print_stdout, reason = "it prints real times")]
fn a_large_metadata_is_built_in_steps_and_read_again() {
    let count: usize = test_size::size(250, 10_000, 50_000);
    let mut network = Network::running(1, 11);
    for step in 0..5 {
        let start = std::time::Instant::now();
        let names = (0..count / 5).map(|number| format!("S{step}-{number}"));
        let requests: Vec<_> =
            names.map(|name| network.submit_at(0, Request::Create(stream_request(config(&name, 1))))).collect();
        requests.into_iter().for_each(|request| _ = network.response(request).unwrap());
        println!("{} streams: {:?} for the last fifth", network.metadata().stream_count(), start.elapsed());
    }
    let metadata = network.metadata();
    network.kill(0);
    network.start(0);
    assert!(network.metadata().streams().eq(metadata.streams()) && metadata.stream_count() == count / 5 * 5);
}
