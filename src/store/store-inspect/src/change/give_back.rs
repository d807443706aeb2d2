//! Gives the store of a server in a nats-rs cluster to nats-server.
//!
//! The caller builds the store that nats-server gets in [`STAGING`], from hard links and copies. The plan only exchanges directories,
//! so the old store stays complete in `nats-rs/set-aside`, and undoing the plan lets the cluster of nats-rs continue.

use std::path::Path;

use clock::Timestamp;
use store_format::SequenceSet;
use store_format::inventory::INVENTORY;
use store_format::record::{Record, RecordKind};

use super::adopt::stamp;
use super::journal::Step;
use super::plan::{Action, AssetRef, Plan};
use crate::contents::StreamContents;
use crate::key_ring::KeyRing;
use crate::layout::{StoreRoot, StreamEntry, list_or_none};
use crate::raft::META_GROUP;
use crate::replica::guards;
use crate::stream::StreamReader;
use crate::{InspectError, Result};

/// The name of the directory in which the store for nats-server is built.
pub const STAGING: &str = "nats-rs/set-aside/for-nats-server";

/// Returns the system account of a server in a cluster of nats-rs. Only its guard against nats-server records it.
///
/// # Errors
/// The store has no guard, or the disk fails.
pub fn system_account(root: &StoreRoot) -> Result<String> {
    let guards = guards(root)?;
    let name = |guard: &Path| Some(guard.strip_prefix(&root.jetstream).ok()?.iter().next()?.to_str()?.to_owned());
    guards.first().filter(|_| guards.len() == 1).and_then(|guard| name(guard)).ok_or_else(|| {
        InspectError::refused("the store does not name its system account; start this version of nats-rs on it once")
    })
}

/// Adds a step that writes tombstones for the messages whose removal only `index.db` records.
///
/// A nats-server that does not know the version of that file reads the blocks instead, and the messages would be back.
///
/// # Errors
/// The stream is locked, or the disk fails.
pub fn plan_tombstones(plan: &mut Plan, root: &StoreRoot, entry: &StreamEntry, keys: &KeyRing) -> Result<()> {
    let reader = StreamReader::open(root, entry, keys)?;
    let contents = StreamContents::load(&reader)?;
    let mut without_tombstone = SequenceSet::new();
    for number in contents.numbers().iter().copied() {
        let view = contents.block(number);
        reader.read_block(number)?.walk(&reader.hasher(number), |step| match step.record() {
            Record { kind: RecordKind::Message, seq, .. } if !view.is_live(seq) => _ = without_tombstone.insert(seq),
            Record { kind: RecordKind::Tombstone, seq, .. } => _ = without_tombstone.remove(seq),
            Record { .. } => {}
        });
    }
    let mut records = Vec::new();
    let hasher = reader.hasher(0);
    for seq in without_tombstone.iter() {
        Record::tombstone(seq, contents.totals.last_time).encode(&hasher, &mut records);
    }
    if !records.is_empty() {
        let asset = AssetRef::stream(&entry.account, &entry.name);
        let does = format!("adds tombstones to {}", entry.name);
        plan.push(Action::AppendRecords { asset, records }, does, "");
    }
    Ok(())
}

/// Plans to set the store aside, and to put the accounts of `staged` in its place. Returns the plan and that directory.
///
/// # Errors
/// The store has no guard, or the disk fails.
pub fn plan_give_back(root: &StoreRoot, staged: &StoreRoot, now: Timestamp) -> Result<(Plan, String)> {
    let mut plan = Plan::new("prepare-for-go", root, now);
    let system = system_account(root)?;
    let aside = root.own_dir().join("set-aside").join(stamp(now));
    let mut moves = Vec::new();
    let mut set_aside = |path: &Path| moves.push((path.to_owned(), aside.join(root.name_of(path))));
    for entry in list_or_none(&*root.disk, &root.own_dir())? {
        set_aside(&root.own_dir().join(entry.name).join("streams"));
    }
    for it in store::CLUSTER_DIRECTORIES.into_iter().chain([INVENTORY]) {
        set_aside(&root.resolve(it));
    }
    let accounts = |of: &StoreRoot| Ok::<_, InspectError>(of.accounts()?.into_iter().map(|it| it.name));
    let mut names: Vec<String> = accounts(root)?.chain(accounts(staged)?).filter(|name| *name != system).collect();
    names.sort();
    names.dedup();
    // The system account is last: until then, the guard in its place keeps nats-server from starting.
    for name in names.iter().chain([&system]) {
        for old in root.paths().parts_of_account(&*root.disk, name)? {
            moves.push((old.clone(), aside.join(root.name_of(&old))));
        }
        let (new, place) = (staged.jetstream.join(name), root.jetstream.join(name));
        if root.paths().hosts_own(&*root.disk, name)? {
            moves.extend(["streams", "_js_"].map(|part| (new.join(part), place.join(part))));
        } else {
            moves.push((new, place));
        }
    }
    for (from, to) in moves.into_iter().filter(|(from, _)| root.disk.metadata(from).is_ok()) {
        let from = root.relative(&from);
        let to = root.relative(&to);
        let does = format!("moves {from} to {to}");
        plan.push(Action::MoveDir { from, to }, does, "");
    }
    // Each start of a server changes these files.
    plan.record_dir(root, &root.resolve(store::CLUSTER_DIRECTORIES[0]))?;
    Ok((plan, aside.display().to_string()))
}

/// Refuses to undo these steps if they gave the store to nats-server, and that has started. It changes blocks in place, and the old
/// store has the same files.
pub(super) fn refuse_if_started(root: &StoreRoot, steps: &[Step]) -> Result<()> {
    if !steps.iter().any(|step| matches!(step, Step::Move { from, .. } if Path::new(from).starts_with(STAGING))) {
        return Ok(());
    }
    match root.groups()?.into_iter().find(|(_, group)| group == META_GROUP) {
        Some((account, group)) if !root.disk.exists(&root.group_dir(&account, &group).join("msgs"))? => Ok(()),
        Some(_) | None => Err(InspectError::refused(
            "a server has used the store since; to return to nats-rs, take the cluster over with 'store adopt --cluster'",
        )),
    }
}
