//! Requests that only nats-rs has: beginning and upgrading a cluster, rescuing a stream, and comparing its replicas.

use go_json::{JsonProblem, decode_fields, is_empty, omit_empty};
use serde::{Deserialize, Serialize};

use crate::leftovers::{Leftovers, MessageStamps};
use crate::request::Request;
use crate::response::ResponseBody;

/// `STREAM.RESCUE.<stream>`: gives up the replicas that a stream without a quorum waits for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StreamRescueRequest {
    /// Whether only the response is wanted, and nothing changes.
    #[serde(skip_serializing_if = "is_empty")]
    pub dry_run: bool,
}

/// The response to [`StreamRescueRequest`].
#[omit_empty]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StreamRescued {
    /// The servers whose replicas are given up.
    pub missing: Vec<String>,
    /// The servers whose replicas remain.
    pub remaining: Vec<String>,
}

/// The response to `META.BEGIN`, which begins a cluster without the servers that it waits for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MetaBootstrapped {
    #[serde(skip_serializing_if = "is_empty")]
    pub success: bool,
}

/// `META.UPGRADE`: raises the format level of the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MetaUpgradeRequest {
    pub level: u32,
}

/// The response to [`MetaUpgradeRequest`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MetaUpgraded {
    /// Whether the cluster has the level now.
    #[serde(skip_serializing_if = "is_empty")]
    pub success: bool,
}

/// `STREAM.HASH.<stream>`: the replica on one server hashes the first page of a range of messages.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StreamHashRequest {
    pub server: String,
    /// The first sequence of the range.
    pub first_seq: u64,
    /// The last sequence of the range.
    pub last_seq: u64,
}

/// The response to [`StreamHashRequest`]. Replicas with the same messages end their pages at the same sequence.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StreamHashed {
    /// The last sequence that the page covers.
    pub last_seq: u64,
    /// The number of messages in the page.
    pub messages: u64,
    /// The SHA-256 of their sequences, times, subjects, headers and payloads, in hexadecimal.
    pub sha256: String,
    /// The last entry of the Raft log that the replica has applied; 0 if the stream has no log.
    pub applied: u64,
}

impl Request for StreamRescueRequest {
    const NAME: &'static str = "JSApiStreamRescueRequest";
}

impl Request for MetaUpgradeRequest {
    const NAME: &'static str = "JSApiMetaUpgradeRequest";
}

impl Request for StreamHashRequest {
    const NAME: &'static str = "JSApiStreamHashRequest";
}

macro_rules! bodies {
    ($($shape:ident = $name:literal,)*) => {
        $(impl ResponseBody for $shape {
            const TYPE: &'static str = concat!("io.nats.jetstream.api.v1.", $name);

            fn decode(text: &[u8]) -> Result<Self, JsonProblem> {
                decode_fields(text, stringify!($shape))
            }
        })*
    };
}

bodies! {
    StreamRescued = "stream_rescue_response",
    MetaBootstrapped = "meta_begin_response",
    MetaUpgraded = "meta_upgrade_response",
    Leftovers = "leftovers_response",
    MessageStamps = "orphan_messages_response",
    StreamHashed = "stream_hash_response",
}
