//! [`Snapshots`]: when a replica makes a snapshot, and the compaction of the log that follows.
//!
//! A stream in memory has nothing to write, so each of its snapshots is durable at once.
//!
//! The log is compacted only after the snapshot is durable. The store is synced only with a snapshot, so until then the
//! log has the only durable copy of the latest messages.
//!
//! A new replica makes no snapshot, because its syncs would limit the rate at which streams are created. Until the
//! first one, the log has every entry, so a start deletes the blocks and applies the log again. The first leader
//! records the configuration, so the result does not depend on the one with which the files were created. A lost
//! snapshot is therefore noticed only if the log was compacted.
//!
//! After an erasure or a purge, the snapshot is followed by a purge of the Raft log. A replica that has ever erased or
//! purged a message also requests one after each start, because the server may have stopped before.

use std::time::Duration;

use clock::Moment;
use jetstream_api::StorageType;
use raft_group::{Bug, LocalPeer, RaftGroup, RaftSnapshot, Retention, Urgency};
use store::SnapshotOutcome;

use super::output::{Job, Work};
use crate::{Applied, EntryId, Group, LocalFault};

/// After this many bytes of entries, a replica checks whether a snapshot is due, and one in memory compacts its log.
pub(super) const CHECK_BYTES: u64 = 1 << 20;
/// The pause after a snapshot that could not be written.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// How long erased messages stay in a leader's log for a member that lags and is not catching up from a snapshot.
const ERASURE_WAIT: Duration = Duration::from_secs(5);

/// The snapshots of one replica.
#[derive(Debug, Default)]
pub(super) struct Snapshots {
    /// The last one that is durable.
    latest: Option<Box<RaftSnapshot>>,
    /// The one that is being written.
    making: Option<Box<(RaftSnapshot, Retention)>>,
    /// How many were started. The outcome of an earlier one is ignored.
    started: u64,
    wanted: Option<Retention>,
    /// Whether blocks were found damaged or were repaired since the last one was started.
    is_outdated: bool,
    /// The snapshot from which a new group is bootstrapped, until it is durable.
    beginning: Option<Box<RaftSnapshot>>,
    retry_at: Option<Moment>,
    erasure: Erasure,
}

/// The steps by which erased and purged messages leave the log. Each has the highest urgency of those that have reached it.
#[derive(Clone, Copy, Debug, Default)]
struct Erasure {
    /// They were removed since the last durable snapshot.
    awaits_snapshot: Option<Urgency>,
    /// Since when a durable snapshot is after them, and the log waits for members.
    snapshotted: Option<(Moment, Urgency)>,
    /// The log was compacted since, so that its files are to be rewritten.
    compacted: Option<Urgency>,
}

impl Snapshots {
    /// Continues from a snapshot that was found or installed. One that is being written is abandoned.
    pub(super) fn reset(&mut self, latest: Option<RaftSnapshot>) {
        *self = Self { latest: latest.map(Box::new), started: self.started, erasure: self.erasure, ..Self::default() };
    }

    pub(super) fn latest(&self) -> Option<&RaftSnapshot> {
        self.latest.as_deref()
    }

    pub(super) fn is_writing(&self) -> bool {
        self.making.is_some()
    }

    /// Asks for a snapshot as soon as one can be made.
    pub(super) fn want(&mut self, retention: Retention) {
        if self.wanted != Some(Retention::Nothing) {
            self.wanted = Some(retention);
        }
    }

    /// Asks for a snapshot unless one is being written.
    pub(super) fn want_one(&mut self) {
        if self.making.is_none() {
            self.want(Retention::ForMembers);
        }
    }

    /// Asks for another snapshot, even if the last one is at the same entry: the blocks have changed.
    pub(super) fn want_again(&mut self) {
        self.is_outdated = true;
        self.want(Retention::ForMembers);
    }

    /// Records that the log has the bytes of erased messages before the next snapshot.
    pub(super) fn record_erased(&mut self) {
        self.erasure.awaits_snapshot = Some(Urgency::High);
    }

    /// Records that the log may have the bytes of erased messages before the snapshot that a start has found.
    pub(super) fn repeat_erasure(&mut self) {
        self.erasure.snapshotted = Some((Moment::default(), Urgency::High));
    }

    /// Returns the urgency of the erasures after which the log was compacted since the last call.
    pub(super) fn take_erased(&mut self) -> Option<Urgency> {
        self.erasure.compacted.take()
    }

    /// Makes the present state the initial state of a new group. Its snapshot follows one that is being written.
    pub(super) fn begin(&mut self, applied: &mut Applied, snapshot: RaftSnapshot) {
        applied.rebase(EntryId { index: snapshot.point.index, term: snapshot.point.term });
        self.latest = None;
        self.beginning = Some(Box::new(snapshot));
        self.wanted = Some(Retention::Nothing);
    }

    /// Starts the snapshot that is wanted. The local peer has no outputs left, and may have new ones afterwards.
    pub(super) fn start(
        &mut self,
        applied: &mut Applied,
        local_peer: &mut LocalPeer,
        now: Moment,
    ) -> Result<Option<Work>, LocalFault> {
        self.retry_at.take_if(|at| *at <= now);
        self.review_erasure(local_peer, now);
        let Some(retention) = self.wanted.filter(|_| self.making.is_none() && self.retry_at.is_none()) else {
            return Ok(None);
        };
        let Some(snapshot) = self.beginning.as_deref().cloned().or_else(|| present(applied, local_peer)) else {
            return Ok(None);
        };
        self.wanted = None;
        self.erasure.awaits_snapshot = self.erasure.awaits_snapshot.max(applied.take_erasures());
        let is_same = !std::mem::take(&mut self.is_outdated) && self.latest.as_deref() == Some(&snapshot);
        if applied.config().storage == StorageType::Memory || is_same {
            self.handle_durable(local_peer, snapshot, retention, now);
            return Ok(None);
        }
        match applied.start_snapshot(&Group::of(&snapshot), now) {
            Ok(Some(request)) => {
                // The peer learns of the snapshot only with its outcome. It compacts the log then, and until the store is
                // synced, a crash would leave the latest messages in neither of them.
                if Bug::CompactsBeforeSnapshotIsDurable.is_on() {
                    local_peer.handle_snapshot_durable(&snapshot, retention);
                }
                debug_assert!(self.making.is_none(), "one snapshot is written at a time");
                self.making = Some(Box::new((snapshot, retention)));
                self.started += 1;
                Ok(Some(Work(Job::Snapshot(self.started, Box::new(request)))))
            }
            Ok(None) => {
                self.retry(retention, now);
                Ok(None)
            }
            Err(fault) => Err(fault),
        }
    }

    /// Takes the outcome of a snapshot.
    ///
    /// # Errors
    /// It was not written. The last one still counts, and another attempt follows.
    pub(super) fn handle_outcome(
        &mut self,
        applied: &mut Applied,
        local_peer: &mut LocalPeer,
        number: u64,
        outcome: SnapshotOutcome,
        now: Moment,
    ) -> Result<(), LocalFault> {
        let Some((snapshot, retention)) = self.making.take_if(|_| number == self.started).map(|it| *it) else {
            return Ok(());
        };
        applied.handle_snapshot_written(outcome).inspect_err(|_| self.retry(retention, now))?;
        self.handle_durable(local_peer, snapshot, retention, now);
        Ok(())
    }

    fn handle_durable(
        &mut self,
        local_peer: &mut LocalPeer,
        snapshot: RaftSnapshot,
        retention: Retention,
        now: Moment,
    ) {
        local_peer.handle_snapshot_durable(&snapshot, retention);
        self.beginning.take_if(|beginning| **beginning == snapshot);
        self.latest = Some(Box::new(snapshot));
        if let Some(urgency) = self.erasure.awaits_snapshot.take() {
            let (_, highest) = self.erasure.snapshotted.get_or_insert((now, urgency));
            *highest = urgency.max(*highest);
        }
        self.review_erasure(local_peer, now);
    }

    /// Compacts the log up to the last snapshot after an erasure, unless that would cost a member a transfer.
    fn review_erasure(&mut self, local_peer: &mut LocalPeer, now: Moment) {
        let (Some((snapshotted_at, urgency)), Some(snapshot)) = (self.erasure.snapshotted, &self.latest) else {
            return;
        };
        let group = local_peer.group();
        // The group is ticked while a member lags.
        if group.is_some_and(RaftGroup::is_log_claimed) {
            self.erasure.snapshotted = Some((now, urgency));
        } else if now >= snapshotted_at + ERASURE_WAIT
            || !group.is_some_and(|it| it.is_entry_needed(snapshot.point.index))
        {
            local_peer.handle_snapshot_durable(snapshot, Retention::Nothing);
            self.erasure.snapshotted = None;
            self.erasure.compacted = self.erasure.compacted.max(Some(urgency));
        }
    }

    fn retry(&mut self, retention: Retention, now: Moment) {
        self.want(retention);
        self.retry_at = Some(now + RETRY_PAUSE);
    }

    pub(super) fn next_deadline(&self) -> Option<Moment> {
        self.retry_at
    }
}

/// Returns the snapshot of the applied state; `None` within a round, and while the replica is not a member of a group.
pub(super) fn present(applied: &mut Applied, local_peer: &LocalPeer) -> Option<RaftSnapshot> {
    local_peer.group()?.snapshot().filter(|snapshot| applied.settles_at(snapshot))
}
