//! [`RemovedLogs`]: when the files of the log are replaced for an erased message whose replica has left this server.
//!
//! A replica asks for that itself, after its next snapshot. If its stream is deleted, moved or scaled down first, its log is
//! removed, but the bytes of the entries stay in the files that all groups share.

use std::collections::BTreeSet;

use raft_group::StreamId;

/// What a server knows of removed logs and of erasures.
#[derive(Debug, Default)]
pub(crate) struct RemovedLogs {
    /// The streams with a replica here that have erased a message.
    erasing: BTreeSet<StreamId>,
    /// Whether no log was removed since the last request to replace the files. After a start, that is not known.
    is_clean: bool,
}

impl RemovedLogs {
    pub(crate) fn record_removal(&mut self) {
        self.is_clean = false;
    }

    pub(crate) fn record_erasure(&mut self, stream: StreamId) {
        self.erasing.insert(stream);
    }

    /// Forgets a stream that has no replica here any more. Returns whether it has erased a message.
    pub(crate) fn forget(&mut self, stream: StreamId) -> bool {
        self.erasing.remove(&stream)
    }

    /// Whether the files may have the entries of a removed log. The caller then has them replaced.
    pub(crate) fn take_removals(&mut self) -> bool {
        !std::mem::replace(&mut self.is_clean, true)
    }
}
