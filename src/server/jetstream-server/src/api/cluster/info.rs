//! Where a stream is, as responses, advisories and monitoring describe it.

use std::collections::BTreeSet;

use jetstream_api::{
    ClusterInfo, ConsumerConfig, DesiredClusterInfo, DesiredClusterInfoOrigin, DesiredClusterInfoStatus, Nanos,
    PeerInfo, StreamAlternate, StreamConfig,
};
use jetstream_meta::{ClusterMetadata, StreamRecord};
use jetstream_node::ClusterView;
use jetstream_replica::ReplicaStatus;
use raft_group::{GroupStatus, Role, ServerId};

use crate::cluster::Cluster;
use crate::consumer_replicas::is_replicated;

/// The leader and the other replicas of a stream. `status` is that of this server's replica, if it has one.
pub(crate) fn cluster_info(cluster: &Cluster, record: &StreamRecord, status: Option<&ReplicaStatus>) -> ClusterInfo {
    let metadata = cluster.metadata();
    let leader = cluster.leader_of(record);
    let leading = leader.and_then(|leader| metadata.server(leader)).map(|server| &server.info);
    let mut info = ClusterInfo {
        name: leading.map_or_else(|| record.cluster.to_string(), |server| server.cluster.clone()),
        leader: leading.map(|server| server.name.clone()).unwrap_or_default(),
        ..ClusterInfo::default()
    };
    if record.is_standalone && leader.is_some() {
        return info;
    }
    let group = status.and_then(|status| status.raft.as_ref());
    let members = group.into_iter().flat_map(|group| &group.members).map(|status| status.member.server);
    let mut servers: BTreeSet<ServerId> = members.chain(record.assignment.voters.iter().copied()).collect();
    // As on nats-server, a replica lists all others if there is a leader.
    let unlisted = if status.is_some() { leader.and(Some(cluster.node().id())) } else { leader };
    servers.retain(|server| Some(*server) != unlisted);
    info.raft_group = record.group_name.to_string();
    // Clients expect these two, although no account carries the traffic of groups.
    info.system_account = true;
    info.traffic_account = cluster.system_account_name();
    info.leader_since = status.and_then(|status| status.leader_since);
    info.replicas = describe(cluster, &metadata, servers, group);
    info.desired = is_changing(record).then(|| desired(cluster, &metadata, record, status));
    info
}

/// Whether a stream is being moved or scaled, or one of its replicas is leaving a server. The last has no origin to return to.
fn is_changing(record: &StreamRecord) -> bool {
    let mut reported = record.assignment.reported_membership().into_iter().flat_map(|reported| &reported.members);
    record.origin.is_some() || reported.any(|member| !record.assignment.wants(member.server))
}

/// The other servers of the cluster. After a rescue, the missing ones are in the metadata, but no longer in the meta group.
pub(crate) fn meta_peer_infos(cluster: &Cluster, group: &GroupStatus) -> Vec<PeerInfo> {
    let metadata = cluster.metadata();
    let members = group.members.iter().map(|status| status.member.server);
    let servers = members.chain(metadata.servers().map(|server| server.id));
    describe(cluster, &metadata, servers.filter(|server| *server != cluster.node().id()).collect(), Some(group))
}

/// Describes servers as members of a group, in the order of their names.
pub(super) fn describe(
    cluster: &Cluster,
    metadata: &ClusterMetadata,
    servers: BTreeSet<ServerId>,
    group: Option<&GroupStatus>,
) -> Vec<PeerInfo> {
    let mut peers: Vec<_> = servers.into_iter().map(|server| peer_info(cluster, metadata, server, group)).collect();
    peers.sort_by(|one, other| one.name.cmp(&other.name));
    peers
}

fn peer_info(cluster: &Cluster, metadata: &ClusterMetadata, server: ServerId, group: Option<&GroupStatus>) -> PeerInfo {
    let record = metadata.server(server);
    let mut peer = PeerInfo {
        name: record.map_or_else(|| format!("unknown server {server}"), |record| record.info.name.clone()),
        peer: record.map(|record| record.peer_id()).unwrap_or_default(),
        offline: !cluster.is_live(server),
        active: cluster.node().silence(server).map_or(Nanos::ZERO, Nanos::from),
        ..PeerInfo::default()
    };
    let Some(group) = group else { return peer };
    // While a replica replaces its peer ID, the new member is the one that it runs.
    let members = group.members.iter().filter(|status| status.member.server == server);
    let Some(status) = members.max_by_key(|status| (status.is_reachable, status.member.role == Role::Learner)) else {
        return PeerInfo { pending: true, ..peer };
    };
    let is_leader = group.leader == Some(server);
    peer.lag = status.matched.filter(|_| !is_leader).map_or(0, |matched| group.committed.saturating_sub(matched));
    peer.current = cluster.node().is_heard(server) && (is_leader || (status.is_reachable && status.is_current));
    peer
}

/// The goal and the progress of a move or a change of the number of replicas.
fn desired(
    cluster: &Cluster,
    metadata: &ClusterMetadata,
    record: &StreamRecord,
    status: Option<&ReplicaStatus>,
) -> DesiredClusterInfo {
    let voters = &record.assignment.voters;
    let group = status.and_then(|status| status.raft.as_ref());
    let transfer = |peer: &PeerInfo| {
        let server = metadata.server_named(&peer.peer)?.id;
        status?.sync.sending.iter().find(|(to, _)| *to == server).map(|(_, progress)| progress)
    };
    let replicas = describe(cluster, metadata, voters.iter().copied().collect(), group);
    let votes = |server: &ServerId| {
        let mut members = group.into_iter().flat_map(|group| &group.members);
        members.any(|status| status.member.server == *server && status.member.role != Role::Learner)
    };
    let awaited = describe(cluster, metadata, voters.iter().copied().filter(|server| !votes(server)).collect(), group);
    let (r#type, description) = match (awaited.iter().find(|peer| peer.offline), awaited.first()) {
        (Some(peer), _) => ("unavailable", format!("waiting for {}, which is offline", peer.name)),
        (None, Some(peer)) if peer.pending => ("membership", format!("waiting for {} to join", peer.name)),
        (None, Some(peer)) => match transfer(peer) {
            Some(sent) => {
                ("catchup", format!("{} has received {} of {} bytes", peer.name, sent.done_bytes, sent.total_bytes))
            }
            None => ("catchup", format!("{} is catching up, {} entries behind", peer.name, peer.lag)),
        },
        (None, None) => match status.and_then(|status| status.last_copy_check) {
            Some(read) => (
                "membership",
                format!("the last replica has checked {} of {} bytes", read.done_bytes, read.total_bytes),
            ),
            None => ("membership", "the new replicas vote, and the old ones are being removed".to_owned()),
        },
    };
    DesiredClusterInfo {
        name: record.cluster.to_string(),
        replicas,
        origin: record.origin.as_ref().map(|origin| DesiredClusterInfoOrigin {
            replicas: origin.replicas,
            placement: origin.placement.clone(),
            retention: None,
        }),
        status: Some(DesiredClusterInfoStatus { description, r#type: r#type.to_owned(), err: String::new() }),
    }
}

/// The `cluster` of a consumer, from that of its stream.
pub(crate) fn of_consumer(info: &ClusterInfo, consumer: &ConsumerConfig, stream: &StreamConfig) -> ClusterInfo {
    if is_replicated(consumer, stream) {
        return ClusterInfo { desired: None, ..info.clone() };
    }
    ClusterInfo { name: info.name.clone(), leader: info.leader.clone(), ..ClusterInfo::default() }
}

/// A stream and its mirrors, first those in the client's cluster; nothing if it has no mirror.
pub(in crate::api) fn alternates(
    metadata: &ClusterMetadata,
    account: &str,
    stream: &str,
    domain: &str,
    client_cluster: &str,
) -> Vec<StreamAlternate> {
    let is_alternate = |record: &&std::sync::Arc<StreamRecord>| {
        record.name() == stream || record.config.mirror.as_ref().is_some_and(|mirror| mirror.name == stream)
    };
    let mut found: Vec<_> = metadata.streams_of(account).filter(is_alternate).collect();
    if found.len() < 2 {
        return Vec::new();
    }
    found.sort_by_key(|record| *record.cluster != *client_cluster);
    let alternates = found.into_iter().map(|record| StreamAlternate {
        name: record.name().to_owned(),
        domain: domain.to_owned(),
        cluster: record.cluster.to_string(),
    });
    alternates.collect()
}
