//! [`OpenedStream`]: the one way in which the files of a standalone stream become a stream with its consumers.

use std::collections::BTreeMap;

use clock::Timestamp;
use jetstream_api::{StreamConfig, read_stored_consumer};
use store::{FileStore, StoreConfig, StoreDirectory};

use super::{Stream, StreamParts};
use crate::{ConsumerParts, StreamContext};

/// Where a standalone stream is on disk, and how it runs.
#[derive(Debug)]
pub struct StreamOnDisk<'a> {
    pub directory: &'a StoreDirectory,
    pub account: &'a str,
    pub config: StreamConfig,
    pub created: Timestamp,
    pub domain: Option<String>,
    /// The settings of its store. Its consumers have the same durability.
    pub store: StoreConfig,
    /// Whether the store drops the messages that have expired before anything reads them. Otherwise the stream expires them.
    pub drops_expired: bool,
}

/// A stream that was read from disk.
pub struct OpenedStream {
    /// The stream, with the consumers that can run.
    pub stream: Stream,
    /// The consumers that have files and cannot run, each with the reason.
    pub offline_consumers: BTreeMap<String, String>,
    /// Why its metadata could not get a second copy, or be encrypted. The stream runs all the same.
    pub metadata_error: Option<store::Error>,
}

impl OpenedStream {
    /// Opens the messages and the consumers, and finishes what a crash has interrupted.
    ///
    /// # Errors
    /// The disk fails, or the keys do not fit.
    pub fn from_disk(on_disk: StreamOnDisk<'_>, context: &mut StreamContext<'_>) -> Result<Self, store::Error> {
        let StreamOnDisk { directory, account, config, created, domain, store: settings, drops_expired } = on_disk;
        let name = config.name.clone();
        let first_seq = config.first_seq;
        // Only the stream can write delete markers, and age messages without the wall clock.
        let drops_expired =
            drops_expired && config.subject_delete_marker_ttl.is_zero() && context.environment.clock_doubt().is_none();
        let now = if drops_expired { context.now.wall } else { Timestamp::EPOCH };
        let open_store =
            || FileStore::open(directory.stream_location(account, &name), settings.clone(), now).map(FileStore::boxed);
        let mut store = open_store()?;
        let secured = directory.secure_stream(account, &name);
        if matches!(secured, Ok(true)) {
            // The state of the store is sealed with the key that the metadata has just got.
            drop(store);
            store = open_store()?;
        }
        let parts = StreamParts { config, created, account: account.to_owned(), domain, store };
        let mut stream = Stream::open(parts, context.now.wall)?;
        if stream.last_seq() == 0 {
            // A crash may have come before a new stream was given its first sequence.
            stream.begin_at(first_seq)?;
        }
        let mut offline_consumers = BTreeMap::new();
        for found in directory.consumers(account, &name)? {
            let location = directory.consumer_location(account, &name, &found.name);
            let parts = ConsumerParts::open(&found, location, settings.durability);
            if parts.as_ref().is_ok_and(|parts| parts.store.is_log_damaged()) {
                let what = format!("may repeat deliveries of the consumer '{}', whose log is damaged", found.name);
                tracing::error!("JetStream stream '{account} > {name}' {what}");
                stream.store.record_other_damage(what);
            }
            let stored = || read_stored_consumer(found.meta.as_ref().ok()?).ok();
            if let Err(reason) = &parts
                && stored().is_none_or(|stored| stored.unsupported.is_none())
            {
                let what = format!("could not open the files of the consumer '{}' at its start: {reason}", found.name);
                stream.store.record_other_damage(what);
            }
            let added = parts.and_then(|parts| stream.add_consumer(parts, context).map_err(|error| error.description));
            if let Err(reason) = added {
                // Otherwise a stream with interest retention would remove the messages that only this consumer needs.
                stream.record_absent_consumer();
                offline_consumers.insert(found.name, reason);
            }
        }
        stream.remove_settled(context);
        Ok(Self { stream, offline_consumers, metadata_error: secured.err() })
    }
}
