//! Finds replicas whose committed entries differ.
//!
//! Raft excludes that, as long as a quorum remembers what it has acknowledged. If most servers are restored from old
//! images, they commit other entries at indexes that a missing server has applied already. The raft crate never
//! compares entries below the commit index, so that server would stay behind for ever, or continue on a wrong store.
//!
//! The leader decides, because only it knows which history a quorum has. These responses are proof of a conflict:
//!
//! - A member rejects an append that begins within its committed entries, or names one of them with another term.
//! - Its first response in this term has a commit index beyond the first entry of the term, which is all that the leader
//!   has sent it. With older builds, both histories may use the same term.
//!
//! A leader that has committed an entry of its term has a quorum, and notifies the member. A leader that a quorum
//! contradicts is wrong itself. Until one of these holds, the member counts for nothing and keeps its files.
//!
//! A leader that has compacted its log cannot compare it. But if a quorum lacks entries that were committed before its
//! election, those members were restored, and may have continued without it. They are notified too, so that they set
//! their stores aside before its snapshot replaces them.
//!
//! All this compares terms, and the restored servers would count up to the same ones as the lost history. After one more
//! election, the returning server's entries would pass for the leader's own; and if the lost history had more elections, that
//! server would win the next one. So a candidate that has restarted takes its term from the time of its start, see
//! [`skip_forgotten_terms`]. If the others have compacted the place of the conflict, the replica finds it in their snapshot.
//!
//! Safety needs no clock for this, since Raft allows a candidate any higher term. The price is that terms have 13
//! digits after a restart, and do not count elections.
//!
//! Which history wins does need the clocks. The restored servers must start at a later time than any server's clock showed at a
//! start since the images were taken, plus 10 s for each such start with a clock that was behind. Otherwise the returning
//! replicas may win elections, and the restored ones are set aside. Clocks that were always right meet this condition.
//!
//! The meta group notices its own conflict only while its log has the entries from the time of the restore. Without those, the
//! returning server may delete a replica that had moved to it after the images were taken.

use clock::Rng;

use super::RaftGroup;
use super::driver::Driver;
use crate::codec::COUNTER_MAX;
use crate::ids::{Incarnation, LogIndex, LogPoint, PeerId, ServerId, StreamId, Term};
use crate::log_trust::DataLossCause;
use crate::membership::Member;
use crate::message::{Body, Message, RaftMessage};
use crate::output::Output;

/// The commit index of the heartbeat that notifies a member. No log reaches it, so a build that does not know this
/// meaning also distrusts its log.
pub(super) const OTHER_HISTORY: LogIndex = COUNTER_MAX - 1;
const NOTICE: Body = Body::Heartbeat { commit: OTHER_HISTORY, read: 0 };

/// A candidate whose term is ahead of its clock skips up to this many terms.
const TERMS_SKIPPED_MAX: u64 = 10_000;

/// What a leader knows of the histories of its members.
pub(super) struct Histories {
    /// The first entry of its term.
    first: LogIndex,
    /// The members at the election that have not responded since.
    unheard: Vec<PeerId>,
    /// The members that have another history.
    conflicting: Vec<PeerId>,
    /// The last compacted entry at the election, and the members that have turned out to lack it.
    start: LogIndex,
    lacking: Vec<PeerId>,
}

impl Histories {
    pub(super) fn new(driver: &Driver) -> Self {
        let others = driver.membership.members.iter().map(|member| member.peer).filter(|peer| *peer != driver.peer());
        let first = driver.last();
        let start = driver.node.store().start().index;
        Self { first, unheard: others.collect(), conflicting: Vec::new(), start, lacking: Vec::new() }
    }

    /// Takes a rejection in the leader's term. Returns the members to notify if it shows that a quorum has forgotten entries.
    fn find_restored(&mut self, driver: &Driver, from: PeerId, hint: LogPoint) -> Vec<Member> {
        let membership = &driver.membership;
        // Members that were added in this term lack entries for good reasons. The meta group could not replace a quorum.
        if hint.index >= self.start
            || membership.index >= self.first
            || membership.member(from).is_none()
            || self.lacking.contains(&from)
            || driver.identity().stream == StreamId::META
        {
            return Vec::new();
        }
        self.lacking.push(from);
        let lacks = |member: &Member| self.lacking.contains(&member.peer);
        let is_unchanged =
            |it: &Member| driver.node.raft.prs().get(it.peer.0).is_some_and(|it| it.matched < self.start);
        let is_proof = membership.has_quorum(lacks);
        membership.members.iter().copied().filter(|it| is_proof && lacks(it) && is_unchanged(it)).collect()
    }

    /// Takes a message of the leader's term. Returns whether it is a response of a member with another history.
    fn is_conflicting(&mut self, driver: &Driver, from: PeerId, body: &Body) -> bool {
        let (commit, is_rejected) = match *body {
            Body::Appended { commit, .. } | Body::HeartbeatResponse { commit, .. } => (commit, false),
            Body::Rejected { index, hint, commit, .. } => {
                (commit, commit > 0 && (index <= commit || hint.index <= commit && contradicts(driver, hint)))
            }
            Body::Append { .. }
            | Body::Heartbeat { .. }
            | Body::VoteRequest { .. }
            | Body::Vote { .. }
            | Body::Install(_)
            | Body::TimeoutNow => return false,
        };
        if self.conflicting.contains(&from) {
            return true;
        }
        let is_first = self.unheard.extract_if(.., |peer| *peer == from).count() > 0;
        let is_proof = (is_rejected || is_first && commit > self.first) && driver.membership.member(from).is_some();
        if is_proof {
            self.conflicting.retain(|peer| driver.membership.member(*peer).is_some());
            self.conflicting.push(from);
        }
        is_proof
    }
}

impl RaftGroup {
    /// Returns the lowest term above `term` of which the log has an entry, or at which it starts.
    pub fn term_after(&self, term: Term) -> Option<Term> {
        let log = &self.driver.node.raft.raft_log;
        let mut found = None;
        let mut low = log.first_index() - 1;
        let mut high = log.last_index() + 1;
        while low < high {
            let middle = low + (high - low) / 2;
            match log.term(middle).ok().filter(|other| *other > term) {
                Some(later) => {
                    found = Some(later);
                    high = middle;
                }
                None => low = middle + 1,
            }
        }
        found
    }

    /// Handles a message of the current or a later term if it shows a conflict. Returns whether it does; the raft crate must
    /// not see it then.
    pub(super) fn handle_conflict(&mut self, server: ServerId, message: &RaftMessage) -> bool {
        let driver = &mut self.driver;
        let body = if let Body::Append { previous, entries, .. } = &message.body {
            // The raft crate would acknowledge such entries unseen.
            let commit = driver.committed();
            let points = [*previous].into_iter().chain(entries.iter().map(|entry| entry.point));
            if !points.take_while(|point| point.index <= commit).any(|point| contradicts(driver, point)) {
                return false;
            }
            Body::Rejected { index: previous.index, hint: LogPoint::default(), commit, needs_snapshot: false }
        } else {
            let Some(leader) = self.leader.as_mut().filter(|leader| leader.term == message.term) else { return false };
            if !leader.histories.is_conflicting(driver, message.from, &message.body) {
                let Body::Rejected { hint, needs_snapshot: false, .. } = message.body else { return false };
                let restored = leader.histories.find_restored(driver, message.from, hint);
                for member in &restored {
                    let notice = RaftMessage { from: message.to, to: member.peer, body: NOTICE, ..*message };
                    driver.outputs.push_back(Output::Send(member.server, Message::Raft(notice)));
                }
                return !restored.is_empty();
            }
            if driver.committed() < leader.histories.first {
                if driver.membership.has_quorum(|member| leader.histories.conflicting.contains(&member.peer)) {
                    driver.data_loss = Some(DataLossCause::OtherHistory);
                }
                return true;
            }
            NOTICE
        };
        let response = RaftMessage { from: message.to, to: message.from, body, ..*message };
        driver.outputs.push_back(Output::Send(server, Message::Raft(response)));
        true
    }
}

/// Lets a peer that has just won its pre-vote campaign in a later term, if its log is from an earlier incarnation.
///
/// That term is the start of its server, in milliseconds since 1970, and so above all that the log may have forgotten by a restore.
/// If the log was ahead of that already, a clock is or was wrong. A random skip then still gives each history its own terms.
///
/// No clock can make this unsafe. To the raft crate, the peer hears of a later term, and then times out without a pre-vote; Raft
/// allows both at any time. Doing it before the pre-vote would let every restart depose a leader. A planned change of leader has no
/// pre-vote, so its successor has the next term.
pub(super) fn skip_forgotten_terms(driver: &mut Driver, own: Incarnation) {
    let start_ms = own.0 / 1_000_000;
    let found = driver.first_term;
    let term_min = if found < start_ms { start_ms } else { found + 2 + Rng::seeded(own.0).below(TERMS_SKIPPED_MAX) };
    if driver.identity().incarnation == own || driver.node.raft.term >= term_min {
        return;
    }
    driver.node.raft.become_follower(term_min - 1, raft::INVALID_ID);
    driver.node.raft.pre_vote = false;
    // It fails only for messages of other kinds.
    let _ = driver.node.campaign();
    driver.node.raft.pre_vote = true;
}

/// Whether the log has an entry of another term at that index. Term 0 stands for an entry that the sender no longer has.
fn contradicts(driver: &Driver, point: LogPoint) -> bool {
    point.term > 0 && driver.node.raft.raft_log.term(point.index).is_ok_and(|term| term > 0 && term != point.term)
}

impl RaftGroup {
    /// Returns whether an entry is known to be committed; `None` while that may still happen.
    pub fn is_committed(&self, point: crate::ids::LogPoint) -> Option<bool> {
        let log = &self.driver.node.raft.raft_log;
        let term = log.term(point.index.min(log.committed)).unwrap_or(0);
        (point.index <= log.committed || term > point.term).then_some(term == point.term)
    }
}
