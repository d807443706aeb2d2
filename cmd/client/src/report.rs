//! Joins the answers of many servers into the rows of reports.
//!
//! Rows keep the names of the monitoring API and add the server that told them.

use std::collections::BTreeMap;
use std::sync::Arc;

use jetstream_api::response::Page;
use monitor_api::server_subject::ServerRequest;
use monitor_api::{
    AccountDetail, Accstatz, ConnectionInfo, Connz, ConnzOptions, Gatewayz, HealthFindingKind, Healthz,
    JetStreamAssets, JetStreamStats, Jsz, LeafInfo, Leafz, RemoteGateway, RouteInfo, Routez, ServerInfo, ServerStats,
};
use serde::Serialize;

use crate::connection::Connection;
use crate::error::Error;
use crate::paging::Paging;
use crate::survey::MetaPeer;
use crate::system::{ServerAnswer, ServerSelection, ServerSource};

/// Connections asked for at once.
const CONNECTIONS_PAGE: i64 = 1024;
/// Connections of one server that are collected at most.
const CONNECTIONS_MAX: usize = 1_000_000;

/// The server that a row comes from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct RowServer {
    pub server: String,
    pub server_id: String,
    /// Its cluster; empty when alone.
    pub cluster: String,
}

impl From<&ServerInfo> for RowServer {
    fn from(info: &ServerInfo) -> Self {
        Self { server: info.name.clone(), server_id: info.id.clone(), cluster: info.cluster.clone() }
    }
}

/// One server with its heartbeat.
#[derive(Clone, Debug, Serialize)]
pub struct ServerRow {
    /// Who answered.
    pub server: ServerInfo,
    pub statsz: ServerStats,
    /// How long its answer took.
    pub rtt_ns: u64,
}

impl ServerRow {
    /// Returns the version of nats-rs, with its commit if the build has one; empty for nats-server.
    pub fn build(&self) -> String {
        let topology = &self.statsz.topology;
        match topology.git_commit.get(..8).unwrap_or(&topology.git_commit) {
            "" => topology.implementation_version.clone(),
            commit => format!("{} ({commit})", topology.implementation_version),
        }
    }
}

/// An account, summed over the servers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct AccountRow {
    /// Its name or public key.
    pub account: String,
    /// Its readable name, where it has another one.
    pub name: String,
    /// Servers that told something about it.
    pub servers: u64,
    pub connections: u64,
    pub leafnodes: u64,
    pub subscriptions: u64,
    pub in_msgs: u64,
    pub out_msgs: u64,
    pub in_bytes: u64,
    pub out_bytes: u64,
    /// Connections closed because they did not read fast enough.
    pub slow_consumers: u64,
}

/// One connection of one server.
#[derive(Clone, Debug, Serialize)]
pub struct ConnectionRow {
    /// Where it is.
    #[serde(flatten)]
    pub at: RowServer,
    /// What the server says about it.
    #[serde(flatten)]
    pub connection: ConnectionInfo,
    /// What the server says about itself.
    #[serde(skip)]
    pub server: Arc<ServerInfo>,
}

/// One finding about the health of a server, or one row without a finding for a healthy server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct HealthRow {
    /// Where it was found.
    #[serde(flatten)]
    pub at: RowServer,
    pub domain: String,
    /// `ok`, `unavailable` or `error`.
    pub status: String,
    /// What is affected, such as `STREAM`; empty for the server as a whole.
    #[serde(rename = "type")]
    pub kind: &'static str,
    /// The asset, as `account > stream > consumer`; empty for the server as a whole.
    pub asset: String,
    pub error: String,
}

impl HealthRow {
    /// Whether the server is healthy.
    pub fn is_ok(&self) -> bool {
        self.status == "ok"
    }
}

/// One connection between servers of a cluster.
#[derive(Clone, Debug, Serialize)]
pub struct RouteRow {
    /// Whose view it is.
    #[serde(flatten)]
    pub at: RowServer,
    #[serde(flatten)]
    pub route: RouteInfo,
}

/// One leaf node connection.
#[derive(Clone, Debug, Serialize)]
pub struct LeafRow {
    /// Whose view it is.
    #[serde(flatten)]
    pub at: RowServer,
    #[serde(flatten)]
    pub leaf: LeafInfo,
}

/// One connection to another cluster.
#[derive(Clone, Debug, Serialize)]
pub struct GatewayRow {
    /// Whose view it is.
    #[serde(flatten)]
    pub at: RowServer,
    /// `Inbound` or `Outbound`.
    pub kind: &'static str,
    /// Name of the other cluster.
    pub name: String,
    #[serde(flatten)]
    pub gateway: RemoteGateway,
}

/// What JetStream does on one server.
#[derive(Clone, Debug, Default, Serialize)]
pub struct JetStreamRow {
    #[serde(flatten)]
    pub at: RowServer,
    pub domain: String,
    /// Whether the server leads the meta group.
    pub is_leader: bool,
    /// Its state in the meta group. A server that is offline has no other figures.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub meta: Option<MetaPeer>,
    pub streams: u64,
    /// Consumers that it holds.
    pub consumers: u64,
    /// Messages that it holds.
    pub messages: u64,
    /// Bytes that these take.
    pub bytes: u64,
    pub streams_leader: u64,
    pub consumers_leader: u64,
    /// Use of memory, disk and API.
    #[serde(flatten)]
    pub stats: JetStreamStats,
}

/// The servers with their heartbeats.
pub fn server_rows(answers: Vec<ServerAnswer<ServerStats>>) -> Vec<ServerRow> {
    let row = |answer: ServerAnswer<ServerStats>| {
        let rtt_ns = u64::try_from(answer.rtt.as_nanos()).unwrap_or(u64::MAX);
        Some(ServerRow { server: answer.server, statsz: answer.report.ok()?, rtt_ns })
    };
    answers.into_iter().filter_map(row).collect()
}

/// The accounts, summed over the servers, by name.
pub fn account_rows(answers: &[ServerAnswer<Accstatz>]) -> Vec<AccountRow> {
    let mut rows: BTreeMap<&str, AccountRow> = BTreeMap::new();
    let stats =
        answers.iter().filter_map(|answer| answer.report.as_ref().ok()).flat_map(|report| &report.account_statz);
    for stat in stats {
        let row = rows.entry(&stat.account).or_default();
        row.account.clone_from(&stat.account);
        row.name = if stat.name == stat.account { String::new() } else { stat.name.clone() };
        row.servers += 1;
        let sums = [
            (&mut row.connections, stat.connections),
            (&mut row.leafnodes, stat.leafnodes),
            (&mut row.subscriptions, stat.num_subscriptions),
            (&mut row.in_msgs, stat.received.messages),
            (&mut row.in_bytes, stat.received.bytes),
            (&mut row.out_msgs, stat.sent.messages),
            (&mut row.out_bytes, stat.sent.bytes),
            (&mut row.slow_consumers, stat.slow_consumers),
        ];
        for (sum, value) in sums {
            *sum = sum.saturating_add(value);
        }
    }
    rows.into_values().collect()
}

/// Asks the selected servers for all connections that `options` let pass, page by page.
///
/// At most a million connections of each server are collected.
///
/// # Errors
/// As of [`ServerSource::ask`], and [`Error::Refused`] when a server refuses the options.
pub async fn connection_rows(
    source: &ServerSource,
    options: &ConnzOptions,
    servers: &ServerSelection,
) -> Result<Vec<ConnectionRow>, Error> {
    // An archive would be read again for each page.
    let limit = if matches!(source, ServerSource::Archive(_)) { 0 } else { CONNECTIONS_PAGE };
    let options = ConnzOptions { limit, offset: 0, ..options.clone() };
    let first: Vec<ServerAnswer<Connz>> = source.ask(ServerRequest::Connz, &options, servers, None).await?;
    let mut rows = Vec::new();
    for answer in first {
        let one = ServerSelection::One(answer.server.id.clone());
        let next = async |offset| {
            let options = ConnzOptions { offset, ..options.clone() };
            source.ask(ServerRequest::Connz, &options, &one, Some(1)).await
        };
        rows.extend(all_pages(answer, next).await?);
    }
    Ok(rows)
}

/// The connections of the own account on all servers.
///
/// # Errors
/// As of [`crate::ask_about_accounts`], and [`Error::Refused`].
pub async fn account_connection_rows(
    connection: &Connection,
    options: &ConnzOptions,
) -> Result<Vec<ConnectionRow>, Error> {
    let page = async |offset| {
        let options = ConnzOptions { limit: CONNECTIONS_PAGE, offset, ..options.clone() };
        crate::system::ask_about_accounts(connection, "$SYS.REQ.ACCOUNT.PING.CONNZ", &options).await
    };
    let mut rows = Vec::new();
    for answer in page(0).await? {
        rows.extend(all_pages(answer, &page).await?);
    }
    Ok(rows)
}

/// Collects the connections of the server that has sent a first page. `next` requests the page at an offset.
async fn all_pages(
    mut answer: ServerAnswer<Connz>,
    next: impl AsyncFn(i64) -> Result<Vec<ServerAnswer<Connz>>, Error>,
) -> Result<Vec<ConnectionRow>, Error> {
    let at = RowServer::from(&answer.server);
    let server = Arc::new(answer.server.clone());
    let mut paging = Paging::new();
    loop {
        let connz = answer
            .report
            .map_err(|error| Error::Refused { server: server.name.clone(), description: error.description })?;
        let total = usize::try_from(connz.total).unwrap_or(usize::MAX).min(CONNECTIONS_MAX) as u64;
        let connections = connz.connections.unwrap_or_default().into_iter();
        if !paging.add(Page { total, offset: 0, limit: 0 }, connections.map(|it| (it.identity.cid, it)))? {
            break;
        }
        let found = next(paging.offset()).await?.into_iter().find(|answer| answer.server.id == server.id);
        answer = found.ok_or_else(|| Error::Unreported {
            server: server.name.clone(),
            reason: "it has sent only a part of its connections".to_owned(),
        })?;
    }
    let row = |connection| ConnectionRow { at: at.clone(), connection, server: Arc::clone(&server) };
    Ok(paging.into_entries().into_values().map(row).collect())
}

/// One row for each finding, and one for each server without any.
pub fn health_rows(answers: &[ServerAnswer<Healthz>]) -> Vec<HealthRow> {
    let mut rows = Vec::new();
    for answer in answers {
        let row = HealthRow {
            at: RowServer::from(&answer.server),
            domain: answer.server.domain.clone(),
            ..HealthRow::default()
        };
        match &answer.report {
            Err(error) => {
                rows.push(HealthRow { status: "error".to_owned(), error: error.description.clone(), ..row });
            }
            Ok(health) if health.errors.is_empty() => {
                rows.push(HealthRow { status: health.status.clone(), error: health.error.clone(), ..row });
            }
            Ok(health) => rows.extend(health.errors.iter().map(|finding| {
                let parts = [&finding.account, &finding.stream, &finding.consumer];
                let asset: Vec<&str> = parts.into_iter().map(String::as_str).filter(|part| !part.is_empty()).collect();
                HealthRow {
                    status: health.status.clone(),
                    kind: kind_name(finding.kind),
                    asset: asset.join(" > "),
                    error: finding.error.clone(),
                    ..row.clone()
                }
            })),
        }
    }
    rows
}

/// The kind of a finding as servers spell it.
const fn kind_name(kind: HealthFindingKind) -> &'static str {
    match kind {
        HealthFindingKind::Connection => "CONNECTION",
        HealthFindingKind::BadRequest => "BAD_REQUEST",
        HealthFindingKind::JetStream => "JETSTREAM",
        HealthFindingKind::Account => "ACCOUNT",
        HealthFindingKind::Stream => "STREAM",
        HealthFindingKind::Consumer => "CONSUMER",
    }
}

/// The connections between servers of clusters, as each server sees them.
pub fn route_rows(answers: Vec<ServerAnswer<Routez>>) -> Vec<RouteRow> {
    let rows = answers.into_iter().flat_map(|answer| {
        let at = RowServer::from(&answer.server);
        let routes = answer.report.map(|report| report.routes).unwrap_or_default();
        routes.into_iter().map(move |route| RouteRow { at: at.clone(), route })
    });
    rows.collect()
}

/// The leaf node connections, as each server sees them.
pub fn leaf_rows(answers: Vec<ServerAnswer<Leafz>>) -> Vec<LeafRow> {
    let rows = answers.into_iter().flat_map(|answer| {
        let at = RowServer::from(&answer.server);
        let leafs = answer.report.map(|report| report.leafs).unwrap_or_default();
        leafs.into_iter().map(move |leaf| LeafRow { at: at.clone(), leaf })
    });
    rows.collect()
}

/// The connections to other clusters, as each server sees them: outbound ones, then inbound ones.
pub fn gateway_rows(answers: Vec<ServerAnswer<Gatewayz>>) -> Vec<GatewayRow> {
    let rows = answers.into_iter().flat_map(|answer| {
        let at = RowServer::from(&answer.server);
        let report = answer.report.unwrap_or_default();
        let outbound = report.outbound_gateways.unwrap_or_default().into_iter();
        let outbound = outbound.map(|(name, gateway)| ("Outbound", name, gateway));
        let inbound = report.inbound_gateways.into_iter();
        let inbound = inbound.flat_map(|(name, list)| list.into_iter().map(move |one| ("Inbound", name.clone(), one)));
        let all: Vec<(&'static str, String, RemoteGateway)> = outbound.chain(inbound).collect();
        all.into_iter().map(move |(kind, name, gateway)| GatewayRow { at: at.clone(), kind, name, gateway })
    });
    rows.collect()
}

/// What JetStream does on each server that has it; for an account alone if the answers are about one.
pub fn jetstream_rows(answers: Vec<ServerAnswer<Jsz>>) -> Vec<JetStreamRow> {
    let row = |answer: ServerAnswer<Jsz>| {
        let jsz = answer.report.ok().filter(|jsz| !jsz.disabled)?;
        let leader = jsz.meta_cluster.map(|meta| meta.leader).unwrap_or_default();
        let (assets, stats) = match jsz.account_details.as_slice() {
            [account] => (account_assets(account, &answer.server.name), account.stats),
            _ => (jsz.assets, jsz.stats),
        };
        Some(JetStreamRow {
            at: RowServer::from(&answer.server),
            domain: jsz.config.domain,
            is_leader: !leader.is_empty() && leader == answer.server.name,
            meta: None,
            streams: assets.streams,
            consumers: assets.consumers,
            messages: assets.messages,
            bytes: assets.bytes,
            streams_leader: assets.streams_leader,
            consumers_leader: assets.consumers_leader,
            stats,
        })
    };
    answers.into_iter().filter_map(row).collect()
}

/// What an account keeps on a server, summed over its streams.
fn account_assets(account: &AccountDetail, server: &str) -> JetStreamAssets {
    let mut assets = JetStreamAssets::default();
    for stream in &account.streams {
        let state = serde_json::to_value(&stream.state).unwrap_or_default();
        let count = |name: &str| state[name].as_u64().unwrap_or(0);
        assets.streams += 1;
        assets.consumers = assets.consumers.saturating_add(count("consumer_count"));
        assets.messages = assets.messages.saturating_add(count("messages"));
        assets.bytes = assets.bytes.saturating_add(count("bytes"));
        let cluster = serde_json::to_value(&stream.cluster).unwrap_or_default();
        assets.streams_leader += u64::from(cluster["leader"] == server);
    }
    assets
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use monitor_api::{AccountStat, DataStats, HealthFinding, ServerApiError};

    use super::*;

    fn answer<T>(name: &str, report: Result<T, ServerApiError>) -> ServerAnswer<T> {
        let server = ServerInfo { name: name.to_owned(), ..ServerInfo::default() };
        ServerAnswer { server, rtt: Duration::from_millis(1), report }
    }

    fn accounts(list: &[(&str, u64, u64)]) -> Accstatz {
        let stat = |(account, connections, messages): &(&str, u64, u64)| AccountStat {
            account: (*account).to_owned(),
            name: (*account).to_owned(),
            connections: *connections,
            received: DataStats::of(*messages, messages.saturating_mul(10)),
            ..AccountStat::default()
        };
        Accstatz { account_statz: list.iter().map(stat).collect(), ..Accstatz::default() }
    }

    #[test]
    fn accounts_are_summed_over_servers() {
        let failed = Err(ServerApiError::default());
        let answers = [
            answer("a", Ok(accounts(&[("B", 1, 5), ("A", 2, u64::MAX)]))),
            answer("b", Ok(accounts(&[("A", 3, 7)]))),
            answer("c", failed),
        ];
        let rows = account_rows(&answers);
        let short: Vec<(&str, u64, u64, u64)> =
            rows.iter().map(|row| (row.account.as_str(), row.servers, row.connections, row.in_msgs)).collect();
        assert_eq!(short, [("A", 2, 5, u64::MAX), ("B", 1, 1, 5)]);
        assert_eq!(rows[0].name, "");
    }

    #[test]
    fn every_server_has_a_row_of_health() {
        let finding = HealthFinding {
            kind: HealthFindingKind::Stream,
            account: "A".to_owned(),
            stream: "S".to_owned(),
            consumer: String::new(),
            error: "not current".to_owned(),
        };
        let sick = Healthz { status: "error".to_owned(), errors: vec![finding], ..Healthz::default() };
        let well = Healthz { status: "ok".to_owned(), ..Healthz::default() };
        let silent = ServerApiError { description: "no".to_owned(), ..ServerApiError::default() };
        let rows = health_rows(&[answer("a", Ok(well)), answer("b", Ok(sick)), answer("c", Err(silent))]);
        assert_eq!(rows.iter().map(HealthRow::is_ok).collect::<Vec<_>>(), [true, false, false]);
        assert_eq!((rows[1].asset.as_str(), rows[1].error.as_str()), ("A > S", "not current"));
        assert_eq!(rows[2].error, "no");
    }
}
