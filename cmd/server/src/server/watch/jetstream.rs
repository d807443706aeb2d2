//! `nats-rs server watch jetstream`.

use std::time::Instant;

use clap::ValueEnum;
use client::Message;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use monitor_api::server_subject::{SERVER_PING, statsz_event};
use monitor_api::{JetStreamStats, StatszMessage};
use serde::Serialize;

use super::{Known, WatchArgs, Watched, follow};

/// Servers beyond this number are not remembered.
const SERVERS_MAX: usize = 10_000;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Sort by this value, largest first
    #[arg(long, value_enum, default_value_t)]
    sort: Order,
    #[command(flatten)]
    common: WatchArgs,
}

/// What servers are ordered by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum Order {
    /// Number of replicated streams and consumers
    #[default]
    Assets,
    /// Name, from A to Z
    Name,
    /// Bytes in memory
    Mem,
    /// Bytes in files
    File,
    /// Requests
    Api,
    /// API errors
    Err,
}

/// What one server keeps and was asked for.
#[derive(Clone, Debug, Serialize)]
struct Row {
    server: String,
    server_id: String,
    #[serde(flatten)]
    stats: JetStreamStats,
    /// Requests since the heartbeat before.
    new_requests: u64,
}

/// The newest figures of each server with JetStream, by its id.
struct JetStreams {
    args: Args,
    known: Known<String, Row>,
}

/// Watches what servers keep.
pub(super) async fn run(args: Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let common = args.common.clone();
    let mut servers = JetStreams { args, known: Known::new(SERVERS_MAX) };
    follow(&mut servers, SERVER_PING, &statsz_event("*"), &common, invocation).await
}

impl JetStreams {
    /// What a heartbeat tells; nothing for a server without JetStream.
    fn row(&self, heartbeat: &StatszMessage) -> Option<Row> {
        let stats = heartbeat.statsz.topology.jetstream.as_ref()?.stats?;
        let before = self.known.get(&heartbeat.server.id);
        Some(Row {
            server: heartbeat.server.name.clone(),
            server_id: heartbeat.server.id.clone(),
            stats,
            new_requests: before.map_or(0, |before| stats.api.total.saturating_sub(before.stats.api.total)),
        })
    }
}

impl Watched for JetStreams {
    fn take(&mut self, message: &Message, invocation: &mut Invocation) -> Result<u64, CommandError> {
        let Ok(heartbeat) = serde_json::from_slice::<StatszMessage>(&message.payload) else { return Ok(0) };
        let Some(row) = self.row(&heartbeat) else { return Ok(0) };
        let records = u64::from(!invocation.output.is_table());
        if !invocation.output.is_table() {
            invocation.output.record(&row, |_| String::new())?;
        }
        self.known.remember(row.server_id.clone(), row, Instant::now());
        Ok(records)
    }

    fn view(&self) -> Vec<Block> {
        let mut rows: Vec<&Row> = self.known.present(Instant::now()).collect();
        rows.sort_by(|a, b| a.server.cmp(&b.server));
        columns(&rows).order(self.args.sort).apply(&mut rows);
        let (shown, title) = self.args.common.top(&rows, "servers with JetStream");
        vec![columns(shown).titled(title)]
    }
}

fn columns<'a>(rows: &'a [&'a Row]) -> Columns<'a, &'a Row, Order> {
    Columns::sortable(rows)
        .text("Server", |row| &row.server)
        .sorts_as(Order::Name)
        .count("HA Assets", |row| row.stats.ha_assets)
        .sorts_as(Order::Assets)
        .bytes("Memory", |row| row.stats.memory_bytes)
        .sorts_as(Order::Mem)
        .bytes("File", |row| row.stats.storage_bytes)
        .sorts_as(Order::File)
        .count("API", |row| row.stats.api.total)
        .sorts_as(Order::Api)
        .count("New", |row| row.new_requests)
        .count("API Err", |row| row.stats.api.errors)
        .sorts_as(Order::Err)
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
