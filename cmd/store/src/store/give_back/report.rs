//! [`Report`]: what one stopped server has. Like the snapshots that nats-server gets, it is never encrypted.

use std::collections::BTreeMap;

use jetstream_api::time::time_text;
use jetstream_meta::{ClusterMetadata, Phase, StreamRecord};
use raft_group::{GroupId, LogPoint};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The form of a report's file.
pub(super) const SCHEMA_VERSION: u32 = 1;

/// The cluster metadata and the replicas of one server, after the last entries of their logs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Report {
    pub(super) schema_version: u32,
    /// The ID of its cluster.
    pub(super) cluster: u64,
    /// Its own ID.
    pub(super) server: u64,
    /// Where its log of the meta group ends.
    pub(super) position: Position,
    /// The names of all servers by their IDs.
    pub(super) servers: BTreeMap<u64, String>,
    /// All streams of the cluster.
    pub(super) streams: Vec<Record>,
    /// The streams that have files here, ordered by account and name.
    pub(super) replicas: Vec<Replica>,
}

/// The end of a log. Of two replicas, the greater one has the later state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Position {
    pub(super) group: u64,
    pub(super) term: u64,
    pub(super) index: u64,
}

/// A stream in the cluster metadata.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Record {
    pub(super) account: String,
    pub(super) name: String,
    pub(super) created: String,
    /// The name of the cluster, in a supercluster, that it is in.
    pub(super) cluster: String,
    pub(super) config: Value,
    /// The IDs of its servers.
    pub(super) voters: Vec<u64>,
    pub(super) is_standalone: bool,
    /// Whether it is still a backup on its way, which no client was told of.
    pub(super) is_restoring: bool,
    /// Why it cannot be given to nats-server now.
    pub(super) obstacle: Option<String>,
}

/// The files of a stream on one server.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Replica {
    pub(super) account: String,
    pub(super) name: String,
    pub(super) created: String,
    /// Whether the metadata of its own server lacks it.
    pub(super) is_orphan: bool,
    pub(super) position: Position,
    pub(super) last_seq: u64,
    pub(super) messages: u64,
    /// The hash of its sequences and consumers; `None` if no Raft log was applied to it.
    pub(super) digest: Option<String>,
    /// What it has lost.
    pub(super) damage: Option<String>,
    /// The `meta.inf` of each consumer by name, also of those in memory.
    pub(super) consumers: BTreeMap<String, Value>,
}

impl Report {
    /// Returns a report without replicas.
    pub(super) fn new(metadata: &ClusterMetadata, server: u64, position: Position) -> Self {
        Self {
            schema_version: SCHEMA_VERSION,
            cluster: metadata.cluster_id().unwrap_or_default().0,
            server,
            position,
            servers: metadata.servers().map(|it| (it.id.0, it.info.name.clone())).collect(),
            streams: metadata.streams().map(|record| Record::new(record)).collect(),
            replicas: Vec::new(),
        }
    }

    /// Finds the files of a stream, but not those of another one of its name.
    pub(super) fn replica(&self, record: &Record) -> Option<&Replica> {
        let found = self.replicas.binary_search_by(|it| (&it.account, &it.name).cmp(&(&record.account, &record.name)));
        self.replicas.get(found.ok()?).filter(|replica| replica.created == record.created)
    }
}

impl Position {
    pub(super) fn new(group: GroupId, LogPoint { term, index }: LogPoint) -> Self {
        Self { group: group.0, term, index }
    }
}

impl Record {
    fn new(record: &StreamRecord) -> Self {
        // While a stream changes between one replica and several, the positions of its replicas cannot be compared.
        let is_changing = record.origin.is_some() || record.phase == Phase::Bootstrapping { is_empty: false };
        let changing = "it is being moved, scaled or adopted; start the cluster, and wait for that or cancel it";
        let unsupported = record.unsupported.as_ref().map(|it| it.reason.clone());
        Self {
            account: record.account.to_string(),
            name: record.name().to_owned(),
            created: time_text(record.created),
            cluster: record.cluster.to_string(),
            config: serde_json::from_slice(&jetstream_api::json::encode(&*record.config)).unwrap_or_default(),
            voters: record.assignment.voters.iter().map(|server| server.0).collect(),
            is_standalone: record.is_standalone,
            is_restoring: record.phase == Phase::Restoring,
            obstacle: unsupported.or_else(|| is_changing.then(|| changing.to_owned())),
        }
    }

    /// Returns its name for people.
    pub(super) fn label(&self) -> String {
        format!("{} of {}", self.name, self.account)
    }

    pub(super) fn is_in_memory(&self) -> bool {
        self.config["storage"] == "memory"
    }
}
