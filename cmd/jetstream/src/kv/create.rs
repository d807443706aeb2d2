//! `nats-rs kv create`.

use std::time::Duration;

use client::KeyValue;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

use super::put::Stored;
use super::value::value;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
    /// Key
    key: String,
    /// Value; read from standard input if omitted
    value: Option<String>,
    /// TTL of the value; the bucket needs --marker-ttl
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    ttl: Option<Duration>,
}

/// Stores a value for a new key.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let value = value(args.value.as_deref(), invocation.personality()).await?;
    let jetstream = invocation.jetstream().await?;
    let revision = KeyValue::open(&jetstream, &args.bucket).await?.create(&args.key, value, args.ttl).await?;
    let text = args.value.clone().unwrap_or_default();
    let stored = Stored { bucket: args.bucket.clone(), key: args.key.clone(), revision, history_erased: false, text };
    Ok(invocation.output.show(&stored)?)
}
