//! The ports on which `verify: optional` protects nothing, because a client without a certificate needs no login either.

use std::sync::Arc;

use account::ConnectionType;
use options::Options;
use server_links::PortKind;

use crate::client_port::ClientPort;
use crate::publish_view::authenticator;

/// Returns a warning for each such port.
pub(super) fn warnings(options: &Options) -> Vec<String> {
    let mut ports = Vec::new();
    for port in ClientPort::enabled(options) {
        let (block, connection_type) = match port {
            ClientPort::Standard => ("tls", ConnectionType::Standard),
            ClientPort::Websocket => ("websocket.tls", ConnectionType::Websocket),
            ClientPort::Mqtt => ("mqtt.tls", ConnectionType::Mqtt),
        };
        ports.push((block, port.tls(options), connection_type));
    }
    // Without users of their own, leafnodes log in as clients do.
    let auth = &options.leafnodes.auth;
    let has_own_users = auth.user.is_some() || auth.nkey.is_some() || !auth.users.is_empty();
    if options.leafnodes.listen.port.is_some() && !has_own_users {
        ports.push(("leafnodes.tls", PortKind::Leafnode.tls(options), ConnectionType::Leafnode));
    }
    ports.retain(|(_, tls, _)| tls.is_some_and(|tls| tls.verification.is_certificate_optional()));
    if ports.is_empty() {
        return Vec::new();
    }
    // A server does not start with users that are invalid.
    let Ok(authenticator) = authenticator(options, &Arc::default()) else { return Vec::new() };
    let mut warnings = Vec::new();
    for (block, _, connection_type) in ports {
        let logins = authenticator.of_type(connection_type);
        let (cause, remedy) = if logins.has_no_logins() {
            ("no authorization", "add users")
        } else if !logins.announces_required() {
            ("a no_auth_user", "remove that")
        } else {
            continue;
        };
        warnings.push(format!(
            "{block} has \"verify: optional\" and there is {cause}, so anyone can connect without a certificate; {remedy}, or \
             set \"verify: true\""
        ));
    }
    warnings
}
