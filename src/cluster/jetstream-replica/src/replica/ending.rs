//! How a replica ends: the server stops, the stream is deleted or continues standalone, or a local fault occurs.
//!
//! A stream leaves its group in three durable steps: a snapshot includes the whole log; the server records that the
//! group is closed; the snapshot is removed. After a crash, the record shows whether the log or the files have the
//! newer state. Without it, a start could replay the old log in place of messages that the standalone stream has
//! acknowledged since.
//!
//! If a leader ends with a fault, the publishers of its messages in flight get error 10077 at once instead of a
//! timeout, as on a single server. The followers may still commit those messages, so code that publishes must check
//! `ApiError::leaves_outcome_open`. A leader that is only replaced sends nothing.

use jetstream::StreamContext;
use raft_group::{HostEffect, Leadership, Liveness, LocalPeer, LogSummary, RaftGroup, RaftSnapshot, TrustRecord};

use super::contents::Contents;
use super::{ReplicaOutput, StreamReplica, snapshots};
use crate::store_sync::StoreSync;
use crate::{Group, LocalFault};

/// How far a replica is from its end.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Stage {
    Running,
    /// Its group is closed, and the stream is about to continue without one.
    Closed,
    /// A fault has occurred, and the next step ends it.
    Failing(String),
    Failed(String),
}

impl StreamReplica {
    /// Stops cleanly: makes a snapshot, and writes the files that nats-server and the offline commands read. The caller performs the
    /// outputs afterwards.
    pub fn stop(&mut self, context: &mut StreamContext<'_>) {
        self.resign(true, context);
        let snapshot = self.contents.applied_mut().zip(self.local_peer.as_ref());
        let snapshot = snapshot.and_then(|(applied, local_peer)| snapshots::present(applied, local_peer));
        let is_working = self.is_working();
        self.leave();
        if let Some((applied, snapshot)) = self.contents.take().zip(snapshot.filter(|_| !is_working))
            && let Err(fault) = self.files.stop(applied, &Group::of(&snapshot))
        {
            tracing::error!("JetStream stream '{}' stopped with an error: {fault}", self.label());
        }
    }

    /// Removes the logs and files of a stream that the meta log has dropped. The caller performs the outputs afterwards.
    ///
    /// # Errors
    /// The files cannot be removed.
    pub fn delete(&mut self, context: &mut StreamContext<'_>) -> Result<(), LocalFault> {
        self.dismiss(context);
        self.contents = Contents::Ended;
        self.remove_logs();
        self.files.delete()
    }

    /// The same, but it leaves the files, which the caller moves away before it performs the outputs. Returns
    /// [`applied`](store::Deletion::applied) and [`log_end`](store::Deletion::log_end) of their deletion.
    pub fn delete_logs(
        &mut self,
        servers: &Liveness,
        context: &mut StreamContext<'_>,
    ) -> (Option<u64>, Option<[u64; 3]>) {
        self.dismiss(context);
        let log = self.complete_files(servers, context).unwrap_or_else(|fault| {
            tracing::warn!("The deleted stream '{}' is kept without its latest changes: {fault}", self.label());
            None
        });
        self.contents = Contents::Ended;
        self.remove_logs();
        let trusted = log.as_ref().filter(|log| log.is_trusted);
        (log.as_ref().map(|log| log.end.index), trusted.map(|log| [log.group.0, log.end.term, log.end.index]))
    }

    /// Writes to the files what only the log and the snapshot have. Returns that log, unless the files could not be completed.
    ///
    /// A follower learns of a commit after the publisher does, and its copy may be the only one that is left at the
    /// undeletion. So it also applies the entries that it does not know to be committed.
    fn complete_files(
        &mut self,
        servers: &Liveness,
        context: &mut StreamContext<'_>,
    ) -> Result<Option<LogSummary>, LocalFault> {
        let log = self.local_peer.as_mut().and_then(LocalPeer::apply_whole_log);
        self.drain(servers, context)?;
        if log.is_some() {
            self.contents.open(&self.files, &self.spec.config, context)?;
        }
        let Some(mut applied) = self.contents.take() else { return Ok(None) };
        let Some(log) = log.filter(|_| !self.is_working() && applied.failure().is_none()) else {
            applied.store_mut().flush()?;
            return Ok(None);
        };
        let membership = log.memberships.last().cloned().unwrap_or_default();
        let group = Group::of(&RaftSnapshot { group: log.group, point: log.end, membership });
        self.files.complete(applied, &group, context.now.wall)?;
        Ok(Some(log))
    }

    /// Lets the clients and the origins of a deleted stream know.
    fn dismiss(&mut self, context: &mut StreamContext<'_>) {
        if let Some(leader) = self.contents.leader() {
            leader.stream().leave_origins(context);
            leader.stream().dismiss_consumers(context);
        }
        self.resign(true, context);
        *self.sync = StoreSync::default();
    }

    /// Moves the files out of the way of a group that has never seen them, and continues empty.
    pub(super) fn set_aside(&mut self) -> Result<(), LocalFault> {
        *self.sync = StoreSync::default();
        match self.contents.take() {
            // No second snapshot can start while one is being written. The blocks have all messages without it.
            Some(mut applied) if self.snapshots.is_writing() => applied.store_mut().flush()?,
            Some(applied) => self.files.stop(applied, &self.snapshots.latest().map(Group::of).unwrap_or_default())?,
            None => {}
        }
        self.snapshots.reset(None);
        if !self.is_in_memory() {
            let place = self.files.directory.set_aside(&self.files.account, self.files.name())?;
            tracing::warn!(
                "The files of '{}' may have messages that the stream has lost in a rescue or a restore; they were moved to {}",
                self.label(),
                place.display()
            );
        }
        self.contents = Contents::Empty;
        self.contents.open_known(&self.files, &self.spec.config)
    }

    /// Whether the stream is to continue without its group, so that the leader accepts nothing more.
    pub(super) fn is_ending(&self) -> bool {
        self.spec.is_standalone && self.group().is_some_and(|group| group.membership().members.len() == 1)
    }

    /// Takes the next step out of the group. Returns whether it has closed the group.
    pub(super) fn review_ending(&mut self) -> bool {
        let is_idle = self.is_ending()
            && self.contents.leader().is_some_and(|leader| leader.is_idle(&self.spec))
            && self.group().is_some_and(|group| group.entries_in_flight() == 0);
        if !is_idle {
            return false;
        }
        if self.snapshots.latest() != self.group().and_then(RaftGroup::snapshot).as_ref() {
            self.snapshots.want_one();
            // In memory, no outcome follows that would cause another step.
            return self.is_in_memory();
        }
        self.close();
        true
    }

    /// Takes the first two steps for a last member that is untrusted, and has applied what is left of its log.
    pub(super) fn close_untrusted(&mut self, context: &mut StreamContext<'_>) -> Result<(), LocalFault> {
        let group = self.snapshots.latest().map(Group::of).unwrap_or_default();
        let has_files = !self.is_in_memory();
        let applied = self.contents.open(&self.files, &self.spec.config, context)?;
        if has_files {
            applied.snapshot_now(&group)?;
        }
        self.close();
        Ok(())
    }

    fn close(&mut self) {
        let trust_record = TrustRecord::Closed(self.spec.assignment.stream, self.spec.assignment.group);
        self.outputs.push_back(ReplicaOutput::Host(HostEffect::Record(trust_record)));
        self.stage = Stage::Closed;
    }

    /// Turns the replica of a closed group into a stream of its own.
    pub(super) fn continue_standalone(&mut self, context: &mut StreamContext<'_>) -> Result<(), LocalFault> {
        self.resign(true, context);
        self.contents.open(&self.files, &self.spec.config, context)?;
        *self.sync = StoreSync::default();
        let Some(applied) = self.contents.take() else { return Ok(()) };
        let group = self.snapshots.latest().map(Group::of).unwrap_or_default();
        let stream = self.files.release(applied, &group, self.settings.domain.clone(), context)?;
        self.remove_logs();
        self.outputs.push_back(ReplicaOutput::Standalone(Box::new(stream)));
        Ok(())
    }

    /// Ends the replica after a local fault. Its files and logs stay, so it continues from them after a restart.
    pub(super) fn fail(&mut self, reason: String, context: &mut StreamContext<'_>) {
        tracing::error!("The replica of JetStream stream '{}' has stopped: {reason}", self.label());
        if let Some(leader) = self.contents.leader() {
            leader.stream().abandon_in_flight(context);
        }
        self.resign(true, context);
        self.leave();
        self.contents = Contents::Ended;
        self.outputs.push_back(ReplicaOutput::Failed(reason.clone()));
        self.stage = Stage::Failed(reason);
    }

    /// Takes no more part in the group, and lets the others elect a leader at once.
    fn leave(&mut self) {
        if let Some(leadership) = self.group().and_then(RaftGroup::leadership) {
            let resignation = HostEffect::Announce(Leadership { leads: false, ..leadership });
            self.outputs.push_back(ReplicaOutput::Host(resignation));
        }
        self.local_peer = None;
        *self.sync = StoreSync::default();
    }

    fn remove_logs(&mut self) {
        for output in self.local_peer.take().map(LocalPeer::end).unwrap_or_default() {
            self.pass_on(output);
        }
    }
}
