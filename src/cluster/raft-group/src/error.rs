//! What can fail.

use std::path::PathBuf;

use crate::ids::{LogIndex, PeerId};

/// The result of an operation on files.
pub type Result<T> = std::result::Result<T, Error>;

/// A failure of the log or of the file that records untrusted logs.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Disk(#[from] disk::Error),
    /// The log cannot be opened, and damage is not the cause.
    #[error("cannot open the Raft log: {source}")]
    Open {
        /// The error of the engine.
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    /// A file is intact, and has a form that this build does not know. It stays as it is.
    #[error("{} was written by a newer build of nats-rs; start this server with that build", path.display())]
    Newer {
        /// The file, or the directory of the log.
        path: PathBuf,
    },
    /// A write or sync has failed, now or earlier. All groups of this log must stop.
    #[error("the Raft log accepts no writes until the server restarts: {cause}")]
    Stopped {
        /// The first failure.
        cause: String,
    },
    /// An entry is damaged, compacted or missing.
    #[error("cannot read entry {index} from the Raft log of peer {peer}")]
    Unreadable {
        /// The log.
        peer: PeerId,
        /// The entry.
        index: LogIndex,
    },
}

/// Why a group does not accept a request now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// This replica does not lead, or does not serve yet.
    #[error("this replica is not the leader")]
    NotLeader,
    /// The leader has not heard from a quorum for a second.
    #[error("the leader cannot reach a quorum")]
    NoQuorum,
    /// The leadership is being transferred.
    #[error("the leadership is being transferred")]
    Transferring,
    /// Too many bytes or reads are in flight.
    #[error("too much is in flight")]
    Busy,
    /// The entry exceeds [`ENTRY_BYTES_MAX`](crate::ENTRY_BYTES_MAX).
    #[error("the entry is too large")]
    TooLarge,
    /// No other voter qualifies as the next leader.
    #[error("no other replica can lead")]
    NoSuccessor,
}

/// Why bytes are not a frame. The receiver closes the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// The length exceeds [`FRAME_BYTES_MAX`](crate::FRAME_BYTES_MAX).
    #[error("the frame is too large")]
    TooLarge,
    /// The content does not match its checksum.
    #[error("the frame has a wrong checksum")]
    Checksum,
    /// A field reaches beyond the end.
    #[error("the frame ends within a field")]
    Truncated,
    /// The checksum is right, and this build does not know the kind of an item, message or entry.
    #[error("the frame has an unknown kind of {0}; upgrade this server")]
    UnknownKind(&'static str),
    /// A field has an impossible value.
    #[error("the frame has an invalid {0}")]
    Invalid(&'static str),
}
