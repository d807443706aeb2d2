//! One peer of one Raft group.

mod catch_up;
mod driver;
mod election;
mod full_disks;
mod history;
mod leader;
mod lease;
mod reconfigure;
mod throttle;
mod timeline;
mod translate;
mod unapplied;
mod window;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::{Moment, Rng};

use self::driver::{Driver, ELECTION_TICKS};
use self::election::Election;
use self::full_disks::Promise;
use self::history::{OTHER_HISTORY, skip_forgotten_terms};
use self::leader::{RaftLeader, wake_followers};
pub use self::timeline::{Commits, Lag};
use crate::assignment::Assignment;
use crate::bugs::Bug;
use crate::error::Refusal;
use crate::ids::{LogIndex, LogPoint, PeerId, ReadId, ServerId, Term};
use crate::liveness::{RaftContext, ServerChange};
use crate::log::{Entry, LogIdentity, LogRead, Payload, RaftSnapshot, StoredLog};
use crate::log_trust::DataLossCause;
use crate::membership::{Member, Membership};
use crate::message::{Body, Leaders, Leadership, Message, RaftMessage};
use crate::output::Output;
use crate::settings::Settings;
use crate::wire::ENTRY_BYTES_MAX;

/// The interval in which a group that waits for something is ticked.
const TICK: Duration = Duration::from_millis(100);

/// Reads that wait for a quorum. One read serves all requests of a round.
const READS_MAX: usize = 1024;

/// How much of the log before a snapshot is kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retention {
    /// A leader keeps what members that lag still need, within the limits of [`Settings`].
    ForMembers,
    /// Nothing: the log needs space, or bytes must be erased.
    Nothing,
}

/// The condition for shrinking a group to one of its voters, whose store is then the only copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LastCopy {
    /// Nothing.
    #[default]
    Trusted,
    /// That voter must lead, and this peer's store is not checked.
    Unchecked,
    /// That voter must lead, and this peer's store has no damage that the others could repair.
    Checked,
}

/// A group as monitoring shows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupStatus {
    pub term: Term,
    pub leader: Option<ServerId>,
    /// The entry before the first one in the log.
    pub start: LogIndex,
    pub applied: LogIndex,
    /// The last entry known to be committed.
    pub committed: LogIndex,
    /// The last entry.
    pub last: LogIndex,
    /// The term of that entry.
    pub last_term: Term,
    /// The server that this peer has voted for in the current term.
    pub vote: Option<ServerId>,
    pub members: Vec<MemberStatus>,
    /// On a leader: how long commits take.
    pub commits: Option<Commits>,
}

impl GroupStatus {
    /// On a leader: the current voter that follows it in the order of server IDs, among those that qualify.
    ///
    /// Repeated step-downs thus reach every replica. The most up-to-date voter would be the same one or two each time.
    pub fn next_in_turn(&self, qualifies: impl Fn(ServerId) -> bool) -> Option<ServerId> {
        let leader = self.leader?;
        let voters = self.members.iter().filter(|it| it.is_current && it.is_reachable && it.member.role.is_new_voter());
        let servers = voters.map(|it| it.member.server).filter(|server| *server != leader && qualifies(*server));
        servers.min_by_key(|server| server.0.wrapping_sub(leader.0))
    }
}

/// A member as monitoring shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemberStatus {
    pub member: Member,
    /// Whether its server is live; on a leader, also whether the peer still exists.
    pub is_reachable: bool,
    /// On a leader: the last entry that it has acknowledged.
    pub matched: Option<LogIndex>,
    /// On a leader: whether it is heard, and has all committed entries. A voter may lack those of the last 0.2 s.
    pub is_current: bool,
    /// On a leader: how far it is behind, unless it is current.
    pub lag: Option<Lag>,
}

/// One peer of a Raft group. Its [`LocalPeer`](crate::LocalPeer) creates it, feeds it and returns its outputs.
pub struct RaftGroup {
    driver: Driver,
    assignment: Arc<Assignment>,
    leader: Option<Box<RaftLeader>>,
    election: Election,
    rng: Rng,
    /// The election timeout in ticks, and the term and role for which it was drawn.
    timeout: (usize, Term, raft::StateRole),
    tick_due: Option<Moment>,
    reads: u64,
    /// The snapshot whose data the caller has ready.
    fetched: Option<Box<RaftSnapshot>>,
    /// Whether the store has content that does not belong to this log.
    needs_snapshot: bool,
    promise: Option<Box<Promise>>,
    last_copy: LastCopy,
    is_taking_over: bool,
}

impl fmt::Debug for RaftGroup {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("RaftGroup").field("identity", &self.identity()).finish_non_exhaustive()
    }
}

impl RaftGroup {
    /// Returns the stream, the group and the peer.
    pub fn identity(&self) -> LogIdentity {
        self.driver.identity()
    }

    /// Returns the applied membership.
    pub fn membership(&self) -> &Membership {
        &self.driver.membership
    }

    /// Returns the entry for a complete list of [`Leaders`], if this peer leads.
    pub fn leadership(&self) -> Option<Leadership> {
        let LogIdentity { stream, group, .. } = self.identity();
        self.leader.as_ref().map(|leader| Leadership { stream, group, term: leader.term, leads: true })
    }

    /// Checks whether this replica may deliver messages and respond to requests.
    ///
    /// # Errors
    /// [`Refusal::NotLeader`], [`Refusal::NoQuorum`].
    pub fn check_serving(&self, context: RaftContext<'_>) -> Result<(), Refusal> {
        if self.serving()?.may_respond(&self.driver, context) { Ok(()) } else { Err(Refusal::NoQuorum) }
    }

    /// Checks whether the caller may accept new messages, that is, assign sequences to them.
    ///
    /// It may not during a transfer of the leadership. The successor would fall behind again with each new entry, and could
    /// not win its election.
    ///
    /// # Errors
    /// As [`Self::check_serving`], and [`Refusal::Transferring`], [`Refusal::Busy`].
    pub fn check_accepting(&self, context: RaftContext<'_>) -> Result<(), Refusal> {
        self.check_serving(context)?;
        let settings = &self.driver.settings;
        let in_flight = self.bytes_in_flight();
        if self.serving()?.is_handing_over() && !Bug::AcceptsDuringTransfer.is_on() {
            Err(Refusal::Transferring)
        } else if in_flight > settings.window_bytes_max || (in_flight > 0 && settings.budget.causes_excess()) {
            // A group with nothing in flight always accepts: no event of its own would make it try again.
            Err(Refusal::Busy)
        } else if self.is_holding() {
            // The group is ticked meanwhile.
            Err(Refusal::Busy)
        } else {
            Ok(())
        }
    }

    /// Returns the current term.
    pub fn term(&self) -> Term {
        self.driver.node.raft.term
    }

    /// Returns the server of the leader.
    pub fn leader(&self) -> Option<ServerId> {
        self.driver.server_of(self.driver.leader()?)
    }

    /// Returns the last entry of the log.
    pub fn last_index(&self) -> LogIndex {
        self.driver.last()
    }

    /// Returns the last entry that is applied, or waits as an output.
    pub fn applied_index(&self) -> LogIndex {
        self.driver.applied()
    }

    /// Whether this peer leads, and transfers its leadership once nothing is in flight.
    pub fn is_handing_over(&self) -> bool {
        self.leader.as_deref().is_some_and(RaftLeader::is_handing_over)
    }

    /// Whether this peer leads, and lets the messages of clients wait so that a member can catch up.
    pub fn is_holding(&self) -> bool {
        self.leader.as_deref().is_some_and(|leader| leader.catch_up.is_holding())
    }

    /// Whether this peer leads, and commits without waiting for `peer`, because a quorum of voters is ahead of it.
    pub fn is_spare(&self, peer: PeerId, context: RaftContext<'_>) -> bool {
        self.serving().is_ok_and(|leader| leader.is_spare(&self.driver, peer, context))
    }

    /// Lets a leader send the commit of the entries so far without waiting for another entry: a follower needs it for a read.
    pub fn request_commit(&mut self) {
        let last = self.driver.last();
        if let Some(leader) = &mut self.leader {
            leader.commit_wanted = last;
        }
    }

    /// Sets whether the previous leader still passes messages on. A leader then keeps its leadership and its members.
    pub fn set_taking_over(&mut self, is_taking_over: bool) {
        self.is_taking_over = is_taking_over;
    }

    /// Sets what the group waits for before it shrinks to one voter.
    pub fn set_last_copy(&mut self, last_copy: LastCopy) {
        self.last_copy = last_copy;
    }

    /// Frees the buffers that only a busy group needs.
    pub fn rest(&mut self) {
        self.driver.rest();
    }

    /// Returns the number of entries that are appended but not applied.
    pub fn entries_in_flight(&self) -> u64 {
        self.driver.last() - self.driver.applied()
    }

    /// Appends an entry. [`Output::Apply`] with the returned point is its acknowledgement; an empty entry has none.
    ///
    /// Messages that were accepted can be proposed until [`Output::Serving`] ends. The caller may hold them back while
    /// entries are in flight, but proposes them at the latest when it has applied the last one.
    ///
    /// # Errors
    /// [`Refusal::NotLeader`], [`Refusal::TooLarge`]; [`Refusal::Transferring`] if the caller broke the rule above.
    pub fn propose(&mut self, data: Bytes) -> Result<LogPoint, Refusal> {
        let term = self.serving()?.term;
        if data.len() > ENTRY_BYTES_MAX {
            return Err(Refusal::TooLarge);
        }
        if self.driver.node.raft.lead_transferee.is_some() {
            return Err(Refusal::Transferring);
        }
        if let Some(leader) = &mut self.leader {
            leader.handle_proposed();
        }
        Ok(LogPoint { term, index: self.driver.append(Payload::Data(data)) })
    }

    /// Begins a linearizable read, which [`Output::ReadReady`] ends. It asks a quorum and relies on no lease.
    ///
    /// Followers elect a successor as soon as they take this server for offline, which can be before it notices anything. A
    /// read without their confirmation could then miss a message that the successor has acknowledged.
    ///
    /// # Errors
    /// [`Refusal::NotLeader`], [`Refusal::Busy`]. A silent quorum only makes the read wait.
    pub fn request_read(&mut self) -> Result<ReadId, Refusal> {
        self.serving()?;
        if self.driver.node.raft.pending_read_count() + self.driver.confirmed_reads.len() >= READS_MAX {
            return Err(Refusal::Busy);
        }
        self.reads += 1;
        if Bug::ReadsWithoutQuorum.is_on() {
            self.driver.confirmed_reads.push_back((self.reads, self.driver.committed()));
        } else {
            self.driver.node.read_index(self.reads.to_le_bytes().to_vec());
        }
        Ok(ReadId(self.reads))
    }

    /// Hands the leadership to the most up-to-date voter whose server qualifies, and returns that server.
    ///
    /// The leader stops accepting messages and first finishes those in flight. If that takes too long, it continues to lead,
    /// unless the successor may be campaigning, or only its own slow log is not written: then it resigns.
    ///
    /// # Errors
    /// [`Refusal::NotLeader`], [`Refusal::Transferring`], [`Refusal::NoQuorum`], [`Refusal::NoSuccessor`].
    pub fn transfer_leadership(
        &mut self,
        context: RaftContext<'_>,
        qualifies: impl Fn(ServerId) -> bool,
    ) -> Result<ServerId, Refusal> {
        self.record_role();
        let leader = self.leader.as_mut().ok_or(Refusal::NotLeader)?;
        if self.is_taking_over {
            Err(Refusal::Transferring)
        } else {
            leader.hand_over(&self.driver, context, qualifies)
        }
    }

    /// Returns the snapshot for the store as it is now; `None` while outputs wait, or before this peer knows its group.
    pub fn snapshot(&self) -> Option<RaftSnapshot> {
        self.driver.snapshot().filter(|_| self.driver.outputs.is_empty())
    }

    /// Returns about how many bytes of entries were applied since the last snapshot. The caller decides when one is due.
    pub fn bytes_since_snapshot(&self) -> u64 {
        self.driver.node.store().bytes_through(self.driver.applied()).saturating_sub(self.driver.snapshotted_bytes)
    }

    /// Records that the data of the leader's snapshot has arrived and is synced. It replaces any fetched before.
    pub fn handle_snapshot_fetched(&mut self, snapshot: RaftSnapshot) {
        self.fetched = Some(Box::new(snapshot));
    }

    /// Records that the data of the fetched snapshot is no longer ready, so that it is not installed.
    pub fn forget_fetched_snapshot(&mut self) {
        self.fetched = None;
    }

    /// Keeps up to this many bytes of entries in memory while members catch up from snapshots. It is for a group
    /// without a log on disk.
    pub fn widen_window(&mut self, bytes: u64) {
        if let Some(leader) = &mut self.leader {
            leader.catch_up.window_bytes = bytes;
        }
    }

    /// Counts bytes of a snapshot's data that `peer` has received, or has turned out to have.
    pub fn handle_snapshot_progress(&mut self, peer: PeerId, bytes: u64) {
        if let Some(leader) = &mut self.leader {
            leader.catch_up.handle_received(peer, bytes);
        }
    }

    /// Whether so much was written during the transfer to `peer` that it must restart from a newer snapshot.
    pub fn has_outrun(&self, peer: PeerId) -> bool {
        self.leader.as_ref().is_some_and(|leader| leader.catch_up.is_outrun(&self.driver, peer))
    }

    /// Whether a member is catching up from a snapshot, so that [`Retention::Nothing`] would restart its transfer.
    pub fn is_log_claimed(&self) -> bool {
        self.leader.as_ref().is_some_and(|leader| leader.catch_up.has_claim())
    }

    /// Whether this peer leads, and a member that it can reach still lacks an entry.
    pub fn is_entry_needed(&self, index: LogIndex) -> bool {
        self.leader.as_ref().is_some_and(|leader| leader.needed <= index)
    }

    /// Returns the server of a member that would never catch up if this leader did not slow down publishers.
    pub fn slows_publishers_for(&self, now: Moment) -> Option<ServerId> {
        self.leader.as_ref()?.catch_up.slowing(&self.driver, now)
    }

    /// Ends an [`Output::SendSnapshot`], with the snapshot that `peer` has fetched, or with `None` after a failure.
    pub fn handle_snapshot_sent(&mut self, context: RaftContext<'_>, peer: PeerId, snapshot: Option<RaftSnapshot>) {
        self.record_role();
        if let Some(leader) = &mut self.leader {
            leader.catch_up.handle_snapshot_sent(&mut self.driver, context.now, peer, snapshot);
        }
    }

    /// Describes the group.
    pub fn status(&self, context: RaftContext<'_>) -> GroupStatus {
        let driver = &self.driver;
        let leader = self.leader.as_ref();
        let status = |member: &Member| MemberStatus {
            member: *member,
            is_reachable: leader.map_or(context.is_live(member.server), |leader| leader.is_reachable(member, context)),
            matched: leader.and(driver.node.raft.prs().get(member.peer.0)).map(|progress| progress.matched),
            is_current: context.is_heard(member.server) && leader.is_some_and(|it| it.is_current(driver, member)),
            lag: leader.filter(|leader| !leader.is_current(driver, member)).and_then(|leader| {
                Some(leader.timeline.lag(driver, driver.node.raft.prs().get(member.peer.0)?.matched, context.now))
            }),
        };
        GroupStatus {
            term: driver.node.raft.term,
            leader: driver.leader().and_then(|leader| driver.server_of(leader)),
            start: driver.node.store().start().index,
            applied: driver.applied(),
            committed: driver.committed(),
            last: driver.last(),
            last_term: driver.node.raft.raft_log.last_term(),
            vote: driver.server_of(PeerId(driver.node.raft.vote)),
            members: driver.membership.members.iter().map(status).collect(),
            commits: leader.map(|leader| leader.timeline.commits()),
        }
    }

    pub(crate) fn new(
        settings: Arc<Settings>,
        assignment: Arc<Assignment>,
        log: StoredLog,
        (applied, membership): (LogPoint, Membership),
        needs_snapshot: bool,
        rng: Rng,
    ) -> Self {
        let mut driver = Driver::new(settings, log, applied, membership);
        driver.defers_first_write = leader::begins_stream(&driver, &assignment);
        let election = Election::new(driver.node.raft.term);
        let timeout = (ELECTION_TICKS, 0, raft::StateRole::Leader);
        Self {
            driver,
            assignment,
            leader: None,
            election,
            rng,
            timeout,
            tick_due: None,
            reads: 0,
            fetched: None,
            needs_snapshot,
            promise: None,
            last_copy: LastCopy::default(),
            is_taking_over: false,
        }
    }

    pub(crate) fn set_assignment(&mut self, assignment: Arc<Assignment>) {
        self.assignment = assignment;
    }

    pub(crate) fn data_loss(&self) -> Option<DataLossCause> {
        self.driver.data_loss
    }

    /// Whether the log holds an entry or continues from a snapshot.
    pub(crate) fn has_content(&self) -> bool {
        self.driver.node.store().last() > 0
    }

    /// Returns the last entry that was handed to the log.
    pub(crate) fn end(&self) -> LogPoint {
        let window = self.driver.node.store();
        window.point(window.last()).unwrap_or_default()
    }

    pub(crate) fn committed(&self) -> LogIndex {
        self.driver.committed()
    }

    /// Ends all activity. Returns the outputs that are still due; messages that wait for a write are never sent.
    pub(crate) fn stop(&mut self) -> impl Iterator<Item = Output> {
        self.driver.forget_leader();
        self.record_role();
        self.driver.outputs.drain(..)
    }

    pub(crate) fn handle_raft(&mut self, context: RaftContext<'_>, server: ServerId, mut message: RaftMessage) {
        let is_shed = matches!(message.body, Body::Append { .. }) && self.driver.is_backlogged();
        if is_shed || !self.is_plausible(&message) || !self.driver.record_sender(message.from, server) {
            return;
        }
        let from = message.from;
        let is_current = message.term >= self.driver.node.raft.term;
        if is_current && self.handle_conflict(server, &message) {
            return;
        }
        let is_install = matches!(message.body, Body::Install(_));
        let is_request = matches!(message.body, Body::VoteRequest { .. });
        if let (Body::Appended { index, .. }, Some(leader)) = (&message.body, &mut self.leader)
            && message.term == leader.term
        {
            leader.handle_appended(from, *index);
        }
        if let Body::Heartbeat { commit, .. } = message.body
            && is_current
            && commit > self.driver.last()
        {
            // A heartbeat's commit index never exceeds what this peer has acknowledged, so our log has lost entries.
            // The raft crate would panic on this message.
            let is_other = commit == OTHER_HISTORY;
            self.driver.data_loss =
                Some(if is_other { DataLossCause::OtherHistory } else { DataLossCause::PeerRemembersMore });
            return;
        }
        if let Body::Append { previous, .. } = message.body
            && self.needs_snapshot
            && !self.has_content()
        {
            let body =
                Body::Rejected { index: previous.index, hint: LogPoint::default(), commit: 0, needs_snapshot: true };
            let response = RaftMessage { from: message.to, to: from, body, ..message };
            return self.driver.outputs.push_back(Output::Send(server, Message::Raft(response)));
        }
        if self.leader.is_none() && !self.election.admits(&mut self.driver, server, &message, context) {
            return;
        }
        let is_pre_vote = matches!(message.body, Body::Vote { is_pre_vote: true, .. });
        let was_pre_candidate = self.driver.node.raft.state == raft::StateRole::PreCandidate;
        let is_transfer = matches!(message.body, Body::TimeoutNow | Body::VoteRequest { is_transfer: true, .. });
        let candidate = if is_request { from } else { self.driver.peer() };
        self.excuse_shorter_log(&mut message);
        // It fails only for responses from peers that are no longer members.
        let _ = self.driver.node.step(translate::to_raft(message));
        if is_pre_vote && was_pre_candidate && self.driver.node.raft.state == raft::StateRole::Candidate {
            skip_forgotten_terms(&mut self.driver, context.servers.incarnation());
        }
        self.record_role();
        if is_transfer && is_current && self.driver.node.raft.vote == candidate.0 {
            self.election.expect_successor(candidate, context.now);
        }
        match &mut self.leader {
            Some(leader) => {
                leader.handle_heard(from);
                if is_request {
                    wake_followers(&mut self.driver);
                }
            }
            None if is_request => self.election.question_leader(&mut self.driver, context),
            None if is_current && self.driver.leader() == Some(from) => self.election.handle_leader_heard(),
            None => {}
        }
        if is_install {
            self.fetched = None;
            self.driver.process_ready();
        }
    }

    /// Whether the raft crate can step the message. It trusts its input, and panics on some that no trusted peer sends.
    fn is_plausible(&self, message: &RaftMessage) -> bool {
        let driver = &self.driver;
        let term = message.term;
        let is_sane = match &message.body {
            Body::Append { previous, entries, .. } => {
                let mut last = *previous;
                (previous.index == 0) == (previous.term == 0)
                    && entries.iter().all(|entry| {
                        let before = std::mem::replace(&mut last, entry.point);
                        entry.point.term >= before.term.max(1) && entry.point.index == before.index + 1
                    })
                    && last.term <= term
            }
            Body::Appended { index, .. } => term != driver.node.raft.term || *index <= driver.last(),
            Body::Install(snapshot) => {
                self.fetched.as_deref() == Some(snapshot)
                    && snapshot.group == message.group
                    && snapshot.point.term <= term
            }
            Body::Vote { is_granted: true, .. } | Body::TimeoutNow => driver.is_log_written(),
            Body::Rejected { .. }
            | Body::Heartbeat { .. }
            | Body::HeartbeatResponse { .. }
            | Body::VoteRequest { .. }
            | Body::Vote { .. } => true,
        };
        is_sane && term > 0 && message.from != driver.peer() && driver.data_loss.is_none()
    }

    pub(crate) fn handle_join(&mut self, server: ServerId, peer: PeerId) {
        self.record_role();
        if self.driver.server_of(peer).is_some_and(|known| known != server) {
            return;
        }
        match &mut self.leader {
            Some(leader) => leader.handle_join(&mut self.driver, &self.assignment, server, peer),
            None => self.handle_not_leading(server),
        }
    }

    pub(crate) fn handle_absent(&mut self, server: ServerId, peer: PeerId) {
        match &mut self.leader {
            Some(leader) => leader.handle_absent(&self.driver, server, peer),
            // From its leader, it means that this peer is not a member. Without a leader, it asks to join.
            None if self.driver.leader() == Some(peer) => self.handle_not_leading(server),
            None => {}
        }
    }

    pub(crate) fn handle_leaders(&mut self, server: ServerId, leaders: &Leaders) {
        let LogIdentity { stream, group, .. } = self.identity();
        if leaders.denies(stream, group, self.driver.node.raft.term) {
            self.handle_not_leading(server);
        }
    }

    fn handle_not_leading(&mut self, server: ServerId) {
        if self.driver.leader().and_then(|leader| self.driver.server_of(leader)) == Some(server) {
            self.driver.forget_leader();
            self.election.forget_successor();
        }
    }

    pub(crate) fn handle_server(&mut self, change: ServerChange) {
        // A call, a request or a vote may have been lost. Without its transferee, the raft crate is asked to call again.
        if let ServerChange::Restarted(server) | ServerChange::Connected(server) = change
            && self.driver.membership.members.iter().any(|member| member.server == server)
        {
            self.election.forget_successor();
            self.driver.node.raft.abort_leader_transfer();
        }
        match change {
            // The next review finds it.
            ServerChange::Offline(_) | ServerChange::Heard(_) => {}
            ServerChange::Restarted(server) => {
                self.handle_not_leading(server);
                if let Some(leader) = &mut self.leader {
                    leader.handle_restarted(&self.driver, server);
                }
            }
            ServerChange::Connected(server) | ServerChange::Congested(server) if self.driver.is_leader() => {
                let driver = &mut self.driver;
                let mut is_member = false;
                for member in driver.membership.members.iter().filter(|member| member.server == server) {
                    driver.node.report_unreachable(member.peer.0);
                    is_member = true;
                }
                if is_member && change == ServerChange::Connected(server) {
                    wake_followers(driver);
                }
            }
            ServerChange::Connected(_) | ServerChange::Congested(_) => {}
        }
    }

    pub(crate) fn handle_written(&mut self, number: u64) {
        self.driver.handle_written(number);
    }

    pub(crate) fn handle_read(&mut self, read: &LogRead, entries: Option<Vec<Entry>>) {
        self.record_role();
        if entries.is_none() && read.first > self.driver.node.store().start().index {
            self.driver.data_loss = Some(DataLossCause::EntryUnreadable);
        } else if let Some(leader) = &mut self.leader {
            leader.catch_up.handle_read(&mut self.driver, entries.unwrap_or_default());
        }
    }

    pub(crate) fn handle_snapshot_durable(&mut self, snapshot: &RaftSnapshot, retention: Retention) {
        let driver = &mut self.driver;
        // The log is compacted only up to the snapshot. Later entries are applied too, but the store is not synced, so after
        // a crash the log is their only copy on this server.
        let snapshotted = if Bug::CompactsBeyondSnapshot.is_on() { driver.applied() } else { snapshot.point.index };
        if snapshot.group != driver.identity().group || snapshotted > driver.applied() {
            return;
        }
        driver.snapshotted_bytes = driver.snapshotted_bytes.max(driver.node.store().bytes_through(snapshotted));
        let leader = self.leader.as_ref().filter(|_| retention == Retention::ForMembers);
        let limit = leader.map_or(snapshotted, |leader| leader.catch_up.compaction_limit(driver, snapshotted));
        driver.compact(limit);
    }

    pub(crate) fn next_deadline(&self) -> Option<Moment> {
        let own = self.leader.as_deref().map_or_else(|| self.election.next_deadline(), RaftLeader::next_deadline);
        own.into_iter().chain(self.tick_due).min()
    }

    pub(crate) fn poll_output(&mut self, context: RaftContext<'_>) -> Option<Output> {
        loop {
            if let Some(output) = self.driver.outputs.pop_front() {
                return Some(output);
            }
            if self.driver.data_loss.is_some() {
                return None;
            }
            // Report a change of role first. Otherwise a caller that still serves would take the entries of another
            // leader for its own, and acknowledge messages that were never committed.
            self.record_role();
            if self.driver.node.has_ready() {
                self.driver.process_ready();
            } else if self.driver.outputs.is_empty() {
                self.review(context);
                if self.driver.outputs.is_empty() && !self.driver.node.has_ready() {
                    return None;
                }
            }
        }
    }

    fn serving(&self) -> Result<&RaftLeader, Refusal> {
        let is_current = |leader: &&RaftLeader| self.driver.is_leader() && leader.term == self.driver.node.raft.term;
        self.leader.as_deref().filter(is_current).filter(|leader| leader.is_serving).ok_or(Refusal::NotLeader)
    }

    /// Follows the raft crate into and out of a leadership.
    fn record_role(&mut self) {
        let term = self.driver.is_leader().then_some(self.driver.node.raft.term);
        if term == self.leader.as_ref().map(|leader| leader.term) {
            return;
        }
        if let Some(ended) = self.leadership() {
            debug_assert!(term.is_none_or(|term| term > ended.term), "a peer leads at most once in a term");
            if self.leader.take().is_some_and(|leader| leader.is_serving) {
                self.driver.outputs.push_back(Output::Serving(false));
            }
            self.driver.outputs.push_back(Output::Announce(Leadership { leads: false, ..ended }));
            self.election = Election::new(ended.term);
        }
        self.driver.confirmed_reads.clear();
        self.driver.node.raft.read_states.clear();
        self.leader = term.map(|_| Box::new(RaftLeader::new(&self.driver)));
        self.driver.outputs.extend(self.leadership().map(Output::Announce));
    }

    /// Does what the state and the time call for. Every rule is checked each time, so no input can forget one.
    fn review(&mut self, context: RaftContext<'_>) {
        debug_assert!(self.driver.outputs.is_empty(), "the caller has performed all outputs");
        debug_assert!(self.leader.is_some() == self.driver.is_leader(), "the role is recorded");
        if self.tick_due.is_some_and(|due| context.now >= due) {
            self.tick_due = Some(context.now + TICK);
            self.tick(context);
            self.record_role();
        }
        if self.leader.is_none() {
            self.election.review_leader(&mut self.driver, context);
            if let Some(refused) = self.election.refused.take_if(|_| self.driver.leader().is_none()) {
                self.handle_raft(context, refused.0, refused.1);
            }
        }
        let driver = &mut self.driver;
        let (is_waiting, needed) = match &mut self.leader {
            Some(leader) => {
                leader.review(driver, &self.assignment, self.last_copy, self.is_taking_over, context);
                leader.timeline.review(driver, context.now);
                leader.needed = leader.first_needed(driver, context);
                (leader.is_waiting(driver, context), leader.needed)
            }
            None => {
                self.election.review(driver, &self.assignment, context);
                (self.election.is_waiting(driver), LogIndex::MAX)
            }
        };
        let held_bytes = self.leader.as_ref().map_or(0, |leader| leader.catch_up.window_bytes());
        let applied = driver.applied();
        let bytes_max = driver.settings.window_bytes_max.max(held_bytes);
        debug_assert!(
            [driver.node.store().start().index, applied, driver.committed(), driver.last()].is_sorted(),
            "an entry is appended, committed, applied and compacted in this order"
        );
        let written = if driver.is_applied_written() { applied } else { 0 };
        driver.node.mut_store().evict(written, needed, bytes_max);
        debug_assert!(driver.node.store().first_in_memory() <= applied + 1, "entries stay in memory until applied");
        if !is_waiting {
            self.tick_due = None;
            if let Some(leader) = &mut self.leader {
                leader.handle_idle(driver);
            }
            return;
        }
        if self.tick_due.is_none() {
            // Otherwise the silence while the group was idle could count as a lost quorum.
            driver.node.raft.election_elapsed = 0;
        }
        let patience = self.leader.as_ref().map_or(Duration::MAX, |leader| leader.patience(driver, context));
        let due = context.now + election::elections_end(driver, context).since(context.now).min(patience).max(TICK);
        self.tick_due = Some(self.tick_due.map_or(due, |earlier| earlier.min(due)));
    }

    fn tick(&mut self, context: RaftContext<'_>) {
        // Liveness decides when a silence has lasted too long. The timeouts of the raft crate could end a leadership before that.
        let is_amid_silence = match &self.leader {
            Some(leader) => !leader.hears_quorum(&self.driver, context),
            None => {
                let server = self.driver.leader().and_then(|leader| self.driver.server_of(leader));
                server.is_some_and(|server| !context.is_heard(server))
            }
        };
        if is_amid_silence {
            self.driver.node.raft.election_elapsed = 0;
        }
        if let Some(leader) = &mut self.leader {
            leader.handle_tick(&self.driver);
        } else if !self.driver.is_log_written() {
            return;
        }
        let raft = &mut self.driver.node.raft;
        if (self.timeout.1, self.timeout.2) != (raft.term, raft.state) {
            self.timeout = (ELECTION_TICKS + self.rng.below(ELECTION_TICKS as u64) as usize, raft.term, raft.state);
        }
        // The raft crate draws its timeouts from the thread's generator, and reads them only in a tick.
        raft.set_randomized_election_timeout(self.timeout.0);
        raft.tick();
    }
}
