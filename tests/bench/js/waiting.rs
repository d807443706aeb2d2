//! Many connections, each of which waits for the response to its one request. In a cluster, they use all servers in turn.

use std::thread;
use std::time::{Duration, Instant};

use rustix::event::epoll;
use serde_json::json;

use super::Storage;
use super::read::{acks_pending, filled_stream};
use super::setup::{Client, NO_LIMIT};
use super::window::is_pub_ack;
use crate::connection::{Connection, Frame};
use crate::error::BenchError;
use crate::measure::{Figures, Latency, Span};
use crate::receive::wait_for_events;
use crate::round::Round;

/// Events taken from the kernel at once.
const EVENTS_MAX: usize = 256;

/// No request is sent after this time.
const BOUND: Duration = Duration::from_secs(8);

/// Runs publishers, into one stream or each into its own, and counts acknowledgements.
///
/// # Errors
/// Any error of the sockets or the server.
pub fn publishers(
    round: &Round<'_>,
    storage: Storage,
    count: usize,
    has_own_stream: bool,
    messages: u64,
) -> Result<Figures, BenchError> {
    let mut client = Client::open(round)?;
    if has_own_stream {
        for index in 0..count {
            client.create_anywhere(&format!("S{index}"), &format!("s.{index}"), storage, NO_LIMIT)?;
        }
    } else {
        client.create_stream("S", "s.>", storage)?;
    }
    let mut requesters = connect(round, count, is_pub_ack, |index| (format!("s.{index}"), "x".repeat(128)))?;
    let span = Span::begin_all(round.servers())?;
    let nanos = request_at_once(&mut requesters, round.scaled(messages))?;
    let figures = span.end(nanos.len() as u64)?;
    Ok(Figures { latency: Latency::of(nanos), ..figures })
}

/// Runs workers that each fetch one message of the same consumer and acknowledge it, and counts the messages.
///
/// # Errors
/// Any error of the sockets or the server; acknowledgements that the consumer does not take in.
pub fn workers(round: &Round<'_>, storage: Storage, count: usize, messages: u64) -> Result<Figures, BenchError> {
    let messages = round.scaled(messages);
    let mut client = filled_stream(round, storage, messages)?;
    let consumer = json!({"stream_name": "S", "config": {"durable_name": "C", "ack_policy": "explicit"}});
    client.request("$JS.API.CONSUMER.DURABLE.CREATE.S.C", &consumer.to_string())?;
    client.lead_here("CONSUMER", "S.C")?;
    let pull = json!({"batch": 1, "expires": 10_000_000_000_u64}).to_string();
    let request = |_| ("$JS.API.CONSUMER.MSG.NEXT.S.C".to_owned(), pull.clone());
    let mut requesters = connect(round, count, |payload| payload.len() == 128, request)?;
    let span = Span::begin_all(round.servers())?;
    let nanos = request_at_once(&mut requesters, messages)?;
    let start = Instant::now();
    while acks_pending(&mut client)? > 0 {
        if start.elapsed() > BOUND {
            return Err(BenchError::TooSlow { what: "acknowledging", bound: BOUND });
        }
        thread::sleep(Duration::from_millis(1));
    }
    let figures = span.end(nanos.len() as u64)?;
    Ok(Figures { latency: Latency::of(nanos), ..figures })
}

/// A connection that repeats one request, and acknowledges the responses that have a reply subject.
struct Requester {
    connection: Connection,
    request: Vec<u8>,
    is_answer: fn(&[u8]) -> bool,
    /// What leaves with the next write.
    unsent: Vec<u8>,
    sent_at: Instant,
}

impl Requester {
    fn request(&mut self) -> Result<(), BenchError> {
        self.sent_at = Instant::now();
        self.unsent.extend_from_slice(&self.request);
        self.flush()
    }

    fn flush(&mut self) -> Result<(), BenchError> {
        self.connection.send(&self.unsent)?;
        self.unsent.clear();
        Ok(())
    }

    /// Returns how long the request took, if its response has arrived.
    fn take_response(&mut self) -> Result<Option<u64>, BenchError> {
        self.connection.inbox.fill(&mut self.connection.stream)?;
        while let Some(frame) = self.connection.inbox.next()? {
            match frame {
                Frame::Message { reply, payload } if (self.is_answer)(payload) => {
                    if !reply.is_empty() {
                        self.unsent.extend([b"PUB ", reply, b" 4\r\n+ACK\r\n"].concat());
                    }
                    return Ok(Some(u64::try_from(self.sent_at.elapsed().as_nanos()).unwrap_or(u64::MAX)));
                }
                Frame::Message { payload, .. } => return Err(BenchError::protocol("a wrong answer", payload)),
                Frame::Ping => self.connection.send(b"PONG\r\n")?,
                Frame::Info | Frame::Pong => {}
            }
        }
        Ok(None)
    }
}

/// Connects `count` requesters. `request` returns the subject and the payload of one.
fn connect(
    round: &Round<'_>,
    count: usize,
    is_answer: fn(&[u8]) -> bool,
    request: impl Fn(usize) -> (String, String),
) -> Result<Vec<Requester>, BenchError> {
    let servers: Vec<_> = round.servers().collect();
    let mut requesters = Vec::new();
    for (index, server) in servers.iter().cycle().take(count).enumerate() {
        let mut connection = round.connect_to(server)?;
        connection.send(format!("SUB _INBOX.pub{index:06}.* 1\r\n").as_bytes())?;
        connection.ping()?;
        let (subject, payload) = request(index);
        let request = format!("PUB {subject} _INBOX.pub{index:06}.1 {}\r\n{payload}\r\n", payload.len()).into_bytes();
        requesters.push(Requester { connection, request, is_answer, unsent: Vec::new(), sent_at: Instant::now() });
    }
    round.await_all_interest()?;
    Ok(requesters)
}

/// Makes up to `count` requests, and returns how long each took.
fn request_at_once(requesters: &mut [Requester], count: u64) -> Result<Vec<u64>, BenchError> {
    let poll = epoll::create(epoll::CreateFlags::CLOEXEC).map_err(BenchError::errno("creating an epoll"))?;
    for (index, requester) in requesters.iter().enumerate() {
        let data = epoll::EventData::new_u64(index as u64);
        epoll::add(&poll, requester.connection.stream.socket(), data, epoll::EventFlags::IN)
            .map_err(BenchError::errno("watching a socket"))?;
    }
    let deadline = Instant::now() + BOUND;
    let mut sent = 0;
    for (requester, _) in requesters.iter_mut().zip(0..count) {
        requester.request()?;
        sent += 1;
    }
    let mut nanos = Vec::new();
    let mut events = Vec::with_capacity(EVENTS_MAX);
    while (nanos.len() as u64) < sent {
        wait_for_events(&poll, &mut events)?;
        for event in &events {
            let index = usize::try_from(event.data.u64()).unwrap_or(usize::MAX);
            let Some(requester) = requesters.get_mut(index) else { continue };
            let Some(elapsed) = requester.take_response()? else { continue };
            nanos.push(elapsed);
            if sent < count && Instant::now() < deadline {
                requester.request()?;
                sent += 1;
            } else {
                requester.flush()?;
            }
        }
    }
    Ok(nanos)
}
