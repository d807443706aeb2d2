//! Streams that are placed, moved and rescued, while a client publishes and servers are killed.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, retry};

use super::{assert_holds, config, publish, publish_one, stream_dir, wait_deleted, wait_held};
use crate::cluster::requests::{ask, error_code};

/// Starts servers with these tags.
fn start(implementation: Implementation, jetstream: &str, tags: &[&str]) -> Cluster {
    let launch = Cluster::launch(implementation, tags.len()).jetstream(jetstream);
    let with_tags = |launch: support::ClusterLaunch, (at, tags)| launch.config_of(at, format!("server_tags: [{tags}]"));
    tags.iter().enumerate().fold(launch, with_tags).start().expect("the cluster starts")
}

fn placed(replicas: usize, tags: &[&str]) -> Value {
    let mut config = config("S", replicas);
    config["placement"] = json!({"tags": tags});
    config["duplicate_window"] = json!(3_600_000_000_000_u64);
    config
}

/// Sends an update once it is certain to have arrived: a repeated one would find the move in progress, or done.
fn update(cluster: &Cluster, config: &Value) {
    retry("the update", || {
        let response = cluster.client(cluster.running()[0])?.api("STREAM.UPDATE.S", config)?;
        if response["error"].is_null() && response["type"].is_string() {
            Ok(())
        } else {
            Err(response.to_string().into())
        }
    })
    .expect("the stream is updated");
}

/// Repeats a request that changes nothing until it gets a response that `is_wanted`.
fn expect(client: &mut Client, request: &str, body: &Value, is_wanted: impl Fn(&Value) -> bool) {
    let attempt = || {
        let response = client.api(request, body)?;
        if is_wanted(&response) { Ok(()) } else { Err(response.to_string().into()) }
    };
    retry(request, attempt).expect("the response is as expected");
}

fn expect_error(client: &mut Client, request: &str, body: &Value, code: u64) {
    expect(client, request, body, |response| error_code(response) == Some(code));
}

/// Waits until `S` is on exactly these servers, and no longer moves.
fn wait_on(cluster: &Cluster, servers: &[usize]) {
    let attempt = || {
        let info = cluster.wait_current("S")?;
        let is_there = Cluster::members(&info) == servers.iter().copied().collect::<BTreeSet<_>>();
        if is_there && info["cluster"]["desired"].is_null() { Ok(()) } else { Err(info["cluster"].to_string().into()) }
    };
    retry(&format!("S on {servers:?}"), attempt).expect("the move ends");
}

/// Ends the publisher, also when a test fails.
struct Finish<'a>(&'a AtomicBool);

impl Drop for Finish<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Runs `disturb` while `client` publishes, and returns the number of messages. Each has its number as its sequence.
///
/// `disturb` calls its argument to wait for further acknowledgements.
fn under_load(mut client: Client, disturb: impl FnOnce(&dyn Fn())) -> u64 {
    let (is_finished, count) = (AtomicBool::new(false), AtomicU64::new(0));
    thread::scope(|scope| {
        scope.spawn(|| {
            while !is_finished.load(Ordering::Relaxed) {
                let number = count.load(Ordering::Relaxed) + 1;
                assert_eq!(publish_one(&mut client, "S", number), number);
                count.store(number, Ordering::Relaxed);
            }
        });
        let _finish = Finish(&is_finished);
        let progress = || {
            let wanted = count.load(Ordering::Relaxed) + 10;
            let attempt = || if count.load(Ordering::Relaxed) >= wanted { Ok(()) } else { Err("too few".into()) };
            retry("acknowledgements", attempt).expect("the stream stores messages");
        };
        progress();
        disturb(&progress);
        progress();
    });
    count.into_inner()
}

#[test]
#[ignore = "long run: every_seed_keeps_the_invariants moves streams amid kills; steering has the requests"]
fn a_move_ends_although_its_leaders_and_its_targets_are_killed() {
    // The last server has no replica at any time, and keeps the publisher's connection.
    let mut cluster = start(Implementation::NatsRs, "", &["a", "a", "a, b", "b", "b", "none"]);
    let leader = cluster.create_stream(&placed(3, &["a"])).unwrap();
    let mut meta_leader = 0;
    let count = under_load(cluster.client(5).unwrap(), |progress| {
        update(&cluster, &placed(3, &["b"]));
        for victim in [leader, 3] {
            cluster.kill(victim).unwrap();
            cluster.restart(victim).unwrap();
            progress();
        }
        wait_on(&cluster, &[2, 3, 4]);
        meta_leader = cluster.meta_leader().unwrap().min(4);
        update(&cluster, &placed(3, &["a"]));
        cluster.kill(meta_leader).unwrap();
        cluster.restart(meta_leader).unwrap();
        wait_on(&cluster, &[0, 1, 2]);
    });
    assert_holds(&cluster, "S", count);
    (0..3).for_each(|server| wait_held(&cluster, server, "S", count));
    // A server that is killed while it deletes a replica may keep the rest as an orphan.
    (3..5).filter(|server| *server != meta_leader).for_each(|server| wait_deleted(&cluster, server, "S"));
}

#[test]
#[ignore = "long run: every_seed_keeps_the_invariants moves streams amid kills; leafnodes moves an only replica"]
fn the_only_replica_moves_although_either_server_is_killed() {
    let mut cluster = start(Implementation::NatsRs, "", &["a", "b", "none"]);
    cluster.create_stream(&placed(1, &["a"])).unwrap();
    let count = under_load(cluster.client(2).unwrap(), |progress| {
        for (tag, target, victim) in [("b", 1, 0), ("a", 0, 0)] {
            update(&cluster, &placed(1, &[tag]));
            cluster.kill(victim).unwrap();
            cluster.restart(victim).unwrap();
            wait_on(&cluster, &[target]);
            progress();
        }
    });
    assert_holds(&cluster, "S", count);
    wait_deleted(&cluster, 1, "S");
}

#[test]
fn a_move_to_a_dead_server_keeps_all_copies_until_it_is_cancelled() {
    let mut cluster = start(Implementation::NatsRs, "", &["a", "a, b", "a, b", "b"]);
    cluster.create_stream(&placed(3, &["a"])).unwrap();
    cluster.kill(3).unwrap();
    let mut client = cluster.client(0).unwrap();
    let count = under_load(cluster.client(0).unwrap(), |progress| {
        update(&cluster, &placed(3, &["b"]));
        progress();
        expect(&mut client, "STREAM.INFO.S", &Value::Null, |info| {
            info["cluster"]["desired"]["origin"]["placement"] == json!({"tags": ["a"]})
        });
        expect_error(&mut client, "STREAM.UPDATE.S", &placed(1, &["b"]), 10124);
    });
    wait_held(&cluster, 0, "S", count);
    let cancelled = ask(&mut client, "STREAM.CANCEL_MOVE.S", &Value::Null);
    // An attempt without a response may have cancelled it already.
    assert!(matches!(error_code(&cancelled), None | Some(10129)), "{cancelled}");
    cluster.restart(3).unwrap();
    wait_on(&cluster, &[0, 1, 2]);
    assert_eq!(cluster.api("STREAM.INFO.S", &Value::Null).unwrap()["config"]["placement"], json!({"tags": ["a"]}));
    assert_holds(&cluster, "S", count);
}

#[test]
#[ignore = "long run: every_trial_keeps_the_invariants has the rule, and system_user::it_rescues_a_stream the request"]
fn a_stream_is_rescued_from_its_last_replica_and_gets_the_others_back() {
    [true, false].into_iter().for_each(rescue_and_return);
}

fn rescue_and_return(is_disk_lost: bool) {
    let mut cluster = start(Implementation::NatsRs, "", &["a", "a", "a", "none", "none"]);
    cluster.create_stream(&placed(3, &["a"])).unwrap();
    publish(&cluster, "S", 1..=20);
    wait_held(&cluster, 0, "S", 20);
    cluster.kill(1).unwrap();
    cluster.kill(2).unwrap();
    let mut client = cluster.client(0).unwrap();
    expect(&mut client, "STREAM.RESCUE.S", &json!({"dry_run": true}), |plan| plan["remaining"] == json!(["N1"]));
    let rescued = ask(&mut client, "STREAM.RESCUE.S", &Value::Null);
    assert!(matches!(error_code(&rescued), None | Some(10224)), "{rescued}");
    publish(&cluster, "S", 21..=30);
    cluster.restart(1).unwrap();
    if is_disk_lost { cluster.replace(2) } else { cluster.restart(2) }.unwrap();
    // With both disks, these two are a quorum of the old group, which would assign 21 again.
    assert_eq!(publish_one(&mut cluster.client(2).unwrap(), "S", 31), 31);
    wait_on(&cluster, &[0, 1, 2]);
    (0..3).for_each(|server| wait_held(&cluster, server, "S", 31));
    assert_holds(&cluster, "S", 31);
}

#[test]
fn a_plan_names_the_successor_and_the_losses_and_changes_nothing() {
    let mut cluster = start(Implementation::NatsRs, "", &["a, one", "a", "a", "a"]);
    let mut solo = config("ONE", 1);
    solo["placement"] = json!({"tags": ["one"]});
    cluster.create_stream(&solo).unwrap();
    let leader = cluster.create_stream(&placed(3, &["a"])).unwrap();
    let before = Cluster::members(&cluster.wait_current("S").unwrap());
    let spare = (0..4).find(|server| !before.contains(server)).unwrap();
    let (mut client, mut system) = (cluster.client(1).unwrap(), cluster.client_as(1, "sys").unwrap());

    let names_the_spare = |plan: &Value| plan["steps"][0]["to"][2] == Cluster::name(spare);
    expect(&mut client, "STREAM.PEER.PLAN.S", &json!({"peer": Cluster::name(leader)}), names_the_spare);
    expect_error(&mut client, "STREAM.PEER.PLAN.ONE", &json!({"peer": "N1"}), 10075);
    let has = |text: &Value, part: &str| text.as_str().is_some_and(|text| text.contains(part));
    let evacuation = json!({"peer": "N1", "evacuate": true});
    expect(&mut system, "SERVER.PLAN", &evacuation, |plan| has(&plan["steps"][0]["note"], "tags not matched ['one']"));
    assert_eq!(Cluster::members(&cluster.wait_current("S").unwrap()), before);
    assert!(!stream_dir(&cluster, spare, "S").exists());

    solo["placement"] = Value::Null;
    cluster.api("STREAM.UPDATE.ONE", &solo).unwrap();
    cluster.kill(0).unwrap();
    expect(&mut system, "SERVER.PLAN", &json!({"peer": "N1"}), |plan| has(&plan["risks"][0], "'APP > ONE'"));
}

fn placement_errors(implementation: Implementation) {
    let jetstream = "unique_tag: \"az:\"\nmax_file_store: 10MB";
    let cluster = start(implementation, jetstream, &["\"az:1\", ssd", "\"az:1\"", "\"az:2\", ssd"]);
    let with = |field: &str, value: Value| {
        let mut config = config("S", 1);
        config[field] = value;
        config
    };
    let mut client = cluster.client(0).unwrap();
    for (config, reasons) in [
        (config("S", 3), ", server tag not unique"),
        (placed(3, &["ssd"]), ", tags not matched ['ssd']"),
        (placed(2, &["!ssd"]), ", tags excluded ['ssd']"),
        (with("max_bytes", json!(20 << 20)), ", insufficient storage"),
        (with("placement", json!({"cluster": "X"})), ""),
    ] {
        let description = format!("no suitable peers for placement{reasons}");
        let expected = json!({"code": 400, "err_code": 10005, "description": description});
        // nats-server adds other reasons until it has heard from all servers.
        expect(&mut client, "STREAM.CREATE.S", &config, |response| response["error"] == expected);
    }
    cluster.create_stream(&placed(2, &["SSD"])).unwrap();
    assert_eq!(Cluster::members(&cluster.wait_current("S").unwrap()), BTreeSet::from([0, 2]));
    expect_error(&mut client, "STREAM.UPDATE.S", &placed(1, &["az:1"]), 10123);
    expect_error(&mut client, "STREAM.PEER.REMOVE.S", &json!({"peer": "N3"}), 10075);
}

#[test]
fn nats_server_explains_why_it_cannot_place_a_stream() {
    placement_errors(Implementation::NatsServer);
}

#[test]
fn our_servers_give_the_same_explanations() {
    placement_errors(Implementation::NatsRs);
}
