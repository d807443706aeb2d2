//! [`ClientPorts`]: the sockets of the ports for clients.

use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use options::{ListenOptions, Options};

use crate::client_port::ClientPort;
use crate::listen::{ClosedPort, address_of};
use crate::process_files;
use crate::publish_view::ClientAddress;
use crate::session::ConnectionSetup;
use crate::start_error::StartError;
use crate::websocket::WebsocketPort;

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

    /// The URL of the standard port for a client on this machine. It keeps a host name, which a certificate may need.
    pub(crate) fn local_url(&self, options: &Options) -> String {
        let (_, scheme) = ClientPort::Standard.names(options);
        let address = self.standard();
        let host = &options.server.host;
        if address.ip().is_unspecified() {
            format!("{scheme}://127.0.0.1:{}", address.port())
        } else if host.contains(':') {
            format!("{scheme}://{address}")
        } else {
            format!("{scheme}://{host}:{}", address.port())
        }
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

impl ClientPort {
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
