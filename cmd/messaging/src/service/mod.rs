//! `nats-rs service`: services that answer to the discovery subjects.
//!
//! Source: ADR-32, "Service API".

mod info;
mod ls;
mod ping;
mod req;
mod serve;
mod stats;

use clap::Subcommand;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::lookup::Lookup;
use serde::Serialize;

/// Service subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List services, or the instances of one
    #[command(visible_aliases = ["list", "l"])]
    Ls(ls::Args),
    /// Show a service and its endpoints
    #[command(visible_alias = "i")]
    Info(info::Args),
    /// Show the statistics of a service
    Stats(stats::Args),
    /// Measure the response time of services
    Ping(ping::Args),
    /// Send a request to an endpoint of a service
    #[command(visible_alias = "request")]
    Req(Box<req::Args>),
    /// Run an echo service, to test clients and tools
    Serve(serve::Args),
}

/// Runs one of them.
pub async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Ls(args) => ls::run(&args, invocation).await,
        Command::Info(args) => info::run(&args, invocation).await,
        Command::Stats(args) => stats::run(&args, invocation).await,
        Command::Ping(args) => ping::run(&args, invocation).await,
        Command::Req(args) => req::run(*args, invocation).await,
        Command::Serve(args) => serve::run(&args, invocation).await,
    }
}

/// Prints statistics as JSON. Unlike the usual output, it leaves a service's own `data` as the service wrote it.
fn print_json(value: &impl Serialize, invocation: &mut Invocation) -> Result<(), CommandError> {
    let json = serde_json::to_string_pretty(value).map_err(std::io::Error::from)?;
    Ok(invocation.output.text(&(json + "\n"))?)
}

/// Nobody hears a discovery subject: there is no such service.
fn service_error(error: client::Error) -> CommandError {
    if matches!(error, client::Error::NoResponders { .. }) { none_found() } else { error.into() }
}

fn none_found() -> CommandError {
    CommandError::message(CommandErrorKind::NotFound, "no service responded")
        .look_up(Lookup::Service)
        .hint("list the services that this user can reach with 'nats-rs service ls'")
}
