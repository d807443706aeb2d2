//! `nats-rs stream find`.

use std::time::Duration;

use cmd_base::account_flag::{AccountsFlag, Row};
use cmd_base::argument;
use cmd_base::condition::{self, ExpressionFlag};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use jetstream_api::StreamInfo;
use regex::Regex;

use super::ls::blocks;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    criteria: Criteria,
    /// Print only names
    #[arg(short, long)]
    names: bool,
    #[command(flatten)]
    accounts: AccountsFlag,
}

/// A stream is selected when it meets all of these.
#[derive(Debug, clap::Args)]
pub(super) struct Criteria {
    /// With a leader or replica on a matching server
    #[arg(long, value_name = "REGEX")]
    server_name: Option<Regex>,
    /// In a matching cluster
    #[arg(long, value_name = "REGEX")]
    cluster: Option<Regex>,
    /// Without messages
    #[arg(long)]
    empty: bool,
    /// Without new messages for this long
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    idle: Option<Duration>,
    /// Created at least this long ago
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    created: Option<Duration>,
    /// With at most this many consumers
    #[arg(long, value_name = "COUNT")]
    consumers: Option<u64>,
    /// That store any of these subjects
    #[arg(long, value_name = "SUBJECT", default_value = "", value_parser = argument::one_subject)]
    subject: String,
    /// With this number of replicas
    #[arg(long, value_name = "COUNT")]
    replicas: Option<i64>,
    /// With sources
    #[arg(long)]
    sourced: bool,
    /// That mirror another stream
    #[arg(long)]
    mirrored: bool,
    /// Led by this server
    #[arg(long, value_name = "SERVER")]
    leader: Option<String>,
    /// That need at least this API level
    #[arg(long, value_name = "LEVEL")]
    api_level: Option<u64>,
    #[command(flatten)]
    condition: ExpressionFlag,
    /// Invert the match
    #[arg(long)]
    invert: bool,
}

/// Finds streams; finding none is told by the exit status.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let listed = args.accounts.streams(&args.criteria.subject, invocation).await?;
    let streams = args.criteria.matching(listed)?;
    let names: Vec<String> = streams.iter().map(|info| info.qualified(&info.config.name)).collect();
    if args.names {
        invocation.output.show_names(&names)?;
    } else {
        invocation.output.show_list(&streams, blocks)?;
    }
    if streams.is_empty() {
        return Err(CommandError::message(CommandErrorKind::NotFound, "no matching streams"));
    }
    Ok(())
}

impl Criteria {
    /// Returns the matching streams, by name.
    pub(super) async fn select(&self, jetstream: &client::JetStream) -> Result<Vec<Row<StreamInfo>>, CommandError> {
        let mut streams = incomplete::entries(jetstream.streams(&self.subject).await?, "stream");
        streams.sort_by(|a, b| a.config.name.cmp(&b.config.name));
        self.matching(streams.into_iter().map(Row::from).collect())
    }

    fn matching(&self, mut streams: Vec<Row<StreamInfo>>) -> Result<Vec<Row<StreamInfo>>, CommandError> {
        let now = clock::Clock::real().wall();
        condition::retain(&mut streams, |info| {
            Ok((self.is_met(info, now) && self.condition.is_met(info)?) != self.invert)
        })?;
        Ok(streams)
    }

    fn is_met(&self, info: &StreamInfo, now: clock::Timestamp) -> bool {
        let cluster = info.cluster.clone().unwrap_or_default();
        let is_older = |time: Option<clock::Timestamp>, span: Duration| time.is_none_or(|time| now.since(time) >= span);
        let on_server = |regex: &Regex| {
            regex.is_match(&cluster.leader) || cluster.replicas.iter().any(|peer| regex.is_match(&peer.name))
        };
        let level = super::report::level(&info.config.metadata).parse::<u64>().unwrap_or(0);
        self.server_name.as_ref().is_none_or(on_server)
            && self.cluster.as_ref().is_none_or(|regex| regex.is_match(&cluster.name))
            && (!self.empty || info.state.messages == 0)
            && self.idle.is_none_or(|span| is_older(info.state.last_ts, span))
            && self.created.is_none_or(|span| is_older(info.created, span))
            && self.consumers.is_none_or(|most| info.state.consumer_count <= most)
            && self.replicas.is_none_or(|count| info.config.num_replicas == count)
            && (!self.sourced || !info.config.sources.is_empty())
            && (!self.mirrored || info.config.mirror.is_some())
            && self.leader.as_ref().is_none_or(|name| cluster.leader == *name)
            && self.api_level.is_none_or(|least| level >= least)
    }
}
