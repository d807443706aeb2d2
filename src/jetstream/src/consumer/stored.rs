//! Opening a consumer that was found on disk.

use jetstream_api::{StoredConfig, read_stored_consumer};
use protocol::Word;
use store::{ConsumerLocation, Durability, FileConsumerStore, FoundAsset};

use super::{ConsumerParts, consumer_store_config};

impl ConsumerParts {
    /// Reads a consumer's metadata, and opens its files at `location`.
    ///
    /// # Errors
    /// Why the consumer stays offline, as a sentence.
    pub fn open(found: &FoundAsset, location: ConsumerLocation, durability: Durability) -> Result<Self, String> {
        let meta = found.meta.as_ref().map_err(ToString::to_string)?;
        let StoredConfig { mut config, created, unsupported } =
            read_stored_consumer(meta).map_err(|problem| problem.to_string())?;
        if let Some(reason) = unsupported {
            return Err(reason);
        }
        if config.name.is_empty() {
            config.name.clone_from(&found.name);
        }
        if [&config.name, &config.durable_name, &config.deliver_subject].iter().any(|text| Word::new(text).is_none()) {
            return Err("its name or its deliver subject contains white space".to_owned());
        }
        let opened = FileConsumerStore::open(location, consumer_store_config(&config, durability));
        let (store, _) = opened.map_err(|error| error.to_string())?;
        Ok(Self { config, created, store: Box::new(store) })
    }
}
