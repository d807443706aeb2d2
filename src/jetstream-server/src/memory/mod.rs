//! [`MemoryBudget`]: counts what uses the memory of the server, and gives each buffer its limit.
//!
//! Streams count after each round, and inboxes in pieces, so a message costs no shared write. The caches and the queues of
//! connections count for the whole process: several servers in one process share those two parts.

mod limit;
mod plan;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use clock::Moment;
use jetstream::Footprint;
use monitor_api::{MemoryBudgetVarz, SlowedStream, Symptom};
use parking_lot::Mutex;
use raft_group::WindowBudget;
use server_core::Backlog;
use store::{CacheBudget, StoreMemory};

use plan::{Plan, Waiting};

pub(crate) use limit::MemoryLimit;
pub(crate) use plan::Verdict;

/// Waiting messages count in whole pieces. A stream with less takes messages whatever the others use.
const PIECE_BYTES: u64 = 16 << 10;
/// The limits of the buffers follow what cannot be evicted in such steps.
const REPLAN_BYTES: u64 = 1 << 20;

/// For each reason.
const SLOWED_MAX: usize = 16;
const SLOWED_SPAN: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub(crate) struct MemoryBudget {
    limit: MemoryLimit,
    /// See [`Plan::held`].
    held: AtomicU64,
    /// The part of that in indexes.
    indexes: AtomicU64,
    waiting: AtomicU64,
    pub(crate) windows: WindowBudget,
    /// The lock is a leaf.
    slowed: Mutex<BTreeMap<(String, String, Symptom), Moment>>,
}

/// The part of one account.
#[derive(Debug, Default)]
pub(crate) struct AccountMemory {
    held: AtomicU64,
    waiting: AtomicU64,
}

/// What one stream is counted with, apart from its inbox. Only the holder of its claim changes that.
#[derive(Debug, Default)]
pub(crate) struct StreamMemory {
    held: AtomicU64,
    indexes: AtomicU64,
    unsynced: AtomicU64,
}

impl MemoryBudget {
    pub(crate) fn new(limit: MemoryLimit) -> Self {
        let [held, indexes, waiting] = Default::default();
        let windows = WindowBudget::new(Plan { limit: limit.bytes, held: 0 }.replication_bytes());
        let budget = Self { limit, held, indexes, waiting, windows, slowed: Mutex::default() };
        budget.set_limits();
        platform::set_memory_limit(limit.bytes);
        budget
    }

    fn plan(&self) -> Plan {
        Plan { limit: self.limit.bytes, held: self.held.load(Relaxed) }
    }

    fn set_limits(&self) {
        let size = |bytes: u64| usize::try_from(bytes).unwrap_or(usize::MAX);
        let plan = self.plan();
        let (hold_bytes, close_bytes) = plan.delivery_bytes();
        CacheBudget::of_process().set_len_max(size(plan.cache_bytes()));
        Backlog::of_process().set_limits(size(hold_bytes), size(close_bytes));
    }

    /// The most that may be on its way to replicas that catch up.
    pub(crate) fn transfer_bytes_max(&self) -> u64 {
        self.plan().replication_bytes()
    }

    /// Whether there is no room for further messages in memory.
    #[inline]
    pub(crate) fn is_exhausted(&self, account: &AccountMemory) -> bool {
        let plan = self.plan();
        plan.is_exhausted(account.held.load(Relaxed), plan.held.saturating_sub(self.indexes.load(Relaxed)))
    }

    /// The room that a stream may keep in a buffer for its next round. Hundreds may be busy at once.
    #[inline]
    pub(crate) fn kept_bytes(&self) -> usize {
        (self.limit.bytes / 8192).min(1 << 20) as usize
    }

    /// Counts a stream with what it holds now.
    #[inline]
    pub(crate) fn count(
        &self,
        account: &AccountMemory,
        stream: &StreamMemory,
        footprint: Footprint,
        store: StoreMemory,
    ) {
        let indexes = store.index_bytes + footprint.id_bytes + footprint.batch_bytes;
        if let Some(growth) = change(&stream.indexes, indexes) {
            self.indexes.fetch_add(growth, Relaxed);
        }
        if let Some(growth) = change(&stream.held, indexes + store.message_bytes) {
            account.held.fetch_add(growth, Relaxed);
            let before = self.held.fetch_add(growth, Relaxed);
            if before / REPLAN_BYTES != before.wrapping_add(growth) / REPLAN_BYTES {
                self.set_limits();
            }
        }
        if let Some(growth) = change(&stream.unsynced, in_pieces(store.unsynced_bytes)) {
            self.add_waiting(account, growth);
        }
    }

    /// Counts that an inbox has `bytes` instead of `before`.
    #[inline]
    pub(crate) fn count_inbox(&self, account: &AccountMemory, before: u64, bytes: u64) {
        if in_pieces(before) != in_pieces(bytes) {
            self.add_waiting(account, in_pieces(bytes).wrapping_sub(in_pieces(before)));
        }
    }

    fn add_waiting(&self, account: &AccountMemory, growth: u64) {
        self.waiting.fetch_add(growth, Relaxed);
        account.waiting.fetch_add(growth, Relaxed);
    }

    /// Decides about a message of `len` bytes for an inbox. See [`Plan::judge`].
    #[inline]
    pub(crate) fn judge(
        &self,
        account: &AccountMemory,
        stream: &StreamMemory,
        inbox_bytes: u64,
        len: u64,
        is_paced: bool,
    ) -> Verdict {
        let of_stream = inbox_bytes + stream.unsynced.load(Relaxed);
        if of_stream + len < PIECE_BYTES {
            return Verdict::Take;
        }
        let waiting =
            Waiting { of_stream, of_account: account.waiting.load(Relaxed), of_server: self.waiting.load(Relaxed) };
        self.plan().judge(waiting, is_paced)
    }

    /// Lists a stream in the report. Returns whether it was not listed.
    pub(crate) fn record_slowed(&self, account: &str, stream: &str, symptom: Symptom, now: Moment) -> bool {
        let mut slowed = self.slowed.lock();
        slowed.retain(|_, at| now < *at + SLOWED_SPAN);
        let key = (account.to_owned(), stream.to_owned(), symptom);
        let has_room = slowed.keys().filter(|(_, _, reason)| *reason == symptom).count() < SLOWED_MAX;
        (has_room || slowed.contains_key(&key)) && slowed.insert(key, now).is_none()
    }

    pub(crate) fn report(&self, now: Moment) -> MemoryBudgetVarz {
        let plan = self.plan();
        let indexes = self.indexes.load(Relaxed);
        let slowed = self.slowed.lock();
        let recent = slowed.iter().filter(|(_, at)| now < **at + SLOWED_SPAN).map(|(key, _)| key.clone());
        MemoryBudgetVarz {
            limit: plan.limit,
            source: self.limit.source.to_owned(),
            usable: plan.usable(),
            messages: plan.held.saturating_sub(indexes),
            indexes,
            caches: CacheBudget::of_process().used_len() as u64,
            publishes: self.waiting.load(Relaxed),
            replication: self.windows.used_bytes(),
            deliveries: Backlog::of_process().bytes() as u64,
            slowed: recent
                .map(|(account, stream, it)| SlowedStream { account, stream, reason: it.report(Vec::new()).reason })
                .collect(),
        }
    }
}

pub(crate) const fn in_pieces(bytes: u64) -> u64 {
    bytes / PIECE_BYTES * PIECE_BYTES
}

/// Sets a figure that has one writer. Returns by how much it has grown, wrapping; `None` if it is the same.
#[inline]
fn change(figure: &AtomicU64, new: u64) -> Option<u64> {
    let old = figure.load(Relaxed);
    (old != new).then(|| {
        figure.store(new, Relaxed);
        new.wrapping_sub(old)
    })
}
