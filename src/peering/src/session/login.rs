//! Who the server on an accepted connection is. All three ports decide it here.

use account::{ConnectionType, Decision, DenyReason, Evidence, Grant, PeerIdentity};
use protocol::PeerConnect;

use crate::settings::PortKind;
use crate::wire::Wire;

/// What a server has shown; it is judged again after each reload.
#[derive(Debug, Default)]
pub(super) struct Login {
    pub(super) certificate: Option<PeerIdentity>,
    pub(super) connect: Option<PeerConnect>,
    pub(super) grant: Option<Grant>,
}

impl Login {
    /// The decision of the port's authenticator; `None` before CONNECT.
    pub(super) fn judge(&self, wire: &Wire) -> Option<Decision> {
        let connect = self.connect.as_ref()?;
        let authenticator = &wire.port().authenticator;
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
            connection_type: ConnectionType::Leafnode,
            user: &connect.user,
            password: &connect.pass,
            token: &connect.auth_token,
            nkey: &connect.nkey,
            signature: &connect.sig,
            nonce,
            designates_account: false,
            certificate: self.certificate.as_ref(),
            proxy,
        }))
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
