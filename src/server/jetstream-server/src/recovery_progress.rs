//! [`RecoveryProgress`]: how far the start is with the streams on disk.

use std::sync::atomic::{AtomicUsize, Ordering};

/// Counts streams for the probes, which must not wait for a stream or the disk.
#[derive(Debug, Default)]
pub(crate) struct RecoveryProgress {
    found: AtomicUsize,
    /// Those that are open or stay offline.
    done: AtomicUsize,
}

impl RecoveryProgress {
    pub(crate) fn record_found(&self, count: usize) {
        self.found.fetch_add(count, Ordering::Relaxed);
    }

    pub(crate) fn record_done(&self) {
        self.done.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns the counts as text; `None` while no stream has been found.
    pub(crate) fn describe(&self) -> Option<String> {
        let found = self.found.load(Ordering::Relaxed);
        if found == 0 {
            return None;
        }
        Some(format!("{} of {found} streams done", self.done.load(Ordering::Relaxed)))
    }
}
