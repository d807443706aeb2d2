//! The assignment of a stream in the cluster metadata: its Raft group, and the servers that should have replicas.

use std::ops::Range;

use crate::bugs::Bug;
use crate::ids::{GroupId, Incarnation, ServerId, StreamId};
use crate::log::LogState;
use crate::membership::Membership;

/// The server that bootstraps a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BootstrapServer {
    pub server: ServerId,
    /// The only incarnation that may bootstrap the group.
    ///
    /// After a restart, the server may have lost the log that shows that it has bootstrapped the group already. Doing
    /// it twice would create two histories under one group ID, so the meta leader must name a new group instead.
    pub incarnation: Incarnation,
}

/// A leader's report of a membership that a quorum knows durably.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommittedMembership {
    pub group: GroupId,
    /// Its members. It is never a joint state.
    pub membership: Membership,
}

/// Where a stream is and where it should be. A server never passes an older one after a newer one, not even after a
/// restart, except after [`Assignment::rescue`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    pub stream: StreamId,
    /// Its current group.
    pub group: GroupId,
    /// The server that bootstraps that group.
    pub bootstrap_server: BootstrapServer,
    /// Increases whenever `voters`, `learners` or `evicted` change.
    pub version: u64,
    /// The servers that should vote.
    pub voters: Vec<ServerId>,
    /// The servers that should receive the log without a vote.
    pub learners: Vec<ServerId>,
    /// Servers whose voters leave without waiting for a successor: they were removed by name or are offline for long.
    pub evicted: Vec<ServerId>,
    /// All servers that were assigned since the replicas were last complete, and were not released. The [`QuorumRecovery`](crate::QuorumRecovery) asks them.
    pub servers_with_data: Vec<ServerId>,
    /// The last reported membership, possibly of an earlier group.
    ///
    /// A group serves only once one of its memberships is recorded here. Quorum recovery decides from this record which
    /// servers it must wait for, so it could miss entries that were acknowledged earlier.
    pub reported: Option<CommittedMembership>,
    /// The groups whose history a rescue of the meta group may have lost; `None` without a rescue.
    pub forgotten: Option<Range<GroupId>>,
}

impl Assignment {
    /// Returns the assignment of a new stream.
    pub fn new(stream: StreamId, group: GroupId, bootstrap_server: BootstrapServer, voters: Vec<ServerId>) -> Self {
        let servers_with_data = voters.clone();
        let learners = vec![];
        let evicted = vec![];
        Self {
            stream,
            group,
            bootstrap_server,
            version: 0,
            voters,
            learners,
            evicted,
            servers_with_data,
            reported: None,
            forgotten: None,
        }
    }

    /// Records that this assignment may be outdated, and that groups are numbered from `next` on.
    ///
    /// `version` is above any that was lost, so no earlier report is evidence for a deletion.
    pub fn rescue(&mut self, version: u64, next: GroupId) {
        let start = self.forgotten.as_ref().map_or(self.group, |earlier| earlier.start.min(self.group));
        self.version = version;
        self.forgotten = Some(start..next);
    }

    /// Whether the current group continues the history of `group`, so that it may delete or replace its replicas.
    ///
    /// Group 0 stands for a store without a snapshot. After a rescue, it may have run alone with the newest messages.
    pub fn supersedes(&self, group: GroupId) -> bool {
        self.forgotten.as_ref().is_none_or(|forgotten| {
            group == self.group || (group != GroupId::default() && group < self.group && !forgotten.contains(&group))
        })
    }

    /// Whether a log shows that the current group [supersedes](Self::supersedes) the store beside it.
    pub fn supersedes_log(&self, log: &LogState) -> bool {
        self.forgotten.is_none() || (log.last > 0 && self.supersedes(log.identity.group))
    }

    /// Changes the desired replicas.
    pub fn reassign(&mut self, voters: Vec<ServerId>, learners: Vec<ServerId>) {
        for server in voters.iter().chain(&learners) {
            if !self.servers_with_data.contains(server) {
                self.servers_with_data.push(*server);
            }
        }
        self.evicted.retain(|server| !voters.contains(server) && !learners.contains(server));
        self.voters = voters;
        self.learners = learners;
        self.version += 1;
    }

    /// Puts a server in the place of one whose disk is lost for good.
    pub fn replace_server(&mut self, lost: ServerId, new: ServerId) {
        let replaced =
            |list: &[ServerId]| list.iter().map(|&server| if server == lost { new } else { server }).collect();
        self.servers_with_data.retain(|server| *server != lost);
        self.evicted.push(lost);
        self.reassign(replaced(&self.voters), replaced(&self.learners));
    }

    /// Applies a leader's report, unless it is of another group or older than the last one. Returns whether it did.
    pub fn apply_reported(&mut self, reported: CommittedMembership) -> bool {
        let is_old = self.reported_membership().is_some_and(|last| last.index >= reported.membership.index);
        if reported.group != self.group || is_old {
            return false;
        }
        // The group has had a leader since the rescue, so its own log has all its history.
        if let Some(forgotten) = self.forgotten.as_mut().filter(|forgotten| forgotten.start == reported.group)
            && reported.membership.version == self.version
        {
            forgotten.start = GroupId(reported.group.0.saturating_add(1));
        }
        self.reported = Some(reported);
        // These servers delete their replicas and no longer respond, so the quorum recovery must not wait for them.
        self.servers_with_data =
            self.servers_with_data.iter().copied().filter(|server| !self.releases(*server)).collect();
        if self.is_complete() {
            self.servers_with_data = self.voters.iter().chain(&self.learners).copied().collect();
            self.evicted.clear();
        }
        true
    }

    /// Replaces the group, as the [`QuorumRecovery`](crate::QuorumRecovery) decided. Returns whether it did.
    ///
    /// The decision counts only if the assignment still equals `decided_on`. A group that has reported a membership
    /// meanwhile may have acknowledged entries on servers that the recovery did not wait for, and the new group would
    /// lack them.
    pub fn rebootstrap(&mut self, decided_on: &Self, group: GroupId, bootstrap_server: BootstrapServer) -> bool {
        let is_valid = self == decided_on && group > self.group;
        if is_valid {
            self.group = group;
            self.bootstrap_server = bootstrap_server;
        }
        is_valid
    }

    /// Whether the reported voters are exactly the desired ones, and no other server is a member.
    pub fn is_complete(&self) -> bool {
        self.reported_membership().is_some_and(|reported| {
            let voters = || reported.members.iter().filter(|member| member.role.is_new_voter());
            reported.version == self.version
                && reported.members.iter().all(|member| self.wants(member.server))
                && voters().count() == self.voters.len()
                && self.voters.iter().all(|server| voters().any(|member| member.server == *server))
        })
    }

    /// Whether `server` should have a replica.
    pub fn wants(&self, server: ServerId) -> bool {
        self.voters.contains(&server) || self.learners.contains(&server)
    }

    /// Returns the last reported membership of the current group.
    pub fn reported_membership(&self) -> Option<&Membership> {
        self.reported.as_ref().filter(|reported| reported.group == self.group).map(|reported| &reported.membership)
    }

    /// Whether `server` may delete its replica, provided that the group [supersedes](Self::supersedes) it.
    ///
    /// It is not enough that the assignment no longer wants the server: until the membership change is committed, the
    /// group may need its vote, or its copy of an entry. The leader must have reported a membership without the server,
    /// for this version of the assignment.
    pub fn releases(&self, server: ServerId) -> bool {
        !self.wants(server)
            && self.reported_membership().is_some_and(|reported| {
                Bug::DeletesBeforeReport.is_on()
                    || reported.version == self.version && reported.members.iter().all(|member| member.server != server)
            })
    }
}
