//! Writing. Every value is first written on one line; indenting is a second pass over that text, as in Go.
//!
//! Source: Go standard library, `json.Marshal` and `json.MarshalIndent`.

use std::io;

use serde::Serialize;
use serde_json::ser::{Formatter, Serializer};

use crate::scan::{next_value, text_of};

/// Writes `value` on one line, as responses, events and advisories are sent.
///
/// # Errors
/// A value that JSON cannot hold, such as a map whose keys are not texts.
#[inline(never)]
pub fn to_compact_json<T: Serialize + ?Sized>(value: &T) -> Result<Vec<u8>, serde_json::Error> {
    let mut out = Vec::with_capacity(256);
    value.serialize(&mut Serializer::with_formatter(&mut out, GoFormatter))?;
    Ok(out)
}

/// As [`to_compact_json`], for types that hold only what JSON can express.
///
/// # Panics
/// If `value` is not of such a type.
pub fn encode<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    to_compact_json(value).expect("shapes are plain data")
}

/// As [`to_compact_json`], indented by two spaces, as HTTP responses are.
pub fn to_pretty_json<T: Serialize + ?Sized>(value: &T) -> Result<Vec<u8>, serde_json::Error> {
    Ok(indent_bytes(&to_compact_json(value)?, "  "))
}

/// As [`to_compact_json`], indented by three spaces, as `/raftz` and `/ipqueuesz` are.
pub fn to_wide_json<T: Serialize + ?Sized>(value: &T) -> Result<Vec<u8>, serde_json::Error> {
    Ok(indent_bytes(&to_compact_json(value)?, "   "))
}

fn indent_bytes(json: &[u8], unit: &str) -> Vec<u8> {
    indent(&text_of(json), unit).into_bytes()
}

/// Puts each member and element of a valid JSON text on a line of its own, after one `unit` for each level of nesting.
pub fn indent(json: &str, unit: &str) -> String {
    let mut out = String::with_capacity(json.len() * 2);
    let mut line_start = "\n".to_owned();
    let mut is_after_opening = false;
    let mut rest = json.trim_ascii_start();
    while let Some(first) = rest.chars().next() {
        let len = match first {
            '{' | '[' | '}' | ']' | ',' | ':' => 1,
            _ => next_value(rest.as_bytes(), 0).map_or(rest.len(), |value| value.end),
        };
        let (token, after) = rest.split_at(len);
        let is_closing = matches!(first, '}' | ']');
        if is_closing {
            line_start.truncate(line_start.len().saturating_sub(unit.len()));
        }
        // An empty object or array stays on its line.
        if is_closing != is_after_opening {
            out.push_str(&line_start);
        }
        out.push_str(token);
        match first {
            '{' | '[' => line_start.push_str(unit),
            ',' => out.push_str(&line_start),
            ':' => out.push(' '),
            _ => {}
        }
        is_after_opening = matches!(first, '{' | '[');
        rest = after.trim_ascii_start();
    }
    out
}

struct GoFormatter;

impl Formatter for GoFormatter {
    fn write_f32<W: ?Sized + io::Write>(&mut self, writer: &mut W, value: f32) -> io::Result<()> {
        self.write_f64(writer, f64::from(value))
    }

    fn write_f64<W: ?Sized + io::Write>(&mut self, writer: &mut W, value: f64) -> io::Result<()> {
        writer.write_all(float_text(value).as_bytes())
    }

    fn write_string_fragment<W: ?Sized + io::Write>(&mut self, writer: &mut W, fragment: &str) -> io::Result<()> {
        let mut rest = fragment.as_bytes();
        while let Some((plain, escape, after)) = split_at_escape(rest) {
            writer.write_all(plain)?;
            writer.write_all(escape.as_bytes())?;
            rest = after;
        }
        writer.write_all(rest)
    }
}

/// Whole numbers have no fraction. An exponent appears only below 1e-6 and from 1e21 on.
fn float_text(value: f64) -> String {
    let size = value.abs();
    if size == 0.0 || (1e-6..1e21).contains(&size) {
        value.to_string()
    } else if size < 1.0 {
        format!("{value:e}")
    } else {
        format!("{value:e}").replace('e', "e+")
    }
}

const SCAN_BYTES: usize = 32;

/// Finds the first character that only Go escapes. Returns the text before it, its escape, and the text after it.
fn split_at_escape(text: &[u8]) -> Option<(&[u8], &'static str, &[u8])> {
    // Most texts have none. Without an early exit, the compiler can test many bytes at once.
    let is_plain = |chunk: &[u8]| {
        let mut has_candidate = false;
        for &byte in chunk {
            has_candidate |= (byte == b'<') | (byte == b'>') | (byte == b'&') | (byte == 0xe2);
        }
        !has_candidate
    };
    let start = SCAN_BYTES * text.chunks(SCAN_BYTES).position(|chunk| !is_plain(chunk))?;
    (start..text.len()).find_map(|at| {
        let (plain, rest) = text.split_at(at);
        match rest {
            [b'<', after @ ..] => Some((plain, "\\u003c", after)),
            [b'>', after @ ..] => Some((plain, "\\u003e", after)),
            [b'&', after @ ..] => Some((plain, "\\u0026", after)),
            [0xe2, 0x80, 0xa8, after @ ..] => Some((plain, "\\u2028", after)),
            [0xe2, 0x80, 0xa9, after @ ..] => Some((plain, "\\u2029", after)),
            _ => None,
        }
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::{encode, indent, to_pretty_json, to_wide_json};

    #[test]
    fn floats_are_written_as_go_writes_them() {
        let cases = [
            (0.0, "0"),
            (2.0, "2"),
            (0.75, "0.75"),
            (-1.5, "-1.5"),
            (0.000_001, "0.000001"),
            (0.000_000_15, "1.5e-7"),
            (1e20, "100000000000000000000"),
            (1e21, "1e+21"),
            (1.25e22, "1.25e+22"),
            (0.187_096_774_193_548_4, "0.1870967741935484"),
        ];
        for (value, text) in cases {
            assert_eq!(encode(&value), text.as_bytes());
        }
    }

    #[test]
    fn html_and_line_separators_are_escaped_in_keys_and_values() {
        let map = BTreeMap::from([("<k>", "a&b\u{2028}\u{2029}\"\\\n\u{1}é€")]);
        assert_eq!(encode(&map), "{\"\\u003ck\\u003e\":\"a\\u0026b\\u2028\\u2029\\\"\\\\\\n\\u0001é€\"}".as_bytes());
    }

    #[test]
    fn a_character_is_escaped_at_any_place_of_a_long_text() {
        for plain in (0..100).map(|length| "a".repeat(length)) {
            for character in ['<', '>', '&', '\u{2028}', '\u{2029}'] {
                let escape = format!("\\u{:04x}", u32::from(character));
                let text = format!("{plain}{character}€{plain}{character}{plain}");
                assert_eq!(encode(&text), format!("\"{plain}{escape}€{plain}{escape}{plain}\"").as_bytes());
            }
        }
    }

    #[test]
    fn indentation_follows_go_also_for_empty_lists_and_maps() {
        let value = BTreeMap::from([("a", vec![1, 2]), ("b", vec![])]);
        let pretty = to_pretty_json(&value).expect("a plain value");
        assert_eq!(pretty, b"{\n  \"a\": [\n    1,\n    2\n  ],\n  \"b\": []\n}");
        let wide = to_wide_json(&BTreeMap::from([("a", 1)])).expect("a plain value");
        assert_eq!(wide, b"{\n   \"a\": 1\n}");
        assert_eq!(to_pretty_json(&BTreeMap::<String, u8>::new()).expect("a plain value"), b"{}");
    }

    #[test]
    fn indenting_leaves_texts_alone_and_equals_serde_json() {
        let value = serde_json::json!({"{[\\\"": [[], {}, [[" ,:é\\"]], -1.5e300, null, {"": true}], "z": {}});
        let pretty = serde_json::to_string_pretty(&value).expect("a plain value");
        assert_eq!(indent(&value.to_string(), "  "), pretty);
        assert_eq!(indent(&pretty, "  "), pretty);
    }
}
