//! The steps by which a server that stops ends its connections.

use std::sync::Arc;
use std::time::Duration;

use account::ConnectionType;
use clock::Rng;
use protocol::ClosedReason;
use server_core::{Batch, Connection, ConnectionCommand, ConnectionKind, Peer, Ping};
use server_links::Peering;

use crate::client_label::ClientLabel;
use crate::events::{ClientEvent, Events, HUB_BATCH};
use crate::shared::Shared;

/// How long connections have for what is still to be written when the server stops.
const STOP_GRACE: Duration = Duration::from_secs(2);

/// How often the hub looks whether they are gone.
const STOP_POLL: Duration = Duration::from_millis(5);

/// Closes the MQTT connections, and waits until their sessions have stored their wills. JetStream must still be running.
pub(crate) async fn end_mqtt_sessions(shared: &Shared) {
    let open = || {
        let mut open = shared.registry.open();
        open.retain(|it| matches!(it.connection_type, ConnectionType::Mqtt | ConnectionType::MqttWs));
        open
    };
    for connection in open() {
        connection.send(ConnectionCommand::Close(ClosedReason::ServerShutdown));
    }
    wait_for_grace(|| open().is_empty()).await;
    wait_for_grace(|| shared.mqtt.unstored().is_empty()).await;
    let count = shared.mqtt.unstored().into_iter().filter(|it| *it == mqtt::Unstored::Messages).count();
    if count > 0 {
        tracing::warn!(
            "JetStream has not confirmed the wills or last messages of {count} MQTT clients; they may be lost"
        );
    }
}

/// Publishes the disconnect events of all clients and leafnodes, which are about to be closed.
///
/// A connection publishes its own event when it has ended. That would be too late for the subscribers on this server, and a client
/// that does not read may not end before the threads do.
pub(crate) async fn publish_disconnects(shared: &Shared) {
    let mut leafnodes = shared.peering.connections();
    leafnodes.retain(|it| it.kind == ConnectionKind::Leafnode && it.account().is_some());
    let mut batch = Batch::new(HUB_BATCH, Rng::from_system());
    let until = tokio::time::Instant::now() + STOP_GRACE;
    for connection in shared.registry.open().into_iter().chain(leafnodes) {
        // The events of 100,000 clients take about 70 MB, which is more than a route may queue.
        while tokio::time::Instant::now() < until && Events::is_disconnect_congested(&shared.published, &connection) {
            tokio::time::sleep(STOP_POLL).await;
        }
        batch.begin(shared.clock.now());
        let event = ClientEvent::Disconnected(ClosedReason::ServerShutdown);
        shared.events.tell(&mut batch, &shared.published, &connection, event);
        batch.flush();
    }
}

/// Closes the connections to other servers, and logs what they have not read in time.
///
/// What the socket has taken is not safe yet: a server that is behind closes the connection at its next write, without reading
/// the rest. Only a PONG shows that it has read all.
pub(crate) async fn close_peers(peering: &Peering) {
    let receivers = peering.records().into_iter().filter(|it| it.peer.connection.outbound.totals().messages > 0);
    let mut unread: Vec<_> = receivers.map(|it| (it.peer.ping(), it.peer)).collect();
    let is_unread = |(ping, peer): &(Ping, Arc<Peer>)| !ping.is_answered() && !peer.is_closed();
    wait_for_grace(|| !unread.iter().any(is_unread)).await;
    unread.retain(is_unread);
    for (_, peer) in &unread {
        let label = ClientLabel(&peer.connection);
        match peer.connection.outbound.totals().pending {
            0 => tracing::warn!(
                "{label} - The other server has not confirmed the last messages before the shutdown; they may be lost"
            ),
            pending => {
                tracing::warn!(
                    "{label} - Dropping {pending} bytes that the other server has not read before the shutdown"
                );
            }
        }
    }
    peering.stop();
    let is_given_up = |connection: &Arc<Connection>| unread.iter().any(|(_, peer)| peer.connection.id == connection.id);
    wait_for_grace(|| peering.connections().iter().all(is_given_up)).await;
}

/// Waits until connections are closed, but not for longer than [`STOP_GRACE`].
pub(crate) async fn wait_for_grace(are_closed: impl Fn() -> bool) {
    let until = tokio::time::Instant::now() + STOP_GRACE;
    while !are_closed() && tokio::time::Instant::now() < until {
        tokio::time::sleep(STOP_POLL).await;
    }
}
