//! The JSON of INFO and CONNECT between servers.
//!
//! Observed: nats-server 2.10.26 and 2.15.1.

use go_json::{JsonProblem, omit_empty};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::error::Error;

/// What a server sends about itself, or forwards about another one.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerInfo {
    /// The server's public nkey.
    #[always]
    pub server_id: String,
    #[always]
    pub server_name: String,
    /// The version of nats-server that it is or emulates.
    #[always]
    pub version: String,
    /// The protocol between servers: 2 has accounts, 3 message traces.
    #[always]
    pub proto: i64,
    /// The revision of the build.
    pub git_commit: String,
    #[always]
    pub go: String,
    /// The host of the listener.
    #[always]
    pub host: String,
    /// The port of the listener.
    #[always]
    pub port: u16,
    #[always]
    pub headers: bool,
    pub auth_required: bool,
    pub tls_required: bool,
    pub tls_verify: bool,
    /// Bytes of the largest message.
    #[always]
    pub max_payload: i64,
    pub jetstream: bool,
    /// Where other servers connect to it.
    pub ip: String,
    /// The number of this connection; only client and leafnode ports send it.
    pub client_id: u64,
    /// What a leafnode signs.
    pub nonce: String,
    pub cluster: String,
    /// That name was generated.
    pub cluster_dynamic: bool,
    pub domain: String,
    /// Where clients connect to it.
    pub connect_urls: Vec<String>,
    /// Where WebSocket clients connect to it.
    pub ws_connect_urls: Vec<String>,
    /// It is in lame duck mode.
    pub ldm: bool,
    pub compression: String,
    /// This is the response to a leafnode's CONNECT.
    pub connect_info: bool,
    /// The account that the leafnode is bound to.
    pub remote_account: String,
    /// That is the system account.
    pub acc_is_sys: bool,
    pub api_lvl: u32,
    /// The subjects that a route imports, or a leafnode may subscribe to.
    pub import: Option<PeerPermission>,
    /// The subjects that a route exports, or a leafnode may publish to.
    pub export: Option<PeerPermission>,
    /// It understands the cluster of a leafnode in `LS+` and `LMSG`.
    pub lnoc: bool,
    /// It understands it in `LS-`, too.
    pub lnocu: bool,
    /// It understands `_` for a leafnode without a cluster.
    pub ln: bool,
    /// It responds to CONNECT with INFO.
    pub info_on_connect: bool,
    /// The size of its pool; 0 without one.
    pub route_pool_size: i64,
    /// The slot of this connection in the pool.
    pub route_pool_idx: i64,
    /// The account that this route is pinned to.
    pub route_account: String,
    /// Identifies a request to pin `route_account`.
    pub route_acc_add_reqid: String,
    /// Who forwards the INFO of a route that results from this one.
    pub gossip_mode: u8,
    /// The name of a cluster with gateways.
    pub gateway: String,
    /// The gateway ports of that cluster.
    pub gateway_urls: Vec<String>,
    /// The gateway port of this server.
    pub gateway_url: String,
    /// 1: gossip; 2 and 3: start and end of an account's interest.
    pub gateway_cmd: u8,
    /// That account, in base64.
    pub gateway_cmd_payload: String,
    /// It understands `_GR_` replies.
    pub gateway_nrp: bool,
    /// It announces all its interest from the start.
    pub gateway_iom: bool,
    /// Where leafnodes connect. Older nats-servers recognise a leafnode port by this field, so it may be an empty list.
    pub leafnode_urls: Option<Vec<String>>,
    /// Which implementation this is; nats-server sends none.
    pub implementation: String,
    /// The version of the frames with which it replicates JetStream; 0 if it does not. nats-server sends none.
    pub frames: u8,
    /// `log` or `bulk` if this connection carries nothing but these frames.
    pub route_frames: String,
    /// In the response to a leafnode's CONNECT: the hub grants [`PeerConnect::shares_jetstream`].
    pub shares_jetstream: bool,
    /// It knows the mark of messages that a server publishes for a client, and never executes those as requests.
    pub response_mark: bool,
    /// Its publishers wait while a route or a hub does not read.
    pub waits_for_room: bool,
    /// On a route or a leafnode connection: it knows the mark of messages that are passed on for a queue group, and gives those to no other subscriber.
    pub tried_mark: bool,
    /// From a hub: the size above which it closes this leafnode connection, with the limits of the account and the user. A hub that
    /// sends it once also sends each change.
    pub payload_limit: Option<u64>,
}

/// Allowed and denied subjects; a blank and a queue group may follow each.
#[omit_empty]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerPermission {
    /// Only these, unless empty.
    pub allow: Vec<String>,
    /// Never these.
    pub deny: Vec<String>,
}

/// The CONNECT of a route, a gateway or a leafnode.
#[omit_empty]
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerConnect {
    /// True on routes.
    #[always]
    pub echo: bool,
    /// Never set; nats-server assumes it if it is absent.
    #[always]
    pub verbose: bool,
    /// The same.
    #[always]
    pub pedantic: bool,
    pub user: String,
    pub pass: String,
    pub auth_token: String,
    /// The public user key.
    pub nkey: String,
    pub jwt: String,
    /// The signature of the nonce.
    pub sig: String,
    /// The signature of a trusted proxy.
    pub proxy_sig: String,
    /// The connection has TLS.
    #[always]
    pub tls_required: bool,
    #[always]
    pub headers: bool,
    /// The name of a leafnode; the ID of any other server.
    #[always]
    pub name: String,
    #[always]
    pub cluster: String,
    /// That name was generated.
    pub cluster_dynamic: bool,
    /// As in [`PeerInfo`].
    pub lnoc: bool,
    /// As in [`PeerInfo`].
    pub ln: bool,
    /// The name of a gateway's cluster.
    pub gateway: String,
    /// Only clients send this.
    pub lang: String,
    /// The version of a leafnode.
    pub version: String,
    pub server_id: String,
    pub domain: String,
    /// It takes the role of the hub.
    pub is_hub: bool,
    pub jetstream: bool,
    /// Subjects that it does not want.
    pub deny_pub: Vec<String>,
    /// It does not want the interest of other leafnodes.
    pub isolate: bool,
    pub compress_mode: String,
    /// The account that it binds.
    pub remote_account: String,
    /// As `proto` in [`PeerInfo`].
    pub protocol: i64,
    /// The leafnode's account uses the JetStream of a hub without a domain. nats-server ignores this, and always lets it.
    pub uses_hub_jetstream: bool,
    /// The leafnode extends the JetStream of the hub or, if it has none, uses it. nats-server ignores this.
    pub shares_jetstream: bool,
    /// As in [`PeerInfo`]. Only leafnodes send it, and only in the system account; it is also their request to carry frames.
    pub implementation: String,
    /// As in [`PeerInfo`]. Only leafnodes send it.
    pub response_mark: bool,
    /// The same.
    pub waits_for_room: bool,
    /// The same.
    pub tried_mark: bool,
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
        source: JsonProblem::new("it is not an object with the expected fields"),
    })
}

fn line(verb: &str, fields: &impl Serialize, end: &str) -> Vec<u8> {
    let json = serde_json::to_string(fields).expect("strings, numbers and flags can always be written");
    [verb, &json, end].concat().into_bytes()
}
