//! `nats-rs kv import`.

use std::path::PathBuf;

use client::KeyValue;
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::input_lines::Lines;
use cmd_base::invocation::Invocation;
use hashbrown::HashMap;

use super::entry::EntryRecord;
use super::key_state::{KeyState, key_states};
use super::spool::EntrySpool;
use super::writer::{Condition, KeyWriter};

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

/// What the input has for one key.
struct ImportedKey {
    entries: u64,
    last: KeyState,
    has_any_value: bool,
}

/// Stores what differs from what is there; entries of one key are stored in their order.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let (entries, mut keys) = read_entries(args).await?;
    let total: u64 = keys.values().map(|key| key.entries).sum();
    let jetstream = invocation.jetstream().await?;
    let bucket = KeyValue::open(&jetstream, &args.bucket).await?;
    let present = key_states(&bucket).await?;
    keys.retain(|name, key| match present.get(name) {
        Some(now) if now.has_value() && args.keep_existing => false,
        Some(now) => now.digest != key.last.digest,
        None => key.has_any_value,
    });
    let mut stored = keys.values().map(|key| key.entries).sum();
    let over = keys.keys().filter(|name| present.get(*name).is_some_and(KeyState::has_value)).count();
    let what = |count| format!("{} in the bucket {}", counted_entries(count), args.bucket);
    let question = format!("Store {}, and overwrite {over} existing values?", what(stored));
    if (over == 0 && !args.guard.is_dry()) || args.guard.allows(invocation, &question).await? {
        let mut writer = KeyWriter::open(&bucket).await?;
        let writing = async {
            for entry in entries.into_entries()? {
                let entry = entry?;
                if !keys.contains_key(&entry.key) {
                    continue;
                }
                let condition = if args.keep_existing {
                    Condition::Unchanged(present.get(&entry.key).copied())
                } else {
                    Condition::Always
                };
                writer.write(entry, condition).await?;
            }
            Ok(())
        };
        let ended = writing.await;
        let finished = writer.finish(ended).await;
        stored = writer.stored();
        finished.map_err(|error| {
            error
                .hint(format!("the import has stored {}; another import skips what is stored", counted_entries(stored)))
        })?;
    }
    let unchanged = total - stored;
    let change_report = ChangeReport::new(
        "import",
        args.guard.is_dry(),
        format!("stored {}; {unchanged} already matched", what(stored)),
    )
    .with("bucket", args.bucket.clone())
    .with("stored", stored)
    .with("unchanged", unchanged);
    Ok(invocation.output.show(&change_report)?)
}

fn counted_entries(count: u64) -> String {
    if count == 1 { "1 entry".to_owned() } else { format!("{count} entries") }
}

/// Reads and checks the whole input, so that a mistake in it changes nothing.
async fn read_entries(args: &Args) -> Result<(EntrySpool, HashMap<String, ImportedKey>), CommandError> {
    let mut lines = Lines::open(args.file.as_deref())?;
    let mut entries = EntrySpool::new();
    let mut keys = HashMap::new();
    let mut number = 0_u64;
    while let Some(line) = lines.next().await? {
        number += 1;
        if line.iter().all(u8::is_ascii_whitespace) {
            continue;
        }
        let entry = EntryRecord::read(line.strip_suffix(b"\n").unwrap_or(&line)).map_err(|problem| {
            let text = format!("line {number} is not an exported entry: {problem}");
            CommandError::message(CommandErrorKind::Failed, text).hint("create such a file with 'nats-rs kv export'")
        })?;
        client::existing_key(&entry.key).map_err(|error| CommandError::from(error).at(&format!("line {number}")))?;
        entries.push(&entry.key, entry.operation, entry.ttl.as_deref(), &entry.value)?;
        let last = KeyState::of(&entry);
        let key = keys.entry(entry.key).or_insert(ImportedKey { entries: 0, last, has_any_value: false });
        key.entries += 1;
        key.last = last;
        key.has_any_value |= last.has_value();
    }
    Ok((entries, keys))
}
