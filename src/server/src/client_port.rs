//! The ports for clients: what the options say about each, and their sockets.
//!
//! TLS, authentication and timeouts are set up for every port in [`ClientPort::ALL`].

use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use account::{AuthConfig, ConnectionType};
use options::{ListenOptions, Options, SimpleAuthOptions, TlsOptions};
use server_core::Connection;

use crate::hub::StartError;
use crate::listen::{ClosedPort, address_of};
use crate::process_files;
use crate::publish_view::ClientAddress;
use crate::session::ConnectionSetup;
use crate::websocket::WebsocketPort;

/// A port on which clients connect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClientPort {
    Standard,
    Websocket,
    Mqtt,
}

impl ClientPort {
    /// All of them, in the order of their numbers.
    pub(crate) const ALL: [Self; 3] = [Self::Standard, Self::Websocket, Self::Mqtt];

    /// Those that are on.
    pub(crate) fn enabled(options: &Options) -> impl Iterator<Item = Self> {
        Self::ALL.into_iter().filter(|port| port.listen(options).port.is_some())
    }

    /// The port that has accepted a client, and whose TLS it has.
    pub(crate) fn of(connection: &Connection) -> Self {
        if connection.is_websocket() {
            Self::Websocket
        } else if connection.connection_type == ConnectionType::Mqtt {
            Self::Mqtt
        } else {
            Self::Standard
        }
    }

    pub(crate) fn listen(self, options: &Options) -> ListenOptions {
        match self {
            Self::Standard => ListenOptions { host: options.server.host.clone(), port: Some(options.server.port) },
            Self::Websocket => options.websocket.listen.clone(),
            Self::Mqtt => options.mqtt.listen.clone(),
        }
    }

    pub(crate) fn tls(self, options: &Options) -> Option<&TlsOptions> {
        match self {
            Self::Standard => options.tls.block.as_ref(),
            Self::Websocket => options.websocket.tls.as_ref(),
            Self::Mqtt => options.mqtt.tls.as_ref(),
        }
    }

    /// Its own `authorization` and `no_auth_user`.
    pub(crate) fn auth(self, options: &Options) -> Option<(&SimpleAuthOptions, &Option<String>)> {
        match self {
            Self::Standard => None,
            Self::Websocket => Some((&options.websocket.auth, &options.websocket.no_auth_user)),
            Self::Mqtt => Some((&options.mqtt.auth, &options.mqtt.no_auth_user)),
        }
    }

    /// The connections that log in as its block says, `verify_and_map` included.
    pub(crate) const fn connection_types(self) -> &'static [ConnectionType] {
        match self {
            Self::Standard => &[ConnectionType::Standard],
            Self::Websocket => &[ConnectionType::Websocket],
            Self::Mqtt => &[ConnectionType::Mqtt, ConnectionType::MqttWs],
        }
    }

    /// The session that its connections get.
    fn setup(self, options: &Options) -> ConnectionSetup {
        match self {
            Self::Standard => ConnectionSetup::Client,
            Self::Websocket => ConnectionSetup::Upgrade(Arc::new(WebsocketPort::new(options))),
            Self::Mqtt => ConnectionSetup::Mqtt,
        }
    }

    /// Its name in the log, and the scheme of its URLs.
    fn names(self, options: &Options) -> (&'static str, &'static str) {
        let (name, schemes) = match self {
            Self::Standard => ("NATS", ["nats", "tls"]),
            Self::Websocket => ("websocket", ["ws", "wss"]),
            Self::Mqtt => ("MQTT", ["mqtt", "tls"]),
        };
        (name, schemes[usize::from(self.tls(options).is_some())])
    }

    /// Who may log in, if the port has a user, a token or a `no_auth_user`. These replace all three of the server.
    pub(crate) fn own_users(self, options: &Options) -> Option<AuthConfig> {
        let (auth, no_auth_user) = self.auth(options)?;
        let is_set = [&auth.user, &auth.token, no_auth_user].into_iter().flatten().any(|text| !text.is_empty());
        is_set.then(|| AuthConfig {
            single_user: auth.user.clone().map(|user| (user, auth.password.clone().unwrap_or_default())),
            token: auth.token.clone(),
            no_auth_user: no_auth_user.clone().filter(|user| !user.is_empty()),
            ..options.auth.config.clone()
        })
    }

    fn listen_error(self, options: &Options, source: std::io::Error) -> StartError {
        let listen = self.listen(options);
        let address = format!("{}:{}", listen.host, listen.port.map_or(0, |port| port.to_bind()));
        let what = match self {
            Self::Standard => "Error listening on port",
            Self::Websocket => "Unable to listen for websocket connections",
            Self::Mqtt => "Unable to listen for MQTT connections",
        };
        StartError::Listen { what, address, source }
    }
}

/// The configured ports.
#[derive(Debug)]
pub(crate) struct ClientPorts {
    bound: Vec<(ClientPort, SocketAddr)>,
    /// In the order of [`ClientPort::ALL`], until they are opened.
    closed: Vec<(ClientPort, ClosedPort)>,
}

impl ClientPorts {
    /// Takes the addresses; connections are refused until the ports are opened.
    pub(crate) fn take(options: &Options) -> Result<Self, StartError> {
        let mut closed = Vec::new();
        for port in ClientPort::ALL {
            let ListenOptions { host, port: Some(number) } = port.listen(options) else { continue };
            let address = address_of(&host, number.to_bind()).map_err(|source| StartError::Host { host, source })?;
            closed.push((port, ClosedPort::take(address).map_err(|source| port.listen_error(options, source))?));
        }
        Ok(Self { bound: closed.iter().map(|(port, socket)| (*port, socket.address())).collect(), closed })
    }

    /// Opens the standard port with a socket for each thread. Call it once, before [`Self::open_others`].
    pub(crate) fn open_standard(&mut self, options: &Options, threads: usize) -> Result<Vec<TcpListener>, StartError> {
        let (port, socket) = self.closed.remove(0);
        socket.open(threads).map_err(|source| port.listen_error(options, source))
    }

    /// Opens the other ports with one socket each.
    pub(crate) fn open_others(&mut self, options: &Options) -> Result<Vec<(ConnectionSetup, TcpListener)>, StartError> {
        let open = |(port, socket): (ClientPort, ClosedPort)| {
            let (name, scheme) = port.names(options);
            let address = socket.address();
            let listener = socket.open_alone().map_err(|source| port.listen_error(options, source))?;
            tracing::info!("Listening for {name} clients on {scheme}://{address}");
            if scheme == "ws" {
                tracing::warn!("Websocket not configured with TLS. DO NOT USE IN PRODUCTION!");
            }
            Ok((port.setup(options), listener))
        };
        self.closed.drain(..).map(open).collect()
    }

    /// The address of a port that is on.
    pub(crate) fn address(&self, port: ClientPort) -> Option<SocketAddr> {
        self.bound.iter().find(|(own, _)| *own == port).map(|(_, address)| *address)
    }

    pub(crate) fn standard(&self) -> SocketAddr {
        self.address(ClientPort::Standard).expect("the standard port is always on")
    }

    /// The URLs of a port, for the ports file.
    pub(crate) fn urls(&self, port: ClientPort, options: &Options) -> Vec<String> {
        self.address(port).map(|address| process_files::urls_of(port.names(options).1, address)).unwrap_or_default()
    }

    /// What INFO says: the advertised address, or the one listened on.
    pub(crate) fn advertised(&self, options: &Options) -> ClientAddress {
        let text = options.server.client_advertise.as_deref();
        let both =
            text.and_then(|text| text.rsplit_once(':')).and_then(|(host, port)| Some((host, port.parse().ok()?)));
        let (host, port) = both.unwrap_or((text.unwrap_or(&options.server.host), self.standard().port()));
        let [websocket_port, mqtt_port] =
            [ClientPort::Websocket, ClientPort::Mqtt].map(|own| self.address(own).map_or(0, |address| address.port()));
        ClientAddress { host: host.to_owned(), port, websocket_port, mqtt_port }
    }
}
