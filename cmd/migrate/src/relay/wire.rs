//! [`Wire`]: a connection that passes messages on byte for byte, and connects again when it breaks.
//!
//! What was written to a broken connection is lost, and never sent twice.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::rc::Rc;
use std::time::Duration;

use bytes::BytesMut;
use client::secret::Environment;
use client::{ConnectionSettings, RawDialer, RawStream};
use cmd_base::error::{CommandError, CommandErrorKind};
use protocol::Word;
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::{Notify, mpsc, oneshot};

use super::codec::{self, Message, Operation, Role};
use crate::task::Task;

/// Writes and events that wait. When either queue is full, its sender waits.
const QUEUE_LEN: usize = 128;
const READ_LEN: usize = 256 << 10;
const PING_INTERVAL: Duration = Duration::from_secs(2);
const SILENCE_MAX: Duration = Duration::from_secs(10);
const RECONNECT_PAUSE: Duration = Duration::from_millis(200);

/// What arrives on a wire.
#[derive(Debug)]
pub(crate) enum Event {
    Message(Message),
    /// The server has gained or lost interest in a subject. Only leafnodes learn this.
    Interest {
        subject: String,
        is_added: bool,
    },
    /// The connection broke, and its interest with it.
    Broken,
}

enum Outgoing {
    Bytes(Vec<u8>),
    Ping(oneshot::Sender<()>),
}

#[derive(Default)]
struct Shared {
    /// The lines that subscribe, by subscription. Each new connection begins with them.
    subscriptions: RefCell<BTreeMap<u64, Vec<u8>>>,
    /// Who waits for each outstanding `PONG`.
    pings: RefCell<VecDeque<Option<oneshot::Sender<()>>>>,
    pinged: Notify,
    /// The last `-ERR`.
    complaint: RefCell<Option<String>>,
}

/// The sending end of a connection. The connection closes when this is dropped.
pub(crate) struct Wire {
    role: Role,
    outgoing: mpsc::Sender<Outgoing>,
    shared: Rc<Shared>,
    timeout: Duration,
    _task: Task<()>,
}

impl Wire {
    /// Connects as a client, or as a leafnode to `leaf_urls`.
    pub(crate) async fn open(
        settings: &ConnectionSettings,
        leaf_urls: Option<&str>,
    ) -> Result<(Self, mpsc::Receiver<Event>), CommandError> {
        let role = if leaf_urls.is_some() { Role::Leaf } else { Role::Client };
        let mut dialer = RawDialer::new(settings, leaf_urls, &Environment).await?;
        let unreachable =
            |error| CommandError::message(CommandErrorKind::Unreachable, format!("cannot connect to {error}"));
        let stream = dialer.dial().await.map_err(unreachable)?;
        let (outgoing, queue) = mpsc::channel(QUEUE_LEN);
        let (arrived, events) = mpsc::channel(QUEUE_LEN);
        let shared = Rc::new(Shared::default());
        let task = Task::spawn(keep_connected(dialer, stream, role, Rc::clone(&shared), queue, arrived));
        let wire = Self { role, outgoing, shared, timeout: settings.timeout, _task: task };
        // A leafnode first receives all interest of its account, and its caller is not reading yet.
        if role == Role::Client {
            wire.check_login().await?;
        }
        Ok((wire, events))
    }

    /// Fails unless the server has accepted the connection.
    pub(crate) async fn check_login(&self) -> Result<(), CommandError> {
        if self.sync().await {
            return Ok(());
        }
        Err(match self.take_complaint() {
            Some(text) => {
                CommandError::message(CommandErrorKind::Denied, format!("the server rejected the connection: {text}"))
            }
            None => CommandError::message(CommandErrorKind::Unreachable, "the server did not accept the connection"),
        })
    }

    pub(crate) fn take_complaint(&self) -> Option<String> {
        self.shared.complaint.take()
    }

    /// Queues encoded operations.
    pub(crate) async fn send(&self, bytes: Vec<u8>) {
        // The task that receives them lives as long as this wire.
        self.outgoing.send(Outgoing::Bytes(bytes)).await.ok();
    }

    /// Queues a message, unless a subject is not a word. Such a subject has no subscriber.
    pub(crate) async fn publish(&self, subject: &[u8], reply: &[&[u8]], headers: &[u8], payload: &[u8]) {
        if let Some(out) = self.encode(subject, reply, headers, payload) {
            self.send(out).await;
        }
    }

    /// The same for a message without a payload, unless the queue is full.
    pub(crate) fn try_signal(&self, subject: &str, headers: &str) {
        if let Some(out) = self.encode(subject.as_bytes(), &[], headers.as_bytes(), b"") {
            self.outgoing.try_send(Outgoing::Bytes(out)).ok();
        }
    }

    fn encode(&self, subject: &[u8], reply: &[&[u8]], headers: &[u8], payload: &[u8]) -> Option<Vec<u8>> {
        let mut out = Vec::new();
        let reply = reply.iter().map(|part| Word::new(*part)).collect::<Option<Vec<_>>>()?;
        codec::encode(&mut out, self.role, Word::required(subject)?, &reply, headers, payload);
        Some(out)
    }

    /// Subscribes to a subject, in a queue group unless that is empty. Returns the subscription's ID.
    pub(crate) async fn subscribe(&self, subject: &str, queue: &Word) -> u64 {
        let sid = self.shared.subscriptions.borrow().last_key_value().map_or(1, |(last, _)| last + 1);
        let subject = Word::escaped(subject.as_bytes());
        let id = sid.to_string();
        let words: [&[u8]; 4] = match self.role {
            Role::Client => [b"SUB", &subject, queue, id.as_bytes()],
            Role::Leaf => [b"LS+", &subject, queue, b""],
        };
        let mut line = words.into_iter().filter(|word| !word.is_empty()).collect::<Vec<_>>().join(&b' ');
        line.extend_from_slice(b"\r\n");
        self.shared.subscriptions.borrow_mut().insert(sid, line.clone());
        self.send(line).await;
        sid
    }

    /// Ends all subscriptions of a client.
    pub(crate) async fn unsubscribe_all(&self) {
        let lines: Vec<String> =
            self.shared.subscriptions.take().keys().map(|sid| format!("UNSUB {sid}\r\n")).collect();
        self.send(lines.concat().into_bytes()).await;
    }

    /// Waits until the server has handled everything sent before; `false` if the connection broke or was too slow.
    pub(crate) async fn sync(&self) -> bool {
        let (pong, ponged) = oneshot::channel();
        let waiting = async { self.outgoing.send(Outgoing::Ping(pong)).await.is_ok() && ponged.await.is_ok() };
        tokio::time::timeout(self.timeout, waiting).await.unwrap_or(false)
    }
}

async fn keep_connected(
    mut dialer: RawDialer,
    mut stream: Box<dyn RawStream>,
    role: Role,
    shared: Rc<Shared>,
    mut queue: mpsc::Receiver<Outgoing>,
    arrived: mpsc::Sender<Event>,
) {
    loop {
        let (reading, writing) = tokio::io::split(stream);
        tokio::select! {
            _ = read(reading, role, &shared, &arrived) => {}
            _ = write(writing, &shared, &mut queue) => {}
        }
        shared.pings.borrow_mut().clear();
        arrived.send(Event::Broken).await.ok();
        stream = loop {
            tokio::time::sleep(RECONNECT_PAUSE).await;
            if let Ok(stream) = dialer.dial().await {
                break stream;
            }
        };
    }
}

async fn read(
    mut stream: ReadHalf<Box<dyn RawStream>>,
    role: Role,
    shared: &Shared,
    arrived: &mpsc::Sender<Event>,
) -> io::Result<()> {
    let mut input = BytesMut::new();
    loop {
        while let Some(operation) = codec::decode(&mut input, role).map_err(io::Error::other)? {
            match operation {
                // Without a receiver, the wire still sends.
                Operation::Message(message) => drop(arrived.send(Event::Message(message)).await),
                Operation::Interest { subject, is_added } => {
                    drop(arrived.send(Event::Interest { subject, is_added }).await)
                }
                Operation::Ping => shared.pinged.notify_one(),
                Operation::Pong => drop(shared.pings.borrow_mut().pop_front().flatten().map(|waiter| waiter.send(()))),
                Operation::Error(text) => drop(shared.complaint.replace(Some(text))),
                Operation::Other => {}
            }
        }
        if input.capacity() - input.len() < READ_LEN / 8 {
            input.reserve(READ_LEN);
        }
        if tokio::time::timeout(SILENCE_MAX, stream.read_buf(&mut input)).await?? == 0 {
            return Ok(());
        }
    }
}

async fn write(
    mut stream: WriteHalf<Box<dyn RawStream>>,
    shared: &Shared,
    queue: &mut mpsc::Receiver<Outgoing>,
) -> io::Result<()> {
    let mut out: Vec<u8> = shared.subscriptions.borrow().values().flatten().copied().collect();
    let mut pings = tokio::time::interval(PING_INTERVAL);
    pings.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let ping = |out: &mut Vec<u8>, waiter| {
        shared.pings.borrow_mut().push_back(waiter);
        out.extend_from_slice(b"PING\r\n");
    };
    loop {
        stream.write_all(&out).await?;
        stream.flush().await?;
        out.clear();
        let mut next = None;
        tokio::select! {
            first = queue.recv() => next = Some(first.ok_or(io::ErrorKind::BrokenPipe)?),
            () = shared.pinged.notified() => out.extend_from_slice(b"PONG\r\n"),
            _ = pings.tick() => ping(&mut out, None),
        }
        while let Some(outgoing) = next {
            match outgoing {
                Outgoing::Bytes(bytes) if out.is_empty() && bytes.len() >= READ_LEN => out = bytes,
                Outgoing::Bytes(bytes) => out.extend_from_slice(&bytes),
                Outgoing::Ping(waiter) => ping(&mut out, Some(waiter)),
            }
            next = if out.len() < READ_LEN { queue.try_recv().ok() } else { None };
        }
    }
}
