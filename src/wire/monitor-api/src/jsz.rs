//! `/jsz` and `JSZ`: JetStream of a server, its accounts, streams and consumers; also the `jetstream` block of
//! `/varz` and `statsz`.
//!
//! Configurations and states of streams and consumers belong to JetStream; here they are passed on as they are.

use std::time::Duration;

use clock::Timestamp;
use go_json::time::{time_or_epoch, time_or_zero};
use go_json::{OrderedJson, duration, is_empty, omit_empty};
use jetstream_api::PeerInfo;
use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::latency::{Replication, ServerLatency};
use crate::page;
use crate::query::Query;

/// The answer.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Jsz {
    #[serde(flatten)]
    pub stats: JetStreamStats,
    #[always]
    pub server_id: String,
    /// When the answer was made.
    #[serde(with = "time_or_epoch")]
    #[always]
    pub now: Timestamp,
    pub disabled: bool,
    #[always]
    pub config: JetStreamConfig,
    pub limits: Option<JetStreamLimits>,
    /// Streams and consumers.
    #[serde(flatten)]
    pub assets: JetStreamAssets,
    pub meta_cluster: Option<MetaClusterInfo>,
    pub account_details: Vec<AccountDetail>,
    /// Accounts with JetStream.
    #[always]
    pub total: u64,
    /// The part of `storage` that deleted streams take until it is needed. Not in nats-server's responses.
    #[serde(rename = "deleted_storage")]
    pub deleted_bytes: Option<u64>,
    /// Account and name of the last streams that were deleted within an hour, and can be undeleted. Not in nats-server's responses.
    pub recently_deleted: Vec<(String, String)>,
    /// Streams on this server's disk that the meta group does not know. Not in nats-server's responses.
    pub orphans: Vec<Orphan>,
    /// All streams of the meta group, if they were requested. Not in nats-server's responses.
    pub assignments: Option<Vec<StreamAssignment>>,
    /// The disk of the store directory, if it was requested. Not in nats-server's responses.
    pub disk: Option<StoreDisk>,
    /// The durations of syncs and commits, if they were requested. Not in nats-server's responses.
    pub latency: Option<ServerLatency>,
}

/// The file system of a store directory.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StoreDisk {
    pub total_bytes: u64,
    /// What the server may still write to it.
    pub free_bytes: u64,
    /// 0 if the file system has no limit of files.
    pub total_inodes: u64,
    pub free_inodes: u64,
    /// The size of the Raft log; 0 without a cluster.
    pub raft_log_bytes: u64,
    /// The duration of the last sync of the Raft log.
    #[serde(with = "duration")]
    pub raft_log_sync: Duration,
}

/// A stream on a server's disk that the meta group does not know. It is offline and is never deleted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Orphan {
    pub account: String,
    pub name: String,
    /// Why it does not run.
    pub reason: String,
}

/// Where the meta group has placed a stream.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StreamAssignment {
    pub account: String,
    pub name: String,
    pub raft_group: String,
    /// The configured number of replicas.
    pub replicas: u64,
    /// The names of the servers that should have a replica.
    pub servers: Vec<String>,
}

/// How many streams and consumers a server has.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct JetStreamAssets {
    pub streams: u64,
    /// Streams that this server leads; counted when groups are asked for.
    #[serde(skip_serializing_if = "is_empty")]
    pub streams_leader: u64,
    pub consumers: u64,
    /// Consumers that this server leads; counted when groups are asked for.
    #[serde(skip_serializing_if = "is_empty")]
    pub consumers_leader: u64,
    pub messages: u64,
    pub bytes: u64,
}

/// What JetStream uses.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct JetStreamStats {
    #[serde(rename = "memory")]
    pub memory_bytes: u64,
    #[serde(rename = "storage")]
    pub storage_bytes: u64,
    /// Bytes of memory that streams have reserved; all ones when there is no limit.
    #[serde(rename = "reserved_memory")]
    pub reserved_memory_bytes: u64,
    /// Bytes of storage that streams have reserved; all ones when there is no limit.
    #[serde(rename = "reserved_storage")]
    pub reserved_storage_bytes: u64,
    /// Accounts with JetStream.
    pub accounts: u64,
    /// Replicated streams and consumers.
    pub ha_assets: u64,
    pub api: JetStreamApiStats,
}

/// Requests to JetStream.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct JetStreamApiStats {
    pub level: u64,
    pub total: u64,
    pub errors: u64,
    /// Those under way.
    #[serde(skip_serializing_if = "is_empty")]
    pub inflight: u64,
}

/// The configuration of JetStream.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct JetStreamConfig {
    /// The most bytes in memory streams; negative: no limit.
    #[serde(rename = "max_memory")]
    #[always]
    pub memory_bytes_max: i64,
    /// The most bytes in file streams; negative: no limit.
    #[serde(rename = "max_storage")]
    #[always]
    pub storage_bytes_max: i64,
    pub store_dir: String,
    /// How often files are synced.
    #[serde(with = "duration")]
    pub sync_interval: Duration,
    /// Whether messages are synced before they are acknowledged.
    pub sync_always: bool,
    pub domain: String,
    /// Whether raft traffic may be compressed.
    pub compress_ok: bool,
    /// The tag that replicas must differ in.
    pub unique_tag: String,
    /// Whether unknown members of requests are refused.
    pub strict: bool,
}

/// The limits that the configuration sets for JetStream; zero is not told.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct JetStreamLimits {
    /// Messages in one pull.
    pub max_request_batch: i64,
    /// Messages delivered and not yet acknowledged.
    pub max_ack_pending: i64,
    /// Replicated streams and consumers.
    pub max_ha_assets: i64,
    /// How long duplicates are recognised.
    #[serde(with = "duration")]
    pub max_duplicate_window: Duration,
    /// Open batches of one stream.
    pub max_batch_inflight_per_stream: i64,
    /// Open batches of the server.
    pub max_batch_inflight_total: i64,
    /// Messages of one batch.
    pub max_batch_size: i64,
    /// How long a batch may stay open.
    #[serde(with = "duration")]
    pub max_batch_timeout: Duration,
    /// Consumers of a stream that sets no limit.
    pub default_max_consumers: i64,
}

/// The meta group.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct MetaClusterInfo {
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub leader: String,
    /// The leader's short id.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub peer: String,
    /// The other members.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub replicas: Vec<PeerInfo>,
    /// Number of members.
    pub cluster_size: u64,
    /// Members that must agree.
    pub quorum_needed: u64,
    /// Whether the quorum is lowered for a rescue.
    #[serde(skip_serializing_if = "is_empty")]
    pub rescue: bool,
    /// Requests that wait.
    pub pending: u64,
    /// Those of them that change something.
    pub pending_requests: u64,
    /// Those of them that only ask.
    pub pending_infos: u64,
    pub snapshot: Option<MetaSnapshotStats>,
    /// The routes that a server waits for before it begins a cluster. Not in nats-server's responses.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub waiting_for: Vec<String>,
    /// The format levels of the cluster and its servers. Not in nats-server's responses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub format_levels: Option<FormatLevels>,
}

/// The format levels in a meta group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FormatLevels {
    pub cluster: u32,
    /// The highest level that each member supports, by name. That of an offline server is the last one that it has reported.
    pub servers: std::collections::BTreeMap<String, u32>,
}

/// Snapshots of the meta group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MetaSnapshotStats {
    /// Entries since the last one.
    pub pending_entries: u64,
    #[serde(rename = "pending_size")]
    pub pending_bytes: u64,
    /// When the last one was made.
    #[serde(with = "time_or_zero")]
    pub last_time: Option<Timestamp>,
    #[serde(with = "duration", skip_serializing_if = "is_empty")]
    pub last_duration: Duration,
}

/// JetStream of one account.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AccountDetail {
    /// Its readable name.
    pub name: String,
    /// Its name or key.
    pub id: String,
    /// What it uses.
    #[serde(flatten)]
    pub stats: JetStreamStats,
    /// Its limit of streams, if it has one without tiers and the disk was requested. Not in nats-server's responses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_streams: Option<i64>,
    /// Its limits and their use as `$JS.API.INFO` has them, if it has any and the disk was requested. Not in nats-server's
    /// responses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub usage: Option<OrderedJson>,
    #[serde(rename = "stream_detail", skip_serializing_if = "Vec::is_empty")]
    pub streams: Vec<StreamDetail>,
}

/// One stream.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct StreamDetail {
    #[always]
    pub name: String,
    #[serde(with = "time_or_epoch")]
    #[always]
    pub created: Timestamp,
    /// Its group.
    pub cluster: Option<OrderedJson>,
    pub config: Option<OrderedJson>,
    #[always]
    pub state: OrderedJson,
    pub consumer_detail: Vec<OrderedJson>,
    /// Consumers that mirrors and sources use.
    pub direct_consumer_detail: Vec<OrderedJson>,
    /// Where it is a mirror of.
    pub mirror: Option<OrderedJson>,
    pub sources: Vec<OrderedJson>,
    pub stream_raft_group: String,
    pub consumer_raft_groups: Vec<RaftGroupDetail>,
    /// Why this server's replica is not current, if it is not. Not in nats-server's responses.
    pub condition: String,
    /// What the leader of a replicated stream measures, if latencies were requested. Not in nats-server's responses.
    pub replication: Option<Replication>,
}

/// The group of a consumer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RaftGroupDetail {
    pub name: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub raft_group: String,
}

/// The `jetstream` block of `/varz` and `statsz`; empty when JetStream is off.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct JetStreamVarz {
    pub config: Option<JetStreamConfig>,
    /// What it uses.
    pub stats: Option<JetStreamStats>,
    pub meta: Option<MetaClusterInfo>,
    pub limits: Option<JetStreamLimits>,
    /// Only in `/varz`.
    pub memory_budget: Option<crate::MemoryBudgetVarz>,
}

/// The options, as the body of a `$SYS` request spells them.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct JszOptions {
    /// Only this account.
    pub account: String,
    /// Whether accounts are told.
    pub accounts: bool,
    /// Whether streams are told.
    pub streams: bool,
    /// Whether consumers are told.
    pub consumer: bool,
    /// Whether consumers of mirrors and sources are told.
    pub direct_consumer: bool,
    /// Whether configurations are told.
    pub config: bool,
    /// Whether only the meta leader answers.
    pub leader_only: bool,
    /// The first account told, by name.
    pub offset: i64,
    /// How many accounts are told; zero: 1024; below: all.
    pub limit: i64,
    /// Whether groups are told.
    #[serde(rename = "raft")]
    pub raft_groups: bool,
    /// Whether only streams that this server leads are told.
    pub stream_leader_only: bool,
    /// Whether the streams of the meta group are listed. nats-server ignores this.
    pub assignments: bool,
    /// Whether the disk is described. nats-server ignores this.
    pub disk: bool,
    /// Whether latencies and the lag of replicas are reported. nats-server ignores this.
    pub latency: bool,
    /// Whether the recent past of consumers is reported. nats-server ignores this.
    pub history: bool,
    /// Set for `/metrics`, which reads no file for that past. No request can set it.
    #[serde(skip)]
    pub is_scrape: bool,
}

impl JszOptions {
    /// Reads the options of an HTTP request.
    ///
    /// # Errors
    /// The first option that cannot be read.
    pub fn from_query(query: &Query) -> Result<Self, Error> {
        Ok(Self {
            account: query.text("acc"),
            accounts: query.boolean("accounts")?,
            streams: query.boolean("streams")?,
            consumer: query.boolean("consumers")?,
            direct_consumer: query.boolean("direct-consumers")?,
            config: query.boolean("config")?,
            offset: query.integer("offset")?,
            limit: query.integer("limit")?,
            leader_only: query.boolean("leader-only")?,
            raft_groups: query.boolean("raft")?,
            stream_leader_only: query.boolean("stream-leader-only")?,
            assignments: query.boolean("assignments")?,
            disk: query.boolean("disk")?,
            latency: query.boolean("latency")?,
            history: query.boolean("history")?,
            is_scrape: false,
        })
    }

    /// The same with what each level implies: consumers imply streams, streams imply accounts unless one is named.
    #[must_use]
    pub fn normalised(mut self) -> Self {
        self.streams |= self.consumer;
        self.accounts |= self.streams && self.account.is_empty();
        self
    }

    /// The accounts to tell, of all names in any order: the one that is named, if it exists, or else a page by name.
    pub fn select_accounts<'a>(&self, names: impl IntoIterator<Item = &'a str>) -> Vec<&'a str> {
        let mut names: Vec<&str> = names.into_iter().collect();
        names.sort_unstable();
        if let Some(named) = names.iter().find(|name| **name == self.account) {
            return vec![*named];
        }
        if !self.accounts {
            return Vec::new();
        }
        if self.limit < 0 { names } else { page::cut(names, self.offset, self.limit) }
    }
}

/// Answers for a server whose JetStream is off.
///
/// # Errors
/// [`Error::NotLeader`] if only a leader should answer.
pub fn jsz_disabled(options: &JszOptions, server_id: String, now: Timestamp) -> Result<Jsz, Error> {
    if options.leader_only {
        return Err(Error::NotLeader);
    }
    Ok(Jsz { server_id, now, disabled: true, ..Jsz::default() })
}

#[cfg(test)]
mod tests {
    use super::{JszOptions, jsz_disabled};
    use crate::query::Query;
    use clock::Timestamp;

    fn options(query: &str) -> JszOptions {
        JszOptions::from_query(&Query::parse(query)).expect("readable").normalised()
    }

    #[test]
    fn levels_imply_those_above() {
        let asked = options("consumers=1");
        assert!(asked.streams && asked.accounts);
        let named = options("streams=1&acc=A");
        assert!(!named.accounts && named.account == "A");
    }

    #[test]
    fn accounts_are_paged_by_name() {
        let names = ["C", "A", "B"];
        assert_eq!(options("").select_accounts(names), [] as [&str; 0]);
        assert_eq!(options("accounts=1").select_accounts(names), ["A", "B", "C"]);
        assert_eq!(options("accounts=1&offset=1&limit=1").select_accounts(names), ["B"]);
        assert_eq!(options("accounts=1&offset=9").select_accounts(names), [] as [&str; 0]);
        assert_eq!(options("acc=B").select_accounts(names), ["B"]);
        assert_eq!(options("acc=NOPE&accounts=1&limit=-1").select_accounts(names), ["A", "B", "C"]);
    }

    #[test]
    fn leader_only_is_refused_where_nobody_leads() {
        let error = jsz_disabled(&options("leader-only=1"), String::new(), Timestamp::EPOCH).expect_err("refused");
        assert_eq!((error.to_string().as_str(), error.api_code()), ("filtered response: not leader", None));
        assert!(jsz_disabled(&options(""), String::new(), Timestamp::EPOCH).expect("answered").disabled);
    }
}
