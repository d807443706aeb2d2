//! The records of streams and servers in the cluster metadata.

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use clock::Timestamp;
use jetstream_api::{ApiError, ErrorCode, Placement, StorageType, StreamConfig, short_hash};
use level::Level;
use raft_group::{Assignment, Role, ServerId, StreamId};

/// One JetStream cluster. It is chosen at random at the first start, and again by a rescue of the meta group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClusterId(pub u64);

impl fmt::Display for ClusterId {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:016x}", self.0)
    }
}

/// A stream of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamRecord {
    /// Its number, which is never used again.
    pub id: StreamId,
    pub account: Arc<str>,
    /// The name of its group, in nats-server's form.
    pub group_name: Arc<str>,
    /// When it was created. No other stream of this account and name has the same time.
    pub created: Timestamp,
    /// Its configuration, as far as this version knows it.
    pub config: Arc<StreamConfig>,
    /// Exists if a newer version has configured it. It does not run on this server then, and its configuration cannot be changed.
    pub unsupported: Option<Arc<Unsupported>>,
    /// Counts its configurations, from 1.
    pub config_version: u64,
    /// The cluster, of a supercluster, in which it should be.
    pub cluster: Arc<str>,
    /// Its servers. A standalone stream has one voter.
    pub assignment: Arc<Assignment>,
    /// Whether it runs on one server without a group.
    pub is_standalone: bool,
    pub phase: Phase,
    /// Where it was before the move or the scaling that is under way.
    pub origin: Option<Arc<Origin>>,
}

/// A configuration that this version cannot run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unsupported {
    /// Why not, as a sentence.
    pub reason: String,
    /// The configuration as it was read. Entries and snapshots get these bytes, so that no setting is lost.
    pub(crate) json: Bytes,
}

/// The phase of a stream.
///
/// A restore starts in `Restoring`, and leaves it when the backup is in place. A new group is `Bootstrapping` until its
/// leader has reported a membership, and then `Running`. Quorum recovery sets `Closing` before it asks a server to
/// close the group, and the phase lasts until the group is replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// Its bootstrap server receives a backup. The name is reserved, and nothing runs.
    Restoring,
    /// Its group has never reported a membership, so it has acknowledged nothing.
    Bootstrapping {
        /// False if the bootstrap server has content from a backup or from nats-server.
        is_empty: bool,
    },
    /// It serves while it has a leader.
    Running,
    /// As `Running`, but a quorum recovery may have asked servers to close its group.
    Closing,
}

/// A stream before it was moved or scaled. Cancelling returns to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    pub servers: Vec<ServerId>,
    pub cluster: Arc<str>,
    /// Its configured number of replicas.
    pub replicas: i64,
    /// Its configured placement.
    pub placement: Option<Placement>,
    /// Whether it is being moved, which excludes scaling and other moves.
    pub is_move: bool,
}

impl StreamRecord {
    /// Returns the stream's name.
    pub fn name(&self) -> &str {
        &self.config.name
    }

    /// Checks that this version can run the stream.
    ///
    /// # Errors
    /// 10194 with the reason.
    pub fn check_supported(&self) -> Result<(), ApiError> {
        self.unsupported.as_ref().map_or(Ok(()), |it| Err(ErrorCode::StreamOfflineReason.because(&it.reason)))
    }

    /// Whether the metadata has a copy of the definitions of its durable consumers, because a restart or the loss of one disk
    /// can take them from the stream.
    pub fn keeps_consumers(&self) -> bool {
        self.replicas() == 1 || self.config.storage == StorageType::Memory
    }

    /// Returns the server of a standalone stream.
    pub fn standalone_server(&self) -> Option<ServerId> {
        self.assignment.voters.first().copied().filter(|_| self.is_standalone)
    }

    /// Whether `server` must run the stream. It does so even with an empty store, because the quorum recovery may ask it.
    pub fn involves(&self, server: ServerId) -> bool {
        self.phase != Phase::Restoring && self.assignment.servers_with_data.contains(&server)
    }

    /// Whether this is the evidence on which `server` deletes its files of the stream.
    pub fn releases(&self, server: ServerId) -> bool {
        self.assignment.releases(server)
    }

    /// Whether the record is enough to delete a running replica on `server`. After a rescue, its files are checked
    /// first.
    pub fn releases_unseen(&self, server: ServerId) -> bool {
        self.releases(server) && self.assignment.forgotten.is_none()
    }

    /// Whether the last report of the current group has a voter on `server`.
    pub(crate) fn has_reported_voter(&self, server: ServerId) -> bool {
        let mut members = self.assignment.reported_membership().into_iter().flat_map(|reported| &reported.members);
        members.any(|member| member.server == server && member.role == Role::Voter)
    }

    /// Returns the configured number of replicas.
    pub(crate) fn replicas(&self) -> usize {
        replicas_of(&self.config)
    }
}

pub(crate) fn replicas_of(config: &StreamConfig) -> usize {
    usize::try_from(config.num_replicas).unwrap_or(1).max(1)
}

/// The evidence that a stream was deleted.
///
/// A server never deletes a stream merely because the metadata lacks it. After a rescue the metadata may be outdated,
/// and a server that joins brings streams that it never knew. Their files may be the only copy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dropped {
    pub id: StreamId,
    pub account: Arc<str>,
    pub name: String,
    pub created: Timestamp,
    /// When it was deleted.
    pub time: Timestamp,
    /// After a rescue of the meta group, the only servers that delete. Others may have messages that the metadata never knew.
    pub only_on: Option<Vec<ServerId>>,
}

impl Dropped {
    /// Whether `server` deletes its files and logs of the stream.
    pub fn releases(&self, server: ServerId) -> bool {
        self.only_on.as_ref().is_none_or(|servers| servers.contains(&server))
    }
}

/// What a server's configuration says about it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerInfo {
    /// `server_name`.
    pub name: String,
    pub cluster: String,
    pub domain: String,
    /// `server_tags`, in lower case.
    pub tags: Vec<String>,
    /// `max_memory_store`.
    pub memory_bytes_max: u64,
    /// `max_file_store`.
    pub file_bytes_max: u64,
}

impl ServerInfo {
    pub(crate) fn has_tag(&self, tag: &str) -> bool {
        self.tags.contains(&tag.trim().to_lowercase())
    }
}

/// A server of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerRecord {
    pub id: ServerId,
    /// Its configuration, as it last reported it.
    pub info: ServerInfo,
    /// The highest level that it supported when it was last connected.
    pub level: Level,
    /// Whether it should vote in the meta group.
    pub is_voter: bool,
    /// Whether it was removed, and stays only until its replicas are elsewhere.
    pub is_leaving: bool,
}

impl ServerRecord {
    /// Returns the ID by which the JetStream API names the server.
    pub fn peer_id(&self) -> String {
        short_hash(&self.info.name)
    }
}
