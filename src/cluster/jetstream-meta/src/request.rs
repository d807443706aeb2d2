//! The requests and reports to the meta group, and their results.

use std::collections::BTreeMap;
use std::sync::Arc;

use clock::Timestamp;
use jetstream_api::plan::Plan;
use jetstream_api::request::{ServerRemoveRequest, StreamConfigRequest, StreamMoveRequest};
use jetstream_api::{ApiError, Placement, StreamConfig};
use level::Level;
use raft_group::{CommittedMembership, ServerId};

use crate::admission::AccountPolicy;
use crate::record::StreamRecord;

/// The caller's number for a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

/// A request. Only the meta leader accepts it, unless its description says otherwise.
#[derive(Clone, Debug)]
pub enum Request {
    /// `STREAM.CREATE`. It ends when the stream serves.
    Create(Box<StreamRequest>),
    /// `STREAM.UPDATE`. It ends when the stream serves with the new configuration; replicas may still be moving.
    Update(Box<StreamRequest>),
    /// `STREAM.RESTORE`. It ends when the name is reserved; [`Done::responder`] then receives the backup.
    Restore(Box<StreamRequest>),
    /// `STREAM.DELETE`.
    Delete {
        account: String,
        stream: String,
        /// `None` if the request is never repeated.
        attempt: Option<Attempt>,
    },
    /// `ACCOUNT.PURGE`.
    PurgeAccount { account: String },
    /// `META.LEADER.STEPDOWN`.
    StepDown(Option<Placement>),
    /// `STREAM.PEER.REMOVE`: the replica leaves at once, and another server gets one.
    RemovePeer {
        account: String,
        stream: String,
        /// The server's name or peer ID.
        peer: String,
    },
    /// `STREAM.PEER.EVACUATE`: the replica leaves when its successor has caught up.
    EvacuatePeer {
        account: String,
        stream: String,
        /// The server's name or peer ID.
        peer: String,
    },
    /// `ACCOUNT.STREAM.MOVE`.
    Move {
        account: String,
        stream: String,
        /// From where to where.
        request: StreamMoveRequest,
    },
    /// `STREAM.CANCEL_MOVE` and `ACCOUNT.STREAM.CANCEL_MOVE`.
    CancelMove { account: String, stream: String },
    /// `SERVER.REMOVE`.
    RemoveServer(ServerRemoveRequest),
    /// `SERVER.EVACUATE`.
    EvacuateServer(ServerRemoveRequest),
    /// Stops waiting for the missing servers of a stream that has no leader.
    RescueStream { account: String, stream: String },
    /// `META.RESCUE`: the connected servers replace a meta group that has lost its quorum. Any server accepts it.
    RescueMeta,
    /// `META.UPGRADE`: raises the level of the cluster to this one.
    Upgrade(Level),
    /// Bootstraps a cluster without waiting for all routes. Any server accepts it.
    Bootstrap,
    /// Adopts a stream that is on this server's disk. Any server accepts it, and waits for a meta leader.
    Adopt(Box<Offer>),
}

/// A request that carries a configuration.
#[derive(Clone, Debug, Default)]
pub struct StreamRequest {
    pub account: String,
    pub policy: AccountPolicy,
    /// The stream that the request's subject names.
    pub name: String,
    /// The configuration as the client sent it.
    pub body: StreamConfigRequest,
    /// The cluster that the client is connected to, which placement tries first.
    pub client_cluster: String,
    /// The bytes of the stream's messages, for which a new replica needs room; 0 if they are unknown.
    pub stored_bytes: u64,
    /// What servers have just reported for an update. For all others, their last server heartbeat counts.
    pub usage: BTreeMap<ServerId, crate::ServerUsage>,
    /// The server that has the messages of a restore already, and so must receive it.
    pub stored_on: Option<ServerId>,
    /// `None` if the request is never repeated, and for an update.
    pub attempt: Option<Attempt>,
}

/// One of the attempts of a request that creates, restores or deletes a stream.
///
/// A request is repeated if the meta leader changes before its outcome is known. The earlier attempt may have taken effect, and other
/// clients may have acted since. A second deletion would then take the next stream of the name, and a second creation would
/// conflict with its own stream. So all attempts record the same time of creation or deletion, by which a later one recognises
/// their effect. Times are only compared for equality, so the clocks of the two leaders do not matter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// When the first attempt was made.
    pub first_at: Timestamp,
    /// Whether this is a later one.
    pub is_repeated: bool,
}

impl Attempt {
    /// Returns the time that an earlier attempt has recorded, if it has taken effect.
    pub(crate) fn earlier(self) -> Option<Timestamp> {
        self.is_repeated.then_some(self.first_at)
    }
}

/// A stream that a server brings along.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    pub account: String,
    pub config: StreamConfig,
    pub created: Timestamp,
    /// The names of all servers that had a replica under nats-server; empty if only this server has the stream.
    pub servers: Vec<String>,
    /// Its last sequence here. The group is bootstrapped where it is highest.
    pub last_sequence: u64,
    /// Whether the servers have compared their inventories, and this store is the best. The others then offer nothing.
    pub is_chosen: bool,
}

/// The result of a request that succeeded.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Done {
    /// The streams that were created, changed or deleted. A stream that an earlier [`Attempt`] has deleted is missing.
    pub streams: Vec<Arc<StreamRecord>>,
    /// The server that leads the stream, if one is known.
    pub responder: Option<ServerId>,
    /// False if everything was as requested already.
    pub is_changed: bool,
    /// The changes, for people.
    pub plan: Plan,
}

/// A report to the meta leader from the server that runs a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StreamReport {
    /// The members of the stream's group.
    CommittedMembership(CommittedMembership),
    /// The stream has begun to serve here, or has applied a newer configuration.
    Serving {
        /// [`StreamRecord::config_version`].
        config_version: u64,
    },
    /// The backup is in place.
    Restored,
    /// The store of a new or restored stream cannot be made.
    Failed(ApiError),
    /// The definitions of durable consumers by name, see [`StreamRecord::keeps_consumers`]; `None` for one that was deleted.
    Consumers(Vec<(String, Option<bytes::Bytes>)>),
}
