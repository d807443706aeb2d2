//! `nats-rs kv purge`.

use std::time::Duration;

use client::{KeyValue, KeyValueScope};
use cmd_base::argument;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use jetstream_api::key_value::Operation;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
    /// Key
    #[arg(required_unless_present = "all")]
    key: Option<String>,
    /// All keys of the bucket; with a key that contains wildcards, all matching keys
    #[arg(long)]
    all: bool,
    /// TTL of the delete markers; the bucket needs --marker-ttl
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    ttl: Option<Duration>,
    #[command(flatten)]
    guard: Guard,
}

/// Deletes keys with their history.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let bucket = KeyValue::open(&jetstream, &args.bucket).await?;
    let keys = match &args.key {
        Some(key) if !args.all => vec![key.clone()],
        filter => {
            let filters: Vec<String> = filter.iter().cloned().collect();
            let entries = bucket.entries(&filters, KeyValueScope::Last, true).await?;
            entries.into_iter().filter(|entry| entry.operation == Operation::Put).map(|entry| entry.key).collect()
        }
    };
    let what = match keys.as_slice() {
        [key] => format!("the key {} > {key}", args.bucket),
        keys => format!("{} of the bucket {}", counted(keys.len() as u64, "key"), args.bucket),
    };
    if args.guard.allows(invocation, &format!("Purge {what}?")).await? {
        for (done, key) in keys.iter().enumerate() {
            bucket.purge(key, args.ttl).await.map_err(|error| match CommandError::from(error) {
                error if done == 0 => error,
                error => error.hint(format!("the command has purged {} before {key}", counted(done as u64, "key"))),
            })?;
        }
    }
    let change_report = ChangeReport::new("purge", args.guard.is_dry(), format!("purged {what}"))
        .with("bucket", args.bucket.clone())
        .with("keys", keys)
        .of_ours();
    Ok(invocation.output.show(&change_report)?)
}
