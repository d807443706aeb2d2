//! Makes the files of a nats-rs replica complete without its snapshot and its Raft log, and names what they still lack.
//!
//! A replica writes its consumers to their directories only at a clean stop. After a kill, those are outdated or missing, and
//! the last messages may be only in the log.
//!
//! The files have no place for order by key or dead letters. Such a consumer continues after its ack floor, and a dead letter
//! that waited is unacknowledged again. So messages may be delivered twice, and none is lost.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use store_format::consumer::ConsumerState;

use super::adopt::replicas;
use super::plan::{Action, AssetRef, Plan};
use crate::Result;
use crate::consumer::{ConsumerReader, StateFile};
use crate::layout::{StoreRoot, StreamEntry};
use crate::stream::StreamReader;

/// What the snapshots and Raft logs of a store say. The caller reads them, since their formats belong to the server.
#[derive(Clone, Debug, Default)]
pub struct ClusterState {
    /// The replicas that have a directory, by account and name; `Err` has the reason why one cannot be read.
    pub replicas: BTreeMap<(String, String), std::result::Result<ReplicaState, String>>,
    /// The streams of the cluster that have no directory here, each as `NAME of ACCOUNT`; `None` if its metadata cannot be read.
    pub absent: Option<Vec<String>>,
}

/// A replica after the last entry of its log.
#[derive(Clone, Debug, Default)]
pub struct ReplicaState {
    /// Its consumers by name: the content of `meta.inf`, and the state if there is one.
    pub consumers: BTreeMap<String, (Value, Option<ConsumerState>)>,
    /// The messages and tombstones that its blocks may lack, as records with any checksums.
    pub records: Vec<u8>,
    /// Whether the log has a purge after the snapshot.
    pub has_purge: bool,
    /// Whether the log was found, and could be read to its end.
    pub has_log: bool,
}

impl ClusterState {
    /// Whether a stream is a replica.
    pub(super) fn has(&self, entry: &StreamEntry) -> bool {
        self.replicas.contains_key(&(entry.account.clone(), entry.name.clone()))
    }

    /// Adds the steps that write what a replica's snapshot and log have to the stream of the same name in `account`. Returns what is lost.
    pub(super) fn plan_completion(
        &self,
        plan: &mut Plan,
        root: &StoreRoot,
        entry: &StreamEntry,
        reader: &StreamReader,
        account: &str,
    ) -> Result<String> {
        let replica = match self.replicas.get(&(entry.account.clone(), entry.name.clone())) {
            None => return Ok(String::new()),
            Some(Err(reason)) => {
                return Ok(format!(
                    "the consumers, acknowledgements and messages that only its snapshot and Raft log have, which cannot be read: {reason}"
                ));
            }
            Some(Ok(replica)) => replica,
        };
        // Before the consumers: a position beyond the blocks would count as proof that messages are lost.
        if !replica.records.is_empty() {
            let asset = AssetRef::stream(account, &entry.name);
            let does = format!("adds the last messages and deletions of {} from its Raft log", entry.name);
            plan.push(Action::AppendRecords { asset, records: replica.records.clone() }, does, "");
        }
        let mut in_memory = Vec::new();
        for (name, (meta, state)) in replica.consumers.iter().filter(|(_, (meta, _))| meta["direct"] != true) {
            if meta["mem_storage"] == true {
                in_memory.push(name.as_str());
                continue;
            }
            if entry.consumers.contains(name) {
                let files = ConsumerReader::open(root, entry, name, reader.keys())?;
                let expected = state.clone().map_or(StateFile::Missing, StateFile::Decoded);
                if files.meta().json() == Some(meta) && is_same_position(&files.state()?, &expected) {
                    continue;
                }
            }
            let mut config = meta.clone();
            if replicas(&config) > 1 {
                config["num_replicas"] = json!(0);
            }
            let state = state.as_ref().map(|state| {
                let mut bytes = Vec::new();
                state.encode_exact(&mut bytes);
                bytes
            });
            let asset = AssetRef::consumer(account, &entry.name, name);
            let does = format!("writes consumer {name} of {} as its snapshot and Raft log have it", entry.name);
            plan.push(Action::PutConsumer { asset, config, state }, does, "");
        }
        let deleted = entry.consumers.iter().filter(|name| !replica.consumers.contains_key(*name));
        let deleted: Vec<_> = deleted.map(String::as_str).collect();
        let losses = [
            replica.has_purge.then(|| "its latest purge, if that is only in the Raft log".to_owned()),
            (!replica.has_log).then(|| "whatever was only in its Raft log, which is missing or damaged".to_owned()),
            (!in_memory.is_empty()).then(|| format!("the memory consumers {}", in_memory.join(", "))),
            (!deleted.is_empty()).then(|| format!("the deletion of the consumers {}", deleted.join(", "))),
        ];
        Ok(losses.into_iter().flatten().collect::<Vec<_>>().join("; "))
    }
}

/// Compares two states apart from their delivery times, which `o.dat` rounds.
pub(super) fn is_same_position(one: &StateFile, other: &StateFile) -> bool {
    let (StateFile::Decoded(one), StateFile::Decoded(other)) = (one, other) else { return one == other };
    (one.delivered, one.ack_floor, &one.redelivered) == (other.delivered, other.ack_floor, &other.redelivered)
        && one.pending.keys().eq(other.pending.keys())
}
