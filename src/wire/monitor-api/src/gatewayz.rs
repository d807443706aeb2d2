//! `/gatewayz` and `GATEWAYZ`: connections to other clusters, and the interest that each account has there.

use std::collections::BTreeMap;

use clock::Timestamp;
use go_json::time::time_or_epoch;
use go_json::{is_empty, omit_empty};
use serde::{Deserialize, Serialize};

use crate::connz::ConnectionInfo;
use crate::error::Error;
use crate::query::{Query, SubscriptionDetail};
use crate::subsz::SubscriptionInfo;

/// The answer.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Gatewayz {
    pub server_id: String,
    /// When the answer was made.
    #[serde(with = "time_or_epoch")]
    pub now: Timestamp,
    /// This cluster's name.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// The address that gateways are accepted on.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub host: String,
    /// The port that gateways are accepted on.
    #[serde(skip_serializing_if = "is_empty")]
    pub port: u16,
    /// Connections to other clusters by their names; `null` when the one asked for is not connected.
    pub outbound_gateways: Option<BTreeMap<String, RemoteGateway>>,
    /// Connections from other clusters by their names.
    #[serde(deserialize_with = "go_json::null_is_empty")]
    pub inbound_gateways: BTreeMap<String, Vec<RemoteGateway>>,
}

impl Gatewayz {
    /// The answer of a server without gateways.
    pub fn disabled(server_id: String, now: Timestamp) -> Self {
        Self { server_id, now, outbound_gateways: Some(BTreeMap::new()), ..Self::default() }
    }
}

/// One connection to or from another cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RemoteGateway {
    /// Whether it stands in the configuration.
    pub configured: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub connection: Option<Box<ConnectionInfo>>,
    /// The accounts' interest.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub accounts: Vec<AccountGateway>,
}

/// The interest that one account has in another cluster.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AccountGateway {
    #[always]
    pub name: String,
    /// `Optimistic`, `Transitioning` or `Interest-Only`.
    #[always]
    pub interest_mode: String,
    /// Subjects that are known to have no interest.
    pub no_interest_count: u64,
    /// How many such subjects make the mode change.
    pub interest_only_threshold: u64,
    pub num_subs: u64,
    pub num_queue_subs: u64,
    pub subscriptions_list: Vec<String>,
    pub subscriptions_list_detail: Vec<SubscriptionInfo>,
}

/// The options, as the body of a `$SYS` request spells them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GatewayzOptions {
    /// Only this cluster.
    pub name: String,
    /// Whether the interest of accounts is told.
    pub accounts: bool,
    /// Only this account; implies `accounts`.
    pub account_name: String,
    /// Whether subjects of subscriptions are listed.
    pub subscriptions: bool,
    /// Whether subscriptions are listed in full.
    pub subscriptions_detail: bool,
}

impl GatewayzOptions {
    /// Reads the options of an HTTP request.
    ///
    /// # Errors
    /// [`Error::Boolean`] if `subs` or `accs` cannot be read.
    pub fn from_query(query: &Query) -> Result<Self, Error> {
        let detail = query.subscription_detail()?;
        Ok(Self {
            name: query.text("gw_name"),
            accounts: query.boolean("accs")?,
            account_name: query.text("acc_name"),
            subscriptions: detail == SubscriptionDetail::Subjects,
            subscriptions_detail: detail == SubscriptionDetail::Full,
        })
    }

    /// Whether the interest of accounts is told.
    pub fn has_accounts(&self) -> bool {
        self.accounts || !self.account_name.is_empty()
    }
}
