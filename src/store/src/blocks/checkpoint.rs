//! Writing the state, so that the next start need not read the blocks.

use clock::Timestamp;
use store_format::checksum::{CHECKSUM_LEN, Checksum};
use store_format::high_water::{ANCHORS_MAX, HighWater};
use store_format::index::{Index, IndexSubject};
use store_format::sequence_set;

use super::{Backing, BlockStore, SideFiles};
use crate::config::Durability;
use crate::error::Result;
use crate::sync_request::SyncRequest;

/// The state is not written when its deletions would take more than this; it is then rebuilt at the next start.
const INDEX_DELETIONS_LEN_MAX: u64 = 64 << 20;

impl<B: Backing> BlockStore<B> {
    /// Makes everything durable and writes the state, for a clean stop. What damage took is handed over first, see
    /// [`BlockStore::prepare_for_go`].
    ///
    /// # Errors
    /// The disk fails or is full. The blocks hold everything all the same.
    pub fn stop(&mut self) -> Result<()> {
        if B::IS_VOLATILE {
            return Ok(());
        }
        while self.remove_next_dead()? {}
        self.sync_now()?;
        self.prepare_for_go()?;
        // The files of blocks that went are removed now that nothing needs them, before the state forgets them.
        self.sync_now()?;
        if self.ledger.is_syncing() {
            // Nobody can vouch for what that sync covers, so nothing is said of it.
            return Ok(());
        }
        self.write_state()
    }

    /// Writes the state while the store goes on, if it has changed since the last time: after a kill only what came
    /// later is read. Waits for the disk. Returns whether the state on disk is the present one; it is not while a sync
    /// is under way elsewhere. A store to which a log is applied writes none.
    ///
    /// # Errors
    /// The disk fails or is full. The blocks hold everything all the same.
    pub fn checkpoint(&mut self) -> Result<bool> {
        if B::IS_VOLATILE || self.is_applying() || self.maintenance.checkpointed == Some(self.ledger.assigned()) {
            return Ok(true);
        }
        if self.ledger.is_syncing() {
            return Ok(false);
        }
        self.sync_now()?;
        self.write_state()?;
        Ok(true)
    }

    /// Writes the state; everything must be durable.
    fn write_state(&mut self) -> Result<()> {
        let Some((index, side)) = self.present_state()? else { return Ok(()) };
        self.backing.write_state(&index, &side)?;
        self.debts.obstacle = None;
        // Everything is synced, the files that a purge has removed as well.
        self.maintenance.purging_below = 0;
        self.note_high_water(true);
        self.maintenance.checkpointed = Some(self.ledger.assigned());
        Ok(())
    }

    /// The state as it is to be written; `None` if it would be too large, and the one that is there
    /// does not fit any more and says so; or if there is nothing to be told.
    fn present_state(&mut self) -> Result<Option<(Index, SideFiles)>> {
        self.load_last_block()?;
        let deletions: u64 = self.blocks.iter().map(|block| sequence_set::encoded_len(&block.deleted)).sum();
        if deletions > INDEX_DELETIONS_LEN_MAX {
            return Ok(None);
        }
        let side = self.side.files(self.last.seq, self.config.allows_ttl, self.config.allows_schedules);
        if !self.backing.is_begun() && side.sources.as_ref().is_none_or(|sources| sources.entries.is_empty()) {
            return Ok(None);
        }
        Ok(Some((self.to_index(), side)))
    }

    /// Lets a sync write the state, too. Everything must be written, and `sync` make it durable.
    pub(super) fn stage_state(&mut self, sync: Option<SyncRequest>, now: Timestamp) -> Result<Option<SyncRequest>> {
        let Some((index, side)) = self.present_state()? else { return Ok(sync) };
        self.maintenance.staged = Some((self.ledger.assigned(), now));
        self.backing.stage_state(&index, &side, sync)
    }

    /// Puts a state in its place that a sync was to write, if it has and nothing speaks against it since. Else it is due as before.
    pub(super) fn put_staged_state(&mut self, is_written: bool) {
        let Some((position, at)) = self.maintenance.staged.take() else { return };
        if !is_written {
            self.backing.drop_staged_state();
            self.maintenance.has_failed_aside = true;
        } else if self.backing.put_staged_state().is_ok_and(|is_put| is_put) {
            (self.maintenance.checkpointed, self.maintenance.checkpointed_at) = (Some(position), Some(at));
            self.note_high_water(false);
        }
    }

    /// Notes that blocks look different from what the state says that is there, and from what is being written aside.
    pub(super) fn outdate_checkpoint(&mut self) {
        (self.maintenance.checkpointed, self.maintenance.staged, self.maintenance.rewriting) = (None, None, None);
        self.backing.drop_staged_state();
    }

    /// Whether the state is to be written, by time and because something has changed.
    pub(super) fn is_checkpoint_due(&self, now: Timestamp) -> bool {
        let has_changed = !B::IS_VOLATILE && self.maintenance.checkpointed != Some(self.ledger.assigned());
        let due_at =
            self.maintenance.checkpointed_at.zip(self.config.checkpoint_interval).map(|(at, interval)| at + interval);
        has_changed && due_at.is_some_and(|due_at| due_at <= now)
    }

    /// Writes the state if that is due; whether it did.
    pub(super) fn checkpoint_if_due(&mut self, now: Timestamp) -> Result<bool> {
        // A clock that was set back starts the interval anew.
        if self.maintenance.checkpointed_at.is_none_or(|since| since > now) {
            self.maintenance.checkpointed_at = Some(now);
            return Ok(false);
        }
        if !self.is_checkpoint_due(now) || !self.checkpoint()? {
            return Ok(false);
        }
        self.maintenance.checkpointed_at = Some(now);
        Ok(true)
    }

    /// Notes how far the store has come, if it has come far enough since the last time: twice as far, so that a young stream is
    /// known from its first message on.
    pub(super) fn note_progress(&mut self) {
        let noted = self.maintenance.high_water;
        let step = noted.clamp(1, self.config.high_water_interval.max(1));
        if !B::IS_VOLATILE && self.visible_last() >= noted.saturating_add(step) {
            self.note_high_water(false);
        }
    }

    /// Notes how far the store has come: the last durable sequence, and blocks by which the store is known again.
    ///
    /// It only helps to notice what goes missing, so failing is no error.
    pub(super) fn note_high_water(&mut self, is_synced: bool) {
        let seq = self.visible_last();
        self.maintenance.high_water = seq;
        // What follows the last snapshot of a replica is cut off at its next start.
        if B::IS_VOLATILE || seq == 0 || self.is_applying() {
            return;
        }
        let newest = self.blocks.iter().rev().take(ANCHORS_MAX - 1).map(|block| block.number);
        let mut anchors: Vec<u64> = newest.collect();
        let first = self.blocks.front().map(|block| block.number).filter(|number| !anchors.contains(number));
        anchors.extend(first);
        let purging_below = self.maintenance.purging_below;
        // Without syncs a power cut may leave an older mark than the blocks that are gone.
        let is_lazy = self.config.durability == Durability::Written;
        let first = self.blocks.iter().find(|block| !block.is_empty()).map(|block| (block.number, block.first.seq));
        let first = first.filter(|(_, first_seq)| !is_lazy && *first_seq <= seq);
        self.maintenance.first_block = first.map_or(0, |(number, _)| number);
        let mark = HighWater { seq, time: self.visible_last_time(), first, purging_below, ..HighWater::default() };
        let _ = self.backing.note_high_water(mark, &anchors, is_synced);
    }

    /// Lets the mark tell of another first block, since this one is about to go: its absence would count as a loss. The next sync
    /// covers that, and the file stays until then.
    pub(super) fn leave_first_block(&mut self, number: u64) {
        if number == self.maintenance.first_block {
            self.note_high_water(false);
            self.backing.sync_high_water();
        }
    }

    /// Removes the mark, durably, and writes none until [`BlockStore::start_high_water`]: the last sequence is to go back.
    pub(super) fn pause_high_water(&mut self) -> Result<()> {
        (self.maintenance.high_water, self.maintenance.first_block, self.maintenance.purging_below) = (u64::MAX, 0, 0);
        self.backing.forget_high_water()
    }

    /// Goes on from a mark that is there.
    pub(crate) fn start_high_water(&mut self, seq: u64) {
        self.maintenance.high_water = seq;
    }

    /// Takes over which block the mark calls the first. A missing one is reported once.
    pub(crate) fn start_first_block(&mut self, number: u64) {
        if number == 0 {
            return;
        }
        self.maintenance.first_block = number;
        if self.blocks.iter().all(|block| block.number != number) {
            self.note_high_water(false);
        }
    }

    /// Removes a mark that is not of this store, or has nothing to say about it.
    pub(crate) fn drop_high_water(&mut self) {
        let _ = self.backing.forget_high_water();
    }

    pub(super) fn to_index(&self) -> Index {
        let state = self.state();
        let mut subjects = Vec::with_capacity(self.subjects.len());
        self.subjects.for_each(|subject, share| {
            subjects.push(IndexSubject {
                subject: subject.to_vec(),
                total: share.total,
                first_block: share.first_block(),
                last_block: share.last_block(),
            });
        });
        Index {
            msgs: state.msgs,
            bytes: state.bytes,
            first_seq: state.first_seq,
            first_time: state.first_time,
            last_seq: self.last.seq,
            last_time: self.last.time,
            subjects,
            blocks: self.blocks.iter().map(|block| block.to_index()).collect(),
            last_block: self.blocks.back().map_or(0, |block| block.number),
            last_checksum: self.last_checksum(),
        }
    }

    /// The last bytes of the last block, which tell whether it was appended to since.
    fn last_checksum(&self) -> Checksum {
        let content = self.blocks.back().and_then(|block| block.content.as_ref());
        let bytes = content.map_or(&[][..], |content| content.bytes());
        bytes.last_chunk::<CHECKSUM_LEN>().copied().unwrap_or_default()
    }
}
