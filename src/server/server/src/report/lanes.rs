//! [`Lanes`]: makes reports on threads of their own, so that none waits for another kind of report, or for a disk that hangs.
//!
//! A report on JetStream takes the claims of streams, and a stream holds its claim while it writes. If the disk hangs, so does
//! the report. It is then made a second time by a [`Diskless`] thread, for which [`Reports`] leaves the streams out.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use disk::Diskless;
use monitor_api::Endpoint;
use parking_lot::Mutex;
use threads::spare_thread::SpareThread;
use tokio::sync::Semaphore;

use super::Reports;

/// Reports of one kind that are made at once; further ones wait. With two, a quick one passes a long one.
const THREADS_MAX: usize = 2;

/// How often a request that waits checks the disk. Probes of Kubernetes time out after a second.
const DISK_POLL: Duration = Duration::from_millis(250);

#[derive(Debug, Default)]
pub(super) struct Lanes {
    /// The free places for each kind of report, with and without the disk.
    places: Mutex<BTreeMap<(Endpoint, bool), Arc<Semaphore>>>,
    thread: SpareThread,
}

impl Reports {
    /// Runs `make` on another thread, perhaps twice. Returns `None` if it panics, or the system starts no more threads.
    pub(crate) async fn make_aside<T: Send + 'static>(
        self: &Arc<Self>,
        kind: Endpoint,
        make: impl FnOnce(&Self) -> T + Clone + Send + 'static,
    ) -> Option<T> {
        let attempt = async |is_diskless: bool| {
            let new = || Arc::new(Semaphore::new(THREADS_MAX));
            let lane = Arc::clone(self.lanes.places.lock().entry((kind, is_diskless)).or_insert_with(new));
            let place = lane.acquire_owned().await.ok()?;
            let reports = Arc::clone(self);
            let make = make.clone();
            let work = move || {
                // The thread keeps its place even if the requester has left, which bounds the threads that hang.
                let _held = (place, is_diskless.then(Diskless::begin));
                make(&reports)
            };
            self.lanes.thread.run("report", work).await.ok()
        };
        let without_disk = async {
            loop {
                tokio::time::sleep(DISK_POLL).await;
                if disk::hangs() {
                    return attempt(true).await;
                }
            }
        };
        tokio::select! {
            biased;
            report = attempt(false) => report,
            report = without_disk => report,
        }
    }
}
