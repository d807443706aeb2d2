//! [`Series`]: a count by minute for an hour, and by hour for a day.

use std::ops::RangeInclusive;
use std::time::Duration;

use clock::Moment;

/// How long a count is remembered.
pub(super) const SPAN: Duration = Duration::from_hours(24);

#[derive(Debug)]
pub(super) struct Series {
    first: Moment,
    pub(super) last: Moment,
    /// Both have one more for the period that has begun.
    minutes: Periods<61, 60>,
    hours: Periods<25, 3600>,
}

/// A ring of the counts of the `N` periods up to `latest`.
#[derive(Debug)]
struct Periods<const N: usize, const SECONDS: u64> {
    latest: u64,
    counts: [u64; N],
}

impl Series {
    /// The messages count for the end of their time.
    pub(super) fn new(messages: u64, time: &RangeInclusive<Moment>) -> Self {
        let last = *time.end();
        Self { first: *time.start(), last, minutes: Periods::new(messages, last), hours: Periods::new(messages, last) }
    }

    pub(super) fn add(&mut self, messages: u64, time: &RangeInclusive<Moment>) {
        self.first = self.first.min(*time.start());
        self.last = self.last.max(*time.end());
        self.minutes.add_at(messages, *time.end());
        self.hours.add_at(messages, *time.end());
    }

    pub(super) fn merge(&mut self, other: &Self) {
        self.first = self.first.min(other.first);
        self.last = self.last.max(other.last);
        self.minutes.merge(&other.minutes);
        self.hours.merge(&other.hours);
    }

    /// Returns the messages of the periods that reach into a time, and when the count begins. `None` if the last one is older.
    pub(super) fn within(&self, within: Duration, now: Moment) -> Option<(u64, Moment)> {
        const HOUR: Duration = Duration::from_hours(1);
        if now.since(self.last) > within {
            return None;
        }
        // A tool that is asked for an hour requests a little more.
        let (messages, start) = if within < HOUR + Duration::from_mins(1) {
            self.minutes.within(within.min(HOUR), now)
        } else {
            self.hours.within(within.min(SPAN), now)
        };
        (messages > 0).then_some((messages, start.max(self.first)))
    }
}

impl<const N: usize, const SECONDS: u64> Periods<N, SECONDS> {
    const NANOS: u64 = SECONDS * 1_000_000_000;

    fn new(messages: u64, now: Moment) -> Self {
        let mut periods = Self { latest: now.nanos() / Self::NANOS, counts: [0; N] };
        periods.add_at(messages, now);
        periods
    }

    const fn place(period: u64) -> usize {
        (period % N as u64) as usize
    }

    const fn oldest(&self) -> u64 {
        self.latest.saturating_sub(N as u64 - 1)
    }

    fn add_at(&mut self, messages: u64, now: Moment) {
        self.add(messages, now.nanos() / Self::NANOS);
    }

    fn add(&mut self, messages: u64, period: u64) {
        for begun in (self.latest + 1..=period).take(N) {
            self.counts[Self::place(begun)] = 0;
        }
        self.latest = self.latest.max(period);
        if period >= self.oldest() {
            let count = &mut self.counts[Self::place(period)];
            *count = count.saturating_add(messages);
        }
    }

    fn merge(&mut self, other: &Self) {
        for period in other.oldest()..=other.latest {
            self.add(other.counts[Self::place(period)], period);
        }
    }

    fn within(&self, within: Duration, now: Moment) -> (u64, Moment) {
        let first = now.nanos().saturating_sub(within.as_secs() * 1_000_000_000) / Self::NANOS;
        let counts = (first.max(self.oldest())..=self.latest).map(|period| self.counts[Self::place(period)]);
        (counts.fold(0, u64::saturating_add), Moment::from_nanos(first * Self::NANOS))
    }
}
