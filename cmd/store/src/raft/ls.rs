//! `nats-rs raft ls`.

use std::path::{Path, PathBuf};

use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use serde::Serialize;
use serde_json::Value;

use super::Groups;
use super::state::{Log, condition};
use crate::store::{KeyArgs, StoreArgs, inspect_error};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Server's store_dir, or the jetstream directory in it; without it, running servers are queried
    pub dir: Option<PathBuf>,
    /// Only groups of this account
    #[arg(long, value_name = "NAME")]
    pub account: Option<String>,
    #[command(flatten)]
    keys: KeyArgs,
}

#[derive(Debug, Serialize)]
struct Row {
    group: String,
    /// What it replicates, as `stream ORDERS of APP`.
    replicates: String,
    term: u64,
    peers: u64,
    snapshot_index: u64,
    /// Only for groups of nats-rs, whose logs are read in any case.
    #[serde(skip_serializing_if = "Option::is_none")]
    log: Option<Log>,
    #[serde(skip_serializing_if = "Option::is_none")]
    condition: Option<&'static str>,
}

/// Lists the groups of the store in `dir`.
pub fn run(dir: &Path, args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut rows = Vec::new();
    let groups = Groups::of(&StoreArgs::new(dir.to_owned(), args.account.clone(), args.keys.clone()), &[], invocation)?;
    for group in &groups.readers {
        rows.push(Row {
            group: group.name().to_owned(),
            replicates: group.replicates().map(asset_text).unwrap_or_default(),
            // What cannot be read is told by 'raft verify'.
            term: group.term_vote().ok().flatten().map_or(0, |found| found.term),
            peers: group.peers().ok().flatten().map_or(0, |found| found.peers.len() as u64),
            snapshot_index: group.snapshots().map_err(inspect_error)?.last().map_or(0, |file| file.index),
            log: None,
            condition: None,
        });
    }
    rows.extend(groups.open_own().map(|open| Row {
        group: open.group.name.clone(),
        replicates: open.group.replicates(),
        term: open.log().map_or(0, |chosen| chosen.log.state.term),
        peers: open.membership().members.len() as u64,
        snapshot_index: open.snapshot().map_or(0, |snapshot| snapshot.point.index),
        log: Some(Log::of(&open)),
        condition: Some(condition(&open)),
    }));
    Ok(invocation.output.show_list(&rows, |rows| {
        match (&groups.cluster, rows) {
            (None, []) => return vec![Block::sentence("The store has no Raft groups: its server is not clustered.")],
            (Some(_), []) => return vec![Block::sentence("The store has no Raft groups of this account.")],
            _ => {}
        }
        let columns = Columns::of(rows)
            .text("Group", |row| &row.group)
            .text("Replicates", |row| &row.replicates)
            .number("Term", |row| row.term)
            .number("Peers", |row| row.peers);
        let Some(cluster) = &groups.cluster else {
            return vec![columns.number("Snapshot", |row| row.snapshot_index).untitled()];
        };
        let columns = columns
            .minor()
            .number("Snapshot", |row| row.snapshot_index)
            .minor()
            .number("Last", |row| row.log.as_ref().map_or_else(String::new, |log| log.last_index.to_string()))
            .text("State", |row| row.condition.unwrap_or_default());
        match cluster.own_name() {
            Some(name) => vec![columns.titled(format!("Raft groups of {name}"))],
            None => vec![columns.untitled()],
        }
    })?)
}

/// What a group's metadata says of it.
pub(super) fn asset_text(metadata: &Value) -> String {
    let text = |name: &str| metadata.get(name).and_then(Value::as_str).unwrap_or_default();
    match (text("type"), text("consumer")) {
        ("", _) => String::new(),
        (kind, "") => format!("{kind} {} of {}", text("stream"), text("account")),
        (kind, consumer) => format!("{kind} {consumer} of stream {} of {}", text("stream"), text("account")),
    }
}
