//! The state of a Raft leader for one term: serving, reads, membership changes and their reports, leadership transfer.
//!
//! A new leader serves once it has applied an entry of its own term, and the assignment has a membership of its group.
//! Before that entry, it may not have applied everything that its predecessor acknowledged, and would assign the same
//! sequences again. While it does not hear a quorum, it keeps its role, and messages wait. It steps down when that quorum is offline.

use std::time::Duration;

use bytes::Bytes;
use clock::Moment;
use raft::{Progress, ProgressState};

use super::LastCopy;
use super::catch_up::CatchUp;
use super::driver::Driver;
use super::election::SUCCESSOR_WAIT;
use super::full_disks::Stall;
use super::history::Histories;
use super::lease::{self, Lease};
use super::reconfigure::{last_voter, next_membership};
use super::timeline::Timeline;
use crate::assignment::{Assignment, CommittedMembership};
use crate::bugs::Bug;
use crate::error::Refusal;
use crate::ids::{LogIndex, PeerId, ReadId, ServerId, StreamId, Term};
use crate::liveness::RaftContext;
use crate::log::Payload;
use crate::membership::{Member, Role};
use crate::message::Message;
use crate::output::Output;

/// Followers learn of a commit with the next entry. If none follows within about this time, a heartbeat carries it.
const COMMIT_DELAY: Duration = Duration::from_millis(20);

/// How long a successor may take to get all entries. Slow disks get more time.
const HAND_OVER_MAX: Duration = Duration::from_secs(1);

/// How long a transfer waits for the leader's own disk, if its followers have committed everything.
const OWN_LOG_WAIT: Duration = Duration::from_millis(200);

/// How long a new group waits for all its live servers, so that one change adds them and its first report has them all.
const GATHERING_MAX: Duration = Duration::from_millis(500);

/// A learner that has the entries of this many ticks ago can become a voter. A distant one comes no closer while
/// clients write.
const LAG_TICKS_MAX: u8 = 10;

/// Amid many elections, a leader repeats a dropped append after this time at the latest.
const PATIENCE_MAX: Duration = Duration::from_secs(2);

/// The time after which `CommittedMembership` is reported again.
const REPORT_PAUSE: Duration = Duration::from_millis(500);

pub(super) struct RaftLeader {
    pub(super) term: Term,
    pub(super) is_serving: bool,
    pub(super) catch_up: CatchUp,
    pub(super) histories: Histories,
    pub(super) timeline: Timeline,
    pub(super) stall: Stall,
    /// [`Self::first_needed`] at the last review.
    pub(super) needed: LogIndex,
    /// Peers that have asked to join, at most one for each desired server.
    joiners: Vec<Member>,
    /// Members that no longer exist, although their server does.
    absent: Vec<PeerId>,
    /// The members in `absent` whose own server has confirmed it. The others are inferred from a request to join, which
    /// may be outdated.
    ended: Vec<PeerId>,
    /// The members that have sent nothing since their server has restarted. It drops their messages until it has opened them.
    unopened: Vec<PeerId>,
    lease: Lease,
    hand_over: Option<Transfer>,
    commit_due: Option<Moment>,
    /// The commit of the entries up to this one is sent without delay.
    pub(super) commit_wanted: LogIndex,
    /// The sum of the commit indexes in the last heartbeat for that purpose.
    commits_sent: u64,
    /// A learner that has this entry has caught up: the commit index at the last tick, or now and then `late_goal`.
    goal: LogIndex,
    /// The commit index of `late_goal_ticks` ago.
    late_goal: LogIndex,
    late_goal_ticks: u8,
    /// The commit index at the last two ticks, the earlier one first. In an idle group both are the present one.
    recent_commits: [LogIndex; 2],
    /// The last entry that a follower has acknowledged, and the follower that did so first.
    quickest: (LogIndex, PeerId),
    /// A membership, and the empty entry that was appended after it was applied.
    confirmation: Option<(LogIndex, LogIndex)>,
    report_due: Option<Moment>,
    invitation_due: Option<Moment>,
    /// When a new group stops waiting for servers at the latest.
    gathering_end: Option<Moment>,
    was_gathering: bool,
}

/// An attempt to hand the leadership over.
#[derive(Clone, Copy)]
struct Transfer {
    successor: PeerId,
    began: Moment,
    /// When the raft crate has called on the successor to campaign.
    called_at: Option<Moment>,
    end: Moment,
}

impl RaftLeader {
    pub(super) fn new(driver: &Driver) -> Self {
        debug_assert!(driver.node.raft.raft_log.last_term() == driver.node.raft.term, "a term starts with an entry");
        Self {
            term: driver.node.raft.term,
            is_serving: false,
            catch_up: CatchUp::default(),
            histories: Histories::new(driver),
            timeline: Timeline::default(),
            stall: Stall::default(),
            needed: 0,
            joiners: Vec::new(),
            absent: Vec::new(),
            ended: Vec::new(),
            unopened: Vec::new(),
            lease: Lease::default(),
            hand_over: None,
            commit_due: None,
            commit_wanted: 0,
            commits_sent: 0,
            goal: driver.committed(),
            late_goal: driver.committed(),
            late_goal_ticks: 0,
            recent_commits: [driver.last(); 2],
            quickest: (0, driver.peer()),
            confirmation: None,
            report_due: None,
            invitation_due: None,
            gathering_end: None,
            was_gathering: false,
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        let gathering = self.gathering_end.filter(|_| self.was_gathering);
        [self.hand_over.map(|it| it.end), self.commit_due, self.report_due, self.invitation_due, gathering]
            .into_iter()
            .flatten()
            .min()
    }

    pub(super) fn is_reachable(&self, member: &Member, context: RaftContext<'_>) -> bool {
        context.is_live(member.server) && !self.absent.contains(&member.peer)
    }

    /// Whether the leader may still be able to commit.
    fn has_quorum(&self, driver: &Driver, context: RaftContext<'_>) -> bool {
        driver.membership.has_quorum(|member| self.is_reachable(member, context))
    }

    pub(super) fn hears_quorum(&self, driver: &Driver, context: RaftContext<'_>) -> bool {
        Bug::ServesWithoutQuorum.is_on() || driver.membership.has_quorum(|it| is_heard(it, &self.absent, context))
    }

    /// Whether the leader may respond. One that is or was cut off may have a successor already. If it continued to deliver, two
    /// workers would get the same message, and the acknowledgement of one of them could never be stored.
    pub(super) fn may_respond(&self, driver: &Driver, context: RaftContext<'_>) -> bool {
        Bug::ServesWithoutQuorum.is_on() || self.lease.holds(driver, |it| is_heard(it, &self.absent, context), context)
    }

    pub(super) fn is_handing_over(&self) -> bool {
        self.hand_over.is_some()
    }

    /// Returns the other members that can be reached, with what they have acknowledged.
    fn followers<'a>(
        &'a self,
        driver: &'a Driver,
        context: RaftContext<'a>,
    ) -> impl Iterator<Item = (&'a Member, &'a Progress)> {
        let members = driver.membership.members.iter();
        let reachable =
            members.filter(move |member| member.peer != driver.peer() && self.is_reachable(member, context));
        reachable.filter_map(|member| Some((member, driver.node.raft.prs().get(member.peer.0)?)))
    }

    /// Whether the group must be ticked: it waits for a commit, a read, a transfer, a member that lags, or the end of a silence.
    pub(super) fn is_waiting(&self, driver: &Driver, context: RaftContext<'_>) -> bool {
        let committed = driver.committed();
        let last = driver.last();
        committed < last
            || driver.node.raft.pending_read_count() > 0
            || self.hand_over.is_some()
            || self.catch_up.is_holding()
            || !self.hears_quorum(driver, context)
            || self.followers(driver, context).any(|(_, it)| it.matched < last || it.committed_index < committed)
    }

    /// Returns how long its first tick may yield to the elections of other groups: not at all if clients wait.
    pub(super) fn patience(&self, driver: &Driver, context: RaftContext<'_>) -> Duration {
        if !self.hears_quorum(driver, context) {
            return Duration::ZERO;
        }
        let is_busy = driver.committed() < driver.last() || driver.node.raft.pending_read_count() > 0;
        let has_clients = self.is_serving && (is_busy || self.hand_over.is_some() || self.catch_up.is_holding());
        if has_clients { Duration::ZERO } else { PATIENCE_MAX }
    }

    /// Returns the first entry that a follower may still need.
    pub(super) fn first_needed(&self, driver: &Driver, context: RaftContext<'_>) -> LogIndex {
        self.followers(driver, context).map(|(_, progress)| progress.matched + 1).min().unwrap_or(LogIndex::MAX)
    }

    /// Whether a voter has all entries that were committed two ticks ago. Under load, the slowest one always lacks the last.
    pub(super) fn is_current(&self, driver: &Driver, member: &Member) -> bool {
        let needed = if member.role == Role::Voter { self.recent_commits[0] } else { LogIndex::MAX };
        driver.node.raft.prs().get(member.peer.0).is_some_and(|it| it.matched >= needed.min(driver.committed()))
    }

    /// Whether the followers that are ahead of a voter form a quorum with the leader.
    pub(super) fn is_spare(&self, driver: &Driver, peer: PeerId, context: RaftContext<'_>) -> bool {
        let membership = &driver.membership;
        let raft = &driver.node.raft;
        let rank = |member: &Member| {
            let progress = raft.prs().get(member.peer.0).filter(|it| it.state == ProgressState::Replicate)?;
            let rank = (progress.matched, member.peer == self.quickest.1, member.peer);
            (member.role == Role::Voter && self.is_reachable(member, context)).then_some(rank)
        };
        let Some(own) = membership.member(peer).and_then(rank) else { return false };
        self.hand_over.is_none()
            && !raft.has_pending_conf()
            && membership.has_quorum(|member| member.peer == driver.peer() || rank(member) > Some(own))
    }

    pub(super) fn handle_tick(&mut self, driver: &Driver) {
        self.stall.handle_tick(driver, self.recent_commits[1]);
        self.goal = driver.committed();
        self.recent_commits = [self.recent_commits[1], self.goal];
        self.late_goal_ticks = (self.late_goal_ticks + 1) % LAG_TICKS_MAX;
        if self.late_goal_ticks == 0 {
            std::mem::swap(&mut self.goal, &mut self.late_goal);
        }
    }

    pub(super) fn handle_idle(&mut self, driver: &Driver) {
        self.stall.handle_idle();
        self.recent_commits = [driver.committed(); 2];
        self.late_goal = driver.committed();
        self.late_goal_ticks = 0;
    }

    pub(super) fn handle_appended(&mut self, peer: PeerId, index: LogIndex) {
        if index > self.quickest.0 {
            self.quickest = (index, peer);
        }
    }

    pub(super) fn handle_proposed(&mut self) {
        self.commit_due = None;
    }

    pub(super) fn handle_heard(&mut self, peer: PeerId) {
        self.absent.retain(|absent| *absent != peer);
        self.ended.retain(|ended| *ended != peer);
        self.unopened.retain(|unopened| *unopened != peer);
    }

    pub(super) fn handle_restarted(&mut self, driver: &Driver, server: ServerId) {
        self.unopened.retain(|peer| driver.server_of(*peer).is_some_and(|its| its != server));
        let members = driver.membership.members.iter();
        self.unopened.extend(members.filter(|member| member.server == server).map(|member| member.peer));
    }

    /// Takes the response of a server that it does not run `peer`.
    pub(super) fn handle_absent(&mut self, driver: &Driver, server: ServerId, peer: PeerId) {
        self.set_absent(driver, server, |other| other == peer);
        self.ended.retain(|ended| *ended != peer && self.absent.contains(ended));
        self.ended.extend((driver.server_of(peer) == Some(server) && self.absent.contains(&peer)).then_some(peer));
    }

    fn set_absent(&mut self, driver: &Driver, server: ServerId, is_absent: impl Fn(PeerId) -> bool) {
        self.absent.retain(|peer| driver.membership.member(*peer).is_some());
        for member in driver.membership.members.iter().filter(|it| it.server == server && is_absent(it.peer)) {
            if !self.absent.contains(&member.peer) {
                self.absent.push(member.peer);
            }
        }
    }

    pub(super) fn handle_join(&mut self, driver: &mut Driver, assignment: &Assignment, server: ServerId, peer: PeerId) {
        self.set_absent(driver, server, |other| other != peer);
        self.joiners.retain(|joiner| joiner.server != server && joiner.peer != peer);
        if driver.membership.member(peer).is_some() {
            self.handle_heard(peer);
            wake_followers(driver);
        } else if assignment.wants(server) {
            self.joiners.push(Member { peer, server, role: Role::Learner });
        }
    }

    /// Chooses the most up-to-date of the voters that are heard and qualify, and stops accepting messages.
    pub(super) fn hand_over(
        &mut self,
        driver: &Driver,
        context: RaftContext<'_>,
        qualifies: impl Fn(ServerId) -> bool,
    ) -> Result<ServerId, Refusal> {
        if self.hand_over.is_some() {
            return Err(Refusal::Transferring);
        }
        if !self.hears_quorum(driver, context) {
            return Err(Refusal::NoQuorum);
        }
        let heard = self.followers(driver, context).filter(|(it, _)| context.is_heard(it.server));
        let voters = heard.filter(|(it, _)| it.role.is_new_voter() && qualifies(it.server));
        let (&successor, _) = voters.max_by_key(|(_, progress)| progress.matched).ok_or(Refusal::NoSuccessor)?;
        debug_assert!(successor.peer != driver.peer(), "the successor is another peer");
        self.hand_over = Some(Transfer {
            successor: successor.peer,
            began: context.now,
            called_at: None,
            end: context.now + HAND_OVER_MAX,
        });
        Ok(successor.server)
    }

    /// Takes the steps that are due. The caller has performed all outputs, so it has proposed what it held back.
    pub(super) fn review(
        &mut self,
        driver: &mut Driver,
        assignment: &Assignment,
        last_copy: LastCopy,
        is_taking_over: bool,
        context: RaftContext<'_>,
    ) {
        debug_assert!(driver.is_leader() && self.term == driver.node.raft.term, "this state ends with its term");
        if !self.has_quorum(driver, context) {
            driver.begin_first_write();
            return driver.forget_leader();
        }
        // A new leader has all committed entries, but knows which they are only when one of its own term is applied. Before
        // that, its store may lack messages that its predecessor has acknowledged, and it would assign their sequences again.
        //
        // A new group also waits until the meta group has recorded its members. Quorum recovery takes a group without such a
        // record for one that has acknowledged nothing, and could replace it with an empty one.
        let has_own_term = driver.node.raft.apply_to_current_term();
        if !self.is_serving
            && !driver.defers_first_write
            && (has_own_term || Bug::ServesBeforeOwnTerm.is_on())
            && (assignment.reported_membership().is_some() || Bug::ServesBeforeReport.is_on())
        {
            self.is_serving = true;
            driver.outputs.push_back(Output::Serving(true));
        }
        self.lease.review(driver, |it| is_heard(it, &self.absent, context), self.is_serving, context);
        let applied = driver.applied();
        while let Some((read, _)) = driver.confirmed_reads.pop_front_if(|(_, index)| *index <= applied) {
            if read < lease::FIRST_READ {
                driver.outputs.push_back(Output::ReadReady(ReadId(read)));
            }
        }
        self.catch_up.review(driver, self.recent_commits[1], &self.absent, context);
        self.continue_hand_over(driver, context);
        if !driver.is_leader() {
            return;
        }
        let is_gathering = self.is_gathering(driver, assignment, context);
        if driver.defers_first_write && !is_gathering {
            if !driver.membership.is_joint() && self.reconfigure(driver, assignment, last_copy, context) {
                return;
            }
            driver.begin_first_write();
        }
        if !is_gathering
            && has_own_term
            && !is_taking_over
            && self.hand_over.is_none()
            && !driver.node.raft.has_pending_conf()
            && !self.reconfigure(driver, assignment, last_copy, context)
        {
            self.report(driver, assignment, context.now);
        } else {
            self.report_due = None;
        }
        self.invite(driver, assignment, context);
        self.send_commit(driver, context);
    }

    /// Notifies the desired learners that are not members. A voter that has missed its own removal would never ask to join, and
    /// the meta group has no other log that reports its members.
    fn invite(&mut self, driver: &mut Driver, assignment: &Assignment, context: RaftContext<'_>) {
        let is_outside = |server: &&ServerId| {
            context.is_live(**server) && driver.membership.members.iter().all(|member| member.server != **server)
        };
        let mut outside: Vec<_> = assignment.learners.iter().filter(is_outside).copied().collect();
        // An outdated request to join can replace a learner with its predecessor. The replaced one misses its removal too.
        // Its server is left with members that have ended: that predecessor, or the voter that both were to replace.
        let members = &driver.membership.members;
        for member in members.iter().filter(|it| self.ended.contains(&it.peer)) {
            let server = member.server;
            let runs_member = members.iter().any(|it| it.server == server && !self.ended.contains(&it.peer));
            if !runs_member && assignment.wants(server) && context.is_live(server) {
                outside.push(server);
            }
        }
        if outside.is_empty() {
            self.invitation_due = None;
        } else if context.now >= *self.invitation_due.get_or_insert(context.now + REPORT_PAUSE) {
            self.invitation_due = Some(context.now + REPORT_PAUSE);
            let message = Message::Absent { group: driver.identity().group, peer: driver.peer() };
            driver.outputs.extend(outside.into_iter().map(|server| Output::Send(server, message.clone())));
        }
    }

    fn continue_hand_over(&mut self, driver: &mut Driver, context: RaftContext<'_>) {
        let Some(transfer) = &mut self.hand_over else { return };
        let raft = &driver.node.raft;
        let has_all = raft.prs().get(transfer.successor.0).is_some_and(|it| it.matched == driver.last());
        if has_all && raft.lead_transferee.is_some() {
            transfer.called_at.get_or_insert(context.now);
        }
        let members = driver.membership.members.iter();
        let allowance = members.map(|it| context.servers.disk_allowance(it.server, context.now)).max();
        let can_lead = |it: &Member| context.is_live(it.server) && !context.servers.avoids_leadership(it.server);
        let member = driver.membership.member(transfer.successor);
        let mut allowance = allowance.unwrap_or_default();
        // The call can wait behind the entries of other groups. A resignation would start a second candidate.
        let may_get_call = transfer.called_at.is_some() && !self.unopened.contains(&transfer.successor);
        if may_get_call && !Bug::SuccessorNotAwaited.is_on() {
            allowance += SUCCESSOR_WAIT.saturating_sub(HAND_OVER_MAX);
        }
        if !member.is_some_and(can_lead) || self.absent.contains(&transfer.successor) {
            allowance = Duration::ZERO;
        }
        let excused = transfer.called_at.unwrap_or(transfer.began) + allowance;
        transfer.end = transfer.end.max(excused.min(context.now) + HAND_OVER_MAX);
        if !member.is_some_and(|it| context.is_live(it.server)) {
            transfer.end = context.now;
        }
        let Transfer { successor, began, called_at, end } = *transfer;
        // A voter campaigns only once it knows that it is one.
        let is_ready = raft.prs().get(successor.0).is_some_and(|it| it.committed_index >= driver.membership.index);
        // Its disk hangs, so it cannot apply what is in flight. But none of that can be lost any more.
        let is_stuck = context.servers.avoids_leadership(context.servers.server())
            && !driver.is_log_written()
            && driver.committed() == driver.last()
            && context.now >= began + OWN_LOG_WAIT;
        // A successor's campaign shows only when its vote is written. A leader that had gone back to work by then would be deposed
        // while no replica expects the messages that wait for it. So it resigns, and they go to whichever one wins.
        if context.now >= end && (is_stuck || called_at.is_some()) {
            driver.forget_leader();
        } else if context.now >= end {
            driver.node.raft.abort_leader_transfer();
            self.hand_over = None;
        } else if is_ready && raft.lead_transferee.is_none() && (driver.applied() == driver.last() || is_stuck) {
            driver.node.transfer_leader(successor.0);
        }
    }

    /// Whether the bootstrap server of a group that has never reported a membership waits for a live server to ask to
    /// join.
    fn is_gathering(&mut self, driver: &Driver, assignment: &Assignment, context: RaftContext<'_>) -> bool {
        let is_expected = |&server: &ServerId| {
            server != context.servers.server()
                && context.is_live(server)
                && self.joiners.iter().all(|it| it.server != server)
        };
        let end = *self.gathering_end.get_or_insert(context.now + GATHERING_MAX);
        let is_new = driver.membership.index == 0 && assignment.reported_membership().is_none();
        let waits = is_new && context.now < end && assignment.voters.iter().any(is_expected);
        self.was_gathering = waits;
        waits
    }

    /// Returns whether it has taken a step.
    fn reconfigure(
        &mut self,
        driver: &mut Driver,
        assignment: &Assignment,
        last_copy: LastCopy,
        context: RaftContext<'_>,
    ) -> bool {
        let membership = &driver.membership;
        debug_assert!(driver.node.raft.apply_to_current_term(), "an earlier leader's change could still be committed");
        if membership.member(driver.peer()).is_some_and(|member| member.role == Role::Outgoing) {
            return self.hand_over(driver, context, |_| true).is_ok();
        }
        self.joiners.retain(|joiner| membership.member(joiner.peer).is_none() && assignment.wants(joiner.server));
        let is_settled = self.joiners.is_empty()
            && membership.version == assignment.version
            && membership.members.len() == assignment.voters.len()
            && membership.members.iter().all(|it| it.role == Role::Voter && assignment.voters.contains(&it.server));
        if is_settled || (membership.is_joint() && Bug::JointStateKept.is_on()) {
            return false;
        }
        // The first members of an empty stream have nothing to catch up with.
        let goal = if driver.defers_first_write { 0 } else { self.goal.max(membership.index) };
        let is_caught_up =
            |member: &Member| driver.node.raft.prs().get(member.peer.0).is_some_and(|it| it.matched >= goal);
        let is_reachable = |member: &Member| self.is_reachable(member, context);
        let next = next_membership(membership, assignment, &self.joiners, &self.ended, is_reachable, is_caught_up);
        debug_assert!(next.as_ref().is_none_or(|next| next.has_quorum(|_| true)), "a change leaves voters");
        debug_assert!(
            next.as_ref().is_none_or(|next| next.version >= membership.version),
            "no older assignment is followed"
        );
        // A change that leaves one voter deletes all other copies. That voter must first lead and read all its blocks, while
        // the others can still repair a damaged one.
        match next.as_ref().and_then(last_voter).filter(|_| last_copy != LastCopy::Trusted) {
            Some(last) if last.peer != driver.peer() => {
                is_caught_up(&last) && self.hand_over(driver, context, |server| server == last.server).is_ok()
            }
            Some(_) if last_copy == LastCopy::Unchecked => false,
            Some(_) | None => next.map(|next| driver.append(Payload::Membership(next))).is_some(),
        }
    }

    /// Reports the committed membership to the meta group, once a quorum has stored the fact that it is committed.
    ///
    /// The report makes the removed servers delete their replicas. If the commit were only in memory, a restart could
    /// bring back the joint state, which needs the votes of those replicas, and the group could never elect a leader.
    /// So the leader first commits an empty entry, whose write carries the commit index to the logs of a quorum.
    fn report(&mut self, driver: &mut Driver, assignment: &Assignment, now: Moment) {
        let membership = &driver.membership;
        let votes =
            |server: &&ServerId| membership.members.iter().any(|it| it.server == **server && it.role == Role::Voter);
        let is_news = match assignment.reported_membership() {
            Some(reported) => reported.index < membership.index,
            None => assignment.voters.iter().filter(votes).count() * 2 > assignment.voters.len(),
        };
        if !is_news || membership.is_joint() {
            self.report_due = None;
            return;
        }
        let index = membership.index;
        let entry = match self.confirmation {
            Some((confirmed, entry)) if confirmed == index => entry,
            Some(_) | None => {
                self.report_due = None;
                self.confirmation.insert((index, driver.append(Payload::Data(Bytes::new())))).1
            }
        };
        if (driver.applied() >= entry || Bug::ReportsTooEarly.is_on()) && self.report_due.is_none_or(|due| now >= due) {
            self.report_due = Some(now + REPORT_PAUSE);
            let reported =
                CommittedMembership { group: driver.identity().group, membership: driver.membership.clone() };
            debug_assert!(!driver.node.raft.has_pending_conf(), "the reported membership is the latest in the log");
            driver.outputs.push_back(Output::CommittedMembership(reported));
        }
    }

    fn send_commit(&mut self, driver: &mut Driver, context: RaftContext<'_>) {
        let mut commits = 0_u64;
        let mut is_news = false;
        let mut is_wanted = false;
        for (_, progress) in self.followers(driver, context) {
            let commit = progress.matched.min(driver.committed());
            commits = commits.wrapping_add(commit);
            is_news |= progress.committed_index < commit;
            is_wanted |= progress.committed_index < commit.min(self.commit_wanted);
        }
        if !is_news || commits == self.commits_sent {
            self.commit_due = None;
        } else if is_wanted || context.now >= *self.commit_due.get_or_insert_with(|| commit_due_after(context.now)) {
            self.commit_due = None;
            self.commits_sent = commits;
            driver.node.ping();
        }
    }
}

/// Whether a peer bootstraps a stream that has never served, with an empty store and for several voters.
pub(super) fn begins_stream(driver: &Driver, assignment: &Assignment) -> bool {
    driver.is_bootstrap_server()
        && (driver.first_term, driver.last()) == (0, 0)
        && assignment.stream != StreamId::META
        && assignment.reported.is_none()
        && assignment.voters.len() > 1
}

/// All groups of a server choose the same times, so that its timer wakes once for all of them.
fn commit_due_after(now: Moment) -> Moment {
    let period = u64::try_from(COMMIT_DELAY.as_nanos()).unwrap_or(u64::MAX);
    Moment::from_nanos((now.nanos() + period / 2).next_multiple_of(period))
}

fn is_heard(member: &Member, absent: &[PeerId], context: RaftContext<'_>) -> bool {
    context.is_heard(member.server) && !absent.contains(&member.peer)
}

/// Responds to a replica that misses the leader. The raft crate would not, and an idle leader sends no heartbeats.
pub(super) fn wake_followers(driver: &mut Driver) {
    if !Bug::IdleLeaderSilent.is_on() {
        driver.node.ping();
    }
}
