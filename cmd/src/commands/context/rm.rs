//! `nats-rs context rm`.

use cmd_base::change_report::ChangeReport;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Name of the context
    name: String,
    /// Do not ask for confirmation
    #[arg(short, long)]
    force: bool,
}

/// Removes a context.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let files = invocation.context_files()?;
    // An unknown name is reported before anything is asked; a damaged file may be removed.
    match files.load(&args.name) {
        Ok(_) | Err(client::Error::ContextParse { .. }) => {}
        Err(error) => return Err(error.into()),
    }
    if !args.force {
        invocation.confirm(&format!("Remove context {:?}?", args.name)).await?;
    }
    files.remove(&args.name)?;
    let change_report = ChangeReport::new("remove", false, format!("Removed context {:?}", args.name));
    Ok(invocation.output.show(&change_report.with("context", args.name.as_str()))?)
}
