//! `nats-rs stream wait`.

use client::health::is_leaderless;
use client::survey::PeerState;
use cmd_base::account_flag::AccountFlag;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use cmd_base::wait::{Progress, Times};
use jetstream_api::StreamInfo;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Condition: exists, gone, leader, current, lag=N, msgs=N, seq=N or consumers=N; at least N, for lag at most N
    #[arg(long, value_name = "CONDITION", value_parser = condition, default_value = "current")]
    until: Condition,
    #[command(flatten)]
    times: Times,
    #[command(flatten)]
    account: AccountFlag,
}

/// What can be waited for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Condition {
    Exists,
    Gone,
    Leader,
    Current,
    Lag(u64),
    Messages(u64),
    Sequence(u64),
    Consumers(u64),
}

/// Waits.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = args.account.jetstream(invocation).await?;
    let sentence = format!("the stream {}, {}", args.name, args.until.words());
    args.times
        .wait_for(&sentence, invocation, async |_| match jetstream.stream(&args.name).await {
            Ok(info) => Ok(args.until.judge(&info)),
            Err(client::Error::Api { error }) if error.is(jetstream_api::ErrorCode::StreamNotFound) => {
                let is_met = args.until == Condition::Gone;
                Ok(if is_met { Progress::Done(()) } else { Progress::Waiting("the stream does not exist".to_owned()) })
            }
            Err(error) => Err(error.into()),
        })
        .await
}

impl Condition {
    fn words(self) -> String {
        match self {
            Self::Exists => "existing".to_owned(),
            Self::Gone => "gone".to_owned(),
            Self::Leader => "with a leader".to_owned(),
            Self::Current => "all replicas current".to_owned(),
            Self::Lag(lag) => format!("at most {} behind its sources", counted(lag, "message")),
            Self::Messages(count) => format!("with {}", counted(count, "message")),
            Self::Sequence(seq) => format!("at sequence {seq}"),
            Self::Consumers(count) => format!("with {}", counted(count, "consumer")),
        }
    }

    fn judge(self, info: &StreamInfo) -> Progress<()> {
        let cluster = info.cluster.clone().unwrap_or_default();
        let late: Vec<&str> = cluster
            .replicas
            .iter()
            .filter(|peer| !PeerState::of(peer).is_current())
            .map(|peer| peer.name.as_str())
            .collect();
        let lag: u64 = info.mirror.iter().chain(&info.sources).map(|upstream| upstream.lag).sum();
        let reach = |now: u64, wanted: u64, what: &str| {
            if now >= wanted { Progress::Done(()) } else { Progress::Waiting(format!("it has {now} {what}")) }
        };
        match self {
            Self::Exists => Progress::Done(()),
            Self::Gone => Progress::Waiting("the stream still exists".to_owned()),
            Self::Leader | Self::Current if is_leaderless(info) => Progress::Waiting("it has no leader".to_owned()),
            Self::Current if !late.is_empty() => Progress::Waiting(format!("not current: {}", late.join(", "))),
            Self::Leader | Self::Current => Progress::Done(()),
            Self::Lag(most) if lag > most => Progress::Waiting(format!("it is {} behind", counted(lag, "message"))),
            // An origin that has not responded yet shows a lag of 0.
            Self::Lag(_) if info.mirror.iter().chain(&info.sources).any(|it| it.active.is_negative()) => {
                Progress::Waiting("an origin has not responded yet".to_owned())
            }
            Self::Lag(_) => Progress::Done(()),
            Self::Messages(count) => reach(info.state.messages, count, "messages"),
            Self::Sequence(seq) => reach(info.state.last_seq, seq, "as last sequence"),
            Self::Consumers(count) => reach(info.state.consumer_count, count, "consumers"),
        }
    }
}

fn condition(text: &str) -> Result<Condition, String> {
    let wrong = || "exists, gone, leader, current, lag=N, msgs=N, seq=N or consumers=N".to_owned();
    let number = |value: &str| human_input::count(value).map_err(|_| wrong());
    match text.split_once('=') {
        None => match text {
            "exists" => Ok(Condition::Exists),
            "gone" => Ok(Condition::Gone),
            "leader" => Ok(Condition::Leader),
            "current" => Ok(Condition::Current),
            _ => Err(wrong()),
        },
        Some(("lag", value)) => number(value).map(Condition::Lag),
        Some(("msgs", value)) => number(value).map(Condition::Messages),
        Some(("seq", value)) => number(value).map(Condition::Sequence),
        Some(("consumers", value)) => number(value).map(Condition::Consumers),
        Some(_) => Err(wrong()),
    }
}
