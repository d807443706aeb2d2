//! Reports on servers.

use std::collections::BTreeMap;

use client::{ConnectionRow, ServerRow};
use monitor_api::{ConnectionInfo, ServerInfo, ServerStats};
use serde::Serialize;

/// A server with its heartbeat.
#[derive(Debug, Serialize)]
pub struct Server<'a> {
    server: &'a ServerInfo,
    statsz: &'a ServerStats,
}

/// Servers with their heartbeats.
pub fn servers(rows: &[ServerRow]) -> Vec<Server<'_>> {
    rows.iter().map(|row| Server { server: &row.server, statsz: &row.statsz }).collect()
}

/// A connection with the server that has it.
#[derive(Debug, Serialize)]
pub struct Connection<'a> {
    #[serde(flatten)]
    connection: &'a ConnectionInfo,
    server: &'a ServerInfo,
}

/// Connections with their servers.
pub fn connections(rows: &[ConnectionRow]) -> Option<Vec<Connection<'_>>> {
    (!rows.is_empty()).then(|| rows.iter().map(connection).collect())
}

fn connection(row: &ConnectionRow) -> Connection<'_> {
    Connection { connection: &row.connection, server: &row.server }
}

/// An account, summed over its connections.
#[derive(Debug, Serialize)]
pub struct Account<'a> {
    account: &'a str,
    pub connections: u64,
    connection_info: Vec<Connection<'a>>,
    pub in_msgs: u64,
    pub out_msgs: u64,
    pub in_bytes: u64,
    pub out_bytes: u64,
    pub subscriptions: u64,
    /// The servers that have connections of the account.
    server: Vec<&'a ServerInfo>,
}

/// The accounts that have connections, by name.
pub fn accounts(rows: &[ConnectionRow]) -> Vec<Account<'_>> {
    let mut accounts: BTreeMap<&str, Account<'_>> = BTreeMap::new();
    for row in rows {
        let name = row.connection.access.account.as_str();
        let account = accounts.entry(name).or_insert_with(|| Account::new(name));
        account.add(row);
    }
    accounts.into_values().collect()
}

impl<'a> Account<'a> {
    pub fn name(&self) -> &str {
        self.account
    }

    /// How many servers have connections of it.
    pub fn server_count(&self) -> u64 {
        self.server.len() as u64
    }

    fn new(account: &'a str) -> Self {
        Self {
            account,
            connections: 0,
            connection_info: Vec::new(),
            in_msgs: 0,
            out_msgs: 0,
            in_bytes: 0,
            out_bytes: 0,
            subscriptions: 0,
            server: Vec::new(),
        }
    }

    fn add(&mut self, row: &'a ConnectionRow) {
        let activity = &row.connection.activity;
        let sums = [
            (&mut self.connections, 1),
            (&mut self.in_msgs, activity.in_msgs),
            (&mut self.out_msgs, activity.out_msgs),
            (&mut self.in_bytes, activity.in_bytes),
            (&mut self.out_bytes, activity.out_bytes),
            (&mut self.subscriptions, activity.subscriptions),
        ];
        for (sum, value) in sums {
            *sum = sum.saturating_add(value);
        }
        self.connection_info.push(connection(row));
        if self.server.iter().all(|server| server.id != row.server.id) {
            self.server.push(&row.server);
        }
    }
}
