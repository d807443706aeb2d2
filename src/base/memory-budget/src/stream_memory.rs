//! [`StreamMemory`]: what one stream is counted with.
//!
//! Streams count after each round, and inboxes in pieces, so a message costs no shared write.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use crate::budget::{AccountMemory, MemoryBudget};
use crate::plan::Pressure;
use crate::queue::{Queue, Receiver};

/// Waiting messages count in whole pieces. A stream with less makes nobody wait, whatever the others use.
const PIECE_BYTES: u64 = 16 << 10;

/// Only the holder of the stream's claim changes the figures.
#[derive(Debug)]
pub struct StreamMemory {
    queue: Arc<Queue>,
    held: AtomicU64,
    indexes: AtomicU64,
    ids: AtomicU64,
    unsynced: AtomicU64,
    /// The value of `unsynced` at the end of the last round.
    unsynced_before: AtomicU64,
}

/// What a stream holds, in bytes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Held {
    /// Those of a stream in memory.
    pub messages: u64,
    pub indexes: u64,
    /// The part of that in message IDs.
    pub ids: u64,
    /// Messages that wait for a sync or a quorum.
    pub unsynced: u64,
}

/// What a stream has taken from its inbox in one round. It stays counted until the stream has counted it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Taken {
    counted: u64,
    /// The payloads that are to be stored. They count for at least so much among the unsynced messages.
    payloads: u64,
}

/// The messages that have left a stream in memory, and that a backup still needs. They count like those of the stream.
#[derive(Debug)]
pub struct HoldMemory {
    budget: Arc<MemoryBudget>,
    account: AccountMemory,
    bytes: u64,
}

impl HoldMemory {
    /// Counts it with `bytes`. Returns whether it may keep them.
    pub fn resize(&mut self, bytes: u64) -> bool {
        self.budget.count_held(&self.account, std::mem::replace(&mut self.bytes, bytes), bytes);
        self.budget.has_room_for_hold(bytes)
    }
}

impl Drop for HoldMemory {
    fn drop(&mut self) {
        self.resize(0);
    }
}

impl StreamMemory {
    pub fn new(budget: &Arc<MemoryBudget>, memory: AccountMemory, account: &str, stream: &str) -> Self {
        let receiver = Receiver::Stream { account: account.into(), name: stream.into(), memory };
        let queue = Queue::new(budget, receiver, u64::MAX);
        let [held, indexes, ids, unsynced, unsynced_before] = Default::default();
        Self { queue, held, indexes, ids, unsynced, unsynced_before }
    }

    #[inline]
    pub fn queue(&self) -> &Arc<Queue> {
        &self.queue
    }

    #[inline]
    fn account(&self) -> &AccountMemory {
        match self.queue.receiver() {
            Receiver::Stream { memory, .. } => memory,
            Receiver::Route(_) | Receiver::Hub(_) => unreachable!("`new` makes the queue of a stream"),
        }
    }

    /// Whether there is no room for further messages of a stream in memory.
    #[inline]
    pub fn is_exhausted(&self) -> bool {
        self.queue.budget.is_exhausted(self.account())
    }

    /// Whether the message IDs of the stream may take `bytes`.
    ///
    /// `reserved`: what other accounts have reserved for streams in memory, and not used yet.
    #[inline]
    pub fn has_room_for_id(&self, bytes: u64, reserved: u64) -> bool {
        let uncounted = bytes.saturating_sub(self.ids.load(Relaxed));
        self.queue.budget.has_room_for_id(self.account(), uncounted, reserved)
    }

    /// Returns the count of what a backup will keep of the stream's messages.
    pub fn new_hold(&self) -> HoldMemory {
        HoldMemory { budget: Arc::clone(&self.queue.budget), account: self.account().clone(), bytes: 0 }
    }

    /// Counts that the inbox has grown from `before` to `after` bytes. The caller holds the lock of the inbox.
    #[inline]
    pub fn count_inbox(&self, before: u64, after: u64, pressure: Pressure) {
        self.count_pieces(before, after);
        self.queue.set_inbox_pressure(pressure);
    }

    /// Notes that the stream takes so much that the inbox shrinks from `before` to `after` bytes. The caller holds the lock of the
    /// inbox. What stays has no pressure until the next message.
    #[inline]
    pub fn take_inbox(&self, taken: &mut Taken, (before, after): (u64, u64), payloads: u64) {
        self.queue.set_inbox_pressure(Pressure::None);
        let counted = taken.counted + before - after;
        // The pieces of each inbox were counted apart.
        self.count_pieces(in_pieces(taken.counted) + in_pieces(before), in_pieces(counted) + in_pieces(after));
        taken.counted = counted;
        taken.payloads += payloads;
    }

    /// Counts the stream with what it holds now.
    #[inline]
    pub fn count(&self, held: Held) {
        let budget = &self.queue.budget;
        if let Some(before) = change(&self.unsynced, held.unsynced) {
            self.count_pieces(before, held.unsynced);
        }
        if let Some(before) = change(&self.indexes, held.indexes) {
            let all_before = budget.indexes.fetch_add(held.indexes.wrapping_sub(before), Relaxed);
            debug_assert!(all_before >= before, "the count of all indexes includes that of this stream");
        }
        debug_assert!(held.ids <= held.indexes, "message IDs are among the indexes");
        if let Some(before) = change(&self.ids, held.ids) {
            self.account().ids.change(before, held.ids);
        }
        let after = held.indexes + held.messages;
        if let Some(before) = change(&self.held, after) {
            budget.count_held(self.account(), before, after);
        }
    }

    /// Counts the progress of a round, and wakes those who have waited for it.
    ///
    /// A stream whose disk hangs still takes messages and responds to requests. That is no progress, so only what has left the
    /// unsynced messages counts, or what has not entered them.
    #[inline]
    pub fn end_round(&self, taken: Taken) {
        self.count_pieces(taken.counted, 0);
        let unsynced = self.unsynced.load(Relaxed);
        let before = change(&self.unsynced_before, unsynced).unwrap_or(unsynced);
        let entered = if unsynced == 0 { taken.counted } else { taken.payloads };
        self.queue.record_done((before + entered).saturating_sub(unsynced));
    }

    #[inline]
    fn count_pieces(&self, before: u64, after: u64) {
        if in_pieces(before) != in_pieces(after) {
            self.queue.count(in_pieces(before), in_pieces(after));
        }
    }
}

const fn in_pieces(bytes: u64) -> u64 {
    bytes / PIECE_BYTES * PIECE_BYTES
}

/// Sets a figure that has one writer. Returns its old value, unless that is the same.
#[inline]
fn change(figure: &AtomicU64, new: u64) -> Option<u64> {
    let old = figure.load(Relaxed);
    if old == new {
        return None;
    }
    figure.store(new, Relaxed);
    Some(old)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    fn stream(budget: &Arc<MemoryBudget>, account: &AccountMemory, indexes: u64) -> StreamMemory {
        let stream = StreamMemory::new(budget, account.clone(), "A", "S");
        stream.count(Held { indexes, ..Held::default() });
        stream
    }

    /// Returns a stream of a new account that has all the IDs which it can get, and their MiB.
    fn fill_with_ids(budget: &Arc<MemoryBudget>, reserved: u64) -> (StreamMemory, u64) {
        let events = stream(budget, &budget.new_account(), 0);
        let mut ids = 0;
        while events.has_room_for_id(ids + MIB, reserved) {
            ids += MIB;
            events.count(Held { indexes: ids, ids, ..Held::default() });
        }
        (events, ids / MIB)
    }

    #[test]
    fn message_ids_leave_room_for_the_ids_and_the_reservations_of_other_accounts() {
        let budget = MemoryBudget::new(1000 * MIB, "", None);
        let floods = [(); 12].map(|()| fill_with_ids(&budget, 300 * MIB));
        assert_eq!([floods[0].1, floods[1].1], [437, 31]);
        let carts = stream(&budget, &budget.new_account(), 0);
        carts.count(Held { messages: 300 * MIB, ..Held::default() });
        assert!(!carts.is_exhausted());
    }

    #[test]
    fn an_account_gets_a_few_ids_beside_one_that_has_filled_its_own_reservation_with_ids() {
        let budget = MemoryBudget::new(1000 * MIB, "", None);
        let _flood = fill_with_ids(&budget, 0);
        let modest = stream(&budget, &budget.new_account(), 0);
        assert!(modest.has_room_for_id(100_000, 700 * MIB));
        assert!(!modest.has_room_for_id(MIB, 700 * MIB));
    }

    #[test]
    fn one_account_gets_most_of_the_pool_of_ids_and_some_beside_full_streams() {
        let budget = MemoryBudget::new(1000 * MIB, "", None);
        let alone = fill_with_ids(&budget, 0);
        assert_eq!((alone.1, fill_with_ids(&budget, 0).1), (700, 50));
        let budget = MemoryBudget::new(1000 * MIB, "", None);
        let _full = stream(&budget, &budget.new_account(), 900 * MIB);
        assert_eq!(fill_with_ids(&budget, 0).1, 87);
    }

    #[test]
    fn a_full_stream_on_a_slow_disk_may_pause_for_longer_than_one_whose_disk_hangs() {
        let at = |seconds| clock::Moment::default() + std::time::Duration::from_secs(seconds);
        let budget = MemoryBudget::new(1000 * MIB, "", None);
        let mut syncs = disk::SyncHistory::default();
        syncs.record(std::time::Duration::from_secs(3), at(10));
        syncs.record(std::time::Duration::from_millis(600), at(11));
        let refuses_after = |began: u64| {
            budget.set_sync_estimate(syncs.estimate(at(began)));
            let stream = stream(&budget, &budget.new_account(), 0);
            stream.count_inbox(0, MIB, Pressure::Critical);
            (0..100).find(|seconds| stream.queue().refusal(at(began + seconds)).is_some())
        };
        assert!(refuses_after(11) > Some(7 * 3));
        assert_eq!(refuses_after(1000), Some(10));
    }

    #[test]
    fn estimates_alone_refuse_nothing() {
        let budget = MemoryBudget::new(1000 * MIB, "", Some(|| Some(500 * MIB)));
        let stream = stream(&budget, &budget.new_account(), 2000 * MIB);
        assert!(!stream.is_exhausted());
        budget.count_deliveries(0, 2000 * MIB);
        assert!(!budget.closes(60 * MIB, Some(64 * MIB)));
    }

    #[test]
    fn a_hold_takes_free_memory_and_ends_before_its_stream_lacks_any() {
        let budget = MemoryBudget::new(1000 * MIB, "", None);
        let stream = stream(&budget, &budget.new_account(), 300 * MIB);
        let mut hold = stream.new_hold();
        assert!(hold.resize(300 * MIB));
        assert!(!hold.resize(450 * MIB) && !stream.is_exhausted());
        drop(hold);
        assert_eq!(budget.uses().messages, 0);
    }
}
