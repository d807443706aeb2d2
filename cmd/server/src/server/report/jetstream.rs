//! `nats-rs server report jetstream`.

use client::survey::{MetaGroup, Survey};
use client::{JetStreamRow, RowServer, ServerSelection, ServerSource, jetstream_rows};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Table};
use cmd_base::quantity;
use cmd_base::system_account::system_error;
use monitor_api::JszOptions;
use monitor_api::server_subject::ServerRequest;

use super::ReportArgs;
use crate::meta::{peer_table, warning};
use crate::server::CompactFlags;

/// The most streams of an account that a server lists.
const STREAMS_MAX: i64 = 10_000;

/// What rows can be ordered by.
const ORDERS: [&str; 12] =
    ["cluster", "name", "streams", "consumers", "msgs", "bytes", "mbytes", "mem", "file", "store", "api", "err"];

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Sort order
    #[arg(long, value_name = "FIELD", value_parser = ORDERS, default_value = "cluster")]
    sort: String,
    /// Only JetStream usage of this account
    #[arg(long)]
    account: Option<String>,
    /// Also show the number of streams that each server leads
    #[arg(short, long)]
    leaders: bool,
    #[command(flatten)]
    compact: CompactFlags,
    #[command(flatten)]
    pub(super) common: ReportArgs,
}

pub(super) async fn run(args: &Args, source: &ServerSource, invocation: &mut Invocation) -> Result<(), CommandError> {
    let servers = args.common.selection();
    let options = match &args.account {
        Some(account) => {
            JszOptions { account: account.clone(), streams: true, limit: STREAMS_MAX, ..JszOptions::default() }
        }
        None => JszOptions { raft_groups: args.leaders, ..JszOptions::default() },
    };
    let answers = source.ask(ServerRequest::Jsz, &options, &servers, None).await.map_err(system_error)?;
    // A server that was not queried looks the same as one that is down.
    let groups = if servers == ServerSelection::All { Survey::new(answers.clone()).meta_groups() } else { Vec::new() };
    let mut rows = jetstream_rows(answers);
    for (group, peer) in groups.iter().flat_map(|group| group.peers.iter().map(move |peer| (group, peer))) {
        match rows.iter_mut().find(|row| row.at.server == peer.name && row.domain == group.domain) {
            Some(row) => row.meta = Some(peer.clone()),
            None => rows.push(JetStreamRow {
                at: RowServer { server: peer.name.clone(), ..RowServer::default() },
                domain: group.domain.clone(),
                meta: Some(peer.clone()),
                ..JetStreamRow::default()
            }),
        }
    }
    rows.sort_by(|a, b| (&a.at.cluster, &a.at.server).cmp(&(&b.at.cluster, &b.at.server)));
    ReportArgs::sort(&mut rows, &args.sort);
    rows.sort_by_key(is_down);
    args.common.arrange(&mut rows, usize::MAX);
    Ok(invocation.output.show_list(&rows, |rows| view(rows, &groups, args.leaders))?)
}

fn is_down(row: &JetStreamRow) -> bool {
    row.at.server_id.is_empty()
}

fn view(rows: &[JetStreamRow], groups: &[MetaGroup], has_leaders: bool) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("JetStream is disabled on all servers.")];
    }
    let mut table = Table::titled("JetStream Summary")
        .text("Server")
        .text("Cluster")
        .minor()
        .text("Domain")
        .minor()
        .number("Streams")
        .number("Consumers")
        .number("Messages")
        .number("Bytes")
        .number("Memory")
        .minor()
        .number("File")
        .minor()
        .number("API Req")
        .minor()
        .number("API Err");
    if has_leaders {
        table = table.number("Streams Led").number("Consumers Led");
    }
    for row in rows {
        let mark = if row.is_leader { "*" } else { "" };
        let mut cells = vec![
            format!("{}{mark}", row.at.server),
            row.at.cluster.clone(),
            row.domain.clone(),
            quantity::count(row.streams),
            quantity::count(row.consumers),
            quantity::count(row.messages),
            quantity::bytes(row.bytes),
            quantity::bytes(row.stats.memory_bytes),
            quantity::bytes(row.stats.storage_bytes),
            quantity::count(row.stats.api.total),
            quantity::count(row.stats.api.errors),
        ];
        if has_leaders {
            cells.extend([quantity::count(row.streams_leader), quantity::count(row.consumers_leader)]);
        }
        if is_down(row) {
            cells.iter_mut().skip(3).for_each(|cell| "-".clone_into(cell));
        }
        table.push(cells);
    }
    let mut blocks = vec![Block::Table(table)];
    for group in groups {
        let title =
            if group.domain.is_empty() { "Meta Group".to_owned() } else { format!("Meta Group of {}", group.domain) };
        blocks.push(peer_table(Table::titled(title), &group.peers));
        blocks.extend(warning(group).map(|text| Block::sentence(format!("Warning: {text}"))));
    }
    blocks
}
