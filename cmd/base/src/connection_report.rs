//! The table of connections that `server report connections` and `account report connections` print.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use clap::ValueEnum;
use client::{ConnectionRow, Expression};
use monitor_api::{ConnectionState, ConnzOptions};
use serde_json::Value;

use crate::condition;
use crate::error::CommandError;
use crate::invocation::Invocation;
use crate::official;
use crate::output::{Block, Table};
use crate::quantity;

/// Which connections, and in which order.
#[derive(Clone, Debug, clap::Args)]
pub struct ConnectionFlags {
    /// Sort by this value, largest first; cid sorts the oldest first
    #[arg(long, value_enum, default_value_t)]
    sort: Order,
    /// Maximum number of connections
    #[arg(long, default_value_t = 1000)]
    top: usize,
    /// Only connections with a subscription that matches this subject
    #[arg(long)]
    subject: Option<String>,
    /// Only connections of this user
    #[arg(long)]
    username: Option<String>,
    /// Open connections, closed ones, or all
    #[arg(long, value_enum, default_value_t)]
    state: State,
    /// Only connections closed for this reason, or one that contains this text
    #[arg(long, value_name = "REASON")]
    closed_reason: Option<String>,
    /// Only connections that match an expression on 'conn' and 'server', for example 'conn.in_msgs > 10 and
    /// conn.lang == "go"'
    #[arg(long, value_name = "CONDITION")]
    filter: Option<Expression>,
}

/// What connections are ordered by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum Order {
    /// Subscriptions
    #[default]
    Subs,
    /// Number of the connection
    Cid,
    /// Time since connecting
    Uptime,
    /// Messages received
    InMsgs,
    /// Messages sent
    OutMsgs,
    /// Bytes received
    InBytes,
    /// Bytes sent
    OutBytes,
    /// Bytes waiting to be sent
    Pending,
}

/// Which connections are meant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum State {
    /// Open ones
    #[default]
    Open,
    /// Closed ones
    Closed,
    /// Both
    All,
}

impl From<State> for ConnectionState {
    fn from(state: State) -> Self {
        match state {
            State::Open => Self::Open,
            State::Closed => Self::Closed,
            State::All => Self::All,
        }
    }
}

impl ConnectionFlags {
    /// What servers are asked for.
    pub fn options(&self, account: Option<&str>) -> ConnzOptions {
        let state = if self.closed_reason.is_some() && self.state == State::Open { State::Closed } else { self.state };
        ConnzOptions {
            auth: true,
            account: account.unwrap_or_default().to_owned(),
            user: self.username.clone().unwrap_or_default(),
            filter_subject: self.subject.clone().unwrap_or_default(),
            state: state.into(),
            ..ConnzOptions::default()
        }
    }
}

/// Sorts and shows connections.
pub fn show_connections(
    mut rows: Vec<ConnectionRow>,
    flags: &ConnectionFlags,
    is_reversed: bool,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    if let Some(reason) = &flags.closed_reason {
        let wanted = reason.to_lowercase();
        rows.retain(|row| row.connection.identity.reason.to_lowercase().contains(&wanted));
    }
    if let Some(filter) = &flags.filter {
        condition::retain(&mut rows, |row| {
            let (conn, server) = (condition::to_value(&row.connection)?, server_value(row)?);
            // The official tool knows both numbers of the name.
            let connections = ["conn", "Conn", "conns", "Conns"].map(|name| (name, &conn));
            let servers = ["server", "Server"].map(|name| (name, &server));
            condition::is_met(filter, &[&connections[..], &servers].concat())
        })?;
    }
    if invocation.output.is_official_document() {
        // It cuts and sorts only what people see.
        return Ok(invocation.output.show_official(&official::server::connections(&rows))?);
    }
    let (total, per_server) = (rows.len(), per_server(&rows));
    sort(&mut rows, flags.sort);
    rows.truncate(flags.top);
    if is_reversed {
        rows.reverse();
    }
    Ok(invocation.output.show_list(&rows, |rows| view(rows, total, &per_server))?)
}

/// The server of a connection for conditions: what it says about itself, and the names that rows have for it.
fn server_value(row: &ConnectionRow) -> Result<Value, CommandError> {
    let mut server = condition::to_value(&*row.server)?;
    if let (Value::Object(fields), Value::Object(names)) = (&mut server, condition::to_value(&row.at)?) {
        fields.extend(names);
    }
    Ok(server)
}

fn sort(rows: &mut [ConnectionRow], order: Order) {
    match order {
        Order::Subs => rows.sort_by_key(|row| Reverse(row.connection.activity.subscriptions)),
        Order::Cid => rows.sort_by_key(|row| row.connection.identity.cid),
        Order::Uptime => rows.sort_by_key(|row| row.connection.identity.start),
        Order::InMsgs => rows.sort_by_key(|row| Reverse(row.connection.activity.in_msgs)),
        Order::OutMsgs => rows.sort_by_key(|row| Reverse(row.connection.activity.out_msgs)),
        Order::InBytes => rows.sort_by_key(|row| Reverse(row.connection.activity.in_bytes)),
        Order::OutBytes => rows.sort_by_key(|row| Reverse(row.connection.activity.out_bytes)),
        Order::Pending => rows.sort_by_key(|row| Reverse(row.connection.activity.pending_bytes)),
    }
}

/// Connections by server and cluster.
fn per_server(rows: &[ConnectionRow]) -> BTreeMap<(String, String), u64> {
    let mut counts = BTreeMap::new();
    for row in rows {
        *counts.entry((row.at.cluster.clone(), row.at.server.clone())).or_default() += 1;
    }
    counts
}

fn view(rows: &[ConnectionRow], total: usize, per_server: &BTreeMap<(String, String), u64>) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("No matching connections.")];
    }
    let has_reasons = rows.iter().any(|row| !row.connection.identity.reason.is_empty());
    let has_waits = rows.iter().any(|row| !rate_wait(row).is_empty());
    let mut table = Table::titled(format!("Top {} Connections out of {total}", rows.len()))
        .number("CID")
        .text("Name")
        .text("Server")
        .minor()
        .text("Cluster")
        .minor()
        .text("IP")
        .text("Account")
        .text("Uptime")
        .minor()
        .number("In Msgs")
        .number("Out Msgs")
        .number("In Bytes")
        .minor()
        .number("Out Bytes")
        .minor()
        .number("Subs");
    if has_waits {
        table = table.number("Rate Wait");
    }
    if has_reasons {
        table = table.text("Reason");
    }
    for row in rows {
        let wait = has_waits.then(|| rate_wait(row));
        let reason = has_reasons.then(|| row.connection.identity.reason.clone());
        table.push(cells(row).into_iter().chain(wait).chain(reason));
    }
    let mut blocks = vec![Block::Table(table)];
    if per_server.len() > 1 {
        let mut servers = Table::titled("Connections per server").text("Server").text("Cluster").number("Connections");
        for ((cluster, server), count) in per_server {
            servers.push([server.clone(), cluster.clone(), quantity::count(*count)]);
        }
        blocks.push(Block::Table(servers));
    }
    blocks
}

/// The time that a connection has waited for a rate limit, and whether it still does.
fn rate_wait(row: &ConnectionRow) -> String {
    let activity = &row.connection.activity;
    let seconds = Duration::from_millis(activity.rate_wait_ms).as_secs_f64();
    if activity.rate_limited {
        format!("{seconds:.1}s now")
    } else if activity.rate_wait_ms == 0 {
        String::new()
    } else {
        format!("{seconds:.1}s")
    }
}

fn cells(row: &ConnectionRow) -> [String; 12] {
    let (identity, activity) = (&row.connection.identity, &row.connection.activity);
    [
        identity.cid.to_string(),
        row.connection.client.name.clone(),
        row.at.server.clone(),
        row.at.cluster.clone(),
        format!("{}:{}", identity.ip, identity.port),
        row.connection.access.account.clone(),
        activity.uptime.clone(),
        quantity::count(activity.in_msgs),
        quantity::count(activity.out_msgs),
        quantity::bytes(activity.in_bytes),
        quantity::bytes(activity.out_bytes),
        quantity::count(activity.subscriptions),
    ]
}
