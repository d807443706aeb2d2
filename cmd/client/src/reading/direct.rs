//! Single messages of a stream, from any server that has a copy where the stream allows that.
//!
//! Source: ADR-31, JetStream direct get.

use bytes::Bytes;
use clock::Timestamp;
use futures_util::StreamExt;
use jetstream_api::headers::{LAST_SEQUENCE, NUM_PENDING, SEQUENCE, STREAM, SUBJECT, TIME_STAMP};
use jetstream_api::request::MsgGetRequest;
use jetstream_api::{StreamConfig, json};
use protocol::HeaderBlock;

use super::ReadMessage;
use crate::error::Error;
use crate::features::BATCH_GET;
use crate::headers::HeaderMap;
use crate::jetstream::{JetStream, stream_name};
use crate::message::{Message, StatusCode};

impl JetStream {
    /// The message that a request names, asked for directly where the stream's configuration allows that; `None` if there is none.
    pub async fn read_one(&self, config: &StreamConfig, request: &MsgGetRequest) -> Result<Option<ReadMessage>, Error> {
        if !config.allow_direct {
            return Ok(self.message(&config.name, request).await?.map(ReadMessage::from));
        }
        let name = stream_name(&config.name)?;
        let is_last =
            request.seq == 0 && request.next_by_subj.is_empty() && !request.last_by_subj.contains(['*', '>', ' ']);
        let (path, body) = match request.last_by_subj.as_str() {
            last if is_last && !last.is_empty() => (format!("DIRECT.GET.{name}.{last}"), Vec::new()),
            _ => (format!("DIRECT.GET.{name}"), json::encode(request)),
        };
        let answer = match self.connection().transfer(&self.subject(&path), None, body.into()).await {
            Ok(answer) => answer,
            // The stream is gone, or its servers were started before the option was set.
            Err(Error::NoResponders { .. }) => {
                return Ok(self.message(&config.name, request).await?.map(ReadMessage::from));
            }
            Err(error) => return Err(error),
        };
        let about = if request.batch > 0 { IN_BATCH } else { ALONE };
        match answer.status {
            Some(StatusCode::NOT_FOUND) => Ok(None),
            Some(status) => Err(Error::DirectRefused {
                stream: name.to_owned(),
                description: format!("{} {}", status.as_u16(), answer.description.unwrap_or_default()),
            }),
            None => direct_message(name, answer, about).map(Some),
        }
    }

    /// The messages that a request names, several in one answer; none when there is none that fits.
    ///
    /// The stream has to allow direct gets, and its server to be of 2.11 or later.
    ///
    /// # Errors
    /// As of [`JetStream::stream`]; [`Error::DirectRefused`], for example where a request names too many subjects.
    pub async fn read_batch(&self, stream: &str, request: &MsgGetRequest) -> Result<Vec<ReadMessage>, Error> {
        self.require([BATCH_GET]).await?;
        request_batch(self, stream, request).await
    }
}

async fn request_batch(
    jetstream: &JetStream,
    stream: &str,
    request: &MsgGetRequest,
) -> Result<Vec<ReadMessage>, Error> {
    let connection = jetstream.connection();
    let inbox = connection.new_inbox();
    let mut answers = connection.subscribe(&inbox, None).await?;
    let subject = jetstream.subject(&format!("DIRECT.GET.{}", stream_name(stream)?));
    connection.publish(&subject, Some(&inbox), None, Bytes::from(json::encode(request))).await?;
    let mut messages = Vec::new();
    loop {
        let timeout = connection.timeout();
        let waiting = connection.patiently(timeout, 0, answers.next());
        let answer = match connection.unless_denied(&subject, waiting).await? {
            Some(Some(answer)) => answer,
            Some(None) => return Err(Error::ConnectionLost),
            None => return Err(Error::RequestTimeout { subject, timeout }),
        };
        connection.show_answer(&answer);
        match answer.status.map(|status| status.as_u16()) {
            None => messages.push(direct_message(stream, answer, IN_BATCH)?),
            Some(END_OF_BATCH | NOTHING_FOUND) => return Ok(messages),
            Some(_) if answer.status == Some(StatusCode::NO_RESPONDERS) => {
                return Err(Error::NoResponders { subject });
            }
            Some(status) => {
                let description = format!("{status} {}", answer.description.unwrap_or_default());
                return Err(Error::DirectRefused { stream: stream.to_owned(), description });
            }
        }
    }
}

/// The status behind the last message of a batch.
const END_OF_BATCH: u16 = 204;
/// The status of a batch without messages.
const NOTHING_FOUND: u16 = 404;

/// The headers that a server appends to a message, alone and in a batch.
const ALONE: &[&str] = &[STREAM, SUBJECT, SEQUENCE, TIME_STAMP];
const IN_BATCH: &[&str] = &[STREAM, SUBJECT, SEQUENCE, TIME_STAMP, NUM_PENDING, LAST_SEQUENCE];

/// Takes off the `appended` headers, which say where the message is stored.
///
/// A message that another stream has republished has headers of these names already. They come first, and stay.
fn direct_message(stream: &str, answer: Message, appended: &[&str]) -> Result<ReadMessage, Error> {
    let all = HeaderBlock::new(answer.header_block());
    let value = |name: &str| all.appended(name).map(String::from_utf8_lossy);
    let seq = value(SEQUENCE).and_then(|seq| seq.parse().ok());
    let time = value(TIME_STAMP).and_then(|time| Timestamp::parse(&time));
    let (Some(subject), Some(seq), Some(time)) = (value(SUBJECT), seq, time) else {
        let description = "the response lacks the subject, sequence or time of the message".to_owned();
        return Err(Error::DirectRefused { stream: stream.to_owned(), description });
    };
    let headers = HeaderMap::from_block(without_appended(answer.header_block(), appended));
    let pending = value(NUM_PENDING).and_then(|count| count.parse().ok()).unwrap_or(0);
    Ok(ReadMessage { subject: subject.into_owned(), seq, time, pending, headers, data: answer.payload })
}

/// Removes the last line with each of the names from a header block.
fn without_appended(block: &[u8], appended: &[&str]) -> Vec<u8> {
    let mut lines: Vec<&[u8]> = block.split_inclusive(|byte| *byte == b'\n').collect();
    for name in appended {
        let is_named = |line: &&[u8]| line.strip_prefix(name.as_bytes()).is_some_and(|rest| rest.starts_with(b":"));
        if let Some(at) = lines.iter().rposition(is_named) {
            lines.remove(at);
        }
    }
    lines.concat()
}
