//! [`Wire`]: a connection that passes messages on byte for byte, and connects again when it breaks.
//!
//! What was written to a broken connection is lost, and never sent twice. What was still queued goes to the next one.

mod codec;
mod outbox;
mod shared;
mod task;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use protocol::Word;
use rustls::pki_types::CertificateDer;
use tokio::sync::{mpsc, oneshot};
use tokio_util::task::AbortOnDropHandle;

pub use self::codec::{Message, Role, encode};
pub(crate) use self::outbox::QUEUED_LEN_MAX;
use self::shared::Shared;
pub use self::task::Event;
pub(crate) use self::task::Listener;
use crate::dialer::Dialer;
use crate::error::DialError;
use crate::handshake::{Link, Purpose};
use crate::notices::Notices;
use crate::server_info::ServerInfo;

/// The events that wait for a relay. When they are this many, the wire stops reading.
const EVENTS_MAX: usize = 128;

/// The sending end of a connection. The connection closes when this is dropped.
pub struct Wire {
    shared: Arc<Shared>,
    timeout: Duration,
    _task: AbortOnDropHandle<()>,
}

/// Why no server has accepted a wire.
#[derive(Debug)]
pub enum OpenError {
    /// The text of a server's `-ERR`.
    Refused(String),
    /// The last address, and why it has failed.
    Unreachable(String),
}

impl Wire {
    /// Connects to the first server that accepts the login.
    pub async fn open(mut dialer: Dialer, ping_interval: Duration) -> Result<(Self, mpsc::Receiver<Event>), OpenError> {
        let link = dialer.dial(None).await.map_err(|failures| {
            let mut unreachable = "no address is given".to_owned();
            for failure in failures {
                if let DialError::Refused(text) = failure.error {
                    return OpenError::Refused(text);
                }
                unreachable = format!("{}: {}", failure.address.endpoint(), failure.error.reason());
            }
            OpenError::Unreachable(unreachable)
        })?;
        let (arrived, events) = mpsc::channel(EVENTS_MAX);
        Ok((Self::over(dialer, link, ping_interval, Listener::Queue(arrived)), events))
    }

    /// Continues a connection that the dialer has just opened.
    pub(crate) fn over(dialer: Dialer, link: Link, ping_interval: Duration, listener: Listener) -> Self {
        let role = if dialer.handshake.purpose == Purpose::Leaf { Role::Leaf } else { Role::Client };
        let shared = Arc::new(Shared::new(role, ping_interval));
        shared.begin(&link);
        let timeout = dialer.handshake.timeout;
        let task = tokio::spawn(task::keep_connected(dialer, link, Arc::clone(&shared), listener));
        Self { shared, timeout, _task: AbortOnDropHandle::new(task) }
    }

    pub(crate) fn notices(&self) -> &Arc<Notices> {
        &self.shared.notices
    }

    /// Counts the connections so far. What was under way on an earlier one may be lost.
    pub(crate) fn connects(&self) -> u64 {
        self.shared.connects.load(Ordering::Relaxed)
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.shared.state().is_connected
    }

    pub(crate) fn received_bytes(&self) -> u64 {
        self.shared.received_bytes.load(Ordering::Relaxed)
    }

    pub(crate) fn server_info(&self) -> ServerInfo {
        self.shared.state().greeting.clone()
    }

    pub(crate) fn server_certificates(&self) -> Vec<CertificateDer<'static>> {
        self.shared.state().certificates.clone()
    }

    /// Returns the `max_payload` of the latest `INFO`.
    pub(crate) fn payload_max(&self) -> usize {
        self.shared.payload_max.load(Ordering::Relaxed)
    }

    /// Whether an `INFO` has followed the greeting of this connection.
    pub(crate) fn has_later_info(&self) -> bool {
        self.shared.state().update.is_some()
    }

    /// Takes the text of the last `-ERR`.
    pub fn take_complaint(&self) -> Option<String> {
        self.shared.state().complaint.take().map(|text| format!("'{text}'"))
    }

    /// Queues encoded operations.
    pub async fn send(&self, bytes: Vec<u8>) {
        self.shared.queue(|batch| batch.push(bytes.into())).await;
    }

    /// Queues a message, unless a subject is not a word. Such a subject has no subscriber.
    pub async fn publish(&self, subject: &[u8], reply: &[&[u8]], headers: &[u8], payload: &[u8]) {
        let reply = reply.iter().map(|part| Word::new(*part)).collect::<Option<Vec<_>>>();
        let (Some(subject), Some(reply)) = (Word::required(subject), reply) else { return };
        let role = self.shared.role;
        self.shared.queue(|batch| encode(&mut batch.copied, role, subject, &reply, headers, payload)).await;
    }

    /// Queues a message. A large payload is not copied.
    pub(crate) async fn publish_shared(&self, subject: &Word, reply: &[&Word], headers: &[u8], payload: Bytes) {
        let role = self.shared.role;
        let queueing = self.shared.queue(|batch| {
            codec::encode_head(&mut batch.copied, role, subject, reply, headers, payload.len());
            batch.push(payload);
            batch.copied.extend_from_slice(b"\r\n");
        });
        queueing.await;
    }

    /// Queues a message without a payload, unless the queue is full.
    pub fn try_signal(&self, subject: &str, headers: &str) {
        let Some(subject) = Word::required(subject) else { return };
        if self.shared.outbox().room() != outbox::Room::None {
            let role = self.shared.role;
            self.shared.queue_now(|batch| encode(&mut batch.copied, role, subject, &[], headers.as_bytes(), b""));
        }
    }

    /// Subscribes to a subject, in a queue group unless that is empty. Returns the subscription's ID.
    pub async fn subscribe(&self, subject: &str, queue: &Word) -> u64 {
        let sid = self.new_sid();
        self.subscribe_as(sid, subject, queue).await;
        sid
    }

    pub(crate) fn new_sid(&self) -> u64 {
        let mut state = self.shared.state();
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
        self.shared.state().subscriptions.insert(sid, line.clone());
        self.send(line).await;
    }

    /// Ends a subscription of a client. It needs no room in the queue, since there is at most one such line for each subscription.
    pub(crate) fn unsubscribe(&self, sid: u64) {
        debug_assert_eq!(self.shared.role, Role::Client, "a leafnode has no UNSUB");
        self.shared.state().subscriptions.remove(&sid);
        self.shared.queue_now(|batch| batch.push(format!("UNSUB {sid}\r\n").into()));
    }

    /// Ends all subscriptions of a client.
    pub async fn unsubscribe_all(&self) {
        let ended = std::mem::take(&mut self.shared.state().subscriptions);
        let lines: Vec<String> = ended.keys().map(|sid| format!("UNSUB {sid}\r\n")).collect();
        self.send(lines.concat().into_bytes()).await;
    }

    /// Waits until the server has handled everything sent before; `false` if the connection broke or was too slow.
    pub async fn sync(&self) -> bool {
        tokio::time::timeout(self.timeout, self.ping()).await.unwrap_or(false)
    }

    /// The same without a limit on the time.
    pub(crate) async fn ping(&self) -> bool {
        let (pong, ponged) = oneshot::channel();
        self.shared.queue(|batch| batch.ping(pong)).await;
        ponged.await.is_ok()
    }
}
