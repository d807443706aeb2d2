//! `nats-rs bench`: how fast messages go.

mod jetstream;
mod load;
mod publish;
mod request;
mod result;
mod serve;
mod subscribe;

use clap::Subcommand;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use futures_util::future::LocalBoxFuture;

/// Available benchmarks.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Publish messages
    Pub(publish::Args),
    /// Receive messages
    Sub(subscribe::Args),
    /// Send requests, or respond to them
    #[command(subcommand)]
    Service(ServiceCommand),
    /// Streams and consumers
    #[command(subcommand, visible_alias = "jetstream")]
    Js(jetstream::Command),
    /// Key-value buckets
    #[command(subcommand)]
    Kv(jetstream::KvCommand),
    /// Object stores
    #[command(subcommand)]
    Object(jetstream::ObjectCommand),
}

/// The two sides of a service.
#[derive(Debug, Subcommand)]
pub enum ServiceCommand {
    /// Send requests one after the other and wait for each reply
    #[command(visible_alias = "req")]
    Request(request::Args),
    /// Reply to requests until interrupted
    Serve(serve::Args),
}

/// Runs one of them.
///
/// The future is boxed here, so that the measuring loops are compiled in this crate and can inline the functions that they call.
pub fn run(command: Command, invocation: &mut Invocation) -> LocalBoxFuture<'_, Result<(), CommandError>> {
    Box::pin(measure(command, invocation))
}

async fn measure(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Js(command) => jetstream::run(command, invocation).await,
        Command::Kv(command) => jetstream::run_kv(command, invocation).await,
        Command::Object(command) => jetstream::run_object(command, invocation).await,
        Command::Pub(args) => publish::run(&args, invocation).await,
        Command::Sub(args) => subscribe::run(&args, invocation).await,
        Command::Service(ServiceCommand::Request(args)) => request::run(&args, invocation).await,
        Command::Service(ServiceCommand::Serve(args)) => serve::run(&args, invocation).await,
    }
}
