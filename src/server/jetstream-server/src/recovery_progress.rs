//! [`RecoveryProgress`]: how far the start is with the files on disk.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use disk::ThreadGroup;
use parking_lot::Mutex;

/// What the probes show. They must not wait for a stream or the disk, so the lock is a leaf.
#[derive(Debug, Default)]
pub(crate) struct RecoveryProgress(Mutex<Step>);

#[derive(Debug, Default)]
enum Step {
    #[default]
    None,
    /// A step that concerns all streams, and how much the server's threads had read before it.
    Reading { what: &'static str, threads: Arc<ThreadGroup>, bytes_before: u64 },
    /// `done` counts those that are open or stay offline.
    Streams { found: usize, done: usize },
}

impl RecoveryProgress {
    /// Runs `read`, and shows `what` meanwhile.
    pub(crate) fn show_reading<T>(&self, what: &'static str, read: impl FnOnce() -> T) -> T {
        let threads = ThreadGroup::current();
        let bytes_before = threads.read_bytes.load(Ordering::Relaxed);
        *self.0.lock() = Step::Reading { what, threads, bytes_before };
        let outcome = read();
        *self.0.lock() = Step::None;
        outcome
    }

    pub(crate) fn record_found(&self, count: usize) {
        *self.0.lock() = Step::Streams { found: count, done: 0 };
    }

    pub(crate) fn record_done(&self) {
        if let Step::Streams { found, done } = &mut *self.0.lock() {
            *done = (*done + 1).min(*found);
        }
    }

    /// Returns the step as text; `None` between two steps.
    pub(crate) fn describe(&self) -> Option<String> {
        match &*self.0.lock() {
            Step::None | Step::Streams { found: 0, .. } => None,
            Step::Reading { what, threads, bytes_before } => {
                let bytes = threads.read_bytes.load(Ordering::Relaxed).saturating_sub(*bytes_before);
                Some(format!("{what}, {} MiB read", bytes >> 20))
            }
            Step::Streams { found, done } => Some(format!("{done} of {found} streams done")),
        }
    }
}
