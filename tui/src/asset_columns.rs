//! The columns of the lists of streams, consumers, servers and Raft groups, for the screens and for snapshots.

use std::time::Duration;

use client::survey::RaftGroup;
use clock::Timestamp;

use crate::format::{bytes, count, span, whole};
use crate::state::app::App;
use crate::state::asset_sort::{ConsumerKey, StreamKey};
use crate::state::assets::{ConsumerRow, StreamRow};
use crate::state::groups::GroupKey;
use crate::state::servers::{ServerKey, ServerRow};
use crate::view::{Column, round_trip};

/// One kind of column: its title and weight, the order it shows, and the text of a row.
struct Kind<R, K> {
    title: &'static str,
    weight: u8,
    is_number: bool,
    key: Option<K>,
    text: fn(&Shown, &R) -> String,
}

/// What texts depend on besides the row.
struct Shown {
    is_raw: bool,
    /// The server's clock at the sample.
    now: Option<Timestamp>,
}

const fn text<R, K: Copy>(
    title: &'static str,
    weight: u8,
    key: Option<K>,
    text: fn(&Shown, &R) -> String,
) -> Kind<R, K> {
    Kind { title, weight, is_number: false, key, text }
}

const fn number<R, K: Copy>(
    title: &'static str,
    weight: u8,
    key: Option<K>,
    text: fn(&Shown, &R) -> String,
) -> Kind<R, K> {
    Kind { title, weight, is_number: true, key, text }
}

const STREAM_ACCOUNT: Kind<StreamRow, StreamKey> =
    text("ACCOUNT", 2, Some(StreamKey::Account), |_, row| row.stream.id.account.clone());
const STREAM_LAG: Kind<StreamRow, StreamKey> = number("LAG", 1, Some(StreamKey::Lag), |shown, row| {
    row.stream.lag.map_or_else(String::new, |lag| count(lag, shown.is_raw))
});
const STREAM_LEADER: Kind<StreamRow, StreamKey> = text("LEADER", 1, None, |_, row| {
    row.stream.leader.as_deref().filter(|leader| !leader.is_empty()).unwrap_or("none").to_owned()
});
const STREAM_LATENCY: Kind<StreamRow, StreamKey> = number("LATENCY", 2, None, |_, row| latency(row.latency));
const STREAM_BEHIND: Kind<StreamRow, StreamKey> = number("BEHIND", 1, None, |_, row| {
    row.stream.writes.lag.filter(|(_, time)| !time.is_zero()).map_or_else(String::new, |(_, time)| span(time))
});
const STREAM_LOST: Kind<StreamRow, StreamKey> =
    number("LOST", 1, None, |shown, row| count(row.stream.lost(), shown.is_raw));
const STREAM_STATE: Kind<StreamRow, StreamKey> =
    text("STATE", 0, None, |_, row| if row.stream.offline.is_some() { "offline" } else { "" }.to_owned());

/// The columns that every list of streams has.
const STREAMS: [Kind<StreamRow, StreamKey>; 12] = [
    text("STREAM", 0, Some(StreamKey::Name), |_, row| row.stream.id.name.clone()),
    text("STORE", 8, None, |_, row| row.stream.storage().to_owned()),
    number("CONS", 4, Some(StreamKey::Consumers), |_, row| row.stream.state.consumer_count.to_string()),
    number("MSGS", 0, Some(StreamKey::Messages), |shown, row| count(row.stream.state.messages, shown.is_raw)),
    number("BYTES", 1, Some(StreamKey::Bytes), |shown, row| bytes(row.stream.state.bytes, shown.is_raw)),
    number("STORED/S", 1, Some(StreamKey::Stored), |shown, row| rate(row.rates.map(|rates| rates.stored), shown)),
    number("REMOVED/S", 5, Some(StreamKey::Removed), |shown, row| rate(row.rates.map(|rates| rates.removed), shown)),
    number("BYTES/S", 3, Some(StreamKey::Growth), |shown, row| growth(row.rates.map(|rates| rates.growth), shown)),
    number("FULL", 6, Some(StreamKey::Full), |_, row| {
        row.stream.full_percent().map_or_else(String::new, |percent| format!("{percent}%"))
    }),
    number("SUBJECTS", 7, Some(StreamKey::Subjects), |shown, row| count(row.stream.state.num_subjects, shown.is_raw)),
    number("DELETED", 9, Some(StreamKey::Deleted), |shown, row| count(row.stream.state.num_deleted, shown.is_raw)),
    number("NEWEST", 6, Some(StreamKey::Idle), |shown, row| age(shown.now, row.stream.state.last_ts)),
];

const CONSUMER_ACCOUNT: Kind<ConsumerRow, ConsumerKey> =
    text("ACCOUNT", 3, Some(ConsumerKey::Account), |_, row| row.consumer.id.stream.account.clone());
const CONSUMER_STREAM: Kind<ConsumerRow, ConsumerKey> =
    text("STREAM", 1, Some(ConsumerKey::Stream), |_, row| row.consumer.id.stream.name.clone());

/// The columns that every list of consumers has.
const CONSUMERS: [Kind<ConsumerRow, ConsumerKey>; 11] = [
    text("CONSUMER", 0, Some(ConsumerKey::Name), |_, row| row.consumer.id.name.clone()),
    text("MODE", 8, None, |_, row| row.consumer.mode().to_owned()),
    number("UNPROCESSED", 0, Some(ConsumerKey::Unprocessed), |shown, row| {
        row.consumer.unprocessed().map_or_else(|| "-".to_owned(), |messages| count(messages, shown.is_raw))
    }),
    number("ACK_PENDING", 1, Some(ConsumerKey::AckPending), |shown, row| {
        count(row.consumer.info.num_ack_pending, shown.is_raw)
    }),
    number("REDELIVERED", 5, Some(ConsumerKey::Redelivered), |shown, row| {
        count(row.consumer.info.num_redelivered, shown.is_raw)
    }),
    number("WAITING", 7, Some(ConsumerKey::Waiting), |_, row| {
        if row.consumer.is_follower { "-".to_owned() } else { row.consumer.info.num_waiting.to_string() }
    }),
    number("DELIVERED/S", 2, Some(ConsumerKey::Delivered), |shown, row| {
        rate(row.rates.map(|rates| rates.delivered), shown)
    }),
    number("ACKED/S", 4, Some(ConsumerKey::Acked), |shown, row| rate(row.rates.map(|rates| rates.acked), shown)),
    number("CATCH_UP", 6, None, |_, row| row.catch_up().map_or_else(String::new, span)),
    number("IDLE", 6, Some(ConsumerKey::Idle), |shown, row| age(shown.now, row.consumer.info.delivered.last_active)),
    text("STATE", 0, None, |_, row| row.consumer.state().to_owned()),
];

/// Characters that are shown of the ID of a server without a name.
const ID_CHARS: usize = 10;

const SERVER_STATE: Kind<ServerRow, ServerKey> =
    text("STATE", 0, None, |_, row| if row.is_silent { "no response" } else { "" }.to_owned());

const SERVER_LATENCIES: [Kind<ServerRow, ServerKey>; 3] = [
    number("SYNC", 2, None, |_, row| latency(row.report.latency.and_then(|it| it.sync))),
    number("COMMIT", 2, None, |_, row| latency(row.report.latency.and_then(|it| it.commit))),
    number("DELAY", 1, None, |_, row| latency(row.report.latency.and_then(|it| it.delay))),
];

/// The columns that every list of servers has.
const SERVERS: [Kind<ServerRow, ServerKey>; 17] = [
    text("SERVER", 0, Some(ServerKey::Name), |shown, row| {
        let is_shortened = row.name() == row.report.server.identity.id && !shown.is_raw;
        if is_shortened { row.name().chars().take(ID_CHARS).chain(['…']).collect() } else { row.name().to_owned() }
    }),
    text("CLUSTER", 1, Some(ServerKey::Cluster), |_, row| row.cluster().to_owned()),
    text("VERSION", 6, None, |_, row| row.report.server.identity.version.clone()),
    number("CONNS", 0, Some(ServerKey::Connections), |shown, row| {
        count(row.report.server.load.connections, shown.is_raw)
    }),
    number("SUBS", 5, Some(ServerKey::Subscriptions), |shown, row| {
        count(row.report.server.load.subscriptions, shown.is_raw)
    }),
    number("PEERS", 3, None, |_, row| {
        row.report.links.as_ref().map_or_else(String::new, |links| links.peers.len().to_string())
    }),
    number("GWS", 4, None, |_, row| {
        row.report.links.as_ref().map_or_else(String::new, |links| links.gateways.len().to_string())
    }),
    number("LEAFS", 4, None, |_, row| row.report.server.load.leafnodes.to_string()),
    number("IN/S", 1, Some(ServerKey::In), |shown, row| rate(row.rates.map(|rates| rates.in_msgs), shown)),
    number("OUT/S", 1, Some(ServerKey::Out), |shown, row| rate(row.rates.map(|rates| rates.out_msgs), shown)),
    number("BYTES_IN/S", 9, None, |shown, row| growth(row.rates.map(|rates| rates.in_bytes), shown)),
    number("BYTES_OUT/S", 9, None, |shown, row| growth(row.rates.map(|rates| rates.out_bytes), shown)),
    number("CPU", 2, Some(ServerKey::Cpu), |_, row| format!("{:.0}%", row.report.server.load.cpu_percent)),
    number("MEM", 2, Some(ServerKey::Memory), |shown, row| bytes(row.report.server.load.memory_bytes, shown.is_raw)),
    number("SLOW", 5, Some(ServerKey::Slow), |_, row| row.report.server.load.slow_consumers.to_string()),
    number("UPTIME", 7, Some(ServerKey::Uptime), |_, row| row.report.server.identity.uptime.clone()),
    number("RTT", 8, Some(ServerKey::Rtt), |_, row| round_trip(row.report.rtt)),
];

/// The columns of `rows`, which belong to the list of servers; their state only if one does not respond.
pub(crate) fn server_columns(app: &App, rows: &[&ServerRow]) -> Vec<Column> {
    let mut kinds: Vec<&Kind<ServerRow, ServerKey>> = SERVERS.iter().collect();
    kinds.extend(app.board().servers.rows.iter().any(|row| row.is_silent).then_some(&SERVER_STATE));
    if app.board().servers.rows.iter().any(|row| row.report.latency.is_some()) {
        kinds.extend(&SERVER_LATENCIES);
    }
    fill(app, &kinds, rows, |key| key == app.lists().server_sort)
}

const GROUPS: [Kind<RaftGroup, GroupKey>; 10] = [
    text("REPLICATES", 0, Some(GroupKey::Name), |_, group| group.asset()),
    text("ACCOUNT", 3, None, |_, group| group.account.clone()),
    text("GROUP", 5, None, |_, group| group.group.clone()),
    text("LEADER", 0, Some(GroupKey::Leader), |_, group| {
        if group.leader.is_empty() { "none" } else { &group.leader }.to_owned()
    }),
    number("TERM", 2, Some(GroupKey::Term), |shown, group| count(group.term, shown.is_raw)),
    number("COMMITTED", 1, Some(GroupKey::Committed), |shown, group| count(group.committed, shown.is_raw)),
    number("APPLIED", 6, None, |shown, group| count(group.applied, shown.is_raw)),
    number("LOG", 4, Some(GroupKey::Log), |shown, group| count(group.log_entries, shown.is_raw)),
    number("LAG", 0, Some(GroupKey::Lag), |shown, group| count(group.lag(), shown.is_raw)),
    text("MEMBERS", 1, None, |_, group| group.marked_members()),
];

/// The columns of `rows`, which belong to the list of Raft groups.
pub(crate) fn group_columns(app: &App, rows: &[&RaftGroup]) -> Vec<Column> {
    fill(app, &GROUPS.iter().collect::<Vec<_>>(), rows, |key| key == app.lists().group_sort)
}

/// The columns of `rows`, which belong to the list of streams; rare ones only where they say something.
pub(crate) fn stream_columns(app: &App, rows: &[&StreamRow]) -> Vec<Column> {
    let all = app.board().assets.as_ref().map_or(&[][..], |assets| &assets.streams);
    let first = all.first().map(|row| &row.stream.id.account);
    let mut kinds: Vec<&Kind<StreamRow, StreamKey>> = Vec::new();
    kinds.extend(all.iter().any(|row| Some(&row.stream.id.account) != first).then_some(&STREAM_ACCOUNT));
    kinds.extend(&STREAMS);
    kinds.extend(all.iter().any(|row| row.stream.leader.is_some()).then_some(&STREAM_LEADER));
    kinds.extend(all.iter().any(|row| row.stream.lag.is_some()).then_some(&STREAM_LAG));
    kinds.extend(all.iter().any(|row| row.stream.lost() > 0).then_some(&STREAM_LOST));
    kinds.extend(all.iter().any(|row| row.stream.writes.latency.is_some()).then_some(&STREAM_LATENCY));
    kinds.extend(all.iter().any(|row| row.stream.writes.lag.is_some()).then_some(&STREAM_BEHIND));
    kinds.extend(all.iter().any(|row| row.stream.offline.is_some()).then_some(&STREAM_STATE));
    let mut columns = fill(app, &kinds, rows, |key| key == app.lists().stream_sort);
    let known_offline = [STREAM_ACCOUNT.title, STREAMS[0].title, STREAM_STATE.title];
    for column in columns.iter_mut().filter(|column| !known_offline.contains(&column.title)) {
        for (text, _) in column.texts.iter_mut().zip(rows).filter(|(_, row)| row.stream.offline.is_some()) {
            *text = "-".to_owned();
        }
    }
    columns
}

/// The columns of `rows`, which belong to the list of consumers; account and stream where they differ.
pub(crate) fn consumer_columns(app: &App, rows: &[&ConsumerRow]) -> Vec<Column> {
    let all = app.board().assets.as_ref().map_or(&[][..], |assets| &assets.consumers);
    let first = all.first().map(|row| &row.consumer.id.stream.account);
    let is_whole = app.lists().scope.is_none();
    let has_accounts = is_whole && all.iter().any(|row| Some(&row.consumer.id.stream.account) != first);
    let mut kinds: Vec<&Kind<ConsumerRow, ConsumerKey>> = Vec::new();
    kinds.extend(has_accounts.then_some(&CONSUMER_ACCOUNT));
    kinds.extend(is_whole.then_some(&CONSUMER_STREAM));
    kinds.extend(&CONSUMERS);
    fill(app, &kinds, rows, |key| key == app.lists().consumer_sort)
}

fn fill<R, K: Copy>(app: &App, kinds: &[&Kind<R, K>], rows: &[&R], is_sorted: impl Fn(K) -> bool) -> Vec<Column> {
    let shown = Shown { is_raw: app.settings().is_raw, now: app.board().server.identity.now };
    let columns = kinds.iter().map(|kind| Column {
        title: kind.title,
        weight: kind.weight,
        is_number: kind.is_number,
        reaches_edge: false,
        is_sorted: kind.key.is_some_and(&is_sorted),
        texts: rows.iter().map(|row| (kind.text)(&shown, row)).collect(),
    });
    columns.collect()
}

fn latency(time: Option<Duration>) -> String {
    time.map_or_else(String::new, round_trip)
}

fn rate(rate: Option<f64>, shown: &Shown) -> String {
    rate.map_or_else(String::new, |rate| count(whole(rate), shown.is_raw))
}

/// Bytes per second with their sign.
fn growth(rate: Option<f64>, shown: &Shown) -> String {
    let Some(rate) = rate else { return String::new() };
    let sign = if rate < 0.0 { "-" } else { "" };
    format!("{sign}{}", bytes(whole(rate.abs()), shown.is_raw))
}

/// How long ago `time` was, by the server's clock.
pub(crate) fn age(now: Option<Timestamp>, time: Option<Timestamp>) -> String {
    match (now, time) {
        (Some(now), Some(time)) if now.since(time) < Duration::from_secs(1) => "0s".to_owned(),
        (Some(now), Some(time)) => span(now.since(time)),
        (None, _) | (_, None) => String::new(),
    }
}
