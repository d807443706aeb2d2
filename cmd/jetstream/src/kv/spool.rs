//! [`EntrySpool`]: keeps entries between the plan of a command and its writes.

use std::io;

use client::KeyValueEntry;
use clock::Timestamp;
use cmd_base::error::CommandError;
use jetstream_api::key_value::Operation;

use crate::spool::Spool;

/// The fields of an entry are its operation with whether it has a TTL, its key, its TTL and its value.
pub(super) struct EntrySpool(Spool<4>);

impl EntrySpool {
    pub(super) fn new() -> Self {
        Self(Spool::new())
    }

    pub(super) fn push(
        &mut self,
        key: &str,
        operation: Operation,
        ttl: Option<&str>,
        value: &[u8],
    ) -> Result<(), CommandError> {
        let operation = match operation {
            Operation::Put => b'+',
            Operation::Delete => b'-',
            Operation::Purge => b'!',
        };
        let head = [operation, u8::from(ttl.is_some())];
        self.0.push([&head, key.as_bytes(), ttl.unwrap_or_default().as_bytes(), value])
    }

    /// Returns the entries in the order in which they were pushed, without revisions and times.
    pub(super) fn into_entries(self) -> Result<impl Iterator<Item = io::Result<KeyValueEntry>>, CommandError> {
        Ok(self.0.into_records()?.map(|fields| entry_of(fields?)))
    }
}

fn entry_of([head, key, ttl, value]: [Vec<u8>; 4]) -> io::Result<KeyValueEntry> {
    let (operation, has_ttl) = match head[..] {
        [b'+', has_ttl] => (Operation::Put, has_ttl),
        [b'-', has_ttl] => (Operation::Delete, has_ttl),
        [b'!', has_ttl] => (Operation::Purge, has_ttl),
        _ => return Err(io::ErrorKind::InvalidData.into()),
    };
    let key = String::from_utf8(key).map_err(io::Error::other)?;
    let ttl = String::from_utf8(ttl).map_err(io::Error::other)?;
    let ttl = (has_ttl != 0).then_some(ttl);
    Ok(KeyValueEntry { key, value: value.into(), revision: 0, created: Timestamp::default(), delta: 0, operation, ttl })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entries_come_back_in_their_order_also_from_a_file() {
        let large = vec![0xff; crate::spool::MEMORY_BYTES_MAX];
        let entries: [(&str, Operation, Option<&str>, &[u8]); 4] = [
            ("a.\u{e9}", Operation::Put, Some("5s"), b"x\n\0"),
            ("b", Operation::Delete, None, b""),
            ("c", Operation::Put, Some(""), &large),
            ("b", Operation::Purge, None, b""),
        ];
        for count in [0, 2, 4] {
            let mut spool = EntrySpool::new();
            for (key, operation, ttl, value) in &entries[..count] {
                spool.push(key, *operation, *ttl, value).unwrap();
            }
            let read: Vec<KeyValueEntry> = spool.into_entries().unwrap().map(Result::unwrap).collect();
            let read = read.iter().map(|it| (it.key.as_str(), it.operation, it.ttl.as_deref(), &it.value[..]));
            assert!(read.eq(entries[..count].iter().copied()), "{count} entries");
        }
    }
}
