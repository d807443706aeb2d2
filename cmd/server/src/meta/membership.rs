//! `nats-rs meta peer-remove`, `evacuate` and `cancel-move`.

use std::time::Duration;

use client::survey::{MetaGroup, MetaPeer, PeerState, PlacedStream, Survey};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::lookup::Lookup;
use cmd_base::plan::{Plan, listed};
use cmd_base::quantity;
use cmd_base::question::Question;
use cmd_base::stream_move::{cancelling, not_cancellable, not_moving};
use cmd_base::system_account::Cluster;
use cmd_base::wait::{Progress, WaitFlag, until};
use jetstream_api::request::ServerRemoveRequest;

/// Arguments of `peer-remove` and `evacuate`.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name or peer ID of the server
    #[arg(value_name = "SERVER")]
    peer: String,
    #[command(flatten)]
    wait: WaitFlag,
    #[command(flatten)]
    guard: Guard,
}

/// Arguments of `cancel-move`.
#[derive(Debug, clap::Args)]
pub struct CancelArgs {
    /// Name of the account
    account: String,
    /// Name of the stream
    #[arg(value_name = "STREAM")]
    moving: String,
    #[command(flatten)]
    guard: Guard,
}

/// A server that gives up its replicas.
struct Leaving {
    cluster: Cluster,
    meta: MetaGroup,
    peer: MetaPeer,
    streams: Vec<PlacedStream>,
}

impl Leaving {
    async fn find(name: &str, invocation: &Invocation) -> Result<Self, CommandError> {
        let cluster = Cluster::survey(invocation, Survey::stream_options()).await?;
        let meta = cluster.led_meta()?;
        let peer = meta.peer(name).cloned().ok_or_else(|| {
            CommandError::message(CommandErrorKind::NotFound, format!("the meta group has no server {name:?}"))
                .hint(format!("its servers are {}", listed(meta.peers.iter().map(|peer| &peer.name))))
                .did_you_mean(name, meta.peers.iter().map(|peer| &peer.name))
        })?;
        let mut streams = cluster.streams(&meta);
        streams.retain(|stream| stream.replica(&peer.name).is_some());
        Ok(Self { cluster, meta, peer, streams })
    }

    fn request(&self) -> ServerRemoveRequest {
        ServerRemoveRequest { peer: self.peer.name.clone(), peer_id: self.peer.peer.clone() }
    }

    /// Returns the names of its streams that meet a condition, if there are any.
    fn those(&self, is_meant: impl Fn(&PlacedStream) -> bool) -> Option<String> {
        Some(listed(self.streams.iter().filter(|stream| is_meant(stream)).map(PlacedStream::title)))
            .filter(|it| !it.is_empty())
    }

    /// Returns a plan with the moves of its replicas.
    async fn plan(&self, is_evacuation: bool) -> Result<Plan, CommandError> {
        let name = &self.peer.name;
        let mut plan = Plan::default();
        if plan.add_removal(&self.cluster.jetstream, None, name, is_evacuation).await? {
            return Ok(plan);
        }
        if let Some(streams) = self.those(|_| true) {
            let count = quantity::counted(self.streams.len() as u64, "replica");
            plan.step(format!("other servers take over {count} from {name}: {streams}"));
        }
        let online = self.meta.names(false);
        if let Some(streams) = self.those(|stream| online.iter().all(|server| stream.replica(server).is_some())) {
            plan.warn(format!("no other server is online that could take over {streams}"));
        }
        if let Some(streams) = self.those(|stream| stream.replicas.len() == 1 && !is_evacuation) {
            plan.warn(format!(
                "{name} has the only replica of {streams}; to be sure to keep the messages, evacuate it first"
            ));
        }
        Ok(plan)
    }

    /// Waits until the server has no replicas, and the new ones have caught up.
    async fn wait(&mut self, limit: Duration, is_removed: bool, invocation: &Invocation) -> Result<(), CommandError> {
        let Self { cluster, peer, streams, .. } = self;
        until(limit, invocation, async || {
            cluster.refresh().await?;
            let meta = cluster.led_meta()?;
            let is_moving = |now: &&PlacedStream| {
                streams.iter().any(|before| (&before.account, &before.name) == (&now.account, &now.name))
                    && (now.replica(&peer.name).is_some() || !now.desired.is_empty() || now.leader.is_empty())
            };
            let moving: Vec<String> =
                cluster.streams(&meta).iter().filter(is_moving).map(PlacedStream::title).collect();
            Ok(if !moving.is_empty() {
                Progress::Waiting(format!("still moving: {}", listed(moving)))
            } else if is_removed && meta.peer(&peer.peer).is_some() {
                Progress::Waiting(format!("{} is still a member", peer.name))
            } else {
                Progress::Done(())
            })
        })
        .await
    }

    fn report(&self, action: &'static str, guard: Guard, sentence: String) -> ChangeReport {
        let streams: Vec<String> = self.streams.iter().map(PlacedStream::title).collect();
        let change = ChangeReport::new(action, guard.is_dry(), sentence).with("server", self.peer.name.as_str());
        change.with("peer", self.peer.peer.as_str()).with("streams", streams)
    }
}

pub(super) async fn remove(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut leaving = Leaving::find(&args.peer, invocation).await?;
    let name = leaving.peer.name.clone();
    let mut plan = leaving.plan(false).await?;
    plan.step(format!(
        "{name} leaves the meta group, which keeps {}",
        quantity::counted(leaving.meta.peers.len() as u64 - 1, "server")
    ));
    if leaving.peer.state != PeerState::Offline {
        plan.step(format!("{name} switches JetStream off"));
    }
    if plan.is_approved(args.guard, &format!("Remove {name} from the cluster?"), invocation).await? {
        leaving.cluster.jetstream.remove_server(&leaving.request()).await?;
        if let Some(limit) = args.wait.wait {
            leaving.wait(limit, true, invocation).await?;
        }
    }
    plan.report(leaving.report("remove_server", args.guard, format!("removed {name} from the cluster")), invocation)
}

pub(super) async fn evacuate(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut leaving = Leaving::find(&args.peer, invocation).await?;
    let name = leaving.peer.name.clone();
    let mut plan = leaving.plan(true).await?;
    plan.step(format!("{name} deletes each replica when the new one has caught up, and stays in the meta group"));
    leaving.streams.retain(|stream| !plan.staying.contains(&stream.title()));
    let replicas = if plan.staying.is_empty() { "all replicas" } else { "the replicas that have another place" };
    let progress = invocation.suggesting("'nats-rs meta assignments' shows the progress");
    let mut sentence = format!("started to move {replicas} off {name}; {progress}");
    if plan.is_approved(args.guard, Question::of_ours(format!("Move all replicas off {name}?")), invocation).await? {
        leaving.cluster.jetstream.evacuate_server(&leaving.request()).await?;
        if let Some(limit) = args.wait.wait {
            leaving.wait(limit, false, invocation).await?;
            sentence = format!("moved {replicas} off {name}");
        }
    }
    plan.report(leaving.report("evacuate_server", args.guard, sentence), invocation)
}

pub(super) async fn cancel_move(args: &CancelArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let CancelArgs { account, moving, guard } = args;
    let cluster = Cluster::survey(invocation, Survey::stream_options()).await?;
    let account = &invocation.account_key(Some(account))?.unwrap_or_default();
    let streams = cluster.streams(&cluster.led_meta()?);
    let stream =
        streams.iter().find(|stream| stream.account == *account && stream.name == *moving).ok_or_else(|| {
            CommandError::message(CommandErrorKind::NotFound, format!("the account {account} has no stream {moving:?}"))
                .look_up(Lookup::Account(account.clone()))
                .hint("list the streams with 'nats-rs meta assignments'")
                .did_you_mean(moving, streams.iter().filter(|it| it.account == *account).map(|it| &it.name))
        })?;
    if stream.desired.is_empty() && !stream.leader.is_empty() {
        return Err(not_moving());
    }
    if !stream.desired.is_empty() && !stream.is_cancellable {
        return Err(not_cancellable(moving));
    }
    let title = stream.title();
    let plan = cancelling(moving, stream.desired.iter().map(String::as_str));
    if plan.is_approved(*guard, Question::of_ours(format!("Cancel the move of {title}?")), invocation).await? {
        cluster.jetstream.cancel_stream_move(Some(account), moving).await?;
    }
    let change = ChangeReport::new("cancel_move", guard.is_dry(), format!("cancelled the move of {title}"));
    plan.report(change.with("account", account.as_str()).with("stream", moving.as_str()), invocation)
}
