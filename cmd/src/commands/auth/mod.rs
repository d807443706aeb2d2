//! `nats-rs auth`: operators, accounts, users, callouts and nkeys.

mod nkey;

use clap::Subcommand;
use cli_base::error::CommandError;
use cli_base::invocation::Invocation;

/// Subcommands about logins.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Create operators, which sign accounts
    #[command(subcommand, aliases = ["o", "op"])]
    Operator(Box<cli_auth::operators::Command>),
    /// Create accounts, change them and send them to servers
    #[command(subcommand, aliases = ["a", "acct", "act"])]
    Account(Box<cli_auth::accounts::Command>),
    /// Create users, write their credentials and revoke them
    #[command(subcommand, aliases = ["u", "usr", "users"])]
    User(Box<cli_auth::users::Command>),
    /// Let a service decide about logins
    #[command(subcommand)]
    Callout(Box<cli_auth::callout::Command>),
    /// Create nkeys and use them
    #[command(subcommand, visible_alias = "nk")]
    Nkey(nkey::Command),
}

/// Runs one of them.
pub(crate) async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Operator(command) => Box::pin(cli_auth::operators::run(command, invocation)).await,
        Command::Account(command) => Box::pin(cli_auth::accounts::run(command, invocation)).await,
        Command::User(command) => Box::pin(cli_auth::users::run(command, invocation)).await,
        Command::Callout(command) => Box::pin(cli_auth::callout::run(command, invocation)).await,
        Command::Nkey(command) => nkey::run(command, invocation),
    }
}
