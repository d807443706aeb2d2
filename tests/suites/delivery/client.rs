//! A client that subscribes and from then on only reads.

use std::time::{Duration, Instant};

use support::{Message, Operation, Peer, Result, publication};

use crate::delivery::{PATIENCE, Site};

/// A client that sends only what it is told to.
pub(crate) struct Client {
    peer: Peer,
    /// Whether the server has sent its first PING, which comes within seconds; the next one takes minutes.
    was_pinged: bool,
}

impl Client {
    /// Connects as `user` (with the same password), or without a name if that is empty.
    pub(crate) fn connect(site: &Site, has_tls: bool, user: &str) -> Self {
        Self::begin(site.server.open().expect("a connection"), site, has_tls, user)
    }

    /// Connects so that the server has to keep most of what the client does not read.
    pub(crate) fn connect_narrow(site: &Site, has_tls: bool) -> Self {
        Self::begin(Peer::open_narrow(site.server.address()).expect("a connection"), site, has_tls, "")
    }

    fn begin(mut peer: Peer, site: &Site, has_tls: bool, user: &str) -> Self {
        peer.set_patience(PATIENCE);
        peer.info().expect("INFO");
        if has_tls {
            peer.start_tls(&site.tls, "localhost").expect("TLS");
        }
        let login = if user.is_empty() { String::new() } else { format!(",\"user\":\"{user}\",\"pass\":\"{user}\"") };
        peer.begin_login(&format!(r#"{{"verbose":false,"headers":true,"protocol":1{login}}}"#)).expect("open");
        let mut client = Self { peer, was_pinged: false };
        client.wait_for_pong();
        client
    }

    /// Sends bytes.
    pub(crate) fn send(&mut self, bytes: impl AsRef<[u8]>) {
        self.peer.send(bytes).expect("the connection is open");
    }

    /// Subscribes, and waits until the server has taken it.
    pub(crate) fn subscribe<'a>(&mut self, subjects: impl IntoIterator<Item = &'a str>) {
        for (sid, subject) in subjects.into_iter().enumerate() {
            self.send(format!("SUB {subject} {sid}\r\n"));
        }
        self.settle();
    }

    /// Asks the API of JetStream, which answers to `answers`; the client has subscribed to that.
    pub(crate) fn request(&mut self, subject: &str, body: &str) {
        self.send(publication(subject, "answers", b"", body.as_bytes()));
        let response = self.next().expect("a response").json();
        assert!(response["error"].is_null(), "{subject}: {response}");
    }

    /// Waits for the answer to a PING; what came before it is dropped.
    pub(crate) fn settle(&mut self) {
        self.send("PING\r\n");
        self.wait_for_pong();
    }

    fn wait_for_pong(&mut self) {
        let before = self.peer.read_until(b"PONG\r\n").expect("an answer");
        self.was_pinged |= String::from_utf8_lossy(&before).contains("PING\r\n");
    }

    /// Waits until the server has no reason to send anything but messages: from now on, nothing takes along what was left.
    pub(crate) fn wait_for_silence(&mut self) {
        if !self.was_pinged {
            self.peer.read_until(b"PING\r\n").expect("a first PING");
            self.was_pinged = true;
        }
    }

    /// Counts the messages of a subscription that come before the answer to a PING.
    pub(crate) fn count_until_pong(&mut self, sid: &str) -> u64 {
        let before = self.peer.read_until(b"PONG\r\n").expect("an answer");
        let messages = std::iter::successors(Message::parse(&before), |(_, rest)| Message::parse(rest));
        messages.filter(|(message, _)| message.sid == sid).count() as u64
    }

    /// Everything up to the end of the connection.
    pub(crate) fn read_to_close(&mut self) -> Vec<u8> {
        self.peer.read_to_close().expect("the server closes the connection")
    }

    /// Waits for the next message. PINGs stay unanswered.
    pub(crate) fn next(&mut self) -> Result<Message> {
        loop {
            if let Operation::Message(message) = self.peer.read_operation(PATIENCE)? {
                return Ok(message);
            }
        }
    }

    /// Expects precisely these messages, each by its subject and payload; returns the longest wait for one of them.
    ///
    /// The time for all of them would measure how fast this client reads.
    pub(crate) fn expect<'a>(&mut self, messages: impl IntoIterator<Item = (&'a str, &'a [u8])>) -> Duration {
        let mut longest = Duration::ZERO;
        for (number, (subject, payload)) in messages.into_iter().enumerate() {
            let start = Instant::now();
            let message = self.next().unwrap_or_else(|error| panic!("message {number}, to {subject}: {error}"));
            longest = longest.max(start.elapsed());
            assert!(
                message.subject == subject && message.payload == payload,
                "message {number} is to {} with {} bytes, not to {subject} with {} bytes",
                message.subject,
                message.payload.len(),
                payload.len()
            );
        }
        longest
    }
}
