//! `nats-rs stream cat`.
//!
//! It reads as `stream export` does, but needs only the permission to get messages.

use client::{JetStream, ReadMethod};
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::stored_message::StoredRecord;
use cmd_base::translate::{Words, split_words_value};
use jetstream_api::StreamConfig;

use super::reading::{Reading, SelectFlags};

/// For this many messages, a consumer is not worth creating.
const FEW_MAX: u64 = 100;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Only messages of these subjects
    #[arg(long, value_name = "SUBJECT", value_parser = argument::words)]
    subject: Vec<argument::WordList>,
    /// Start at this sequence
    #[arg(long, visible_alias = "id", value_name = "SEQUENCE")]
    from: Option<u64>,
    /// End after this sequence
    #[arg(long, value_name = "SEQUENCE")]
    to: Option<u64>,
    /// Start at this time (UTC by default), or with messages of this age
    #[arg(long, value_name = "TIME", value_parser = argument::past, conflicts_with = "from")]
    since: Option<Timestamp>,
    /// Maximum number of messages
    #[arg(long, value_name = "COUNT")]
    count: Option<u64>,
    /// Print only message bodies, unchanged
    #[arg(short, long)]
    raw: bool,
    /// Pipe each body through this command and print its output
    #[arg(long, value_name = "COMMAND", value_parser = split_words_value)]
    translate: Option<Words>,
}

/// Prints messages up to those that were there when it began.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let select =
        SelectFlags { subject: args.subject.clone(), from: args.from, to: args.to, since: args.since, until: None };
    let info = jetstream.stream(&args.name).await?;
    let mut fastest = None;
    if info.state.messages.min(args.count.unwrap_or(u64::MAX)) > FEW_MAX
        && !may_limit_consumers(&jetstream, &info.config).await
    {
        // Permissions can forbid a consumer. If the cause is another one, the gets report it.
        fastest = Reading::of(&jetstream, info.clone(), &select, None).await.ok();
    }
    let mut reading = match fastest {
        Some(reading) => reading,
        None => Reading::of(&jetstream, info, &select, Some(ReadMethod::Gets)).await?,
    };
    reading.allow_gets();
    invocation.output.expect_records();
    let mut printed = 0;
    while args.count.is_none_or(|most| printed < most) {
        let Some(record) = invocation.output.flush_unless_ready(reading.next()).await?? else { break };
        print(record, args.raw, args.translate.as_ref(), invocation).await?;
        printed += 1;
    }
    reading.close().await;
    Ok(())
}

/// Whether a consumer of this command could take the place of a worker's. Output into a pager can last for hours.
async fn may_limit_consumers(jetstream: &JetStream, stream: &StreamConfig) -> bool {
    if stream.consumers_max().is_some() {
        return true;
    }
    let Ok(account) = jetstream.account_info().await else { return true };
    account.limits.max_consumers > 0 || account.tiers.values().any(|tier| tier.limits.max_consumers > 0)
}

/// Prints one message of several.
pub(super) async fn print(
    record: StoredRecord,
    is_raw: bool,
    translate: Option<&Words>,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    if translate.is_some() {
        invocation.output.flush()?;
    }
    let record = record.translated(translate).await?;
    if is_raw {
        invocation.output.bytes(&record.body)?;
        return Ok(invocation.output.bytes(b"\n")?);
    }
    Ok(invocation.output.record(&record, |style| record.lines(style) + "\n")?)
}
