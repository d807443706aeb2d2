//! A client that makes requests to JetStream.

use serde_json::{Value, json};
use support::{Message, Peer, Server};

use crate::advisories::log_in;

/// A client that makes requests to JetStream.
pub(crate) struct Client {
    pub(crate) peer: Peer,
    /// Where its answers go.
    inbox: String,
}

impl Client {
    /// Logs in as `user`, with the password `p`.
    pub(crate) fn new(server: &Server, user: &str) -> Self {
        let connect = format!(r#"{{"verbose":false,"headers":true,"no_responders":true,"user":"{user}","pass":"p"}}"#);
        let mut peer = log_in(server, &connect).expect("logged in");
        let inbox = format!("_INBOX.{user}");
        peer.send(format!("SUB {inbox} answer\r\n")).expect("sent");
        Self { peer, inbox }
    }

    /// Publishes; `reply` may be empty.
    pub(crate) fn publish(&mut self, subject: &str, reply: &str, body: &str) {
        self.peer.send(format!("PUB {subject} {reply} {}\r\n{body}\r\n", body.len())).expect("sent");
    }

    /// Publishes with a header block.
    pub(crate) fn publish_with(&mut self, subject: &str, headers: &str, body: &str) {
        let (head, all) = (headers.len(), headers.len() + body.len());
        self.peer.send(format!("HPUB {subject} {head} {all}\r\n{headers}{body}\r\n")).expect("sent");
    }

    /// Subscribes, under the subject as the number of the subscription.
    pub(crate) fn subscribe(&mut self, subject: &str) {
        self.peer.send(format!("SUB {subject} {subject}\r\n")).expect("sent");
        self.peer.ping().expect("subscribed");
    }

    /// Sends a request and returns what comes on its own inbox, passing over all else.
    pub(crate) fn ask(&mut self, subject: &str, body: &str) -> Message {
        self.publish(subject, &self.inbox.clone(), body);
        loop {
            let message = self.peer.read_message().expect("an answer");
            if message.sid == "answer" {
                return message;
            }
        }
    }

    /// Sends a request to the API that has to succeed.
    pub(crate) fn api(&mut self, request: &str, body: &Value) -> Value {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let answer = self.ask(&format!("$JS.API.{request}"), &body);
        let answer: Value = serde_json::from_slice(&answer.payload).expect("JSON");
        assert!(answer.get("error").is_none(), "{request}: {answer}");
        answer
    }

    /// Creates a stream.
    pub(crate) fn make_stream(&mut self, config: &Value) {
        self.api(&format!("STREAM.CREATE.{}", config["name"].as_str().expect("a name")), config);
    }

    /// Creates a consumer.
    pub(crate) fn make_consumer(&mut self, stream: &str, config: &Value) {
        let name = config["name"].as_str().expect("a name");
        self.api(&format!("CONSUMER.CREATE.{stream}.{name}"), &json!({"stream_name": stream, "config": config}));
    }

    /// How many messages a stream has.
    pub(crate) fn messages_of(&mut self, stream: &str) -> Value {
        self.api(&format!("STREAM.INFO.{stream}"), &json!({}))["state"]["messages"].clone()
    }

    /// The next message that a subscription other than the own inbox gets.
    pub(crate) fn hear(&mut self) -> Message {
        loop {
            let message = self.peer.read_message().expect("a message");
            if message.sid != "answer" {
                return message;
            }
        }
    }
}
