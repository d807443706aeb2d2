//! What streams may be made: the account's number of streams, and the bytes that it and the server can still promise.

use std::sync::atomic::Ordering;

use jetstream_api::{
    API_LEVEL, AccountInfo, AccountLimits, ApiError, ApiStats, ErrorCode, StorageType, StreamConfig, TierUsage,
};

use super::account::JsAccount;

impl JsAccount {
    /// Whether the account has limits for a stream's number of replicas.
    ///
    /// # Errors
    /// 10120 if it has tiers, but not this one.
    pub(super) fn check_tier(&self, config: &StreamConfig) -> Result<(), ApiError> {
        let tiers = self.tiers.lock();
        let has_limits = tiers.is_empty() || tiers.contains_key(&format!("R{}", config.num_replicas.max(1)));
        if has_limits { Ok(()) } else { Err(ErrorCode::NoLimits.error()) }
    }

    /// Whether the account may have another stream, whatever that one takes.
    ///
    /// # Errors
    /// 10027 for too many streams, 10026 if it allows more consumers than the account.
    pub(super) fn check_counts(&self, config: &StreamConfig) -> Result<(), ApiError> {
        self.check_tier(config)?;
        let max = self.limits().max_streams;
        if max > 0 && self.count_beside(&config.name) >= max.unsigned_abs() {
            return Err(ErrorCode::MaximumStreamsLimit.error());
        }
        self.check_consumers_max(config)
    }

    /// Whether a stream may be made beside the account's other ones.
    ///
    /// # Errors
    /// As [`JsAccount::check_counts`] and [`JsAccount::check_reservation`].
    pub(super) fn check_new_stream(&self, config: &StreamConfig) -> Result<(), ApiError> {
        self.check_counts(config)?;
        self.check_reservation(config, config.max_bytes, 0)
    }

    fn check_consumers_max(&self, config: &StreamConfig) -> Result<(), ApiError> {
        let max = self.limits().max_consumers;
        let is_over = config.max_consumers > 0 && max > 0 && config.max_consumers > max;
        if is_over { Err(ErrorCode::MaximumConsumersLimit.error()) } else { Ok(()) }
    }

    /// Whether `bytes` more may be reserved for a stream that holds `kept` reserved already.
    ///
    /// # Errors
    /// 10026 if it allows more consumers than the account, 10028 and 10047 if account or server can't promise the bytes.
    pub(super) fn check_reservation(&self, config: &StreamConfig, bytes: i64, kept: i64) -> Result<(), ApiError> {
        self.check_tier(config)?;
        self.check_consumers_max(config)?;
        let limits = self.limits();
        let (storage, room) = (config.storage, self.context().settings().room);
        let (max, server_max, code) = match storage {
            StorageType::Memory => (limits.max_memory, room.memory_bytes, ErrorCode::MemoryResourcesExceeded),
            StorageType::File => (limits.max_storage, room.store_bytes, ErrorCode::StorageResourcesExceeded),
        };
        let reserved = self.reserved_beside(&config.name, storage).saturating_add(kept.max(0));
        // A stream without a limit wants at least something.
        let wanted = if bytes < 0 { 1 } else { bytes };
        let is_over = max >= 0 && reserved.saturating_add(wanted) > max;
        let reserved_everywhere = self.usage().server().reserved(storage);
        if is_over || reserved_everywhere.saturating_add(wanted.unsigned_abs()) > server_max {
            return Err(code.error());
        }
        Ok(())
    }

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
            ..AccountInfo::default()
        };
        for (name, limits) in self.tiers.lock().iter() {
            let tier = self.tier_usage(Some(name.strip_prefix('R').and_then(|count| count.parse().ok()).unwrap_or(0)));
            let consumers = if tier.streams == all.streams { consumers } else { 0 };
            info.tiers.insert(name.clone(), TierUsage { consumers, limits: *limits, ..tier });
            info.limits = AccountLimits {
                max_memory: 0,
                max_storage: 0,
                max_streams: 0,
                max_consumers: 0,
                max_ack_pending: 0,
                memory_max_stream_bytes: 0,
                storage_max_stream_bytes: 0,
                max_bytes_required: false,
            };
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
        if let Some(table) = self.context().cluster().map(|cluster| cluster.table()) {
            for replicas in (1..=5).filter(|replicas| tier.is_none_or(|tier| tier == *replicas)) {
                let totals = table.totals(self.name(), Some(replicas));
                sum.streams += totals.streams;
                sum.reserved_memory = sum.reserved_memory.saturating_add(totals.memory_bytes);
                sum.reserved_storage = sum.reserved_storage.saturating_add(totals.file_bytes);
            }
        } else if tier.is_none_or(|tier| tier == 1) {
            sum.streams = self.stream_count() as u64;
            (sum.reserved_memory, sum.reserved_storage) =
                (usage.reserved(StorageType::Memory), usage.reserved(StorageType::File));
        }
        sum
    }
}
