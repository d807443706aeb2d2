//! [`Meter`]: a limit of the server that one account cannot use up for the others.
//!
//! One account may use the whole limit. Once that is reached, each other account still gets a sixteenth of it, until twice the
//! limit is in use.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

const SHARES: u64 = 16;

/// Whether an account that has `own` of all that is `used` keeps that, whatever the others do.
#[inline]
pub const fn is_within_share(own: u64, used: u64, max: u64) -> bool {
    own <= max / SHARES && used <= max.saturating_mul(2)
}

/// Whether such an account has more than it may have.
#[inline]
pub const fn exceeds(own: u64, used: u64, max: u64) -> bool {
    used > max && !is_within_share(own, used, max)
}

/// Counts for one account, and for the server. Clones count for the same account.
#[derive(Clone, Debug)]
pub struct Meter {
    whole: Arc<Whole>,
    own: Arc<AtomicU64>,
}

#[derive(Debug)]
struct Whole {
    used: AtomicU64,
    max: AtomicU64,
}

impl Meter {
    pub fn new(max: u64) -> Self {
        Self { whole: Arc::new(Whole { used: AtomicU64::new(0), max: AtomicU64::new(max) }), own: Arc::default() }
    }

    /// Returns the meter of the same limit for another account.
    #[must_use]
    pub fn new_share(&self) -> Self {
        Self { whole: Arc::clone(&self.whole), own: Arc::default() }
    }

    #[inline]
    pub fn max(&self) -> u64 {
        self.whole.max.load(Relaxed)
    }

    pub fn set_max(&self, max: u64) {
        self.whole.max.store(max, Relaxed);
    }

    /// What all accounts have.
    #[inline]
    pub fn used(&self) -> u64 {
        self.whole.used.load(Relaxed)
    }

    /// See [`is_within_share`].
    #[inline]
    pub fn is_within_share(&self) -> bool {
        is_within_share(self.own.load(Relaxed), self.used(), self.max())
    }

    /// See [`exceeds`].
    #[inline]
    pub fn is_exceeded(&self) -> bool {
        exceeds(self.own.load(Relaxed), self.used(), self.max())
    }

    #[inline]
    pub fn take(&self, amount: u64) {
        self.change(0, amount);
    }

    #[inline]
    pub fn release(&self, amount: u64) {
        self.change(amount, 0);
    }

    /// Counts `after` in place of `before`. Returns what all accounts had until now.
    #[inline]
    pub fn change(&self, before: u64, after: u64) -> u64 {
        let growth = after.wrapping_sub(before);
        self.own.fetch_add(growth, Relaxed);
        self.whole.used.fetch_add(growth, Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_account_keeps_a_share_of_a_limit_that_another_has_used_up() {
        let stalled = Meter::new(1600);
        let other = stalled.new_share();
        stalled.take(1601);
        other.take(100);
        assert_eq!((stalled.is_exceeded(), other.is_exceeded(), other.used()), (true, false, 1701));
        other.take(1);
        assert!(other.is_exceeded(), "it has more than its share");
        other.release(100);
        stalled.take(1599);
        assert!(other.is_exceeded(), "all together have twice the limit");
    }
}
