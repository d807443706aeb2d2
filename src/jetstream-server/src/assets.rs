//! Making, opening and removing what streams and consumers are kept in. What is asked for has been checked before.

use std::sync::Arc;

use clock::Timestamp;
use jetstream::{ConsumerParts, Stream, StreamContext, StreamParts, consumer_store_config, store_config};
use jetstream_api::{ApiError, ConsumerConfig, ErrorCode, StorageType, StreamConfig};
pub(crate) use jetstream_replica::{consumer_meta, stream_meta};
use server_core::Batch;
use store::{
    ConsumerStore, ConsumerStoreConfig, Durability, FileConsumerStore, FileStore, MemoryConsumerStore, MemoryStore,
    StoreConfig, StoreDirectory, StreamStore,
};

use super::JetStreamContext;
use super::account::{JsAccount, OfflineStream};
use super::settings::Settings;
use super::stream_owner::{Changing, Fate, MAINTENANCE_DELAY, Receipt, StreamOwner, not_leading};

/// How a stream's store is to be kept.
pub(super) fn stream_store_config(config: &StreamConfig, settings: &Settings) -> StoreConfig {
    let checkpoint_interval = Some(settings.checkpoint_interval);
    StoreConfig { checkpoint_interval, ..store_config(config, settings.keys.is_some(), settings.durability) }
}

/// How a consumer's store is to be kept.
pub(super) fn durability_of_consumer(stream: &StreamConfig, settings: &Settings) -> Durability {
    stream_store_config(stream, settings).durability
}

impl JetStreamContext {
    /// The parts of a stream in `account`, opened on `store`.
    ///
    /// # Errors
    /// The store can't be read.
    pub(super) fn open_stream(
        &self,
        account: &str,
        (config, created): (StreamConfig, Timestamp),
        store: Box<dyn StreamStore>,
    ) -> Result<Stream, store::Error> {
        let domain = self.settings().domain.clone();
        let parts = StreamParts { config, created, account: account.to_owned(), domain, store };
        Stream::open(parts, self.clock.wall())
    }
}

/// The files of a stream that is being made. Unless they are kept they go, also after a fault: nobody was told of them yet,
/// and they would take the name.
struct Unfinished<'a> {
    directory: &'a StoreDirectory,
    account: &'a str,
    name: &'a str,
    is_kept: bool,
}

impl Drop for Unfinished<'_> {
    fn drop(&mut self) {
        if !self.is_kept
            && let Err(error) = self.directory.delete_stream(self.account, self.name)
        {
            tracing::error!(
                "Cannot create JetStream stream '{} > {}', and some of its files remain: {error}",
                self.account,
                self.name
            );
        }
    }
}

impl JsAccount {
    /// Makes a stream and lets its subjects lead to it. Durable after the next commit of the journal.
    ///
    /// # Errors
    /// 10077 if its store can't be made.
    pub(crate) fn create_stream(
        self: &Arc<Self>,
        config: StreamConfig,
        batch: &mut Batch,
    ) -> Result<Arc<StreamOwner>, ApiError> {
        self.create_stream_at(config, self.context().clock.wall(), batch)
    }

    /// As [`JsAccount::create_stream`], with the creation time that a cluster has chosen.
    pub(crate) fn create_stream_at(
        self: &Arc<Self>,
        config: StreamConfig,
        created: Timestamp,
        batch: &mut Batch,
    ) -> Result<Arc<StreamOwner>, ApiError> {
        let made = self.make_stream(config, created);
        let owner = made.map_err(|error| ErrorCode::StreamStoreFailed.because(error))?;
        owner.start_sourcing(batch);
        // Maintenance syncs its files.
        owner.ask_maintenance(batch.now.wall + MAINTENANCE_DELAY);
        Ok(owner)
    }

    fn make_stream(
        self: &Arc<Self>,
        config: StreamConfig,
        created: Timestamp,
    ) -> Result<Arc<StreamOwner>, store::Error> {
        let context = self.context();
        let store_config = stream_store_config(&config, &context.settings());
        let (name, subjects) = (config.name.clone(), config.subjects.clone());
        let directory = context.directory();
        let mut unfinished = Unfinished { directory: &directory, account: self.name(), name: &name, is_kept: true };
        let store: Box<dyn StreamStore> = match config.storage {
            StorageType::Memory => Box::new(MemoryStore::new(store_config)),
            StorageType::File => {
                let location = directory.create_stream(self.name(), &name, &stream_meta(&config, created))?;
                unfinished.is_kept = false;
                Box::new(FileStore::create(location, store_config)?)
            }
        };
        let first_seq = config.first_seq;
        let mut stream = context.open_stream(self.name(), (config, created), store)?;
        stream.begin_at(first_seq)?;
        unfinished.is_kept = true;
        let owner = StreamOwner::new(stream, Arc::clone(self), Arc::clone(context));
        self.insert(Arc::clone(&owner));
        owner.subscribe(&subjects);
        Ok(owner)
    }

    /// Gives a stream another configuration, which has been checked against the one in force, and lets its subjects lead to it.
    ///
    /// What it says is durable on return, what follows from it (lower limits) with the receipt.
    ///
    /// # Errors
    /// 10069 if that can't be written; the old configuration stays in force.
    pub(crate) fn update_stream(
        &self,
        owner: &Arc<StreamOwner>,
        config: &StreamConfig,
        batch: &mut Batch,
    ) -> Result<Receipt, ApiError> {
        let old = owner.config();
        let ended = || ErrorCode::StreamNotFound.error();
        let directory = self.context().directory();
        let write = |config: &StreamConfig| match config.storage {
            StorageType::Memory => Ok(()),
            StorageType::File => {
                directory.update_stream(self.name(), owner.name(), &stream_meta(config, owner.created()))
            }
        };
        write(config).map_err(|error| ErrorCode::StreamUpdate.because(error))?;
        let update = |stream: &mut Stream, turn: &mut StreamContext<'_>| {
            stream.update(config.clone(), turn).map(|_| owner.receipt(stream))
        };
        let updated = owner.with_standalone(batch, update).ok_or_else(ended)?;
        if updated.is_err()
            && let Err(error) = write(&old)
        {
            tracing::error!(
                "JetStream stream '{} > {}' has a new configuration on disk: {error}",
                self.name(),
                owner.name()
            );
        }
        let receipt = updated?;
        self.record_updated(owner, &old, config);
        owner.subscribe(&config.subjects);
        Ok(receipt)
    }

    /// Ends a stream, with its consumers, and removes its files; whether it was there. Durable on return, unless nothing is
    /// synced.
    ///
    /// # Errors
    /// 10050 if the files can't be removed; the stream stays offline then, and can be deleted again.
    pub(crate) fn delete_stream(&self, name: &str, batch: &mut Batch) -> Result<bool, ApiError> {
        let Some(owner) = self.stream(name) else { return Ok(false) };
        if let Err(error) = owner.end(Fate::Delete, batch) {
            let (config, reason) = (Some((*owner.config()).clone()), format!("it can't be deleted: {error}"));
            self.insert_offline(name, OfflineStream { config, reason });
            return Err(ErrorCode::StreamDelete.because(error));
        }
        Ok(true)
    }

    /// Removes the files of a stream that can't be run. Durable on return.
    ///
    /// # Errors
    /// 10050 if they can't be removed; they are at the next start, then.
    pub(crate) fn delete_offline_stream(&self, name: &str) -> Result<(), ApiError> {
        let removed = self.context().directory().delete_stream(self.name(), name);
        removed.map_err(|error| ErrorCode::StreamDelete.because(error))?;
        self.remove_offline(name);
        Ok(())
    }
}

impl StreamOwner {
    /// Removes the files of a consumer that can't be run; whether there was one of this name. Durable on return.
    ///
    /// # Errors
    /// 10051 if they can't be removed; the consumer stays as it is.
    pub(crate) fn delete_offline_consumer(&self, name: &str, batch: &mut Batch) -> Result<bool, ApiError> {
        if !self.offline_consumers().contains_key(name) {
            return Ok(false);
        }
        // Otherwise the files may be those of the next stream or consumer of this name by now.
        let _changing = self.lock_changes();
        if self.is_retired() || !self.offline_consumers().contains_key(name) {
            return Ok(false);
        }
        // The stream has become a replica since the caller looked, and has the consumer in its state.
        if self.stream_id().is_some() {
            return Err(not_leading());
        }
        let directory = &self.account().context().directory;
        let location = directory.consumer_location(self.account().name(), self.name(), name);
        FileConsumerStore::remove(&location).map_err(|error| ErrorCode::StreamGeneral.because(error))?;
        if self.forget_offline_consumer(name) {
            self.with_stream(batch, |stream, turn| stream.record_no_absent_consumer(turn));
        }
        Ok(true)
    }

    /// Makes a consumer, and lets `then` look at it before it delivers anything. Durable after the next commit of the journal.
    ///
    /// # Errors
    /// 10104 if its store can't be made; 10059 if the stream has ended; 10008 if the checks under `changing` are outdated.
    pub(crate) fn create_consumer<T>(
        &self,
        changing: &Changing<'_>,
        config: ConsumerConfig,
        batch: &mut Batch,
        then: impl FnOnce(&mut Stream, &mut StreamContext<'_>) -> T,
    ) -> Result<T, ApiError> {
        if self.stream_id().is_some() {
            return self.create_replicated_consumer(changing, config, batch, then);
        }
        if !changing.is_current() {
            return Err(not_leading());
        }
        let refused = |error: store::Error| ErrorCode::ConsumerStoreFailed.because(error);
        let context = self.account().context();
        let created = context.clock.wall();
        let stream = self.config();
        let durability = durability_of_consumer(&stream, &context.settings());
        let store_config = consumer_store_config(&config, durability);
        let store = self.make_consumer_store(&config, store_config, created).map_err(refused)?;
        let name = config.name.clone();
        let added = self.with_standalone(batch, |stream, turn| {
            stream.add_consumer(ConsumerParts { config, created, store }, turn)?;
            // Where it starts has to be there after a crash.
            stream.with_consumer(&name, turn, |consumer, upstream, turn| {
                if let Some(request) = consumer.start_sync(upstream, turn) {
                    consumer.handle_synced(request.run(), upstream, turn);
                }
            });
            Ok(then(stream, turn))
        });
        // It may have delivered everything already, and nothing may follow.
        self.ask_maintenance(batch.now.wall + MAINTENANCE_DELAY);
        added.unwrap_or_else(|| Err(ErrorCode::StreamNotFound.error()))
    }

    fn make_consumer_store(
        &self,
        config: &ConsumerConfig,
        store_config: ConsumerStoreConfig,
        created: Timestamp,
    ) -> Result<Box<dyn ConsumerStore>, store::Error> {
        // Mirrors and sources ask anew after a restart.
        if config.mem_storage || config.direct || self.config().storage == StorageType::Memory {
            return Ok(Box::new(MemoryConsumerStore::new(store_config)));
        }
        let directory = &self.account().context().directory;
        let location = directory.consumer_location(self.account().name(), self.name(), &config.name);
        let meta = consumer_meta(config, created);
        Ok(Box::new(directory.create_consumer(location, store_config, &meta)?))
    }
}
