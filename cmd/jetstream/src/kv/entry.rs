//! Entries as they are shown, and as they are exported.

use bytes::Bytes;
use client::KeyValueEntry;
use clock::Timestamp;
use cmd_base::audience;
use cmd_base::message::body_lines;
use cmd_base::output::{Block, Style, View, harmless};
use cmd_base::record_line::{ApiMessage, RecordLine};
use data_encoding::BASE64;
use jetstream_api::headers::{MARKER_REASON, TTL};
use jetstream_api::key_value::{OPERATION_HEADER, Operation};
use serde::{Deserialize, Serialize};

/// Characters of a value that a table shows; the middle of longer ones is left out.
const CELL_LEN_MAX: usize = 40;
/// Characters at each end of a value that is too long.
const CELL_END_LEN: usize = 15;

/// An entry for programs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct EntryRecord {
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) bucket: String,
    pub(super) key: String,
    pub(super) revision: u64,
    /// When it was stored, RFC 3339, UTC.
    pub(super) created: String,
    /// `PUT`, `DELETE` or `PURGE`.
    pub(super) operation: String,
    /// How long it was to live.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) ttl: Option<String>,
    /// Bytes of the value.
    pub(super) size: usize,
    /// The value when it is text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) value: Option<String>,
    /// The value in base64 when it is not.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) value_base64: Option<String>,
}

impl EntryRecord {
    pub(super) fn of(bucket: &str, entry: &KeyValueEntry) -> Self {
        let text = std::str::from_utf8(&entry.value).ok();
        let is_put = entry.operation == Operation::Put;
        Self {
            bucket: bucket.to_owned(),
            key: entry.key.clone(),
            revision: entry.revision,
            created: entry.created.to_string(),
            operation: operation_word(entry.operation).to_owned(),
            ttl: entry.ttl.clone(),
            size: entry.value.len(),
            value: text.filter(|_| is_put).map(str::to_owned),
            value_base64: (is_put && text.is_none()).then(|| BASE64.encode(&entry.value)),
        }
    }

    /// Leaves out the value, whose size is not known either.
    pub(super) fn without_value(self) -> KeyRecord {
        KeyRecord { key: self.key, revision: self.revision, created: self.created }
    }

    /// The entry in a line of an export, or of a message of the bucket's stream in the form of the API.
    ///
    /// # Errors
    /// A sentence about what the line has instead.
    pub(super) fn read(line: &[u8]) -> Result<KeyValueEntry, String> {
        const FIELDS: &[&str] =
            &["key", "value", "value_base64", "operation", "ttl", "bucket", "revision", "created", "size"];
        let line = RecordLine::read(line)?;
        match line.api_message()? {
            Some(message) => entry_of_message(message),
            None => line.record::<Self>(FIELDS)?.into_entry(),
        }
    }

    /// The entry that a record holds.
    fn into_entry(self) -> Result<KeyValueEntry, String> {
        let wrong = |what: &str| format!("the entry of the key {:?} {what}", self.key);
        if self.key.is_empty() {
            return Err("the key is missing".to_owned());
        }
        let operation = match self.operation.to_ascii_uppercase().as_str() {
            "" | "PUT" => Operation::Put,
            "DELETE" => Operation::Delete,
            "PURGE" => Operation::Purge,
            other => return Err(wrong(&format!("has an unknown operation {other:?}"))),
        };
        let value = match (self.value, self.value_base64) {
            (Some(text), None) => text.into_bytes(),
            (None, Some(encoded)) => {
                BASE64.decode(encoded.as_bytes()).map_err(|_| wrong("has a value that is not valid base64"))?
            }
            (None, None) if operation == Operation::Put => return Err(wrong("has no value")),
            (None, None) => Vec::new(),
            (Some(_), Some(_)) => return Err(wrong("has both value and value_base64")),
        };
        Ok(KeyValueEntry {
            key: self.key,
            value: Bytes::from(value),
            revision: self.revision,
            created: Timestamp::parse(&self.created).unwrap_or_default(),
            delta: 0,
            operation,
            ttl: self.ttl,
        })
    }

    /// One line for people, as a change is told.
    pub(super) fn line(&self, style: Style) -> String {
        let value = match (&self.value, &self.value_base64) {
            (Some(value), _) | (None, Some(value)) => format!(": {}", harmless(value, style)),
            (None, None) => String::new(),
        };
        format!(
            "[{}] {} {} > {}{value}\n",
            audience::time_text(&self.created),
            self.operation,
            self.bucket,
            harmless(&self.key, style)
        )
    }

    /// The value in a cell of a table.
    pub(super) fn cell(&self) -> String {
        let text = self.value.as_ref().or(self.value_base64.as_ref()).cloned().unwrap_or_default();
        let count = text.chars().count();
        if count <= CELL_LEN_MAX {
            return text;
        }
        let start: String = text.chars().take(CELL_END_LEN).collect();
        let end: String = text.chars().skip(count - CELL_END_LEN).collect();
        format!("{start}...{end}")
    }
}

/// The entry that a message of a bucket's stream stands for.
fn entry_of_message(message: ApiMessage) -> Result<KeyValueEntry, String> {
    let key = message.subject.strip_prefix("$KV.").and_then(|rest| rest.split_once('.')).map(|(_, key)| key);
    let key = key.ok_or_else(|| format!("{:?} is not the subject of an entry", message.subject))?;
    let headers = client::stored_headers(message.headers.block());
    let header = |name: &str| headers.get(name).and_then(|values| values.first()).map(String::as_str);
    Ok(KeyValueEntry {
        key: key.to_owned(),
        value: Bytes::from(message.body),
        revision: message.seq,
        created: Timestamp::default(),
        delta: 0,
        operation: Operation::from_headers(header(OPERATION_HEADER), header(MARKER_REASON)),
        ttl: header(TTL).map(str::to_owned),
    })
}

/// A key without its value, for programs.
#[derive(Debug, Serialize)]
pub(super) struct KeyRecord {
    pub(super) key: String,
    pub(super) revision: u64,
    pub(super) created: String,
}

impl View for EntryRecord {
    fn view(&self) -> Vec<Block> {
        let body = match (&self.value, &self.value_base64) {
            (Some(value), _) | (None, Some(value)) => value.clone().into_bytes(),
            (None, None) => Vec::new(),
        };
        let created = audience::moment(Timestamp::parse(&self.created));
        let head = format!("{} > {} revision: {} created: {created}", self.bucket, self.key, self.revision);
        vec![Block::sentence(head), Block::data(body_lines(&body, Style::default()))]
    }
}

/// What an entry does to its key, as the official tool says it.
fn operation_word(operation: Operation) -> &'static str {
    match operation {
        Operation::Put => "PUT",
        Operation::Delete => "DELETE",
        Operation::Purge => "PURGE",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exported_entries_read_back() {
        for value in [&b"text"[..], &[0xff, 0xfe], b""] {
            let entry = KeyValueEntry {
                key: "k".to_owned(),
                value: Bytes::copy_from_slice(value),
                revision: 7,
                created: Timestamp::from_nanos(1),
                delta: 0,
                operation: Operation::Put,
                ttl: Some("5s".to_owned()),
            };
            let line = serde_json::to_string(&EntryRecord::of("B", &entry)).expect("JSON");
            let read = EntryRecord::read(line.as_bytes()).expect("valid");
            assert_eq!((read.key, read.value, read.ttl), (entry.key, entry.value, entry.ttl));
        }
        for (line, wanted) in [
            (r#"{"key":"k","operation":"NO","value":""}"#, "unknown operation"),
            (r#"{"key":"k","val":"x"}"#, "unknown field \"val\""),
            (r#"{"key":"k"}"#, "has no value"),
            (r#"{"value":"x"}"#, "key is missing"),
        ] {
            let problem = EntryRecord::read(line.as_bytes()).expect_err(line);
            assert!(problem.contains(wanted), "{line}: {problem}");
        }
    }

    #[test]
    fn messages_of_the_api_are_entries() {
        let stored = r#"{"subject":"$KV.B.a.b","seq":3,"hdrs":"","data":"aGk=","time":"2024-02-14T00:00:00Z"}"#;
        let entry = EntryRecord::read(stored.as_bytes()).expect("valid");
        assert_eq!((entry.key.as_str(), &entry.value[..], entry.operation), ("a.b", &b"hi"[..], Operation::Put));
        let deleted =
            r#"{"subject":"$KV.B.k","seq":4,"hdrs":"TkFUUy8xLjANCktWLU9wZXJhdGlvbjogREVMDQoNCg==","time":"x"}"#;
        assert_eq!(EntryRecord::read(deleted.as_bytes()).expect("valid").operation, Operation::Delete);
    }

    #[test]
    fn long_values_are_cut_in_tables() {
        let record = EntryRecord { value: Some("é".repeat(41)), ..EntryRecord::default() };
        assert_eq!(record.cell().chars().count(), 33);
    }
}
