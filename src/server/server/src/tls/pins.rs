//! `pinned_certs`: which of them apply to a connection, at its handshake and after every reload.
//!
//! A reload publishes its options and then looks at all connections. A connection notes its certificate and then looks at the
//! options. So one of the two sees the other, also if the handshake began before the reload.

use std::borrow::Cow;
use std::sync::Arc;

use options::{Options, TlsOptions};
use server_core::Connection;
use server_links::{Peering, PortKind, Purpose};

use crate::client_port::ClientPort;
use crate::registry::Registry;

/// Whether the options accept the certificate of a connection. `purpose` is set if this server has opened it.
pub(crate) fn is_pinned(options: &Options, connection: &Connection, purpose: Option<&Purpose>) -> bool {
    let Some(block) = block_of(options, connection, purpose) else { return true };
    let pins = &block.verification.pinned_certs;
    if pins.is_empty() {
        return true;
    }
    let details = connection.details();
    match details.tls_peer_certificates.first() {
        Some(own) => pins.contains(&own.spki_sha256),
        None => details.tls_version.is_empty() || (purpose.is_none() && block.verification.is_certificate_optional()),
    }
}

/// All connections whose certificates the options do not pin: those of clients, and every kind between servers.
pub(crate) fn unpinned(registry: &Registry, peering: &Peering, options: &Options) -> Vec<Arc<Connection>> {
    let clients = registry.open_in_any_order().into_iter().map(|connection| (connection, None));
    let all = clients.chain(peering.connections_with_purposes());
    all.filter(|(connection, purpose)| !is_pinned(options, connection, purpose.as_ref())).map(|(it, _)| it).collect()
}

fn block_of<'a>(
    options: &'a Options,
    connection: &Connection,
    purpose: Option<&Purpose>,
) -> Option<Cow<'a, TlsOptions>> {
    let block = match purpose {
        Some(Purpose::Route { .. } | Purpose::ReplicationLink { gateway: None, .. }) => PortKind::Route.tls(options),
        Some(Purpose::Gateway(name) | Purpose::ReplicationLink { gateway: Some(name), .. }) => {
            return options.gateway.tls_for(name).map(Cow::Owned);
        }
        Some(Purpose::Leafnode(remote)) => {
            options.leafnodes.remotes.iter().find(|current| current.is_same_remote(remote))?.tls.as_ref()
        }
        None => match connection.kind.peer_index().filter(|_| !connection.is_websocket()) {
            Some(port) => PortKind::ALL[port].tls(options),
            None => ClientPort::of(connection).tls(options),
        },
    };
    block.map(Cow::Borrowed)
}
