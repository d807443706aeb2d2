//! `nats-rs kv edit`.

use client::{KeyValue, bucket_name};
use cmd_base::edit::{Edit, EditFlags};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jetstream_api::StreamConfig;

use super::copied_ttls;
use super::info::BucketStatus;
use super::settings::SettingFlags;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
    /// Remove the mirror
    #[arg(long)]
    no_mirror: bool,
    #[command(flatten)]
    edit: EditFlags,
    #[command(flatten)]
    settings: SettingFlags,
}

/// Changes a bucket.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let info = KeyValue::open(&jetstream, &args.bucket).await?.info().clone();
    let name = bucket_name(&args.bucket)?;
    let mut wanted = info.config.clone();
    if args.no_mirror && wanted.mirror.take().is_some() {
        wanted.subjects = vec![name.subject(">")];
        wanted.mirror_direct = false;
    }
    args.settings.apply(&name, &mut wanted)?;
    args.settings.remark_unused(&wanted, invocation);
    wanted.allow_msg_ttl |= copied_ttls::are_missing(&wanted, &jetstream).await;
    let edit = Edit {
        name: format!("the bucket {}", args.bucket),
        old: info.config.clone(),
        wanted,
        unchanged: BucketStatus::of(&args.bucket, info),
        is_asked: false,
    };
    let change =
        async |wanted: StreamConfig| Ok(BucketStatus::of(&args.bucket, jetstream.update_stream(&wanted).await?));
    let check = async |wanted: &StreamConfig| jetstream.dry_run_update_stream(wanted).await;
    let removals = async |old: &StreamConfig, new: &StreamConfig| client::describe_removals(&jetstream, old, new).await;
    args.edit.run(edit, invocation, removals, check, change).await
}
