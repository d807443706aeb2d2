//! `nats-rs kv revert`.

mod bucket;
mod history;
mod key;
mod row;

use client::{KeyValue, KeyValueScope};
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use jetstream_api::key_value::Operation;

use super::get::unknown;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
    /// Key
    #[arg(required_unless_present = "to")]
    key: Option<String>,
    /// Revision to restore
    #[arg(required_unless_present = "to")]
    revision: Option<u64>,
    /// Revert all keys to their state at this time, or this long ago; UTC unless it has a zone
    #[arg(long, value_name = "TIME", value_parser = argument::past, conflicts_with_all = ["key", "revision"])]
    to: Option<Timestamp>,
    #[command(flatten)]
    guard: Guard,
}

pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    match (args.to, &args.key, args.revision) {
        (Some(time), _, _) => bucket::run(&args.bucket, time, args.guard, invocation).await,
        (None, Some(key), Some(revision)) => revert_key(args, key, revision, invocation).await,
        (None, _, _) => Err(CommandError::usage("name a key and a revision, or a time with --to")),
    }
}

/// Stores an earlier value again, unless the key changes meanwhile.
async fn revert_key(args: &Args, key: &str, revision: u64, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let bucket = KeyValue::open(&jetstream, &args.bucket).await?;
    let history = bucket.entries(&[key.to_owned()], KeyValueScope::History, true).await?;
    let Some(latest) = history.last() else { return Err(unknown(&args.bucket, key)) };
    if bucket.info().config.max_msgs_per_subject <= 1 {
        let text = format!("the bucket {} keeps only one value per key", args.bucket);
        return Err(
            CommandError::message(CommandErrorKind::Failed, text).hint("keep more with 'nats-rs kv edit --history'")
        );
    }
    let entry = bucket.entry(key, Some(revision)).await?.filter(|entry| entry.operation == Operation::Put);
    let Some(entry) = entry else { return Err(unknown(&args.bucket, key)) };
    let what = format!("{} > {key} to revision {revision}", args.bucket);
    if args.guard.allows(invocation, &format!("Revert {what}?")).await? {
        bucket.update(key, entry.value, latest.revision).await?;
        if invocation.output.is_table() {
            return super::history::show(&bucket, key, invocation).await;
        }
    }
    let change_report = ChangeReport::new("revert", args.guard.is_dry(), format!("reverted {what}"))
        .with("bucket", args.bucket.clone())
        .with("key", key)
        .with("revision", revision);
    Ok(invocation.output.show(&change_report)?)
}
