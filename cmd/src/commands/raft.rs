//! `nats-rs raft`: the Raft groups of running servers, or of a store.

use clap::Subcommand;
use cli_base::error::CommandError;
use cli_base::invocation::Invocation;
use cli_offline::raft::ls;

/// Raft subcommands.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// List the Raft groups of running servers (system account), or of a store
    #[command(visible_alias = "list")]
    Ls(ls::Args),
    #[command(flatten)]
    Online(cli_cluster::raft::Command),
    #[command(flatten)]
    Offline(cli_offline::raft::Command),
}

/// Runs one of them.
pub(crate) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Ls(args) => match &args.dir {
            Some(dir) => ls::run(dir, &args, invocation),
            None => cli_cluster::raft::list(args.account.as_deref(), invocation).await,
        },
        Command::Online(command) => cli_cluster::raft::run(&command, invocation).await,
        Command::Offline(command) => cli_offline::raft::run(command, invocation),
    }
}
