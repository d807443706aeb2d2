//! `nats-rs server ls`: the servers with their load, and their clusters.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use clap::ValueEnum;
use client::survey::Levels;
use client::{ServerRow, ServerSelection, server_rows};
use cmd_base::connection_flags::ConnectionFlags;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::official;
use cmd_base::output::{Block, Columns};
use cmd_base::quantity;
use monitor_api::NoOptions;
use monitor_api::server_subject::ServerRequest;

use super::source::SourceArgs;
use super::{CompactFlags, expect_servers, no_answer, system_error, warn_of_missing_servers};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Number of servers that must respond; fewer are an error
    expected: Option<usize>,
    /// Sort order
    #[arg(long, value_enum, default_value_t)]
    sort: Order,
    /// Reverse the order
    #[arg(short = 'R', long)]
    reverse: bool,
    #[command(flatten)]
    compact: CompactFlags,
    #[command(flatten)]
    source: SourceArgs,
}

/// What servers are ordered by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(crate) enum Order {
    /// Fastest response first
    #[default]
    Rtt,
    /// By name
    Name,
    /// By cluster, then name
    Cluster,
    /// Most connections first
    #[value(alias = "conn")]
    Conns,
    /// Most subscriptions first
    #[value(alias = "sub")]
    Subs,
    /// Most routes first
    #[value(alias = "route")]
    Routes,
    /// Most gateways first
    #[value(alias = "gw")]
    Gws,
    /// Most memory first
    Mem,
    /// Most CPU first
    Cpu,
    /// Most slow consumers first
    Slow,
    /// Longest running first
    Uptime,
}

/// Lists the servers.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let source = args.source.open(invocation).await?;
    let answers = source.ask(ServerRequest::Statsz, &NoOptions {}, &ServerSelection::All, args.expected).await;
    let mut rows = server_rows(answers.map_err(system_error)?);
    if rows.is_empty() {
        return Err(no_answer());
    }
    warn_of_missing_servers(&source, invocation);
    rows.sort_by(|a, b| a.server.name.cmp(&b.server.name));
    columns(&rows).order(args.sort).apply(&mut rows);
    if args.reverse {
        rows.reverse();
    }
    let flags = invocation.connection_flags();
    invocation.output.show_list_as(&rows, |rows| view(rows, &flags), || official::server::servers(&rows))?;
    expect_servers(args.expected, rows.len())
}

fn columns(rows: &[ServerRow]) -> Columns<'_, ServerRow, Order> {
    Columns::sortable(rows)
        .text("Name", |row| &row.server.name)
        .sorts_as(Order::Name)
        .text("Cluster", |row| &row.server.cluster)
        .sorts_as(Order::Cluster)
        .text("Host", |row| &row.server.host)
        .minor()
        .text("Version", |row| &row.server.version)
        .text("JS", |row| match row.server.domain.as_str() {
            _ if !row.server.jetstream => "no",
            "" => "yes",
            domain => domain,
        })
        .minor()
        .count("Conns", |row| row.statsz.traffic.connections)
        .sorts_as(Order::Conns)
        .count("Subs", |row| row.statsz.traffic.subscriptions)
        .sorts_as(Order::Subs)
        .integer("Routes", |row| row.statsz.topology.routes.len() as u64)
        .sorts_as(Order::Routes)
        .minor()
        .integer("GWs", |row| row.statsz.topology.gateways.len() as u64)
        .sorts_as(Order::Gws)
        .minor()
        .bytes("Mem", |row| row.statsz.usage.memory_bytes)
        .sorts_as(Order::Mem)
        .number("CPU %", |row| format!("{:.0}", row.statsz.usage.cpu_percent))
        .sorts_by(Order::Cpu, |a, b| b.statsz.usage.cpu_percent.total_cmp(&a.statsz.usage.cpu_percent))
        .minor()
        .number("Cores", |row| row.statsz.usage.cores)
        .minor()
        .count("Slow", |row| row.statsz.traffic.slow_consumers)
        .sorts_as(Order::Slow)
        .minor()
        .number("Uptime", |row| cmd_base::quantity::span(row.server.time.since(row.statsz.usage.start)))
        .sorts_by(Order::Uptime, |a, b| a.statsz.usage.start.cmp(&b.statsz.usage.start))
        .number("RTT", |row| quantity::span(Duration::from_nanos(row.rtt_ns)))
        .sorts_by(Order::Rtt, |a, b| a.rtt_ns.cmp(&b.rtt_ns))
        .minor()
        .text("Build", ServerRow::build)
        .minor()
        .only_if(rows.iter().any(|row| !row.build().is_empty()))
}

fn view(rows: &[ServerRow], flags: &ConnectionFlags) -> Vec<Block> {
    let levels = levels(rows);
    let level = |row: &ServerRow| {
        let level = levels.get(row.server.domain.as_str()).and_then(|levels| levels.servers.get(&row.server.name));
        level.map(ToString::to_string).unwrap_or_default()
    };
    let table = columns(rows).number("Level", level).only_if(!levels.is_empty()).titled("Server Overview");
    let mut blocks = vec![table, Block::sentence(totals(rows))];
    for (domain, levels) in &levels {
        let of = if domain.is_empty() { String::new() } else { format!(" of the domain {domain}") };
        let advice = levels.advice().map(|advice| format!("; {}", flags.added_to(&advice))).unwrap_or_default();
        blocks.push(Block::sentence(format!("the JetStream cluster{of} has format level {}{advice}", levels.cluster)));
    }
    blocks.extend(clusters(rows));
    blocks
}

/// Returns the format levels of each JetStream domain that reports any.
fn levels(rows: &[ServerRow]) -> BTreeMap<&str, Levels> {
    let domains: BTreeSet<&str> = rows.iter().map(|row| row.server.domain.as_str()).collect();
    let of =
        |domain: &str| {
            let rows = rows.iter().filter(|row| row.server.domain == domain);
            Levels::reported(rows.filter_map(|row| {
                Some((row.server.name.as_str(), row.statsz.topology.jetstream.as_ref()?.meta.as_ref()?))
            }))
        };
    domains.into_iter().filter_map(|domain| Some((domain, of(domain)?))).collect()
}

fn totals(rows: &[ServerRow]) -> String {
    let sum = |value: fn(&ServerRow) -> u64| rows.iter().map(value).fold(0u64, u64::saturating_add);
    let parts = [
        quantity::counted(u64::try_from(rows.len()).unwrap_or(u64::MAX), "server"),
        quantity::counted(sum(|row| row.statsz.traffic.connections), "connection"),
        quantity::counted(sum(|row| row.statsz.traffic.subscriptions), "subscription"),
        quantity::bytes(sum(|row| row.statsz.usage.memory_bytes)),
        quantity::counted(sum(|row| row.statsz.traffic.slow_consumers), "slow consumer"),
    ];
    let text = parts.join(", ");
    let versions: BTreeSet<&str> = rows.iter().map(|row| row.server.version.as_str()).collect();
    if versions.len() > 1 { format!("{text}; their versions differ") } else { text }
}

/// The clusters, when there are any.
fn clusters(rows: &[ServerRow]) -> Option<Block> {
    let mut clusters: BTreeMap<&str, Vec<&ServerRow>> = BTreeMap::new();
    for row in rows.iter().filter(|row| !row.server.cluster.is_empty()) {
        clusters.entry(&row.server.cluster).or_default().push(row);
    }
    let clusters: Vec<_> = clusters.into_iter().collect();
    let sum = |servers: &[&ServerRow], value: fn(&ServerRow) -> u64| {
        servers.iter().map(|row| value(row)).fold(0, u64::saturating_add)
    };
    let incoming = |row: &ServerRow| {
        row.statsz.topology.gateways.iter().map(|gateway| gateway.inbound_connections).fold(0, u64::saturating_add)
    };
    let columns = Columns::of(&clusters)
        .text("Cluster", |(name, _)| name)
        .count("Node Count", |(_, servers)| servers.len() as u64)
        .count("Outgoing Gateways", |(_, servers)| sum(servers, |row| row.statsz.topology.gateways.len() as u64))
        .count("Incoming Gateways", |(_, servers)| sum(servers, incoming))
        .count("Connections", |(_, servers)| sum(servers, |row| row.statsz.traffic.connections));
    (!clusters.is_empty()).then(|| columns.titled("Cluster Overview"))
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
