//! The blocks of `/varz` that describe the other ports: cluster, gateway, leafnodes, MQTT, WebSocket, proxies.
//!
//! Timeouts are seconds, deadlines spans; zero and empty values are left out, so a block that is not configured is `{}`.

use std::time::Duration;

use clock::Timestamp;
use go_json::time::time_or_zero;
use go_json::{duration, is_empty, omit_empty};
use serde::{Deserialize, Serialize};

/// A port for servers of other clusters or for leafnodes.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerPortVarz {
    /// The address that they are accepted on.
    pub host: String,
    /// The port that they are accepted on.
    pub port: i32,
    /// Seconds that they have to authenticate.
    #[serde(rename = "auth_timeout")]
    pub auth_timeout_seconds: f64,
    /// Seconds that a TLS handshake may take.
    #[serde(rename = "tls_timeout")]
    pub tls_timeout_seconds: f64,
    pub tls_required: bool,
    /// Whether certificates of peers are verified.
    pub tls_verify: bool,
}

/// Connections with other servers.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerLinkVarz {
    /// How long a write may take.
    #[serde(with = "duration")]
    pub write_deadline: Duration,
    /// What happens when it takes longer.
    pub write_timeout: String,
    #[serde(with = "time_or_zero")]
    pub tls_cert_not_after: Option<Timestamp>,
}

/// The cluster port.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClusterVarz {
    pub name: String,
    /// The address that routes are accepted on.
    #[serde(rename = "addr")]
    pub host: String,
    /// The port that routes are accepted on.
    #[serde(rename = "cluster_port")]
    pub port: i32,
    /// Seconds that a route has to authenticate.
    #[serde(rename = "auth_timeout")]
    pub auth_timeout_seconds: f64,
    pub urls: Vec<String>,
    /// Seconds that a TLS handshake may take.
    #[serde(rename = "tls_timeout")]
    pub tls_timeout_seconds: f64,
    pub tls_required: bool,
    /// Whether certificates of peers are verified.
    pub tls_verify: bool,
    /// Connections per route.
    pub pool_size: i64,
    /// Writes to them and the certificate that they see.
    #[serde(flatten)]
    pub link: PeerLinkVarz,
}

/// The gateway port.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct GatewayVarz {
    pub name: String,
    /// How gateways are accepted.
    #[serde(flatten)]
    pub port: PeerPortVarz,
    /// The address that is told to other clusters.
    pub advertise: String,
    /// Attempts to reach a cluster that is not configured.
    pub connect_retries: i64,
    pub gateways: Vec<RemoteGatewayVarz>,
    /// Whether clusters that are not configured are refused.
    pub reject_unknown: bool,
    /// Writes to them and the certificate that they see.
    #[serde(flatten)]
    pub link: PeerLinkVarz,
}

/// A configured remote cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RemoteGatewayVarz {
    pub name: String,
    /// Seconds that a TLS handshake may take.
    #[serde(rename = "tls_timeout", skip_serializing_if = "is_empty")]
    pub tls_timeout_seconds: f64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub urls: Vec<String>,
}

/// The leafnode port.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct LeafnodeVarz {
    /// How leafnodes are accepted.
    #[serde(flatten)]
    pub port: PeerPortVarz,
    /// The servers that this one connects to.
    pub remotes: Vec<RemoteLeafVarz>,
    /// Whether certificates of peers are checked by OCSP.
    pub tls_ocsp_peer_verify: bool,
    /// Writes to them and the certificate that they see.
    #[serde(flatten)]
    pub link: PeerLinkVarz,
}

/// A server that this one connects to as a leafnode.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RemoteLeafVarz {
    /// The account on this side.
    pub local_account: String,
    /// Seconds that a TLS handshake may take.
    #[serde(rename = "tls_timeout")]
    pub tls_timeout_seconds: f64,
    pub urls: Vec<String>,
    /// What does not pass.
    pub deny: Option<DenyRules>,
    /// Whether its certificate is checked by OCSP.
    pub tls_ocsp_peer_verify: bool,
}

/// Subjects that do not pass a leafnode connection.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DenyRules {
    /// Not outwards.
    pub exports: Vec<String>,
    /// Not inwards.
    pub imports: Vec<String>,
}

/// The MQTT port.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct MqttVarz {
    /// The address that clients are accepted on.
    pub host: String,
    /// The port that clients are accepted on.
    pub port: i32,
    /// The user of clients that give none.
    pub no_auth_user: String,
    /// Seconds that a client has to authenticate.
    #[serde(rename = "auth_timeout")]
    pub auth_timeout_seconds: f64,
    /// Whether certificates name users.
    pub tls_map: bool,
    /// Seconds that a TLS handshake may take.
    #[serde(rename = "tls_timeout")]
    pub tls_timeout_seconds: f64,
    /// The only certificates that are accepted.
    pub tls_pinned_certs: Vec<String>,
    /// The JetStream domain of sessions.
    pub js_domain: String,
    /// After what time a message is sent again.
    #[serde(with = "duration")]
    pub ack_wait: Duration,
    /// Messages sent and not yet acknowledged.
    pub max_ack_pending: u16,
    /// Whether certificates of clients are checked by OCSP.
    pub tls_ocsp_peer_verify: bool,
    #[serde(with = "time_or_zero")]
    pub tls_cert_not_after: Option<Timestamp>,
    /// The accounts in which subscriptions were refused since the start; nats-server does not report them.
    pub refused_subscriptions: Vec<MqttRefusals>,
}

/// The MQTT subscriptions of an account that one server has refused, other than for permissions or their syntax.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MqttRefusals {
    pub server: String,
    pub account: String,
    /// How many there were since the start of the server. A filter whose two consumers are refused counts twice.
    pub count: u64,
    /// The time of the last one.
    #[serde(with = "time_or_zero")]
    pub last: Option<Timestamp>,
    /// The start of the client ID of the last one.
    pub client_id: String,
    /// What was logged for the last one.
    pub reason: String,
}

impl MqttRefusals {
    /// Servers also store it in `$MQTT_sess`, for users outside the system account. The subject is that of the sessions, this
    /// token, and the hash of the server's name.
    pub const TOKEN: &str = "refused";
}

/// The WebSocket port.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct WebsocketVarz {
    /// The address that clients are accepted on.
    pub host: String,
    /// The port that clients are accepted on.
    pub port: i32,
    /// The address that is told to clients.
    pub advertise: String,
    /// The user of clients that give none.
    pub no_auth_user: String,
    /// The cookie that holds the user's JWT.
    pub jwt_cookie: String,
    /// How long the upgrade may take.
    #[serde(with = "duration")]
    pub handshake_timeout: Duration,
    /// Seconds that a client has to authenticate.
    #[serde(rename = "auth_timeout")]
    pub auth_timeout_seconds: f64,
    /// Whether it runs without TLS.
    pub no_tls: bool,
    /// Whether certificates name users.
    pub tls_map: bool,
    /// The only certificates that are accepted.
    pub tls_pinned_certs: Vec<String>,
    /// Whether only pages of the same origin may connect.
    pub same_origin: bool,
    /// The origins that may connect.
    pub allowed_origins: Vec<String>,
    /// Whether messages may be compressed.
    pub compression: bool,
    /// Whether certificates of clients are checked by OCSP.
    pub tls_ocsp_peer_verify: bool,
    #[serde(with = "time_or_zero")]
    pub tls_cert_not_after: Option<Timestamp>,
}

/// The trusted proxies.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ProxiesVarz {
    /// Their keys.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub trusted: Vec<crate::connz::ProxyInfo>,
}
