//! [`Storage`]: how the files of standalone streams are created and removed, and whether those on disk may be opened.
//!
//! [`StreamRunner::open_standalone`](crate::StreamRunner::open_standalone) opens them. All functions here wait for the disk.

use std::sync::Arc;
use std::time::Duration;

use clock::Timestamp;
use jetstream::{Stream, StreamParts, store_config};
use jetstream_api::{StorageType, StoredConfig, StreamConfig, read_stored_stream};
use jetstream_meta::{ClusterMetadata, FileAction, Offer, StoredStream};

use jetstream_replica::{LocalFault, StoredReplica, stream_meta};
use raft_group::{LogTrust, ServerId, StoredLog};
use store::{
    Deletion, Durability, FileStore, FoundAsset, KeptStream, MemoryStore, StoreConfig, StoreDirectory, StreamStore,
};

/// An account and a stream.
pub type StreamName = (Arc<str>, String);

/// The longest record of a memory stream on a single server: the most that a backup can hold.
const MEMORY_RECORD_LEN_MAX: usize = 256 << 20;

/// Where and how a server stores streams.
#[derive(Clone, Debug)]
pub struct Storage {
    pub directory: StoreDirectory,
    /// Whether it has keys.
    pub is_encrypted: bool,
    /// Whether the server belongs to a cluster.
    pub is_clustered: bool,
    /// Whether changes are synced before they are confirmed.
    pub durability: Durability,
    /// How often the state of a stream is written.
    pub checkpoint_interval: Duration,
    /// Whether the files of deleted streams are kept, see [`Eviction`](crate::Eviction).
    pub keeps_deleted: bool,
    /// The length of blocks; `None` lets the limits of each stream decide.
    pub block_len: Option<usize>,
    pub cache_budget: Option<meter::Meter>,
}

/// What becomes of a stream that ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EndKind {
    /// Everything is made durable, and written so that a start need not read it all.
    Stop,
    /// Its consumers are dismissed, and its files and logs are removed.
    Delete,
    /// The same because a user has deleted it, and not because it has moved: [`Storage::keeps_deleted`] applies.
    Drop,
}

/// What is left to do for a stream that has ended. It may take long, and does not need the runner.
#[derive(Debug)]
#[must_use]
pub struct Ending {
    pub(crate) result: Result<Option<KeptStream>, LocalFault>,
    /// The arguments of [`Storage::end_files`].
    pub(crate) files: Option<(Storage, [String; 2], EndKind, Deletion)>,
}

impl Ending {
    /// Removes the files of a deleted stream, or returns where they are kept.
    ///
    /// # Errors
    /// They cannot be removed.
    pub fn finish(self) -> Result<Option<KeptStream>, LocalFault> {
        let Some((storage, [account, name], end_kind, deletion)) = self.files else { return self.result };
        Ok(storage.end_files((&account, &name), end_kind, deletion)?)
    }
}

/// A stream that has files and cannot run. They stay as they are.
#[derive(Clone, Debug)]
pub struct OfflineStream {
    /// The configuration, as far as it can be read.
    pub config: Option<StreamConfig>,
    /// Why it does not run.
    pub reason: String,
}

/// The files of a stream that is being created. Unless they are kept they are removed, also after a panic: no client knows of them
/// yet, and they would take the name.
struct Unfinished<'a> {
    directory: &'a StoreDirectory,
    account: &'a str,
    name: &'a str,
    is_kept: bool,
}

impl Storage {
    /// Returns the settings of a standalone stream's store.
    pub fn store_config(&self, config: &StreamConfig) -> StoreConfig {
        let usual = store_config(config, self.is_encrypted, self.durability);
        let is_local = config.storage == StorageType::Memory && !self.is_clustered;
        StoreConfig {
            checkpoint_interval: Some(self.checkpoint_interval),
            record_len_max: if is_local { MEMORY_RECORD_LEN_MAX } else { usual.record_len_max },
            block_len: self.block_len.unwrap_or(usual.block_len),
            window_len: self.block_len.map_or(usual.window_len, |len| len / 16),
            cache_budget: self.cache_budget.clone(),
            ..usual
        }
    }

    /// Creates an empty standalone stream. It is durable after the next commit of the journal.
    ///
    /// # Errors
    /// The disk fails or is full, or the name has files. Nothing of the new stream remains.
    pub fn create_stream(
        &self,
        account: &str,
        (config, created): (StreamConfig, Timestamp),
        domain: Option<String>,
        now: Timestamp,
    ) -> Result<Stream, store::Error> {
        let settings = self.store_config(&config);
        let name = config.name.clone();
        let first_seq = config.first_seq;
        let directory = self.directory.with_durability(self.durability);
        let mut unfinished = Unfinished { directory: &directory, account, name: &name, is_kept: true };
        let store: Box<dyn StreamStore> = match config.storage {
            StorageType::Memory => MemoryStore::new(settings).boxed(),
            StorageType::File => {
                let location = directory.create_stream(account, &name, &stream_meta(&config, created))?;
                unfinished.is_kept = false;
                FileStore::create(location, settings)?.boxed()
            }
        };
        let mut stream =
            Stream::open(StreamParts { config, created, account: account.to_owned(), domain, store }, now)?;
        stream.begin_at(first_seq)?;
        unfinished.is_kept = true;
        Ok(stream)
    }

    /// Returns the configuration and the creation time with which a stream on disk is opened as a standalone one. Metadata that
    /// comes from its second copy is repaired.
    ///
    /// # Errors
    /// It cannot run.
    pub fn admit_found(
        &self,
        account: &str,
        found: &FoundAsset,
    ) -> Result<(StreamConfig, Timestamp), Box<OfflineStream>> {
        let offline = |config, reason| Box::new(OfflineStream { config, reason });
        let name = &found.name;
        // Its blocks may lack what the log has, and its consumers are in its snapshot. In a cluster, the reconciler knows more.
        let unknown = |error| offline(None, format!("it may be a replica of a cluster: {error}"));
        if !self.is_clustered
            && let Some(replica) = self.find_replica(account, name).map_err(unknown)?
        {
            let reason = "it is a replica of a cluster; start the server with its cluster block, or convert the store with 'nats-rs store adopt'";
            return Err(offline(replica.meta.ok().map(|(config, _)| config), reason.to_owned()));
        }
        let meta = found.meta.as_ref().map_err(|problem| offline(None, problem.to_string()))?;
        let StoredConfig { mut config, created, unsupported } =
            read_stored_stream(meta).map_err(|problem| offline(None, problem.to_string()))?;
        if let Some(reason) = unsupported {
            return Err(offline(Some(config), reason));
        }
        // Early nats-servers have stored such mirrors. Published messages would take the sequences of the origin.
        if config.mirror.is_some() && !std::mem::take(&mut config.subjects).is_empty() {
            tracing::warn!("  Detected subjects on a mirrored stream '{account} > {name}'; they are ignored");
        }
        match found.is_from_copy.then(|| self.directory.repair_stream(account, name)) {
            Some(Ok(_)) => {
                tracing::warn!("  Metadata of stream '{account} > {name}' was restored from its backup copy")
            }
            Some(Err(error)) => {
                tracing::error!("  Metadata of stream '{account} > {name}' cannot be restored: {error}")
            }
            None => {}
        }
        Ok((config, created))
    }

    /// Whether the files of a stream that ends in this way can be undeleted.
    pub fn keeps(&self, end_kind: EndKind) -> bool {
        self.keeps_deleted && end_kind == EndKind::Drop
    }

    /// Applies the Raft logs of a deleted stream that does not run to the files that are to be kept. Returns
    /// [`Deletion::log_end`]. A fault is logged, and does not prevent the deletion.
    ///
    /// After a kill, only the log has the latest messages and consumers, and it is removed with the stream.
    pub fn apply_logs(
        &self,
        account: &str,
        name: &str,
        logs: Vec<StoredLog>,
        log_trust: &LogTrust,
        now: Timestamp,
    ) -> Option<[u64; 3]> {
        if logs.is_empty() {
            return None;
        }
        let warn = |reason: &dyn std::fmt::Display| {
            tracing::warn!("The deleted stream '{account} > {name}' is kept without its latest changes: {reason}");
        };
        let stored = StoredStream::read(&self.directory, account, name).inspect_err(|error| warn(error)).ok()??;
        let meta = stored.unsupported.map_or(stored.meta, Err);
        let (config, created) = meta.inspect_err(|problem| warn(problem)).ok()?;
        let replica = StoredReplica::find(self.directory.clone(), account, &config, created, log_trust, logs);
        replica.complete(log_trust, now).inspect_err(|fault| warn(fault)).ok()?
    }

    /// Moves the files of a deleted stream from the directory that has kept them to their place, with a new configuration and time of
    /// creation.
    ///
    /// # Errors
    /// The disk fails, or a stream has that name.
    pub fn undelete(
        &self,
        kept: &StoreDirectory,
        account: &str,
        config: &StreamConfig,
        created: Timestamp,
    ) -> Result<(), store::Error> {
        // Before the move: with the old time of creation, a cluster would delete the files again.
        kept.update_stream(account, &config.name, &stream_meta(config, created))?;
        self.directory.take_staged(kept, account, &config.name).map(drop)
    }

    /// Removes the files of a deleted stream that does not run, or returns where they are kept.
    ///
    /// Files that cannot be kept are removed, because a deletion is the way out of a full disk.
    pub fn end_files(
        &self,
        (account, name): (&str, &str),
        end_kind: EndKind,
        deletion: Deletion,
    ) -> Result<Option<KeptStream>, store::Error> {
        debug_assert!(end_kind != EndKind::Stop, "a stream that stops has its files");
        let directory = &self.directory;
        let mut kept = None;
        if self.keeps(end_kind) && directory.disk().exists(&directory.stream_location(account, name).dir)? {
            let warn = |error| tracing::warn!("The deleted stream '{account} > {name}' cannot be kept: {error}");
            kept = directory.keep_deleted(account, name, deletion).map_err(warn).ok();
        }
        directory.with_durability(self.durability).delete_stream(account, name)?;
        Ok(kept)
    }

    /// Returns the files of a stream if one of our own clusters has written them as a replica.
    fn find_replica(&self, account: &str, name: &str) -> store::Result<Option<StoredStream>> {
        let directory = &self.directory;
        if !directory.disk().exists(&directory.snapshot_path(account, name))? && !directory.is_clustered()? {
            return Ok(None);
        }
        Ok(StoredStream::read(directory, account, name)?.filter(StoredStream::is_replica))
    }

    /// Reads the last sequence of a stream that does not run. No message expires.
    ///
    /// # Errors
    /// The disk fails, or the keys do not fit.
    pub fn last_sequence(&self, account: &str, config: &StreamConfig) -> Result<u64, store::Error> {
        let location = self.directory.stream_location(account, &config.name);
        Ok(FileStore::open(location, self.store_config(config), Timestamp::EPOCH)?.state().last_seq)
    }

    /// Returns the names of all streams on disk. What cannot be listed is logged.
    pub fn stream_names(&self) -> Vec<StreamName> {
        let unlisted = |error| tracing::error!("JetStream cannot list its streams: {error}");
        let mut names = Vec::new();
        for account in self.directory.accounts().map_err(unlisted).unwrap_or_default() {
            let streams = self.directory.streams(&account).map_err(unlisted).unwrap_or_default();
            let account: Arc<str> = account.into();
            names.extend(streams.into_iter().map(|stream| (Arc::clone(&account), stream.name)));
        }
        names
    }

    /// Decides whether a server that starts offers its streams to the cluster, for
    /// [`Reconciler::handle_start`](crate::Reconciler::handle_start). `is_new`: it has no cluster yet.
    ///
    /// The store directory records the decision, because the server has a cluster when it restarts in the middle of the adoption.
    pub fn begin_adoption(&self, is_new: bool, has_inventory: bool) -> bool {
        let brings_streams = is_new && (has_inventory || !self.stream_names().is_empty());
        if brings_streams && let Err(error) = self.directory.set_adopting(true) {
            tracing::warn!("JetStream cannot record that the cluster adopts its streams: {error}");
        }
        if is_new
            && has_inventory
            && let Err(error) = self.directory.set_taking_over(true)
        {
            tracing::warn!("JetStream cannot record that it takes over a cluster of nats-servers: {error}");
        }
        // To offer them in doubt could bring deleted streams back. As orphans, they keep their files.
        let unknown = |error| {
            tracing::error!("JetStream keeps streams that the cluster has not adopted yet as orphans: {error}");
            false
        };
        brings_streams || self.directory.is_adopting().unwrap_or_else(unknown)
    }

    /// Returns the streams on disk that a cluster without streams would be offered, for
    /// [`Meta::handle_own_streams`](jetstream_meta::Meta::handle_own_streams). The reconciler reports those that cannot be read.
    pub fn own_streams(&self) -> Vec<Offer> {
        let empty = ClusterMetadata::default();
        let read = |(account, name): StreamName| StoredStream::read(&self.directory, &account, &name).ok()?;
        let stored = self.stream_names().into_iter().filter_map(read);
        stored
            .filter(|it| it.decide(&empty, ServerId(0), false) == FileAction::Offer)
            .filter_map(|it| it.offer(0))
            .collect()
    }

    /// Records that the adoption has ended. If that fails, the next start has nothing to offer and tries again.
    pub fn end_adoption(&self) {
        let _ = self.directory.set_adopting(false);
    }
}

impl Drop for Unfinished<'_> {
    fn drop(&mut self) {
        let Self { directory, account, name, is_kept } = *self;
        if !is_kept && let Err(error) = directory.delete_stream(account, name) {
            tracing::error!(
                "Cannot create JetStream stream '{account} > {name}', and some of its files remain: {error}"
            );
        }
    }
}
