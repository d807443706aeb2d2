//! [`ReplicaFiles`]: the files of a replica from their creation to their deletion, and the change between one replica and several.
//!
//! **Invariant:** the snapshot decides. With one, the files are a replica's, and everything except the blocks is written from it. Without
//! one, they are complete as those of a stream with one replica.

use std::any::Any;
use std::collections::BTreeSet;

use clock::Timestamp;
use jetstream::{
    ConsumerParts, OpenedStream, Stream, StreamContext, StreamOnDisk, StreamParts, SubscriptionChange,
    consumer_store_config,
};
use jetstream_api::{ConsumerConfig, RetentionPolicy, StorageType, StreamConfig, read_stored_consumer};
use store::{
    ConsumerStore, ConsumerStoreConfig, Durability, FileConsumerStore, FileStore, FoundAsset, Label, MemoryStore,
    ReplicaStore, StoreConfig, StoreDirectory, StoreLocation,
};
use store_format::message_ids::{FRAME_IDS_MAX, MessageId};

use crate::applied::{Applied, AppliedConsumer, FoundSnapshot, Group, configured};
use crate::error::LocalFault;
use crate::fast_batches::OpenFastBatches;
use crate::meta_file::{consumer_meta, stream_meta, unsupported_consumer_meta};

/// A snapshot and its maintenance can leave more blocks that wait for a snapshot; a release repeats both this many times at most.
const RELEASE_SNAPSHOTS_MAX: usize = 8;

/// Several threads write the files of a stream with more consumers than this.
const CONSUMERS_PER_PART: usize = 128;

/// Writes the state of a consumer, and closes its files.
type StopConsumer = fn(FileConsumerStore) -> store::Result<()>;

/// Where a replica is kept on this server. Its methods wait for the disk; a stream in memory has no files.
#[derive(Clone, Debug)]
pub struct ReplicaFiles {
    pub directory: StoreDirectory,
    pub account: String,
    /// When the stream was created.
    pub created: Timestamp,
    pub storage: StorageType,
    /// The stream's name, and this server's settings for its store.
    pub local: StoreConfig,
}

/// The files of a stream, as a server finds them when it starts.
#[derive(Debug)]
pub enum FoundFiles {
    /// No message and no consumer.
    Nothing,
    WithSnapshot(Box<FoundSnapshot>),
    /// Messages or consumers without a snapshot.
    WithoutSnapshot,
    /// A snapshot that cannot be read.
    Damaged(LocalFault),
}

impl ReplicaFiles {
    /// Looks at the files. It finishes an installation that a crash has interrupted, and restores metadata from its
    /// second copy.
    pub fn find(&self) -> FoundFiles {
        let Some(location) = self.location() else { return FoundFiles::Nothing };
        // Without the stream's key the snapshot cannot be read, which is reported below.
        let _ = self.directory.repair_stream(&self.account, self.name());
        match FoundSnapshot::read(location, self.name()) {
            Ok(Some(snapshot)) => FoundFiles::WithSnapshot(Box::new(snapshot)),
            Ok(None) => match self.directory.has_contents(&self.account, self.name()) {
                Ok(true) => FoundFiles::WithoutSnapshot,
                Ok(false) => FoundFiles::Nothing,
                Err(error) => FoundFiles::Damaged(error.into()),
            },
            Err(fault) => FoundFiles::Damaged(fault),
        }
    }

    /// Whether [`Self::release`] has made a stream of these files, so that no log can make them again.
    ///
    /// A log that was never compacted replaces files without a snapshot. But the removal of a log is not synced, so a power failure
    /// can bring back that of a group which the stream has left. If the stream has been scaled up again by then, the cluster metadata
    /// no longer shows that, and replaying the log would drop all that was acknowledged in between.
    pub(crate) fn has_left_group(&self) -> Result<bool, LocalFault> {
        Ok(self.location().is_some() && self.directory.label(&self.account, self.name(), Label::Standalone)?.is_some())
    }

    /// Opens the replica as [`FoundSnapshot::open`] does, and writes its metadata if that is damaged or outdated.
    pub fn open(&self, snapshot: FoundSnapshot) -> Result<Applied, LocalFault> {
        self.write_meta(&snapshot.config)?;
        let is_before_key = match self.location() {
            Some(location) => location.has_snapshot_from_before_key()?,
            None => false,
        };
        let group = snapshot.group.clone();
        let mut applied = snapshot.open(&self.local)?;
        if is_before_key && let Err(fault) = self.seal(&mut applied, &group) {
            tracing::error!("JetStream stream '{} > {}' keeps unencrypted files: {fault}", self.account, self.name());
        }
        Ok(applied)
    }

    /// Writes the consumers and the snapshot again, with the key that the store has got since. The snapshot comes last, because
    /// a plain one makes the next start repeat this.
    fn seal(&self, applied: &mut Applied, group: &Group) -> Result<(), LocalFault> {
        self.write_consumers(applied, Durability::Written, FileConsumerStore::stop_unsynced)?;
        applied.snapshot_now(group)
    }

    /// Creates an empty replica, after [`FoundFiles::Nothing`] or [`ReplicaFiles::delete`]. Nothing of it is durable before its first snapshot.
    ///
    /// # Errors
    /// The disk fails or is full, or the stream has files with contents.
    pub fn create(&self, config: StreamConfig) -> Result<Applied, LocalFault> {
        let local = configured(&self.local, &config);
        let account = &self.account;
        let name = self.name();
        let store: Box<dyn ReplicaStore> = match self.location() {
            None => MemoryStore::new(local).boxed(),
            Some(location) => {
                if location.disk.exists(&location.dir).map_err(store::Error::from)?
                    && !self.directory.has_contents(account, name)?
                {
                    self.delete()?;
                }
                let directory = self.directory.with_durability(Durability::Written);
                let location = directory.create_stream(account, name, &stream_meta(&config, self.created))?;
                FileStore::create(location, local)?.boxed()
            }
        };
        Applied::new(config, store)
    }

    /// Makes a replica of files that no usable snapshot describes, as a single server would recover them. The consumers are those of the
    /// last clean stop.
    ///
    /// # Errors
    /// The disk fails, or the keys do not fit.
    pub fn salvage(&self, config: StreamConfig, context: &mut StreamContext<'_>) -> Result<Applied, LocalFault> {
        if self.storage == StorageType::Memory {
            return self.create(config);
        }
        self.write_meta(&config)?;
        let stream = self.open_standalone(config, None, context)?;
        self.adopt(stream, context).map(|(applied, _)| applied)
    }

    /// Makes a replica of a running stream, with its consumers, message IDs, schedules and sources. No sync may be under way.
    /// Also returns the subscriptions of mirrors and sources that end. Until the first snapshot, a crash leaves the stream as it was.
    pub fn adopt(
        &self,
        stream: Stream,
        context: &mut StreamContext<'_>,
    ) -> Result<(Applied, Vec<SubscriptionChange>), LocalFault> {
        let unsupported = self.unsupported_consumers(&stream)?;
        let mut handed = stream.hand_over(context)?;
        let store: Box<dyn ReplicaStore> = match (handed.store as Box<dyn Any>).downcast::<FileStore>() {
            Ok(files) => files.boxed(),
            Err(other) => {
                other.downcast::<MemoryStore>().expect("a stream with one replica is in files or in memory").boxed()
            }
        };
        let mut applied = Applied::new(handed.config, store)?;
        // A stream in memory keeps its sizes, or a full one would be above its limit. Its first snapshot has them for the others.
        applied.store_mut().set_memory_sizes(true);
        handed.consumers.sort_by(|a, b| (a.1, &a.0.name).cmp(&(b.1, &b.0.name)));
        let consumers = handed.consumers.into_iter();
        applied.take_over(
            consumers.map(|(config, created, state)| AppliedConsumer::of(&config, created, state)).chain(unsupported),
            handed.ids,
        );
        applied.fast_batches = Some(OpenFastBatches::of(handed.fast_batches));
        Ok((applied, handed.subscription_changes))
    }

    /// Makes a stream with one replica of the only voter, which has applied its whole log. No snapshot may be under way. The snapshot is
    /// removed last, so a crash leaves the replica or the stream. The caller removes the logs afterwards.
    ///
    /// # Errors
    /// The store fails, or a consumer cannot be opened.
    pub fn release(
        &self,
        mut applied: Applied,
        group: &Group,
        domain: Option<String>,
        context: &mut StreamContext<'_>,
    ) -> Result<Stream, LocalFault> {
        let config = applied.config().clone();
        let fast_batches = OpenFastBatches::take(&mut applied.fast_batches);
        let mut unfiled = Vec::new();
        for (_, consumer) in applied.consumers() {
            let config = match consumer.config() {
                Err(LocalFault::Unsupported { .. }) if self.storage == StorageType::File => continue,
                // Only a restart brings a newer version, and that ends a stream in memory with one replica.
                Err(fault @ LocalFault::Unsupported { .. }) => {
                    tracing::warn!("Stream '{} > {}' continues without a consumer: {fault}", self.account, self.name());
                    continue;
                }
                config => config?,
            };
            if !self.has_files(&config) {
                unfiled.push(ConsumerParts {
                    config,
                    created: consumer.created,
                    store: Box::new(consumer.clone().store),
                });
            }
        }
        let mut stream = match self.location() {
            None => {
                keep_release_note(&mut applied)?;
                let ids = applied.id_pages();
                let mut store = applied.into_store();
                store.end_applying();
                store.set_memory_sizes(true);
                let created = self.created;
                let account = self.account.clone();
                let mut stream =
                    Stream::open(StreamParts { config, created, account, domain, store }, context.now.wall)?;
                stream.set_message_ids(ids);
                stream
            }
            Some(_) => {
                finish_maintenance(&mut applied, group, context.now.wall)?;
                self.write_left_ids(&mut applied, context.now.wall)?;
                self.write_consumers(&applied, Durability::Synced, |mut store| store.stop())?;
                self.write_meta(&config)?;
                // A replica that was installed has never synced its metadata, and no log vouches for it from now on.
                let directory = self.directory.with_durability(Durability::Synced);
                directory.update_stream(&self.account, self.name(), &stream_meta(&config, self.created))?;
                // Only the snapshot records the lost messages, and it is removed below.
                let lost = applied.store().lost().seqs.clone();
                applied.stop(group)?;
                self.directory.set_label(&self.account, self.name(), Label::Standalone, Some(""))?;
                self.directory.remove_snapshot(&self.account, self.name())?;
                let mut stream = self.open_standalone(config, domain, context)?;
                if let Some(store) = stream.store_as_mut::<FileStore>().filter(|_| !lost.is_empty()) {
                    store.record_lost(&lost);
                }
                stream
            }
        };
        for parts in unfiled {
            let name = parts.config.name.clone();
            stream
                .add_consumer(parts, context)
                .map_err(|error| LocalFault::Config { name, problem: error.description })?;
        }
        stream.continue_fast_batches(fast_batches, context);
        Ok(stream)
    }

    /// Writes the stream's `meta.inf`, unless it has this configuration.
    pub fn write_meta(&self, config: &StreamConfig) -> Result<(), LocalFault> {
        Ok(self.mend_directory(config, false)?)
    }

    /// The same for a configuration that the log has changed, which needs to be no more durable than its entry.
    ///
    /// If a power failure leaves older or unreadable metadata, the start writes it again from the snapshot and the log.
    pub(crate) fn update_meta(&self, config: &StreamConfig) -> Result<(), LocalFault> {
        let directory = self.directory.with_durability(self.local.durability);
        Self { directory, ..self.clone() }.write_meta(config)
    }

    /// Stops cleanly, as [`Applied::stop`], and writes the metadata and the consumers for nats-server and the offline commands.
    ///
    /// # Errors
    /// The disk fails or is full, or the replica has stopped. The last durable snapshot is good all the same.
    pub fn stop(&self, applied: Applied, group: &Group) -> Result<(), LocalFault> {
        // The snapshot has the consumers durably. Their files would take four syncs each.
        self.stop_with(applied, group, FileConsumerStore::stop_unsynced)
    }

    fn stop_with(&self, applied: Applied, group: &Group, stop: StopConsumer) -> Result<(), LocalFault> {
        if self.storage == StorageType::Memory || applied.failure().is_some() {
            return applied.stop(group);
        }
        let written =
            self.write_meta(applied.config()).and_then(|()| self.write_consumers(&applied, Durability::Written, stop));
        applied.stop(group).and(written)
    }

    /// Stops so that the files need no snapshot, for the offline commands. The snapshot that it leaves belongs to no group.
    pub fn settle(&self, mut applied: Applied, now: Timestamp) -> Result<(), LocalFault> {
        finish_maintenance(&mut applied, &Group::default(), now)?;
        self.stop_with(applied, &Group::default(), |mut store| store.stop())
    }

    /// Stops the replica of a deleted stream so that its files are complete and durable without its snapshot and its log.
    pub(crate) fn complete(&self, mut applied: Applied, group: &Group, now: Timestamp) -> Result<(), LocalFault> {
        finish_maintenance(&mut applied, group, now)?;
        self.write_left_ids(&mut applied, now)?;
        self.write_consumers(&applied, Durability::Synced, |mut store| store.stop())?;
        let directory = self.directory.with_durability(Durability::Synced);
        let meta = stream_meta(applied.config(), self.created);
        directory.update_stream(&self.account, self.name(), &meta)?;
        applied.stop(group)
    }

    /// Deletes the files, durably. The replica's [`Applied`] must be dropped.
    pub fn delete(&self) -> Result<(), LocalFault> {
        self.location().map_or(Ok(()), |_| Ok(self.directory.delete_stream(&self.account, self.name())?))
    }

    pub(crate) fn name(&self) -> &str {
        &self.local.name
    }

    pub(crate) fn location(&self) -> Option<StoreLocation> {
        (self.storage == StorageType::File).then(|| self.directory.stream_location(&self.account, self.name()))
    }

    /// As [`StoreDirectory::mend_stream`].
    pub(crate) fn mend_directory(&self, config: &StreamConfig, replaces_key: bool) -> store::Result<()> {
        let mend = |_| {
            self.directory.mend_stream(&self.account, self.name(), &stream_meta(config, self.created), replaces_key)
        };
        self.location().map_or(Ok(()), mend)
    }

    fn has_files(&self, consumer: &ConsumerConfig) -> bool {
        self.storage == StorageType::File && !consumer.mem_storage && !consumer.direct
    }

    /// Reads the consumers that a stream with one replica does not run because a newer version has written them. A replica
    /// removes the files of consumers that it does not have, so it takes these along.
    fn unsupported_consumers(&self, stream: &Stream) -> Result<Vec<AppliedConsumer>, LocalFault> {
        let on_disk =
            self.location().map_or(Ok(Vec::new()), |_| self.directory.consumers(&self.account, self.name()))?;
        let mut consumers = Vec::new();
        for found in on_disk.into_iter().filter(|found| stream.consumer(&found.name).is_none()) {
            let has_interest = stream.config().retention == RetentionPolicy::Interest;
            let account = &self.account;
            let stream = self.name();
            let name = found.name.clone();
            match read_unsupported(&self.directory, account, stream, found)? {
                Some(consumer) => consumers.push(consumer),
                None if has_interest => consumers.push(placeholder(&name, self.created)),
                None => tracing::error!(
                    "Stream '{account} > {stream}' continues without its consumer '{name}', whose files are damaged"
                ),
            }
        }
        Ok(consumers)
    }

    /// Gives the store the IDs of messages that it no longer has, which only the snapshot and the log know.
    fn write_left_ids(&self, applied: &mut Applied, now: Timestamp) -> Result<(), LocalFault> {
        let ids = applied.id_pages();
        let store = applied.store_mut();
        store.age_message_ids().and_then(|()| store.age_message_ids())?;
        let mut left = Vec::new();
        for id in ids.message_ids() {
            if store.contains(id.seq) {
                continue;
            }
            if left.len() == FRAME_IDS_MAX {
                // The last append syncs these too.
                store.append_message_ids(&std::mem::take(&mut left), now, false)?;
            }
            // The stream ignores IDs from before its creation, which another server's clock has dated.
            left.push(MessageId { time: id.time.max(self.created), ..id });
        }
        if !left.is_empty() {
            store.append_message_ids(&left, now, true)?;
        }
        Ok(())
    }

    /// Makes the consumers on disk those of the replica.
    fn write_consumers(&self, applied: &Applied, durability: Durability, stop: StopConsumer) -> Result<(), LocalFault> {
        let location = |name: &str| self.directory.consumer_location(&self.account, self.name(), name);
        let found = self.directory.consumers(&self.account, self.name())?;
        // Returns the place in `found` of the consumer whose files it has kept or replaced.
        let write = |consumer: &&AppliedConsumer| -> Result<Option<usize>, LocalFault> {
            let (meta, rules) = match consumer.config() {
                Ok(config) if !self.has_files(&config) => return Ok(None),
                Ok(config) => (consumer_meta(&config, consumer.created), consumer_store_config(&config, durability)),
                Err(LocalFault::Unsupported { .. }) => (
                    unsupported_consumer_meta(&consumer.json, &consumer.name, consumer.created),
                    ConsumerStoreConfig { durability, ..*consumer.store.config() },
                ),
                Err(fault) => return Err(fault),
            };
            let before = found.binary_search_by(|found| found.name.cmp(&consumer.name)).ok();
            // Files from a clean stop were never synced.
            let is_same =
                durability == Durability::Written && before.is_some_and(|at| found[at].meta.as_ref() == Ok(&meta));
            let opened = is_same.then(|| FileConsumerStore::open(location(&consumer.name), rules).ok()).flatten();
            let mut store = match opened {
                Some((store, _)) => store,
                None => {
                    before.map_or(Ok(()), |_| FileConsumerStore::remove(&location(&consumer.name)))?;
                    FileConsumerStore::create(location(&consumer.name), rules, &meta)?
                }
            };
            if store.state() != consumer.state() || (consumer.has_state() && !store.has_state()) {
                store.force_update(consumer.state().clone())?;
            }
            stop(store)?;
            Ok(before)
        };
        let consumers: Vec<_> = applied.consumers().map(|(_, consumer)| consumer).collect();
        let parts = consumers.chunks(CONSUMERS_PER_PART).collect::<Vec<_>>();
        let mut kept = BTreeSet::new();
        let write_part = |part: &&[&AppliedConsumer]| part.iter().map(write).collect::<Result<Vec<_>, _>>();
        disk::work_in_order(self.directory.disk().workers(), &parts, write_part, |places| {
            places.map(|places| kept.extend(places.into_iter().flatten()))
        })?;
        let mut deleted = found.iter().enumerate().filter(|(at, _)| !kept.contains(at));
        Ok(deleted.try_for_each(|(_, it)| FileConsumerStore::remove(&location(&it.name)))?)
    }

    /// Opens the files as those of a stream with one replica. A consumer that cannot be read is logged and left out.
    ///
    /// # Errors
    /// The disk fails, or the keys do not fit.
    pub fn open_standalone(
        &self,
        config: StreamConfig,
        domain: Option<String>,
        context: &mut StreamContext<'_>,
    ) -> Result<Stream, LocalFault> {
        let directory = &self.directory;
        let account = &self.account;
        let created = self.created;
        let store = configured(&self.local, &config);
        let on_disk = StreamOnDisk { directory, account, config, created, domain, store, drops_expired: false };
        let opened = OpenedStream::from_disk(on_disk, context)?;
        log_problems(account, &opened);
        Ok(opened.stream)
    }
}

/// Removes and rewrites the blocks that wait for a snapshot. A single server finishes no erasures, and would recover those blocks.
fn finish_maintenance(applied: &mut Applied, group: &Group, now: Timestamp) -> Result<(), LocalFault> {
    keep_release_note(applied)?;
    applied.store_mut().erase_purged();
    for _ in 0..RELEASE_SNAPSHOTS_MAX {
        applied.snapshot_now(group)?;
        while applied.store_mut().maintain(now)? {}
        if applied.store().blocks_awaiting_snapshot() == 0 {
            break;
        }
    }
    Ok(())
}

/// Moves the note of an unfinished release to the store. Otherwise only the snapshot would have it, which a single server ignores.
fn keep_release_note(applied: &mut Applied) -> Result<(), LocalFault> {
    if applied.is_releasing && !applied.store_mut().set_releasing(true) {
        let reason = "the note that messages of a deleted consumer are left cannot be written".to_owned();
        return Err(LocalFault::Stopped { reason });
    }
    Ok(())
}

/// Logs what could not be read or repaired when a stream of `account` was opened.
pub fn log_problems(account: &str, opened: &OpenedStream) {
    let name = &opened.stream.config().name;
    if let Some(error) = &opened.metadata_error {
        tracing::warn!("  Metadata of stream '{account} > {name}' was not restored: {error}");
    }
    for (consumer, reason) in &opened.offline_consumers {
        tracing::warn!("    Consumer '{account} > {name} > {consumer}' stays offline: {reason}");
    }
}

/// Stands for a damaged consumer of an interest stream that has to become a replica, for example to leave its server.
///
/// Without it, the stream would remove the messages that only this consumer needs. Its setting is unknown to every build, so it
/// stays offline and keeps them until it is deleted. Other streams move without their damaged consumers, and log an error.
fn placeholder(name: &str, created: Timestamp) -> AppliedConsumer {
    let rest = br#","ack_policy":"explicit","its_files_were_damaged":true}"#;
    let json = [br#"{"durable_name":"#, &jetstream_api::json::encode(&name)[..], rest].concat();
    let config = jetstream_api::read_consumer_config(&json).map(|(config, _)| config).unwrap_or_default();
    AppliedConsumer { name: name.to_owned(), json, ..AppliedConsumer::of(&config, created, None) }
}

/// Reads an offline consumer as a replica would have it; `None` if it is offline because its files are damaged.
fn read_unsupported(
    directory: &StoreDirectory,
    account: &str,
    stream: &str,
    found: FoundAsset,
) -> Result<Option<AppliedConsumer>, LocalFault> {
    let Some((Ok(stored), json)) = found.meta.ok().map(|json| (read_stored_consumer(&json), json)) else {
        return Ok(None);
    };
    let location = directory.consumer_location(account, stream, &found.name);
    match FileConsumerStore::open(location, consumer_store_config(&stored.config, Durability::Synced)) {
        Ok((store, _)) if stored.unsupported.is_some() => {
            let state = store.has_state().then(|| store.state().clone());
            let known = AppliedConsumer::of(&stored.config, stored.created, state);
            Ok(Some(AppliedConsumer { name: found.name, json, ..known }))
        }
        Err(error) if error.is_newer() => Err(error.into()),
        Ok(_) | Err(_) => Ok(None),
    }
}

/// Whether [`ReplicaFiles::adopt`] can take an offline consumer of a stream with one replica along. It reads the consumer's files.
pub fn can_replicate(directory: &StoreDirectory, (account, stream): (&str, &str), consumer: &str) -> bool {
    let Ok(all) = directory.consumers(account, stream) else { return false };
    let found = all.into_iter().find(|it| it.name == consumer);
    found.is_none_or(|found| matches!(read_unsupported(directory, account, stream, found), Ok(Some(_))))
}
