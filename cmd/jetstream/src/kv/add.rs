//! `nats-rs kv add`.

use client::bucket_name;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::info::BucketStatus;
use super::settings::{OriginFlags, SettingFlags};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
    #[command(flatten)]
    settings: SettingFlags,
    #[command(flatten)]
    origin: OriginFlags,
}

/// Creates a bucket.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let name = bucket_name(&args.bucket)?;
    let config = args.settings.new_stream(&name, &args.origin)?;
    let (info, is_new) = invocation.jetstream().await?.create_stream(&config).await?;
    if !is_new {
        invocation.remark(&format!("The bucket {} already exists with the same configuration", args.bucket));
    }
    Ok(invocation.output.show(&BucketStatus::of(&args.bucket, info))?)
}
