//! Writing the state, so that the next start need not read the blocks.

use clock::Timestamp;
use store_format::index::Index;
use store_format::sequence_set;

use super::{Backing, BlockStore, SideFiles};
use crate::error::Result;
use crate::sync_request::SyncRequest;

/// The state is not written when its deletions would take more than this; it is then rebuilt at the next start.
const INDEX_DELETIONS_LEN_MAX: u64 = 64 << 20;

/// With more than one subject for so many bytes of a window, usually 4,096 in all, encoding them takes as long as a sync.
const WINDOW_LEN_PER_SUBJECT: usize = 32;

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
            // The sync under way may still fail. A state written now could list messages that never reach the disk.
            return Ok(());
        }
        self.write_state()?;
        self.reader().write_maps();
        Ok(())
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
        debug_assert!(self.ledger.first_in_flight().is_none());
        self.write_positions()?;
        let Some((index, side)) = self.present_state()? else { return Ok(()) };
        self.backing.write_state(&index, &side)?;
        self.pending.obstacle = None;
        // Everything is synced, the files that a purge has removed as well.
        self.high_water.set_purging_below(0);
        self.record_high_water(true);
        self.maintenance.checkpointed = Some(self.ledger.assigned());
        Ok(())
    }

    /// The state to write. `None` if the store has nothing to record, or if the state would be too large: the next
    /// start then notices that the existing one is outdated.
    fn present_state(&mut self) -> Result<Option<(Index, SideFiles)>> {
        self.reader().ensure_appendable()?;
        self.record_new_losses();
        super::keep_tail_lengths(&self.catalog, &mut self.backing, false);
        let deletions: u64 = self.catalog.blocks().iter().map(|block| sequence_set::encoded_len(&block.deleted)).sum();
        // With new stamps, the next start would not notice that such a block was put back.
        let has_uncopied = self.catalog.blocks().iter().any(|block| self.lost.uncopied(block.number).is_some());
        if deletions > INDEX_DELETIONS_LEN_MAX || has_uncopied {
            return Ok(None);
        }
        let side = self.side.files(self.catalog.last().seq, self.config.allows_ttl, self.config.allows_schedules);
        if !self.backing.is_begun() && side.sources.as_ref().is_none_or(|sources| sources.entries.is_empty()) {
            return Ok(None);
        }
        Ok(Some((self.catalog.to_index(&self.state()), side)))
    }

    /// Lets a sync write the state, too. Everything must be written, and `sync` make it durable.
    pub(super) fn stage_state(&mut self, sync: Option<SyncRequest>, now: Timestamp) -> Result<Option<SyncRequest>> {
        debug_assert!(!self.ledger.is_syncing() && !self.is_applying());
        let Some((index, side)) = self.present_state()? else { return Ok(sync) };
        let request = self.backing.stage_state(&index, &side, sync)?;
        self.maintenance.staged = Some((self.ledger.assigned(), now));
        Ok(request)
    }

    /// Puts a state in its place that a sync was to write, if it has and nothing speaks against it since. Else it is due as before.
    pub(super) fn put_staged_state(&mut self, is_written: bool) {
        let Some((position, at)) = self.maintenance.staged.take() else { return };
        match is_written.then(|| self.backing.put_staged_state()) {
            Some(Ok(true)) => {
                self.maintenance.checkpointed = Some(position);
                self.maintenance.checkpointed_at = Some(at);
                self.record_high_water(false);
            }
            Some(Ok(false)) => {}
            Some(Err(_)) | None => {
                self.backing.drop_staged_state();
                self.maintenance.has_failed_aside = true;
            }
        }
    }

    /// Notes that blocks look different from what the state says that is there, and from what is being written aside.
    pub(super) fn outdate_checkpoint(&mut self) {
        self.maintenance.checkpointed = None;
        self.maintenance.rewriting = None;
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
        // A clock that was set back restarts the interval.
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

    /// Makes everything durable in a store that syncs its messages, and returns the write of that state if it has many subjects.
    /// Further messages and their syncs do not wait for that write.
    pub(super) fn stage_large_state(&mut self, now: Timestamp) -> Result<Option<SyncRequest>> {
        let is_large = self.catalog.subjects().len() > self.config.window_len / WINDOW_LEN_PER_SUBJECT;
        if !is_large || self.maintenance.checkpointed == Some(self.ledger.assigned()) {
            return Ok(None);
        }
        self.sync_now()?;
        // The limits may have removed messages after that sync.
        self.sync_now()?;
        self.write_positions()?;
        let mut request = self.stage_state(None, now)?;
        request.iter_mut().for_each(|request| request.is_aside = true);
        Ok(request)
    }

    fn write_positions(&mut self) -> Result<()> {
        let place = self.backing.location().map(|location| (location, self.config.name.as_str()));
        let stamp = self.catalog.last().seq + 1;
        self.side.sources.as_mut().map_or(Ok(()), |positions| positions.write_with_state(place, stamp))
    }
}
