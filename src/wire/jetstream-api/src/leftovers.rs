//! Requests about the files of streams that do not run: deleted streams and orphans. Only nats-rs has them.

use clock::Timestamp;
use go_json::is_empty;
use go_json::time::time_or_zero;
use serde::{Deserialize, Serialize};

use crate::StreamConfig;
use crate::request::Request;

/// Why the files of a stream are not used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", from = "String")]
pub enum LeftoverKind {
    /// They are in their usual place, and the cluster does not assign them.
    #[default]
    Orphan,
    /// The server has moved them out of their place.
    SetAside,
    /// The stream was deleted, and `keep_deleted` keeps them.
    Deleted,
}

/// A kind of a later version counts as an orphan.
impl From<String> for LeftoverKind {
    fn from(name: String) -> Self {
        match name.as_str() {
            "set-aside" => Self::SetAside,
            "deleted" => Self::Deleted,
            _ => Self::Orphan,
        }
    }
}

/// The files of a stream that one server has and does not use.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Leftover {
    pub server: String,
    pub account: String,
    pub stream: String,
    /// Why they are not used.
    pub kind: LeftoverKind,
    /// Their directory, relative to the store. It identifies them in requests.
    pub dir: String,
    /// When the stream was created. It is the same for all its replicas.
    #[serde(with = "time_or_zero")]
    pub created: Option<Timestamp>,
    /// The size of the files.
    pub disk_bytes: u64,
    pub consumers: u64,
    /// The messages; missing if they cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<LeftoverState>,
    /// When the server deleted the stream.
    #[serde(with = "time_or_zero", skip_serializing_if = "Option::is_none")]
    pub deleted: Option<Timestamp>,
    /// When the server removes the files of a deleted stream, unless it needs the space earlier.
    #[serde(with = "time_or_zero", skip_serializing_if = "Option::is_none")]
    pub expires: Option<Timestamp>,
    /// The last Raft entry of a deleted stream, or 0 with one replica. Missing if it did not run at its deletion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub applied: Option<u64>,
    /// Group, term and index of the last entry in the Raft log of a deleted replica, if the files have that whole log.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log_end: Option<[u64; 3]>,
    /// Whether a deleted stream may have acknowledged changes that these files lack. It is known only with the configuration.
    #[serde(rename = "outdated", skip_serializing_if = "is_empty")]
    pub is_outdated: bool,
    /// The configuration of a deleted stream, if the request has named it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub config: Option<StreamConfig>,
}

/// The messages of a [`Leftover`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LeftoverState {
    pub messages: u64,
    pub bytes: u64,
    pub last_seq: u64,
}

/// `STREAM.DELETED`: lists the deleted streams of the account that can be brought back.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DeletedStreamsRequest {
    /// Only those of this name.
    pub stream: String,
}

/// The response to `STREAM.DELETED`, `SERVER.ORPHAN.LIST` and `SERVER.ORPHAN.REMOVE`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Leftovers {
    /// Of each deleted stream the latest replica, or a page of one server's orphans.
    pub streams: Vec<Leftover>,
    /// The servers that have not responded, and may have more.
    #[serde(skip_serializing_if = "is_empty")]
    pub missing: Vec<String>,
}

/// `STREAM.UNDELETE.<stream>`: brings a deleted stream back. The fields are those of its [`Leftover`], and the response is that
/// of a creation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct UndeleteRequest {
    /// The server that has the files.
    pub server: String,
    pub dir: String,
    /// The bytes of the messages, which guide the placement of the other replicas.
    pub bytes: u64,
    /// The configuration, unchanged.
    pub config: StreamConfig,
}

/// `SERVER.ORPHAN.*` of the system account.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OrphanRequest {
    /// The server that responds.
    pub server: String,
    /// The directory of a [`Leftover`]; a list continues after it. Without one, `MESSAGES` describes the stream that runs.
    pub dir: String,
    /// Whether a list includes deleted streams.
    pub all: bool,
    /// Whether a list or a removal is about the copies of damaged files instead. They count as set aside.
    #[serde(skip_serializing_if = "is_empty")]
    pub damaged: bool,
    /// The account of the stream that runs.
    pub account: String,
    pub stream: String,
    /// The sequence from which `MESSAGES` continues; 0 at first.
    pub first_seq: u64,
}

/// What identifies a message without showing its contents.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MessageStamp {
    pub seq: u64,
    /// When it was stored, in nanoseconds.
    pub time: i64,
    /// The bytes of its subject, headers and payload.
    pub bytes: u64,
}

/// The response to `SERVER.ORPHAN.MESSAGES`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MessageStamps {
    /// The next messages in order; none at the end.
    pub messages: Vec<MessageStamp>,
}

impl Request for DeletedStreamsRequest {
    const NAME: &'static str = "JSApiDeletedStreamsRequest";
}

impl Request for UndeleteRequest {
    const NAME: &'static str = "JSApiStreamUndeleteRequest";
}

impl Request for OrphanRequest {
    const NAME: &'static str = "JSApiOrphanRequest";
}
