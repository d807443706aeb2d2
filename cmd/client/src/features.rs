//! What the JetStream of a server supports.
//!
//! Servers before 2.12 drop settings that they don't know, and all servers ignore such headers, without an error. So features
//! are checked against the API level before a request is sent, and configurations in responses are compared with the request.
//!
//! This costs a command that needs a newer feature one more request. If the user may not read the API level, only the
//! response is checked.
//!
//! Source: ADR-44, versioning of JetStream assets.

use jetstream_api::{Feature, StreamConfig, stream_features};
use serde::Serialize;
use serde_json::Value;

use crate::error::Error;
use crate::headers::HeaderMap;
use crate::jetstream::JetStream;

/// Promotes a mirror to a stream of its own, by an update without `mirror`.
pub const MIRROR_PROMOTION: Feature = Feature { name: "promotion of mirrors", level: 2 };
/// `CONSUMER.PAUSE`.
pub(crate) const PAUSE: Feature = Feature { name: "pausing of consumers", level: 1 };
/// `CONSUMER.UNPIN`.
pub(crate) const UNPIN: Feature = Feature { name: "pinned clients", level: 1 };
/// `CONSUMER.RESET`.
pub(crate) const RESET: Feature = Feature { name: "resetting of consumers", level: 4 };
/// Direct gets of several messages.
pub(crate) const BATCH_GET: Feature = Feature { name: "direct gets of several messages", level: 1 };
/// The time in requests for one message; servers without it return the first message of all.
pub(crate) const GET_BY_TIME: Feature = Feature { name: "gets by time", level: 1 };
/// The consumer that a mirror or source uses. Servers don't count it when they note the level that a stream needs.
const NAMED_CONSUMER: Feature = Feature { name: "the consumers of mirrors and sources", level: 4 };
/// `STREAM.SNAPSHOT` of a stream in memory.
pub(crate) const MEMORY_BACKUP: Feature = Feature { name: "backups of streams in memory", level: 5 };
/// `STREAM.SNAPSHOT` sends messages, and not the files of the store.
pub const MESSAGE_BACKUP: Feature = Feature { name: "snapshots as a series of messages", level: 5 };
/// Fast batches.
pub(crate) const FAST_BATCH: Feature = Feature { name: "fast batches", level: 4 };

/// Settings that change in the response although the server knows them.
const SETTLED_BY_SERVER: [&str; 3] = ["metadata", "name", "num_replicas"];

impl JetStream {
    /// Fails unless the server supports all of these features. Without any, and where the server does not tell its level
    /// because the user may not request it, nothing is checked.
    ///
    /// # Errors
    /// [`Error::Unsupported`].
    pub async fn require(&self, features: impl IntoIterator<Item = Feature>) -> Result<(), Error> {
        let features: Vec<Feature> = features.into_iter().collect();
        if features.is_empty() {
            return Ok(());
        }
        let requested = async { self.account_info().await.ok().map(|info| info.api.level) };
        let Some(level) = *self.api_level.get_or_init(|| requested).await else { return Ok(()) };
        let missing: Vec<Feature> = features.into_iter().filter(|feature| feature.level > level).collect();
        match missing.iter().map(|feature| feature.level).max() {
            None => Ok(()),
            Some(needed) => {
                let names: Vec<&str> = missing.iter().map(|feature| feature.name).collect();
                Err(Error::Unsupported { features: names.join(", "), needed, level })
            }
        }
    }

    /// Fails unless the server knows all settings of a stream.
    pub async fn require_for_stream(&self, config: &StreamConfig) -> Result<(), Error> {
        let mut upstreams = config.sources.iter().chain(config.mirror.as_deref());
        let named = upstreams.any(|upstream| upstream.consumer.is_some()).then_some(NAMED_CONSUMER);
        self.require(stream_features(config).chain(named)).await
    }

    /// Fails unless the server acts upon the headers of a message.
    pub(crate) async fn require_headers(&self, headers: Option<&HeaderMap>) -> Result<(), Error> {
        let Some(headers) = headers.filter(|headers| !headers.is_empty()) else { return Ok(()) };
        self.require(jetstream_api::message_features(|name| headers.get(name).is_some())).await
    }
}

/// Fails if a response lacks settings of the request.
pub(crate) fn check_kept(what: String, wanted: &impl Serialize, given: &impl Serialize) -> Result<(), Error> {
    let value = |config: Result<Value, serde_json::Error>| config.unwrap_or_default();
    let wanted = value(serde_json::to_value(wanted));
    let given = value(serde_json::to_value(given));
    let settings = dropped(&wanted, &given);
    if settings.is_empty() { Ok(()) } else { Err(Error::SettingsDropped { what, settings: settings.join(", ") }) }
}

/// The settings that have a value in one configuration and none in the other; those inside of others as `sources.consumer`.
fn dropped(wanted: &Value, given: &Value) -> Vec<String> {
    let inside = |name: &str, wanted: &Value, given: &Value| {
        dropped(wanted, given).into_iter().map(|inner| format!("{name}.{inner}")).collect::<Vec<_>>()
    };
    let Value::Object(fields) = wanted else { return Vec::new() };
    let settings = fields.iter().filter(|(name, value)| !SETTLED_BY_SERVER.contains(&name.as_str()) && is_set(value));
    let missing = settings.flat_map(|(name, value)| match (value, &given[name]) {
        (_, given) if !is_set(given) => vec![name.clone()],
        (Value::Array(wanted), Value::Array(given)) => {
            wanted.iter().zip(given).flat_map(|(wanted, given)| inside(name, wanted, given)).collect()
        }
        (wanted, given) => inside(name, wanted, given),
    });
    missing.collect()
}

/// Whether a setting differs from "nothing" and "no limit".
fn is_set(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::Bool(is_on) => *is_on,
        Value::Number(number) => number.as_f64().is_some_and(|number| number > 0.0),
        Value::String(text) => !text.is_empty() && text != "none",
        Value::Array(items) => !items.is_empty(),
        Value::Object(fields) => fields.values().any(is_set),
    }
}

#[cfg(test)]
mod tests {
    use jetstream_api::StoreCompression;

    use super::*;

    #[test]
    fn settings_that_a_server_leaves_out_are_named() {
        let wanted = StreamConfig {
            name: "S".to_owned(),
            allow_msg_ttl: true,
            compression: StoreCompression::S2,
            max_msgs: 0,
            ..StreamConfig::default()
        };
        let completed = StreamConfig { max_msgs: -1, ..wanted.clone() };
        assert!(check_kept("the stream S".to_owned(), &wanted, &completed).is_ok());
        let old = StreamConfig { allow_msg_ttl: false, compression: StoreCompression::None, ..completed };
        let error = check_kept("the stream S".to_owned(), &wanted, &old).expect_err("two are missing");
        assert!(error.to_string().contains("allow_msg_ttl, compression"), "{error}");
    }
}
