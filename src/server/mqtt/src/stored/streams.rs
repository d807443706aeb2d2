//! The five streams of an account.

use serde_json::{Value, json};

use crate::account_sessions::AccountSessions;
use crate::names::{
    MESSAGES, MESSAGES_STREAM, OUT, RELEASES_STREAM, RETAINED, RETAINED_STREAM, SESSIONS_STREAM, UNRELEASED,
    UNRELEASED_STREAM,
};

pub(super) const ALL: [&str; 5] =
    [SESSIONS_STREAM, MESSAGES_STREAM, UNRELEASED_STREAM, RELEASES_STREAM, RETAINED_STREAM];

/// The configuration of a new stream.
pub(super) fn config(name: &str, account: &AccountSessions) -> Value {
    let (prefix, mut config) = match name {
        SESSIONS_STREAM => (account.location.record_prefix.as_str(), json!({"max_msgs_per_subject": 1})),
        MESSAGES_STREAM => (MESSAGES, json!({"retention": "interest"})),
        RELEASES_STREAM => (OUT, json!({"retention": "interest"})),
        UNRELEASED_STREAM => {
            (UNRELEASED, json!({"max_msgs_per_subject": 1, "discard": "new", "discard_new_per_subject": true}))
        }
        _ => (RETAINED, json!({"max_msgs_per_subject": 1})),
    };
    config["name"] = json!(name);
    config["subjects"] = json!([format!("{prefix}>")]);
    config["storage"] = json!("file");
    config["num_replicas"] = json!(account.server.stream_replicas());
    upgrade(name, &mut config);
    config
}

/// A warning if an existing stream does not have the configured `stream_replicas`, which only applies to new streams.
pub(super) fn compare_replicas(name: &str, config: &Value, account: &AccountSessions) -> Option<String> {
    let current = config["num_replicas"].as_i64()?;
    let wanted = account.server.options().mqtt.stream_replicas;
    (wanted > 0 && wanted != current).then(|| {
        format!(
            "MQTT stream replicas mismatch: current is {current} but configuration is {wanted} for '{} > {name}'; \
             change the stream with 'nats-rs stream edit --replicas'",
            account.state.name
        )
    })
}

/// Enables what nats-server's streams lack: message expiry, and reading retained messages in batches. `false` if nothing
/// was missing.
pub(super) fn upgrade(name: &str, config: &mut Value) -> bool {
    let needed: &[&str] = match name {
        MESSAGES_STREAM => &["allow_msg_ttl"],
        RETAINED_STREAM => &["allow_msg_ttl", "allow_direct"],
        _ => &[],
    };
    let Value::Object(fields) = config else { return false };
    needed.iter().filter(|field| fields.insert((**field).to_owned(), json!(true)) != Some(json!(true))).count() > 0
}
