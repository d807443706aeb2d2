//! WebSocket connections: the upgrade, and frames between the socket and the session. The crate `websocket` has their bytes.

mod chunks;
mod frames;
mod upgrade;

use std::sync::Arc;
use std::time::Duration;

use account::PeerIdentity;
use options::Options;
use server_core::{Connection, ConnectionCommand, SessionOutput};
use server_links::{PeerSetup, PortKind};
use websocket::{Acceptor, Cookies, Endpoint, OriginRules};

use crate::session::ConnectionSetup;

pub(crate) use frames::FrameInput;

/// What the WebSocket port accepts. A reload changes none of it.
#[derive(Debug)]
pub(crate) struct WebsocketPort {
    acceptor: Acceptor,
    handshake_timeout: Duration,
}

impl WebsocketPort {
    pub(crate) fn new(options: &Options) -> Self {
        let websocket = &options.websocket;
        let names = options.websocket.cookies.clone();
        let acceptor = Acceptor {
            endpoints: Endpoint::ALL.into_iter().filter(|endpoint| is_configured(*endpoint, options)).collect(),
            origins: OriginRules::new(websocket.same_origin, &websocket.allowed_origins),
            allows_deflate: websocket.compression,
            cookies: Cookies {
                jwt: names.jwt.unwrap_or_default(),
                user: names.user.unwrap_or_default(),
                password: names.password.unwrap_or_default(),
                token: names.token.unwrap_or_default(),
            },
            headers: websocket.headers.clone().into_iter().collect(),
        };
        Self { acceptor, handshake_timeout: websocket.handshake_timeout }
    }
}

/// The session that the path of an upgrade selects.
fn setup_of(endpoint: Endpoint) -> ConnectionSetup {
    match endpoint {
        Endpoint::Client => ConnectionSetup::Client,
        Endpoint::Leafnode => ConnectionSetup::Peer(PeerSetup::Accepted(PortKind::Leafnode)),
        Endpoint::Mqtt => ConnectionSetup::Mqtt,
    }
}

/// A path exists only if the port of its protocol is on, too.
fn is_configured(endpoint: Endpoint, options: &Options) -> bool {
    match endpoint {
        Endpoint::Client => true,
        Endpoint::Leafnode => options.leafnodes.listen.port.is_some(),
        Endpoint::Mqtt => options.mqtt.listen.port.is_some(),
    }
}

/// The session of a connection until its upgrade selects the real one. It sends nothing, and can only be closed.
#[derive(Debug)]
pub(crate) struct UpgradeSession {
    port: Arc<WebsocketPort>,
    connection: Arc<Connection>,
    certificate: Option<PeerIdentity>,
}

impl UpgradeSession {
    pub(crate) fn new(port: Arc<WebsocketPort>, connection: Arc<Connection>) -> Self {
        Self { port, connection, certificate: None }
    }

    pub(crate) fn set_certificate(&mut self, certificate: PeerIdentity) {
        self.certificate = Some(certificate);
    }

    pub(crate) fn poll_output(&self) -> Option<SessionOutput> {
        self.connection.take_commands().into_iter().find_map(|command| match command {
            ConnectionCommand::Close(reason) | ConnectionCommand::Refuse(_, reason) => {
                Some(SessionOutput::Close(reason))
            }
            ConnectionCommand::SendInfo
            | ConnectionCommand::LameDuck
            | ConnectionCommand::Reauthorize
            | ConnectionCommand::Preview(_) => None,
        })
    }
}
