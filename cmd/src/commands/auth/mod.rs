//! `nats-rs auth`: operators, accounts, users and nkeys.

mod nkey;

use clap::Subcommand;
use cli_base::error::CommandError;
use cli_base::invocation::Invocation;

/// Subcommands about logins.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Create operators, which sign accounts
    #[command(subcommand)]
    Operator(cli_auth::operators::Command),
    /// Create accounts, change them and send them to servers
    #[command(subcommand)]
    Account(Box<cli_auth::accounts::Command>),
    /// Create users, write their credentials and revoke them
    #[command(subcommand)]
    User(Box<cli_auth::users::Command>),
    /// Create nkeys and use them
    #[command(subcommand, visible_alias = "nk")]
    Nkey(nkey::Command),
}

/// Runs one of them.
pub(crate) async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Operator(command) => cli_auth::operators::run(command, invocation),
        Command::Account(command) => Box::pin(cli_auth::accounts::run(command, invocation)).await,
        Command::User(command) => cli_auth::users::run(command, invocation),
        Command::Nkey(command) => nkey::run(command, invocation),
    }
}
