//! [`Staging`]: a copy of the store in which each replica has applied its whole Raft log, and has stopped cleanly.
//!
//! Blocks are hard links, so the copy takes little time and space. That is safe because the engine and the repairs replace a block by
//! renaming a new file. The exception is the block in which a snapshot ends: the engine appends to that, so it is a real copy.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use jetstream_api::read_stored_stream;
use jetstream_api::time::time_text;
use jetstream_meta::ClusterMetadata;
use jetstream_replica::{Applied, LocalFault, StoredReplica, consumer_meta};
use raft_group::StoredLog;
use serde_json::Value;
use store::StoreDirectory;
use store_inspect::change::{Changer, Extent, STAGING, apply, plan_repair, system_account};
use store_inspect::consumer::ConsumerReader;
use store_inspect::contents::StreamContents;
use store_inspect::digest::sha256_text;
use store_inspect::key_ring::KeyRing;
use store_inspect::layout::{Scope, StoreRoot, StreamEntry};
use store_inspect::stream::StreamReader;
use store_inspect::{InspectError, Result, store_error};

use super::super::place::{Place, now};
use super::report::{Position, Replica, Report};
use crate::cluster::{ClusterStore, Group};

/// An account and the name of a stream.
type Name = (String, String);

/// The copy. It is removed when this is dropped.
#[derive(Debug)]
pub(super) struct Staging {
    pub(super) root: StoreRoot,
    pub(super) report: Report,
    /// The state of each replica whose log was applied, as the snapshots of nats-server have it.
    pub(super) states: BTreeMap<Name, Vec<u8>>,
}

impl Staging {
    /// Makes the copy, and checks all its messages. The caller holds the lock of the store.
    ///
    /// # Errors
    /// The store has no cluster metadata, the keys do not open it, or the disk fails. A damaged stream is no error.
    pub(super) fn build(Place { root: original, keys, .. }: &Place) -> Result<Self> {
        let lost = "give this server up with --without, and empty its store";
        let opened = ClusterStore::open(original, keys)
            .map_err(|it| InspectError::refused(format!("{}: {}", it.file, it.message)));
        let cluster =
            opened?.ok_or_else(|| InspectError::refused("the store does not belong to a cluster of nats-rs"))?;
        let no_metadata = || InspectError::refused(format!("the cluster metadata cannot be read; {lost}"));
        let metadata = cluster.metadata.as_ref().ok_or_else(no_metadata)?;
        let mut groups = cluster.groups();
        system_account(original)?;
        let meta = cluster.open_groups(groups.get(..1).unwrap_or_default()).next().ok_or_else(no_metadata)?;
        let snapshot = meta.snapshot().map(|it| Position::new(it.group, it.point)).unwrap_or_default();
        let log = meta
            .log()
            .filter(|it| it.base.is_some())
            .map(|it| Position::new(it.log.state.identity.group, it.log.end()));
        let report = Report::new(metadata, cluster.server().0, snapshot.max(log.unwrap_or_default()));

        original.refuse_if_apart()?;
        let root = StoreRoot::new(Arc::clone(&original.disk), store::StorePaths::beside(&original.resolve(STAGING)));
        root.disk.remove_tree(&root.store_dir)?;
        root.disk.create_dir_all(&root.jetstream)?;
        let mut staging = Self { root, report, states: BTreeMap::new() };
        let entries = original.streams(&Scope::default())?;
        for entry in &entries {
            StreamReader::open(original, entry, keys)?.state_key()?;
        }
        groups.retain(Group::has_files);
        let mut replicas = BTreeMap::new();
        for (group, logs) in cluster.with_logs(&groups) {
            let Some(name) = group.stream.clone() else { continue };
            replicas.insert(name.clone(), staging.add_replica(original, &cluster, group, logs, name)?);
        }
        let replicated: BTreeSet<&Name> = replicas.keys().collect();
        for name in entries.into_iter().map(|it| (it.account, it.name)).filter(|name| !replicated.contains(name)) {
            staging.copy(original, &name, true)?;
        }
        staging.check(replicas, metadata, keys)?;
        Ok(staging)
    }

    /// Copies a replica and applies its log. If that fails, the copy has its files as they are.
    fn add_replica(
        &mut self,
        original: &StoreRoot,
        cluster: &ClusterStore,
        group: &Group,
        logs: Vec<StoredLog>,
        name: Name,
    ) -> Result<Replica> {
        self.copy(original, &name, false)?;
        let Some(stored) = cluster.replica_in(&self.root.store_dir, group, logs) else { return Ok(Replica::default()) };
        if let Some(snapshot) = stored.snapshot() {
            let block = format!("msgs/{}.blk", snapshot.stored().index.last_block);
            let disk = &self.root.disk;
            let path = self.root.stream_dir(&name.0, &name.1).join(block);
            if disk.exists(&path)? {
                disk.replace(&path, &disk.read(&path, u64::MAX)?)?;
            }
        }
        let (replica, state) = match replay(stored, cluster) {
            Ok(replayed) => replayed,
            Err(LocalFault::Store(store::Error::Disk(error))) if !error.is_not_found() => return Err(error.into()),
            Err(fault) => {
                self.copy(original, &name, true)?;
                (Replica { damage: Some(fault.to_string()), ..Replica::default() }, Vec::new())
            }
        };
        let directory = StoreDirectory::of(Arc::clone(&self.root.disk), self.root.paths(), None);
        directory.remove_snapshot(&name.0, &name.1).map_err(store_error(name.1.clone()))?;
        self.states.insert(name, state);
        Ok(replica)
    }

    /// Replaces the copy of a stream. The proof of its last sequence counts only beside the original `meta.inf`, so that file is
    /// linked too if `is_plain`: no engine opens the copy then.
    fn copy(&self, original: &StoreRoot, (account, name): &Name, is_plain: bool) -> Result<()> {
        let disk = &*original.disk;
        let dirs = |of: &StoreRoot| [of.stream_dir(account, name), of.own_stream_dir(account, name)];
        for (from, to) in dirs(original).into_iter().zip(dirs(&self.root)) {
            disk.remove_tree(&to)?;
            for (path, _) in original.files_below(&from)? {
                let Ok(below) = path.strip_prefix(&from) else { continue };
                let target = to.join(below);
                disk.create_dir_all(target.parent().unwrap_or(&to))?;
                let is_shared =
                    path.extension().is_some_and(|it| it == "blk") || (is_plain && below == Path::new("meta.inf"));
                if !is_shared || std::fs::hard_link(&path, &target).is_err() {
                    disk.put(&target, &disk.read(&path, u64::MAX)?, false)?;
                }
            }
        }
        Ok(())
    }

    /// Repairs what nats-server would make worse, as for a single server, and completes the report.
    fn check(
        &mut self,
        mut replicas: BTreeMap<Name, Replica>,
        metadata: &ClusterMetadata,
        keys: &KeyRing,
    ) -> Result<()> {
        let root = &self.root;
        let entries = self.root.streams(&Scope::default())?;
        let plan = plan_repair(root, &entries, keys, Extent::ForGo, now(), &mut |_| {})?;
        apply(&Changer { root: root.clone(), keys: keys.clone(), new_key: None, now: now() }, &plan)?;
        let lossy: Vec<_> = plan.actions.iter().filter(|planned| !planned.loses.is_empty()).collect();
        for entry in entries {
            let StreamEntry { account, name, .. } = entry.clone();
            let mut replica = replicas.remove(&(account.clone(), name.clone())).unwrap_or_default();
            let dir = root.relative(&root.stream_dir(&account, &name));
            let lost =
                lossy.iter().find(|it| it.action.asset().is_some_and(|of| of.account == account && of.stream == name));
            let unsolved = plan.unsolved.iter().find(|it| Path::new(&it.file).starts_with(&dir));
            let found = lost.map(|it| format!("{}; loses {}", it.does, it.loses));
            let found = found.or_else(|| unsolved.map(|it| format!("{}: {}", it.file, it.message)));
            let reader = StreamReader::open(root, &entry, keys)?;
            let totals = StreamContents::load(&reader)?.totals;
            // The engine may have found damage while it stopped. Its index then omits those messages, so no check names them.
            let missing = replica.messages.saturating_sub(totals.msgs);
            let dropped = (missing > 0).then(|| format!("{missing} of its messages cannot be read"));
            replica.damage = replica.damage.or(found).or(dropped);
            let stored = reader.meta().json().and_then(|json| read_stored_stream(json.to_string().as_bytes()).ok());
            let recorded = metadata.find(&account, &name).map(|record| record.created);
            let created = stored.map(|stored| stored.created).or(recorded);
            for consumer in &entry.consumers {
                let meta = ConsumerReader::open(root, &entry, consumer, keys)?.meta().json().cloned();
                replica.consumers.extend(meta.map(|meta| (consumer.clone(), meta)));
            }
            self.report.replicas.push(Replica {
                account,
                name,
                created: time_text(created.unwrap_or_default()),
                is_orphan: recorded.is_none() || recorded != created,
                last_seq: totals.last_seq,
                messages: totals.msgs,
                ..replica
            });
        }
        Ok(())
    }
}

impl Drop for Staging {
    fn drop(&mut self) {
        let _ = self.root.disk.remove_tree(&self.root.store_dir);
    }
}

/// Applies the log of a replica, and leaves the files of a standalone stream. Returns what only the applied state shows, and its form
/// for nats-server.
fn replay(stored: StoredReplica, cluster: &ClusterStore) -> std::result::Result<(Replica, Vec<u8>), LocalFault> {
    let log = stored.log.as_ref();
    let group = log.map(|chosen| chosen.log.state.identity.group).unwrap_or_default();
    let is_trusted = log.is_some_and(|chosen| cluster.trusts(chosen));
    let (applied, files) = stored.apply_log()?;
    let state = applied.store().encoded_state(0);
    let damages = [
        (!is_trusted).then_some("its Raft log may have lost entries"),
        (!applied.is_exact()).then_some("it was being repaired"),
    ];
    let mut replica = Replica {
        position: Position { group: group.0, term: applied.last().term, index: applied.last().index },
        messages: applied.store().state().msgs,
        digest: Some(digest(&applied, &state)),
        damage: damages.into_iter().flatten().next().map(str::to_owned),
        ..Replica::default()
    };
    for (_, consumer) in applied.consumers() {
        if let Some(config) = consumer.config().ok().filter(|config| config.mem_storage && !config.direct) {
            let meta: Value = serde_json::from_slice(&consumer_meta(&config, consumer.created)).unwrap_or_default();
            replica.consumers.insert(consumer.name.clone(), meta);
        }
    }
    files.settle(applied, now())?;
    Ok((replica, state))
}

/// Hashes what nats-server gets of a replica. Logs that differ only in the entries of elections give the same hash. The time of the last
/// message tells apart two histories with the same sequences.
fn digest(applied: &Applied, state: &[u8]) -> String {
    let mut bytes = [state, &applied.store().state().last_time.nanos().to_le_bytes()].concat();
    let has_files = |json: &[u8]| serde_json::from_slice::<Value>(json).is_ok_and(|it| it["direct"] != true);
    for (_, consumer) in applied.consumers().filter(|(_, it)| has_files(&it.json)) {
        bytes.extend(
            consumer.name.bytes().chain(consumer.created.nanos().to_le_bytes()).chain(consumer.json.iter().copied()),
        );
        consumer.state().encode_exact(&mut bytes);
    }
    sha256_text(&bytes)
}
