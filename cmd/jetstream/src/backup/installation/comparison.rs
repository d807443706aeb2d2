//! Compares a stream on a server with its backup: settings, messages, and the positions of consumers.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::Path;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::interrupt::interruptible;
use cmd_base::quantity::{count, counted, listed};
use jetstream_api::{ConsumerInfo, StreamConfig};
use protocol::HeaderBlock;
use serde_json::Value;
use store_inspect::InspectError;
use store_inspect::digest::{MessageParts, RangeDigest, RangeHasher};
use store_inspect::messages::Selection;

use super::logins::Login;
use super::report::DIFFERENT;
use crate::backup::restore::{EditArgs, head, name_of};
use crate::message_hash::MessageHash;

/// Settings that depend on the cluster, or that servers add to.
const LOCAL_SETTINGS: [&str; 3] = ["num_replicas", "placement", "metadata"];

/// Returns `equal` or `different`, with the differences and what was not compared. Newer messages are no difference.
pub(super) async fn compare_stream(
    login: &Login,
    path: &Path,
    edits: &EditArgs,
) -> Result<(&'static str, Vec<String>), CommandError> {
    let jetstream = &login.jetstream;
    let head = head(path, edits)?;
    let name = name_of(&head);
    let last_seq = head.state["last_seq"].as_u64().unwrap_or(0);
    let consumers = match jetstream.stream(&name).await {
        Err(error) if error.is_unknown_stream() => return Ok((DIFFERENT, vec!["it does not exist".to_owned()])),
        Err(error) => return Err(error.into()),
        Ok(_) => jetstream.consumers(&name).await?.items,
    };
    let hash = MessageHash { last_seq, range_len: 0, includes: has_no_ttl };
    let live = hash.of(jetstream, &name, &login.invocation).await?.pop();
    let info = jetstream.stream(&name).await?;

    let now = info.ts.unwrap_or_else(|| clock::Clock::real().wall());
    let max_age = info.config.max_age.to_duration();
    let first_seq = live.as_ref().map_or(u64::MAX, |digest| digest.first_seq);
    let is_expired =
        move |it: &MessageParts<'_>| it.seq < first_seq && !max_age.is_zero() && now.since(it.timestamp) >= max_age;
    let path = path.to_owned();
    let saved = interruptible(move || Saved::read(&path, last_seq, is_expired)).await?;

    let mut notes = Vec::from_iter(differing_settings(head.config, &info.config).map_err(std::io::Error::other)?);
    if live != saved.digest {
        let [found, expected] = [&live, &saved.digest].map(|digest| digest.as_ref().map_or(0, |digest| digest.msgs));
        notes.push(if found == expected {
            "its messages have another content".to_owned()
        } else {
            format!(
                "it has {} up to sequence {last_seq}, the backup has {}",
                counted(found, "message"),
                count(expected)
            )
        });
    }
    if info.state.last_seq < last_seq {
        notes.push(format!("its last sequence is {} instead of {last_seq}", info.state.last_seq));
    }
    let consumers: BTreeMap<&String, &ConsumerInfo> = consumers.iter().map(|info| (&info.name, info)).collect();
    notes.extend(
        saved.consumers.iter().filter_map(|(name, it)| differing_consumer(name, it, consumers.get(name).copied())),
    );
    let result = if notes.is_empty() { "equal" } else { DIFFERENT };
    for (messages, text) in [
        (saved.expired, "expired since the backup (max_age)"),
        (saved.with_ttl, "with a TTL not compared"),
        (info.state.last_seq.saturating_sub(last_seq), "added since the backup"),
    ] {
        notes.extend((messages > 0).then(|| format!("{} {text}", counted(messages, "message"))));
    }
    Ok((result, notes))
}

/// A message with a TTL may expire at any time, also in the middle of a stream.
fn has_no_ttl(message: &MessageParts<'_>) -> bool {
    HeaderBlock::new(message.headers).get(jetstream_api::headers::TTL).is_none()
}

/// The content of a backup.
#[derive(Default)]
struct Saved {
    /// Covers the messages that the stream must still have.
    digest: Option<RangeDigest>,
    expired: u64,
    with_ttl: u64,
    consumers: BTreeMap<String, Value>,
}

impl Saved {
    fn read(path: &Path, last_seq: u64, is_expired: impl Fn(&MessageParts<'_>) -> bool) -> Result<Self, CommandError> {
        let failed = |error: InspectError| CommandError::new(CommandErrorKind::Failed, error);
        let backup = cmd_store::backup::read(path)?;
        let mut hasher = RangeHasher::new(0);
        let mut saved = Self::default();
        let read = backup.for_each(&Selection::default(), |found| {
            let it = found.record;
            let subject = it.subject;
            let headers = it.headers;
            let payload = it.payload;
            let message = MessageParts { seq: it.seq, timestamp: it.timestamp, subject, headers, payload };
            if !has_no_ttl(&message) {
                saved.with_ttl += 1;
            } else if is_expired(&message) {
                saved.expired += 1;
            } else if message.seq <= last_seq {
                hasher.add(&message);
            }
            Ok(ControlFlow::Continue(()))
        });
        read.map_err(failed)?;
        Ok(Self { digest: hasher.finish().pop(), consumers: backup.consumers().map_err(failed)?, ..saved })
    }
}

fn differing_settings(saved: Value, live: &StreamConfig) -> Result<Option<String>, serde_json::Error> {
    let saved = serde_json::to_value(serde_json::from_value::<StreamConfig>(saved)?)?;
    let live = serde_json::to_value(live)?;
    let keys = [&saved, &live].into_iter().filter_map(Value::as_object).flat_map(serde_json::Map::keys);
    let differs = |key: &&String| !LOCAL_SETTINGS.contains(&key.as_str()) && saved[key] != live[key];
    let keys: std::collections::BTreeSet<&String> = keys.filter(differs).collect();
    Ok((!keys.is_empty()).then(|| format!("its settings differ: {}", listed(keys))))
}

/// The stream sequences of a consumer may rise without a delivery, when messages expire or do not match its filter.
fn differing_consumer(name: &str, saved: &Value, live: Option<&ConsumerInfo>) -> Option<String> {
    let number = |pointer| saved.pointer(pointer).and_then(Value::as_u64).unwrap_or(0);
    let Some(live) = live else {
        // Without its client, such a consumer ends by itself.
        return (number("/config/inactive_threshold") == 0).then(|| format!("the consumer {name} does not exist"));
    };
    let deliveries = number("/state/delivered/consumer_seq");
    let floor = number("/state/ack_floor/stream_seq");
    let found = live.delivered.consumer_seq;
    let found_floor = live.ack_floor.stream_seq;
    if found != deliveries {
        return Some(format!("the consumer {name} is at delivery {found} instead of {deliveries}"));
    }
    let is_behind = number("/state/ack_floor/consumer_seq") > 0 && found_floor < floor;
    is_behind.then(|| format!("the consumer {name} has the ack floor {found_floor} instead of {floor}"))
}
