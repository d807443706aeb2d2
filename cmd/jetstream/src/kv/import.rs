//! `nats-rs kv import`.

use std::collections::HashMap;
use std::path::PathBuf;

use client::{KeyValue, KeyValueEntry, KeyValueScope};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use jetstream_api::key_value::Operation;
use tokio::io::AsyncReadExt;

use super::entry::EntryRecord;

/// The most that is read at once.
const IMPORT_LEN_MAX: u64 = 4 * 1024 * 1024 * 1024;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
    /// File written by 'kv export'; default, or -: standard input
    file: Option<PathBuf>,
    /// Skip keys that have a value
    #[arg(long)]
    keep_existing: bool,
    #[command(flatten)]
    guard: Guard,
}

/// Stores what differs from what is there; entries of one key are stored in their order.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let entries = read_entries(args).await?;
    let jetstream = invocation.jetstream().await?;
    let bucket = KeyValue::open(&jetstream, &args.bucket).await?;
    let present = values(&bucket).await?;
    let newest: HashMap<&str, &KeyValueEntry> = entries.iter().map(|entry| (entry.key.as_str(), entry)).collect();
    let is_wanted = |entry: &&KeyValueEntry| match (present.get(&entry.key), newest.get(entry.key.as_str())) {
        (Some(_), _) if args.keep_existing => false,
        (Some(now), Some(newest)) => newest.operation != Operation::Put || now.value != newest.value,
        (None, Some(newest)) => newest.operation == Operation::Put || entry.operation == Operation::Put,
        (_, None) => true,
    };
    let wanted: Vec<&KeyValueEntry> = entries.iter().filter(is_wanted).collect();
    let unchanged = entries.len() - wanted.len();
    let over = wanted.iter().filter(|entry| present.contains_key(&entry.key)).count();
    let what = format!("{} in the bucket {}", counted_entries(wanted.len()), args.bucket);
    let question = format!("Store {what}, and overwrite {over} existing values?");
    let is_done = (over == 0 && !args.guard.is_dry()) || args.guard.allows(invocation, &question).await?;
    if is_done {
        for (stored, entry) in wanted.iter().enumerate() {
            bucket.store(entry).await.map_err(|error| {
                let error = CommandError::from(error);
                CommandError::message(error.kind(), format!("the key {}: {}", entry.key, error.summary())).hint(
                    format!(
                        "the import has stored {} before this error; another import skips what is stored",
                        counted_entries(stored)
                    ),
                )
            })?;
        }
    }
    let change_report =
        ChangeReport::new("import", args.guard.is_dry(), format!("stored {what}; {unchanged} already matched"))
            .with("bucket", args.bucket.clone())
            .with("stored", wanted.len() as u64)
            .with("unchanged", unchanged as u64);
    Ok(invocation.output.show(&change_report)?)
}

fn counted_entries(count: usize) -> String {
    if count == 1 { "1 entry".to_owned() } else { format!("{count} entries") }
}

/// The present values of a bucket by key.
pub(super) async fn values(bucket: &KeyValue) -> Result<HashMap<String, KeyValueEntry>, CommandError> {
    let entries = bucket.entries(&[], KeyValueScope::Last, false).await?;
    let present = entries.into_iter().filter(|entry| entry.operation == Operation::Put);
    Ok(present.map(|entry| (entry.key.clone(), entry)).collect())
}

async fn read_entries(args: &Args) -> Result<Vec<KeyValueEntry>, CommandError> {
    let mut text = Vec::new();
    match args.file.as_ref().filter(|path| path.as_os_str() != "-") {
        Some(path) => {
            text = std::fs::read(path).map_err(|error| CommandError::unreadable(path, &error))?;
        }
        None => {
            tokio::io::stdin().take(IMPORT_LEN_MAX).read_to_end(&mut text).await?;
        }
    }
    let mut entries = Vec::new();
    for (index, line) in text.split(|byte| *byte == b'\n').enumerate() {
        if line.iter().all(u8::is_ascii_whitespace) {
            continue;
        }
        let entry = EntryRecord::read(line).map_err(|problem| {
            let text = format!("line {} is not an exported entry: {problem}", index + 1);
            CommandError::message(CommandErrorKind::Failed, text).hint("create such a file with 'nats-rs kv export'")
        })?;
        entries.push(entry);
    }
    Ok(entries)
}
