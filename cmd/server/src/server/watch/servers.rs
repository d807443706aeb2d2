//! `nats-rs server watch servers`.

use std::time::Instant;

use clap::ValueEnum;
use clap::builder::PossibleValue;
use client::Message;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use monitor_api::StatszMessage;
use monitor_api::server_subject::{SERVER_PING, statsz_event};

use super::{Known, LoadOrder, WatchArgs, Watched, follow, traffic};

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
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Order {
    Load(LoadOrder),
    Route,
    Gway,
    Mem,
    Cpu,
}

impl Default for Order {
    fn default() -> Self {
        Self::Load(LoadOrder::default())
    }
}

impl ValueEnum for Order {
    fn value_variants<'a>() -> &'a [Self] {
        &[
            Self::Load(LoadOrder::Conns),
            Self::Load(LoadOrder::Name),
            Self::Load(LoadOrder::Subs),
            Self::Load(LoadOrder::Sentb),
            Self::Load(LoadOrder::Sentm),
            Self::Load(LoadOrder::Recvb),
            Self::Load(LoadOrder::Recvm),
            Self::Load(LoadOrder::Slow),
            Self::Route,
            Self::Gway,
            Self::Mem,
            Self::Cpu,
        ]
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        let (name, help) = match self {
            Self::Load(order) => return order.to_possible_value(),
            Self::Route => ("route", "Routes"),
            Self::Gway => ("gway", "Gateways"),
            Self::Mem => ("mem", "Memory"),
            Self::Cpu => ("cpu", "CPU"),
        };
        Some(PossibleValue::new(name).help(help))
    }
}

/// The newest heartbeat of each server.
struct Servers {
    args: Args,
    known: Known<String, StatszMessage>,
}

/// Watches the servers.
pub(super) async fn run(args: Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let common = args.common.clone();
    let mut servers = Servers { args, known: Known::new(SERVERS_MAX) };
    follow(&mut servers, SERVER_PING, &statsz_event("*"), &common, invocation).await
}

impl Watched for Servers {
    fn take(&mut self, message: &Message, invocation: &mut Invocation) -> Result<u64, CommandError> {
        let Ok(heartbeat) = serde_json::from_slice::<StatszMessage>(&message.payload) else { return Ok(0) };
        let records = u64::from(!invocation.output.is_table());
        if !invocation.output.is_table() {
            invocation.output.record(&heartbeat, |_| String::new())?;
        }
        self.known.remember(heartbeat.server.id.clone(), heartbeat, Instant::now());
        Ok(records)
    }

    fn view(&self) -> Vec<Block> {
        let mut rows: Vec<&StatszMessage> = self.known.present(Instant::now()).collect();
        rows.sort_by(|a, b| a.server.name.cmp(&b.server.name));
        columns(&rows).order(self.args.sort).apply(&mut rows);
        let (shown, title) = self.args.common.top(&rows, "servers");
        vec![columns(shown).titled(title)]
    }
}

fn columns<'a>(rows: &'a [&'a StatszMessage]) -> Columns<'a, &'a StatszMessage, Order> {
    let sent = |row: &StatszMessage| row.statsz.traffic.sent;
    let received = |row: &StatszMessage| row.statsz.traffic.received;
    Columns::sortable(rows)
        .text("Server", |row| &row.server.name)
        .sorts_as(Order::Load(LoadOrder::Name))
        .count("Connections", |row| row.statsz.traffic.connections)
        .sorts_as(Order::Load(LoadOrder::Conns))
        .count("Subscriptions", |row| row.statsz.traffic.subscriptions)
        .sorts_as(Order::Load(LoadOrder::Subs))
        .minor()
        .count("Slow", |row| row.statsz.traffic.slow_consumers)
        .sorts_as(Order::Load(LoadOrder::Slow))
        .bytes("Memory", |row| row.statsz.usage.memory_bytes)
        .sorts_as(Order::Mem)
        .number("CPU", |row| format!("{:.1}", row.statsz.usage.cpu_percent))
        .sorts_by(Order::Cpu, |a, b| b.statsz.usage.cpu_percent.total_cmp(&a.statsz.usage.cpu_percent))
        .number("Cores", |row| row.statsz.usage.cores)
        .minor()
        .integer("Routes", |row| row.statsz.topology.routes.len() as u64)
        .sorts_as(Order::Route)
        .minor()
        .integer("Gateways", |row| row.statsz.topology.gateways.len() as u64)
        .sorts_as(Order::Gway)
        .minor()
        .text("Sent", move |row| traffic(sent(row).messages, sent(row).bytes))
        .sorts_by(Order::Load(LoadOrder::Sentm), move |a, b| sent(b).messages.cmp(&sent(a).messages))
        .sorts_by(Order::Load(LoadOrder::Sentb), move |a, b| sent(b).bytes.cmp(&sent(a).bytes))
        .text("Received", move |row| traffic(received(row).messages, received(row).bytes))
        .sorts_by(Order::Load(LoadOrder::Recvm), move |a, b| received(b).messages.cmp(&received(a).messages))
        .sorts_by(Order::Load(LoadOrder::Recvb), move |a, b| received(b).bytes.cmp(&received(a).bytes))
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
