//! Reloads that take JetStream from accounts, give it back, or switch it off and on: on our server as on Go's.

use std::time::Duration;

use rustix::process::Signal;
use serde_json::{Value, json};
use support::{Client, Implementation, Launch, Server, wait_until};

const PATIENCE: Duration = Duration::from_secs(30);

fn config(server: &str, of_account: &str) -> String {
    format!(
        "server_name: s\n jetstream {{ {server} store_dir: \"@DIR@/js\", max_mem: 10M, max_file: 10M }}
        accounts {{
          A {{ jetstream: {of_account}, users: [{{user: a, password: a}}] }}
          B {{ jetstream: enabled, users: [{{user: b, password: b}}] }}
        }}\n no_auth_user: a\n"
    )
}

fn ask(server: &Server, subject: &str, body: &Value) -> String {
    let mut client = Client::connect(server.address(), "").expect("everybody is let in");
    let response = client.ask(subject, body.to_string().as_bytes()).expect("a response");
    if let Some(status) = response.headers.lines().next() {
        return status.to_owned();
    }
    let json = response.expect_json();
    match (&json["error"], &json["state"]) {
        (Value::Null, Value::Null) => json["limits"].to_string() + &json["seq"].to_string(),
        (Value::Null, state) => format!("{} of {}", state["messages"], state["last_seq"]),
        (error, _) => error.to_string(),
    }
}

/// Gives the server another configuration and waits until it is in force.
fn reload(server: &Server, text: &str, count: usize) {
    let old = std::fs::read_to_string(server.config_path()).expect("it is there");
    // Lines that the launcher has added stay.
    let dir = server.folder().display().to_string();
    let text = text.replace("@DIR@", &dir);
    let added: Vec<&str> = old.lines().filter(|line| line.starts_with("listen") || line.starts_with("port")).collect();
    std::fs::write(server.config_path(), format!("{}\n{text}", added.join("\n"))).expect("the disk works");
    server.signal(Signal::HUP).expect("it runs");
    let is_done = || Ok((server.log().matches("Reloaded server configuration").count() >= count).then_some(()));
    wait_until("the reload", PATIENCE, is_done).unwrap_or_else(|error| panic!("{error}: {}", server.log()));
}

fn play(implementation: Implementation) -> Vec<String> {
    let server = Launch::new(implementation).config(config("", "enabled")).start().expect("the server starts");
    let stream = json!({"name": "S", "subjects": ["s"]});
    let mut said = vec![
        ask(&server, "$JS.API.STREAM.CREATE.S", &stream),
        ask(&server, "s", &json!(1)),
        ask(&server, "s", &json!(2)),
    ];
    reload(&server, &config("", "disabled"), 1);
    said.push(ask(&server, "$JS.API.STREAM.INFO.S", &json!({})));
    said.push(ask(&server, "$JS.API.INFO", &json!({})));
    said.push(ask(&server, "s", &json!(3)));
    reload(&server, &config("", "{max_streams: 1, max_file: 5000}"), 2);
    said.push(ask(&server, "$JS.API.STREAM.INFO.S", &json!({})));
    said.push(ask(&server, "$JS.API.INFO", &json!({})));
    said.push(ask(&server, "s", &json!(4)));
    said.push(ask(&server, "$JS.API.STREAM.CREATE.T", &json!({"name": "T", "subjects": ["t"]})));
    reload(&server, &config("", "{max_streams: 2, max_file: 5000}"), 3);
    said.push(ask(&server, "$JS.API.STREAM.CREATE.T", &json!({"name": "T", "subjects": ["t"]})));
    said.push(ask(&server, "$JS.API.INFO", &json!({})));
    reload(&server, &config("enabled: false,", "{max_streams: 2, max_file: 5000}"), 4);
    said.push(ask(&server, "s", &json!(5)));
    reload(&server, &config("enabled: true,", "{max_streams: 2, max_file: 5000}"), 5);
    said.push(ask(&server, "$JS.API.STREAM.INFO.S", &json!({})));
    said.push(ask(&server, "s", &json!(6)));
    said
}

#[test]
fn jetstream_is_taken_away_and_given_back_by_reloads() {
    let [ours, go] = [Implementation::NatsRs, Implementation::NatsServer].map(play);
    assert_eq!(ours, go);
}

#[test]
fn a_reload_removes_nothing_that_is_being_made_or_removed() {
    let mut server = Launch::new(Implementation::NatsRs).config(config("", "enabled")).start().expect("it starts");
    assert!(ask(&server, "$JS.API.STREAM.CREATE.S", &json!({"name": "S", "subjects": ["s"]})).contains("0 of 0"));
    let store = server.folder().join("js");
    // As they are found while a consumer is made, a stream is deleted, and another one restored.
    let in_use = [
        "jetstream/A/streams/S/obs/C/meta.inf.tmp",
        "jetstream/A/streams/.T/meta.inf",
        "nats-rs/.restoring/A/U/jetstream/A/streams/U/meta.inf",
        "nats-rs/.removed/A.T/stream.meta",
        "nats-rs/.upload-1",
    ]
    .map(|name| store.join(name));
    for file in &in_use {
        std::fs::create_dir_all(file.parent().expect("a folder")).expect("the disk works");
        std::fs::write(file, "it").expect("the disk works");
    }
    reload(&server, &config("", "{max_streams: 5}"), 1);
    assert_eq!(in_use.iter().filter(|file| !file.exists()).collect::<Vec<_>>(), Vec::<&std::path::PathBuf>::new());
    // After the end they are what a crash has left.
    server.kill().expect("it runs");
    server.restart().expect("it starts again");
    assert_eq!(in_use.iter().filter(|file| file.exists()).collect::<Vec<_>>(), Vec::<&std::path::PathBuf>::new());
}

#[test]
fn a_purge_deletes_the_streams_of_an_account_that_has_no_jetstream_any_more() {
    let with_system = |of_account| {
        let system = "accounts {\nSYS { users: [{user: sys, password: sys}] }";
        config("", of_account).replace("accounts {", system) + "system_account: SYS\n"
    };
    let server = Launch::new(Implementation::NatsRs).config(with_system("enabled")).start().expect("it starts");
    let connect = |user| Client::connect(server.address(), user).expect("it is let in");
    for user in ["a", "b"] {
        assert!(connect(user).api("STREAM.CREATE.S", &json!({"name": "S"})).expect("a response")["error"].is_null());
    }
    reload(&server, &with_system("disabled"), 1);
    let has_files = |account| server.folder().join("js/jetstream").join(account).join("streams/S").exists();
    assert!(has_files("A"));
    assert_eq!(connect("sys").api("ACCOUNT.PURGE.A", &Value::Null).expect("a response")["initiated"], true);
    assert_eq!((has_files("A"), has_files("B")), (false, true));
}
