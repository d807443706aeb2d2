//! Reading the messages of a stream that were there when the reading began.

use client::{JetStream, OrderedReader, ReadOptions, ReadStart};
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::stored_message::StoredRecord;
use jetstream_api::RetentionPolicy;

use super::cat::Walk;

/// Which messages.
#[derive(Clone, Debug, Default, clap::Args)]
pub(crate) struct SelectFlags {
    /// Only messages of these subjects; can be repeated
    #[arg(long, value_name = "SUBJECT", value_parser = argument::words)]
    pub subject: Vec<argument::WordList>,
    /// Start at this sequence
    #[arg(long, visible_alias = "id", value_name = "SEQUENCE")]
    pub from: Option<u64>,
    /// End after this sequence
    #[arg(long, value_name = "SEQUENCE")]
    pub to: Option<u64>,
    /// Start at this time (UTC by default), or with messages of this age
    #[arg(long, value_name = "TIME", value_parser = argument::past, conflicts_with = "from")]
    pub since: Option<Timestamp>,
    /// End at this time (UTC by default), or with messages of this age
    #[arg(long, value_name = "TIME", value_parser = argument::past)]
    pub until: Option<Timestamp>,
}

/// Messages in their order.
pub(crate) struct Reading {
    stream: String,
    jetstream: JetStream,
    source: Source,
    last_seq: u64,
    last_time: Option<Timestamp>,
    is_over: bool,
}

enum Source {
    /// All at once, by a consumer of our own.
    Reader(Box<OrderedReader>),
    /// One by one, where another consumer would take messages away.
    Walk(Walk),
}

impl SelectFlags {
    pub(crate) fn start(&self) -> ReadStart {
        match (self.from, self.since) {
            (_, Some(time)) => ReadStart::Time(time),
            (Some(seq), None) => ReadStart::Sequence(seq),
            (None, None) => ReadStart::First,
        }
    }
}

impl Reading {
    /// Begins.
    pub(crate) async fn open(jetstream: &JetStream, stream: &str, select: &SelectFlags) -> Result<Self, CommandError> {
        let info = jetstream.stream(stream).await?;
        let filters = argument::all_words(&select.subject);
        let source = if info.config.retention == RetentionPolicy::Limits {
            let options = ReadOptions { filters, start: select.start(), is_headers_only: false };
            Source::Reader(Box::new(jetstream.read(stream, options).await?))
        } else {
            Source::Walk(Walk::new(stream, filters, select.from, select.since))
        };
        let last_seq = select.to.map_or(info.state.last_seq, |to| to.min(info.state.last_seq));
        Ok(Self {
            stream: stream.to_owned(),
            jetstream: jetstream.clone(),
            source,
            last_seq,
            last_time: select.until,
            is_over: false,
        })
    }

    /// The sequence behind which it ends.
    pub(crate) fn last_seq(&self) -> u64 {
        self.last_seq
    }

    /// The next message.
    pub(crate) async fn next(&mut self) -> Result<Option<StoredRecord>, CommandError> {
        if self.is_over {
            return Ok(None);
        }
        let record = match &mut self.source {
            Source::Walk(walk) => walk.next(&self.jetstream).await?,
            Source::Reader(reader) => {
                reader.next_present().await?.map(|message| StoredRecord::of_read(&self.stream, message))
            }
        };
        let is_within = |record: &StoredRecord| {
            record.seq <= self.last_seq && self.last_time.is_none_or(|last| record.stored <= last)
        };
        let record = record.filter(is_within);
        self.is_over = record.is_none();
        Ok(record)
    }

    /// Ends; the server forgets it at once.
    pub(crate) async fn close(self) {
        if let Source::Reader(reader) = self.source {
            reader.close().await;
        }
    }
}
