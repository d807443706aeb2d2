//! The entries that a peer has received and not applied.

use super::RaftGroup;
use crate::log::Entry;

impl RaftGroup {
    /// Returns those that were handed to the log, in order, committed or not.
    pub(crate) fn unapplied(&self) -> impl Iterator<Item = &Entry> + Clone {
        self.driver.node.store().entries_from(self.driver.applied() + 1)
    }

    /// Returns all of them; `None` until the outputs of the last input are taken.
    pub fn all_unapplied(&self) -> Option<impl Iterator<Item = &Entry> + Clone> {
        self.driver.node.raft.raft_log.unstable.entries.is_empty().then(|| self.unapplied())
    }
}
