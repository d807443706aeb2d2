//! JSON as YAML, with its fields in the same order.

use std::collections::BTreeSet;

use go_json::OrderedJson;
use serde::ser::Error;

/// Converts a JSON text into a YAML document in block style.
///
/// Text is quoted if a reader of YAML 1.1 or 1.2 would take it for another type, such as `no`, `1_000` or `12:30`.
pub(super) fn from_json(json: &str) -> Result<String, serde_json::Error> {
    // After this, no direction mark is written as an escape.
    let mut json = serde_json::to_string(&serde_json::from_str::<OrderedJson>(json)?)?;

    // Output for people shows direction marks as escapes, which YAML reads only in double quotes. The library does not quote for
    // these marks, and cannot quote a key on request. It does quote for a NUL, so each mark has one in front while it is written.
    let marks: BTreeSet<char> = json.chars().filter(|letter| is_direction_mark(*letter)).collect();
    for mark in &marks {
        json = json.replace(*mark, &format!("\\u0000{mark}"));
    }
    let options = serde_saphyr::ser_options! {
        compact_list_indent: false,
        // Each value stays on one line, for `grep` and `diff`.
        prefer_block_scalars: false,
    };
    let value: OrderedJson = serde_json::from_str(&json)?;
    let mut yaml = serde_saphyr::to_string_with_options(&value, options).map_err(serde_json::Error::custom)?;
    for mark in &marks {
        yaml = yaml.replace(&format!("\\0{mark}"), &mark.to_string());
    }
    Ok(yaml)
}

fn is_direction_mark(letter: char) -> bool {
    let is_escaped_by_library = letter.is_control() || matches!(letter, '\u{2028}' | '\u{2029}');
    human_input::is_unprintable(letter) && !is_escaped_by_library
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
    fn texts_that_look_like_another_type_are_quoted() {
        let nulls = ["", "~", "null", "Null", "NULL"];
        let booleans = ["true", "False", "yes", "No", "ON", "off", "y", "N"];
        let integers = ["1", "-1", "+49", "007", "0o17", "0x1F", "0b11", "1_000", "12:30", "99999999999999999999999"];
        let floats = ["1.0", "1.", ".5", "1e3", "1.2.3", "12:30:00.5", ".inf", "-.Inf", ".NaN"];
        let others = ["2026-01-01", "2026-01-01T00:00:00Z", "<<", "="];
        for text in [&nulls[..], &booleans, &integers, &floats, &others].concat() {
            let yaml = from_json(&json!({ text: [text] }).to_string()).expect("JSON");
            assert_eq!(yaml.replace('\'', "\""), format!("\"{text}\":\n  - \"{text}\"\n"));
        }
    }

    #[test]
    fn short_texts_are_read_back_as_keys_and_values() {
        let letters = "ae0 1.-_:#>*&!|?,[]{}'\"\\%@`~\n\r\t\0\u{1b}\u{85}\u{a0}\u{200f}\u{2028}\u{feff}ä";
        let mut texts = vec!["word ".repeat(40), "a: b".to_owned(), "a #b".to_owned(), "\\0\u{200f}".to_owned()];
        for first in letters.chars() {
            texts.push(first.to_string());
            texts.extend(letters.chars().map(|second| format!("{first}{second}")));
        }
        for text in &texts {
            let value = json!({ text: text, "subjects": [text, { "description": text }] });
            let yaml = from_json(&value.to_string()).expect("JSON");
            assert_eq!(crate::document::parse(&yaml).as_ref(), Ok(&value), "{yaml}");
            let for_people = crate::output::escaped(&yaml);
            assert_eq!(crate::document::parse(&for_people), Ok(value), "{for_people}");
        }
    }

    #[test]
    fn numbers_are_read_back() {
        let value = json!([0, i64::MIN, u64::MAX, 2.0, -0.25, 1e21, 1e-7]);
        let yaml = from_json(&value.to_string()).expect("JSON");
        assert_eq!(crate::document::parse(&yaml), Ok(value), "{yaml}");
    }

    #[test]
    fn the_order_of_fields_is_kept() {
        let yaml = from_json(r#"{"zebra":1,"apple":2.0}"#).expect("JSON");
        assert_eq!(yaml, "zebra: 1\napple: 2.0\n");
    }
}
