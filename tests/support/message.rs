//! Messages on the wire: what a client publishes, and what it receives.

use std::time::Duration;

use crate::operator_mode::{bytes_with_names, with_names};
use crate::{Peer, Result};

/// Returns the bytes of a PUB, or of an HPUB if there is a header `block`. `reply` may be empty.
pub fn publication(subject: &str, reply: &str, block: &[u8], payload: &[u8]) -> Vec<u8> {
    let subjects = if reply.is_empty() { subject.to_owned() } else { format!("{subject} {reply}") };
    let line = if block.is_empty() {
        format!("PUB {subjects} {}\r\n", payload.len())
    } else {
        format!("HPUB {subjects} {} {}\r\n", block.len(), block.len() + payload.len())
    };
    [line.as_bytes(), block, payload, b"\r\n"].concat()
}

/// What a server sends to a client.
#[derive(Debug)]
pub enum Operation {
    /// MSG or HMSG.
    Message(Message),
    /// Any other line, without its line end.
    Line(String),
}

/// A message that came in.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Message {
    /// The subscription's own name.
    pub sid: String,
    pub subject: String,
    /// Where an answer goes; empty for nowhere.
    pub reply: String,
    /// The header block; empty for none.
    pub headers: String,
    pub payload: Vec<u8>,
}

impl Message {
    /// The value of a header; empty if it isn't there.
    pub fn header(&self, name: &str) -> &str {
        let fields = self.headers.lines().filter_map(|line| line.split_once(':'));
        fields.filter(|(found, _)| *found == name).map(|(_, value)| value.trim()).next().unwrap_or_default()
    }

    /// The status in the first line of the headers, such as 503 for "no responders".
    pub fn status(&self) -> Option<u16> {
        self.headers.lines().next()?.split(' ').nth(1)?.parse().ok()
    }

    /// The payload, which must be JSON.
    ///
    /// # Panics
    /// It is something else.
    #[track_caller]
    pub fn expect_json(&self) -> serde_json::Value {
        let Ok(value) = serde_json::from_slice(&self.payload) else { panic!("not JSON: {self:?}") };
        value
    }

    /// The payload as JSON. Any other message becomes `{"error": {"status": …, "payload": …}}`.
    pub fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.payload).unwrap_or_else(|_| {
            serde_json::json!({"error": {"status": self.status(), "payload": String::from_utf8_lossy(&self.payload)}})
        })
    }
}

/// The first line of a message.
struct Head {
    message: Message,
    headers_length: usize,
    length: usize,
}

impl Head {
    /// `None` if the line is not that of a message.
    fn parse(line: &str) -> Option<Self> {
        let words: Vec<&str> = line.split(' ').collect();
        let size = |word: Option<&&str>| word.and_then(|word| word.parse::<usize>().ok()).unwrap_or_default();
        let (headers_length, fixed) = match *words.first()? {
            "MSG" => (0, 4),
            "HMSG" => (size(words.iter().rev().nth(1)), 5),
            _ => return None,
        };
        let word = |place: usize| words.get(place).copied().unwrap_or_default().to_owned();
        let reply = if words.len() > fixed { word(3) } else { String::new() };
        let message = Message { sid: word(2), subject: word(1), reply, ..Message::default() };
        Some(Self { message, headers_length, length: size(words.last()) })
    }

    /// The message with its body, after which the line end may follow.
    fn with_body(self, body: &[u8]) -> Message {
        let (headers, payload) = body[..self.length].split_at(self.headers_length);
        let (subject, headers) = (with_names(&self.message.subject), with_names(&String::from_utf8_lossy(headers)));
        Message { subject, headers, payload: bytes_with_names(payload.to_owned()), ..self.message }
    }
}

impl Operation {
    /// The operation at the front of `bytes`, with its size; `None` if it is incomplete.
    fn parse(bytes: &[u8]) -> Option<(Self, usize)> {
        let start = memchr::memchr(b'\n', bytes)? + 1;
        let line = String::from_utf8_lossy(&bytes[..start]);
        let line = line.trim_end();
        let Some(head) = Head::parse(line) else { return Some((Self::Line(line.into()), start)) };
        let end = start + head.length + 2;
        let body = bytes.get(start..end)?;
        Some((Self::Message(head.with_body(body)), end))
    }
}

impl Message {
    /// The first message in what the server has sent, and what follows it; other lines are skipped.
    pub fn parse(mut bytes: &[u8]) -> Option<(Self, &[u8])> {
        loop {
            let (operation, size) = Operation::parse(bytes)?;
            bytes = &bytes[size..];
            if let Operation::Message(message) = operation {
                return Some((message, bytes));
            }
        }
    }
}

impl Peer {
    /// Reads one operation, and sends nothing. An operation that is incomplete after `patience` stays unread.
    pub fn read_operation(&mut self, patience: Duration) -> Result<Operation> {
        let (operation, size) = self.wait_within(patience, || "reading an operation".into(), Operation::parse)?;
        self.unread.drain(..size);
        Ok(operation)
    }

    /// Reads up to the next message; what else the server says is skipped, and its PINGs are answered.
    pub fn read_message(&mut self) -> Result<Message> {
        loop {
            match self.read_operation(self.patience)? {
                Operation::Message(message) => return Ok(message),
                Operation::Line(line) if line == "PING" => self.send("PONG\r\n")?,
                Operation::Line(_) => {}
            }
        }
    }
}
