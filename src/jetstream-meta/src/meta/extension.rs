//! Whether a leafnode that has a cluster of its own may leave it for that of its hub.
//!
//! Its servers may have begun a cluster before they reached the hub, or the hub may have been built again. Joining replaces the
//! metadata, after which the streams in it would be orphans. So a leafnode joins only if no server on its side has a stream, and
//! otherwise keeps its cluster and reports the conflict.

use raft_group::ServerId;

use super::Meta;
use crate::output::HubStanding;
use crate::record::ServerRecord;
use crate::settings::MetaContext;

impl Meta {
    /// Returns how this server stands with the JetStream of a hub.
    #[must_use]
    pub fn hub_standing(&self) -> HubStanding {
        match &self.hub_conflict {
            Some(conflict) => HubStanding::Conflict(conflict.clone()),
            None if self.discovery.has_metadata && self.is_leafnode() => HubStanding::Member,
            None => HubStanding::Unrelated,
        }
    }

    /// Whether the metadata lists this server as a leafnode.
    pub(super) fn is_leafnode(&self) -> bool {
        self.replica.metadata.is_leafnode(self.replica.own.server)
    }

    /// Notes whether streams keep this server from joining the cluster of its hub. Returns whether it may join now.
    ///
    /// A conflict lasts while the hub is out of reach, because its accounts must not connect before the system account has.
    pub(super) fn review_hub(&mut self, turn: MetaContext<'_>) -> bool {
        let (is_connected, other) = (self.discovery.has_hub(), self.discovery.other_cluster_of_hub());
        if !is_connected && self.hub_conflict.is_none() {
            return false;
        }
        let (metadata, is_leafnode) =
            (self.leader.as_ref().map_or(&self.replica.metadata, |it| it.draft()), self.is_leafnode());
        let is_on_this_side =
            |server: &&ServerRecord| !is_leafnode || server.info.cluster == self.settings.server.cluster;
        let side: Vec<ServerId> = metadata.servers().filter(is_on_this_side).map(|server| server.id).collect();
        let stream = metadata.streams().find(|it| it.assignment.servers_with_data.iter().any(|it| side.contains(it)));
        let is_settled = self.discovery.has_metadata && self.shown.is_current;
        match (stream.filter(|_| is_settled), other) {
            (Some(stream), Some(other)) => {
                let own = metadata.head.cluster;
                self.hub_conflict.get_or_insert_with(|| {
                    format!(
                        "This leafnode has streams of the JetStream cluster {own}, such as '{} > {}', and does not join \
                         the cluster {other} of its hub; give it another domain, or back up its streams, start its \
                         servers with empty store directories and restore them",
                        stream.account,
                        stream.name()
                    )
                });
            }
            (Some(_), None) if !is_connected => {}
            (None, _) | (Some(_), None) => self.hub_conflict = None,
        }
        // A server that was down may not know of a stream yet.
        let knows_no_more = |server: &ServerId| {
            let cluster = self.discovery.peers.hello(*server).map(|hello| hello.cluster.as_ref().map(|it| it.id));
            cluster.is_some_and(|its| {
                its != self.cluster_id()
                    || *server == turn.own()
                    || turn.is_live(*server) && turn.observations.revision(*server) <= metadata.revision()
            })
        };
        is_settled && stream.is_none() && !self.outbox.has_offers() && side.iter().all(knows_no_more)
    }
}
