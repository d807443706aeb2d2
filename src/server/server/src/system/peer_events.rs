//! The events of other servers, as the system thread handles them.

use monitor_api::server_subject::{self, AccountRequest};
use monitor_api::{AccountConnectionsEvent, Change, ServerInfo, SubscriptionCountRequest};
use server_core::{About, InternalMessage, Message, join_remote_latency, publish_all};

use super::SystemTask;
use crate::events::{HUB_BATCH, PeerEvent, inbox_of, inbox_of_server, publish_event};
use crate::shared::Shared;

/// The part of a heartbeat that is read.
#[derive(serde::Deserialize)]
struct Heartbeat {
    server: ServerInfo,
}

/// Requests the connections that other servers have in newly loaded accounts with limits. The hub calls this.
///
/// The request makes JetStream servers load the account, so it is also sent for accounts that use their JetStream.
pub(crate) fn request_connections(
    shared: &Shared,
    accounts: &[&account::AccountName],
    uses_remote_jetstream: impl Fn(&account::AccountName) -> bool,
) {
    let view = shared.published.view();
    let Some(system) = &view.system_account else { return };
    let reply = inbox_of(&view.info);
    let mut batch = server_core::Batch::new(HUB_BATCH, clock::Rng::from_system());
    let entries = accounts.iter().filter_map(|name| view.accounts.get(*name));
    let has_limits = |limits: account::AccountLimits| limits.connections_max.or(limits.leafnodes_max).is_some();
    for entry in entries.filter(|entry| has_limits(entry.limits) || uses_remote_jetstream(&entry.state.name)) {
        let subject = AccountRequest::Conns.subject(entry.state.name.as_str());
        crate::own_subscription::OwnMessage { subject: &subject, reply: &reply, ..Default::default() }
            .publish(shared, &mut batch, system);
    }
}

impl SystemTask {
    /// Handles an event; one that can't be read is ignored.
    pub(super) fn handle_peer_event(&mut self, event: PeerEvent, message: &InternalMessage) -> serde_json::Result<()> {
        let shared = &self.shared;
        let view = self.shared.published.view();
        let servers = &shared.events.other_servers;
        match event {
            PeerEvent::Heartbeat => {
                let Heartbeat { server } = serde_json::from_slice(&message.payload)?;
                if servers.lock().was_lost(&server.id) {
                    // It has lost this server too, and has dropped these connections, also on other servers.
                    shared.events.report_all_account_connections(&mut self.batch, &shared.published);
                }
                if server.id != view.info.server_id && servers.lock().record_heartbeat(&server, self.batch.now) {
                    self.record_server(Change::ServerJoined, &server);
                    self.greet_server(&server.id);
                }
            }
            PeerEvent::Subscribers => {
                self.counts.add(&message.subject, serde_json::from_slice(&message.payload)?, self.batch.now.mono)
            }
            PeerEvent::Shutdown => {
                let server = serde_json::from_slice(&message.payload)?;
                servers.lock().record_shutdown(&server, self.batch.now.mono);
                self.record_server(Change::ServerLeft, &server);
            }
            PeerEvent::Connections => {
                let event: AccountConnectionsEvent = serde_json::from_slice(&message.payload)?;
                let Some(entry) =
                    view.accounts.get(event.stat.account.as_str()).filter(|_| event.server.id != view.info.server_id)
                else {
                    return Ok(());
                };
                servers.lock().record_connections(&event, &entry.state, self.batch.now.mono);
                if crate::accounts::is_over_limit(entry) {
                    crate::accounts::keep_limits(shared);
                }
            }
            PeerEvent::Latency => join_remote_latency(
                &mut self.batch,
                &shared.published.counters,
                &view,
                serde_json::from_slice(&message.payload)?,
            ),
        }
        Ok(())
    }

    /// Handles the servers that have lost their last route or gateway connection to this one, or got their first.
    pub(super) fn follow_links(&mut self) {
        let linked = self.link_changes.borrow_and_update().clone();
        let Shared { published, events, .. } = &*self.shared;
        for id in self.linked_servers.difference(&linked) {
            events.drop_lost_server(&mut self.batch, published, id);
        }
        for id in linked.difference(&self.linked_servers) {
            if events.other_servers.lock().record_link(id) {
                // It responds to the heartbeat with its connections.
                self.statsz.hurry(self.batch.now.mono);
            }
        }
        self.linked_servers = linked;
    }

    fn record_server(&self, change: Change, server: &ServerInfo) {
        let symptoms = &self.shared.published.symptoms;
        symptoms.record_change(change, ("", About::default()), self.batch.now.mono, &server.name, "");
    }

    /// Asks the other servers with clients of an account for their subscribers; `false` if the local count is the response.
    pub(super) fn count_elsewhere(
        &mut self,
        asked: &InternalMessage,
        question: &SubscriptionCountRequest,
        local: u64,
    ) -> bool {
        let published = &self.shared.published;
        let view = self.shared.published.view();
        let servers = self.shared.events.other_servers.lock().with_clients_of(&question.account);
        let inbox = format!("{}.{}", inbox_of(&view.info), self.batch.rng.alphanumeric(8));
        let (Some(system), Ok(json)) = (&view.system_account, serde_json::to_string(question)) else { return false };
        if servers == 0 {
            return false;
        }
        self.counts.begin(inbox.clone(), asked, self.share.take(), local, servers, self.batch.now.mono);
        let body = json + "\r\n";
        let request = Message::checked(
            server_subject::ACCOUNT_SUBSCRIPTION_COUNT.as_bytes(),
            inbox.as_bytes(),
            None,
            body.as_bytes(),
        );
        publish_all(&mut self.batch, &published.counters, &view, system, request.into_iter().zip([true]));
        true
    }

    /// Lets a new server learn of this one soon, and of its connections in accounts that have limits.
    ///
    /// Only the new server gets these figures. If all servers did, one restart would cost accounts times servers squared.
    ///
    /// A nats-server sends its own only on request, or every 30 s. So this server asks once, when it no longer is alone.
    fn greet_server(&mut self, id: &str) {
        self.statsz.hurry(self.batch.now.mono);
        let Shared { published, events, .. } = &*self.shared;
        let view = published.view();
        let Some(system) = &view.system_account else { return };
        let was_alone = events.other_servers.lock().have_one_heard();
        let (own_inbox, its_inbox) = (inbox_of(&view.info), inbox_of_server(id));
        for entry in
            view.accounts.values().filter(|entry| entry.limits.connections_max.or(entry.limits.leafnodes_max).is_some())
        {
            if entry.state.counters.local_connections() > 0 {
                let event = events.account_connections_event(&mut self.batch, &view, entry);
                publish_event(&mut self.batch, published, &view, system, &its_inbox, &event);
            }
            if was_alone {
                let subject = AccountRequest::Conns.subject(entry.state.name.as_str());
                let request = Message::checked(subject.as_bytes(), own_inbox.as_bytes(), None, b"\r\n");
                publish_all(&mut self.batch, &published.counters, &view, system, request.into_iter().zip([true]));
            }
        }
    }
}
