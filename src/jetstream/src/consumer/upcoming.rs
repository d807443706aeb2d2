//! [`Upcoming`]: the messages that wait behind the head of a key, as far as there is memory for their sequences.
//!
//! The stream has no index of tokens, so a search for the next message of a key reads whole blocks. The consumer therefore lists
//! what its scan passes over. A list that lacks room, or that a start has lost, is continued by a *pass*: the consumer reads the
//! stream again, once for all keys.

use store::StreamStore;

use super::seq_list::SeqList;

/// The lists of one consumer take at most this much: enough for eight million scattered messages.
const BYTES_MAX: usize = 16 << 20;

/// One list takes at most this part of that, so that a stuck key costs little.
const LARGEST_SHARE: usize = 64;

/// A list is dropped after so many messages in a row that have left the stream. A search skips them quicker.
const REMOVED_MAX: usize = 4096;

#[cfg(test)]
thread_local! {
    /// Replaces [`BYTES_MAX`] in this thread.
    pub(crate) static LIST_BYTES_MAX: std::cell::Cell<usize> = const { std::cell::Cell::new(BYTES_MAX) };
}

/// The memory of all lists of a consumer.
#[derive(Debug)]
pub(super) struct Room {
    used_bytes: usize,
    bytes_max: usize,
}

impl Default for Room {
    fn default() -> Self {
        #[cfg(test)]
        let bytes_max = LIST_BYTES_MAX.get();
        #[cfg(not(test))]
        let bytes_max = BYTES_MAX;
        Self { used_bytes: 0, bytes_max }
    }
}

impl Room {
    /// Whether a list of `bytes` may grow, among so many `keys`.
    ///
    /// Any list may use the first half of the memory, which suits skewed keys. The second half is for lists below their even
    /// share, so that stuck keys cannot take it all.
    fn admits(&self, bytes: usize, keys: usize) -> bool {
        let half = self.bytes_max / 2;
        bytes < self.bytes_max / LARGEST_SHARE
            && (self.used_bytes < half || (self.used_bytes < self.bytes_max && bytes < half / keys.max(1)))
    }
}

/// The list of one key. Messages that leave the stream stay in it until they are first.
#[derive(Debug, Default)]
pub(super) struct Upcoming {
    seqs: SeqList,
    /// Each message of the key after its head and up to this sequence is listed.
    listed_to: u64,
    /// Whether the latest pass continues the list. That then reaches as far as the pass, without a change here.
    is_in_pass: bool,
}

impl Upcoming {
    /// Returns the sequence up to which no message is missing, if the latest pass has read up to `read_to`.
    pub(super) fn listed_to(&self, read_to: u64) -> u64 {
        if self.is_in_pass { self.listed_to.max(read_to) } else { self.listed_to }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.seqs.first().is_none()
    }

    pub(super) fn is_in_pass(&self) -> bool {
        self.is_in_pass
    }

    /// Whether it could become twice as long.
    pub(super) fn is_short(&self, room: &Room, keys: usize) -> bool {
        self.is_empty() || room.admits(2 * self.seqs.len_bytes(), keys)
    }

    /// Leaves the pass that has read up to `read_to`. Joins the one that begins after `start`, unless that would skip messages.
    pub(super) fn change_pass(&mut self, read_to: u64, start: u64) {
        self.listed_to = self.listed_to(read_to);
        self.is_in_pass = self.listed_to >= start;
    }

    /// Lists a message if there is room, and it is not listed yet. No earlier one may be missing.
    pub(super) fn offer(&mut self, seq: u64, room: &mut Room, keys: usize) {
        if seq <= self.listed_to {
            return;
        }
        let before = self.seqs.len_bytes();
        if self.is_empty() || room.admits(before, keys) {
            self.seqs.push(seq);
            self.listed_to = seq;
            room.used_bytes += self.seqs.len_bytes() - before;
        } else {
            self.listed_to = seq - 1;
            self.is_in_pass = false;
        }
    }

    /// Returns the first listed message that is still in the stream.
    pub(super) fn first(&mut self, stream: &dyn StreamStore, room: &mut Room) -> Option<u64> {
        for _ in 0..REMOVED_MAX {
            let seq = self.seqs.first()?;
            if stream.is_stored(seq) || stream.is_being_fetched(seq) {
                return Some(seq);
            }
            self.advance_to(seq, room);
        }
        self.restart_after(self.seqs.first()? - 1, room);
        None
    }

    /// Notes that nothing waits up to `seq`, which is the first listed message unless there is none.
    pub(super) fn advance_to(&mut self, seq: u64, room: &mut Room) {
        debug_assert!(self.seqs.first().is_none_or(|first| first == seq), "no listed message is skipped");
        let before = self.seqs.len_bytes();
        self.seqs.pop();
        room.used_bytes -= before - self.seqs.len_bytes();
        self.listed_to = self.listed_to.max(seq);
    }

    /// Forgets what follows `seq`. Nothing may wait up to there.
    pub(super) fn restart_after(&mut self, seq: u64, room: &mut Room) {
        room.used_bytes -= self.seqs.len_bytes();
        *self = Self { listed_to: seq, ..Self::default() };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lists_stay_within_their_memory_and_a_late_key_gets_its_share() {
        let mut room = Room { used_bytes: 0, bytes_max: 64_000 };
        let mut lists: Vec<Upcoming> = (0..100).map(|_| Upcoming::default()).collect();
        for list in &mut lists {
            (1..5000).for_each(|number| list.offer(2 * number, &mut room, 100));
        }
        assert_eq!((lists[0].seqs.len_bytes(), lists[99].seqs.len_bytes()), (1000, 320));
        assert_eq!(room.used_bytes, lists.iter().map(|list| list.seqs.len_bytes()).sum::<usize>());
        for keys in 101..2000 {
            let mut list = Upcoming::default();
            (1..500).for_each(|number| list.offer(2 * number, &mut room, keys));
        }
        assert_eq!(room.used_bytes, room.bytes_max);
    }
}
