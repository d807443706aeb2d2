//! `nats-rs store repair plan|apply|undo` and `store prepare-for-go`.

use std::fs;
use std::path::{Path, PathBuf};

use clap::Subcommand;
use cmd_base::document::read_text;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, View};
use cmd_base::quantity;
use cmd_base::shell;
use serde::Serialize;
use store_format::cipher::ServerKey;
use store_inspect::InspectError;
use store_inspect::change::{Extent, Plan, UndoEntry, discard, plan_repair, undo, undo_entries, undo_loss};
use store_inspect::consumer::ConsumerReader;
use store_inspect::finding::Severity;

use super::changing::{
    ChangeArgs, PlanView, StoppedArgs, carry_out, check_solved, propose, replay_journal, unsolved_text, write_plan,
};
use super::consumer::warn_of_switches;
use super::own_settings::warn_of_own_settings;
use super::place::{Place, StoreArgs, inspect_error, now, read_key};
use super::verify::BeyondMessages;
use super::{give_back, in_use, journal};

/// Repair subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Find damage and write a repair plan
    Plan(PlanArgs),
    /// Apply a repair plan
    Apply(ApplyArgs),
    /// Undo a change, or list the changes that can be undone
    Undo(UndoArgs),
}

/// Arguments of `plan`.
#[derive(Debug, clap::Args)]
pub struct PlanArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Streams to repair; default: all
    streams: Vec<String>,
    /// Write the plan to a file, for 'store repair apply'
    #[arg(long, value_name = "FILE")]
    plan_file: Option<PathBuf>,
}

/// Arguments of `apply`.
#[derive(Debug, clap::Args)]
pub struct ApplyArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Plan file
    plan: PathBuf,
    /// File with the new key, for plans that change the key
    #[arg(long, value_name = "FILE")]
    new_key_file: Option<PathBuf>,
    #[command(flatten)]
    stopped: StoppedArgs,
}

/// Arguments of `undo`.
#[derive(Debug, clap::Args)]
pub struct UndoArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Change to undo; default: list all
    change: Option<String>,
    /// Delete the saved files of this change; it can no longer be undone
    #[arg(long, requires = "change", help_heading = "Changing the store")]
    discard: bool,
    #[command(flatten)]
    stopped: StoppedArgs,
}

/// Arguments of `prepare-for-go`.
///
/// Without options, completes the files of a single server that was not stopped cleanly.
///
/// With `--cluster`, gives a cluster to nats-server in two passes. Stop all servers, and run it with `--report` on each. Then
/// copy all reports to each server, and run it with `--reports`. Start nats-server under the same server names.
#[derive(Debug, clap::Args)]
pub struct PrepareArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Streams to prepare; default: all
    streams: Vec<String>,
    /// Server's configuration; names the settings in it that nats-server rejects
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    #[command(flatten)]
    cluster: give_back::Args,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Runs one of them.
pub(super) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Plan(args) => plan(&args, invocation),
        Command::Apply(args) => apply(&args, invocation),
        Command::Undo(args) => take_back(&args, invocation).await,
    }
}

fn plan(args: &PlanArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.open(invocation)?;
    let plan = make_plan(&place, &args.streams, Extent::All, invocation)?;
    if let Some(path) = &args.plan_file {
        write_plan(&plan, path)?;
    }
    invocation.output.show(&PlanView(&plan))?;
    if plan.is_empty() && plan.unsolved.is_empty() {
        return Ok(());
    }
    let changes = format!("{} planned", quantity::counted(plan.actions.len() as u64, "change"));
    let message = match (plan.is_empty(), plan.unsolved.is_empty()) {
        (true, _) => unsolved_text(&plan),
        (false, true) => changes,
        (false, false) => format!("{changes}, {}", unsolved_text(&plan)),
    };
    let error = CommandError::message(CommandErrorKind::Findings, message);
    if plan.is_empty() {
        return Err(error);
    }
    let dir = place.root.store_dir.to_string_lossy();
    Err(match args.plan_file.as_ref().map(|path| path.to_string_lossy()) {
        Some(path) => error.hint_command(
            "stop the server, then apply the plan",
            shell::Command::new(["store", "repair", "apply"]).name(&dir).name(&path),
        ),
        None => error.hint_command(
            "write the plan to a file, with which it can be applied",
            shell::Command::new(["store", "repair", "plan"]).name(&dir).option("--plan-file", "plan.json"),
        ),
    })
}

fn make_plan(place: &Place, names: &[String], extent: Extent, invocation: &Invocation) -> Result<Plan, CommandError> {
    let streams = match extent {
        Extent::All => place.if_any_unlocked(place.streams(names)?)?,
        Extent::ForGo => place.unlocked(place.streams(names)?, invocation)?,
    };
    let mut total = 0;
    for entry in &streams {
        let dir = place.root.stream_dir(&entry.account, &entry.name);
        total += place.root.files_below(&dir).map_err(inspect_error)?.iter().map(|(_, len)| len).sum::<u64>();
    }
    let progress = invocation.progress(true);
    let bar = progress.byte_bar("verify", total);
    let plan = plan_repair(&place.root, &streams, &place.keys, extent, now(), &mut |bytes| bar.inc(bytes));
    progress.clear();
    let mut plan = plan.map_err(inspect_error)?;
    if extent == Extent::All {
        let beyond = BeyondMessages::of(place, &streams, names)?;
        for found in beyond.findings.iter().filter(|found| found.severity != Severity::Note) {
            plan.leave(found);
        }
    }
    Ok(plan)
}

fn apply(args: &ApplyArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.find()?;
    let plan = read_plan(&args.plan)?;
    let named = fs::canonicalize(&plan.store_dir).unwrap_or_else(|_| PathBuf::from(&plan.store_dir));
    let here = fs::canonicalize(&place.root.store_dir).unwrap_or_else(|_| place.root.store_dir.clone());
    if named != here {
        let message = format!("the plan was made for {}", plan.store_dir);
        return Err(CommandError::message(CommandErrorKind::Refused, message).hint("create a new plan for this store"));
    }
    // Also for an empty plan: one of `prepare-for-go` relies on it.
    replay_journal(&place, &args.stopped, invocation)?;
    if plan.is_empty() {
        invocation.output.show(&PlanView(&plan))?;
        return check_solved(&plan);
    }
    let new_key = args.new_key_file.as_deref().map(read_key).transpose()?.map(|key| ServerKey::new(&key));
    carry_out(&plan, &place, &args.stopped, new_key, invocation)?;
    check_solved(&plan)
}

/// What was given up.
#[derive(Debug, Serialize)]
struct Discarded<'a> {
    id: &'a str,
    freed_bytes: u64,
}

impl View for Discarded<'_> {
    fn view(&self) -> Vec<Block> {
        vec![Block::sentence(format!("{} freed", quantity::bytes(self.freed_bytes)))]
    }
}

fn read_plan(path: &Path) -> Result<Plan, CommandError> {
    let failed = |reason: String| {
        CommandError::message(CommandErrorKind::Failed, format!("cannot read the plan {}: {reason}", path.display()))
    };
    serde_json::from_str(&read_text(path)?).map_err(|error| failed(error.to_string()))
}

async fn take_back(args: &UndoArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let place = args.store.find()?;
    let Some(id) = &args.change else {
        let entries = undo_entries(&place.root).map_err(inspect_error)?;
        return Ok(invocation.output.show_list(&entries, undo_view)?);
    };
    if args.discard {
        invocation.confirm(&format!("Delete the saved files of {id}? It can no longer be undone")).await?;
        let freed_bytes = discard(&place.root, id).map_err(inspect_error)?;
        return Ok(invocation.output.show(&Discarded { id, freed_bytes })?);
    }
    let _held = in_use::hold(&place.root, args.stopped.server_stopped, |line| invocation.remark(line))?;
    let failed = |error| {
        let is_unknown = matches!(error, InspectError::NotFound { .. });
        if !is_unknown {
            return inspect_error(error);
        }
        let list = shell::Command::new(["store", "repair", "undo"]).name(&place.root.store_dir.to_string_lossy());
        CommandError::new(CommandErrorKind::NotFound, error).hint_command("list the changes that can be undone", list)
    };
    if let Some(loss) = undo_loss(&place.root, id).map_err(failed)? {
        invocation.remark(&format!("warning: undoing this change loses {loss}"));
        invocation.confirm("Undo it anyway?").await?;
    }
    let steps = undo(&place.root, id).map_err(failed)?;
    let text = format!("{} undone\n", quantity::counted(steps, "step"));
    if invocation.output.is_table() {
        return Ok(invocation.output.text(&text)?);
    }
    let entries = undo_entries(&place.root).map_err(inspect_error)?;
    let undone: Vec<UndoEntry> = entries.into_iter().filter(|entry| entry.id == *id).collect();
    Ok(invocation.output.show_list(&undone, undo_view)?)
}

fn undo_view(entries: &[UndoEntry]) -> Vec<Block> {
    if entries.is_empty() {
        return vec![Block::sentence("There are no changes to undo in this store.")];
    }
    let table = Columns::of(entries)
        .text("Change", |entry| &entry.id)
        .text("What", |entry| &entry.title)
        .text("When", |entry| &entry.created)
        .number("Steps", |entry| entry.steps)
        .minor()
        .bytes("Kept", |entry| entry.bytes)
        .text("State", |entry| match (entry.is_undone, entry.is_cut_short) {
            (true, _) => "undone",
            (false, true) => "incomplete",
            (false, false) => "done",
        })
        .untitled();
    let rest = "Undo a change by giving its name after the directory; add --discard to delete its saved files instead.";
    vec![table, Block::sentence(rest)]
}

/// Prepares a store for nats-server.
pub(super) async fn prepare_for_go(args: &PrepareArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let change = &args.change;
    let place = match args.cluster.cluster {
        true => change.open_replaying(&args.store, invocation)?,
        false => change.open(&args.store, invocation)?,
    };
    warn_of_own_settings(args.config.as_deref(), invocation)?;
    if args.cluster.cluster {
        return give_back::run(&args.cluster, &place, change, invocation).await;
    }
    store_inspect::refuse_cluster_for_go(&place.root).map_err(inspect_error)?;
    let plan = make_plan(&place, &args.streams, Extent::ForGo, invocation)?;
    for entry in place.streams(&args.streams)? {
        for name in &entry.consumers {
            let reader = ConsumerReader::open(&place.root, &entry, name, &place.keys).map_err(inspect_error)?;
            if let Some(meta) = reader.meta().json() {
                warn_of_switches(&entry.name, name, meta, invocation);
            }
        }
    }
    propose(&plan, &place, change, None, invocation).await?;
    if change.is_dry_run() && journal::missing_writes(&place.root.paths())? > 0 {
        return Err(CommandError::message(CommandErrorKind::Findings, "the journal has to be replayed"));
    }
    Ok(())
}
