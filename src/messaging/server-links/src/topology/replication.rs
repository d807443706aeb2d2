//! The two connections for frames between each pair of servers with JetStream.
//!
//! Both servers solicit them, because only one may be able to reach the other, and because a server whose attempt fails
//! knows at once that the other one is gone. If both succeed, the connection that the lower ID has solicited stays.
//!
//! Silence proves nothing for seconds, which is too long for a failover. The price of not waiting is
//! that a server which cannot reach another one takes every closed connection for its end. That costs a pre-vote.
//!
//! A connection that has been silent for seconds gets one attempt beside it, which ends with the other server's INFO. That tells a
//! server which is gone from a connection on which TCP has not retransmitted since an outage.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clock::Moment;
use protocol::{ClosedReason, PeerInfo};
use server_core::{ConnectionId, Neighbours};

use super::target::{Dial, Goal, Purpose, Target, TargetId, is_same_port, parse_url};
use super::{Effect, Topology};
use crate::settings::PortKind;

/// The delay before a connection is solicited again, and the head start of the server with the lower ID.
pub(super) const REPLICATION_RETRY_DELAY: Duration = Duration::from_millis(250);

/// How often a balancer must have led back to this server before a first start stops waiting for it.
const BALANCER_ATTEMPTS: u64 = 5;

/// One connection for frames that this server solicits.
#[derive(Clone, Debug)]
pub(super) struct ReplicationLinkGoal {
    is_bulk: bool,
    /// The other cluster, if the URL is that of a gateway port.
    gateway: Option<String>,
    /// Behind a gateway port, it is empty until a connection has shown it.
    server_id: String,
    /// The server behind the gateway port does not share JetStream with this one. If that changes, it connects.
    is_unrelated: bool,
    /// One attempt is due although the connection exists.
    is_in_doubt: bool,
}

impl ReplicationLinkGoal {
    /// Notes the end of an attempt.
    pub(super) fn end_doubt(&mut self) {
        self.is_in_doubt = false;
    }
}

/// The connections for frames that exist.
#[derive(Clone, Debug, Default)]
pub(super) struct ReplicationLinks {
    /// By server and whether it is the one for catch-up.
    links: BTreeMap<(String, bool), ReplicationSender>,
    serial: u64,
    /// Servers that have lost their connection and not accepted a new one.
    refused: Vec<String>,
    /// Servers whose routes a reload has removed, and that have had none since.
    dismissed: BTreeSet<String>,
}

#[derive(Clone, Debug)]
struct ReplicationSender {
    connection: ConnectionId,
    /// Unlike its ID, the name of the server stays the same after a restart.
    name: String,
    /// Whether the server with the lower ID has solicited it.
    is_preferred: bool,
    /// Whether a frame has arrived.
    is_confirmed: bool,
    /// Whether the server belongs to another JetStream cluster.
    is_foreign: bool,
}

impl ReplicationLinks {
    fn get(&self, server_id: &str, is_bulk: bool) -> Option<&ReplicationSender> {
        self.links.get(&(server_id.to_owned(), is_bulk))
    }

    fn is_confirmed(&self, server_id: &str) -> bool {
        self.get(server_id, false).is_some_and(|link| link.is_confirmed)
    }

    pub(super) fn dismiss(&mut self, server_id: String) {
        self.dismissed.insert(server_id);
    }

    pub(super) fn readmit(&mut self, server_id: &str) {
        self.dismissed.remove(server_id);
    }

    /// Notes a failed attempt.
    pub(super) fn record_failure(&mut self, goal: &ReplicationLinkGoal) {
        let id = &goal.server_id;
        if !goal.is_bulk && !id.is_empty() && self.get(id, false).is_none() && !self.refused.contains(id) {
            self.refused.push(id.clone());
        }
    }
}

impl Topology {
    /// Whether this server and another one replicate the same JetStream.
    pub(crate) fn shares_jetstream(&self, info: &PeerInfo) -> bool {
        let own = self.settings.info(PortKind::Route);
        own.frames > 0 && info.frames > 0 && own.domain == info.domain
    }

    /// Whether a server belongs to another JetStream cluster, so that it gets no routes.
    pub(crate) fn is_foreign(&self, server_id: &str) -> bool {
        self.replication.get(server_id, false).is_some_and(|link| link.is_foreign)
    }

    /// Whether the server of an INFO has lost its connection for frames, and JetStream has accepted another process of its name.
    pub(crate) fn has_restarted(&self, info: &PeerInfo) -> bool {
        if !self.shares_jetstream(info) || self.replication.get(&info.server_id, false).is_some() {
            return false;
        }
        self.replication.links.iter().any(|((server_id, _), link)| {
            link.is_confirmed && link.name == info.server_name && *server_id != info.server_id
        })
    }

    /// Whether a reload has removed the routes to a server, so that it gets no frames either.
    pub(crate) fn is_dismissed(&self, server_id: &str) -> bool {
        self.replication.dismissed.contains(server_id)
    }

    /// Adds a target for each server that may have JetStream, and removes those of servers that have left.
    pub(super) fn follow_replication(&mut self, now: Moment) {
        let mut wanted = Vec::new();
        if self.settings.info(PortKind::Route).frames > 0 {
            let related = self.servers.values().filter(|server| self.shares_jetstream(&server.info));
            wanted.extend(related.map(|server| (None, server.info.server_id.clone(), server.info.ip.clone())));
            for (name, urls) in self.known_gateways() {
                wanted.extend(urls.into_iter().map(|url| (Some(name.clone()), String::new(), url)));
            }
        }
        let fits = |target: &Target,
                    goal: &ReplicationLinkGoal,
                    (gateway, server_id, url): &(Option<String>, String, String)| {
            goal.gateway == *gateway
                && if gateway.is_some() { has_url(target, url) } else { goal.server_id == *server_id }
        };
        let replication = &self.replication;
        self.targets.retain(|_, target| {
            let Goal::ReplicationLink(goal) = &target.goal else { return true };
            // The attempt that follows a lost connection shows whether the server is gone.
            let must_try = !goal.is_bulk && target.was_connected && target.failures == 0;
            target.is_busy
                || must_try
                || replication.get(&goal.server_id, false).is_some()
                || wanted.iter().any(|wanted| fits(target, goal, wanted))
        });
        for wanted in &wanted {
            for is_bulk in [false, true] {
                if self
                    .replication_targets()
                    .any(|(target, goal)| goal.is_bulk == is_bulk && fits(target, goal, wanted))
                {
                    continue;
                }
                let (gateway, server_id, url) = wanted.clone();
                let due = self.turn_for(&server_id, now);
                let was_connected = self.replication.is_confirmed(&server_id);
                let goal = ReplicationLinkGoal { is_bulk, gateway, server_id, is_unrelated: false, is_in_doubt: false };
                let mut target = Target::new(Goal::ReplicationLink(goal), Vec::new(), 0);
                target.discover(&[url]);
                target.due = due;
                target.was_connected = was_connected;
                if target.urls().next().is_some() {
                    self.add_target(target);
                }
            }
        }
    }

    /// When this server solicits a connection that the other one may be opening.
    fn turn_for(&self, server_id: &str, now: Moment) -> Moment {
        if server_id.is_empty() || self.settings.server_id() < server_id { now } else { now + REPLICATION_RETRY_DELAY }
    }

    pub(super) fn replication_dial(&self, id: TargetId, target: &Target, goal: &ReplicationLinkGoal) -> Option<Dial> {
        let is_wanted = !goal.is_unrelated
            && (goal.is_in_doubt || self.replication.get(&goal.server_id, goal.is_bulk).is_none())
            && (!goal.is_bulk || self.replication.is_confirmed(&goal.server_id));
        if !is_wanted {
            return None;
        }
        let options = &self.settings.options;
        let purpose =
            Purpose::ReplicationLink { is_bulk: goal.is_bulk, gateway: goal.gateway.clone(), forwarding: None };
        if let Some(name) = &goal.gateway {
            let remote = options.gateway.gateways.iter().find(|remote| remote.name == *name);
            let mut urls = remote.map(|remote| remote.urls.clone()).unwrap_or_default();
            // The credentials in the URL of that very server come first.
            urls.sort_by_key(|url| !target.urls().any(|own| is_same_port(own, url)));
            let dial = target.dial(id, purpose, options.gateway.tls_for(name).as_ref(), &urls)?;
            return Some(dial.or_login(&options.gateway.auth));
        }
        self.dial_route_port(id, target, &goal.server_id, purpose)
    }

    /// An attempt at the route port of a server: by the URL of its route if there is one, else by that of `target`.
    pub(super) fn dial_route_port(
        &self,
        id: TargetId,
        target: &Target,
        server_id: &str,
        purpose: Purpose,
    ) -> Option<Dial> {
        let cluster = &self.settings.options.cluster;
        // A balancer leads to the right server only by chance, so it takes turns with the address of that server.
        let may_balance = target.failures % 2 == 1;
        let route =
            self.route_targets().find(|(_, route)| route.leads_to(server_id) && (may_balance || !route.is_balanced));
        let source = route.map_or(target, |(source, _)| source);
        let dial = source.dial(id, purpose, cluster.tls.as_ref(), &cluster.routes)?;
        let dial = dial.or_login(&cluster.auth);
        Some(Dial { address: route.and_then(|(_, route)| route.address), ..dial })
    }

    /// Notes which server a dial has reached. Returns whether the connection is of use.
    pub(crate) fn identify_replication(&mut self, id: TargetId, info: &PeerInfo) -> bool {
        let is_related = self.shares_jetstream(info) && info.server_id != self.settings.server_id();
        let Some(Target { goal: Goal::ReplicationLink(goal), .. }) = self.targets.get(&id) else { return false };
        let is_expected = is_related && goal.server_id == info.server_id;
        // Another server behind the URL of a route shows that it is a balancer, and not that the wanted server is gone.
        let wanted = self.servers.get(&goal.server_id).filter(|_| goal.gateway.is_none());
        if wanted.is_some_and(|wanted| wanted.info.server_name != info.server_name) {
            let server_id = goal.server_id.clone();
            for target in self.targets.values_mut().filter(|target| target.is_configured()) {
                if let Goal::Route(route) = &mut target.goal {
                    route.is_balanced |= route.server_id == server_id;
                }
            }
            return false;
        }
        if !is_expected {
            self.replication.record_failure(goal);
        }
        if goal.gateway.is_some() {
            let url = self.targets.get(&id).and_then(|target| target.urls().next()).map(options::ServerUrl::authority);
            self.name_gateway_server(&url.unwrap_or_default(), &info.server_id, is_related);
            return is_related;
        }
        if let Some(server) = self.servers.get_mut(&info.server_id) {
            server.info.frames = info.frames;
        }
        is_expected
    }

    fn name_gateway_server(&mut self, url: &str, server_id: &str, is_related: bool) {
        for target in self.targets.values_mut().filter(|target| has_url(target, url)) {
            if let Goal::ReplicationLink(goal @ ReplicationLinkGoal { gateway: Some(_), .. }) = &mut target.goal {
                goal.server_id = server_id.to_owned();
                goal.is_unrelated = !is_related;
            }
        }
    }

    /// Registers a connection, and returns its serial number; `None` if another one takes precedence, or none is wanted.
    pub(crate) fn add_replication(
        &mut self,
        connection: ConnectionId,
        info: &PeerInfo,
        is_bulk: bool,
        is_solicited: bool,
    ) -> Option<u64> {
        let is_preferred = is_solicited == (self.settings.server_id() < info.server_id.as_str());
        let prevails =
            |link: &ReplicationSender| !is_preferred && link.is_preferred || is_solicited && link.is_confirmed;
        if self.replication.get(&info.server_id, is_bulk).is_some_and(prevails) || self.is_dismissed(&info.server_id) {
            return None;
        }
        // A reload may have given it JetStream.
        if let Some(server) = self.servers.get_mut(&info.server_id) {
            server.info.frames = info.frames;
        } else if !is_solicited && !info.gateway.is_empty() {
            self.name_gateway_server(&info.gateway_url, &info.server_id, true);
        }
        let name = info.server_name.clone();
        let link = ReplicationSender { connection, name, is_preferred, is_confirmed: false, is_foreign: false };
        if let Some(old) = self.replication.links.insert((info.server_id.clone(), is_bulk), link) {
            self.effects.push((old.connection, Effect::Close(ClosedReason::DuplicateRoute)));
        }
        self.replication.refused.retain(|refused| is_bulk || *refused != info.server_id);
        self.replication.serial += 1;
        Some(self.replication.serial)
    }

    /// Notes that the first frame has arrived.
    pub(crate) fn confirm_replication(&mut self, connection: ConnectionId, now: Moment) {
        let found = self.replication.links.iter_mut().find(|(_, link)| link.connection == connection);
        let Some(((server_id, is_bulk), link)) = found else { return };
        link.is_confirmed = true;
        let server_id = server_id.clone();
        let is_bulk = *is_bulk;
        let due = self.turn_for(&server_id, now);
        for target in self.targets.values_mut() {
            match &target.goal {
                Goal::ReplicationLink(goal) if goal.server_id == server_id && goal.is_bulk == is_bulk => {
                    target.failures = 0;
                    target.was_connected = true;
                    target.due = now;
                }
                Goal::ReplicationLink(goal) if goal.server_id == server_id && !is_bulk => target.due = due,
                // It may be the URL of this server, and the first start waits until that is known.
                Goal::Route(route) if !is_bulk && route.server_id.is_empty() && route.own_addresses.is_empty() => {
                    target.due = now;
                }
                Goal::ReplicationLink(_)
                | Goal::Route(_)
                | Goal::Gateway(_)
                | Goal::Leafnode(_)
                | Goal::Forwarding(_) => {}
            }
        }
    }

    /// Makes one attempt to reach the server of a silent connection for the log.
    pub(crate) fn doubt_replication(&mut self, connection: ConnectionId, now: Moment) {
        let mut links = self.replication.links.iter();
        let Some(((server_id, _), _)) = links.find(|(_, link)| link.connection == connection && link.is_confirmed)
        else {
            return;
        };
        for target in self.targets.values_mut() {
            if let Goal::ReplicationLink(goal) = &mut target.goal
                && goal.server_id == *server_id
                && !goal.is_bulk
            {
                goal.is_in_doubt = true;
                target.failures = 0;
                target.due = now;
            }
        }
    }

    /// Notes whether the server on a connection belongs to another JetStream cluster, and closes its routes if so.
    pub(crate) fn set_foreign(&mut self, connection: ConnectionId, is_foreign: bool) {
        let found = self.replication.links.iter_mut().find(|(_, link)| link.connection == connection);
        let Some(((server_id, _), link)) = found else { return };
        link.is_foreign = is_foreign;
        let server_id = server_id.clone();
        self.close_routes(ClosedReason::RouteRemoved, |id, _| is_foreign && id == server_id);
    }

    /// Forgets a connection. After an error, the next attempt waits for `delay`.
    pub(super) fn replication_closed(&mut self, connection: ConnectionId, delay: Option<Duration>, now: Moment) {
        let closed = self.replication.links.extract_if(.., |_, link| link.connection == connection).next();
        let Some(((server_id, is_bulk), _)) = closed else { return };
        for target in self.targets.values_mut() {
            if matches!(&target.goal, Goal::ReplicationLink(goal) if goal.server_id == server_id && goal.is_bulk == is_bulk)
            {
                target.failures = 0;
                target.was_connected = true;
                target.due = now + delay.unwrap_or_default();
            }
        }
    }

    /// The servers that were found gone since the last call, and the state of those that the configuration names.
    pub(crate) fn take_replication_events(&mut self) -> (Vec<String>, Neighbours) {
        let mut neighbours = self.hub_neighbours();
        for (target, route) in self.route_targets().filter(|(target, _)| target.is_configured()) {
            let leads_back =
                !route.own_addresses.is_empty() || route.is_balanced && target.failures >= BALANCER_ATTEMPTS;
            if route.server_id.is_empty() && leads_back {
                continue;
            }
            let is_unrelated = self.servers.get(&route.server_id).is_some_and(|it| !self.shares_jetstream(&it.info));
            if !is_unrelated && !self.replication.is_confirmed(&route.server_id) {
                neighbours.unanswered.extend(target.urls().map(options::ServerUrl::authority));
            }
        }
        for (target, goal) in self.replication_targets().filter(|(_, goal)| goal.gateway.is_some() && !goal.is_bulk) {
            if !goal.is_unrelated && !self.replication.is_confirmed(&goal.server_id) {
                neighbours.unanswered.extend(target.urls().map(options::ServerUrl::authority));
            }
        }
        (std::mem::take(&mut self.replication.refused), neighbours)
    }

    fn replication_targets(&self) -> impl Iterator<Item = (&Target, &ReplicationLinkGoal)> {
        self.targets.values().filter_map(|target| {
            if let Goal::ReplicationLink(goal) = &target.goal { Some((target, goal)) } else { None }
        })
    }
}

fn has_url(target: &Target, url: &str) -> bool {
    parse_url(url).is_some_and(|url| target.urls().any(|own| is_same_port(own, &url)))
}
