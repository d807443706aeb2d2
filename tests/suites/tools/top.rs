//! `nats-rs top`: snapshots for scripts, and the dashboard in a terminal.

use std::os::unix::process::ExitStatusExt;

use serde_json::{Value, json};
use support::{Cluster, Implementation, Launch, Server};

use crate::tools::run::{run, run_as, run_at, start};
use crate::tools::terminal::Terminal;

#[test]
fn one_look_has_the_lines_of_nats_top() {
    let server = start("");
    let mut peer = server.open().expect("the server listens");
    peer.handshake(r#"{"user":"a","pass":"a","name":"worker","lang":"raw","version":"1","verbose":false}"#)
        .expect("accepted");
    peer.send("SUB orders.* 1\r\nPING\r\n").expect("connected");
    peer.expect_lines("PONG\r\n").expect("subscribed");
    let port = server.http_port().to_string();
    let once = run(&["top", "-s", "127.0.0.1", "-m", &port, "--once", "-u"]);
    assert_eq!(once.status, 0, "{once:?}");
    assert!(once.stdout.starts_with("NATS server version 2."), "{once:?}");
    let row = once.stdout.lines().last().expect("a row");
    assert!(row.contains("worker") && row.ends_with("orders.*"), "{row}");
    let delimited = run(&["top", "-m", &port, "-o", "-", "-l", ";", "-sort", "subs"]);
    assert!(delimited.stdout.contains("\nHOST;CID;NAME;SUBS;PENDING;MSGS_TO;"), "{delimited:?}");
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("top.txt");
    let written = run(&["top", "-m", &port, "-o", file.to_str().expect("text")]);
    assert_eq!((written.status, written.stdout.as_str()), (0, ""), "{written:?}");
    assert!(std::fs::read_to_string(&file).expect("written").contains("Connections Polled: 1\n"));
}

#[test]
fn programs_get_json_over_both_ways() {
    let server = start("");
    let port = server.http_port().to_string();
    let http = run(&["top", "-m", &port, "-o", "json", "-r", "2", "-d", "200ms"]).json();
    assert_eq!((&http["schema_version"], &http["server"]["server_name"]), (&1.into(), &"S1".into()));
    assert!(http["server"]["rates"]["in_msgs"].is_number(), "two samples bring rates");
    let system = run_as("sys", &server, &["top", "S1", "-o", "json"]).json();
    assert_eq!((&system["source"], &system["connections"][0]["account"]), (&"S1 over $SYS".into(), &"SYS".into()));
    assert!(system["server"]["rates"].is_null(), "one sample brings none");
}

#[test]
fn failures_have_their_exit_statuses() {
    let nobody = run(&["top", "-m", "1", "--once"]);
    assert_eq!(nobody.status, 6, "{nobody:?}");
    assert!(nobody.stderr.contains("hint: "), "{nobody:?}");
    let server = start("");
    let unknown = run_as("sys", &server, &["top", "S2", "--once", "--timeout", "1s"]);
    assert_eq!(unknown.status, 3, "{unknown:?}");
    for words in [&["top", "--sort", "nothing"][..], &["top", "--sort", "stop"], &["top", "--filter", "x>y"]] {
        assert_eq!(run(words).status, 2, "{words:?}");
    }
}

fn dashboard(server: &Server, more: &[&str]) -> Terminal {
    let port = server.http_port().to_string();
    let words = [&["top", "-s", "127.0.0.1", "-m", &port, "-d", "200ms"], more].concat();
    Terminal::start(&words)
}

#[test]
fn the_dashboard_lives_in_a_real_terminal() {
    let mut server = start("");
    let mut peer = server.open().expect("the server listens");
    peer.handshake(r#"{"user":"a","pass":"a","name":"worker","verbose":false}"#).expect("accepted");
    let mut terminal = dashboard(&server, &[]);
    terminal.wait_for(&["1 Overview", "┌ S1 ", "none found", "worker", "q quit"]);
    terminal.press("2");
    terminal.wait_for(&["NATS server version 2.", "sort: cid", "CID*"]);
    terminal.press("o");
    terminal.wait_for(&["sort by [cid]: _"]);
    terminal.press("subs\r");
    terminal.wait_for(&["sort: subs", "SUBS*"]);
    terminal.press("?");
    terminal.wait_for(&["Keys", "Esc close"]);
    terminal.press("x");
    terminal.wait_for(&["sort: subs"]);
    terminal.resize(20, 4);
    terminal.wait_for(&["terminal too small"]);
    terminal.resize(90, 24);
    terminal.wait_for(&["sort: subs", "worker"]);
    server.kill().expect("it runs");
    terminal.wait_for(&["!! cannot reach"]);
    server.restart().expect("it starts again");
    terminal.wait_for(&["the server restarted"]);
    terminal.press("q");
    assert_eq!(terminal.wait_for_end().code(), Some(0), "{}", terminal.screen());
    let left = terminal.screen();
    assert!(!left.contains("sort: subs"), "the screen before the start is back:\n{left}");
}

/// A server with one stream and one consumer that is behind.
fn jetstream() -> (Server, tempfile::TempDir) {
    let store = tempfile::tempdir().expect("a folder");
    let config = format!(
        r#"http: "127.0.0.1:@HTTP_PORT@"
jetstream {{ store_dir: {:?} }}
accounts {{ A {{ jetstream: enabled, users: [{{user: a, password: a}}] }}, SYS {{ users: [{{user: sys, password: sys}}] }} }}
system_account: SYS"#,
        store.path()
    );
    let server = Launch::new(Implementation::NatsServer).config(config).start().expect("the server starts");
    for words in [
        &["stream", "add", "ORDERS", "--subjects", "orders.*", "--defaults"][..],
        &["stream", "add", "EVENTS", "--subjects", "events.*", "--storage", "memory", "--defaults"],
        &["consumer", "add", "ORDERS", "worker", "--pull", "--defaults"],
        &["pub", "orders.new", "hello", "--count", "40", "--jetstream", "--quiet"],
    ] {
        let run = run_as("a", &server, words);
        assert_eq!(run.status, 0, "{words:?}: {run:?}");
    }
    (server, store)
}

#[test]
fn streams_and_consumers_are_seen_over_both_ways() {
    let (server, _store) = jetstream();
    let port = server.http_port().to_string();
    let text = run(&["top", "-m", &port, "--once", "--view", "streams", "--sort", "msgs"]);
    assert_eq!(text.status, 0, "{text:?}");
    let rows: Vec<&str> = text.stdout.lines().skip_while(|line| !line.starts_with("Streams Polled: 2")).collect();
    assert!(rows.get(2).is_some_and(|row| row.contains("ORDERS")), "{text:?}");
    let json = run_as("sys", &server, &["top", "S1", "--view", "consumers", "-o", "json", "-r", "2", "-d", "100ms"]);
    let consumer = &json.json()["jetstream"]["consumers"][0];
    assert_eq!((&consumer["name"], &consumer["num_pending"]), (&"worker".into(), &40.into()), "{json:?}");
    assert_eq!(consumer["rates"]["delivered"], 0.0, "{json:?}");
    let unknown = run(&["top", "-m", &port, "--once", "--view", "streams", "--sort", "pending"]);
    assert_eq!(unknown.status, 2, "{unknown:?}");
}

#[test]
fn the_login_of_flags_and_of_the_selected_context_is_used() {
    let (server, _store) = jetstream();
    let host = server.address().to_string();
    let with_flags = |password| run(&["top", "--once", "-s", &host, "--user", "sys", "--password", password]);
    with_flags("sys").fails(0, "Source: S1 over $SYS");
    with_flags("wrong").fails(7, "does not accept this user");

    let home = tempfile::tempdir().expect("a folder");
    let select = |user| {
        let words = ["context", "add", user, "-s", &host, "--user", user, "--password", user, "--select"];
        run_at(home.path(), &words).succeeds();
    };
    select("sys");
    assert_eq!(run_at(home.path(), &["top", "-o", "json"]).ok_json()["source"], "S1 over $SYS");
    Terminal::at_home(home.path(), &["top"], (80, 24)).wait_for(&["S1 over $SYS", "without the system account"]);
    select("a");
    Terminal::at_home(home.path(), &["top"], (80, 24)).wait_for(&["only the account A", "ORDERS"]);

    // With this subscriber, requests for the system account time out instead of finding no responder.
    let mut peer = server.open().expect("the server listens");
    peer.handshake(r#"{"user":"a","pass":"a","verbose":false}"#).expect("accepted");
    peer.send("SUB > 1\r\n").and_then(|()| peer.ping()).expect("subscribed");
    Terminal::at_home(home.path(), &["top", "--timeout", "3s"], (80, 24)).wait_for(&["only the account A", "ORDERS"]);
}

#[test]
fn the_dashboard_goes_from_a_stream_to_its_consumers() {
    let (server, _store) = jetstream();
    let mut terminal = dashboard(&server, &["--view", "streams"]);
    terminal.wait_for(&["Streams: 2", "EVENTS", "ORDERS", "STORED/S"]);
    terminal.press("o");
    terminal.press("msgs\r");
    terminal.wait_for(&["sort: msgs", "MSGS*"]);
    terminal.press("\r");
    terminal.wait_for(&["of A › ORDERS", "Consumers: 1", "worker", "40"]);
    let taken = run_as("a", &server, &["consumer", "next", "ORDERS", "worker", "--count", "10"]);
    assert_eq!(taken.status, 0, "{taken:?}");
    terminal.wait_for(&["worker", "30"]);
    terminal.press("i");
    terminal.wait_for(&["consumer worker", "ack floor 10"]);
    terminal.press("\x1b");
    terminal.wait_without("ack floor 10");
    terminal.press("\x1b");
    terminal.wait_for(&["Streams: 2", "sort: msgs"]);
    terminal.press("q");
    assert_eq!(terminal.wait_for_end().code(), Some(0), "{}", terminal.screen());
}

/// Starts a cluster with the stream `S`, whose consumer `C` takes one of its two messages.
fn cluster_with_consumer(implementation: Implementation) -> Cluster {
    let cluster = Cluster::launch(implementation, 3).start().expect("started");
    let leader = cluster.create_stream(&json!({"name": "S", "subjects": ["s.*"], "num_replicas": 3})).expect("created");
    let consumer =
        json!({"stream_name": "S", "config": {"durable_name": "C", "filter_subject": "s.b", "ack_policy": "explicit"}});
    cluster.api("CONSUMER.DURABLE.CREATE.S.C", &consumer).expect("created");
    for (subject, text) in [("s.a", "apple"), ("s.b", "berry")] {
        let published = run_as("app", cluster.server(leader), &["pub", "-J", subject, text]);
        assert_eq!(published.status, 0, "{published:?}");
    }
    cluster.wait_current("S").expect("replicated");
    cluster
}

fn dashboard_as(user: &str, cluster: &Cluster, more: &[&str]) -> Terminal {
    let url = format!("nats://{user}:{user}@{}", cluster.server(0).address());
    let terminal = Terminal::of_size(&[&["top", "-s", &url, "--view", "streams"], more].concat(), (80, 24));
    terminal.wait_for(&["Streams: 1"]);
    terminal
}

fn pauses_and_resumes(terminal: &mut Terminal, cluster: &Cluster) {
    let is_paused = || cluster.api("CONSUMER.INFO.S.C", &Value::Null).expect("it exists")["paused"] == true;
    terminal.press("4");
    terminal.wait_for(&["Consumers: 1"]);
    terminal.press("P2h\r");
    terminal.wait_for(&["Pause consumer APP > S > C for 2h"]);
    assert!(!is_paused());
    terminal.press("y");
    terminal.wait_for(&["Paused consumer"]);
    // A cluster of nats-server responds before the consumer's leader has the change.
    let becomes =
        |paused| support::retry("the change", || (is_paused() == paused).then_some(()).ok_or("not yet".into()));
    becomes(true).expect("it is paused");
    terminal.press("Ry");
    terminal.wait_for(&["Resumed consumer"]);
    becomes(false).expect("it runs");
}

#[test]
fn the_system_user_steers_and_only_the_accounts_user_reads_messages() {
    let mut cluster = cluster_with_consumer(Implementation::NatsRs);
    let mut system = dashboard_as("sys", &cluster, &[]);
    system.press("i");
    system.wait_for(&["LATENCY", "stored/s", "replica lag", "write latency"]);
    system.press("m");
    system.wait_for(&["needs a user of the account APP"]);
    pauses_and_resumes(&mut system, &cluster);
    system.press("3Ly");
    system.wait_for(&["now leads stream APP > S"]);
    system.press("a");
    system.wait_for(&[&format!(
        "APP > S: leader changed: {} leads",
        Cluster::name(cluster.stream_leader("S").expect("elected"))
    )]);
    system.press("5");
    system.wait_for(&["Servers: 3", "SYNC", "DELAY"]);

    let mut own = dashboard_as("app", &cluster, &["--read-only"]);
    own.press("mL");
    own.wait_for(&["only the account APP", "apple", "berry", "started with --read-only"]);

    // The dashboards are connected to the first server.
    let host = (0..100).find_map(|number| {
        let name = format!("ALONE{number}");
        cluster.create_stream(&json!({"name": name})).ok().filter(|host| *host != 0).map(|host| (name, host))
    });
    let (name, host) = host.expect("streams are spread");
    cluster.kill(host).expect("it runs");
    for terminal in [&mut system, &mut own] {
        terminal.press(&format!("33/{name}\r"));
        terminal.wait_for(&["shown: 1 ", "STATE", "  offline"]);
    }
}

#[test]
fn a_context_adds_the_messages_advisories_and_changes_of_its_account() {
    let cluster = cluster_with_consumer(Implementation::NatsServer);
    let folder = tempfile::tempdir().expect("a folder");
    let context = folder.path().join("app.json");
    std::fs::write(&context, json!({"url": format!("nats://{}", cluster.server(0).address())}).to_string())
        .expect("written");
    let mut terminal = dashboard_as("sys", &cluster, &["--contexts", context.to_str().expect("text")]);
    pauses_and_resumes(&mut terminal, &cluster);
    terminal.press("m");
    terminal.wait_for(&["berry"]);
    assert!(!terminal.screen().contains("apple"), "{}", terminal.screen());
    terminal.press("a");
    terminal.wait_for(&["APP > S > C: resumed"]);
}

#[test]
fn the_dashboard_ends_after_its_refreshes_and_on_a_signal() {
    let server = start("");
    let mut terminal = dashboard(&server, &["-r", "3"]);
    assert_eq!(terminal.wait_for_end().code(), Some(0), "{}", terminal.screen());
    let mut terminal = dashboard(&server, &[]);
    terminal.wait_for(&["1 Overview"]);
    terminal.terminate();
    assert_eq!(terminal.wait_for_end().signal(), Some(15), "{}", terminal.screen());
    let mut terminal = dashboard(&server, &[]);
    terminal.wait_for(&["1 Overview"]);
    terminal.press("\x03");
    assert_eq!(terminal.wait_for_end().signal(), Some(2), "{}", terminal.screen());
}

#[test]
fn health_exits_with_0_or_1_without_credentials() {
    let config = "http: \"127.0.0.1:@HTTP_PORT@\"\nauthorization { token: secret }";
    let server = Launch::new(Implementation::NatsRs).config(config).start().expect("started");
    let port = format!("http://127.0.0.1:{}", server.http_port());
    server.wait_for_log("Server is ready").expect("ready");
    for endpoint in [&[][..], &["/readyz"], &["healthz?js-enabled-only=1"]] {
        let healthy = run(&[&["health", "--http", &port, "--timeout", "60s"], endpoint].concat());
        assert_eq!((healthy.status, healthy.stdout.as_str()), (0, ""), "{healthy:?}");
    }
    let failed = run(&["health", "--http", &port, "--timeout", "60s", "nothing"]);
    assert!(failed.status == 1 && failed.stderr.contains("status 404"), "{failed:?}");
    // It accepts connections, and never responds.
    let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let port = format!("http://{}", silent.local_addr().expect("an address"));
    assert_eq!(run(&["health", "--http", &port, "--timeout", "100ms"]).status, 1);
}
