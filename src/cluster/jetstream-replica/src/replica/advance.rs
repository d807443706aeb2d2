//! One step of a replica: what its local peer has decided, then what its stream has to do.

use clock::Moment;
use jetstream::{Delivered, StreamContext};
use raft_group::{HostEffect, Liveness, LogChange, LogPoint, LogRead, Output, Refusal, Retention};
use store::Position;

use super::contents::Contents;
use super::ending::Stage;
use super::full_followers::FullFollowers;
use super::last_rounds::LastRounds;
use super::{ReplicaOutput, StreamReplica, snapshots};
use crate::applied::GroupPoint;
use crate::store_sync::{StoreSync, SyncInput};
use crate::{EntryId, LeaderParts, LocalFault, StreamLeader};

impl StreamReplica {
    /// Does what the inputs and the time call for: applies entries, runs timers, delivers, proposes, starts snapshots.
    ///
    /// [`Delivered::More`] asks for another call after the outputs are performed.
    pub fn advance(&mut self, servers: &Liveness, context: &mut StreamContext<'_>) -> Delivered {
        if self.local_peer.is_none() {
            return Delivered::Idle;
        }
        let stepped = self.step(servers, context);
        if let Stage::Failing(reason) = &self.stage {
            self.fail(reason.clone(), context);
        } else if let Some(reason) = self.applied().and_then(crate::Applied::failure) {
            self.fail(reason, context);
        } else if let Err(fault) = &stepped {
            self.fail(fault.to_string(), context);
        }
        stepped.unwrap_or(Delivered::Idle)
    }

    fn step(&mut self, servers: &Liveness, context: &mut StreamContext<'_>) -> Result<Delivered, LocalFault> {
        match self.stage {
            Stage::Running => {}
            Stage::Closed => return self.continue_standalone(context).map(|()| Delivered::Idle),
            Stage::Failing(_) | Stage::Failed(_) => return Ok(Delivered::Idle),
        }
        let was_holding = self.lacks_quorum || self.group().is_some_and(raft_group::RaftGroup::is_holding);
        self.open_for_repair(context)?;
        let is_checking = self.review_last_copy(servers, context.now.mono)?;
        self.drain(servers, context)?;
        // The stream is being scaled to one replica, and ours is untrusted. It would normally wait for a snapshot from
        // a leader, but no other replica is left to send one. Apply the local log and continue standalone.
        if self.spec.is_standalone && self.works == 0 && self.local_peer.as_mut().is_some_and(|it| it.stop_joining()) {
            self.drain(servers, context)?;
            return self.close_untrusted(context).map(|()| Delivered::More);
        }
        let is_closing = self.review_ending();
        let raft_context = raft_group::RaftContext { now: context.now.mono, servers };
        if self.contents.leader().is_some()
            && !self.is_in_memory()
            && let Some(held_bytes) = self.applied().map(|applied| applied.store().held_bytes())
            && let Some(group) = self.local_peer.as_ref().and_then(|it| it.group())
            && FullFollowers::review(&mut self.full_followers, group, held_bytes, raft_context)
        {
            self.snapshots.want(Retention::Nothing);
        }
        self.start_snapshot(context.now.mono)?;
        self.lacks_quorum = self.group().is_some_and(|it| it.check_serving(raft_context) == Err(Refusal::NoQuorum));
        if self.lacks_space {
            // The timers of the stream store messages too, and may be all that happens.
            self.review_space(servers, context.now.mono);
        }
        let disk_room = context.environment.disk_room();
        self.review_disks(disk_room, raft_context)?;
        let delivered = self.lead(was_holding, context)?;
        let mut has_changed = self.drain(servers, context)?;
        self.review_lag(servers, context);
        self.record_activity(context.now.mono);
        // Last, because any read may have found damage.
        has_changed |= self.sync_stores(servers, disk_room, context.now.mono);
        if let Some(leader) = self.contents.leader() {
            leader.report(&mut self.outputs);
        }
        Ok(if has_changed || is_closing || is_checking { Delivered::More } else { delivered })
    }

    /// Runs the stream on a leader, and proposes its changes.
    fn lead(&mut self, was_holding: bool, context: &mut StreamContext<'_>) -> Result<Delivered, LocalFault> {
        let is_ending = self.is_ending();
        let lacks_messages = self.lacks_messages();
        let group = self.local_peer.as_mut().and_then(|local_peer| local_peer.group_mut());
        let Some((leader, group)) = self.contents.leader().zip(group) else { return Ok(Delivered::Idle) };
        let is_finishing = is_ending || group.is_handing_over();
        let mut delivered = Delivered::Idle;
        let has_stepped = !group.is_handing_over() && leader.follow_spec(&self.spec, context)? == Delivered::More;
        if was_holding || self.lacks_quorum {
            // Acknowledgements have waited with the other messages. They go first, or a timer would redeliver their messages.
            delivered = if group.is_holding() || self.lacks_quorum { Delivered::Idle } else { Delivered::More };
        } else if !is_finishing && !lacks_messages {
            delivered = match leader.run(context) {
                // The timer that has found the damage runs again after the repair.
                Err(LocalFault::Store(store::Error::Missing { .. })) => Delivered::Idle,
                run => run?,
            };
        }
        leader.propose(group, self.spec.level, context, is_finishing)?;
        Ok(if has_stepped { Delivered::More } else { delivered })
    }

    /// Performs all outputs of the local peer. Returns whether the state or the role has changed.
    pub(super) fn drain(&mut self, servers: &Liveness, context: &mut StreamContext<'_>) -> Result<bool, LocalFault> {
        let mut has_changed = false;
        let mut read = None;
        while let Some(local_peer) = &mut self.local_peer {
            // The group hands over as soon as nothing is in flight, so nothing may be held back then.
            if let Some(group) = local_peer.group_mut().filter(|group| group.is_handing_over())
                && let Some(leader) = self.contents.leader()
            {
                leader.propose(group, self.spec.level, context, true)?;
            }
            match local_peer.poll_output(raft_group::RaftContext { now: context.now.mono, servers }) {
                Some(Output::Read(wanted)) if self.is_in_memory() => read = Some(wanted),
                Some(output) => has_changed |= self.perform(output, servers, context)?,
                None => match read.take() {
                    Some(read) => self.refuse_read(&read),
                    None => break,
                },
            }
        }
        if let Some(mut last) = self.last_rounds.take() {
            match last.review(self.group(), context.outputs) {
                None => self.last_rounds = Some(last),
                Some(0) => {}
                Some(count) => self.outputs.push_back(ReplicaOutput::Dropped(count)),
            }
        }
        Ok(has_changed)
    }

    /// A stream in memory has only the entries that its group still holds. A member that needs earlier ones fetches a snapshot.
    fn refuse_read(&mut self, read: &LogRead) {
        let Some(local_peer) = &mut self.local_peer else { return };
        if let Some(mut snapshot) = local_peer.group().and_then(|group| group.snapshot()) {
            // The entries that the group holds stay: a member that is being sent the state continues with them.
            snapshot.point.index = snapshot.point.index.min(read.last);
            local_peer.handle_snapshot_durable(&snapshot, Retention::Nothing);
        }
        local_peer.handle_read(read, Ok(Vec::new()));
    }

    /// Returns whether the state or the role has changed.
    fn perform(
        &mut self,
        output: Output,
        servers: &Liveness,
        context: &mut StreamContext<'_>,
    ) -> Result<bool, LocalFault> {
        let has_changed = matches!(
            output,
            Output::Apply(..)
                | Output::Serving(_)
                | Output::TakeSnapshot(_)
                | Output::InstallSnapshot(_)
                | Output::Delete
                | Output::SetAside
        );
        debug_assert!(
            !matches!(self.contents, Contents::Leading(_))
                || !matches!(
                    output,
                    Output::TakeSnapshot(_) | Output::InstallSnapshot(_) | Output::Delete | Output::SetAside
                ),
            "a leader resigns before its store is replaced"
        );
        match output {
            Output::Apply(point, bytes) => self.apply(point, &bytes, context)?,
            Output::Serving(true) => self.begin_leading(context)?,
            Output::Serving(false) => {
                let is_live = |member: &raft_group::Member| servers.is_live(member.server);
                let has_quorum = self.group().is_none_or(|group| group.membership().has_quorum(is_live));
                self.resign(has_quorum, context);
            }
            Output::TakeSnapshot(snapshot) => {
                let applied = self.contents.open(&self.files, &self.spec.config, context)?;
                self.snapshots.begin(applied, snapshot);
            }
            Output::SendSnapshot { to, .. } => {
                // A bootstrap server without messages has had no other reason to create its files.
                let bytes = self.contents.open(&self.files, &self.spec.config, context)?.store().held_bytes();
                if self.is_in_memory() {
                    // Unless publishers are faster than the transfer, they write less than the stream has until it ends.
                    if let Some(group) = self.group_mut() {
                        group.widen_window(bytes);
                    }
                }
                self.sync.push(SyncInput::SendSnapshot(to));
            }
            Output::InstallSnapshot(snapshot) => self.install(snapshot, context)?,
            Output::SetAside => self.set_aside()?,
            Output::Delete => {
                self.contents = Contents::Empty;
                *self.sync = StoreSync::default();
                self.snapshots.reset(None);
                self.files.delete()?;
                self.outputs.push_back(ReplicaOutput::Released);
            }
            Output::Log(LogChange::Write(write)) if self.is_in_memory() => {
                let peer = write.state.identity.peer;
                if let Some(local_peer) = &mut self.local_peer {
                    local_peer.handle_written(peer, write.number);
                }
            }
            other @ (Output::Send(..)
            | Output::Report(..)
            | Output::Log(_)
            | Output::Read(_)
            | Output::ReadReady(_)
            | Output::Announce(_)
            | Output::CommittedMembership(_)
            | Output::Record(_)) => self.pass_on(other),
        }
        Ok(has_changed)
    }

    /// Queues an output of the local peer that is for the server, and ignores any other.
    pub(super) fn pass_on(&mut self, output: Output) {
        let effect = match output {
            Output::Log(_) if self.is_in_memory() => return,
            Output::Send(to, message) => HostEffect::Send(to, message),
            Output::Report(to, report) => HostEffect::Report(to, report),
            Output::Log(change) => HostEffect::Log(change),
            Output::Read(read) => HostEffect::Read(read),
            Output::Announce(leadership) => HostEffect::Announce(leadership),
            Output::Record(trust_record) => {
                if let raft_group::TrustRecord::Untrusted(_, cause) = trust_record {
                    tracing::warn!("The replica of JetStream stream '{}' joins again: {cause}", self.label());
                }
                HostEffect::Record(trust_record)
            }
            Output::ReadReady(read) => return self.outputs.push_back(ReplicaOutput::ReadReady(read)),
            Output::CommittedMembership(reported) => {
                return self.outputs.push_back(ReplicaOutput::CommittedMembership(reported));
            }
            Output::Apply(..)
            | Output::Serving(_)
            | Output::SendSnapshot { .. }
            | Output::InstallSnapshot(_)
            | Output::TakeSnapshot(_)
            | Output::Delete
            | Output::SetAside => return,
        };
        self.outputs.push_back(ReplicaOutput::Host(effect));
    }

    fn apply(&mut self, point: LogPoint, bytes: &[u8], context: &mut StreamContext<'_>) -> Result<(), LocalFault> {
        let id = EntryId { index: point.index, term: point.term };
        let applied = self.contents.open(&self.files, &self.spec.config, context)?;
        let version = applied.config_version();
        applied.skip_to(EntryId { index: id.index.saturating_sub(1), ..id });
        match self.contents.leader() {
            Some(leader) => leader.apply(id, bytes, context)?,
            None => _ = self.contents.open(&self.files, &self.spec.config, context)?.apply(id, bytes)?,
        }
        let applied = self.contents.open(&self.files, &self.spec.config, context)?;
        if let Some(local_peer) = &self.local_peer {
            applied.lineage.record(GroupPoint { group: local_peer.store_group(), point });
        }
        if raft_group::Bug::ExpiresByOwnClock.is_on() {
            applied.store_mut().expire(context.now.wall)?;
        }
        if applied.config_version() != version {
            applied.share_config(&self.spec.config);
        }
        // The files were created with the configuration of the first round, unless that round is replayed.
        let is_known = version.is_none() && *applied.config() == *self.spec.config;
        if applied.config_version() != version
            && !is_known
            && let Err(fault) = self.files.update_meta(applied.config())
        {
            tracing::warn!("Cannot update the metadata of JetStream stream '{}': {fault}", self.label());
        }
        self.record_applied(bytes.len(), context.now.mono)
    }

    fn begin_leading(&mut self, context: &mut StreamContext<'_>) -> Result<(), LocalFault> {
        debug_assert!(!matches!(self.contents, Contents::Leading(_)), "the previous leadership has ended");
        let Some(id) = self.group().map(|group| EntryId { index: group.applied_index(), term: group.term() }) else {
            return Ok(());
        };
        let applied = self.contents.open(&self.files, &self.spec.config, context)?;
        applied.skip_to(id);
        // A first leader assigns sequences before its first round, which has this configuration, is applied.
        applied.begin_at(self.spec.config.first_seq)?;
        let first_consumers = std::mem::take(&mut self.first_consumers);
        let is_blank = self.is_blank();
        let Some(applied) = self.contents.take() else { return Ok(()) };
        let created = self.spec.created;
        let account = self.spec.account.clone();
        let domain = self.settings.domain.clone();
        let start = Position::after(self.position.count() + 1);
        let mut leader = StreamLeader::new(LeaderParts { applied, created, account, domain, start }, context)?;
        if is_blank && self.has_served_before {
            leader.stream().renew_identity(context.now.wall);
        }
        leader.applied_mut().store_mut().set_allows_gaps(true);
        leader.stream().start_sourcing(context)?;
        leader.applied_mut().store_mut().set_allows_gaps(false);
        // A round follows the beginning of a leadership in any case.
        let _ = leader.follow_spec(&self.spec, context)?;
        leader.stream().resume_releasing();
        leader.remove_surplus(&self.spec.account);
        if is_blank && leader.stream().consumer_counts().all == 0 {
            for (config, created) in first_consumers {
                if let Err(error) = leader.add_consumer(config, created, context) {
                    tracing::error!("JetStream stream '{}' cannot create a consumer again: {error}", self.label());
                }
            }
        }
        self.contents = Contents::Leading(Box::new(leader));
        self.outputs.push_back(ReplicaOutput::Leading);
        Ok(())
    }

    /// Drops the stream of a leader. Any other replica stays as it is.
    pub(super) fn resign(&mut self, has_quorum: bool, context: &mut StreamContext<'_>) {
        self.contents = match std::mem::replace(&mut self.contents, Contents::Ended) {
            Contents::Leading(mut leader) => {
                self.position = leader.stream().store().assigned();
                let rounds = std::mem::take(&mut leader.proposals.rounds);
                let (applied, changes, responses) = leader.resign(context);
                self.last_rounds =
                    self.group().map(|it| Box::new(LastRounds { log: it.identity(), rounds, responses }));
                self.outputs.push_back(ReplicaOutput::Resigned { has_quorum });
                self.outputs.extend(changes.into_iter().map(ReplicaOutput::Subscription));
                Contents::Following(Box::new(applied))
            }
            other @ (Contents::Empty
            | Contents::WithSnapshot(_)
            | Contents::WithoutSnapshot
            | Contents::Following(_)
            | Contents::Ended) => other,
        };
    }

    fn start_snapshot(&mut self, now: Moment) -> Result<(), LocalFault> {
        let bytes_max = self.settings.snapshot_bytes.or(self.is_in_memory().then_some(snapshots::CHECK_BYTES));
        if self.group().zip(bytes_max).is_some_and(|(group, bytes_max)| group.bytes_since_snapshot() > bytes_max) {
            self.snapshots.want_one();
        }
        if let (Some(applied), Some(local_peer)) = (self.contents.applied_mut(), &mut self.local_peer)
            && let Some(work) = self.snapshots.start(applied, local_peer, now)?
        {
            self.works += 1;
            self.outputs.push_back(ReplicaOutput::Work(work));
        }
        Ok(())
    }

    fn review_lag(&mut self, servers: &Liveness, context: &mut StreamContext<'_>) {
        let now = context.now.mono;
        let index = self.group().map_or(0, |group| group.applied_index());
        if self.contents.leader().is_some() {
            let is_handing_over = self.group().is_some_and(raft_group::RaftGroup::is_handing_over);
            self.follower_reads.handle_leading(is_handing_over && !self.lacks_quorum, now);
        } else {
            self.follower_reads.check_quorum(self.local_peer.as_ref().and_then(|it| it.group()), servers, now);
            let leader = self.group().and_then(|group| Some((group.leader()?, group.term())));
            let leader = leader.filter(|(server, _)| *server != servers.server() && servers.is_live(*server));
            self.outputs.extend(self.follower_reads.review(leader, index, servers, now));
        }
        if let Some(group) = self.local_peer.as_ref().and_then(|it| it.group()).filter(|_| !self.lacks_quorum) {
            self.outputs.extend(self.follower_reads.answer_askers(group));
        }
        self.review_deferred_gets(servers, context);
        // A new leader may have replaced the entries that a direct get waits for.
        let is_behind = self.group().is_some_and(|group| group.entries_in_flight() > 0);
        self.follower_reads.answer_gets(self.contents.applied_mut(), if is_behind { index } else { u64::MAX }, context);
        if let Some((applied, group)) =
            self.contents.applied_mut().zip(self.local_peer.as_ref().and_then(|it| it.group()))
        {
            self.follower_reads.answer_quiet_keys(applied, group, context);
        }
    }

    /// Takes the deferred direct gets once this replica may respond, and turns those away that have waited for too long.
    fn review_deferred_gets(&mut self, servers: &Liveness, context: &mut StreamContext<'_>) {
        let now = context.now.mono;
        if self.follower_reads.has_deferred() {
            let may_respond = self.leader(servers, now).is_some() || self.follower_reads.is_current();
            while let Some(get) = self.follower_reads.take_deferred(may_respond, now) {
                if may_respond {
                    self.handle(&get.input(), context);
                } else {
                    super::turn_away(&get.input(), context);
                }
            }
        }
    }
}
