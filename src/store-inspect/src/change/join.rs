//! Streams that a cluster is to take over: those of a cluster of nats-servers, and orphans.
//!
//! The plans only label streams. The server offers them to its cluster at its next start. For those of nats-servers it first
//! compares its inventory with those of the other servers, since one store cannot show whether it is the latest.

use std::collections::BTreeMap;

use clock::Timestamp;
use store::Label;
use store_format::inventory::INVENTORY;

use super::adopt::{plan_detach, replicas, set_groups_aside};
use super::detach::ClusterState;
use super::inventory::Groups;
use super::plan::{Action, AssetRef, Plan};
use crate::key_ring::KeyRing;
use crate::layout::{StoreRoot, StreamEntry, read_or_none};
use crate::picture::{IndexStatus, Picture, Totals};
use crate::raft::{AssignedStream, assigned_streams};
use crate::stream::StreamReader;
use crate::{InspectError, Result};

const LABEL_LEN_MAX: u64 = 1 << 16;

/// Returns why a server of our own clusters has found a stream to be an orphan, if it has.
///
/// # Errors
/// The disk fails.
pub fn orphan_reason(root: &StoreRoot, stream: &StreamEntry) -> Result<Option<String>> {
    let path = Label::Orphan.path(&root.store_dir, &stream.account, &stream.name);
    let text = read_or_none(root.disk.as_ref(), &path, LABEL_LEN_MAX)?;
    Ok(text.map(|text| String::from_utf8_lossy(&text).into_owned()))
}

/// Plans to have a cluster take over the store of a clustered nats-server, or else the orphans among `selected`.
///
/// # Errors
/// That nats-server was not stopped cleanly, a stream is locked, or the disk fails.
pub fn plan_join_cluster(
    root: &StoreRoot,
    selected: &[StreamEntry],
    cluster: &ClusterState,
    keys: &KeyRing,
    now: Timestamp,
) -> Result<Plan> {
    if root.store_dir.parent().is_some_and(|parent| parent.ends_with("nats-rs/set-aside")) {
        return Err(InspectError::refused(
            "no server opens this directory; copy a stream from it with 'store adopt STORE_DIR --stream-dir DIR --into ACCOUNT'",
        ));
    }
    let mut plan = Plan::new("adopt", root, now);
    let Some(mut assigned) = assigned_streams(root, keys)? else {
        for entry in selected {
            if orphan_reason(root, entry)?.is_some() {
                plan_detach(&mut plan, cluster, root, entry, &StreamReader::open(root, entry, keys)?)?;
                let last = Picture::load(&StreamReader::open(root, entry, keys)?, &mut |_| {})?.totals.last_seq;
                let does =
                    format!("offers {} of {} to the cluster, with the last sequence {last}", entry.name, entry.account);
                let path = Label::Adopt.path(&root.store_dir, &entry.account, &entry.name);
                let awaited = read_or_none(root.disk.as_ref(), &path, LABEL_LEN_MAX)?.unwrap_or_default();
                let loses = if awaited.is_empty() {
                    ""
                } else {
                    "the messages, consumers and acknowledgements that only its missing replicas have"
                };
                plan.push(label(root, entry, Label::Adopt, String::new()), does, loses);
                plan.note_stream(root, &entry.account, &entry.name)?;
            }
        }
        return Ok(plan);
    };
    assigned.retain(|_, stream| !stream.is_removed);
    let mut stored = BTreeMap::new();
    for entry in root.accounts()?.iter().flat_map(|account| &account.streams) {
        let key = (entry.account.clone(), entry.name.clone());
        match assigned.get(&key) {
            Some(stream) => {
                _ = stored.insert(key, (entry.clone(), plan_assigned(&mut plan, root, entry, stream, keys)?))
            }
            None => {
                let does = format!("keeps {} of {} as an orphan", entry.name, entry.account);
                plan.push(label(root, entry, Label::Orphan, "nats-server did not assign it".to_owned()), does, "");
            }
        }
        plan.note_stream(root, &entry.account, &entry.name)?;
    }
    let groups = Groups::list(root, keys)?;
    let action = Action::WriteText { file: INVENTORY.to_owned(), text: groups.inventory(&assigned, &stored)?.encode() };
    plan.push(action, "records how far each replica is, so that the servers can choose the latest", "");
    let loses = lost_with_memory(&assigned);
    set_groups_aside(&mut plan, root, now, |group| if group == crate::raft::META_GROUP { &loses } else { "" })?;
    let does = "guards the store against nats-server, which would now delete its streams";
    plan.push(Action::Guard { account: groups.system_account }, does, "");
    Ok(plan)
}

/// Names the streams and consumers that begin again, as they do when nats-server restarts.
fn lost_with_memory(assigned: &BTreeMap<(String, String), AssignedStream>) -> String {
    let (mut streams, mut consumers) = (Vec::new(), Vec::new());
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
    losses.map(|(what, names)| format!("{what} {}", names.join(", "))).collect::<Vec<_>>().join("; ")
}

/// Adds the steps that offer a stream, and returns what it holds.
fn plan_assigned(
    plan: &mut Plan,
    root: &StoreRoot,
    entry: &StreamEntry,
    stream: &AssignedStream,
    keys: &KeyRing,
) -> Result<Totals> {
    let (reader, name, peers) = (StreamReader::open(root, entry, keys)?, &entry.name, stream.peers());
    reader.state_key()?;
    let picture = Picture::load(&reader, &mut |_| {})?;
    let is_replicated = peers.len() > 1 || replicas(&stream.assignment["stream"]) > 1;
    if is_replicated && !picture.numbers.is_empty() && !matches!(picture.status, IndexStatus::Fits) {
        return Err(InspectError::refused(format!(
            "nats-server was not stopped cleanly, so its Raft log may hold messages that {name} lacks; start its cluster once more and stop it with SIGTERM"
        )));
    }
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
    let does = format!(
        "offers {name} of {} to the cluster, with the last sequence {}",
        entry.account, picture.totals.last_seq
    );
    plan.push(label(root, entry, Label::Adopt, peers.join("\n")), does, "");
    Ok(picture.totals)
}

fn label(root: &StoreRoot, stream: &StreamEntry, label: Label, text: String) -> Action {
    Action::WriteText { file: root.relative(&label.path(&root.store_dir, &stream.account, &stream.name)), text }
}
