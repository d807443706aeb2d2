//! The settings that key-value buckets and object stores share, under the names of the official tool.

use std::collections::BTreeMap;
use std::time::Duration;

use cmd_base::argument::{self, WordList, all_words, pair, size_limit, span, storage};
use cmd_base::error::CommandError;
use cmd_base::words::one_of;
use jetstream_api::owner::OWNER_KEY;
use jetstream_api::{Nanos, Placement, StorageType, StoreCompression, StreamConfig};

/// Settings of a bucket.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Bucket")]
pub(crate) struct BucketFlags {
    /// Description
    #[arg(long, value_name = "TEXT")]
    pub description: Option<String>,
    /// Maximum age of values
    #[arg(long, value_name = "DURATION", value_parser = span, allow_hyphen_values = true)]
    pub ttl: Option<Nanos>,
    /// Maximum size of the bucket, in bytes
    #[arg(long, value_name = "SIZE", value_parser = size_limit, allow_hyphen_values = true)]
    pub max_bucket_size: Option<i64>,
    /// Number of replicas
    #[arg(long, value_name = "COUNT")]
    pub replicas: Option<i64>,
    /// Required server tag; can be repeated, and '' removes all
    #[arg(long, value_name = "TAG", value_parser = argument::words_or_none)]
    pub tags: Vec<WordList>,
    /// Cluster to place the stream in
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
    /// Compress stored data
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub compress: Option<bool>,
    #[arg(long, hide = true, conflicts_with = "compress")]
    no_compress: bool,
    /// Metadata as KEY=VALUE; can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = pair)]
    pub metadata: Vec<(String, String)>,
}

/// Where a new bucket is kept.
#[derive(Debug, clap::Args)]
pub(crate) struct StorageFlag {
    /// Storage: file or memory
    #[arg(long, value_name = "WHERE", value_parser = one_of(&["file", "memory"], storage))]
    pub storage: Option<StorageType>,
}

impl BucketFlags {
    /// How long values are kept, if at all limited.
    pub(crate) fn ttl(&self) -> Option<Duration> {
        self.ttl.and_then(Nanos::positive)
    }

    /// Whether data is compressed.
    pub(crate) fn is_compressed(&self) -> Option<bool> {
        if self.no_compress { Some(false) } else { self.compress }
    }

    /// On which servers it lies.
    pub(crate) fn placement(&self) -> Option<Placement> {
        let is_given = self.cluster.is_some() || !self.tags.is_empty();
        is_given.then(|| Placement {
            cluster: self.cluster.clone().unwrap_or_default(),
            tags: all_words(&self.tags),
            ..Placement::default()
        })
    }

    /// The number of copies of a new bucket.
    pub(crate) fn new_replicas(&self) -> Result<u8, CommandError> {
        u8::try_from(self.replicas.unwrap_or(1)).map_err(|_| CommandError::usage("--replicas must be from 1 to 5"))
    }

    pub(crate) fn notes(&self) -> BTreeMap<String, String> {
        self.metadata.iter().cloned().collect()
    }

    /// Puts what the flags say over the configuration of a bucket's stream.
    pub(crate) fn apply(&self, config: &mut StreamConfig) {
        set(&mut config.description, self.description.clone());
        set(&mut config.max_bytes, self.max_bucket_size);
        set(&mut config.num_replicas, self.replicas);
        if let Some(ttl) = self.ttl {
            config.max_age = ttl;
            let window = Nanos::from(jetstream_api::DUPLICATE_WINDOW_DEFAULT);
            config.duplicate_window = if ttl.is_zero() || ttl > window { window } else { ttl };
        }
        if let Some(placement) = self.placement() {
            config.placement = Some(placement).filter(|placement| *placement != Placement::default());
        }
        if let Some(is_compressed) = self.is_compressed() {
            config.compression = if is_compressed { StoreCompression::S2 } else { StoreCompression::None };
        }
        if !self.metadata.is_empty() {
            config.metadata.retain(|key, _| key.starts_with("_nats.") || key == OWNER_KEY);
            config.metadata.extend(self.notes());
        }
    }
}

/// Overwrites a field if a value is given.
pub(crate) fn set<T>(field: &mut T, value: Option<T>) {
    if let Some(value) = value {
        *field = value;
    }
}

/// Reads a number of kept values.
pub(crate) fn history(text: &str) -> Result<u8, String> {
    match text.parse::<u8>() {
        Ok(count) if (1..=jetstream_api::key_value::HISTORY_MAX).contains(&count) => Ok(count),
        Ok(_) | Err(_) => Err("a number from 1 to 64".to_owned()),
    }
}

/// Reads the longest value allowed.
pub(crate) fn value_size(text: &str) -> Result<i32, String> {
    i32::try_from(size_limit(text)?).map_err(|_| "at most 2 GiB".to_owned())
}
