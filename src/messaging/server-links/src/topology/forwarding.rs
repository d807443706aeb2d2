//! The servers to which one without JetStream forwards the frames of its leafnodes, see [`Forwarding`].

use std::sync::Arc;

use protocol::{ClosedReason, PeerInfo};
use server_core::ConnectionId;

use super::Topology;
use super::target::{Dial, Goal, Purpose, Target, TargetId};
use crate::forwarding::Forwarding;
use crate::settings::PortKind;

impl Topology {
    /// Whether the cluster has a server with JetStream, or lacks servers that may have it.
    ///
    /// A new leafnode that hears otherwise begins a JetStream of its own, so doubt counts as yes.
    pub(super) fn may_forward(&self) -> bool {
        let cluster = &self.settings.options.cluster;
        // The routes may include this server.
        let is_incomplete = self.servers.is_empty() || self.servers.len() + 1 < cluster.routes.len();
        cluster.listen.port.is_some() && (is_incomplete || self.jetstream_servers().next().is_some())
    }

    pub(crate) fn add_forwarding(&mut self, forwarding: Arc<Forwarding>) {
        let target = Target::new(Goal::Forwarding(forwarding), Vec::new(), self.rng.next_u64());
        self.add_target(target);
    }

    /// Ends the forwarding for a leafnode connection that has closed.
    pub(super) fn end_forwarding(&mut self, leafnode: ConnectionId) {
        let is_its = |target: &Target| matches!(&target.goal, Goal::Forwarding(it) if it.leafnode() == leafnode);
        self.remove_targets(ClosedReason::ClientClosed, is_its);
    }

    /// An attempt at the server whose turn it is.
    pub(super) fn forwarding_dial(&self, id: TargetId, target: &Target, forwarding: &Arc<Forwarding>) -> Option<Dial> {
        let server = self.jetstream_servers().nth(target.turn.checked_rem(self.jetstream_servers().count())?)?;
        let mut advertised = Target::new(Goal::Forwarding(Arc::clone(forwarding)), Vec::new(), 0);
        advertised.discover(std::slice::from_ref(&server.ip));
        advertised.failures = target.failures;
        let purpose =
            Purpose::ReplicationLink { is_bulk: false, gateway: None, forwarding: Some(Arc::clone(forwarding)) };
        self.dial_route_port(id, &advertised, &server.server_id, purpose)
    }

    fn jetstream_servers(&self) -> impl Iterator<Item = &PeerInfo> {
        let domain = &self.settings.info(PortKind::Route).domain;
        self.servers.values().map(|server| &server.info).filter(move |info| info.frames > 0 && info.domain == *domain)
    }
}
