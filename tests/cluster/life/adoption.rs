//! `store adopt --cluster`: the stores of three nats-servers become a cluster of ours.

use std::fs::{self, File};
use std::path::Path;

use data_encoding::{BASE64, HEXLOWER};
use flate2::read::GzDecoder;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use support::{Cluster, Implementation};

use super::{adopt, publish_one, store, store_command, variants, wait_held, wait_readyz};

/// Returns three stopped servers with the names and stores of a fixture, and what nats-server reported of its streams.
fn unpack(fixture: &str, jetstream: &str) -> (Cluster, Value) {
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
    for index in 0..3 {
        assert!(adopt(&store(&cluster, index), &[&["--cluster"], key].concat()).contains("the memory streams R3MEM"));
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

#[test]
fn the_store_of_a_nats_server_that_was_killed_is_refused() {
    let (mut cluster, _) = unpack("go-store-clusterkill", "");
    let refusal = cluster.restart(0).unwrap_err().to_string();
    assert!(refusal.contains("store adopt --cluster"), "{refusal}");
    let (status, text) = store_command(&["adopt"], &store(&cluster, 0), &["--cluster", "--yes", "--server-stopped"]);
    assert!(status != 0 && text.contains("was not stopped cleanly"), "{text}");
    assert!(store(&cluster, 0).join("jetstream/$SYS/_js_/_meta_").exists());
}
