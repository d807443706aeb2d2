//! [`Replica`]: one server's part of a replicated stream, without clock, thread or socket.
//!
//! It joins a [`Participant`], which decides what is committed and who leads, with the [`Applied`] state or the [`Leader`] on it.
//! After any batch of inputs, the caller runs [`Replica::advance`], performs every output of [`Replica::poll_output`], publishes
//! the outputs of the turn, and notes [`Replica::next_deadline`].

mod advance;
mod contents;
mod currency;
mod ending;
mod last_copy;
mod leading;
mod marks;
mod output;
mod transfers;
mod upkeep;

use std::collections::VecDeque;
use std::sync::Arc;

use clock::{Moment, Now, Rng, Timestamp};
use jetstream::{Input, InputKind, Turn, store_config};
use jetstream_api::{ErrorCode, PubAckResponse, StorageType, StreamConfig, json};
use level::Level;
use raft_group::{
    Assignment, Body, HostEffect, HostInput, Liveness, Message, Participant, RaftGroup, RaftMessage, ReadId, Recovered,
    Refusal, Retention, ServerChange, ServerId, Soundness, Store, StoredLog,
};
use store::{Durability, Position, StoreDirectory};

use crate::store_sync::{StoreSync, SyncInput};
use crate::{Applied, Leader, LocalFault, ReplicaHome, SyncSettings};
use contents::Contents;
use currency::Currency;
use ending::Stage;
use last_copy::LastCopyCheck;
use marks::Marks;
use output::Done;
use upkeep::UpkeepPace;

pub use output::{ReplicaOutput, ReplicaRole, ReplicaStatus, Upkeep, Work, WorkDone};

/// What all replicas of a server share.
#[derive(Clone, Debug)]
pub struct ReplicaSettings {
    /// The limits of their groups.
    pub raft: Arc<raft_group::Settings>,
    /// Where their files are.
    pub directory: StoreDirectory,
    /// Whether that directory has keys.
    pub is_encrypted: bool,
    /// The domain that acknowledgements name.
    pub domain: Option<String>,
    /// The size of blocks; `None` for the one that the stream's configuration calls for.
    pub block_len: Option<usize>,
    /// A mark is due after so many bytes of entries, if that is before [`Applied::is_mark_due`].
    pub mark_bytes: Option<u64>,
    /// The limits of catch-up, comparison and repair.
    pub sync: SyncSettings,
}

/// What the meta log says of a stream.
#[derive(Clone, Debug)]
pub struct StreamSpec {
    /// Its account.
    pub account: String,
    /// When it was created.
    pub created: Timestamp,
    /// Its configuration. It takes effect when the leader has written it to the stream's log.
    pub config: Arc<StreamConfig>,
    /// Increases with each update of the configuration.
    pub config_version: u64,
    /// The level of the cluster. The replica writes and sends nothing above it.
    pub level: Level,
    /// Where it is, and where it should be.
    pub assignment: Arc<Assignment>,
    /// Whether its group, which is down to one member, ends. [`ReplicaOutput::Solo`] follows.
    pub is_solo: bool,
}

/// What a replica is made of.
#[derive(Debug)]
pub struct ReplicaParts<'a> {
    /// The settings of the server.
    pub settings: Arc<ReplicaSettings>,
    /// The stream.
    pub spec: StreamSpec,
    /// Which logs are in doubt.
    pub soundness: &'a Soundness,
    /// All logs whose identity names the stream.
    pub logs: Vec<StoredLog>,
    /// A stream that has run without a group until now, from [`ReplicaHome::adopt`]. Without it, the replica looks for files.
    pub contents: Option<Applied>,
}

/// One server's part of a replicated stream.
#[derive(Debug)]
pub struct Replica {
    settings: Arc<ReplicaSettings>,
    spec: StreamSpec,
    home: ReplicaHome,
    /// `None` once the replica has ended.
    participant: Option<Participant>,
    contents: Contents,
    stage: Stage,
    marks: Marks,
    sync: Box<StoreSync>,
    currency: Currency,
    upkeep: UpkeepPace,
    /// The last position that a leadership has used. The next one continues after it, so a position names its leadership.
    position: Position,
    /// Whether this server or a quorum lacks disk space, so that the leader rejects publishers.
    lacks_space: bool,
    /// Exists while this replica is about to be the only one.
    last_copy: Option<Box<LastCopyCheck>>,
    /// How many marks are being written.
    works: usize,
    outputs: VecDeque<ReplicaOutput>,
}

impl ReplicaSettings {
    /// Returns where the replica of a stream has its files on this server.
    #[must_use]
    pub fn home(&self, spec: &StreamSpec) -> ReplicaHome {
        let durability = if self.raft.syncs_entries { Durability::Synced } else { Durability::Written };
        let mut local = store_config(&spec.config, self.is_encrypted, durability);
        local.block_len = self.block_len.unwrap_or(local.block_len);
        let (directory, account) = (self.directory.clone(), spec.account.clone());
        ReplicaHome { directory, account, created: spec.created, storage: spec.config.storage, local }
    }
}

impl Replica {
    /// Opens the replica of a stream that is new, that this server joins, or that it had before a restart.
    ///
    /// Files that are damaged, or from which the log does not continue, stay as they are, and the replica is in doubt.
    ///
    /// # Errors
    /// The disk fails, or the mark is from a newer version. Nothing is recorded then.
    pub fn open(parts: ReplicaParts<'_>, rng: &mut Rng) -> Result<Self, LocalFault> {
        let ReplicaParts { settings, spec, soundness, logs, contents } = parts;
        let home = settings.home(&spec);
        let is_closed = spec.is_solo && soundness.closed(spec.assignment.stream) >= spec.assignment.group;
        let replayable = if is_closed { &[] } else { &logs[..] };
        let mut contents = match contents {
            Some(applied) => Contents::Following(Box::new(applied)),
            None => Contents::find(&home, replayable)?,
        };
        let (participant, store) = loop {
            let store = contents.store();
            let recovered = Recovered { store: store.clone(), logs: logs.clone() };
            let mut participant =
                Participant::new(settings.raft.clone(), soundness, spec.assignment.clone(), recovered, rng);
            let is_resumed = |group: &RaftGroup| logs.iter().any(|log| log.state.identity == group.identity());
            if participant.group().is_some_and(|group| is_resumed(group) || (logs.is_empty() && store == Store::Empty))
            {
                match contents.open_known(&home, &spec.config) {
                    Ok(()) => {}
                    Err(fault) if store != Store::Empty && contents::is_damage(&fault) => {
                        tracing::warn!(
                            "JetStream stream '{} > {}' is damaged: {fault}",
                            spec.account,
                            spec.config.name
                        );
                        contents = Contents::without_mark(replayable);
                        if !matches!(contents, Contents::Unmarked) || !contents::is_damage_to_blocks(&fault) {
                            continue;
                        }
                        // The mark is good, so the other blocks can serve a repair, and a group can begin from them.
                        contents = Contents::find(&home, &[])?;
                        participant.handle_doubt(raft_group::Evidence::MarkDoesNotFit);
                    }
                    Err(fault) => return Err(fault),
                }
            }
            break (participant, store);
        };
        let (mut marks, mut upkeep, mut outputs) = (Marks::default(), UpkeepPace::default(), VecDeque::new());
        if let Store::Marked(mark) = store {
            marks.reset(Some(mark));
            // Removals and erasures may have waited for this mark.
            upkeep.ask(&mut outputs);
        }
        // No file says whether the log was rewritten after the last erasure.
        if contents.applied_mut().is_some_and(|applied| applied.cleared_erasures() > 0) {
            marks.note_erased();
            marks.want_one();
        }
        Ok(Self {
            settings,
            spec,
            sync: Box::new(StoreSync::open(&home)),
            home,
            participant: Some(participant),
            contents,
            stage: if is_closed { Stage::Closed } else { Stage::Running },
            marks,
            currency: Currency::default(),
            upkeep,
            position: Position::default(),
            lacks_space: false,
            last_copy: None,
            works: 0,
            outputs,
        })
    }

    /// Takes something from the links or the log.
    pub fn handle_host(&mut self, input: HostInput, servers: &Liveness, now: Moment) {
        let Some(participant) = &mut self.participant else {
            if let HostInput::Message(from, Message::Raft(RaftMessage { group, to: peer, body, .. })) = input
                && matches!(body, Body::Append { .. } | Body::Heartbeat { .. })
                && self.role() == ReplicaRole::Failed
            {
                // Otherwise the leader would count on this replica for as long as its server runs.
                self.outputs.push_back(ReplicaOutput::Host(HostEffect::Send(from, Message::Absent { group, peer })));
            }
            return;
        };
        match input {
            HostInput::Message(from, message) => {
                if let Message::Raft(RaftMessage { body: Body::Append { commit, .. }, .. }) = &message {
                    self.currency.handle_append(*commit, now);
                }
                participant.handle_message(raft_group::Turn { now, servers }, from, message);
            }
            HostInput::Note(from, note) if currency::is_own_note(&note) => {
                let response = participant.group_mut().and_then(|it| self.currency.handle_note(it, (from, &note), now));
                self.outputs.extend(response);
            }
            HostInput::Note(from, note) => self.sync.push(SyncInput::Note(from, note)),
            HostInput::Leaders(from, leaders) => participant.handle_leaders(from, &leaders),
            HostInput::Server(change) => {
                if let ServerChange::Connected(server) = change {
                    self.currency.handle_connected(server);
                }
                if let ServerChange::Connected(server) | ServerChange::Restarted(server) = change {
                    self.sync.push(SyncInput::Interrupted(server));
                }
                participant.handle_server(change);
            }
            HostInput::Written(peer, number) => participant.handle_written(peer, number),
            HostInput::Read(read, entries) => participant.handle_read(&read, entries),
            HostInput::MarkWanted => self.marks.want(Retention::Nothing),
            HostInput::EarlierLogsInDoubt => participant.handle_earlier_logs_in_doubt(),
            // Without a successor it continues to lead.
            HostInput::StepDown => _ = self.step_down(servers, now, |server| !servers.is_reluctant(server)),
            HostInput::LogFailed => self.stage = Stage::Failing("the Raft log has failed".to_owned()),
        }
    }

    /// Takes a newer assignment or configuration.
    pub fn handle_spec(&mut self, spec: StreamSpec) {
        if let Some(participant) = &mut self.participant {
            participant.handle_assignment(spec.assignment.clone());
        }
        self.spec = spec;
    }

    /// Takes doubt that was found after the start.
    pub fn handle_soundness(&mut self, soundness: &Soundness) {
        self.participant.iter_mut().for_each(|participant| participant.handle_soundness(soundness));
    }

    /// Takes the result of a [`ReplicaOutput::Work`].
    pub fn handle_done(&mut self, done: WorkDone, now: Moment) {
        match done.0 {
            Done::Sync(done) if self.participant.is_some() => self.sync.push(SyncInput::Done(*done)),
            Done::Sync(_) => {}
            Done::Mark(number, outcome) => {
                self.works = self.works.saturating_sub(1);
                let (Some(applied), Some(participant)) = (self.contents.applied_mut(), &mut self.participant) else {
                    return;
                };
                if let Err(fault) = self.marks.handle_outcome((applied, participant), (number, outcome), now) {
                    tracing::warn!("Cannot write the mark of JetStream stream '{}': {fault}", self.label());
                }
                self.upkeep.ask(&mut self.outputs);
            }
        }
    }

    /// Whether [`Self::handle`] may be called. If not, messages wait: too much is in flight, or the leadership is about to end.
    ///
    /// The caller asks before each batch of messages.
    pub fn is_accepting(&mut self, servers: &Liveness, now: Moment) -> bool {
        if self.contents.leading().is_none() {
            return true;
        }
        let turn = raft_group::Turn { now, servers };
        self.lacks_space = !self.is_in_memory() && self.group().is_some_and(|group| !group.has_space(turn));
        !self.is_ending() && self.group().is_some_and(|group| group.check_accepting(turn).is_ok())
    }

    /// Takes a message of a client. A follower responds to direct gets, and turns away what is meant for the leader.
    pub fn handle(&mut self, input: &Input<'_>, turn: &mut Turn<'_>) {
        // With `no_ack`, the reply subject of a message belongs to a service that listens on the stream's subjects.
        let may_respond = !(input.reply.is_empty() || (input.kind == InputKind::Publish && self.spec.config.no_ack));
        match &mut self.contents {
            Contents::Leading(_) if self.lacks_space && input.kind == InputKind::Publish => {
                if may_respond {
                    let error = ErrorCode::StorageResourcesExceeded.error();
                    let response = json::encode(&PubAckResponse::refused(&self.spec.config.name, error));
                    turn.outputs.send(input.reply, b"", b"", &response);
                }
            }
            Contents::Leading(leading) => leading.leader.stream().handle(input, turn),
            Contents::Following(applied)
                if input.kind == InputKind::DirectGet && self.currency.is_current() && applied.is_exact() =>
            {
                let group = self.participant.as_ref().and_then(Participant::group);
                let (is_behind, last) = group.map_or((false, 0), |it| (it.entries_in_flight() > 0, it.last_index()));
                self.outputs.extend(self.currency.handle_get(applied, (input, is_behind, last), turn));
            }
            Contents::Empty | Contents::Marked(_) | Contents::Unmarked | Contents::Following(_) | Contents::Ended => {
                if may_respond {
                    turn_away(input, turn);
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
    #[must_use]
    pub fn may_delay(&self, message: &Message, servers: &Liveness, now: Moment) -> bool {
        let Message::Raft(RaftMessage { to, body: Body::Append { entries, .. }, .. }) = message else { return false };
        let config = &self.spec.config;
        !(entries.is_empty() || config.allow_direct || config.mirror_direct || self.is_in_memory())
            && self.group().is_some_and(|group| group.is_spare(*to, raft_group::Turn { now, servers }))
    }

    /// Returns when [`Self::advance`] is due without an input; `None` while the replica is idle.
    pub fn next_deadline(&mut self, now: Now) -> Option<Timestamp> {
        let (participant, is_ending) = (self.participant.as_ref()?, self.is_ending() || self.lacks_messages());
        let group = participant.group().filter(|group| !group.is_handing_over() && !group.is_holding() && !is_ending);
        let stream = self.contents.leading().zip(group).and_then(|(leading, group)| leading.next_deadline(group, now));
        let own = [
            participant.next_deadline(),
            self.marks.next_deadline(),
            self.sync.next_deadline(),
            self.currency.next_deadline(),
            self.last_copy.as_ref().and_then(|check| check.next_deadline()),
        ];
        own.into_iter().flatten().map(|due| now.wall + due.since(now.mono)).chain(stream).min()
    }

    /// Returns the leader for a request, unless this replica does not serve or has not heard from a quorum for a second.
    pub fn leader(&mut self, servers: &Liveness, now: Moment) -> Option<&mut Leader> {
        self.group().filter(|_| self.stage == Stage::Running)?.check_serving(raft_group::Turn { now, servers }).ok()?;
        Some(&mut self.contents.leading()?.leader)
    }

    /// Returns [`Leader::offline_consumers`]; none on a follower.
    pub fn offline_consumers(&mut self) -> impl Iterator<Item = (&str, &str)> {
        self.contents.leading().into_iter().flat_map(|leading| leading.leader.offline_consumers())
    }

    /// Notes that an API request waits for the changes so far. Otherwise, they may be held back for a moment.
    pub fn hurry(&mut self) {
        self.contents.leading().into_iter().for_each(leading::Leading::hurry);
    }

    /// Returns whether a change of the leader's stream is durable: `None` while it is in flight, and `Some(false)` if the leadership
    /// has ended, so that this replica does not know.
    pub fn durability(&mut self, position: Position) -> Option<bool> {
        match self.contents.leading().filter(|leading| position >= leading.start) {
            Some(leading) => leading.leader.stream().is_durable(position).then_some(true),
            None => Some(false),
        }
    }

    /// Begins a linearizable read, which [`ReplicaOutput::ReadReady`] or [`ReplicaOutput::Resigned`] ends.
    ///
    /// # Errors
    /// As [`RaftGroup::request_read`].
    pub fn request_read(&mut self, servers: &Liveness, now: Moment) -> Result<ReadId, Refusal> {
        self.group_mut().ok_or(Refusal::NotLeader)?.request_read(raft_group::Turn { now, servers })
    }

    /// Finishes what is in flight, then hands the leadership to the most up-to-date voter that qualifies. Returns its server.
    ///
    /// # Errors
    /// As [`RaftGroup::transfer_leadership`].
    pub fn step_down(
        &mut self,
        servers: &Liveness,
        now: Moment,
        qualifies: impl Fn(ServerId) -> bool,
    ) -> Result<ServerId, Refusal> {
        self.group_mut().ok_or(Refusal::NotLeader)?.transfer_leadership(raft_group::Turn { now, servers }, qualifies)
    }

    /// Returns what the replica does for clients.
    #[must_use]
    pub fn role(&self) -> ReplicaRole {
        match (&self.stage, &self.contents) {
            (Stage::Failed(_), _) => ReplicaRole::Failed,
            (_, Contents::Ended) => ReplicaRole::Released,
            (_, Contents::Leading(_)) => ReplicaRole::Leading,
            (_, Contents::Following(_)) => {
                ReplicaRole::Following { is_current: self.currency.is_current() && !self.lacks_messages() }
            }
            (_, Contents::Empty | Contents::Marked(_) | Contents::Unmarked) => {
                ReplicaRole::Following { is_current: false }
            }
        }
    }

    /// Describes the replica.
    #[must_use]
    pub fn status(&self, servers: &Liveness, now: Moment) -> ReplicaStatus {
        let is_member = |group: &RaftGroup| group.membership().member(group.identity().peer).is_some();
        ReplicaStatus {
            role: self.role(),
            group: self.spec.assignment.group,
            raft: self.group().map(|group| group.status(raft_group::Turn { now, servers })),
            is_joining: self.group().is_some_and(|group| !is_member(group)),
            config_version: self.applied().and_then(Applied::config_version),
            sync: self.sync.status(self.applied()),
            last_copy_check: self.last_copy.as_ref().map(|check| check.progress()),
            leader_since: if let Contents::Leading(leading) = &self.contents { Some(leading.since) } else { None },
            failure: if let Stage::Failed(reason) = &self.stage { Some(reason.clone()) } else { None },
        }
    }

    /// Returns what the meta log has last said of the stream.
    #[must_use]
    pub fn spec(&self) -> &StreamSpec {
        &self.spec
    }

    /// Returns the participant, unless the replica has ended.
    #[must_use]
    pub fn participant(&self) -> Option<&Participant> {
        self.participant.as_ref()
    }

    /// Returns the applied state, also on a leader; `None` while the files are closed.
    #[must_use]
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
            Contents::Leading(leading) => leading.leader.stream().config(),
            Contents::Following(applied) => applied.config(),
            Contents::Empty | Contents::Marked(_) | Contents::Unmarked | Contents::Ended => &self.spec.config,
        }
    }

    /// Returns what the replica counts against limits; on a leader, also what is in flight or in memory.
    pub fn footprint(&mut self) -> jetstream::Footprint {
        match &mut self.contents {
            Contents::Leading(leading) => leading.leader.stream().footprint(),
            Contents::Following(applied) => jetstream::Footprint::of_messages(applied.store().held_bytes()),
            Contents::Empty | Contents::Marked(_) | Contents::Unmarked | Contents::Ended => {
                jetstream::Footprint::default()
            }
        }
    }

    /// Whether the [`Work`] for a mark has no result yet. [`Self::stop`] makes no mark then.
    #[must_use]
    pub fn is_working(&self) -> bool {
        self.works > 0
    }

    fn group(&self) -> Option<&RaftGroup> {
        self.participant.as_ref()?.group()
    }

    fn group_mut(&mut self) -> Option<&mut RaftGroup> {
        self.participant.as_mut()?.group_mut()
    }

    fn is_in_memory(&self) -> bool {
        self.spec.config.storage == StorageType::Memory
    }

    /// Returns the stream's name for the log.
    #[must_use]
    pub fn label(&self) -> String {
        format!("{} > {}", self.spec.account, self.spec.config.name)
    }
}

/// Responds to a message that has reached a replica which cannot handle it, so that the client tries again without a timeout.
fn turn_away(input: &Input<'_>, turn: &mut Turn<'_>) {
    let status: &[u8] = match input.kind {
        InputKind::Publish | InputKind::DirectGet => b"NATS/1.0 503\r\n\r\n",
        InputKind::Pull => b"NATS/1.0 409 Leadership Change\r\n\r\n",
        // Clients take any response to an acknowledgement as its confirmation.
        InputKind::Ack | InputKind::FlowReply | InputKind::Heard(_) => return,
    };
    turn.outputs.send(input.reply, b"", status, b"");
}
