//! `nats-rs stream cluster`: the servers that have replicas of streams.

use clap::Subcommand;
use cmd_base::account_flag::AccountFlag;
use cmd_base::change_report::Guard;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::find::Criteria;
use super::replicas;
use crate::leaders::{Asset, balance};

/// Subcommands about the replicas of streams.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// The commands for one stream.
    #[command(flatten)]
    One(replicas::Command),
    /// Spread the leaders of all streams, or of the matching ones, evenly over their servers
    Balance(Box<BalanceArgs>),
}

/// Arguments of `balance`.
#[derive(Debug, clap::Args)]
pub struct BalanceArgs {
    #[command(flatten)]
    criteria: Criteria,
    #[command(flatten)]
    guard: Guard,
    #[command(flatten)]
    account: AccountFlag,
}

/// Runs one of them.
pub(crate) async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    let args = match command {
        Command::One(command) => return replicas::run(command, invocation).await,
        Command::Balance(args) => args,
    };
    let jetstream = args.account.jetstream_to_change(invocation).await?;
    let streams = args.criteria.select(&jetstream).await?;
    let assets: Vec<_> = streams
        .iter()
        .filter_map(|info| Some((Asset { stream: &info.config.name, consumer: None }, info.cluster.clone()?)))
        .collect();
    balance(&assets, args.guard, &jetstream, invocation).await
}
