//! What the program asks for at a terminal, and never asks scripts.

use serde_json::json;

use crate::tools::run::jetstream::JetStream;
use crate::tools::run::program;
use crate::tools::terminal::Terminal;

/// Answers questions: each is waited for.
fn answer(terminal: &mut Terminal, dialog: &[(&str, &str)]) {
    for (question, answer) in dialog {
        terminal.wait_for(&[question]);
        terminal.press(&format!("{answer}\r"));
    }
}

#[test]
fn names_that_are_left_out_are_chosen_from_a_list() {
    let js = JetStream::start();
    js.json(&["stream", "add", "EVENTS", "--subjects", "e"]);
    js.json(&["stream", "add", "ORDERS", "--subjects", "o"]);
    js.json(&["kv", "add", "SETTINGS"]);
    js.json(&["consumer", "add", "ORDERS", "billing"]);
    js.json(&["consumer", "add", "ORDERS", "shipping"]);

    let mut terminal = js.at_terminal(&["stream", "info"]);
    terminal.wait_for(&["1  EVENTS", "2  ORDERS", "Which stream?"]);
    assert!(!terminal.screen().contains("KV_"), "{}", terminal.screen());
    terminal.press("2\r");
    terminal.wait_for(&["Stream ORDERS, created"]);
    assert!(terminal.wait_for_end().success());

    let mut terminal = js.at_terminal(&["consumer", "rm", "--force"]);
    answer(
        &mut terminal,
        &[("Which stream?", "order"), ("2  shipping", "nobody"), ("no consumer \"nobody\"", "billing")],
    );
    assert!(terminal.wait_for_end().success(), "{}", terminal.screen());
    assert_eq!(js.json(&["consumer", "ls", "ORDERS", "--names"]), json!(["shipping"]));

    let mut terminal = js.at_terminal(&["kv", "info"]);
    answer(&mut terminal, &[("1  SETTINGS", "1")]);
    assert!(terminal.wait_for_end().success(), "{}", terminal.screen());

    let script = js.run(&["stream", "info"]);
    assert!(script.status == 2 && script.stderr.contains("<NAME>"), "{script:?}");
    let forbidden = js.at_terminal(&["stream", "info", "--no-input"]).wait_for_end();
    assert_eq!(forbidden.code(), Some(2));
}

#[test]
fn a_person_gets_one_line_for_a_change_and_no_details_of_the_server() {
    let js = JetStream::start();
    let screen = |line: &str| {
        let mut terminal = js.at_terminal(&line.split(' ').collect::<Vec<_>>());
        assert!(terminal.wait_for_end().success(), "{}", terminal.screen());
        terminal.screen().trim_end().to_owned()
    };
    for (line, expected) in [
        ("stream add S --subjects s --metadata a=b", "Created the stream S: subjects s, file storage, 1 replica"),
        ("stream edit S --max-age 7d --yes", "Changed the stream S: max_age: not set → 7d"),
        ("consumer add S C --pull", "Created the consumer S > C: pull, ack explicit, 0 messages waiting"),
        ("kv add B --ttl 1h", "Created the bucket B: history 1, file storage, 1 replica, max age 1h"),
    ] {
        assert_eq!(screen(line), expected);
    }
    let has_fraction = |text: &str| text.split_whitespace().any(|word| word.ends_with('Z') && word.contains('.'));
    let seen = screen("stream info S");
    assert!(seen.contains("Metadata: a=b") && !seen.contains("_nats.") && !has_fraction(&seen), "{seen}");
    let piped = js.run(&["stream", "add", "T"]).stdout;
    assert!(piped.contains("Duplicate Window") && has_fraction(&piped), "{piped}");
}

#[test]
fn a_chosen_name_does_not_become_a_flag() {
    let js = JetStream::start();
    js.run(&["req", "$JS.API.STREAM.CREATE.--help", r#"{"name":"--help"}"#]).succeeds();
    let mut terminal = js.at_terminal(&["stream", "info"]);
    answer(&mut terminal, &[("1  --help", "1")]);
    terminal.wait_for(&["Stream --help, created"]);
    assert!(terminal.wait_for_end().success(), "{}", terminal.screen());
}

#[test]
fn new_streams_and_consumers_are_asked_for_what_they_need() {
    let js = JetStream::start();
    let mut terminal = js.at_terminal(&["stream", "add"]);
    let dialog = [
        ("Name of the stream", "ORDERS"),
        ("Subjects to store", "orders.>"),
        ("Storage: file or memory [file]", "disk"),
        ("invalid value 'disk'", "memory"),
        ("Retention", ""),
        ("number of messages [unlimited]", ""),
        ("Maximum size", ""),
        ("Maximum message age", "7d"),
    ];
    answer(&mut terminal, &dialog);
    assert!(terminal.wait_for_end().success(), "{}", terminal.screen());
    let config = js.json(&["stream", "info", "ORDERS"])["config"].clone();
    assert_eq!((&config["subjects"], &config["storage"]), (&json!(["orders.>"]), &json!("memory")));
    assert_eq!((&config["max_age"], &config["max_msgs"]), (&json!(604_800_000_000_000_u64), &json!(-1)));

    let mut terminal = js.at_terminal(&["consumer", "add", "ORDERS"]);
    let dialog = [
        ("it disappears when unused", "billing"),
        ("Only messages", "orders.paid"),
        ("Start with", ""),
        ("Acknowledgements", ""),
        ("number of deliveries", "5"),
        ("Order by key", ""),
        ("Dead letters", ""),
    ];
    answer(&mut terminal, &dialog);
    assert!(terminal.wait_for_end().success(), "{}", terminal.screen());
    let config = js.json(&["consumer", "info", "ORDERS", "billing"])["config"].clone();
    assert_eq!((&config["filter_subject"], &config["max_deliver"]), (&json!("orders.paid"), &json!(5)));
    assert_eq!((&config["ack_policy"], &config["deliver_policy"]), (&json!("explicit"), &json!("all")));

    let script = js.run(&["stream", "add", "PLAIN"]);
    assert_eq!(script.status, 0, "scripts get the defaults: {script:?}");
    let unnamed = js.run(&["consumer", "add", "ORDERS"]);
    assert!(unnamed.stderr.contains("disappears after 5s without use"), "{unnamed:?}");
}

#[test]
fn a_stream_for_dead_letters_is_offered() {
    let js = JetStream::start_ours();
    js.json(&["stream", "add", "S", "--subjects", "s.>"]);
    let mut terminal = js.at_terminal(&["consumer", "add", "S", "C"]);
    let skipped = ["Only messages", "Start with", "Acknowledgements", "number of deliveries"].map(|it| (it, ""));
    answer(&mut terminal, &skipped);
    answer(&mut terminal, &[("Order by key", "2"), ("Dead letters (", "term"), ("Create the stream", "n")]);
    terminal.wait_for(&["hint: create one"]);
    assert!(terminal.wait_for_end().success(), "{}", terminal.screen());
    assert_eq!(js.json(&["consumer", "info", "S", "C"])["nats_rs"]["active"], json!(["order_by", "dead_letter"]));
    assert_eq!(js.json(&["stream", "ls", "--names"]), json!(["S"]));

    let mut terminal = js.at_terminal(&["consumer", "copy", "S", "C", "D"]);
    answer(&mut terminal, &[("Create the stream", "y")]);
    assert!(terminal.wait_for_end().success(), "{}", terminal.screen());
    assert_eq!(js.json(&["stream", "info", "DLQ_S_D"])["config"]["subjects"], json!(["$DLQ.S.D.*"]));
}

#[test]
fn a_new_context_asks_for_server_and_login_and_hides_the_password() {
    let home = tempfile::tempdir().expect("a folder");
    let mut terminal = Terminal::at_home(home.path(), &["context", "add"], (80, 40));
    let dialog = [
        ("Name of the context", "east"),
        ("Server URLs, separated by commas [nats://127.0.0.1:4222]", "nats://east.example:4222"),
        ("User [none]", "joe"),
        ("Password:", "hunter2"),
        ("Use it by default?", "y"),
    ];
    answer(&mut terminal, &dialog);
    assert!(terminal.wait_for_end().success(), "{}", terminal.screen());
    assert!(!terminal.screen().contains("hunter2"), "{}", terminal.screen());
    let text = std::fs::read_to_string(home.path().join("nats/context/east.json")).expect("saved");
    let saved: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    assert_eq!((&saved["url"], &saved["user"]), (&json!("nats://east.example:4222"), &json!("joe")));
    assert_eq!(saved["password"], "hunter2");
    let selected = program(home.path()).args(["context", "info", "-o", "json"]).output().expect("it runs");
    assert!(String::from_utf8_lossy(&selected.stdout).contains("\"name\": \"east\""), "{selected:?}");
}

#[test]
fn a_manual_page_is_shown_rendered() {
    let terminal = Terminal::of_size(&["man", "stream", "rm"], (80, 40));
    terminal.wait_for(&["Delete a stream with its messages and consumers"]);
    assert!(!terminal.screen().contains(".SH"), "{}", terminal.screen());
}

#[test]
fn shells_complete_streams_and_consumers() {
    let js = JetStream::start();
    js.json(&["stream", "add", "EVENTS", "--subjects", "e"]);
    js.json(&["stream", "add", "ORDERS", "--subjects", "o"]);
    js.json(&["consumer", "add", "ORDERS", "billing"]);
    let home = tempfile::tempdir().expect("a folder");
    let complete = |words: &[&str]| {
        let mut command = program(home.path());
        command.env("NATS_URL", format!("nats://a:a@{}", js.server.address())).env("NATS_RS_COMPLETE", "bash");
        command.env("_CLAP_COMPLETE_INDEX", words.len().to_string()).args(["--", "nats-rs"]).args(words);
        String::from_utf8(command.output().expect("it runs").stdout).expect("text")
    };
    assert_eq!(complete(&["stream", "purge", "O"]), "ORDERS");
    assert!(complete(&["stream", "info", ""]).starts_with("EVENTS\nORDERS"));
    assert_eq!(complete(&["consumer", "next", "ORDERS", "b"]), "billing");
}

#[test]
fn long_names_are_not_broken_at_80_columns() {
    let terminal = Terminal::of_size(&["schema", "search", "response"], (80, 200));
    terminal.wait_for(&["io.nats.jetstream.api.v1.account_info_response"]);
}

#[test]
fn a_suggested_command_asks_for_the_password_that_was_typed() {
    let server = crate::tools::run::start("");
    let url = server.address().to_string();
    let words = ["doctor", "--expect", "2", "--interval", "0", "-s", &url, "--user", "sys", "--password", "sys"];
    let next = ["server", "ls", "--server", &url, "--user", "sys", "--password", "ask://"];
    Terminal::of_size(&words, (160, 40)).wait_for(&[&format!("Next: nats-rs {}", next.join(" "))]);
    let mut terminal = Terminal::of_size(&next, (160, 40));
    answer(&mut terminal, &[("Password:", "sys")]);
    assert!(terminal.wait_for_end().success(), "{}", terminal.screen());
}

#[test]
fn offline_tools_show_a_person_whole_seconds() {
    let js = JetStream::start_ours();
    js.json(&["stream", "add", "S", "--subjects", "s"]);
    js.run(&["pub", "-J", "s", "body"]).succeeds();
    let folder = tempfile::tempdir().expect("a folder");
    let backup = folder.path().join("backup").display().to_string();
    js.json(&["backup", "create", "S", &backup]);
    let mut terminal = Terminal::start(&["backup", "cat", &backup]);
    assert!(terminal.wait_for_end().success());
    let screen = terminal.screen();
    assert!(screen.contains("Z s") && !screen.contains('.'), "{screen}");
}
