//! `nats-rs meta assignments`.

use client::survey::{PeerState, PlacedStream, Survey};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Table, View};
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
    let is_account = |name: &str| args.account.as_deref().is_none_or(|wanted| wanted == name);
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
        let mut table =
            Table::titled("Streams (* leader, ! not current)").text("Account").text("Stream").text("Group").minor();
        table = table.number("Replicas").number("Messages").minor().text("Servers").text("Remarks");
        for stream in &self.streams {
            let servers: Vec<String> =
                stream.replicas.iter().map(|replica| replica.state.marked(&replica.server)).collect();
            let messages =
                stream.replicas.iter().filter_map(|replica| replica.content).max_by_key(|content| content.last_seq);
            table.push([
                stream.account.clone(),
                stream.name.clone(),
                stream.raft_group.clone(),
                stream.num_replicas.to_string(),
                messages.map_or_else(String::new, |content| quantity::count(content.messages)),
                servers.join(", "),
                remarks(stream).join("; "),
            ]);
        }
        let mut blocks =
            vec![if self.streams.is_empty() { Block::sentence("No streams") } else { Block::Table(table) }];
        if !self.orphans.is_empty() {
            let mut table = Table::titled("Orphans").text("Server").text("Account").text("Stream").text("Reason");
            for OrphanRow { server, orphan } in &self.orphans {
                table.push([(*server).to_owned(), orphan.account.clone(), orphan.name.clone(), orphan.reason.clone()]);
            }
            blocks.push(Block::Table(table));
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
