//! `nats-rs backup`: backups of streams in both forms: taken and put back over the network, looked into without a server.

mod adaptation;
mod completion;
mod create;
mod download;
mod early_devices;
mod installation;
mod listing;
mod order;
mod restorable;
mod restore;
mod target;
mod together;

use clap::Subcommand;
use cmd_base::Running;
use cmd_base::invocation::Invocation;
pub use cmd_store::backup::installation::manifest_paths;

pub use self::create::{
    AccountArgs as AccountBackupArgs, StreamArgs as StreamBackupArgs, account as backup_account,
    stream as backup_stream,
};
pub use self::restore::{AccountArgs as AccountRestoreArgs, RestoreArgs, account as restore_account, restore};

/// Backup subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Back up streams, an account or all accounts over the network
    Create(Box<create::CreateArgs>),
    /// Restore streams, an account or all accounts over the network
    Restore(Box<RestoreArgs>),
    /// Compare the streams of all accounts with their backup; exit status 4 if they differ
    Compare(installation::CompareArgs),
    #[command(flatten)]
    /// What needs no server
    Offline(cmd_store::backup::Command),
}

/// Runs one of them.
///
/// # Errors
/// As the command says.
pub fn run(command: Command, invocation: &mut Invocation) -> Running<'_> {
    Box::pin(async move {
        match command {
            Command::Create(args) => create::create(&args, invocation).await,
            Command::Restore(args) => restore(&args, invocation).await,
            Command::Compare(args) => installation::compare(&args, invocation).await,
            Command::Offline(command) => cmd_store::backup::run(command, invocation),
        }
    })
}
