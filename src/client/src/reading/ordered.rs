//! Reading a stream in its order, without taking anything from anybody.
//!
//! Owns the short-lived consumer that this needs: push, without acknowledgements, with flow control and heartbeats, made anew
//! behind the last message whenever something was missed.
//!
//! Source: ADR-17, ordered consumer.

use std::time::Duration;

use async_nats::{Message, StatusCode, Subscriber};
use bytes::Bytes;
use clock::Timestamp;
use futures_util::StreamExt;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::headers::{CONSUMER_STALLED, LAST_CONSUMER};
use jetstream_api::request::ConsumerAction;
use jetstream_api::{AckPolicy, ConsumerConfig, ErrorCode, Nanos};

use super::{ReadMessage, ReadOptions, ReadStart, sorted_headers};
use crate::error::Error;
use crate::jetstream::JetStream;

/// How often the server says that it is there.
const HEARTBEAT: Duration = Duration::from_secs(5);
/// Without a sign of life for this long the consumer is made anew.
const SILENCE_MAX: Duration = Duration::from_secs(12);
/// How long the server keeps the consumer when nobody listens.
const INACTIVE_MAX: Duration = Duration::from_secs(60);
/// How often in a row the consumer is made anew without a message in between.
const RESTARTS_MAX: u32 = 5;

pub(super) struct OrderedReader {
    jetstream: JetStream,
    stream: String,
    options: ReadOptions,
    consumer: String,
    inbox: Subscriber,
    pub(super) waiting_at_start: u64,
    /// The matching messages after the last one that was returned, as far as the server has counted them.
    pub(super) pending: u64,
    consumer_seq: u64,
    stream_seq: u64,
    restarts: u32,
}

impl OrderedReader {
    pub(super) async fn open(jetstream: &JetStream, stream: &str, options: ReadOptions) -> Result<Self, Error> {
        let (consumer, inbox, waiting_at_start) = start(jetstream, stream, &options, None).await?;
        Ok(Self {
            jetstream: jetstream.clone(),
            stream: stream.to_owned(),
            options,
            consumer,
            inbox,
            waiting_at_start,
            pending: waiting_at_start,
            consumer_seq: 0,
            stream_seq: 0,
            restarts: 0,
        })
    }

    /// Waits for the next message, as long as that takes.
    ///
    /// # Errors
    /// As of [`JetStream::read`] when the consumer has to be made anew and that fails.
    pub(super) async fn next(&mut self) -> Result<ReadMessage, Error> {
        loop {
            let received = tokio::time::timeout(SILENCE_MAX, self.inbox.next()).await;
            let Ok(Some(message)) = received else {
                self.restart().await?;
                continue;
            };
            match message.status {
                None => {
                    if let Some(read) = self.accept(message).await? {
                        return Ok(read);
                    }
                }
                Some(StatusCode::IDLE_HEARTBEAT) => self.heed(&message).await?,
                Some(_) => self.restart().await?,
            }
        }
    }

    /// Ends the reading; the server forgets the consumer at once.
    pub(super) async fn close(mut self) {
        let consumer = std::mem::take(&mut self.consumer);
        // It would be forgotten a little later all the same.
        self.jetstream.delete_consumer(&self.stream, &consumer).await.ok();
    }

    async fn accept(&mut self, message: Message) -> Result<Option<ReadMessage>, Error> {
        let reply = message.reply.clone().unwrap_or_else(|| "".into());
        let Some(place) = AckSubject::parse(&reply) else { return Ok(None) };
        if place.consumer != self.consumer {
            return Ok(None);
        }
        if place.consumer_seq != self.consumer_seq.saturating_add(1) {
            self.restart().await?;
            return Ok(None);
        }
        self.consumer_seq = place.consumer_seq;
        self.stream_seq = place.stream_seq;
        self.pending = place.pending;
        self.restarts = 0;
        Ok(Some(ReadMessage {
            subject: message.subject.to_string(),
            seq: place.stream_seq,
            time: Timestamp::from_nanos(place.timestamp_ns),
            pending: place.pending,
            headers: message.headers.as_ref().map(sorted_headers).unwrap_or_default(),
            data: message.payload,
        }))
    }

    /// Answers flow control, and notices by heartbeats that the last messages were missed.
    async fn heed(&mut self, message: &Message) -> Result<(), Error> {
        let header =
            |name: &str| message.headers.as_ref().and_then(|headers| headers.get(name)).map(ToString::to_string);
        let stalled = message.reply.as_ref().map(ToString::to_string).or_else(|| header(CONSUMER_STALLED));
        if let Some(subject) = stalled {
            self.jetstream.connection().publish(&subject, None, None, Bytes::new()).await?;
        }
        match header(LAST_CONSUMER).and_then(|last| last.parse::<u64>().ok()) {
            Some(last) if last != self.consumer_seq => self.restart().await,
            Some(_) | None => Ok(()),
        }
    }

    async fn restart(&mut self) -> Result<(), Error> {
        self.restarts = self.restarts.saturating_add(1);
        if self.restarts > RESTARTS_MAX {
            return Err(Error::ConnectionLost);
        }
        let behind = (self.stream_seq > 0).then(|| self.stream_seq.saturating_add(1));
        self.jetstream.delete_consumer(&self.stream, &self.consumer).await.ok();
        let (consumer, inbox, _) = start(&self.jetstream, &self.stream, &self.options, behind).await?;
        self.consumer = consumer;
        self.inbox = inbox;
        self.consumer_seq = 0;
        Ok(())
    }
}

impl Drop for OrderedReader {
    /// Whoever gives up early, because of an error or a signal, leaves no consumer behind.
    fn drop(&mut self) {
        if self.consumer.is_empty() {
            return;
        }
        let stream = std::mem::take(&mut self.stream);
        let consumer = std::mem::take(&mut self.consumer);
        let jetstream = self.jetstream.clone();
        self.jetstream.connection().bid_farewell(async move {
            jetstream.delete_consumer(&stream, &consumer).await.ok();
        });
    }
}

/// Makes the consumer: its name, where it delivers, how much it has.
async fn start(
    jetstream: &JetStream,
    stream: &str,
    options: &ReadOptions,
    behind: Option<u64>,
) -> Result<(String, Subscriber, u64), Error> {
    let deliver_subject = jetstream.connection().client().new_inbox();
    let inbox = jetstream.connection().subscribe(&deliver_subject, None).await?;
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
    behind.map_or(options.start, ReadStart::Sequence).apply(&options.filters, &mut config);
    let mut created = jetstream.create_consumer(stream, &config, ConsumerAction::CreateOrUpdate).await;
    if matches!(&created, Err(Error::Api { error }) if error.is(ErrorCode::ConsumerInactiveThresholdExcess)) {
        // The stream's own limit is the longest it allows.
        config.inactive_threshold = Nanos::ZERO;
        created = jetstream.create_consumer(stream, &config, ConsumerAction::CreateOrUpdate).await;
    }
    let info = created?;
    Ok((info.name, inbox, info.num_pending))
}
