//! [`SocksProxy`]: TCP connections through a SOCKS5 proxy.

use std::io;

use tokio::net::TcpStream;
use tokio_socks::tcp::Socks5Stream;

use crate::address::{ServerAddress, UrlLogin, host_of, login_of, parse_url};
use crate::context::redact_servers;
use crate::error::{DialError, Error};

const DEFAULT_PORT: u16 = 1080;

#[derive(Clone)]
pub(crate) struct SocksProxy {
    host: String,
    port: u16,
    login: Option<UrlLogin>,
}

impl SocksProxy {
    /// Reads `socks5://user:password@host:port`, of which only the host is needed. Empty text means no proxy.
    ///
    /// # Errors
    /// [`Error::Setting`].
    pub(crate) fn parse(text: &str) -> Result<Option<Self>, Error> {
        if text.is_empty() {
            return Ok(None);
        }
        match parse_url(text, "socks5") {
            Some(url) if matches!(url.scheme(), "socks5" | "socks5h") && url.has_host() => Ok(Some(Self {
                host: host_of(&url).to_owned(),
                port: url.port().unwrap_or(DEFAULT_PORT),
                login: login_of(&url),
            })),
            Some(_) | None => {
                let reason = format!("{:?} is not a proxy address; use socks5://HOST:PORT", redact_servers(text));
                Err(Error::setting("socks_proxy", reason))
            }
        }
    }

    /// Connects to a server. The proxy resolves its name, which is often unknown outside the proxy's network.
    pub(crate) async fn connect(&self, server: &ServerAddress) -> Result<TcpStream, DialError> {
        let connecting = async {
            let socket = TcpStream::connect((self.host.as_str(), self.port)).await?;
            let target = (server.host(), server.port());
            match &self.login {
                Some((user, password)) => {
                    let password = password.as_deref().unwrap_or_default();
                    Socks5Stream::connect_with_password_and_socket(socket, target, user, password).await
                }
                None => Socks5Stream::connect_with_socket(socket, target).await,
            }
        };
        connecting.await.map(Socks5Stream::into_inner).map_err(|error| DialError::Proxy(io::Error::other(error)))
    }
}
