//! `nats-rs kv ls`.

use client::{KeyValue, KeyValueScope};
use cmd_base::account_flag::AccountFlag;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use jetstream_api::key_value::{BucketName, Operation};

use super::entry::{EntryRecord, KeyRecord};
use super::info::BucketStatus;
use crate::bucket_list::BucketList;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the bucket, to list its keys; default: list the buckets
    bucket: Option<String>,
    /// Only matching keys
    key: Option<String>,
    /// Print only names
    #[arg(short, long)]
    names: bool,
    /// Also show revisions and times of the keys
    #[arg(short, long)]
    verbose: bool,
    /// With --verbose: also show values
    #[arg(long)]
    display_value: bool,
    #[command(flatten)]
    account: AccountFlag,
}

/// Lists buckets or keys.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    match &args.bucket {
        Some(_) if args.account.account.is_some() => {
            Err(CommandError::usage("only a user of the account can list keys")
                .hint("with --account, leave out the bucket to list the buckets"))
        }
        Some(bucket) => keys(args, bucket, invocation).await,
        None => buckets(args, invocation).await,
    }
}

async fn buckets(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = args.account.jetstream(invocation).await?;
    let mut streams = jetstream.streams("$KV.>").await?;
    // Copies of buckets store no subjects of their own.
    if jetstream.stream_names("").await?.len() > streams.items.len() {
        streams = jetstream.streams("").await?;
    }
    let list = BucketList {
        title: "Key-Value Buckets",
        none: "No key-value buckets",
        has_values: true,
        name_of: |stream| BucketName::of_stream(stream).map(|name| name.as_str().to_owned()),
        status: BucketStatus::of,
    };
    list.show(streams, args.names, invocation)
}

async fn keys(args: &Args, name: &str, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let bucket = KeyValue::open(&jetstream, name).await?;
    let filters: Vec<String> = args.key.iter().filter(|key| !key.is_empty()).cloned().collect();
    let has_values = args.verbose && args.display_value;
    let is_names_only = !args.verbose && (args.names || invocation.output.is_table());
    let mut names = Vec::new();
    let mut records = Vec::new();
    // Entries are not collected, since each holds on to the buffer that it was received in.
    let mut entries = bucket.watch(&filters, KeyValueScope::Last, !has_values).await?;
    while let Some(entry) = entries.next_present().await? {
        match entry.operation {
            Operation::Put if is_names_only => names.push(entry.key),
            Operation::Put => records.push(EntryRecord::of(name, &entry)),
            Operation::Delete | Operation::Purge => {}
        }
    }
    entries.close().await;
    if is_names_only {
        if names.is_empty() && !args.names {
            invocation.remark("No keys found in bucket");
        }
        return Ok(invocation.output.show_names(&names)?);
    }
    if has_values {
        return Ok(invocation.output.show_list(&records, |records| value_blocks(name, records))?);
    }
    let records: Vec<KeyRecord> = records.into_iter().map(EntryRecord::without_value).collect();
    if args.verbose {
        return Ok(invocation.output.show_list(&records, |records| key_blocks(name, records))?);
    }
    Ok(invocation.output.show_list(&records, |_| Vec::new())?)
}

fn key_blocks(bucket: &str, records: &[KeyRecord]) -> Vec<Block> {
    let table = Columns::of(records)
        .text("Key", |record| &record.key)
        .text("Created", |record| cmd_base::audience::time_text(&record.created))
        .number("Revision", |record| record.revision)
        .titled(format!("Keys of {bucket}"));
    vec![table]
}

fn value_blocks(bucket: &str, records: &[EntryRecord]) -> Vec<Block> {
    let table = Columns::of(records)
        .text("Key", |record| &record.key)
        .text("Created", |record| cmd_base::audience::time_text(&record.created))
        .number("Revision", |record| record.revision)
        .text("Value", EntryRecord::cell)
        .titled(format!("Contents of {bucket}"));
    vec![table]
}
