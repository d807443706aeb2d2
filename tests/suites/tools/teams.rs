//! `apply` with the files and assets of several teams.

use std::path::Path;

use serde_json::{Value, json};
use support::Client;

use crate::tools::run::Run;
use crate::tools::run::jetstream::JetStream;

fn apply(js: &JetStream, flags: &str, file: &str) -> Run {
    let words: Vec<&str> = ["apply", "-", "--yes"].into_iter().chain(flags.split_whitespace()).collect();
    js.run_with_input(&words, file.as_bytes())
}

fn write(directory: &Path, name: &str, text: &str) {
    let path = directory.join(name);
    std::fs::create_dir_all(path.parent().expect("it is below the directory")).expect("created");
    std::fs::write(path, text).expect("written");
}

fn streams(js: &JetStream) -> Value {
    js.json(&["stream", "ls", "--all", "--names"])
}

#[test]
fn a_directory_is_applied_whole_or_not_at_all() {
    let js = JetStream::start();
    let folder = tempfile::tempdir().expect("a folder");
    let directory = folder.path().display().to_string();
    let prune = || js.run(&["apply", &directory, "--prune", "--yes"]);
    js.json(&["stream", "add", "OLD"]);
    write(folder.path(), "README.md", "no settings");
    write(folder.path(), "..data/a.yaml", "streams: [{name: A}]");
    prune().fails(2, "describes nothing");

    write(folder.path(), "a.yaml", "streams: [{name: A}]");
    for (text, problem) in [
        (
            "streams: [{name: B}, {name: A}]",
            format!("{directory}/a.yaml (entry 1 of streams) and in {directory}/more/b.yml (entry 2"),
        ),
        ("streams: [{name: B, max_ages: 1h}]", "b.yml: streams: unknown setting".to_owned()),
        ("streams: [{name: B, subjects: [a..b]}]", "the stream B is not valid".to_owned()),
        ("streams: [{name: B, consumers: [{name: C, flow_control: true}]}]", "B > C is not valid".to_owned()),
        ("apiVersion: jetstream.nats.io/v1beta2\nkind: Stream\n---\nkind: Consumer", "manifest for NACK".to_owned()),
    ] {
        write(folder.path(), "more/b.yml", text);
        prune().fails(2, &problem);
    }
    write(folder.path(), "more/b.yml", "kv: [{bucket: B}]");
    std::fs::create_dir(folder.path().join("unmounted")).expect("created");
    prune().fails(2, "unmounted describes nothing");
    assert_eq!(streams(&js), json!(["OLD"]));

    std::os::unix::fs::symlink(folder.path(), folder.path().join("unmounted/circle")).expect("linked");
    prune().succeeds();
    assert_eq!(streams(&js), json!(["A", "KV_B"]));
    js.run(&["diff", &format!("{directory}/a.yaml"), &format!("{directory}/more"), "--prune"]).succeeds();
}

#[test]
fn a_team_changes_and_prunes_only_its_own_assets() {
    let js = JetStream::start();
    let shop = "streams: [{name: SHOP, consumers: [{name: C}]}]\nkv: [{bucket: B}]";
    apply(&js, "--owner shop", shop).succeeds();
    apply(&js, "--owner pay --prune", "streams: [{name: PAY}]").succeeds();
    js.json(&["stream", "copy", "SHOP", "COPY", "--subjects", "copy"]);
    js.json(&["consumer", "copy", "SHOP", "C", "BY_HAND"]);
    apply(&js, "--owner pay", "streams: [{name: NEW}, {name: SHOP}]").fails(8, "SHOP belongs to \"shop\"");
    apply(&js, "--owner pay", "streams: [{name: NEW, metadata: {apply.owner: shop}}]").fails(2, "--owner is \"pay\"");

    apply(&js, "--owner shop --prune", "streams: [{name: SHOP, consumers: []}]").succeeds();
    assert_eq!(streams(&js), json!(["COPY", "PAY", "SHOP"]));
    assert_eq!(js.json(&["consumer", "ls", "SHOP", "--names"]), json!(["BY_HAND"]));

    // A consumer would be deleted with its stream.
    for stream in ["SHOP", "COPY"] {
        js.json(&["consumer", "add", stream, "GUEST", "--metadata", "apply.owner=pay"]);
    }
    apply(&js, "--owner shop --prune", "streams: []").fails(8, "SHOP > GUEST belongs to \"pay\"");
    js.json(&["stream", "add", "NOBODY"]);
    let run = apply(&js, "--prune --exact", "streams: [{name: SHOP, metadata: {a: b}, consumers: []}]");
    for kept in ["the stream PAY, which", "the consumer SHOP > GUEST, which", "the stream COPY, whose consumer GUEST"] {
        assert!(run.status == 0 && run.stderr.contains(kept), "{run:?}");
    }
    assert_eq!(streams(&js), json!(["COPY", "PAY", "SHOP"]));
    assert_eq!(js.json(&["stream", "info", "SHOP"])["config"]["metadata"]["apply.owner"], "shop");
}

#[test]
fn one_run_replaces_a_stream_and_a_consumer_of_a_work_queue() {
    let js = JetStream::start();
    let file = |name: &str| {
        let queue = json!({"name": "JOBS", "retention": "workqueue", "consumers": [{"name": name}]});
        json!({"streams": [{"name": name, "subjects": ["orders.>"]}, queue]}).to_string()
    };
    apply(&js, "", &file("OLD")).succeeds();
    assert_eq!(apply(&js, "--prune --dry-run", &file("NEW")).status, 4);
    apply(&js, "--prune", &file("NEW")).succeeds();
    assert_eq!(streams(&js), json!(["JOBS", "NEW"]));
    assert_eq!(js.json(&["consumer", "ls", "JOBS", "--names"]), json!(["NEW"]));
}

#[test]
fn the_owner_survives_the_requests_of_an_application() {
    let js = JetStream::start_ours();
    apply(&js, "--owner shop", "streams: [{name: S, consumers: [{name: C}]}]").succeeds();
    let mut client = Client::connect(js.server.address(), "a").expect("it connects");
    let stream = json!({"name": "S", "allow_direct": true});
    let consumer = |action| json!({"stream_name": "S", "action": action, "config": {"durable_name": "C", "ack_policy": "explicit"}});
    for (subject, request) in [
        ("STREAM.CREATE.S", stream.clone()),
        ("STREAM.UPDATE.S", stream),
        ("CONSUMER.CREATE.S.C", consumer("create")),
        ("CONSUMER.CREATE.S.C", consumer("update")),
    ] {
        let response = client.expect_api(subject, &request);
        assert_eq!(response["config"]["metadata"]["apply.owner"], "shop", "{subject}: {response}");
    }
    js.json(&["stream", "edit", "S", "--metadata", "apply.owner=none", "--yes"]);
    apply(&js, "--owner pay", "streams: [{name: S}]").succeeds();
}

#[test]
fn exact_plans_and_confirms_a_reset_and_keeps_the_switches() {
    let js = JetStream::start_ours();
    let file = "streams: [{name: S, consumers: [{name: C}]}]\nkv: [{bucket: B, history: 5}]";
    let run = |words: &[&str]| js.run_with_input(words, file.as_bytes());
    run(&["apply", "-"]).succeeds();
    js.json(&["kv", "edit", "B", "--ttl", "1h", "--yes"]);
    js.json(&["consumer", "edit", "S", "C", "--dead-letter", "term", "--max-deliver", "3", "--yes"]);
    run(&["diff", "-"]).succeeds();
    let diff = run(&["diff", "-", "--exact"]);
    assert!(diff.status == 4 && diff.stdout.contains("max_age: 1h → not set"), "{diff:?}");
    assert_eq!(run(&["apply", "-", "--exact"]).status, 8);
    run(&["apply", "-", "--exact", "--yes"]).succeeds();
    run(&["diff", "-", "--exact"]).succeeds();
    let consumer = js.json(&["consumer", "info", "S", "C"])["config"].take();
    assert_eq!((&consumer["max_deliver"], &consumer["metadata"]["nats-rs.dead_letter"]), (&json!(-1), &json!("term")));
    assert_eq!(js.json(&["kv", "info", "B"])["history"], 5);

    let paused = "streams: [{name: S, consumers: [{name: C, pause_until: 2099-01-01}]}]";
    apply(&js, "", paused).succeeds();
    js.run_with_input(&["diff", "-"], paused.as_bytes()).succeeds();
    // The end of an earlier pause does not lift this one.
    js.run_with_input(&["diff", "-"], paused.replace("2099", "2001").as_bytes()).succeeds();
}

#[test]
fn exact_knows_the_defaults_that_the_limits_of_the_server_lower() {
    let js = JetStream::start_ours_with_limits("duplicate_window: 30s, max_ack_pending: 50, max_request_batch: 20");
    let file = "streams: [{name: S, consumers: [{name: C}]}]";
    let diff = || js.run_with_input(&["diff", "-", "--exact"], file.as_bytes());
    apply(&js, "", file).succeeds();
    diff().succeeds();

    let by_hand =
        "streams: [{name: S, duplicate_window: 10s, consumers: [{name: C, max_ack_pending: 5, max_batch: 2}]}]";
    apply(&js, "", by_hand).succeeds();
    let planned = diff();
    for change in ["duplicate_window: 10s → 30s", "max_ack_pending: 5 → 50", "max_batch: 2 → 20"] {
        assert!(planned.status == 4 && planned.stdout.contains(change), "{planned:?}");
    }
    apply(&js, "--exact", file).succeeds();
    diff().succeeds();
}

#[test]
fn subjects_move_between_streams_in_one_run() {
    let js = JetStream::start();
    let before =
        "streams: [{name: A, subjects: [a]}, {name: B, subjects: [b.>]}, {name: C, subjects: [c, d]}, {name: OLD}]";
    apply(&js, "", before).succeeds();
    // Each takes a subject of the next.
    let after =
        "streams: [{name: A, subjects: [a, b.1]}, {name: B, subjects: [b.2, c]}, {name: C, subjects: [d, OLD]}]";
    assert_eq!(apply(&js, "--prune --dry-run", after).status, 4);
    apply(&js, "--prune", after).succeeds();
    js.run_with_input(&["diff", "-", "--prune"], after.as_bytes()).succeeds();
}
