//! [`StreamReader`]: the messages of a stream in their order, without taking any from its consumers.
//!
//! It reads by a [`ReadMethod`], and each gives the same [`ReadMessage`].

mod continuity;
mod direct;
mod gets;
mod ordered;
mod scan;

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;
use clock::Timestamp;
use jetstream_api::{ConsumerConfig, DeliverPolicy, RetentionPolicy, StoredMessage, StreamConfig, StreamInfo};
use protocol::HeaderBlock;

pub use self::continuity::{has_had, same_stream};
use self::gets::GetReader;
use self::ordered::OrderedReader;
pub use self::scan::{Scan, removed_count, replaces_by_subject, stored_subjects};
use crate::error::Error;
use crate::headers::HeaderMap;
use crate::jetstream::JetStream;

/// How messages are requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadMethod {
    /// Through a short-lived consumer, which is the fastest way.
    Consumer,
    /// With one request to the leader for each message. Every stream allows that.
    Gets,
    /// With requests for batches, which any replica may serve. The stream must allow direct gets.
    DirectGets,
}

impl ReadMethod {
    /// Returns the fastest method that leaves the messages in the stream. With interest or work queue retention, a
    /// consumer would remove what it has read, or be refused because another one has its subjects.
    pub fn for_stream(config: &StreamConfig) -> Self {
        if config.retention == RetentionPolicy::Limits { Self::Consumer } else { Self::Gets }
    }
}

/// What to read.
#[derive(Clone, Debug, Default)]
pub struct ReadOptions {
    /// Subjects to read; none are all.
    pub filters: Vec<String>,
    pub start: ReadStart,
    /// Lets a consumer leave bodies out.
    pub is_headers_only: bool,
}

/// Where to begin.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReadStart {
    /// With the first message.
    #[default]
    First,
    /// With what comes from now on.
    New,
    /// With the last message.
    Last,
    /// With the last message of each subject.
    LastPerSubject,
    /// With this sequence, or the next that exists.
    Sequence(u64),
    /// With the first message of this time or later.
    Time(Timestamp),
}

impl ReadStart {
    /// Begins at a time or a sequence if one is given, and otherwise with the first message.
    pub fn at(time: Option<Timestamp>, seq: Option<u64>) -> Self {
        time.map(Self::Time).or(seq.map(Self::Sequence)).unwrap_or_default()
    }

    /// Lets a consumer begin here, with messages of these subjects.
    pub fn apply(self, filters: &[String], config: &mut ConsumerConfig) {
        match filters {
            [] => {}
            [one] => config.filter_subject.clone_from(one),
            many => config.filter_subjects = many.to_vec(),
        }
        match self {
            Self::First => config.deliver_policy = DeliverPolicy::All,
            Self::New => config.deliver_policy = DeliverPolicy::New,
            Self::Last => config.deliver_policy = DeliverPolicy::Last,
            Self::LastPerSubject => {
                config.deliver_policy = DeliverPolicy::LastPerSubject;
                if filters.is_empty() {
                    config.filter_subject = ">".to_owned();
                }
            }
            Self::Sequence(seq) => {
                config.deliver_policy = DeliverPolicy::ByStartSequence;
                config.opt_start_seq = seq.max(1);
            }
            Self::Time(time) => {
                config.deliver_policy = DeliverPolicy::ByStartTime;
                config.opt_start_time = Some(time.into());
            }
        }
    }
}

/// The values of a message's headers, by name.
pub type Headers = BTreeMap<String, Vec<String>>;

/// Returns the headers of a received message.
pub fn sorted_headers(headers: &HeaderMap) -> Headers {
    let mut sorted = Headers::new();
    for (name, value) in headers.fields() {
        sorted.entry(name).or_default().push(value);
    }
    sorted
}

/// Returns the headers in a stored block. Bytes that are not UTF-8 are replaced.
pub fn stored_headers(block: &[u8]) -> Headers {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let mut headers = Headers::new();
    for (name, value) in HeaderBlock::new(block).fields() {
        headers.entry(text(name)).or_default().push(text(value));
    }
    headers
}

/// A message as it was read.
#[derive(Clone, Debug)]
pub struct ReadMessage {
    pub subject: String,
    pub seq: u64,
    pub time: Timestamp,
    /// How many matching messages were behind it; 0 if the server has not told.
    pub pending: u64,
    pub headers: HeaderMap,
    pub data: Bytes,
}

impl ReadMessage {
    /// Returns the first value of a header, as [`stored_headers`] has it.
    pub fn header(&self, name: &str) -> Option<Cow<'_, str>> {
        HeaderBlock::new(self.headers.block()).get(name).map(String::from_utf8_lossy)
    }
}

impl From<StoredMessage> for ReadMessage {
    fn from(message: StoredMessage) -> Self {
        let StoredMessage { subject, seq, headers, data, time } = message;
        Self { subject, seq, time, pending: 0, headers: HeaderMap::from_block(headers), data: data.into() }
    }
}

/// A reader of a stream. One that is dropped deletes its consumer in the background.
pub struct StreamReader(Source);

enum Source {
    Consumer(Box<OrderedReader>),
    Gets(Box<GetReader>),
}

impl JetStream {
    /// Begins to read a stream by the fastest method that leaves its messages in it.
    pub async fn read(&self, stream: &str, options: ReadOptions) -> Result<StreamReader, Error> {
        let info = self.stream(stream).await?;
        StreamReader::open(self, &info, ReadMethod::for_stream(&info.config), options).await
    }

    /// Begins to read a stream. Without a consumer, [`ReadStart::LastPerSubject`] needs a stream that allows direct gets.
    pub async fn read_by(&self, method: ReadMethod, stream: &str, options: ReadOptions) -> Result<StreamReader, Error> {
        match method {
            ReadMethod::Consumer => StreamReader::open(self, &self.stream(stream).await?, method, options).await,
            ReadMethod::Gets | ReadMethod::DirectGets => {
                Ok(StreamReader(Source::Gets(Box::new(GetReader::open(self, method, stream, options).await?))))
            }
        }
    }
}

impl StreamReader {
    /// As [`JetStream::read_by`], for a stream that the caller has looked up.
    pub(crate) async fn open(
        jetstream: &JetStream,
        stream: &StreamInfo,
        method: ReadMethod,
        options: ReadOptions,
    ) -> Result<Self, Error> {
        Ok(Self(match method {
            ReadMethod::Consumer => Source::Consumer(Box::new(OrderedReader::open(jetstream, stream, options).await?)),
            ReadMethod::Gets | ReadMethod::DirectGets => {
                Source::Gets(Box::new(GetReader::open(jetstream, method, &stream.config.name, options).await?))
            }
        }))
    }

    /// How many messages there were to read when it began. Only a consumer counts them.
    pub fn waiting_at_start(&self) -> Option<u64> {
        match &self.0 {
            Source::Consumer(reader) => Some(reader.waiting_at_start),
            Source::Gets(_) => None,
        }
    }

    /// Waits for the next message, as long as that takes.
    pub async fn next(&mut self) -> Result<ReadMessage, Error> {
        match &mut self.0 {
            Source::Consumer(reader) => loop {
                if let Some(message) = reader.step().await? {
                    return Ok(message);
                }
            },
            Source::Gets(reader) => reader.follow().await,
        }
    }

    /// Returns the next message, or `None` once the reader has caught up. Beside fast writers, only a [`Scan`] is sure to end.
    pub async fn next_present(&mut self) -> Result<Option<ReadMessage>, Error> {
        loop {
            let reader = match &mut self.0 {
                Source::Consumer(reader) if reader.pending == 0 => return Ok(None),
                Source::Consumer(reader) => reader,
                Source::Gets(reader) => return reader.next().await,
            };
            if let Some(message) = reader.step().await? {
                return Ok(Some(message));
            }
            if let Some(gets) = Box::pin(reader.replacement()).await? {
                self.0 = Source::Gets(Box::new(gets));
            }
        }
    }

    pub(crate) fn allow_gets(&mut self) {
        if let Source::Consumer(reader) = &mut self.0 {
            reader.allows_gets = true;
        }
    }

    /// Lets [`StreamReader::next_present`] look again after it has caught up. That takes a heartbeat if nothing has arrived.
    pub(crate) fn expect_more(&mut self) {
        if let Source::Consumer(reader) = &mut self.0 {
            reader.pending = reader.pending.max(1);
        }
    }

    /// Ends the reading, and waits until its consumer is deleted.
    pub async fn close(self) {
        if let Source::Consumer(reader) = self.0 {
            reader.close().await;
        }
    }
}
