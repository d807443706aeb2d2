//! [`KeyState`]: what a comparison needs of a key's last entry, without its value.

use std::collections::BTreeMap;

use client::{KeyValue, KeyValueEntry, KeyValueScope};
use cmd_base::error::CommandError;
use jetstream_api::key_value::Operation;
use sha2::{Digest, Sha256};

#[derive(Clone, Copy, Debug)]
pub(super) struct KeyState {
    pub(super) revision: u64,
    /// The digest of the value; `None` if the key is deleted.
    pub(super) digest: Option<[u8; 32]>,
    pub(super) has_ttl: bool,
}

impl KeyState {
    pub(super) fn of(entry: &KeyValueEntry) -> Self {
        let digest = (entry.operation == Operation::Put).then(|| Sha256::digest(&entry.value).into());
        Self { revision: entry.revision, digest, has_ttl: entry.ttl.is_some() }
    }

    pub(super) fn has_value(&self) -> bool {
        self.digest.is_some()
    }
}

/// Reads all keys of a bucket, including deleted ones.
pub(super) async fn key_states(bucket: &KeyValue) -> Result<BTreeMap<String, KeyState>, CommandError> {
    let mut entries = bucket.watch(&[], KeyValueScope::Last, false).await?;
    let mut states = BTreeMap::new();
    while let Some(entry) = entries.next_present().await? {
        let state = KeyState::of(&entry);
        states.insert(entry.key, state);
    }
    entries.close().await;
    Ok(states)
}

/// Reads the keys that have a value.
pub(super) async fn values(bucket: &KeyValue) -> Result<BTreeMap<String, KeyState>, CommandError> {
    let mut states = key_states(bucket).await?;
    states.retain(|_, state| state.has_value());
    Ok(states)
}
