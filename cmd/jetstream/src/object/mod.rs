//! `nats-rs object`: object stores of any server with JetStream.

mod add;
mod del;
mod edit;
mod export;
mod get;
mod import;
mod info;
mod ls;
mod put;
mod seal;
mod sync;
mod verify;
mod watch;

use clap::Subcommand;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::run_chosen;

pub use self::put::ProgressFlags;

/// Object store subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Create an object store
    Add(Box<add::Args>),
    /// Edit an object store
    Edit(Box<edit::Args>),
    /// Store a file
    Put(put::Args),
    /// Download an object to a file
    Get(get::Args),
    /// Delete an object, or a whole store
    #[command(visible_alias = "rm")]
    Del(del::Args),
    /// Show a store or an object
    #[command(visible_aliases = ["show", "i"])]
    Info(info::Args),
    /// List the stores, or the objects of one
    #[command(visible_alias = "list")]
    Ls(ls::Args),
    /// Make an object store read-only (cannot be undone)
    Seal(seal::Args),
    /// Watch changes live
    Watch(watch::Args),
    /// Verify objects against their digests
    Verify(verify::Args),
    /// Copy the files of a directory to a store
    Sync(sync::Args),
    /// Export all objects and their metadata to a directory
    Export(export::Args),
    /// Import exported objects
    Import(import::Args),
}

/// Runs one of them.
pub async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    run_chosen!(command, invocation, {
        Add => add::run, Edit => edit::run, Put => put::run, Get => get::run, Del => del::run, Info => info::run,
        Ls => ls::run, Seal => seal::run, Watch => watch::run, Verify => verify::run, Sync => sync::run,
        Export => export::run, Import => import::run,
    })
}
