//! From the shapes of the monitoring API to what the screens show.

use std::time::Duration;

use client::survey::led_streams;
use clock::{Timestamp, parse_duration};
use monitor_api::{ConnectionInfo, Connz, Jsz, ServerStats, Varz};

use crate::conn::JetStreamReports;
use crate::state::assets::{Assets, Consumer, ConsumerId, Stream, StreamId, Totals};
use crate::state::connection::{Client, Connection, Connections};
use crate::state::server::{Identity, Load, Server};
use crate::state::servers::ServerLinks;
use crate::state::traffic::Traffic;

impl From<&Varz> for Server {
    fn from(varz: &Varz) -> Self {
        let messages = &varz.traffic.messages;
        Self {
            identity: identity(varz),
            load: load(varz),
            traffic: Traffic {
                in_msgs: messages.in_msgs,
                out_msgs: messages.out_msgs,
                in_bytes: messages.in_bytes,
                out_bytes: messages.out_bytes,
            },
        }
    }
}

impl From<ServerStats> for ServerLinks {
    fn from(stats: ServerStats) -> Self {
        let (routes, gateways) = (stats.topology.routes, stats.topology.gateways);
        Self {
            pending_bytes: routes.iter().map(|route| route.pending_bytes).fold(0, u64::saturating_add),
            peers: routes.into_iter().map(|route| route.name).filter(|name| !name.is_empty()).collect(),
            gateways: gateways.into_iter().map(|gateway| gateway.name).collect(),
        }
    }
}

fn identity(varz: &Varz) -> Identity {
    Identity {
        id: varz.identity.server_id.clone(),
        name: varz.identity.server_name.clone(),
        version: varz.identity.version.clone(),
        cluster: varz.cluster.name.clone(),
        start: known(varz.process.start),
        now: known(varz.process.now),
        uptime: varz.process.uptime.clone(),
        has_jetstream: varz.jetstream.config.is_some(),
    }
}

fn load(varz: &Varz) -> Load {
    let (traffic, connections) = (&varz.traffic, &varz.traffic.connections);
    Load {
        cpu_percent: varz.process.cpu_percent,
        memory_bytes: varz.process.memory_bytes,
        cores: varz.process.cores.into(),
        connections: connections.connections,
        connections_total: connections.total_connections,
        connections_max: limit(varz.limits.max_connections),
        subscriptions: traffic.subscriptions,
        routes: connections.routes,
        leafnodes: connections.leafnodes,
        slow_consumers: traffic.slow_consumers,
        stale_connections: traffic.stale_connections,
        stalled_clients: traffic.stalled_clients,
        pending_bytes_max: limit(varz.limits.pending_bytes_max),
    }
}

/// Servers write -1 for "no limit", the screens 0.
fn limit(value: i64) -> u64 {
    u64::try_from(value).unwrap_or(0)
}

/// A time that an answer left out reads as the start of 1970.
fn known(time: Timestamp) -> Option<Timestamp> {
    (time != Timestamp::EPOCH).then_some(time)
}

impl From<Connz> for Connections {
    fn from(connz: Connz) -> Self {
        let list = connz.connections.unwrap_or_default().into_iter().map(connection).collect();
        Self { total: connz.total, list }
    }
}

fn connection(info: ConnectionInfo) -> Connection {
    let ConnectionInfo { identity, activity, client, access } = info;
    Connection {
        cid: identity.cid,
        ip: identity.ip,
        port: identity.port,
        client: Client {
            name: client.name,
            lang: client.lang,
            version: client.version,
            user: access.authorized_user,
            tls_version: client.tls_version,
            kind: format!("{} {}", identity.kind, identity.client_type).trim().to_owned(),
        },
        account: access.account,
        subscriptions: activity.subscriptions,
        subjects: access.subscriptions_list,
        pending_bytes: activity.pending_bytes,
        traffic: Traffic {
            in_msgs: activity.in_msgs,
            out_msgs: activity.out_msgs,
            in_bytes: activity.in_bytes,
            out_bytes: activity.out_bytes,
        },
        start: known(identity.start),
        last_activity: known(identity.last_activity),
        stop: identity.stop,
        reason: identity.reason,
        rtt: parse_duration(&activity.rtt).filter(|rtt| *rtt > Duration::ZERO),
        uptime: activity.uptime,
    }
}

impl TryFrom<&JetStreamReports> for Assets {
    type Error = serde_json::Error;

    fn try_from(reports: &JetStreamReports) -> Result<Self, serde_json::Error> {
        let own = reports.servers.iter().find(|(server, _)| server.name == reports.own).map(|(_, jsz)| jsz);
        let is_disabled = own.is_some_and(|jsz| jsz.disabled);
        let mut assets = Self { is_disabled, totals: own.map(totals).unwrap_or_default(), ..Self::default() };
        for stream in led_streams(&reports.servers) {
            let stream = stream?;
            let (id, info) =
                (StreamId { account: stream.account_name, name: stream.info.config.name.clone() }, stream.info);
            assets.consumers.extend(stream.consumers.into_iter().map(|consumer| Consumer {
                id: ConsumerId { stream: id.clone(), name: consumer.info.name.clone() },
                is_follower: !consumer.is_led,
                info: consumer.info,
            }));
            let lag = info.mirror.iter().chain(&info.sources).map(|upstream| upstream.lag).max();
            let leader = stream.is_clustered.then_some(stream.leader);
            assets.streams.push(Stream { id, config: info.config, state: info.state, lag, leader });
        }
        Ok(assets)
    }
}

fn totals(jsz: &Jsz) -> Totals {
    Totals {
        streams: jsz.assets.streams,
        consumers: jsz.assets.consumers,
        messages: jsz.assets.messages,
        bytes: jsz.assets.bytes,
        memory_bytes: jsz.stats.memory_bytes,
        storage_bytes: jsz.stats.storage_bytes,
        api_requests: jsz.stats.api.total,
        api_errors: jsz.stats.api.errors,
    }
}
