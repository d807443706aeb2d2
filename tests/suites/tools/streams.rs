//! Messages, backups, checks and descriptions of streams against the reference server with JetStream.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::Stdio;

use serde_json::{Value, json};

use crate::tools::run::jetstream::JetStream;

fn words<'a>(head: &[&'a str], tail: &[&'a str]) -> Vec<&'a str> {
    [head, tail].concat()
}

fn text(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}

#[test]
fn an_import_that_is_refused_tells_what_was_stored() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s.>"]);
    let folder = tempfile::tempdir().expect("a folder");
    let file = text(&folder.path().join("lines"));
    let line =
        |subject: &str, headers: Value| json!({ "subject": subject, "data": "x", "headers": headers }).to_string();
    let good = line("s.a", json!({}));
    let stored = |js: &JetStream| js.json(&["stream", "info", "S"])["state"]["messages"].clone();

    std::fs::write(&file, [vec![good.clone(); 700].join("\n"), line("nope", json!({})), good.clone()].join("\n"))
        .expect("written");
    let wrong = js.run(&["stream", "import", "S", &file]);
    assert!(wrong.stderr.contains("line 701: ") && wrong.stderr.contains("700 messages were stored"), "{wrong:?}");
    assert_eq!(stored(&js), 700, "what was on its way has arrived");

    let mortal = line("s.a", json!({ "Nats-TTL": ["5s"] }));
    std::fs::write(&file, [good.clone(), mortal, good].join("\n")).expect("written");
    let refused = js.run(&["stream", "import", "S", &file, "--yes"]);
    assert!(refused.stderr.contains("line 2: per-message TTL is disabled"), "{refused:?}");
    // The last line is sent unless the refusal arrives first.
    let hint = match stored(&js).as_u64() {
        Some(701) => "1 message was stored: all up to line 1",
        Some(702) => "2 messages were stored: all up to line 3",
        other => panic!("the stream has {other:?} messages"),
    };
    assert!(refused.stderr.contains(hint), "{refused:?}");
}

#[test]
fn messages_of_several_subjects_are_read_in_their_order() {
    let js = JetStream::start();
    // Consumers would take messages of a work queue away, so these are read one by one.
    js.json(&["stream", "add", "S", "--subjects", "s.>", "--retention", "workqueue"]);
    for (subject, body) in [("s.a", "1"), ("s.b", "2"), ("s.c", "3"), ("s.a", "4"), ("s.b", "5")] {
        js.publish(subject, body, "1");
    }
    for subjects in [
        &["--subject", "s.a, s.b"][..],
        &["--subject", "s.a", "--subject=s.b"],
        &["--subject=s.a s.b s.*", "--to", "2"],
    ] {
        let bodies = js.run(&words(&["stream", "cat", "S", "--raw"], subjects)).stdout;
        assert_eq!(bodies, if subjects.contains(&"--to") { "1\n2\n" } else { "1\n2\n4\n5\n" }, "{subjects:?}");
    }
    for command in [&["purge", "S", "--yes", "--subject"][..], &["subjects", "S"], &["get", "S", "-S"]] {
        let refused = js.run(&words(&["stream"], &words(command, &["s.a, s.b"])));
        assert!(refused.status == 2 && refused.stderr.contains("only one subject"), "{refused:?}");
    }
}

#[test]
fn streams_that_limit_their_consumers_are_read() {
    let js = JetStream::start();
    let limits = ["--limit-consumer-max-pending=50", "--limit-consumer-inactive=10s"];
    js.json(&words(&["stream", "add", "LIM", "--subjects", "lim"], &limits));
    js.publish("lim", "found", "3");
    assert_eq!(js.run(&["stream", "export", "LIM"]).stdout.lines().count(), 3);
    assert_eq!(js.json(&["stream", "search", "LIM", "found"]).as_array().map(Vec::len), Some(3));
    let heard = js.run(&["sub", "--stream", "LIM", "--all", "--count", "3", "--raw"]);
    assert_eq!((heard.status, heard.stdout.as_str()), (0, "found\nfound\nfound\n"), "{heard:?}");
    let clone = js.run(&["stream", "clone", "LIM", "X"]);
    assert!(clone.status == 8 && clone.stderr.contains("10082"), "the reference server can't copy it: {clone:?}");
    assert_eq!(js.run(&["stream", "info", "X"]).status, 3, "no empty stream is left");
}

#[test]
fn a_mirror_that_became_a_stream_can_be_made_again_by_its_description() {
    let js = JetStream::start();
    js.json(&["stream", "add", "O", "--subjects", "o", "--allow-direct"]);
    assert_eq!(js.json(&["stream", "add", "M", "--mirror", "O"])["config"]["mirror_direct"], true);
    let promoted = js.json(&["stream", "edit", "M", "--no-mirror", "--subjects", "m", "--yes"]);
    assert_eq!(promoted["config"]["mirror_direct"], false, "{promoted}");
    let folder = tempfile::tempdir().expect("a folder");
    let file = text(&folder.path().join("streams.yaml"));
    std::fs::write(&file, js.run(&["export-config", "M"]).stdout).expect("written");
    js.json(&["stream", "rm", "M", "--yes"]);
    let applied = js.run(&["apply", "-f", &file, "--yes"]);
    assert_eq!(applied.status, 0, "{applied:?}");
    assert_eq!(js.json(&["stream", "info", "M"])["config"]["subjects"], json!(["m"]));
}

#[test]
fn people_see_what_slows_a_consumer_and_who_comes_first() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S"]);
    js.json(&["consumer", "add", "S", "PUSH", "--target", "there", "--bps", "1000000"]);
    js.json(&["consumer", "add", "S", "PULL", "--overflow-groups", "jobs", "--pause", "2030-01-01 10:00:00"]);
    let seen = |name: &str| js.run(&["consumer", "info", "S", name]).stdout;
    assert!(seen("PUSH").contains("1,000,000 bits per second"), "{}", seen("PUSH"));
    assert!(seen("PULL").contains("jobs (overflow)"), "{}", seen("PULL"));
    assert_eq!(js.json(&["consumer", "info", "S", "PULL"])["config"]["pause_until"], "2030-01-01T10:00:00Z");
    js.json(&["consumer", "pause", "S", "PULL", "2031-01-01 10:00:00", "--yes"]);
    assert_eq!(js.json(&["consumer", "info", "S", "PULL"])["config"]["pause_until"], "2031-01-01T10:00:00Z");
}

#[test]
fn streams_are_cloned_with_what_mirrors_cannot_have() {
    let js = JetStream::start();
    let flags = ["--allow-batch", "--allow-schedules", "--allow-fast", "--subject-del-markers-ttl=5s"];
    js.json(&words(&["stream", "add", "S", "--subjects", "s.>"], &flags));
    js.publish("s.a", "x", "3");
    let clone = js.json(&["stream", "clone", "S", "C", "--subjects", "c"]);
    assert_eq!(clone["state"]["messages"], 3, "{clone}");
    for name in ["allow_atomic", "allow_msg_schedules", "allow_batched"] {
        assert_eq!(clone["config"][name], true, "{name}: {clone}");
    }
    js.json(&["stream", "add", "N", "--subjects", "n", "--allow-counter"]);
    let counter = js.run(&["stream", "clone", "N", "M"]);
    assert_eq!((counter.status, counter.stderr.contains("--source N")), (8, true), "{counter:?}");
    assert_eq!(js.run(&["stream", "info", "M"]).status, 3, "nothing was begun");
}

#[test]
fn messages_are_exported_imported_searched_and_cloned() {
    let js = JetStream::start();
    let folder = tempfile::tempdir().expect("a folder");
    let file = text(&folder.path().join("export"));
    js.json(&["stream", "add", "S", "--subjects", "s.>"]);
    js.publish("s.a", "m{{Count}}", "20");
    let json_body =
        js.run(&["pub", "s.b", r#"{"n":{"x":5}}"#, "--no-templates", "-H", "Kind: special", "-J", "--quiet"]);
    assert_eq!(json_body.status, 0, "{json_body:?}");

    assert_eq!(js.run(&["stream", "export", "S", "--file", &file, "--count", "5"]).status, 0);
    assert_eq!(js.run(&["stream", "export", "S", "--file", &file, "--resume"]).status, 0);
    let lines = std::fs::read_to_string(&file).expect("a file");
    assert_eq!(lines.lines().count(), 21, "{lines}");
    js.json(&["stream", "add", "T", "--subjects", "t"]);
    let import = words(&["stream", "import", "T", &file, "--subject", "t", "--dedup"], &["--yes"]);
    assert_eq!(js.json(&import)["stored"], 21);
    assert_eq!(
        js.json(&import),
        json!({"action": "import", "dry_run": false, "stream": "T", "stored": 0, "duplicates": 21})
    );
    let stored = js.json(&["stream", "get", "T", "21"]);
    assert_eq!((&stored["headers"]["Kind"], &stored["data"]), (&json!(["special"]), &json!(r#"{"n":{"x":5}}"#)));
    assert_eq!(stored["headers"].as_object().map(serde_json::Map::len), Some(2), "its own and the id: {stored}");
    let elsewhere = js.run(&["stream", "import", "T", &file, "--yes"]);
    assert_eq!((elsewhere.status, elsewhere.stderr.contains("does not store")), (1, true), "{elsewhere:?}");

    assert_eq!(js.json(&["stream", "search", "S", "^m1.$"]).as_array().map(Vec::len), Some(10));
    assert_eq!(js.json(&["stream", "search", "S", "^5$", "--field", "/n/x"])[0]["seq"], 21);
    assert_eq!(js.json(&["stream", "search", "S", "^5$", "--field", ".n.x"])[0]["seq"], 21);
    assert_eq!(js.json(&["stream", "search", "S", "special", "--headers"])[0]["seq"], 21);
    assert_eq!(js.run(&["stream", "search", "S", "nowhere"]).status, 3);

    js.json(&["stream", "rmm", "S", "7", "--yes"]);
    let again = |flag: &str| js.run(&["stream", "rmm", "S", "7", flag]);
    assert_eq!((again("--dry-run").status, again("--dry-run").stderr), (3, again("--yes").stderr));
    js.json(&["stream", "clone", "S", "COPY"]);
    let hash = |name: &str| js.json(&["stream", "check", name, "--hash"])["hashes"].clone();
    assert_eq!(hash("S"), hash("COPY"));
    assert_eq!(hash("S")[0]["messages"], 20);
    assert_eq!(js.json(&["stream", "info", "COPY"])["config"].get("mirror"), None);
    assert_eq!(js.run(&["stream", "wait", "S", "--until", "msgs=20"]).status, 0);
    let vain = js.run(&["stream", "wait", "S", "--until", "seq=22", "--deadline", "300ms"]);
    assert_eq!(vain.status, 6, "{vain:?}");
    let graph = js.json(&["stream", "graph", "S", "--count", "1", "--interval", "100ms"]);
    assert_eq!(graph[0]["messages"], 20);
}

#[test]
fn what_a_consumer_gave_up_is_published_again() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s"]);
    js.json(&["stream", "add", "ADVISORIES", "--subjects", "$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES.>"]);
    js.json(&["consumer", "add", "S", "C", "--wait", "200ms", "--max-deliver", "1"]);
    js.publish("s", "1", "1");
    js.json(&["consumer", "next", "S", "C", "--no-ack"]);
    // The server notices when the consumer is asked again after its patience.
    let asked = js.run(&["consumer", "next", "S", "C", "--wait", "1s"]);
    assert_eq!(asked.status, 6, "{asked:?}");
    js.publish("s", "more", "2");
    assert_eq!(js.run(&["stream", "wait", "ADVISORIES", "--until", "msgs=1"]).status, 0);
    assert_eq!(js.json(&["stream", "redrive", "S", "C", "--dry-run"])["sequences"], json!([1]));
    let redrive = || js.json(&["stream", "redrive", "S", "--yes"]);
    assert_eq!((&redrive()["sequences"], &redrive()["duplicates"]), (&json!([1]), &json!([1])));
    assert_eq!(js.json(&["stream", "get", "S", "4"])["data"], "1");
    assert_eq!(js.run(&["stream", "get", "S", "5"]).status, 3);
    let partial = js.run(&["stream", "redrive", "S", "--seq", "2,99", "--yes", "-o", "json"]);
    assert_eq!((partial.status, &partial.json()["missing"]), (9, &json!([99])));
}

#[test]
fn consumers_are_followed_measured_and_reset_together() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s"]);
    js.publish("s", "{{Count}}", "5");
    for name in ["A1", "A2", "B"] {
        js.json(&["consumer", "add", "S", name]);
    }
    let taken = js.json(&["consumer", "sub", "S", "A1", "--count", "3"]);
    assert_eq!(taken[2]["data"], "3");
    let lag = js.json(&["consumer", "lag", "S", "--interval", "100ms"]);
    let of = |name: &str| lag.as_array().expect("a list").iter().find(|row| row["consumer"] == name).cloned();
    assert_eq!(of("A1").map(|row| row["unprocessed"].clone()), Some(json!(2)));
    assert!(of("A1").is_some_and(|row| row["lag_seconds"].as_f64().is_some_and(|lag| lag > 0.0)), "{lag}");
    let reset = js.json(&["consumer", "reset", "S", "--match", "^A", "--since", "1h", "--yes"]);
    assert_eq!((&reset["consumers"], &reset["reset_seq"]), (&json!(["A1", "A2"]), &json!(1)));
    assert_eq!(js.json(&["consumer", "info", "S", "A1"])["num_pending"], 5);
    assert_eq!(js.run(&["consumer", "reset", "S", "--match", "^Z"]).status, 3);
    let graph = js.json(&["consumer", "graph", "S", "A1", "--count", "1", "--interval", "100ms"]);
    assert_eq!(graph[0]["num_pending"], 5);
    js.json(&["consumer", "add", "S", "P", "--target", "push", "--ack", "none"]);
    assert_eq!(js.run(&["consumer", "sub", "S", "P", "--count", "2", "--raw"]).stdout, "1\n2\n");
}

/// Reads one line of what the program prints, and closes the pipe, as `head -1` does.
fn first_line(js: &JetStream, words: &[&str]) -> String {
    let (home, mut line) = (tempfile::tempdir().expect("a folder"), String::new());
    let url = format!("nats://{}", js.server.address());
    let mut command = crate::tools::run::program(home.path());
    command.args(words).args(["-s", &url, "--user", "a", "--password", "a"]);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().expect("the program was built");
    BufReader::new(child.stdout.take().expect("a pipe")).read_line(&mut line).expect("text");
    child.wait().expect("it ends");
    line
}

#[test]
fn readers_that_are_cut_off_leave_no_consumers() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s"]);
    js.publish("s", &"m".repeat(1000), "500");
    for words in [&["stream", "search", "S", "m", "--raw"][..], &["stream", "export", "S"]] {
        assert!(first_line(&js, words).contains("mmm"));
        assert_eq!(js.json(&["consumer", "ls", "S", "--names"]), json!([]), "{words:?}");
    }
}

#[test]
fn counters_count() {
    let js = JetStream::start();
    js.json(&["stream", "add", "C", "--subjects", "c.>", "--allow-counter"]);
    assert_eq!(js.json(&["counter", "incr", "c.a", "5"])["value"], "5");
    assert_eq!(js.json(&["counter", "decr", "c.a", "7"])["value"], "-2");
    assert_eq!(js.json(&["counter", "incr", "c.b"])["value"], "1");
    assert_eq!(js.run(&["counter", "get", "c.a"]).stdout, "-2\n");
    assert_eq!(js.json(&["counter", "view", "c.a"])["increment"], "-7");
    for words in [&["counter", "ls"][..], &["counter", "ls", "C"], &["counter", "ls", "c.*"]] {
        assert_eq!(js.json(words).as_array().map(Vec::len), Some(2), "{words:?}");
    }
    assert_eq!(js.run(&["counter", "get", "c.z"]).status, 3);
    assert_eq!(js.run(&["counter", "incr", "c.a", "x"]).status, 2);
}

#[test]
fn backups_are_taken_restored_renamed_and_put_into_stores() {
    let js = JetStream::start();
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| text(&folder.path().join(name));
    for (name, subject, storage) in [("S", "s", "file"), ("T", "t", "file"), ("U", "u", "memory")] {
        js.json(&["stream", "add", name, "--subjects", subject, "--storage", storage]);
        js.publish(subject, "{{Count}}", "10");
    }
    js.json(&["consumer", "add", "S", "C"]);
    js.json(&["consumer", "next", "S", "C", "--count", "3"]);
    js.json(&["stream", "rmm", "S", "5", "--yes"]);
    let hash = |name: &str| js.json(&["stream", "check", name, "--hash"])["hashes"].clone();
    let before = hash("S");

    assert_eq!(js.json(&["stream", "backup", "S", &path("s")])["messages"], 9);
    assert_eq!(js.run(&["backup", "create", "S", &path("s")]).status, 8);
    assert_eq!(js.run(&["backup", "validate", &path("s")]).status, 0);
    let all = js.json(&["account", "backup", &path("all")]);
    let results = all.as_array().map(|rows| rows.iter().map(|row| row["result"].clone()).collect::<Vec<_>>());
    assert_eq!(results, Some(vec![json!("written"); 3]), "{all}");
    assert_eq!(js.run(&["backup", "validate", &path("all")]).status, 0);
    let again = js.json(&["backup", "create", "--all", &path("all"), "--resume"]);
    assert_eq!(again[1]["result"], "unchanged", "{again}");

    let rename = ["--rename", "R", "--set", r#"subjects=["r"]"#];
    let restore = |tail: &[&str]| js.run(&words(&["backup", "restore", &path("s")], tail));
    assert_eq!(restore(&[]).status, 1);
    // A dry run ends as the change itself would.
    assert_eq!(restore(&["--dry-run"]).stderr, restore(&[]).stderr);
    for flags in [&["--dry-run", "--rename", "R"][..], &["--rename", "R"]] {
        let refused = restore(flags);
        assert!(refused.status == 1 && refused.stderr.contains("subjects overlap"), "{refused:?}");
    }
    let planned = restore(&words(&["--dry-run", "-o", "json"], &rename));
    assert_eq!(planned.json()[0]["result"], "planned", "{planned:?}");
    js.json(&words(&["backup", "restore", &path("s")], &rename));
    assert_eq!(hash("R"), before);
    assert_eq!(js.json(&["consumer", "info", "R", "C"])["ack_floor"]["stream_seq"], 3);
    js.json(&["stream", "rm", "R", "--yes"]);
    assert_eq!(js.run(&["backup", "convert", &path("s"), &path("old"), "--to", "v1"]).status, 0);
    js.json(&words(&["backup", "restore", &path("old")], &rename));
    assert_eq!(hash("R"), before);

    js.json(&["stream", "rm", "S", "--yes"]);
    js.json(&["stream", "rm", "U", "--yes"]);
    assert_eq!(js.run(&["account", "restore", &path("all")]).status, 8);
    let restored = js.json(&["backup", "restore", "--all", &path("all"), "--resume"]);
    assert_eq!((&restored[0]["result"], &restored[1]["result"]), (&json!("restored"), &json!("skipped")));
    assert_eq!(hash("S"), before);
    assert_eq!(js.json(&["stream", "state", "U"])["messages"], 10);

    let placed = js.json(&["backup", "to-store", &path("s"), &path("store"), "--account", "A", "--rename", "Q"]);
    assert_eq!((&placed["messages"], &placed["consumers"]), (&json!(9), &json!(["C"])));
    assert_eq!(js.run(&["store", "verify", &path("store")]).status, 0);
    assert_eq!(
        js.run(&["backup", "to-store", &path("s"), &path("store"), "--account", "A", "--rename", "Q"]).status,
        1
    );
    std::fs::write(folder.path().join("s/backup.json"), "{}").expect("written");
    assert_eq!(js.run(&["backup", "restore", &path("s"), "--rename", "Z"]).status, 4);
    assert_eq!(js.json(&["account", "report", "statistics"]).as_array().map(Vec::len), Some(1));
    assert_eq!(js.json(&["account", "report", "connections"])[0]["account"], "A");
}

#[test]
fn checks_have_the_statuses_of_plugins() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s.>", "--metadata", "io.nats.monitor.msgs-warn=3"]);
    js.publish("s.a", "body", "3");
    js.json(&["consumer", "add", "S", "C"]);
    js.json(&["kv", "add", "B"]);
    js.json(&["kv", "put", "B", "k", "v"]);
    let check = |tail: &[&str]| {
        let run = js.run(&words(&["server", "check"], tail));
        (run.status, run.stdout)
    };
    let (status, line) = check(&["stream", "--stream", "S"]);
    assert_eq!((status, line.trim()), (1, "WARNING S Warn:3 messages OK:0 sources | sources=0 messages=3;3:"));
    assert_eq!(check(&["stream", "--stream", "S", "--msgs-warn", "2"]).0, 0);
    assert_eq!(check(&["stream", "--stream", "S", "--msgs-critical", "5"]).0, 2);
    assert_eq!(check(&["stream", "--stream", "NONE"]).0, 2);
    let (status, line) = check(&["consumer", "--stream", "S", "--consumer", "C", "--unprocessed-critical", "3"]);
    assert_eq!(status, 2);
    assert!(line.starts_with("CRITICAL S_C Crit:Unprocessed Messages: 3 |"), "{line}");
    assert_eq!(check(&["consumer", "--stream", "S", "--consumer", "C", "--unprocessed-critical", "-1"]).0, 0);
    assert_eq!(check(&["message", "--stream", "S", "--subject", "s.a", "--content", "^bo"]).0, 0);
    assert_eq!(check(&["message", "--stream", "S", "--subject", "s.a", "--content", "^x"]).0, 2);
    assert_eq!(check(&["message", "--stream", "S", "--subject", "s.a", "--age-warn", "1ns"]).0, 1);
    assert_eq!(check(&["message", "--stream", "S", "--subject", "s.none"]).0, 2);
    assert_eq!(check(&["jetstream"]).0, 0);
    assert_eq!(check(&["kv", "--bucket", "B", "--key", "k"]).0, 0);
    assert_eq!(check(&["kv", "--bucket", "B", "--values-warn", "1"]).0, 1);
    assert_eq!(check(&["kv", "--bucket", "B", "--key", "none"]).0, 2);
    assert_eq!(check(&["kv", "--bucket", "NONE", "--format", "prometheus"]).0, 0);
}

#[test]
fn a_described_state_is_reached_once_and_kept() {
    let js = JetStream::start();
    let folder = tempfile::tempdir().expect("a folder");
    let path = text(&folder.path().join("state.yaml"));
    let describe = |age: &str| {
        let text = format!(
            "streams:\n  - name: S\n    subjects: [s.>] # all\n    max_age: {age}\n    consumers:\n      - name: C\n        ack_wait: 1m\nkv:\n  - bucket: B\n    history: 5\nobject_stores:\n  - bucket: O\n"
        );
        std::fs::write(&path, text).expect("written");
    };
    let actions = |run: Value| -> Vec<String> {
        run.as_array().expect("a list").iter().map(|row| row["action"].as_str().expect("a word").to_owned()).collect()
    };
    describe("24h");
    let diff = js.run(&["diff", "-f", &path, "-o", "json"]);
    assert_eq!((diff.status, actions(diff.json())), (4, vec!["create".to_owned(); 4]));
    assert_eq!(actions(js.json(&["apply", "-f", &path])), ["create"; 4]);
    assert_eq!(actions(js.json(&["apply", "-f", &path])), ["unchanged"; 4]);
    assert_eq!(js.run(&["diff", "-f", &path]).status, 0);
    js.json(&["stream", "edit", "S", "--description", "kept", "--yes"]);
    describe("12h");
    let shown = js.run(&["diff", "-f", &path]).stdout;
    assert!(shown.contains("max_age: 1d → 12h"), "{shown}");
    assert_eq!(js.run(&["apply", "-f", &path]).status, 8);
    assert_eq!(actions(js.json(&["apply", "-f", &path, "--yes"])), ["update", "unchanged", "unchanged", "unchanged"]);
    let config = js.json(&["stream", "info", "S"])["config"].clone();
    assert_eq!((&config["max_age"], &config["description"]), (&json!(43_200_000_000_000_u64), &json!("kept")));
    js.json(&["stream", "add", "EXTRA", "--subjects", "extra"]);
    js.json(&["consumer", "add", "S", "D"]);
    let prune = js.run(&["apply", "-f", &path, "--prune", "--dry-run", "-o", "json"]);
    assert_eq!(prune.status, 4);
    assert_eq!(actions(prune.json()).iter().filter(|action| *action == "delete").count(), 2);
    js.json(&["apply", "-f", &path, "--prune", "--yes"]);
    assert_eq!(js.json(&["stream", "ls", "--names"]), json!(["S"]));
    for emptied in ["streams:\n", "{}"] {
        std::fs::write(&path, emptied).expect("written");
        let refused = js.run(&["apply", "-f", &path, "--prune", "--yes"]);
        assert!(refused.status == 2 && refused.stderr.contains("would delete everything"), "{refused:?}");
    }
    std::fs::write(&path, "streams:\n  - name: S\n    consumers:\n").expect("written");
    assert_eq!(actions(js.json(&["apply", "-f", &path, "--prune", "--yes"])), ["unchanged", "delete", "delete"]);
    let consumers = js.json(&["consumer", "ls", "S", "--names"]);
    assert_eq!(consumers, json!(["C"]), "a key without a value deletes no consumer");
    let exported = js.run(&["export-config"]);
    std::fs::write(&path, exported.stdout).expect("written");
    assert_eq!(js.run(&["diff", "-f", &path]).status, 0);
    std::fs::write(&path, "streams:\n  - nam: S\n").expect("written");
    assert_eq!(js.run(&["apply", "-f", &path]).status, 2);
}

#[test]
fn benchmarks_count_what_they_did() {
    let js = JetStream::start();
    let bench = |tail: &[&str]| js.json(&words(&["bench"], tail))["total"]["messages"].clone();
    let few = ["--msgs", "200", "--no-progress"];
    assert_eq!(bench(&words(&["js", "pub", "sync", "b", "--create", "--clients", "2"], &few)), 200);
    assert_eq!(bench(&words(&["js", "pub", "async", "b", "--batch", "50", "--dedup"], &few)), 200);
    assert_eq!(bench(&words(&["js", "pub", "atomic", "b", "--create", "--batch", "50"], &few)), 200);
    let fast = ["js", "pub", "fast", "b", "--create", "--batch", "50", "--max-outstanding-acks", "2"];
    assert_eq!(bench(&words(&fast, &few)), 200);
    assert_eq!(js.json(&["stream", "state", "benchstream"])["messages"], 800);
    assert_eq!(bench(&words(&["js", "ordered"], &few)), 200);
    assert_eq!(bench(&words(&["js", "fetch", "--clients", "2", "--batch", "30"], &few)), 200);
    assert_eq!(bench(&words(&["js", "get", "sync"], &few)), 200);
    assert_eq!(bench(&words(&["js", "get", "batch", "--batch", "70", "--clients", "2"], &few)), 200);
    assert_eq!(bench(&words(&["kv", "put"], &few)), 200);
    assert_eq!(bench(&words(&["kv", "get"], &few)), 200);
    let objects = ["--msgs", "3", "--size", "200K", "--no-progress"];
    assert_eq!(bench(&words(&["object", "put"], &objects)), 3);
    assert_eq!(bench(&words(&["object", "get"], &objects)), 3);
}
