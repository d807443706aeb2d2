//! The settings of a bucket as flags, under the names of the official tool.

use cmd_base::argument::span;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jetstream_api::key_value::{BucketConfig, BucketName};
use jetstream_api::{ExternalStream, Nanos, StreamConfig, StreamSource};

use crate::bucket_flags::{BucketFlags, StorageFlag, history, set, value_size};
use crate::stream::config_flags::RepublishFlags;

/// Settings of new and old buckets.
#[derive(Debug, clap::Args)]
pub(super) struct SettingFlags {
    #[command(flatten)]
    bucket: BucketFlags,
    /// Number of values kept per key, 1 to 64
    #[arg(long, value_name = "COUNT", value_parser = history)]
    history: Option<u8>,
    /// Allow a TTL per key, and keep delete markers for this long
    #[arg(long, value_name = "DURATION", value_parser = span)]
    marker_ttl: Option<Nanos>,
    /// Maximum value size
    #[arg(long, value_name = "SIZE", value_parser = value_size, allow_hyphen_values = true)]
    max_value_size: Option<i32>,
    #[command(flatten)]
    republish: RepublishFlags,
    /// Source bucket; can be repeated
    #[arg(long = "source", id = "collected", value_name = "BUCKET")]
    sources: Vec<String>,
}

/// Settings that only a new bucket can have.
#[derive(Debug, clap::Args)]
pub(super) struct OriginFlags {
    #[command(flatten)]
    storage: StorageFlag,
    /// Bucket to mirror
    #[arg(long, value_name = "BUCKET")]
    mirror: Option<String>,
    /// JetStream domain of the bucket to mirror
    #[arg(long, value_name = "DOMAIN", requires = "mirror")]
    mirror_domain: Option<String>,
}

impl SettingFlags {
    /// The configuration of a new bucket's stream.
    pub(super) fn new_stream(&self, name: &BucketName, origin: &OriginFlags) -> Result<StreamConfig, CommandError> {
        let external =
            |domain: &String| ExternalStream { api: format!("$JS.{domain}.API"), ..ExternalStream::default() };
        let config = BucketConfig {
            description: self.bucket.description.clone().unwrap_or_default(),
            history: self.history.unwrap_or(1),
            ttl: self.bucket.ttl(),
            value_len_max: self.max_value_size,
            bytes_max: self.bucket.max_bucket_size,
            storage: origin.storage.storage.unwrap_or_default(),
            replicas: self.bucket.new_replicas()?,
            placement: self.bucket.placement(),
            is_compressed: self.bucket.is_compressed().unwrap_or(false),
            republish: self.republish.given(),
            mirror: origin.mirror.as_ref().map(|mirror| StreamSource {
                name: mirror.clone(),
                external: origin.mirror_domain.as_ref().map(external),
                ..StreamSource::default()
            }),
            sources: self.sources(),
            marker_ttl: None,
            metadata: self.bucket.notes(),
        };
        let mut config = config.to_stream(name).map_err(CommandError::usage_of)?;
        self.set_marker_ttl(&mut config);
        Ok(config)
    }

    /// A mirror cannot write markers. It gets those of its origin, with their TTLs.
    fn set_marker_ttl(&self, config: &mut StreamConfig) {
        let Some(ttl) = self.marker_ttl else { return };
        config.allow_msg_ttl |= !ttl.is_zero();
        if config.mirror.is_none() {
            config.subject_delete_marker_ttl = ttl;
        }
    }

    /// Prints a note if `--marker-ttl` does not decide how long this bucket keeps markers.
    pub(super) fn remark_unused(&self, config: &StreamConfig, invocation: &Invocation) {
        if self.marker_ttl.is_some() && config.mirror.is_some() {
            invocation.remark("A mirror keeps markers as long as its origin does; set --marker-ttl there");
        }
    }

    /// Puts what the flags say over the configuration of a bucket's stream.
    pub(super) fn apply(&self, name: &BucketName, config: &mut StreamConfig) -> Result<(), CommandError> {
        self.bucket.apply(config);
        set(&mut config.max_msgs_per_subject, self.history.map(i64::from));
        set(&mut config.max_msg_size, self.max_value_size);
        self.set_marker_ttl(config);
        if let Some(republish) = self.republish.given() {
            config.republish = Some(republish);
        }
        let added = BucketConfig { sources: self.sources(), ..BucketConfig::default() };
        config.sources.extend(added.to_stream(name).map_err(CommandError::usage_of)?.sources);
        Ok(())
    }

    fn sources(&self) -> Vec<StreamSource> {
        self.sources.iter().map(|name| StreamSource { name: name.clone(), ..StreamSource::default() }).collect()
    }
}
