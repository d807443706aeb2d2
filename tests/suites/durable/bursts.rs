//! Short bursts from several connections on a busy machine: no message may remain unprocessed in an inbox.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{hint, thread};

use serde_json::{Value, json};
use support::{Client, Implementation, Launch, Random, Server};

/// Connections; the network threads share them.
const CONNECTIONS: u64 = 6;
/// How long an operation may take in a long run, and how long if it waits for the disk.
const PATIENCE: Duration = Duration::from_secs(2);
const PATIENCE_SYNCED: Duration = Duration::from_secs(15);
/// Keys, few enough for compaction and several writers of one key.
const KEYS: u64 = 12;
/// Threads that use up the processor besides.
const BUSY: usize = 3;

fn connect(server: &Server, patience: Duration) -> Client {
    let mut client = Client::connect(server.address(), "").expect("a connection");
    client.set_patience(patience);
    client
}

fn work(client: &mut Client, rounds: u64, random: &mut Random) {
    let store = |client: &mut Client, subject: &str, payload: String| {
        let ack = client.request(subject, &[], payload.as_bytes()).unwrap().json();
        assert!(ack["seq"].is_u64(), "{ack}");
    };
    for round in 0..rounds {
        let key = random.below(KEYS);
        match random.below(8) {
            0..4 => store(client, &format!("kv.{key}"), format!("value {round}")),
            4 | 5 => drop(client.request(&format!("$JS.API.DIRECT.GET.KV.kv.{key}"), &[], b"").unwrap()),
            6 => store(client, "work", format!("task {round}")),
            _ => {
                let message = client.pull("WORK", "C", &json!({"batch": 1, "no_wait": true})).unwrap();
                if !message.reply.is_empty() {
                    client.publish(&message.reply, "", &[], b"+ACK").unwrap();
                }
            }
        }
    }
}

/// Asks the API until all is done: whoever holds a stream for a request takes along what others have sent meanwhile.
fn ask_around(server: &Server, patience: Duration, is_done: &AtomicBool) {
    let mut client = connect(server, patience);
    while !is_done.load(Ordering::Relaxed) {
        for subject in ["STREAM.INFO.KV", "STREAM.LIST", "CONSUMER.INFO.WORK.C", "STREAM.NAMES"] {
            client.api(subject, &Value::Null).unwrap();
        }
        client.api("STREAM.PURGE.KV", &json!({"filter": "kv.0"})).unwrap();
    }
}

fn run(jetstream: &str, share: u64, limit: Duration) {
    let patience = if test_size::is_long() { limit } else { Duration::from_secs(30) };
    let config = format!("jetstream {{ store_dir: \"@DIR@/js\", {jetstream} }}");
    let server = Launch::new(Implementation::NatsRs).config(config).start().expect("the server starts");
    let mut client = Client::connect(server.address(), "").expect("a connection");
    let bucket = json!({"name": "KV", "subjects": ["kv.*"], "max_msgs_per_subject": 1, "allow_direct": true});
    client.expect_api("STREAM.CREATE.KV", &bucket);
    client.expect_api("STREAM.CREATE.WORK", &json!({"name": "WORK", "subjects": ["work"], "retention": "workqueue"}));
    let config = json!({ "durable_name": "C", "ack_policy": "explicit" });
    client.expect_api("CONSUMER.DURABLE.CREATE.WORK.C", &json!({ "stream_name": "WORK", "config": config }));
    let rounds: u64 = test_size::size(300, 3_000, 100_000) / share;
    let (is_done, server) = (AtomicBool::new(false), &server);
    thread::scope(|scope| {
        for _ in 0..BUSY {
            scope.spawn(|| {
                while !is_done.load(Ordering::Relaxed) {
                    hint::spin_loop();
                }
            });
        }
        scope.spawn(|| ask_around(server, patience, &is_done));
        let workers: Vec<_> = (0..CONNECTIONS)
            .map(|number| {
                scope.spawn(move || work(&mut connect(server, patience), rounds, &mut Random::new(number + 1)))
            })
            .collect();
        let results: Vec<_> = workers.into_iter().map(thread::ScopedJoinHandle::join).collect();
        is_done.store(true, Ordering::Relaxed);
        assert!(results.iter().all(Result::is_ok), "an operation was not answered within {patience:?}");
    });
}

#[test]
fn every_operation_is_answered_on_a_busy_machine() {
    run("sync_interval: 2m", 1, PATIENCE);
}

#[test]
fn every_operation_is_answered_where_each_is_synced() {
    run("max_file: 1G", 10, PATIENCE_SYNCED);
}
