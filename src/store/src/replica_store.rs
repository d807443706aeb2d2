//! [`ReplicaStore`]: what a replica needs of its store, beside what a stream needs.

use clock::Timestamp;

use crate::blocks::{Backing, BlockStore};
use crate::config::Limits;
use crate::error::Result;
use crate::mark_request::{MarkOutcome, MarkRequest};
use crate::message::NewMessage;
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

    /// Whether there is a message with this sequence.
    fn contains(&self, seq: u64) -> bool;

    /// See [`BlockStore::expire_up_to`].
    ///
    /// # Errors
    /// See there.
    fn expire_up_to(&mut self, now: Timestamp, msgs_max: u64, last_seq: u64) -> Result<u64>;

    /// See [`BlockStore::start_mark`].
    ///
    /// # Errors
    /// See there.
    fn start_mark(&mut self, replica: Vec<u8>) -> Result<Option<MarkRequest>>;

    /// See [`BlockStore::handle_marked`].
    ///
    /// # Errors
    /// See there.
    fn handle_marked(&mut self, outcome: MarkOutcome) -> Result<u64>;

    /// See [`BlockStore::blocks_awaiting_mark`].
    fn blocks_awaiting_mark(&self) -> usize;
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
        self.is_live(seq)
    }

    fn expire_up_to(&mut self, now: Timestamp, msgs_max: u64, last_seq: u64) -> Result<u64> {
        Self::expire_up_to(self, now, msgs_max, last_seq)
    }

    fn start_mark(&mut self, replica: Vec<u8>) -> Result<Option<MarkRequest>> {
        Self::start_mark(self, replica)
    }

    fn handle_marked(&mut self, outcome: MarkOutcome) -> Result<u64> {
        Self::handle_marked(self, outcome)
    }

    fn blocks_awaiting_mark(&self) -> usize {
        Self::blocks_awaiting_mark(self)
    }
}
