//! Who the server on an accepted connection is, and whether a login still holds. All three ports decide it here.

use std::time::Duration;

use account::{ConnectEvidence, Decision, DenyReason, Evidence, Grant, PeerIdentity, Renewal};
use clock::{Moment, Now, Timestamp};
use protocol::{ClosedReason, PeerConnect};

use crate::settings::PortKind;
use crate::wire::{Failure, Handled, Wire};

/// What a server has shown; it is judged again after each reload.
#[derive(Debug, Default)]
pub(super) struct Login {
    pub(super) certificate: Option<PeerIdentity>,
    pub(super) connect: Option<PeerConnect>,
    pub(super) grant: Option<Grant>,
    /// When the user of a leafnode, or its account, expires.
    pub(super) expires_at: Option<Moment>,
}

impl Login {
    /// The decision of the port's authenticator; `None` before CONNECT, and where [`Self::renew_jwt`] decides.
    pub(super) fn judge(&self, wire: &Wire, now: Timestamp) -> Option<Decision> {
        if self.grant.as_ref().is_some_and(Grant::has_claims) {
            return None;
        }
        let connect = self.connect.as_ref()?;
        let authenticator = &wire.port().authenticator;
        // Accounts with JWTs change without a reload.
        let authenticator = if authenticator.takes_jwts() { &wire.view.authenticator } else { authenticator };
        if let Some(tls) = wire.kind.tls(&wire.settings.options).filter(|_| wire.kind != PortKind::Leafnode) {
            // `verify_and_map` without a user matches no certificate.
            let checks = &tls.verification;
            let is_unknown = if checks.checks_known_urls { !self.has_known_host(wire) } else { checks.maps_to_user };
            if is_unknown && !(checks.maps_to_user && authenticator.is_required()) {
                return Some(Decision::Denied(DenyReason::CertificateUnknown));
            }
        }
        let nonce = wire.nonce.as_bytes();
        let (proxy, proxy_key) = wire.view.trusted_proxies.check(&connect.proxy_sig, nonce);
        wire.connection.update_details(|details| proxy_key.unwrap_or_default().clone_into(&mut details.proxy_key));
        Some(authenticator.authenticate(&Evidence {
            connection_type: wire.connection.connection_type,
            user: &connect.user,
            password: &connect.pass,
            token: &connect.auth_token,
            nkey: &connect.nkey,
            signature: &connect.sig,
            nonce,
            designates_account: false,
            certificate: self.certificate.as_ref(),
            proxy,
            connect: Some(ConnectEvidence {
                jwt: &connect.jwt,
                name: &connect.name,
                lang: &connect.lang,
                version: &connect.version,
                protocol: connect.protocol,
                address: wire.connection.remote.ip(),
                now,
            }),
        }))
    }

    /// Checks a leafnode with a user JWT or an OIDC token against the current accounts and the time.
    pub(super) fn renew_jwt(&mut self, wire: &Wire, now: Now) -> Handled {
        let Some(old) = &self.grant else { return Ok(()) };
        let Some(renewal) = wire.view.authenticator.renew_jwt(old, now.wall) else { return Ok(()) };
        let proxy = wire.connection.details().proxy_key;
        if !proxy.is_empty() && !wire.view.trusted_proxies.contains(&proxy) {
            return Err(Failure::unauthorized(DenyReason::ProxyNotTrusted));
        }
        match renewal {
            // A leafnode learns its permissions when it connects.
            Renewal::Stays(new) if new.permissions.source() == old.permissions.source() => {
                self.expires_at = new.expires_at(now);
                self.grant = Some(new);
                Ok(())
            }
            Renewal::Stays(_) | Renewal::Moved => Err(Failure::quiet(ClosedReason::AuthenticationFailure)),
            Renewal::Denied(reason) => Err(server_core::expiry_error(reason)
                .map_or_else(|| Failure::unauthorized(reason), |(error, closed)| Failure::sent(closed, error))),
        }
    }

    /// The limits of a leafnode that has logged in. The system account has none: the heartbeats of JetStream must not wait.
    pub(super) fn allowance<'a>(&'a self, wire: &'a Wire) -> Option<server_core::Allowance<'a>> {
        let grant = self.grant.as_ref().filter(|_| wire.kind == PortKind::Leafnode)?;
        let entry =
            wire.view.accounts.get(&grant.account).filter(|entry| !wire.view.is_system_account(&entry.state))?;
        Some(entry.allowance(grant))
    }

    /// Whether the certificate names the host of a configured route or gateway.
    fn has_known_host(&self, wire: &Wire) -> bool {
        let options = &wire.settings.options;
        let is_named =
            |url: &options::ServerUrl| self.certificate.as_ref().is_some_and(|own| own.names_host(&url.host));
        match wire.kind {
            PortKind::Route => options.cluster.routes.iter().any(is_named),
            PortKind::Gateway => options.gateway.gateways.iter().flat_map(|remote| &remote.urls).any(is_named),
            PortKind::Leafnode => false,
        }
    }
}

/// Checks that the configuration still has the password with which this server has logged in on a route port.
///
/// A server that accepts a withdrawn password has not been given the new one. It keeps the connections that were opened to it,
/// so this side must close them. The logins of gateways cannot be reloaded, and that of a leafnode is part of its remote.
pub(super) fn check_own(wire: &Wire) -> Handled {
    let used = wire.dial.as_ref().map(|dial| (&dial.url.user, &dial.url.password));
    let Some(used) = used.filter(|(user, _)| wire.kind == PortKind::Route && user.is_some()) else { return Ok(()) };
    let cluster = &wire.settings.options.cluster;
    let mut known = cluster.routes.iter().map(|url| (&url.user, &url.password));
    if used == (&cluster.auth.user, &cluster.auth.password) || known.any(|login| login == used) {
        return Ok(());
    }
    Err(Failure::quiet(ClosedReason::AuthenticationFailure).retry_after(Duration::ZERO))
}
