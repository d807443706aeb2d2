//! Texts in double quotes, as Go's `%q` writes them. Clients and tools compare the errors that contain them.
//!
//! Source: Go standard library, `strconv.Quote`.

use icu_properties::CodePointMapData;
use icu_properties::props::{GeneralCategory, GeneralCategoryGroup};

/// Returns a text in double quotes, with escapes for what cannot be printed.
pub fn go_quote(text: &str) -> String {
    go_quote_bytes(text.as_bytes())
}

/// As [`go_quote`]. Bytes that are not UTF-8 are escaped.
pub fn go_quote_bytes(bytes: &[u8]) -> String {
    let mut out = String::with_capacity(bytes.len() + 2);
    out.push('"');
    for chunk in bytes.utf8_chunks() {
        for letter in chunk.valid().chars() {
            push_quoted(&mut out, letter);
        }
        for byte in chunk.invalid() {
            out.push_str(&format!("\\x{byte:02x}"));
        }
    }
    out.push('"');
    out
}

fn push_quoted(out: &mut String, letter: char) {
    let code = u32::from(letter);
    match letter {
        '"' => out.push_str("\\\""),
        '\\' => out.push_str("\\\\"),
        '\u{7}' => out.push_str("\\a"),
        '\u{8}' => out.push_str("\\b"),
        '\u{c}' => out.push_str("\\f"),
        '\n' => out.push_str("\\n"),
        '\r' => out.push_str("\\r"),
        '\t' => out.push_str("\\t"),
        '\u{b}' => out.push_str("\\v"),
        _ if letter.is_ascii_control() => out.push_str(&format!("\\x{code:02x}")),
        _ if letter.is_ascii() || is_printable(letter) => out.push(letter),
        ..='\u{ffff}' => out.push_str(&format!("\\u{code:04x}")),
        _ => out.push_str(&format!("\\U{code:08x}")),
    }
}

/// Go prints letters, marks, numbers, punctuation and symbols.
fn is_printable(letter: char) -> bool {
    let category = CodePointMapData::<GeneralCategory>::new().get(letter);
    !GeneralCategoryGroup::Other.union(GeneralCategoryGroup::Separator).contains(category)
}

#[cfg(test)]
mod tests {
    use super::{go_quote, go_quote_bytes};

    #[test]
    fn what_cannot_be_printed_is_escaped() {
        assert_eq!(go_quote("a'b\"c\\\t\u{7}é\u{1f600}"), "\"a'b\\\"c\\\\\\t\\aé\u{1f600}\"");
        assert_eq!(go_quote_bytes(b"\x00\x7f\xff"), "\"\\x00\\x7f\\xff\"");
        assert_eq!(go_quote("\u{a0}\u{ad}\u{200b}\u{10ffff}"), "\"\\u00a0\\u00ad\\u200b\\U0010ffff\"");
        assert_eq!(go_quote("\u{301}e\u{301}"), "\"\u{301}e\u{301}\"");
    }
}
