//! A server with JetStream, and the program run against it.

use support::{Implementation, Launch, Server};

use super::{Run, finish_cleanly, program, run_as};
use crate::tools::terminal::Terminal;

/// The reference server with JetStream in a folder of its own.
pub(crate) struct JetStream {
    pub(crate) server: Server,
    store: tempfile::TempDir,
}

impl JetStream {
    /// Starts it. What may be reserved is given: by default it is a share of what is free on the disk.
    pub(crate) fn start() -> Self {
        Self::launch(Launch::new(Implementation::NatsServer), "", "")
    }

    /// Starts another release of the reference server.
    pub(crate) fn start_release(version: &str) -> Self {
        let program = support::released_server(version).expect("tests/run installs it");
        Self::launch(Launch::new(Implementation::NatsServer).program(program), "", "")
    }

    /// Starts nats-rs instead, with a monitoring port.
    pub(crate) fn start_ours() -> Self {
        Self::launch(Launch::new(Implementation::NatsRs), "http: 127.0.0.1:@HTTP_PORT@\n", "")
    }

    /// Starts nats-rs with these settings in `jetstream { limits {} }`.
    pub(crate) fn start_ours_with_limits(limits: &str) -> Self {
        Self::launch(Launch::new(Implementation::NatsRs), "", &format!(", limits {{ {limits} }}"))
    }

    /// The store directory.
    pub(crate) fn store(&self) -> &std::path::Path {
        self.store.path()
    }

    fn launch(launch: Launch, more: &str, more_of_jetstream: &str) -> Self {
        let store = tempfile::tempdir().expect("a folder");
        let config = format!(
            r#"{more}jetstream {{ store_dir: {:?}, max_file_store: 64G{more_of_jetstream} }}
accounts {{ A {{ jetstream: enabled, users: [{{user: a, password: a}}] }}, B {{ users: [{{user: b, password: b}}] }} }}"#,
            store.path()
        );
        let server = launch.config(config).start().expect("the server starts");
        Self { server, store }
    }

    /// Runs the program as the user with JetStream.
    pub(crate) fn run(&self, words: &[&str]) -> Run {
        run_as("a", &self.server, words)
    }

    /// Starts the program as the user with JetStream, in a terminal of 80 columns.
    pub(crate) fn at_terminal(&self, words: &[&str]) -> Terminal {
        let url = format!("nats://{}", self.server.address());
        Terminal::of_size(&[words, &["-s", &url, "--user", "a", "--password", "a"]].concat(), (80, 60))
    }

    /// What the program prints as JSON; it must succeed.
    pub(crate) fn json(&self, words: &[&str]) -> serde_json::Value {
        let run = self.run(&[words, &["-o", "json"]].concat());
        assert_eq!(run.status, 0, "{words:?}: {run:?}");
        run.json()
    }

    /// Publishes messages, and waits until a stream has stored them.
    pub(crate) fn publish(&self, subject: &str, body: &str, count: &str) {
        let run = self.run(&["pub", subject, body, "--count", count, "--jetstream", "--quiet"]);
        assert_eq!(run.status, 0, "{run:?}");
    }

    /// Runs the program as the user with JetStream, with something to read.
    pub(crate) fn run_with_input(&self, words: &[&str], input: &[u8]) -> Run {
        let url = format!("nats://{}", self.server.address());
        let login = ["-s", &url, "--user", "a", "--password", "a"];
        let home = tempfile::tempdir().expect("a folder");
        finish_cleanly(program(home.path()).args(words).args(login), Some(input))
    }
}
