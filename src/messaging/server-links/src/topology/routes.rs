//! The servers of this cluster: their pools, duplicate connections, gossip, and the name of the cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use clock::Moment;
use options::ServerUrl;
use protocol::{ClosedReason, PeerInfo};
use server_core::ConnectionId;

use super::target::{Dial, Goal, Purpose, RouteGoal, Target, TargetId, is_address, is_same_port, parse_url};
use super::{Effect, JITTER_MILLIS, Topology};
use crate::settings::{PeerSettings, PortKind};

/// Values of `gossip_mode`: who forwards the INFO of the route that results from gossip.
const GOSSIP_BY_ACCEPTOR: u8 = 0;
const GOSSIP_BY_NEITHER: u8 = 1;
const GOSSIP_BY_BOTH: u8 = 2;
/// The largest pool that another server may ask for.
const POOL_SIZE_MAX: i64 = 4096;

/// The place of a route among those to one server.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Slot {
    Pool(i64),
    Pinned(String),
    /// One of the two servers has no pool.
    Only,
}

/// Why a route is not added.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum RouteRefusal {
    Duplicate,
    /// With the text of `-ERR`.
    Invalid(String),
}

/// What the cluster name of another server means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NameVerdict {
    Same,
    Adopted,
    /// The other server will adopt this one's name.
    Prevails,
    Conflict,
}

/// A server that this one has routes to.
#[derive(Clone, Debug)]
pub(super) struct Server {
    pub(super) info: PeerInfo,
    routes: BTreeMap<Slot, ConnectionId>,
    /// Accounts that it has asked to pin after a reload.
    pinned: BTreeSet<String>,
}

impl Topology {
    pub(super) fn configure_routes(&mut self, old: &PeerSettings) {
        let new = Arc::clone(&self.settings);
        let urls = if new.options.cluster.listen.port.is_some() { &new.options.cluster.routes[..] } else { &[] };
        if let Some(named) = urls.iter().find(|url| !is_address(url)) {
            self.route_host = Some(named.host.clone());
        }
        self.follow_logins(urls);
        let is_removed = |target: &Target| {
            matches!(target.goal, Goal::Route(_)) && target.configured.iter().any(|url| !urls.contains(url))
        };
        for target in self.remove_targets(ClosedReason::RouteRemoved, is_removed) {
            if let Goal::Route(route) = target.goal {
                for server_id in route.earlier_servers.into_iter().chain([route.server_id]) {
                    if !self.is_configured_server(&server_id) {
                        self.remove_targets(ClosedReason::RouteRemoved, |target| is_learnt(target, &server_id));
                        self.close_routes(ClosedReason::RouteRemoved, |id, _| id == server_id);
                        self.replication.dismiss(server_id);
                    }
                }
            }
        }
        for url in urls {
            if !self.route_targets().any(|(target, _)| target.configured.contains(url)) {
                self.add_target(Target::new(Goal::Route(RouteGoal::default()), vec![url.clone()], 0));
            }
        }
        self.close_routes(ClosedReason::RouteRemoved, |_, slot| match slot {
            Slot::Pinned(account) => {
                new.pool_size() == 0 || old.pinned.contains(account) && !new.pinned.contains(account)
            }
            Slot::Pool(_) | Slot::Only => old.pool_size() != new.pool_size(),
        });
        for server in self.servers.values_mut() {
            server.pinned.retain(|account| !new.pinned.contains(account));
        }
        for account in new.pinned.iter().filter(|account| new.pool_size() > 0 && !old.pinned.contains(account)) {
            let route_account = account.clone();
            let route_acc_add_reqid = self.rng.alphanumeric(22);
            let pooled = self.servers.values().filter(|server| server.info.route_pool_size > 0);
            let routes: Vec<_> = pooled.filter_map(|server| server.routes.values().next().copied()).collect();
            self.send(
                routes,
                &PeerInfo {
                    route_pool_size: new.pool_size(),
                    route_account,
                    route_acc_add_reqid,
                    ..PeerInfo::default()
                },
            );
        }
    }

    /// Gives each configured route the new login of its URL. It is the same server as before, so its connections stay.
    fn follow_logins(&mut self, urls: &[ServerUrl]) {
        for url in urls {
            if self.route_targets().any(|(target, _)| target.configured.contains(url)) {
                continue;
            }
            let routes = self.targets.values_mut().filter(|target| matches!(target.goal, Goal::Route(_)));
            let mut outdated = routes.flat_map(|target| &mut target.configured).filter(|old| !urls.contains(old));
            if let Some(old) = outdated.find(|old| old.without_login() == url.without_login()) {
                old.clone_from(url);
            }
        }
    }

    pub(super) fn route_dial(&self, id: TargetId, target: &Target, route: &RouteGoal) -> Option<Dial> {
        // A host name may get further addresses; an IP address stays this server's own.
        if !route.own_addresses.is_empty() && target.urls().all(is_address) {
            return None;
        }
        let server = self.servers.get(&route.server_id);
        let mut missing = server.map_or_else(|| vec![Slot::Only], |server| self.missing_slots(server));
        let earlier = route.earlier_servers.iter().filter_map(|id| self.servers.get(id));
        missing.extend(earlier.flat_map(|server| self.missing_slots(server)));
        // After a failure another slot has its turn, so that a rejected account does not keep the others out.
        let account = match &missing[usize::try_from(target.failures).unwrap_or_default().checked_rem(missing.len())?] {
            Slot::Pinned(account) => account.clone(),
            Slot::Pool(_) | Slot::Only => String::new(),
        };
        let cluster = &self.settings.options.cluster;
        let dial = target.dial(
            id,
            Purpose::Route { account, gossip_mode: route.gossip_mode },
            cluster.tls.as_ref(),
            &cluster.routes,
        )?;
        let dial = dial.or_login(&cluster.auth);
        let tls_name = dial.tls_name.clone().or_else(|| self.route_host.clone().filter(|_| is_address(&dial.url)));
        Some(Dial { tls_name, address: server.and(route.address), own_addresses: route.own_addresses.clone(), ..dial })
    }

    /// The size of the pool with a server; `None` if one of the two has no pool.
    fn pool_size_with(&self, info: &PeerInfo) -> Option<i64> {
        let own = self.settings.pool_size();
        (own > 0 && info.route_pool_size > 0).then(|| own.max(info.route_pool_size).min(POOL_SIZE_MAX))
    }

    fn missing_slots(&self, server: &Server) -> Vec<Slot> {
        let mut slots = match self.pool_size_with(&server.info) {
            None => vec![Slot::Only],
            Some(size) => (0..size)
                .map(Slot::Pool)
                .chain(self.pinned_accounts(&server.info.server_id).into_iter().map(Slot::Pinned))
                .collect(),
        };
        slots.retain(|slot| !server.routes.contains_key(slot));
        slots
    }

    /// The accounts that have routes of their own to a server.
    pub(crate) fn pinned_accounts(&self, server_id: &str) -> BTreeSet<String> {
        self.settings
            .pinned
            .iter()
            .chain(self.servers.get(server_id).into_iter().flat_map(|server| &server.pinned))
            .cloned()
            .collect()
    }

    /// Pins an account because another server has.
    pub(crate) fn pin_account(&mut self, server_id: &str, account: String) {
        if let Some(server) = self.servers.get_mut(server_id).filter(|_| !self.settings.pinned.contains(&account)) {
            server.pinned.insert(account);
            self.refresh_pool(server_id);
        }
    }

    /// Makes the routes of the pool with a server check which accounts they carry.
    pub(crate) fn refresh_pool(&mut self, server_id: &str) {
        let routes = self.servers.get(server_id).into_iter().flat_map(|server| &server.routes);
        let pool = routes.filter(|(slot, _)| matches!(slot, Slot::Pool(_)));
        self.effects.extend(pool.map(|(_, route)| (*route, Effect::Refresh)));
    }

    /// Whether both servers have accepted the route of an account.
    pub(crate) fn has_pinned_route(&self, server_id: &str, account: &str) -> bool {
        let route = self.servers.get(server_id).and_then(|server| server.routes.get(&Slot::Pinned(account.to_owned())));
        route.is_some_and(|route| self.targets.values().all(|target| target.connection != Some(*route)))
    }

    /// Compares cluster names. A generated name yields to a configured one, and to a generated one that sorts after it.
    pub(crate) fn compare_name(&mut self, name: &str, is_dynamic: bool) -> NameVerdict {
        if name == self.cluster {
            return NameVerdict::Same;
        }
        if !self.is_name_dynamic || name.is_empty() || is_dynamic && name < self.cluster.as_str() {
            return if is_dynamic { NameVerdict::Prevails } else { NameVerdict::Conflict };
        }
        self.cluster = name.to_owned();
        self.is_name_dynamic = is_dynamic;
        // All of these know the old name.
        self.close_routes(ClosedReason::ClusterNameConflict, |_, _| true);
        self.reconnect_remotes();
        NameVerdict::Adopted
    }

    /// Closes the leafnode connections that this server has opened, because their hubs know its old cluster name.
    pub(super) fn reconnect_remotes(&mut self) {
        let remotes = self.targets.values().filter(|target| matches!(target.goal, Goal::Leafnode(_)));
        let connections = remotes.filter_map(|target| target.connection);
        self.effects
            .extend(connections.map(|connection| (connection, Effect::Close(ClosedReason::ClusterNameConflict))));
    }

    /// Notes which server a dial has reached.
    pub(crate) fn identify(&mut self, id: TargetId, info: &PeerInfo, address: SocketAddr) {
        let server_id = info.server_id.as_str();
        let Some(Target { goal: Goal::Route(route), configured, .. }) = self.targets.get_mut(&id) else { return };
        if server_id == self.settings.server_id() {
            // Any other address may lead to another server next time.
            let is_local = address.ip().is_unspecified() || address.ip().is_loopback();
            let is_own = |own: &SocketAddr| *own == address || is_local && own.port() == address.port();
            if self.settings.addresses.routes.iter().any(is_own) {
                route.own_addresses.push(address);
            } else {
                route.is_balanced = true;
                let last = route.server_id.clone();
                self.dial_directly(&last);
            }
            return;
        }
        let earlier = std::mem::replace(&mut route.server_id, server_id.to_owned());
        let is_same_address = route.address.replace(address) == Some(address);
        // A server that has restarted has a new ID too, while its old routes may still seem open.
        if is_same_address && self.servers.get(&earlier).is_some_and(|it| it.info.server_name != info.server_name) {
            route.is_balanced = true;
            route.earlier_servers.insert(earlier.clone());
        }
        route.earlier_servers.retain(|id| self.servers.contains_key(id));
        if route.is_balanced {
            self.dial_directly(&earlier);
        } else if !configured.is_empty() {
            self.targets.retain(|_, target| !is_learnt(target, server_id));
        }
    }

    /// Makes sure that the pool with a server does not depend on a balancer, which may never lead there again.
    fn dial_directly(&mut self, server_id: &str) {
        let Some(info) = self.servers.get(server_id).map(|server| &server.info) else { return };
        let Some(url) = parse_url(&info.ip) else { return };
        let address = url.host.parse().ok().zip(url.port).map(|(ip, port)| SocketAddr::new(ip, port));
        let is_dialled = self.route_targets().any(|(target, route)| {
            if !route.is_balanced {
                return route.server_id == server_id;
            }
            // A server without `advertise` seems to have the address of its balancer.
            address.is_some() && route.address == address || target.urls().any(|known| is_same_port(known, &url))
        });
        if !is_dialled {
            self.add_target(learnt_target(info, GOSSIP_BY_ACCEPTOR));
        }
    }

    /// Gives a connection its slot. On a solicited one, it sends the INFO that names the slot.
    pub(crate) fn add_route(
        &mut self,
        connection: ConnectionId,
        info: &PeerInfo,
        dial: Option<&Dial>,
    ) -> Result<Slot, RouteRefusal> {
        let (account, gossip_mode) = match dial.map(|dial| &dial.purpose) {
            Some(Purpose::Route { account, gossip_mode }) => (account, *gossip_mode),
            Some(Purpose::Gateway(_) | Purpose::Leafnode(_) | Purpose::ReplicationLink { .. }) | None => {
                (&info.route_account, info.gossip_mode)
            }
        };
        if let Some(server) = self.servers.get_mut(&info.server_id) {
            server.info.route_pool_size = info.route_pool_size;
        }
        let chosen = dial.and_then(|dial| self.account_behind_balancer(dial, &info.server_id, account));
        let account = chosen.as_ref().unwrap_or(account);
        let slot = self.choose_slot(info, account, dial.is_some())?;
        let is_new = !self.servers.contains_key(&info.server_id);
        let server = self.servers.entry(info.server_id.clone()).or_insert_with(|| Server {
            info: info.clone(),
            routes: BTreeMap::new(),
            pinned: BTreeSet::new(),
        });
        if let Some(taken) = server.routes.get(&slot).copied() {
            // Both servers have solicited the slot at once, and would each close the other's connection. nats-server never
            // yields; between two of ours, the one with the higher ID does.
            let is_unconfirmed = self.targets.values().any(|target| target.connection == Some(taken));
            let yields = info.implementation.is_empty() || info.server_id.as_str() < self.settings.server_id();
            if dial.is_some() || !is_unconfirmed || !yields {
                return Err(RouteRefusal::Duplicate);
            }
            self.effects.push((taken, Effect::Close(ClosedReason::DuplicateRoute)));
        }
        server.routes.insert(slot.clone(), connection);
        self.replication.readmit(&info.server_id);
        if dial.is_some() {
            self.dial_directly(&info.server_id);
        }
        let is_first = matches!(slot, Slot::Pool(0) | Slot::Only);
        if dial.is_some() {
            let route_pool_idx = if let Slot::Pool(index) = slot { index } else { 0 };
            self.send(
                [connection],
                &PeerInfo { route_pool_idx, route_account: account.clone(), gossip_mode, ..self.info(PortKind::Route) },
            );
        }
        if is_new {
            self.has_had_routes = true;
            self.send_own_urls();
            self.compare_domains();
        }
        if is_first {
            self.send_gateways_to_route(connection);
        }
        if is_first || !account.is_empty() {
            self.gossip(
                &PeerInfo { nonce: String::new(), route_account: account.clone(), gossip_mode, ..info.clone() },
                dial,
            );
        }
        Ok(slot)
    }

    /// The account to use instead of `wanted`, if a balancer has chosen a server that lacks another route.
    fn account_behind_balancer(&self, dial: &Dial, server_id: &str, wanted: &str) -> Option<String> {
        self.targets
            .get(&dial.target)
            .filter(|target| matches!(&target.goal, Goal::Route(route) if route.is_balanced))?;
        let Some(server) = self.servers.get(server_id) else { return Some(String::new()) };
        let account = |slot| if let Slot::Pinned(account) = slot { account } else { String::new() };
        let missing: Vec<String> = self.missing_slots(server).into_iter().map(account).collect();
        missing.first().filter(|_| missing.iter().all(|account| account != wanted)).cloned()
    }

    fn choose_slot(&self, info: &PeerInfo, account: &str, is_solicited: bool) -> Result<Slot, RouteRefusal> {
        let invalid = |text| Err(RouteRefusal::Invalid(text));
        let is_free =
            |slot: &Slot| self.servers.get(&info.server_id).is_none_or(|server| !server.routes.contains_key(slot));
        match (self.pool_size_with(info), account) {
            (None, "") => Ok(Slot::Only),
            (None, _) => {
                invalid(format!("Not possible to have a dedicated route for account {account:?} between those servers"))
            }
            (Some(size), "") if is_solicited => (0..size).map(Slot::Pool).find(is_free).ok_or(RouteRefusal::Duplicate),
            (Some(size), "") if (0..size).contains(&info.route_pool_idx) => Ok(Slot::Pool(info.route_pool_idx)),
            (Some(_), "") => invalid(format!(
                "Invalid route pool index: {} - pool size is {}",
                info.route_pool_idx, info.route_pool_size
            )),
            (Some(_), _) if self.pinned_accounts(&info.server_id).contains(account) => {
                Ok(Slot::Pinned(account.to_owned()))
            }
            (Some(_), _) => invalid(format!("No route for account {account:?}")),
        }
    }

    /// Forwards the INFO of a new route to the other servers, unless the gossip that has caused it has reached them.
    fn gossip(&mut self, info: &PeerInfo, dial: Option<&Dial>) {
        let mut effects = Vec::new();
        for (id, server) in self.servers.iter().filter(|(id, _)| **id != info.server_id) {
            let gossip_mode = match (dial, info.gossip_mode) {
                (Some(dial), _) if dial.is_configured => GOSSIP_BY_BOTH,
                (Some(_), GOSSIP_BY_BOTH) => GOSSIP_BY_ACCEPTOR,
                (Some(_), _) | (None, GOSSIP_BY_NEITHER) => return,
                (None, _) if self.is_configured_server(id) => GOSSIP_BY_BOTH,
                (None, _) => GOSSIP_BY_NEITHER,
            };
            if let Some(route) =
                self.best_route(server).filter(|_| info.route_account.is_empty() || server.info.route_pool_size > 0)
            {
                effects.push((route, Effect::Send(PeerInfo { gossip_mode, ..info.clone() }.line())));
            }
        }
        self.effects.append(&mut effects);
    }

    /// Connects to a server that another one has named, unless that is under way or done.
    pub(crate) fn handle_route_gossip(&mut self, info: &PeerInfo) {
        let Some(url) = parse_url(&info.ip) else { return };
        // A server that has connected here opens its other routes itself, except that nats-server needs gossip for pinned ones.
        let is_known = self.servers.get(&info.server_id).is_some_and(|server| {
            !server.info.implementation.is_empty()
                || !self.missing_slots(server).contains(&Slot::Pinned(info.route_account.clone()))
        });
        if is_known || info.server_id == self.settings.server_id() {
            return;
        }
        for target in self.targets.values_mut() {
            let has_url = target.urls().any(|known| is_same_port(known, &url));
            let Goal::Route(route) = &target.goal else { continue };
            if route.is_balanced && !has_url {
                continue;
            }
            // A server that has crashed and come back has a new ID, while its old routes may still seem open.
            if route.server_id == info.server_id
                || has_url && !self.servers.contains_key(&route.server_id) && route.own_addresses.is_empty()
            {
                target.due = Moment::default();
                target.failures = 0;
                return;
            }
        }
        self.add_target(learnt_target(info, info.gossip_mode));
    }

    /// Notes that a server is in lame duck mode.
    pub(crate) fn handle_lame_duck(&mut self, server_id: &str) {
        if let Some(server) = self.servers.get_mut(server_id) {
            server.info.ldm = true;
        }
    }

    pub(super) fn route_closed(&mut self, connection: ConnectionId, delay: Duration, now: Moment) {
        let found =
            self.servers.iter_mut().find(|(_, server)| server.routes.values().any(|route| *route == connection));
        let Some((id, server)) = found else { return };
        let id = id.clone();
        server.routes.retain(|_, route| *route != connection);
        if server.routes.is_empty() {
            self.servers.remove(&id);
            self.send_own_urls();
        }
        for target in self.targets.values_mut().filter(|target| !target.is_busy && target.due <= now) {
            if let Goal::Route(route) = &mut target.goal
                && route.leads_to(&id)
            {
                // The other servers may have lost it as well.
                route.gossip_mode = GOSSIP_BY_BOTH;
                target.due = now + delay + Duration::from_millis(self.rng.below(JITTER_MILLIS));
            }
        }
    }

    pub(crate) fn is_configured_server(&self, server_id: &str) -> bool {
        self.route_targets().any(|(target, route)| target.is_configured() && route.server_id == server_id)
    }

    /// Sends an INFO to each server of the cluster.
    pub(super) fn send_to_servers(&mut self, info: &PeerInfo) {
        let routes: Vec<_> = self.servers.values().filter_map(|server| self.best_route(server)).collect();
        self.send(routes, info);
    }

    /// A route to a server, if possible one that it can no longer reject as a duplicate.
    fn best_route(&self, server: &Server) -> Option<ConnectionId> {
        server
            .routes
            .values()
            .copied()
            .min_by_key(|route| self.targets.values().any(|target| target.connection == Some(*route)))
    }

    /// Sends gateways and leafnodes the ports of this cluster, which have changed.
    fn send_own_urls(&mut self) {
        // A server that stops closes its routes. The other servers are still there, and its leafnodes need them next.
        if self.is_stopped {
            return;
        }
        self.send(self.inbound_gateways.clone(), &self.info(PortKind::Gateway));
        let leafnodes: Vec<_> = self.accepted_leafnodes.keys().copied().collect();
        self.send(leafnodes, &self.info(PortKind::Leafnode));
    }

    pub(super) fn close_routes(&mut self, reason: ClosedReason, is_closed: impl Fn(&str, &Slot) -> bool) {
        for (id, server) in &self.servers {
            self.effects.extend(
                server
                    .routes
                    .iter()
                    .filter(|(slot, _)| is_closed(id, slot))
                    .map(|(_, route)| (*route, Effect::Close(reason))),
            );
        }
    }

    pub(super) fn route_targets(&self) -> impl Iterator<Item = (&Target, &RouteGoal)> {
        self.targets
            .values()
            .filter_map(|target| if let Goal::Route(route) = &target.goal { Some((target, route)) } else { None })
    }
}

/// The target for the address that a server has named itself.
fn learnt_target(info: &PeerInfo, gossip_mode: u8) -> Target {
    let route = RouteGoal { server_id: info.server_id.clone(), gossip_mode, ..RouteGoal::default() };
    let mut target = Target::new(Goal::Route(route), Vec::new(), 0);
    target.discover(std::slice::from_ref(&info.ip));
    target
}

fn is_learnt(target: &Target, server_id: &str) -> bool {
    !target.is_configured() && matches!(&target.goal, Goal::Route(route) if route.server_id == server_id)
}
