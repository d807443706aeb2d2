//! [`Parts`]: which senders are the cause of a queue that is behind.
//!
//! A flood keeps a queue at its mark. If every sender waited there, one that sends little would wait as often as the flood. So the
//! senders may together add a quarter to the queue before they wait, in equal parts. They get new parts in each *pass*, which ends
//! when all that was queued at its start is done.
//!
//! A queue therefore grows to at most four thirds of its mark, plus one read of each sender. `Full` is at one and a half or more.
//!
//! A server that is not slowed keeps the queue far above that mark anyway. Beside it, the other senders divide a whole pass.

use std::collections::BTreeMap;

/// A sender that adds less in a pass is never a cause, and does not reduce the parts of the others.
const PART_BYTES_MIN: u64 = 16 << 10;

/// What a sender has to do with the length of a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    /// It has exceeded its part.
    Cause,
    WithinPart,
    /// It is within its part, and one of the causes is a server that is not slowed.
    BesideUnpaced,
}

#[derive(Debug, Default)]
pub(crate) struct Parts {
    /// The length of the queue when this pass began.
    queue_bytes: u64,
    /// What each connection has added in this pass while the queue was behind.
    sent: BTreeMap<u64, u64>,
    /// How many of them have added [`PART_BYTES_MIN`].
    senders: u64,
    /// The same in the last pass. Most of those still wait when a pass begins, and the first one to be read must not take their parts.
    senders_before: u64,
    /// Whether a server that is not slowed has exceeded its part in this pass, and in the last one.
    has_unpaced_cause: bool,
    had_unpaced_cause: bool,
}

impl Parts {
    /// Begins a pass for a queue of this length.
    pub(crate) fn begin(&mut self, queue_bytes: u64) {
        debug_assert!(self.sent.is_empty(), "the last pass has ended");
        self.queue_bytes = queue_bytes;
    }

    pub(crate) fn end(&mut self) {
        *self = Self { senders_before: self.senders, had_unpaced_cause: self.has_unpaced_cause, ..Self::default() };
    }

    /// Counts what a connection has added.
    pub(crate) fn add(&mut self, connection: u64, bytes: u64, is_unpaced: bool) -> Standing {
        let sent = self.sent.entry(connection).or_default();
        if *sent < PART_BYTES_MIN && *sent + bytes >= PART_BYTES_MIN {
            self.senders += 1;
        }
        *sent += bytes;
        debug_assert!(*sent < PART_BYTES_MIN || self.senders > 0, "a sender that can be a cause has a part");
        let is_beside_unpaced = !is_unpaced && (self.has_unpaced_cause || self.had_unpaced_cause);
        let spare_bytes = if is_beside_unpaced { self.queue_bytes } else { self.queue_bytes / 4 };
        if *sent >= PART_BYTES_MIN && *sent > spare_bytes / self.senders.max(self.senders_before) {
            self.has_unpaced_cause |= is_unpaced;
            Standing::Cause
        } else if is_beside_unpaced {
            Standing::BesideUnpaced
        } else {
            Standing::WithinPart
        }
    }

    pub(crate) fn record_unpaced_cause(&mut self) {
        self.has_unpaced_cause = true;
    }

    pub(crate) fn sent_bytes(&self, connection: u64) -> u64 {
        self.sent.get(&connection).copied().unwrap_or(0)
    }
}
