//! [`QuorumWatch`]: notices lost quorums that no leader is left to report.

use std::collections::BTreeSet;

use jetstream_meta::{ClusterMetadata, StreamRecord};
use raft_group::StreamId;

use crate::ClusterView;

/// Finds the streams whose leader was lost together with the quorum, so that it could not announce that.
#[derive(Debug, Default)]
pub struct QuorumWatch {
    announced: BTreeSet<StreamId>,
}

impl QuorumWatch {
    /// Returns each such stream once, if this server has the lowest ID of its desired servers that are live.
    pub fn review(&mut self, metadata: &ClusterMetadata, cluster: &impl ClusterView) -> Vec<StreamId> {
        let before = std::mem::take(&mut self.announced);
        if metadata.servers().all(|server| cluster.is_live(server.id)) {
            return Vec::new();
        }
        for record in metadata.streams().filter(|record| !record.is_standalone) {
            let live = record.assignment.voters.iter().copied().filter(|server| cluster.is_live(*server));
            if !Self::has_quorum(record, cluster)
                && live.min() == Some(cluster.id())
                && cluster.leader_of(record).is_none()
                && cluster.availability(record.id).is_some()
            {
                self.announced.insert(record.id);
            }
        }
        self.announced.difference(&before).copied().collect()
    }

    /// Whether a majority of a stream's desired servers is live, and a quorum of its reported members.
    pub fn has_quorum(record: &StreamRecord, cluster: &impl ClusterView) -> bool {
        let desired = &record.assignment.voters;
        let reported = record.assignment.reported_membership();
        desired.iter().filter(|server| cluster.is_live(**server)).count() * 2 > desired.len()
            && reported.is_none_or(|reported| reported.has_quorum(|member| cluster.is_live(member.server)))
    }
}
