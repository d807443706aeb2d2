//! Durable consumers exist again when their stream has lost its state.

use serde_json::{Value, json};
use support::{Cluster, Implementation, retry};

use crate::cluster::application::{Application, text};
use crate::cluster::life::wait_readyz;

const STREAMS: [(&str, &str, u64); 3] = [("MEM1", "memory", 1), ("MEM3", "memory", 3), ("FILE1", "file", 1)];

/// Returns the configuration and the time of creation of all consumers.
fn definitions(cluster: &Cluster) -> Vec<Value> {
    let of_stream = |(stream, ..): (&str, _, _)| {
        cluster.wait_current(stream).unwrap();
        let list = cluster.api(&format!("CONSUMER.LIST.{stream}"), &Value::Null).unwrap();
        list["consumers"].as_array().unwrap().iter().map(|it| json!([it["config"], it["created"]])).collect()
    };
    STREAMS.into_iter().map(of_stream).collect()
}

#[test]
fn durable_consumers_outlive_the_memory_and_the_only_disk_of_their_stream() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    let app = Application::connect(&cluster, 0);
    for (stream, storage, replicas) in STREAMS {
        let config = json!({"name": stream, "storage": storage, "num_replicas": replicas, "retention": "interest"});
        cluster.create_stream(&config).unwrap();
        ["deleted", "light"].iter().for_each(|name| app.add_consumer(stream, name, json!({"mem_storage": true})));
        ["updated", "paused"].iter().for_each(|name| app.add_consumer(stream, name, json!({})));
        let named = json!({"name": "named", "ack_policy": "explicit", "inactive_threshold": 3_600_000_000_000_u64});
        app.api(&format!("CONSUMER.CREATE.{stream}.named"), &json!({"stream_name": stream, "config": named}));
        app.add_consumer(stream, "updated", json!({"max_deliver": 7}));
        app.api(&format!("CONSUMER.PAUSE.{stream}.paused"), &json!({"pause_until": "2200-01-01T00:00:00Z"}));
        app.api(&format!("CONSUMER.DELETE.{stream}.deleted"), &Value::Null);
    }
    let before = definitions(&cluster);
    for index in 0..3 {
        cluster.stop(index).unwrap();
        cluster.restart(index).unwrap();
        (0..3).for_each(|index| wait_readyz(&cluster, index));
    }
    assert_eq!(definitions(&cluster), before, "after a rolling restart");

    let home = cluster.stream_leader("FILE1").unwrap();
    (0..3).for_each(|index| cluster.kill(index).unwrap());
    std::fs::remove_dir_all(cluster.server(home).folder().join("store")).unwrap();
    (0..3).for_each(|index| cluster.restart(index).unwrap());
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    let mut app = Application::connect(&cluster, 0);
    STREAMS.iter().for_each(|(stream, ..)| assert_eq!(app.store(stream, "first"), 1));
    assert_eq!(definitions(&cluster), before, "after a kill of all, with one new disk");
    STREAMS.iter().for_each(|(stream, ..)| assert_eq!(text(&app.fetch(&format!("{stream}.updated"))), "first"));
}

#[test]
fn a_source_takes_the_new_messages_of_a_work_queue_that_has_started_empty() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().unwrap();
    for (stream, storage, replicas) in STREAMS {
        let config = json!({"name": stream, "storage": storage, "num_replicas": replicas, "retention": "workqueue"});
        cluster.create_stream(&config).unwrap();
    }
    let sources = STREAMS.map(|(stream, ..)| json!({"name": stream}));
    cluster.create_stream(&json!({"name": "ALL", "num_replicas": 3, "sources": sources})).unwrap();
    let store_and_await = |cluster: &Cluster, total: u64| {
        let mut app = Application::connect(cluster, 0);
        STREAMS.iter().for_each(|(stream, ..)| assert_eq!(app.store(stream, "job"), 1));
        let has_all = || {
            let info = cluster.api("STREAM.INFO.ALL", &Value::Null)?;
            if info["state"]["messages"] == total { Ok(()) } else { Err(info.to_string().into()) }
        };
        retry("the sourced messages", has_all).unwrap();
    };
    store_and_await(&cluster, 3);

    cluster.wait_current("ALL").unwrap();
    let home = cluster.stream_leader("FILE1").unwrap();
    (0..3).for_each(|index| cluster.kill(index).unwrap());
    std::fs::remove_dir_all(cluster.server(home).folder().join("store")).unwrap();
    (0..3).for_each(|index| cluster.restart(index).unwrap());
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    store_and_await(&cluster, 6);
}
