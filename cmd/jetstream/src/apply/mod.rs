//! `nats-rs apply|diff|export-config`: streams, consumers, buckets and object stores as a file describes them.

mod defaults;
mod document;
mod export;
mod files;
mod ownership;
mod planner;
mod step;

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
use self::planner::{Plan, Planner};
use self::step::{Action, Step};

/// Arguments of `apply`.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    file: FileArgument,
    #[command(flatten)]
    rules: Rules,
    /// Only print the differences; exit status 4 if there are any
    #[arg(long)]
    dry_run: bool,
}

/// Arguments of `diff`.
#[derive(Debug, clap::Args)]
pub struct DiffArgs {
    #[command(flatten)]
    file: FileArgument,
    #[command(flatten)]
    rules: Rules,
}

#[derive(Debug, clap::Args)]
#[group(required = true, multiple = true)]
struct FileArgument {
    /// YAML or JSON files, or directories with such files; -: standard input
    #[arg(value_name = "FILE")]
    path: Vec<PathBuf>,
    /// The same as FILE; can be repeated
    #[arg(short, long, value_name = "FILE")]
    file: Vec<PathBuf>,
}

/// What happens to the settings and assets that the files omit.
#[derive(Debug, clap::Args)]
struct Rules {
    /// Delete the streams, buckets and object stores that the files omit, and the omitted consumers of their streams
    #[arg(long)]
    prune: bool,
    /// Reset the settings that the files omit, except replicas and placement; by default they stay unchanged
    #[arg(long)]
    exact: bool,
    /// Team that owns what the files describe; --prune deletes only its assets, and one of another team is an error
    #[arg(long, value_name = "TEAM", value_parser = ownership::team)]
    owner: Option<String>,
}

impl FileArgument {
    /// Reads all files, and compares them with the account.
    async fn plan(&self, rules: &Rules, invocation: &Invocation) -> Result<(Plan, JetStream), CommandError> {
        let document = Document::read(self.path.iter().chain(&self.file).cloned().collect()).await?;
        if rules.prune {
            document.check_prunable()?;
        }
        let jetstream = invocation.jetstream().await?;
        let plan = Planner::plan(&document, &jetstream, rules).await?;
        for sentence in &plan.kept {
            invocation.remark(sentence);
        }
        Ok((plan, jetstream))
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
    let (Plan { steps, mistake, .. }, jetstream) = args.file.plan(&args.rules, invocation).await?;
    step::check_supported(&steps, &jetstream).await?;
    if args.dry_run {
        return dry_run(steps, &jetstream, invocation).await;
    }
    if let Some(mistake) = mistake {
        return Err(CommandError::usage(mistake).hint("nothing was changed"));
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
    let (Plan { steps, .. }, _) = args.file.plan(&args.rules, invocation).await?;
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
        return vec![Block::sentence("No changes")];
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
