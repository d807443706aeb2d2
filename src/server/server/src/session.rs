//! The session of a connection, whoever is at its other end. The kind costs one branch per read.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use account::{ConnectionType, Decision, PeerIdentity};
use clock::{Moment, Rng};
use data_encoding::BASE64URL_NOPAD;
use mqtt::MqttSession;
use server_core::{
    Batch, ClientSession, Connection, ConnectionId, ConnectionKind, Greeting, Link, Outbound, RateWait, SessionOutput,
    Throttle,
};
use server_links::{Compressor, PeerSession, PeerSetup};

use crate::client_label::ClientLabel;
use crate::shared::Shared;
use crate::socket_link::{ConnectionLink, SocketLink};
use crate::websocket::{UpgradeSession, WebsocketPort};

/// Bytes that may wait for another server, unless `max_pending` is higher; above that, its connection is closed.
const PEER_PENDING_MAX: usize = 256 * 1024 * 1024;

/// Which session a new connection gets. Its port says so, or the path of its WebSocket upgrade.
#[derive(Clone, Debug)]
pub(crate) enum ConnectionSetup {
    Client,
    Mqtt,
    Peer(PeerSetup),
    /// The upgrade decides.
    Upgrade(Arc<WebsocketPort>),
}

impl ConnectionSetup {
    /// Who is at the other end, and the type of its connection without and with WebSocket.
    fn kind(&self) -> (ConnectionKind, [ConnectionType; 2]) {
        match self {
            Self::Client => (ConnectionKind::Client, [ConnectionType::Standard, ConnectionType::Websocket]),
            Self::Mqtt => (ConnectionKind::Client, [ConnectionType::Mqtt, ConnectionType::MqttWs]),
            Self::Peer(peer) => (peer.kind().connection_kind(), [ConnectionType::Leafnode, ConnectionType::LeafnodeWs]),
            Self::Upgrade(_) => (ConnectionKind::Upgrading, [ConnectionType::Websocket; 2]),
        }
    }

    /// Whether this server has opened the connection to a WebSocket URL.
    pub(crate) fn solicits_websocket(&self) -> bool {
        matches!(self, Self::Peer(PeerSetup::Solicited(solicited)) if solicited.0.websocket_remote().is_some())
    }
}

/// Where a connection comes from.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrival {
    pub(crate) id: ConnectionId,
    pub(crate) remote: SocketAddr,
    pub(crate) is_websocket: bool,
    pub(crate) forwarded_for: Option<IpAddr>,
}

#[derive(Debug)]
pub(crate) enum Session {
    Client(ClientSession),
    Mqtt(MqttSession),
    Peer(Box<PeerSession>),
    Upgrade(Box<UpgradeSession>),
}

impl Session {
    /// Creates a session and the part of its connection that other threads see.
    pub(crate) fn new(
        shared: &Shared,
        link: &Arc<SocketLink>,
        setup: ConnectionSetup,
        arrival: Arrival,
    ) -> (Self, Arc<Connection>) {
        let now = shared.clock.now();
        let view = shared.published.view();
        let (kind, types) = setup.kind();
        let connect = |link: Box<dyn Link>, pending_max| {
            let outbound = Outbound::within(&shared.published.memory, link, pending_max);
            let mut connection = Connection::new(arrival.id, kind, arrival.remote, now.wall, outbound);
            connection.connection_type = types[usize::from(arrival.is_websocket)];
            connection.forwarded_for = arrival.forwarded_for;
            connection.symptoms = Some(Arc::clone(&shared.published.symptoms));
            connection.set_trace_log(log_trace);
            Arc::new(connection)
        };
        let published = Arc::clone(&shared.published);
        let socket_side = ConnectionLink(Arc::clone(link));
        match setup {
            ConnectionSetup::Client => {
                let connection = connect(Box::new(socket_side), view.settings.pending_max);
                shared.registry.insert(&connection);
                let needs_nonce = view.authenticator.needs_nonce() || !view.trusted_proxies.is_empty();
                let nonce = if needs_nonce { new_nonce() } else { String::new() };
                (Self::Client(ClientSession::new(published, Arc::clone(&connection), nonce, now)), connection)
            }
            ConnectionSetup::Mqtt => {
                let connection = connect(Box::new(socket_side), view.settings.pending_max);
                shared.registry.insert(&connection);
                let session = MqttSession::new(Arc::clone(&shared.mqtt), Arc::clone(&connection), now);
                (Self::Mqtt(session), connection)
            }
            ConnectionSetup::Peer(setup) => {
                let compressor = Compressor::default();
                let peering = Arc::clone(&shared.peering);
                let link = if arrival.is_websocket {
                    compressor.wrap_framing(socket_side)
                } else {
                    compressor.wrap(socket_side)
                };
                let connection = connect(link, PEER_PENDING_MAX.max(view.settings.pending_max));
                let session =
                    PeerSession::new(published, peering, Arc::clone(&connection), setup, compressor, new_nonce());
                (Self::Peer(Box::new(session)), connection)
            }
            ConnectionSetup::Upgrade(port) => {
                let connection = connect(Box::new(socket_side), websocket::HEAD_BYTES_MAX);
                (Self::Upgrade(Box::new(UpgradeSession::new(port, Arc::clone(&connection)))), connection)
            }
        }
    }

    /// Removes a part of a closed server's interest; `false` if nothing was left.
    pub(crate) fn remove_interest(&mut self, batch: &mut Batch) -> bool {
        match self {
            Self::Client(_) | Self::Mqtt(_) | Self::Upgrade(_) => false,
            Self::Peer(peer) => peer.remove_interest(batch),
        }
    }

    pub(crate) fn peer(&self) -> Option<&PeerSession> {
        match self {
            Self::Client(_) | Self::Mqtt(_) | Self::Upgrade(_) => None,
            Self::Peer(peer) => Some(peer),
        }
    }

    #[inline]
    pub(crate) fn takes_bytes(&self) -> bool {
        match self {
            Self::Client(client) => client.takes_bytes(),
            Self::Mqtt(mqtt) => mqtt.takes_bytes(),
            Self::Peer(peer) => peer.takes_bytes(),
            Self::Upgrade(_) => true,
        }
    }

    /// See [`MqttSession::delay_end`].
    pub(crate) fn delay_end(&mut self) -> bool {
        match self {
            Self::Mqtt(mqtt) => mqtt.delay_end(),
            Self::Client(_) | Self::Peer(_) | Self::Upgrade(_) => false,
        }
    }

    /// While there is one, the session is given no bytes.
    #[inline]
    pub(crate) fn rate_wait(&self) -> Option<&RateWait> {
        self.throttle()?.wait()
    }

    #[inline]
    pub(crate) fn throttle(&self) -> Option<&Throttle> {
        match self {
            Self::Client(client) => Some(&client.throttle),
            Self::Mqtt(mqtt) => Some(mqtt.throttle()),
            Self::Peer(peer) => Some(&peer.throttle),
            Self::Upgrade(_) => None,
        }
    }

    pub(crate) fn end_rate_wait(&mut self, now: Moment) -> bool {
        match self {
            Self::Client(client) => client.throttle.end_wait(now),
            Self::Mqtt(mqtt) => mqtt.end_rate_wait(now),
            Self::Peer(peer) => peer.throttle.end_wait(now),
            Self::Upgrade(_) => false,
        }
    }

    #[inline]
    pub(crate) fn has_to_log_in(&self) -> bool {
        match self {
            Self::Client(client) => client.has_to_log_in(),
            Self::Mqtt(mqtt) => mqtt.has_to_log_in(),
            Self::Peer(peer) => peer.has_to_log_in(),
            Self::Upgrade(_) => true,
        }
    }

    #[inline]
    pub(crate) fn bytes_kept(&self) -> usize {
        match self {
            Self::Client(client) => client.bytes_kept(),
            Self::Mqtt(mqtt) => mqtt.bytes_kept(),
            Self::Peer(peer) => peer.bytes_kept(),
            Self::Upgrade(_) => 0,
        }
    }

    /// The size of the message that a client has begun; 0 if it is not known. A server sends one message at a time for all its clients.
    #[inline]
    pub(crate) fn bytes_announced(&self) -> usize {
        match self {
            Self::Client(client) if client.bytes_kept() > 0 => client.bytes_announced(),
            Self::Mqtt(mqtt) => mqtt.bytes_announced(),
            Self::Client(_) | Self::Peer(_) | Self::Upgrade(_) => 0,
        }
    }

    #[inline]
    pub(crate) fn poll_output(&mut self) -> Option<SessionOutput> {
        match self {
            Self::Client(client) => client.poll_output(),
            Self::Mqtt(mqtt) => mqtt.poll_output(),
            Self::Peer(peer) => peer.poll_output(),
            Self::Upgrade(upgrade) => upgrade.poll_output(),
        }
    }

    #[inline]
    pub(crate) fn next_deadline(&self) -> Option<Moment> {
        match self {
            Self::Client(client) => client.next_deadline().map(|(at, _)| at),
            Self::Mqtt(mqtt) => mqtt.next_deadline(),
            Self::Peer(peer) => peer.next_deadline(),
            Self::Upgrade(_) => None,
        }
    }

    #[inline]
    pub(crate) fn set_certificate(&mut self, certificate: PeerIdentity) {
        match self {
            Self::Client(client) => client.set_certificate(certificate),
            Self::Mqtt(mqtt) => mqtt.set_certificate(certificate),
            Self::Peer(peer) => peer.set_certificate(certificate),
            Self::Upgrade(upgrade) => upgrade.set_certificate(certificate),
        }
    }

    #[inline]
    pub(crate) fn greet(&mut self, batch: &mut Batch, greeting: Greeting) {
        match self {
            Self::Client(client) => client.greet(batch, greeting),
            Self::Peer(peer) => peer.greet(batch),
            Self::Mqtt(_) | Self::Upgrade(_) => {}
        }
    }

    #[inline]
    pub(crate) fn handle_opened(&mut self, now: Moment) {
        match self {
            Self::Client(client) => client.handle_opened(now),
            Self::Mqtt(mqtt) => mqtt.handle_opened(now),
            Self::Peer(peer) => peer.handle_opened(now),
            Self::Upgrade(_) => {}
        }
    }

    #[inline]
    pub(crate) fn handle_bytes(&mut self, batch: &mut Batch, bytes: &[u8]) {
        match self {
            Self::Client(client) => client.handle_bytes(batch, bytes),
            Self::Mqtt(mqtt) => mqtt.handle_bytes(batch, bytes),
            Self::Peer(peer) => peer.handle_bytes(batch, bytes),
            Self::Upgrade(_) => {}
        }
    }

    #[inline]
    pub(crate) fn handle_mail(&mut self, batch: &mut Batch) {
        match self {
            Self::Client(client) => client.handle_mail(batch),
            Self::Mqtt(mqtt) => mqtt.handle_mail(batch),
            Self::Peer(peer) => peer.handle_mail(batch),
            Self::Upgrade(_) => {}
        }
    }

    #[inline]
    pub(crate) fn handle_deadline(&mut self, batch: &mut Batch) {
        match self {
            Self::Client(client) => client.handle_deadline(batch),
            Self::Mqtt(mqtt) => mqtt.handle_deadline(batch),
            Self::Peer(peer) => peer.handle_deadline(batch),
            Self::Upgrade(_) => {}
        }
    }

    #[inline]
    pub(crate) fn handle_password_checked(&mut self, batch: &mut Batch, decision: Decision) {
        match self {
            Self::Client(client) => client.handle_password_checked(batch, decision),
            Self::Mqtt(mqtt) => mqtt.handle_password_checked(batch, decision),
            Self::Peer(peer) => peer.handle_password_checked(batch, decision),
            Self::Upgrade(_) => {}
        }
    }
}

/// Logs what goes to and fro on a connection that is traced.
fn log_trace(connection: &Connection, text: &str) {
    tracing::trace!("{} - {text}", ClientLabel(connection));
}

/// Random bytes for users and proxies to sign, as text: unguessable, or a signature could be prepared.
fn new_nonce() -> String {
    let mut bytes = [0; 11];
    Rng::secret_bytes(&mut bytes);
    BASE64URL_NOPAD.encode(&bytes)
}
