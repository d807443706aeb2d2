//! [`LatencyRecorder`]: a histogram of durations that threads fill without a lock. No decision depends on it.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use clock::Moment;

use crate::group::Lag;

/// The upper bounds of the buckets. One more bucket takes all longer durations.
pub const LATENCY_BOUNDS: [Duration; 16] = {
    let us = Duration::from_micros;
    let ms = Duration::from_millis;
    [
        us(100),
        us(250),
        us(500),
        ms(1),
        us(2500),
        ms(5),
        ms(10),
        ms(25),
        ms(50),
        ms(100),
        ms(250),
        ms(500),
        ms(1000),
        ms(2500),
        ms(5000),
        ms(10_000),
    ]
};
const BUCKETS: usize = LATENCY_BOUNDS.len() + 1;

/// The recent durations are those of the current period and of the one before.
const PERIOD_NANOS: u64 = 5_000_000_000;

/// Counts durations: all, and those of the last 5 to 10 s.
#[derive(Debug, Default)]
pub struct LatencyRecorder {
    total: Buckets,
    /// The last even and the last odd period, each with its number.
    periods: [(AtomicU64, Buckets); 2],
}

/// What a [`LatencyRecorder`] has counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LatencyCounts {
    /// The number of durations in each bucket of [`LATENCY_BOUNDS`].
    pub counts: [u64; BUCKETS],
    pub sum: Duration,
}

#[derive(Debug, Default)]
struct Buckets {
    counts: [AtomicU64; BUCKETS],
    sum_micros: AtomicU64,
}

impl LatencyRecorder {
    /// Counts a duration that has ended `now`. One that another thread counts just as a period begins may be missing from
    /// the recent ones.
    pub fn record(&self, now: Moment, took: Duration) {
        let number = now.nanos() / PERIOD_NANOS;
        let (known, period) = &self.periods[(number % 2) as usize];
        if known.load(Relaxed) < number && known.fetch_max(number, Relaxed) < number {
            for count in period.counts.iter().chain([&period.sum_micros]) {
                count.store(0, Relaxed);
            }
        }
        let bucket = LATENCY_BOUNDS.partition_point(|bound| *bound < took);
        for buckets in [&self.total, period] {
            buckets.counts[bucket].fetch_add(1, Relaxed);
            buckets.sum_micros.fetch_add(u64::try_from(took.as_micros()).unwrap_or(0), Relaxed);
        }
    }

    /// Returns all durations.
    pub fn total(&self) -> LatencyCounts {
        sum([&self.total])
    }

    /// Returns those of the last 5 to 10 s.
    pub fn recent(&self, now: Moment) -> LatencyCounts {
        let periods = self.periods.iter().filter(|(number, _)| number.load(Relaxed) + 1 >= now.nanos() / PERIOD_NANOS);
        sum(periods.map(|(_, buckets)| buckets))
    }
}

/// The upper bounds of the buckets of lags in bytes. One more bucket takes all larger lags.
pub const LAG_BYTES_BOUNDS: [u64; 10] =
    [0, 1 << 10, 16 << 10, 256 << 10, 1 << 20, 4 << 20, 16 << 20, 64 << 20, 256 << 20, 1 << 30];

/// Counts samples of the lag of followers.
#[derive(Debug, Default)]
pub struct LagRecorder {
    times: LatencyRecorder,
    byte_counts: [AtomicU64; LAG_BYTES_BOUNDS.len() + 1],
    sum_bytes: AtomicU64,
}

impl LagRecorder {
    pub(crate) fn record(&self, now: Moment, lag: Lag) {
        self.times.record(now, lag.time);
        self.byte_counts[LAG_BYTES_BOUNDS.partition_point(|bound| *bound < lag.bytes)].fetch_add(1, Relaxed);
        self.sum_bytes.fetch_add(lag.bytes, Relaxed);
    }

    /// Returns the lags in time.
    pub fn times(&self) -> &LatencyRecorder {
        &self.times
    }

    /// Returns the number of lags in each bucket of [`LAG_BYTES_BOUNDS`], and the sum of their bytes.
    pub fn bytes(&self) -> (Vec<u64>, u64) {
        (self.byte_counts.iter().map(|count| count.load(Relaxed)).collect(), self.sum_bytes.load(Relaxed))
    }
}

fn sum<'a>(parts: impl IntoIterator<Item = &'a Buckets>) -> LatencyCounts {
    let mut all = LatencyCounts::default();
    for part in parts {
        for (sum, count) in all.counts.iter_mut().zip(&part.counts) {
            *sum += count.load(Relaxed);
        }
        all.sum += Duration::from_micros(part.sum_micros.load(Relaxed));
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lag_counts_in_bytes_and_in_time() {
        let recorder = LagRecorder::default();
        for bytes in [0, 1024, 1025, 1 << 40] {
            recorder.record(Moment::from_nanos(0), Lag { bytes, time: Duration::from_secs(1) });
        }
        assert_eq!(recorder.bytes(), (vec![1, 1, 1, 0, 0, 0, 0, 0, 0, 0, 1], (1 << 40) + 2049));
        assert_eq!(recorder.times().total().sum, Duration::from_secs(4));
    }

    #[test]
    fn old_durations_stay_only_in_the_total() {
        let (recorder, at) = (LatencyRecorder::default(), |seconds: u64| Moment::from_nanos(seconds * 1_000_000_000));
        for (second, millis) in [(1, 1), (6, 2), (11, 60_000)] {
            recorder.record(at(second), Duration::from_millis(millis));
        }
        assert_eq!([12, 16, 20].map(|second| recorder.recent(at(second)).sum.as_millis()), [60_002, 60_000, 0]);
        let LatencyCounts { counts, sum } = recorder.total();
        assert_eq!((counts[3], counts[4], counts[BUCKETS - 1], sum.as_millis()), (1, 1, 1, 60_003));
    }
}
