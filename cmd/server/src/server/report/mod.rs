//! `nats-rs server report`: tables about what servers carry.

mod accounts;
mod connections;
mod downgrade;
mod gateways;
mod health;
mod jetstream;
mod latency;
mod leafnodes;
mod routes;
mod storage;
mod usage;

use std::time::Duration;

use clap::Subcommand;
use client::{ServerSelection, ServerSource};
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use monitor_api::ServerFilter;

use super::source::SourceArgs;
use super::warn_of_missing_servers;

/// The reports.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Traffic per account
    #[command(visible_alias = "acct")]
    Accounts(accounts::Args),
    /// Client connections
    #[command(visible_aliases = ["conn", "conns", "connz"])]
    Connections(connections::Args),
    /// CPU use of each server
    Cpu(usage::Args),
    /// Memory use of each server
    Mem(usage::Args),
    /// Health of the servers; exit status 4 if there are problems
    Health(health::Args),
    /// JetStream usage per server
    #[command(visible_aliases = ["js", "jsz"])]
    Jetstream(jetstream::Args),
    /// Stored bytes and their growth by server, account and stream, with free space
    Storage(storage::Args),
    /// Duration of syncs and commits, pauses, and the lag of replicas, by server
    Latency(latency::Args),
    /// Streams and consumers that need a newer server than the given API level
    Downgrade(downgrade::Args),
    /// Connections between servers of a cluster
    #[command(visible_alias = "route")]
    Routes(routes::Args),
    /// Connections between clusters
    #[command(visible_aliases = ["super", "gateway"])]
    Gateways(gateways::Args),
    /// Leafnode connections
    #[command(visible_aliases = ["leaf", "leafz"])]
    Leafnodes(leafnodes::Args),
}

/// Flags of every report.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct ReportArgs {
    /// Only this server, by name
    #[arg(long, value_name = "SERVER")]
    host: Option<String>,
    /// Only servers of this cluster
    #[arg(long, value_name = "CLUSTER")]
    cluster: Option<String>,
    /// Only servers that have all these tags
    #[arg(long, value_name = "TAG", value_parser = argument::words)]
    tags: Vec<argument::WordList>,
    /// Repeat the report at this interval, a duration or a number of seconds
    #[arg(long, value_name = "INTERVAL", value_parser = argument::interval)]
    watch: Option<Duration>,
    /// Reverse the order
    #[arg(short = 'R', long)]
    reverse: bool,
    #[command(flatten)]
    source: SourceArgs,
}

impl ReportArgs {
    fn selection(&self) -> ServerSelection {
        match (&self.host, &self.cluster, self.tags.is_empty()) {
            (None, None, true) => ServerSelection::All,
            (Some(name), None, true) => ServerSelection::One(name.clone()),
            (name, cluster, _) => ServerSelection::Matching(ServerFilter {
                server_name: name.clone().unwrap_or_default(),
                cluster: cluster.clone().unwrap_or_default(),
                tags: argument::all_words(&self.tags),
                exact_match: true,
                ..ServerFilter::default()
            }),
        }
    }

    /// Brings rows that are sorted best first into the order asked for, and cuts them.
    fn arrange<T>(&self, rows: &mut Vec<T>, top: usize) {
        rows.truncate(top);
        if self.reverse {
            rows.reverse();
        }
    }
}

impl Command {
    fn common(&self) -> &ReportArgs {
        match self {
            Self::Accounts(args) => &args.common,
            Self::Connections(args) => &args.common,
            Self::Cpu(args) | Self::Mem(args) => &args.common,
            Self::Health(args) => &args.common,
            Self::Jetstream(args) => &args.common,
            Self::Storage(args) => &args.common,
            Self::Latency(args) => &args.common,
            Self::Downgrade(args) => &args.common,
            Self::Routes(args) => &args.common,
            Self::Gateways(args) => &args.common,
            Self::Leafnodes(args) => &args.common,
        }
    }
}

/// Makes a report, once or again and again.
pub(crate) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    let source = command.common().source.open(invocation).await?;
    let Some(interval) = command.common().watch else { return once(&command, &source, invocation).await };
    loop {
        invocation.output.clear_screen()?;
        let outcome = once(&command, &source, invocation).await;
        invocation.output.flush()?;
        outcome?;
        tokio::time::sleep(interval).await;
    }
}

async fn once(command: &Command, source: &ServerSource, invocation: &mut Invocation) -> Result<(), CommandError> {
    let outcome = match command {
        Command::Accounts(args) => accounts::run(args, source, invocation).await,
        Command::Connections(args) => connections::run(args, source, invocation).await,
        Command::Cpu(args) => usage::run(args, usage::Resource::Cpu, source, invocation).await,
        Command::Mem(args) => usage::run(args, usage::Resource::Memory, source, invocation).await,
        Command::Health(args) => health::run(args, source, invocation).await,
        Command::Jetstream(args) => jetstream::run(args, source, invocation).await,
        Command::Storage(args) => storage::run(args, source, invocation).await,
        Command::Latency(args) => latency::run(args, source, invocation).await,
        Command::Downgrade(args) => downgrade::run(args, source, invocation).await,
        Command::Routes(args) => routes::run(args, source, invocation).await,
        Command::Gateways(args) => gateways::run(args, source, invocation).await,
        Command::Leafnodes(args) => leafnodes::run(args, source, invocation).await,
    };
    warn_of_missing_servers(source, invocation);
    outcome
}
