//! The table of connections that `server report connections` and `account report connections` print.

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
use crate::output::{Block, Columns};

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
            let conn = condition::to_value(&row.connection)?;
            let server = server_value(row)?;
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
    let total = rows.len();
    let per_server = per_server(&rows);
    columns(&rows).order(flags.sort).apply(&mut rows);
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
    let mut blocks = vec![columns(rows).titled(format!("Top {} Connections out of {total}", rows.len()))];
    if per_server.len() > 1 {
        let counts: Vec<_> = per_server.iter().collect();
        let servers = Columns::of(&counts)
            .text("Server", |((_, server), _)| server)
            .text("Cluster", |((cluster, _), _)| cluster)
            .count("Connections", |(_, count)| **count);
        blocks.push(servers.titled("Connections per server"));
    }
    blocks
}

fn columns(rows: &[ConnectionRow]) -> Columns<'_, ConnectionRow, Order> {
    let has_lists = rows.iter().any(|row| row.connection.access.password_entry.is_some());
    Columns::sortable(rows)
        .number("CID", |row| row.connection.identity.cid)
        .sorts_by(Order::Cid, |a, b| a.connection.identity.cid.cmp(&b.connection.identity.cid))
        .text("Name", |row| &row.connection.client.name)
        .text("Server", |row| &row.at.server)
        .minor()
        .text("Cluster", |row| &row.at.cluster)
        .minor()
        .text("IP", |row| format!("{}:{}", row.connection.identity.ip, row.connection.identity.port))
        .text("Account", |row| &row.connection.access.account)
        .text("User", |row| &row.connection.access.authorized_user)
        .only_if(has_lists)
        .number("Password", |row| password_entry(row.connection.access.password_entry))
        .only_if(has_lists)
        .text("Uptime", |row| client::quantity::uptime(&row.connection.activity.uptime))
        .sorts_by(Order::Uptime, |a, b| a.connection.identity.start.cmp(&b.connection.identity.start))
        .minor()
        .count("In Msgs", |row| row.connection.activity.in_msgs)
        .sorts_as(Order::InMsgs)
        .count("Out Msgs", |row| row.connection.activity.out_msgs)
        .sorts_as(Order::OutMsgs)
        .bytes("In Bytes", |row| row.connection.activity.in_bytes)
        .sorts_as(Order::InBytes)
        .minor()
        .bytes("Out Bytes", |row| row.connection.activity.out_bytes)
        .sorts_as(Order::OutBytes)
        .minor()
        .count("Subs", |row| row.connection.activity.subscriptions)
        .sorts_as(Order::Subs)
        // This order has no column.
        .sorts_by(Order::Pending, |a, b| b.connection.activity.pending_bytes.cmp(&a.connection.activity.pending_bytes))
        .number("Rate Wait", rate_wait)
        .only_if(rows.iter().any(|row| !rate_wait(row).is_empty()))
        .text("Reason", |row| &row.connection.identity.reason)
        .only_if(rows.iter().any(|row| !row.connection.identity.reason.is_empty()))
}

/// The cell for the entry of a list of passwords that a connection has used.
pub fn password_entry(entry: Option<u32>) -> String {
    entry.map(|number| format!("#{number}")).unwrap_or_default()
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_order_has_a_column() {
        for order in Order::value_variants() {
            columns(&[]).order(*order);
        }
    }
}
