//! The tools against releases of the reference server that know less than the newest one.

use serde_json::{Value, json};

use crate::tools::run::jetstream::JetStream;

/// Releases with the API levels of their JetStream.
const OLD: (&str, u64) = ("2.10.26", 0);
const MIDDLE: (&str, u64) = ("2.12.8", 3);
const NEW: (&str, u64) = ("2.15.1", 5);

/// A server with its API level.
struct Release {
    js: JetStream,
    level: u64,
}

impl Release {
    fn start((version, level): (&str, u64)) -> Self {
        let js = if version == NEW.0 { JetStream::start() } else { JetStream::start_release(version) };
        Self { js, level }
    }

    /// Runs a command that needs an API level: it works, or fails and names what the server lacks. Says whether it worked.
    fn needs(&self, level: u64, feature: &str, words: &[&str]) -> bool {
        let run = self.js.run(words);
        if self.level >= level {
            assert_eq!(run.status, 0, "{words:?}: {run:?}");
        } else {
            let is_named = run.stderr.contains("does not support") && run.stderr.contains(feature);
            assert!(run.status == 1 && is_named, "{words:?} {feature}: {run:?}");
        }
        self.level >= level
    }

    fn streams(&self) -> Value {
        self.js.json(&["stream", "ls", "--names"])
    }
}

fn check_settings(release: (&str, u64)) {
    let server = Release::start(release);
    for (level, setting, flag) in [
        (1, "allow_msg_ttl", "--allow-msg-ttl"),
        (1, "subject_delete_marker_ttl", "--subject-del-markers-ttl=1h"),
        (2, "allow_msg_counter", "--allow-counter"),
        (2, "allow_msg_schedules", "--allow-schedules"),
        (2, "allow_atomic", "--allow-batch"),
        (4, "allow_batched", "--allow-fast"),
    ] {
        if server.needs(level, setting, &["stream", "add", "S", "--subjects", "s.>", flag]) {
            let info = server.js.json(&["stream", "info", "S"]);
            assert!(info["config"][setting] != Value::Null && info["config"][setting] != false, "{info}");
            server.js.json(&["stream", "rm", "S", "--yes"]);
        }
        assert_eq!(server.streams(), json!([]), "{setting}: nothing is left");
        server.js.json(&["stream", "add", "S", "--subjects", "s.>"]);
        // No server makes an ordinary stream count.
        if setting != "allow_msg_counter" {
            server.needs(level, setting, &["stream", "edit", "S", flag, "--yes"]);
        }
        server.js.json(&["stream", "rm", "S", "--yes"]);
    }
    let upstream = json!({"name": "S", "consumer": {"name": "c", "deliver_subject": "d"}});
    let sourced = json!({"name": "T", "storage": "file", "sources": [upstream]}).to_string();
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("t.json").to_string_lossy().into_owned();
    std::fs::write(&file, sourced).expect("written");
    if server.needs(4, "consumers of mirrors", &["stream", "add", "--config", &file]) {
        server.js.json(&["stream", "rm", "T", "--yes"]);
    }
    assert_eq!(server.streams(), json!([]), "nothing is left");
    server.js.json(&["stream", "add", "S", "--subjects", "s.>"]);
    server.js.json(&["stream", "add", "M", "--mirror", "S"]);
    server.needs(2, "promotion of mirrors", &["stream", "edit", "M", "--no-mirror", "--subjects", "m", "--yes"]);
    server.needs(1, "priority_groups", &["consumer", "add", "S", "PINNED", "--pinned-groups", "jobs"]);
    server.js.json(&["consumer", "add", "S", "C"]);
    server.needs(1, "pausing", &["consumer", "pause", "S", "C", "1h", "--yes"]);
    server.needs(4, "resetting", &["consumer", "reset", "S", "C", "--sequence", "1", "--yes"]);
    let marker = ["kv", "add", "B", "--marker-ttl", "1h"];
    if !server.needs(1, "allow_msg_ttl", &marker) {
        server.js.json(&["kv", "add", "B"]);
    }
    let scheduled = ["pub", "s.a", "x", "--jetstream", "-H", "Nats-Schedule:@at 2099-01-01T00:00:00Z"];
    let targeted = [&scheduled[..], &["-H", "Nats-Schedule-Target:s.b", "-H"]].concat();
    if server.level >= 2 {
        server.js.json(&["stream", "edit", "S", "--allow-schedules", "--yes"]);
        server.needs(4, "Nats-Schedule-Source", &[&targeted[..], &["Nats-Schedule-Source:s.c"]].concat());
    }
    let has_value = server.needs(1, "Nats-TTL", &["kv", "create", "B", "k", "v", "--ttl", "1h"]);
    assert_eq!(server.js.run(&["kv", "get", "B", "k"]).status, if has_value { 0 } else { 3 });
}

#[test]
fn settings_that_an_old_server_drops_are_named() {
    check_settings(OLD);
}

#[test]
fn settings_that_a_later_server_lacks_are_named() {
    check_settings(MIDDLE);
}

#[test]
#[ignore = "long run: a variant of settings_that_a_later_server_lacks_are_named"]
fn the_newest_server_has_all_settings() {
    check_settings(NEW);
}

/// What every release can do, from creating over changing to copying.
fn check_work(release: (&str, u64)) {
    let server = Release::start(release);
    let js = &server.js;
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| folder.path().join(name).to_string_lossy().into_owned();
    let file = path("all.yaml");
    let description = r"
streams:
  - name: ORDERS
    subjects: ['orders.>']
    max_msgs: 0
    max_age: 24h
    consumers:
      - durable_name: billing
        filter_subject: orders.paid
        max_deliver: 0
kv:
  - bucket: SETTINGS
    history: 3
object_stores:
  - bucket: FILES
";
    std::fs::write(&file, description).expect("written");
    let apply = ["apply", "-f", &file, "--yes"];
    let applied = js.run(&apply);
    assert_eq!(applied.status, 0, "{applied:?}");
    let same = js.run(&["diff", "-f", &file]);
    assert_eq!(same.status, 0, "what was applied is no difference: {same:?}");
    for step in js.json(&apply).as_array().expect("a list") {
        assert_eq!(step["action"], "unchanged", "{step}");
    }
    std::fs::write(&file, js.run(&["export-config", "--all"]).stdout).expect("written");
    assert_eq!(js.run(&["diff", "-f", &file, "--prune"]).status, 0, "the exported configuration is the present one");

    js.publish("orders.paid", "n{{Count}}", "5");
    js.json(&["kv", "put", "SETTINGS", "k", "v"]);
    assert_eq!(js.run_with_input(&["object", "put", "FILES", "--name", "f"], b"bytes").status, 0);
    assert_eq!(js.json(&["consumer", "next", "ORDERS", "billing", "--count", "2"])[1]["data"], "n2");
    assert_eq!(js.json(&["stream", "edit", "ORDERS", "--max-msgs", "50", "--yes"])["config"]["max_msgs"], 50);
    let read = js.run(&["sub", "orders.paid", "--all", "-T", "--raw"]);
    assert_eq!(read.stdout.lines().count(), 5, "{read:?}");
    let since = |age: &str| js.run(&["stream", "cat", "ORDERS", "--since", age, "-o", "jsonl"]).stdout.lines().count();
    assert_eq!((since("1h"), since("1ns")), (5, 0));

    let before = server.streams();
    if server.needs(2, "promotion of mirrors", &["stream", "clone", "ORDERS", "COPY", "--subjects", "copy"]) {
        assert_eq!(js.json(&["stream", "info", "COPY"])["state"]["messages"], 5);
    } else {
        assert_eq!(server.streams(), before, "nothing is left");
    }
    let backup = path("backup");
    assert_eq!(js.run(&["backup", "create", "ORDERS", &backup]).status, 0);
    js.json(&["stream", "rm", "ORDERS", "--yes"]);
    let restored = js.run(&["backup", "restore", &backup]);
    assert_eq!(restored.status, 0, "{restored:?}");
    assert_eq!(js.json(&["stream", "info", "ORDERS"])["state"]["messages"], 5);
}

#[test]
fn an_old_server_does_the_daily_work() {
    check_work(OLD);
}

#[test]
#[ignore = "long run: a variant of an_old_server_does_the_daily_work"]
fn a_later_server_does_the_daily_work() {
    check_work(MIDDLE);
}

#[test]
#[ignore = "long run: a variant of an_old_server_does_the_daily_work"]
fn the_newest_server_does_the_daily_work() {
    check_work(NEW);
}
