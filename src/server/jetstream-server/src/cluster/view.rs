//! The cluster as the routing of requests sees it.

use std::sync::Arc;

use jetstream_meta::take_over::AwaitedStreams;
use jetstream_meta::{Adoption, StreamRecord};
use jetstream_node::{Availability, ClusterView};
use raft_group::{ServerId, StreamId};

use super::Cluster;

impl ClusterView for Cluster {
    fn id(&self) -> ServerId {
        self.node.id()
    }

    fn is_live(&self, server: ServerId) -> bool {
        server == self.node.id() || self.node.is_live(server)
    }

    fn meta_leader(&self) -> Option<ServerId> {
        self.meta.leader()
    }

    fn announced_leader(&self, stream: StreamId) -> Option<ServerId> {
        self.node.leader_of(stream)
    }

    fn availability(&self, stream: StreamId) -> Option<Availability> {
        self.owners.read().get(&stream).map(|(owner, _)| owner.availability())
    }

    fn fault_of(&self, record: &StreamRecord) -> Option<String> {
        self.local_fault(record.id)
    }

    fn adoption(&self) -> Adoption {
        **self.adoption.load()
    }

    fn awaited_streams(&self) -> Option<Arc<AwaitedStreams>> {
        self.awaited_streams.load_full()
    }

    fn withholds(&self, server: ServerId, account: &str) -> bool {
        self.reconciler.usage.withholds(server, account)
    }
}
