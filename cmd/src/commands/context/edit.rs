//! `nats-rs context edit`.

use std::path::Path;

use client::Context;
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;

use super::info;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Name of the context
    name: String,
}

/// Lets the user edit a copy and takes it over once it is a valid context.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let files = invocation.context_files()?;
    let context = files.load(&args.name)?;
    // Credentials do not leave the folder in which contexts are kept.
    let file = files.path(&args.name);
    let edited = invocation.edit_text(file.parent().unwrap_or(Path::new(".")), "draft", &context.to_json()).await?;
    let mut edited = Context::from_json(&edited).map_err(|error| {
        CommandError::new(CommandErrorKind::Failed, error).hint("the context was not changed; edit it again")
    })?;
    files.save(&args.name, &mut edited).await?;
    info::show_saved(&args.name, &edited, &files, invocation)
}
