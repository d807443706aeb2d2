//! What an account may add: bytes, whichever way they come, and consumers. `admission` decides about streams.

use std::collections::BTreeMap;

use jetstream::{ConsumerCounts, Footprint};
use jetstream_api::{ApiError, ConsumerConfig, ErrorCode, REPLICAS_MAX, StorageType, StreamConfig};
use jetstream_meta::{ClusterMetadata, StreamRecord};
use parking_lot::Mutex;
use raft_group::StreamId;
use store::DiskFill;

use super::account::JsAccount;
use super::consumer_replicas::is_replicated;
use super::usage::StreamUsage;

/// How many consumers may feed mirrors and sources from one stream, if its account allows fewer ordinary ones.
const FEEDING_CONSUMERS_MIN: u64 = 1000;

/// The streams with a consumer for each MQTT subscription with QoS 1 or 2, and for each session with QoS 2.
const MQTT_STREAMS: [&str; 2] = ["$MQTT_msgs", "$MQTT_out"];

impl JsAccount {
    /// Whether less than the reserve of the disk is free.
    pub(crate) fn lacks_disk_space(&self) -> bool {
        self.context().disk_reserve.room().fill >= DiskFill::Reserve
    }

    /// Counts a stream that holds the first footprint with the second on top, if server and account have room for that.
    ///
    /// # Errors
    /// 10023 if the server is full, 10002 if the account is, 10120 if the stream's tier was dropped.
    pub(crate) fn admit_bytes(
        &self,
        stream: &StreamUsage,
        storage: StorageType,
        (held, more): (Footprint, Footprint),
    ) -> Result<(), ApiError> {
        let mut tier = 1;
        let admitted = self.usage().admit(stream, storage, (held, more), |replicas| {
            tier = replicas;
            self.limits_of(replicas)
        });
        if admitted.is_err() {
            self.policy().select(tier)?;
        }
        if let Err(error) = &admitted
            && self.may_report_full()
        {
            let kind = if storage == StorageType::Memory { "memory" } else { "file" };
            let name = self.name();
            if error.is(ErrorCode::InsufficientResources) {
                tracing::error!(
                    "JetStream {kind} resource limits exceeded for server: account {name:?} cannot store more"
                );
            } else {
                tracing::warn!("JetStream {kind} resource limits exceeded for account: {name:?}");
            }
        }
        admitted
    }

    /// Returns the room that a stream of `bytes` needs for another number of replicas, and the room that the account has.
    ///
    /// # Errors
    /// 10028 or 10047 if it needs more than there is.
    pub(crate) fn check_scaling(&self, old: &StreamConfig, replicas: i64, bytes: u64) -> Result<(u64, u64), ApiError> {
        // The planner has better errors for a number that is invalid or has no tier.
        if replicas > REPLICAS_MAX || self.policy().select(replicas).is_err() {
            return Ok((0, 0));
        }
        let limits = self.limits_of(replicas);
        // With tiers, all replicas move to another one.
        let added = if limits.is_tier && replicas != old.num_replicas { replicas } else { replicas - old.num_replicas };
        let wanted = bytes.saturating_mul(added.max(0).unsigned_abs());
        let left = self.usage().left(old.storage, replicas, &limits).unwrap_or(0);
        if wanted > left { Err(no_room(old.storage)) } else { Ok((wanted, left)) }
    }

    /// Takes that room. The stream's leader has the latest figures, but only the meta leader sees the updates of all streams.
    ///
    /// # Errors
    /// As [`JsAccount::check_scaling`]; 10008 if that depends on other streams whose new replicas are not counted yet.
    pub(crate) fn admit_scaling(&self, old: &StreamRecord, replicas: i64, bytes: u64) -> Result<(), ApiError> {
        let mut granted = self.scalings.0.lock();
        let (bytes, left) = self.check_scaling(&old.config, replicas, bytes)?;
        if bytes == 0 {
            return Ok(());
        }
        let limits = self.limits_of(replicas);
        let storage = old.config.storage;
        let competes = |it: &&Scaling| {
            it.stream != old.id && it.storage == storage && (!limits.is_tier || it.replicas == replicas)
        };
        // Their replicas may be counted in part already, so the request waits instead of failing.
        if granted.iter().filter(competes).fold(bytes, |sum, it| sum.saturating_add(it.bytes)) > left {
            let mut error = ErrorCode::ClusterNotAvail.error();
            error.description.push_str(": other streams that are being scaled may need the room of the account");
            return Err(error);
        }
        granted.retain(|it| it.stream != old.id);
        granted.push(Scaling { stream: old.id, storage, replicas, bytes, heartbeats_left: HEARTBEATS_TO_BEGIN });
        Ok(())
    }

    /// Counts consumers of a stream by the tier that they count for: that of their own number of replicas if the account has
    /// it, and otherwise that of the stream.
    pub(crate) fn consumers_by_tier<'a>(
        &self,
        stream: &StreamConfig,
        consumers: impl Iterator<Item = &'a ConsumerConfig>,
    ) -> BTreeMap<i64, ConsumerCounts> {
        let policy = self.policy();
        let of_stream = stream.num_replicas.max(1);
        let tiers: Vec<_> = (1..of_stream).filter_map(|replicas| policy.select(replicas).ok()?.1).collect();
        let mut counts = BTreeMap::<_, ConsumerCounts>::new();
        for consumer in consumers {
            let replicas = if is_replicated(consumer, stream) { consumer.num_replicas } else { 1 };
            let tier = if tiers.contains(&replicas) { replicas } else { of_stream };
            counts.entry(tier).or_default().combine(ConsumerCounts::of(consumer), u64::saturating_add);
        }
        counts
    }

    /// Checks that a stream may have these consumers. Each kind is only checked if it is `added`, because limits can be lowered.
    ///
    /// Those that feed mirrors and sources do not count for `max_consumers`. Any client can create one, so they have a limit of
    /// their own in an account that limits consumers.
    ///
    /// # Errors
    /// 10026; 10120 if the account lacks the stream's tier.
    pub(crate) fn admit_consumers<'a>(
        &self,
        stream: &StreamConfig,
        (present, configs): (ConsumerCounts, impl Iterator<Item = &'a ConsumerConfig>),
        added: &[ConsumerConfig],
    ) -> Result<(), ApiError> {
        let policy = self.policy();
        let of_account = policy.select(stream.num_replicas)?.0.max_consumers;
        let feeding_max = consumers_max(-1, of_account, None).map(|max| max.max(FEEDING_CONSUMERS_MIN));
        let settings = self.context().settings();
        let by_default = if MQTT_STREAMS.contains(&stream.name.as_str()) {
            Some(settings.mqtt_consumers_default_max)
        } else {
            settings.limits.default_max_consumers
        };
        // A stream may have very many consumers, so they are only visited if a tier limits them.
        let is_tiered = policy.tiers.values().any(|limits| limits.max_consumers > 0);
        let by_tier = is_tiered.then(|| self.consumers_by_tier(stream, configs));
        let exceeds =
            |present: u64, added: u64, max: Option<u64>| added > 0 && max.is_some_and(|max| present + added > max);
        let mut all = present;
        for (tier, added) in self.consumers_by_tier(stream, added.iter()) {
            let of_tier = policy.select(tier)?.0.max_consumers;
            let in_tier = by_tier.as_ref().map_or(present, |counts| counts.get(&tier).copied().unwrap_or_default());
            let all_max = consumers_max(stream.max_consumers, -1, by_default.filter(|_| of_tier <= 0));
            if exceeds(in_tier.limited, added.limited, consumers_max(-1, of_tier, None))
                || exceeds(all.limited, added.limited, all_max)
                || exceeds(all.all - all.limited, added.all - added.limited, feeding_max)
            {
                return Err(ErrorCode::MaximumConsumersLimit.error());
            }
            all.combine(added, u64::saturating_add);
        }
        Ok(())
    }
}

/// How many server heartbeats a scaling may take to reach the metadata, and its new replicas to be counted after it.
const HEARTBEATS_TO_BEGIN: u8 = 25;
const HEARTBEATS_TO_COUNT: u8 = 3;

/// The room that an account's streams were granted for new replicas, at most once for each stream.
#[derive(Debug, Default)]
pub(crate) struct Scalings(Mutex<Vec<Scaling>>);

#[derive(Debug)]
struct Scaling {
    stream: StreamId,
    storage: StorageType,
    replicas: i64,
    bytes: u64,
    heartbeats_left: u8,
}

impl Scalings {
    /// Forgets the scalings that are counted by now, or have never begun. Called once for each server heartbeat.
    pub(crate) fn review(&self, metadata: &ClusterMetadata) {
        self.0.lock().retain_mut(|it| {
            let Some(record) = metadata.stream(it.stream) else { return false };
            it.heartbeats_left = match (record.config.num_replicas == it.replicas, &record.origin) {
                (true, Some(_)) => HEARTBEATS_TO_COUNT,
                (true, None) => it.heartbeats_left.min(HEARTBEATS_TO_COUNT + 1) - 1,
                (false, _) => it.heartbeats_left - 1,
            };
            it.heartbeats_left > 0
        });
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
        let replicas = if account.context().is_clustered() { config.num_replicas.max(1) } else { 1 };
        Self { account, config, replicas, usage: StreamUsage::promise(replicas) }
    }

    /// Takes room for `bytes` in each replica, in place of what it had.
    ///
    /// # Errors
    /// 10028 or 10047. The restore must end then.
    pub(crate) fn resize(&self, bytes: u64) -> Result<(), ApiError> {
        let storage = self.config.storage;
        let more = bytes.saturating_sub(self.usage.message_bytes());
        if storage == StorageType::File && more > 0 {
            self.account.context().admit_to_disk(more, DiskFill::Short)?;
        }
        let wanted = (Footprint::default(), Footprint::of_messages(bytes));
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
        let usage = self.account.usage();
        let limits = self.account.limits_of(replicas);
        let storage = self.config.storage;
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
