//! The JetStream limits of an account JWT, in the form of those of the configuration.

use jwt::claims::{AccountLimits, JetStreamLimits};
use options::AccountJetStreamOptions;

/// `None` if the account has no JetStream.
pub(crate) fn jetstream_limits(limits: &AccountLimits) -> Option<AccountJetStreamOptions> {
    let has_storage = |limits: &JetStreamLimits| limits.mem_storage != 0 || limits.disk_storage != 0;
    let tiers = &limits.tiered_limits;
    if tiers.is_empty() {
        return has_storage(&limits.jetstream).then(|| tier_limits(&limits.jetstream));
    }
    tiers.values().any(has_storage).then(|| AccountJetStreamOptions {
        tiers: tiers.iter().map(|(name, limits)| (name.clone(), tier_limits(limits))).collect(),
        ..tier_limits(tiers.get("R1").unwrap_or(&JetStreamLimits::default()))
    })
}

fn tier_limits(limits: &JetStreamLimits) -> AccountJetStreamOptions {
    let limit = |value: i64| u64::try_from(value).ok();
    let positive = |value: i64| limit(value).filter(|value| *value > 0);
    AccountJetStreamOptions {
        memory_bytes_max: limit(limits.mem_storage),
        store_bytes_max: limit(limits.disk_storage),
        streams_max: limit(limits.streams),
        consumers_max: limit(limits.consumer),
        requires_max_bytes: limits.max_bytes_required,
        memory_stream_bytes_max: positive(limits.mem_max_stream_bytes),
        store_stream_bytes_max: positive(limits.disk_max_stream_bytes),
        ack_pending_max: positive(limits.max_ack_pending),
        ..AccountJetStreamOptions::default()
    }
}
