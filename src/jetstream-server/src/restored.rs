//! A backup becomes a stream of an account.

use std::io::ErrorKind;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;

use clock::Timestamp;
use jetstream::{ConsumerCounts, ConsumerParts, Stream, StreamParts, consumer_store_config};
use jetstream_api::{
    ApiError, ConsumerConfig, ConsumerContext, ErrorCode, StorageType, StreamConfig, check_restored_consumer, json,
    read_stored_consumer,
};
use server_core::Batch;
use store::{ConsumerStore, KeptStream, MemoryConsumerStore, MemoryStore, StoreDirectory};
use store_backup::reader::Backup;
use store_backup::{Prepared, Restore, RestoredConsumer};
use store_scan::InspectError;
use store_scan::messages::Selection;

use super::account::JsAccount;
use super::assets::stream_meta;
use super::quota::{RestoreRoom, no_room};
use super::recover;
use super::stream_owner::StreamOwner;

/// A backup may decompress to twice the room for its messages, and this many bytes more. It also holds consumers and, in the older
/// form, deleted messages.
const PLAIN_SLACK: u64 = 32 << 20;

/// Why a backup doesn't become a stream.
#[derive(Debug, thiserror::Error)]
pub(super) enum RestoreError {
    /// It can't be read.
    #[error(transparent)]
    Backup(#[from] InspectError),
    /// It is too large, or has too many consumers.
    #[error("{0}")]
    Limit(ApiError),
    /// It can't be made a stream of.
    #[error(transparent)]
    Store(#[from] store::Error),
    /// One of its consumers makes no sense.
    #[error("consumer {}: {problem}", name.escape_debug())]
    Consumer { name: String, problem: String },
}

impl RestoreError {
    /// Returns the error for the client, without this prefix of its text.
    pub(super) fn for_client(self, hidden: &str) -> ApiError {
        if let Self::Limit(error) = self {
            return error;
        }
        ErrorCode::StreamRestore.because(self.to_string().trim_start_matches(hidden))
    }
}

/// A stream that was made of a backup, but does not belong to its account yet.
pub(super) struct PreparedStream {
    config: StreamConfig,
    created: Timestamp,
    store: PreparedStore,
}

enum PreparedStore {
    File(Box<Prepared>),
    /// The store directory of a deleted stream.
    Kept(StoreDirectory),
    Memory(Box<MemoryStore>, Vec<ConsumerParts>),
}

impl JsAccount {
    /// Opens a backup, and takes the room for its messages before any of them is stored. Returns it with their bytes.
    ///
    /// # Errors
    /// It exceeds a limit of the account or the server; it is damaged, or the disk fails.
    pub(super) fn admit_backup(
        &self,
        file: &Path,
        config: &StreamConfig,
        room: &RestoreRoom<'_>,
    ) -> Result<(Backup, u64), RestoreError> {
        let failed = |error: InspectError| {
            let is_too_large =
                matches!(&error, InspectError::Backup { source, .. } if source.kind() == ErrorKind::QuotaExceeded);
            if is_too_large { RestoreError::Limit(no_room(config.storage)) } else { RestoreError::Backup(error) }
        };
        let plain_max = room.most().saturating_mul(2).saturating_add(PLAIN_SLACK);
        let backup =
            Backup::read_within(Arc::clone(self.context().directory.disk()), file, plain_max).map_err(failed)?;
        let mut bytes = 0;
        let measured = backup.for_each(&Selection::default(), |found| {
            bytes += found.record.encoded_len() as u64;
            Ok(ControlFlow::Continue(()))
        });
        match measured {
            // The restore has its own words for a backup that is cut.
            Err(InspectError::Backup { source, .. }) if source.kind() == ErrorKind::UnexpectedEof => {}
            measured => measured.map_err(failed)?,
        }
        room.resize(bytes).map_err(RestoreError::Limit)?;
        let mut consumers = Vec::new();
        for consumer in backup.consumers().map_err(failed)?.values() {
            // One that cannot be read counts as an ordinary one.
            let config = json::decode_fields(consumer["config"].to_string().as_bytes(), "ConsumerConfig");
            consumers.push(config.unwrap_or_default());
        }
        let present = (ConsumerCounts::default(), std::iter::empty());
        self.admit_consumers(config, present, &consumers).map_err(RestoreError::Limit)?;
        Ok((backup, bytes))
    }

    /// Makes a stream of a backup that was admitted, with its consumers. This takes as long as the backup is large, so the changes of
    /// the account are not locked; its restores are.
    ///
    /// # Errors
    /// The backup is damaged or cut, or the disk fails.
    pub(super) fn prepare_restore(
        &self,
        backup: &Backup,
        config: StreamConfig,
        created: Timestamp,
    ) -> Result<PreparedStream, RestoreError> {
        let context = self.context();
        let directory = &context.directory;
        self.check_consumers_of(backup, &config)?;
        let now = context.clock.wall();
        let meta = stream_meta(&config, created);
        let store_config = context.storage().store_config(&config);
        let restore = Restore { directory, account: self.name(), meta: &meta, config: store_config, now };
        let store = match config.storage {
            StorageType::File => PreparedStore::File(Box::new(restore.prepare(backup)?)),
            StorageType::Memory => {
                let mut store = Box::new(MemoryStore::new(restore.config.clone()));
                let consumers = restore.fill_memory(&mut *store, backup)?.into_iter();
                let consumers = consumers.map(|consumer| self.consumer_parts(&config, consumer));
                PreparedStore::Memory(store, consumers.collect::<Result<_, _>>()?)
            }
        };
        Ok(PreparedStream { config, created, store })
    }

    /// Admits the consumers of a deleted stream. The caller has taken the room for its messages.
    ///
    /// # Errors
    /// They exceed a limit, or the disk fails.
    pub(super) fn prepare_undeletion(
        &self,
        kept: &KeptStream,
        (config, created): (StreamConfig, Timestamp),
    ) -> Result<PreparedStream, ApiError> {
        let found = kept.directory.consumers(&kept.account, &kept.name);
        let found = found.map_err(|error| ErrorCode::StreamRestore.because(error))?.into_iter();
        // One that cannot be read counts as an ordinary one.
        let stored = found.map(|found| read_stored_consumer(&found.meta.ok()?).ok());
        let consumers: Vec<_> = stored.map(|stored| stored.map(|it| it.config).unwrap_or_default()).collect();
        self.admit_consumers(&config, (ConsumerCounts::default(), std::iter::empty()), &consumers)?;
        Ok(PreparedStream { config, created, store: PreparedStore::Kept(kept.directory.clone()) })
    }

    /// Checks the consumers of a backup before anything is written.
    fn check_consumers_of(&self, backup: &Backup, stream: &StreamConfig) -> Result<(), RestoreError> {
        let server = self.context().settings().limits;
        for (name, value) in backup.consumers()? {
            let refused = |problem: String| RestoreError::Consumer { name: name.clone(), problem };
            let read = jetstream_api::read_consumer_config(value["config"].to_string().as_bytes());
            let (config, unsupported) = read.map_err(|problem| refused(problem.to_string()))?;
            // In files it stays offline with its settings. In memory it would run without those that this version does not know.
            if let Some(reason) = unsupported.filter(|_| stream.storage == StorageType::Memory) {
                return Err(refused(reason));
            }
            let checked = self.policy().select(stream.num_replicas).and_then(|(account, _)| {
                check_restored_consumer(&name, &config, ConsumerContext { server, account, stream, is_pedantic: false })
            });
            checked.map_err(|error| refused(error.description))?;
        }
        Ok(())
    }

    /// Opens a prepared stream, which the caller enters in the account; the changes of the account are locked. Durable on
    /// return.
    ///
    /// # Errors
    /// The disk fails. Then there is no such stream.
    pub(super) fn place_restored(
        self: &Arc<Self>,
        prepared: PreparedStream,
        batch: &mut Batch,
    ) -> Result<Arc<StreamOwner>, RestoreError> {
        let PreparedStream { config, created, store } = prepared;
        match store {
            PreparedStore::File(prepared) => {
                prepared.place()?;
                Ok(recover::open_unlisted(self.context(), self, config, created, batch)?)
            }
            PreparedStore::Kept(kept) => {
                self.context().storage().undelete(&kept, self.name(), &config, created)?;
                Ok(recover::open_unlisted(self.context(), self, config, created, batch)?)
            }
            PreparedStore::Memory(store, consumers) => self.place_in_memory(*store, consumers, config, created, batch),
        }
    }

    fn place_in_memory(
        self: &Arc<Self>,
        store: MemoryStore,
        consumers: Vec<ConsumerParts>,
        config: StreamConfig,
        created: Timestamp,
        batch: &mut Batch,
    ) -> Result<Arc<StreamOwner>, RestoreError> {
        let context = self.context();
        let account = self.name().to_owned();
        let domain = context.settings().domain.clone();
        let parts = StreamParts { config, created, account, domain, store: Box::new(store) };
        let stream = Stream::open(parts, context.clock.wall())?;
        let footprint = stream.footprint();
        let owner = StreamOwner::new(stream, Arc::clone(self));
        self.usage().count(owner.usage(), StorageType::Memory, footprint);
        for parts in consumers {
            let name = parts.config.name.clone();
            let added = owner.with_stream(batch, |stream, turn| stream.add_consumer(parts, turn));
            added.unwrap_or(Ok(())).map_err(|error| RestoreError::Consumer { name, problem: error.description })?;
        }
        Ok(owner)
    }

    fn consumer_parts(&self, stream: &StreamConfig, consumer: RestoredConsumer) -> Result<ConsumerParts, RestoreError> {
        let RestoredConsumer { name, config, created, state } = consumer;
        let read = json::decode_fields::<ConsumerConfig>(&config, "ConsumerConfig");
        let mut config =
            read.map_err(|problem| RestoreError::Consumer { name: name.clone(), problem: problem.to_string() })?;
        config.name = name;
        let durability = self.context().storage().store_config(stream).durability;
        let mut store = MemoryConsumerStore::new(consumer_store_config(&config, durability));
        if let Some(state) = state {
            store.force_update(state)?;
        }
        Ok(ConsumerParts { config, created, store: Box::new(store) })
    }
}
