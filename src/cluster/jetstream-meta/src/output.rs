//! The effects and the status of a [`Meta`](crate::Meta).

use std::fmt;
use std::sync::Arc;

use jetstream_api::ApiError;
use level::Level;
use raft_group::{GroupStatus, HostEffect, Message, ServerId, StreamId};

use crate::metadata::ClusterMetadata;
use crate::record::ClusterId;
use crate::request::{Done, RequestId};
use crate::snapshot::SnapshotJob;

/// An effect. The caller performs effects in order.
#[derive(Debug)]
pub enum MetaOutput {
    /// An effect of the meta group's local peer.
    Host(HostEffect),
    /// Send the quorum recovery's query to the replica of a stream on a server, which may be this one.
    Query(ServerId, StreamId, Message),
    /// This server now belongs to that cluster, or joins it.
    Cluster(Option<ClusterId>),
    /// Follow this metadata. It is never older than one that this server was given before, even in an earlier
    /// incarnation.
    ClusterMetadata {
        metadata: Arc<ClusterMetadata>,
        /// The streams whose records are new, changed or deleted; the first time, all.
        changed: Vec<StreamId>,
    },
    /// The meta leader has changed. This server is named only while it accepts requests.
    Leader(Option<ServerId>),
    /// It is named for the first time in this term. After a silence of its quorum, it is only named again.
    Elected,
    Response(RequestId, Result<Done, ApiError>),
    /// Send `META.UPGRADE` with this level to the meta leader. It needs no response: it is repeated until the metadata has the level.
    RequestUpgrade(Level),
    /// Run this on any thread, and pass the result to [`Meta::handle_snapshot_written`](crate::Meta::handle_snapshot_written).
    WriteSnapshot(SnapshotJob),
    /// This server was removed from the cluster. Switch JetStream off and keep the files.
    Removed {
        /// Whether the removal came before this incarnation. The server then sets all its files aside, and starts as a
        /// new one.
        joins_again: bool,
    },
    /// Most voters have lost their stores, and the meta group continues with this server's metadata. Report it.
    Rescued {
        /// The voters that a decision needs.
        quorum: u64,
    },
}

/// The meta group as one server sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MetaStatus {
    /// How far this server is.
    pub member_state: MemberState,
    pub leader: Option<ServerId>,
    /// This server's replica.
    pub group: Option<GroupStatus>,
    /// One sentence for each connected server that cannot join.
    pub refused: Vec<String>,
    /// On the leader: the streams that cannot be bootstrapped again, each with the servers that it waits for.
    pub stalled: Vec<(StreamId, Vec<ServerId>)>,
    /// Whether this server has reported definitions of consumers that are not committed yet.
    pub has_unkept_consumers: bool,
}

/// How far the servers are with entering the streams that they bring along, as one of them sees it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Adoption {
    /// Whether this server is not done.
    pub is_running_here: bool,
    /// Whether this one or a connected one is not done. The metadata may then lack streams that exist.
    pub is_running: bool,
    /// How many connected members are done.
    pub settled_servers: usize,
}

/// How a server stands with the JetStream of a hub.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HubStanding {
    /// It has no such hub, or has not joined it yet.
    Unrelated,
    /// It is a member of the hub's meta group.
    Member,
    /// It has streams of another cluster, and does not join. The text has the remedy.
    Conflict(String),
}

/// How far a server is in the meta group. It prints as a sentence for health checks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum MemberState {
    /// No connected server has a cluster, and the first start waits for these routes or servers.
    Waiting(Vec<String>),
    /// It is not a member yet, or no longer trusts its log.
    #[default]
    Joining,
    /// It is a member, but its metadata may be older than in its last incarnation.
    CatchingUp,
    /// It knows no leader.
    Leaderless,
    /// It has a leader and metadata, but the cluster is below [`Level::REQUIRED`] for this reason.
    BelowLevel(String),
    /// It has a leader and metadata.
    Current,
    /// The meta leader does not admit it, for this reason.
    Refused(String),
    /// It was removed from the cluster.
    Removed,
    /// It takes no part until it restarts, for this reason.
    Failed(String),
}

impl fmt::Display for MemberState {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Waiting(missing) if missing.is_empty() => out.write_str("JetStream is bootstrapping a new cluster"),
            Self::Waiting(missing) => {
                write!(out, "JetStream waits for {} to bootstrap a new cluster", missing.join(", "))
            }
            Self::Joining | Self::Leaderless => {
                out.write_str("JetStream has not established contact with a meta leader")
            }
            Self::CatchingUp => out.write_str("JetStream is not current with the meta leader"),
            Self::BelowLevel(reason) => {
                let level = Level::REQUIRED;
                write!(out, "JetStream runs no replicated stream until its cluster has format level {level}: {reason}")
            }
            Self::Current => out.write_str("JetStream is current with the meta leader"),
            Self::Refused(reason) => write!(out, "JetStream cannot join the cluster: {reason}"),
            Self::Removed => out.write_str("this server was removed from the JetStream cluster"),
            Self::Failed(reason) => write!(out, "JetStream has left the meta group: {reason}"),
        }
    }
}
