//! JSON as YAML, with its fields in the same order.
//!
//! Source: YAML 1.2.2, chapters 6-8 (block styles), 7.3.1 (double-quoted style, whose escapes include those of JSON).

use go_json::OrderedJson;

/// Converts a JSON text into a YAML document in block style.
pub(super) fn from_json(json: &str) -> Result<String, serde_json::Error> {
    let mut out = String::new();
    write_value(&serde_json::from_str(json)?, &mut out, "");
    Ok(out)
}

/// The first line continues the current one; the others start with `pad`.
fn write_value(value: &OrderedJson, out: &mut String, pad: &str) {
    let inner_pad = format!("{pad}  ");
    match value {
        OrderedJson::Null => out.push_str("null"),
        OrderedJson::Bool(flag) => out.push_str(&flag.to_string()),
        OrderedJson::Number(number) => match number.as_f64() {
            Some(float) if number.is_f64() => out.push_str(&format!("{float:?}")),
            Some(_) | None => out.push_str(&number.to_string()),
        },
        OrderedJson::String(text) => out.push_str(&yaml_text(text)),
        OrderedJson::Array(items) if items.is_empty() => out.push_str("[]"),
        OrderedJson::Object(fields) if fields.is_empty() => out.push_str("{}"),
        OrderedJson::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                if index > 0 {
                    out.push_str(pad);
                }
                out.push_str("- ");
                write_value(item, out, &inner_pad);
            }
        }
        OrderedJson::Object(fields) => {
            for (index, (key, value)) in fields.iter().enumerate() {
                if index > 0 {
                    out.push_str(pad);
                }
                out.push_str(&yaml_text(key));
                if is_block(value) {
                    out.push_str(":\n");
                    out.push_str(&inner_pad);
                } else {
                    out.push_str(": ");
                }
                write_value(value, out, &inner_pad);
            }
        }
    }
    if !is_block(value) {
        out.push('\n');
    }
}

/// Whether a value takes lines of its own.
fn is_block(value: &OrderedJson) -> bool {
    match value {
        OrderedJson::Array(items) => !items.is_empty(),
        OrderedJson::Object(fields) => !fields.is_empty(),
        OrderedJson::Null | OrderedJson::Bool(_) | OrderedJson::Number(_) | OrderedJson::String(_) => false,
    }
}

/// A text as YAML: plain where no reader can take it for something else, else in double quotes.
fn yaml_text(text: &str) -> String {
    let starts_plain = text.starts_with(|c: char| c.is_ascii_alphabetic() || matches!(c, '_' | '/' | '$'));
    let stays_plain =
        text.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '.' | '/' | '-' | '$' | ' ' | '>' | '*'));
    let is_word = matches!(
        text.to_ascii_lowercase().as_str(),
        "null" | "true" | "false" | "yes" | "no" | "on" | "off" | "y" | "n" | "nan" | "inf"
    );
    if starts_plain && stays_plain && !is_word && !text.ends_with(' ') {
        return text.to_owned();
    }
    serde_json::to_string(text).expect("a text is always valid JSON")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn nested_values_are_indented() {
        let value = json!({"a": [1, {"b": [], "c": {"d": "x y"}}, [true, null]], "e": {}});
        let yaml = from_json(&value.to_string()).expect("JSON");
        assert_eq!(yaml, "a:\n  - 1\n  - b: []\n    c:\n      d: x y\n  - - true\n    - null\ne: {}\n");
    }

    #[test]
    fn texts_that_look_like_something_else_are_quoted() {
        for (text, expected) in [
            ("plain", "plain"),
            ("a.b.>", "a.b.>"),
            ("", "\"\""),
            ("yes", "\"yes\""),
            ("1", "\"1\""),
            ("-x", "\"-x\""),
            ("a: b", "\"a: b\""),
            ("a #b", "\"a #b\""),
            ("line\nbreak", "\"line\\nbreak\""),
            ("* x", "\"* x\""),
            ("end ", "\"end \""),
        ] {
            assert_eq!(yaml_text(text), expected);
        }
    }

    #[test]
    fn the_order_of_fields_is_kept() {
        let yaml = from_json(r#"{"zebra":1,"apple":2.0}"#).expect("JSON");
        assert_eq!(yaml, "zebra: 1\napple: 2.0\n");
    }
}
