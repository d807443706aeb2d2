//! [`Wire`]: a connection that passes messages on byte for byte, and connects again when it breaks.
//!
//! What was written to a broken connection is lost, and never sent twice.

mod codec;

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_nats::{ServerError, ServerInfo};
use bytes::BytesMut;
use protocol::Word;
use serde_json::Value;
use tokio::io::{AsyncReadExt, AsyncWriteExt, ReadHalf, WriteHalf};
use tokio::sync::{Notify, mpsc, oneshot};
use tokio_util::task::AbortOnDropHandle;

use self::codec::Operation;
pub use self::codec::{Message, Role, encode};
use crate::connect::tls_sign;
use crate::connection::Notices;
use crate::raw::{RawDialer, RawStream};

/// Writes and events that wait. When either queue is full, its sender waits.
const QUEUE_LEN: usize = 128;
const READ_LEN: usize = 256 << 10;
/// A connection counts as broken when it has been silent for this many intervals between pings.
const SILENT_PINGS_MAX: u32 = 5;
const RECONNECT_PAUSE: Duration = Duration::from_millis(200);
/// The pause doubles up to this while servers refuse the login.
const REFUSED_PAUSE_MAX: Duration = Duration::from_secs(4);

/// What arrives on a wire.
#[derive(Debug)]
pub enum Event {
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

struct Shared {
    role: Role,
    ping_interval: Duration,
    state: Mutex<State>,
    pinged: Notify,
    received_bytes: AtomicU64,
}

#[derive(Default)]
struct State {
    /// The lines that subscribe, by subscription. Each new connection begins with them.
    subscriptions: BTreeMap<u64, Vec<u8>>,
    last_sid: u64,
    /// Who waits for each outstanding `PONG`.
    pings: VecDeque<Option<oneshot::Sender<()>>>,
    /// The last `-ERR`, until it is taken.
    complaint: Option<String>,
    /// The last `-ERR` of this connection.
    last_error: Option<String>,
    /// The last `INFO` of this connection that names the servers of its cluster.
    info: Option<Value>,
    /// Whether this connection has had a `PONG`, which shows that the server has accepted the login.
    is_accepted: bool,
    /// The first `INFO` of this connection.
    greeting: ServerInfo,
    /// Why the last connection has ended, until that is taken.
    end: Option<io::Error>,
    reconnects: u64,
    notices: Option<Arc<Notices>>,
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reports an event as the client library would.
    fn report(&self, event: &async_nats::Event) {
        let notices = self.lock().notices.clone();
        if let Some(notices) = notices {
            notices.add_event(event);
        }
    }

    fn report_refusal(&self, reason: &str) {
        let notices = self.lock().notices.clone();
        if let Some(notices) = notices {
            notices.set_refusal(Some(reason));
        }
    }
}

/// The sending end of a connection. The connection closes when this is dropped.
pub struct Wire {
    outgoing: mpsc::Sender<Outgoing>,
    shared: Arc<Shared>,
    timeout: Duration,
    _task: AbortOnDropHandle<()>,
}

impl Wire {
    /// Connects. [`Wire::sync`] shows whether the server accepts the login.
    ///
    /// # Errors
    /// No server responds.
    pub async fn open(mut dialer: RawDialer, ping_interval: Duration) -> io::Result<(Self, mpsc::Receiver<Event>)> {
        let stream = dialer.dial().await?;
        Ok(Self::over(dialer, stream, ping_interval))
    }

    /// Continues a connection that the dialer has just opened.
    pub(crate) fn over(
        dialer: RawDialer,
        stream: Box<dyn RawStream>,
        ping_interval: Duration,
    ) -> (Self, mpsc::Receiver<Event>) {
        let (outgoing, queue) = mpsc::channel(QUEUE_LEN);
        let (arrived, events) = mpsc::channel(QUEUE_LEN);
        let shared = Arc::new(Shared {
            role: if dialer.is_leaf { Role::Leaf } else { Role::Client },
            ping_interval,
            state: Mutex::new(State { greeting: dialer.greeting.clone(), ..State::default() }),
            pinged: Notify::new(),
            received_bytes: AtomicU64::new(0),
        });
        let timeout = dialer.timeout;
        let task = tokio::spawn(keep_connected(dialer, stream, Arc::clone(&shared), queue, arrived));
        (Self { outgoing, shared, timeout, _task: AbortOnDropHandle::new(task) }, events)
    }

    /// Adds the server's complaints and the changes of the connection to `notices` from now on.
    pub(crate) fn report_to(&self, notices: Arc<Notices>) {
        self.shared.lock().notices = Some(notices);
    }

    pub(crate) fn reconnects(&self) -> u64 {
        self.shared.lock().reconnects
    }

    pub(crate) fn server_info(&self) -> ServerInfo {
        self.shared.lock().greeting.clone()
    }

    pub(crate) fn payload_max(&self) -> usize {
        self.shared.lock().greeting.max_payload
    }

    pub(crate) fn take_end(&self) -> Option<io::Error> {
        self.shared.lock().end.take()
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.shared.lock().is_accepted
    }

    pub(crate) fn received_bytes(&self) -> u64 {
        self.shared.received_bytes.load(Ordering::Relaxed)
    }

    pub fn take_complaint(&self) -> Option<String> {
        self.shared.lock().complaint.take()
    }

    /// Queues encoded operations.
    pub async fn send(&self, bytes: Vec<u8>) {
        // The task that receives them lives as long as this wire.
        self.outgoing.send(Outgoing::Bytes(bytes)).await.ok();
    }

    /// Queues a message, unless a subject is not a word. Such a subject has no subscriber.
    pub async fn publish(&self, subject: &[u8], reply: &[&[u8]], headers: &[u8], payload: &[u8]) {
        if let Some(out) = self.encode(subject, reply, headers, payload) {
            self.send(out).await;
        }
    }

    /// The same for a message without a payload, unless the queue is full.
    pub fn try_signal(&self, subject: &str, headers: &str) {
        if let Some(out) = self.encode(subject.as_bytes(), &[], headers.as_bytes(), b"") {
            self.outgoing.try_send(Outgoing::Bytes(out)).ok();
        }
    }

    fn encode(&self, subject: &[u8], reply: &[&[u8]], headers: &[u8], payload: &[u8]) -> Option<Vec<u8>> {
        let mut out = Vec::new();
        let reply = reply.iter().map(|part| Word::new(*part)).collect::<Option<Vec<_>>>()?;
        encode(&mut out, self.shared.role, Word::required(subject)?, &reply, headers, payload);
        Some(out)
    }

    /// Subscribes to a subject, in a queue group unless that is empty. Returns the subscription's ID.
    pub async fn subscribe(&self, subject: &str, queue: &Word) -> u64 {
        let sid = self.new_sid();
        self.subscribe_as(sid, subject, queue).await;
        sid
    }

    pub(crate) fn new_sid(&self) -> u64 {
        let mut state = self.shared.lock();
        state.last_sid += 1;
        state.last_sid
    }

    pub(crate) async fn subscribe_as(&self, sid: u64, subject: &str, queue: &Word) {
        let subject = Word::escaped(subject.as_bytes());
        let id = sid.to_string();
        let words: [&[u8]; 4] = match self.shared.role {
            Role::Client => [b"SUB", &subject, queue, id.as_bytes()],
            Role::Leaf => [b"LS+", &subject, queue, b""],
        };
        let mut line = words.into_iter().filter(|word| !word.is_empty()).collect::<Vec<_>>().join(&b' ');
        line.extend_from_slice(b"\r\n");
        self.shared.lock().subscriptions.insert(sid, line.clone());
        self.send(line).await;
    }

    /// Ends a subscription of a client, without waiting for room in the queue.
    pub(crate) fn unsubscribe(&self, sid: u64) {
        debug_assert_eq!(self.shared.role, Role::Client, "a leafnode has no UNSUB");
        self.shared.lock().subscriptions.remove(&sid);
        let line = Outgoing::Bytes(format!("UNSUB {sid}\r\n").into_bytes());
        if let Err(mpsc::error::TrySendError::Full(line)) = self.outgoing.try_send(line)
            && let Ok(runtime) = tokio::runtime::Handle::try_current()
        {
            let outgoing = self.outgoing.clone();
            runtime.spawn(async move { outgoing.send(line).await.ok() });
        }
    }

    /// Ends all subscriptions of a client.
    pub async fn unsubscribe_all(&self) {
        let ended = std::mem::take(&mut self.shared.lock().subscriptions);
        let lines: Vec<String> = ended.keys().map(|sid| format!("UNSUB {sid}\r\n")).collect();
        self.send(lines.concat().into_bytes()).await;
    }

    /// Waits until the server has handled everything sent before; `false` if the connection broke or was too slow.
    pub async fn sync(&self) -> bool {
        let (pong, ponged) = oneshot::channel();
        let waiting = async { self.outgoing.send(Outgoing::Ping(pong)).await.is_ok() && ponged.await.is_ok() };
        tokio::time::timeout(self.timeout, waiting).await.unwrap_or(false)
    }
}

async fn keep_connected(
    mut dialer: RawDialer,
    mut stream: Box<dyn RawStream>,
    shared: Arc<Shared>,
    mut queue: mpsc::Receiver<Outgoing>,
    arrived: mpsc::Sender<Event>,
) {
    let mut pause = RECONNECT_PAUSE;
    loop {
        let (reading, writing) = tokio::io::split(stream);
        // After a failed write, the reason that the server gave may still be unread.
        let writer = async {
            write(writing, &shared, &mut queue).await.ok();
            tokio::time::sleep(RECONNECT_PAUSE).await;
            Ok(())
        };
        let ended = tokio::select! {
            ended = read(reading, &shared, &arrived) => ended,
            ended = writer => ended,
        };
        let end = ended.err().unwrap_or_else(|| io::ErrorKind::BrokenPipe.into());
        let of_tls = tls_refusal(&end);
        let (was_accepted, last_error, info) = {
            let mut state = shared.lock();
            state.end = Some(end);
            state.pings.clear();
            state.reconnects += 1;
            (std::mem::take(&mut state.is_accepted), state.last_error.take(), state.info.take())
        };
        if let Some(info) = info {
            dialer.learn(&info);
        }
        dialer.note_login(was_accepted);
        let mut refusal = None;
        if was_accepted {
            shared.report(&async_nats::Event::Disconnected);
        } else {
            refusal = last_error.map(|text| text.to_lowercase()).or(of_tls);
        }
        arrived.send(Event::Broken).await.ok();
        stream = loop {
            pause = if refusal.is_some() { REFUSED_PAUSE_MAX.min(2 * pause) } else { RECONNECT_PAUSE };
            if let Some(reason) = &refusal {
                shared.report_refusal(reason);
            }
            tokio::time::sleep(pause).await;
            match dialer.dial_any().await {
                Ok(stream) => break stream,
                Err(failures) => refusal = failures.iter().find_map(|(_, error)| tls_refusal(error)),
            }
        };
        shared.lock().greeting = dialer.greeting.clone();
    }
}

fn tls_refusal(error: &io::Error) -> Option<String> {
    Some(error.to_string()).filter(|text| tls_sign(text).is_some())
}

async fn read(
    mut stream: ReadHalf<Box<dyn RawStream>>,
    shared: &Shared,
    arrived: &mpsc::Sender<Event>,
) -> io::Result<()> {
    let mut input = BytesMut::new();
    loop {
        while let Some(operation) = codec::decode(&mut input, shared.role).map_err(io::Error::other)? {
            match operation {
                // Without a receiver, the wire still sends.
                Operation::Message(message) => drop(arrived.send(Event::Message(message)).await),
                Operation::Interest { subject, is_added } => {
                    drop(arrived.send(Event::Interest { subject, is_added }).await)
                }
                Operation::Ping => shared.pinged.notify_one(),
                Operation::Pong => {
                    let mut state = shared.lock();
                    let was_accepted = std::mem::replace(&mut state.is_accepted, true);
                    let waiter = state.pings.pop_front().flatten();
                    drop(state);
                    if !was_accepted {
                        shared.report(&async_nats::Event::Connected);
                    }
                    if let Some(waiter) = waiter {
                        waiter.send(()).ok();
                    }
                }
                Operation::Error(text) => {
                    let unquoted = text.trim_matches('\'').to_owned();
                    shared.report(&async_nats::Event::ServerError(ServerError::Other(unquoted.clone())));
                    let mut state = shared.lock();
                    state.last_error = Some(unquoted);
                    state.complaint = Some(text);
                }
                Operation::Info(json) => {
                    let info: Value = serde_json::from_str(&json).unwrap_or_default();
                    if info["ldm"] == true {
                        shared.report(&async_nats::Event::LameDuckMode);
                    }
                    if info["connect_urls"].is_array() {
                        shared.lock().info = Some(info);
                    }
                }
                Operation::Other => {}
            }
        }
        if input.capacity() - input.len() < READ_LEN / 8 {
            input.reserve(READ_LEN);
        }
        let count =
            tokio::time::timeout(SILENT_PINGS_MAX * shared.ping_interval, stream.read_buf(&mut input)).await??;
        if count == 0 {
            return Ok(());
        }
        shared.received_bytes.fetch_add(count as u64, Ordering::Relaxed);
    }
}

async fn write(
    mut stream: WriteHalf<Box<dyn RawStream>>,
    shared: &Shared,
    queue: &mut mpsc::Receiver<Outgoing>,
) -> io::Result<()> {
    let mut out: Vec<u8> = shared.lock().subscriptions.values().flatten().copied().collect();
    let mut pings = tokio::time::interval(shared.ping_interval);
    pings.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    let ping = |out: &mut Vec<u8>, waiter| {
        shared.lock().pings.push_back(waiter);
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
