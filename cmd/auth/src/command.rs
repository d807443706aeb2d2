//! `nats-rs auth`: operators, accounts, users, callouts and nkeys.

use clap::Subcommand;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use crate::{accounts, callout, nkey, operators, users};

/// Subcommands about logins.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Create operators, which sign accounts
    #[command(subcommand, aliases = ["o", "op"])]
    Operator(Box<operators::Command>),
    /// Create accounts, change them and send them to servers
    #[command(subcommand, aliases = ["a", "acct", "act"])]
    Account(Box<accounts::Command>),
    /// Create users, write their credentials and revoke them
    #[command(subcommand, aliases = ["u", "usr", "users"])]
    User(Box<users::Command>),
    /// Let a service decide about logins
    #[command(subcommand)]
    Callout(Box<callout::Command>),
    /// Create nkeys and use them
    #[command(subcommand, visible_alias = "nk")]
    Nkey(nkey::Command),
}

/// Runs one of them.
pub async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Operator(command) => Box::pin(operators::run(command, invocation)).await,
        Command::Account(command) => Box::pin(accounts::run(command, invocation)).await,
        Command::User(command) => Box::pin(users::run(command, invocation)).await,
        Command::Callout(command) => Box::pin(callout::run(command, invocation)).await,
        Command::Nkey(command) => nkey::run(command, invocation),
    }
}
