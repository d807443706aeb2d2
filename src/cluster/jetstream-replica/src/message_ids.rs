//! [`MessageIds`]: the message IDs of the duplicate window, as every replica keeps them.

use std::time::Duration;

use clock::Timestamp;
use store_format::FormatError;
use store_format::cursor::Cursor;
use store_format::id_pages::IdPages;
use store_format::message_ids::MessageId;

use crate::change::number;

/// A queue of IDs, oldest first, including those of messages that were removed. An ID takes its bytes and 24 more.
///
/// Only a leader looks IDs up; it builds its own lookup table from these.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageIds(pub(crate) IdPages);

impl MessageIds {
    /// Adds an ID; sequences and times must not go back.
    pub(crate) fn push(&mut self, id: &[u8], seq: u64, time: Timestamp) {
        self.0.push(id, seq, time);
    }

    pub(crate) fn capacity_bytes(&self) -> u64 {
        self.0.capacity_bytes() as u64
    }

    /// Forgets what is older than the window.
    pub(crate) fn expire(&mut self, now: Timestamp, window: Duration) {
        while self.0.get(0).is_some_and(|first| first.time + window <= now) {
            self.0.pop_first();
        }
    }

    /// Lets IDs from the future begin their window now.
    pub(crate) fn set_time_back(&mut self, now: Timestamp) {
        self.0.set_time_back(now);
    }

    /// Forgets the IDs from a sequence on.
    pub(crate) fn revoke_from(&mut self, from: u64) {
        while self.0.last().is_some_and(|last| last.seq >= from) {
            self.0.pop_last();
        }
    }

    /// Reads their number, then each of them.
    pub(crate) fn decode(cursor: &mut Cursor<'_>) -> Result<Self, FormatError> {
        let mut ids = IdPages::default();
        for _ in 0..number(cursor)? {
            ids.push_encoded(cursor)?;
        }
        Ok(Self(ids))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = MessageId> + '_ {
        self.0.message_ids()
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
