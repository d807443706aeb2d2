//! The syntax of JSON: where a value ends, what is wrong with it if it doesn't, and its parts.

use std::borrow::Cow;
use std::ops::Range;

use serde::de::IgnoredAny;

use crate::problem::JsonProblem;
use crate::quote::go_quote;

/// How deep values may nest. No shape needs more than a few levels; the bound protects the stack.
const DEPTH_MAX: usize = 500;

/// What happens to a value that is nested deeper than [`DEPTH_MAX`].
#[derive(Clone, Copy)]
pub(crate) enum TooDeep {
    Rejected,
    /// Only for a caller that never looks into nested values.
    Skipped,
}

/// Why no value could be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ScanFault {
    /// The text ended, and there was nothing but white space.
    Nothing,
    /// The text ended inside the value.
    Truncated,
    /// A byte that may not stand here; the offset counts it.
    Syntax { problem: String, offset: usize },
}

impl ScanFault {
    /// The words of Go's decoder, with the offset that the server appends.
    pub(crate) fn problem(self) -> JsonProblem {
        match self {
            Self::Nothing => JsonProblem::new("EOF"),
            Self::Truncated => JsonProblem::new("unexpected EOF"),
            Self::Syntax { problem, offset } => JsonProblem::new(format!("{problem} at offset {offset}")),
        }
    }
}

/// Returns where the only value of a text begins and ends.
///
/// # Errors
/// What is wrong with the text, in the words that Go has for one that was read as a whole.
pub fn only_value(text: &[u8]) -> Result<Range<usize>, JsonProblem> {
    let value = next_value(text, 0).map_err(|fault| match fault {
        ScanFault::Nothing | ScanFault::Truncated => JsonProblem::new("unexpected end of JSON input"),
        ScanFault::Syntax { problem, .. } => JsonProblem::new(problem),
    })?;
    let mut rest = Scanner { text, at: value.end, too_deep: TooDeep::Rejected };
    match rest.skip_white_space() {
        Ok(byte) => Err(JsonProblem::new(format!("invalid character {} after top-level value", quote_byte(byte)))),
        Err(_) => Ok(value),
    }
}

/// Returns where the next value begins and ends.
pub(crate) fn next_value(text: &[u8], from: usize) -> Result<Range<usize>, ScanFault> {
    let mut scanner = Scanner { text, at: from, too_deep: TooDeep::Rejected };
    scanner.skip_white_space().map_err(|_| ScanFault::Nothing)?;
    scanner.value(0)
}

/// Calls `each` with the keys and values of an object as they are written. Returns whether the text is an object or `null`; if
/// not, `each` may have seen a part of it.
pub(crate) fn visit_members<'a>(text: &'a str, too_deep: TooDeep, mut each: impl FnMut(&'a str, &'a str)) -> bool {
    let mut scanner = Scanner { text: text.as_bytes(), at: 0, too_deep };
    let scanned = match scanner.skip_white_space() {
        // Keys and values start and end with ASCII, so the text can be sliced there.
        Ok(b'{') => scanner.object(0, |key, value| each(&text[key], &text[value])),
        Ok(b'n') => scanner.literal("null"),
        Ok(_) | Err(_) => return false,
    };
    scanned.is_ok() && scanner.skip_white_space().is_err()
}

/// Collects what [`visit_members`] finds.
pub(crate) fn members(text: &str) -> Option<Vec<(&str, &str)>> {
    let mut found = Vec::new();
    visit_members(text, TooDeep::Rejected, |key, value| found.push((key, value))).then_some(found)
}

/// Returns the elements of an array that is known to be valid, as they are written.
pub(crate) fn elements(text: &str) -> Vec<&str> {
    let mut found = Vec::new();
    let mut scanner = Scanner { text: text.as_bytes(), at: 0, too_deep: TooDeep::Rejected };
    let scanned = scanner.array(0, |element| found.push(&text[element]));
    debug_assert_eq!(scanned, Ok(()));
    found
}

/// Replaces what is not UTF-8, as Go does. Valid text is the rule, and `from_utf8` checks it much faster.
pub(crate) fn text_of(bytes: &[u8]) -> Cow<'_, str> {
    std::str::from_utf8(bytes).map_or_else(|_| String::from_utf8_lossy(bytes), Cow::Borrowed)
}

/// The text of a JSON string that is known to be valid; half a surrogate pair becomes the replacement character.
pub(crate) fn unquote(raw: &str) -> Cow<'_, str> {
    let inner = raw.strip_prefix('"').and_then(|raw| raw.strip_suffix('"')).unwrap_or_default();
    if !inner.as_bytes().contains(&b'\\') {
        return inner.into();
    }
    let mut out = String::with_capacity(inner.len());
    let mut rest = inner;
    while let Some(at) = rest.find('\\') {
        out.push_str(&rest[..at]);
        let escape = rest.as_bytes().get(at + 1).copied().unwrap_or_default();
        rest = rest.get(at + 2..).unwrap_or_default();
        match escape {
            b'b' => out.push('\u{8}'),
            b'f' => out.push('\u{c}'),
            b'n' => out.push('\n'),
            b'r' => out.push('\r'),
            b't' => out.push('\t'),
            b'u' => rest = unquote_unicode(rest, &mut out),
            other => out.push(char::from(other)),
        }
    }
    out.push_str(rest);
    out.into()
}

/// Reads the four digits after `\u`, and those of the second half of a pair, and returns what follows.
fn unquote_unicode<'a>(rest: &'a str, out: &mut String) -> &'a str {
    let digits = |text: &str| text.get(..4).and_then(|digits| u32::from_str_radix(digits, 16).ok());
    let first = digits(rest).unwrap_or_default();
    let rest = rest.get(4..).unwrap_or_default();
    if (0xd800..0xdc00).contains(&first) {
        let second = rest.strip_prefix("\\u").and_then(digits).filter(|second| (0xdc00..0xe000).contains(second));
        if let Some(second) = second {
            out.extend(char::from_u32(0x1_0000 + ((first - 0xd800) << 10) + (second - 0xdc00)));
            return rest.get(6..).unwrap_or_default();
        }
    }
    out.push(char::from_u32(first).unwrap_or(char::REPLACEMENT_CHARACTER));
    rest
}

struct Scanner<'a> {
    text: &'a [u8],
    at: usize,
    too_deep: TooDeep,
}

type Scanned<T> = Result<T, ScanFault>;

impl Scanner<'_> {
    fn peek(&self) -> Scanned<u8> {
        self.text.get(self.at).copied().ok_or(ScanFault::Truncated)
    }

    fn skip_white_space(&mut self) -> Scanned<u8> {
        loop {
            match self.peek()? {
                b' ' | b'\t' | b'\r' | b'\n' => self.at += 1,
                byte => return Ok(byte),
            }
        }
    }

    fn fault<T>(&self, context: &str) -> Scanned<T> {
        let byte = self.peek()?;
        let problem = format!("invalid character {} {context}", quote_byte(byte));
        Err(ScanFault::Syntax { problem, offset: self.at + 1 })
    }

    fn value(&mut self, depth: usize) -> Scanned<Range<usize>> {
        if depth > DEPTH_MAX {
            return self.deep_value();
        }
        let first = self.skip_white_space()?;
        let start = self.at;
        match first {
            b'{' => self.object(depth, |_, _| {}),
            b'[' => self.array(depth, |_| {}),
            b'"' => self.string(),
            b'-' | b'0'..=b'9' => self.number(),
            b't' => self.literal("true"),
            b'f' => self.literal("false"),
            b'n' => self.literal("null"),
            _ => self.fault("looking for beginning of value"),
        }?;
        Ok(start..self.at)
    }

    #[cold]
    fn deep_value(&mut self) -> Scanned<Range<usize>> {
        let start = self.at;
        // serde_json skips a value without recursion.
        let mut rest = serde_json::Deserializer::from_slice(&self.text[start..]).into_iter::<IgnoredAny>();
        if matches!(self.too_deep, TooDeep::Skipped) && matches!(rest.next(), Some(Ok(_))) {
            self.at += rest.byte_offset();
            return Ok(start..self.at);
        }
        Err(ScanFault::Syntax { problem: "exceeded max depth".to_owned(), offset: start + 1 })
    }

    fn object(&mut self, depth: usize, mut each: impl FnMut(Range<usize>, Range<usize>)) -> Scanned<()> {
        self.at += 1;
        if self.skip_white_space()? == b'}' {
            self.at += 1;
            return Ok(());
        }
        loop {
            if self.skip_white_space()? != b'"' {
                return self.fault("looking for beginning of object key string");
            }
            let start = self.at;
            self.string()?;
            let key = start..self.at;
            if self.skip_white_space()? != b':' {
                return self.fault("after object key");
            }
            self.at += 1;
            each(key, self.value(depth + 1)?);
            match self.skip_white_space()? {
                b',' => self.at += 1,
                b'}' => {
                    self.at += 1;
                    return Ok(());
                }
                _ => return self.fault("after object key:value pair"),
            }
        }
    }

    fn array(&mut self, depth: usize, mut each: impl FnMut(Range<usize>)) -> Scanned<()> {
        self.at += 1;
        if self.skip_white_space()? == b']' {
            self.at += 1;
            return Ok(());
        }
        loop {
            each(self.value(depth + 1)?);
            match self.skip_white_space()? {
                b',' => self.at += 1,
                b']' => {
                    self.at += 1;
                    return Ok(());
                }
                _ => return self.fault("after array element"),
            }
        }
    }

    fn string(&mut self) -> Scanned<()> {
        self.at += 1;
        loop {
            self.at += plain_len(self.text.get(self.at..).unwrap_or_default());
            match self.peek()? {
                b'"' => {
                    self.at += 1;
                    return Ok(());
                }
                b'\\' => {
                    self.at += 1;
                    self.escape()?;
                }
                _ => return self.fault("in string literal"),
            }
        }
    }

    fn escape(&mut self) -> Scanned<()> {
        match self.peek()? {
            b'"' | b'\\' | b'/' | b'b' | b'f' | b'n' | b'r' | b't' => self.at += 1,
            b'u' => {
                self.at += 1;
                for _ in 0..4 {
                    if !self.peek()?.is_ascii_hexdigit() {
                        return self.fault("in \\u hexadecimal character escape");
                    }
                    self.at += 1;
                }
            }
            _ => return self.fault("in string escape code"),
        }
        Ok(())
    }

    fn literal(&mut self, word: &str) -> Scanned<()> {
        for expected in word.bytes() {
            if self.peek()? != expected {
                return self.fault(&format!("in literal {word} (expecting {})", quote_byte(expected)));
            }
            self.at += 1;
        }
        Ok(())
    }

    fn number(&mut self) -> Scanned<()> {
        if self.peek()? == b'-' {
            self.at += 1;
        }
        match self.peek()? {
            b'0' => self.at += 1,
            b'1'..=b'9' => self.skip_digits(),
            _ => return self.fault("in numeric literal"),
        }
        if self.text.get(self.at) == Some(&b'.') {
            self.at += 1;
            if !self.peek()?.is_ascii_digit() {
                return self.fault("after decimal point in numeric literal");
            }
            self.skip_digits();
        }
        if matches!(self.text.get(self.at), Some(b'e' | b'E')) {
            self.at += 1;
            if matches!(self.peek()?, b'+' | b'-') {
                self.at += 1;
            }
            if !self.peek()?.is_ascii_digit() {
                return self.fault("in exponent of numeric literal");
            }
            self.skip_digits();
        }
        Ok(())
    }

    fn skip_digits(&mut self) {
        while self.text.get(self.at).is_some_and(u8::is_ascii_digit) {
            self.at += 1;
        }
    }
}

/// Counts the bytes before the first quote, backslash or control character.
fn plain_len(text: &[u8]) -> usize {
    const CHUNK: usize = 16;
    let is_special = |byte: &u8| (*byte == b'"') | (*byte == b'\\') | (*byte < 0x20);
    // Without an early exit, the compiler tests a whole chunk at once. JWTs and stored messages are long.
    let is_plain = |chunk: &&[u8; CHUNK]| !chunk.iter().fold(false, |found, byte| found | is_special(byte));
    let skipped = text.as_chunks().0.iter().take_while(is_plain).count() * CHUNK;
    skipped + text[skipped..].iter().take_while(|byte| !is_special(byte)).count()
}

/// A byte in single quotes, as Go's JSON errors show it.
fn quote_byte(byte: u8) -> String {
    match byte {
        b'\'' => r"'\''".to_owned(),
        b'"' => "'\"'".to_owned(),
        byte => {
            let quoted = go_quote(&char::from(byte).to_string());
            format!("'{}'", quoted.trim_matches('"'))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{ScanFault, next_value};

    fn problem(text: &str) -> String {
        next_value(text.as_bytes(), 0).expect_err("refused").problem().to_string()
    }

    #[test]
    fn values_end_where_they_end() {
        for text in ["{}", "[]", "-0.5e+10", "true", "null", "\"a\\\"b\\u00e9\"", "{\"a\":[1,{\"b\":null}]}"] {
            assert_eq!(next_value(format!(" {text} x").as_bytes(), 0), Ok(1..1 + text.len()), "{text}");
        }
        assert_eq!(next_value(b" \n\t", 0), Err(ScanFault::Nothing));
        assert_eq!(next_value(b"{\"a\":", 0), Err(ScanFault::Truncated));
    }

    #[test]
    fn faults_are_described_in_gos_words() {
        let cases = [
            ("x", "invalid character 'x' looking for beginning of value at offset 1"),
            ("{x", "invalid character 'x' looking for beginning of object key string at offset 2"),
            ("{\"a\" 1", "invalid character '1' after object key at offset 6"),
            ("{\"a\":1 \"b\"", "invalid character '\"' after object key:value pair at offset 8"),
            ("[1 2", "invalid character '2' after array element at offset 4"),
            ("\"\n", "invalid character '\\n' in string literal at offset 2"),
            ("\"\\'", "invalid character '\\'' in string escape code at offset 3"),
            ("tru3", "invalid character '3' in literal true (expecting 'e') at offset 4"),
            ("-x", "invalid character 'x' in numeric literal at offset 2"),
            ("1.x", "invalid character 'x' after decimal point in numeric literal at offset 3"),
            ("1ex", "invalid character 'x' in exponent of numeric literal at offset 3"),
        ];
        for (text, expected) in cases {
            assert_eq!(problem(text), expected);
        }
        assert!(problem(&"[".repeat(2000)).starts_with("exceeded max depth"));
    }
}
