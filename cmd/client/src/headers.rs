//! [`HeaderMap`]: the headers of a message, kept as the bytes that cross the network.
//!
//! Servers pass on any bytes as headers. A block that text cannot represent is *odd*. It is sent again unchanged, and only what is
//! read from it is an approximation.

use protocol::{HeaderBlock, one_line, set_header};

pub(crate) const VERSION: &str = "NATS/1.0";

/// Header fields in their order. A name may occur several times.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HeaderMap {
    /// Empty without headers.
    block: Vec<u8>,
}

impl HeaderMap {
    pub fn new() -> Self {
        Self::default()
    }

    /// Takes a block as it is, from `NATS/1.0` to the empty line.
    pub fn from_block(block: Vec<u8>) -> Self {
        Self { block }
    }

    pub fn block(&self) -> &[u8] {
        &self.block
    }

    pub fn is_empty(&self) -> bool {
        self.block.is_empty()
    }

    /// Whether a name can be sent as it is.
    pub fn is_name(name: &str) -> bool {
        name.chars().all(is_name_letter)
    }

    /// Whether a value can be sent as it is.
    pub fn is_value(value: &str) -> bool {
        !value.contains(['\r', '\n'])
    }

    /// Sets a field in place of all that have its name, in any case. Line breaks in the value are escaped.
    pub fn insert(&mut self, name: &'static str, value: impl AsRef<str>) {
        debug_assert!(Self::is_name(name));
        self.block = set_header(&self.block, name, value.as_ref().as_bytes());
    }

    /// Adds a field. What it cannot contain is replaced, so that no text becomes a field of its own.
    pub fn append(&mut self, name: &str, value: impl AsRef<str>) {
        if self.block.is_empty() {
            self.block.extend_from_slice(VERSION.as_bytes());
        }
        while self.block.ends_with(b"\r\n") {
            self.block.truncate(self.block.len() - 2);
        }
        let name = name_text(name.as_bytes());
        let value = one_line(value.as_ref().as_bytes());
        for part in [b"\r\n", name.as_bytes(), b": ", &value, b"\r\n\r\n"] {
            self.block.extend_from_slice(part);
        }
    }

    /// Returns the first value of a field. Names match exactly.
    pub fn get(&self, name: &str) -> Option<String> {
        HeaderBlock::new(&self.block).get(name).map(value_text)
    }

    /// Returns the names and values. What text cannot hold is replaced: in a name by `_`, and in a value by U+FFFD or an escape.
    pub fn fields(&self) -> impl Iterator<Item = (String, String)> {
        HeaderBlock::new(&self.block).fields().map(|(name, value)| (name_text(name), value_text(value)))
    }
}

/// Whether a header block has something that names and values as text cannot represent.
pub fn is_odd_block(block: &[u8]) -> bool {
    let Ok(text) = str::from_utf8(block) else { return true };
    // An empty line before the last field is odd too, because it hides the rest from most readers.
    let mut lines = text.trim_end_matches("\r\n").split("\r\n").skip(1);
    !lines.all(|line| {
        line.split_once(':').is_some_and(|(name, value)| HeaderMap::is_name(name) && HeaderMap::is_value(value))
    })
}

fn is_name_letter(letter: char) -> bool {
    letter.is_ascii_graphic() && letter != ':'
}

fn name_text(name: &[u8]) -> String {
    String::from_utf8_lossy(name).replace(|letter| !is_name_letter(letter), "_")
}

fn value_text(value: &[u8]) -> String {
    String::from_utf8_lossy(&one_line(value)).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutate::fuzz;

    #[test]
    fn fields_keep_their_order_and_no_text_becomes_a_field() {
        let mut headers = HeaderMap::new();
        headers.append("B", "1");
        headers.append("Id", "old");
        headers.append("A:\r\nC", "2\r\nD: 3");
        headers.insert("Id", "new");
        assert_eq!(headers.block(), b"NATS/1.0\r\nB: 1\r\nA___C: 2%0D%0AD: 3\r\nId: new\r\n\r\n");
    }

    #[test]
    fn an_odd_block_is_kept_and_read_as_an_approximation() {
        let block = b"NATS/1.0\r\nFile Name: r\xe9\r\nno field\r\n\r\n";
        let headers = HeaderMap::from_block(block.to_vec());
        assert!(is_odd_block(block));
        assert_eq!(headers.block(), block);
        assert_eq!(headers.fields().collect::<Vec<_>>(), [("File_Name".to_owned(), "r\u{fffd}".to_owned())]);
        assert!(is_odd_block(b"NATS/1.0\r\n\r\nHidden: 1\r\n\r\n"));
        assert!(!is_odd_block(b"NATS/1.0 408 Request Timeout\r\nA: b\r\n\r\n"));
    }

    #[test]
    fn the_fields_of_any_block_make_one_that_is_not_odd() {
        let seed = b"NATS/1.0 100 Idle\r\nA: b\r\nA: c\r\n\r\n".to_vec();
        fuzz(vec![seed], &["\r", "\n", "\r\n", ":", " ", "\u{e9}"], 1000, |input| {
            let mut copy = HeaderMap::new();
            for (name, value) in HeaderMap::from_block(input.to_vec()).fields() {
                copy.append(&name, value);
            }
            assert!(!is_odd_block(copy.block()));
            !is_odd_block(input)
        });
    }
}
