//! The `URL` resolver: fetches account JWTs over HTTP or HTTPS. It follows no redirects.

use std::io::{self, Read, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use account::AccountName;
use clock::{Clock, Moment};
use data_encoding::BASE64;
use options::{ServerUrl, TlsOptions};
use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, StreamOwned};
use tokio::sync::Semaphore;

use crate::tls::{SolicitingTls, http_body};

/// How long a request may take.
pub(super) const FETCH_TIMEOUT: Duration = Duration::from_millis(1900);

/// How long a request may wait for its turn, while the account server responds to others.
pub(super) const DOWNLOAD_TIME_MAX: Duration = Duration::from_mins(1);

/// Requests at a time; each has a thread.
const REQUESTS_MAX: usize = 32;

pub(super) struct AccountServer {
    url: ServerUrl,
    tls: Option<(Arc<ClientConfig>, ServerName<'static>)>,
    clock: Clock,
    turns: Semaphore,
    /// The requests that have ended before their timeout.
    finished: AtomicU64,
}

impl AccountServer {
    pub(super) fn new(url: &ServerUrl, tls: Option<&TlsOptions>, clock: &Clock) -> io::Result<Self> {
        if tls.is_some_and(|tls| !tls.verification.pinned_certs.is_empty() || tls.verification.ocsp.is_some()) {
            return Err(io::Error::other("resolver_tls does not support pinned_certs and ocsp_peer"));
        }
        let tls = match url.scheme.as_str() {
            "http" => None,
            "https" => {
                let name = ServerName::try_from(url.host.clone()).map_err(io::Error::other)?;
                let tls =
                    SolicitingTls::build(&tls.cloned().unwrap_or_default(), None, clock).map_err(io::Error::other)?;
                Some((tls.client_config(name.clone()).map_err(io::Error::other)?, name))
            }
            _ => return Err(io::Error::other("the URL must start with http:// or https://")),
        };
        Ok(Self {
            url: url.clone(),
            tls,
            clock: clock.clone(),
            turns: Semaphore::new(REQUESTS_MAX),
            finished: 0.into(),
        })
    }

    /// Fetches an account on another thread. It waits for its turn until the account server stops responding.
    pub(super) async fn download(self: Arc<Self>, key: AccountName) -> io::Result<String> {
        let (mut turn, until) = (std::pin::pin!(self.turns.acquire()), self.clock.mono() + DOWNLOAD_TIME_MAX);
        let _permit = loop {
            let finished = self.finished.load(Ordering::Relaxed);
            match tokio::time::timeout(FETCH_TIMEOUT, &mut turn).await {
                Ok(permit) => break permit,
                Err(_) if self.finished.load(Ordering::Relaxed) > finished && self.clock.mono() < until => {}
                Err(_) => return Err(io::ErrorKind::TimedOut.into()),
            }
        };
        let server = Arc::clone(&self);
        let fetched = threads::tasks::run_alone("account-fetch", move || server.fetch(key.as_str())).await.flatten();
        if !fetched
            .as_ref()
            .is_err_and(|error| matches!(error.kind(), io::ErrorKind::TimedOut | io::ErrorKind::WouldBlock))
        {
            self.finished.fetch_add(1, Ordering::Relaxed);
        }
        fetched
    }

    /// Requests the URL with `key` appended. Blocks for up to [`FETCH_TIMEOUT`], and for the name lookup.
    pub(super) fn fetch(&self, key: &str) -> io::Result<String> {
        // The imports of a JWT can name any text as their account, and this becomes a part of the request.
        if !key.is_empty() && !jwt::is_valid_public_key(key, jwt::KeyKind::Account) {
            return Err(io::Error::other("not the public key of an account"));
        }
        let (url, until) = (&self.url, self.clock.mono() + FETCH_TIMEOUT);
        let port = url.port.unwrap_or(if self.tls.is_some() { 443 } else { 80 });
        let mut connected = Err(io::Error::other("the host has no address"));
        for address in (url.host.as_str(), port).to_socket_addrs()? {
            connected = connected.or_else(|_| TcpStream::connect_timeout(&address, time_left(&self.clock, until)?));
        }
        let socket = TimedSocket { socket: connected?, clock: &self.clock, until };
        let mut request =
            format!("GET {}/{key} HTTP/1.0\r\nHost: {}\r\n", url.path.trim_end_matches('/'), url.authority());
        if let Some(user) = &url.user {
            let login = format!("{user}:{}", url.password.as_deref().unwrap_or_default());
            request += &format!("Authorization: Basic {}\r\n", BASE64.encode(login.as_bytes()));
        }
        request += "\r\n";
        let Some((config, name)) = self.tls.clone() else { return exchange(socket, &request) };
        exchange(StreamOwned::new(ClientConnection::new(config, name).map_err(io::Error::other)?, socket), &request)
    }
}

fn exchange(mut stream: impl Read + Write, request: &str) -> io::Result<String> {
    stream.write_all(request.as_bytes())?;
    let (mut response, mut piece) = (Vec::new(), [0; 16 * 1024]);
    loop {
        // A JWT that is cut off has no valid signature, so TLS need not be closed properly.
        let count = stream
            .read(&mut piece)
            .or_else(|error| if error.kind() == io::ErrorKind::UnexpectedEof { Ok(0) } else { Err(error) })?;
        response.extend_from_slice(&piece[..count]);
        if let Some(body) = http_body(&response, count == 0) {
            return Ok(String::from_utf8_lossy(&body.map_err(io::Error::other)?).trim().to_owned());
        } else if count == 0 || response.len() > jwt::TOKEN_BYTES_MAX {
            return Err(io::Error::other("the response is incomplete or too large"));
        }
    }
}

fn time_left(clock: &Clock, until: Moment) -> io::Result<Duration> {
    Some(until.since(clock.mono())).filter(|left| !left.is_zero()).ok_or_else(|| io::ErrorKind::TimedOut.into())
}

/// A socket with one deadline for all reads and writes.
struct TimedSocket<'a> {
    socket: TcpStream,
    clock: &'a Clock,
    until: Moment,
}

impl Read for TimedSocket<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.socket.set_read_timeout(Some(time_left(self.clock, self.until)?))?;
        self.socket.read(buffer)
    }
}

impl Write for TimedSocket<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.socket.set_write_timeout(Some(time_left(self.clock, self.until)?))?;
        self.socket.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_that_is_not_a_key_enters_no_request() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let url = ServerUrl::parse(&format!("http://{}/jwt", listener.local_addr().unwrap())).unwrap();
        let server = AccountServer::new(&url, None, &Clock::real()).unwrap();
        assert!(server.fetch("x HTTP/1.0\r\nHost: other").is_err());
        listener.set_nonblocking(true).unwrap();
        assert!(listener.accept().is_err());
    }
}
