//! Limits that all groups of a server share.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use meter::Meter;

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
    pub budget: Meter,
    /// Counts the bytes in flight of all followers while the disk is nearly full. The space that is left limits them.
    pub promised: Meter,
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
            budget: Meter::new(512 * MIB),
            promised: Meter::new(u64::MAX),
            lag_bytes_max: 64 * MIB,
            catch_up_bytes_max: 10 * 1024 * MIB,
            catch_up_period: Duration::from_secs(10),
            claims: LogClaims::default(),
            commit_latency: Arc::default(),
            follower_lag: Arc::default(),
        }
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
