//! [`Rounds`]: a stream whose store records its changes for a log, as the leader of a replicated stream.
//!
//! Such a store holds the changes of a round together, and they take effect only when they are durable. So what a message
//! replaces is removed in the same round, and what follows from a purge waits for its position.

use std::collections::VecDeque;

use clock::{Now, Timestamp};
use store::{Filter, Position, StreamStore};

use crate::log_clock::LogClock;

/// A purge that has not taken effect yet.
#[derive(Debug)]
pub(super) struct PendingPurge {
    pub(super) position: Position,
    pub(super) filter: Filter,
    /// It certainly removes the matching messages below this sequence.
    pub(super) below: u64,
    pub(super) kind: PurgeKind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PurgeKind {
    All,
    Some,
    /// A step of a long purge, but not the last.
    Step,
}

/// Whether the store holds rounds together, and what waits because of that.
#[derive(Debug)]
pub(super) struct Rounds {
    are_held: bool,
    /// Whether long work has taken a step since maintenance last asked, and has more to take.
    pub(super) has_stepped: bool,
    purges: VecDeque<PendingPurge>,
    /// Unused if rounds are held: such a store has the clock of its log.
    clock: LogClock,
}

impl Rounds {
    pub(super) fn of(store: &dyn StreamStore) -> Self {
        Self {
            are_held: store.holds_rounds_together(),
            has_stepped: false,
            purges: VecDeque::new(),
            clock: LogClock::default(),
        }
    }

    /// See [`StreamStore::holds_rounds_together`].
    pub(super) fn are_held(&self) -> bool {
        self.are_held
    }

    /// Returns the time for a new message.
    #[inline]
    pub(super) fn stamp(&mut self, now: Now) -> Timestamp {
        if !self.are_held {
            self.clock.advance(now.wall, now.mono);
        }
        self.clock.time(now.wall)
    }

    /// Returns the time by which messages expire.
    pub(super) fn expiry_time(&mut self, now: Now) -> Timestamp {
        if !self.are_held {
            self.clock.advance(Timestamp::EPOCH, now.mono);
        }
        self.clock.time(now.wall)
    }

    /// Returns when the next message expires, by the wall clock.
    ///
    /// After a start, the clock continues from the last message only if all are from the future. Otherwise one message with a wrong
    /// time would make all earlier ones expire.
    pub(super) fn next_expiry(&mut self, store: &dyn StreamStore, now: Now) -> Option<(Timestamp, &'static str)> {
        let (due_at, reason) = store.next_deadline()?;
        if !self.are_held {
            let state = store.state();
            let known = if state.first_time > now.wall { state.last_time } else { Timestamp::EPOCH };
            self.clock.advance(known, now.mono);
            self.clock.compare(now.wall);
        }
        Some((self.clock.to_wall(due_at), reason))
    }

    pub(super) fn push_purge(&mut self, purge: PendingPurge) {
        self.purges.push_back(purge);
    }

    /// Takes the first purge if it has taken effect.
    pub(super) fn pop_purge(&mut self, durable: Position) -> Option<PendingPurge> {
        self.purges.pop_front_if(|purge| purge.position <= durable)
    }

    /// Whether a step of a long purge has not taken effect yet.
    pub(super) fn has_purge_step(&self) -> bool {
        self.purges.iter().any(|purge| purge.kind == PurgeKind::Step)
    }

    /// Whether a purge in flight removes a message, and with it all earlier ones of its subject.
    pub(super) fn is_purging(&self, seq: u64, subject: &[u8]) -> bool {
        self.purges.iter().any(|purge| seq < purge.below && purge.filter.matches(subject))
    }
}
