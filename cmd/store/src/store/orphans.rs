//! `nats-rs store orphans`: streams on disk beside those that the cluster assigns.

use clap::Subcommand;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Table};
use cmd_base::quantity;
use serde::Serialize;
use store::StoreDirectory;
use store_inspect::change::{orphan_reason, plan_set_aside};
use store_inspect::layout::StreamEntry;
use store_inspect::raft::assigned_streams;

use super::changing::{ChangeArgs, propose};
use super::place::{Place, StoreArgs, inspect_error, now};

/// Subcommands about unassigned streams.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List streams that are on disk but not assigned, which a server deletes at startup
    #[command(visible_alias = "list")]
    Ls(LsArgs),
    /// Move them out of the server's reach
    Quarantine(QuarantineArgs),
}

/// Arguments of `ls`.
#[derive(Debug, clap::Args)]
pub struct LsArgs {
    #[command(flatten)]
    store: StoreArgs,
}

/// Arguments of `quarantine`.
#[derive(Debug, clap::Args)]
pub struct QuarantineArgs {
    #[command(flatten)]
    store: StoreArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize)]
struct Row {
    account: String,
    stream: String,
}

/// Runs one of them.
pub(super) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Ls(args) => {
            let place = args.store.open(invocation)?;
            let of = |entry: StreamEntry| Row { account: entry.account, stream: entry.name };
            let rows: Vec<Row> = orphans(&place)?.into_iter().map(of).collect();
            invocation.output.show_list(&rows, view)?;
            if rows.is_empty() {
                return Ok(());
            }
            let text = format!("{} not assigned", quantity::counted(rows.len() as u64, "stream"));
            let error = CommandError::message(CommandErrorKind::Findings, text);
            Err(error.hint("keep them with 'nats-rs store orphans quarantine'"))
        }
        Command::Quarantine(args) => {
            let place = args.store.open(invocation)?;
            let plan = plan_set_aside(&place.root, &orphans(&place)?, now()).map_err(inspect_error)?;
            propose(&plan, &place, &args.change, None, invocation).await
        }
    }
}

fn orphans(place: &Place) -> Result<Vec<StreamEntry>, CommandError> {
    let mut streams = place.streams(&[])?;
    // Removals in the log are left out on purpose: the files do not show whether they were committed.
    if let Some(assigned) = assigned_streams(&place.root, &place.keys).map_err(inspect_error)? {
        streams.retain(|entry| !assigned.contains_key(&(entry.account.clone(), entry.name.clone())));
        return Ok(streams);
    }
    if !StoreDirectory::new(place.root.disk.clone(), &place.root.store_dir, None).is_clustered() {
        let message = "the store has no assignments, because it does not belong to a clustered server";
        return Err(CommandError::message(CommandErrorKind::NotFound, message));
    }
    let mut orphans = Vec::new();
    for entry in streams {
        orphans.extend(orphan_reason(&place.root, &entry).map_err(inspect_error)?.map(|_| entry));
    }
    Ok(orphans)
}

fn view(rows: &[Row]) -> Vec<Block> {
    if rows.is_empty() {
        return vec![Block::sentence("All streams are assigned.")];
    }
    let mut metadata = Table::new().text("Account").text("Stream");
    rows.iter().for_each(|row| metadata.push([row.account.clone(), row.stream.clone()]));
    vec![Block::Table(metadata)]
}
