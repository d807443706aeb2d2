//! [`Callers`]: the threads that wait for the claim of a stream, or hold it for a command.
//!
//! A stream that publishers flood takes only one round at a time while there are any. Otherwise each step of a request would wait for
//! millions of messages.

use std::sync::atomic::{AtomicU8, Ordering};

#[derive(Debug, Default)]
pub(super) struct Callers(AtomicU8);

/// Counts as a caller until it is dropped.
#[derive(Debug)]
pub(super) struct Calling<'a>(&'a Callers);

impl Callers {
    pub(super) fn enter(&self) -> Calling<'_> {
        self.0.fetch_add(1, Ordering::Relaxed);
        Calling(self)
    }

    pub(super) fn are_present(&self) -> bool {
        self.0.load(Ordering::Relaxed) > 0
    }
}

impl Drop for Calling<'_> {
    fn drop(&mut self) {
        self.0.0.fetch_sub(1, Ordering::Relaxed);
    }
}
