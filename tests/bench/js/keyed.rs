//! Order by key: beside an ordinary consumer, beside partitions on nats-server, and behind a stuck key.
//!
//! nats-server has no order by key. Its side of each row is the nearest thing that it offers.

use std::collections::VecDeque;
use std::io::Write;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use support::{Implementation, Random};

use super::publish::preload;
use super::setup::{Client, number_behind};
use super::{JsWork, ReplicatedTask, Storage, Sync, Task};
use crate::connection::{Connection, Frame};
use crate::error::BenchError;
use crate::measure::{Figures, Span, whole};
use crate::round::Round;
use crate::scenario::{Goal, Scenario, Work};

pub const BESIDE_ORDINARY: &str = "time / that of an ordinary consumer";
const OTHER_KEYS: &str = "seconds until the other keys are done";
const CONSUMER_BYTES: &str = "bytes of one more such consumer on each server";

const KEYS: u64 = 1000;
/// Also the number of partitions.
const WORKERS: u64 = 32;
/// How long a slow message takes.
const SLOW: Duration = Duration::from_secs(1);
/// Consumers whose memory is measured. The first one is not among them.
const FURTHER_CONSUMERS: u64 = 32;
/// After this pause the stream has dropped its cached blocks, which are far larger than a consumer.
const REST: Duration = Duration::from_secs(40);
/// Longest time of one consumer's work.
const BOUND: Duration = Duration::from_secs(300);

/// What is done with 1,000 keys.
#[derive(Clone, Copy, Debug)]
pub enum KeyedTask {
    /// 32 workers pull batches of 10, and acknowledge at once. nats-server runs an ordinary consumer.
    Fast { messages: u64 },
    /// 1 % of the messages take a second. nats-server runs 32 partitions with `max_ack_pending: 1`.
    Slow {
        /// Whether a worker waits for its slow message. If so, the 32 workers limit both sides to 3,200 messages a second.
        is_blocking: bool,
        messages: u64,
    },
    /// Each key has one message, behind those of a key that is never acknowledged. nats-server skips these with a filter.
    Stuck {
        /// Messages of the stuck key.
        messages: u64,
    },
}

/// Returns the rows, for one server and for three replicas.
pub fn scenarios() -> impl Iterator<Item = Scenario> {
    use KeyedTask::{Fast, Slow, Stuck};
    let limits = |limits| Goal { limits, ..Goal::default() };
    let time = |ratio| Goal { time_ratio: Some(ratio), ..Goal::default() };
    let slow = |is_blocking| Slow { is_blocking, messages: 100_000 };
    let stuck = limits(&[(OTHER_KEYS, 5.0), (CONSUMER_BYTES, 1024.0 * 1024.0)]);
    [
        (["js.keyed", "cl.r3.keyed"], Fast { messages: 100_000 }, limits(&[(BESIDE_ORDINARY, 2.0)])),
        (["js.keyed.slow", "cl.r3.keyed.slow"], slow(false), time(0.2)),
        (["js.keyed.blocking", "cl.r3.keyed.blocking"], slow(true), time(1.0)),
        (["js.keyed.stuck", "cl.r3.keyed.stuck"], Stuck { messages: 1_000_000 }, stuck),
    ]
    .into_iter()
    .flat_map(|([alone, replicated], task, goal)| {
        let (sync, task) = (Sync::Defaults, Task::Keyed(task));
        [
            (alone, Work::JetStream(JsWork { storage: Storage::File, sync, task })),
            (replicated, Work::Replicated(ReplicatedTask::Plain(sync, task))),
        ]
        .map(|(name, work)| Scenario { name, work, is_tls: false, goal })
    })
}

impl KeyedTask {
    /// Runs the scenario, until the consumers have taken in all acknowledgements.
    ///
    /// # Errors
    /// Any error of the socket or the server; a build without order by key; too slow.
    pub fn run(self, round: &Round<'_>) -> Result<Figures, BenchError> {
        let (Self::Fast { messages } | Self::Slow { messages, .. } | Self::Stuck { messages }) = self;
        let messages = round.scaled(messages);
        let mut client = Client::open(round)?;
        client.create_stream("S", "s.>", Storage::File)?;
        client.connection.send(b"SUB _INBOX.bench1234.* 1\r\nSUB _INBOX.pull 3\r\n")?;
        let mut fill = |count, subject: &dyn Fn(u64) -> String| {
            preload(&mut client.connection, count, 4000, subject, &"x".repeat(128))
        };
        let subject_of = |key| format!("s.{}.{key}", key % WORKERS);
        if matches!(self, Self::Stuck { .. }) {
            fill(messages, &|_| "s.stuck".to_owned())?;
            fill(KEYS, &subject_of)?;
        } else {
            fill(messages, &|number| subject_of(drawn(number, KEYS)))?;
        }
        let is_ours = round.server.implementation() == Implementation::NatsRs;
        let ordered = json!({"metadata": {"nats-rs.order_by": "subject"}});
        let workers = Workers { pulls: WORKERS, batch: 10, messages, pace: Pace::Fast };
        match self {
            Self::Fast { .. } => {
                let ordinary = workers.run(round, &mut client, &[("ordinary".to_owned(), json!({}))])?;
                if !is_ours {
                    return Ok(ordinary);
                }
                let figures = workers.run(round, &mut client, &[("C".to_owned(), ordered)])?;
                Ok(Figures { named: vec![(BESIDE_ORDINARY, figures.wall_seconds / ordinary.wall_seconds)], ..figures })
            }
            Self::Slow { is_blocking, .. } if is_ours => {
                let workers = Workers { batch: 1, pace: Pace::Slow { is_blocking }, ..workers };
                workers.run(round, &mut client, &[("C".to_owned(), ordered)])
            }
            Self::Slow { is_blocking, .. } => {
                let config = |part| json!({"filter_subject": format!("s.{part}.*"), "max_ack_pending": 1});
                let partitions: Vec<_> = (0..WORKERS).map(|part| (format!("P{part}"), config(part))).collect();
                let workers = Workers { pulls: 1, batch: 1, pace: Pace::Slow { is_blocking }, ..workers };
                workers.run(round, &mut client, &partitions)
            }
            Self::Stuck { .. } => {
                let workers =
                    Workers { messages: KEYS, pace: if is_ours { Pace::Stuck } else { Pace::Fast }, ..workers };
                if !is_ours {
                    return workers.run(round, &mut client, &[("C".to_owned(), json!({"filter_subject": "s.*.*"}))]);
                }
                let figures = workers.run(round, &mut client, &[("C".to_owned(), ordered.clone())])?;
                thread::sleep(REST);
                let before = round.resident_bytes()?;
                for number in 0..FURTHER_CONSUMERS {
                    workers.run(round, &mut client, &[(format!("C{number}"), ordered.clone())])?;
                }
                thread::sleep(REST);
                let grown = whole(round.resident_bytes()?.saturating_sub(before));
                let each = grown / whole(FURTHER_CONSUMERS * round.servers().count() as u64);
                Ok(Figures { named: vec![(OTHER_KEYS, figures.wall_seconds), (CONSUMER_BYTES, each)], ..figures })
            }
        }
    }
}

/// Returns a random number below `bound` that is the same for the same `number`.
fn drawn(number: u64, bound: u64) -> u64 {
    Random::new(number + 1).fork().fork().below(bound)
}

/// Which messages are slow does not depend on their keys, which are drawn from other numbers.
fn is_slow(seq: u64) -> bool {
    drawn(seq + (1 << 40), 100) == 0
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Pace {
    Fast,
    Slow {
        is_blocking: bool,
    },
    /// The first message of the stream is never acknowledged.
    Stuck,
}

/// All workers of some consumers, on one connection.
#[derive(Clone, Copy)]
struct Workers {
    /// Workers of each consumer. Each has one pull request out.
    pulls: u64,
    /// Above 1 only with a single consumer.
    batch: u64,
    /// Messages to acknowledge.
    messages: u64,
    pace: Pace,
}

impl Workers {
    /// Creates consumers with these names and further settings, and measures their work.
    fn run(self, round: &Round<'_>, client: &mut Client, consumers: &[(String, Value)]) -> Result<Figures, BenchError> {
        for (name, more) in consumers {
            let mut config = more.clone();
            (config["durable_name"], config["ack_policy"]) = (json!(name), json!("explicit"));
            config["ack_wait"] = json!(3_600_000_000_000_u64);
            let body = json!({"stream_name": "S", "config": config}).to_string();
            let created = client.request(&format!("$JS.API.CONSUMER.DURABLE.CREATE.S.{name}"), &body)?;
            if !more["metadata"].is_null() && number_behind(&created, b"\"active_keys\":").is_none() {
                return Err(BenchError::protocol("a consumer without order by key", &created));
            }
            client.lead_here("CONSUMER", &format!("S.{name}"))?;
        }
        let (span, start) = (Span::begin_all(round.servers())?, Instant::now());
        let mut text = Vec::new();
        for (name, _) in consumers {
            (0..self.pulls).for_each(|_| self.pull(name.as_bytes(), &mut text));
        }
        self.work(&mut client.connection, text, start)?;
        for (name, _) in consumers {
            let left = Some(u64::from(self.pace == Pace::Stuck));
            let info = format!("$JS.API.CONSUMER.INFO.S.{name}");
            while number_behind(&client.request(&info, "")?, b"\"num_ack_pending\":") != left {
                check_time(start)?;
                thread::sleep(Duration::from_millis(2));
            }
        }
        span.end(self.messages)
    }

    /// The request never expires, so the connection receives nothing but messages.
    fn pull(self, consumer: &[u8], text: &mut Vec<u8>) {
        let (consumer, body) = (consumer.escape_ascii(), self.batch.to_string());
        // A vector takes every write.
        let _ = write!(text, "PUB $JS.API.CONSUMER.MSG.NEXT.S.{consumer} _INBOX.pull {}\r\n{body}\r\n", body.len());
    }

    fn work(self, connection: &mut Connection, mut text: Vec<u8>, start: Instant) -> Result<(), BenchError> {
        // When each slow message ends, and what is sent then.
        let mut slow: VecDeque<(Instant, Vec<u8>)> = VecDeque::new();
        let (mut received, mut acknowledged) = (0, 0);
        loop {
            while let Some((_, ending)) = slow.pop_front_if(|(at, _)| *at <= Instant::now()) {
                text.extend(ending);
                acknowledged += 1;
            }
            connection.send(&text)?;
            text.clear();
            if acknowledged >= self.messages {
                return Ok(());
            }
            check_time(start)?;
            if let Some((at, _)) = slow.front()
                && !connection.is_readable(*at)?
            {
                continue;
            }
            connection.inbox.fill(&mut connection.stream)?;
            while let Some(frame) = connection.inbox.next()? {
                let reply = match frame {
                    Frame::Message { reply, payload } if payload.len() == 128 => reply,
                    Frame::Message { payload, .. } => return Err(BenchError::protocol("a wrong message", payload)),
                    Frame::Ping => {
                        text.extend_from_slice(b"PONG\r\n");
                        continue;
                    }
                    Frame::Info | Frame::Pong => continue,
                };
                let (consumer, seq) = origin(reply).ok_or_else(|| BenchError::protocol("a wrong reply", reply))?;
                let mut ack = [b"PUB ", reply, b" 4\r\n+ACK\r\n"].concat();
                received += 1;
                match self.pace {
                    Pace::Slow { is_blocking } if is_slow(seq) => {
                        self.pull(consumer, if is_blocking { &mut ack } else { &mut text });
                        slow.push_back((Instant::now() + SLOW, ack));
                        continue;
                    }
                    Pace::Stuck if seq == 1 => {}
                    Pace::Fast | Pace::Slow { .. } | Pace::Stuck => {
                        text.extend(ack);
                        acknowledged += 1;
                    }
                }
                if received % self.batch == 0 {
                    self.pull(consumer, &mut text);
                }
            }
        }
    }
}

fn check_time(start: Instant) -> Result<(), BenchError> {
    if start.elapsed() > BOUND { Err(BenchError::TooSlow { what: "the workers", bound: BOUND }) } else { Ok(()) }
}

/// The consumer and the sequence in `$JS.ACK.<stream>.<consumer>.<delivered>.<sequence>.<number>.<time>.<pending>`.
fn origin(reply: &[u8]) -> Option<(&[u8], u64)> {
    let mut tokens = reply.rsplit(|byte| *byte == b'.');
    let seq = std::str::from_utf8(tokens.nth(3)?).ok()?.parse().ok()?;
    Some((tokens.nth(1)?, seq))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reply_names_its_consumer_and_sequence() {
        assert_eq!(origin(b"$JS.ACK.S.P7.1.20.10.123456.7"), Some((&b"P7"[..], 20)));
        assert_eq!(origin(b"x"), None);
    }

    #[test]
    fn one_message_in_a_hundred_is_slow() {
        assert!((900..1100).contains(&(1..=100_000).filter(|seq| is_slow(*seq)).count()));
    }
}
