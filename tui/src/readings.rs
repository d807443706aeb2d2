//! From the shapes of the monitoring API to what the screens show.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use client::survey::{LedStream, led_streams};
use clock::{Timestamp, parse_duration};
use monitor_api::{AccountStat, ConnectionInfo, Connz, Jsz, ServerInfo, ServerStats, Varz};

use crate::conn::JetStreamReports;
use crate::state::assets::{Assets, Consumer, ConsumerId, Stream, StreamId, Totals, Writes};
use crate::state::connection::{Client, Connection, Connections};
use crate::state::server::{Identity, Load, Server};
use crate::state::servers::{Latencies, ServerLinks};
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
            system_traffic: None,
        }
    }
}

impl From<&AccountStat> for Traffic {
    fn from(AccountStat { received, sent, .. }: &AccountStat) -> Self {
        Self { in_msgs: received.messages, out_msgs: sent.messages, in_bytes: received.bytes, out_bytes: sent.bytes }
    }
}

impl From<ServerStats> for ServerLinks {
    fn from(stats: ServerStats) -> Self {
        let routes = stats.topology.routes;
        let gateways = stats.topology.gateways;
        Self {
            pending_bytes: routes.iter().map(|route| route.pending_bytes).fold(0, u64::saturating_add),
            peers: routes.into_iter().map(|route| route.name).filter(|name| !name.is_empty()).collect(),
            gateways: gateways.into_iter().map(|gateway| gateway.name).collect(),
        }
    }
}

fn identity(varz: &Varz) -> Identity {
    let program = &varz.implementation;
    Identity {
        id: varz.identity.server_id.clone(),
        name: varz.identity.server_name.clone(),
        version: varz.identity.version.clone(),
        implementation: format!("{} {}", program.implementation, program.implementation_version).trim().to_owned(),
        cluster: varz.cluster.name.clone(),
        start: known(varz.process.start),
        now: known(varz.process.now),
        uptime: varz.process.uptime.clone(),
        has_jetstream: varz.jetstream.config.is_some(),
    }
}

fn load(varz: &Varz) -> Load {
    let traffic = &varz.traffic;
    let connections = &varz.traffic.connections;
    Load {
        cpu_percent: varz.process.cpu_percent,
        memory_bytes: varz.process.memory_bytes,
        budget: varz.jetstream.memory_budget.as_ref().map(|budget| (budget.limit, budget.uses())),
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
        server: String::new(),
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
        rate_wait: Duration::from_millis(activity.rate_wait_ms),
        is_rate_limited: activity.rate_limited,
        room_wait: Duration::from_millis(activity.room_wait_ms),
        waits_for: activity.waits_for,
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
        let totals = own.map(totals).unwrap_or_default();
        let consumers = reports.has_consumers.then(Vec::new);
        let mut assets = Self { is_disabled, totals, consumers, ..Self::default() };
        for stream in led_streams(&reports.servers) {
            let stream = stream?;
            let leader = reports.servers.iter().find(|(server, _)| server.name == stream.leader).map(|(_, jsz)| jsz);
            let leader = if stream.is_clustered { leader } else { own };
            assets.add(stream, leader);
        }
        if reports.is_whole_cluster {
            assets.add_offline(&reports.servers);
        }
        Ok(assets)
    }
}

impl Assets {
    /// Adds the streams that the cluster has assigned, and none of these servers reports.
    fn add_offline(&mut self, servers: &[(ServerInfo, Jsz)]) {
        let leads = |(server, jsz): &&(ServerInfo, Jsz)| {
            jsz.meta_cluster.as_ref().is_some_and(|meta| meta.leader == server.name)
        };
        let best = servers.iter().filter(|(_, jsz)| jsz.assignments.is_some()).max_by_key(leads);
        let Some(assignments) = best.and_then(|(_, jsz)| jsz.assignments.as_ref()) else {
            self.responding = Some(servers.iter().map(|(server, _)| server.name.clone()).collect());
            return;
        };
        let listed: HashSet<_> = self.streams.iter().map(|stream| (&stream.id.account_id, &stream.id.name)).collect();
        let accounts = servers.iter().flat_map(|(_, jsz)| &jsz.account_details).filter(|it| !it.name.is_empty());
        let names: HashMap<_, _> = accounts.map(|account| (&account.id, &account.name)).collect();
        let offline = assignments.iter().filter(|it| !listed.contains(&(&it.account, &it.name))).map(|assignment| {
            let account = names.get(&assignment.account).copied().unwrap_or(&assignment.account).clone();
            let id = StreamId { account, name: assignment.name.clone(), account_id: assignment.account.clone() };
            Stream::offline(id, format!("no report of it from {}", assignment.servers.join(", ")))
        });
        let offline: Vec<Stream> = offline.collect();
        self.streams.extend(offline);
    }

    /// Adds a stream with its consumers; `leader` is the report of the server that leads it.
    pub(crate) fn add(&mut self, stream: LedStream, leader: Option<&Jsz>) {
        let writes = writes(&stream, leader);
        let info = stream.info;
        let id = StreamId { account: stream.account_name, name: info.config.name.clone(), account_id: stream.account };
        if let Some(consumers) = &mut self.consumers {
            consumers.extend(stream.consumers.into_iter().map(|consumer| Consumer {
                id: ConsumerId { stream: id.clone(), name: consumer.info.name.clone() },
                is_follower: !consumer.is_led,
                warning: None,
                info: consumer.info,
            }));
        }
        self.streams.push(Stream {
            id,
            lag: info.mirror.iter().chain(&info.sources).map(|upstream| upstream.lag).max(),
            leader: stream.is_clustered.then_some(stream.leader),
            domain: leader.map_or(stream.place, |jsz| jsz.config.domain.clone()),
            created: info.created,
            config: info.config,
            state: info.state,
            writes,
            offline: None,
        });
    }
}

fn writes(stream: &LedStream, leader: Option<&Jsz>) -> Writes {
    if let Some(replication) = &stream.replication {
        return Writes {
            latency: (replication.commits > 0).then_some(replication.commit_latency),
            count: replication.commits,
            lag: Some(replication.lag_max()),
            lagging: replication.lagging.iter().map(|replica| replica.server.clone()).collect(),
        };
    }
    let config = &stream.info.config;
    let server = leader.filter(|_| config.num_replicas <= 1 && config.storage == jetstream_api::StorageType::File);
    let latency = server.and_then(|jsz| jsz.latency.as_ref()?.store_sync.recent.mean());
    Writes { latency, count: stream.info.state.last_seq, ..Writes::default() }
}

impl Latencies {
    pub(crate) fn of(jsz: &Jsz) -> Option<Self> {
        let all = jsz.latency.as_ref()?;
        let [log, store, commit, delay] =
            [&all.log_sync, &all.store_sync, &all.commit, &all.timer_delay].map(|it| it.recent.percentile(99));
        Some(Self { sync: log.max(store), commit, delay })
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
