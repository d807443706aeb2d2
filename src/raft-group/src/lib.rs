//! Raft groups without clock, thread or socket, and the log that they share.
//!
//! Consensus is that of TiKV's `raft`. This crate adds what a replicated stream needs around it:
//!
//! | Type | One for each | Duty |
//! |---|---|---|
//! | [`Participant`] | stream on a server | begins, joins and closes the stream's groups; owns the current [`RaftGroup`] |
//! | [`RaftGroup`] | peer | proposals, reads, elections, membership, catch-up, compaction |
//! | [`RaftLog`] | server | the logs of all peers, with one sync for all: [`EngineLog`], [`MemoryLog`] |
//! | [`Soundness`] | server | its ID, which logs are in doubt, which groups it has closed |
//! | [`Liveness`] | server | pulses, and which servers are gone |
//! | [`Arbiter`] | stream, on the meta leader | replaces a group that has lost its quorum |
//!
//! The caller passes inputs to `handle_*`, then performs every [`Output`] of [`Participant::poll_output`] in order,
//! and calls again at [`Participant::next_deadline`]. It owns the replicated state and its marks, the connections, the
//! threads that write the log, and the meta log, from which each [`Assignment`] comes. `src/tests/server.rs` is such a
//! caller.
//!
//! **Invariants:** no vote or acknowledgement leaves before its write is complete. A replica that may have lost one
//! never takes part under its old peer ID. The parser of `protobuf` reads only our own log. Only [`EngineLog`] and
//! [`Soundness`] reach files.

mod arbiter;
mod assignment;
mod bugs;
mod codec;
mod condition;
mod engine_log;
mod error;
mod greeting;
mod group;
mod host;
mod ids;
mod liveness;
mod log;
mod membership;
mod memory_log;
mod message;
mod output;
mod participant;
mod settings;
mod soundness;
#[cfg(test)]
mod tests;
mod wire;

pub use arbiter::{Arbiter, ArbiterOutput};
pub use assignment::{Assignment, Founder, Placed};
pub use bugs::Bug;
pub use condition::{Condition, DiskSpace, Trouble};
pub use engine_log::{EngineLog, EngineSettings, Seal};
pub use error::{Error, Refusal, Result, WireError};
pub use greeting::{Figures, Hello};
pub use group::{GroupStatus, LastCopy, MemberStatus, RaftGroup, Retention};
pub use host::{HostEffect, HostInput, Lane};
pub use ids::{Boot, GroupId, LogIndex, LogPoint, PeerId, ReadId, ServerId, StreamId, Term};
pub use liveness::{Fitness, Liveness, PULSE_INTERVAL, ServerChange, Turn};
pub use log::{Entry, LogChange, LogIdentity, LogRead, LogState, LogWrite, Mark, Payload, RaftLog, StoredLog};
pub use membership::{Member, Membership, Role};
pub use memory_log::MemoryLog;
pub use message::{Body, Item, Leaders, Leadership, LogSummary, Message, Pulse, RaftMessage, Report};
pub use output::Output;
pub use participant::{Participant, Recovered, Store};
pub use settings::{LogClaims, Settings, WindowBudget};
pub use soundness::{Evidence, Fact, Soundness, Start};
pub use wire::{
    ENTRY_BYTES_MAX, FRAME_BYTES_MAX, FRAME_KIND, FrameContent, decode_content, decode_frame, encode_frame,
};
