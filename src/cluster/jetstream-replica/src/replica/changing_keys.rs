//! [`ChangingKeys`]: which keys the entries can change that a follower has not applied. A get of any other key need not wait.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use raft_group::{Entry, LogIndex, LogPoint, Payload};

use crate::change::{Change, StreamEntry};

/// Keys that share a slot wait for each other's entries.
const SLOTS: usize = 512;

/// Each entry is read once, however many gets arrive. What was noted of an entry that a new leader has replaced only causes a wait.
#[derive(Debug)]
pub(super) struct ChangingKeys {
    /// The last entry that was read.
    read: Option<LogPoint>,
    /// The last entry that may change any key, the last one with a message, and the last one for each slot.
    any: LogIndex,
    appended: LogIndex,
    by_slot: [LogIndex; SLOTS],
}

impl Default for ChangingKeys {
    fn default() -> Self {
        Self { read: None, any: 0, appended: 0, by_slot: [0; SLOTS] }
    }
}

impl ChangingKeys {
    pub(super) fn follow<'a>(&mut self, unapplied: impl Iterator<Item = &'a Entry> + Clone) {
        // By Raft's log matching, all entries before that one are the same too.
        let known = unapplied.clone().position(|entry| Some(entry.point) == self.read).map_or(0, |at| at + 1);
        for entry in unapplied.skip(known) {
            self.read = Some(entry.point);
            let Payload::Data(data) = &entry.payload else { continue };
            match StreamEntry::decode(data) {
                Ok(decoded) => decoded.changes.iter().for_each(|change| self.note(change, entry.point.index)),
                Err(_) => self.any = entry.point.index,
            }
        }
    }

    fn note(&mut self, change: &Change<'_>, index: LogIndex) {
        match change {
            Change::Append { message, .. } | Change::AppendLater(message) => {
                self.appended = index;
                self.by_slot[slot_of(message.subject)] = index;
            }
            Change::Remove(..)
            | Change::Purge(_)
            | Change::Expire { .. }
            | Change::Config(_)
            | Change::TimeBack(_)
            | Change::MemorySizes => self.any = index,
            Change::Time(_)
            | Change::Reprieve(_)
            | Change::Releasing(_)
            | Change::Skip { .. }
            | Change::MessageId(_)
            | Change::RevokeIds(_)
            | Change::ClearSchedules
            | Change::Schedule(..)
            | Change::ClearSources
            | Change::Source { .. }
            | Change::ConfigVersion(_)
            | Change::Check
            | Change::FastBatch { .. }
            | Change::FastBatchEnd(_)
            | Change::PutConsumer { .. }
            | Change::DropConsumer(_)
            | Change::Consumer(..) => {}
        }
    }

    /// The last entry that may change a key. `pushes_out`: the limits of the stream remove old messages for new ones.
    pub(super) fn last_change(&self, key: &[u8], pushes_out: bool) -> LogIndex {
        let is_filter = key.iter().any(|byte| matches!(byte, b'*' | b'>'));
        self.any.max(if pushes_out || is_filter { self.appended } else { self.by_slot[slot_of(key)] })
    }
}

fn slot_of(key: &[u8]) -> usize {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(key) as usize % SLOTS
}

#[cfg(test)]
mod tests {
    use store::{NewMessage, Removal};

    use super::*;

    fn entry(term: u64, index: u64, change: Change<'_>) -> Entry {
        let bytes = StreamEntry { is_continued: false, time: clock::Timestamp::EPOCH, changes: vec![change] }.encode();
        Entry { point: LogPoint { term, index }, payload: Payload::Data(bytes.into()) }
    }

    fn put(subject: &[u8]) -> Change<'_> {
        Change::Append { message: NewMessage { subject, headers: b"", payload: b"" }, place: None }
    }

    #[test]
    fn a_key_waits_for_its_own_messages_and_for_removals_also_in_entries_that_replace_others() {
        let mut keys = ChangingKeys::default();
        keys.follow([entry(1, 5, put(b"a")), entry(1, 6, put(b"b")), entry(1, 7, Change::Check)].iter());
        assert_eq!([b"a", b"b", b"c", b">"].map(|key| keys.last_change(key, false)), [5, 6, 0, 6]);
        assert_eq!(keys.last_change(b"c", true), 6);
        keys.follow([entry(2, 6, put(b"c")), entry(2, 7, Change::Check)].iter());
        assert_eq!(keys.last_change(b"c", false), 6);
        keys.follow([entry(2, 7, Change::Check), entry(2, 8, Change::Remove(1, Removal::Tombstone))].iter());
        assert_eq!(keys.last_change(b"d", false), 8);
    }
}
