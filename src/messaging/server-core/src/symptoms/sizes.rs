//! [`Sizes`]: the recent sizes of the largest streams and clients, from which `doctor` judges growth.

use std::collections::BTreeMap;

use monitor_api::{SizeKind, SizeSamples};
use parking_lot::Mutex;

/// What one series takes at most: its values, two names of 255 bytes, and its fields.
const SERIES_BYTES: u64 = 1024;

/// The series of one server. The lock is a leaf.
#[derive(Debug)]
pub struct Sizes {
    series: Mutex<Vec<SizeSamples>>,
    /// For each of the three kinds.
    series_max: usize,
}

impl Sizes {
    pub(super) fn new(bytes_max: u64) -> Self {
        Self { series: Mutex::default(), series_max: usize::try_from(bytes_max / SERIES_BYTES / 3).unwrap_or(0) }
    }

    /// Continues the series of the largest objects in `current`, each of which has one value, and forgets all others. Due every
    /// [`SizeSamples::INTERVAL`].
    pub fn add(&self, mut current: Vec<SizeSamples>) {
        assert!(current.iter().all(|samples| samples.values.len() == 1), "a sample has one value");
        current.sort_by_key(|samples| (samples.kind, std::cmp::Reverse(samples.values[0])));
        let largest = current.chunk_by(|a, b| a.kind == b.kind).flat_map(|kind| kind.iter().take(self.series_max));
        let mut series = self.series.lock();
        let earlier: BTreeMap<_, &[u64]> = series.iter().map(|samples| (key(samples), &samples.values[..])).collect();
        let continued = largest.map(|samples| {
            let before = earlier.get(&key(samples)).copied().unwrap_or_default();
            let kept = &before[before.len().saturating_sub(SizeSamples::VALUES_MAX - 1)..];
            SizeSamples { values: [kept, &samples.values].concat(), ..samples.clone() }
        });
        let continued = continued.collect();
        *series = continued;
        debug_assert!(series.len() <= 3 * self.series_max, "the series fit their part of the budget");
    }

    /// Returns the series of one account, or of all.
    pub fn report(&self, account: Option<&str>) -> Vec<SizeSamples> {
        self.series.lock().iter().filter(|it| account.is_none_or(|account| it.account == account)).cloned().collect()
    }
}

fn key(samples: &SizeSamples) -> (SizeKind, &str, &str, u64) {
    (samples.kind, &samples.account, &samples.stream, samples.cid)
}
