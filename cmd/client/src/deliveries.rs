//! The messages of a consumer as they come, whether it has to be asked for them or sends them by itself.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::StreamExt;
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::request::NextRequest;
use jetstream_api::{ConsumerInfo, Nanos};

use crate::error::Error;
use crate::jetstream::JetStream;
use crate::message::Message;
use crate::subscriber::{Subscriber, UNREAD_BYTES_MAX};

/// How long one request for messages waits.
const PULL_SPAN: Duration = Duration::from_secs(30);
/// How long the request for the rest of a batch waits. Without a time, it gets no response while `max_ack_pending` is reached.
const REST_SPAN: Duration = Duration::from_millis(100);
/// The messages that are requested at once. They wait here while their `ack_wait` runs, so the number doubles only while a whole
/// batch is received and handled within [`QUICK_BATCH_MAX`].
const BATCH_MIN: u64 = 100;
const BATCH_MAX: u64 = 800;
const QUICK_BATCH_MAX: Duration = Duration::from_millis(100);

/// What a consumer delivers.
pub struct Deliveries {
    jetstream: JetStream,
    stream: String,
    consumer: String,
    source: Source,
    /// The consumer's `max_batch` or `max_ack_pending`, if that is lower than ours.
    batch_max: u64,
    /// When the last batch was requested, and its size, if it was full.
    full_batch: Option<(Instant, u64)>,
}

enum Source {
    /// Messages that came together with the one that was waited for. No request is open while the caller handles them: if that
    /// took longer than `ack_wait`, the request would receive them again.
    Pull(VecDeque<Message>),
    Push(Subscriber),
}

impl JetStream {
    /// Begins to take messages of a consumer; those of a push consumer as a member of `group`, by default of its own.
    ///
    /// # Errors
    /// As of [`crate::Connection::subscribe`] for push consumers.
    pub async fn deliveries(&self, info: &ConsumerInfo, group: Option<&str>) -> Result<Deliveries, Error> {
        let config = info.config.clone().unwrap_or_default();
        let source = if config.is_pull() {
            Source::Pull(VecDeque::new())
        } else {
            let group = Some(group.unwrap_or(&config.deliver_group)).filter(|group| !group.is_empty());
            let messages = self.connection().subscribe(&config.deliver_subject, group).await?;
            self.connection().confirm_subscriptions().await?;
            Source::Push(messages)
        };
        let stream = info.stream_name.clone();
        let consumer = info.name.clone();
        let limits = [config.max_batch, config.max_ack_pending].into_iter().filter_map(|max| u64::try_from(max).ok());
        let batch_max = limits.filter(|max| *max > 0).fold(BATCH_MAX, u64::min);
        Ok(Deliveries { jetstream: self.clone(), stream, consumer, source, batch_max, full_batch: None })
    }
}

impl Deliveries {
    /// Whether the next message needs a new pull request.
    pub fn is_batch_over(&self) -> bool {
        matches!(&self.source, Source::Pull(waiting) if waiting.is_empty())
    }

    /// Waits for the next message, as long as that takes; no more than `wanted` are taken from the consumer with it.
    ///
    /// # Errors
    /// As of [`JetStream::pull`]; [`Error::ConnectionLost`].
    pub async fn next(&mut self, wanted: u64) -> Result<Message, Error> {
        match &mut self.source {
            Source::Push(messages) => loop {
                let message = tokio::select! {
                    biased;
                    message = messages.next() => message.ok_or(Error::ConnectionLost)?,
                    error = self.jetstream.connection().lost_subscription() => return Err(error),
                };
                if message.status.is_none() {
                    return Ok(message);
                }
                // Flow control waits for an answer, heartbeats do not.
                if let Some(reply) = &message.reply {
                    self.jetstream.connection().publish(reply, None, None, Bytes::new()).await?;
                }
            },
            Source::Pull(waiting) => loop {
                if let Some(message) = waiting.pop_front() {
                    return Ok(message);
                }
                let batch = match self.full_batch {
                    Some((begin, len)) if begin.elapsed() < QUICK_BATCH_MAX => 2 * len,
                    Some(_) | None => BATCH_MIN,
                };
                let batch = batch.min(self.batch_max);
                let begin = Instant::now();
                // The first message is waited for, what is there beside it comes at once.
                let first = NextRequest { batch: 1, expires: Nanos::from(PULL_SPAN), ..NextRequest::default() };
                waiting.extend(self.jetstream.pull(&self.stream, &self.consumer, &first).await?.messages);
                // Pulled messages are never dropped, so large ones are requested in smaller batches.
                let fitting = UNREAD_BYTES_MAX / waiting.front().map_or(1, |first| first.payload.len().max(1));
                let more = i64::try_from(wanted.min(batch).min(fitting as u64)).unwrap_or(1).saturating_sub(1);
                let place = waiting.front().and_then(|first| AckSubject::parse(first.reply.as_ref()?));
                if more > 0 && place.is_some_and(|place| place.pending > 0) {
                    let expires = Nanos::from(REST_SPAN);
                    let more = NextRequest { batch: more, no_wait: true, expires, ..NextRequest::default() };
                    waiting.extend(self.jetstream.pull(&self.stream, &self.consumer, &more).await?.messages);
                }
                self.full_batch = (waiting.len() as u64 == batch).then_some((begin, batch));
            },
        }
    }
}
