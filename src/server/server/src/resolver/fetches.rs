//! [`Fetches`]: the accounts that have been requested from elsewhere, and what waits for them.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use account::AccountName;
use clock::Moment;
use server_core::{Share, Shares};
use tokio::sync::oneshot;

/// Accounts that are being fetched or have just not been found, for one holder alone; logins to further unknown accounts are rejected.
/// A larger memory budget allows one for each of so many bytes: 32,768 with 256 MiB.
const FETCHES_MIN: u64 = 16 * 1024;
const BUDGET_BYTES_PER_FETCH: u64 = 8 * 1024;

/// An account that was not found this often within the period is not fetched again until its end. After a single failure, the
/// next login tries again at once; clients that reconnect in a loop cause no more requests than this.
const MISSES_MAX: u8 = 5;
const MISS_PERIOD: Duration = Duration::from_secs(1);

/// A lookup or its response is lost while routes connect. It is repeated after this pause, which doubles each time.
const REPEAT_PAUSE: Duration = Duration::from_millis(250);

/// An account, and a login to it; without a login, the account waits to be published.
pub(super) type Waiter = (AccountName, Option<oneshot::Sender<()>>);

struct Fetch {
    until: Moment,
    /// Its time in `repeats`, if it is a lookup.
    repeat_at: Option<Moment>,
    /// The responses that may still bring the account.
    sources: u64,
    /// At most one for each connection and for each change of a loaded account.
    waiters: Vec<Waiter>,
    place: Share,
}

pub(super) struct Fetches {
    places: Arc<Shares>,
    running: BTreeMap<AccountName, Fetch>,
    deadlines: BTreeSet<(Moment, AccountName)>,
    /// When lookups are repeated, each with the pause that ends then.
    repeats: BTreeMap<(Moment, AccountName), Duration>,
    misses: BTreeMap<AccountName, u8>,
    /// When the periods of `misses` end, in order. Each keeps the place of its fetch.
    period_ends: VecDeque<(Moment, AccountName, Share)>,
}

impl Fetches {
    pub(super) fn new(memory_limit: u64) -> Self {
        let max = FETCHES_MIN.max(memory_limit / BUDGET_BYTES_PER_FETCH);
        let places = Shares::new(usize::try_from(max).unwrap_or(usize::MAX));
        let (running, deadlines, repeats, misses, period_ends) = Default::default();
        Self { places, running, deadlines, repeats, misses, period_ends }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.running.is_empty()
    }

    pub(super) fn has(&self, key: &str) -> bool {
        self.running.contains_key(key)
    }

    /// Returns a place of `holder`, if the account `key` may be requested now.
    pub(super) fn take_place(&mut self, key: &AccountName, holder: &AccountName, now: Moment) -> Option<Share> {
        while let Some((_, ended, _)) = self.period_ends.pop_front_if(|(until, ..)| *until <= now) {
            self.misses.remove(&ended);
        }
        if self.has(key.as_str()) || self.misses.get(key).is_some_and(|misses| *misses >= MISSES_MAX) {
            return None;
        }
        self.places.take(holder, 1)
    }

    pub(super) fn begin(&mut self, key: AccountName, place: Share, until: Moment, sources: u64) {
        self.deadlines.insert((until, key.clone()));
        self.running.insert(key, Fetch { until, repeat_at: None, sources, waiters: Vec::new(), place });
    }

    /// Has the lookup of a running fetch repeated until that ends.
    pub(super) fn repeat(&mut self, key: AccountName, now: Moment) {
        if let Some(fetch) = self.running.get_mut(&key) {
            fetch.repeat_at = Some(now + REPEAT_PAUSE);
            self.repeats.insert((now + REPEAT_PAUSE, key), REPEAT_PAUSE);
        }
    }

    /// Returns an account whose lookup is due again. Its fetch then waits for `sources` further responses.
    pub(super) fn take_repeat(&mut self, now: Moment, sources: u64) -> Option<AccountName> {
        let ((_, key), pause) = self.repeats.first_entry().filter(|first| first.key().0 <= now)?.remove_entry();
        let fetch = self.running.get_mut(&key)?;
        let pause = pause * 2;
        fetch.sources = fetch.sources.saturating_add(sources);
        fetch.repeat_at = Some(now + pause);
        self.repeats.insert((now + pause, key.clone()), pause);
        Some(key)
    }

    /// Keeps a waiter until a running fetch ends.
    pub(super) fn wait(&mut self, key: &AccountName, waiter: Waiter) {
        if let Some(fetch) = self.running.get_mut(key) {
            fetch.waiters.push(waiter);
        }
    }

    /// Notes that one source does not have an account; `true` if it was the last one.
    pub(super) fn record_miss(&mut self, key: &str) -> bool {
        self.running.get_mut(key).is_some_and(|fetch| {
            fetch.sources = fetch.sources.saturating_sub(1);
            fetch.sources == 0
        })
    }

    /// A fetch whose deadline has passed by at least `grace`.
    pub(super) fn overdue(&self, now: Moment, grace: Duration) -> Option<AccountName> {
        self.deadlines.first().filter(|(until, _)| *until + grace <= now).map(|(_, key)| key.clone())
    }

    /// Ends a fetch and returns its waiters. `missed_at` is set if the account was not found.
    pub(super) fn finish(&mut self, key: &str, missed_at: Option<Moment>) -> Vec<Waiter> {
        let Some((key, fetch)) = self.running.remove_entry(key) else { return Vec::new() };
        self.deadlines.remove(&(fetch.until, key.clone()));
        if let Some(at) = fetch.repeat_at {
            self.repeats.remove(&(at, key.clone()));
        }
        if let Some(now) = missed_at {
            let misses = self.misses.entry(key.clone()).or_default();
            *misses += 1;
            if *misses == 1 {
                self.period_ends.push_back((now + MISS_PERIOD, key, fetch.place));
            }
        }
        fetch.waiters
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_server_fetches_20_000_accounts_at_once_but_not_any_number() {
        let (mut fetches, now) = (Fetches::new(256 << 20), Moment::default());
        for key in (0..50_000).map(|number| AccountName::new(&number.to_string())) {
            if let Some(place) = fetches.take_place(&key, &Shares::unknown_account(), now) {
                fetches.begin(key, place, now, 1);
            }
        }
        assert!(fetches.has("20000") && !fetches.has("49999"));
        let known = AccountName::new("A");
        assert!(fetches.take_place(&known, &known, now).is_some(), "a loaded account is still renewed");
    }

    #[test]
    fn a_missing_account_is_requested_again_at_once_but_not_without_limit() {
        let (mut fetches, key, start) = (Fetches::new(0), AccountName::new("A"), Moment::default());
        for now in [start, start + MISS_PERIOD] {
            for _ in 0..MISSES_MAX {
                let place = fetches.take_place(&key, &key, now).expect("it may be requested");
                fetches.begin(key.clone(), place, now, 1);
                fetches.finish(key.as_str(), Some(now));
            }
            assert!(fetches.take_place(&key, &key, now).is_none());
        }
    }
}
