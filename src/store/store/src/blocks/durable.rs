//! From assigned to durable: writing, syncing, and what may only happen after.

use clock::Timestamp;
use store_scan::consumer::Durability;

use super::enforcement::Enforcer;
use super::full_disk::FullDisk;
use super::{Backing, BlockStore};
use crate::error::{Error, Result};
use crate::ledger::Position;
use crate::sync_request::{SyncOutcome, SyncRequest};

impl<B: Backing> BlockStore<B> {
    /// Hands everything that is buffered to the operating system. On a full disk, it removes dead blocks to make room.
    ///
    /// # Errors
    /// [`Error::Full`] with messages in the buffer, which are given up, and their sequences with them; with removals only, a
    /// full disk is reported as [`Error::Disk`] and they are written later. So are removals for which no file can be opened.
    /// Any other failure poisons the store.
    pub fn flush(&mut self) -> Result<()> {
        if let Some((revoked_from, source)) = self.pending.revoked.take().map(|revoked| *revoked) {
            return Err(Error::Full { revoked_from, source });
        }
        let written = self.write_out().or_else(|error| FullDisk::of(self).write_again(error));
        self.pending.revoked = None;
        written
    }

    /// Checks that the store accepts messages.
    ///
    /// After a full disk has revoked messages, their sequences are assigned again. Until [`BlockStore::flush`] has
    /// reported that, their publishers still wait, and would be acknowledged when a different message with the same
    /// sequence becomes durable.
    pub(super) fn check_takes_in(&self) -> Result<()> {
        self.ledger.check_healthy()?;
        self.pending.revoked.as_deref().map_or(Ok(()), |(_, source)| Err(Error::Disk(source.again())))
    }

    /// As [`BlockStore::flush`], for use within a change. If it revokes messages, the next flush reports that too.
    pub(super) fn write_out(&mut self) -> Result<()> {
        self.ledger.check_healthy()?;
        let before = self.backing.written_len();
        let written = match self.write_pending_tombstones() {
            Ok(()) => self.write_with_positions(),
            Err(error) if error.is_disk_full() || self.is_applying() => Err(error),
            // The last block cannot be read, or the next one cannot be made. That may pass, unless writing fails too.
            Err(error) => match self.write_with_positions() {
                Ok(()) => {
                    self.pending.obstacle = Some(error.to_string());
                    return Err(error);
                }
                failed => failed,
            },
        };
        let is_lazy = self.config.durability == Durability::Written;
        let written = written.and_then(|()| self.backing.yield_files(is_lazy));
        if written.is_ok() && self.backing.written_len() != before {
            self.pending.obstacle = None;
        }
        match written {
            Ok(()) if is_lazy => self.settle(self.ledger.assigned()),
            Ok(()) => Ok(()),
            // A replica cannot revoke entries that the log has committed, so a full disk poisons its store.
            Err(Error::Disk(error)) if error.is_disk_full() && !self.is_applying() => {
                Err(FullDisk::of(self).revoke_unwritten(error))
            }
            Err(error) => {
                self.ledger.poison(error.to_string());
                Err(error)
            }
        }
    }

    /// Starts making everything assigned so far durable: writes it, and returns what has to be synced.
    ///
    /// `None` if nothing has to be, or if a sync is under way: then the caller asks again after
    /// [`BlockStore::handle_synced`], and what has gathered meanwhile shares the next one.
    pub fn start_sync(&mut self) -> Result<Option<SyncRequest>> {
        self.flush()?;
        if self.ledger.is_syncing() || self.config.durability == Durability::Written {
            return Ok(None);
        }
        debug_assert!(self.pending.tombstones.is_empty(), "the sync covers every removal");
        debug_assert!(
            B::IS_VOLATILE || self.catalog.unwritten_bytes(self.backing.written_len()).is_empty(),
            "the sync covers every record"
        );
        let assigned = self.ledger.assigned();
        match self.side.join_sync(self.backing.take_unsynced()) {
            Some(request) => {
                self.ledger.set_syncing(true);
                Ok(Some(request.covering(assigned)))
            }
            None => self.settle(assigned).map(|()| None),
        }
    }

    /// Starts a sync of a store that does not wait for the device otherwise, if its maintenance is about to: the caller runs it while
    /// the store goes on. It writes the state, too, if that is due or `wants_state`, else a block that is due for a rewrite. `None` if
    /// there is nothing of that kind, or if it has failed: the rest is for [`BlockStore::maintain`].
    ///
    /// A store that syncs its messages only has a large state written in this way.
    pub fn start_maintenance_sync(&mut self, now: Timestamp, wants_state: bool) -> Result<Option<SyncRequest>> {
        let has_failed = std::mem::take(&mut self.maintenance.has_failed_aside);
        let is_busy = self.ledger.is_syncing() || self.maintenance.staged.is_some();
        if B::IS_VOLATILE || self.is_applying() || has_failed || is_busy {
            return Ok(None);
        }
        let is_state_due = wants_state || self.is_checkpoint_due(now);
        if self.config.durability == Durability::Synced {
            return if is_state_due { self.stage_large_state(now) } else { Ok(None) };
        }
        if !wants_state && !self.is_maintenance_slow(now) {
            return Ok(None);
        }
        let rewriting = match is_state_due {
            true => None,
            false => self.prepare_sealing()?.map_or_else(|| self.prepare_rewriting(), |sealing| Ok(Some(sealing)))?,
        };
        self.flush()?;
        // On a full disk, that may have removed the block.
        let rewriting = rewriting.filter(|rewriting| self.catalog.index_of(rewriting.number).is_some());
        let mut request = self.side.join_sync(self.backing.take_unsynced());
        if is_state_due {
            request = self.stage_state(request, now)?;
        } else if let Some(rewriting) = rewriting {
            request =
                self.backing.stage_block(rewriting.number, &rewriting.bytes, self.config.is_compressed, request)?;
            self.maintenance.rewriting = Some(Box::new(rewriting));
        }
        self.maintenance.has_failed_aside = self.maintenance.staged.is_none() && self.maintenance.rewriting.is_none();
        let request = request.map(|request| request.covering(self.ledger.assigned()));
        self.ledger.set_syncing(request.is_some());
        Ok(request)
    }

    /// Takes the outcome of a sync; returns the position up to which changes are durable now.
    ///
    /// # Errors
    /// A failed sync poisons the store: nothing after the last durable position can be vouched for, and trying again
    /// could succeed without the bytes being there.
    pub fn handle_synced(&mut self, outcome: SyncOutcome) -> Result<Position> {
        if outcome.is_aside {
            self.put_staged_state(outcome.is_staged == Some(true) && self.ledger.check_healthy().is_ok());
            return Ok(self.ledger.durable());
        }
        self.ledger.set_syncing(false);
        match outcome.result {
            Ok(()) => {
                self.ledger.check_healthy()?;
                self.settle(outcome.position)?;
                if let Some(is_staged) = outcome.is_staged {
                    self.put_staged_state(is_staged);
                    self.put_rewritten(is_staged);
                }
                self.backing.rest();
                Ok(self.ledger.durable())
            }
            Err(error) => {
                self.ledger.poison(error.to_string());
                Err(error.into())
            }
        }
    }

    /// Makes everything so far durable before it returns. For rare changes and tests; others share syncs.
    ///
    /// # Errors
    /// As [`BlockStore::flush`] and [`BlockStore::handle_synced`].
    pub fn sync_now(&mut self) -> Result<Position> {
        let synced = self.sync_files()?;
        // A sync that is under way elsewhere still has to come back for what it took.
        if !self.ledger.is_syncing() {
            self.settle(synced)?;
        }
        Ok(self.ledger.durable())
    }

    /// Writes and syncs everything so far, for use within a change. Returns the position that this covers, which the next sync settles.
    ///
    /// Settling would remove the files of empty blocks. The stream has not yet kept the IDs of their messages, so a power cut could
    /// lose those, and a repeated message would be stored again.
    pub(super) fn sync_files(&mut self) -> Result<Position> {
        self.write_out()?;
        let assigned = self.ledger.assigned();
        if let Some(request) = self.side.join_sync(self.backing.take_unsynced()) {
            let outcome = request.covering(assigned).run();
            if let Err(error) = outcome.result {
                self.ledger.poison(error.to_string());
                return Err(error.into());
            }
        }
        Ok(assigned)
    }

    /// Advances the durable position, then enforces the limits and removes empty blocks. Only a replica or a poisoned store fails.
    pub(super) fn settle(&mut self, to: Position) -> Result<()> {
        let round = self.ledger.advance(to);
        Enforcer::of(self).settle(round)?;
        while let Some(first) = self.lost.take_purged(self.ledger.durable()) {
            // The purge has succeeded, and may be what frees a full disk.
            if let Some(Err(error)) = self.own_files().map(|files| super::purge_note::write(files, first))
                && !error.is_disk_full()
            {
                self.record_other_damage(format!("could not note a purge: {error}"));
            }
        }
        self.remove_retired();
        if !B::IS_VOLATILE && self.high_water.is_due(self.visible_last(), self.config.high_water_interval) {
            self.record_high_water(false);
        }
        Ok(())
    }

    /// What [`BlockStore::settle`] does for a message that is durable at once: in memory, or because a log has it.
    pub(super) fn settle_at_once(&mut self, subject: &[u8], previous_seq: u64) -> Result<Position> {
        let position = self.ledger.assign();
        Enforcer::of(self).settle_at_once(subject, previous_seq)?;
        self.remove_retired();
        Ok(position)
    }

    /// Removes the files of blocks whose end is durable. One that cannot be removed is reported, and waits for the next sync.
    fn remove_retired(&mut self) {
        if !B::IS_VOLATILE && self.is_applying() {
            // They wait for a snapshot.
            self.ledger.advance(self.ledger.assigned());
            return;
        }
        let durable = self.ledger.durable();
        for gone in self.pending.retired.iter().filter(|retired| retired.is_removed && retired.position <= durable) {
            self.pending.removed_by_limits.remove_range(gone.lowest_seq, gone.last_seq);
            self.pending.expired.remove_range(gone.lowest_seq, gone.last_seq);
        }
        self.pending.retired.retain(|retired| !retired.is_removed || retired.position > durable);
        for index in 0..self.pending.retired.len() {
            let Some(retired) = self.pending.retired.get(index).copied() else { break };
            if retired.is_removed || retired.position > durable {
                continue;
            }
            assert!(self.catalog.index_of(retired.number).is_none(), "the file is not in use");
            let failure = self.backing.remove_block(retired.number).err().map(|error| error.to_string());
            if self.lost.record_block_removal(failure) {
                // A later block may have tombstones that keep the messages of this one deleted.
                return;
            }
            let position = self.ledger.assign();
            if let Some(retired) = self.pending.retired.get_mut(index) {
                retired.is_removed = true;
                retired.position = position;
            }
        }
        if B::IS_VOLATILE {
            self.pending.retired.clear();
            self.ledger.advance(self.ledger.assigned());
        }
    }
}
