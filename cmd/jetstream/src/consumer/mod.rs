//! `nats-rs consumer`: consumers of any server with JetStream.

mod add;
mod clients;
mod cluster;
mod config_flags;
mod copy;
pub(crate) mod dead_letter_stream;
mod edit;
pub(crate) mod filter_check;
mod find;
mod graph;
mod info;
mod lag;
mod ls;
mod next;
mod pause;
mod pending;
mod report;
mod reset;
mod resume;
mod rm;
mod step_down;
mod sub;
mod unpin;
mod why;

use clap::Subcommand;
use cmd_base::invocation::Invocation;
use cmd_base::{Running, run_chosen};

/// Consumer subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Create a consumer
    #[command(visible_aliases = ["create", "new"])]
    Add(Box<add::Args>),
    /// Edit a consumer
    #[command(visible_alias = "update")]
    Edit(Box<edit::Args>),
    /// Create a consumer with the configuration of another
    #[command(visible_alias = "cp")]
    Copy(Box<copy::Args>),
    /// List the consumers of a stream
    #[command(visible_aliases = ["list", "l"])]
    Ls(ls::Args),
    /// Compare the consumers of a stream: progress and backlog
    Report(report::Args),
    /// Find consumers by configuration and state
    #[command(visible_alias = "query")]
    Find(Box<find::Args>),
    /// Show a consumer
    #[command(visible_aliases = ["nfo", "i", "state"])]
    Info(info::Args),
    /// Delete a consumer
    #[command(visible_aliases = ["delete", "del"])]
    Rm(rm::Args),
    /// Receive messages from a pull consumer
    Next(next::Args),
    /// Print messages of a consumer live
    #[command(visible_alias = "subscribe")]
    Sub(sub::Args),
    /// Graph deliveries, acknowledgements and backlog
    Graph(graph::Args),
    /// Show consumer lag and estimated catch-up time
    Lag(lag::Args),
    /// Explain why a consumer does not advance; exit status 4 if it is stuck
    Why(why::Args),
    /// List the unacknowledged messages, with age and delivery count
    Pending(pending::Args),
    /// List the clients of a consumer, with their deliveries and acknowledgements
    Clients(clients::Args),
    /// Pause a consumer
    Pause(pause::Args),
    /// Resume a consumer
    Resume(resume::Args),
    /// Unpin the client of a priority group, so that another one is pinned
    Unpin(unpin::Args),
    /// Manage the leader of a consumer
    #[command(subcommand, visible_alias = "c")]
    Cluster(cluster::Command),
    /// Reset consumers to a sequence or time (servers 2.14 and later)
    Reset(reset::Args),
}

/// Runs one of them.
pub fn run(command: Command, invocation: &mut Invocation) -> Running<'_> {
    Box::pin(async move {
        run_chosen!(command, invocation, {
            Add => add::run, Edit => edit::run, Copy => copy::run, Ls => ls::run, Report => report::run,
            Find => find::run, Info => info::run, Rm => rm::run, Next => next::run, Sub => sub::run, Graph => graph::run,
            Lag => lag::run, Pause => pause::run, Resume => resume::run, Unpin => unpin::run, Cluster => cluster::run,
            Reset => reset::run, Why => why::run, Pending => pending::run, Clients => clients::run,
        })
    })
}
