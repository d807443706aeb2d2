//! Messages of a stream in place of those that are published right now.

use std::collections::VecDeque;
use std::time::Duration;

use async_nats::Message;
use client::{Deliveries, JetStream, ReadMessage, ReadOptions, ReadStart, SharedReader};
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::consuming::unheard;
use cmd_base::error::{CommandError, CommandErrorKind};
use futures_util::stream::{BoxStream, StreamExt, try_unfold};
use jetstream_api::api_subjects::AckSubject;
use jetstream_api::request::{ConsumerAction, MsgGetRequest};
use jetstream_api::{AckPolicy, ConsumerConfig, ConsumerInfo, RetentionPolicy, StreamInfo};
use serde::Serialize;

use super::Incoming;

/// Messages got directly at once.
const BATCH: i64 = 256;
/// How often a stream is asked for new messages that nobody sends by himself.
const PAUSE: Duration = Duration::from_millis(250);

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
    pub(super) messages: BoxStream<'static, Result<Incoming, CommandError>>,
    /// What has to be closed when the messages are not read any more.
    pub(super) reader: Option<SharedReader>,
}

/// Messages of one stream in their order.
struct Reading {
    stream: String,
    source: Source,
    /// How many messages are still there; counted only where the end is to be noticed.
    left: Option<u64>,
    /// How many messages are wanted at the most.
    wanted: u64,
}

enum Source {
    Reader(SharedReader),
    Consumer(Box<Deliveries>),
    Batches(Box<Batches>),
}

/// Messages got directly, batch by batch.
struct Batches {
    jetstream: JetStream,
    config: jetstream_api::StreamConfig,
    filter: String,
    request: MsgGetRequest,
    /// Where to go on behind a first batch that was no part of the stream's order.
    next_seq: Option<u64>,
    waiting: VecDeque<ReadMessage>,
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
        let has_own_order = info.config.retention == RetentionPolicy::Limits && !self.direct;
        let mut shared = None;
        let (source, waiting) = match &self.durable {
            Some(name) => {
                let consumer = self.consumer(name, &stream, subjects, jetstream).await?;
                let waiting = consumer.num_pending.saturating_add(consumer.num_ack_pending);
                (Source::Consumer(Box::new(jetstream.deliveries(&consumer, None).await?)), waiting)
            }
            None if has_own_order => {
                let start = self.start.read_start();
                let options = ReadOptions { filters: subjects.to_vec(), start, is_headers_only };
                let reader = jetstream.read(&stream, options).await?;
                let waiting = reader.waiting_at_start();
                let reader = shared.insert(SharedReader::new(reader)).clone();
                (Source::Reader(reader), waiting)
            }
            // What is there shows when it is asked for.
            None => (Source::Batches(Box::new(self.batches(subjects, info, jetstream).await?)), u64::MAX),
        };
        let left = self.terminate_at_end.then_some(waiting);
        let reading = Reading { stream: stream.clone(), source, left, wanted: count.unwrap_or(u64::MAX) };
        let next = |mut reading: Reading| async move {
            Ok::<_, CommandError>(reading.next().await?.map(|incoming| (incoming, reading)))
        };
        Ok(Stored { stream, messages: try_unfold(reading, next).boxed(), reader: shared })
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

    async fn batches(
        &self,
        subjects: &[String],
        info: StreamInfo,
        jetstream: &JetStream,
    ) -> Result<Batches, CommandError> {
        let filter = match subjects {
            [] => ">".to_owned(),
            [one] => one.clone(),
            _ => return Err(CommandError::usage("direct gets read one subject at a time")),
        };
        let (config, next) = (info.config, info.state.last_seq.saturating_add(1));
        let mut request = MsgGetRequest { next_by_subj: filter.clone(), ..MsgGetRequest::default() };
        let mut next_seq = None;
        match self.start.read_start() {
            ReadStart::First => request.seq = 1,
            ReadStart::New => request.seq = next,
            ReadStart::Sequence(seq) => request.seq = seq,
            ReadStart::Time(time) => request.start_time = Some(time),
            ReadStart::Last => {
                let last = MsgGetRequest { last_by_subj: filter.clone(), ..MsgGetRequest::default() };
                request.seq = jetstream.message(&config.name, &last).await?.map_or(next, |message| message.seq);
            }
            ReadStart::LastPerSubject if config.allow_direct => {
                request = MsgGetRequest { multi_last: vec![filter.clone()], ..MsgGetRequest::default() };
                next_seq = Some(next);
            }
            ReadStart::LastPerSubject => {
                let text =
                    format!("the stream {} does not allow direct gets of the last message per subject", config.name);
                return Err(CommandError::message(CommandErrorKind::Failed, text)
                    .hint("allow them with 'nats-rs stream edit --allow-direct'"));
            }
        }
        let jetstream = jetstream.clone();
        Ok(Batches { jetstream, config, filter, request, next_seq, waiting: VecDeque::new() })
    }
}

impl StartArgs {
    fn read_start(&self) -> ReadStart {
        match (self.since, self.start_sequence) {
            (Some(time), _) => ReadStart::Time(time),
            (None, Some(seq)) => ReadStart::Sequence(seq),
            (None, None) if self.new => ReadStart::New,
            (None, None) if self.last => ReadStart::Last,
            (None, None) if self.last_per_subject => ReadStart::LastPerSubject,
            (None, None) => ReadStart::First,
        }
    }
}

impl Reading {
    /// The next message; `None` at the end, if it is to be noticed.
    async fn next(&mut self) -> Result<Option<Incoming>, CommandError> {
        if self.left == Some(0) {
            return Ok(None);
        }
        let (message, seq, time, pending) = match &mut self.source {
            Source::Consumer(messages) => {
                let message = messages.next(self.wanted).await;
                let message = message.map_err(|error| unheard(&self.stream, "of this name", error))?;
                let place = message.reply.as_ref().and_then(|reply| AckSubject::parse(reply));
                let (seq, time, pending) =
                    place.map_or((0, 0, 0), |place| (place.stream_seq, place.timestamp_ns, place.pending));
                (message, seq, Timestamp::from_nanos(time), pending)
            }
            Source::Reader(reader) => parts(reader.next().await?),
            Source::Batches(batches) => match batches.next(self.left.is_some()).await? {
                Some(message) => {
                    let (message, seq, time, _) = parts(message);
                    (message, seq, time, u64::MAX)
                }
                None => return Ok(None),
            },
        };
        self.wanted = self.wanted.saturating_sub(1).max(1);
        self.left = self.left.map(|_| pending);
        let place = Place { stream: self.stream.clone(), seq, time: time.to_string() };
        Ok(Some(Incoming { subscription: Some(0), message, place: Some(place) }))
    }
}

impl Batches {
    async fn next(&mut self, is_ending: bool) -> Result<Option<ReadMessage>, CommandError> {
        loop {
            if let Some(message) = self.waiting.pop_front() {
                return Ok(Some(message));
            }
            let got = if self.config.allow_direct {
                let batch = if self.request.multi_last.is_empty() { BATCH } else { 0 };
                let request = MsgGetRequest { batch, ..self.request.clone() };
                self.jetstream.read_batch(&self.config.name, &request).await?
            } else {
                self.jetstream.read_one(&self.config, &self.request).await?.into_iter().collect()
            };
            let next = self.next_seq.take().or_else(|| got.last().map(|message| message.seq.saturating_add(1)));
            if let Some(seq) = next {
                self.request = MsgGetRequest { seq, next_by_subj: self.filter.clone(), ..MsgGetRequest::default() };
            }
            match got.is_empty() {
                false => self.waiting.extend(got),
                true if is_ending => return Ok(None),
                true => tokio::time::sleep(PAUSE).await,
            }
        }
    }
}

/// A read message as one that was received, with its sequence, its time and how many were behind it.
fn parts(read: ReadMessage) -> (Message, u64, Timestamp, u64) {
    let ReadMessage { subject, seq, time, pending, headers, data } = read;
    let message = Message {
        subject: subject.into(),
        reply: None,
        length: data.len(),
        payload: data,
        headers: (!headers.is_empty()).then_some(headers),
        status: None,
        description: None,
    };
    (message, seq, time, pending)
}
