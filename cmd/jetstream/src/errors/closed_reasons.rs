//! The reasons of closed connections, as `/connz?state=closed` and disconnect events name them.
//!
//! Source: NATS documentation, "Monitoring NATS": closed connections.

use protocol::ClosedReason;

use super::{Entry, EntryKind};

/// Each reason, in the order of its definition, with its cause and what to do about it.
const REASONS: [(ClosedReason, &str, &str); ClosedReason::ALL.len()] = [
    (
        ClosedReason::ClientClosed,
        "The client closed the connection.",
        "Nothing to do; this is how connections should end.",
    ),
    (
        ClosedReason::AuthenticationTimeout,
        "The client did not send CONNECT in time.",
        "Check for a stalled network or TLS handshake, port scanners, and health checks that only open a connection.",
    ),
    (
        ClosedReason::AuthenticationFailure,
        "The credentials were missing or wrong.",
        "Compare the client's credentials with the server's users; repeated attempts may be an attack.",
    ),
    (
        ClosedReason::TlsHandshakeError,
        "The client and the server could not agree on TLS settings.",
        "Check the names and dates of the certificate, the client's trusted authorities, and whether the client uses TLS at all.",
    ),
    (
        ClosedReason::SlowConsumerPendingBytes,
        "The data waiting for this client exceeded max_pending.",
        "Make the client read faster, spread its work over a queue group, or raise max_pending.",
    ),
    (
        ClosedReason::SlowConsumerWriteDeadline,
        "The client did not accept data within write_deadline.",
        "Make the client read faster, check its network, or raise write_deadline.",
    ),
    (
        ClosedReason::WriteError,
        "The network failed while the server was writing.",
        "The peer or a device between disconnected; check the client's log and the network.",
    ),
    (
        ClosedReason::ReadError,
        "The network failed while the server was reading.",
        "The peer or a device between disconnected; check the client's log and the network.",
    ),
    (
        ClosedReason::ParseError,
        "The server received an unknown protocol operation.",
        "Check that the program on this port is a NATS client, and that no proxy changes the data.",
    ),
    (
        ClosedReason::StaleConnection,
        "The client did not answer the server's PINGs.",
        "Check for a blocked client or a broken network path; ping_interval and ping_max set the timeout.",
    ),
    (
        ClosedReason::ProtocolViolation,
        "The client sent an operation that is not allowed in this state.",
        "Update the client library.",
    ),
    (
        ClosedReason::BadClientProtocolVersion,
        "CONNECT contained an unknown protocol version.",
        "Update the client library.",
    ),
    (
        ClosedReason::WrongPort,
        "A client connected to a port for servers, or a server to the client port.",
        "Use the client port, 4222 unless configured otherwise.",
    ),
    (
        ClosedReason::MaxConnectionsExceeded,
        "The server reached max_connections.",
        "Check for clients that leak connections, or raise max_connections.",
    ),
    (
        ClosedReason::MaxAccountConnectionsExceeded,
        "The account or user reached its connection limit.",
        "Check for clients that leak connections, or raise the account's limit.",
    ),
    (
        ClosedReason::MaxPayloadExceeded,
        "A message was larger than max_payload.",
        "Send smaller messages, use an object store for large data, or raise max_payload.",
    ),
    (
        ClosedReason::MaxControlLineExceeded,
        "A protocol line was longer than max_control_line.",
        "Use shorter subjects and queue names, or raise max_control_line.",
    ),
    (
        ClosedReason::MaxSubscriptionsExceeded,
        "The connection reached its subscription limit.",
        "Check for subscriptions that are never removed, or raise max_subscriptions.",
    ),
    (
        ClosedReason::DuplicateRoute,
        "A route to the same server already existed.",
        "Nothing to do; both servers connect, and they keep one route.",
    ),
    (
        ClosedReason::RouteRemoved,
        "The route was removed from the configuration.",
        "Nothing to do if this was intended.",
    ),
    (
        ClosedReason::ServerShutdown,
        "The server stopped or is in lame duck mode.",
        "Nothing to do; clients reconnect to other servers automatically.",
    ),
    (
        ClosedReason::AuthenticationExpired,
        "The user's or account's JWT has expired.",
        "Issue new credentials and install them on the client.",
    ),
    (
        ClosedReason::WrongGateway,
        "The peer is the gateway of a different cluster than configured.",
        "Compare the names and addresses under gateway on both servers.",
    ),
    (
        ClosedReason::MissingAccount,
        "The account of this connection no longer exists.",
        "Check whether the account was removed from the configuration or the resolver on purpose.",
    ),
    (
        ClosedReason::Revocation,
        "The account has revoked this user.",
        "Issue credentials for a new user, or undo the revocation.",
    ),
    (
        ClosedReason::InternalClient,
        "An internal connection of the server ended.",
        "Nothing to do while the server works.",
    ),
    (
        ClosedReason::MessageHeaderViolation,
        "The client sent headers, but its CONNECT did not announce header support.",
        "Enable headers in the client, or update its library.",
    ),
    (
        ClosedReason::NoRespondersRequiresHeaders,
        "CONNECT requested no_responders without headers.",
        "Enable headers in the client; the response to a request without responders is a header.",
    ),
    (
        ClosedReason::ClusterNameConflict,
        "The cluster of this server changed its name.",
        "Use the same cluster name on all servers of the cluster.",
    ),
    (
        ClosedReason::DuplicateRemoteLeafnodeConnection,
        "A leafnode of the same server and account was already connected.",
        "Check for two remotes with the same account, or a server that was started twice.",
    ),
    (
        ClosedReason::DuplicateClientId,
        "Another MQTT client connected with the same client ID.",
        "Give each client its own client ID.",
    ),
    (
        ClosedReason::DuplicateServerName,
        "The cluster already has a server with this name.",
        "Give each server its own server_name.",
    ),
    (
        ClosedReason::MinimumVersionRequired,
        "The peer is older than min_version.",
        "Update the peer, or lower min_version under leafnodes.",
    ),
    (
        ClosedReason::ClusterNamesIdentical,
        "The leafnode's cluster has the same name as the hub's.",
        "Give the two clusters different names.",
    ),
    (
        ClosedReason::Kicked,
        "An operator closed the connection through the system account.",
        "Nothing to do; the client reconnects unless it is configured not to.",
    ),
    (
        ClosedReason::ProxyNotTrusted,
        "The connection came through an untrusted proxy.",
        "Add the proxy's key to the trusted proxies in the configuration.",
    ),
    (
        ClosedReason::ProxyRequired,
        "This user may connect only through a trusted proxy.",
        "Connect through the proxy, or remove this requirement from the user.",
    ),
];

/// All of them, in the order of their definition.
pub(super) fn entries() -> Vec<Entry> {
    let entry = |(reason, cause, advice): &(ClosedReason, &'static str, &'static str)| Entry {
        kind: EntryKind::ClosedReason,
        number: None,
        text: reason.to_string(),
        closes: true,
        cause,
        advice,
    };
    REASONS.iter().map(entry).collect()
}

#[cfg(test)]
mod tests {
    use super::{ClosedReason, REASONS};

    #[test]
    fn every_reason_is_explained_once() {
        assert_eq!(REASONS.map(|(reason, ..)| reason), ClosedReason::ALL);
    }
}
