//! `nats-rs consumer report`.

use std::cmp::Reverse;

use client::switches;
use clock::plain_duration;
use cmd_base::account_flag::{AccountsFlag, Row};
use cmd_base::condition::ExpressionFlag;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use jetstream_api::{ConsumerConfig, ConsumerInfo};

use super::dead_letter_stream::has_dead_letters;
use crate::stream::report::{leaders, level, peers};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream; none with --all-accounts
    #[arg(required = true, conflicts_with = "all_accounts")]
    stream: Option<String>,
    /// Show exact numbers
    #[arg(short, long)]
    raw: bool,
    /// Also show the number of consumers that each server leads
    #[arg(short, long)]
    leaders: bool,
    #[command(flatten)]
    condition: ExpressionFlag,
    #[command(flatten)]
    accounts: AccountsFlag,
}

/// Compares consumers; those with the most unprocessed messages come first.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut consumers = args.accounts.consumers(args.stream.as_deref(), invocation).await?;
    consumers.sort_by_key(|info| Reverse(info.num_pending));
    args.condition.retain(&mut consumers)?;
    let view = |consumers: &[Row<ConsumerInfo>]| {
        let mut blocks = blocks(consumers, args.raw);
        blocks.extend(args.leaders.then(|| leaders(consumers.iter().map(|info| info.cluster.as_ref()))));
        blocks
    };
    Ok(invocation.output.show_list(&consumers, view)?)
}

/// Consumers for people.
pub(super) fn blocks(consumers: &[Row<ConsumerInfo>], is_raw: bool) -> Vec<Block> {
    if consumers.is_empty() {
        return vec![Block::sentence("No consumers")];
    }
    let default = ConsumerConfig::default();
    let rows: Vec<_> = consumers.iter().map(|info| (info, info.config.as_ref().unwrap_or(&default))).collect();
    let has_switches = rows
        .iter()
        .any(|(info, config)| switches::is_ordered(info) || (info.nats_rs.is_some() && has_dead_letters(config)));
    let active_keys = |info: &ConsumerInfo| {
        info.nats_rs.as_ref().filter(|_| switches::is_ordered(info)).map(|state| state.active_keys)
    };
    let table = Columns::of(&rows)
        .raw_if(is_raw)
        .text("Consumer", |(info, _)| info.title())
        .text("Mode", |(_, config)| if config.is_pull() { "pull" } else { "push" })
        .text("Ack Policy", |(_, config)| config.ack_policy)
        .text("Ack Wait", |(_, config)| plain_duration(config.ack_wait.to_duration()))
        .minor()
        .count("Ack Pending", |(info, _)| info.num_ack_pending)
        .count("Redelivered", |(info, _)| info.num_redelivered)
        .count("Unprocessed", |(info, _)| info.num_pending)
        .count("Ack Floor", |(info, _)| info.ack_floor.stream_seq)
        .minor()
        .text("API Level", |(_, config)| level(&config.metadata))
        .minor()
        .text("Cluster", |(info, _)| peers(info.cluster.as_ref()))
        .minor()
        .count("Active Keys", |(info, _)| active_keys(info))
        .only_if(has_switches)
        .count("Dead Letters Waiting", |(info, config)| has_dead_letters(config).then(|| switches::dying(info)))
        .only_if(has_switches)
        .titled("Consumers");
    vec![table]
}
