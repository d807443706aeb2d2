//! The heartbeat's figures.

use monitor_api::{
    ConnectionKindCounts, JetStreamVarz, ServerInfo, ServerStats, ServerTopology, ServerTraffic, ServerUsage,
    StatszMessage,
};

use super::Reports;
use crate::identity::{IMPLEMENTATION, IMPLEMENTATION_VERSION};

impl Reports {
    /// The heartbeat, under the given server block.
    pub(crate) fn statsz(&self, server: ServerInfo) -> StatszMessage {
        let general = self.varz();
        let process = general.process;
        let traffic = general.traffic;
        let view = self.shared.published.view();
        let is_active = |connections: u64| u64::from(connections > 0);
        let active = view.accounts.values().map(|entry| is_active(entry.state.counters.local_connections()));
        let if_any = |counts: ConnectionKindCounts| (counts != ConnectionKindCounts::default()).then_some(counts);
        let statsz = ServerStats {
            usage: ServerUsage::from(&process),
            traffic: ServerTraffic {
                active_accounts: active.sum(),
                slow_consumer_stats: if_any(self.slow_consumers()),
                stale_connection_stats: if_any(self.stale_connections()),
                ..ServerTraffic::from(&traffic)
            },
            topology: ServerTopology {
                routes: self.route_stats(),
                gateways: self.gateway_stats(),
                active_servers: self.shared.events.active_servers(),
                jetstream: self.jetstream_varz().map(|jetstream| for_other_servers(jetstream, self.server_name())),
                memory_limit_bytes: process.memory_limit_bytes,
                thread_count: process.thread_count,
                implementation: IMPLEMENTATION.to_owned(),
                implementation_version: IMPLEMENTATION_VERSION.to_owned(),
                drained: self.shared.published.is_drained(),
                git_commit: self.identity.git_commit.to_owned(),
            },
        };
        StatszMessage { server, statsz }
    }
}

/// Other servers need not know the directory of the stores, and only the meta leader knows the state of the others.
fn for_other_servers(mut jetstream: JetStreamVarz, own: &str) -> JetStreamVarz {
    if let Some(meta) = jetstream.meta.as_mut().filter(|meta| meta.leader != own) {
        meta.replicas.clear();
    }
    jetstream.memory_budget = None;
    if let Some(config) = &mut jetstream.config {
        config.store_dir.clear();
    }
    jetstream
}
