//! Keeps atomic batches whole across a crash: a start removes what is left of one that was not completely written.
//!
//! A batch has consecutive sequences, and one sync makes it durable. It is *torn* if a crash has taken one of its records before
//! that. No client has seen it then. But a batch that was acknowledged may lack messages too, which were deleted or damaged since,
//! and its other messages must stay. So a missing record counts as torn only if the files show that it was never written, and
//! neither the written state nor the high-water mark has it as durable.
//!
//! The store does this before it applies limits, or the rest of a torn batch would push acknowledged messages out. The
//! mark is written after each batch, and a block is synced before a batch continues in the next one. The price is that
//! a hole before a later write is reported as a loss, with the rest of its batch, although none of that was
//! acknowledged.
//!
//! Source: ADR-50, batch publishing.

use store_format::SequenceSet;
use store_scan::consumer::Durability;

use super::{Backing, BlockStore};
use crate::error::Result;
use crate::message::header_value;
use crate::state::Removal;

const ID_HEADER: &str = "Nats-Batch-Id";
const SEQUENCE_HEADER: &str = "Nats-Batch-Sequence";
const COMMIT_HEADER: &str = "Nats-Batch-Commit";

/// A message of a batch.
struct Part {
    /// The ID of the batch, and the sequence of its first message. Publishers may use an ID again.
    batch: (Vec<u8>, u64),
    is_last: bool,
}

impl<B: Backing> BlockStore<B> {
    /// Prepares for a message that is about to be appended as `seq`. `is_in_new_block`: a block was begun for it.
    ///
    /// The block before is synced, because nothing would show that a power failure has taken its last records and kept the next block.
    /// The high-water mark follows each batch, so that later damage to it is not taken for a tear.
    pub(super) fn prepare_batch_append(&mut self, headers: &[u8], seq: u64, is_in_new_block: bool) -> Result<()> {
        let is_synced = !B::IS_VOLATILE && self.config.durability == Durability::Synced;
        if !is_synced || header_value(headers, ID_HEADER).is_none() {
            return Ok(());
        }
        self.high_water.follow_up_to(seq);
        if is_in_new_block
            && let Some(request) = self.backing.take_unsynced()
            && let Err(error) = request.run().result
        {
            self.ledger.poison(error.to_string());
            return Err(error.into());
        }
        Ok(())
    }
}

/// The search for torn batches at a start.
pub(crate) struct TornBatches<'a, B: Backing> {
    pub(crate) store: &'a mut BlockStore<B>,
    /// Everything up to this is known to have been synced.
    pub(crate) durable_seq: u64,
    /// Whether damaged bytes have a sector that was never written.
    pub(crate) has_hole: bool,
}

impl<B: Backing> TornBatches<'_, B> {
    /// Removes the torn batches of a store that has just been opened. This precedes the limits, under which their messages would push
    /// out acknowledged ones.
    pub(crate) fn remove(&mut self) -> Result<()> {
        let mut removed = SequenceSet::new();
        let mut reported = SequenceSet::new();
        for (first, last) in self.torn_sequences().ranges() {
            let before = first.saturating_sub(1);
            let head = self.part_at(before)?.filter(|part| !part.is_last && self.has_next_block(before));
            let rest = self.part_at(last + 1)?.filter(|part| part.batch.1 <= last);
            for (part, seq) in [(head, before), (rest, last + 1)] {
                let Some(part) = part else { continue };
                for member in self.members(&part, seq)? {
                    removed.insert(member);
                    // If the hole is reported, it may be damage after all.
                    if self.store.lost.seqs.contains(first) {
                        reported.insert(member);
                    }
                }
            }
        }
        if removed.is_empty() {
            return Ok(());
        }
        // In ascending order, so that the start after another crash finds the message beside the tear.
        for seq in removed.iter() {
            self.store.remove(seq, Removal::Tombstone)?;
        }
        self.store.record_lost(&reported);
        match self.store.sync_now() {
            Err(error) if !error.is_disk_full() => Err(error),
            Ok(_) | Err(_) => Ok(()),
        }
    }

    /// Returns the sequences whose records a crash may have kept from being written, and the one after the last.
    fn torn_sequences(&self) -> SequenceSet {
        let lost = &self.store.lost.seqs;
        let last = self.store.catalog.last().seq;
        // The sequences of a torn end stay used, so their tombstones are pending.
        let reserved = || self.store.pending.tombstones.iter().map(|(seq, _)| *seq);
        // Without syncs, a power failure can also take an end that the high-water mark has, which is reported as lost.
        let is_end_lost = self.store.config.durability == Durability::Written && reserved().any(|seq| seq == last);
        let mut torn = SequenceSet::new();
        for seq in reserved().filter(|seq| !lost.contains(*seq)) {
            torn.insert(seq);
        }
        for (first, end) in lost.ranges().filter(|(_, end)| self.has_hole || (is_end_lost && *end == last)) {
            torn.insert_range(first, end);
        }
        torn.remove_below(self.durable_seq.saturating_add(1));
        torn.insert(last + 1);
        torn
    }

    /// Whether the record after this message would be in a block that exists. One that was removed had only deleted messages.
    fn has_next_block(&self, seq: u64) -> bool {
        let blocks = self.store.catalog.blocks();
        let Some(index) = self.store.catalog.live_index(seq) else { return false };
        let Some((block, next)) = blocks.get(index).zip(blocks.get(index + 1)) else { return true };
        block.is_damaged || block.last.seq > seq || next.number == block.number + 1
    }

    /// Returns the messages of the batch to which `part`, at the sequence `known`, belongs.
    fn members(&mut self, part: &Part, known: u64) -> Result<Vec<u64>> {
        let mut members = Vec::new();
        let mut next = part.batch.1;
        while let Some(seq) = self.store.catalog.next_live_seq(next) {
            if self.part_at(seq)?.is_some_and(|other| other.batch == part.batch) {
                members.push(seq);
            } else if seq > known {
                break;
            }
            next = seq + 1;
        }
        Ok(members)
    }

    fn part_at(&mut self, seq: u64) -> Result<Option<Part>> {
        let message = if self.store.catalog.is_live(seq) { self.store.reader().load_seq(seq)? } else { None };
        let Some(message) = message else { return Ok(None) };
        let header = |name| header_value(&message.headers, name);
        let place = header(SEQUENCE_HEADER).and_then(|text| str::from_utf8(text).ok()?.parse::<u64>().ok());
        let first = place.and_then(|place| seq.checked_sub(place.checked_sub(1)?));
        let batch = header(ID_HEADER).filter(|id| !id.is_empty()).map(<[u8]>::to_vec).zip(first);
        Ok(batch.map(|batch| Part { batch, is_last: header(COMMIT_HEADER).is_some() }))
    }
}
