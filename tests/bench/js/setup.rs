//! Streams to work with, and single requests.

use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::connection::{Connection, Frame};
use crate::error::BenchError;
use crate::round::Round;

use super::Storage;
use super::window::Window;

/// The number of the subscription that answers to requests come on.
const REQUEST_SID: &str = "9";

/// The further settings of a plain stream.
pub const NO_LIMIT: &str = "\"max_msgs_per_subject\":-1";

/// How long a stream or consumer may take to have the wanted leader and current replicas.
const LEADER_PATIENCE: Duration = Duration::from_secs(120);

/// A connection with an inbox for requests.
pub struct Client {
    pub connection: Connection,
    /// Replicas of the streams that it creates.
    replicas: usize,
    /// The name of its server, if that is one of several.
    server_name: Option<Value>,
}

impl Client {
    /// Subscribes the inbox.
    pub fn new(mut connection: Connection) -> Result<Self, BenchError> {
        connection.send(format!("SUB _INBOX.request1.* {REQUEST_SID}\r\n").as_bytes())?;
        Ok(Self { connection, replicas: 1, server_name: None })
    }

    /// Connects to the first server of a round. Streams get a replica on each server.
    pub fn open(round: &Round<'_>) -> Result<Self, BenchError> {
        let client = Self::new(round.connect()?)?;
        if round.peers.is_empty() {
            return Ok(client);
        }
        let server_name = Some(round.server.open()?.info()?["server_name"].take());
        Ok(Self { replicas: round.servers().count(), server_name, ..client })
    }

    /// Makes the client's server the leader of a `STREAM` or `CONSUMER`, and waits until all replicas are current.
    ///
    /// # Errors
    /// Any error of the socket or the server; too slow.
    pub fn lead_here(&mut self, kind: &str, name: &str) -> Result<(), BenchError> {
        let Some(server_name) = self.server_name.clone() else { return Ok(()) };
        let start = Instant::now();
        while start.elapsed() < LEADER_PATIENCE {
            // Requests are rejected while the leader changes.
            let info = self.request(&format!("$JS.API.{kind}.INFO.{name}"), "").unwrap_or_default();
            let cluster = &serde_json::from_slice::<Value>(&info).unwrap_or_default()["cluster"];
            if current_followers(cluster) + 1 == self.replicas {
                if cluster["leader"] == server_name {
                    return Ok(());
                }
                let body = json!({ "placement": { "preferred": server_name } }).to_string();
                drop(self.request(&format!("$JS.API.{kind}.LEADER.STEPDOWN.{name}"), &body));
            }
            thread::sleep(Duration::from_millis(300));
        }
        Err(BenchError::TooSlow { what: "choosing a leader", bound: LEADER_PATIENCE })
    }

    /// Sends a request and waits for the answer. Nothing else may be under way.
    ///
    /// # Errors
    /// Any error of the socket or the server; an answer that refuses.
    pub fn request(&mut self, subject: &str, body: &str) -> Result<Vec<u8>, BenchError> {
        self.connection.send(format!("PUB {subject} _INBOX.request1.1 {}\r\n{body}\r\n", body.len()).as_bytes())?;
        loop {
            while let Some(frame) = self.connection.inbox.next()? {
                match frame {
                    Frame::Message { payload, .. } if payload.is_empty() || is_refusal(payload) => {
                        return Err(BenchError::protocol("a request that is refused", payload));
                    }
                    Frame::Message { payload, .. } => return Ok(payload.to_vec()),
                    Frame::Ping => self.connection.send(b"PONG\r\n")?,
                    Frame::Info | Frame::Pong => {}
                }
            }
            self.connection.inbox.fill(&mut self.connection.stream)?;
        }
    }

    /// Sends many requests of the API, 32 at a time. `request` returns the end of the subject, and the body.
    pub fn request_all(&mut self, count: u64, request: impl Fn(u64) -> (String, Value)) -> Result<(), BenchError> {
        let is_success = |payload: &[u8]| !payload.is_empty() && !is_refusal(payload);
        let mut window = Window::new(32, is_success, |number, slot, text| {
            let (subject, body) = request(number);
            let body = body.to_string();
            text.extend(format!("PUB $JS.API.{subject} _INBOX.request1.{slot} {}\r\n{body}\r\n", body.len()).bytes());
        });
        let (bound, mut nanos) = (Duration::from_secs(600), Vec::new());
        window.run(&mut self.connection, count, bound, &mut nanos)?;
        if nanos.len() as u64 == count { Ok(()) } else { Err(BenchError::TooSlow { what: "the requests", bound }) }
    }

    /// Makes the streams `I0`, `I1` and so on, with the subjects `i.0`, `i.1`.
    pub fn create_numbered_streams(&mut self, count: u64) -> Result<(), BenchError> {
        let replicas = self.replicas;
        self.request_all(count, |number| {
            let (name, subject) = (format!("I{number}"), format!("i.{number}"));
            (format!("STREAM.CREATE.{name}"), json!({"name": name, "subjects": [subject], "num_replicas": replicas}))
        })
    }

    /// Makes a stream on one subject.
    pub fn create_stream(&mut self, name: &str, subject: &str, storage: Storage) -> Result<(), BenchError> {
        self.create_stream_with(name, subject, storage, NO_LIMIT)
    }

    /// Makes a stream with more settings, which the client's server leads.
    pub fn create_stream_with(
        &mut self,
        name: &str,
        subject: &str,
        storage: Storage,
        more: &str,
    ) -> Result<(), BenchError> {
        self.create_anywhere(name, subject, storage, more)?;
        self.lead_here("STREAM", name)
    }

    /// Makes a stream, which any server may lead.
    pub fn create_anywhere(
        &mut self,
        name: &str,
        subject: &str,
        storage: Storage,
        more: &str,
    ) -> Result<(), BenchError> {
        let replicas = self.replicas;
        let storage = if storage == Storage::File { "file" } else { "memory" };
        let config = format!(
            "{{\"name\":\"{name}\",\"subjects\":[\"{subject}\"],\"retention\":\"limits\",\"max_consumers\":-1,\
             \"max_msgs\":-1,\"max_bytes\":-1,\"max_msg_size\":-1,\"max_age\":0,\"discard\":\"old\",\
             \"storage\":\"{storage}\",\"num_replicas\":{replicas},{more}}}"
        );
        self.request(&format!("$JS.API.STREAM.CREATE.{name}"), &config).map(|_| ())
    }

    /// How many messages a stream has.
    pub fn messages(&mut self, stream: &str) -> Result<u64, BenchError> {
        let info = self.request(&format!("$JS.API.STREAM.INFO.{stream}"), "")?;
        number_behind(&info, b"\"messages\":").ok_or_else(|| BenchError::protocol("an info without messages", &info))
    }
}

/// Counts the followers that the `cluster` of an info lists as current.
fn current_followers(cluster: &Value) -> usize {
    let followers = cluster["replicas"].as_array().into_iter().flatten();
    followers.filter(|follower| follower["current"] == true && follower["offline"] != true).count()
}

/// Whether an answer of the API is an error.
fn is_refusal(payload: &[u8]) -> bool {
    memchr::memmem::find(payload, b"\"error\":").is_some()
}

/// The number behind the first place where `key` stands.
pub fn number_behind(text: &[u8], key: &[u8]) -> Option<u64> {
    let start = memchr::memmem::find(text, key)? + key.len();
    let rest = text.get(start..)?;
    let length = rest.iter().position(|byte| !byte.is_ascii_digit()).unwrap_or(rest.len());
    std::str::from_utf8(rest.get(..length)?).ok()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::number_behind;

    #[test]
    fn numbers_are_found_behind_their_keys() {
        assert_eq!(number_behind(b"{\"messages\":120,\"x\":1}", b"\"messages\":"), Some(120));
        assert_eq!(number_behind(b"{\"messages\":", b"\"messages\":"), None);
    }
}
