//! `nats-rs server cluster`: the official tool's name for steering the meta group, and the spread of connections.

use clap::Subcommand;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::balance;
use crate::meta;

/// Subcommands about the servers of a cluster.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Spread client connections evenly, by disconnecting some of them
    Balance(balance::Args),
    /// The commands that `meta` has, too.
    #[command(flatten)]
    Meta(meta::Change),
}

/// Runs one of them.
pub(super) async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Balance(args) => balance::run(args, invocation).await,
        Command::Meta(change) => meta::change(change, invocation).await,
    }
}
