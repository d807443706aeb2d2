//! `nats-rs server report jetstream`.

use client::survey::{MetaGroup, Survey};
use client::{JetStreamRow, RowServer, ServerSelection, ServerSource, jetstream_rows};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::system_account::system_error;
use monitor_api::JszOptions;
use monitor_api::server_subject::ServerRequest;

use super::ReportArgs;
use crate::meta::{peer_columns, warning};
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
    let account = invocation.find_account(source, args.account.as_deref()).await?;
    let options = match &account {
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
    columns(&rows, args.leaders).order(&args.sort).apply(&mut rows);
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
    let mut blocks = vec![columns(rows, has_leaders).titled("JetStream Summary")];
    for group in groups {
        let title =
            if group.domain.is_empty() { "Meta Group".to_owned() } else { format!("Meta Group of {}", group.domain) };
        blocks.push(peer_columns(&group.peers).titled(title));
        blocks.extend(warning(group).map(|text| Block::sentence(format!("Warning: {text}"))));
    }
    blocks
}

fn columns(rows: &[JetStreamRow], has_leaders: bool) -> Columns<'_, JetStreamRow, &str> {
    let if_up = |value: fn(&JetStreamRow) -> u64| move |row: &JetStreamRow| (!is_down(row)).then(|| value(row));
    Columns::sortable(rows)
        .unknown_as("-")
        .text("Server", |row| format!("{}{}", row.at.server, if row.is_leader { "*" } else { "" }))
        .sorts_by("name", |a, b| a.at.server.cmp(&b.at.server))
        .text("Cluster", |row| &row.at.cluster)
        .sorts_as("cluster")
        .minor()
        .text("Domain", |row| &row.domain)
        .minor()
        .count("Streams", if_up(|row| row.streams))
        .sorts_as("streams")
        .count("Consumers", if_up(|row| row.consumers))
        .sorts_as("consumers")
        .count("Messages", if_up(|row| row.messages))
        .sorts_as("msgs")
        .bytes("Bytes", if_up(|row| row.bytes))
        .sorts_as("bytes")
        .sorts_as("mbytes")
        .bytes("Memory", if_up(|row| row.stats.memory_bytes))
        .sorts_as("mem")
        .minor()
        .bytes("File", if_up(|row| row.stats.storage_bytes))
        .sorts_as("file")
        .sorts_as("store")
        .minor()
        .count("API Req", if_up(|row| row.stats.api.total))
        .sorts_as("api")
        .minor()
        .count("API Err", if_up(|row| row.stats.api.errors))
        .sorts_as("err")
        .count("Streams Led", if_up(|row| row.streams_leader))
        .only_if(has_leaders)
        .count("Consumers Led", if_up(|row| row.consumers_leader))
        .only_if(has_leaders)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_order_has_a_column() {
        for order in ORDERS {
            columns(&[], false).order(order);
        }
    }
}
