//! Asking the monitoring port: one GET per connection, with or without TLS.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use client::survey::{RaftGroup, Survey};
use client::{ServerAnswer, TlsFiles};
use http_client::{Client, Proxies, Response, StatusCode};
use monitor_api::{Connz, Jsz, JszOptions, ServerInfo, Varz};
use serde::de::DeserializeOwned;

use crate::conn::{JetStreamReports, Query, Readings};
use crate::error::Error;

/// Larger answers are refused; one connection takes about 1 KiB.
const ANSWER_BYTES_MAX: usize = 256 * 1024 * 1024;
/// This much of an error's text is shown.
const REFUSAL_CHARS_MAX: usize = 120;

/// The monitoring port of one server.
#[derive(Clone)]
pub struct HttpSource {
    /// The URL before `/varz`, with the port.
    base_url: String,
    /// The whole address, for people.
    address: String,
    host: String,
    client: Client,
    timeout: Duration,
}

impl std::fmt::Debug for HttpSource {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("HttpSource").field("address", &self.address).finish_non_exhaustive()
    }
}

impl HttpSource {
    /// A source for `http://host:port[/base]` or `https://…`; nothing is connected yet.
    ///
    /// `timeout` bounds each request as a whole, from connecting to the last byte.
    ///
    /// # Errors
    /// When the address is not of that form or the TLS files cannot be used.
    pub fn new(address: &str, files: &TlsFiles, timeout: Duration) -> Result<Self, Error> {
        if let Some((scheme, _, host)) = login(address) {
            let reason = "it contains credentials, which monitoring ports do not support";
            return Err(Error::BadAddress { address: format!("{scheme}://***@{host}"), reason });
        }
        let bad = |reason| Error::BadAddress { address: address.to_owned(), reason };
        let (scheme, rest) = address.split_once("://").ok_or_else(|| bad("it has no scheme"))?;
        let default_port = match scheme {
            "http" => 80,
            "https" => 443,
            _ => return Err(bad("only http and https are supported")),
        };
        let (authority, base_path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let (host, port) = split_authority(authority, default_port).ok_or_else(|| bad("invalid host or port"))?;
        let config = || files.client_config().map_err(|source| Error::TlsFiles { source });
        let config = if scheme == "https" { Some(Arc::new(config()?)) } else { None };
        let tls = move || config.clone().ok_or_else(|| io::Error::other("it redirects to HTTPS; use an https:// URL"));
        let shown_host = if host.contains(':') { format!("[{host}]") } else { host.to_owned() };
        Ok(Self {
            base_url: format!("{scheme}://{shown_host}:{port}{}", base_path.trim_end_matches('/')),
            address: address.trim_end_matches('/').to_owned(),
            host: shown_host,
            client: Client { tls: Arc::new(tls), proxies: Proxies::default(), body_bytes_max: ANSWER_BYTES_MAX },
            timeout,
        })
    }

    /// The address as given.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// The host, as it stands in a URL.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// Asks for the server, its connections and what is wanted of JetStream, one after the other.
    pub(crate) async fn readings(&self, query: &Query) -> Result<Readings, Error> {
        let varz: Varz = self.get("/varz").await?;
        let connz: Connz = self.get(&connz_path(query)).await?;
        let jsz = match query.assets.options() {
            Some(options) => Some(JetStreamReports::alone(&varz, &options, self.get(&jsz_path(&options)).await?)),
            None => None,
        };
        Ok(Readings { varz, system_traffic: None, connections: monitor_api::Connz::into(connz), jsz })
    }

    /// Asks for the Raft groups of this server, whose name is `name`.
    pub(crate) async fn groups(&self, report: &crate::ServerReport) -> Result<Vec<RaftGroup>, Error> {
        let name = &report.server.identity.name;
        let options = JszOptions { consumer: report.may_have_consumer_groups(), ..Survey::group_options() };
        let jsz: Jsz = self.get(&format!("{}&raft=1", jsz_path(&options))).await?;
        if jsz.meta_cluster.is_none() {
            return Ok(Vec::new());
        }
        let server = ServerInfo { name: name.to_owned(), domain: jsz.config.domain.clone(), ..ServerInfo::default() };
        let survey = Survey::new(vec![ServerAnswer { server: server.clone(), rtt: Duration::ZERO, report: Ok(jsz) }]);
        let mut reports = Vec::new();
        for account in survey.accounts_with_groups() {
            let escaped =
                percent_encoding::utf8_percent_encode(account, percent_encoding::NON_ALPHANUMERIC).to_string();
            reports.push((server.clone(), self.get(&format!("/raftz?acc={escaped}")).await?));
        }
        Ok(survey.groups(&reports, false))
    }

    /// Asks for one endpoint, given with its query and without the base path.
    ///
    /// # Errors
    /// When there is no answer in time, or the answer is no success, too large, or not the expected JSON.
    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Error> {
        self.fetch(path, false).await
    }

    /// The same for an endpoint whose report comes with the status of a failure, too.
    pub(crate) async fn get_whatever_status<T: DeserializeOwned>(&self, path: &str) -> Result<T, Error> {
        self.fetch(path, true).await
    }

    async fn fetch<T: DeserializeOwned>(&self, path: &str, accepts_failure: bool) -> Result<T, Error> {
        let client = self.client.clone();
        let url = format!("{}{path}", self.base_url);
        let timeout = self.timeout;
        let sent = threads::tasks::run_alone("http-request", move || client.send(&url, None, timeout)).await;
        let Response { status, body } =
            sent.map_err(http_client::Error::Interrupted).flatten().map_err(|error| self.failure(path, error))?;
        if status != StatusCode::OK && !accepts_failure {
            return Err(self.refusal(path, status, &body));
        }
        serde_json::from_slice(&body).map_err(|source| Error::Malformed {
            address: self.address.clone(),
            path: path.to_owned(),
            source,
        })
    }

    fn failure(&self, path: &str, error: http_client::Error) -> Error {
        use http_client::Error as Http;
        let address = self.address.clone();
        match error {
            Http::BadUrl => Error::BadAddress { address, reason: "invalid host, path or redirect" },
            Http::Unreachable(source) => Error::Unreachable { address, source },
            Http::TimedOut => Error::TimedOut { address, millis: self.timeout.as_millis() },
            Http::Tls(source) => Error::Tls { address, reason: source.to_string() },
            Http::TooLarge => Error::TooLarge { address, max_bytes: ANSWER_BYTES_MAX },
            Http::Status(status) | Http::Proxy(status) => self.refusal(path, status, &[]),
            Http::Interrupted(_) | Http::Malformed(_) | Http::TooManyRedirects => {
                Error::Http { address, source: error }
            }
        }
    }

    fn refusal(&self, path: &str, status: StatusCode, body: &[u8]) -> Error {
        let text = String::from_utf8_lossy(body);
        let first = text.lines().next().unwrap_or_default();
        Error::Refused {
            address: self.address.clone(),
            path: path.to_owned(),
            status: status.as_u16(),
            text: first.chars().take(REFUSAL_CHARS_MAX).collect(),
        }
    }
}

/// Splits an address before and behind its login, if it has one.
fn login(address: &str) -> Option<(&str, &str, &str)> {
    let (scheme, rest) = address.split_once("://").unwrap_or(("http", address));
    rest.rsplit_once('@').map(|(login, host)| (scheme, login, host))
}

/// Returns the host without brackets, and the port.
fn split_authority(authority: &str, default_port: u16) -> Option<(&str, u16)> {
    let (host, port) = human_input::host_and_port(authority)?;
    let is_odd = host.is_empty() || host.contains(['@', ' ', '/', '?', '#']) || host.chars().any(char::is_control);
    (!is_odd && port != Some(0)).then_some((host, port.unwrap_or(default_port)))
}

/// The path that asks for the connections of `query`, with their users and accounts.
fn connz_path(query: &Query) -> String {
    let subs = if query.has_subscriptions { "&subs=1" } else { "" };
    format!("/connz?auth=1&limit={}&sort={}&state={}{subs}", query.limit, query.sort.server_name(), query.state.name())
}

/// The path that asks for the streams, and perhaps consumers, of all accounts.
pub(crate) fn jsz_path(options: &JszOptions) -> String {
    let consumers = if options.consumer { "&consumers=1" } else { "" };
    format!("/jsz?accounts=1&streams=1{consumers}&config=1&latency=1&limit={}", options.limit)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conn::AssetDepth;
    use crate::state::connection::ConnectionState;
    use crate::state::sort::SortKey;

    fn source(address: &str) -> Result<HttpSource, Error> {
        HttpSource::new(address, &TlsFiles::default(), Duration::from_secs(1))
    }

    #[test]
    fn addresses_are_taken_apart() {
        for (address, base_url) in [
            ("http://127.0.0.1:8222", "http://127.0.0.1:8222"),
            ("http://example.org/", "http://example.org:80"),
            ("http://[::1]:8222/monitor/", "http://[::1]:8222/monitor"),
        ] {
            assert_eq!(source(address).expect("the address is valid").base_url, base_url);
        }
    }

    #[test]
    fn bad_addresses_are_refused() {
        for address in [
            "127.0.0.1:8222",
            "ftp://x",
            "http://",
            "http://h:x",
            "http://h:99999",
            "http://::1",
            "http://u@h",
            "http://[::1",
        ] {
            assert!(matches!(source(address), Err(Error::BadAddress { .. })), "{address}");
        }
        for address in ["http://u:secret@h:8222", "u:secret@h", "https://u:secret/@x@h"] {
            let error = source(address).expect_err("it has a login").to_string();
            assert!(!error.contains("secret") && error.contains("***@h"), "{error}");
        }
    }

    #[test]
    fn queries_become_paths() {
        let query = Query {
            limit: 5,
            sort: SortKey::Account,
            state: ConnectionState::All,
            has_subscriptions: true,
            assets: AssetDepth::Consumers,
            ..Query::default()
        };
        assert_eq!(connz_path(&query), "/connz?auth=1&limit=5&sort=cid&state=all&subs=1");
        let path = query.assets.options().map(|options| jsz_path(&options));
        assert_eq!(path.as_deref(), Some("/jsz?accounts=1&streams=1&consumers=1&config=1&latency=1&limit=65536"));
    }
}
