//! Saves the blocks that an operator has put back.
//!
//! A written state lists a lost message as deleted. If an operator then restores its block from a snapshot, the store takes its
//! records for dead, and compaction would drop them. So a start copies such a block to the quarantine, where `store repair` finds it.
//! A start revives nothing itself: consumers have passed those messages, and only an operator can accept that.

use store_format::SequenceSet;
use store_format::checksum::Hasher;
use store_scan::block_scan::{BlockScan, Step};
use store_scan::lost_record::LostRecord;

use super::BlockStore;
use super::damage::{totals, write_lost_record};
use crate::error::Result;
use crate::file::backing::FileBacking;
use crate::file::quarantine::keep_put_back;

/// Continues the record that a start has found. Due before limits or maintenance remove a block.
pub(crate) fn resume_lost_record(store: &mut BlockStore<FileBacking>) -> Result<()> {
    let files = store.backing.files();
    let Some(before) = LostRecord::read(files).filter(|record| !record.sequences.is_empty()) else { return Ok(()) };
    let stamps = files.stamps_of_index();
    let mut record = before.clone();
    record.check(&totals(store), stamps.is_some());
    record.advance_to(&totals(store));
    let blocks = store.catalog.blocks();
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
        let Ok(file) = store.backing.read_whole_block(number) else { continue };
        let [mut live, mut dead] = [SequenceSet::new(), SequenceSet::new()];
        BlockScan::of(&file.plain, &Hasher::for_block(&store.config.name, number), |step| {
            if let Step::Message { record: message, .. } = step
                && record.sequences.contains(message.seq)
            {
                let set = if store.catalog.is_live(message.seq) { &mut live } else { &mut dead };
                set.insert(message.seq);
            }
        });
        record.remove(&live.ranges().collect());
        if !dead.is_empty() {
            keep_put_back(&store.backing, number)?;
            store.lost.put_back.insert_all(&dead);
        }
    }
    if (&record.sequences, &record.doubtful) != (&before.sequences, &before.doubtful) {
        match write_lost_record(store.backing.files(), &record) {
            Err(error) if !error.is_disk_full() => return Err(error),
            Ok(()) | Err(_) => {}
        }
    }
    store.lost.set_has_record();
    Ok(())
}
