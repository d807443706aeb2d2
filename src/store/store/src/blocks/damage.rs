//! What is done about damage: keeping it, handing blocks over without it, and looking for it.

use std::fmt::Write;
use std::time::Duration;
use store_scan::contents::Totals;
use store_scan::files::StreamFiles;
use store_scan::lost_record::LostRecord;
use store_scan::paths::LOST;
use store_scan::runs::Runs;

use clock::Timestamp;

use super::limit_tombstones::LimitTombstones;
use super::{Backing, BlockStore, Parsed};
use crate::error::{Error, Result};
use crate::state::{Purge, ScrubStep};

/// How long to wait before another attempt to rewrite a damaged block, if there was no space or no place for the copy.
const MENDING_PAUSE: Duration = Duration::from_secs(600);

impl<B: Backing> BlockStore<B> {
    /// Copies damaged blocks to where they are kept, and only then rewrites them without the damage: a Go server would
    /// cut a block at its first bad byte. Part of a clean stop. Returns how many blocks were rewritten.
    ///
    /// Blocks whose copy fails, or for which there is no place, stay as they are and are not written to.
    ///
    /// # Errors
    /// The disk fails or is full, or the store is poisoned.
    pub fn prepare_for_go(&mut self) -> Result<u64> {
        self.ledger.check_healthy()?;
        if self.is_applying() {
            // Mending would drop messages that the last snapshot lists.
            return Ok(0);
        }
        let damaged: Vec<u64> =
            self.catalog.blocks().iter().filter(|block| block.is_damaged).map(|block| block.number).collect();
        let mut rewritten = 0;
        for number in damaged {
            rewritten += u64::from(self.mend(number)?);
        }
        Ok(rewritten)
    }

    /// Rewrites a damaged block without the damage once its file is copied; whether there is a place for the copy.
    fn mend(&mut self, number: u64) -> Result<bool> {
        debug_assert!(B::IS_VOLATILE || !self.is_applying(), "a replica fetches damaged messages instead");
        if let Some((files, note)) = self.own_files().zip(self.lost.uncopied(number)) {
            super::put_back_copy::keep(files, number, note)?;
            self.lost.uncopied_mut().remove(&number);
            if self.lost.places.iter().all(|(block, ..)| *block != number) {
                self.catalog.set_damaged(number, false);
                return Ok(true);
            }
        }
        // What damage has taken makes room under the limits for what they took.
        LimitTombstones::of(self).write()?;
        self.sync_now()?;
        self.record_new_losses();
        let note = self.damage_note(number);
        if !self.backing.quarantine(number, &note)? {
            return Ok(false);
        }
        // The written state lists the damaged messages as live. After a crash, it would contradict the rewritten block.
        self.backing.remove_state()?;
        self.rewrite_block(number, None)?;
        self.catalog.set_damaged(number, false);
        self.lost.mended_blocks += 1;
        Ok(true)
    }

    /// Does for one block of a running store what [`BlockStore::prepare_for_go`] does for all, so that nats-server
    /// loses nothing more if it opens the store after a kill. Returns whether there was one.
    pub(super) fn mend_next(&mut self, now: Timestamp) -> Result<bool> {
        let is_waiting = self.maintenance.mending_failed_at.is_some_and(|at| at <= now && now < at + MENDING_PAUSE);
        let damaged = self.catalog.blocks().iter().find(|block| block.is_damaged).map(|block| block.number);
        let Some(number) = damaged.filter(|_| !is_waiting) else { return Ok(false) };
        match self.mend(number) {
            Ok(true) => {
                // Only the state records what limits removed before the last start. So it is written at once, or as
                // soon as no sync is under way.
                if !self.checkpoint()? {
                    self.maintenance.checkpointed_at = Some(Timestamp::EPOCH);
                }
                Ok(true)
            }
            Err(error) if !error.is_disk_full() => Err(error),
            Ok(false) | Err(_) => {
                self.maintenance.mending_failed_at = Some(now);
                Ok(false)
            }
        }
    }

    /// What is known of a block's damage, as a line of JSON.
    pub(super) fn damage_note(&self, number: u64) -> String {
        let block = self.catalog.blocks().iter().find(|block| block.number == number);
        let (first, last) = block.map_or((0, 0), |block| (block.first.seq, block.last.seq));
        let stream = serde_json::Value::from(self.config.name.as_str());
        let mut note = format!("{{\"stream\":{stream},\"block\":{number},\"first_seq\":{first},\"last_seq\":{last},");
        let places = self.lost.places.iter().filter(|(block, _, _)| *block == number);
        let places: Vec<String> = places.map(|(_, offset, len)| format!("[{offset},{len}]")).collect();
        let lost: Vec<String> = self.lost.seqs.ranges().map(|(first, last)| format!("[{first},{last}]")).collect();
        // Writing to a text cannot fail.
        let _ = writeln!(note, "\"damaged_bytes\":[{}],\"lost_in_stream\":[{}]}}", places.join(","), lost.join(","));
        note
    }

    /// Verifies blocks on disk, at least one and no more than about `bytes_max` allow, going round the store from call
    /// to call. What turns out to be damaged is reported by [`BlockStore::lost`] as when it is read, unless the block is
    /// still whole in memory: then it is put back on disk from there. Nothing that is in memory gives way to it.
    pub fn scrub(&mut self, bytes_max: u64) -> Result<ScrubStep> {
        let mut step = ScrubStep::default();
        if B::IS_VOLATILE {
            return Ok(ScrubStep { is_round_done: true, ..step });
        }
        while step.bytes < bytes_max.max(1) && !step.is_round_done {
            let index = self.catalog.blocks().partition_point(|block| block.number <= self.maintenance.scrubbed);
            step.is_round_done = index + 1 >= self.catalog.blocks().len();
            self.maintenance.scrubbed = self.catalog.blocks().get(index).map_or(0, |block| block.number);
            if let Some(next) = self.catalog.blocks().get(index + 1) {
                self.backing.read_ahead(next.number);
            } else {
                self.maintenance.scrubbed = 0;
                if !self.is_tail_written() {
                    // It is busy, and will be a full block before long.
                    break;
                }
            }
            self.scrub_block(index, &mut step)?;
        }
        Ok(step)
    }

    /// Whether everything in the last block is in its file.
    fn is_tail_written(&self) -> bool {
        self.catalog.tail().is_none_or(|(offset, content)| offset + content.bytes().len() == self.backing.written_len())
    }

    /// Verifies one block, and replaces a damaged file if the block is intact in memory.
    pub(super) fn scrub_block(&mut self, index: usize, step: &mut ScrubStep) -> Result<()> {
        let (len, damaged) = self.reader().verify(index)?;
        step.bytes += len;
        damaged.map_or(Ok(()), |damaged| self.put_back(index, &damaged, step))
    }

    /// Rewrites a block from memory, after its damaged file was copied to where such are kept.
    fn put_back(&mut self, index: usize, damaged: &Parsed, step: &mut ScrubStep) -> Result<()> {
        self.ledger.check_healthy()?;
        let Some(block) = self.catalog.blocks().get(index) else { return Ok(()) };
        let Some(content) = &block.content else { return Ok(()) };
        let number = block.number;
        let places: Vec<String> =
            damaged.scan.damage.iter().map(|part| format!("[{},{}]", part.offset, part.len)).collect();
        // A note without `first_seq` and without losses lets a secure erase remove the copy.
        let note = format!("{{\"block\":{number},\"damaged_bytes\":[{}],\"lost_in_stream\":[]}}\n", places.join(","));
        if self.backing.quarantine(number, &note)? {
            // Nothing can be appended to a compressed block.
            let is_last = index + 1 == self.catalog.blocks().len();
            if self.config.is_compressed && !is_last {
                self.backing.seal_block(number, content.bytes())?;
            } else {
                self.backing.replace_block(number, content.bytes())?;
            }
            step.mended += 1;
            self.outdate_checkpoint();
        }
        Ok(())
    }

    /// Records the messages that were lost since the last call. Due before a state is written or removed, which would forget them.
    ///
    /// The messages of the store do not depend on the record. After a failure, the next call tries again.
    pub(super) fn record_new_losses(&mut self) {
        if (self.lost.has_unrecorded() || self.lost.record_failure.is_some())
            && let Err(error) = self.change_lost_record(|_| {})
        {
            self.lost.record_failure = Some(error.to_string());
        }
    }

    /// Notes a purge in the record before it begins, so that no repair undoes it.
    pub(super) fn record_purge_of_lost(&mut self, what: &Purge) -> Result<()> {
        if !self.lost.has_unrecorded() && !self.lost.has_record() {
            return Ok(());
        }
        let changed = self.change_lost_record(|record| match what {
            Purge::All => record.remove(&Runs::of(0, u64::MAX)),
            Purge::Below(seq) => record.remove(&Runs::of(0, seq.saturating_sub(1))),
            Purge::Matching { .. } | Purge::Keeping { .. } => record.doubt_all(),
        });
        let Err(failure) = changed else { return Ok(()) };
        self.lost.record_failure = Some(failure.to_string());
        // No repair can use a damaged record.
        if matches!(failure, Error::Format { .. }) {
            return Ok(());
        }
        // A full disk must not prevent the purge that frees it, nor must a bad sector.
        if !matches!(&failure, Error::Disk(error) if error.is_disk_full() || error.is_device_fault()) {
            return Err(failure);
        }
        let Some(files) = self.own_files() else { return Ok(()) };
        let Some(place) = files.own_place() else { return Ok(()) };
        match files.disk.remove_file(&place.join(LOST)) {
            Ok(()) => files.disk.sync_dir(&place)?,
            Err(error) if error.is_not_found() => {}
            Err(error) => return Err(error.into()),
        }
        self.lost.set_recorded(false);
        self.lost.record_failure = Some(format!("a purge has removed it: {failure}"));
        Ok(())
    }

    fn change_lost_record(&mut self, change: impl FnOnce(&mut LostRecord)) -> Result<()> {
        let Some(files) = self.own_files() else { return Ok(()) };
        let before = LostRecord::read(files)?.unwrap_or_default();
        let mut record = before.clone();
        let (sequences, doubtful) = self.lost.unrecorded();
        record.add(&sequences, &doubtful, &self.totals());
        record.advance_to(&self.totals());
        change(&mut record);
        if (&record.sequences, &record.doubtful) != (&before.sequences, &before.doubtful) {
            write_lost_record(files, &record)?;
        }
        // A record in which all is doubtful cannot change for the worse.
        self.lost.set_recorded(record.sequences != record.doubtful);
        Ok(())
    }

    /// `None` for a store in memory and for a replica.
    pub(super) fn own_files(&self) -> Option<StreamFiles<'_>> {
        let location = self.backing.location().filter(|_| !self.is_applying())?;
        Some(StreamFiles {
            disk: &*location.disk,
            dir: &location.dir,
            layout: &location.layout,
            name: &self.config.name,
        })
    }

    pub(super) fn totals(&self) -> Totals {
        let first = self.catalog.first();
        let last = self.catalog.last();
        Totals {
            msgs: self.catalog.msgs(),
            bytes: 0,
            first_seq: first.seq,
            first_time: first.time,
            last_seq: last.seq,
            last_time: last.time,
        }
    }
}

pub(super) fn write_lost_record(files: StreamFiles<'_>, record: &LostRecord) -> Result<()> {
    let Some(place) = files.own_place() else { return Ok(()) };
    if !files.disk.exists(&place)? {
        files.disk.create_dir_all(&place)?;
        disk::sync_path(files.disk, &place)?;
    }
    files.disk.replace(&place.join(LOST), record.encode(files.name).as_bytes())?;
    Ok(files.disk.sync_dir(&place)?)
}
