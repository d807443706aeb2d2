//! When the meta group continues without an operator, although most of its voters have lost their stores.
//!
//! The server with the most up-to-date log then does what `meta rescue` would. That is safe only if no member is missing: it
//! could have a newer log, or form the old quorum with others. The copies of the metadata may list different members, so
//! every server checks its own copy before it agrees.

use raft_group::ServerId;

use super::Meta;
use crate::message::{Hello, MetaMessage};
use crate::output::MetaOutput;
use crate::settings::MetaContext;

impl Meta {
    /// Whether all servers of this copy of the metadata are connected, and those that have kept their stores are no quorum.
    pub(super) fn is_quorum_lost(&self, turn: MetaContext<'_>) -> bool {
        let metadata = &self.replica.metadata;
        let peers = &self.discovery.peers;
        let is_present = |name: &str| {
            let follows = |hello: &Hello| hello.cluster.as_ref().map(|cluster| cluster.id) == self.cluster_id();
            peers.iter().any(|(server, hello)| hello.info.name == name && turn.is_live(server) && follows(hello))
        };
        // Leafnodes are often away, and can form no quorum.
        let mut of_hub = metadata.servers().filter(|server| !metadata.is_leafnode(server.id));
        if self.end.is_none() || self.is_leafnode() || !of_hub.all(|server| is_present(&server.info.name)) {
            return false;
        }
        let has_store = |server: ServerId| self.discovery.metadata_versions().any(|(other, _)| other == server);
        if let Some(group) = self.replica.group().filter(|_| self.replica.is_member()) {
            return !group.membership().has_quorum(|member| has_store(member.server));
        }
        // This server's log is untrusted, so it has no vote and no membership.
        let voters = || metadata.servers().filter(|server| server.is_voter).map(|server| server.id);
        voters().filter(|server| *server != turn.own() && has_store(*server)).count() * 2 <= voters().count()
    }

    /// Returns claims for the members that have begun another cluster after the loss of their stores. A leader would send them,
    /// but without those members there may be none. They are only sent if the cluster can then continue, and has streams to save.
    pub(super) fn claims_without_leader(&self) -> Vec<(ServerId, MetaMessage)> {
        let metadata = &self.replica.metadata;
        let peers = &self.discovery.peers;
        if self.end.is_none() || self.is_leafnode() || metadata.stream_count() == 0 {
            return Vec::new();
        }
        let cluster = metadata.head.cluster;
        let mut claims = Vec::new();
        for name in metadata.servers().filter(|server| !metadata.is_leafnode(server.id)).map(|server| &server.info.name)
        {
            // A server of another cluster never counts as live.
            let found = peers.direct().find(|(_, hello)| hello.info.name == *name);
            let Some((server, hello)) = found else { return Vec::new() };
            if hello.cluster.as_ref().is_some_and(|its| its.id != cluster && its.has_metadata && its.former.is_empty())
            {
                claims.push((server, MetaMessage::claim(name, cluster)));
            }
        }
        claims
    }

    /// Rescues the meta group from this server's metadata, to which all connected servers have agreed.
    pub(super) fn continue_without_quorum(&mut self, turn: MetaContext<'_>) {
        let Some(cluster) = self.cluster_id() else { return };
        tracing::error!(
            "JetStream cluster has lost the stores of most servers, and continues with the metadata of this server, which \
             may lack the latest changes; check that all volumes are mounted, and run 'nats-rs meta assignments'"
        );
        let voters = self.replica.metadata.servers().filter(|server| server.is_voter).count() as u64;
        self.outputs.push_back(MetaOutput::Rescued { quorum: voters / 2 + 1 });
        self.rescue(turn, cluster);
    }
}
