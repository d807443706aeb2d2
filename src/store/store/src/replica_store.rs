//! [`ReplicaStore`]: what a replica needs of its store, beside what a stream needs.

use std::sync::Arc;

use clock::Timestamp;
use store_format::SequenceSet;

use crate::blocks::Hold;
use crate::config::Limits;
use crate::error::Result;
use crate::held_snapshot::HeldSnapshot;
use crate::message::{NewMessage, StoredMessage};
use crate::snapshot_write::{SnapshotOutcome, SnapshotWrite};
use crate::state::Appended;
use crate::stream_store::StreamStore;

/// What the changes in flight add to a store; negative if they remove more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Ahead {
    pub msgs: i64,
    /// See [`crate::StoreConfig::counted_len`].
    pub bytes: i64,
    /// Messages on the subject in question.
    pub on_subject: i64,
}

/// A store to which the entries of a log are applied: [`crate::FileStore`] or [`crate::MemoryStore`].
pub trait ReplicaStore: StreamStore {
    /// See [`crate::BlockStore::append_after_gap`].
    fn append_after_gap(&mut self, message: NewMessage<'_>, seq: u64, timestamp: Timestamp) -> Result<Appended>;

    /// Lets a log be applied to the store from now on. Changes count as durable at once, limits take effect within the call and
    /// refuse nothing, and blocks only grow between two snapshots. A write that fails poisons the store, also on a full disk.
    /// No sync may be under way.
    ///
    /// # Errors
    /// The disk fails, or the store is poisoned.
    fn begin_applying(&mut self) -> Result<()>;

    /// See [`crate::BlockStore::admits`].
    fn admits(&mut self, message: NewMessage<'_>, limits: &Limits, ahead: Ahead) -> Result<()>;

    /// How many messages the snapshot has left above the limit per subject. The next change of the configuration removes them.
    fn surplus(&self) -> u64;

    /// Sets [`crate::StoreConfig::has_memory_sizes`] of a store in memory. The limits follow with the next change.
    fn set_memory_sizes(&mut self, has_memory_sizes: bool);

    /// The highest sequence that was ever used.
    fn last_seq(&self) -> u64;

    /// Whether there is a message with this sequence, also if its record is damaged.
    fn contains(&self, seq: u64) -> bool;

    /// See [`crate::BlockStore::expire_up_to`].
    fn expire_up_to(&mut self, now: Timestamp, msgs_max: u64, last_seq: u64) -> Result<u64>;

    /// Starts a snapshot of the present state, with the bytes that the replica adds. The caller runs it while the store continues, and
    /// hands the outcome to [`ReplicaStore::handle_snapshot_written`]. `None` while another one is under way, in memory, and if no log is
    /// applied.
    ///
    /// # Errors
    /// The disk fails or is full, or the store is poisoned.
    fn start_snapshot(&mut self, replica: Vec<u8>) -> Result<Option<SnapshotWrite>>;

    /// Takes the outcome of a snapshot; returns the length of its file. [`crate::BlockStore::maintain`] may have work afterwards.
    ///
    /// # Errors
    /// The blocks could not be synced, which poisons the store. Or the file could not be written: then the snapshot before still
    /// counts, and another one can be started.
    fn handle_snapshot_written(&mut self, outcome: SnapshotOutcome) -> Result<u64>;

    /// How many blocks maintenance could remove or rewrite after another snapshot.
    fn blocks_awaiting_snapshot(&self) -> usize;

    /// Whether a purge has left the bytes of its messages in blocks that had others too.
    fn has_purged_blocks(&self) -> bool;

    /// Lets maintenance rewrite those blocks after the next snapshot. After a restart, it needs no such call for full blocks.
    fn erase_purged(&mut self);

    /// Returns a snapshot of the present state, with the bytes that the replica adds, and keeps its blocks readable. It syncs nothing.
    ///
    /// # Errors
    /// The disk fails or is full, or the store is poisoned.
    fn hold_snapshot(&mut self, replica: Vec<u8>) -> Result<HeldSnapshot>;

    /// Stops maintenance from removing and rewriting block files while the result exists.
    fn hold_files(&mut self) -> Arc<Hold>;

    /// The bytes of a block of a store in memory; `None` for files, which other threads read themselves.
    fn copy_block(&self, number: u64) -> Option<Vec<u8>>;

    /// Reverses [`ReplicaStore::begin_applying`] for a store in memory. Files are reopened instead.
    fn end_applying(&mut self);

    /// See [`crate::BlockStore::missing`].
    fn missing(&self) -> Option<&SequenceSet>;

    /// Whether [`ReplicaStore::mend_blocks`] has work.
    fn has_damaged_blocks(&self) -> bool;

    /// Lets reads succeed although messages are missing, or makes them fail again.
    fn set_allows_gaps(&mut self, allows_gaps: bool);

    /// Reads one block from its file, as the scrub does. Returns its length.
    ///
    /// # Errors
    /// The disk fails, or the store is poisoned.
    fn scrub_number(&mut self, number: u64) -> Result<u64>;

    /// Returns the number of the last block before `number`.
    fn block_before(&self, number: u64) -> Option<u64>;

    /// Whether a snapshot has to follow the damage first: the block in which the last one ends is never rewritten.
    fn is_mending_after_snapshot(&self) -> bool;

    /// Stops waiting for missing messages: the log has removed them, or they are lost on every replica.
    fn forget_missing(&mut self, seqs: &SequenceSet, is_lost: bool);

    /// Puts missing messages back, given in ascending order, and rewrites damaged blocks without the damage. Their files are copied
    /// to the quarantine first. It is durable on return, and the next snapshot lists the messages again.
    ///
    /// # Errors
    /// The disk fails or is full, or the store is poisoned.
    fn mend_blocks(&mut self, messages: &[StoredMessage]) -> Result<()>;
}
