//! The texts of `-ERR`.
//!
//! Source: NATS documentation, "NATS Client Protocol", +OK/-ERR.

use protocol::ServerError;

use super::{Entry, EntryKind};

/// All of them, in the order of their definition.
pub(super) fn entries() -> Vec<Entry> {
    let subject = || "SUBJECT".to_owned();
    let errors = [
        ServerError::AuthorizationViolation,
        ServerError::AuthenticationTimeout,
        ServerError::UserAuthenticationExpired,
        ServerError::AccountAuthenticationExpired,
        ServerError::UserAuthenticationRevoked,
        ServerError::MaximumConnectionsExceeded,
        ServerError::MaximumAccountConnectionsExceeded,
        ServerError::MaximumSubscriptionsExceeded,
        ServerError::MaximumPayloadViolation,
        ServerError::MaximumControlLineExceeded,
        ServerError::UnknownProtocolOperation,
        ServerError::InvalidPublishSubject,
        ServerError::InvalidSubject,
        ServerError::PublishViolation(subject()),
        ServerError::ReplyViolation(subject()),
        ServerError::SubscriptionViolation { subject: subject(), queue: None },
        ServerError::SubscriptionViolation { subject: subject(), queue: Some("QUEUE".to_owned()) },
        ServerError::SubscriptionWithdrawn { subject: subject(), queue: None, sid: "SID".to_owned() },
        ServerError::TooManyTokens(subject()),
        ServerError::StaleConnection,
        ServerError::TlsRequired,
        ServerError::InvalidClientProtocol,
        ServerError::NoRespondersRequiresHeaders,
        ServerError::ConnectionThrottling,
        ServerError::WrongPort("route"),
    ];
    errors.iter().map(entry).collect()
}

fn entry(error: &ServerError) -> Entry {
    let (cause, advice) = explanation(error);
    Entry { kind: EntryKind::ServerError, number: None, text: error.to_string(), closes: closes(error), cause, advice }
}

fn closes(error: &ServerError) -> bool {
    match error {
        ServerError::InvalidPublishSubject
        | ServerError::InvalidSubject
        | ServerError::PublishViolation(_)
        | ServerError::ReplyViolation(_)
        | ServerError::SubscriptionViolation { .. }
        | ServerError::SubscriptionWithdrawn { .. }
        | ServerError::TooManyTokens(_)
        | ServerError::MaximumSubscriptionsExceeded => false,
        ServerError::AuthorizationViolation
        | ServerError::AuthenticationTimeout
        | ServerError::UserAuthenticationExpired
        | ServerError::AccountAuthenticationExpired
        | ServerError::UserAuthenticationRevoked
        | ServerError::MaximumConnectionsExceeded
        | ServerError::MaximumAccountConnectionsExceeded
        | ServerError::MaximumPayloadViolation
        | ServerError::MaximumControlLineExceeded
        | ServerError::UnknownProtocolOperation
        | ServerError::StaleConnection
        | ServerError::TlsRequired
        | ServerError::InvalidClientProtocol
        | ServerError::NoRespondersRequiresHeaders
        | ServerError::ConnectionThrottling
        | ServerError::WrongPort(_) => true,
    }
}

fn explanation(error: &ServerError) -> (&'static str, &'static str) {
    match error {
        ServerError::AuthorizationViolation => (
            "The user, password, token, nkey, JWT or certificate is missing or wrong.",
            "Compare the client's credentials ('nats-rs context info') with the server's users; the server's log names the attempt.",
        ),
        ServerError::AuthenticationTimeout => (
            "The client did not send CONNECT within the authentication timeout.",
            "Check for a stalled network or TLS handshake; authorization.timeout in the configuration extends the timeout.",
        ),
        ServerError::UserAuthenticationExpired => {
            ("The user's JWT has expired.", "Issue new credentials and install them on the client.")
        }
        ServerError::AccountAuthenticationExpired => {
            ("The account's JWT has expired.", "Issue a new account JWT and push it to the servers.")
        }
        ServerError::UserAuthenticationRevoked => {
            ("The account has revoked this user.", "Issue credentials for a new user, or undo the revocation.")
        }
        ServerError::MaximumConnectionsExceeded => (
            "The server reached max_connections.",
            "Check for clients that leak connections ('nats-rs server report connections'), or raise max_connections.",
        ),
        ServerError::MaximumAccountConnectionsExceeded => (
            "The account or user reached its connection limit.",
            "Check for clients that leak connections, or raise the account's limit.",
        ),
        ServerError::MaximumSubscriptionsExceeded => (
            "The connection or account reached its subscription limit.",
            "Check for subscriptions that are never removed, or raise max_subscriptions.",
        ),
        ServerError::MaximumPayloadViolation => (
            "The message, headers included, is larger than max_payload.",
            "Send smaller messages, use an object store for large data, or raise max_payload.",
        ),
        ServerError::MaximumControlLineExceeded => (
            "A protocol line is longer than max_control_line, usually because of a long subject.",
            "Use shorter subjects and queue names, or raise max_control_line.",
        ),
        ServerError::UnknownProtocolOperation => (
            "The server received an unknown client protocol operation.",
            "Check that the program on this port is a NATS client, and that no proxy changes the data.",
        ),
        ServerError::InvalidPublishSubject => (
            "The subject of a message contains wildcards, spaces or empty tokens.",
            "Correct the subject in the client.",
        ),
        ServerError::InvalidSubject => (
            "The subject of a subscription is malformed.",
            "Correct the subject: no spaces, no empty tokens, '>' only at the end.",
        ),
        ServerError::PublishViolation(_) => (
            "The user may not publish to this subject.",
            "Add the subject to the user's publish permissions, or publish to another subject.",
        ),
        ServerError::ReplyViolation(_) => (
            "The user may not publish to the reply subject it specified.",
            "Allow the client's inbox subjects in its publish permissions.",
        ),
        ServerError::SubscriptionViolation { .. } => (
            "The user may not subscribe to this subject or in this queue group.",
            "Add it to the user's subscribe permissions; requests need the client's inbox ('_INBOX.>').",
        ),
        ServerError::SubscriptionWithdrawn { .. } => (
            "A configuration reload removed the permission for this subscription, so the server closed it.",
            "Add the subject to the user's subscribe permissions if the client still needs it.",
        ),
        ServerError::TooManyTokens(_) => {
            ("The subject has more tokens than max_subscription_tokens.", "Use a shorter subject, or raise the limit.")
        }
        ServerError::StaleConnection => (
            "The client did not answer the server's PINGs.",
            "Check for a blocked client or a broken network path; ping_interval and ping_max set the timeout.",
        ),
        ServerError::TlsRequired => {
            ("The port requires TLS, but the client sent plain text.", "Enable TLS in the client (tls:// or --tlsca).")
        }
        ServerError::InvalidClientProtocol => {
            ("CONNECT contained an unknown protocol version.", "Update the client library.")
        }
        ServerError::NoRespondersRequiresHeaders => (
            "CONNECT requested no_responders without headers.",
            "Enable headers in the client; the response to a request without responders is a header.",
        ),
        ServerError::ConnectionThrottling => (
            "Many TLS handshakes failed recently, so the server delays new ones.",
            "Find the clients whose handshakes fail; later attempts succeed without a change.",
        ),
        ServerError::WrongPort(_) => (
            "A client connected to the port of routes, gateways or leafnodes.",
            "Use the client port, 4222 unless configured otherwise.",
        ),
    }
}
