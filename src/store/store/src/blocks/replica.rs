//! The operations that a replica needs of a [`BlockStore`]. `snapshot`, `repair` and `hold` have their state.

use std::sync::Arc;

use clock::Timestamp;
use store_format::SequenceSet;
use store_scan::consumer::Durability;

use super::enforcement::Enforcer;
use super::snapshot::Snapshotted;
use super::{Backing, BlockStore};
use crate::blocks::Hold;
use crate::config::Limits;
use crate::error::Result;
use crate::held_snapshot::HeldSnapshot;
use crate::message::{NewMessage, StoredMessage};
use crate::replica_store::{Ahead, ReplicaStore};
use crate::snapshot_write::{SnapshotFailure, SnapshotOutcome, SnapshotWrite};
use crate::state::Appended;

impl<B: Backing> ReplicaStore for BlockStore<B> {
    fn begin_applying(&mut self) -> Result<()> {
        if self.is_applying() {
            return Ok(());
        }
        if !B::IS_VOLATILE && self.backing.is_begun() {
            self.sync_now()?;
            Enforcer::of(self).check_current()?;
            // Both would describe blocks that change without them.
            self.high_water.pause(&mut self.backing)?;
            self.backing.remove_state()?;
        }
        self.config.durability = Durability::Written;
        self.removed_ids = None;
        // Replicas take their losses for damage in their blocks, and no purge or limit ends that report.
        self.lost.forget_earlier();
        let has_damaged_blocks = self.catalog.blocks().iter().any(|block| block.is_damaged);
        self.snapshots.insert(Box::default()).repair.set_has_damaged_blocks(has_damaged_blocks);
        Ok(())
    }

    fn append_after_gap(&mut self, message: NewMessage<'_>, seq: u64, timestamp: Timestamp) -> Result<Appended> {
        Self::append_after_gap(self, message, seq, timestamp)
    }

    fn admits(&mut self, message: NewMessage<'_>, limits: &Limits, ahead: Ahead) -> Result<()> {
        Self::admits(self, message, limits, ahead)
    }

    fn surplus(&self) -> u64 {
        self.config.limits.kept_per_subject().map_or(0, |max| self.catalog.subjects().loaded_surplus(max))
    }

    fn set_memory_sizes(&mut self, has_memory_sizes: bool) {
        self.config.has_memory_sizes = has_memory_sizes && B::IS_VOLATILE;
    }

    fn last_seq(&self) -> u64 {
        self.catalog.last().seq
    }

    fn contains(&self, seq: u64) -> bool {
        self.catalog.is_live(seq) || Self::missing(self).is_some_and(|missing| missing.contains(seq))
    }

    fn expire_up_to(&mut self, now: Timestamp, msgs_max: u64, last_seq: u64) -> Result<u64> {
        Self::expire_up_to(self, now, msgs_max, last_seq)
    }

    fn start_snapshot(&mut self, replica: Vec<u8>) -> Result<Option<SnapshotWrite>> {
        let next = self.snapshots.as_ref().filter(|_| !B::IS_VOLATILE).and_then(|snapshots| snapshots.next_write());
        let Some((permit, is_first)) = next else { return Ok(None) };
        let snapshot = self.present_snapshot(replica)?;
        let rule = self.maintenance.rewrite_rule;
        let is_due = |place, number| {
            self.is_erasing(number) || self.catalog.blocks().get(place).is_some_and(|it| rule.is_due(it))
        };
        let making = Snapshotted::new(self.ledger.assigned(), &snapshot.index, is_due);
        let request = self.backing.request_snapshot(snapshot, is_first)?;
        self.ledger.set_syncing(true);
        self.snapshots.get_or_insert_default().begin_write(making);
        Ok(request.map(|request| SnapshotWrite { permit, ..request }))
    }

    fn handle_snapshot_written(&mut self, outcome: SnapshotOutcome) -> Result<u64> {
        self.ledger.set_syncing(false);
        self.snapshots.get_or_insert_default().end_write(outcome.0.is_ok());
        match outcome.0 {
            Ok(len) => {
                self.backing.rest();
                Ok(len)
            }
            Err(SnapshotFailure::File(error)) => Err(error),
            Err(SnapshotFailure::Blocks(error)) => {
                self.ledger.poison(error.to_string());
                Err(error.into())
            }
        }
    }

    fn blocks_awaiting_snapshot(&self) -> usize {
        let Some(snapshots) = self.snapshots.as_ref().filter(|_| !B::IS_VOLATILE) else { return 0 };
        snapshots.blocks_awaiting(&self.catalog, &self.pending.retired, self.maintenance.rewrite_rule)
    }

    fn has_purged_blocks(&self) -> bool {
        self.snapshots.as_ref().is_some_and(|snapshots| !snapshots.purged.is_empty())
    }

    fn erase_purged(&mut self) {
        let Some(snapshots) = &mut self.snapshots else { return };
        for number in std::mem::take(&mut snapshots.purged) {
            if self.catalog.index_of(number).is_some() {
                snapshots.schedule_erasure(number, self.ledger.assigned());
            }
        }
    }

    fn hold_snapshot(&mut self, replica: Vec<u8>) -> Result<HeldSnapshot> {
        let snapshot = self.present_snapshot(replica)?;
        let hold = self.snapshots.get_or_insert_default().holds.add(snapshot.index.last_block);
        Ok(HeldSnapshot {
            snapshot,
            stream: self.config.name.clone(),
            hold,
            location: self.backing.location().cloned(),
        })
    }

    fn hold_files(&mut self) -> Arc<Hold> {
        self.snapshots.get_or_insert_default().holds.add(0)
    }

    fn copy_block(&self, number: u64) -> Option<Vec<u8>> {
        let index = self.catalog.index_of(number).filter(|_| B::IS_VOLATILE)?;
        Some(self.catalog.blocks().get(index)?.content.as_ref()?.bytes().to_vec())
    }

    fn end_applying(&mut self) {
        self.snapshots.take_if(|_| B::IS_VOLATILE);
    }

    fn missing(&self) -> Option<&SequenceSet> {
        Self::missing(self)
    }

    fn has_damaged_blocks(&self) -> bool {
        self.snapshots.as_ref().is_some_and(|snapshots| snapshots.repair.has_damaged_blocks())
    }

    fn set_allows_gaps(&mut self, allows_gaps: bool) {
        if let Some(snapshots) = &mut self.snapshots {
            snapshots.repair.set_allows_gaps(allows_gaps);
        }
    }

    fn scrub_number(&mut self, number: u64) -> Result<u64> {
        self.flush()?;
        let Some(index) = self.catalog.index_of(number) else { return Ok(0) };
        let mut step = crate::state::ScrubStep::default();
        self.scrub_block(index, &mut step).map(|()| step.bytes)
    }

    fn block_before(&self, number: u64) -> Option<u64> {
        let index = self.catalog.blocks().partition_point(|block| block.number < number);
        self.catalog.blocks().get(index.checked_sub(1)?).map(|block| block.number)
    }

    fn is_mending_after_snapshot(&self) -> bool {
        self.needs_mending_from(self.changeable_blocks())
    }

    fn forget_missing(&mut self, seqs: &SequenceSet, is_lost: bool) {
        let Some(snapshots) = &mut self.snapshots else { return };
        for seq in snapshots.repair.take_missing(seqs) {
            self.side.remove(seq);
            if is_lost {
                self.lost.seqs.insert(seq);
            }
        }
    }

    fn mend_blocks(&mut self, messages: &[StoredMessage]) -> Result<()> {
        self.flush()?;
        let mut rest = messages;
        for index in 0..self.changeable_blocks() {
            let Some(block) = self.catalog.blocks().get(index) else { break };
            let (within, after) = rest.split_at(rest.partition_point(|message| message.seq <= block.last.seq));
            let is_missing = |message: &&StoredMessage| Self::missing(self).is_some_and(|it| it.contains(message.seq));
            let within: Vec<&StoredMessage> = within.iter().filter(is_missing).collect();
            if block.is_damaged || !within.is_empty() {
                self.mend_block(index, &within)?;
            }
            rest = after;
        }
        let has_damaged_blocks = self.catalog.blocks().iter().any(|block| block.is_damaged);
        if let Some(snapshots) = &mut self.snapshots {
            snapshots.repair.set_has_damaged_blocks(has_damaged_blocks);
        }
        // The limits have not counted them meanwhile.
        Enforcer::of(self).enforce_limits()?;
        self.change().map(|_| ())
    }
}
