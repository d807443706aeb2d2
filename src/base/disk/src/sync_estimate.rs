//! [`SyncEstimate`]: how slow the disk of a server is.
//!
//! Timeouts must tell a disk that is slow from one that hangs. [`RealDisk`](crate::RealDisk) records each sync of a file in the
//! [`SyncHistory`] of its thread's [`ThreadGroup`](crate::ThreadGroup), and timeouts that allow for a slow disk read that.

use std::time::Duration;

use clock::Moment;

/// Fixed timeouts allow for syncs up to this length.
pub const QUICK_SYNC_MAX: Duration = Duration::from_millis(100);

/// A sync of a clean file takes no time, so it replaces a slow one only after this time.
const PRESENT_PERIOD: Duration = Duration::from_secs(1);

/// A disk that has stalled may stall again within this time.
const RECENT_PERIOD: Duration = Duration::from_mins(2);

/// Returns what a fixed timeout adds for `syncs` in series, of which each takes `sync_time`.
pub fn sync_allowance(sync_time: Duration, syncs: u32) -> Duration {
    if sync_time <= QUICK_SYNC_MAX { Duration::ZERO } else { sync_time.saturating_mul(syncs) }
}

/// How long syncs take. Those that have not ended do not count; [`waiting_for`](crate::waiting_for) shows them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SyncEstimate {
    /// The longest sync in the last second in which the disk was busy.
    pub sync_time: Duration,
    /// The longest sync of the last one or two minutes.
    longest: Duration,
}

impl SyncEstimate {
    /// Returns what a fixed timeout adds for `syncs` in series, if each may be as slow as the slowest recent one.
    pub fn allowance(self, syncs: u32) -> Duration {
        sync_allowance(self.longest, syncs)
    }
}

/// The syncs that a [`SyncEstimate`] is made of.
#[derive(Debug, Default)]
pub struct SyncHistory {
    present: Peak,
    recent: Peak,
}

impl SyncHistory {
    /// Notes that a sync has ended after this time.
    pub fn record(&mut self, took: Duration, now: Moment) {
        self.present.raise(took, now, PRESENT_PERIOD);
        // A shorter sync takes over early, so that a disk that is still slow never looks quick in between.
        if took > QUICK_SYNC_MAX {
            self.recent.raise(took, now, RECENT_PERIOD / 2);
        }
        debug_assert!(self.estimate(now).allowance(1) >= sync_allowance(took, 1), "the last sync is allowed for");
    }

    pub fn estimate(&self, now: Moment) -> SyncEstimate {
        SyncEstimate {
            sync_time: self.present.took,
            longest: if now < self.recent.ended + RECENT_PERIOD { self.recent.took } else { Duration::ZERO },
        }
    }
}

#[derive(Debug, Default)]
struct Peak {
    took: Duration,
    ended: Moment,
}

impl Peak {
    /// Takes a longer sync at once, and a shorter one after `period`.
    fn raise(&mut self, took: Duration, now: Moment, period: Duration) {
        if took >= self.took || now >= self.ended + period {
            *self = Self { took, ended: now };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STALL: Duration = Duration::from_secs(3);
    const QUICK: Duration = Duration::from_millis(2);

    fn at(millis: u64) -> Moment {
        Moment::default() + Duration::from_millis(millis)
    }

    #[test]
    fn a_stall_is_soon_over_but_allowed_for_much_longer() {
        let mut history = SyncHistory::default();
        history.record(QUICK, at(0));
        assert!(history.estimate(at(0)).allowance(10).is_zero());
        history.record(STALL, at(5000));
        history.record(QUICK, at(5001));
        assert_eq!(history.estimate(at(5002)).sync_time, STALL);
        for second in 6..100 {
            history.record(QUICK, at(second * 1000));
            let estimate = history.estimate(at(second * 1000));
            assert_eq!((estimate.sync_time, estimate.allowance(10)), (QUICK, 10 * STALL));
        }
        assert!(history.estimate(at(200_000)).allowance(10).is_zero());
    }

    #[test]
    fn a_disk_that_stays_slow_never_looks_quick() {
        let mut history = SyncHistory::default();
        history.record(STALL, at(0));
        for round in 1..20 {
            let now = at(round * 50_000);
            let estimate = history.estimate(now);
            assert!(estimate.sync_time >= STALL / 2 && estimate.allowance(2) >= STALL);
            history.record(STALL / 2, now);
        }
    }
}
