//! `nats-rs auth`: the commands of `cmd-auth`, and `can-i`, which needs the code of the server.

use std::path::{Path, PathBuf};

use clap::{Subcommand, ValueEnum};
use clock::Timestamp;
use cmd_auth::StoreArgs;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, View};
use options::Options;
use serde::Serialize;
use server::{AccessError, ConfigSource, UserAccess};

/// Subcommands about logins.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    #[command(flatten)]
    Keys(cmd_auth::Command),
    /// Check whether a user may publish or subscribe; exit status 4 if not
    ///
    /// Name the user with --as, or its credentials file with --creds. The command prints the rule that decides, and needs no
    /// running server.
    CanI(Box<CanI>),
}

/// Arguments of `can-i`.
#[derive(Debug, clap::Args)]
pub(crate) struct CanI {
    /// What the user wants to do
    #[arg(value_enum)]
    action: Action,
    /// The subject; for subscribe, it may have wildcards
    subject: String,
    /// Queue group of the subscription
    #[arg(long, value_name = "GROUP")]
    queue: Option<String>,
    /// Configuration file of the server; with --creds, the store is used for what it lacks
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// User of the configuration: its user name, its nkey, or the name of that
    #[arg(long = "as", value_name = "USER", requires = "config")]
    user: Option<String>,
    #[command(flatten)]
    store: StoreArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
enum Action {
    #[value(alias = "pub")]
    Publish,
    #[value(alias = "sub")]
    Subscribe,
}

#[derive(Debug, Serialize)]
struct Answer<'a> {
    allowed: bool,
    user: String,
    account: String,
    action: Action,
    subject: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    queue: Option<&'a str>,
    reason: String,
}

impl View for Answer<'_> {
    fn view(&self) -> Vec<Block> {
        let Self { user, account, subject, reason, .. } = self;
        let (answer, may) = if self.allowed { ("yes", "may") } else { ("no", "may not") };
        let action = if self.action == Action::Publish { "publish" } else { "subscribe" };
        let queue = self.queue.map(|queue| format!(" in the queue group {queue}")).unwrap_or_default();
        vec![Block::sentence(format!(
            "{answer}: {user} of account {account} {may} {action} to {subject}{queue}: {reason}"
        ))]
    }
}

pub(super) async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Keys(command) => cmd_auth::run(command, invocation).await,
        Command::CanI(args) => can_i(args, invocation),
    }
}

fn can_i(args: &CanI, invocation: &mut Invocation) -> Result<(), CommandError> {
    let queue = args.queue.as_deref();
    if args.action == Action::Publish && queue.is_some() {
        return Err(CommandError::usage("--queue is only for subscribe"));
    }
    if args.action == Action::Publish {
        cmd_base::argument::literal_subject(&args.subject)?;
    }
    let now = clock::Clock::real().wall();
    let options = args.config.as_deref().map(load).transpose()?;
    let access = match (&args.user, options) {
        (Some(user), Some(options)) => UserAccess::of_user(&options, user, now).map_err(access_error)?,
        (_, options) => of_credentials(args, options, now, invocation)?,
    };
    let verdict = match args.action {
        Action::Publish => access.publish(&args.subject),
        Action::Subscribe => access.subscribe(&args.subject, queue),
    };
    invocation.output.show(&Answer {
        allowed: verdict.is_allowed,
        user: access.user,
        account: access.account,
        action: args.action,
        subject: &args.subject,
        queue,
        reason: verdict.reason,
    })?;
    if verdict.is_allowed { Ok(()) } else { Err(CommandError::message(CommandErrorKind::Findings, "not allowed")) }
}

fn load(file: &Path) -> Result<Options, CommandError> {
    std::fs::metadata(file).map_err(|error| CommandError::unreadable(file, &error))?;
    let loaded = server::load_config(&ConfigSource::File(file.to_owned()), |_| Ok(()));
    Ok(loaded.map_err(|errors| CommandError::message(CommandErrorKind::Failed, errors))?.options)
}

/// Finds the user of `--creds`. The operator and the account come from the configuration, or else from the store.
fn of_credentials(
    args: &CanI,
    options: Option<Options>,
    now: Timestamp,
    invocation: &Invocation,
) -> Result<UserAccess, CommandError> {
    let mut flags = client::Context::default();
    invocation.apply_flags(&mut flags);
    if flags.login.creds.is_empty() {
        return Err(CommandError::usage("name a user with --config FILE --as USER, or with --creds FILE"));
    }
    let token = cmd_auth::read_token(Path::new(&flags.login.creds))?;
    let mut options = match options {
        Some(options) => options,
        None => {
            let (key, token) = args.store.operator_token()?;
            let mut options = Options::default();
            options.operator.operators.push(key);
            options.operator.tokens.push(token);
            options
        }
    };
    let found = UserAccess::of_jwt(&options, &token, now);
    let Err(AccessError::AccountUnknown { key }) = &found else { return found.map_err(access_error) };
    let stored = match args.store.account_token(key) {
        // The host of a server usually has no store.
        Err(error) if error.kind() == CommandErrorKind::NotFound => None,
        stored => stored?,
    };
    let Some(stored) = stored else { return found.map_err(access_error) };
    if args.config.is_some() {
        invocation.remark("the JWT of the account is that of the store; the server may have another one");
    }
    options.operator.preload.insert(key.clone(), stored);
    UserAccess::of_jwt(&options, &token, now).map_err(access_error)
}

fn access_error(error: AccessError) -> CommandError {
    let is_missing = matches!(error, AccessError::UserUnknown | AccessError::AccountUnknown { .. });
    CommandError::new(if is_missing { CommandErrorKind::NotFound } else { CommandErrorKind::Failed }, error)
}
