//! Raft groups without clock, thread or socket, and the log that they share.
//!
//! Consensus is that of TiKV's `raft`. This crate adds what a replicated stream needs around it:
//!
//! | Type | One for each | Duty |
//! |---|---|---|
//! | [`LocalPeer`] | stream on a server | bootstraps, joins and closes the stream's groups; owns the current [`RaftGroup`] |
//! | [`RaftGroup`] | peer | proposals, reads, elections, membership, catch-up, compaction |
//! | [`RaftLog`] | server | the logs of all peers, with one sync for all: [`EngineLog`], [`MemoryLog`] |
//! | [`Purger`] | server | drops old files of the [`EngineLog`] |
//! | [`LogTrust`] | server | its ID, which logs are untrusted, which groups it has closed |
//! | [`NodeCore`] | server | links, server heartbeats, the health of its disk and clock, when its groups may start |
//! | [`Liveness`] | server | the part of that which groups read: which servers are offline, or avoid leadership |
//! | [`QuorumRecovery`] | stream, on the meta leader | replaces a group that has lost its quorum |
//!
//! The caller passes inputs to `handle_*`, then performs every [`Output`] of [`LocalPeer::poll_output`] in order, and
//! calls again at [`LocalPeer::next_deadline`]. It owns the replicated state and its snapshots, the connections, the
//! threads that write the log, and the meta log, from which each [`Assignment`] comes. `src/tests/server.rs` is such a
//! caller.
//!
//! **Invariants:** no vote or acknowledgement leaves before its write is complete. A replica that may have lost one
//! never takes part under its old peer ID. The parser of `protobuf` reads only our own log. Only [`EngineLog`] and
//! [`LogTrust`] reach files.
//!
//! `docs/internals/replication.md` describes the design.

mod announced_leaders;
mod assignment;
mod bugs;
mod chosen_log;
mod cluster_clock;
mod codec;
mod engine_log;
mod error;
mod greeting;
mod group;
mod health_monitor;
mod host;
mod ids;
mod latency;
mod liveness;
mod local_peer;
mod log;
mod log_trust;
mod membership;
mod memory_log;
mod message;
mod node;
mod output;
mod quorum_recovery;
mod relay;
mod settings;
#[cfg(test)]
mod tests;
mod wire;

pub use announced_leaders::{AnnouncedLeaders, Claims};
pub use assignment::{Assignment, BootstrapServer, CommittedMembership};
pub use bugs::Bug;
pub use chosen_log::ChosenLog;
pub use cluster_clock::ClockOrigin;
pub use engine_log::{BetweenWrites, EngineLog, EngineSettings, PurgeContext, Purger, Seal, Urgency};
pub use error::{Error, Refusal, Result, WireError};
pub use greeting::{Hello, ServerStats};
pub use group::{Commits, GroupStatus, Lag, LastCopy, MemberStatus, RaftGroup, Retention};
pub use health_monitor::{DiskSpace, HealthProblem};
pub use host::{HostEffect, HostInput, Lane};
pub use ids::{GroupId, Incarnation, LogIndex, LogPoint, PeerId, ReadId, ServerId, StreamId, Term};
pub use latency::{LAG_BYTES_BOUNDS, LATENCY_BOUNDS, LagRecorder, LatencyCounts, LatencyRecorder};
pub use liveness::{
    HEARD_MAX, HEARTBEAT_INTERVAL, LeaderEligibility, Liveness, RaftContext, SILENCE_MAX, ServerChange,
};
pub use local_peer::{LocalPeer, Recovered, Store};
pub use log::{Entry, LogChange, LogIdentity, LogRead, LogState, LogWrite, Payload, RaftLog, RaftSnapshot, StoredLog};
pub use log_trust::{DataLossCause, LogTrust, Start, TrustRecord};
pub use membership::{Member, Membership, Role};
pub use memory_log::MemoryLog;
pub use message::{Body, Item, Leaders, Leadership, LogSummary, Message, RaftMessage, Report, ServerHeartbeat};
pub use meter::Meter;
pub use node::{
    Admission, EarlyRequests, Handshake, HeartbeatRound, Link, LinkReader, LinkState, Links, Measurements, NodeContext,
    NodeCore, NodeEffect, NodeObservations, Received, Route, ServerState, WriteLatencies, WriteTimer,
};
pub use output::Output;
pub use quorum_recovery::{QuorumRecovery, RecoveryOutput};
pub use relay::{CarrierId, LinkKind, RELAY_FRAME_KIND, Reachable, RelayEffect, RelayMessage, RelayTable};
pub use settings::{LogClaims, Settings};
pub use wire::{
    ENTRY_BYTES_MAX, FRAME_BYTES_MAX, FRAME_KIND, FrameContent, decode_content, decode_frame, encode_frame,
};
