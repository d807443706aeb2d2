//! What a member of a cluster adds to its reports: the meta group, the Raft groups, assignments, orphans and metrics.

use std::collections::{BTreeMap, BTreeSet};

use clock::Timestamp;
use jetstream_api::StreamState;
use jetstream_meta::{ClusterMetadata, MemberState, MetaStatus};
use jetstream_node::Availability;
use monitor_api::metrics::{Exposition, Labels, MetricKind};
use monitor_api::{
    FormatLevels, META_GROUP, MetaClusterInfo, MetaSnapshotStats, Orphan, RaftGroupInfo, RaftPeerInfo, Raftz,
    RaftzOptions, StreamAssignment,
};
use raft_group::{GroupStatus, HealthProblem, Role, ServerId};

use super::passed_on;
use super::replica::condition;
use crate::JetStream;
use crate::api::{DropCause, meta_peer_infos};
use crate::cluster::Cluster;

impl JetStream {
    /// Returns the meta group as this server sees it; `None` on a single server.
    pub(super) fn meta_cluster(&self) -> Option<MetaClusterInfo> {
        let cluster = self.cluster()?;
        let status = cluster.meta_status().unwrap_or_default();
        let metadata = cluster.metadata();
        let leader = cluster.meta_leader().and_then(|leader| metadata.server(leader));
        let group = status.group.as_ref();
        let pending = self.requests_pending();
        Some(MetaClusterInfo {
            name: cluster.node().server(cluster.node().id()).map(|own| own.cluster.clone()).unwrap_or_default(),
            leader: leader.map(|leader| leader.info.name.clone()).unwrap_or_default(),
            peer: leader.map(|leader| leader.peer_id()).unwrap_or_default(),
            replicas: group.map(|group| meta_peer_infos(cluster, group)).unwrap_or_default(),
            cluster_size: group.map_or(0, size),
            quorum_needed: group.map_or(0, quorum),
            pending,
            pending_requests: pending,
            snapshot: Some(MetaSnapshotStats {
                pending_entries: group.map_or(0, |group| group.last.saturating_sub(group.start)),
                ..MetaSnapshotStats::default()
            }),
            waiting_for: if let MemberState::Waiting(missing) = status.member_state { missing } else { Vec::new() },
            format_levels: metadata.cluster_id().map(|_| FormatLevels {
                cluster: metadata.level().0.into(),
                servers: metadata.servers().map(|server| (server.info.name.clone(), server.level.0.into())).collect(),
            }),
            ..MetaClusterInfo::default()
        })
    }

    /// Returns the Raft groups of one account; `None` on a single server.
    pub fn raftz(&self, asked: &RaftzOptions) -> Option<Raftz> {
        let cluster = self.cluster()?;
        let view = self.context().published.view();
        let metadata = cluster.metadata();
        let system = view.system_account.as_ref().map_or("", |account| account.name.as_str());
        let account = if asked.account.is_empty() { system } else { &asked.account };
        let is_wanted = |group: &str| asked.group.is_empty() || asked.group == group;
        let mut groups = BTreeMap::new();
        if account == system && is_wanted(META_GROUP) {
            let MetaStatus { member_state, group, .. } = cluster.meta_status().unwrap_or_default();
            let health_problem = (member_state != MemberState::Current).then(|| member_state.to_string());
            groups.insert(META_GROUP.to_owned(), group_info(cluster, &metadata, group.as_ref(), health_problem, None));
        }
        let mut batch = self.report_batch.lock();
        batch.begin(self.context().clock.now());
        for record in metadata.streams_of(account).filter(|record| is_wanted(&record.group_name)) {
            if let Some(status) = cluster.owner(record.id).and_then(|owner| owner.replica_status(&mut batch)) {
                let info =
                    group_info(cluster, &metadata, status.raft.as_ref(), condition(&status), status.leader_since);
                groups.insert(record.group_name.to_string(), info);
            }
        }
        batch.flush();
        Some(Raftz::from_iter((!groups.is_empty()).then(|| (account.to_owned(), groups))))
    }

    /// Adds the metrics of the meta group, of this server's replicas and of its log.
    #[expect(clippy::cast_precision_loss, reason = "the format knows only floating point numbers")]
    pub fn add_cluster_metrics(&self, metrics: &mut Exposition, labels: Labels<'_>) {
        let Some(cluster) = self.cluster() else { return };
        let node = cluster.node();
        let metadata = cluster.metadata();
        let replicated =
            metadata.streams().filter(|record| !record.is_standalone && record.assignment.wants(node.id()));
        let mut replicas = 0;
        let mut led = 0;
        let mut behind = 0;
        let mut leaderless = 0;
        for record in replicated {
            let availability = cluster.owner(record.id).map(|owner| owner.availability());
            replicas += 1;
            led += u64::from(matches!(availability, Some(Availability::Serving | Availability::HandingOver)));
            behind += u64::from(!availability.is_some_and(Availability::is_current));
            leaderless += u64::from(node.leader_of(record.id).is_none());
        }
        let offline = metadata.servers().filter(|server| server.id != node.id() && !node.is_live(server.id)).count();
        let log = node.log_status();
        let lacks_inodes = node.health_problem() == Some(HealthProblem::NoInodes);
        let gauges = [
            ("disk_lacks_inodes", "Whether the disk of the store directory has no inodes left", lacks_inodes.into()),
            ("meta_format_level", "Format level of the cluster", metadata.level().0.into()),
            ("meta_has_leader", "Whether this server knows a meta leader", u64::from(cluster.meta_leader().is_some())),
            ("meta_servers", "Servers in the meta group", metadata.servers().count() as u64),
            ("meta_servers_offline", "Servers in the meta group that this server does not reach", offline as u64),
            ("replicas", "Replicated streams that are assigned to this server", replicas),
            ("replicas_leading", "Replicated streams that this server leads", led),
            ("replicas_not_current", "Replicas on this server that neither lead nor are current", behind),
            ("replicas_leaderless", "Replicas on this server whose stream has no leader", leaderless),
            (
                "orphans",
                "Streams on this server's disk that the meta group does not know",
                cluster.orphans().len() as u64,
            ),
            ("raft_log_bytes", "Size of the files of the Raft log", log.used_bytes),
            ("raft_window_bytes", "Bytes of Raft entries in memory", log.window_bytes),
        ];
        for (name, help, value) in gauges {
            metrics.add(&format!("natsrs_{name}"), help, MetricKind::Gauge, labels, value as f64);
        }
        let counters = [
            ("natsrs_raft_log_writes", "Writes to the Raft log, each for any number of groups", log.writes),
            ("natsrs_raft_log_syncs", "Writes to the Raft log that were synced", log.syncs),
        ];
        for (name, help, value) in counters {
            metrics.add(name, help, MetricKind::Counter, labels, value as f64);
        }
        for (label, cause) in [("no_interest", DropCause::NoInterest), ("too_many", DropCause::TooMany)] {
            let help = "Relayed requests without a response, because their reply subject had no subscriber in time";
            let labels = [labels, &[("cause", label)]].concat();
            let total = self.dropped_requests(cause);
            metrics.add("natsrs_relayed_requests_dropped", help, MetricKind::Counter, &labels, total as f64);
        }
        let help = "Duration of the last sync of the Raft log";
        metrics.add("natsrs_raft_log_sync_seconds", help, MetricKind::Gauge, labels, log.sync_latency.as_secs_f64());
    }
}

/// Returns all streams of the metadata, with the servers that they should be on.
pub(super) fn assignments(metadata: &ClusterMetadata) -> Vec<StreamAssignment> {
    let assignments = metadata.streams().map(|record| StreamAssignment {
        account: record.account.to_string(),
        name: record.name().to_owned(),
        raft_group: record.group_name.to_string(),
        replicas: u64::try_from(record.config.num_replicas).unwrap_or(1),
        servers: record.assignment.voters.iter().map(|server| server_name(metadata, *server)).collect(),
    });
    assignments.collect()
}

pub(super) fn orphans(cluster: &Cluster) -> Vec<Orphan> {
    let orphans = cluster.orphans().into_iter();
    orphans.map(|orphan| Orphan { account: orphan.account, name: orphan.name, reason: orphan.reason }).collect()
}

pub(super) fn server_name(metadata: &ClusterMetadata, server: ServerId) -> String {
    metadata.server(server).map_or_else(|| format!("unknown server {server}"), |record| record.info.name.clone())
}

/// Counts the servers of a group. While a replica replaces its peer ID, two members have the same server.
fn size(group: &GroupStatus) -> u64 {
    group.members.iter().map(|status| status.member.server).collect::<BTreeSet<_>>().len() as u64
}

fn quorum(group: &GroupStatus) -> u64 {
    let voters = group.members.iter().filter(|status| matches!(status.member.role, Role::Voter | Role::Incoming));
    voters.count() as u64 / 2 + 1
}

fn group_info(
    cluster: &Cluster,
    metadata: &ClusterMetadata,
    group: Option<&GroupStatus>,
    condition: Option<String>,
    leader_since: Option<Timestamp>,
) -> RaftGroupInfo {
    let own = cluster.node().id();
    let peer_id = |server: ServerId| metadata.server(server).map(|record| record.peer_id()).unwrap_or_default();
    let mut info = RaftGroupInfo::default();
    info.status.id = peer_id(own);
    info.status.state =
        if group.is_some_and(|group| group.leader == Some(own)) { "LEADER" } else { "FOLLOWER" }.to_owned();
    info.log.wal = passed_on(&StreamState::default());
    info.status.catching_up =
        condition.is_some() && group.is_some_and(|it| it.leader.is_some_and(|leader| leader != own));
    info.status.condition = condition.unwrap_or_default();
    let Some(group) = group else { return info };
    info.status.size = size(group);
    info.status.quorum_needed = quorum(group);
    info.status.committed = group.committed;
    info.status.applied = group.applied;
    info.status.observer = !group.members.iter().any(|it| it.member.server == own && it.member.role != Role::Learner);
    info.term.leader = group.leader.map(peer_id).unwrap_or_default();
    info.term.voted_for = group.vote.map(peer_id).unwrap_or_default();
    info.term.leader_since = leader_since;
    info.term.ever_had_leader = group.committed > 0;
    info.term.term = group.term;
    info.term.pterm = group.last_term;
    info.term.pindex = group.last;
    info.log.wal = passed_on(&StreamState {
        messages: group.last.saturating_sub(group.start),
        first_seq: group.start + 1,
        last_seq: group.last,
        ..StreamState::default()
    });
    // A member that its server still runs comes last, and replaces one that it has given up.
    let mut others: Vec<_> = group.members.iter().filter(|status| status.member.server != own).collect();
    others.sort_by_key(|status| status.is_reachable);
    for status in others {
        let server = status.member.server;
        let peer = RaftPeerInfo {
            name: server_name(metadata, server),
            known: metadata.server(server).is_some(),
            last_replicated_index: status.matched.unwrap_or(0),
            last_seen: cluster.node().silence(server).map(clock::format_duration).unwrap_or_default(),
        };
        info.log.peers.insert(peer_id(server), peer);
    }
    info
}
