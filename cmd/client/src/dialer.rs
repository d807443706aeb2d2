//! [`Dialer`]: which server a connection dials next, with whose login, and whose name its certificate has to show.

use std::net::IpAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_nats::{ReconnectToServer, Server, ServerAddr};
use rustls::pki_types::CertificateDer;

/// The address that is being dialled, for the login and the check of the certificate.
#[derive(Debug)]
pub(crate) struct Dialer {
    dialed: Mutex<Dialed>,
    /// The certificates that the last server has shown, its own first.
    shown: Mutex<Vec<CertificateDer<'static>>>,
}

#[derive(Debug)]
struct Dialed {
    /// The address to begin with, until it was dialled.
    first: Option<ServerAddr>,
    /// The first address with a login; others without one use it, too.
    with_login: Option<ServerAddr>,
    /// The last dialled address of those that the user named.
    named: ServerAddr,
    /// The host of the address that is being dialled, if the user named another: clusters advertise addresses.
    advertised_host: Option<String>,
    /// The address of the latest attempt.
    latest: ServerAddr,
}

impl Dialer {
    /// Begins with `first`, an address of `server`, which is one of those that the user named.
    pub(crate) fn new(first: &ServerAddr, server: &ServerAddr, named: &[ServerAddr]) -> Self {
        let with_login = named.iter().find(|address| address.has_user_pass()).cloned();
        let advertised_host = (first.host() != server.host()).then(|| first.host().to_owned());
        let dialed = Dialed {
            first: Some(first.clone()),
            with_login,
            named: server.clone(),
            advertised_host,
            latest: first.clone(),
        };
        Self { dialed: Mutex::new(dialed), shown: Mutex::new(Vec::new()) }
    }

    /// Chooses the server that failed least; earlier ones in the list come first.
    pub(crate) fn choose(&self, pool: &[Server]) -> Option<ReconnectToServer> {
        let mut dialed = self.lock();
        if let Some(addr) = dialed.first.take() {
            return Some(ReconnectToServer { addr, delay: Some(Duration::ZERO) });
        }
        let server = pool.iter().min_by_key(|server| server.failed_attempts)?;
        dialed.latest = server.addr.clone();
        if server.is_discovered {
            dialed.advertised_host = Some(server.addr.host().to_owned());
        } else {
            dialed.advertised_host = None;
            dialed.named = server.addr.clone();
        }
        Some(ReconnectToServer { addr: server.addr.clone(), delay: None })
    }

    /// Returns why the latest attempt has failed, if it has.
    pub(crate) fn latest_failure<'a>(&self, pool: &'a [Server]) -> Option<&'a str> {
        let dialed = self.lock();
        pool.iter().find(|server| server.addr == dialed.latest)?.last_error.as_deref()
    }

    /// The address whose login is sent. Servers that the cluster advertised get that of the server that was dialled before.
    pub(crate) fn login_address(&self) -> ServerAddr {
        let dialed = self.lock();
        let own = Some(&dialed.named).filter(|address| address.has_user_pass());
        own.or(dialed.with_login.as_ref()).unwrap_or(&dialed.named).clone()
    }

    /// The name that the server's certificate has to show instead of `host`, if there is one: clusters advertise IP addresses,
    /// which certificates seldom have.
    pub(crate) fn certificate_name(&self) -> Option<String> {
        let dialed = self.lock();
        let is_address = dialed.advertised_host.as_ref().is_some_and(|host| host.parse::<IpAddr>().is_ok());
        is_address.then(|| dialed.named.host().to_owned())
    }

    /// Remembers the certificates of a server that was accepted.
    pub(crate) fn remember_certificates(&self, own: &CertificateDer<'_>, others: &[CertificateDer<'_>]) {
        let certificates = std::iter::once(own).chain(others).map(|certificate| certificate.clone().into_owned());
        *self.shown.lock().unwrap_or_else(PoisonError::into_inner) = certificates.collect();
    }

    /// The certificates of the server, its own first; none without TLS.
    pub(crate) fn certificates(&self) -> Vec<CertificateDer<'static>> {
        self.shown.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn lock(&self) -> MutexGuard<'_, Dialed> {
        self.dialed.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> ServerAddr {
        text.parse().expect("an address")
    }

    fn server(text: &str, is_discovered: bool, failed_attempts: usize) -> Server {
        Server { addr: address(text), failed_attempts, did_connect: false, is_discovered, last_error: None }
    }

    #[test]
    fn each_address_has_its_login_and_advertised_ones_that_of_their_cluster() {
        let named = ["nats://a:1@one", "nats://b:2@two", "three"].map(address);
        let dialer = Dialer::new(&named[1], &named[1], &named);
        let login = || dialer.login_address().username().map(str::to_owned);
        let pool = |failed: [usize; 4]| {
            let servers = [("nats://a:1@one", false), ("nats://b:2@two", false), ("three", false), ("10.0.0.1", true)];
            servers
                .into_iter()
                .zip(failed)
                .map(|((text, found), failed)| server(text, found, failed))
                .collect::<Vec<_>>()
        };
        let choose = |failed| dialer.choose(&pool(failed)).expect("one of them").addr.host().to_owned();
        assert_eq!((choose([0; 4]), login()), ("two".to_owned(), Some("b".to_owned())));
        assert_eq!(choose([1, 1, 1, 0]), "10.0.0.1");
        assert_eq!((login(), dialer.certificate_name()), (Some("b".to_owned()), Some("two".to_owned())));
        assert_eq!((choose([0; 4]), login()), ("one".to_owned(), Some("a".to_owned())));
        assert_eq!(dialer.certificate_name(), None);
        assert_eq!((choose([1, 1, 0, 1]), login()), ("three".to_owned(), Some("a".to_owned())));
    }
}
