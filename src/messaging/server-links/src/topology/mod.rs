//! Which servers this one is connected to, and which connections it must open.
//!
//! A [`Target`] is a server, cluster or hub that this server solicits. Nothing schedules single connections:
//! [`Topology::poll_dials`] compares what exists with what should, so no order of events can leave one out.
//!
//! The topology has a lock instead of an owner, because a handshake needs its slot before the next operation of the
//! same read. The routes to one server open one after the other.

mod account_logins;
mod domains;
mod forwarding;
mod gateways;
mod leafnodes;
mod replication;
mod routes;
mod target;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use clock::{Moment, Rng};
use protocol::{ClosedReason, PeerInfo};
use server_core::ConnectionId;

use crate::settings::{PeerSettings, PortKind, REPLICATION_VERSION, configured_cluster_name};

pub(crate) use account_logins::{AccountLogins, MissingLogin, RemoteLogin};
use leafnodes::AcceptedLeafnode;
pub(crate) use leafnodes::{HubFinding, LeafnodeKey, Replaced};
use replication::{REPLICATION_RETRY_DELAY, ReplicationLinks};
use routes::Server;
pub(crate) use routes::{NameVerdict, RouteRefusal, Slot};
pub use target::{Dial, Purpose};
use target::{Goal, Target, TargetId};

/// The delay before a route or gateway is solicited again, and its limit with `connect_backoff`.
const RETRY_DELAY: Duration = Duration::from_secs(1);
const RETRY_DELAY_MAX: Duration = Duration::from_secs(30);
/// Times the square of the failures in a row, the delay after a balancer has chosen the wrong server.
const BALANCER_DELAY: Duration = Duration::from_millis(20);
/// Added by chance, so that two servers do not collide again.
const JITTER_MILLIS: u64 = 100;
/// Handshakes with a gossiped server that may fail beyond `connect_retries`; they do when both sides connect at once.
const HANDSHAKE_RETRIES: u64 = 3;
/// The one failed attempt at a connection for frames that is logged.
const REPLICATION_ATTEMPT_LOGGED: u64 = 20;
/// Servers and clusters that gossip may add.
const TARGETS_MAX: usize = 4096;

/// What must happen on a connection.
#[derive(Clone, Debug)]
pub(crate) enum Effect {
    Send(Vec<u8>),
    Close(ClosedReason),
    /// Its session must check which accounts it carries.
    Refresh,
}

/// What clients learn of the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterFacts {
    /// Its name; empty without a cluster.
    pub name: String,
    /// Where they may connect.
    pub connect_urls: Vec<String>,
    /// Where WebSocket clients may connect.
    pub ws_connect_urls: Vec<String>,
}

/// The other servers as this one knows them.
#[derive(Clone, Debug)]
pub(crate) struct Topology {
    pub(crate) settings: Arc<PeerSettings>,
    pub(crate) effects: Vec<(ConnectionId, Effect)>,
    cluster: String,
    is_name_dynamic: bool,
    is_lame_duck: bool,
    is_stopped: bool,
    has_had_routes: bool,
    /// Whether a remote with `jetstream_cluster_migrate` has been without its hub for its delay.
    has_lost_hub: bool,
    /// The last host name that `routes` has had. Certificates may name it instead of the address that is dialled.
    route_host: Option<String>,
    targets: BTreeMap<TargetId, Target>,
    next_target: TargetId,
    /// The servers of this cluster, by ID.
    servers: BTreeMap<String, Server>,
    inbound_gateways: BTreeSet<ConnectionId>,
    accepted_leafnodes: BTreeMap<ConnectionId, AcceptedLeafnode>,
    replication: ReplicationLinks,
    domains: domains::Domains,
    rng: Rng,
}

impl Topology {
    pub(crate) fn new(settings: Arc<PeerSettings>, mut rng: Rng) -> Self {
        let is_name_dynamic =
            configured_cluster_name(&settings.options).is_none() && settings.options.cluster.listen.port.is_some();
        let mut topology = Self {
            settings: Arc::clone(&settings),
            effects: Vec::new(),
            cluster: if is_name_dynamic { rng.alphanumeric(22) } else { String::new() },
            is_name_dynamic,
            is_lame_duck: false,
            is_stopped: false,
            has_had_routes: false,
            has_lost_hub: false,
            route_host: None,
            targets: BTreeMap::new(),
            next_target: TargetId::default(),
            servers: BTreeMap::new(),
            inbound_gateways: BTreeSet::new(),
            accepted_leafnodes: BTreeMap::new(),
            replication: ReplicationLinks::default(),
            domains: domains::Domains::default(),
            rng,
        };
        topology.configure(settings);
        topology
    }

    /// Adds and removes targets and connections as the settings say.
    pub(crate) fn configure(&mut self, settings: Arc<PeerSettings>) {
        let old = std::mem::replace(&mut self.settings, settings);
        if let Some(name) = configured_cluster_name(&self.settings.options) {
            self.is_name_dynamic = false;
            // Routes stay open, so that the servers of a cluster can be renamed one after the other.
            if std::mem::replace(&mut self.cluster, name.to_owned()) != self.cluster {
                self.reconnect_remotes();
                let accepted = self.accepted_leafnodes.keys();
                self.effects.extend(accepted.map(|id| (*id, Effect::Close(ClosedReason::ClusterNameConflict))));
            }
        }
        self.configure_routes(&old);
        self.configure_gateways();
        self.configure_leafnodes();
        if old.info(PortKind::Gateway).jetstream != self.settings.info(PortKind::Gateway).jetstream {
            self.send(self.inbound_gateways.clone(), &self.info(PortKind::Gateway));
        }
        self.compare_domains();
    }

    /// The INFO of a port.
    pub(crate) fn info(&self, kind: PortKind) -> PeerInfo {
        let mut info = self.settings.info(kind).clone();
        let others = self.servers.values().map(|server| &server.info);
        match kind {
            PortKind::Route => {
                info.cluster = self.cluster.clone();
                info.cluster_dynamic = self.is_name_dynamic;
                info.ldm = self.is_lame_duck;
            }
            PortKind::Gateway => {
                info.gateway_urls.extend(others.map(|other| other.gateway_url.clone()).filter(|url| !url.is_empty()))
            }
            PortKind::Leafnode => {
                info.cluster.clone_from(&self.cluster);
                if !info.jetstream && self.may_forward() {
                    info.frames = REPLICATION_VERSION;
                }
                info.ws_connect_urls = self.client_urls(&[], |other| &other.ws_connect_urls);
                info.leafnode_urls
                    .get_or_insert_default()
                    .extend(others.filter_map(|other| other.leafnode_urls.as_ref()?.first().cloned()));
            }
        }
        info
    }

    /// The ports of one kind on which the servers of the cluster accept clients, beginning with `own`.
    fn client_urls(&self, own: &[String], of_other: fn(&PeerInfo) -> &[String]) -> Vec<String> {
        if !self.has_had_routes || self.settings.options.cluster.no_advertise {
            return Vec::new();
        }
        let own = own.iter().filter(|_| !self.is_lame_duck);
        let others = self.servers.values().filter(|server| !server.info.ldm).flat_map(|server| of_other(&server.info));
        let mut seen = BTreeSet::new();
        own.chain(others).filter(|url| seen.insert(*url)).cloned().collect()
    }

    pub(crate) fn facts(&self) -> ClusterFacts {
        let connect_urls = self.client_urls(&self.settings.addresses.clients, |other| &other.connect_urls);
        let ws_connect_urls = self.client_urls(&self.settings.addresses.websocket, |other| &other.ws_connect_urls);
        ClusterFacts { name: self.cluster.clone(), connect_urls, ws_connect_urls }
    }

    pub(crate) fn enter_lame_duck_mode(&mut self) {
        self.is_lame_duck = true;
        self.send_to_servers(&self.info(PortKind::Route));
    }

    pub(crate) fn stop(&mut self) {
        self.is_stopped = true;
        self.targets.clear();
    }

    /// The connections to open now, and when the next one is due.
    pub(crate) fn poll_dials(&mut self, now: Moment) -> (Vec<Dial>, Option<Moment>) {
        self.follow_replication(now);
        let migration_due = self.follow_lost_hubs(now);
        let idle = self.targets.iter().filter(|(_, target)| !target.is_busy);
        let wanted = idle.filter_map(|(id, target)| Some((target.due, self.dial_for(*id, target)?)));
        let (due, later): (Vec<_>, Vec<_>) = wanted.partition(|(due, _)| *due <= now);
        for (_, dial) in &due {
            self.targets.entry(dial.target).and_modify(|target| {
                target.is_busy = true;
                target.turn += 1;
            });
        }
        (
            due.into_iter().map(|(_, dial)| dial).collect(),
            later.into_iter().map(|(due, _)| due).chain(migration_due).min(),
        )
    }

    /// The next connection that a target lacks.
    fn dial_for(&self, id: TargetId, target: &Target) -> Option<Dial> {
        match &target.goal {
            Goal::Route(route) => self.route_dial(id, target, route),
            Goal::Gateway(name) => self.gateway_dial(id, target, name),
            Goal::Leafnode(remote) => self.leafnode_dial(id, target, remote),
            Goal::ReplicationLink(goal) => self.replication_dial(id, target, goal),
            Goal::Forwarding(forwarding) => self.forwarding_dial(id, target, forwarding),
        }
    }

    /// Notes the connection of a dial; `false` if it is no longer wanted.
    pub(crate) fn dial_connected(&mut self, id: TargetId, connection: ConnectionId) -> bool {
        self.targets.get_mut(&id).map(|target| target.connection = Some(connection)).is_some()
    }

    /// Notes that the other server has accepted a solicited connection.
    pub(crate) fn dial_succeeded(&mut self, id: TargetId) {
        let Some(target) = self.targets.get_mut(&id) else { return };
        target.failures = 0;
        target.was_connected = true;
        target.lost_at = None;
        target.logged.clear();
        // A server needs further routes; a cluster or hub stays busy with its one connection.
        if matches!(target.goal, Goal::Route(_) | Goal::ReplicationLink(_)) {
            target.is_busy = false;
            target.connection = None;
        }
    }

    /// Returns the number of the attempt if it should be logged: each cause once, and then as often as configured.
    pub(crate) fn dial_failed(&mut self, id: TargetId, cause: &str, now: Moment) -> Option<u64> {
        let target = self.targets.get_mut(&id)?;
        let limits = &self.settings.options.limits;
        let attempt = target.failures + 1;
        let every = if target.was_connected { limits.reconnect_error_reports } else { limits.connect_error_reports };
        let is_own = matches!(&target.goal, Goal::Route(route) if !route.own_addresses.is_empty());
        // The route or gateway reports a server that is gone. This is about one that has routes, but can't be reached.
        let is_early = matches!(target.goal, Goal::ReplicationLink(_)) && attempt != REPLICATION_ATTEMPT_LOGGED;
        let is_logged = !is_own && !is_early && (target.is_new_cause(cause) || every > 1 && attempt % every == 0);
        self.retry(id, 0, None, now);
        is_logged.then_some(attempt)
    }

    /// Notes that a connection is closed. `delay` replaces the usual one before it is solicited again.
    pub(crate) fn closed(&mut self, connection: ConnectionId, delay: Option<Duration>, now: Moment) {
        self.inbound_gateways.remove(&connection);
        self.accepted_leafnodes.remove(&connection);
        self.gateway_closed(connection);
        self.end_forwarding(connection);
        self.route_closed(connection, delay.filter(|delay| !delay.is_zero()).unwrap_or(RETRY_DELAY), now);
        self.replication_closed(connection, delay, now);
        if let Some((id, _)) = self.targets.iter().find(|(_, target)| target.connection == Some(connection)) {
            self.retry(*id, HANDSHAKE_RETRIES, delay, now);
        }
    }

    /// Counts a failure and sets the time of the next attempt. A gossiped target is dropped after too many.
    fn retry(&mut self, id: TargetId, spare_retries: u64, delay: Option<Duration>, now: Moment) {
        let Some(target) = self.targets.get_mut(&id) else { return };
        let options = &self.settings.options;
        if let Goal::ReplicationLink(goal) = &mut target.goal {
            goal.end_doubt();
        }
        let (usual, has_backoff, retries, is_alive) = match &target.goal {
            Goal::Route(route) => (
                RETRY_DELAY,
                options.cluster.connect_backoff,
                options.cluster.connect_retries,
                self.servers.contains_key(&route.server_id),
            ),
            Goal::Gateway(_) => {
                // Each server of the cluster gets its attempts.
                let retries =
                    options.gateway.connect_retries.saturating_add(1).saturating_mul(target.urls().count() as u64);
                (
                    RETRY_DELAY,
                    options.gateway.connect_backoff,
                    retries,
                    !target.inbound.is_disjoint(&self.inbound_gateways),
                )
            }
            Goal::Leafnode(_) => (options.leafnodes.reconnect_interval, false, 0, true),
            Goal::Forwarding(_) => (RETRY_DELAY, false, 0, true),
            Goal::ReplicationLink(goal) => {
                // A delay is given if the other server has responded.
                if delay.is_none() {
                    self.replication.record_failure(goal);
                }
                (
                    if target.failures < REPLICATION_ATTEMPT_LOGGED { REPLICATION_RETRY_DELAY } else { RETRY_DELAY },
                    false,
                    0,
                    true,
                )
            }
        };
        // A balancer may never lead to the server that is wanted, so immediate attempts become rarer.
        let is_balanced = matches!(&target.goal, Goal::Route(route) if route.is_balanced);
        let attempts = u32::try_from(target.failures.saturating_pow(2)).unwrap_or(u32::MAX);
        let least =
            if is_balanced { BALANCER_DELAY.saturating_mul(attempts).min(RETRY_DELAY_MAX) } else { Duration::ZERO };
        let delay = delay.map(|delay| delay.max(least));
        let backoff = (RETRY_DELAY * (1 << target.failures.min(5))).min(RETRY_DELAY_MAX);
        target.due = now
            + delay.unwrap_or(if has_backoff { backoff } else { usual })
            + Duration::from_millis(self.rng.below(JITTER_MILLIS));
        target.is_busy = false;
        target.connection = None;
        target.failures += 1;
        target.lost_at.get_or_insert(now);
        if !target.is_configured() && !is_alive && target.failures > retries.saturating_add(spare_retries) {
            self.targets.remove(&id);
        }
    }

    fn add_target(&mut self, target: Target) {
        if !self.is_stopped && (target.is_configured() || self.targets.len() < TARGETS_MAX) {
            self.next_target.0 += 1;
            self.targets.insert(self.next_target, target);
        }
    }

    /// Removes targets, and closes the connections that they are busy with.
    fn remove_targets(&mut self, reason: ClosedReason, is_removed: impl Fn(&Target) -> bool) -> Vec<Target> {
        let removed: Vec<_> =
            self.targets.extract_if(.., |_, target| is_removed(target)).map(|(_, target)| target).collect();
        self.effects.extend(removed.iter().filter_map(|target| Some((target.connection?, Effect::Close(reason)))));
        removed
    }

    fn send(&mut self, connections: impl IntoIterator<Item = ConnectionId>, info: &PeerInfo) {
        let line = info.line();
        self.effects.extend(connections.into_iter().map(|connection| (connection, Effect::Send(line.clone()))));
    }
}
