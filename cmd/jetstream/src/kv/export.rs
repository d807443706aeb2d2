//! `nats-rs kv export`.

use std::io::{BufWriter, Write};
use std::path::PathBuf;

use client::{KeyValue, KeyValueScope};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::local_file::{Access, LocalFile};
use cmd_base::output::to_json;
use jetstream_api::key_value::Operation;

use super::entry::EntryRecord;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket
    bucket: String,
    /// Only matching keys
    key: Option<String>,
    /// Include the history and delete markers, not only current values
    #[arg(long)]
    history: bool,
    /// File to write; default: standard output
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
}

/// Writes one JSON object a line, whatever --output says.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let bucket = KeyValue::open(&jetstream, &args.bucket).await?;
    let scope = if args.history { KeyValueScope::History } else { KeyValueScope::Last };
    let filters: Vec<String> = args.key.iter().cloned().collect();
    let mut watch = bucket.watch(&filters, scope, false).await?;
    let mut file = match &args.file {
        Some(path) => Some(BufWriter::new(
            LocalFile::create(path, Access::Usual).map_err(|error| CommandError::unwritable(path, &error))?,
        )),
        None => None,
    };
    let mut count = 0_u64;
    while let Some(entry) = watch.next_present().await? {
        if entry.operation != Operation::Put && !args.history {
            continue;
        }
        let mut line = to_json(&EntryRecord::of(&args.bucket, &entry))?.into_bytes();
        line.push(b'\n');
        match file.as_mut().zip(args.file.as_ref()) {
            Some((file, path)) => file.write_all(&line).map_err(|error| CommandError::unwritable(path, &error))?,
            None => invocation.output.bytes(&line)?,
        }
        count += 1;
    }
    watch.close().await;
    if let Some(key) = args.key.as_ref().filter(|_| count == 0) {
        invocation.remark(&format!("No key matches {key}; name the output file with --file"));
    }
    if let (Some(file), Some(path)) = (file, &args.file) {
        let written = file.into_inner().map_err(std::io::Error::from).and_then(LocalFile::finish);
        written.map_err(|error| CommandError::unwritable(path, &error))?;
        invocation.remark(&format!("Wrote {} to {}", cmd_base::quantity::counted(count, "value"), path.display()));
    }
    Ok(())
}
