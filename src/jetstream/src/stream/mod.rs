//! [`Stream`]: messages of an account's subjects, stored and acknowledged, and the consumers that read them.

mod admission;
mod backup;
mod batch;
mod blame;
mod checks;
mod consumer_set;
mod consumers;
pub(crate) mod count_ahead;
mod counter;
mod dead_letters;
mod deadlines;
mod dedupe;
mod direct_get;
mod duplicate_sample;
mod durable;
mod expiry;
mod expiry_pace;
mod fast_batch;
mod filter_index;
mod forecast;
mod found_lasts;
mod from_disk;
pub(crate) mod from_memory;
mod gets;
mod hand_over;
mod in_flight;
mod info;
mod ingest;
mod ingest_batches;
mod last_message;
pub(crate) mod leader;
mod left_ids;
pub(crate) mod limit_steps;
pub(crate) mod long_gets;
pub(crate) mod maintenance;
mod marker;
mod message;
mod pending_counts;
mod postponed;
pub(crate) mod purge_steps;
mod recover;
mod recreations;
pub(crate) mod releases;
mod remove;
mod republish;
mod rounds;
mod rules;
mod schedule;
mod schedule_scan;
mod scheduler;
pub(crate) mod sourcing;
mod state_writes;
mod stream_clock;
#[cfg(test)]
mod tests;
mod traced;
mod update;

use std::cell::Cell;
use std::sync::Arc;

use clock::Timestamp;
use jetstream_api::StreamConfig;
use store::{Position, StoredMessage, StreamStore};

use batch::AtomicBatches;
use consumers::Consumers;
use counter::RunningCounters;
use dead_letters::CopyInbox;
use dedupe::Dedupe;
use duplicate_sample::DuplicateSample;
use in_flight::{AckText, HeldAcks, InFlight};
use last_message::LastMessage;
use left_ids::LeftIds;
use postponed::PostponedRequests;
use rounds::Rounds;
use rules::Rules;
use schedule::Schedules;
use sourcing::Sourcing;

use crate::environment::StreamContext;
use crate::input::{Input, InputKind};

pub use backup::ConsumerBackup;
pub use batch::BATCH_BYTES_MAX;
pub use consumer_set::{ConsumerCounts, ConsumerId};
pub use direct_get::{DirectGets, only_key};
pub use fast_batch::{FastBatchProgress, FastBatches};
pub use from_disk::{OpenedStream, StreamOnDisk};
pub use hand_over::HandedOver;
pub use info::store_state;
pub use remove::{Deletions, Purged};
pub use sourcing::{Listener, SubscriptionChange};
pub use state_writes::{StateWrites, WrittenStates};
pub use traced::TraceResult;
pub use update::store_config;

/// What a stream is made of.
#[derive(Debug)]
pub struct StreamParts {
    /// The configuration, valid and with defaults.
    pub config: StreamConfig,
    pub created: Timestamp,
    /// The account, which some advisories name.
    pub account: String,
    /// The domain that acknowledgements name.
    pub domain: Option<String>,
    pub store: Box<dyn StreamStore>,
}

/// One stream.
///
/// Checks on the way in look at what was assigned; what others see is durable. See [`Stream::start_sync`].
#[derive(Debug)]
pub struct Stream {
    config: Arc<StreamConfig>,
    created: Timestamp,
    domain: Option<Box<str>>,
    store: Box<dyn StreamStore>,
    rounds: Rounds,
    rules: Rules,
    ack_text: AckText,
    /// The last message that was assigned.
    last: LastMessage,
    /// The last sequence that is durable.
    durable_seq: u64,
    /// The newest change that removed what a message replaces, or what a request names.
    removed: Position,
    /// Whether all of it was purged since it was opened: then even a stream that never had a message has a first sequence.
    is_purged: bool,
    /// The most bytes that it has asked its account for at once, if it discards old messages at `max_bytes`.
    largest_admitted: Cell<u32>,
    in_flight: InFlight,
    held_acks: HeldAcks,
    postponed: Option<Box<PostponedRequests>>,
    dedupe: Dedupe,
    duplicate_sample: DuplicateSample,
    left_ids: LeftIds,
    counters: RunningCounters,
    publishing: Publishing,
    consumers: Consumers,
    sourcing: Sourcing,
    /// A message to load into.
    loaded: StoredMessage,
}

/// Publishing that goes over more than one message, and what is published by the stream itself.
#[derive(Debug, Default)]
struct Publishing {
    atomic: AtomicBatches,
    fast: FastBatches,
    schedules: Schedules,
}

impl Stream {
    /// A stream on its store. What the store holds of message ids and schedules is read;
    /// an atomic batch that a crash has cut off is taken away.
    pub fn open(parts: StreamParts, now: Timestamp) -> Result<Self, store::Error> {
        let StreamParts { config, created, account, domain, store } = parts;
        let state = store.state();
        let mut stream = Self {
            rounds: Rounds::of(&*store),
            rules: Rules::new(&config),
            ack_text: AckText::new(&config.name, domain.as_deref()),
            last: LastMessage { seq: state.last_seq, msg_id: Vec::new() },
            durable_seq: state.last_seq,
            removed: Position::default(),
            is_purged: false,
            largest_admitted: Cell::new(0),
            in_flight: InFlight::default(),
            held_acks: HeldAcks::default(),
            postponed: None,
            dedupe: Dedupe::new(config.duplicate_window.to_duration()),
            duplicate_sample: DuplicateSample::default(),
            left_ids: LeftIds::default(),
            counters: RunningCounters::new(),
            publishing: Publishing::default(),
            consumers: Consumers::new(account),
            sourcing: Sourcing::default(),
            loaded: StoredMessage::default(),
            config: Arc::new(config),
            created,
            domain: domain.map(String::into_boxed_str),
            store,
        };
        stream.recover(now)?;
        Ok(stream)
    }

    pub fn config(&self) -> &StreamConfig {
        &self.config
    }

    /// The configuration, for those who keep it without a copy.
    pub fn shared_config(&self) -> &Arc<StreamConfig> {
        &self.config
    }

    /// Frees its copy of the configuration if `other` is equal to it.
    pub fn share_config(&mut self, other: &Arc<StreamConfig>) {
        if self.config == *other {
            self.config = Arc::clone(other);
        }
    }

    pub fn created(&self) -> Timestamp {
        self.created
    }

    /// The store, for its positions, its size and its faults.
    pub fn store(&self) -> &dyn StreamStore {
        self.store.as_ref()
    }

    /// The last sequence that was assigned, durable or not.
    pub fn last_seq(&self) -> u64 {
        self.last.seq
    }

    /// How many message ids are remembered.
    pub fn message_ids(&self) -> usize {
        self.dedupe.len()
    }

    /// Takes one message of the inbox; [`Stream::deliver`] is due once the inbox is empty.
    pub fn handle(&mut self, input: &Input<'_>, context: &mut StreamContext<'_>) {
        self.repeat_removals(context);
        match input.kind {
            InputKind::Publish => self.publish(input, context),
            InputKind::DirectGet => self.handle_direct_get(input, context),
            InputKind::Heard(listener) => {
                if !CopyInbox::take_response(self, listener, input, context) {
                    self.handle_heard(listener, input, context);
                }
            }
            InputKind::Ack | InputKind::Pull | InputKind::FlowReply => self.handle_consumer_input(input, context),
        }
    }
}
