//! `nats-rs stream cat`.
//!
//! One request for each message, which works on streams of every kind and changes nothing.

use client::ReadMethod;
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::stored_message::StoredRecord;
use cmd_base::translate::{Words, split_words_value};

use super::reading::{Reading, SelectFlags};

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
    let mut reading = Reading::open(&jetstream, &args.name, &select, Some(ReadMethod::Gets)).await?;
    invocation.output.expect_records();
    let mut printed = 0;
    while args.count.is_none_or(|most| printed < most) {
        let Some(record) = reading.next().await? else { break };
        print(record, args.raw, args.translate.as_ref(), invocation).await?;
        printed += 1;
    }
    Ok(())
}

/// Prints one message of several.
pub(super) async fn print(
    record: StoredRecord,
    is_raw: bool,
    translate: Option<&Words>,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let record = record.translated(translate).await?;
    if is_raw {
        invocation.output.bytes(&record.body)?;
        return Ok(invocation.output.bytes(b"\n")?);
    }
    Ok(invocation.output.record(&record, |style| record.lines(style) + "\n")?)
}
