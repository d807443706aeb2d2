//! The number of connections of an account, published on each change and periodically.

use std::sync::Arc;

use monitor_api::{AccountConnectionsEvent, AccountStat, EventHeader, event_type, server_subject};
use server_core::{AccountEntry, AccountState, Batch, Published, ServerView};

use super::{Events, event_id, publish_event};
use crate::records::account_stat;

impl Events {
    /// Tells the number of an account's connections, under the old subject and the new one. Of the global account
    /// nothing is told.
    pub(crate) fn report_account_connections(
        &self,
        batch: &mut Batch,
        published: &Published,
        view: &ServerView,
        account: &Arc<AccountState>,
    ) {
        let Some(system) = view.system_account.as_ref().filter(|_| !Arc::ptr_eq(account, &view.global_account)) else {
            return;
        };
        let subjects = server_subject::account_connections_events(account.name.as_str());
        if !subjects.iter().any(|subject| self.is_wanted(system, subject)) {
            return;
        }
        let Some(entry) = view.accounts.get(&account.name) else { return };
        let event = self.account_connections_event(batch, view, entry);
        for subject in &subjects {
            publish_event(batch, published, view, system, subject, &event);
        }
    }

    /// The same for every account that has connections.
    pub(crate) fn report_all_account_connections(&self, batch: &mut Batch, published: &Published) {
        let view = published.view();
        for entry in view.accounts.values() {
            if entry.state.counters.local_connections() > 0 {
                self.report_account_connections(batch, published, &view, &entry.state);
            }
        }
    }

    /// Drops the connections of a server from their accounts, because its last route or gateway connection has closed.
    ///
    /// Its clients now move here. A server that has not noticed the loss, as in another cluster, would count them twice,
    /// and close its own clients to keep the limit. So this server first reports in the name of the lost one that it has
    /// no connections. Every release and nats-server understand that report, and a later one of that server replaces it.
    pub(crate) fn drop_lost_server(&self, batch: &mut Batch, published: &Published, id: &str) {
        let Some(lost) = self.other_servers.lock().record_loss(id) else { return };
        let view = published.view();
        let Some(system) = &view.system_account else { return };
        for account in lost.accounts_in_use() {
            let Some(entry) = view.accounts.get(account) else { continue };
            let [subject, _] = server_subject::account_connections_events(account);
            let has_limits = entry.limits.connections_max.or(entry.limits.leafnodes_max).is_some();
            if has_limits && self.is_wanted(system, &subject) {
                let event = AccountConnectionsEvent {
                    header: EventHeader::new(event_type::ACCOUNT_CONNECTIONS, event_id(batch), batch.now.wall),
                    server: lost.server.clone(),
                    stat: AccountStat { account: account.to_owned(), ..AccountStat::default() },
                };
                publish_event(batch, published, &view, system, &subject, &event);
            }
        }
        batch.flush();
        // Only now can a client take a free place, so the report of its connection follows those above.
        drop(lost);
    }

    /// The figures of an account as an event.
    pub(crate) fn account_connections_event(
        &self,
        batch: &mut Batch,
        view: &ServerView,
        entry: &AccountEntry,
    ) -> AccountConnectionsEvent {
        let now = batch.now.wall;
        AccountConnectionsEvent {
            header: EventHeader::new(event_type::ACCOUNT_CONNECTIONS, event_id(batch), now),
            server: self.server_info(now),
            stat: account_stat(view, entry),
        }
    }
}
