//! Streams that a cluster is to take over: those of a cluster of nats-servers, and orphans.
//!
//! The plans only label streams. The server offers them to its cluster at its next start.

use clock::Timestamp;
use store::Label;

use super::adopt::{plan_detach, replicas, set_groups_aside};
use super::plan::{Action, AssetRef, Plan};
use crate::key_ring::KeyRing;
use crate::layout::{StoreRoot, StreamEntry, read_or_none};
use crate::picture::{IndexStatus, Picture};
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
pub fn plan_join_cluster(root: &StoreRoot, selected: &[StreamEntry], keys: &KeyRing, now: Timestamp) -> Result<Plan> {
    if root.store_dir.parent().is_some_and(|parent| parent.ends_with("nats-rs/set-aside")) {
        return Err(InspectError::refused(
            "no server opens this directory; copy a stream from it with 'store adopt STORE_DIR --stream-dir DIR --into ACCOUNT'",
        ));
    }
    let mut plan = Plan::new("adopt", root, now);
    let Some(mut assigned) = assigned_streams(root, keys)? else {
        for entry in selected {
            if orphan_reason(root, entry)?.is_some() {
                plan_detach(&mut plan, root, entry, &StreamReader::open(root, entry, keys)?)?;
                let last = Picture::load(&StreamReader::open(root, entry, keys)?, &mut |_| {})?.totals.last_seq;
                let does =
                    format!("offers {} of {} to the cluster, with the last sequence {last}", entry.name, entry.account);
                let path = Label::Adopt.path(&root.store_dir, &entry.account, &entry.name);
                let awaited = read_or_none(root.disk.as_ref(), &path, LABEL_LEN_MAX)?.unwrap_or_default();
                let loses = if awaited.is_empty() { "" } else { "the messages that only its missing replicas have" };
                plan.push(label(root, entry, Label::Adopt, String::new()), does, loses);
                plan.note_stream(root, &entry.account, &entry.name)?;
            }
        }
        return Ok(plan);
    };
    assigned.retain(|_, stream| !stream.is_removed);
    for entry in root.accounts()?.iter().flat_map(|account| &account.streams) {
        match assigned.get(&(entry.account.clone(), entry.name.clone())) {
            Some(stream) => plan_assigned(&mut plan, root, entry, stream, keys)?,
            None => {
                let does = format!("keeps {} of {} as an orphan", entry.name, entry.account);
                plan.push(label(root, entry, Label::Orphan, "nats-server did not assign it".to_owned()), does, "");
            }
        }
        plan.note_stream(root, &entry.account, &entry.name)?;
    }
    let in_memory = assigned.iter().filter(|(_, stream)| stream.assignment["stream"]["storage"] == "memory");
    let in_memory: Vec<_> = in_memory.map(|((_, name), _)| name.as_str()).collect();
    let loses =
        if in_memory.is_empty() { String::new() } else { format!("the memory streams {}", in_memory.join(", ")) };
    set_groups_aside(&mut plan, root, now, |group| if group == crate::raft::META_GROUP { &loses } else { "" })?;
    Ok(plan)
}

fn plan_assigned(
    plan: &mut Plan,
    root: &StoreRoot,
    entry: &StreamEntry,
    stream: &AssignedStream,
    keys: &KeyRing,
) -> Result<()> {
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
    let partial = stream.consumers.iter().filter(|(_, servers)| servers.len() < peers.len());
    let partial: Vec<_> = partial.map(|(name, _)| name.as_str()).collect();
    let loses = match partial.is_empty() {
        true => String::new(),
        false => format!("the consumers {}, unless they are on the server with the most messages", partial.join(", ")),
    };
    let does = format!(
        "offers {name} of {} to the cluster, with the last sequence {}",
        entry.account, picture.totals.last_seq
    );
    let text = if is_replicated { peers.join("\n") } else { String::new() };
    plan.push(label(root, entry, Label::Adopt, text), does, loses);
    Ok(())
}

fn label(root: &StoreRoot, stream: &StreamEntry, label: Label, text: String) -> Action {
    Action::WriteText { file: root.relative(&label.path(&root.store_dir, &stream.account, &stream.name)), text }
}
