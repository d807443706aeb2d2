//! [`StopSignal`]: ends a thread that works from time to time, also in the middle of its pause.

use std::time::Duration;

use parking_lot::{Condvar, Mutex};

#[derive(Debug, Default)]
pub(crate) struct StopSignal {
    has_stopped: Mutex<bool>,
    changed: Condvar,
}

impl StopSignal {
    pub(crate) fn stop(&self) {
        *self.has_stopped.lock() = true;
        self.wake();
    }

    /// Ends a pause that is under way.
    pub(crate) fn wake(&self) {
        self.changed.notify_all();
    }

    pub(crate) fn has_stopped(&self) -> bool {
        *self.has_stopped.lock()
    }

    /// Waits for this long at most, and not at all after the stop.
    pub(crate) fn pause(&self, time: Duration) {
        let mut has_stopped = self.has_stopped.lock();
        if !*has_stopped {
            self.changed.wait_for(&mut has_stopped, time);
        }
    }
}
