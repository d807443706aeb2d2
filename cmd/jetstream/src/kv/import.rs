//! `nats-rs kv import`.

use std::collections::HashMap;
use std::path::PathBuf;

use client::{KeyValue, KeyValueEntry};
use cmd_base::change_report::{ChangeReport, Guard};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;

use super::entry::EntryRecord;
use super::key_state::{KeyState, key_states};
use crate::input_lines::Lines;
use crate::spool::Spool;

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
    /// The revision that this command has written last.
    written: Option<u64>,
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
        stored = 0;
        for record in entries.into_records()? {
            let entry = record?.to_entry().map_err(std::io::Error::other)?;
            let Some(key) = keys.get_mut(&entry.key) else { continue };
            let written = if args.keep_existing {
                bucket.store_if(&entry, key.written).await
            } else {
                bucket.store(&entry).await.map(Some)
            };
            key.written = written.map_err(|error| not_stored(error, &entry, stored))?;
            if key.written.is_some() {
                stored += 1;
            } else {
                // Another client has written the key meanwhile.
                keys.remove(&entry.key);
            }
        }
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

fn not_stored(error: client::Error, entry: &KeyValueEntry, stored: u64) -> CommandError {
    let open = if error.leaves_outcome_open() { ", and it is unknown whether this one is stored" } else { "" };
    let error = CommandError::from(error);
    CommandError::message(error.kind(), format!("the key {}: {}", entry.key, error.summary())).hint(format!(
        "the import has stored {} before this error{open}; another import skips what is stored",
        counted_entries(stored)
    ))
}

fn counted_entries(count: u64) -> String {
    if count == 1 { "1 entry".to_owned() } else { format!("{count} entries") }
}

/// Reads and checks the whole input, so that a mistake in it changes nothing.
async fn read_entries(args: &Args) -> Result<(Spool<EntryRecord>, HashMap<String, ImportedKey>), CommandError> {
    let mut lines = Lines::open(args.file.as_deref())?;
    let mut entries = Spool::new();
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
        entries.push(&EntryRecord::of("", &entry))?;
        let last = KeyState::of(&entry);
        let key =
            keys.entry(entry.key).or_insert(ImportedKey { entries: 0, last, has_any_value: false, written: None });
        key.entries += 1;
        key.last = last;
        key.has_any_value |= last.has_value();
    }
    Ok((entries, keys))
}
