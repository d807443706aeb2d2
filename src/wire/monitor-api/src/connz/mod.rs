//! `/connz` and `CONNZ`: client and leafnode connections, open and closed.
//!
//! This file owns the JSON shapes; beside it stand what may be asked, what a server knows of a connection, and how
//! the one is answered from the other.

mod options;
mod record;
mod report;

pub use options::{ConnectionState, ConnzOptions, SortKey};
pub use record::{ClientDescription, ClosedRecord, ConnectionCounters, ConnectionOwner, ConnectionRecord, TlsRecord};
pub use report::{ConnzSource, connz};

use clock::Timestamp;
use go_json::time::{time_or_epoch, time_or_zero};
use go_json::{is_empty, omit_empty};
use serde::{Deserialize, Serialize};

use crate::subsz::SubscriptionInfo;

/// The answer.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Connz {
    /// The server's id; empty when the account asked for is unknown.
    pub server_id: String,
    /// When the answer was made.
    #[serde(with = "time_or_epoch")]
    pub now: Timestamp,
    pub num_connections: u64,
    /// Connections that the state and account options select; other filters do not count here.
    pub total: u64,
    pub offset: i64,
    /// How many connections a page holds.
    pub limit: i64,
    /// The connections; `null` when the account asked for is unknown.
    pub connections: Option<Vec<ConnectionInfo>>,
}

/// One connection.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConnectionInfo {
    /// Number, kind, address and times.
    #[serde(flatten)]
    pub identity: ConnectionIdentity,
    /// Round-trip time, ages and counters.
    #[serde(flatten)]
    pub activity: ConnectionActivity,
    /// What the peer said of itself, and its TLS.
    #[serde(flatten)]
    pub client: ConnectionClient,
    /// User, account and subscriptions.
    #[serde(flatten)]
    pub access: ConnectionAccess,
}

/// Which connection it is.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConnectionIdentity {
    /// Its number on this server.
    pub cid: u64,
    /// `Client`, `Leafnode`, `Gateway`, ...
    #[serde(skip_serializing_if = "String::is_empty")]
    pub kind: String,
    /// `nats`, `mqtt` or `websocket`.
    #[serde(rename = "type", skip_serializing_if = "String::is_empty")]
    pub client_type: String,
    pub ip: String,
    pub port: u16,
    #[serde(with = "time_or_epoch")]
    pub start: Timestamp,
    /// When it last sent or received something.
    #[serde(with = "time_or_epoch")]
    pub last_activity: Timestamp,
    #[serde(with = "time_or_zero", skip_serializing_if = "Option::is_none")]
    pub stop: Option<Timestamp>,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reason: String,
}

/// What the connection has done.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConnectionActivity {
    /// Round-trip time, such as `478µs`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub rtt: String,
    /// How long it exists or existed, such as `1d2h3m4s`.
    pub uptime: String,
    /// How long nothing was sent or received.
    pub idle: String,
    /// Bytes that wait to be sent.
    pub pending_bytes: u64,
    pub in_msgs: u64,
    pub out_msgs: u64,
    pub in_bytes: u64,
    pub out_bytes: u64,
    /// How often the peer was made to wait for slow receivers.
    #[serde(skip_serializing_if = "is_empty")]
    pub stalls: u64,
    /// How long it has waited for the rates of its user and account. Not in nats-server.
    #[serde(skip_serializing_if = "is_empty")]
    pub rate_wait_ms: u64,
    /// Whether it waits for one of them now. Not in nats-server.
    #[serde(skip_serializing_if = "is_empty")]
    pub rate_limited: bool,
    /// How long it has not been read, because streams or other servers were behind. Not in nats-server.
    #[serde(skip_serializing_if = "is_empty")]
    pub room_wait_ms: u64,
    /// What it waits for now, such as `stream ORDERS` or `route to n2`. Not in nats-server.
    #[serde(skip_serializing_if = "is_empty")]
    pub waits_for: String,
    pub subscriptions: u64,
}

/// What the peer said of itself, and how it is encrypted.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConnectionClient {
    /// The name it gave itself.
    pub name: String,
    /// The language of its library.
    pub lang: String,
    /// The version of its library.
    pub version: String,
    /// The TLS version, such as `1.3`.
    pub tls_version: String,
    /// The cipher suite, such as `TLS_AES_128_GCM_SHA256`.
    pub tls_cipher_suite: String,
    /// The certificates that the peer presented.
    pub tls_peer_certs: Vec<TlsPeerCertificate>,
    /// Whether TLS came before the INFO line.
    pub tls_first: bool,
}

/// What the connection may do and has subscribed to.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConnectionAccess {
    pub authorized_user: String,
    /// Which entry of a list of passwords or tokens it has logged in with, counted from 1. Not in nats-server.
    pub password_entry: Option<u32>,
    /// The account, unless it is the global one.
    pub account: String,
    pub subscriptions_list: Vec<String>,
    pub subscriptions_list_detail: Vec<SubscriptionInfo>,
    /// The user's JWT; never a bearer token.
    pub jwt: String,
    /// The key that signed it.
    pub issuer_key: String,
    /// The account's readable name.
    pub name_tag: String,
    /// Tags of the user.
    pub tags: Vec<String>,
    pub mqtt_client: String,
    /// The trusted proxy in between.
    pub proxy: Option<ProxyInfo>,
}

/// A certificate of a peer.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TlsPeerCertificate {
    /// Distinguished name of the subject.
    pub subject: String,
    /// SHA-256 of the public key (SubjectPublicKeyInfo), in hex.
    pub spki_sha256: String,
    /// SHA-256 of the certificate, in hex.
    pub cert_sha256: String,
}

/// A trusted proxy.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ProxyInfo {
    /// Its public key.
    pub key: String,
}
