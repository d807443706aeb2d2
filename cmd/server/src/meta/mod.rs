//! `nats-rs meta`: the meta group, which knows the servers and the streams of a cluster.

mod assignments;
mod info;
mod membership;
mod recovery;
mod step_down;
mod upgrade;

use clap::Subcommand;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

pub(crate) use self::info::{last_seen, peer_columns, warning};

/// Meta subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show the leader, the quorum, the format level and the servers; exit status 5 without a leader
    #[command(visible_alias = "i")]
    Info,
    /// List the servers, with their state and lag
    Peers,
    /// List the streams and the servers that have their replicas, and orphans
    Assignments(assignments::Args),
    /// The commands that `server cluster` has, too.
    #[command(flatten)]
    Change(Change),
    /// Bootstrap a new cluster without the servers that it still waits for
    #[command(visible_alias = "begin")]
    Bootstrap(recovery::Args),
    /// Raise the format level of the cluster to the highest that all its servers support
    ///
    /// Run it after all servers, offline ones too, have run the new build. It cannot be undone: older builds can no longer join the
    /// cluster or open its stores.
    Upgrade(upgrade::Args),
}

/// Changes of the meta group and its servers.
#[derive(Debug, Subcommand)]
pub enum Change {
    /// Elect a new meta leader
    #[command(visible_aliases = ["stepdown", "sd", "elect", "down", "d"])]
    StepDown(step_down::Args),
    /// Remove a server from the cluster; its replicas are created elsewhere
    #[command(visible_aliases = ["rm", "pr"])]
    PeerRemove(membership::Args),
    /// Move all replicas off a server; each stays until the new one has caught up
    Evacuate(membership::Args),
    /// Cancel the move of a stream of any account
    CancelMove(membership::CancelArgs),
    /// Continue a meta group that has lost its quorum for good, with the servers that remain
    ///
    /// Changes to streams that only the missing servers know are lost. Start these servers instead if their disks still exist.
    Rescue(recovery::Args),
}

/// Runs one of them.
pub async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Info => info::info(invocation).await,
        Command::Peers => info::peers(invocation).await,
        Command::Assignments(args) => assignments::run(args, invocation).await,
        Command::Change(command) => change(command, invocation).await,
        Command::Upgrade(args) => upgrade::run(args, invocation).await,
        Command::Bootstrap(args) => recovery::bootstrap(args, invocation).await,
    }
}

pub(crate) async fn change(command: &Change, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Change::StepDown(args) => step_down::run(args, invocation).await,
        Change::PeerRemove(args) => membership::remove(args, invocation).await,
        Change::Evacuate(args) => membership::evacuate(args, invocation).await,
        Change::CancelMove(args) => membership::cancel_move(args, invocation).await,
        Change::Rescue(args) => recovery::rescue(args, invocation).await,
    }
}
