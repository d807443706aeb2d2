//! [`SyncSettings`]: the limits of a server's transfers, and the places among them.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;

/// So many transfers of at most one chunk run in each direction, beside the larger ones.
const SMALL_TRANSFERS_MAX: usize = 64;

/// The blocks of a stream without a limit of bytes.
const LARGE_BLOCK_BYTES: u64 = 8 << 20;

/// A transfer may send at least this many bytes a second, also while clients write to its stream.
const BUSY_RATE_MIN: u64 = 64 << 20;

/// The limits of catch-up, comparison and repair. All replicas of a server use clones of one value.
#[derive(Clone, Debug)]
pub struct SyncSettings {
    /// How many bytes of a snapshot or block one control message carries.
    pub chunk_len: usize,
    /// How many bytes all outgoing transfers may have sent without a confirmation (`max_outstanding_catchup`).
    pub bytes_in_transit_max: u64,
    /// The server's memory for transfers.
    pub memory_bytes: u64,
    /// How many transfers run at once, in each direction.
    pub transfers_max: usize,
    /// How long after a change the replicas of a stream compare their digests.
    pub check_interval: Duration,
    /// The transfers that run or wait.
    pub slots: TransferSlots,
}

/// The transfers of a server that run or wait. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct TransferSlots {
    pub(super) outgoing: Arc<Mutex<Queue>>,
    pub(super) incoming: Arc<Mutex<Queue>>,
}

/// The transfers in one direction.
#[derive(Debug, Default)]
pub(super) struct Queue {
    /// How many large and how many small ones run.
    running: [usize; 2],
    /// Size and number of the large ones that wait.
    waiting: BTreeSet<(u64, u64)>,
    count: u64,
}

/// The place of one transfer, until it is dropped.
#[derive(Debug)]
pub(super) struct Slot {
    queue: Arc<Mutex<Queue>>,
    key: (u64, u64),
    is_small: bool,
    is_running: bool,
}

impl Default for SyncSettings {
    fn default() -> Self {
        Self {
            chunk_len: 256 << 10,
            bytes_in_transit_max: 64 << 20,
            memory_bytes: u64::MAX,
            transfers_max: 4,
            check_interval: Duration::from_secs(20),
            slots: TransferSlots::default(),
        }
    }
}

impl SyncSettings {
    /// Returns how many bytes one transfer may have sent without a confirmation.
    pub(super) fn credit_bytes(&self) -> u64 {
        (self.bytes_in_transit_max / self.transfers_max.max(1) as u64).max(1)
    }

    /// Returns how many blocks an incoming transfer requests at a time. Each is in memory as a whole, here and on the leader.
    pub(super) fn blocks_ahead(&self) -> usize {
        (self.memory_bytes / LARGE_BLOCK_BYTES).clamp(1, super::BLOCKS_AHEAD_MAX as u64) as usize
    }

    /// Returns the pause after a chunk while clients write to the stream. More bytes in transit also allow a higher rate.
    pub(crate) fn busy_pause(&self, chunk_len: usize) -> Duration {
        let bytes_per_second = self.bytes_in_transit_max.max(BUSY_RATE_MIN);
        Duration::from_nanos((chunk_len as u64).saturating_mul(1_000_000_000) / bytes_per_second)
    }
}

impl Slot {
    /// Queues a transfer of about `bytes`.
    pub(super) fn new(queue: &Arc<Mutex<Queue>>, bytes: u64, settings: &SyncSettings) -> Self {
        let mut locked = queue.lock();
        let is_small = bytes <= settings.chunk_len as u64;
        locked.count += 1;
        let key = (bytes, locked.count);
        locked.waiting.extend((!is_small).then_some(key));
        Self { queue: Arc::clone(queue), key, is_small, is_running: false }
    }

    /// Returns whether the transfer may run. The smallest ones that wait get the free places.
    pub(super) fn try_run(&mut self, settings: &SyncSettings) -> bool {
        let mut queue = self.queue.lock();
        let [large, small] = queue.running;
        let is_next =
            || queue.waiting.iter().take(settings.transfers_max.saturating_sub(large)).any(|key| *key == self.key);
        if !self.is_running && if self.is_small { small < SMALL_TRANSFERS_MAX } else { is_next() } {
            queue.waiting.remove(&self.key);
            queue.running[usize::from(self.is_small)] += 1;
            self.is_running = true;
        }
        self.is_running
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut queue = self.queue.lock();
        queue.waiting.remove(&self.key);
        queue.running[usize::from(self.is_small)] -= usize::from(self.is_running);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_smallest_transfers_run_first_and_tiny_ones_never_wait_for_them() {
        let settings = SyncSettings { chunk_len: 10, transfers_max: 2, ..SyncSettings::default() };
        let mut slots =
            Vec::from([50, 20, 40, 30, 5].map(|bytes| Slot::new(&settings.slots.outgoing, bytes, &settings)));
        let running = |slots: &mut Vec<Slot>| -> Vec<u64> {
            slots.iter_mut().filter_map(|slot| slot.try_run(&settings).then_some(slot.key.0)).collect()
        };
        assert_eq!(running(&mut slots), [20, 30, 5]);
        slots.remove(1);
        assert_eq!(running(&mut slots), [40, 30, 5]);
        slots.clear();
        let queue = settings.slots.outgoing.lock();
        assert_eq!((queue.running, queue.waiting.len()), ([0, 0], 0));
    }
}
