//! The services of the system account and the subjects they stand under.

use monitor_api::server_subject::{self, AccountRequest, ServerRequest};

/// What is asked for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Service {
    /// A report on this server.
    Server(ServerRequest),
    /// A report on one account.
    Account(AccountRequest),
    /// The figures of all accounts.
    AccountsStatz,
    /// What has happened in one account, or in all.
    Events,
    /// The number of an account's subscriptions to a subject, for other servers.
    SubscriptionCount,
    /// The number of subscribers of a subject.
    Subscribers,
    /// Who the asker is.
    UserInfo,
    /// Read the configuration again.
    Reload,
    /// Whom that would cut off.
    ReloadPreview,
    /// Close a connection.
    Kick,
    /// Tell a client to go elsewhere.
    LameDuck,
    /// Give up leaderships and reject new clients, or end that.
    Drain(bool),
    /// Take over the claims of an account, which needs an operator.
    ClaimsUpdate,
    /// Not a request, but what another server reports.
    Peer(PeerEvent),
}

/// Every service with its subject.
pub(super) fn services(server_id: &str) -> Vec<(String, Service)> {
    let server = ServerRequest::ALL.into_iter().flat_map(|request| {
        let service = Service::Server(request);
        [(request.subject(server_id), service), (request.ping_subject(), service)]
    });
    let account = AccountRequest::ALL.into_iter().map(|request| (request.subject("*"), Service::Account(request)));
    let single = [
        (server_subject::SERVER_PING.to_owned(), Service::Server(ServerRequest::Statsz)),
        (server_subject::ACCOUNT_PING_STATZ.to_owned(), Service::AccountsStatz),
        (server_subject::ACCOUNT_EVENTS.to_owned(), Service::Events),
        (server_subject::ACCOUNT_SUBSCRIPTION_COUNT.to_owned(), Service::SubscriptionCount),
        (server_subject::DEBUG_SUBSCRIBERS.to_owned(), Service::Subscribers),
        (server_subject::user_info_request("*"), Service::UserInfo),
        (server_subject::reload_request(server_id), Service::Reload),
        (server_subject::reload_preview_request(server_id), Service::ReloadPreview),
        (server_subject::kick_request(server_id), Service::Kick),
        (server_subject::lame_duck_client_request(server_id), Service::LameDuck),
        (server_subject::drain_request(server_id, true), Service::Drain(true)),
        (server_subject::drain_request(server_id, false), Service::Drain(false)),
    ];
    let claims = server_subject::account_claims_update_requests("*").map(|subject| (subject, Service::ClaimsUpdate));
    server.chain(account).chain(single).chain(claims).collect()
}

/// What another server reports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PeerEvent {
    Heartbeat,
    Shutdown,
    Connections,
    Latency,
    Subscribers,
}

/// Every event with its subject.
pub(super) fn peer_events(info: &protocol::Info) -> [(String, PeerEvent); 6] {
    [
        (server_subject::statsz_event("*"), PeerEvent::Heartbeat),
        (server_subject::shutdown_event("*"), PeerEvent::Shutdown),
        ("$SYS.SERVER.ACCOUNT.*.CONNS".to_owned(), PeerEvent::Connections),
        (inbox_of(info), PeerEvent::Connections),
        (format!("{}.*", inbox_of(info)), PeerEvent::Subscribers),
        (server_subject::remote_latency(&jetstream_api::short_hash(&info.server_name)), PeerEvent::Latency),
    ]
}

pub(crate) fn inbox_of(info: &protocol::Info) -> String {
    inbox_of_server(&info.server_id)
}

pub(crate) fn inbox_of_server(id: &str) -> String {
    format!("$SYS._INBOX_.{id}")
}

#[cfg(test)]
mod tests {
    use super::services;
    use std::collections::BTreeSet;

    #[test]
    fn no_two_services_stand_under_one_subject() {
        let services = services("ID");
        let subjects: BTreeSet<&str> = services.iter().map(|(subject, _)| subject.as_str()).collect();
        assert_eq!(subjects.len(), services.len());
        assert!(subjects.contains("$SYS.REQ.SERVER.ID.KICK") && subjects.contains("$SYS.REQ.ACCOUNT.*.CONNS"));
    }
}
