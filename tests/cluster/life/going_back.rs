//! From killed nats-servers to nats-rs with `--adopt`, and back with `store prepare-for-go --cluster`.

use std::fs;
use std::path::PathBuf;

use serde_json::{Value, json};
use support::{Cluster, ClusterLaunch, Implementation, ReservedPort, released_server, retry};

use super::adoption::add_consumer;
use super::mqtt::Device;
use super::{
    ack_floor, assert_holds, config, consume, publish, store, store_command, stream_dir, variants, wait_held,
    wait_readyz,
};

const KEY: [&str; 2] = ["--key", "secret"];

fn launch(implementation: Implementation, mqtt: &ReservedPort) -> ClusterLaunch {
    let block = format!("mqtt {{ listen: \"{}\", stream_replicas: 3 }}", mqtt.address());
    Cluster::launch(implementation, 3).jetstream("key: secret").config_of(0, block)
}

/// Gives the stores of one stopped cluster to another, and starts that.
fn hand_over(from: &Cluster, to: &mut Cluster) {
    for index in 0..3 {
        let _may_be_missing = fs::remove_dir_all(store(to, index));
        fs::rename(store(from, index), store(to, index)).unwrap();
        to.restart(index).unwrap();
    }
}

/// Returns killed nats-servers whose files lack the last messages of `LOG`, and the positions of its consumer.
fn killed(launch: ClusterLaunch) -> Cluster {
    let mut old = launch.start().unwrap();
    old.create_stream(&config("LOG", 3)).unwrap();
    publish(&old, "LOG", 1..=9);
    consume(&old, "LOG", 3);
    (0..3).for_each(|index| wait_held(&old, index, "LOG", 9));
    (0..3).for_each(|index| old.kill(index).unwrap());
    for dir in (0..3).map(|index| stream_dir(&old, index, "LOG")) {
        let block = fs::read(dir.join("msgs/1.blk")).unwrap_or_default();
        fs::write(dir.join("msgs/1.blk"), &block[..block.len() / 2]).unwrap();
        let _may_be_missing = fs::remove_file(dir.join("obs/C/o.dat"));
    }
    old
}

/// Changes the cluster, and kills it. The last server has missed the last message of `LOG`.
fn change(cluster: &mut Cluster, mqtt: &ReservedPort) {
    cluster.create_stream(&json!({"name": "JOBS", "retention": "workqueue", "num_replicas": 3})).unwrap();
    cluster.create_stream(&json!({"name": "CACHE", "storage": "memory"})).unwrap();
    cluster.create_stream(&config("SOLO", 1)).unwrap();
    add_consumer(cluster, "SOLO", "new", json!({"deliver_policy": "new"}));
    add_consumer(cluster, "LOG", "single", json!({"num_replicas": 1}));
    publish(cluster, "SOLO", 1..=4);
    publish(cluster, "JOBS", 1..=9);
    cluster.api("STREAM.PURGE.JOBS", &json!({"seq": 3})).unwrap();
    publish(cluster, "LOG", 10..=11);
    consume(cluster, "LOG", 5);
    retry("a subscription", || Device::connect(mqtt, "display")?.subscribe("room/+")).unwrap();
    retry("a message", || Device::connect(mqtt, "sensor")?.publish(0, "room/heat", "21")).unwrap();
    for stream in ["JOBS", "$MQTT_sess", "$MQTT_msgs"] {
        cluster.wait_current(stream).unwrap();
    }
    cluster.kill(2).unwrap();
    publish(cluster, "LOG", 12..=12);
    (0..2).for_each(|index| cluster.kill(index).unwrap());
}

fn prepare(cluster: &Cluster, index: usize, arguments: &[&str]) -> (i32, String) {
    let arguments = [&["--cluster", "--yes", "--server-stopped"], &KEY[..], arguments].concat();
    store_command(&["prepare-for-go"], &store(cluster, index), &arguments)
}

/// Undoes the last change of a store.
fn undo(dir: &std::path::Path) -> (i32, String) {
    let changes = fs::read_dir(dir.join("nats-rs/undo")).unwrap().map(|entry| entry.unwrap().file_name());
    let id =
        changes.map(|name| name.into_string().unwrap()).find(|it| it.contains("for-go") && !it.ends_with(".undone"));
    store_command(&["repair", "undo"], dir, &[&id.unwrap(), "--yes", "--server-stopped"])
}

fn there_and_back(version: &str, program: PathBuf) {
    let mqtt = ReservedPort::new().unwrap();
    let mut old = killed(launch(Implementation::NatsServer, &mqtt).adjust(move |_, it| it.program(&program)));
    let mut cluster = launch(Implementation::NatsRs, &mqtt).adjust(|_, it| it.argument("--adopt")).spawn().unwrap();
    (0..3).for_each(|index| cluster.kill(index).unwrap());
    hand_over(&old, &mut cluster);
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    assert_holds(&cluster, "LOG", 9);
    assert_eq!(ack_floor(&cluster, "LOG"), 3);
    change(&mut cluster, &mqtt);

    let files = [0, 1, 2].map(|index| cluster.server(index).folder().join("report").display().to_string());
    for (index, file) in files.iter().enumerate() {
        let (status, text) = prepare(&cluster, index, &["--report", file]);
        assert_eq!(status, 0, "{text}");
    }
    let second_pass = ["--go-version", version, "--reports", &files[0], &files[1], &files[2]];
    let (status, refusal) = prepare(&cluster, 0, &second_pass[..5]);
    assert!(status == 8 && refusal.contains("--without N3"), "{refusal}");
    assert_eq!((prepare(&cluster, 0, &second_pass).0, undo(&store(&cluster, 0)).0), (0, 0));
    let plans = [0, 1, 2].map(|index| prepare(&cluster, index, &second_pass));
    let hash = |plan: &str| plan.lines().find(|line| line.contains("the hash")).map(str::to_owned);
    for (status, plan) in &plans {
        assert!(
            *status == 0
                && plan.contains("Loses:\n  - the contents and consumers of the memory streams: CACHE of APP\nPlan"),
            "{plan}"
        );
        assert!(hash(plan).is_some() && hash(plan) == hash(&plans[0].1), "{plan}");
    }

    hand_over(&cluster, &mut old);
    (0..3).for_each(|index| wait_held(&old, index, "LOG", 12));
    assert_holds(&old, "LOG", 12);
    assert_holds(&old, "SOLO", 4);
    let api = |request: &str| old.api(request, &Value::Null).unwrap();
    assert_eq!((ack_floor(&old, "LOG"), &api("CONSUMER.INFO.LOG.single")["num_pending"]), (5, &json!(12)));
    assert_eq!(api("CONSUMER.INFO.SOLO.new")["num_pending"], 4);
    assert_eq!(["JOBS", "CACHE"].map(|it| api(&format!("STREAM.INFO.{it}"))["state"]["messages"].clone()), [7, 0]);
    publish(&old, "LOG", 12..=13);
    let queued = retry("the queued message of the session", || Device::connect(&mqtt, "display")?.receive(0));
    assert_eq!(queued.unwrap(), "21");
    old.kill(0).unwrap();
    let (status, refusal) = undo(&store(&old, 0));
    assert!(status == 8 && refusal.contains("has used the store since"), "{refusal}");
}

#[test]
fn a_cluster_goes_from_nats_server_to_nats_rs_and_back_with_all_changes() {
    for version in variants(&["2.15", "2.12.8", "2.10.26"], 1) {
        let program = if *version == "2.15" { Implementation::NatsServer.program() } else { released_server(version) };
        there_and_back(version, program.unwrap());
    }
}
