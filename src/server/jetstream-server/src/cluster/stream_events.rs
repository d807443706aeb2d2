//! The cluster as streams see it, and what it does when something has happened to one of them.

use std::sync::Arc;

use jetstream_meta::ClusterMetadata;
use jetstream_node::Event;
use raft_node::Node;

use super::Cluster;
use crate::context::Membership;
use crate::stream_owner::StreamOwner;

impl Membership for Cluster {
    fn node(&self) -> &Arc<Node> {
        &self.node
    }

    fn metadata(&self) -> Arc<ClusterMetadata> {
        self.metadata.load_full()
    }

    fn has_overfull_replica(&self, account: &str, stream: &str, storage: jetstream_api::StorageType) -> bool {
        let has_replica = |server| self.metadata().find(account, stream).is_some_and(|it| it.assignment.wants(server));
        self.reconciler.usage.is_any_overfull(storage, has_replica)
    }

    fn handle_stream_event(&self, owner: &Arc<StreamOwner>, event: Event) {
        match event {
            Event::Leading => self.notify(|listener| listener.handle_leading(owner)),
            Event::LostQuorum => self.notify(|listener| listener.handle_lost_quorum(owner)),
            Event::Report(stream, report) => self.report(stream, report),
            Event::LeftGroup | Event::Failed => {
                let name = (owner.account().name().into(), owner.name().to_owned());
                let is_retired = owner.subjects().is_retired();
                self.reconciler.input(|core| core.handle_event(name, &event, is_retired));
            }
        }
    }
}
