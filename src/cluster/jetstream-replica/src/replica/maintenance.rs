//! Maintenance of a replica's store: the same on a leader and a follower. It ends when the replica is idle, and leaves no timer.

use std::collections::VecDeque;
use std::time::Duration;

use clock::{Moment, Now};
use store::{DiskFill, DiskRoom};

use super::ending::Stage;
use super::snapshots::CHECK_BYTES;
use super::{Maintenance, ReplicaOutput, StreamReplica};
use crate::LocalFault;

/// After so long without a change, a replica frees its caches.
const REST_DELAY: Duration = Duration::from_secs(10);
/// The interval in which a replica checks again whether blocks have waited long enough for a snapshot.
const SNAPSHOT_POLL: Duration = Duration::from_secs(10);
/// On a short disk, blocks get their snapshot at once, but at most one in this time.
const SHORT_DISK_PAUSE: Duration = Duration::from_secs(1);
/// How long the bytes of purged messages stay in blocks that have other messages. Applications purge all the time, with each
/// rollup, so the purges of this period share one rewrite of a block.
const PURGED_DELAY: Duration = Duration::from_mins(5);

/// What has happened since the last maintenance.
#[derive(Debug, Default)]
pub(super) struct MaintenancePace {
    is_asked: bool,
    /// The low bits of what the store had read at the last step. Reads fill its cache without any entry.
    read_len: u32,
    /// The term of the last step. An election fills buffers, also if no entry with changes follows.
    term: raft_group::Term,
    /// Bytes of entries since the store was last written and asked whether a snapshot is due.
    unchecked_bytes: u64,
    /// When the caches are freed unless an entry comes first.
    rest_at: Option<Moment>,
    /// When the blocks with purged messages are rewritten.
    erase_at: Option<Moment>,
    is_disk_short: bool,
    /// When the short disk may cause the next snapshot.
    next_hurry_at: Moment,
}

impl MaintenancePace {
    pub(super) fn ask(&mut self, outputs: &mut VecDeque<ReplicaOutput>) {
        if !std::mem::replace(&mut self.is_asked, true) {
            outputs.push_back(ReplicaOutput::MaintenanceDue);
        }
    }
}

impl StreamReplica {
    /// Takes the state of the disk for the maintenance that follows.
    pub fn set_disk_room(&mut self, room: DiskRoom) {
        self.maintenance.is_disk_short = room.fill >= DiskFill::Short;
        if let Some(applied) = self.contents.applied_mut() {
            applied.store_mut().set_disk_room(room);
        }
    }

    /// Does one piece of maintenance, which may wait for the disk. [`StreamReplica::advance`] is due afterwards.
    pub fn maintain(&mut self, now: Now) -> Maintenance {
        self.maintenance.is_asked = false;
        self.maintain_store(now).unwrap_or_else(|fault| {
            match self.applied().and_then(crate::Applied::failure) {
                Some(reason) => self.stage = Stage::Failing(reason),
                None => tracing::error!("JetStream stream '{}': {fault}", self.label()),
            }
            Maintenance::At(now.wall + SNAPSHOT_POLL)
        })
    }

    fn maintain_store(&mut self, now: Now) -> Result<Maintenance, LocalFault> {
        let Some(applied) = self.contents.applied_mut() else { return Ok(Maintenance::Done) };
        if self.maintenance.erase_at.take_if(|at| *at <= now.mono).is_some() {
            applied.store_mut().erase_purged();
            self.snapshots.want_again();
        } else if applied.store().has_purged_blocks() {
            self.maintenance.erase_at.get_or_insert(now.mono + PURGED_DELAY);
        }
        if applied.store_mut().maintain(now.wall)? {
            return Ok(Maintenance::More);
        }
        let awaits_snapshot = applied.awaits_snapshot();
        let is_hurried =
            self.maintenance.is_disk_short && awaits_snapshot && self.maintenance.next_hurry_at <= now.mono;
        if applied.is_snapshot_due(now.mono) || (is_hurried && !self.snapshots.is_writing()) {
            self.maintenance.next_hurry_at = now.mono + SHORT_DISK_PAUSE;
            if applied.store().blocks_awaiting_snapshot() > 0 {
                // Blocks also become due without an entry: after a start, and when the disk becomes short.
                self.snapshots.want_again();
            } else {
                self.snapshots.want_one();
            }
        }
        let poll = if self.maintenance.is_disk_short { SHORT_DISK_PAUSE } else { SNAPSHOT_POLL };
        if self.maintenance.rest_at.take_if(|at| *at <= now.mono).is_some() {
            applied.store_mut().drop_caches();
            applied.share_config(&self.spec.config);
            if let Some(leader) = self.contents.leader() {
                leader.rest();
                leader.stream().share_config(&self.spec.config);
            }
            if let Some(group) = self.group_mut() {
                group.rest();
            }
            self.outputs.shrink_to_fit();
            self.follower_reads.shrink();
        }
        let times = [self.maintenance.rest_at, self.maintenance.erase_at].into_iter().flatten();
        let wait = times.map(|at| at.since(now.mono)).chain(awaits_snapshot.then_some(poll));
        Ok(wait.min().map_or(Maintenance::Done, |wait| Maintenance::At(now.wall + wait)))
    }

    /// Has the buffers of an election or of reads freed.
    pub(super) fn record_activity(&mut self, now: Moment) {
        let term = self.group().map_or(0, raft_group::RaftGroup::term);
        let read_len = self.applied().map_or(0, |applied| applied.store().cache_state().read_len as u32);
        let has_read = std::mem::replace(&mut self.maintenance.read_len, read_len) != read_len;
        if std::mem::replace(&mut self.maintenance.term, term) != term || has_read {
            self.maintenance.ask(&mut self.outputs);
            self.maintenance.rest_at = Some(now + REST_DELAY);
        }
    }

    /// Counts an entry that was applied. After many bytes, writes them and checks whether a snapshot is due.
    pub(super) fn record_applied(&mut self, len: usize, now: Moment) -> Result<(), LocalFault> {
        self.maintenance.ask(&mut self.outputs);
        self.maintenance.rest_at = Some(now + REST_DELAY);
        self.maintenance.unchecked_bytes += len as u64;
        if let Some(applied) = self.contents.applied_mut().filter(|_| self.maintenance.unchecked_bytes >= CHECK_BYTES) {
            self.maintenance.unchecked_bytes = 0;
            applied.store_mut().flush()?;
            if applied.is_snapshot_due(now) {
                self.snapshots.want_one();
            }
        }
        Ok(())
    }
}
