//! The file work of requests to a standalone stream, which a host can do while the runner takes messages.
//!
//! The host keeps other changes, conversions and the end of the stream out from the start of a job until the command that uses its
//! result. Otherwise the job could write into the directory of a replica, or of the next stream of this name. A command whose job
//! was not run does the work itself.

use std::sync::Arc;

use clock::Timestamp;
use jetstream::consumer_store_config;
use jetstream_api::{ApiError, ConsumerConfig, ErrorCode, StorageType, StreamConfig};
use jetstream_replica::{consumer_meta, stream_meta};
use store::{ConsumerLocation, ConsumerStoreConfig, FileConsumerStore, StoreDirectory};

use crate::{Generation, Host};

/// A consumer that a request creates.
pub struct NewConsumer {
    pub(crate) config: ConsumerConfig,
    /// When the request was checked.
    pub(crate) checked_in: Generation,
    /// When it was first created, if it is created again after a loss.
    pub(crate) created: Option<Timestamp>,
    pub(crate) files: Option<(Timestamp, FileConsumerStore)>,
}

/// Creates the files of a [`NewConsumer`].
#[must_use]
pub struct ConsumerCreation {
    directory: StoreDirectory,
    location: ConsumerLocation,
    store: ConsumerStoreConfig,
    created: Timestamp,
}

/// Writes the next configuration of a stream.
#[must_use]
pub struct ConfigWrite {
    directory: StoreDirectory,
    account: String,
    config: Arc<StreamConfig>,
    created: Timestamp,
}

/// The result of a [`ConfigWrite`].
#[derive(Debug)]
#[must_use]
pub struct ConfigWritten(pub(crate) Arc<StreamConfig>);

impl From<(ConsumerConfig, Generation)> for NewConsumer {
    fn from((config, checked_in): (ConsumerConfig, Generation)) -> Self {
        Self { config, checked_in, created: None, files: None }
    }
}

impl NewConsumer {
    /// Returns the settings of its store.
    pub(crate) fn store_config(&self, stream: &StreamConfig, host: &impl Host) -> ConsumerStoreConfig {
        consumer_store_config(&self.config, host.storage().store_config(stream).durability)
    }
}

impl ConsumerCreation {
    /// `None` if the consumer has its files already, or needs none.
    pub(crate) fn of(consumer: &NewConsumer, stream: &StreamConfig, host: &mut impl Host) -> Option<Self> {
        let config = &consumer.config;
        // Mirrors and sources create their consumers again after a restart.
        if consumer.files.is_some() || config.mem_storage || config.direct || stream.storage == StorageType::Memory {
            return None;
        }
        let directory = host.storage().directory;
        let created = consumer.created.unwrap_or(host.context().now.wall);
        let location = directory.consumer_location(host.names().0, &stream.name, &config.name);
        Some(Self { directory, location, store: consumer.store_config(stream, host), created })
    }

    /// Creates the files. They are durable after the next commit of the journal.
    ///
    /// # Errors
    /// 10104 if they cannot be created.
    pub fn run(self, consumer: &mut NewConsumer) -> Result<(), ApiError> {
        let made =
            self.directory.create_consumer(self.location, self.store, &consumer_meta(&consumer.config, self.created));
        consumer.files = Some((self.created, made.map_err(|error| ErrorCode::ConsumerStoreFailed.because(error))?));
        Ok(())
    }
}

impl ConfigWrite {
    /// `None` for a stream in memory.
    pub(crate) fn of(config: &StreamConfig, created: Timestamp, host: &impl Host) -> Option<Self> {
        (config.storage == StorageType::File).then(|| {
            let storage = host.storage();
            let account = host.names().0.to_owned();
            let directory = storage.directory.with_durability(storage.durability);
            Self { directory, account, config: Arc::new(config.clone()), created }
        })
    }

    /// Writes it durably. The result goes to [`StreamRunner::handle_config_written`](crate::StreamRunner::handle_config_written).
    ///
    /// # Errors
    /// 10069 if it cannot be written; the old one stays.
    pub fn run(self) -> Result<ConfigWritten, ApiError> {
        let written =
            self.directory.update_stream(&self.account, &self.config.name, &stream_meta(&self.config, self.created));
        written.map(|()| ConfigWritten(self.config)).map_err(|error| ErrorCode::StreamUpdate.because(error))
    }
}
