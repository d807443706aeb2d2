//! What launchers and scripts read: the pid file and the ports file.

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

/// The name that launchers look for, whatever the program is called.
const PROGRAM: &str = "nats-server";

/// Finds out whether the process id can be written, which is done only when the server has its ports and its store.
pub(crate) fn check_pid_file(path: &str) -> io::Result<()> {
    std::fs::File::options().append(true).create(true).open(path).map(|_| ())
}

/// Writes the process id, digits only.
pub(crate) fn write_pid(path: &str) -> io::Result<()> {
    std::fs::write(path, std::process::id().to_string())
}

/// The addresses of every open port by service, as URLs.
#[derive(Debug, Default)]
pub(crate) struct Ports {
    /// `nats` or `tls` URLs of the client port.
    pub(crate) nats: Vec<String>,
    /// `http` or `https` URLs of the monitoring ports.
    pub(crate) monitoring: Vec<String>,
    /// URLs of the route port.
    pub(crate) cluster: Vec<String>,
    /// URLs of the leafnode port.
    pub(crate) leafnodes: Vec<String>,
    /// `ws` or `wss` URLs of the WebSocket port.
    pub(crate) websocket: Vec<String>,
}

impl Ports {
    fn to_json(&self) -> String {
        let list = |urls: &[String]| urls.iter().map(|url| format!("\"{url}\"")).collect::<Vec<_>>().join(",");
        let named = [
            ("nats", &self.nats),
            ("monitoring", &self.monitoring),
            ("cluster", &self.cluster),
            ("websocket", &self.websocket),
            ("leafnodes", &self.leafnodes),
        ];
        let fields = named.iter().filter(|(_, urls)| !urls.is_empty());
        let fields: Vec<_> = fields.map(|(name, urls)| format!("\"{name}\":[{}]", list(urls))).collect();
        format!("{{{}}}", fields.join(","))
    }

    /// Writes the ports file into `folder`; returns its path.
    pub(crate) fn write(&self, folder: &str) -> io::Result<PathBuf> {
        let path = Path::new(folder).join(format!("{PROGRAM}_{}.ports", std::process::id()));
        std::fs::write(&path, self.to_json())?;
        Ok(path)
    }
}

/// The URLs under which a listener can be reached: of every interface if it listens on all.
pub(crate) fn urls_of(scheme: &str, address: SocketAddr) -> Vec<String> {
    addresses_of(address).into_iter().map(|address| format!("{scheme}://{address}")).collect()
}

/// The addresses under which a listener can be reached.
pub(crate) fn addresses_of(address: SocketAddr) -> Vec<SocketAddr> {
    let ips = if address.ip().is_unspecified() { platform::interface_addresses() } else { vec![address.ip()] };
    ips.into_iter().map(|ip| SocketAddr::new(ip, address.port())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ports_file_lists_urls_by_service() {
        let address: SocketAddr = "127.0.0.1:4222".parse().expect("valid");
        let ports = Ports { nats: urls_of("nats", address), ..Ports::default() };
        assert_eq!(ports.to_json(), r#"{"nats":["nats://127.0.0.1:4222"]}"#);
    }

    #[test]
    fn a_listener_on_all_interfaces_has_several_addresses() {
        let urls = urls_of("nats", "0.0.0.0:1".parse().expect("valid"));
        assert!(urls.contains(&"nats://127.0.0.1:1".to_owned()), "{urls:?}");
    }
}
