//! The tools with order by key and dead letters: against nats-rs, and against nats-server, which would ignore both.

mod redrive;

use std::process::Stdio;

use serde_json::{Value, json};
use support::{Client, Cluster, Implementation, retry};

use crate::tools::run::jetstream::JetStream;
use crate::tools::run::{self, Run};

impl JetStream {
    /// Runs a command line whose words have no spaces.
    fn line(&self, line: &str) -> Run {
        self.run(&line.split(' ').collect::<Vec<_>>())
    }

    /// The same; it must succeed.
    fn ok(&self, line: &str) -> Run {
        let run = self.line(line);
        assert_eq!(run.status, 0, "{line}: {run:?}");
        run
    }

    fn value(&self, line: &str) -> Value {
        self.ok(&format!("{line} -o json")).json()
    }

    /// Waits until the response to a request of the API has a value.
    fn wait_for(&self, request: &str, pointer: &str, wanted: &Value) {
        let mut client = Client::connect_with(self.server.address(), r#","user":"a","pass":"a""#).expect("it connects");
        let is_wanted = || {
            let found = client.api(request, &Value::Null)?;
            Ok((found.pointer(pointer) == Some(wanted)).then_some(()).ok_or(found.to_string())?)
        };
        retry(pointer, is_wanted).expect("it arrives");
    }

    /// The stream S with a1, a2, b1 and b2 on two subjects, and the consumer C with order by key.
    fn with_keys() -> Self {
        let js = Self::start_ours();
        js.ok("stream add S --subjects s.>");
        js.publish("s.a", "a{{Count}}", "2");
        js.publish("s.b", "b{{Count}}", "2");
        js.ok("consumer add S C --order-by subject --wait 1h");
        js
    }

    fn bodies(&self, count: usize) -> Vec<String> {
        let mut bodies: Vec<_> =
            self.ok(&format!("consumer next S C --raw --count {count}")).stdout.lines().map(str::to_owned).collect();
        bodies.sort();
        bodies
    }
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    let joined = text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(parts.iter().all(|part| joined.contains(part)), "{parts:?} in {text}");
}

#[test]
fn nothing_is_created_on_a_server_that_would_ignore_a_switch() {
    let (ours, theirs) = (JetStream::with_keys(), JetStream::start());
    let folder = ours.server.folder().display();
    std::fs::write(format!("{folder}/all.yaml"), ours.ok("export-config").stdout).expect("written");
    std::fs::write(format!("{folder}/c.json"), ours.ok("consumer info S C -o json").stdout).expect("written");
    ours.ok(&format!("backup create S {folder}/backup"));
    let refuses = |line: &str| {
        let run = theirs.line(line);
        assert!(run.status == 8 && run.stderr.contains("would ignore the consumer's nats-rs."), "{line}: {run:?}");
    };
    for flag in ["", " --dry-run"] {
        refuses(&format!("apply -f {folder}/all.yaml{flag}"));
        refuses(&format!("backup restore {folder}/backup{flag}"));
    }
    assert_eq!(theirs.line("stream info S").status, 3);

    theirs.ok("stream add S --subjects s.>");
    theirs.ok("consumer add S plain");
    refuses("consumer add S C --order-by subject");
    refuses("consumer add S C --dead-letter term --dead-letter-stream D");
    refuses("consumer add S C --metadata nats-rs.order_by=2");
    refuses("consumer add S C --metadata nats-rs.orderby=2");
    refuses(&format!("consumer add S C --config {folder}/c.json"));
    refuses("consumer copy S plain C --order-by 2");
    refuses("consumer edit S plain --dead-letter term --yes");
    refuses("consumer edit S plain --dead-letter term --dry-run");
    assert_eq!(theirs.value("consumer ls S --names"), json!(["plain"]));
    assert_eq!(theirs.line("stream info D").status, 3);
    let copied = theirs.value(&format!("consumer add S C --config {folder}/c.json --order-by none"));
    assert!(!copied.to_string().contains("_nats.rs") && !copied.to_string().contains("nats-rs."), "{copied}");
}

#[test]
fn a_restore_that_ignores_switches_loses_no_message() {
    let (mut ours, theirs) = (JetStream::with_keys(), JetStream::start());
    let folder = ours.server.folder().display().to_string();
    assert_eq!(ours.ok("consumer next S C --raw --no-ack").stdout, "a1\n");
    assert_eq!(ours.bodies(2), ["b1", "b2"]);
    assert_has(&ours.ok("consumer report S").stdout, &["Active Keys"]);
    assert!(ours.value("consumer lag S --interval 0")[0]["lag_seconds"].is_number());
    ours.ok(&format!("backup create S {folder}/backup"));
    theirs.ok(&format!("backup restore {folder}/backup --ignore-switches"));
    assert_has(&theirs.ok("consumer info S C").stdout, &["Ignored by Server: nats-rs.order_by"]);
    assert_has(&theirs.line("consumer why S C --interval 1ms").stdout, &["which its server ignores"]);
    assert_eq!(theirs.line("consumer copy S C other").status, 8);
    assert_eq!(theirs.bodies(4), ["a1", "a2", "b1", "b2"]);

    ours.server.stop().expect("it stops");
    let (store, offline) = (ours.store().display().to_string(), format!("{folder}/offline"));
    assert_eq!(run::run(&["store", "to-backup", &store, "S", &offline]).status, 0);
    theirs.ok("stream rm S --yes");
    theirs.ok(&format!("backup restore {offline} --ignore-switches"));
    assert_eq!(theirs.bodies(4), ["a1", "a2", "b1", "b2"]);
}

#[test]
fn what_the_server_adds_is_no_difference() {
    let js = JetStream::with_keys();
    let folder = js.server.folder().display();
    std::fs::write(format!("{folder}/all.yaml"), js.ok("export-config").stdout).expect("written");
    std::fs::write(format!("{folder}/c.json"), js.ok("consumer info S C -o json").stdout).expect("written");
    js.ok(&format!("diff -f {folder}/all.yaml"));
    js.ok(&format!("consumer edit S C --config {folder}/c.json --order-by Subject --dry-run"));
    let changed = js.line("consumer edit S C --dead-letter max_deliver --dry-run");
    assert!(changed.status == 4 && !changed.stdout.contains("_nats.rs"), "{changed:?}");
    assert_has(&changed.stderr, &["has no max_deliver", "no stream stores $DLQ.S.C.*"]);
    assert_has(&js.line("consumer edit S C --order-by 2 --dry-run").stderr, &["create another consumer"]);
    assert_eq!(js.value("consumer copy S C other --order-by 2")["nats_rs"]["active"], json!(["order_by"]));

    let file = "streams: [{name: S, consumers: [{name: C, metadata: {nats-rs.order_by: subject, nats-rs.dead_letter: term}}]}]";
    std::fs::write(format!("{folder}/all.yaml"), file).expect("written");
    let applied = js.ok(&format!("apply -f {folder}/all.yaml --yes"));
    assert!(
        applied.stderr.contains("no stream stores $DLQ.S.C.*") && !applied.stdout.contains("_nats.rs"),
        "{applied:?}"
    );
    assert_eq!(js.value("consumer edit S C --dead-letter none --yes")["nats_rs"]["active"], json!(["order_by"]));
}

#[test]
fn a_file_keeps_the_switches_that_it_omits() {
    let js = JetStream::with_keys();
    let path = js.server.folder().join("file.yaml").display().to_string();
    let write = |text: &str| std::fs::write(&path, text).expect("written");
    let describe =
        |metadata: &str| write(&format!("streams: [{{name: S, consumers: [{{name: C, metadata: {metadata}}}]}}]"));
    let active = || js.value("consumer info S C")["nats_rs"]["active"].take();
    js.ok("consumer edit S C --dead-letter term --yes");
    js.ok("consumer add S C --wait 1h");
    assert_has(&js.line("consumer add S C --wait 1h --dead-letter none").stderr, &["already exists"]);
    write("{ack_policy: explicit, description: edited}");
    js.ok(&format!("consumer edit S C --config {path} --yes"));
    for (metadata, left) in
        [("{team: a}", json!(["order_by", "dead_letter"])), ("{nats-rs.dead_letter: none}", json!(["order_by"]))]
    {
        describe(metadata);
        js.ok(&format!("apply -f {path} --yes"));
        js.ok(&format!("diff -f {path}"));
        assert_eq!(active(), left);
    }
    describe("{nats-rs.order_by: none}");
    for line in [format!("apply -f {path} --yes"), "consumer edit S C --order-by none --yes".to_owned()] {
        let run = js.line(&line);
        assert!(run.status != 0 && format!("{run:?}").contains("create another consumer"), "{run:?}");
    }
}

#[test]
fn a_stuck_key_is_named_and_what_waits_for_it_survives_every_copy() {
    let mut js = JetStream::with_keys();
    for _ in 0..2 {
        assert_eq!(js.ok("consumer next S C --raw --nak").stdout, "a1\n");
    }
    assert_eq!(js.ok("consumer next S C --raw --no-ack").stdout, "a1\n");
    assert_eq!(js.bodies(2), ["b1", "b2"]);
    js.wait_for("CONSUMER.INFO.S.C", "/nats_rs/active_keys", &json!(1));
    let key = r#""s.a" at message 1"#;
    assert_has(&js.ok("consumer info S C").stdout, &["Order By: subject", "Active Keys: 1", key, "delivered 3 times"]);
    assert_eq!(js.line("consumer why S C --interval 1ms -o json").json()["reasons"][0]["cause"], "stuck_key");
    assert_has(&js.line("doctor --interval 1ms").stdout, &["WARNING", key]);
    let port = js.server.http_port().to_string();
    assert_has(&run::run(&["top", "--view", "consumers", "--once", "-m", &port]).stdout, &["stuck key"]);
    let metrics = js.server.monitor("/metrics").expect("it responds").text();
    let has = |name: &str, end: &str| metrics.lines().any(|line| line.starts_with(name) && line.ends_with(end));
    assert!(has("natsrs_consumer_active_keys{", " 1") && has("natsrs_consumer_oldest_key_deliveries{", " 3"));
    assert!(!metrics.contains("s.a"));

    let (folder, store) = (js.server.folder().display().to_string(), js.store().display().to_string());
    js.ok(&format!("backup create S {folder}/online"));
    js.server.stop().expect("it stops");
    let offline = |line: &str| {
        let run = run::run(&line.split(' ').collect::<Vec<_>>());
        assert_eq!(run.status, 0, "{line}: {run:?}");
        run
    };
    let shown = || offline(&format!("store consumer show {store} S C -o json")).json();
    assert_eq!(shown()["keys"], json!([{"stream_seq": 1, "key": "s.a"}]));
    offline(&format!("store to-backup {store} S {folder}/offline"));
    assert_has(&offline(&format!("store prepare-for-go {store} --yes")).stderr, &["ignores nats-rs.order_by"]);
    // `o.dat` already has this position.
    offline(&format!("store consumer set {store} S C --next 1 --yes"));
    assert_eq!((&shown()["keys"], &shown()["num_ack_pending"]), (&Value::Null, &json!(0)));

    js.server.restart().expect("it starts");
    assert_eq!(js.bodies(4), ["a1", "a2", "b1", "b2"]);
    for backup in ["online", "offline"] {
        js.ok("stream rm S --yes");
        js.ok(&format!("backup restore {folder}/{backup}"));
        let info = js.value("consumer info S C");
        assert_eq!(info["nats_rs"]["oldest_key"]["deliveries"], 3, "{backup}");
        assert_eq!([&info["num_ack_pending"], &info["num_pending"]], [1, 1], "{backup}");
    }
}

#[test]
fn a_renamed_bucket_keeps_the_messages_that_wait_for_their_keys() {
    let js = JetStream::start_ours();
    let folder = js.server.folder().display();
    js.ok("kv add old --history 5");
    for pair in ["a 1", "a 2", "b 3"] {
        js.ok(&format!("kv put old {pair}"));
    }
    let consumers = [("C", "subject"), ("D", "2,3"), ("E", "9")];
    for (name, key) in consumers {
        js.ok(&format!("consumer add KV_old {name} --order-by {key} --wait 1h"));
        js.ok(&format!("consumer next KV_old {name} --no-ack"));
        assert_eq!(js.ok(&format!("consumer next KV_old {name} --raw")).stdout, "3\n");
    }
    js.ok(&format!("backup create KV_old {folder}/backup"));
    js.ok(&format!("backup restore {folder}/backup --rename KV_new"));
    for (name, _) in consumers {
        let info = js.value(&format!("consumer info KV_new {name}"));
        assert_eq!([&info["num_ack_pending"], &info["num_pending"]], [1, 1], "{name}");
    }
}

#[test]
fn the_backoff_of_naks_is_a_switch_like_the_others() {
    let (js, theirs) = (JetStream::start_ours(), JetStream::start());
    let folder = js.server.folder().display();
    js.ok("stream add S --subjects s.>");
    assert_eq!(js.line("consumer add S C --nak-backoff").status, 2);
    assert_has(&js.ok("consumer add S C --backoff linear --nak-backoff").stdout, &["NAK Backoff: true"]);
    std::fs::write(format!("{folder}/all.yaml"), js.ok("export-config").stdout).expect("written");
    js.ok(&format!("diff -f {folder}/all.yaml"));
    assert!(js.value("consumer edit S C --no-nak-backoff --yes")["nats_rs"].is_null());
    js.ok(&format!("apply -f {folder}/all.yaml --yes"));
    assert_eq!(js.value("consumer edit S C --description other --yes")["nats_rs"]["active"], json!(["nak_backoff"]));
    theirs.ok("stream add S --subjects s.>");
    assert_eq!(theirs.line("consumer add S C --backoff linear --nak-backoff").status, 8);
}

#[test]
fn dead_letters_wait_for_their_stream_and_return_once() {
    let js = JetStream::start_ours();
    js.ok("stream add S --subjects s.> --retention work");
    let added = js.ok("consumer add S C --dead-letter term --yes");
    let command = "stream add DLQ_S_C --subjects '$DLQ.S.C.*' --discard new";
    assert_has(&added.stderr, &["no stream stores $DLQ.S.C.*", command]);
    js.ok("pub -J s.a first -H Trace:7 -H Nats-Msg-Id:one");
    js.ok("pub -J s.b second");
    js.ok("consumer next S C --term --count 2");
    js.wait_for("CONSUMER.INFO.S.C", "/nats_rs/last_error", &json!("no stream listens on $DLQ.S.C.*"));
    assert_has(&js.line("consumer why S C --interval 1ms").stdout, &["cannot store 2 dead letters: no stream"]);
    assert_has(&js.ok("consumer pending S C").stdout, &["includes 2 dead letters"]);
    assert_has(&js.line("consumer edit S C --dead-letter none --dry-run").stderr, &["gives up 2 waiting dead letters"]);

    js.ok("consumer edit S C --dead-letter-stream D");
    js.wait_for("STREAM.INFO.S", "/state/messages", &json!(0));
    assert_has(&js.line("stream redrive S --yes").stderr, &["stream redrive S C"]);
    assert_eq!(js.value("stream redrive S C --dry-run")["sequences"], json!([1, 2]));
    assert_eq!(js.line("stream redrive S C").status, 8);

    // An earlier run has published the second one, and was killed before the deletion.
    let copies = js.ok("stream export D").stdout;
    let copy: Value = serde_json::from_str(copies.lines().find(|it| it.contains("second")).expect("it")).expect("JSON");
    js.ok(&format!(
        "pub -J s.b second -H Nats-Msg-Id:redrive:D:{}:{}",
        copy["seq"],
        copy["time"].as_str().expect("it")
    ));
    js.ok("pub -J $DLQ.S.C.9-9 x -H Nats-Dead-Subject:elsewhere");
    let redriven = js.line("stream redrive S C --yes -o json");
    assert_eq!((&redriven.json()["sequences"], &redriven.json()["duplicates"]), (&json!([1, 2]), &json!([2])));
    assert!(redriven.status == 9 && redriven.stderr.contains("does not listen on its subject"), "{redriven:?}");
    let first = js.value("stream get S --last-for s.a");
    assert_eq!(first["headers"].as_object().expect("headers").keys().filter(|it| it.contains("Nats-Dead")).count(), 0);
    assert!(first["headers"]["Trace"] == json!(["7"]) && !first.to_string().contains("Original-"), "{first}");
    let partial = js.line("stream redrive S C --seq 9,4 --to s.c --yes -o json");
    assert_eq!((partial.status, &partial.json()["missing"]), (9, &json!([4])));
    assert_eq!(js.value("stream redrive S C")["sequences"], json!([]));
    assert_eq!(js.bodies(3), ["first", "second", "x"]);
}

#[test]
fn a_target_that_discards_or_forbids_deletions_is_named() {
    let js = JetStream::start_ours();
    js.ok("stream add S --subjects s");
    js.ok("stream add D --subjects $DLQ.> --discard old --max-msgs 5 --deny-delete");
    assert_has(&js.ok("consumer add S C --dead-letter term").stderr, &["the stream D discards old dead letters"]);
    assert_has(&js.line("stream redrive S C --yes").stderr, &["cannot be deleted from D"]);
}

#[test]
fn a_redrive_that_is_stopped_and_repeated_returns_each_dead_letter_once_and_in_order() {
    const COUNT: u64 = 60;
    let js = JetStream::start_ours();
    js.ok("stream add S --subjects s --retention work");
    js.ok("consumer add S C --dead-letter term --dead-letter-stream D");
    js.publish("s", "{{Count}}", &COUNT.to_string());
    js.ok(&format!("consumer next S C --term --count {COUNT}"));
    js.wait_for("STREAM.INFO.S", "/state/messages", &json!(0));
    js.ok("stream edit S --dupe-window 100ms --yes");
    let (home, url) = (tempfile::tempdir().expect("a folder"), format!("nats://a:a@{}", js.server.address()));
    for signal in [rustix::process::Signal::KILL, rustix::process::Signal::TERM].repeat(2) {
        let mut command = run::program(home.path());
        command.args(["stream", "redrive", "S", "C", "--yes", "--trace", "-s", &url]);
        let mut child = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().expect("it starts");
        let mut trace = std::io::BufRead::lines(std::io::BufReader::new(child.stderr.take().expect("a pipe")));
        trace.by_ref().map_while(Result::ok).filter(|line| line.contains("STREAM.MSG.GET.S")).nth(3);
        rustix::process::kill_process(rustix::process::Pid::from_child(&child), signal).expect("it is ours");
        trace.for_each(drop);
        child.wait().expect("it ends");
    }
    js.ok("stream redrive S C --yes");
    assert_eq!(js.value("stream info D")["state"]["messages"], 0);
    let all: String = (1..=COUNT).map(|number| format!("{number}\n")).collect();
    assert_eq!(js.ok("stream cat S --raw").stdout, all);
}

#[test]
fn a_consumer_without_dead_letters_is_redriven_from_advisories_beside_a_stream_for_all() {
    let js = JetStream::start_ours();
    js.ok("stream add S --subjects s");
    js.ok("stream add D --subjects $DLQ.>");
    js.ok("stream add A --subjects $JS.EVENT.ADVISORY.CONSUMER.MSG_TERMINATED.>,$JS.EVENT.ADVISORY.CONSUMER.MAX_DELIVERIES.>");
    js.ok("consumer add S C");
    js.publish("s", "x", "1");
    js.ok("consumer next S C --term");
    js.wait_for("STREAM.INFO.A", "/state/messages", &json!(1));
    assert_eq!(js.value("stream redrive S C --terminated --dry-run")["sequences"], json!([1]));

    // Only dead letters are kept out of a bucket: the release redrives its messages.
    js.ok("stream add KV_B --subjects b");
    js.publish("b", "x", "1");
    assert_eq!(js.value("stream redrive KV_B --seq 1 --dry-run")["sequences"], json!([1]));
}

#[test]
fn the_store_of_a_replica_shows_its_keys() {
    let mut cluster = Cluster::launch(Implementation::NatsRs, 3).start().expect("it starts");
    cluster.create_stream(&json!({"name": "S", "subjects": ["s.*"], "num_replicas": 3})).expect("it is created");
    let until = |cluster: &Cluster, user: &str, line: &str, status: i32| {
        let attempt = || {
            let run = run::run_as(user, cluster.server(0), &line.split(' ').collect::<Vec<_>>());
            if run.status == status { Ok(run) } else { Err(format!("{run:?}").into()) }
        };
        retry(line, attempt).expect("a leader responds")
    };
    let add = "consumer add S C --order-by 2 --dead-letter term --wait 1h";
    assert_has(&until(&cluster, "app", add, 0).stderr, &["--replicas 3"]);
    until(&cluster, "app", "pub -J s.a x -H Nats-Msg-Id:1", 0);
    until(&cluster, "app", "consumer next S C --term", 0);
    assert_has(&until(&cluster, "sys", "server report downgrade 5", 0).stdout, &["nats-server ignores"]);
    let leader = cluster.stream_leader("S").expect("it has one");
    cluster.stop(leader).expect("it stops");
    let store = cluster.server(leader).folder().join("store").display().to_string();
    let shown = run::run(&["store", "consumer", "show", &store, "S", "C", "-o", "json"]).json();
    assert_eq!(shown["keys"], json!([{"stream_seq": 1, "key": "a"}]));
    assert_eq!(shown["dead_letters"], json!([{"stream_seq": 1, "reason": "term"}]));
}
