//! `nats-rs stream get`.

use cmd_base::argument;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::stored_message::StoredRecord;
use cmd_base::translate::{Words, split_words_value};
use jetstream_api::request::MsgGetRequest;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the stream
    name: String,
    /// Sequence of the message
    #[arg(required_unless_present = "last_for")]
    seq: Option<u64>,
    /// Last message of this subject
    #[arg(short = 'S', long, value_name = "SUBJECT", conflicts_with = "seq", value_parser = argument::one_subject)]
    last_for: Option<String>,
    /// Print only the body, unchanged
    #[arg(long)]
    raw: bool,
    /// Pipe the body through this command and print its output
    #[arg(long, value_name = "COMMAND", value_parser = split_words_value)]
    translate: Option<Words>,
}

/// Shows a message.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let jetstream = invocation.jetstream().await?;
    let request = MsgGetRequest {
        seq: args.seq.unwrap_or(0),
        last_by_subj: args.last_for.clone().unwrap_or_default(),
        ..MsgGetRequest::default()
    };
    let message = jetstream.message(&args.name, &request).await?.ok_or_else(|| {
        CommandError::message(CommandErrorKind::NotFound, format!("the stream {} has no such message", args.name))
            .hint("'nats-rs stream state' shows the first and last sequence, 'nats-rs stream gaps' the deleted ones")
    })?;
    let record = StoredRecord::of(&args.name, message.clone()).translated(args.translate.as_ref()).await?;
    if args.raw {
        return Ok(invocation.output.bytes(&record.body)?);
    }
    // The official tool shows what the API says.
    Ok(invocation.output.show_as(&record, || message)?)
}
