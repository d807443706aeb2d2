//! Streams that are replicas in a cluster of nats-rs. Their snapshots describe their blocks.

use std::path::PathBuf;
use std::sync::Arc;

use serde_json::Value;
use store::{Label, StoreDirectory};

use crate::asset::Sum;
use crate::key_ring::KeyRing;
use crate::layout::{StoreRoot, StreamEntry};
use crate::stream::StreamReader;
use crate::{InspectError, Result, store_error};

/// Where the snapshot of a stream is, if it has one.
pub(crate) fn snapshot_path(root: &StoreRoot, entry: &StreamEntry) -> PathBuf {
    root.own_stream_dir(&entry.account, &entry.name).join("mark")
}

/// Whether a stream has a snapshot.
pub(crate) fn is_replica(root: &StoreRoot, entry: &StreamEntry) -> Result<bool> {
    Ok(root.disk.exists(&snapshot_path(root, entry))?)
}

/// Whether a server takes the state of a stream from a snapshot and the Raft log. A replica that is younger than its first
/// snapshot has only its configuration to show that.
pub fn is_replicated(root: &StoreRoot, entry: &StreamEntry, keys: &KeyRing) -> Result<bool> {
    if is_replica(root, entry)? {
        return Ok(true);
    }
    let has_replicas = |config: &Value| config["num_replicas"].as_u64() > Some(1);
    Ok(is_in_cluster(root, entry)? && StreamReader::open(root, entry, keys)?.meta().json().is_some_and(has_replicas))
}

/// Whether a stream follows the metadata of a cluster of nats-rs: it is neither an orphan, nor waits to be adopted.
fn is_in_cluster(root: &StoreRoot, entry: &StreamEntry) -> Result<bool> {
    let has = |label: Label| root.disk.exists(&label.path(&root.paths(), &entry.account, &entry.name));
    Ok(directory(root).is_clustered()? && !has(Label::Orphan)? && !has(Label::Adopt)?)
}

/// Refuses a configuration for a stream, or for one of its consumers, that the server would replace by the cluster's.
///
/// # Errors
/// It would, or the disk fails.
pub fn refuse_new_config(root: &StoreRoot, entry: &StreamEntry, is_consumer: bool, keys: &KeyRing) -> Result<()> {
    let reader = StreamReader::open(root, entry, keys)?;
    // A stream whose metadata is damaged may stay offline without a new one.
    let is_intact = reader.meta().json().is_some() && reader.meta().sum == Sum::Fits;
    let is_replaced =
        if is_consumer { is_replicated(root, entry, keys)? } else { is_intact && is_in_cluster(root, entry)? };
    if !is_replaced {
        return Ok(());
    }
    let command = if is_consumer { "consumer edit" } else { "stream edit" };
    Err(InspectError::refused(format!(
        "{} belongs to a cluster, whose configuration would replace this one: use '{command}' while the cluster runs",
        entry.name
    )))
}

/// Refuses a change of a replica's files that its snapshot would no longer describe, or that its log would undo.
pub(crate) fn refuse_if_replica(root: &StoreRoot, entry: &StreamEntry, keys: &KeyRing) -> Result<()> {
    if !is_replicated(root, entry, keys)? {
        return Ok(());
    }
    Err(InspectError::refused(format!(
        "{} is a replica in a cluster, and only its server may rewrite its files: leave it out, or give it one replica first",
        entry.name
    )))
}

/// Returns the store as a server sees it, without keys.
pub(crate) fn directory(root: &StoreRoot) -> StoreDirectory {
    StoreDirectory::of(Arc::clone(&root.disk), root.paths(), None)
}

/// Refuses to prepare a store for nats-server that belongs to a cluster of nats-rs, or was converted for one.
///
/// # Errors
/// It does, or the disk fails.
pub fn refuse_cluster_for_go(root: &StoreRoot) -> Result<()> {
    let mut is_clustered = directory(root).is_clustered()? || !guards(root)?.is_empty();
    for entry in root.accounts()?.iter().flat_map(|account| &account.streams) {
        let is_offered = root.disk.exists(&Label::Adopt.path(&root.paths(), &entry.account, &entry.name))?;
        is_clustered |= is_offered || is_replica(root, entry)?;
    }
    if !is_clustered {
        return Ok(());
    }
    Err(InspectError::refused(
        "the store belongs to a cluster of nats-rs, and a cluster of nats-servers would delete all its streams: prepare all its stores with --cluster, or convert the store for a single server with 'store adopt' first",
    ))
}

/// Returns the files that keep a clustered nats-server from starting on the store.
pub(crate) fn guards(root: &StoreRoot) -> Result<Vec<PathBuf>> {
    directory(root).guards().map_err(store_error(root.relative(&root.jetstream)))
}

/// Refuses to change the key of a whole store whose Raft log and table of streams would keep the old one.
///
/// # Errors
/// The store is that of a server in a cluster of nats-rs.
pub fn refuse_if_clustered(root: &StoreRoot) -> Result<()> {
    if !directory(root).is_clustered()? {
        return Ok(());
    }
    Err(InspectError::refused(
        "the store belongs to a cluster, and its Raft log and metadata would still need the old key: to change the key, start the server once with key and prev_key; to remove it, replace the server by one with an empty store_dir",
    ))
}
