//! [`Fetches`]: the accounts that have been requested from elsewhere, and what waits for them.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use account::AccountName;
use clock::Moment;
use tokio::sync::oneshot;

/// Accounts that are being fetched or have just not been found; logins to further unknown accounts are rejected. A larger memory
/// budget allows one for each of so many bytes: 32,768 with 256 MiB.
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
}

#[derive(Default)]
pub(super) struct Fetches {
    memory_limit: u64,
    running: BTreeMap<AccountName, Fetch>,
    deadlines: BTreeSet<(Moment, AccountName)>,
    /// When lookups are repeated, each with the pause that ends then.
    repeats: BTreeMap<(Moment, AccountName), Duration>,
    misses: BTreeMap<AccountName, u8>,
    /// When the periods of `misses` end, in order.
    period_ends: VecDeque<(Moment, AccountName)>,
}

impl Fetches {
    pub(super) fn new(memory_limit: u64) -> Self {
        Self { memory_limit, ..Self::default() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.running.is_empty()
    }

    pub(super) fn has(&self, key: &str) -> bool {
        self.running.contains_key(key)
    }

    /// Whether an account may be requested now.
    pub(super) fn allows(&mut self, key: &AccountName, now: Moment) -> bool {
        while let Some((_, ended)) = self.period_ends.pop_front_if(|(until, _)| *until <= now) {
            self.misses.remove(&ended);
        }
        !self.has(key.as_str())
            && self.misses.get(key).is_none_or(|misses| *misses < MISSES_MAX)
            && FETCHES_MIN.max(self.memory_limit / BUDGET_BYTES_PER_FETCH)
                > (self.running.len() + self.misses.len()) as u64
    }

    pub(super) fn begin(&mut self, key: AccountName, until: Moment, sources: u64) {
        self.deadlines.insert((until, key.clone()));
        self.running.insert(key, Fetch { until, repeat_at: None, sources, waiters: Vec::new() });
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
                self.period_ends.push_back((now + MISS_PERIOD, key));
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
            if fetches.allows(&key, now) {
                fetches.begin(key, now, 1);
            }
        }
        assert!(fetches.has("20000") && !fetches.has("49999"));
    }

    #[test]
    fn a_missing_account_is_requested_again_at_once_but_not_without_limit() {
        let (mut fetches, key, start) = (Fetches::default(), AccountName::new("A"), Moment::default());
        for now in [start, start + MISS_PERIOD] {
            for _ in 0..MISSES_MAX {
                assert!(fetches.allows(&key, now));
                fetches.begin(key.clone(), now, 1);
                fetches.finish(key.as_str(), Some(now));
            }
            assert!(!fetches.allows(&key, now));
        }
    }
}
