//! What of a store that nats-server made, or still uses.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::time::Duration;

use disk::Disk;
use serde_json::{Value, json};
use support::{Error, Implementation, Server, wait_until};
use tempfile::TempDir;

use crate::durable::client::Client;
use crate::durable::start;

/// How long something may take to come.
const PATIENCE: Duration = Duration::from_secs(30);

/// A store that nats-server has left: a stream with messages, and a consumer that has acknowledged some.
struct Store {
    folder: TempDir,
}

impl Store {
    fn made_by_nats_server() -> Self {
        let store = Self { folder: tempfile::tempdir().expect("a folder") };
        let mut server = store.start(Implementation::NatsServer);
        let mut client = Client::connect(&server);
        client.api("STREAM.CREATE.S", &json!({ "name": "S", "subjects": ["s.>"], "description": "theirs" }));
        (1..=20).for_each(|_| client.publish("s.a", ""));
        let config = json!({ "durable_name": "C", "ack_policy": "all", "deliver_policy": "by_start_sequence", "opt_start_seq": 8 });
        client.api("CONSUMER.DURABLE.CREATE.S.C", &json!({ "stream_name": "S", "config": config }));
        client.api("CONSUMER.INFO.S.C", &json!({}));
        server.stop().expect("it stops");
        store
    }

    fn start(&self, implementation: Implementation) -> Server {
        start(implementation, &self.config())
    }

    fn config(&self) -> String {
        format!("store_dir: \"{}\"", self.folder.path().display())
    }

    fn stream(&self) -> PathBuf {
        self.folder.path().join("jetstream/$G/streams/S")
    }
}

fn flip(path: &Path) {
    let mut bytes = fs::read(path).expect("it is there");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    fs::write(path, bytes).expect("the disk works");
}

fn facts(server: &Server) -> Value {
    let mut client = Client::connect(server);
    let (stream, consumer) = (client.api("STREAM.INFO.S", &json!({})), client.api("CONSUMER.INFO.S.C", &json!({})));
    json!([
        stream["config"]["description"],
        stream["state"]["messages"],
        consumer["num_pending"],
        consumer["delivered"]
    ])
}

#[test]
fn a_damaged_byte_in_metadata_that_was_taken_over_costs_nothing() {
    let store = Store::made_by_nats_server();
    let mut server = store.start(Implementation::NatsRs);
    let before = facts(&server);
    server.stop().expect("it stops");
    for file in ["meta.inf", "obs/C/meta.inf"] {
        flip(&store.stream().join(file));
    }
    let state = store.stream().join("obs/C/o.dat");
    if state.exists() {
        fs::write(state, "no state").expect("the disk works");
    }
    let mut server = store.start(Implementation::NatsRs);
    assert_eq!(facts(&server), before);
    server.stop().expect("it stops");
    assert_eq!(facts(&store.start(Implementation::NatsServer)), before, "it is put right for others, too");
}

#[test]
fn nats_server_knows_what_was_acknowledged_before_a_kill() {
    let store = Store::made_by_nats_server();
    let mut server = store.start(Implementation::NatsRs);
    let mut client = Client::connect(&server);
    let config = json!({ "durable_name": "D", "ack_policy": "none", "deliver_subject": "d" });
    let mut subscriber = server.connect().expect("a connection");
    subscriber.send("SUB d 1\r\n").expect("the connection is open");
    subscriber.ping().expect("it has subscribed");
    client.api("CONSUMER.DURABLE.CREATE.S.D", &json!({ "stream_name": "S", "config": config }));
    let file = store.stream().join("obs/D/o.dat");
    wait_until("the state that others read", PATIENCE, || Ok(file.exists().then_some(()))).expect("it is written");
    let delivered = client.api("CONSUMER.INFO.S.D", &json!({}))["delivered"]["stream_seq"].clone();
    assert_eq!(delivered, 20);
    server.kill().expect("it is gone");
    let server = store.start(Implementation::NatsServer);
    let info = Client::connect(&server).api("CONSUMER.INFO.S.D", &json!({}));
    assert_eq!((&info["delivered"]["stream_seq"], &info["ack_floor"]["stream_seq"]), (&delivered, &delivered));
}

#[test]
fn two_servers_never_use_one_store() {
    let store = Store::made_by_nats_server();
    for implementation in [Implementation::NatsServer, Implementation::NatsRs] {
        let mut first = store.start(implementation);
        let config = format!("jetstream: {{ {} }}", store.config());
        match support::Launch::new(Implementation::NatsRs).config(config).start() {
            Err(Error::Exited { tail, .. }) => {
                assert!(tail.contains("another server uses the storage directory"), "{tail}");
            }
            other => panic!("{:?}", other.map(|_| "it starts")),
        }
        facts(&first);
        first.stop().expect("it stops");
    }
    facts(&store.start(Implementation::NatsRs));
}

#[test]
fn a_stream_may_lie_on_another_disk() {
    let store = Store::made_by_nats_server();
    let elsewhere = store.folder.path().join("elsewhere");
    fs::rename(store.stream(), &elsewhere).expect("moved");
    symlink(&elsewhere, store.stream()).expect("linked");
    let theirs = facts(&store.start(Implementation::NatsServer));
    let server = store.start(Implementation::NatsRs);
    assert_eq!(facts(&server), theirs);
    let mut client = Client::connect(&server);
    client.publish("s.b", "");
    client.api("CONSUMER.DELETE.S.C", &json!({}));
    client.api("STREAM.DELETE.S", &json!({}));
    assert_eq!(fs::read_dir(elsewhere).expect("it was there before").count(), 0, "nothing is left behind");
    client.api("STREAM.CREATE.S", &json!({ "name": "S", "subjects": ["s.>"] }));
}

/// Which messages each stream has.
fn messages(server: &Server, streams: &[&str]) -> Vec<BTreeSet<u64>> {
    let mut client = Client::connect(server);
    let mut of = |stream: &&str| {
        let state = client.api(&format!("STREAM.INFO.{stream}"), &json!({ "deleted_details": true }))["state"].clone();
        let deleted: BTreeSet<u64> =
            state["deleted"].as_array().into_iter().flatten().filter_map(Value::as_u64).collect();
        let number = |name: &str| state[name].as_u64().expect("a number");
        (number("first_seq")..=number("last_seq")).filter(|seq| !deleted.contains(seq)).collect()
    };
    streams.iter().map(&mut of).collect()
}

/// What nats-server removes by limits leaves nothing on disk but in its index, which is written every two minutes. After a kill the
/// limits take it again, unless there is room by then.
#[test]
fn a_killed_nats_server_gets_no_more_back_with_us_than_with_itself() {
    let streams = ["FULL", "EMPTIED", "RAISED", "SUBJECT"];
    let store = Store { folder: tempfile::tempdir().expect("a folder") };
    let mut server = store.start(Implementation::NatsServer);
    let config = |stream: &str, max: i64| match stream {
        "SUBJECT" => json!({ "name": stream, "subjects": [format!("{stream}.*")], "max_msgs_per_subject": 1 }),
        _ => json!({ "name": stream, "subjects": [format!("{stream}.*")], "max_msgs": max }),
    };
    for round in 0..2 {
        let mut client = Client::connect(&server);
        for stream in streams {
            if round == 0 {
                client.api(&format!("STREAM.CREATE.{stream}"), &config(stream, 10));
            }
            (0..20).for_each(|number| client.publish(&format!("{stream}.{}", number % 5), ""));
        }
        if round == 0 {
            // An index that knows some of it.
            server.stop().expect("it stops");
            server.restart().expect("it starts");
        }
    }
    let mut client = Client::connect(&server);
    for seq in 36..=40 {
        client.api("STREAM.MSG.DELETE.EMPTIED", &json!({ "seq": seq, "no_erase": true }));
    }
    client.api("STREAM.UPDATE.RAISED", &config("RAISED", -1));
    let before = messages(&server, &streams);
    server.kill().expect("it dies");
    let copy = Store { folder: tempfile::tempdir().expect("a folder") };
    let jetstream = |store: &Store| store.folder.path().join("jetstream");
    disk::RealDisk.copy_tree(&jetstream(&store), &jetstream(&copy)).expect("copied");
    let theirs = messages(&store.start(Implementation::NatsServer), &streams);
    let ours = messages(&copy.start(Implementation::NatsRs), &streams);
    for (((stream, before), theirs), ours) in streams.iter().zip(before).zip(theirs).zip(ours) {
        assert!(ours.is_superset(&before), "{stream}: {before:?} became {ours:?}");
        assert!(ours.is_subset(&theirs), "{stream}: {ours:?}, with nats-server {theirs:?}");
    }
}
