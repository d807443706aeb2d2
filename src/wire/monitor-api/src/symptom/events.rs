//! What has happened on a server within the last day: the response to [`ACCOUNT_PING_EVENTS`]. nats-server has none of this.
//!
//! [`ACCOUNT_PING_EVENTS`]: crate::server_subject::ACCOUNT_PING_EVENTS

use std::time::Duration;

use clock::Timestamp;
use go_json::time::time_or_epoch;
use go_json::{Nanos, is_empty};
use serde::{Deserialize, Serialize};

/// The body of the request.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct EventsOptions {
    /// Only what has occurred within this time; zero for all. It is no point in time, because clocks differ.
    pub within: Nanos,
    /// For the system account: only the rows of the account with this ID.
    pub account: String,
    /// Only the rows about this stream and its consumers.
    pub stream: String,
    /// Only the rows with [`EventRow::is_change`].
    pub changes: bool,
    /// Also the rows of what healthy applications cause all the time, see [`super::Symptom::is_routine`].
    pub routine: bool,
    /// Adds [`EventsReport::sizes`].
    pub sizes: bool,
    /// Adds [`EventsReport::flows`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub flows: Option<crate::FlowsOptions>,
    /// Leaves out so many of the latest rows, which earlier responses had. nats-rs 0.7.0 ignores this.
    pub offset: usize,
}

/// What one server remembers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct EventsReport {
    /// It has forgotten nothing from this time on.
    #[serde(with = "time_or_epoch")]
    pub since: Timestamp,
    /// At most [`Self::ROWS_MAX`]: the latest first.
    pub rows: Vec<EventRow>,
    /// Whether the reader is the system account, which can have the rows of any account.
    pub system: bool,
    /// The number of further rows.
    pub omitted: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sizes: Vec<SizeSamples>,
    /// The servers to which it has routes, and the clusters to which it has gateways. They receive the request too.
    pub linked: Vec<String>,
    /// The other servers that it knows, which may be offline.
    pub members: Vec<String>,
    /// Version 0.7.0 never has them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub flows: Option<crate::FlowsReport>,
    /// Those of them from which JetStream has heard nothing for a second.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unheard: Vec<String>,
}

impl EventsReport {
    /// With rows of about 400 bytes, a response stays below the default `max_payload`.
    pub const ROWS_MAX: usize = 1000;
}

/// The occurrences of one reason for one client and object.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct EventRow {
    /// That of a [`super::Symptom`] or of a [`Change`].
    pub reason: String,
    /// Whether it is a [`Change`] that is not [only counted](Change::is_only_counted).
    #[serde(rename = "change")]
    pub is_change: bool,
    /// The ID of the account; empty for what concerns the server.
    pub account: String,
    #[serde(skip_serializing_if = "is_empty")]
    pub stream: String,
    #[serde(skip_serializing_if = "is_empty")]
    pub consumer: String,
    /// The subject of a message. Only the account itself receives it.
    #[serde(skip_serializing_if = "is_empty")]
    pub subject: String,
    /// The name that the client has given itself.
    #[serde(skip_serializing_if = "is_empty")]
    pub client: String,
    /// Whether it stands for all clients and objects of this reason that have no row of their own.
    #[serde(rename = "folded", skip_serializing_if = "is_empty")]
    pub is_folded: bool,
    /// The occurrences within the requested time, which is rounded up to a whole minute.
    pub count: u64,
    #[serde(with = "time_or_epoch")]
    pub first: Timestamp,
    #[serde(with = "time_or_epoch")]
    pub last: Timestamp,
    /// The difference that a change has made, or a recent example.
    #[serde(skip_serializing_if = "is_empty")]
    pub detail: String,
    /// Who has requested a change.
    #[serde(skip_serializing_if = "is_empty")]
    pub requester: String,
    /// Tells it from rows with the same texts, in all responses of one server. nats-rs 0.7.0 has 0.
    #[serde(skip_serializing_if = "is_empty")]
    pub mark: u64,
}

/// Something that a client, an operator or the cluster has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    StreamCreated,
    StreamChanged,
    StreamPurged,
    StreamDeleted,
    ConsumerCreated,
    ConsumerChanged,
    ConsumerPaused,
    ConsumerResumed,
    ConsumerReset,
    ConsumerDeleted,
    Reloaded,
    ServerJoined,
    ServerLeft,
    MetaLeaderChanged,
    LeaderChanged,
    QuorumLost,
    EphemeralCreated,
    EphemeralChanged,
    EphemeralDeleted,
    MessageDeleted,
    /// A bucket or an MQTT session has removed one subject.
    KeyPurged,
}

impl Change {
    pub const fn reason(self) -> &'static str {
        match self {
            Self::StreamCreated => "stream_created",
            Self::StreamChanged => "stream_changed",
            Self::StreamPurged => "stream_purged",
            Self::StreamDeleted => "stream_deleted",
            Self::ConsumerCreated => "consumer_created",
            Self::ConsumerChanged => "consumer_changed",
            Self::ConsumerPaused => "consumer_paused",
            Self::ConsumerResumed => "consumer_resumed",
            Self::ConsumerReset => "consumer_reset",
            Self::ConsumerDeleted => "consumer_deleted",
            Self::Reloaded => "reloaded",
            Self::ServerJoined => "server_joined",
            Self::ServerLeft => "server_left",
            Self::MetaLeaderChanged => "meta_leader_changed",
            Self::LeaderChanged => "leader_changed",
            Self::QuorumLost => "quorum_lost",
            Self::EphemeralCreated => "ephemeral_created",
            Self::EphemeralChanged => "ephemeral_changed",
            Self::EphemeralDeleted => "ephemeral_deleted",
            Self::MessageDeleted => "message_deleted",
            Self::KeyPurged => "key_purged",
        }
    }

    /// Whether thousands of them can occur at once. They are counted like symptoms, so they displace no other change.
    pub const fn is_only_counted(self) -> bool {
        use Change::{EphemeralChanged, EphemeralCreated, EphemeralDeleted, KeyPurged, MessageDeleted};
        matches!(self, EphemeralCreated | EphemeralChanged | EphemeralDeleted | MessageDeleted | KeyPurged)
            || matches!(self, Self::LeaderChanged | Self::QuorumLost)
    }
}

/// What a [`SizeSamples`] measures.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SizeKind {
    /// Of this server's replica of a stream in files.
    Bytes,
    /// Of a stream, when the last one was created.
    Consumers,
    /// Of a client.
    Subscriptions,
    #[default]
    #[serde(other)]
    Unknown,
}

/// The recent sizes of one of the largest streams or clients.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SizeSamples {
    pub kind: SizeKind,
    /// The ID of the account.
    pub account: String,
    #[serde(skip_serializing_if = "is_empty")]
    pub stream: String,
    #[serde(skip_serializing_if = "is_empty")]
    pub cid: u64,
    /// One for each [`Self::INTERVAL`], the oldest first.
    pub values: Vec<u64>,
}

impl SizeSamples {
    pub const INTERVAL: Duration = Duration::from_secs(30);
    /// They span a quarter of an hour.
    pub const VALUES_MAX: usize = 31;
}
