//! A client that publishes, subscribes and sends requests, one at a time.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::{Error, Message, Peer, Received, Result, login, with_keys};

/// How long a client waits for a message by default.
const PATIENCE: Duration = Duration::from_secs(60);

/// Makes the inboxes of all clients of a process different.
static CLIENTS: AtomicU64 = AtomicU64::new(0);

/// A connection with an inbox. Messages that arrive while it waits for another one are kept.
pub struct Client {
    peer: Peer,
    unread: Vec<u8>,
    kept: VecDeque<Message>,
    inbox: String,
    last_number: u64,
    patience: Duration,
}

impl Client {
    /// Connects as `user`, whose password is the same word; without a user if it is empty.
    ///
    /// # Errors
    /// As of [`Peer::handshake`].
    pub fn connect(address: SocketAddr, user: &str) -> Result<Self> {
        let fields = if user.is_empty() { String::new() } else { login(user, user).to_string() };
        Self::connect_with(address, fields.replacen('{', ",", 1).trim_end_matches('}'))
    }

    /// Connects with more fields in CONNECT, each with a comma before it.
    ///
    /// # Errors
    /// As of [`Peer::handshake`].
    pub fn connect_with(address: SocketAddr, login: &str) -> Result<Self> {
        let mut peer = Peer::open(address)?;
        peer.set_patience(PATIENCE);
        peer.handshake(&format!(r#"{{"verbose":false,"headers":true,"no_responders":true{login}}}"#))?;
        let inbox = format!("_INBOX.{}-{}", std::process::id(), CLIENTS.fetch_add(1, Ordering::Relaxed));
        peer.send(format!("SUB {inbox}.* 0\r\n"))?;
        let mut client =
            Self { peer, unread: Vec::new(), kept: VecDeque::new(), inbox, last_number: 0, patience: PATIENCE };
        client.flush()?;
        Ok(client)
    }

    /// Sets how long the client waits for a message (60 s).
    pub fn set_patience(&mut self, patience: Duration) {
        self.patience = patience;
    }

    /// Subscribes, and returns the ID that [`Client::next`] takes. Other servers learn of it a little later.
    ///
    /// # Errors
    /// The connection is broken.
    pub fn subscribe(&mut self, subject: &str) -> Result<String> {
        self.last_number += 1;
        let sid = self.last_number.to_string();
        self.peer.send(format!("SUB {} {sid}\r\n", with_keys(subject)))?;
        self.flush()?;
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
        let subject = with_keys(subject);
        let head = if block.is_empty() {
            format!("PUB {subject} {reply} {}\r\n", payload.len())
        } else {
            format!("HPUB {subject} {reply} {} {}\r\n{block}", block.len(), block.len() + payload.len())
        };
        self.peer.send([head.as_bytes(), payload, b"\r\n"].concat())
    }

    /// Sends a request without waiting, and returns the subject that [`Client::response`] takes.
    ///
    /// # Errors
    /// The connection is broken.
    pub fn send_request(&mut self, subject: &str, headers: &[(&str, &str)], payload: &[u8]) -> Result<String> {
        self.last_number += 1;
        let reply = format!("{}.{}", self.inbox, self.last_number);
        self.publish(subject, &reply, headers, payload)?;
        Ok(reply)
    }

    /// Waits for the next response to a request. "No responders" is a response with the status 503.
    ///
    /// # Errors
    /// [`Error::Deadline`], [`Error::Closed`].
    pub fn response(&mut self, reply: &str) -> Result<Message> {
        self.wait_for(&format!("a response on {reply}"), |message| message.sid == "0" && message.subject == reply)
    }

    /// Sends a request and waits for its first response.
    ///
    /// # Errors
    /// As of [`Client::response`].
    pub fn request(&mut self, subject: &str, headers: &[(&str, &str)], payload: &[u8]) -> Result<Message> {
        let reply = self.send_request(subject, headers, payload)?;
        self.wait_for(&format!("a response to {subject}"), |message| message.sid == "0" && message.subject == reply)
    }

    /// Sends a pull request for one message, and waits for that message or a status.
    ///
    /// # Errors
    /// As of [`Client::response`].
    pub fn pull(&mut self, stream: &str, consumer: &str, body: &Value) -> Result<Message> {
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{stream}.{consumer}");
        let reply = self.send_request(&subject, &[], body.to_string().as_bytes())?;
        // A message has the subject under which it was stored.
        self.wait_for(&subject, |message| message.sid == "0" && (message.subject == reply || !message.reply.is_empty()))
    }

    /// Sends a request to `$JS.API.<request>`; `Value::Null` is an empty body.
    ///
    /// # Errors
    /// As of [`Client::response`].
    pub fn api(&mut self, request: &str, body: &Value) -> Result<Value> {
        let body = if body.is_null() { String::new() } else { with_keys(&body.to_string()) };
        Ok(self.request(&format!("$JS.API.{request}"), &[], body.as_bytes())?.json())
    }

    /// Makes a backup of a stream on this client's server. Returns the body of the request that restores it, and its chunks.
    ///
    /// # Errors
    /// As of [`Client::response`].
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
    ///
    /// # Errors
    /// As of [`Client::response`].
    pub fn next(&mut self, sid: &str) -> Result<Message> {
        self.wait_for(&format!("a message for the subscription {sid}"), |message| message.sid == sid)
    }

    /// Waits for the first message that `is_wanted` accepts.
    ///
    /// # Errors
    /// As of [`Client::response`].
    pub fn wait_for(&mut self, what: &str, is_wanted: impl Fn(&Message) -> bool) -> Result<Message> {
        let deadline = Instant::now() + self.patience;
        loop {
            if let Some(found) = self.kept.iter().position(&is_wanted).and_then(|place| self.kept.remove(place)) {
                return Ok(found);
            }
            self.read(what, deadline)?;
        }
    }

    /// Waits until the client's own server has handled everything that was sent.
    ///
    /// # Errors
    /// As of [`Client::response`].
    pub fn flush(&mut self) -> Result<()> {
        self.peer.send("PING\r\n")?;
        let deadline = Instant::now() + self.patience.max(PATIENCE);
        while !self.read("a PONG", deadline)? {}
        Ok(())
    }

    /// Returns the messages that have arrived and were not asked for, such as second responses.
    ///
    /// # Errors
    /// As of [`Client::flush`].
    pub fn take_unread(&mut self) -> Result<Vec<Message>> {
        self.flush()?;
        Ok(self.kept.drain(..).collect())
    }

    /// Reads once and responds to PINGs. Returns whether a PONG has arrived.
    fn read(&mut self, what: &str, deadline: Instant) -> Result<bool> {
        match self.peer.read_more(deadline.saturating_duration_since(Instant::now()))? {
            Received::Bytes(bytes) => self.unread.extend(bytes),
            Received::Nothing => {
                return Err(Error::Deadline { what: what.into(), patience: self.patience, seen: String::new() });
            }
            Received::End => {
                return Err(Error::Closed { what: what.into(), unread: self.unread.escape_ascii().to_string() });
            }
        }
        let (mut rest, mut has_pong) = (self.unread.as_slice(), false);
        while let Some(end) = memchr::memchr(b'\n', rest) {
            if rest.starts_with(b"MSG ") || rest.starts_with(b"HMSG ") {
                let Some((message, after)) = Message::parse(rest) else { break };
                self.kept.push_back(message);
                rest = after;
                continue;
            }
            if rest.starts_with(b"PING") {
                self.peer.send("PONG\r\n")?;
            }
            has_pong |= rest.starts_with(b"PONG");
            rest = &rest[end + 1..];
        }
        let consumed = self.unread.len() - rest.len();
        self.unread.drain(..consumed);
        Ok(has_pong)
    }
}
