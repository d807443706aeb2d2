//! [`Steady`]: a publisher at a fixed rate that repeats nothing, so that each failure shows.

use std::fmt::Write;
use std::time::{Duration, Instant};

use support::{Message, Received};

use super::window::is_pub_ack;
use super::writer::connect;
use crate::error::BenchError;

/// The messages that are due leave together at about this interval.
const TICK: Duration = Duration::from_millis(1);

/// A message without a response after this time has failed, as with the defaults of the official clients.
const TIMEOUT: Duration = Duration::from_secs(5);

/// What is published.
pub struct Steady {
    /// Messages in each second.
    pub per_second: u64,
    /// They go to so many subjects in turn, from `i.0` on.
    pub subjects: u64,
    /// One of so many messages has a reply subject.
    pub reply_period: u64,
}

/// What has become of the messages.
#[derive(Default)]
pub struct Outcome {
    /// All messages.
    pub sent: u64,
    /// Those that got an error, or no response.
    pub failed: u64,
    /// How long each acknowledgement took.
    pub nanos: Vec<u64>,
    /// The longest time between two of them.
    pub longest_gap_nanos: u64,
}

impl Steady {
    /// Publishes until `is_done`, and waits for the last responses.
    ///
    /// # Errors
    /// The connection fails.
    pub fn run(&self, server: std::net::SocketAddr, is_done: impl Fn() -> bool) -> Result<Outcome, BenchError> {
        let (mut peer, payload, start) = (connect(server)?, "x".repeat(128), Instant::now());
        let nanos = || u64::try_from(start.elapsed().as_nanos()).unwrap_or(u64::MAX);
        let (mut outcome, mut requests, mut responses, mut sent_at) = (Outcome::default(), 0, 0, start);
        let mut unread = Vec::<u8>::new();
        let mut acknowledged_at = 0;
        while !is_done() || (responses < requests && sent_at.elapsed() < TIMEOUT) {
            if !is_done() && sent_at.elapsed() >= TICK {
                let (mut text, now) = (String::new(), nanos());
                while outcome.sent < now * self.per_second / 1_000_000_000 {
                    let has_reply = outcome.sent.is_multiple_of(self.reply_period);
                    let reply = if has_reply { format!("_W.{now}") } else { String::new() };
                    write!(text, "PUB i.{} {reply} 128\r\n{payload}\r\n", outcome.sent % self.subjects)
                        .expect("a string");
                    (outcome.sent, requests) = (outcome.sent + 1, requests + u64::from(has_reply));
                }
                peer.send(text)?;
                sent_at = Instant::now();
            }
            match peer.read_more(TICK)? {
                Received::Bytes(bytes) => unread.extend(bytes),
                Received::Nothing => continue,
                Received::End => return Err(BenchError::Closed { while_doing: "while it published" }),
            }
            let mut rest = unread.as_slice();
            while let Some((response, after)) = Message::parse(rest) {
                (responses, rest) = (responses + 1, after);
                let began = response.subject.strip_prefix("_W.").and_then(|it| it.parse::<u64>().ok());
                if let Some(began) = began
                    && is_pub_ack(&response.payload)
                {
                    let now = nanos();
                    outcome.nanos.push(now - began);
                    outcome.longest_gap_nanos = outcome.longest_gap_nanos.max(now - acknowledged_at);
                    acknowledged_at = now;
                }
            }
            unread = rest.to_vec();
        }
        outcome.failed = responses.max(requests) - outcome.nanos.len() as u64;
        Ok(outcome)
    }
}
