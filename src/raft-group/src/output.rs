//! What the caller does for a participant.

use bytes::Bytes;

use crate::assignment::Placed;
use crate::ids::{LogIndex, LogPoint, ReadId, ServerId};
use crate::log::{LogChange, LogRead, Mark};
use crate::membership::Member;
use crate::message::{Leadership, Message, Report};
use crate::soundness::Fact;

/// An effect. The caller performs effects in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send a message to the participant on another server.
    Send(ServerId, Message),
    /// Send a report to the arbiter on this or another server.
    Report(ServerId, Report),
    /// Queue a change for the [`RaftLog`](crate::RaftLog). Changes must reach it in this order.
    Log(LogChange),
    /// Read entries on a worker, then call [`handle_read`](crate::Participant::handle_read).
    Read(LogRead),
    /// Apply an entry to the store. On a serving leader, this is also the time to acknowledge it.
    Apply(LogPoint, Bytes),
    /// The store now includes everything that was acknowledged before this read was requested.
    ReadReady(ReadId),
    /// This replica begins or ceases to serve clients. When it ceases, its proposals and reads get no outcome.
    Serving(bool),
    /// Tell all other servers, with [`Leaders`](crate::Leaders).
    Announce(Leadership),
    /// Propose this to the meta log. It is repeated until the assignment shows it.
    Placed(Placed),
    /// Transfer a mark and its data to a member, then call
    /// [`handle_mark_sent`](crate::RaftGroup::handle_mark_sent), also after a failure.
    SendMark {
        /// The receiver, which calls [`handle_mark_fetched`](crate::RaftGroup::handle_mark_fetched).
        to: Member,
        /// If the latest mark is before this index, a new one is made first.
        index_min: LogIndex,
    },
    /// Replace the store by the fetched mark, **durably, before the next output**. Abandon any mark in the making.
    InstallMark(Mark),
    /// Make this mark of the store as it is now, then call
    /// [`handle_mark_durable`](crate::Participant::handle_mark_durable). A new group begins from it.
    MakeMark(Mark),
    /// Pass this to [`Soundness::record`](crate::Soundness::record), **before the next output**.
    Record(Fact),
    /// Delete the store and its mark, durably: the meta log has placed the stream elsewhere.
    Delete,
    /// Move the store and its mark out of the way, durably, and continue with an empty one. They may have entries that a
    /// rescue of the meta group has lost.
    SetAside,
}
