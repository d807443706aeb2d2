//! [`GetReader`]: reads a stream by requesting its messages, without a consumer.
//!
//! A request names one filter. So each filter has a cursor of its own, and the reader merges them by sequence.

use std::collections::VecDeque;

use jetstream_api::request::MsgGetRequest;

use super::{ReadMessage, ReadMethod, ReadOptions, ReadStart};
use crate::error::Error;
use crate::jetstream::JetStream;
use crate::stream::next_from;

/// The messages in the response to one direct get.
const BATCH_LEN: i64 = 256;

pub(super) struct GetReader {
    jetstream: JetStream,
    method: ReadMethod,
    stream: String,
    cursors: Vec<Cursor>,
    /// The request for the last message of each subject, until it has been made. It waits for the first read like all direct
    /// gets, because only then does the caller watch for a denied permission, which the server does not send as a response.
    first_request: Option<MsgGetRequest>,
}

/// The position of one filter.
struct Cursor {
    /// Requests what follows `found`.
    request: MsgGetRequest,
    found: VecDeque<ReadMessage>,
    /// Whether the request has found nothing. Repeating it for each message of another filter would scan the stream each time.
    is_at_end: bool,
}

impl GetReader {
    pub(super) async fn open(
        jetstream: &JetStream,
        method: ReadMethod,
        stream: &str,
        options: ReadOptions,
    ) -> Result<Self, Error> {
        let filters = if options.filters.is_empty() { vec![">".to_owned()] } else { options.filters };
        let end = async || jetstream.stream(stream).await.map(|info| info.state.last_seq.saturating_add(1));
        let mut start = MsgGetRequest::default();
        let mut first_request = None;
        match options.start {
            ReadStart::First => start.seq = 1,
            ReadStart::Sequence(seq) => start.seq = seq.max(1),
            ReadStart::Time(time) => start.start_time = Some(time),
            ReadStart::New => start.seq = end().await?,
            ReadStart::Last => {
                // The end is read first, so that a message that arrives between the requests is not skipped.
                let end = end().await?;
                let mut last = None;
                for filter in &filters {
                    let request = MsgGetRequest { last_by_subj: filter.clone(), ..MsgGetRequest::default() };
                    last = last.max(jetstream.message(stream, &request).await?.map(|message| message.seq));
                }
                start.seq = last.unwrap_or(end);
            }
            ReadStart::LastPerSubject => {
                start.seq = end().await?;
                first_request = Some(MsgGetRequest { multi_last: filters.clone(), ..MsgGetRequest::default() });
            }
        }
        let cursor = |filter| Cursor {
            request: MsgGetRequest { next_by_subj: filter, ..start.clone() },
            found: VecDeque::new(),
            is_at_end: false,
        };
        let cursors = filters.into_iter().map(cursor).collect();
        Ok(Self { jetstream: jetstream.clone(), method, stream: stream.to_owned(), cursors, first_request })
    }

    /// Returns the next message, or `None` if there is none now. A later call looks again.
    pub(super) async fn next(&mut self) -> Result<Option<ReadMessage>, Error> {
        if let Some(request) = &self.first_request {
            let found = self.jetstream.read_batch(&self.stream, request).await?;
            for cursor in &mut self.cursors {
                cursor.found.extend(found.iter().cloned());
            }
            self.first_request = None;
        }
        for cursor in self.cursors.iter_mut().filter(|cursor| cursor.found.is_empty() && !cursor.is_at_end) {
            if self.method == ReadMethod::DirectGets {
                let request = MsgGetRequest { batch: BATCH_LEN, ..cursor.request.clone() };
                cursor.found.extend(self.jetstream.read_batch(&self.stream, &request).await?);
            } else {
                let message = self.jetstream.message(&self.stream, &cursor.request).await?;
                cursor.found.extend(message.map(ReadMessage::from));
            }
            match cursor.found.back() {
                Some(last) => cursor.request = next_from(last.seq.saturating_add(1), &cursor.request.next_by_subj),
                None => cursor.is_at_end = true,
            }
        }
        let Some(seq) = self.cursors.iter().filter_map(Cursor::seq).min() else {
            for cursor in &mut self.cursors {
                cursor.is_at_end = false;
            }
            return Ok(None);
        };
        // Several filters can match the same message.
        let mut next = None;
        for cursor in self.cursors.iter_mut().filter(|cursor| cursor.seq() == Some(seq)) {
            next = cursor.found.pop_front();
        }
        Ok(next)
    }
}

impl Cursor {
    fn seq(&self) -> Option<u64> {
        self.found.front().map(|message| message.seq)
    }
}
