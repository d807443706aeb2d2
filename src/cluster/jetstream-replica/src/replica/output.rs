//! The effects and the status of a replica.

use clock::Timestamp;
use jetstream::{Stream, SubscriptionChange};
use raft_group::{CommittedMembership, GroupId, GroupStatus, HostEffect, ReadId, ServerId};
use store::{SnapshotOutcome, SnapshotWrite};

use crate::SyncStatus;
use crate::store_sync::{SyncDone, SyncWork};

/// An effect. The caller performs effects in order, and before it publishes the outputs of the `StreamContext`.
#[derive(Debug)]
pub enum ReplicaOutput {
    /// Something for the links or the log.
    Host(HostEffect),
    /// Run this on any thread, and pass the result to [`StreamReplica::handle_done`](super::StreamReplica::handle_done).
    Work(Work),
    /// The replica serves as the leader: subscribe to the stream's subjects.
    Leading,
    /// It no longer does. Changes in flight and reads get no outcome.
    Resigned {
        /// False if the leadership has ended because too many servers are offline.
        has_quorum: bool,
    },
    /// So many messages without a reply subject were in flight when it resigned, and the next leader lacks them.
    Dropped(usize),
    /// A mirror or source subscribes or unsubscribes.
    Subscription(SubscriptionChange),
    /// Report this to the meta group. It is repeated until the assignment shows it.
    CommittedMembership(CommittedMembership),
    /// The configuration of this version is committed. Each new leader reports it once more.
    Configured(u64),
    /// The stream includes everything that was acknowledged before this read was requested.
    ReadReady(ReadId),
    /// Call [`StreamReplica::maintain`](super::StreamReplica::maintain) in about a second.
    MaintenanceDue,
    /// The entries of erased or purged messages are compacted: have the files of the log rewritten.
    EraseLog(raft_group::Urgency),
    /// Publishers are now slowed down so that the replica on this server can catch up, or no longer.
    SlowingFor(Option<ServerId>),
    /// The stream continues without a group. The replica has ended.
    Standalone(Box<Stream>),
    /// The meta log has placed the stream elsewhere, and the files are deleted.
    Released,
    /// A local fault has ended the replica. Its files stay.
    Failed(String),
}

/// Work that waits for the disk.
#[derive(Debug)]
pub struct Work(pub(super) Job);

/// The result of [`Work`].
#[derive(Debug)]
pub struct WorkDone(pub(super) Done);

#[derive(Debug)]
pub(super) enum Job {
    /// A snapshot, and its number among those of the replica.
    Snapshot(u64, Box<SnapshotWrite>),
    Sync(Box<SyncWork>),
}

#[derive(Debug)]
pub(super) enum Done {
    Snapshot(u64, SnapshotOutcome),
    Sync(Box<SyncDone>),
}

impl Work {
    /// Whether it is a part of a transfer. These can keep threads busy for hours, and no client waits for them.
    pub fn is_transfer(&self) -> bool {
        matches!(self.0, Job::Sync(_))
    }

    /// Does the work. The replica continues meanwhile.
    pub fn run(self) -> WorkDone {
        WorkDone(match self.0 {
            Job::Snapshot(number, request) => Done::Snapshot(number, request.run()),
            Job::Sync(work) => Done::Sync(Box::new(work.run())),
        })
    }
}

/// When maintenance has more to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Maintenance {
    /// At once.
    More,
    /// At this time.
    At(Timestamp),
    /// After the next [`ReplicaOutput::MaintenanceDue`].
    Done,
}

/// The role of a replica towards clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplicaRole {
    /// It runs the stream.
    Leading,
    /// It applies the entries of a leader, or waits for one.
    Following {
        /// Whether it lags by less than a second, so that it responds to direct gets.
        is_current: bool,
    },
    /// It was deleted, stopped or placed elsewhere, or the stream continues without a group.
    Released,
    /// A local fault has ended it.
    Failed,
}

/// A replica as monitoring shows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaStatus {
    /// What it does for clients.
    pub role: ReplicaRole,
    /// The stream's current group.
    pub group: GroupId,
    /// That group as this replica knows it; `None` while it takes no part.
    pub raft: Option<GroupStatus>,
    /// Whether it is not a member yet, because it is new or was untrusted.
    pub is_joining: bool,
    /// The version of the applied configuration.
    pub config_version: Option<u64>,
    /// Its transfers, digests and damage.
    pub sync: SyncStatus,
    /// How much of its store it has read, while it is about to become the only replica.
    pub last_copy_check: Option<crate::Progress>,
    /// When this replica began to lead.
    pub leader_since: Option<Timestamp>,
    /// The fault that has ended it.
    pub failure: Option<String>,
}
