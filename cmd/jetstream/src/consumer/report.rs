//! `nats-rs consumer report`.

use std::cmp::Reverse;

use client::switches;
use clock::plain_duration;
use cmd_base::account_flag::{AccountsFlag, Row};
use cmd_base::condition::ExpressionFlag;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Table};
use cmd_base::quantity;
use jetstream_api::ConsumerInfo;

use super::dead_letter_stream::has_dead_letters;
use crate::stream::report::{leaders, level, peers, remark_unlisted};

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
    let listed = args.accounts.consumers(args.stream.as_deref(), invocation).await?;
    remark_unlisted(&listed, "consumer", invocation);
    let mut consumers = listed.items;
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
    let number = |value: u64| if is_raw { value.to_string() } else { quantity::count(value) };
    let mut table = Table::titled("Consumers")
        .text("Consumer")
        .text("Mode")
        .text("Ack Policy")
        .text("Ack Wait")
        .minor()
        .number("Ack Pending")
        .number("Redelivered")
        .number("Unprocessed")
        .number("Ack Floor")
        .minor()
        .text("API Level")
        .minor()
        .text("Cluster")
        .minor();
    let has_switches = consumers.iter().any(|info| info.nats_rs.is_some());
    if has_switches {
        table = table.number("Active Keys").number("Dead Letters Waiting");
    }
    for info in consumers {
        let config = info.config.clone().unwrap_or_default();
        let keys = info.nats_rs.as_ref().filter(|_| switches::is_ordered(info)).map(|state| state.active_keys);
        let dying = has_dead_letters(&config).then(|| switches::dying(info));
        let cells = [
            info.title(),
            if config.is_pull() { "pull".to_owned() } else { "push".to_owned() },
            config.ack_policy.to_string(),
            plain_duration(config.ack_wait.to_duration()),
            number(info.num_ack_pending),
            number(info.num_redelivered),
            number(info.num_pending),
            number(info.ack_floor.stream_seq),
            level(&config.metadata),
            peers(info.cluster.as_ref()),
        ];
        let own = [keys, dying].into_iter().filter(|_| has_switches).map(|it| it.map(number).unwrap_or_default());
        table.push(cells.into_iter().chain(own));
    }
    vec![Block::Table(table)]
}
