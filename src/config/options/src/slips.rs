//! Warnings about text that is valid, but probably not what its author means.

use conf::{Map, Source, Value, ValueKind};

use crate::reader::Reader;

/// What follows the `$` of subjects and accounts that servers and clients use themselves.
const RESERVED: &[&str] = &["G", "SYS", "JS", "JSC", "KV", "O", "OBJ", "SRV", "MQTT", "NRG", "GNR", "LDS", "NOAUTH"];

/// Warns of variables in quotes or braces and of typographic quotes, anywhere in a configuration.
pub(crate) fn warn(map: &Map, reader: &mut Reader<'_>) {
    for entry in map.entries() {
        if let Some(message) = human_input::pasted(&entry.key) {
            reader.warn(Some(entry.key_position.clone()), message, false);
        }
        warn_of_value(&entry.value, reader);
    }
}

/// Recursion is bounded by the nesting limit of the language.
fn warn_of_value(value: &Value, reader: &mut Reader<'_>) {
    let message = match &value.kind {
        ValueKind::Map(map) => return warn(map, reader),
        ValueKind::Array(values) => {
            for value in values {
                warn_of_value(value, reader);
            }
            return;
        }
        // The messages do not quote the text, since it may be a password.
        ValueKind::Text(text) if value.source == Source::Place => match text.as_str() {
            text if is_variable(text) => "a variable in quotes is plain text; remove the quotes to use its value",
            text if text.contains("${") => "variables are not replaced inside of text; write $NAME as the whole value",
            text => match human_input::pasted(text) {
                Some(message) => message,
                None => return,
            },
        },
        ValueKind::Text(_)
        | ValueKind::Integer { .. }
        | ValueKind::Float(_)
        | ValueKind::Bool(_)
        | ValueKind::Time(_) => return,
    };
    reader.warn(Some(value.position.clone()), message, false);
}

fn is_variable(text: &str) -> bool {
    text.strip_prefix('$').is_some_and(|name| {
        name.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
            && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
            && !RESERVED.contains(&name)
    })
}
