//! Sources: messages of several other streams in the order in which they come, with a header that says where they are from.

use std::borrow::Cow;

use jetstream_api::api_subjects::AckSubject;
use jetstream_api::headers::{self, SourceHeader};

use super::positions::Standing;
use super::request::{Start, start_at};
use super::upstream::Upstream;
use super::{Stream, is_of_origin};
use crate::environment::StreamContext;
use crate::header_block::{self, text};
use crate::input::Input;
use crate::stream::message::{Message, Place, Refused};

impl Upstream {
    /// Where the consumer of a source is to start: behind what was taken, else where the configuration says.
    pub(super) fn source_start(&self) -> Start {
        match (self.progress.stream_seq, self.standing) {
            (0, Standing::Guessed(time)) => Start::Time(time),
            (0, _) => start_at(self.config.opt_start_seq, self.config.opt_start_time),
            (seq, _) => Start::Seq(seq.saturating_add(1)),
        }
    }
}

impl Stream {
    /// Stores a message of another stream under the next sequence.
    pub(super) fn take_sourced(
        &mut self,
        upstream: &Upstream,
        input: &Input<'_>,
        ack: &AckSubject<'_>,
        context: &mut StreamContext<'_>,
    ) -> Result<u64, Refused> {
        let is_unwanted = |name: &[u8]| is_of_origin(name) || name == headers::STREAM_SOURCE.as_bytes();
        let mut block = header_block::without(input.headers, is_unwanted);
        header_block::add(&mut block, headers::STREAM_SOURCE, source_header(upstream, input, ack).as_bytes());
        let subject = upstream.transformed(input.subject, context).map_or(Cow::Borrowed(input.subject), Cow::Owned);
        let mut message = Message::new(subject, &block, input.payload);
        self.rules.transform_subject(&mut message, context);
        let extra = self.check_fed(&mut message, context)?;
        Ok(self.store_as(message, extra, Place::Next, context)?)
    }
}

/// Where a message is from.
fn source_header(upstream: &Upstream, input: &Input<'_>, ack: &AckSubject<'_>) -> String {
    let mut parts = upstream.index_name.split(' ');
    let mut part = || parts.next().unwrap_or_default();
    let header = SourceHeader {
        index_name: part(),
        seq: ack.stream_seq,
        filter: part(),
        destination: part(),
        subject: text(input.subject),
        identity: Some(upstream.progress.identity.as_str()).filter(|identity| !identity.is_empty()),
    };
    header.to_string()
}
