//! Reading the messages of a stream that flags select, up to the end of a [`Scan`].

use client::{JetStream, ReadMethod, ReadOptions, ReadStart, Scan};
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::stored_message::StoredRecord;
use jetstream_api::StreamInfo;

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

/// The selected messages in their order.
pub(crate) struct Reading {
    stream: String,
    scan: Scan,
    last_time: Option<Timestamp>,
}

impl Reading {
    /// Begins. Without a method, it uses the fastest one that changes nothing.
    pub(crate) async fn open(
        jetstream: &JetStream,
        stream: &str,
        select: &SelectFlags,
        method: Option<ReadMethod>,
    ) -> Result<Self, CommandError> {
        Self::of(jetstream, jetstream.stream(stream).await?, select, method).await
    }

    /// As [`Reading::open`], for a stream that was just looked up.
    pub(crate) async fn of(
        jetstream: &JetStream,
        info: StreamInfo,
        select: &SelectFlags,
        method: Option<ReadMethod>,
    ) -> Result<Self, CommandError> {
        let start = ReadStart::at(select.since, select.from);
        let options = ReadOptions { filters: argument::all_words(&select.subject), start, is_headers_only: false };
        let method = method.unwrap_or(ReadMethod::for_stream(&info.config));
        let stream = info.config.name.clone();
        let mut scan = Scan::open(jetstream, info, method, options).await?;
        if let Some(to) = select.to {
            scan.end_at(to);
        }
        Ok(Self { stream, scan, last_time: select.until })
    }

    /// See [`Scan::allow_gets`].
    pub(crate) fn allow_gets(&mut self) {
        self.scan.allow_gets();
    }

    /// The sequence behind which it ends.
    pub(crate) fn last_seq(&self) -> u64 {
        self.scan.last_seq()
    }

    /// See [`Scan::position`].
    pub(crate) const fn position(&self) -> u64 {
        self.scan.position()
    }

    /// Returns the next message. The reading is over at the first `None`.
    pub(crate) async fn next(&mut self) -> Result<Option<StoredRecord>, CommandError> {
        let Some(message) = self.scan.next().await? else { return Ok(None) };
        let is_within = self.last_time.is_none_or(|last| message.time <= last);
        Ok(is_within.then(|| StoredRecord::of(&self.stream, message)))
    }

    /// Ends; the server forgets it at once.
    pub(crate) async fn close(self) {
        self.scan.close().await;
    }
}
