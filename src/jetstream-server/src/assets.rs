//! Making, opening and removing what streams and consumers are kept in. What is asked for has been checked before.

use std::sync::Arc;

use clock::Timestamp;
use jetstream::{Stream, StreamParts, store_config};
use jetstream_api::{ApiError, ErrorCode, StorageType, StreamConfig};
pub(crate) use jetstream_node::NO_STORE;
use jetstream_node::{Fate, MAINTENANCE_DELAY};
pub(crate) use jetstream_replica::{consumer_meta, stream_meta};
use server_core::Batch;
use store::{Durability, FileStore, MemoryStore, StoreConfig, StoreDirectory, StreamStore};

use super::account::{JsAccount, OfflineStream};
use super::context::JetStreamContext;
use super::settings::Settings;
use super::stream_owner::StreamOwner;

/// The longest record of a memory stream on a single server: the most that a backup can hold.
const MEMORY_RECORD_LEN_MAX: usize = 256 << 20;

/// How a stream's store is to be kept.
pub(super) fn stream_store_config(config: &StreamConfig, settings: &Settings) -> StoreConfig {
    let checkpoint_interval = Some(settings.checkpoint_interval);
    let usual = store_config(config, settings.keys.is_some(), settings.durability);
    let is_local = config.storage == StorageType::Memory && !settings.is_clustered;
    let record_len_max = if is_local { MEMORY_RECORD_LEN_MAX } else { usual.record_len_max };
    StoreConfig { checkpoint_interval, record_len_max, ..usual }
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

/// The files of a stream that is being made. Unless they are kept they go, also after a fault: no client knows of them yet,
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
        owner.start(batch);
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
        let name = config.name.clone();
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
        let owner = StreamOwner::new(stream, Arc::clone(self));
        self.insert(Arc::clone(&owner));
        Ok(owner)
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
