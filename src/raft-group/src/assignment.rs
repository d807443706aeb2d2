//! What the meta log says about a stream.

use std::ops::Range;

use crate::bugs::Bug;
use crate::ids::{Boot, GroupId, ServerId, StreamId};
use crate::log::LogState;
use crate::membership::Membership;

/// The server that begins a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Founder {
    /// The server.
    pub server: ServerId,
    /// The run in which it may begin. A later run cannot know whether the group has already begun.
    pub boot: Boot,
}

/// A leader's report of a membership that a quorum knows durably.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placed {
    /// The group.
    pub group: GroupId,
    /// Its members. It is never a joint state.
    pub membership: Membership,
}

/// Where a stream is and where it should be. A server never passes an older one after a newer one, not even after a
/// restart, except after [`Assignment::rescue`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    /// The stream.
    pub stream: StreamId,
    /// Its current group.
    pub group: GroupId,
    /// Who begins that group.
    pub founder: Founder,
    /// Increases whenever `voters`, `learners` or `evicted` change.
    pub version: u64,
    /// The servers that should vote.
    pub voters: Vec<ServerId>,
    /// The servers that should receive the log without a vote.
    pub learners: Vec<ServerId>,
    /// Servers whose voters leave without waiting for a successor: they were removed by name or are gone for long.
    pub evicted: Vec<ServerId>,
    /// All servers that were assigned since the replicas were last complete, and were not released. The [`Arbiter`](crate::Arbiter) asks them.
    pub holders: Vec<ServerId>,
    /// The last report, possibly of an earlier group. A group serves only once it is placed.
    pub placed: Option<Placed>,
    /// The groups whose history a rescue of the meta group may have lost; `None` without a rescue.
    pub forgotten: Option<Range<GroupId>>,
}

impl Assignment {
    /// Returns the assignment of a new stream.
    #[must_use]
    pub fn new(stream: StreamId, group: GroupId, founder: Founder, voters: Vec<ServerId>) -> Self {
        let (holders, learners, evicted) = (voters.clone(), vec![], vec![]);
        Self { stream, group, founder, version: 0, voters, learners, evicted, holders, placed: None, forgotten: None }
    }

    /// Notes that this assignment may be outdated, and that groups are numbered from `next` on.
    ///
    /// `version` is above any that was lost, so no earlier report is evidence for a deletion.
    pub fn rescue(&mut self, version: u64, next: GroupId) {
        let start = self.forgotten.as_ref().map_or(self.group, |earlier| earlier.start.min(self.group));
        (self.version, self.forgotten) = (version, Some(start..next));
    }

    /// Whether the current group continues the history of `group`, so that it may delete or replace its replicas.
    ///
    /// Group 0 stands for a store without a mark. After a rescue, it may have run alone with the newest messages.
    #[must_use]
    pub fn supersedes(&self, group: GroupId) -> bool {
        self.forgotten.as_ref().is_none_or(|forgotten| {
            group == self.group || (group != GroupId::default() && group < self.group && !forgotten.contains(&group))
        })
    }

    /// Whether a log shows that the current group [supersedes](Self::supersedes) the store beside it.
    #[must_use]
    pub fn supersedes_log(&self, log: &LogState) -> bool {
        self.forgotten.is_none() || (log.last > 0 && self.supersedes(log.identity.group))
    }

    /// Changes the desired replicas.
    pub fn reassign(&mut self, voters: Vec<ServerId>, learners: Vec<ServerId>) {
        for server in voters.iter().chain(&learners) {
            if !self.holders.contains(server) {
                self.holders.push(*server);
            }
        }
        self.evicted.retain(|server| !voters.contains(server) && !learners.contains(server));
        (self.voters, self.learners) = (voters, learners);
        self.version += 1;
    }

    /// Puts a server in the place of one whose disk is lost for good.
    pub fn replace_server(&mut self, lost: ServerId, new: ServerId) {
        let replaced =
            |list: &[ServerId]| list.iter().map(|&server| if server == lost { new } else { server }).collect();
        self.holders.retain(|server| *server != lost);
        self.evicted.push(lost);
        self.reassign(replaced(&self.voters), replaced(&self.learners));
    }

    /// Applies a leader's report, unless it is of another group or older than the last one. Returns whether it did.
    pub fn apply_placed(&mut self, placed: Placed) -> bool {
        let is_old = self.placed_membership().is_some_and(|last| last.index >= placed.membership.index);
        if placed.group != self.group || is_old {
            return false;
        }
        // The group has had a leader since the rescue, so its own log has all its history.
        if let Some(forgotten) = self.forgotten.as_mut().filter(|forgotten| forgotten.start == placed.group)
            && placed.membership.version == self.version
        {
            forgotten.start = GroupId(placed.group.0.saturating_add(1));
        }
        self.placed = Some(placed);
        // These servers delete their replicas and no longer respond, so the arbiter must not wait for them.
        self.holders = self.holders.iter().copied().filter(|server| !self.releases(*server)).collect();
        if self.is_complete() {
            self.holders = self.voters.iter().chain(&self.learners).copied().collect();
            self.evicted.clear();
        }
        true
    }

    /// Replaces the group, as the [`Arbiter`](crate::Arbiter) decided. Returns whether it did.
    ///
    /// A decision counts only for the assignment that the arbiter has `judged`: a group that was placed meanwhile may
    /// have acknowledged entries on servers that the arbiter did not wait for.
    pub fn begin_again(&mut self, judged: &Self, group: GroupId, founder: Founder) -> bool {
        let is_valid = self == judged && group > self.group;
        if is_valid {
            (self.group, self.founder) = (group, founder);
        }
        is_valid
    }

    /// Whether the placed voters are exactly the desired ones, and no other server is a member.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.placed_membership().is_some_and(|placed| {
            let voters = || placed.members.iter().filter(|member| member.role.is_new_voter());
            placed.version == self.version
                && placed.members.iter().all(|member| self.wants(member.server))
                && voters().count() == self.voters.len()
                && self.voters.iter().all(|server| voters().any(|member| member.server == *server))
        })
    }

    /// Whether `server` should have a replica.
    #[must_use]
    pub fn wants(&self, server: ServerId) -> bool {
        self.voters.contains(&server) || self.learners.contains(&server)
    }

    /// Returns the last reported membership of the current group.
    #[must_use]
    pub fn placed_membership(&self) -> Option<&Membership> {
        self.placed.as_ref().filter(|placed| placed.group == self.group).map(|placed| &placed.membership)
    }

    /// Whether this is the evidence on which `server` deletes its replica, if the group [supersedes](Self::supersedes) that.
    #[must_use]
    pub fn releases(&self, server: ServerId) -> bool {
        !self.wants(server)
            && self.placed_membership().is_some_and(|placed| {
                Bug::DeletesBeforePlaced.is_on()
                    || placed.version == self.version && placed.members.iter().all(|member| member.server != server)
            })
    }
}
