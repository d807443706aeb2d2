//! [`RestoredConsumer`]: the entry of a consumer in a backup, as a store needs it.

use clock::Timestamp;
use serde_json::Value;
use store::Result;
use store_format::consumer::{ConsumerState, Pending, SequencePair};
use store_format::consumer_switches::WHOLE_STATE;

use crate::backup::invalid;
use crate::reader::{CREATED, HAS_STATE};

/// A consumer of a backup.
#[derive(Clone, Debug)]
pub struct RestoredConsumer {
    pub name: String,
    /// The JSON of its configuration.
    pub config: Vec<u8>,
    /// When it counts as created.
    pub created: Timestamp,
    /// What was delivered and acknowledged; `None` if it starts by its deliver policy.
    pub state: Option<ConsumerState>,
}

impl RestoredConsumer {
    /// Reads a consumer that is restored at `now`, beside messages that were stored from `first_time` on.
    pub fn read(name: String, value: &Value, first_time: Timestamp, now: Timestamp) -> Result<Self> {
        let config = value
            .get("config")
            .filter(|it| it.is_object())
            .ok_or_else(|| invalid("a consumer has no configuration"))?;
        let state = consumer_state(value.get("state").unwrap_or(&Value::Null))
            .ok_or_else(|| invalid("a consumer's state makes no sense"))?;
        // The other state loses no message either, so a whole one that this release cannot read need not fail the restore.
        let state = value[WHOLE_STATE].as_str().and_then(ConsumerState::from_backup_text).unwrap_or(state);
        let policy = config.get("deliver_policy").and_then(Value::as_str).unwrap_or("all");
        // A consumer that was created on an empty stream is at position 0, and all messages wait for it. Most policies would
        // now choose a later start. Only these two lead to the same one, which is why servers store no state for them.
        let starts_as_before = matches!(policy, "all" | "by_start_sequence") || value[HAS_STATE] == false;
        let state = Some(state).filter(|state| *state != ConsumerState::default() || !starts_as_before);
        // This policy skips all but the last message of each subject among those that are older than the consumer. If the
        // backup does not say when that was, no message may count as older.
        let created = match (policy, &state) {
            ("last_per_subject", Some(_)) => value[CREATED].as_str().and_then(Timestamp::parse).unwrap_or(first_time),
            _ => now,
        };
        Ok(Self { name, config: config.to_string().into_bytes(), created, state })
    }
}

/// The state in a backup; `None` for a value of another shape.
fn consumer_state(value: &Value) -> Option<ConsumerState> {
    let number = |value: &Value, name: &str| value.get(name).map_or(Some(0), Value::as_u64);
    let pair = |name: &str| {
        let pair = value.get(name).unwrap_or(&Value::Null);
        let consumer_seq = number(pair, "consumer_seq")?;
        let stream_seq = number(pair, "stream_seq")?;
        Some(SequencePair { consumer_seq, stream_seq })
    };
    let entries = |name: &str| value.get(name).and_then(Value::as_object).into_iter().flatten();
    let mut state =
        ConsumerState { delivered: pair("delivered")?, ack_floor: pair("ack_floor")?, ..ConsumerState::default() };
    for (seq, entry) in entries("pending") {
        let delivered_at = Timestamp::from_nanos(entry.get("Timestamp")?.as_i64()?);
        let consumer_seq = number(entry, "Sequence")?;
        state.pending.insert(seq.parse().ok()?, Pending { consumer_seq, delivered_at });
    }
    for (seq, times) in entries("redelivered") {
        state.redelivered.insert(seq.parse().ok()?, times.as_u64()?);
    }
    Some(state)
}
