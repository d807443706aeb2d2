//! `nats-rs kv`: key-value buckets of any server with JetStream.

mod add;
mod compact;
pub(crate) mod copied_ttls;
mod create;
mod del;
mod diff;
mod edit;
mod entry;
mod export;
mod get;
mod history;
mod import;
mod info;
mod key_state;
mod ls;
mod purge;
mod put;
mod revert;
mod settings;
mod spool;
mod sync;
mod ttl;
mod update;
mod value;
mod watch;
mod writer;

use clap::Subcommand;
use cmd_base::invocation::Invocation;
use cmd_base::{Running, run_chosen};

/// Key-value subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Create a bucket
    #[command(visible_alias = "new")]
    Add(Box<add::Args>),
    /// Edit a bucket
    Edit(Box<edit::Args>),
    /// Put a value
    Put(put::Args),
    /// Get the value of a key
    Get(get::Args),
    /// Put a value if the key has none
    Create(create::Args),
    /// Put a value if the key has not changed since a revision
    Update(update::Args),
    /// Delete a key, or a whole bucket
    #[command(visible_alias = "rm")]
    Del(del::Args),
    /// Delete keys and their history
    Purge(purge::Args),
    /// Show the history of a key
    History(history::Args),
    /// Restore an earlier value of a key, or all keys as of a time
    ///
    /// It exits with 9 if it cannot rule out that keys are missing.
    Revert(revert::Args),
    /// Show a bucket
    #[command(visible_aliases = ["view", "status"])]
    Info(info::Args),
    /// Watch changes live
    ///
    /// It continues after a broken connection, and fails if the bucket is deleted and created again.
    Watch(watch::Args),
    /// List the buckets, or the keys of one
    ///
    /// Each key is listed once, even if it changes meanwhile.
    #[command(visible_alias = "list")]
    Ls(ls::Args),
    /// Remove delete markers of old deleted keys
    Compact(compact::Args),
    /// Export the entries of a bucket as JSON lines
    ///
    /// Each key is exported once, even if it changes meanwhile. The values are not all from the same moment; for that,
    /// make a backup.
    Export(export::Args),
    /// Import exported entries
    ///
    /// --keep-existing also keeps the keys that applications write during the import.
    ///
    /// The command reads all its input before it writes, and keeps what exceeds 16 MiB in $TMPDIR.
    Import(import::Args),
    /// Compare two buckets, also of different servers
    Diff(diff::Args),
    /// Copy keys and values from one bucket to another
    ///
    /// It does not overwrite a key that an application writes meanwhile, but names it and exits with 8. The TTLs of
    /// keys start again in the destination. It refuses a destination in which they would never expire.
    ///
    /// It reads all its input before it writes, and keeps what exceeds 16 MiB in $TMPDIR.
    Sync(sync::Args),
}

/// Runs one of them.
pub fn run(command: Command, invocation: &mut Invocation) -> Running<'_> {
    Box::pin(async move {
        run_chosen!(command, invocation, {
            Add => add::run, Edit => edit::run, Put => put::run, Get => get::run, Create => create::run,
            Update => update::run, Del => del::run, Purge => purge::run, History => history::run, Revert => revert::run,
            Info => info::run, Watch => watch::run, Ls => ls::run, Compact => compact::run, Export => export::run,
            Import => import::run, Diff => diff::run, Sync => sync::run,
        })
    })
}
