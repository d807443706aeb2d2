//! [`Meter`]: a limit of the server that one holder cannot use up for the others. A holder is an account, or the cache of a store.
//!
//! One account may use the whole limit. Once that is reached, each other account still gets a sixteenth of it, until twice the
//! limit is in use. What can be given back at any time, like a cache, goes by [`Meter::room`] instead.

mod charge;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

pub use charge::Charge;

const SHARES: u64 = 16;

/// Whether an account that has `own` of all that is `used` keeps that, whatever the others do.
#[inline]
pub const fn is_within_share(own: u64, used: u64, max: u64) -> bool {
    own <= max / SHARES && used <= max.saturating_mul(2)
}

/// Counts for one holder, and for the server. Clones count for the same holder.
#[derive(Clone, Debug)]
pub struct Meter(Arc<Holder>);

#[derive(Debug)]
struct Holder {
    whole: Arc<Whole>,
    own: AtomicU64,
}

#[derive(Debug)]
struct Whole {
    used: AtomicU64,
    max: AtomicU64,
    /// Those that have a part of `used`.
    holders: AtomicU64,
}

impl Meter {
    pub fn new(max: u64) -> Self {
        Self::of(Arc::new(Whole { used: AtomicU64::new(0), max: AtomicU64::new(max), holders: AtomicU64::new(0) }))
    }

    fn of(whole: Arc<Whole>) -> Self {
        Self(Arc::new(Holder { whole, own: AtomicU64::new(0) }))
    }

    /// Returns the meter of the same limit for another holder.
    #[must_use]
    pub fn new_share(&self) -> Self {
        Self::of(Arc::clone(&self.0.whole))
    }

    #[inline]
    pub fn max(&self) -> u64 {
        self.0.whole.max.load(Relaxed)
    }

    pub fn set_max(&self, max: u64) {
        self.0.whole.max.store(max, Relaxed);
    }

    /// What all holders have.
    #[inline]
    pub fn used(&self) -> u64 {
        self.0.whole.used.load(Relaxed)
    }

    /// What this holder has.
    #[inline]
    pub fn own(&self) -> u64 {
        self.0.own.load(Relaxed)
    }

    /// See [`is_within_share`].
    #[inline]
    pub fn is_within_share(&self) -> bool {
        is_within_share(self.own(), self.used(), self.max())
    }

    /// Whether this account has more than it may have.
    #[inline]
    pub fn is_exceeded(&self) -> bool {
        !self.has_room_for(0)
    }

    /// Whether this account may have so much more.
    #[inline]
    pub fn has_room_for(&self, amount: u64) -> bool {
        let used = self.used().saturating_add(amount);
        used <= self.max() || is_within_share(self.own().saturating_add(amount), used, self.max())
    }

    /// The most that this holder may have now: what the others leave, or an equal part.
    pub fn room(&self) -> u64 {
        let (own, max) = (self.own(), self.max());
        let holders = self.0.whole.holders.load(Relaxed).wrapping_add(u64::from(own == 0));
        max.saturating_sub(self.used().saturating_sub(own)).max(max / holders.max(1))
    }

    #[inline]
    pub fn take(&self, amount: u64) {
        self.change(0, amount);
    }

    #[inline]
    pub fn release(&self, amount: u64) {
        self.change(amount, 0);
    }

    /// Counts `after` in place of `before`. Returns what all holders had until now.
    #[inline]
    pub fn change(&self, before: u64, after: u64) -> u64 {
        let Holder { whole, own } = &*self.0;
        let growth = after.wrapping_sub(before);
        let old = own.fetch_add(growth, Relaxed);
        debug_assert!(old >= before, "a holder releases only what it has taken");
        let [had_any, has_any] = [old, old.wrapping_add(growth)].map(|amount| u64::from(amount > 0));
        if had_any != has_any {
            whole.holders.fetch_add(has_any.wrapping_sub(had_any), Relaxed);
        }
        whole.used.fetch_add(growth, Relaxed)
    }
}

/// Meters of the same limit are equal.
impl PartialEq for Meter {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0.whole, &other.0.whole)
    }
}

impl Eq for Meter {}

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

    #[test]
    fn holders_that_each_return_to_their_room_share_the_limit_equally() {
        let first = Meter::new(900);
        let holders = [first.clone(), first.new_share(), first.new_share()];
        for holder in holders.iter().chain(&holders) {
            holder.change(holder.own(), holder.room());
        }
        assert_eq!(holders.each_ref().map(Meter::own), [300; 3]);
        holders[1..].iter().for_each(|holder| holder.release(300));
        assert_eq!(first.room(), 900);
    }
}
