//! [`StreamReplica`]: one server's part of a replicated stream, without clock, thread or socket.
//!
//! It joins a [`LocalPeer`], which decides what is committed and who leads, with the [`Applied`] state or the
//! [`StreamLeader`] on it. After any batch of inputs, the caller runs [`StreamReplica::advance`], performs every output
//! of [`StreamReplica::poll_output`], publishes the outputs of the `StreamContext`, and sets a timer for
//! [`StreamReplica::next_deadline`].
//!
//! # States
//!
//! `Contents` is the state of the store:
//!
//! - `Empty`, `WithSnapshot`, `WithoutSnapshot`: the files are closed. They become `Following` when a trusted log is
//!   resumed, an entry is applied, a group is bootstrapped from them, or a fetched snapshot is installed.
//! - `Following`: the replica applies committed entries. It becomes `Leading` when its peer starts to serve, and
//!   `Empty` when the meta group releases this server.
//! - `Leading`: a stream runs on the applied state. When the leadership ends, the stream and its changes in flight are
//!   dropped, and the replica is `Following` again.
//! - `Ended`: the replica was stopped or deleted, has failed, or continues as a standalone stream.
//!
//! `Stage` is the progress towards that end:
//!
//! - `Running` becomes `Closed` when the stream is to be standalone and a snapshot includes the whole log. The next
//!   step converts the files.
//! - `Running` becomes `Failing` when the log or the store's maintenance fails. The next step makes it `Failed`, as
//!   does any fault within a step. Files and logs stay for the next start.

mod advance;
mod changing_keys;
mod contents;
mod disk_space;
mod ending;
mod follower_reads;
mod full_followers;
mod last_copy;
mod last_rounds;
mod leading;
mod maintenance;
mod output;
mod snapshots;
mod stored;
mod transfers;

use std::collections::VecDeque;
use std::sync::Arc;

use clock::{Moment, Now, Rng, Timestamp};
use jetstream::{Input, InputKind, Stream, StreamContext, store_config};
use jetstream_api::{ConsumerConfig, StorageType, StreamConfig};
use level::Level;
use raft_group::{
    Assignment, Body, HostEffect, HostInput, Liveness, LocalPeer, LogTrust, Message, RaftGroup, RaftMessage, ReadId,
    Recovered, Refusal, Retention, ServerChange, ServerId, Store, StoredLog,
};
use store::{Durability, Position, StoreDirectory};

use crate::store_sync::{StoreSync, SyncInput};
use crate::{Applied, LocalFault, ReplicaFiles, StreamLeader, SyncSettings};
use contents::Contents;
use ending::Stage;
use follower_reads::FollowerReads;
use last_copy::LastCopyCheck;
use maintenance::MaintenancePace;
use output::Done;
use snapshots::Snapshots;

pub use disk_space::adds_messages;
pub(crate) use leading::Proposals;
pub use output::{Maintenance, ReplicaOutput, ReplicaRole, ReplicaStatus, Work, WorkDone};
pub use stored::StoredReplica;

/// The settings that all replicas of a server share.
#[derive(Clone, Debug)]
pub struct ReplicaSettings {
    /// The limits of their groups.
    pub raft: Arc<raft_group::Settings>,
    pub directory: StoreDirectory,
    /// Whether that directory has keys.
    pub is_encrypted: bool,
    /// The domain that acknowledgements name.
    pub domain: Option<String>,
    /// The size of blocks; `None` for the one that the stream's configuration calls for.
    pub block_len: Option<usize>,
    pub cache_budget: Option<meter::Meter>,
    /// A snapshot is due after this many bytes of entries, if that is before [`Applied::is_snapshot_due`].
    pub snapshot_bytes: Option<u64>,
    /// The limits of catch-up, comparison and repair.
    pub sync: SyncSettings,
}

/// The part of the cluster metadata that a replica needs.
#[derive(Clone, Debug)]
pub struct StreamSpec {
    pub account: String,
    pub created: Timestamp,
    /// Its configuration. It takes effect when the leader has written it to the stream's log.
    pub config: Arc<StreamConfig>,
    /// Increases with each update of the configuration.
    pub config_version: u64,
    /// The level of the cluster, at least [`Level::REQUIRED`]. The replica writes nothing above it.
    pub level: Level,
    /// Where it is, and where it should be.
    pub assignment: Arc<Assignment>,
    /// Whether its group, which is down to one member, ends. [`ReplicaOutput::Standalone`] follows.
    pub is_standalone: bool,
}

/// What a replica is made of.
#[derive(Debug)]
pub struct ReplicaParts<'a> {
    /// The settings of the server.
    pub settings: Arc<ReplicaSettings>,
    pub spec: StreamSpec,
    /// Which logs are untrusted.
    pub log_trust: &'a LogTrust,
    /// All logs whose identity names the stream.
    pub logs: Vec<StoredLog>,
    /// A stream that has run without a group until now, from [`ReplicaFiles::adopt`]. Without it, the replica looks for files.
    pub contents: Option<Applied>,
}

/// One server's part of a replicated stream.
#[derive(Debug)]
pub struct StreamReplica {
    settings: Arc<ReplicaSettings>,
    spec: StreamSpec,
    files: ReplicaFiles,
    /// `None` once the replica has ended.
    local_peer: Option<LocalPeer>,
    contents: Contents,
    stage: Stage,
    snapshots: Snapshots,
    sync: Box<StoreSync>,
    follower_reads: Box<FollowerReads>,
    maintenance: MaintenancePace,
    /// The last position that a leadership has used. The next one continues after it, so a position names its leadership.
    position: Position,
    /// Whether this server or a quorum lacked disk space at the last review.
    lacks_space: bool,
    full_followers: Option<Box<full_followers::FullFollowers>>,
    /// Whether it has led without hearing a quorum in the last step. Its stream then neither delivers nor runs timers.
    lacks_quorum: bool,
    /// Exists while this replica is about to be the only one.
    last_copy: Option<Box<LastCopyCheck>>,
    last_rounds: Option<Box<last_rounds::LastRounds>>,
    /// See [`Self::set_first_consumers`].
    first_consumers: Box<[(ConsumerConfig, Timestamp)]>,
    /// Whether the stream had served when this replica was opened. If its state is blank all the same, it has lost its messages.
    has_served_before: bool,
    /// How many snapshots are being written.
    works: usize,
    outputs: VecDeque<ReplicaOutput>,
}

impl ReplicaSettings {
    /// Returns where the replica of a stream has its files on this server.
    pub fn files(&self, spec: &StreamSpec) -> ReplicaFiles {
        let durability = if self.raft.syncs_entries { Durability::Synced } else { Durability::Written };
        let mut local = store_config(&spec.config, self.is_encrypted, durability);
        local.block_len = self.block_len.unwrap_or(local.block_len);
        local.window_len = self.block_len.map_or(local.window_len, |len| len / 16);
        local.cache_budget.clone_from(&self.cache_budget);
        let directory = self.directory.clone();
        let account = spec.account.clone();
        ReplicaFiles { directory, account, created: spec.created, storage: spec.config.storage, local }
    }
}

impl StreamReplica {
    /// Opens the replica of a stream that is new, that this server joins, or that it had before a restart.
    ///
    /// Files that are damaged, or from which the log does not continue, stay as they are, and the replica is untrusted.
    ///
    /// # Errors
    /// The disk fails, or the snapshot is from a newer version. Nothing is recorded then.
    pub fn open(parts: ReplicaParts<'_>, rng: &mut Rng) -> Result<Self, LocalFault> {
        let ReplicaParts { settings, spec, log_trust, logs, contents } = parts;
        let files = settings.files(&spec);
        let is_converted = contents.is_some();
        let is_closed = spec.is_standalone && log_trust.closed(spec.assignment.stream) >= spec.assignment.group;
        let replayable = if is_closed { &[] } else { &logs[..] };
        let mut contents = match contents {
            Some(applied) => Contents::Following(Box::new(applied)),
            None => Contents::find(&files, replayable)?,
        };
        let (local_peer, store) = loop {
            let store = contents.store();
            let recovered = Recovered { store: store.clone(), logs: logs.clone() };
            let mut local_peer =
                LocalPeer::new(settings.raft.clone(), log_trust, spec.assignment.clone(), recovered, rng);
            let is_resumed = |group: &RaftGroup| logs.iter().any(|log| log.state.identity == group.identity());
            if local_peer.group().is_some_and(|group| is_resumed(group) || (logs.is_empty() && store == Store::Empty)) {
                match contents.open_known(&files, &spec.config) {
                    Ok(()) => {}
                    Err(fault) if store != Store::Empty && contents::is_damage(&fault) => {
                        tracing::warn!(
                            "JetStream stream '{} > {}' is damaged: {fault}",
                            spec.account,
                            spec.config.name
                        );
                        contents = Contents::without_snapshot(&files, replayable)?;
                        if !matches!(contents, Contents::WithoutSnapshot) || !contents::is_damage_to_blocks(&fault) {
                            continue;
                        }
                        // The snapshot is good, so the other blocks can serve a repair, and a group can be bootstrapped
                        // from them.
                        contents = Contents::find(&files, &[])?;
                        local_peer.handle_data_loss(raft_group::DataLossCause::SnapshotDoesNotFit);
                    }
                    Err(fault) => return Err(fault),
                }
            }
            break (local_peer, store);
        };
        let mut snapshots = Snapshots::default();
        let mut maintenance = MaintenancePace::default();
        let mut outputs = VecDeque::new();
        if let Store::WithSnapshot(snapshot) = store {
            snapshots.reset(Some(snapshot));
            // Removals and erasures may have waited for this snapshot.
            maintenance.ask(&mut outputs);
        }
        // No file says whether the log was rewritten after the last erasure.
        if contents.applied_mut().is_some_and(|applied| applied.cleared_erasures() > 0) {
            snapshots.repeat_erasure();
        }
        Ok(Self {
            settings,
            has_served_before: spec.assignment.reported.is_some() && !is_converted,
            spec,
            sync: Box::new(StoreSync::open(&files)),
            files,
            local_peer: Some(local_peer),
            contents,
            stage: if is_closed { Stage::Closed } else { Stage::Running },
            snapshots,
            follower_reads: Box::default(),
            maintenance,
            position: Position::default(),
            lacks_space: false,
            full_followers: None,
            lacks_quorum: false,
            last_copy: None,
            last_rounds: None,
            first_consumers: Box::default(),
            works: 0,
            outputs,
        })
    }

    /// Takes something from the links or the log.
    pub fn handle_host(&mut self, input: HostInput, servers: &Liveness, now: Moment) {
        let Some(local_peer) = &mut self.local_peer else {
            if let HostInput::Message(from, Message::Raft(RaftMessage { group, to: peer, body, .. })) = input
                && matches!(body, Body::Append { .. } | Body::Heartbeat { .. })
                && self.role() == ReplicaRole::Failed
            {
                // Report the peer as absent. Otherwise the leader would count on this failed replica for as long as its
                // server runs.
                self.outputs.push_back(ReplicaOutput::Host(HostEffect::Send(from, Message::Absent { group, peer })));
            }
            return;
        };
        match input {
            HostInput::Message(from, message) => {
                if let Message::Raft(RaftMessage { body: Body::Append { commit, .. }, .. }) = &message {
                    self.follower_reads.handle_append(*commit, now);
                }
                local_peer.handle_message(raft_group::RaftContext { now, servers }, from, message);
            }
            HostInput::Control(from, control) if follower_reads::is_own_control(&control) => {
                let response =
                    local_peer.group_mut().and_then(|it| self.follower_reads.handle_control(it, from, &control));
                self.outputs.extend(response);
            }
            HostInput::Control(from, control) => self.sync.push(SyncInput::Control(from, control)),
            HostInput::Leaders(from, leaders) => local_peer.handle_leaders(from, &leaders),
            HostInput::Server(change) => {
                self.follower_reads.check_leader(servers, now);
                if let ServerChange::Connected(server) = change {
                    self.follower_reads.handle_connected(server);
                }
                if let ServerChange::Connected(server) | ServerChange::Restarted(server) = change {
                    self.sync.push(SyncInput::Interrupted(server));
                }
                local_peer.handle_server(change);
            }
            HostInput::Written(peer, number) => local_peer.handle_written(peer, number),
            HostInput::Read(read, entries) => local_peer.handle_read(&read, entries),
            HostInput::SnapshotWanted => self.snapshots.want(Retention::Nothing),
            HostInput::SnapshotSuggested => self.snapshots.want(Retention::ForMembers),
            HostInput::EarlierLogsUntrusted => local_peer.handle_earlier_logs_untrusted(),
            // Without a successor it continues to lead.
            HostInput::StepDown => _ = self.step_down(servers, now, |server| !servers.avoids_leadership(server)),
            HostInput::LogFailed => self.stage = Stage::Failing("the Raft log has failed".to_owned()),
        }
    }

    /// Takes a newer assignment or configuration.
    pub fn handle_spec(&mut self, spec: StreamSpec) {
        if let Some(local_peer) = &mut self.local_peer {
            local_peer.handle_assignment(spec.assignment.clone());
        }
        self.spec = spec;
    }

    /// Stops using logs that have become untrusted after the start.
    pub fn handle_log_trust(&mut self, log_trust: &LogTrust) {
        if let Some(local_peer) = &mut self.local_peer {
            local_peer.handle_log_trust(log_trust);
        }
    }

    /// Takes the result of a [`ReplicaOutput::Work`].
    pub fn handle_done(&mut self, done: WorkDone, now: Moment) {
        match done.0 {
            Done::Sync(done) if self.local_peer.is_some() => self.sync.push(SyncInput::Done(*done)),
            Done::Sync(_) => {}
            Done::Snapshot(number, outcome) => {
                self.works = self.works.saturating_sub(1);
                let (Some(applied), Some(local_peer)) = (self.contents.applied_mut(), &mut self.local_peer) else {
                    return;
                };
                if let Err(fault) = self.snapshots.handle_outcome(applied, local_peer, number, outcome, now) {
                    tracing::warn!("Cannot write the Raft snapshot of JetStream stream '{}': {fault}", self.label());
                }
                self.maintenance.ask(&mut self.outputs);
            }
        }
    }

    /// Whether [`Self::handle`] may be called. If not, messages wait: too much is in flight, a quorum is silent, or the
    /// leadership is about to end.
    ///
    /// The caller asks before each batch of messages.
    pub fn is_accepting(&mut self, servers: &Liveness, now: Moment) -> bool {
        if self.contents.leader().is_none() {
            self.follower_reads.check_leader(servers, now);
            self.follower_reads.check_quorum(self.local_peer.as_ref().and_then(LocalPeer::group), servers, now);
            return true;
        }
        let context = raft_group::RaftContext { now, servers };
        self.review_space(servers, now);
        !self.is_ending() && self.group().is_some_and(|group| group.check_accepting(context).is_ok())
    }

    /// Takes a message of a client. A follower responds to direct gets, and turns away what is meant for the leader.
    pub fn handle(&mut self, input: &Input<'_>, context: &mut StreamContext<'_>) {
        // With `no_ack`, the reply subject of a message belongs to a service that listens on the stream's subjects.
        let may_respond = !(input.reply.is_empty() || (input.kind == InputKind::Publish && self.spec.config.no_ack));
        match &mut self.contents {
            Contents::Leading(leader) => leader.stream().handle(input, context),
            Contents::Following(applied)
                if input.kind == InputKind::DirectGet && self.follower_reads.is_current() && applied.is_exact() =>
            {
                let group = self.local_peer.as_ref().and_then(LocalPeer::group);
                let (is_behind, last) = group.map_or((false, 0), |it| (it.entries_in_flight() > 0, it.last_index()));
                self.outputs.extend(self.follower_reads.handle_get(applied, input, is_behind, last, context));
            }
            Contents::Following(_) if input.kind == InputKind::DirectGet && self.follower_reads.can_defer() => {
                self.follower_reads.defer(input, context.now.mono);
            }
            Contents::Empty
            | Contents::WithSnapshot(_)
            | Contents::WithoutSnapshot
            | Contents::Following(_)
            | Contents::Ended => {
                if may_respond {
                    turn_away(input, context);
                }
            }
        }
    }

    /// Returns the next effect.
    pub fn poll_output(&mut self) -> Option<ReplicaOutput> {
        self.outputs.pop_front()
    }

    /// Whether a message may leave some milliseconds later, together with others: it has entries that no commit waits for.
    ///
    /// Followers that respond to direct gets need each entry at once, and so do those whose memory may be the last copy.
    pub fn may_delay(&self, message: &Message, servers: &Liveness, now: Moment) -> bool {
        let Message::Raft(RaftMessage { to, body: Body::Append { entries, .. }, .. }) = message else { return false };
        let config = &self.spec.config;
        !(entries.is_empty() || config.allow_direct || config.mirror_direct || self.is_in_memory())
            && self.group().is_some_and(|group| group.is_spare(*to, raft_group::RaftContext { now, servers }))
    }

    /// Returns when [`Self::advance`] is due without an input; `None` while the replica is idle.
    pub fn next_deadline(&mut self, now: Now) -> Option<Timestamp> {
        let local_peer = self.local_peer.as_ref()?;
        let is_paused = self.is_ending() || self.lacks_messages() || self.lacks_quorum;
        let group = local_peer.group().filter(|group| !group.is_handing_over() && !group.is_holding() && !is_paused);
        let stream = self.contents.leader().zip(group).and_then(|(leader, group)| leader.next_deadline(group, now));
        let own = [
            local_peer.next_deadline(),
            self.snapshots.next_deadline(),
            self.sync.next_deadline(),
            self.follower_reads.next_deadline(),
            self.last_copy.as_ref().and_then(|check| check.next_deadline()),
        ];
        own.into_iter().flatten().map(|due| now.wall + due.since(now.mono)).chain(stream).min()
    }

    /// Returns the leader for a request, unless this replica does not serve or has not heard from a quorum for a second.
    pub fn leader(&mut self, servers: &Liveness, now: Moment) -> Option<&mut StreamLeader> {
        self.group()
            .filter(|_| self.stage == Stage::Running)?
            .check_serving(raft_group::RaftContext { now, servers })
            .ok()?;
        self.contents.leader()
    }

    /// The same for the rest of something that it has begun, which a silence must not cut short.
    pub fn running_leader(&mut self) -> Option<&mut StreamLeader> {
        if self.stage == Stage::Running { self.contents.leader() } else { None }
    }

    /// Returns [`StreamLeader::offline_consumers`]; none on a follower.
    pub fn offline_consumers(&mut self) -> impl Iterator<Item = (&str, &str)> {
        self.contents.leader().into_iter().flat_map(|leader| leader.offline_consumers())
    }

    /// Records that an API request waits for the changes so far. Otherwise, they may be held back for a moment.
    pub fn propose_now(&mut self) {
        if let Some(leader) = self.contents.leader() {
            leader.propose_now();
        }
    }

    /// The same for a request that waits for a position.
    pub fn propose_for_request(&mut self, position: Position) {
        if let Some(leader) = self.contents.leader() {
            leader.propose_for_request(position);
        }
    }

    /// Returns whether a change of the leader's stream is durable: `None` while it is in flight, and `Some(false)` if the leadership
    /// has ended, so that this replica does not know.
    pub fn durability(&mut self, position: Position) -> Option<bool> {
        match self.contents.leader().filter(|leader| position >= leader.proposals.start) {
            Some(leader) => leader.stream().is_durable(position).then_some(true),
            None => Some(false),
        }
    }

    /// Begins a linearizable read, which [`ReplicaOutput::ReadReady`] or [`ReplicaOutput::Resigned`] ends.
    pub fn request_read(&mut self) -> Result<ReadId, Refusal> {
        self.group_mut().ok_or(Refusal::NotLeader)?.request_read()
    }

    /// Finishes what is in flight, then hands the leadership to the most up-to-date voter that qualifies. Returns its server.
    pub fn step_down(
        &mut self,
        servers: &Liveness,
        now: Moment,
        qualifies: impl Fn(ServerId) -> bool,
    ) -> Result<ServerId, Refusal> {
        self.group_mut()
            .ok_or(Refusal::NotLeader)?
            .transfer_leadership(raft_group::RaftContext { now, servers }, qualifies)
    }

    /// Sets the consumers that this replica creates if it becomes the first leader of a stream that has lost its state. They are
    /// part of the first round, so no later leader finds the stream without them. `find` is called only if that can happen.
    pub fn set_first_consumers(&mut self, find: impl FnOnce() -> Vec<(ConsumerConfig, Timestamp)>) {
        self.first_consumers = if self.is_blank() { find().into() } else { Box::default() };
    }

    /// Returns the stream of a leader, even if it may not respond to requests.
    pub fn led_stream(&mut self) -> Option<&mut Stream> {
        self.contents.leader().map(|leader| leader.stream())
    }

    /// See [`RaftGroup::set_taking_over`].
    pub fn set_taking_over(&mut self, is_taking_over: bool) {
        if let Some(group) = self.group_mut() {
            group.set_taking_over(is_taking_over);
        }
    }

    /// Returns what the replica does for clients.
    pub fn role(&self) -> ReplicaRole {
        match (&self.stage, &self.contents) {
            (Stage::Failed(_), _) => ReplicaRole::Failed,
            (_, Contents::Ended) => ReplicaRole::Released,
            (_, Contents::Leading(_)) => ReplicaRole::Leading,
            (_, Contents::Following(_)) => {
                ReplicaRole::Following { is_current: self.follower_reads.is_current() && !self.lacks_messages() }
            }
            (_, Contents::Empty | Contents::WithSnapshot(_) | Contents::WithoutSnapshot) => {
                ReplicaRole::Following { is_current: false }
            }
        }
    }

    /// Describes the replica.
    pub fn status(&self, servers: &Liveness, now: Moment) -> ReplicaStatus {
        let is_member = |group: &RaftGroup| group.membership().member(group.identity().peer).is_some();
        ReplicaStatus {
            role: self.role(),
            group: self.spec.assignment.group,
            raft: self.group().map(|group| group.status(raft_group::RaftContext { now, servers })),
            is_joining: self.group().is_some_and(|group| !is_member(group)),
            config_version: self.applied().and_then(Applied::config_version),
            sync: self.sync.status(self.applied()),
            last_copy_check: self.last_copy.as_ref().map(|check| check.progress()),
            leader_since: if let Contents::Leading(leader) = &self.contents {
                Some(leader.proposals.since)
            } else {
                None
            },
            failure: if let Stage::Failed(reason) = &self.stage { Some(reason.clone()) } else { None },
        }
    }

    /// Returns what the meta log has last said of the stream.
    pub fn spec(&self) -> &StreamSpec {
        &self.spec
    }

    /// Returns the local peer, unless the replica has ended.
    pub fn local_peer(&self) -> Option<&LocalPeer> {
        self.local_peer.as_ref()
    }

    /// Returns the applied state, also on a leader; `None` while the files are closed.
    pub fn applied(&self) -> Option<&Applied> {
        self.contents.applied()
    }

    /// Returns the applied state for reads. The caller must not change it.
    pub fn applied_mut(&mut self) -> Option<&mut Applied> {
        self.contents.applied_mut()
    }

    /// Returns the configuration in force here. On a leader, it includes an update that is in flight.
    pub fn config(&mut self) -> &StreamConfig {
        match &mut self.contents {
            Contents::Leading(leader) => leader.stream().config(),
            Contents::Following(applied) => applied.config(),
            Contents::Empty | Contents::WithSnapshot(_) | Contents::WithoutSnapshot | Contents::Ended => {
                &self.spec.config
            }
        }
    }

    /// Returns what the replica counts against limits; on a leader, also what is in flight or in memory.
    pub fn footprint(&mut self) -> jetstream::Footprint {
        // A leader has the message IDs twice: as they are applied, and in the table of its stream.
        let id_bytes = self.applied().map_or(0, Applied::id_bytes);
        let of_stream = match &mut self.contents {
            Contents::Leading(leader) => leader.stream().footprint(),
            Contents::Following(applied) => jetstream::Footprint::of_messages(applied.store().held_bytes()),
            Contents::Empty | Contents::WithSnapshot(_) | Contents::WithoutSnapshot | Contents::Ended => {
                jetstream::Footprint::default()
            }
        };
        of_stream.plus(jetstream::Footprint { id_bytes, ..Default::default() })
    }

    /// See [`store::StreamStore::memory`].
    pub fn memory(&mut self) -> store::StoreMemory {
        match self.contents.leader() {
            Some(leader) => leader.stream().store().memory(),
            None => self.applied().map(|applied| applied.store().memory()).unwrap_or_default(),
        }
    }

    /// Whether the [`Work`] for a snapshot has no result yet. [`Self::stop`] makes no snapshot then.
    pub fn is_working(&self) -> bool {
        self.works > 0
    }

    /// Returns its peer of the current group.
    pub fn group(&self) -> Option<&RaftGroup> {
        self.local_peer.as_ref()?.group()
    }

    fn group_mut(&mut self) -> Option<&mut RaftGroup> {
        self.local_peer.as_mut()?.group_mut()
    }

    /// Whether no leader has written to the state.
    fn is_blank(&self) -> bool {
        self.applied().is_none_or(|applied| applied.config_version().is_none() && applied.store().held_bytes() == 0)
    }

    fn is_in_memory(&self) -> bool {
        self.spec.config.storage == StorageType::Memory
    }

    /// Returns the stream's name for the log.
    pub fn label(&self) -> String {
        format!("{} > {}", self.spec.account, self.spec.config.name)
    }
}

/// Responds to a message that has reached a replica which cannot handle it, so that the client tries again without a timeout.
fn turn_away(input: &Input<'_>, context: &mut StreamContext<'_>) {
    let status: &[u8] = match input.kind {
        InputKind::Publish | InputKind::DirectGet => b"NATS/1.0 503\r\n\r\n",
        InputKind::Pull => b"NATS/1.0 409 Leadership Change\r\n\r\n",
        // Clients take any response to an acknowledgement as its confirmation.
        InputKind::Ack | InputKind::FlowReply | InputKind::Heard(_) => return,
    };
    context.outputs.send(input.reply, b"", status, b"");
}
