//! `nats-rs server cluster`: the official tool's name for steering the meta group, and the spread of connections.

use clap::Subcommand;
use cli_base::error::CommandError;
use cli_base::invocation::Invocation;

use crate::{connections, meta};

/// Subcommands about the servers of a cluster.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Spread client connections evenly, by disconnecting some of them
    Balance(connections::Args),
    /// The commands that `meta` has, too.
    #[command(flatten)]
    Meta(meta::Change),
}

/// Runs one of them.
pub async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Balance(args) => connections::run(args, invocation).await,
        Command::Meta(change) => meta::change(change, invocation).await,
    }
}
