//! `store` and `raft` on the stores of a cluster of nats-rs: stopped, killed, encrypted and damaged.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::tools::cli::store::{Store, gunzip};
use crate::tools::run::Run;

const LOG: &str = "nats-rs/raft/log/0000000000000001.raftlog";
const LOG_SNAPSHOT: &str = "nats-rs/APP/streams/LOG/mark";

fn list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

fn printed(done: &Run, status: i32) -> Value {
    assert_eq!(done.status, status, "{done:?}");
    serde_json::from_str(&done.stdout).expect("JSON")
}

fn files(dir: &Path) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
    let mut found = BTreeMap::new();
    for path in fs::read_dir(dir).expect("a directory").map(|entry| entry.expect("readable").path()) {
        found.extend(if path.is_dir() { files(&path) } else { BTreeMap::new() });
        found.insert(path.clone(), fs::read(path).ok());
    }
    found
}

fn edit(path: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(path).expect("it exists");
    change(&mut bytes);
    fs::write(path, bytes).expect("written");
}

fn text(path: &Path) -> &str {
    path.to_str().expect("text")
}

#[test]
fn replicas_are_read_as_their_server_reported_them_and_no_byte_changes() {
    for fixture in ["rs-cluster-stopped", "rs-cluster-killed", "rs-cluster-killed-sealed"] {
        let store = Store::unpack(fixture, "s1");
        let truth = Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures").join(fixture).join("truth.json.gz");
        let truth: Value = serde_json::from_slice(&gunzip(&truth)).expect("JSON");
        let (before, json) = (files(&store.dir), |line: &str| store.json(&format!("{line} --key fixture-key")));
        let (streams, consumers) = (json("store ls DIR"), json("store consumer ls DIR"));
        assert!(list(&streams).len() >= 6, "{streams}");
        for row in list(&streams) {
            let stream = &truth["streams"][row["stream"].as_str().expect("a name")];
            for field in ["messages", "bytes", "first_seq", "last_seq"] {
                assert_eq!(row["state"][field], stream["state"][field], "{fixture}: {row}");
            }
            let position = |it: &Value| {
                json!([it["delivered"]["stream_seq"], it["ack_floor"]["stream_seq"], it["num_ack_pending"]])
            };
            let found = list(&consumers).iter().filter(|it| it["stream"] == row["stream"]);
            let found: BTreeMap<_, _> = found.map(|it| (it["consumer"].to_string(), position(it))).collect();
            let expected = list(&stream["consumers"]).iter().map(|it| (it["name"].to_string(), position(it))).collect();
            assert_eq!(found, expected, "{fixture}: {row}");
        }
        let groups = json("raft ls DIR");
        assert!(
            groups[0]["group"] == "_meta_" && list(&groups).iter().all(|it| it["condition"] == "trusted"),
            "{groups}"
        );
        assert_eq!(json("store verify DIR")["groups"], list(&groups).len());
        assert_eq!(list(&json("raft state DIR LOG")[0]["peers"]).len(), 3);
        assert_eq!(list(&json("raft snapshot show DIR _meta_")["state"]["servers"]).len(), 3);
        assert_eq!(json("raft snapshot show DIR LOG")["state"]["consumers"][0]["name"], "C");
        let copy = store.tool.folder().join("copy");
        store.run("store snapshot DIR {}", &[text(&copy)]).succeeds();
        assert_eq!(
            store.tool.run("store consumer ls {} --key fixture-key -o json", &[text(&copy)]).ok_json(),
            consumers
        );
        assert!(files(&store.dir) == before, "{fixture} has changed");
    }
}

#[test]
fn entries_are_decoded_and_filtered() {
    let store = Store::unpack("rs-cluster-killed-sealed", "s1");
    store.run("raft ls DIR", &[]).fails(7, "none of the given keys");
    store.run("raft verify DIR --key wrong", &[]).fails(4, "1 error");
    let dump = |filters: &str| store.json(&format!("raft dump DIR --key fixture-key {filters}"));
    let acks = dump("LOG --kind ack");
    let changes = || list(&acks).iter().flat_map(|row| list(&row["entries"]));
    assert!(changes().count() > 0 && changes().all(|it| it["operation"] == "ack" && it["consumer"] == "C"), "{acks}");
    let messages = dump("LOG --kind message");
    let last = list(&messages).last().expect("an entry");
    let only_last = json!([last]);
    assert_eq!(dump(&format!("LOG --kind message --from {}", last["index"])), only_last);
    assert_eq!(dump(&format!("LOG --kind message --since {}", last["time"].as_str().expect("a time"))), only_last);
    assert_eq!(dump("--stream LOG --kind message"), messages);
    assert_eq!(dump("LOG --until 2020-01-01"), json!([]));
}

#[test]
fn damage_to_the_log_and_to_snapshots_is_reported() {
    type Damage = fn(&Path);
    let flip: Damage = |path| edit(path, |bytes| bytes[30] ^= 1);
    let remove: Damage = |path| fs::remove_file(path).expect("it exists");
    let cases: [(&str, Damage); 11] = [
        (LOG, |path| edit(path, |bytes| bytes[60..2060].fill(b'X'))),
        (LOG, |path| edit(path, |bytes| bytes[..8].fill(0))),
        (LOG, |path| edit(path, |bytes| bytes.truncate(5000))),
        (LOG, |path| {
            edit(path, |bytes| {
                let at = bytes.windows(5).rposition(|part| part == b"log.1").expect("a message");
                bytes[at] ^= 1;
            })
        }),
        (LOG, remove),
        ("nats-rs/raft/synced", flip),
        ("nats-rs/raft/doubt", flip),
        ("nats-rs/meta/mark", flip),
        ("nats-rs/meta/mark", remove),
        (LOG_SNAPSHOT, flip),
        ("jetstream/APP/streams/GROWN/msgs/1.blk", remove),
    ];
    for (number, (file, damage)) in cases.into_iter().enumerate() {
        let store = Store::unpack("rs-cluster-killed", "s1");
        damage(&store.dir.join(file));
        let before = files(&store.dir);
        let verified = printed(&store.run("store verify DIR -o json", &[]), 4);
        assert!(list(&verified["findings"]).iter().any(|it| it["kind"] == "raft-damaged"), "{number}: {verified}");
        assert_eq!(store.run("raft verify DIR", &[]).status, 4, "{number}");
        assert!(store.run("raft ls DIR", &[]).succeeds().contains("_meta_"), "{number}");
        assert!(files(&store.dir) == before, "{number}: the store has changed");
    }
}

#[test]
fn a_replica_without_its_log_is_not_taken_for_complete() {
    let store = Store::unpack("rs-cluster-killed", "s1");
    edit(&store.dir.join(LOG), |bytes| bytes.truncate(5000));
    let listed = store.run("store consumer ls DIR LOG", &[]);
    assert!(listed.status == 0 && listed.stderr.contains("LOG may lack"), "{listed:?}");
    store.run("store to-backup DIR LOG {}", &[text(&store.tool.folder().join("backup"))]).fails(4, "only the Raft log");
    store.run("store export DIR LOG --to-file {}", &[text(&store.tool.folder().join("log"))]).fails(9, "LOG may lack");
    store.run("store cat DIR LOG", &[]).fails(9, "LOG may lack");
    store.run("store hash DIR LOG", &[]).fails(9, "LOG may lack");
    let whole = Store::unpack("rs-cluster-killed", "s1");
    let compared = whole.run("store diff DIR {} LOG", &[text(&store.dir)]);
    assert!(compared.status != 0 && compared.stderr.contains("only the messages in the files"), "{compared:?}");
    fs::remove_file(store.dir.join("nats-rs/meta/mark")).expect("it exists");
    assert_eq!(store.json("raft snapshot show DIR LOG")["state"]["last_seq"], 10);
}

#[test]
fn changes_that_a_replica_would_not_keep_are_refused() {
    let store = Store::unpack("rs-cluster-killed", "s1");
    let config = store.tool.folder().join("config");
    fs::write(&config, store.json("store meta show DIR ONE")["config"].to_string()).expect("written");
    store.run("store meta fix DIR ONE --config {} --dry-run", &[text(&config)]).fails(8, "stream edit");
    // MIRROR is younger than its first snapshot.
    for line in ["consumer set DIR LOG C --next 1", "consumer reset DIR GROWN C", "index rebuild DIR MIRROR"] {
        store.run(&format!("store {line} --dry-run"), &[]).fails(8, "is a replica");
    }
    store.run("store consumer set DIR ONE C --next 1 --dry-run", &[]).fails(4, "1 change planned");
    fs::write(store.dir.join("jetstream/APP/streams/LOG/obs/PAUSED/o.dat"), "damaged").expect("written");
    assert_eq!(printed(&store.run("store repair plan DIR -o json", &[]), 4)["actions"], json!([]));
}

#[test]
fn the_logs_of_several_servers_are_compared() {
    let (store, other) = (Store::unpack("rs-cluster-killed", "s1"), Store::unpack("rs-cluster-stopped", "s1"));
    let [second, third] = ["s2", "s3"].map(|name| store.dir.with_file_name(name));
    let rows = printed(&store.run("raft diff DIR {} {} -o json", &[text(&second), text(&third)]), 0);
    assert!(list(&rows).len() > 5 && list(&rows).iter().all(|row| row["relation"] == "equal"), "{rows}");
    let rows = printed(&store.run("raft diff DIR {} -o json", &[text(&other.dir)]), 4);
    assert_eq!((&rows[0]["group"], &rows[0]["relation"]), (&json!("_meta_"), &json!("other-group")));
    edit(&second.join(LOG), |bytes| bytes.truncate(5000));
    assert_eq!(store.run("raft diff DIR {}", &[text(&second)]).status, 4);
    let store = Store::unpack("go-store-clusterkill", "s1");
    let rows = printed(&store.run("raft diff DIR {} -o json", &[text(&store.dir.with_file_name("s2"))]), 0);
    assert!(list(&rows).iter().any(|row| row["relation"] == "equal"), "{rows}");
}

#[test]
fn orphans_and_streams_that_were_set_aside_are_listed_compared_and_removed() {
    let (store, other) = (Store::unpack("rs-cluster-killed", "s1"), Store::unpack("rs-cluster-stopped", "s1"));
    fs::write(store.dir.join("nats-rs/APP/streams/KEYS/orphan"), "unknown").expect("written");
    let aside = "nats-rs/set-aside/1/jetstream/APP/streams/LOG";
    fs::create_dir_all(store.dir.join(aside).parent().expect("a parent")).expect("created");
    fs::rename(other.dir.join("jetstream/APP/streams/LOG"), store.dir.join(aside)).expect("moved");
    let rows = printed(&store.run("store orphans ls DIR -o json", &[]), 4);
    assert_eq!(
        (&rows[0]["reason"], &rows[1]["dir"], &rows[1]["last_seq"]),
        (&json!("unknown"), &json!(aside), &json!(20))
    );
    store.run("store orphans diff DIR LOG", &[]).fails(4, "difference");
    store.run("store orphans rm DIR WORK --dry-run", &[]).fails(3, "no orphan");
    store.run("store orphans quarantine DIR --yes --server-stopped", &[]).succeeds();
    store.run("store orphans diff DIR KEYS --with {}", &[text(&store.dir.with_file_name("s2"))]).succeeds();
    let before = files(&store.dir.join("nats-rs/set-aside"));
    let removed = store.json("store orphans rm DIR --all --yes --server-stopped");
    assert_eq!(store.json("store orphans ls DIR --all"), json!([]));
    assert!(store.dir.join(LOG_SNAPSHOT).exists(), "the assigned stream of the same name stays");
    store.run("store repair undo DIR {} --server-stopped", &[removed["undo_id"].as_str().expect("a name")]).succeeds();
    assert!(files(&store.dir.join("nats-rs/set-aside")) == before);
}
