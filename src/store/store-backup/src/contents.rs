//! [`Contents`]: what a backup holds, and whether a stream can be made of it. Servers and tools both decide by this.

use std::collections::BTreeMap;

use clock::Timestamp;
use serde_json::Value;
use store::{Result, StoredMessage};
use store_format::record::{SEQUENCE_MAX, encoded_len, is_possible_subject};
use store_scan::contents::Totals;

use crate::backup::{BackupItem, invalid};
use crate::reader::totals_of;
use crate::restored_consumer::RestoredConsumer;

/// The items of a backup so far, without the messages themselves.
#[derive(Clone, Debug, Default)]
pub struct Contents {
    /// The state of the stream when the backup began; null if it is missing.
    pub state: Value,
    pub consumers: BTreeMap<String, Value>,
    /// The figures of the messages that were read.
    pub found: Totals,
    /// The figures in `state`.
    pub listed: Option<Totals>,
    /// How many messages were read up to the listed last sequence. nats-server can send one from after it.
    found_of_listed: u64,
}

impl Contents {
    /// Checks and counts the next item.
    ///
    /// # Errors
    /// [`store::Error::Backup`] if no server could restore it.
    pub fn add(&mut self, item: &BackupItem) -> Result<()> {
        let has_messages = self.found.msgs > 0;
        match item {
            BackupItem::State(json) if self.state.is_null() && self.consumers.is_empty() && !has_messages => {
                self.state =
                    serde_json::from_slice(json).map(Value::Object).map_err(|_| invalid("the state is invalid"))?;
                self.listed = totals_of(&self.state);
            }
            BackupItem::Consumer { name, json } if !has_messages => {
                let consumer = serde_json::from_slice(json).unwrap_or(Value::Null);
                RestoredConsumer::read(name.clone(), &consumer, Timestamp::EPOCH, Timestamp::EPOCH)?;
                self.consumers.insert(name.clone(), consumer);
            }
            BackupItem::Message(message) => self.add_message(message)?,
            BackupItem::State(_) | BackupItem::Consumer { .. } | BackupItem::File { .. } => {
                return Err(invalid("the entries are not in the order state, consumers, messages"));
            }
        }
        if self.last_seq() > SEQUENCE_MAX { Err(invalid("a sequence is too high")) } else { Ok(()) }
    }

    /// Returns how many of the listed messages are not in the backup.
    ///
    /// That is no damage: nats-server, and nats-rs before 0.5.0, omit the messages that leave the stream before they are sent.
    /// Only the end marker shows that a backup is whole. Source: ADR-63.
    pub fn absent(&self) -> u64 {
        self.listed.map_or(0, |listed| listed.msgs.saturating_sub(self.found_of_listed))
    }

    /// Returns the last sequence that the stream had used.
    pub fn last_seq(&self) -> u64 {
        self.listed.map_or(0, |listed| listed.last_seq).max(self.found.last_seq)
    }

    fn add_message(&mut self, message: &StoredMessage) -> Result<()> {
        if protocol::Word::required(&message.subject[..]).is_none() {
            return Err(invalid("a message has a subject that is empty or contains white space"));
        }
        if message.subject.len() > usize::from(u16::MAX) || !is_possible_subject(&message.subject) {
            return Err(invalid("a message has a subject that cannot be stored"));
        }
        // The listed count may be too low: only the range of sequences is binding. Source: ADR-63.
        self.found_of_listed += u64::from(self.listed.is_some_and(|listed| message.seq <= listed.last_seq));
        count_message(&mut self.found, message);
        Ok(())
    }
}

/// Adds a message to the figures of those before it.
pub fn count_message(totals: &mut Totals, message: &StoredMessage) {
    if totals.msgs == 0 {
        totals.first_seq = message.seq;
        totals.first_time = message.timestamp;
    }
    totals.last_seq = message.seq;
    totals.last_time = message.timestamp;
    totals.msgs += 1;
    totals.bytes += encoded_len(message.subject.len(), message.headers.len(), message.payload.len()) as u64;
}

/// Returns the state at the head of a backup for other contents: these messages and consumers, up to `last_seq`.
pub fn corrected_state(old: &Value, messages: &Totals, last_seq: u64, consumers: usize) -> Value {
    let mut fields = old.as_object().cloned().unwrap_or_default();
    fields.retain(|name, _| !["num_subjects", "num_deleted", "deleted"].contains(&name.as_str()));
    let mut state = Value::Object(fields);
    // The first sequence does not rise: nats-server forgets the position of a consumer that is before it.
    let first_seq = state["first_seq"].as_u64().unwrap_or(0).max(last_seq.min(1));
    state["first_seq"] = first_seq.min(last_seq + 1).into();
    if messages.msgs > 0 && state["last_seq"] != last_seq {
        state["last_ts"] = messages.last_time.to_string().into();
    }
    state["last_seq"] = last_seq.into();
    state["messages"] = messages.msgs.into();
    state["bytes"] = messages.bytes.into();
    state["consumer_count"] = consumers.into();
    state
}
