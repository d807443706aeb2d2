//! The JSON of `meta.inf`, as nats-server writes it.

use clock::Timestamp;
use jetstream_api::time::time_text;
use jetstream_api::{ConsumerConfig, StreamConfig, json, read_stored_consumer};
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
pub fn stream_meta(config: &StreamConfig, created: Timestamp) -> Vec<u8> {
    json::encode(&StreamMeta { created: time_text(created), config })
}

/// The JSON of a consumer's `meta.inf`.
pub fn consumer_meta(config: &ConsumerConfig, created: Timestamp) -> Vec<u8> {
    json::encode(&ConsumerMeta { created: time_text(created), name: &config.name, config })
}

/// The same for a configuration that this version does not know. `json` is an object; it keeps all its fields.
pub fn unsupported_consumer_meta(json: &[u8], name: &str, created: Timestamp) -> Vec<u8> {
    let has_creation = read_stored_consumer(json).is_ok_and(|stored| stored.created != Timestamp::EPOCH);
    let Some(fields) = json.trim_ascii_start().strip_prefix(b"{").filter(|_| !has_creation) else {
        return json.to_vec();
    };
    let created = json::encode(&time_text(created));
    let name = json::encode(&name);
    [b"{\"Created\":", &created[..], b",\"Name\":", &name, b",", fields].concat()
}
