//! [`Repair`]: messages that damage has taken from a replica, until other replicas supply them or lack them too.
//!
//! Such a message is off the books, so entries can still be applied. Reads fail meanwhile, because they would skip it.

use store_format::SequenceSet;
use store_format::checksum::Hasher;
use store_format::record::{Record, RecordKind};
use store_format::scan::{BlockPart, Scanner};

use super::{Backing, Block, BlockStore, Edge, Parsed};
use crate::error::{Error, Result};
use crate::expiry::message_ttl;
use crate::message::StoredMessage;
use crate::per_subject::SubjectShare;

/// What a store to which a log is applied has found damaged.
#[derive(Debug, Default)]
pub(super) struct Repair {
    /// Messages that exist in the stream, and whose records are damaged here.
    pub(super) missing: SequenceSet,
    /// Whether some block may have damaged bytes.
    pub(super) has_damaged_blocks: bool,
    /// Whether reads succeed although messages are missing.
    allows_gaps: bool,
}

impl<B: Backing> BlockStore<B> {
    /// The messages whose records are damaged, in a store to which a log is applied; `None` if there are none.
    #[inline]
    pub fn missing(&self) -> Option<&SequenceSet> {
        self.snapshots.as_ref().map(|snapshots| &snapshots.repair.missing).filter(|missing| !missing.is_empty())
    }

    /// Whether [`BlockStore::mend_blocks`] has work.
    pub fn has_damaged_blocks(&self) -> bool {
        self.snapshots.as_ref().is_some_and(|snapshots| snapshots.repair.has_damaged_blocks)
    }

    /// Lets reads succeed although messages are missing, or makes them fail again.
    pub fn set_allows_gaps(&mut self, allows_gaps: bool) {
        self.snapshots.iter_mut().for_each(|snapshots| snapshots.repair.allows_gaps = allows_gaps);
    }

    /// Checks that a read has not skipped a missing message.
    #[inline]
    pub(crate) fn check_complete(&self) -> Result<()> {
        let Some(snapshots) = self.snapshots.as_ref().filter(|snapshots| !snapshots.repair.allows_gaps) else {
            return Ok(());
        };
        snapshots.repair.missing.first().map_or(Ok(()), |seq| Err(Error::Missing { seq }))
    }

    /// Reads one block from its file, as the scrub does. Returns its length.
    ///
    /// # Errors
    /// The disk fails, or the store is poisoned.
    pub fn scrub_number(&mut self, number: u64) -> Result<u64> {
        self.flush()?;
        let Ok(index) = self.blocks.binary_search_by_key(&number, |block| block.number) else { return Ok(0) };
        let mut step = super::ScrubStep::default();
        self.scrub_block(index, &mut step).map(|()| step.bytes)
    }

    /// Returns the number of the last block before `number`.
    pub fn block_before(&self, number: u64) -> Option<u64> {
        let index = self.blocks.partition_point(|block| block.number < number);
        self.blocks.get(index.checked_sub(1)?).map(|block| block.number)
    }

    /// Whether a snapshot has to follow the damage first: the block in which the last one ends is never rewritten.
    pub fn is_mending_after_snapshot(&self) -> bool {
        self.needs_mending_from(self.changeable_blocks())
    }

    /// Whether a block from this place on is damaged, or accounts for a missing message.
    pub(super) fn needs_mending_from(&self, index: usize) -> bool {
        self.missing().and_then(SequenceSet::last).is_some_and(|last| last > self.edge_before(index).seq)
            || self.blocks.iter().skip(index).any(|block| block.is_damaged)
    }

    /// Notes that the log has removed these messages, so those that are missing need not be fetched.
    pub(super) fn note_removed_if_missing(&mut self, first: u64, last: u64) {
        if let Some(snapshots) = self.snapshots.as_mut().filter(|snapshots| !snapshots.repair.missing.is_empty()) {
            snapshots.repair.missing.remove_range(first, last);
        }
    }

    /// Stops waiting for missing messages: the log has removed them, or they are lost on every replica.
    pub fn forget_missing(&mut self, seqs: &SequenceSet, is_lost: bool) {
        let Some(snapshots) = &mut self.snapshots else { return };
        let forgotten: Vec<u64> = snapshots.repair.missing.iter().filter(|seq| seqs.contains(*seq)).collect();
        for seq in forgotten {
            snapshots.repair.missing.remove(seq);
            self.side.remove(seq);
            if is_lost {
                self.lost.seqs.insert(seq);
            }
        }
    }

    /// Puts missing messages back, given in ascending order, and rewrites damaged blocks without the damage. Their files are copied
    /// to the quarantine first. It is durable on return, and the next snapshot lists the messages again.
    ///
    /// # Errors
    /// The disk fails or is full, or the store is poisoned.
    pub fn mend_blocks(&mut self, messages: &[StoredMessage]) -> Result<()> {
        self.flush()?;
        let mut rest = messages;
        for index in 0..self.changeable_blocks() {
            let Some(block) = self.blocks.get(index) else { break };
            let (within, after) = rest.split_at(rest.partition_point(|message| message.seq <= block.last.seq));
            let is_missing = |message: &&StoredMessage| self.missing().is_some_and(|it| it.contains(message.seq));
            let within: Vec<&StoredMessage> = within.iter().filter(is_missing).collect();
            if block.is_damaged || !within.is_empty() {
                self.mend_block(index, &within)?;
            }
            rest = after;
        }
        let has_damaged_blocks = self.blocks.iter().any(|block| block.is_damaged);
        self.snapshots.iter_mut().for_each(|snapshots| snapshots.repair.has_damaged_blocks = has_damaged_blocks);
        // The limits have not counted them meanwhile.
        self.enforce_limits()?;
        self.change().map(|_| ())
    }

    fn mend_block(&mut self, index: usize, messages: &[&StoredMessage]) -> Result<()> {
        self.ensure_loaded(index)?;
        let Some((block, content)) = self.blocks.get(index).and_then(|it| Some((it, it.content.as_ref()?))) else {
            return Ok(());
        };
        let (number, hasher) = (block.number, Hasher::for_block(&self.config.name, block.number));
        let bytes = merged(content.bytes(), messages, &hasher);
        if block.is_damaged {
            self.backing.quarantine(number, &self.damage_note(number))?;
        }
        if self.config.is_compressed {
            self.backing.seal_block(number, &bytes)?;
        } else {
            self.backing.replace_block(number, &bytes)?;
        }
        // Its key may have been lost.
        self.maintenance.reform_from = Some(0);
        self.snapshots.iter_mut().for_each(|snapshots| snapshots.postpone_rewriting(number));
        let before = self.edge_before(index);
        let Some(block) = self.blocks.get_mut(index) else { return Ok(()) };
        let is_live = |seq| block.is_live(seq) || messages.binary_search_by_key(&seq, |message| message.seq).is_ok();
        let mut rebuilt = Block::from_parsed(number, Parsed::from_bytes(bytes, &hasher), before, is_live);
        rebuilt.keep_last(block.last);
        self.msgs = (self.msgs + rebuilt.msgs()).saturating_sub(block.msgs());
        self.bytes = (self.bytes + rebuilt.bytes).saturating_sub(block.bytes);
        *block = rebuilt;
        messages.iter().for_each(|message| self.note_restored(number, message));
        self.blocks.iter_mut().for_each(|block| block.are_lasts_known = false);
        self.cache.forget_sequences();
        Ok(())
    }

    fn note_restored(&mut self, number: u64, message: &StoredMessage) {
        self.snapshots.iter_mut().for_each(|snapshots| _ = snapshots.repair.missing.remove(message.seq));
        let share = self.subjects.get(&message.subject).unwrap_or(SubjectShare::new(0, number, number));
        let (first_block, last_block) = (share.first_block().min(number), share.last_block().max(number));
        self.subjects.set(&message.subject, SubjectShare::new(share.total + 1, first_block, last_block));
        if let Some(ttl) = message_ttl(&message.headers).filter(|_| self.config.allows_ttl) {
            self.side.expiries.remove(message.seq);
            self.side.expiries.insert(message.seq, message.timestamp + ttl);
        }
        if message.seq < self.side.aging.seq {
            self.side.aging = Edge { seq: message.seq, time: message.timestamp.min(self.side.aging.time) };
        }
    }
}

/// The valid records of a block, with these messages in their places.
fn merged(bytes: &[u8], messages: &[&StoredMessage], hasher: &Hasher) -> Vec<u8> {
    let (mut out, mut messages) = (Vec::with_capacity(bytes.len()), messages.iter().peekable());
    let put = |out: &mut Vec<u8>, message: &StoredMessage| {
        let StoredMessage { seq, timestamp, subject, headers, payload } = message;
        let record = Record { kind: RecordKind::Message, seq: *seq, timestamp: *timestamp, subject, headers, payload };
        record.encode(hasher, out);
    };
    for found in Scanner::new(bytes, *hasher) {
        let BlockPart::Record { offset, len, record } = found else { continue };
        let mut is_replaced = false;
        while let Some(message) = messages.next_if(|it| it.seq <= record.seq && record.kind != RecordKind::Tombstone) {
            put(&mut out, message);
            is_replaced = message.seq == record.seq;
        }
        if !is_replaced {
            out.extend_from_slice(bytes.get(offset..offset + len).unwrap_or_default());
        }
    }
    messages.for_each(|message| put(&mut out, message));
    out
}
