//! [`GetReader`]: reads a stream by requesting its messages, without a consumer.
//!
//! A request names one filter. So each filter has a cursor of its own, and the reader merges them by sequence.

use std::collections::VecDeque;
use std::time::Duration;

use futures_util::future::try_join_all;
use jetstream_api::StreamInfo;
use jetstream_api::request::MsgGetRequest;

use super::continuity::{across_outage, same_stream};
use super::{ReadMessage, ReadMethod, ReadOptions, ReadStart};
use crate::error::Error;
use crate::jetstream::JetStream;
use crate::stream::next_from;

/// The messages in the response to one direct get.
const BATCH_LEN: i64 = 256;
/// The single gets that are under way at once, and the bytes that their messages may have.
const GETS_MAX: usize = 32;
const GETS_BYTES_MAX: usize = 32 << 20;
/// How often a stream that is followed is asked for new messages.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// After this many polls without a message, the reader checks that the stream is still the same.
const POLLS_PER_CHECK: u32 = 16;

pub(super) struct GetReader {
    jetstream: JetStream,
    method: ReadMethod,
    stream: String,
    cursors: Vec<Cursor>,
    /// The request for the last message of each subject, until it has been made. It waits for the first read like all direct
    /// gets, because only then does the caller watch for a denied permission, which the server does not send as a response.
    first_request: Option<MsgGetRequest>,
    /// The stream when the reader began to follow it.
    followed: Option<StreamInfo>,
    /// Whether the server has responded. Until then, a failure is reported at once.
    has_begun: bool,
}

/// The position of one filter.
struct Cursor {
    /// Requests what follows `found`.
    request: MsgGetRequest,
    found: VecDeque<ReadMessage>,
    /// Whether the request has found nothing. Repeating it for each message of another filter would scan the stream each time.
    is_at_end: bool,
    /// How many sequences are requested at once. It grows while each has a message of its own.
    width: usize,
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
            width: 1,
        };
        let cursors = filters.into_iter().map(cursor).collect();
        Ok(Self {
            jetstream: jetstream.clone(),
            method,
            stream: stream.to_owned(),
            cursors,
            first_request,
            followed: None,
            has_begun: false,
        })
    }

    /// Waits for the next message, as long as that takes.
    pub(super) async fn follow(&mut self) -> Result<ReadMessage, Error> {
        loop {
            if self.followed.is_none() {
                self.followed = Some(self.jetstream.stream(&self.stream).await?);
            }
            for _ in 0..POLLS_PER_CHECK {
                if let Some(message) = self.next().await? {
                    return Ok(message);
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            if let Some(followed) = &self.followed {
                same_stream(&self.jetstream, followed).await?;
            }
        }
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
            let get = || get(&self.jetstream, self.method, &self.stream, &cursor.request, cursor.width);
            let found =
                if self.has_begun { across_outage(&self.jetstream, &self.stream, get).await? } else { get().await? };
            self.has_begun = true;
            cursor.width = if found.len() == cursor.width { 2 * cursor.width } else { found.len().max(1) };
            cursor.found.extend(found);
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

/// Returns the next messages in their order. Several single gets at once save round trips.
async fn get(
    jetstream: &JetStream,
    method: ReadMethod,
    stream: &str,
    request: &MsgGetRequest,
    width: usize,
) -> Result<Vec<ReadMessage>, Error> {
    if method == ReadMethod::DirectGets {
        return jetstream.read_batch(stream, &MsgGetRequest { batch: BATCH_LEN, ..request.clone() }).await;
    }
    let payload_max = jetstream.connection().server_info().max_payload.max(1);
    let width = width.min(GETS_BYTES_MAX / payload_max).clamp(1, GETS_MAX) as u64;
    let gets = (0..width).map(|ahead| async move {
        jetstream.message(stream, &MsgGetRequest { seq: request.seq.saturating_add(ahead), ..request.clone() }).await
    });
    let mut found: Vec<ReadMessage> = Vec::new();
    // After the end, a later response could skip a message that has just arrived. In a gap, several have the same message.
    for message in try_join_all(gets).await?.into_iter().map_while(|message| message) {
        if found.last().is_none_or(|last| last.seq < message.seq) {
            found.push(message.into());
        }
    }
    Ok(found)
}

impl Cursor {
    fn seq(&self) -> Option<u64> {
        self.found.front().map(|message| message.seq)
    }
}
