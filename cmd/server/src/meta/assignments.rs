//! `nats-rs meta assignments`.

use client::survey::{PeerState, PlacedStream, Survey};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, View};
use cmd_base::quantity;
use cmd_base::system_account::{Cluster, leaderless};
use monitor_api::Orphan;
use serde::Serialize;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Only streams of this account
    #[arg(long, value_name = "NAME")]
    account: Option<String>,
    /// Only streams with a replica on this server
    #[arg(long, value_name = "SERVER")]
    host: Option<String>,
}

#[derive(Serialize)]
struct Assignments<'a> {
    streams: Vec<PlacedStream>,
    orphans: Vec<OrphanRow<'a>>,
}

#[derive(Serialize)]
struct OrphanRow<'a> {
    server: &'a str,
    #[serde(flatten)]
    orphan: &'a Orphan,
}

pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let cluster = Cluster::survey(invocation, Survey::stream_options()).await?;
    let meta = cluster.meta()?;
    let account = invocation.account_key(args.account.as_deref())?;
    let is_account = |name: &str| account.as_deref().is_none_or(|wanted| wanted == name);
    let mut streams = cluster.streams(&meta);
    streams.retain(|it| is_account(&it.account) && args.host.as_ref().is_none_or(|host| it.replica(host).is_some()));
    let servers = || cluster.survey.servers().iter().filter(|(_, jsz)| jsz.config.domain == meta.domain);
    let orphans = servers()
        .filter(|(server, _)| args.host.as_ref().is_none_or(|host| *host == server.name))
        .flat_map(|(server, jsz)| jsz.orphans.iter().map(|orphan| OrphanRow { server: &server.name, orphan }))
        .filter(|row| is_account(&row.orphan.account))
        .collect();
    invocation.output.show(&Assignments { streams, orphans })?;
    if meta.leader.is_empty() {
        invocation.remark(&format!("warning: {}", leaderless(&meta).summary()));
    }
    let offline = meta.names(true);
    if !offline.is_empty() && servers().all(|(_, jsz)| jsz.assignments.is_none()) {
        invocation.remark(&format!("warning: streams that are only on {} are not listed", offline.join(", ")));
    }
    Ok(())
}

impl View for Assignments<'_> {
    fn view(&self) -> Vec<Block> {
        let columns = Columns::of(&self.streams)
            .text("Account", |stream| &stream.account)
            .text("Stream", |stream| &stream.name)
            .text("Group", |stream| &stream.raft_group)
            .minor()
            .number("Replicas", |stream| stream.num_replicas)
            .count("Messages", |stream| {
                let contents = stream.replicas.iter().filter_map(|replica| replica.content);
                contents.max_by_key(|content| content.last_seq).map(|content| content.messages)
            })
            .minor()
            .text("Servers", |stream| {
                let servers = stream.replicas.iter().map(|replica| replica.state.marked(&replica.server));
                servers.collect::<Vec<_>>().join(", ")
            })
            .text("Remarks", |stream| remarks(stream).join("; "));
        let table = columns.titled("Streams (* leader, ! not current)");
        let mut blocks = vec![if self.streams.is_empty() { Block::sentence("No streams") } else { table }];
        if !self.orphans.is_empty() {
            let columns = Columns::of(&self.orphans)
                .text("Server", |row| row.server)
                .text("Account", |row| &row.orphan.account)
                .text("Stream", |row| &row.orphan.name)
                .text("Reason", |row| &row.orphan.reason);
            blocks.push(columns.titled("Orphans"));
        }
        blocks
    }
}

fn remarks(stream: &PlacedStream) -> Vec<String> {
    let mut remarks = Vec::from_iter(stream.leader.is_empty().then(|| "no leader".to_owned()));
    if (stream.replicas.len() as u64) < stream.num_replicas {
        remarks.push("too few replicas".to_owned());
    }
    if stream.lost_messages > 0 {
        remarks.push(format!("{} lost", quantity::counted(stream.lost_messages, "message")));
    }
    if !stream.desired.is_empty() {
        remarks.push(format!("moves to {}: {}", stream.desired.join(", "), stream.progress));
    }
    for replica in stream.replicas.iter().filter(|it| !it.state.is_current() && it.state != PeerState::Unknown) {
        let why = if replica.condition.is_empty() { replica.state.to_string() } else { replica.condition.clone() };
        remarks.push(format!("{}: {why}", replica.server));
    }
    remarks
}
