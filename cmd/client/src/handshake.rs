//! [`Handshake`]: one attempt to reach one server, from the TCP connection to the accepted login.
//!
//! ```text
//! TCP or SOCKS → TLS, if it is first → WebSocket → INFO → TLS, if it is required → CONNECT, PING → PONG or -ERR
//! ```

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Buf, BytesMut};
use data_encoding::BASE64URL_NOPAD;
use rustls::pki_types::{CertificateDer, ServerName};
use serde_json::json;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use crate::address::{ServerAddress, UrlLogin};
use crate::error::DialError;
use crate::login::Login;
use crate::server_info::ServerInfo;
use crate::socks::SocksProxy;

/// The most bytes that a server may send as its greeting, and before it responds to the login.
const INPUT_LEN_MAX: usize = 1 << 20;
const READ_LEN: usize = 4096;
/// A leafnode port need not start with TLS because the client port does. If it is silent for this long, it does.
const LEAF_INFO_WAIT: Duration = Duration::from_secs(1);

/// The bytes of a connection, whatever carries them.
pub(crate) trait ByteStream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> ByteStream for T {}

/// What a connection is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Subscriptions and requests. The client may receive its own messages.
    Client {
        echoes: bool,
    },
    /// A client that passes messages on.
    Relay,
    Leaf,
}

/// What is the same for all servers of a context.
#[derive(Clone)]
pub(crate) struct Handshake {
    pub(crate) purpose: Purpose,
    /// The name in the server's list of connections.
    pub(crate) name: String,
    pub(crate) login: Arc<Login>,
    pub(crate) proxy: Option<SocksProxy>,
    pub(crate) tls: TlsConnector,
    /// No server receives the login without TLS. See [`crate::Context::requires_tls`].
    pub(crate) requires_tls: bool,
    pub(crate) is_tls_first: bool,
    pub(crate) timeout: Duration,
}

/// A server that can be dialled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Target {
    pub(crate) address: ServerAddress,
    /// The name that its certificate must show.
    pub(crate) certificate_name: String,
    /// The login that an address has brought. See [`Login::auth`].
    pub(crate) login: Option<UrlLogin>,
}

/// A connection that a server has greeted. Outside this module, the server has also accepted its login.
pub(crate) struct Link {
    pub(crate) stream: Box<dyn ByteStream>,
    /// What has arrived since the greeting. The `PONG` of the handshake is among these bytes, or follows them.
    pub(crate) input: BytesMut,
    pub(crate) greeting: ServerInfo,
    /// The server's certificates, its own first; none without TLS.
    pub(crate) certificates: Vec<CertificateDer<'static>>,
}

impl Handshake {
    /// Connects to a server and logs in. The caller limits the time.
    pub(crate) async fn run(&self, target: &Target) -> Result<Link, DialError> {
        if let Some(proxy) = &self.proxy {
            return self.log_in(proxy.connect(&target.address).await?, target).await;
        }
        let found = tokio::net::lookup_host((target.address.host(), target.address.port())).await;
        self.run_among(&found.map_err(DialError::Lookup)?.collect::<Vec<_>>(), target).await
    }

    /// Tries the addresses that a name stands for. Those of other machines share the time; those of this one respond or refuse at once.
    async fn run_among(&self, found: &[SocketAddr], target: &Target) -> Result<Link, DialError> {
        let remote = found.iter().filter(|found| !found.ip().is_loopback()).count();
        let share = self.timeout / u32::try_from(remote.max(1)).unwrap_or(u32::MAX);
        let mut failure = None;
        for socket_address in found {
            let mut is_open = false;
            let attempt = async {
                let socket = TcpStream::connect(socket_address).await?;
                is_open = true;
                self.log_in(socket, target).await
            };
            match timeout(share, attempt).await.unwrap_or(Err(DialError::TimedOut)) {
                Ok(link) => return Ok(link),
                // A closed port must not hide why a server has failed, such as its certificate.
                Err(error) if is_open || failure.is_none() => failure = Some(error),
                Err(_) => {}
            }
        }
        Err(failure.unwrap_or_else(|| DialError::Lookup(io::Error::other("the name has no address"))))
    }

    /// Ends a connection without a login, after a whole TLS handshake. nats-server logs an error for one that ends earlier.
    pub(crate) async fn leave(&self, socket: TcpStream, target: &Target) -> Result<(), DialError> {
        if !self.requires_tls && !target.address.requires_tls() {
            return Ok(());
        }
        let (mut link, _) = self.greet(socket, target).await?;
        link.stream.shutdown().await?;
        // Unread bytes would reset the connection, perhaps before the server has read the end of the handshake.
        tokio::io::copy(&mut link.stream, &mut tokio::io::sink()).await?;
        Ok(())
    }

    async fn log_in(&self, socket: TcpStream, target: &Target) -> Result<Link, DialError> {
        let (mut link, has_tls) = self.greet(socket, target).await?;
        let request = self.login_request(target, &link.greeting.nonce, has_tls)?;
        let written = async {
            link.stream.write_all(request.as_bytes()).await?;
            link.stream.flush().await
        };
        let written = written.await;
        // After a failed write, the reason that the server gave may still be unread.
        await_acceptance(&mut link.stream, &mut link.input).await?;
        written?;
        Ok(link)
    }

    /// Does all that precedes the login. Also returns whether the connection has TLS.
    async fn greet(&self, socket: TcpStream, target: &Target) -> Result<(Link, bool), DialError> {
        socket.set_nodelay(true)?;
        let address = &target.address;
        let requires_tls = self.requires_tls || address.requires_tls();
        let mut has_tls = if address.is_websocket() {
            requires_tls
        } else if self.is_tls_first && self.purpose == Purpose::Leaf {
            timeout(LEAF_INFO_WAIT, socket.peek(&mut [0])).await.is_err()
        } else {
            self.is_tls_first
        };
        let mut stream: Box<dyn ByteStream> = Box::new(socket);
        let mut certificates = Vec::new();
        if has_tls {
            (stream, certificates) = self.secure(stream, target).await?;
        }
        if address.is_websocket() {
            stream = crate::websocket::upgrade(stream, address).await?;
        }
        let mut input = BytesMut::new();
        let greeting = read_greeting(&mut stream, &mut input).await?;
        // Behind a proxy that ends TLS, the greeting of a WebSocket port says nothing about this connection.
        let is_demanded = greeting.tls_required && !address.is_websocket();
        if !has_tls && (requires_tls || is_demanded) {
            // Anyone on the way could have added these bytes, which would pass for protected ones.
            input.clear();
            (stream, certificates) = self.secure(stream, target).await?;
            has_tls = true;
        }
        assert!(has_tls || !requires_tls, "the login is not sent in clear");
        Ok((Link { stream, input, greeting, certificates }, has_tls))
    }

    async fn secure(
        &self,
        stream: Box<dyn ByteStream>,
        target: &Target,
    ) -> io::Result<(Box<dyn ByteStream>, Vec<CertificateDer<'static>>)> {
        let name = ServerName::try_from(target.certificate_name.clone()).map_err(io::Error::other)?;
        let secured = self.tls.connect(name, stream).await?;
        let certificates = secured.get_ref().1.peer_certificates().unwrap_or_default().to_vec();
        Ok((Box::new(secured), certificates))
    }

    /// Returns `CONNECT`, and the `PING` to which a server responds once it has accepted that.
    fn login_request(&self, target: &Target, nonce: &str, has_tls: bool) -> Result<String, DialError> {
        let auth = self.login.auth(nonce.as_bytes(), target.login.clone());
        let auth = auth.map_err(|error| DialError::Secret(error.to_string()))?;
        let mut connect = json!({
            "verbose": false, "pedantic": false, "echo": false, "headers": true, "name": self.name,
            "tls_required": has_tls, "version": protocol::EMULATED_VERSION,
        });
        let signature = auth.signature.map(|signature| BASE64URL_NOPAD.encode(&signature));
        let login = [auth.username, auth.password, auth.token, auth.nkey, auth.jwt, signature];
        for (key, value) in ["user", "pass", "auth_token", "nkey", "jwt", "sig"].into_iter().zip(login) {
            if let Some(value) = value {
                connect[key] = json!(value);
            }
        }
        if let Purpose::Client { echoes } = self.purpose {
            connect["echo"] = json!(echoes);
            // The server then sends further `INFO` lines.
            connect["protocol"] = json!(1);
        }
        // Servers tell clients from leafnodes by `lang`.
        if self.purpose != Purpose::Leaf {
            connect["lang"] = json!("rust");
            connect["no_responders"] = json!(true);
        }
        Ok(format!("CONNECT {connect}\r\nPING\r\n"))
    }
}

/// Takes the `INFO` line from the input. What follows it stays there.
async fn read_greeting(stream: &mut Box<dyn ByteStream>, input: &mut BytesMut) -> io::Result<ServerInfo> {
    let end = read_line(stream, input, 0).await?;
    let greeting = input[..end].strip_prefix(b"INFO").and_then(|json| serde_json::from_slice(json).ok());
    input.advance(end);
    greeting.ok_or_else(|| io::Error::other("this is not a NATS server"))
}

/// Reads until the server has responded to the login, and takes nothing from the input.
async fn await_acceptance(stream: &mut Box<dyn ByteStream>, input: &mut BytesMut) -> Result<(), DialError> {
    let mut start = 0;
    loop {
        let end = read_line(stream, input, start).await?;
        let line = &input[start..end];
        if let Some(reason) = line.strip_prefix(b"-ERR") {
            return Err(DialError::Refused(String::from_utf8_lossy(reason).trim().trim_matches('\'').to_owned()));
        }
        // A server sends these also while it checks a login. All else comes only after it: the `PONG`, and before that the
        // interest that a leafnode receives.
        if !["INFO", "PING", "+OK"].iter().any(|verb| line.starts_with(verb.as_bytes())) {
            return Ok(());
        }
        start = end;
    }
}

/// Reads until the line at `start` is complete, and returns where it ends.
async fn read_line(stream: &mut Box<dyn ByteStream>, input: &mut BytesMut, start: usize) -> io::Result<usize> {
    let mut searched = start;
    loop {
        if let Some(at) = memchr::memchr(b'\n', &input[searched..]) {
            return Ok(searched + at + 1);
        }
        searched = input.len();
        if searched > INPUT_LEN_MAX {
            return Err(io::Error::other("this is not a NATS server"));
        }
        input.reserve(READ_LEN);
        if stream.read_buf(input).await? == 0 {
            return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "the server closed the connection"));
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt;

    use super::*;
    use crate::context::Context;
    use crate::mutate::fuzz;
    use crate::secret::Environment;
    use crate::tls::TlsFiles;

    /// Reads a greeting and the response to a login that arrive in two parts. Returns the bytes that are left for the wire.
    fn read_in_parts(bytes: &[u8], cut: usize) -> Result<(ServerInfo, Vec<u8>), String> {
        let [first, second] = [&bytes[..cut], &bytes[cut..]].map(|part| io::Cursor::new(part.to_vec()));
        let mut stream: Box<dyn ByteStream> =
            Box::new(tokio::io::join(AsyncReadExt::chain(first, second), tokio::io::sink()));
        let reading = async {
            let mut input = BytesMut::new();
            let greeting = read_greeting(&mut stream, &mut input).await?;
            await_acceptance(&mut stream, &mut input).await?;
            let mut rest = input.to_vec();
            stream.read_to_end(&mut rest).await?;
            Ok::<_, DialError>((greeting, rest))
        };
        reading.now_or_never().expect("memory is always ready").map_err(|error| error.to_string())
    }

    #[test]
    fn a_ping_before_the_refusal_is_no_acceptance() {
        let refused = read_in_parts(b"INFO {}\r\nPING\r\n-ERR 'Authorization Violation'\r\n", 0);
        assert_eq!(refused, Err("authorization violation".to_owned()));
    }

    #[test]
    fn a_mutated_handshake_is_read_alike_in_any_parts_and_keeps_what_follows_the_greeting() {
        let seeds = ["INFO {\"nonce\":\"abc\"}\r\nPING\r\nPONG\r\n", "INFO {}\r\nINFO {}\r\nLS+ a\r\nPONG\r\n"];
        fuzz(seeds.map(|seed| seed.as_bytes().to_vec()).to_vec(), &["-ERR", "+OK", "\r\n", "'"], 1000, |input| {
            let read = read_in_parts(input, 0);
            assert_eq!(read_in_parts(input, input.len() / 2), read);
            let Ok((_, rest)) = read else { return false };
            assert_eq!(input.splitn(2, |byte| *byte == b'\n').nth(1), Some(&rest[..]));
            true
        });
    }

    #[tokio::test]
    async fn an_address_that_accepts_but_does_not_greet_is_followed_by_the_next_of_its_name() {
        let mut found = Vec::new();
        let mut servers = Vec::new();
        for greeting in ["", "INFO {\"server_name\":\"second\"}\r\nPONG\r\n"] {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            found.push(listener.local_addr().unwrap());
            servers.push(tokio::spawn(async move {
                let (mut socket, _) = listener.accept().await.unwrap();
                socket.write_all(greeting.as_bytes()).await.unwrap();
                socket.shutdown().await.unwrap();
                socket
            }));
        }
        let handshake = Handshake {
            purpose: Purpose::Relay,
            name: String::new(),
            login: Arc::new(Login::of(&Context::default(), &Environment).await.unwrap()),
            proxy: None,
            tls: TlsConnector::from(Arc::new(TlsFiles::default().client_config().unwrap())),
            requires_tls: false,
            is_tls_first: false,
            timeout: Duration::from_mins(2),
        };
        let target = Target { address: "nats.example".parse().unwrap(), certificate_name: String::new(), login: None };
        assert_eq!(handshake.run_among(&found, &target).await.unwrap().greeting.server_name, "second");
    }
}
