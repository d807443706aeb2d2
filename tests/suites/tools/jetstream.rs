//! `nats-rs stream`, `consumer` and `account` against the reference server with JetStream.

use std::os::unix::process::ExitStatusExt;

use serde_json::{Value, json};

use crate::tools::run::jetstream::JetStream;
use crate::tools::run::{program, run_as, start};
use crate::tools::terminal::Terminal;

#[test]
fn streams_are_made_changed_looked_into_and_deleted() {
    let js = JetStream::start();
    let made = js.json(&["stream", "add", "ORDERS", "--subjects", "orders.>", "--max-msgs", "100"]);
    assert_eq!((&made["config"]["name"], &made["config"]["max_msgs"]), (&json!("ORDERS"), &json!(100)));
    js.publish("orders.new", "n{{Count}}", "5");
    js.publish("orders.old", "o{{Count}}", "2");
    let state = js.json(&["stream", "state", "ORDERS"]);
    assert_eq!((&state["messages"], &state["num_subjects"]), (&json!(7), &json!(2)));
    let subjects = js.json(&["stream", "subjects", "ORDERS"]);
    assert_eq!(subjects[0], json!({"subject": "orders.new", "messages": 5}));
    let message = js.json(&["stream", "get", "ORDERS", "--last-for", "orders.old"]);
    assert_eq!((&message["seq"], &message["data"]), (&json!(7), &json!("o2")));
    let old = js.json(&["stream", "cat", "ORDERS", "--subject", "orders.old"]);
    assert_eq!((old.as_array().map(Vec::len), &old[0]["seq"]), (Some(2), &json!(6)));
    assert_eq!(js.json(&["stream", "view", "ORDERS", "3"]).as_array().map(Vec::len), Some(3));
    assert_eq!(js.json(&["stream", "gaps", "ORDERS"]), json!([]));
    js.json(&["stream", "rmm", "ORDERS", "3", "--yes"]);
    assert_eq!(js.json(&["stream", "gaps", "ORDERS"]), json!([{"first": 3, "last": 3}]));

    let dry = js.run(&["stream", "edit", "ORDERS", "--max-msgs", "50", "--dry-run", "-o", "json"]);
    assert_eq!((dry.status, &dry.json()[0]), (4, &json!({"setting": "max_msgs", "old": 100, "new": 50})), "{dry:?}");
    let edited = js.json(&["stream", "edit", "ORDERS", "--max-msgs", "50", "--yes"]);
    assert_eq!(edited["config"]["max_msgs"], 50);
    assert_eq!(js.json(&["stream", "copy", "ORDERS", "COPY", "--subjects", "copy"])["config"]["max_msgs"], 50);
    assert_eq!(js.json(&["stream", "ls", "--names"]).as_array().map(Vec::len), Some(2));
    assert_eq!(js.json(&["stream", "find", "--empty", "--names"]), json!(["COPY"]));
    assert_eq!(js.run(&["stream", "find", "--mirrored"]).status, 3);
    assert_eq!(js.json(&["stream", "report"])[0]["config"]["name"], "ORDERS");

    let purge = js.json(&["stream", "purge", "ORDERS", "--subject", "orders.new", "--keep", "1", "--dry-run"]);
    assert_eq!((&purge["dry_run"], &purge["purged"]), (&json!(true), &json!(3)));
    let purge = js.json(&["stream", "purge", "ORDERS", "--subject", "orders.new", "--keep", "1", "--force"]);
    assert_eq!((&purge["dry_run"], &purge["purged"]), (&json!(false), &json!(3)));
    js.json(&["stream", "seal", "COPY", "--yes"]);
    assert_eq!(js.json(&["stream", "info", "COPY"])["config"]["sealed"], true);
    assert_eq!(js.json(&["account", "info"])["streams"], 2);
    assert_eq!(js.run(&["stream", "rm", "ORDERS"]).status, 8);
    assert_eq!(js.json(&["stream", "rm", "ORDERS", "--dry-run"])["dry_run"], true);
    assert_eq!(js.json(&["stream", "rm", "ORDERS", "--yes"])["messages"], 3);
    let gone = js.run(&["stream", "info", "ORDERS", "-o", "json"]);
    let error: serde_json::Value = serde_json::from_str(&gone.stderr).expect("an error object");
    assert_eq!((gone.status, &error["error"]["err_code"]), (3, &json!(10059)));
}

#[test]
fn consumers_are_made_read_paused_reset_and_deleted() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s.>"]);
    js.publish("s.a", "{{Count}}", "5");
    let made = js.json(&["consumer", "add", "S", "C", "--filter", "s.a", "--wait", "30s"]);
    assert_eq!((&made["num_pending"], &made["config"]["durable_name"]), (&json!(5), &json!("C")));
    let taken = js.json(&["consumer", "next", "S", "C", "--count", "2"]);
    assert_eq!((&taken[1]["data"], &taken[1]["pending"]), (&json!("2"), &json!(3)));
    let kept = js.json(&["consumer", "next", "S", "C", "--no-ack"]);
    assert_eq!(kept[0]["stream_seq"], 3);
    let info = js.json(&["consumer", "info", "S", "C"]);
    assert_eq!((&info["ack_floor"]["stream_seq"], &info["num_ack_pending"]), (&json!(2), &json!(1)));
    assert_eq!(js.json(&["consumer", "report", "S"])[0]["num_pending"], 2);
    assert_eq!(js.json(&["consumer", "ls", "S", "--names"]), json!(["C"]));
    assert_eq!(js.json(&["consumer", "find", "S", "--pending", "1"])[0]["name"], "C");
    assert_eq!(js.run(&["consumer", "find", "S", "--push"]).status, 3);
    let dry = js.run(&["consumer", "edit", "S", "C", "--max-deliver", "7", "--dry-run", "-o", "json"]);
    assert_eq!((dry.status, &dry.json()[0]["setting"]), (4, &json!("max_deliver")), "{dry:?}");
    assert_eq!(js.json(&["consumer", "edit", "S", "C", "--max-deliver", "7", "--yes"])["config"]["max_deliver"], 7);
    assert_eq!(js.json(&["consumer", "copy", "S", "C", "D"])["config"]["max_deliver"], 7);
    js.json(&["consumer", "pause", "S", "C", "1h", "--yes"]);
    assert_eq!(js.json(&["consumer", "info", "S", "C"])["paused"], true);
    js.json(&["consumer", "resume", "S", "C", "--yes"]);
    assert_eq!(js.json(&["consumer", "info", "S", "C"]).get("paused"), None);
    assert_eq!(js.json(&["consumer", "reset", "S", "C", "--sequence", "1", "--yes"])["reset_seq"], 1);
    assert_eq!(js.json(&["consumer", "next", "S", "C"])[0]["stream_seq"], 1);
    let none = js.run(&["consumer", "next", "S", "none", "--wait", "200ms"]);
    assert_eq!(none.status, 3, "{none:?}");
    assert_eq!(js.json(&["consumer", "rm", "S", "C", "--yes"])["consumer"], "C");
}

#[test]
fn a_pull_that_reaches_no_jetstream_does_not_report_a_missing_consumer() {
    let pull = run_as("a", &start(""), &["consumer", "next", "S", "C"]);
    assert_eq!(pull.status, 5, "{pull:?}");
}

#[test]
fn messages_are_acknowledged_as_they_are_printed() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s"]);
    js.publish("s", "{{Count}}", "4");
    js.json(&["consumer", "add", "S", "C", "--wait", "1s"]);
    let back = js.run(&["consumer", "next", "S", "C", "--count", "2", "--nak", "--raw"]);
    assert_eq!((back.status, back.stdout.as_str()), (0, "1\n2\n"), "{back:?}");
    // Longer than the consumer waits for acknowledgements.
    let taken = js.run(&["consumer", "next", "S", "C", "--count", "9", "--wait", "1500ms", "--raw"]);
    let mut bodies: Vec<&str> = taken.stdout.lines().collect();
    bodies.sort_unstable();
    assert_eq!((taken.status, bodies), (6, vec!["1", "2", "3", "4"]), "{taken:?}");
}

#[test]
fn a_signal_at_a_question_ends_the_program_and_changes_nothing() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S"]);
    let url = format!("nats://{}", js.server.address());
    let ask = || {
        let terminal = Terminal::start(&["stream", "rm", "S", "-s", &url, "--user", "a", "--password", "a"]);
        terminal.wait_for(&["[y/N]"]);
        terminal
    };
    let mut terminal = ask();
    terminal.press("\x03y\r");
    assert_eq!(terminal.wait_for_end().signal(), Some(2), "{}", terminal.screen());
    let mut terminal = ask();
    terminal.terminate();
    assert_eq!(terminal.wait_for_end().signal(), Some(15), "{}", terminal.screen());
    assert_eq!(js.json(&["stream", "ls", "--names"]), json!(["S"]));
    let mut terminal = ask();
    terminal.press("y\r");
    assert_eq!(terminal.wait_for_end().code(), Some(0), "{}", terminal.screen());
    assert_eq!(js.json(&["stream", "ls", "--names"]), json!([]));
}

#[test]
fn typed_messages_end_with_ctrl_c() {
    let js = JetStream::start();
    js.json(&["stream", "add", "FROM", "--subjects", "s"]);
    js.publish("s", "typed", "1");
    let line = js.run(&["stream", "export", "FROM"]).stdout;
    js.json(&["stream", "rm", "FROM", "--yes"]);
    js.json(&["stream", "add", "S", "--subjects", "s"]);
    let url = format!("nats://{}", js.server.address());
    let mut terminal = Terminal::start(&["stream", "import", "S", "-s", &url, "--user", "a", "--password", "a"]);
    terminal.press(&line);
    let stored = || Ok((js.json(&["stream", "state", "S"])["messages"] == 1).then_some(()));
    support::wait_until("the typed message", std::time::Duration::from_secs(15), stored).expect("it is stored at once");
    terminal.press("\x03");
    assert_eq!(terminal.wait_for_end().signal(), Some(2), "{}", terminal.screen());
}

#[test]
fn mistakes_say_what_to_do() {
    let js = JetStream::start();
    assert_eq!(js.run(&["stream", "info", "a.b"]).status, 2);
    let none = run_as("b", &js.server, &["stream", "ls"]);
    assert!(matches!(none.status, 5 | 1) && none.stderr.contains("hint: "), "{none:?}");
    let bad = js.run(&["stream", "add", "X", "--validate", "--max-msgs-per-subject", "1", "--discard-per-subject"]);
    assert_eq!(bad.status, 4, "{bad:?}");
    let good = js.run(&["stream", "add", "X", "--validate", "-o", "json"]);
    assert_eq!((good.status, &good.json()["subjects"]), (0, &json!(["X"])), "{good:?}");
    let explained = js.json(&["errors", "explain", "10059"]);
    assert_eq!((&explained[0]["number"], &explained[0]["text"]), (&json!(10059), &json!("stream not found")));
}

#[test]
fn subscribers_get_what_a_stream_holds() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s.>"]);
    js.publish("s.a", "a{{Count}}", "3");
    js.publish("s.b", "b{{Count}}", "2");
    let told = |line: &str| -> Vec<String> {
        let run = js.run(&line.split(' ').chain(["--raw"]).collect::<Vec<_>>());
        assert_eq!(run.status, 0, "{line}: {run:?}");
        run.stdout.lines().map(str::to_owned).collect()
    };
    assert_eq!(told("sub --stream S -T"), ["a1", "a2", "a3", "b1", "b2"]);
    assert_eq!(told("sub s.a --all -T"), ["a1", "a2", "a3"]);
    assert_eq!(told("sub s.> --last-per-subject -T"), ["a3", "b2"]);
    assert_eq!(told("sub s.> --start-sequence 4 --count 1"), ["b1"]);
    assert_eq!(told("sub s.> --last -T"), ["b2"]);
    assert_eq!(told("sub s.> --new -T"), Vec::<String>::new());
    assert_eq!(told("sub s.a --direct -T"), ["a1", "a2", "a3"]);
    assert_eq!(told("sub s.> --direct --last-per-subject -T"), ["a3", "b2"]);
    assert_eq!(told("sub s.a --direct --last -T"), ["a3"]);
    assert_eq!(told("sub s.> --direct --new -T"), Vec::<String>::new());
    assert_eq!(told("stream cat S --subject s.b --subject s.a --from 3 --to 4"), ["a3", "b1"]);
    assert_eq!(told("sub --stream S --durable C --count 2"), ["a1", "a2"]);
    assert_eq!(told("sub --stream S --durable C -T"), ["a3", "b1", "b2"]);
    assert_eq!(js.json(&["consumer", "info", "S", "C"])["ack_floor"]["stream_seq"], 5);
    let one = js.json(&["sub", "s.>", "--last", "-T"]);
    assert_eq!((&one[0]["stored"]["stream"], &one[0]["stored"]["seq"]), (&json!("S"), &json!(5)));

    js.json(&["stream", "add", "W", "--subjects", "w", "--retention", "work"]);
    js.publish("w", "{{Count}}", "2");
    assert_eq!(told("sub w --all -T"), ["1", "2"]);
    assert_eq!(js.json(&["stream", "state", "W"])["messages"], 2);
    assert_eq!(js.json(&["consumer", "ls", "S", "--names"]), json!(["C"]));
    assert_eq!(js.run(&["sub", "nowhere", "--all"]).status, 3);
    assert_eq!(js.run(&["sub", "w", "--all", "--new"]).status, 2);
    assert_eq!(js.run(&["sub", "w", "--all", "--queue", "q"]).status, 2);
}

#[test]
fn conditions_choose_streams_and_consumers() {
    let js = JetStream::start();
    js.json(&["stream", "add", "FULL", "--subjects", "full.*", "--max-age", "1h"]);
    js.json(&["stream", "add", "EMPTY", "--subjects", "empty"]);
    js.publish("full.a", "x", "12");
    let streams = |verb: &str, condition: &str| js.json(&["stream", verb, "--names", "--expression", condition]);
    assert_eq!(streams("ls", "state.messages > 10"), json!(["FULL"]));
    assert_eq!(streams("ls", "Info.State.Msgs == 0 and config.max_age == 0"), json!(["EMPTY"]));
    assert_eq!(streams("find", r#""full.*" in config.subjects && config.max_age == duration("1h")"#), json!(["FULL"]));
    let report = js.json(&["stream", "report", "--leaders", "--expression", "state.messages < 10"]);
    assert_eq!((report.as_array().map(Vec::len), &report[0]["config"]["name"]), (Some(1), &json!("EMPTY")));
    assert_eq!(js.run(&["stream", "find", "--expression", "state.messages > 100"]).status, 3);
    let wrong = js.run(&["stream", "find", "--expression", "stat.messages > 100"]);
    assert!(wrong.status == 2 && wrong.stderr.contains("unknown name stat"), "{wrong:?}");
    let wrong = js.run(&["stream", "find", "--expression", "state.messages >"]);
    assert!(wrong.status == 2 && wrong.stderr.contains("missing value"), "{wrong:?}");
    js.json(&["consumer", "add", "FULL", "C"]);
    js.json(&["consumer", "add", "FULL", "D", "--deliver", "new"]);
    js.json(&["consumer", "add", "EMPTY", "C"]);
    assert_eq!(js.json(&["consumer", "ls", "--names"]), json!(["EMPTY > C", "FULL > C", "FULL > D"]));
    let behind = ["consumer", "ls", "FULL", "--names", "--expression", "state.num_pending > 5"];
    assert_eq!(js.json(&behind), json!(["C"]));
    js.json(&["stream", "add", "ALL", "--source", "FULL", "--source", "EMPTY"]);
    let graph = js.run(&["stream", "report", "--dot", "-"]);
    assert!(graph.stdout.contains(r#""EMPTY" -> "ALL" [label=source];"#), "{graph:?}");
}

#[test]
fn configurations_are_changed_in_an_editor() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s"]);
    js.json(&["consumer", "add", "S", "C"]);
    js.json(&["kv", "add", "B"]);
    js.json(&["object", "add", "O"]);
    let url = format!("nats://{}", js.server.address());
    let edit = |line: &str, editor: &str| {
        let home = tempfile::tempdir().expect("a folder");
        let login = ["-s", &url, "--user", "a", "--password", "a", "-o", "json"];
        let words = line.split(' ').chain(login);
        let output = program(home.path()).args(words).env("EDITOR", editor).output().expect("the program was built");
        let text = String::from_utf8(output.stdout).expect("text");
        (output.status.code(), serde_json::from_str::<Value>(&text).unwrap_or_default())
    };
    let described = r#"sed -i 's/^{$/{"description": "by hand",/'"#;
    let (status, stream) = edit("stream edit S -i -f", described);
    assert_eq!((status, &stream["config"]["description"]), (Some(0), &json!("by hand")), "{stream}");
    assert_eq!(edit("consumer edit S C -i --yes", described).1["config"]["description"], "by hand");
    assert_eq!(edit("kv edit B -i", described).1["stream"]["config"]["description"], "by hand");
    assert_eq!(edit("object edit O -i", described).1["stream"]["config"]["description"], "by hand");
    assert_eq!(edit("stream edit S -i --dry-run", "true"), (Some(0), json!([])));
    assert_eq!(edit("stream edit S -i -f", "sed -i 's/max_msgs/max_mgs/'").0, Some(2));
    assert_eq!(edit("stream edit S -i -f", "false").0, Some(1));
    assert_eq!(edit("stream edit S -i -f", "").0, Some(1));
}

#[test]
fn a_server_without_a_cluster_says_that_it_has_none() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s"]);
    for words in [["stream", "cluster", "step-down", "S", "-f"], ["s", "c", "peer-remove", "S", "other"]] {
        let run = js.run(&[&words[..], &["--yes"]].concat());
        assert!(run.status != 0 && run.stderr.contains("clustering"), "{run:?}");
    }
}

#[test]
fn files_that_are_not_there_are_not_found_whichever_command_names_them() {
    let js = JetStream::start();
    js.json(&["stream", "add", "S", "--subjects", "s"]);
    js.json(&["consumer", "add", "S", "C"]);
    js.json(&["kv", "add", "B"]);
    js.json(&["object", "add", "O"]);
    for command in [
        "stream add T --config",
        "stream edit S --yes --config",
        "stream import S",
        "stream restore",
        "consumer add S D --config",
        "consumer edit S C --yes --config",
        "kv import B",
        "object put O",
        "object import O",
        "account restore",
        "backup restore",
        "apply -f",
        "diff -f",
        "config fmt",
        "config diff /dev/null",
        "schema validate io.nats.jetstream.api.v1.stream_create_request",
        "bench pub s --msgs 1 --payload",
    ] {
        let words: Vec<&str> = command.split(' ').chain(["/nowhere/at/all"]).collect();
        let ended = js.run(&words);
        assert!(ended.status == 3 && ended.stderr.contains("/nowhere/at/all"), "{command}: {ended:?}");
    }
}
