//! `nats-rs apply|diff|export-config`: streams, consumers, buckets and object stores as a file describes them.

mod document;
mod export;
mod plan;

use std::path::PathBuf;

use client::{DryRun, JetStream};
use cmd_base::edit::{Change, DIFFERENT};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use jetstream_api::StreamConfig;
use serde::Serialize;

use self::document::Document;
pub use self::export::{Args as ExportArgs, run as export};
use self::plan::{Action, Step};

/// Arguments of `apply`.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    file: FileArgument,
    /// Delete the streams, buckets and object stores that the file omits, and the omitted consumers of its streams
    #[arg(long)]
    prune: bool,
    /// Only print the differences; exit status 4 if there are any
    #[arg(long)]
    dry_run: bool,
}

/// Arguments of `diff`.
#[derive(Debug, clap::Args)]
pub struct DiffArgs {
    #[command(flatten)]
    file: FileArgument,
    /// Also report what apply --prune would delete
    #[arg(long)]
    prune: bool,
}

#[derive(Debug, clap::Args)]
#[group(required = true, multiple = false)]
struct FileArgument {
    /// YAML or JSON file; -: standard input. Settings that it omits stay unchanged
    #[arg(value_name = "FILE")]
    path: Option<PathBuf>,
    /// The same as FILE; can be repeated, and all files count
    #[arg(short, long, value_name = "FILE")]
    file: Vec<PathBuf>,
}

impl FileArgument {
    fn paths(&self) -> Vec<PathBuf> {
        self.path.iter().chain(&self.file).cloned().collect()
    }
}

/// What was or would be done to one thing.
#[derive(Debug, Serialize)]
struct Outcome {
    #[serde(flatten)]
    step: Step,
    is_done: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

/// Makes everything as the file says; doing it again changes nothing.
pub async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let document = Document::read(args.file.paths()).await?;
    let jetstream = invocation.jetstream().await?;
    let steps = plan::plan(&document, &jetstream, args.prune).await?;
    plan::check_supported(&steps, &jetstream).await?;
    if args.dry_run {
        return dry_run(steps, &jetstream, invocation).await;
    }
    let changes = blocks(steps.iter().filter(|step| step.action != Action::Unchanged).map(Row::planned), "Changes");
    let deletions = steps.iter().filter(|step| step.action == Action::Delete).count();
    let updates = steps.iter().filter(|step| step.action == Action::Update).count();
    if deletions > 0 {
        let names: Vec<&str> =
            steps.iter().filter(|step| step.action == Action::Delete).map(|step| step.name.as_str()).collect();
        let question = format!("Delete {} with all their contents, and change {updates}?", names.join(", "));
        invocation.confirm_changes(&changes, &question).await?;
    } else if updates > 0 {
        let question = format!("Change {}?", cmd_base::quantity::counted(updates as u64, "asset"));
        invocation.confirm_changes(&changes, &question).await?;
    }
    let mut outcomes = Vec::new();
    let mut failures = Vec::new();
    for step in steps {
        let done =
            if step.action == Action::Unchanged { Ok(false) } else { step.carry_out(&jetstream).await.map(|()| true) };
        let (is_done, error) = match done {
            Ok(is_done) => (is_done, None),
            Err(error) => {
                let open = if error.leaves_outcome_open() { "; it is unknown whether the change was made" } else { "" };
                let text = format!("{error}{open}");
                failures.push(CommandError::from(error));
                (false, Some(text))
            }
        };
        outcomes.push(Outcome { step, is_done, error });
    }
    invocation.output.show_list(&outcomes, |outcomes| blocks(outcomes.iter().map(Row::of), "Applied"))?;
    // The changes are made, so a failure to list the streams only costs the warnings.
    if outcomes.iter().any(|outcome| outcome.step.can_have_warnings())
        && let Ok(listed) = jetstream.streams("").await
    {
        warn(&outcomes, &listed.items.into_iter().map(|info| info.config).collect::<Vec<_>>(), invocation);
    }
    CommandError::of_many(failures, outcomes.len(), "nothing could be applied", "could not be applied")
}

/// Shows what `apply` would do.
pub async fn diff(args: &DiffArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let document = Document::read(args.file.paths()).await?;
    let jetstream = invocation.jetstream().await?;
    let steps = plan::plan(&document, &jetstream, args.prune).await?;
    let outcomes: Vec<Outcome> = steps.into_iter().map(|step| Outcome { step, is_done: false, error: None }).collect();
    show_plan(&outcomes, invocation)?;
    status_of(&outcomes)
}

/// Shows what would be changed, and fails if the server would reject a part of it.
async fn dry_run(steps: Vec<Step>, jetstream: &JetStream, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut dry_run = DryRun::of(jetstream).await?;
    let mut outcomes = Vec::new();
    let mut failures = Vec::new();
    for step in steps {
        let error = step.try_out(&mut dry_run).await.err();
        let text = error.as_ref().map(ToString::to_string);
        if let Some(error) = error {
            failures.push(CommandError::from(error));
        }
        outcomes.push(Outcome { step, is_done: false, error: text });
    }
    show_plan(&outcomes, invocation)?;
    warn(&outcomes, dry_run.streams(), invocation);
    CommandError::of_many(failures, outcomes.len(), "the server would reject this", "would be rejected by the server")?;
    status_of(&outcomes)
}

/// Warns of consumers whose dead letters these streams would not keep, or whose filters do not fit them.
fn warn(outcomes: &[Outcome], streams: &[StreamConfig], invocation: &Invocation) {
    let steps = outcomes.iter().filter(|outcome| outcome.error.is_none()).map(|outcome| &outcome.step);
    for warning in steps.flat_map(|step| step.warnings(streams)) {
        invocation.remark(&warning);
    }
}

fn show_plan(outcomes: &[Outcome], invocation: &mut Invocation) -> Result<(), CommandError> {
    Ok(invocation.output.show_list(outcomes, |outcomes| blocks(outcomes.iter().map(Row::of), "Changes"))?)
}

fn status_of(outcomes: &[Outcome]) -> Result<(), CommandError> {
    let differs = outcomes.iter().any(|outcome| outcome.step.action != Action::Unchanged);
    if differs { Err(CommandError::status(DIFFERENT)) } else { Ok(()) }
}

/// A row for people.
struct Row<'a> {
    step: &'a Step,
    error: Option<&'a str>,
}

impl<'a> Row<'a> {
    fn planned(step: &'a Step) -> Self {
        Self { step, error: None }
    }

    fn of(outcome: &'a Outcome) -> Self {
        Self { step: &outcome.step, error: outcome.error.as_deref() }
    }
}

fn blocks<'a>(rows: impl Iterator<Item = Row<'a>>, title: &str) -> Vec<Block> {
    let rows: Vec<Row> = rows.collect();
    if rows.is_empty() {
        return vec![Block::sentence("The file is empty, and so is the account")];
    }
    let table = Columns::of(&rows)
        .text("Kind", |row| row.step.kind)
        .text("Name", |row| &row.step.name)
        .text("Action", |row| row.step.action.word())
        .lines("Settings", |row| {
            let failed = row.error.map(|error| format!("failed: {error}"));
            row.step.changes.iter().map(Change::to_text).chain(row.step.removals.clone()).chain(failed).collect()
        })
        .titled(title);
    vec![table]
}

/// A file could not be used.
fn wrong_file(path: &std::path::Path, what: impl std::fmt::Display) -> CommandError {
    cmd_base::document::wrong_file(path, what).hint("create a file with 'nats-rs export-config'")
}
