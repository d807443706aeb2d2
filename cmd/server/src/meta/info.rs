//! `nats-rs meta info` and `meta peers`.

use std::time::Duration;

use client::survey::{Levels, MetaGroup, MetaPeer, PeerState};
use client::{ServerSelection, server_rows};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, Fields, View};
use cmd_base::quantity;
use cmd_base::system_account::{Cluster, leaderless, system_error};
use monitor_api::server_subject::ServerRequest;
use monitor_api::{JszOptions, NoOptions};
use serde::Serialize;

#[derive(Serialize)]
#[serde(transparent)]
struct MetaView<'a>(&'a MetaGroup);

impl View for MetaView<'_> {
    fn view(&self) -> Vec<Block> {
        let meta = self.0;
        let fields = Fields::titled("Meta Group")
            .row_if("Domain", &meta.domain)
            .row("Leader", if meta.leader.is_empty() { "none" } else { &meta.leader })
            .row("Servers", format!("{}, {} online", meta.peers.len(), meta.names(false).len()))
            .row_if("Quorum", if meta.quorum_needed == 0 { String::new() } else { meta.quorum_needed.to_string() })
            .row("Pending Requests", quantity::count(meta.pending_requests))
            .row_if("Format Level", meta.format_level.map(|level| level.to_string()).unwrap_or_default())
            .row_if("Upgrade", meta.levels.as_ref().and_then(Levels::advice).unwrap_or_default())
            .row_if("Waiting For", meta.waiting_for.join(", "));
        vec![Block::Fields(fields), peer_columns(&meta.peers).untitled()]
    }
}

pub(super) async fn info(invocation: &mut Invocation) -> Result<(), CommandError> {
    let cluster = Cluster::survey(invocation, JszOptions::default()).await?;
    let mut meta = cluster.meta()?;
    if cluster.jetstream.is_nats_rs() {
        add_builds(&mut meta, &cluster).await?;
    }
    invocation.output.show(&MetaView(&meta))?;
    if meta.leader.is_empty() { Err(leaderless(&meta)) } else { Ok(()) }
}

/// Asks the members for their builds, which only their statistics have.
async fn add_builds(meta: &mut MetaGroup, cluster: &Cluster) -> Result<(), CommandError> {
    let answers = cluster.source.ask(ServerRequest::Statsz, &NoOptions {}, &ServerSelection::All, None).await;
    let rows = server_rows(answers.map_err(system_error)?);
    for peer in &mut meta.peers {
        let row = rows.iter().find(|row| row.server.name == peer.name && row.server.domain == meta.domain);
        peer.build = row.map(client::ServerRow::build).unwrap_or_default();
    }
    Ok(())
}

pub(super) async fn peers(invocation: &mut Invocation) -> Result<(), CommandError> {
    let meta = Cluster::survey(invocation, JszOptions::default()).await?.meta()?;
    Ok(invocation.output.show_list(&meta.peers, |peers| vec![peer_columns(peers).untitled()])?)
}

/// Fills a table with the members of a meta group.
pub(crate) fn peer_columns(peers: &[MetaPeer]) -> Columns<'_, MetaPeer> {
    let has_builds = peers.iter().any(|peer| !peer.build.is_empty());
    Columns::of(peers)
        .text("Server", |peer| &peer.name)
        .text("Peer ID", |peer| &peer.peer)
        .text("Cluster", |peer| &peer.cluster)
        .minor()
        .text("State", |peer| &peer.state)
        .count("Lag", |peer| {
            let is_measured = !matches!(peer.state, PeerState::Leader | PeerState::Unknown) && peer.active_ns.is_some();
            is_measured.then_some(peer.lag)
        })
        .number("Last Seen", |peer| last_seen(peer.active_ns))
        .text("Build", |peer| &peer.build)
        .only_if(has_builds)
        .number("Level", |peer| peer.format_level.map(|level| level.to_string()).unwrap_or_default())
        .only_if(has_builds)
}

/// Returns a sentence about a meta group that lacks its leader or a server.
pub(crate) fn warning(meta: &MetaGroup) -> Option<String> {
    if meta.leader.is_empty() {
        return Some(leaderless(meta).summary());
    }
    let offline = meta.names(true);
    (!offline.is_empty()).then(|| format!("offline: {}", offline.join(", ")))
}

pub(crate) fn last_seen(active_ns: Option<u64>) -> String {
    active_ns.map_or_else(String::new, |nanos| format!("{} ago", quantity::span(Duration::from_nanos(nanos))))
}
