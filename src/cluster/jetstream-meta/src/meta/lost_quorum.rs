//! When the meta group continues without an operator, although most of its voters have lost their stores.
//!
//! The server with the most up-to-date log then does what `meta rescue` would. That is safe only if no member is missing: it
//! could have a newer log, or form the old quorum with others. The copies of the metadata may list different members, so
//! every server checks its own copy before it agrees.
//!
//! 1. Members that have lost their stores may have bootstrapped another cluster. `claims_without_leader` calls them back.
//! 2. Each server passes the result of `is_quorum_lost` to its discovery, which finds the server that all agree to.
//! 3. That server calls `continue_without_quorum`.

use raft_group::ServerId;

use super::Meta;
use crate::message::{Hello, MetaMessage};
use crate::output::MetaOutput;
use crate::settings::MetaContext;

impl Meta {
    /// Whether all servers of this copy of the metadata are connected, and those that have kept their stores are no quorum.
    pub(super) fn is_quorum_lost(&self, turn: MetaContext<'_>) -> bool {
        if !self.is_hub_without_leader() {
            return false;
        }
        let metadata = &self.replica.metadata;
        let peers = &self.discovery.peers;
        let is_in_cluster = |hello: &Hello| hello.cluster.as_ref().map(|cluster| cluster.id) == self.cluster_id();
        // A server that has lost its store has a new ID, so only its name identifies it.
        let is_present = |name: &str| {
            peers.iter().any(|(server, hello)| hello.info.name == name && turn.is_live(server) && is_in_cluster(hello))
        };
        // Leafnodes are often away, and can form no quorum.
        let mut of_hub = metadata.servers().filter(|server| !metadata.is_leafnode(server.id));
        if !of_hub.all(|server| is_present(&server.info.name)) {
            return false;
        }
        let has_store = |server: ServerId| self.discovery.metadata_versions().any(|(other, _)| other == server);
        if let Some(group) = self.replica.group().filter(|_| self.replica.is_member()) {
            return !group.membership().has_quorum(|member| has_store(member.server));
        }
        // This server's log is untrusted, so it has no vote and no membership.
        let voters = || metadata.servers().filter(|server| server.is_voter).map(|server| server.id);
        let intact_voters = voters().filter(|server| *server != turn.own() && has_store(*server)).count();
        let quorum = voters().count() / 2 + 1;
        intact_voters < quorum
    }

    fn is_hub_without_leader(&self) -> bool {
        self.end.is_some() && !self.is_leafnode()
    }

    /// Returns claims for the members that have begun another cluster after the loss of their stores. A leader would send them,
    /// but without those members there may be none. They are only sent if the cluster can then continue, and has streams to save.
    pub(super) fn claims_without_leader(&self) -> Vec<(ServerId, MetaMessage)> {
        let metadata = &self.replica.metadata;
        let peers = &self.discovery.peers;
        if !self.is_hub_without_leader() || metadata.stream_count() == 0 {
            return Vec::new();
        }
        let cluster = metadata.head.cluster;
        let mut claims = Vec::new();
        for member in metadata.servers().filter(|server| !metadata.is_leafnode(server.id)) {
            let name = &member.info.name;
            // A server of another cluster never counts as live, so a direct connection has to do.
            let Some((server, hello)) = peers.direct().find(|(_, hello)| hello.info.name == *name) else {
                // The others would leave a cluster that works for one that cannot continue.
                return Vec::new();
            };
            let has_begun_another = hello
                .cluster
                .as_ref()
                .is_some_and(|its| its.id != cluster && its.has_metadata && its.former.is_empty());
            if has_begun_another {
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
