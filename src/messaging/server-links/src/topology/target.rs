//! A server, cluster or hub that this server solicits, and one attempt to connect to it.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use options::{PeerAuthOptions, RemoteLeafOptions, ServerUrl, TlsOptions};
use server_core::ConnectionId;

use super::account_logins::RemoteLogin;
use super::leafnodes::HubFinding;
use super::replication::ReplicationLinkGoal;
use crate::forwarding::Forwarding;
use crate::settings::PortKind;

/// How long the TCP connection of a route or gateway may take.
const DIAL_TIMEOUT: Duration = Duration::from_secs(1);
/// URLs that are learnt for one target, and causes of failures that are logged for it.
const REMEMBERED_MAX: usize = 256;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TargetId(pub(super) u64);

/// A connection to open.
#[derive(Clone, Debug)]
pub struct Dial {
    pub(crate) target: TargetId,
    pub purpose: Purpose,
    /// Where to connect, with the credentials.
    pub url: ServerUrl,
    /// Whether the configuration names the target.
    pub is_configured: bool,
    /// The address to use instead of resolving the URL, so that all routes of a pool reach the same server.
    pub address: Option<SocketAddr>,
    /// Addresses of the URL that lead back to this server.
    pub own_addresses: Vec<SocketAddr>,
    /// How long connecting may take.
    pub timeout: Duration,
    /// The `tls` block that applies.
    pub tls: Option<TlsOptions>,
    /// A configured host name, which the certificate may have if the URL only has an IP address.
    pub tls_name: Option<String>,
}

/// What a connection is opened for.
#[derive(Clone, Debug)]
pub enum Purpose {
    Route {
        /// The account that it is pinned to; empty for a route of the pool.
        account: String,
        /// The mode of the gossip that has caused it.
        gossip_mode: u8,
    },
    /// The outbound connection to the cluster with this name.
    Gateway(String),
    Leafnode(Arc<RemoteLeafOptions>),
    /// A connection for the frames of replicated JetStream.
    ReplicationLink {
        /// Whether it is the one for catch-up.
        is_bulk: bool,
        /// The cluster of the other server, unless it is this one.
        gateway: Option<String>,
        /// Set if the frames are those of a leafnode of this server.
        forwarding: Option<Arc<Forwarding>>,
    },
}

impl Dial {
    /// The kind of port that it must reach.
    pub fn kind(&self) -> PortKind {
        match self.purpose {
            Purpose::Route { .. } | Purpose::ReplicationLink { gateway: None, .. } => PortKind::Route,
            Purpose::Gateway(_) | Purpose::ReplicationLink { gateway: Some(_), .. } => PortKind::Gateway,
            Purpose::Leafnode(_) => PortKind::Leafnode,
        }
    }

    /// The remote, if it is reached over WebSocket.
    pub fn websocket_remote(&self) -> Option<&Arc<RemoteLeafOptions>> {
        if let Purpose::Leafnode(remote) = &self.purpose { self.url.is_websocket().then_some(remote) } else { None }
    }

    /// Logs in with this server's own user and first password, unless the URL has a password or another user.
    pub(super) fn or_login(mut self, auth: &PeerAuthOptions) -> Self {
        let password = auth.password.as_ref().map(account::Passwords::first);
        let is_open = self.url.user.is_none() || (self.url.user == auth.user && self.url.password.is_none());
        // No server accepts a hash as a password.
        if is_open && !password.is_some_and(account::is_bcrypt) {
            self.url.user = auth.user.clone();
            self.url.password = password.map(str::to_owned);
        }
        self
    }
}

#[derive(Clone, Debug)]
pub(super) enum Goal {
    Route(RouteGoal),
    Gateway(String),
    Leafnode(Arc<RemoteLeafOptions>),
    ReplicationLink(ReplicationLinkGoal),
    Forwarding(Arc<Forwarding>),
}

/// What is known of the server behind the URL of a route.
#[derive(Clone, Debug, Default)]
pub(super) struct RouteGoal {
    /// Empty until it is known.
    pub(super) server_id: String,
    pub(super) address: Option<SocketAddr>,
    pub(super) own_addresses: Vec<SocketAddr>,
    pub(super) gossip_mode: u8,
    /// Whether one address has led to several servers, or to this one through a detour.
    pub(super) is_balanced: bool,
    /// The other servers that a balancer has led to. They do not complete their pools with this server themselves.
    pub(super) earlier_servers: BTreeSet<String>,
}

impl RouteGoal {
    /// Whether the URL has led to this server last, or has done so as a balancer.
    pub(super) fn leads_to(&self, server_id: &str) -> bool {
        self.server_id == server_id || self.earlier_servers.contains(server_id)
    }
}

#[derive(Clone, Debug)]
pub(super) struct Target {
    pub(super) goal: Goal,
    pub(super) configured: Vec<ServerUrl>,
    discovered: Vec<ServerUrl>,
    /// Counts attempts, so that URLs take turns.
    pub(super) turn: usize,
    pub(super) due: Moment,
    pub(super) is_busy: bool,
    pub(super) connection: Option<ConnectionId>,
    pub(super) failures: u64,
    pub(super) was_connected: bool,
    /// The causes of failures that were logged since it was last connected.
    pub(super) logged: BTreeSet<String>,
    /// The gateway connections that its cluster has opened to this server.
    pub(super) inbound: BTreeSet<ConnectionId>,
    /// What the last attempt of a leafnode remote has found.
    pub(super) finding: Option<HubFinding>,
    /// Where the last login of a leafnode remote has led. It outlasts the connection.
    pub(super) login: Option<RemoteLogin>,
    /// Its first failure since it was last connected.
    pub(super) lost_at: Option<Moment>,
}

impl Target {
    pub(super) fn new(goal: Goal, configured: Vec<ServerUrl>, turn: u64) -> Self {
        Self {
            goal,
            configured,
            discovered: Vec::new(),
            turn: usize::from(turn as u16),
            due: Moment::default(),
            is_busy: false,
            connection: None,
            failures: 0,
            was_connected: false,
            logged: BTreeSet::new(),
            inbound: BTreeSet::new(),
            finding: None,
            login: None,
            lost_at: None,
        }
    }

    pub(super) fn is_configured(&self) -> bool {
        !self.configured.is_empty()
    }

    pub(super) fn urls(&self) -> impl Iterator<Item = &ServerUrl> {
        self.configured.iter().chain(&self.discovered)
    }

    /// Replaces the URLs that were learnt from other servers.
    pub(super) fn discover(&mut self, urls: &[String]) {
        self.discovered.clear();
        for url in urls.iter().take(REMEMBERED_MAX).filter_map(|text| parse_url(text)) {
            if !self.urls().any(|known| is_same_port(known, &url)) {
                self.discovered.push(url);
            }
        }
    }

    pub(super) fn is_new_cause(&mut self, cause: &str) -> bool {
        self.logged.len() < REMEMBERED_MAX && self.logged.insert(cause.to_owned())
    }

    /// An attempt with the URL whose turn it is. A discovered URL takes its scheme and credentials from `configured`.
    pub(super) fn dial(
        &self,
        target: TargetId,
        purpose: Purpose,
        tls: Option<&TlsOptions>,
        configured: &[ServerUrl],
    ) -> Option<Dial> {
        let place = self.turn.checked_rem(self.urls().count())?;
        let mut url = self.urls().nth(place)?.clone();
        let is_inherited = place >= self.configured.len() || matches!(purpose, Purpose::Leafnode(_));
        if let Some(login) =
            configured.iter().find(|other| other.user.is_some()).filter(|_| is_inherited && url.user.is_none())
        {
            url.user = login.user.clone();
            url.password = login.password.clone();
        }
        let schemes = if matches!(purpose, Purpose::Leafnode(_)) { &["wss", "ws", "tls"][..] } else { &["tls"] };
        if let Some(scheme) = schemes.iter().find(|scheme| configured.iter().any(|other| other.scheme == **scheme)) {
            (*scheme).clone_into(&mut url.scheme);
        }
        let tls_name =
            configured.iter().find(|other| is_address(&url) && !is_address(other)).map(|other| other.host.clone());
        Some(Dial {
            target,
            purpose,
            url,
            is_configured: self.is_configured(),
            address: None,
            own_addresses: Vec::new(),
            timeout: DIAL_TIMEOUT,
            tls: tls.cloned(),
            tls_name,
        })
    }
}

/// Reads a URL or `host:port` from another server.
pub(super) fn parse_url(text: &str) -> Option<ServerUrl> {
    let url = if text.contains("://") { ServerUrl::parse(text) } else { ServerUrl::parse(&format!("nats://{text}")) };
    url.ok().filter(|url| !url.host.is_empty() && url.port.is_some())
}

pub(super) fn is_address(url: &ServerUrl) -> bool {
    url.host.parse::<IpAddr>().is_ok()
}

pub(super) fn is_same_port(one: &ServerUrl, other: &ServerUrl) -> bool {
    one.port == other.port && one.host.eq_ignore_ascii_case(&other.host)
}
