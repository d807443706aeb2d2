//! [`Dedupe`]: the message ids of the last while, so that a message is stored only once.

use std::collections::VecDeque;
use std::hash::BuildHasher;
use std::time::Duration;

use clock::Timestamp;
use hashbrown::{DefaultHashBuilder, HashTable};
use store_format::message_ids::MessageId;

/// What is remembered of an id; its bytes stand in a buffer beside.
#[derive(Debug, Clone, Copy)]
struct Entry {
    time: Timestamp,
    seq: u64,
    length: u32,
    /// Whether its message has left the stream.
    has_left: bool,
    /// Where its bytes begin, counted from the first byte that was ever remembered.
    start: u64,
}

/// Message ids within a window of time, oldest first.
///
/// Ids lie behind one another in one buffer: an id costs its bytes and about forty more. What is older than the window is
/// forgotten when the next id comes. Entries are in the order of their sequences.
#[derive(Debug, Default)]
pub(super) struct Dedupe {
    window: Duration,
    unread: Option<Box<Unread>>,
    hasher: DefaultHashBuilder,
    /// Numbers of entries, counted from the first that ever was.
    by_id: HashTable<u64>,
    entries: VecDeque<Entry>,
    /// How many entries were forgotten: the number of the first one that is left.
    forgotten: u64,
    bytes: Vec<u8>,
    /// How many bytes before `bytes` were dropped.
    dropped: u64,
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

/// What an id takes beside its bytes: its entry, and its number in the table.
const ENTRY_BYTES: u64 = (size_of::<Entry>() + size_of::<u64>()) as u64;

/// Bytes of forgotten ids below this many are kept rather than moved over.
const SLACK_MIN: u64 = 4096;

impl Dedupe {
    /// Lets IDs from the future begin their window now. Later IDs would otherwise stay for as long as they do.
    pub(super) fn set_time_back(&mut self, now: Timestamp) {
        for entry in &mut self.entries {
            entry.time = entry.time.min(now);
        }
        if let Some(unread) = &mut self.unread {
            unread.time = unread.time.min(now);
        }
    }

    /// Remembers ids for `window`; not at all if that is zero.
    pub(super) fn new(window: Duration) -> Self {
        Self { window, ..Self::default() }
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
        self.unread = Some(Box::new(unread)).filter(|_| !self.window.is_zero());
    }

    pub(super) fn unread(&self) -> Option<Unread> {
        self.unread.as_deref().copied()
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    /// About how much memory the ids take.
    pub(super) fn len_bytes(&self) -> u64 {
        let end = self.dropped + self.bytes.len() as u64;
        self.entries.front().map_or(0, |first| end - first.start + self.entries.len() as u64 * ENTRY_BYTES)
    }

    /// What an id adds to [`Dedupe::len_bytes`].
    pub(super) fn bytes_for(id: &[u8]) -> u64 {
        id.len() as u64 + ENTRY_BYTES
    }

    /// The sequence of the message that was stored with an id.
    pub(super) fn find(&mut self, id: &[u8], now: Timestamp) -> Option<u64> {
        self.expire(now);
        let number = *self.by_id.find(self.hasher.hash_one(id), |number| self.id(*number) == id)?;
        self.entry(number).map(|entry| entry.seq)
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
        self.remove_id(id);
        let time = self.entries.back().map_or(time, |last| last.time.max(time));
        let number = self.forgotten + self.entries.len() as u64;
        let Ok(length) = u32::try_from(id.len()) else { return };
        let start = self.dropped + self.bytes.len() as u64;
        debug_assert!(
            self.entries.back().is_none_or(|last| last.start + u64::from(last.length) == start),
            "the buffer ends with the last ID"
        );
        self.bytes.extend_from_slice(id);
        self.entries.push_back(Entry { time, seq, length, has_left: false, start });
        let Self { by_id, hasher, entries, bytes, forgotten, dropped, .. } = self;
        let rehash = |number: &u64| hasher.hash_one(id_of(entries, bytes, *forgotten, *dropped, *number));
        by_id.insert_unique(hasher.hash_one(id), number, rehash);
        debug_assert!(by_id.len() <= entries.len(), "the table has no forgotten ID");
    }

    /// Remembers the id of a message that has left the stream.
    pub(super) fn insert_left(&mut self, MessageId { id, seq, time }: &MessageId) {
        self.insert(id, *seq, *time);
        self.leave(*seq);
    }

    /// Notes that a message has left the stream. Returns its id, if it is remembered and this was not known yet.
    pub(super) fn leave(&mut self, seq: u64) -> Option<MessageId> {
        if self.entries.front().is_none_or(|first| first.seq > seq) {
            return None;
        }
        let place = self.entries.partition_point(|entry| entry.seq < seq);
        self.entries.get(place).filter(|entry| entry.seq == seq)?;
        self.leave_at(place)
    }

    /// Notes that all messages below a sequence leave the stream. Returns the ids for which this was not known yet.
    pub(super) fn leave_below(&mut self, seq: u64) -> Vec<MessageId> {
        let first = usize::try_from(self.left_before.saturating_sub(self.forgotten)).unwrap_or(usize::MAX);
        let end = self.entries.partition_point(|entry| entry.seq < seq);
        self.left_before = self.left_before.max(self.forgotten + end as u64);
        (first..end).filter_map(|place| self.leave_at(place)).collect()
    }

    fn leave_at(&mut self, place: usize) -> Option<MessageId> {
        let entry = self.entries.get_mut(place).filter(|entry| !entry.has_left)?;
        entry.has_left = true;
        self.left += 1;
        debug_assert!(self.left <= self.entries.len(), "a message leaves the stream once");
        self.message_id(place)
    }

    fn message_id(&self, place: usize) -> Option<MessageId> {
        let Entry { seq, time, .. } = *self.entries.get(place)?;
        Some(MessageId { id: self.id(self.forgotten + place as u64).to_vec(), seq, time })
    }

    /// How many remembered ids are those of messages that have left the stream.
    pub(super) fn left_len(&self) -> usize {
        self.left
    }

    /// All ids, oldest first.
    pub(super) fn all(&self) -> Vec<MessageId> {
        (0..self.entries.len()).filter_map(|place| self.message_id(place)).collect()
    }

    /// Forgets the ids of messages from a sequence on, which were not stored after all.
    pub(super) fn revoke_from(&mut self, seq: u64) {
        while let Some(last) = self.entries.back().copied().filter(|last| last.seq >= seq) {
            self.forget(self.forgotten + self.entries.len() as u64 - 1, last);
            self.entries.pop_back();
            self.bytes.truncate(usize::try_from(last.start.saturating_sub(self.dropped)).unwrap_or(usize::MAX));
        }
        self.left_before = self.left_before.min(self.forgotten + self.entries.len() as u64);
    }

    /// When the oldest id is forgotten.
    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        let oldest = self.entries.front().map(|entry| entry.time).or(self.unread().map(|unread| unread.time));
        oldest.map(|time| time + self.window)
    }

    /// Forgets what is older than the window.
    pub(super) fn expire(&mut self, now: Timestamp) {
        self.unread.take_if(|unread| unread.time + self.window <= now);
        while let Some(first) = self.entries.front().copied().filter(|first| first.time + self.window <= now) {
            self.forget(self.forgotten, first);
            self.entries.pop_front();
            self.forgotten += 1;
            let end = first.start + u64::from(first.length);
            if end - self.dropped > SLACK_MIN.max(self.bytes.len() as u64 / 2) {
                self.drop_bytes_before(end);
            }
        }
        if self.entries.is_empty() {
            debug_assert!(self.by_id.is_empty() && self.left == 0, "each entry has left the table and the count");
            self.dropped += self.bytes.len() as u64;
            self.bytes = Vec::new();
            self.entries = VecDeque::new();
            self.by_id = HashTable::new();
        }
    }

    /// Takes an entry that is about to go out of the table and the count.
    fn forget(&mut self, number: u64, entry: Entry) {
        let hash = self.hasher.hash_one(self.id(number));
        if let Ok(found) = self.by_id.find_entry(hash, |other| *other == number) {
            found.remove();
        }
        self.left -= usize::from(entry.has_left);
    }

    fn drop_bytes_before(&mut self, start: u64) {
        debug_assert!(self.entries.front().is_none_or(|first| first.start >= start), "remembered IDs keep their bytes");
        let count = usize::try_from(start - self.dropped).unwrap_or(0).min(self.bytes.len());
        self.bytes.drain(..count);
        self.bytes.shrink_to(self.bytes.len() * 2);
        self.dropped += count as u64;
        self.by_id.shrink_to(self.by_id.len() * 2, |number| {
            self.hasher.hash_one(id_of(&self.entries, &self.bytes, self.forgotten, self.dropped, *number))
        });
    }

    /// Takes an id out of the table; its bytes go when their time has come.
    fn remove_id(&mut self, id: &[u8]) {
        let hash = self.hasher.hash_one(id);
        let Self { by_id, entries, bytes, forgotten, dropped, .. } = self;
        if let Ok(found) = by_id.find_entry(hash, |number| id_of(entries, bytes, *forgotten, *dropped, *number) == id) {
            found.remove();
        }
    }

    fn entry(&self, number: u64) -> Option<&Entry> {
        self.entries.get(usize::try_from(number.checked_sub(self.forgotten)?).ok()?)
    }

    fn id(&self, number: u64) -> &[u8] {
        id_of(&self.entries, &self.bytes, self.forgotten, self.dropped, number)
    }
}

fn id_of<'a>(entries: &VecDeque<Entry>, bytes: &'a [u8], forgotten: u64, dropped: u64, number: u64) -> &'a [u8] {
    let place = number.checked_sub(forgotten).and_then(|place| usize::try_from(place).ok());
    let Some(entry) = place.and_then(|place| entries.get(place)) else { return &[] };
    let start = usize::try_from(entry.start.saturating_sub(dropped)).unwrap_or(usize::MAX);
    bytes.get(start..start.saturating_add(entry.length as usize)).unwrap_or_default()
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
        assert!(dedupe.bytes.capacity() < 40_000 && dedupe.by_id.capacity() < 1_000);
    }
}
