//! `nats-rs object add`.

use client::bucket_name;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jetstream_api::object_store::ObjectStoreConfig;

use super::info::StoreStatus;
use crate::bucket_flags::{BucketFlags, StorageFlag};
use crate::stream::info::created_text;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the store
    bucket: String,
    #[command(flatten)]
    settings: BucketFlags,
    #[command(flatten)]
    storage: StorageFlag,
}

/// Creates an object store.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let name = bucket_name(&args.bucket)?;
    let settings = &args.settings;
    let config = ObjectStoreConfig {
        description: settings.description.clone().unwrap_or_default(),
        ttl: settings.ttl(),
        bytes_max: settings.max_bucket_size,
        storage: args.storage.storage.unwrap_or_default(),
        replicas: settings.new_replicas()?,
        placement: settings.placement(),
        is_compressed: settings.is_compressed().unwrap_or(false),
        metadata: settings.notes(),
    };
    let (info, is_new) = invocation.jetstream().await?.create_stream(&config.to_stream(&name)).await?;
    if !is_new {
        invocation.remark(&format!("The object store {} already exists with the same configuration", args.bucket));
    }
    let sentence = is_new.then(|| created_text(&format!("the object store {}", args.bucket), Vec::new(), &info.config));
    Ok(invocation.output.show_or_say(&StoreStatus::of(&args.bucket, info), sentence)?)
}
