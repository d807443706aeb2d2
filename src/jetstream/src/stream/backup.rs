//! What a backup takes from a stream: its consumers with their states, and messages, a piece at a time.

use jetstream_api::{ConsumerConfig, DeliverPolicy};
use serde::Serialize;
use serde_json::value::RawValue;
use store::{Filter, StoredMessage, StreamStore};
use store_format::consumer::{ConsumerState, SequencePair};

use super::Stream;

/// A consumer as backups hold it.
#[derive(Debug, Clone)]
pub struct ConsumerBackup {
    pub name: String,
    /// JSON with `config` and `state`.
    pub json: Vec<u8>,
}

#[derive(Serialize)]
struct Shown<'a> {
    config: &'a ConsumerConfig,
    state: ShownState,
    /// Our addition, which nats-server ignores. Only `last_per_subject` needs it: it skips messages from before this time.
    #[serde(skip_serializing_if = "Option::is_none")]
    created: Option<String>,
    /// Our addition too, see [`store_format::consumer_switches::WHOLE_STATE`]. If it reaches beyond the messages of the backup,
    /// the restored consumer goes back to their end when it is opened.
    #[serde(skip_serializing_if = "Option::is_none")]
    nats_rs_state: Option<String>,
}

#[derive(Serialize)]
struct ShownState {
    delivered: ShownPair,
    ack_floor: ShownPair,
    #[serde(skip_serializing_if = "Option::is_none")]
    pending: Option<Box<RawValue>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    redelivered: Option<Box<RawValue>>,
}

#[derive(Serialize)]
struct ShownPair {
    consumer_seq: u64,
    stream_seq: u64,
}

impl ShownPair {
    /// A pair that doesn't reach beyond the messages of the backup.
    fn within(pair: SequencePair, last_seq: u64) -> Self {
        Self { consumer_seq: pair.consumer_seq, stream_seq: pair.stream_seq.min(last_seq) }
    }
}

/// An object of numbered members; none if there are none.
fn members(entries: impl Iterator<Item = String>) -> Option<Box<RawValue>> {
    let text = entries.collect::<Vec<_>>().join(",");
    if text.is_empty() { None } else { RawValue::from_string(format!("{{{text}}}")).ok() }
}

impl ShownState {
    fn new(state: &ConsumerState, last_seq: u64) -> Self {
        let pending = state.pending.range(..=last_seq).map(|(seq, pending)| {
            let sequence = pending.consumer_seq;
            let time = pending.delivered_at.nanos();
            format!("\"{seq}\":{{\"Sequence\":{sequence},\"Timestamp\":{time}}}")
        });
        let redelivered = state.redelivered.range(..=last_seq).map(|(seq, times)| format!("\"{seq}\":{times}"));
        Self {
            delivered: ShownPair::within(state.delivered, last_seq),
            ack_floor: ShownPair::within(state.ack_floor, last_seq),
            pending: members(pending),
            redelivered: members(redelivered),
        }
    }
}

impl Stream {
    /// The consumers as a backup of the messages up to `last_seq` holds them. Those that feed mirrors and sources are left out.
    pub fn consumer_backups(&self, last_seq: u64) -> Vec<ConsumerBackup> {
        let kept = self.consumers().filter(|consumer| !consumer.config().direct);
        let shown = kept.map(|consumer| {
            let state = ShownState::new(&consumer.store_state().without_switches(), last_seq);
            let config = consumer.config();
            let created =
                (config.deliver_policy == DeliverPolicy::LastPerSubject).then(|| consumer.created().to_string());
            let nats_rs_state = consumer.store_state().to_backup_text();
            let json = jetstream_api::json::encode(&Shown { config, state, created, nats_rs_state });
            ConsumerBackup { name: consumer.name().to_owned(), json }
        });
        shown.collect()
    }

    /// Loads messages from a sequence on, up to another one, until they have `bytes_max` bytes; at least one if there is any.
    ///
    /// # Errors
    /// The store can't be read.
    pub fn messages_between(
        &mut self,
        from: u64,
        to: u64,
        bytes_max: usize,
    ) -> Result<Vec<StoredMessage>, store::Error> {
        let mut messages = Vec::new();
        let mut bytes = 0;
        let mut next = from;
        let all = [Filter::all()];
        while bytes < bytes_max && next <= to {
            let Some(message) = self.store.load_next(&all, next)?.filter(|message| message.seq <= to) else { break };
            next = message.seq + 1;
            bytes += message.subject.len() + message.headers.len() + message.payload.len();
            messages.push(message);
        }
        Ok(messages)
    }

    /// Returns the store of a stream, to hold its messages and to read them. The stream would not notice a change.
    pub fn store_for_backup(&mut self) -> &mut dyn StreamStore {
        &mut *self.store
    }
}
