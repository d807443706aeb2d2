//! `nats-rs context copy`.

use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::shell;

use super::add::Changes;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Context to copy from
    source: String,
    /// Name of the new context
    name: String,
    #[command(flatten)]
    changes: Changes,
}

/// Copies a context; an existing one is not overwritten.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let files = invocation.context_files()?;
    let mut context = files.load(&args.source)?;
    if files.names()?.contains(&args.name) {
        let message = format!("context {:?} already exists", args.name);
        return Err(CommandError::message(CommandErrorKind::Refused, message)
            .hint_command("remove it", shell::Command::new(["context", "rm"]).name(&args.name)));
    }
    args.changes.save(&args.name, &mut context, &files, invocation).await
}
