//! JetStream of nats-server over its API, as far as these tests need it.

use serde_json::{Value, json};
use support::{Client, Implementation, Launch, Server};

/// A running nats-server and a connection to it.
pub(crate) struct Reference {
    pub(crate) server: Server,
    client: Client,
}

impl Reference {
    pub(crate) fn start(jetstream: &str) -> Self {
        let config = format!("jetstream: {{ store_dir: \"@DIR@/js\", {jetstream} }}");
        let server = Launch::new(Implementation::NatsServer).config(config).start().expect("nats-server starts");
        let client = Client::connect(server.address(), "").expect("a connection");
        Self { server, client }
    }

    pub(crate) fn stop(&mut self) {
        self.server.stop().expect("nats-server stops");
    }

    pub(crate) fn restart(&mut self) {
        self.server.restart().expect("nats-server starts again");
        self.client = Client::connect(self.server.address(), "").expect("a connection");
    }

    /// Sends any bytes; the answer is empty or JSON, which is null for an empty one.
    pub(crate) fn send(&mut self, subject: &str, body: &[u8]) -> Value {
        let response = self.client.ask(subject, body).expect("a response");
        if response.payload.is_empty() && response.headers.is_empty() { Value::Null } else { response.expect_json() }
    }

    /// Publishes a message with a header block, and waits for its acknowledgement.
    pub(crate) fn request(&mut self, subject: &str, block: &str, body: &str) {
        let reply = self.client.new_reply();
        self.client.publish_with_block(subject, &reply, block, body.as_bytes()).expect("the connection is open");
        self.client.response(&reply).expect("an acknowledgement").expect_json();
    }

    pub(crate) fn api(&mut self, request: &str, body: &Value) -> Value {
        self.client.expect_api(request, body)
    }

    /// State, subjects and deletions of a stream.
    pub(crate) fn state(&mut self, stream: &str) -> Value {
        let asked = json!({ "deleted_details": true, "subjects_filter": ">" });
        self.api(&format!("STREAM.INFO.{stream}"), &asked)["state"].clone()
    }

    /// Warnings and errors in the log since a place in it.
    pub(crate) fn complaints(&self, since: usize) -> Vec<String> {
        let log = self.server.log();
        let lines = log.get(since..).unwrap_or_default().lines();
        lines.filter(|line| line.contains("[WRN]") || line.contains("[ERR]")).map(str::to_owned).collect()
    }
}
