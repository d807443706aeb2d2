//! `nats-rs stream view`.

use std::io::{IsTerminal, stdin, stdout};

use client::{ReadMethod, ReadOptions, ReadStart};
use clock::Timestamp;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::stored_message::StoredRecord;
use cmd_base::translate::{Words, split_words_value};

/// Messages on a page unless asked otherwise.
const PAGE_DEFAULT: u64 = 10;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Messages per page, 1 to 25
    #[arg(default_value_t = PAGE_DEFAULT, value_parser = clap::value_parser!(u64).range(1..=25))]
    size: u64,
    /// Start at this sequence
    #[arg(long, value_name = "SEQUENCE")]
    id: Option<u64>,
    /// Start at this time (UTC by default), or with messages of this age
    #[arg(long, value_name = "TIME", value_parser = argument::past, conflicts_with = "id")]
    since: Option<Timestamp>,
    /// Only messages of these subjects
    #[arg(long, value_name = "SUBJECT", value_parser = argument::words)]
    subject: Vec<argument::WordList>,
    /// Print only message bodies, unchanged
    #[arg(long)]
    raw: bool,
    /// Pipe each body through this command and print its output
    #[arg(long, value_name = "COMMAND", value_parser = split_words_value)]
    translate: Option<Words>,
}

/// Shows a page, and on a terminal further ones as long as they are wanted.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let start = ReadStart::at(args.since, args.id);
    let options = ReadOptions { filters: argument::all_words(&args.subject), start, is_headers_only: false };
    let mut reader = jetstream.read_by(ReadMethod::Gets, &args.name, options).await?;
    let may_ask = invocation.output.is_table() && stdin().is_terminal() && stdout().is_terminal();
    invocation.output.expect_records();
    loop {
        for _ in 0..args.size {
            let Some(message) = reader.next_present().await? else { return Ok(()) };
            let record = StoredRecord::of(&args.name, message);
            super::cat::print(record, args.raw, args.translate.as_ref(), invocation).await?;
        }
        invocation.output.flush()?;
        if !may_ask || invocation.confirm("Show the next page?").await.is_err() {
            return Ok(());
        }
    }
}
