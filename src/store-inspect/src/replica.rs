//! Streams that are replicas in a cluster of nats-rs. Their marks describe their blocks.

use std::path::PathBuf;

use crate::layout::{StoreRoot, StreamEntry};
use crate::{InspectError, Result};

/// Where the mark of a stream is, if it has one.
pub(crate) fn mark_path(root: &StoreRoot, entry: &StreamEntry) -> PathBuf {
    root.own_dir().join(&entry.account).join("streams").join(&entry.name).join("mark")
}

/// Refuses a change of a replica's files that its mark would no longer describe.
pub(crate) fn refuse_if_replica(root: &StoreRoot, entry: &StreamEntry) -> Result<()> {
    if !root.disk.exists(&mark_path(root, entry))? {
        return Ok(());
    }
    Err(InspectError::refused(format!(
        "{} is a replica in a cluster, and only its server may rewrite its files: leave it out, or give it one replica first",
        entry.name
    )))
}
