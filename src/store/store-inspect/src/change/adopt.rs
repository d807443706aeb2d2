//! Streams taken over: from a directory into a store, and from a cluster into a server of its own.

use std::path::Path;

use clock::Timestamp;
use serde_json::{Value, json};
use store::Label;
use store::Layout;
use store::check_name;
use subject::overlap::filters_overlap;

use super::detach::ClusterState;
use super::journal::STAMP_LEN;
use super::plan::{Action, AssetRef, Plan};
use crate::asset::{AssetMeta, AssetNames, Config, Sum};
use crate::consumer::ConsumerReader;
use crate::key_ring::KeyRing;
use crate::layout::{Scope, StoreRoot, StreamEntry};
use crate::raft::{META_GROUP, assigned_streams};
use crate::replica::{directory, guards, snapshot_path};
use crate::stream::StreamReader;
use crate::{InspectError, Result};

const UNAPPLIED: &str = "what this server has in the log and not yet in the stream";
const ABSENT: &str = "the streams that are in memory or on other servers";

/// Plans to copy a stream's directory into an account. `source` describes the store that the directory is in.
///
/// # Errors
/// The directory is no readable stream, the account has one of that name or one with the same subject, or the disk
/// fails.
pub fn plan_adopt_stream(
    root: &StoreRoot,
    (from, source): (&Path, &ClusterState),
    account: &str,
    keys: &KeyRing,
    now: Timestamp,
) -> Result<Plan> {
    let name = from.file_name().unwrap_or_default().to_string_lossy().into_owned();
    check_account(account)?;
    let names = AssetNames::of_stream(account, &name);
    let old = store_around(root, from)?;
    let layout = old.as_ref().map_or(Layout::Beside, |(old_root, _)| old_root.layout.clone());
    let found = AssetMeta::read(&StoreRoot { layout, ..root.clone() }, from, &names, keys)?;
    let Config::Json(config) = &found.config else {
        let reason = format!("{} has no readable meta.inf of a stream of account {account:?}", from.display());
        return Err(InspectError::refused(reason));
    };
    if found.is_key_restored {
        let reason = format!("meta.key of {name:?} is damaged: restore it with 'store meta fix' in the original store");
        return Err(InspectError::refused(reason));
    }
    if found.sum != Sum::Fits || config.get("name").and_then(Value::as_str) != Some(&name) {
        return Err(InspectError::refused(format!(
            "meta.sum or the name in meta.inf does not match the directory {name:?}"
        )));
    }
    if root.disk.exists(&root.stream_dir(account, &name))? {
        return Err(InspectError::refused(format!("account {account:?} already has a stream {name:?}")));
    }
    for entry in root.accounts()?.into_iter().filter(|entry| entry.name == account).flat_map(|entry| entry.streams) {
        let other = StreamReader::open(root, &entry, keys)?;
        let theirs = subjects(other.meta().json().unwrap_or(&Value::Null));
        for subject in subjects(config) {
            if let Some(overlapping) = theirs.iter().find(|other| filters_overlap(&subject, other)) {
                let reason =
                    format!("its subject {subject:?} overlaps with {overlapping:?} of stream {:?}", entry.name);
                return Err(InspectError::refused(reason));
            }
        }
    }
    let mut plan = Plan::new("adopt", root, now);
    let asset = AssetRef::stream(account, &name);
    let does = format!("copies {} into account {account}", from.display());
    plan.push(Action::CopyStream { from: from.display().to_string(), asset: asset.clone() }, does, "");
    if let Some((old_root, scope)) = old
        && let Ok(entry) = old_root.stream(&scope)
    {
        let reader = StreamReader::open(&old_root, &entry, keys)?;
        let loses = source.plan_completion(&mut plan, &old_root, &entry, &reader, account)?;
        if let Some(copy) = plan.actions.first_mut() {
            copy.loses.clone_from(&loses);
        }
    }
    if replicas(config) > 1 {
        let does = format!("gives {name} one replica");
        plan.push(Action::WriteMeta { asset, config: with_one_replica(config) }, does, "");
    }
    Ok(plan)
}

/// Refuses what no account is called: its name becomes a directory.
fn check_account(account: &str) -> Result<()> {
    let is_odd = |letter: char| letter.is_whitespace() || letter.is_control() || "*>".contains(letter);
    if check_name(account).is_err() || account.contains(is_odd) {
        return Err(InspectError::refused(format!("{account:?} is not a valid account name")));
    }
    Ok(())
}

/// Plans to make a clustered server's store one of a single server: no consensus groups, one replica each.
///
/// # Errors
/// The store has no consensus groups, a stream is locked, or the disk fails.
pub fn plan_leave_cluster(root: &StoreRoot, cluster: &ClusterState, keys: &KeyRing, now: Timestamp) -> Result<Plan> {
    let mut plan = Plan::new("adopt", root, now);
    let mut has_snapshots = false;
    let mut has_offers = false;
    let is_clustered = directory(root).is_clustered()?;
    for account in root.accounts()? {
        for entry in &account.streams {
            let reader = StreamReader::open(root, entry, keys)?;
            reader.state_key()?;
            let before = plan.actions.len();
            let orphan = Label::Orphan.path(&root.paths(), &entry.account, &entry.name);
            if root.disk.exists(&orphan)? {
                plan.push(
                    Action::RemoveFile { file: root.relative(&orphan) },
                    format!("adopts the orphan {}", entry.name),
                    "",
                );
            }
            let offer = Label::Adopt.path(&root.paths(), &entry.account, &entry.name);
            if root.disk.exists(&offer)? {
                has_offers = true;
                let does = format!("withdraws the offer of {} to a cluster", entry.name);
                plan.push(Action::RemoveFile { file: root.relative(&offer) }, does, "");
            }
            for name in &entry.consumers {
                let consumer = ConsumerReader::open(root, entry, name, keys)?;
                if let Some(config) = consumer.meta().json().filter(|config| replicas(config) > 1) {
                    let asset = AssetRef::consumer(&entry.account, &entry.name, name);
                    let does = format!("gives consumer {name} of {} one replica", entry.name);
                    plan.push(Action::WriteMeta { asset, config: with_one_replica(config) }, does, "");
                }
            }
            has_snapshots |= plan_detach(&mut plan, cluster, root, entry, &reader)?;
            if let Some(config) = reader.meta().json().filter(|config| replicas(config) > 1) {
                let asset = AssetRef::stream(&entry.account, &entry.name);
                let does = format!("gives {} one replica", entry.name);
                plan.push(Action::WriteMeta { asset, config: with_one_replica(config) }, does, "");
            }
            if plan.actions.len() > before {
                plan.record_stream(root, &entry.account, &entry.name)?;
            }
        }
    }
    let unassigned = absent_from_nats_server(root, keys);
    set_groups_aside(&mut plan, root, now, |group| if group == META_GROUP { &unassigned } else { UNAPPLIED })?;
    for part in store::CLUSTER_DIRECTORIES {
        let dir = root.resolve(part);
        if is_clustered && root.disk.exists(&dir)? {
            let to = root.own_dir().join("set-aside").join(stamp(now)).join(part);
            let loses = match &cluster.absent {
                _ if part != store::CLUSTER_DIRECTORIES[0] => String::new(),
                Some(names) if names.is_empty() => String::new(),
                Some(names) => format!("{ABSENT}: {}", names.join(", ")),
                None => ABSENT.to_owned(),
            };
            let action = Action::MoveDir { from: root.relative(&dir), to: root.relative(&to) };
            plan.push(action, format!("sets {part} aside"), loses);
            plan.record_dir(root, &dir)?;
        }
    }
    let guards = guards(root)?;
    for guard in &guards {
        plan.push(Action::RemoveFile { file: root.relative(guard) }, "removes the guard against nats-server", "");
    }
    if root.groups()?.is_empty() && !is_clustered && !has_snapshots && guards.is_empty() && !has_offers {
        return Err(InspectError::refused("the store has no Raft groups: a single server can use it as it is"));
    }
    Ok(plan)
}

/// Names what the meta group of a nats-server assigns, and this store has no files of.
fn absent_from_nats_server(root: &StoreRoot, keys: &KeyRing) -> String {
    let Ok(Some(assigned)) = assigned_streams(root, keys) else { return format!("{ABSENT}, and such consumers") };
    let mut streams = Vec::new();
    let mut consumers = Vec::new();
    for ((account, name), stream) in assigned.iter().filter(|(_, stream)| !stream.is_removed) {
        let dir = root.stream_dir(account, name);
        let exists = |path: &Path| root.disk.exists(path).unwrap_or(false);
        if !exists(&dir) {
            streams.push(format!("{name} of {account}"));
            continue;
        }
        let absent = stream.consumers.keys().filter(|consumer| !exists(&dir.join("obs").join(consumer)));
        consumers.extend(absent.map(|consumer| format!("{consumer} of {name}")));
    }
    let losses = [(ABSENT, streams), ("the consumers that are in memory or on other servers", consumers)];
    let losses = losses.iter().filter(|(_, names)| !names.is_empty());
    let losses = losses.map(|(what, names)| format!("{what}: {}", names.join(", ")));
    [UNAPPLIED.to_owned()].into_iter().chain(losses).collect::<Vec<_>>().join("; ")
}

/// Adds the steps that make a replica independent of its Raft log, and returns whether the stream is one. A server then takes
/// all that its blocks hold.
pub(super) fn plan_detach(
    plan: &mut Plan,
    cluster: &ClusterState,
    root: &StoreRoot,
    entry: &StreamEntry,
    reader: &StreamReader,
) -> Result<bool> {
    let snapshot = snapshot_path(root, entry);
    // A young replica has a log, and no snapshot yet.
    if !cluster.has(entry) && !root.disk.exists(&snapshot)? {
        return Ok(false);
    }
    let loses = cluster.plan_completion(plan, root, entry, reader, &entry.account)?;
    let action = Action::RemoveFile { file: root.relative(&snapshot) };
    plan.push(action, format!("detaches {} from its Raft log", entry.name), loses);
    Ok(true)
}

/// Adds the steps that move the Raft groups of a nats-server out of its reach.
fn set_groups_aside<'a>(
    plan: &mut Plan,
    root: &StoreRoot,
    now: Timestamp,
    loses: impl Fn(&str) -> &'a str,
) -> Result<()> {
    let mut groups = root.groups()?;
    // As long as the meta group is there, no server starts on the store and the plan can be made again.
    groups.sort_by_key(|(_, group)| group == META_GROUP);
    for (account, group) in groups {
        let dir = root.group_dir(&account, &group);
        let to = root.own_dir().join("set-aside").join(stamp(now)).join(&account).join(&group);
        let action = Action::MoveDir { from: root.relative(&dir), to: root.relative(&to) };
        plan.push(action, format!("sets Raft group {group} aside"), loses(&group));
        plan.record_dir(root, &dir)?;
    }
    Ok(())
}

/// Finds the store that a stream's directory comes from, if it is in one.
///
/// # Errors
/// That store has our state in two places, so the latest positions of the consumers are unknown.
pub(super) fn store_around(root: &StoreRoot, dir: &Path) -> Result<Option<(StoreRoot, Scope)>> {
    match StoreRoot::find(root.disk.clone(), dir) {
        Err(error @ InspectError::Layout(_)) => Err(error),
        found => Ok(found.ok()),
    }
}

/// A time as part of a name.
pub(super) fn stamp(now: Timestamp) -> String {
    now.to_string().chars().filter(char::is_ascii_alphanumeric).take(STAMP_LEN).collect()
}

pub(super) fn replicas(config: &Value) -> u64 {
    config.get("num_replicas").and_then(Value::as_u64).unwrap_or(0)
}

fn with_one_replica(config: &Value) -> Value {
    let mut config = config.clone();
    if let Some(fields) = config.as_object_mut() {
        fields.insert("num_replicas".to_owned(), json!(1));
    }
    config
}

fn subjects(config: &Value) -> Vec<String> {
    let list = config.get("subjects").and_then(Value::as_array);
    list.into_iter().flatten().filter_map(Value::as_str).map(str::to_owned).collect()
}
