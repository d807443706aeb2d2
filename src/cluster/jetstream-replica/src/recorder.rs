//! [`Recorder`]: the changes of the current round, in the order in which a stream and its consumers make them.

use std::sync::atomic::{AtomicU64, Ordering};

use clock::Timestamp;
use level::Level;
use parking_lot::{Mutex, MutexGuard};
use store::{Delivery, NewMessage, Position};

use crate::change::{
    Change, ConsumerChange, ENTRY_LEN_MAX, HEAD_LEN, RUN_LEN_MAX, head, later, level_of, raise_level, set_continued,
};

/// Shared by the stores of a leader, which count their positions together.
///
/// They all have one owner, so no thread waits for the lock.
#[derive(Debug)]
pub(crate) struct Recorder {
    round: Mutex<Round>,
    applied: AtomicU64,
}

/// The changes that were not taken yet.
#[derive(Debug)]
pub(crate) struct Round {
    /// Entries that are full.
    full: Vec<Vec<u8>>,
    entry: Vec<u8>,
    time: Timestamp,
    /// Whether a change relies on the time in the head of `entry`.
    is_time_used: bool,
    /// The newest change, if it is a run of deliveries that may grow: slot, first delivery, length.
    run: Option<(u64, Delivery, u64)>,
    /// Changes since the leader began.
    count: u64,
    /// The bytes of the notes, see [`Round::record_note`].
    note_bytes: usize,
}

impl Recorder {
    /// A recorder whose entries have no time before `time`.
    pub(crate) fn new(time: Timestamp) -> Self {
        let round = Round {
            full: Vec::new(),
            entry: head(time).to_vec(),
            time,
            is_time_used: false,
            run: None,
            count: 0,
            note_bytes: 0,
        };
        Self { round: Mutex::new(round), applied: AtomicU64::new(0) }
    }

    /// Lets the first change follow `start`.
    pub(crate) fn start_at(&self, start: Position) {
        debug_assert!(self.round().len_bytes() == 0, "positions of recorded changes never move");
        self.round().count = start.count();
        self.set_applied(start);
    }

    pub(crate) fn round(&self) -> MutexGuard<'_, Round> {
        self.round.lock()
    }

    /// The position up to which changes are applied.
    pub(crate) fn applied(&self) -> Position {
        Position::after(self.applied.load(Ordering::Relaxed))
    }

    pub(crate) fn set_applied(&self, position: Position) {
        debug_assert!(position >= self.applied(), "a durable change stays durable");
        self.applied.store(position.count(), Ordering::Relaxed);
    }
}

impl Round {
    /// The position of the newest change.
    pub(crate) fn position(&self) -> Position {
        Position::after(self.count)
    }

    /// About how many bytes the entries will have; 0 without changes.
    pub(crate) fn len_bytes(&self) -> usize {
        let full: usize = self.full.iter().map(Vec::len).sum();
        full + self.entry.len() - HEAD_LEN + usize::from(self.run.is_some())
    }

    pub(crate) fn record(&mut self, change: &Change<'_>) -> Position {
        self.end_run();
        self.put(change);
        self.count += 1;
        self.position()
    }

    /// Records a change that only reports need.
    pub(crate) fn record_note(&mut self, change: &Change<'_>) {
        self.end_run();
        let before = self.len_bytes();
        self.record(change);
        self.note_bytes += self.len_bytes() - before;
    }

    /// How many of [`Self::len_bytes`] are notes.
    pub(crate) fn note_bytes(&self) -> usize {
        self.note_bytes
    }

    /// Records a change that uses the entry's time. Returns that time too: `now`, unless the clock went back.
    pub(crate) fn record_at(&mut self, change: &Change<'_>, now: Timestamp) -> (Position, Timestamp) {
        self.advance(now);
        self.is_time_used = true;
        (self.record(change), self.time)
    }

    /// Records a message, whose time becomes that of the log; `None` if the log is later.
    #[inline]
    pub(crate) fn record_message(&mut self, message: NewMessage<'_>, time: Timestamp) -> Option<Position> {
        if time == later(self.time) {
            return Some(self.record_with_time(&Change::AppendLater(message), time));
        }
        (time >= self.time).then(|| self.record_at(&Change::Append { message, place: None }, time).0)
    }

    /// Records a change that sets the entry's time to `time`.
    #[inline]
    pub(crate) fn record_with_time(&mut self, change: &Change<'_>, time: Timestamp) -> Position {
        // If the change begins another entry, its head must have the time from before.
        let position = self.record(change);
        self.time = time;
        self.is_time_used = true;
        position
    }

    pub(crate) fn record_delivery(&mut self, slot: u64, delivery: Delivery) -> Position {
        let follows = |first: &Delivery, len: u64| {
            let consumer_seq = first.consumer_seq.checked_add(len);
            let stream_seq = first.stream_seq.checked_add(len);
            (consumer_seq, stream_seq) == (Some(delivery.consumer_seq), Some(delivery.stream_seq))
                && (first.count, first.at) == (delivery.count, delivery.at)
        };
        match &mut self.run {
            Some((of, first, len)) if *of == slot && *len < RUN_LEN_MAX && follows(first, *len) => *len += 1,
            Some(_) | None => {
                self.end_run();
                self.run = Some((slot, delivery, 1));
            }
        }
        self.count += 1;
        self.position()
    }

    /// Ends the round and returns its entries; none if nothing has changed.
    pub(crate) fn take(&mut self, now: Timestamp) -> Vec<Vec<u8>> {
        self.end_run();
        if self.entry.len() == HEAD_LEN {
            debug_assert!(self.full.is_empty(), "a continued entry is followed by a change");
            return Vec::new();
        }
        if !self.is_time_used {
            self.advance(now);
        }
        // The next round is probably as long as this one. No budget counts the room that it leaves unused.
        let mut next = Vec::with_capacity(self.entry.len().min(ENTRY_LEN_MAX / 8));
        next.extend_from_slice(&head(self.time));
        self.full.push(std::mem::replace(&mut self.entry, next));
        self.is_time_used = false;
        self.note_bytes = 0;
        std::mem::take(&mut self.full)
    }

    /// Frees the room that is kept for the next round.
    pub(crate) fn shrink(&mut self) {
        self.entry.shrink_to_fit();
    }

    fn advance(&mut self, now: Timestamp) {
        if now <= self.time {
            return;
        }
        self.time = now;
        if self.is_time_used {
            self.put(&Change::Time(now));
        } else {
            let level = level_of(&self.entry);
            self.entry[..HEAD_LEN].copy_from_slice(&head(now));
            raise_level(&mut self.entry, level);
        }
    }

    fn end_run(&mut self) {
        if let Some((slot, first, len)) = self.run.take() {
            debug_assert!((1..=RUN_LEN_MAX).contains(&len), "replicas can decode the run");
            self.put(&Change::Consumer(slot, ConsumerChange::Delivered(first, len)));
        }
    }

    fn put(&mut self, change: &Change<'_>) {
        self.put_at(change.level(), change);
    }

    fn put_at(&mut self, level: Level, change: &Change<'_>) {
        debug_assert!(self.entry.len() >= HEAD_LEN, "an entry starts with its head");
        let start = self.entry.len();
        change.encode(&mut self.entry);
        if self.entry.len() > ENTRY_LEN_MAX && start > HEAD_LEN {
            let next = [&head(self.time), &self.entry[start..]].concat();
            self.entry.truncate(start);
            set_continued(&mut self.entry);
            self.full.push(std::mem::replace(&mut self.entry, next));
        }
        raise_level(&mut self.entry, level);
    }
}

#[cfg(test)]
mod tests {
    use store::NewMessage;

    use super::*;
    use crate::StreamEntry;

    fn append(payload: &[u8]) -> Change<'_> {
        Change::Append { message: NewMessage { subject: b"a", headers: b"", payload }, place: None }
    }

    #[test]
    fn a_long_round_is_split_between_changes() {
        let (recorder, bytes) = (Recorder::new(Timestamp::EPOCH), vec![1; 2 * ENTRY_LEN_MAX]);
        let lens = [400_000, 400_000, 400_000, bytes.len(), 1, 1];
        lens.iter().for_each(|len| _ = recorder.round().record(&append(&bytes[..*len])));
        let entries = recorder.round().take(Timestamp::EPOCH);
        let entries: Vec<StreamEntry<'_>> =
            entries.iter().map(|bytes| StreamEntry::decode(bytes).expect("valid")).collect();
        let shapes: Vec<_> = entries.iter().map(|entry| (entry.changes.len(), entry.is_continued)).collect();
        assert_eq!(shapes, [(2, true), (1, true), (1, true), (2, false)]);
        assert!(entries.into_iter().flat_map(|entry| entry.changes).eq(lens.map(|len| append(&bytes[..len]))));
        assert!(recorder.round().take(Timestamp::EPOCH).is_empty());
    }

    #[test]
    fn each_entry_has_the_highest_level_of_its_own_changes() {
        let (recorder, bytes) = (Recorder::new(Timestamp::EPOCH), vec![1; 400_000]);
        let mut round = recorder.round();
        [1, 1, 2, 1, 1].into_iter().for_each(|level| round.put_at(Level(level), &append(&bytes)));
        let mut entries = round.take(Timestamp::EPOCH);
        for level in [3, 1] {
            round.put_at(Level(level), &Change::Check);
            entries.extend(round.take(Timestamp::from_nanos(9)));
        }
        assert_eq!(entries.iter().map(|entry| level_of(entry).0).collect::<Vec<_>>(), [1, 2, 1, 3, 1]);
    }

    #[test]
    fn times_never_go_back_and_deliveries_form_runs() {
        let (recorder, at) = (Recorder::new(Timestamp::from_nanos(5)), Timestamp::from_nanos);
        let mut round = recorder.round();
        assert_eq!([7, 7, 9, 3].map(|now| round.record_at(&append(b""), at(now)).1), [7, 7, 9, 9].map(at));
        let delivery = |seq: u64| Delivery { consumer_seq: seq, stream_seq: seq + 10, count: 1, at: at(9) };
        (1..=RUN_LEN_MAX + 2).for_each(|seq| _ = round.record_delivery(1, delivery(seq)));
        assert_eq!(round.record_delivery(2, delivery(RUN_LEN_MAX + 3)).count(), 4 + RUN_LEN_MAX + 3);
        let run = |slot, seq, len| Change::Consumer(slot, ConsumerChange::Delivered(delivery(seq), len));
        let mut changes = vec![append(b""), append(b""), Change::Time(at(9)), append(b""), append(b"")];
        changes.extend([run(1, 1, RUN_LEN_MAX), run(1, RUN_LEN_MAX + 1, 2), run(2, RUN_LEN_MAX + 3, 1)]);
        assert_eq!(round.take(at(9)), [StreamEntry { is_continued: false, time: at(7), changes }.encode()]);
    }
}
