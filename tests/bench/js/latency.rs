//! latency: how long acknowledgements take while one publisher sends at half of the server's highest rate.
//!
//! Each time counts from when the message was planned. Otherwise, a stall that holds up the publisher would hide itself.

use std::time::{Duration, Instant};

use super::window::is_pub_ack;
use super::{JsWork, LOOP_BOUND, Publish, Storage, Subjects, Sync, Task};
use crate::connection::{Connection, Frame};
use crate::error::BenchError;
use crate::measure::{Figures, Latency, Span, whole};
use crate::round::{Round, scaled};
use crate::scenario::{Goal, Scenario, Work};

/// The load that finds the highest rate. Only its bound ends it.
const HIGHEST: Publish = Publish {
    window: 256,
    payload_bytes: 128,
    subjects: Subjects::One,
    messages: 1 << 40,
    bound: Duration::from_secs(1),
};

/// The length of the fixed rate at every scale. At 1,500 messages a second, only four are above the p99.9.
const SECONDS: u64 = 3;

/// The shortest time between two writes. With a write for each message, the publisher would take a core from the server.
const PAUSE: Duration = Duration::from_micros(100);

/// The publisher waits at this number, because nats-server drops messages when the queue of a stream is full.
const IN_FLIGHT_MAX: u64 = 4000;

/// Returns the rows.
pub fn scenarios() -> [Scenario; 3] {
    // Each server has its own rate, so a lower latency only counts if the rate is not lower.
    let goal = Goal { time_ratio: Some(1.0), p50_ratio: Some(1.0), ..Goal::default() };
    [("latency.safe", Sync::Defaults), ("latency.file", Sync::Lazy), ("latency.always", Sync::Always)].map(
        |(name, sync)| {
            let work = Work::JetStream(JsWork { storage: Storage::File, sync, task: Task::HalfRate });
            Scenario { name, work, is_tls: false, goal }
        },
    )
}

/// Finds the highest rate, publishes at half of it, and counts those acknowledgements.
///
/// # Errors
/// Any error of the socket or the server; a rejected message; too slow.
pub fn run(round: &Round<'_>, storage: Storage) -> Result<Figures, BenchError> {
    let per_second = HIGHEST.run(round, storage)?.rate() / 2.0;
    let messages = scaled(SECONDS, per_second);
    let mut connection = round.connect()?;
    connection.send(b"SUB _INBOX.latency 1\r\n")?;
    connection.ping()?;
    let span = Span::begin_all(round.servers())?;
    let nanos = publish(&mut connection, messages, per_second)?;
    let figures = span.end(messages)?;
    Ok(Figures { latency: Latency::of(nanos), ..figures })
}

/// Returns the latency of each message. A stream acknowledges the messages of one connection in order.
fn publish(connection: &mut Connection, messages: u64, per_second: f64) -> Result<Vec<u64>, BenchError> {
    let payload = "x".repeat(HIGHEST.payload_bytes);
    let request = format!("PUB s.a _INBOX.latency {}\r\n{payload}\r\n", payload.len());
    let mut nanos = Vec::with_capacity(usize::try_from(messages).unwrap_or(0));
    let mut text = Vec::new();
    let start = Instant::now();
    let planned = |number: u64| start + Duration::from_secs_f64(whole(number) / per_second);
    let mut next_write = start;
    let mut sent = 0;
    while (nanos.len() as u64) < messages {
        let now = Instant::now();
        if now > start + LOOP_BOUND {
            return Err(BenchError::TooSlow { what: "the fixed rate", bound: LOOP_BOUND });
        }
        let sent_max = messages.min(nanos.len() as u64 + IN_FLIGHT_MAX);
        if sent < sent_max && next_write <= now {
            text.clear();
            while sent < sent_max && planned(sent) <= now {
                text.extend_from_slice(request.as_bytes());
                sent += 1;
            }
            connection.send(&text)?;
            next_write = planned(sent).max(now + PAUSE);
        }
        if sent < sent_max && !connection.is_readable(next_write)? {
            continue;
        }
        connection.inbox.fill(&mut connection.stream)?;
        let received_at = Instant::now();
        while let Some(frame) = connection.inbox.next()? {
            match frame {
                Frame::Message { payload, .. } if is_pub_ack(payload) => {
                    let latency = received_at - planned(nanos.len() as u64);
                    nanos.push(u64::try_from(latency.as_nanos()).unwrap_or(u64::MAX));
                }
                Frame::Message { payload, .. } => return Err(BenchError::protocol("a wrong answer", payload)),
                Frame::Ping => connection.send(b"PONG\r\n")?,
                Frame::Info | Frame::Pong => {}
            }
        }
    }
    Ok(nanos)
}
