//! The invariants. They check outputs and disks, and know nothing of the state inside a local peer.

use std::collections::{BTreeMap, BTreeSet};

use super::world::{Storage, World};
use crate::{
    Assignment, Body, DataLossCause, GroupId, LogChange, LogIndex, LogPoint, Member, Message, Output, PeerId,
    RaftMessage, ServerId, Term, TrustRecord,
};

/// A leadership. Later ones are greater.
type Epoch = (GroupId, Term);

#[derive(Default)]
pub(super) struct Oracle {
    /// The one history that clients have seen.
    pub(super) acknowledged: Vec<u64>,
    /// Peers whose logs have lost something.
    pub(super) untrusted: BTreeSet<PeerId>,
    /// Logs that were to be removed. A power failure can bring one back after its snapshot was deleted.
    pub(super) removed: BTreeSet<PeerId>,
    /// The last group that each server has reported as closed.
    pub(super) closed: BTreeMap<ServerId, GroupId>,
    /// All such reports, also those that an old image has made a server forget.
    ever_closed: BTreeSet<(ServerId, GroupId)>,
    leaders: BTreeMap<Epoch, usize>,
    votes: BTreeMap<(PeerId, Term), PeerId>,
    /// Term, length and last value after each entry.
    applied: BTreeMap<(GroupId, LogIndex), (Term, usize, u64)>,
    /// The length of the history when each leader began to serve, and at its last acknowledgement.
    served: BTreeMap<Epoch, (usize, usize)>,
}

impl Oracle {
    /// Notes what the stream had acknowledged while it had one replica.
    pub(super) fn inherit(&mut self, values: &[u64]) {
        self.acknowledged = values.to_vec();
        self.served.insert(Epoch::default(), (values.len(), values.len()));
    }

    pub(super) fn check_applied(&mut self, group: GroupId, point: LogPoint, values: &[u64]) {
        let digest = (point.term, values.len(), values.iter().fold(0, |hash: u64, value| hash.rotate_left(7) ^ value));
        assert_eq!(*self.applied.entry((group, point.index)).or_insert(digest), digest, "replicas differ at {point:?}");
    }

    pub(super) fn acknowledge(&mut self, epoch: Epoch, values: &[u64]) {
        let common = values.len().min(self.acknowledged.len());
        assert!(values[..common] == self.acknowledged[..common], "two histories are acknowledged");
        self.acknowledged.extend(&values[common..]);
        self.served.get_mut(&epoch).expect("only a serving leader acknowledges").1 = values.len();
        for (later, (found, _)) in self.served.range(epoch..).skip(1) {
            assert!(*found >= values.len(), "{epoch:?} acknowledges what {later:?} lacks");
        }
    }

    fn check_serving(&mut self, epoch: Epoch, values: &[u64]) {
        let due = self.served.range(..epoch).map(|(_, (_, acknowledged))| *acknowledged).max().unwrap_or(0);
        assert!(values.starts_with(&self.acknowledged[..due]), "{epoch:?} serves without all acknowledged messages");
        self.served.insert(epoch, (values.len(), 0));
    }

    pub(super) fn check_bootstrap(&self, decided_on: &Assignment, bootstrap_server: ServerId) {
        assert!(
            self.ever_closed.contains(&(bootstrap_server, decided_on.group)),
            "the old group is still open on the founder"
        );
    }
}

impl World {
    pub(super) fn check_output(&mut self, slot: usize, output: &Output) {
        let (server, assignment) = (&self.servers[slot], self.assignment());
        match output {
            Output::Send(_, Message::Raft(message)) => self.check_message(slot, message),
            Output::Report(_, report) if report.is_closed => {
                let group = server.process.as_ref().expect("the server runs").queried;
                let closed = self.oracle.closed.entry(server.id).or_default();
                *closed = group.max(*closed);
                self.oracle.ever_closed.insert((server.id, group));
            }
            Output::Announce(it) if it.leads => {
                let leader = *self.oracle.leaders.entry((it.group, it.term)).or_insert(slot);
                assert_eq!(leader, slot, "two leaders in a term");
                self.count("election");
            }
            Output::Serving(true) => {
                let it = server.group().and_then(|group| group.leadership()).expect("only a leader serves");
                let is_reported = assignment.reported.as_ref().is_some_and(|reported| reported.group >= it.group);
                assert!(is_reported, "a group serves before it is placed");
                self.oracle
                    .check_serving((it.group, it.term), &server.process.as_ref().expect("the server runs").values);
            }
            Output::CommittedMembership(reported)
                if self.profile.storage == Storage::Synced && reported.membership.index > 0 =>
            {
                let knows = |member: &Member| {
                    let state =
                        self.slot_of(member.server).and_then(|it| self.servers[it].files.log.synced_state(member.peer));
                    // A log that was lost or removed since may have known it.
                    self.oracle.untrusted.contains(&member.peer)
                        || state.is_none_or(|it| it.commit >= reported.membership.index)
                };
                assert!(reported.membership.has_quorum(knows), "members are placed that no quorum knows durably");
            }
            Output::Record(TrustRecord::Untrusted(peer, cause)) => {
                let has_cause = self.oracle.untrusted.contains(peer)
                    || self.oracle.removed.contains(peer)
                    || *cause == DataLossCause::StateDiffers;
                assert!(has_cause, "doubt without a cause: {cause}");
            }
            Output::Log(LogChange::Remove(peer)) => _ = self.oracle.removed.insert(*peer),
            Output::Delete => {
                // The server may act on an older assignment, but some group must have reported members without it.
                assert!(self.released.contains(&server.id), "a replica is deleted without evidence");
            }
            Output::Send(..)
            | Output::Report(..)
            | Output::Log(_)
            | Output::Read(_)
            | Output::Apply(..)
            | Output::ReadReady(_)
            | Output::Serving(_)
            | Output::Announce(_)
            | Output::CommittedMembership(_)
            | Output::SendSnapshot { .. }
            | Output::InstallSnapshot(_)
            | Output::SetAside
            | Output::TakeSnapshot(_)
            | Output::Record(_) => {}
        }
    }

    fn check_message(&mut self, slot: usize, message: &RaftMessage) {
        let (server, RaftMessage { group, from, to, term, body }) = (&self.servers[slot], message);
        assert!(!self.oracle.untrusted.contains(from), "a peer takes part that should be in doubt");
        assert!(
            self.oracle.closed.get(&server.id).is_none_or(|closed| closed < group),
            "a server takes part in a group that it has closed"
        );
        let synced = || server.files.log.synced_state(*from);
        let candidate = match body {
            Body::Vote { is_pre_vote: false, is_granted: true, .. } => *to,
            Body::VoteRequest { is_pre_vote: false, .. } | Body::Append { .. } => *from,
            Body::Appended { index, .. } if self.profile.storage != Storage::Lazy && *index > 0 => {
                let is_snapshotted = server
                    .files
                    .snapshot
                    .as_ref()
                    .is_some_and(|(it, _)| it.group == *group && it.point.index >= *index);
                let is_synced = synced().is_some_and(|state| state.term > *term || state.last >= *index);
                return assert!(is_synced || is_snapshotted, "an acknowledgement before its sync");
            }
            Body::Vote { .. }
            | Body::VoteRequest { .. }
            | Body::Appended { .. }
            | Body::Rejected { .. }
            | Body::Heartbeat { .. }
            | Body::HeartbeatResponse { .. }
            | Body::Install(_)
            | Body::TimeoutNow => return,
        };
        assert!(
            synced().is_some_and(|it| it.term > *term || (it.term, it.vote) == (*term, Some(candidate))),
            "a vote before its sync"
        );
        assert_eq!(*self.oracle.votes.entry((*from, *term)).or_insert(candidate), candidate, "two votes in a term");
    }
}
