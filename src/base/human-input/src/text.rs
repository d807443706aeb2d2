//! Text files, whichever program saved them.

/// The mark that some programs put before UTF-8.
const MARK: &[u8] = b"\xef\xbb\xbf";

/// Bytes that are not the text of a UTF-8 file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TextError {
    /// Windows calls this encoding "Unicode".
    #[error("the file is in UTF-16, not in UTF-8; save it as UTF-8")]
    Utf16,
    /// Another encoding, or no text.
    #[error("line {line} is not UTF-8; save the file as UTF-8")]
    NotUtf8 {
        /// The first such line.
        line: usize,
    },
    /// Certificates and keys as Windows exports them.
    #[error("the file is in DER, not in PEM; convert it with openssl")]
    Der,
}

/// Whether a character changes how the text around it is shown: a control character, a separator of lines or paragraphs, or a mark
/// of the writing direction. With these, a name could forge output.
///
/// Source: Unicode Standard Annex 9, "Directional Formatting Characters".
pub fn is_unprintable(letter: char) -> bool {
    letter.is_control()
        || matches!(letter, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Shows direction marks, and control characters other than line breaks and tabs, as escapes. They have the form of JSON, so that
/// JSON stays what it is.
///
/// For what people read in any case, since pipes often end at a terminal, too.
pub fn escaped(text: &str) -> String {
    let is_harmful = |c: char| is_unprintable(c) && !matches!(c, '\n' | '\t');
    // Without an early exit, the compiler compares many bytes at once.
    let is_plain = text.bytes().fold(true, |is_plain, byte| is_plain & matches!(byte, b' '..=b'~' | b'\n'));
    if is_plain || !text.contains(is_harmful) {
        return text.to_owned();
    }
    let shown = |c: char| if is_harmful(c) { format!("\\u{:04x}", u32::from(c)) } else { c.to_string() };
    text.chars().map(shown).collect()
}

/// As [`escaped`], and with escapes for line breaks and tabs, so that a user's text stays in its line or cell.
pub fn escaped_line(text: &str) -> String {
    escaped(text).replace('\n', "\\n").replace('\t', "\\t")
}

/// The text of a file without the byte order mark; ends of lines stay as they are.
///
/// # Errors
/// The encoding is another one than UTF-8.
pub fn text(bytes: &[u8]) -> Result<&str, TextError> {
    let bytes = text_bytes(bytes)?;
    std::str::from_utf8(bytes).map_err(|error| {
        let valid = bytes.get(..error.valid_up_to()).unwrap_or_default();
        TextError::NotUtf8 { line: valid.iter().filter(|byte| **byte == b'\n').count() + 1 }
    })
}

/// The bytes of a text file without the byte order mark. Some can be in another encoding, for example in comments.
///
/// # Errors
/// The file is in UTF-16.
pub fn text_bytes(bytes: &[u8]) -> Result<&[u8], TextError> {
    if is_utf16(bytes) { Err(TextError::Utf16) } else { Ok(bytes.strip_prefix(MARK).unwrap_or(bytes)) }
}

/// The bytes of a file with certificates or keys in PEM, whose first line would not be found after a byte order mark.
///
/// # Errors
/// The file is in UTF-16 or DER.
pub fn pem(bytes: &[u8]) -> Result<&[u8], TextError> {
    // A sequence whose length takes one or two more bytes.
    if matches!(bytes, [0x30, 0x81 | 0x82, ..]) { Err(TextError::Der) } else { text_bytes(bytes) }
}

/// Whether these are the first bytes of a text in UTF-16, with or without a mark.
fn is_utf16(bytes: &[u8]) -> bool {
    let is_plain = |byte: u8| byte == b'\t' || byte == b'\r' || byte == b'\n' || (b' '..0x7f).contains(&byte);
    match bytes {
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => true,
        [a, 0, b, 0, ..] | [0, a, 0, b, ..] => is_plain(*a) && is_plain(*b),
        _ => false,
    }
}

/// What is wrong with a name or value that was copied from a web page or word processor.
pub fn pasted(text: &str) -> Option<&'static str> {
    let is_blank = |c: char| c.is_whitespace() && !c.is_ascii();
    if text.starts_with(['“', '”', '„', '‘', '’', '«', '»']) {
        Some("the typographic quotes are part of this text; write \" instead")
    } else if text.starts_with(is_blank) || text.ends_with(is_blank) {
        Some("a no-break space is part of this text; replace it with a space")
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pasted_quotes_and_spaces_are_found() {
        assert!(pasted("“a”").is_some() && pasted("a\u{a0}").is_some());
        assert_eq!((pasted("a “b”"), pasted("\"a\" ")), (None, None));
    }

    #[test]
    fn files_of_windows_are_read_or_named() {
        assert_eq!(text(b"\xef\xbb\xbfa\r\n"), Ok("a\r\n"));
        assert_eq!(text(b"a\xef\xbb\xbf"), Ok("a\u{feff}"), "a mark inside is text");
        assert_eq!(text(b""), Ok(""));
        for utf16 in [&b"\xff\xfea\0"[..], b"\xfe\xff\0a", b"a\0b\0", b"\0{\0\"", b"\xff\xfe"] {
            assert_eq!(text(utf16), Err(TextError::Utf16), "{utf16:?}");
        }
        assert_eq!(text(b"a\n\nb\xe4\n"), Err(TextError::NotUtf8 { line: 3 }));
        assert_eq!(text(b"\0\0\0\0"), Ok("\0\0\0\0"), "no text, but not UTF-16 either");
        assert_eq!(pem(b"\xef\xbb\xbf-----BEGIN"), Ok(&b"-----BEGIN"[..]));
        assert_eq!(pem(b"\x30\x82\x01\x0a"), Err(TextError::Der));
    }
}
