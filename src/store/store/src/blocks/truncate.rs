//! Going back: cutting off the newest messages, starting over, and taking over deletions of another replica.

use store_format::SequenceSet;
use store_format::checksum::Hasher;
use store_format::record::{Record, RecordKind};
use store_format::stream_state::EncodedState;
use store_scan::block_scan::Edge;

use super::enforcement::Enforcer;
use super::limit_tombstones::{LimitTombstones, RemovedBy};
use super::{Backing, Block, BlockStore, Content};
use crate::error::{Error, Result};
use crate::ledger::Position;
use crate::state::Purged;

impl<B: Backing> BlockStore<B> {
    /// Removes everything above a sequence, which becomes the last one: sequences above it are given out again. Durable
    /// on return. A crash in between leaves messages above it, so the caller repeats it.
    ///
    /// # Errors
    /// The disk fails or is full, or the store is poisoned. [`Error::OutOfOrder`] while a log is applied to it.
    pub fn truncate(&mut self, seq: u64) -> Result<Position> {
        self.ledger.check_healthy()?;
        if seq >= self.catalog.last().seq {
            return Ok(self.ledger.assigned());
        }
        if self.is_applying() {
            // Between two snapshots, blocks only grow.
            return Err(Error::OutOfOrder { got: seq + 1, last: self.catalog.last().seq });
        }
        Enforcer::of(self).check_current()?;
        // Numbers of blocks are given out again, too. A rewrite that is under way would replace a new block with an old one.
        self.maintenance.rewriting = None;
        self.message_holds.end();
        if !B::IS_VOLATILE {
            self.write_all_limit_tombstones()?;
            self.backing.remove_state()?;
        }
        // The side files and the high-water mark speak of the sequences that are about to go. After a crash, a start would take them
        // as proof of a lost end, and skip those sequences.
        self.forget_side_files()?;
        self.high_water.pause(&mut self.backing)?;
        if seq < self.catalog.first().seq {
            self.purge_all(Edge { seq, time: self.catalog.last().time })?;
            self.high_water.restart();
            return self.change();
        }
        let Some(border) = self.catalog.block_index(seq) else { return Ok(self.ledger.assigned()) };
        // Tombstones in the part that is cut off may delete messages that stay. Without them, those would be back at the next start.
        let mut carried = Vec::new();
        let last_seq = self.catalog.last().seq;
        for index in border..self.catalog.blocks().len() {
            self.ensure_loaded(index)?;
            carried.extend(self.needed_tombstones(index).into_iter().filter(|(dead, _)| *dead < seq));
            let live = self.catalog.blocks().get(index).map(live_seqs).unwrap_or_default();
            for above in live.into_iter().filter(|live| *live > seq) {
                self.take_out(index, above)?;
            }
        }
        self.ensure_loaded(border)?;
        self.cut_block(border, seq, &carried)?;
        while self.catalog.blocks().len() > border + 1 {
            if let Some(above) = self.catalog.remove_block(self.catalog.last_index()) {
                self.backing.remove_block(above.number)?;
            }
        }
        self.pending.unsealed.clear();
        // These sequences are assigned again. A later tombstone for an expired message would delete the new one.
        self.pending.expired.remove_range(seq + 1, last_seq);
        self.ledger.revoke_from(seq + 1);
        self.high_water.restart();
        if !B::IS_VOLATILE {
            self.sync_now()?;
        }
        self.change()
    }

    /// Writes durable tombstones for all records before the first message.
    ///
    /// A limit removes messages without tombstones, because it would remove them again at the next start. After a truncation it
    /// would not, as there is room again. `removed_by_limits` is not enough: those from before a restart are known only to the
    /// written state, which the truncation discards.
    fn write_all_limit_tombstones(&mut self) -> Result<()> {
        // A sync applies the limits to the messages that it makes durable, which can remove more.
        self.sync_now()?;
        let first = self.catalog.first().seq;
        let blocks = self.catalog.blocks().partition_point(|block| block.last.seq < first) + 1;
        for index in 0..blocks.min(self.catalog.blocks().len()) {
            self.ensure_loaded(index)?;
            let content = self.catalog.blocks().get(index).and_then(|block| block.content.as_ref());
            for slot in content.into_iter().flat_map(Content::slots).filter(|slot| slot.seq < first) {
                self.pending.removed_by_limits.insert(slot.seq);
            }
        }
        LimitTombstones::of(self).write()?;
        self.sync_now().map(|_| ())
    }

    /// Makes a block end with a sequence and turns to it.
    fn cut_block(&mut self, index: usize, seq: u64, carried: &[(u64, clock::Timestamp)]) -> Result<()> {
        debug_assert!(!self.is_applying(), "between two snapshots, blocks only grow");
        let before = self.catalog.edge_before(index);
        let Some(block) = self.catalog.blocks().get(index) else { return Ok(()) };
        let Some(content) = &block.content else { return Ok(()) };
        let hasher = Hasher::for_block(&self.config.name, block.number);
        let mut kept = if B::IS_VOLATILE { Content::in_memory(0) } else { Content::default() };
        let mut last = Edge { seq, time: before.time };
        for slot in content.slots().filter(|slot| slot.seq <= seq && block.is_live(slot.seq)) {
            if let Some(record) = content.record(slot).filter(|record| record.kind == RecordKind::Message) {
                last.time = record.timestamp;
                kept.push(&record, &hasher);
            }
        }
        let mut tombstones = SequenceSet::new();
        for (dead, time) in carried {
            tombstones.insert(*dead);
            kept.push(&Record::tombstone(*dead, *time), &hasher);
        }
        if !block.is_live(seq) {
            tombstones.insert(seq);
            kept.push(&Record::tombstone(seq, last.time), &hasher);
        }
        let number = block.number;
        super::remove_map(&mut self.backing, number);
        self.backing.replace_block(number, kept.bytes())?;
        self.backing.turn_to(number, kept.bytes().len())?;
        self.catalog.adopt_truncated(index, kept, tombstones, last);
        // Sequences behind it are given out again.
        self.side.aging = Edge::default();
        Ok(())
    }

    /// Removes everything and starts over with sequence 1, as a replica does that takes over another one's state.
    ///
    /// # Errors
    /// The disk fails or is full, or the store is poisoned.
    pub fn reset(&mut self) -> Result<Position> {
        self.ledger.check_healthy()?;
        self.high_water.pause(&mut self.backing)?;
        self.forget_side_files()?;
        self.purge_all(Edge::default())?;
        self.side.aging = Edge::default();
        self.high_water.restart();
        self.change()
    }

    /// Removes what another replica says is deleted, as far as it is here.
    ///
    /// # Errors
    /// The disk fails or is full, or the store is poisoned. Part of the messages may be gone.
    pub fn sync_deleted(&mut self, deleted: &SequenceSet) -> Result<Purged> {
        self.ledger.check_healthy()?;
        Enforcer::of(self).check_current()?;
        let before = self.catalog.msgs();
        for (first, last) in deleted.ranges() {
            let mut next = first;
            while let Some(seq) = self.catalog.next_live_seq(next).filter(|seq| *seq <= last) {
                if let Some(index) = self.reader().live_block(seq)? {
                    self.remove_with_tombstone(RemovedBy::Other, index, seq)?;
                }
                next = seq + 1;
            }
        }
        let position = self.change()?;
        Ok(Purged { msgs: before - self.catalog.msgs(), position })
    }

    /// The sequences between the first and the last that hold no message, those in flight aside.
    pub fn deleted(&self) -> SequenceSet {
        let mut deleted = SequenceSet::new();
        let mut next = self.catalog.first().seq;
        for block in self.catalog.blocks().iter().filter(|block| !block.is_empty()) {
            if block.first.seq > next {
                deleted.insert_range(next, block.first.seq - 1);
            }
            deleted.insert_all(&block.deleted);
            next = block.last.seq + 1;
        }
        if self.catalog.msgs() > 0 && next <= self.catalog.last().seq {
            deleted.insert_range(next, self.catalog.last().seq);
        }
        deleted
    }

    /// The state as replicas send it to one another. `failed` is how many messages were refused after they got a
    /// sequence.
    pub fn encoded_state(&self, failed: u64) -> Vec<u8> {
        let state = self.state();
        let msgs = state.msgs;
        let bytes = state.bytes;
        let first_seq = state.first_seq;
        let last_seq = state.last_seq;
        EncodedState { msgs, bytes, first_seq, last_seq, failed, deleted: self.deleted() }.encode()
    }
}

/// The live sequences of a block whose content is in memory, ascending.
fn live_seqs(block: &Block) -> Vec<u64> {
    let slots = block.content.iter().flat_map(|content| content.slots());
    slots.map(|slot| slot.seq).filter(|seq| block.is_live(*seq)).collect()
}
