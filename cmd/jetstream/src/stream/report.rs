//! `nats-rs stream report`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use client::survey::PeerState;
use cmd_base::account_flag::{AccountsFlag, Row};
use cmd_base::argument;
use cmd_base::condition::ExpressionFlag;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::local_file;
use cmd_base::output::{Block, Columns};
use jetstream_api::{ClusterInfo, LostStreamData, StreamInfo};

use super::info::{upstream_columns, upstreams};
use super::is_internal;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only streams that store any of these subjects
    #[arg(long, value_name = "SUBJECT", default_value = "", value_parser = argument::one_subject)]
    subject: String,
    /// Only streams of this cluster
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// Most consumers first
    #[arg(long)]
    consumers: bool,
    /// Most messages first
    #[arg(short, long)]
    messages: bool,
    /// By name
    #[arg(short, long)]
    name: bool,
    /// Streams in memory last
    #[arg(short = 't', long)]
    storage: bool,
    /// Show exact numbers
    #[arg(short, long)]
    raw: bool,
    /// Also show the number of streams that each server leads
    #[arg(short, long)]
    leaders: bool,
    /// Write the replication graph in Graphviz format; -: to standard output
    #[arg(long, value_name = "FILE")]
    dot: Option<PathBuf>,
    #[command(flatten)]
    condition: ExpressionFlag,
    /// Include the streams of buckets and of the server
    #[arg(short, long)]
    all: bool,
    #[command(flatten)]
    accounts: AccountsFlag,
}

/// Compares streams; those with the most bytes come first unless asked otherwise.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut streams = args.accounts.streams(&args.subject, invocation).await?;
    streams.retain(|info| args.all || !is_internal(&info.config.name));
    if let Some(wanted) = &args.cluster {
        streams.retain(|info| info.cluster.as_ref().is_some_and(|cluster| cluster.name == *wanted));
    }
    args.condition.retain(&mut streams)?;
    if let Some(path) = &args.dot {
        let graph = replication_graph(&streams);
        if path.as_os_str() == "-" {
            return Ok(invocation.output.text(&graph)?);
        }
        local_file::write(path, graph).map_err(|error| {
            CommandError::from(std::io::Error::new(error.kind(), format!("cannot write {}: {error}", path.display())))
        })?;
    }
    if let Some(order) = args.order() {
        columns(&streams).order(order).apply(&mut streams);
    }
    let view = |streams: &[Row<StreamInfo>]| {
        let mut blocks = blocks(streams, args.raw);
        blocks.extend(args.leaders.then(|| leaders(streams.iter().map(|info| info.cluster.as_ref()))));
        blocks
    };
    Ok(invocation.output.show_list(&streams, view)?)
}

fn blocks(streams: &[Row<StreamInfo>], is_raw: bool) -> Vec<Block> {
    if streams.is_empty() {
        return vec![Block::sentence("No streams")];
    }
    let mut blocks = vec![columns(streams).raw_if(is_raw).titled("Stream Report")];
    blocks.extend(replication(streams));
    blocks
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Order {
    Consumers,
    Messages,
    Storage,
    Bytes,
}

impl Args {
    /// `None` for the order of names, which the list has already.
    fn order(&self) -> Option<Order> {
        if self.consumers {
            Some(Order::Consumers)
        } else if self.messages {
            Some(Order::Messages)
        } else if self.storage {
            Some(Order::Storage)
        } else if self.name {
            None
        } else {
            Some(Order::Bytes)
        }
    }
}

fn columns(streams: &[Row<StreamInfo>]) -> Columns<'_, Row<StreamInfo>, Order> {
    Columns::sortable(streams)
        .text("Stream", |info| info.qualified(&info.config.name))
        .text("Storage", |info| info.config.storage)
        .sorts_by(Order::Storage, |a, b| a.config.storage.cmp(&b.config.storage))
        .text("Placement", |info| {
            let placement = info.config.placement.as_ref();
            placement
                .map_or_else(String::new, |placement| format!("{} {}", placement.cluster, placement.tags.join(" ")))
        })
        .minor()
        .count("Consumers", |info| info.state.consumer_count)
        .sorts_as(Order::Consumers)
        .count("Messages", |info| info.state.messages)
        .sorts_as(Order::Messages)
        .bytes("Bytes", |info| info.state.bytes)
        .sorts_as(Order::Bytes)
        .count("Lost", |info| info.state.lost.as_ref().map_or(0, LostStreamData::count))
        .count("Deleted", |info| info.state.num_deleted)
        .minor()
        .text("API Level", |info| level(&info.config.metadata))
        .minor()
        .text("Replicas", |info| peers(info.cluster.as_ref()))
}

/// The API level that an asset needs.
pub(crate) fn level(metadata: &BTreeMap<String, String>) -> String {
    metadata.get(jetstream_api::REQUIRED_LEVEL_KEY).cloned().unwrap_or_default()
}

/// The servers of an asset: the leader with `*`, those that are not current with `!`.
pub(crate) fn peers(cluster: Option<&ClusterInfo>) -> String {
    let Some(cluster) = cluster else { return String::new() };
    let leader = (!cluster.leader.is_empty()).then(|| PeerState::Leader.marked(&cluster.leader));
    let replica = |peer: &jetstream_api::PeerInfo| PeerState::of(peer).marked(&peer.name);
    leader.into_iter().chain(cluster.replicas.iter().map(replica)).collect::<Vec<_>>().join(", ")
}

/// How many streams or consumers each server leads.
pub(crate) fn leaders<'a>(clusters: impl Iterator<Item = Option<&'a ClusterInfo>>) -> Block {
    let mut counts: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    for cluster in clusters.flatten().filter(|cluster| !cluster.leader.is_empty()) {
        *counts.entry((&cluster.name, &cluster.leader)).or_default() += 1;
    }
    if counts.is_empty() {
        return Block::sentence("No leaders, because no stream is replicated");
    }
    let total: u64 = counts.values().sum();
    let rows: Vec<_> = counts.into_iter().collect();
    Columns::of(&rows)
        .text("Server", |((_, leader), _)| leader)
        .text("Cluster", |((cluster, _), _)| cluster)
        .count("Leads", |(_, count)| *count)
        .number("Share", |(_, count)| format!("{} %", count.saturating_mul(100) / total.max(1)))
        .titled("Leaders")
}

/// Which stream takes messages from which, in the language of Graphviz.
fn replication_graph(streams: &[Row<StreamInfo>]) -> String {
    // A name in quotes may hold anything but these two.
    let quoted = |name: &str| format!("\"{}\"", name.replace('\\', "\\\\").replace('"', "\\\""));
    let mut graph = "digraph replication {\n  rankdir=LR;\n  node [shape=box];\n".to_owned();
    for info in streams {
        let own = quoted(&info.qualified(&info.config.name));
        graph.push_str(&format!("  {own};\n"));
        let mirror = info.config.mirror.as_deref().into_iter().map(|mirror| ("mirror", mirror));
        for (kind, source) in mirror.chain(info.config.sources.iter().map(|source| ("source", source))) {
            let origin = match source.external.as_ref().map_or("", |external| external.api.as_str()) {
                "" => quoted(&info.qualified(&source.name)),
                api => quoted(&format!("{} ({api})", source.name)),
            };
            graph.push_str(&format!("  {origin} -> {own} [label={kind}];\n"));
        }
    }
    graph.push_str("}\n");
    graph
}

fn replication(streams: &[Row<StreamInfo>]) -> Option<Block> {
    let mut rows = Vec::new();
    for info in streams {
        rows.extend(upstreams(&info.qualified(&info.config.name), info.mirror.as_ref(), &info.sources));
    }
    let columns = Columns::of(&rows).text("Stream", |row| &row.stream);
    (!rows.is_empty()).then(|| upstream_columns(columns, "Source").titled("Replication Report"))
}

#[cfg(test)]
mod tests {
    use jetstream_api::{StreamConfig, StreamSource};

    use super::*;

    #[test]
    fn the_graph_shows_where_messages_come_from() {
        let source = |name: &str| StreamSource { name: name.to_owned(), ..StreamSource::default() };
        let config =
            StreamConfig { name: "ALL".to_owned(), sources: vec![source("A"), source("B")], ..StreamConfig::default() };
        let graph = replication_graph(&[StreamInfo { config, ..StreamInfo::default() }.into()]);
        assert!(graph.contains("  \"A\" -> \"ALL\" [label=source];\n  \"B\" -> \"ALL\" [label=source];\n"), "{graph}");
    }

    #[test]
    fn leaders_are_counted_by_server() {
        let led = |leader: &str| ClusterInfo { leader: leader.to_owned(), ..ClusterInfo::default() };
        let clusters = [led("a"), led("b"), led("a"), led("")];
        let text = leaders(clusters.iter().map(Some)).render(cmd_base::output::Style::default());
        assert!(text.contains("66 %") && text.contains("33 %"), "{text}");
        assert!(leaders([None].into_iter()).render(cmd_base::output::Style::default()).contains("No leaders"));
    }
}
