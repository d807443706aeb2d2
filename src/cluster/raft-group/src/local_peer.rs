//! This server's Raft peer for one stream.
//!
//! A stream can outlive its Raft group: after a loss of quorum, the meta leader closes the group and bootstraps a new
//! one. [`LocalPeer`] resumes a peer after a restart, bootstraps or joins the current group, and replaces a peer whose
//! log may have lost writes.
//!
//! # States
//!
//! The state follows from the fields `group`, `bootstrapping` and `retired`.
//!
//! - **Waiting** (no `group`): the current group is closed, or the assignment does not want this server. A new
//!   assignment leads to *bootstrapping* if it names this incarnation, to *joining* if it wants this server, and to
//!   *released* if it has a committed membership without it.
//! - **Bootstrapping**: the retired log is applied, and the first snapshot of the new group is being written. When that
//!   is durable, the peer is *active* as the only voter. With an empty store, it is *active* at once.
//! - **Joining** (a `group` without content): a new peer with a random ID asks the leader to add it. It is *active*
//!   once it has entries or has installed a snapshot.
//! - **Active**: the peer takes part in Raft. A start with a trusted log of the current group begins here. The peer is
//!   *retired* when its log becomes untrusted, its group is closed or replaced, or its server is released. The
//!   assignment then selects the next state, as for *waiting*.
//! - **Released**: logs and store are deleted, unless the store may have messages that the group has never seen.
//!
//! A retired peer never votes or acknowledges again, but its log and store stay until the new peer has installed a
//! snapshot. They may hold the last copy of an acknowledged entry, from which quorum recovery can bootstrap a group.
//! Only a store with another history than a quorum's is set aside at once.

use std::collections::VecDeque;
use std::sync::Arc;

use clock::{Moment, Rng};

use crate::assignment::{Assignment, BootstrapServer};
use crate::bugs::Bug;
use crate::chosen_log::ChosenLog;
use crate::error::Result;
use crate::group::{RaftGroup, Retention};
use crate::ids::{GroupId, LogIndex, LogPoint, PeerId, ServerId, StreamId};
use crate::liveness::{RaftContext, ServerChange};
use crate::log::{Entry, LogChange, LogIdentity, LogRead, LogState, Payload, RaftSnapshot, StoredLog};
use crate::log_trust::{DataLossCause, LogTrust, TrustRecord};
use crate::membership::Membership;
use crate::message::{Body, Leaders, LogSummary, Message, Report};
use crate::output::Output;
use crate::settings::Settings;

/// The caller's store, as it was opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Store {
    /// It has no snapshot and no content.
    Empty,
    /// It is exactly in the state of its snapshot.
    WithSnapshot(RaftSnapshot),
    /// It has content that no snapshot describes: the stream had one replica, or the snapshot is damaged.
    WithoutSnapshot,
}

/// The store and the logs of a stream, as a server finds them when it starts.
#[derive(Clone, Debug)]
pub struct Recovered {
    pub store: Store,
    /// All logs whose identity names the stream.
    pub logs: Vec<StoredLog>,
}

/// The replica of one stream on this server, through all the groups and peer IDs that it has.
///
/// Inputs take effect in [`Self::poll_output`]; the caller drains it after each input or batch of inputs.
#[derive(Debug)]
pub struct LocalPeer {
    settings: Arc<Settings>,
    assignment: Arc<Assignment>,
    /// This server and its incarnation.
    own: BootstrapServer,
    rng: Rng,
    group: Option<RaftGroup>,
    /// The log and store of an earlier peer, until `group` has replaced them.
    retired: Option<Box<Retired>>,
    /// Logs that are removed when `group` has content.
    old_logs: Vec<PeerId>,
    /// The snapshot from which this server is about to bootstrap the current group.
    bootstrapping: Option<Box<RaftSnapshot>>,
    /// The last group that this incarnation has bootstrapped or resumed.
    bootstrapped: GroupId,
    closed: GroupId,
    outputs: VecDeque<Output>,
}

/// A store and log that take no part in a group, but from which a new one can begin.
#[derive(Debug)]
struct Retired {
    summary: LogSummary,
    unapplied: Vec<Entry>,
    /// The last entry that is known to be committed.
    commit: LogIndex,
    /// The log, if there is one.
    identity: Option<LogIdentity>,
}

impl LocalPeer {
    /// Resumes the stream's log if it is trusted and belongs to the current group. Otherwise bootstraps, joins or
    /// waits.
    ///
    /// The caller waits for [`Liveness::may_start_groups`](crate::Liveness::may_start_groups) before it creates local peers.
    #[must_use]
    pub fn new(
        settings: Arc<Settings>,
        log_trust: &LogTrust,
        assignment: Arc<Assignment>,
        recovered: Recovered,
        rng: &mut Rng,
    ) -> Self {
        let mut local_peer = Self {
            settings,
            own: BootstrapServer { server: log_trust.server(), incarnation: log_trust.incarnation() },
            rng: Rng::seeded(rng.next_u64()),
            group: None,
            retired: None,
            old_logs: recovered.logs.iter().map(|log| log.state.identity.peer).collect(),
            bootstrapping: None,
            bootstrapped: GroupId::default(),
            closed: log_trust.closed(assignment.stream),
            outputs: VecDeque::new(),
            assignment,
        };
        local_peer.recover(log_trust, recovered);
        local_peer.follow_assignment();
        local_peer
    }

    /// Returns the peer as which this server takes part.
    pub fn group(&self) -> Option<&RaftGroup> {
        self.group.as_ref()
    }

    /// Returns that peer for proposals, reads and transfers. The caller drains [`Self::poll_output`] afterwards.
    pub fn group_mut(&mut self) -> Option<&mut RaftGroup> {
        self.group.as_mut()
    }

    /// Takes a newer assignment from the meta log.
    pub fn handle_assignment(&mut self, assignment: Arc<Assignment>) {
        self.assignment = assignment;
        self.follow_assignment();
    }

    /// Takes a message from another server, or a query from the quorum recovery on this one.
    pub fn handle_message(&mut self, context: RaftContext<'_>, from: ServerId, message: Message) {
        // A leader has accepted the new peer and will replace the store, which may have messages that a rescue of the
        // meta group has lost. Set it aside only now: until a leader exists, quorum recovery could still choose it.
        if let (Message::Raft(message), Some(group)) = (&message, &self.group)
            && message.to == group.identity().peer
            && !group.has_content()
            && self.must_keep_store()
        {
            self.set_aside();
        }
        let current = self.group.as_mut().filter(|_| from != self.own.server);
        let peer_in = |group| current.filter(|current| current.identity().group == group);
        match message {
            Message::Raft(message) => match peer_in(message.group).filter(|peer| peer.identity().peer == message.to) {
                Some(peer) => peer.handle_raft(context, from, message),
                None if matches!(message.body, Body::Append { .. } | Body::Heartbeat { .. }) => {
                    self.outputs
                        .push_back(Output::Send(from, Message::Absent { group: message.group, peer: message.to }));
                }
                None => {}
            },
            Message::Join { group, peer } => {
                if let Some(own) = peer_in(group) {
                    own.handle_join(from, peer);
                }
            }
            // It counts from this server too. A leader would otherwise wait for ever for an earlier peer on its own server.
            Message::Absent { group, peer } => {
                let concerns = |own: &&mut RaftGroup| own.identity().group == group && own.identity().peer != peer;
                if let Some(own) = self.group.as_mut().filter(concerns) {
                    own.handle_absent(from, peer);
                }
            }
            Message::Query { group, round, closes } => self.handle_query(from, group, round, closes),
        }
    }

    /// Takes a list of the groups that another server leads.
    pub fn handle_leaders(&mut self, from: ServerId, leaders: &Leaders) {
        if let Some(group) = &mut self.group {
            group.handle_leaders(from, leaders);
        }
    }

    /// Takes an event about another server.
    pub fn handle_server(&mut self, change: ServerChange) {
        if let Some(group) = &mut self.group {
            group.handle_server(change);
        }
    }

    /// Records that the writes of `peer` up to [`LogWrite::number`](crate::LogWrite::number) are complete.
    pub fn handle_written(&mut self, peer: PeerId, number: u64) {
        if let Some(group) = self.peer(peer) {
            group.handle_written(number);
        }
    }

    /// Takes the result of an [`Output::Read`].
    pub fn handle_read(&mut self, read: &LogRead, entries: Result<Vec<Entry>>) {
        if let Some(group) = self.peer(read.peer) {
            group.handle_read(read, entries.as_ref().ok().cloned());
        }
    }

    /// Records that a snapshot is durable, and compacts the log up to it.
    pub fn handle_snapshot_durable(&mut self, snapshot: &RaftSnapshot, retention: Retention) {
        if let Some(snapshot) = self.bootstrapping.take_if(|bootstrapping| **bootstrapping == *snapshot) {
            self.start_peer(PeerId::bootstrap_server(snapshot.group), (snapshot.point, snapshot.membership));
        } else if let Some(group) = &mut self.group {
            group.handle_snapshot_durable(snapshot, retention);
        }
    }

    /// Stops using logs that [`LogTrust::handle_heartbeat`] has found to be untrusted after the start.
    ///
    /// That happens when another server's heartbeat shows that our disk is older than a state that we once reported,
    /// for example after a restore from an image.
    pub fn handle_log_trust(&mut self, log_trust: &LogTrust) {
        self.distrust_logs(|log| log_trust.distrusts(log));
    }

    /// Stops using all logs of earlier incarnations, for a caller that only knows that [`LogTrust::handle_heartbeat`]
    /// has returned true.
    pub fn handle_earlier_logs_untrusted(&mut self) {
        let incarnation = self.own.incarnation;
        self.distrust_logs(|log| log.incarnation < incarnation);
    }

    fn distrust_logs(&mut self, distrusts: impl Fn(&LogIdentity) -> bool) {
        if self.group.as_ref().is_some_and(|group| distrusts(&group.identity())) {
            self.retire();
        }
        if let Some(retired) = &mut self.retired {
            retired.summary.is_trusted &= retired.identity.is_some_and(|identity| !distrusts(&identity));
        }
        self.follow_assignment();
    }

    /// Records the current peer as untrusted. The replica joins again under a new peer ID and fetches a snapshot.
    ///
    /// The old ID cannot be kept: the leader would count entries that the peer no longer has, and the peer could vote a
    /// second time in a term.
    pub fn handle_data_loss(&mut self, cause: DataLossCause) {
        let Some(group) = &self.group else { return };
        let peer = group.identity().peer;
        let has_content = group.has_content();
        self.retire();
        // First, because the record has no cause: after a restart, a snapshot would replace the only copy of that history.
        if cause == DataLossCause::OtherHistory && self.retired.is_some() && self.has_messages() {
            self.set_aside();
            self.remove_old_logs();
        }
        self.outputs.push_back(Output::Record(TrustRecord::Untrusted(peer, cause)));
        if let Some(retired) = self.retired.as_mut().filter(|_| has_content) {
            retired.summary.is_trusted = false;
        }
        self.follow_assignment();
    }

    /// Applies the whole log of a replica that waits to join a group, for a stream that continues without one.
    ///
    /// Returns false, and does nothing, if the replica takes part in its group or is about to bootstrap it.
    pub fn stop_joining(&mut self) -> bool {
        let is_joining = self.bootstrapping.is_none() && self.group.as_ref().is_none_or(|group| !group.has_content());
        if is_joining {
            self.retire();
            self.apply_retired();
        }
        is_joining
    }

    /// Whether the store is in an earlier state of the current group's history, and waits to be replaced.
    pub fn has_earlier_state(&self) -> bool {
        self.group.as_ref().is_some_and(|group| !group.has_content())
            && self.retired.as_ref().is_some_and(|retired| retired.summary.group != GroupId::default())
            && !self.must_keep_store()
    }

    /// Returns the group whose entries the store has, and from which an [`Output::Apply`] is.
    pub fn store_group(&self) -> GroupId {
        let current = self.group.as_ref().filter(|group| group.has_content()).map(|group| group.identity().group);
        current.or(self.retired.as_ref().map(|retired| retired.summary.group)).unwrap_or_default()
    }

    /// Returns the last entry with data that an earlier peer knew to be committed, unless the store has it.
    pub fn last_unapplied(&self) -> Option<LogPoint> {
        let retired = self.retired.as_ref()?;
        let has_data = |entry: &&Entry| matches!(&entry.payload, Payload::Data(data) if !data.is_empty());
        retired.unapplied.iter().filter(has_data).map(|entry| entry.point).rfind(|point| point.index <= retired.commit)
    }

    /// Applies the entries of an earlier peer that are known to be committed, so that the store has all their messages.
    pub fn apply_committed(&mut self) {
        self.apply_retired_up_to(self.retired.as_ref().map_or(0, |retired| retired.commit));
    }

    /// Takes no more part in the group, and applies the rest of the log, for a deleted stream whose store is kept. Returns
    /// the summary of that log, if the store has one. Only [`Self::poll_output`] and [`Self::end`] may follow.
    pub fn apply_whole_log(&mut self) -> Option<LogSummary> {
        self.retire();
        self.apply_retired();
        self.retired.as_ref().filter(|retired| retired.identity.is_some()).map(|retired| retired.summary.clone())
    }

    /// Ends the local peer and returns its last outputs, which remove its logs. The store stays.
    ///
    /// The meta log has dropped the stream, or the stream continues with one replica from a durable snapshot.
    #[must_use]
    pub fn end(mut self) -> Vec<Output> {
        self.retire();
        self.remove_old_logs();
        self.outputs.into()
    }

    /// Returns when [`Self::poll_output`] must be called without an input; `None` while the group is idle.
    pub fn next_deadline(&self) -> Option<Moment> {
        self.group.as_ref()?.next_deadline()
    }

    /// Returns the next effect of the inputs and of the time.
    pub fn poll_output(&mut self, context: RaftContext<'_>) -> Option<Output> {
        loop {
            if let Some(output) = self.outputs.pop_front() {
                return Some(output);
            }
            let group = self.group.as_mut()?;
            if let Some(output) = group.poll_output(context) {
                return Some(output);
            }
            if let Some(cause) = group.data_loss() {
                self.handle_data_loss(cause);
            } else if group.has_content() && (self.retired.is_some() || !self.old_logs.is_empty()) {
                self.retired = None;
                self.remove_old_logs();
            } else {
                return None;
            }
        }
    }

    fn peer(&mut self, peer: PeerId) -> Option<&mut RaftGroup> {
        self.group.as_mut().filter(|group| group.identity().peer == peer)
    }

    fn remove_old_logs(&mut self) {
        self.outputs.extend(self.old_logs.drain(..).map(|peer| Output::Log(LogChange::Remove(peer))));
    }

    fn recover(&mut self, log_trust: &LogTrust, Recovered { store, logs }: Recovered) {
        let without_log = |group, end, memberships| {
            let summary = LogSummary { group, end, is_trusted: false, memberships };
            Box::new(Retired { summary, unapplied: Vec::new(), commit: 0, identity: None })
        };
        self.retired = match &store {
            Store::Empty => None,
            Store::WithSnapshot(snapshot) => {
                Some(without_log(snapshot.group, snapshot.point, vec![snapshot.membership.clone()]))
            }
            Store::WithoutSnapshot => Some(without_log(GroupId::default(), LogPoint::default(), Vec::new())),
        };
        let Some(chosen) = ChosenLog::choose(log_trust, store, logs) else { return };
        let identity = chosen.log.state.identity;
        let cause = chosen.loss();
        let ChosenLog { mut log, base } = chosen;
        let was_trusted = !log_trust.distrusts(&identity);
        if let Some(cause) = cause.filter(|_| was_trusted) {
            self.outputs.push_back(Output::Record(TrustRecord::Untrusted(identity.peer, cause)));
        }
        let Some((applied, membership)) = base else { return };
        if was_trusted && cause.is_none() {
            self.retired = None;
            self.old_logs.retain(|peer| *peer != identity.peer);
            self.bootstrapped = identity.group;
            self.start_group(log, (applied, membership));
        } else {
            log.continue_from(applied);
            let unapplied: Vec<_> =
                log.entries.iter().filter(|entry| entry.point.index > applied.index).cloned().collect();
            let summary =
                LogSummary { is_trusted: false, ..summarize(identity, log.end(), &membership, unapplied.iter()) };
            self.retired =
                Some(Box::new(Retired { summary, unapplied, commit: log.state.commit, identity: Some(identity) }));
        }
    }

    /// Decides, from the assignment, in which group this server takes part.
    fn follow_assignment(&mut self) {
        let assignment = self.assignment.clone();
        let is_open = assignment.group > self.closed;
        let is_released = assignment.releases(self.own.server);
        self.bootstrapping.take_if(|snapshot| snapshot.group != assignment.group || !is_open);
        if self
            .group
            .as_ref()
            .is_some_and(|group| group.identity().group != assignment.group || !is_open || is_released)
        {
            self.retire();
        }
        debug_assert!(self.group.is_none() || self.bootstrapping.is_none(), "the peer starts after its bootstrap");
        if let Some(group) = &mut self.group {
            return group.set_assignment(assignment);
        }
        let has_bootstrapped =
            self.bootstrapped >= assignment.group || assignment.reported_membership().is_some_and(|it| it.index > 0);
        if is_released {
            if !self.must_keep_store() {
                self.remove_old_logs();
                assert!(self.group.is_none(), "the store of a running peer is not deleted");
                self.outputs.extend(self.retired.take().map(|_| Output::Delete));
            }
        } else if is_open && assignment.bootstrap_server == self.own && !has_bootstrapped {
            self.bootstrap(assignment.group);
        } else if is_open && self.bootstrapping.is_none() && assignment.wants(self.own.server) {
            let peer = PeerId::random(&mut self.rng);
            self.start_peer(peer, Default::default());
        }
    }

    fn bootstrap(&mut self, group: GroupId) {
        assert!(group > self.bootstrapped, "a second bootstrap would give the group two histories");
        self.bootstrapped = group;
        let membership = Membership::initial(group, self.own.server);
        if self.retired.is_none() {
            return self.start_peer(PeerId::bootstrap_server(group), (LogPoint::default(), membership));
        }
        self.apply_retired();
        // The store has content that no entry of the new log describes. A member that replayed the log from its first
        // entry would miss it, so the log starts after index 1, which forces all other members to fetch a snapshot.
        let snapshot = RaftSnapshot { group, point: LogPoint { term: 1, index: 1 }, membership };
        self.outputs.push_back(Output::TakeSnapshot(snapshot.clone()));
        self.bootstrapping = Some(Box::new(snapshot));
    }

    /// Whether the store may have messages that the current group has never seen. One of a later group remains from a
    /// history that the meta group has lost.
    fn must_keep_store(&self) -> bool {
        let is_unseen = |group| !self.assignment.supersedes(group) || group > self.assignment.group;
        self.has_messages() && self.retired.as_ref().is_some_and(|retired| is_unseen(retired.summary.group))
    }

    /// Whether the store is that of a stream. The cluster metadata is never set aside.
    fn has_messages(&self) -> bool {
        self.assignment.stream != StreamId::META
    }

    /// Completes the retired store from its log, and continues with an empty one.
    fn set_aside(&mut self) {
        self.apply_retired();
        self.retired = None;
        self.outputs.push_back(Output::SetAside);
    }

    /// Applies the rest of the retired log, including entries that are not known to be committed.
    ///
    /// A follower learns of a commit after the publisher does. Any of these entries may have been acknowledged, so
    /// dropping them could lose messages.
    fn apply_retired(&mut self) {
        self.apply_retired_up_to(LogIndex::MAX);
    }

    fn apply_retired_up_to(&mut self, last: LogIndex) {
        let Some(retired) = &mut self.retired else { return };
        let count = retired.unapplied.partition_point(|entry| entry.point.index <= last);
        for Entry { point, payload } in retired.unapplied.drain(..count).filter(|_| !Bug::TailNotApplied.is_on()) {
            if let Payload::Data(data) = payload
                && !data.is_empty()
            {
                self.outputs.push_back(Output::Apply(point, data));
            }
        }
    }

    fn start_peer(&mut self, peer: PeerId, base: (LogPoint, Membership)) {
        assert!(self.assignment.group > self.closed, "a closed group gets no new peer");
        let identity = LogIdentity {
            stream: self.assignment.stream,
            group: self.assignment.group,
            peer,
            incarnation: self.own.incarnation,
        };
        self.start_group(StoredLog { state: LogState::empty(identity), entries: Vec::new() }, base);
    }

    fn start_group(&mut self, log: StoredLog, base: (LogPoint, Membership)) {
        debug_assert!(self.group.is_none(), "the previous peer is retired first");
        let rng = Rng::seeded(self.rng.next_u64());
        let needs_snapshot = self.retired.is_some();
        self.group =
            Some(RaftGroup::new(self.settings.clone(), self.assignment.clone(), log, base, needs_snapshot, rng));
    }

    /// Ends the current peer.
    fn retire(&mut self) {
        let Some(mut group) = self.group.take() else { return };
        self.outputs.extend(group.stop());
        let identity = group.identity();
        if group.has_content() {
            let summary = summarize(identity, group.end(), group.membership(), group.unapplied());
            let unapplied = group.unapplied().cloned().collect();
            let commit = group.committed();
            self.retired = Some(Box::new(Retired { summary, unapplied, commit, identity: Some(identity) }));
            self.old_logs.push(identity.peer);
        } else {
            self.outputs.push_back(Output::Log(LogChange::Remove(identity.peer)));
        }
    }

    fn handle_query(&mut self, from: ServerId, group: GroupId, round: u64, closes: bool) {
        if closes && group > self.closed {
            self.closed = group;
            self.follow_assignment();
            // The record precedes the report. A server that forgot the closing in a restart would vote in the old group again,
            // which could then acknowledge messages beside the new one.
            if !Bug::ClosingNotStored.is_on() {
                self.outputs.push_back(Output::Record(TrustRecord::Closed(self.assignment.stream, group)));
            }
        }
        let current = self.group.as_ref().filter(|current| current.identity().group == group);
        let log = match self.group.as_ref().filter(|peer| peer.has_content()) {
            Some(peer) => Some(summarize(peer.identity(), peer.end(), peer.membership(), peer.unapplied())),
            None => self.retired.as_ref().map(|retired| retired.summary.clone()),
        };
        let is_bootstrapping = self.bootstrapping.as_ref().is_some_and(|snapshot| snapshot.group == group);
        let report = Report {
            round,
            incarnation: self.own.incarnation,
            is_closed: self.closed >= group,
            leads: is_bootstrapping || current.is_some_and(|current| current.leadership().is_some()),
            peer: current.map(|current| current.identity().peer),
            log,
        };
        self.outputs.push_back(Output::Report(from, report));
    }
}

/// Describes a trusted log for quorum recovery.
fn summarize<'a>(
    identity: LogIdentity,
    end: LogPoint,
    applied: &Membership,
    unapplied: impl Iterator<Item = &'a Entry>,
) -> LogSummary {
    let mut memberships = vec![applied.clone()];
    for entry in unapplied {
        if let Payload::Membership(membership) = &entry.payload {
            memberships.push(membership.clone());
        }
    }
    // Before the entry that adds it, a new peer may lack what an earlier peer on its server has acknowledged.
    let is_trusted = memberships.iter().any(|membership| membership.member(identity.peer).is_some());
    LogSummary { group: identity.group, end, is_trusted, memberships }
}
