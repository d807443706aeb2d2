//! TTLs in buckets that mirror or source other buckets.
//!
//! The marker of an expired key is a message with a TTL, and so is a key that was created with one. Servers copy such messages, but
//! expire them only in a stream that allows TTLs. The origin may get TTLs later, or be out of reach, so every copy allows them.
//!
//! Source: ADR-43, per-message TTL.

use client::JetStream;
use jetstream_api::key_value::BucketName;
use jetstream_api::{StreamConfig, stream_features};

/// Whether a stream is a bucket with a mirror or sources, and does not allow TTLs although it could.
pub(crate) async fn are_missing(config: &StreamConfig, jetstream: &JetStream) -> bool {
    let is_copy =
        BucketName::of_stream(&config.name).is_some() && (config.mirror.is_some() || !config.sources.is_empty());
    if !is_copy || config.allow_msg_ttl || config.allow_msg_counter || config.sealed {
        return false;
    }
    jetstream.require(stream_features(&StreamConfig { allow_msg_ttl: true, ..StreamConfig::default() })).await.is_ok()
}
