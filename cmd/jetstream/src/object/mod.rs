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
mod put_many;
mod seal;
mod sync;
mod verify;
mod watch;

use clap::Subcommand;
use cmd_base::invocation::Invocation;
use cmd_base::{Running, run_chosen};

pub use self::put::ProgressFlags;

/// Object store subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Create an object store
    Add(Box<add::Args>),
    /// Edit an object store
    Edit(Box<edit::Args>),
    /// Store a file
    ///
    /// Whatever fails, the object has either its old or its new version. An upload that fails or is interrupted removes
    /// its chunks. If it is killed, 'nats-rs object verify' finds them. Chunks are made small enough for the payload
    /// limit of the login.
    Put(put::Args),
    /// Download an object to a file
    ///
    /// If the object is replaced meanwhile, the download starts again. A download into a pipe fails then.
    Get(get::Args),
    /// Delete an object, or a whole store
    #[command(visible_alias = "rm")]
    Del(del::Args),
    /// Show a store or an object
    #[command(visible_aliases = ["show", "i"])]
    Info(info::Args),
    /// List the stores, or the objects of one
    ///
    /// Each object is listed once, even if it changes meanwhile.
    #[command(visible_alias = "list")]
    Ls(ls::Args),
    /// Make an object store read-only (cannot be undone)
    Seal(seal::Args),
    /// Watch changes live
    ///
    /// It continues after a broken connection, and fails if the store is deleted and created again.
    Watch(watch::Args),
    /// Verify objects against their digests
    ///
    /// An object that is replaced meanwhile is read again, and one that is deleted is skipped. The command also warns
    /// of the chunks that killed uploads have left, and prints the command that frees their space.
    Verify(verify::Args),
    /// Copy the files of a directory to a store
    ///
    /// It skips links and special files, names them, and exits with 9. --prune deletes neither the objects with their
    /// names, nor objects that are replaced meanwhile.
    Sync(sync::Args),
    /// Export all objects and their metadata to a directory
    ///
    /// An object that is replaced meanwhile is read again, and one that is deleted is skipped. The command also skips
    /// objects that are links; it names those, and exits with 9.
    Export(export::Args),
    /// Import exported objects
    ///
    /// --keep-existing also keeps the objects that applications write during the import.
    Import(import::Args),
}

/// Runs one of them.
pub fn run(command: Command, invocation: &mut Invocation) -> Running<'_> {
    Box::pin(async move {
        run_chosen!(command, invocation, {
            Add => add::run, Edit => edit::run, Put => put::run, Get => get::run, Del => del::run, Info => info::run,
            Ls => ls::run, Seal => seal::run, Watch => watch::run, Verify => verify::run, Sync => sync::run,
            Export => export::run, Import => import::run,
        })
    })
}
