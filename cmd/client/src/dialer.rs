//! [`Dialer`]: which servers a connection dials, with whose login, and whose name their certificates must show.

use std::collections::VecDeque;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use tokio::time::{Instant, timeout, timeout_at};
use tokio_rustls::TlsConnector;

use crate::address::ServerAddress;
use crate::context::Context;
use crate::error::{DialError, Error, LoginKind};
use crate::handshake::{Handshake, Link, Purpose, Target};
use crate::login::Login;
use crate::secret::Lookup;
use crate::server_info::ServerInfo;
use crate::settings::ConnectionSettings;
use crate::socks::SocksProxy;
use crate::tls::TlsFiles;

/// How long a server may be silent before the next one is tried beside it, unless that leaves no time for the others.
const HEAD_START_MAX: Duration = Duration::from_secs(1);

/// Connects to the servers of a context, or to their leafnode ports.
#[derive(Clone)]
pub struct Dialer {
    pub(crate) handshake: Handshake,
    /// The servers that the user has named, in their order.
    named: Vec<Target>,
    /// The others that the last server has advertised.
    advertised: Vec<Target>,
    /// The last server that has accepted the login, and whether it demanded TLS.
    last: Option<(Target, bool)>,
}

/// Why one address has failed.
pub(crate) struct Failure {
    pub(crate) address: ServerAddress,
    pub(crate) error: DialError,
}

impl Dialer {
    /// Prepares client connections that pass messages on, or leafnode connections to `leaf_urls`. A login in these URLs replaces that of
    /// the context.
    ///
    /// # Errors
    /// [`Error::Secret`] and [`Error::File`] for credentials, [`Error::Setting`] for invalid and WebSocket addresses.
    pub async fn for_relay(
        settings: &ConnectionSettings,
        leaf_urls: Option<&str>,
        lookup: &(dyn Lookup + Sync),
    ) -> Result<Self, Error> {
        let dialer = match leaf_urls {
            Some(urls) => Self::new(settings, urls, Purpose::Leaf, lookup).await?,
            None => Self::new(settings, settings.context.servers(), Purpose::Relay, lookup).await?,
        };
        if dialer.has_websocket() {
            return Err(Error::setting("url", "this command does not support WebSocket addresses"));
        }
        Ok(dialer)
    }

    /// Prepares the connections of a [`crate::Connection`].
    pub(crate) async fn for_client(settings: &ConnectionSettings, lookup: &(dyn Lookup + Sync)) -> Result<Self, Error> {
        let purpose = Purpose::Client { echoes: settings.echo };
        let mut dialer = Self::new(settings, settings.context.servers(), purpose, lookup).await?;
        if let Some(address) = &settings.address {
            dialer.named.truncate(1);
            // A proxy for WebSocket connections is only known by its name.
            if let Some(first) = dialer.named.first_mut().filter(|first| !first.address.is_websocket()) {
                first.address = address.parse()?;
            }
        }
        Ok(dialer)
    }

    async fn new(
        settings: &ConnectionSettings,
        urls: &str,
        purpose: Purpose,
        lookup: &(dyn Lookup + Sync),
    ) -> Result<Self, Error> {
        let context = &settings.context;
        let addresses = ServerAddress::list(urls)?;
        let first_login = addresses.iter().find_map(ServerAddress::login);
        let login = if purpose == Purpose::Leaf && first_login.is_some() {
            Login::of(&Context::default(), lookup).await?
        } else {
            Login::of(context, lookup).await?
        };
        if !context.windows.store.is_empty() {
            return Err(Error::setting("windows_cert_store", "the Windows certificate store is not supported"));
        }
        let handshake = Handshake {
            purpose,
            name: settings.name.clone(),
            login: Arc::new(login),
            proxy: SocksProxy::parse(&context.socks_proxy)?,
            tls: TlsConnector::from(Arc::new(TlsFiles::of(&context.tls)?.client_config()?)),
            requires_tls: context.requires_tls() || addresses.iter().any(ServerAddress::requires_tls),
            is_tls_first: context.tls_first,
            timeout: settings.timeout,
        };
        // An address without a login uses the first one that has any.
        let servers = ServerAddress::list(context.servers())?;
        let common_login = first_login.or_else(|| servers.iter().find_map(ServerAddress::login));
        let named = addresses.into_iter().map(|address| Target {
            certificate_name: address.host().to_owned(),
            login: address.login().or_else(|| common_login.clone()),
            address,
        });
        Ok(Self { handshake, named: named.collect(), advertised: Vec::new(), last: None })
    }

    /// Returns the kind of credentials that the first server receives.
    pub(crate) fn login_kind(&self) -> LoginKind {
        self.handshake.login.kind(self.named.first().and_then(|first| first.login.as_ref()))
    }

    /// Connects to the first server that accepts the login. They are tried in their order; one that fails is followed by the next at
    /// once, one that is silent after [`HEAD_START_MAX`] at the latest. Without a deadline for all, each has the whole timeout.
    ///
    /// The future is boxed, or each crate that connects would compile TLS, WebSocket and the handshake again.
    pub(crate) fn dial(&mut self, deadline: Option<Instant>) -> BoxFuture<'_, Result<Link, Vec<Failure>>> {
        Box::pin(async move {
            let (target, link) = self.race(deadline).await?;
            self.last = Some((target, link.greeting.tls_required));
            self.learn(&link.greeting);
            Ok(link)
        })
    }

    async fn race(&self, deadline: Option<Instant>) -> Result<(Target, Link), Vec<Failure>> {
        let mut untried: VecDeque<&Target> = self.named.iter().chain(&self.advertised).collect();
        let share = self.handshake.timeout / u32::try_from(untried.len().max(1)).unwrap_or(u32::MAX);
        let mut attempts = FuturesUnordered::new();
        let mut failures = Vec::new();
        loop {
            if let Some(target) = untried.pop_front() {
                attempts.push(self.attempt(target, deadline));
            }
            let patience = if untried.is_empty() { Duration::MAX } else { HEAD_START_MAX.min(share) };
            match timeout(patience, attempts.next()).await {
                Ok(Some(Ok(accepted))) => return Ok(accepted),
                Ok(Some(Err(failure))) => failures.push(failure),
                Ok(None) => return Err(failures),
                Err(_) => {}
            }
        }
    }

    async fn attempt(&self, target: &Target, deadline: Option<Instant>) -> Result<(Target, Link), Failure> {
        let deadline = deadline.unwrap_or_else(|| Instant::now() + self.handshake.timeout);
        match timeout_at(deadline, Box::pin(self.handshake.run(target))).await.unwrap_or(Err(DialError::TimedOut)) {
            Ok(link) => Ok((target.clone(), link)),
            Err(error) => Err(Failure { address: target.address.clone(), error }),
        }
    }

    /// Returns a dialer for only one of the named servers.
    pub(crate) fn only(mut self, address: &ServerAddress) -> Result<Self, DialError> {
        self.named.retain(|target| target.address == *address);
        self.advertised.clear();
        if self.named.is_empty() {
            return Err(std::io::Error::other("the context does not name this address").into());
        }
        Ok(self)
    }

    /// Returns the servers that the last one has advertised, without the named ones.
    pub(crate) fn advertised(&self) -> impl Iterator<Item = &Target> {
        self.advertised.iter()
    }

    /// Opens a TCP connection and closes it. It sends no login, since the address may be that of another program.
    pub(crate) async fn knock(&self, target: &Target) -> Result<(), DialError> {
        let address = &target.address;
        let connect = async {
            match &self.handshake.proxy {
                Some(proxy) => proxy.connect(address).await,
                None => tokio::net::TcpStream::connect((address.host(), address.port())).await.map_err(DialError::Io),
            }
        };
        let socket = timeout(self.handshake.timeout, connect).await.unwrap_or(Err(DialError::TimedOut))?;
        // The address is reachable, however that ends.
        timeout(self.handshake.timeout, Box::pin(self.handshake.leave(socket, target))).await.ok();
        Ok(())
    }

    /// Takes the addresses from an `INFO` of the last server.
    pub(crate) fn learn(&mut self, info: &ServerInfo) {
        // A cluster advertises its WebSocket ports like ordinary ones, and they are often behind a proxy.
        if self.has_websocket() {
            return;
        }
        let Some((last, demanded_tls)) = &self.last else { return };
        let urls = if self.handshake.purpose == Purpose::Leaf { &info.leafnode_urls } else { &info.connect_urls };
        let mut targets = advertised(urls.as_deref().unwrap_or_default(), last, *demanded_tls);
        targets.retain(|target| self.named.iter().all(|named| named.address.endpoint() != target.address.endpoint()));
        self.advertised = targets;
    }

    fn has_websocket(&self) -> bool {
        self.named.iter().any(|target| target.address.is_websocket())
    }
}

/// Returns the servers that `last` has advertised. They receive its login, and so they need TLS if it did.
fn advertised(urls: &[String], last: &Target, demanded_tls: bool) -> Vec<Target> {
    let scheme = if demanded_tls || last.address.requires_tls() { "tls" } else { "nats" };
    let mut targets = Vec::new();
    for url in urls {
        let Ok(address) = format!("{scheme}://{url}").parse::<ServerAddress>() else { continue };
        // Clusters advertise IP addresses, which certificates seldom have.
        let is_ip = address.host().parse::<IpAddr>().is_ok();
        let certificate_name = if is_ip { last.certificate_name.clone() } else { address.host().to_owned() };
        targets.push(Target { address, certificate_name, login: last.login.clone() });
    }
    targets
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mutate::fuzz;
    use crate::secret::Environment;

    fn settings(url: &str) -> ConnectionSettings {
        ConnectionSettings {
            context: Context { url: url.to_owned(), ..Context::default() },
            address: None,
            name: String::new(),
            timeout: Duration::from_secs(1),
            echo: false,
            trace: None,
            farewells: tokio_util::task::TaskTracker::new(),
        }
    }

    #[tokio::test]
    async fn each_address_has_its_login_and_advertised_ones_that_of_their_cluster() {
        let settings = settings("nats://a:1@one,nats://b:2@two,three");
        let mut dialer = Dialer::for_client(&settings, &Environment).await.unwrap();
        dialer.last = Some((dialer.named[1].clone(), false));
        let connect_urls = Some(["192.0.2.1:4222", "two:4222", "four:4222"].map(str::to_owned).to_vec());
        dialer.learn(&ServerInfo { connect_urls, ..ServerInfo::default() });
        let targets = dialer.named.iter().chain(&dialer.advertised);
        let found: Vec<_> = targets
            .map(|target| (target.certificate_name.as_str(), target.login.as_ref().unwrap().0.as_str()))
            .collect();
        assert_eq!(found, [("one", "a"), ("two", "b"), ("three", "a"), ("two", "b"), ("four", "b")]);
    }

    #[tokio::test]
    async fn the_leafnode_port_of_a_context_with_tls_needs_it_too() {
        for (url, expected) in [("tls://a", true), ("nats://a", false)] {
            let dialer = Dialer::for_relay(&settings(url), Some("nats://a:7422"), &Environment).await.unwrap();
            assert_eq!(dialer.handshake.requires_tls, expected, "{url}");
        }
    }

    #[test]
    fn a_server_with_tls_advertises_no_address_without_it() {
        const WORDS: &[&str] = &["nats://", "[", "]", ":", "@", "%", "/", "\0", "99999"];
        let last = Target { address: "a.example".parse().unwrap(), certificate_name: "a.example".into(), login: None };
        let seeds = ["192.0.2.1:4222", "[2001:db8::1]:4222", "b.example:4222"].map(|url| url.as_bytes().to_vec());
        fuzz(seeds.to_vec(), WORDS, 1000, |input| {
            let Some(target) = advertised(&[String::from_utf8_lossy(input).into_owned()], &last, true).pop() else {
                return false;
            };
            assert!(target.address.requires_tls(), "{target:?}");
            assert!(["a.example", target.address.host()].contains(&target.certificate_name.as_str()), "{target:?}");
            true
        });
    }
}
