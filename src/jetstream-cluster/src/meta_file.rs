//! The JSON of `meta.inf`, as nats-server writes it.

use clock::Timestamp;
use jetstream_api::time::time_text;
use jetstream_api::{ConsumerConfig, StreamConfig, json};
use serde::Serialize;

#[derive(Serialize)]
struct StreamMeta<'a> {
    #[serde(rename = "Created")]
    created: String,
    #[serde(flatten)]
    config: &'a StreamConfig,
}

#[derive(Serialize)]
struct ConsumerMeta<'a> {
    #[serde(rename = "Created")]
    created: String,
    #[serde(rename = "Name")]
    name: &'a str,
    #[serde(flatten)]
    config: &'a ConsumerConfig,
}

/// The JSON of a stream's `meta.inf`.
#[must_use]
pub fn stream_meta(config: &StreamConfig, created: Timestamp) -> Vec<u8> {
    json::encode(&StreamMeta { created: time_text(created), config })
}

/// The JSON of a consumer's `meta.inf`.
#[must_use]
pub fn consumer_meta(config: &ConsumerConfig, created: Timestamp) -> Vec<u8> {
    json::encode(&ConsumerMeta { created: time_text(created), name: &config.name, config })
}
