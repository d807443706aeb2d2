//! The header block of a message: `NATS/1.0`, fields, an empty line.
//!
//! Source: NATS ADR-4, "NATS Message Headers".

use std::borrow::Cow;

/// The first line of every block.
const VERSION: &[u8] = b"NATS/1.0";
const LINE_END: &[u8] = b"\r\n";

/// What is wrong with a header block.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum HeaderError {
    /// The block does not start with `NATS/1.0`.
    #[error("a header block starts with NATS/1.0")]
    Version,
    /// The block does not end with an empty line.
    #[error("a header block ends with an empty line")]
    End,
}

/// A header block, borrowed from a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HeaderBlock<'a> {
    bytes: &'a [u8],
}

impl<'a> HeaderBlock<'a> {
    /// Takes the block of a message as it is; lines that are no field are passed over when reading.
    pub const fn new(bytes: &'a [u8]) -> Self {
        Self { bytes }
    }

    /// Checks the first and the last line.
    ///
    /// # Errors
    /// The line that is missing.
    pub fn check(&self) -> Result<(), HeaderError> {
        if !self.bytes.starts_with(VERSION) {
            return Err(HeaderError::Version);
        }
        if self.bytes.ends_with(b"\r\n\r\n") { Ok(()) } else { Err(HeaderError::End) }
    }

    /// The fields in order: name and value, the value without blanks around it.
    pub fn fields(&self) -> impl Iterator<Item = (&'a [u8], &'a [u8])> + use<'a> {
        let after_version = memchr::memmem::find(self.bytes, LINE_END).map_or(self.bytes.len(), |at| at + 2);
        lines(&self.bytes[after_version..]).filter_map(|line| {
            let colon = memchr::memchr(b':', line)?;
            Some((line[..colon].trim_ascii_end(), line[colon + 1..].trim_ascii()))
        })
    }

    /// The first value of a field; names match exactly.
    pub fn get(&self, name: &str) -> Option<&'a [u8]> {
        self.fields().find(|(field, _)| *field == name.as_bytes()).map(|(_, value)| value)
    }

    /// The value of a field that a server has appended to the headers of a client. The client may have written a field of the
    /// same name, or an empty line that hides the rest from [`Self::get`].
    pub fn appended(&self, name: &str) -> Option<&'a [u8]> {
        let mut lines = self.bytes.rsplit(|byte| *byte == b'\n');
        lines.find_map(|line| line.strip_prefix(name.as_bytes())?.strip_prefix(b":")).map(<[u8]>::trim_ascii)
    }

    /// The value of `Nats-Request-Info`, in which a server says who has sent a request from another account.
    ///
    /// nats-server appends this field to whatever bytes a client has sent as its headers. So it may begin in the middle of a line, or
    /// follow an empty line or a forged field, and a reader that missed it would give the client the rights of the exporting account.
    /// The last occurrence is the server's. The name can also occur in a string of that JSON, but what follows it there is not JSON.
    pub fn request_info(&self) -> Option<&'a [u8]> {
        const NAME: &[u8] = b"Nats-Request-Info:";
        let rest = &self.bytes[memchr::memmem::rfind(self.bytes, NAME)? + NAME.len()..];
        rest.split(|byte| *byte == b'\n').next().map(<[u8]>::trim_ascii)
    }
}

fn lines(block: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut rest = block;
    std::iter::from_fn(move || {
        if rest.is_empty() {
            return None;
        }
        let (line, next) = match memchr::memmem::find(rest, LINE_END) {
            Some(at) => (&rest[..at], &rest[at + 2..]),
            None => (rest, &[][..]),
        };
        rest = next;
        Some(line)
    })
    .take_while(|line| !line.is_empty())
}

/// The lines up to the first empty one, as the most lenient client reads them: CR and LF alone end a line, too.
fn lenient_lines(block: &[u8]) -> impl Iterator<Item = &[u8]> {
    let end = memchr::memmem::find(block, b"\r\n\r\n").unwrap_or(block.len());
    block[..end].split(|byte| matches!(byte, b'\r' | b'\n')).filter(|line| !line.is_empty())
}

/// Whether some client may take a line for the field `name`: in any case, and with blanks around it.
fn is_named(line: &[u8], name: &str) -> bool {
    line.split(|byte| *byte == b':').next().unwrap_or_default().trim_ascii().eq_ignore_ascii_case(name.as_bytes())
}

/// Whether some client may find a field called `name`, in any case.
pub fn has_header(block: &[u8], name: &str) -> bool {
    lenient_lines(block).any(|line| is_named(line, name))
}

/// Copies `block` without all that some client may take for a field called `name`; an empty result means that no field is
/// left.
pub fn remove_header(block: &[u8], name: &str) -> Vec<u8> {
    let mut lines = lenient_lines(block).filter(|line| !is_named(line, name)).peekable();
    let version = lines.next_if(|line| line.starts_with(VERSION)).unwrap_or(VERSION);
    if version.len() == VERSION.len() && lines.peek().is_none() {
        return Vec::new();
    }
    let mut out = Vec::with_capacity(block.len() + VERSION.len() + LINE_END.len());
    for line in std::iter::once(version).chain(lines) {
        out.extend_from_slice(line);
        out.extend_from_slice(LINE_END);
    }
    out.extend_from_slice(LINE_END);
    out
}

/// Text as the value of a field: CR and LF are percent-encoded, because what follows them would be another field.
#[inline]
pub fn one_line(text: &[u8]) -> Cow<'_, [u8]> {
    match memchr::memchr2(b'\r', b'\n', text) {
        None => Cow::Borrowed(text),
        Some(_) => Cow::Owned(crate::word::escape(text, |byte| matches!(byte, b'\r' | b'\n'))),
    }
}

/// Copies `block` (empty for none) with the field `name` set to `value`, last, in place of those it had.
pub fn set_header(block: &[u8], name: &str, value: &[u8]) -> Vec<u8> {
    let mut out = if block.is_empty() { Vec::new() } else { remove_header(block, name) };
    if out.is_empty() {
        out.extend_from_slice(VERSION);
        out.extend_from_slice(LINE_END);
    } else {
        out.truncate(out.len() - LINE_END.len());
    }
    for part in [name.as_bytes(), b": ", &one_line(value), LINE_END, LINE_END] {
        out.extend_from_slice(part);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const BLOCK: &[u8] = b"NATS/1.0\r\nA: 1\r\nB:2 \r\na: 3\r\n\r\n";

    #[test]
    fn no_headers_of_a_client_hide_or_replace_the_request_info() {
        for own in ["", "A: b", "A: b\r\n\r\n", "A: b\nNats-Request-Info: forged\r\n"] {
            let block = format!("NATS/1.0\r\n{own}Nats-Request-Info: true\r\n\r\n");
            assert_eq!(HeaderBlock::new(block.as_bytes()).request_info(), Some(&b"true"[..]), "{own:?}");
        }
        assert_eq!(HeaderBlock::new(BLOCK).request_info(), None);
    }

    #[test]
    fn fields_are_read_in_order() {
        let block = HeaderBlock::new(BLOCK);
        assert_eq!(block.check(), Ok(()));
        let fields: Vec<_> = block.fields().collect();
        assert_eq!(fields, [(&b"A"[..], &b"1"[..]), (b"B", b"2"), (b"a", b"3")]);
        assert_eq!((block.get("B"), block.get("b")), (Some(&b"2"[..]), None));
    }

    #[test]
    fn fields_are_replaced_and_removed() {
        assert_eq!(remove_header(BLOCK, "a"), b"NATS/1.0\r\nB:2 \r\n\r\n");
        assert_eq!(remove_header(b"NATS/1.0\r\nA: 1\r\n\r\n", "a"), b"");
        assert_eq!(set_header(b"", "X", b"y"), b"NATS/1.0\r\nX: y\r\n\r\n");
        assert_eq!(set_header(BLOCK, "B", b"9"), b"NATS/1.0\r\nA: 1\r\na: 3\r\nB: 9\r\n\r\n");
    }

    #[test]
    fn a_value_adds_no_field() {
        assert_eq!(set_header(b"", "X", b"y\r\nZ: 1\n"), b"NATS/1.0\r\nX: y%0D%0AZ: 1%0A\r\n\r\n");
    }

    #[test]
    fn an_appended_field_is_found_after_a_forged_one_and_an_empty_line() {
        let block = HeaderBlock::new(b"NATS/1.0\r\nA: forged\r\n\r\nA: true\r\nAB: other\r\n\r\n");
        assert_eq!((block.appended("A"), block.appended("B")), (Some(&b"true"[..]), None));
    }

    #[test]
    fn nothing_is_left_that_a_lenient_client_takes_for_a_removed_field() {
        for forged in [
            "NATS/1.0\r\nX: y\nInfo: forged\r\n\r\n",
            "NATS/1.0\r\nX: y\rINFO : forged\r\n\r\n",
            "NATS/1.0\r\nX: y\r\n  info: forged\r\n\r\n",
            "NATS/1.0\nInfo: forged\r\nX: y\r\n\r\n",
            "Info: forged\r\nX: y\r\n\r\n",
            "NATS/1.0\r\nX: y\n\nInfo: forged\r\n\r\nInfo: forged\r\n\r\n",
        ] {
            assert!(has_header(forged.as_bytes(), "Info"), "{forged:?}");
            let set = set_header(forged.as_bytes(), "Info", b"true");
            assert_eq!(set, b"NATS/1.0\r\nX: y\r\nInfo: true\r\n\r\n", "{forged:?}");
        }
        assert!(!has_header(b"NATS/1.0\r\nX: Info: y\r\nInfos: z\r\n\r\n", "Info"));
    }

    #[test]
    fn a_block_cut_anywhere_is_refused_and_has_no_other_fields() {
        let whole: Vec<_> = HeaderBlock::new(BLOCK).fields().collect();
        for cut in 0..BLOCK.len() {
            let block = HeaderBlock::new(&BLOCK[..cut]);
            assert!(block.check().is_err(), "cut at {cut}");
            for (at, (name, value)) in block.fields().enumerate() {
                let is_cut = whole[at].0 == name && whole[at].1.starts_with(value);
                assert!(is_cut, "cut at {cut}: {name:?} {value:?}");
            }
        }
    }

    #[test]
    fn incomplete_blocks_are_refused() {
        assert_eq!(HeaderBlock::new(b"NATS/2.0\r\n\r\n").check(), Err(HeaderError::Version));
        assert_eq!(HeaderBlock::new(b"NATS/1.0\r\nA: 1\r\n").check(), Err(HeaderError::End));
    }

    proptest! {
        #[test]
        fn arbitrary_blocks_never_panic(block in proptest::collection::vec(any::<u8>(), 0..60), name in "[a-zA-Z]{1,3}") {
            let _ = HeaderBlock::new(&block).fields().count();
            let _ = remove_header(&block, &name);
            let set = set_header(&block, &name, b"v");
            prop_assert!(set.ends_with(b": v\r\n\r\n"));
        }
    }
}
