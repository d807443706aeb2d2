//! Limits that all groups of a server share.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crate::latency::{LagRecorder, LatencyRecorder};

const MIB: u64 = 1 << 20;

/// How groups use disk and memory.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Whether entries are synced before they count. False with `sync_interval`; terms and votes are always synced.
    pub syncs_entries: bool,
    /// Bytes of entries in one append. A single entry may be larger.
    pub append_bytes_max: u64,
    /// Bytes in flight above which a leader accepts no messages, and bytes that it keeps in memory for followers.
    pub window_bytes_max: u64,
    /// The same limit for all groups together.
    pub budget: WindowBudget,
    /// Bytes of the log before its snapshot that a leader keeps for members that lag.
    pub lag_bytes_max: u64,
    /// The same for members that fetch a snapshot, until they have caught up.
    pub catch_up_bytes_max: u64,
    /// Publishers are slowed down when such a member has come no closer in this time.
    pub catch_up_period: Duration,
    /// The members for which the leaders of this server keep their logs.
    pub claims: LogClaims,
    /// The time from the append of an entry to its commit, for the leaders of this server.
    pub commit_latency: Arc<LatencyRecorder>,
    /// The lag of their followers, sampled at commits.
    pub follower_lag: Arc<LagRecorder>,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            syncs_entries: true,
            append_bytes_max: MIB,
            window_bytes_max: 16 * MIB,
            budget: WindowBudget::new(512 * MIB),
            lag_bytes_max: 64 * MIB,
            catch_up_bytes_max: 10 * 1024 * MIB,
            catch_up_period: Duration::from_secs(10),
            claims: LogClaims::default(),
            commit_latency: Arc::default(),
            follower_lag: Arc::default(),
        }
    }
}

/// Each account keeps this fraction of a [`WindowBudget`].
const SHARES: u64 = 16;

/// Counts the entries that the groups of a server hold in memory. Clones share the count.
///
/// The groups of one account may use the whole budget. Each other account then still gets a sixteenth of it, until twice the
/// budget is in use.
#[derive(Clone, Debug)]
pub struct WindowBudget {
    used_bytes: Arc<AtomicU64>,
    /// The part of one account.
    own_bytes: Arc<AtomicU64>,
    bytes_max: u64,
}

impl WindowBudget {
    /// Creates an unused budget.
    pub fn new(bytes_max: u64) -> Self {
        Self { used_bytes: Arc::default(), own_bytes: Arc::default(), bytes_max }
    }

    /// Returns the same budget for the groups of another account.
    pub fn new_share(&self) -> Self {
        Self { own_bytes: Arc::default(), ..self.clone() }
    }

    pub fn bytes_max(&self) -> u64 {
        self.bytes_max
    }

    /// Returns the bytes in all windows.
    pub fn used_bytes(&self) -> u64 {
        self.used_bytes.load(Ordering::Relaxed)
    }

    pub(crate) fn is_exceeded(&self) -> bool {
        let used = self.used_bytes();
        let max = self.bytes_max;
        used > max && (self.own_bytes.load(Ordering::Relaxed) > max / SHARES || used > max.saturating_mul(2))
    }

    /// Whether followers stop taking entries that their disk has no time for.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.used_bytes() > self.bytes_max.saturating_mul(2)
    }

    pub(crate) fn take(&self, bytes: u64) {
        self.used_bytes.fetch_add(bytes, Ordering::Relaxed);
        self.own_bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    pub(crate) fn release(&self, bytes: u64) {
        self.used_bytes.fetch_sub(bytes, Ordering::Relaxed);
        self.own_bytes.fetch_sub(bytes, Ordering::Relaxed);
    }
}

/// Counts the members that are catching up from leaders on this server. Clones share the count.
#[derive(Clone, Debug, Default)]
pub struct LogClaims(Arc<AtomicU64>);

/// One of them, until it is dropped.
#[derive(Debug)]
pub(crate) struct LogClaim(LogClaims);

impl LogClaims {
    /// Whether there is such a member. Purging the log would restart its transfer.
    pub fn exist(&self) -> bool {
        self.0.load(Ordering::Relaxed) > 0
    }

    pub(crate) fn add(&self) -> LogClaim {
        self.0.fetch_add(1, Ordering::Relaxed);
        LogClaim(self.clone())
    }
}

impl Drop for LogClaim {
    fn drop(&mut self) {
        self.0.0.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_account_keeps_a_share_of_a_budget_that_another_has_used_up() {
        let stalled = WindowBudget::new(1600);
        let other = stalled.new_share();
        stalled.take(1601);
        other.take(100);
        assert_eq!((stalled.is_exceeded(), other.is_exceeded(), other.used_bytes()), (true, false, 1701));
        other.take(1);
        assert!(other.is_exceeded(), "it has more than its share");
        other.release(100);
        stalled.take(1599);
        assert!(other.is_exceeded(), "all together have twice the budget");
    }
}
