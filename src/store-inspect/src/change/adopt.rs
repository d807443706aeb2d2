//! Streams taken over: from a directory into a store, and from a cluster into a server of its own.

use std::path::Path;
use std::sync::Arc;

use clock::Timestamp;
use serde_json::{Value, json};
use store::reader::rules::check_name;
use store::{Label, StoreDirectory};
use subject::overlap::filters_overlap;

use super::journal::STAMP_LEN;
use super::plan::{Action, AssetRef, Plan};
use crate::asset::{AssetMeta, AssetNames, Config, Sum};
use crate::consumer::ConsumerReader;
use crate::key_ring::KeyRing;
use crate::layout::{StoreRoot, StreamEntry};
use crate::picture::{IndexStatus, Picture};
use crate::raft::META_GROUP;
use crate::stream::StreamReader;
use crate::{InspectError, Result};

const UNAPPLIED: &str = "what this server has in the log and not yet in the stream";
const UNSTOPPED: &str =
    "what its consumers did since it was last stopped cleanly, and messages that are only in the Raft log";

/// Plans to copy a stream's directory into an account.
///
/// # Errors
/// The directory is no readable stream, the account has one of that name or one with the same subject, or the disk
/// fails.
pub fn plan_adopt_stream(root: &StoreRoot, from: &Path, account: &str, keys: &KeyRing, now: Timestamp) -> Result<Plan> {
    let name = from.file_name().unwrap_or_default().to_string_lossy().into_owned();
    check_account(account)?;
    let names = AssetNames::of_stream(account, &name);
    let found = AssetMeta::read(root.disk.as_ref(), from, &names, keys)?;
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
pub fn plan_leave_cluster(root: &StoreRoot, keys: &KeyRing, now: Timestamp) -> Result<Plan> {
    let mut plan = Plan::new("adopt", root, now);
    let mut has_marks = false;
    let directory = StoreDirectory::new(Arc::clone(&root.disk), &root.store_dir, None);
    for account in root.accounts()? {
        for entry in &account.streams {
            let reader = StreamReader::open(root, entry, keys)?;
            reader.state_key()?;
            let before = plan.actions.len();
            let orphan = Label::Orphan.path(&root.store_dir, &entry.account, &entry.name);
            if root.disk.exists(&orphan)? {
                plan.push(
                    Action::RemoveFile { file: root.relative(&orphan) },
                    format!("adopts the orphan {}", entry.name),
                    "",
                );
            }
            has_marks |= plan_detach(&mut plan, root, entry, &reader)?;
            if let Some(config) = reader.meta().json().filter(|config| replicas(config) > 1) {
                let asset = AssetRef::stream(&entry.account, &entry.name);
                let does = format!("gives {} one replica", entry.name);
                plan.push(Action::WriteMeta { asset, config: with_one_replica(config) }, does, "");
            }
            for name in &entry.consumers {
                let consumer = ConsumerReader::open(root, entry, name, keys)?;
                if let Some(config) = consumer.meta().json().filter(|config| replicas(config) > 1) {
                    let asset = AssetRef::consumer(&entry.account, &entry.name, name);
                    let does = format!("gives consumer {name} of {} one replica", entry.name);
                    plan.push(Action::WriteMeta { asset, config: with_one_replica(config) }, does, "");
                }
            }
            if plan.actions.len() > before {
                plan.note_stream(root, &entry.account, &entry.name)?;
            }
        }
    }
    set_groups_aside(&mut plan, root, now, |_| UNAPPLIED)?;
    for part in store::CLUSTER_DIRECTORIES {
        let dir = root.store_dir.join(part);
        if directory.is_clustered() && root.disk.exists(&dir)? {
            let to = root.own_dir().join("set-aside").join(stamp(now)).join(part);
            plan.push(
                Action::MoveDir { from: part.to_owned(), to: root.relative(&to) },
                format!("sets {part} aside"),
                "",
            );
            plan.note_dir(root, &dir)?;
        }
    }
    if root.groups()?.is_empty() && !directory.is_clustered() && !has_marks {
        return Err(InspectError::refused("the store has no Raft groups: a single server can use it as it is"));
    }
    Ok(plan)
}

/// Adds the step that removes the mark of a replica, if it has one. A server then takes all that its blocks hold.
pub(super) fn plan_detach(
    plan: &mut Plan,
    root: &StoreRoot,
    entry: &StreamEntry,
    reader: &StreamReader,
) -> Result<bool> {
    let mark =
        StoreDirectory::new(Arc::clone(&root.disk), &root.store_dir, None).mark_path(&entry.account, &entry.name);
    let has_mark = root.disk.exists(&mark)?;
    if has_mark {
        let is_clean = matches!(Picture::load(reader, &mut |_| {})?.status, IndexStatus::Fits);
        let action = Action::RemoveFile { file: root.relative(&mark) };
        plan.push(action, format!("detaches {} from its Raft log", entry.name), if is_clean { "" } else { UNSTOPPED });
    }
    Ok(has_mark)
}

/// Adds the steps that move the Raft groups of a nats-server out of its reach.
pub(super) fn set_groups_aside<'a>(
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
        plan.note_dir(root, &dir)?;
    }
    Ok(())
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
