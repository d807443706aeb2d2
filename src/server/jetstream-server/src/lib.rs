//! JetStream: the streams of every account, and the threads that serve them.
//!
//! Messages for a stream are handled by whoever brings them (`stream_owner`); requests wait for threads of their own
//! (`api`). What a stream is and does is decided in the crate `jetstream`, what lies on disk in `store`.
//!
//! The layers, from the bottom: `settings` and `usage`; `context`, `account` and `stream_owner` with their pools and timers;
//! `cluster`; `api`; `receivers`; `host`. Calls go upwards through two traits: `Membership` and `ClusterListener`.
//!
//! # Invariants
//!
//! - Only `stream_owner` accesses a stream that has an owner. No table is locked while a stream runs.
//! - Network threads never wait for a stream. API handlers may wait, so they have their own threads.
//! - A handler that creates, changes or deletes a stream holds `lock_changes` of the account from its first check on.
//!   One that creates a consumer holds that of the stream.
//! - Only the runner knows a stream's role. Checks and positions that outlast the claim carry their `Generation`.
//! - `StreamOwner::end_runner` is the one way in which a stream ends. When it returns, no thread uses the stream's files.
//! - In a cluster, only the holder of the reconciler's lock starts or ends a stream.
//! - A response includes every message that the server received before the request. A consumer that a request creates
//!   or changes sends its messages after the response (`Consumer::hold`).

mod account;
mod admission;
mod api;
mod assets;
mod banner;
mod cluster;
mod consumer_clients;
mod consumer_infos;
mod consumer_replicas;
mod consumer_subjects;
mod context;
mod disabled_responders;
mod host;
mod inbox;
mod journal_flusher;
mod leftovers;
mod memory;
mod memory_limit;
mod memory_streams;
mod pool;
mod quota;
mod receivers;
mod recover;
mod recovery_progress;
mod report;
mod reservation;
mod restored;
mod scrubber;
mod settings;
mod shared_syncs;
mod sizes;
mod stop_signal;
mod stored_subjects;
mod stream_owner;
mod switch;
mod symptoms;
mod thread_plan;
mod timers;
mod traffic;
mod turns;
mod usage;

pub use host::{JetStream, JetStreamError};
pub use jetstream::ClientOrigin;
pub use memory_limit::MemoryLimit;
pub use raft_group::HEARD_MAX;
pub use raft_node::NodeError;
pub use scrubber::ScrubCounts;
pub use switch::{JetStreamSwitch, Recovery};
