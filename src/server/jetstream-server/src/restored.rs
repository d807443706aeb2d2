//! A backup becomes a stream of an account.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::Arc;

use clock::Timestamp;
use jetstream::{ConsumerCounts, ConsumerParts, Stream, StreamParts, consumer_store_config};
use jetstream_api::{
    ApiError, ConsumerConfig, ConsumerContext, ErrorCode, StorageType, StreamConfig, check_restored_consumer, json,
    read_stored_consumer,
};
use jetstream_node::Past;
use serde_json::Value;
use server_core::Batch;
use store::{ConsumerStore, KeptStream, MemoryConsumerStore, MemoryStore, StoreDirectory, StreamStore};
use store_backup::{BackupItem, Contents, ItemVisitor, Items, Prepared, Restore, RestoredConsumer};

use super::account::JsAccount;
use super::assets::stream_meta;
use super::quota::{RestoreRoom, no_room};
use super::recover;
use super::stream_owner::StreamOwner;

/// A restore takes room again after this many bytes of messages.
const ROOM_STEP: u64 = 256 << 10;

/// Why a backup doesn't become a stream.
#[derive(Debug, thiserror::Error)]
pub(super) enum RestoreError {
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
    pub(super) fn for_client(self, storage: StorageType) -> ApiError {
        match self {
            Self::Limit(error) => error,
            Self::Store(store::Error::Backup(error)) if error.kind() == ErrorKind::QuotaExceeded => no_room(storage),
            Self::Store(store::Error::Backup(error)) if error.kind() == ErrorKind::UnexpectedEof => {
                ErrorCode::StreamRestore.because("the backup was cut short")
            }
            Self::Store(store::Error::Backup(error)) => ErrorCode::StreamRestore.because(error),
            error @ (Self::Store(_) | Self::Consumer { .. }) => ErrorCode::StreamRestore.because(error),
        }
    }
}

/// Applies the limits of an account and the server to the items of a backup, before they are stored.
pub(super) struct BackupAdmission<'a> {
    account: &'a JsAccount,
    config: &'a StreamConfig,
    room: &'a RestoreRoom<'a>,
    pub(super) contents: Contents,
    /// The bytes for which it has room; `None` until the consumers are admitted.
    admitted_bytes: Option<u64>,
    /// Why it has ended the reading. A visitor can return only errors of the store.
    pub(super) refusal: Option<RestoreError>,
}

impl<'a> BackupAdmission<'a> {
    pub(super) fn new(account: &'a JsAccount, config: &'a StreamConfig, room: &'a RestoreRoom<'a>) -> Self {
        Self { account, config, room, contents: Contents::default(), admitted_bytes: None, refusal: None }
    }

    /// Passes the items to `visit`, as long as they are within the limits.
    pub(super) fn pass(&mut self, items: &mut Items<'_>, visit: &mut ItemVisitor<'_>) -> store::Result<()> {
        items(&mut |item| {
            self.contents.add(&item)?;
            let is_due = self.admitted_bytes.is_none_or(|bytes| self.contents.found.bytes > bytes + ROOM_STEP);
            if is_due && matches!(item, BackupItem::Message(_)) {
                self.admit()?;
            }
            visit(item)
        })?;
        self.admit()
    }

    fn admit(&mut self) -> store::Result<()> {
        let bytes = self.contents.found.bytes;
        let mut admitted = self.room.resize(bytes).map_err(RestoreError::Limit);
        if self.admitted_bytes.replace(bytes).is_none() {
            admitted = admitted.and_then(|()| self.account.check_consumers_of(&self.contents.consumers, self.config));
        }
        admitted.map_err(|refusal| store::Error::Backup(io::Error::other(self.refusal.insert(refusal).to_string())))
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
    Memory(Box<dyn StreamStore>, Vec<ConsumerParts>),
}

impl JsAccount {
    /// Makes a stream with its consumers aside, while the admitted items of a backup arrive. No other restore has this `id`,
    /// so nothing is locked meanwhile.
    ///
    /// # Errors
    /// The backup is damaged or cut, or the disk fails.
    pub(super) fn prepare_restore(
        &self,
        id: &str,
        items: &mut Items<'_>,
        config: StreamConfig,
        created: Timestamp,
    ) -> Result<PreparedStream, RestoreError> {
        let context = self.context();
        let directory = &context.directory;
        let now = context.clock.wall();
        let meta = stream_meta(&config, created);
        let store_config = context.storage().store_config(&config);
        let restore = Restore { directory, account: self.name(), meta: &meta, config: store_config, now };
        let store = match config.storage {
            StorageType::File => {
                PreparedStore::File(Box::new(restore.prepare_in(directory.stage_as(self.name(), id)?, items)?))
            }
            StorageType::Memory => {
                let mut store = MemoryStore::new(restore.config.clone()).boxed();
                let consumers = restore.fill_memory(&mut *store, items)?.into_iter();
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

    /// Checks the consumers of a backup before any message is written.
    fn check_consumers_of(
        &self,
        consumers: &BTreeMap<String, Value>,
        stream: &StreamConfig,
    ) -> Result<(), RestoreError> {
        let mut configs = Vec::new();
        let server = self.context().settings().limits;
        for (name, value) in consumers {
            let refused = |problem: String| RestoreError::Consumer { name: name.clone(), problem };
            let read = jetstream_api::read_consumer_config(value["config"].to_string().as_bytes());
            let (config, unsupported) = read.map_err(|problem| refused(problem.to_string()))?;
            // In files it stays offline with its settings. In memory it would run without those that this version does not know.
            if let Some(reason) = unsupported.filter(|_| stream.storage == StorageType::Memory) {
                return Err(refused(reason));
            }
            let checked = self.policy().select(stream.num_replicas).and_then(|(account, _)| {
                check_restored_consumer(name, &config, ConsumerContext { server, account, stream, is_pedantic: false })
            });
            checked.map_err(|error| refused(error.description))?;
            configs.push(config);
        }
        let present = (ConsumerCounts::default(), std::iter::empty());
        self.admit_consumers(stream, present, &configs).map_err(RestoreError::Limit)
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
            PreparedStore::Memory(store, consumers) => self.place_in_memory(store, consumers, config, created, batch),
        }
    }

    fn place_in_memory(
        self: &Arc<Self>,
        store: Box<dyn StreamStore>,
        consumers: Vec<ConsumerParts>,
        config: StreamConfig,
        created: Timestamp,
        batch: &mut Batch,
    ) -> Result<Arc<StreamOwner>, RestoreError> {
        let context = self.context();
        let account = self.name().to_owned();
        let domain = context.settings().domain.clone();
        let parts = StreamParts { config, created, account, domain, store };
        let stream = Stream::open(parts, context.clock.wall())?;
        let footprint = stream.footprint();
        let past = if self.context().is_clustered() { Past::MayHaveRun } else { Past::Known };
        let owner = StreamOwner::new(stream, past, Arc::clone(self));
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
