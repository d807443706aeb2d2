//! `nats-rs server check meta`, `raft` and `replicas`.

use std::time::Duration;

use client::CheckStatus::{Critical, Warning};
use client::health::{LAG_ENTRIES_MAX, Member, MemberTrouble, Tolerance};
use client::survey::{MetaGroup, MetaPeer, PeerState, PlacedStream, RaftGroup, Survey};
use client::{Check, CheckStatus, Metric};
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::plan::listed;
use cmd_base::quantity;
use cmd_base::system_account::{Cluster, leaderless};
use monitor_api::JszOptions;

use crate::raft;

/// The time between the two surveys that show whether replicas stay different.
const SETTLING: Duration = Duration::from_millis(500);

/// Arguments of `meta` and `raft`.
#[derive(Debug, clap::Args)]
pub(crate) struct GroupArgs {
    /// Number of servers that the meta group must have
    #[arg(long, value_name = "SERVERS")]
    expect: Option<u64>,
    #[command(flatten)]
    lag: LagFlag,
    /// Critical if the meta leader has not heard from a server for longer; 0: never
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "10s")]
    seen_critical: Duration,
}

/// Arguments of `replicas`.
#[derive(Debug, clap::Args)]
pub(crate) struct ReplicaArgs {
    /// Only streams of this account
    #[arg(long, value_name = "NAME")]
    account: Option<String>,
    /// Only streams with this name
    #[arg(long = "stream", value_name = "NAME")]
    only_stream: Option<String>,
    /// Warn if the streams have lost more messages to disk damage; raise it to accept known losses
    #[arg(long, value_name = "MESSAGES", default_value_t = 0)]
    lost_warn: u64,
    #[command(flatten)]
    lag: LagFlag,
}

#[derive(Clone, Copy, Debug, clap::Args)]
struct LagFlag {
    /// Critical if a member lacks more entries; 0: never
    #[arg(long, value_name = "ENTRIES", default_value_t = LAG_ENTRIES_MAX)]
    lag_critical: u64,
}

/// Checks the meta group.
pub(super) async fn meta(args: &GroupArgs, invocation: &Invocation) -> Check {
    let mut check = Check::new("meta", "JetStream Meta Cluster");
    match Cluster::survey(invocation, JszOptions::default()).await.and_then(|cluster| cluster.meta()) {
        Ok(meta) => {
            judge_meta(&meta, args, &mut check);
            check.ok_if_clean(format!("{} peers led by {}", meta.peers.len(), meta.leader));
        }
        Err(error) => check.critical(error.summary()),
    }
    check
}

/// Checks the meta group and all other Raft groups.
pub(super) async fn raft(args: &GroupArgs, invocation: &Invocation) -> Check {
    let mut check = Check::new("raft", "JetStream Raft Groups");
    match raft::query(None, invocation).await.and_then(|(cluster, groups)| Ok((cluster.meta()?, groups))) {
        Ok((meta, mut groups)) => {
            judge_meta(&meta, args, &mut check);
            groups.retain(|group| !group.is_meta() && group.domain == meta.domain);
            judge_groups(&groups, args.lag, &mut check);
            check.ok_if_clean(format!(
                "{} and the meta group have leaders",
                quantity::counted(groups.len() as u64, "group")
            ));
        }
        Err(error) => check.critical(error.summary()),
    }
    check
}

/// Checks that all streams have their replicas, and that these store the same.
pub(super) async fn replicas(args: &ReplicaArgs, invocation: &Invocation) -> Check {
    let mut check = Check::new("replicas", "JetStream Replicas");
    if let Err(error) = check_replicas(args, invocation, &mut check).await {
        check.critical(error.summary());
    }
    check
}

async fn check_replicas(args: &ReplicaArgs, invocation: &Invocation, check: &mut Check) -> Result<(), CommandError> {
    let mut cluster = Cluster::survey(invocation, Survey::stream_options()).await?;
    let meta = cluster.meta()?;
    if meta.leader.is_empty() {
        // Streams may still run, but no server knows all of them for certain.
        let status = if meta.waiting_for.is_empty() { Warning } else { Critical };
        check.add(status, leaderless(&meta).summary());
    }
    let wanted = invocation.account_key(args.account.as_deref())?;
    let is_wanted = |account: &str, name: &str| {
        wanted.as_deref().is_none_or(|it| it == account) && args.only_stream.as_deref().is_none_or(|it| it == name)
    };
    let wanted = |cluster: &Cluster| -> Vec<PlacedStream> {
        cluster.streams(&meta).into_iter().filter(|stream| is_wanted(&stream.account, &stream.name)).collect()
    };
    let streams = wanted(&cluster);
    if streams.is_empty() && args.only_stream.is_some() {
        check.critical("stream not found");
    }
    judge_streams(&streams, args.lag, check);
    judge_losses(&streams, args.lost_warn, check);
    let mut diverged = Vec::new();
    let suspects: Vec<&PlacedStream> = streams.iter().filter(|stream| !stream.diverged(stream).is_empty()).collect();
    if !suspects.is_empty() {
        tokio::time::sleep(SETTLING).await;
        cluster.refresh().await?;
        for now in wanted(&cluster) {
            let earlier =
                suspects.iter().find(|earlier| (&earlier.account, &earlier.name) == (&now.account, &now.name));
            let servers = earlier.map(|earlier| now.diverged(earlier)).unwrap_or_default();
            diverged.extend(servers.iter().map(|server| format!("{} on {server}", now.title())));
        }
    }
    let help = "Replicas whose counts or sequences differ from their leader's";
    count(check, "replicas_diverged", help, Critical, "different from the leader", &diverged);
    let servers = cluster.survey.servers().iter().filter(|(_, jsz)| jsz.config.domain == meta.domain);
    let orphans: Vec<String> = servers
        .flat_map(|(server, jsz)| jsz.orphans.iter().map(move |orphan| (server, orphan)))
        .filter(|(_, orphan)| is_wanted(&orphan.account, &orphan.name))
        .map(|(server, orphan)| format!("{} > {} on {}", orphan.account, orphan.name, server.name))
        .collect();
    count(check, "orphans", "Streams on disk that the meta group does not know", Warning, "orphaned", &orphans);
    check.ok_if_clean(format!("{} with all replicas", quantity::counted(streams.len() as u64, "stream")));
    Ok(())
}

fn judge_meta(meta: &MetaGroup, args: &GroupArgs, check: &mut Check) {
    if meta.leader.is_empty() {
        check.critical(leaderless(meta).summary());
    }
    let peers = meta.peers.len() as u64;
    if let Some(expected) = args.expect.filter(|expected| *expected != peers) {
        check.critical(format!("{peers} peers of expected {expected}"));
    }
    gauge(check, "peers", "Servers in the meta group", meta.peers.len());
    let named = |is_meant: &dyn Fn(&MetaPeer) -> bool| -> Vec<String> {
        meta.peers.iter().filter(|peer| is_meant(peer)).map(|peer| peer.name.clone()).collect()
    };
    let tolerance = Tolerance { lag_max: args.lag.lag_critical, silence_max: args.seen_critical };
    let is_online = |peer: &MetaPeer| peer.state != PeerState::Offline;
    let is_silent = |nanos| tolerance.is_silent(Duration::from_nanos(nanos));
    let offline = named(&|peer| !is_online(peer));
    let behind = named(&|peer| peer.state.is_behind());
    let silent = named(&|peer| is_online(peer) && peer.active_ns.is_some_and(is_silent));
    let lagging = named(&|peer| is_online(peer) && tolerance.is_lagging(peer.lag));
    count(check, "peer_offline", "Servers that are offline", Critical, "offline", &offline);
    count(check, "peer_not_current", "Servers that lack entries", Critical, "not current", &behind);
    count(check, "peer_inactive", "Servers that were silent for too long", Critical, "inactive", &silent);
    count(check, "peer_lagged", "Servers that lack too many entries", Critical, "lagged", &lagging);
}

fn judge_groups(groups: &[RaftGroup], lag: LagFlag, check: &mut Check) {
    let title = |group: &RaftGroup| format!("{} > {}", group.account, group.asset());
    gauge(check, "groups", "Raft groups of streams and consumers", groups.len());
    let leaderless: Vec<String> = groups.iter().filter(|group| group.leader.is_empty()).map(title).collect();
    count(check, "groups_leaderless", "Groups without a leader", Critical, "without a leader", &leaderless);
    let members = groups.iter().flat_map(|group| {
        group.members.iter().map(move |it| (format!("{} on {}", title(group), it.server), Member::of_group(it)))
    });
    judge_members(members, lag, ["members_offline", "members_lagged", "members_recovering"], check);
}

fn judge_streams(streams: &[PlacedStream], lag: LagFlag, check: &mut Check) {
    let named = |is_meant: fn(&PlacedStream) -> bool| -> Vec<String> {
        streams.iter().filter(|stream| is_meant(stream)).map(PlacedStream::title).collect()
    };
    gauge(check, "streams", "Streams", streams.len());
    let leaderless = named(|stream| stream.leader.is_empty());
    count(check, "streams_leaderless", "Streams without a leader", Critical, "without a leader", &leaderless);
    let short = named(PlacedStream::lacks_replicas);
    count(
        check,
        "streams_short",
        "Streams with fewer replicas than configured",
        Critical,
        "with too few replicas",
        &short,
    );
    let moving = named(|stream| !stream.desired.is_empty());
    count(check, "streams_moving", "Streams whose replicas are changing", Warning, "moving", &moving);
    let replicas = streams.iter().flat_map(|stream| {
        stream.replicas.iter().map(move |it| (format!("{} on {}", stream.title(), it.server), Member::of_stream(it)))
    });
    judge_members(replicas, lag, ["replicas_offline", "replicas_lagged", "replicas_recovering"], check);
}

fn judge_losses(streams: &[PlacedStream], accepted: u64, check: &mut Check) {
    let lost: u64 = streams.iter().map(|stream| stream.lost_messages).sum();
    check.metric(Metric::count("messages_lost", "Messages that disk damage has taken", lost));
    if lost > accepted {
        let names: Vec<_> = streams.iter().filter(|it| it.lost_messages > 0).map(PlacedStream::title).collect();
        check.add(Warning, format!("{} lost: {}", quantity::counted(lost, "message"), listed(&names)));
    }
}

/// Judges named members. `metrics` names the counts of those that are offline, lag and recover.
fn judge_members<'a>(
    members: impl Iterator<Item = (String, Member<'a>)>,
    limit: LagFlag,
    metrics: [&'static str; 3],
    check: &mut Check,
) {
    let mut offline = Vec::new();
    let mut lagged = Vec::new();
    let mut recovering = Vec::new();
    for (name, member) in members {
        match member.trouble(limit.lag_critical) {
            Some(MemberTrouble::Offline) => offline.push(name),
            Some(MemberTrouble::Lagging) => lagged.push(name),
            Some(MemberTrouble::Recovering(reason)) => recovering.push(format!("{name} ({reason})")),
            None => {}
        }
    }
    count(check, metrics[0], "Replicas on servers that are offline", Critical, "with a replica offline", &offline);
    count(check, metrics[1], "Replicas that lack too many entries", Critical, "lagging", &lagged);
    count(check, metrics[2], "Replicas that join, catch up or are repaired", Warning, "recovering", &recovering);
}

/// Adds the number of things as a metric, and a finding if there are any.
fn count(
    check: &mut Check,
    name: &'static str,
    help: &'static str,
    status: CheckStatus,
    finding: &str,
    names: &[String],
) {
    gauge(check, name, help, names.len());
    if !names.is_empty() {
        check.add(status, format!("{} {finding}: {}", names.len(), listed(names)));
    }
}

pub(super) fn gauge(check: &mut Check, name: &'static str, help: &'static str, value: usize) {
    check.metric(Metric::count(name, help, value as u64));
}
