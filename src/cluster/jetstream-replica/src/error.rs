//! Why a replica cannot continue.

use level::Level;
use store_format::FormatError;

/// A replica cannot continue on this server. It never becomes a response to a client.
#[derive(Debug, thiserror::Error)]
pub enum LocalFault {
    #[error(transparent)]
    Store(#[from] store::Error),
    /// An entry is damaged, or was written by a newer version.
    #[error("entry {index} cannot be read: {source}")]
    Entry { index: u64, source: FormatError },
    /// A snapshot has the right checksum, but was written by a newer version.
    #[error("the Raft snapshot cannot be read: {0}")]
    Snapshot(#[source] FormatError),
    /// An entry is not the next one.
    #[error("entry {got} does not follow entry {last}")]
    OutOfOrder {
        /// Its index.
        got: u64,
        /// The last index that was applied.
        last: u64,
    },
    /// A leader was given an entry that it did not propose; it has to resign first.
    #[error("entry {index} is from another leader")]
    OtherLeader { index: u64 },
    /// A change names a consumer that the replica does not have.
    #[error("there is no consumer in slot {slot}")]
    NoConsumer { slot: u64 },
    /// The configuration of a stream or consumer cannot be used.
    #[error("the configuration of {name} cannot be used: {problem}")]
    Config {
        /// The stream or consumer.
        name: String,
        problem: String,
    },
    /// A newer version has configured the stream or a consumer.
    #[error("{name} needs a newer version: {reason}")]
    Unsupported {
        /// The stream or consumer.
        name: String,
        /// What this version does not know.
        reason: String,
    },
    /// A feature has recorded a change without checking the level of the cluster. Other replicas could not read it.
    #[error("an entry needs format level {needed}, and the cluster has level {allowed}")]
    AboveLevel {
        /// The level of the entry.
        needed: Level,
        /// The level of the cluster.
        allowed: Level,
    },
    /// An earlier fault may have left a part of a round in the state.
    #[error("the replica has stopped: {reason}")]
    Stopped { reason: String },
}
