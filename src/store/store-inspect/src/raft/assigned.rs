//! The streams and consumers that the meta group of a nats-server assigns.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use serde_json::Value;

use super::{GroupReader, META_GROUP, assignments};
use crate::key_ring::KeyRing;
use crate::layout::StoreRoot;
use crate::{InspectError, Result};

/// What the meta group last said about a stream.
#[derive(Clone, Debug, Default)]
pub struct AssignedStream {
    /// The assignment, with `created`, `group` and the configuration under `stream`.
    pub assignment: Value,
    /// The assignments of its consumers by name, with the configuration under `consumer`.
    pub consumers: BTreeMap<String, Value>,
    /// Whether the log removes it afterwards. That entry may not have been committed.
    pub is_removed: bool,
}

impl AssignedStream {
    /// Returns the IDs of its servers.
    pub fn peers(&self) -> Vec<String> {
        peers(&self.assignment)
    }

    /// Whether it has no files.
    pub fn is_in_memory(&self) -> bool {
        self.assignment["stream"]["storage"] == "memory"
    }
}

/// Returns the streams that snapshot and log of the meta group assign, by account and name; `None` without that group.
///
/// # Errors
/// Its files are damaged or locked, or the disk fails.
pub fn assigned_streams(
    root: &StoreRoot,
    keys: &KeyRing,
) -> Result<Option<BTreeMap<(String, String), AssignedStream>>> {
    let Some((account, group)) = root.groups()?.into_iter().find(|(_, group)| group == META_GROUP) else {
        return Ok(None);
    };
    let reader = GroupReader::open(root, &account, &group, keys)?;
    let mut streams = BTreeMap::new();
    let mut first = 0;
    if let Some(file) = reader.snapshots()?.last() {
        let list = assignments(&reader.snapshot(file)?.state)
            .map_err(|source| InspectError::Format { file: format!("snapshots/{}", file.name), source })?;
        first = file.index.saturating_add(1);
        for assignment in &list {
            apply(&mut streams, "assign-stream", assignment);
            for consumer in assignment["Consumers"].as_array().into_iter().flatten() {
                // Snapshots may leave out what the stream's assignment says.
                let mut consumer = consumer.as_object().cloned().unwrap_or_default();
                consumer.insert("client".to_owned(), assignment["client"].clone());
                consumer.insert("stream".to_owned(), assignment["stream"]["name"].clone());
                apply(&mut streams, "assign-consumer", &consumer.into());
            }
        }
    }
    reader.entries::<InspectError>((first, u64::MAX), |_, entry| {
        for shown in entry.into_iter().flat_map(|entry| entry.entries).map(|carried| carried.to_json()) {
            apply(&mut streams, shown["operation"].as_str().unwrap_or_default(), &shown["content"]);
        }
        Ok(ControlFlow::Continue(()))
    })?;
    Ok(Some(streams))
}

fn apply(streams: &mut BTreeMap<(String, String), AssignedStream>, operation: &str, content: &Value) -> Option<()> {
    let account = ["svc", "acc"].iter().find_map(|name| content["client"][name].as_str())?;
    let stream = content["stream"].as_str().or(content["stream"]["name"].as_str())?;
    let name = (account.to_owned(), stream.to_owned());
    let consumer = content["name"].as_str();
    match operation {
        "assign-stream" | "update-stream" => {
            let known = streams.entry(name).or_default();
            if known.is_removed {
                *known = AssignedStream::default();
            }
            known.assignment = content.clone();
        }
        "remove-stream" => streams.get_mut(&name)?.is_removed = true,
        "assign-consumer" | "assign-consumer-compressed" => {
            streams.get_mut(&name)?.consumers.insert(consumer?.to_owned(), content.clone());
        }
        "remove-consumer" => _ = streams.get_mut(&name)?.consumers.remove(consumer?),
        _ => {}
    }
    Some(())
}

pub(crate) fn peers(assignment: &Value) -> Vec<String> {
    let peers = assignment["group"]["peers"].as_array().into_iter().flatten();
    peers.filter_map(Value::as_str).map(str::to_owned).collect()
}
