//! Bringing full blocks into the form that is configured: encryption after opening, compression after an update.

use super::{Backing, BlockStore};
use crate::error::Result;

/// One step looks at no more blocks than this; looking takes a read of a few bytes each.
const LOOKS_MAX: usize = 64;

impl<B: Backing> BlockStore<B> {
    /// Notes that blocks may not be encrypted as configured. The last one is brought into that form at once, since records are
    /// about to be added to it. (Were a new block begun instead, it could stay empty, and nats-server gives up a stream with an
    /// empty encrypted block when the key changes.)
    pub(crate) fn start_reforming(&mut self) -> Result<()> {
        self.maintenance.reform_from = Some(0);
        let last = self.catalog.last_index();
        let number = self.catalog.blocks().get(last).map_or(0, |block| block.number);
        if !self.backing.needs_encryption(number)? {
            return Ok(());
        }
        match self.backing.encrypt_block(number) {
            // There will be space when the next block is due.
            Err(error) if error.is_disk_full() => return Ok(()),
            encrypted => encrypted?,
        }
        self.outdate_checkpoint();
        if self.backing.needs_encryption(number)? {
            // It is damaged, and stays as it is.
            self.ensure_loaded(last)?;
            return self.rotate();
        }
        self.backing.turn_to(number, self.backing.written_len())
    }

    /// Encrypts all blocks now, and returns whether it could. If not, as on a full disk, the store reports that among its faults.
    /// The stream must run all the same, so that its consumers can make room.
    pub(crate) fn finish_reforming(&mut self) -> bool {
        self.outdate_checkpoint();
        let mut outcome = Ok(true);
        while matches!(outcome, Ok(true)) {
            outcome = self.reform_next();
        }
        // The last block had its turn in `start_reforming`.
        let last = self.catalog.blocks().back().map_or(0, |block| block.number);
        let is_last_plain = matches!(self.backing.needs_encryption(last), Ok(true));
        if outcome.is_ok() && !is_last_plain {
            return true;
        }
        // Maintenance tries the full blocks again, and logs any other error.
        self.maintenance.reform_from = Some(0);
        if is_last_plain || outcome.is_err_and(|error| error.is_disk_full()) {
            let what = "had no room to encrypt all its blocks at its start; make room, and restart the server";
            self.record_other_damage(what.to_owned());
        }
        false
    }

    /// Notes that compression was switched.
    pub(super) fn start_resealing(&mut self) {
        self.maintenance.reform_from = Some(0);
        self.maintenance.reforms_compression = true;
    }

    /// Brings one block into the configured form, or looks at some that have it. Returns whether there may be more.
    pub(super) fn reform_next(&mut self) -> Result<bool> {
        let Some(from) = self.maintenance.reform_from else { return Ok(false) };
        let full = self.changeable_blocks();
        let numbers =
            self.catalog.blocks().iter().take(full).map(|block| block.number).filter(|number| *number >= from);
        let numbers: Vec<u64> = numbers.take(LOOKS_MAX).collect();
        if numbers.is_empty() {
            // Others may wait for a snapshot.
            if full + 1 == self.catalog.blocks().len() {
                self.maintenance.reform_from = None;
                self.maintenance.reforms_compression = false;
            }
            return Ok(false);
        }
        for number in numbers {
            let outcome = self.reform(number);
            if !matches!(&outcome, Err(error) if error.is_disk_full()) {
                self.maintenance.reform_from = Some(number + 1);
            }
            if outcome? {
                // The written state describes the block's previous form.
                self.outdate_checkpoint();
                return Ok(true);
            }
        }
        Ok(true)
    }

    /// Brings a full block into the configured form; whether it had another.
    fn reform(&mut self, number: u64) -> Result<bool> {
        if self.backing.needs_encryption(number)? {
            self.backing.encrypt_block(number)?;
            return Ok(true);
        }
        if !self.maintenance.reforms_compression || self.backing.is_compressed(number)? == self.config.is_compressed {
            return Ok(false);
        }
        let Some(index) = self.catalog.index_of(number) else { return Ok(false) };
        self.ensure_loaded(index)?;
        let Some(block) = self.catalog.blocks().get(index).filter(|block| !block.is_damaged) else { return Ok(false) };
        let Some(content) = &block.content else { return Ok(false) };
        if self.config.is_compressed {
            self.backing.seal_block(number, content.bytes())?;
        } else {
            self.backing.replace_block(number, content.bytes())?;
        }
        Ok(true)
    }
}
