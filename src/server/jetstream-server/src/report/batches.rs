//! [`ReportBatches`]: a batch for each report that is being made, so that none waits for another.

use clock::Rng;
use parking_lot::{Mutex, MutexGuard};
use server_core::Batch;

use crate::thread_plan::{REPORT_BATCH, REPORTS};

/// The batches in which streams are run for reports.
#[derive(Debug)]
pub(crate) struct ReportBatches(Vec<Mutex<Batch>>);

impl ReportBatches {
    pub(crate) fn new() -> Self {
        Self((0..REPORTS).map(|index| Mutex::new(Batch::new(REPORT_BATCH - index, Rng::from_system()))).collect())
    }

    /// Returns a batch that no other report uses.
    pub(crate) fn lock(&self) -> MutexGuard<'_, Batch> {
        disk::assert_may_wait();
        self.0.iter().find_map(Mutex::try_lock).unwrap_or_else(|| self.0[0].lock())
    }
}
