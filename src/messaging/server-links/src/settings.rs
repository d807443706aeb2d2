//! What the options mean for connections to other servers.

use std::sync::Arc;
use std::time::Duration;

use account::{
    AccountName, AuthConfig, AuthContext, AuthError, Authenticator, ConnectionType, Credential, Passwords, PeerRules,
    PermissionError, User,
};
use options::{Options, PeerAuthOptions, RoutePool, TlsOptions, WriteTimeoutPolicy};
use protocol::PeerInfo;
use server_core::{ConnectionKind, ServerView};

use crate::{compression, permission};

/// The protocol between servers, with message traces.
pub(crate) const PROTOCOL: i64 = 3;
/// The version of the frames of replicated JetStream.
pub(crate) const REPLICATION_VERSION: u8 = 1;
const AUTH_TIMEOUT: Duration = Duration::from_secs(2);
/// How much longer than a TLS handshake a login may take by default.
const TLS_EXTRA: Duration = Duration::from_secs(1);
const ROUTE_PING_INTERVAL_MAX: Duration = Duration::from_secs(30);
const GATEWAY_PING_INTERVAL_MAX: Duration = Duration::from_secs(15);

/// The three kinds of connections between servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PortKind {
    /// Within a cluster.
    Route,
    /// Between clusters.
    Gateway,
    /// Between a leafnode and its hub.
    Leafnode,
}

impl PortKind {
    /// All of them, in the order of their numbers.
    pub const ALL: [Self; 3] = [Self::Route, Self::Gateway, Self::Leafnode];

    /// Its name in the log.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Route => "route",
            Self::Gateway => "gateway",
            Self::Leafnode => "leafnode",
        }
    }

    pub const fn connection_kind(self) -> ConnectionKind {
        match self {
            Self::Route => ConnectionKind::Route,
            Self::Gateway => ConnectionKind::Gateway,
            Self::Leafnode => ConnectionKind::Leafnode,
        }
    }

    /// The address of its listener.
    pub fn listen(self, options: &Options) -> &options::ListenOptions {
        match self {
            Self::Route => &options.cluster.listen,
            Self::Gateway => &options.gateway.listen,
            Self::Leafnode => &options.leafnodes.listen,
        }
    }

    /// The `tls` block of its listener.
    pub fn tls(self, options: &Options) -> Option<&TlsOptions> {
        match self {
            Self::Route => &options.cluster.tls,
            Self::Gateway => &options.gateway.tls,
            Self::Leafnode => &options.leafnodes.tls,
        }
        .as_ref()
    }

    /// The port that has sent an INFO; `None` for a client port.
    pub(crate) fn of(info: &PeerInfo) -> Option<Self> {
        match (info.gateway.is_empty(), info.client_id, info.leafnode_urls.is_none() && !info.info_on_connect) {
            (false, ..) => Some(Self::Gateway),
            (true, 0, _) => Some(Self::Route),
            (true, _, false) => Some(Self::Leafnode),
            (true, _, true) => None,
        }
    }
}

/// A listener as other servers learn of it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listener {
    /// The advertised host, or the configured one.
    pub host: String,
    /// The advertised port, or the one that is open.
    pub port: u16,
    /// The port that is open.
    pub bound_port: u16,
    /// `host:port`, with an address of this machine if it listens on all of them.
    pub url: String,
}

/// Where this server is found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OwnAddresses {
    /// `host:port` for clients.
    pub clients: Vec<String>,
    /// `host:port` for WebSocket connections.
    pub websocket: Vec<String>,
    /// The listeners for other servers, in the order of [`PortKind::ALL`].
    pub listeners: [Option<Listener>; 3],
    /// The addresses on which this server itself listens for routes.
    pub routes: Vec<std::net::SocketAddr>,
}

/// Options for other servers that can't be used.
#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    /// Their users.
    #[error("{0}")]
    Auth(#[from] AuthError),
    /// The permissions of routes.
    #[error("cluster permissions: {0}")]
    Permissions(#[from] PermissionError),
}

/// The settings of one kind of connection.
#[derive(Debug)]
pub(crate) struct PortSettings {
    /// What INFO says, as far as it does not depend on other servers.
    pub(crate) info: PeerInfo,
    pub(crate) authenticator: Arc<Authenticator>,
    pub(crate) auth_timeout: Duration,
    pub(crate) ping_interval: Duration,
    pub(crate) pings_out_max: u64,
    pub(crate) write_deadline: Duration,
    pub(crate) retries_slow_writes: bool,
}

/// The settings of all connections to other servers; a reload replaces them as a whole.
#[derive(Debug)]
pub struct PeerSettings {
    /// The options that they were compiled from.
    pub options: Arc<Options>,
    pub(crate) addresses: OwnAddresses,
    ports: [PortSettings; 3],
    /// The accounts with routes of their own.
    pub(crate) pinned: Vec<String>,
    pub(crate) imports: PeerRules,
    pub(crate) exports: PeerRules,
}

impl PeerSettings {
    /// Compiles the options.
    ///
    /// # Errors
    /// Users or permissions that are not valid.
    pub fn new(options: &Arc<Options>, view: &ServerView, addresses: OwnAddresses) -> Result<Self, SettingsError> {
        let [route, gateway, leafnode] = PortKind::ALL.map(|kind| port_settings(kind, options, view, &addresses));
        let mut pinned = options.cluster.accounts.clone();
        pinned.extend(view.system_account.iter().map(|system| system.name.to_string()));
        let permissions = options.cluster.permissions.clone().unwrap_or_default();
        Ok(Self {
            options: Arc::clone(options),
            addresses,
            ports: [route?, gateway?, leafnode?],
            pinned,
            imports: PeerRules::default().and(permissions.import.as_ref())?,
            exports: PeerRules::default().and(permissions.export.as_ref())?,
        })
    }

    /// What the INFO of a port says, as far as it does not depend on other servers.
    pub fn info(&self, kind: PortKind) -> &PeerInfo {
        &self.port(kind).info
    }

    /// The number of a port that is open; 0 if it is off.
    pub fn bound_port(&self, kind: PortKind) -> u16 {
        self.addresses.listeners[kind as usize].as_ref().map_or(0, |listener| listener.bound_port)
    }

    /// How long a server may take to log in on a port.
    pub fn auth_timeout(&self, kind: PortKind) -> Duration {
        self.port(kind).auth_timeout
    }

    pub(crate) fn port(&self, kind: PortKind) -> &PortSettings {
        &self.ports[kind as usize]
    }

    pub(crate) fn server_id(&self) -> &str {
        &self.info(PortKind::Route).server_id
    }

    /// The size of this server's pool; 0 without one.
    pub(crate) fn pool_size(&self) -> i64 {
        self.info(PortKind::Route).route_pool_size
    }
}

/// The name of the cluster as the options give it. A single server with leafnode remotes is a cluster of its own.
pub fn configured_cluster_name(options: &Options) -> Option<&str> {
    let named = options.cluster.name.as_deref().or(options.gateway.name.as_deref());
    if options.cluster.listen.port.is_some() || options.gateway.listen.port.is_some() {
        return named;
    }
    let of_leafnode = named.or(options.server.name.as_deref()).filter(|_| !options.leafnodes.remotes.is_empty());
    options.cluster.name.as_deref().or(of_leafnode)
}

fn port_settings(
    kind: PortKind,
    options: &Options,
    view: &ServerView,
    addresses: &OwnAddresses,
) -> Result<PortSettings, AuthError> {
    let cluster = &options.cluster;
    let gateway = &options.gateway;
    let leafnodes = &options.leafnodes;
    let clients = &options.limits.liveness;
    let (users, auth_timeout, write_deadline, write_timeout) = match kind {
        PortKind::Route => (
            single_user(&cluster.auth),
            cluster.auth.timeout,
            cluster.liveness.write_deadline,
            cluster.liveness.write_timeout,
        ),
        PortKind::Gateway => {
            (single_user(&gateway.auth), gateway.auth.timeout, gateway.write_deadline, gateway.write_timeout)
        }
        PortKind::Leafnode => {
            (leafnode_users(options), leafnodes.auth.timeout, leafnodes.write_deadline, leafnodes.write_timeout)
        }
    };
    let (ping_interval, pings_out_max) = match kind {
        PortKind::Route => (
            cluster.liveness.ping_interval.unwrap_or(clients.ping_interval).min(ROUTE_PING_INTERVAL_MAX),
            cluster.liveness.pings_out_max,
        ),
        PortKind::Gateway => (clients.ping_interval.min(GATEWAY_PING_INTERVAL_MAX), None),
        PortKind::Leafnode => (clients.ping_interval, None),
    };
    let tls = kind.tls(options);
    let auth_required = kind == PortKind::Leafnode || !users.is_empty();
    // Without users of their own, leafnodes log in as clients do.
    let authenticator = if kind == PortKind::Leafnode && users.is_empty() {
        Arc::clone(&view.authenticator)
    } else {
        let certificate_mapped = tls
            .filter(|tls| tls.verification.maps_to_user)
            .map(|_| vec![ConnectionType::Leafnode, ConnectionType::LeafnodeWs])
            .unwrap_or_default();
        let context = AuthContext { system_account: None, is_authorization_defined: true, certificate_mapped };
        let own = Authenticator::compile(&AuthConfig { users, ..AuthConfig::default() }, &[], &context)?;
        // Routes and gateways carry the requests to a service on another server.
        let service = if kind == PortKind::Leafnode { options.auth.config.callout.clone() } else { None };
        Arc::new(own.beside_service(service))
    };
    Ok(PortSettings {
        info: PeerInfo { auth_required, ..port_info(kind, options, view, addresses) },
        authenticator,
        auth_timeout: auth_timeout.unwrap_or(tls.map_or(AUTH_TIMEOUT, |tls| tls.timeout_or_default() + TLS_EXTRA)),
        ping_interval,
        pings_out_max: pings_out_max.unwrap_or(clients.pings_out_max),
        write_deadline: write_deadline.unwrap_or(clients.write_deadline),
        retries_slow_writes: write_timeout != WriteTimeoutPolicy::Close,
    })
}

fn user(credential: Credential, account: Option<&AccountName>, proxy_required: bool) -> User {
    let account = account.cloned().unwrap_or_else(|| AccountName::new(AccountName::GLOBAL));
    User {
        credential,
        name: None,
        account,
        permissions: None,
        allowed_connection_types: Vec::new(),
        proxy_required,
        limits: account::UserLimits::default(),
    }
}

fn password(user: &str, password: Option<&Passwords>) -> Credential {
    Credential::Password { user: user.to_owned(), password: password.cloned().unwrap_or_default() }
}

fn single_user(auth: &PeerAuthOptions) -> Vec<User> {
    auth.user.iter().map(|name| user(password(name, auth.password.as_ref()), None, false)).collect()
}

fn leafnode_users(options: &Options) -> Vec<User> {
    let auth = &options.leafnodes.auth;
    let single = auth
        .user
        .as_ref()
        .map(|name| password(name, auth.password.as_ref()))
        .or(auth.nkey.clone().map(Credential::Nkey));
    if let Some(credential) = single {
        return vec![User { name: auth.name.clone(), ..user(credential, auth.account.as_ref(), auth.proxy_required) }];
    }
    auth.users
        .iter()
        .map(|one| User {
            limits: one.limits,
            ..user(
                password(&one.user, one.password.as_ref()),
                one.account.as_ref(),
                one.proxy_required || auth.proxy_required,
            )
        })
        .collect()
}

fn port_info(kind: PortKind, options: &Options, view: &ServerView, addresses: &OwnAddresses) -> PeerInfo {
    let listener = |kind: PortKind| addresses.listeners[kind as usize].clone();
    let server = &view.info;
    let cluster = &options.cluster;
    let tls = kind.tls(options);
    let Listener { host, port, url, .. } = listener(kind).unwrap_or_default();
    let info = PeerInfo {
        server_id: server.server_id.clone(),
        server_name: server.server_name.clone(),
        version: server.version.clone(),
        proto: PROTOCOL,
        go: server.go.clone(),
        host,
        port,
        headers: server.headers,
        tls_required: tls.is_some(),
        tls_verify: tls.is_some_and(|tls| tls.verification.verify),
        // nats-server reads it into 32 bits.
        max_payload: server.max_payload.min(i32::MAX.into()),
        jetstream: server.jetstream,
        domain: options.jetstream.domain.clone().unwrap_or_default(),
        implementation: server.implementation.clone(),
        response_mark: true,
        waits_for_room: true,
        frames: if options.has_clustered_jetstream() { REPLICATION_VERSION } else { 0 },
        ..PeerInfo::default()
    };
    match kind {
        PortKind::Route => PeerInfo {
            ip: cluster.advertise.as_ref().map(|_| format!("nats-route://{url}/")).unwrap_or_default(),
            connect_urls: if cluster.no_advertise { Vec::new() } else { addresses.clients.clone() },
            ws_connect_urls: if cluster.no_advertise { Vec::new() } else { addresses.websocket.clone() },
            compression: compression::offer(&cluster.compression).to_owned(),
            import: cluster.permissions.as_ref().and_then(|all| all.import.as_ref()).map(permission::to_wire),
            export: cluster.permissions.as_ref().and_then(|all| all.export.as_ref()).map(permission::to_wire),
            lnoc: true,
            lnocu: true,
            ln: true,
            tried_mark: true,
            route_pool_size: match cluster.pool {
                RoutePool::Off => 0,
                RoutePool::Size(size) => i64::try_from(size).unwrap_or(i64::MAX),
            },
            gateway_url: listener(PortKind::Gateway).unwrap_or_default().url,
            leafnode_urls: listener(PortKind::Leafnode)
                .filter(|_| !options.leafnodes.no_advertise)
                .map(|leafnodes| vec![leafnodes.url]),
            ..info
        },
        PortKind::Gateway => PeerInfo {
            gateway: options.gateway.name.clone().unwrap_or_default(),
            gateway_urls: vec![url.clone()],
            gateway_url: url,
            gateway_nrp: true,
            gateway_iom: true,
            ..info
        },
        PortKind::Leafnode => PeerInfo {
            git_commit: server.git_commit.clone(),
            compression: compression::offer(&options.leafnodes.compression).to_owned(),
            api_lvl: server.api_lvl,
            info_on_connect: true,
            tried_mark: true,
            leafnode_urls: Some(if options.leafnodes.no_advertise { Vec::new() } else { vec![url.clone()] }),
            ip: url,
            ..info
        },
    }
}
