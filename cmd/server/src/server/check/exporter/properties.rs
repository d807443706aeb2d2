//! The properties of configured checks, and the flags of `nats-rs server check` that mean the same.
//!
//! Names and units are those of the official tool's exporter, so that its configurations can be used.

use serde_json::{Map, Value};

/// How a property becomes a flag.
#[derive(Clone, Copy, Debug)]
enum Form {
    /// A number of seconds, or a text with a unit.
    Seconds,
    /// A number or text, as it is.
    Plain,
    /// A flag without a value, given for `true`.
    Switch,
    /// A flag without a value, given unless the property is `true`.
    SwitchOff,
    /// A flag for each member of an object.
    Pairs,
}

/// A property of a kind of check.
#[derive(Clone, Copy, Debug)]
pub(super) struct Property {
    /// Its name in the configuration.
    pub(super) name: &'static str,
    flag: &'static str,
    form: Form,
    /// What the flag gets without the property, where that is not its own default: without thresholds there is no alarm.
    unset: Option<&'static str>,
}

const fn property(name: &'static str, flag: &'static str, form: Form) -> Property {
    Property { name, flag, form, unset: None }
}

/// A threshold that is off unless it is configured, although the command has a default.
const fn off(name: &'static str, flag: &'static str, form: Form, unset: &'static str) -> Property {
    Property { name, flag, form, unset: Some(unset) }
}

const GROUPS: [Property; 3] = [
    property("expect_servers", "expect", Form::Plain),
    off("lag_critical", "lag-critical", Form::Plain, "0"),
    off("seen_critical", "seen-critical", Form::Seconds, "0"),
];

const REPLICAS: [Property; 3] = [
    property("account", "account", Form::Plain),
    property("stream_name", "stream", Form::Plain),
    off("lag_critical", "lag-critical", Form::Plain, "0"),
];

const CONNECTION: [Property; 6] = [
    off("connect_time_warning", "connect-warn", Form::Seconds, "0"),
    off("connect_time_critical", "connect-critical", Form::Seconds, "0"),
    off("server_rtt_warning", "rtt-warn", Form::Seconds, "0"),
    off("server_rtt_critical", "rtt-critical", Form::Seconds, "0"),
    off("request_rtt_warning", "req-warn", Form::Seconds, "0"),
    off("request_rtt_critical", "req-critical", Form::Seconds, "0"),
];

const STREAM: [Property; 12] = [
    property("stream_name", "stream", Form::Plain),
    property("sources_lag_critical", "lag-critical", Form::Plain),
    property("sources_seen_critical", "seen-critical", Form::Seconds),
    property("min_sources", "min-sources", Form::Plain),
    property("max_sources", "max-sources", Form::Plain),
    property("cluster_expected_peers", "peer-expect", Form::Plain),
    property("cluster_lag_critical", "peer-lag-critical", Form::Plain),
    property("cluster_seen_critical", "peer-seen-critical", Form::Seconds),
    property("messages_warn", "msgs-warn", Form::Plain),
    property("messages_critical", "msgs-critical", Form::Plain),
    property("subjects_warn", "subjects-warn", Form::Plain),
    property("subjects_critical", "subjects-critical", Form::Plain),
];

const CONSUMER: [Property; 9] = [
    property("stream_name", "stream", Form::Plain),
    property("consumer_name", "consumer", Form::Plain),
    property("ack_outstanding_critical", "outstanding-ack-critical", Form::Plain),
    property("waiting_critical", "waiting-critical", Form::Plain),
    property("unprocessed_critical", "unprocessed-critical", Form::Plain),
    property("last_delivery_critical", "last-delivery-critical", Form::Seconds),
    property("last_ack_critical", "last-ack-critical", Form::Seconds),
    property("redelivery_critical", "redelivery-critical", Form::Plain),
    property("pinned", "pinned", Form::Switch),
];

const MESSAGE: [Property; 6] = [
    property("stream_name", "stream", Form::Plain),
    property("subject", "subject", Form::Plain),
    property("age_warning", "age-warn", Form::Seconds),
    property("age_critical", "age-critical", Form::Seconds),
    off("content_regex", "content", Form::Plain, ""),
    property("body_as_timestamp", "body-timestamp", Form::Switch),
];

const JETSTREAM: [Property; 11] = [
    off("memory_warning", "mem-warn", Form::Plain, "-1"),
    off("memory_critical", "mem-critical", Form::Plain, "-1"),
    off("file_warning", "store-warn", Form::Plain, "-1"),
    off("file_critical", "store-critical", Form::Plain, "-1"),
    off("stream_warning", "streams-warn", Form::Plain, "-1"),
    off("stream_critical", "streams-critical", Form::Plain, "-1"),
    off("consumers_warning", "consumers-warn", Form::Plain, "-1"),
    off("consumers_critical", "consumers-critical", Form::Plain, "-1"),
    property("check_replicas", "no-replicas", Form::SwitchOff),
    property("replica_seen_critical", "replica-seen-critical", Form::Seconds),
    property("replica_lag_critical", "replica-lag-critical", Form::Plain),
];

const SERVER: [Property; 16] = [
    property("name", "name", Form::Plain),
    property("cpu_warning", "cpu-warn", Form::Plain),
    property("cpu_critical", "cpu-critical", Form::Plain),
    property("memory_warning", "mem-warn", Form::Plain),
    property("memory_critical", "mem-critical", Form::Plain),
    property("connections_warning", "conn-warn", Form::Plain),
    property("connections_critical", "conn-critical", Form::Plain),
    property("subscriptions_warning", "subs-warn", Form::Plain),
    property("subscriptions_critical", "subs-critical", Form::Plain),
    property("uptime_warning", "uptime-warn", Form::Seconds),
    property("uptime_critical", "uptime-critical", Form::Seconds),
    property("authentication_required", "auth-required", Form::Switch),
    property("tls_required", "tls-required", Form::Switch),
    property("tls_expire_warning", "tls-cert-warn", Form::Seconds),
    property("tls_expire_critical", "tls-cert-crit", Form::Seconds),
    property("jet_stream_required", "js-required", Form::Switch),
];

const KV: [Property; 4] = [
    property("bucket", "bucket", Form::Plain),
    property("key", "key", Form::Plain),
    property("values_warning", "values-warn", Form::Plain),
    property("values_critical", "values-critical", Form::Plain),
];

const CREDENTIAL: [Property; 4] = [
    property("file", "credential", Form::Plain),
    property("validity_warning", "validity-warn", Form::Seconds),
    property("validity_critical", "validity-critical", Form::Seconds),
    property("requires_expiry", "no-require-expiry", Form::SwitchOff),
];

const REQUEST: [Property; 7] = [
    property("subject", "subject", Form::Plain),
    property("payload", "payload", Form::Plain),
    property("header", "headers", Form::Pairs),
    property("headers", "match-headers", Form::Pairs),
    property("response_match", "match-payload", Form::Plain),
    property("response_time_warn", "response-warn", Form::Seconds),
    property("response_time_crit", "response-critical", Form::Seconds),
];

/// The properties of a kind of check; `None` if that is not supported.
pub(super) fn of_kind(kind: &str) -> Option<&'static [Property]> {
    Some(match kind {
        "all" => &[],
        "connection" => &CONNECTION,
        "stream" => &STREAM,
        "consumer" => &CONSUMER,
        "message" => &MESSAGE,
        "jetstream" => &JETSTREAM,
        "meta" | "raft" => &GROUPS,
        "replicas" => &REPLICAS,
        "server" => &SERVER,
        "kv" => &KV,
        "credential" => &CREDENTIAL,
        "request" => &REQUEST,
        _ => return None,
    })
}

/// The words of the command that makes a check.
///
/// # Errors
/// A sentence about a property whose value has the wrong type.
pub(super) fn command_line(kind: &str, known: &[Property], given: &Map<String, Value>) -> Result<Vec<String>, String> {
    let mut words = vec![kind.to_owned()];
    for Property { name, flag, form, unset } in known {
        let value = given.get(*name).filter(|value| !value.is_null());
        let text = |value: &Value| match value {
            Value::String(text) => Ok(text.clone()),
            Value::Number(number) => Ok(number.to_string()),
            Value::Null | Value::Bool(_) | Value::Array(_) | Value::Object(_) => {
                Err(format!("{name:?} must be a text or a number"))
            }
        };
        let is_set = match (form, value) {
            (Form::Switch | Form::SwitchOff, Some(Value::Bool(is_set))) => *is_set,
            (Form::Switch | Form::SwitchOff, Some(_)) => return Err(format!("{name:?} must be true or false")),
            (Form::Switch | Form::SwitchOff | Form::Seconds | Form::Plain | Form::Pairs, _) => false,
        };
        match (form, value) {
            (Form::Switch, _) if is_set => words.push(format!("--{flag}")),
            (Form::SwitchOff, _) if !is_set => words.push(format!("--{flag}")),
            (Form::Switch | Form::SwitchOff, _) => {}
            (Form::Pairs, Some(Value::Object(pairs))) => {
                for (key, value) in pairs {
                    words.push(format!("--{flag}={key}:{}", text(value)?));
                }
            }
            (Form::Pairs, Some(_)) => return Err(format!("{name:?} must have names and values")),
            (Form::Seconds, Some(Value::Number(seconds))) => words.push(format!("--{flag}={seconds}s")),
            (Form::Seconds | Form::Plain, Some(value)) => words.push(format!("--{flag}={}", text(value)?)),
            (Form::Seconds | Form::Plain | Form::Pairs, None) => {
                words.extend(unset.map(|value| format!("--{flag}={value}")));
            }
        }
    }
    Ok(words)
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use serde_json::json;

    use super::super::Line;
    use super::*;

    fn words(kind: &str, properties: &Value) -> Result<String, String> {
        let known = of_kind(kind).expect("a known kind");
        Ok(command_line(kind, known, properties.as_object().expect("an object"))?.join(" "))
    }

    #[test]
    fn properties_become_flags() {
        let line = words("kv", &json!({"bucket": "B", "values_critical": 5, "key": null}));
        assert_eq!(line.as_deref(), Ok("kv --bucket=B --values-critical=5"));
        let line = words("credential", &json!({"file": "f", "validity_warning": 0.5, "validity_critical": "1d"}));
        assert_eq!(
            line.as_deref(),
            Ok("credential --credential=f --validity-warn=0.5s --validity-critical=1d --no-require-expiry")
        );
        let line = words("request", &json!({"subject": "s", "header": {"a": "b", "c": 1}}));
        assert_eq!(line.as_deref(), Ok("request --subject=s --headers=a:b --headers=c:1"));
        assert!(words("consumer", &json!({"pinned": "yes"})).is_err());
        assert!(words("kv", &json!({"bucket": ["B"]})).is_err());
    }

    #[test]
    fn every_property_has_a_flag() {
        for (kind, required) in [
            ("connection", json!({})),
            ("stream", json!({"stream_name": "S"})),
            ("consumer", json!({"stream_name": "S", "consumer_name": "C"})),
            ("message", json!({"stream_name": "S"})),
            ("jetstream", json!({})),
            ("meta", json!({})),
            ("replicas", json!({})),
            ("server", json!({"name": "n"})),
            ("kv", json!({"bucket": "B"})),
            ("credential", json!({"file": "f"})),
            ("request", json!({"subject": "s"})),
        ] {
            let known = of_kind(kind).expect("a known kind");
            let mut all = required.as_object().expect("an object").clone();
            for property in known {
                let value = match property.form {
                    Form::Seconds | Form::Plain => json!(1),
                    Form::Switch | Form::SwitchOff => json!(true),
                    Form::Pairs => json!({"a": "b"}),
                };
                all.entry(property.name).or_insert(value);
            }
            for given in [required.as_object().expect("an object"), &all] {
                let words = command_line(kind, known, given).expect("values of the right types");
                if let Err(error) = Line::try_parse_from(&words) {
                    panic!("{words:?}: {error}");
                }
            }
        }
    }
}
