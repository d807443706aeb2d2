//! [`ClusterStore`]: the Raft log, the snapshots and the cluster metadata of a nats-rs server, as its start would find them.
//!
//! The server's own code reads them, on an [`Overlay`], so no byte of the store changes.

mod entry;
mod group;
mod overlay;
mod replay;
mod verify;

use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::Path;
use std::sync::Arc;

use clock::Rng;
use disk::{Disk, RealDisk};
use jetstream_meta::{ClusterMetadata, MetaFiles, StoredStream};
use jetstream_replica::{FoundSnapshot, LogKey, LogKeyError};
use level::Level;
use raft_group::{
    DataLossCause, EngineLog, EngineSettings, LogState, LogTrust, RaftLog, RaftSnapshot, ServerId, Start, StreamId,
};
use store::{CLUSTER_DIRECTORIES, DirectoryKeys, LevelError, StoreDirectory};
use store_format::cipher::LOG_KEY_FILES;
use store_inspect::asset::Lock;
use store_inspect::finding::{Finding, FindingKind, FindingPlace, Severity};
use store_inspect::key_ring::{KeyRing, Opened};
use store_inspect::layout::{Scope, StoreRoot};
use store_inspect::raft::META_GROUP;

pub(crate) use self::entry::EntryDecoder;
pub(crate) use self::group::{Group, OpenGroup};
pub(crate) use self::overlay::Overlay;
pub(crate) use self::replay::{Replayed, replay, switch_states};
pub(crate) use self::verify::verify;

const RAFT_DIR: &str = CLUSTER_DIRECTORIES[0];
const META_SNAPSHOT: &str = "nats-rs/meta/mark";

/// What repairs a log or a snapshot.
const REBUILD: &str = "start the server while the others run; if they are lost, run 'store adopt' first";

/// The store of a server in a cluster of nats-rs.
#[derive(Debug)]
pub(crate) struct ClusterStore {
    /// The log of all groups.
    pub log: EngineLog,
    /// The snapshot of the meta group.
    pub meta_snapshot: Option<(RaftSnapshot, ClusterMetadata)>,
    /// The metadata after the last entry of the meta log; `None` without a snapshot.
    pub metadata: Option<ClusterMetadata>,
    /// What is wrong with the files that all groups depend on.
    pub findings: Vec<Finding>,
    root: StoreRoot,
    keys: Option<DirectoryKeys>,
    trust: LogTrust,
}

impl ClusterStore {
    /// Opens the log and the metadata; `None` if the store has neither. Damage is no error.
    ///
    /// # Errors
    /// Why the log cannot be read at all.
    pub(crate) fn open(root: &StoreRoot, ring: &KeyRing) -> Result<Option<Self>, Box<Finding>> {
        let parts = ["nats-rs/raft/doubt", "nats-rs/raft/log", META_SNAPSHOT];
        if parts.iter().all(|part| root.disk.exists(&root.resolve(part)).is_ok_and(|exists| !exists)) {
            return Ok(None);
        }
        if let Err(error @ LevelError::Newer { .. }) = store::read_level(&*root.disk, &root.paths(), Level::SUPPORTED) {
            return Err(newer("nats-rs/level", &error).into());
        }
        let scratch = directory_for_log().map_err(|error| unreadable_log(&error))?;
        let mut cluster = Self::open_log(root, ring, scratch.path())?;
        // The log keeps its files open.
        drop(scratch);
        cluster.read_metadata();
        Ok(Some(cluster))
    }

    /// Returns the name of a server, or its ID if the metadata does not have it.
    pub(crate) fn server_name(&self, server: ServerId) -> String {
        self.metadata.as_ref().map_or_else(|| server.to_string(), |metadata| metadata.name_of(server))
    }

    /// Returns the ID of the server that owns the store.
    pub(crate) fn server(&self) -> ServerId {
        self.trust.server()
    }

    /// Returns the name of the server that owns the store, if the metadata has it.
    pub(crate) fn own_name(&self) -> Option<String> {
        Some(self.metadata.as_ref()?.server(self.trust.server())?.info.name.clone())
    }

    /// Returns the meta group, then the groups of streams in files, ordered by account and name.
    pub(crate) fn groups(&self) -> Vec<Group> {
        let mut logs: BTreeMap<StreamId, Vec<LogState>> = BTreeMap::from([(StreamId::META, Vec::new())]);
        for state in self.log.states() {
            logs.entry(state.identity.stream).or_default().push(state);
        }
        let directory = self.directory(Arc::new(Overlay::default()));
        let mut groups = Vec::new();
        if let Some(metadata) = &self.metadata {
            for record in metadata.streams().filter(|record| record.config.storage == jetstream_api::StorageType::File)
            {
                let stored = StoredStream::read(&directory, &record.account, record.name()).ok().flatten();
                let has_snapshot = stored.as_ref().is_some_and(|stored| stored.has_snapshot);
                let is_other = stored.is_some_and(|it| it.meta.is_ok_and(|(_, created)| created != record.created));
                let is_here = logs.contains_key(&record.id) || record.involves(self.trust.server());
                // The logs of a stream that was scaled to one replica are removed after its snapshot.
                if is_here && (!record.is_standalone || has_snapshot) {
                    groups.push(Group {
                        name: record.group_name.to_string(),
                        stream: Some((record.account.to_string(), record.name().to_owned())),
                        files: (!is_other).then(|| (Arc::clone(&record.config), record.created)),
                        logs: logs.remove(&record.id).unwrap_or_default(),
                    });
                }
            }
        }
        let mut by_snapshot =
            if self.metadata.is_none() { self.groups_of_snapshots(&directory) } else { BTreeMap::new() };
        for (id, logs) in logs {
            let name = if id == StreamId::META { META_GROUP.to_owned() } else { format!("stream-{id}") };
            let names = self.metadata.as_ref().and_then(|metadata| metadata.names_of(id));
            let group =
                Group { name, stream: names.map(|(account, name)| (account.into(), name.into())), files: None, logs };
            let stored = group.logs.iter().find_map(|log| by_snapshot.remove(&log.identity.group.0));
            groups.push(if let Some(stored) = stored {
                Group::of_files(group.name, stored, group.logs)
            } else {
                group
            });
        }
        let without_log = by_snapshot.into_iter();
        groups
            .extend(without_log.map(|(number, stored)| Group::of_files(format!("group-{number}"), stored, Vec::new())));
        groups.sort_by_cached_key(|group| (!group.is_meta(), group.stream.clone()));
        groups
    }

    /// Finds streams by the groups in their snapshots. Without metadata, nothing else connects them with their logs.
    fn groups_of_snapshots(&self, directory: &StoreDirectory) -> BTreeMap<u64, StoredStream> {
        let streams = self.root.streams(&Scope::default()).unwrap_or_default();
        let found = streams.iter().filter_map(|entry| {
            let snapshot = FoundSnapshot::read(directory.stream_location(&entry.account, &entry.name), &entry.name);
            Some((snapshot.ok()??.group.number, StoredStream::read(directory, &entry.account, &entry.name).ok()??))
        });
        found.collect()
    }

    fn directory(&self, disk: Arc<Overlay>) -> StoreDirectory {
        StoreDirectory::of(disk, self.root.paths(), self.keys.clone())
    }

    fn open_log(root: &StoreRoot, ring: &KeyRing, scratch: &Path) -> Result<Self, Box<Finding>> {
        let real = root.resolve(RAFT_DIR);
        let text = |error: &dyn Display| error.to_string().replace(&*scratch.to_string_lossy(), RAFT_DIR);
        let failed = |error: &dyn Display| unreadable_log(&text(error));
        let of_log = |error: raft_group::Error| {
            if matches!(error, raft_group::Error::Newer { .. }) {
                newer(RAFT_DIR, &text(&error))
            } else {
                failed(&error)
            }
        };
        let disk: Arc<dyn Disk> =
            Arc::new(Overlay::with_placeholders(&real, "log", scratch).map_err(|it| failed(&it))?);
        let keys = configured_keys(ring, root.log_lock(ring).map_err(|error| failed(&error))?);
        let key = LogKey::open(&*disk, scratch, keys.as_ref()).map_err(|error| match error {
            LogKeyError::WrongKey { .. } => locked(&format!("{RAFT_DIR}/{}", LOG_KEY_FILES[0])),
            LogKeyError::Disk(error) => failed(&error),
        })?;
        let unsynced_on = LogTrust::unsynced_on(&*disk, scratch).map_err(of_log)?;
        let mut log = EngineLog::open(Arc::clone(&disk), scratch, EngineSettings::default()).map_err(of_log)?;
        if let Some(key) = key {
            log.set_seal(Box::new(key));
        }
        // The store may have been copied from another machine, so its restarts are unknown.
        let start = Start { time: crate::store::now(), syncs_entries: true, machine_boot: unsynced_on.unwrap_or(0) };
        let trust =
            LogTrust::start(Arc::clone(&disk), scratch, &log, start, &mut Rng::from_system()).map_err(of_log)?;
        let mut findings = Vec::from_iter(log.loss().map(|cause| lost_log(cause, &real, &*disk, scratch)));
        if trust.cause() == Some(DataLossCause::NewServer) {
            let finding = damage("nats-rs/raft/doubt", "the record of the server's ID is missing or damaged");
            findings.push(finding.effect("the server gets a new ID, and its replicas are rebuilt from the others"));
        }
        for name in LOG_KEY_FILES {
            if disk.read(&scratch.join(name), u64::MAX).ok() != RealDisk.read(&real.join(name), u64::MAX).ok() {
                let finding = damage(&format!("{RAFT_DIR}/{name}"), "this copy of the log's key is missing or damaged")
                    .effect("the server writes it again; if both copies are lost, so are the entries");
                findings.push(Finding { severity: Severity::Warning, ..finding });
            }
        }
        if unsynced_on.is_some() {
            let finding = damage(RAFT_DIR, "the server has sync_interval, and has not stopped cleanly")
                .effect("if its machine has restarted since, its replicas are rebuilt from the others");
            findings.push(Finding { severity: Severity::Note, ..finding });
        }
        Ok(Self { log, meta_snapshot: None, metadata: None, findings, root: root.clone(), keys, trust })
    }

    fn read_metadata(&mut self) {
        let directory = self.root.resolve(CLUSTER_DIRECTORIES[1]);
        let files = MetaFiles { disk: Arc::new(Overlay::default()), directory, keys: self.keys.clone() };
        let read = files.last_snapshot().and_then(|snapshot| {
            self.meta_snapshot = snapshot;
            files.last_metadata(&self.log)
        });
        let exists = self.root.disk.exists(&self.root.resolve(META_SNAPSHOT)).unwrap_or(true);
        let has_log = self.log.states().iter().any(|log| log.identity.stream == StreamId::META && log.last > 0);
        let lost = |what: &dyn Display| {
            damage(META_SNAPSHOT, format!("the snapshot of the cluster metadata {what}")).effect(
                "the server fetches it from another one; until then, some logs cannot be matched with their streams",
            )
        };
        let finding = match &read {
            Ok(None) if exists => Some(lost(&"is damaged")),
            Ok(None) if has_log => Some(lost(&"is missing")),
            Ok(_) => None,
            Err(jetstream_meta::Error::WrongKey { .. }) => Some(locked(META_SNAPSHOT)),
            Err(error @ jetstream_meta::Error::Format(_)) => Some(newer(META_SNAPSHOT, error)),
            Err(jetstream_meta::Error::Disk(error)) => Some(lost(&format!("cannot be read: {error}"))),
        };
        self.findings.extend(finding.map(|finding| Finding { stream: META_GROUP.to_owned(), ..finding }));
        self.metadata = read.ok().flatten().or_else(|| Some(self.meta_snapshot.as_ref()?.1.clone()));
    }
}

/// Returns the given keys as the server has them: the one of the log is current, and another one is the previous key.
fn configured_keys(ring: &KeyRing, lock: Option<Lock>) -> Option<DirectoryKeys> {
    match lock? {
        Lock::Open(opened) => {
            let previous = ring.as_configured(&Opened { by: usize::from(opened.by == 0), ..opened.clone() });
            Some(DirectoryKeys { previous: previous.map(|keys| keys.current), ..ring.as_configured(&opened)? })
        }
        Lock::Locked | Lock::Plain => ring.first_as_configured(),
    }
}

/// Creates the temporary directory in which a Raft log is opened, because opening repairs and locks its files.
pub(crate) fn directory_for_log() -> std::io::Result<tempfile::TempDir> {
    let parent = std::env::temp_dir();
    // A minimal container has none.
    std::fs::create_dir_all(&parent)?;
    cmd_base::local_file::private_directory(&parent)
}

fn unreadable_log(error: &dyn Display) -> Finding {
    damage(RAFT_DIR, format!("the Raft log cannot be read: {error}"))
        .effect("no replica was checked against its log")
        .next("check the permissions of the store and of the directory for temporary files")
}

/// Describes a loss by the first file that opening the log has cut or set aside.
fn lost_log(cause: DataLossCause, real: &Path, disk: &dyn Disk, opened: &Path) -> Finding {
    let len =
        |disk: &dyn Disk, dir: &Path, name: &str| disk.metadata(&dir.join("log").join(name)).map_or(0, |it| it.len);
    let names = RealDisk.list(&real.join("log")).unwrap_or_default().into_iter().map(|entry| entry.name);
    let mut cut = names.map(|name| (len(disk, opened, &name), len(&RealDisk, real, &name), name));
    let finding = match cut.find(|(kept, before, _)| kept < before) {
        Some((kept, before, name)) => {
            let message = if cause == DataLossCause::FileMissing {
                "an earlier file of the Raft log is missing, so this one cannot be used"
            } else {
                "the Raft log is damaged, and cannot be used from here on"
            };
            Finding {
                offset: Some(kept),
                len: Some(before - kept),
                ..damage(&format!("{RAFT_DIR}/log/{name}"), message)
            }
        }
        None => damage(RAFT_DIR, cause.to_string()),
    };
    finding.effect("all replicas of this server stop voting, and are rebuilt from the others")
}

fn damage(file: &str, message: impl Into<String>) -> Finding {
    let place = FindingPlace { account: "", stream: "", consumer: None, file: file.to_owned() };
    Finding::new(Severity::Error, FindingKind::RaftDamaged, &place, message).next(REBUILD)
}

fn newer(file: &str, reason: &dyn Display) -> Finding {
    Finding { severity: Severity::Warning, kind: FindingKind::MetaLevel, ..damage(file, reason.to_string()) }
        .effect("this version cannot check it, and keeps it unchanged")
        .next("start a later server version with it")
}

fn locked(file: &str) -> Finding {
    Finding { kind: FindingKind::KeyUnusable, ..damage(file, "it is encrypted, and none of the given keys opens it") }
        .effect("no replica was checked against its log")
        .next("give the key with --key-file")
}
