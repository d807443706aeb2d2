//! [`Meter`]: a limit of the server that one holder cannot use up for the others. A holder is an account, or the cache of a store.
//!
//! One rule decides for all pools that accounts share: an account may hold no more than remains free ([`has_room`]). A pool is
//! twice as large as its `max`. So one account alone gets `max`, a second one half of that, and busy ones converge to equal parts.
//! [`has_room_within`] applies it to a pool that cannot be that large.
//!
//! Memory that has a fixed part of the budget goes by [`Meter::is_within_share`] instead. What can be given back at any time,
//! like a cache, goes by [`Meter::room`].

mod charge;
mod rule;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

pub use charge::Charge;
pub use rule::{has_room, has_room_within};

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

    /// Whether this account may have so much more. See [`has_room`].
    #[inline]
    pub fn has_room_for(&self, amount: u64) -> bool {
        has_room(self.own().saturating_add(amount), self.used().saturating_add(amount), self.max())
    }

    /// Whether this account has more than half of what it may have. One that has little is not, however much another one has.
    #[inline]
    pub fn is_tight(&self) -> bool {
        !self.has_room_for(self.own())
    }

    /// Whether this holder is too small to be the cause of a shortage: it has a sixteenth of the limit at most.
    #[inline]
    pub fn is_within_share(&self) -> bool {
        self.own() <= self.max() / 16 && self.used() <= self.max().saturating_mul(2)
    }

    /// Whether all holders together have more than the limit, and this one is not [within its share](Self::is_within_share).
    #[inline]
    pub fn causes_excess(&self) -> bool {
        self.used() > self.max() && !self.is_within_share()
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

    fn fill(account: &Meter) -> u64 {
        while account.has_room_for(1) {
            account.take(1);
        }
        account.own()
    }

    #[test]
    fn each_further_account_gets_half_of_the_rest_and_busy_ones_become_equal() {
        let pool = Meter::new(1600);
        let accounts = [(); 4].map(|()| pool.new_share());
        assert_eq!(accounts.each_ref().map(fill), [1600, 800, 400, 200]);
        for account in accounts.iter().cycle().take(400) {
            account.release(account.own() / 4);
            fill(account);
        }
        assert!(accounts.iter().all(|account| account.own().abs_diff(640) <= 2), "{accounts:?}");
    }

    #[test]
    fn a_pool_that_cannot_be_doubled_gives_one_account_nearly_all_and_leaves_room_for_others() {
        let parts = |bound| {
            let mut used = 0_u64;
            [(); 3].map(|()| {
                let own = (1..=9999).take_while(|own| has_room_within(*own, used + own, 1600, bound)).count() as u64;
                used += own;
                own
            })
        };
        assert_eq!(parts(0), [1400, 100, 50]);
        assert_eq!(parts(2000), [1600, 200, 100]);
        assert_eq!(parts(u64::MAX), [1600, 800, 400]);
    }

    #[test]
    fn a_small_account_has_room_beside_a_hundred_busy_ones() {
        let pool = Meter::new(10_000);
        let busy: Vec<_> = (0..100).map(|_| pool.new_share()).collect();
        fill(&busy[0]);
        for _ in 0..20 {
            busy.iter().for_each(|account| account.release(account.own() / 4));
            for account in busy.iter().cycle().take(20_000).filter(|account| account.has_room_for(1)) {
                account.take(1);
            }
        }
        assert!(pool.has_room_for(90) && !pool.is_tight() && busy.iter().all(Meter::is_tight));
    }

    #[test]
    fn a_small_holder_does_not_cause_the_excess_of_another() {
        let stalled = Meter::new(1600);
        let other = stalled.new_share();
        stalled.take(1601);
        other.take(100);
        assert_eq!((stalled.causes_excess(), other.causes_excess(), other.used()), (true, false, 1701));
        other.take(1);
        assert!(other.causes_excess(), "it has more than its share");
        other.release(100);
        stalled.take(1599);
        assert!(other.causes_excess(), "all together have twice the limit");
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
