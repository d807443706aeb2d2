//! What streams and consumers report about themselves.

use std::collections::BTreeMap;

use clock::Timestamp;
use go_json::time::{known_time, optional_time, time_or_zero};
use go_json::{Nanos, is_empty, omit_empty};
use serde::{Deserialize, Serialize};

use crate::api_error::ApiError;
use crate::consumer_config::ConsumerConfig;
use crate::stream_config::{ExternalStream, Placement, RetentionPolicy, StreamConfig, SubjectTransformConfig};

/// The state of a stream.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StreamState {
    pub messages: u64,
    /// Their bytes, as records.
    pub bytes: u64,
    /// The first sequence, or last + 1.
    pub first_seq: u64,
    /// When the first message was stored; `None` if there is none.
    #[serde(with = "time_or_zero")]
    pub first_ts: Option<Timestamp>,
    /// The last sequence that was used.
    pub last_seq: u64,
    /// When the last message was stored; `None` if there never was one.
    #[serde(with = "time_or_zero")]
    pub last_ts: Option<Timestamp>,
    #[serde(skip_serializing_if = "is_empty")]
    pub num_subjects: u64,
    /// Messages by subject, if asked for.
    #[serde(skip_serializing_if = "is_empty")]
    pub subjects: BTreeMap<String, u64>,
    /// Sequences between first and last without a message.
    #[serde(skip_serializing_if = "is_empty")]
    pub num_deleted: u64,
    /// These sequences, if asked for.
    #[serde(skip_serializing_if = "is_empty")]
    pub deleted: Vec<u64>,
    /// What damage took.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lost: Option<LostStreamData>,
    pub consumer_count: u64,
}

/// Messages that damage took.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LostStreamData {
    /// Their first [`Self::LISTED_MAX`] sequences; `null` if there are none.
    #[serde(serialize_with = "null_if_empty")]
    pub msgs: Vec<u64>,
    /// The number of the others. Not in nats-server.
    #[serde(skip_serializing_if = "is_empty")]
    pub omitted: u64,
    pub bytes: u64,
    /// What else the disk has caused, each as the end of a sentence that begins with the stream. Not in nats-server.
    #[serde(skip_serializing_if = "is_empty")]
    pub faults: Vec<String>,
}

impl LostStreamData {
    /// Each info of the stream has the list, and must stay far below the default `max_payload`.
    pub const LISTED_MAX: usize = 10_000;

    /// Returns the number of lost messages.
    pub fn count(&self) -> u64 {
        self.omitted.saturating_add(self.msgs.len() as u64)
    }
}

/// Writes an empty list as Go writes one that was never filled.
pub(crate) fn null_if_empty<T: Serialize, S: serde::Serializer>(list: &Vec<T>, to: S) -> Result<S::Ok, S::Error> {
    if list.is_empty() { to.serialize_none() } else { list.serialize(to) }
}

/// A stream with its configuration and state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StreamInfo {
    /// Its configuration, with the dynamic metadata.
    pub config: StreamConfig,
    #[serde(with = "time_or_zero")]
    pub created: Option<Timestamp>,
    pub state: StreamState,
    #[serde(skip_serializing_if = "is_empty")]
    pub domain: String,
    /// The servers that hold it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<ClusterInfo>,
    /// Its only upstream.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mirror: Option<StreamSourceInfo>,
    /// Its upstreams.
    #[serde(skip_serializing_if = "is_empty")]
    pub sources: Vec<StreamSourceInfo>,
    /// Streams that hold the same, the nearest first.
    #[serde(skip_serializing_if = "is_empty")]
    pub alternates: Vec<StreamAlternate>,
    /// When this was said.
    #[serde(with = "time_or_zero")]
    pub ts: Option<Timestamp>,
}

/// A stream that holds the same as another.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StreamAlternate {
    pub name: String,
    #[serde(skip_serializing_if = "is_empty")]
    pub domain: String,
    pub cluster: String,
}

/// How a stream gets along with one of its upstreams.
#[omit_empty]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StreamSourceInfo {
    /// The upstream.
    #[always]
    pub name: String,
    /// How it is reached.
    pub external: Option<ExternalStream>,
    /// How many messages are still to come.
    #[always]
    pub lag: u64,
    /// The last sequence of the upstream that was looked at; sources only.
    pub seq: u64,
    /// How long ago something was heard; -1 ns is never.
    #[always]
    pub active: Nanos,
    /// What stands in the way.
    pub error: Option<ApiError>,
    pub filter_subject: String,
    /// What becomes of their subjects.
    pub subject_transforms: Vec<SubjectTransformConfig>,
}

/// The servers that hold a stream or consumer.
#[omit_empty]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClusterInfo {
    pub name: String,
    /// The name of the group that replicates it.
    pub raft_group: String,
    pub leader: String,
    #[serde(with = "optional_time")]
    pub leader_since: Option<Timestamp>,
    /// Whether replication runs in the system account.
    pub system_account: bool,
    /// The account in which it runs.
    pub traffic_account: String,
    /// The other servers.
    pub replicas: Vec<PeerInfo>,
    /// What the group is on its way to.
    pub desired: Option<DesiredClusterInfo>,
}

/// A server that holds a copy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerInfo {
    pub name: String,
    /// Whether it was seen lately and has everything.
    pub current: bool,
    /// Whether it was not seen lately.
    #[serde(skip_serializing_if = "is_empty")]
    pub offline: bool,
    /// How long ago it was heard.
    pub active: Nanos,
    /// How many operations it is behind.
    #[serde(skip_serializing_if = "is_empty")]
    pub lag: u64,
    /// Its id.
    pub peer: String,
    /// Whether it is not part of the group yet.
    #[serde(skip_serializing_if = "is_empty")]
    pub pending: bool,
}

/// What a group is on its way to.
#[omit_empty]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DesiredClusterInfo {
    pub name: String,
    /// The servers.
    pub replicas: Vec<PeerInfo>,
    pub origin: Option<DesiredClusterInfoOrigin>,
    pub status: Option<DesiredClusterInfoStatus>,
}

/// Where a group comes from that is on its way to something else.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DesiredClusterInfoOrigin {
    /// How many copies there were.
    pub replicas: i64,
    /// Where they lay.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub placement: Option<Placement>,
    /// The retention that holds until it is changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retention: Option<RetentionPolicy>,
}

/// How far a change of a group is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DesiredClusterInfoStatus {
    pub description: String,
    /// What has to happen next: `meta`, `membership`, `snapshot`, `catchup`, `quorum`, `blocked` or `unavailable`.
    pub r#type: String,
    #[serde(skip_serializing_if = "is_empty")]
    pub err: String,
}

/// How far a consumer is, in both ways of counting.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SequenceInfo {
    /// In deliveries.
    pub consumer_seq: u64,
    /// In messages of the stream.
    pub stream_seq: u64,
    /// When that was.
    #[serde(with = "optional_time", skip_serializing_if = "Option::is_none")]
    pub last_active: Option<Timestamp>,
}

/// A consumer with its configuration and state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConsumerInfo {
    pub stream_name: String,
    pub name: String,
    #[serde(with = "time_or_zero")]
    pub created: Option<Timestamp>,
    /// Its configuration, with the dynamic metadata.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub config: Option<ConsumerConfig>,
    /// What was sent last.
    pub delivered: SequenceInfo,
    /// Up to where everything is acknowledged.
    pub ack_floor: SequenceInfo,
    /// Deliveries without acknowledgement.
    pub num_ack_pending: u64,
    /// Messages that were sent more than once.
    pub num_redelivered: u64,
    pub num_waiting: u64,
    /// Messages that were not sent yet.
    pub num_pending: u64,
    /// The servers that hold it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<ClusterInfo>,
    /// Whether somebody listens on the deliver subject.
    #[serde(skip_serializing_if = "is_empty")]
    pub push_bound: bool,
    #[serde(skip_serializing_if = "is_empty")]
    pub paused: bool,
    /// For how long still.
    #[serde(skip_serializing_if = "is_empty")]
    pub pause_remaining: Nanos,
    /// When this was said.
    #[serde(with = "time_or_zero")]
    pub ts: Option<Timestamp>,
    #[serde(skip_serializing_if = "is_empty")]
    pub priority_groups: Vec<PriorityGroupState>,
    /// The state of its switches, if any is in force.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nats_rs: Option<Box<crate::switches::SwitchesInfo>>,
    /// Its recent past, if that was requested.
    #[serde(rename = "nats_rs_history", skip_serializing_if = "Option::is_none")]
    pub history: Option<Box<crate::history::ConsumerHistory>>,
}

/// The state of a priority group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PriorityGroupState {
    pub group: String,
    /// The id of the client that is served.
    #[serde(skip_serializing_if = "is_empty")]
    pub pinned_client_id: String,
    /// Since when.
    #[serde(with = "time_or_zero")]
    pub pinned_ts: Option<Timestamp>,
}

/// A message as the API shows it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StoredMessage {
    pub subject: String,
    pub seq: u64,
    #[serde(rename = "hdrs", with = "go_json::base64", skip_serializing_if = "is_empty")]
    pub headers: Vec<u8>,
    #[serde(with = "go_json::base64", skip_serializing_if = "is_empty")]
    pub data: Vec<u8>,
    #[serde(with = "known_time")]
    pub time: Timestamp,
}
