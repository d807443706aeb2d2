//! Compares a stream on a server with its backup: settings, messages, and the positions of consumers.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::{Arc, Mutex, PoisonError};

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::interrupt::interruptible;
use cmd_base::quantity::{count, counted, listed};
use jetstream_api::{ConsumerInfo, StreamConfig};
use protocol::HeaderBlock;
use serde_json::Value;
use store_backup::{BackupItem, SourcePosition, without_origin_identity};
use store_format::SequenceSet;
use store_inspect::digest::{MessageParts, RangeDigest, RangeHasher};

use super::departures::{Departure, Departures};
use super::logins::Login;
use super::report::DIFFERENT;
use crate::backup::restorable::Restorable;
use crate::message_hash::MessageHash;

/// Settings that depend on the cluster, or that servers add to.
const LOCAL_SETTINGS: [&str; 3] = ["num_replicas", "placement", "metadata"];

/// Returns `equal` or `different`, with the differences and what was not compared. Newer messages are no difference.
///
/// `is_restored`: what the stream has done by itself since its restore is no difference either.
pub(super) async fn compare_stream(
    login: &Login,
    backup: &Restorable,
    is_restored: bool,
) -> Result<(&'static str, Vec<String>), CommandError> {
    let jetstream = &login.jetstream;
    let name = &backup.config.name;
    let last_seq = backup.adaptation.last_seq;
    let consumers = match jetstream.stream(name).await {
        Err(error) if error.is_unknown_stream() => return Ok((DIFFERENT, vec!["it does not exist".to_owned()])),
        Err(error) => return Err(error.into()),
        Ok(_) => jetstream.consumers(name).await?.items,
    };
    let present = Arc::new(Mutex::new(Present::default()));
    let noting = Arc::clone(&present);
    let includes = move |message: &MessageParts<'_>| {
        noting.lock().unwrap_or_else(PoisonError::into_inner).add(message);
        has_no_ttl(message)
    };
    let hash = MessageHash { last_seq, range_len: 0, includes };
    let live = hash.of(jetstream, name, &login.invocation).await?.pop();
    let info = jetstream.stream(name).await?;

    let present = std::mem::take(&mut *present.lock().unwrap_or_else(PoisonError::into_inner));
    let departures = Departures::new(&info, last_seq, is_restored);
    let read = backup.clone();
    let saved = interruptible(move || Saved::read(&read, &present, departures)).await?;

    let mut notes =
        Vec::from_iter(differing_settings(backup.json.clone(), &info.config).map_err(std::io::Error::other)?);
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
    let result = if notes.is_empty() && backup.emptied.is_empty() { "equal" } else { DIFFERENT };
    for (messages, text) in [
        (saved.expired, "expired since the backup (max_age)"),
        (saved.finished, "removed as acknowledged"),
        (saved.fired, "removed as a schedule that was due"),
        (saved.displaced, "displaced by newer ones"),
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

/// The messages that a stream has.
#[derive(Default)]
struct Present {
    seqs: SequenceSet,
    /// Those whose header does not name the identity of their origin, which a restore can have removed.
    without_identity: SequenceSet,
}

impl Present {
    fn add(&mut self, message: &MessageParts<'_>) {
        if self.seqs.last().is_some_and(|last| last >= message.seq) {
            *self = Self::default();
        }
        self.seqs.insert(message.seq);
        if SourcePosition::of(message.headers).is_some_and(|(_, position)| position.identity.is_empty()) {
            self.without_identity.insert(message.seq);
        }
    }
}

/// The content of a backup.
#[derive(Default)]
struct Saved {
    /// Covers the messages that the stream must still have.
    digest: Option<RangeDigest>,
    expired: u64,
    finished: u64,
    displaced: u64,
    fired: u64,
    with_ttl: u64,
    consumers: BTreeMap<String, Value>,
}

impl Saved {
    fn read(backup: &Restorable, present: &Present, mut departures: Departures) -> Result<Self, CommandError> {
        let mut hasher = RangeHasher::new(0);
        let mut saved = Self::default();
        let read = backup.adaptation.items(&cmd_store::backup::read(&backup.path)?, &mut |item| {
            match item {
                BackupItem::Consumer { name, json } => {
                    let consumer = serde_json::from_slice(&json).unwrap_or_default();
                    departures.add_consumer(&consumer)?;
                    saved.consumers.insert(name, consumer);
                }
                BackupItem::Message(mut it) => {
                    if present.without_identity.contains(it.seq) {
                        it.headers = without_origin_identity(&it.headers).into_owned();
                    }
                    let [subject, headers, payload] = [&it.subject, &it.headers, &it.payload];
                    let message = MessageParts { seq: it.seq, timestamp: it.timestamp, subject, headers, payload };
                    let departure = if present.seqs.contains(it.seq) { None } else { departures.explain(&it) };
                    match departure {
                        _ if !has_no_ttl(&message) => saved.with_ttl += 1,
                        Some(Departure::Expired) => saved.expired += 1,
                        Some(Departure::Finished) => saved.finished += 1,
                        Some(Departure::Displaced) => saved.displaced += 1,
                        Some(Departure::Fired) => saved.fired += 1,
                        None => hasher.add(&message),
                    }
                }
                BackupItem::State(_) | BackupItem::File { .. } => {}
            }
            Ok(ControlFlow::Continue(()))
        });
        read.map_err(|error| CommandError::new(CommandErrorKind::Failed, error))?;
        Ok(Self { digest: hasher.finish().pop(), ..saved })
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
    // Servers do not list the consumers of mirrors and sources, and those reset them.
    if saved["config"]["sourcing"] == true || (live.is_some() && saved["config"]["ack_policy"] == "flow_control") {
        return None;
    }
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
