//! `nats-rs raft ls`, `info` and `peers` on running servers.

use std::time::Duration;

use clap::Subcommand;
use client::survey::{RaftGroup, RaftMember, Survey};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::lookup::Lookup;
use cmd_base::output::{Block, Columns, Fields, View};
use cmd_base::plan::listed;
use cmd_base::quantity;
use cmd_base::system_account::{Cluster, system_error};
use serde::Serialize;

use crate::meta::last_seen;

/// Raft subcommands that query servers.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show a group as each of its members sees it (system account)
    Info(Args),
    /// List the members of a group (system account)
    Peers(Args),
}

/// Arguments of `info` and `peers`.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the group or of its stream; _meta_ is the meta group
    group: String,
    /// Only groups of this account
    #[arg(long, value_name = "NAME")]
    account: Option<String>,
}

/// Runs one of them.
pub(super) async fn run(command: &Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    let (Command::Info(args) | Command::Peers(args)) = command;
    let (cluster, mut groups) = query(args.account.as_deref(), invocation).await?;
    let domain = cluster.meta()?.domain;
    let names: Vec<String> = groups.iter().flat_map(|group| [&group.stream, &group.group]).cloned().collect();
    groups.retain(|group| {
        let is_named = group.group == args.group || (group.stream == args.group && group.consumer.is_empty());
        is_named && group.domain == domain
    });
    match (groups.as_slice(), command) {
        ([group], Command::Info(_)) => Ok(invocation.output.show(&GroupView(group))?),
        ([group], Command::Peers(_)) => {
            Ok(invocation.output.show_list(&group.members, |all| vec![member_table(all)])?)
        }
        ([], _) => {
            let error = CommandError::message(CommandErrorKind::NotFound, format!("no Raft group {:?}", args.group))
                .hint("list the groups with 'nats-rs raft ls'; a stream with one replica has none")
                .did_you_mean(&args.group, names);
            Err(match &args.account {
                Some(account) => error.look_up(Lookup::Account(account.clone())),
                None => error,
            })
        }
        (several, _) => Err(CommandError::usage(format!("several accounts have a stream {:?}", args.group))
            .hint(format!("choose one with --account: {}", listed(several.iter().map(|group| &group.account))))),
    }
}

/// Lists the groups of all servers.
pub(super) async fn list(account: Option<&str>, invocation: &mut Invocation) -> Result<(), CommandError> {
    let (_, groups) = query(account, invocation).await?;
    Ok(invocation.output.show_list(&groups, |groups| {
        if groups.is_empty() {
            return vec![Block::sentence("No Raft groups")];
        }
        let table = Columns::of(groups)
            .text("Group", |group| &group.group)
            .text("Account", |group| &group.account)
            .minor()
            .text("Replicates", RaftGroup::asset)
            .count("Term", |group| group.term)
            .count("Committed", |group| group.committed)
            .count("Log", |group| group.log_entries)
            .minor()
            .count("Lag", RaftGroup::lag)
            .text("Members", RaftGroup::marked_members)
            .titled("Raft Groups (* leader, ! not current)");
        vec![table]
    })?)
}

/// Queries the groups of one account, or of all.
pub(crate) async fn query(
    account: Option<&str>,
    invocation: &Invocation,
) -> Result<(Cluster, Vec<RaftGroup>), CommandError> {
    // The survey names only accounts with JetStream, and the meta group belongs to the system account.
    let source = client::ServerSource::Connection(invocation.jetstream().await?.connection().clone());
    let account = invocation.find_account(&source, account).await?;
    let cluster = Cluster::survey(invocation, Survey::group_options()).await?;
    cluster.meta_groups()?;
    let groups = cluster.survey.query_groups(&cluster.source, account.as_deref()).await.map_err(system_error)?;
    Ok((cluster, groups))
}

#[derive(Serialize)]
#[serde(transparent)]
struct GroupView<'a>(&'a RaftGroup);

impl View for GroupView<'_> {
    fn view(&self) -> Vec<Block> {
        let group = self.0;
        let fields = Fields::titled(format!("Raft Group {}", group.group))
            .row_if("Domain", &group.domain)
            .row("Account", &group.account)
            .row_if("Replicates", group.asset())
            .row("Leader", if group.leader.is_empty() { "none" } else { &group.leader })
            .row("Quorum", format!("{} of {}", group.quorum_needed, group.members.len()))
            .row("Term", quantity::count(group.term))
            .row("Committed", quantity::count(group.committed))
            .row("Applied", quantity::count(group.applied))
            .row("Log Entries", quantity::count(group.log_entries))
            .row_if("Commit Latency", group.commit_latency_ns.map(span).unwrap_or_default());
        vec![Block::Fields(fields), member_table(&group.members)]
    }
}

fn span(nanos: u64) -> String {
    quantity::span(Duration::from_nanos(nanos))
}

fn member_table(members: &[RaftMember]) -> Block {
    Columns::of(members)
        .text("Server", |member| &member.server)
        .text("Peer ID", |member| &member.peer)
        .minor()
        .text("State", |member| match member.condition.as_str() {
            "" => member.state.to_string(),
            condition => format!("{}: {condition}", member.state),
        })
        .count("Term", |member| member.term)
        .minor()
        .count("Last Entry", |member| member.last_index)
        .count("Applied", |member| member.applied)
        .number("Lag", |member| {
            let mut lag = quantity::count(member.lag);
            if let Some((bytes, nanos)) = member.lag_bytes.zip(member.lag_ns).filter(|(bytes, _)| *bytes > 0) {
                lag += &format!(" ({}, {})", quantity::bytes(bytes), span(nanos));
            }
            lag
        })
        .number("Last Seen", |member| last_seen(member.active_ns))
        .minor()
        .untitled()
}
