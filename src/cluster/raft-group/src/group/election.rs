//! How a replica that does not lead finds a leader: it notices the loss, campaigns in turn, and asks to join.
//!
//! Idle groups send no heartbeats, so a request for a vote may be the only sign that a leader is lost. A follower then
//! asks its leader, and ends its lease only if that does not respond within `RETRY`. The price is this delay if a
//! leader's resignation is lost.
//!
//! # Planned changes
//!
//! These short times suit a group that has lost its leader. In a transfer they would let a second candidate depose a successor that
//! is merely slow, and the messages that the old leader holds for it would be lost. So the successor and each replica that has voted
//! for it neither campaign nor respond to the campaigns of others for [`SUCCESSOR_WAIT`]. They are a quorum, so no other replica can
//! pass a pre-vote. Evidence ends the wait at once: the successor is offline or has resigned, a link was interrupted, there is a
//! later leader, or a member campaigns from a later term.
//!
//! A server that has just started has its links before its replicas, and drops the successor's request for a vote. No event shows
//! that loss. But its replica then campaigns, and the successor responds with the request.

use std::time::Duration;

use clock::Moment;
use disk::QUICK_SYNC_MAX;
use raft::StateRole;

use super::driver::Driver;
use super::translate;
use crate::assignment::Assignment;
use crate::bugs::Bug;
use crate::ids::{LogPoint, PeerId, ServerId, StreamId, Term};
use crate::liveness::{HEARTBEAT_INTERVAL, RaftContext};
use crate::membership::{Member, Role};
use crate::message::{Body, Message, RaftMessage};
use crate::output::Output;

/// The time between the campaigns of two voters.
const STAGGER: Duration = Duration::from_millis(100);

/// The time between two campaigns of one voter, and the time that a leader has to respond.
const RETRY: Duration = Duration::from_millis(300);

/// Each further term without a leader gets one more `RETRY`, so that slow disks can finish an election.
const RETRIES_MAX: u32 = 12;

/// How much later a server campaigns if it avoids leadership.
const AVOIDANCE_DELAY: Duration = Duration::from_secs(1);

/// How long a live successor may take to campaign, and then to establish itself. Slow disks get more time.
pub(super) const SUCCESSOR_WAIT: Duration = Duration::from_secs(10);

/// The first and the longest pause between requests to join.
const JOIN_PAUSE_MIN: Duration = Duration::from_millis(50);
const JOIN_PAUSE_MAX: Duration = Duration::from_millis(800);

#[derive(Default)]
pub(super) struct Election {
    campaign_due: Option<Moment>,
    /// The last term seen, and how many have passed without a leader.
    term: Term,
    failed_terms: u32,
    /// An election is under way, which a campaign before this time would disturb.
    quiet_until: Moment,
    /// When the term began, or a slow disk has written this replica's vote.
    voted_at: Moment,
    join_due: Option<Moment>,
    join_pause: Duration,
    /// The lease ends then, unless the leader responds.
    lease_end: Option<Moment>,
    /// A request for a pre-vote that came during the lease. Its sender may only have noticed the leader's end earlier.
    pub(super) refused: Option<Box<(ServerId, RaftMessage)>>,
    /// Whether it has let another candidate go first in this term. Once is enough: that one may be unable to win.
    has_given_way: bool,
    /// Whether it has refused a candidate whose log or term is too old. It cannot leave the election to that one, see [`elections_end`].
    is_needed: bool,
    has_campaigned: bool,
    /// Amid many elections, the campaign waits until then.
    patience: Moment,
    /// The candidate of a [planned change](self#planned-changes), and when this replica voted for it.
    successor: Option<(PeerId, Moment)>,
}

impl Election {
    pub(super) fn new(term: Term) -> Self {
        Self { term, ..Self::default() }
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        [self.campaign_due.map(|due| due.max(self.patience)), self.join_due, self.lease_end].into_iter().flatten().min()
    }

    /// Whether the raft crate's own timeout must run, as the fallback.
    pub(super) fn is_waiting(&self, driver: &Driver) -> bool {
        if driver.leader().is_some() { driver.committed() < driver.last() } else { self.campaign_due.is_some() }
    }

    /// Records that this replica has voted for the candidate that the leader has called, which may be itself.
    pub(super) fn expect_successor(&mut self, successor: PeerId, now: Moment) {
        if !Bug::SuccessorNotAwaited.is_on() {
            self.successor = Some((successor, now));
        }
    }

    pub(super) fn forget_successor(&mut self) {
        self.successor = None;
    }

    /// Returns the successor for which all other campaigns wait.
    fn awaited_successor(&self, driver: &Driver, context: RaftContext<'_>) -> Option<PeerId> {
        let (successor, voted_at) = self.successor?;
        let server = driver.server_of(successor)?;
        let end = voted_at + SUCCESSOR_WAIT + context.servers.disk_allowance(server, context.now);
        if context.now >= end || !context.is_live(server) {
            return None;
        }
        let raft = &driver.node.raft;
        let is_promising = if successor == driver.peer() {
            let may_grant =
                |it: &Member| context.is_live(it.server) && raft.prs().votes().get(&it.peer.0) != Some(&false);
            raft.state == StateRole::Candidate && driver.membership.has_quorum(may_grant)
        } else {
            driver.leader().is_none_or(|leader| leader == successor)
        };
        is_promising.then_some(successor)
    }

    /// Another replica misses the leader. The lease of an idle follower would never end, so it asks its leader.
    pub(super) fn question_leader(&mut self, driver: &mut Driver, context: RaftContext<'_>) {
        if let Some(server) = driver.leader().and_then(|leader| driver.server_of(leader))
            && self.lease_end.is_none()
        {
            self.lease_end = Some(context.now + RETRY);
            send_join(driver, server);
        }
    }

    pub(super) fn handle_leader_heard(&mut self) {
        self.lease_end = None;
        self.refused = None;
    }

    /// Postpones the own campaign for a candidate that gets this replica's pre-vote. Of two candidates, the later member
    /// withdraws. Otherwise votes split when many groups elect at once, because the servers then lag by more than `STAGGER`.
    fn give_way(&mut self, driver: &mut Driver, candidate: PeerId, context: RaftContext<'_>) {
        let rank = |peer| driver.membership.members.iter().position(|member| member.peer == peer);
        let gives_way = match driver.node.raft.state {
            StateRole::Follower => true,
            StateRole::PreCandidate => rank(candidate) < rank(driver.peer()),
            StateRole::Candidate | StateRole::Leader => false,
        };
        if gives_way && !std::mem::replace(&mut self.has_given_way, true) {
            driver.forget_leader();
            self.campaign_due = self.campaign_due.max(Some(context.now + RETRY));
        }
    }

    /// Takes note of a request for a pre-vote. Returns whether the raft crate gets the message now, as it gets all others.
    pub(super) fn admits(
        &mut self,
        driver: &mut Driver,
        server: ServerId,
        message: &RaftMessage,
        context: RaftContext<'_>,
    ) -> bool {
        let Body::VoteRequest { is_pre_vote: true, last, .. } = message.body else { return true };
        // A pre-vote names the term after its sender's. A member in a later term than the successor drops the request for its vote
        // without a response, so the successor may never win. If it does, that member's first response deposes it.
        let sender_term = message.term.saturating_sub(1);
        if sender_term > driver.node.raft.term && driver.membership.member(message.from).is_some() {
            self.forget_successor();
        }
        let successor = self.awaited_successor(driver, context);
        let is_rival = successor.is_some_and(|successor| successor != message.from);
        let raft = &driver.node.raft;
        // A candidate with an entry of a later term has seen the successor's election end.
        if is_rival && last.term <= raft.raft_log.last_term() {
            if successor == Some(driver.peer()) && !raft.prs().votes().contains_key(&message.from.0) {
                // The message is not kept: each review handles a refused one again, and would send another request.
                repeat_vote_request(driver, message.from);
            } else {
                self.refused = Some(Box::new((server, message.clone())));
            }
            return false;
        }
        if message.term <= raft.term {
            self.is_needed = true;
        } else if driver.leader().is_some() {
            self.refused = Some(Box::new((server, message.clone())));
        } else if raft.raft_log.is_up_to_date(last.index, last.term) {
            self.give_way(driver, message.from, context);
        } else {
            self.is_needed = true;
        }
        true
    }

    /// Forgets a leader that is offline or does not respond.
    pub(super) fn review_leader(&self, driver: &mut Driver, context: RaftContext<'_>) {
        if let Some(leader) = driver.leader() {
            let is_offline = !driver.server_of(leader).is_some_and(|server| context.is_live(server));
            if (is_offline && !Bug::OfflineLeaderIgnored.is_on())
                || self.lease_end.is_some_and(|end| context.now >= end)
            {
                driver.forget_leader();
            }
        }
    }

    pub(super) fn review(&mut self, driver: &mut Driver, assignment: &Assignment, context: RaftContext<'_>) {
        let term = driver.node.raft.term;
        if self.awaited_successor(driver, context).is_none() {
            self.forget_successor();
        }
        self.has_given_way &= term == self.term && driver.leader().is_none();
        if driver.leader().is_some() {
            self.campaign_due = None;
            self.failed_terms = 0;
            self.quiet_until = Moment::default();
            self.is_needed = false;
            self.has_campaigned = false;
        } else {
            if term != self.term {
                self.failed_terms = RETRIES_MAX.min(self.failed_terms + 1);
                self.quiet_until = context.now + RETRY * self.failed_terms;
                self.campaign_due = None;
                self.voted_at = context.now;
            }
            self.await_slow_votes(driver, context);
            self.lease_end = None;
            self.campaign(driver, context);
        }
        self.term = term;
        self.join(driver, assignment, context);
    }

    /// Postpones the next campaign while slow disks write the votes of this term. It would void them, and be no faster.
    fn await_slow_votes(&mut self, driver: &mut Driver, context: RaftContext<'_>) {
        let raft = &driver.node.raft;
        if !driver.is_vote_written() {
            if context.now < self.voted_at + QUICK_SYNC_MAX {
                return;
            }
            self.voted_at = context.now;
        } else {
            let RaftContext { now, servers } = context;
            let is_willing = |it: &Member| context.is_live(it.server) && !servers.avoids_leadership(it.server);
            let is_writing = |voter: &Member| {
                let allowance = if driver.membership.has_quorum(is_willing) {
                    servers.disk_allowance(voter.server, now)
                } else {
                    servers.allowance_if_needed(voter.server, now)
                };
                voter.role != Role::Learner
                    && !raft.prs().votes().contains_key(&voter.peer.0)
                    && now < self.voted_at + allowance
            };
            if !awaits_votes(driver, context) || !driver.membership.members.iter().any(is_writing) {
                return;
            }
            // The slow voters would grant its pre-vote right after their vote, and it would depose the winner.
            if raft.state == StateRole::PreCandidate {
                driver.forget_leader();
            }
        }
        // A voter's server heartbeats show only after a while that its sync is slow.
        self.quiet_until = self.quiet_until.max(context.now + RETRY + 2 * HEARTBEAT_INTERVAL);
        self.campaign_due = None;
        driver.node.raft.election_elapsed = 0;
    }

    fn campaign(&mut self, driver: &mut Driver, context: RaftContext<'_>) {
        let membership = &driver.membership;
        let voters = membership.members.iter().filter(|it| it.role != Role::Learner && context.is_live(it.server));
        let rank = voters.clone().position(|member| member.peer == driver.peer());
        let Some(rank) = rank.filter(|_| membership.has_quorum(|member| context.is_live(member.server))) else {
            self.campaign_due = None;
            self.has_campaigned = false;
            return;
        };
        let avoids_leadership = context.servers.avoids_leadership(context.servers.server());
        let delay = STAGGER * rank as u32 + if avoids_leadership { AVOIDANCE_DELAY } else { Duration::ZERO };
        let is_first = self.is_needed || voters.take(rank).all(|it| context.servers.avoids_leadership(it.server));
        let waits = !is_first || self.has_campaigned || self.failed_terms > 0;
        let end = Some(elections_end(driver, context)).filter(|end| waits && context.now < *end);
        self.patience = end.map(|end| end + delay).unwrap_or_default();
        let due = *self.campaign_due.get_or_insert(context.now.max(self.quiet_until) + delay);
        if self.successor.is_some() {
            driver.node.raft.election_elapsed = 0;
        }
        if context.now < due.max(self.patience) {
            return;
        }
        if self.successor.is_some() {
            // The order of the voters still holds when the wait ends.
            self.campaign_due = Some(context.now + STAGGER + delay);
        } else if driver.is_log_written() {
            self.campaign_due = Some(context.now + RETRY);
            self.has_campaigned = true;
            self.patience = elections_end(driver, context);
            // It fails only for messages of other kinds.
            let _ = driver.node.campaign();
        } else {
            self.campaign_due = Some(context.now + STAGGER / 10);
        }
    }

    /// A replica that is not a member asks to join. So does one without a leader, which may have been removed.
    fn join(&mut self, driver: &mut Driver, assignment: &Assignment, context: RaftContext<'_>) {
        let own = context.servers.server();
        let newer = assignment.reported_membership().filter(|reported| reported.index > driver.membership.index);
        let is_outside = newer.unwrap_or(&driver.membership).member(driver.peer()).is_none() && assignment.wants(own);
        if !is_outside && driver.leader().is_some() {
            self.join_due = None;
            self.join_pause = Duration::ZERO;
            return;
        }
        let delay = if is_outside { Duration::ZERO } else { RETRY };
        let patience = if is_outside { context.now } else { elections_end(driver, context) };
        if context.now >= *self.join_due.get_or_insert(patience.max(context.now + delay)) {
            self.join_pause = (self.join_pause * 2).clamp(JOIN_PAUSE_MIN.max(delay), JOIN_PAUSE_MAX);
            self.join_due = Some(context.now + self.join_pause);
            for &server in
                assignment.servers_with_data.iter().filter(|&&server| server != own && context.is_live(server))
            {
                send_join(driver, server);
            }
        }
    }
}

/// Whether this replica is a candidate, or has voted for one that needs further votes.
fn awaits_votes(driver: &Driver, context: RaftContext<'_>) -> bool {
    let raft = &driver.node.raft;
    let (own, chosen) = (driver.peer(), PeerId(raft.vote));
    if chosen == own {
        return raft.state == StateRole::Candidate;
    }
    let has_won = raft.raft_log.last_term() == raft.term
        || driver.membership.has_quorum(|member| [own, chosen].contains(&member.peer));
    !has_won && driver.server_of(chosen).is_some_and(|server| context.is_live(server))
}

/// Returns until when a group repeats nothing, see [`Liveness::expect_elections`](crate::Liveness::expect_elections). All requests
/// depend on the meta group, so that never waits.
pub(super) fn elections_end(driver: &Driver, context: RaftContext<'_>) -> Moment {
    if driver.identity().stream == StreamId::META { Moment::default() } else { context.servers.elections_end() }
}

/// Repeats a successor's request for a vote in its present term. Like the first one, it waits until the own vote is written.
fn repeat_vote_request(driver: &mut Driver, to: PeerId) {
    let raft = &driver.node.raft;
    debug_assert!(raft.state == StateRole::Candidate, "a successor waits for itself only as a candidate");
    let last = LogPoint { term: raft.raft_log.last_term(), index: driver.last() };
    let (index, term) = raft.raft_log.commit_info();
    let body = Body::VoteRequest { is_pre_vote: false, is_transfer: true, last, commit: LogPoint { term, index } };
    let request = RaftMessage { group: driver.identity().group, from: driver.peer(), to, term: raft.term, body };
    driver.node.raft.msgs.push(translate::to_raft(request));
}

fn send_join(driver: &mut Driver, to: ServerId) {
    let message = Message::Join { group: driver.identity().group, peer: driver.peer() };
    driver.outputs.push_back(Output::Send(to, message));
}
