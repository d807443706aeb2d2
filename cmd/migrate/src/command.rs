//! The subcommands of `nats-rs migrate`, and their flags.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use crate::folder::Folder;
use crate::left_behind;
use crate::migration::{Migration, check, survey, survey_as_leaf};
use crate::readers::add_readers;
use crate::report::{Status, remark_plan};
use crate::rules::state::{Action, Phase, State, Verb};
use crate::side::{Side, is_url};
use crate::task::refused;

/// Subcommands of `migrate`.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show how each stream would move and what would be lost; exit status 8 if they cannot move
    Plan(PlanArgs),
    /// Copy the streams to the target, and keep them current until another command takes over
    Start(StartArgs),
    /// Show the state of a migration, and the lag of each stream
    Status(StateFlag),
    /// Fence the source, compare both sides, let the target serve, and forward publishes to it
    Cutover(CutoverArgs),
    /// Delete the copies; after a cutover, move the streams back with all changes
    Rollback(RollbackArgs),
    /// End the forwarding after a cutover; exit status 8 if the source has stored or created anything since
    Finish(FinishArgs),
}

/// Arguments of `plan`.
#[derive(Debug, Args)]
pub struct PlanArgs {
    /// Servers that have the streams: a saved context, or nats:// URLs
    #[arg(long, value_name = "CONTEXT")]
    from: String,
    /// Servers that get them: a saved context, or nats:// URLs
    #[arg(long, value_name = "CONTEXT")]
    to: String,
    /// Leafnode port of the target, to check that it accepts the login
    #[arg(long, value_name = "URL")]
    leaf: Option<String>,
}

/// The directory of a migration.
#[derive(Debug, Args)]
pub struct StateFlag {
    /// Directory with the state of the migration; one for each account
    #[arg(long, value_name = "DIR", default_value = "nats-migration")]
    state: PathBuf,
}

/// Arguments of `start`.
#[derive(Debug, Args)]
pub struct StartArgs {
    /// Servers that have the streams: a saved context, or nats:// URLs; not needed to continue
    #[arg(long, value_name = "CONTEXT", requires_all = ["to", "leaf"])]
    from: Option<String>,
    /// Servers that get them: a saved context, or nats:// URLs
    #[arg(long, value_name = "CONTEXT", requires = "from")]
    to: Option<String>,
    /// Leafnode port of the target; without a login in the URL, that of --to is used
    #[arg(long, value_name = "URL", requires = "from")]
    leaf: Option<String>,
    /// Exit when the target is current
    #[arg(long)]
    no_follow: bool,
    #[command(flatten)]
    folder: StateFlag,
}

/// How a cutover is made.
#[derive(Debug, Args)]
pub(crate) struct CutoverFlags {
    /// Lift the fence and fail if the two sides are not equal after this time
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "5s")]
    pub(crate) max_pause: Duration,
    /// Shell command that sends new connections to the target; it runs again if the cutover is repeated
    #[arg(long, value_name = "COMMAND")]
    pub(crate) switch: Option<String>,
    /// Disconnect the account's clients from the source, as this system account user: a saved context, or nats:// URLs
    #[arg(long, value_name = "CONTEXT")]
    pub(crate) kick: Option<String>,
    /// Exit after forwarding for this long [default: until 'migrate finish']
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    pub(crate) forward_for: Option<Duration>,
}

/// Arguments of `cutover`.
#[derive(Debug, Args)]
pub struct CutoverArgs {
    #[command(flatten)]
    flags: CutoverFlags,
    #[command(flatten)]
    folder: StateFlag,
}

/// Arguments of `rollback`.
#[derive(Debug, Args)]
pub struct RollbackArgs {
    /// Leafnode port of the old source; needed after a cutover
    #[arg(long, value_name = "URL")]
    leaf: Option<String>,
    /// Delete the old streams without writing backups of them to the state directory
    #[arg(long)]
    no_backup: bool,
    #[command(flatten)]
    flags: CutoverFlags,
    #[command(flatten)]
    folder: StateFlag,
}

/// Arguments of `finish`.
#[derive(Debug, Args)]
pub struct FinishArgs {
    /// Delete the fenced streams from the source
    #[arg(long)]
    delete_source: bool,
    #[command(flatten)]
    folder: StateFlag,
}

/// Runs a subcommand.
///
/// # Errors
/// As the command says.
pub async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    let running = async {
        match command {
            Command::Plan(args) => plan(args, invocation).await,
            Command::Start(args) => start(args, invocation).await,
            Command::Status(args) => status(args, invocation).await,
            Command::Cutover(args) => cutover(args, invocation).await,
            Command::Rollback(args) => rollback(args, invocation).await,
            Command::Finish(args) => finish(args, invocation).await,
        }
    };
    tokio::task::LocalSet::new().run_until(Box::pin(running)).await
}

async fn plan(args: &PlanArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut state = State::new(args.from.clone(), args.to.clone(), args.leaf.clone().unwrap_or_default());
    let source = Side::open(invocation, &state.from).await?;
    let target = Side::open(invocation, &state.to).await?;
    let mut plan;
    (plan, state.streams) = survey(&source, &target, &state).await?;
    add_readers(&mut plan, &source, &target).await?;
    let outcome =
        if args.leaf.is_some() { survey_as_leaf(&source, &target, &state, &mut plan).await } else { check(&plan) };
    invocation.output.show(&plan)?;
    outcome
}

async fn start(args: &StartArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let folder = Folder(args.folder.state.clone());
    let is_open = |state: &State| state.phase != Phase::Abandoned;
    if let (Some(from), Some(to), Some(leaf)) = (&args.from, &args.to, &args.leaf) {
        let mut state = State::new(lasting(from)?, lasting(to)?, leaf.clone());
        if let Some(known) = folder.load()?.filter(is_open) {
            if (&known.from, &known.to) != (&state.from, &state.to) {
                return Err(
                    refused(format!("{} has another migration", folder.0.display())).hint("choose another --state")
                );
            }
        } else {
            let source = Side::open(invocation, from).await?;
            let target = Side::open(invocation, to).await?;
            let mut plan;
            (plan, state.streams) = survey(&source, &target, &state).await?;
            add_readers(&mut plan, &source, &target).await?;
            survey_as_leaf(&source, &target, &state, &mut plan).await?;
            remark_plan(invocation, &plan);
            let _claim = folder.claim().await?;
            if folder.load()?.filter(is_open).is_some() {
                return Err(refused("another command has just started a migration here"));
            }
            folder.save(&state)?;
        }
    }
    let action = decide(&folder, Verb::Start)?;
    let mut migration = take_over(folder, Verb::Start, action, invocation).await?;
    if let Some(leaf) = &args.leaf {
        migration.set_leaf(leaf)?;
    }
    migration.follow(args.no_follow).await
}

/// A place that means the same in another working directory.
fn lasting(place: &str) -> Result<String, CommandError> {
    let is_path = !is_url(place) && (place.ends_with(".json") || place.contains('/'));
    Ok(if is_path { std::path::absolute(place)?.to_string_lossy().into_owned() } else { place.to_owned() })
}

async fn status(args: &StateFlag, invocation: &mut Invocation) -> Result<(), CommandError> {
    let folder = Folder(args.state.clone());
    let state = folder.state()?;
    let mut status = Status::new(&state, folder.is_claimed());
    let reading = async {
        let source = Side::open(invocation, &state.from).await?;
        let target = Side::open(invocation, &state.to).await?;
        status.add_streams(&source, &target, &state).await
    };
    let outcome = reading.await.inspect_err(|error| status.fail(error));
    invocation.output.show(&status)?;
    outcome
}

async fn cutover(args: &CutoverArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let folder = Folder(args.folder.state.clone());
    let action = decide(&folder, Verb::Cutover)?;
    // A fence that a killed command has left is lifted without a question.
    if action == Action::CutOver && folder.state()?.phase != Phase::Fencing {
        invocation.confirm("Pause publishers and consumers, and let the target serve the streams?").await?;
    }
    let mut migration = take_over(folder, Verb::Cutover, action, invocation).await?;
    if action == Action::CutOver { migration.cut_over(&args.flags).await } else { migration.forward(&args.flags).await }
}

async fn rollback(args: &RollbackArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let folder = Folder(args.folder.state.clone());
    let action = decide(&folder, Verb::Rollback)?;
    if action == Action::Reverse {
        let usage = "after a cutover, a rollback needs --leaf with the leafnode port of the old source";
        let leaf = args.leaf.as_ref().ok_or_else(|| CommandError::usage(usage))?;
        plan_rollback(&folder.state()?, leaf, invocation).await?;
        invocation
            .confirm("Replace the streams of the old source with those of the target, and let it serve again?")
            .await?;
    } else if action == Action::Abandon {
        invocation.confirm("Delete the copies from the target?").await?;
    }
    let mut migration = take_over(folder, Verb::Rollback, action, invocation).await?;
    match (action, &args.leaf) {
        (Action::Abandon, _) => return migration.abandon().await,
        (Action::Forward, _) => return migration.forward(&args.flags).await,
        (Action::Reverse, Some(leaf)) => migration.reverse(leaf, !args.no_backup).await?,
        (_, Some(leaf)) => migration.set_leaf(leaf)?,
        (_, None) => {}
    }
    migration.cut_over(&args.flags).await
}

/// Prints the plan of the way back. This changes nothing, and the command that forwards keeps running.
async fn plan_rollback(state: &State, leaf: &str, invocation: &Invocation) -> Result<(), CommandError> {
    let new = Side::open(invocation, &state.to).await?;
    let old = Side::open(invocation, &state.from).await?;
    let mut reverse = state.reversed(&new, leaf).await?;
    let mut plan;
    (plan, reverse.streams) = survey(&new, &old, &reverse).await?;
    add_readers(&mut plan, &new, &old).await?;
    let outcome = survey_as_leaf(&new, &old, &reverse, &mut plan).await;
    remark_plan(invocation, &plan);
    outcome.map_err(|error| error.hint("nothing was changed"))
}

async fn finish(args: &FinishArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let folder = Folder(args.folder.state.clone());
    let action = decide(&folder, Verb::Finish)?;
    let state = folder.state()?;
    // This comes before the claim, so that the forwarding continues after a refusal.
    if action == Action::Finish && (state.phase != Phase::Finished || args.delete_source) {
        let source = Side::open(invocation, &state.from).await;
        let source =
            source.map_err(|error| error.hint("the source must run, to show that it has stored nothing new"))?;
        left_behind::check(&source, &state).await?;
    }
    if action == Action::Abandon && args.delete_source {
        return Err(refused("the rollback is not committed, so its source still serves the streams"));
    } else if action == Action::Abandon {
        invocation.confirm("Give up the rollback, and delete its copies?").await?;
    } else if args.delete_source {
        invocation.confirm("Delete the fenced streams from the source?").await?;
    }
    let mut migration = take_over(folder, Verb::Finish, action, invocation).await?;
    if action == Action::Abandon { migration.abandon().await } else { migration.finish(args.delete_source).await }
}

/// Decides before the claim, so that a command that must not run does not end the one that is running.
fn decide(folder: &Folder, verb: Verb) -> Result<Action, CommandError> {
    folder.state()?.action(verb).map_err(refused)
}

async fn take_over(
    folder: Folder,
    verb: Verb,
    action: Action,
    invocation: &mut Invocation,
) -> Result<Migration<'_>, CommandError> {
    let claim = folder.claim().await?;
    let state = folder.state()?;
    if state.action(verb) != Ok(action) {
        return Err(refused("another command has changed the migration meanwhile").hint("see 'nats-rs migrate status'"));
    }
    Ok(Migration { invocation, folder, claim, state })
}

impl Migration<'_> {
    fn set_leaf(&mut self, leaf: &str) -> Result<(), CommandError> {
        leaf.clone_into(&mut self.state.leaf);
        self.folder.save(&self.state)
    }
}
