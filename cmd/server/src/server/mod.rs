//! `nats-rs server`: what servers say about themselves, and checks of them.
//!
//! Most of it asks over the system account and needs one of its users.

mod account;
mod balance;
mod check;
mod cluster;
mod config;
mod drain;
mod generate;
mod graph;
mod info;
mod kick;
mod ls;
mod mappings;
mod ok_to_stop;
mod orphans;
mod passwd;
mod ping;
mod report;
mod request;
mod selection;
mod source;
mod watch;

use clap::Subcommand;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::system_account::{no_answer, system_error};

pub(crate) use self::check::AUDITED_ASSETS;

/// Server subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List servers and their load (system account)
    #[command(visible_aliases = ["list", "l"])]
    Ls(ls::Args),
    /// Measure the response time of each server (system account)
    Ping(ping::Args),
    /// Show information about a server (system account)
    #[command(visible_alias = "i")]
    Info(info::Args),
    /// Report connections, accounts, JetStream, CPU and memory (system account)
    #[command(subcommand, visible_alias = "rep")]
    Report(report::Command),
    /// Print the responses to a monitoring request unchanged (system account)
    #[command(visible_alias = "req")]
    Request(Box<request::Args>),
    /// Show an account, or delete its JetStream data (system account)
    #[command(subcommand, visible_alias = "acct")]
    Account(account::Command),
    /// Check servers and connections, for monitoring systems
    #[command(subcommand_value_name = "CHECK")]
    Check(check::Args),
    /// Spread client connections; 'nats-rs meta' manages leaders and members (system account)
    #[command(subcommand, visible_aliases = ["r", "raft"])]
    Cluster(cluster::Command),
    /// Check that all groups keep their quorum without a server; exit status 4 if not (system account)
    OkToStop(ok_to_stop::Args),
    /// Move the leaders and clients of a server to the others (system account)
    Drain(drain::Args),
    /// Give a drained server leaders and clients again (system account)
    Undrain(drain::Args),
    /// List, compare and remove streams that servers have on disk and do not use (system account)
    #[command(subcommand)]
    Orphans(orphans::Command),
    /// Watch statistics live (system account)
    #[command(subcommand)]
    Watch(watch::Command),
    /// Manage the configuration of running servers (system account)
    #[command(subcommand, visible_alias = "cfg")]
    Config(config::Command),
    /// Graph server load (system account)
    Graph(graph::Args),
    /// Test a subject mapping
    #[command(visible_alias = "mapping")]
    Mappings(mappings::Args),
    /// Hash a password for a configuration file
    #[command(visible_aliases = ["mkpasswd", "pass", "password"])]
    Passwd(passwd::Args),
    /// Write a starter configuration with new passwords
    #[command(visible_alias = "gen")]
    Generate(generate::Args),
}

/// The official tool shortens names of servers; here they are always whole.
#[derive(Clone, Copy, Debug, clap::Args)]
struct CompactFlags {
    #[arg(long, hide = true)]
    compact: bool,
    #[arg(long, hide = true)]
    no_compact: bool,
}

/// Runs one of them.
pub async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Ls(args) => ls::run(&args, invocation).await,
        Command::Ping(args) => ping::run(&args, invocation).await,
        Command::Info(args) => info::run(&args, invocation).await,
        Command::Report(command) => report::run(command, invocation).await,
        Command::Request(args) => request::run(&args, invocation).await,
        Command::Account(command) => account::run(command, invocation).await,
        Command::Check(args) => check::run(args, invocation).await,
        Command::Cluster(command) => cluster::run(&command, invocation).await,
        Command::OkToStop(args) => ok_to_stop::run(&args, invocation).await,
        Command::Drain(args) => drain::drain(&args, invocation).await,
        Command::Undrain(args) => drain::undrain(&args, invocation).await,
        Command::Orphans(command) => orphans::run(&command, invocation).await,
        Command::Watch(command) => watch::run(command, invocation).await,
        Command::Config(command) => config::run(command, invocation).await,
        Command::Graph(args) => graph::run(&args, invocation).await,
        Command::Mappings(args) => mappings::run(&args, invocation).await,
        Command::Passwd(args) => passwd::run(&args, invocation),
        Command::Generate(args) => generate::run(&args, invocation),
    }
}

/// Warns if the latest requests missed servers, so that a partial report is not taken for a complete one.
fn warn_of_missing_servers(source: &client::ServerSource, invocation: &Invocation) {
    let client::ServerSource::Connection(connection) = source else { return };
    if let Some(text) = connection.take_shortfall() {
        invocation.remark(&format!("warning: {text}"));
    }
}

/// Fails when fewer servers answered than were expected.
fn expect_servers(expected: Option<usize>, answered: usize) -> Result<(), CommandError> {
    match expected {
        Some(expected) if answered < expected => Err(CommandError::message(
            CommandErrorKind::Timeout,
            format!("{} of {expected} expected servers did not respond", expected - answered),
        )
        .hint("--timeout allows more time")
        .of_ours()),
        Some(_) | None => Ok(()),
    }
}
