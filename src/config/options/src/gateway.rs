//! `gateway`: connections to other clusters.

use std::time::Duration;

use conf::{ConfEntry, ValueKind};

use crate::cluster::{read_peer_auth, read_urls};
use crate::field::{Field, FieldKind};
use crate::limits::{WriteTimeoutPolicy, write_timeout_to};
use crate::listen::{ListenOptions, PeerAuthOptions};
use crate::options::Options;
use crate::reader::Reader;
use crate::server::name_without_spaces;
use crate::tls::{self, TlsOptions, TlsUse};
use crate::url::ServerUrl;

/// Another cluster to connect to.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RemoteGatewayOptions {
    pub name: String,
    pub urls: Vec<ServerUrl>,
    /// TLS of the connection; `None` means that of the gateway block.
    pub tls: Option<TlsOptions>,
}

/// `gateway`. On when it has a name or a port.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GatewayOptions {
    /// The own cluster's name.
    pub name: Option<String>,
    pub listen: ListenOptions,
    /// The user of other clusters.
    pub auth: PeerAuthOptions,
    pub tls: Option<TlsOptions>,
    /// Address that other clusters are told.
    pub advertise: Option<String>,
    /// Attempts to reach clusters learnt from others.
    pub connect_retries: u64,
    /// Attempts wait longer and longer.
    pub connect_backoff: bool,
    /// Clusters to connect to.
    pub gateways: Vec<RemoteGatewayOptions>,
    /// Clusters that are not configured are refused.
    pub rejects_unknown: bool,
    /// How long a write may block; `None` means as for clients.
    pub write_deadline: Option<Duration>,
    /// What a blocked write leads to.
    pub write_timeout: WriteTimeoutPolicy,
}

pub(crate) const FIELDS: &[Field<Options>] =
    &[Field::new(&["gateway"], FieldKind::Map, "Connections to other clusters (off).", |o, e, r| {
        r.block(&mut o.gateway, e, GATEWAY);
    })];

pub(crate) const GATEWAY: &[Field<GatewayOptions>] = &[
    Field::new(&["name"], FieldKind::Text, "Name of this cluster, without spaces.", |o, e, r| {
        if let Some(name) = name_without_spaces(e, r) {
            o.name = name;
        }
    }),
    Field::new(&["listen"], FieldKind::Address, "Gateway listener: host:port.", |o, e, r| {
        o.listen.read_listen(e, r);
    }),
    Field::new(&["host", "net"], FieldKind::Text, "Host or address for gateways (0.0.0.0).", |o, e, r| {
        o.listen.read_host(e, r);
    }),
    Field::port(&["port"], "Port for gateways.", |o| &mut o.listen.port),
    Field::new(&["authorization"], FieldKind::Map, "Credentials of gateways: {user, password, timeout}.", |o, e, r| {
        let draft = read_peer_auth(e, r, "Gateway");
        o.auth = PeerAuthOptions { user: draft.user, password: draft.password, timeout: draft.timeout };
    }),
    Field::new(&["tls"], FieldKind::Map, "TLS of gateways; certificates are always verified.", |o, e, r| {
        o.tls = tls::read(e, r, TlsUse::Server);
    }),
    Field::optional_text(&["advertise"], "host:port advertised to other clusters.", |o| &mut o.advertise),
    Field::from_integer(&["connect_retries"], "Attempts to connect to discovered clusters (0).", |o, count| {
        o.connect_retries = u64::try_from(count).unwrap_or(0)
    }),
    Field::boolean(&["connect_backoff"], "Increase the delay between attempts (false).", |o| &mut o.connect_backoff),
    Field::new(&["gateways"], FieldKind::Maps, "Clusters to connect to: [{name, urls, tls}].", |o, e, r| {
        let mut gateways = Vec::new();
        r.each_map(e, |r, map, _| {
            let mut gateway = RemoteGatewayOptions::default();
            r.map(&mut gateway, map, &[REMOTE]);
            gateways.push(gateway);
        });
        o.gateways = gateways;
    }),
    Field::boolean(
        &["reject_unknown", "reject_unknown_cluster"],
        "Reject clusters that are not configured (false).",
        |o| &mut o.rejects_unknown,
    ),
    Field::optional_duration(&["write_deadline"], "Write timeout (10s).", |o| &mut o.write_deadline),
    Field::new(&["write_timeout"], FieldKind::Text, "default, close or retry (retry).", |o, e, r| {
        write_timeout_to(e, r, &mut o.write_timeout);
    }),
];

pub(crate) const REMOTE: &[Field<RemoteGatewayOptions>] = &[
    Field::text(&["name"], "Name of the cluster.", |o| &mut o.name),
    Field::new(&["url"], FieldKind::Text, "URL of one of its servers.", |o, e, r| {
        if let Some(url) = read_url(e, r, "gateway") {
            o.urls.push(url);
        }
    }),
    Field::new(&["urls"], FieldKind::TextArray, "URLs of its servers.", |o, e, r| o.urls = read_urls(e, r, "gateway")),
    Field::new(&["tls"], FieldKind::Map, "TLS of the connection (same as gateway.tls).", |o, e, r| {
        o.tls = tls::read(e, r, TlsUse::Server);
    }),
];

/// Reads one URL.
pub(crate) fn read_url(entry: &ConfEntry, reader: &mut Reader<'_>, what: &str) -> Option<ServerUrl> {
    let ValueKind::Text(text) = &entry.value.kind else {
        reader.wrong_type(entry, FieldKind::Text);
        return None;
    };
    match ServerUrl::parse(text) {
        Ok(url) => Some(url),
        Err(reason) => {
            reader.bad_value(entry, format!("error parsing {what} url: {reason}"));
            None
        }
    }
}

impl GatewayOptions {
    /// TLS for connecting to a cluster: its own block, or else that of the listener, whose pinned certificates apply to all.
    pub fn tls_for(&self, cluster: &str) -> Option<TlsOptions> {
        let own = self.gateways.iter().find(|remote| remote.name == cluster).and_then(|remote| remote.tls.as_ref());
        let mut block = own.or(self.tls.as_ref())?.clone();
        if let Some(listener) = self.tls.as_ref().filter(|listener| !listener.verification.pinned_certs.is_empty()) {
            block.verification.pinned_certs.clone_from(&listener.verification.pinned_certs);
        }
        Some(block)
    }
}
