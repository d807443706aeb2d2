//! `nats-rs store`: JetStream stores on disk, without a server.
//!
//! Everything reads only, but for the commands that go through `changing`: those refuse a store in use, show a plan
//! first, and keep what they replace.

mod adopt;
mod bench;
mod block;
mod cat;
mod changing;
mod cluster_state;
mod compact;
mod consumer;
mod copy;
mod du;
mod give_back;
mod hash;
mod in_use;
mod index;
mod journal;
mod key;
mod list;
mod meta;
mod move_state;
mod orphans;
mod own_settings;
mod place;
mod repair;
mod set_aside;
mod shortfalls;
mod verify;
mod watch;

use clap::Subcommand;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

pub(super) use self::cat::{Message, ReadError, SelectionArgs};
pub(super) use self::hash::runs;
pub(super) use self::in_use::hold_dir;
pub(super) use self::place::{KEYS, KeyArgs, Place, StoreArgs, inspect_error, now};
pub(super) use self::shortfalls::Shortfalls;
pub(super) use self::verify::{FindingsView, fail_on_findings, verdict};

/// Store subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List the streams of a store
    #[command(visible_alias = "list")]
    Ls(list::LsArgs),
    /// Show accounts, streams, consumers and Raft groups
    Tree(list::TreeArgs),
    /// Show a stream: configuration, state, encryption
    Info(list::InfoArgs),
    /// Check for damage; exit status 4 if there is any
    #[command(visible_alias = "check")]
    Verify(verify::Args),
    /// Inspect blocks
    #[command(subcommand)]
    Block(block::Command),
    /// Print messages
    Cat(cat::CatArgs),
    /// Export messages as JSON lines
    Export(cat::ExportArgs),
    /// Hash stream contents, independent of block layout
    Hash(hash::HashArgs),
    /// Compare two stores or streams
    Diff(hash::DiffArgs),
    /// Inspect or rebuild index.db
    #[command(subcommand)]
    Index(index::Command),
    /// Inspect or repair metadata
    #[command(subcommand)]
    Meta(meta::Command),
    /// Inspect consumers, or change their positions
    #[command(subcommand)]
    Consumer(consumer::Command),
    /// Plan, apply or undo a repair
    #[command(subcommand)]
    Repair(repair::Command),
    /// Prepare a store or a cluster for nats-server; after a crash, replay the journal
    PrepareForGo(repair::PrepareArgs),
    /// Copy a stream's directory into the store, or convert a clustered server's store for a single server
    Adopt(adopt::Args),
    /// List, compare and remove streams that the cluster does not assign
    #[command(subcommand)]
    Orphans(orphans::Command),
    /// Move the directory nats-rs into a volume at store_dir/jetstream
    ///
    /// That directory has the Raft log and the latest positions of consumers. A container whose volume is only
    /// store_dir/jetstream loses it when it is replaced. This moves it to jetstream/$G/nats-rs, which nats-server ignores.
    /// If the command is interrupted, repeat it.
    MoveState(move_state::Args),
    /// Show disk usage
    Du(du::DuArgs),
    /// Reclaim the space of deleted messages
    Compact(compact::Args),
    /// Estimate how long a server takes to open a store
    RecoveryEstimate(du::EstimateArgs),
    /// Check, change or remove the encryption key of a store
    #[command(subcommand)]
    Key(key::Command),
    /// Write a stream backup (restorable by servers 2.15 and later)
    ToBackup(super::backup::ToBackupArgs),
    /// Copy a store, with a manifest of hashes
    Snapshot(copy::Args),
    /// Watch the growth of a store
    Watch(watch::Args),
    /// Measure the disk with the access pattern of a store
    Bench(bench::Args),
}

/// Runs one of them.
pub async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Ls(args) => list::ls(&args, invocation),
        Command::Tree(args) => list::tree(&args, invocation),
        Command::Info(args) => list::info(&args, invocation),
        Command::Verify(args) => verify::run(&args, invocation),
        Command::Block(command) => block::run(command, invocation),
        Command::Cat(args) => cat::cat(&args, invocation),
        Command::Export(args) => cat::export(&args, invocation),
        Command::Hash(args) => hash::hash(&args, invocation),
        Command::Diff(args) => hash::diff(&args, invocation),
        Command::Index(command) => index::run(command, invocation).await,
        Command::Meta(command) => meta::run(command, invocation).await,
        Command::Consumer(command) => consumer::run(command, invocation).await,
        Command::Repair(command) => repair::run(command, invocation).await,
        Command::PrepareForGo(args) => repair::prepare_for_go(&args, invocation).await,
        Command::Adopt(args) => adopt::run(&args, invocation).await,
        Command::Orphans(command) => orphans::run(command, invocation).await,
        Command::MoveState(args) => move_state::run(&args, invocation),
        Command::Du(args) => du::du(&args, invocation),
        Command::Compact(args) => compact::run(&args, invocation).await,
        Command::RecoveryEstimate(args) => du::estimate(&args, invocation),
        Command::Key(command) => key::run(command, invocation).await,
        Command::ToBackup(args) => super::backup::to_backup(&args, invocation),
        Command::Snapshot(args) => copy::run(&args, invocation),
        Command::Watch(args) => watch::run(&args, invocation).await,
        Command::Bench(args) => bench::run(&args, invocation),
    }
}
