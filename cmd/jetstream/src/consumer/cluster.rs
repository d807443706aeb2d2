//! `nats-rs consumer cluster`: the servers that have replicas of consumers.

use clap::Subcommand;
use cmd_base::account_flag::AccountFlag;
use cmd_base::change_report::Guard;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::find::Criteria;
use super::step_down::{StepDownArgs, step_down};
use crate::leaders::{Asset, balance};

/// Subcommands about the replicas of consumers.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Elect a new leader for a consumer
    #[command(visible_aliases = ["stepdown", "sd", "elect", "down", "d"])]
    StepDown(StepDownArgs),
    /// Spread the leaders of a stream's consumers evenly over their servers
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
        Command::StepDown(args) => return step_down(args, invocation).await,
        Command::Balance(args) => args,
    };
    let jetstream = args.account.jetstream_to_change(invocation).await?;
    let consumers = args.criteria.select(&jetstream).await?;
    let assets: Vec<_> = consumers
        .iter()
        .filter_map(|info| {
            Some((Asset { stream: &info.stream_name, consumer: Some(&info.name) }, info.cluster.clone()?))
        })
        .collect();
    balance(&assets, args.guard, &jetstream, invocation).await
}
