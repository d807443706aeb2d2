//! [`Dedupe`]: the message ids of the last while, so that a message is stored only once.

use std::hash::BuildHasher;
use std::time::Duration;

use clock::Timestamp;
use hashbrown::{DefaultHashBuilder, HashTable};
use store_format::id_pages::{IdEntry, IdPages};
use store_format::message_ids::MessageId;

/// Message ids within a window of time, oldest first.
///
/// An id costs its bytes and about forty more. What is older than the window is forgotten when the next id comes.
/// Entries are in the order of their sequences.
#[derive(Debug, Default)]
pub(super) struct Dedupe {
    window: Duration,
    unread: Option<Box<Unread>>,
    hasher: DefaultHashBuilder,
    /// The low bits of the numbers of entries, which are counted from the first that ever was.
    by_id: HashTable<u32>,
    entries: IdPages,
    /// How many entries were forgotten: the number of the first one that is left.
    forgotten: u64,
    /// How many messages of entries have left the stream.
    left: usize,
    /// All messages of entries before this number have left the stream.
    left_before: u64,
}

/// Messages in the store whose ids were not read yet. No other id is remembered meanwhile.
#[derive(Debug, Clone, Copy)]
pub(super) struct Unread {
    pub(super) last_seq: u64,
    /// None of them is newer.
    pub(super) time: Timestamp,
}

/// What an id takes beside its bytes: its entry, and its number in the table with some spare room.
const ENTRY_BYTES: u64 = (size_of::<IdEntry>() + size_of::<u64>()) as u64;

/// The table shrinks when it has so many bytes for each id. With 5 bytes a bucket, it has at most 23 after it has grown or shrunk.
const SPARSE_BYTES: usize = 40;

impl Dedupe {
    /// See [`IdPages::set_time_back`].
    pub(super) fn set_time_back(&mut self, now: Timestamp) {
        self.entries.set_time_back(now);
        if let Some(unread) = &mut self.unread {
            unread.time = unread.time.min(now);
        }
    }

    /// Remembers ids for `window`; not at all if that is zero.
    pub(super) fn new(window: Duration) -> Self {
        Self { window, ..Self::default() }
    }

    /// Continues with the ids of a replica, whose pages it shares. Only the table takes more memory.
    pub(super) fn with_ids(window: Duration, entries: IdPages) -> Self {
        if window.is_zero() {
            return Self::default();
        }
        let left = entries.iter().filter(|(entry, _)| entry.has_left).count();
        let by_id = HashTable::with_capacity(entries.len());
        let mut dedupe = Self { window, by_id, entries, left, ..Self::default() };
        for place in 0..dedupe.entries.len() {
            dedupe.enter(place);
        }
        dedupe
    }

    /// Returns all ids, oldest first.
    pub(super) fn into_ids(self) -> IdPages {
        self.entries
    }

    pub(super) fn set_window(&mut self, window: Duration) {
        self.window = window;
        if window.is_zero() {
            *self = Self::default();
        }
    }

    pub(super) fn window(&self) -> Duration {
        self.window
    }

    /// Notes that the ids in the store are still to be read.
    pub(super) fn set_unread(&mut self, unread: Unread) {
        assert!(self.entries.is_empty(), "ids are remembered in the order of their sequences");
        self.unread = (!self.window.is_zero()).then(|| Box::new(unread));
    }

    pub(super) fn unread(&self) -> Option<Unread> {
        self.unread.as_deref().copied()
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    /// The memory that the ids take, with the spare room of their tables.
    pub(super) fn len_bytes(&self) -> u64 {
        (self.entries.capacity_bytes() + self.by_id.allocation_size()) as u64
    }

    /// What an id adds to [`Dedupe::len_bytes`] on average.
    pub(super) fn bytes_for(id: &[u8]) -> u64 {
        id.len() as u64 + ENTRY_BYTES
    }

    /// The sequence of the message that was stored with an id.
    pub(super) fn find(&mut self, id: &[u8], now: Timestamp) -> Option<u64> {
        self.expire(now);
        let is_meant = |number: &u32| self.entries.id(place_of(*number, self.forgotten)) == id;
        let number = *self.by_id.find(self.hasher.hash_one(id), is_meant)?;
        self.entries.get(place_of(number, self.forgotten)).map(|entry| entry.seq)
    }

    /// Remembers an id. Times that go back count as the last one, so that the oldest stays first.
    pub(super) fn insert(&mut self, id: &[u8], seq: u64, time: Timestamp) {
        if self.window.is_zero() {
            return;
        }
        if let Some(unread) = &mut self.unread {
            // Only a mirror stores ids that it has not checked.
            **unread = Unread { last_seq: seq, time };
            return;
        }
        let time = self.entries.last().map_or(time, |last| last.time.max(time));
        // The numbers of all entries must differ in their low bits.
        if self.entries.len() >= u32::MAX as usize || !self.entries.push(id, seq, time) {
            return;
        }
        self.enter(self.entries.len() - 1);
    }

    /// Puts an entry into the table, in place of an earlier one with its id. The bytes of that one go when their time has come.
    fn enter(&mut self, place: usize) {
        let Self { by_id, hasher, entries, forgotten, .. } = self;
        let id = entries.id(place);
        let is_same = |number: &u32| entries.id(place_of(*number, *forgotten)) == id;
        let rehash = |number: &u32| hasher.hash_one(entries.id(place_of(*number, *forgotten)));
        by_id.entry(hasher.hash_one(id), is_same, rehash).insert(number_of(place, *forgotten));
        debug_assert!(by_id.len() <= entries.len(), "the table has no forgotten ID");
    }

    /// Remembers the id of a message that has left the stream.
    pub(super) fn insert_left(&mut self, MessageId { id, seq, time }: &MessageId) {
        self.insert(id, *seq, *time);
        self.leave(*seq);
    }

    /// Notes that a message has left the stream. Returns its id, if it is remembered and this was not known yet.
    pub(super) fn leave(&mut self, seq: u64) -> Option<MessageId> {
        if self.entries.get(0).is_none_or(|first| first.seq > seq) {
            return None;
        }
        let place = self.entries.count_below(seq);
        self.entries.get(place).filter(|entry| entry.seq == seq)?;
        self.leave_at(place)
    }

    /// Notes that all messages below a sequence leave the stream. Returns the ids for which this was not known yet.
    pub(super) fn leave_below(&mut self, seq: u64) -> Vec<MessageId> {
        let first = usize::try_from(self.left_before.saturating_sub(self.forgotten)).unwrap_or(usize::MAX);
        let end = self.entries.count_below(seq);
        self.left_before = self.left_before.max(self.forgotten + end as u64);
        (first..end).filter_map(|place| self.leave_at(place)).collect()
    }

    fn leave_at(&mut self, place: usize) -> Option<MessageId> {
        self.entries.get(place).filter(|entry| !entry.has_left)?;
        self.entries.set_left(place);
        self.left += 1;
        debug_assert!(self.left <= self.entries.len(), "a message leaves the stream once");
        self.message_id(place)
    }

    fn message_id(&self, place: usize) -> Option<MessageId> {
        let IdEntry { seq, time, .. } = self.entries.get(place)?;
        Some(MessageId { id: self.entries.id(place).to_vec(), seq, time })
    }

    /// How many remembered ids are those of messages that have left the stream.
    pub(super) fn left_len(&self) -> usize {
        self.left
    }

    /// Forgets the ids of messages from a sequence on, which were not stored after all.
    pub(super) fn revoke_from(&mut self, seq: u64) {
        while let Some(last) = self.entries.last().filter(|last| last.seq >= seq) {
            self.forget(self.entries.len() - 1, last);
            self.entries.pop_last();
        }
        self.left_before = self.left_before.min(self.forgotten + self.entries.len() as u64);
    }

    /// When the oldest id is forgotten.
    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        let oldest = self.entries.get(0).map(|entry| entry.time).or(self.unread().map(|unread| unread.time));
        oldest.map(|time| time + self.window)
    }

    /// Forgets what is older than the window.
    pub(super) fn expire(&mut self, now: Timestamp) {
        self.unread.take_if(|unread| unread.time + self.window <= now);
        while let Some(first) = self.entries.get(0).filter(|first| first.time + self.window <= now) {
            self.forget(0, first);
            self.entries.pop_first();
            self.forgotten += 1;
        }
        let Self { by_id, hasher, entries, forgotten, .. } = self;
        if entries.is_empty() {
            debug_assert!(by_id.is_empty() && self.left == 0, "each entry has left the table and the count");
            *by_id = HashTable::new();
        } else if by_id.allocation_size() > SPARSE_BYTES * (by_id.len() + 16) {
            by_id.shrink_to(2 * by_id.len(), |number| hasher.hash_one(entries.id(place_of(*number, *forgotten))));
        }
    }

    /// Takes an entry that is about to go out of the table and the count.
    fn forget(&mut self, place: usize, entry: IdEntry) {
        let (hash, number) = (self.hasher.hash_one(self.entries.id(place)), number_of(place, self.forgotten));
        if let Ok(found) = self.by_id.find_entry(hash, |other| *other == number) {
            found.remove();
        }
        self.left -= usize::from(entry.has_left);
    }
}

fn number_of(place: usize, forgotten: u64) -> u32 {
    (forgotten + place as u64) as u32
}

fn place_of(number: u32, forgotten: u64) -> usize {
    number.wrapping_sub(forgotten as u32) as usize
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::{Strategy, prop_assert_eq, proptest};

    use super::*;

    proptest! {
        #[test]
        fn ids_are_known_exactly_as_long_as_the_window(
            steps in proptest::collection::vec((0..30_u16, 0..5_i64), 1..400).prop_map(|steps| steps)
        ) {
            let window = 20;
            let mut dedupe = Dedupe::new(Duration::from_nanos(window));
            let mut model: BTreeMap<u16, (u64, i64)> = BTreeMap::new();
            let mut now = 0;
            for (seq, (id, wait)) in (1_u64..).zip(steps) {
                now += wait;
                let text = "x".repeat(usize::from(id) + 1);
                let time = Timestamp::from_nanos(now);
                model.retain(|_, (_, stored)| now - *stored < i64::try_from(window).expect("small"));
                let known = model.get(&id).map(|(seq, _)| *seq);
                prop_assert_eq!(dedupe.find(text.as_bytes(), time), known);
                if known.is_none() {
                    dedupe.insert(text.as_bytes(), seq, time);
                    model.insert(id, (seq, now));
                }
                prop_assert_eq!(dedupe.by_id.len(), model.len());
            }
            dedupe.revoke_from(0);
            prop_assert_eq!((dedupe.by_id.len(), dedupe.entries.len(), dedupe.left_len()), (0, 0, 0));
        }

        #[test]
        fn ids_of_messages_that_left_are_told_once(steps in proptest::collection::vec((0..6_u8, 1..40_u64), 1..300)) {
            let mut dedupe = Dedupe::new(Duration::from_nanos(30));
            // Sequences whose ids count, and whether the message has left.
            let mut model: BTreeMap<u64, (i64, bool)> = BTreeMap::new();
            let (mut now, mut last) = (0, 0);
            for (kind, seq) in steps {
                let told = match kind {
                    0 => dedupe.leave(seq).into_iter().collect(),
                    1 => dedupe.leave_below(seq),
                    2 if seq > 35 => {
                        let from = last.max(3) - 2;
                        dedupe.revoke_from(from);
                        model.retain(|seq, _| *seq < from);
                        last = from - 1;
                        Vec::new()
                    }
                    _ => {
                        (now, last) = (now + 1, last + 1);
                        let time = Timestamp::from_nanos(now);
                        dedupe.expire(time);
                        dedupe.insert(format!("id {last}").as_bytes(), last, time);
                        model.retain(|_, (stored, _)| now - *stored < 30);
                        model.insert(last, (now, false));
                        Vec::new()
                    }
                };
                let leaves = |other: u64| (kind == 0 && other == seq) || (kind == 1 && other < seq);
                let mut expected = Vec::new();
                for (seq, (stored, has_left)) in model.iter_mut().filter(|(seq, (_, has_left))| leaves(**seq) && !has_left) {
                    *has_left = true;
                    let id = format!("id {seq}").into_bytes();
                    expected.push(MessageId { id, seq: *seq, time: Timestamp::from_nanos(*stored) });
                }
                prop_assert_eq!(told, expected);
                let left: Vec<u64> = model.iter().filter(|(_, (_, has_left))| *has_left).map(|(seq, _)| *seq).collect();
                prop_assert_eq!(dedupe.left_len(), left.len());
            }
        }
    }

    #[test]
    fn memory_follows_the_window_and_not_the_time() {
        let mut dedupe = Dedupe::new(Duration::from_nanos(100));
        for step in 0..100_000_i64 {
            dedupe.insert(format!("id-{step}").as_bytes(), 1, Timestamp::from_nanos(step));
            dedupe.expire(Timestamp::from_nanos(step));
        }
        assert_eq!(dedupe.len(), 100);
        assert!(dedupe.len_bytes() < 12_000, "{}", dedupe.len_bytes());
    }

    #[test]
    fn ids_take_little_more_than_their_bytes_while_others_expire_and_their_numbers_wrap() {
        let mut dedupe =
            Dedupe { forgotten: u64::from(u32::MAX) - 15_000, ..Dedupe::new(Duration::from_nanos(10_000)) };
        for step in 0..40_000_i64 {
            let (id, now) = (format!("{step:064}"), Timestamp::from_nanos(step));
            dedupe.insert(id.as_bytes(), step.unsigned_abs(), now);
            assert_eq!(dedupe.find(id.as_bytes(), now), Some(step.unsigned_abs()));
            let len = dedupe.len() as u64;
            assert!((len * 88..len * 115 + 10_000).contains(&dedupe.len_bytes()), "{len}: {}", dedupe.len_bytes());
        }
    }
}
