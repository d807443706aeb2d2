//! Requests that must succeed, and numbered messages.

use data_encoding::BASE64;
use serde_json::Value;
use support::{Server, publication};

/// Messages that are out at a time.
const WINDOW: u64 = 100;

/// A client that panics if its connection fails.
pub struct Client(pub support::Client);

/// The payload of the message with a sequence.
fn payload(seq: u64) -> String {
    format!("message {seq:08}")
}

/// The same as the API shows it.
pub fn payload_text(seq: u64) -> String {
    BASE64.encode(payload(seq).as_bytes())
}

impl Client {
    pub fn connect(server: &Server) -> Self {
        Self(support::Client::connect(server.address(), "").expect("a connection"))
    }

    /// Sends a request to the API, which must succeed.
    #[track_caller]
    pub fn api(&mut self, request: &str, body: &Value) -> Value {
        self.0.expect_api(request, body)
    }

    /// Sends a request to the API, which may fail.
    pub fn ask(&mut self, request: &str, body: &Value) -> Value {
        self.0.ask(&format!("$JS.API.{request}"), body.to_string().as_bytes()).expect("a response").expect_json()
    }

    /// Publishes a message with header lines, and waits until it is stored.
    pub fn publish(&mut self, subject: &str, lines: &str) {
        let reply = self.0.new_reply();
        let block = format!("NATS/1.0\r\n{lines}\r\n");
        self.0.publish_with_block(subject, &reply, &block, b"it").expect("the connection is open");
        self.next_ack();
    }

    /// Returns the sequence of the next acknowledgement.
    fn next_ack(&mut self) -> u64 {
        let ack = self.0.next_message().expect("an acknowledgement").json();
        assert!(ack["error"].is_null(), "{ack}");
        ack["seq"].as_u64().expect("a sequence")
    }

    /// Publishes behind message `from` until message `to` is acknowledged, with more of them still out then. Returns the last
    /// one that was acknowledged.
    pub fn publish_until(&mut self, subject: &str, from: u64, to: u64) -> u64 {
        let (mut sent, mut acknowledged) = (from, from);
        while acknowledged < to {
            let mut bytes = Vec::new();
            while sent < acknowledged + WINDOW {
                sent += 1;
                bytes.extend(publication(subject, &self.0.new_reply(), b"", payload(sent).as_bytes()));
            }
            self.0.peer().send(bytes).expect("the connection is open");
            acknowledged = self.next_ack();
        }
        acknowledged
    }
}
