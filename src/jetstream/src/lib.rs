//! Streams and their consumers on one server, without input and output.
//!
//! A [`Stream`] is driven by one owner: it is given messages, requests, the outcome of syncs, and the time; what follows from
//! them for others is appended to [`Outputs`] in the order in which it has to happen. Nothing in here waits, but for the disk
//! behind the store.
//!
//! **Invariants:** time and randomness are inputs. What others learn of (an answer, a delivery, a removal by an
//! acknowledgement) follows the moment in which it is durable.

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

pub use consumer::{
    Consumer, ConsumerParts, Delivered, Departure, Lifetime, Pause, REDELIVER_ALL, Upstream, ack_route,
    consumer_store_config, switches_info,
};
pub use environment::{BatchKind, Environment, Footprint, InterestWatch, PublishLimits, StreamContext};
pub use input::{Input, InputKind};
pub use late_responses::LateResponses;
pub use occurrence::{Content, Occurrence};
pub use outputs::{OutputMessage, Outputs};
pub use step_pace::STEP_PAUSE;
pub use stream::count_ahead::{CountAhead, Counted};
pub use stream::from_memory::{FromMemory, Need};
pub use stream::leader::round_time;
pub use stream::maintenance::take_stepped;
pub use stream::purge_steps::PurgeSteps;
pub use stream::{
    BATCH_BYTES_MAX, ConsumerBackup, ConsumerCounts, ConsumerId, DirectGets, FastBatchProgress, FastBatches,
    HandedOver, Listener, OpenedStream, Purged, StateWrites, Stream, StreamOnDisk, StreamParts, SubscriptionChange,
    TraceResult, WrittenStates, has_ready_consumers, store_config, store_for_backup, store_state, take_redefined,
};
