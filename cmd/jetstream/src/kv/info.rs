//! `nats-rs kv info`, and buckets as people see them.

use client::KeyValue;
use clock::plain_duration;
use cmd_base::audience;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Fields, View};
use cmd_base::quantity;
use jetstream_api::StreamInfo;
use jetstream_api::key_value::STREAM_PREFIX;
use serde::Serialize;

use crate::stream::info::{cluster_block, pairs, upstream_block};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
}

/// A bucket: what it is for programs, with the stream that holds it.
#[derive(Debug, Serialize)]
pub(super) struct BucketStatus {
    bucket: String,
    values: u64,
    bytes: u64,
    history: i64,
    /// How long values are kept, in nanoseconds; 0 for ever.
    ttl: i64,
    is_compressed: bool,
    /// How long markers of expired keys live, in nanoseconds; 0 without markers.
    marker_ttl: i64,
    stream: StreamInfo,
}

/// Shows a bucket.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let info = KeyValue::open(&jetstream, &args.bucket).await?.info().clone();
    if super::copied_ttls::are_missing(&info.config, &jetstream).await {
        let edit = cmd_base::shell::Command::new(["kv", "edit"]).name(&args.bucket);
        invocation
            .remark(&format!("Copied markers and keys with a TTL never expire in this bucket; to change that: {edit}"));
    }
    Ok(invocation.output.show(&BucketStatus::of(&args.bucket, info))?)
}

impl BucketStatus {
    pub(super) fn of(bucket: &str, info: StreamInfo) -> Self {
        Self {
            bucket: bucket.to_owned(),
            values: info.state.messages,
            bytes: info.state.bytes,
            history: info.config.max_msgs_per_subject,
            ttl: info.config.max_age.get(),
            is_compressed: info.config.compression != jetstream_api::StoreCompression::None,
            marker_ttl: info.config.subject_delete_marker_ttl.get(),
            stream: info,
        }
    }
}

impl View for BucketStatus {
    fn view(&self) -> Vec<Block> {
        let config = &self.stream.config;
        let ttl = config.max_age;
        let marker = config.subject_delete_marker_ttl;
        let republish = config.republish.as_ref();
        let notes = config.metadata.iter().filter(|(key, _)| !key.starts_with("_nats."));
        let origin = |name: &str| name.strip_prefix(STREAM_PREFIX).unwrap_or(name).to_owned();
        let sources = config.sources.iter().map(|source| origin(&source.name)).collect::<Vec<_>>().join(", ");
        let created = audience::moment(self.stream.created);
        let fields = Fields::titled("Configuration")
            .row_if("Description", &config.description)
            .row("Values Stored", quantity::count(self.values))
            .row("Bucket Size", quantity::bytes(self.bytes))
            .row("History Kept", self.history)
            .row("Maximum Bucket Size", quantity::limit(config.max_bytes, quantity::exact_bytes))
            .row("Maximum Value Size", quantity::limit(i64::from(config.max_msg_size), quantity::exact_bytes))
            .row("Maximum Age", ttl.positive().map_or_else(|| "unlimited".to_owned(), plain_duration))
            .row("Per-Key TTL", if config.allow_msg_ttl { "yes" } else { "no" })
            .row_if("Marker TTL", marker.positive().map_or_else(String::new, plain_duration))
            .row("Storage", config.storage)
            .row("Compressed", if self.is_compressed { "yes" } else { "no" })
            .row("Replicas", config.num_replicas)
            .row("Stream", &config.name)
            .row_if("Mirror of", config.mirror.as_ref().map_or_else(String::new, |mirror| origin(&mirror.name)))
            .row_if("Sources", sources)
            .row_if("Republish", republish.map_or_else(String::new, |rule| format!("{} to {}", rule.src, rule.dest)))
            .row_if("Metadata", pairs(&notes.map(|(key, value)| (key.clone(), value.clone())).collect()));
        let mut blocks = vec![
            Block::sentence(format!("Key-value bucket {}, created {created}", self.bucket)),
            Block::Fields(fields),
        ];
        blocks.extend(self.stream.cluster.as_ref().and_then(cluster_block));
        blocks.extend(upstream_block(self.stream.mirror.as_ref(), &self.stream.sources));
        blocks
    }
}
