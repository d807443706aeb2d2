//! `nats-rs kv compact`.

use std::time::Duration;

use client::{KeyValue, KeyValueScope};
use cmd_base::argument;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::quantity::counted;
use futures_util::{StreamExt, TryStreamExt, stream};
use jetstream_api::key_value::Operation;
use jetstream_api::request::PurgeRequest;

/// A server runs the purges of a stream one after the other, and the last of these must still end within the timeout.
const PURGES_AT_ONCE_MAX: usize = 16;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
    /// Keep the delete markers of keys deleted within this time, so that watchers receive them
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "30m")]
    older_than: Duration,
    #[command(flatten)]
    guard: Guard,
}

/// Takes away the history of deleted keys.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let bucket = KeyValue::open(&jetstream, &args.bucket).await?;
    let mut gone = bucket.entries(&[], KeyValueScope::Last, true).await?;
    gone.retain(|entry| entry.operation != Operation::Put);
    let what = format!("{} of the bucket {}", counted(gone.len() as u64, "deleted key"), args.bucket);
    let mut removed = 0;
    if args.guard.allows(invocation, &format!("Delete the history of {what}?")).await? {
        let now = clock::Clock::real().wall();
        let purges = stream::iter(&gone).map(|entry| {
            let is_young = !args.older_than.is_zero() && now.since(entry.created) < args.older_than;
            let first_kept = if is_young { entry.revision } else { entry.revision.saturating_add(1) };
            bucket.remove_before(&entry.key, first_kept)
        });
        let mut purges = purges.buffer_unordered(PURGES_AT_ONCE_MAX);
        while let Some(count) = purges.try_next().await? {
            removed += count;
        }
    } else {
        jetstream.dry_run_purge(&bucket.info().config.name, &PurgeRequest::default()).await?;
    }
    let change_report = ChangeReport::new("compact", args.guard.is_dry(), format!("deleted the history of {what}"))
        .with("bucket", args.bucket.clone())
        .with("keys", gone.len() as u64)
        .with("messages", removed)
        .of_ours();
    Ok(invocation.output.show(&change_report)?)
}
