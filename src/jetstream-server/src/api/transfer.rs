//! [`Transfers`]: backups and restores under way, each on a thread of its own.

use std::collections::BTreeSet;
use std::sync::Arc;

use account::AccountName;
use clock::{Clock, Rng};
use parking_lot::Mutex;
use server_core::{AccountState, Batch, InternalReceiver, Receiver, Shares, Subscription, SubscriptionRef};

/// Backups and restores at a time: one for each of so many bytes of the memory budget, within these bounds. Beyond that, an
/// account only gets its share.
const TRANSFER_BYTES: u64 = 8 << 20;
const TRANSFERS_MIN: u64 = 16;
const TRANSFERS_MAX: u64 = 512;

/// The number of the first transfer's batch; the others are numbered downwards.
const FIRST_BATCH: u16 = u16::MAX - 8192;

/// The numbers of the places that are taken.
#[derive(Debug)]
pub(super) struct Transfers(Arc<Mutex<BTreeSet<u16>>>, Arc<Shares>);

/// The place of one transfer, given back at its end.
struct Place {
    taken: Arc<Mutex<BTreeSet<u16>>>,
    number: u16,
    _share: server_core::Share,
}

impl Drop for Place {
    fn drop(&mut self) {
        self.taken.lock().remove(&self.number);
    }
}

impl Transfers {
    pub(super) fn new(memory_limit: u64) -> Self {
        Self(Arc::default(), Shares::new((memory_limit / TRANSFER_BYTES).clamp(TRANSFERS_MIN, TRANSFERS_MAX) as usize))
    }

    fn take_place(&self, account: &AccountName) -> Option<Place> {
        let _share = self.1.take(account, 1)?;
        let mut taken = self.0.lock();
        let number = (0..FIRST_BATCH).find(|number| taken.insert(*number))?;
        Some(Place { taken: Arc::clone(&self.0), number, _share })
    }

    /// Runs a transfer on a thread of its own; false if too many are under way or no thread is to be had.
    pub(super) fn start(
        &self,
        name: &str,
        account: &AccountName,
        clock: &Clock,
        run: impl FnOnce(&mut Batch) + Send + 'static,
    ) -> bool {
        let Some(place) = self.take_place(account) else { return false };
        let clock = clock.clone();
        let started = threads::tasks::start_plain_thread(
            name.to_owned(),
            || {},
            move || {
                // The place as a whole, or it would be free again at once: a closure takes no more than it names.
                let place = place;
                let mut batch = Batch::new(FIRST_BATCH - place.number, Rng::from_system());
                batch.begin(clock.now());
                run(&mut batch);
                batch.flush();
            },
        );
        started.is_ok()
    }
}

/// A subscription of a transfer, which ends with it.
pub(super) struct Listening {
    account: Arc<AccountState>,
    subscription: SubscriptionRef,
}

impl Listening {
    /// Listens on a subject.
    pub(super) fn start(account: &Arc<AccountState>, subject: &str, receiver: Arc<dyn InternalReceiver>) -> Self {
        let subscription = Arc::new(Subscription::new(Receiver::Internal(receiver), subject, None, b"transfer"));
        account.interest.insert(&subscription);
        Self { account: Arc::clone(account), subscription }
    }
}

impl Drop for Listening {
    fn drop(&mut self) {
        if self.subscription.close() {
            self.account.interest.remove(&self.subscription);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_server_runs_the_nightly_backups_of_two_dozen_streams_and_keeps_a_place_for_another_account() {
        let transfers = Transfers::new(256 << 20);
        let places = Vec::from_iter(std::iter::from_fn(|| transfers.take_place(&AccountName::new("A"))));
        let numbers = BTreeSet::from_iter(places.iter().map(|place| place.number));
        assert!(places.len() >= 24 && numbers.len() == places.len());
        assert!(transfers.take_place(&AccountName::new("B")).is_some());
    }
}
