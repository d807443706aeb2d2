//! Reading the messages of a stream.

mod direct;
mod ordered;

use async_nats::HeaderMap;
use bytes::Bytes;
use clock::Timestamp;
use jetstream_api::{ConsumerConfig, DeliverPolicy};

pub use self::ordered::{OrderedReader, SharedReader};

/// What to read.
#[derive(Clone, Debug, Default)]
pub struct ReadOptions {
    /// Subjects to read; none are all.
    pub filters: Vec<String>,
    pub start: ReadStart,
    /// Leaves bodies out.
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

/// A message as it was read.
#[derive(Clone, Debug)]
pub struct ReadMessage {
    pub subject: String,
    pub seq: u64,
    pub time: Timestamp,
    /// How many matching messages were behind it.
    pub pending: u64,
    pub headers: HeaderMap,
    pub data: Bytes,
}
