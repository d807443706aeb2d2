//! What the streams of an account use and reserve, as account info reports it.

use std::sync::atomic::Ordering;

use jetstream_api::switches::{AccountFeatures, DEAD_LETTER, NAK_BACKOFF, ORDER_BY};
use jetstream_api::{API_LEVEL, AccountInfo, AccountLimits, ApiStats, StorageType, TierUsage};

use super::account::JsAccount;

/// What is shown where an account has no limits: beside its tiers, and for a tier that it lacks.
const NO_LIMITS: AccountLimits = AccountLimits {
    max_memory: 0,
    max_storage: 0,
    max_streams: 0,
    max_consumers: 0,
    max_ack_pending: 0,
    memory_max_stream_bytes: 0,
    storage_max_stream_bytes: 0,
    max_bytes_required: false,
};

impl JsAccount {
    /// The answer to who asks for the account's limits and use.
    pub(super) fn info(&self, consumers: u64) -> AccountInfo {
        let counters = self.api_counters();
        let all = self.tier_usage(None);
        let mut info = AccountInfo {
            memory: all.memory,
            storage: all.storage,
            reserved_memory: all.reserved_memory,
            reserved_storage: all.reserved_storage,
            streams: all.streams,
            consumers,
            limits: *self.limits(),
            domain: self.context().settings().domain.clone().unwrap_or_default(),
            api: ApiStats {
                level: API_LEVEL,
                total: counters.total.load(Ordering::Relaxed),
                errors: counters.errors.load(Ordering::Relaxed),
                inflight: 0,
            },
            nats_rs: Some(AccountFeatures {
                features: [ORDER_BY, DEAD_LETTER, NAK_BACKOFF].map(str::to_owned).into(),
                limits: self.context().settings().limits.into(),
            }),
            ..AccountInfo::default()
        };
        let mut tiers = self.tiers.lock().clone();
        if !tiers.is_empty() {
            // Streams stay when a later JWT drops their tier.
            for replicas in (1..=5).filter(|replicas| self.tier_usage(Some(*replicas)).streams > 0) {
                tiers.entry(format!("R{replicas}")).or_insert(NO_LIMITS);
            }
            info.limits = NO_LIMITS;
        }
        for (name, limits) in tiers {
            let tier = self.tier_usage(Some(name.strip_prefix('R').and_then(|count| count.parse().ok()).unwrap_or(0)));
            let consumers = if tier.streams == all.streams { consumers } else { 0 };
            info.tiers.insert(name, TierUsage { consumers, limits, ..tier });
        }
        info
    }

    /// What the streams with a number of replicas, or all streams, use and reserve on all servers.
    ///
    /// Observed: nats-server 2.15.1 counts the bytes of every replica, but a reservation once.
    fn tier_usage(&self, tier: Option<i64>) -> TierUsage {
        let usage = self.usage();
        let [memory, storage] = [StorageType::Memory, StorageType::File].map(|storage| usage.everywhere(storage, tier));
        let mut sum = TierUsage { memory, storage, ..TierUsage::default() };
        if let Some(metadata) = self.context().membership().map(|cluster| cluster.metadata()) {
            for replicas in (1..=5).filter(|replicas| tier.is_none_or(|tier| tier == *replicas)) {
                let totals = metadata.totals(self.name(), Some(replicas));
                sum.streams += totals.streams;
                sum.reserved_memory = sum.reserved_memory.saturating_add(totals.memory_bytes);
                sum.reserved_storage = sum.reserved_storage.saturating_add(totals.file_bytes);
            }
        } else if tier.is_none_or(|tier| tier == 1) {
            sum.streams = self.stream_count() as u64;
            sum.reserved_memory = usage.reserved(StorageType::Memory);
            sum.reserved_storage = usage.reserved(StorageType::File);
        }
        sum
    }
}
