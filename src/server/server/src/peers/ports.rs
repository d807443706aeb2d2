//! The ports for routes, gateways and leafnodes, and the addresses that this server advertises.

use std::net::{IpAddr, SocketAddr, TcpListener};

use options::{Options, ServerUrl};
use server_links::{Listener, OwnAddresses, PortKind};

use crate::client_port::ClientPort;
use crate::client_sockets::ClientPorts;
use crate::listen::{ClosedPort, address_of};
use crate::process_files;
use crate::start_error::StartError;

/// The configured ports.
#[derive(Debug, Default)]
pub(crate) struct PeerPorts {
    /// In the order of [`PortKind::ALL`].
    bound: [Option<SocketAddr>; 3],
    closed: Vec<(PortKind, ClosedPort)>,
}

impl PeerPorts {
    /// Takes the addresses; connections are refused until [`PeerPorts::open`].
    pub(crate) fn take(options: &Options) -> Result<Self, StartError> {
        let mut ports = Self::default();
        for kind in PortKind::ALL {
            let listen = kind.listen(options);
            let Some(port) = listen.port else { continue };
            let address = address_of(&listen.host, port.to_bind())
                .map_err(|source| StartError::Host { host: listen.host.clone(), source })?;
            let port = ClosedPort::take(address).map_err(|source| listen_error(kind, address, source))?;
            ports.bound[kind as usize] = Some(port.address());
            ports.closed.push((kind, port));
        }
        Ok(ports)
    }

    pub(crate) fn open(&mut self) -> Result<Vec<(PortKind, TcpListener)>, StartError> {
        let open = |(kind, port): (PortKind, ClosedPort)| {
            let address = port.address();
            let listener = port.open_alone().map_err(|source| listen_error(kind, address, source))?;
            let name = if kind == PortKind::Gateway { "gateways" } else { kind.name() };
            tracing::info!("Listening for {name} connections on {address}");
            Ok((kind, listener))
        };
        self.closed.drain(..).map(open).collect()
    }

    /// The address of a port, if it is configured.
    pub(crate) fn address(&self, kind: PortKind) -> Option<SocketAddr> {
        self.bound[kind as usize]
    }

    /// The URLs of a port, for the ports file.
    pub(crate) fn urls(&self, kind: PortKind, options: &Options) -> Vec<String> {
        let scheme = if kind.tls(options).is_some() { "tls" } else { "nats" };
        self.bound[kind as usize].map(|address| process_files::urls_of(scheme, address)).unwrap_or_default()
    }

    /// Where other servers and their clients find this server.
    pub(crate) fn addresses(&self, options: &Options, clients: &ClientPorts) -> OwnAddresses {
        let listeners = PortKind::ALL.map(|kind| {
            let advertised = match kind {
                PortKind::Route => &options.cluster.advertise,
                PortKind::Gateway => &options.gateway.advertise,
                PortKind::Leafnode => &options.leafnodes.advertise,
            };
            let (listener, _) =
                advertise(advertised.as_deref(), &kind.listen(options).host, self.bound[kind as usize]?);
            Some(listener)
        });
        let has_routes = self.bound[PortKind::Route as usize].is_some();
        let urls = |port: ClientPort, advertised: &Option<String>| {
            let bound = clients.address(port).filter(|_| has_routes);
            bound.map(|bound| advertise(advertised.as_deref(), &port.listen(options).host, bound).1).unwrap_or_default()
        };
        let clients = urls(ClientPort::Standard, &options.server.client_advertise);
        let websocket = urls(ClientPort::Websocket, &options.websocket.advertise);
        let routes = self.address(PortKind::Route).map(process_files::addresses_of).unwrap_or_default();
        OwnAddresses { clients, websocket, listeners, routes }
    }
}

/// A listener as others learn of it, and each `host:port` that reaches it.
fn advertise(advertised: Option<&str>, host: &str, bound: SocketAddr) -> (Listener, Vec<String>) {
    let parsed =
        advertised.and_then(|text| ServerUrl::parse(&format!("nats://{}", text.trim().trim_end_matches(":-1"))).ok());
    let port = parsed.as_ref().and_then(|url| url.port).filter(|port| *port != 0).unwrap_or(bound.port());
    let host = parsed.map_or_else(|| advertised.unwrap_or(host).to_owned(), |url| url.host);
    let hosts =
        if advertised.is_none() && bound.ip().is_unspecified() { public_addresses() } else { vec![host.clone()] };
    let urls: Vec<_> = hosts
        .iter()
        .map(|host| if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") })
        .collect();
    (Listener { host, port, bound_port: bound.port(), url: urls.first().cloned().unwrap_or_default() }, urls)
}

/// The addresses by which other machines may reach this one; loopback if there are none.
fn public_addresses() -> Vec<String> {
    let is_public = |ip: &IpAddr| {
        !ip.is_loopback()
            && match ip {
                IpAddr::V4(ip) => !ip.is_link_local(),
                IpAddr::V6(ip) => !ip.is_unicast_link_local(),
            }
    };
    let found: Vec<_> =
        platform::interface_addresses().into_iter().filter(is_public).map(|ip| ip.to_string()).collect();
    if found.is_empty() { vec![std::net::Ipv4Addr::LOCALHOST.to_string()] } else { found }
}

fn listen_error(kind: PortKind, address: SocketAddr, source: std::io::Error) -> StartError {
    let what = match kind {
        PortKind::Route => "Error listening on router port",
        PortKind::Gateway => "Error listening on gateway port",
        PortKind::Leafnode => "Error listening on leafnode port",
    };
    StartError::Listen { what, address: address.to_string(), source }
}
