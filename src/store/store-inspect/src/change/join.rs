//! Streams that a cluster is to take over: those of a cluster of nats-servers, and orphans.
//!
//! The plans complete streams from their logs, and label them. The server offers them to its cluster at its next start. For those of
//! nats-servers it first compares its inventory with those of the other servers, since one store cannot show whether it is the latest.

use std::collections::BTreeMap;

use clock::Timestamp;
use store::Label;
use store_format::inventory::INVENTORY;

use super::adopt::{plan_detach, stamp};
use super::detach::ClusterState;
use super::inventory::{Groups, Stored};
use super::journal::undo_entries;
use super::plan::{Action, AssetRef, Plan, Summary};
use crate::contents::StreamContents;
use crate::key_ring::KeyRing;
use crate::layout::{StoreRoot, StreamEntry, read_or_none};
use crate::raft::{AssignedStream, META_GROUP, assigned_streams};
use crate::stream::StreamReader;
use crate::{InspectError, Result};

const LABEL_LEN_MAX: u64 = 1 << 16;

/// Returns why a server of our own clusters has found a stream to be an orphan, if it has.
pub fn orphan_reason(root: &StoreRoot, stream: &StreamEntry) -> Result<Option<String>> {
    let path = Label::Orphan.path(&root.paths(), &stream.account, &stream.name);
    let text = read_or_none(root.disk.as_ref(), &path, LABEL_LEN_MAX)?;
    Ok(text.map(|text| String::from_utf8_lossy(&text).into_owned()))
}

/// Plans to have a cluster take over the store of a clustered nats-server, or else the orphans among `selected`.
///
/// # Errors
/// An earlier take-over was [interrupted](interrupted_take_over), a stream is locked, or the disk fails.
pub fn plan_join_cluster(
    root: &StoreRoot,
    selected: &[StreamEntry],
    cluster: &ClusterState,
    keys: &KeyRing,
    now: Timestamp,
) -> Result<Plan> {
    if root.paths().is_set_aside() {
        return Err(InspectError::refused(
            "no server opens this directory; copy a stream from it with 'store adopt STORE_DIR --stream-dir DIR --into ACCOUNT'",
        ));
    }
    let mut plan = Plan::new("adopt", root, now);
    let Some(assigned) = assigned_streams(root, keys)? else {
        for entry in selected {
            if orphan_reason(root, entry)?.is_some() {
                plan_detach(&mut plan, cluster, root, entry, &StreamReader::open(root, entry, keys)?)?;
                let last = StreamContents::load(&StreamReader::open(root, entry, keys)?)?.totals.last_seq;
                let does =
                    format!("offers {} of {} to the cluster, with the last sequence {last}", entry.name, entry.account);
                let path = Label::Adopt.path(&root.paths(), &entry.account, &entry.name);
                let awaited = read_or_none(root.disk.as_ref(), &path, LABEL_LEN_MAX)?.unwrap_or_default();
                let loses = if awaited.is_empty() {
                    ""
                } else {
                    "the messages, consumers and acknowledgements that only its missing replicas have"
                };
                plan.push(label(root, entry, Label::Adopt, String::new()), does, loses);
                plan.record_stream(root, &entry.account, &entry.name)?;
            }
        }
        return Ok(plan);
    };
    if let Some(id) = interrupted_take_over(root)? {
        let reason =
            format!("an earlier take-over was interrupted; undo it first with 'store repair undo STORE_DIR {id}'");
        return Err(InspectError::refused(reason));
    }
    plan_take_over(&mut plan, root, assigned, keys, now)?;
    Ok(plan)
}

/// Returns the name of a change that was stopped before it had set the Raft groups of nats-server aside.
///
/// It must be undone before the next attempt, which would take the sequences that it has added for those of nats-server.
pub fn interrupted_take_over(root: &StoreRoot) -> Result<Option<String>> {
    let last = undo_entries(root)?.into_iter().rfind(|entry| !entry.is_undone);
    Ok(last.filter(|entry| entry.is_cut_short && entry.title == "adopt").map(|entry| entry.id))
}

fn plan_take_over(
    plan: &mut Plan,
    root: &StoreRoot,
    mut assigned: BTreeMap<(String, String), AssignedStream>,
    keys: &KeyRing,
    now: Timestamp,
) -> Result<()> {
    assigned.retain(|_, stream| !stream.is_removed);
    let groups = Groups::list(root, keys)?;
    let mut stored = BTreeMap::new();
    let mut orphans = Vec::new();
    for entry in root.accounts()?.iter().flat_map(|account| &account.streams) {
        let key = (entry.account.clone(), entry.name.clone());
        match assigned.get(&key) {
            Some(stream) => _ = stored.insert(key, plan_assigned(plan, root, &groups, entry, stream, keys)?),
            None => {
                let does = format!("keeps {} of {} as an orphan", entry.name, entry.account);
                plan.push(label(root, entry, Label::Orphan, "nats-server did not assign it".to_owned()), does, "");
                orphans.push(format!("{} of {}", entry.name, entry.account));
            }
        }
        plan.record_stream(root, &entry.account, &entry.name)?;
    }
    let count = |is_counted: fn(&Action) -> bool| plan.actions.iter().filter(|it| is_counted(&it.action)).count();
    let streams = count(|action| matches!(action, Action::AppendRecords { .. }));
    let consumers = count(|action| matches!(action, Action::PutConsumer { .. }));
    let action = Action::WriteText { file: INVENTORY.to_owned(), text: groups.inventory(&assigned, &stored)?.encode() };
    plan.push(action, "records how far each replica is, so that the servers can choose the latest", "");

    // All groups move in one step. As long as they are there, no server of ours starts on the store.
    let mut losses = lost_with_memory(&assigned);
    let meta = root.group_dir(&groups.system_account, META_GROUP);
    let dir = meta.parent().unwrap_or(&meta);
    let to = root.own_dir().join("set-aside").join(stamp(now)).join(&groups.system_account);
    let action = Action::MoveDir { from: root.relative(dir), to: root.relative(&to) };
    plan.push(action, "sets the Raft groups of nats-server aside", losses.join("; "));
    plan.record_dir(root, dir)?;
    let does = "guards the store against nats-server, which would now delete its streams";
    plan.push(Action::Guard { account: groups.system_account }, does, "");

    let all_consumers: usize = assigned.values().map(|stream| stream.consumers.len()).sum();
    let steps = [
        Some(format!("keeps all streams ({}) and consumers ({all_consumers}) of the cluster", assigned.len())),
        (streams + consumers > 0)
            .then(|| format!("completes streams ({streams}) and consumers ({consumers}) from their Raft logs")),
        Some(format!(
            "offers the streams in this store ({}); the servers choose the latest replica of each",
            stored.len()
        )),
        (!orphans.is_empty())
            .then(|| format!("keeps as orphans what nats-server did not assign: {}", orphans.join(", "))),
        Some(format!("sets the Raft groups of nats-server aside, and {does}")),
    ];
    losses.extend(stored.into_values().filter_map(|stored| stored.loss));
    plan.summary = Some(Summary { losses, steps: steps.into_iter().flatten().collect() });
    Ok(())
}

/// Names the streams and consumers that begin again, as they do when nats-server restarts.
fn lost_with_memory(assigned: &BTreeMap<(String, String), AssignedStream>) -> Vec<String> {
    let mut streams = Vec::new();
    let mut consumers = Vec::new();
    for ((_, name), stream) in assigned {
        if stream.is_in_memory() {
            streams.push(name.clone());
            continue;
        }
        let in_memory = stream.consumers.iter().filter(|(_, it)| it["consumer"]["mem_storage"] == true);
        consumers.extend(in_memory.map(|(consumer, _)| format!("{consumer} of {name}")));
    }
    let losses =
        [("the contents of the memory streams", streams), ("the positions of the memory consumers", consumers)];
    let losses = losses.iter().filter(|(_, names)| !names.is_empty());
    losses.map(|(what, names)| format!("{what} {}", names.join(", "))).collect()
}

/// Adds the steps that offer a stream, and returns what it holds.
fn plan_assigned(
    plan: &mut Plan,
    root: &StoreRoot,
    groups: &Groups<'_>,
    entry: &StreamEntry,
    stream: &AssignedStream,
    keys: &KeyRing,
) -> Result<Stored> {
    let reader = StreamReader::open(root, entry, keys)?;
    let name = &entry.name;
    let peers = stream.peers();
    reader.state_key()?;
    let stored = groups.plan_completion(plan, entry, &reader, stream)?;
    // The cluster knows the replicas of a stream by their creation time.
    if let (Some(config), Some(created)) = (reader.meta().json(), stream.assignment.get("created"))
        && config.is_object()
        && config.get("Created") != Some(created)
    {
        let mut config = config.clone();
        config["Created"] = created.clone();
        let does = format!("gives {name} the creation time of its assignment");
        plan.push(Action::WriteMeta { asset: AssetRef::stream(&entry.account, name), config }, does, "");
    }
    let does =
        format!("offers {name} of {} to the cluster, with the last sequence {}", entry.account, stored.files.last_seq);
    plan.push(label(root, entry, Label::Adopt, peers.join("\n")), does, stored.loss.clone().unwrap_or_default());
    Ok(stored)
}

fn label(root: &StoreRoot, stream: &StreamEntry, label: Label, text: String) -> Action {
    Action::WriteText { file: root.relative(&label.path(&root.paths(), &stream.account, &stream.name)), text }
}
