//! [`Alarm`]: the next time for which a stream has asked a thread of timers.

use std::sync::atomic::{AtomicI64, Ordering};

use clock::Timestamp;

/// A time that a thread of timers was asked for.
#[derive(Debug)]
pub(super) struct Alarm(AtomicI64);

impl Alarm {
    const NEVER: i64 = i64::MAX;

    /// A time that is earlier by less is not asked for: waits in monotonic time end at slightly different times of the wall clock,
    /// depending on when both were read.
    const STEP_NANOS: i64 = 100_000;

    pub(super) fn new() -> Self {
        Self(AtomicI64::new(Self::NEVER))
    }

    /// Takes note of a time; whether it has to be asked for, because no earlier one is.
    pub(super) fn set(&self, at: Timestamp) -> bool {
        let is_earlier = at.nanos() < self.0.load(Ordering::Relaxed).saturating_sub(Self::STEP_NANOS);
        is_earlier && at.nanos() < self.0.fetch_min(at.nanos(), Ordering::AcqRel)
    }

    /// Whether this is the time that was asked for last.
    pub(super) fn is_at(&self, at: Timestamp) -> bool {
        self.0.load(Ordering::Relaxed) == at.nanos()
    }

    /// Whether this is the time that was asked for last; none is from then on.
    pub(super) fn ring(&self, at: Timestamp) -> bool {
        self.0.compare_exchange(at.nanos(), Self::NEVER, Ordering::AcqRel, Ordering::Relaxed).is_ok()
    }
}
