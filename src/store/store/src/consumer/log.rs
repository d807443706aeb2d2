//! [`Log`]: the open end of a consumer's log, whose format is in [`store_scan::consumer::log`].

use std::sync::Arc;

use disk::{File, IdleFile};
use store_scan::consumer::log::Tail;

/// The log's file and what is to be written to it.
#[derive(Debug, Default)]
pub(super) struct Log {
    pub(super) file: Option<Arc<dyn File>>,
    /// The file between two writes.
    pub(super) idle: Option<IdleFile>,
    /// Where it goes on; `None` if there is none that fits `o.dat`.
    pub(super) tail: Option<Tail>,
    /// Whether a crash has left bytes after the tail.
    pub(super) is_torn: bool,
    /// Encoded changes that are not written.
    pub(super) buffer: Vec<u8>,
    /// Whether changes were dropped from the buffer, so that only the whole state will do.
    pub(super) has_dropped: bool,
    pub(super) unsynced: Vec<Arc<dyn File>>,
    /// Whether the file was closed with unsynced content that no client waits for.
    pub(super) is_closed_unsynced: bool,
    pub(super) is_dir_unsynced: bool,
    /// Whether it lacks the time of the `o.dat` that was found: a crash came before that was recorded, or the store is a copy.
    pub(super) lacks_state_file_time: bool,
    /// Whether the file that was found cannot be continued, and has changes that `o.dat` lacks.
    pub(super) is_only_copy: bool,
}

impl Log {
    pub(super) fn record_unsynced(&mut self, file: Arc<dyn File>) {
        if !self.unsynced.iter().any(|known| Arc::ptr_eq(known, &file)) {
            self.unsynced.push(file);
        }
    }

    /// Closes the file of a consumer that has become idle, so that those with something to do have theirs open.
    pub(super) fn close_unsynced(&mut self) {
        self.is_closed_unsynced |= !self.unsynced.is_empty();
        self.file = None;
        self.idle = None;
        self.unsynced.clear();
    }
}
