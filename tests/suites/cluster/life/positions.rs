//! A consumer at position 0 keeps its backlog wherever its state moves.

use serde_json::{Value, json};
use support::Cluster;

use super::{publish, three};

/// The consumers, and whether they are in memory. All are created on the empty stream.
const CONSUMERS: [(&str, bool); 4] = [("new", false), ("new", true), ("last", false), ("last_per_subject", false)];

fn name(policy: &str, is_in_memory: bool) -> String {
    format!("{policy}-{is_in_memory}")
}

#[track_caller]
fn assert_backlog(cluster: &Cluster, stream: &str, after: &str) {
    cluster.wait_current(stream).unwrap();
    for consumer in CONSUMERS.map(|(policy, is_in_memory)| name(policy, is_in_memory)) {
        let info = cluster.api(&format!("CONSUMER.INFO.{stream}.{consumer}"), &Value::Null).unwrap();
        assert_eq!(info["num_pending"], 5, "{stream} {consumer} after {after}");
    }
}

/// Takes a backup as the official tool does: its wildcard matches the deliver subject, to which it subscribes after the response.
fn back_up(cluster: &Cluster, server: usize, stream: &str) -> (Value, Vec<u8>) {
    let (mut client, subject) = (cluster.client(server).unwrap(), format!("tool.{stream}{server}"));
    client.subscribe("tool.*").unwrap();
    let started = cluster.api(&format!("STREAM.SNAPSHOT.{stream}"), &json!({"deliver_subject": subject})).unwrap();
    // Time for a server that does not wait.
    cluster.api(&format!("STREAM.INFO.{stream}"), &Value::Null).unwrap();
    let sid = client.subscribe(&subject).unwrap();
    let pieces = std::iter::repeat_with(|| client.next(&sid).unwrap().payload);
    (started, pieces.take_while(|piece| !piece.is_empty()).flatten().collect())
}

fn restore(cluster: &Cluster, request: &Value, archive: &[u8]) {
    let stream = request["config"]["name"].as_str().unwrap();
    cluster.api(&format!("STREAM.DELETE.{stream}"), &Value::Null).unwrap();
    let started = cluster.api(&format!("STREAM.RESTORE.{stream}"), request).unwrap();
    let (mut client, subject) = (cluster.client(0).unwrap(), started["deliver_subject"].as_str().unwrap());
    let upload = || {
        let response = client.request(subject, &[], archive)?;
        if response.status().is_none() { Ok(()) } else { Err(response.headers.into()) }
    };
    support::retry("the interest of the restore", upload).unwrap();
    let done = client.request(subject, &[], b"").unwrap().json();
    assert!(done["error"].is_null(), "{done}");
}

/// Returns a cluster with two streams of one replica, and their configurations.
fn with_backlogs() -> (Cluster, [Value; 2]) {
    let cluster = three();
    let configs =
        ["file", "memory"].map(|it| json!({"name": it, "subjects": [it], "storage": it, "retention": "interest"}));
    for config in &configs {
        let stream = config["name"].as_str().unwrap();
        cluster.create_stream(config).unwrap();
        for (policy, is_in_memory) in CONSUMERS {
            let name = name(policy, is_in_memory);
            let config = json!({
                "durable_name": name, "ack_policy": "explicit", "deliver_policy": policy, "mem_storage": is_in_memory,
                "filter_subject": stream,
            });
            let request = json!({"stream_name": stream, "config": config});
            cluster.api(&format!("CONSUMER.CREATE.{stream}.{name}"), &request).unwrap();
        }
        publish(&cluster, stream, 1..=5);
    }
    (cluster, configs)
}

#[test]
fn a_backlog_outlasts_scaling() {
    let (cluster, configs) = with_backlogs();
    for mut config in configs {
        let stream = config["name"].as_str().unwrap().to_owned();
        for replicas in [3, 1, 3] {
            config["num_replicas"] = json!(replicas);
            cluster.api(&format!("STREAM.UPDATE.{stream}"), &config).unwrap();
            assert_backlog(&cluster, &stream, &format!("scaling to {replicas}"));
        }
    }
}

#[test]
fn a_backlog_outlasts_a_backup_by_the_official_tool_on_any_server() {
    let (cluster, _) = with_backlogs();
    for stream in ["file", "memory"] {
        let [(mut started, archive), others @ ..] = [0, 1, 2].map(|server| back_up(&cluster, server, stream));
        assert!(others.iter().all(|(_, other)| other.starts_with(&archive[..4])));
        for replicas in [1, 3] {
            started["config"]["num_replicas"] = json!(replicas);
            restore(&cluster, &json!({"config": started["config"], "state": started["state"]}), &archive);
            assert_backlog(&cluster, stream, &format!("a restore with {replicas}"));
        }
    }
}
