//! The messages of a consumer as they come, whether it has to be asked for them or sends them by itself.

use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::StreamExt;
use jetstream_api::request::NextRequest;
use jetstream_api::{ConsumerInfo, Nanos};

use crate::consumer::Pull;
use crate::error::Error;
use crate::jetstream::JetStream;
use crate::message::Message;
use crate::subscriber::Subscriber;

/// How long one request for messages waits.
const PULL_SPAN: Duration = Duration::from_secs(30);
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
    /// The consumer's `max_batch`, if that is lower than ours.
    batch_max: u64,
}

enum Source {
    /// The latest request.
    Pull(Option<Box<Batch>>),
    Push(Subscriber),
}

struct Batch {
    pull: Pull,
    len: u64,
    begin: Instant,
}

impl JetStream {
    /// Begins to take messages of a consumer; those of a push consumer as a member of `group`, by default of its own.
    ///
    /// # Errors
    /// As of [`crate::Connection::subscribe`] for push consumers.
    pub async fn deliveries(&self, info: &ConsumerInfo, group: Option<&str>) -> Result<Deliveries, Error> {
        let config = info.config.clone().unwrap_or_default();
        let source = if config.is_pull() {
            Source::Pull(None)
        } else {
            let group = Some(group.unwrap_or(&config.deliver_group)).filter(|group| !group.is_empty());
            let messages = self.connection().subscribe(&config.deliver_subject, group).await?;
            self.connection().sync().await?;
            self.connection().denied(&config.deliver_subject)?;
            Source::Push(messages)
        };
        let stream = info.stream_name.clone();
        let consumer = info.name.clone();
        let batch_max = u64::try_from(config.max_batch).ok().filter(|max| *max > 0).unwrap_or(BATCH_MAX).min(BATCH_MAX);
        Ok(Deliveries { jetstream: self.clone(), stream, consumer, source, batch_max })
    }
}

impl Deliveries {
    /// Whether the next message needs a new pull request.
    pub fn is_batch_over(&self) -> bool {
        matches!(&self.source, Source::Pull(Some(batch)) if batch.pull.is_complete())
    }

    /// Waits for the next message, as long as that takes; no more than `wanted` are taken from the consumer with it.
    ///
    /// # Errors
    /// As of [`JetStream::pull`]; [`Error::ConnectionLost`].
    pub async fn next(&mut self, wanted: u64) -> Result<Message, Error> {
        match &mut self.source {
            Source::Push(messages) => loop {
                let message = messages.next().await.ok_or(Error::ConnectionLost)?;
                if message.status.is_none() {
                    return Ok(message);
                }
                // Flow control waits for an answer, heartbeats do not.
                if let Some(reply) = &message.reply {
                    self.jetstream.connection().publish(reply, None, None, Bytes::new()).await?;
                }
            },
            Source::Pull(latest) => loop {
                let mut len = BATCH_MIN;
                if let Some(batch) = latest {
                    if let Some(message) = batch.pull.next().await? {
                        return Ok(message);
                    }
                    if batch.pull.is_complete() && batch.begin.elapsed() < QUICK_BATCH_MAX {
                        len = 2 * batch.len;
                    }
                }
                let len = len.min(self.batch_max).min(wanted);
                let request = NextRequest {
                    batch: i64::try_from(len).unwrap_or(1),
                    expires: Nanos::from(PULL_SPAN),
                    ..NextRequest::default()
                };
                let pull = self.jetstream.begin_pull(&self.stream, &self.consumer, &request).await?;
                *latest = Some(Box::new(Batch { pull, len, begin: Instant::now() }));
            },
        }
    }
}
