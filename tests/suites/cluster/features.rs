//! Streams and consumers of every kind keep their promises when their replicas change roles, restart, or change in number.
//!
//! Each [`Feature`] has a stream of its own. It is prepared, then the cluster is disturbed, then it is checked.

use std::thread;

use serde_json::{Value, json};
use support::{Cluster, Implementation, retry};

use crate::cluster::application::{Application, move_leader, text};

/// The stream `name` with the subjects `name.>` and these fields, and what is done with it before and after the disturbance.
struct Feature {
    name: &'static str,
    config: &'static str,
    before: fn(&mut Application<'_>),
    after: fn(&mut Application<'_>),
}

const FEATURES: [Feature; 16] = [
    Feature { name: "ids", config: "{}", before: store_and_delete, after: the_id_of_a_deleted_message_is_known },
    Feature {
        name: "old",
        config: r#"{"max_msgs":3,"max_msgs_per_subject":2,"first_seq":100,"allow_rollup_hdrs":true}"#,
        before: exceed_limits,
        after: limits_conditions_and_rollups_hold,
    },
    Feature { name: "new", config: r#"{"max_msgs":2,"discard":"new"}"#, before: fill, after: a_full_stream_rejects },
    Feature { name: "queue", config: r#"{"retention":"workqueue"}"#, before: work_a_little, after: the_rest_is_worked },
    Feature { name: "interest", config: r#"{"retention":"interest"}"#, before: one_reads, after: the_other_reads },
    Feature { name: "atomic", config: r#"{"allow_atomic":true}"#, before: commit_a_batch, after: batches_stay_whole },
    Feature { name: "fast", config: r#"{"allow_batched":true}"#, before: |_| (), after: a_fast_batch_is_acknowledged },
    Feature { name: "counter", config: r#"{"allow_msg_counter":true}"#, before: count, after: the_count_continues },
    Feature {
        name: "ttl",
        config: r#"{"allow_msg_ttl":true,"max_msgs_per_subject":1,"subject_delete_marker_ttl":3600000000000}"#,
        before: store_with_ttl,
        after: a_marker_replaces_it,
    },
    Feature {
        name: "clock",
        config: r#"{"allow_msg_schedules":true}"#,
        before: schedule,
        after: the_schedule_continues,
    },
    Feature {
        name: "echo",
        config: r#"{"republish":{"src":"echo.>","dest":"heard.>"}}"#,
        before: |_| (),
        after: messages_are_republished,
    },
    Feature { name: "origin", config: "{}", before: mirror_and_source, after: both_take_each_message_once },
    Feature { name: "push", config: "{}", before: push_one, after: pushing_continues },
    Feature { name: "pause", config: "{}", before: pause_and_reset, after: the_pause_and_the_reset_hold },
    Feature { name: "pinned", config: "{}", before: add_priority_group, after: a_client_is_pinned },
    Feature { name: "purged", config: "{}", before: purge_and_update, after: the_purge_and_the_update_hold },
];

fn store_and_delete(app: &mut Application<'_>) {
    assert_eq!([app.store("ids.a", "1"), app.store("ids.a", "2")], [1, 2]);
    // If its response is lost, a second request finds no message.
    let _ = app.cluster.api("STREAM.MSG.DELETE.ids", &json!({"seq": 1}));
    assert_eq!(app.state("ids"), [1, 2, 2]);
}

fn the_id_of_a_deleted_message_is_known(app: &mut Application<'_>) {
    let ack = app.publish_with("ids.a", "1", &[], "again");
    assert_eq!((&ack["seq"], &ack["duplicate"]), (&json!(1), &json!(true)));
    assert_eq!([app.store("ids.a", "2"), app.store("ids.a", "3")], [2, 3]);
    assert_eq!(app.state("ids"), [2, 2, 3]);
}

fn exceed_limits(app: &mut Application<'_>) {
    let stored =
        ["b", "a", "a", "a"].iter().zip(1..).map(|(key, id)| app.store(&format!("old.{key}"), &id.to_string()));
    assert_eq!(stored.collect::<Vec<_>>(), [100, 101, 102, 103]);
}

fn limits_conditions_and_rollups_hold(app: &mut Application<'_>) {
    assert_eq!(app.state("old"), [3, 100, 103]);
    let expecting = |seq| [("Nats-Expected-Last-Subject-Sequence", seq)];
    assert_eq!(app.publish_with("old.a", "5", &expecting("102"), "")["error"]["err_code"], 10071);
    assert_eq!(app.store("old.c", "6"), 104);
    assert_eq!(app.state("old"), [3, 102, 104]);
    assert_eq!(app.publish_with("old.a", "7", &[("Nats-Rollup", "sub")], "")["seq"], 105);
    assert_eq!(app.state("old"), [2, 104, 105]);
}

fn fill(app: &mut Application<'_>) {
    assert_eq!([app.store("new.a", "1"), app.store("new.a", "2")], [1, 2]);
}

fn a_full_stream_rejects(app: &mut Application<'_>) {
    assert_eq!(app.publish_with("new.a", "3", &[], "")["error"]["err_code"], 10077);
    assert_eq!(app.state("new"), [2, 1, 2]);
}

fn work_a_little(app: &mut Application<'_>) {
    app.add_consumer("queue", "C", json!({}));
    ["1", "2", "3"].into_iter().for_each(|job| _ = app.store("queue.job", job));
    app.consume("queue.C", "1");
    app.fetch("queue.C");
}

fn the_rest_is_worked(app: &mut Application<'_>) {
    assert_eq!(app.state("queue"), [2, 2, 3]);
    let others = [app.consume("queue.C", "2"), app.consume("queue.C", "3")].concat();
    assert!(!others.contains(&"1".to_owned()), "{others:?}");
    assert_eq!(app.state("queue"), [0, 4, 3]);
}

fn one_reads(app: &mut Application<'_>) {
    ["A", "B"].into_iter().for_each(|name| app.add_consumer("interest", name, json!({})));
    app.store("interest.a", "1");
    app.consume("interest.A", "1");
}

fn the_other_reads(app: &mut Application<'_>) {
    assert_eq!(app.state("interest"), [1, 1, 1]);
    app.consume("interest.B", "1");
    assert_eq!(app.state("interest"), [0, 2, 1]);
}

/// Sends a batch of three messages until the stream has `last` as its last sequence.
fn send_batch(app: &mut Application<'_>, last: u64) {
    let mut attempt = 0;
    let committed = retry("a batch", || {
        attempt += 1;
        let (id, before) = (format!("{last}-{attempt}"), (last - 3).to_string());
        let part = |place| vec![("Nats-Batch-Id", id.as_str()), ("Nats-Batch-Sequence", place)];
        let first = [part("1"), vec![("Nats-Expected-Last-Sequence", before.as_str())]].concat();
        app.client.publish("atomic.a", "", &first, b"")?;
        app.client.publish("atomic.a", "", &part("2"), b"")?;
        let ack = app.client.request("atomic.a", &[part("3"), vec![("Nats-Batch-Commit", "1")]].concat(), b"");
        if app.state("atomic")[2] >= last { Ok(()) } else { Err(format!("{ack:?}").into()) }
    });
    committed.unwrap();
}

fn commit_a_batch(app: &mut Application<'_>) {
    send_batch(app, 3);
    app.client.publish("atomic.a", "", &[("Nats-Batch-Id", "open"), ("Nats-Batch-Sequence", "1")], b"").unwrap();
    app.client.flush().unwrap();
}

fn batches_stay_whole(app: &mut Application<'_>) {
    assert_eq!(app.state("atomic"), [3, 1, 3]);
    send_batch(app, 6);
    assert_eq!(app.state("atomic"), [6, 1, 6]);
}

fn a_fast_batch_is_acknowledged(app: &mut Application<'_>) {
    let (acks, mut attempt) = (app.client.subscribe("fastacks.>").unwrap(), 0);
    let ack = retry("the end of a fast batch", || {
        attempt += 1;
        for (place, operation) in [(1, 0), (2, 1), (3, 2)] {
            app.client.publish("fast.a", &format!("fastacks.b{attempt}.10.fail.{place}.{operation}.$FI"), &[], b"")?;
        }
        Ok(app.client.wait_for("its count", |message| message.sid == acks && message.json()["count"] == 3)?.json())
    });
    assert!(app.state("fast")[0] >= ack.unwrap()["seq"].as_u64().unwrap().max(3));
}

fn count(app: &mut Application<'_>) {
    assert_eq!(app.publish_with("counter.a", "1", &[("Nats-Incr", "+5")], "")["seq"], 1);
}

fn the_count_continues(app: &mut Application<'_>) {
    assert_eq!(app.publish_with("counter.a", "2", &[("Nats-Incr", "+2")], "")["seq"], 2);
    // {"val":"7"}
    assert_eq!(app.api("STREAM.MSG.GET.counter", &json!({"seq": 2}))["message"]["data"], "eyJ2YWwiOiI3In0=");
}

fn store_with_ttl(app: &mut Application<'_>) {
    assert_eq!(app.publish_with("ttl.a", "1", &[("Nats-TTL", "never")], "")["seq"], 1);
    assert_eq!(app.publish_with("ttl.b", "2", &[("Nats-TTL", "2s")], "")["seq"], 2);
}

fn a_marker_replaces_it(app: &mut Application<'_>) {
    app.wait_for_state("ttl", [2, 1, 3]);
    assert_eq!(app.api("STREAM.MSG.GET.ttl", &json!({"seq": 3}))["message"]["subject"], "ttl.b");
}

fn schedule(app: &mut Application<'_>) {
    let headers = [("Nats-Schedule", "@every 1s"), ("Nats-Schedule-Target", "clock.tick")];
    assert_eq!(app.publish_with("clock.rule", "1", &headers, "tick")["seq"], 1);
}

fn the_schedule_continues(app: &mut Application<'_>) {
    let before = app.state("clock")[2];
    retry("another tick", || if app.state("clock")[2] > before { Ok(()) } else { Err("none".into()) }).unwrap();
}

fn messages_are_republished(app: &mut Application<'_>) {
    let (heard, mut number) = (app.client.subscribe("heard.>").unwrap(), 0);
    let message = retry("a republished message", || {
        number += 1;
        app.store("echo.a", &number.to_string());
        Ok(app.client.next(&heard)?)
    });
    let message = message.unwrap();
    assert_eq!((message.subject.as_str(), message.header("Nats-Sequence")), ("heard.a", text(&message).as_str()));
}

fn mirror_and_source(app: &mut Application<'_>) {
    let origin = &app.api("STREAM.INFO.origin", &Value::Null)["config"];
    for (name, field, value) in
        [("mirror", "mirror", json!({"name": "origin"})), ("sum", "sources", json!([{"name": "origin"}]))]
    {
        let config =
            json!({"name": name, field: value, "num_replicas": origin["num_replicas"], "storage": origin["storage"]});
        app.api(&format!("STREAM.CREATE.{name}"), &config);
    }
    assert_eq!([app.store("origin.a", "1"), app.store("origin.a", "2")], [1, 2]);
    ["mirror", "sum"].into_iter().for_each(|stream| app.wait_for_state(stream, [2, 1, 2]));
}

fn both_take_each_message_once(app: &mut Application<'_>) {
    assert_eq!(app.store("origin.a", "3"), 3);
    for stream in ["mirror", "sum"] {
        app.wait_for_state(stream, [3, 1, 3]);
        assert_eq!(app.api(&format!("STREAM.MSG.GET.{stream}"), &json!({"seq": 3}))["message"]["data"], "Mw==");
    }
}

/// Stores a message and acknowledges its delivery. Returns the payloads of the other deliveries.
fn push(app: &mut Application<'_>, payload: &str) -> Vec<String> {
    let (deliveries, mut others, mut unconfirmed) = (app.client.subscribe("pushed").unwrap(), Vec::new(), None);
    app.store("push.a", payload);
    let confirmed = retry("a confirmation", || {
        if let Ok(message) = app.client.next(&deliveries) {
            if text(&message) == payload { unconfirmed = Some(message) } else { others.push(text(&message)) }
        }
        if unconfirmed.as_ref().is_some_and(|message| app.acknowledge(message)) { Ok(()) } else { Err("none".into()) }
    });
    confirmed.unwrap();
    others
}

fn push_one(app: &mut Application<'_>) {
    app.add_consumer("push", "C", json!({"deliver_subject": "pushed"}));
    push(app, "1");
}

fn pushing_continues(app: &mut Application<'_>) {
    assert_eq!(push(app, "2"), [""; 0]);
    assert_eq!(app.api("CONSUMER.INFO.push.C", &Value::Null)["ack_floor"]["stream_seq"], 2);
}

fn pause_and_reset(app: &mut Application<'_>) {
    ["1", "2", "3"].into_iter().for_each(|payload| _ = app.store("pause.a", payload));
    ["C", "deleted"].into_iter().for_each(|name| app.add_consumer("pause", name, json!({})));
    app.api("CONSUMER.RESET.pause.C", &json!({"seq": 3}));
    app.api("CONSUMER.PAUSE.pause.C", &json!({"pause_until": "2100-01-01T00:00:00Z"}));
    let _ = app.cluster.api("CONSUMER.DELETE.pause.deleted", &Value::Null);
}

fn the_pause_and_the_reset_hold(app: &mut Application<'_>) {
    assert_eq!(app.api("CONSUMER.NAMES.pause", &Value::Null)["consumers"], json!(["C"]));
    assert_eq!(app.api("CONSUMER.INFO.pause.C", &Value::Null)["paused"], true);
    assert!(app.pull("pause.C", json!({})).is_none());
    app.api("CONSUMER.PAUSE.pause.C", &Value::Null);
    assert_eq!(text(&app.fetch("pause.C")), "3");
}

fn add_priority_group(app: &mut Application<'_>) {
    let config = json!({"priority_groups": ["g"], "priority_policy": "pinned_client", "priority_timeout": 1e9 as u64});
    app.add_consumer("pinned", "C", config);
    app.store("pinned.a", "1");
}

fn a_client_is_pinned(app: &mut Application<'_>) {
    let message = retry("a delivery", || app.pull("pinned.C", json!({"group": "g"})).ok_or("none".into())).unwrap();
    assert_ne!(message.header("Nats-Pin-Id"), "");
}

fn purge_and_update(app: &mut Application<'_>) {
    (1..=5).for_each(|number| _ = app.store("purged.a", &number.to_string()));
    app.api("STREAM.PURGE.purged", &json!({"seq": 3}));
    let mut config = app.api("STREAM.INFO.purged", &Value::Null)["config"].clone();
    (config["subjects"], config["max_msgs"]) = (json!(["moved.>"]), json!(2));
    app.api("STREAM.UPDATE.purged", &config);
}

fn the_purge_and_the_update_hold(app: &mut Application<'_>) {
    assert_eq!(app.state("purged"), [2, 4, 5]);
    assert_eq!(app.store("moved.a", "6"), 6);
    assert_eq!(app.state("purged"), [2, 5, 6]);
}

/// Runs a step of every feature, side by side and through all running servers.
fn for_all(cluster: &Cluster, step: impl Fn(&Feature, &mut Application<'_>) + Sync) {
    thread::scope(|scope| {
        for (feature, server) in FEATURES.iter().zip(cluster.running().into_iter().cycle()) {
            let step = &step;
            let thread = thread::Builder::new().name(feature.name.to_owned());
            thread.spawn_scoped(scope, move || step(feature, &mut Application::connect(cluster, server))).unwrap();
        }
    });
}

/// Prepares all features in streams with these further fields, disturbs the cluster, and checks them.
fn survive(mut cluster: Cluster, fields: &Value, disturb: impl FnOnce(&mut Cluster, &[&str])) {
    for_all(&cluster, |feature, app| {
        let mut config: Value = serde_json::from_str(feature.config).unwrap();
        (config["name"], config["subjects"]) = (json!(feature.name), json!([format!("{}.>", feature.name)]));
        config["duplicate_window"] = json!(3600e9 as u64);
        fields.as_object().unwrap().iter().for_each(|(field, value)| config[field] = value.clone());
        app.cluster.create_stream(&config).unwrap();
        (feature.before)(app);
    });
    let streams: Vec<_> = FEATURES.iter().map(|feature| feature.name).chain(["mirror", "sum"]).collect();
    disturb(&mut cluster, &streams);
    for_all(&cluster, |feature, app| (feature.after)(app));
}

fn three() -> Cluster {
    Cluster::launch(Implementation::NatsRs, 3).start().unwrap()
}

fn kill_the_leader(cluster: &mut Cluster, streams: &[&str]) {
    side_by_side(streams, |stream| {
        cluster.wait_current(stream).unwrap();
        move_leader(cluster, stream, 0);
    });
    cluster.kill(0).unwrap();
}

fn restart_all(cluster: &mut Cluster, end: fn(&mut Cluster, usize) -> support::Result<()>) {
    cluster.running().into_iter().for_each(|server| end(cluster, server).unwrap());
    (0..3).for_each(|server| cluster.restart(server).unwrap());
}

/// Changes the number of replicas, and waits until the streams have it.
fn scale(cluster: &Cluster, streams: &[&str], replicas: u64) {
    side_by_side(streams, |stream| {
        let mut config = cluster.api(&format!("STREAM.INFO.{stream}"), &Value::Null).unwrap()["config"].clone();
        config["num_replicas"] = json!(replicas);
        cluster.api(&format!("STREAM.UPDATE.{stream}"), &config).unwrap();
        cluster.wait_current(stream).unwrap();
    });
}

fn side_by_side(streams: &[&str], act: impl Fn(&str) + Sync) {
    thread::scope(|scope| streams.iter().for_each(|stream| _ = scope.spawn(|| act(stream))));
}

#[test]
fn memory_streams_survive_the_kill_of_their_leader() {
    survive(three(), &json!({"num_replicas": 3, "storage": "memory"}), kill_the_leader);
}

#[test]
#[ignore = "long run: a variant of the two other tests of this file"]
fn file_streams_survive_the_kill_of_their_leader_and_then_of_all_servers() {
    survive(three(), &json!({"num_replicas": 3}), |cluster, streams| {
        kill_the_leader(cluster, streams);
        streams.iter().for_each(|stream| _ = cluster.stream_leader(stream).unwrap());
        restart_all(cluster, Cluster::kill);
    });
}

#[test]
fn encrypted_and_compressed_streams_are_scaled_up_and_down_between_restarts() {
    let cluster = Cluster::launch(Implementation::NatsRs, 3).jetstream("key: secret").start().unwrap();
    survive(cluster, &json!({"num_replicas": 1, "compression": "s2"}), |cluster, streams| {
        scale(cluster, streams, 3);
        restart_all(cluster, Cluster::stop);
        scale(cluster, streams, 1);
        restart_all(cluster, Cluster::kill);
    });
}
