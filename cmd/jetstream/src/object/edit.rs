//! `nats-rs object edit`.

use client::ObjectStore;
use cmd_base::edit::{Edit, EditFlags};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jetstream_api::StreamConfig;

use super::info::StoreStatus;
use crate::bucket_flags::BucketFlags;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the store
    bucket: String,
    #[command(flatten)]
    edit: EditFlags,
    #[command(flatten)]
    settings: BucketFlags,
}

/// Changes an object store.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let info = ObjectStore::open(&jetstream, &args.bucket).await?.info().clone();
    let mut wanted = info.config.clone();
    args.settings.apply(&mut wanted);
    let edit = Edit {
        name: format!("the store {}", args.bucket),
        old: info.config.clone(),
        wanted,
        unchanged: StoreStatus::of(&args.bucket, info),
        is_asked: false,
    };
    let change =
        async |wanted: StreamConfig| Ok(StoreStatus::of(&args.bucket, jetstream.update_stream(&wanted).await?));
    let check = async |wanted: &StreamConfig| jetstream.dry_run_update_stream(wanted).await;
    let removals = async |old: &StreamConfig, new: &StreamConfig| client::describe_removals(&jetstream, old, new).await;
    args.edit.run(edit, invocation, removals, check, change).await
}
