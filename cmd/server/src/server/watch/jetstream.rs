//! `nats-rs server watch jetstream`.

use std::cmp::Reverse;
use std::time::Instant;

use async_nats::Message;
use clap::ValueEnum;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Table};
use cmd_base::quantity;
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
    follow(&mut servers, (SERVER_PING, &statsz_event("*")), &common, invocation).await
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
        sort(&mut rows, self.args.sort);
        let shown = self.args.common.shown(rows.len());
        let mut table = Table::titled(format!("Top {shown} of {} servers with JetStream", rows.len()))
            .text("Server")
            .number("HA Assets")
            .number("Memory")
            .number("File")
            .number("API")
            .number("New")
            .number("API Err");
        for row in rows.into_iter().take(shown) {
            table.push([
                row.server.clone(),
                quantity::count(row.stats.ha_assets),
                quantity::bytes(row.stats.memory_bytes),
                quantity::bytes(row.stats.storage_bytes),
                quantity::count(row.stats.api.total),
                quantity::count(row.new_requests),
                quantity::count(row.stats.api.errors),
            ]);
        }
        vec![Block::Table(table)]
    }
}

fn sort(rows: &mut [&Row], order: Order) {
    rows.sort_by(|a, b| a.server.cmp(&b.server));
    let figure = |row: &&Row| match order {
        Order::Name => 0,
        Order::Assets => row.stats.ha_assets,
        Order::Mem => row.stats.memory_bytes,
        Order::File => row.stats.storage_bytes,
        Order::Api => row.stats.api.total,
        Order::Err => row.stats.api.errors,
    };
    rows.sort_by_key(|row| Reverse(figure(row)));
}
