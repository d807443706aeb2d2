//! The team that owns a stream or consumer, as `nats-rs apply --owner` records it in the metadata.
//!
//! The owner is a label that keeps the files of teams apart. It is no permission: any update may name another owner.

use std::collections::BTreeMap;

use crate::switches::value_of;

/// The metadata key. It does not start with `nats-rs`, because earlier releases reject such keys unless they know them.
pub const OWNER_KEY: &str = "apply.owner";

/// Returns the owner. An empty value and `none` name no owner.
pub fn owner_of(metadata: &BTreeMap<String, String>) -> Option<&str> {
    value_of(metadata, OWNER_KEY).filter(|owner| !owner.is_empty())
}

/// Adds the owner in `old` to the metadata of a request that does not mention one.
///
/// Many applications declare their streams and consumers at each start, without this key. They would otherwise remove the
/// owner, and the next `apply --prune` of another team could delete the asset.
pub fn keep_owner(metadata: &mut BTreeMap<String, String>, old: &BTreeMap<String, String>) {
    if let Some(owner) = owner_of(old) {
        metadata.entry(OWNER_KEY.to_owned()).or_insert_with(|| owner.to_owned());
    }
}
