//! `store adopt --cluster`: the stores of three nats-servers become a cluster of ours.

use std::fs::{self, File};
use std::path::Path;

use data_encoding::{BASE64, HEXLOWER};
use flate2::read::GzDecoder;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use support::{Cluster, Implementation, retry};

use super::leaving::assert_exits;
use super::{ack_floor, adopt, config, consume, publish, publish_one, store, undo, variants, wait_held, wait_readyz};

/// Returns three stopped servers with the names and stores of a fixture, and what nats-server reported of its streams.
fn unpack(fixture: &str, jetstream: &str) -> (Cluster, Value) {
    support::needs_configured_accounts("its stores are those of a configured account");
    let launch = Cluster::launch(Implementation::NatsRs, 3).jetstream(jetstream);
    let launch = (0..3).fold(launch, |launch, index| launch.config_of(index, format!("server_name: s{}", index + 1)));
    let mut cluster = launch.spawn().unwrap();
    let open = |name| {
        GzDecoder::new(
            File::open(Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures").join(fixture).join(name)).unwrap(),
        )
    };
    let unpacked = cluster.server(0).folder().join("fixture");
    tar::Archive::new(open("store.tar.gz")).unpack(&unpacked).unwrap();
    for index in 0..3 {
        cluster.kill(index).unwrap();
        fs::remove_dir_all(store(&cluster, index)).unwrap();
        fs::rename(unpacked.join(format!("s{}", index + 1)), store(&cluster, index)).unwrap();
    }
    (cluster, serde_json::from_reader(open("truth.json.gz")).unwrap())
}

fn takes_over(fixture: &str, jetstream: &str, key: &[&str]) {
    let (mut cluster, truth) = unpack(fixture, jetstream);
    let refusal = cluster.restart(0).unwrap_err().to_string();
    assert!(refusal.contains("store adopt --cluster"), "{refusal}");
    for index in 0..3 {
        let plan = adopt(&store(&cluster, index), &[&["--cluster"], key].concat());
        assert!(plan.contains("Loses:\n  - the contents of the memory streams R3MEM\nPlan"), "{plan}");
        cluster.restart(index).unwrap();
    }
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    for (name, expected) in truth["streams"].as_object().unwrap().iter().filter(|(name, _)| *name != "R3MEM") {
        let info = cluster.api(&format!("STREAM.INFO.{name}"), &Value::Null).unwrap();
        for field in [
            "/created",
            "/config/num_replicas",
            "/state/messages",
            "/state/bytes",
            "/state/first_seq",
            "/state/last_seq",
        ] {
            assert_eq!(info.pointer(field), expected.pointer(field), "{name} {field}");
        }
        for message in expected["messages"].as_array().unwrap().iter().rev().step_by(8) {
            let found =
                &cluster.api(&format!("STREAM.MSG.GET.{name}"), &json!({"seq": message["seq"]})).unwrap()["message"];
            let payload = BASE64.decode(found["data"].as_str().unwrap_or_default().as_bytes()).unwrap();
            assert_eq!(
                (&json!(HEXLOWER.encode(&Sha256::digest(payload))), &found["time"]),
                (&message["sha256"], &message["time"])
            );
        }
        for consumer in expected["consumers"].as_array().unwrap() {
            let info = cluster
                .api(&format!("CONSUMER.INFO.{name}.{}", consumer["name"].as_str().unwrap()), &Value::Null)
                .unwrap();
            for field in ["/delivered/stream_seq", "/delivered/consumer_seq", "/num_ack_pending", "/num_pending"] {
                assert_eq!(info.pointer(field), consumer.pointer(field), "{name} {field}");
            }
        }
    }
    assert_eq!(publish_one(&mut cluster.client(0).unwrap(), "r3.a", 1), 61);
    (0..3).for_each(|index| wait_held(&cluster, index, "R3", 61));
}

#[test]
fn the_streams_and_consumers_of_nats_servers_continue() {
    let encrypted = ("go-store-clusterenc", "key: cluster-key-42\ncipher: aes", &["--key", "cluster-key-42"][..]);
    for (fixture, jetstream, key) in variants(&[encrypted, ("go-store-cluster", "", &[])], 1) {
        takes_over(fixture, jetstream, key);
    }
}

/// Sends the requests with which applications look for their streams and consumers, until all succeed. None may be denied.
fn look_up(cluster: &Cluster, index: usize, requests: &[String], streams: usize) {
    let mut client = cluster.client(index).unwrap();
    client.set_patience(std::time::Duration::from_secs(5));
    for request in requests {
        let attempt = || {
            let response = client.api(request, &Value::Null)?;
            match response["error"]["err_code"].as_u64() {
                None => Ok(response),
                // Not ready, or its server is offline.
                Some(10008 | 10118 | 10119) => Err(response.to_string().into()),
                Some(_) => panic!("{request}: {response}"),
            }
        };
        let response = retry(request, attempt).unwrap();
        assert!(request != "STREAM.NAMES" || response["total"] == streams, "{response}");
    }
}

#[test]
fn nothing_is_reported_as_missing_during_a_take_over() {
    let (mut cluster, truth) = unpack("go-store-cluster", "");
    let streams = truth["streams"].as_object().unwrap();
    let mut requests = vec!["STREAM.NAMES".to_owned()];
    for (name, stream) in streams {
        requests.push(format!("STREAM.INFO.{name}"));
        let consumers = stream["consumers"].as_array().into_iter().flatten();
        requests.extend(consumers.map(|it| format!("CONSUMER.INFO.{name}.{}", it["name"].as_str().unwrap())));
    }
    for index in 0..3 {
        adopt(&store(&cluster, index), &["--cluster"]);
    }
    (0..3).for_each(|index| cluster.restart(index).unwrap());
    std::thread::scope(|scope| {
        for (at, request) in requests.chunks(1).enumerate() {
            let cluster = &cluster;
            scope.spawn(move || look_up(cluster, at % 3, request, streams.len()));
        }
    });
    (0..3).for_each(|index| wait_readyz(&cluster, index));
    assert_eq!(cluster.client(0).unwrap().api("STREAM.INFO.OTHER", &Value::Null).unwrap()["error"]["err_code"], 10059);
}

#[test]
fn the_stream_of_a_server_that_is_late_is_not_ready_and_keeps_its_name() {
    let (mut cluster, truth) = unpack("go-store-cluster", "");
    let streams = truth["streams"].as_object().unwrap();
    let (name, single) = streams.iter().find(|(_, it)| it["config"]["num_replicas"] == 1).unwrap();
    let late = (0..3).find(|index| super::stream_dir(&cluster, *index, name).exists()).unwrap();
    for index in 0..3 {
        adopt(&store(&cluster, index), &["--cluster"]);
    }
    let others = [(late + 1) % 3, (late + 2) % 3];
    let code = |cluster: &Cluster, request: &str, body: &Value| {
        cluster.client(others[0]).unwrap().api(request, body).unwrap()["error"]["err_code"].take()
    };
    let info = format!("STREAM.INFO.{name}");
    let await_others = |cluster: &Cluster| {
        let is_served = || match code(cluster, "STREAM.INFO.OTHER", &Value::Null) {
            code if code == 10059 => Ok(()),
            code => Err(code.to_string().into()),
        };
        retry("the end of the adoption", is_served).unwrap();
    };
    others.iter().for_each(|index| cluster.restart(*index).unwrap());
    let bootstrap = || {
        cluster.client_as(others[0], "sys")?.api("META.BEGIN", &Value::Null)?;
        match cluster.monitor(others[0], "/jsz")?["meta_cluster"]["leader"].as_str() {
            Some(leader) if !leader.is_empty() => Ok(()),
            _ => Err("no meta leader".into()),
        }
    };
    retry("a cluster of the others", bootstrap).unwrap();
    await_others(&cluster);
    assert_eq!(code(&cluster, &info, &Value::Null), 10008);
    // That outlasts a restart.
    others.iter().for_each(|index| cluster.stop(*index).unwrap());
    others.iter().for_each(|index| cluster.restart(*index).unwrap());
    await_others(&cluster);
    assert_eq!(code(&cluster, &format!("STREAM.CREATE.{name}"), &single["config"]), 10008);

    cluster.restart(late).unwrap();
    look_up(&cluster, others[0], std::slice::from_ref(&info), 0);
    assert_eq!(cluster.api(&info, &Value::Null).unwrap()["state"]["messages"], single["state"]["messages"]);
    let has_ended = || match (0..3).find(|index| store(&cluster, *index).join("nats-rs/meta/taking-over").exists()) {
        Some(index) => Err(Cluster::name(index).into()),
        None => Ok(()),
    };
    retry("the end of the take-over", has_ended).unwrap();
}

/// Creates a durable consumer with these further settings.
pub(super) fn add_consumer(cluster: &Cluster, stream: &str, name: &str, mut config: Value) {
    (config["durable_name"], config["ack_policy"]) = (json!(name), json!("explicit"));
    cluster
        .api(&format!("CONSUMER.CREATE.{stream}.{name}"), &json!({"stream_name": stream, "config": config}))
        .unwrap();
}

/// Returns three stopped nats-servers. The first has missed acknowledgements, deletions and new consumers, but no message.
fn stopped_one_by_one() -> Cluster {
    let mut old = Cluster::launch(Implementation::NatsServer, 3).config_of(0, "server_tags: [first]").start().unwrap();
    old.create_stream(&json!({"name": "JOBS", "retention": "workqueue", "num_replicas": 3})).unwrap();
    old.create_stream(&json!({"name": "CACHE", "storage": "memory"})).unwrap();
    old.create_stream(&json!({"name": "GONE", "placement": {"tags": ["first"]}})).unwrap();
    old.create_stream(&config("LOG", 3)).unwrap();
    add_consumer(&old, "CACHE", "C", json!({}));
    add_consumer(&old, "LOG", "new", json!({"deliver_policy": "new"}));
    add_consumer(&old, "LOG", "memory", json!({"mem_storage": true}));
    add_consumer(&old, "LOG", "deleted", json!({}));
    (0..4).for_each(|number| add_consumer(&old, "LOG", &format!("single{number}"), json!({"num_replicas": 1})));
    for stream in ["JOBS", "LOG"] {
        publish(&old, stream, 1..=9);
        consume(&old, stream, 1);
        (0..3).for_each(|index| wait_held(&old, index, stream, 9));
    }
    old.stop(0).unwrap();
    consume(&old, "JOBS", 5);
    consume(&old, "LOG", 3);
    add_consumer(&old, "LOG", "later", json!({}));
    // The response to a deletion may be lost, or come from the server that has stopped.
    let delete = |request: &str, body: Value, is_done: &dyn Fn() -> bool| {
        let attempt = || {
            let mut client = old.client(1)?;
            client.set_patience(std::time::Duration::from_secs(1));
            let response = client.api(request, &body);
            if is_done() { Ok(()) } else { Err(format!("{response:?}").into()) }
        };
        retry(request, attempt).unwrap();
    };
    let lacks = |request: &str, name: &str| !old.api(request, &Value::Null).unwrap().to_string().contains(name);
    delete("STREAM.MSG.DELETE.LOG", json!({"seq": 7}), &|| lacks("STREAM.INFO.LOG", r#""messages":9"#));
    delete("CONSUMER.DELETE.LOG.deleted", Value::Null, &|| lacks("CONSUMER.NAMES.LOG", "deleted"));
    delete("STREAM.DELETE.GONE", Value::Null, &|| lacks("STREAM.NAMES", "GONE"));
    (1..3).for_each(|index| old.stop(index).unwrap());
    old
}

#[test]
fn what_happened_while_nats_servers_stopped_one_by_one_is_kept() {
    // The leaders, the servers of the single consumers and the IDs that break ties differ from run to run.
    (0..test_size::size(1, 6, 20)).for_each(|_| keeps_the_newest_state());
}

fn keeps_the_newest_state() {
    let (old, mut cluster) = (stopped_one_by_one(), Cluster::launch(Implementation::NatsRs, 3).spawn().unwrap());
    for index in 0..3 {
        cluster.kill(index).unwrap();
        let dir = store(&cluster, index);
        fs::remove_dir_all(&dir).unwrap();
        fs::rename(store(&old, index), &dir).unwrap();
        assert!(adopt(&dir, &["--cluster"]).contains("the memory consumers memory of LOG"));
    }
    let (dir, nats_server) = (store(&cluster, 0), Implementation::NatsServer.program().unwrap());
    assert_exits(&nats_server, &cluster, 0);
    let (status, text) = undo(&dir, &["--yes"]);
    assert!(status == 0 && dir.join(support::with_keys("jetstream/SYS/_js_/_meta_")).is_dir(), "{text}");
    adopt(&dir, &["--cluster"]);
    (0..3).for_each(|index| cluster.restart(index).unwrap());
    (0..3).for_each(|index| wait_readyz(&cluster, index));

    let api = |request: &str| cluster.api(request, &Value::Null).unwrap();
    assert_eq!(api("STREAM.NAMES")["streams"], json!(["CACHE", "JOBS", "LOG"]));
    assert!(cluster.monitor(0, "/jsz").unwrap()["orphans"].to_string().contains("nats-server has deleted it"));
    assert_eq!(["JOBS", "LOG"].map(|it| api(&format!("STREAM.INFO.{it}"))["state"]["messages"].clone()), [4, 8]);
    assert_eq!([ack_floor(&cluster, "JOBS"), ack_floor(&cluster, "LOG")], [5, 3]);
    let consumers = json!(["C", "later", "memory", "new", "single0", "single1", "single2", "single3"]);
    assert_eq!(api("CONSUMER.NAMES.LOG")["consumers"], consumers);
    assert_eq!(api("CONSUMER.INFO.LOG.new")["num_pending"], 8);
    retry("the consumer of the memory stream", || Ok(cluster.api("CONSUMER.INFO.CACHE.C", &Value::Null)?)).unwrap();

    cluster.stop(0).unwrap();
    let (status, refusal) = undo(&dir, &["--yes"]);
    assert!(status == 8 && refusal.contains("has used the store since"), "{refusal}");
}

#[test]
#[ignore = "long run: going_back also takes over killed nats-servers"]
fn the_stores_of_nats_servers_that_were_killed_continue() {
    takes_over("go-store-clusterkill", "", &[]);
}
