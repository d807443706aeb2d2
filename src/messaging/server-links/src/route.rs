//! The handshake of a route, and the INFOs that follow it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use account::{AccountName, PeerRules};
use clock::Moment;
use protocol::{ClosedReason, PeerConnect, PeerInfo, ServerError};
use server_core::{AccountCounters, Batch, LogLine, OriginSupport, Peer, PeerKind, PeerTraits, Ping, name_hash};

use crate::exchange::Exchange;
use crate::permission;
use crate::topology::{NameVerdict, RouteRefusal, Slot};
use crate::wire::{Failure, Handled, Wire, is_word};

/// The first protocol with accounts.
const PROTOCOL_MIN: i64 = 2;

/// The key under which [`crate::Peering`] remembers that a nats-server was refused; followed by its ID, which one.
///
/// A nats-server takes a route as established when it reads the INFO of the port, and gossips it. Each server that hears this
/// begins another series of attempts, without pauses and without end, so a refusal after the INFO causes ever more of them.
/// Therefore the INFO waits for the CONNECT once a server was refused. That server then gets none, and the refusal after a pause.
const REFUSED: &str = "refused nats-server ";
const REFUSAL_PAUSE: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
pub(crate) struct Route {
    /// Set once the route is registered.
    slot: Option<Slot>,
    info: Arc<PeerInfo>,
    /// The accounts that have routes of their own to this peer.
    pinned: BTreeSet<String>,
    /// Those that were pinned while this route of the pool was open, see [`Route::has_moved`]. The PING is sent when the
    /// account has its own route.
    moved: BTreeMap<String, Option<Ping>>,
    /// The permissions that the peer was last sent.
    sent_rules: (PeerRules, PeerRules),
    /// The size of this server's pool when the connection was opened.
    pool_size: i64,
    /// The INFO of an accepted connection, while it waits for the CONNECT; see [`REFUSED`].
    greeting: Option<Vec<u8>>,
}

impl Route {
    pub(crate) fn greet(&mut self, wire: &Wire, batch: &mut Batch) {
        let info = wire.own_info();
        self.sent_rules = (wire.settings.imports.clone(), wire.settings.exports.clone());
        self.pool_size = info.route_pool_size;
        if wire.dial.is_none() {
            let line = PeerInfo { nonce: wire.nonce.clone(), ..info }.line();
            if wire.peering.has_problem(REFUSED, batch.now.mono) {
                self.greeting = Some(line);
                return;
            }
            return wire.send(batch, &line);
        }
        send_connect(wire, batch);
    }

    pub(crate) fn handle_connect(&mut self, wire: &mut Wire, batch: &mut Batch, connect: &PeerConnect) -> Handled {
        if let Some(line) = self.greeting.take() {
            if wire.peering.has_problem(&format!("{REFUSED}{}", connect.name), batch.now.mono) {
                let sent = cannot_replicate(wire, &connect.name);
                let failure = Failure { sent, ..Failure::quiet(ClosedReason::ProtocolViolation) };
                wire.delayed_failure = Some((batch.now.mono + REFUSAL_PAUSE, failure));
                return Ok(());
            }
            wire.send(batch, &line);
        }
        if !connect.lang.is_empty() {
            return Err(Failure::sent(ClosedReason::WrongPort, ServerError::WrongPort("route")));
        }
        if !connect.gateway.is_empty() {
            return Err(Failure::sent(
                ClosedReason::WrongGateway,
                format!("Rejecting connection from gateway {:?} on the Route port", connect.gateway),
            ));
        }
        match compare_name(wire, &connect.cluster, connect.cluster_dynamic) {
            NameVerdict::Same | NameVerdict::Adopted => Ok(()),
            // The peer adopts the name from this server's INFO, and connects again.
            NameVerdict::Prevails => Err(Failure { logged: String::new(), ..name_conflict(wire, &connect.cluster) }),
            NameVerdict::Conflict => Err(name_conflict(wire, &connect.cluster)),
        }
    }

    pub(crate) fn handle_info(&mut self, wire: &mut Wire, batch: &mut Batch, mut info: PeerInfo) -> Handled {
        if self.slot.is_some() {
            return self.handle_later_info(wire, batch, info);
        }
        if wire.delayed_failure.is_some() {
            return Ok(());
        }
        check_peer(wire, &info, batch.now.mono)?;
        let mode = wire.settings.options.cluster.compression.clone();
        if wire.negotiate(batch, &mode, &info.compression, &wire.own_info())? {
            return Ok(());
        }
        if info.ip.is_empty() {
            info.ip = format!("nats-route://{}/", SocketAddr::new(wire.connection.remote.ip(), info.port));
        }
        let added = wire.peering.change(|topology| topology.add_route(wire.connection.id, &info, wire.dial.as_ref()));
        // The other server may have given up a route whose end is stuck on its way here.
        if added == Err(RouteRefusal::Duplicate) && wire.dial.is_none() && !info.implementation.is_empty() {
            wire.peering.probe(&info.server_name);
        }
        let slot = added.map_err(|refusal| match refusal {
            RouteRefusal::Duplicate => Failure::quiet(ClosedReason::DuplicateRoute).retry_after(Duration::ZERO),
            RouteRefusal::Invalid(text) => Failure::sent(ClosedReason::ProtocolViolation, text),
        })?;
        let account = match &slot {
            Slot::Pinned(name) => {
                Some(wire.peering.accounts.get_or_create(&AccountName::new(name), &AccountCounters::default()))
            }
            Slot::Pool(_) | Slot::Only => None,
        };
        wire.grammar.has_account = account.is_none();
        wire.grammar.has_origin_in_removals = info.lnocu;
        let origins = match (info.lnoc, info.lnocu && info.ln) {
            (false, _) => OriginSupport::None,
            (true, false) => OriginSupport::Clusters,
            (true, true) => OriginSupport::All,
        };
        let traits = PeerTraits {
            hash: name_hash(&info.server_id),
            origins,
            omits_origin_in_removals: !info.lnocu,
            ..wire.traits(&info)
        };
        let peer = Peer::new(Arc::clone(&wire.connection), PeerKind::Route, traits, wire.settings.exports.clone());
        wire.connection.update_details(|details| details.account.clone_from(&account));
        wire.exchange = Some(Exchange::new(peer, account, PeerRules::default()));
        self.pinned = wire.peering.read(|topology| topology.pinned_accounts(&info.server_id));
        self.slot = Some(slot);
        self.info = Arc::new(info);
        self.refresh(wire, batch)?;
        // The peer may still reject a solicited route. Its PONG shows that it has not.
        if wire.dial.is_some() {
            wire.send_ping(batch)
        } else {
            self.confirm(wire, batch)
        }
        Ok(())
    }

    pub(crate) fn confirm(&self, wire: &mut Wire, batch: &Batch) {
        wire.confirm(
            batch.now.mono,
            &self.info,
            format!("Route connection created - Remote: {}", self.info.server_name),
        );
        if matches!(self.slot, Some(Slot::Pinned(_))) {
            wire.peering.change(|topology| topology.refresh_pool(&self.info.server_id));
        }
    }

    /// Whether interest in an account was sent on this route before the peer knew that the account has left it.
    ///
    /// The peer announces that interest again on the account's own route, and only withdraws it there. Kept here as well, it
    /// would deliver each message twice. Once that route exists, both servers have moved the account, and a PING finds the end
    /// of what was under way. Later interest counts: the peer has stopped pinning the account.
    pub(crate) fn has_moved(&self, account: &str) -> bool {
        self.moved.get(account).is_some_and(|ping| ping.as_ref().is_none_or(|ping| !ping.is_answered()))
    }

    fn handle_later_info(&mut self, wire: &mut Wire, batch: &mut Batch, mut info: PeerInfo) -> Handled {
        let id = &self.info.server_id;
        if !info.route_acc_add_reqid.is_empty() {
            let account = std::mem::take(&mut info.route_account);
            // Without an account, it is the response to this server's own request.
            if wire.view.accounts.contains_key(account.as_str()) {
                wire.peering.change(|topology| topology.pin_account(id, account));
                wire.send(batch, &info.line());
            }
        } else if !info.gateway.is_empty() && wire.settings.options.gateway.name.is_none() {
            wire.log(LogLine::Error(format!(
                "Received information about gateway {:?}, but gateway is not configured; the clients of this server \
                 do not reach other clusters until it has a gateway block too",
                info.gateway
            )));
        } else if !info.gateway.is_empty() {
            wire.peering.change(|topology| topology.handle_gateway_gossip(&info));
        } else if info.server_id != *id {
            wire.peering.change(|topology| topology.handle_route_gossip(&info));
        } else if info.ldm {
            wire.peering.change(|topology| topology.handle_lame_duck(id));
        } else {
            self.info = Arc::new(PeerInfo { import: info.import, export: info.export, ..PeerInfo::clone(&self.info) });
            wire.record(&self.info);
            return self.refresh(wire, batch);
        }
        Ok(())
    }

    /// Applies the permissions of both servers, and announces the accounts that this route carries.
    pub(crate) fn refresh(&mut self, wire: &mut Wire, batch: &mut Batch) -> Handled {
        let (Some(slot), Some(exchange)) = (&self.slot, &mut wire.exchange) else { return Ok(()) };
        let settings = &wire.settings;
        let directory = &wire.peering.accounts;
        if settings.pool_size() != self.pool_size && exchange.account.is_none() {
            return Err(Failure::quiet(ClosedReason::RouteRemoved));
        }
        // Routes apply these rules to their interest, so only the destinations of traces are checked against them.
        exchange.may_send.clone_from(&settings.imports);
        let theirs = self.info.export.as_ref().map(permission::from_wire);
        exchange
            .announcing
            .set_rules(batch, settings.imports.clone().and(theirs.as_ref()).map_err(Failure::violation)?);
        if matches!(slot, Slot::Pool(_)) {
            // Neither server withdraws the interest of an account that moves to a route of its own.
            let pinned = wire.peering.read(|topology| topology.pinned_accounts(&self.info.server_id));
            if pinned != self.pinned {
                let has_moved = |account: &str| pinned.contains(account) && !self.pinned.contains(account);
                exchange.interest.remove_if(batch, directory, has_moved, |_| true);
                exchange.announcing.forget_view();
                self.moved.retain(|account, _| pinned.contains(account));
                self.moved.extend(pinned.difference(&self.pinned).map(|account| (account.clone(), None)));
                self.pinned = pinned;
            }
            for (account, ping) in self.moved.iter_mut().filter(|(_, ping)| ping.is_none()) {
                let has_route = wire.peering.read(|topology| topology.has_pinned_route(&self.info.server_id, account));
                *ping = has_route.then(|| exchange.peer.ping());
            }
        }
        let is_carried = |account: &str| match slot {
            Slot::Only => true,
            Slot::Pinned(name) => name == account,
            Slot::Pool(index) => !self.pinned.contains(account) && pool_slot(account, self.pool_size) == Some(*index),
        };
        exchange.announcing.follow(batch, &wire.view, is_carried);
        let rules = (settings.imports.clone(), settings.exports.clone());
        if rules != self.sent_rules {
            exchange.peer.may_receive.store(Arc::new(settings.exports.clone()));
            exchange.interest.remove_if(
                batch,
                directory,
                |_| true,
                |key| !settings.exports.allow_interest(key.subject.as_bytes(), None),
            );
            self.sent_rules = rules;
            wire.send(batch, &wire.own_info().line());
        }
        Ok(())
    }
}

/// Logs in on a route port.
pub(crate) fn send_connect(wire: &Wire, batch: &mut Batch) {
    let (user, pass) = wire.url_login();
    let PeerInfo { server_id: name, cluster, cluster_dynamic, headers, tls_required, .. } = wire.own_info();
    let connect = PeerConnect {
        echo: true,
        user,
        pass,
        tls_required,
        headers,
        name,
        cluster,
        cluster_dynamic,
        lnoc: true,
        ln: true,
        ..PeerConnect::default()
    };
    wire.send(batch, &connect.line());
}

/// Checks that an INFO of the handshake comes from another server of this cluster.
fn check_peer(wire: &mut Wire, info: &PeerInfo, now: Moment) -> Handled {
    wire.check_port(info)?;
    if let Some(dial) = &wire.dial {
        wire.peering.change(|topology| topology.identify(dial.target, info, wire.connection.remote.address()));
    }
    if info.server_id == wire.settings.server_id() {
        return Err(Failure::quiet(ClosedReason::DuplicateRoute).retry_after(Duration::ZERO));
    }
    if info.proto < PROTOCOL_MIN && !info.version.is_empty() {
        return Err(Failure::violation(format!(
            "The server has version {:?}, which is too old for a route; upgrade it to 2.10 or later",
            info.version
        )));
    }
    if info.server_id.is_empty() {
        return Err(Failure::violation("The INFO of a route has no server_id"));
    }
    wire.check_name(info)?;
    check_jetstream(wire, info, now)?;
    if info.cluster.is_empty() {
        return Ok(());
    }
    match (compare_name(wire, &info.cluster, info.cluster_dynamic), &wire.dial) {
        // A peer whose name does not prevail has adopted the one in this server's CONNECT.
        (NameVerdict::Same, _) | (NameVerdict::Adopted, None) | (NameVerdict::Prevails, Some(_)) => Ok(()),
        (NameVerdict::Adopted | NameVerdict::Prevails, _) => {
            Err(Failure::quiet(ClosedReason::ClusterNameConflict).retry_after(Duration::ZERO))
        }
        (NameVerdict::Conflict, _) => Err(Failure { sent: String::new(), ..name_conflict(wire, &info.cluster) }),
    }
}

/// Checks that two servers with JetStream can share it. Otherwise both would respond to its requests.
fn check_jetstream(wire: &Wire, info: &PeerInfo, now: Moment) -> Handled {
    let own = &wire.port().info;
    let name = &info.server_name;
    let refused = format!("{REFUSED}{}", info.server_id);
    let text = if own.frames == 0 || !info.jetstream {
        wire.peering.forget_problem(&refused);
        return Ok(());
    } else if info.frames == 0 {
        for problem in [REFUSED, &refused] {
            wire.peering.is_new_problem(problem, now);
        }
        cannot_replicate(wire, name)
    } else if info.domain != own.domain {
        format!(
            "Server {name:?} has the JetStream domain {:?}, and {:?} has {:?}; give all servers of the cluster the same domain",
            info.domain, own.server_name, own.domain
        )
    } else if wire.peering.read(|topology| topology.is_foreign(&info.server_id)) {
        return Err(Failure::logged(ClosedReason::RouteRemoved, crate::replication::foreign_error(name)));
    } else {
        return Ok(());
    };
    Err(Failure { sent: text.clone(), ..Failure::logged(ClosedReason::ProtocolViolation, text) })
}

fn cannot_replicate(wire: &Wire, server: &str) -> String {
    format!(
        "Server {server:?} is a nats-server with JetStream, which cannot replicate with the nats-rs server {:?}; disable JetStream on one kind of server, or move all servers with 'nats-rs store adopt --cluster'",
        wire.port().info.server_name
    )
}

fn compare_name(wire: &mut Wire, name: &str, is_dynamic: bool) -> NameVerdict {
    if !is_word(name) {
        return NameVerdict::Conflict;
    }
    let verdict = wire.peering.change(|topology| topology.compare_name(name, is_dynamic));
    if verdict == NameVerdict::Adopted {
        wire.log(LogLine::Info(format!("Cluster name updated to {name}")));
    }
    verdict
}

fn name_conflict(wire: &Wire, theirs: &str) -> Failure {
    let own = wire.own_info().cluster;
    Failure::sent(
        ClosedReason::ClusterNameConflict,
        format!("Rejecting connection, cluster name {theirs:?} does not match {own:?}"),
    )
}

/// The slot on which a server announces an account: FNV-1a of its name.
fn pool_slot(account: &str, pool_size: i64) -> Option<i64> {
    let hash = account.bytes().fold(0x811c_9dc5_u32, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193));
    i64::from(hash).checked_rem(pool_size)
}
