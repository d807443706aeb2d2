//! A publisher that continues while servers stop: it repeats each message, with its ID, until it is acknowledged.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::net::SocketAddr;
use std::thread;
use std::time::{Duration, Instant};

use support::{Error, Peer};

use super::window::is_pub_ack;
use crate::error::BenchError;

/// After this silence, messages are sent again.
const SILENCE_MAX: Duration = Duration::from_millis(50);
const LARGE_SILENCE_MAX: Duration = Duration::from_secs(5);
/// The pause before rejected messages are sent again.
const RETRY_PAUSE: Duration = Duration::from_millis(5);
/// What each rejected message adds to that pause, so that repeating thousands does not keep the servers busy.
const RETRY_PAUSE_EACH: Duration = Duration::from_micros(50);
/// How long a message may stay without an acknowledgement.
const BOUND: Duration = Duration::from_secs(120);

/// A publisher with a list of servers.
pub struct Writer {
    /// The first one is in use.
    addresses: Vec<SocketAddr>,
    peer: Option<Peer>,
    payload: String,
    silence_max: Duration,
    /// Messages that were acknowledged.
    pub written: u64,
}

impl Writer {
    /// Connects with the first message.
    pub fn new(addresses: Vec<SocketAddr>) -> Self {
        Self { addresses, peer: None, payload: " ".repeat(128), silence_max: SILENCE_MAX, written: 0 }
    }

    /// Changes to another server if the one at `address` is in use.
    pub fn avoid(&mut self, address: SocketAddr) {
        if self.addresses.first() == Some(&address) {
            self.addresses.rotate_left(1);
            self.peer = None;
        }
    }

    /// Publishes `count` messages of 64 KiB, 32 at a time.
    ///
    /// A sync may take over a second meanwhile. The leader then hands over, and some messages get "no responders".
    pub fn write_large(&mut self, subject: &str, count: u64) -> Result<(), BenchError> {
        let (addresses, payload) = (self.addresses.clone(), "x".repeat(64 << 10));
        let mut large = Self { addresses, peer: None, payload, silence_max: LARGE_SILENCE_MAX, written: self.written };
        self.written += count;
        while large.written < self.written {
            large.write((large.written..self.written).take(32).map(|_| subject.to_owned()))?;
        }
        Ok(())
    }

    /// Publishes a message of 128 bytes on each subject, and returns how long it took until all were acknowledged.
    ///
    /// # Errors
    /// [`BenchError::TooSlow`].
    pub fn write(&mut self, subjects: impl IntoIterator<Item = String>) -> Result<Duration, BenchError> {
        let start = Instant::now();
        let mut waiting: BTreeMap<u64, String> = (self.written..).zip(subjects).collect();
        self.written += waiting.len() as u64;
        loop {
            match self.attempt(&mut waiting) {
                Ok(()) if waiting.is_empty() => return Ok(start.elapsed()),
                Ok(()) | Err(Error::Deadline { .. }) => {}
                Err(_) => self.avoid(self.addresses[0]),
            }
            if start.elapsed() > BOUND {
                return Err(BenchError::TooSlow { what: "an acknowledgement", bound: BOUND });
            }
            thread::sleep(RETRY_PAUSE + RETRY_PAUSE_EACH * u32::try_from(waiting.len()).unwrap_or(u32::MAX));
        }
    }

    /// Sends all waiting messages and reads as many responses.
    fn attempt(&mut self, waiting: &mut BTreeMap<u64, String>) -> support::Result<()> {
        let mut peer = match self.peer.take() {
            Some(peer) => peer,
            None => connect(self.addresses[0])?,
        };
        let mut text = String::new();
        for (number, subject) in &*waiting {
            let headers = format!("NATS/1.0\r\nNats-Msg-Id: {number}\r\n\r\n");
            let (head, all) = (headers.len(), headers.len() + self.payload.len());
            write!(text, "HPUB {subject} _W.{number} {head} {all}\r\n{headers}{}\r\n", self.payload).expect("a string");
        }
        peer.set_patience(BOUND);
        peer.send(text)?;
        peer.set_patience(self.silence_max);
        let peer = self.peer.insert(peer);
        let mut responses_due = waiting.len();
        while responses_due > 0 {
            let message = peer.read_message()?;
            let number = message.subject.strip_prefix("_W.").and_then(|number| number.parse().ok());
            // A message that was sent twice may be acknowledged twice.
            if let Some(number) = number.filter(|number| waiting.contains_key(number)) {
                responses_due -= 1;
                if is_pub_ack(&message.payload) {
                    waiting.remove(&number);
                }
            }
        }
        Ok(())
    }
}

pub(super) fn connect(address: SocketAddr) -> support::Result<Peer> {
    let mut peer = Peer::open(address)?;
    peer.handshake("{\"verbose\":false,\"headers\":true,\"no_responders\":true}")?;
    peer.send("SUB _W.* 1\r\n")?;
    peer.set_patience(BOUND);
    Ok(peer)
}
