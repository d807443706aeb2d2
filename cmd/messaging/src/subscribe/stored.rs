//! Messages of a stream in place of those that are published right now.

use client::{
    Deliveries, HeaderMap, JetStream, Message, ReadMessage, ReadMethod, ReadOptions, ReadStart, StreamReader,
};
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::consuming::pulled;
use cmd_base::error::{CommandError, CommandErrorKind};
use futures_util::stream::{StreamExt, try_unfold};
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::request::ConsumerAction;
use jetstream_api::{AckPolicy, ConsumerConfig, ConsumerInfo, StreamConfig};
use serde::Serialize;

use super::{Incoming, Messages};

/// Which messages of a stream are wanted, if any.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Stored messages")]
pub(crate) struct StoredArgs {
    /// Read this stream; default with the options below: the stream that stores the subject
    #[arg(long, value_name = "STREAM")]
    stream: Option<String>,
    /// Read through this durable consumer and acknowledge its messages; created if it does not exist
    #[arg(long, value_name = "CONSUMER", conflicts_with = "direct")]
    durable: Option<String>,
    #[command(flatten)]
    start: StartArgs,
    /// Exit at the end of the stream
    #[arg(short = 'T', long)]
    terminate_at_end: bool,
    /// Read with batched direct gets instead of a consumer (always used for work queues, so that nothing is
    /// consumed)
    #[arg(long)]
    direct: bool,
}

/// Where to begin.
#[derive(Debug, clap::Args)]
#[group(multiple = false)]
struct StartArgs {
    /// Start with the first message (default)
    #[arg(long)]
    all: bool,
    /// Only new messages
    #[arg(long)]
    new: bool,
    /// Start with the last message
    #[arg(long)]
    last: bool,
    /// Start with the last message of each subject
    #[arg(long)]
    last_per_subject: bool,
    /// Start at this time (UTC by default), or with messages of this age
    #[arg(long, value_name = "TIME", value_parser = argument::past)]
    since: Option<Timestamp>,
    /// Start at this sequence
    #[arg(long, value_name = "SEQUENCE", value_parser = clap::value_parser!(u64).range(1..))]
    start_sequence: Option<u64>,
}

/// Where a message is stored.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Place {
    pub(super) stream: String,
    pub(super) seq: u64,
    /// When it was stored, RFC 3339, UTC.
    pub(super) time: String,
}

/// A stream whose messages are received.
pub(super) struct Stored {
    pub(super) stream: String,
    source: Source,
    /// Whether the messages end when there are no further ones.
    is_ending: bool,
}

enum Source {
    Reader(StreamReader),
    Durable {
        jetstream: Box<JetStream>,
        deliveries: Box<Deliveries>,
        /// The messages that it has not delivered yet.
        pending: u64,
        /// The most messages that may be taken from it.
        wanted: u64,
    },
}

impl StoredArgs {
    /// Whether a stream is to be read at all.
    pub(super) fn is_wanted(&self) -> bool {
        let StartArgs { all, new, last, last_per_subject, since, start_sequence } = &self.start;
        let has_start = *all || *new || *last || *last_per_subject || since.is_some() || start_sequence.is_some();
        self.stream.is_some() || self.durable.is_some() || self.direct || has_start || self.terminate_at_end
    }

    /// Whether messages come from a consumer that waits for acknowledgements.
    pub(super) fn has_consumer(&self) -> bool {
        self.durable.is_some()
    }

    /// Begins to read.
    pub(super) async fn open(
        &self,
        subjects: &[String],
        count: Option<u64>,
        is_headers_only: bool,
        jetstream: &JetStream,
    ) -> Result<Stored, CommandError> {
        let stream = self.stream_of(subjects, jetstream).await?;
        let info = jetstream.stream(&stream).await?;
        let source = if let Some(name) = &self.durable {
            let consumer = self.consumer(name, &stream, subjects, jetstream).await?;
            Source::Durable {
                jetstream: Box::new(jetstream.clone()),
                deliveries: Box::new(jetstream.deliveries(&consumer, None).await?),
                pending: consumer.num_pending.saturating_add(consumer.num_ack_pending),
                wanted: count.unwrap_or(u64::MAX),
            }
        } else {
            let options = ReadOptions { filters: subjects.to_vec(), start: self.start.read_start(), is_headers_only };
            Source::Reader(jetstream.read_by(self.method(&info.config, subjects)?, &stream, options).await?)
        };
        Ok(Stored { stream, source, is_ending: self.terminate_at_end })
    }

    async fn stream_of(&self, subjects: &[String], jetstream: &JetStream) -> Result<String, CommandError> {
        if let Some(stream) = &self.stream {
            return Ok(stream.clone());
        }
        let Some(subject) = subjects.first() else {
            return Err(CommandError::usage("a subject or --stream is needed"));
        };
        let found = jetstream.stream_names(subject).await?.into_iter().next();
        found.ok_or_else(|| {
            CommandError::message(CommandErrorKind::NotFound, format!("no stream stores the subject {subject}"))
                .hint("list the streams with 'nats-rs stream ls'")
        })
    }

    /// The consumer of this name, as it is or new.
    async fn consumer(
        &self,
        name: &str,
        stream: &str,
        subjects: &[String],
        jetstream: &JetStream,
    ) -> Result<ConsumerInfo, CommandError> {
        if jetstream.consumer_names(stream).await?.iter().any(|known| known == name) {
            return Ok(jetstream.consumer(stream, name).await?);
        }
        let mut config = ConsumerConfig {
            durable_name: name.to_owned(),
            ack_policy: AckPolicy::Explicit,
            ..ConsumerConfig::default()
        };
        self.start.read_start().apply(subjects, &mut config);
        Ok(jetstream.create_consumer(stream, &config, ConsumerAction::Create).await?)
    }

    fn method(&self, config: &StreamConfig, subjects: &[String]) -> Result<ReadMethod, CommandError> {
        if ReadMethod::for_stream(config) == ReadMethod::Consumer && !self.direct {
            Ok(ReadMethod::Consumer)
        } else if subjects.len() > 1 {
            Err(CommandError::usage("direct gets read one subject at a time"))
        } else if config.allow_direct {
            Ok(ReadMethod::DirectGets)
        } else if self.start.last_per_subject {
            let text = format!("the stream {} does not allow direct gets of the last message per subject", config.name);
            Err(CommandError::message(CommandErrorKind::Failed, text)
                .hint("allow them with 'nats-rs stream edit --allow-direct'"))
        } else {
            Ok(ReadMethod::Gets)
        }
    }
}

impl StartArgs {
    fn read_start(&self) -> ReadStart {
        if self.new {
            ReadStart::New
        } else if self.last {
            ReadStart::Last
        } else if self.last_per_subject {
            ReadStart::LastPerSubject
        } else {
            ReadStart::at(self.since, self.start_sequence)
        }
    }
}

impl Stored {
    /// Returns its messages. A request that is under way continues while the caller turns to something else.
    pub(super) fn messages(&mut self) -> Messages<'_> {
        try_unfold(self, |stored| async move { Ok(stored.next().await?.map(|incoming| (incoming, stored))) }).boxed()
    }

    pub(super) async fn close(self) {
        if let Source::Reader(reader) = self.source {
            reader.close().await;
        }
    }

    async fn next(&mut self) -> Result<Option<Incoming>, CommandError> {
        let incoming = |seq, time: Timestamp, message| {
            let place = Place { stream: self.stream.clone(), seq, time: time.to_string() };
            Incoming { subscription: Some(0), message, place: Some(place), ends_batch: false }
        };
        match &mut self.source {
            Source::Reader(reader) => {
                let read = if self.is_ending { reader.next_present().await? } else { Some(reader.next().await?) };
                Ok(read.map(|read| incoming(read.seq, read.time, as_received(read))))
            }
            Source::Durable { pending: 0, .. } if self.is_ending => Ok(None),
            Source::Durable { jetstream, deliveries, pending, wanted } => {
                let message = deliveries.next(*wanted).await;
                let message = pulled(jetstream, &self.stream, "of this name", message).await?;
                let ack = message.reply.as_ref().and_then(|reply| AckSubject::parse(reply));
                let seq = ack.map_or(0, |ack| ack.stream_seq);
                let time = Timestamp::from_nanos(ack.map_or(0, |ack| ack.timestamp_ns));
                *pending = ack.map_or(0, |ack| ack.pending);
                *wanted = wanted.saturating_sub(1).max(1);
                Ok(Some(Incoming { ends_batch: deliveries.is_batch_over(), ..incoming(seq, time, message) }))
            }
        }
    }
}

/// Returns a stored message as a subscriber would receive it.
fn as_received(read: ReadMessage) -> Message {
    let mut headers = HeaderMap::new();
    for (name, values) in client::stored_headers(read.headers.block()) {
        for value in values {
            headers.append(&name, value);
        }
    }
    Message {
        subject: read.subject,
        reply: None,
        payload: read.data,
        headers: (!headers.is_empty()).then_some(headers),
        status: None,
        description: None,
    }
}
