//! `nats-rs stream cluster rescue`.

use client::JetStream;
use client::survey::{PeerState, Survey};
use cmd_base::account_flag::AccountFlag;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::plan::{Plan, require_nats_rs};
use cmd_base::quantity::{counted, listed};
use cmd_base::system_account::Cluster;
use cmd_base::wait::{ELECTION_MAX, Progress, is_passing, until};

const SEQUENCES_REUSED: &str = "the sequences of lost messages are used again";

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    #[arg(required_unless_present = "all")]
    stream: Option<String>,
    /// Rescue all streams without a quorum that still have a replica, as a user of the system account
    #[arg(long, conflicts_with = "stream")]
    all: bool,
    #[command(flatten)]
    guard: Guard,
    #[command(flatten)]
    account: AccountFlag,
}

pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let Args { stream, guard, account, .. } = args;
    let Some(stream) = stream else { return all(args, invocation).await };
    let jetstream = account.jetstream_to_change(invocation).await?;
    jetstream.check_is_cluster()?;
    require_nats_rs(&jetstream, "rescue a stream")?;
    let found = jetstream.rescue_stream(stream, true).await.map_err(|error| {
        let error = CommandError::from(error);
        if is_passing(&error) { error.hint("this needs a meta leader; check with 'nats-rs meta info'") } else { error }
    })?;
    let missing = found.missing.join(", ");
    let remaining = found.remaining.join(", ");
    let mut plan = Plan::default();
    plan.step(format!("the replicas of {stream} on {missing} are given up"));
    if found.remaining.is_empty() {
        plan.warn("no replica remains: all messages and consumers of the stream are lost");
    } else {
        plan.step(format!("the stream continues from the most up-to-date replica on {remaining}"));
        plan.warn(format!("what only {missing} stored is lost: the last messages, deletions and acknowledgements"));
        plan.warn(SEQUENCES_REUSED);
    }
    let mut sentence = format!("rescued the stream {stream}");
    if plan.is_approved(*guard, &format!("Give up the replicas on {missing}?"), invocation).await? {
        jetstream.rescue_stream(stream, false).await?;
        sentence += &elected(&jetstream, stream, invocation).await?;
    }
    let change = ChangeReport::new("rescue", guard.is_dry(), sentence).with("stream", stream.as_str());
    plan.report(change.with("missing", found.missing).with("remaining", found.remaining), invocation)
}

/// A stream of which no replica remains would be emptied, so that takes its name.
async fn all(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let cluster = Cluster::survey(invocation, Survey::stream_options()).await?;
    require_nats_rs(&cluster.jetstream, "rescue a stream")?;
    let account = invocation.account_key(args.account.account.as_deref())?;
    let mut streams = cluster.streams(&cluster.led_meta()?);
    streams.retain(|it| account.as_ref().is_none_or(|account| *account == it.account));
    if let Some(name) = args.account.account.as_ref().filter(|_| streams.is_empty()) {
        return Err(CommandError::message(CommandErrorKind::NotFound, format!("the account {name:?} has no streams")));
    }
    let mut plan = Plan::default();
    let mut chosen = Vec::new();
    let mut failures = Vec::new();
    // One that has just lost its quorum may still name a leader.
    for stream in &streams {
        if stream.replicas.iter().filter(|it| it.state == PeerState::Offline).count() * 2 < stream.replicas.len() {
            continue;
        }
        let title = format!("{} > {}", invocation.account_name(&stream.account), stream.name);
        let jetstream = cluster.jetstream.for_account(&stream.account);
        match jetstream.rescue_stream(&stream.name, true).await {
            Ok(found) if found.remaining.is_empty() => {
                let text = format!("{title} has no replica left; restore it, or rescue it by its name to empty it");
                plan.warn(&text);
                failures.push(CommandError::message(CommandErrorKind::Refused, text));
            }
            Ok(found) => {
                plan.step(format!(
                    "{title} continues on {}, without {}",
                    listed(&found.remaining),
                    listed(&found.missing)
                ));
                chosen.push((title, jetstream, &stream.name));
            }
            Err(error) => failures.push(CommandError::from(error).hint(format!("this concerns {title}"))),
        }
    }
    let total = chosen.len() + failures.len();
    let mut rescued: Vec<String> = chosen.iter().map(|(title, ..)| title.clone()).collect();
    let question = format!("Give up the missing replicas of {}?", counted(chosen.len() as u64, "stream"));
    if !chosen.is_empty() {
        plan.warn("what only the missing servers stored is lost: the last messages, deletions and acknowledgements");
        plan.warn(SEQUENCES_REUSED);
    }
    if !chosen.is_empty() && plan.is_approved(args.guard, &question, invocation).await? {
        // All elections run at the same time.
        let mut outcomes = Vec::new();
        for (_, jetstream, stream) in &chosen {
            // A further server may have gone while the question waited.
            outcomes.push(match jetstream.rescue_stream(stream, true).await {
                Ok(found) if found.remaining.is_empty() => {
                    Err(CommandError::message(CommandErrorKind::Refused, "the stream has no replica left"))
                }
                Ok(_) => jetstream.rescue_stream(stream, false).await.map_err(CommandError::from),
                Err(error) => Err(error.into()),
            });
        }
        rescued.clear();
        for ((title, jetstream, stream), outcome) in chosen.into_iter().zip(outcomes) {
            let outcome = match outcome {
                Ok(_) => elected(&jetstream, stream, invocation).await,
                Err(error) => Err(error),
            };
            match outcome {
                Ok(_) => rescued.push(title),
                Err(error) => failures.push(error.hint(format!("this concerns {title}"))),
            }
        }
    }
    let sentence = format!("rescued {}", counted(rescued.len() as u64, "stream"));
    plan.report(ChangeReport::new("rescue", args.guard.is_dry(), sentence).with("streams", rescued), invocation)?;
    CommandError::of_many(failures, total, "no stream was rescued", "streams were not rescued")
}

/// Waits for a leader, and returns the end of the sentence about it.
async fn elected(jetstream: &JetStream, stream: &str, invocation: &Invocation) -> Result<String, CommandError> {
    until(ELECTION_MAX, invocation, async || {
        let info = jetstream.stream(stream).await?;
        Ok(match info.cluster.unwrap_or_default().leader {
            leader if leader.is_empty() => Progress::Waiting("the stream has no leader".to_owned()),
            leader => Progress::Done(format!("; {leader} leads it, and its last sequence is {}", info.state.last_seq)),
        })
    })
    .await
}
