//! Mistakes and limits that must not lose or delete anything silently.

use serde_json::json;
use support::{Implementation, Launch};

use crate::tools::run::jetstream::JetStream;
use crate::tools::run::tool::Tool;
use crate::tools::run::{finish, run_as};

#[test]
fn a_blank_selector_or_target_deletes_nothing() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s.*"]);
    js.publish("s.a", "x", "3");
    let tool = Tool::with_url(&format!("nats://a:a@{}", js.server.address()));
    let address = js.server.address().to_string();
    assert_eq!(tool.run("context add saved --user a --password a --select --server {}", &[&address]).status, 0);
    for flag in ["--subject=", "--seq=0", "--server=", "--context=", "--js-domain=", "--creds="] {
        let run = tool.run("stream purge S --force {}", &[flag]);
        assert!(run.status == 2 && run.stderr.contains(flag.split('=').next().expect("a name")), "{run:?}");
    }
    for variable in ["NATS_URL", "NATS_CONTEXT", "NATS_CREDS"] {
        let mut command = tool.command("stream purge S --force --seq 1", &[]);
        command.env(variable, "");
        assert_eq!(finish(command).status, 0, "an empty {variable} is one that is not set");
    }
    for line in ["stream edit S --force --js-domain=", "stream purge S --force --seq 1 --context saved --server="] {
        assert_eq!(tool.run(line, &[]).status, 0, "{line}");
    }
    assert_eq!(js.json(&["stream", "info", "S"])["state"]["messages"], 3);
    assert_eq!(js.run(&["export-config", "T"]).status, 3, "an empty file would prune everything");
}

#[test]
fn a_bucket_keeps_the_settings_that_a_file_omits() {
    let js = JetStream::start();
    js.json(&["kv", "add", "B", "--history", "5", "--ttl", "1h", "--marker-ttl", "1h", "--description", "old"]);
    let file = b"kv: [{bucket: B, description: '', ttl: 2h}, {bucket: NEW}]";
    assert_eq!(js.run_with_input(&["apply", "-f", "-", "--yes"], file).status, 0);
    assert_eq!(js.run_with_input(&["diff", "-f", "-"], file).status, 0);
    let bucket = js.json(&["kv", "info", "B"]);
    let hour = 3_600_000_000_000_i64;
    assert_eq!([&bucket["history"], &bucket["ttl"], &bucket["marker_ttl"]], [5, 2 * hour, hour]);
    assert_eq!(bucket["stream"]["config"]["description"], json!(null));
    js.json(&["kv", "put", "NEW", "key", "value"]);
    let file = b"object_stores:\n- bucket: O\n  history: 5\n  description: files #of users";
    let run = js.run_with_input(&["apply", "-", "--yes", "--js-domain="], file);
    assert!(run.status == 0 && run.stderr.matches("warning: ").count() == 2, "{run:?}");
    assert_eq!(js.run_with_input(&["apply", "-", "--yes", "--js-domain=", "--prune"], file).status, 2);
}

#[test]
fn a_republished_key_has_the_revision_of_its_bucket() {
    let js = JetStream::start();
    js.json(&["kv", "add", "B"]);
    js.json(&["kv", "put", "B", "other", "1"]);
    js.json(&["stream", "add", "A", "--subjects=A.>", "--republish-source=A.>", "--republish-destination=$KV.B.>"]);
    js.publish("A.key", "value", "1");
    js.json(&["kv", "watch", "B", "key", "--count", "1"]);
    let entry = js.json(&["kv", "get", "B", "key"]);
    assert_eq!((&entry["value"], &entry["revision"]), (&json!("value"), &json!(2)));
}

#[test]
fn markers_expire_in_new_and_old_copies_of_a_bucket() {
    let servers = [JetStream::start(), JetStream::start_ours()];
    let state = |js: &JetStream, bucket: &str| js.json(&["stream", "info", &format!("KV_{bucket}")])["state"].clone();
    let wait_for = |js: &JetStream, bucket: &str, field: &str, wanted: u64| {
        let is_reached = || (state(js, bucket)[field] == wanted).then_some(()).ok_or("not yet".into());
        support::retry(&format!("{field} of {bucket}"), is_reached).expect("it is reached");
    };
    for js in &servers {
        js.json(&["kv", "add", "B", "--marker-ttl", "2s"]);
        js.json(&["kv", "add", "MIRROR", "--mirror", "B"]);
        js.json(&["kv", "add", "SOURCING", "--source", "B"]);
        // Mirrors as other tools make them.
        let plain = js.json(&["kv", "info", "MIRROR"])["stream"]["config"].to_string();
        for name in ["KV_EDITED", "KV_ADDED", "KV_APPLIED"] {
            let config = plain.replace("KV_MIRROR", name);
            let made = js.run_with_input(&["stream", "add", "--config", "-", "--no-allow-msg-ttl"], config.as_bytes());
            assert_eq!(made.status, 0, "{made:?}");
        }
        js.json(&["kv", "create", "B", "key", "value", "--ttl", "1s"]);
    }
    for js in &servers {
        wait_for(js, "EDITED", "last_seq", 2);
        assert!(js.run(&["kv", "info", "EDITED"]).stderr.contains("kv edit EDITED"));
        js.json(&["kv", "edit", "EDITED"]);
        js.json(&["kv", "add", "ADDED", "--mirror", "B"]);
        assert_eq!(js.run(&["kv", "add", "APPLIED", "--mirror", "B", "--history", "2"]).status, 1);
        assert_eq!(js.run_with_input(&["apply", "-f", "-", "--yes"], b"kv: [{bucket: APPLIED}]").status, 0);
    }
    for js in &servers {
        for bucket in ["MIRROR", "SOURCING", "EDITED", "ADDED", "APPLIED"] {
            wait_for(js, bucket, "messages", 0);
        }
        js.json(&["kv", "del", "B", "key", "--yes"]);
        wait_for(js, "MIRROR", "last_seq", 3);
        assert_eq!(js.json(&["kv", "compact", "MIRROR", "--older-than", "0", "--yes"])["messages"], 1);
    }
}

#[test]
fn chunks_fit_the_limits_of_the_server_the_account_and_the_store() {
    let folder = tempfile::tempdir().expect("a folder");
    let config = format!(
        r#"max_payload: 64KB, jetstream {{ store_dir: {:?} }}
accounts {{ A {{ jetstream: enabled, users: [{{user: a, password: a}}] }}
           B {{ jetstream: enabled, users: [{{user: b, password: b}}], limits {{ max_payload: 8KB }} }} }}"#,
        folder.path()
    );
    let server = Launch::new(Implementation::NatsServer).config(config).start().expect("the server starts");
    let file = folder.path().join("file");
    std::fs::write(&file, vec![7; 200_001]).expect("written");
    let put = |user: &str, more: &[&str]| {
        let words = ["object", "put", "O", file.to_str().expect("text"), "--force", "-o", "json"];
        run_as(user, &server, &[&words, more].concat())
    };
    let succeed = |user: &str, line: &str| {
        let run = run_as(user, &server, &line.split(' ').collect::<Vec<_>>());
        assert_eq!(run.status, 0, "{run:?}");
    };
    for (user, chunks) in [("a", 4), ("b", 25)] {
        succeed(user, "object add O");
        assert_eq!(put(user, &[]).json()["chunks"], chunks);
    }
    succeed("a", "stream edit OBJ_O --max-msg-size 10KB --max-bytes 300KB --force");
    let refused = put("a", &["--chunk-size", "1MB"]);
    assert!(refused.status != 0 && refused.stderr.contains("chunks of 10240 bytes"), "{refused:?}");
    succeed("a", "object verify O");
    assert_eq!(run_as("a", &server, &["stream", "info", "OBJ_O", "-o", "json"]).json()["state"]["messages"], 5);
}

#[test]
fn each_repeated_file_counts_and_a_repeated_selector_deletes_nothing() {
    let js = JetStream::start();
    let folder = tempfile::tempdir().expect("a folder");
    let [a, b, blank] = [("a", "[{name: A}]"), ("b", "[{name: B}]"), ("blank", "")].map(|(name, list)| {
        let path = folder.path().join(name).display().to_string();
        std::fs::write(&path, format!("streams: {list}")).expect("written");
        path
    });
    js.json(&["apply", "-f", &a]);
    js.publish("A", "x", "3");
    js.json(&["apply", "-f", &a, "-f", &b, "--prune", "--yes"]);
    js.run(&["apply", "-f", &blank, "-f", &b, "--prune", "--yes"]).fails(2, "describes nothing");
    js.run(&["apply", "-f", &a, "-f", &a]).fails(2, "A is defined twice");
    js.run(&["stream", "purge", "A", "--subject", "B", "--subject", "A", "--force"]).fails(2, "takes one value");
    assert_eq!(js.json(&["stream", "ls", "--names"]), json!(["A", "B"]));
    assert_eq!(js.json(&["stream", "info", "A"])["state"]["messages"], 3);
}

#[test]
fn an_exported_configuration_prunes_no_bucket() {
    let js = JetStream::start();
    js.json(&["kv", "add", "B"]);
    js.json(&["object", "add", "O"]);
    let exported = js.run(&["export-config"]).stdout;
    let applied = js.run_with_input(&["apply", "-", "--prune", "--yes", "-o", "json"], exported.as_bytes());
    let steps = applied.json();
    assert_eq!([&steps[0]["name"], &steps[1]["name"]], ["KV_B", "OBJ_O"]);
    assert_eq!([&steps[0]["action"], &steps[1]["action"]], ["unchanged"; 2]);
}

#[test]
fn a_narrower_filter_counts_what_an_interest_stream_would_remove() {
    let js = JetStream::start();
    let file = |consumers: &str| {
        format!("streams: [{{name: S, subjects: [s.*], retention: interest, consumers: {consumers}}}]")
    };
    let both = file("[{name: C}, {name: D, filter_subject: s.shared}]");
    js.run_with_input(&["apply", "-"], both.as_bytes()).succeeds();
    for (subject, count) in [("s.own", "3"), ("s.shared", "2"), ("s.kept", "1")] {
        js.publish(subject, "x", count);
    }
    let edit = |filters: &str| js.run(&["consumer", "edit", "S", "C", "--filter", filters, "--dry-run"]);
    edit("s.kept,s.shared").fails(4, "removes 3 of 6 messages");
    edit("s.kept").fails(4, "removes up to 5 of 6 messages");
    assert!(!edit("s.*").stderr.contains("remove"));
    let narrowed = file("[{name: C, filter_subjects: [s.own, s.shared]}]");
    let plan = js.run_with_input(&["diff", "-", "--prune", "-o", "json"], narrowed.as_bytes()).json();
    assert_eq!(plan[1]["removals"], "removes 1 of 6 messages, by interest retention");
    assert_eq!(plan[2]["removals"], "removes up to 2 of 6 messages, by interest retention");
}

#[test]
fn a_resumed_export_that_has_missed_messages_continues_and_fails() {
    let js = JetStream::start();
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("export").display().to_string();
    let export = ["stream", "export", "S", "--file", &file, "--resume", "--quiet"];
    js.json(&["stream", "add", "S", "--subjects", "s", "--max-msgs", "1"]);
    js.publish("s", "x", "1");
    js.run(&export).succeeds();
    js.publish("s", "x", "3");
    js.run(&export).fails(9, "no longer has the sequences 2 to 3");
    assert_eq!(std::fs::read_to_string(&file).expect("it exists").lines().count(), 2);
}

#[test]
fn commands_that_skip_links_or_absent_messages_do_the_rest_and_fail() {
    let js = JetStream::start_ours();
    let folder = tempfile::tempdir().expect("a folder");
    let [files, exported] = ["files", "exported"].map(|name| folder.path().join(name).display().to_string());
    std::fs::create_dir(&files).expect("created");
    std::fs::write(format!("{files}/file"), "bytes").expect("written");
    std::os::unix::fs::symlink("file", format!("{files}/link")).expect("linked");
    js.json(&["object", "add", "O"]);
    js.run(&["object", "sync", &files, "O", "--yes", "--quiet"]).fails(9, "skipped link");
    assert_eq!(js.json(&["object", "ls", "O", "--names"]), json!(["file"]));
    // The subject has the name "link" in Base64.
    let link = json!({"name": "link", "bucket": "O", "options": {"link": {"bucket": "O", "name": "file"}}});
    js.run(&["pub", "$O.O.M.bGluaw==", &link.to_string(), "--jetstream", "--no-templates"]).succeeds();
    js.run(&["object", "export", "O", &exported, "--quiet"]).fails(9, "skipped link");

    js.json(&["stream", "add", "S", "--subjects", "s"]);
    js.publish("s", "x", "1");
    js.run(&["stream", "redrive", "S", "--seq", "1,7", "--yes", "--quiet"]).fails(9, "message 7 does not exist");
    assert_eq!(js.json(&["stream", "info", "S"])["state"]["messages"], 2);
}
