//! [`QuorumWatch`]: notices lost quorums that no leader is left to report.

use std::collections::BTreeSet;

use raft_group::StreamId;

use super::Cluster;
use super::leaders::{is_live, leader_of};

/// Finds the streams whose leader was lost together with the quorum, so that it could not announce that.
#[derive(Default)]
pub(super) struct QuorumWatch {
    announced: BTreeSet<StreamId>,
}

impl QuorumWatch {
    /// Announces each such stream once, if this server has the lowest ID of its desired servers that are live.
    pub(super) fn review(&mut self, cluster: &Cluster) {
        let (metadata, before) = (cluster.metadata(), std::mem::take(&mut self.announced));
        if metadata.servers().all(|server| is_live(cluster, server.id)) {
            return;
        }
        for record in metadata.streams().filter(|record| !record.is_standalone) {
            let (desired, reported) = (&record.assignment.voters, record.assignment.reported_membership());
            let live = || desired.iter().copied().filter(|server| is_live(cluster, *server));
            let has_quorum = live().count() * 2 > desired.len()
                && reported.is_none_or(|reported| reported.has_quorum(|member| is_live(cluster, member.server)));
            if !has_quorum
                && live().min() == Some(cluster.node().id())
                && leader_of(cluster, record).is_none()
                && let Some(owner) = cluster.owner(record.id)
            {
                self.announced.insert(record.id);
                if !before.contains(&record.id) {
                    cluster.notify(|listener| listener.handle_lost_quorum(&owner));
                }
            }
        }
    }
}
