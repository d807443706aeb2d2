//! `nats-rs wait`: until something is so, or the time is over; says what it still waits for.

mod healthy;
mod message;
mod responder;
mod server;
mod servers;

use clap::Subcommand;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::run_chosen;

/// Conditions to wait for.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Until a connection can be established
    Server(server::Args),
    /// Until a subject has a subscriber (no message is delivered)
    #[command(visible_alias = "subject")]
    Responder(responder::Args),
    /// Until a message arrives
    Message(message::Args),
    /// Until this many servers respond (system account)
    Servers(servers::Args),
    /// Until all servers report healthy (system account)
    Healthy(healthy::Args),
}

/// Runs one of them.
pub async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    run_chosen!(command, invocation, {
        Server => server::run, Responder => responder::run, Message => message::run, Servers => servers::run,
        Healthy => healthy::run,
    })
}
