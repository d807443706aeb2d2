//! `nats-rs raft`: the Raft groups of running servers, or of a store.

mod online;

use clap::Subcommand;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_store::raft::ls;

pub(crate) use self::online::query;

/// Raft subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List the Raft groups of running servers (system account), or of a store
    #[command(visible_alias = "list")]
    Ls(ls::Args),
    /// The commands for running servers.
    #[command(flatten)]
    Online(online::Command),
    /// The commands for a store.
    #[command(flatten)]
    Offline(cmd_store::raft::Command),
}

/// Runs one of them.
pub async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Ls(args) => match &args.dir {
            Some(dir) => ls::run(dir, &args, invocation),
            None => online::list(args.account.as_deref(), invocation).await,
        },
        Command::Online(command) => online::run(&command, invocation).await,
        Command::Offline(command) => cmd_store::raft::run(command, invocation),
    }
}
