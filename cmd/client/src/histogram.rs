//! Times counted in buckets: bounded memory whatever the number of samples, less than 1 % error.

use std::time::Duration;

/// Decimal digits of a time that its bucket preserves.
const SIGNIFICANT_DIGITS: u8 = 2;

/// Counts of times. Only percentiles come from the buckets; the other figures are exact.
#[derive(Clone, Debug)]
pub struct Histogram {
    buckets: hdrhistogram::Histogram<u64>,
    sum_nanos: u128,
    sum_squares: f64,
    min_nanos: u64,
    max_nanos: u64,
}

impl Default for Histogram {
    fn default() -> Self {
        // With the full range from the start, recording never allocates during a measurement.
        let buckets =
            hdrhistogram::Histogram::new_with_max(u64::MAX, SIGNIFICANT_DIGITS).expect("the bounds are valid");
        Self { buckets, sum_nanos: 0, sum_squares: 0.0, min_nanos: u64::MAX, max_nanos: 0 }
    }
}

impl Histogram {
    /// Counts a time.
    pub fn record(&mut self, time: Duration) {
        let nanos = u64::try_from(time.as_nanos()).unwrap_or(u64::MAX);
        self.buckets.saturating_record(nanos);
        self.sum_nanos += u128::from(nanos);
        self.sum_squares += (nanos as f64).powi(2);
        self.min_nanos = self.min_nanos.min(nanos);
        self.max_nanos = self.max_nanos.max(nanos);
    }

    /// Adds the counts of another histogram.
    pub fn merge(&mut self, other: &Self) {
        self.buckets.add(&other.buckets).expect("all histograms have the same bounds");
        self.sum_nanos += other.sum_nanos;
        self.sum_squares += other.sum_squares;
        self.min_nanos = self.min_nanos.min(other.min_nanos);
        self.max_nanos = self.max_nanos.max(other.max_nanos);
    }

    /// How many times were counted.
    pub fn count(&self) -> u64 {
        self.buckets.len()
    }

    /// The shortest time; zero without any.
    pub fn min(&self) -> Duration {
        Duration::from_nanos(if self.buckets.is_empty() { 0 } else { self.min_nanos })
    }

    /// The longest time.
    pub fn max(&self) -> Duration {
        Duration::from_nanos(self.max_nanos)
    }

    /// The arithmetic mean; zero without any.
    pub fn mean(&self) -> Duration {
        let mean = self.sum_nanos.checked_div(u128::from(self.count())).unwrap_or(0);
        Duration::from_nanos(u64::try_from(mean).unwrap_or(u64::MAX))
    }

    /// The standard deviation of the population; zero without any.
    pub fn standard_deviation(&self) -> Duration {
        if self.buckets.is_empty() {
            return Duration::ZERO;
        }
        let count = self.count() as f64;
        let mean = self.sum_nanos as f64 / count;
        let variance = (self.sum_squares / count - mean * mean).max(0.0);
        Duration::from_nanos(variance.sqrt() as u64)
    }

    /// The time that this share of all times (0 to 100) does not exceed, within 1 %.
    pub fn percentile(&self, percent: f64) -> Duration {
        let top = self.buckets.value_at_quantile(percent.clamp(0.0, 100.0) / 100.0);
        Duration::from_nanos(top).clamp(self.min(), self.max())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{prop_assert, proptest};

    use super::*;

    proptest! {
        #[test]
        fn a_bucket_is_less_than_one_percent_wide(nanos in 0..u64::MAX) {
            let mut histogram = Histogram::default();
            for time in [Duration::ZERO, Duration::from_nanos(nanos), Duration::MAX] {
                histogram.record(time);
            }
            let (top, nanos) = (histogram.percentile(50.0).as_nanos(), u128::from(nanos));
            prop_assert!(top >= nanos);
            prop_assert!((top - nanos) * 100 <= nanos);
        }
    }

    #[test]
    fn percentiles_of_a_ramp() {
        let mut histogram = Histogram::default();
        assert_eq!(histogram.percentile(50.0), Duration::ZERO);
        for micros in 1..=1_000 {
            histogram.record(Duration::from_micros(micros));
        }
        let near = |percent: f64, micros: u128| {
            let got = histogram.percentile(percent).as_micros();
            assert!(got.abs_diff(micros) * 100 <= micros, "P{percent} is {got}");
        };
        near(50.0, 500);
        near(99.0, 990);
        assert_eq!(histogram.percentile(100.0), Duration::from_millis(1));
        assert_eq!((histogram.min(), histogram.max()), (Duration::from_micros(1), Duration::from_millis(1)));
        assert_eq!(histogram.mean(), Duration::from_nanos(500_500));
        assert_eq!(histogram.standard_deviation().as_micros(), 288);
        let mut twice = histogram.clone();
        twice.merge(&histogram);
        assert_eq!((twice.count(), twice.mean()), (2_000, histogram.mean()));
    }
}
