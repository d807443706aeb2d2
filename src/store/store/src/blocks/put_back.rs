//! Saves the blocks that an operator has put back.
//!
//! A written state lists a lost message as deleted. If an operator then restores its block from a snapshot, the store takes its
//! records for dead, and compaction would drop them. So a start copies such a block to the quarantine, where `store repair` finds it.
//! A start revives nothing itself: consumers have passed those messages, and only an operator can accept that.
//!
//! Not every loss is recorded: an earlier release may have found it, or a limit or a purge was a mistake. So a start also keeps each
//! block that the stamps show to be put back. No repair revives its messages, but `store verify` says how to read them.

use store_format::SequenceSet;
use store_format::block_stamps::BlockStamp;
use store_format::checksum::Hasher;
use store_scan::block_scan::{BlockScan, Step};
use store_scan::files::StreamFiles;
use store_scan::lost_record::LostRecord;
use store_scan::paths::BLOCK_STAMPS;
use store_scan::quarantine::{Note, given_up};
use store_scan::runs::Runs;

use super::catalog::Catalog;
use super::damage::write_lost_record;
use super::{BlockStore, purge_note, put_back_copy};
use crate::error::Result;
use crate::file::backing::FileBacking;

impl BlockStore<FileBacking> {
    /// Keeps those blocks, and continues and reports the record that a start has found. Due before limits or maintenance remove a block.
    pub(crate) fn resume_lost_record(&mut self) -> Result<()> {
        let files = self.backing.files();
        let read = LostRecord::read(files).and_then(|record| Ok((given_up(files, record.as_ref())?, record)));
        let (lost, before) = read.unwrap_or_else(|error| {
            self.lost.record_failure = Some(error.to_string());
            self.lost.set_has_record();
            (Runs::of(0, u64::MAX), None)
        });
        if lost.is_empty() && self.catalog.blocks().len() < 2 {
            return Ok(());
        }
        let stamps = files.stamps_of_index();
        let mut record = before.clone().unwrap_or_default();
        record.check(&self.totals(), stamps.is_some());
        record.advance_to(&self.totals());
        let lost = if before.is_some() { record.sequences.clone() } else { lost };
        for (number, is_foreign) in self.put_back_suspects(&lost, &stamps.unwrap_or_default()) {
            // A block that cannot be read is neither compacted nor removed.
            let Ok(file) = self.backing.read_whole_block(number) else { continue };
            let [mut live, mut dead, mut recorded] = [(); 3].map(|()| SequenceSet::new());
            BlockScan::of(&file.plain, &Hasher::for_block(&self.config.name, number), |step| {
                let Step::Message { record: message, .. } = step else { return };
                if self.catalog.is_live(message.seq) {
                    live.insert(message.seq);
                } else if record.sequences.contains(message.seq) {
                    recorded.insert(message.seq);
                } else if is_foreign || lost.contains(message.seq) {
                    dead.insert(message.seq);
                }
            });
            record.remove(&live.ranges().collect());
            if !recorded.is_empty() {
                self.keep_put_back(number, &recorded, Note::default());
            } else if !dead.is_empty() {
                self.keep_put_back(number, &dead, Note { unrecorded: dead.ranges().collect(), ..Note::default() });
            }
        }
        let Some(before) = before.filter(|before| !before.sequences.is_empty()) else { return Ok(()) };
        if (&record.sequences, &record.doubtful) != (&before.sequences, &before.doubtful) {
            match write_lost_record(self.backing.files(), &record) {
                Err(error) if !error.is_disk_full() => return Err(error),
                Ok(()) | Err(_) => {}
            }
        }
        self.lost.set_has_record();
        let live = live_among(&self.catalog, &record.sequences);
        self.lost.add_recorded(&record, &live);
        Ok(())
    }

    /// Lets the consumers go back too if a purged message is back, see [`purge_note`]. Due before they are opened.
    pub(crate) fn follow_undone_purge(&mut self) -> Result<()> {
        let noted = purge_note::read(self.backing.files()).unwrap_or_else(|error| {
            self.record_other_damage(format!("cannot tell whether purged messages were put back: {error}"));
            Vec::new()
        });
        for purged in noted {
            if self.catalog.is_live(purged.seq)
                && self.reader().read_record(purged.seq, |record| record.timestamp <= purged.time)? == Some(true)
            {
                self.lost.is_purge_undone = true;
                return Ok(purge_note::remove_with_logs(self.backing.files())?);
            }
        }
        Ok(())
    }

    /// Returns the blocks that may have been put back, each with whether it [`is_foreign`].
    fn put_back_suspects(&self, lost: &Runs, stamps: &[BlockStamp]) -> Vec<(u64, bool)> {
        let files = self.backing.files();
        let blocks = self.catalog.blocks();
        let mut suspects = Vec::new();
        for (index, block) in blocks.iter().enumerate() {
            let stamp = stamps.binary_search_by_key(&block.number, |stamp| stamp.number).ok().map(|at| &stamps[at]);
            let Some(now) = files.block_stamp(block.number).ok().filter(|now| stamp != Some(now)) else { continue };
            let is_foreign =
                stamps.last().is_some_and(|last| now.number < last.number) && is_foreign(files, stamp, &now);
            let first = index.checked_sub(1).map_or(0, |earlier| blocks[earlier].last.seq);
            let last = blocks.get(index + 1).map_or(u64::MAX, |next| next.first.seq.max(block.last.seq));
            // Without a readable record, every block with a deleted message would be copied once the store has moved to another disk.
            let is_new =
                || self.lost.record_failure.is_none() || has_changed_after(files, now.number, &files.index_path());
            if is_foreign || (!lost.within(first, last).is_empty() && is_new()) {
                suspects.push((block.number, is_foreign));
            }
        }
        suspects
    }

    /// If the copy fails, as on a full disk, the stream opens all the same. The block counts as damaged then, so that it stays as it is
    /// until maintenance has copied it.
    fn keep_put_back(&mut self, number: u64, messages: &SequenceSet, note: Note) {
        self.lost.put_back.insert_all(messages);
        if put_back_copy::keep(self.backing.files(), number, &note).is_err() {
            self.catalog.set_damaged(number, true);
            self.lost.uncopied_mut().insert(number, note);
        }
    }
}

/// Returns those of `seqs` that have a message. Its cost does not depend on the length of their runs.
fn live_among(catalog: &Catalog, seqs: &Runs) -> Runs {
    let mut live = Vec::new();
    for (first, last) in seqs.iter() {
        let Some(start) = catalog.block_index(first) else { break };
        for block in catalog.blocks().iter().skip(start) {
            let within = Runs::of(first.max(block.first.seq), last.min(block.last.seq));
            live.extend(within.without(&block.deleted).iter());
            if block.last.seq >= last {
                break;
            }
        }
    }
    live.into()
}

/// Whether a block that was full when the stamps were written has changed as no server changes one.
fn is_foreign(files: StreamFiles<'_>, stamp: Option<&BlockStamp>, now: &BlockStamp) -> bool {
    match stamp {
        // A server that decompresses a block writes a new file.
        Some(stamp) => now.len > stamp.len && (now.inode == stamp.inode || now.modified <= stamp.modified),
        // A crash can leave a block that was about to be removed, but that one is older.
        None => files.own_place().is_some_and(|own| has_changed_after(files, now.number, &own.join(BLOCK_STAMPS))),
    }
}

fn has_changed_after(files: StreamFiles<'_>, number: u64, other: &std::path::Path) -> bool {
    let times = files.disk.metadata(&files.block_path(number)).ok().zip(files.disk.metadata(other).ok());
    times.is_some_and(|(block, other)| block.changed > other.changed)
}
