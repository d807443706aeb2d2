//! The ports for other servers, and the task that connects to them.

mod driver;
mod ports;
mod solicit;
mod tunnel;

use std::sync::Arc;

use protocol::InfoLine;
use server_core::{ConnectionCommand, ServerView};
use server_links::ClusterFacts;
use tokio::sync::Notify;

use crate::network::NetworkThread;
use crate::shared::Shared;

pub(crate) use ports::PeerPorts;
pub(crate) use solicit::record_unused;

/// Opens the connections that the topology lacks, and passes its changes to clients.
///
/// It runs on the hub's thread, so that only one thread publishes views.
pub(crate) async fn follow_topology(shared: Arc<Shared>, threads: Arc<[NetworkThread]>, changed: Arc<Notify>) {
    loop {
        if publish_facts(&shared) {
            for connection in shared.registry.open() {
                connection.send(ConnectionCommand::SendInfo);
            }
        }
        shared.events.set_linked_servers(shared.peering.linked_servers());
        let (dials, next) = shared.peering.poll_dials(shared.clock.mono());
        let replication_host = shared.published.replication_host.lock().clone();
        if let Some(host) = replication_host {
            shared.peering.inform(&*host);
        }
        for dial in dials {
            threads::tasks::spawn_local("solicit", solicit::solicit(Arc::clone(&shared), Arc::clone(&threads), dial));
        }
        match next.and_then(|next| shared.clock.instant(next)) {
            Some(next) => tokio::time::timeout_at(next.into(), changed.notified()).await.unwrap_or_default(),
            None => changed.notified().await,
        }
    }
}

/// Publishes a view with the current name and client ports of the cluster; `false` if they are unchanged.
pub(crate) fn publish_facts(shared: &Shared) -> bool {
    let view = shared.published.view();
    let facts = shared.peering.facts();
    if view.info.cluster == facts.name
        && view.info.connect_urls == facts.connect_urls
        && view.settings.websocket.connect_urls == facts.ws_connect_urls
    {
        return false;
    }
    let source = &shared.published.event_source;
    source.configure(monitor_api::ServerInfo {
        cluster: facts.name.clone(),
        ..monitor_api::ServerInfo::clone(&source.server())
    });
    shared.published.publish(with_facts(ServerView::clone(&view), facts));
    true
}

/// A view whose INFO describes the cluster.
pub(crate) fn with_facts(mut view: ServerView, facts: ClusterFacts) -> ServerView {
    view.info.cluster = facts.name;
    view.info.connect_urls = facts.connect_urls;
    view.settings.websocket.connect_urls = facts.ws_connect_urls;
    view.info_line = InfoLine::new(&view.info);
    view
}
