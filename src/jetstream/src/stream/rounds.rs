//! [`Rounds`]: a stream whose store records its changes for a log, as the leader of a replicated stream.
//!
//! Such a store holds the changes of a round together, and they take effect only when they are durable. So what a message
//! replaces is removed in the same round, and what follows from a purge waits for its position.

use std::collections::VecDeque;
use std::sync::{Arc, Weak};

use store::{Filter, Limits, Position, StreamStore};

use super::expiry_pace::ExpiryPace;
use super::forecast::Forecast;
use super::stream_clock::StreamClock;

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
    purges: Option<Box<Purges>>,
    /// The last message that replaces earlier ones, as a rollup or the end of a schedule.
    pub(super) replaced: Position,
    /// The last of those that replaces messages of other subjects.
    pub(super) replaced_others: Position,
    pub(super) forecast: Option<Box<Forecast>>,
    pub(super) clock: StreamClock,
    /// Exists once something was due to expire.
    pub(super) expiry: Option<Box<ExpiryPace>>,
}

#[derive(Debug, Default)]
struct Purges {
    pending: VecDeque<PendingPurge>,
    /// Each ends with its request, also if that is interrupted.
    in_steps: Vec<Weak<PurgeExtent>>,
    /// The same for the limits that remove messages in steps before they come into force.
    coming_limits: Weak<Limits>,
}

/// What a purge in steps removes in all.
#[derive(Debug)]
pub(super) struct PurgeExtent {
    pub(super) filter: Filter,
    pub(super) last_seq: u64,
}

impl Rounds {
    pub(super) fn of(store: &dyn StreamStore) -> Self {
        Self {
            are_held: store.holds_rounds_together(),
            has_stepped: false,
            purges: None,
            replaced: Position::default(),
            replaced_others: Position::default(),
            forecast: None,
            clock: StreamClock::of(store),
            expiry: None,
        }
    }

    /// See [`StreamStore::holds_rounds_together`].
    pub(super) fn are_held(&self) -> bool {
        self.are_held
    }

    /// Hides the messages of a purge from writers for as long as `extent` exists.
    pub(super) fn hide(&mut self, extent: &Arc<PurgeExtent>) {
        let extent = Arc::downgrade(extent);
        let in_steps = &mut self.purges.get_or_insert_default().in_steps;
        in_steps.retain(|other| other.strong_count() > 0 && !other.ptr_eq(&extent));
        in_steps.push(extent);
    }

    /// Whether a purge in steps reaches up to `seq`, and has a filter that `concerns` accepts.
    pub(super) fn purges_in_steps(&self, seq: u64, concerns: impl Fn(&Filter) -> bool) -> bool {
        let Some(purges) = &self.purges else { return false };
        purges.in_steps.iter().filter_map(Weak::upgrade).any(|purge| seq <= purge.last_seq && concerns(&purge.filter))
    }

    /// Has `limits` count as the cause of removals for as long as they exist.
    pub(super) fn announce_limits(&mut self, limits: &Arc<Limits>) {
        self.purges.get_or_insert_default().coming_limits = Arc::downgrade(limits);
    }

    pub(super) fn coming_limits(&self) -> Option<Limits> {
        self.purges.as_ref()?.coming_limits.upgrade().map(|limits| *limits)
    }

    pub(super) fn push_purge(&mut self, purge: PendingPurge) {
        self.purges.get_or_insert_default().pending.push_back(purge);
    }

    /// Takes the first purge if it has taken effect.
    pub(super) fn pop_purge(&mut self, durable: Position) -> Option<PendingPurge> {
        self.purges.as_mut()?.pending.pop_front_if(|purge| purge.position <= durable)
    }

    /// Whether a step of a long purge has not taken effect yet.
    pub(super) fn has_purge_step(&self) -> bool {
        self.purges.iter().flat_map(|purges| &purges.pending).any(|purge| purge.kind == PurgeKind::Step)
    }

    /// Whether a purge in flight removes a message, and with it all earlier ones of its subject.
    pub(super) fn is_purging(&self, seq: u64, subject: &[u8]) -> bool {
        self.purges
            .iter()
            .flat_map(|purges| &purges.pending)
            .any(|purge| seq < purge.below && purge.filter.matches(subject))
    }
}
