//! `/routez` and `ROUTEZ`: connections to other servers of the cluster.

use clock::Timestamp;
use go_json::time::time_or_epoch;
use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::query::{Query, SubscriptionDetail};
use crate::server_event::SubjectPermission;
use crate::subsz::SubscriptionInfo;

/// The answer.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Routez {
    pub server_id: String,
    pub server_name: String,
    /// When the answer was made.
    #[serde(with = "time_or_epoch")]
    pub now: Timestamp,
    /// What the cluster's permissions let in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub import: Option<SubjectPermission>,
    /// What the cluster's permissions let out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub export: Option<SubjectPermission>,
    pub num_routes: u64,
    #[serde(deserialize_with = "go_json::null_is_empty")]
    pub routes: Vec<RouteInfo>,
}

impl Routez {
    /// The answer of a server without a cluster.
    pub fn disabled(server_id: String, server_name: String, now: Timestamp) -> Self {
        Self { server_id, server_name, now, ..Self::default() }
    }
}

/// One route.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RouteInfo {
    #[serde(flatten)]
    pub identity: RouteIdentity,
    /// What it has done.
    #[serde(flatten)]
    pub activity: RouteActivity,
}

/// Which route it is.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RouteIdentity {
    /// Its number on this server.
    pub rid: u64,
    /// The id of the other server.
    pub remote_id: String,
    /// The name of the other server.
    pub remote_name: String,
    /// Whether this server made the connection.
    pub did_solicit: bool,
    /// Whether it stands in the configuration.
    pub is_configured: bool,
    pub ip: String,
    pub port: u16,
    #[serde(with = "time_or_epoch")]
    pub start: Timestamp,
    /// When it last sent or received something.
    #[serde(with = "time_or_epoch")]
    pub last_activity: Timestamp,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub rtt: String,
    pub uptime: String,
    /// How long nothing was sent or received.
    pub idle: String,
    /// What the other server lets in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub import: Option<SubjectPermission>,
    /// What the other server lets out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub export: Option<SubjectPermission>,
    /// Which entry of this server's list of passwords the other one has logged in with. Not in nats-server.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password_entry: Option<u32>,
}

/// What a route has done.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RouteActivity {
    /// Bytes that wait to be sent.
    #[serde(rename = "pending_size")]
    pub pending_bytes: u64,
    /// Messages from the other server.
    pub in_msgs: u64,
    /// Messages to the other server.
    pub out_msgs: u64,
    /// Bytes from the other server.
    pub in_bytes: u64,
    /// Bytes to the other server.
    pub out_bytes: u64,
    /// Subscriptions of the other server.
    pub subscriptions: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub subscriptions_list: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub subscriptions_list_detail: Vec<SubscriptionInfo>,
    /// The account that this route carries alone.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub account: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub compression: String,
}

/// The options, as the body of a `$SYS` request spells them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RoutezOptions {
    /// Whether subjects of subscriptions are listed.
    pub subscriptions: bool,
    /// Whether subscriptions are listed in full.
    pub subscriptions_detail: bool,
}

impl RoutezOptions {
    /// Reads the options of an HTTP request.
    ///
    /// # Errors
    /// [`Error::Boolean`] if `subs` cannot be read.
    pub fn from_query(query: &Query) -> Result<Self, Error> {
        let detail = query.subscription_detail()?;
        Ok(Self {
            subscriptions: detail == SubscriptionDetail::Subjects,
            subscriptions_detail: detail == SubscriptionDetail::Full,
        })
    }
}
