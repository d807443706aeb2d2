//! `nats-rs schema validate`.

use std::path::Path;

use cmd_base::document;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::interrupt::interruptible;
use cmd_base::invocation::Invocation;

use super::{judge, named};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the schema, with or without io.nats.jetstream.api.v1.
    schema: String,
    /// JSON or YAML file; -: standard input
    file: String,
}

/// Checks a document.
pub(super) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let entry = named(&args.schema)?;
    let file = args.file.clone();
    let text = interruptible(move || document::read_text(Path::new(&file))).await?;
    let value = document::parse(&text)
        .map_err(|problem| CommandError::message(CommandErrorKind::Failed, format!("{}: {problem}", args.file)))?;
    judge(entry, &args.file, &value, invocation)
}
