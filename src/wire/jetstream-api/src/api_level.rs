//! API levels: which feature needs which, and the metadata that says so.
//!
//! Source: ADR-44, versioning of JetStream assets.

use std::collections::BTreeMap;

use crate::consumer_config::{AckPolicy, ConsumerConfig, PriorityPolicy};
use crate::headers::{
    BATCH_ID, EXPECTED_LAST_SUBJECT_SEQUENCE_SUBJECT, INCREMENT, SCHEDULE, SCHEDULE_ROLLUP, SCHEDULE_SOURCE,
    SCHEDULE_TIME_ZONE, TTL,
};
use crate::stream_config::{PersistMode, StreamConfig};

/// The level of this server: that of 2.15.
pub const API_LEVEL: u64 = 5;
/// The level that an asset needs; stored with it.
pub const REQUIRED_LEVEL_KEY: &str = "_nats.req.level";
/// The version of the server that answers; in answers only.
const SERVER_VERSION_KEY: &str = "_nats.ver";
/// The level of the server that answers; in answers only.
pub const SERVER_LEVEL_KEY: &str = "_nats.level";

/// Something that older servers don't know; they drop or ignore it without an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Feature {
    /// The setting or header.
    pub name: &'static str,
    /// The API level that has it.
    pub level: u64,
}

/// The features that a stream uses and that not every server has.
pub fn stream_features(config: &StreamConfig) -> impl Iterator<Item = Feature> + use<> {
    used([
        // 2.11
        (config.allow_msg_ttl, "allow_msg_ttl", 1),
        (config.subject_delete_marker_ttl.get() > 0, "subject_delete_marker_ttl", 1),
        // 2.12
        (config.allow_msg_counter, "allow_msg_counter", 2),
        (config.allow_atomic, "allow_atomic", 2),
        (config.allow_msg_schedules, "allow_msg_schedules", 2),
        (config.persist_mode == PersistMode::Async, "persist_mode", 2),
        // 2.14
        (config.allow_batched, "allow_batched", 4),
    ])
}

/// Removes `allow_msg_ttl` from a stream of MQTT if a server with API level `level` lacks it. Returns whether it was removed.
///
/// nats-rs adds the setting by itself, for the message expiry of MQTT 5, and would add it again if a user removed it. So it must not
/// keep an installation from going back to nats-server 2.10, whose MQTT has no expiry.
pub fn fit_mqtt_stream(config: &mut StreamConfig, level: u64) -> bool {
    level == 0 && config.name.starts_with("$MQTT_") && std::mem::take(&mut config.allow_msg_ttl)
}

/// The features that a consumer uses and that not every server has.
pub fn consumer_features(config: &ConsumerConfig) -> impl Iterator<Item = Feature> + use<> {
    used([
        // 2.11
        (config.paused_until().is_some(), "pause_until", 1),
        (!config.priority_groups.is_empty(), "priority_groups", 1),
        (config.priority_policy != PriorityPolicy::None, "priority_policy", 1),
        (!config.priority_timeout.is_zero(), "priority_timeout", 1),
        // 2.14
        (config.ack_policy == AckPolicy::FlowControl, "ack_policy", 4),
    ])
}

/// The features that a message uses and that not every server has, by the names of its headers.
pub fn message_features(has_header: impl Fn(&str) -> bool) -> impl Iterator<Item = Feature> {
    let levels = [
        // 2.11
        (TTL, 1),
        (EXPECTED_LAST_SUBJECT_SEQUENCE_SUBJECT, 1),
        // 2.12
        (INCREMENT, 2),
        (SCHEDULE, 2),
        (BATCH_ID, 2),
        // 2.14
        (SCHEDULE_SOURCE, 4),
        (SCHEDULE_ROLLUP, 4),
        (SCHEDULE_TIME_ZONE, 4),
    ];
    used(levels.map(|(name, level)| (has_header(name), name, level)))
}

fn used<const N: usize>(features: [(bool, &'static str, u64); N]) -> impl Iterator<Item = Feature> + use<N> {
    features.into_iter().filter(|(is_used, ..)| *is_used).map(|(_, name, level)| Feature { name, level })
}

/// The level that a stream needs.
pub fn stream_level(config: &StreamConfig) -> u64 {
    highest(stream_features(config))
}

/// The level that a consumer needs.
pub fn consumer_level(config: &ConsumerConfig) -> u64 {
    highest(consumer_features(config))
}

fn highest(features: impl Iterator<Item = Feature>) -> u64 {
    features.map(|feature| feature.level).max().unwrap_or(0)
}

/// The first release of nats-server that has an API level.
pub fn first_release(level: u64) -> &'static str {
    match level {
        0 => "2.2",
        1 => "2.11",
        2 | 3 => "2.12",
        4 => "2.14",
        _ => "2.15",
    }
}

/// Notes in a stream's metadata which level it needs, and removes what only answers carry or only servers set.
pub fn set_stream_level(config: &mut StreamConfig) {
    config.set_first_created(None);
    let level = stream_level(config);
    set_level(&mut config.metadata, level);
    config.metadata.share();
}

/// Notes in a consumer's metadata which level it needs, and removes what only answers carry.
pub fn set_consumer_level(config: &mut ConsumerConfig) {
    let level = consumer_level(config);
    set_level(&mut config.metadata, level);
}

fn set_level(metadata: &mut BTreeMap<String, String>, level: u64) {
    strip_answer_metadata(metadata);
    metadata.insert(REQUIRED_LEVEL_KEY.to_owned(), level.to_string());
}

/// Adds what only answers carry: the version and the level of the server.
pub fn add_answer_metadata(metadata: &mut BTreeMap<String, String>, version: &str) {
    metadata.insert(SERVER_VERSION_KEY.to_owned(), version.to_owned());
    metadata.insert(SERVER_LEVEL_KEY.to_owned(), API_LEVEL.to_string());
}

/// Removes what only answers carry.
pub fn strip_answer_metadata(metadata: &mut BTreeMap<String, String>) {
    metadata.remove(SERVER_VERSION_KEY);
    metadata.remove(SERVER_LEVEL_KEY);
    metadata.remove(crate::switches::ACTIVE_KEY);
}

/// Makes the metadata of a request comparable with that of an asset: versions are taken over from the asset.
pub fn copy_level(metadata: &mut BTreeMap<String, String>, from: &BTreeMap<String, String>) {
    strip_answer_metadata(metadata);
    match from.get(REQUIRED_LEVEL_KEY) {
        Some(level) => metadata.insert(REQUIRED_LEVEL_KEY.to_owned(), level.clone()),
        None => metadata.remove(REQUIRED_LEVEL_KEY),
    };
}

/// Why an asset can't be run by this server, if it can't: it stays offline with this reason.
///
/// The level is whatever its metadata says; what isn't a number is not supported.
pub fn unsupported_level(metadata: &BTreeMap<String, String>) -> Option<String> {
    let level = metadata.get(REQUIRED_LEVEL_KEY).filter(|level| !level.is_empty())?;
    let is_supported = level.parse::<i64>().is_ok_and(|level| u64::try_from(level).map_or(true, |l| l <= API_LEVEL));
    (!is_supported).then(|| format!("unsupported - required API level: {level}, current API level: {API_LEVEL}"))
}

#[cfg(test)]
mod tests {
    use super::{API_LEVEL, REQUIRED_LEVEL_KEY, add_answer_metadata, copy_level, set_stream_level, unsupported_level};
    use crate::StreamConfig;
    use std::collections::BTreeMap;

    #[test]
    fn the_newest_feature_decides() {
        let mut config = StreamConfig { allow_msg_ttl: true, allow_batched: true, ..StreamConfig::default() };
        add_answer_metadata(&mut config.metadata, "2.15.1");
        set_stream_level(&mut config);
        assert_eq!(*config.metadata, BTreeMap::from([(REQUIRED_LEVEL_KEY.to_owned(), "4".to_owned())]));
        let mut copied = config.metadata.clone();
        copy_level(&mut copied, &BTreeMap::new());
        assert!(copied.is_empty());
    }

    #[test]
    fn assets_of_newer_servers_are_not_supported() {
        let metadata = |level: &str| BTreeMap::from([(REQUIRED_LEVEL_KEY.to_owned(), level.to_owned())]);
        assert_eq!(unsupported_level(&metadata(&API_LEVEL.to_string())), None);
        assert_eq!(unsupported_level(&metadata("")), None);
        assert!(unsupported_level(&metadata("6")).is_some() && unsupported_level(&metadata("x")).is_some());
    }
}
