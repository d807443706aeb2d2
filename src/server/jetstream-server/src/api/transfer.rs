//! [`Transfers`]: backups and restores under way, each on a thread of its own. Further ones wait for one of those threads.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use account::AccountName;
use clock::{Clock, Rng};
use parking_lot::Mutex;
use server_core::{
    AccountState, Batch, InternalMessage, InternalReceiver, Receiver, Share, Shares, Subscription, SubscriptionRef,
};

/// Backups and restores that one account alone runs at a time: one for each of so many bytes of the memory budget, within these
/// bounds.
const TRANSFER_BYTES: u64 = 8 << 20;
const TRANSFERS_MIN: u64 = 16;
const TRANSFERS_MAX: u64 = 512;

/// The number of the first transfer's batch; the others are numbered downwards.
const FIRST_BATCH: u16 = u16::MAX - 8192;

/// The bytes of one account's requests that wait, and what each counts beside its own.
const WAITING_BYTES_MAX: usize = 32 << 20;
const WAITING_BYTES_EACH: usize = 1024;

/// Why [`Transfers::start`] has failed.
pub(super) const TOO_MANY: &str = "too many backups and restores wait, or the server cannot start a thread";

type Transfer = Box<dyn FnOnce(&mut Batch) + Send>;

/// Its lock precedes those of the shares.
pub(super) struct Transfers(Arc<Mutex<Places>>);

struct Places {
    /// The account in each place, by the number of the place.
    running: BTreeMap<u16, (AccountName, Share)>,
    running_shares: Arc<Shares>,
    /// No line is empty.
    waiting: BTreeMap<AccountName, VecDeque<Waiting>>,
    waiting_shares: Arc<Shares>,
    last_arrival: u64,
}

struct Waiting {
    arrival: u64,
    run: Transfer,
    _bytes: Share,
}

impl Places {
    /// Gives a place to the longest waiting transfer of the accounts with the fewest places, or else frees it.
    fn pass_on(&mut self, number: u16) -> Option<Transfer> {
        self.running.remove(&number);
        let mut places = BTreeMap::new();
        for (account, _) in self.running.values() {
            *places.entry(account).or_insert(0) += 1;
        }
        let lines = self.waiting.iter_mut();
        let (account, line) = lines.min_by_key(|(account, line)| (places.get(*account).copied(), line[0].arrival))?;
        let account = account.clone();
        let share = self.running_shares.take(&account, 1)?;
        let next = line.pop_front()?;
        if line.is_empty() {
            self.waiting.remove(&account);
        }
        self.running.insert(number, (account, share));
        Some(next.run)
    }
}

impl Transfers {
    pub(super) fn new(memory_limit: u64) -> Self {
        Self(Arc::new(Mutex::new(Places {
            running: BTreeMap::new(),
            running_shares: Shares::new((memory_limit / TRANSFER_BYTES).clamp(TRANSFERS_MIN, TRANSFERS_MAX) as usize),
            waiting: BTreeMap::new(),
            waiting_shares: Shares::new(WAITING_BYTES_MAX),
            last_arrival: 0,
        })))
    }

    /// Runs the transfer of a request on a thread of its own, as soon as it has a place. Returns false if it never will.
    pub(super) fn start(
        &self,
        request: &InternalMessage,
        clock: &Clock,
        run: impl FnOnce(&mut Batch) + Send + 'static,
    ) -> bool {
        let bytes = request.subject.len() + request.reply.len() + request.headers.len() + request.payload.len();
        self.start_for(&request.account.name, bytes, clock.clone(), Box::new(run))
    }

    fn start_for(&self, account: &AccountName, bytes: usize, clock: Clock, run: Transfer) -> bool {
        let mut places = self.0.lock();
        let Some(share) = places.running_shares.take(account, 1) else {
            let Some(_bytes) = places.waiting_shares.take(account, WAITING_BYTES_EACH + bytes) else { return false };
            if places.waiting.is_empty() {
                tracing::warn!(
                    "Backups and restores wait: the memory budget allows {} at a time",
                    places.running.len()
                );
            }
            places.last_arrival += 1;
            let waiting = Waiting { arrival: places.last_arrival, run, _bytes };
            places.waiting.entry(account.clone()).or_default().push_back(waiting);
            return true;
        };
        let Some(number) = (0..FIRST_BATCH).find(|number| !places.running.contains_key(number)) else { return false };
        let shared = Arc::clone(&self.0);
        let work = move || {
            let mut next = Some(run);
            while let Some(run) = next {
                let mut batch = Batch::new(FIRST_BATCH - number, Rng::from_system());
                batch.begin(clock.now());
                let ended = threads::fault::catch(|| {
                    run(&mut batch);
                    batch.flush();
                });
                if let Err(fault) = ended {
                    fault.report("a backup or restore has ended");
                }
                next = shared.lock().pass_on(number);
            }
        };
        let is_started = threads::tasks::start_plain_thread("transfer".to_owned(), || {}, work).is_ok();
        if is_started {
            places.running.insert(number, (account.clone(), share));
        }
        is_started
    }

    /// Drops those that wait, without a response.
    pub(super) fn stop(&self) {
        let waiting = std::mem::take(&mut self.0.lock().waiting);
        drop(waiting);
    }
}

impl std::fmt::Debug for Transfers {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Transfers").finish_non_exhaustive()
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
    fn further_transfers_wait_and_all_run_while_another_account_does_not_wait() {
        let transfers = Transfers::new(256 << 20);
        let gate = Arc::new(parking_lot::RwLock::new(()));
        let closed = gate.write();
        let (sender, begun) = std::sync::mpsc::channel();
        let start = |account: &'static str, bytes| {
            let (gate, sender) = (Arc::clone(&gate), sender.clone());
            let run = move |_: &mut Batch| {
                sender.send(account).unwrap();
                drop(gate.read());
            };
            transfers.start_for(&AccountName::new(account), bytes, Clock::real(), Box::new(run))
        };
        assert!((0..1000).all(|_| start("A", 100)));
        assert!(!start("A", WAITING_BYTES_MAX));
        assert_eq!(begun.iter().take(32).count(), 32);
        assert!(start("B", 100));
        assert_eq!(begun.recv(), Ok("B"));
        drop((closed, sender));
        assert_eq!(begun.iter().count(), 1000 - 32);
    }
}
