//! What has happened on this server, and the samples of its sizes.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use jetstream_server::HEARD_MAX;
use monitor_api::{EventsOptions, EventsReport, SizeKind, SizeSamples};
use server_core::Reader;

use super::Reports;

/// A client with fewer subscriptions is not sampled.
const SUBSCRIPTIONS_MIN: u64 = 100;

impl Reports {
    /// Returns the rows, with the servers from which the reader can also expect some.
    pub(crate) fn events(&self, reader: Reader<'_>, options: &EventsOptions) -> EventsReport {
        let shared = &self.shared;
        let mut report = shared.published.symptoms.events(reader, options, self.identity.start, shared.clock.now());
        report.system = reader == Reader::System;
        let routes = self.route_stats().into_iter().map(|route| route.name);
        let linked: BTreeSet<String> = routes.chain(self.gateway_stats().into_iter().map(|it| it.name)).collect();
        report.linked = linked.into_iter().filter(|name| !name.is_empty()).collect();
        // Leafnodes of other tenants may share the system account, and do not receive the request of an account.
        let view = shared.published.view();
        let cluster = (reader != Reader::System).then_some(view.info.cluster.as_str());
        let mut members = BTreeSet::from_iter(shared.events.other_servers.lock().names(cluster));
        let meta = self.jetstream_varz().and_then(|jetstream| jetstream.meta);
        for peer in meta.into_iter().flat_map(|meta| meta.replicas) {
            if peer.active.to_duration() >= HEARD_MAX {
                report.unheard.push(peer.name.clone());
            }
            members.insert(peer.name);
        }
        report.members = members.into_iter().collect();
        report
    }

    /// Reads one counter of each stream and connection. Due every [`SizeSamples::INTERVAL`].
    pub(crate) fn sample_sizes(&self) {
        let mut sizes = self.jetstream.get().map(|jetstream| jetstream.sizes()).unwrap_or_default();
        for connection in self.shared.registry.open_in_any_order() {
            let subscriptions = connection.counters.subscriptions.load(Ordering::Relaxed);
            // Leafnodes subscribe for others.
            if subscriptions >= SUBSCRIPTIONS_MIN
                && connection.kind.peer_index().is_none()
                && let Some(account) = connection.account()
            {
                sizes.push(SizeSamples {
                    kind: SizeKind::Subscriptions,
                    account: account.name.as_str().to_owned(),
                    stream: String::new(),
                    cid: connection.id.0,
                    values: vec![subscriptions],
                });
            }
        }
        self.shared.published.symptoms.sizes.add(sizes);
    }
}
