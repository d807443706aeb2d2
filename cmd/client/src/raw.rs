//! [`RawDialer`]: logged-in connections whose bytes the caller reads and writes.
//!
//! The client library reorders headers, drops its connection at some, and cannot act as a leafnode.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use async_nats::{ServerAddr, ServerInfo};
use data_encoding::BASE64URL_NOPAD;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use crate::connect::parse_servers;
use crate::connection::{Connection, ConnectionSettings};
use crate::context::Context;
use crate::error::Error;
use crate::login::Login;
use crate::secret::{Environment, Lookup};
use crate::tls::TlsFiles;

/// The longest `INFO` line that is accepted.
const INFO_LEN_MAX: usize = 1 << 20;
/// A leafnode port need not start with TLS because the client port does. If it is silent for this long, it does.
const LEAF_INFO_WAIT: Duration = Duration::from_secs(1);

/// A connection, with or without TLS.
pub(crate) trait RawStream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> RawStream for T {}

/// Connects to the servers of a context, or to their leafnode ports.
#[derive(Clone)]
pub struct RawDialer {
    named: Vec<ServerAddr>,
    /// What the last server advertised, each with the name that its certificate must show.
    advertised: Vec<(ServerAddr, String)>,
    /// The addresses whose servers have refused the login, the latest at the end. They are tried after the others.
    refusing: Vec<ServerAddr>,
    dialled: Option<ServerAddr>,
    /// The `INFO` of the last server.
    pub(crate) greeting: ServerInfo,
    /// The name of the last server, and whether it requires TLS.
    last: (String, bool),
    /// The address whose login is sent to those that have none.
    with_login: Option<ServerAddr>,
    login: Arc<Login>,
    tls: TlsConnector,
    is_tls_first: bool,
    pub(crate) is_leaf: bool,
    echoes: bool,
    /// Whether the server is asked for further `INFO` lines.
    takes_info: bool,
    name: String,
    pub(crate) timeout: Duration,
}

impl Connection {
    /// Returns the `max_payload` of the login, which has these settings. Where no second connection is possible, as over WebSocket,
    /// that is the limit of the server.
    pub async fn payload_max(&self, settings: &ConnectionSettings) -> usize {
        let announced = async { RawDialer::new(settings, None, &Environment).await.ok()?.payload_max().await.ok()? };
        let of_server = self.server_info().max_payload;
        self.payload_max.get_or_init(|| announced).await.map_or(of_server, |max| max.min(of_server))
    }
}

impl RawDialer {
    /// Prepares client connections, or leafnode connections to `leaf_urls`. A login in these URLs replaces that of the context.
    ///
    /// # Errors
    /// [`Error::Secret`] and [`Error::File`] for credentials, [`Error::Setting`] for invalid and WebSocket addresses.
    pub async fn new(
        settings: &ConnectionSettings,
        leaf_urls: Option<&str>,
        lookup: &(dyn Lookup + Sync),
    ) -> Result<Self, Error> {
        let servers = parse_servers(&settings.context)?;
        let leaf = leaf_urls.map(|urls| Context { url: urls.to_owned(), ..Context::default() });
        let named = leaf.as_ref().map_or_else(|| Ok(servers.clone()), parse_servers)?;
        if named.iter().any(ServerAddr::is_websocket) {
            return Err(Error::setting("url", "this command does not support WebSocket addresses"));
        }
        let own_login = leaf.as_ref().filter(|_| named.iter().any(ServerAddr::has_user_pass));
        Ok(Self {
            login: Arc::new(Login::of(own_login.unwrap_or(&settings.context), lookup).await?),
            with_login: named.iter().chain(&servers).find(|address| address.has_user_pass()).cloned(),
            named,
            advertised: Vec::new(),
            refusing: Vec::new(),
            dialled: None,
            greeting: ServerInfo::default(),
            last: (String::new(), false),
            tls: TlsConnector::from(Arc::new(TlsFiles::of(&settings.context.tls)?.client_config()?)),
            is_tls_first: settings.context.tls_first,
            is_leaf: leaf.is_some(),
            echoes: false,
            takes_info: false,
            name: settings.name.clone(),
            timeout: settings.timeout,
        })
    }

    /// Prepares connections like those of the client library, which begin with `first`.
    pub(crate) fn like_library(
        settings: &ConnectionSettings,
        first: &ServerAddr,
        mut named: Vec<ServerAddr>,
        login: Arc<Login>,
        tls: ClientConfig,
    ) -> Self {
        let with_login = named.iter().find(|address| address.has_user_pass()).cloned();
        named.sort_by_key(|address| address != first);
        Self {
            named,
            advertised: Vec::new(),
            refusing: Vec::new(),
            dialled: None,
            greeting: ServerInfo::default(),
            last: (String::new(), false),
            with_login,
            login,
            tls: TlsConnector::from(Arc::new(tls)),
            is_tls_first: settings.context.tls_first,
            is_leaf: false,
            echoes: settings.echo,
            takes_info: true,
            name: settings.name.clone(),
            timeout: settings.timeout,
        }
    }

    /// Connects to the first server that responds, and sends `CONNECT`. A rejected login shows as `-ERR` in what follows.
    ///
    /// # Errors
    /// Why the last address failed.
    pub(crate) async fn dial(&mut self) -> io::Result<Box<dyn RawStream>> {
        self.dial_any().await.map_err(|failures| match failures.last() {
            Some((address, error)) => io::Error::other(format!("{}:{}: {error}", address.host(), address.port())),
            None => io::Error::other("no address is given"),
        })
    }

    /// The same, but returns the failure of each address.
    pub(crate) async fn dial_any(&mut self) -> Result<Box<dyn RawStream>, Vec<(ServerAddr, io::Error)>> {
        let named = self.named.iter().map(|address| (address.clone(), address.host().to_owned()));
        let mut candidates: Vec<_> = named.chain(self.advertised.iter().cloned()).collect();
        candidates.sort_by_key(|(address, _)| self.refusing.iter().position(|other| other == address));
        let mut failures = Vec::new();
        for (address, name) in candidates {
            let dialled = tokio::time::timeout(self.timeout, self.dial_one(&address, &name)).await;
            match dialled.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into())) {
                Ok(stream) => {
                    self.dialled = Some(address);
                    return Ok(stream);
                }
                Err(error) => failures.push((address, error)),
            }
        }
        Err(failures)
    }

    /// Connects to the first address alone.
    pub(crate) async fn dial_first(&mut self) -> io::Result<Box<dyn RawStream>> {
        let address = self.named.first().cloned().ok_or(io::ErrorKind::InvalidInput)?;
        tokio::time::timeout(self.timeout, self.dial_one(&address, address.host())).await?
    }

    /// Connects to one of the named addresses with the login of all, and returns the `INFO` of its server.
    pub(crate) async fn visit(mut self, address: &ServerAddr) -> io::Result<ServerInfo> {
        self.takes_info = false;
        let visited = tokio::time::timeout(self.timeout, async {
            let mut stream = self.dial_one(address, address.host()).await?;
            // The server would take a connection that closes during its login for a failure.
            stream.write_all(b"PING\r\n").await?;
            stream.flush().await?;
            stream.read(&mut [0; 64]).await
        });
        visited.await??;
        Ok(self.greeting)
    }

    /// Notes whether the last server has accepted the login.
    pub(crate) fn note_login(&mut self, is_accepted: bool) {
        let dialled = self.dialled.take();
        self.refusing.retain(|other| !is_accepted && Some(other) != dialled.as_ref());
        self.refusing.extend(dialled.filter(|_| !is_accepted));
    }

    /// Takes the addresses from an `INFO` of the last server.
    pub(crate) fn learn(&mut self, info: &Value) {
        // A cluster advertises its WebSocket ports like ordinary ones, and they are often behind a proxy.
        if self.named.iter().any(ServerAddr::is_websocket) {
            return;
        }
        let (name, needs_tls) = &self.last;
        self.advertised = advertised(info, self.is_leaf, *needs_tls, name);
    }

    /// Connects, and returns the `max_payload` of this login, if the server announces it.
    ///
    /// Servers announce the limit of an account or user in a second `INFO`, after the first `PONG`. The client library ignores it.
    ///
    /// # Errors
    /// The connection fails, or the server does not respond in time.
    async fn payload_max(mut self) -> io::Result<Option<usize>> {
        self.takes_info = true;
        let mut stream = self.dial().await?;
        let asked = async {
            stream.write_all(b"PING\r\nPING\r\n").await?;
            stream.flush().await?;
            let mut lines = BufReader::new(stream.take(INFO_LEN_MAX as u64)).lines();
            let mut payload_max = None;
            let mut pongs = 0;
            while pongs < 2 {
                let line = lines.next_line().await?.ok_or(io::ErrorKind::UnexpectedEof)?;
                pongs += usize::from(line == "PONG");
                if let Some(info) = line.strip_prefix("INFO").and_then(|json| serde_json::from_str::<Value>(json).ok())
                {
                    payload_max = info["max_payload"].as_u64().and_then(|max| usize::try_from(max).ok());
                }
            }
            Ok(payload_max)
        };
        tokio::time::timeout(self.timeout, asked).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
    }

    async fn dial_one(&mut self, address: &ServerAddr, name: &str) -> io::Result<Box<dyn RawStream>> {
        let found: Vec<_> = address.socket_addrs().await?.collect();
        self.dial_among(&found, address, name).await
    }

    /// Tries the addresses that a name stands for, until a server greets. Those of other machines share the time.
    async fn dial_among(
        &mut self,
        found: &[SocketAddr],
        address: &ServerAddr,
        name: &str,
    ) -> io::Result<Box<dyn RawStream>> {
        let remote = found.iter().filter(|found| !found.ip().is_loopback()).count();
        let share = self.timeout / u32::try_from(remote.max(1)).unwrap_or(u32::MAX);
        let mut failure = None;
        for socket_address in found {
            let mut is_accepted = false;
            let attempt = async {
                let socket = TcpStream::connect(socket_address).await?;
                is_accepted = true;
                self.log_in(socket, address, name).await
            };
            let attempted = tokio::time::timeout(share, attempt).await;
            match attempted.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into())) {
                Ok(stream) => return Ok(stream),
                // A closed port must not hide why a server has failed, such as its certificate.
                Err(error) if is_accepted || failure.is_none() => failure = Some(error),
                Err(_) => {}
            }
        }
        Err(failure.unwrap_or_else(|| io::Error::other("the name has no address")))
    }

    async fn log_in(&mut self, socket: TcpStream, address: &ServerAddr, name: &str) -> io::Result<Box<dyn RawStream>> {
        socket.set_nodelay(true)?;
        let is_tls_first = if address.is_websocket() {
            address.scheme() == "wss"
        } else {
            self.is_tls_first
                && (!self.is_leaf || tokio::time::timeout(LEAF_INFO_WAIT, socket.peek(&mut [0])).await.is_err())
        };
        let mut stream: Box<dyn RawStream> = Box::new(socket);
        if is_tls_first {
            stream = self.secure(stream, name).await?;
        }
        if address.is_websocket() {
            stream = crate::websocket::upgrade(stream, address).await?;
        }
        let info = read_info(&mut stream).await?;
        let needs_tls = !address.is_websocket() && (info["tls_required"] == true || address.tls_required());
        if needs_tls && !is_tls_first {
            stream = self.secure(stream, name).await?;
        }
        let with_login = self.with_login.as_ref().filter(|_| !address.has_user_pass()).unwrap_or(address);
        let nonce = info["nonce"].as_str().unwrap_or_default();
        let auth =
            self.login.auth(nonce.as_bytes(), Some(with_login)).map_err(|error| io::Error::other(error.to_string()))?;
        let mut connect = json!({
            "verbose": false, "pedantic": false, "echo": self.echoes, "headers": true, "name": self.name,
            "tls_required": needs_tls || is_tls_first, "version": protocol::EMULATED_VERSION,
        });
        let signature = auth.signature.map(|signature| BASE64URL_NOPAD.encode(&signature));
        let login = [auth.username, auth.password, auth.token, auth.nkey, auth.jwt, signature];
        for (key, value) in ["user", "pass", "auth_token", "nkey", "jwt", "sig"].into_iter().zip(login) {
            if let Some(value) = value {
                connect[key] = json!(value);
            }
        }
        if self.takes_info {
            connect["protocol"] = json!(1);
        }
        // Servers tell clients from leafnodes by `lang`.
        if !self.is_leaf {
            connect["lang"] = json!("rust");
            connect["no_responders"] = json!(true);
        }
        stream.write_all(format!("CONNECT {connect}\r\n").as_bytes()).await?;
        self.last = (name.to_owned(), needs_tls);
        self.learn(&info);
        self.greeting = serde_json::from_value(info).unwrap_or_default();
        Ok(stream)
    }

    async fn secure(&self, stream: Box<dyn RawStream>, name: &str) -> io::Result<Box<dyn RawStream>> {
        let name = ServerName::try_from(name.to_owned()).map_err(io::Error::other)?;
        Ok(Box::new(self.tls.connect(name, stream).await?))
    }
}

/// Reads byte by byte, so that nothing after the line is taken from the stream.
async fn read_info(stream: &mut Box<dyn RawStream>) -> io::Result<Value> {
    let mut line = Vec::new();
    while line.last() != Some(&b'\n') && line.len() < INFO_LEN_MAX {
        line.push(stream.read_u8().await?);
    }
    let info = line.strip_prefix(b"INFO").and_then(|json| serde_json::from_slice(json).ok());
    info.ok_or_else(|| io::Error::other("this is not a NATS server"))
}

/// Returns the addresses in the `INFO` of the server `name`, each with the name that its certificate must show.
fn advertised(info: &Value, is_leaf: bool, needs_tls: bool, name: &str) -> Vec<(ServerAddr, String)> {
    let urls = info[if is_leaf { "leafnode_urls" } else { "connect_urls" }].as_array().into_iter().flatten();
    let scheme = if needs_tls { "tls" } else { "nats" };
    let addresses = urls.filter_map(|url| format!("{scheme}://{}", url.as_str()?).parse::<ServerAddr>().ok());
    // Clusters advertise IP addresses, which certificates seldom have.
    let is_address = |other: &ServerAddr| other.host().parse::<std::net::IpAddr>().is_ok();
    let name_of = |other: &ServerAddr| if is_address(other) { name.to_owned() } else { other.host().to_owned() };
    addresses.map(|other| (other.clone(), name_of(&other))).collect()
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;
    use crate::mutate::fuzz;

    /// Reads an `INFO` that arrives in two parts. Returns it with the bytes that are left in the stream.
    fn read_in_parts(input: &[u8], cut: usize) -> Option<(Value, Vec<u8>)> {
        let [first, second] = [&input[..cut], &input[cut..]].map(|part| io::Cursor::new(part.to_vec()));
        let mut stream: Box<dyn RawStream> = Box::new(tokio::io::join(first.chain(second), tokio::io::sink()));
        let info = read_info(&mut stream).now_or_never().expect("memory is always ready").ok()?;
        let mut rest = Vec::new();
        stream.read_to_end(&mut rest).now_or_never().expect("memory is always ready").unwrap();
        Some((info, rest))
    }

    #[tokio::test]
    async fn an_address_that_accepts_but_does_not_greet_is_followed_by_the_next_of_its_name() {
        let mut found = Vec::new();
        let mut servers = Vec::new();
        for greeting in ["", "INFO {\"server_name\":\"second\"}\r\n"] {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            found.push(listener.local_addr().unwrap());
            servers.push(tokio::spawn(async move {
                let (mut socket, _) = listener.accept().await.unwrap();
                socket.write_all(greeting.as_bytes()).await.unwrap();
                socket.shutdown().await.unwrap();
                socket
            }));
        }
        let settings = ConnectionSettings {
            context: Context::default(),
            address: None,
            name: String::new(),
            timeout: Duration::from_mins(2),
            echo: false,
            trace: None,
            farewells: tokio_util::task::TaskTracker::new(),
        };
        let mut dialer = RawDialer::new(&settings, None, &Environment).await.unwrap();
        dialer.dial_among(&found, &"nats.example".parse().unwrap(), "nats.example").await.unwrap();
        assert_eq!(dialer.greeting.server_name, "second");
    }

    #[test]
    fn a_mutated_info_ends_with_its_line_and_advertises_no_address_without_tls() {
        const WORDS: &[&str] = &["nats://", "[", "]", ":", "@", "%", "/", "\",\"", "\\u0000", "99999"];
        let for_client = r#"{"connect_urls":["192.0.2.1:4222","[2001:db8::1]:4222","b.example:4222"]}"#;
        let for_leaf = r#"{"nonce":"abc","leafnode_urls":["b.example:7422"]}"#;
        let seeds = [for_client, for_leaf].map(|json| format!("INFO {json}\r\nPING\r\n").into_bytes());
        fuzz(seeds.to_vec(), WORDS, 1000, |input| {
            let read = read_in_parts(input, 0);
            assert_eq!(read_in_parts(input, input.len() / 2), read);
            let Some((info, rest)) = read else { return false };
            assert_eq!(input.splitn(2, |byte| *byte == b'\n').nth(1), Some(&rest[..]));
            for is_leaf in [false, true] {
                for (address, name) in advertised(&info, is_leaf, true, "a.example") {
                    assert!(address.tls_required() && (name == "a.example" || name == address.host()), "{address:?}");
                }
            }
            true
        });
    }
}
