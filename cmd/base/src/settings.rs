//! Settings of streams, consumers and buckets as people write them in files, in the form of the API.
//!
//! The API takes nanoseconds, bytes and words in small letters. Files may hold `24h`, `1GB`, `250,000` and `File` too. Values
//! that already have the API's form stay as they are.

use human_input::nearest;
use jetstream_api::json::{self, Strictness};
use jetstream_api::time::WrittenTime;
use jetstream_api::{
    AckPolicy, DeliverPolicy, DiscardPolicy, Nanos, PersistMode, PriorityPolicy, ReplayPolicy, RetentionPolicy,
    StorageType, StoreCompression,
};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

use crate::{argument, quantity};

/// Numbers below this are not the nanoseconds of the API: 1 ms.
const SPAN_MIN: u64 = 1_000_000;

/// The settings that are times.
pub(crate) const TIMES: &[&str] = &["opt_start_time", "pause_until"];

/// How the value of a setting is written.
enum Form {
    /// A duration, or a list of them: nanoseconds.
    Span,
    /// Bytes; -1 is unlimited.
    Size,
    /// A whole number; -1 is unlimited.
    Count,
    /// A percentage, which is text.
    Percent,
    /// RFC 3339.
    Time,
    /// One of these words.
    Word(&'static [&'static str]),
    /// True or false.
    Flag,
    List,
    /// A name, which is text without quotes or spaces around it.
    Name,
    Text,
    /// Names and values that are the user's own; both are text.
    Notes,
    /// Other settings, or a list of them.
    Block,
}

/// Every setting in files with configurations of streams, consumers and buckets.
const SETTINGS: &[(Form, &[&str])] = &[
    (
        Form::Span,
        &[
            "max_age",
            "duplicate_window",
            "subject_delete_marker_ttl",
            "ack_wait",
            "inactive_threshold",
            "idle_heartbeat",
            "max_expires",
            "priority_timeout",
            "backoff",
            "ttl",
            "marker_ttl",
        ],
    ),
    (Form::Size, &["max_bytes", "max_msg_size", "max_bucket_size", "max_value_size"]),
    (
        Form::Count,
        &[
            "max_msgs",
            "max_msgs_per_subject",
            "max_consumers",
            "num_replicas",
            "replicas",
            "max_deliver",
            "max_ack_pending",
            "max_waiting",
            "max_batch",
            "history",
            "first_seq",
            "opt_start_seq",
            "rate_limit_bps",
        ],
    ),
    (Form::Percent, &["sample_freq"]),
    (Form::Time, TIMES),
    (Form::Word(StorageType::WORDS), &["storage"]),
    (Form::Word(RetentionPolicy::WORDS), &["retention"]),
    (Form::Word(DiscardPolicy::WORDS), &["discard"]),
    (Form::Word(StoreCompression::WORDS), &["compression"]),
    (Form::Word(AckPolicy::WORDS), &["ack_policy"]),
    (Form::Word(ReplayPolicy::WORDS), &["replay_policy"]),
    (Form::Word(DeliverPolicy::WORDS), &["deliver_policy"]),
    (Form::Word(PersistMode::WORDS), &["persist_mode"]),
    (Form::Word(PriorityPolicy::WORDS), &["priority_policy"]),
    (
        Form::Flag,
        &[
            "no_ack",
            "sealed",
            "deny_delete",
            "deny_purge",
            "allow_rollup_hdrs",
            "allow_direct",
            "mirror_direct",
            "discard_new_per_subject",
            "allow_msg_ttl",
            "allow_msg_counter",
            "allow_atomic",
            "allow_batched",
            "allow_msg_schedules",
            "flow_control",
            "headers_only",
            "mem_storage",
            "direct",
            "sourcing",
            "compress",
        ],
    ),
    (Form::List, &["subjects", "filter_subjects", "tags", "priority_groups"]),
    (
        Form::Name,
        &[
            "name",
            "durable_name",
            "filter_subject",
            "deliver_subject",
            "deliver_group",
            "src",
            "dest",
            "bucket",
            "cluster",
            "preferred",
            "api",
            "deliver",
        ],
    ),
    (Form::Text, &["description"]),
    (Form::Notes, &["metadata"]),
    (
        Form::Block,
        &[
            "streams",
            "consumers",
            "kv",
            "object_stores",
            "consumer_limits",
            "placement",
            "mirror",
            "sources",
            "external",
            "consumer",
            "republish",
            "subject_transform",
            "subject_transforms",
        ],
    ),
];

/// The setting of a name, whose case, `_` and `-` do not count: `maxAge` is `max_age`.
fn setting(name: &str) -> Option<(&'static str, &'static Form)> {
    fn plain(name: &str) -> impl Iterator<Item = u8> {
        name.bytes().filter(|byte| !matches!(byte, b'_' | b'-')).map(|byte| byte.to_ascii_lowercase())
    }
    SETTINGS.iter().find_map(|(form, names)| Some((*names.iter().find(|known| plain(known).eq(plain(name)))?, form)))
}

/// Whether files can have this setting.
pub fn is_known(name: &str) -> bool {
    setting(name).is_some_and(|(known, _)| known == name)
}

/// The words that a setting takes; none if it takes something else.
pub fn words(name: &str) -> &'static [&'static str] {
    if let Some((_, Form::Word(words))) = setting(name) { words } else { &[] }
}

/// What a setting holds, as far as its spelling in YAML matters.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Holds {
    /// Free text.
    Text,
    /// A name or a subject, or a list of them.
    Names,
    /// A quantity, a flag, or one of some words.
    Value,
    /// Further settings, or nothing known.
    Other,
}

pub(crate) fn holds(name: &str) -> Holds {
    match setting(name).map(|(_, form)| form) {
        Some(Form::Text) => Holds::Text,
        Some(Form::Name | Form::List) => Holds::Names,
        Some(Form::Span | Form::Size | Form::Count | Form::Percent | Form::Time | Form::Word(_) | Form::Flag) => {
            Holds::Value
        }
        Some(Form::Notes | Form::Block) | None => Holds::Other,
    }
}

/// Brings every setting in a document into the form of the API.
///
/// # Errors
/// A sentence that names the setting that does not exist, or what it takes.
pub fn to_api_form(value: &mut Value) -> Result<(), String> {
    match value {
        Value::Array(items) => items.iter_mut().try_for_each(to_api_form),
        Value::Object(fields) => {
            for (name, mut value) in std::mem::take(fields) {
                let (known, form) = setting(&name).ok_or_else(|| unknown(&name))?;
                convert(form, &mut value).map_err(|problem| format!("{name}: {problem}"))?;
                if fields.get(known).is_some_and(|other| *other != value) {
                    return Err(format!("{known} is given twice, in different spellings"));
                }
                fields.insert(known.to_owned(), value);
            }
            Ok(())
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => Ok(()),
    }
}

fn unknown(name: &str) -> String {
    let known = SETTINGS.iter().flat_map(|(_, names)| names.iter().copied());
    let meant = nearest(known, name).map_or_else(String::new, |known| format!(" (did you mean {known:?}?)"));
    format!("unknown setting {name:?}{meant}")
}

/// Reads a configuration of the API from a document, whose values can have the forms that people write. `shape` is what
/// errors call it.
///
/// # Errors
/// A sentence that names the setting that is unknown or wrong.
pub fn decode<T: DeserializeOwned + Default>(mut document: Value, shape: &'static str) -> Result<T, String> {
    to_api_form(&mut document)?;
    decode_api_form(&document, shape)
}

/// As [`decode`], but ignores settings that do not exist or do not belong there, as the official tool does. `warn` receives them.
pub fn decode_leniently<T: DeserializeOwned + Default>(
    mut document: Value,
    shape: &'static str,
    warn: &mut impl FnMut(String),
) -> Result<T, String> {
    remove_unknown(&mut document, warn);
    to_api_form(&mut document)?;
    let decoded = json::decode(document.to_string().as_bytes(), shape, Strictness::Lenient)
        .map_err(|problem| problem.to_string())?;
    for (name, value) in document.as_object().into_iter().flatten() {
        if let Err(problem) = decode_api_form::<T>(&json!({ name: value }), shape) {
            warn(problem);
        }
    }
    Ok(decoded)
}

fn remove_unknown(value: &mut Value, warn: &mut impl FnMut(String)) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| remove_unknown(item, warn)),
        Value::Object(fields) => fields.retain(|name, value| {
            let known = setting(name);
            match known {
                Some((_, Form::Block)) => remove_unknown(value, warn),
                Some(_) => {}
                None => warn(unknown(name)),
            }
            known.is_some()
        }),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// As [`decode`], for a document that has the form of the API already.
pub fn decode_api_form<T: DeserializeOwned + Default>(document: &Value, shape: &'static str) -> Result<T, String> {
    json::decode(document.to_string().as_bytes(), shape, Strictness::Strict).map_err(|problem| problem.to_string())
}

/// The value of a setting as people write it: `7d`, `1 GiB`, `unlimited`; empty if it is not set.
pub fn to_text(name: &str, value: &Value) -> String {
    let number = value.as_i64();
    match (setting(name).map(|(_, form)| form), value) {
        (_, Value::Null) => String::new(),
        (_, Value::String(text)) => text.clone(),
        (Some(Form::Span | Form::List), Value::Array(items)) => {
            items.iter().map(|item| to_text(name, item)).collect::<Vec<_>>().join(", ")
        }
        (Some(Form::Span), _) => {
            let span = number.and_then(|nanos| Nanos::new(nanos).positive());
            span.map_or_else(String::new, clock::plain_duration)
        }
        (Some(Form::Size | Form::Count), _) if number == Some(-1) => "unlimited".to_owned(),
        (Some(Form::Size), _) => value.as_u64().map_or_else(|| value.to_string(), quantity::exact_bytes),
        (Some(Form::Count), _) => value.as_u64().map_or_else(|| value.to_string(), quantity::count),
        (_, Value::Bool(_) | Value::Number(_) | Value::Array(_) | Value::Object(_)) => value.to_string(),
    }
}

/// Replaces the nanoseconds in a document of the API with text such as `30d`, which [`to_api_form`] reads back exactly.
pub fn write_durations(document: &mut Value) {
    fn write(span: &mut Value) {
        if let Some(spans) = span.as_array_mut() {
            spans.iter_mut().for_each(write);
        } else if let Some(duration) = span.as_i64().and_then(|nanos| Nanos::new(nanos).positive()) {
            *span = clock::plain_duration(duration).into();
        }
    }
    document.as_array_mut().into_iter().flatten().for_each(write_durations);
    for (name, value) in document.as_object_mut().into_iter().flatten() {
        match setting(name) {
            Some((_, Form::Span)) => write(value),
            Some((_, Form::Block)) => write_durations(value),
            Some(_) | None => {}
        }
    }
}

/// The configuration in what `info` prints of a stream or consumer; any other document is one itself.
pub fn configuration_of(mut document: Value) -> Value {
    let config = document.as_object_mut().and_then(|fields| {
        let name = fields.keys().find(|name| name.eq_ignore_ascii_case("config"))?.clone();
        fields.remove(&name)
    });
    config.unwrap_or(document)
}

fn convert(form: &Form, value: &mut Value) -> Result<(), String> {
    let converted = match (form, &*value) {
        (_, Value::Null) => return Ok(()),
        (Form::Span, Value::Array(_)) => return each(value, |item| convert(&Form::Span, item)),
        (Form::Span, Value::String(text)) => json!(argument::span(text)?),
        (Form::Size | Form::Count, Value::String(text)) if matches!(text.as_str(), "-1" | "unlimited") => json!(-1),
        (Form::Size, Value::String(text)) => json!(argument::size(text)?),
        (Form::Count, Value::String(text)) => json!(human_input::count(text).map_err(|error| error.to_string())?),
        (Form::Span, Value::Number(number)) if number.as_u64().is_some_and(|nanos| (1..SPAN_MIN).contains(&nanos)) => {
            return Err(format!("{number} has no unit, and would be nanoseconds; write {number}s for seconds"));
        }
        (Form::Size | Form::Count | Form::Span, Value::Number(number)) if number.is_f64() => json!(whole(number)?),
        (Form::Percent, Value::String(text)) if text.is_empty() => return Ok(()),
        (Form::Percent, Value::String(_) | Value::Number(_)) => {
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            json!(format!("{}%", human_input::percent(&text).map_err(|error| error.to_string())?))
        }
        (Form::Time, Value::String(text)) if WrittenTime::parse(text).is_some() => return Ok(()),
        (Form::Time, Value::String(text)) => json!(argument::time(text)?.to_string()),
        (Form::Word(words), Value::String(text)) => json!(word(words, text)?),
        (Form::Flag, Value::String(text)) => match text.to_ascii_lowercase().as_str() {
            "true" | "yes" | "on" => json!(true),
            "false" | "no" | "off" => json!(false),
            _ => return Err(format!("{text:?} is neither true nor false")),
        },
        (Form::List, Value::String(text)) => json!(human_input::list(text).map_err(|error| error.to_string())?),
        (Form::List, Value::Array(items)) => {
            let mut names = Vec::new();
            for item in items {
                match item.as_str() {
                    // No subject or tag has a space. A subject can have a comma.
                    Some(text) if text.contains(char::is_whitespace) => {
                        names.extend(
                            human_input::list(text).map_err(|error| error.to_string())?.into_iter().map(Value::from),
                        );
                    }
                    Some(text) => names.push(json!(human_input::name(text).map_err(|error| error.to_string())?)),
                    None => names.push(item.clone()),
                }
            }
            Value::Array(names)
        }
        (Form::Name, Value::String(text)) => json!(human_input::name(text).map_err(|error| error.to_string())?),
        (Form::Text | Form::Name, _) => return text(value),
        (Form::Notes, Value::Object(_)) => return notes(value),
        (Form::Block, _) => return to_api_form(value),
        (Form::Notes, _) => return Err("it takes names with values, such as {team: shop}".to_owned()),
        (Form::List, _) => return Err("it takes a list, such as [a, b]".to_owned()),
        (_, Value::Array(_)) => return Err("it takes one value, not a list".to_owned()),
        (_, Value::Object(_)) => return Err("it takes one value, not names with values".to_owned()),
        (_, _) => return Ok(()),
    };
    *value = converted;
    Ok(())
}

fn each(value: &mut Value, convert: impl FnMut(&mut Value) -> Result<(), String>) -> Result<(), String> {
    value.as_array_mut().into_iter().flatten().try_for_each(convert)
}

fn notes(value: &mut Value) -> Result<(), String> {
    let fields = value.as_object_mut().into_iter().flat_map(Map::iter_mut);
    for (name, value) in fields {
        text(value).map_err(|problem| format!("{name}: {problem}"))?;
    }
    Ok(())
}

/// A number or a flag where text belongs is the text, unless it could have been written in another way.
fn text(value: &mut Value) -> Result<(), String> {
    match value {
        Value::Number(number) if number.is_f64() => Err(format!("put {number} in quotes")),
        Value::Number(_) | Value::Bool(_) => {
            *value = Value::String(value.to_string());
            Ok(())
        }
        Value::Array(_) => Err("it takes text, not a list; put the value in quotes".to_owned()),
        Value::Object(_) => Err("it takes text, not names with values; put the value in quotes".to_owned()),
        Value::Null | Value::String(_) => Ok(()),
    }
}

/// The whole number that a number with an exponent stands for. Some write 250.000 for 250,000, which is a smaller one here.
#[allow(clippy::cast_possible_truncation, reason = "the number has no fraction and few enough digits")]
fn whole(number: &serde_json::Number) -> Result<i64, String> {
    const EXACT: std::ops::Range<f64> = 1_000.0..9_007_199_254_740_992.0;
    let value = number.as_f64().unwrap_or_default();
    if value.fract() == 0.0 && EXACT.contains(&value) {
        Ok(value as i64)
    } else {
        Err(format!("{number} is not a whole number; write it without a point"))
    }
}

/// The word of the API for the value that a text names.
fn word(words: &[&'static str], text: &str) -> Result<&'static str, String> {
    match text {
        // The server decides.
        "" => Ok(""),
        // As on the command line.
        "work" | "workq" if words.contains(&"workqueue") => Ok("workqueue"),
        _ => argument::word(words, |word| word, text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_get_the_form_of_the_api() {
        let mut value = json!({"streams": [{
            "name": 42, "Storage": "File", "max_age": "24h", "max_bytes": "1GB", "max_msgs": "250,000", "retention": "WorkQueue",
            "Subjects": "a.b, c.>", "max_msg_size": "unlimited", "deny_delete": "yes", "duplicateWindow": 1e9,
            "metadata": {"max_age": "1h", "version": 2},
            "consumers": [{"backoff": ["1s", 5_000_000], "sample_freq": 25, "opt_start_time": "2024-02-14", "filter_subjects": ["a b"]}]
        }]});
        to_api_form(&mut value).expect("valid");
        let wanted = json!({"streams": [{
            "name": "42", "storage": "file", "max_age": 86_400_000_000_000_i64, "max_bytes": 1 << 30, "max_msgs": 250_000,
            "retention": "workqueue", "subjects": ["a.b", "c.>"], "max_msg_size": -1, "deny_delete": true,
            "duplicate_window": 1_000_000_000, "metadata": {"max_age": "1h", "version": "2"},
            "consumers": [{"backoff": [1_000_000_000, 5_000_000], "sample_freq": "25%", "opt_start_time": "2024-02-14T00:00:00Z",
                           "filter_subjects": ["a", "b"]}]
        }]});
        assert_eq!(value, wanted);
    }

    #[test]
    fn people_read_settings_as_they_write_them() {
        for (name, value, text) in [
            ("max_age", json!(604_800_000_000_000_i64), "7d"),
            ("max_age", json!(0), ""),
            ("backoff", json!([1_000_000_000, 90_000_000_000_i64]), "1s, 1m30s"),
            ("max_bytes", json!(1 << 30), "1 GiB"),
            ("max_msgs", json!(-1), "unlimited"),
            ("max_msgs", json!(250_000), "250,000"),
            ("subjects", json!(["a", "b.>"]), "a, b.>"),
            ("storage", json!("file"), "file"),
            ("deny_purge", json!(true), "true"),
            ("placement", json!({"cluster": "c"}), "{\"cluster\":\"c\"}"),
        ] {
            assert_eq!(to_text(name, &value), text, "{name}");
        }
    }

    #[test]
    fn mistakes_name_the_setting_and_what_it_takes() {
        for (mut value, wanted) in [
            (json!({"storage": "disk"}), "storage: \"disk\" is not one of file, memory"),
            (json!({"max_age": "30"}), "max_age: \"30\" has no unit; write 30s for seconds or 30m for minutes"),
            (json!({"metadata": {"version": 1.1}}), "metadata: version: put 1.1 in quotes"),
            (
                json!({"metadata": {"teams": ["a"]}}),
                "metadata: teams: it takes text, not a list; put the value in quotes",
            ),
            (json!({"metadata": ["a"]}), "metadata: it takes names with values, such as {team: shop}"),
            (json!({"max_msgs": [1]}), "max_msgs: it takes one value, not a list"),
            (json!({"ack_wait": 30}), "ack_wait: 30 has no unit, and would be nanoseconds; write 30s for seconds"),
            (json!({"max_msgs": 250.0}), "max_msgs: 250.0 is not a whole number; write it without a point"),
            (json!({"max_mgs": 1}), "unknown setting \"max_mgs\" (did you mean \"max_msgs\"?)"),
            (json!({"name": "“S”"}), "name: “S”: the typographic quotes are part of this text; write \" instead"),
            (json!({"max_msgs": 1, "maxMsgs": 2}), "max_msgs is given twice, in different spellings"),
            (json!({"no_ack": "maybe"}), "no_ack: \"maybe\" is neither true nor false"),
        ] {
            assert_eq!(to_api_form(&mut value), Err(wanted.to_owned()));
        }
    }

    #[test]
    fn what_info_prints_holds_the_configuration() {
        let config = json!({"name": "S"});
        assert_eq!(configuration_of(json!({"config": {"name": "S"}, "state": {"messages": 1}})), config);
        assert_eq!(configuration_of(config.clone()), config);
    }
}
