//! Which clusters behind gateways have a JetStream other than that of this cluster.
//!
//! Our servers name their domain in INFO. A nats-server says nothing there; the interest of its cluster shows whether that has
//! JetStream. Such a cluster counts as having one until its interest is complete, because a single request can delete a stream.
//! A server without JetStream passes requests on, so the verdict is about whole clusters.

use std::collections::{BTreeMap, BTreeSet};

use protocol::PeerInfo;
use server_core::ConnectionId;

use super::{Effect, Topology};
use crate::settings::PortKind;

/// The JetStream of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
enum JetStream {
    /// With its domain.
    Ours(String),
    /// It shares nothing with ours, whatever its domain is.
    NatsServer,
}

impl JetStream {
    fn of(info: &PeerInfo) -> Option<Self> {
        let is_ours = !info.implementation.is_empty();
        info.jetstream.then(|| if is_ours { Self::Ours(info.domain.clone()) } else { Self::NatsServer })
    }
}

/// The gateway connections of both directions, and the clusters that are kept apart.
#[derive(Clone, Debug, Default)]
pub(super) struct Domains {
    gateways: BTreeMap<ConnectionId, GatewayServer>,
    others: BTreeSet<String>,
}

/// What one gateway connection has shown.
#[derive(Clone, Debug, Default)]
struct GatewayServer {
    cluster: String,
    jetstream: Option<JetStream>,
    is_nats_server: bool,
    /// Whether it has announced all interest that its cluster had when the connection was opened.
    is_complete: bool,
}

impl Topology {
    /// Whether the subjects of JetStream must not cross the gateways to a cluster.
    pub(crate) fn is_other_domain(&self, cluster: &str) -> bool {
        self.domains.others.contains(cluster)
    }

    /// Takes the first INFO of a gateway connection, or a later one about the same server.
    pub(crate) fn record_gateway(&mut self, connection: ConnectionId, info: &PeerInfo) {
        let server = self.domains.gateways.entry(connection).or_default();
        server.cluster = info.gateway.clone();
        server.is_nats_server = info.implementation.is_empty();
        if server.jetstream != Some(JetStream::NatsServer) {
            server.jetstream = JetStream::of(info);
        }
        self.compare_domains();
    }

    /// Notes that the cluster behind a gateway connection runs the JetStream of nats-server. That holds until it closes.
    /// Returns whether it is new.
    pub(crate) fn record_nats_jetstream(&mut self, connection: ConnectionId) -> bool {
        let before = self.domains.gateways.get_mut(&connection).map(|it| it.jetstream.replace(JetStream::NatsServer));
        self.compare_domains();
        before.is_some_and(|before| before != Some(JetStream::NatsServer))
    }

    /// Notes that an outbound gateway connection has delivered the existing interest.
    pub(crate) fn record_complete_interest(&mut self, connection: ConnectionId) {
        let server = self.domains.gateways.get_mut(&connection);
        if server.is_some_and(|server| !std::mem::replace(&mut server.is_complete, true)) {
            self.compare_domains();
        }
    }

    pub(super) fn gateway_closed(&mut self, connection: ConnectionId) {
        if self.domains.gateways.remove(&connection).is_some() {
            self.compare_domains();
        }
    }

    /// Judges all clusters again, and notifies the connections of those whose verdict has changed.
    pub(super) fn compare_domains(&mut self) {
        let mut cluster =
            std::iter::once(self.settings.info(PortKind::Route)).chain(self.servers.values().map(|it| &it.info));
        let own = cluster.find_map(JetStream::of);
        let gateways = &self.domains.gateways;
        let is_other = |name: &&String| {
            let servers = || gateways.values().filter(|server| server.cluster == **name);
            let mut known = servers().filter_map(|server| server.jetstream.as_ref()).peekable();
            if known.peek().is_some() {
                return known.any(|theirs| Some(theirs) != own.as_ref());
            }
            matches!(own, Some(JetStream::Ours(_)))
                && servers().any(|server| server.is_nats_server)
                && !servers().any(|server| server.is_complete)
        };
        let names: BTreeSet<_> = gateways.values().map(|server| &server.cluster).filter(|_| own.is_some()).collect();
        let others: BTreeSet<_> = names.into_iter().filter(is_other).cloned().collect();
        let has_changed = |name: &String| others.contains(name) != self.domains.others.contains(name);
        let changed = gateways.iter().filter(|(_, server)| has_changed(&server.cluster));
        self.effects.extend(changed.map(|(connection, _)| (*connection, Effect::Refresh)));
        self.domains.others = others;
    }
}
