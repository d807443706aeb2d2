//! The `URL` resolver: fetches account JWTs over HTTP or HTTPS. Like that of nats-server, it uses no proxy.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use account::AccountName;
use clock::Clock;
use http_client::{Client, Proxies, Response, TlsSettings};
use options::{ServerUrl, TlsOptions};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use tokio::sync::Semaphore;

use crate::tls::SolicitingTls;

/// How long a request may take.
pub(super) const FETCH_TIMEOUT: Duration = Duration::from_millis(1900);

/// How long a request may wait for its turn, while the account server responds to others.
pub(super) const DOWNLOAD_TIME_MAX: Duration = Duration::from_mins(1);

/// Requests at a time; each has a thread, and one for its name lookup.
const REQUESTS_MAX: usize = 32;

pub(super) struct AccountServer {
    /// The URL before the key, with its login.
    base_url: String,
    client: Client,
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
        let block = tls.cloned().unwrap_or_default();
        let tls_clock = clock.clone();
        let read_files = move || {
            let tls = SolicitingTls::build(&block, &Arc::default(), &tls_clock).map_err(io::Error::other)?;
            tls.client_config().map_err(io::Error::other)
        };
        let tls: TlsSettings = match url.scheme.as_str() {
            // Only a redirect needs them.
            "http" => Arc::new(read_files),
            "https" => {
                let config = read_files()?;
                Arc::new(move || Ok(Arc::clone(&config)))
            }
            _ => return Err(io::Error::other("the URL must start with http:// or https://")),
        };
        let escape = |text: &str| utf8_percent_encode(text, NON_ALPHANUMERIC).to_string();
        let password = escape(url.password.as_deref().unwrap_or_default());
        let login = url.user.as_deref().map(|user| format!("{}:{password}@", escape(user))).unwrap_or_default();
        Ok(Self {
            base_url: format!("{}://{login}{}{}/", url.scheme, url.authority(), url.path.trim_end_matches('/')),
            client: Client { tls, proxies: Proxies::default(), body_bytes_max: jwt::TOKEN_BYTES_MAX },
            clock: clock.clone(),
            turns: Semaphore::new(REQUESTS_MAX),
            finished: 0.into(),
        })
    }

    /// Fetches an account on another thread. It waits for its turn until the account server stops responding.
    pub(super) async fn download(self: Arc<Self>, key: AccountName) -> io::Result<String> {
        let mut turn = std::pin::pin!(self.turns.acquire());
        let until = self.clock.mono() + DOWNLOAD_TIME_MAX;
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
        if !fetched.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::TimedOut) {
            self.finished.fetch_add(1, Ordering::Relaxed);
        }
        fetched
    }

    /// Requests the URL with `key` appended. Blocks for up to [`FETCH_TIMEOUT`].
    pub(super) fn fetch(&self, key: &str) -> io::Result<String> {
        // The imports of a JWT can name any text as their account, and this becomes a part of the request.
        if !key.is_empty() && !jwt::is_valid_public_key(key, jwt::KeyKind::Account) {
            return Err(io::Error::other("not the public key of an account"));
        }
        let response = self.client.send(&format!("{}{key}", self.base_url), None, FETCH_TIMEOUT);
        let body = response.and_then(Response::into_success).map_err(|error| {
            let is_late = matches!(error, http_client::Error::TimedOut);
            io::Error::new(if is_late { io::ErrorKind::TimedOut } else { io::ErrorKind::Other }, error)
        })?;
        Ok(String::from_utf8_lossy(&body).trim().to_owned())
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
