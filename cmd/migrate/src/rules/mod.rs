//! The decisions of a migration. Nothing here has a connection, a file or a clock.

pub(crate) mod consumer;
pub(crate) mod holdings;
pub(crate) mod mapping;
pub(crate) mod plan;
pub(crate) mod stall;
pub(crate) mod state;
pub(crate) mod stream;
#[cfg(test)]
mod tests;

use jetstream_api::AccountInfo;

/// What one side of a migration supports.
#[derive(Clone, Debug, Default)]
pub(crate) struct Facts {
    pub(crate) is_nats_rs: bool,
    /// The name of the cluster; `None` for a single server.
    pub(crate) cluster: Option<String>,
    pub(crate) max_payload: usize,
    pub(crate) account: AccountInfo,
}

impl Facts {
    /// Whether consumers can be paused: since nats-server 2.11.
    pub(crate) fn pauses(&self) -> bool {
        self.account.api.level >= 1
    }

    /// Whether messages can be traced without being delivered: since nats-server 2.11.
    pub(crate) fn traces(&self) -> bool {
        self.account.api.level >= 1
    }

    /// Whether a mirror can become a stream of its own.
    pub(crate) fn promotes(&self) -> bool {
        self.account.api.level >= client::MIRROR_PROMOTION.level
    }

    /// Whether consumers can be reset to a sequence: since nats-server 2.14.
    pub(crate) fn resets(&self) -> bool {
        self.account.api.level >= 4
    }

    /// Whether a mirror remembers message IDs without rejecting messages for them: since nats-server 2.14.
    ///
    /// Observed: a cluster of nats-server 2.15.1 creates mirrors without their `duplicate_window`.
    pub(crate) fn mirrors_keep_ids(&self) -> bool {
        self.account.api.level >= 4 && (self.is_nats_rs || self.cluster.is_none())
    }

    /// Whether a new mirror can skip sequences by the response for its consumer. Otherwise it skips them as a gap.
    ///
    /// Observed: in a cluster of nats-server 2.15.1 only the leader skips, and its followers stop at the next gap.
    pub(crate) fn mirrors_skip(&self) -> bool {
        self.is_nats_rs || self.cluster.is_none()
    }

    /// Whether streams in memory can be restored: since nats-server 2.15.
    pub(crate) fn restores_memory(&self) -> bool {
        self.account.api.level >= 5
    }
}
