//! Reading a stream in its order, without taking anything from anybody.
//!
//! Owns the short-lived consumer that this needs: push, without acknowledgements, with flow control and heartbeats, made anew
//! behind the last message whenever something was missed.
//!
//! Source: ADR-17, ordered consumer.

use std::time::{Duration, Instant};

use bytes::Bytes;
use clock::Timestamp;
use futures_util::StreamExt;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::headers::{CONSUMER_STALLED, LAST_CONSUMER};
use jetstream_api::request::ConsumerAction;
use jetstream_api::{AckPolicy, ConsumerConfig, ConsumerInfo, ErrorCode, Nanos, StreamInfo};

use super::continuity::{across_outage, same_stream};
use super::gets::GetReader;
use super::{ReadMessage, ReadMethod, ReadOptions, ReadStart};
use crate::error::Error;
use crate::jetstream::JetStream;
use crate::message::{Message, StatusCode};
use crate::notices::{Expectation, Expected};
use crate::subscriber::{Losses, Subscriber};

/// How often the server says that it is there.
const HEARTBEAT: Duration = Duration::from_secs(1);
/// Without a sign of life for this long the consumer is made anew.
const SILENCE_MAX: Duration = Duration::from_secs(4);
/// How long the server keeps the consumer when nobody listens.
const INACTIVE_MAX: Duration = Duration::from_secs(60);
/// How often in a row the consumer is made anew without a message in between.
const RESTARTS_MAX: u32 = 5;
/// How long the deletion of the consumer is awaited. The server would also delete it after [`INACTIVE_MAX`].
const DELETION_MAX: Duration = Duration::from_secs(1);

pub(super) struct OrderedReader {
    jetstream: JetStream,
    /// The stream before the reading began.
    stream: StreamInfo,
    /// What the next consumer reads.
    options: ReadOptions,
    consumer: String,
    inbox: Subscriber,
    pub(super) waiting_at_start: u64,
    /// The matching messages after the last one that was returned, as far as the server has counted them.
    pub(super) pending: u64,
    consumer_seq: u64,
    stream_seq: u64,
    /// New consumers since the last message. Each gets more time, since the server may be searching a large stream.
    restarts: u32,
    /// Heartbeats of this consumer since its last message.
    idle_heartbeats: u32,
    /// When the first of them said that the server awaits a response to flow control.
    stalled_since: Option<Instant>,
    pub(super) allows_gets: bool,
    /// Heartbeats show when responses to flow control are denied, and the reader continues without them.
    _denials: Expectation,
}

impl OrderedReader {
    pub(super) async fn open(
        jetstream: &JetStream,
        stream: &StreamInfo,
        mut options: ReadOptions,
    ) -> Result<Self, Error> {
        // A cluster of nats-servers delivers before it responds, so a break amid the messages can take the response.
        let name = &stream.config.name;
        let (consumer, inbox) = across_outage(jetstream, name, || start(jetstream, name, &options)).await?;
        if options.start == ReadStart::New {
            // A later consumer must also deliver what has arrived during the interruption.
            options.start = ReadStart::Sequence(stream.state.last_seq.saturating_add(1));
        }
        Ok(Self {
            jetstream: jetstream.clone(),
            stream: stream.clone(),
            options,
            inbox,
            waiting_at_start: waiting(&consumer),
            pending: waiting(&consumer),
            consumer: consumer.name,
            consumer_seq: 0,
            stream_seq: 0,
            restarts: 0,
            idle_heartbeats: 0,
            stalled_since: None,
            allows_gets: false,
            _denials: jetstream.connection().wire().notices().expect(Expected::PublishFrom("$JS.FC.")),
        })
    }

    /// Handles the next thing that the server sends, or its silence. Returns it if it is the next message.
    ///
    /// # Errors
    /// [`Error::StreamReplaced`], [`Error::ReadStalled`], and as of [`JetStream::read`] if no new consumer can be created.
    pub(super) async fn step(&mut self) -> Result<Option<ReadMessage>, Error> {
        let silence = SILENCE_MAX * (self.restarts + 1);
        match self.jetstream.connection().patiently(silence, 0, self.inbox.next()).await {
            Some(Some(message)) if message.status.is_none() => return self.accept(message).await,
            Some(Some(message)) if message.status == Some(StatusCode::IDLE_HEARTBEAT) => {
                self.heed(&message).await?;
            }
            Some(_) | None => Box::pin(self.restart()).await?,
        }
        Ok(None)
    }

    /// Returns a reader for the remaining messages, if gets are allowed and the responses to flow control do not arrive.
    pub(super) async fn replacement(&self) -> Result<Option<GetReader>, Error> {
        if !self.allows_gets || self.stalled_since.is_none_or(|since| since.elapsed() < HEARTBEAT) {
            return Ok(None);
        }
        // The denial of the last response must arrive while this reader still expects it.
        self.jetstream.connection().wire().sync().await;
        GetReader::open(&self.jetstream, ReadMethod::Gets, &self.stream.config.name, self.options.clone())
            .await
            .map(Some)
    }

    /// Ends the reading; the server forgets the consumer at once.
    pub(super) async fn close(mut self) {
        self.deletion(self.jetstream.connection().timeout()).await;
    }

    async fn accept(&mut self, message: Message) -> Result<Option<ReadMessage>, Error> {
        let Some(place) = message.reply.as_deref().and_then(AckSubject::parse) else { return Ok(None) };
        if place.consumer != self.consumer {
            return Ok(None);
        }
        if place.consumer_seq != self.consumer_seq.saturating_add(1) {
            Box::pin(self.restart()).await?;
            return Ok(None);
        }
        self.consumer_seq = place.consumer_seq;
        self.pending = place.pending;
        self.idle_heartbeats = 0;
        self.stalled_since = None;
        if place.stream_seq <= self.stream_seq {
            return Ok(None);
        }
        self.stream_seq = place.stream_seq;
        self.restarts = 0;
        if !self.has_old_revisions_ahead() {
            self.options.start = ReadStart::Sequence(self.stream_seq.saturating_add(1));
        }
        Ok(Some(ReadMessage {
            seq: place.stream_seq,
            time: Timestamp::from_nanos(place.timestamp_ns),
            pending: place.pending,
            headers: message.headers.unwrap_or_default(),
            subject: message.subject,
            data: message.payload,
        }))
    }

    /// Whether a consumer that starts at the next sequence would deliver outdated messages, such as the values of deleted keys.
    /// The next consumer then starts with the last message of each subject again, and those that were returned are skipped.
    fn has_old_revisions_ahead(&self) -> bool {
        self.options.start == ReadStart::LastPerSubject
            && self.stream.config.max_msgs_per_subject != 1
            && self.stream_seq < self.stream.state.last_seq
    }

    /// Responds to flow control, and notices by heartbeats that messages were missed or will never come.
    async fn heed(&mut self, message: &Message) -> Result<(), Error> {
        let header = |name: &str| message.headers.as_ref().and_then(|headers| headers.get(name));
        let stalled = message.reply.clone().or_else(|| header(CONSUMER_STALLED));
        if let Some(subject) = &stalled {
            self.jetstream.connection().publish(subject, None, None, Bytes::new()).await?;
        }
        let Some(last) = header(LAST_CONSUMER).and_then(|last| last.parse::<u64>().ok()) else { return Ok(()) };
        self.stalled_since = stalled.as_ref().map(|_| self.stalled_since.unwrap_or_else(Instant::now));
        if self.stalled_since.is_some_and(|since| since.elapsed() > SILENCE_MAX) {
            let text =
                "warning: the server gets no responses on $JS.FC.>, so reading is slow; check permissions and imports";
            self.jetstream.connection().remark(text);
            return Box::pin(self.restart()).await;
        }
        self.idle_heartbeats = if stalled.is_some() { 0 } else { self.idle_heartbeats.saturating_add(1) };
        // If an idle consumer seems to have pending messages, they were removed. A new consumer counts them again.
        if last != self.consumer_seq
            || (self.pending > 0 && self.idle_heartbeats >= 2_u32.saturating_pow(self.restarts))
        {
            return Box::pin(self.restart()).await;
        }
        if self.pending == 0 {
            self.restarts = 0;
            let read = self.stream_seq.max(self.stream.state.last_seq);
            if self.options.start == ReadStart::LastPerSubject && stalled.is_none() {
                self.options.start = ReadStart::Sequence(read.saturating_add(1));
            }
        }
        Ok(())
    }

    async fn restart(&mut self) -> Result<(), Error> {
        let stream = self.stream.config.name.clone();
        self.restarts += 1;
        if self.restarts > RESTARTS_MAX {
            return Err(Error::ReadStalled { stream, seq: self.stream_seq });
        }
        self.inbox.unsubscribe();
        // This waits for the server, so that an outage does not queue up requests that each create a consumer.
        same_stream(&self.jetstream, &self.stream).await?;
        if self.restarts == 2 && self.stream_seq == 0 {
            let text = format!("Waiting for {stream}: its server is searching, or cannot reach this client's inbox");
            self.jetstream.connection().remark(&text);
        }
        self.deletion(DELETION_MAX).await;
        let jetstream = &self.jetstream;
        let (consumer, inbox) = across_outage(jetstream, &stream, || start(jetstream, &stream, &self.options)).await?;
        self.pending = waiting(&consumer);
        self.consumer = consumer.name;
        self.inbox = inbox;
        self.consumer_seq = 0;
        self.idle_heartbeats = 0;
        self.stalled_since = None;
        if self.pending == 0 {
            self.restarts = 0;
        }
        // nats-server restores a stream with its old time of creation.
        if same_stream(jetstream, &self.stream).await?.state.last_seq < self.stream_seq {
            return Err(Error::StreamReplaced { stream });
        }
        Ok(())
    }

    fn deletion(&mut self, limit: Duration) -> impl Future<Output = ()> + use<> {
        let consumer = std::mem::take(&mut self.consumer);
        let stream = self.stream.config.name.clone();
        let jetstream = self.jetstream.clone();
        async move {
            tokio::time::timeout(limit, jetstream.delete_consumer(&stream, &consumer)).await.ok();
        }
    }
}

impl Drop for OrderedReader {
    /// Whoever gives up early, because of an error or a signal, leaves no consumer behind.
    fn drop(&mut self) {
        if !self.consumer.is_empty() {
            let deletion = self.deletion(DELETION_MAX);
            self.jetstream.connection().bid_farewell(deletion);
        }
    }
}

/// Counts the messages of a new consumer, which may have delivered some before it responds.
fn waiting(consumer: &ConsumerInfo) -> u64 {
    consumer.num_pending.saturating_add(consumer.delivered.consumer_seq)
}

/// Creates a consumer, and subscribes to its messages. They may arrive before the response.
async fn start(
    jetstream: &JetStream,
    stream: &str,
    options: &ReadOptions,
) -> Result<(ConsumerInfo, Subscriber), Error> {
    let deliver_subject = jetstream.connection().new_inbox();
    let denials = jetstream.connection().expect_denial(&deliver_subject);
    let inbox = jetstream.connection().subscribe_with(&deliver_subject, None, Losses::Tolerated).await?;
    let mut config = ConsumerConfig {
        deliver_subject,
        ack_policy: AckPolicy::None,
        // A stream that limits this gives its limit to whoever says nothing, and refuses that without acknowledgements.
        max_ack_pending: -1,
        max_deliver: 1,
        flow_control: true,
        idle_heartbeat: Nanos::from(HEARTBEAT),
        inactive_threshold: Nanos::from(INACTIVE_MAX),
        num_replicas: 1,
        mem_storage: true,
        headers_only: options.is_headers_only,
        ..ConsumerConfig::default()
    };
    options.start.apply(&options.filters, &mut config);
    let mut created = jetstream.create_consumer(stream, &config, ConsumerAction::CreateOrUpdate).await;
    if matches!(&created, Err(Error::Api { error }) if error.is(ErrorCode::ConsumerInactiveThresholdExcess)) {
        // The stream's own limit is the longest it allows.
        config.inactive_threshold = Nanos::ZERO;
        created = jetstream.create_consumer(stream, &config, ConsumerAction::CreateOrUpdate).await;
    }
    let created = created?;
    // The subscription has preceded the request, so a refusal has preceded the response.
    if let Some(denial) = denials.take() {
        jetstream.delete_consumer(stream, &created.name).await.ok();
        return Err(denial.into_error(true));
    }
    Ok((created, inbox))
}
