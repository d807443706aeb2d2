//! Keeps the [`LostRecord`] of a store current, and saves the blocks that an operator has put back.
//!
//! A written state lists a lost message as deleted. If an operator then restores its block from a snapshot, the store takes its
//! records for dead, and compaction would drop them. So a start copies such a block to the quarantine, where `store repair` finds it.
//! A start revives nothing itself: consumers have passed those messages, and only an operator can accept that.

use store_format::SequenceSet;
use store_format::checksum::Hasher;
use store_scan::block_scan::{BlockScan, Step};
use store_scan::contents::Totals;
use store_scan::files::StreamFiles;
use store_scan::lost_record::LostRecord;
use store_scan::paths::LOST;
use store_scan::runs::Runs;

use super::{Backing, BlockStore};
use crate::error::Result;
use crate::file::FileStore;
use crate::state::Purge;

impl<B: Backing> BlockStore<B> {
    /// Records the messages that were lost since the last call. Due before a state is written or removed, which would forget them.
    ///
    /// The messages of the store do not depend on the record. After a failure, the next call tries again.
    pub(super) fn record_new_losses(&mut self) {
        if self.lost.has_unrecorded() {
            let _ = self.change_lost_record(|_| {});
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
        // A full disk must not prevent the purge that frees it.
        let Some(files) = self.own_files().filter(|_| changed.is_err()) else { return Ok(()) };
        let Some(place) = files.own_place() else { return Ok(()) };
        match files.disk.remove_file(&place.join(LOST)) {
            Ok(()) => files.disk.sync_dir(&place)?,
            Err(error) if error.is_not_found() => {}
            Err(error) => return Err(error.into()),
        }
        self.lost.set_recorded(false);
        Ok(())
    }

    fn change_lost_record(&mut self, change: impl FnOnce(&mut LostRecord)) -> Result<()> {
        let Some(files) = self.own_files() else { return Ok(()) };
        let before = LostRecord::read(files).unwrap_or_default();
        let mut record = before.clone();
        let (sequences, doubtful) = self.lost.unrecorded();
        record.add(&sequences, &doubtful, &self.totals());
        record.advance_to(&self.totals());
        change(&mut record);
        if (&record.sequences, &record.doubtful) != (&before.sequences, &before.doubtful) {
            write(files, &record)?;
        }
        // A record in which all is doubtful cannot change for the worse.
        self.lost.set_recorded(record.sequences != record.doubtful);
        Ok(())
    }

    /// `None` for a store in memory and for a replica.
    fn own_files(&self) -> Option<StreamFiles<'_>> {
        let location = self.backing.location().filter(|_| !self.is_applying())?;
        Some(StreamFiles {
            disk: &*location.disk,
            dir: &location.dir,
            layout: &location.layout,
            name: &self.config.name,
        })
    }

    fn totals(&self) -> Totals {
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

impl FileStore {
    /// Continues the record that a start has found. Due before limits or maintenance remove a block.
    pub(crate) fn resume_lost_record(&mut self) -> Result<()> {
        let files = self.backing.files();
        let Some(before) = LostRecord::read(files).filter(|record| !record.sequences.is_empty()) else { return Ok(()) };
        let stamps = files.stamps_of_index();
        let mut record = before.clone();
        record.check(&self.totals(), stamps.is_some());
        record.advance_to(&self.totals());
        let blocks = self.catalog.blocks();
        let mut suspects = Vec::new();
        for (index, block) in blocks.iter().enumerate() {
            let first = index.checked_sub(1).map_or(0, |earlier| blocks[earlier].last.seq);
            let last = blocks.get(index + 1).map_or(u64::MAX, |next| next.first.seq.max(block.last.seq));
            let is_untouched =
                || files.block_stamp(block.number).is_ok_and(|now| stamps.iter().flatten().any(|it| *it == now));
            if !record.sequences.within(first, last).is_empty() && !is_untouched() {
                suspects.push(block.number);
            }
        }
        for number in suspects {
            // A block that cannot be read is neither compacted nor removed.
            let Ok(file) = self.backing.read_whole_block(number) else { continue };
            let [mut live, mut dead] = [SequenceSet::new(), SequenceSet::new()];
            BlockScan::of(&file.plain, &Hasher::for_block(&self.config.name, number), |step| {
                if let Step::Message { record: message, .. } = step
                    && record.sequences.contains(message.seq)
                {
                    let set = if self.catalog.is_live(message.seq) { &mut live } else { &mut dead };
                    set.insert(message.seq);
                }
            });
            record.remove(&live.ranges().collect());
            if !dead.is_empty() {
                self.backing.keep_put_back(number)?;
                self.lost.put_back.insert_all(&dead);
            }
        }
        if (&record.sequences, &record.doubtful) != (&before.sequences, &before.doubtful) {
            match write(self.backing.files(), &record) {
                Err(error) if !error.is_disk_full() => return Err(error),
                Ok(()) | Err(_) => {}
            }
        }
        self.lost.set_has_record();
        Ok(())
    }
}

fn write(files: StreamFiles<'_>, record: &LostRecord) -> Result<()> {
    let Some(place) = files.own_place() else { return Ok(()) };
    if !files.disk.exists(&place)? {
        files.disk.create_dir_all(&place)?;
        disk::sync_path(files.disk, &place)?;
    }
    files.disk.replace(&place.join(LOST), record.encode(files.name).as_bytes())?;
    Ok(files.disk.sync_dir(&place)?)
}
