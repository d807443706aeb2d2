//! What a reload would do to the connections of a server. nats-server has no such report.

use serde::{Deserialize, Serialize};

/// The response to [`crate::server_subject::reload_preview_request`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReloadEffects {
    /// The number of clients and links that would be closed.
    pub num_closed: u64,
    /// The oldest of them, up to [`Self::ROWS_MAX`].
    pub closed: Vec<AffectedConnection>,
    /// The number of subscriptions that would end on connections that stay.
    pub num_ended_subscriptions: u64,
    /// Up to [`Self::ROWS_MAX`] of them.
    pub ended_subscriptions: Vec<EndedSubscription>,
    /// What the lists may lack, as sentences.
    pub gaps: Vec<String>,
}

impl ReloadEffects {
    pub const ROWS_MAX: usize = 1000;
}

/// A client or a link to another server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AffectedConnection {
    pub cid: u64,
    /// `Client`, `Router`, `Gateway` or `Leafnode`.
    pub kind: String,
    /// That of the client, or of the other server.
    pub name: String,
    pub address: String,
    pub account: String,
    pub user: String,
    pub reason: String,
}

/// A subscription that the new permissions deny.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct EndedSubscription {
    pub cid: u64,
    /// That of the client.
    pub name: String,
    pub account: String,
    pub user: String,
    pub subject: String,
    pub queue: String,
}
