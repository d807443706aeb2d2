//! Which servers are live and which one leads a stream, as this server sees it.

use jetstream_meta::StreamRecord;
use raft_group::ServerId;

use super::Cluster;

/// Whether a server is this one, or is connected and responds.
pub(crate) fn is_live(cluster: &Cluster, server: ServerId) -> bool {
    server == cluster.node().id() || cluster.node().is_live(server)
}

/// The server that responds for a stream: its leader, or the only server of a stream without a group.
pub(crate) fn leader_of(cluster: &Cluster, record: &StreamRecord) -> Option<ServerId> {
    let own = cluster.node().id();
    if cluster.owner(record.id).is_some_and(|owner| owner.is_serving()) {
        return Some(own);
    }
    match record.standalone_server() {
        // It responds with the reason.
        Some(server) if server == own => cluster.local_fault(record.id).map(|_| own),
        Some(server) => Some(server).filter(|server| cluster.node().is_live(*server)),
        // Unless a newer server leads the stream, this one responds that it does not support it.
        None => {
            cluster.node().leader_of(record.id).filter(|it| *it != own).or(record.unsupported.as_ref().map(|_| own))
        }
    }
}
