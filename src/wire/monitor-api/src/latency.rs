//! What `/jsz?latency=1` adds: the durations of syncs and commits, and the lag of replicas. nats-server reports none of it.

use std::time::Duration;

use go_json::duration;
use serde::{Deserialize, Serialize};

/// The durations that a server measures. Without a cluster, it has only `store_sync`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ServerLatency {
    /// Synced writes to the Raft log.
    pub log_sync: Latency,
    /// Syncs of streams with one replica, and of their consumers.
    pub store_sync: Latency,
    /// From the append of an entry to its commit, in the groups that it leads. Each group times one entry at a time.
    pub commit: Latency,
    /// How late a sleeping thread wakes up, five times a second. It shows a process that is paused or gets no CPU.
    pub timer_delay: Latency,
    /// The lag of each follower in the groups that it leads, sampled at a commit, at most ten times a second.
    pub lag_time: Latency,
    /// The same in bytes, since the start.
    pub lag_bytes: SizeHistogram,
}

/// Sizes in bytes, counted in buckets.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SizeHistogram {
    /// The upper bound of each bucket but the last, which has none.
    pub bounds: Vec<u64>,
    /// The number of sizes in each bucket.
    pub counts: Vec<u64>,
    pub sum: u64,
}

/// The durations of one kind.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Latency {
    /// Since the start.
    pub total: DurationHistogram,
    /// In the last 5 to 10 s.
    pub recent: DurationHistogram,
}

/// Durations, counted in buckets.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DurationHistogram {
    /// The upper bound of each bucket but the last, which has none.
    pub bounds_ns: Vec<u64>,
    /// The number of durations in each bucket.
    pub counts: Vec<u64>,
    #[serde(with = "duration")]
    pub sum: Duration,
}

impl DurationHistogram {
    /// Returns the number of durations.
    pub fn count(&self) -> u64 {
        self.counts.iter().copied().fold(0, u64::saturating_add)
    }

    /// Returns their average; `None` without any.
    pub fn mean(&self) -> Option<Duration> {
        u64::try_from(self.sum.as_nanos().checked_div(self.count().into())?).ok().map(Duration::from_nanos)
    }

    /// Returns the first bound that this share of the durations does not exceed, or else the last; `None` without any.
    pub fn percentile(&self, percent: u8) -> Option<Duration> {
        let wanted = (u128::from(self.count()) * u128::from(percent)).div_ceil(100).max(1);
        let mut seen = 0;
        let bucket = self.counts.iter().position(|count| {
            seen += u128::from(*count);
            seen >= wanted
        })?;
        self.bounds_ns.get(bucket).or(self.bounds_ns.last()).copied().map(Duration::from_nanos)
    }

    /// Returns the durations that were added since an earlier report; all if the server has restarted.
    pub fn since(&self, earlier: &Self) -> Self {
        let counts = self.counts.iter().zip(&earlier.counts).map(|(now, before)| now.checked_sub(*before));
        match counts.collect::<Option<Vec<u64>>>().filter(|_| self.bounds_ns == earlier.bounds_ns) {
            Some(counts) => {
                Self { bounds_ns: self.bounds_ns.clone(), counts, sum: self.sum.saturating_sub(earlier.sum) }
            }
            None => self.clone(),
        }
    }
}

/// What the leader of a replicated stream measures.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Replication {
    /// The number of commits that this leader has timed.
    pub commits: u64,
    /// The moving average of their durations.
    #[serde(with = "duration")]
    pub commit_latency: Duration,
    /// The replicas that are not current.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lagging: Vec<ReplicaLag>,
}

/// An estimate of how far a replica is behind.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReplicaLag {
    pub server: String,
    /// The bytes of the committed entries that it lacks, or of the rest of the snapshot that it fetches.
    pub bytes: u64,
    /// The time since the first of these entries was committed, at most since the election of the leader.
    #[serde(with = "duration")]
    pub time: Duration,
}

impl Replication {
    /// Returns the lag of the replica on a server, in bytes and time.
    pub fn lag_of(&self, server: &str) -> (u64, Duration) {
        self.lagging.iter().find(|lag| lag.server == server).map(|lag| (lag.bytes, lag.time)).unwrap_or_default()
    }

    /// Returns the largest lag of a replica, in bytes and time.
    pub fn lag_max(&self) -> (u64, Duration) {
        self.lagging.iter().fold((0, Duration::ZERO), |(bytes, time), lag| (bytes.max(lag.bytes), time.max(lag.time)))
    }
}

impl ReplicaLag {
    /// Returns the lag of all replicas on a server according to the leaders in these reports: the sum of their bytes, and the
    /// longest time.
    pub fn of_server<'a>(server: &str, reports: impl IntoIterator<Item = &'a crate::Jsz>) -> (u64, Duration) {
        let streams = reports.into_iter().flat_map(|jsz| &jsz.account_details).flat_map(|account| &account.streams);
        let lags = streams.filter_map(|stream| Some(stream.replication.as_ref()?.lag_of(server)));
        lags.fold((0, Duration::ZERO), |all, (bytes, time)| (bytes.saturating_add(all.0), time.max(all.1)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_come_from_the_buckets() {
        let ns = Duration::from_nanos;
        let of = |counts: [u64; 3], sum| DurationHistogram {
            bounds_ns: vec![10, 100],
            counts: counts.to_vec(),
            sum: ns(sum),
        };
        let (earlier, now) = (of([5, 0, 0], 20), of([5, 4, 1], 500));
        assert_eq!([50, 51, 100].map(|percent| now.percentile(percent)), [10, 100, 100].map(|it| Some(ns(it))));
        assert_eq!((now.mean(), now.since(&earlier)), (Some(ns(50)), of([0, 4, 1], 480)));
        assert_eq!(earlier.since(&now), earlier, "the server has restarted");
        assert_eq!((now.since(&now).mean(), now.since(&now).percentile(50)), (None, None));
    }
}
