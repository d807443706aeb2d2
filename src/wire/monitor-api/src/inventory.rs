//! What a server has that runs out, expires, or should be the same on other servers. nats-server reports none of this.

use std::collections::{BTreeMap, BTreeSet};

use clock::Timestamp;
use go_json::time::time_or_epoch;
use serde::{Deserialize, Serialize};

/// The part of `EXPVARZ` that `doctor` requests.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Inventory {
    /// The limits of accounts on connections and subscriptions, of which at least half is used.
    pub limits: Vec<LimitUse>,
    /// For each account, the JWT of a connected user that expires first; and those of the leafnode remotes.
    pub user_jwts: Vec<UserJwt>,
    /// What each configured user and account may do, by a name such as `user alice`. Nothing in it depends on a password
    /// or token.
    pub access: BTreeMap<String, String>,
    /// By the ID of the account: subscriptions with deliveries, of clients that have responded to requests.
    pub served_subjects: BTreeMap<String, BTreeSet<String>>,
    /// By the ID of the account: how many of them are left out, because it has too many.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub served_subjects_omitted: BTreeMap<String, usize>,
}

/// The use of one limit of an account.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LimitUse {
    /// The ID of the account.
    pub account: String,
    pub account_name: String,
    /// The key of the limit in a configuration, such as `max_connections`.
    pub setting: String,
    pub used: u64,
    pub limit: u64,
}

/// The JWT of a user that expires.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UserJwt {
    /// The name in the JWT, or else the key.
    pub user: String,
    /// The readable name of the account; empty for a remote.
    pub account: String,
    /// The credentials file of a remote.
    pub file: String,
    #[serde(with = "time_or_epoch")]
    pub expires: Timestamp,
}

/// A certificate that a server presents or trusts.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct CertificateEnd {
    #[serde(with = "time_or_epoch")]
    pub not_after: Timestamp,
    /// The start of 1970 if the server does not report it.
    #[serde(with = "time_or_epoch")]
    pub not_before: Timestamp,
    pub subject: String,
    pub is_authority: bool,
    /// The file from which it was loaded.
    pub file: String,
}
