//! `nats-rs consumer find`.

use std::time::Duration;

use cmd_base::account_flag::{AccountFlag, Row};
use cmd_base::argument;
use cmd_base::condition::{self, ExpressionFlag};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use jetstream_api::ConsumerInfo;

use super::report::blocks;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    criteria: Criteria,
    /// Print only names
    #[arg(short, long)]
    names: bool,
    #[command(flatten)]
    account: AccountFlag,
}

/// A consumer is selected when it meets all of these.
#[derive(Debug, clap::Args)]
pub(super) struct Criteria {
    /// Name of the stream
    stream: String,
    /// Pull consumers
    #[arg(long, conflicts_with = "push")]
    pull: bool,
    /// Push consumers
    #[arg(long)]
    push: bool,
    /// Push consumers with active subscribers
    #[arg(long)]
    bound: bool,
    /// With fewer waiting pull requests than this
    #[arg(long, value_name = "COUNT")]
    waiting: Option<u64>,
    /// With at least this many messages awaiting acknowledgement
    #[arg(long, value_name = "COUNT")]
    ack_pending: Option<u64>,
    /// With at least this many unprocessed messages
    #[arg(long, value_name = "COUNT")]
    pending: Option<u64>,
    /// Without deliveries for at least this long
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    idle: Option<Duration>,
    /// Created at least this long ago
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    created: Option<Duration>,
    /// With this number of replicas
    #[arg(long, value_name = "COUNT")]
    replicas: Option<i64>,
    /// Led by this server
    #[arg(long, value_name = "SERVER")]
    leader: Option<String>,
    /// That need at least this API level
    #[arg(long, value_name = "LEVEL")]
    api_level: Option<u64>,
    /// With a client pinned to a priority group
    #[arg(long)]
    pinned: bool,
    #[command(flatten)]
    condition: ExpressionFlag,
    /// Invert the match
    #[arg(long)]
    invert: bool,
}

/// Finds consumers; finding none is told by the exit status.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let consumers = args.criteria.select(&args.account.jetstream(invocation).await?).await?;
    let consumers: Vec<_> = consumers.into_iter().map(Row::from).collect();
    if args.names {
        let names: Vec<&str> = consumers.iter().map(|info| info.name.as_str()).collect();
        invocation.output.show_names(&names)?;
    } else {
        invocation.output.show_list(&consumers, |consumers| blocks(consumers, false))?;
    }
    if consumers.is_empty() {
        return Err(CommandError::message(CommandErrorKind::NotFound, "no matching consumers"));
    }
    Ok(())
}

impl Criteria {
    /// Returns the matching consumers, by name.
    pub(super) async fn select(&self, jetstream: &client::JetStream) -> Result<Vec<ConsumerInfo>, CommandError> {
        let mut consumers = incomplete::entries(jetstream.consumers(&self.stream).await?, "consumer");
        let now = clock::Clock::real().wall();
        condition::retain(&mut consumers, |info| {
            Ok((self.is_met(info, now) && self.condition.is_met(info)?) != self.invert)
        })?;
        consumers.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(consumers)
    }

    fn is_met(&self, info: &ConsumerInfo, now: clock::Timestamp) -> bool {
        let config = info.config.clone().unwrap_or_default();
        let is_older = |time: Option<clock::Timestamp>, span: Duration| time.is_none_or(|time| now.since(time) >= span);
        let leader = info.cluster.as_ref().map_or("", |cluster| cluster.leader.as_str());
        (!self.pull || config.is_pull())
            && (!self.push || !config.is_pull())
            && (!self.bound || info.push_bound)
            && self.waiting.is_none_or(|limit| info.num_waiting < limit)
            && self.ack_pending.is_none_or(|least| info.num_ack_pending >= least)
            && self.pending.is_none_or(|least| info.num_pending >= least)
            && self.idle.is_none_or(|span| is_older(info.delivered.last_active, span))
            && self.created.is_none_or(|span| is_older(info.created, span))
            && self.replicas.is_none_or(|count| config.num_replicas == count)
            && self.leader.as_ref().is_none_or(|name| leader == name)
            && self.api_level.is_none_or(|least| {
                let level = crate::stream::report::level(&config.metadata);
                level.parse::<u64>().unwrap_or(0) >= least
            })
            && (!self.pinned || info.priority_groups.iter().any(|group| !group.pinned_client_id.is_empty()))
    }
}
