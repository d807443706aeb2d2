//! `nats-rs stream info`, and streams as people see them.

use clock::plain_duration;
use std::collections::BTreeMap;

use client::Events;
use client::survey::PeerState;
use cmd_base::account_flag::AccountFlag;
use cmd_base::audience;
use cmd_base::error::CommandError;
use cmd_base::findings::wrapped;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, Fields, View};
use cmd_base::personality::Personality;
use cmd_base::quantity;
use jetstream_api::{ClusterInfo, StreamConfig, StreamInfo, StreamSource, StreamSourceInfo, StreamState};
use serde::Serialize;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Accepted for compatibility: the command never selects a consumer by itself
    #[arg(long, hide = true)]
    no_select: bool,
    /// Only show the state, like 'stream state'
    #[arg(long)]
    state: bool,
    #[command(flatten)]
    account: AccountFlag,
}

/// Shows a stream.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = args.account.jetstream(invocation).await?;
    let info = jetstream.stream(&args.name).await?;
    if args.state {
        return super::state::show(info, invocation);
    }
    invocation.output.show(&StreamView(info))?;
    if invocation.output.is_table()
        && invocation.personality() == Personality::Own
        && let Some(change) = Events::describe_latest(&jetstream, &args.name, "").await
    {
        invocation.output.blocks(&[Block::Text(format!("\n{}", wrapped("Last change: ", &change)))])?;
    }
    Ok(())
}

/// A stream: programs get what the API says.
#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(crate) struct StreamView(pub StreamInfo);

impl View for StreamView {
    fn view(&self) -> Vec<Block> {
        let info = &self.0;
        let created = audience::moment(info.created);
        let mut blocks = vec![Block::sentence(format!("Stream {}, created {created}", info.config.name))];
        blocks.extend(config_blocks(&info.config));
        blocks.extend(info.cluster.as_ref().and_then(cluster_block));
        blocks.extend(upstream_block(info.mirror.as_ref(), &info.sources));
        blocks.push(state_block(&info.state));
        blocks
    }
}

/// The configuration in groups.
pub(super) fn config_blocks(config: &StreamConfig) -> Vec<Block> {
    let placement = config.placement.as_ref();
    let head = Fields::titled("Configuration")
        .row_if("Description", &config.description)
        .row_if("Subjects", config.subjects.join(", "))
        .row("Storage", config.storage)
        .row_if("Compression", if config.compression.as_str() == "none" { "" } else { config.compression.as_str() })
        .row("Replicas", config.num_replicas)
        .row_if("Cluster", placement.map_or("", |placement| placement.cluster.as_str()))
        .row_if("Tags", placement.map_or_else(String::new, |placement| placement.tags.join(", ")))
        .row("Retention", config.retention)
        .row("Discard", config.discard)
        .row("Duplicate Window", plain_duration(config.duplicate_window.to_duration()))
        .row_if("Mirror", config.mirror.as_deref().map_or_else(String::new, source_text))
        .row_if("Sources", config.sources.iter().map(source_text).collect::<Vec<_>>().join(", "))
        .row_if("Allows", allowed(config).join(", "))
        .row_if("Metadata", pairs(&config.metadata));
    let limits = Fields::titled("Limits")
        .row("Messages", quantity::limit(config.max_msgs, quantity::count))
        .row("Messages per Subject", quantity::limit(config.max_msgs_per_subject, quantity::count))
        .row("Bytes", quantity::limit(config.max_bytes, quantity::exact_bytes))
        .row("Age", config.max_age.positive().map_or_else(|| "unlimited".to_owned(), plain_duration))
        .row("Message Size", quantity::limit(i64::from(config.max_msg_size), quantity::exact_bytes))
        .row("Consumers", quantity::limit(config.max_consumers, quantity::count));
    vec![Block::Fields(with_routes(head, config)), Block::Fields(limits)]
}

/// Returns the sentence about a new stream, bucket or object store: what is special to its kind, then its storage and limits.
pub(crate) fn created_text(what: &str, mut facts: Vec<String>, config: &StreamConfig) -> String {
    let set = |limit: i64| u64::try_from(limit).ok().filter(|limit| *limit > 0);
    facts.extend(config.mirror.as_deref().map(|mirror| format!("mirror of {}", source_text(mirror))));
    facts.extend(config.sources.iter().map(|source| format!("source {}", source_text(source))));
    facts.push(format!("{} storage", config.storage));
    facts.push(quantity::counted(set(config.num_replicas).unwrap_or(1), "replica"));
    facts.extend(config.max_age.positive().map(|age| format!("max age {}", plain_duration(age))));
    facts.extend(set(config.max_bytes).map(|bytes| format!("max {}", quantity::exact_bytes(bytes))));
    facts.extend(set(config.max_msgs).map(|count| format!("max {}", quantity::counted(count, "message"))));
    format!("Created {what}: {}", facts.join(", "))
}

fn with_routes(fields: Fields, config: &StreamConfig) -> Fields {
    let transform = config.subject_transform.as_ref();
    let republish = config.republish.as_ref();
    fields
        .row_if("Transform", transform.map_or_else(String::new, |rule| format!("{} to {}", rule.src, rule.dest)))
        .row_if("Republish", republish.map_or_else(String::new, |rule| format!("{} to {}", rule.src, rule.dest)))
}

fn allowed(config: &StreamConfig) -> Vec<&'static str> {
    let switches = [
        (config.allow_direct, "direct get"),
        (config.mirror_direct, "direct get by mirrors"),
        (config.allow_rollup_hdrs, "rollups"),
        (config.allow_msg_ttl, "message TTL"),
        (config.allow_msg_counter, "counters"),
        (config.allow_atomic, "atomic batches"),
        (config.allow_batched, "fast batches"),
        (config.allow_msg_schedules, "schedules"),
        (!config.deny_delete && !config.sealed, "deletes"),
        (!config.deny_purge && !config.sealed, "purges"),
        (!config.no_ack, "acknowledgements"),
        (config.sealed, "nothing new: sealed"),
    ];
    switches.into_iter().filter(|(is_on, _)| *is_on).map(|(_, text)| text).collect()
}

fn source_text(source: &StreamSource) -> String {
    match source.filter_subject.as_str() {
        "" => source.name.clone(),
        filter => format!("{} ({filter})", source.name),
    }
}

/// The streams that a stream takes messages from.
pub(crate) fn upstream_block(mirror: Option<&StreamSourceInfo>, sources: &[StreamSourceInfo]) -> Option<Block> {
    let rows = upstreams("", mirror, sources);
    (!rows.is_empty()).then(|| upstream_columns(Columns::of(&rows), "Stream").titled("Replication"))
}

/// A stream that `stream` mirrors or sources.
pub(super) struct Upstream<'a> {
    pub(super) stream: String,
    kind: &'static str,
    info: &'a StreamSourceInfo,
}

pub(super) fn upstreams<'a>(
    stream: &str,
    mirror: Option<&'a StreamSourceInfo>,
    sources: &'a [StreamSourceInfo],
) -> Vec<Upstream<'a>> {
    let row = |kind, info| Upstream { stream: stream.to_owned(), kind, info };
    let mirror = mirror.map(|mirror| row("mirror", mirror));
    mirror.into_iter().chain(sources.iter().map(|source| row("source", source))).collect()
}

/// Adds the columns about upstreams; `heading` is that of their names.
pub(super) fn upstream_columns<'a, 'b>(columns: Columns<'a, Upstream<'b>>, heading: &str) -> Columns<'a, Upstream<'b>> {
    columns
        .text("Kind", |row| row.kind)
        .text(heading, |row| &row.info.name)
        .count("Lag", |row| row.info.lag)
        .text("Last Seen", |row| {
            if row.info.active.is_negative() {
                "never".to_owned()
            } else {
                quantity::span(row.info.active.to_duration())
            }
        })
        .text("Error", |row| row.info.error.as_ref().map_or_else(String::new, ToString::to_string))
}

/// The servers of a stream or consumer, if they say something; a server that is alone only names itself.
pub(crate) fn cluster_block(cluster: &ClusterInfo) -> Option<Block> {
    if cluster.name.is_empty() && cluster.replicas.is_empty() {
        return None;
    }
    let mut fields = Fields::titled("Cluster")
        .row_if("Name", &cluster.name)
        .row_if("Group", &cluster.raft_group)
        .row("Leader", leader_text(cluster));
    for peer in &cluster.replicas {
        let seen = peer
            .active
            .positive()
            .map_or_else(|| "never seen".to_owned(), |span| format!("seen {} ago", quantity::span(span)));
        fields = fields.row("Replica", format!("{}, {}, {seen}, lag {}", peer.name, PeerState::of(peer), peer.lag));
    }
    if let Some(desired) = &cluster.desired {
        let servers: Vec<&str> = desired.replicas.iter().map(|peer| peer.name.as_str()).collect();
        let status = desired.status.clone().unwrap_or_default();
        fields = fields
            .row("Moving To", servers.join(", "))
            .row_if("Progress", status.description)
            .row_if("Error", status.err);
    }
    Some(Block::Fields(fields))
}

fn leader_text(cluster: &ClusterInfo) -> String {
    match cluster.leader_since {
        _ if cluster.leader.is_empty() => "none".to_owned(),
        None => cluster.leader.clone(),
        since => format!("{}, since {}", cluster.leader, audience::moment(since)),
    }
}

/// What a stream holds.
pub(super) fn state_block(state: &StreamState) -> Block {
    let mut fields = Fields::titled("State")
        .row("Messages", quantity::count(state.messages))
        .row("Bytes", quantity::bytes(state.bytes))
        .row("First Sequence", position(state.first_seq, state.first_ts))
        .row("Last Sequence", position(state.last_seq, state.last_ts))
        .row("Subjects", quantity::count(state.num_subjects))
        .row("Deleted", quantity::count(state.num_deleted))
        .row("Consumers", quantity::count(state.consumer_count));
    if let Some(lost) = &state.lost {
        fields = fields
            .row("Lost", format!("{}, {}", quantity::counted(lost.count(), "message"), quantity::bytes(lost.bytes)));
        for fault in &lost.faults {
            fields = fields.row("Disk Fault", format!("The stream {fault}"));
        }
    }
    Block::Fields(fields)
}

fn position(seq: u64, time: Option<clock::Timestamp>) -> String {
    match time {
        Some(_) => format!("{} at {}", quantity::count(seq), audience::moment(time)),
        None => quantity::count(seq),
    }
}

/// Metadata in one line.
pub(crate) fn pairs(metadata: &BTreeMap<String, String>) -> String {
    let shown = metadata.iter().filter(|(key, _)| audience::shows_metadata(key));
    shown.map(|(key, value)| format!("{key}={value}")).collect::<Vec<_>>().join(", ")
}
