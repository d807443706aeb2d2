//! Clients that come, go, and are refused.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use account::{AccountName, CalloutError, DenyReason};
use clock::{Now, Timestamp};
use monitor_api::{
    ClientConnection, ClientCredentials, ClientInfo, ConnectEvent, DataStats, DisconnectEvent, EventHeader,
    OcspPeerEvent, event_type, server_subject,
};
use protocol::ClosedReason;
use server_core::{AccountState, Batch, Connection, Published, ServerView};

use super::{Events, event_id, publish_event};
use crate::tls::PeerRejected;

/// What happened to a client's connection.
#[derive(Debug, Clone, Copy)]
pub(crate) enum ClientEvent {
    /// It is known now.
    Connected,
    Disconnected(ClosedReason),
    /// It is not who it claims to be.
    Refused(ClosedReason, DenyReason),
}

impl Events {
    /// Tells who listens what happened to a connection. What was touched is still to be flushed.
    pub(crate) fn tell(&self, batch: &mut Batch, published: &Published, connection: &Connection, event: ClientEvent) {
        if matches!(event, ClientEvent::Refused(_, DenyReason::AccountNotPinned)) {
            published.counters.pinned_account_failures.fetch_add(1, Ordering::Relaxed);
        }
        let view = published.view();
        let Some(system) = &view.system_account else { return };
        let known = connection.account();
        let account = known.as_ref().unwrap_or(&view.global_account);
        let report_end = |batch: &mut Batch, to: &Arc<AccountState>, subject: &str, reason| {
            if self.is_wanted(to, subject) {
                let event = self.end_event(batch, connection, account, reason);
                publish_event(batch, published, &view, to, subject, &event);
            }
        };
        match event {
            ClientEvent::Connected => {
                self.report_account_connections(batch, published, &view, account);
                self.report_connected(batch, published, &view, connection, account);
            }
            ClientEvent::Disconnected(reason) => {
                let subject = server_subject::disconnect_event(account.name.as_str());
                // Unlike other events, this one is published also while the server stops.
                let is_first = !connection.is_disconnect_published.swap(true, Ordering::Relaxed);
                if is_first && system.interest.has_interest(subject.as_bytes()) {
                    let event = self.end_event(batch, connection, account, reason);
                    publish_event(batch, published, &view, system, &subject, &event);
                }
                if known.is_some() {
                    self.report_account_connections(batch, published, &view, account);
                }
            }
            ClientEvent::Refused(reason, denied) => {
                let subject = server_subject::auth_error_event(&view.info.server_id);
                report_end(batch, system, &subject, reason);
                // Who names an account of its own choice is no business of the one that it would have been in.
                if !matches!(denied, DenyReason::AccountDesignated | DenyReason::CalloutFailed) {
                    report_end(batch, account, server_subject::ACCOUNT_AUTH_ERROR, reason);
                }
            }
        }
    }

    /// Whether a receiver of a connection's disconnect event has filled half of its queue.
    pub(crate) fn is_disconnect_congested(published: &Published, connection: &Connection) -> bool {
        let view = published.view();
        let account = connection.account().unwrap_or_else(|| Arc::clone(&view.global_account));
        let subject = server_subject::disconnect_event(account.name.as_str());
        view.system_account.as_ref().is_some_and(|system| system.pressure(subject.as_bytes()) > 50)
    }

    /// Publishes a failed callout in the account of the service.
    pub(crate) fn callout_failed(
        &self,
        batch: &mut Batch,
        published: &Published,
        now: Now,
        connection: &Connection,
        account: &AccountName,
        error: &CalloutError,
    ) {
        let view = published.view();
        let subject = server_subject::ACCOUNT_AUTH_ERROR;
        let Some(entry) = view.accounts.get(account).filter(|entry| self.is_wanted(&entry.state, subject)) else {
            return;
        };
        batch.begin(now);
        let mut event = self.end_event(batch, connection, &entry.state, ClosedReason::AuthenticationFailure);
        event.reason = format!("Auth callout: {error}");
        publish_event(batch, published, &view, &entry.state, subject, &event);
        batch.flush();
    }

    /// Publishes that OCSP has rejected a connection, and which certificate was the cause. `verdict` is the reason of the former.
    pub(crate) fn ocsp_rejected(
        &self,
        batch: &mut Batch,
        published: &Published,
        now: Now,
        kind: &str,
        verdict: &str,
        rejected: PeerRejected,
    ) {
        let view = published.view();
        let PeerRejected { peer, link, reason } = rejected;
        let Some(system) = &view.system_account else { return };
        batch.begin(now);
        let now = batch.now.wall;
        let server_id = &view.info.server_id;
        let mut publish = |subject: String, name, event| {
            let header = EventHeader::new(name, event_id(batch), now);
            let event = OcspPeerEvent { header, peer: peer.clone(), server: self.server_info(now), ..event };
            publish_event(batch, published, &view, system, &subject, &event);
        };
        if link.is_some() {
            let event = OcspPeerEvent { link, reason, ..OcspPeerEvent::default() };
            publish(server_subject::ocsp_link_invalid_event(server_id), event_type::OCSP_PEER_LINK_INVALID, event);
        }
        let event =
            OcspPeerEvent { kind: Some(kind.to_owned()), reason: verdict.to_owned(), ..OcspPeerEvent::default() };
        publish(server_subject::ocsp_peer_reject_event(server_id), event_type::OCSP_PEER_REJECT, event);
        batch.flush();
    }

    fn report_connected(
        &self,
        batch: &mut Batch,
        published: &Published,
        view: &ServerView,
        connection: &Connection,
        account: &Arc<AccountState>,
    ) {
        let Some(system) = &view.system_account else { return };
        if connection.kind == server_core::ConnectionKind::Leafnode && view.gateways.is_some() {
            let event = monitor_api::AccountConnectionsRequest {
                server: self.server_info(batch.now.wall),
                account: account.name.to_string(),
            };
            publish_event(
                batch,
                published,
                view,
                system,
                &server_subject::leafnode_connect_event(&event.account),
                &event,
            );
        }
        let subject = server_subject::connect_event(account.name.as_str());
        if !self.is_wanted(system, &subject) {
            return;
        }
        let now = batch.now.wall;
        let event = ConnectEvent {
            header: EventHeader::new(event_type::CLIENT_CONNECT, event_id(batch), now),
            server: self.server_info(now),
            client: client_info(connection, account, None),
        };
        publish_event(batch, published, view, system, &subject, &event);
    }

    fn end_event(
        &self,
        batch: &mut Batch,
        connection: &Connection,
        account: &AccountState,
        reason: ClosedReason,
    ) -> DisconnectEvent {
        let now = batch.now.wall;
        let header = EventHeader::new(event_type::CLIENT_DISCONNECT, event_id(batch), now);
        let mut event = DisconnectEvent::new(header, client_info(connection, account, Some(now)), reason);
        let counters = &connection.counters;
        let out = connection.outbound.totals();
        event.server = self.server_info(now);
        event.sent =
            DataStats::of(counters.in_messages.load(Ordering::Relaxed), counters.in_bytes.load(Ordering::Relaxed));
        event.received = DataStats::of(out.messages, out.bytes);
        event
    }
}

/// The client block of an event; `stop` is set once the client has gone.
fn client_info(connection: &Connection, account: &AccountState, stop: Option<Timestamp>) -> ClientInfo {
    let details = connection.details();
    let account = account.name.as_str().to_owned();
    let claims = crate::records::user_claims(&details, &account);
    let rtt = if stop.is_some() { connection.counters.rtt.load(Ordering::Relaxed) } else { 0 };
    ClientInfo {
        connection: ClientConnection {
            start: Some(connection.start),
            host: connection.remote.ip().to_string(),
            id: connection.id.0,
            account,
            user: if details.nkey.is_empty() { details.user } else { details.nkey },
            name: details.name,
            lang: details.lang,
            version: details.version,
            rtt: Duration::from_nanos(rtt),
            stop,
            ..ClientConnection::default()
        },
        credentials: ClientCredentials {
            kind: connection.kind.name().to_owned(),
            client_type: connection.client_type().to_owned(),
            mqtt_client: details.mqtt_client,
            ..claims
        },
    }
}
