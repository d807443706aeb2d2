//! A steady load of 2,000 messages a second, and how long their acknowledgements take.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use super::writer::Writer;
use crate::error::BenchError;
use crate::measure::{Latency, stolen_seconds, whole};

/// [`BURST`] messages are due this often.
const BURST_INTERVAL: Duration = Duration::from_millis(5);
const BURST: usize = 10;
/// A load is undisturbed if the host has taken at most this share of one core.
const STOLEN_CORES_MAX: f64 = 0.1;

/// What a writer has measured.
pub struct Load {
    /// For each burst, the time from when it was due until all its messages were acknowledged.
    nanos: Vec<u64>,
    /// How many cores the host of a virtual machine has given to other guests, on average ("steal" in /proc/stat).
    pub stolen_cores: f64,
}

impl Load {
    /// Returns the latency of the bursts.
    pub fn latency(&self) -> Option<Latency> {
        Latency::of(self.nanos.clone())
    }

    /// Returns how long the slowest burst took.
    pub fn longest_seconds(&self) -> f64 {
        whole(self.nanos.iter().copied().max().unwrap_or_default()) / 1e9
    }

    /// Whether the host has taken so much that the latency says little of the servers. That alone can make the p99 five times as long.
    pub fn is_disturbed(&self) -> bool {
        self.stolen_cores > STOLEN_CORES_MAX
    }
}

/// Returns the subjects of the messages that are due together.
pub fn burst() -> impl Iterator<Item = String> {
    std::iter::repeat_n("s.a".to_owned(), BURST)
}

/// Writes while `work` runs.
///
/// # Errors
/// Those of `work` and of the writer.
pub fn under_load(writer: &mut Writer, work: impl FnOnce() -> Result<(), BenchError>) -> Result<Load, BenchError> {
    beside(|is_done| write_until(writer, is_done), work)
}

/// Runs `load` on another thread, and sets its flag when `work` has ended.
///
/// # Errors
/// Those of either.
pub fn beside<T: Send>(
    load: impl FnOnce(&AtomicBool) -> Result<T, BenchError> + Send,
    work: impl FnOnce() -> Result<(), BenchError>,
) -> Result<T, BenchError> {
    let is_done = AtomicBool::new(false);
    thread::scope(|scope| {
        let load = scope.spawn(|| load(&is_done));
        let result = work();
        is_done.store(true, Ordering::Relaxed);
        result.and(load.join().unwrap_or(Err(BenchError::Abandoned)))
    })
}

/// Bursts that become due while the writer waits are sent together afterwards, so a stall keeps the rate and counts for each of them.
fn write_until(writer: &mut Writer, is_done: &AtomicBool) -> Result<Load, BenchError> {
    let (start, stolen_before, mut nanos) = (Instant::now(), stolen_seconds()?, Vec::new());
    let mut next = start;
    while nanos.is_empty() || !is_done.load(Ordering::Relaxed) {
        thread::sleep(next.saturating_duration_since(Instant::now()));
        let (now, mut due) = (Instant::now(), Vec::new());
        while next <= now {
            due.push(next);
            next += BURST_INTERVAL;
        }
        writer.write(due.iter().flat_map(|_| burst()))?;
        nanos.extend(due.iter().map(|at| u64::try_from(at.elapsed().as_nanos()).unwrap_or(u64::MAX)));
    }
    Ok(Load { nanos, stolen_cores: (stolen_seconds()? - stolen_before) / start.elapsed().as_secs_f64() })
}
