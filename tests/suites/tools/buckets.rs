//! `nats-rs kv` and `object` against the reference server with JetStream, and beside the official client for Python.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use serde_json::json;

use crate::scripts::{script, succeed};
use crate::tools::run::jetstream::JetStream;

#[test]
fn a_renewed_key_expires_without_its_older_values() {
    let servers = [JetStream::start(), JetStream::start_ours()];
    for js in &servers {
        js.json(&["kv", "add", "PLAIN"]);
        js.run(&["kv", "put", "PLAIN", "k", "v", "--ttl", "1s"]).fails(2, "--marker-ttl");
        js.json(&["kv", "add", "B", "--history", "5", "--marker-ttl", "1h"]);
        for words in [&["put", "B", "k", "v"][..], &["create", "B", "k", "v"], &["update", "B", "k", "v", "0"]] {
            js.run(&[&["kv"], words, &["--ttl", "1s"]].concat()).fails(2, "would raise it to 1h");
        }
        // Without markers, nothing else hides the older value.
        js.json(&["stream", "edit", "KV_B", "--subject-del-markers-ttl", "0", "--yes"]);
        js.json(&["kv", "put", "B", "put", "old"]);
        js.json(&["kv", "put", "B", "update", "old"]);
        assert_eq!(js.run(&["kv", "update", "B", "update", "new", "1", "--ttl", "1s"]).status, 8);
        assert_eq!(js.json(&["kv", "update", "B", "update", "new", "2", "--ttl", "1s"])["history_erased"], true);
        let put = js.run(&["kv", "put", "B", "put", "new", "--ttl", "1s"]);
        assert!(put.status == 0 && put.stderr.contains("Erased the history"), "{put:?}");
    }
    for js in &servers {
        let look = || Ok((js.json(&["stream", "info", "KV_B"])["state"]["messages"] == 0).then_some(()));
        support::wait_until("both keys have expired", Duration::from_secs(30), look).expect("no older value stays");
    }
}

#[test]
fn keys_are_stored_changed_followed_and_deleted() {
    let js = JetStream::start();
    let made = js.json(&["kv", "add", "B", "--history", "5", "--marker-ttl", "1h", "--metadata", "a=b"]);
    assert_eq!((&made["history"], &made["stream"]["config"]["metadata"]["a"]), (&json!(5), &json!("b")));
    assert_eq!(js.json(&["kv", "put", "B", "a.b", "1"])["revision"], 1);
    assert_eq!(js.run_with_input(&["kv", "put", "B", "c"], b"\xff\xfe").status, 0);
    assert_eq!(js.json(&["kv", "get", "B", "c"])["value_base64"], "//4=");
    assert_eq!(js.run(&["kv", "create", "B", "a.b", "x"]).status, 8);
    assert_eq!(js.json(&["kv", "create", "B", "d", "x", "--ttl", "1h"])["revision"], 3);
    assert_eq!(js.json(&["kv", "get", "B", "d"])["ttl"], "1h0m0s");
    assert_eq!(js.json(&["kv", "update", "B", "a.b", "2", "1"])["revision"], 4);
    assert_eq!(js.run(&["kv", "update", "B", "a.b", "3", "1"]).status, 8);
    assert_eq!(js.json(&["kv", "get", "B", "a.b", "--revision", "1"])["value"], "1");
    assert_eq!(js.run(&["kv", "get", "B", "a.b", "--revision", "3"]).status, 3);
    assert_eq!(js.json(&["kv", "ls", "B", "a.*", "--names"]), json!(["a.b"]));
    js.json(&["kv", "revert", "B", "a.b", "1", "--force"]);
    assert_eq!(js.run(&["kv", "get", "B", "a.b", "--raw"]).stdout, "1");
    assert_eq!(js.run(&["kv", "del", "B", "a.b"]).status, 8);
    assert_eq!(js.json(&["kv", "del", "B", "a.b", "--dry-run"])["dry_run"], true);
    js.json(&["kv", "del", "B", "a.b", "-f"]);
    assert_eq!(js.run(&["kv", "get", "B", "a.b"]).status, 3);
    let history = js.json(&["kv", "history", "B", "a.b"]);
    let operations: Vec<_> = history.as_array().expect("a list").iter().map(|entry| &entry["operation"]).collect();
    assert_eq!(operations, ["PUT", "PUT", "PUT", "DELETE"]);
    let watched = js.json(&["kv", "watch", "B", "--count", "3"]);
    assert_eq!((&watched[0]["key"], &watched[2]["operation"]), (&json!("c"), &json!("DELETE")));
    assert_eq!(js.json(&["kv", "compact", "B", "--older-than", "0", "--yes"])["messages"], 4);
    assert_eq!(js.json(&["kv", "purge", "B", "--all", "--yes"])["keys"], json!(["c", "d"]));
    assert_eq!(js.json(&["kv", "ls", "B"]), json!([]));
    let dry = js.run(&["kv", "edit", "B", "--history", "2", "--dry-run", "-o", "json"]);
    assert_eq!((dry.status, &dry.json()[0]["setting"]), (4, &json!("max_msgs_per_subject")));
    assert_eq!(js.json(&["kv", "edit", "B", "--history", "2"])["history"], 2);
    assert_eq!(js.json(&["kv", "ls", "--names"]), json!(["B"]));
    assert_eq!(js.run(&["kv", "put", "B", "not valid", "x"]).status, 2);
    js.json(&["kv", "del", "B", "--yes"]);
    assert_eq!(js.run(&["kv", "info", "B"]).status, 3);
}

#[test]
fn an_empty_argument_is_an_empty_value_except_for_an_update() {
    let js = JetStream::start();
    js.json(&["kv", "add", "B"]);
    for (words, expected) in [
        (&["kv", "create", "B", "k", ""][..], ""),
        (&["kv", "update", "B", "k", "", "1"], "input"),
        (&["kv", "put", "B", "k", ""], ""),
    ] {
        js.run_with_input(words, b"input").succeeds();
        assert_eq!(js.run(&["kv", "get", "B", "k", "--raw"]).succeeds(), expected, "{words:?}");
    }
}

#[test]
fn keys_of_other_clients_are_read_and_removed_but_not_made() {
    let js = JetStream::start();
    js.json(&["kv", "add", "B"]);
    js.publish("$KV.B.a~1", "old", "1");
    assert_eq!(js.json(&["kv", "get", "B", "a~1"])["value"], "old");
    assert_eq!(js.json(&["kv", "history", "B", "a~1"]).as_array().map(Vec::len), Some(1));
    assert_eq!(js.json(&["kv", "update", "B", "a~1", "new", "1"])["revision"], 2);
    js.json(&["kv", "del", "B", "a~1", "--yes"]);
    assert_eq!(js.run(&["kv", "get", "B", "a~1"]).status, 3);
    js.json(&["kv", "purge", "B", "a~1", "--yes"]);
    for words in [&["kv", "put", "B", "a~1", "x"][..], &["kv", "create", "B", "b~1", "x"], &["kv", "get", "B", "a b"]] {
        assert_eq!(js.run(words).status, 2, "{words:?}");
    }
}

/// A bucket of a server, without the program around it.
async fn bucket(js: &JetStream, name: &str, trace: impl Fn(&str) + Send + Sync + 'static) -> client::KeyValue {
    let settings = client::ConnectionSettings {
        context: client::Context { url: format!("nats://a:a@{}", js.server.address()), ..client::Context::default() },
        address: None,
        name: String::new(),
        timeout: std::time::Duration::from_secs(60),
        echo: true,
        trace: Some(Arc::new(trace)),
        farewells: Default::default(),
    };
    let connection = client::Connection::open(settings, &client::secret::Environment).await.expect("a connection");
    let jetstream = client::JetStream::new(connection, &client::ContextJetStream::default());
    client::KeyValue::open(&jetstream, name).await.expect("a bucket")
}

#[test]
fn a_key_that_others_delete_meanwhile_is_created_all_the_same() {
    let js = Arc::new(JetStream::start());
    js.json(&["kv", "add", "B"]);
    // The trace is written before a request is sent, so another client deletes the key before each of the first four writes.
    let (others, writes) = (Arc::clone(&js), AtomicU32::new(0));
    let delete_first = move |line: &str| {
        if line.starts_with(">>> $KV.B.k") && writes.fetch_add(1, Ordering::Relaxed) < 4 {
            others.json(&["pub", "$KV.B.k", "", "-H", "KV-Operation:DEL", "--jetstream"]);
        }
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let created = runtime.block_on(async { bucket(&js, "B", delete_first).await.create("k", "v".into(), None).await });
    assert_eq!(created.expect("it is created"), 5);
}

#[test]
fn buckets_are_exported_imported_compared_and_made_equal() {
    let js = JetStream::start();
    for bucket in ["A", "B"] {
        js.json(&["kv", "add", bucket, "--history", "3"]);
    }
    for (key, value) in [("k", "1"), ("k", "2"), ("l", "3")] {
        js.json(&["kv", "put", "A", key, value]);
    }
    let lines = js.run(&["kv", "export", "A", "--history"]);
    assert_eq!((lines.status, lines.stdout.lines().count()), (0, 3), "{lines:?}");
    let import = js.run_with_input(&["kv", "import", "B", "-o", "json"], lines.stdout.as_bytes());
    assert_eq!(import.json()["stored"], 3, "{import:?}");
    assert_eq!(js.json(&["kv", "history", "B", "k"]).as_array().map(Vec::len), Some(2));
    let again = js.run_with_input(&["kv", "import", "B", "-o", "json"], lines.stdout.as_bytes());
    assert_eq!(again.json()["stored"], 0, "{again:?}");
    assert_eq!(js.run(&["kv", "diff", "A", "B"]).status, 0);
    js.json(&["kv", "put", "B", "k", "other"]);
    js.json(&["kv", "put", "B", "m", "more"]);
    let diff = js.run(&["kv", "diff", "A", "B", "-o", "json"]);
    assert_eq!((diff.status, diff.json()[1]["difference"].clone()), (4, json!("extra")));
    assert_eq!(js.run(&["kv", "sync", "A", "B"]).status, 8);
    let sync = js.json(&["kv", "sync", "A", "B", "--prune", "--yes"]);
    assert_eq!((&sync["changed"], &sync["deleted"]), (&json!(1), &json!(1)));
    assert_eq!(js.json(&["kv", "diff", "A", "B"]), json!([]));
}

#[test]
fn objects_are_stored_fetched_checked_and_deleted() {
    let js = JetStream::start();
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| folder.path().join(name).to_string_lossy().into_owned();
    let bytes: Vec<u8> = (0..300_000_u32).map(|number| (number % 251) as u8).collect();
    std::fs::create_dir_all(folder.path().join("tree/sub")).expect("a folder");
    std::fs::write(path("tree/sub/big"), &bytes).expect("a file");
    std::fs::write(path("tree/small"), b"small").expect("a file");
    assert_eq!(js.json(&["object", "add", "O", "--description", "d"])["bucket"], "O");
    let put = js.json(&["object", "put", "O", &path("tree/sub/big"), "--name", "big", "--chunk-size", "64K"]);
    assert_eq!((&put["size"], &put["chunks"]), (&json!(300_000), &json!(5)));
    assert_eq!(js.run(&["object", "put", "O", &path("tree/small"), "--name", "big"]).status, 8);
    js.json(&["object", "get", "O", "big", "-O", &path("back")]);
    assert!(std::fs::read(path("back")).expect("a file") == bytes);
    let sync = js.json(&["object", "sync", &path("tree"), "O", "--prune", "--yes"]);
    assert_eq!((&sync["added"], &sync["deleted"]), (&json!(["small", "sub/big"]), &json!(["big"])));
    let sync = js.json(&["object", "sync", &path("tree"), "O", "--prune", "--yes"]);
    assert_eq!(sync["unchanged"], 2);
    js.json(&["object", "export", "O", &path("export")]);
    js.json(&["object", "add", "P"]);
    assert_eq!(js.json(&["object", "import", "P", &path("export")])["stored"], 2);
    assert_eq!(js.json(&["object", "import", "P", &path("export")])["unchanged"], 2);
    assert_eq!(js.json(&["object", "ls", "P", "--names"]), json!(["small", "sub/big"]));
    assert_eq!(js.json(&["object", "verify", "P"])[1]["is_sound"], true);
    // A chunk less, and the digest is not that of the description.
    js.json(&["stream", "rmm", "OBJ_P", "3", "--yes"]);
    let damaged = js.run(&["object", "verify", "P", "-o", "json"]);
    assert_eq!((damaged.status, damaged.json()[1]["is_sound"].clone()), (4, json!(false)), "{damaged:?}");
    assert_eq!(js.run(&["object", "get", "P", "sub/big", "-O", &path("no")]).status, 4);
    assert!(!folder.path().join("no").exists());
    assert_eq!(js.json(&["object", "watch", "O", "--count", "2"]).as_array().map(Vec::len), Some(2));
    js.json(&["object", "del", "O", "small", "--yes"]);
    assert_eq!(js.run(&["object", "get", "O", "small", "-O", "-"]).status, 3);
    js.json(&["object", "seal", "P", "--yes"]);
    assert_eq!(js.run(&["object", "put", "P", &path("tree/small"), "--name", "new"]).status, 1);
    js.json(&["object", "del", "P", "--yes"]);
    assert_eq!(js.json(&["object", "ls", "--names"]), json!(["O"]));
}

#[test]
fn the_official_client_reads_what_is_written_and_the_other_way_round() {
    let js = JetStream::start();
    js.json(&["kv", "add", "OURS", "--history", "3", "--ttl", "1h"]);
    js.json(&["kv", "put", "OURS", "a", "1"]);
    js.json(&["kv", "put", "OURS", "b", "2"]);
    js.json(&["kv", "del", "OURS", "b", "--yes"]);
    js.json(&["object", "add", "OBJECTS"]);
    assert_eq!(js.run_with_input(&["object", "put", "OBJECTS", "--name", "x y"], b"bytes").status, 0);
    let url = format!("nats://a:a@{}", js.server.address());
    succeed(script("suites/tools/buckets.py").arg(url));
    assert_eq!(js.run(&["kv", "get", "OURS", "c", "--raw"]).stdout, "theirs");
    assert_eq!(js.run(&["kv", "get", "OURS", "a"]).status, 3);
    assert_eq!(js.json(&["kv", "info", "THEIRS"])["history"], 2);
    assert_eq!(js.run(&["object", "get", "OBJECTS", "theirs", "-O", "-"]).stdout.len(), 200_000);
    assert_eq!(js.json(&["object", "verify", "OBJECTS"])[0]["is_sound"], true);
}
