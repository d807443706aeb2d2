//! Decides the next membership on the way to the desired replicas.
//!
//! New members become learners. When they have caught up, one joint change adds and removes all voters. An explicit
//! entry leaves the joint state, because the raft crate's `auto_leave` is lost when the leader changes.

use crate::assignment::Assignment;
use crate::ids::PeerId;
use crate::membership::{MEMBERS_MAX, Member, Membership, Role};

/// Returns the next step, or `None` if the group is where it should be or must wait.
///
/// `joiners` have asked to join. `ended` are members that their servers no longer run.
pub(super) fn next_membership(
    current: &Membership,
    assignment: &Assignment,
    joiners: &[Member],
    ended: &[PeerId],
    is_reachable: impl Fn(&Member) -> bool,
    is_caught_up: impl Fn(&Member) -> bool,
) -> Option<Membership> {
    let next = |version, members| Some(Membership { index: 0, version, members });
    if current.is_joint() {
        let staying = current.members.iter().filter(|member| member.role != Role::Outgoing);
        let settled =
            |it: &Member| Member { role: if it.role == Role::Incoming { Role::Voter } else { it.role }, ..*it };
        return next(current.version, staying.map(settled).collect());
    }
    // This server has not yet read what an earlier leader knew.
    if assignment.version < current.version {
        return None;
    }

    let joiners = || joiners.iter().filter(|it| assignment.wants(it.server) && current.member(it.peer).is_none());
    // A request to join can arrive after its server has started a newer peer, which may already vote. No further request would
    // replace the learner that it adds, and the server would look for ever as if it were still replacing its voter.
    let is_outdated = |learner: &Member| {
        ended.contains(&learner.peer)
            && current.members.iter().any(|it| it.server == learner.server && it.peer != learner.peer)
    };
    let is_replaced = |learner: &Member| joiners().any(|it| it.server == learner.server) || is_outdated(learner);
    let stays =
        |member: &&Member| member.role != Role::Learner || (assignment.wants(member.server) && !is_replaced(member));
    let members: Vec<_> = current.members.iter().filter(stays).chain(joiners()).take(MEMBERS_MAX).copied().collect();
    if members != current.members || assignment.version > current.version {
        return next(assignment.version, members);
    }

    let is_candidate =
        |it: &Member| it.role == Role::Learner && assignment.voters.contains(&it.server) && is_reachable(it);
    if members.iter().any(|member| is_candidate(member) && !is_caught_up(member)) {
        return None;
    }
    let has_successor = |server| members.iter().any(|member| member.server == server && is_candidate(member));
    let has_voter = |server| members.iter().any(|member| member.server == server && member.role == Role::Voter);
    let has_all = assignment.voters.iter().all(|&server| has_successor(server) || has_voter(server));
    let role = |member: &Member| {
        let is_released =
            !assignment.voters.contains(&member.server) && (has_all || assignment.evicted.contains(&member.server));
        if is_candidate(member) {
            Role::Incoming
        } else if member.role == Role::Voter && (has_successor(member.server) || is_released) {
            Role::Outgoing
        } else {
            member.role
        }
    };
    let joint = next(current.version, members.iter().map(|member| Member { role: role(member), ..*member }).collect());
    joint.filter(|joint| joint.is_joint() && joint.has_quorum(&is_reachable))
}

/// Returns the only voter that a joint change leaves, unless it is new: a new one has just received its copy.
pub(super) fn last_voter(joint: &Membership) -> Option<Member> {
    let mut voters = joint.members.iter().filter(|member| member.role.is_new_voter());
    voters.next().filter(|last| joint.is_joint() && last.role == Role::Voter && voters.next().is_none()).copied()
}
