//! Messages as they are shown: a record with stable field names for programs, lines for people.

use std::collections::BTreeMap;

use client::{Headers, Message, sorted_headers};
use data_encoding::BASE64;
use serde::{Deserialize, Serialize};

use crate::output::{Style, harmless};

/// A received message for programs.
#[derive(Clone, Debug, Serialize)]
pub struct MessageRecord {
    /// Counts the messages of this run from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub number: Option<u64>,
    /// When it was received here, RFC 3339, UTC.
    pub time: String,
    /// Where it was published, or the subject that a mapping gave it.
    pub subject: String,
    /// Where an answer is expected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reply: Option<String>,
    /// Status and description of a message that the server made.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    /// The text of that status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// Every header with its values.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub headers: Headers,
    /// Bytes of the body.
    pub size: usize,
    #[serde(flatten)]
    pub body: BodyRecord,
}

/// The body of a message for programs: `data` if it is text, and otherwise `data_base64`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct BodyRecord {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_base64: Option<String>,
}

impl BodyRecord {
    pub fn of(body: &[u8]) -> Self {
        match std::str::from_utf8(body) {
            Ok(text) => Self { data: Some(text.to_owned()), data_base64: None },
            Err(_) => Self { data: None, data_base64: Some(BASE64.encode(body)) },
        }
    }
}

/// A message in the form of the official tool's dumps.
#[derive(Debug, Serialize)]
#[serde(rename_all = "PascalCase")]
pub struct DumpedMessage {
    subject: String,
    reply: String,
    header: Option<Headers>,
    /// Base64, as Go writes bytes.
    data: Option<String>,
    sub: Option<()>,
}

impl MessageRecord {
    /// The record of a message that has just been received.
    pub fn of(message: &Message, number: Option<u64>) -> Self {
        Self {
            number,
            time: clock::Clock::real().wall().to_string(),
            subject: message.subject.clone(),
            reply: message.reply.clone(),
            status: message.status.map(|status| status.as_u16()),
            description: message.description.clone(),
            headers: message.headers.as_ref().map(sorted_headers).unwrap_or_default(),
            size: message.payload.len(),
            body: BodyRecord::of(&message.payload),
        }
    }

    /// Leaves out the body.
    pub fn without_data(self) -> Self {
        Self { body: BodyRecord::default(), ..self }
    }
}

impl DumpedMessage {
    /// The dump of a message with a body that may have been translated.
    pub fn of(message: &Message, body: &[u8]) -> Self {
        Self {
            subject: message.subject.clone(),
            reply: message.reply.clone().unwrap_or_default(),
            header: message.headers.as_ref().map(sorted_headers),
            data: (!body.is_empty()).then(|| BASE64.encode(body)),
            sub: None,
        }
    }
}

/// The headers for people, one per line, and an empty line behind them; nothing without headers.
pub fn header_lines(message: &Message, style: Style) -> String {
    let mut text = String::new();
    if let Some(status) = message.status {
        let description = message.description.as_deref().unwrap_or_default();
        text.push_str(&format!("Status: {} {}\n", status.as_u16(), harmless(description, style)));
    }
    for (name, values) in message.headers.as_ref().map(sorted_headers).unwrap_or_default() {
        for value in values {
            text.push_str(&format!("{}: {}\n", harmless(&name, style), harmless(&value, style)));
        }
    }
    if !text.is_empty() {
        text.push('\n');
    }
    text
}

/// The body for people, ending in a line break.
pub fn body_lines(body: &[u8], style: Style) -> String {
    let mut text = String::with_capacity(body.len() + 1);
    push_body_lines(&mut text, body, style);
    text
}

/// Appends what [`body_lines`] returns.
pub fn push_body_lines(text: &mut String, body: &[u8], style: Style) {
    if body.is_empty() {
        text.push_str("nil body\n");
        return;
    }
    // This check is several times faster than the one of the lossy conversion.
    match str::from_utf8(body) {
        Ok(body) if !style.is_terminal => text.push_str(body),
        Ok(_) | Err(_) => text.push_str(&harmless(&String::from_utf8_lossy(body), style)),
    }
    if !body.ends_with(b"\n") {
        text.push('\n');
    }
}

#[cfg(test)]
mod tests {
    use client::HeaderMap;

    use super::*;

    fn message(payload: &'static [u8]) -> Message {
        let mut headers = HeaderMap::new();
        headers.append("B", "2");
        headers.append("A", "1");
        Message {
            subject: "a.b".into(),
            reply: None,
            payload: payload.into(),
            headers: Some(headers),
            status: None,
            description: None,
        }
    }

    #[test]
    fn the_field_names_of_records_are_stable() {
        let mut record = MessageRecord::of(&message(b"hi"), Some(1));
        record.time = "T".to_owned();
        let json = serde_json::to_string(&record).expect("JSON");
        assert_eq!(
            json,
            r#"{"number":1,"time":"T","subject":"a.b","headers":{"A":["1"],"B":["2"]},"size":2,"data":"hi"}"#
        );
        let binary = MessageRecord::of(&message(&[0xff]), None).body;
        assert_eq!((binary.data, binary.data_base64.as_deref()), (None, Some("/w==")));
    }

    #[test]
    fn dumps_have_the_names_of_the_official_tool() {
        let json = serde_json::to_string(&DumpedMessage::of(&message(b"hi"), b"hi")).expect("JSON");
        assert_eq!(json, r#"{"Subject":"a.b","Reply":"","Header":{"A":["1"],"B":["2"]},"Data":"aGk=","Sub":null}"#);
    }

    #[test]
    fn bodies_for_people_end_in_a_line_break() {
        assert_eq!(body_lines(b"", Style::default()), "nil body\n");
        assert_eq!(body_lines(b"x", Style::default()), "x\n");
        assert_eq!(body_lines(b"x\n", Style::default()), "x\n");
        assert_eq!(header_lines(&message(b""), Style::default()), "A: 1\nB: 2\n\n");
    }
}
