//! [`ScheduleScan`]: finds the schedules among the messages of a stream that did not allow them so far, such as a promoted mirror.
//!
//! It reads a few messages in each turn. No schedule fires before it has ended, because a later message may show that it has
//! fired in the mirror's origin. The store learns of no schedule either, so a start or a new leader reads all messages again.

use std::time::Duration;

use clock::Timestamp;
use store::{StoredMessage, StreamStore};

/// How long the search waits after a message could not be read, as while a replica is repaired.
const FAILURE_PAUSE: Duration = Duration::from_secs(1);

/// The sequences that are still to be read. Later messages are noted when they are stored.
#[derive(Debug, Clone, Copy)]
pub(super) struct ScheduleScan {
    next_seq: u64,
    last_seq: u64,
    not_before: Timestamp,
}

impl ScheduleScan {
    /// Begins the search, when an update allows schedules; `None` if the stream never had a message.
    pub(super) fn up_to(last_seq: u64) -> Option<Box<Self>> {
        (last_seq > 0).then(|| Box::new(Self { next_seq: 1, last_seq, not_before: Timestamp::EPOCH }))
    }

    /// When it continues; `None` while the next message is not durable, and so cannot be read.
    pub(super) fn next_deadline(&self, durable_seq: u64, now: Timestamp) -> Option<Timestamp> {
        (self.next_seq <= durable_seq).then_some(self.not_before.max(now))
    }

    pub(super) fn is_due(&self, now: Timestamp) -> bool {
        self.not_before <= now
    }

    /// The last message from before the update.
    pub(super) fn last_seq(&self) -> u64 {
        self.last_seq
    }

    /// Whether messages are left to read, in a stream that ends at `stream_last_seq`. A full disk may have taken some back.
    pub(super) fn has_more(&self, stream_last_seq: u64) -> bool {
        self.next_seq <= self.last_seq.min(stream_last_seq)
    }

    /// Loads the next message. Returns whether there is one now.
    pub(super) fn load_next(
        &mut self,
        store: &mut dyn StreamStore,
        loaded: &mut StoredMessage,
        durable_seq: u64,
        now: Timestamp,
    ) -> bool {
        let Ok(is_found) = store.load_next_into(&[], self.next_seq, loaded) else {
            self.not_before = now + FAILURE_PAUSE;
            return false;
        };
        if !is_found || loaded.seq > self.last_seq {
            self.next_seq = self.next_seq.max(durable_seq + 1);
            return false;
        }
        self.next_seq = loaded.seq + 1;
        true
    }
}
