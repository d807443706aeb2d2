//! [`Sourcing`]: how far a saved stream had read its sources, and how the streams that read it had known it.

use std::borrow::Cow;
use std::collections::BTreeMap;

use jetstream_api::headers::{STREAM_SOURCE, SourceHeader};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use store::{HeldMessages, PREDECESSOR, SOURCES_SINCE, header_value};
use store_format::sources::SourceEntry;

/// Our addition to the state at the head of a backup. nats-server and earlier releases ignore it.
///
/// They take the positions from the headers of the messages, which fails if those have expired or were acknowledged.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Sourcing {
    /// The identity of the stream itself; empty if it is unknown.
    pub identity: String,
    /// By [`jetstream_api::StreamSource::index_name`].
    pub sources: BTreeMap<String, SourcePosition>,
}

/// The last message that a stream has taken from one source.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SourcePosition {
    pub seq: u64,
    /// The identity of the origin. If it is empty, the source continues in whichever stream has the name.
    pub identity: String,
}

const FIELD: &str = "nats_rs";

impl Sourcing {
    /// Returns the positions after the last held message.
    pub fn of_held(held: &HeldMessages, identity: String) -> Self {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        // Entries without a space are no sources.
        let entries = held.sources.iter().flat_map(|it| &it.entries).filter(|entry| entry.name.contains(&b' '));
        let position = |entry: &SourceEntry| SourcePosition { seq: entry.seq, identity: text(&entry.identity) };
        let mut sources: BTreeMap<_, _> = entries.map(|entry| (text(&entry.name), position(entry))).collect();
        for (name, later) in held.later_headers.iter().rev().filter_map(|headers| SourcePosition::of(headers)) {
            sources.entry(name).and_modify(|position| *position = later.previous());
        }
        Self { identity, sources }
    }

    /// Reads it from the state of a backup. Only servers whose backups are of one moment write it.
    pub fn of_state(state: &Value) -> Option<Self> {
        Self::deserialize(state.get(FIELD)?).ok()
    }

    pub fn add_to(&self, state: &mut Value) {
        if let Some(fields) = state.as_object_mut() {
            fields.insert(FIELD.to_owned(), serde_json::json!(self));
        }
    }

    /// Returns the entry by which the restored stream knows the readers of the saved one, whose messages it has up to `last_seq`.
    pub(crate) fn predecessor(&self, last_seq: u64) -> Option<SourceEntry> {
        let entry =
            || SourceEntry { name: PREDECESSOR.to_vec(), seq: last_seq, identity: self.identity.clone().into() };
        (!self.identity.is_empty() && last_seq > 0).then(entry)
    }

    /// Returns the record for the store of the restored stream, which has this identity and last sequence.
    pub(crate) fn into_record(self, identity: String, last_seq: u64) -> Vec<SourceEntry> {
        let entry =
            |name: &[u8], seq, identity: String| SourceEntry { name: name.to_vec(), seq, identity: identity.into() };
        let sources = self.sources.into_iter().filter(|(name, _)| name.contains(' '));
        let since = entry(SOURCES_SINCE, last_seq + 1, identity);
        sources.map(|(name, it)| entry(name.as_bytes(), it.seq, it.identity)).chain([since]).collect()
    }
}

impl SourcePosition {
    /// Returns the source of a message with these headers, and its position after that message.
    pub fn of(headers: &[u8]) -> Option<(String, Self)> {
        let value = std::str::from_utf8(header_value(headers, STREAM_SOURCE)?).ok()?;
        let SourceHeader { index_name, seq, filter, destination, identity, .. } = SourceHeader::parse(value)?;
        let identity = identity.unwrap_or_default().to_owned();
        Some((format!("{index_name} {filter} {destination}"), Self { seq, identity }))
    }

    /// Returns the position from which the source takes this message again.
    #[must_use]
    pub fn previous(self) -> Self {
        Self { seq: self.seq.saturating_sub(1), ..self }
    }
}

/// Removes the sixth field of `Nats-Stream-Source`. It identifies the origin by its creation time, which a restore or
/// a migration changes, so the stream would source everything again.
pub fn without_origin_identity(headers: &[u8]) -> Cow<'_, [u8]> {
    let mut start = 0;
    for line in headers.split_inclusive(|byte| *byte == b'\n') {
        if let Some(value) = line.strip_prefix(STREAM_SOURCE.as_bytes()).and_then(|rest| rest.strip_prefix(b": ")) {
            let value = value.trim_ascii_end();
            let Some((cut, _)) = value.iter().enumerate().filter(|(_, byte)| **byte == b' ').nth(4) else { break };
            let value_start = start + STREAM_SOURCE.len() + 2;
            return [&headers[..value_start + cut], &headers[value_start + value.len()..]].concat().into();
        }
        start += line.len();
    }
    headers.into()
}
