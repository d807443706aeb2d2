//! One step of a replica: what its participant has decided, then what its stream has to do.

use clock::Moment;
use jetstream::{Delivered, Turn};
use raft_group::{HostEffect, Liveness, LogChange, LogPoint, LogRead, Output, Retention};
use store::Position;

use super::contents::Contents;
use super::ending::Stage;
use super::leading::Leading;
use super::{Replica, ReplicaOutput, marks};
use crate::store_sync::{StoreSync, SyncInput};
use crate::{EntryId, Leader, LeaderParts, LocalFault};

impl Replica {
    /// Does what the inputs and the time call for: applies entries, runs timers, delivers, proposes, starts marks.
    ///
    /// [`Delivered::More`] asks for another call after the outputs are performed.
    pub fn advance(&mut self, servers: &Liveness, turn: &mut Turn<'_>) -> Delivered {
        if self.participant.is_none() {
            return Delivered::Idle;
        }
        let stepped = self.step(servers, turn);
        if let Stage::Failing(reason) = &self.stage {
            self.fail(reason.clone(), turn);
        } else if let Some(reason) = self.applied().and_then(crate::Applied::failure) {
            self.fail(reason, turn);
        } else if let Err(fault) = &stepped {
            self.fail(fault.to_string(), turn);
        }
        stepped.unwrap_or(Delivered::Idle)
    }

    fn step(&mut self, servers: &Liveness, turn: &mut Turn<'_>) -> Result<Delivered, LocalFault> {
        match self.stage {
            Stage::Running => {}
            Stage::Closed => return self.continue_solo(turn).map(|()| Delivered::Idle),
            Stage::Failing(_) | Stage::Failed(_) => return Ok(Delivered::Idle),
        }
        let was_holding = self.group().is_some_and(raft_group::RaftGroup::is_holding);
        self.open_for_repair(turn)?;
        let is_checking = self.review_last_copy(servers, turn.now.mono)?;
        self.drain(servers, turn)?;
        // No leader and no arbiter helps the last member if it is in doubt, and no other server has more.
        if self.spec.is_solo && self.works == 0 && self.participant.as_mut().is_some_and(|it| it.stop_joining()) {
            self.drain(servers, turn)?;
            return self.close_in_doubt(turn).map(|()| Delivered::More);
        }
        let is_closing = self.review_ending();
        self.start_mark(turn.now.mono)?;
        let delivered = self.lead(was_holding, turn)?;
        let mut has_changed = self.drain(servers, turn)?;
        self.review_currency(servers, turn);
        self.note_term(turn.now.mono);
        // Last, because any read may have found damage.
        has_changed |= self.sync_stores(servers, turn.now.mono);
        if let Some(leading) = self.contents.leading() {
            leading.report(&mut self.outputs);
        }
        Ok(if has_changed || is_closing || is_checking { Delivered::More } else { delivered })
    }

    /// Runs the stream on a leader, and proposes its changes.
    fn lead(&mut self, was_holding: bool, turn: &mut Turn<'_>) -> Result<Delivered, LocalFault> {
        let (is_ending, lacks_messages) = (self.is_ending(), self.lacks_messages());
        let group = self.participant.as_mut().and_then(|participant| participant.group_mut());
        let Some((leading, group)) = self.contents.leading().zip(group) else { return Ok(Delivered::Idle) };
        let is_finishing = is_ending || group.is_handing_over();
        let mut delivered = Delivered::Idle;
        if !group.is_handing_over() {
            leading.configure(&self.spec, turn)?;
        }
        if was_holding {
            // Acknowledgements have waited with the other messages. They go first, or a timer would redeliver their messages.
            delivered = if group.is_holding() { Delivered::Idle } else { Delivered::More };
        } else if !is_finishing && !lacks_messages {
            delivered = match leading.run(turn) {
                // The timer that has found the damage runs again after the repair.
                Err(LocalFault::Store(store::Error::Missing { .. })) => Delivered::Idle,
                run => run?,
            };
        }
        leading.propose(group, self.spec.level, turn.now, is_finishing)?;
        Ok(delivered)
    }

    /// Performs all outputs of the participant. Returns whether the state or the role has changed.
    fn drain(&mut self, servers: &Liveness, turn: &mut Turn<'_>) -> Result<bool, LocalFault> {
        let (mut has_changed, mut read) = (false, None);
        while let Some(participant) = &mut self.participant {
            // The group hands over as soon as nothing is in flight, so nothing may be held back then.
            if let Some(group) = participant.group_mut().filter(|group| group.is_handing_over())
                && let Some(leading) = self.contents.leading()
            {
                leading.propose(group, self.spec.level, turn.now, true)?;
            }
            match participant.poll_output(raft_group::Turn { now: turn.now.mono, servers }) {
                Some(Output::Read(wanted)) if self.is_in_memory() => read = Some(wanted),
                Some(output) => has_changed |= self.perform(output, servers, turn)?,
                None => match read.take() {
                    Some(read) => self.refuse_read(&read),
                    None => break,
                },
            }
        }
        Ok(has_changed)
    }

    /// A stream in memory has only the entries that its group still holds. A member that needs earlier ones fetches a mark.
    fn refuse_read(&mut self, read: &LogRead) {
        let Some(participant) = &mut self.participant else { return };
        if let Some(mut mark) = participant.group().and_then(|group| group.mark()) {
            // The entries that the group holds stay: a member that is being sent the state continues with them.
            mark.point.index = mark.point.index.min(read.last);
            participant.handle_mark_durable(&mark, Retention::Nothing);
        }
        participant.handle_read(read, Ok(Vec::new()));
    }

    /// Returns whether the state or the role has changed.
    fn perform(&mut self, output: Output, servers: &Liveness, turn: &mut Turn<'_>) -> Result<bool, LocalFault> {
        let has_changed = matches!(
            output,
            Output::Apply(..)
                | Output::Serving(_)
                | Output::MakeMark(_)
                | Output::InstallMark(_)
                | Output::Delete
                | Output::SetAside
        );
        match output {
            Output::Apply(point, bytes) => self.apply(point, &bytes, turn)?,
            Output::Serving(true) => self.begin_leading(turn)?,
            Output::Serving(false) => {
                let is_live = |member: &raft_group::Member| servers.is_live(member.server, turn.now.mono);
                let has_quorum = self.group().is_none_or(|group| group.membership().has_quorum(is_live));
                self.resign(has_quorum, turn);
            }
            Output::MakeMark(mark) => {
                let applied = self.contents.open(&self.home, &self.spec.config, turn)?;
                self.marks.begin(applied, mark);
            }
            Output::SendMark { to, .. } => {
                // A founder without messages has had no other reason to create its files.
                let bytes = self.contents.open(&self.home, &self.spec.config, turn)?.store().held_bytes();
                if self.is_in_memory() {
                    // Unless publishers are faster than the transfer, they write less than the stream has until it ends.
                    self.group_mut().into_iter().for_each(|group| group.widen_window(bytes));
                }
                self.sync.push(SyncInput::SendMark(to));
            }
            Output::InstallMark(mark) => self.install(mark, turn)?,
            Output::SetAside => self.set_aside()?,
            Output::Delete => {
                (self.contents, *self.sync) = (Contents::Empty, StoreSync::default());
                self.marks.reset(None);
                self.home.delete()?;
                self.outputs.push_back(ReplicaOutput::Released);
            }
            Output::Log(LogChange::Write(write)) if self.is_in_memory() => {
                let peer = write.state.identity.peer;
                self.participant.iter_mut().for_each(|participant| participant.handle_written(peer, write.number));
            }
            other @ (Output::Send(..)
            | Output::Report(..)
            | Output::Log(_)
            | Output::Read(_)
            | Output::ReadReady(_)
            | Output::Announce(_)
            | Output::Placed(_)
            | Output::Record(_)) => self.pass_on(other),
        }
        Ok(has_changed)
    }

    /// Queues an output of the participant that is for the server, and ignores any other.
    pub(super) fn pass_on(&mut self, output: Output) {
        let effect = match output {
            Output::Log(_) if self.is_in_memory() => return,
            Output::Send(to, message) => HostEffect::Send(to, message),
            Output::Report(to, report) => HostEffect::Report(to, report),
            Output::Log(change) => HostEffect::Log(change),
            Output::Read(read) => HostEffect::Read(read),
            Output::Announce(leadership) => HostEffect::Announce(leadership),
            Output::Record(fact) => {
                if let raft_group::Fact::Doubt(_, evidence) = fact {
                    tracing::warn!("The replica of JetStream stream '{}' joins again: {evidence}", self.label());
                }
                HostEffect::Record(fact)
            }
            Output::ReadReady(read) => return self.outputs.push_back(ReplicaOutput::ReadReady(read)),
            Output::Placed(placed) => return self.outputs.push_back(ReplicaOutput::Placed(placed)),
            Output::Apply(..)
            | Output::Serving(_)
            | Output::SendMark { .. }
            | Output::InstallMark(_)
            | Output::MakeMark(_)
            | Output::Delete
            | Output::SetAside => return,
        };
        self.outputs.push_back(ReplicaOutput::Host(effect));
    }

    fn apply(&mut self, point: LogPoint, bytes: &[u8], turn: &mut Turn<'_>) -> Result<(), LocalFault> {
        let id = EntryId { index: point.index, term: point.term };
        let applied = self.contents.open(&self.home, &self.spec.config, turn)?;
        let version = applied.config_version();
        applied.skip_to(EntryId { index: id.index.saturating_sub(1), ..id });
        match self.contents.leading() {
            Some(leading) => leading.leader.apply(id, bytes, turn)?,
            None => _ = self.contents.open(&self.home, &self.spec.config, turn)?.apply(id, bytes)?,
        }
        let applied = self.contents.open(&self.home, &self.spec.config, turn)?;
        if raft_group::Bug::ExpiresByOwnClock.is_on() {
            applied.store_mut().expire(turn.now.wall)?;
        }
        if applied.config_version() != version {
            applied.share_config(&self.spec.config);
        }
        // The files were created with the configuration of the first round, unless that round is replayed.
        let is_known = version.is_none() && *applied.config() == *self.spec.config;
        if applied.config_version() != version
            && !is_known
            && let Err(fault) = self.home.write_meta(applied.config())
        {
            tracing::warn!("Cannot update the metadata of JetStream stream '{}': {fault}", self.label());
        }
        self.note_applied(bytes.len(), turn.now.mono)
    }

    fn begin_leading(&mut self, turn: &mut Turn<'_>) -> Result<(), LocalFault> {
        let Some(id) = self.group().map(|group| EntryId { index: group.applied_index(), term: group.term() }) else {
            return Ok(());
        };
        self.contents.open(&self.home, &self.spec.config, turn)?.skip_to(id);
        let Some(applied) = self.contents.take() else { return Ok(()) };
        let (created, account, domain) = (self.spec.created, self.spec.account.clone(), self.settings.domain.clone());
        let start = Position::after(self.position.count() + 1);
        let mut leader = Leader::new(LeaderParts { applied, created, account, domain, start }, turn)?;
        leader.applied_mut().store_mut().set_allows_gaps(true);
        leader.stream().start_sourcing(turn)?;
        leader.applied_mut().store_mut().set_allows_gaps(false);
        let mut leading = Leading::new(leader, start, turn.now.wall);
        leading.configure(&self.spec, turn)?;
        self.contents = Contents::Leading(Box::new(leading));
        self.outputs.push_back(ReplicaOutput::Leading);
        Ok(())
    }

    /// Drops the stream of a leader. Any other replica stays as it is.
    pub(super) fn resign(&mut self, has_quorum: bool, turn: &mut Turn<'_>) {
        self.contents = match std::mem::replace(&mut self.contents, Contents::Ended) {
            Contents::Leading(mut leading) => {
                self.position = leading.leader.stream().assigned();
                let (applied, changes) = leading.leader.resign(turn);
                self.outputs.push_back(ReplicaOutput::Resigned { has_quorum });
                self.outputs.extend(changes.into_iter().map(ReplicaOutput::Subscription));
                Contents::Following(Box::new(applied))
            }
            other @ (Contents::Empty
            | Contents::Marked(_)
            | Contents::Unmarked
            | Contents::Following(_)
            | Contents::Ended) => other,
        };
    }

    fn start_mark(&mut self, now: Moment) -> Result<(), LocalFault> {
        let bytes_max = self.settings.mark_bytes.or(self.is_in_memory().then_some(marks::CHECK_BYTES));
        if self.group().zip(bytes_max).is_some_and(|(group, bytes_max)| group.bytes_since_mark() > bytes_max) {
            self.marks.want_one();
        }
        if let (Some(applied), Some(participant)) = (self.contents.applied_mut(), &mut self.participant)
            && let Some(work) = self.marks.start(applied, participant, now)?
        {
            self.works += 1;
            self.outputs.push_back(ReplicaOutput::Work(work));
        }
        Ok(())
    }

    fn review_currency(&mut self, servers: &Liveness, turn: &mut Turn<'_>) {
        let now = turn.now.mono;
        let index = self.group().map_or(0, |group| group.applied_index());
        if self.contents.leading().is_some() {
            self.currency.handle_leading();
        } else {
            let leader = self.group().and_then(|group| Some((group.leader()?, group.term())));
            let leader = leader.filter(|(server, _)| *server != servers.server() && servers.is_live(*server, now));
            self.outputs.extend(self.currency.review(leader, index, now));
        }
        // A new leader may have replaced the entries that a direct get waits for.
        let is_behind = self.group().is_some_and(|group| group.entries_in_flight() > 0);
        self.currency.answer_gets(self.contents.applied_mut(), if is_behind { index } else { u64::MAX }, turn);
    }
}
