//! The JSON of INFO and CONNECT between servers.
//!
//! Observed: nats-server 2.10.26 and 2.15.1.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::error::{Error, JsonFault};

/// What a server sends about itself, or forwards about another one.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerInfo {
    /// The server's public nkey.
    pub server_id: String,
    pub server_name: String,
    /// The version of nats-server that it is or emulates.
    pub version: String,
    /// The protocol between servers: 2 has accounts, 3 message traces.
    pub proto: i64,
    /// The revision of the build.
    #[serde(skip_serializing_if = "is_default")]
    pub git_commit: String,
    pub go: String,
    /// The host of the listener.
    pub host: String,
    /// The port of the listener.
    pub port: u16,
    pub headers: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub auth_required: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub tls_required: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub tls_verify: bool,
    /// Bytes of the largest message.
    pub max_payload: i64,
    #[serde(skip_serializing_if = "is_default")]
    pub jetstream: bool,
    /// Where other servers connect to it.
    #[serde(skip_serializing_if = "is_default")]
    pub ip: String,
    /// The number of this connection; only client and leafnode ports send it.
    #[serde(skip_serializing_if = "is_default")]
    pub client_id: u64,
    /// What a leafnode signs.
    #[serde(skip_serializing_if = "is_default")]
    pub nonce: String,
    #[serde(skip_serializing_if = "is_default")]
    pub cluster: String,
    /// That name was generated.
    #[serde(skip_serializing_if = "is_default")]
    pub cluster_dynamic: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub domain: String,
    /// Where clients connect to it.
    #[serde(skip_serializing_if = "is_default")]
    pub connect_urls: Vec<String>,
    /// Where WebSocket clients connect to it.
    #[serde(skip_serializing_if = "is_default")]
    pub ws_connect_urls: Vec<String>,
    /// It is in lame duck mode.
    #[serde(skip_serializing_if = "is_default")]
    pub ldm: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub compression: String,
    /// This is the response to a leafnode's CONNECT.
    #[serde(skip_serializing_if = "is_default")]
    pub connect_info: bool,
    /// The account that the leafnode is bound to.
    #[serde(skip_serializing_if = "is_default")]
    pub remote_account: String,
    /// That is the system account.
    #[serde(skip_serializing_if = "is_default")]
    pub acc_is_sys: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub api_lvl: u32,
    /// The subjects that a route imports, or a leafnode may subscribe to.
    #[serde(skip_serializing_if = "is_default")]
    pub import: Option<PeerPermission>,
    /// The subjects that a route exports, or a leafnode may publish to.
    #[serde(skip_serializing_if = "is_default")]
    pub export: Option<PeerPermission>,
    /// It understands the cluster of a leafnode in `LS+` and `LMSG`.
    #[serde(skip_serializing_if = "is_default")]
    pub lnoc: bool,
    /// It understands it in `LS-`, too.
    #[serde(skip_serializing_if = "is_default")]
    pub lnocu: bool,
    /// It understands `_` for a leafnode without a cluster.
    #[serde(skip_serializing_if = "is_default")]
    pub ln: bool,
    /// It responds to CONNECT with INFO.
    #[serde(skip_serializing_if = "is_default")]
    pub info_on_connect: bool,
    /// The size of its pool; 0 without one.
    #[serde(skip_serializing_if = "is_default")]
    pub route_pool_size: i64,
    /// The slot of this connection in the pool.
    #[serde(skip_serializing_if = "is_default")]
    pub route_pool_idx: i64,
    /// The account that this route is pinned to.
    #[serde(skip_serializing_if = "is_default")]
    pub route_account: String,
    /// Identifies a request to pin `route_account`.
    #[serde(skip_serializing_if = "is_default")]
    pub route_acc_add_reqid: String,
    /// Who forwards the INFO of a route that results from this one.
    #[serde(skip_serializing_if = "is_default")]
    pub gossip_mode: u8,
    /// The name of a cluster with gateways.
    #[serde(skip_serializing_if = "is_default")]
    pub gateway: String,
    /// The gateway ports of that cluster.
    #[serde(skip_serializing_if = "is_default")]
    pub gateway_urls: Vec<String>,
    /// The gateway port of this server.
    #[serde(skip_serializing_if = "is_default")]
    pub gateway_url: String,
    /// 1: gossip; 2 and 3: start and end of an account's interest.
    #[serde(skip_serializing_if = "is_default")]
    pub gateway_cmd: u8,
    /// That account, in base64.
    #[serde(skip_serializing_if = "is_default")]
    pub gateway_cmd_payload: String,
    /// It understands `_GR_` replies.
    #[serde(skip_serializing_if = "is_default")]
    pub gateway_nrp: bool,
    /// It announces all its interest from the start.
    #[serde(skip_serializing_if = "is_default")]
    pub gateway_iom: bool,
    /// Where leafnodes connect. Older nats-servers recognise a leafnode port by this field, so it may be an empty list.
    #[serde(skip_serializing_if = "is_default")]
    pub leafnode_urls: Option<Vec<String>>,
    /// Which implementation this is; nats-server sends none.
    #[serde(skip_serializing_if = "is_default")]
    pub implementation: String,
    /// The version of the frames with which it replicates JetStream; 0 if it does not. nats-server sends none.
    #[serde(skip_serializing_if = "is_default")]
    pub frames: u8,
    /// `log` or `bulk` if this connection carries nothing but these frames.
    #[serde(skip_serializing_if = "is_default")]
    pub route_frames: String,
    /// In the response to a leafnode's CONNECT: the hub grants [`PeerConnect::shares_jetstream`].
    #[serde(skip_serializing_if = "is_default")]
    pub shares_jetstream: bool,
    /// It knows the mark of messages that a server publishes for a client, and never executes those as requests.
    #[serde(skip_serializing_if = "is_default")]
    pub response_mark: bool,
}

/// Allowed and denied subjects; a blank and a queue group may follow each.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerPermission {
    /// Only these, unless empty.
    #[serde(skip_serializing_if = "is_default")]
    pub allow: Vec<String>,
    /// Never these.
    #[serde(skip_serializing_if = "is_default")]
    pub deny: Vec<String>,
}

/// The CONNECT of a route, a gateway or a leafnode.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerConnect {
    /// True on routes.
    pub echo: bool,
    /// Never set; nats-server assumes it if it is absent.
    pub verbose: bool,
    /// The same.
    pub pedantic: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub user: String,
    #[serde(skip_serializing_if = "is_default")]
    pub pass: String,
    #[serde(skip_serializing_if = "is_default")]
    pub auth_token: String,
    /// The public user key.
    #[serde(skip_serializing_if = "is_default")]
    pub nkey: String,
    #[serde(skip_serializing_if = "is_default")]
    pub jwt: String,
    /// The signature of the nonce.
    #[serde(skip_serializing_if = "is_default")]
    pub sig: String,
    /// The signature of a trusted proxy.
    #[serde(skip_serializing_if = "is_default")]
    pub proxy_sig: String,
    /// The connection has TLS.
    pub tls_required: bool,
    pub headers: bool,
    /// The name of a leafnode; the ID of any other server.
    pub name: String,
    pub cluster: String,
    /// That name was generated.
    #[serde(skip_serializing_if = "is_default")]
    pub cluster_dynamic: bool,
    /// As in [`PeerInfo`].
    #[serde(skip_serializing_if = "is_default")]
    pub lnoc: bool,
    /// As in [`PeerInfo`].
    #[serde(skip_serializing_if = "is_default")]
    pub ln: bool,
    /// The name of a gateway's cluster.
    #[serde(skip_serializing_if = "is_default")]
    pub gateway: String,
    /// Only clients send this.
    #[serde(skip_serializing_if = "is_default")]
    pub lang: String,
    /// The version of a leafnode.
    #[serde(skip_serializing_if = "is_default")]
    pub version: String,
    #[serde(skip_serializing_if = "is_default")]
    pub server_id: String,
    #[serde(skip_serializing_if = "is_default")]
    pub domain: String,
    /// It takes the role of the hub.
    #[serde(skip_serializing_if = "is_default")]
    pub is_hub: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub jetstream: bool,
    /// Subjects that it does not want.
    #[serde(skip_serializing_if = "is_default")]
    pub deny_pub: Vec<String>,
    /// It does not want the interest of other leafnodes.
    #[serde(skip_serializing_if = "is_default")]
    pub isolate: bool,
    #[serde(skip_serializing_if = "is_default")]
    pub compress_mode: String,
    /// The account that it binds.
    #[serde(skip_serializing_if = "is_default")]
    pub remote_account: String,
    /// As `proto` in [`PeerInfo`].
    #[serde(skip_serializing_if = "is_default")]
    pub protocol: i64,
    /// The leafnode's account uses the JetStream of a hub without a domain. nats-server ignores this, and always lets it.
    #[serde(skip_serializing_if = "is_default")]
    pub uses_hub_jetstream: bool,
    /// The leafnode extends the JetStream of the hub or, if it has none, uses it. nats-server ignores this.
    #[serde(skip_serializing_if = "is_default")]
    pub shares_jetstream: bool,
    /// As in [`PeerInfo`]. Only leafnodes send it, and only in the system account; it is also their request to carry frames.
    #[serde(skip_serializing_if = "is_default")]
    pub implementation: String,
    /// As in [`PeerInfo`]. Only leafnodes send it.
    #[serde(skip_serializing_if = "is_default")]
    pub response_mark: bool,
}

impl std::fmt::Debug for PeerConnect {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("PeerConnect").field("name", &self.name).finish_non_exhaustive()
    }
}

impl PeerInfo {
    /// Reads the argument of INFO.
    ///
    /// # Errors
    /// [`Error::BadJson`].
    pub fn parse(json: &[u8]) -> Result<Self, Error> {
        parse("INFO", json)
    }

    /// The line, CR LF included.
    pub fn line(&self) -> Vec<u8> {
        line("INFO ", self, " \r\n")
    }
}

impl PeerConnect {
    /// Reads the argument of CONNECT.
    ///
    /// # Errors
    /// [`Error::BadJson`].
    pub fn parse(json: &[u8]) -> Result<Self, Error> {
        parse("CONNECT", json)
    }

    /// The line, CR LF included.
    pub fn line(&self) -> Vec<u8> {
        line("CONNECT ", self, "\r\n")
    }
}

/// A field that is `null` counts as absent, as in Go. The error does not quote the text, which may contain secrets.
fn parse<T: DeserializeOwned>(operation: &'static str, json: &[u8]) -> Result<T, Error> {
    let read = || {
        let mut fields: serde_json::Map<String, serde_json::Value> = serde_json::from_slice(json)?;
        fields.retain(|_, value| !value.is_null());
        serde_json::from_value(fields.into())
    };
    read().map_err(|_| Error::BadJson {
        operation,
        source: JsonFault("it is not an object with the expected fields".to_owned()),
    })
}

fn line(verb: &str, fields: &impl Serialize, end: &str) -> Vec<u8> {
    let json = serde_json::to_string(fields).expect("strings, numbers and flags can always be written");
    [verb, &json, end].concat().into_bytes()
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
