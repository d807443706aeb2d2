//! Stored messages as they are shown: a record with stable field names for programs, lines for people.

use std::collections::BTreeMap;

use bytes::Bytes;
use client::{Headers, ReadMessage, stored_headers};
use clock::Timestamp;
use data_encoding::BASE64;
use serde::{Deserialize, Serialize};

use crate::error::{CommandError, CommandErrorKind};
use crate::message::{BodyRecord, body_lines};
use crate::output::{Block, Style, View, harmless};
use crate::record_line::ApiMessage;
use crate::translate::{Words, translate};

/// A message of a stream for programs.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StoredRecord {
    #[serde(default)]
    pub stream: String,
    #[serde(default)]
    pub seq: u64,
    /// When it was stored, RFC 3339, UTC.
    #[serde(default)]
    pub time: String,
    /// The subject that it is stored under.
    pub subject: String,
    /// Every header with its values.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: Headers,
    /// The stored bytes of the headers, if they are not UTF-8 or have an odd name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub headers_base64: Option<String>,
    /// Bytes of the body.
    #[serde(default)]
    pub size: usize,
    #[serde(flatten)]
    pub encoded: BodyRecord,
    /// The body as it is, for people.
    #[serde(skip)]
    pub body: Bytes,
}

impl StoredRecord {
    pub fn of(stream: &str, message: impl Into<ReadMessage>) -> Self {
        let ReadMessage { subject, seq, time, headers, data, .. } = message.into();
        Self {
            stream: stream.to_owned(),
            seq,
            time: jetstream_api::time::time_text(time),
            subject,
            headers: stored_headers(headers.block()),
            headers_base64: headers_base64(headers.block()),
            size: data.len(),
            encoded: BodyRecord::of(&data),
            body: data,
        }
    }

    /// The record of a line in the form of the API, whose stream and time are not read.
    pub(crate) fn of_api(message: ApiMessage) -> Self {
        let ApiMessage { subject, seq, headers, body } = message;
        let time = Timestamp::default();
        let message = ReadMessage { subject, seq, time, pending: 0, headers, data: body.into() };
        Self { time: String::new(), ..Self::of("", message) }
    }

    /// The record with what a command makes of the body; `{{Subject}}` in the command is the message's subject.
    pub async fn translated(mut self, command: Option<&Words>) -> Result<Self, CommandError> {
        let Some(Words(command)) = command else { return Ok(self) };
        let body = translate(command, &self.subject, &self.body)
            .await
            .map_err(|problem| CommandError::message(CommandErrorKind::Failed, problem))?;
        self.encoded = BodyRecord::of(&body);
        self.body = body.into();
        Ok(self)
    }

    /// The message for people.
    pub fn lines(&self, style: Style) -> String {
        let subject = harmless(&self.subject, style);
        let mut text =
            format!("[{}] Subject: {subject} Received: {}\n", self.seq, crate::audience::time_text(&self.time));
        for (name, values) in &self.headers {
            for value in values {
                text.push_str(&format!("  {}: {}\n", harmless(name, style), harmless(value, style)));
            }
        }
        text.push('\n');
        text.push_str(&body_lines(&self.body, style));
        text
    }
}

/// Returns the value of `headers_base64` for a stored header block.
pub fn headers_base64(block: &[u8]) -> Option<String> {
    client::is_odd_block(block).then(|| BASE64.encode(block))
}

impl View for StoredRecord {
    fn view(&self) -> Vec<Block> {
        vec![Block::data(self.lines(Style::default()))]
    }
}
