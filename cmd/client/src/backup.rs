//! Backups of streams over the network: taking them and putting them back.
//!
//! The bytes pass through as they are; what is in them is not looked at here.
//!
//! Source: NATS documentation, "JetStream wire API reference", snapshot and restore.

use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use jetstream_api::api_subjects::StreamVerb;
use jetstream_api::request::SnapshotRequest;
use jetstream_api::response::{RestoreStarted, StreamCreated, decode_response};
use jetstream_api::{ApiError, ErrorCode, StorageType, StreamConfig, StreamInfo, json};
use serde_json::{Value, json};

use crate::error::Error;
use crate::features::{MEMORY_BACKUP, MESSAGE_BACKUP};
use crate::jetstream::{JetStream, stream_name};
use crate::upload::Upload;

/// Statuses from here on mean that something failed.
const FAILURE: u16 = 300;

/// How a backup is taken.
#[derive(Clone, Copy, Debug)]
pub struct SnapshotOptions {
    /// Leaves consumers out.
    pub no_consumers: bool,
    /// Lets the server verify checksums first.
    pub is_checked: bool,
    /// The length of chunks; 0 leaves that to the server.
    pub chunk_len: i64,
    /// How many bytes may be on their way; 0 leaves that to the server.
    pub window_len: i64,
    /// The longest time without a chunk.
    pub idle: Duration,
}

/// What a server said of a stream when its backup began, as it said it, so that nothing is lost that is not known here.
#[derive(Clone, Debug)]
pub struct SnapshotHead {
    pub config: Value,
    pub state: Value,
}

impl JetStream {
    /// Takes a backup; `begin` hears what the stream is, `take` gets its bytes in order.
    ///
    /// # Errors
    /// As of [`JetStream::stream`]; [`Error::SnapshotFailed`] when the server gives up, [`Error::RequestTimeout`] when nothing
    /// comes any more, [`Error::Output`] when `take` fails.
    pub async fn snapshot(
        &self,
        stream: &str,
        options: SnapshotOptions,
        begin: impl FnOnce(&SnapshotHead),
        mut take: impl FnMut(&[u8]) -> std::io::Result<()>,
    ) -> Result<SnapshotHead, Error> {
        let connection = self.connection();
        let inbox = connection.new_inbox();
        let mut chunks = connection.subscribe(&inbox, None).await?;
        let request = SnapshotRequest {
            deliver_subject: inbox.clone(),
            no_consumers: options.no_consumers,
            chunk_size: options.chunk_len,
            window_size: options.window_len,
            jsck: options.is_checked,
        };
        let path = format!("{}.{}", StreamVerb::Snapshot.as_str(), stream_name(stream)?);
        // A server that finds no subscriber for the chunks may respond late, or with another error.
        let asking = Box::pin(self.ask_raw(&path, json::encode(&request), options.idle));
        let mut head = match connection.unless_denied(&inbox, asking).await? {
            Err(Error::Api { error }) if error.is(ErrorCode::StreamSnapshot) => {
                if self.stream(stream).await?.config.storage == StorageType::Memory {
                    self.require([MEMORY_BACKUP]).await?;
                }
                return Err(Error::Api { error });
            }
            head => head?,
        };
        let head = SnapshotHead { config: head["config"].take(), state: head["state"].take() };
        begin(&head);
        let connects_before = connection.wire().connects();
        loop {
            let waiting = tokio::time::timeout(options.idle, chunks.next());
            let chunk = match connection.unless_denied(&inbox, waiting).await? {
                Ok(Some(chunk)) => chunk,
                Ok(None) => return Err(Error::ConnectionLost),
                Err(_) => return Err(Error::RequestTimeout { subject: inbox, timeout: options.idle }),
            };
            // The checksums would not show the loss of a chunk that has only whole messages.
            if connection.wire().connects() != connects_before {
                return Err(Error::ConnectionLost);
            }
            take(&chunk.payload).map_err(|source| Error::Output { source })?;
            if let Some(reply) = &chunk.reply {
                connection.publish(reply, None, None, Bytes::new()).await?;
            }
            let is_end = chunk.payload.is_empty();
            if let Some(status) = chunk.status.filter(|status| status.as_u16() >= FAILURE) {
                let description = format!("{} {}", status.as_u16(), chunk.description.unwrap_or_default());
                return Err(Error::SnapshotFailed { stream: stream.to_owned(), description });
            }
            if is_end {
                return Ok(head);
            }
        }
    }

    /// Makes a stream of a backup; `give` fills a chunk as far as it can, and gives none at the end. `payload_max` is that of the
    /// login, see [`Connection::payload_max`](crate::Connection::payload_max).
    ///
    /// # Errors
    /// As of [`JetStream::stream`]; [`Error::Input`] when `give` fails; [`Error::RestoreBroken`].
    pub async fn restore(
        &self,
        head: &SnapshotHead,
        idle: Duration,
        payload_max: usize,
        mut give: impl FnMut(usize) -> std::io::Result<Vec<u8>>,
    ) -> Result<StreamInfo, Error> {
        let name = head.config["name"].as_str().unwrap_or_default();
        let path = format!("{}.{}", StreamVerb::Restore.as_str(), stream_name(name)?);
        // What is not understood here is left to the server.
        let config: StreamConfig = serde_json::from_value(head.config.clone()).unwrap_or_default();
        self.require_for_stream(&config).await?;
        // nats-server 2.10 stops reading the connection if the end is repeated.
        let may_repeat_end =
            self.require([MESSAGE_BACKUP]).await.is_ok() && self.api_level.get().is_some_and(Option::is_some);
        let request = json!({"config": head.config, "state": head.state}).to_string();
        let started = if self.account.is_some() || !self.is_nats_rs() {
            self.send(&path, request.into_bytes()).await
        } else {
            // The response waits while the server runs too many others.
            let response = self.ask_raw(&path, request.into_bytes(), idle).await;
            response.and_then(|response| self.decode(&path, response.to_string().as_bytes()))
        };
        let started: RestoreStarted = match started {
            Err(error) => return Err(self.name_overlap(&config, error).await),
            Ok(started) => started,
        };
        let subject = started.deliver_subject;
        let upload = Upload {
            connection: self.connection(),
            stream: name,
            subject: &subject,
            payload_max,
            idle,
            may_repeat_end,
        };
        match decode_response::<StreamCreated>(&upload.send(&mut give).await?) {
            Ok(Ok(created)) => Ok(created.info.unwrap_or_default()),
            Ok(Err(error)) => {
                // This is how an older server rejects the form of backup that it does not know.
                if error.description.contains("invalid tar header") {
                    self.require([MESSAGE_BACKUP]).await?;
                }
                Err(self.name_overlap(&config, Error::Api { error }).await)
            }
            Err(source) => Err(Error::ApiAnswer { subject, source }),
        }
    }

    /// Asks, and keeps the answer as it is.
    async fn ask_raw(&self, path: &str, body: Vec<u8>, timeout: Duration) -> Result<Value, Error> {
        let subject = self.subject(path);
        let answer = match self.connection().request_within(&subject, Bytes::from(body), timeout).await {
            Err(Error::NoResponders { .. }) => return Err(self.unavailable()),
            answer => answer?,
        };
        let mut value: Value =
            serde_json::from_slice(&answer.payload).map_err(|source| Error::Answer { subject, source })?;
        match serde_json::from_value::<Option<ApiError>>(value["error"].take()) {
            Ok(Some(error)) => Err(Error::Api { error }),
            Ok(None) | Err(_) => Ok(value),
        }
    }
}
