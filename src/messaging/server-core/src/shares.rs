//! [`Shares`]: the [`Meter`] of each account, for callers that know an account only by its name.

use std::collections::BTreeMap;
use std::sync::Arc;

use account::AccountName;
use meter::Meter;
use parking_lot::Mutex;

/// What accounts hold of a table, queue or pool.
#[derive(Debug)]
pub struct Shares {
    whole: Meter,
    /// Only the accounts that hold something. The lock is a leaf.
    held: Mutex<BTreeMap<AccountName, Meter>>,
}

/// An amount that an account holds until this is dropped.
#[derive(Debug)]
pub struct Share {
    shares: Arc<Shares>,
    account: AccountName,
    amount: usize,
}

impl Shares {
    /// Returns an empty pool, of which one account alone gets `max`. See [`meter::has_room`].
    pub fn new(max: usize) -> Arc<Self> {
        Arc::new(Self { whole: Meter::new(max as u64), held: Mutex::default() })
    }

    /// The holder of what belongs to no account, or to one that is not known yet.
    pub fn unknown_account() -> AccountName {
        AccountName::new("")
    }

    /// What all accounts hold.
    pub fn used(&self) -> usize {
        usize::try_from(self.whole.used()).unwrap_or(usize::MAX)
    }

    /// Returns an amount for an account, if it may have that.
    pub fn take(self: &Arc<Self>, account: &AccountName, amount: usize) -> Option<Share> {
        self.add(account, amount).then(|| Share { shares: Arc::clone(self), account: account.clone(), amount })
    }

    /// As [`Self::take`], for a caller that calls [`Self::remove`] itself.
    pub fn add(&self, account: &AccountName, amount: usize) -> bool {
        let mut held = self.held.lock();
        let meter = held.get(account).cloned().unwrap_or_else(|| self.whole.new_share());
        let fits = meter.has_room_for(amount as u64);
        if fits {
            meter.take(amount as u64);
            held.insert(account.clone(), meter);
            debug_assert!(self.whole.used() <= self.whole.max().saturating_mul(2), "the accounts fit the pool");
        }
        fits
    }

    /// Gives an amount back.
    pub fn remove(&self, account: &AccountName, amount: usize) {
        let mut held = self.held.lock();
        let Some(meter) = held.get(account) else { return };
        meter.release(meter.own().min(amount as u64));
        if meter.own() == 0 {
            held.remove(account);
        }
    }
}

impl Share {
    pub fn account(&self) -> &AccountName {
        &self.account
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.shares.remove(&self.account, self.amount);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_account_keeps_a_share_of_a_limit_that_another_has_reached() {
        let shares = Shares::new(32);
        let take_all =
            |name: u8| Vec::from_iter(std::iter::from_fn(|| shares.take(&AccountName::new(&name.to_string()), 1)));
        let held: Vec<_> = (0..18).map(take_all).collect();
        assert_eq!([0, 1, 2, 17].map(|account| held[account].len()), [32, 16, 8, 0]);
        drop(held);
        assert_eq!(take_all(17).len(), 32);
        assert!(shares.held.lock().is_empty());
    }
}
