//! What an account may add: bytes, whichever way they come, and consumers. `admission` decides about streams.

use jetstream::{ConsumerCounts, Footprint};
use jetstream_api::{ApiError, ErrorCode, StorageType, StreamConfig};

use super::account::JsAccount;
use super::usage::StreamUsage;

/// How many consumers may feed mirrors and sources from one stream, if its account allows fewer ordinary ones.
const FEEDING_CONSUMERS_MIN: u64 = 1000;

impl JsAccount {
    /// Counts a stream that holds the first footprint with the second on top, if server and account have room for that.
    ///
    /// # Errors
    /// 10023 if the server is full, 10002 if the account is, 10047 if the disk is.
    pub(crate) fn admit_bytes(
        &self,
        stream: &StreamUsage,
        storage: StorageType,
        (held, more): (Footprint, Footprint),
    ) -> Result<(), ApiError> {
        // The rest of the disk is for the Raft log, which all replicas of this server need.
        let lacks_space = || self.context().cluster().is_some_and(|cluster| cluster.node().lacks_space());
        if storage == StorageType::File && more.message_bytes > 0 && lacks_space() {
            return Err(ErrorCode::StorageResourcesExceeded.error());
        }
        let admitted = self.usage().admit(stream, storage, (held, more), |replicas| self.limits_of(replicas));
        if let Err(error) = &admitted
            && self.may_tell_full()
        {
            let whose = if error.is(ErrorCode::InsufficientResources) { "server" } else { "account" };
            let kind = if storage == StorageType::Memory { "memory" } else { "storage" };
            tracing::warn!("JetStream {kind} limits of the {whose} are reached: '{}' can't store more", self.name());
        }
        admitted
    }

    /// Checks that the account has room for a stream of `bytes` when it goes from one number of replicas to another.
    ///
    /// # Errors
    /// 10028 or 10047.
    pub(crate) fn check_scaling(&self, old: &StreamConfig, replicas: i64, bytes: u64) -> Result<(), ApiError> {
        let limits = self.limits_of(replicas);
        // With tiers, all replicas move to another one.
        let added = if limits.is_tier && replicas != old.num_replicas { replicas } else { replicas - old.num_replicas };
        let wanted = bytes.saturating_mul(added.max(0).unsigned_abs());
        let left = self.usage().left(old.storage, replicas, &limits).unwrap_or(0);
        if wanted > left { Err(no_room(old.storage)) } else { Ok(()) }
    }

    /// Checks that a stream may have these consumers. Each kind is only checked if it is `added`, because limits can be lowered.
    ///
    /// Those that feed mirrors and sources do not count for `max_consumers`. Any client can create one, so they have a limit of
    /// their own in an account that limits consumers.
    ///
    /// # Errors
    /// 10026; 10120 if the account lacks the stream's tier.
    pub(crate) fn admit_consumers(
        &self,
        stream: &StreamConfig,
        present: ConsumerCounts,
        added: ConsumerCounts,
    ) -> Result<(), ApiError> {
        let of_account = self.policy().select(stream.num_replicas)?.0.max_consumers;
        let by_default = self.context().settings().limits.default_max_consumers;
        let limited_max = consumers_max(stream.max_consumers, of_account, by_default);
        let feeding_max = consumers_max(-1, of_account, None).map(|max| max.max(FEEDING_CONSUMERS_MIN));
        let exceeds =
            |present: u64, added: u64, max: Option<u64>| added > 0 && max.is_some_and(|max| present + added > max);
        if exceeds(present.limited, added.limited, limited_max)
            || exceeds(present.all - present.limited, added.all - added.limited, feeding_max)
        {
            return Err(ErrorCode::MaximumConsumersLimit.error());
        }
        Ok(())
    }
}

/// The room of a stream that is being restored, until the stream counts itself.
pub(crate) struct RestoreRoom<'a> {
    account: &'a JsAccount,
    config: &'a StreamConfig,
    replicas: i64,
    usage: StreamUsage,
}

impl<'a> RestoreRoom<'a> {
    /// No room yet.
    pub(crate) fn new(account: &'a JsAccount, config: &'a StreamConfig) -> Self {
        let replicas = if account.context().cluster().is_some() { config.num_replicas.max(1) } else { 1 };
        Self { account, config, replicas, usage: StreamUsage::promise(replicas) }
    }

    /// Takes room for `bytes` in each replica, in place of what it had.
    ///
    /// # Errors
    /// 10028 or 10047. It has no room then.
    pub(crate) fn resize(&self, bytes: u64) -> Result<(), ApiError> {
        let (storage, wanted) = (self.config.storage, (Footprint::default(), Footprint::of_messages(bytes)));
        self.account.admit_bytes(&self.usage, storage, wanted).map_err(|_| no_room(storage))
    }

    /// Ends, because the stream is open and counts its own bytes. From now on they count for all its replicas.
    pub(crate) fn pass_to(self, stream: &StreamUsage) {
        if self.replicas > 1 {
            self.account.usage().set_tier(stream, self.config);
        }
    }

    /// Returns the most room that it could get now.
    pub(crate) fn most(&self) -> u64 {
        let replicas = self.replicas;
        let (usage, limits, storage) = (self.account.usage(), self.account.limits_of(replicas), self.config.storage);
        let of_account = usage.left(storage, replicas, &limits).unwrap_or(0) / replicas.unsigned_abs();
        let of_server = limits.server.of(storage).saturating_sub(usage.server().bytes(storage));
        of_account.min(of_server).saturating_add(self.usage.message_bytes())
    }
}

impl Drop for RestoreRoom<'_> {
    fn drop(&mut self) {
        self.account.usage().uncount(&self.usage, self.config.storage);
    }
}

/// The error for a stream that does not fit as a whole.
pub(crate) fn no_room(storage: StorageType) -> ApiError {
    match storage {
        StorageType::Memory => ErrorCode::MemoryResourcesExceeded.error(),
        StorageType::File => ErrorCode::StorageResourcesExceeded.error(),
    }
}

/// How many consumers a stream may have: the lower one of its limit and its account's. If neither says, the server does.
///
/// Observed: nats-server 2.15.1. 0 and negative numbers are no limits.
fn consumers_max(of_stream: i64, of_account: i64, by_default: Option<i64>) -> Option<u64> {
    let said = |max: i64| u64::try_from(max).ok().filter(|max| *max > 0);
    said(of_stream).into_iter().chain(said(of_account)).min().or_else(|| by_default.and_then(said))
}

#[cfg(test)]
mod tests {
    use super::consumers_max;

    #[test]
    fn the_lower_limit_of_consumers_counts() {
        let max = |of_stream, of_account| consumers_max(of_stream, of_account, Some(4));
        assert_eq!([max(-1, -1), max(0, 5), max(6, 0)], [Some(4), Some(5), Some(6)]);
        assert_eq!([max(3, 2), max(2, 3), consumers_max(-1, 0, None)], [Some(2), Some(2), None]);
    }
}
