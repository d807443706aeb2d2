//! A snapshot of a server as text or JSON, for scripts and for output that is not a terminal.
//!
//! The text and the delimited form have the lines and columns of nats-top's `-o`, so that its readers still work.

mod assets;

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::time::Duration;

use clock::Clock;
use serde::Serialize;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

pub use assets::AssetSnapshot;

use crate::columns::fill;
use crate::conn::Source;
use crate::dns;
use crate::error::Error;
use crate::findings::Diagnoser;
use crate::format::{bytes, clean, count, whole};
use crate::options::Options;
use crate::state::app::{App, Screen};
use crate::state::board::Row;
use crate::state::connection::Connection;
use crate::state::server::Server;
use crate::state::servers::ServerRow;
use crate::state::traffic::{Rates, Traffic};
use crate::view::FilledColumn;

/// Version of [`Snapshot`]; fields are only ever added to it.
const SCHEMA_VERSION: u32 = 1;
/// Addresses whose names are asked for at once.
const LOOKUPS_MAX: usize = 64;
/// How long all names together are waited for.
const LOOKUP_WAIT: Duration = Duration::from_secs(10);
/// The columns after the name.
const COLUMNS: [TopColumn; 10] = [
    TopColumn { title: "SUBS", width: 6, cell: |it, _| it.subscriptions.to_string() },
    TopColumn { title: "PENDING", width: 10, cell: |it, is_raw| count(it.pending_bytes, is_raw) },
    TopColumn { title: "MSGS_TO", width: 10, cell: |it, is_raw| count(it.traffic.out_msgs, is_raw) },
    TopColumn { title: "MSGS_FROM", width: 10, cell: |it, is_raw| count(it.traffic.in_msgs, is_raw) },
    TopColumn { title: "BYTES_TO", width: 10, cell: |it, is_raw| bytes(it.traffic.out_bytes, is_raw) },
    TopColumn { title: "BYTES_FROM", width: 10, cell: |it, is_raw| bytes(it.traffic.in_bytes, is_raw) },
    TopColumn { title: "LANG", width: 7, cell: |it, _| clean(&it.client.lang).into_owned() },
    TopColumn { title: "VERSION", width: 7, cell: |it, _| clean(&it.client.version).into_owned() },
    TopColumn { title: "UPTIME", width: 7, cell: |it, _| clean(&it.uptime).into_owned() },
    TopColumn {
        title: "LAST_ACTIVITY",
        width: 40,
        cell: |it, _| it.last_activity.map(|time| time.to_string()).unwrap_or_default(),
    },
];
const HOST_WIDTH_MIN: usize = 15;

/// A column as nats-top writes it. Scripts read these, so they do not follow the columns of the screen.
struct TopColumn {
    title: &'static str,
    width: usize,
    cell: fn(&Connection, bool) -> String,
}

/// Takes samples as `options` say, one unless a number of refreshes is given, and returns the resulting state.
///
/// With two or more samples the rates are known.
///
/// # Errors
/// When a sample fails, or the filter cannot be read.
pub async fn take(source: &Source, options: &Options) -> Result<App, Error> {
    let clock = Clock::real();
    let mut app = App::new(options, source.name()).map_err(|reason| Error::Filter { reason })?;
    for round in 0..options.refreshes_max.unwrap_or(1).max(1) {
        if round > 0 {
            sleep(options.interval).await;
        }
        app.handle_sample(source.sample(app.query(), &clock).await?);
        if app.query().is_for_all_servers {
            app.handle_servers(source.sample_servers(app.query().has_groups, &clock).await?);
        }
    }
    app.handle_tick(clock.mono());
    // Hosts whose names take longer keep their addresses.
    timeout(LOOKUP_WAIT, look_up(&mut app)).await.ok();
    Ok(app)
}

/// Adds the findings of one query of the servers to the warnings.
pub async fn add_findings(source: &Source, app: &mut App) {
    app.handle_findings(Diagnoser::new(source).diagnose(Duration::ZERO).await);
}

/// Fills in the names of hosts, when they are wanted.
async fn look_up(app: &mut App) {
    let (wanted, addresses) = mpsc::channel(LOOKUPS_MAX);
    let (found, mut names) = mpsc::channel(LOOKUPS_MAX);
    let resolver = tokio::spawn(dns::resolve(addresses, found));
    loop {
        let batch = app.take_lookups(LOOKUPS_MAX);
        let asked = batch.len();
        for ip in batch {
            if wanted.send(ip).await.is_err() {
                return;
            }
        }
        for _ in 0..asked {
            let Some((ip, name)) = names.recv().await else { return };
            app.handle_host(ip, name);
        }
        if asked == 0 {
            resolver.abort();
            return;
        }
    }
}

/// The newest state as plain text in columns.
pub fn to_text(app: &App) -> String {
    let board = app.board();
    let identity = &board.server.identity;
    let load = &board.server.load;
    let name = if identity.name == identity.id { "" } else { &identity.name };
    let mut text = format!("NATS server version {} (uptime: {}) \n", clean(&identity.version), clean(&identity.uptime));
    text += &format!("Server: {}\n  ID:   {}\n", clean(name), clean(&identity.id));
    text += &format!(
        "  Load: CPU:  {:.1}%  Memory: {}  Slow Consumers: {}\n",
        load.cpu_percent,
        bytes(load.memory_bytes, false),
        load.slow_consumers
    );
    let parts = traffic_parts(app);
    text +=
        &format!("  In:   Msgs: {}  Bytes: {}  Msgs/Sec: {}  Bytes/Sec: {}\n", parts[0], parts[1], parts[2], parts[3]);
    text +=
        &format!("  Out:  Msgs: {}  Bytes: {}  Msgs/Sec: {}  Bytes/Sec: {}\n", parts[4], parts[5], parts[6], parts[7]);
    match asset_table(app) {
        None => {
            text += &format!("\nConnections Polled: {}\n", board.rows.len());
            push_table(&mut text, app);
        }
        Some((label, total, columns)) => {
            text += &format!("\n{label} Polled: {total}\n");
            push_columns(&mut text, &columns);
        }
    }
    text
}

/// One line for each listed connection that waits for room. The text has no such column, which would break its readers.
pub fn room_waits(app: &App) -> Vec<String> {
    let describe = |row: &Row| {
        let Connection { cid, waits_for, room_wait, .. } = &row.connection;
        let seconds = room_wait.as_secs_f64();
        let line = format!("connection {cid} from {} waits for {waits_for} ({seconds:.1}s in all)", app.host_of(row));
        clean(&line).into_owned()
    };
    app.visible_rows().into_iter().filter(|row| !row.connection.waits_for.is_empty()).map(describe).collect()
}

/// What the list of streams, consumers or servers is called, how many there are, and its columns; none on other screens.
fn asset_table(app: &App) -> Option<(&'static str, usize, Vec<FilledColumn>)> {
    match app.screen() {
        Screen::Overview | Screen::Connections => None,
        Screen::Servers => Some(("Servers", app.board().servers.rows.len(), fill(app, &app.visible_servers()))),
        Screen::Raft => {
            let total = app.board().servers.groups.as_ref().map_or(0, Vec::len);
            Some(("Raft Groups", total, fill(app, &app.visible_groups())))
        }
        Screen::Streams => Some(("Streams", app.board().streams().len(), fill(app, &app.visible_streams()))),
        Screen::Consumers => Some(("Consumers", app.board().consumers().len(), fill(app, &app.visible_consumers()))),
    }
}

/// Columns side by side, numbers to the right.
fn push_columns(text: &mut String, columns: &[FilledColumn]) {
    let widths: Vec<usize> =
        columns.iter().map(|column| width_of(column.texts.iter().map(String::as_str).chain([column.title]))).collect();
    let mut push = |cell: &dyn Fn(&FilledColumn) -> String| {
        let mut line = String::new();
        for (column, width) in columns.iter().zip(&widths) {
            let cell = cell(column);
            line += &if column.is_number { format!("  {cell:>width$}") } else { format!("  {cell:width$}") };
        }
        text.push_str(line.trim_end());
        text.push('\n');
    };
    push(&|column| column.title.to_owned());
    for index in 0..columns.first().map_or(0, |column| column.texts.len()) {
        push(&|column| clean(column.texts.get(index).map_or("", String::as_str)).into_owned());
    }
}

fn push_table(text: &mut String, app: &App) {
    let rows = app.visible_rows();
    let hosts: Vec<String> = rows.iter().map(|row| clean(&app.host_of(row)).into_owned()).collect();
    let host_width = width_of(hosts.iter().map(String::as_str)).max(HOST_WIDTH_MIN);
    let name_width = width_of(rows.iter().map(|row| row.connection.client.name.as_str()));
    let name_width = if name_width == 0 { 0 } else { name_width.max("NAME".len()) + 2 };
    let has_subjects = app.query().has_subscriptions;
    let server_width = width_of(rows.iter().map(|row| row.connection.server.as_str()));
    let mut push_line = |host: &str, cid: &str, name: &str, cells: &[String; 10], server: &str, subjects: &str| {
        let mut line = format!("  {host:host_width$}  {cid:<6} ");
        if name_width > 0 {
            line += &format!("{name:name_width$} ");
        }
        for (cell, TopColumn { width, .. }) in cells.iter().zip(COLUMNS) {
            line += &format!("{cell:width$}  ");
        }
        if server_width > 0 {
            line += &format!("{server:0$}  ", server_width.max("SERVER".len()));
        }
        line += subjects;
        text.push_str(line.trim_end());
        text.push('\n');
    };
    let titles = COLUMNS.map(|column| column.title.to_owned());
    let subjects = if has_subjects { "SUBSCRIPTIONS" } else { "" };
    push_line("HOST", "CID", "NAME", &titles, "SERVER", subjects);
    for (row, host) in rows.iter().zip(&hosts) {
        let connection = &row.connection;
        let name = clean(&connection.client.name);
        let subjects = if has_subjects { clean(&connection.subjects.join(", ")).into_owned() } else { String::new() };
        let cid = connection.cid.to_string();
        push_line(host, &cid, &name, &cells(app, row), &clean(&connection.server), &subjects);
    }
}

fn width_of<'a>(texts: impl Iterator<Item = &'a str>) -> usize {
    texts.map(|text| text.chars().count()).max().unwrap_or(0)
}

/// Messages, bytes, messages per second and bytes per second: in, then out.
fn traffic_parts(app: &App) -> [String; 8] {
    let traffic = app.board().server.traffic;
    let rates = app.board().rates.unwrap_or_default();
    let is_raw = app.settings().is_raw;
    [
        count(traffic.in_msgs, is_raw),
        bytes(traffic.in_bytes, is_raw),
        format!("{:.1}", rates.in_msgs),
        bytes(whole(rates.in_bytes), is_raw),
        count(traffic.out_msgs, is_raw),
        bytes(traffic.out_bytes, is_raw),
        format!("{:.1}", rates.out_msgs),
        bytes(whole(rates.out_bytes), is_raw),
    ]
}

/// What stands under [`COLUMNS`].
fn cells(app: &App, row: &Row) -> [String; 10] {
    COLUMNS.map(|column| (column.cell)(&row.connection, app.settings().is_raw))
}

/// The newest state with `delimiter` between all fields.
pub fn to_delimited(app: &App, delimiter: &str) -> String {
    let board = app.board();
    let identity = &board.server.identity;
    let load = &board.server.load;
    let parts = traffic_parts(app);
    let uptime = format!("(uptime: {})", clean(&identity.uptime));
    let load_fields = [
        "Load:",
        "CPU:",
        &format!("{:.1}%", load.cpu_percent),
        "Memory:",
        &bytes(load.memory_bytes, false),
        "Slow Consumers:",
        &load.slow_consumers.to_string(),
    ]
    .join(delimiter);
    let mut text = ["NATS server version", &*clean(&identity.version), &uptime, ""].join(delimiter);
    // Writing to a String cannot fail.
    let _ = write!(text, "\nServer:\n{load_fields}\n");
    for (direction, part) in [("In:", &parts[..4]), ("Out:", &parts[4..])] {
        let labels = ["Msgs:", "Bytes:", "Msgs/Sec:", "Bytes/Sec:"];
        let fields: Vec<&str> = labels.iter().zip(part).flat_map(|(label, value)| [*label, value.as_str()]).collect();
        let _ = writeln!(text, "{direction}{delimiter}{}", fields.join(delimiter));
    }
    if let Some((label, total, columns)) = asset_table(app) {
        let _ = writeln!(text, "\n{label} Polled:{delimiter}{total}");
        push_delimited_columns(&mut text, &columns, delimiter);
        return text;
    }
    let _ = writeln!(text, "\nConnections Polled:{delimiter}{}", board.rows.len());
    push_delimited_rows(&mut text, app, delimiter);
    text
}

fn push_delimited_columns(text: &mut String, columns: &[FilledColumn], delimiter: &str) {
    let titles: Vec<&str> = columns.iter().map(|column| column.title).collect();
    text.push_str(&titles.join(delimiter));
    text.push('\n');
    for index in 0..columns.first().map_or(0, |column| column.texts.len()) {
        let cells = columns.iter().map(|column| clean(column.texts.get(index).map_or("", String::as_str)));
        text.push_str(&cells.collect::<Vec<_>>().join(delimiter));
        text.push('\n');
    }
}

fn push_delimited_rows(text: &mut String, app: &App, delimiter: &str) {
    let has_subjects = app.query().has_subscriptions;
    let mut titles = vec!["HOST", "CID", "NAME"];
    titles.extend(COLUMNS.map(|column| column.title));
    titles.extend(has_subjects.then_some("SUBSCRIPTIONS"));
    let has_servers = app.board().rows.iter().any(|row| !row.connection.server.is_empty());
    titles.extend(has_servers.then_some("SERVER"));
    text.push_str(&titles.join(delimiter));
    text.push('\n');
    for row in app.visible_rows() {
        let connection = &row.connection;
        let mut fields = vec![
            clean(&app.host_of(row)).into_owned(),
            connection.cid.to_string(),
            clean(&connection.client.name).into_owned(),
        ];
        fields.extend(cells(app, row));
        // Two spaces, since a comma is the usual delimiter.
        fields.extend(has_subjects.then(|| clean(&connection.subjects.join("  ")).into_owned()));
        fields.extend(has_servers.then(|| clean(&connection.server).into_owned()));
        text.push_str(&fields.join(delimiter));
        text.push('\n');
    }
}

/// The newest state for JSON and YAML. Names are stable; numbers are exact.
#[derive(Debug, Serialize)]
pub struct Snapshot {
    schema_version: u32,
    source: String,
    server: ServerSnapshot,
    connections_total: u64,
    connections: Vec<ConnectionSnapshot>,
    /// Streams and consumers, when the first screen is one of theirs.
    #[serde(skip_serializing_if = "Option::is_none")]
    jetstream: Option<AssetSnapshot>,
    /// All servers, when the first screen lists them.
    #[serde(skip_serializing_if = "Option::is_none")]
    servers: Option<Vec<ListedServerSnapshot>>,
    /// The Raft groups, when the first screen lists them.
    #[serde(skip_serializing_if = "Option::is_none")]
    raft_groups: Option<Vec<client::survey::RaftGroup>>,
    warnings: Vec<WarningSnapshot>,
}

#[derive(Debug, Serialize)]
struct ListedServerSnapshot {
    #[serde(flatten)]
    server: ServerSnapshot,
    cluster: String,
    responding: bool,
    peers: Option<BTreeSet<String>>,
    gateways: Option<BTreeSet<String>>,
    leafnodes: u64,
    rtt_ns: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    sync_p99_ns: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    commit_p99_ns: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    delay_p99_ns: Option<u64>,
}

#[derive(Debug, Serialize)]
struct ServerSnapshot {
    server_id: String,
    server_name: String,
    version: String,
    uptime: String,
    start: Option<String>,
    now: Option<String>,
    cpu: f64,
    mem: u64,
    connections: u64,
    total_connections: u64,
    subscriptions: u64,
    slow_consumers: u64,
    #[serde(flatten)]
    traffic: TrafficSnapshot,
    rates: Option<RatesSnapshot>,
}

#[derive(Debug, Serialize)]
struct ConnectionSnapshot {
    #[serde(skip_serializing_if = "String::is_empty")]
    server: String,
    cid: u64,
    ip: String,
    port: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    host: Option<String>,
    #[serde(flatten)]
    client: ClientSnapshot,
    account: String,
    subscriptions: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    subscriptions_list: Option<Vec<String>>,
    pending_bytes: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    rate_wait_ms: Option<u64>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    rate_limited: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    room_wait_ms: Option<u64>,
    #[serde(skip_serializing_if = "String::is_empty")]
    waits_for: String,
    #[serde(flatten)]
    traffic: TrafficSnapshot,
    rates: Option<RatesSnapshot>,
    rtt_ns: Option<u64>,
    #[serde(flatten)]
    times: TimesSnapshot,
}

#[derive(Debug, Serialize)]
struct ClientSnapshot {
    name: String,
    lang: String,
    version: String,
    authorized_user: String,
}

#[derive(Debug, Serialize)]
struct TimesSnapshot {
    start: Option<String>,
    last_activity: Option<String>,
    uptime: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    stop: Option<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    reason: String,
}

#[derive(Debug, Serialize)]
struct TrafficSnapshot {
    in_msgs: u64,
    out_msgs: u64,
    in_bytes: u64,
    out_bytes: u64,
}

#[derive(Debug, Serialize)]
struct RatesSnapshot {
    in_msgs: f64,
    out_msgs: f64,
    in_bytes: f64,
    out_bytes: f64,
}

#[derive(Debug, Serialize)]
struct WarningSnapshot {
    severity: &'static str,
    text: String,
}

impl Snapshot {
    /// The state as the screens would show it: filtered and in order.
    pub fn of(app: &App) -> Self {
        let board = app.board();
        let warnings = app.warnings().into_iter();
        Self {
            schema_version: SCHEMA_VERSION,
            source: app.link().source.clone(),
            server: server_snapshot(&board.server, board.rates),
            connections_total: board.total,
            connections: app.visible_rows().into_iter().map(|row| connection_snapshot(app, row)).collect(),
            jetstream: AssetSnapshot::of(app),
            servers: (app.screen() == Screen::Servers)
                .then(|| app.visible_servers().into_iter().map(listed_server_snapshot).collect()),
            raft_groups: (app.screen() == Screen::Raft).then(|| app.visible_groups().into_iter().cloned().collect()),
            warnings: warnings
                .map(|warning| WarningSnapshot { severity: warning.severity.name(), text: warning.text })
                .collect(),
        }
    }
}

fn listed_server_snapshot(row: &ServerRow) -> ListedServerSnapshot {
    let report = &row.report;
    ListedServerSnapshot {
        server: server_snapshot(&report.server, row.rates),
        cluster: row.cluster().to_owned(),
        responding: !row.is_silent,
        peers: report.links.as_ref().map(|links| links.peers.clone()),
        gateways: report.links.as_ref().map(|links| links.gateways.clone()),
        leafnodes: report.server.load.leafnodes,
        rtt_ns: nanos(report.rtt),
        sync_p99_ns: report.latency.and_then(|it| it.sync).map(nanos),
        commit_p99_ns: report.latency.and_then(|it| it.commit).map(nanos),
        delay_p99_ns: report.latency.and_then(|it| it.delay).map(nanos),
    }
}

fn nanos(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

fn server_snapshot(server: &Server, rates: Option<Rates>) -> ServerSnapshot {
    let identity = &server.identity;
    let load = &server.load;
    ServerSnapshot {
        server_id: identity.id.clone(),
        server_name: identity.name.clone(),
        version: identity.version.clone(),
        uptime: identity.uptime.clone(),
        start: identity.start.map(|time| time.to_string()),
        now: identity.now.map(|time| time.to_string()),
        cpu: load.cpu_percent,
        mem: load.memory_bytes,
        connections: load.connections,
        total_connections: load.connections_total,
        subscriptions: load.subscriptions,
        slow_consumers: load.slow_consumers,
        traffic: server.traffic.into(),
        rates: rates.map(Into::into),
    }
}

fn connection_snapshot(app: &App, row: &Row) -> ConnectionSnapshot {
    let connection = &row.connection;
    let client = &connection.client;
    let host = app.host_of(row);
    ConnectionSnapshot {
        server: connection.server.clone(),
        cid: connection.cid,
        ip: connection.ip.clone(),
        port: connection.port,
        host: Some(host).filter(|host| *host != connection.address()),
        client: ClientSnapshot {
            name: client.name.clone(),
            lang: client.lang.clone(),
            version: client.version.clone(),
            authorized_user: client.user.clone(),
        },
        account: connection.account.clone(),
        subscriptions: connection.subscriptions,
        subscriptions_list: app.query().has_subscriptions.then(|| connection.subjects.clone()),
        pending_bytes: connection.pending_bytes,
        rate_wait_ms: u64::try_from(connection.rate_wait.as_millis()).ok().filter(|millis| *millis > 0),
        rate_limited: connection.is_rate_limited,
        room_wait_ms: u64::try_from(connection.room_wait.as_millis()).ok().filter(|millis| *millis > 0),
        waits_for: connection.waits_for.clone(),
        traffic: connection.traffic.into(),
        rates: row.rates.map(Into::into),
        rtt_ns: connection.rtt.and_then(|rtt| u64::try_from(rtt.as_nanos()).ok()),
        times: TimesSnapshot {
            start: connection.start.map(|time| time.to_string()),
            last_activity: connection.last_activity.map(|time| time.to_string()),
            uptime: connection.uptime.clone(),
            stop: connection.stop.map(|time| time.to_string()),
            reason: connection.reason.clone(),
        },
    }
}

impl From<Traffic> for TrafficSnapshot {
    fn from(traffic: Traffic) -> Self {
        let Traffic { in_msgs, out_msgs, in_bytes, out_bytes } = traffic;
        Self { in_msgs, out_msgs, in_bytes, out_bytes }
    }
}

impl From<Rates> for RatesSnapshot {
    fn from(rates: Rates) -> Self {
        let Rates { in_msgs, out_msgs, in_bytes, out_bytes } = rates;
        Self { in_msgs, out_msgs, in_bytes, out_bytes }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{app, press};
    use crate::state::sort::{ServerKey, SortKey};

    fn options() -> Options {
        Options {
            sort: SortKey::Server(ServerKey::Subscriptions),
            has_subscriptions: true,
            filter: "!red".to_owned(),
            ..Options::default()
        }
    }

    #[test]
    fn the_text_has_the_lines_and_columns_of_nats_top() {
        insta::assert_snapshot!("text", to_text(&app(&options())));
        insta::assert_snapshot!("text_raw", to_text(&app(&Options { is_raw: true, ..Options::default() })));
    }

    #[test]
    fn a_connection_that_waits_is_named_beside_the_text() {
        let mut app = app(&Options::default());
        assert!(room_waits(&app).is_empty());
        let mut sample = crate::fixture::sample(64);
        sample.connections.list[0].waits_for = "ORDERS".to_owned();
        sample.connections.list[0].room_wait = Duration::from_millis(2500);
        app.handle_sample(sample);
        let lines = room_waits(&app);
        assert!(lines.len() == 1 && lines[0].ends_with("waits for ORDERS (2.5s in all)"), "{lines:?}");
    }

    #[test]
    fn the_delimited_form_has_a_field_for_each_column() {
        insta::assert_snapshot!("delimited", to_delimited(&app(&options()), ";"));
    }

    #[test]
    fn streams_and_consumers_have_snapshots_of_their_own() {
        let streams = Options { view: crate::StartView::Streams, ..Options::default() };
        insta::assert_snapshot!("streams_text", to_text(&app(&streams)));
        insta::assert_snapshot!("streams_delimited", to_delimited(&app(&streams), ";"));
        let consumers =
            Options { view: crate::StartView::Consumers, filter: "pending>1k".to_owned(), ..Options::default() };
        insta::assert_snapshot!("consumers_text", to_text(&app(&consumers)));
        let json = serde_json::to_string_pretty(&AssetSnapshot::of(&app(&consumers))).expect("plain data");
        insta::assert_snapshot!("consumers_json", json);
    }

    #[test]
    fn the_names_in_json_are_stable() {
        let json = serde_json::to_string_pretty(&Snapshot::of(&app(&options()))).expect("plain data");
        insta::assert_snapshot!("json", json);
    }

    #[test]
    fn a_snapshot_of_a_frozen_screen_is_what_it_shows() {
        let mut app = app(&Options::default());
        press(&mut app, "p");
        app.handle_sample(crate::fixture::sample(70));
        assert!(to_text(&app).contains("(uptime: 62s)"));
    }
}
