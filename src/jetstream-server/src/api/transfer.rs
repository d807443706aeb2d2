//! [`Transfers`]: backups and restores under way, each on a thread of its own.

use std::sync::Arc;

use account::AccountName;
use clock::{Clock, Rng};
use parking_lot::Mutex;
use server_core::{AccountState, Batch, InternalReceiver, Receiver, Shares, Subscription, SubscriptionRef};

/// Backups and restores at a time; beyond that, only an account that has none gets one.
const TRANSFERS_MAX: u16 = 16;

/// The number of the first transfer's batch; the others are numbered downwards.
const FIRST_BATCH: u16 = u16::MAX - 64;

/// The places of transfers, one bit for each.
#[derive(Debug)]
pub(super) struct Transfers(Arc<Mutex<u32>>, Arc<Shares>);

impl Default for Transfers {
    fn default() -> Self {
        Self(Arc::default(), Shares::new(TRANSFERS_MAX.into()))
    }
}

/// The place of one transfer, given back at its end.
struct Place {
    taken: Arc<Mutex<u32>>,
    number: u16,
    _share: server_core::Share,
}

impl Drop for Place {
    fn drop(&mut self) {
        *self.taken.lock() &= !(1 << self.number);
    }
}

impl Transfers {
    fn take_place(&self, account: &AccountName) -> Option<Place> {
        let _share = self.1.take(account, 1)?;
        let mut taken = self.0.lock();
        let number = (0..2 * TRANSFERS_MAX).find(|number| *taken & (1 << number) == 0)?;
        *taken |= 1 << number;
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
