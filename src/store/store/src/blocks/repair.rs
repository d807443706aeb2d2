//! [`Repair`]: messages that damage has taken from a replica, until other replicas supply them or lack them too.
//!
//! Such a message is not in the catalog, so entries can still be applied. Reads fail meanwhile, because they would skip it.

use store_format::SequenceSet;
use store_format::checksum::Hasher;
use store_format::record::{Record, RecordKind};
use store_format::scan::{BlockPart, Scanner};

use super::{Backing, BlockStore, Parsed};
use crate::error::{Error, Result};
use crate::message::StoredMessage;

/// What a store to which a log is applied has found damaged.
#[derive(Debug, Default)]
pub(super) struct Repair {
    /// Messages that exist in the stream, and whose records are damaged here.
    missing: SequenceSet,
    /// Whether some block may have damaged bytes.
    has_damaged_blocks: bool,
    /// Whether reads succeed although messages are missing.
    allows_gaps: bool,
}

impl Repair {
    /// Continues with the messages that a snapshot lists as missing.
    pub(super) fn resume(missing: SequenceSet) -> Self {
        Self { missing, ..Self::default() }
    }

    pub(super) fn has_damaged_blocks(&self) -> bool {
        self.has_damaged_blocks
    }

    pub(super) fn set_has_damaged_blocks(&mut self, has_damaged_blocks: bool) {
        self.has_damaged_blocks = has_damaged_blocks;
    }

    pub(super) fn set_allows_gaps(&mut self, allows_gaps: bool) {
        self.allows_gaps = allows_gaps;
    }

    /// Records messages whose records are damaged.
    pub(super) fn add_missing(&mut self, first: u64, last: u64) {
        debug_assert!(first <= last);
        self.missing.insert_range(first, last);
    }

    /// Records that the log has removed these messages. Fetching one of them would bring back a deleted message.
    pub(super) fn remove_missing(&mut self, first: u64, last: u64) {
        if !self.missing.is_empty() {
            self.missing.remove_range(first, last);
        }
    }

    /// Stops waiting for those of `seqs` that are missing, and returns them.
    pub(super) fn take_missing(&mut self, seqs: &SequenceSet) -> Vec<u64> {
        let taken: Vec<u64> = self.missing.iter().filter(|seq| seqs.contains(*seq)).collect();
        for seq in taken.iter() {
            self.missing.remove(*seq);
        }
        taken
    }
}

impl<B: Backing> BlockStore<B> {
    /// The messages whose records are damaged, in a store to which a log is applied; `None` if there are none.
    #[inline]
    pub fn missing(&self) -> Option<&SequenceSet> {
        self.snapshots.as_ref().map(|snapshots| &snapshots.repair.missing).filter(|missing| !missing.is_empty())
    }

    /// Checks that a read has not skipped a missing message.
    #[inline]
    pub(crate) fn check_complete(&self) -> Result<()> {
        let Some(snapshots) = self.snapshots.as_ref().filter(|snapshots| !snapshots.repair.allows_gaps) else {
            return Ok(());
        };
        snapshots.repair.missing.first().map_or(Ok(()), |seq| Err(Error::Missing { seq }))
    }

    /// Whether a block from this place on is damaged, or accounts for a missing message.
    pub(super) fn needs_mending_from(&self, index: usize) -> bool {
        self.missing().and_then(SequenceSet::last).is_some_and(|last| last > self.catalog.edge_before(index).seq)
            || self.catalog.blocks().iter().skip(index).any(|block| block.is_damaged)
    }

    /// Rewrites a block without its damage and with these messages.
    pub(super) fn mend_block(&mut self, index: usize, messages: &[&StoredMessage]) -> Result<()> {
        self.ensure_loaded(index)?;
        let Some((block, content)) = self.catalog.blocks().get(index).and_then(|it| Some((it, it.content.as_ref()?)))
        else {
            return Ok(());
        };
        let number = block.number;
        let hasher = Hasher::for_block(&self.config.name, block.number);
        let bytes = merged(content.bytes(), messages, &hasher);
        if block.is_damaged {
            self.backing.quarantine(number, &self.damage_note(number))?;
        }
        super::remove_map(&mut self.backing, number);
        if self.config.is_compressed {
            self.backing.seal_block(number, &bytes)?;
        } else {
            self.backing.replace_block(number, &bytes)?;
        }
        // Its key may have been lost.
        self.maintenance.reform_from = Some(0);
        if let Some(snapshots) = &mut self.snapshots {
            snapshots.postpone_rewriting(number);
        }
        self.catalog.adopt_repaired(index, Parsed::from_bytes(bytes, &hasher), messages);
        for message in messages {
            if let Some(snapshots) = &mut self.snapshots {
                snapshots.repair.missing.remove(message.seq);
            }
            self.side.add_repaired(message, self.config.allows_ttl);
        }
        Ok(())
    }
}

/// The valid records of a block, with these messages in their places.
fn merged(bytes: &[u8], messages: &[&StoredMessage], hasher: &Hasher) -> Vec<u8> {
    let mut out = Vec::with_capacity(bytes.len());
    let mut messages = messages.iter().peekable();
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
    for message in messages {
        put(&mut out, message);
    }
    out
}
