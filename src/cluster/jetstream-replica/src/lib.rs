//! Replicas of streams, without input and output apart from their stores.
//!
//! A server runs one [`StreamReplica`] for each replicated stream. It takes part in the stream's Raft group, and follows or leads.
//!
//! Replication happens below [`jetstream::Stream`]. Only the [`StreamLeader`] has one. Its stores record [`Change`]s instead of making
//! them, and the changes of a round become an [`StreamEntry`] of the log. Every replica, the leader too, applies committed entries to its
//! [`Applied`] state. A snapshot ([`Applied::start_snapshot`], [`FoundSnapshot`]) connects that state with the log: a replica continues from it
//! after a crash, and needs no earlier entries.
//!
//! **Invariants:** [`Applied::apply`] is the only function that changes a replica's state. It reads no clock, no random numbers
//! and no settings of the server, and it rejects nothing that a leader has accepted. A round is applied completely or not at all.
//!
//! No file loses what the last durable snapshot lists as live.

mod applied;
mod change;
mod error;
mod fast_batches;
mod files;
mod hand_over_message;
mod in_flight;
mod last_state;
mod leader;
mod leader_consumer_store;
mod leader_store;
mod log_key;
mod message_ids;
mod meta_file;
mod recorder;
mod replica;
mod store_sync;

pub use applied::{Applied, AppliedConsumer, Digest, EntryId, FoundSnapshot, Group};
pub use change::{Change, ConsumerChange, ENTRY_LEN_MAX, StreamEntry};
pub use error::LocalFault;
pub use files::{FoundFiles, ReplicaFiles, can_replicate, log_problems};
pub use hand_over_message::{HandOverMessage, HandOverStep};
pub use last_state::LastState;
pub use leader::{LeaderParts, StreamLeader};
pub use leader_store::LeaderStore;
pub use log_key::{LogKey, LogKeyError};
pub use meta_file::{consumer_meta, stream_meta, unsupported_consumer_meta};
pub use replica::{
    Maintenance, ReplicaOutput, ReplicaParts, ReplicaRole, ReplicaSettings, ReplicaStatus, StoredReplica,
    StreamReplica, StreamSpec, Work, WorkDone, adds_messages,
};
pub use store_sync::{
    Chunk, DeletedResponse, Progress, RepairMessage, RepairResponse, Step, SyncSettings, SyncStatus, TransferSlots,
};
