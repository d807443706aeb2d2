//! `nats-rs meta rescue` and `meta bootstrap`: a meta group without some of its servers.

use client::diagnosis::Address;
use client::survey::{MetaGroup, PeerState, PlacedStream, Survey};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::plan::{Plan, listed, require_nats_rs};
use cmd_base::system_account::{Cluster, leaderless, system_error};
use cmd_base::wait::{ELECTION_MAX, Progress, until};
use monitor_api::JszOptions;

/// Arguments of both commands.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    guard: Guard,
}

pub(super) async fn rescue(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut cluster = Cluster::survey(invocation, Survey::stream_options()).await?;
    let meta = without_leader(&cluster)?;
    if !meta.waiting_for.is_empty() {
        return Err(leaderless(&meta));
    }
    refuse_split(&cluster, &meta, invocation).await?;
    let missing = meta.names(true);
    let remaining = meta.names(false);
    let groups = cluster.survey.query_groups(&cluster.source, Some("")).await.map_err(system_error)?;
    let members = groups.iter().filter(|it| it.is_meta() && it.domain == meta.domain).flat_map(|group| &group.members);
    let logs = members.filter_map(|member| Some(format!("{} (log ends at {})", member.server, member.last_index?)));
    let mut plan = Plan::default();
    match listed(logs) {
        logs if logs.is_empty() => plan.step(format!("the meta group continues with {}", listed(&remaining))),
        logs => plan.step(format!("the meta group continues from the most up-to-date of {logs}")),
    }
    // Our servers bootstrap a new meta group, for which one of the old members is enough.
    let mut quorum = 1;
    if !cluster.jetstream.is_nats_rs() {
        quorum = meta.quorum_needed.clamp(1, (remaining.len() as u64).max(1));
        plan.step(format!("nats-server lowers the quorum to {quorum} for 5 minutes"));
        plan.warn("remove the missing servers within that time, with 'nats-rs meta peer-remove'");
    }
    if missing.is_empty() {
        plan.warn("if disks were lost, the last creations, changes and deletions of streams may be lost with them");
    } else {
        let missing = listed(&missing);
        plan.warn(format!("what only {missing} stored is lost: the last creations, changes and deletions of streams"));
        if cluster.jetstream.is_nats_rs() {
            plan.step(format!(
                "{missing} stay listed as offline, until they return or 'nats-rs meta peer-remove' removes them"
            ));
        }
        plan.warn(format!("make sure that {missing} no longer run, or there will be two clusters"));
    }
    let mut lost = Vec::new();
    let mut stuck = Vec::new();
    for stream in cluster.streams(&meta).iter().filter(|stream| stream.leader.is_empty()) {
        let is_lost = stream.replicas.iter().all(|replica| replica.state == PeerState::Offline);
        if is_lost { &mut lost } else { &mut stuck }.push(PlacedStream::title(stream));
    }
    if !stuck.is_empty() && cluster.jetstream.is_nats_rs() {
        plan.warn(format!(
            "these streams have no leader, and may need 'nats-rs stream cluster rescue': {}",
            listed(&stuck)
        ));
    }
    if !lost.is_empty() {
        plan.warn(format!("these streams have no replica on the remaining servers: {}", listed(&lost)));
    }
    let mut sentence = "rescued the meta group".to_owned();
    if plan.is_approved(args.guard, &format!("Continue with {}?", listed(&remaining)), invocation).await? {
        // The other side may have come back while the question waited.
        refuse_split(&cluster, &meta, invocation).await?;
        cluster.jetstream.rescue_meta(remaining.len(), quorum).await?;
        sentence += &elected(&mut cluster, invocation).await?;
    }
    let change = ChangeReport::new("rescue", args.guard.is_dry(), sentence);
    plan.report(change.with("missing", missing).with("remaining", remaining), invocation)
}

pub(super) async fn bootstrap(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut cluster = Cluster::survey(invocation, JszOptions::default()).await?;
    require_nats_rs(&cluster.jetstream, "bootstrap a cluster on request")?;
    let meta = without_leader(&cluster)?;
    if meta.waiting_for.is_empty() {
        let error = CommandError::message(CommandErrorKind::Refused, "the servers do not wait to bootstrap a cluster");
        return Err(error.hint("'nats-rs meta info' shows why there is no leader"));
    }
    let servers = meta.names(false);
    let mut plan = Plan::default();
    plan.step(format!(
        "a new cluster is bootstrapped with {}, without {}",
        listed(&servers),
        listed(&meta.waiting_for)
    ));
    plan.step("servers with empty disks can join it later");
    plan.warn(
        "if the missing servers already belong to a cluster, they cannot join, and their streams are not in this one",
    );
    let mut sentence = "bootstrapped the cluster".to_owned();
    if plan
        .is_approved(args.guard, &format!("Bootstrap a cluster with {} alone?", listed(&servers)), invocation)
        .await?
    {
        cluster.jetstream.bootstrap_meta(servers.len()).await?;
        sentence += &elected(&mut cluster, invocation).await?;
    }
    // Scripts read the action, which is named after the API subject `META.BEGIN`.
    let change = ChangeReport::new("begin", args.guard.is_dry(), sentence).with("servers", servers);
    plan.report(change.with("missing", meta.waiting_for.clone()), invocation)
}

fn without_leader(cluster: &Cluster) -> Result<MetaGroup, CommandError> {
    let meta = cluster.meta()?;
    if meta.leader.is_empty() {
        return Ok(meta);
    }
    let error =
        CommandError::message(CommandErrorKind::Refused, format!("the meta group works: {} leads it", meta.leader));
    Err(error.hint("to remove a server that is lost: nats-rs meta peer-remove SERVER"))
}

/// Fails if the group has a leader at another address of the context. A rescue would give it a second one.
async fn refuse_split(cluster: &Cluster, meta: &MetaGroup, invocation: &Invocation) -> Result<(), CommandError> {
    let context = invocation.connection_settings()?.context;
    let reached: Vec<String> = cluster.survey.servers().iter().map(|(server, _)| server.name.clone()).collect();
    for address in Address::visit_all(cluster.jetstream.connection(), context.servers(), &reached).await {
        if let Some(leader) = address.leader_of(meta) {
            let text =
                format!("the cluster is split: {leader} leads the meta group, as seen through {}", address.url());
            let error = CommandError::message(CommandErrorKind::Refused, text);
            return Err(error.hint("repair the routes instead; 'nats-rs doctor' shows why they fail"));
        }
    }
    Ok(())
}

/// Waits for a leader, and returns the end of the sentence about the change.
async fn elected(cluster: &mut Cluster, invocation: &Invocation) -> Result<String, CommandError> {
    until(ELECTION_MAX, invocation, async || {
        cluster.refresh().await?;
        Ok(Progress::Done(format!("; {} leads it", cluster.led_meta()?.leader)))
    })
    .await
}
