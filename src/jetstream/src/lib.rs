//! Streams and their consumers on one server, without input and output.
//!
//! A [`Stream`] is driven by one owner: it is given messages, requests, the outcome of syncs, and the time; what follows from
//! them for others is appended to [`Outputs`] in the order in which it has to happen. Nothing in here waits, but for the disk
//! behind the store.
//!
//! # Invariants
//!
//! - Time and random numbers are inputs.
//! - Checks use the assigned state. Everything that leaves the stream uses the durable state: acknowledgements,
//!   deliveries and republished messages. A replaced message is removed when its replacement is durable.
//! - `Stream::store_as` stores every message, and first asks `Environment::admit` for room. That counts the bytes at
//!   once, and the owner corrects the figure to the stream's `Footprint` after each round.
//! - Mirrors and sources respond to flow control when everything before it is durable, so that a work queue upstream
//!   deletes no message that is not stored here.
//! - A consumer confirms an acknowledgement when it is durable, together with any removal that it causes.
//!
//! # Tests
//!
//! `tests/record.py` records how nats-server handles messages and direct gets, and `tests/ingest.rs` compares.
//! `tests/durability.rs` cuts the power at every disk operation. `testdata/` has scripts with virtual time.
//! `consumer/tests/model.rs` and `stream/tests/queues.rs` run random operations with crashes.

mod consumer;
mod environment;
mod header_block;
mod input;
#[cfg(test)]
mod instant_log;
mod late_responses;
mod mistake;
mod occurrence;
mod outputs;
mod step_pace;
mod stream;
pub mod unstored;

pub use consumer::{
    ClientList, ClientOrigin, Consumer, ConsumerParts, Delivered, Departure, HOLD_PULLS, Lifetime, Lookup, Pause,
    REDELIVER_ALL, RESUME_PULLS, Upstream, ack_route, consumer_store_config, is_discarded, switches_info,
};
pub use environment::{BatchKind, Environment, Footprint, InterestWatch, PublishLimits, StreamContext};
pub use input::{Input, InputKind};
pub use late_responses::LateResponses;
pub use occurrence::{Content, Occurrence};
pub use outputs::{OutputMessage, Outputs};
pub use step_pace::STEP_PAUSE;
pub use stream::count_ahead::{CountAhead, Counted};
pub use stream::from_memory::{FromMemory, Need};
pub use stream::limit_steps::{LimitStep, LimitSteps};
pub use stream::long_gets::{LongGet, LongGets};
pub use stream::maintenance::log_surplus;
pub use stream::purge_steps::PurgeSteps;
pub use stream::{
    BATCH_BYTES_MAX, ConsumerBackup, ConsumerCounts, ConsumerId, Deletions, DirectGets, FastBatchProgress, FastBatches,
    HandedOver, Listener, OpenedStream, Purged, StateWrites, Stream, StreamOnDisk, StreamParts, SubscriptionChange,
    TraceResult, WrittenStates, only_key, store_config, store_state,
};
