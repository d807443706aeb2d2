//! The effects of a local peer.

use bytes::Bytes;

use crate::assignment::CommittedMembership;
use crate::ids::{LogIndex, LogPoint, ReadId, ServerId};
use crate::log::{LogChange, LogRead, RaftSnapshot};
use crate::log_trust::TrustRecord;
use crate::membership::Member;
use crate::message::{Leadership, Message, Report};

/// An effect. The caller performs effects in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send a message to the local peer on another server.
    Send(ServerId, Message),
    /// Send a report to the quorum recovery on this or another server.
    Report(ServerId, Report),
    /// Queue a change for the [`RaftLog`](crate::RaftLog). Changes must reach it in this order.
    Log(LogChange),
    /// Read entries on a worker, then call [`handle_read`](crate::LocalPeer::handle_read).
    Read(LogRead),
    /// Apply an entry to the store. On a serving leader, this is also the time to acknowledge it.
    Apply(LogPoint, Bytes),
    /// The store now includes everything that was acknowledged before this read was requested.
    ReadReady(ReadId),
    /// This replica begins or ceases to serve clients. When it ceases, its proposals and reads get no outcome.
    Serving(bool),
    /// Notify all other servers, with [`Leaders`](crate::Leaders).
    Announce(Leadership),
    /// Propose this to the meta log. It is repeated until the assignment shows it.
    CommittedMembership(CommittedMembership),
    /// Transfer a snapshot and its data to a member, then call
    /// [`handle_snapshot_sent`](crate::RaftGroup::handle_snapshot_sent), also after a failure.
    SendSnapshot {
        /// The receiver, which calls [`handle_snapshot_fetched`](crate::RaftGroup::handle_snapshot_fetched).
        to: Member,
        /// If the latest snapshot is before this index, a new one is made first.
        index_min: LogIndex,
    },
    /// Replace the store by the fetched snapshot, **durably, before the next output**. Abandon any snapshot in the
    /// making.
    ///
    /// The next output resets the log to the snapshot. A crash in the other order would leave an old store, and a log
    /// without the entries that lead from it to the snapshot.
    InstallSnapshot(RaftSnapshot),
    /// Make this snapshot of the store as it is now, then call
    /// [`handle_snapshot_durable`](crate::LocalPeer::handle_snapshot_durable). A new group is bootstrapped from it.
    TakeSnapshot(RaftSnapshot),
    /// Pass this to [`LogTrust::record`](crate::LogTrust::record), **before the next output**.
    Record(TrustRecord),
    /// Delete the store and its snapshot, durably: the meta log has placed the stream elsewhere.
    Delete,
    /// Move the store and its snapshot out of the way, durably, and continue with an empty one. They may have entries that
    /// the group lacks, after a rescue of the meta group or a restore from old images. Abandon any snapshot in the making.
    SetAside,
}
