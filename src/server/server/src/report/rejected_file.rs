//! [`RejectedFile`]: a configuration that a reload has rejected. While it is invalid, the server would not start again.

use std::fmt;
use std::sync::Arc;

use arc_swap::ArcSwapOption;

use crate::start::Reload;

/// Reads the file of the last reload, if that was rejected.
#[derive(Default)]
pub(crate) struct RejectedFile(ArcSwapOption<Reload>);

impl RejectedFile {
    pub(crate) fn set(&self, read: Option<Arc<Reload>>) {
        self.0.store(read);
    }

    pub(crate) fn exists(&self) -> bool {
        self.0.load().is_some()
    }

    /// Reads it again, and returns its digest or its fault. It may have been repaired without another reload.
    pub(super) fn check(&self) -> Option<Result<String, String>> {
        let read = self.0.load_full().filter(|_| disk::may_wait())?;
        Some(read().and_then(|loaded| {
            crate::tls::check_tls(&loaded.options).map_err(|error| error.to_string())?;
            Ok(loaded.digest)
        }))
    }
}

impl fmt::Debug for RejectedFile {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_tuple("RejectedFile").field(&self.exists()).finish()
    }
}
