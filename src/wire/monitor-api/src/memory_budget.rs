//! [`MemoryBudgetVarz`]: how much memory a server may use, what uses it, and which streams are slowed. nats-server has no such report.

use serde::{Deserialize, Serialize};

/// The uses are estimates, in bytes. Connections, subscriptions and consumers are not counted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MemoryBudgetVarz {
    pub limit: u64,
    /// `machine`, `cgroup`, `GOMEMLIMIT` or `memory_budget`.
    pub source: String,
    /// The part of the limit that is for these uses.
    pub usable: u64,
    /// What the server has measured that it uses in all; an embedded one counts it.
    pub used: u64,
    /// The messages of streams in memory.
    pub messages: u64,
    /// Subjects and blocks of all streams, message IDs and open batches.
    pub indexes: u64,
    pub caches: u64,
    /// Messages that are arriving, or wait for their stream, a sync or a quorum.
    pub publishes: u64,
    /// Raft entries in memory.
    pub replication: u64,
    /// Messages that wait for a connection.
    pub deliveries: u64,
    /// The streams that were slowed within the last minute, or have lost messages within ten, up to a limit.
    pub slowed: Vec<SlowedStream>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct SlowedStream {
    pub account: String,
    pub stream: String,
    /// The reason of a [`Symptom`](crate::Symptom).
    pub reason: String,
    /// The messages that it has dropped for this reason, since it was listed.
    pub dropped: u64,
    /// The longest wait of a publisher since then.
    pub longest_wait_ms: u64,
}

impl MemoryBudgetVarz {
    /// Each use with the name of its field.
    pub fn uses(&self) -> [(&'static str, u64); 6] {
        [
            ("messages", self.messages),
            ("indexes", self.indexes),
            ("caches", self.caches),
            ("publishes", self.publishes),
            ("replication", self.replication),
            ("deliveries", self.deliveries),
        ]
    }
}
