//! [`MessageIds`]: the message IDs of the duplicate window, as every replica keeps them.

use std::collections::VecDeque;
use std::time::Duration;

use clock::Timestamp;
use store_format::FormatError;
use store_format::cursor::{Cursor, put_uvarint};
use store_format::message_ids::MessageId;

use crate::change::{number, put_time, time};

/// A ring of IDs, oldest first, including those of messages that were removed. An ID takes its bytes and 24 more.
///
/// Only a leader looks IDs up; it builds its own lookup table from these.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageIds {
    /// Sequence, time and length of each ID.
    heads: VecDeque<(u64, Timestamp, usize)>,
    bytes: VecDeque<u8>,
}

impl MessageIds {
    /// Adds an ID; sequences and times must not go back.
    pub(crate) fn push(&mut self, id: &[u8], seq: u64, time: Timestamp) {
        self.heads.push_back((seq, time, id.len()));
        self.bytes.extend(id);
    }

    /// Forgets what is older than the window.
    pub(crate) fn expire(&mut self, now: Timestamp, window: Duration) {
        let mut expired = 0;
        while let Some((_, _, len)) = self.heads.pop_front_if(|(_, time, _)| *time + window <= now) {
            expired += len;
        }
        self.bytes.drain(..expired);
        debug_assert!(!self.heads.is_empty() || self.bytes.is_empty(), "an ID leaves with its bytes");
        if self.heads.len() < self.heads.capacity() / 4 {
            self.heads.shrink_to(self.heads.len() * 2);
            self.bytes.shrink_to(self.bytes.len() * 2);
        }
    }

    /// Lets IDs from the future begin their window now.
    pub(crate) fn set_time_back(&mut self, now: Timestamp) {
        for (_, time, _) in &mut self.heads {
            *time = now.min(*time);
        }
    }

    /// Forgets the IDs from a sequence on.
    pub(crate) fn revoke_from(&mut self, from: u64) {
        while let Some((_, _, len)) = self.heads.pop_back_if(|(seq, _, _)| *seq >= from) {
            self.bytes.truncate(self.bytes.len() - len);
        }
    }

    /// Appends their number, then sequence, time, length and bytes of each.
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        put_uvarint(out, self.heads.len() as u64);
        let mut start = 0;
        for &(seq, time, len) in &self.heads {
            put_uvarint(out, seq);
            put_time(out, time);
            put_uvarint(out, len as u64);
            out.extend(self.bytes.range(start..start + len));
            start += len;
        }
    }

    pub(crate) fn decode(cursor: &mut Cursor<'_>) -> Result<Self, FormatError> {
        let mut ids = Self::default();
        for _ in 0..number(cursor)? {
            let seq = number(cursor)?;
            let time = time(cursor)?;
            ids.push(cursor.counted("a message ID")?, seq, time);
        }
        Ok(ids)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = MessageId> + '_ {
        let mut bytes = self.bytes.iter().copied();
        self.heads.iter().map(move |&(seq, time, len)| MessageId { id: bytes.by_ref().take(len).collect(), seq, time })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_leave_at_both_ends() {
        let mut ids = MessageIds::default();
        (1..=5).for_each(|seq: u8| ids.push(&vec![seq; seq.into()], seq.into(), Timestamp::from_nanos(seq.into())));
        ids.expire(Timestamp::from_nanos(12), Duration::from_nanos(10));
        ids.revoke_from(5);
        ids.push(b"x", 6, Timestamp::from_nanos(12));
        let left: Vec<_> = ids.iter().map(|id| (id.seq, id.id)).collect();
        assert_eq!(left, [(3, vec![3; 3]), (4, vec![4; 4]), (6, b"x".to_vec())]);
    }
}
