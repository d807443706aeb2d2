//! `nats-rs counter`: counters in streams.
//!
//! Source: ADR-49, distributed counters.

mod change;
mod get;
mod ls;
mod value;
mod view;

use clap::Subcommand;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

/// Counter subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show the value of a counter
    #[command(visible_alias = "g")]
    Get(value::Args),
    /// Show a counter with its last change and its sources
    #[command(visible_alias = "v")]
    View(value::Args),
    /// Increment a counter
    #[command(visible_aliases = ["increment", "inc", "i"])]
    Incr(change::Args),
    /// Decrement a counter
    #[command(visible_aliases = ["decrement", "dec", "d"])]
    Decr(change::Args),
    /// List the counters of a stream
    #[command(visible_aliases = ["list", "l"])]
    Ls(ls::Args),
}

/// Runs one of them.
pub async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Get(args) => get::run(&args, invocation).await,
        Command::View(args) => view::run(&args, invocation).await,
        Command::Incr(args) => change::run(&args, false, invocation).await,
        Command::Decr(args) => change::run(&args, true, invocation).await,
        Command::Ls(args) => ls::run(&args, invocation).await,
    }
}
