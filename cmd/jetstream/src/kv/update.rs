//! `nats-rs kv update`.

use client::KeyValue;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::put::Stored;
use super::ttl::TtlFlag;
use super::value::value;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
    /// Key
    key: String,
    /// Value; read from standard input if empty
    value: String,
    /// Expected revision of the key; 0: the key must not exist
    revision: u64,
    #[command(flatten)]
    ttl: TtlFlag,
}

/// Stores a value behind another.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    // The revision follows the value, which therefore cannot be left out.
    let given = Some(args.value.as_str()).filter(|text| !text.is_empty());
    let value = value(given, invocation.personality()).await?;
    let jetstream = invocation.jetstream().await?;
    let bucket = KeyValue::open(&jetstream, &args.bucket).await?;
    let (revision, history_erased) = args.ttl.store(&bucket, &args.key, value, Some(args.revision), invocation).await?;
    let stored = Stored {
        bucket: args.bucket.clone(),
        key: args.key.clone(),
        revision,
        history_erased,
        text: args.value.clone(),
    };
    Ok(invocation.output.show(&stored)?)
}
