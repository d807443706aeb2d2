//! Opening one connection to another server.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use clock::Rng;
use options::{LEAFNODE_PORT, LeafIdentity, ServerUrl};
use server_links::{Credentials, Dial, PeerSetup, PortKind, Purpose};
use tokio::net::TcpStream;

use crate::network::{Accepted, NetworkThread};
use crate::session::ConnectionSetup;
use crate::shared::Shared;

const HTTP_PORT: u16 = 80;

/// Connects, and hands the socket to the network thread with the fewest connections.
pub(super) async fn solicit(shared: Arc<Shared>, threads: Arc<[NetworkThread]>, dial: Dial) {
    match (connect(&dial).await, threads.iter().min_by_key(|thread| thread.load())) {
        (Ok(accepted), Some(thread)) => {
            thread.reserve();
            thread.hand_over(accepted).await;
        }
        (Ok(_), None) => {}
        (Err(cause), _) => report(&shared, &dial, &cause),
    }
}

/// Notes that a socket got no session, so that a solicited one is opened again.
pub(crate) fn record_unused(shared: &Shared, setup: &ConnectionSetup, error: &std::io::Error) {
    if let ConnectionSetup::Peer(PeerSetup::Solicited(solicited)) = setup {
        report(shared, &solicited.0, &error.to_string());
    }
}

fn report(shared: &Shared, dial: &Dial, cause: &str) {
    let what = match &dial.purpose {
        Purpose::Route { .. } => "to route".to_owned(),
        Purpose::Gateway(name) => format!("to gateway {name:?}"),
        Purpose::Leafnode(_) => "as leafnode to remote server".to_owned(),
        Purpose::ReplicationLink { .. } => "to a JetStream server".to_owned(),
    };
    // The server's own name in its routes is only tried in case it gets further addresses.
    if dial.own_addresses.is_empty() {
        let example = || format!("{what}: {cause}");
        shared.published.symptoms.record(monitor_api::Symptom::LinkUnreachable, "", shared.clock.mono(), example);
    }
    match shared.peering.dial_failed(dial, cause, shared.clock.mono()) {
        Some(attempt) => tracing::error!("Error trying to connect {what} (attempt {attempt}): {cause}"),
        None => tracing::debug!("Error trying to connect {what}: {cause}"),
    }
}

/// The error names the cause and the remedy.
async fn connect(dial: &Dial) -> Result<Accepted, String> {
    let credentials = credentials(dial)?;
    let mut cause = "it is this server itself".to_owned();
    let proxy = dial.websocket_remote().map(|remote| &remote.proxy);
    let proxy = proxy.and_then(|proxy| Some((proxy, proxy.url.as_ref()?)));
    let timeout =
        proxy.and_then(|(proxy, _)| proxy.timeout).filter(|timeout| !timeout.is_zero()).unwrap_or(dial.timeout);
    for remote in addresses(dial, proxy.map_or(&dial.url, |(_, url)| url)).await? {
        let connect = async {
            let mut socket = TcpStream::connect(remote).await?;
            if let Some((proxy, _)) = proxy {
                super::tunnel::open(&mut socket, proxy, &dial.url).await?;
            }
            Ok::<_, std::io::Error>(socket)
        };
        let connected = tokio::time::timeout(timeout, connect).await.unwrap_or_else(|late| Err(late.into()));
        match connected.and_then(|socket| socket.set_nodelay(true).and_then(|()| socket.into_std())) {
            Ok(socket) => {
                let setup = ConnectionSetup::Peer(PeerSetup::Solicited(Box::new((dial.clone(), credentials))));
                return Ok(Accepted { socket, remote, setup });
            }
            Err(error) => cause = error.to_string(),
        }
    }
    let server = dial.url.authority();
    let port = if dial.websocket_remote().is_some() { "WebSocket" } else { dial.kind().name() };
    Err(match proxy {
        Some((_, url)) => {
            format!("{server} through the proxy {}: {cause}; check the proxy block of the remote", url.authority())
        }
        None => format!("{server}: {cause}; check that the server is running and that this is its {port} port"),
    })
}

/// The addresses of `url`, which is that of the server or of its proxy, beginning with a random one.
async fn addresses(dial: &Dial, url: &ServerUrl) -> Result<Vec<SocketAddr>, String> {
    let host = url.host.clone();
    let default = match url.scheme.as_str() {
        "http" => Some(HTTP_PORT),
        // The connection to a proxy has no TLS, so port 443 would not do.
        "https" => None,
        _ => Some(LEAFNODE_PORT),
    };
    let port = url.port.or(default.filter(|_| dial.kind() == PortKind::Leafnode)).filter(|_| !host.is_empty());
    let port = port.ok_or("a URL lacks its host or port; write nats://host:port")?;
    if let Some(address) = dial.address.or(host.parse::<IpAddr>().ok().map(|ip| SocketAddr::new(ip, port))) {
        return Ok(vec![address]);
    }
    let found =
        threads::tasks::run_detached("resolver", move || crate::listen::addresses_of(&host, port)).await.flatten();
    let found = found.map_err(|error| format!("lookup for host {:?}: {error}; check the name in the URL", url.host))?;
    let mut found: Vec<_> = found.filter(|address| !dial.own_addresses.contains(address)).collect();
    let first = usize::from(Rng::from_system().next_u64() as u16).checked_rem(found.len()).unwrap_or(0);
    found.rotate_left(first);
    Ok(found)
}

/// Reads the key of a leafnode. A file is read for each attempt, so that it can be renewed.
fn credentials(dial: &Dial) -> Result<Option<Credentials>, String> {
    let Purpose::Leafnode(remote) = &dial.purpose else { return Ok(None) };
    let read = |identity: &LeafIdentity| match identity {
        LeafIdentity::NkeySeed(seed) => {
            Credentials::from_seed(seed).map_err(|error| format!("the nkey of the remote: {error}"))
        }
        LeafIdentity::Credentials(path) => {
            let parse = || -> Result<_, Box<dyn std::error::Error>> {
                Ok(Credentials::from_file(human_input::text(&std::fs::read(path)?)?)?)
            };
            parse().map_err(|error| format!("cannot use the credentials file {path}: {error}"))
        }
    };
    remote.identity.as_ref().map(read).transpose()
}
