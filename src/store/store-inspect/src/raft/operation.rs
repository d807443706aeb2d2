//! What normal entries say: the first byte is the operation.

use clock::Timestamp;
use serde_json::{Value, json};
use store_format::FormatError;
use store_format::compression::decompress_stream;
use store_format::cursor::Cursor;
use store_format::s2_frame::decode_block;

/// No operation is longer after decompression.
const LEN_MAX: usize = 256 << 20;

/// The names of the operations by their byte.
const NAMES: [&str; 19] = [
    "assign-stream",
    "assign-consumer",
    "remove-stream",
    "remove-consumer",
    "message",
    "purge",
    "delete",
    "delivered",
    "ack",
    "assign-consumer-compressed",
    "skip",
    "update-stream",
    "request-added",
    "request-removed",
    "message-compressed",
    "delete-range",
    "batch-message",
    "batch-commit",
    "reset-sequence",
];

/// An operation as JSON: `operation` is its name, the other fields depend on it; `error` if it can't be read.
pub fn operation(bytes: &[u8]) -> Value {
    let Some((code, data)) = bytes.split_first() else { return json!({ "error": "it is empty" }) };
    let Some(name) = NAMES.get(usize::from(*code)) else { return json!({ "operation": "unknown", "code": code }) };
    let mut shown = decode(*code, data).unwrap_or_else(|error| json!({ "error": error.to_string() }));
    if let Some(fields) = shown.as_object_mut() {
        fields.insert("operation".to_owned(), json!(name));
    }
    shown
}

fn decode(code: u8, data: &[u8]) -> Result<Value, FormatError> {
    let mut cursor = Cursor::new(data);
    match code {
        0..=3 | 5 | 6 | 11 | 15 => parse(data),
        4 | 14 => ProposedMessage::decode(code, data).map(|message| message.to_json()),
        7 => Ok(json!({
            "consumer_seq": cursor.uvarint("a consumer sequence")?,
            "stream_seq": cursor.uvarint("a stream sequence")?,
            "deliveries": cursor.uvarint("a delivery count")?,
            "time": Timestamp::from_nanos(cursor.varint("a time")?).to_string(),
        })),
        8 => Ok(json!({
            "consumer_seq": cursor.uvarint("a consumer sequence")?,
            "stream_seq": cursor.uvarint("a stream sequence")?,
        })),
        9 => parse(&decompress_stream(data, LEN_MAX)?),
        10 => Ok(json!({ "stream_seq": cursor.u64("a stream sequence")? })),
        12 | 13 => Ok(json!({ "reply": String::from_utf8_lossy(data) })),
        16 | 17 => {
            let len = usize::from(cursor.u16("a batch id's length")?);
            let id = String::from_utf8_lossy(cursor.take(len, "a batch id")?).into_owned();
            let batch_seq = cursor.uvarint("a batch sequence")?;
            // Batches within batches would take one stack frame for every four bytes.
            if matches!(cursor.rest().first(), Some(16 | 17)) {
                return Err(FormatError::Inconsistent { what: "a batch contains another batch" });
            }
            Ok(json!({ "batch": id, "batch_seq": batch_seq, "carries": operation(cursor.rest()) }))
        }
        18 => {
            let stream_seq = cursor.u64("a stream sequence")?;
            Ok(json!({ "stream_seq": stream_seq, "reply": String::from_utf8_lossy(cursor.rest()) }))
        }
        _ => Ok(json!({ "bytes": data.len() })),
    }
}

fn parse(data: &[u8]) -> Result<Value, FormatError> {
    let value: Value =
        serde_json::from_slice(data).map_err(|_| FormatError::Inconsistent { what: "an operation is not JSON" })?;
    Ok(json!({ "content": value }))
}

/// A message in the log of a stream.
#[derive(Debug)]
pub(super) struct ProposedMessage {
    /// How many messages were proposed before it, including those that got no sequence.
    pub(super) last_seq: u64,
    pub(super) time: Timestamp,
    pub(super) subject: Vec<u8>,
    pub(super) reply: Vec<u8>,
    pub(super) headers: Vec<u8>,
    pub(super) payload: Vec<u8>,
}

impl ProposedMessage {
    /// Reads the operation 4, or 14, which is its compressed form.
    pub(super) fn decode(code: u8, data: &[u8]) -> Result<Self, FormatError> {
        let plain = (code == 14).then(|| decode_block(data, LEN_MAX)).transpose()?;
        let mut cursor = Cursor::new(plain.as_deref().unwrap_or(data));
        let last_seq = cursor.u64("the last sequence")?;
        let time = Timestamp::from_nanos(cursor.u64("a time")?.cast_signed());
        let mut field = |part| -> Result<Vec<u8>, FormatError> {
            let len = usize::from(cursor.u16(part)?);
            Ok(cursor.take(len, part)?.to_vec())
        };
        let subject = field("a subject")?;
        let reply = field("a reply subject")?;
        let headers = field("headers")?;
        let len = usize::try_from(cursor.u32("a payload's length")?).unwrap_or(usize::MAX);
        Ok(Self { last_seq, time, subject, reply, headers, payload: cursor.take(len, "a payload")?.to_vec() })
    }

    fn to_json(&self) -> Value {
        json!({
            "last_seq": self.last_seq,
            "time": self.time.to_string(),
            "subject": String::from_utf8_lossy(&self.subject),
            "reply": String::from_utf8_lossy(&self.reply),
            "headers": String::from_utf8_lossy(&self.headers),
            "payload_bytes": self.payload.len(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_batch_within_a_batch_is_an_error() {
        let shown = operation(&[16_u8, 0, 0, 1].repeat(100_000));
        assert!(shown["error"].as_str().is_some_and(|error| error.contains("another batch")), "{shown}");
    }
}
