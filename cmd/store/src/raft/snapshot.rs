//! `nats-rs raft snapshot ls|show`.

use clap::Subcommand;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, Fields, View};
use jetstream_meta::ClusterMetadata;
use jetstream_replica::FoundSnapshot;
use serde::Serialize;
use serde_json::{Value, json};
use store_inspect::finding::Severity;
use store_inspect::raft::{PeerState, SnapshotFile, state_json};

use super::Groups;
use crate::cluster::OpenGroup;
use crate::store::{StoreArgs, inspect_error};

/// Snapshot subcommands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List the snapshots of a group
    #[command(visible_alias = "list")]
    Ls(Args),
    /// Show the newest snapshot; for _meta_, the assignments
    Show(ShowArgs),
}

/// Arguments of `ls`.
#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    store: StoreArgs,
    /// Group or stream
    group: String,
}

/// Arguments of `show`.
#[derive(Debug, clap::Args)]
pub struct ShowArgs {
    #[command(flatten)]
    store: StoreArgs,
    /// Group or stream
    group: String,
    /// Show the snapshot with this index
    #[arg(long, value_name = "INDEX")]
    index: Option<u64>,
}

#[derive(Debug, Serialize)]
struct Shown {
    group: String,
    term: u64,
    index: u64,
    peers: PeerState,
    state: Value,
}

/// Runs one of them.
pub(super) fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Ls(args) => {
            let groups = Groups::one(&args.store, &args.group, invocation)?;
            let mut files = Vec::new();
            for group in &groups.readers {
                files.extend(group.snapshots().map_err(inspect_error)?);
            }
            for open in groups.open_own() {
                files.extend(own_file(&open)?);
            }
            Ok(invocation.output.show_list(&files, |files| {
                let table = Columns::of(files)
                    .number("Term", |file| file.term)
                    .number("Index", |file| file.index)
                    .text("File", |file| &file.name)
                    .bytes("Size", |file| file.bytes)
                    .untitled();
                vec![table]
            })?)
        }
        Command::Show(args) => show(&args, invocation),
    }
}

fn show(args: &ShowArgs, invocation: &mut Invocation) -> Result<(), CommandError> {
    let groups = Groups::one(&args.store, &args.group, invocation)?;
    let is_wanted = |file: &SnapshotFile| args.index.is_none_or(|index| file.index == index);
    let missing =
        || CommandError::message(CommandErrorKind::NotFound, format!("group {} has no such snapshot", args.group));
    if let Some(open) = groups.open_own().next() {
        let file = own_file(&open)?.filter(is_wanted).ok_or_else(missing)?;
        let names = open.member_names(&open.snapshot().ok_or_else(missing)?.membership);
        let peers = PeerState { cluster_size: names.len() as u32, peers: names, domain_extension: None };
        let meta = open.cluster.meta_snapshot.as_ref().map(|(_, metadata)| metadata);
        let state = open.stream_snapshot().map(stream_state).or_else(|| meta.map(meta_state)).ok_or_else(missing)?;
        let shown = Shown { group: open.group.name.clone(), term: file.term, index: file.index, peers, state };
        return Ok(invocation.output.show(&shown)?);
    }
    let group = groups.readers.first().ok_or_else(missing)?;
    let file = group.snapshots().map_err(inspect_error)?.into_iter().rfind(is_wanted).ok_or_else(missing)?;
    let snapshot = group.snapshot(&file).map_err(inspect_error)?;
    let state = state_json(group.name(), &snapshot.state)
        .map_err(|error| CommandError::message(CommandErrorKind::Findings, format!("{}: {error}", file.name)))?;
    let term = snapshot.term;
    let index = snapshot.index;
    Ok(invocation.output.show(&Shown { group: args.group.clone(), term, index, peers: snapshot.peers, state })?)
}

/// Returns the snapshot of a group of nats-rs, which has at most one. It fails if there is one that cannot be read.
fn own_file(open: &OpenGroup<'_>) -> Result<Option<SnapshotFile>, CommandError> {
    let file = open.snapshot_file();
    let mut findings = open.findings().into_iter().chain(open.cluster.findings.clone());
    match findings
        .find(|found| file.is_none() && found.severity != Severity::Note && found.file == open.snapshot_path())
    {
        Some(found) => {
            Err(CommandError::message(CommandErrorKind::Findings, format!("{}: {}", found.file, found.message)))
        }
        None => Ok(file),
    }
}

fn stream_state(snapshot: &FoundSnapshot) -> Value {
    let stored = snapshot.stored();
    let consumers = snapshot.consumers().iter().map(|(_, consumer)| {
        let state = consumer.state();
        let mut shown = json!({
            "name": consumer.name,
            "delivered": state.delivered.stream_seq,
            "ack_floor": state.ack_floor.stream_seq,
            "num_ack_pending": state.pending.len(),
        });
        if let Some(switches) = &state.switches {
            shown["active_keys"] = json!(switches.heads.len());
            shown["dying"] = json!(switches.dying.len());
        }
        shown
    });
    json!({
        "messages": stored.index.msgs,
        "bytes": stored.index.bytes,
        "first_seq": stored.index.first_seq,
        "last_seq": stored.index.last_seq,
        "blocks": stored.index.blocks.len(),
        "missing": stored.missing.len(),
        "lost": stored.lost.len(),
        "consumers": consumers.collect::<Vec<_>>(),
        "config": snapshot.config,
    })
}

/// Returns the metadata with the streams in the form of nats-server's assignments. It has no consumers.
fn meta_state(metadata: &ClusterMetadata) -> Value {
    let streams = metadata.streams().map(|record| {
        let peers: Vec<String> = record.assignment.voters.iter().map(|server| metadata.name_of(*server)).collect();
        json!({
            "client": { "acc": &*record.account },
            "created": record.created.to_string(),
            "stream": &*record.config,
            "group": { "name": &*record.group_name, "peers": peers },
        })
    });
    let servers = metadata
        .servers()
        .map(|server| json!({ "name": server.info.name, "cluster": server.info.cluster, "voter": server.is_voter }));
    json!({
        "cluster_id": metadata.cluster_id().map(|id| id.to_string()),
        "level": metadata.level().0,
        "servers": servers.collect::<Vec<_>>(),
        "streams": streams.collect::<Vec<_>>(),
    })
}

/// Shows the state of a stream of nats-rs.
fn stream_view(fields: Fields, state: &Value, consumers: &[Value]) -> Vec<Block> {
    let rows = [("Messages", "messages"), ("Bytes", "bytes"), ("First", "first_seq"), ("Last", "last_seq")];
    let rows = rows.into_iter().chain([("Blocks", "blocks"), ("To repair", "missing"), ("Lost", "lost")]);
    let mut blocks = vec![Block::Fields(rows.fold(fields, |fields, (name, key)| fields.row(name, &state[key])))];
    if !consumers.is_empty() {
        let columns = Columns::of(consumers)
            .text("Consumer", |consumer| consumer["name"].as_str().unwrap_or_default())
            .number("Delivered", |consumer| &consumer["delivered"])
            .number("Acknowledged", |consumer| &consumer["ack_floor"])
            .number("Pending", |consumer| &consumer["num_ack_pending"]);
        blocks.push(columns.untitled());
    }
    blocks
}

impl View for Shown {
    fn view(&self) -> Vec<Block> {
        let fields = Fields::titled(format!("Snapshot of group {}", self.group))
            .row("Term", self.term)
            .row("Index", self.index)
            .row("Peers", self.peers.peers.join(", "));
        if let Some(consumers) = self.state["consumers"].as_array() {
            return stream_view(fields, &self.state, consumers);
        }
        let Some(streams) = self.state.get("streams").and_then(Value::as_array) else {
            let text = serde_json::to_string_pretty(&self.state).unwrap_or_default();
            return vec![Block::Fields(fields), Block::lines(text)];
        };
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let names = |list: &Value, field: &str| -> String {
            let items = list.as_array().into_iter().flatten();
            let of = |item: &Value| if field.is_empty() { text(item) } else { text(&item[field]) };
            items.map(of).collect::<Vec<_>>().join(", ")
        };
        let table = Columns::of(streams)
            .text("Account", |stream| text(&stream["client"]["acc"]))
            .text("Stream", |stream| text(&stream["stream"]["name"]))
            .text("Group", |stream| text(&stream["group"]["name"]))
            .text("Peers", |stream| names(&stream["group"]["peers"], ""))
            .text("Consumers", |stream| names(&stream["Consumers"], "name"))
            .titled("Assignments");
        vec![Block::Fields(fields), table]
    }
}
