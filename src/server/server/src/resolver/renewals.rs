//! [`Renewals`]: when a cache fetches the accounts in use again, and when they become stale.
//!
//! A cache that is cut off while an account changes never hears of that change. So it fetches each account again after half of
//! the time that is left of its `ttl`. If that fails until the end, the account accepts no logins until a fetch succeeds.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use account::AccountName;
use clock::Moment;

use super::RETRY_INTERVAL;

/// The shortest time between two attempts.
const PAUSE_MIN: Duration = Duration::from_millis(250);

#[derive(Default)]
pub(super) struct Renewals {
    /// The next attempt and the end of the `ttl`, for each account.
    times: BTreeMap<AccountName, (Moment, Moment)>,
    due: BTreeSet<(Moment, AccountName)>,
}

impl Renewals {
    /// Notes that an account is current until `until`.
    pub(super) fn set(&mut self, key: AccountName, until: Moment, now: Moment) {
        let next =
            if now < until { (now + (until.since(now) / 2).max(PAUSE_MIN)).min(until) } else { now + RETRY_INTERVAL };
        if let Some((old, _)) = self.times.insert(key.clone(), (next, until)) {
            self.due.remove(&(old, key.clone()));
        }
        self.due.insert((next, key));
    }

    /// An account to fetch now, and whether its `ttl` has ended. It is due again until the next [`Self::set`].
    pub(super) fn take_due(&mut self, now: Moment) -> Option<(AccountName, bool)> {
        let (_, key) = self.due.first().filter(|(at, _)| *at <= now)?.clone();
        let (_, until) = *self.times.get(&key)?;
        self.set(key.clone(), until, now);
        Some((key, until <= now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attempts_come_closer_until_the_end_of_the_ttl() {
        let (mut renewals, start, key) = (Renewals::default(), Moment::default(), AccountName::new("A"));
        renewals.set(key, start + Duration::from_secs(2), start);
        let attempt = |millis| Some((millis, renewals.take_due(start + Duration::from_millis(millis))?.1));
        let attempts: Vec<_> = (0..13_000).filter_map(attempt).collect();
        assert_eq!(attempts, [(1000, false), (1500, false), (1750, false), (2000, true), (12_000, true)]);
    }
}
