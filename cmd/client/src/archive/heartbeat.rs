//! Heartbeats, which archives do not have, from what they have of the same figures.

use monitor_api::{
    DataStats, GatewayStat, Gatewayz, RouteInfo, RouteStat, Routez, ServerStats, ServerTopology, ServerTraffic,
    ServerUsage, Varz,
};

/// The heartbeat of a server. The number of active servers and accounts is unknown.
pub(super) fn heartbeat(varz: Varz, routes: Option<&Routez>, gateways: Option<&Gatewayz>) -> ServerStats {
    let Varz { process, traffic, statistics, mut jetstream, implementation, identity, .. } = varz;
    jetstream.memory_budget = None;
    ServerStats {
        usage: ServerUsage::from(&process),
        traffic: ServerTraffic {
            slow_consumer_stats: statistics.slow_consumer_stats,
            stale_connection_stats: statistics.stale_connection_stats,
            ..ServerTraffic::from(&traffic)
        },
        topology: ServerTopology {
            routes: routes.map(|routez| routez.routes.iter().map(route).collect()).unwrap_or_default(),
            gateways: gateways.map(gateway_stats).unwrap_or_default(),
            active_servers: 0,
            jetstream: jetstream.config.is_some().then_some(jetstream),
            memory_limit_bytes: process.memory_limit_bytes,
            thread_count: process.thread_count,
            implementation: implementation.implementation,
            implementation_version: implementation.implementation_version,
            drained: false,
            git_commit: identity.git_commit,
        },
    }
}

fn route(info: &RouteInfo) -> RouteStat {
    let activity = &info.activity;
    RouteStat {
        id: info.identity.rid,
        name: info.identity.remote_name.clone(),
        sent: DataStats::of(activity.out_msgs, activity.out_bytes),
        received: DataStats::of(activity.in_msgs, activity.in_bytes),
        pending_bytes: activity.pending_bytes,
    }
}

/// One row for each cluster that is connected in any direction.
fn gateway_stats(gatewayz: &Gatewayz) -> Vec<GatewayStat> {
    let outbound = gatewayz.outbound_gateways.iter().flatten();
    let mut stats: Vec<GatewayStat> = outbound
        .map(|(name, gateway)| {
            let connection = gateway.connection.as_deref();
            let activity = connection.map(|connection| &connection.activity);
            GatewayStat {
                id: connection.map_or(0, |connection| connection.identity.cid),
                name: name.clone(),
                sent: activity.map(|sums| DataStats::of(sums.out_msgs, sums.out_bytes)).unwrap_or_default(),
                ..GatewayStat::default()
            }
        })
        .collect();
    for (name, connections) in &gatewayz.inbound_gateways {
        let activities = connections.iter().filter_map(|gateway| Some(&gateway.connection.as_deref()?.activity));
        let (messages, bytes) = activities.fold((0_u64, 0_u64), |(messages, bytes), activity| {
            (messages.saturating_add(activity.in_msgs), bytes.saturating_add(activity.in_bytes))
        });
        let known = stats.iter().position(|stat| stat.name == *name);
        let place = known.unwrap_or_else(|| {
            stats.push(GatewayStat { name: name.clone(), ..GatewayStat::default() });
            stats.len() - 1
        });
        if let Some(stat) = stats.get_mut(place) {
            stat.received = DataStats::of(messages, bytes);
            stat.inbound_connections = connections.len() as u64;
        }
    }
    stats
}
