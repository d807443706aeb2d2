//! No text that a user controls leaves its place in JSON, in a table, on an `info` page or in a suggested command.
//!
//! `tests/suites/links/text.rs` has the same for protocol lines.

mod commands;

use std::process::Command;

use serde_json::{Value, json};
use support::{Client, Implementation, Launch, Server};

use crate::tools::run::tool::Tool;
use crate::tools::run::{Run, finish};

const CONFIG: &str = r#"
http: "127.0.0.1:@HTTP_PORT@"
jetstream { store_dir: "@DIR@/store", domain: 'a"b' }
accounts {
  A { jetstream: enabled, users: [{user: a, password: a}] }
  SYS { users: [{user: sys, password: sys}] }
}
system_account: SYS
"#;

/// Names of streams and consumers that both servers accept.
const NAMES: [&str; 4] = ["--help", "--account", "a\"b'$(exit);#", "a\u{1b}[2J\u{202e}\u{2028}\u{85}'LEAK"];

/// Descriptions, metadata, and the names of clients and objects can be any text.
const TEXT: &str = "a\nLEAK\rLEAK\t\"\\\u{1b}[2J\u{202e}\u{2066}\u{61c}\u{2029}";

fn start() -> (Server, Client) {
    let server = Launch::new(Implementation::NatsRs).config(CONFIG).start().unwrap();
    let login = format!(r#","user":"a","pass":"a","name":{0},"lang":{0},"version":{0}"#, json!(TEXT));
    let client = Client::connect_with(server.address(), &login).unwrap();
    (server, client)
}

fn tool(server: &Server, user: &str) -> Tool {
    Tool::with_url(&format!("nats://{user}:{user}@{}", server.address()))
}

fn subject(index: usize) -> String {
    format!("{index}.\"\u{202e}")
}

/// Creates a stream with a message, and a paused consumer, for each name.
fn fill(client: &mut Client) {
    let metadata = json!({TEXT: TEXT});
    for (index, name) in NAMES.into_iter().enumerate() {
        let stream = json!({
            "name": name, "subjects": [subject(index)], "description": TEXT, "metadata": metadata, "allow_atomic": true
        });
        client.expect_api(&format!("STREAM.CREATE.{name}"), &stream);
        client.ask(&subject(index), b"").unwrap();
        let config = json!({
            "durable_name": name, "description": TEXT, "metadata": metadata, "pause_until": "2200-01-01T00:00:00Z"
        });
        client.expect_api(&format!("CONSUMER.CREATE.{name}.{name}"), &json!({"stream_name": name, "config": config}));
    }
}

/// Runs a suggested command as a user who pastes it would.
fn paste(tool: &Tool, line: &str) -> Run {
    let program = tool.command("", &[]);
    let mut shell = Command::new("bash");
    shell.env_clear().envs(program.get_envs().filter_map(|(name, value)| Some((name, value?))));
    shell.arg("-c").arg(line.replacen("nats-rs", "\"$0\"", 1)).arg(program.get_program());
    shell.stdin(std::process::Stdio::null()).stdout(std::process::Stdio::piped()).stderr(std::process::Stdio::piped());
    finish(shell)
}

#[test]
fn acknowledgements_advisories_and_reports_are_json() {
    let (server, mut client) = start();
    client.subscribe("$JS.EVENT.>").unwrap();
    fill(&mut client);
    let batch = [("Nats-Batch-Id", "\"\\"), ("Nats-Batch-Sequence", "1"), ("Nats-Batch-Commit", "1")];
    let (id, wrong) = ([("Nats-Msg-Id", "\"")], [("Nats-Expected-Last-Msg-Id", "\\")]);
    for (index, name) in NAMES.into_iter().enumerate() {
        for headers in [&id[..], &id, &wrong, &batch] {
            let response = client.request(&subject(index), headers, b"").unwrap();
            let ack: Value = serde_json::from_slice(&response.payload).unwrap_or_else(|_| panic!("{response:?}"));
            assert!(ack["stream"] == name && (ack["domain"] == "a\"b" || headers == wrong), "{ack}");
        }
    }
    let advisories = client.take_unread().unwrap();
    assert!(advisories.len() >= NAMES.len());
    for advisory in advisories {
        assert!(serde_json::from_slice::<Value>(&advisory.payload).is_ok(), "{advisory:?}");
    }
    for path in ["/varz", "/connz?subs=detail&auth=1", "/subsz?subs=1", "/jsz?consumers=1&config=1", "/accountz?acc=A"]
    {
        let report = server.monitor(path).unwrap().text();
        assert!(serde_json::from_str::<Value>(&report).is_ok(), "{path}: {report}");
    }
}

#[test]
fn suggested_commands_take_no_name_for_a_flag_or_for_shell_syntax() {
    let (server, mut client) = start();
    fill(&mut client);
    let (user, operator) = (tool(&server, "a"), tool(&server, "sys"));
    let report = operator.run("doctor --all --interval 1ms", &[]).stdout;
    let commands = report.lines().filter_map(|line| line.trim().strip_prefix("Next:"));
    let mut explained = Vec::new();
    for command in commands.filter(|command| command.contains("consumer why")) {
        let command = command.replacen("consumer why", "consumer info -o json", 1);
        let info = paste(&operator, &command).ok_json();
        assert_eq!(info["name"], info["stream_name"], "{command}");
        explained.push(info["name"].clone());
    }
    assert!(NAMES.iter().all(|name| explained.contains(&json!(name))), "{report}");

    user.run("kv add -- --help", &[]).succeeds();
    user.run("kv put -- --help present 1", &[]).succeeds();
    let error = user.run("kv get -- --help missing", &[]).stderr;
    let command = error.lines().find_map(|line| line.strip_prefix("hint: list the keys:")).expect(&error);
    assert!(paste(&user, command).succeeds().contains("present"), "{command}");
}
