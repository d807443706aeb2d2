//! The messages between servers. `wire.rs` has the bytes.

use bytes::Bytes;

use crate::greeting::Hello;
use crate::ids::{GroupId, Incarnation, LogIndex, LogPoint, PeerId, StreamId, Term};
use crate::log::{Entry, RaftSnapshot};
use crate::membership::Membership;

/// One part of a frame. A connection delivers items in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Item {
    /// For [`Liveness`](crate::Liveness) and [`LogTrust`](crate::LogTrust). It precedes the messages of groups.
    ServerHeartbeat(ServerHeartbeat),
    /// For all local peers, or those that it names.
    Leaders(Leaders),
    /// For the [`LocalPeer`](crate::LocalPeer) of a stream.
    Message(StreamId, Message),
    /// For the [`QuorumRecovery`](crate::QuorumRecovery) of a stream.
    Report(StreamId, Report),
    /// Who the sender is. It begins a connection, and is repeated when it changes.
    Hello(Box<Hello>),
    /// Bytes for the owner of a stream's local peer, or without a stream for the server.
    Control(Option<StreamId>, Bytes),
}

/// The heartbeat of a server, on behalf of all its groups.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerHeartbeat {
    pub incarnation: Incarnation,
    /// The synced position of the sender's log.
    pub synced_position: u64,
    /// The last synced position that the sender has heard from an earlier incarnation of the receiver.
    pub remembered: Option<(Incarnation, u64)>,
    /// The caller's server stats, such as clock, free space and usage.
    pub stats: Bytes,
}

/// The start or the end of a server's leadership of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leadership {
    pub stream: StreamId,
    pub group: GroupId,
    pub term: Term,
    /// False if the leadership has ended.
    pub leads: bool,
}

/// The groups that the sender leads: all of them when a connection begins, then each change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leaders {
    /// Whether the sender leads no other groups.
    pub is_complete: bool,
    /// The groups, ordered by stream.
    pub groups: Vec<Leadership>,
}

impl Leaders {
    /// Returns the streams whose local peers get this announcement; `None` if all do, because it ends the claims that it omits.
    pub fn recipients(&self) -> Option<impl Iterator<Item = StreamId>> {
        (!self.is_complete).then(|| self.groups.iter().map(|leadership| leadership.stream))
    }

    /// Whether the sender does not lead `group` in `term`, according to this list.
    pub(crate) fn denies(&self, stream: StreamId, group: GroupId, term: Term) -> bool {
        match self.groups.binary_search_by_key(&stream, |entry| entry.stream).map(|at| self.groups[at]) {
            Ok(entry) if entry.group == group => !entry.leads && entry.term >= term,
            Ok(_) | Err(_) => self.is_complete,
        }
    }
}

/// A message for the replica of a stream on another server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// A message between two peers.
    Raft(RaftMessage),
    /// `peer` looks for the leader, which sends it a heartbeat or adds it. No other peer on its server is left.
    Join {
        group: GroupId,
        /// The sender.
        peer: PeerId,
    },
    /// The receiver of an append or heartbeat no longer exists. From a leader that names itself: the receiver is not a member.
    Absent {
        group: GroupId,
        /// The peer that does not exist.
        peer: PeerId,
    },
    /// The quorum recovery requests a [`Report`].
    Query {
        /// The current group.
        group: GroupId,
        /// Returned in the report.
        round: u64,
        /// Whether the server first closes the group.
        closes: bool,
    },
}

impl Message {
    /// Whether a congested link may drop the message. The caller then reports
    /// [`ServerChange::Congested`](crate::ServerChange::Congested).
    pub fn is_droppable(&self) -> bool {
        matches!(self, Self::Raft(RaftMessage { body: Body::Append { .. }, .. }))
    }
}

/// A message of the Raft protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RaftMessage {
    pub group: GroupId,
    pub from: PeerId,
    pub to: PeerId,
    /// The sender's term; for a pre-vote, the term that it would begin.
    pub term: Term,
    /// The rest.
    pub body: Body,
}

/// The kinds of Raft messages. Proposals and reads are never forwarded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Body {
    /// Entries from the leader.
    Append {
        /// The entry before them.
        previous: LogPoint,
        commit: LogIndex,
        /// The entries, without a gap.
        entries: Vec<Entry>,
    },
    /// The follower has the leader's log up to `index`.
    Appended {
        /// The last entry that matches.
        index: LogIndex,
        /// The follower's commit index.
        commit: LogIndex,
    },
    /// The follower does not have the entry before an append.
    Rejected {
        /// The index of that entry.
        index: LogIndex,
        /// The last entry that may match.
        hint: LogPoint,
        /// The follower's commit index.
        commit: LogIndex,
        /// Whether the follower has an older store, which only a snapshot may replace.
        needs_snapshot: bool,
    },
    /// A heartbeat from the leader.
    Heartbeat {
        /// The commit index, as far as the follower has acknowledged entries. The highest possible index means that the
        /// follower has another history.
        commit: LogIndex,
        /// The read that the response confirms, or 0.
        read: u64,
    },
    HeartbeatResponse {
        /// The follower's commit index.
        commit: LogIndex,
        /// As in the heartbeat.
        read: u64,
    },
    VoteRequest {
        /// Whether it only asks whether it would get the vote.
        is_pre_vote: bool,
        /// Whether the leader has asked the candidate to take over.
        is_transfer: bool,
        /// The candidate's last entry.
        last: LogPoint,
        /// The candidate's last committed entry.
        commit: LogPoint,
    },
    /// The response to a request for a vote.
    Vote {
        /// As in the request.
        is_pre_vote: bool,
        /// Whether the candidate gets the vote.
        is_granted: bool,
        /// If not, the voter's last committed entry.
        commit: LogPoint,
    },
    /// The follower installs the snapshot whose data it has fetched.
    Install(RaftSnapshot),
    /// The follower takes over the leadership.
    TimeoutNow,
}

/// A server's response to a query of the quorum recovery.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// As in the query.
    pub round: u64,
    pub incarnation: Incarnation,
    /// Whether it has closed the group.
    pub is_closed: bool,
    /// Whether it leads the group, or is about to bootstrap it.
    pub leads: bool,
    /// The peer as which it takes part in the group.
    pub peer: Option<PeerId>,
    /// The log from which it could bootstrap a group.
    pub log: Option<LogSummary>,
}

/// How far the log of a server reaches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogSummary {
    /// The group of the log; 0 for a store without snapshot and log.
    pub group: GroupId,
    /// The last entry before any gap.
    pub end: LogPoint,
    /// Whether the log holds all that its server has ever acknowledged for the stream.
    pub is_trusted: bool,
    /// The applied membership, and all that follow in the log.
    pub memberships: Vec<Membership>,
}
