//! The order in which a `Ready` of the raft crate is processed, and the messages that wait for writes.
//!
//! 1. A leader's messages leave at once, so that its followers write while it does. So do the responses to its heartbeats.
//! 2. A fetched snapshot is installed before the log is reset to it.
//! 3. Entries go into the window, and with term, vote and commit index into one write.
//! 4. All other messages wait until this write and all earlier ones are complete.
//! 5. Committed entries are applied, memberships among them; only then does the applied index move.
//!
//! Step 4 protects acknowledged data. If a vote left before its sync, a restart could make this peer vote twice in one
//! term. If the response to an append did, the leader could commit an entry that a power failure then removes from the
//! quorum.
//!
//! # The first write
//!
//! The bootstrap server of a new stream is its only voter, so it commits its first entry, the learners and the joint membership by
//! itself. These share one write. Until that is complete, no message leaves and no snapshot is taken, so nothing outside the process
//! depends on them. A crash leaves all of them or no log, and without a log the meta leader names a new group.

use std::collections::VecDeque;
use std::sync::Arc;

use raft::eraftpb::{self, HardState};
use raft::{Config, RaftState, RawNode, Ready, StateRole};

use super::translate::{self, LOGGER};
use super::window::Window;
use crate::bugs::Bug;
use crate::ids::{LogIndex, LogPoint, PeerId, ServerId, Term};
use crate::log::{Entry, LogChange, LogIdentity, LogState, LogWrite, Payload, RaftSnapshot, StoredLog};
use crate::log_trust::DataLossCause;
use crate::membership::Membership;
use crate::message::{Message, RaftMessage};
use crate::output::Output;
use crate::settings::Settings;

const HEARTBEAT_TICKS: usize = 10;
pub(super) const ELECTION_TICKS: usize = 40;

/// Messages that wait for one write. More are dropped, as a network may drop them.
const HELD_MAX: usize = 4096;

/// Senders outside the membership whose servers are remembered, so that they get responses.
const STRANGERS_MAX: usize = 8;

/// A node of the raft crate with its log, its membership and its outputs.
pub(super) struct Driver {
    pub(super) node: RawNode<Window>,
    pub(super) settings: Arc<Settings>,
    pub(super) membership: Membership,
    pub(super) outputs: VecDeque<Output>,
    /// Reads that a quorum has confirmed, with the index that they wait for.
    pub(super) confirmed_reads: VecDeque<(u64, LogIndex)>,
    /// The bytes of the log up to the last snapshot.
    pub(super) snapshotted_bytes: u64,
    /// Set when the replica must not continue.
    pub(super) data_loss: Option<DataLossCause>,
    /// The term of the log when this incarnation began to use it.
    pub(super) first_term: Term,
    /// The state in the last write.
    stored: LogState,
    /// Whether entries stay in the window for [the first write](self#the-first-write).
    pub(super) defers_first_write: bool,
    pending: VecDeque<Pending>,
    writes: u64,
    strangers: VecDeque<(PeerId, ServerId)>,
}

/// A write that is not complete.
struct Pending {
    number: u64,
    /// The last `Ready` that is persisted with it, or 0.
    ready: u64,
    changes_vote: bool,
    changes_log: bool,
    held: Vec<Output>,
}

impl Driver {
    /// Continues `log` from the caller's state, which is at `applied` and has `membership`.
    pub(super) fn new(settings: Arc<Settings>, mut log: StoredLog, applied: LogPoint, membership: Membership) -> Self {
        let stored = log.state;
        log.continue_from(applied);
        let LogState { identity, term, vote, commit, start, .. } = log.state;
        let hard_state = HardState { term, vote: vote.map_or(0, |vote| vote.0), commit, ..HardState::default() };
        let mut window =
            Window::new(RaftState::new(hard_state, translate::to_conf_state(&membership)), start, &settings);
        window.append(&log.entries);
        let snapshotted_bytes = window.bytes_through(applied.index);
        let config = Config {
            id: identity.peer.0,
            election_tick: ELECTION_TICKS,
            heartbeat_tick: HEARTBEAT_TICKS,
            applied: applied.index,
            max_size_per_msg: settings.append_bytes_max,
            check_quorum: true,
            pre_vote: true,
            skip_bcast_commit: true,
            ..Config::default()
        };
        let mut node =
            RawNode::new(&config, window, &LOGGER).expect("the settings are fixed and memberships are checked");
        node.mut_store().initial = None;
        Self {
            node,
            settings,
            membership,
            outputs: VecDeque::new(),
            confirmed_reads: VecDeque::new(),
            snapshotted_bytes,
            data_loss: None,
            first_term: term,
            stored,
            defers_first_write: false,
            pending: VecDeque::new(),
            writes: 0,
            strangers: VecDeque::new(),
        }
    }

    pub(super) fn identity(&self) -> LogIdentity {
        self.stored.identity
    }

    pub(super) fn peer(&self) -> PeerId {
        self.stored.identity.peer
    }

    pub(super) fn is_leader(&self) -> bool {
        self.node.raft.state == StateRole::Leader
    }

    pub(super) fn leader(&self) -> Option<PeerId> {
        Some(PeerId(self.node.raft.leader_id)).filter(|leader| leader.0 != 0)
    }

    pub(super) fn last(&self) -> LogIndex {
        self.node.raft.raft_log.last_index()
    }

    pub(super) fn committed(&self) -> LogIndex {
        self.node.raft.raft_log.committed
    }

    pub(super) fn applied(&self) -> LogIndex {
        self.node.raft.raft_log.applied
    }

    /// Whether all entries are written. The raft crate panics if a node wins an election before that.
    pub(super) fn is_log_written(&self) -> bool {
        self.node.raft.raft_log.persisted == self.last() && self.pending.iter().all(|write| !write.changes_log)
    }

    /// Whether the term and the vote are written. No message leaves before that.
    pub(super) fn is_vote_written(&self) -> bool {
        self.pending.iter().all(|write| !write.changes_vote)
    }

    /// Returns the bytes of the entries after `index`, including those that no `Ready` has taken yet.
    pub(super) fn bytes_after(&self, index: LogIndex) -> u64 {
        self.node.store().bytes_after(index) + self.node.raft.raft_log.unstable.entries_size as u64
    }

    /// Whether so much waits for the disk that a follower drops appends. The leader sends them again.
    pub(super) fn is_backlogged(&self) -> bool {
        let unwritten = self.bytes_after(self.node.raft.raft_log.persisted);
        let settings = &self.settings;
        unwritten > 4 * settings.window_bytes_max
            || (unwritten > settings.append_bytes_max / 16
                && settings.budget.used() > settings.budget.max().saturating_mul(2))
    }

    /// Frees the buffers that only a busy group needs.
    pub(super) fn rest(&mut self) {
        self.node.raft.maybe_free_inflight_buffers();
        self.node.raft.raft_log.unstable.entries.shrink_to_fit();
        self.node.mut_store().rest();
        self.outputs.shrink_to_fit();
        self.confirmed_reads.shrink_to_fit();
        self.pending.shrink_to_fit();
        self.strangers.shrink_to_fit();
    }

    /// Ends a leadership or a lease. The term and the vote stay.
    pub(super) fn forget_leader(&mut self) {
        let term = self.node.raft.term;
        self.node.raft.become_follower(term, raft::INVALID_ID);
    }

    pub(super) fn server_of(&self, peer: PeerId) -> Option<ServerId> {
        let stranger = || self.strangers.iter().find(|(known, _)| *known == peer).map(|(_, server)| *server);
        self.membership.member(peer).map(|member| member.server).or_else(stranger)
    }

    /// Records where a message came from. Returns false if the peer is known to be on another server.
    pub(super) fn record_sender(&mut self, peer: PeerId, server: ServerId) -> bool {
        if let Some(known) = self.server_of(peer) {
            return known == server;
        }
        self.strangers.truncate(STRANGERS_MAX - 1);
        debug_assert!(self.strangers.iter().all(|(known, _)| *known != peer), "a peer has one server");
        self.strangers.push_front((peer, server));
        true
    }

    /// Appends an entry on a leader that is not handing over, and sends it.
    pub(super) fn append(&mut self, mut payload: Payload) -> LogIndex {
        debug_assert!(self.is_leader(), "only a leader appends its own entries");
        let raft = &mut self.node.raft;
        debug_assert!(raft.lead_transferee.is_none(), "a new entry would leave the successor behind");
        let point = LogPoint { term: raft.term, index: raft.raft_log.last_index() + 1 };
        if let Payload::Membership(membership) = &mut payload {
            assert!(!raft.has_pending_conf(), "one membership change at a time");
            membership.index = point.index;
            raft.pending_conf_index = point.index;
        }
        // A proposal would have to be in the format of `protobuf`.
        assert!(raft.append_entry(&mut [Entry { point, payload }.to_raft()]), "uncommitted entries have no limit");
        raft.bcast_append();
        point.index
    }

    pub(super) fn process_ready(&mut self) {
        let mut ready = self.node.ready();
        let raft = &self.node.raft;
        let changes_vote = (raft.term, raft.vote) != (self.stored.term, self.stored.vote.map_or(0, |vote| vote.0));
        if self.defers_first_write {
            // The followers get all entries in one message afterwards.
            drop((ready.take_messages(), ready.take_persisted_messages()));
        }
        // The response to a heartbeat promises nothing about the log. If it waited behind syncs of a few seconds, the leader would
        // miss its quorum and step down, and the messages that wait for it would be lost.
        let mut promises = ready.take_persisted_messages();
        let mut messages = ready.take_messages();
        messages.extend(promises.extract_if(.., |it| it.get_msg_type() == eraftpb::MessageType::MsgHeartbeatResponse));
        let mut held = self.address(messages);
        // The raft crate makes a single voter leader before its new term is durable. Hold its messages until then:
        // after a crash it could lead the same term again, and append different entries at the same indexes.
        if !changes_vote && self.is_vote_written() {
            self.outputs.extend(held.drain(..));
        }
        // Votes and acknowledgements always wait for their write. Otherwise a peer that restarts could vote a second time in
        // the term, or lack an entry for which the leader has counted it.
        held.extend(self.address(promises));
        if Bug::RespondsBeforeSync.is_on() {
            self.outputs.extend(held.drain(..));
        }
        self.store(&mut ready, changes_vote);

        let number = ready.number();
        let committed = ready.take_committed_entries();
        let reads = ready.take_read_states();
        self.confirmed_reads.extend(reads.iter().map(|read| (translate::from_context(&read.request_ctx), read.index)));
        self.node.advance_append_async(ready);
        if let Some(write) = self.pending.back_mut() {
            debug_assert!(write.ready <= number, "writes persist the `Ready`s in order");
            write.ready = number;
            held.truncate(HELD_MAX.saturating_sub(write.held.len()));
            write.held.append(&mut held);
            debug_assert!(write.held.len() <= HELD_MAX, "the messages that wait for a write are limited");
        } else {
            self.node.on_persist_ready(number);
            self.outputs.extend(held);
        }
        self.apply(translate::from_entries(committed));
    }

    fn address(&self, messages: Vec<eraftpb::Message>) -> Vec<Output> {
        let to_output = |message: RaftMessage| Some(Output::Send(self.server_of(message.to)?, Message::Raft(message)));
        // Votes for a term that this peer has left would cost the voters a sync for nothing.
        let is_outdated = |it: &eraftpb::Message| {
            it.get_msg_type() == eraftpb::MessageType::MsgRequestVote && it.term < self.node.raft.term
        };
        messages
            .into_iter()
            .filter(|it| !is_outdated(it))
            .filter_map(|it| translate::from_raft(self.stored.identity.group, it).and_then(to_output))
            .collect()
    }

    fn store(&mut self, ready: &mut Ready, changes_vote: bool) {
        let has_snapshot = !ready.snapshot().is_empty();
        if has_snapshot {
            let snapshot = translate::from_snapshot(ready.snapshot());
            self.node.mut_store().reset(snapshot.point);
            // `advance_apply_to` would wait for the write. Until then, an election would read compacted entries.
            self.node.raft.raft_log.applied = snapshot.point.index;
            self.snapshotted_bytes = self.node.store().bytes_through(snapshot.point.index);
            self.membership = snapshot.membership.clone();
            self.outputs.push_back(Output::InstallSnapshot(snapshot));
        }
        let entries = translate::from_entries(ready.take_entries());
        let changes_log = has_snapshot || !entries.is_empty();
        if !changes_vote && !changes_log {
            return;
        }
        debug_assert!(entries.is_sorted_by(|a, b| a.point.index + 1 == b.point.index), "a write has no gaps");
        assert!(entries.first().is_none_or(|it| it.point.index > self.applied()), "applied entries are final");
        self.node.mut_store().append(&entries);
        debug_assert!(self.node.store().last() == self.last(), "the window has all entries of the raft crate");
        let raft = &self.node.raft;
        assert!(raft.term >= self.stored.term, "the term never falls");
        assert!(
            raft.term > self.stored.term || self.stored.vote.is_none_or(|vote| [0, raft.vote].contains(&vote.0)),
            "a peer votes once in a term"
        );
        self.stored.term = raft.term;
        self.stored.vote = Some(PeerId(raft.vote)).filter(|vote| vote.0 != 0);
        // Raft does not require a stored commit index. But memberships take effect when they are committed, so a peer that
        // restarts without it would campaign among members that have left and deleted their replicas.
        if !Bug::CommitNotStored.is_on() {
            self.stored.commit = raft.raft_log.committed;
        }
        if self.defers_first_write {
            return;
        }
        // With `sync_interval`, the operator accepts that entries are lost, but a lost vote could elect two leaders in a term.
        let must_sync = changes_vote || self.settings.syncs_entries;
        let number = self.write(entries, must_sync);
        self.pending.push_back(Pending { number, ready: 0, changes_vote, changes_log, held: Vec::new() });
    }

    /// Writes the entries that were deferred. The next append to each follower begins with them.
    pub(super) fn begin_first_write(&mut self) {
        if !std::mem::take(&mut self.defers_first_write) {
            return;
        }
        self.stored.commit = self.committed();
        let entries: Vec<_> = self.node.store().entries_from(1).cloned().collect();
        assert_eq!(entries.len() as u64, self.last(), "the window has all deferred entries");
        let number = self.write(entries, true);
        self.pending.push_back(Pending { number, ready: 0, changes_vote: true, changes_log: true, held: Vec::new() });
        for (_, progress) in self.node.raft.mut_prs().iter_mut().filter(|(_, progress)| progress.matched == 0) {
            progress.become_probe();
        }
    }

    /// Whether the applied entries are written. Only those of the first write are applied before that.
    pub(super) fn is_applied_written(&self) -> bool {
        let is_first = |write: &Pending| write.number == 1 && self.first_term == 0 && self.is_bootstrap_server();
        !self.defers_first_write && !self.pending.front().is_some_and(is_first)
    }

    pub(super) fn is_bootstrap_server(&self) -> bool {
        self.peer() == PeerId::bootstrap_server(self.identity().group)
    }

    fn write(&mut self, entries: Vec<Entry>, must_sync: bool) -> u64 {
        let window = self.node.store();
        let compacts = self.stored.start != window.start();
        self.stored.start = window.start();
        self.stored.last = window.last();
        self.stored.commit = self.stored.commit.max(window.start().index);
        debug_assert!(entries.last().is_none_or(|it| it.point.index == self.stored.last), "a write ends the log");
        self.writes += 1;
        let state = LogState { vote: self.stored.vote.filter(|_| !Bug::VoteNotStored.is_on()), ..self.stored };
        let write = LogWrite { number: self.writes, state, compacts, entries, must_sync };
        self.outputs.push_back(Output::Log(LogChange::Write(write)));
        self.writes
    }

    pub(super) fn handle_written(&mut self, number: u64) {
        while let Some(write) = self.pending.pop_front_if(|write| write.number <= number) {
            self.node.on_persist_ready(write.ready);
            self.outputs.extend(write.held);
        }
    }

    fn apply(&mut self, entries: Vec<Entry>) {
        let mut applied = None;
        for Entry { point, payload } in entries {
            assert!(point.index > self.applied(), "no entry is applied twice");
            assert!(point.index <= self.committed(), "only committed entries are applied");
            match payload {
                Payload::Data(data) if data.is_empty() => {}
                Payload::Data(data) => self.outputs.push_back(Output::Apply(point, data)),
                Payload::Membership(next) => {
                    if !self.apply_membership(next) {
                        self.data_loss = Some(DataLossCause::ImpossibleMembership);
                        break;
                    }
                }
            }
            applied = Some(point.index);
        }
        if let Some(applied) = applied {
            self.node.advance_apply_to(applied);
        }
    }

    fn apply_membership(&mut self, next: Membership) -> bool {
        // The raft crate lets a removed leader continue, and panics at its next write.
        if self.is_leader() && next.member(self.peer()).is_none_or(|member| member.role == crate::Role::Learner) {
            self.forget_leader();
        }
        let changes = translate::to_changes(&self.membership, &next);
        let is_applied = changes.iter().all(|change| self.node.apply_conf_change(change).is_ok())
            && translate::is_same(&next, self.node.raft.prs().conf().to_conf_state());
        if is_applied {
            self.membership = next;
        }
        is_applied
    }

    /// Drops the entries up to `index`, which a durable snapshot includes. Nothing waits for this write.
    pub(super) fn compact(&mut self, index: LogIndex) {
        assert!(index <= self.applied(), "only applied entries are compacted");
        let window = self.node.mut_store();
        if let Some(start) = window.point(index).filter(|_| index > window.start().index) {
            window.compact(start);
            self.write(Vec::new(), false);
        }
    }

    /// Returns the snapshot of the applied state.
    pub(super) fn snapshot(&self) -> Option<RaftSnapshot> {
        let point = self.node.store().point(self.applied())?;
        let snapshot = RaftSnapshot { group: self.stored.identity.group, point, membership: self.membership.clone() };
        (!snapshot.membership.members.is_empty() && point.index > 0 && self.is_applied_written()).then_some(snapshot)
    }
}
