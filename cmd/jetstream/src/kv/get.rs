//! `nats-rs kv get`.

use client::KeyValue;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::lookup::Lookup;
use cmd_base::shell;
use jetstream_api::key_value::Operation;

use super::entry::EntryRecord;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
    /// Key
    key: String,
    /// Show this revision
    #[arg(long, value_name = "REVISION")]
    revision: Option<u64>,
    /// Print only the value, unchanged
    #[arg(long)]
    raw: bool,
}

/// Shows a value.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let bucket = KeyValue::open(&jetstream, &args.bucket).await?;
    let revision = args.revision.filter(|revision| *revision > 0);
    let entry = bucket.entry(&args.key, revision).await?.filter(|entry| entry.operation == Operation::Put);
    let Some(entry) = entry else {
        return Err(match revision {
            None => unknown(&args.bucket, &args.key),
            Some(revision) => {
                let text = format!("the bucket {} has no value for {} at revision {revision}", args.bucket, args.key);
                CommandError::message(CommandErrorKind::NotFound, text).hint_command(
                    "list the stored revisions",
                    shell::Command::new(["kv", "history"]).name(&args.bucket).name(&args.key),
                )
            }
        });
    };
    if args.raw {
        return Ok(invocation.output.bytes(&entry.value)?);
    }
    Ok(invocation.output.show(&EntryRecord::of(&args.bucket, &entry))?)
}

/// There is no such value.
pub(super) fn unknown(bucket: &str, key: &str) -> CommandError {
    CommandError::message(CommandErrorKind::NotFound, format!("the bucket {bucket} has no value for {key}"))
        .look_up(Lookup::Key { bucket: bucket.to_owned(), key: key.to_owned() })
        .hint_command("list the keys", shell::Command::new(["kv", "ls"]).name(bucket))
        .hint_command("list earlier values", shell::Command::new(["kv", "history"]).name(bucket).name(key))
}
