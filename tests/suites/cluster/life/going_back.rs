//! From nats-servers to nats-rs with `--adopt`, and back with `store prepare-for-go --cluster`.

use std::fs;
use std::process::Command;
use std::thread;
use std::time::Duration;

use serde_json::{Value, json};
use support::{Cluster, ClusterLaunch, Implementation, ReservedPort, released_server, retry};

use super::adoption::add_consumer;
use super::mqtt::Device;
use super::{
    ack_floor, assert_holds, config, consume, publish, store, store_command, stream_dir, variants, wait_held,
    wait_readyz,
};

const ORDERS: [[usize; 3]; 6] = [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]];

/// nats-server deletes the streams that its metadata lacks 30 s after its start.
const DELETION_WAIT: Duration = Duration::from_secs(40);

/// One way there and back.
#[derive(Clone, Copy, Debug)]
struct Variant {
    version: &'static str,
    is_encrypted: bool,
    is_killed: bool,
    /// How many replicas of `LOG` lack its last message on the way back.
    stale: usize,
    start_order: [usize; 3],
}

impl Variant {
    /// One of the eight variants of a version.
    fn new(version: &'static str, number: usize) -> Self {
        let (is_encrypted, is_killed) = (number & 1 == 0, number & 2 == 0);
        Self { version, is_encrypted, is_killed, stale: 1 + number / 4, start_order: ORDERS[number % ORDERS.len()] }
    }

    fn launch(self, implementation: Implementation, mqtt: &ReservedPort) -> ClusterLaunch {
        let block = format!("mqtt {{ listen: \"{}\", stream_replicas: 3 }}", mqtt.address());
        let key = if self.is_encrypted { "key: secret" } else { "" };
        Cluster::launch(implementation, 3).jetstream(key).config_of(0, block)
    }

    fn end(self, cluster: &mut Cluster, index: usize) {
        if self.is_killed {
            cluster.kill(index).unwrap();
        } else {
            cluster.stop(index).unwrap();
        }
    }

    fn key(self) -> &'static [&'static str] {
        if self.is_encrypted { &["--key", "secret"] } else { &[] }
    }
}

/// Gives the stores of one stopped cluster to another, and starts that.
fn hand_over(from: &Cluster, to: &mut Cluster, variant: Variant) {
    for index in variant.start_order {
        let _may_be_missing = fs::remove_dir_all(store(to, index));
        fs::rename(store(from, index), store(to, index)).unwrap();
        to.restart(index).unwrap();
    }
}

/// Returns nats-servers that have ended. After a kill, their files lack the end of `LOG` and the position of its consumer.
fn ended(launch: ClusterLaunch, variant: Variant) -> Cluster {
    let mut old = launch.start().unwrap();
    old.create_stream(&config("LOG", 3)).unwrap();
    publish(&old, "LOG", 1..=9);
    consume(&old, "LOG", 3);
    (0..3).for_each(|index| wait_held(&old, index, "LOG", 9));
    (0..3).for_each(|index| variant.end(&mut old, index));
    for dir in (0..3).filter(|_| variant.is_killed).map(|index| stream_dir(&old, index, "LOG")) {
        let block = fs::read(dir.join("msgs/1.blk")).unwrap_or_default();
        fs::write(dir.join("msgs/1.blk"), &block[..block.len() / 2]).unwrap();
        let _may_be_missing = fs::remove_file(dir.join("obs/C/o.dat"));
    }
    old
}

/// Changes the cluster, and ends it. The last one or two servers lack the last message of `LOG`.
fn change(cluster: &mut Cluster, mqtt: &ReservedPort, variant: Variant) {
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
    variant.end(cluster, 2);
    // An acknowledgement needs two servers, so the second stale one returns to a copy of its disk.
    let (dir, copy) = (store(cluster, 1), cluster.server(1).folder().join("copy"));
    if variant.stale == 2 {
        variant.end(cluster, 1);
        assert!(Command::new("cp").arg("-a").args([&dir, &copy]).status().unwrap().success());
        cluster.restart(1).unwrap();
    }
    publish(cluster, "LOG", 12..=12);
    (0..2).for_each(|index| variant.end(cluster, index));
    if variant.stale == 2 {
        fs::remove_dir_all(&dir).unwrap();
        fs::rename(copy, dir).unwrap();
    }
}

/// Does what the `stream edit` commands in a plan do.
fn scale_up(old: &Cluster, plan: &str) {
    for (_, rest) in plan.lines().filter_map(|line| line.split_once("stream edit ")) {
        let name = rest.split(' ').next().unwrap().trim_matches('\'');
        let info = retry(name, || Ok(old.api(&format!("STREAM.INFO.{name}"), &Value::Null)?));
        let mut config = info.unwrap()["config"].take();
        config["num_replicas"] = json!(3);
        retry(name, || Ok(old.api(&format!("STREAM.UPDATE.{name}"), &config)?)).unwrap();
    }
}

/// Waits until each server's own replicas of `LOG`, its consumer and `JOBS` are complete.
fn compare_replicas(old: &Cluster, last: u64) {
    let named = |list: &Value, name: &str| {
        list.as_array().into_iter().flatten().find(|it| it["name"] == name).cloned().unwrap_or_default()
    };
    for index in 0..3 {
        let attempt = || {
            let account = named(&old.monitor(index, "/jsz?consumers=true")?["account_details"], "APP");
            let [log, jobs] = ["LOG", "JOBS"].map(|name| named(&account["stream_detail"], name));
            let floor = &named(&log["consumer_detail"], "C")["ack_floor"]["stream_seq"];
            let found = json!([log["state"]["messages"], floor, jobs["state"]["messages"]]);
            if found == json!([last, 5, 7]) { Ok(()) } else { Err(found.to_string().into()) }
        };
        retry(&format!("the replicas on {}", Cluster::name(index)), attempt).unwrap();
    }
}

/// Checks that nats-server deletes nothing later, and survives the loss of a leader and then of a disk.
fn endure(mut old: Cluster, variant: Variant) {
    old.restart(0).unwrap();
    thread::sleep(DELETION_WAIT);
    assert_holds(&old, "SOLO", 4);
    // The other two can only elect a leader if both take part.
    old.wait_ready().unwrap();
    let leader = old.stream_leader("LOG").unwrap();
    old.kill(leader).unwrap();
    publish(&old, "LOG", 14..=14);
    old.restart(leader).unwrap();
    compare_replicas(&old, 14);
    old.replace((leader + 1) % 3).unwrap();
    publish(&old, "LOG", 15..=15);
    compare_replicas(&old, 15);
    (0..3).for_each(|index| old.stop(index).unwrap());
    for stream in ["LOG", "JOBS"] {
        let [first, others @ ..] =
            [0, 1, 2].map(|index| store_command(&["cat"], &stream_dir(&old, index, stream), variant.key()));
        assert!(first.0 == 0 && others.iter().all(|other| *other == first), "{first:?} {others:?}");
    }
}

/// Undoes the last change of a store.
fn undo(dir: &std::path::Path) -> (i32, String) {
    let changes = fs::read_dir(dir.join("nats-rs/undo")).unwrap().map(|entry| entry.unwrap().file_name());
    let id =
        changes.map(|name| name.into_string().unwrap()).find(|it| it.contains("for-go") && !it.ends_with(".undone"));
    store_command(&["repair", "undo"], dir, &[&id.unwrap(), "--yes", "--server-stopped"])
}

fn there_and_back(variant: Variant) {
    let (version, mqtt) = (variant.version, ReservedPort::new().unwrap());
    let program = if version == "2.15" { Implementation::NatsServer.program() } else { released_server(version) };
    let program = program.unwrap();
    let launch = |implementation| variant.launch(implementation, &mqtt);
    let prepare = |cluster: &Cluster, index: usize, arguments: &[&str]| {
        let arguments = [&["--cluster", "--yes", "--server-stopped"], variant.key(), arguments].concat();
        store_command(&["prepare-for-go"], &store(cluster, index), &arguments)
    };
    let mut old = ended(launch(Implementation::NatsServer).adjust(move |_, it| it.program(&program)), variant);
    let mut cluster = launch(Implementation::NatsRs).adjust(|_, it| it.argument("--adopt")).spawn().unwrap();
    (0..3).for_each(|index| cluster.kill(index).unwrap());
    hand_over(&old, &mut cluster, variant);
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    assert_holds(&cluster, "LOG", 9);
    assert_eq!(ack_floor(&cluster, "LOG"), 3);
    change(&mut cluster, &mqtt, variant);

    let files = [0, 1, 2].map(|index| cluster.server(index).folder().join("report").display().to_string());
    for (index, file) in files.iter().enumerate() {
        let (status, text) = prepare(&cluster, index, &["--report", file]);
        assert_eq!(status, 0, "{text}");
    }
    let second_pass = ["--go-version", version, "--reports", &files[0], &files[1], &files[2]];
    let (status, refusal) = prepare(&cluster, 0, &second_pass[..5]);
    assert!(status == 8 && refusal.contains("--without N3"), "{refusal}");
    let (status, plan) = prepare(&cluster, 0, &second_pass);
    assert_eq!(status, 0, "{plan}");
    assert_eq!(undo(&store(&cluster, 0)).0, 0);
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

    hand_over(&cluster, &mut old, variant);
    assert!(variant.stale == 1 || plans[0].1.contains("stream edit LOG"), "{}", plans[0].1);
    scale_up(&old, &plans[0].1);
    compare_replicas(&old, 12);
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
    if test_size::is_long() {
        endure(old, variant);
    }
}

#[test]
fn a_cluster_goes_from_nats_server_to_nats_rs_and_back_with_all_changes() {
    // Each variant mostly waits, so the versions run at once.
    thread::scope(|scope| {
        for (place, version) in variants(&["2.15", "2.12.8", "2.10.26"], 1).iter().enumerate() {
            scope.spawn(move || {
                // In a long run, the versions share the eight variants. In a soak, each has all.
                for number in test_size::size((0..1).step_by(1), (place..8).step_by(3), (0..8).step_by(1)) {
                    let variant = Variant::new(version, number);
                    eprintln!("{variant:?}");
                    there_and_back(variant);
                }
            });
        }
    });
}
