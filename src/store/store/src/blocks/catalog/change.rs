//! The changes of a [`Catalog`]. Each leaves blocks, totals and subjects in agreement.

use std::collections::VecDeque;

use clock::Timestamp;
use store_format::SequenceSet;
use store_format::checksum::Hasher;
use store_format::record::{Record, RecordKind};
use store_scan::block_scan::Edge;

use super::Catalog;
use crate::blocks::block::SpentTombstones;
use crate::blocks::{Block, Content, Parsed, side_counts};
use crate::config::StoreConfig;
use crate::message::StoredMessage;
use crate::per_subject::SubjectShare;

/// What is known of a new message.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Pushed {
    pub(crate) has_ttl: bool,
    /// The message before it on its subject; 0 if there is none, or it is not known.
    pub(crate) previous_seq: u64,
}

impl Catalog {
    /// Adds an empty last block.
    pub(crate) fn add_block(&mut self, number: u64, config: &StoreConfig, is_volatile: bool) {
        debug_assert!(self.blocks.back().is_some_and(|block| block.number < number), "block numbers ascend");
        let content = if is_volatile { Content::in_memory(config.block_len) } else { Content::default() };
        if let Some(full) = self.blocks.back_mut() {
            full.used_at = self.cache.uses;
            full.content.iter_mut().filter(|_| is_volatile).for_each(Content::shrink);
        }
        if is_volatile {
            self.count_overhead();
        }
        self.blocks.push_back(Block::with_content(number, self.last, content));
    }

    /// Adds a message to the last block and to the totals.
    pub(crate) fn push_message(&mut self, stream: &str, record: &Record<'_>) -> Pushed {
        assert_eq!(record.seq, self.last.seq + 1, "sequences have no gaps but those of skip records");
        self.turn_hasher(stream);
        let Some(block) = self.blocks.back_mut() else { return Pushed::default() };
        debug_assert!(block.appended().is_some() && !block.is_damaged, "the last block was prepared");
        let edge = Edge { seq: record.seq, time: record.timestamp };
        if block.is_empty() {
            block.first = edge;
            block.deleted = store_format::SequenceSet::new();
        } else if block.last.seq + 1 < record.seq {
            block.deleted.insert_range(block.last.seq + 1, record.seq - 1);
        }
        let len = record.encoded_len();
        block.last = edge;
        block.bytes += len as u64;
        block.raw_len = block.raw_len.map(|raw_len| raw_len + len);
        if let Some(content) = block.appended_mut() {
            content.push(record, &self.tail_hasher.1);
        }
        let (ttls, schedules) = side_counts(record);
        block.ttls += ttls;
        block.schedules += schedules;
        let previous_seq = self.subjects.add(record.subject, block.number, record.seq);
        self.last = edge;
        self.msgs += 1;
        self.bytes += len as u64;
        self.with_headers += u64::from(!record.headers.is_empty());
        Pushed { has_ttl: ttls > 0, previous_seq }
    }

    /// Adds a record without a message to the last block, which has room for it.
    pub(crate) fn push_placeholder(&mut self, stream: &str, record: &Record<'_>) {
        debug_assert!(record.kind != RecordKind::Message);
        self.turn_hasher(stream);
        let Some(block) = self.blocks.back_mut() else { return };
        debug_assert!(block.appended().is_some() && !block.is_damaged, "the last block was prepared");
        if let Some(content) = block.appended_mut() {
            content.push(record, &self.tail_hasher.1);
        }
        block.raw_len = block.raw_len.map(|len| len + record.encoded_len());
        if record.kind == RecordKind::Tombstone
            && let Some(tombstones) = &mut block.tombstones
        {
            tombstones.insert(record.seq);
        }
    }

    /// Makes the hasher that of the last block.
    fn turn_hasher(&mut self, stream: &str) {
        let number = self.blocks.back().map_or(0, |block| block.number);
        if self.tail_hasher.0 != number {
            self.tail_hasher = (number, Hasher::for_block(stream, number));
        }
    }

    /// Uses up the sequences up to `last`, without messages.
    pub(crate) fn skip_to(&mut self, last: Edge) {
        debug_assert!(last.seq > self.last.seq);
        if let Some(block) = self.blocks.back_mut() {
            block.keep_last(last);
        }
        self.last = last;
    }

    /// Removes a live message that is in memory, see [`Block::remove`]. Returns its time and the length of its record.
    pub(super) fn take_loaded_out(&mut self, index: usize, seq: u64, next: Option<Edge>) -> Option<(Timestamp, u64)> {
        let block = self.blocks.get_mut(index).filter(|block| block.is_live(seq))?;
        let content = block.piece(seq)?.content;
        let slot = content.slot(seq)?;
        let record = content.record(slot)?;
        let time = record.timestamp;
        self.with_headers = self.with_headers.saturating_sub(u64::from(!record.headers.is_empty()));
        self.cache.subject.clear();
        self.cache.subject.extend_from_slice(record.subject);
        block.remove(seq, slot.len(), next);
        self.strike(index, seq, slot.len());
        Some((time, slot.len()))
    }

    /// Subtracts a message that has left its block from the totals and the counts. Its subject is the one in the cache.
    fn strike(&mut self, index: usize, seq: u64, len: u64) {
        if let Some(block) = self.blocks.get_mut(index) {
            self.cache.counts.strike(block.number, seq, &self.cache.subject);
            if let Some(counts) = &mut block.counted {
                counts.strike(&self.cache.subject);
            }
        }
        self.subjects.subtract(&self.cache.subject, seq);
        self.msgs -= 1;
        self.bytes -= len;
    }

    /// Replaces the record of a removed message in memory.
    pub(crate) fn overwrite(&mut self, index: usize, seq: u64, erased: &[u8]) {
        let Some(block) = self.blocks.get_mut(index) else { return };
        debug_assert!(!block.is_live(seq), "a message is removed before it is erased");
        if let Some(content) = &mut block.content
            && let Some(slot) = content.slot(seq)
        {
            content.overwrite(slot, erased);
        }
    }

    /// Removes a block without changing the totals: it is empty, or [`Catalog::clear`] follows.
    pub(crate) fn remove_block(&mut self, index: usize) -> Option<Block> {
        debug_assert!(self.blocks.len() > 1, "a store always has a block");
        self.blocks.remove(index)
    }

    /// Replaces all blocks by one without messages. [`Catalog::clear`] must follow.
    pub(crate) fn replace_blocks(&mut self, block: Block) {
        debug_assert!(block.is_empty());
        self.blocks = VecDeque::from([block]);
    }

    /// Sets the sequence after which the next block starts. The blocks before that one must then be removed.
    pub(crate) fn restart_after(&mut self, last: Edge) {
        self.last = last;
    }

    /// Forgets all messages, after their blocks were removed.
    pub(crate) fn clear(&mut self, last: Edge) {
        debug_assert!(self.blocks.iter().all(Block::is_empty));
        self.last = last;
        self.msgs = 0;
        self.bytes = 0;
        self.with_headers = 0;
        self.subjects.clear();
        self.cache.forget_sequences();
    }

    /// Cuts the last block to the bytes that were written. `is_cut`: its file ends there too, so records may follow.
    pub(crate) fn cut_tail(&mut self, written: usize, is_cut: bool) {
        let Some(block) = self.blocks.back_mut() else { return };
        let offset = block.appended().map_or(0, |(offset, _)| offset);
        if let Some(content) = block.appended_mut() {
            content.cut(written - offset);
        }
        block.raw_len = Some(written);
        block.is_damaged |= !is_cut;
    }

    /// Makes a sequence of the last block, or the one before it, the last one again. Nothing above it is in any file.
    pub(crate) fn go_back_to(&mut self, index: usize, seq: u64) {
        debug_assert!(seq <= self.last.seq);
        let before = self.edge_before(index);
        let Some(block) = self.blocks.get_mut(index) else { return };
        let before = block.end.as_ref().map_or(before, |end| end.after);
        let record = block.appended().and_then(|(_, content)| content.record(content.slots().next_back()?));
        let last = Edge { seq, time: record.map_or(before.time, |record| record.timestamp) };
        block.go_back_to(last);
        self.last = last;
        self.cache.forget_sequences();
    }

    /// Makes the store end with `last`, in a block that now consists of `kept`. No message after it may be live.
    pub(crate) fn adopt_truncated(&mut self, index: usize, kept: Content, tombstones: SequenceSet, last: Edge) {
        debug_assert!(last.seq < self.last.seq);
        let Some(block) = self.blocks.get_mut(index) else { return };
        block.go_back_to(last);
        block.raw_len = Some(kept.bytes().len());
        block.tombstones = Some(tombstones);
        block.content = Some(kept);
        block.is_damaged = false;
        self.last = last;
        self.cache.forget_sequences();
    }

    /// Records that a block was rewritten with these bytes. Messages that were removed since the bytes were made stay
    /// removed.
    pub(crate) fn adopt_compacted(&mut self, stream: &str, index: usize, bytes: Vec<u8>, is_volatile: bool) {
        let before = self.edge_before(index);
        let is_last_block = index + 1 == self.blocks.len();
        let Some(block) = self.blocks.get_mut(index) else { return };
        let parsed = Parsed::from_bytes(bytes, &Hasher::for_block(stream, block.number));
        let mut rebuilt = Block::from_parsed(block.number, parsed, before, |seq| block.is_live(seq));
        if is_volatile {
            // Transfers and erasures rely on blocks in memory having no checksums.
            rebuilt.content = rebuilt.content.map(|content| Content::unsummed(content.bytes()));
        }
        if is_last_block || block.last.seq == self.last.seq {
            rebuilt.keep_last(block.last);
        }
        debug_assert_eq!((block.msgs(), block.bytes), (rebuilt.msgs(), rebuilt.bytes));
        rebuilt.used_at = block.used_at;
        *block = rebuilt;
    }

    /// Records whether a block must be copied to the quarantine before it may change.
    pub(crate) fn set_damaged(&mut self, number: u64, is_damaged: bool) {
        if let Some(block) = self.index_of(number).and_then(|index| self.blocks.get_mut(index)) {
            block.is_damaged = is_damaged;
        }
    }

    /// Replaces a block by one that has these messages again, which another replica has supplied in ascending order.
    pub(crate) fn adopt_repaired(&mut self, index: usize, parsed: Parsed, messages: &[&StoredMessage]) {
        let before = self.edge_before(index);
        let Some(block) = self.blocks.get_mut(index) else { return };
        let number = block.number;
        let is_live = |seq| block.is_live(seq) || messages.binary_search_by_key(&seq, |message| message.seq).is_ok();
        let mut rebuilt = Block::from_parsed(number, parsed, before, is_live);
        rebuilt.keep_last(block.last);
        self.msgs = (self.msgs + rebuilt.msgs()).saturating_sub(block.msgs());
        self.bytes = (self.bytes + rebuilt.bytes).saturating_sub(block.bytes);
        *block = rebuilt;
        for message in messages {
            let share = self.subjects.get(&message.subject).unwrap_or(SubjectShare::new(0, number, number));
            let first_block = share.first_block().min(number);
            let last_block = share.last_block().max(number);
            self.subjects.set(&message.subject, SubjectShare::new(share.total + 1, first_block, last_block));
        }
        for block in self.blocks.iter_mut() {
            block.are_lasts_known = false;
            block.spent = SpentTombstones::default();
        }
        self.cache.forget_sequences();
    }

    /// Records that no subject is above its limit.
    pub(crate) fn record_trimmed(&mut self) {
        self.subjects.forget_highest_loaded();
    }

    pub(crate) fn set_raw_len(&mut self, index: usize, len: usize) {
        if let Some(block) = self.blocks.get_mut(index) {
            block.raw_len = Some(len);
        }
    }

    pub(crate) fn set_spent(&mut self, index: usize, spent: SpentTombstones) {
        if let Some(block) = self.blocks.get_mut(index) {
            block.spent = spent;
        }
    }
}
