//! Who the server on an accepted connection is, and whether a login still holds. All three ports decide it here.

use std::time::Duration;

use account::{ConnectEvidence, Decision, DenyReason, Evidence, Grant, PeerIdentity, Renewal};
use clock::{Moment, Timestamp};
use protocol::{ClosedReason, PeerConnect};
use server_core::ServerView;

use crate::settings::{PeerSettings, PortKind};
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

/// The configuration by which a connection is judged: the one in force, or that of a preview.
#[derive(Clone, Copy)]
pub(super) struct Terms<'a> {
    pub(super) settings: &'a PeerSettings,
    pub(super) view: &'a ServerView,
}

impl<'a> Terms<'a> {
    pub(super) fn of(wire: &'a Wire) -> Self {
        Self { settings: &wire.settings, view: &wire.view }
    }
}

impl Login {
    /// The decision of the port's authenticator; `None` before CONNECT, and where [`Self::renewed_claims`] decides.
    pub(super) fn judge(&self, wire: &Wire, terms: Terms<'_>, now: Timestamp) -> Option<Decision> {
        if self.grant.as_ref().is_some_and(Grant::has_claims) {
            return None;
        }
        let connect = self.connect.as_ref()?;
        let authenticator = &terms.settings.port(wire.kind).authenticator;
        // Accounts with JWTs change without a reload.
        let authenticator = if authenticator.takes_jwts() { &terms.view.authenticator } else { authenticator };
        if let Some(tls) = wire.kind.tls(&terms.settings.options).filter(|_| wire.kind != PortKind::Leafnode) {
            // `verify_and_map` without a user matches no certificate.
            let checks = &tls.verification;
            let is_unknown =
                if checks.checks_known_urls { !self.has_known_host(wire.kind, terms) } else { checks.maps_to_user };
            if is_unknown && !(checks.maps_to_user && authenticator.is_required()) {
                return Some(Decision::Denied(DenyReason::CertificateUnknown));
            }
        }
        let nonce = wire.nonce.as_bytes();
        let (proxy, _) = terms.view.trusted_proxies.check(&connect.proxy_sig, nonce);
        let decision = authenticator.authenticate(&Evidence {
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
        });
        // Without this, each reload would pause every link for the time of a hash.
        if let Some(grant) = &self.grant
            && let Decision::NeedsPasswordCheck(check) = decision
        {
            return Some(check.unless_proven(grant));
        }
        Some(decision)
    }

    /// Lets reports and later checks know which trusted proxy has signed the login.
    pub(super) fn record_proxy(&self, wire: &Wire) {
        let Some(connect) = &self.connect else { return };
        let (_, key) = wire.view.trusted_proxies.check(&connect.proxy_sig, wire.nonce.as_bytes());
        wire.connection.update_details(|details| key.unwrap_or_default().clone_into(&mut details.proxy_key));
    }

    /// Checks a leafnode with a user JWT or an OIDC token against the accounts and the time. Returns `None` for other logins.
    pub(super) fn renewed_claims(
        &self,
        wire: &Wire,
        view: &ServerView,
        now: Timestamp,
    ) -> Result<Option<Grant>, Failure> {
        let Some(old) = &self.grant else { return Ok(None) };
        let Some(renewal) = view.authenticator.renew_jwt(old, now) else { return Ok(None) };
        let proxy = wire.connection.details().proxy_key;
        if !proxy.is_empty() && !view.trusted_proxies.contains(&proxy) {
            return Err(Failure::unauthorized(DenyReason::ProxyNotTrusted));
        }
        match renewal {
            // A leafnode learns its permissions when it connects.
            Renewal::Stays(new) if new.permissions.source() == old.permissions.source() => Ok(Some(new)),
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
    fn has_known_host(&self, kind: PortKind, terms: Terms<'_>) -> bool {
        let options = &terms.settings.options;
        let is_named =
            |url: &options::ServerUrl| self.certificate.as_ref().is_some_and(|own| own.names_host(&url.host));
        match kind {
            PortKind::Route => options.cluster.routes.iter().any(is_named),
            PortKind::Gateway => options.gateway.gateways.iter().flat_map(|remote| &remote.urls).any(is_named),
            PortKind::Leafnode => false,
        }
    }
}

/// Whether a link that has logged in can continue with a new grant. A leafnode learns its account and permissions when it connects.
pub(super) fn can_continue(old: &Grant, new: &Grant) -> bool {
    !new.has_claims() && old.account == new.account && old.permissions.source() == new.permissions.source()
}

/// Checks that the configuration still has the password with which this server has logged in on a route or gateway port.
///
/// A server that accepts a withdrawn password has not been given the new one. It keeps the connections that were opened to it,
/// so this side must close them. The login of a leafnode is part of its remote.
pub(super) fn check_own(wire: &Wire, settings: &PeerSettings) -> Handled {
    let Some(used) = wire.dial.as_ref().map(|dial| &dial.url).filter(|url| url.user.is_some()) else { return Ok(()) };
    let options = &settings.options;
    let (auth, urls): (_, Vec<_>) = match wire.kind {
        PortKind::Route => (&options.cluster.auth, options.cluster.routes.iter().collect()),
        PortKind::Gateway => {
            (&options.gateway.auth, options.gateway.gateways.iter().flat_map(|remote| &remote.urls).collect())
        }
        PortKind::Leafnode => return Ok(()),
    };
    let is_listed = match (&auth.password, &used.password) {
        (Some(own), Some(password)) => own.entries().contains(password),
        (own, password) => own.is_none() && password.is_none(),
    };
    let is_in_url = urls.iter().any(|url| url.user == used.user && url.password == used.password);
    if (is_listed && auth.user == used.user) || is_in_url {
        return Ok(());
    }
    Err(Failure::quiet(ClosedReason::AuthenticationFailure).retry_after(Duration::ZERO))
}
