//! `nats-rs stream cluster`: the leader and the replicas of one stream.

use std::time::Duration;

use clap::Subcommand;
use client::JetStream;
use client::survey::PeerState;
use cmd_base::account_flag::{AccountFlag, with_account};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::plan::Plan;
use cmd_base::question::Question;
use cmd_base::shell;
use cmd_base::stream_move::{cancelling, not_cancellable, not_moving};
use cmd_base::wait::{Progress, WaitFlag, is_passing, until};
use cmd_base::{quantity, run_chosen};
use jetstream_api::{ClusterInfo, ErrorCode};

use super::rescue;
use crate::leaders::{self, Asset};

/// Subcommands about the replicas of one stream.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Elect a new leader for a stream
    #[command(visible_aliases = ["stepdown", "sd", "elect", "down", "d"])]
    StepDown(StepDownArgs),
    /// Remove a server's replica; the cluster creates a new one elsewhere
    #[command(visible_alias = "pr")]
    PeerRemove(PeerArgs),
    /// Move a server's replica elsewhere; it stays until the new one has caught up
    Evacuate(PeerArgs),
    /// Cancel a move or a change of the number of replicas
    CancelMove(CancelArgs),
    /// Continue a stream that has lost its quorum for good, with the replicas that remain
    ///
    /// Messages that only the missing servers have are lost. Start these servers instead if their disks still exist.
    Rescue(rescue::Args),
}

/// Arguments of `step-down`.
#[derive(Debug, clap::Args)]
pub struct StepDownArgs {
    /// Name of the stream
    stream: String,
    /// Preferred new leader
    #[arg(long, value_name = "SERVER")]
    preferred: Option<String>,
    #[command(flatten)]
    guard: Guard,
    #[command(flatten)]
    account: AccountFlag,
}

/// Arguments of `peer-remove` and `evacuate`.
#[derive(Debug, clap::Args)]
pub struct PeerArgs {
    /// Name of the stream
    stream: String,
    /// Name of the server
    peer: String,
    #[command(flatten)]
    wait: WaitFlag,
    #[command(flatten)]
    guard: Guard,
    #[command(flatten)]
    account: AccountFlag,
}

/// Arguments of `cancel-move`.
#[derive(Debug, clap::Args)]
pub struct CancelArgs {
    /// Name of the stream
    stream: String,
    #[command(flatten)]
    wait: WaitFlag,
    #[command(flatten)]
    guard: Guard,
    #[command(flatten)]
    account: AccountFlag,
}

/// Runs one of them.
pub(super) async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    run_chosen!(command, invocation, {
        StepDown => step_down, PeerRemove => remove_peer, Evacuate => evacuate, CancelMove => cancel_move,
        Rescue => rescue::run,
    })
}

async fn step_down(args: &StepDownArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let asset = Asset { stream: &args.stream, consumer: None };
    leaders::step_down(asset, args.preferred.as_deref(), args.guard, &args.account, invocation).await
}

async fn remove_peer(args: &PeerArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let PeerArgs { stream, peer, wait, guard, account } = args;
    let jetstream = account.jetstream_to_change(invocation).await?;
    let mut plan = Plan::default();
    plan.step(format!("the replica of {stream} on {peer} is removed"));
    let is_planned = plan.add_removal(&jetstream, Some(stream), peer, false).await?;
    if !is_planned {
        plan.step("another server that matches the stream's placement gets a new replica");
    }
    let mut question = Question::from(&format!("Remove the replica of the stream {stream} from {peer}?"));
    match replicas_with(&jetstream, stream, peer).await {
        // Our servers copy the only replica before they remove it.
        Ok(cluster) if cluster.replicas.is_empty() && is_planned => {}
        Ok(cluster) if cluster.replicas.is_empty() => {
            plan.warn("this is the only replica, so its messages may be lost; 'stream cluster evacuate' keeps them");
        }
        Ok(cluster) => {
            let current = members(&cluster).filter(|(name, state)| name != peer && state.is_current()).count();
            plan.warn(format!("until then, the stream has {}", quantity::counted(current as u64, "current replica")));
            // The official tool asks for --force only where the messages would be lost.
            question = question.only_ours();
        }
        Err(error) if is_passing(&error) && jetstream.check_is_cluster().is_ok() => {
            plan.warn(format!("the stream's replicas are unknown: {}", error.summary()));
        }
        Err(error) => return Err(error),
    }
    let mut sentence = format!("removed the replica of the stream {stream} from {peer}");
    if plan.is_approved(*guard, question, invocation).await? {
        jetstream.remove_stream_peer(stream, peer).await?;
        sentence += &follow(&jetstream, stream, Some(peer), wait.wait, invocation).await?;
    }
    let change = ChangeReport::new("remove_peer", guard.is_dry(), sentence);
    plan.report(change.with("stream", stream.as_str()).with("peer", peer.as_str()), invocation)
}

async fn evacuate(args: &PeerArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let PeerArgs { stream, peer, wait, guard, account } = args;
    let jetstream = account.jetstream_to_change(invocation).await?;
    let cluster = replicas_with(&jetstream, stream, peer).await?;
    let mut plan = Plan::default();
    if !plan.add_removal(&jetstream, Some(stream), peer, true).await? {
        plan.step(format!("another server that matches the placement of {stream} gets a new replica, and catches up"));
    }
    if cluster.leader == *peer {
        plan.step(format!("{peer} transfers its leadership"));
    }
    plan.step(format!("the replica on {peer} is removed"));
    let question = Question::of_ours(format!("Move the replica of the stream {stream} off {peer}?"));
    let verb = if wait.wait.is_some() { "moved" } else { "started to move" };
    let mut sentence = format!("{verb} the replica of the stream {stream} off {peer}");
    if plan.is_approved(*guard, question, invocation).await? {
        jetstream.evacuate_stream_peer(stream, peer).await?;
        sentence += &follow(&jetstream, stream, Some(peer), wait.wait, invocation).await?;
    }
    let change = ChangeReport::new("evacuate", guard.is_dry(), sentence);
    plan.report(change.with("stream", stream.as_str()).with("peer", peer.as_str()), invocation)
}

async fn cancel_move(args: &CancelArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let CancelArgs { stream, wait, guard, account } = args;
    let jetstream = account.jetstream_to_change(invocation).await?;
    let cluster = jetstream.stream(stream).await?.cluster.unwrap_or_default();
    jetstream.check_is_cluster()?;
    let desired = cluster.desired.ok_or_else(not_moving)?;
    if desired.origin.is_none() {
        return Err(not_cancellable(stream));
    }
    let plan = cancelling(stream, desired.replicas.iter().map(|peer| peer.name.as_str()));
    let mut sentence = format!("cancelled the move of the stream {stream}");
    if plan
        .is_approved(*guard, Question::of_ours(format!("Cancel the move of the stream {stream}?")), invocation)
        .await?
    {
        jetstream.cancel_stream_move(None, stream).await?;
        sentence += &follow(&jetstream, stream, None, wait.wait, invocation).await?;
    }
    plan.report(ChangeReport::new("cancel_move", guard.is_dry(), sentence).with("stream", stream.as_str()), invocation)
}

/// Returns the replicas of a stream if one of them is on `peer`.
async fn replicas_with(jetstream: &JetStream, stream: &str, peer: &str) -> Result<ClusterInfo, CommandError> {
    let cluster = jetstream.stream(stream).await?.cluster.unwrap_or_default();
    jetstream.check_is_cluster()?;
    if members(&cluster).any(|(name, _)| name == peer) || cluster.replicas.iter().any(|replica| replica.peer == peer) {
        return Ok(cluster);
    }
    let error = CommandError::from(client::Error::Api { error: ErrorCode::ClusterPeerNotMember.error() });
    Err(error.hint(format!("the replicas of {stream} are on {}", servers(&cluster))))
}

/// Returns the leader and the followers.
pub(super) fn members(cluster: &ClusterInfo) -> impl Iterator<Item = (&str, PeerState)> {
    let leader = (!cluster.leader.is_empty()).then_some((cluster.leader.as_str(), PeerState::Leader));
    leader.into_iter().chain(cluster.replicas.iter().map(|peer| (peer.name.as_str(), PeerState::of(peer))))
}

fn servers(cluster: &ClusterInfo) -> String {
    members(cluster).map(|(name, _)| name).collect::<Vec<_>>().join(", ")
}

/// Waits for a change of replicas if there is a `limit`, and returns the end of the sentence about it.
async fn follow(
    jetstream: &JetStream,
    stream: &str,
    leaving: Option<&str>,
    limit: Option<Duration>,
    invocation: &Invocation,
) -> Result<String, CommandError> {
    let Some(limit) = limit else {
        let command = with_account(shell::Command::new(["stream", "info"]).name(stream), jetstream);
        return Ok(format!("; '{}' shows the progress", invocation.suggesting(&command.to_string())));
    };
    until(limit, invocation, async || {
        let cluster = jetstream.stream(stream).await?.cluster.unwrap_or_default();
        let is_left = |name: &str| leaving == Some(name);
        let is_unsettled = |state: PeerState| matches!(state, PeerState::Lagging | PeerState::Joining);
        let waited_for = members(&cluster).find(|(name, state)| is_left(name) || is_unsettled(*state));
        Ok(match (&cluster.desired, waited_for) {
            _ if cluster.leader.is_empty() => Progress::Waiting("the stream has no leader".to_owned()),
            (Some(desired), _) => Progress::Waiting(desired.status.clone().unwrap_or_default().description),
            (None, Some((name, _))) if is_left(name) => Progress::Waiting(format!("{name} still has a replica")),
            (None, Some((name, state))) => Progress::Waiting(format!("{name} is {state}")),
            (None, None) => Progress::Done(format!("; its replicas are on {}", servers(&cluster))),
        })
    })
    .await
}
