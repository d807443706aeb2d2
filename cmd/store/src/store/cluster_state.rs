//! Reads the snapshots and Raft logs of a stopped nats-rs server, without changing them.

use std::error::Error;
use std::path::Path;
use std::sync::Arc;

use jetstream_api::read_stored_stream;
use jetstream_meta::{ClusterMetadata, MetaFiles};
use jetstream_replica::{LastState, LocalFault, LogKey, consumer_meta, unsupported_consumer_meta};
use raft_group::{EngineLog, EngineSettings, RaftLog};
use store::{CLUSTER_DIRECTORIES, StoreDirectory};
use store_format::checksum::Hasher;
use store_format::snapshot::StoreSnapshot;
use store_inspect::InspectError;
use store_inspect::asset::Lock;
use store_inspect::change::{ClusterState, ReplicaState};
use store_inspect::contents::StreamContents;
use store_inspect::key_ring::KeyRing;
use store_inspect::layout::{StoreRoot, StreamEntry, read_or_none};
use store_inspect::stream::StreamReader;

type Outcome<T> = Result<T, Box<dyn Error>>;

/// Describes those of `streams` that are replicas. What cannot be read is named in the result, because the store may be all that
/// is left of its cluster.
pub(super) fn read(root: &StoreRoot, streams: &[StreamEntry], keys: &KeyRing) -> Result<ClusterState, InspectError> {
    let directory = StoreDirectory::of(Arc::clone(&root.disk), root.paths(), None);
    let is_clustered = directory.is_clustered()?;
    let scratch = is_clustered.then(crate::cluster::directory_for_log);
    let logs = match &scratch {
        Some(Ok(scratch)) => open_copy(root, keys, scratch.path()),
        Some(Err(error)) => Err(error.to_string().into()),
        None => Ok(None),
    };
    let mut state = ClusterState::default();
    let opened = logs.as_ref().ok().and_then(Option::as_ref);
    for entry in streams {
        let reader = StreamReader::open(root, entry, keys)?;
        let stored = reader.meta().json().and_then(|json| read_stored_stream(json.to_string().as_bytes()).ok());
        let record = opened.and_then(|(_, metadata)| metadata.find(&entry.account, &entry.name));
        let record = record.filter(|record| stored.as_ref().is_none_or(|stored| stored.created == record.created));
        let log = opened.zip(record).map(|((log, _), record)| (log as &dyn RaftLog, record.id));
        let snapshot = read_or_none(&*root.disk, &directory.snapshot_path(&entry.account, &entry.name), u64::MAX)?;
        let config = stored.map(|stored| stored.config).unwrap_or_default();
        let is_replicated = record.map_or(is_clustered && config.num_replicas > 1, |record| !record.is_standalone);
        if snapshot.is_none() && !is_replicated {
            continue;
        }
        let read = || -> Outcome<Option<ReplicaState>> {
            logs.as_ref().map_err(ToString::to_string)?;
            let decode = |bytes| -> Outcome<StoreSnapshot> {
                Ok(StoreSnapshot::decode(bytes, &Hasher::named(&entry.name), reader.state_key()?)?)
            };
            let snapshot = snapshot.as_deref().map(decode).transpose()?;
            let stored_seq = StreamContents::load(&reader)?.totals.last_seq;
            let last = LastState::read(snapshot.as_ref(), stored_seq, log)?;
            // Without either, the files are all that there is.
            (snapshot.is_some() || last.has_log).then(|| describe(last)).transpose()
        };
        if let Some(replica) = read().map_err(|error| error.to_string()).transpose() {
            state.replicas.insert((entry.account.clone(), entry.name.clone()), replica);
        }
    }
    state.absent = opened.map(|(_, metadata)| {
        let has_files = |account, name| root.disk.exists(&root.stream_dir(account, name)).unwrap_or(false);
        let absent = metadata.streams().filter(|record| !has_files(&record.account, record.name()));
        absent.map(|record| format!("{} of {}", record.name(), record.account)).collect()
    });
    Ok(state)
}

fn describe(last: LastState) -> Outcome<ReplicaState> {
    let LastState { consumers, records, has_purge, has_log, .. } = last;
    let mut state = ReplicaState { records, has_purge, has_log, ..ReplicaState::default() };
    // A log may end between the creation of a consumer and its configuration.
    for consumer in consumers.values().filter(|consumer| !consumer.json.is_empty()) {
        let meta = serde_json::from_slice(&match consumer.config() {
            Err(LocalFault::Unsupported { .. }) => {
                unsupported_consumer_meta(&consumer.json, &consumer.name, consumer.created)
            }
            config => consumer_meta(&config?, consumer.created),
        })?;
        state.consumers.insert(consumer.name.clone(), (meta, consumer.has_state().then(|| consumer.state().clone())));
    }
    Ok(state)
}

/// Opens a copy of the log and reads the metadata; `None` if the server has no metadata. Opening repairs and locks the files.
fn open_copy(root: &StoreRoot, keys: &KeyRing, scratch: &Path) -> Outcome<Option<(EngineLog, ClusterMetadata)>> {
    let keys = match root.log_lock(keys)? {
        Some(Lock::Open(opened)) => keys.as_configured(&opened),
        Some(Lock::Locked) => return Err("no given key opens the Raft log".into()),
        Some(Lock::Plain) | None => None,
    };
    for part in CLUSTER_DIRECTORIES {
        for (path, _) in root.files_below(&root.resolve(part))? {
            let copy = scratch.join(root.name_of(&path));
            root.disk.create_dir_all(copy.parent().unwrap_or(scratch))?;
            std::fs::copy(&path, copy)?;
        }
    }
    let [raft, meta] = CLUSTER_DIRECTORIES.map(|part| scratch.join(part));
    let mut log = EngineLog::open(Arc::clone(&root.disk), &raft, EngineSettings::default())?;
    if let Some(key) = LogKey::open(&*root.disk, &raft, keys.as_ref())? {
        log.set_seal(Box::new(key));
    }
    let metadata = MetaFiles { disk: Arc::clone(&root.disk), directory: meta, keys }.last_metadata(&log)?;
    Ok(metadata.map(|metadata| (log, metadata)))
}
