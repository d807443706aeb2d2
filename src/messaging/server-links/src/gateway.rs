//! The handshake of a gateway connection. The soliciting server sends messages on it, the accepting one its interest.

use std::sync::Arc;

use account::{AccountName, PeerRules};
use data_encoding::BASE64;
use protocol::{ClosedReason, PeerConnect, PeerInfo, ServerError};
use server_core::{Batch, InterestKey, Peer, PeerKind, PeerTraits, ServerView, name_hash};

use crate::exchange::Exchange;
use crate::permission::{JETSTREAM_SUBJECTS, denying};
use crate::settings::PeerSettings;
use crate::wire::{Failure, Handled, Wire};

/// Values of `gateway_cmd`.
pub(crate) const COMMAND_GOSSIP: u8 = 1;
pub(crate) const COMMAND_INTEREST_START: u8 = 2;
pub(crate) const COMMAND_INTEREST_END: u8 = 3;

/// Every nats-server with JetStream in a supercluster subscribes to the votes of its meta group, in its system account.
const META_VOTES: &str = "$NRG.V._meta_";

#[derive(Debug, Default)]
pub(crate) struct Gateway {
    /// The other cluster: the one that was dialled, or the one that CONNECT has named.
    name: String,
    info: Arc<PeerInfo>,
    /// The accounts whose existing interest has begun and not ended.
    open_accounts: u64,
}

impl Gateway {
    pub(crate) fn to(name: &str) -> Self {
        Self { name: name.to_owned(), ..Self::default() }
    }

    pub(crate) fn greet(wire: &Wire, batch: &mut Batch) {
        if wire.dial.is_none() {
            wire.send(batch, &wire.own_info().line());
        }
    }

    pub(crate) fn handle_connect(&mut self, wire: &Wire, connect: &PeerConnect) -> Handled {
        if connect.gateway.is_empty() {
            return Err(Failure::sent(ClosedReason::WrongPort, ServerError::WrongPort("gateway")));
        }
        if !wire.peering.read(|topology| topology.admits_gateway(&connect.gateway)) {
            let failure = Failure::sent(
                ClosedReason::WrongGateway,
                format!("Connection to gateway {:?} rejected", wire.port().info.gateway),
            );
            return Err(Failure {
                logged: format!("Rejecting connection from gateway {:?}: {}", connect.gateway, failure.logged),
                ..failure
            });
        }
        self.name.clone_from(&connect.gateway);
        Ok(())
    }

    pub(crate) fn handle_info(&mut self, wire: &mut Wire, batch: &mut Batch, info: PeerInfo) -> Handled {
        if wire.exchange.is_none() {
            return self.establish(wire, batch, info);
        }
        // All accounts are in interest-only mode from the start, so the commands about them only show the progress.
        match info.gateway_cmd {
            _ if wire.dial.is_none() => {}
            0 if info.gateway == self.name => wire.peering.change(|topology| {
                topology.record_gateway(wire.connection.id, &info);
                topology.handle_outbound_gateway(&info);
            }),
            COMMAND_INTEREST_START => self.open_accounts = self.open_accounts.saturating_add(1),
            COMMAND_INTEREST_END => {
                self.open_accounts = self.open_accounts.saturating_sub(1);
                self.record_progress(wire);
            }
            COMMAND_GOSSIP => wire.peering.change(|topology| topology.handle_gateway_gossip(&info)),
            _ => {}
        }
        Ok(())
    }

    fn establish(&mut self, wire: &mut Wire, batch: &mut Batch, info: PeerInfo) -> Handled {
        wire.check_port(&info)?;
        let own = wire.own_info();
        if info.gateway != self.name {
            let text = format!(
                "Connection from {:?} rejected, wanted to connect to {:?}, this is {:?}",
                own.gateway, self.name, info.gateway
            );
            return Err(Failure::sent(ClosedReason::WrongGateway, text));
        }
        wire.check_name(&info)?;
        if !info.gateway_iom {
            let text = format!(
                "Gateway {:?} has version {:?}, which is too old for interest-only mode; upgrade it to 2.10 or later",
                self.name, info.version
            );
            return Err(Failure::logged(ClosedReason::WrongGateway, text));
        }
        let traits = PeerTraits { hash: name_hash(&self.name), ..wire.traits(&info) };
        let peer = Peer::new(Arc::clone(&wire.connection), PeerKind::Gateway, traits, PeerRules::default());
        wire.connection.update_details(|details| details.name.clone_from(&info.server_id));
        let mut exchange = Exchange::new(Arc::clone(&peer), None, PeerRules::default());
        exchange.announcing.mark_accounts_as(&own.gateway);
        wire.exchange = Some(exchange);
        wire.peering.change(|topology| topology.record_gateway(wire.connection.id, &info));
        self.info = Arc::new(info);
        self.refresh(wire, batch);
        if wire.dial.is_none() {
            self.confirm(wire, batch);
            return Ok(());
        }
        send_connect(wire, batch, &own);
        wire.send(batch, &own.line());
        wire.send_ping(batch);
        if let Some(gateways) = &wire.view.gateways {
            gateways.add(&peer);
        }
        Ok(())
    }

    pub(crate) fn confirm(&self, wire: &mut Wire, batch: &Batch) {
        let direction = if wire.dial.is_some() {
            wire.peering.change(|topology| topology.handle_outbound_gateway(&self.info));
            "Outbound gateway connection to"
        } else {
            wire.peering.change(|topology| topology.add_inbound_gateway(wire.connection.id, &self.info));
            "Inbound gateway connection from"
        };
        wire.confirm(
            batch.now.mono,
            &self.info,
            format!("{direction} {:?} ({}) registered", self.name, self.info.server_id),
        );
        self.record_progress(wire);
    }

    /// Whether interest of the other cluster shows that it runs the JetStream of nats-server.
    ///
    /// A tenant must not be able to cause this. Only a nats-server is believed for an account that is unknown here: its system
    /// account may have another name, except in operator mode, and it has no other way to show its JetStream. So an unknown
    /// account can be mistaken for it. No JetStream traffic passes the gateway then, and the log names the account.
    pub(crate) fn shows_nats_jetstream(
        &self,
        settings: &PeerSettings,
        view: &ServerView,
        account: &str,
        key: InterestKey<'_>,
    ) -> bool {
        let may_be_system = || self.info.implementation.is_empty() && !settings.options.operator.is_enabled();
        key.subject == META_VOTES
            && view.accounts.get(account).map_or_else(may_be_system, |it| view.is_system_account(&it.state))
    }

    /// A nats-server begins all its accounts before its first PONG, and ends them in any order.
    fn record_progress(&self, wire: &Wire) {
        if wire.dial.is_some() && wire.is_confirmed && self.open_accounts == 0 {
            wire.peering.change(|topology| topology.record_complete_interest(wire.connection.id));
        }
    }

    /// Keeps different JetStreams apart in both directions, and announces all accounts on an inbound connection.
    pub(crate) fn refresh(&self, wire: &mut Wire, batch: &mut Batch) {
        let Some(exchange) = &mut wire.exchange else { return };
        let is_other_domain = wire.peering.read(|topology| topology.is_other_domain(&self.name));
        let denied = is_other_domain.then(|| denying(&JETSTREAM_SUBJECTS));
        let rules = PeerRules::default().and(denied.as_ref()).expect("the subjects are valid");
        if rules != exchange.may_send {
            exchange.peer.set_other_domain(is_other_domain);
            exchange.peer.may_receive.store(Arc::new(rules.clone()));
            exchange.interest.invalidate_matches();
            exchange.announcing.set_rules(batch, rules.clone());
            exchange.may_send = rules;
        }
        if wire.dial.is_none() {
            exchange.announcing.follow(batch, &wire.view, |_| true);
        }
    }

    pub(crate) fn handle_closed(wire: &Wire) {
        if let (Some(exchange), Some(gateways)) = (&wire.exchange, &wire.view.gateways) {
            gateways.remove(&exchange.peer);
        }
    }
}

/// Logs in on a gateway port.
pub(crate) fn send_connect(wire: &Wire, batch: &mut Batch, own: &PeerInfo) {
    let (user, pass) = wire.url_login();
    let name = own.server_id.clone();
    let gateway = own.gateway.clone();
    wire.send(
        batch,
        &PeerConnect { user, pass, tls_required: own.tls_required, name, gateway, ..PeerConnect::default() }.line(),
    );
}

/// The INFO with which the cluster `gateway` starts or ends the existing interest of an account.
pub(crate) fn account_command(gateway: &str, gateway_cmd: u8, account: &AccountName) -> Vec<u8> {
    let gateway_cmd_payload = BASE64.encode(account.as_str().as_bytes());
    PeerInfo { gateway: gateway.to_owned(), gateway_cmd, gateway_cmd_payload, ..PeerInfo::default() }.line()
}
