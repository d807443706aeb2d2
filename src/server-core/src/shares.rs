//! [`Shares`]: a limit of the server that one account cannot use up for the others.

use std::collections::BTreeMap;
use std::sync::Arc;

use account::AccountName;
use parking_lot::Mutex;

/// What accounts hold of a table, queue or pool.
///
/// It has the rule of a [`meter::Meter`], for callers that know an account only by its name.
#[derive(Debug)]
pub struct Shares {
    max: usize,
    /// The lock is a leaf.
    held: Mutex<Held>,
}

#[derive(Debug, Default)]
struct Held {
    total: usize,
    of: BTreeMap<AccountName, usize>,
}

/// An amount that an account holds until this is dropped.
#[derive(Debug)]
pub struct Share {
    shares: Arc<Shares>,
    account: AccountName,
    amount: usize,
}

impl Shares {
    /// Returns the shares of a limit, of which nothing is held.
    pub fn new(max: usize) -> Arc<Self> {
        Arc::new(Self { max, held: Mutex::default() })
    }

    /// Returns an amount for an account, if it may have that.
    pub fn take(self: &Arc<Self>, account: &AccountName, amount: usize) -> Option<Share> {
        self.add(account, amount).then(|| Share { shares: Arc::clone(self), account: account.clone(), amount })
    }

    /// As [`Self::take`], for a caller that calls [`Self::remove`] itself.
    pub fn add(&self, account: &AccountName, amount: usize) -> bool {
        let mut held = self.held.lock();
        let [total, own] = [held.total, held.of.get(account).copied().unwrap_or(0)].map(|it| it.saturating_add(amount));
        let fits = !meter::exceeds(own as u64, total as u64, self.max as u64);
        if fits {
            held.total = total;
            held.of.insert(account.clone(), own);
        }
        fits
    }

    /// Gives an amount back.
    pub fn remove(&self, account: &AccountName, amount: usize) {
        let Held { total, of } = &mut *self.held.lock();
        let Some(own) = of.get_mut(account) else { return };
        let amount = amount.min(*own);
        *total -= amount;
        *own -= amount;
        if *own == 0 {
            of.remove(account);
        }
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
        assert_eq!([0, 1, 16, 17].map(|account| held[account].len()), [32, 2, 2, 0]);
        drop(held);
        assert_eq!(take_all(17).len(), 32);
        assert!(shares.held.lock().of.is_empty());
    }
}
