//! Replicas on disk: damage to every kind of file, encryption, and what a clean stop leaves.

use std::fs;
use std::ops::{ControlFlow, RangeInclusive};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use store_inspect::contents::StreamContents;
use store_inspect::finding::{FindingKind, Severity};
use store_inspect::key_ring::KeyRing;
use store_inspect::layout::{Scope, StoreRoot, StreamEntry};
use store_inspect::messages::{Selection, for_each};
use store_inspect::stream::StreamReader;
use store_inspect::verify::{Depth, verify_stream};
use store_inspect::{InspectError, change};
use support::{Client, Cluster, Implementation, Launch, Random, damage_file, retry};

use crate::cluster::application::{Application, move_leader};
use crate::cluster::commands::until;

/// With this limit, blocks have 32,000 bytes.
const SMALL_STREAM_BYTES: u64 = 127_000;

fn key(server: usize) -> String {
    format!("the key of server {server}")
}

/// Three servers that verify their blocks every second. If they encrypt, each has a key of its own.
fn start(is_encrypted: bool) -> Cluster {
    let launch = Cluster::launch(Implementation::NatsRs, 3).jetstream(if is_encrypted { "key: $JS_KEY" } else { "" });
    let scrubbing = |launch: Launch| launch.argument("--scrub_interval=1s").argument("--scrub_cpu=20");
    launch
        .adjust(move |server, launch| scrubbing(launch).environment("JS_KEY", format!("\"{}\"", key(server))))
        .start()
        .unwrap()
}

pub fn store_dir(cluster: &Cluster, server: usize) -> PathBuf {
    cluster.server(server).folder().join("store")
}

fn open_store(cluster: &Cluster, server: usize) -> (StoreRoot, StreamEntry, KeyRing) {
    let (root, _) = StoreRoot::find(Arc::new(disk::RealDisk), &store_dir(cluster, server)).unwrap();
    let entry = root.stream(&Scope::default()).unwrap();
    (root, entry, KeyRing::new(&[key(server)]))
}

fn files(cluster: &Cluster, server: usize) -> Vec<PathBuf> {
    let (root, _) = StoreRoot::find(Arc::new(disk::RealDisk), &store_dir(cluster, server)).unwrap();
    root.files_below(&root.store_dir).unwrap().into_iter().map(|(path, _)| path).collect()
}

/// The sequences of a stopped server's messages, with checksums of their payloads.
fn stored_messages(cluster: &Cluster, server: usize) -> Vec<(u64, u32)> {
    let ((root, entry, keys), mut found) = (open_store(cluster, server), Vec::new());
    let reader = StreamReader::open(&root, &entry, &keys).unwrap();
    let contents = StreamContents::load(&reader).unwrap();
    let read = for_each(&reader, &contents, &Selection::default(), |message| {
        found.push((message.record.seq, crc32c::crc32c(message.record.payload)));
        Ok::<_, InspectError>(ControlFlow::Continue(()))
    });
    read.unwrap();
    found
}

fn payload(seq: u64) -> String {
    format!("<secret {seq}>{}", "x".repeat(1500))
}

fn expected_messages(seqs: RangeInclusive<u64>) -> Vec<(u64, u32)> {
    seqs.map(|seq| (seq, crc32c::crc32c(payload(seq).as_bytes()))).collect()
}

fn publish(cluster: &Cluster, seqs: RangeInclusive<u64>) {
    let mut app = Application::connect(cluster, cluster.running()[0]);
    for seq in seqs {
        assert_eq!(app.publish_with("s", &seq.to_string(), &[], &payload(seq))["seq"], seq);
    }
}

fn create_small_stream(cluster: &Cluster, compression: &str) {
    let (bytes, window) = (SMALL_STREAM_BYTES, 3600e9 as u64);
    let config = json!({"name": "S", "subjects": ["s"], "num_replicas": 3, "max_bytes": bytes, "compression": compression, "duplicate_window": window});
    cluster.create_stream(&config).unwrap();
    Application::connect(cluster, 0).add_consumer("S", "C", json!({}));
}

/// Waits until a server leads the stream and has served all its messages. Returns their sequences.
fn read_all_from(cluster: &Cluster, server: usize) -> RangeInclusive<u64> {
    let mut app = Application::connect(cluster, server);
    let read = retry("every message", || {
        cluster.wait_current("S")?;
        move_leader(cluster, "S", server);
        let [count, first, last] = app.state("S");
        for seq in first..=last {
            let response = app.client.api("STREAM.MSG.GET.S", &json!({"seq": seq}))?;
            let data = response["message"]["data"].as_str().ok_or_else(|| format!("{seq}: {response}"))?;
            assert_eq!(data, data_encoding::BASE64.encode(payload(seq).as_bytes()), "{seq}");
        }
        let is_whole = count == last + 1 - first && cluster.stream_leader("S")? == server && app.state("S")[1] == first;
        Ok(is_whole.then_some(first..=last).ok_or("the stream has changed meanwhile")?)
    });
    read.unwrap()
}

fn damage_at_random(is_encrypted: bool) {
    let (mut cluster, mut slowest) = (start(is_encrypted), Duration::ZERO);
    create_small_stream(&cluster, if is_encrypted { "s2" } else { "none" });
    publish(&cluster, 1..=60);
    for round in 0..test_size::size(2, 12, 200) {
        let random = &mut Random::new(test_size::seed() << 32 | round << 1 | u64::from(is_encrypted));
        let (server, last) = (random.below(3) as usize, 60 + round * 20);
        publish(&cluster, last + 1..=last + 10);
        if random.chance(2, 3) { cluster.stop(server) } else { cluster.kill(server) }.unwrap();
        // In turn: the files of the stream alone, all files, and the stream's whole directory.
        let odds = 1 + random.below(3);
        for path in files(&cluster, server) {
            if (round % 3 == 1 || path.iter().any(|part| part == "streams")) && random.chance(1, odds) {
                println!("round {round}: {}: {}", path.display(), damage_file(&path, random).unwrap());
            }
        }
        if round % 3 == 2 && random.chance(1, 2) {
            fs::remove_dir_all(store_dir(&cluster, server).join(support::with_keys("jetstream/APP/streams/S")))
                .unwrap();
        }
        publish(&cluster, last + 11..=last + 20);
        cluster.restart(server).unwrap();
        let began = Instant::now();
        let seqs = read_all_from(&cluster, server);
        slowest = slowest.max(began.elapsed());
        assert!(*seqs.end() == last + 20 && seqs.clone().count() >= 78, "round {round}: {seqs:?}");
        cluster.api("CONSUMER.INFO.S.C", &Value::Null).unwrap();
        cluster.wait_ready().unwrap();
        cluster.stop(server).unwrap();
        assert_eq!(stored_messages(&cluster, server), expected_messages(seqs), "round {round}");
        cluster.restart(server).unwrap();
        cluster.wait_current("S").unwrap();
    }
    test_size::assert_in_time("the slowest repair", slowest, Duration::from_secs(30));
}

#[test]
#[ignore = "long run: a variant of so_does_one_that_encrypts_and_compresses"]
fn a_server_with_damaged_files_heals() {
    damage_at_random(false);
}

#[test]
fn so_does_one_that_encrypts_and_compresses() {
    damage_at_random(true);
}

#[test]
fn a_record_that_is_damaged_on_every_replica_is_reported_by_its_sequence() {
    let mut cluster = start(false);
    create_small_stream(&cluster, "none");
    publish(&cluster, 1..=60);
    // A replica stops with the entries that it has applied, so each serves them once.
    (0..3).for_each(|server| _ = read_all_from(&cluster, server));
    (0..3).for_each(|server| cluster.stop(server).unwrap());
    for server in 0..3 {
        let block = store_dir(&cluster, server).join(support::with_keys("jetstream/APP/streams/S/msgs/1.blk"));
        let mut bytes = fs::read(&block).unwrap();
        for seq in [5, 10 + server as u64] {
            let at = memchr::memmem::find(&bytes, payload(seq).as_bytes()).unwrap();
            bytes[at + 100] ^= 1;
        }
        fs::write(block, bytes).unwrap();
    }
    // An offline repair would give up the record that only this server lacks.
    let (_, plan) = crate::cluster::life::store_command(&["repair", "plan"], &store_dir(&cluster, 0), &[]);
    assert!(plan.contains("repairs this replica from the others") && !plan.contains("rewrites"), "{plan}");
    (0..3).for_each(|server| cluster.restart(server).unwrap());
    for server in 0..3 {
        let reported = retry("the loss", || {
            move_leader(&cluster, "S", server);
            let state = &cluster.api("STREAM.INFO.S", &Value::Null)?["state"];
            let is_reported = state["lost"]["msgs"] == json!([5]) && state["messages"] == 59;
            Ok(is_reported.then_some(()).ok_or_else(|| state.to_string())?)
        });
        reported.unwrap();
        cluster.server(server).wait_for_log("from sequence 5 to 5: they are damaged on every replica").unwrap();
    }
    let is_reported = |cluster: &Cluster| {
        let names_it = |text: &'static str| move |report: &Value| report.to_string().contains(text);
        until(cluster, "sys", "server check replicas", 1, names_it("1 message lost: APP > S"));
        until(cluster, "sys", "server check replicas --lost-warn 1", 0, |_| true);
        until(cluster, "app", "stream check S", 4, names_it("the message 5 is lost"));
    };
    is_reported(&cluster);
    let mut config = cluster.api("STREAM.INFO.S", &Value::Null).unwrap()["config"].take();
    config["num_replicas"] = 1.into();
    cluster.api("STREAM.UPDATE.S", &config).unwrap();
    let last = Cluster::members(&cluster.wait_current("S").unwrap()).pop_first().unwrap();
    let mark = store_dir(&cluster, last).join(support::with_keys("nats-rs/APP/streams/S/mark"));
    retry("the end of the group", || if mark.exists() { Err("it has a mark".to_owned().into()) } else { Ok(()) })
        .unwrap();
    is_reported(&cluster);
}

#[test]
fn no_file_of_a_server_with_a_key_has_a_message_in_plain_text() {
    let mut cluster = start(true);
    create_small_stream(&cluster, "none");
    publish(&cluster, 1..=30);
    cluster.kill(0).unwrap();
    cluster.stop(1).unwrap();
    for path in [0, 1].into_iter().flat_map(|server| files(&cluster, server)) {
        let bytes = fs::read(&path).unwrap();
        let is_plain = |text: &str| memchr::memmem::find(&bytes, text.as_bytes()).is_some();
        assert!(!is_plain("<secret") && !is_plain("max_bytes") && !is_plain("durable_name"), "{}", path.display());
    }
    // The offline command would leave the log and the table with the old key.
    let key_files = [("old", key(1)), ("new", "another".to_owned())].map(|(name, key)| {
        let path = cluster.server(1).folder().join(name);
        fs::write(&path, key).unwrap();
        path.display().to_string()
    });
    for (key_file, expected) in key_files.iter().zip(["opens", "locked"]) {
        let (_, text) =
            crate::cluster::life::store_command(&["key", "check"], &store_dir(&cluster, 1), &["--key-file", key_file]);
        assert!(text.lines().any(|line| line.contains("Raft log") && line.contains(expected)), "{text}");
    }
    let arguments = ["--key-file", &key_files[0], "--new-key-file", &key_files[1], "--yes", "--server-stopped"];
    let (status, text) = crate::cluster::life::store_command(&["key", "rotate"], &store_dir(&cluster, 1), &arguments);
    assert!(status != 0 && text.contains("start the server once with key and prev_key"), "{text}");
    let config = fs::read_to_string(cluster.server(0).config_path()).unwrap();
    let set_keys =
        |cluster: &Cluster, keys| fs::write(cluster.server(0).config_path(), config.replace("key: $JS_KEY", keys));
    set_keys(&cluster, "key: another, prev_key: $JS_KEY").unwrap();
    [0, 1].into_iter().for_each(|server| cluster.restart(server).unwrap());
    assert_eq!(read_all_from(&cluster, 0), 1..=30);
    cluster.kill(0).unwrap();
    set_keys(&cluster, "key: another").unwrap();
    cluster.restart(0).unwrap();
    assert_eq!(read_all_from(&cluster, 0), 1..=30);
    assert!(!cluster.server(0).log().contains("joins again"));
    cluster.kill(0).unwrap();
    set_keys(&cluster, "key: $JS_KEY").unwrap();
    assert!(cluster.restart(0).is_err());
    cluster.server(0).wait_for_log("the Raft log is encrypted, and no configured key opens").unwrap();
}

#[test]
fn after_a_clean_stop_the_offline_commands_and_nats_server_read_a_replica() {
    let mut cluster = start(false);
    create_small_stream(&cluster, "none");
    publish(&cluster, 1..=40);
    Application::connect(&cluster, 0).add_consumer("S", "GONE", json!({}));
    cluster.stop(2).unwrap();
    cluster.restart(2).unwrap();
    let mut app = Application::connect(&cluster, 0);
    retry("the deletion", || {
        Ok(app.client.api("CONSUMER.DELETE.S.GONE", &Value::Null)?["error"]["err_code"]
            .as_u64()
            .filter(|code| *code == 10014)
            .ok_or("it exists")?)
    })
    .unwrap();
    (1..=3).for_each(|seq| _ = app.consume("S.C", &payload(seq)));
    let config = json!({"name": "S", "subjects": ["s", "t"], "num_replicas": 3, "max_bytes": SMALL_STREAM_BYTES});
    cluster.api("STREAM.UPDATE.S", &config).unwrap();
    read_all_from(&cluster, 2);
    move_leader(&cluster, "S", 0);
    cluster.stop(2).unwrap();

    let (root, entry, keys) = open_store(&cluster, 2);
    let findings = || verify_stream(&root, &entry, &keys, Depth::Full, &mut |_| {}).unwrap().findings;
    assert_eq!((findings(), &entry.consumers), (vec![], &vec!["C".to_owned()]));
    let compaction = change::plan_compaction(&root, std::slice::from_ref(&entry), &keys, 101, clock::Timestamp::EPOCH);
    assert!(compaction.unwrap_err().to_string().contains("is a replica"));
    let mark = root.own_dir().join(support::with_keys("APP/streams/S/mark"));
    fs::write(&mark, &fs::read(&mark).unwrap()[1..]).unwrap();
    assert_eq!(
        Vec::from_iter(findings().iter().map(|it| (it.severity, it.kind))),
        [(Severity::Error, FindingKind::RaftDamaged)]
    );

    // A single nats-server accepts only one replica.
    let meta = root.stream_dir(&support::with_keys("APP"), "S").join("meta.inf");
    let single = fs::read_to_string(&meta).unwrap().replace("\"num_replicas\":3", "\"num_replicas\":1");
    let sum = store_format::meta::sum_text(&store_format::checksum::Hasher::named("S"), single.as_bytes());
    fs::write(&meta, single).and_then(|()| fs::write(meta.with_extension("sum"), sum)).unwrap();
    let accounts = "accounts { APP { jetstream: enabled, users: [{user: app, password: app}] } }";
    let config = format!("jetstream {{ store_dir: {:?} }}\n{accounts}", root.store_dir);
    let go = Launch::new(Implementation::NatsServer).config(config).start().unwrap();
    let mut client = Client::connect(go.address(), "app").unwrap();
    let info = client.api("STREAM.INFO.S", &Value::Null).unwrap();
    assert_eq!((&info["state"]["messages"], &info["config"]["subjects"]), (&json!(40), &json!(["s", "t"])), "{info}");
    let info = client.api("CONSUMER.INFO.S.C", &Value::Null).unwrap();
    assert_eq!(info["ack_floor"]["stream_seq"], 3, "{info}");
}
