//! [`ReplicaStore`]: what a replica needs of its store, beside what a stream needs.

use std::sync::Arc;

use clock::Timestamp;
use store_format::SequenceSet;

use crate::blocks::{Backing, BlockStore};
use crate::config::Limits;
use crate::error::Result;
use crate::held_snapshot::{HeldSnapshot, Hold};
use crate::message::{NewMessage, StoredMessage};
use crate::snapshot_write::{SnapshotOutcome, SnapshotWrite};
use crate::stream_store::StreamStore;

/// What the changes in flight add to a store; negative if they remove more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Ahead {
    /// Messages.
    pub msgs: i64,
    /// The sum of their record lengths.
    pub bytes: i64,
    /// Messages on the subject in question.
    pub on_subject: i64,
}

/// A store to which the entries of a log are applied: [`crate::FileStore`] or [`crate::MemoryStore`].
pub trait ReplicaStore: StreamStore {
    /// See [`BlockStore::begin_applying`].
    ///
    /// # Errors
    /// See there.
    fn begin_applying(&mut self) -> Result<()>;

    /// See [`BlockStore::admits`].
    ///
    /// # Errors
    /// See there.
    fn admits(&mut self, message: NewMessage<'_>, limits: &Limits, ahead: Ahead) -> Result<()>;

    /// The highest sequence that was ever used.
    fn last_seq(&self) -> u64;

    /// Whether there is a message with this sequence, also if its record is damaged.
    fn contains(&self, seq: u64) -> bool;

    /// See [`BlockStore::expire_up_to`].
    ///
    /// # Errors
    /// See there.
    fn expire_up_to(&mut self, now: Timestamp, msgs_max: u64, last_seq: u64) -> Result<u64>;

    /// See [`BlockStore::start_snapshot`].
    ///
    /// # Errors
    /// See there.
    fn start_snapshot(&mut self, replica: Vec<u8>) -> Result<Option<SnapshotWrite>>;

    /// See [`BlockStore::handle_snapshot_written`].
    ///
    /// # Errors
    /// See there.
    fn handle_snapshot_written(&mut self, outcome: SnapshotOutcome) -> Result<u64>;

    /// See [`BlockStore::blocks_awaiting_snapshot`].
    fn blocks_awaiting_snapshot(&self) -> usize;

    /// See [`BlockStore::hold_snapshot`].
    ///
    /// # Errors
    /// See there.
    fn hold_snapshot(&mut self, replica: Vec<u8>) -> Result<HeldSnapshot>;

    /// See [`BlockStore::hold_files`].
    fn hold_files(&mut self) -> Arc<Hold>;

    /// See [`BlockStore::copy_block`].
    fn copy_block(&self, number: u64) -> Option<Vec<u8>>;

    /// See [`BlockStore::end_applying`].
    fn end_applying(&mut self);

    /// See [`BlockStore::missing`].
    fn missing(&self) -> Option<&SequenceSet>;

    /// See [`BlockStore::has_damaged_blocks`].
    fn has_damaged_blocks(&self) -> bool;

    /// See [`BlockStore::set_allows_gaps`].
    fn set_allows_gaps(&mut self, allows_gaps: bool);

    /// See [`BlockStore::scrub_number`].
    ///
    /// # Errors
    /// See there.
    fn scrub_number(&mut self, number: u64) -> Result<u64>;

    /// See [`BlockStore::block_before`].
    fn block_before(&self, number: u64) -> Option<u64>;

    /// See [`BlockStore::is_mending_after_snapshot`].
    fn is_mending_after_snapshot(&self) -> bool;

    /// See [`BlockStore::forget_missing`].
    fn forget_missing(&mut self, seqs: &SequenceSet, is_lost: bool);

    /// See [`BlockStore::mend_blocks`].
    ///
    /// # Errors
    /// See there.
    fn mend_blocks(&mut self, messages: &[StoredMessage]) -> Result<()>;
}

impl<B: Backing> ReplicaStore for BlockStore<B> {
    fn begin_applying(&mut self) -> Result<()> {
        Self::begin_applying(self)
    }

    fn admits(&mut self, message: NewMessage<'_>, limits: &Limits, ahead: Ahead) -> Result<()> {
        Self::admits(self, message, limits, ahead)
    }

    fn last_seq(&self) -> u64 {
        self.last_edge().seq
    }

    fn contains(&self, seq: u64) -> bool {
        self.is_live(seq) || Self::missing(self).is_some_and(|missing| missing.contains(seq))
    }

    fn expire_up_to(&mut self, now: Timestamp, msgs_max: u64, last_seq: u64) -> Result<u64> {
        Self::expire_up_to(self, now, msgs_max, last_seq)
    }

    fn start_snapshot(&mut self, replica: Vec<u8>) -> Result<Option<SnapshotWrite>> {
        Self::start_snapshot(self, replica)
    }

    fn handle_snapshot_written(&mut self, outcome: SnapshotOutcome) -> Result<u64> {
        Self::handle_snapshot_written(self, outcome)
    }

    fn blocks_awaiting_snapshot(&self) -> usize {
        Self::blocks_awaiting_snapshot(self)
    }

    fn hold_snapshot(&mut self, replica: Vec<u8>) -> Result<HeldSnapshot> {
        Self::hold_snapshot(self, replica)
    }

    fn hold_files(&mut self) -> Arc<Hold> {
        Self::hold_files(self)
    }

    fn copy_block(&self, number: u64) -> Option<Vec<u8>> {
        Self::copy_block(self, number)
    }

    fn end_applying(&mut self) {
        Self::end_applying(self);
    }

    fn missing(&self) -> Option<&SequenceSet> {
        Self::missing(self)
    }

    fn has_damaged_blocks(&self) -> bool {
        Self::has_damaged_blocks(self)
    }

    fn set_allows_gaps(&mut self, allows_gaps: bool) {
        Self::set_allows_gaps(self, allows_gaps);
    }

    fn scrub_number(&mut self, number: u64) -> Result<u64> {
        Self::scrub_number(self, number)
    }

    fn block_before(&self, number: u64) -> Option<u64> {
        Self::block_before(self, number)
    }

    fn is_mending_after_snapshot(&self) -> bool {
        Self::is_mending_after_snapshot(self)
    }

    fn forget_missing(&mut self, seqs: &SequenceSet, is_lost: bool) {
        Self::forget_missing(self, seqs, is_lost);
    }

    fn mend_blocks(&mut self, messages: &[StoredMessage]) -> Result<()> {
        Self::mend_blocks(self, messages)
    }
}
