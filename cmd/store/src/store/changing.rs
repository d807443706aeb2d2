//! What all changing commands share: the plan is shown, confirmed, carried out, and can be taken back.

use std::path::PathBuf;

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::local_file;
use cmd_base::output::{Block, View};
use cmd_base::quantity;
use cmd_base::shell;
use serde::Serialize;
use store_format::cipher::ServerKey;
use store_inspect::change::{Applied, Changer, Plan, Summary, apply};
use store_inspect::layout::list_or_none;

use super::in_use;
use super::place::{Place, StoreArgs, inspect_error, now};

/// How a change is made.
#[derive(Clone, Debug, clap::Args)]
#[command(next_help_heading = "Changing the store")]
pub(super) struct ChangeArgs {
    /// Only print the plan; exit status 4 if it contains changes
    #[arg(long)]
    dry_run: bool,
    /// Write the plan to a file, for 'store repair apply'
    #[arg(long, value_name = "FILE")]
    plan_file: Option<PathBuf>,
    #[command(flatten)]
    pub(super) stopped: StoppedArgs,
}

impl ChangeArgs {
    pub(super) fn is_dry_run(&self) -> bool {
        self.dry_run
    }

    fn only_plans(&self) -> bool {
        self.dry_run || self.plan_file.is_some()
    }

    /// Finds the store that is to be changed. A plan must be made of complete blocks, so this replays the journal first.
    pub(super) fn open(&self, store: &StoreArgs, invocation: &Invocation) -> Result<Place, CommandError> {
        if self.only_plans() { store.open(invocation) } else { self.open_replaying(store, invocation) }
    }

    /// The same for a command that writes to the store even for its plan.
    pub(super) fn open_replaying(&self, store: &StoreArgs, invocation: &Invocation) -> Result<Place, CommandError> {
        let place = store.find()?;
        replay_journal(&place, &self.stopped, invocation)?;
        // Only for its warnings: changes must never go to a view.
        place.clone().into_view(invocation);
        Ok(place)
    }
}

/// Replays the journal that a crash has left, unless a server has the store open.
pub(super) fn replay_journal(
    place: &Place,
    stopped: &StoppedArgs,
    invocation: &Invocation,
) -> Result<(), CommandError> {
    let root = &place.root;
    let files = list_or_none(&*root.disk, &root.resolve(store::JOURNAL_DIRECTORY)).map_err(inspect_error)?;
    if files.is_empty() || !in_use::survey(root).holders.is_empty() {
        return Ok(());
    }
    in_use::hold(root, stopped.server_stopped, |line| invocation.remark(line)).map(drop)
}

/// Whether servers are known to be stopped.
#[derive(Clone, Debug, clap::Args)]
pub(super) struct StoppedArgs {
    /// Assert that no server uses the store
    #[arg(long)]
    pub(super) server_stopped: bool,
}

/// A plan for people and programs.
#[derive(Debug, Serialize)]
pub(super) struct PlanView<'a>(pub(super) &'a Plan);

impl PlanView<'_> {
    fn text(&self) -> String {
        let Self(plan) = self;
        if let Some(summary) = &plan.summary {
            return summary_text(plan, summary);
        }
        let mut text = match (plan.is_empty(), plan.unsolved.is_empty()) {
            (true, true) => return "No changes.\n".to_owned(),
            (true, false) => String::new(),
            (false, _) => format!("Plan: {} of {}\n", plan.title, plan.store_dir),
        };
        for (at, planned) in plan.actions.iter().enumerate() {
            text.push_str(&format!("  {}. {}\n", at + 1, planned.does));
            if !planned.loses.is_empty() {
                text.push_str(&format!("     loses: {}\n", planned.loses));
            }
        }
        if !plan.unsolved.is_empty() {
            text.push_str("Cannot be repaired by a plan:\n");
        }
        for unsolved in &plan.unsolved {
            text.push_str(&format!("  {}: {}\n     next: {}\n", unsolved.file, unsolved.message, unsolved.next));
        }
        text
    }
}

/// Begins with the losses, and fits a screen however many streams the store has.
fn summary_text(plan: &Plan, summary: &Summary) -> String {
    const LINES_MAX: usize = 8;
    const LINE_LEN_MAX: usize = 300;
    let mut is_cut = false;
    let mut list = |lines: &[String]| {
        let mut text = String::new();
        for line in lines.iter().take(LINES_MAX) {
            let cut = line.char_indices().nth(LINE_LEN_MAX).and_then(|(at, _)| line.get(..at));
            is_cut |= cut.is_some();
            text.push_str(&cut.map_or_else(|| format!("  - {line}\n"), |start| format!("  - {start} ...\n")));
        }
        if lines.len() > LINES_MAX {
            is_cut = true;
            text.push_str(&format!("  - {} more\n", lines.len() - LINES_MAX));
        }
        text
    };
    let losses = list(&summary.losses);
    let steps = list(&summary.steps);
    let nothing = if losses.is_empty() { " nothing" } else { "" };
    let rest = if is_cut { "Print the whole plan with --dry-run --output json.\n" } else { "" };
    format!("Loses:{nothing}\n{losses}Plan: {} of {}\n{steps}{rest}", plan.title, plan.store_dir)
}

impl View for PlanView<'_> {
    fn view(&self) -> Vec<Block> {
        vec![Block::Text(self.text())]
    }
}

/// What was done.
#[derive(Debug, Serialize)]
struct Done {
    #[serde(flatten)]
    applied: Applied,
    undo: String,
}

impl View for Done {
    fn view(&self) -> Vec<Block> {
        let steps = quantity::counted(self.applied.steps, "file");
        vec![Block::sentence(format!("{steps} changed. Undo with: {}", self.undo))]
    }
}

/// Shows a plan, and carries it out after a yes.
pub(super) async fn propose(
    plan: &Plan,
    place: &Place,
    args: &ChangeArgs,
    new_key: Option<ServerKey>,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    in_use::warn_of_unfinished(&place.root, invocation);
    if let Some(path) = &args.plan_file {
        write_plan(plan, path)?;
    }
    if args.only_plans() || plan.is_empty() {
        invocation.output.show(&PlanView(plan))?;
        if args.dry_run && !plan.is_empty() {
            let message = format!("{} planned", quantity::counted(plan.actions.len() as u64, "change"));
            return Err(CommandError::message(CommandErrorKind::Findings, message));
        }
        return check_solved(plan);
    }
    // Nobody is asked what can't be done then.
    in_use::refuse_if_used(&place.root, args.stopped.server_stopped)?;
    invocation.remark_lines(PlanView(plan).text().trim_end());
    invocation.confirm("Apply these changes?").await?;
    carry_out(plan, place, &args.stopped, new_key, invocation)?;
    check_solved(plan)
}

/// Ends with the status of findings if a plan leaves something as it is: a script would go on otherwise.
pub(super) fn check_solved(plan: &Plan) -> Result<(), CommandError> {
    if plan.unsolved.is_empty() {
        return Ok(());
    }
    Err(CommandError::message(CommandErrorKind::Findings, unsolved_text(plan)))
}

/// How much a plan leaves as it is.
pub(super) fn unsolved_text(plan: &Plan) -> String {
    format!("{} to repair manually", quantity::counted(plan.unsolved.len() as u64, "problem"))
}

/// Carries a plan out.
pub(super) fn carry_out(
    plan: &Plan,
    place: &Place,
    stopped: &StoppedArgs,
    new_key: Option<ServerKey>,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let _held = in_use::hold(&place.root, stopped.server_stopped, |line| invocation.remark(line))?;
    let dir = place.root.store_dir.to_string_lossy();
    let changer = Changer { root: place.root.clone(), keys: place.keys.clone(), new_key, now: now() };
    let applied = apply(&changer, plan).map_err(|error| {
        inspect_error(error).hint_command(
            "list the changes made before this error",
            shell::Command::new(["store", "repair", "undo"]).name(&dir),
        )
    })?;
    let undo = shell::Command::new(["store", "repair", "undo"]).name(&dir).name(&applied.undo_id).to_string();
    Ok(invocation.output.show(&Done { applied, undo })?)
}

/// Writes a plan to a new file.
pub(super) fn write_plan(plan: &Plan, path: &PathBuf) -> Result<(), CommandError> {
    let mut text =
        serde_json::to_vec_pretty(plan).map_err(|error| CommandError::new(CommandErrorKind::Failed, error))?;
    text.push(b'\n');
    local_file::write(path, text).map_err(|error| {
        CommandError::message(CommandErrorKind::Failed, format!("cannot write {}: {error}", path.display()))
    })
}
