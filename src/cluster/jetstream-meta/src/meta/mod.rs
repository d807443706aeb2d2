//! [`Meta`]: the part of one server in the meta group.

mod bootstrap;
mod discovery;
mod extension;
mod lost_quorum;
mod outbox;
mod replica;
mod requests;
mod transfers;

use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use clock::{Moment, Rng};
use level::{Level, Upgrade};
use raft_group::{
    DataLossCause, HostEffect, HostInput, Lane, LinkKind, LocalPeer, LogPoint, LogTrust, Member, Message, Output,
    RaftSnapshot, Refusal, Report, Retention, Role, ServerChange, ServerId, Settings, StoredLog, StreamId, TrustRecord,
};

use self::discovery::{Discovery, Holdings};
use self::extension::{OwnStreams, Refusals};
use self::outbox::Outbox;
use self::replica::MetaReplica;
use self::transfers::Transfers;
use crate::codec::encode;
use crate::error::Error;
use crate::leader::{Effect, MetaLeader};
use crate::message::{Hello, MetaMessage};
use crate::metadata::ClusterMetadata;
use crate::output::{MemberState, MetaOutput, MetaStatus};
use crate::planner::Context;
use crate::record::{ClusterId, Phase};
use crate::request::{Done, Offer, StreamReport};
use crate::settings::{MetaContext, MetaSettings, Routes};
use crate::snapshot::{MetaFiles, SnapshotWritten};

/// The intervals in which control messages without a response are repeated: until this server has a leader, and
/// afterwards.
const TICK_UNSETTLED: Duration = Duration::from_millis(100);
const TICK: Duration = Duration::from_secs(1);

/// After this time without a change, an empty entry takes the commit index to all logs. A server that then restarts
/// knows that its metadata is current, and runs its streams without a meta leader. One that is cut off within this time and
/// then killed keeps its streams offline until it reaches a leader. For a leafnode, that is until its hub is back.
const SEAL_DELAY: Duration = Duration::from_millis(100);
/// The same while a new group is about to report its members. On a slow disk, that report would wait for the empty entry.
const BOOTSTRAP_SEAL_DELAY: Duration = Duration::from_millis(500);

/// The replica of the meta group on one server.
///
/// Inputs take effect in [`Self::poll_output`], which the caller drains after each batch of them.
pub struct Meta {
    settings: MetaSettings,
    replica: MetaReplica,
    discovery: Discovery,
    leader: Option<MetaLeader>,
    outbox: Outbox,
    transfers: Transfers,
    /// Members that wait for a transfer of the metadata.
    behind: Vec<Member>,
    /// Where the log ends, while no leader is known.
    end: Option<LogPoint>,
    /// Whether this incarnation has had the leader's metadata as a member that is not leaving. A removal that it learns of
    /// before that came before its start.
    has_served: bool,
    /// Why this leafnode does not join the cluster of its hub.
    hub_conflict: Option<String>,
    own_streams: OwnStreams,
    refusals: Refusals,
    reported: Reported,
    tick_due: Moment,
    seal_due: Option<Moment>,
    rng: Rng,
    /// Control messages from this server to itself.
    own_controls: VecDeque<MetaMessage>,
    outputs: VecDeque<MetaOutput>,
}

/// What was last reported to the caller and the other servers.
#[derive(Default)]
struct Reported {
    cluster: Option<ClusterId>,
    leader: Option<ServerId>,
    /// The leadership of the last [`MetaOutput::Elected`].
    elected: Option<raft_group::Leadership>,
    is_current: bool,
    revision: Option<u64>,
    /// The leader to which a revision was reported.
    applied: Option<(ServerId, u64)>,
    /// Why this server takes no part.
    obstacle: Option<MemberState>,
}

impl fmt::Debug for Meta {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Meta").field("table", &self.replica.metadata).finish_non_exhaustive()
    }
}

impl Meta {
    /// Reads the snapshot and resumes the log. `logs` are those of [`StreamId::META`].
    ///
    /// The caller waits for [`Liveness::may_start_groups`](raft_group::Liveness::may_start_groups) first.
    ///
    /// # Errors
    /// The snapshot cannot be read, or needs another key or version. A damaged snapshot is no error: it is fetched again.
    pub fn open(
        settings: MetaSettings,
        files: MetaFiles,
        raft: &Settings,
        log_trust: &LogTrust,
        logs: Vec<StoredLog>,
        rng: &mut Rng,
    ) -> Result<Self, Error> {
        let replica = MetaReplica::open(files, settings.tuning.level, raft, log_trust, logs, rng)?;
        let mut discovery = Discovery::default();
        discovery.head = replica.metadata.cluster_id().map(|_| (*replica.metadata.head).clone());
        discovery.has_metadata = discovery.head.is_some();
        let mut meta = Self {
            settings,
            replica,
            discovery,
            leader: None,
            outbox: Outbox::new(rng.next_u64()),
            transfers: Transfers::default(),
            behind: Vec::new(),
            end: None,
            has_served: false,
            hub_conflict: None,
            own_streams: OwnStreams::default(),
            refusals: Refusals::default(),
            reported: Reported::default(),
            tick_due: Moment::default(),
            seal_due: None,
            rng: Rng::seeded(rng.next_u64()),
            own_controls: VecDeque::new(),
            outputs: VecDeque::new(),
        };
        meta.replica.follow(&meta.discovery);
        Ok(meta)
    }

    /// Returns the cluster that this server belongs to or joins.
    pub fn cluster_id(&self) -> Option<ClusterId> {
        self.discovery.head.as_ref().map(|head| head.cluster)
    }

    /// Returns the applied metadata, for monitoring only: it may be older than in the last incarnation.
    pub fn metadata(&self) -> &ClusterMetadata {
        &self.replica.metadata
    }

    /// Returns the local peer, unless this server has left the meta group.
    pub fn local_peer(&self) -> Option<&LocalPeer> {
        self.replica.local_peer.as_ref()
    }

    /// Describes the meta group.
    pub fn status(&self, turn: MetaContext<'_>) -> MetaStatus {
        let member_state = match &self.reported.obstacle {
            Some(obstacle) => obstacle.clone(),
            None if self.discovery.head.is_none() => MemberState::Waiting(self.discovery.missing()),
            None if !self.replica.is_member() => MemberState::Joining,
            None if self.reported.leader.is_none() => MemberState::Leaderless,
            None if !self.reported.is_current => MemberState::CatchingUp,
            None => self.level_obstacle().map_or(MemberState::Current, MemberState::BelowLevel),
        };
        MetaStatus {
            member_state,
            leader: self.reported.leader,
            group: self.replica.group().map(|group| group.status(turn.raft())),
            refused: self
                .discovery
                .refused()
                .chain(self.leader.iter().flat_map(MetaLeader::refused).cloned())
                .collect(),
            stalled: self.leader.as_ref().map(MetaLeader::stalled).unwrap_or_default(),
            has_unkept_consumers: self.outbox.has_consumers(),
        }
    }

    /// Takes an input for [`StreamId::META`], or one for all local peers.
    pub fn handle_host(&mut self, turn: MetaContext<'_>, input: HostInput) {
        let Some(local_peer) = &mut self.replica.local_peer else { return };
        match input {
            // No quorum recovery closes the meta group; a rescue replaces it.
            HostInput::Message(_, Message::Query { .. }) => {}
            HostInput::Message(from, message) => local_peer.handle_message(turn.raft(), from, message),
            HostInput::Control(from, bytes) => match MetaMessage::decode(&bytes) {
                Ok(control) => self.handle_control(turn, from, control),
                Err(error) => tracing::debug!("JetStream cluster ignores a message of server {from}: {error}"),
            },
            HostInput::Leaders(from, leaders) => local_peer.handle_leaders(from, &leaders),
            HostInput::Server(change) => {
                local_peer.handle_server(change);
                self.handle_server(turn, change);
            }
            HostInput::Written(peer, number) => local_peer.handle_written(peer, number),
            HostInput::Read(read, entries) => local_peer.handle_read(&read, entries),
            HostInput::SnapshotWanted | HostInput::SnapshotSuggested => self.replica.want_snapshot(),
            HostInput::EarlierLogsUntrusted => local_peer.handle_earlier_logs_untrusted(),
            HostInput::StepDown => {
                let is_willing = |server| !turn.servers.avoids_leadership(server);
                // Without a successor it continues to lead.
                let _ = local_peer.group_mut().map(|group| group.transfer_leadership(turn.raft(), is_willing));
            }
            HostInput::LogFailed => self.leave(MemberState::Failed("the Raft log cannot be written".to_owned())),
        }
    }

    /// Takes the configuration after a reload.
    pub fn handle_settings(&mut self, settings: MetaSettings) {
        self.settings = settings;
    }

    /// Takes the state of the connections: after [`Self::open`], and whenever it changes.
    pub fn handle_routes(&mut self, routes: Routes) {
        self.discovery.handle_routes(routes, self.replica.own.server);
    }

    /// Takes the response of a stream's replica to a [`MetaOutput::Query`].
    pub fn handle_recovery_report(&mut self, turn: MetaContext<'_>, stream: StreamId, from: ServerId, report: Report) {
        let context = Context { settings: &self.settings, peers: &self.discovery.peers, turn };
        if let Some(leader) = &mut self.leader {
            leader.handle_recovery_report(context, stream, from, report);
        }
    }

    /// Takes a report of a stream on this server, and repeats it until the meta leader has it.
    pub fn report(&mut self, stream: StreamId, report: StreamReport) {
        self.outbox.add_report(stream, report);
    }

    /// Whether a restore on this server may be confirmed, because the meta leader has published that the stream exists.
    ///
    /// This server's metadata is not enough. Two followers can commit and apply an entry while the leader still syncs it. The
    /// leader decides whether a stream exists, and would deny that to the client's next request. It responds to
    /// [`StreamReport::Restored`] only after it has published the result, and a later leader starts with all committed entries.
    pub fn has_finished_restore(&self, stream: StreamId) -> bool {
        self.replica.metadata.stream(stream).is_some_and(|record| record.phase != Phase::Restoring)
            && !self.outbox.has_report(stream, &StreamReport::Restored)
    }

    /// Takes the result of a [`MetaOutput::WriteSnapshot`].
    pub fn handle_snapshot_written(&mut self, written: SnapshotWritten) {
        if let Err(error) = self.replica.finish_snapshot(written) {
            tracing::warn!("JetStream cluster cannot write its metadata, and keeps the log: {error}");
            self.replica.postpone_snapshots();
        }
    }

    /// Writes a snapshot at a clean stop, and ends all requests. The caller drains the outputs once more.
    pub fn stop(&mut self) {
        if let Err(error) = self.replica.write_snapshot() {
            tracing::warn!("JetStream cluster cannot write its metadata, and keeps the log: {error}");
        }
        self.end_local_peer(MemberState::Failed("the server stops".to_owned()));
    }

    /// Returns when [`Self::poll_output`] must be called without an input.
    pub fn next_deadline(&self) -> Option<Moment> {
        let local_peer = self.replica.local_peer.as_ref()?.next_deadline();
        let leader = self.leader.as_ref().map(MetaLeader::next_deadline);
        [local_peer, leader, self.outbox.next_deadline(), self.seal_due, Some(self.tick_due)]
            .into_iter()
            .flatten()
            .min()
    }

    /// Returns the next effect of the inputs and of the time.
    pub fn poll_output(&mut self, turn: MetaContext<'_>) -> Option<MetaOutput> {
        let mut is_reviewed = false;
        loop {
            if let Some(output) = self.outputs.pop_front() {
                return Some(output);
            }
            if let (Some(leader), Some(group)) = (&mut self.leader, self.replica.group_mut()) {
                // Every server acts on a change, so none should wait for the next entry to learn of the commit.
                leader.propose(|entry| group.propose(entry).inspect(|_| group.request_commit()).is_ok());
            }
            let output = self.replica.local_peer.as_mut()?.poll_output(turn.raft());
            let was_reviewed = std::mem::take(&mut is_reviewed);
            if let Some(output) = output {
                if let Err(error) = self.perform(turn, output) {
                    self.leave(MemberState::Failed(error.to_string()));
                }
            } else if !self.own_controls.is_empty() {
                for control in std::mem::take(&mut self.own_controls) {
                    self.handle_control(turn, turn.own(), control);
                }
            } else if was_reviewed {
                return None;
            } else {
                self.review(turn);
                is_reviewed = true;
            }
        }
    }

    fn handle_server(&mut self, turn: MetaContext<'_>, change: ServerChange) {
        match change {
            ServerChange::Congested(_) | ServerChange::Heard(_) => return,
            ServerChange::Offline(server) => self.transfers.abandon(|other| other == server),
            ServerChange::Restarted(server) => {
                self.transfers.abandon(|other| other == server);
                self.discovery.handle_restarted(server);
            }
            ServerChange::Connected(server) => {
                self.transfers.resend(server);
                self.discovery.handle_connected(server);
                self.reported.applied = None;
            }
        }
        if let Some(leader) = &mut self.leader {
            leader.handle_server_events(turn.now.mono);
        }
    }

    fn handle_control(&mut self, turn: MetaContext<'_>, from: ServerId, control: MetaMessage) {
        let its = self.discovery.peers.hello(from).and_then(|hello| hello.cluster.as_ref()).map(|cluster| cluster.id);
        let is_foreign = its.is_some_and(|its| Some(its) != self.cluster_id());
        let context = Context { settings: &self.settings, peers: &self.discovery.peers, turn };
        let kind = if from == turn.own() { LinkKind::Direct } else { turn.observations.link_kind(from) };
        match control {
            _ if kind == LinkKind::Leafnode && !control.is_of_learner() => {}
            MetaMessage::Hello { hello, is_request } => {
                if self.discovery.handle_hello(from, kind, hello, is_request, &self.settings.server.domain) {
                    if let Some(leader) = &mut self.leader {
                        leader.handle_server_events(turn.now.mono);
                    }
                    self.reported.applied = None;
                    self.dismiss_removed();
                }
            }
            MetaMessage::MayBootstrap { round } => {
                if self.discovery.agree(from, turn) {
                    self.send(from, MetaMessage::Agreed { round });
                }
            }
            MetaMessage::Agreed { round } => self.discovery.handle_agreed(from, round),
            MetaMessage::Refused(_) if is_foreign && kind == LinkKind::Direct => self.discovery.handle_claim(from),
            MetaMessage::Refused(_) if self.discovery.is_just_claimed(turn.now.mono) => {}
            _ if is_foreign => {}
            MetaMessage::Brings(streams) => {
                if let Some(leader) = &mut self.leader {
                    leader.handle_candidate(context, from, &streams.0);
                }
            }
            MetaMessage::Collides(reason) => self.handle_collision(reason),
            MetaMessage::Rescue(cluster) => self.rescue(turn, cluster),
            MetaMessage::Refused(reason) if !self.replica.is_member() => {
                let obstacle = MemberState::Refused(reason);
                if self.reported.obstacle.as_ref() != Some(&obstacle) {
                    tracing::error!("{obstacle}");
                }
                if kind == LinkKind::Hub {
                    self.handle_hub_refusal(&obstacle, turn.now.mono);
                }
                self.reported.obstacle = Some(obstacle);
            }
            MetaMessage::Removed(cluster) if Some(cluster) == self.cluster_id() => self.leave(MemberState::Removed),
            MetaMessage::Refused(_) | MetaMessage::Removed(_) => {}
            MetaMessage::Applied(revision) => self.discovery.peers.set_applied(from, revision),
            MetaMessage::Reports { batch, reports } => {
                if let Some(leader) = &mut self.leader {
                    leader.handle_reports(context, from, batch, reports);
                }
            }
            MetaMessage::Reported { batch } => self.outbox.handle_reported(batch),
            MetaMessage::Offer { request, offer } => {
                if let Some(leader) = &mut self.leader {
                    leader.handle_offer(context, from, request, &offer);
                }
            }
            // The next leader may have got the offer by now, and may adopt it.
            MetaMessage::Adopted { error: Some(_), .. } if !self.outbox.is_addressed_to(from) => {}
            MetaMessage::Adopted { request, error } => {
                let record = |offer: &Offer| self.replica.metadata.find(&offer.account, &offer.config.name).cloned();
                let is_reported = self.reported.revision == Some(self.replica.metadata.revision());
                let is_settled = |offer: &Offer| error.is_some() || (is_reported && record(offer).is_some());
                if let Some(offer) = self.outbox.take_offer(request, is_settled) {
                    let done =
                        Done { streams: record(&offer).into_iter().collect(), is_changed: true, ..Done::default() };
                    self.outputs.push_back(MetaOutput::Response(request, error.map_or(Ok(done), Err)));
                }
            }
            MetaMessage::Piece { transfer, number, entry, snapshot } => {
                self.handle_piece(from, transfer, number, &entry, snapshot)
            }
            MetaMessage::Received { transfer, number } => {
                self.transfers.handle_received(from, transfer, number, self.settings.tuning.piece_bytes);
            }
        }
    }

    fn handle_piece(
        &mut self,
        from: ServerId,
        transfer: u64,
        number: u64,
        entry: &[u8],
        snapshot: Option<RaftSnapshot>,
    ) {
        let write = |snapshot: &RaftSnapshot, metadata: &ClusterMetadata| self.replica.receive(snapshot, metadata);
        match self.transfers.handle_piece(transfer, number, entry, snapshot, self.settings.tuning.level, write) {
            Ok(true) => {
                if let (Some(group), Some(snapshot)) = (self.replica.group_mut(), self.transfers.fetched()) {
                    group.handle_snapshot_fetched(snapshot.clone());
                }
                self.send(from, MetaMessage::Received { transfer, number });
            }
            Ok(false) => {}
            Err(Error::Disk(error)) if error.is_disk_full() => {
                tracing::warn!("JetStream cluster cannot write its metadata, and fetches it again: {error}");
            }
            Err(error) => self.leave(MemberState::Failed(error.to_string())),
        }
    }

    fn perform(&mut self, turn: MetaContext<'_>, output: Output) -> Result<(), Error> {
        let effect = match output {
            Output::Send(to, message) => Some(HostEffect::Send(to, message)),
            Output::Log(change) => Some(HostEffect::Log(change)),
            Output::Read(read) => Some(HostEffect::Read(read)),
            Output::Announce(leadership) => Some(HostEffect::Announce(leadership)),
            Output::Record(trust_record) => {
                if let TrustRecord::Untrusted(_, cause @ DataLossCause::OtherHistory) = trust_record {
                    tracing::error!("JetStream cluster metadata of this server is fetched again: {cause}");
                    // The same revision may have other contents there.
                    self.reported.revision = None;
                }
                Some(HostEffect::Record(trust_record))
            }
            Output::Report(_, report) => {
                let log = report.log.filter(|log| log.group == self.replica.metadata.head.group);
                self.end = Some(log.map(|log| log.end).unwrap_or_default());
                None
            }
            Output::Apply(_, entry) => {
                self.replica.apply(&entry, self.settings.tuning.level)?;
                let delay =
                    |leader: &MetaLeader| if leader.awaits_bootstrap() { BOOTSTRAP_SEAL_DELAY } else { SEAL_DELAY };
                self.seal_due = self.leader.as_ref().map(|leader| turn.now.mono + delay(leader));
                None
            }
            Output::Serving(true) => {
                let rng = Rng::seeded(self.rng.next_u64());
                self.leader = Some(MetaLeader::new(self.replica.metadata.clone(), turn.now.mono, rng));
                self.seal_due = Some(turn.now.mono + SEAL_DELAY);
                None
            }
            Output::Serving(false) => {
                self.resign();
                None
            }
            Output::CommittedMembership(reported) => {
                self.replica.reported = Some(reported);
                if let Some(leader) = &mut self.leader {
                    leader.handle_server_events(turn.now.mono);
                }
                None
            }
            Output::SendSnapshot { to, .. } => {
                self.behind.push(to);
                None
            }
            Output::InstallSnapshot(snapshot) => {
                let metadata = self
                    .transfers
                    .take_fetched(&snapshot)
                    .expect("the group installs only the snapshot that it was given");
                self.replica.install_received(snapshot, metadata)?;
                // After a restore from images, the same revision may have other contents.
                self.reported.revision = None;
                self.discovery.has_metadata = true;
                None
            }
            Output::TakeSnapshot(snapshot) => {
                let head = self.discovery.head.clone().expect("a group is bootstrapped for a cluster");
                let old =
                    if head.former.is_empty() { ClusterMetadata::default() } else { self.replica.metadata.clone() };
                self.replica
                    .install(snapshot.clone(), bootstrap::first_metadata(&old, head, &self.discovery.peers, turn))?;
                self.discovery.has_metadata = true;
                self.replica.follow(&self.discovery);
                if let Some(local_peer) = &mut self.replica.local_peer {
                    local_peer.handle_snapshot_durable(&snapshot, Retention::Nothing);
                }
                None
            }
            // It requests no reads, and its assignment always wants this server.
            Output::ReadReady(_) | Output::Delete | Output::SetAside => None,
        };
        self.outputs.extend(effect.map(MetaOutput::Host));
        Ok(())
    }

    /// Does what the state and the time call for. The local peer has no output left.
    fn review(&mut self, turn: MetaContext<'_>) {
        let now = turn.now.mono;
        let is_tick = now >= self.tick_due;
        let raft_leader = self.replica.group().and_then(|group| group.status(turn.raft()).leader);
        let pause = if raft_leader.is_some() && self.reported.is_current { TICK } else { TICK_UNSETTLED };
        self.tick_due = if is_tick { now + pause } else { self.tick_due.min(now + pause) };
        if self.discovery.has_metadata && self.replica.metadata.has_removed(turn.own()) {
            return self.leave(MemberState::Removed);
        }
        self.show_metadata(raft_leader);
        if let Some(leader) = raft_leader.filter(|_| !self.has_served && self.reported.is_current) {
            let metadata = &self.replica.metadata;
            self.has_served = metadata.server(turn.own()).is_some_and(|server| !server.is_leaving)
                && metadata.revision() >= turn.observations.revision(leader);
        }
        self.review_transfers(turn);
        self.review_leader(turn);
        self.show_leader(turn, raft_leader);
        for control in self.outbox.take_due(raft_leader.filter(|_| self.reported.is_current), now) {
            if let Some(leader) = raft_leader {
                self.send(leader, control.clone());
            }
        }
        if is_tick {
            self.dismiss_removed();
            self.review_level(raft_leader);
        }
        self.outputs.extend(
            self.replica.start_snapshot(self.settings.tuning.snapshot_bytes, is_tick).map(MetaOutput::WriteSnapshot),
        );
        self.review_discovery(turn, raft_leader.is_some(), is_tick);
    }

    /// Has the meta leader raise a cluster that is below the required level. A leader of this build does that unasked.
    fn review_level(&mut self, leader: Option<ServerId>) {
        let own = self.replica.own.server;
        let metadata = &self.replica.metadata;
        if !self.reported.is_current || leader.is_none_or(|leader| leader == own) {
            return;
        }
        // The raise cannot be undone, so it is left to the servers of the hub.
        if metadata.server(own).is_none() || metadata.is_leafnode(own) {
            return;
        }
        if matches!(metadata.required_upgrade(), Upgrade::Possible(_)) {
            self.outputs.push_back(MetaOutput::RequestUpgrade(Level::REQUIRED));
        }
    }

    /// Returns what the raise to the required level waits for; `None` if the cluster has that level.
    fn level_obstacle(&self) -> Option<String> {
        let metadata = &self.replica.metadata;
        match metadata.required_upgrade() {
            Upgrade::Unneeded(_) => None,
            blocked @ Upgrade::Blocked(..) => Some(format!("{blocked}; upgrade or remove these servers")),
            Upgrade::Possible(_) if metadata.is_leafnode(self.replica.own.server) => {
                Some("run 'nats-rs meta upgrade' on the hub".to_owned())
            }
            Upgrade::Possible(_) => Some("the meta leader has not raised it yet".to_owned()),
        }
    }

    fn show_metadata(&mut self, leader: Option<ServerId>) {
        self.reported.is_current = self.discovery.has_metadata && self.replica.check_current();
        if !self.reported.is_current {
            return;
        }
        self.reported.obstacle = None;
        let revision = self.replica.metadata.revision();
        if self.reported.revision.replace(revision) != Some(revision) {
            let metadata = Arc::new(self.replica.metadata.clone());
            let changed = self.replica.take_changed();
            self.outputs.push_back(MetaOutput::ClusterMetadata { metadata, changed });
        }
        if let Some(leader) = leader.filter(|leader| *leader != self.replica.own.server)
            && self.reported.applied.replace((leader, revision)) != Some((leader, revision))
        {
            self.send(leader, MetaMessage::Applied(revision));
        }
    }

    fn show_leader(&mut self, turn: MetaContext<'_>, leader: Option<ServerId>) {
        let leader = leader.filter(|leader| *leader != turn.own() || self.is_accepting(turn));
        if std::mem::replace(&mut self.reported.leader, leader) != leader {
            self.outputs.push_back(MetaOutput::Leader(leader));
        }
        if leader != Some(turn.own()) {
            return;
        }
        let leadership = self.replica.group().and_then(raft_group::RaftGroup::leadership);
        if std::mem::replace(&mut self.reported.elected, leadership) != leadership {
            self.outputs.push_back(MetaOutput::Elected);
        }
        // No event tells that its quorum has fallen silent.
        self.tick_due = self.tick_due.min(turn.servers.next_silence(turn.now.mono).unwrap_or(self.tick_due));
    }

    /// Whether this server leads and takes requests. A new cluster takes none before a majority of its servers vote.
    fn is_accepting(&self, turn: MetaContext<'_>) -> bool {
        let metadata = &self.replica.metadata;
        let Some(group) = self.replica.group().filter(|_| self.leader.is_some()) else {
            return false;
        };
        let votes = |server| group.membership().members.iter().any(|it| it.server == server && it.role == Role::Voter);
        let voters = || metadata.servers().filter(|server| server.is_voter);
        let is_established = self.reported.leader == Some(turn.own())
            || metadata.stream_count() > 0
            || voters().filter(|server| votes(server.id)).count() * 2 > voters().count();
        is_established
            && self.reported.is_current
            && matches!(group.check_accepting(turn.raft()), Ok(()) | Err(Refusal::Busy))
    }

    fn review_transfers(&mut self, turn: MetaContext<'_>) {
        // The applied metadata is committed, so it need not be durable here. The receiver makes it so.
        if let Some(snapshot) =
            self.replica.group().filter(|_| !self.behind.is_empty()).and_then(|group| group.snapshot())
        {
            for to in std::mem::take(&mut self.behind) {
                let metadata = self.replica.metadata.clone();
                self.transfers.start(
                    to,
                    self.rng.next_u64(),
                    snapshot.clone(),
                    metadata,
                    self.settings.tuning.piece_bytes,
                );
            }
        }
        for (to, control) in self.transfers.take_due(turn.now.mono) {
            self.send(to, control);
        }
        for (peer, snapshot) in self.transfers.take_ended() {
            if let Some(group) = self.replica.group_mut() {
                group.handle_snapshot_sent(turn.raft(), peer, snapshot.clone());
            }
        }
    }

    fn review_leader(&mut self, turn: MetaContext<'_>) {
        let Some(leader) = &mut self.leader else { return };
        let context = Context { settings: &self.settings, peers: &self.discovery.peers, turn };
        leader.share_metadata(&self.replica.metadata);
        leader.review(context, || self.replica.settled_members());
        leader.review_removals(|server| self.replica.has_no_vote(server));
        let effects = leader.take_effects(context, self.replica.metadata.revision());
        let is_seal_due = self.seal_due.take_if(|due| turn.now.mono >= *due).is_some();
        if let Some(group) = self.replica.group_mut().filter(|group| is_seal_due && group.entries_in_flight() == 0) {
            // After a refusal, the next leader does it.
            let _ = group.propose(Bytes::new());
        }
        for effect in effects {
            self.perform_effect(effect);
        }
    }

    fn review_discovery(&mut self, turn: MetaContext<'_>, has_leader: bool, is_tick: bool) {
        let may_join_hub = self.review_hub(turn);
        let metadata = self.leader.as_ref().map_or(&self.replica.metadata, MetaLeader::draft);
        let has_streams = metadata.stream_count() > 0;
        let is_alone = self.discovery.has_metadata && self.reported.is_current && metadata.servers().count() == 1;
        let is_provisional = is_alone && !has_streams && !self.outbox.has_offers();
        let is_empty = !has_streams && self.knows_all_streams(turn, metadata, metadata.servers().map(|it| it.id));
        let holdings = Holdings { follows_claims: is_alone || is_empty, is_provisional, has_streams, may_join_hub };
        self.discovery.is_rejected = self.rejection().is_some();
        let is_changed = !self.is_parting_from_hub() && self.discovery.choose_cluster(turn, holdings);
        if has_leader || !self.discovery.has_metadata {
            self.end = None;
        } else if let Some(local_peer) = self.replica.local_peer.as_mut().filter(|_| is_tick) {
            let query = Message::Query { group: self.replica.metadata.head.group, round: 0, closes: false };
            local_peer.handle_message(turn.raft(), turn.own(), query);
        }
        let hello = Hello {
            info: self.settings.server.clone(),
            level: self.settings.tuning.level,
            incarnation: self.replica.own.incarnation,
            cluster: self.discovery.cluster_identity(is_provisional && !is_changed),
            is_current: self.reported.is_current && !is_changed,
            is_forced: self.discovery.is_forced(turn.now.mono),
            end: self.end,
            brings_streams: turn.observations.brings_streams(),
        };
        let (mut controls, is_news) = self.discovery.greet(turn.own(), hello, is_tick);
        if is_news && let Some(leader) = &mut self.leader {
            leader.handle_server_events(turn.now.mono);
        }
        if is_tick {
            controls.extend(self.claims_without_leader());
        }
        self.discovery.set_quorum_lost(self.is_quorum_lost(turn), turn.now.mono);
        if self.discovery.may_bootstrap(turn, is_tick, &mut self.rng, &mut controls) {
            if self.discovery.has_metadata {
                self.continue_without_quorum(turn);
            } else {
                tracing::info!("JetStream cluster is bootstrapped on this server");
                self.bootstrap(Vec::new());
            }
        }
        if std::mem::replace(&mut self.reported.cluster, self.discovery.head.as_ref().map(|it| it.cluster))
            != self.cluster_id()
        {
            self.reported.revision = None;
            self.outputs.push_back(MetaOutput::Cluster(self.cluster_id()));
        }
        for (to, control) in controls {
            self.send(to, control);
        }
        self.name_own_streams(turn);
        self.replica.follow(&self.discovery);
    }

    /// Notifies connected servers that they were removed, since the log no longer reaches them.
    fn dismiss_removed(&mut self) {
        let metadata = &self.replica.metadata;
        let removed: Vec<_> =
            self.discovery.peers.iter().map(|(it, _)| it).filter(|it| metadata.has_removed(*it)).collect();
        let cluster = metadata.head.cluster;
        for server in removed {
            self.send(server, MetaMessage::Removed(cluster));
        }
    }

    fn perform_effect(&mut self, effect: Effect) {
        match effect {
            Effect::Respond(request, result) => self.outputs.push_back(MetaOutput::Response(request, result)),
            Effect::Control(to, control) => self.send(to, control),
            Effect::Query(to, stream, query) => self.outputs.push_back(MetaOutput::Query(to, stream, query)),
        }
    }

    fn send(&mut self, to: ServerId, control: MetaMessage) {
        if to == self.replica.own.server {
            return self.own_controls.push_back(control);
        }
        let lane = if matches!(control, MetaMessage::Piece { .. }) { Lane::Bulk } else { Lane::Log };
        self.outputs.push_back(MetaOutput::Host(HostEffect::Control(to, lane, encode(&control).into())));
    }

    fn resign(&mut self) {
        self.transfers.abandon(|_| true);
        self.transfers.take_ended();
        self.behind.clear();
        self.seal_due = None;
        let effects = self.leader.take().into_iter().flat_map(|leader| leader.end(self.reported.revision.unwrap_or(0)));
        for effect in effects.collect::<Vec<_>>() {
            self.perform_effect(effect);
        }
    }

    /// Takes no further part in this incarnation. The log and the snapshot stay.
    fn leave(&mut self, obstacle: MemberState) {
        if self.replica.local_peer.is_some() {
            tracing::error!("{obstacle}");
            let is_removed = obstacle == MemberState::Removed;
            self.end_local_peer(obstacle);
            self.outputs.extend(is_removed.then_some(MetaOutput::Removed { joins_again: !self.has_served }));
        }
    }

    fn end_local_peer(&mut self, obstacle: MemberState) {
        for output in self.replica.local_peer.take().into_iter().flat_map(LocalPeer::end) {
            if let Output::Announce(leadership) = output {
                self.outputs.push_back(MetaOutput::Host(HostEffect::Announce(leadership)));
            }
        }
        self.resign();
        let offers = self.outbox.take_offers();
        self.outputs.extend(offers.map(|request| MetaOutput::Response(request, Err(requests::unavailable()))));
        self.outputs.extend(self.reported.leader.take().map(|_| MetaOutput::Leader(None)));
        self.reported.obstacle = Some(obstacle);
    }
}
