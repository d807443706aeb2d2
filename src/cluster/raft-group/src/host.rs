//! The interface between a server and the owners of its local peers.
//!
//! The replica of a stream and that of the meta group both take [`HostInput`]s and return [`HostEffect`]s, so one piece
//! of code connects all of them with links and log.

use std::sync::Arc;

use bytes::Bytes;

use crate::error::Result;
use crate::ids::{PeerId, ServerId};
use crate::liveness::ServerChange;
use crate::log::{Entry, LogChange, LogRead};
use crate::log_trust::TrustRecord;
use crate::message::{Leaders, Leadership, Message, Report};

/// One of the two connections between two servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lane {
    /// Server heartbeats, entries, votes and other small messages.
    Log,
    /// Snapshots and blocks.
    Bulk,
}

/// An input from the server to the owner of a local peer.
#[derive(Debug)]
pub enum HostInput {
    /// A message from the local peer on another server, or a query of the quorum recovery.
    Message(ServerId, Message),
    /// What the owner on another server has sent as [`HostEffect::Control`].
    Control(ServerId, Bytes),
    /// The groups that another server leads.
    Leaders(ServerId, Arc<Leaders>),
    /// An event about another server.
    Server(ServerChange),
    /// The writes of this peer up to this number are complete.
    Written(PeerId, u64),
    /// The result of [`HostEffect::Read`].
    Read(LogRead, Result<Vec<Entry>>),
    /// The log needs the space of this local peer's entries, so a snapshot is due.
    SnapshotWanted,
    /// The same, but a leader keeps the entries that members still need.
    SnapshotSuggested,
    /// The log has failed. The local peer takes no part until the server starts again.
    LogFailed,
    /// The disk was restored from an image; see
    /// [`handle_earlier_logs_untrusted`](crate::LocalPeer::handle_earlier_logs_untrusted).
    EarlierLogsUntrusted,
    /// This server drains, or its disk or clock is bad. A leader hands over to a server that does not [avoid
    /// leadership](crate::Liveness::avoids_leadership), if there is one.
    StepDown,
}

/// An effect that the server performs for the owner of a local peer. Effects must keep their order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostEffect {
    /// Send a message to the local peer on another server.
    Send(ServerId, Message),
    /// Send bytes to the owner on another server. They keep their order within a lane, and are lost if its connection ends.
    Control(ServerId, Lane, Bytes),
    /// Send a report to the quorum recovery on this or another server.
    Report(ServerId, Report),
    /// Queue a change for the log.
    Log(LogChange),
    /// Read entries on a worker.
    Read(LogRead),
    /// Notify all other servers of a leadership.
    Announce(Leadership),
    /// Record this durably, **before the next effect**.
    ///
    /// The next effect may be a report that relies on the record. If a restart could undo the closing of a group, the
    /// old and the new group could both acknowledge entries.
    Record(TrustRecord),
}
