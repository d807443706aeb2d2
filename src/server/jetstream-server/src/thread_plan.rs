//! How many threads of each kind JetStream has, and the numbers of their batches.

use disk::ThreadGroup;

/// The threads of a pool.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PoolPlan {
    pub(crate) name: &'static str,
    /// Streams that run at once.
    pub(crate) runs: u16,
    /// Jobs at once while few wait.
    pub(crate) jobs: u16,
    /// Further ones when many wait: file systems write what is asked for together in one go.
    pub(crate) reserve: u16,
    /// The batches of its threads are numbered downwards from this.
    pub(crate) first_batch: u16,
    /// Whether its threads yield the processor to all others.
    pub(crate) is_background: bool,
}

impl PoolPlan {
    /// Threads that read and write the blocks of replicas that catch up.
    pub(crate) const TRANSFERS: Self =
        Self { name: "transfer", runs: 0, jobs: 4, reserve: 0, first_batch: TRANSFER_BATCH, is_background: true };

    /// Threads that run streams, one for each core, and that sync them.
    pub(crate) fn workers() -> Self {
        let runs = ThreadGroup::current().cores().clamp(2, 64) as u16;
        Self { name: "stream", runs, jobs: 4, reserve: 12, first_batch: WORKER_BATCH, is_background: false }
    }

    pub(crate) fn threads(self) -> u16 {
        self.runs + self.jobs + self.reserve
    }
}

/// Threads that answer requests. An account can use all but one.
pub(crate) fn api_threads() -> u16 {
    ThreadGroup::current().cores().clamp(2, 32) as u16 + 1
}

/// Threads that compress and rewrite blocks, and write states.
pub(crate) fn maintenance_threads() -> u16 {
    (ThreadGroup::current().cores() / 2).clamp(1, MAINTENANCE_THREADS_MAX.into()) as u16
}

const MAINTENANCE_THREADS_MAX: u16 = 8;

/// Reports that run streams at once: more than monitoring starts.
pub(crate) const REPORTS: u16 = 16;

/// The numbers of the batches of JetStream's threads, each above the first one of the next kind.
pub(crate) const TIMER_BATCH: u16 = u16::MAX - 34;
pub(crate) const MAINTENANCE_BATCH: u16 = TIMER_BATCH - 1;
pub(crate) const SCRUB_BATCH: u16 = MAINTENANCE_BATCH - MAINTENANCE_THREADS_MAX;
pub(crate) const API_BATCH: u16 = SCRUB_BATCH - 1;
const TRANSFER_BATCH: u16 = u16::MAX - 224;
pub(crate) const META_BATCH: u16 = u16::MAX - 256;
pub(crate) const RECONCILER_BATCH: u16 = META_BATCH - 1;
pub(crate) const RECONCILER_HELPER_BATCH: u16 = RECONCILER_BATCH - 1;
pub(crate) const REPORT_BATCH: u16 = u16::MAX - 512;
const WORKER_BATCH: u16 = u16::MAX - 1024;
pub(crate) const RECOVERY_BATCH: u16 = u16::MAX - 4096;
