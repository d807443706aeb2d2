//! `nats-rs kv add`.

use client::{Error, bucket_name};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jetstream_api::{ErrorCode, StreamConfig};

use super::copied_ttls;
use super::info::BucketStatus;
use super::settings::{OriginFlags, SettingFlags};
use crate::stream::info::created_text;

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
    args.settings.remark_unused(&config, invocation);
    let jetstream = invocation.jetstream().await?;
    let adds_ttls = copied_ttls::are_missing(&config, &jetstream).await;
    let wanted = StreamConfig { allow_msg_ttl: config.allow_msg_ttl || adds_ttls, ..config.clone() };
    let (info, is_new) = match jetstream.create_stream(&wanted).await {
        // Another tool or an earlier release may have made the same bucket without TTLs. Then that creation succeeds again.
        Err(Error::Api { error }) if adds_ttls && error.is(ErrorCode::StreamNameExist) => {
            jetstream.create_stream(&config).await?;
            let info = jetstream.update_stream(&wanted).await?;
            invocation.remark(&format!("The bucket {} already exists, and now allows TTLs", args.bucket));
            (info, false)
        }
        created => {
            let (info, is_new) = created?;
            if !is_new {
                invocation.remark(&format!("The bucket {} already exists with the same configuration", args.bucket));
            }
            (info, is_new)
        }
    };
    let history = format!("history {}", info.config.max_msgs_per_subject);
    let sentence = is_new.then(|| created_text(&format!("the bucket {}", args.bucket), vec![history], &info.config));
    Ok(invocation.output.show_or_say(&BucketStatus::of(&args.bucket, info), sentence)?)
}
