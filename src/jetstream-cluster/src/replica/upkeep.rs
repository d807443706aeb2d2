//! Upkeep of a replica's store: the same on a leader and a follower. It ends when the replica is idle, and leaves no timer.

use std::collections::VecDeque;
use std::time::Duration;

use clock::{Moment, Now};

use super::ending::Stage;
use super::marks::CHECK_BYTES;
use super::{Replica, ReplicaOutput, Upkeep};
use crate::LocalFault;

/// After so long without a change, a replica frees its caches.
const REST_DELAY: Duration = Duration::from_secs(10);
/// The interval in which a replica checks again whether blocks have waited long enough for a mark.
const MARK_LOOK: Duration = Duration::from_secs(10);

/// What has happened since the last upkeep.
#[derive(Debug, Default)]
pub(super) struct UpkeepPace {
    is_asked: bool,
    /// The term of the last step. An election fills buffers, also if no entry with changes follows.
    term: raft_group::Term,
    /// Bytes of entries since the store was last written and asked whether a mark is due.
    unchecked_bytes: u64,
    /// When the caches are freed unless an entry comes first.
    rest_at: Option<Moment>,
}

impl UpkeepPace {
    pub(super) fn ask(&mut self, outputs: &mut VecDeque<ReplicaOutput>) {
        if !std::mem::replace(&mut self.is_asked, true) {
            outputs.push_back(ReplicaOutput::UpkeepDue);
        }
    }
}

impl Replica {
    /// Does one piece of upkeep, which may wait for the disk. [`Replica::advance`] is due afterwards.
    pub fn maintain(&mut self, now: Now) -> Upkeep {
        self.upkeep.is_asked = false;
        self.maintain_store(now).unwrap_or_else(|fault| {
            match self.applied().and_then(crate::Applied::failure) {
                Some(reason) => self.stage = Stage::Failing(reason),
                None => tracing::error!("JetStream stream '{}': {fault}", self.label()),
            }
            Upkeep::At(now.wall + MARK_LOOK)
        })
    }

    fn maintain_store(&mut self, now: Now) -> Result<Upkeep, LocalFault> {
        let Some(applied) = self.contents.applied_mut() else { return Ok(Upkeep::Done) };
        if applied.store_mut().maintain(now.wall)? {
            return Ok(Upkeep::More);
        }
        if applied.is_mark_due(now.mono) {
            self.marks.want_one();
        }
        let awaits_mark = applied.store().blocks_awaiting_mark() > 0;
        if self.upkeep.rest_at.take_if(|at| *at <= now.mono).is_some() {
            applied.store_mut().drop_caches();
            applied.share_config(&self.spec.config);
            if let Some(leading) = self.contents.leading() {
                leading.leader.rest();
                leading.leader.stream().share_config(&self.spec.config);
            }
            self.group_mut().into_iter().for_each(raft_group::RaftGroup::rest);
            self.outputs.shrink_to_fit();
            self.currency.shrink();
        }
        let wait = self.upkeep.rest_at.map(|at| at.since(now.mono)).into_iter().chain(awaits_mark.then_some(MARK_LOOK));
        Ok(wait.min().map_or(Upkeep::Done, |wait| Upkeep::At(now.wall + wait)))
    }

    /// Has the buffers of an election freed.
    pub(super) fn note_term(&mut self, now: Moment) {
        let term = self.group().map_or(0, raft_group::RaftGroup::term);
        if std::mem::replace(&mut self.upkeep.term, term) != term {
            self.upkeep.ask(&mut self.outputs);
            self.upkeep.rest_at = Some(now + REST_DELAY);
        }
    }

    /// Counts an entry that was applied. After many bytes, writes them and checks whether a mark is due.
    pub(super) fn note_applied(&mut self, len: usize, now: Moment) -> Result<(), LocalFault> {
        self.upkeep.ask(&mut self.outputs);
        self.upkeep.rest_at = Some(now + REST_DELAY);
        self.upkeep.unchecked_bytes += len as u64;
        if let Some(applied) = self.contents.applied_mut().filter(|_| self.upkeep.unchecked_bytes >= CHECK_BYTES) {
            self.upkeep.unchecked_bytes = 0;
            applied.store_mut().flush()?;
            if applied.is_mark_due(now) {
                self.marks.want_one();
            }
        }
        Ok(())
    }
}
