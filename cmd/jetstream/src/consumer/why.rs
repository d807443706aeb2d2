//! `nats-rs consumer why`.

use std::time::Duration;

use client::diagnosis::{Cause, Reason, RollCall, reasons};
use client::survey::PeerState;
use client::{Events, JetStream, next_from};
use clock::Clock;
use cmd_base::account_flag::AccountFlag;
use cmd_base::argument;
use cmd_base::audience;
use cmd_base::connection_flags::ConnectionFlags;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::findings::wrapped;
use cmd_base::invocation::Invocation;
use cmd_base::lookup::Lookup;
use cmd_base::output::{Block, Fields, View};
use cmd_base::quantity::{self, listed};
use cmd_base::system_account::{no_answer, system_error};
use jetstream_api::{ConsumerInfo, DeliverPolicy, RetentionPolicy, StreamInfo};
use serde::Serialize;

use super::info::switch_rows;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    stream: String,
    /// Name of the consumer
    name: String,
    /// Look in this account, through the system account
    #[arg(long, value_name = "NAME")]
    account: Option<String>,
    /// Time to watch for progress
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "1s")]
    interval: Duration,
}

#[derive(Debug, Serialize)]
struct Explanation<'a> {
    stream: &'a str,
    consumer: &'a str,
    /// Whether something keeps it from advancing.
    stuck: bool,
    /// The main one first.
    reasons: Vec<Reason>,
    info: Option<ConsumerInfo>,
    /// Of the consumer or its stream, if the servers remember one.
    #[serde(skip_serializing_if = "Option::is_none")]
    last_change: Option<String>,
    #[serde(skip)]
    flags: ConnectionFlags,
    #[serde(skip)]
    account: Option<&'a str>,
}

/// What a query has found.
enum State {
    Led(Box<(StreamInfo, ConsumerInfo)>),
    /// With what is known of the cause.
    Leaderless(String),
}

/// Prints why a consumer does not advance.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?.with_history();
    // A user may name their own account. The queries report why any other cannot be found.
    let named = AccountFlag { account: args.account.clone() }.through(jetstream.clone()).await;
    let is_own = named.as_ref().is_ok_and(|named| named.other_account().is_none());
    let account = args.account.as_deref().filter(|_| !is_own);
    let earlier = query(args, account, &jetstream).await?;
    tokio::time::sleep(args.interval).await;
    let (reasons, info) = match query(args, account, &jetstream).await? {
        State::Leaderless(detail) => (vec![Reason::no_quorum(&detail)], None),
        State::Led(found) => {
            let (stream, info) = *found;
            let earlier = if let State::Led(earlier) = &earlier { Some(&earlier.1) } else { None };
            let mut reasons = reasons(&stream, &info, earlier, info.ts.unwrap_or_else(|| Clock::real().wall()));
            if reasons.iter().all(|reason| reason.cause == Cause::CaughtUp) {
                let reader = account.is_none().then_some(&jetstream);
                reasons = unmatched(reader, &stream, &info).await?.map_or(reasons, |reason| vec![reason]);
            }
            (reasons, Some(info))
        }
    };
    let stuck = reasons.iter().any(|reason| reason.cause.is_obstacle());
    let has = |cause| reasons.iter().any(|reason| reason.cause == cause);
    let text = if has(Cause::LosesMessages) {
        "the consumer loses messages"
    } else if has(Cause::FallsBehind) {
        "the consumer falls behind"
    } else if has(Cause::Advancing) || has(Cause::NeverTaken) {
        "a part of the consumer's messages is stuck"
    } else {
        "the consumer does not advance"
    };
    let flags = invocation.connection_flags();
    let last_change = match &named {
        Ok(named) => Events::describe_latest(named, &args.stream, &args.name).await,
        Err(_) => None,
    };
    invocation.output.show(&Explanation {
        stream: &args.stream,
        consumer: &args.name,
        stuck,
        reasons,
        info,
        last_change,
        flags,
        account,
    })?;
    if stuck {
        return Err(CommandError::message(CommandErrorKind::Findings, text).of_ours());
    }
    Ok(())
}

async fn query(args: &Args, account: Option<&str>, jetstream: &JetStream) -> Result<State, CommandError> {
    if let Some(account) = account {
        return query_servers(args, account, jetstream).await;
    }
    let found =
        async { Ok((jetstream.stream(&args.stream).await?, jetstream.consumer(&args.stream, &args.name).await?)) };
    let found: Result<(StreamInfo, ConsumerInfo), client::Error> = found.await;
    match found {
        Ok((_, info)) if info.cluster.as_ref().is_some_and(|cluster| cluster.leader.is_empty()) => {
            Ok(State::Leaderless("only a follower responded".to_owned()))
        }
        Ok(found) => Ok(State::Led(Box::new(found))),
        Err(error) if error.is_leaderless() => Ok(State::Leaderless(CommandError::from(error).summary())),
        Err(error) => Err(error.into()),
    }
}

async fn query_servers(args: &Args, account: &str, jetstream: &JetStream) -> Result<State, CommandError> {
    let connection = jetstream.connection();
    let roll_call = RollCall::take(connection, RollCall::PATIENCE).await.map_err(system_error)?;
    if roll_call.servers().next().is_none() {
        return Err(no_answer());
    }
    let observation = roll_call.observe_jetstream(connection).await;
    let mut streams = observation.streams().iter().filter(|it| it.account == account || it.account_name == account);
    let stream = streams.find(|stream| stream.info.config.name == args.stream);
    let id = stream.map_or(account, |stream| &stream.account);
    let placed = observation.placed().iter().find(|it| it.account == id && it.name == args.stream);
    let offline = placed.iter().flat_map(|it| &it.replicas).filter(|replica| replica.state == PeerState::Offline);
    let leaderless = match listed(offline.map(|replica| &replica.server)) {
        names if names.is_empty() => State::Leaderless("all its servers respond".to_owned()),
        names => State::Leaderless(format!("offline: {names}")),
    };
    match stream.and_then(|stream| Some((stream, stream.consumer(&args.name)?))) {
        Some((stream, consumer)) if consumer.is_led => {
            Ok(State::Led(Box::new((stream.info.clone(), consumer.info.clone()))))
        }
        Some(_) => Ok(leaderless),
        None if placed.is_some_and(|placed| placed.leader.is_empty()) => Ok(leaderless),
        None => {
            let text = format!("no server that responded has the consumer {account} > {} > {}", args.stream, args.name);
            Err(CommandError::message(CommandErrorKind::NotFound, text).look_up(Lookup::StreamOrConsumer))
        }
    }
}

/// Finds filters that fit the stream's subjects, and yet match none of its messages. The system account has no `reader`.
async fn unmatched(
    reader: Option<&JetStream>,
    stream: &StreamInfo,
    info: &ConsumerInfo,
) -> Result<Option<Reason>, CommandError> {
    let Some(config) = info.config.as_ref().filter(|config| !config.filters().is_empty()) else { return Ok(None) };
    // Other streams delete what was consumed.
    let has_consumed = info.delivered.consumer_seq > 0 && stream.config.retention != RetentionPolicy::Limits;
    if stream.state.messages == 0 || has_consumed {
        return Ok(None);
    }
    let Some(jetstream) = reader else {
        let has_skipped_all = config.deliver_policy == DeliverPolicy::All && info.delivered.consumer_seq == 0;
        let others = format!("{} on other subjects", quantity::counted(stream.state.messages, "message"));
        return Ok(has_skipped_all.then(|| Reason::no_match(config, &[others])));
    };
    let first = async |filter: &str| jetstream.message(&stream.config.name, &next_from(1, filter)).await;
    for filter in config.filters() {
        if first(filter).await?.is_some() {
            return Ok(None);
        }
    }
    let example = first(">").await?.map(|message| format!("messages such as one on {}", message.subject));
    Ok(example.map(|example| Reason::no_match(config, &[example])))
}

impl View for Explanation<'_> {
    fn view(&self) -> Vec<Block> {
        let mut blocks = Vec::new();
        for (index, reason) in self.reasons.iter().enumerate() {
            let subject = if index == 0 {
                format!("The consumer {} > {}", self.stream, self.consumer)
            } else {
                "It also".to_owned()
            };
            let advice = reason.advice_for(self.account.unwrap_or_default(), self.stream, self.consumer);
            let advice = if advice.is_empty() {
                String::new()
            } else if self.account.is_some() {
                wrapped("  ", &self.flags.added_for_system_user(&advice))
            } else {
                wrapped("  ", &self.flags.added_to(&advice))
            };
            blocks.push(Block::Text(wrapped("", &format!("{subject} {}.", reason.text)) + &advice));
        }
        blocks.extend(self.last_change.iter().map(|change| Block::Text(wrapped("Last change: ", change))));
        if let Some(info) = &self.info {
            let ago = |time: Option<clock::Timestamp>| match (time, info.ts) {
                (Some(time), Some(now)) => format!("{} ago", quantity::span(now.since(time))),
                (time, _) => audience::moment(time),
            };
            let fields = Fields::titled("State")
                .row("Unprocessed", quantity::count(info.num_pending))
                .row("Waiting for Ack", quantity::count(info.num_ack_pending))
                .row("Redelivered", quantity::count(info.num_redelivered))
                .row("Waiting Pulls", quantity::count(info.num_waiting))
                .row("Last Delivery", ago(info.delivered.last_active))
                .row("Last Ack", ago(info.ack_floor.last_active))
                .row_if("Leader", info.cluster.as_ref().map_or("", |cluster| &cluster.leader));
            blocks.push(Block::Fields(switch_rows(fields, info)));
        }
        blocks
    }
}
