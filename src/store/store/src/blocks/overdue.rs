//! [`Overdue`]: the queue of removals that have failed. `enforcement.rs` works through it.

use std::collections::VecDeque;

use crate::ledger::Messages;
use crate::state::Purge;

/// The store rejects messages once the overdue removals belong to so many bytes of them. It would otherwise outgrow its limits for as
/// long as a block stays unreadable. With [`QUEUED_LEN`], that is at most a million messages, in about 100 MB of memory.
const OVERDUE_BYTES_MAX: u64 = 256 << 20;

/// What each entry of the queue counts for, beside the record of its message.
const QUEUED_LEN: u64 = 256;

/// The removals that have failed, and all later ones.
#[derive(Debug, Default)]
pub(super) struct Overdue {
    pub(super) queue: VecDeque<Due>,
    /// See [`OVERDUE_BYTES_MAX`].
    bytes: u64,
    /// The block that could not be read at the last attempt.
    pub(super) failing_block: Option<u64>,
    /// A purge may sync, which makes further messages durable. Those only join the queue.
    pub(super) is_running: bool,
}

#[derive(Debug)]
pub(super) enum Due {
    /// What the limits remove for the messages of one sync.
    Round(Messages),
    /// What a durable message replaces.
    Purge(Purge),
    /// All that is above limits which were lowered.
    Limits,
}

impl Overdue {
    pub(super) fn push(&mut self, due: Due) {
        self.bytes += match &due {
            Due::Round(round) => round.iter().map(|(message, _)| message.len + QUEUED_LEN).sum(),
            Due::Purge(_) | Due::Limits => QUEUED_LEN,
        };
        self.queue.push_back(due);
    }

    pub(super) fn is_full(&self) -> bool {
        self.bytes >= OVERDUE_BYTES_MAX
    }
}
