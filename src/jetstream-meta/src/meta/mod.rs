//! [`Meta`]: the part of one server in the meta group.

mod belonging;
mod founding;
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
use raft_group::{
    HostEffect, HostInput, Lane, LogPoint, Mark, Member, Message, Output, Participant, Refusal, Report, Retention,
    Role, ServerChange, ServerId, Settings, Soundness, StoredLog, StreamId,
};

use self::belonging::Belonging;
use self::outbox::Outbox;
use self::replica::Replica;
use self::transfers::Transfers;
use crate::codec::encode;
use crate::error::Error;
use crate::leader::{Effect, Leader};
use crate::mark::{MarkWritten, MetaFiles};
use crate::note::{Hello, Note};
use crate::output::{MetaOutput, MetaStatus, Standing};
use crate::planner::Context;
use crate::record::ClusterId;
use crate::request::{Done, Offer, StreamReport};
use crate::settings::{MetaSettings, MetaTurn, Routes};
use crate::table::Table;

/// The intervals in which notes without a response are repeated: until this server has a leader, and afterwards.
const TICK_UNSETTLED: Duration = Duration::from_millis(100);
const TICK: Duration = Duration::from_secs(1);

/// After this time without a change, an empty entry takes the commit index to all logs. A server that then restarts
/// knows that its table is current, and runs its streams without a meta leader.
const SEAL_DELAY: Duration = Duration::from_millis(100);

/// The replica of the meta group on one server.
///
/// Inputs take effect in [`Self::poll_output`], which the caller drains after each batch of them.
pub struct Meta {
    settings: MetaSettings,
    replica: Replica,
    belonging: Belonging,
    leader: Option<Leader>,
    outbox: Outbox,
    transfers: Transfers,
    /// Members that wait for a transfer of the table.
    behind: Vec<Member>,
    /// Where the log ends, while no leader is known.
    end: Option<LogPoint>,
    shown: Shown,
    tick_due: Moment,
    seal_due: Option<Moment>,
    rng: Rng,
    /// Notes from this server to itself.
    own_notes: VecDeque<Note>,
    outputs: VecDeque<MetaOutput>,
}

/// What was last reported to the caller and the other servers.
#[derive(Default)]
struct Shown {
    cluster: Option<ClusterId>,
    leader: Option<ServerId>,
    is_current: bool,
    revision: Option<u64>,
    /// The leader to which a revision was reported.
    applied: Option<(ServerId, u64)>,
    /// Why this server takes no part.
    obstacle: Option<Standing>,
}

impl fmt::Debug for Meta {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("Meta").field("table", &self.replica.table).finish_non_exhaustive()
    }
}

impl Meta {
    /// Reads the mark and resumes the log. `logs` are those of [`StreamId::META`].
    ///
    /// The caller waits for [`Liveness::has_heard`](raft_group::Liveness::has_heard) first.
    ///
    /// # Errors
    /// The mark cannot be read, or needs another key or version. A damaged mark is no error: it is fetched again.
    pub fn open(
        settings: MetaSettings,
        files: MetaFiles,
        raft: &Settings,
        soundness: &Soundness,
        logs: Vec<StoredLog>,
        rng: &mut Rng,
    ) -> Result<Self, Error> {
        let replica = Replica::open((files, settings.tuning.level), raft, soundness, logs, rng)?;
        let mut belonging = Belonging::default();
        belonging.head = replica.table.cluster_id().map(|_| (*replica.table.head).clone());
        belonging.has_table = belonging.head.is_some();
        let mut meta = Self {
            settings,
            replica,
            belonging,
            leader: None,
            outbox: Outbox::new(rng.next_u64()),
            transfers: Transfers::default(),
            behind: Vec::new(),
            end: None,
            shown: Shown::default(),
            tick_due: Moment::default(),
            seal_due: None,
            rng: Rng::seeded(rng.next_u64()),
            own_notes: VecDeque::new(),
            outputs: VecDeque::new(),
        };
        meta.replica.follow(&meta.belonging);
        Ok(meta)
    }

    /// Returns the cluster that this server belongs to or joins.
    #[must_use]
    pub fn cluster_id(&self) -> Option<ClusterId> {
        self.belonging.head.as_ref().map(|head| head.cluster)
    }

    /// Returns the applied table, for looking only: it may be older than in the last run.
    #[must_use]
    pub fn table(&self) -> &Table {
        &self.replica.table
    }

    /// Returns the participant, unless this server has left the meta group.
    #[must_use]
    pub fn participant(&self) -> Option<&Participant> {
        self.replica.participant.as_ref()
    }

    /// Describes the meta group.
    #[must_use]
    pub fn status(&self, turn: MetaTurn<'_>) -> MetaStatus {
        let standing = match &self.shown.obstacle {
            Some(obstacle) => obstacle.clone(),
            None if self.belonging.head.is_none() => Standing::Waiting(self.belonging.missing()),
            None if !self.replica.is_member() => Standing::Joining,
            None if self.shown.leader.is_none() => Standing::Leaderless,
            None if !self.shown.is_current => Standing::CatchingUp,
            None => Standing::Current,
        };
        MetaStatus {
            standing,
            leader: self.shown.leader,
            group: self.replica.group().map(|group| group.status(turn.raft())),
            refused: self.belonging.refused().chain(self.leader.iter().flat_map(Leader::refused).cloned()).collect(),
            stalled: self.leader.as_ref().map(Leader::stalled).unwrap_or_default(),
        }
    }

    /// Takes an input for [`StreamId::META`], or one for all participants.
    pub fn handle_host(&mut self, turn: MetaTurn<'_>, input: HostInput) {
        let Some(participant) = &mut self.replica.participant else { return };
        match input {
            // No arbiter judges the meta group.
            HostInput::Message(_, Message::Query { .. }) => {}
            HostInput::Message(from, message) => participant.handle_message(turn.raft(), from, message),
            HostInput::Note(from, bytes) => match Note::decode(&bytes) {
                Ok(note) => self.handle_note(turn, from, note),
                Err(error) => tracing::debug!("JetStream cluster ignores a message of server {from}: {error}"),
            },
            HostInput::Leaders(from, leaders) => participant.handle_leaders(from, &leaders),
            HostInput::Server(change) => {
                participant.handle_server(change);
                self.handle_server(turn, change);
            }
            HostInput::Written(peer, number) => participant.handle_written(peer, number),
            HostInput::Read(read, entries) => participant.handle_read(&read, entries),
            HostInput::MarkWanted => self.replica.want_mark(),
            HostInput::EarlierLogsInDoubt => participant.handle_earlier_logs_in_doubt(),
            HostInput::StepDown => {
                let is_willing = |server| !turn.servers.is_reluctant(server);
                // Without a successor it continues to lead.
                let _ = participant.group_mut().map(|group| group.transfer_leadership(turn.raft(), is_willing));
            }
            HostInput::LogFailed => self.leave(Standing::Failed("the Raft log cannot be written".to_owned())),
        }
    }

    /// Takes the configuration after a reload.
    pub fn handle_settings(&mut self, settings: MetaSettings) {
        self.settings = settings;
    }

    /// Takes the state of the connections: after [`Self::open`], and whenever it changes.
    pub fn handle_routes(&mut self, routes: Routes) {
        self.belonging.handle_routes(routes, self.replica.own.server);
    }

    /// Takes the response of a stream's replica to a [`MetaOutput::Query`].
    pub fn handle_arbiter_report(&mut self, turn: MetaTurn<'_>, stream: StreamId, from: ServerId, report: Report) {
        let context = Context { settings: &self.settings, peers: &self.belonging.peers, turn };
        if let Some(leader) = &mut self.leader {
            leader.handle_arbiter_report(context, (stream, from, report));
        }
    }

    /// Takes a report of a stream on this server, and repeats it until the meta leader has it.
    pub fn report(&mut self, stream: StreamId, report: StreamReport) {
        self.outbox.add_report(stream, report);
    }

    /// Takes the result of a [`MetaOutput::WriteMark`].
    pub fn handle_mark_written(&mut self, written: MarkWritten) {
        if let Err(error) = self.replica.finish_mark(written) {
            tracing::warn!("JetStream cluster cannot write its metadata, and keeps the log: {error}");
            self.replica.postpone_marks();
        }
    }

    /// Writes a mark at a clean stop, and ends all requests. The caller drains the outputs once more.
    pub fn stop(&mut self) {
        if let Err(error) = self.replica.write_mark() {
            tracing::warn!("JetStream cluster cannot write its metadata, and keeps the log: {error}");
        }
        self.end_participant(Standing::Failed("the server stops".to_owned()));
    }

    /// Returns when [`Self::poll_output`] must be called without an input.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Moment> {
        let participant = self.replica.participant.as_ref()?.next_deadline();
        let leader = self.leader.as_ref().map(Leader::next_deadline);
        [participant, leader, self.outbox.next_deadline(), self.seal_due, Some(self.tick_due)]
            .into_iter()
            .flatten()
            .min()
    }

    /// Returns the next effect of the inputs and of the time.
    pub fn poll_output(&mut self, turn: MetaTurn<'_>) -> Option<MetaOutput> {
        let mut is_reviewed = false;
        loop {
            if let Some(output) = self.outputs.pop_front() {
                return Some(output);
            }
            if let (Some(leader), Some(group)) = (&mut self.leader, self.replica.group_mut()) {
                // Every server acts on a change, so none should wait for the next entry to learn of the commit.
                leader.propose(|entry| group.propose(entry).inspect(|_| group.hasten_commit()).is_ok());
            }
            let output = self.replica.participant.as_mut()?.poll_output(turn.raft());
            let was_reviewed = std::mem::take(&mut is_reviewed);
            if let Some(output) = output {
                if let Err(error) = self.perform(turn, output) {
                    self.leave(Standing::Failed(error.to_string()));
                }
            } else if !self.own_notes.is_empty() {
                std::mem::take(&mut self.own_notes)
                    .into_iter()
                    .for_each(|note| self.handle_note(turn, turn.own(), note));
            } else if was_reviewed {
                return None;
            } else {
                self.review(turn);
                is_reviewed = true;
            }
        }
    }

    fn handle_server(&mut self, turn: MetaTurn<'_>, change: ServerChange) {
        match change {
            ServerChange::Congested(_) => return,
            ServerChange::Gone(server) => self.transfers.abandon(|other| other == server),
            ServerChange::Restarted(server) => {
                self.transfers.abandon(|other| other == server);
                self.belonging.handle_restarted(server);
            }
            ServerChange::Connected(server) => {
                self.transfers.hurry(server);
                self.belonging.handle_connected(server);
                self.shown.applied = None;
            }
        }
        self.leader.iter_mut().for_each(|leader| leader.handle_server_news(turn.now.mono));
    }

    fn handle_note(&mut self, turn: MetaTurn<'_>, from: ServerId, note: Note) {
        let its = self.belonging.peers.hello(from).and_then(|hello| hello.cluster.as_ref()).map(|cluster| cluster.id);
        let is_foreign = its.is_some_and(|its| Some(its) != self.cluster_id());
        let context = Context { settings: &self.settings, peers: &self.belonging.peers, turn };
        match note {
            Note::Hello { hello, is_request } => {
                if self.belonging.handle_hello(from, hello, is_request, &self.settings.server.domain) {
                    self.leader.iter_mut().for_each(|leader| leader.handle_server_news(turn.now.mono));
                    self.shown.applied = None;
                    self.dismiss_removed();
                }
            }
            Note::MayBegin { round } => {
                if self.belonging.agree(from, turn) {
                    self.send(from, Note::Agreed { round });
                }
            }
            Note::Agreed { round } => self.belonging.handle_agreed(from, round),
            _ if is_foreign => {}
            Note::Rescue(cluster) => self.rescue(turn, cluster),
            Note::Refused(reason) if !self.replica.is_member() => {
                let obstacle = Some(Standing::Refused(reason));
                if let Some(obstacle) = obstacle.as_ref().filter(|_| self.shown.obstacle != obstacle) {
                    tracing::error!("{obstacle}");
                }
                self.shown.obstacle = obstacle;
            }
            Note::Removed(cluster) if Some(cluster) == self.cluster_id() => self.leave(Standing::Removed),
            Note::Refused(_) | Note::Removed(_) => {}
            Note::Applied(revision) => self.belonging.peers.set_applied(from, revision),
            Note::Reports { batch, reports } => {
                if let Some(leader) = &mut self.leader {
                    leader.handle_reports(context, from, batch, reports);
                }
            }
            Note::Reported { batch } => self.outbox.handle_reported(batch),
            Note::Offer { request, offer } => {
                self.leader.iter_mut().for_each(|leader| leader.handle_offer(context, from, request, &offer));
            }
            Note::Entered { request, error } => {
                let record = |offer: &Offer| self.replica.table.find(&offer.account, &offer.config.name).cloned();
                let is_shown = self.shown.revision == Some(self.replica.table.revision());
                let is_settled = |offer: &Offer| error.is_some() || (is_shown && record(offer).is_some());
                if let Some(offer) = self.outbox.take_offer(request, is_settled) {
                    let done =
                        Done { streams: record(&offer).into_iter().collect(), is_changed: true, ..Done::default() };
                    self.outputs.push_back(MetaOutput::Response(request, error.map_or(Ok(done), Err)));
                }
            }
            Note::Piece { transfer, number, entry, mark } => self.handle_piece(from, (transfer, number), &entry, mark),
            Note::Received { transfer, number } => {
                self.transfers.handle_received(from, transfer, number, self.settings.tuning.piece_bytes);
            }
        }
    }

    fn handle_piece(&mut self, from: ServerId, (transfer, number): (u64, u64), entry: &[u8], mark: Option<Mark>) {
        match self.transfers.handle_piece((transfer, number), entry, mark, self.settings.tuning.level) {
            Ok(true) => {
                if let (Some(group), Some(mark)) = (self.replica.group_mut(), self.transfers.fetched()) {
                    group.handle_mark_fetched(mark.clone());
                }
                self.send(from, Note::Received { transfer, number });
            }
            Ok(false) => {}
            Err(error) => self.leave(Standing::Failed(Error::from(error).to_string())),
        }
    }

    fn perform(&mut self, turn: MetaTurn<'_>, output: Output) -> Result<(), Error> {
        let effect = match output {
            Output::Send(to, message) => Some(HostEffect::Send(to, message)),
            Output::Log(change) => Some(HostEffect::Log(change)),
            Output::Read(read) => Some(HostEffect::Read(read)),
            Output::Announce(leadership) => Some(HostEffect::Announce(leadership)),
            Output::Record(fact) => Some(HostEffect::Record(fact)),
            Output::Report(_, report) => {
                let log = report.log.filter(|log| log.group == self.replica.table.head.group);
                self.end = Some(log.map(|log| log.end).unwrap_or_default());
                None
            }
            Output::Apply(_, entry) => {
                self.replica.apply(&entry, self.settings.tuning.level)?;
                self.seal_due = self.leader.as_ref().map(|_| turn.now.mono + SEAL_DELAY);
                None
            }
            Output::Serving(true) => {
                let rng = Rng::seeded(self.rng.next_u64());
                self.leader = Some(Leader::new(self.replica.table.clone(), turn.now.mono, rng));
                self.seal_due = Some(turn.now.mono + SEAL_DELAY);
                None
            }
            Output::Serving(false) => {
                self.resign();
                None
            }
            Output::Placed(placed) => {
                self.replica.placed = Some(placed);
                self.leader.iter_mut().for_each(|leader| leader.handle_server_news(turn.now.mono));
                None
            }
            Output::SendMark { to, .. } => {
                self.behind.push(to);
                None
            }
            Output::InstallMark(mark) => {
                let table =
                    self.transfers.take_fetched(&mark).expect("the group installs only the mark that it was given");
                self.replica.install(mark, table)?;
                self.belonging.has_table = true;
                None
            }
            Output::MakeMark(mark) => {
                let head = self.belonging.head.clone().expect("a group is begun for a cluster");
                let old = if head.former.is_empty() { Table::default() } else { self.replica.table.clone() };
                self.replica.install(mark.clone(), founding::first_table(&old, head, &self.belonging.peers, turn))?;
                self.belonging.has_table = true;
                self.replica.follow(&self.belonging);
                self.replica.participant.iter_mut().for_each(|it| it.handle_mark_durable(&mark, Retention::Nothing));
                None
            }
            // It requests no reads, and its assignment always wants this server.
            Output::ReadReady(_) | Output::Delete | Output::SetAside => None,
        };
        self.outputs.extend(effect.map(MetaOutput::Host));
        Ok(())
    }

    /// Does what the state and the time call for. The participant has no output left.
    fn review(&mut self, turn: MetaTurn<'_>) {
        let now = turn.now.mono;
        let is_tick = now >= self.tick_due;
        let raft_leader = self.replica.group().and_then(|group| group.status(turn.raft()).leader);
        let pause = if raft_leader.is_some() && self.shown.is_current { TICK } else { TICK_UNSETTLED };
        self.tick_due = if is_tick { now + pause } else { self.tick_due.min(now + pause) };
        if self.belonging.has_table && self.replica.table.has_removed(turn.own()) {
            return self.leave(Standing::Removed);
        }
        self.show_table(raft_leader);
        self.review_transfers(turn);
        self.review_leader(turn);
        self.show_leader(turn, raft_leader);
        for note in self.outbox.take_due(raft_leader.filter(|_| self.shown.is_current), now) {
            raft_leader.into_iter().for_each(|leader| self.send(leader, note.clone()));
        }
        if is_tick {
            self.dismiss_removed();
        }
        self.outputs
            .extend(self.replica.start_mark(self.settings.tuning.mark_bytes, is_tick).map(MetaOutput::WriteMark));
        self.review_belonging(turn, raft_leader.is_some(), is_tick);
    }

    fn show_table(&mut self, leader: Option<ServerId>) {
        self.shown.is_current = self.belonging.has_table && self.replica.check_current();
        if !self.shown.is_current {
            return;
        }
        self.shown.obstacle = None;
        let revision = self.replica.table.revision();
        if self.shown.revision.replace(revision) != Some(revision) {
            let (table, changed) = (Arc::new(self.replica.table.clone()), self.replica.take_changed());
            self.outputs.push_back(MetaOutput::Table { table, changed });
        }
        if let Some(leader) = leader.filter(|leader| *leader != self.replica.own.server)
            && self.shown.applied.replace((leader, revision)) != Some((leader, revision))
        {
            self.send(leader, Note::Applied(revision));
        }
    }

    fn show_leader(&mut self, turn: MetaTurn<'_>, leader: Option<ServerId>) {
        let leader = leader.filter(|leader| *leader != turn.own() || self.is_accepting(turn));
        if std::mem::replace(&mut self.shown.leader, leader) != leader {
            self.outputs.push_back(MetaOutput::Leader(leader));
        }
    }

    /// Whether this server leads and takes requests. A new cluster takes none before a majority of its servers vote.
    fn is_accepting(&self, turn: MetaTurn<'_>) -> bool {
        let (Some(group), Some(_), table) = (self.replica.group(), &self.leader, &self.replica.table) else {
            return false;
        };
        let votes = |server| group.membership().members.iter().any(|it| it.server == server && it.role == Role::Voter);
        let voters = || table.servers().filter(|server| server.is_voter);
        let is_established = self.shown.leader == Some(turn.own())
            || table.stream_count() > 0
            || voters().filter(|server| votes(server.id)).count() * 2 > voters().count();
        is_established
            && self.shown.is_current
            && matches!(group.check_accepting(turn.raft()), Ok(()) | Err(Refusal::Busy))
    }

    fn review_transfers(&mut self, turn: MetaTurn<'_>) {
        // The applied table is committed, so it need not be durable here. The receiver makes it so.
        if let Some(mark) = self.replica.group().filter(|_| !self.behind.is_empty()).and_then(|group| group.mark()) {
            for to in std::mem::take(&mut self.behind) {
                let content = (mark.clone(), self.replica.table.clone());
                self.transfers.start(to, self.rng.next_u64(), content, self.settings.tuning.piece_bytes);
            }
        }
        self.transfers.take_due(turn.now.mono).into_iter().for_each(|(to, note)| self.send(to, note));
        for (peer, mark) in self.transfers.take_ended() {
            self.replica.group_mut().into_iter().for_each(|it| it.handle_mark_sent(turn.raft(), peer, mark.clone()));
        }
    }

    fn review_leader(&mut self, turn: MetaTurn<'_>) {
        let Some(leader) = &mut self.leader else { return };
        let context = Context { settings: &self.settings, peers: &self.belonging.peers, turn };
        leader.share_table(&self.replica.table);
        leader.review(context, || self.replica.settled_members());
        let effects = leader.take_effects(context, self.replica.table.revision());
        let is_seal_due = self.seal_due.take_if(|due| turn.now.mono >= *due).is_some();
        if let Some(group) = self.replica.group_mut().filter(|group| is_seal_due && group.entries_in_flight() == 0) {
            // After a refusal, the next leader does it.
            let _ = group.propose(Bytes::new());
        }
        effects.into_iter().for_each(|effect| self.perform_effect(effect));
    }

    fn review_belonging(&mut self, turn: MetaTurn<'_>, has_leader: bool, is_tick: bool) {
        let table = self.leader.as_ref().map_or(&self.replica.table, Leader::draft);
        let has_streams = table.stream_count() > 0;
        let is_provisional = self.belonging.has_table
            && self.shown.is_current
            && !has_streams
            && table.servers().count() == 1
            && !self.outbox.has_offers();
        let is_changed = self.belonging.choose_cluster(turn, is_provisional, has_streams);
        if has_leader || !self.belonging.has_table {
            self.end = None;
        } else if let Some(participant) = self.replica.participant.as_mut().filter(|_| is_tick) {
            let query = Message::Query { group: self.replica.table.head.group, round: 0, closes: false };
            participant.handle_message(turn.raft(), turn.own(), query);
        }
        let hello = Hello {
            info: self.settings.server.clone(),
            level: self.settings.tuning.level,
            boot: self.replica.own.boot,
            cluster: self.belonging.affiliation(is_provisional && !is_changed),
            is_current: self.shown.is_current && !is_changed,
            is_forced: self.belonging.is_forced(turn.now.mono),
            end: self.end,
            brings_streams: turn.observations.brings_streams(),
        };
        let (mut notes, is_news) = self.belonging.greet(turn.own(), hello, is_tick);
        if is_news {
            self.leader.iter_mut().for_each(|leader| leader.handle_server_news(turn.now.mono));
        }
        if self.belonging.may_begin(turn, is_tick, &mut self.rng, &mut notes) {
            tracing::info!("JetStream cluster begins on this server");
            self.begin(Vec::new());
        }
        if std::mem::replace(&mut self.shown.cluster, self.belonging.head.as_ref().map(|it| it.cluster))
            != self.cluster_id()
        {
            self.shown.revision = None;
            self.outputs.push_back(MetaOutput::Cluster(self.cluster_id()));
        }
        notes.into_iter().for_each(|(to, note)| self.send(to, note));
        self.replica.follow(&self.belonging);
    }

    /// Tells connected servers that they were removed, since the log no longer reaches them.
    fn dismiss_removed(&mut self) {
        let table = &self.replica.table;
        let removed: Vec<_> =
            self.belonging.peers.iter().map(|(it, _)| it).filter(|it| table.has_removed(*it)).collect();
        let cluster = table.head.cluster;
        removed.into_iter().for_each(|server| self.send(server, Note::Removed(cluster)));
    }

    fn perform_effect(&mut self, effect: Effect) {
        match effect {
            Effect::Respond(request, result) => self.outputs.push_back(MetaOutput::Response(request, result)),
            Effect::Note(to, note) => self.send(to, note),
            Effect::Query(to, stream, query) => self.outputs.push_back(MetaOutput::Query(to, stream, query)),
        }
    }

    fn send(&mut self, to: ServerId, note: Note) {
        if to == self.replica.own.server {
            return self.own_notes.push_back(note);
        }
        if note.level() > self.replica.table.level() {
            return tracing::error!("JetStream cluster does not send a note of format level {}", note.level());
        }
        let lane = if matches!(note, Note::Piece { .. }) { Lane::Bulk } else { Lane::Log };
        self.outputs.push_back(MetaOutput::Host(HostEffect::Note(to, lane, encode(&note).into())));
    }

    fn resign(&mut self) {
        self.transfers.abandon(|_| true);
        self.transfers.take_ended();
        self.behind.clear();
        self.seal_due = None;
        let effects = self.leader.take().into_iter().flat_map(|leader| leader.end(self.shown.revision.unwrap_or(0)));
        effects.collect::<Vec<_>>().into_iter().for_each(|effect| self.perform_effect(effect));
    }

    /// Takes no further part in this run. The log and the mark stay.
    fn leave(&mut self, obstacle: Standing) {
        if self.replica.participant.is_some() {
            tracing::error!("{obstacle}");
            let is_removed = obstacle == Standing::Removed;
            self.end_participant(obstacle);
            self.outputs.extend(is_removed.then_some(MetaOutput::Removed));
        }
    }

    fn end_participant(&mut self, obstacle: Standing) {
        for output in self.replica.participant.take().into_iter().flat_map(Participant::end) {
            if let Output::Announce(leadership) = output {
                self.outputs.push_back(MetaOutput::Host(HostEffect::Announce(leadership)));
            }
        }
        self.resign();
        let offers = self.outbox.take_offers();
        self.outputs.extend(offers.map(|request| MetaOutput::Response(request, Err(requests::unavailable()))));
        self.outputs.extend(self.shown.leader.take().map(|_| MetaOutput::Leader(None)));
        self.shown.obstacle = Some(obstacle);
    }
}
