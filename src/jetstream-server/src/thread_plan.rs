//! How many threads of each kind JetStream has, and the numbers of their batches.

/// Syncs at once while few wait.
pub(crate) const SYNC_THREADS: u16 = 4;

/// Further ones when many streams wait for the device: file systems write what is asked for together in one go.
pub(crate) const SYNC_RESERVE: u16 = 12;

/// Threads that read and write the blocks of replicas that catch up.
pub(crate) const TRANSFER_THREADS: u16 = 4;

/// Threads that continue streams that have much to do.
pub(crate) const WORKERS: u16 = 2;

/// The numbers of the batches of JetStream's threads, each above the first one of the next kind.
pub(crate) const SYNC_BATCH: u16 = u16::MAX - 16;
pub(crate) const WORKER_BATCH: u16 = SYNC_BATCH - SYNC_THREADS - SYNC_RESERVE;
pub(crate) const TIMER_BATCH: u16 = WORKER_BATCH - WORKERS;
pub(crate) const MAINTENANCE_BATCH: u16 = TIMER_BATCH - 1;
pub(crate) const SCRUB_BATCH: u16 = MAINTENANCE_BATCH - 1;
pub(crate) const API_BATCH: u16 = SCRUB_BATCH - 1;
pub(crate) const REPORT_BATCH: u16 = API_BATCH - 16;
pub(crate) const TRANSFER_BATCH: u16 = u16::MAX - 224;
pub(crate) const META_BATCH: u16 = u16::MAX - 256;
pub(crate) const RECONCILER_BATCH: u16 = META_BATCH - 1;
pub(crate) const RECONCILER_HELPER_BATCH: u16 = RECONCILER_BATCH - 1;
pub(crate) const RECOVERY_BATCH: u16 = u16::MAX - 4096;
