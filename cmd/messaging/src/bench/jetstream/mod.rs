//! `nats-rs bench js|kv|object`: how fast streams take and give messages.

mod buckets;
mod consume;
mod get;
mod publish;
mod stream_args;

use clap::Subcommand;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

/// Stream benchmarks.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Publish into a stream
    #[command(subcommand)]
    Pub(PublishCommand),
    /// Read a stream with an ordered consumer
    Ordered(consume::OrderedArgs),
    /// Fetch batches from a durable consumer
    #[command(visible_alias = "consume")]
    Fetch(consume::FetchArgs),
    /// Get single messages directly
    #[command(subcommand)]
    Get(GetCommand),
}

/// How messages are published.
#[derive(Debug, Subcommand)]
pub enum PublishCommand {
    /// Wait for each acknowledgement
    Sync(publish::Args),
    /// Publish asynchronously, with many messages awaiting acknowledgement
    Async(publish::Args),
    /// Publish atomic batches
    #[command(visible_alias = "batch")]
    Atomic(publish::Args),
    /// Publish fast batches, which are acknowledged at intervals
    Fast(publish::FastArgs),
}

/// How messages are got.
#[derive(Debug, Subcommand)]
pub enum GetCommand {
    /// One request per message
    Sync(get::Args),
    /// Many messages per request, in stream order
    Batch(get::BatchArgs),
}

/// Key-value benchmarks.
#[derive(Debug, Subcommand)]
pub enum KvCommand {
    /// Put values
    Put(buckets::KvArgs),
    /// Get values
    Get(buckets::KvArgs),
}

/// Object store benchmarks.
#[derive(Debug, Subcommand)]
pub enum ObjectCommand {
    /// Put objects
    Put(buckets::ObjectArgs),
    /// Get objects
    Get(buckets::ObjectArgs),
}

/// Runs one of the measurements of streams.
pub(super) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Pub(PublishCommand::Sync(args)) => publish::run(&args, publish::Mode::Sync, invocation).await,
        Command::Pub(PublishCommand::Async(args)) => publish::run(&args, publish::Mode::Async, invocation).await,
        Command::Pub(PublishCommand::Atomic(args)) => publish::run(&args, publish::Mode::Atomic, invocation).await,
        Command::Pub(PublishCommand::Fast(args)) => {
            publish::run(&args.all, publish::Mode::Fast(args.max_outstanding_acks), invocation).await
        }
        Command::Ordered(args) => consume::ordered(&args, invocation).await,
        Command::Fetch(args) => consume::fetch(&args, invocation).await,
        Command::Get(GetCommand::Sync(args)) => get::run(&args, invocation).await,
        Command::Get(GetCommand::Batch(args)) => get::run_batches(&args, invocation).await,
    }
}

/// Runs one of the measurements of buckets.
pub(super) async fn run_kv(command: KvCommand, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        KvCommand::Put(args) => buckets::kv_put(&args, invocation).await,
        KvCommand::Get(args) => buckets::kv_get(&args, invocation).await,
    }
}

/// Runs one of the measurements of object stores.
pub(super) async fn run_object(command: ObjectCommand, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        ObjectCommand::Put(args) => buckets::object_put(&args, invocation).await,
        ObjectCommand::Get(args) => buckets::object_get(&args, invocation).await,
    }
}
