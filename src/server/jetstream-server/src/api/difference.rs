//! Describes what an update has changed in the configuration of a stream or consumer.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::Serialize;
use serde_json::Value;

/// The settings whose numbers are nanoseconds.
const DURATIONS: [&str; 9] = [
    "ack_wait",
    "backoff",
    "duplicate_window",
    "idle_heartbeat",
    "inactive_threshold",
    "max_age",
    "max_expires",
    "priority_timeout",
    "subject_delete_marker_ttl",
];
/// A long description or list must not displace the other settings.
const VALUE_CHARS_MAX: usize = 160;
const SETTINGS_MAX: usize = 20;

/// Returns a text such as `max_age: 1h -> 2h; subjects: -refunds.>`, which is empty if nothing has changed.
pub(super) fn difference<T: Serialize>(old: &T, new: &T) -> String {
    let [old, new] = [old, new].map(|config| serde_json::to_value(config).unwrap_or_default());
    let mut found = Vec::new();
    compare("", &old, &new, &mut found);
    if found.len() > SETTINGS_MAX {
        let more = found.split_off(SETTINGS_MAX).len();
        found.push(format!("and {more} more"));
    }
    debug_assert!(found.iter().all(|part| !part.contains(char::is_control)), "a difference is one line of the log");
    found.join("; ")
}

fn compare(path: &str, old: &Value, new: &Value, found: &mut Vec<String>) {
    // The server writes its version and levels into the metadata.
    if old == new || path.starts_with("metadata._nats.") {
        return;
    }
    if old.is_object() || new.is_object() {
        let keys: BTreeSet<&String> =
            [old, new].into_iter().filter_map(Value::as_object).flat_map(|it| it.keys()).collect();
        for key in keys {
            let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
            compare(&path, &old[key], &new[key], found);
        }
        return;
    }
    let change = if (old.is_array() || new.is_array()) && path != "backoff" {
        let items = |list: &Value| list.as_array().into_iter().flatten().map(|item| text(path, item)).collect();
        let (old, new): (BTreeSet<String>, BTreeSet<String>) = (items(old), items(new));
        let removed = old.difference(&new).map(|item| format!("-{item}"));
        let changes: Vec<String> = removed.chain(new.difference(&old).map(|item| format!("+{item}"))).collect();
        if changes.is_empty() {
            return;
        }
        shortened(&changes.join(" "))
    } else {
        format!("{} -> {}", shortened(&text(path, old)), shortened(&text(path, new)))
    };
    found.push(format!("{}: {change}", shortened(path)));
}

fn text(path: &str, value: &Value) -> String {
    match (value, value.as_u64().filter(|_| DURATIONS.contains(&path))) {
        (_, Some(nanos)) => clock::plain_duration(Duration::from_nanos(nanos)),
        (Value::Null, _) => "unset".to_owned(),
        (Value::Array(items), _) => items.iter().map(|item| text(path, item)).collect::<Vec<_>>().join(","),
        // With quotes, a text cannot pass for another setting or a requester.
        (Value::String(word), _) if !word.is_empty() && !word.contains([' ', ';', '"']) => word.clone(),
        _ => value.to_string(),
    }
}

/// Also keeps the text on one line.
fn shortened(text: &str) -> String {
    let shown = text.chars().take(VALUE_CHARS_MAX).map(|letter| if letter.is_control() { '?' } else { letter });
    let mut shown: String = shown.collect();
    if text.chars().nth(VALUE_CHARS_MAX).is_some() {
        shown.push_str("...");
    }
    shown
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::difference;

    #[test]
    fn a_difference_names_each_setting_once_and_stays_on_one_line() {
        let old = json!({"subjects": ["a", "b.>"], "max_age": 0, "metadata": {"_nats.req.level": "0"}, "name": "S"});
        let new =
            json!({"subjects": ["c\n", "a"], "max_age": 60_000_000_000_u64, "metadata": {"k": "x; y"}, "name": "S"});
        assert_eq!(difference(&old, &new), r#"max_age: 0s -> 1m; metadata.k: unset -> "x; y"; subjects: -b.> +c?"#);
        assert_eq!(difference(&old, &json!({"subjects": ["b.>", "a"], "max_age": 0, "name": "S"})), "");
    }
}
