//! A client that publishes, subscribes and sends requests, one at a time.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::{Error, Message, Operation, Peer, Result, login, publication, with_keys};

/// How long a client waits for a message by default.
const PATIENCE: Duration = Duration::from_secs(60);

/// Makes the inboxes of all clients of a process different.
static CLIENTS: AtomicU64 = AtomicU64::new(0);

/// A connection with an inbox. Messages that arrive while it waits for another one are kept.
pub struct Client {
    peer: Peer,
    info: Value,
    kept: VecDeque<Message>,
    inbox: String,
    last_number: u64,
    patience: Duration,
}

impl Client {
    /// The ID of the subscription to the inbox.
    pub const INBOX_SID: &str = "0";

    /// Connects as `user`, whose password is the same word; without a user if it is empty.
    pub fn connect(address: SocketAddr, user: &str) -> Result<Self> {
        let fields = if user.is_empty() { String::new() } else { login(user, user).to_string() };
        Self::connect_with(address, fields.replacen('{', ",", 1).trim_end_matches('}'))
    }

    /// Connects with more fields in CONNECT, each with a comma before it.
    pub fn connect_with(address: SocketAddr, login: &str) -> Result<Self> {
        let inbox = format!("_INBOX.{}-{}.*", std::process::id(), CLIENTS.fetch_add(1, Ordering::Relaxed));
        Self::connect_with_inbox(address, login, &inbox)
    }

    /// The same with the subject on which responses arrive. Its last token is a wildcard.
    pub fn connect_with_inbox(address: SocketAddr, login: &str, inbox: &str) -> Result<Self> {
        let mut peer = Peer::open(address)?;
        peer.set_patience(PATIENCE);
        let info = peer.handshake(&format!(r#"{{"verbose":false,"headers":true,"no_responders":true{login}}}"#))?;
        let prefix = inbox.trim_end_matches(['.', '*', '>']).to_owned();
        let mut client = Self { peer, info, kept: VecDeque::new(), inbox: prefix, last_number: 0, patience: PATIENCE };
        client.send(format!("SUB {inbox} {}\r\n", Self::INBOX_SID))?;
        Ok(client)
    }

    /// Returns the JSON of the server's first INFO.
    pub fn info(&self) -> &Value {
        &self.info
    }

    /// Returns the subject of the inbox, without its wildcard.
    pub fn inbox(&self) -> &str {
        &self.inbox
    }

    /// Returns the connection, for raw bytes. It does not have the messages that the client has kept.
    pub fn peer(&mut self) -> &mut Peer {
        &mut self.peer
    }

    /// Sets how long the client waits for a message (60 s).
    pub fn set_patience(&mut self, patience: Duration) {
        self.patience = patience;
    }

    /// Sends operations as they are, and waits until the server has handled them.
    pub fn send(&mut self, operations: impl AsRef<[u8]>) -> Result<()> {
        self.peer.send(operations)?;
        self.flush()
    }

    /// Subscribes, and returns the ID that [`Client::next`] takes. Other servers learn of it a little later.
    ///
    /// # Errors
    /// The connection is broken.
    pub fn subscribe(&mut self, subject: &str) -> Result<String> {
        self.last_number += 1;
        let sid = self.last_number.to_string();
        self.send(format!("SUB {} {sid}\r\n", with_keys(subject)))?;
        Ok(sid)
    }

    /// Publishes a message. `reply` may be empty.
    ///
    /// # Errors
    /// The connection is broken.
    pub fn publish(&mut self, subject: &str, reply: &str, headers: &[(&str, &str)], payload: &[u8]) -> Result<()> {
        let lines: String = headers.iter().flat_map(|(name, value)| [*name, ": ", *value, "\r\n"]).collect();
        let block = if headers.is_empty() { lines } else { format!("NATS/1.0\r\n{lines}\r\n") };
        self.publish_with_block(subject, reply, &block, payload)
    }

    /// Publishes a message with this text as its headers, which need not be well-formed.
    ///
    /// # Errors
    /// The connection is broken.
    pub fn publish_with_block(&mut self, subject: &str, reply: &str, block: &str, payload: &[u8]) -> Result<()> {
        self.peer.send(publication(&with_keys(subject), reply, block.as_bytes(), payload))
    }

    /// Returns a subject of the inbox that was not used before.
    pub fn new_reply(&mut self) -> String {
        self.last_number += 1;
        format!("{}.{}", self.inbox, self.last_number)
    }

    /// Sends a request without waiting, and returns the subject that [`Client::response`] takes.
    ///
    /// # Errors
    /// The connection is broken.
    pub fn send_request(&mut self, subject: &str, headers: &[(&str, &str)], payload: &[u8]) -> Result<String> {
        let reply = self.new_reply();
        self.publish(subject, &reply, headers, payload)?;
        Ok(reply)
    }

    /// Waits for the next response to a request. "No responders" is a response with the status 503.
    ///
    /// # Errors
    /// [`Error::Deadline`], [`Error::Closed`].
    pub fn response(&mut self, reply: &str) -> Result<Message> {
        self.wait_for(&format!("a response on {reply}"), |message| {
            message.sid == Self::INBOX_SID && message.subject == reply
        })
    }

    /// Sends a request and waits for its first response.
    pub fn request(&mut self, subject: &str, headers: &[(&str, &str)], payload: &[u8]) -> Result<Message> {
        let reply = self.send_request(subject, headers, payload)?;
        self.wait_for(&format!("a response to {subject}"), |message| {
            message.sid == Self::INBOX_SID && message.subject == reply
        })
    }

    /// Sends a request and waits for the next message of the inbox, whichever request it belongs to.
    ///
    /// So it also returns a pulled message, and a test notices a second response to an earlier request.
    pub fn ask(&mut self, subject: &str, payload: &[u8]) -> Result<Message> {
        self.send_request(subject, &[], payload)?;
        self.wait_for(&format!("a response to {subject}"), |message| message.sid == Self::INBOX_SID)
    }

    /// Sends a pull request for one message, and waits for that message or a status.
    pub fn pull(&mut self, stream: &str, consumer: &str, body: &Value) -> Result<Message> {
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer}");
        let reply = self.send_request(&subject, &[], body.to_string().as_bytes())?;
        // A message has the subject under which it was stored.
        self.wait_for(&subject, |message| {
            message.sid == Self::INBOX_SID && (message.subject == reply || !message.reply.is_empty())
        })
    }

    /// Sends a request to `$JS.API.<request>`; `Value::Null` is an empty body.
    pub fn api(&mut self, request: &str, body: &Value) -> Result<Value> {
        Ok(self.request(&format!("$JS.API.{request}"), &[], &api_body(body))?.json())
    }

    /// The same for a request that must succeed. Its response must be the next message of the inbox.
    ///
    /// # Panics
    /// The response is an error, or none arrives.
    #[track_caller]
    pub fn expect_api(&mut self, request: &str, body: &Value) -> Value {
        let response = self.ask(&format!("$JS.API.{request}"), &api_body(body)).expect("a response").json();
        assert!(response["error"].is_null(), "{request}: {response}");
        response
    }

    /// Makes a backup of a stream on this client's server. Returns the body of the request that restores it, and its chunks.
    pub fn back_up(&mut self, stream: &str) -> Result<(Value, Vec<Vec<u8>>)> {
        let subject = format!("{}.backup.{}", self.inbox, self.last_number);
        let sid = self.subscribe(&subject)?;
        let response = self.api(&format!("STREAM.SNAPSHOT.{stream}"), &json!({"deliver_subject": subject}))?;
        let mut chunks = Vec::new();
        while let Some(chunk) = Some(self.next(&sid)?).filter(|chunk| !chunk.payload.is_empty()) {
            if !chunk.reply.is_empty() {
                self.publish(&chunk.reply, "", &[], b"")?;
            }
            chunks.push(chunk.payload);
        }
        Ok((json!({"config": response["config"], "state": response["state"]}), chunks))
    }

    /// Waits for the next message of a subscription.
    pub fn next(&mut self, sid: &str) -> Result<Message> {
        self.wait_for(&format!("a message for the subscription {sid}"), |message| message.sid == sid)
    }

    /// Waits for the next message of any subscription, or of the inbox.
    pub fn next_message(&mut self) -> Result<Message> {
        self.wait_for("a message", |_| true)
    }

    /// Waits for the first message that `is_wanted` accepts.
    pub fn wait_for(&mut self, what: &str, is_wanted: impl Fn(&Message) -> bool) -> Result<Message> {
        let deadline = Instant::now() + self.patience;
        if let Some(found) = self.kept.iter().position(&is_wanted).and_then(|place| self.kept.remove(place)) {
            return Ok(found);
        }
        loop {
            match self.read(what, deadline)? {
                Operation::Message(message) if is_wanted(&message) => return Ok(message),
                Operation::Message(message) => self.kept.push_back(message),
                Operation::Line(_) => {}
            }
        }
    }

    /// Waits until the client's own server has handled everything that was sent.
    pub fn flush(&mut self) -> Result<()> {
        self.peer.send("PING\r\n")?;
        let deadline = Instant::now() + self.patience.max(PATIENCE);
        loop {
            match self.read("a PONG", deadline)? {
                Operation::Message(message) => self.kept.push_back(message),
                Operation::Line(line) if line == "PONG" => return Ok(()),
                Operation::Line(_) => {}
            }
        }
    }

    /// Returns the messages that have arrived and were not asked for, such as second responses.
    pub fn take_unread(&mut self) -> Result<Vec<Message>> {
        self.flush()?;
        Ok(self.kept.drain(..).collect())
    }

    /// Reads one operation, and responds to it if it is PING.
    fn read(&mut self, what: &str, deadline: Instant) -> Result<Operation> {
        let read = self.peer.read_operation(deadline.saturating_duration_since(Instant::now()));
        let operation = read.map_err(|error| match error {
            Error::Deadline { .. } => {
                Error::Deadline { what: what.into(), patience: self.patience, seen: String::new() }
            }
            Error::Closed { unread, .. } => Error::Closed { what: what.into(), unread },
            other => other,
        })?;
        if matches!(&operation, Operation::Line(line) if line == "PING") {
            self.peer.send("PONG\r\n")?;
        }
        Ok(operation)
    }
}

fn api_body(body: &Value) -> Vec<u8> {
    if body.is_null() { Vec::new() } else { with_keys(&body.to_string()).into_bytes() }
}
