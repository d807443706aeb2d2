//! Many consumers of one stream, or many streams: what is done with one of them should not cost more for that.

use std::thread;
use std::time::{Duration, Instant};

use rustix::process::Signal;
use support::Server;

use super::publish::preload;
use super::setup::{Client, number_behind};
use super::window::Window;
use crate::connection::{Connection, Frame};
use crate::error::BenchError;
use crate::measure::{Figures, Span};
use crate::round::{Round, scaled};

/// Requests that are out while the consumers or streams are made.
const CREATED_AT_ONCE: usize = 64;

/// Messages that are published while no consumer wants them.
const MESSAGES: u64 = 20_000;

/// Consumers that fetch at the same time.
const FETCHED_AT_ONCE: u64 = 100;

/// How long a server may take to be ready again, to stop, or to make everything.
const BOUND: Duration = Duration::from_secs(300);

/// Time between two looks at a server that starts or stops.
const POLL: Duration = Duration::from_millis(3);

/// How long a server gets after a start before it counts as idle, and how long it is watched then.
const SETTLE: Duration = Duration::from_secs(8);
const IDLE_SECONDS: u64 = 5;

/// What is done beside many consumers, each with a filter subject of its own.
#[derive(Clone, Copy, Debug)]
pub enum CrowdTask {
    /// Messages are published that none of the consumers wants.
    Publish,
    /// Each consumer is asked for one message, which is acknowledged.
    Fetch,
}

impl CrowdTask {
    /// Runs the scenario beside so many consumers.
    ///
    /// # Errors
    /// Any error of the socket or the server; a wrong answer.
    pub fn run(self, round: &Round<'_>, consumers: u64) -> Result<Figures, BenchError> {
        let consumers = round.scaled(consumers);
        let mut client = Client::new(round.connect()?)?;
        client.connection.send(b"SUB _INBOX.bench1234.* 1\r\n")?;
        create_consumers(&mut client, consumers)?;
        match self {
            Self::Publish => {
                let span = Span::begin(round.server)?;
                preload(&mut client.connection, MESSAGES, 256, |_| "s.other".to_owned(), &"x".repeat(128))?;
                span.end(MESSAGES)
            }
            Self::Fetch => {
                let subject = |number| format!("s.c{number}");
                preload(&mut client.connection, consumers, 256, subject, &"x".repeat(128))?;
                client.connection.send(b"SUB _INBOX.pull 3\r\n")?;
                let span = Span::begin(round.server)?;
                for first in (0..consumers).step_by(usize::try_from(FETCHED_AT_ONCE).unwrap_or(1)) {
                    fetch(&mut client.connection, first..consumers.min(first + FETCHED_AT_ONCE))?;
                }
                wait_for_acks(&mut client, consumers - 1)?;
                span.end(consumers)
            }
        }
    }
}

/// Asks each of some consumers for its message and acknowledges it.
fn fetch(connection: &mut Connection, consumers: std::ops::Range<u64>) -> Result<(), BenchError> {
    let mut text = String::new();
    for number in consumers.clone() {
        text.push_str(&format!("PUB $JS.API.CONSUMER.MSG.NEXT.S.C{number} _INBOX.pull 1\r\n1\r\n"));
    }
    connection.send(text.as_bytes())?;
    let (mut acks, mut received) = (Vec::new(), 0);
    while received < consumers.end - consumers.start {
        connection.inbox.fill(&mut connection.stream)?;
        while let Some(frame) = connection.inbox.next()? {
            match frame {
                Frame::Message { reply, payload } if payload.len() == 128 => {
                    received += 1;
                    acks.extend_from_slice(b"PUB ");
                    acks.extend_from_slice(reply);
                    acks.extend_from_slice(b" 4\r\n+ACK\r\n");
                }
                Frame::Message { payload, .. } => return Err(BenchError::protocol("a wrong message", payload)),
                Frame::Ping => acks.extend_from_slice(b"PONG\r\n"),
                Frame::Info | Frame::Pong => {}
            }
        }
    }
    connection.send(&acks)
}

fn wait_for_acks(client: &mut Client, consumer: u64) -> Result<(), BenchError> {
    let start = Instant::now();
    while number_behind(&consumer_info(client, consumer)?, b"\"num_ack_pending\":") != Some(0) {
        if start.elapsed() > BOUND {
            return Err(BenchError::TooSlow { what: "acknowledging", bound: BOUND });
        }
    }
    Ok(())
}

fn consumer_info(client: &mut Client, number: u64) -> Result<Vec<u8>, BenchError> {
    client.request(&format!("$JS.API.CONSUMER.INFO.S.C{number}"), "")
}

/// Makes a stream that may have as many consumers as it is given.
pub fn create_stream(client: &mut Client) -> Result<(), BenchError> {
    let config = "{\"name\":\"S\",\"subjects\":[\"s.>\"],\"max_consumers\":1000000,\"num_replicas\":1}";
    client.request("$JS.API.STREAM.CREATE.S", config).map(|_| ())
}

fn create_consumers(client: &mut Client, count: u64) -> Result<(), BenchError> {
    create_stream(client)?;
    create(&mut client.connection, count, |number| {
        let body = format!(
            "{{\"stream_name\":\"S\",\"config\":{{\"durable_name\":\"C{number}\",\"name\":\"C{number}\",\
             \"filter_subject\":\"s.c{number}\",\"deliver_policy\":\"all\",\"ack_policy\":\"explicit\",\
             \"replay_policy\":\"instant\",\"num_replicas\":1}}}}"
        );
        (format!("$JS.API.CONSUMER.DURABLE.CREATE.S.C{number}"), body)
    })
}

fn create_streams(client: &mut Client, count: u64) -> Result<(), BenchError> {
    create(&mut client.connection, count, |number| {
        let body = format!("{{\"name\":\"S{number}\",\"subjects\":[\"s{number}.>\"],\"num_replicas\":1}}");
        (format!("$JS.API.STREAM.CREATE.S{number}"), body)
    })
}

fn create(
    connection: &mut Connection,
    count: u64,
    request: impl Fn(u64) -> (String, String),
) -> Result<(), BenchError> {
    let is_granted = |payload: &[u8]| memchr::memmem::find(payload, b"\"error\":").is_none();
    let mut window = Window::new(CREATED_AT_ONCE, is_granted, |number, slot, text| {
        let (subject, body) = request(number);
        let line = format!("PUB {subject} _INBOX.bench1234.{slot} {}\r\n{body}\r\n", body.len());
        text.extend_from_slice(line.as_bytes());
    });
    window.run(connection, count, BOUND, &mut Vec::new())
}

/// A server with many consumers or streams that stops or starts.
#[derive(Clone, Copy, Debug)]
pub enum Reopening {
    /// It starts with many consumers of one stream, until the last one answers.
    Start { consumers: u64 },
    /// It has started with them, and nobody does anything; counts seconds.
    Idle { consumers: u64 },
    /// It stops with many streams, each with a message.
    Stop { streams: u64 },
}

impl Reopening {
    /// Makes the consumers or streams, and measures.
    pub fn run(self, server: &mut Server, scale: f64) -> Result<Figures, BenchError> {
        let mut client = Client::new(Connection::open(server.address(), None)?)?;
        client.connection.send(b"SUB _INBOX.bench1234.* 1\r\n")?;
        match self {
            Self::Start { consumers } | Self::Idle { consumers } => {
                let consumers = scaled(consumers, scale);
                create_consumers(&mut client, consumers)?;
                stop(server)?;
                let start = Instant::now();
                server.restart()?;
                let mut figures = wait_for_consumer(server, consumers - 1, start)?;
                if matches!(self, Self::Idle { .. }) {
                    thread::sleep(SETTLE);
                    let span = Span::begin(server)?;
                    thread::sleep(Duration::from_secs(IDLE_SECONDS));
                    figures = span.end(IDLE_SECONDS)?;
                }
                Ok(figures)
            }
            Self::Stop { streams } => {
                let streams = scaled(streams, scale);
                create_streams(&mut client, streams)?;
                preload(&mut client.connection, streams, 256, |number| format!("s{number}.a"), &"x".repeat(128))?;
                stop(server)
            }
        }
    }
}

/// Stops a server; counts one stop.
fn stop(server: &mut Server) -> Result<Figures, BenchError> {
    let process = server.process();
    let (start, before) = (Instant::now(), process.cpu_time()?);
    let mut cpu_time = before;
    server.signal(Signal::TERM)?;
    // What a process has used is not told any more once it has ended.
    while server.wait_exit(POLL).is_err() {
        cpu_time = process.cpu_time().unwrap_or(cpu_time);
        if start.elapsed() > BOUND {
            return Err(BenchError::TooSlow { what: "stopping", bound: BOUND });
        }
    }
    let (cpu_seconds, wall_seconds) = ((cpu_time - before).as_secs_f64(), start.elapsed().as_secs_f64());
    Ok(Figures { messages: 1, cpu_seconds, wall_seconds, ..Figures::default() })
}

fn wait_for_consumer(server: &Server, number: u64, start: Instant) -> Result<Figures, BenchError> {
    loop {
        let asked = Connection::open(server.address(), None)
            .and_then(Client::new)
            .and_then(|mut client| consumer_info(&mut client, number));
        match asked {
            Ok(_) => break,
            Err(error) if start.elapsed() > BOUND => return Err(error),
            Err(_) => thread::sleep(POLL),
        }
    }
    let wall_seconds = start.elapsed().as_secs_f64();
    let cpu_seconds = server.process().cpu_time()?.as_secs_f64();
    let rss_peak_bytes = server.process().resident_bytes_peak()?;
    Ok(Figures { messages: 1, cpu_seconds, wall_seconds, rss_peak_bytes, ..Figures::default() })
}
