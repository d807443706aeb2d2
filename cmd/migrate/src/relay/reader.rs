//! [`Reader`]: the messages of a stream in order, byte for byte, without taking any from its consumers.
//!
//! `client::StreamReader` cannot serve here. Its library reorders headers, and fails on those that are not text. It also lets
//! the server push, whereas all streams of a migration share a limited number of batches in memory.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use bytes::Bytes;
use client::wire::{Event, Message, Wire};
use client::{JetStream, ReadMethod, next_from};
use clock::{Rng, Timestamp};
use cmd_base::error::CommandError;
use futures_util::future::join_all;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::request::{ConsumerAction, MsgGetRequest};
use jetstream_api::{AckPolicy, ConsumerConfig, DeliverPolicy, Nanos, StreamInfo};
use protocol::Word;
use tokio::sync::mpsc;

use super::wire;
use crate::rules::consumer::READER_PREFIX;
use crate::side::Side;
use crate::task::{Task, failed};

/// The most messages and bytes of one fetch. A single message may be larger.
const BATCH_LEN: usize = 2048;
const BATCH_BYTES: usize = 2 << 20;
/// The most gets at once.
const GETS_MAX: usize = 64;
/// Streams with fewer messages need no consumer for a single pass.
const FEW_MESSAGES: u64 = 256;
/// How long a consumer outlives this program.
const INACTIVE_MAX: Nanos = Nanos::from_secs(10);
/// A pull that waits for nothing is answered at once, unless its consumer is gone.
const PULL_WAIT: Duration = Duration::from_secs(2);

/// A message of a stream.
#[derive(Clone, Debug)]
pub(crate) struct Stored {
    pub(crate) seq: u64,
    pub(crate) time: Timestamp,
    pub(crate) message: Message,
}

/// The connection on which all readers of one side receive.
pub(crate) struct Inboxes {
    wire: Wire,
    jetstream: JetStream,
    routes: Rc<RefCell<BTreeMap<u64, mpsc::Sender<Message>>>>,
    _task: Task<()>,
}

impl Inboxes {
    pub(crate) async fn open(side: &Side) -> Result<Rc<Self>, CommandError> {
        let (wire, mut events) = wire::open(&side.settings, None).await?;
        let routes = Rc::new(RefCell::new(BTreeMap::<u64, mpsc::Sender<Message>>::new()));
        let known = Rc::clone(&routes);
        let task = Task::spawn(async move {
            while let Some(event) = events.recv().await {
                if let Event::Message(message) = event
                    && let Some(route) = known.borrow().get(&message.sid)
                {
                    // The reader notices a dropped message by the consumer's sequence.
                    route.try_send(message).ok();
                }
            }
        });
        Ok(Rc::new(Self { wire, jetstream: side.jetstream.clone(), routes, _task: task }))
    }
}

struct Consumer {
    name: String,
    batch_len: usize,
    delivered: u64,
    /// Whether the next message is larger than a batch.
    is_next_large: bool,
}

/// Reads one stream.
pub(crate) struct Reader {
    inboxes: Rc<Inboxes>,
    stream: String,
    /// The last sequence that was returned or skipped.
    pub(crate) after: u64,
    /// The last message that was returned.
    last: Option<(u64, Timestamp)>,
    /// Whether the stream has lost messages and used their sequences again.
    pub(crate) is_diverged: bool,
    uses_gets: bool,
    gets: usize,
    consumer: Option<Consumer>,
    inbox: Option<(String, mpsc::Receiver<Message>)>,
    pulls: u64,
}

impl Reader {
    /// A reader that begins after a sequence, and follows the stream.
    pub(crate) fn new(inboxes: &Rc<Inboxes>, info: &StreamInfo, after: u64) -> Self {
        let config = &info.config;
        Self {
            inboxes: Rc::clone(inboxes),
            stream: config.name.clone(),
            after,
            last: None,
            is_diverged: false,
            // Under a limit, a consumer would take a place that an application needs.
            uses_gets: ReadMethod::for_stream(config) == ReadMethod::Gets || config.max_consumers > 0,
            gets: 1,
            consumer: None,
            inbox: None,
            pulls: 0,
        }
    }

    /// A reader for one pass over a stream.
    pub(crate) fn once(inboxes: &Rc<Inboxes>, info: &StreamInfo) -> Self {
        let reader = Self::new(inboxes, info, info.state.first_seq.saturating_sub(1));
        Self { uses_gets: reader.uses_gets || info.state.messages < FEW_MESSAGES, ..reader }
    }

    /// Returns the next messages without waiting for new ones.
    ///
    /// The stream is known to have reached `last_seq`. Before that, an empty result is the word of the stream's leader that the
    /// rest was deleted; a consumer may be on a replica that lags.
    pub(crate) async fn fetch(&mut self, last_seq: u64) -> Result<Vec<Stored>, CommandError> {
        let mut found = if self.uses_gets { Vec::new() } else { self.pull().await? };
        if found.is_empty() && (self.uses_gets || self.after < last_seq) {
            found = self.get().await?;
        }
        if let Some(last) = found.last() {
            self.after = last.seq;
            self.last = Some((last.seq, last.time));
        }
        Ok(found)
    }

    /// Requests the next message from several sequences on at once, and uses the responses that continue each other.
    async fn get(&mut self) -> Result<Vec<Stored>, CommandError> {
        let seqs = (self.after.saturating_add(1)..u64::MAX).take(self.gets);
        let requests: Vec<_> = seqs.map(|seq| next_from(seq, ">")).collect();
        let responses = join_all(requests.iter().map(|it| self.inboxes.jetstream.message(&self.stream, it))).await;
        let mut found = Vec::new();
        let mut after = self.after;
        let mut largest = 1;
        for (request, response) in requests.iter().zip(responses) {
            if request.seq <= after {
                continue;
            }
            let Some(got) = response?.filter(|got| got.seq > after) else { break };
            // nats-server restores such subjects from a backup. In a protocol line, one would be read as further words or lines.
            if Word::required(&got.subject).is_none() {
                let seq = got.seq;
                let delete = client::shell::Command::new(["stream", "rmm"]).name(&self.stream).name(&seq.to_string());
                let remedy = format!("delete it with: {delete}");
                return Err(failed(format!("the subject of message {seq} is empty or has white space; {remedy}")));
            }
            let subject = Bytes::from(got.subject);
            let headers = got.headers.into();
            let payload = got.data.into();
            let message = Message { subject, headers, payload, ..Message::default() };
            after = got.seq;
            largest = largest.max(message.size());
            found.push(Stored { seq: got.seq, time: got.time, message });
        }
        self.gets = (found.len() * 2).min(BATCH_BYTES / largest).clamp(1, GETS_MAX);
        Ok(found)
    }

    async fn pull(&mut self) -> Result<Vec<Stored>, CommandError> {
        if self.consumer.is_none() {
            self.create_consumer().await?;
        }
        let (Some(mut consumer), Some((inbox, arrivals))) = (self.consumer.take(), &mut self.inbox) else {
            return Ok(Vec::new());
        };
        self.pulls += 1;
        let reply = format!("{inbox}.{}", self.pulls);
        let (batch, bytes) = if consumer.is_next_large { (1, 0) } else { (consumer.batch_len, BATCH_BYTES) };
        let subject = format!("$JS.API.CONSUMER.MSG.NEXT.{}.{}", self.stream, consumer.name);
        let request = format!(r#"{{"batch":{batch},"max_bytes":{bytes},"no_wait":true}}"#);
        self.inboxes.wire.publish(subject.as_bytes(), &[reply.as_bytes()], b"", request.as_bytes()).await;
        let mut found = Vec::new();
        let mut received = 0;
        consumer.is_next_large = false;
        while received < batch {
            // Each early return leaves the consumer behind, and the next pull creates another.
            let Ok(Some(message)) = tokio::time::timeout(PULL_WAIT, arrivals.recv()).await else { return Ok(found) };
            let Some(ack) = std::str::from_utf8(&message.reply).ok().and_then(AckSubject::parse) else {
                let status = String::from_utf8_lossy(&message.headers);
                let is_full = status.contains("Exceeds MaxBytes");
                if message.subject != reply.as_bytes() {
                    continue;
                } else if !is_full && !["NATS/1.0 404", "NATS/1.0 408"].iter().any(|end| status.starts_with(end)) {
                    return Ok(found);
                }
                consumer.is_next_large = is_full && received == 0;
                break;
            };
            if ack.consumer != consumer.name {
                continue;
            } else if ack.consumer_seq != consumer.delivered + 1 {
                return Ok(found);
            }
            consumer.delivered = ack.consumer_seq;
            received += 1;
            let seq = ack.stream_seq;
            let time = Timestamp::from_nanos(ack.timestamp_ns);
            let is_last = ack.pending == 0;
            if seq > self.after {
                found.push(Stored { seq, time, message });
            }
            if is_last {
                break;
            }
        }
        self.consumer = Some(consumer);
        Ok(found)
    }

    async fn create_consumer(&mut self) -> Result<(), CommandError> {
        let Inboxes { wire, jetstream, routes, .. } = &*self.inboxes;
        if self.inbox.is_none() {
            let inbox = jetstream.connection().new_inbox();
            let (route, arrivals) = mpsc::channel(2 * BATCH_LEN);
            let sid = wire.subscribe(&format!("{inbox}.*"), Word::EMPTY).await;
            routes.borrow_mut().retain(|_, route| !route.is_closed());
            routes.borrow_mut().insert(sid, route);
            self.inbox = Some((inbox, arrivals));
        }
        // The consumer may be gone because its server crashed, and with it the end of the stream.
        if let Some((seq, time)) = self.last {
            let again = jetstream.message(&self.stream, &MsgGetRequest { seq, ..MsgGetRequest::default() }).await?;
            self.is_diverged |= again.is_some_and(|again| again.time != time);
        }
        let config = ConsumerConfig {
            name: format!("{READER_PREFIX}{}", Rng::from_system().alphanumeric(8)),
            deliver_policy: DeliverPolicy::ByStartSequence,
            opt_start_seq: self.after.saturating_add(1),
            ack_policy: AckPolicy::None,
            max_ack_pending: -1,
            inactive_threshold: INACTIVE_MAX,
            num_replicas: 1,
            mem_storage: true,
            ..ConsumerConfig::default()
        };
        match jetstream.create_consumer(&self.stream, &config, ConsumerAction::CreateOrUpdate).await {
            Ok(info) => {
                let allowed = info.config.and_then(|it| usize::try_from(it.max_batch).ok()).filter(|max| *max > 0);
                let batch_len = allowed.map_or(BATCH_LEN, |allowed| allowed.min(BATCH_LEN));
                self.consumer = Some(Consumer { name: config.name, batch_len, delivered: 0, is_next_large: false });
            }
            // A limit of the stream or the account forbids the consumer.
            Err(client::Error::Api { error }) if error.code == 400 => self.uses_gets = true,
            Err(error) => return Err(error.into()),
        }
        Ok(())
    }
}
