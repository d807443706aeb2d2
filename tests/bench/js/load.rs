//! A steady load of 2,000 messages a second, and how long their acknowledgements take.
//!
//! The host of a virtual machine may give its cores to other guests ("steal" in /proc/stat). That alone can make the p99 five times as
//! long, so each second of the load records it.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use super::writer::Writer;
use crate::error::BenchError;
use crate::measure::{Latency, stolen_seconds, whole};

/// The writer sends [`BURST`] messages this often.
const BURST_INTERVAL: Duration = Duration::from_millis(5);
const BURST: usize = 10;
const PERIOD: Duration = Duration::from_secs(1);
/// A period is quiet if the host has taken at most this share of one core.
const QUIET_CORES_MAX: f64 = 0.1;

/// What a writer has measured.
pub struct Load {
    periods: Vec<Period>,
}

struct Period {
    /// How long each burst took.
    nanos: Vec<u64>,
    seconds: f64,
    stolen_seconds: f64,
}

impl Load {
    /// Returns the latency of all bursts.
    pub fn latency(&self) -> Option<Latency> {
        Latency::of(self.nanos(|_| true))
    }

    /// Returns the latency of the bursts in quiet periods; none if these have less than a quarter of all bursts.
    pub fn quiet_latency(&self) -> Option<Latency> {
        Latency::of(Some(self.nanos(Period::is_quiet)).filter(|quiet| quiet.len() * 4 >= self.nanos(|_| true).len())?)
    }

    /// Returns how long the slowest burst took.
    pub fn longest_seconds(&self) -> f64 {
        whole(self.nanos(|_| true).into_iter().max().unwrap_or_default()) / 1e9
    }

    /// Returns how many cores the host has taken on average.
    pub fn stolen_cores(&self) -> f64 {
        let sum = |read: fn(&Period) -> f64| self.periods.iter().map(read).sum::<f64>();
        sum(|period| period.stolen_seconds) / sum(|period| period.seconds)
    }

    fn nanos(&self, counts: fn(&Period) -> bool) -> Vec<u64> {
        self.periods.iter().filter(|period| counts(period)).flat_map(|period| &period.nanos).copied().collect()
    }
}

impl Period {
    fn is_quiet(&self) -> bool {
        self.stolen_seconds <= QUIET_CORES_MAX * self.seconds
    }
}

/// Returns the subjects of the messages that are sent together.
pub fn burst() -> impl Iterator<Item = String> {
    std::iter::repeat_n("s.a".to_owned(), BURST)
}

/// Writes while `work` runs. That receives a function which returns the sum of the quiet periods so far.
///
/// # Errors
/// Those of `work` and of the writer.
pub fn under_load(
    writer: &mut Writer,
    work: impl FnOnce(&dyn Fn() -> Duration) -> Result<(), BenchError>,
) -> Result<Load, BenchError> {
    let (is_done, quiet_periods) = (AtomicBool::new(false), AtomicU32::new(0));
    thread::scope(|scope| {
        let load = scope.spawn(|| {
            let mut periods = Vec::new();
            while periods.is_empty() || !is_done.load(Ordering::Relaxed) {
                let period = write_period(writer, &is_done)?;
                quiet_periods.fetch_add(period.is_quiet().into(), Ordering::Relaxed);
                periods.push(period);
            }
            Ok(Load { periods })
        });
        let result = work(&|| PERIOD * quiet_periods.load(Ordering::Relaxed));
        is_done.store(true, Ordering::Relaxed);
        result.and(load.join().unwrap_or(Err(BenchError::Abandoned)))
    })
}

fn write_period(writer: &mut Writer, is_done: &AtomicBool) -> Result<Period, BenchError> {
    let (start, stolen_before, mut nanos) = (Instant::now(), stolen_seconds()?, Vec::new());
    while nanos.is_empty() || (start.elapsed() < PERIOD && !is_done.load(Ordering::Relaxed)) {
        let took = writer.write(burst())?;
        nanos.push(u64::try_from(took.as_nanos()).unwrap_or(u64::MAX));
        thread::sleep(BURST_INTERVAL.saturating_sub(took));
    }
    Ok(Period { nanos, seconds: start.elapsed().as_secs_f64(), stolen_seconds: stolen_seconds()? - stolen_before })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_bursts_are_left_out_only_if_the_host_has_taken_cores() {
        let load = |periods: &[(u64, f64)]| {
            let period = |&(micros, stolen_seconds): &(u64, f64)| Period {
                nanos: vec![micros * 1000; 200],
                seconds: 1.0,
                stolen_seconds,
            };
            Load { periods: periods.iter().map(period).collect() }
        };
        let p99 = |latency: Option<Latency>| latency.map(|latency| latency.p99);
        let mixed = load(&[(1, 0.0), (3, 0.0), (9, 0.75)]);
        assert_eq!((p99(mixed.quiet_latency()), p99(mixed.latency())), (Some(3.0), Some(9.0)));
        assert_eq!(mixed.stolen_cores(), 0.25);
        assert_eq!(p99(load(&[(1, 0.0), (9, 0.5), (9, 0.5), (9, 0.5), (9, 0.5)]).quiet_latency()), None);
    }
}
